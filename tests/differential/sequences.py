"""The state machine: one machine makes calls, and then hands over as docs/sharing.md says."""

import fcntl
import functools
import itertools
import os

from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, rule

from tests.differential import strategies as draw
from tests.differential.comparison import FUTURE, ROOT, Difference, is_file, is_folder

NAMES = ("a", "b", "c", "d é")
MOST_SLOTS = 4
LOOKS = draw.any_of("attributes", "attributes", "contents", "nothing")
"""After a call. A look flushes and renews caches, so some calls get none."""
DEPARTURES = draw.any_of("unlock", "close", "fsync")


def until_it_differs(method):
    """Notes a difference and ends only this sequence, so that one run finds all kinds. Hypothesis could not
    shrink it: what a cache has depends on the time."""

    @functools.wraps(method)
    def guarded(self, *arguments, **named):
        try:
            if not self.has_differed:
                method(self, *arguments, **named)
        except Difference as difference:
            self.has_differed = True
            self.run.note(*difference.args, self.both.trace)

    return guarded


def calls(name, strategy):
    """Returns a rule that makes one such call."""

    def make(self, user, call, look):
        if self.make(user, call) is not None and look != "nothing":
            self.both.compare_tree(with_contents=look == "contents")

    make.__name__ = name
    return rule(user=draw.USERS, call=strategy, look=LOOKS)(until_it_differs(make))


def hand_over(last_calls, **strategies):
    """Makes a rule: one last call on this machine, and then the method on the other."""

    def as_rule(method):
        def change_machine(self, last, departure, drawn):
            if self.make(ROOT, last):
                self.leave(departure)
                method(self, **drawn)
                self.catch_up()

        change_machine.__name__ = method.__name__
        drawn = st.fixed_dictionaries({"user": draw.USERS, **strategies})
        return rule(last=last_calls, departure=DEPARTURES, drawn=drawn)(until_it_differs(change_machine))

    return as_rule


