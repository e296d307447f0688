"""Lists objects page by page, so that a long list is never in memory as a whole."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping

from . import Object


def list_pages(
    get: Callable[[str, Mapping[str, str]], Object],
    path: str,
    limit: int,
    query: Mapping[str, str] | None = None,
) -> Iterator[Object]:
    """Yields at least one page. Each is emptied before the next is read, so that only one takes memory."""
    query = {**(query or {}), "limit": str(limit)}
    while True:
        page = dict(get(path, query))
        yield page
        if not (token := page["metadata"].get("continue")):
            return
        page.clear()
        query = {**query, "continue": token}
