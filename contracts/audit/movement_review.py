"""Finds the movements that need an auditor's attention, and the balance of goods, from the movements' summaries.

### Movements and the balance of goods

The report also lists the movements with an adverse fact, such as a loss or a broken seal. It judges them as
[their certificates](docs/reference/verdicts.md#the-summary) would at the end of the audited entries, and shows them
before the exceptional events. They are ordered by severity, then by the mass that is lost, seized, destroyed or
missing, then by load. In JSON, `movements` lists up to 1,000 of them, `verdicts` counts the trips by verdict, and
`awaiting_second_source` has every MRN for which an officer's answer still needs somebody else's support.
`recalled` has every MRN that is still open in a recall.

The audit of a period reviews each movement that changed during that period, or is still overdue. It also reviews the
movements of each declaration and document that got an adverse fact then. So if a permit is withdrawn a month after its
truck's last step, that month lists the truck.

The report's *balance of goods* says how much mass was added to each status in the period, such as under way, crossed or
lost. It shows changes, so the balances of consecutive periods add up. Goods that left in October and were lost in
November are negative under `under_way` in November. Trips that are only planned are left out.
"""

import heapq
from collections import Counter
from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from typing import Protocol

from comity._contracts.audit.dependent_movements import SUPPORTING_PREFIXES, dependent_movements, faults_of
from comity._contracts.declaration.record import Declaration, declaration_key, decode_declaration, load_declaration
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import OVERDUE, RECOVERY, Movement, decode_movement, movement_key
from comity._contracts.escort.timeline import JOURNEY, LATE, PLANNED
from comity._contracts.kernel.recall_notes import is_recalled
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.verdict.movement import PLACES, MovementSummary, summarise, summarise_in_state
from comity._contracts.verdict.remark import Severity, verdict_of
from comity._contracts.verdict.table import TOPICS
from comity._ledger.audit.attention import MAX_NOTICES_PER_CATEGORY
from comity._ledger.audit.review import Review, TroubledMovement
from comity._ledger.audit.state import AuditState
from comity._ledger.cbor import encode

_PREFIX = movement_key("")
_DECLARATION_PREFIX = declaration_key("")
# A record without one of these words need not be decoded to know that it is not overdue.
_OVERDUE_WORDS = tuple(map(encode, (LATE, OVERDUE, RECOVERY)))


class RecordObserver(Protocol):
    """Sees each reviewed record once, in no particular order, and only if the audit found no fault."""

    def add_movement(self, record: Movement, summary: MovementSummary, declarations: Sequence[Declaration]) -> None: ...
    def add_declaration(self, record: Declaration, opening: Declaration | None = None) -> None:
        """`opening` is the record as the period found it, if it is older than the period."""


