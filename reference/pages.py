"""Generates the reference pages, keyed by their paths in the repository. Pure."""

from __future__ import annotations

import argparse
import json
import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import Final

import yaml
from gluster_sidecar.cli.arguments import parser
from gluster_sidecar.cli.commands.backup import JOB_CODES
from gluster_sidecar.codec import camel_case
from gluster_sidecar.contract import CONTROLLER_PORT, HEALTH_PORT
from gluster_sidecar.contract.metrics import METRICS, Reporter

from gluster_stack.config.immutable import KEPT
from gluster_stack.monitoring import rules
from gluster_stack.monitoring.alerts import ALERTS, Severity
from gluster_stack.monitoring.dashboard import dashboard
from reference import contract
from reference.settings import declarations, project_file

ROOT: Final = Path(__file__).resolve().parents[1]
MADE: Final = "Made from the code by `make reference`."
CLUSTER_ARGUMENTS: Final = ("namespace", "context", "kubeconfig")
FOR_USERS: Final = re.compile("written by (its owner|an operator)|half changed")
"""Matches the descriptions of the annotations that users set or remove."""


def pages() -> dict[str, str]:
    return {
        "Pulumi.yaml": f"# {MADE}\n{project_file()}",
        "docs/reference/alerts.md": alerts(),
        "docs/reference/commands.md": commands(),
        "docs/reference/metrics.md": metrics(),
        "docs/reference/objects.md": objects(),
        "docs/reference/ports.md": ports(),
        "docs/reference/settings.md": settings(),
        "monitoring/alerts.yaml": alert_rules(),
        "monitoring/dashboard.json": json.dumps(dashboard(), indent=2) + "\n",
    }


