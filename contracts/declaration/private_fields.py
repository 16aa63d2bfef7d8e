"""The fields of a declaration that may be hidden behind a commitment, and the rules for open and committed fields.

    name                     value                                      required (open or committed)
    consignor                text                                       yes
    consignee                text                                       yes
    value                    {amount, currency} of the whole invoice    no
    goods/<i>/description    text, of goods item i (from 0)             yes
    goods/<i>/value          {amount, currency}, of goods item i        no
    documents/<i>            {kind, number, sha256}; numbered           no
                             separately from the open documents

Version 3 adds `parties`, `valuation`, `vehicles` and `national_fields`, and for an item `specification`, `valuation`
and `national_fields`. None of them is required.

Everything that contracts use stays open: participant ids, countries, masses, HS codes, containers. So no validator
needs a private field, and hidden fields cannot change a result.

`conceal` replaces open fields with commitments. `reveal` restores them from the openings.

## Which fields are sealed

The ledger seals nothing: whatever your own program sends openly is public for ever. Comity's programs seal these:

- By default: `consignor`, `consignee`, `parties`, `vehicles`, `value`, `valuation` and `national_fields`.
- On request, with `comity envelope seal --hide`: `description`, `specification`, and documents that are not
  certificates of an agency.
- Never: tariff codes with the CIQ code, quantities, masses, packages, origin, producers, AEO numbers, agencies'
  certificates, the procedure, offices and delivery terms.
"""

import re
from collections.abc import Collection, Iterable, Mapping
from typing import Any

from comity._contracts.declaration.citations import is_citation
from comity._contracts.declaration.commitments import Opening, Salts, check_openings, commit_fields, commitments_of
from comity._contracts.declaration.field_forms import SEALABLE_FIELDS, SEALABLE_ITEM_FIELDS, parse_sealed_name
from comity._contracts.kernel.identifiers import IdentifierError
from comity._contracts.kernel.outcome import Outcome
from comity._ledger.errors import Misuse

ENVELOPE = "envelope_sha256"
COMMITMENTS = "commitments"
# There are at most 99 goods items and 20 documents, so an index has at most two digits.
_NAME = re.compile(r"consignor|consignee|value|goods/(0|[1-9]\d?)/(description|value)|documents/(0|[1-9]\d?)", re.ASCII)
_CURRENCY = re.compile(r"[A-Z]{3}", re.ASCII)
PARTIES = ("consignor", "consignee")
# These describe the goods, and are neither prices nor personal details.
_OPEN_BY_DEFAULT = ("description", "specification")
MAX_DOCUMENTS = 20
PRIVATE_FIELD_REFUSALS = (
    Outcome.COMMITMENTS_NOT_IN_ORDER,
    Outcome.FIELD_OPEN_AND_COMMITTED,
    Outcome.COMMITMENT_OF_NOTHING,
    Outcome.FIELD_NEITHER_OPEN_NOR_COMMITTED,
    Outcome.ENVELOPE_MISSING,
    Outcome.ENVELOPE_NOT_EXPECTED,
)


def parse_private_field(text: str) -> str:
    """Validate the name of a field that may be private in versions 1 and 2. Raises IdentifierError."""
    if not _NAME.fullmatch(text):
        raise IdentifierError("private field", 1, "the name of a field that may be private", repr(text[:60]))
    return text


def parse_sealed_field(text: str) -> str:
    """Validate the name of a field that may be private in any version or in a goods list. Raises IdentifierError."""
    return parse_sealed_name(text)


def parse_currency(text: str) -> str:
    """Validate the format of an ISO 4217 code. Whether it exists is left to the operator's reference tables."""
    if not _CURRENCY.fullmatch(text):
        raise IdentifierError("currency code", 1, "three capital letters", repr(text[:60]))
    return text


def private_fields_refusal(content: Mapping[str, Any]) -> Outcome | None:
    """Return the outcome if a content's open and committed fields are inconsistent, otherwise None."""
    fault = private_fields_fault(content)
    return None if fault is None else fault[0]


def private_fields_fault(
    content: Mapping[str, Any], *, max_documents: int | None = None, names_required: bool = True
) -> tuple[Outcome, str] | None:
    """Return the outcome and a message naming the field if open and committed fields are inconsistent, otherwise
    None.
    """
    names = [entry["name"] for entry in content.get(COMMITMENTS, ())]
    if sorted(set(names)) != names:
        return Outcome.COMMITMENTS_NOT_IN_ORDER, f"content.{COMMITMENTS}: expected each name once, in order"
    goods = content["goods"]
    committed = set(names)
    for name in names:
        if _open_value(content, name) is not None:
            return Outcome.FIELD_OPEN_AND_COMMITTED, f"{_path(name)}: expected it open or as a commitment, got both"
        part, _, rest = name.partition("/")
        if (part == "goods" and int(rest.partition("/")[0]) >= len(goods)) or (
            part == "documents" and int(rest) >= (max_documents or MAX_DOCUMENTS)
        ):
            return Outcome.COMMITMENT_OF_NOTHING, f"{_path(name)}: committed to, and not there"
    needed = (*PARTIES, *(f"goods/{position}/description" for position in range(len(goods))))
    for name in needed if names_required else ():
        if name not in committed and _open_value(content, name) is None:
            detail = f"{_path(name)}: expected it open or as a commitment, got neither"
            return Outcome.FIELD_NEITHER_OPEN_NOR_COMMITTED, detail
    if bool(names) != (ENVELOPE in content):
        there, missing = (COMMITMENTS, ENVELOPE) if names else (ENVELOPE, COMMITMENTS)
        outcome = Outcome.ENVELOPE_MISSING if names else Outcome.ENVELOPE_NOT_EXPECTED
        return outcome, f"content.{missing}: expected beside {there}, got none"
    return None


