"""The programs that are built from Go modules: which packages, which flags."""

from __future__ import annotations

from pathlib import Path
from typing import Final

from lab.tools import cache, go
from lab.tools.go import Program
from lab.tools.progress import Say

NO_DEBUG: Final = "-ldflags=-s -w"
QUICK: Final = (*go.QUICK_COMPILE, NO_DEBUG)

KUBERNETES: Final = "v1.34.4"
_VERSION: Final = "k8s.io/component-base/version"
KUBE: Final = Program(
    "kube",
    KUBERNETES,
    (".",),
    (
        # A third less to compile and to link.
        "-gcflags=all=-dwarf=false",
        f"{NO_DEBUG} -X {_VERSION}.gitVersion={KUBERNETES} -X {_VERSION}.gitMajor=1 "
        f"-X {_VERSION}.gitMinor=34 -X {_VERSION}.gitTreeState=clean "
        f"-X k8s.io/client-go/pkg/version.gitVersion={KUBERNETES}",
    ),
)
PAUSE: Final = Program("pause", "(a pod's sandbox)", ("./pause",), QUICK, module="kube")
DNS: Final = Program("coredns", "v1.12.4", ("./coredns",), QUICK, module="kube")
KUBE_NAMES: Final = (
    *("coredns", "kube-apiserver", "kube-controller-manager", "kube-proxy"),
    *("kube-scheduler", "kubectl", "kubelet"),
)

CSI: Final = Program(
    "csi",
    "(attacher v4.13.1, provisioner v6.4.1, resizer v2.3.1, snapshotter v8.7.1)",
    (
        "github.com/kubernetes-csi/external-attacher/v4/cmd/csi-attacher",
        "github.com/kubernetes-csi/external-provisioner/v6/cmd/csi-provisioner",
        "github.com/kubernetes-csi/external-resizer/v2/cmd/csi-resizer",
        "github.com/kubernetes-csi/external-snapshotter/v8/cmd/csi-snapshotter",
        "github.com/kubernetes-csi/external-snapshotter/v8/cmd/snapshot-controller",
    ),
    ("-tags=osusergo,grpcnotrace", *QUICK),
)
# With the sidecars' versions and flags, Go has compiled most of its packages already.
LOCAL_PATH: Final = Program(
    "local-path-provisioner", "v0.0.37", ("github.com/rancher/local-path-provisioner",), CSI.flags, "csi"
)

SANITY: Final = Program(
    "sanity",
    "(csi-sanity v5.6.0)",
    ("github.com/kubernetes-csi/csi-test/v5/cmd/csi-sanity",),
    QUICK,
)

STORAGE_SUITE: Final = Program("storage", f"(Kubernetes' e2e tests {KUBERNETES})", (".", "./agnhost"), QUICK)

HELM: Final = Program("helm", "v3.22.2", ("helm.sh/helm/v3/cmd/helm",), QUICK)

YAML_HOST: Final = Program(
    "yaml",
    "(pulumi-yaml v1.36.0)",
    ("github.com/pulumi/pulumi-yaml/cmd/pulumi-language-yaml",),
    ("-tags=osusergo,grpcnotrace", "-gcflags=all=-dwarf=false", NO_DEBUG),
)

_PROVIDER_VERSION: Final = "4.0.0-20260115033456-f47bc2d6f199"
KUBERNETES_PROVIDER: Final = Program(
    "provider",
    f"(pulumi-kubernetes v{_PROVIDER_VERSION})",
    (".",),
    (
        go.UNOPTIMISED,
        f"{NO_DEBUG} -X github.com/pulumi/pulumi-kubernetes/provider/v4/pkg/version.Version="
        + _PROVIDER_VERSION,
    ),
)

LOGIND: Final = Program("logind", "(a stand-in)", (".",), QUICK)

LINEARIZABLE: Final = Program("linearizable", "(porcupine v1.3.1)", (".", "./overlap"), (NO_DEBUG,))

BADGER: Final = Program("badger", "(a store of keys)", (".",), QUICK)


def pause(say: Say) -> Path:
    """Returns the statically linked program that runs in a pod's sandbox."""
    return cache.obtain(PAUSE.folder, lambda draft: go.build(PAUSE, draft, say)) / "pause"


def logind(say: Say) -> Path:
    """Returns the program that tells a machine's kubelet of a shutdown."""
    return cache.obtain(LOGIND.folder, lambda draft: go.build(LOGIND, draft, say)) / LOGIND.name


def csi(say: Say) -> Path:
    """A folder with Kubernetes' own CSI sidecars and its `snapshot-controller`."""
    return cache.obtain(CSI.folder, lambda draft: go.build(CSI, draft, say))


def sanity(say: Say) -> Path:
    """Returns csi-sanity, Kubernetes' conformance suite for CSI drivers. Only tests use it."""
    return cache.obtain(SANITY.folder, lambda draft: go.build(SANITY, draft, say)) / "csi-sanity"


def storage_suite(say: Say) -> Path:
    """A folder with `storage`, Kubernetes' tests for CSI drivers, and `agnhost`, which their pods run."""
    return cache.obtain(STORAGE_SUITE.folder, lambda draft: go.build(STORAGE_SUITE, draft, say))


def helm(say: Say) -> Path:
    """Only tests use it."""
    return cache.obtain(HELM.folder, lambda draft: go.build(HELM, draft, say)) / "helm"


def local_path_provisioner(say: Say) -> Path:
    """Returns the provisioner of k3s and kind, for a lab with StorageClasses."""
    return cache.obtain(LOCAL_PATH.folder, lambda draft: go.build(LOCAL_PATH, draft, say)) / LOCAL_PATH.name


def yaml_host(say: Say) -> Path:
    """Returns Pulumi's language host for YAML programs. Only tests use it."""
    made = cache.obtain(YAML_HOST.folder, lambda draft: go.build(YAML_HOST, draft, say))
    return made / "pulumi-language-yaml"


def kubernetes_provider(say: Say) -> Path:
    """A folder with Pulumi's own `pulumi-resource-kubernetes`. Only tests use it."""
    return cache.obtain(KUBERNETES_PROVIDER.folder, lambda draft: go.build(KUBERNETES_PROVIDER, draft, say))


def linearizable(say: Say) -> Path:
    """Returns the linearizability checker for operations on shared names, for `make chaos` and tests."""
    made = cache.obtain(LINEARIZABLE.folder, lambda draft: go.build(LINEARIZABLE, draft, say))
    return made / LINEARIZABLE.name


def badger(say: Say) -> Path:
    """Returns a program that keeps a Badger store open. Only tests use it."""
    return cache.obtain(BADGER.folder, lambda draft: go.build(BADGER, draft, say)) / BADGER.name
