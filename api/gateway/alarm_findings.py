"""Holds the truck of an alarm's finding before a statement can confirm that finding.

The alarm may still be open, or closed for another truck. Then only the finding stops this one, and confirming ends it.
"""

from __future__ import annotations

from typing import Final

from comity._api.gateway.access.access import AccessControl
from comity._api.gateway.access.capacity import is_customs
from comity._api.gateway.files.notices import disk_problem
from comity._api.gateway.files.storage.interfaces import StorageUnavailable
from comity._api.gateway.files.storage.threads import write_for_lanes
from comity._api.gateway.truck_holds import TruckHolds, identifiers_of
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.protocol.lanes import is_alarm_finding
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement, decode_movement, movement_key
from comity._contracts.escort.timeline import CONFIRMED
from comity._ledger.errors import LedgerError
from comity._ledger.statement import Statement, parse_statement, parse_statement_header, verify_statement

# Those that can confirm findings. Without a verdict or a list of findings, they confirm all.
_CONFIRMING_KINDS: Final = frozenset(
    f"escort.{event}" for event in ("answer", "resume", "discharge", "rule", "give_up", "end")
)


class AlarmFindings:
    def __init__(self, authority: str, holds: TruckHolds, pool: ValidatorPool, access: AccessControl) -> None:
        self._authority = authority
        self._holds = holds
        self._pool = pool
        self._access = access

    async def hold_before_forwarding(self, raw: bytes) -> None:
        """Raise a Problem if the hold cannot be stored, so that the finding stays open."""
        if parse_statement_header(raw)[1] not in _CONFIRMING_KINDS:
            return
        try:
            statement = parse_statement(raw)
        except LedgerError:  # the validators reject it
            return
        key = movement_key(statement.sub)
        stored = (await self._pool.records([key])).get(key)
        if stored is None:
            return
        record = decode_movement(stored)
        if self._would_confirm_alarm(statement, record) and await self._is_from_own_customs(statement):
            try:
                await write_for_lanes(
                    self._holds.place_for_alarm, statement.id_hex, identifiers_of(record), statement.iss
                )
            except StorageUnavailable as error:
                raise disk_problem(error) from error

    def _would_confirm_alarm(self, statement: Statement, record: Movement) -> bool:
        payload = statement.payload
        if payload.get("verdict", CONFIRMED) != CONFIRMED or payload.get("result", "abandoned") != "abandoned":
            return False
        named = payload.get("findings")
        return any(
            finding.authority == self._authority and is_alarm_finding(finding.seen)
            for finding in timeline_of(record).open_findings()
            if not isinstance(named, list | tuple) or finding.number in named
        )

    async def _is_from_own_customs(self, statement: Statement) -> bool:
        signer = await self._access.principal(statement.iss, statement.kid)
        key = await self._access.key_of(statement.iss, statement.kid)
        if signer is None or key is None or signer.authority != self._authority or not is_customs(signer):
            return False
        try:
            verify_statement(statement, key)
        except LedgerError:
            return False
        return True
