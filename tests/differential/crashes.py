"""What a crash of the client may take, and what an application must be told of it."""

import fcntl
import os
from collections import defaultdict

from tests.differential.comparison import DATES, ROOT, Difference, is_file

SPARE_SLOT = 10**6
_WRITTEN_SLOT_AT = {"write": 0, "write_mapped": 0, "copy_range": 1}


class Unsynced:
    """Follows the calls that succeed, by slot. It may overestimate what is at risk, but only until a sync."""

    def __init__(self, both):
        self.both = both
        self.ranges = defaultdict(list)
        self.locked, self.created, self.deferred = set(), set(), set()

    def follow(self, name, arguments, result, before):
        after = self.both.state
        if name in _WRITTEN_SLOT_AT:
            slot = arguments[(at := _WRITTEN_SLOT_AT[name])]
            offset, old_size = arguments[at + 1], before[str(slot)]["size"]
            # A mapping is synced by the call, and an append does not go to its offset.
            length = result if isinstance(result, int) else 0
            self.ranges[slot] += [(offset, offset + length), (old_size, after[str(slot)]["size"])]
        elif name in ("sync", "close"):
            self.ranges.pop(arguments[0], None)
            self.deferred.discard(arguments[0])
        elif name == "lock" and arguments[2] != fcntl.F_UNLCK:
            self.locked.add(arguments[0])
        elif name == "open_slot" and arguments[2] & os.O_CREAT:
            self.created.add(arguments[1])
        elif name in ("chmod", "chown", "utimens"):
            self.deferred |= {slot for slot in self.created if before.get(str(slot)) != after.get(str(slot))}

    def recover(self):
        """Does what a careful application does after the crash. Only what was reported as lost is written
        again, so the next comparison shows any other loss."""
        both, files = self.both, defaultdict(list)
        for slot in both.slots[both.machine]:
            files[both.state[str(slot)]["ino"]].append(slot)
        for inode, slots in files.items():
            path = next((path for path in both.paths if both.state[path]["ino"] == inode), None)
            if path is None:
                both.allow("deleted file")
                for slot in slots:
                    both.drop(slot)
                if self.ranges.keys() & slots:
                    self._drop_on_other_machine(inode)
            elif is_file(both.state[path]):
                self._recover_file(path, slots)

    def _drop_on_other_machine(self, inode):
        """The unsynced writes of a deleted file may be lost, and there is no name to repeat them by."""
        both = self.both
        both.machine = 1 - both.machine
        both.observe()
        for slot in [slot for slot in both.slots[both.machine] if both.state[str(slot)]["ino"] == inode]:
            both.drop(slot)
        both.machine = 1 - both.machine
        both.observe()

    def _recover_file(self, path, slots):
        both = self.both
        writers = [slot for slot in slots if slot in self.ranges or slot in self.deferred]
        exposed = [slot for slot in slots if slot in writers or slot in self.locked]
        if not (others := [slot for slot in slots if slot not in exposed]):
            both.call(ROOT, "open_slot", path, SPARE_SLOT, os.O_RDONLY, 0)
        is_told = [self._sync_fails(slot, bool(writers)) for slot in others or [SPARE_SLOT]]
        for slot in exposed if others else [*exposed, SPARE_SLOT]:
            both.drop(slot)
        if all(is_told):
            self._write_again(path, writers)
            return
        ours, expected = (
            both.ask(side, ROOT, "survey", [path], True)[path] for side in (both.claim, both.local)
        )
        if ours.get("contents") != expected["contents"]:
            raise Difference(
                "fsync succeeds after a lost write", f"{path} has {ours}, and on ext4 {expected}"
            )

    def _sync_fails(self, slot, may_fail):
        result = self.both.ask(self.both.claim, ROOT, "sync", slot, "fsync")
        self.both.log(f"fsync of {slot} = {result}")
        if result == "EIO" and may_fail:
            self.both.allow("unsynced writes")
            self.both.call(ROOT, "sync", slot, "fsync")  # a loss is reported once
        elif result:
            raise Difference(f"fsync gives {result} after a crash", f"for {slot}")
        return bool(result)

    def _write_again(self, path, writers):
        both, wanted = self.both, self.both.state[path]
        both.call(ROOT, "open_slot", path, SPARE_SLOT, os.O_WRONLY, 0)
        for start, end in sorted({written for slot in writers for written in self.ranges[slot]}):
            if (length := min(end, wanted["size"]) - start) > 0:
                both.call(ROOT, "write", SPARE_SLOT, start, length, "r", 0)
        if self.deferred.intersection(writers):
            both.call(ROOT, "chown", SPARE_SLOT, wanted["uid"], wanted["gid"])
            both.call(ROOT, "chmod", SPARE_SLOT, 0o666)
            both.call(ROOT, "utimens", SPARE_SLOT, DATES[1], DATES[1])
        both.call(ROOT, "close", SPARE_SLOT)
