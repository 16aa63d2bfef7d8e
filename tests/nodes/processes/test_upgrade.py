"""A rolling upgrade under load, with one validator rolled back, using real processes of two releases.

The previous release's sources come from this repository's history. It creates the network, folders and configuration,
so the new release has to read real old data.
"""

import asyncio
import re
import subprocess
import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

import pytest

from comity._api.client.http import AsyncClient
from comity._api.proto import validator_pb2
from comity._ledger.statement import Statement
from comity._nodes.config import load_validator_config
from comity._nodes.proto import peer_pb2
from comity._nodes.setup.provisioning.rehearsal_network import Network, init_network
from comity._nodes.validator.lifecycle import Validator
from comity._nodes.validator.membership.identity import load_identity
from comity._nodes.validator.transport.protocol_versions import SUPPORTED_VERSIONS, VersionRange
from tests.support.harnesses.validator_processes import (
    AUTHORITIES,
    ORIGIN,
    Signer,
    ValidatorClient,
    ValidatorProcesses,
    comity_in,
    sources_in,
    until,
    wait_ready,
)
from tests.support.nodes.slow_link import SlowLink
from tests.support.releases.networks import network_made_by, previous_program
from tests.support.waiting import PATIENCE_S, scaled

ROOT = Path(__file__).resolve().parents[3]
# So many statements a device sends in one go.
EACH = 3


class Release(NamedTuple):
    """The sources of the previous release, and the highest protocol version that it supports."""

    program: Path
    highest: int


@pytest.fixture
def previous(tmp_path: Path) -> Release:
    program = previous_program(tmp_path / "program")
    module = "comity._nodes.validator.transport.protocol_versions"
    command = [sys.executable, "-c", f"import {module} as m; print(m.SUPPORTED_VERSIONS.highest, m.__file__)"]
    highest, file = subprocess.check_output(command, **sources_in(program), text=True).split(" ", 1)
    assert file.startswith(str(program))
    return Release(program, int(highest))


@asynccontextmanager
async def network_of(program: Path, directory: Path, link: SlowLink | None = None) -> AsyncIterator[ValidatorProcesses]:
    """A network made and run by another release; killed at the end."""
    processes = ValidatorProcesses(await asyncio.to_thread(network_made_by, program, directory))
    if link is not None:
        link.connect(processes.network)
    processes.start(program=program)
    try:
        await wait_ready(processes.network, processes.running)
        yield processes
    finally:
        for name in list(processes.running):
            processes.kill(name)


class Load:
    """Devices of both sides that send until they are told yes, and go on with the next; to whoever answers."""

    def __init__(self, processes: ValidatorProcesses) -> None:
        self._processes = processes
        self.sent: list[Statement] = []
        self._enough = asyncio.Event()
        self._tasks = [
            asyncio.create_task(self._device(side, number)) for number, side in enumerate(("kz-kgd", "cn-gacc"))
        ]

    async def _device(self, side: str, number: int) -> None:
        signer = Signer(self._processes.network, side)
        clients = [ValidatorClient(self._processes.network, f"{side}-{each}") for each in (1, 2)]
        turn = number
        try:
            while not self._enough.is_set():
                statements = [signer.enrol() for _ in range(EACH)]
                self.sent += statements
                left = statements
                while left:
                    turn += 1
                    try:
                        async with asyncio.timeout(scaled(5)):
                            results = await clients[turn % 2].submit([statement.raw for statement in left])
                    except Exception:  # that one is down, or going down: the other takes it
                        await asyncio.sleep(0.05)
                        continue
                    left = [each for each, result in zip(left, results, strict=True) if not _yes(result)]
                await asyncio.sleep(0.1)
        finally:
            for client in clients:
                await client.close()

    async def stop(self) -> list[Statement]:
        self._enough.set()
        async with asyncio.timeout(PATIENCE_S):
            await asyncio.gather(*self._tasks)
        return self.sent


def _yes(result: Any) -> bool:
    return result is not None and result.HasField("accepted")


async def protocol_versions(processes: ValidatorProcesses, name: str) -> tuple[int, dict[str, int]]:
    """What the network speaks, and the highest version of each, as one of the present release sees it."""
    async with ValidatorClient(processes.network, name) as client:
        status = await client.status()
        return status.protocol_effective, {each.validator: each.highest for each in status.protocols}


async def speaks(processes: ValidatorProcesses, name: str, effective: int, highest: dict[str, int]) -> None:
    async def so() -> bool:
        return await protocol_versions(processes, name) == (effective, highest)

    await until(so, what=f"{name} to see version {effective} of {highest}")


async def replace(processes: ValidatorProcesses, name: str, release: Release | None) -> None:
    assert processes.stop(name) == {name: 0}
    processes.start(name, program=None if release is None else release.program)
    await wait_ready(processes.network, [name])


