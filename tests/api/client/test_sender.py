"""The sender's parts without a network: verdicts, order, migration and trust."""

import asyncio
import base64
import hashlib
import json
import pickle
import random
import sqlite3
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import httpx
import pytest

from comity._api.client.errors import error_of
from comity._api.client.exchange import EventParser, Reply, problem_of
from comity._api.client.outbox_migration import open_queue
from comity._api.client.sender import queue as queue_module
from comity._api.client.sender.commands import send_in_order
from comity._api.client.sender.dispatcher import Dispatcher
from comity._api.client.sender.files import files_of, with_files
from comity._api.client.sender.queue import Queue
from comity._api.client.sender.runtime import AsyncRuntime, run_blocking
from comity._api.client.sender.sender import Sender
from comity._api.client.sender.trust import FollowedTrust
from comity._api.client.sender.verdicts import classify
from comity._api.connect.errors import BadMessageError
from comity._api.connect.inputs.decider import _refusal
from comity._api.protocol.problems import Problem
from comity._contracts.escort.telemetry import batch_payload, encode_telemetry
from comity._contracts.kernel.outcome import Outcome
from comity._ledger.merkle import inclusion_proof, root_from_tiles
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.policy import verify_checkpoint
from comity._ledger.tlog.proof import Proof, format_proof
from comity.client import (
    Client,
    ClientError,
    Fix,
    OnboardDevice,
    PayloadError,
    PrivateKey,
    ProblemError,
    Retry,
    UntrueAnswer,
)
from tests.api.client.outbox_support import write_old_outbox
from tests.api.client.sender_support import MRN, TRUCK, FakeSenderGateway
from tests.support.contracts.corridor import make_mrn
from tests.support.gateway.fake_validator import signed_statement
from tests.support.ledger import corridor
from tests.support.ledger.periods import three_periods

VECTORS = json.loads(Path(__file__).with_name("failures.json").read_text())
KEY = PrivateKey.generate()
EARLY = error_of(Problem("rejected", outcome_code=302, outcome="not_allowed", too_early=True).document())
DOWN = error_of(Problem("validators_unreachable").document())


@pytest.mark.parametrize("vector", VECTORS, ids=lambda each: f"{each['status']} {each['body']}")
def test_a_failure_has_the_verdict_of_its_vector(vector):
    response = httpx.Response(vector["status"], json=vector["body"], headers={"content-type": vector["type"]})
    client = Client("http://127.0.0.1", transport=httpx.MockTransport(lambda _: response), retry=Retry(1))
    with pytest.raises(ClientError) as raised:
        client.submit(b"statement")
    error = pickle.loads(pickle.dumps(raised.value))
    assert (classify(error), type(error), str(error)) == (vector["verdict"], raised.type, str(raised.value))
    is_dead_letter = isinstance(_refusal(error, SimpleNamespace(kind="", subject="")), BadMessageError)
    assert is_dead_letter == (vector["verdict"] == "refused")


def test_payload_errors_and_photos_cross_between_processes():
    error = pickle.loads(pickle.dumps(PayloadError(Outcome.PAYLOAD_FIELD_MISSING, "fix", "none")))
    assert (str(error), error.path) == ("fix: none", "fix")
    plain = signed_statement(kind="escort.offer", payload={"photo_sha256": hashlib.sha256(b"photo").digest()})
    copy = pickle.loads(pickle.dumps(with_files(plain, [b"photo"])))
    assert ({copy}, files_of(copy)[0].data) == ({plain}, b"photo")


def test_a_date_in_retry_after_is_read_by_the_servers_clock():
    headers = {"date": "Sun, 06 Nov 1994 08:49:37 GMT", "retry-after": "Sun, 06 Nov 1994 08:51:37 GMT"}
    assert problem_of(Reply(503, headers, b"")).retry_after_s == 120


@pytest.mark.parametrize("end", [b"\n", b"\r\n", b"\r"])
def test_an_event_stream_may_have_any_line_ending(end):
    parser, text = EventParser(0), b'event: problem\ndata: {"status": 429}\n\n'.replace(b"\n", end)
    with pytest.raises(ProblemError):
        [list(parser.feed(bytes([each]))) for each in text]


