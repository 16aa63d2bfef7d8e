"""The lane as a state machine: an event changes the state, and gives the effects that may follow once that is saved.

## When the barrier opens

The barrier opens once, when a proof that both authorities have cosigned shows
[a clearance](docs/reference/readings.md#clearances) for this lane. Install a barrier that closes by itself behind each
truck.

| the barrier stays shut if | until |
| --- | --- |
| the movement has a finding | an officer answers it. An outage does not lift it |
| the lane has [an open alarm](docs/reference/holds.md#an-open-alarm) | an officer closes it |
| [another system](#other-systems) has refused the truck, or not approved it | it answers `yes` |
| [a hold](docs/reference/holds.md) or `comity bridge stop` names the truck | that is lifted. It also applies offline |
| its gateways are [behind the log](docs/reference/holds.md#a-gateway-that-is-behind) | one has caught up |
| the ledger has rejected the lane's statement | a retry succeeds, on a new reading or after 60 seconds |
| the lane's hardware token is unavailable | the token is back |
| the ledger lacks the previous release's contract versions | registrars [activate them](docs/guides/upgrade.md) |

If the ledger's contract versions are too old for a lane, it signs nothing, even in an outage, and says so in the
officers' queue. It still obeys holds, and sends what it had signed before. A lane that has never reached the ledger
does not know its versions, and [decides by passes](#offline).

A stopped truck is on [the lanes' screen](docs/guides/officer.md#settle-a-stopped-truck) at once, and in the work queue
after `patience_s` (90) seconds. Officers are also called if a truck still stands there `patience_s` after its barrier
opened, or 10 seconds after a command that the barrier did not confirm.

If the importing side suspends or withdraws its recognition of the goods, the exit lane learns that within about 10
seconds. It then stays shut until the goods are recognised again, or the declaration is taken off the movement.

Sometimes a border lane signs for a truck that then does not pass. The lane
[reports that to the ledger](docs/reference/border-rules.md#a-barrier-that-stayed-shut) once an officer has stopped the
truck, or the truck has been out of the lane for `patience_s`.
"""

from collections import Counter
from typing import Final, cast

from comity._api.bridge.alerts import Halt, LaneAlert, Reason
from comity._api.bridge.lane.core import alarm_closing, alarms, aside, notices, offline, reports, suspicions
from comity._api.bridge.lane.core.context import LaneContext
from comity._api.bridge.lane.core.decisions import Decision
from comity._api.bridge.lane.core.device_clocks import DeviceClocks
from comity._api.bridge.lane.core.director import Director
from comity._api.bridge.lane.core.events import (
    Action,
    Commanded,
    Failed,
    Found,
    LaneEffect,
    LaneEvent,
    Local,
    LookUp,
    OfficersOrder,
    Outage,
    Passes,
    PassRenewed,
    PlatesInUse,
    Poll,
    Proven,
    Queued,
    ReadPasses,
    Refused,
    SideHolds,
    Sign,
    Signal,
    Signed,
    Versions,
)
from comity._api.bridge.lane.core.holds import halt_by_officer, take_holds
from comity._api.bridge.lane.core.matching import identifiers_to_look_up
from comity._api.bridge.lane.core.movement_status import READ
from comity._api.bridge.lane.core.online import OnlineJudge
from comity._api.bridge.lane.core.readings import ALARM, INTACT, DeviceReading
from comity._api.bridge.lane.core.rules import LaneRules
from comity._api.bridge.lane.core.state import AsideTruck, LaneState, Notice, Opening
from comity._api.bridge.lane.core.suspicion_table import Suspicion
from comity._api.bridge.lane.core.tracker import VisitTracker
from comity._api.bridge.lane.core.visit import Signing, Visit, has_lasted
from comity._api.bridge.lane.core.visit_table import Event

# How long the ledger must be unreachable before the crossing pass decides.
OFFLINE_AFTER_S: Final = 5.0
# How long an outage detected for one vehicle also applies to the next.
OUTAGE_VALID_S: Final = 120.0
# Signing, finality and the proof may take this long together, however short `patience_s` is.
_STALLED_S: Final = 30.0
_TRIGGER_INTERVAL_S: Final = 5.0
_IGNORED_LOG_INTERVAL_S: Final = 60.0


