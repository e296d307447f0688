package main

import (
	"hash/maphash"
	"slices"

	"github.com/anishathalye/porcupine"
)

const maxProcesses = 8

// A file or folder. Its number is that of the call that has created it, plus firstCreated.
type inode int16

const (
	top inode = iota
	missing
	firstCreated
)

type process struct {
	turn      int // of its next step
	cwd, file inode
	locks     [cells]strength // on that file
	progress
}

// What the steps of one call pass on.
type progress struct {
	reached   [2]inode // on the way to Path and Target
	metStale  bool     // the process may know a former entry of a name that it has passed
	metMoved  bool     // it has passed a folder that its kernel may be unable to move
	isMisled  bool     // it has followed a former entry
	mustYield bool     // a flock has met an obstacle, and still has its former lock
	listing
}

type state struct {
	entries   []entry // shared between states: copy before a change
	processes [maxProcesses]process
}

// Returns the states that can follow. There are none if the call's result is impossible.
type action func(state) []state

type step struct {
	act                 action
	call, process, turn int
	isLast              bool
}

func only(s state, isPossible bool) []state {
	if isPossible {
		return []state{s}
	}
	return nil
}

func (h *history) actions(index int) []action {
	c := &h.Calls[index]
	switch c.Kind {
	case "lock", "unlock", "getlk", "close":
		return lockCall{c, h}.actions()
	}
	return pathCall{c, h, index}.actions()
}

var hashSeed = maphash.MakeSeed()

var model = porcupine.NondeterministicModel{
	Init: func() []any { return []any{&state{}} },
	Step: func(current, input, _ any) (next []any) {
		before, step := current.(*state), input.(step)
		if before.processes[step.process].turn != step.turn {
			return nil
		}
		for _, after := range step.act(*before) {
			after.processes[step.process].turn++
			if step.isLast {
				after.processes[step.process].progress = progress{}
			}
			next = append(next, &after)
		}
		return next
	},
	Equal: func(first, second any) bool {
		a, b := first.(*state), second.(*state)
		return a.processes == b.processes && slices.Equal(a.entries, b.entries)
	},
	Hash: func(current any) uint64 {
		s := current.(*state)
		hash := maphash.Comparable(hashSeed, s.processes)
		for _, e := range s.entries {
			hash += maphash.Comparable(hashSeed, e)
		}
		return hash
	},
}
