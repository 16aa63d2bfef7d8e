"""The goods list: the items of a large declaration, in an off-ledger file whose hash is in the statement.

    list = [1, subject, salt, [item, ...], [{name, sha256}, ...]]      deterministic CBOR
         = [2, subject, salt, [item, ...], [{name, sha256}, ...], [document, ...]]

A customs declaration has up to 999 items, but a statement is limited to 32 KiB. So the statement carries this file's
SHA-256 and a summary for contracts, gates and officers (`goods_list`: number of items, total mass, tariff codes,
dangerous goods). Gateways store the file like envelopes, and anyone who may see the declaration may read it. Items have
the same form as in a statement. Commitments to their private fields are in the list, and the openings in the
declaration's envelope.

Format 2 is for content that needs version 3 of the contract, and has a fuller summary
(`contracts.declaration.list_summary`). If there are too many documents for a statement, the list has them all, and the
statement repeats those that have a hash.

Guarantees: each list has exactly one encoding. `summary_of` recomputes the summary, so any reader can detect a
mismatch, and gateways check it. The 16-byte secret salt is only in the list, so once all copies are deleted, the hash
reveals nothing about the goods. Validators and audits never need a list.

Larger statements would cost every validator for ever. The statement keeps all dangerous goods, because rescuers cannot
wait for a file. The list is not sealed, because carriers must read it. Disclosing one item's field needs the whole
list.
"""

import hashlib
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any, cast

from comity._contracts.declaration.commitments import MAX_OPENINGS, SALT_BYTES, Salts
from comity._contracts.declaration.content_payloads import CONTENT_3, DOCUMENT_3, GOODS_ITEM_3, MAX_DOCUMENTS
from comity._contracts.declaration.content_rules import consistency_fault, item_inconsistency
from comity._contracts.declaration.content_schemas import COMMITMENT, GOODS_ITEM_2, MAX_GOODS_ITEMS, MAX_LISTED_ITEMS
from comity._contracts.declaration.field_forms import SEALABLE_ITEM_FIELDS
from comity._contracts.declaration.list_summary import summarize
from comity._contracts.declaration.record import is_version_2_content
from comity._contracts.kernel.schema import PayloadError, Schema, list_of, map_of
from comity._ledger.cbor import decode, encode
from comity._ledger.errors import Malformed, Misuse, Untrue
from comity._ledger.statement import MAX_PAYLOAD_ITEMS

FORMAT = 1
FORMAT_2 = 2
# Enough for 999 items, each with the longest allowed description in Chinese or Cyrillic.
MAX_GOODS_LIST_BYTES = 4 * 1024 * 1024
_MAX_CBOR_ITEMS = 1 << 19
MAX_SUBJECT_CHARS = 64
# Larger content would leave no room in a statement for the reasons, ids and signature.
MAX_WHOLE_BYTES = 28 * 1024
_MAX_WHOLE_CBOR_ITEMS = MAX_PAYLOAD_ITEMS - 64
# The space for documents in a statement that also has a goods list summary.
_MAX_DOCUMENTS_BYTES = 2 * 1024
DOCUMENTS = "documents"
GOODS = "goods"
LISTED = "goods_list"
COMMITMENTS = "commitments"
_match_name = re.compile(rf"goods/(0|[1-9]\d{{0,2}})/({'|'.join(SEALABLE_ITEM_FIELDS)})", re.ASCII).fullmatch
# By format: the length of the array, the schema of an item, and the fields of an item that may be sealed.
_LENGTHS = {FORMAT: 5, FORMAT_2: 6}
_ITEMS = {FORMAT: GOODS_ITEM_2, FORMAT_2: GOODS_ITEM_3}
_SEALABLE = {FORMAT: ("description", "value"), FORMAT_2: SEALABLE_ITEM_FIELDS}
_DOCUMENTS = list_of(map_of(DOCUMENT_3, name="document"), 0, MAX_DOCUMENTS)

Item = Mapping[str, Any]
Content = Mapping[str, Any]


@dataclass(frozen=True, slots=True)
class GoodsList:
    """The items of one declaration in payload form, with the commitments to their private fields, sorted by name."""

    subject: str
    salt: bytes
    items: tuple[Item, ...]
    commitments: tuple[tuple[str, bytes], ...] = ()
    format: int = FORMAT
    documents: tuple[Mapping[str, Any], ...] = ()  # only in format 2

    def encode(self) -> bytes:
        listed: Any = tuple({"name": name, "sha256": digest} for name, digest in self.commitments)
        fields: Any = (self.format, self.subject, self.salt, self.items, listed, self.documents)
        return encode(fields[: _LENGTHS[self.format]])

    @property
    def sha256(self) -> bytes:
        return hashlib.sha256(self.encode()).digest()


