"""Extra cosignatures in a validator: their configuration, and their exchange between validators."""

import asyncio
import contextlib
import json
import socket
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path

import pytest

from comity._ledger.store.interface import StoreUnavailable
from comity._ledger.tlog.agreed_cosigners import parse_agreed, with_agreed
from comity._ledger.tlog.note import NoteSignature, parse_note, parse_vkey
from comity._ledger.tlog.policy import parse_policy
from comity._nodes.config import ConfigError, load_validator_config
from comity._nodes.exit_status import EXIT_USAGE
from comity._nodes.proto import peer_pb2
from comity._nodes.setup.provisioning.rehearsal_network import init_network
from comity._nodes.validator.finality.extra_cosignature_exchange import ExtraCosignatureExchange
from comity._nodes.validator.finality.extra_cosignatures import CosignatureDraft, ExtraCosignatureCollector
from comity._nodes.validator.finality.witness_client import WitnessClient, WitnessRequestFailed, WitnessResponse, post
from comity._nodes.validator.membership.identity import ValidatorIdentity, load_identity
from comity._nodes.validator.transport import codec as wire
from tests.nodes.validator.finality.extra_cosignatures_support import (
    URL,
    HonestWitness,
    finalise,
    further_policy,
    keys_of,
)
from tests.support.commands import run_command
from tests.support.harnesses.toy_chain import ToyChain
from tests.support.ledger.signing_libraries import skip_without_library
from tests.support.waiting import PATIENCE_S

NAMES = ("kz-kgd-1", "kz-kgd-2", "cn-gacc-1")


# --- the folder -------------------------------------------------------------------------------------------------------


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    made = init_network(
        tmp_path / "net",
        origin="comity.example/test",
        authorities=[("kz-kgd", "KZ"), ("cn-gacc", "CN")],
        base_port=25_000,
    )
    return made.validators[0].config.parent


def prepared(
    folder: Path, policy: Callable[[str], str] = lambda text: text, further: str = "interval_s = 5"
) -> ValidatorIdentity:
    """Follow what the command says, and start as the validator does."""
    config = folder / "validator.toml"
    made = run_command("validator", "further-key", "--alg", "ml-dsa", str(config), "--json")
    assert made.exit_code == 0, made.output
    vkey = json.loads(made.stdout)["vkey"]
    assert parse_vkey(vkey).name == "kz-kgd-1"
    text = next(folder.glob("*.policy")).read_text().replace("quorum both\n", "")
    text += f"witness pq {vkey}\nwitness w1 {PQ_THIRD} {URL}\ngroup all-of-them all both pq w1\nquorum all-of-them\n"
    (folder / "further.policy").write_text(policy(text))
    said = config.read_text().replace("[keys]", '[keys]\nml_dsa = "ml-dsa.key"')
    config.write_text(f'{said}\n[further]\npolicy = "further.policy"\n{further}\n')
    return load_identity(load_validator_config(config))


AGREED = (
    "".join(
        line.replace("group further", "group all-three") + "\n"
        for line in further_policy(ToyChain()).decode().split("\n")
        if "pq" in line or line.startswith("witness w1")
    )
    + "quorum all-three\n"
)
PQ_THIRD = next(
    line.split()[2] for line in further_policy(ToyChain()).decode().split("\n") if line.startswith("witness w1")
)


def test_a_key_made_by_the_command_is_read_and_guarded(folder: Path) -> None:
    identity = prepared(folder)
    assert [each.name for each in identity.further_keys] == ["ML-DSA-44"]
    assert identity.further_policy is not None
    assert (folder / "ml-dsa.key").stat().st_mode & 0o077 == 0
    config = load_validator_config(folder / "validator.toml")
    assert config.further is not None
    assert config.further.interval_s == 5