def table(head: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """A Markdown table; a `|` within a cell is escaped."""
    lines = [head, ["---"] * len(head), *rows]
    cells = (" | ".join(cell.replace("|", "\\|") for cell in line) for line in lines)
    return "".join(f"| {line} |\n" for line in cells)


def alerts() -> str:
    words = {
        Severity.CRITICAL: "data is at risk or cannot be used: act now",
        Severity.WARNING: "nothing is lost yet: act today",
    }
    text = f"# Alerts\n{MADE} How to get them: [monitoring](../monitoring.md).\n"
    for severity, meaning in words.items():
        rows = (
            [
                f"[{alert.name}](../runbooks/{alert.name}.md)",
                alert.meaning.replace("{", "*").replace("}", "*"),
                f"{alert.minutes} min",
            ]
            for alert in ALERTS
            if alert.severity is severity
        )
        text += f"\n## {severity.capitalize()}: {meaning}\n"
        text += table(("alert and what to do", "what it means", "after"), rows)
    return text


def commands() -> str:
    """Explains a flag only once, at the top, if three or more commands have it alike."""
    arguments = {
        name: (does, command, [action for action in command._actions if action.dest != "help"])
        for name, does, command in _commands(parser())
    }
    connection = [action for action in arguments["status"][2] if action.dest in CLUSTER_ARGUMENTS]
    own = {
        name: [action for action in actions if action.dest not in CLUSTER_ARGUMENTS]
        for name, (_, _, actions) in arguments.items()
    }
    uses = Counter(_item(action) for actions in own.values() for action in actions if action.option_strings)
    shared = [item for item, count in uses.items() if count >= 3]
    text = (
        f"# Commands of `kubectl gluster`\n{MADE} Installation and examples: [status](../status.md).\n"
        "Each command that asks a cluster takes these arguments after its name:\n\n"
        f"{''.join(map(_item, connection))}\nSeveral take these:\n\n{''.join(shared)}"
        f"\nFor `backup` and `import`, {JOB_CODES}.\n"
    )
    for name, (does, command, _) in arguments.items():
        text += f"\n## {name}\n{_sentence(does)}"
        text += f" {_sentence(command.epilog)}\n" if command.epilog and command.epilog != JOB_CODES else "\n"
        items = [_item(action) for action in own[name] if _item(action) not in shared]
        if flags := [f"`{_spelling(action)}`" for action in own[name] if _item(action) in shared]:
            items.append(f"- {', '.join(flags)}\n")
        if items:
            text += f"\n{''.join(items)}"
    return text


def _item(action: argparse.Action) -> str:
    return f"- `{_spelling(action)}`: {action.help}\n"


def _commands(above: argparse.ArgumentParser) -> Iterator[tuple[str, str, argparse.ArgumentParser]]:
    """Reads private attributes, because argparse has no public way to list a parser's arguments."""
    for found in (one for one in above._actions if isinstance(one, argparse._SubParsersAction)):
        for entry in found._choices_actions:
            command = found.choices[entry.dest]
            below = [(f"{entry.dest} {name}", does, one) for name, does, one in _commands(command)]
            yield from below or [(entry.dest, entry.help or "", command)]


def _spelling(argument: argparse.Action) -> str:
    value = argument.metavar or "|".join(argument.choices or ()) or argument.dest.upper()
    if not argument.option_strings and argument.nargs in ("?", "*"):
        return f"[{value}]"
    return f"{', '.join(argument.option_strings)} {'' if argument.nargs == 0 else value}".strip()


def _sentence(text: str) -> str:
    return f"{text[:1].upper()}{text[1:]}."


def metrics() -> str:
    text = (
        f"# Metrics\n{MADE} Each sidecar serves them at `/metrics`, port {HEALTH_PORT} of its node,\n"
        f"and the controller at port {CONTROLLER_PORT} of its pod.\n"
        "An unknown value is absent, and never 0.\n"
    )
    for teller in Reporter:
        rows = (
            [f"`{name}{{{','.join(metric.labels)}}}`".replace("{}", ""), metric.help]
            for name, metric in METRICS.items()
            if metric.teller is teller
        )
        text += f"\n## Exported by {teller}\n" + table(("metric and labels", "meaning"), rows)
    return text


def alert_rules() -> str:
    """Returns the rule file for a Prometheus that is configured by files."""
    found = yaml.safe_dump({"groups": [rules.group()]}, sort_keys=False, width=100)
    return f"# {MADE}\n# For `rule_files` of a Prometheus; docs/monitoring.md tells of other ways.\n{found}"


def settings() -> str:
    declared = declarations()
    fixed = {camel_case(name) for name in KEPT}
    rows = (
        [f"`{key}`", f"`{json.dumps(one['default'])}`", one["description"]] for key, one in declared.items()
    )
    text = (
        f"# Settings\n{MADE} Set one by `pulumi config set KEY VALUE`.\n"
        "Google's disks need `gcp:project` and `gcp:zone` as well, of Pulumi's provider.\n\n"
    )
    text += table(("setting", "default", "meaning"), rows)
    kept = ", ".join(f"`{key}`" for key in declared if key in fixed)
    return f"{text}\nThe first `pulumi up` fixes {kept}.\n"


def objects() -> str:
    marks = contract.constants("_LABEL", "_ANNOTATION", "_FINALIZER")
    source = "../../sidecar/gluster_sidecar/contract"
    text = (
        f"# Objects in Kubernetes\n{MADE} All are in the storage's namespace. Edit none by hand.\n\n"
        + table(("object", "meaning"), ([*row] for row in contract.overview()))
        + "\n## Annotations for you\n"
        + table(("name", "meaning"), ([f"`{mark.value}`", mark.about] for mark in marks if _is_users(mark)))
        + f"\n## Keys that the storage writes\n[The source]({source}) explains each of them.\n\n"
    )
    keys = {
        "`gluster-member-<n>`": contract.keys_of("MemberKey"),
        "`gluster-plan`": contract.keys_of("PlanKey"),
        "`gluster-settled`": contract.keys_of("SettledKey"),
        "`gluster-status`": contract.keys_of("StatusKey"),
        "labels, annotations and the finalizer": [mark for mark in marks if not _is_users(mark)],
    }
    rows = ([place, ", ".join(f"`{entry.value}`" for entry in entries)] for place, entries in keys.items())
    return text + table(("where", "keys"), rows)


def _is_users(mark: contract.Entry) -> bool:
    return bool(FOR_USERS.search(mark.about))


def ports() -> str:
    found = {entry.name: entry for entry in contract.constants("_PORT", "_PORT_FIRST", "_PORT_LAST")}
    rows = []
    for name, entry in found.items():
        if first := found.get(name.removesuffix("_LAST") + "_FIRST"):
            rows.append([f"{first.value} to {entry.value}", entry.about])
        elif not name.endswith("_FIRST"):
            rows.append([str(entry.value), entry.about])
    return f"# Ports\n{MADE} All are TCP.\n\n" + table(("port", "meaning"), rows)
