"""Holds the truck of an alarm's finding when customs confirm that finding or end its trip.

The alarm may still be open, or closed for another truck. Then only the finding stops this truck, and only on this trip.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from comity._api.gateway.access.access import AccessControl
from comity._api.gateway.files.notices import disk_problem
from comity._api.gateway.files.storage.interfaces import StorageUnavailable
from comity._api.gateway.files.storage.threads import write_for_lanes
from comity._api.gateway.trucks.truck_holds import TruckHolds, identifiers_of
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.protocol.lanes import reason_in
from comity._contracts.escort.alarms import alarm_source
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement, decode_movement, movement_key
from comity._contracts.escort.rules.payloads import MAX_RULED_MOVEMENTS
from comity._contracts.escort.timeline import CONFIRMED
from comity._contracts.event_traits import kinds_with
from comity._ledger.errors import LedgerError
from comity._ledger.statement import Statement, parse_statement, parse_statement_header

RELEASING_KINDS: Final = frozenset(kinds_with("frees"))


def _movement_keys(statement: Statement) -> list[str]:
    """Return the keys of the subject and of a ruling's other movements. No contract has checked the payload yet."""
    listed = statement.payload.get("also")
    entries = listed[:MAX_RULED_MOVEMENTS] if isinstance(listed, list | tuple) else ()
    mrns = [statement.sub, *(entry.get("mrn") for entry in entries if isinstance(entry, Mapping))]
    return [movement_key(mrn) for mrn in mrns if isinstance(mrn, str)]


class AlarmFindings:
    def __init__(self, authority: str, holds: TruckHolds, pool: ValidatorPool, access: AccessControl) -> None:
        self._authority = authority
        self._holds = holds
        self._pool = pool
        self._access = access

    async def trips_released_by(self, raw: bytes) -> list[Movement]:
        """Return the trips whose alarm's finding this statement would take out of force, or has."""
        if parse_statement_header(raw)[1] not in RELEASING_KINDS:
            return []
        try:
            statement = parse_statement(raw)
        except LedgerError:  # the validators reject it
            return []
        if statement.payload.get("verdict", CONFIRMED) != CONFIRMED:
            return []
        stored = await self._pool.records(_movement_keys(statement))
        records = map(decode_movement, filter(None, stored.values()))
        trips = [record for record in records if self._concerns_alarm(statement, record)]
        signer = await self._access.authorised_signer(statement) if trips else None
        return trips if signer is not None and signer.authority == self._authority else []

    async def hold(self, statement: Statement, trips: list[Movement]) -> None:
        """Raise a Problem if the holds cannot be stored."""
        names = [name for trip in trips for name in identifiers_of(trip)]
        try:
            await write_for_lanes(
                self._holds.place_for_alarm, statement.id_hex, names, statement.iss, reason_in(statement.payload)
            )
        except StorageUnavailable as error:
            raise disk_problem(error) from error

    def _concerns_alarm(self, statement: Statement, record: Movement) -> bool:
        named = statement.payload.get("findings") if statement.kind == "escort.answer" else None
        return any(
            finding.authority == self._authority and alarm_source(finding.kind, finding.seen)
            for finding in timeline_of(record).findings
            if not finding.verdict or finding.answer_statement == statement.id
            if not isinstance(named, list | tuple) or finding.number in named
        )
