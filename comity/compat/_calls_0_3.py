"""Calls of release 0.3.0 whose arguments have changed in more than their names.

Every program imports this module, so its imports are local. Each adapter takes the current function and then the
released arguments.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any

from comity.compat._aliases import adapts

_Current = Callable[..., Any]


@adapts(
    "comity._nodes.cli.declarations.import_network:Gateway.find_lodged",
    when=lambda arguments: isinstance(arguments["subjects"], Iterable),
)
def _find_lodged(_: _Current, self: Any, subjects: Iterable[str], openings: bytes = b"") -> Any:
    """Return the declaration under the first of these UCRs that the caller can see."""
    from comity._api.client.http import NotFound
    from comity._api.client.lodged import lodged_content
    from comity._api.documents.formats.already_lodged import Candidate

    with self._client() as client:
        for ucr in subjects:
            try:
                record = client.declaration(ucr)["record"]
            except NotFound:
                continue
            return Candidate(ucr, lodged_content(client, ucr, record, openings))
    return None


@adapts("comity._api.gateway.files.partial_files:PartialFiles.append")
def _append_part(current: _Current, self: Any, sha256: bytes, source: str, part: bytes) -> None:
    current(self, sha256, source, self.size(sha256, source), part)