@pytest.mark.parametrize("seed", range(5))
async def test_subjects_keep_their_order_past_a_dead_gateway_and_a_statement_that_a_proxy_blocks(seed, clock):
    rng, queue, blocked = random.Random(seed), Queue(None), signed_statement(sub="blocked")

    def fault(statement):
        if statement == blocked:
            raise problem_of(Reply(403, {}, b""))
        return DOWN if rng.random() < 0.2 else None

    statements = [signed_statement(kind="escort.load", sub=rng.choice("ABCDE")) for _ in range(40)]
    for each in (blocked, *statements):
        queue.add(each)
    ledger = FakeSenderGateway(fault)
    links = [FakeSenderGateway(lambda _: DOWN), ledger]
    dispatcher = Dispatcher(Sender(queue), AsyncRuntime(), links, (), lambda _: None, attempt_s=10, rng=rng)
    dispatcher.start()
    await clock.advance_until(lambda: len(ledger.log) == len(statements), step_s=1)
    await dispatcher.close()
    assert sorted(ledger.log, key=lambda each: each.sub) == sorted(statements, key=lambda each: each.sub)
    assert [each.raw for each in queue.pending()] == [blocked.raw]


@pytest.mark.parametrize("problem", ["attachments_full", "internal", "overloaded", "too_many"])
async def test_a_photo_is_sent_again_after_a_temporary_failure(clock, problem):
    statement = signed_statement(kind="escort.offer", payload={"photo_sha256": hashlib.sha256(b"photo").digest()})
    queue = Queue(None)
    queue.add(with_files(statement, [b"photo"]))
    ledger = FakeSenderGateway()
    ledger.put_attachment = Mock(side_effect=[error_of(Problem(problem).document()), None])
    dispatcher = Dispatcher(Sender(queue), AsyncRuntime(), [ledger], [ledger], lambda _: None, attempt_s=10)
    dispatcher.start()
    await clock.advance_until(queue.is_empty, step_s=1)
    await dispatcher.close()
    assert [call.args[1] for call in ledger.put_attachment.call_args_list] == [b"photo", b"photo"]


async def test_gateways_that_are_only_slow_get_longer_at_the_second_attempt(clock):
    queue, ledger = Queue(None), FakeSenderGateway()
    queue.add(signed_statement())
    links = [SimpleNamespace(submit=lambda raw, **_: asyncio.sleep(5, ledger.submit(raw))) for _ in range(2)]
    dispatcher = Dispatcher(Sender(queue), AsyncRuntime(), links, (), lambda _: None, attempt_s=10, first_attempt_s=1)
    dispatcher.start()
    await clock.advance_until(queue.is_empty, step_s=1)
    await dispatcher.close()


def test_a_command_keeps_the_order_of_its_file_and_sends_nothing_behind_a_statement_without_a_verdict():
    statements = [signed_statement(kind="escort.load", sub=each) for each in "AABCCB"]
    ledger = FakeSenderGateway(lambda each: DOWN if each == statements[3] else None)
    results = send_in_order(ledger, [each.raw for each in statements])
    assert (list(ledger.log), results[3:5]) == ([*statements[:3], statements[5]], [DOWN, DOWN])


def test_an_incident_overtakes_positions_and_follows_the_steps_before_it(tmp_path):
    fix = {"fix": {"at_ms": 1, "latitude_udeg": 2, "longitude_udeg": 3}}
    with closing(OnboardDevice(TRUCK, KEY, tmp_path, clock_s=time.time)) as device:
        backlog = [device.sign("escort.position", mrn, fix) for mrn in (make_mrn(1), MRN, MRN)]
        urgent = [device.sign("escort.reach_border", MRN, {})]
        backlog.append(device.sign("escort.position", MRN, fix))
        urgent.append(device.sign("escort.incident", MRN, {"code": "accident"}))
        device.send(ledger := FakeSenderGateway())
    assert list(ledger.log) == urgent + backlog


class ThinLink(FakeSenderGateway):
    """Requests share `rate` bytes a second. As a gateway does, it waits ten seconds for a body."""

    def __init__(self, rate, most_bytes):
        super().__init__()
        self.rate, self.most_bytes, self._turn = rate, most_bytes, asyncio.Lock()

    async def submit_many(self, raws, **_):
        if (size_bytes := sum(map(len, raws))) > self.most_bytes:
            raise problem_of(Reply(413, {}, b""))
        try:
            async with asyncio.timeout(10):
                for left_bytes in range(size_bytes + 250, 0, -1_500):  # with its headers
                    async with self._turn:
                        await asyncio.sleep(min(left_bytes, 1_500) / self.rate)
        except TimeoutError:
            raise error_of(Problem("body_too_slow").document()) from None
        return super().submit_many(raws)

    async def submit(self, raw, **_):
        return (await self.submit_many([raw]))[0]