async def entries_of(processes: ValidatorProcesses, name: str) -> list[bytes]:
    raws: list[bytes] = []
    async with ValidatorClient(processes.network, name) as client:
        while page := (await client.stub.GetEntries(validator_pb2.EntriesQuery(first=len(raws), limit=500))).entries:
            raws += [entry.raw for entry in page]
    return raws


async def final_note(processes: ValidatorProcesses, name: str) -> tuple[int, bytes]:
    """Size and root of what a validator holds as final."""
    async with ValidatorClient(processes.network, name) as client:
        async for event in client.stub.Follow(validator_pb2.FollowRequest()):
            if event.HasField("final"):
                return event.final.size, event.final.checkpoint.split(b"\n")[2]
    raise AssertionError("the stream ended")


async def check_archives(processes: ValidatorProcesses, sent: list[Statement]) -> None:
    """Every statement final everywhere, exactly once, in the same place of identical archives."""
    names = [validator.name for validator in processes.network.validators]

    async def settled() -> Any:
        finals = {await final_note(processes, name) for name in names}
        return finals.pop() if len(finals) == 1 else None

    async def whole() -> bool:
        # A final checkpoint covers everything before it, so what is in the archive up to there is final.
        (size, _) = await until(settled, what="one final checkpoint")
        return bool(size == len(await entries_of(processes, names[0])))

    await until(whole, what="everything final")
    archives = [await until(partial(entries_of, processes, name)) for name in names]
    assert all(archive == archives[0] for archive in archives)
    ours = {statement.raw for statement in sent}
    assert sorted(raw for raw in archives[0] if raw in ours) == sorted(ours)


@asynccontextmanager
async def gateways_of(network: Network, programs: dict[str, Path]) -> AsyncIterator[dict[str, AsyncClient]]:
    """Each authority's gateway, of one release or the other, and a client of it."""
    running: list[asyncio.subprocess.Process] = []
    clients: dict[str, AsyncClient] = {}
    try:
        for gateway in network.gateways:
            command = (*comity_in(programs[gateway.authority]), "gateway", "run", "--config", str(gateway.config))
            with gateway.config.with_name("log.jsonl").open("ab") as log:
                checkout = sources_in(programs[gateway.authority])
                running.append(await asyncio.create_subprocess_exec(*command, **checkout, stdout=log, stderr=log))
            clients[gateway.authority] = AsyncClient(f"http://{gateway.http_address}")
        yield clients
    finally:
        for client in clients.values():
            await client.close()
        for process in running:
            process.kill()
            await process.wait()


async def check_gateway(client: AsyncClient, statement: Statement) -> None:
    async def ready() -> bool:
        try:
            return bool((await client.status())["ready"])
        except Exception:  # it is not up yet
            return False

    await until(ready, what="a gateway ready")
    result = await client.submit(statement.raw, wait="final")
    assert result.state == "final"


async def upgraded_and_one_put_back(before: Release, directory: Path, link: SlowLink | None = None) -> None:
    async with network_of(before.program, directory, link) as processes:
        names = [validator.name for validator in processes.network.validators]
        async with ValidatorClient(processes.network, names[0]) as client:
            # Whatever leads now goes last, so that the present release follows an old leader as well as leading old
            # followers.
            leader = str((await client.status()).leader)
            assert (await client.status()).protocol_effective == before.highest
        order = [name for name in names if name != leader] + [leader]
        highest = dict.fromkeys(names, before.highest)
        load = Load(processes)
        signer = Signer(processes.network)
        by_http = [signer.enrol() for _ in range(4)]
        async with gateways_of(processes.network, {"kz-kgd": before.program, "cn-gacc": ROOT}) as gateways:
            await check_gateway(gateways["kz-kgd"], by_http[0])
            await check_gateway(gateways["cn-gacc"], by_http[1])  # a new gateway before old validators
            for name in order:
                await replace(processes, name, None)
                highest[name] = SUPPORTED_VERSIONS.highest
                await speaks(processes, name, min(highest.values()), highest)
            await check_gateway(gateways["kz-kgd"], by_http[2])  # an old gateway before new validators
            await check_gateway(gateways["cn-gacc"], by_http[3])

            # The gateway asks any validator of its side; the other one may learn a moment later what all speak now.
            async def told() -> bool:
                return bool((await gateways["cn-gacc"].status())["protocol_effective"] == SUPPORTED_VERSIONS.highest)

            await until(told)
        await replace(processes, order[1], before)
        highest[order[1]] = before.highest
        await speaks(processes, order[0], before.highest, highest)
        sent = [*await load.stop(), *by_http]
        assert len(sent) > 10 * EACH
        await check_archives(processes, sent)
        assert set(processes.stop().values()) == {0}
        for name in names:
            assert [event for event in processes.events(name) if event["level"] == "error"] == []


@pytest.mark.processes
async def test_the_latest_release_is_upgraded_and_rolled_back(previous: Release, tmp_path: Path) -> None:
    await upgraded_and_one_put_back(previous, tmp_path / "net")


