"""Divides a gateway's slots among callers, so that no caller can take them all and customs can always get one.

## Capacity

A gateway shares its capacity so that no caller can take it all:

- One address (for IPv6, one /64) may use a quarter each of the event streams, read requests and write requests.
- An eighth of the requests, streams and unanswered statements is reserved for customs, who are recognised by a token or
  by a single statement's signature. Another eighth is reserved for addresses that use little.
- At the limit of connections, the address with the most connections loses an idle one. Unfinished TLS handshakes and
  gRPC connections are not counted, so limit them in a proxy or a firewall.
- Heavy requests wait in five queues: imports and the sealing of fields; crossing certificates, exports and comparisons;
  trials of statements; the QR codes of passes; and questions whether a file is current. Participants take turns, with
  one request at a time in each queue. Customs have their own slots in the first three queues. The queues share one
  processor core, so a running import still slows other requests.

If a proxy answers with 413, raise its body limit. After 403 or 407, add the gateway to the client's `no_proxy`.
"""

import ipaddress
from collections import Counter
from collections.abc import Hashable
from functools import lru_cache
from typing import Any

from comity._api.gateway.access.access import CACHE_SIZE, CACHE_TTL_S, SEES_ALL_PREFIX, AccessControl, TtlCache
from comity._api.gateway.access.viewers import Principal
from comity._api.protocol.problems import Problem
from comity._ledger.algorithms import PublicKey
from comity._ledger.errors import LedgerError
from comity._ledger.statement import parse_statement

RESERVE_DIVISOR = 8
_FEW_SLOTS = 4
# One customs participant, whose program may loop too, holds at most this part of the reserve.
_CUSTOMS_SHARE_DIVISOR = 4
_IPV6_SUBSCRIBER_BITS = 64


@lru_cache(maxsize=4096)
def address_group(host: str) -> str:
    """Return the name under which an address is counted: itself, or its /64 network if it is IPv6."""
    try:
        address = ipaddress.ip_address(host)
    except ValueError:
        return host
    if isinstance(address, ipaddress.IPv4Address):
        return str(address)
    return str(address.ipv4_mapped or ipaddress.ip_network((int(address), _IPV6_SUBSCRIBER_BITS), strict=False))


def client_of(scope: Any) -> str:
    """Return the address group of an ASGI request. Behind a trusted proxy it is the client's, not the proxy's."""
    client = scope.get("client")
    return address_group(client[0]) if client else ""


def is_customs(principal: Principal) -> bool:
    return any(role.startswith(SEES_ALL_PREFIX) for role in principal.roles)


class SlotCounter:
    """Counts the slots of one kind that each caller holds."""

    def __init__(self) -> None:
        self.used = 0
        self._held: Counter[Hashable] = Counter()

    def has_room(self, holder: Hashable, total: int, share_percent: int) -> bool:
        """Return whether an ordinary caller may take another slot."""
        held, reserve = self._held[holder], total // RESERVE_DIVISOR
        kept_free = reserve if held < _FEW_SLOTS else 2 * reserve
        return self.used < total - kept_free and held < max(_FEW_SLOTS, total * share_percent // 100)

    def has_reserve(self, holder: Hashable, total: int) -> bool:
        """Return whether a customs participant may take a reserved slot."""
        return self.used < total and self._held[holder] < max(1, total // RESERVE_DIVISOR // _CUSTOMS_SHARE_DIVISOR)

    def take(self, holder: Hashable) -> None:
        self.used += 1
        self._held[holder] += 1

    def release(self, holder: Hashable) -> None:
        self.used -= 1
        self._held[holder] -= 1
        if not self._held[holder]:
            del self._held[holder]


class CustomsCheck:
    """Checks whether a token or a statement is from customs. It is used only when slots are scarce."""

    def __init__(self, access: AccessControl) -> None:
        self._access = access
        self._keys: TtlCache[tuple[PublicKey | None]] = TtlCache(CACHE_TTL_S, CACHE_SIZE, lambda: access.now_s)

    async def token_holder(self, authorization: str) -> str | None:
        """Return the customs participant that the token proves, or None."""
        try:
            principal = await self._access.authenticate(authorization, accepts_alert_tokens=True)
        except Problem:
            return None
        return principal.id if is_customs(principal) else None

    async def signer(self, raw: bytes) -> str | None:
        """Return the customs participant that signed the statement with a valid key, or None."""
        try:
            statement = parse_statement(raw)
            key = await self._customs_key(statement.iss, statement.kid)
            if key is None:
                return None
            key.verify(statement.to_be_signed(), statement.signature)
        except LedgerError, Problem:
            return None
        return statement.iss

    async def _customs_key(self, participant: str, kid: bytes) -> PublicKey | None:
        name = f"{participant} {kid.hex()}"
        cached = self._keys.get(name)
        if cached is None:
            key = None
            principal = await self._access.principal(participant, kid)
            if principal is not None and is_customs(principal):
                await self._access.refresh_principal(principal)  # raises unless the key is in force
                key = await self._access.key_of(participant, kid)
            cached = (key,)
            self._keys.put(name, cached)
        return cached[0]