def parse_goods_list(raw: bytes) -> GoodsList:
    """Decode and validate a goods list. Raises Malformed if it is invalid."""
    value = decode(raw, max_bytes=MAX_GOODS_LIST_BYTES, max_items=_MAX_CBOR_ITEMS)
    if not isinstance(value, list) or not value or type(value[0]) is not int or len(value) != _LENGTHS.get(value[0]):
        raise Malformed("bad_goods_list", f"expected [{FORMAT}, subject, salt, items, commitments]")
    form = value[0]
    subject, salt, items, commitments = value[1:5]
    documents: Any = value[5] if form == FORMAT_2 else []
    if not isinstance(subject, str) or not 1 <= len(subject) <= MAX_SUBJECT_CHARS:
        raise Malformed("bad_goods_list", f"subject: expected 1 to {MAX_SUBJECT_CHARS} characters")
    if not isinstance(salt, bytes) or len(salt) != SALT_BYTES:
        raise Malformed("bad_goods_list", f"salt: expected {SALT_BYTES} bytes")
    if not isinstance(items, list) or not isinstance(commitments, list) or not 1 <= len(items) <= MAX_LISTED_ITEMS:
        raise Malformed("bad_goods_list", f"expected 1 to {MAX_LISTED_ITEMS} items, and commitments")
    committed = tuple(_commitment(entry) for entry in commitments)
    _check_items(items, [name for name, _ in committed], form)
    try:
        _DOCUMENTS.check(DOCUMENTS, documents)
    except PayloadError as error:
        raise Malformed("bad_goods_list", str(error)) from error
    if any(max(document.get("items", (1,))) > len(items) for document in documents):
        raise Malformed("bad_goods_list", f"{DOCUMENTS}: expected references to items 1 to {len(items)}")
    return GoodsList(subject, salt, tuple(cast(Any, items)), committed, form, tuple(documents))


def _commitment(entry: object) -> tuple[str, bytes]:
    name = entry.get("name") if isinstance(entry, dict) else None
    digest = entry.get("sha256") if isinstance(entry, dict) else None
    exact = isinstance(entry, dict) and len(entry) == len(COMMITMENT.fields)
    if not exact or not isinstance(name, str) or not _match_name(name) or not isinstance(digest, bytes):
        raise Malformed("bad_goods_list", "commitment: expected the name of a field of an item, and a hash")
    if len(digest) != hashlib.sha256().digest_size:
        raise Malformed("bad_goods_list", f"commitment {name}: expected a SHA-256")
    return name, digest


def _check_items(items: Sequence[object], names: list[str], form: int) -> None:
    """Validate each item. Its description must be open or committed to, and no field may be both."""
    if sorted(set(names)) != names:
        raise Malformed("bad_goods_list", "commitments: expected them in the order of their names, none twice")
    committed = set(names)
    for position, item in enumerate(items):
        try:
            _ITEMS[form].check(f"item {position + 1}", cast(Any, item) if isinstance(item, dict) else {})
        except PayloadError as error:
            raise Malformed("bad_goods_list", str(error)) from error
        if (problem := item_inconsistency(cast(Any, item))) is not None:
            raise Malformed("bad_goods_list", f"item {position + 1}.{problem}")
        for name in _SEALABLE[form]:
            field = f"goods/{position}/{name}"
            if name in cast(Any, item):
                if field in committed:
                    raise Malformed("bad_goods_list", f"item {position + 1}: {name} is open, and committed to")
            elif name == "description" and field not in committed:
                raise Malformed("bad_goods_list", f"item {position + 1}: expected a description, open or committed to")
            committed.discard(field)
    if committed:
        raise Malformed("bad_goods_list", f"{min(committed)}: there is no such item")


def summary_of(goods: GoodsList) -> dict[str, Any]:
    """Return the summary that a statement carries for this list, in `content.goods_list`."""
    return _summary(goods, goods.sha256)


def _summary(goods: GoodsList, sha256: bytes) -> dict[str, Any]:
    dangerous = {encode(item["dangerous"]): item["dangerous"] for item in goods.items if "dangerous" in item}
    sealed = sorted({name.rpartition("/")[2] for name, _ in goods.commitments})
    summary: dict[str, Any] = {"sha256": sha256, "items": len(goods.items)}
    if dangerous:
        summary["dangerous"] = [dangerous[key] for key in sorted(dangerous)]
    if sealed:
        summary["sealed"] = sealed
    if goods.format == FORMAT_2:
        return summarize(summary, goods.items, goods.documents)
    mass_g = sum(item["mass_g"] for item in goods.items)
    return summary | {"mass_g": mass_g, "hs": sorted({item["hs"] for item in goods.items})}


def check_full_content(content: Content) -> None:
    """Raise PayloadError unless the content is valid, whether its items go in the statement or in a goods list."""
    items, head = content.get(GOODS), content
    if isinstance(items, list) and MAX_GOODS_ITEMS < len(items) <= MAX_LISTED_ITEMS:
        for position, item in enumerate(items):
            if not isinstance(item, dict):
                break  # reported by the schema check below
            GOODS_ITEM_3.check(f"content.goods[{position}]", item)
        else:
            head = {**content, GOODS: items[:1]}
    CONTENT_3.check("content", head)
    fault = consistency_fault(content)
    if fault is not None:
        raise PayloadError(fault[0], "", fault[1])


