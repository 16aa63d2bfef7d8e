"""Signs, reads and runs commands as the participants of a program scenario or of the practice traffic."""

import asyncio
import time
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from datetime import UTC, datetime
from functools import partial
from itertools import count
from pathlib import Path
from typing import Any, Final

from comity._contracts.queries.terminal_gaps import STEPS_REQUIRED
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.paths import exists
from comity._nodes.demo.checks.archive import CommandResult, run_comity
from comity._nodes.demo.customs_numbers import declaration_number
from comity._nodes.demo.network import RunningNetwork
from comity._nodes.demo.steps import CheckFailed, require
from comity._nodes.setup.provisioning.rehearsal_network import Network, document_statements
from comity.client import AsyncClient, AsyncConnection, NotCopied, NotFound, connect_async

_PATIENCE_S: Final = 60.0
_POLL_S: Final = 0.2
_CLOSING_S: Final = 5.0


def trust_file(network: Network, authority: str) -> Path:
    return next(each.policy.with_suffix(".trust") for each in network.authorities if each.name == authority)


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
        self._connections: dict[tuple[str, str], AsyncConnection] = {}
        self._serials = count(1)

    def side_of(self, who: str) -> str:
        namespace, sides = who.partition("/")[0], self.running.network.authorities
        return next(side.name for side in sides if namespace in (side.name, side.country.lower()))

    async def aclose(self) -> None:
        with suppress(TimeoutError):  # during an outage, a connection would wait for its photos to be uploaded
            async with asyncio.timeout(_CLOSING_S):
                await asyncio.gather(*(each.close() for each in self._connections.values()))

    def connection(self, who: str, authority: str = "") -> AsyncConnection:
        """Return a participant's connection to an authority's gateway, by default its own."""
        authority = authority or self.side_of(who)
        if (who, authority) not in self._connections:
            url, trust = self.running.url(authority), trust_file(self.running.network, authority)
            self._connections[who, authority] = connect_async(url, participant=who, key=self.keys[who], trust=trust)
        return self._connections[who, authority]

    def client(self, who: str) -> AsyncClient:
        return self.connection(who).client

    async def submit(self, who: str, kind: str, subject: str, payload: Mapping[str, Any] | None = None) -> str:
        """Sign a statement, wait until it is final, and return its id."""
        return (await self.connection(who).submit(kind, subject, payload)).statement.id_hex

    async def enrol(self, enrolments: Mapping[str, Mapping[str, Any]]) -> None:
        """Sign what a new network needs, and enrol these participants, each with a new key unless it has one."""
        registrars = (f"{side.name}/registrar" for side in self.running.network.authorities)
        await asyncio.gather(
            *(self.submit(each, "registry.require_steps", each, STEPS_REQUIRED) for each in registrars)
        )
        statements = list(document_statements(self.running.network))
        for name, enrolment in enrolments.items():
            key = self.keys.setdefault(name, PrivateKey.generate(EDDSA)).public.cose_key
            statements.append((self.side_of(name), "registry.enrol", name, {**enrolment, "key": key}))
        await asyncio.gather(
            *(self.submit(f"{side}/registrar", kind, name, fields) for side, kind, name, fields in statements)
        )

    async def attest(self, vehicle: str, tare_g: int, carrier: str) -> None:
        """Have two officers of the carrier's side attest a vehicle, and the other side adopt the entry."""
        home = self.side_of(carrier)
        [partner] = (side.name for side in self.running.network.authorities if side.name != home)
        for officer, event in (("officer", "register"), ("second-officer", "attest")):
            await self.submit(
                f"{home}/{officer}", f"equipment.{event}", vehicle, {"tare_g": tare_g, "carrier": carrier}
            )
        await self.submit(f"{partner}/officer", "equipment.adopt", vehicle, {"tare_g": tare_g})

    def national_number(self, side: str, *, is_import: bool = False) -> str:
        """Return a customs number that has not been used."""
        [country] = (each.country for each in self.running.network.authorities if each.name == side)
        return declaration_number(country, next(self._serials), datetime.now(UTC), is_import=is_import)

    async def accept(self, customs: str, ucr: str) -> None:
        await self.submit(customs, "declaration.register", ucr)
        await self.submit(customs, "declaration.accept", ucr, {"number": self.national_number(self.side_of(customs))})

    async def release_and_recognise(self, home: str, partner: str, ucr: str, recognition: Mapping[str, Any]) -> None:
        """Take a lodged declaration to its recognition, as these two signers of customs."""
        await self.accept(home, ucr)
        await self.submit(home, "declaration.release", ucr, {"version": 1})
        number = self.national_number(self.side_of(partner), is_import=True)
        await self.submit(partner, "declaration.recognise", ucr, {**recognition, "number": number})

    async def planned_mrn(self, carrier: str, reference: str) -> str:
        """Wait until a connector has planned a carrier's request."""
        ask = partial(self.client(carrier).record, "trip", reference)
        request = await eventually(f"a plan for {reference}", ask, lambda found: found["record"]["mrn"])
        return str(request["record"]["mrn"])

    async def command(self, who: str, *arguments: str, gateway_option: str = "--gateway") -> CommandResult:
        """Run `comity` as a participant. It must succeed."""
        key = self._work / f"{who.replace('/', '-')}.key"
        if not exists(key):
            key.write_bytes(self.keys[who].to_pem())
        caller = (gateway_option, self.running.url(self.side_of(who)), "--as", who, "--key", str(key))
        ended = await asyncio.to_thread(run_comity, *arguments, *caller)
        require(ended.status == 0, f"comity {arguments[0]} exited with status {ended.status}: {ended.last_output()}")
        return ended
