"""Frees the trucks of an export that cannot have the goods of any objection.

### Freeing trucks

After [an objection](docs/reference/verdicts.md#objections), the importing side's connector frees trucks where the
record proves that none of them can have the goods. It does so if it takes any routine step.

| an objection no longer concerns | if |
| --- | --- |
| any truck | the importing side has weighed the whole load, and its trip has ended there with no finding or incident |
| any truck | it was only about samples on documents, and the importing side has found each satisfactory |
| any truck | it is the return of a truck for which the importing side has let the lot go on, with no new bad news |
| a truck | that truck crossed before the goods were first loaded, on this or any earlier trip that left goods at home |

A freeing answers every objection. So the connector closes them only if each has ended, and one that the export no
longer lists has not. Otherwise it frees the trucks up to the last one that no objection concerns, unless an earlier
freeing went further. All other trucks stay in the officers' queue. [The audit](docs/reference/audit.md) lists each
freeing with its signer.

A return brings new bad news if its reason is only in words, or is an inspection or a grave one that the decision did
not have. So does any finding, sample, incident or amendment after the decision.

A load whose seals were exchanged never counts as whole, and one without seals only if the objection's reason was
`document_missing`, `quota` or `trader_request`. The connector leaves an export's documents to officers if one of them
was ever stopped or had findings, or if the export was amended.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from comity._api.connect.routine.ended_causes import (
    has_crossed_whole,
    has_only_cleared_documents,
)
from comity._contracts.declaration import objections
from comity._contracts.declaration.import_decisions import possibly_refuses
from comity._contracts.declaration.objections import Freeing, Objection
from comity._contracts.declaration.record import Declaration
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement, load_movement
from comity._contracts.escort_views.objections import trucks_in_doubt
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.standing.returns import STEPS_HOME, goods_left_ms, loading_ms
from comity._contracts.verdict.objections import handover_ms
from comity._contracts.verdict.table import ORDINARY, TOPICS

_KIND_OF_DECISION = {"handover_refused": objections.TURNED_AWAY, "sent_back": objections.SENT_HOME}
_ORDINARY_REASONS = {code for code, grade in TOPICS["reason"].values.items() if grade is ORDINARY}
# `other` and `inspection` leave the news to a reason in words, which may say anything.
_HARMLESS_REASONS = (_ORDINARY_REASONS - {"other", "inspection"}) | {"document_missing"}
_ENDED = "Routine step: every objection has ended, or was answered for the same truck."
_CLEAR = "Routine step: these trucks cannot have the goods, or were freed of them before."


@dataclass(frozen=True)
class LotJudge:
    """Judges one export. `mrns` has every trip that it was ever on.

    `reason_of` returns the reason code of the statement that cancelled an import, which no record keeps.
    """

    export: Declaration
    mrns: Sequence[str]
    working: WorkingSet
    now_ms: int
    reason_of: Callable[[bytes], str]

    @cached_property
    def _objections(self) -> objections.Objections:
        return objections.load_objections(self.working, self.export.ucr)

    @cached_property
    def _freeing(self) -> Freeing:
        return objections.load_freeing(self.working, self.export.ucr)

    @cached_property
    def _trips(self) -> list[Movement]:
        return [*filter(None, (load_movement(self.working, mrn) for mrn in self.mrns))]

    @cached_property
    def open_causes(self) -> tuple[Objection, ...]:
        """The objections that may still concern a truck. Each has the number that an earlier freeing has answered."""
        return tuple(each for each in self._causes() if not self._freeing.has_closed(each.number))

    def progress(self) -> object:
        """Return a value that stays equal for as long as `freeing` cannot free a further truck."""
        return self._objections.total, self._freeing, self.open_causes

    def freeing(self) -> dict[str, Any] | None:
        """Return the payload of `declaration.free_trucks`, or None if the record proves nothing new."""
        total = self._objections.total
        if not total or self._freeing.has_closed(total) or not objections.can_free_trucks(self.working):
            return None
        if not self.open_causes:
            return {"objections": total, "close": True, "note": _ENDED}
        limit_ms = min(self.now_ms, *map(self._first_doubtful_ms, self.open_causes))
        crossed = sorted((time_ms, each.plan.mrn) for each in self._trips if (time_ms := self._crossed_ms(each)))
        clear = [(time_ms, mrn) for time_ms, mrn in crossed if time_ms < limit_ms]
        waiting = trucks_in_doubt(self.export, self._trips, self.working)
        if {mrn for _, mrn in clear}.isdisjoint(waiting) or clear[-1][0] < self._freeing.handover_ms:
            return None
        return {"objections": total, "handover": clear[-1][1], "note": _CLEAR}

    def _crossed_ms(self, trip: Movement) -> int | None:
        return handover_ms(trip) if trip.timeline and self.export.ucr in dict(trip.plan.declarations) else None

    def _causes(self) -> Iterator[Objection]:
        listed, refused = self._objections.listed, objections.refused_trucks(self.export)
        if len(listed) >= objections.OBJECTIONS_LISTED:
            yield Objection(listed[0].number - 1, objections.EARLIER_RETURN)
        yield from (Objection(self._freeing.last_refusal, objections.REFUSAL, mrn) for mrn in sorted(refused))
        for objection in (each for each in listed if not self._freeing.has_closed(each.number)):
            trip = load_movement(self.working, objection.mrn) if objection.mrn else None
            if objection.kind == objections.DOCUMENT:
                if not has_only_cleared_documents(self.export, self.mrns, self.working, self.now_ms):
                    yield objection
            elif trip is None:
                yield objection
            elif not has_crossed_whole(trip, objection.reason_code):
                yield objection._replace(number=self._answered_number(objection, trip))

    def _answered_number(self, objection: Objection, trip: Movement) -> int:
        """Return the number of the decision that made a truck return, if the objection only records that return."""
        timeline, mrn = timeline_of(trip), objection.mrn
        steps = [each for each in timeline.steps if each.what in STEPS_HOME]
        *earlier, last = (each for each in self._objections.listed if each.mrn == mrn)
        is_return = objection == last and bool(steps) and steps[-1].what == "returned"
        if not is_return or timeline.rulings or any(each.void for each in timeline.steps):
            return objection.number
        refusals = [
            each for each in self.export.all_imports if possibly_refuses(each) and mrn in (each.movements or ())
        ]
        if len(steps) == 1 and refusals:  # its import was refused before it could cross
            decision, decided_ms = self._freeing.last_refusal, min(each.since_ms for each in refusals)
        elif earlier and len(steps) > 1 and _KIND_OF_DECISION.get(steps[-2].what) == earlier[-1].kind:
            decision, decided_ms = earlier[-1].number, steps[-2].recorded_ms
        else:
            return objection.number
        notes = (each for each in timeline.notes if each.result == "findings" or each.status)
        news_ms = [each.recorded_ms for each in notes] + [each.recorded_ms for each in timeline.findings]
        news_ms += [each.time_ms for each in trip.incidents] + [each.recorded_ms for each in timeline.amendments]
        decided = [each.reason_code for each in earlier] + [self.reason_of(each.since_statement) for each in refusals]
        known_reasons = _HARMLESS_REASONS.union(decided) - {"", "other"}
        is_repeated = objection.reason_code in known_reasons and max(news_ms, default=0) <= decided_ms
        return decision if is_repeated else objection.number

    def _first_doubtful_ms(self, cause: Objection) -> int:
        """Return the earliest handover of a truck that may have these goods, and that no freeing has answered for."""
        freeing = self._freeing
        answered_ms = freeing.handover_ms + 1 if freeing.signer_for(cause.number, 0) else 0
        if cause.kind == objections.DOCUMENT:
            stored = ((each, timeline_of(each).supplement.additions.objections) for each in self._trips)
            seen = (trip for trip, own in stored if any(ucr == self.export.ucr and n >= cause.number for ucr, n in own))
            return max(answered_ms, min((handover_ms(each) or 0 for each in seen), default=0))
        trip = load_movement(self.working, cause.mrn) if cause.mrn else None
        if trip is None:
            return answered_ms
        # The truck may have loaded what any other trip has left at home.
        sources = (each for each in self._trips if goods_left_ms(each, self.export.ucr, self.working) is not None)
        return max(answered_ms, min(map(loading_ms, (trip, *sources))))
