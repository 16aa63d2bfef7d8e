"""The look-up for lanes, whose cost does not depend on a truck's earlier trips."""

import asyncio
from collections.abc import Iterable
from typing import Any

from comity._api.gateway.upstream.pool import ValidatorPool
from comity._api.gateway.upstream.recent import RecentMovementSource, lacks_index
from comity._api.proto import validator_pb2 as wire
from comity._api.protocol.problems import Problem
from comity._contracts.escort import record as movements
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import decode_movement, movement_key
from comity._contracts.escort.timeline import CLOSED
from comity._contracts.queries.lists import ALL, MOVEMENTS, UNDER_WAY, list_query
from comity._ledger.cbor import decode

_CLAIM_KEYS = {
    "vehicle": movements.vehicle_key,
    "container": movements.container_key,
    "seal": movements.seal_key,
    "participant": movements.truck_key,
}
_MATCHES_READ = 100
_BATCH_RECORDS = 6
# So many closed movements in a row mark the beginning of the past.
_CLOSED_RUN = 4
_CLOSED_SHOWN = 2
_NEWEST = b"\xff" * 8


def _claimant_key(claim: bytes) -> str:
    """Return the key of the movement that has claimed a vehicle, a container or a seal."""
    row: Any = decode(claim)
    return movement_key(row[0])


class CurrentMovementSource:
    """A `RecordSource` for one request, with an identifier's open movements and its newest closed ones."""

    def __init__(self, pool: ValidatorPool) -> None:
        self._pool = pool
        self._index = RecentMovementSource(pool) if lacks_index(pool) else pool
        self._raws: dict[str, bytes] = {}

    async def records(self, keys: Iterable[str]) -> dict[str, bytes]:
        keys = list(keys)
        if missing := [key for key in keys if key not in self._raws]:
            self._raws |= await self._pool.records(missing)
        return {key: self._raws[key] for key in keys if key in self._raws}

    async def find(self, kind: str, identifier: str, after: bytes, limit: int) -> wire.FindReply:
        reply, claims = await asyncio.gather(
            self._index.find(kind, identifier, b"", _MATCHES_READ),
            self.records([_CLAIM_KEYS[kind](identifier)] if kind in _CLAIM_KEYS else []),
        )
        by_last_mention = sorted(reply.found, key=lambda match: -match.last_entry)
        matches = {match.key: match for match in by_last_mention if match.key.startswith(movement_key(""))}
        is_closed = await self._read_until_past(list(matches))
        keys = [key for key in is_closed if not is_closed[key]]
        keys += map(_claimant_key, claims.values())
        keys += await self._open_but_set_aside(reply.set_aside, identifier)
        if not keys and kind in ("vehicle", "container") and (reply.more or len(is_closed) < len(matches)):
            keys = await self._oldest_without_claim(identifier)
        keys += [key for key in is_closed if is_closed[key]][:_CLOSED_SHOWN]
        for key in {*keys} - matches.keys():
            by_mrn = await self._index.find("mrn", key.partition("/")[2], b"", _MATCHES_READ)
            # The index may have set the movement aside. A lane that missed it could take the truck for another.
            unindexed = wire.FoundRecord(key=key, position=_NEWEST + key.encode())
            matches[key] = next((match for match in by_mrn.found if match.key == key), unindexed)
        found = [match for key, match in matches.items() if key in keys and (not after or match.position < after)]
        found.sort(key=lambda match: match.position, reverse=True)
        return wire.FindReply(size=reply.size, complete=True, found=found)

    async def _read_until_past(self, keys: list[str]) -> dict[str, bool]:
        """Return whether each of the first movements is closed."""
        is_closed: dict[str, bool] = {}
        for start in range(0, len(keys), _BATCH_RECORDS):
            for key, raw in (await self.records(keys[start : start + _BATCH_RECORDS])).items():
                is_closed[key] = timeline_of(decode_movement(raw)).phase == CLOSED
            if all([*is_closed.values()][-_CLOSED_RUN:]):
                break
        return is_closed

    async def _open_but_set_aside(self, set_aside: wire.SetAside, identifier: str) -> list[str]:
        """Return those of the records that the index lacks which are open movements with this identifier."""
        raws = await self.records(key for key in set_aside.keys if key.startswith(movement_key("")))
        if set_aside.unnamed:  # any movement may be one of them
            raws |= await self._all_open()
        records = {key: decode_movement(raw) for key, raw in raws.items() if _may_have(raw, identifier)}
        return [key for key, each in records.items() if timeline_of(each).phase != CLOSED and _has(each, identifier)]

    async def _all_open(self) -> dict[str, bytes]:
        """Return all open movements. While the lists are rebuilt this raises Problem, and lanes work as if offline."""
        raws: dict[str, bytes] = {}
        query = list_query(MOVEMENTS, viewer=ALL, state=UNDER_WAY)
        after = b""
        while True:
            reply = await self._pool.listed(*query, after=after, limit=_MATCHES_READ)
            raws |= {row.key: row.value for row in reply.records}
            if not reply.more:
                return raws
            after = reply.records[-1].position

    async def _oldest_without_claim(self, identifier: str) -> list[str]:
        """A movement claims its vehicle only from its start to its arrival, so later trips can overtake a mere plan."""
        query = list_query(MOVEMENTS, viewer=ALL, state=(movements.PLANNED, movements.ARRIVED))
        try:
            reply = await self._pool.listed(*query, limit=_MATCHES_READ)
        except Problem as problem:
            if problem.code != "index_incomplete":
                raise
            return []
        records = (decode_movement(row.value) for row in reply.records if _may_have(row.value, identifier))
        return [movement_key(record.plan.mrn) for record in records if _has(record, identifier)]


def _may_have(raw: bytes, identifier: str) -> bool:
    """Search a movement's CBOR without decoding it, so that an unreadable one fails only the look-ups of its truck."""
    return identifier.encode() in raw


def _has(record: movements.Movement, identifier: str) -> bool:
    plan = record.plan
    return identifier in (plan.mrn, record.vehicle, timeline_of(record).trailer, record.truck, *plan.containers)
