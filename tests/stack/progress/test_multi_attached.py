"""The preview names the ReadWriteOnce PVCs that several nodes use."""

from types import SimpleNamespace

from gluster_sidecar.common.kube.attachments import Attachment, Attachments

from gluster_stack.progress.multi_attached import describe


def test_it_names_only_those_with_several_nodes():
    leases = []
    attachments = Attachments(SimpleNamespace(create=lambda _, lease: leases.append(lease)), "storage")
    attachments.write(Attachment("a", "1", "team/alone"), ["kn1"])
    assert describe(leases) == ""
    attachments.write(Attachment("b", "2", "team/shared"), ["kn2", "kn1"])
    assert "PVCs: team/shared (on kn1, kn2). Running pods keep their mounts." in describe(leases)