@pytest.mark.parametrize(("alg", "name"), [("sm2", "SM2"), ("gost", "GOST R 34.10-2012")])
def test_a_national_key_can_be_added_next_to_the_first(folder: Path, alg: str, name: str) -> None:
    skip_without_library(alg)
    prepared(folder)
    config = folder / "validator.toml"
    made = run_command("validator", "further-key", str(config), "--alg", alg)
    assert made.exit_code == 0, made.output
    config.write_text(config.read_text().replace("[keys]", f'[keys]\n{alg} = "{alg}.key"'))
    with pytest.raises(ConfigError, match=f"with the vkey of .*{alg}.key"):
        load_identity(load_validator_config(config))
    policy = folder / "further.policy"
    policy.write_text(policy.read_text() + made.stdout)
    identity = load_identity(load_validator_config(config))
    assert [each.name for each in identity.further_keys] == ["ML-DSA-44", name]
    (folder / f"{alg}.key").write_bytes((folder / "ml-dsa.key").read_bytes())
    with pytest.raises(ConfigError, match=f"is not a valid {name} private key"):
        load_identity(load_validator_config(config))


async def test_a_peer_that_sends_invalid_lines_is_reported(world: ToyChain) -> None:
    room = Room(world, HonestWitness())
    told: list[tuple[str, str]] = []
    exchange = room.exchanges["cn-gacc-1"]
    exchange._on_refused = lambda peer, what: told.append((peer, what))
    draft = room.furthers["kz-kgd-1"].begin(0.0, 1_795_400_000, 30)
    assert draft is not None
    (line,) = draft.further.values()
    bad = replace(line, signature=line.signature[:-1] + bytes((line.signature[-1] ^ 1,)))
    # Many of one key cost one look.
    exchange.receive("kz-kgd-1", draft.checkpoint.size, draft.checkpoint.root, [*draft.lines, *[bad] * 50])
    assert told == [("kz-kgd-1", "invalid extra cosignatures")]
    room.clock.s += 1
    exchange.receive("kz-kgd-1", draft.checkpoint.size, draft.checkpoint.root, draft.all_lines())
    assert room.furthers["cn-gacc-1"].cosigners["kz-kgd-1-pq"].size == draft.checkpoint.size
    exchange.receive("kz-kgd-2", draft.checkpoint.size, draft.checkpoint.root, [bad] * 50)
    assert len(told) == 1  # it is there already


def test_an_existing_key_is_never_overwritten(folder: Path) -> None:
    prepared(folder)
    before = (folder / "ml-dsa.key").read_bytes()
    again = run_command("validator", "further-key", "--alg", "ml-dsa", str(folder / "validator.toml"))
    assert again.exit_code == EXIT_USAGE
    assert "exists already" in again.output
    assert (folder / "ml-dsa.key").read_bytes() == before


@pytest.mark.parametrize(
    ("change", "words"),
    [
        (lambda text: text.replace("kz-kgd-1+", "kz-kgd-9+"), "is not a policy"),
        (lambda text: "\n".join(line for line in text.split("\n") if not line.startswith("log ")), "log line"),
        (lambda text: text.replace("https://", "ftp://"), "url of https or http"),
        (
            lambda text: "\n".join(line.replace(" pq", "") for line in text.split("\n") if "witness pq" not in line),
            "vkey of",
        ),
        (lambda text: text.split("witness pq")[0] + "quorum both\n", "nobody could be asked"),
        (lambda text: text.removesuffix("\n"), "is not a policy"),
    ],
)
def test_an_unusable_policy_for_extra_cosignatures_is_refused_before_anything_is_opened(
    folder: Path, change: Callable[[str], str], words: str
) -> None:
    with pytest.raises(ConfigError, match=words):
        prepared(folder, change)


def test_a_key_of_another_type_or_without_a_policy_is_refused(folder: Path) -> None:
    prepared(folder)
    config = folder / "validator.toml"
    (folder / "ml-dsa.key").write_bytes((folder / "cosigner.key").read_bytes())
    with pytest.raises(ConfigError, match="not a valid ML-DSA-44 private key"):
        load_identity(load_validator_config(config))
    config.write_text(config.read_text().split("[further]")[0])
    with pytest.raises(ConfigError, match=r"expected a \[further\] table"):
        load_identity(load_validator_config(config))


