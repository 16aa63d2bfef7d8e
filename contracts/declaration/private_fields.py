"""The fields of a declaration that may be hidden behind a commitment, and the rules for both forms.

    name                     opened value                               must it be in one of the two forms
    consignor                text                                       yes
    consignee                text                                       yes
    value                    {amount, currency}: of the whole invoice   no
    goods/<i>/description    text, of goods item i (from 0)             yes
    goods/<i>/value          {amount, currency}, of goods item i        no
    documents/<i>            {kind, number, sha256}; i is its own       no
                             count, beside the documents left open

Version 3 adds `parties`, `valuation`, `vehicles` and `national_fields`, and for an item `specification`, `valuation`
and `national_fields`. None of them is required.

Promises: everything that contracts use stays open: the ids of the parties, countries, masses, HS codes, containers. So
no validator needs a private field, and hidden fields cannot change a result.

`conceal` replaces the open fields of a content with commitments. `reveal` restores them from the openings.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Mapping
from typing import Any

from comity.contracts.declaration.commitments import Opening, Salts, check_openings, commit_fields, commitments_of
from comity.contracts.declaration.field_forms import SEALABLE_FIELDS, SEALABLE_ITEM_FIELDS, parse_sealed_name
from comity.contracts.kernel.identifiers import IdentifierError
from comity.contracts.kernel.outcome import Outcome
from comity.ledger.errors import Misuse

ENVELOPE = "envelope_sha256"
COMMITMENTS = "commitments"
# 99 goods items or 20 documents: more than two digits name nothing.
_NAME = re.compile(r"consignor|consignee|value|goods/(0|[1-9]\d?)/(description|value)|documents/(0|[1-9]\d?)", re.ASCII)
_CURRENCY = re.compile(r"[A-Z]{3}", re.ASCII)
_PARTIES = ("consignor", "consignee")
# They say what the goods are, which is neither a price nor a personal detail.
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
    """The name of a field that may be private; IdentifierError for any other."""
    if not _NAME.fullmatch(text):
        raise IdentifierError("private field", 1, "the name of a field that may be private", repr(text[:60]))
    return text


def parse_sealed_field(text: str) -> str:
    """The name of a field that may be private, of a content or of its goods list; IdentifierError for any other."""
    return parse_sealed_name(text)


def parse_currency(text: str) -> str:
    """The form of an ISO 4217 code; which codes there are is the operator's table."""
    if not _CURRENCY.fullmatch(text):
        raise IdentifierError("currency code", 1, "three capital letters", repr(text[:60]))
    return text


def private_fields_refusal(content: Mapping[str, Any]) -> Outcome | None:
    """Why the open and the committed fields of a content do not fit together; None if they do."""
    fault = private_fields_fault(content)
    return None if fault is None else fault[0]


def private_fields_fault(
    content: Mapping[str, Any], *, max_documents: int | None = None, names_required: bool = True
) -> tuple[Outcome, str] | None:
    """The same, with which field it is, as paths in payloads are written."""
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
    needed = (*_PARTIES, *(f"goods/{position}/description" for position in range(len(goods))))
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
    """`goods/0/description` as `content.goods[0].description`."""
    return "content." + re.sub(r"/(\d+)", r"[\1]", name).replace("/", ".")


def _open_value(content: Mapping[str, Any], name: str) -> Any:
    """What stands open under a name. Committed documents have their own count: none of them stands open."""
    part, _, rest = name.partition("/")
    if part == "documents":
        return None
    if part == "goods":
        position, _, field = rest.partition("/")
        goods = content["goods"]
        return goods[int(position)].get(field) if int(position) < len(goods) else None
    return content.get(name)


def every_private_field(content: Mapping[str, Any]) -> list[str]:
    """Return the names of all open fields of a content that may be sealed. Certificates are not among them."""
    names = [name for name in SEALABLE_FIELDS if name in content]
    for position, item in enumerate(content["goods"]):
        names += [f"goods/{position}/{field}" for field in SEALABLE_ITEM_FIELDS if field in item]
    documents = enumerate(content.get("documents", ()))
    return names + [f"documents/{position}" for position, document in documents if "certificate" not in document]


def default_sealed_fields(content: Mapping[str, Any]) -> list[str]:
    """Return the names of the prices and personal details in a content, or in the figures of an import declaration."""
    names = every_private_field(content)
    return [name for name in names if not name.startswith("documents/") and not name.endswith(_OPEN_BY_DEFAULT)]


def conceal(
    content: Mapping[str, Any], names: Collection[str], salts: Salts
) -> tuple[dict[str, Any], tuple[Opening, ...]]:
    """The content with the named fields committed to, and what opens them. The documents named are counted anew.

    The envelope's hash is still to be put in, under `envelope_sha256`, once `api.attachments.envelope` has sealed the
    openings.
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
    """The open content again; Untrue unless the openings open every commitment of it. Private documents come last."""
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
