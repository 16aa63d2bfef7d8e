"""Saturated throughput with a reader, beside CometBFT: `python -m tests.benchmarks.throughput`.

A shared machine's speed drifts by a third within minutes, which is more than the difference to be measured. So the
networks run side by side, and get the same load in turns of a few seconds. One is ours, and takes every other turn
with an officer's queue being read at each gateway. The other is CometBFT with our executor as its application.
CometBFT's bare key-value store, which does far less for each transaction, is measured at the end.

Each turn also counts the processor time of both systems and of the load generator. A system is saturated if the cores
are busy throughout its turns, and the resting one has only a small share of them.
"""

import argparse
import asyncio
import json
import sys
import tempfile
import time
from collections import Counter, defaultdict
from pathlib import Path
from statistics import median

from comity._api.proto import validator_pb2
from comity._ledger.tlog.entry import Genesis
from comity._nodes.setup.provisioning.rehearsal_network import init_network
from tests.benchmarks import cometbft, processor_time
from tests.benchmarks.machine import describe_commit, describe_machine
from tests.benchmarks.saturated import LoadFailed, drive_all
from tests.support.harnesses.validator_processes import ValidatorClient
from tests.support.load import linked_network
from tests.support.load.processes import AUTHORITIES, ORIGIN
from tests.support.load.raw_http import HttpConnection
from tests.support.load.shape import add_shape_options, shape_of
from tests.support.load.unlimited import lift_limits
from tests.support.load.workload import Workload

WINDOW = 800
# As a console's queue does.
READ_EVERY_S = 1.5
STATEMENT_BYTES = 295
WITH_READER, SAME_WORK = "Comity, with readers", "CometBFT with our executor"
OUR_PROGRAMS = ("validators", "gateways")
THEIR_PROGRAMS = ("CometBFT", "executors")


def program_of(command):
    if "cometbft_application" in command:
        return "executors"
    if "--proxy_app" in command:
        return "CometBFT"
    return "gateways" if " gateway run " in command else "validators"


def processor_figures(seconds, own, statements):
    """Describe a system's turns, given the processor time of every program during them."""
    own_s = sum(seconds[program] for program in own)
    available_s = seconds.total()
    resting_s = sum(seconds[program] for program in OUR_PROGRAMS + THEIR_PROGRAMS) - own_s
    shares = {"own": own_s, "resting_system": resting_s} | {name: seconds[name] for name in processor_time.OTHERS}
    return {
        "processor_ms_per_statement": round(1000 * own_s / statements, 2),
        "processor_ms_by_program": {program: round(1000 * seconds[program] / statements, 2) for program in own},
        "share_of_cores": {name: round(each / available_s, 3) for name, each in shares.items()},
    }


class Ours:
    def __init__(self, network, lanes):
        self.network, self.workload, self.read_ms = network, Workload(network, lanes, seed=1), defaultdict(list)

    async def send(self, lanes):
        tally = await drive_all([gateway.grpc_address for gateway in self.network.gateways], lanes, WINDOW)
        if tally.final != sum(map(len, lanes)):
            raise LoadFailed(f"expected only final statements, got {dict(tally.outcomes)}")

    async def send_while_reading(self, lanes):
        async with asyncio.TaskGroup() as group:
            readers = [group.create_task(self._read_queue(gateway)) for gateway in self.network.gateways]
            await self.send(lanes)
            for reader in readers:
                reader.cancel()

    async def list_everything(self):
        """Have every validator list what the turns without readers have deferred, so that readers do not pay for it."""
        query = validator_pb2.TradeQuery(first_month="2000-01", last_month="2000-01")
        for validator in self.network.validators:
            async with ValidatorClient(self.network, validator.name) as client:
                while not (await client.stub.GetTrade(query)).complete:
                    pass

    async def _read_queue(self, gateway):
        token = self.workload.token(f"{gateway.authority}/system", gateway.authority)
        headers = f"Authorization: Bearer {token}\r\n"
        connection = await HttpConnection.open(gateway.http_address.host, gateway.http_address.port)
        try:
            while True:
                began_s = time.perf_counter()
                answer = await connection.request("GET", "/v1/work?limit=50", headers=headers)
                if answer.status not in (200, 503):
                    raise LoadFailed(f"the queue was not served: {answer.body[:300]}")
                self.read_ms[answer.status].append(1000 * (time.perf_counter() - began_s))
                await asyncio.sleep(READ_EVERY_S)
        finally:
            await connection.close()


