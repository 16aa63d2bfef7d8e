"""The caller of an event stream, whose rights may change while the stream is open."""

import asyncio

from comity._api.gateway.access.access import AccessControl
from comity._api.gateway.access.viewers import Principal
from comity._ledger.statement import Statement


class Listener:
    """Its methods raise a Problem once the caller's key is no longer valid."""

    def __init__(self, access: AccessControl, principal: Principal, max_age_s: float) -> None:
        self.principal = principal
        self._access = access
        self._max_age_s = max_age_s
        self._clock_s = asyncio.get_running_loop().time
        self._checked_s = self._clock_s()

    @property
    def age_s(self) -> float:
        """How long ago its rights were read."""
        return self._clock_s() - self._checked_s

    async def refresh(self) -> None:
        self.principal = await self._access.refresh_principal(self.principal)
        self._checked_s = self._clock_s()

    async def current(self) -> Principal:
        """Return the caller with rights that are recent enough to send it an event."""
        if self.age_s >= self._max_age_s:
            await self.refresh()
        return self.principal

    def is_changed_by(self, statement: Statement) -> bool:
        return statement.sub == self.principal.id and statement.kind.startswith("registry.")
