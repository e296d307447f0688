"""Gives each test the marks of its features, so that `pytest -m witnesses` selects those of witnesses."""

import re

import pytest

FEATURES = {
    "access_modes": "access_mode attachment",
    "backups": "backup restic rehears",
    "caching": "caching/ cached",
    "checksums": "checksum scrub status/test_damage",
    "encryption": "encrypt tls certificate",
    "healing": "healing/ heal_ heals healed unhealable split_brain resync refill blame",
    "imports": "import_ imports/ importer/",
    "installation": "install preflight package/ e2e/check/ test_check.py",
    "locks": "locks lock_ deadlock",
    "monitoring": "monitoring alert metric scrape traffic test_top.py",
    "mounts": "mounts/ pods/ evictions/ old_kernel/ sidecar/csi/ handover hand_over",
    "power_cuts": "power_cut lost_power unclean crash_recovery dirty_marking change_log",
    "pvcs": "claims/ homes command_claims command_shares provision quota",
    "recovery": "recovery/ test_recover lost_set",
    "replacement": "replaced.py unproven take_as_right lost_disk lost_brick spare dead_node bricks/",
    "resizing": "rebalance replica_sets/ growth grows shrink reshaping",
    "restores": "restore revert set_aside integration/operator/",
    "security": "security firewall admission/ guard",
    "sharing": "sharing/ differential/ overlap/",
    "snapshots": "snapshot clone claims/test_copies tree_copy",
    "status": "status cli/page/ storage_node/report/",
    "upgrades": "upgrad samples/ rollout op_version e2e/maintenance/",
    "witnesses": "witness arbiter third_copy",
}
"""The patterns of each mark. A pattern matches at the start of any word in a test's folder, file or name."""


def matches(pattern, test_id):
    """Whether the pattern matches an ID such as `sidecar/cli/test_top.py::test_sorting`.

    >>> matches("lock", "test_a_lock_is_held"), matches("lock", "test_clocks")
    (True, False)
    """
    return pattern in test_id and re.search(f"(?<![a-z]){re.escape(pattern)}", test_id) is not None


def features_of(test_id):
    return [
        feature
        for feature, patterns in FEATURES.items()
        if any(matches(pattern, test_id) for pattern in patterns.split())
    ]


def pytest_configure(config):
    for feature in FEATURES:
        config.addinivalue_line("markers", f"{feature}: tests this feature; set by tests/features.py")


@pytest.hookimpl(tryfirst=True)  # before `-m` selects
def pytest_collection_modifyitems(items):
    for item in items:
        without_parameters, _, _ = item.nodeid.partition("[")
        for feature in features_of(without_parameters):
            item.add_marker(feature)
