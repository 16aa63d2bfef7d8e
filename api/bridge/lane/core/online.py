"""Judges the waiting vehicle by the ledger: finds its record, signs what is due, and asks for the proof."""

from collections.abc import Collection, Sequence
from typing import Final

from comity._api.bridge.alerts import Halt, Reason
from comity._api.bridge.lane.core import notices
from comity._api.bridge.lane.core.attribution import needs_plates_in_use
from comity._api.bridge.lane.core.context import LaneContext
from comity._api.bridge.lane.core.decisions import Case, Decision, not_ready
from comity._api.bridge.lane.core.events import Action, FetchProof, Found, Identifier, LookUp, Poll, Sign
from comity._api.bridge.lane.core.holds import halt_by_officer
from comity._api.bridge.lane.core.identification import (
    has_ticket,
    identifiers_read,
    is_expected,
    plates_of,
    stood_in_for,
)
from comity._api.bridge.lane.core.matching import NOTHING_READ, choose, identifiers_to_look_up
from comity._api.bridge.lane.core.movement_status import open_findings
from comity._api.bridge.lane.core.state import Notice
from comity._api.bridge.lane.core.suspicion_table import Suspicion
from comity._api.bridge.lane.core.visit import Visit
from comity._api.protocol.lanes import READING
from comity._contracts.view_types.movement import MovementView

# Retry a refused statement after this time, since an officer may have fixed the cause.
REFUSAL_RETRY_S: Final = 60.0
_PLATES_VALID_S: Final = 30.0


def _needs_completion(visit: Visit) -> bool:
    """Return whether a partial plate or a new tag was read, which only the plates in use can explain."""
    is_partial = any("/" not in reading.reported for reading in visit.plates)
    return is_partial or any(tag not in visit.identity.tagged for tag in visit.seen.tags)


def _is_settled(visit: Visit, identifiers: Sequence[Identifier]) -> bool:
    """Return whether all that was read is the movement's, so that no other record matters."""
    read = {text for kind, text in identifiers if kind != "participant"}
    return bool(read) and read.issubset(visit.identity.names) and not visit.gap_ms and not visit.stop.why


def _lets_out(decision: Decision) -> bool:
    return decision is Action.OPEN_BARRIER or (isinstance(decision, Sign) and decision.event == "offer")


class OnlineJudge:
    """Each answer is judged with all that was read meanwhile, so that no decision rests on an earlier moment."""

    def __init__(self, lane: LaneContext) -> None:
        self._lane = lane
        self.poll = Poll()
        self.plates_ms = 0  # when the plates in use were last asked for
        # The visit and the identifiers of the last look-up. None if a record may have changed since.
        self.asked: tuple[str, tuple[Identifier, ...]] | None = None

    def _has_old_plates(self, visit: Visit) -> bool:
        lane = self._lane
        return self.plates_ms < visit.began_ms <= lane.now_ms or lane.has_lasted(self.plates_ms, _PLATES_VALID_S)

    def look_up(self, visit: Visit) -> Decision:
        lane = self._lane
        if not visit.shows_vehicle:
            return NOTHING_READ
        if self._has_old_plates(visit) and (visit.gap_ms or _needs_completion(visit)):
            return Action.FETCH_PLATES
        identifiers = identifiers_to_look_up(lane, visit)
        self.asked = (visit.name, identifiers)
        return LookUp(visit.movement, () if _is_settled(visit, identifiers) else identifiers)

    def _is_outdated(self, visit: Visit) -> bool:
        return self.asked != (visit.name, identifiers_to_look_up(self._lane, visit))

    def _needs_plates(self, visit: Visit, views: Sequence[MovementView]) -> bool:
        """Return whether it matters which other trucks are under way."""
        state = self._lane.state
        received: list[Notice | Suspicion] = [*state.notices, *state.suspicions]
        names = [
            *(each.subject for each in received),
            *(name for hold in state.holds.values() for name in hold.names),
        ]
        if any(each.heard_during for each in received):
            return True
        own = {READING + plate for view in views for plate in plates_of(view)}
        if any(name.startswith(READING) and name not in own and visit.concerns(name) for name in names):
            return True
        return (
            any(needs_plates_in_use(self._lane.rules, visit, view) for view in views) if views else bool(visit.plates)
        )

    def take_records(self, visit: Visit, found: Found) -> Decision:
        lane = self._lane
        if self._is_outdated(visit):
            return None
        if self._may_be_planned_anew(visit, found):
            return LookUp(visit.movement, identifiers_to_look_up(lane, visit))
        if self._has_old_plates(visit) and self._needs_plates(visit, found.views):
            return Action.FETCH_PLATES
        view = choose(lane, found.views)
        if visit is not lane.state.waiting:
            return None
        if view is None:
            view = Halt(Reason.NO_MOVEMENT, visit.seen.vehicle) if identifiers_read(visit) else NOTHING_READ
        decision = view if isinstance(view, Halt) else self._decide(visit, view, found.suspended)
        is_in_doubt = isinstance(view, Halt) and view.why == Reason.AMBIGUOUS
        if not is_in_doubt and (halt := halt_by_officer(lane, visit)):
            return halt
        return self._next_effect(visit, decision)

    def _may_be_planned_anew(self, visit: Visit, found: Found) -> bool:
        lane = self._lane
        is_current = any(is_expected(lane.rules, view) or has_ticket(view, visit.ticket) for view in found.views)
        return not found.request.identifiers and not is_current

    def _next_effect(self, visit: Visit, decision: Decision) -> Decision:
        """Nothing is signed twice, and nothing opens without a proof or while the outbox is stuck."""
        if isinstance(decision, Sign):
            return self._unless_signed(visit, decision)
        if self.poll.send_error and not self.poll.is_too_early:
            return Halt(Reason.NO_ANSWER, self.poll.send_error)
        return FetchProof(visit.movement) if decision is Action.OPEN_BARRIER else decision

    def _decide(self, visit: Visit, view: MovementView, suspended: Collection[str]) -> Decision:
        lane = self._lane
        findings = ", ".join(open_findings(view))
        has_backlog = lane.has_backlog(visit.movement)
        if findings or not has_backlog:
            lane.state.remember(visit.movement, findings=findings)
        if halt := self._not_ready(visit, view):
            return Halt(Reason.FINDING, findings) if findings else halt
        if has_backlog:
            return None  # the record does not show yet what the contract makes of it
        decision = Case(lane, visit, view).decide()
        # The contract checks the recognition only at the entry, where the truck would stand between the gates.
        if _lets_out(decision) and visit.movement in suspended:
            return Halt(Reason.OTHER_STATE, "the recognition of a declaration is suspended or withdrawn")
        return decision

    def _unless_signed(self, visit: Visit, statement: Sign) -> Decision:
        signing = visit.signing
        is_paused = signing.refused and not self._lane.has_lasted(signing.refused_ms, REFUSAL_RETRY_S)
        if is_paused and statement.event == signing.refused_event:
            return Halt(Reason.REFUSED, signing.refused)
        return statement

    def _not_ready(self, visit: Visit, view: MovementView) -> Halt | None:
        lane = self._lane
        systems = stood_in_for(lane.terminal, view, lane.now_ms, notices.refused_since_ms(lane, visit))
        return not_ready(lane, visit, systems)

    def take_proof(self, visit: Visit, view: MovementView | None) -> Decision:
        lane = self._lane
        if not view or self._is_outdated(visit) or visit.gap_ms:
            return None
        if halt := halt_by_officer(lane, visit) or self._not_ready(visit, view):
            return halt
        return Action.OPEN_BARRIER if Case(lane, visit, view).may_open() else None