@pytest.mark.parametrize("further", ["interval_s = 0", "interval_s = 100000", 'interval_s = "5"', "often = true"])
def test_the_interval_has_limits_and_unknown_keys_are_refused(folder: Path, further: str) -> None:
    with pytest.raises(ConfigError, match=r"further\."):
        prepared(folder, further=further)


# --- validators that tell each other ----------------------------------------------------------------------------------


class Clock:
    def __init__(self) -> None:
        self.s = 1_000.0

    def monotonic_s(self) -> float:
        return self.s

    def now_ms(self) -> int:
        return 1_795_400_000_000 + int(self.s * 1000)


class Room:
    """Where everybody hears everybody. One ledger for all: what differs between validators is for other tests."""

    def __init__(self, world: ToyChain, witness: HonestWitness) -> None:
        self.clock = Clock()
        self.messages: list[tuple[str, peer_pb2.Envelope]] = []
        self.exchanges: dict[str, ExtraCosignatureExchange] = {}
        self.furthers: dict[str, ExtraCosignatureCollector] = {}
        policy = parse_policy(further_policy(world))
        for name in NAMES:
            self.furthers[name] = ExtraCosignatureCollector(name, world.chain, world.store, policy, keys_of(name))
            feeds = {"w1": WitnessClient(URL, world.chain, witness)}
            self.exchanges[name] = ExtraCosignatureExchange(
                self.furthers[name],
                feeds,
                30,
                self.clock,
                Voice(self, name),  # type: ignore[arg-type]
                ThreadPoolExecutor(1),
            )

    async def round(self, *names: str) -> None:
        for name in names:
            await self.exchanges[name]._round()
            while self.messages:
                sender, envelope = self.messages.pop(0)
                message = envelope.cosignatures
                for each, exchange in self.exchanges.items():
                    if each != sender:
                        self.clock.s += 0.3
                        exchange.receive(sender, message.size, message.root, wire.from_cosignatures(message))


class Voice:
    def __init__(self, room: Room, name: str) -> None:
        self._room, self._name = room, name

    def broadcast(self, envelope: peer_pb2.Envelope) -> None:
        self._room.messages.append((self._name, envelope))


@pytest.fixture
def world() -> ToyChain:
    made = ToyChain()
    made.grow(2)
    finalise(made)
    return made


async def test_one_validator_starting_a_draft_gets_all_lines_to_every_validator(world: ToyChain) -> None:
    witness = HonestWitness()
    room = Room(world, witness)
    await room.round("kz-kgd-1")
    assert witness.requests == 1
    for name, further in room.furthers.items():
        assert further.newest is not None, name
        assert further.newest[0] == world.chain.size
        assert {each.size for each in further.cosigners.values()} == {world.chain.size}, name
    # Nobody asks again what everybody has.
    await room.round(*NAMES)
    assert witness.requests == 1
    assert not room.messages


async def test_cosigners_are_asked_only_after_both_authorities_agree_on_them(world: ToyChain) -> None:
    witness = HonestWitness()
    room = Room(world, witness)
    plain = parse_policy(world.policy())
    agreed = with_agreed(plain, parse_agreed(AGREED))
    present, from_size = [plain], [0]
    for name in NAMES:
        exchange = room.exchanges[name]
        exchange._policy, exchange._from_size = lambda: present[0], lambda: from_size[0]
        exchange._new_feed = lambda url: WitnessClient(url, world.chain, witness)
    await room.round(*NAMES)
    assert [each.asked for each in room.furthers.values()] == [False] * 3
    assert witness.requests == 0
    assert all(each.newest is None for each in room.furthers.values())

    present[0], from_size[0] = agreed, world.chain.size
    room.clock.s += 1000
    await room.round(*NAMES)
    assert witness.size == world.chain.size
    for name, further in room.furthers.items():
        assert further.newest is not None, name
        assert agreed.check(parse_note(further.newest[1])).satisfied

    from_size[0] = world.chain.size + 1  # something else is agreed on later: what was signed before is not enough
    await room.round(*NAMES)
    assert all(further.newest is None for further in room.furthers.values())
    present[0] = plain
    await room.round(*NAMES)
    assert [each.cosigners for each in room.furthers.values()] == [{}] * 3


