package main

import (
	"maps"
	"slices"
	"strings"
)

var staleErrors = []string{"ENOENT", "ENOTDIR", "EISDIR", "EEXIST", "ESTALE"}

// A name is one letter. A path that begins with a slash starts at the top, any other at the working directory.
type pathCall struct {
	*call
	*history
	index int
}

func lastName(path string) byte {
	return path[len(path)-1]
}

func (c pathCall) actions() []action {
	switch c.Kind {
	case "tree":
		return []action{c.tree}
	case "list":
		return []action{c.beginListing, c.endListing}
	case "stat":
		return append(c.walk(0, c.Path), c.stat)
	case "chdir":
		return append(c.walk(0, c.Path+"/."), c.chdir)
	case "rename":
		actions := slices.Concat(c.walk(0, c.Path), c.walk(1, c.Target), []action{c.change})
		if c.Result == "ok" {
			actions = append(actions, c.endRename)
		}
		return actions
	}
	return append(c.walk(0, c.Path), c.change)
}

func (c pathCall) isFolder(i inode) bool {
	return i == top || i != missing && c.Calls[i-firstCreated].Kind == "mkdir"
}

func (c pathCall) number(i inode) uint64 {
	return c.Calls[i-firstCreated].Inode
}

// Where the walk of Path (side 0) or Target (side 1) stands. It stops at a file, or as missing.
func (c pathCall) position(s state, side int) inode {
	p := &s.processes[c.Process]
	if path := [...]string{c.Path, c.Target}[side]; p.reached[side] == top && path[0] != '/' {
		return p.cwd
	}
	return p.reached[side]
}

// One action for each name but the last.
func (c pathCall) walk(side int, path string) (actions []action) {
	names := strings.ReplaceAll(path, "/", "")
	for _, name := range []byte(names[:len(names)-1]) {
		actions = append(actions, func(s state) []state { return c.descend(s, side, name) })
	}
	return actions
}

func (c pathCall) descend(s state, side int, name byte) []state {
	p, folder := &s.processes[c.Process], c.position(s, side)
	if !c.isFolder(folder) {
		return []state{s}
	}
	stale := s.stale(c.Process, folder, name)
	p.metStale = p.metStale || c.Result != "ok" && len(stale) > 0
	p.reached[side] = s.lookup(folder, name)
	p.metMoved = p.metMoved || c.meetsMovedFolder(s, p.reached[side])
	next, wasMisled := []state{s}, p.isMisled
	for _, e := range stale {
		isValid := e.renamedBy != 0 && c.allows("folder rename under way")
		if c.isFolder(e.inode) && (isValid || c.Kind == "chdir") {
			p.reached[side], p.isMisled = e.inode, wasMisled || !isValid
			next = append(next, s)
		}
	}
	return next
}

func (c pathCall) chdir(s state) []state {
	p, folder := &s.processes[c.Process], c.position(s, 0)
	if c.Result != "ok" {
		isRight := folder == missing && c.Result == "ENOENT" || c.isFile(folder) && c.Result == "ENOTDIR"
		return only(s, isRight && !p.isMisled || c.isExcused(s))
	}
	p.cwd = folder
	mayBeMisled := !s.exists(folder) && c.allows("chdir to a removed folder") || c.allows("chdir by an old name")
	return only(s, c.isFolder(folder) && (!p.isMisled || mayBeMisled))
}

func (c pathCall) stat(s state) []state {
	if c.Result != "ok" {
		return only(s, slices.Contains(c.errors(s), c.Result) || c.isExcused(s))
	}
	folder, name := c.position(s, 0), lastName(c.Path)
	isReported := func(i inode) bool { return i != missing && c.number(i) == c.Inode }
	mayBeOld := slices.ContainsFunc(s.stale(c.Process, folder, name), func(e entry) bool { return isReported(e.inode) }) ||
		// Its own kernel learns of a change only when that call returns.
		c.overlaps(func(other call) bool {
			return other.Machine == c.Machine && (other.Kind == "rename" || other.Kind == "unlink")
		})
	return only(s, isReported(s.lookup(folder, name)) || mayBeOld && c.allows("old stat"))
}

func (c pathCall) isFile(i inode) bool {
	return i != missing && !c.isFolder(i)
}

func (c pathCall) mayOpenFolder() bool {
	return c.Kind == "open" && c.Mode == "shared" && c.Flag == ""
}

func (c pathCall) paths() []string {
	if c.Kind == "rename" {
		return []string{c.Path, c.Target}
	}
	return []string{c.Path}
}

// Whether the call may fail as it did, although it would not on a local disk.
func (c pathCall) isExcused(s state) bool {
	p := &s.processes[c.Process]
	metStale, metMoved, metRemoved := p.metStale, p.metMoved, false
	for side, path := range c.paths() {
		folder := c.position(s, side)
		metMoved = metMoved || c.meetsMovedFolder(s, s.lookup(folder, lastName(path)))
		metRemoved = metRemoved || c.isFolder(folder) && !s.exists(folder) || path[0] != '/' && !s.exists(p.cwd)
		for _, e := range s.stale(c.Process, folder, lastName(path)) {
			// An open gets the file that is at its path now.
			metStale = metStale || c.Kind != "open" || c.isFolder(e.inode)
		}
	}
	return metStale && slices.Contains(staleErrors, c.Result) && c.allows("stale entry") ||
		metRemoved && c.Result == "ESTALE" && c.allows("removed folder") ||
		metMoved
}

