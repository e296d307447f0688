package main

import "slices"

// The bytes that are locked. The last cell stands for all the rest of the file.
const cells = 4

type strength uint8

const (
	unlocked strength = iota
	shared
	exclusive
)

var strengths = map[string]strength{"shared": shared, "exclusive": exclusive}

type span struct {
	Mode        string
	First, Last int
}

func (a span) overlaps(b span) bool {
	return a.First <= b.Last && b.First <= a.Last
}

func conflict(a, b strength) bool {
	return min(a, b) != unlocked && max(a, b) == exclusive
}

// A process has one descriptor, so it is one owner in each family of locks.
type lockCall struct {
	*call
	*history
}

func (c lockCall) actions() []action {
	switch {
	case c.Kind == "getlk":
		return []action{c.getlk}
	case c.Kind != "lock":
		return []action{c.unlock}
	case c.Family == "flock":
		return []action{c.convert, c.yield, c.lock}
	}
	return []action{c.lock}
}

func (c lockCall) set(s state, to strength) state {
	for cell := c.First; cell <= c.Last; cell++ {
		s.processes[c.Process].locks[cell] = to
	}
	return s
}

// Whether the locks of another process on these bytes of the file pass the test.
func (c lockCall) otherHolds(s state, bytes span, test func([]strength) bool) bool {
	for i := range s.processes {
		other := &s.processes[i]
		if i != c.Process && other.file == s.processes[c.Process].file && test(other.locks[bytes.First:bytes.Last+1]) {
			return true
		}
	}
	return false
}

func (c lockCall) isBlocked(s state) bool {
	return c.otherHolds(s, c.span, func(held []strength) bool { return conflict(slices.Max(held), strengths[c.Mode]) })
}

// Whether another process is downgrading some bytes and locking others, in one request.
func (c lockCall) isRaced() bool {
	return c.allows("downgrade that grows") && slices.ContainsFunc(c.Calls, func(other call) bool {
		return other.Change == "growing downgrade" && other.Process != c.Process && other.Begin < c.End && c.Begin < other.End
	})
}

// flock() gives its former lock up if it cannot have the new one at once.
func (c lockCall) convert(s state) []state {
	if !c.isBlocked(s) {
		granted := c.set(s, strengths[c.Mode])
		return append(only(s, c.Result == "pending"), granted)
	}
	mayKeep := c.Result == "pending" || !c.Waits && c.allows("refused flock")
	next := append(only(s, mayKeep), c.set(s, unlocked))
	s.processes[c.Process].mustYield = true
	return append(next, only(s, c.Waits && s.processes[c.Process].locks[0] != unlocked && c.allows("flock upgrade"))...)
}

// The former lock can go a moment later, when its obstacle may have gone too.
func (c lockCall) yield(s state) []state {
	if p := &s.processes[c.Process]; p.mustYield {
		p.mustYield = false
		s = c.set(s, unlocked)
	}
	return []state{s}
}

func (c lockCall) lock(s state) []state {
	granted, isBlocked := c.set(s, strengths[c.Mode]), c.isBlocked(s)
	switch {
	case c.Result == "ok":
		return only(granted.refreshed(c.Process, func(entry) bool { return true }), !isBlocked)
	case c.Result == "pending":
		return append(only(granted, !isBlocked), s)
	case c.Result == "EAGAIN" && !c.Waits, c.Result == "EINTR" && c.Waits:
		return only(s, isBlocked || c.isRaced())
	case c.Result == "blocked", c.Result == "EDEADLK" && c.Waits:
		return only(s, isBlocked)
	}
	return nil
}

func (c lockCall) unlock(s state) []state {
	if c.Kind == "close" {
		s.processes[c.Process].file = missing
	}
	return only(c.set(s, unlocked), c.Result == "ok")
}

func (c lockCall) getlk(s state) []state {
	if c.Conflict == nil {
		return only(s, c.Result == "ok" && !c.isBlocked(s))
	}
	reported := strengths[c.Conflict.Mode]
	exists := c.otherHolds(s, *c.Conflict, func(held []strength) bool {
		return slices.Min(held) == reported && slices.Max(held) == reported
	})
	return only(s, c.overlaps(*c.Conflict) && conflict(reported, strengths[c.Mode]) && (exists || c.isRaced()))
}
