"""A device loses nothing that it signed, despite lost, duplicated, late and refused messages, and power cuts."""

import asyncio
import base64
import hashlib
import itertools
import json
import shutil
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import httpx
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from comity._api.client.exchange import (
    NotAuthenticated,
    Overloaded,
    ProblemError,
    RejectedStatement,
    Unavailable,
    Unreachable,
    UntrueAnswer,
    error_of,
)
from comity._api.client.http import Client
from comity._api.client.onboard import OnboardDevice
from comity._api.protocol.problems import Problem
from comity._contracts.escort.telemetry import Fix, check_batch, parse_telemetry
from comity._contracts.kernel.schema import PayloadError
from comity._ledger.algorithms import PrivateKey
from comity._ledger.errors import Misuse
from comity._ledger.statement import Statement, parse_statement
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.proof import Proof, format_proof
from tests.api.client.onboard_support import PowerCut, power_cut_at_sync
from tests.api.client.outbox_support import full_disk
from tests.support.ledger import corridor

COSIGNERS = ("kz-kgd-1", "cn-gacc-1")
KEY = PrivateKey.generate()
TRUCK = "kz/truck/t-001"
MRNS = ("19GBCKKCQSXV2FGVA8", "26KZAAAAAAAAAAAAK4")
REFUSED_KIND = "escort.arrive"
HERE = {"fix": {"at_ms": 1_790_000_000_000, "latitude_udeg": 46_683_000, "longitude_udeg": 82_706_000}}
FATES = ("there", "lost", "answer lost", "late", "unavailable", "overloaded", "committed", "token")


@dataclass(frozen=True)
class Answer:
    final: bool


@dataclass
class Gateway:
    """Takes statements once each, by id, as the ledger does. `fates` says what becomes of each call."""

    fates: Iterator[str]
    log: list[Statement] = field(default_factory=list)
    refused: set[bytes] = field(default_factory=set)
    attachments: dict[bytes, bytes] = field(default_factory=dict)
    on_the_way: list[bytes] = field(default_factory=list)

    def _take(self, raw: bytes) -> bool:
        statement = parse_statement(raw)
        if statement.kind == REFUSED_KIND:
            self.refused.add(statement.id)
            return False
        if statement.id not in {each.id for each in self.log}:
            self.log.append(statement)
        return True

    def _arrive(self) -> str:
        for raw in self.on_the_way:  # what was late comes now, before what was sent after it
            self._take(raw)
        self.on_the_way.clear()
        fate = next(self.fates)
        if fate == "lost":
            raise Unreachable("no answer")
        if fate == "unavailable":
            raise Unavailable("authority_unreachable", {"status": 503})
        if fate == "overloaded":
            raise Overloaded("overloaded", {"status": 429})
        if fate == "token":
            raise NotAuthenticated("token_expired", {"status": 401})
        return fate

    def submit(self, raw: bytes, *, wait: str = "committed") -> Answer:
        fate = self._arrive()
        if fate == "late":
            self.on_the_way.append(raw)
            raise Unreachable("no answer")
        taken = self._take(raw)
        if fate == "answer lost":
            raise Unreachable("no answer")
        if not taken:
            outcome = {"outcome_code": 302, "outcome": "movement_transition_not_allowed", "detail": "not from here"}
            raise RejectedStatement("rejected", outcome)
        return Answer(fate != "committed")

    def put_attachment(self, media_type: str, data: bytes) -> bool:
        fate = self._arrive()
        digest = hashlib.sha256(data).digest()
        new = digest not in self.attachments
        if fate != "late":
            self.attachments[digest] = data
        if fate in ("answer lost", "late"):
            raise Unreachable("no answer")
        return new


class InBetween:
    """The same gateway over an asynchronous link: other things happen while it answers."""

    def __init__(self, gateway: Gateway) -> None:
        self._gateway = gateway

    async def submit(self, raw: bytes, *, wait: str = "committed") -> Answer:
        await asyncio.sleep(0)
        return self._gateway.submit(raw, wait=wait)

    async def put_attachment(self, media_type: str, data: bytes) -> bool:
        await asyncio.sleep(0)
        return self._gateway.put_attachment(media_type, data)