async def test_an_offline_witness_delays_nothing_and_is_retried_later(world: ToyChain) -> None:
    away = HonestWitness(fails=WitnessResponse(503, "text/plain", b"closed"))
    room = Room(world, away)
    await room.round(*NAMES)
    assert all(further.newest is None for further in room.furthers.values())
    assert "503" in room.furthers["kz-kgd-1"].cosigners["w1"].trouble
    asked = away.requests
    await room.round("kz-kgd-1")
    assert away.requests == asked  # not yet
    away.fails = None
    room.clock.s += 1000
    await room.round("kz-kgd-1")
    assert room.furthers["cn-gacc-1"].newest is not None
    assert room.furthers["kz-kgd-1"].cosigners["w1"].trouble == ""


async def test_a_validator_that_missed_a_line_gets_it_although_nothing_new_is_ordered(
    world: ToyChain, monkeypatch: pytest.MonkeyPatch
) -> None:
    room = Room(world, HonestWitness())
    late, further = room.exchanges["cn-gacc-1"], room.furthers["cn-gacc-1"]
    late._feeds["w1"] = WitnessClient(
        URL, world.chain, HonestWitness(fails=WitnessResponse(503, "text/plain", b"closed"))
    )
    with monkeypatch.context() as deaf:
        deaf.setattr(late, "receive", lambda *_: None)
        await room.round(*NAMES, *NAMES)
    assert further.cosigners["kz-kgd-1-pq"].size == 0
    room.clock.s += 30
    await room.round("kz-kgd-1", "kz-kgd-2")
    assert further.cosigners["kz-kgd-1-pq"].size == 0, "who has all that it wants is silent"
    await room.round("cn-gacc-1")
    assert {each.size for each in further.cosigners.values()} == {world.chain.size}
    room.clock.s += 30
    await room.round(*NAMES)
    assert not room.messages, "and now everybody is"


async def test_a_witness_line_that_a_peer_delivers_first_counts_as_a_success(world: ToyChain) -> None:
    witness = HonestWitness()
    room = Room(world, witness)
    exchange, further = room.exchanges["kz-kgd-1"], room.furthers["kz-kgd-1"]
    feed = exchange._feeds["w1"]
    ask = feed.ask

    def slowly(draft: CosignatureDraft) -> tuple[NoteSignature, ...]:
        lines = ask(draft)
        checkpoint = draft.checkpoint
        exchange.receive("cn-gacc-1", checkpoint.size, checkpoint.root, [*draft.lines, *lines])
        return lines

    feed.ask = slowly  # type: ignore[method-assign]
    await room.round("kz-kgd-1")
    assert witness.requests == 1
    assert further.cosigners["w1"].size == world.chain.size
    assert further.cosigners["w1"].trouble == ""
    assert feed.is_due(room.clock.monotonic_s())


async def test_the_exchange_continues_after_any_error(world: ToyChain, monkeypatch: pytest.MonkeyPatch) -> None:
    room = Room(world, HonestWitness())
    exchange = room.exchanges["kz-kgd-1"]

    def full(*_: object) -> None:
        raise StoreUnavailable("disk is full")

    monkeypatch.setattr(room.furthers["kz-kgd-1"], "_store_if_satisfied", full)
    monkeypatch.setattr("comity._nodes.validator.finality.extra_cosignature_exchange.POLL_S", 0.01)
    running = asyncio.create_task(exchange.run())
    await asyncio.sleep(0.3)
    assert not running.done()
    running.cancel()


