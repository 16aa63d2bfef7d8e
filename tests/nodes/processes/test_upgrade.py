"""A rolling upgrade under load, with one validator rolled back, using real processes of two releases.

The earlier release's sources come from this repository's history. It creates the network, folders and configuration, so
the new release has to read real old data.
"""

from __future__ import annotations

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
from comity._nodes.validator.transport.protocol_versions import SUPPORTED_VERSIONS, ProtocolFeature, VersionRange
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
from tests.support.releases.history import RELEASES
from tests.support.releases.networks import network_made_by, recent_program, sources
from tests.support.waiting import PATIENCE_S, scaled

ROOT = Path(__file__).resolve().parents[3]
# So many statements a device sends in one go.
EACH = 3


class Release(NamedTuple):
    """An earlier release: where its sources are, what it speaks, and whether it knows checksums of records."""

    program: Path
    highest: int
    announces: bool
    checksums: bool


@pytest.fixture
def version_1(tmp_path: Path) -> Release:
    """The last one that speaks version 1 of the protocol and no other."""
    return Release(
        sources("58ebab921b56922b86e83b3435099b2010175073", tmp_path / "program", compiled=True), 1, False, False
    )


@pytest.fixture
def released(tmp_path: Path) -> Release:
    """The one that authorities run."""
    return Release(
        sources("52e1408669bc798099d7224ee9cc4d8d50de3891", tmp_path / "program", compiled=True), 4, True, True
    )


@pytest.fixture
def second_release(tmp_path: Path) -> Release:
    """Release 0.2.0, which wrote stored format 2."""
    program = sources("3ab2e4ef", tmp_path / "program", "comity", compiled=True)
    command = [sys.executable, "-c", "import nodes.validator; print(nodes.validator.__file__)"]
    assert subprocess.check_output(command, **sources_in(program), text=True).startswith(str(program))
    return Release(program, 5, True, True)


def recent_release(version: str, folder: Path) -> Release:
    """Unpack release 0.3.0 or a later one."""
    program = recent_program(version, folder)
    script = "import nodes.protocol_versions as m; print(m.SUPPORTED_VERSIONS.highest, m.__file__)"
    highest, file = subprocess.check_output([sys.executable, "-c", script], **sources_in(program), text=True).split(
        " ", 1
    )
    assert file.startswith(str(program))
    return Release(program, int(highest), True, True)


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


async def spoken(processes: ValidatorProcesses, name: str) -> tuple[int, dict[str, int]]:
    """What the network speaks, and the highest version of each, as one of the present release sees it."""
    async with ValidatorClient(processes.network, name) as client:
        status = await client.status()
        return status.protocol_effective, {each.validator: each.highest for each in status.protocols}


async def speaks(processes: ValidatorProcesses, name: str, effective: int, highest: dict[str, int]) -> None:
    async def so() -> bool:
        return await spoken(processes, name) == (effective, highest)

    await until(so, what=f"{name} to see version {effective} of {highest}")


async def replace(processes: ValidatorProcesses, name: str, release: Release | None) -> None:
    assert processes.stop(name) == {name: 0}
    if release is not None and not release.checksums:
        command = (
            "-m",
            "nodes.cli",
            "storage",
            "downgrade",
            str(processes.validator(name).config.parent / "data"),
        )
        assert await (await asyncio.create_subprocess_exec(sys.executable, *command)).wait() == 0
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
            # One that does not announce what it speaks does not know the field.
            assert (await client.status()).protocol_effective == (before.highest if before.announces else 0)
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
async def test_the_latest_release_is_upgraded_and_rolled_back(tmp_path: Path) -> None:
    await upgraded_and_one_put_back(recent_release(list(RELEASES)[-1], tmp_path / "program"), tmp_path / "net")


@pytest.mark.processes
async def test_the_third_release_is_upgraded_and_rolled_back(tmp_path: Path) -> None:
    await upgraded_and_one_put_back(recent_release("0.3.0", tmp_path / "program"), tmp_path / "net")


def test_the_rehearsal_on_the_page_selects_the_upgrade_from_the_latest_release() -> None:
    (command,) = re.findall(
        r"To rehearse, run `\.venv/bin/(pytest [^`]+)`", (ROOT / "docs" / "guides/upgrade.md").read_text()
    )
    listed = subprocess.check_output([sys.executable, "-m", *command.split(), "--collect-only", "-q"], cwd=ROOT)
    assert re.findall(r"::(\w+)", listed.decode()) == [test_the_latest_release_is_upgraded_and_rolled_back.__name__]


@pytest.mark.processes
async def test_the_second_release_is_upgraded_and_rolled_back_the_same_way_over_a_slow_link(
    second_release: Release, tmp_path: Path
) -> None:
    with SlowLink(round_trip_ms=200, bits_per_s=2_000_000) as link:
        await upgraded_and_one_put_back(second_release, tmp_path / "net", link)