class MovementReviewer:
    """Reviews one period. It decodes only the records that the period concerns, however long the history is."""

    def __init__(self, observer: RecordObserver | None = None) -> None:
        self._observer = observer
        self._maybe_overdue: dict[str, bytes] = {}
        self._overdue: set[str] = set()
        self._changed: set[str] = set()
        self._opening_g = Counter[str]()
        self._opening_declarations: dict[str, bytes] = {}
        self._opening_faults: dict[str, frozenset[Hashable]] = {}  # of the declarations and documents that changed

    def before_period(self, changes: Mapping[str, bytes | None]) -> None:
        for key, raw in changes.items():
            self._overdue.discard(key)
            if key.startswith(_PREFIX) and raw is not None and any(word in raw for word in _OVERDUE_WORDS):
                self._maybe_overdue[key] = raw
            else:
                self._maybe_overdue.pop(key, None)

    def verified(self) -> None:
        self._overdue.update(key for key, raw in self._maybe_overdue.items() if _is_overdue(raw))
        self._maybe_overdue.clear()

    def in_period(self, state: AuditState, changes: Iterable[str]) -> None:
        for key in changes:
            if key.startswith(_PREFIX) and key not in self._changed:
                self._changed.add(key)
                if raw := state.get(key):
                    self._opening_g.update(_loaded_g(summarise(decode_movement(raw))))
            elif key.startswith(SUPPORTING_PREFIXES) and key not in self._opening_faults:
                self._opening_faults[key] = faults_of(state, key)
                if self._observer is not None and key.startswith(_DECLARATION_PREFIX) and (raw := state.get(key)):
                    self._opening_declarations[key] = raw

    def of_period(self, state: AuditState) -> Review:
        self.verified()
        self.in_period(state, self._overdue)
        worsened = [key for key, faults in self._opening_faults.items() if faults_of(state, key) - faults]
        self.in_period(state, [*map(movement_key, dependent_movements(state, worsened))])
        if self._observer is not None:
            for key in self._opening_faults:
                if key.startswith(_DECLARATION_PREFIX) and (raw := state.get(key)):
                    opening_raw = self._opening_declarations.get(key)
                    opening = None if opening_raw is None else decode_declaration(opening_raw)
                    self._observer.add_declaration(decode_declaration(raw), opening)
        return _review(state, filter(None, map(state.get, self._changed)), self._opening_g, self._observer)


def review_all(state: AuditState, observer: RecordObserver | None = None) -> Review:
    def movements() -> Iterator[bytes]:
        for key, raw in state.records():
            if key.startswith(_PREFIX.encode()):
                yield raw
            elif observer is not None and key.startswith(_DECLARATION_PREFIX.encode()):
                observer.add_declaration(decode_declaration(raw))

    return _review(state, movements(), Counter(), observer)


def _review(
    state: AuditState, records: Iterable[bytes], opening_g: Counter[str], observer: RecordObserver | None
) -> Review:
    closing_g = Counter[str]()
    verdicts = Counter[str]()
    unconfirmed = []
    recalled = []

    def troubled() -> Iterator[TroubledMovement]:
        for record in map(decode_movement, records):
            summary = summarise_in_state(record, state)
            if observer is not None:
                declarations = (load_declaration(WorkingSet(state), ucr) for ucr, _ in record.plan.declarations)
                observer.add_movement(record, summary, list(filter(None, declarations)))
            verdicts[verdict_of(summary.remarks)] += 1
            if any(remark.topic == "dismissal" for remark in summary.remarks):
                unconfirmed.append(record.plan.mrn)
            if is_recalled(timeline_of(record).notes, record.plan.mrn):
                recalled.append(record.plan.mrn)
            closing_g.update(_loaded_g(summary))
            if adverse := summary.adverse:
                yield TroubledMovement(record.plan.mrn, summary.vehicle, adverse[0].severity, summary.masses_g, adverse)

    worst = heapq.nsmallest(MAX_NOTICES_PER_CATEGORY, troubled(), key=_rank)
    closing_g.subtract(opening_g)
    balance_g = {place: closing_g[place] for place in PLACES if closing_g[place] and place != PLANNED}
    counts = dict(sorted(verdicts.items(), reverse=True))
    return Review(balance_g, verdicts["no"], worst, counts, sorted(unconfirmed), sorted(recalled))


def _loaded_g(summary: MovementSummary) -> dict[str, int]:
    return summary.masses_g if summary.has_loaded else {}


def _rank(movement: TroubledMovement) -> tuple[int, int, int, str]:
    masses_g = movement.masses_g
    affected_g = sum(masses_g[place] for place in masses_g if TOPICS["goods"].values.get(place) is Severity.CRITICAL)
    return list(Severity).index(Severity(movement.severity)), -affected_g, -sum(masses_g.values()), movement.mrn


def _is_overdue(raw: bytes) -> bool:
    timeline = timeline_of(record := decode_movement(raw))
    return record.state in (OVERDUE, RECOVERY) or (LATE in timeline.flags and timeline.phase in JOURNEY)
