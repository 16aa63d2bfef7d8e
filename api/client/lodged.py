"""What an import asks of a gateway: the network, and whether its declaration is already lodged."""

import hashlib
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import replace
from functools import cache, partial
from typing import TYPE_CHECKING, Any

from comity._api.client.declaration_content import content_statement, gateway_fetch
from comity._api.client.errors import NotFound, ProblemError
from comity._api.documents.attachments.opening import open_sealed
from comity._api.documents.formats.already_lodged import Candidate, Search, lodged_files
from comity._api.documents.formats.importing import ImportResult
from comity._api.documents.formats.preparing import LODGE
from comity._api.protocol.payload_json import payload_from_json
from comity._contracts.declaration.commitments import parse_openings
from comity._contracts.declaration.private_fields import COMMITMENTS, reveal
from comity._ledger.errors import LedgerError

if TYPE_CHECKING:
    from comity._api.client.http import Client


def authority_countries(client: Client) -> dict[str, str]:
    """Return each authority's country."""
    return {each["name"]: each["country"] for each in client.status()["authorities"]}


def find_lodged(
    client: Client,
    participant: str | None,
    result: ImportResult,
    search: Search,
    openings: bytes,
    open_original: Callable[[str, Mapping[str, Any]], bytes],
) -> Candidate | None:
    """Return the declaration that the file is a version of, if the participant can see one.

    Sealed fields are opened with `openings` if those are the declaration's own, or else by the gateway if it will.
    """
    from comity._api.client.fingerprints import find_by_fingerprint  # an offline import needs no HTTP client

    for ucr in search.subjects(partial(find_by_fingerprint, client)):
        try:
            record = client.declaration(ucr)["record"]
        except NotFound:
            continue
        if record["declarant"] != participant == record["carrier"] and ucr != search.subject:
            continue  # somebody else's, whose files a carrier cannot fetch
        content = lodged_content(client, ucr, record, openings)
        numbers = [each for each in record["numbers"].values() if each]
        candidate = Candidate(
            ucr,
            content,
            number=result.number if result.number in numbers else next(iter(numbers), ""),
            is_amended=record["version"] > 1,
            status=record["status"],
            lodged_ms=record["lodged"]["time_ms"],
            original=cache(partial(open_original, ucr, content)),
        )
        search.consider(candidate)
    return search.match and replace(search.match, opened_files=_opened_files(client, result, search.match))


def lodged_content(client: Client, ucr: str, record: Mapping[str, Any], openings: bytes) -> Mapping[str, Any]:
    """Return a declaration's present content, with its listed goods and the sealed fields that can be opened."""
    statement = content_statement(client, ucr, record)
    signed: Any = statement.payload["content"]
    return _opened(client, ucr, open_sealed(ucr, signed, gateway_fetch(client, statement)), openings)


def original_file(client: Client, ucr: str, content: Mapping[str, Any]) -> bytes:
    if sealed := content.get("original", {}).get("sha256"):
        with suppress(ProblemError):
            return client.open_document(ucr, sealed.hex()).data
    return b""


def _opened_files(client: Client, result: ImportResult, lodged: Candidate) -> dict[bytes, bytes]:
    """Have the gateway open the lodged files of the documents that were given again, as far as it will."""
    named = {each for _, hashes in lodged_files(result.payload.get("content", {}), lodged.content) for each in hashes}
    opened = {}
    for sealed in named.intersection(lodged.content.get("attachments", ())) if result.kind == LODGE else ():
        with suppress(ProblemError):
            opened[sealed] = hashlib.sha256(client.open_document(lodged.ucr, sealed.hex()).data).digest()
    return opened


def _opened(client: Client, ucr: str, content: dict[str, Any], openings: bytes) -> Mapping[str, Any]:
    """Return the content with its sealed fields in place, or unchanged if they cannot be opened."""
    if COMMITMENTS not in content:
        return content
    with suppress(LedgerError):  # no openings were kept, or they belong to another version
        return reveal(content, parse_openings(openings))
    with suppress(ProblemError):
        opened: Any = payload_from_json(client.open_content(ucr)["content"])
        return dict(opened)
    return content
