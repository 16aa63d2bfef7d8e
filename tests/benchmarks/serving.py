"""Proofs and tiles from one gateway: ``python -m tests.benchmarks.serving [--entries N] [--requests N]``.

Three real validators hold a `long_ledger`, behind a one-worker gateway. Keep-alive connections request in sequence:

- `proofs_first`: proofs of statements throughout the log, each once;
- `proofs_again`: the same proofs again;
- `tiles_full`, `tiles_partial`: hash tiles, the partial ones in varying widths;
- `bundles`: the uncompressed entries of full tiles, as a mirror or an auditor reads them.

Every response is checked against the ledger. It reports requests per second, latency, and CPU microseconds per request
for the gateway, the validators and the load generator, with the bare cost of a signature check. `gateway_bound_per_s`
is the gateway's rate on a dedicated core, which is more reliable on a busy machine.
"""

import argparse
import asyncio
import json
import random
import sys
import tempfile
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import psutil

from comity._api.protocol.tokens import sign_token
from comity._ledger.algorithms import PrivateKey
from comity._ledger.chain.chain import Chain
from comity._ledger.merkle import TILE_WIDTH, leaf_hash
from comity._ledger.tlog.tiles import ENTRIES, tile_path
from comity._nodes.setup.provisioning.rehearsal_network import init_network
from comity._nodes.validator.environment import Environment
from tests.benchmarks.machine import describe_commit, describe_machine, percentiles
from tests.benchmarks.signatures import bare_check_us
from tests.support.harnesses.validator_processes import (
    AUTHORITIES,
    ORIGIN,
    ValidatorProcesses,
    required_binding,
    start_gateway,
    until,
    wait_indexed,
    wait_ready,
)
from tests.support.load.long_ledger import copy_ledger, make_long_ledger
from tests.support.load.raw_http import HttpConnection

AUTHORITY = "kz-kgd"
ENTRIES_MADE = 60_000
REQUESTS = 8_000
CONNECTIONS = 16
# Asked before anything is measured: connections, caches of the interpreter.
WARM_UP = 500
# A validator indexes some 10,000 entries a second, beside all else.
INDEXING_TIMEOUT_S = 300.0
STATEMENT_START = b"\xd2\x84"


class WrongAnswer(Exception):
    """The gateway's response differs from the ledger, so the measurement is invalid."""


@dataclass(frozen=True, slots=True)
class Question:
    """A request and the expected prefix of its response or, if `whole`, the complete response."""

    target: str
    expected: bytes
    whole: bool


class _Served:
    """The gateway and validator processes, and their CPU usage."""

    def __init__(self, gateway: psutil.Process, validators: Sequence[psutil.Process]) -> None:
        self._gateway, self._validators = gateway, validators

    def used_s(self) -> tuple[float, float, float]:
        return (
            _processor_s(self._gateway),
            sum(map(_processor_s, self._validators)),
            _processor_s(psutil.Process()),
        )

    def gateway_rss_mb(self) -> float:
        return round(float(self._gateway.memory_info().rss) / 2**20, 1)


def _processor_s(process: psutil.Process) -> float:
    times = process.cpu_times()
    return float(times.user + times.system)


def _questions(chain: Chain, requests: int) -> dict[str, list[Question]]:
    """What each stage asks. A proof is known by its index, everything else to the last byte."""
    chooser = random.Random(7)
    indices = chooser.sample(range(1, chain.size), min(chain.size - 1, 2 * requests))
    proofs: list[Question] = []
    for index in indices:
        raw = chain.entry(index)
        if raw.startswith(STATEMENT_START) and len(proofs) < requests:
            head = b"c2sp.org/tlog-proof@v1\nindex %d\n" % index
            proofs.append(Question(f"/v1/statements/{leaf_hash(raw).hex()}/proof", head, False))
    full = chain.size // TILE_WIDTH

    def tile(level: int, number: int, width: int) -> Question:
        path = tile_path(level, number, width)
        return Question(f"/log/{path}", chain.tile(path), True)

    hashes = [tile(0, number, TILE_WIDTH) for number in range(full)]
    bundles = [tile(ENTRIES, number, TILE_WIDTH) for number in range(full)]
    partial = [tile(0, chooser.randrange(full), width) for width in range(1, TILE_WIDTH)]
    return {
        "proofs_first": proofs,
        "proofs_again": proofs,
        "tiles_full": [hashes[number % len(hashes)] for number in range(requests)],
        "tiles_partial": [partial[number % len(partial)] for number in range(requests)],
        "bundles": [bundles[number % len(bundles)] for number in range(requests)],
    }


