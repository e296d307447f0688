"""The model is Linux's: the same draws fit it on a local disk, with nothing allowed."""

import pytest

from tests.overlap.calls import Call
from tests.overlap.histories import History
from tests.overlap.processes import Process
from tests.overlap.runs import running, seeds

pytestmark = pytest.mark.tools


def test_a_local_disk_fits_the_model(tmp_path):
    with running("local disk", [(), ()], tmp_path, allowed=()) as run:
        assert run.bad_seeds(seeds(1, 25)) == {}
    assert set(run.successes) == set(run.calls)
    assert run.waits["standstills"]


@pytest.mark.parametrize(
    "look", [Call("stat", "/f"), Call("open", "/f", mode="shared"), Call("open", "/f")], ids=str
)
def test_a_look_at_a_folder_fits_the_model(tmp_path, look):
    """A folder can take the name of a file, which few histories of a run get to see."""
    script = [Call("mkdir", "/a"), Call("rename", "/a", "/f"), look]
    with running("local disk", [(), ()], tmp_path, allowed=()) as run:
        run.processes = [Process(0, 0, ())]
        history = History(run.processes, str(tmp_path), run.verdict, run.patience)
        history.run([script])
        assert history.judge(history.calls)