// All errors that apply. Which of several a call returns is not specified.
func (c pathCall) errors(s state) (errors []string) {
	add := func(name string, applies bool) {
		if applies {
			errors = append(errors, name)
		}
	}
	for side := range c.paths() {
		add("ENOTDIR", c.isFile(c.position(s, side)))
		add("ENOENT", !s.exists(c.position(s, side)))
	}
	subject := s.lookup(c.position(s, 0), lastName(c.Path))
	add("ENOENT", subject == missing && c.Kind != "mkdir" && (c.Kind != "open" || c.Flag == ""))
	switch c.Kind {
	case "open", "unlink":
		add("EEXIST", subject != missing && c.Flag == "O_EXCL")
		add("EISDIR", c.isFolder(subject) && !c.mayOpenFolder())
	case "mkdir":
		add("EEXIST", subject != missing)
	case "rmdir":
		add("ENOTDIR", c.isFile(subject))
		add("ENOTEMPTY", s.hasEntries(subject))
	case "rename":
		target := s.lookup(c.position(s, 1), lastName(c.Target))
		add("EEXIST", target != missing && c.Flag == "RENAME_NOREPLACE")
		add("EINVAL", s.isWithin(c.position(s, 1), subject))
		add("EISDIR", c.isFile(subject) && c.isFolder(target))
		add("ENOTDIR", c.isFolder(subject) && c.isFile(target))
		add("ENOTEMPTY", target != subject && s.hasEntries(target))
	}
	return errors
}

func (c pathCall) change(s state) []state {
	next, errors := c.withBothNames(s), c.errors(s)
	if c.Result != "ok" {
		return append(next, only(s, slices.Contains(errors, c.Result) || c.isExcused(s))...)
	}
	if len(errors) > 0 {
		return next
	}
	folder, name := c.position(s, 0), lastName(c.Path)
	subject := s.lookup(folder, name)
	switch c.Kind {
	case "open", "mkdir":
		if subject == missing {
			subject = firstCreated + inode(c.index)
			s = c.link(s, folder, name, subject, 0).listed()
		}
		if c.Flag == "O_EXCL" && !c.allows("lock file without effect") {
			s = s.refreshed(c.Process, func(entry) bool { return true })
		}
		if c.Kind == "open" {
			return append(next, c.open(s, subject)...)
		}
	case "unlink", "rmdir":
		s = c.unlink(s, subject, 0)
	case "rename":
		folder, name = c.position(s, 1), lastName(c.Target)
		if target := s.lookup(folder, name); target != subject {
			movedFor := c.movesFor(s, subject, folder)
			s = c.link(c.unlink(c.unlink(s, target, 0), subject, 1<<c.Process), folder, name, subject, movedFor)
		}
	}
	return append(next, s.listed())
}

// What the old name of a renamed file or folder can still do.
func (c pathCall) withBothNames(s state) (next []state) {
	for _, old := range s.stale(c.Process, c.position(s, 0), lastName(c.Path)) {
		switch {
		case c.isFolder(old.inode) && c.mayOpenFolder():
			if c.Result == "ok" && old.renamedBy != 0 && c.allows("folder rename under way") {
				next = append(next, c.open(s, old.inode)...)
			}
		case c.isFolder(old.inode):
			next = append(next, only(s, c.repeatsFolderRename(s, old))...)
		case c.Kind == "open" && old.renamedBy != 0 && c.allows("file with both names"):
			if c.Flag == "O_EXCL" {
				next = append(next, only(s, c.Result == "EEXIST")...)
			} else {
				next = append(next, c.open(s, old.inode)...)
			}
		case c.Kind == "rename" && c.Result == "ok" && c.Flag == "" && c.allows("same rename twice"):
			next = append(next, only(s, s.lookup(c.position(s, 1), lastName(c.Target)) == old.inode)...)
		}
	}
	return next
}

func (c pathCall) open(s state, file inode) []state {
	s.processes[c.Process].file = file
	return only(s, c.number(file) == c.Inode)
}

func (c pathCall) link(s state, folder inode, name byte, i inode, movedFor uint8) state {
	s = s.refreshed(c.Process, func(e entry) bool { return e.folder == folder && e.name == name })
	return s.with(entry{creator: int16(c.index), folder: folder, name: name, inode: i, movedFor: movedFor})
}

func (c pathCall) remoteProcesses() (remote uint8) {
	for other := range c.Calls {
		if c.Calls[other].Machine != c.Machine && len(c.Allowed) > 0 {
			remote |= 1 << c.Calls[other].Process
		}
	}
	return remote
}

func (c pathCall) unlink(s state, i inode, renamedBy uint8) state {
	knownTo := c.remoteProcesses()
	if renamedBy != 0 && c.isFolder(i) && c.allows("folder rename under way") {
		knownTo = ^renamedBy // its own kernel moves the name last
	}
	return s.edited(func(e *entry) {
		if !e.isRemoved && e.inode == i {
			e.isRemoved, e.knownTo, e.renamedBy = true, knownTo, renamedBy
		}
	})
}

func (c pathCall) endRename(s state) []state {
	return []state{s.edited(func(e *entry) {
		if e.renamedBy == 1<<c.Process {
			e.renamedBy = 0
			e.knownTo &= c.remoteProcesses()
		}
	})}
}

func (c pathCall) tree(s state) []state {
	expected := map[string]uint64{}
	var list func(inode, string)
	list = func(folder inode, path string) {
		for _, e := range s.entries {
			if below := path + "/" + string(e.name); !e.isRemoved && e.folder == folder {
				expected[below] = c.number(e.inode)
				list(e.inode, below)
			}
		}
	}
	list(top, "")
	return only(s, c.Result == "ok" && maps.Equal(expected, c.Tree))
}
