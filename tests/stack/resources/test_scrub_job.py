"""The objects of the scheduled scrub.

tests/e2e/security/test_scrub.py attacks its policy on a real API server.
"""

from __future__ import annotations

from tests.stack.recording import record


def test_only_a_recovery_may_exec_by_default() -> None:
    requests = record().requests.values()
    assert [one.name for one in requests if "pods/exec" in str(one.object.get("rules"))] == [
        "gluster-recovery"
    ]


def test_the_permission_to_exec_never_exists_without_its_policy() -> None:
    found = record(scrub_schedule="@weekly", scrub_rate=7)
    own = {one.type.rpartition(":")[2]: one for one in found.requests.values() if one.name == "gluster-scrub"}
    policy = {own[kind].urn for kind in ("ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding")}
    assert policy <= found.before(own["RoleBinding"].urn)
    (container,) = own["CronJob"].object["spec"]["jobTemplate"]["spec"]["template"]["spec"]["containers"]
    assert container["args"][-1] == "7"
