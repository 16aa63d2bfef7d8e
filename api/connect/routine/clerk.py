"""Signs and sends routine steps, one at a time, so that each is judged by the state that the last one left."""

import json
import logging
import time
from collections.abc import Callable
from contextlib import suppress
from http import HTTPStatus
from typing import Any

from comity._api.client.errors import ClientError, ProblemError, RejectedStatement
from comity._api.client.receipt import Receipt
from comity._api.client.sender.commands import send_in_order
from comity._api.connect.config import Routine
from comity._api.connect.errors import BadMessageError, NotDueError, NotRoutineError
from comity._api.connect.followers.agenda import Agenda
from comity._api.connect.followers.records import Intent, Records
from comity._api.connect.followers.trip_index import TripIndex
from comity._api.connect.inputs.signing import Signer
from comity._api.connect.routine.decision import RoutineJudge
from comity._api.connect.routine.failures import FailedRecordError, RecordFailures, check_independent
from comity._api.connect.routine.freeing import LotJudge
from comity._api.connect.routine.referrals import referral_of
from comity._api.connect.routine.sampling import is_kept_back, is_selected_and_unstarted
from comity._api.connect.routine.unplanned import explained, reasons_within
from comity._api.connect.session import Session
from comity._api.connect.store import Store
from comity._api.protocol.lanes import CUSTOMS_HOLD
from comity._api.protocol.routine import MAX_RECORDS_LEFT_TO_OFFICERS, MAX_ROUTINE_REPORT_BYTES
from comity._contracts.declaration.objections import FREE_TRUCKS
from comity._contracts.declaration.record import Declaration
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement, decode_movement
from comity._contracts.escort.timeline import PLANNED
from comity._contracts.escort.trip_request import Trip
from comity._contracts.kernel.working_set import WorkingSet
from comity._ledger.statement import Statement

_REVIEW_S = 10.0
# Rejections use up the signer's allowance, and a statement that is committed needs no repeat.
_RESEND_S = 60.0

_log = logging.getLogger("comity.api.connect._routine.clerk")


