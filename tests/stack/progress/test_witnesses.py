"""The preview's warning for a Kubernetes cluster that has no node for the witness alone."""

from gluster_sidecar.contract import NODE_LABEL

from gluster_stack.progress.witnesses import shared_node

CORDONED = {"taints": [{"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}]}


def nodes(*names, **tainted):
    return [{"metadata": {"name": name}, "spec": tainted.get(name, {})} for name in (*names, *tainted)]


def pods(node_names):
    return [
        {"metadata": {"labels": {NODE_LABEL: str(node)}}, "spec": {"nodeName": name}}
        for node, name in node_names.items()
    ]


def test_with_two_nodes_it_names_the_one_whose_loss_stops_the_set():
    assert "shares the node of gluster-1 with" in shared_node(nodes("a", "b", c=CORDONED), [])
    assert "shares b with" in shared_node(nodes("a", "b"), pods({1: "b", 2: "a"}))
    assert "shares a with" in shared_node(nodes("a", "b"), pods({1: "b", 2: "a", 1001: "a"}))


def test_three_nodes_need_no_warning():
    assert shared_node(nodes("a", "b", "c"), []) == ""
    assert shared_node(nodes("a", "b", c=CORDONED), pods({1: "a", 2: "b", 1001: "c"})) == ""
