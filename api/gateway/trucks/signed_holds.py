"""Makes this side's holds follow the statements that its officers send through this gateway, from any program."""

from __future__ import annotations

import asyncio

import structlog

from comity._api.gateway.access.access import AccessControl
from comity._api.gateway.files.notices import disk_problem
from comity._api.gateway.files.storage.interfaces import StorageUnavailable
from comity._api.gateway.files.storage.threads import write_for_lanes
from comity._api.gateway.trucks.alarm_findings import RELEASING_KINDS, AlarmFindings
from comity._api.gateway.trucks.lane_board import LaneBoard
from comity._api.gateway.trucks.truck_holds import holds_naming, names_of
from comity._api.gateway.upstream.channel import Callback
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.gateway.upstream.submission import Submit
from comity._api.gateway.upstream.submit_results import DEFAULT_RETRY_AFTER_MS, Accepted, Answer, Unavailable
from comity._api.protocol.lanes import CUSTOMS_HOLD, is_alarm_hold, reason_in
from comity._api.protocol.problems import Problem
from comity._contracts.escort.record import Movement, decode_movement, movement_key
from comity._contracts.queries.endings import has_ended
from comity._ledger.statement import Statement, parse_statement, parse_statement_header

_INCIDENT = "escort.incident"
_RESUME = "escort.resume"
_UNDO = "escort.undo"
_NOT_STORED = "the ledger has the statement, but this gateway could not store its hold: send it again"

log = structlog.get_logger("comity.api.gateway.trucks.signed_holds")


class SignedTruckHolds:
    def __init__(
        self, authority: str, board: LaneBoard, pool: ValidatorPool, access: AccessControl, forward: Submit
    ) -> None:
        self._authority = authority
        self._board = board
        self._holds = board.holds
        self._alarm_findings = AlarmFindings(authority, board.holds, pool, access)
        self._pool = pool
        self._access = access
        self._forward = forward
        self._in_order = asyncio.Lock()
        self._tasks: set[asyncio.Task[None]] = set()

    def submit(self, statement_id: bytes, raw: bytes, callback: Callback) -> None:
        """Forward a statement. If it places or lifts a hold, that is stored before `callback` is called."""

        def answered(answer: Answer) -> None:
            if not isinstance(answer, Accepted):
                callback(answer)
                return
            task = asyncio.create_task(self._follow(parse_statement(raw), answer, callback))
            self._tasks.add(task)
            task.add_done_callback(self._tasks.discard)

        kind = parse_statement_header(raw)[1]
        is_hold = kind == _INCIDENT and parse_statement(raw).payload.get("code") == CUSTOMS_HOLD
        self._forward(statement_id, raw, answered if is_hold or kind in (_UNDO, *RELEASING_KINDS) else callback)

    async def _follow(self, statement: Statement, answer: Accepted, callback: Callback) -> None:
        result: Answer = answer
        try:
            # A finding may have been recorded after the check that preceded the forwarding.
            if not answer.duplicate and (trips := await self._alarm_findings.trips_released_by(statement.raw)):
                await self._alarm_findings.hold(statement, trips)
            if statement.kind in (_INCIDENT, _RESUME, _UNDO):
                await self._place_or_lift(statement, answer)
        except (Problem, StorageUnavailable) as error:
            log.error("hold_not_updated", movement=statement.sub, error=str(error))
            # A hold that was not lifted still shows. One that was not stored would end with the other side's `resume`.
            if statement.kind == _INCIDENT:
                problem = error if isinstance(error, Problem) else disk_problem(error)
                result = Unavailable(problem.code, _NOT_STORED, problem.retry_after_ms or DEFAULT_RETRY_AFTER_MS)
        finally:
            callback(result)

    async def _place_or_lift(self, statement: Statement, answer: Accepted) -> None:
        key = movement_key(statement.sub)
        async with self._in_order:
            if answer.duplicate:  # the ledger decided on it earlier, and its signer may since have been revoked
                signer = await self._access.authorised_signer(statement)
            else:
                signer = await self._access.principal(statement.iss, statement.kid)
            raw = (await self._pool.records([key])).get(key)
            if raw and signer and signer.authority == self._authority:
                await write_for_lanes(self._apply, statement, answer, decode_movement(raw))

    def _apply(self, statement: Statement, answer: Accepted, record: Movement) -> None:
        """Anybody who has an old statement can send it again, which must not undo what an officer has done here."""
        if statement.kind == _INCIDENT:
            # A repetition may be the first to reach the storage. `place` ignores a hold that has been lifted here.
            if not (answer.duplicate and has_ended(record.state)):
                self._holds.place(
                    statement.id_hex, names_of(record), statement.iss, answer.index, reason_in(statement.payload)
                )
            return
        holds = holds_naming(self._board.hold_overview().holds, names_of(record))
        # The vehicle's other trip may be held for a reason of its own.
        holds = [hold for hold in holds if hold.movement in ("", statement.sub)]
        # `resume` also confirms findings, which must never release the truck of an alarm.
        holds = [hold for hold in holds if not is_alarm_hold(hold.id)]
        signed = [hold for hold in holds if 0 < hold.entry < answer.index]
        if statement.kind == _UNDO:
            target = statement.payload.get("statement")
            signed = [hold for hold in signed if isinstance(target, bytes) and hold.id == target.hex()]
            holds = [hold for hold in holds if any(hold.by == undone.by for undone in signed)]
        # A statement may have waited out an outage. Its signer knew nothing of the holds that were placed meanwhile.
        own_times_s = [hold.at_s for hold in signed if not hold.is_reported]
        known_s = max([min(statement.iat_s + 1, answer.block_time_ms / 1000), *own_times_s])
        # A gateway of 0.8.0 does not date its holds.
        unsigned = [hold for hold in holds if not hold.entry and 0 < hold.at_s <= known_s]
        self._holds.lift(
            [hold.lift_id for hold in (*signed, *unsigned)], statement.iss, reason_in(statement.payload), holds
        )