async def _ask_all(
    host: str, port: int, questions: Sequence[Question], headers: str, connections: int
) -> tuple[list[float], float]:
    """Milliseconds of each answer, and seconds of all. WrongAnswer for the first that is not right."""
    latencies_ms: list[float] = []
    waiting = iter(questions)

    async def one() -> None:
        connection = await HttpConnection.open(host, port)
        try:
            for question in waiting:
                started = time.perf_counter()
                answer = await connection.request("GET", question.target, b"", headers)
                latencies_ms.append((time.perf_counter() - started) * 1e3)
                body = answer.body if question.whole else answer.body[: len(question.expected)]
                if answer.status != 200 or body != question.expected:
                    raise WrongAnswer(f"{question.target}: {answer.status} {answer.body[:200]!r}")
        finally:
            await connection.close()

    started = time.perf_counter()
    async with asyncio.TaskGroup() as group:
        for _ in range(connections):
            group.create_task(one())
    return latencies_ms, time.perf_counter() - started


async def _measure(
    host: str,
    port: int,
    stages: dict[str, list[Question]],
    headers: Callable[[], str],
    connections: int,
    served: _Served,
) -> dict[str, Any]:
    report: dict[str, Any] = {}
    warm = stages["tiles_full"][:WARM_UP]
    await _ask_all(host, port, warm, headers(), connections)
    for name, questions in stages.items():
        bare_us = bare_check_us()
        before = served.used_s()
        latencies_ms, took_s = await _ask_all(host, port, questions, headers(), connections)
        gateway, validators, generator = (
            (now - then) / len(questions) * 1e6 for now, then in zip(served.used_s(), before, strict=True)
        )
        bare_us = (bare_us + bare_check_us()) / 2
        report[name] = {
            "requests": len(questions),
            "per_s": round(len(questions) / took_s),
            "ms": percentiles(latencies_ms),
            "gateway_us": round(gateway, 1),
            "validators_us": round(validators, 1),
            "load_generator_us": round(generator, 1),
            "bare_check_us": round(bare_us, 1),
            "gateway_to_bare_check": round(gateway / bare_us, 2),
            "gateway_bound_per_s": round(1e6 / max(gateway, 0.1)),
            "gateway_rss_mb": served.gateway_rss_mb(),
        }
        sys.stderr.write(f"{time.strftime('%H:%M:%S')} {name}: {report[name]['per_s']} a second\n")
    return report


async def measure_serving(directory: Path, entries: int, requests: int, connections: int) -> dict[str, Any]:
    """See the module. The ledger is made in `directory`."""
    network = init_network(directory / "network", origin=ORIGIN, authorities=AUTHORITIES)
    first, *others = network.validators
    data = make_long_ledger(network, first.name, entries, TILE_WIDTH, lambda text: None, every_block_final=True)
    for each in others[:-1]:  # three of four: a majority, and both authorities
        copy_ledger(network, data, each.name)
    store = Environment().open_store(data / "ledger")
    chain = Chain.open(store)
    stages, size = _questions(chain, requests), chain.size
    store.close()
    authority = next(each for each in network.authorities if each.name == AUTHORITY)
    registrar = PrivateKey.from_pem(authority.key("registrar").read_bytes())

    def headers() -> str:
        scope = {"origin": ORIGIN, "authority": AUTHORITY, "genesis_sha256": required_binding(network)}
        token = sign_token(registrar, issuer=f"{AUTHORITY}/registrar", now_s=int(time.time()), **scope)
        return f"Authorization: Bearer {token}\r\nAccept-Encoding: identity\r\n"

    processes = ValidatorProcesses(network)
    names = [each.name for each in network.validators[:-1]]
    gateway = next(each for each in network.gateways if each.authority == AUTHORITY)
    host, port = gateway.http_address.host, gateway.http_address.port
    processes.start(*names)
    process = start_gateway(gateway.config)
    try:
        await wait_ready(network, names)
        await wait_indexed(network, names, timeout_s=INDEXING_TIMEOUT_S)

        async def follows() -> bool:
            try:
                connection = await HttpConnection.open(host, port)
            except OSError:
                return False
            try:
                answer = await connection.request("GET", "/log/checkpoint")
                return answer.status == 200 and int(answer.body.split(b"\n")[1]) >= size
            finally:
                await connection.close()

        await until(follows, what=f"{gateway.name} serving {size} entries")
        validators = [psutil.Process(each.pid) for each in processes.running.values()]
        served = _Served(psutil.Process(process.pid), validators)
        return {"entries": size, **await _measure(host, port, stages, headers, connections, served)}
    finally:
        process.terminate()
        process.wait(timeout=30)
        for name in list(processes.running):
            processes.kill(name)


def run(entries: int, requests: int, connections: int) -> dict[str, Any]:
    machine, commit = describe_machine(), describe_commit()
    with tempfile.TemporaryDirectory(prefix="comity-bench-serving-") as name:
        report = asyncio.run(measure_serving(Path(name), entries, requests, connections))
    return {"machine": machine, "commit": commit, "connections": connections, **report}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--entries", type=int, default=ENTRIES_MADE)
    parser.add_argument("--requests", type=int, default=REQUESTS, help="of each kind")
    parser.add_argument("--connections", type=int, default=CONNECTIONS)
    arguments = parser.parse_args()
    report = run(arguments.entries, arguments.requests, arguments.connections)
    sys.stdout.write(json.dumps(report, indent=2) + "\n")


if __name__ == "__main__":
    main()
