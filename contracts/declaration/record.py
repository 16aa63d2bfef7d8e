"""The record of one electronic declaration, `declaration/<ucr>`, and the index of national numbers.

Two state machines change it: the home authority decides the status, and the partner the recognition. The content is
encoded once per version, because it changes less often than the rest.

Each record has exactly one encoding. Fields added by version 2 of the contract are in a trailing array that is present
only when needed, so other records are byte-identical to version 1. Version 3 adds one more element to that array.
Content that version 2 cannot represent is stored as its payload.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from functools import lru_cache
from typing import Any, cast

from comity._contracts.declaration.additions import NO_ADDITIONS, Additions, ImportDeclaration, additions_of
from comity._contracts.declaration.consignment_record import ExportBalance, consignment_of
from comity._contracts.declaration.content_schemas import CONTENT_2
from comity._contracts.declaration.list_summary import listed_codes
from comity._contracts.kernel.fast_replace import make_replacer
from comity._contracts.kernel.notes import Note
from comity._contracts.kernel.schema import PayloadError
from comity._contracts.kernel.working_set import WorkingSet, decode_part, record_fields
from comity._ledger.cbor import decode, encode, encode_sequence, head

TAG = "declaration.v1"
FIELDS = 27
_START = head(4, FIELDS + 1) + encode(TAG)
_START_WITH_EXTENSION = head(4, FIELDS + 2) + encode(TAG)
_NULL, _EMPTY, _THREE, _FOUR = encode(None), encode(""), head(4, 3), head(4, 4)
# The fields before the content are cached in encoded form: they change with the status, but not with movements.
PREFIX_CACHE_SIZE = 4_096
_encode_before = lru_cache(PREFIX_CACHE_SIZE)(encode_sequence)
# Most declarations have no amendment, invalidation request or control.
_NO_REQUESTS = (None, "", "", "", "", ())
_NO_REQUESTS_ENCODED = encode_sequence(_NO_REQUESTS)

LODGED = "lodged"
REGISTERED = "registered"
ACCEPTED = "accepted"
UNDER_CONTROL = "under_control"
RELEASED = "released"
CLEARED = "cleared"
REJECTED = "rejected"
REFUSED = "refused"
INVALIDATED = "invalidated"

NONE = "none"
RECOGNISED = "recognised"
SUSPENDED = "suspended"
WITHDRAWN = "withdrawn"


@dataclass(frozen=True, slots=True)
class Goods:
    hs: str
    description: str
    mass_g: int  # 0 if the item has no net mass; since version 3
    packages: int
    value: tuple[int, str] | None = None  # amount in the smallest unit, currency
    dangerous: tuple[str, str, str] | None = None  # UN number, class, packing group or nothing; since version 2

    def fields(self) -> tuple[Any, ...]:
        common = (self.hs, self.description, self.mass_g, self.packages, self.value)
        return common if self.dangerous is None else (*common, self.dangerous)


@dataclass(frozen=True, slots=True)
class Document:
    kind: str
    number: str
    sha256: bytes  # empty for a document that is named by its number alone; since version 3


@dataclass(frozen=True, slots=True)
class ListedGoods:
    """The summary of goods whose items are in a separate goods list (`contracts.declaration.goods_list`)."""

    sha256: bytes
    items: int
    mass_g: int
    hs: tuple[str, ...]
    dangerous: tuple[tuple[str, str, str], ...] = ()
    sealed: tuple[str, ...] = ()

    def fields(self) -> tuple[Any, ...]:
        return (self.sha256, self.items, self.mass_g, self.hs, self.dangerous, self.sealed)


@dataclass(frozen=True, slots=True)
class Content:
    """One version of what is declared: parties, goods, containers and documents. Private fields are empty or None."""

    consignor: str
    consignee: str
    origin: str
    destination: str
    gross_mass_g: int
    goods: tuple[Goods, ...]
    containers: tuple[str, ...]
    documents: tuple[Document, ...]
    value: tuple[int, str] | None = None
    commitments: tuple[tuple[str, bytes], ...] = ()
    envelope: bytes | None = None
    listed: ListedGoods | None = None  # instead of goods; since version 2
    # The encoded payload, if it uses version 3. The fields above are then derived from it: see `payload`.
    extended: bytes | None = None
    # Encoded once, because a declaration changes often but its content rarely.
    encoded: bytes = field(init=False, compare=False, repr=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "encoded", encode(self.fields()))

    def fields(self) -> tuple[Any, ...]:
        if self.extended is not None:
            return (self.extended,)
        fields = self._fields()
        return fields if self.listed is None else (*fields, self.listed.fields())

    def payload(self) -> dict[str, Any]:
        """Return the content in the form of a payload, with all fields of version 3. Each call makes a new copy."""
        return _payload_of(self) if self.extended is None else cast(dict[str, Any], decode_part(self.extended))

    def _fields(self) -> tuple[Any, ...]:
        return (
            self.consignor,
            self.consignee,
            self.origin,
            self.destination,
            self.gross_mass_g,
            tuple(g.fields() for g in self.goods),
            self.containers,
            tuple((d.kind, d.number, d.sha256) for d in self.documents),
            self.value,
            self.commitments,
            self.envelope,
        )


@dataclass(frozen=True, slots=True)
class Recognition:
    """The partner's last decision. In state `none` all other fields are empty. Suspension and withdrawal keep
    `number`.
    """

    state: str = NONE
    version: int = 0
    number: str = ""
    reason: str = ""
    legal_basis: tuple[str, str, str] = ("", "", "")  # agreement, article, effective date
    by: str = ""
    since_ms: int = 0
    statement: bytes | None = None
    encoded: bytes = field(init=False, compare=False, repr=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "encoded", encode(self.fields()))

    def fields(self) -> tuple[Any, ...]:
        return (
            self.state,
            self.version,
            self.number,
            self.reason,
            self.legal_basis,
            self.by,
            self.since_ms,
            self.statement,
        )

    def with_number(self, number: str) -> Recognition:
        return replace(self, number=number)


@dataclass(frozen=True, slots=True)
class Declaration:
    ucr: str
    status: str
    version: int
    home: str
    home_country: str
    partner: str
    partner_country: str
    declarant: str
    carrier: str | None
    lodged_ms: int
    lodged_statement: bytes
    since_ms: int  # of the status
    since_statement: bytes
    by: str
    number: str  # the home authority's; empty until accepted
    content: Content
    amendment: Content | None
    amendment_reason: str
    invalidation_reason: str  # empty unless the declarant asked
    control: str  # documentary, physical or scan while under control, and the last one after it
    control_result: str
    reasons: tuple[str, ...]  # of a rejection, refusal or invalidation
    recognition: Recognition
    movements_open: int = 0  # movements that have started with it and not ended
    exits: int = 0  # movements with it that have ended on the partner's side
    exit_evidence: Document | None = None  # the proof of exit, if no movement provided it
    flagged: int = 0
    # Since version 2.
    consignment: ExportBalance | None = None  # the mass carried by its movements, if tracked
    # After a correction of released goods: the previous version's recognition, until the partner decides again.
    recognition_before: Recognition | None = None
    ended_from: str = ""  # the status before the final one, restored if it is reopened
    recognised_g: int | None = None  # the gross mass covered by `recognition_before`
    additions: Additions = NO_ADDITIONS  # since version 3

    @property
    def imports(self) -> tuple[ImportDeclaration, ...]:
        """The partner's import declarations: the latest under each number."""
        return tuple({each.number: each for each in self.additions.imports}.values())

    @property
    def earlier_imports(self) -> tuple[ImportDeclaration, ...]:
        """The cancelled import declarations whose numbers have been used again; since version 5."""
        latest = {each.number: each for each in self.additions.imports}
        return tuple(each for each in self.additions.imports if each is not latest[each.number])

    @property
    def all_imports(self) -> tuple[ImportDeclaration, ...]:
        return self.additions.imports

    @property
    def attachments(self) -> tuple[bytes, ...]:
        """The hashes of the files added with `attach`. Those of the content are in `content.payload()`."""
        return self.additions.attachments

    @property
    def notes(self) -> tuple[Note, ...]:
        return self.additions.notes

    @property
    def content_statement(self) -> bytes | None:
        """The id of the statement that has the present content; None if it was signed as a change before version 3."""
        return self.lodged_statement if self.version == 1 else self.additions.revision_statement

    def with_additions(self, **changes: Any) -> Declaration:
        """Return the record with some fields of `additions` changed."""
        return self.amended(additions=replace(self.additions, **changes))

    def recognised(self) -> bool:
        """Return whether the partner recognises the current version, which planning a new movement requires."""
        return self.recognition.state == RECOGNISED and self.recognition.version == self.version

    def recognised_under_way(self) -> bool:
        """Return whether movements already planned are covered, by this recognition or the one before a correction."""
        return self.recognised() or (self.recognition.state == NONE and self.recognition_before is not None)

    def was_recognised_at(self, time_ms: int) -> bool:
        """Return whether goods that crossed at an earlier time were covered by a recognition."""
        if any(since_ms <= time_ms < until_ms for since_ms, until_ms in self.additions.unrecognised):
            return False
        once_recognised = self.recognition.state in (SUSPENDED, WITHDRAWN) or bool(self.additions.unrecognised)
        return self.recognised_under_way() or (once_recognised and self.recognition.since_ms > time_ms)

    def may_carry_g(self) -> int:
        """Return the total mass that may exit: the declared mass, capped at the recognised mass while a correction is
        undecided.
        """
        declared_g = self.content.gross_mass_g
        return declared_g if self.recognised_g is None else min(declared_g, self.recognised_g)

    def reopened(self, status: str, time_ms: int, statement: bytes, by: str) -> Declaration:
        """Return the declaration in an earlier status, with its reasons and exit evidence cleared."""
        since = {"status": status, "since_ms": time_ms, "since_statement": statement, "by": by}
        return self.amended(**since, reasons=(), exit_evidence=None, ended_from="")

    def amended(self, **changes: Any) -> Declaration:
        return _amend(self, changes)

    def encode(self) -> bytes:
        proof = self.exit_evidence
        evidence = None if proof is None else (proof.kind, proof.number, proof.sha256)
        before = (
            self.ucr,
            self.status,
            self.version,
            self.home,
            self.home_country,
            self.partner,
            self.partner_country,
            self.declarant,
            self.carrier,
            self.lodged_ms,
            self.lodged_statement,
            self.since_ms,
            self.since_statement,
            self.by,
            self.number,
        )
        between = (
            None if self.amendment is None else self.amendment.fields(),
            self.amendment_reason,
            self.invalidation_reason,
            self.control,
            self.control_result,
            self.reasons,
        )
        added = self.additions.encoded != NO_ADDITIONS.encoded
        later = bool(added or self.consignment or self.recognition_before or self.ended_from)
        return b"".join(
            (
                _START_WITH_EXTENSION if later else _START,
                _encode_before(before),
                self.content.encoded,
                _NO_REQUESTS_ENCODED if between == _NO_REQUESTS else encode_sequence(between),
                self.recognition.encoded,
                encode_sequence((self.movements_open, self.exits, evidence, self.flagged)),
                self._encode_extension(added) if later else b"",
            )
        )

    def _encode_extension(self, added: bool) -> bytes:
        taken = _NULL if self.consignment is None else self.consignment.encode()
        before = _NULL if self.recognition_before is None else self.recognition_before.encoded
        ended_from = encode(self.ended_from) if self.ended_from else _EMPTY
        if added:
            return head(4, 5) + taken + before + ended_from + encode(self.recognised_g) + self.additions.encoded
        if self.recognised_g is None:
            return _THREE + taken + before + ended_from
        return _FOUR + taken + before + ended_from + encode(self.recognised_g)


