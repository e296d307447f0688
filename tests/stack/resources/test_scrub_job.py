"""The objects of the scheduled scrub.

tests/e2e/security/test_scrub.py attacks its policy on a real API server.
"""

from __future__ import annotations

from tests.stack.recording import record


def test_nobody_may_exec_by_default() -> None:
    rules = [str(one.object.get("rules")) for one in record().requests.values()]
    assert any("pods" in some for some in rules)
    assert not [some for some in rules if "pods/exec" in some]


def test_the_permission_to_exec_never_exists_without_its_policy() -> None:
    found = record(scrub_schedule="@weekly", scrub_rate=7)
    own = {one.type.rpartition(":")[2]: one for one in found.requests.values() if one.name == "gluster-scrub"}
    policy = {own[kind].urn for kind in ("ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding")}
    assert policy <= found.before(own["RoleBinding"].urn)
    (container,) = own["CronJob"].object["spec"]["jobTemplate"]["spec"]["template"]["spec"]["containers"]
    assert container["args"][-1] == "7"
