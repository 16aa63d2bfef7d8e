"""Signs, reads and runs commands as the participants of a scenario that is a program."""

from __future__ import annotations

import asyncio
import secrets
import time
from collections.abc import Awaitable, Callable, Mapping
from pathlib import Path
from typing import Any, Final, TypeVar

from comity.api.client.http import AsyncClient, NotCopied, NotFound, TokenSigner
from comity.ledger.algorithms import PrivateKey
from comity.ledger.binding import genesis_sha256_of
from comity.ledger.statement import CTI_BYTES, sign_statement
from comity.nodes.demo.checks.archive import CommandResult, run_comity
from comity.nodes.demo.network import RunningNetwork
from comity.nodes.demo.steps import CheckFailed, require

_PATIENCE_S: Final = 60.0
_POLL_S: Final = 0.2
_T = TypeVar("_T")


async def eventually(what: str, ask: Callable[[], Awaitable[_T]], holds: Callable[[_T], object] = bool) -> _T:
    """Ask until the answer is the expected one. Lists and copied files follow the log with a short delay."""
    deadline_s = time.monotonic() + _PATIENCE_S
    while True:
        try:
            answer = await ask()
            if holds(answer):
                return answer
            got = repr(answer)
        except (NotCopied, NotFound) as error:
            got = str(error)
        if time.monotonic() > deadline_s:
            raise CheckFailed(f"expected {what}, got {got:.300}")
        await asyncio.sleep(_POLL_S)


class Participants:
    """Each uses the gateway of its own side. `work` is a private folder for their key files."""

    def __init__(self, running: RunningNetwork, keys: dict[str, PrivateKey], work: Path) -> None:
        self.running = running
        self.keys = keys
        self._work = work
        self._ledger = genesis_sha256_of(running.network.genesis.read_bytes())
        self._clients: dict[str, AsyncClient] = {}

    def side_of(self, who: str) -> str:
        namespace, sides = who.partition("/")[0], self.running.network.authorities
        return next(side.name for side in sides if namespace in (side.name, side.country.lower()))

    async def aclose(self) -> None:
        for client in self._clients.values():
            await client.close()

    def client(self, who: str) -> AsyncClient:
        if who not in self._clients:
            side = self.side_of(who)
            signer = TokenSigner(self.keys[who], participant=who, origin=self.running.network.origin, authority=side)
            self._clients[who] = AsyncClient(self.running.url(side), signer=signer)
        return self._clients[who]

    async def say(self, who: str, kind: str, subject: str, payload: Mapping[str, Any] | None = None) -> str:
        """Sign a statement, wait until it is final, and return its id."""
        members: Any = payload or {}
        statement = sign_statement(
            self.keys[who],
            kind=kind,
            iss=who,
            sub=subject,
            iat_s=int(time.time()),
            cti=secrets.token_bytes(CTI_BYTES),
            payload=members,
            genesis_sha256=self._ledger,
        )
        client = self.client(who)
        await client.submit(statement.raw, wait="committed")
        await client.proof(statement.id_hex, wait_s=_PATIENCE_S)
        return statement.id_hex

    async def command(self, who: str, *arguments: str, gateway_option: str = "--gateway") -> CommandResult:
        """Run `comity` as a participant. It must succeed."""
        key = self._work / f"{who.replace('/', '-')}.key"
        if not key.exists():
            key.write_bytes(self.keys[who].to_pem())
        caller = (gateway_option, self.running.url(self.side_of(who)), "--as", who, "--key", str(key))
        ended = await asyncio.to_thread(run_comity, *arguments, *caller)
        require(ended.status == 0, f"comity {arguments[0]} exited with status {ended.status}: {ended.said()}")
        return ended