class LaneCore:
    """`halt` is why the waiting vehicle could not go on when it was last judged."""

    def __init__(
        self, rules: LaneRules, terminal: str, state: LaneState, now_ms: int, *, has_side_exit: bool = False
    ) -> None:
        self.state = state
        self.tracker = VisitTracker(rules, terminal, state, now_ms)
        self.lane = LaneContext(rules, terminal, state, self.tracker, now_ms)
        self.director = Director(self.lane, has_side_exit=has_side_exit)
        self.halt: Halt | None = None
        self.ignored: Counter[str] = Counter()  # the messages of each device that were old, or of a departing vehicle
        self._ignored_ms: dict[str, int] = {}
        self._online = OnlineJudge(self.lane)
        self._clocks = DeviceClocks(state.clocks)
        # The vehicle may drive off before a barrier confirms its command, so these wait for the answer.
        self._deferred: list[DeviceReading | Signal] = []
        self._barrier_error = self._outage_error = self._logged_refusal = ""
        self._started_ms = now_ms
        self._offline_since_ms = self._last_offline_ms = self._triggered_ms = 0
        # The last time that the lane was empty, open, signing, or blocked for a known reason.
        self.accounted_ms = now_ms
        self._waited_ms: dict[tuple[str, int], int] = {}  # when each pending visit was last in the lane
        state.ticket = state.ticket or now_ms + 1
        if state.waiting is not None:
            state.waiting.sign_afresh()
        if state.is_opening:
            self._finish_opening(Commanded("interrupted"))
        self.tracker.restart()

    @property
    def _is_commanding(self) -> bool:
        return self.state.is_opening or self.director.diverting is not None

    def handle(self, event: LaneEvent, now_ms: int) -> list[LaneEffect]:
        lane = self.lane
        lane.now_ms = now_ms
        if not self._is_commanding:
            self.tracker.tick(now_ms)
        self._dispatch(event)
        for visit, cause in self.tracker.ended:
            notices.hand_over(lane, visit)
            if visit.plates or visit.counted_g:
                where = "weighbridge" if cause is Event.SCALE_EMPTY else "lane"
                who = visit.vehicle or "a vehicle"
                lane.log(f"{who} has left the {where}; the barrier was not opened for it by this bridge")
        self.tracker.ended.clear()
        self.director.follow()
        effects = lane.effects
        lane.effects = []
        return effects

    def alerts(self) -> dict[str, LaneAlert]:
        """Return what the officers' queue should show of this lane now."""
        alerts = self.director.alerts() | alarms.alerts(self.lane)
        if unrecorded := reports.alert(self.lane):
            alerts[unrecorded.why] = unrecorded
        if refusal := self.state.ledger_refusal:
            alerts[Reason.OUTDATED_LEDGER] = LaneAlert(self._started_ms, Reason.OUTDATED_LEDGER, refusal, "", ())
        return alerts

    def _dispatch(self, event: LaneEvent) -> None:
        lane = self.lane
        state = self.state
        match event:
            case DeviceReading():
                self._take_reading(event)
            case Local():
                lane.local = event
            case Signal.TICK:
                self._tick()
            case Signal.SCALE_LOST:
                self._track(event)
            case Signal.REPORT_NOTICES:
                reports.report_due(lane)
            case Signal.REVIEW_ASIDE:
                aside.look_up(lane)
            case Signal.REPLACED:
                alarms.note_replacement(lane)
            case Found(LookUp(about=Notice() | Suspicion() as news)):
                self._take_records_of(news, event)
            case Found(LookUp(about=AsideTruck() as truck), views):
                aside.review(lane, truck, views)
            case PlatesInUse():
                lane.in_use = event
                self._online.plates_ms = lane.now_ms
            case Versions():
                self._take_versions(event)
            case OfficersOrder():
                self.director.obey(event)
            case SideHolds():
                alarm_closing.report_further_trips(lane, event)
                take_holds(lane, event)
            case PassRenewed(movement):
                state.remember(movement, readings=(), opened_ticket=0)
            case Queued(opening):
                state.openings.remove(opening)
            case Signed(request, statement):
                self._take_signed(request, statement)
            case Commanded():
                self._take_commanded(event)
            case _:
                self._advance(event)

    def _take_versions(self, versions: Versions) -> None:
        state = self.state
        if versions.refusal and versions.refusal != self._logged_refusal:
            self.lane.log(f"the lane signs nothing and stays shut: {versions.refusal}")
        elif state.ledger_refusal and not versions.refusal:
            self.lane.log("the ledger now has the contract versions that the lane needs")
        state.ledger_refusal = self._logged_refusal = versions.refusal
        state.escort_version = versions.escort

    def _take_records_of(self, news: Notice | Suspicion, found: Found) -> None:
        reports.take_records(self.lane, news, found)
        if not reports.is_kept(self.lane, news):  # an older answer may lack the finding that has replaced it
            self._online.asked = None

    # ---- readings and time

    def _take_reading(self, read: DeviceReading) -> None:
        lane = self.lane
        is_old = self._is_old(read)
        self._keep_broken_seals(read)
        if is_old or read.is_departing:
            self._count_ignored(read.device, "is stored or late" if is_old else "is of a departing vehicle")
        if read.answer:
            notices.take_answer(lane, read, is_old=is_old)
            if read.answer == ALARM and self.state.waiting is not None and self.state.waiting.movement:
                self._online.asked = None  # the truck must be matched with it before a proof counts
        elif not is_old:
            self._track(read)

    def _is_old(self, read: DeviceReading) -> bool:
        if read.is_stored or read.time_ms is None:
            return read.is_stored
        return self._clocks.is_late(read.device, read.time_ms, self.lane.now_ms)

    def _keep_broken_seals(self, read: DeviceReading) -> None:
        visit = self.state.waiting
        for seal, what in read.seen.seals.items():
            if what != INTACT:
                notices.add(self.lane, Notice("seal", seal, what))
                if visit is not None and self.lane.concerns(seal, visit) and visit.seen.seals.get(seal) != what:
                    self._online.asked = None

    def _count_ignored(self, device: str, why: str) -> None:
        self.ignored[device] += 1
        if self.lane.has_lasted(self._ignored_ms.get(device, 0), _IGNORED_LOG_INTERVAL_S):
            self._ignored_ms[device] = self.lane.now_ms
            self.lane.log(f"{device}: a message {why}, so only an alarm, a broken seal or a no with a plate counts")

    def _track(self, event: DeviceReading | Signal) -> None:
        if self._is_commanding:
            self._deferred.append(event)
        elif isinstance(event, DeviceReading):
            self.tracker.take(event)
        else:
            self.tracker.lose_scale()

    def _tick(self) -> None:
        lane = self.lane
        lane.effects += [opening for opening in self.state.openings if opening not in lane.effects]
        notices.expire(lane)
        suspicions.expire(lane)
        if not self._is_commanding:
            self.tracker.review_gap(lane.in_use.plates)
        self._report_kept_back()
        self.halt = None
        if self.state.waiting is None:
            self.accounted_ms = lane.now_ms
        if self._needs_reading() and lane.has_lasted(self._triggered_ms, _TRIGGER_INTERVAL_S):
            self._triggered_ms = lane.now_ms
            lane.effects.append(Action.TRIGGER)

    def _needs_reading(self) -> bool:
        """Return whether a vehicle stands in the lane, and the cameras have yet to show which it is."""
        front = self.tracker.front
        is_moving = self.tracker.sensors.load_g and self.tracker.sensors.stable is None
        if front is None or is_moving:
            return False
        is_unread = front.is_sensed and not front.movement and (not front.seen.vehicle or front.arrival != "seen")
        return bool(front.gap_ms) or is_unread

    def _report_kept_back(self) -> None:
        """Report the visits that ended behind a shut barrier. The contract decides whether the record is wrong."""
        lane = self.lane
        visit = self.state.waiting
        self._waited_ms = {pending: self._waited_ms.get(pending, lane.now_ms) for pending in self.state.pending}
        for mrn, ticket in self.state.pending:
            away = [truck for truck in self.state.aside if truck.movement == mrn and not aside.is_overdue(lane, truck)]
            if visit is not None and (visit.movement, visit.ticket) == (mrn, ticket):
                self._waited_ms[mrn, ticket] = lane.now_ms
                is_over = halt_by_officer(lane, visit) is not None
            elif away and halt_by_officer(lane, away[0].visit) is None:
                is_over = False
            else:  # it may only have backed off the scale
                is_over = lane.has_lasted(self._waited_ms[mrn, ticket], lane.rules.patience_s)
            # While its statements wait for the link, the truck may still cross on its pass.
            if is_over and lane.rules.border_step and not (lane.has_backlog(mrn) or self.state.ledger_refusal):
                about = {"step": lane.rules.border_step, "ticket": ticket, "opened": False, "kept_back": True}
                lane.effects.append(Sign(READ, mrn, {"passage": about}))

    # ---- the waiting vehicle

    def _advance(self, event: LaneEvent) -> None:
        if isinstance(event, Failed) and self._is_commanding:
            self._take_commanded(Commanded(None))
        if (visit := self.state.waiting) is not None:
            visit.ticket = visit.ticket or self.state.ticket
            self._act(self._judge(visit, event))

    def _judge(self, visit: Visit, event: LaneEvent) -> Decision:
        lane = self.lane
        match event:
            case Refused(step, outcome):
                marks = visit.signing.marks_before
                visit.signing = Signing(visit.signing.movement, marks, marks, outcome, step, lane.now_ms)
            case Failed(halt):
                return halt
            case _ if self.state.ledger_refusal:
                return Halt(Reason.OUTDATED_LEDGER, self.state.ledger_refusal)
            case Poll():
                self._online.poll = event
                return self._online.look_up(visit)
            case Signal.LOOK_UP_AGAIN:
                return self._online.look_up(visit)
            case Found():
                lane.is_offline = False
                return self._online.take_records(visit, event)
            case Proven(view):
                return self._online.take_proof(visit, view)
            case Outage():
                return self._judge_outage(visit, event)
            case Passes(known, shown_fault):
                if known is None:
                    return offline.decide_on_shown_pass(lane, visit, event, self._outage_error)
                return offline.decide(lane, visit, known, shown_fault)
        return None

    def _judge_outage(self, visit: Visit, outage: Outage) -> Decision:
        lane = self.lane
        if not lane.is_offline or has_lasted(self._last_offline_ms, outage.asked_ms, OUTAGE_VALID_S):
            self._offline_since_ms = outage.asked_ms
        lane.is_offline = True
        self._last_offline_ms = lane.now_ms
        self._outage_error = outage.error
        if lane.now_ms - self._offline_since_ms < OFFLINE_AFTER_S * 1000:
            return None
        if not lane.rules.opens_offline:
            return Halt(Reason.NO_ANSWER, outage.error)
        lane.in_use = outage.stored
        self._online.plates_ms = 0
        return ReadPasses(visit, identifiers_to_look_up(lane, visit))

    def _act(self, decision: Decision) -> None:
        lane = self.lane
        visit = cast(Visit, self.state.waiting)
        if isinstance(decision, Halt):
            self.halt = decision
            self.accounted_ms = lane.now_ms
            self.director.note_halt(visit, decision)
        elif decision is not None:
            self.state.is_opening = decision is Action.OPEN_BARRIER
            lane.effects.append(decision)
        elif lane.now_ms - max(self.accounted_ms, visit.began_ms) >= _STALLED_S * 1000:
            # Each step may expect progress that does not come: for example, a statement that never becomes final.
            self.director.note_halt(visit, Halt(Reason.NO_ANSWER, "the movement's record is not final"))
        for statement in (effect for effect in lane.effects if isinstance(effect, Sign)):
            visit.signing.movement = statement.movement
            if "opened" not in statement.passage:  # a mere reading can obtain the clearance too
                lane.expect_passage(visit)

    def _take_signed(self, request: Sign, statement: bytes) -> None:
        state = self.state
        visit = state.waiting
        about = request.passage
        if request.notice is not None:
            reports.note_signed(self.lane, request.notice)
        elif "kept_back" in about:
            state.pending.remove((request.movement, cast(int, about["ticket"])))
            self.lane.log(f"{request.movement}: reporting that the barrier stayed shut")
        elif about.get("opened") is False:
            state.remember(request.movement, readings=(*state.memory_of(request.movement).readings, statement))
        if request.notice is not None or visit is None or visit.movement != request.movement:
            return
        visit.signing.marks_before = visit.signing.marks
        visit.signing.marks += request.marks
        self.accounted_ms = self.lane.now_ms
        if about.get("opened"):
            state.withheld = Opening(request.movement, visit.ticket, statement)
            self._act(Action.OPEN_BARRIER)

    # ---- barriers

    def _take_commanded(self, answer: Commanded) -> None:
        self.tracker.now_ms = self.lane.now_ms
        visit = cast(Visit, self.state.waiting)
        has_failed = self.state.is_opening and answer.outcome is None and answer.error
        if self.state.is_opening:
            self._finish_opening(answer)
        else:
            self.director.finish_diverting(answer)
        while self._deferred:
            self._track(self._deferred.pop(0))
        if has_failed and visit is self.state.waiting:
            self._act(Halt(Reason.BARRIER, answer.error))

    def _finish_opening(self, answer: Commanded) -> None:
        lane = self.lane
        state = self.state
        visit = cast(Visit, state.waiting)
        withheld = state.withheld
        state.is_opening = False
        state.withheld = None
        if answer.outcome is None:
            if answer.error not in ("", self._barrier_error):
                lane.log(f"the barrier does not open: {answer.error}")
            self._barrier_error = answer.error
            if withheld is not None and answer.error:
                offline.report_shut(lane, visit, "barrier")
            return
        self._barrier_error = ""
        self.tracker.release(answer.outcome)
        self.director.note_opening(visit)
        notices.spend_approvals(lane, visit)
        notices.hand_over(lane, visit)
        state.ticket = max(state.ticket + 1, lane.now_ms)
        state.pending = [pending for pending in state.pending if pending[0] != visit.movement]
        if lane.rules.border_step and lane.rules.opens_offline:
            state.remember(visit.movement, opened_ticket=visit.ticket)
        if withheld is not None:
            state.openings.append(withheld)
            lane.effects.append(withheld)
        took_s = (lane.now_ms - visit.began_ms) / 1000
        what = "opened" if answer.outcome == "opened" else "may have opened"
        how = "; offline, on its pass" if lane.is_offline else ""
        how += "; unconfirmed by the barrier" if lane.rules.unconfirmed_barrier else ""
        lane.log(f"{visit.vehicle}: {what} after {took_s:.1f} s; movement {visit.movement}{how}")
