"""The parts of a gateway that the coroutines of this package work with."""

from dataclasses import dataclass

from comity._api.gateway.access.access import AccessControl
from comity._api.gateway.holds.follower import LedgerHolds
from comity._api.gateway.holds.lanes import HoldBoard
from comity._api.gateway.unreadable_records import UnreadableRecords
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._contracts.escort.record import Movement, decode_movement, movement_key


@dataclass(frozen=True, slots=True)
class HoldContext:
    authority: str
    pool: ValidatorPool
    access: AccessControl
    unreadable: UnreadableRecords
    board: HoldBoard
    follower: LedgerHolds

    async def trip(self, mrn: str) -> Movement | None:
        """Raises Problem."""
        raw = (await self.pool.records([movement_key(mrn)])).get(movement_key(mrn))
        return None if raw is None else decode_movement(raw)