_amend = make_replacer(Declaration)


def content_of_fields(fields: Any) -> Content:
    if len(fields) == 1:
        return _content_of(cast(Any, decode(fields[0])), fields[0])
    fields[5] = tuple(_goods_of_fields(*goods) for goods in fields[5])
    fields[6] = tuple(fields[6])
    fields[7] = tuple(Document(*document) for document in fields[7])
    fields[8] = _amount(fields[8])
    fields[9] = tuple((name, digest) for name, digest in fields[9])
    if len(fields) > 11:
        digest, items, mass_g, hs, dangerous, sealed = fields[11]
        fields[11] = ListedGoods(digest, items, mass_g, tuple(hs), tuple(map(tuple, dangerous)), tuple(sealed))
    return Content(*fields)


def _goods_of_fields(hs: str, text: str, mass_g: int, count: int, value: Any, dangerous: Any = None) -> Goods:
    return Goods(hs, text, mass_g, count, _amount(value), None if dangerous is None else tuple(dangerous))


def _danger(given: Mapping[str, Any]) -> tuple[str, str, str]:
    return (given["un"], given.get("class", ""), given.get("packing_group", ""))


def _dangerous_of(payload: Mapping[str, Any]) -> tuple[str, str, str] | None:
    return _danger(payload["dangerous"]) if "dangerous" in payload else None