def test_the_rehearsal_on_the_page_selects_the_upgrade_from_the_latest_release() -> None:
    (command,) = re.findall(
        r"To rehearse, run `\.venv/bin/(pytest [^`]+)`", (ROOT / "docs" / "guides/upgrade.md").read_text()
    )
    listed = subprocess.check_output([sys.executable, "-m", *command.split(), "--collect-only", "-q"], cwd=ROOT)
    assert re.findall(r"::(\w+)", listed.decode()) == [test_the_latest_release_is_upgraded_and_rolled_back.__name__]


@pytest.mark.processes
async def test_an_upgrade_and_a_rollback_work_over_a_slow_link(previous: Release, tmp_path: Path) -> None:
    with SlowLink(round_trip_ms=200, bits_per_s=2_000_000) as link:
        await upgraded_and_one_put_back(previous, tmp_path / "net", link)


@asynccontextmanager
async def in_this_process(
    network: Network, protocol_versions: dict[str, VersionRange]
) -> AsyncIterator[dict[str, Validator]]:
    """Some validators of a network, each held to a range of versions, as a release that speaks only those would be."""
    made: dict[str, Validator] = {}
    try:
        for name, versions in protocol_versions.items():
            config = load_validator_config(network.directory / "validators" / name / "validator.toml")
            made[name] = Validator(config, load_identity(config), protocol_versions=versions)
            await made[name].start()
        yield made
    finally:
        for validator in made.values():
            await validator.stop()


async def test_one_validator_pinned_to_an_older_version_keeps_everybody_on_it(tmp_path: Path) -> None:
    network = init_network(tmp_path / "net", origin=ORIGIN, authorities=AUTHORITIES, validators_per_authority=1)
    new, old = VersionRange(1, 2), VersionRange(1, 1)
    async with in_this_process(network, {"kz-kgd-1": new, "cn-gacc-1": old}) as made:

        async def announced() -> bool:
            return made["kz-kgd-1"].versions.announced_by("cn-gacc-1") is not None

        await until(announced)
        status = made["kz-kgd-1"].report.status()
        assert status.protocol_effective == 1
        assert [(each.validator, each.lowest, each.highest) for each in status.protocols] == [
            ("cn-gacc-1", 1, 1),
            ("kz-kgd-1", 1, 2),
        ]
        assert b"comity_protocol_effective 1.0" in made["kz-kgd-1"].metrics.text()
    async with in_this_process(network, {"kz-kgd-1": new, "cn-gacc-1": new}) as made:

        async def all_speak_it() -> bool:
            return all(validator.versions.effective == 2 for validator in made.values())

        await until(all_speak_it)
    async with in_this_process(network, {"kz-kgd-1": new}) as made:
        # Alone, and still sure: it remembers what the other one said.
        assert made["kz-kgd-1"].report.status().protocol_effective == 2


async def test_incompatible_releases_refuse_each_other_and_say_which_to_upgrade(tmp_path: Path) -> None:
    network = init_network(tmp_path / "net", origin=ORIGIN, authorities=AUTHORITIES, validators_per_authority=1)
    protocol_versions = {"kz-kgd-1": VersionRange(1, 2), "cn-gacc-1": VersionRange(3, 4)}
    async with in_this_process(network, protocol_versions) as made:

        async def refused() -> bool:
            return all(validator.versions.refusals for validator in made.values())

        await until(refused)
        for name, validator in made.items():
            status = validator.report.status()
            assert not status.ready
            refusals = {each.validator: each.refusal for each in status.protocols if each.validator != name}
            assert all("upgrade kz-kgd-1 first" in refusal for refusal in refusals.values())
            assert "upgrade kz-kgd-1 first" in status.state


async def test_a_message_of_a_kind_that_only_a_later_release_knows_is_ignored_and_counted(tmp_path: Path) -> None:
    network = init_network(tmp_path / "net", origin=ORIGIN, authorities=AUTHORITIES, validators_per_authority=1)
    async with in_this_process(network, {"kz-kgd-1": SUPPORTED_VERSIONS, "cn-gacc-1": SUPPORTED_VERSIONS}) as made:
        sender, receiver = made["cn-gacc-1"], made["kz-kgd-1"]

        async def leader() -> bool:
            return receiver.ordering.leader is not None and "cn-gacc-1" in receiver.transport.connected()

        await until(leader)
        later = peer_pb2.Envelope.FromString(b"\xfa\x07\x03new")
        unknown_type = peer_pb2.Envelope(raft=peer_pb2.RaftMessage(type=200, term=1))

        async def counted() -> bool:
            sender.transport.send("kz-kgd-1", later)
            sender.transport.send("kz-kgd-1", unknown_type)
            return receiver.versions.unknown.get("cn-gacc-1", 0) >= 4

        await until(counted)
        assert receiver.ordering.refused == 0
        assert receiver.halted is None
        shown = {each.validator: each.unknown_messages for each in receiver.report.status().protocols}
        assert shown["cn-gacc-1"] >= 4
