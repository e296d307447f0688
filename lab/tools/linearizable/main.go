// Whether the answers that several machines got, who changed the same few names at once, have an order: each
// operation as if it had been done at one moment between its call and its return. Porcupine searches for it.
//
// Reads rounds as JSON from stdin. Writes as JSON which have no order, and a page that shows the first of them.
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log"
	"math"
	"os"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// Of one round. A search may take exponential time.
const patience = 20 * time.Second

// A state: the file that each name leads to, or 0. A lock is a name, too: it leads to who holds it. So are a
// file's contents: they lead to the number that was written last.
type names [16]int

type change struct {
	Kind     string // make, take, drop, move, set or see
	Name, To int    // places among the names; To is the new name of a move
	File     int    // what the name leads to after a make or a set, and before a take; what was seen
}

type operation struct {
	change
	Client       int
	Call, Return int64
	Answer       string // done, refused, or unknown: then it was done or not, or will be
}

type round struct {
	Name       string
	Operations []operation
}

type answer struct {
	Broken    []string `json:"broken"`
	Undecided []string `json:"undecided"`
	Page      string   `json:"page"`
}

// What a change makes of a state, and whether it can be done there.
func (c change) on(state names) (names, bool) {
	there := state[c.Name]
	switch c.Kind {
	case "make":
		state[c.Name] = c.File
		return state, there == 0
	case "take":
		state[c.Name] = 0
		return state, there == c.File
	case "drop":
		state[c.Name] = 0
		return state, there != 0
	case "move":
		state[c.Name] = 0
		state[c.To] = there
		return state, there != 0
	case "set":
		state[c.Name] = c.File
		return state, true
	case "see":
		return state, there == c.File
	}
	panic("no such kind: " + c.Kind)
}

func (c change) refused(state names) bool {
	return (c.Kind == "make") == (state[c.Name] != 0)
}

func step(state, input, output any) []any {
	before, c := state.(names), input.(change)
	after, can := c.on(before)
	switch output {
	case "done":
		if can {
			return []any{after}
		}
	case "refused":
		if c.refused(before) {
			return []any{before}
		}
	default:
		if can {
			return []any{before, after}
		}
		return []any{before}
	}
	return nil
}

// The operation that the longest order found so far has to leave out, in words.
func misfit(history []porcupine.Operation, info porcupine.LinearizationInfo) string {
	ordered := []int{}
	for _, order := range info.PartialLinearizations()[0] {
		if len(order) > len(ordered) {
			ordered = order
		}
	}
	first := porcupine.Operation{Return: math.MaxInt64}
	for i, operation := range history {
		if operation.Return < first.Return && !slices.Contains(ordered, i) {
			first = operation
		}
	}
	return fmt.Sprintf("contender %d: %s", first.ClientId, model.DescribeOperation(first.Input, first.Output))
}

var model = (&porcupine.NondeterministicModel{
	Init: func() []any { return []any{names{}} },
	Step: step,
	DescribeOperation: func(input, output any) string {
		c := input.(change)
		return fmt.Sprintf("%s %c (to %c, file %d): %s", c.Kind, 'a'+c.Name, 'a'+c.To, c.File, output)
	},
}).ToModel()

func main() {
	var rounds []round
	if err := json.NewDecoder(os.Stdin).Decode(&rounds); err != nil {
		log.Fatal(err)
	}
	found := answer{Broken: []string{}, Undecided: []string{}}
	for _, one := range rounds {
		history := make([]porcupine.Operation, len(one.Operations))
		for i, o := range one.Operations {
			history[i] = porcupine.Operation{
				ClientId: o.Client, Input: o.change, Output: o.Answer, Call: o.Call, Return: o.Return,
			}
		}
		result, info := porcupine.CheckOperationsVerbose(model, history, patience)
		switch result {
		case porcupine.Unknown:
			found.Undecided = append(found.Undecided, one.Name)
		case porcupine.Illegal:
			if found.Page == "" {
				var page bytes.Buffer
				if err := porcupine.Visualize(model, info, &page); err != nil {
					log.Fatal(err)
				}
				found.Page = page.String()
			}
			found.Broken = append(found.Broken, fmt.Sprintf("round %s, %s", one.Name, misfit(history, info)))
		}
	}
	if err := json.NewEncoder(os.Stdout).Encode(found); err != nil {
		log.Fatal(err)
	}
}