def _path(name: str) -> str:
    """Convert a field name such as `goods/0/description` to a path such as `content.goods[0].description`."""
    return "content." + re.sub(r"/(\d+)", r"[\1]", name).replace("/", ".")


def _open_value(content: Mapping[str, Any], name: str) -> Any:
    """Return the open value of a field, or None. Committed documents are numbered separately, so they are never
    open.
    """
    part, _, rest = name.partition("/")
    if part == "documents":
        return None
    if part == "goods":
        position, _, field = rest.partition("/")
        goods = content["goods"]
        return goods[int(position)].get(field) if int(position) < len(goods) else None
    return content.get(name)


def every_private_field(content: Mapping[str, Any]) -> list[str]:
    """Return the names of all open fields of a content that may be sealed. Certificates and citations stay open."""
    names = [name for name in SEALABLE_FIELDS if name in content]
    for position, item in enumerate(content["goods"]):
        names += [f"goods/{position}/{field}" for field in SEALABLE_ITEM_FIELDS if field in item]
    documents = enumerate(content.get("documents", ()))
    return names + [f"documents/{position}" for position, document in documents if not _stays_open(document)]


def _stays_open(document: Mapping[str, Any]) -> bool:
    return "certificate" in document or is_citation(document)


def default_sealed_fields(content: Mapping[str, Any]) -> list[str]:
    """Return the names of the prices and personal details in a content, or in the figures of an import declaration.

    A document is among them if it has the hash of its readable file, against which the file's prices could be guessed.
    The hash of a sealed attachment reveals nothing.
    """
    harmless = {None, *content.get("attachments", ())}
    documents = enumerate(content.get("documents", ()))
    left_open = {f"documents/{position}" for position, document in documents if document.get("sha256") in harmless}
    names = every_private_field(content)
    return [name for name in names if name not in left_open and not name.endswith(_OPEN_BY_DEFAULT)]


def unsealed_fields(kind: str, payload: Mapping[Any, Any]) -> list[str]:
    """Return the parties and prices that a statement would publish, each by its last name, such as `value`.

    The payload need not be valid. Documents do not count, because only their author knows whether they have prices.
    """
    content = payload.get("content") or payload.get("figures")
    if not kind.startswith("declaration.") or not isinstance(content, Mapping):
        return []
    goods = content.get("goods")
    items = [each for each in goods if isinstance(each, Mapping)] if isinstance(goods, list | tuple) else []
    sealable = default_sealed_fields({**content, "goods": items, "documents": (), "attachments": ()})
    return list(dict.fromkeys(each.rpartition("/")[2] for each in sealable))


def conceal(
    content: Mapping[str, Any], names: Collection[str], salts: Salts
) -> tuple[dict[str, Any], tuple[Opening, ...]]:
    """Replace the named fields with commitments, and return the content and the openings. Hidden documents are
    renumbered.

    The caller must still add `envelope_sha256`, after `api.documents.attachments.envelope` has sealed the openings.
    """
    for name in names:
        parse_sealed_field(name)
    concealed = {key: value for key, value in content.items() if key != "documents"}
    concealed["goods"] = [dict(item) for item in content["goods"]]
    fields: dict[str, Any] = {}
    for name in sorted(set(names)):
        part, _, rest = name.partition("/")
        if part == "documents":
            continue
        holder, key = concealed, name
        if part == "goods":
            position, _, key = rest.partition("/")
            if int(position) >= len(concealed["goods"]):
                raise Misuse(f"no field {name}: expected one of {', '.join(every_private_field(content))}")
            holder = concealed["goods"][int(position)]
        if key not in holder:
            raise Misuse(f"no field {name}: expected one of {', '.join(every_private_field(content))}")
        fields[name] = holder.pop(key)
    documents = content.get("documents", ())
    hidden = [position for position in range(len(documents)) if f"documents/{position}" in names]
    if len(hidden) != sum(name.startswith("documents/") for name in set(names)):
        raise Misuse(f"no such document: expected positions below {len(documents)}")
    for count, place in enumerate(hidden):
        if "certificate" in documents[place]:
            raise Misuse(f"documents/{place} is a certificate: its reference stays open, so that it can be checked")
        fields[f"documents/{count}"] = documents[place]
    left = [document for place, document in enumerate(documents) if place not in hidden]
    if left:
        concealed["documents"] = left
    commitments, openings = commit_fields(fields, salts)
    if commitments:
        concealed[COMMITMENTS] = [{"name": name, "sha256": digest} for name, digest in commitments.items()]
    return concealed, openings


def reveal(content: Mapping[str, Any], openings: Iterable[Opening]) -> dict[str, Any]:
    """Restore the private fields of a content. Raises Untrue unless every commitment is opened. Private documents come
    last.
    """
    openings = tuple(openings)
    check_openings(openings, commitments_of(dict(content)))
    revealed = {key: value for key, value in content.items() if key not in (COMMITMENTS, ENVELOPE, "documents")}
    revealed["goods"] = [dict(item) for item in content["goods"]]
    documents = list(content.get("documents", ()))
    for opening in openings:
        part, _, rest = opening.name.partition("/")
        if part == "documents":
            continue
        if part == "goods":
            position, _, field = rest.partition("/")
            revealed["goods"][int(position)][field] = opening.value
        else:
            revealed[opening.name] = opening.value
    counted = {int(o.name.partition("/")[2]): o.value for o in openings if o.name.startswith("documents/")}
    documents += [counted[count] for count in sorted(counted)]
    if documents:
        revealed["documents"] = documents
    return revealed