async def test_a_witness_that_never_finishes_its_response_delays_no_round_and_is_asked_once(
    world: ToyChain, monkeypatch: pytest.MonkeyPatch
) -> None:
    room = Room(world, HonestWitness())
    exchange, further = room.exchanges["kz-kgd-1"], room.furthers["kz-kgd-1"]
    ends, asked, begun = threading.Event(), [], []
    three = asyncio.Event()

    def never(draft: CosignatureDraft) -> tuple[NoteSignature, ...]:
        asked.append(draft.checkpoint.size)
        ends.wait(PATIENCE_S)
        raise WitnessRequestFailed("ended")

    def begin(*moment: float) -> CosignatureDraft | None:
        begun.append(moment)
        if len(begun) == 3:
            three.set()
        return ExtraCosignatureCollector.begin(further, moment[0], int(moment[1]), moment[2])

    monkeypatch.setattr(exchange._feeds["w1"], "ask", never)
    monkeypatch.setattr(further, "begin", begin)
    monkeypatch.setattr("comity._nodes.validator.finality.extra_cosignature_exchange.POLL_S", 0.01)
    running = asyncio.create_task(exchange.run())
    try:
        await asyncio.wait_for(three.wait(), PATIENCE_S)
        assert len(asked) == 1
        asking = list(exchange._requests.values())
        running.cancel()
        await asyncio.gather(running, return_exceptions=True)
        assert [task.cancelled() for task in asking] == [True], "nobody is asked on behalf of one that has stopped"
    finally:
        ends.set()


@pytest.mark.parametrize("status", ["200 OK", "503 Closed"])
def test_a_witness_that_trickles_its_response_times_out(monkeypatch: pytest.MonkeyPatch, status: str) -> None:
    monkeypatch.setattr("comity._nodes.validator.finality.witness_client.REQUEST_TIMEOUT_S", 0.3)
    stopped = threading.Event()

    def drip(server: socket.socket) -> None:
        connection, _ = server.accept()
        with connection, contextlib.suppress(OSError):
            connection.recv(65_536)
            connection.sendall(f"HTTP/1.1 {status}\r\nContent-Length: 100\r\n\r\n".encode())
            for _ in range(100):
                if stopped.wait(0.1):
                    return
                connection.sendall(b"x")

    with socket.create_server(("127.0.0.1", 0)) as server:
        witness = threading.Thread(target=drip, args=(server,))
        witness.start()
        try:
            with pytest.raises(WitnessRequestFailed, match="did not end within"):
                post(f"http://127.0.0.1:{server.getsockname()[1]}/add-checkpoint", b"x")
        finally:
            stopped.set()
            witness.join()


def test_a_complete_response_is_read_from_a_witness_that_leaves_the_connection_open() -> None:
    stopped = threading.Event()

    def answer(server: socket.socket) -> None:
        connection, _ = server.accept()
        with connection:
            connection.recv(65_536)
            connection.sendall(b"HTTP/1.1 409 Conflict\r\nContent-Type: text/x.tlog.size\r\nContent-Length: 3\r\n\r\n1")
            connection.sendall(b"2\n")
            stopped.wait(PATIENCE_S)

    with socket.create_server(("127.0.0.1", 0)) as server:
        witness = threading.Thread(target=answer, args=(server,))
        witness.start()
        try:
            got = post(f"http://127.0.0.1:{server.getsockname()[1]}/add-checkpoint", b"x")
            assert got == WitnessResponse(409, "text/x.tlog.size", b"12\n")
        finally:
            stopped.set()
            witness.join()


def test_an_unreachable_witness_is_an_error(world: ToyChain) -> None:
    draft = ExtraCosignatureCollector(
        "kz-kgd-1", world.chain, world.store, parse_policy(further_policy(world)), keys_of("kz-kgd-1")
    ).begin(0.0, 5, 30)
    assert draft is not None
    for url in ("http://127.0.0.1:1/", "http://", "no url at all"):
        with pytest.raises(WitnessRequestFailed, match="cannot be reached"):
            WitnessClient(url, world.chain).ask(draft)


def test_a_response_without_a_length_ends_with_its_connection():
    def answer(server):
        connection, _ = server.accept()
        with connection:
            connection.sendall(b"HTTP/1.1 409 Conflict\r\nContent-Type: text/x.tlog.size\r\n\r\n12\n")
            connection.shutdown(socket.SHUT_WR)
            while connection.recv(65_536):  # closing with an unread request would reset the connection
                pass

    with socket.create_server(("127.0.0.1", 0)) as server, ThreadPoolExecutor(1) as thread:
        thread.submit(answer, server)
        assert post(f"http://127.0.0.1:{server.getsockname()[1]}/add-checkpoint", b"x").body == b"12\n"
