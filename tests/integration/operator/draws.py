"""How the moves are drawn. Most moves of a history share a PVC and a theme, so that they meet each other."""

from hypothesis import strategies as st

from .commands import TARGETS, BackUp, Discard, Import, Recover, Repeat, Restore, Revert, Undo
from .events import (
    DeletePvc,
    DeleteSnapshot,
    FillDisk,
    LoseSet,
    Resume,
    TakeSnapshot,
    ToggleSourceDisk,
    Wait,
    Write,
)
from .files import Edit
from .rig.cluster import Mishap
from .site import SOURCE_PVC

THEMES = ("migration", "mistakes", "disaster", "anything")
WEIGHTS = {
    Resume: (4, 4, 2, 4),
    Write: (12, 10, 12, 10),
    FillDisk: (1, 1, 0, 1),
    ToggleSourceDisk: (1, 0, 0, 1),
    TakeSnapshot: (1, 3, 1, 2),
    DeleteSnapshot: (0, 1, 0, 1),
    DeletePvc: (1, 1, 0, 2),
    LoseSet: (0, 0, 10, 2),
    Wait: (1, 1, 1, 1),
    Import: (8, 0, 0, 3),
    BackUp: (1, 1, 1, 2),
    Restore: (1, 3, 1, 2),
    Recover: (0, 0, 14, 8),
    Revert: (1, 5, 1, 2),
    Undo: (2, 4, 2, 2),
    Discard: (1, 1, 1, 1),
    Repeat: (3, 3, 3, 3),
}
"""For each theme."""


def weighted(weights):
    return st.sampled_from([value for value, weight in weights.items() for _ in range(weight)])


def _flags(**weights):
    """Each weight is of ten."""
    each = (
        weighted({"": 10 - weight, f"--{name.replace('_', '-')}": weight}) for name, weight in weights.items()
    )
    return st.tuples(*each).map(lambda flags: " ".join(filter(None, flags)))


MEDIA_MIB = st.sampled_from([2, 17])
"""The volume begins 10 % or 75 % full."""
_RARELY = weighted({False: 3, True: 1})
_PATHS = st.sampled_from(["a", "b", "c", "d", "a/a", "d/a", "d/b", "d/c", "film-0"])
_EDITS = st.one_of(
    st.builds(Edit, weighted({"write": 5, "write-large": 1}), _PATHS, st.just("")),
    st.builds(Edit, st.sampled_from(["replace", "rewrite-unseen", "delete"]), _PATHS, st.just("")),
    st.builds(Edit, weighted({"rename": 2, "link": 2, "symlink": 1}), _PATHS, _PATHS),
)
_JOB_STEPS = weighted({step: 8 if step < 60 else 1 for step in range(1, 240)})
_KILL = weighted({"kill": 3, "ctrl-c": 1})
_KILLED_COMMAND = st.builds(Mishap, _KILL, st.just("command"), st.sampled_from(range(1, 16)))
_KILLED_JOB = st.builds(Mishap, _KILL, st.just("job"), _JOB_STEPS)
_CLOSED_LAPTOP = st.builds(Mishap, st.just("close"), st.just("job"), st.sampled_from(range(1, 12)))
_PAUSED_COMMAND = st.builds(
    Mishap,
    st.just("pause"),
    st.just("command"),
    weighted({step: 5 if step < 8 else 1 for step in range(1, 16)}),
)
_PAUSED_JOB = st.builds(Mishap, st.just("pause"), st.just("job"), _JOB_STEPS)
_TEMPERS = (
    {st.none(): 4, _KILLED_COMMAND: 2, _KILLED_JOB: 5, _CLOSED_LAPTOP: 2},
    {st.none(): 2, _PAUSED_COMMAND: 6, _PAUSED_JOB: 3, _KILLED_JOB: 1},
)
"""Half of the histories have no pauses, because only a command that runs alone has its result checked."""


def _moves(theme, favourite, temper):
    mishaps = weighted(temper).flatmap(lambda strategy: strategy)
    pvc = weighted(dict.fromkeys(TARGETS, 1) | {favourite: 16})
    manner = {"answer": weighted({"yes": 6, "no": 1, None: 2}), "mishap": mishaps, "flags": _flags(yes=6)}
    changing = manner | {"flags": _flags(yes=5, in_use=3, dry_run=1)}
    arguments = {
        Write: {
            "pvc": pvc | st.just(SOURCE_PVC) if WEIGHTS[Import][THEMES.index(theme)] else pvc,
            "edits": st.lists(_EDITS, min_size=1, max_size=3),
            "keeps_running": weighted({False: 5, True: 1}),
        },
        FillDisk: {"free_percent": st.sampled_from([25, 8, 0])},
        TakeSnapshot: {"pvc": pvc},
        DeletePvc: {"pvc": pvc},
        LoseSet: {"layout": st.sampled_from(range(32)), "even_again": weighted({False: 15, True: 1})},
        Wait: {"days": st.sampled_from([1, 6, 9])},
        Import: changing | {"pvc": pvc, "final": st.booleans()},
        BackUp: {"pvc": weighted({favourite: 4, "all": 1, "": 1}), "mishap": mishaps},
        Restore: changing
        | {
            "pvc": pvc,
            "overwrite": st.booleans(),
            "path": weighted({"": 4, "a": 1, "d": 1}),
            "from_oldest": _RARELY,
        },
        Recover: manner
        | {
            "roll_back": weighted({"": 2, favourite: 6, "media": 1}),
            "restores": weighted({True: 3, False: 1}),
        },
        Revert: changing | {"to_oldest": _RARELY},
        Undo: changing | {"oldest": _RARELY},
        Discard: manner,
    }
    kinds = weighted({kind: weights[THEMES.index(theme)] for kind, weights in WEIGHTS.items()})
    return kinds.flatmap(lambda kind: st.builds(kind, **arguments.get(kind, {})))


@st.composite
def _repertoire(draw):
    theme = draw(st.sampled_from(THEMES))
    favourite = draw(weighted({"db": 4, "team": 1, "media": 1, "new": 10 * (theme == "migration")}))
    return _moves(theme, favourite, draw(st.sampled_from(_TEMPERS)))


MOVES = st.shared(_repertoire()).flatmap(lambda moves: moves)