def _listed_of(payload: Mapping[str, Any]) -> ListedGoods | None:
    given = payload.get("goods_list")
    if given is None:
        return None
    dangerous = tuple(_danger(each) for each in given.get("dangerous", ()))
    sealed = tuple(given.get("sealed", ()))
    return ListedGoods(
        given["sha256"], given["items"], given.get("mass_g", 0), tuple(listed_codes(given)), dangerous, sealed
    )


def _amount(value: Any) -> tuple[int, str] | None:
    return None if value is None else (value[0], value[1])


def _amount_of(payload: Mapping[str, Any]) -> tuple[int, str] | None:
    value = payload.get("value")
    return None if value is None else (value["amount"], value["currency"])


def _recognition_of_fields(fields: Any) -> Recognition:
    fields[4] = tuple(fields[4])
    return Recognition(*fields)


def decode_declaration(raw: bytes) -> Declaration:
    has_later = raw.startswith(_START_WITH_EXTENSION)
    fields = cast(Any, record_fields(TAG, raw, FIELDS + has_later))
    later = fields.pop() if has_later else (None, None, "")
    fields[15] = content_of_fields(fields[15])
    fields[16] = None if fields[16] is None else content_of_fields(fields[16])
    fields[21] = tuple(fields[21])
    fields[22] = _recognition_of_fields(fields[22])
    fields[25] = None if fields[25] is None else Document(*fields[25])
    consignment, recognition_before, ended_from, *rest = later
    fields += [
        None if consignment is None else consignment_of(consignment),
        None if recognition_before is None else _recognition_of_fields(recognition_before),
        ended_from,
        *rest[:1],
        *map(additions_of, rest[1:]),
    ]
    return Declaration(*fields)


