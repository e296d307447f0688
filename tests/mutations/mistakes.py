"""The mistakes of the original, by their rows in `MISTAKES.md`."""

from __future__ import annotations

from typing import Final

from tests.mutations.mutant import Mutant, mutant

MISTAKES: Final = (
    mutant(
        "1",
        "contract/settings",
        'text = environ.get(variable, "")',
        "text = environ[variable]",
        "contract/test_settings.py::test_without_an_environment_the_originals_defaults_hold",
    ),
    mutant(
        "2",
        "contract/settings",
        "        return int(text)\n\n    return read",
        "        return text  # type: ignore[return-value]\n\n    return read",
        "contract/test_settings.py::test_numeric_settings_are_parsed",
    ),
    mutant(
        "3",
        "contract/settings",
        'node: int = field(metadata={"variable": PREFIX + "NODE_NUMBER", "read": _integer(1, 100_000)})',
        'node: int = field(kw_only=True, default=1, metadata={"variable": PREFIX + "NODE_NUMBER",'
        ' "read": _integer(1, 100_000)})',
        "contract/test_settings.py::test_a_sidecar_requires_its_node_identity",
    ),
    mutant(
        "4",
        "contract/settings",
        'pod_name: str = field(metadata={"variable": PREFIX + "POD_NAME", "read": _SET})',
        'pod_name: str = _setting("POD_NAME", _SET, "the-machine")',
        "contract/test_settings.py::test_a_sidecar_requires_its_node_identity",
    ),
    mutant(
        "5",
        "kube/client",
        'f"Bearer {self._token_file.read_text().strip()}"',
        'self.__dict__.setdefault("kept", f"Bearer {self._token_file.read_text().strip()}")',
        "kube/test_client.py::test_a_rotated_token_is_read_again",
    ),
    mutant(
        "6",
        "gluster/cli",
        '"--mode=script", f"--timeout={seconds}", *words]',
        "*words]",
        "gluster/test_cli.py::test_no_command_asks_a_question_or_waits_for_ever",
    ),
    mutant(
        "7",
        "model",
        "not pod.ready, blank, node in leaving)",
        "False, blank, node in leaving)",
        "planner/test_planner.py::test_a_dead_leader_is_succeeded_although_its_pod_still_runs",
    ),
    mutant(
        "8",
        "planner",
        "return cluster.holds_lease and cluster.server1 == cluster.me",
        "return cluster.holds_lease or cluster.server1 == cluster.me",
        "planner/test_planner.py::test_only_the_senior_node_that_holds_the_lease_leads",
    ),
    mutant(
        "9",
        "planner",
        "    await_glusterd,\n    guard.hold_data,\n",
        "    guard.hold_data,\n",
        "planner/test_planner.py::test_a_blank_node_does_not_recreate_a_pool_that_others_remember",
    ),
    mutant(
        "10",
        "gluster/cli",
        'if root.findtext("opRet", "0") != "0":',
        'if root.findtext("opRet", "0") != "0" and "exist" not in (root.findtext("opErrstr") or "exist"):',
        "gluster/test_cli.py::test_a_refusal_is_an_error_in_glusters_own_words",
    ),
    mutant(
        "11",
        "gluster/xml",
        'if _text(element, "name") != name:',
        'if name not in _text(element, "name"):',
        "gluster/test_xml.py::test_a_volume_is_found_by_its_whole_name",
    ),
    mutant(
        "12",
        "planner",
        "elif bricks := bricks_on(cluster, sets_of(cluster, candidates, settings.replication)):",
        "elif bricks := bricks_on(cluster, sets_of(cluster, candidates, 2)[:2]):",
        "planner/test_planner.py::test_all_nodes_at_once_become_one_volume_in_full_sets",
    ),
    mutant(
        "13",
        "planner",
        "return peer.connected and peer.in_cluster",
        "return peer.connected",
        "planner/test_mistakes.py::test_a_peer_is_healthy_only_if_connected_and_in_the_cluster",
    ),
    mutant(
        "14",
        "planner",
        "misnamed = member.uuid is not None and member.uuid in known",
        "misnamed = False",
        "planner/test_failures.py::test_a_misnamed_peer_gets_its_correct_name",
    ),
    mutant(
        "15",
        "planner",
        "    stop_hung_brick,\n    revive_bricks,\n    restart_when_granted,\n",
        "    stop_hung_brick,\n    restart_when_granted,\n",
        "planner/test_failures.py::test_a_dead_brick_is_brought_back_by_its_own_node_without_force",
    ),
    Mutant(
        "16",
        "gluster_stack/resources/service.py",
        'cluster_ip="None",',
        'cluster_ip="None",\n            selector=labels,',
        "stack/test_cluster.py::test_only_the_sidecars_fill_the_client_endpoints",
    ),
    mutant(
        "17",
        "planner",
        "    sets = {(node - 1) // replication for node in candidates}\n",
        "    return candidates[: -(-len(candidates) // replication) * replication]\n"
        "    sets = {(node - 1) // replication for node in candidates}\n",
        "planner/test_planner.py::test_one_node_of_a_pair_waits_for_the_other",
    ),
    mutant(
        "18",
        "planner",
        "    if bricks == notes.balanced:\n        return\n",
        "    if bricks == notes.balanced or bricks == notes.rebalance_bricks:\n        return\n",
        "planner/test_planner.py::test_the_next_leader_starts_a_rebalance_that_never_started",
    ),
    mutant(
        "19",
        "planner",
        "    if volume.replica != as_planned(cluster, settings).replication:\n        return []  #",
        "    if False:\n        return []  #",
        "planner/test_mistakes.py::test_a_changed_replica_count_does_not_alter_an_existing_volume",
    ),
    mutant(
        "20",
        "planner",
        "in pool.peers or node == cluster.me or",
        "in pool.peers or",
        "planner/test_mistakes.py::test_no_node_probes_itself",
    ),
    mutant(
        "21",
        "planner",
        "over = cluster.at - since >= timedelta(seconds=plan.grace_seconds)",
        "over = True",
        "planner/test_failures.py::test_a_node_is_not_replaced_within_its_grace_period",
    ),
    mutant(
        "22",
        "planner",
        "if node == cluster.me or (peer and is_well(peer)):\n            found.append(node)",
        "if node == cluster.me or peer is None:\n            found.append(node)",
        "planner/test_failures.py::test_a_spare_replaces_a_node_that_stays_down",
    ),
    mutant(
        "23",
        "planner",
        "if unknown := [other.id for other in others if other.id not in cluster.notes.in_sync]:",
        "if unknown := [other.id for other in others if not other.online]:",
        "planner/test_failures.py::test_the_last_good_copy_is_never_left_alone",
    ),
    mutant(
        "24",
        "gluster/xml",
        "int(count) if count.isdecimal() else None",
        "int(count) if count.isdecimal() else 0",
        "gluster/test_xml.py::test_heals_of_a_brick_that_does_not_answer_are_unknown_not_zero",
    ),
    mutant(
        "25",
        "planner",
        "    if pool.brick_running is False and sound and may_restart(cluster, settled):\n",
        "    if not all(peer.connected for peer in pool.peers.values()):\n"
        '        yield RestartGlusterd("a peer is gone")\n'
        "    if pool.brick_running is False and sound and may_restart(cluster, settled):\n",
        "planner/test_mistakes.py::test_a_returning_peer_needs_no_command",
    ),
    mutant(
        "26",
        "planner",
        "    pool = pool_of(cluster)\n    known = ",
        "    pool = pool_of(cluster)\n"
        "    if not all(peer.connected for peer in pool.peers.values()):\n"
        '        yield Wait("a peer is gone")\n'
        "    known = ",
        "planner/test_mistakes.py::test_a_dead_node_without_a_spare_blocks_no_invitation",
    ),
    mutant(
        "27",
        "gluster/xml",
        "host = next((name for name in names if node_of_host(name) is not None), names[0])",
        "host = names[0]",
        "gluster/test_xml.py::test_a_peer_has_its_nodes_name_whichever_name_comes_first",
    ),
    Mutant(
        "28",
        "gluster_stack/resources/membership.py",
        "depends_on=[*after],",
        "depends_on=[],",
        "stack/test_cluster.py::test_the_deletion_order_is_plan_member_controller_claim_disk",
    ),
)
