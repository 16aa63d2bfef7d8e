"""The steps of `comity demo --connect`: two national systems and a carrier take part through `comity connect` alone."""

import asyncio
import json
import time
from collections import Counter
from collections.abc import Mapping
from dataclasses import asdict
from pathlib import Path
from typing import Any, Final

from comity._nodes.demo.checks.archive import run_comity
from comity._nodes.demo.context import DemoRun
from comity._nodes.demo.delivery import Receipt, StatementDelivery
from comity._nodes.demo.national_systems import ChineseSystem, KazakhSystem, NationalSystem
from comity._nodes.demo.network import RunningNetwork
from comity._nodes.demo.processes import NodeProcess, NodeProcesses, comity_command
from comity._nodes.demo.steps import require
from comity.client import Event

_EXPORTS_PER_SIDE: Final = 5
_KILLS_PER_SIDE: Final = 3
_TIMEOUT_S: Final = 180.0
_TICK_S: Final = 0.2
_SYSTEMS: Final[dict[str, type[KazakhSystem | ChineseSystem]]] = {"KZ": KazakhSystem, "CN": ChineseSystem}
_LIFE: Final = ("lodge", "register", "accept", "release", "recognise", "declare_import", "release_import")
_CARRIER_CONFIG: Final = """
gateway = "{gateway}"
policy = {policy}
participant = "{carrier}"
key = {key}
data = "data"

[out.certificates]
folder = "certificates"
format = "crossing"

[out.stops]
folder = "stops"
kinds = ["escort.stopped"]
"""