def is_version_2_content(payload: Mapping[str, Any]) -> bool:
    """Return whether the schema of version 2 accepts this content."""
    try:
        CONTENT_2.check("content", payload)
    except PayloadError:
        return False
    return True


def content_of(payload: Mapping[str, Any]) -> Content:
    return _content_of(payload, None if is_version_2_content(payload) else encode(dict(payload)))


def _content_of(payload: Mapping[str, Any], extended: bytes | None) -> Content:
    return Content(
        consignor=payload.get("consignor", ""),
        consignee=payload.get("consignee", ""),
        origin=payload["origin"],
        destination=payload["destination"],
        gross_mass_g=payload["gross_mass_g"],
        goods=tuple(
            Goods(
                g["hs"],
                g.get("description", ""),
                g.get("mass_g", 0),
                g.get("packages", 0),
                _amount_of(g),
                _dangerous_of(g),
            )
            for g in payload.get("goods", ())
        ),
        containers=tuple(payload["containers"]),
        documents=tuple(Document(d["kind"], d["number"], d.get("sha256", b"")) for d in payload.get("documents", ())),
        value=_amount_of(payload),
        commitments=tuple((c["name"], c["sha256"]) for c in payload.get("commitments", ())),
        envelope=payload.get("envelope_sha256"),
        listed=_listed_of(payload),
        extended=extended,
    )


def _present(**fields: Any) -> dict[str, Any]:
    return {name: value for name, value in fields.items() if value}


def _money_payload(value: tuple[int, str] | None) -> dict[str, Any] | None:
    return None if value is None else {"amount": value[0], "currency": value[1]}


def _danger_payload(danger: tuple[str, str, str] | None) -> dict[str, Any] | None:
    return None if danger is None else _present(**dict(zip(("un", "class", "packing_group"), danger, strict=True)))


def _item_payload(goods: Goods) -> dict[str, Any]:
    return _present(
        hs=goods.hs,
        description=goods.description,
        mass_g=goods.mass_g,
        packages=goods.packages,
        value=_money_payload(goods.value),
        dangerous=_danger_payload(goods.dangerous),
    )


def _listed_payload(listed: ListedGoods) -> dict[str, Any]:
    return _present(
        sha256=listed.sha256,
        items=listed.items,
        mass_g=listed.mass_g,
        hs=list(listed.hs),
        dangerous=[_danger_payload(each) for each in listed.dangerous],
        sealed=list(listed.sealed),
    )


def _payload_of(content: Content) -> dict[str, Any]:
    """The inverse of `content_of` for a content of version 1 or 2."""
    return {"containers": list(content.containers)} | _present(
        consignor=content.consignor,
        consignee=content.consignee,
        origin=content.origin,
        destination=content.destination,
        gross_mass_g=content.gross_mass_g,
        goods=[_item_payload(goods) for goods in content.goods],
        goods_list=content.listed and _listed_payload(content.listed),
        documents=[{"kind": d.kind, "number": d.number, "sha256": d.sha256} for d in content.documents],
        value=_money_payload(content.value),
        commitments=[{"name": name, "sha256": digest} for name, digest in content.commitments],
        envelope_sha256=content.envelope,
    )


def declaration_key(ucr: str) -> str:
    return f"declaration/{ucr}"


def number_key(country: str, number: str) -> str:
    return f"number/{country.lower()}/{number}"


def load_declaration(working: WorkingSet, ucr: str) -> Declaration | None:
    return working.record(declaration_key(ucr), Declaration, decode_declaration)
