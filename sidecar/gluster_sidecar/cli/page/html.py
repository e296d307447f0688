"""HTML as a tree, so that no name can become markup. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterable
from datetime import datetime, tzinfo
from typing import Final
from xml.etree.ElementTree import Element, tostring

from gluster_sidecar.storage_node.report import printable

Child = Element | str | None
_LAST_COMMAND: Final = re.compile(r"(?<=: )(?:kubectl|crictl) (?:gluster|exec|logs|delete) [^`]+$")


def tag(name: str, /, *children: Child, **attributes: str | int | None) -> Element:
    """Builds an element. Attributes use Python spelling (`class_`, `aria_label`), and None omits one.

    >>> html(tag("p", "a <b> ", tag("b", "c"), " & d", class_="x"))
    '<p class="x">a &lt;b&gt; <b>c</b> &amp; d</p>'
    """
    given = {key.rstrip("_").replace("_", "-"): value for key, value in attributes.items()}
    made = Element(name, {key: printable(str(value)) for key, value in given.items() if value is not None})
    for child in children:
        if isinstance(child, Element):
            made.append(child)
        elif child and len(made):
            made[-1].tail = (made[-1].tail or "") + printable(child)
        elif child:
            made.text = (made.text or "") + printable(child)
    return made


def html(element: Element) -> str:
    return tostring(element, encoding="unicode", method="html")


def prose(text: str) -> list[Child]:
    """Formats as code any text between backticks, and a final command after a colon.

    >>> [part if isinstance(part, str) else part.tag for part in prose("see `pulumi up`.")]
    ['see ', 'code', '.']
    """
    parts = _LAST_COMMAND.sub(r"`\g<0>`", text).split("`")
    if len(parts) % 2 == 0:  # an unmatched backtick
        return [text]
    return [tag("code", part) if place % 2 else part for place, part in enumerate(parts)]


def items(texts: Iterable[str], **attributes: str) -> Element:
    return tag("ul", *(tag("li", *prose(text)) for text in texts), **attributes)


def moment(at: datetime, now: datetime, zone: tzinfo | None, *, seconds: bool = True) -> Element:
    """Returns a `time` element. It shows the date only if that differs from the date of `now`."""
    return tag(
        "time", moment_words(at, now, zone, seconds=seconds), datetime=at.isoformat(timespec="seconds")
    )


def moment_words(at: datetime, now: datetime, zone: tzinfo | None, *, seconds: bool = True) -> str:
    try:
        there = at.astimezone(zone)
    except (OverflowError, ValueError, OSError):  # an Event may be dated in the year 1
        return "?"
    day = "" if there.date() == now.astimezone(zone).date() else f"{there:%d %b} "
    return day + format(there, "%H:%M:%S" if seconds else "%H:%M")