@pytest.mark.parametrize(("rate", "most_bytes"), [(8_000, 2**20), (500, 2**20), (8_000, 3_000)])
async def test_a_thin_link_is_kept_busy_and_an_incident_does_not_wait_for_the_backlog(clock, rate, most_bytes):
    queue, link, runtime = Queue(None), ThinLink(rate, most_bytes), AsyncRuntime()
    backlog = [signed_statement(kind="escort.position", sub=MRN).raw for _ in range(400)]
    queue.add_new(backlog)
    dispatcher = Dispatcher(Sender(queue), runtime, [link], (), lambda _: None, attempt_s=60, rng=random.Random(1))
    dispatcher.start()
    start_s = runtime.now_s()
    await clock.advance_until(lambda: link.log, step_s=100 / rate)
    queue.add(accident := signed_statement(kind="escort.incident", sub=MRN))
    dispatcher.wake(MRN)
    queued_s = runtime.now_s()
    await clock.advance_until(lambda: accident in link.log, step_s=100 / rate)
    assert runtime.now_s() - queued_s < 3_000 / rate
    await clock.advance_until(queue.is_empty, step_s=300 / rate)
    await dispatcher.close()
    assert runtime.now_s() - start_s < 2 * sum(map(len, backlog)) / rate


@pytest.mark.parametrize("forged", [None, "tile", "receipt"])
def test_one_proof_and_a_tile_verify_many_statements_but_no_forged_one(tmp_path, forged):
    with closing(OnboardDevice(TRUCK, KEY, tmp_path, clock_s=time.time, policy=corridor.policy_text("kz"))) as device:
        ids = [device.sign("escort.arrive", MRN, {}).id for _ in range(9)]
        leaves, ledger, proofs = b"".join(ids if forged is None else [*ids[:-1], bytes(32)]), FakeSenderGateway(), []
        checkpoint = Checkpoint(corridor.ORIGIN, 9, root_from_tiles(9, lambda *_: leaves))

        def proof(statement_id):
            proofs.append(index := ids.index(bytes.fromhex(statement_id)))
            path = tuple(inclusion_proof(index, 9, lambda *_: leaves))
            return format_proof(Proof(index, path, corridor.cosigned(checkpoint, "kz-kgd-1", "cn-gacc-1")))

        ledger.proof, ledger.tile = proof, lambda _: b"".join(ids) if forged == "tile" else leaves
        sent = device.send(ledger)
    expected = {None: (9, [0]), "receipt": (8, [0, 8]), "tile": (8, list(range(9)))}
    assert (sent.final, proofs) == expected[forged]


def test_only_an_incident_overtakes_and_the_wait_is_bounded_across_a_restart(tmp_path):
    ledger = FakeSenderGateway(lambda each: EARLY if each.kind == "escort.arrive" else None)
    with closing(OnboardDevice(TRUCK, KEY, tmp_path, clock_s=time.time)) as device:
        early = [device.sign("escort.arrive", MRN, {}) for _ in range(2)]
        behind = device.sign("escort.reach_border", MRN, {})
        accident = device.sign("escort.incident", MRN, {"code": "accident"})
        assert (device.send(ledger).waiting, list(ledger.log)) == (3, [accident])
    with closing(OnboardDevice(TRUCK, KEY, tmp_path, clock_s=lambda: time.time() + 3_601)) as device:
        assert [each.statement for each in device.send(ledger).refusals] == early
    assert list(ledger.log) == [accident, behind]


def test_threads_lose_nothing_and_finished_statements_are_deleted(tmp_path, monkeypatch):
    monkeypatch.setattr(queue_module, "KEPT_STATEMENTS", 5)
    with closing(OnboardDevice(TRUCK, KEY, tmp_path, clock_s=time.time)) as device, ThreadPoolExecutor(4) as pool:
        signed = set(pool.map(lambda _: device.sign("escort.arrive", MRN, {}), range(60)))
    with closing(OnboardDevice(TRUCK, KEY, tmp_path, clock_s=time.time)) as device:
        device.send(ledger := FakeSenderGateway())
    assert (set(ledger.log), len(open_queue(tmp_path, TRUCK).signed())) == (signed, 6)