class RoutineClerk:
    """`catch_up` waits until the log has been read past an index. `may_take` can leave a record alone for now."""

    def __init__(
        self,
        routine: Routine,
        session: Session,
        store: Store,
        catch_up: Callable[[int], None],
        may_take: Callable[[Any], bool] = lambda _: True,
    ) -> None:
        self._routine = routine
        self._session = session
        self._store = store
        self._catch_up = catch_up
        self._may_take = may_take
        self._agenda = Agenda(store)
        self._records = Records(store, session.me, session.ledger.genesis_sha256, is_complete=True)
        self._signer = Signer(session.ledger, self._records, session.secrets.key)
        self._watched: set[str] = set()
        self._failures = RecordFailures()
        self._unreadable: dict[str, bytes] = {}  # the trips and requests that the judge has to do without
        self._sent_s: dict[str, float] = {}
        self._sent_freeings: dict[str, bytes] = {}
        self._to_review: set[str] = set()
        self._review_at_s = 0.0
        self._left: set[str] = set()  # the records that need an officer
        self._unplanned: dict[str, dict[str, str]] = {}  # why each request waits
        self._judged_lots: dict[str, object] = {}  # judging reads all trucks, so it is not repeated in vain
        self._reported: set[str] | None = None
        # What officers did before this connector first ran was not left to them by it.
        self._since_ms = store.meta("routine_since_ms", int(time.time() * 1000))
        store.set_meta("routine_since_ms", self._since_ms)
        self._agenda.rebuild()
        self._trips = TripIndex(store)
        if not store.meta("has_trip_index"):
            self._index_earlier_starts()

    def _index_earlier_starts(self) -> None:
        """An earlier release may have read these movements."""
        with self._store.transaction():
            for (key,) in self._store.rows("SELECT key FROM state WHERE key > 'escort/' AND key < 'escort0'"):
                with suppress(FailedRecordError), self._failures.for_one_record(key):
                    self._trips.add(decode_movement(self._store.get(key) or b""))
            self._store.set_meta("has_trip_index", 1)

    def close(self) -> None:
        """Nothing stays open."""

    def step(self) -> bool:
        now_s = time.monotonic()
        self._records.consulted.clear()
        self._sent_s = {key: sent_s for key, sent_s in self._sent_s.items() if now_s < sent_s + _RESEND_S}
        # The follower waits meanwhile, so no change is overwritten by a verdict on the record before it.
        with self._store.transaction():
            reasons = self._agenda.reasons()
            if now_s >= self._review_at_s:  # an obstacle can end by a change of another record
                self._to_review = {*reasons, *self._watched}
                self._review_at_s = now_s + _REVIEW_S
                self._reported = None
            self._left.intersection_update(reasons)
            self._unplanned = {key: reason for key, reason in self._unplanned.items() if key in reasons}
            due = sorted(self._to_review | {key for key, reason in reasons.items() if not reason})
            found = self._first_freeing() or (self._first_step(due) if due else None) or self._first_referral()
        if found is not None:
            self._send(*found)
        if self._left != self._reported:
            self._report()
        return found is not None

    def _report(self) -> None:
        """Tell the gateway what officers need not see. Without a report, their queue shows everything."""
        self._reported = set(self._left)
        if len(self._left) > MAX_RECORDS_LEFT_TO_OFFICERS:
            return
        client = self._session.ledger.client
        steps = list(self._routine.rules)
        left = sorted(self._left)
        room_bytes = MAX_ROUTINE_REPORT_BYTES - len(json.dumps({"steps": steps, "left": left, "unplanned": {}}))
        with suppress(ClientError):
            client._report_routine(steps, left, unplanned=reasons_within(self._unplanned, room_bytes))

    def _note_reason(self, key: str, record: object, error: Exception) -> None:
        if isinstance(record, Trip):
            error = explained(error)
            if self._unplanned.get(key) != error.reason:
                self._reported = None
            self._unplanned[key] = error.reason
        self._agenda.put(key, str(error))

    def _leave_to_officers(self, key: str, record: object, error: Exception) -> None:
        self._to_review.discard(key)
        self._note_reason(key, record, error)
        self._left.add(key)

    def _read(self, keys: list[str]) -> tuple[dict[str, Any], RoutineJudge]:
        """Return the readable ones of these and the watched records, and a judge who knows them."""
        now_ms = int(time.time() * 1000)
        records: dict[str, Any] = {}
        selected: dict[str, Movement] = {}
        kept_back: dict[str, Movement] = {}
        unstarted: dict[str, Movement] = {}
        self._unreadable = {}
        for key in dict.fromkeys((*keys, *self._watched)):
            try:
                with self._failures.for_one_record(key):
                    record = self._records.get(key)
                    if isinstance(record, Movement):
                        if is_selected_and_unstarted(self._routine, record, now_ms):
                            selected[key] = record
                        if is_kept_back(record, now_ms):
                            kept_back[key] = record
                        if timeline_of(record).phase == PLANNED:
                            unstarted[key] = record
                    records[key] = record
            except FailedRecordError as error:
                self._leave_to_officers(key, None, error)
                if not key.startswith("declaration/"):  # a step that needs a declaration reads it itself
                    self._unreadable[key] = self._store.get(key) or b""
        vehicles = {movement.vehicle for movement in unstarted.values()}
        requests = {key: trip for key, trip in records.items() if isinstance(trip, Trip) and trip.vehicle in vehicles}
        self._watched = {*selected, *kept_back, *unstarted, *requests, *self._unreadable}
        countries = {each.name: each.country for each in self._session.ledger.genesis.authorities}
        authority = self._session.me.authority
        own = [each for each in selected.values() if each.plan.departure == authority]
        judge = RoutineJudge(
            self._routine,
            authority,
            countries,
            self._store,
            now_ms,
            own,
            [*kept_back.values()],
            [*unstarted.values()],
            [*requests.values()],
            self._session.me.id,
            self._trips.last_start,
        )
        return records, judge

    def _first_step(self, keys: list[str]) -> tuple[str, Statement] | None:
        records, judge = self._read(keys)
        for key in sorted(records.keys() & keys, key=lambda each: (records[each].since_ms, each)):
            self._to_review.discard(key)
            try:
                with self._failures.for_one_record(key):
                    if statement := self._review(judge, key, records[key]):
                        return key, statement
            except FailedRecordError as error:
                self._leave_to_officers(key, records[key], error)
        return None

    def _review(self, judge: RoutineJudge, key: str, record: Any) -> Statement | None:
        """Return a record's routine step, or note why it has none."""
        try:
            statement = self._statement(judge, key, record)
        except (NotRoutineError, BadMessageError) as error:
            self._leave_to_officers(key, record, error)
            if isinstance(error, NotDueError) and not judge.is_late(record):
                self._left.discard(key)
            return None
        if statement and self._unplanned.pop(key, None):
            self._reported = None
        return statement

    def _statement(self, judge: RoutineJudge, key: str, record: Any) -> Statement | None:
        intent = judge.next_step(key, record)
        if intent is None:
            self._agenda.drop(key)
            self._left.discard(key)
            return None
        if intent.kind in ("escort.plan", "escort.start"):
            check_independent(record, self._unreadable)
        if self._records.is_signed(intent):
            raise NotRoutineError("this step was taken before, and no longer stands")
        if not self._may_take(record):
            raise NotRoutineError("an officer has the first word")
        if f"{intent.kind} {intent.subject}" in self._sent_s:
            return None
        statement = self._signer.sign(intent, self._records.cti(intent)).statement
        judge.check_result(statement, self._store.meta("height", 0) + 1)
        return statement

    def _first_freeing(self) -> tuple[str, Statement] | None:
        for ucr in self._agenda.changed_lots():
            key, intent = f"declaration/{ucr}", None
            with suppress(FailedRecordError), self._failures.for_one_record(key):  # officers have the task
                intent = self._freeing_of(self._records.get(key))
            if intent is None or self._records.is_signed(intent):
                self._agenda.drop_lot(ucr)
            elif self._sent_freeings.get(ucr) != intent.seed or f"{intent.kind} {ucr}" not in self._sent_s:
                self._sent_freeings[ucr] = intent.seed
                return key, self._signer.sign(intent, self._records.cti(intent)).statement
        return None

    def _freeing_of(self, export: Declaration) -> Intent | None:
        if export.partner != self._session.me.authority or not self._may_take(export):
            return None
        mrns, now_ms = self._trips.trips_of(export.ucr), int(time.time() * 1000)
        lot = LotJudge(export, mrns, WorkingSet(self._store), now_ms, self._trips.reason_of)
        if self._judged_lots.get(export.ucr) == lot.progress():
            return None
        payload = lot.freeing()
        if payload is None:
            self._judged_lots[export.ucr] = lot.progress()
            return None
        seed = f"routine free {export.ucr} {payload['objections']} {payload.get('handover', '')}"
        return Intent(FREE_TRUCKS, export.ucr, seed.encode(), payload)

    def _first_referral(self) -> tuple[str, Statement] | None:
        authority = self._session.me.authority
        now_ms = int(time.time() * 1000)
        for key in self._agenda.taken_since(self._since_ms):
            # An officer has taken this step already. A referral that fails stays due.
            with suppress(FailedRecordError), self._failures.for_one_record(key):
                record = self._records.get(key)
                intent = referral_of(self._routine, authority, record, self._store, self._since_ms, now_ms)
                if intent is None or self._records.is_signed(intent):
                    self._agenda.drop_taken(key)
                elif f"{intent.kind} {intent.subject}" not in self._sent_s:
                    return key, self._signer.sign(intent, self._records.cti(intent)).statement
        return None

    def _is_held(self, statement: Statement) -> bool:
        """Only the gateway knows a hold that the ledger could not take, or that the other side has resumed."""
        contract, _, event = statement.kind.partition(".")
        if contract != "escort" or event == "plan" or "left_to_officer" in statement.payload:
            return False
        obstacles = self._session.ledger.client._obstacles(statement.sub)["obstacles"]
        return any(obstacle["kind"] == CUSTOMS_HOLD for obstacle in obstacles)

    def _reason_not_to_send(self, key: str, statement: Statement) -> str | None:
        try:
            return "an officer holds the truck" if self._is_held(statement) else None
        except ProblemError as error:
            if error.status != HTTPStatus.INTERNAL_SERVER_ERROR:
                raise
            reason = "the gateway cannot tell whether an officer holds the truck"
            self._failures.report(key, reason)
            return reason

    def _send(self, key: str, statement: Statement) -> None:
        if reason := self._reason_not_to_send(key, statement):
            with self._store.transaction():
                self._agenda.put(key, reason)
            self._left.add(key)
            return
        (result,) = send_in_order(self._session.ledger.client, [statement.raw])
        if isinstance(result, Receipt):
            _log.info("routine: signed %s about %s", statement.kind, statement.sub)
            if "left_to_officer" not in statement.payload:
                self._store.set_meta("routine_steps", self._store.meta("routine_steps", 0) + 1)
        elif isinstance(result, RejectedStatement):  # another copy or an officer may have been first
            _log.info("routine: %s about %s was not needed or not taken: %s", statement.kind, key, result.outcome)
            self._left.add(key)
        else:
            raise result
        self._sent_s[f"{statement.kind} {statement.sub}"] = time.monotonic()
        self._catch_up(result.index if isinstance(result, Receipt) else -1)
