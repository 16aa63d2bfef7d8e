"""Seals a prepared declaration and its files for signing, and compares it with one that is already lodged."""

import hashlib
import secrets
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from comity._api.documents.attachments import kinds
from comity._api.documents.attachments.documents import Document, seal_document
from comity._api.documents.attachments.sealing import seal_content
from comity._api.documents.formats.preparing import PreparedDraft
from comity._api.documents.formats.repeated_parties import without_repeats
from comity._contracts.declaration.citations import is_citation
from comity._contracts.declaration.commitments import encode_openings
from comity._contracts.declaration.goods_list import fold_if_large
from comity._contracts.declaration.newest import SEALED_GROUPS
from comity._ledger.errors import Misuse


@dataclass(frozen=True, slots=True)
class Upload:
    """A file to send to the gateway before the statement."""

    kind: kinds.AttachmentKind
    data: bytes


@dataclass(frozen=True, slots=True)
class Lodgement:
    """The payload that lodges a declaration, with the files to upload and the data of its sealed fields."""

    payload: dict[str, Any]
    uploads: tuple[Upload, ...] = ()
    sealed_fields: tuple[str, ...] = ()
    openings: bytes = b""  # the declarant keeps them, to disclose a sealed field later
    # For the hash of each sealed document, the hash of its readable file.
    opened_files: Mapping[bytes, bytes] = field(default_factory=dict)


def seal_prepared(
    prepared: PreparedDraft,
    keys: Mapping[str, bytes],
    *,
    original: Document | None = None,
    documents: Sequence[Document] = (),
) -> Lodgement:
    """Seal the chosen fields, unless the draft is to be left open, and attach the files, which are always sealed.

    `keys` has the envelope key of each authority. Raises LedgerError if one is lacking, if something is too large, or
    if the content has a problem.
    """
    if prepared.content_problems:
        raise Misuse(str(prepared.content_problems[0]))
    draft = prepared.draft
    if "content" not in draft.payload:
        return Lodgement(dict(draft.payload))
    names = () if draft.source.leave_open else prepared.sealed_fields
    content = without_repeats(draft.payload["content"], names)
    files = list(dict.fromkeys((*([original] if original else []), *documents)))
    for side in ("home", "partner") if names or files else ():
        if side in draft.payload and draft.payload[side] not in keys:
            got = ", ".join(keys) or "nobody"
            raise Misuse(f"expected an envelope key of {draft.payload[side]}, got keys of {got}")
    attached = [seal_document(draft.subject, file, keys) for file in files]
    uploads = [Upload(kinds.DOCUMENT, each.raw) for each in attached]
    sealed_hashes = {hashlib.sha256(f.data).digest(): each.sha256 for f, each in zip(files, attached, strict=True)}
    if attached:
        content["attachments"] = [*content.get("attachments", ()), *(each.sha256 for each in attached)]
        linked = _link_documents(content, sealed_hashes, skip=() if draft.source.leave_open else prepared.kept_sealed)
        names = tuple(name for name in names if name not in linked)
    if original is not None:
        content["original"] = {
            "format": draft.source.format,
            **content.get("original", {}),
            "sha256": attached[0].sha256,
        }
    openings = b""
    if names:
        sealed = seal_content(draft.subject, content, names, keys)
        content, goods, openings = sealed.content, sealed.goods, encode_openings(sealed.openings)
        uploads.append(Upload(kinds.ENVELOPE, sealed.envelope.encode()))
    else:
        content, goods = fold_if_large(draft.subject, content, secrets.token_bytes)
    if goods is not None:
        uploads.append(Upload(kinds.GOODS, goods.encode()))
    opened_files = {sealed_hashes[each]: each for each in readable_hashes(documents)}
    return Lodgement({**draft.payload, "content": content}, tuple(uploads), tuple(names), openings, opened_files)


def readable_hashes(documents: Sequence[Document]) -> set[bytes]:
    return {hashlib.sha256(each.data).digest() for each in documents}


def _link_documents(content: dict[str, Any], sealed_hashes: Mapping[bytes, bytes], skip: Sequence[str]) -> set[str]:
    """Give documents the hashes of their sealed files in place of the readable ones'. Return their field names."""
    linked = set()
    documents = list(content.get("documents", ()))
    for position, document in enumerate(documents):
        name = f"documents/{position}"
        if document.get("sha256") in sealed_hashes and name not in skip and not is_citation(document):
            documents[position] = document | {"sha256": sealed_hashes[document["sha256"]]}
            linked.add(name)
    if linked:
        content["documents"] = documents
    return linked


def differences(ours: Mapping[str, Any], lodged: Mapping[str, Any]) -> list[str]:
    """Return the fields in which an open content differs from a lodged content whose goods items are in place.

    Fields that are sealed in the lodged content cannot be compared, and files are sealed anew each time.
    """
    sealed = {each["name"] for each in lodged.get("commitments", ())}
    if "place" not in lodged.get("delivery_terms", {}):
        ours = without_repeats(ours, SEALED_GROUPS["parties"])
    ignored = {"commitments", "envelope_sha256", "attachments", "original", "goods", "documents", "offices"} | sealed
    found = [name for name in sorted({*ours, *lodged} - ignored) if ours.get(name) != lodged.get(name)]
    if len({content.get("original", {}).get("number") for content in (ours, lodged)} - {None}) > 1:
        found.append("number")
    if _border_offices(ours) != _border_offices(lodged):
        found.append("offices")
    if _references(ours) != _references(lodged) and "documents/0" not in sealed:
        found.append("documents")
    if len(ours["goods"]) != len(lodged["goods"]):
        return [*found, "goods"]
    for index, (item, other) in enumerate(zip(ours["goods"], lodged["goods"], strict=True)):
        names = (name for name in sorted({*item, *other}) if item.get(name) != other.get(name))
        found += [path for name in names if (path := f"goods/{index}/{name}") not in sealed]
    return found


def _border_offices(content: Mapping[str, Any]) -> list[Any]:
    """Leave out the office of declaration: a file gets it with its number, on registration."""
    return [office for office in content.get("offices", ()) if office["role"] != "declaration"]


def _references(content: Mapping[str, Any]) -> list[tuple[str, str]]:
    return sorted((document["kind"], document["number"]) for document in content.get("documents", ()))
