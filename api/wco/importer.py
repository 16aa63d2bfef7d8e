"""Makes a payload to sign from a WCO Data Model declaration (version 3.6, DEC-DMS:2), and a report of its values.

Function code 9 lodges a declaration; 4 and 5 amend one; 13 asks to invalidate it (type INV) or to amend it (type COR).

Promises: if the document is ready, the contract's schema accepts the payload. Masses are exact. The report names every
value of the document (`api.wco.import_report`). Each problem has its element and line, and a document with a problem is
not ready to sign. The user may supply fields that are missing or wrong; the report marks them.

Does not: sign, send, or know whether places, tariff codes or participants exist.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from typing import Any

from comity.api.wco import field_locations
from comity.api.wco.content import ContentReader, Payload, identified
from comity.api.wco.import_report import Leaf, Leaves, Problem
from comity.api.wco.mapping import Fate
from comity.api.wco.xml_reader import DECLARATION_NAMESPACE, METADATA_NAMESPACE, Element, XmlRefused, read_document
from comity.contracts.declaration.content_schemas import GOODS_ITEM_2
from comity.contracts.declaration.goods_list import fold_if_large
from comity.contracts.declaration.private_fields import every_private_field, private_fields_refusal
from comity.contracts.declaration.v3.payloads import GOODS_ITEM_3
from comity.contracts.kernel.identifiers import parse_ucr
from comity.contracts.kernel.schema import PayloadError
from comity.contracts.payloads import SCHEMAS, validate_size
from comity.ledger.errors import LedgerError
from comity.ledger.statement import is_participant_id

VERSION = "3.6"
DOCUMENT_TYPE = "DEC"
UCR_TYPE = "DCR"  # declaration unique consignment reference
REASON_TYPE = "AES"
ITEM_SECTION = "68A"  # what pointers call a GovernmentAgencyGoodsItem

LODGE = "declaration.lodge"
AMEND = "declaration.request_amendment"
INVALIDATE = "declaration.request_invalidation"
_KIND_OF_FUNCTION = {"9": LODGE, "4": AMEND, "5": AMEND}
_KIND_OF_REQUEST = {"INV": INVALIDATE, "COR": AMEND}
REQUEST_FUNCTION = "13"
DEFAULT_CONTRACT_VERSION = 2


@dataclass(frozen=True, slots=True)
class Given:
    """What a document cannot say, and what who imports gives instead of what it says.

    `fields` is laid over the payload: maps member by member, anything else as a whole; of `content.goods` single items
    are meant by a map from their number (from 1). `documents` maps a document's number, or kind and number as N380/1,
    to the SHA-256 of its file. `with_others`: other declarations are imported with the same files, so some may be
    theirs.
    """

    home: str = ""
    partner: str = ""
    carrier: str = ""
    ucr: str = ""
    fields: Mapping[str, Any] = field(default_factory=dict)
    documents: Mapping[str, bytes] = field(default_factory=dict)
    with_others: bool = False
    # Of the contract `declaration`. From 3 on, every digit of a tariff code is kept, and documents without a file.
    contract_version: int = DEFAULT_CONTRACT_VERSION


@dataclass(frozen=True, slots=True)
class Imported:
    """What a document says: a statement to sign, if it is `ready`, and what became of every leaf."""

    kind: str
    subject: str
    number: str  # under which the declaration is known already, where the document names one
    payload: Payload
    commercial: tuple[str, ...]  # names of the fields that may be committed to instead of open
    escort: Mapping[str, Any]
    leaves: tuple[Leaf, ...]
    counts: Mapping[str, int]
    problems: tuple[Problem, ...]
    notes: tuple[str, ...]
    # Whether a statement has room for the payload as it is; if not, it may have once fields are committed to instead.
    fits: bool = True
    # Those of the given files that it declares.
    used_files: frozenset[str] = frozenset()
    # What the user must see first, although the document can be signed.
    warnings: tuple[str, ...] = ()

    @property
    def ready(self) -> bool:
        return not self.problems

    def as_dict(self) -> dict[str, Any]:
        return {
            "ready": self.ready,
            "warnings": list(self.warnings),
            "kind": self.kind,
            "subject": self.subject or None,
            "payload": as_json(self.payload),
            "commercial": list(self.commercial),
            "escort": dict(self.escort),
            "problems": [problem.as_dict() for problem in self.problems],
            "notes": list(self.notes),
            "fates": dict(self.counts),
            "elements": [leaf.as_dict() for leaf in self.leaves],
        }


def as_json(value: Any) -> Any:
    """As JSON has it, bytes as `comity sign` reads them."""
    if isinstance(value, bytes):
        return {"hex": value.hex()}
    if isinstance(value, dict):
        return {name: as_json(member) for name, member in value.items()}
    if isinstance(value, list | tuple):
        return [as_json(member) for member in value]
    return value


def undeclared(files: Collection[str], used: Collection[str]) -> list[Problem]:
    """The files that no declaration uses."""
    return [
        Problem(f"a file is given for document {name}, which is not declared", "content.documents")
        for name in sorted(set(files) - set(used))
    ]


def import_declaration(raw: bytes, given: Given) -> Imported:
    """Read one document; XmlRefused where it is none of this kind, problems where it is one and cannot be signed."""
    root = read_document(raw)
    if (root.namespace, root.name) != (METADATA_NAMESPACE, "MetaData"):
        raise XmlRefused("not_wco", f"expected MetaData of WCO DMS:2, got {root.name[:40]}", root.line, root.column)
    declarations = [child for child in root.children if child.name == "Declaration"]
    if len(declarations) != 1 or declarations[0].namespace != DECLARATION_NAMESPACE:
        raise XmlRefused("not_wco", "expected one Declaration of DEC-DMS:2 below MetaData", root.line, root.column)
    return _Import(root, declarations[0], given).run()


class _Import:
    """One document on its way to a payload."""

    def __init__(self, root: Element, declaration: Element, given: Given) -> None:
        self._root = root
        self._declaration = declaration
        self._given = given
        self._notes: list[str] = []
        self._warnings: list[str] = []
        self._number = ""
        self._used_files: frozenset[str] = frozenset()
        self._leaves = Leaves(root)

    def run(self) -> Imported:
        leaves = self._leaves
        self._check_wrapping()
        kind = self._kind()
        subject = self._subject(kind)
        payload: Payload = {}
        escort: Mapping[str, Any] = {}
        if kind == LODGE:
            payload.update(self._sides())
        if kind in (LODGE, AMEND):
            reader = ContentReader(
                leaves, self._root, self._declaration, self._given.documents, self._given.contract_version
            )
            payload["content"] = reader.content()
            escort = reader.escort
            self._notes += reader.notes
            self._warnings += reader.warnings
            self._used_files = frozenset(reader.used_files)
            if not self._given.with_others:
                for problem in undeclared(self._given.documents, self._used_files):
                    leaves.fault(None, problem.field, problem.message)
        if kind == AMEND:
            self._check_whole()
        if kind in (AMEND, INVALIDATE):
            payload["reason"] = self._reason()
        self._lay_over(payload)
        folded = payload
        if kind and not leaves.problems:
            folded = self._folded(subject, payload)
            self._check_payload(kind, folded, payload.get("content"))
        fits = not kind or not subject or bool(leaves.problems) or self._check_size(kind, subject, folded)
        return Imported(
            kind,
            subject,
            self._number,
            payload,
            tuple(every_private_field(payload["content"])) if not leaves.problems and "content" in payload else (),
            escort,
            tuple(leaves.all),
            leaves.counts(),
            tuple(leaves.problems),
            tuple(self._notes),
            fits,
            self._used_files,
            tuple(self._warnings),
        )

    def _check_whole(self) -> None:
        """An amendment that has only the items that it changes would take the others away."""
        leaves = self._leaves
        items = leaves.at(self._declaration, field_locations.ITEM)
        numbers = [leaves.value(leaves.one(item, "SequenceNumeric")).lstrip("0") for item in items]
        pointed = [
            leaves.value(leaves.one(pointer, "SequenceNumeric")).lstrip("0")
            for amendment in self._declaration.named("Amendment")
            for pointer in amendment.named("Pointer")
            if leaves.value(leaves.one(pointer, "DocumentSectionCode")) == ITEM_SECTION
        ]
        there = [number or str(position) for position, number in enumerate(numbers, 1)]
        known = set(there)
        missing = [number for number in pointed if number and number not in known]
        gap = next((position for position in range(1, len(items) + 1) if str(position) not in known), None)
        if gap is None and not missing and any(pointed) and not leaves.at(self._declaration, "GoodsItemQuantity"):
            leaves.fault(
                None,
                "content.goods",
                f"the amendment points at item {pointed[0]}, and does not say how many items there are: expected a "
                "GoodsItemQuantity, and as many items: an amendment takes the place of all that was declared",
            )
        if items and (gap is not None or missing):
            leaves.fault(
                items[0],
                "content.goods",
                f"expected the whole content, got item {', '.join(there)} without item {gap or missing[0]}: an "
                "amendment takes the place of all that was declared; send the whole content, with every item",
            )

    # What it is, and about what.

    def _check_wrapping(self) -> None:
        for name, expected in (("WCODataModelVersionCode", VERSION), ("WCOTypeName", DOCUMENT_TYPE)):
            element = self._leaves.one(self._root, name)
            if (got := self._leaves.take(element, Fate.CHECK, f"must be {expected}")) != expected:
                self._leaves.fault(element, "", f"expected {name} {expected}, got {got or 'none'}")

    def _kind(self) -> str:
        leaves = self._leaves
        function, type_code = (leaves.one(self._declaration, name) for name in ("FunctionCode", "TypeCode"))
        code = leaves.take(function, Fate.CHECK, "says what is asked for")
        if code == REQUEST_FUNCTION:
            request = leaves.take(type_code, Fate.CHECK, "says what is asked for")
            kind = _KIND_OF_REQUEST.get(request, "")
            if not kind:
                leaves.fault(
                    type_code, "", f"expected TypeCode INV or COR with FunctionCode 13, got {request or 'none'}"
                )
            return kind
        leaves.pass_over(type_code, "the kind of a national declaration")
        kind = _KIND_OF_FUNCTION.get(code, "")
        if not kind:
            leaves.fault(function, "", f"expected FunctionCode 4, 5, 9 or 13, got {code or 'none'}")
        return kind

    def _subject(self, kind: str) -> str:
        leaves = self._leaves
        found = self._ucr_elements()
        number = leaves.take(
            leaves.one(self._declaration, "ID"), Fate.CHECK, "the number under which the declaration is known"
        )
        self._number = number
        if number:
            self._notes.append(f"it is about the declaration of number {number}; the ledger knows it by its UCR")
        if self._given.ucr:
            for element in found:
                leaves.pass_over(element, "the UCR was given by who imports")
            return identified(leaves, None, self._given.ucr, parse_ucr, "subject")
        values = [leaves.take(element, Fate.SUBJECT, "subject") for element in found]
        if len(set(values)) > 1:
            leaves.fault(found[1], "subject", f"expected one UCR, got {len(set(values))}")
            return ""
        if not values:
            of_number = f" of the declaration of number {number}" if number else ""
            if kind:
                leaves.fault(None, "subject", f"expected a UCR, got none: give the UCR{of_number}")
            return ""
        return identified(leaves, found[0], values[0], parse_ucr, "subject")

    def _ucr_elements(self) -> list[Element]:
        """Where the UCR stands: at the shipment, else at its items."""
        leaves = self._leaves
        found: list[Element] = []
        for paths in field_locations.UCR:
            of_rank = [
                element for path in paths for element in leaves.at(self._declaration, path) if self._is_ucr(element)
            ]
            if found:
                for element in of_rank:
                    leaves.pass_over(element, "the UCR is taken from another place")
            else:
                found = of_rank
        return found

    def _is_ucr(self, element: Element) -> bool:
        """Whether an element holds a UCR: of documents that came before, those of one type do."""
        leaves, previous = self._leaves, element.parent
        if previous is None or previous.name != "PreviousDocument":
            return bool(element.text.strip())
        type_code = leaves.one(previous, "TypeCode")
        if type_code is not None and type_code.text.strip() == UCR_TYPE and element.text.strip():
            leaves.take(type_code, Fate.CHECK, f"{UCR_TYPE}: the ID is the UCR")
            return True
        for each in (element, type_code):
            leaves.pass_over(each, "what came before this declaration is the home authority's to know")
        return False

    def _sides(self) -> Payload:
        sides = {"home": self._given.home, "partner": self._given.partner}
        for name, value in sides.items():
            if not value and name not in self._given.fields:
                self._leaves.fault(
                    None, name, "expected the name of an authority, got none: a document does not say it"
                )
        if self._given.carrier:
            sides["carrier"] = self._given.carrier
        return {name: value for name, value in sides.items() if value}

    def _reason(self) -> str:
        leaves, words = self._leaves, []
        for information in self._declaration.named("AdditionalInformation"):
            type_code = leaves.one(information, "StatementTypeCode")
            if type_code is not None and type_code.text.strip() == REASON_TYPE:
                leaves.take(type_code, Fate.CHECK, f"{REASON_TYPE}: a reason in words")
                words.append(leaves.take(leaves.one(information, "StatementDescription"), Fate.FIELD, "reason"))
        if any(words):
            for amendment in self._declaration.named("Amendment"):
                leaves.pass_over(leaves.one(amendment, "ChangeReasonCode"), "the reason is given in words")
            return "; ".join(filter(None, words))
        for amendment in self._declaration.named("Amendment"):
            code = leaves.take(leaves.one(amendment, "ChangeReasonCode"), Fate.FIELD, "reason")
            if code:
                return f"reason code {code}"
        leaves.fault(None, "reason", "expected a reason, got none")
        return ""

    # What who imports gives.

    def _lay_over(self, payload: Payload) -> None:
        fields: list[str] = []
        try:
            lay_over(payload, self._given.fields, "", fields)
        except LookupError as error:
            self._leaves.fault(None, "", str(error.args[0]))
        self._leaves.given_instead(fields)
        self._notes += [f"{name}: given by who imports" for name in fields]

    def _folded(self, subject: str, payload: Payload) -> Payload:
        """The payload that will be signed: of a large declaration, with the hash of a goods list for the items."""
        content = payload.get("content")
        if not isinstance(content, dict) or not isinstance(content.get("goods"), list):
            return payload
        item_schema = GOODS_ITEM_3 if self._given.contract_version >= 3 else GOODS_ITEM_2
        try:
            for position, item in enumerate(content["goods"]):
                item_schema.check(f"content.goods[{position}]", item)
            # Whoever signs makes the list, with a salt of his own: none of it is in the report.
            folded, goods = fold_if_large(subject or "?", content, bytes)
        except PayloadError as error:
            self._blame(error.path, str(error).removeprefix(f"{error.path}: "))
            return payload
        except LedgerError as error:
            self._blame("content.goods", str(error))
            return payload
        if goods is None:
            return payload
        self._notes.append(
            f"{len(goods.items)} goods items do not fit into a statement: they go beside it, in a goods list"
        )
        return {**payload, "content": folded}

    def _check_payload(self, kind: str, payload: Payload, content: Payload | None) -> None:
        """What the contract would say of it, said before anyone signs."""
        if self._leaves.problems:
            return
        try:
            SCHEMAS[kind].check("", payload)
        except PayloadError as error:
            self._blame(error.path, str(error).removeprefix(f"{error.path}: "))
            return
        if kind == LODGE:
            self._check_sides(payload["home"], payload["partner"])
        if content is not None:
            refusal = private_fields_refusal(content)
            if refusal is not None:
                self._blame("content", refusal.fact)
            net_g = sum(each.get("mass_g", 0) for each in content["goods"])
            if net_g > content["gross_mass_g"]:
                message = f"expected at least the goods' net mass, {net_g} g, got {content['gross_mass_g']} g"
                self._blame("content.gross_mass_g", message)

    def _check_sides(self, home: str, partner: str) -> None:
        """What no network can have: the ledger would refuse it, and keep what it says for a time."""
        for side, name in (("home", home), ("partner", partner)):
            if "/" in name or not is_participant_id(name):
                message = f"expected the name of an authority, of a-z, 0-9, hyphens and points, got {name!r:.80}"
                self._blame(side, message)
        if home == partner:
            self._blame("partner", f"expected another authority than home, got {home} twice")

    def _check_size(self, kind: str, subject: str, payload: Payload) -> bool:
        try:
            validate_size(kind, subject, payload)
            return True
        except PayloadError as error:
            self._blame("content", f"{error}; declare the goods in several declarations")
            return False

    def _blame(self, field_name: str, message: str) -> None:
        leaf = next(
            (each for each in self._leaves.all if each.fate in (Fate.FIELD, Fate.COMMERCIAL) and each.to == field_name),
            None,
        )
        if leaf is None:
            self._leaves.problems.append(Problem(message, field_name))
            return
        leaf.fate, leaf.why = Fate.FAULT, message
        self._leaves.problems.append(Problem(message, field_name, leaf.path, leaf.line))


def lay_over(under: Any, over: Mapping[str, Any], path: str, fields: list[str]) -> None:
    """Lay what is given over what is there, noting which fields; LookupError for an item that is not there."""
    for name, value in over.items():
        if isinstance(under, list):
            position = int(name) - 1 if name.isascii() and name.isdigit() and len(name) <= 4 else -1
            if not 0 <= position < len(under) or not isinstance(value, dict):
                raise LookupError(f"given for {path}[{name}]: expected members of an item from 1 to {len(under)}")
            lay_over(under[position], value, f"{path}[{position}]", fields)
            continue
        inner = f"{path}.{name}" if path else name
        if isinstance(value, dict) and isinstance(under.get(name), dict | list):
            lay_over(under[name], value, inner, fields)
        else:
            under[name] = value
            fields.append(inner)
