"""Converts a WCO Data Model declaration (version 3.6, DEC-DMS:2) into a payload to sign and an import report.

The import does not sign or send, and does not check that places, tariff codes or participants exist.

## Import

`comity import` reads XML of the profile `DEC-DMS:2`, such as the model-written [wheat.xml](docs/examples/wheat.xml).
Its [`FunctionCode`](#elements) says whether to lodge, amend or invalidate. An amendment must contain every item.

With the command's options, supply what the XML lacks: the authorities, the carrier, the documents' files, and the UCR
if there is only a national number. `--fields` overrides values. A problem is reported with its element, line and
column, and prevents signing.

- Prices and parties are sealed if you give `--submit` and `--policy`. Offline, seal the payload with
  `comity envelope seal`, and give `--ledger`.
- Masses in `GRM`, `KGM` (the default) and `TNE` must be whole grams, because nothing is rounded. Amounts become minor
  currency units.
- Tariff codes have 6, 8, 10 or 13 digits. Containers, UCRs and countries are validated.
- A field with one value must agree everywhere that it appears. Repeated containers and documents count once.
- The declared encoding is used: UTF-8, UTF-16 with a byte order mark, KZ-1048, Windows-1251, GB 18030 and a few others.
- DTDs, custom entities, processing instructions, foreign namespaces, mixed content and garbled text are refused.
  Nothing external is read, except your own schemas with `--xsd FOLDER` (extra `wco`).
"""

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from typing import Any

from comity._api.documents.formats.draft_problems import content_problems, term_problems
from comity._api.documents.formats.preparing import AMEND, INVALIDATE, LODGE
from comity._api.documents.formats.wco import field_locations
from comity._api.documents.formats.wco.content import ContentReader, Payload, checked_identifier
from comity._api.documents.formats.wco.import_report import Leaf, Problem, ValueTracker
from comity._api.documents.formats.wco.mapping import ValueDisposition
from comity._api.documents.formats.wco.xml_reader import (
    DECLARATION_NAMESPACE,
    METADATA_NAMESPACE,
    Element,
    XmlRefused,
    read_document,
)
from comity._api.messages import Message, message_of, plain
from comity._api.protocol.payload_json import as_json
from comity._contracts.declaration.goods_list import fold_if_large
from comity._contracts.declaration.newest import GOODS_ITEM
from comity._contracts.declaration.private_fields import every_private_field
from comity._contracts.kernel.identifiers import parse_ucr
from comity._contracts.kernel.schema import PayloadError
from comity._contracts.payloads import validate_size
from comity._ledger.errors import LedgerError

VERSION = "3.6"
DOCUMENT_TYPE = "DEC"
UCR_TYPE = "DCR"  # declaration unique consignment reference
REASON_TYPE = "AES"
ITEM_SECTION = "68A"  # the pointer code for a GovernmentAgencyGoodsItem

_KIND_OF_FUNCTION = {"9": LODGE, "4": AMEND, "5": AMEND}
_KIND_OF_REQUEST = {"INV": INVALIDATE, "COR": AMEND}
REQUEST_FUNCTION = "13"


@dataclass(frozen=True, slots=True)
class WcoImportOptions:
    """Values that the user supplies for a WCO import, because the document lacks them or has them wrong.

    `fields` overrides the payload: maps are merged key by key, and anything else is replaced. To change single items of
    `content.goods`, give a map keyed by item number (from 1). `documents` maps a document's number, or kind and number
    such as N380/1, to the SHA-256 of its file. `with_others` means that other declarations are imported with the same
    files, so unused files are not an error.
    """

    home: str = ""
    partner: str = ""
    carrier: str = ""
    ucr: str = ""
    fields: Mapping[str, Any] = field(default_factory=dict)
    documents: Mapping[str, bytes] = field(default_factory=dict)
    with_others: bool = False