@pytest.mark.parametrize("deletions", range(5))
def test_an_old_outbox_is_migrated_whole_even_if_the_power_fails(tmp_path, monkeypatch, deletions):
    batches = [encode_telemetry([Fix(each, 2, 3)]) for each in (1, 2)]
    final, waiting = (signed_statement(payload={"batch": batch_payload(each)}) for each in batches)
    refused, last = signed_statement(), signed_statement(kind="escort.arrive")
    write_old_outbox(tmp_path, TRUCK, (final, refused, waiting, last), final=(final, refused))
    note = {"outcome": "report_too_late", "detail": "late", "statement": base64.b64encode(refused.raw).decode()}
    (tmp_path / "kz~truck~t-001.refused").write_text(json.dumps(note) + '\n{"torn')
    (tmp_path / "kz~truck~t-001.batches").mkdir()
    for each in batches:
        (tmp_path / "kz~truck~t-001.batches" / hashlib.sha256(each).hexdigest()).write_bytes(each)
    allowed = [Path.unlink] * deletions
    with monkeypatch.context() as patch, suppress(IndexError):
        patch.setattr(Path, "unlink", lambda path, **options: allowed.pop()(path, **options))
        open_queue(tmp_path, TRUCK)
    with closing(OnboardDevice(TRUCK, KEY, tmp_path, clock_s=time.time)) as device:
        assert device.send(ledger := FakeSenderGateway()).waiting == 0
    assert (list(ledger.log), sorted(ledger.files)) == ([waiting, last], sorted(batches))
    (refusal,) = open_queue(tmp_path, TRUCK).refusals()
    assert (refusal.statement, refusal.error.outcome) == (refused, "report_too_late")


def test_the_reserve_has_room_to_record_a_wave_of_a_large_backlog(tmp_path):
    queue = Queue(tmp_path / "a.outbox")
    queue.add_new(b"%400d" % number for number in range(5_000))
    queue.add(signed_statement())
    queue.close()
    wave = [entry for seq in range(1, 5_000, 10) for entry in queue.if_queued(seq)]
    queue.advance([(entry, queue_module.State.DONE, None) for entry in wave])
    assert 2**20 <= (tmp_path / "a.outbox-journal").stat().st_size < (tmp_path / "outbox.reserve").stat().st_size


def test_finished_statements_are_deleted_in_bounded_steps_and_a_waiting_one_stays(tmp_path):
    queue = Queue(tmp_path / "a.outbox")
    queue.add_new(b"%d" % number for number in range(3_500))
    deleted = []
    for wave in (range(2, 3_499), [3_499], [3_500]):
        queue.advance([(entry, queue_module.State.DONE, None) for seq in wave for entry in queue.if_queued(seq)])
        deleted.append(3_500 - queue.rows("SELECT count(*) FROM statements")[0][0])
    assert deleted == [0, 1_024, 1_498]
    assert list(queue.if_queued(1))


def test_an_outbox_opens_after_a_restart_on_a_full_disk(tmp_path, monkeypatch):
    with closing(Queue(tmp_path / "a.outbox")) as queue:
        queue.add(signed_statement())

    def connect(*arguments, connect=sqlite3.connect, **options):
        if (tmp_path / "outbox.reserve").exists():
            error = sqlite3.OperationalError("disk I/O error")
            error.sqlite_errorcode = sqlite3.SQLITE_IOERR_SHMSIZE
            raise error
        return connect(*arguments, **options)

    monkeypatch.setattr(sqlite3, "connect", connect)
    assert not Queue(tmp_path / "a.outbox").is_empty()


def test_trust_follows_only_signed_changes_and_keeps_them_across_a_restart(tmp_path):
    ledger = three_periods()[0]
    first = ledger.first_day.encode()
    trust = FollowedTrust(first, tmp_path)

    def verify(link):
        return run_blocking(trust.verified(link, lambda: verify_checkpoint(ledger.checkpoint(), trust.policy)))

    altered = ledger.trust_file().replace(b"\nnumber 1\n", b"\nnumber 7\n")
    with pytest.raises(UntrueAnswer):
        verify(SimpleNamespace(checkpoint=ledger.checkpoint, tile=ledger.tile, trust_file=lambda: altered))
    assert trust.data == first
    verify(ledger)
    assert FollowedTrust(first, tmp_path).data == trust.data != first
