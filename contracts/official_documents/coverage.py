"""Matches the documents of a consignment or a trip with what is required of it.

One computation serves the answer to a declarant, the guards of release, start and handover, and the write-off, so they
cannot disagree. It only reads the state.

### If a required document is lacking

A document is lacking if it is missing, not in force or used up. If the authorities begin to require a document, trucks
that are already on the road need it too.

| step | result |
| --- | --- |
| lodging | accepted, and the declarant is told |
| release | rejected; the home side's own documents need not be recognised yet |
| start | rejected |
| pass | none is issued |
| handover | the truck is stopped, with a finding that names only the declaration and the kind |
| clearance | rejected, if an amendment since the plan needs a document that was lacking at the crossing |

A document may stop being in force while trucks that use it are on the road, for example because it is withdrawn. Those
trucks then appear at the top of both work queues, until each side acknowledges that. The side that had recognised the
document is asked even if the trucks have finished.

If a declaration cites a document that is not required, that document never stops a truck. While it is in force, loads
are still written off against it, even beyond its quantity.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import islice
from typing import NamedTuple

from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents import kinds
from comity._contracts.official_documents.ids import document_id, kind_in
from comity._contracts.official_documents.indexes import (
    ISSUED_KEY,
    declaration_index_key,
    held,
    presented,
    presented_for_movement,
)
from comity._contracts.official_documents.kinds import DocumentKind, document_kinds
from comity._contracts.official_documents.record import (
    AWAITING_RECOGNITION,
    EXHAUSTED,
    EXPIRED,
    IN_FORCE,
    OfficialDocument,
    current_document,
    load_document,
)
from comity._contracts.official_documents.requirements import Rule, requirements
from comity._contracts.official_documents.write_offs import (
    MAX_TRUCKS_UNDER_WAY,
    DocumentUse,
    movement_documents,
    totals,
)

MISSING = "missing"
# An inspection counts only if it found nothing, and only for the load that was inspected.
_NOT_PASSED, OUTDATED = "inspection_not_passed", "load_changed_since"
# Of each kind, for one declaration.
MAX_DOCUMENTS_CONSIDERED = 128
_CODES_SHOWN = 5


class Direction(NamedTuple):
    """The authorities that goods leave and enter, and their countries."""

    exporting: str
    importing: str
    countries: tuple[str, ...]


class GoodsLine(NamedTuple):
    """Goods of one tariff code, their net mass, and the registrations of their producers."""

    code: str
    mass_g: int
    producers: tuple[str, ...] = ()


class DeclaredGoods(NamedTuple):
    """A declaration, or the part of it that one truck carries."""

    ucr: str
    declarant: str
    lines: tuple[GoodsLine, ...]
    cited: tuple[tuple[str, str], ...]  # the kind or certificate mark, and the number


class Shortfall(NamedTuple):
    """Why goods are not covered. `cause` is `missing`, `exhausted`, or the status of `document`."""

    cause: str
    codes: tuple[str, ...]
    document: str = ""
    lacking: int = 0  # in the unit of the kind


class _Producers(NamedTuple):
    """The approvals of the producers that goods name, and the registrations that have none."""

    documents: list[OfficialDocument]
    unknown: list[str]


@dataclass(frozen=True, slots=True)
class Coverage:
    """How one kind of document covers one declaration, or (with an empty `ucr`) the trip."""

    kind: DocumentKind
    ucr: str
    required: bool
    documents: tuple[OfficialDocument, ...]  # all that were found, in force or not
    uses: tuple[DocumentUse, ...]
    shortfalls: tuple[Shortfall, ...]  # only of goods that need the document
    complete: bool  # False also if a document that is not required falls short

    def explain(self, shortfall: Shortfall) -> str:
        """Return one sentence about a shortfall, for a person."""
        codes = ", ".join(shortfall.codes[:_CODES_SHOWN]) + (" and more" if shortfall.codes[_CODES_SHOWN:] else "")
        what = f"{self.kind.title} for goods {codes}" if codes else self.kind.title
        if shortfall.cause == MISSING:
            named = f": {shortfall.document} is not on the ledger for them" if shortfall.document else ""
            return f"{what} is missing{named}"
        if shortfall.cause == EXHAUSTED:
            lacking = f", {-(-shortfall.lacking // 1000)} kg too little" if self.kind.unit == kinds.MASS else ""
            return f"{what}: {shortfall.document} is exhausted{lacking}"
        return f"{what}: {shortfall.document} is not in force ({shortfall.cause.replace('_', ' ')})"


def first_shortfall(found: Iterable[Coverage]) -> tuple[int, str] | None:
    """Return the class of the first shortfall (0 missing, 1 not in force, 2 expired, 3 exhausted), and a description
    of the first few.
    """
    shortfalls = [(coverage, each) for coverage in found for each in coverage.shortfalls]
    if not shortfalls:
        return None
    detail = "; ".join(coverage.explain(each) for coverage, each in shortfalls[:3])
    return {MISSING: 0, EXPIRED: 2, EXHAUSTED: 3}.get(shortfalls[0][1].cause, 1), detail


def documents_matter(working: WorkingSet, exporting: str, importing: str) -> bool:
    """Return False if no document exists and none is required, so that a caller can skip all other work."""
    return working.row(ISSUED_KEY) is not None or bool(requirements(working, exporting, importing))


class Matcher:
    """Assigns documents to goods. It remembers what it assigned, because declarations on one truck may share one.

    `mrn` is the movement whose earlier write-offs are assigned anew. `before_recognition` accepts the exporting side's
    own documents while the partner has not decided. `tolerance_permille` is by how much weighed loads may exceed a
    document's mass in total. Goods that have `crossed` are written off in full even where a required document falls
    short. `load_changed_ms` is when the truck's load, seals or vehicle last changed.
    """

    def __init__(
        self,
        working: WorkingSet,
        direction: Direction,
        time_ms: int,
        *,
        mrn: str = "",
        before_recognition: bool = False,
        tolerance_permille: int = 0,
        crossed: bool = False,
        load_changed_ms: int = 0,
    ) -> None:
        self._working = working
        self._direction = direction
        self._time_ms = time_ms
        self._mrn = mrn
        self._before_recognition = before_recognition
        self._tolerance_permille = tolerance_permille
        self._crossed = crossed
        self._load_changed_ms = load_changed_ms
        self._kinds = document_kinds(working)
        self._rules = requirements(working, direction.exporting, direction.importing)
        self._own = totals(working, movement_documents(working, mrn)) if mrn else Counter[str]()
        self._assigned: Counter[str] = Counter()

    def cover_goods(self, goods: DeclaredGoods) -> list[Coverage]:
        """Return the coverage of a declaration by each kind that it needs or has."""
        found = []
        for kind in self._kinds.values():
            if kind.applies_to in (kinds.GOODS, kinds.PRODUCER, kinds.DECLARANT):
                documents = self._load(self._ids_for_goods(kind, goods), goods.declarant, ucr=goods.ucr)
                found.append(self._cover(kind, goods, documents))
        return [each for each in found if each.required or each.documents]

    def cover_trip(self, carrier: str, codes: Sequence[str], scopes: Sequence[str]) -> list[Coverage]:
        """Return the coverage of the movement by each kind of these scopes. `codes` is empty for an empty truck."""
        trip = DeclaredGoods("", carrier, tuple(GoodsLine(code, 0) for code in codes or ("",)), ())
        named = presented_for_movement(self._working, self._mrn)
        found = []
        for kind in self._kinds.values():
            if kind.applies_to in scopes:
                ids = [each for each in named if kind_in(each) == kind.name]
                ids += held(self._working, kind.name, carrier) if kind.applies_to == kinds.CARRIER else ()
                found.append(self._cover(kind, trip, self._load(ids, carrier)))
        return [each for each in found if each.required or each.documents]

    # Finding documents.

    def documents_named_for(self, goods: DeclaredGoods, mrns: Iterable[str]) -> Iterator[str]:
        """Yield the documents for its goods that a declaration cites, or that it or these movements were given."""
        of_goods = (kind for kind in self._kinds.values() if kind.applies_to == kinds.GOODS)
        names = [each for kind in of_goods for each in self._ids_for_goods(kind, goods)]
        names += (each for mrn in mrns for each in presented_for_movement(self._working, mrn))
        for name in dict.fromkeys(names):
            record = load_document(self._working, name)
            if record and record.applies_to == kinds.GOODS and self._is_for(record, goods.declarant, goods.ucr):
                yield name

    def _ids_for_goods(self, kind: DocumentKind, goods: DeclaredGoods) -> Iterator[str]:
        for each in presented(self._working, declaration_index_key(goods.ucr)):
            if kind_in(each) == kind.name:
                yield each
        if kind.applies_to == kinds.DECLARANT:
            yield from held(self._working, kind.name, goods.declarant)
        elif kind.applies_to == kinds.GOODS:
            yield from self._ids_of(kind, self._cited(kind, goods))

    @staticmethod
    def _cited(kind: DocumentKind, goods: DeclaredGoods) -> Iterator[str]:
        return (number for label, number in goods.cited if label in (kind.name, kind.cited_as))

    def _ids_of(self, kind: DocumentKind, numbers: Iterable[str]) -> Iterator[str]:
        for number in numbers:
            for country in self._direction.countries:
                yield document_id(kind.name, country, number)

    def _load(self, ids: Iterable[str], holder: str, ucr: str = "") -> list[OfficialDocument]:
        """Return the documents that exist and that this holder may use here, each once."""
        records = (current_document(self._working, each) for each in dict.fromkeys(ids))
        usable = (each for each in records if each is not None and self._is_for(each, holder, ucr))
        return list({each.subject: each for each in islice(usable, MAX_DOCUMENTS_CONSIDERED)}.values())

    def _is_for(self, record: OfficialDocument, holder: str, ucr: str) -> bool:
        if {record.authority, record.partner} != {self._direction.exporting, self._direction.importing}:
            return False
        if record.mrn and record.applies_to == kinds.GOODS:
            # No other truck may use it. A check of the whole declaration, which is about no truck, counts it.
            return self._mrn in ("", record.mrn) and (record.ucr == ucr if record.ucr else holder in record.holders)
        if record.ucr or record.mrn:
            return record.ucr == ucr if record.ucr else record.mrn == self._mrn
        return not record.holders or holder in record.holders

    # Assigning them.

    def _cover(self, kind: DocumentKind, goods: DeclaredGoods, documents: list[OfficialDocument]) -> Coverage:
        rule = Rule(self._rules.get(kind.name, ""))
        seen = {each.subject: each for each in documents}
        amounts: Counter[str] = Counter()
        shortfalls: dict[tuple[str, str], Shortfall] = {}
        needs = [rule.applies_to(line.code) for line in goods.lines]
        required, all_need_one, complete = any(needs), all(needs), True
        producers: dict[tuple[str, ...], _Producers] = {}  # all lines of a goods list name the same ones
        for line, needed in zip(goods.lines, needs, strict=True):
            if kind.applies_to == kinds.PRODUCER and line.producers:
                if line.producers not in producers:
                    producers[line.producers] = self._producers(kind, goods, line.producers)
                    seen |= {each.subject: each for each in producers[line.producers].documents}
                shortfall = self._cover_producers(kind, line, producers[line.producers], all_need_one, amounts)
            else:
                shortfall = self._cover_line(kind, line, documents, amounts, overdraw=needed and self._crossed)
            complete &= shortfall is None or (shortfall.cause == MISSING and not needed)
            if shortfall is not None and needed:
                _merge(shortfalls, self._naming_the_cited(kind, goods, line, shortfall))
        uses = tuple(DocumentUse(document, goods.ucr, amount) for document, amount in amounts.items())
        return Coverage(kind, goods.ucr, required, tuple(seen.values()), uses, tuple(shortfalls.values()), complete)

    def _naming_the_cited(
        self, kind: DocumentKind, goods: DeclaredGoods, line: GoodsLine, shortfall: Shortfall
    ) -> Shortfall:
        """Add the number that the declaration gives for a missing document, which may be mistyped."""
        if shortfall.cause != MISSING or shortfall.document:
            return shortfall
        numbers = line.producers if kind.applies_to == kinds.PRODUCER else self._cited(kind, goods)
        return shortfall._replace(document=next(iter(numbers), ""))

    def _producers(self, kind: DocumentKind, goods: DeclaredGoods, numbers: tuple[str, ...]) -> _Producers:
        found = {each: self._load(self._ids_of(kind, (each,)), goods.declarant, goods.ucr) for each in numbers}
        documents = {each.subject: each for records in found.values() for each in records}
        return _Producers(list(documents.values()), [number for number, records in found.items() if not records])

    def _cover_producers(
        self, kind: DocumentKind, line: GoodsLine, named: _Producers, all_need_one: bool, amounts: Counter[str]
    ) -> Shortfall | None:
        """Cover goods by their producers.

        A goods list does not say which producer made what. So every one that is approved for these goods must be in
        force, and an unknown one is tolerated only if the list has goods that need no approval.
        """
        covering = [each for each in named.documents if each.match_length(line.code) is not None]
        if named.unknown and all_need_one:
            return Shortfall(MISSING, (line.code,), named.unknown[0])
        if len(line.producers) == 1 or not covering:
            return self._cover_line(kind, line, covering, amounts)
        unchecked = [each for each in covering if kind.unit == kinds.MASS or each.subject not in amounts]
        shortfalls = [self._cover_line(kind, line, [each], amounts) for each in unchecked]
        return next((each for each in shortfalls if each is not None), None)

    def _cover_line(
        self,
        kind: DocumentKind,
        line: GoodsLine,
        documents: list[OfficialDocument],
        amounts: Counter[str],
        *,
        overdraw: bool = False,
    ) -> Shortfall | None:
        """Add what one line uses to `amounts`, and return what it lacks."""
        codes = (line.code,) if line.code else ()
        covering = [each for each in documents if each.match_length(line.code) is not None]
        if not covering:
            return Shortfall(MISSING, codes)
        # A truck keeps the documents that it started with. Otherwise the most specific goes first, so that a general
        # one is left for other goods.
        covering.sort(key=lambda each: (each.subject not in self._own, -(each.match_length(line.code) or 0)))
        in_force = [each for each in covering if self._standing(each) == IN_FORCE]
        if kind.unit == kinds.MASS:
            lacking = self._assign_mass(max(1, line.mass_g), in_force, amounts)
        else:
            lacking = self._assign_one(int(kind.unit == kinds.TRIPS), in_force, amounts)
        if lacking and overdraw and kind.unit == kinds.MASS:
            self._overdraw((in_force or covering)[0], lacking, amounts)
            return None
        if not lacking:
            return None
        # The newest document that is not in force explains more than an older one that is simply used up.
        for record in reversed(covering):
            if self._standing(record) != IN_FORCE and (not in_force or self._left(record) > 0):
                return Shortfall(self._standing(record), codes, record.subject)
        return Shortfall(EXHAUSTED, codes, in_force[-1].subject, lacking)

    def _standing(self, record: OfficialDocument) -> str:
        standing = record.standing(self._time_ms)
        if standing == IN_FORCE and record.applies_to == kinds.MOVEMENT:
            if record.details()["inspection"]["result"] != "conforms":
                return _NOT_PASSED
            return OUTDATED if record.issued_ms < self._load_changed_ms else IN_FORCE
        is_own = self._before_recognition and record.authority == self._direction.exporting
        return IN_FORCE if standing == AWAITING_RECOGNITION and is_own else standing

    def _left(self, record: OfficialDocument) -> int:
        """Return the quantity that is left for this movement: negative if overdrawn, 1 if there is no limit."""
        if len(record.under_way) >= MAX_TRUCKS_UNDER_WAY and record.subject not in self._own:
            return 0
        if record.quantity is None:
            return 1
        return record.quantity - record.used + self._own[record.subject] - self._assigned[record.subject]

    def _assign(self, record: OfficialDocument, amount: int, amounts: Counter[str]) -> None:
        amounts[record.subject] += amount
        self._assigned[record.subject] += amount

    def _overdraw(self, record: OfficialDocument, amount: int, amounts: Counter[str]) -> None:
        self._assign(record, amount, amounts)

    def _assign_one(self, amount: int, documents: list[OfficialDocument], amounts: Counter[str]) -> int:
        """Use one document for the whole truck. Return 1 if there is none, else 0."""
        if any(each.subject in self._assigned for each in documents):
            amounts[next(each.subject for each in documents if each.subject in self._assigned)] += 0
            return 0
        for record in documents:
            if self._left(record) > 0:
                self._assign(record, amount, amounts)
                return 0
        return 1

    def _assign_mass(self, mass_g: int, documents: list[OfficialDocument], amounts: Counter[str]) -> int:
        """Spread a mass over documents in order, and return the mass that none has room for."""
        for record in documents:
            taken_g = min(mass_g, self._left(record))
            if taken_g > 0:
                self._assign(record, taken_g, amounts)
                mass_g -= taken_g
        for record in documents if mass_g else ():
            # Only a document that this truck uses can be overdrawn, so an exhausted one admits nothing more.
            allowed_g = (record.quantity or 0) * self._tolerance_permille // 1000
            is_used = record.subject in self._assigned or record.subject in self._own
            if is_used and mass_g <= self._left(record) + allowed_g:
                self._assign(record, mass_g, amounts)
                return 0
        return mass_g


def _merge(shortfalls: dict[tuple[str, str], Shortfall], new: Shortfall) -> None:
    """Add a shortfall, joining it with an earlier one of the same cause and document."""
    known = shortfalls.get((new.cause, new.document))
    if known is not None:
        new = new._replace(codes=tuple(dict.fromkeys((*known.codes, *new.codes))), lacking=known.lacking + new.lacking)
    shortfalls[new.cause, new.document] = new
