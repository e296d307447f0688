package main

import "slices"

// The differences from a local disk that follow from another machine's rename of a folder.

func (c pathCall) overlaps(selects func(call) bool) bool {
	return slices.ContainsFunc(c.Calls, func(other call) bool {
		return other.Process != c.Process && other.Begin < c.End && c.Begin < other.End && selects(other)
	})
}

// Whether it succeeds because another machine is making the same rename, within one parent.
func (c pathCall) repeatsFolderRename(s state, old entry) bool {
	return c.Kind == "rename" && c.Result == "ok" && c.Flag == "" && c.allows("same folder rename twice") &&
		old.renamedBy&c.remoteProcesses() != 0 &&
		c.position(s, 1) == old.folder && s.lookup(old.folder, lastName(c.Target)) == old.inode
}

// The movedFor of the entry that this rename creates.
func (c pathCall) movesFor(s state, subject, parent inode) uint8 {
	if c.isFolder(subject) && s.parent(subject) != parent && c.allows("moved folder") {
		return c.remoteProcesses()
	}
	return s.entryOf(subject).movedFor & c.remoteProcesses()
}

// Whether it fails because a process or another call on its machine keeps the folder's former dentry alive.
func (c pathCall) meetsMovedFolder(s state, folder inode) bool {
	if c.Result != "ESTALE" || s.entryOf(folder).movedFor&(1<<c.Process) == 0 {
		return false
	}
	mayBeInside := func(i inode) bool { return s.isWithin(i, folder) || i != missing && !s.exists(i) }
	remote := c.remoteProcesses()
	for number, p := range s.processes {
		if c.Kind == "rename" && remote&(1<<number) == 0 && (mayBeInside(p.cwd) || mayBeInside(p.file)) {
			return true
		}
	}
	return c.overlaps(func(other call) bool { return other.Machine == c.Machine && other.Path != "" })
}
