package main

import "slices"

// A directory entry. One that was removed stays in the state while a process may still know it.
type entry struct {
	creator       int16 // the call; it orders the entries, so that equal states compare equal
	folder, inode inode
	name          byte
	isRemoved     bool
	knownTo       uint8 // after its removal: the processes that may still know it, a bit each
	renamedBy     uint8 // the bit of the process whose rename has yet to return
	movedFor      uint8 // the processes whose kernel may know this folder under another parent
}

func (s state) lookup(folder inode, name byte) inode {
	for _, e := range s.entries {
		if !e.isRemoved && e.folder == folder && e.name == name {
			return e.inode
		}
	}
	return missing
}

// The removed entries of that name which the process may still know.
func (s state) stale(process int, folder inode, name byte) (entries []entry) {
	for _, e := range s.entries {
		if e.folder == folder && e.name == name && e.knownTo&(1<<process) != 0 {
			entries = append(entries, e)
		}
	}
	return entries
}

func (s state) entryOf(child inode) entry {
	for _, e := range s.entries {
		if !e.isRemoved && e.inode == child {
			return e
		}
	}
	return entry{folder: missing}
}

func (s state) parent(child inode) inode {
	return s.entryOf(child).folder
}

func (s state) exists(i inode) bool {
	return i == top || s.parent(i) != missing
}

func (s state) isWithin(i, folder inode) bool {
	return i != missing && (i == folder || s.isWithin(s.parent(i), folder))
}

func (s state) hasEntries(folder inode) bool {
	return slices.ContainsFunc(s.entries, func(e entry) bool { return !e.isRemoved && e.folder == folder })
}

func (s state) with(added entry) state {
	s.entries = append(slices.Clone(s.entries), added)
	slices.SortFunc(s.entries, func(a, b entry) int { return int(a.creator - b.creator) })
	return s
}

func (s state) edited(edit func(*entry)) state {
	s.entries = slices.Clone(s.entries)
	for i := range s.entries {
		edit(&s.entries[i])
	}
	s.entries = slices.DeleteFunc(s.entries, func(e entry) bool { return e.isRemoved && e.knownTo == 0 })
	return s
}

// The process forgets the selected entries, if the calls that removed them have returned.
func (s state) refreshed(process int, selects func(entry) bool) state {
	return s.edited(func(e *entry) {
		if e.renamedBy == 0 && selects(*e) {
			e.knownTo &^= 1 << process
		}
	})
}
