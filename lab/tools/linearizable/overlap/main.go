// Checks the histories of tests/overlap against a model of a local file system, with Porcupine.
//
// Reads one history after another as JSON from stdin, and answers each with a line of JSON.
package main

import (
	"encoding/json"
	"log"
	"os"
	"slices"

	"github.com/anishathalye/porcupine"
)

// Of one history. A search may take exponential time and memory, and no verdict may depend on the machine's load.
const maxSteps = 15_000_000

// tests/overlap/calls.py explains the fields.
type call struct {
	Process, Machine int
	Kind             string
	Path, Target     string
	Flag             string
	Family, Change   string
	span
	Waits      bool
	Begin, End int64
	Result     string
	Inode      uint64
	Names      string
	Conflict   *span
	Tree       map[string]uint64
}

type history struct {
	Calls   []call
	Allowed []string // keys of tests/overlap/allowed.py, or faults that test_known_faults.py there seeks
}

type verdict struct {
	Result porcupine.CheckResult `json:"result"`
	Misfit int                   `json:"misfit"` // the first call that the longest order leaves out, or -1
}

func (h *history) allows(key string) bool {
	return slices.Contains(h.Allowed, key)
}

// Even on a local disk, a call is not atomic: it walks its path one name at a time. So Porcupine gets each step as
// an operation, and the state keeps the steps of a process in order.
func (h *history) operations() []porcupine.Operation {
	var operations []porcupine.Operation
	var turns [maxProcesses]int
	for index, c := range h.Calls {
		actions := h.actions(index)
		for i, act := range actions {
			isLast, begin := i == len(actions)-1, c.Begin
			if isLast && c.Result == "blocked" {
				begin = c.End
			}
			input := step{act: act, call: index, process: c.Process, turn: turns[c.Process], isLast: isLast}
			operations = append(operations, porcupine.Operation{Input: input, Call: begin, Return: c.End})
			turns[c.Process]++
		}
	}
	return operations
}

// Counts its steps, and refuses all after maxSteps, which ends the search.
func limitedModel(steps *int) porcupine.Model {
	limited := model
	limited.Step = func(current, input, output any) []any {
		if *steps++; *steps > maxSteps {
			return nil
		}
		return model.Step(current, input, output)
	}
	return limited.ToModel()
}

func (h *history) check() verdict {
	operations := h.operations()
	steps := 0
	if porcupine.CheckOperations(limitedModel(&steps), operations) {
		return verdict{porcupine.Ok, -1}
	}
	if steps > maxSteps {
		return verdict{porcupine.Unknown, -1}
	}
	_, info := porcupine.CheckOperationsVerbose(model.ToModel(), operations, 0)
	var longest []int
	for _, order := range info.PartialLinearizations()[0] {
		if len(order) > len(longest) {
			longest = order
		}
	}
	misfit := -1
	for i, operation := range operations {
		if !slices.Contains(longest, i) && (misfit < 0 || operation.Return < h.Calls[misfit].End) {
			misfit = operation.Input.(step).call
		}
	}
	return verdict{porcupine.Illegal, misfit}
}

func main() {
	for input := json.NewDecoder(os.Stdin); input.More(); {
		var h history
		if err := input.Decode(&h); err != nil {
			log.Fatal(err)
		}
		if err := json.NewEncoder(os.Stdout).Encode(h.check()); err != nil {
			log.Fatal(err)
		}
	}
}