class Sequence(RuleBasedStateMachine):
    def __init__(self, run):
        super().__init__()
        self.run, self.both, self.has_differed = run, None, False
        self.slot_numbers, self.picks = itertools.count(), itertools.count(run.counts["sequences"])
        self.seen = [{}, {}]
        """The state in which each machine has left the tree."""
        self.checked_slot = None
        self.takes_names = self.has_old_names = False
        """Whether this machine has removed or renamed a name in its turn, and the other in the last."""
        self.has_exact_usage = True

    @initialize(
        has_acls=st.booleans(),
        family=draw.LOCK_FAMILIES,
        umask=draw.any_of(0, 0o002, 0o027),
        flags=draw.any_of(0, 0, 0, os.O_DIRECT, os.O_APPEND),
        is_extended=st.booleans(),
    )
    @until_it_differs
    def begin(self, has_acls, family, umask, flags, is_extended):
        self.both, self.family = self.run.begin(has_acls, umask), family
        for folder in ("./a", "./a/b"):
            self.make([draw.ALICE, draw.TEAM], ("mkdir", folder, 0o777))
        for _ in self.seen:
            for file, length in (("./b", 1024), ("./a/b/c", 70_144)):
                self.make(
                    [draw.ALICE, draw.TEAM],
                    ("open_slot", file, draw.NEW_SLOT, os.O_CREAT | os.O_RDWR | flags, 0o666),
                )
                self.make(ROOT, ("write", self.slots[-1], 0, length, "t", 0))
            self.leave("fsync")
            self.catch_up()
        if is_extended:
            self.extend(self.slots[0], 512)
            self.leave("fsync")
            self.extend(self.slots[0], 512)
            self.leave("fsync")
            self.make(ROOT, ("open_slot", "./b", draw.NEW_SLOT, os.O_RDONLY, 0))
            self.make(ROOT, ("sendfile", self.slots[-1]))
            self.catch_up()

    opens = calls("opens", draw.OPENS)
    adds_name = calls("adds_name", draw.NEW_NAMES)
    removes_name = calls("removes_name", draw.LOST_NAMES)
    changes_attributes = calls("changes_attributes", draw.ATTRIBUTES)
    writes = calls("writes", draw.writes(draw.OPEN_FILE))
    allocates = calls("allocates", draw.allocates(draw.OPEN_FILE))
    changes_contents = calls("changes_contents", draw.CONTENTS)
    asks = calls("asks", draw.QUESTIONS)
    uses_descriptor = calls("uses_descriptor", draw.DESCRIPTORS)

    # -- changes of machine. The first calls come before anything else could renew a cache.

    @hand_over(draw.LAST_CHANGES | draw.LOST_NAMES, call=draw.opens(draw.CHANGED), use=draw.FIRST_USES)
    def other_machine_opens(self, user, call, use):
        if self.make_first(user, call):
            self.use_checked(self.slots[-1], user, use)

    @hand_over(draw.LOST_NAMES, call=draw.FIRST_BY_PATH)
    def other_machine_uses_path(self, user, call):
        self.make_first(user, call)

    @hand_over(draw.FOLDER_RENAMES, call=draw.FIRST_BY_PATH)
    def other_machine_uses_old_folder(self, user, call):
        self.make_first(ROOT, call)

    @hand_over(draw.writes(draw.OPEN_FILE), slot=draw.pick("changed slot"), length=draw.LENGTHS)
    def other_machine_extends(self, user, slot, length):
        if (slot := self.resolve(slot)) is not None:
            self.extend(slot, length)

    @hand_over(draw.LAST_CHANGES, slot=draw.pick("changed slot"), use=draw.FIRST_USES)
    def other_machine_locks(self, user, slot, use):
        slot = self.resolve(slot)
        if self.make(user, ("lock", slot, self.family, fcntl.F_RDLCK, 0, 0)):
            self.use_checked(slot, user, use)

    def extend(self, slot, length):
        """Needs no open and no lock, as for the writers of one large file."""
        self.make(ROOT, ("write", slot, self.both.state[str(slot)]["size"], length, "s", 0))

    def leave(self, departure):
        for slot in self.choices("open file"):
            if departure == "unlock":
                self.make(ROOT, ("lock", slot, self.family, fcntl.F_UNLCK, 0, 0))
            else:
                self.make(ROOT, ("sync", slot, departure))
        self.both.compare_tree(with_contents=False)  # and so this machine has everything cached
        self.seen[self.both.machine] = self.both.state
        self.both.machine = 1 - self.both.machine
        self.has_old_names, self.takes_names = self.takes_names, False
        self.both.observe()
        self.both.counts["changes of machine"] += 1

    def make_first(self, user, call):
        if self.has_old_way(user):
            self.both.allow("old link or permission")
            self.catch_up()
        succeeded = self.make(user, call, may_have_old_names=self.has_old_names)
        if succeeded and call[0] == "unlink":
            self.both.allow("old length is freed")
            self.has_exact_usage = False
        return succeeded

    def has_old_way(self, user):
        """Whether this machine may have cached something that no request checks."""
        for path in self.choices("changed"):
            old, new = self.seen[self.both.machine].get(path), self.both.state.get(path, {})
            if old and not is_file(old) and not is_folder(old):
                return True
            if old and user != ROOT and (is_folder(old) or old["ino"] != new.get("ino")):
                return True
        return False

    def use_checked(self, slot, user, use):
        if use[0] == "write" and use[-1] == os.RWF_APPEND:
            self.both.allow("RWF_APPEND")
        elif is_file(self.both.state[str(slot)]):
            self.checked_slot = slot
            self.make(user, use)

    def catch_up(self):
        """After a lock all names are current, and after an open that file or folder."""
        self.make(ROOT, ("pass_lock",))
        self.has_old_names = False
        self.both.compare_names(self.choices("changed"))
        self.both.compare_tree(with_contents=True)

    def teardown(self):
        if self.both:
            self.end()
            if self.has_exact_usage:
                self.run.expect_usage(None if self.has_differed else self.both.usage(), self.both.trace)

    @until_it_differs
    def end(self):
        self.leave("close")
        self.catch_up()

    # -- from what was drawn to a call

    @property
    def slots(self):
        return self.both.slots[self.both.machine]

    def make(self, user, call, **options):
        """Returns whether it has succeeded, or None if the tree has nothing to make it on."""
        name, *drawn = call
        if name == "is_locked" and self.family == "flock":
            return self.both.allow("two kinds of locks")
        if name == "open_slot" and len(self.slots) >= MOST_SLOTS:
            self.both.call(ROOT, "close", self.slots[1])  # the oldest stays
        arguments = [self.resolve(value) if isinstance(value, draw.Pick) else value for value in drawn]
        if (
            name == "utimens"
            and arguments[2] in FUTURE
            and is_folder(self.both.state.get(str(arguments[0]), {}))
        ):
            return self.both.allow("folder in the future")
        succeeded = None if None in arguments else self.both.call(user, name, *arguments, **options)
        self.takes_names |= bool(succeeded) and name in ("unlink", "rmdir", "rename")
        return succeeded

    def resolve(self, pick):
        choices = self.choices(pick.kind)
        # Hypothesis likes 0, and repeats what it has drawn.
        return choices[(pick.number + next(self.picks)) % len(choices)] if choices else None

    def choices(self, kind):
        state, seen = self.both.state, self.seen[self.both.machine]
        entries = self.both.paths[1:]
        folders = [path for path in entries if is_folder(state[path])]
        open_files = [slot for slot in self.slots if is_file(state[str(slot)])]
        changed = sorted(key for key in state | seen if key[:2] == "./" and state.get(key) != seen.get(key))
        if kind == "new slot":
            return [next(self.slot_numbers)]
        return {
            "entry": entries,
            "file": [path for path in entries if is_file(state[path])],
            "folder": folders,
            "name": [f"{folder}/{name}" for folder in (".", *folders) for name in NAMES],
            "name from descriptor": [
                [slot, name] for slot in self.slots if slot not in open_files for name in NAMES
            ],
            "slot": self.slots,
            "open file": open_files,
            "changed": changed,
            "name in changed": [
                f"{path}/{name}" for path in changed if is_folder(seen.get(path, {})) for name in NAMES
            ],
            "changed slot": [slot for slot in open_files if state[str(slot)] != seen.get(str(slot))],
            "checked slot": [self.checked_slot],
            "family": [self.family],
        }[kind]