@pytest.mark.processes
async def test_a_network_is_upgraded_one_validator_at_a_time_under_load_and_one_is_rolled_back(
    released: Release, tmp_path: Path
) -> None:
    await upgraded_and_one_put_back(released, tmp_path / "net")


SETTINGS = """
import sys
from nodes.config import ConfigError, load_gateway_config, load_validator_config
for path in sys.argv[1:]:
    try:
        (load_validator_config if "validator" in path else load_gateway_config)(path)
    except ConfigError as error:
        print(error)
    else:
        print("taken")
"""


def test_the_page_names_the_configuration_keys_that_the_previous_release_does_not_know(
    released: Release, tmp_path: Path
) -> None:
    """Who goes back has to take it out first."""
    network = init_network(tmp_path / "net", origin=ORIGIN, authorities=AUTHORITIES)
    validator, gateway = network.validators[0].config, network.gateways[0].config
    evidence = "certificate_evidence = true\n"
    with_policy = gateway.read_text().replace(evidence, "")
    plain = with_policy.replace('policy = "network.policy"\n', "")
    tracing = '\n[tracing]\nendpoint = "http://127.0.0.1:4318/v1/traces"\n'
    cases = [
        (validator, validator.read_text(), "taken"),
        (validator, validator.read_text().replace("[keys]", '[keys]\nsm2 = "sm2.key"'), "sm2"),
        (validator, validator.read_text().replace("[keys]", '[keys]\ngost = "gost.key"'), "gost"),
        (validator, validator.read_text() + "\n[further]\n", "policy"),
        (validator, validator.read_text() + tracing, "tracing"),
        (gateway, plain, "taken"),
        (gateway, with_policy, "policy"),
        (gateway, evidence + plain, "certificate_evidence"),
        (gateway, f"console = false\n{plain}", "console"),
        (gateway, plain + tracing, "tracing"),
    ]
    paths = []
    for number, (file, text, _) in enumerate(cases):
        paths.append(file.with_name(f"{number}-{file.name}"))
        paths[-1].write_text(text)
    done = subprocess.run(
        [sys.executable, "-c", SETTINGS, *paths], cwd=released.program, capture_output=True, text=True, check=True
    )
    page = (ROOT / "docs" / "reference/first-releases.md").read_text()
    for line, (file, _, key) in zip(done.stdout.splitlines(), cases, strict=True):
        assert line == key or re.search(rf"\b{key}: is (not a known key|missing)", line), line
        (row,) = re.findall(rf"(?m)^\| `{file.name}` \| (.*) \|$", page)
        assert key == "taken" or f"`{key}`" in row or f"`[{key}]`" in row


async def test_a_network_that_speaks_another_version_is_upgraded_the_same_way(
    version_1: Release, tmp_path: Path
) -> None:
    await upgraded_and_one_put_back(version_1, tmp_path / "net")


@asynccontextmanager
async def in_this_process(network: Network, spoken: dict[str, VersionRange]) -> AsyncIterator[dict[str, Validator]]:
    """Some validators of a network, each held to a range of versions, as a release that speaks only those would be."""
    made: dict[str, Validator] = {}
    try:
        for name, versions in spoken.items():
            config = load_validator_config(network.directory / "validators" / name / "validator.toml")
            made[name] = Validator(config, load_identity(config), spoken=versions)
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
            return made["kz-kgd-1"].versions.said("cn-gacc-1") is not None

        await until(announced)
        assert made["kz-kgd-1"].versions.lacking(ProtocolFeature.MEMBERSHIP_CHANGES) == ["cn-gacc-1"]
        status = made["kz-kgd-1"].report.status()
        assert status.protocol_effective == 1
        assert [(each.validator, each.lowest, each.highest) for each in status.protocols] == [
            ("cn-gacc-1", 1, 1),
            ("kz-kgd-1", 1, 2),
        ]
        assert b"comity_protocol_effective 1.0" in made["kz-kgd-1"].metrics.text()
    async with in_this_process(network, {"kz-kgd-1": new, "cn-gacc-1": new}) as made:

        async def all_speak_it() -> bool:
            return all(validator.versions.speak(ProtocolFeature.MEMBERSHIP_CHANGES) for validator in made.values())

        await until(all_speak_it)
    async with in_this_process(network, {"kz-kgd-1": new}) as made:
        # Alone, and still sure: it remembers what the other one said.
        assert made["kz-kgd-1"].report.status().protocol_effective == 2


async def test_incompatible_releases_refuse_each_other_and_say_which_to_upgrade(tmp_path: Path) -> None:
    network = init_network(tmp_path / "net", origin=ORIGIN, authorities=AUTHORITIES, validators_per_authority=1)
    spoken = {"kz-kgd-1": VersionRange(1, 2), "cn-gacc-1": VersionRange(3, 4)}
    async with in_this_process(network, spoken) as made:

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
