"""The real previous release is upgraded under traffic, one side first, by doing only what the plan prints.

The network has the settings for production, and three validators a side.
"""

import asyncio
import json
import re
import shlex
import subprocess
import sys
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import httpx
import pytest

from comity._contracts.catalogue import default_versions
from comity._contracts.release_history import PAST_RELEASES, current_release, has_version, release_number
from comity._ledger.audit.archive_tree import ArchiveTree
from tests.nodes.processes.earlier_clients_support import earlier_clients
from tests.nodes.processes.half_shipped_lot_support import FinishedLot, ship_half, ship_the_rest
from tests.nodes.processes.open_alarm_support import AlarmLane
from tests.nodes.processes.open_decisions_support import OpenDecisions
from tests.nodes.processes.open_recalls_support import OpenRecalls
from tests.support.commands import run_command
from tests.support.harnesses.validator_processes import sources_in
from tests.support.load.workload import STEPS_PER_PASS, Workload
from tests.support.releases.history import RELEASES
from tests.support.releases.networks import network_made_by, sources
from tests.support.waiting import PATIENCE_S, wait_until

KZ, CN = "kz-kgd", "cn-gacc"
PREVIOUS = max(PAST_RELEASES.keys() - {current_release()}, key=release_number)
NEW_VERSIONS = {name: to for name, to in default_versions().items() if not has_version(PREVIOUS, name, to)}
COMITY = [sys.executable, "-m", "comity._nodes.cli"]


class PlannedUpgrade:
    def __init__(self, folder):
        self.earlier = sources(RELEASES[PREVIOUS], folder / "earlier", "comity", compiled=True)
        # What its installation adds: the number that it announces.
        (metadata := self.earlier / f"comity-{PREVIOUS}.dist-info").mkdir()
        (metadata / "METADATA").write_text(f"Name: comity\nVersion: {PREVIOUS}\n")
        network = network_made_by(self.earlier, folder / "net", validators_per_authority=3)
        self.network = network
        self.configs = {each.name: each.config for each in (*network.validators, *network.gateways)}
        self.urls = {each.authority: f"http://{each.http_address}" for each in network.gateways}
        self.keys = {each.name: str(each.key("registrar")) for each in network.authorities}
        self.running = {}
        self.final = []
        self.stopping = threading.Event()

    def start(self, name, program=None):
        if name in self.running:
            self.running[name].terminate()
            assert self.running[name].wait(PATIENCE_S) == 0
        config = self.configs[name]
        with config.with_name("log.jsonl").open("ab") as log:
            command = [*COMITY, config.stem, "run", "--config", config]
            self.running[name] = subprocess.Popen(command, stderr=log, **sources_in(program))

    def wait_ready(self, name):
        (node,) = (each for each in (*self.network.validators, *self.network.gateways) if each.name == name)
        wait_until(
            lambda: httpx.get(f"http://{node.http_address}/readyz").is_success, name, retry_on=httpx.TransportError
        )

    def drive(self):
        """Take trucks across in both directions. Each statement is final before the next is sent."""
        workload = Workload(self.network, 2, seed=1)
        waiting = workload.enrolments()[0]
        with httpx.Client(timeout=PATIENCE_S, headers={"content-type": "application/cose"}) as http:
            while not self.stopping.wait(0.1):
                waiting = waiting or workload.rounds(1)
                for url in self.urls.values():
                    with suppress(httpx.TransportError):
                        response = http.post(f"{url}/v1/statements?wait=final", content=waiting[0])
                        assert response.status_code in (200, 202, 503), response.text
                        if response.status_code == 200:
                            self.final.append(waiting.pop(0))
                            break

    def goes_on(self, blocks):
        goal = len(self.final) + blocks
        wait_until(lambda: (self.traffic.done() and self.traffic.result()) or len(self.final) >= goal, "traffic")

    def registrar(self, side):
        return "--gateway", self.urls[side], "--as", f"{side}/registrar", "--key", self.keys[side]

    def follow_plan(self, side, until):
        """Take each step that the plan prints, until it says `until`. Return the steps."""
        taken, text = [], ""

        def step():
            nonlocal text
            text = run_command("upgrade", "plan", "--gateway", self.urls[side], status=0).stdout.partition("Next: ")[2]
            if node := re.match(r"Install release \S+ at (\S+),", text):
                if taken[-1:] == [node[1]]:  # the gateway polls its validators, and has not seen the restart yet
                    return False
                taken.append(node[1])
                self.start(node[1])
                self.wait_ready(node[1])
                self.goes_on(3)
            elif command := re.search(r"(?m)^  comity (.*)", text):
                words = shlex.split(command[1].replace("REGISTRAR_KEY", shlex.quote(self.keys[side])))
                taken.append(words[1])
                run_command(*words, status=0)
            return text.startswith(until)

        wait_until(step, lambda: f"{until!r}, but the plan says: {text}")
        return taken


