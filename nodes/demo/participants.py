"""Signs, reads and runs commands as the participants of a scenario that is a program."""

import asyncio
import time
from collections.abc import Awaitable, Callable, Mapping
from pathlib import Path
from typing import Any, Final

from comity._api.client.http import AsyncClient, NotCopied, NotFound
from comity._api.client.sdk.connection import AsyncConnection, connect_async
from comity._contracts.queries.terminal_gaps import STEPS_REQUIRED
from comity._ledger.algorithms import PrivateKey
from comity._ledger.paths import exists
from comity._nodes.demo.checks.archive import CommandResult, run_comity
from comity._nodes.demo.network import RunningNetwork
from comity._nodes.demo.steps import CheckFailed, require

_PATIENCE_S: Final = 60.0
_POLL_S: Final = 0.2


async def eventually[T](what: str, ask: Callable[[], Awaitable[T]], holds: Callable[[T], object] = bool) -> T:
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
        self._connections: dict[str, AsyncConnection] = {}

    def side_of(self, who: str) -> str:
        namespace, sides = who.partition("/")[0], self.running.network.authorities
        return next(side.name for side in sides if namespace in (side.name, side.country.lower()))

    async def aclose(self) -> None:
        for connection in self._connections.values():
            await connection.close()

    def connection(self, who: str) -> AsyncConnection:
        if who not in self._connections:
            side = next(each for each in self.running.network.authorities if each.name == self.side_of(who))
            url, trust = self.running.url(side.name), side.policy.with_suffix(".trust")
            self._connections[who] = connect_async(url, participant=who, key=self.keys[who], trust=trust)
        return self._connections[who]

    def client(self, who: str) -> AsyncClient:
        return self.connection(who).client

    async def submit(self, who: str, kind: str, subject: str, payload: Mapping[str, Any] | None = None) -> str:
        """Sign a statement, wait until it is final, and return its id."""
        return (await self.connection(who).submit(kind, subject, payload)).statement.id_hex

    async def require_steps(self) -> None:
        """Sign what a new network needs before its first terminal."""
        registrars = (f"{side.name}/registrar" for side in self.running.network.authorities)
        await asyncio.gather(
            *(self.submit(each, "registry.require_steps", each, STEPS_REQUIRED) for each in registrars)
        )

    async def command(self, who: str, *arguments: str, gateway_option: str = "--gateway") -> CommandResult:
        """Run `comity` as a participant. It must succeed."""
        key = self._work / f"{who.replace('/', '-')}.key"
        if not exists(key):
            key.write_bytes(self.keys[who].to_pem())
        caller = (gateway_option, self.running.url(self.side_of(who)), "--as", who, "--key", str(key))
        ended = await asyncio.to_thread(run_comity, *arguments, *caller)
        require(ended.status == 0, f"comity {arguments[0]} exited with status {ended.status}: {ended.last_output()}")
        return ended
