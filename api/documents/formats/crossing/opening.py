"""Opens the earlier declaration as far as its holder's files allow. A file of another declaration is refused."""

from collections.abc import Sequence
from contextlib import suppress
from hashlib import sha256
from typing import Any

from comity._api.documents.formats.errors import FormatError
from comity._api.messages import Message, message_of
from comity._api.protocol.payload_json import payload_from_json
from comity._contracts.declaration.commitments import Opening, commitments_of, parse_openings
from comity._contracts.declaration.goods_list import LISTED, check_full_content, unfold
from comity._contracts.declaration.private_fields import COMMITMENTS, reveal
from comity._contracts.declaration.record import Declaration
from comity._contracts.kernel.schema import PayloadError
from comity._contracts.proofs.disclosure import parse_disclosure
from comity._ledger.errors import LedgerError, Malformed
from comity._ledger.parsing.json_text import parse_json_text


def opened_content(record: Declaration, files: Sequence[bytes]) -> tuple[dict[str, Any], list[str]]:
    """Return the content with its goods items in place, and the names of the fields that stay sealed."""
    try:
        content, sealed = _open(record, files)
        check_full_content(content)
    except (LedgerError, PayloadError) as error:
        raise FormatError("malformed", Message("import.not_its_file", ucr=record.ucr, why=message_of(error))) from error
    return content, sealed


def _open(record: Declaration, files: Sequence[bytes]) -> tuple[dict[str, Any], list[str]]:
    signed = record.content.payload()
    check_full_content(signed)
    list_sha256 = signed.get(LISTED, {}).get("sha256")
    goods_list = None
    openings: dict[str, Opening] = {}
    for raw in files:
        if sha256(raw).digest() == list_sha256:
            goods_list = raw
        elif (content := _saved_content(raw, record)) is not None:
            return content, []
        else:
            found, disclosed_list = _openings(raw)
            openings |= {each.name: each for each in found}
            goods_list = goods_list or disclosed_list
    if list_sha256 is not None and goods_list is None:
        raise FormatError("malformed", Message("import.needs_goods_list", ucr=record.ucr))
    content = unfold(record.ucr, signed, goods_list)
    sealed = sorted(commitments_of(content).keys() - openings.keys())
    content[COMMITMENTS] = [each for each in content.get(COMMITMENTS, ()) if each["name"] in openings]
    return reveal(content, openings.values()), sealed


def _openings(raw: bytes) -> tuple[Sequence[Opening], bytes | None]:
    with suppress(Malformed):
        disclosure = parse_disclosure(raw)
        return disclosure.openings, disclosure.goods_list
    with suppress(Malformed):
        return parse_openings(raw), None
    raise Malformed("unknown_file", "expected openings, a disclosure, an opened content or the goods list")


def _saved_content(raw: bytes, record: Declaration) -> dict[str, Any] | None:
    """Return the content in an answer of `GET /v1/declarations/{ucr}/content`, or None for another kind of file.

    It has no salts, so its values are the holder's word, like any that are typed.
    """
    try:
        saved: Any = parse_json_text(raw)
        content: Any = payload_from_json(saved["content"])
        found = saved["subject"], saved["version"]
    except ValueError, KeyError, TypeError:
        return None
    if found != (record.ucr, record.version) or not isinstance(content, dict) or "goods" not in content:
        raise Malformed("other_content", f"expected the content of version {record.version}, got {found!s:.80}")
    return content