class Connectors:
    """Unless the run has `connected`, the steps do nothing."""

    def __init__(self, run: DemoRun, running: RunningNetwork) -> None:
        self._run = run
        self._running = running
        self._systems: dict[str, NationalSystem] = {}
        self._traders: dict[str, str] = {}
        self._events: list[Event] = []

    async def exchange(self) -> None:
        if not self._run.connected:
            return
        with self._run.steps.step("connect", "Two national systems exchange their own XML through folders") as step:
            first = max([await self._running.final_size(name) for name in self._running.readers])
            for authority in self._running.network.authorities:
                self._set_up(authority.name, authority.country, authority.directory, first)
            kills = await self._run_connectors(first)
            await self._check_ledger()
            files = sum(each.written for each in self._systems.values())
            self._run.report["connect"] = {"files": files, "statements": len(self._events), "kills": kills}
            step.detail = f"{files} files became {len(self._events)} statements, each once, through {kills} kills"
            step.summary = f"Connectors: {step.detail}"
        with self._run.steps.step("connect_carrier", "A carrier's connector fetches its certificates") as step:
            step.detail = await self._carrier()

    async def reconcile(self) -> None:
        """Compare both connectors with the archive, once it is exported."""
        if not self._run.connected:
            return
        with self._run.steps.step("reconcile", "Both connectors agree with the archive") as step:
            statements = 0
            for system in self._systems.values():
                found = await _connect("reconcile", system.config, self._run.places.archive)
                drafts = found["expected"]["drafts"]
                require(drafts == _EXPORTS_PER_SIDE, f"expected {_EXPORTS_PER_SIDE} drafts, the archive has {drafts}")
                statements += found["statements"]
            require(statements == len(self._events), f"they signed {len(self._events)}, and account for {statements}")
            step.detail = f"{statements} statements and {2 * _EXPORTS_PER_SIDE} drafts"

    def _trust(self, authority: str) -> Path:
        return self._run.places.policy(authority).with_suffix(".trust")

    def _set_up(self, authority: str, country: str, keys: Path, first: int) -> None:
        run = self._run
        system = self._systems[authority] = _SYSTEMS[country](run.places.root / "connect" / authority, run.rng)
        declared = run.scenario.declarations.values()
        self._traders[authority] = next(each.declarant for each in declared if each.home == authority)
        system.configure(
            {"policy": self._trust(authority), "key": keys / "system.key", "envelope_key": keys / "envelope.key"},
            asdict(run.scenario.legal_basis),
            gateway=self._running.url(authority),
            participant=f"{authority}/system",
            trader=self._traders[authority],
            first=first,
        )
        for _ in range(_EXPORTS_PER_SIDE):
            system.declare_export()

    async def _run_connectors(self, first: int) -> int:
        """Run until every declaration has had its whole life, and return how often a connector was killed."""
        logs, expected = self._run.places.logs, len(self._systems) * _EXPORTS_PER_SIDE * len(_LIFE)
        connectors = [
            NodeProcess(name, comity_command("connect", "run", str(each.config)), logs / f"{name}-connect.log")
            for name, each in self._systems.items()
        ]
        # Each is killed when the ledger has this many of the statements.
        victims = connectors * _KILLS_PER_SIDE
        kills = sorted(self._run.rng.sample(range(1, expected * 3 // 4), len(victims)))
        listening = asyncio.create_task(self._listen(first))
        deadline_s = time.monotonic() + _TIMEOUT_S
        try:
            with NodeProcesses(connectors) as processes:
                processes.start()
                while kills or len(self._events) < expected or any(each.is_busy for each in self._systems.values()):
                    processes.check_running()
                    tails = "\n".join(each.log_tail() for each in connectors)
                    require(time.monotonic() < deadline_s, f"{len(self._events)} of {expected} statements:\n{tails}")
                    if kills and len(self._events) >= kills[0]:
                        victim = victims[len(victims) - len(kills)]
                        victim.kill()
                        victim.start()
                        del kills[0]
                    for system in self._systems.values():
                        system.work()
                    await asyncio.sleep(_TICK_S)
                processes.stop()
            await self._check_nothing_is_left()
        finally:
            listening.cancel()
        return len(victims)

    async def _listen(self, first: int) -> None:
        async for event in next(iter(self._running.readers.values())).events(first=first, kinds=["declaration"]):
            self._events.append(event)

    async def _check_nothing_is_left(self) -> None:
        for name, system in self._systems.items():
            for channel in (await _connect("run", system.config, "--once"))["channels"]:
                require(not channel["waiting"] and not channel["dead_letters"], f"{name}: {channel}")
            system.work()
            received = list(system.received.values())
            require(received == [1] * _EXPORTS_PER_SIDE, f"{name} received each draft {received} times")

    async def _check_ledger(self) -> None:
        lives: dict[str, Counter[str]] = {}
        for event in self._events:
            lives.setdefault(event.sub, Counter())[event.kind.removeprefix("declaration.")] += 1
            delivery = StatementDelivery(event.statement, event.iss.partition("/")[0], time.monotonic())
            delivery.receipt = Receipt(event.index, 0, 0)
            self._run.records.deliveries[delivery.statement.id] = delivery
            self._run.records.final += 1
        for ucr, life in lives.items():
            require(life == Counter(_LIFE), f"{ucr}: expected each of {', '.join(_LIFE)} once, got {dict(life)}")
            record = (await next(iter(self._running.readers.values())).declaration(ucr))["record"]
            trader = self._traders[record["home"]]
            require(record["declarant"] == trader, f"{ucr}: the declarant is {record['declarant']}, not {trader}")
            require(record["content"]["value"] is None, f"{ucr}: its price is readable on the ledger")

    async def _carrier(self) -> str:
        run = self._run
        carrier = next(iter(run.scenario.declarations.values())).carrier
        authority = run.scenario.participants[carrier].authority
        folder, key = run.places.root / "connect" / "carrier", run.places.work / "carrier.key"
        for name in ("certificates", "stops"):
            (folder / name).mkdir(parents=True)
        key.touch(0o600)
        key.write_bytes(run.keys[carrier].to_pem())
        paths = {"policy": json.dumps(str(self._trust(authority))), "key": json.dumps(str(key))}
        text = _CARRIER_CONFIG.format(gateway=self._running.url(authority), carrier=carrier, **paths)
        (folder / "connect.toml").write_text(text.lstrip(), encoding="utf-8")
        await _connect("run", folder / "connect.toml", "--once")
        movements = self._running.readers[authority].movements(state="discharged")
        ended = sorted([each["mrn"] async for each in movements if carrier in (each["carrier"], each["receiver"])])
        files = list((folder / "certificates").iterdir())
        fetched = sorted(each.stem.rpartition("-")[2] for each in files)
        require(fetched == ended, f"expected the certificates of {ended}, got those of {fetched}")
        if files:
            verified = await asyncio.to_thread(
                run_comity,
                "verify",
                *map(str, files),
                "--require",
                "authentic",
                "--policy",
                str(self._trust(authority)),
            )
            require(
                verified.status == 0, f"comity verify exited with status {verified.status}: {verified.last_output()}"
            )
        return f"{len(files)} certificates verify; {len(list((folder / 'stops').iterdir()))} stops were reported"


async def _connect(command: str, *arguments: str | Path) -> Mapping[str, Any]:
    ended = await asyncio.to_thread(run_comity, "connect", command, *map(str, arguments), "--json")
    require(ended.status == 0, f"comity connect {command} exited with status {ended.status}: {ended.last_output()}")
    return ended.report()
