"""Finds the programs of a post whose keys the ledger does not accept, and the lanes that near their quota."""

import asyncio
from collections.abc import Mapping, Sequence
from contextlib import suppress

from comity._api.gateway.access.access import AccessControl
from comity._api.gateway.files.store import AttachmentStore
from comity._api.protocol.conditions import Observation
from comity._api.protocol.problems import Problem

_WARNING_PERCENT = 75


class SignerMonitor:
    def __init__(self, authority: str, access: AccessControl, store: AttachmentStore | None) -> None:
        self._authority = authority
        self._access = access
        self._store = store
        self._keys: list[Observation] = []
        self._quotas: list[Observation] = []

    @property
    def observations(self) -> list[Observation]:
        return self._keys + self._quotas

    async def poll(self, signers: Mapping[str, Sequence[tuple[str, str]]]) -> None:
        # An outage of the validators or the storage has its own condition. The last findings stand meanwhile.
        with suppress(Problem, OSError):
            self._keys = [
                Observation("cannot_sign", name, "its key is not enrolled, or is suspended, revoked or expired")
                for name, keys in signers.items()
                if not await self._has_valid_key(keys)
            ]
            self._quotas = [
                Observation("quota_filling", lane, f"it has used at least {_WARNING_PERCENT} % of its space for photos")
                for lane in await self._lanes_near_quota()
            ]

    async def _has_valid_key(self, keys: Sequence[tuple[str, str]]) -> bool:
        """One is enough, because a suspended truck is no fault of its fleet's bridge."""
        for name, kid in keys:
            if participant := await self._access._participant(name):
                with suppress(ValueError):
                    if await self._access._key_refusal(participant, bytes.fromhex(kid)) is None:
                        return True
        return False

    async def _lanes_near_quota(self) -> list[str]:
        if self._store is None:
            return []
        lanes = []
        for sender in await asyncio.to_thread(self._store._senders_near_terminal_quota, _WARNING_PERCENT):
            participant = await self._access._participant(sender)
            if participant and participant.authority == self._authority and "terminal" in participant.roles:
                lanes.append(sender)
        return lanes