@dataclass(frozen=True, slots=True)
class WcoImportResult:
    """The result of a WCO import: a statement to sign if it is `ready`, and a report on every value."""

    kind: str
    subject: str
    number: str  # the declaration's existing number, if the document names one
    payload: Payload
    commercial: tuple[str, ...]  # names of the fields that may be sealed
    escort: Mapping[str, Any]
    leaves: tuple[Leaf, ...]
    counts: Mapping[str, int]
    problems: tuple[Problem, ...]
    notes: tuple[str, ...]
    # Whether the payload fits into a statement. If not, it may fit once fields are sealed.
    fits: bool = True
    # The supplied files that the document declares.
    used_files: frozenset[str] = frozenset()
    # What the user must see first, although the document can be signed.
    warnings: tuple[str, ...] = ()
    # The positions of the items that have no invoice line, and so have their statistical value.
    uninvoiced_items: frozenset[int] = frozenset()

    @property
    def ready(self) -> bool:
        return not self.problems

    def as_dict(self) -> dict[str, Any]:
        return plain(
            {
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
        )


def unused_file_problems(files: Collection[str], used: Collection[str]) -> list[Problem]:
    """Return a problem for each supplied file that no declaration uses."""
    return [
        Problem(Message("wco.undeclared_document", name=name), "content.documents")
        for name in sorted(set(files) - set(used))
    ]


def import_declaration(raw: bytes, given: WcoImportOptions) -> WcoImportResult:
    """Import one document. Raises XmlRefused if it is not a WCO declaration; other errors are returned as problems."""
    root = read_document(raw)
    if (root.namespace, root.name) != (METADATA_NAMESPACE, "MetaData"):
        raise XmlRefused("not_wco", Message("wco.not_metadata", got=root.name[:40]), root.line, root.column)
    declarations = [child for child in root.children if child.name == "Declaration"]
    if len(declarations) != 1 or declarations[0].namespace != DECLARATION_NAMESPACE:
        raise XmlRefused("not_wco", Message("wco.one_declaration"), root.line, root.column)
    return _Import(root, declarations[0], given).run()


class _Import:
    """The state of importing one document."""

    def __init__(self, root: Element, declaration: Element, given: WcoImportOptions) -> None:
        self._root = root
        self._declaration = declaration
        self._given = given
        self._notes: list[str] = []
        self._warnings: list[str] = []
        self._number = ""
        self._used_files: frozenset[str] = frozenset()
        self._uninvoiced_items: frozenset[int] = frozenset()
        self._leaves = ValueTracker(root)

    def run(self) -> WcoImportResult:
        leaves = self._leaves
        self._check_metadata()
        kind = self._kind()
        subject = self._subject(kind)
        payload: Payload = {}
        escort: Mapping[str, Any] = {}
        if kind == LODGE:
            payload.update(self._sides())
        if kind in (LODGE, AMEND):
            reader = ContentReader(leaves, self._root, self._declaration, self._given.documents)
            payload["content"] = reader.content()
            escort = reader.escort
            self._notes += reader.notes
            self._warnings += reader.warnings
            self._used_files = frozenset(reader.used_files)
            self._uninvoiced_items = frozenset(reader.uninvoiced_items)
            if not self._given.with_others:
                for problem in unused_file_problems(self._given.documents, self._used_files):
                    leaves.fault(None, problem.field, problem.message)
        if kind == AMEND:
            self._check_complete()
        if kind in (AMEND, INVALIDATE):
            payload["reason"] = self._reason()
        self._apply_overrides(payload)
        folded = payload
        if kind and not leaves.problems:
            folded = self._folded(subject, payload)
            self._check_payload(kind, subject, folded, payload.get("content"))
        fits = not kind or not subject or bool(leaves.problems) or self._check_size(kind, subject, folded)
        return WcoImportResult(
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
            self._uninvoiced_items,
        )

    def _check_complete(self) -> None:
        """Check that an amendment lists all items. It replaces the whole content, so omitted items would be deleted."""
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
                Message("wco.amendment_count", item=pointed[0]),
            )
        if items and (gap is not None or missing):
            leaves.fault(
                items[0],
                "content.goods",
                Message("wco.amendment_partial", present=", ".join(there), missing=gap or missing[0]),
            )

    # The document's type and subject.

    def _check_metadata(self) -> None:
        for name, expected in (("WCODataModelVersionCode", VERSION), ("WCOTypeName", DOCUMENT_TYPE)):
            element = self._leaves.one(self._root, name)
            if (got := self._leaves.take(element, ValueDisposition.CHECK, f"must be {expected}")) != expected:
                self._leaves.fault(
                    element,
                    "",
                    Message("wco.fixed_value", name=name, expected=expected, got=got or Message("text.none")),
                )

    def _kind(self) -> str:
        leaves = self._leaves
        function, type_code = (leaves.one(self._declaration, name) for name in ("FunctionCode", "TypeCode"))
        code = leaves.take(function, ValueDisposition.CHECK, "selects the kind of request")
        if code == REQUEST_FUNCTION:
            request = leaves.take(type_code, ValueDisposition.CHECK, "selects the kind of request")
            kind = _KIND_OF_REQUEST.get(request, "")
            if not kind:
                leaves.fault(type_code, "", Message("wco.type_code", got=request or Message("text.none")))
            return kind
        leaves.pass_over(type_code, "the kind of a national declaration")
        kind = _KIND_OF_FUNCTION.get(code, "")
        if not kind:
            leaves.fault(function, "", Message("wco.function_code", got=code or Message("text.none")))
        return kind

    def _subject(self, kind: str) -> str:
        leaves = self._leaves
        found = self._ucr_elements()
        number = leaves.take(
            leaves.one(self._declaration, "ID"),
            ValueDisposition.CHECK,
            "the number under which the declaration is known",
        )
        self._number = number
        if number:
            self._notes.append(
                f"the document refers to declaration number {number}; the ledger identifies declarations by UCR"
            )
        if self._given.ucr:
            for element in found:
                leaves.pass_over(element, "the UCR was given by the user")
            return checked_identifier(leaves, None, self._given.ucr, parse_ucr, "subject")
        values = [leaves.take(element, ValueDisposition.SUBJECT, "subject") for element in found]
        if len(set(values)) > 1:
            leaves.fault(found[1], "subject", Message("wco.several_ucrs", got=len(set(values))))
            return ""
        if not values:
            of_number = Message("wco.of_number", number=number) if number else ""
            if kind:
                leaves.fault(None, "subject", Message("wco.no_ucr", declaration=of_number))
            return ""
        return checked_identifier(leaves, found[0], values[0], parse_ucr, "subject")

    def _ucr_elements(self) -> list[Element]:
        """Return the elements that have the UCR: those of the shipment, or else those of its items."""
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
        """Return whether an element contains a UCR. In a PreviousDocument, only type DCR does."""
        leaves, previous = self._leaves, element.parent
        if previous is None or previous.name != "PreviousDocument":
            return bool(element.text.strip())
        type_code = leaves.one(previous, "TypeCode")
        if type_code is not None and type_code.text.strip() == UCR_TYPE and element.text.strip():
            leaves.take(type_code, ValueDisposition.CHECK, f"{UCR_TYPE}: the ID is the UCR")
            return True
        for each in (element, type_code):
            leaves.pass_over(each, "previous documents concern only the home authority")
        return False

    def _sides(self) -> Payload:
        sides = {"home": self._given.home, "partner": self._given.partner}
        for name, value in sides.items():
            if not value and name not in self._given.fields:
                self._leaves.fault(None, name, Message("wco.no_authority"))
        if self._given.carrier:
            sides["carrier"] = self._given.carrier
        return {name: value for name, value in sides.items() if value}

    def _reason(self) -> str:
        leaves, words = self._leaves, []
        for information in self._declaration.named("AdditionalInformation"):
            type_code = leaves.one(information, "StatementTypeCode")
            if type_code is not None and type_code.text.strip() == REASON_TYPE:
                leaves.take(type_code, ValueDisposition.CHECK, f"{REASON_TYPE}: a reason in words")
                words.append(
                    leaves.take(leaves.one(information, "StatementDescription"), ValueDisposition.FIELD, "reason")
                )
        if any(words):
            for amendment in self._declaration.named("Amendment"):
                leaves.pass_over(leaves.one(amendment, "ChangeReasonCode"), "the reason is given in words")
            return "; ".join(filter(None, words))
        for amendment in self._declaration.named("Amendment"):
            code = leaves.take(leaves.one(amendment, "ChangeReasonCode"), ValueDisposition.FIELD, "reason")
            if code:
                return f"reason code {code}"
        leaves.fault(None, "reason", Message("wco.no_reason"))
        return ""

    # User overrides and final checks.

    def _apply_overrides(self, payload: Payload) -> None:
        fields: list[str] = []
        try:
            apply_overrides(payload, self._given.fields, "", fields)
        except LookupError as error:
            self._leaves.fault(None, "", message_of(error.args[0]))
        self._leaves.given_instead(fields)
        self._notes += [f"{name}: given by the user" for name in fields]

    def _folded(self, subject: str, payload: Payload) -> Payload:
        """Return the payload to be signed. In a large declaration, the hash of a goods list replaces the items."""
        content = payload.get("content")
        if not isinstance(content, dict) or not isinstance(content.get("goods"), list):
            return payload
        try:
            for position, item in enumerate(content["goods"]):
                GOODS_ITEM.check(f"content.goods[{position}]", item)
            # The signer builds the real list with a fresh salt; nothing of this trial list goes into the report.
            folded, goods = fold_if_large(subject or "?", content, bytes)
        except PayloadError as error:
            self._add_problem(error.path, message_of(error.detail))
            return payload
        except LedgerError as error:
            self._add_problem("content.goods", message_of(error))
            return payload
        if goods is None:
            return payload
        self._notes.append(
            f"{len(goods.items)} goods items do not fit into a statement: they go into a separate goods list"
        )
        return {**payload, "content": folded}

    def _check_payload(self, kind: str, subject: str, folded: Payload, content: Payload | None) -> None:
        """Report the problems of the payload at the elements that its fields came from."""
        if self._leaves.problems:
            return
        problems = [each for each in term_problems(kind, subject, folded) if subject or each.field != "sub"]
        problems += [] if content is None else content_problems(subject, content)
        for problem in problems:
            self._add_problem(problem.field, problem.message)

    def _check_size(self, kind: str, subject: str, payload: Payload) -> bool:
        try:
            validate_size(kind, subject, payload)
            return True
        except PayloadError as error:
            self._add_problem("content", Message("wco.too_large", detail=error))
            return False

    def _add_problem(self, field_name: str, message: Message) -> None:
        leaf = next(
            (
                each
                for each in self._leaves.all
                if each.fate in (ValueDisposition.FIELD, ValueDisposition.COMMERCIAL) and each.to == field_name
            ),
            None,
        )
        if leaf is None:
            self._leaves.problems.append(Problem(message, field_name))
            return
        leaf.fate, leaf.why = ValueDisposition.FAULT, message
        self._leaves.problems.append(Problem(message, field_name, leaf.path, leaf.line))


def apply_overrides(under: Any, over: Mapping[str, Any], path: str, fields: list[str]) -> None:
    """Apply overrides in place, and append their paths to `fields`. Raises LookupError for a missing item."""
    for name, value in over.items():
        if isinstance(under, list):
            position = int(name) - 1 if name.isascii() and name.isdigit() and len(name) <= 4 else -1
            if not 0 <= position < len(under) or not isinstance(value, dict):
                raise LookupError(Message("wco.given_item", path=path, name=name, count=len(under)))
            apply_overrides(under[position], value, f"{path}[{position}]", fields)
            continue
        inner = f"{path}.{name}" if path else name
        if isinstance(value, dict) and isinstance(under.get(name), dict | list):
            apply_overrides(under[name], value, inner, fields)
        else:
            under[name] = value
            fields.append(inner)
