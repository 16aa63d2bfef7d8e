"""Makes this side's holds follow the statements that its officers send through this gateway, from any program."""

from __future__ import annotations

import asyncio

import structlog

from comity._api.gateway.access.access import AccessControl
from comity._api.gateway.files.notices import disk_problem
from comity._api.gateway.files.storage.interfaces import StorageUnavailable
from comity._api.gateway.files.storage.threads import write_for_lanes
from comity._api.gateway.lane_board import LaneBoard
from comity._api.gateway.truck_holds import holds_naming, identifiers_of, names_of
from comity._api.gateway.upstream.channel import Callback
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.gateway.upstream.submission import Submit
from comity._api.gateway.upstream.submit_results import DEFAULT_RETRY_AFTER_MS, Accepted, Answer, Unavailable
from comity._api.protocol.lanes import CUSTOMS_HOLD, alarm_finding, is_alarm_hold
from comity._api.protocol.problems import Problem
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement, decode_movement, movement_key
from comity._contracts.escort.timeline import CONFIRMED
from comity._contracts.queries.endings import has_ended
from comity._ledger.statement import Statement, parse_statement, parse_statement_header

_ANSWER = "escort.answer"
_INCIDENT = "escort.incident"
_RESUME = "escort.resume"
_UNDO = "escort.undo"
_NOT_STORED = "the ledger has the statement, but this gateway could not store its hold: send it again"

log = structlog.get_logger("comity.api.gateway.signed_holds")


def _confirms_alarm(statement: Statement, record: Movement) -> bool:
    answered = (each for each in timeline_of(record).findings if each.answer_statement == statement.id)
    confirmed = (str(each.seen) for each in answered if each.verdict == CONFIRMED)
    return not has_ended(record.state) and any(text.startswith(alarm_finding("")) for text in confirmed)


class SignedHolds:
    def __init__(
        self, authority: str, board: LaneBoard, pool: ValidatorPool, access: AccessControl, forward: Submit
    ) -> None:
        self._authority = authority
        self._board = board
        self._holds = board.holds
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
        confirms = kind == _ANSWER and parse_statement(raw).payload.get("verdict") == CONFIRMED
        self._forward(statement_id, raw, answered if is_hold or confirms or kind in (_RESUME, _UNDO) else callback)

    async def _follow(self, statement: Statement, answer: Accepted, callback: Callback) -> None:
        key = movement_key(statement.sub)
        result: Answer = answer
        may_place_hold = statement.kind != _UNDO
        try:
            async with self._in_order:
                signer = await self._access.principal(statement.iss, statement.kid)
                raw = (await self._pool.records([key])).get(key)
                if raw and signer and signer.authority == self._authority:
                    record = decode_movement(raw)
                    confirms_alarm = _confirms_alarm(statement, record)
                    may_place_hold = confirms_alarm or statement.kind == _INCIDENT
                    if confirms_alarm:
                        await write_for_lanes(self._hold_for_alarm, statement, record)
                    if statement.kind != _ANSWER:
                        await write_for_lanes(self._apply, statement, answer, record)
        except (Problem, StorageUnavailable) as error:
            log.error("hold_not_updated", movement=statement.sub, error=str(error))
            # A hold that was not lifted still shows. One that was not stored would end with the other side's `resume`.
            if may_place_hold:
                problem = error if isinstance(error, Problem) else disk_problem(error)
                result = Unavailable(problem.code, _NOT_STORED, problem.retry_after_ms or DEFAULT_RETRY_AFTER_MS)
        finally:
            callback(result)

    def _hold_for_alarm(self, statement: Statement, record: Movement) -> None:
        """The alarm may still be open, or closed for another truck. Then only the finding has stopped this one."""
        # It is placed beside any earlier hold, so that lifting both also disarms a repetition of the statement.
        self._holds.place_for_alarm(statement.id_hex, identifiers_of(record), statement.iss)

    def _apply(self, statement: Statement, answer: Accepted, record: Movement) -> None:
        """Anybody who has an old statement can send it again, which must not undo what an officer has done here."""
        if statement.kind == _INCIDENT:
            # A repetition may be the first to reach the storage. `place` ignores a hold that has been lifted here.
            if not (answer.duplicate and has_ended(record.state)):
                self._holds.place(statement.id_hex, names_of(record), statement.iss, answer.index)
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
        self._holds.lift([hold.lifting_id for hold in (*signed, *unsigned)], statement.iss)
