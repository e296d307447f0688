"""A disk is synced within seconds, also for the callers of `syncfs`, of which no client hears."""

import threading

from gluster_sidecar.storage_node.daemon import checkpoint
from gluster_sidecar.storage_node.daemon.checkpoint import Checkpointer


class Minute(threading.Event):
    """Counts the seconds that it is asked to wait, and is set after a minute of them."""

    now = 0

    def wait(self, timeout=None):
        self.now += timeout
        if self.now >= 60:
            self.set()
        return self.is_set()


def test_the_disk_is_synced_every_five_seconds(tmp_path, monkeypatch):
    minute, synced = Minute(), []
    monkeypatch.setattr(checkpoint, "sync", lambda disk: synced.append(minute.now))
    Checkpointer(tmp_path, "life", tmp_path / "ranked", tmp_path / "skew").run(minute)
    assert synced == list(range(0, 60, 5))
