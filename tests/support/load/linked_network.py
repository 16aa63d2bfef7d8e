"""Validators and gateways of one release as real processes, whose two sides can be joined by a slow link."""

import asyncio
import contextlib
import json
import time
from collections.abc import AsyncIterator, Callable, Sequence
from hashlib import sha256
from pathlib import Path
from typing import Any

from comity._api.proto import validator_pb2
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.statement import sign_statement
from comity._nodes.config import Address
from comity._nodes.setup.provisioning.rehearsal_network import Network
from tests.support.harnesses.validator_processes import (
    Signer,
    ValidatorClient,
    ValidatorProcesses,
    accepted,
    comity_in,
    sources_in,
    until,
    wait_ready,
)
from tests.support.load.large_declarations import large_lodging
from tests.support.load.paced import Latencies, Request, run_paced
from tests.support.load.raw_http import Answer
from tests.support.load.shape import REHEARSAL, Shape
from tests.support.releases.networks import network_made_by

READY_S = 60.0
FINAL = "final"
COSE = "Content-Type: application/cose\r\n"


class LinkedNetwork:
    """A running network of one release, and the load generator's view of it."""

    def __init__(self, network: Network) -> None:
        self.network = network
        self.gateways: dict[str, Address] = {each.authority: each.http_address for each in network.gateways}
        self.acknowledged: set[str] = set()

    async def status(self) -> Any:
        async with ValidatorClient(self.network, self.network.validators[0].name) as client:
            return await client.status()

    async def leaders_side(self) -> str:
        async def leader() -> str:
            return str((await self.status()).leader)

        return str(await until(leader, timeout_s=READY_S, what="a leader")).rpartition("-")[0]

    async def entries(self, first: int, end: int) -> list[bytes]:
        raws: list[bytes] = []
        async with ValidatorClient(self.network, self.network.validators[0].name) as client:
            while first + len(raws) < end:
                page = await client.stub.GetEntries(validator_pb2.EntriesQuery(first=first + len(raws), limit=100))
                raws += [entry.raw for entry in page.entries]
        return raws[: end - first]

    async def send(self, authority: str, raws: Sequence[bytes], per_s: float) -> Latencies:
        requests = [Request(self.gateways[authority], "POST", "/v1/statements?wait=final", raw, COSE) for raw in raws]
        return await run_paced(requests, per_s, self._judge, FINAL)

    def _judge(self, answer: Answer) -> str:
        document = json.loads(answer.body)
        if document.get("index") is not None:
            self.acknowledged.add(document["id"])
        return str(document.get("state") or document.get("code") or answer.status)

    async def small(self, authority: str, per_s: int, seconds: float) -> Latencies:
        signer = Signer(self.network, authority)
        return await self.send(authority, [signer.enrol().raw for _ in range(int(per_s * seconds))], per_s)

    async def declarations(self, home: str, count: int) -> list[bytes]:
        """Enrol a declarant, and return its signed declarations."""
        signer, key = Signer(self.network, home), PrivateKey.generate(EDDSA)
        name, partner = f"{signer.country}/declarant/bulk", next(each for each in self.gateways if each != home)

        def sign(by: PrivateKey, kind: str, iss: str, sub: str, payload: dict[str, Any]) -> Any:
            cti = sha256(sub.encode()).digest()[:16]
            return sign_statement(
                by,
                kind=kind,
                iss=iss,
                sub=sub,
                iat_s=int(time.time()),
                cti=cti,
                payload=payload,
                genesis_sha256=signer.genesis_sha256,
            )

        enrolment = {"key": key.public.cose_key, "roles": ["declarant"]}
        async with ValidatorClient(self.network, f"{home}-1") as client:
            await accepted(client, sign(signer.key, "registry.enrol", signer.issuer, name, enrolment))
        return [sign(key, "declaration.lodge", name, *large_lodging(n, home, partner)).raw for n in range(count)]


def _has_majority_only_on_request(program: Path) -> bool:
    return any("majority: bool" in source.read_text() for source in program.glob("nodes/**/rehearsal_network.py"))


@contextlib.asynccontextmanager
async def running(
    program: Path | None,
    directory: Path,
    configure: Callable[[Network], None],
    contracts: dict[str, int] | None = None,
    shape: Shape = REHEARSAL,
) -> AsyncIterator[LinkedNetwork]:
    """Run the validators and gateways of a release, or of this checkout. `configure` may change their files first."""
    options = shape.init_options()
    if program is not None and _has_majority_only_on_request(program):
        options["majority"] = True
    network = await asyncio.to_thread(network_made_by, program, directory, contracts, **options)
    configure(network)
    processes, gateways = ValidatorProcesses(network), []
    processes.start(program=program)
    try:
        for gateway in network.gateways:
            command = (*comity_in(program), "gateway", "run", "--config", str(gateway.config))
            with gateway.config.with_name("log.jsonl").open("ab") as log:
                gateways.append(
                    await asyncio.create_subprocess_exec(*command, **sources_in(program), stdout=log, stderr=log)
                )
        await wait_ready(network, processes.running, timeout_s=READY_S)
        for name in shape.down(network):
            processes.kill(name)
        ledger = LinkedNetwork(network)
        for authority in ledger.gateways:

            async def answers(authority: str = authority) -> bool:
                return bool((await ledger.small(authority, 1, 1)).milliseconds)

            await until(answers, timeout_s=READY_S, what=f"the gateway of {authority}")
        yield ledger
    finally:
        processes.kill(*processes.running)
        for process in gateways:
            process.kill()
            await process.wait()