def fold(subject: str, content: Content, salts: Salts) -> tuple[dict[str, Any], GoodsList]:
    """Move a content's items to a goods list. Return the content for the statement, and the list.

    The list has format 1 if version 2 of the contract can take the content, so that it works on every network.
    """
    if GOODS not in content:
        raise Misuse(f"expected a content with {GOODS}, got {', '.join(content)}")
    committed = [(entry["name"], entry["sha256"]) for entry in content.get(COMMITMENTS, ())]
    of_items = tuple(each for each in committed if each[0].startswith("goods/"))
    folded = {name: value for name, value in content.items() if name not in (GOODS, COMMITMENTS)}
    left = [{"name": name, "sha256": digest} for name, digest in committed if not name.startswith("goods/")]
    if left:
        folded[COMMITMENTS] = left
    items = tuple(content[GOODS])
    is_old = (
        all(_accepts(GOODS_ITEM_2, item) for item in items)
        and all(name.endswith(_SEALABLE[FORMAT]) for name, _ in of_items)
        and is_version_2_content({**folded, GOODS: list(items[:1])})
    )
    has_many_documents = not is_old and len(encode(content.get(DOCUMENTS, []))) > _MAX_DOCUMENTS_BYTES
    documents = tuple(folded.pop(DOCUMENTS)) if has_many_documents else ()
    unchecked = GoodsList(subject, salts(SALT_BYTES), items, of_items, FORMAT if is_old else FORMAT_2, documents)
    raw = unchecked.encode()
    goods = parse_goods_list(raw)
    if repeated := _documents_with_hash(goods):
        folded[DOCUMENTS] = repeated
    return {**folded, LISTED: _summary(goods, hashlib.sha256(raw).digest())}, goods


def _accepts(schema: Schema, value: object) -> bool:
    try:
        schema.check("", value if isinstance(value, dict) else {})
    except PayloadError:
        return False
    return True


def _documents_with_hash(goods: GoodsList) -> list[dict[str, Any]]:
    """Return the documents of a list that the statement repeats, so that the ledger itself has every file's hash."""
    return [{name: each[name] for name in ("kind", "number", "sha256")} for each in goods.documents if "sha256" in each]


def fold_if_large(subject: str, content: Content, salts: Salts) -> tuple[dict[str, Any], GoodsList | None]:
    """Move the items to a goods list if the content is too large for a statement. Return the content and the list or
    None.
    """
    if GOODS not in content or _fits_statement(content):
        return dict(content), None
    return fold(subject, content, salts)


def _fits_statement(content: Content) -> bool:
    if len(content[GOODS]) > MAX_GOODS_ITEMS or len(content.get(COMMITMENTS, ())) > MAX_OPENINGS:
        return False
    encoded = encode(cast(Any, dict(content)))
    try:
        decode(encoded, max_bytes=MAX_WHOLE_BYTES, max_items=_MAX_WHOLE_CBOR_ITEMS)
    except Malformed:
        return False
    return True


def unfold(subject: str, content: Content, raw: bytes | None) -> dict[str, Any]:
    """Return the content with the items from its goods list. Raises Untrue unless the list matches the hash and
    summary.

    Content without a goods list is returned unchanged.
    """
    stated = content.get(LISTED)
    if stated is None:
        return dict(content)
    if raw is None:
        raise Untrue(
            "goods_list_missing",
            f"the goods are in a separate list: expected the file with hash {stated['sha256'].hex()}",
        )
    if hashlib.sha256(raw).digest() != stated["sha256"]:
        raise Untrue("goods_list_differs", f"expected the list with hash {stated['sha256'].hex()}, got another")
    goods = parse_goods_list(raw)
    if goods.subject != subject:
        raise Untrue("goods_list_differs", f"expected goods of {subject}, got those of {goods.subject!r:.80}")
    summary = summary_of(goods)
    wrong = sorted(name for name in summary.keys() | stated.keys() if summary.get(name) != stated.get(name))
    if goods.documents and content.get(DOCUMENTS, []) != _documents_with_hash(goods):
        wrong.append(DOCUMENTS)
    if wrong:
        raise Untrue("goods_list_differs", f"the statement says something else than its list: {', '.join(wrong)}")
    committed = {entry["name"]: entry["sha256"] for entry in content.get(COMMITMENTS, ())} | dict(goods.commitments)
    unfolded = {name: value for name, value in content.items() if name not in (LISTED, COMMITMENTS)}
    unfolded[GOODS] = [dict(item) for item in goods.items]
    if goods.documents:
        unfolded[DOCUMENTS] = [dict(document) for document in goods.documents]
    if committed:
        unfolded[COMMITMENTS] = [{"name": name, "sha256": committed[name]} for name in sorted(committed)]
    return unfolded
