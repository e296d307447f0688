"""What a PersistentVolume may request, and the errors for invalid requests."""

from __future__ import annotations

import pytest
from gluster_sidecar import contract
from gluster_sidecar.contract import mount_options, volume_attributes, volume_options
from gluster_sidecar.contract.refusal import Code, Refusal
from gluster_sidecar.contract.volume_attributes import Use


def read(
    attributes: dict[str, str] | None = None,
    flags: tuple[str, ...] = (),
    *,
    read_only: bool = False,
    group: str = "",
) -> Use:
    return volume_attributes.read(
        "id", attributes or {}, flags, read_only=read_only, default_volume="data", group=group
    )


def test_the_default_is_the_stacks_whole_volume() -> None:
    assert read() == Use(volume_id="id", volume="data")


def test_attributes_added_by_kubernetes_are_ignored() -> None:
    assert read({"csi.storage.k8s.io/pod.name": "x", "volume": "other"}).volume == "other"


@pytest.mark.parametrize("text", ["a/b", "/a/b/", "a//b"])
def test_a_directory_is_names_with_slashes_between(text: str) -> None:
    assert read({"directory": text}).directory == "a/b"


@pytest.mark.parametrize(
    ("attributes", "flags", "words"),
    [
        ({"directroy": "a"}, (), "directroy is not known; known are volume, directory, makeDirectory"),
        ({"directory": "a/../../etc"}, (), "directory='a/../../etc' must be plain names"),
        ({"directory": "./a"}, (), "must be plain names"),
        ({"directory": "x" * 256}, (), "must be plain names"),
        ({"volume": "-rf"}, (), "volume='-rf' is not a valid GlusterFS volume name"),
        ({"volume": "a/b"}, (), "is not a valid GlusterFS volume name"),
        ({"makeDirectory": "yes"}, (), "makeDirectory='yes' must be true or false"),
        ({}, ("entry-timeout=soon",), "entry-timeout=soon has a value that entry-timeout cannot take"),
        ({}, ("acl=1",), "acl=1 is not known; known are"),
        ({}, ("volfile-server=evil",), "volfile-server=evil is not known"),
        ({}, ("xlator-option=*.x=1 --log-file=/etc/passwd",), "has a value that"),
    ],
)
def test_an_invalid_request_is_refused_in_one_line(
    attributes: dict[str, str], flags: tuple[str, ...], words: str
) -> None:
    with pytest.raises(Refusal) as caught:
        read(attributes, flags)
    assert caught.value.code == Code.INVALID_ARGUMENT
    assert words in str(caught.value)
    assert "\n" not in str(caught.value)


def test_equal_options_are_one_client_however_they_are_written() -> None:
    assert read(flags=("acl", "entry-timeout=5")) == read(flags=("entry-timeout=5,acl", "_netdev", "acl"))


@pytest.mark.parametrize(("flags", "read_only"), [(("ro",), False), ((), True), (("acl,ro",), True)])
def test_read_only_can_be_set_in_two_places(flags: tuple[str, ...], read_only: bool) -> None:
    use = read(flags=flags, read_only=read_only)
    assert use.read_only
    assert "ro" not in use.options


def test_options_become_arguments_of_the_client() -> None:
    assert mount_options.arguments(["acl", "entry-timeout=5"]) == [
        "--log-level=WARNING",
        "--acl",
        "--entry-timeout=5",
    ]
    assert mount_options.arguments(["log-level=INFO"]) == ["--log-level=INFO"]


def test_a_use_survives_serialization() -> None:
    for use in (
        read({"directory": "a", "makeDirectory": "true"}, ("acl",), read_only=True, group="7"),
        read(),
    ):
        assert Use.from_json(use.to_json()) == use


def test_an_old_holder_says_what_to_do_when_a_newer_plugin_asks_for_more() -> None:
    with pytest.raises(Refusal, match="too old for color: delete it") as caught:
        Use.from_json({**read().to_json(), "color": "green"})
    assert caught.value.code == Code.FAILED_PRECONDITION


def test_a_drivers_name_is_short_enough_and_tells_namespaces_apart() -> None:
    long = "n" * 63
    assert len(contract.driver_name(long)) == 63
    assert contract.driver_name(long) != contract.driver_name("n" * 62)
    # The longest path of a Unix socket.
    assert len(contract.registration_socket(long)) < 108
    assert len(f"{contract.driver_folder(long)}/holder.sock") < 108


def test_every_profile_times_out_a_dead_machine_quickly() -> None:
    assert set(volume_options.PROFILES) == {"general", "small-files", "large-files"}
    assert int(volume_options.COMMON["network.ping-timeout"]) <= 10


@pytest.mark.parametrize(("copies", "healed"), [(1, False), (2, True), (3, True)])
def test_a_volume_of_one_copy_gets_no_option_that_glusterd_refuses_it(copies: int, healed: bool) -> None:
    assert ("cluster.shd-max-threads" in volume_options.common(copies, arbiter=False)) == healed