class DeviceModel:
    """A device, its disks one after the other, and what it was promised."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.disks = itertools.count(1)
        self.time_ms = itertools.count(1_790_000_000_000, 1000)
        self.random = itertools.count(1)
        self.signed: list[Statement] = []
        self.recorded: list[Fix] = []
        self.unsure: list[Fix] = []  # recorded, and only perhaps on the disk
        self.kept: list[Fix] = []  # flushed, so promised
        self.disk = root / "disk-0"
        self.device = self.open()

    def open(self) -> OnboardDevice:
        return OnboardDevice(
            TRUCK,
            KEY,
            self.disk,
            clock_s=lambda: 1_790_000_000,
            random_bytes=lambda size: next(self.random).to_bytes(size, "big"),
        )

    def lose_power(self) -> None:
        """What the old process still had in memory never reaches the disk that the new one finds."""
        self.unsure = []
        before = self.disk
        self.disk = self.root / f"disk-{next(self.disks)}"
        shutil.copytree(before, self.disk)
        self.device = self.open()

    def _keep(self) -> None:
        self.kept += self.unsure
        self.unsure = []

    def act(self, action: tuple[Any, ...], gateway: Gateway) -> None:
        match action:
            case ("sign", kind, number):
                self.signed.append(self.device.sign(kind, MRNS[number], {} if kind == REFUSED_KIND else HERE))
            case ("record", number):
                for _ in range(number):
                    fix = Fix(next(self.time_ms), 1, 2, None if number % 2 else 3)
                    self.device.record(MRNS[0], fix)
                    self.recorded.append(fix)
                    self.unsure.append(fix)
            case ("flush",):
                self.device.flush()
                self._keep()
            case ("batch",):
                statement = self.device.close_batch()
                if statement is not None:
                    self.signed.append(statement)
                self._keep()
            case ("send",):
                self.device.send(gateway)
            case ("send in between",):
                asyncio.run(self.device.send_async(InBetween(gateway)))
            case ("power",):
                self.lose_power()


ACTIONS = st.one_of(
    st.tuples(st.just("sign"), st.sampled_from(("escort.position", REFUSED_KIND)), st.sampled_from((0, 1))),
    st.tuples(st.just("record"), st.integers(1, 4)),
    st.sampled_from((("flush",), ("batch",), ("send",), ("send in between",), ("power",))),
)


@settings(max_examples=40, deadline=None)
@given(
    actions=st.lists(st.tuples(ACTIONS, st.none() | st.integers(1, 14)), max_size=25),
    fates=st.lists(st.sampled_from(FATES), max_size=60),
)
def test_every_signed_statement_is_on_the_log_once_or_refused_and_every_kept_fix_in_one_batch(
    actions: list[tuple[tuple[Any, ...], int | None]], fates: list[str], tmp_path_factory: pytest.TempPathFactory
) -> None:
    world = DeviceModel(tmp_path_factory.mktemp("device"))
    gateway = Gateway(itertools.chain(fates, itertools.repeat("there")))
    for action, cut_at in actions:
        if cut_at is None:
            world.act(action, gateway)
            continue
        try:
            with power_cut_at_sync(cut_at):
                world.act(action, gateway)
        except PowerCut:
            world.lose_power()
    world.act(("batch",), gateway)
    for _ in range(len(fates) + 3):
        world.device.send(gateway)
    assert world.device.waiting == 0

    ids = [statement.id for statement in gateway.log]
    assert len(set(ids)) == len(ids)
    for statement in world.signed:
        assert (statement.id in ids) != (statement.id in gateway.refused)
    for subject in MRNS:
        order = [statement.id for statement in world.signed if statement.sub == subject and statement.id in ids]
        assert [i for i in ids if i in order] == order, "in the order of signing"
    batches = [statement for statement in gateway.log if "batch" in statement.payload]
    fixes: list[Fix] = []
    for statement in batches:
        signed: Any = statement.payload["batch"]
        raw = gateway.attachments[signed["sha256"]]
        check_batch(raw, signed)
        fixes += parse_telemetry(raw)
    assert [fix.at_ms for fix in fixes] == sorted({fix.at_ms for fix in fixes}), "none twice, none out of order"
    assert set(world.kept) <= set(fixes) <= set(world.recorded)
    assert len(gateway.attachments) == len(batches), "no batch without its statement"


def test_positions_of_a_sent_batch_are_not_batched_again_after_a_power_cut(tmp_path: Path) -> None:
    world, gateway = DeviceModel(tmp_path), always("there")
    for action in (("record", 3), ("batch",), ("send",), ("power",), ("batch",), ("send",)):
        world.act(action, gateway)
    (statement,) = gateway.log
    signed: Any = statement.payload["batch"]
    assert signed["fixes"] == 3


@pytest.fixture
def device(tmp_path: Path) -> Iterator[OnboardDevice]:
    made = OnboardDevice(TRUCK, KEY, tmp_path, clock_s=lambda: 1_790_000_000)
    yield made
    made.close()


def always(fate: str) -> Gateway:
    return Gateway(itertools.repeat(fate))


def test_a_refusal_is_recorded_and_the_next_statement_is_sent(device: OnboardDevice, tmp_path: Path) -> None:
    refused = device.sign(REFUSED_KIND, MRNS[0], {})
    device.sign("escort.position", MRNS[0], HERE)
    sent = device.send(always("there"))
    assert (sent.final, sent.refused, sent.waiting) == (1, 1, 0)
    (note,) = (tmp_path / "kz~truck~t-001.refused").read_text().splitlines()
    assert json.loads(note) == {
        "id": refused.id_hex,
        "kind": REFUSED_KIND,
        "sub": MRNS[0],
        "outcome": "movement_transition_not_allowed",
        "detail": "not from here",
        "statement": base64.b64encode(refused.raw).decode(),
    }
    (refusal,) = sent.refusals
    assert isinstance(refusal.error, RejectedStatement)
    assert (refusal.statement, refusal.error.outcome) == (refused, "movement_transition_not_allowed")


def test_an_invalid_payload_is_not_signed_and_the_field_is_named(device: OnboardDevice) -> None:
    with pytest.raises(PayloadError, match=r"fix\.latitude_udeg"):
        device.sign("escort.position", MRNS[0], {"fix": {"lat_udeg": 1, "at_ms": 1, "longitude_udeg": 1}})
    with pytest.raises(PayloadError, match="check"):
        device.sign("escort.position", MRNS[0][:-1] + "9", HERE)
    with pytest.raises(PayloadError):
        device.record("not a movement", Fix(1, 2, 3))
    assert (device.waiting, device.fixes) == (0, 0)


class Counting(Gateway):
    """Notes about what each statement was that somebody tried to send."""

    def __init__(self, fates: Iterator[str]) -> None:
        super().__init__(fates)
        self.tried: list[str] = []

    def submit(self, raw: bytes, *, wait: str = "committed") -> Answer:
        self.tried.append(parse_statement(raw).sub)
        return super().submit(raw, wait=wait)

    def put_attachment(self, media_type: str, data: bytes) -> bool:
        self.tried.append("batch")
        return super().put_attachment(media_type, data)


def test_a_round_stops_at_an_unreachable_gateway_and_the_next_starts_after_that_subject(device: OnboardDevice) -> None:
    for mrn in MRNS:
        device.sign("escort.position", mrn, HERE)
    device.record(MRNS[1], Fix(1, 2, 3))
    device.close_batch()
    away = Counting(itertools.repeat("lost"))
    for _ in range(4):
        sent = device.send(away)
        assert isinstance(sent.last_error, Unreachable)
    assert away.tried == [*MRNS, "batch", MRNS[0]]


def test_while_the_other_authority_is_down_batches_are_sent_and_statements_wait(device: OnboardDevice) -> None:
    for mrn in MRNS:
        device.sign("escort.position", mrn, HERE)
    device.record(MRNS[1], Fix(1, 2, 3))
    device.close_batch()
    gateway = Counting(iter(["unavailable", "there"]))
    sent = device.send(gateway)
    assert (gateway.tried, sent.batches, sent.waiting) == ([MRNS[0], "batch"], 1, 3)


def test_after_one_finality_timeout_the_others_wait_only_for_commitment(device: OnboardDevice) -> None:
    """Or a round would take as long for each movement as finality may take."""
    waits: list[str] = []

    class Slow(Gateway):
        def submit(self, raw: bytes, *, wait: str = "committed") -> Answer:
            waits.append(wait)
            return super().submit(raw, wait=wait)

    for mrn in MRNS:
        device.sign("escort.position", mrn, HERE)
    gateway = Slow(itertools.repeat("committed"))
    sent = device.send(gateway)
    assert (waits, sent.committed, sent.waiting, len(gateway.log)) == (["final", "committed"], 2, 2, 2)


@pytest.mark.parametrize("code", ["issuer_unknown", "key_unknown", "key_not_yet_valid", "key_suspended"])
def test_a_statement_is_kept_until_its_key_becomes_valid(tmp_path: Path, code: str) -> None:
    class Unenrolled(Gateway):
        def submit(self, raw: bytes, *, wait: str = "committed") -> Answer:
            raise error_of(Problem(code, outcome_code=101, outcome=code).document())

    device = OnboardDevice(TRUCK, KEY, tmp_path, clock_s=lambda: 1_790_000_000)
    device.sign("escort.position", MRNS[0], HERE)
    sent = device.send(Unenrolled(itertools.repeat("there")))
    assert isinstance(sent.last_error, RejectedStatement)
    assert (sent.refusals, sent.waiting) == ([], 1)
    assert device.send(always("there")).final == 1
    old = device.sign("escort.position", MRNS[0], HERE)
    device.close()
    # With another key the device signs it again.
    renewed = OnboardDevice(TRUCK, PrivateKey.generate(), tmp_path, clock_s=lambda: 1_790_009_000)
    sent = renewed.send(Unenrolled(itertools.repeat("there")))
    assert (sent.refusals, sent.waiting) == ([], 1)
    renewed.send(gateway := always("there"))
    assert [(each.kid, each.cti, each.iat_s) for each in gateway.log] == [(renewed.key.public.kid, old.cti, old.iat_s)]
    renewed.close()


def test_a_retrying_client_is_used_without_retries_or_sleeps(device: OnboardDevice) -> None:
    asked: list[str] = []

    def away(request: httpx.Request) -> httpx.Response:
        asked.append(request.url.path)
        raise httpx.ConnectError("refused")

    for mrn in MRNS:
        device.sign("escort.position", mrn, HERE)
    pauses: list[float] = []
    with Client("http://gateway.invalid", transport=httpx.MockTransport(away), sleep=pauses.append) as client:
        sent = device.send(client)
        assert isinstance(sent.last_error, Unreachable)
        assert (len(asked), pauses) == (1, [])
        with pytest.raises(Unreachable):
            client.status()
    assert len(pauses) == 7, "the client itself is as patient as before"


def test_with_a_policy_a_statement_is_removed_only_after_its_proof_verifies(tmp_path: Path) -> None:
    class Proving(Gateway):
        given = b""

        def proof(self, statement_id: str) -> bytes:
            return self.given

    def only(leaf: bytes) -> bytes:
        """The proof of the one entry of a log."""
        return format_proof(Proof(0, (), corridor.cosigned(Checkpoint(corridor.ORIGIN, 1, leaf), *COSIGNERS)))

    policy = corridor.policy_text("kz")
    device = OnboardDevice(TRUCK, KEY, tmp_path, clock_s=lambda: 1_790_000_000.5, policy=policy)
    statement = device.sign("escort.position", MRNS[0], HERE)
    gateway = Proving(itertools.repeat("there"))
    gateway.given = only(bytes(32))
    sent = device.send(gateway)
    assert isinstance(sent.last_error, UntrueAnswer)
    assert (sent.final, sent.waiting) == (0, 1)
    gateway.given = only(statement.id)
    sent = device.send(gateway)
    assert (sent.final, sent.waiting, sent.last_error) == (1, 0, None)
    device.close()


@pytest.mark.parametrize("asynchronous", [False, True])
@pytest.mark.parametrize("fate", ["lost", "unavailable", "overloaded", "token", "committed"])
def test_a_deferred_statement_is_kept_and_nothing_overtakes_it(
    device: OnboardDevice, fate: str, asynchronous: bool
) -> None:
    device.sign("escort.position", MRNS[0], HERE)
    device.sign("escort.position", MRNS[0], HERE)
    sent = asyncio.run(device.send_async(InBetween(always(fate)))) if asynchronous else device.send(always(fate))
    assert (sent.final, sent.refused, sent.waiting) == (0, 0, 2)
    assert (sent.last_error is None) == (fate == "committed")


def test_one_subject_or_only_the_batches_can_be_sent_alone(
    device: OnboardDevice,
) -> None:
    gateway = always("there")
    device.sign("escort.position", MRNS[0], HERE)
    device.sign("escort.position", MRNS[1], HERE)
    device.record(MRNS[1], Fix(1, 2, 3))
    assert device.fixes == 1
    device.close_batch()
    assert (device.fixes, device.batches_waiting, device.subjects()) == (0, 1, list(MRNS))
    sent = asyncio.run(device.send_about_async(MRNS[0], InBetween(gateway)))
    assert (sent.final, sent.batches, sent.waiting) == (1, 0, 3)
    sent = asyncio.run(device.send_batches_async(InBetween(gateway)))
    assert (sent.final, sent.batches, sent.waiting) == (0, 1, 2)
    assert [statement.sub for statement in gateway.log] == [MRNS[0]]


def test_a_batch_that_no_gateway_will_ever_take_is_set_aside_and_not_deleted(
    device: OnboardDevice, tmp_path: Path
) -> None:
    class Refusing(Gateway):
        def put_attachment(self, media_type: str, data: bytes) -> bool:
            raise ProblemError("bad_attachment", {"status": 400})

    device.record(MRNS[0], Fix(1, 2, 3))
    device.close_batch()
    assert device.send(Refusing(itertools.repeat("there"))).waiting == 0
    assert len(list((tmp_path / "kz~truck~t-001.batches").glob("*.refused"))) == 1


def test_a_track_has_one_movement_and_increasing_times(device: OnboardDevice) -> None:
    assert device.close_batch() is None
    device.record(MRNS[0], Fix(5, 2, 3))
    refusals: list[Callable[[], None]] = [
        lambda: device.record(MRNS[1], Fix(6, 2, 3)),
        lambda: device.record(MRNS[0], Fix(5, 2, 3)),
        lambda: device.record(MRNS[0], Fix(6, 90_000_001, 3)),
    ]
    for refused in refusals:
        with pytest.raises(Misuse):
            refused()
    first = device.close_batch()
    device.record(MRNS[1], Fix(1, 2, 3))
    second = device.close_batch()
    assert first is not None
    assert second is not None
    assert (first.sub, second.sub) == MRNS


def test_a_disk_that_takes_no_write_is_reported_and_loses_nothing(device: OnboardDevice, tmp_path: Path) -> None:
    device.sign(REFUSED_KIND, MRNS[0], {})
    device.sign("escort.position", MRNS[1], HERE)
    device.record(MRNS[1], Fix(1, 2, 3))
    device.close_batch()
    refused = tmp_path / "kz~truck~t-001.refused"
    refused.touch()
    with full_disk(refused, 0):
        sent = device.send(always("there"))
    assert (sent.refused, sent.waiting) == (0, 4)
    assert "the outbox failed" in str(sent.last_error)
    sent = device.send(always("there"))
    assert (sent.refused, sent.waiting, len(refused.read_text().splitlines())) == (1, 0, 1)


def test_a_batch_that_does_not_fit_on_disk_leaves_no_file_and_its_positions_go_in_the_next(
    device: OnboardDevice, tmp_path: Path
) -> None:
    device.sign("escort.position", MRNS[0], HERE)
    for number in range(40):
        device.record(MRNS[0], Fix(1 + number, 2, 3))
    device.flush()
    with full_disk(tmp_path / "kz~truck~t-001.track", 20), pytest.raises(OSError, match="disk"):
        device.close_batch()
    assert device.waiting == 1
    device.record(MRNS[0], Fix(99, 2, 3))
    statement = device.close_batch()
    assert statement is not None
    signed: Any = statement.payload["batch"]
    assert signed["fixes"] == 41


@pytest.mark.parametrize("kept", [0, 1, 5, 19, 20, 39, 40])
def test_a_zeroed_track_tail_is_dropped_after_a_power_cut(tmp_path: Path, kept: int) -> None:
    world = DeviceModel(tmp_path)
    world.act(("record", 3), always("there"))
    world.act(("flush",), always("there"))
    track = world.disk / "kz~truck~t-001.track"
    data = track.read_bytes()
    track.write_bytes(data[:kept].ljust(len(data), b"\0"))
    world.lose_power()
    whole = max(0, kept - 1 - len(MRNS[0])) // 20
    assert world.device.fixes == whole
    world.act(("record", 1), always("there"))
    world.act(("batch",), always("there"))
    assert [statement.sub for statement in world.signed] == [MRNS[0]]
