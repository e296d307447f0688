"""The preview's warning for a Kubernetes cluster that has no node for the witness alone."""

from gluster_sidecar.contract import NODE_LABEL

from gluster_stack.progress.witnesses import shared_node
from tests.stack.recording import arguments

ARGS = arguments()
CORDONED = {"taints": [{"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}]}


def nodes(*names, **tainted):
    return [{"metadata": {"name": name}, "spec": tainted.get(name, {})} for name in (*names, *tainted)]


def pods(node_names):
    return [
        {"metadata": {"labels": {NODE_LABEL: str(node)}}, "spec": {"nodeName": name}}
        for node, name in node_names.items()
    ]


def test_with_two_nodes_it_names_the_one_whose_loss_stops_the_set():
    assert "shares the node of gluster-1 with" in shared_node(ARGS, nodes("a", "b", c=CORDONED), [])
    assert "shares b with" in shared_node(ARGS, nodes("a", "b"), pods({1: "b", 2: "a"}))
    assert "shares a with" in shared_node(ARGS, nodes("a", "b"), pods({1: "b", 2: "a", 1001: "a"}))


def test_three_nodes_need_no_warning():
    assert shared_node(ARGS, nodes("a", "b", "c"), []) == ""
    assert shared_node(ARGS, nodes("a", "b", c=CORDONED), pods({1: "a", 2: "b", 1001: "c"})) == ""


def test_only_the_nodes_count_that_the_selector_and_the_tolerations_allow():
    dedicated = {"taints": [{"key": "storage", "effect": "NoSchedule"}]}
    mixed = nodes("a", "b", c=dedicated, d=dedicated, e=CORDONED)
    assert shared_node(arguments(tolerations=[{"operator": "Exists"}]), mixed, []) == ""
    for node in mixed[2:]:
        node["metadata"]["labels"] = {"pool": "storage"}
    args = arguments(node_selector={"pool": "storage"}, tolerations=[{"operator": "Exists"}])
    assert "Only two" in shared_node(args, mixed, [])
