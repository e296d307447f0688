"""PostgreSQL under pgbench, with frequent checkpoints, while its client crashes."""

import os

import pytest
from gluster_sidecar.contract.claims import directory
from gluster_sidecar.csi.holder.targets import LIMITING

from tests.integration.claims.provisioned import A, B, claims_on
from tests.integration.commands import wait_for
from tests.integration.mounts.held_mounts import PLACE, held_mount
from tests.postgres import AMCHECK, INITIALIZE, START, SUMS, ask, image_with_programs, postgres

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
CRASHES = int(os.environ.get("DATABASE_CRASHES", 20))
# With so few buffers, the backends write the pages that the checkpointer syncs.
SETTINGS = "--no-sync --set shared_buffers=1MB"
TRANSACTION = r"""
\set aid random(1, 100000)
\set id random(1, 4000000000000000000)
begin;
update pgbench_accounts set abalance = abalance + 1 where aid = :aid;
insert into pgbench_history (aid, delta, filler) values (:aid, 1, :id);
commit;
\shell echo :id >> /tmp/confirmed
"""
LOAD = (
    "pgbench --client=4 --time=2 --no-vacuum --file=/tmp/transaction",
    f"{ask('checkpoint')}; sleep 0.3",
    f"pgrep -x postgres || {START}",  # as the kubelet would
)
STOP = "while pkill -9 -u nobody; do sleep 0.1; done"


def test_each_confirmed_commit_survives(tmp_path):
    with (
        claims_on(tmp_path, "1x3", rootfs=image_with_programs(), disk_size="4G") as claims,
        held_mount(claims.pool, A, [f"xlator-option={LIMITING}"]) as holder,
    ):
        pool, folder = claims.pool, directory(claims.new(2 << 30).shown)

        def run(client, script):
            return postgres(pool, client, script, "/db/pg")

        def confirmed():
            return set((pool.files(A) / "tmp/confirmed").read_text().split())

        def await_commits():
            enough = len(confirmed()) + 50
            wait_for("more commits", lambda: len(confirmed()) >= enough)

        for client, place in ((A, PLACE), (B, "/pods")):
            pool.shell(client, f"mkdir /db; mount --bind {place}/{folder} /db")
        (pool.files(A) / "tmp/transaction").write_text(TRANSACTION)
        run(A, f"{INITIALIZE.replace('--no-sync', SETTINGS)}; touch /tmp/confirmed")
        for step in LOAD:
            run(A, f"set +e; while sleep 0.2; do {step}; done >>/tmp/load 2>&1 &")
        for _ in range(CRASHES):
            await_commits()
            assert holder.crash() is None
        await_commits()
        pool.shell(A, f"{STOP}; umount /db")

        # The other machine has no cached page that could hide a loss.
        run(B, f"rm /db/pg/postmaster.pid; {START}")
        assert confirmed() - set(run(B, ask("select filler from pgbench_history")).split()) == set()
        assert len(run(B, SUMS).split()) == 1
        assert run(B, AMCHECK) == ""
        log = (pool.files(A) / "tmp/log").read_text()
        checkpoints, recoveries = log.count("checkpoint complete"), log.count("automatic recovery")
        print(
            f"{len(confirmed())} commits, {checkpoints} checkpoints, {recoveries} recoveries, {CRASHES}"
            " crashes"
        )
