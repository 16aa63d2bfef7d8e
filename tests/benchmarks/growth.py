"""What ten times the history costs: `python -m tests.benchmarks.growth`.

It builds one ledger at 2,200 crossings a day, and keeps a copy after its first day and two hours. The original goes on
for ten more days. Both then continue at that rate and take turns, so that the machine's drift favours neither.
All times are processor time in this process, and each is the median of its turns.
"""

import argparse
import asyncio
import copy
import json
import os
import pickle
import shutil
import sys
import tempfile
import time
import tracemalloc
from collections import defaultdict
from contextlib import asynccontextmanager, contextmanager
from dataclasses import replace
from pathlib import Path
from statistics import median

import httpx

from comity._api.gateway.config import GatewayConfig, ValidatorEndpoint
from comity._api.gateway.core import Gateway
from comity._api.gateway.server.http import create_app
from comity._api.protocol.tokens import sign_token
from comity._api.runtime.logs import configure_logs
from comity._contracts.audit.movement_review import MovementReviewer
from comity._contracts.audit.replay import ContractReplay
from comity._contracts.queries.dwell import DAY_MS, date_text, day_of
from comity._ledger.algorithms import PrivateKey
from comity._ledger.archive.export import archive_policy, export_archive
from comity._ledger.archive.recheck import next_slice
from comity._ledger.audit.periods.audit import audit_period, load_start
from comity._ledger.audit.periods.states import KeptStates, with_paths
from comity._ledger.tlog.policy import parse_policy
from comity._nodes.archives.periods import enrolled_keys
from comity._nodes.setup.provisioning.rehearsal_network import init_network
from comity._nodes.validator.ordering.blocks import encode_block
from tests.benchmarks.machine import describe_commit, describe_machine
from tests.figures.overview_support import load_overview
from tests.support.commands import run_command
from tests.support.harnesses.indexed_post import LocalPool
from tests.support.harnesses.validator_processes import required_binding
from tests.support.load.block_executor import BlockExecutor
from tests.support.load.long_ledger import make_final
from tests.support.load.processes import AUTHORITIES, ORIGIN
from tests.support.load.recovery import measure_recovery
from tests.support.load.workload import STEPS_PER_PASS, Workload

HOUR_MS = 3_600_000
CONSOLES = 10
# Consoles poll every 15 s.
BLOCKS_PER_POLL = 9
# Less than the short ledger has: an archive within one slice is rechecked whole.
RECHECK_BUNDLES = 128


def progress(text):
    sys.stderr.write(f"{time.strftime('%H:%M:%S')} {text}\n")