async def set_up(workload, send):
    for waves in (workload.enrolments(), workload.to_their_places()):
        for wave in waves:
            await send([[statement] for statement in wave])


async def measure(directory, shape, lanes, steps, turns, store_s):
    other = init_network(directory / "keys", origin=ORIGIN, authorities=AUTHORITIES, **shape.init_options())
    spent = defaultdict(list)
    used_s = defaultdict(Counter)
    async with (
        linked_network.running(None, directory / "own", lift_limits, shape=shape) as ledger,
        cometbft.Peers(directory / "executor", 2 * shape.validators, network=other) as peers,
    ):
        ours, theirs = Ours(ledger.network, lanes), Workload(other, lanes, seed=1)
        contracts = dict(Genesis.decode(ledger.network.genesis.read_bytes()).contracts)
        await set_up(ours.workload, ours.send)
        await set_up(theirs, peers.send)
        contenders = [
            (WITH_READER, ours.workload, ours.send_while_reading),
            (SAME_WORK, theirs, peers.send),
            ("Comity, without readers", ours.workload, ours.send),
        ]
        for turn in range(turns):
            sys.stderr.write(f"turn {turn + 1} of {turns}\n")
            # There and back, so that a steady drift favours nobody.
            for name, workload, send in contenders[:: -1 if turn % 2 else 1]:
                signed = await asyncio.to_thread(workload.lanes, steps)
                if name == WITH_READER:
                    await ours.list_everything()
                before_s = processor_time.by_program(program_of)
                began_s = time.perf_counter()
                await send(signed)
                spent[name].append(time.perf_counter() - began_s)
                used_s[name] += processor_time.by_program(program_of) - before_s
    rates = {name: turns * lanes * steps / sum(seconds) for name, seconds in spent.items()}
    if store_s:
        async with cometbft.Peers(directory / "store", 2 * shape.validators) as peers:
            rates["CometBFT's key-value store"] = await cometbft.saturated(peers, STATEMENT_BYTES, store_s)
    systems = {
        name: {
            "per_s": round(rate),
            "to_same_work": round(rate / rates[SAME_WORK], 2),
            "by_turn": [round(lanes * steps / seconds) for seconds in spent.get(name, ())],
        }
        for name, rate in rates.items()
    }
    for name, seconds in used_s.items():
        own = THEIR_PROGRAMS if name == SAME_WORK else OUR_PROGRAMS
        systems[name] |= processor_figures(seconds, own, turns * lanes * steps)
    reads = {status: {"count": len(times), "p50_ms": round(median(times))} for status, times in ours.read_ms.items()}
    return {"network": str(shape), "contracts": contracts, "systems": systems, "reads_by_status": reads}


def main():
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.throughput", description=__doc__)
    parser.add_argument("--lanes", type=int, default=1000, help="trucks that cross at a time")
    parser.add_argument("--steps", type=int, default=8, help="statements of each truck in a turn")
    parser.add_argument("--turns", type=int, default=4)
    parser.add_argument("--seconds", type=int, default=20, help="of the key-value store; 0 leaves it out")
    add_shape_options(parser)
    arguments = parser.parse_args()
    shape = shape_of(parser, arguments)
    with tempfile.TemporaryDirectory(prefix="comity-bench-") as folder:
        found = asyncio.run(
            measure(Path(folder), shape, arguments.lanes, arguments.steps, arguments.turns, arguments.seconds)
        )
    sys.stdout.write(json.dumps({"machine": describe_machine(), **describe_commit(), **found}, indent=2) + "\n")


if __name__ == "__main__":
    main()