@pytest.fixture
def border(tmp_path):
    border = PlannedUpgrade(tmp_path)
    with ThreadPoolExecutor(1) as pool:
        try:
            for name in border.configs:
                border.start(name, border.earlier)
            for name in border.configs:
                border.wait_ready(name)
            border.traffic = pool.submit(border.drive)
            yield border
        finally:
            border.stopping.set()
            for process in border.running.values():
                process.kill()
                process.wait()


def try_too_early(border):
    """Only Kazakhstan has upgraded. China overrides its own release's refusal, and proposes."""
    options = ["--title", "too early", *(f"--contract={name}={to}" for name, to in NEW_VERSIONS.items())]

    def china(*words):
        command = [*COMITY, "governance", *words, *border.registrar(CN)]
        subprocess.run(command, **sources_in(border.earlier), check=True, timeout=PATIENCE_S)

    china("propose", f"{CN}/early", *options, "--release", current_release(), "--without-release")
    border.goes_on(2)
    for words in (("approve", f"{CN}/early"), ("propose", f"{KZ}/early", *options)):
        assert f"{CN}-1 runs {PREVIOUS}" in run_command("governance", *words, *border.registrar(KZ), status=1).output
    assert border.follow_plan(KZ, "Wait until release") == []
    border.goes_on(15)  # more than an approved proposal waits
    china("withdraw", f"{CN}/early", "--reason", "too early")


def follow_both_plans(border, recalls):
    assert sorted(border.follow_plan(KZ, "Wait until release")) == [f"{KZ}-1", f"{KZ}-2", f"{KZ}-3", f"{KZ}-gateway-1"]
    assert f"release {PREVIOUS}: {CN}-1, {CN}-2, {CN}-3" in run_command("status", "--gateway", border.urls[KZ]).stdout
    recalls.start_between()
    if NEW_VERSIONS:
        try_too_early(border)
        assert border.follow_plan(CN, "Wait until the other side has approved")[3:] == [f"{CN}-gateway-1", "propose"]
        border.goes_on(2)
        assert border.follow_plan(KZ, "Nothing") == ["approve"]
    border.follow_plan(CN, "Nothing")
    border.goes_on(2 * STEPS_PER_PASS)
    listed = json.loads(run_command("governance", "list", "--gateway", border.urls[CN], "--json").stdout)
    assert {each["name"]: each["version"] for each in listed["contracts"]} == default_versions()


def audit_archive(border, post, archive):
    border.stopping.set()
    border.traffic.result()
    trust = ("--trust", str(post._trust))
    run_command("export", str(archive), *trust, *post.options_of("kz/auditor"), status=0)
    run_command("audit", str(archive), *trust, status=0)
    tree = ArchiveTree(archive)
    entries = Counter(map(tree.entry, range(tree.checkpoint.size)))
    assert {entries[raw] for raw in (*border.final, *post.acknowledged)} == {1}


@pytest.mark.processes
async def test_both_sides_follow_the_plan_and_the_border_never_stops(border, tmp_path):
    await asyncio.to_thread(border.goes_on, STEPS_PER_PASS)
    lot = await asyncio.to_thread(ship_half, border.network, border.urls[KZ])
    finished = await asyncio.to_thread(FinishedLot, lot.post)
    decisions = await asyncio.to_thread(OpenDecisions, lot.post, lot.trucks[-1])
    recalls = OpenRecalls(lot.post, border.network, border.earlier, border.urls)
    await asyncio.to_thread(recalls.start_before)
    lane = AlarmLane(border.network, border.urls[KZ], lot.post.keys, tmp_path)
    async with earlier_clients(border.earlier, border.network, border.urls[CN], lot.post, tmp_path) as clients:
        await asyncio.to_thread(clients.begin_trip)
        async with lane.alarming_under(border.earlier):
            await asyncio.to_thread(follow_both_plans, border, recalls)
        await clients.finish_trip()
    assert await asyncio.to_thread(decisions.held_trips) > recalls.trips
    await asyncio.to_thread(recalls.finish)
    await asyncio.to_thread(decisions.finish)
    await asyncio.to_thread(finished.derive)
    await asyncio.to_thread(ship_the_rest, lot)
    assert await asyncio.to_thread(decisions.held_trips) == set()
    source = await asyncio.to_thread(lot.post.further_trip)
    assert (await lane.upgrade_and_close(source))["hold"]["alarm"]
    await asyncio.to_thread(audit_archive, border, lot.post, tmp_path / "archive")
    assert not any('"event": "halted"' in each.with_name("log.jsonl").read_text() for each in border.configs.values())
