package main

// A set of names, a bit for each letter.
type names uint32

// A listing is not atomic. Each name must be as listed at some instant of the call, and one that is listed twice
// must have been gone in between.
type listing struct {
	mustHave, mustLack names // at an instant that has yet to come
}

func (s state) topNames() (present names) {
	for _, e := range s.entries {
		if !e.isRemoved && e.folder == top {
			present |= 1 << (e.name - 'a')
		}
	}
	return present
}

// The listings in progress may have read the folder now.
func (s state) listed() state {
	present := s.topNames()
	for i := range s.processes {
		s.processes[i].mustHave &^= present
		s.processes[i].mustLack &= present
	}
	return s
}

func (c pathCall) beginListing(s state) []state {
	var once, twice names
	for _, name := range []byte(c.Names) {
		twice |= once & (1 << (name - 'a'))
		once |= 1 << (name - 'a')
	}
	s.processes[c.Process].listing = listing{mustHave: once, mustLack: ^once | twice}
	return only(s.listed(), c.Result == "ok")
}

func (c pathCall) endListing(s state) []state {
	return only(s, s.processes[c.Process].listing == listing{})
}