class GrowingLedger:
    """A validator's ledger, the traffic that extends it, and what has been measured on it."""

    def __init__(self, network, folder, workload, now_ms, crossings):
        self.network, self.folder, self.workload, self.now_ms = network, folder, workload, now_ms
        self.crossings, self.lanes = crossings, workload._lanes
        self.round_ms = DAY_MS * self.lanes // (crossings * STEPS_PER_PASS)
        self.archive, self.trust = folder / "archive", network.authorities[0].policy
        self.seconds, self.facts, self._signed = defaultdict(list), {}, []
        self.open()

    def open(self):
        self.executor = BlockExecutor(self.network, self.folder / "ledger")
        execution = self.executor.execution
        self.chain, self.lists = self.executor.chain, self.executor.lists
        self.records = execution._indexes._records
        self.index = execution._indexes._log_index

    def copy(self, folder):
        self.executor.close()
        shutil.copytree(self.folder, folder)
        self.open()
        return GrowingLedger(self.network, folder, copy.deepcopy(self.workload), self.now_ms, self.crossings)

    @contextmanager
    def timed(self, name, times=1):
        began_s = time.process_time()
        yield
        self.seconds[name].append((time.process_time() - began_s) / times)

    def execute(self, raws):
        self.executor.execute([encode_block(self.network.validators[0].name, self.now_ms, raws)])

    def take(self, count):
        """Return the next statements, at most to the end of the round, and let their time pass."""
        if not self._signed:
            self.workload._signers = replace(self.workload._signers, iat_s=self.now_ms // 1000)
            self._signed = self.workload.rounds(1)
        taken, self._signed = self._signed[:count], self._signed[count:]
        self.now_ms += self.round_ms * len(taken) // self.lanes
        return taken

    def grow(self, duration_ms):
        """Let time pass, with a block for each round: that is far quicker to build than one for each statement."""
        until_ms = self.now_ms + duration_ms
        while self.now_ms < until_ms:
            self.execute(self.take(self.lanes))
        while self.lists.list_waiting() or self.index.dwell_times.summarise():
            pass
        make_final(self.network, self.chain)

    def back_up(self):
        policy = archive_policy(parse_policy(self.trust.read_bytes()))
        with next_slice(self.archive, min(RECHECK_BUNDLES, self.crossings // 16)) as recheck:
            export_archive(self.chain, self.archive, policy, self.chain.latest_final[1], recheck=recheck)

    def ask_archive(self):
        """Ask for one consignment, and for the dwell times of the last full day."""
        day = date_text(day_of(self.now_ms) - 1)
        options = ("--policy", self.trust, "--index", self.folder / "index", "--json")
        run_command("find", "26KZBKT/00000001", "--archive", self.archive, *options, status=0)
        run_command("dwell", self.archive, "--from", day, "--to", day, "--allow-partial", *options, status=0)


@asynccontextmanager
async def consoles_of(post):
    """Yield a function that asks the post's gateway as customs."""
    authority = post.network.authorities[0]
    endpoints = (ValidatorEndpoint("kz-kgd-1", "127.0.0.1", 1),)  # never dialled
    config = GatewayConfig(name="gateway", authority=authority.name, origin=ORIGIN, validators=endpoints)
    gateway = Gateway(config, LocalPool(post, endpoints))
    ledger = gateway.binding._genesis_sha256 = required_binding(post.network)  # no validator sends its status here
    key = PrivateKey.from_pem(authority.key("system").read_bytes())
    async with httpx.AsyncClient(transport=httpx.ASGITransport(create_app(gateway)), base_url="http://gateway") as http:

        async def ask(path, **query):
            scope = {"origin": ORIGIN, "authority": authority.name, "genesis_sha256": ledger}
            token = sign_token(key, issuer=f"{authority.name}/system", now_s=int(time.time()), **scope)
            response = await http.get(f"/v1/{path}", params=query, headers={"authorization": f"Bearer {token}"})
            return response.raise_for_status().json()

        ask.gateway = gateway
        yield ask


async def measure_validators(short, long, polls):
    """Blocks of one statement, as at the pilot's rate, between the polls of ten consoles."""
    async with consoles_of(short) as ask_short, consoles_of(long) as ask_long:
        for _ in range(polls):
            for post, ask in ((short, ask_short), (long, ask_long)):
                raws = [post.take(1) for _ in range(BLOCKS_PER_POLL)]
                with post.timed("block", BLOCKS_PER_POLL):
                    for each in raws:
                        post.execute(each)
                ask.gateway.reports = type(ask.gateway.reports)()  # its entries would have expired by now
                with post.timed("overview", CONSOLES):
                    for _ in range(CONSOLES):
                        post.facts["trucks_shown"] = await load_overview(ask, post, shown_days=2)
                        await ask("work", limit=50)


def measure_start(post):
    post.executor.close()
    tracemalloc.start()
    post.open()
    post.facts["start_kb"] = tracemalloc.get_traced_memory()[0] // 1024
    tracemalloc.stop()


def measure_archives(posts, hours):
    """Each hour is backed up and then queried. Afterwards, all these hours are audited as one period."""
    starts = {}
    for post in posts:
        post.grow(0)
        post.back_up()
        starts[post] = post.chain.size
        with post.timed("first question to the archive"):
            post.ask_archive()
        with post.timed("saving the state"):
            records = with_paths((key.encode(), value) for key, value in post.chain.state.items())
            KeptStates(post.folder / "states").add(post.chain.size, post.chain.last_block, records)
        post.facts["state_bytes"] = sum(each.stat().st_size for each in (post.folder / "states").iterdir())
    for _ in range(hours):
        for post in posts:
            post.grow(HOUR_MS)
            with post.timed("hourly backup"):
                post.back_up()
            for name in ("question to the archive after a new hour", "repeated question to the archive"):
                with post.timed(name):
                    post.ask_archive()
    for post in (*posts, *reversed(posts)):
        with post.timed("loading the state"):
            start = load_start(
                post.archive, KeptStates(post.folder / "states"), starts[post], enrolled_keys, MovementReviewer()
            )
        with post.timed("re-executing the last period"):
            report = audit_period(post.archive, post.trust.read_bytes(), ContractReplay(), start)
        if not report.holds:
            raise ValueError(f"the audit of the last period failed: {report.faults[:3]}")
        post.facts["statements_in_period"] = report.period.statements


def measure_recovery_of(post):
    found = measure_recovery(post.executor.store, post.folder / "recovered")
    for name, cost in (("until it cosigns", found.until_cosigning), ("until it is complete", found.until_complete)):
        post.seconds[f"new validator, {name}"].append(cost.processor_s)
        post.facts[f"bytes {name}"] = cost.bytes
    post.seconds["new validator, first look-up by plate"].append(found.first_lookup_s)


def build(folder, crossings):
    """Return the short and the long ledger. They end at the same time of day, so that their overviews are alike."""
    began_ms = (time.time_ns() // 1_000_000 // DAY_MS - 13) * DAY_MS
    network = init_network(folder / "network", origin=ORIGIN, authorities=AUTHORITIES, time_ms=began_ms)
    # The trucks under way. Each sends one statement in a round, so a crossing takes about an hour.
    workload = Workload(network, 2 * -(-crossings // 48), seed=5)
    workload._signers = replace(workload._signers, iat_s=began_ms // 1000)
    (folder / "long").mkdir()
    long = GrowingLedger(network, folder / "long", workload, began_ms, crossings)
    for wave in (*workload.enrolments(), *workload.to_their_places()):
        long.execute(wave)
    long.grow(DAY_MS + 2 * HOUR_MS)
    short = long.copy(folder / "short")
    for day in range(1, 11):
        progress(f"{day} of 11 days built: {long.chain.size} entries")
        long.grow(short.now_ms + day * DAY_MS - long.now_ms)
    return short, long


def copies_of(kept, folder, crossings):
    """Return copies of the two ledgers in `kept`, which are built unless an earlier run left them there."""
    saved = kept / f"{crossings}.pickle"
    if not saved.exists():
        posts = build(kept / str(crossings), crossings)
        for post in posts:
            post.executor.close()
        saved.write_bytes(pickle.dumps([(post.network, post.folder, post.workload, post.now_ms) for post in posts]))
    return [
        GrowingLedger(network, shutil.copytree(source, folder / source.name), workload, now_ms, crossings)
        for network, source, workload, now_ms in pickle.loads(saved.read_bytes())
    ]


def measure(posts, polls, hours):
    short, long = posts
    progress("blocks and consoles")
    asyncio.run(measure_validators(short, long, polls))
    progress("archives")
    measure_archives(posts, hours)
    progress("new validators")
    for post in posts:
        measure_recovery_of(post)
        measure_start(post)
        post.facts |= {"entries": post.chain.size, "statements": post.chain.size - post.chain.height - 1}
        post.executor.close()
    costs = {
        name: {
            "short_ms": round(1000 * median(short.seconds[name]), 2),
            "long_ms": round(1000 * median(long.seconds[name]), 2),
            "ratio": round(median(long.seconds[name]) / median(short.seconds[name]), 2),
        }
        for name in short.seconds
    }
    return {"short": short.facts, "long": long.facts, "costs": costs}


def main():
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.growth", description=__doc__)
    parser.add_argument("--crossings", type=int, default=2200, help="a day")
    parser.add_argument("--polls", type=int, default=20, help="of each console")
    parser.add_argument("--hours", type=int, default=5, help="to back up, query and audit")
    parser.add_argument("--keep", type=Path, help="a folder that keeps the two ledgers for the next run")
    arguments = parser.parse_args()
    configure_logs("error")
    described = {"machine": describe_machine(), **describe_commit()}
    with tempfile.TemporaryDirectory(prefix="comity-growth-") as folder:
        os.environ["XDG_CACHE_HOME"] = folder
        posts = copies_of((arguments.keep or Path(folder)).resolve(), Path(folder), arguments.crossings)
        found = measure(posts, arguments.polls, arguments.hours)
    sys.stdout.write(json.dumps({**described, **found}, indent=2) + "\n")


if __name__ == "__main__":
    main()
