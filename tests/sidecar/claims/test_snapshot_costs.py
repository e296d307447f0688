"""What snapshots that share files are said to cost, against a model of their files."""

import itertools
import random
from dataclasses import replace

import pytest
from gluster_sidecar.claims import housekeeping
from gluster_sidecar.claims.copies import sharing
from gluster_sidecar.claims.copies.runner import Job
from gluster_sidecar.claims.store.catalog import Store
from gluster_sidecar.contract.claims import State

from tests.integration.claims.provisioned import MIB, wanted
from tests.sidecar.claims.samples import with_snapshot


class Model:
    """A file is its number, its size, and the generation that first had it."""

    def __init__(self, root, chance):
        self.store, self.chance, self.numbers = Store(root), chance, itertools.count()
        self.live, self.files = dict(map(self.new_version, range(20))), {}

    def new_version(self, name):
        return name, (next(self.numbers), self.chance.randrange(1, 1000))

    def begin(self):
        self.live |= dict(map(self.new_version, self.chance.sample(range(25), 4)))
        used = sum(size for _, size in self.live.values())
        new = wanted(MIB, is_snapshot=True, origin="pvc-1", copied=used)
        record = self.store.note(sharing.expected(replace(new, id=new.name), self.store.all()))
        former = self.files[record.shares[0][0]] if record.shares else {}
        files = {one: former.get(one, (record.id, record.generation)) for one in self.live.values()}
        return record, files

    def complete(self, record, files):
        savings = {}
        for (_, size), (owner, first) in files.items():
            savings[first] = savings.get(first, 0) + size * (owner != record.id)
        self.files[record.id] = files
        done = sharing.completed(record, record.copied, savings, self.store.all())
        self.store.note(replace(done, state=State.READY))

    def ready(self):
        return [one for one in self.store.all() if one.state is State.READY]

    def delete_one(self):
        self.store.note(replace(self.chance.choice(self.ready()), state=State.REMOVING))

    def promised_and_stored(self):
        stored = {file for one in self.ready() for file in self.files[one.id].items()}
        return sum(map(self.store.promised, self.ready())), sum(size for (_, size), _ in stored)


@pytest.mark.parametrize("at_once", [1, 2])
@pytest.mark.parametrize("seed", range(10))
def test_the_promise_follows_deletions_in_any_order(tmp_path, seed, at_once):
    model = Model(tmp_path, chance := random.Random(seed))
    for _ in range(40):
        running = [model.begin() for _ in range(at_once)]
        while model.ready() and chance.random() < 0.4:
            model.delete_one()
        for copy in running:
            model.complete(*copy)
        promised, stored = model.promised_and_stored()
        assert promised == stored if at_once == 1 else promised >= stored


def test_a_deleted_snapshot_stays_while_a_copy_links_to_it(tmp_path):
    provisioner, former = with_snapshot(tmp_path)
    new = wanted(MIB, is_snapshot=True, id="snapshot-2", origin="pvc-1", shares=((former.id, 0),))
    job = provisioner.copies._jobs[new.id] = Job(new, provisioner.copies, None, is_still=False)
    assert job._take_former()
    provisioner.delete(former.id, is_snapshot=True)
    started = []
    housekeeping.start_removals(provisioner, 7, started.append)
    assert not started
    del provisioner.copies._jobs[new.id]
    housekeeping.start_removals(provisioner, 7, started.append)
    assert [one.id for one in started] == [former.id]
    assert job._take_former() is None
