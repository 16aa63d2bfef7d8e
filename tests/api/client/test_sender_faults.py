"""The sender and its wrappers against real validators, through every kind of fault at once and through each alone."""

import asyncio
import errno
import hashlib
import itertools
import json
import os
import random
import shutil
import sqlite3
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, aclosing, closing, contextmanager, nullcontext
from functools import partial

import httpx
import pytest

from comity._api.bridge.lane.core.rules import LaneRules
from comity._api.bridge.lane.devices.parsing import read
from comity._api.bridge.lane.shell.lane import Lane
from comity._api.client.sender import schema
from comity._api.client.sender.database import Database
from comity._api.client.sender.tally import try_lock
from comity._api.documents.attachments.kinds import ENVELOPE
from comity._api.gateway.files.upload_parts import UNFINISHED_UPLOADS_PER_PARTICIPANT_MAX
from comity._nodes.demo.processes import NodeProcess, NodeProcesses, comity_command
from comity.client import (
    ClientError,
    DeviceClient,
    Fix,
    Misuse,
    NotFinal,
    OnboardDevice,
    PrivateKey,
    RejectedStatement,
    TokenSigner,
    Unavailable,
    Unreachable,
    connect,
    connect_async,
    private_key,
)
from tests.api.client.faults_support import FAULTS, ProxyLimits, photo_of, proxy
from tests.api.client.outbox_support import flip_bit, no_space
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.harnesses.connector_network import CN, KZ, ConnectorNetwork, side_of
from tests.support.harnesses.scripted_lane import JPEG, PHOTO, PLATE, Barrier
from tests.support.releases import installed_typescript
from tests.support.waiting import PATIENCE_S, until, wait_until

pytestmark = pytest.mark.processes
OFFICER, GATE, FAR_GATE = "kz-kgd/officer", "kz/terminal/bakhty", "cn/terminal/baketu"
DEAD = "http://127.0.0.1:1"
SEED = int(os.environ.get("COMITY_SENDER_SEED", "1"))
TARE_G = 15_000_000
_serials = itertools.count(500)


@pytest.fixture(scope="module")
def world(tmp_path_factory):
    with ConnectorNetwork(tmp_path_factory.mktemp("world")).running() as running:
        yield running


def connected(world, who, url=None, how=connect, **options):
    options = {"timeout_s": PATIENCE_S, "key": world.key(who), "trust": world.trust(side_of(who)), **options}
    return how(url or world.urls[side_of(who)], participant=who, **options)


def grpc_of(world):
    return next(str(each.grpc_address) for each in world.network.gateways if each.authority == KZ)


def enrolled(world, role):
    who = f"kz/{'lane' if role == 'terminal' else role}/n-{next(_serials)}"
    world.say(
        "registry.enrol",
        f"{KZ}/registrar",
        who,
        c.with_steps({"key": private_key(world.key(who)).public.cose_key, "roles": [role]}),
    )
    return who


def started(world, truck=None):
    """Start an empty vehicle's movement, and return its MRN."""
    serial, usual = next(_serials), c.ESCORT_STEPS[0][3]
    plan = {
        name: usual[name] for name in ("carrier", "exit_post", "entry_post", "route", "corridor_m", "limit_to_border_s")
    }
    plan |= {"declarations": [], "containers": [], "empty": True, "tare_g": TARE_G, "partner": CN}
    plan |= {"vehicle": f"fleet/BKT-{serial}"} | ({"truck": truck} if truck else {"manned": True})
    world.say("escort.plan", OFFICER, c.make_mrn(serial), plan)
    world.say("escort.start", OFFICER, c.make_mrn(serial))
    return c.make_mrn(serial)


def logged(world, mrn):
    return [each.statement for each in world.client(OFFICER).events(subject=mrn, until=world.size())][2:]


def here():
    return Fix(time.time_ns() // 1_000_000, 46_672_000, 82_735_000)


def rotate(world, who):
    old, new = private_key(world.key(who)).public, PrivateKey.generate()
    world.say("registry.rotate", f"{KZ}/registrar", who, {"key": new.public.cose_key, "replaces": old.kid})
    world.key(who).write_bytes(new.to_pem())


@pytest.mark.parametrize("over_grpc", [False, True])
def test_an_early_statement_waits_and_a_late_one_is_kept_with_its_photo(world, tmp_path, over_grpc):
    mrn, other, photo = started(world), started(world), photo_of("late", 1)
    far = next(each for each in world.network.gateways if each.authority == CN)
    urls = [f"grpc://{far.grpc_address}"] * over_grpc + [world.urls[CN]]
    with (
        connected(world, FAR_GATE, urls, outbox=tmp_path, timeout_s=0.3) as gate,
        connected(world, GATE, outbox=tmp_path) as near,
    ):
        with pytest.raises((Unavailable, Unreachable), match="stays queued"):
            gate.movement(mrn).accept(seals=[], mass_g=TARE_G)
        wait_until(lambda: isinstance(gate.last_error, RejectedStatement), "the first rejection")
        near.movement(other).offer(seals=[], mass_g=TARE_G, photo=photo)
        gate.movement(other).queue.accept(seals=[], mass_g=TARE_G)
        wait_until(lambda: "accept" in world.kinds(other), "the other subject")
        near.movement(mrn).offer(seals=[], mass_g=TARE_G, photo=photo)
        assert (gate.flush(PATIENCE_S), gate.refused) == (True, ())
        late = near.movement(mrn).queue.seal(seals=[{"id": "HS1", "class": "H"}], photo=photo)
        assert near.flush()
    assert world.kinds(mrn)[2:] == ["offer", "accept"]
    with connected(world, GATE, outbox=tmp_path) as near:
        (refusal,) = near.refused
        assert (refusal.statement, refusal.files, type(refusal.error)) == (late, (photo,), RejectedStatement)
        near.discard(refusal)
        assert near.refused == ()


def test_with_a_clock_at_1970_incidents_and_fixes_with_true_times_get_a_new_date(world, tmp_path, monkeypatch):
    who = enrolled(world, "truck")
    mrn, true = started(world, who), here()
    with connected(world, who, DEAD, outbox=tmp_path) as truck, monkeypatch.context() as patch:
        patch.setattr(time, "time", lambda: 1_000.0)
        reading = truck.movement(mrn).queue.position(fix=Fix(1_000_000, 46_672_000, 82_735_000))
        position = truck.movement(mrn).queue.position(fix=true)
        arrival = truck.movement(mrn).queue.reach_border(fix=true)
        accident = truck.movement(mrn).queue.incident(code="accident")
    rotate(world, who)
    with connected(world, who, outbox=tmp_path) as truck:
        assert truck.flush()
        assert [(each.statement.cti, each.statement.iat_s) for each in truck.refused] == [(reading.cti, 1_000)]
    dates = {each.cti: each.iat_s for each in logged(world, mrn)}
    assert dates.pop(accident.cti) >= true.at_ms // 1000 - 1
    assert dates == dict.fromkeys((position.cti, arrival.cti), true.at_ms // 1000)


async def test_an_idempotency_key_outlives_its_connection_and_equal_arguments_do_not_count(
    world, tmp_path, monkeypatch
):
    mrn, real_time, results = started(world), time.time, []
    for ahead_s in (0, 5):  # the bytes differ, as they do after a restart
        monkeypatch.setattr(time, "time", lambda ahead_s=ahead_s: real_time() + ahead_s)
        async with connected(world, OFFICER, [f"grpc://{grpc_of(world)}", world.urls[KZ]], connect_async) as officer:
            results.append(await officer.movement(mrn).note(kind="remark", note="a", idempotency_key="1"))
            with pytest.raises(Misuse, match="other fields"):
                await officer.movement(mrn).note(kind="remark", note="b", idempotency_key="1")
    assert results[0].statement == results[1].statement
    async with connected(world, OFFICER, how=connect_async) as officer:
        with pytest.raises(RejectedStatement, match="other fields"):
            await officer.movement(mrn).note(kind="remark", note="b", idempotency_key="1")
    async with connected(world, OFFICER, how=connect_async, outbox=tmp_path) as officer:
        for _ in range(2):
            officer.movement(mrn).queue.note(kind="remark", note="a")
        assert await officer.flush()
    assert len(logged(world, mrn)) == 3


def test_a_strangers_statement_is_never_signed_again(world):
    mrn = started(world)
    forged = connected(world, OFFICER, key=PrivateKey.generate()).movement(mrn).sign.note(kind="remark", note="forged")
    with connected(world, OFFICER) as officer, pytest.raises(RejectedStatement, match="key_unknown"):
        officer.send(forged)
    assert logged(world, mrn) == []


@pytest.mark.parametrize("fault", ["portal", "trickle"])
def test_calls_end_and_statements_are_sent_while_nothing_can_be_read(world, tmp_path, fault):
    mrn, faults = started(world), [fault]
    with (
        proxy(world.urls[KZ], lambda path: None if path.startswith("/v1/statements?") else faults[-1]) as url,
        connected(world, OFFICER, url, outbox=tmp_path, timeout_s=0.3) as officer,
    ):
        for _ in range(2):
            with pytest.raises(ClientError):
                officer.movement(mrn).note(kind="remark", note="twice")
        wait_until(lambda: len(logged(world, mrn)) == 2, "both notes")
        assert len(officer.unconfirmed) == 2


def test_a_silent_gateway_is_asked_once_and_leaves_the_call_time_for_the_next(world, tmp_path):
    mrn, asked = started(world), []
    with (
        proxy(world.urls[KZ], lambda path: asked.append(path) or "trickle") as silent,
        connected(world, GATE, [silent, *[world.urls[KZ]] * 9], outbox=tmp_path, timeout_s=10) as gate,
    ):
        gate.movement(mrn).read(seals=[], photo=photo_of(mrn, 1))
        gate.movement(mrn).queue.read(seals=[], photo=photo_of(mrn, 2))
        assert gate.flush(PATIENCE_S)
    assert (len(asked), len(logged(world, mrn))) == (1, 2)


def test_an_idle_connection_sends_what_another_has_left_in_the_folder(world, tmp_path):
    mrn = started(world)
    with connected(world, GATE, outbox=tmp_path):
        with connected(world, GATE, DEAD, outbox=tmp_path) as other:
            other.movement(mrn).queue.reach_border()
        wait_until(lambda: logged(world, mrn))


def test_a_photo_that_was_damaged_on_disk_is_reported(world, tmp_path):
    mrn = started(world)
    with connected(world, GATE, DEAD, outbox=tmp_path) as gate:
        gate.movement(mrn).queue.read(seals=[], photo=photo_of(mrn, 1), idempotency_key="read")
    with closing(sqlite3.connect(next(tmp_path.glob("*.outbox")))) as database, database:
        database.execute("UPDATE files SET data = ?", (photo_of(mrn, 2),))
    with connected(world, GATE, outbox=tmp_path) as gate:
        assert gate.flush(PATIENCE_S)
        assert [each.error.code for each in gate.refused] == ["attachment_differs"]
        with pytest.raises(ClientError, match=r"is recorded.*damaged.*file is not uploaded"):
            gate.movement(mrn).read(seals=[], photo=photo_of(mrn, 1), idempotency_key="read")
    assert len(logged(world, mrn)) == 1


def test_bad_arguments_fail_at_once_and_not_in_the_background(world, tmp_path):
    for how in (connect, connect_async):
        with pytest.raises(FileNotFoundError, match=r"ca\.crt"):
            connected(world, GATE, how=how, verify=tmp_path / "ca.crt")
        with pytest.raises(Misuse, match="url"):
            connected(world, GATE, DEAD + "\n", how=how)
    with connected(world, GATE) as gate, pytest.raises(Misuse, match="cannot be withdrawn"):
        gate.discard(gate.movement(c.make_mrn(1)).sign.reach_border())


def test_a_connection_without_an_outbox_queues_nothing(world):
    with connected(world, GATE, DEAD, timeout_s=0.2) as gate:
        with pytest.raises(Misuse, match="outbox="):
            gate.movement(c.make_mrn(1)).queue.incident(code="accident")
        assert gate.waiting == 0


def test_a_program_that_ends_with_a_photo_in_memory_says_so(world):
    program = f"""
import contextlib, sys
from comity.client import ClientError, connect
gate = connect("{DEAD}", participant="{GATE}", key=sys.argv[1], trust=sys.argv[2], timeout_s=0.2)
with contextlib.suppress(ClientError):
    gate.movement("{c.make_mrn(1)}").read(seals=[], photo={photo_of(c.make_mrn(1), 1)!r})
"""
    command = [sys.executable, "-c", program, world.key(GATE), world.trust(KZ)]
    assert b"may be lost" in subprocess.run(command, check=True, capture_output=True, timeout=PATIENCE_S).stderr


@pytest.mark.parametrize("ahead_s", [-3_600, 3_600])
async def test_a_device_with_a_wrong_clock_reads_over_grpc(world, ahead_s):
    mrn, origin = started(world), world.client(OFFICER).status()["origin"]

    def device():
        key = private_key(world.key(OFFICER))
        signer = TokenSigner(
            key, participant=OFFICER, origin=origin, authority=KZ, wall_clock=lambda: time.time() + ahead_s
        )
        return DeviceClient([grpc_of(world)], signer=signer)

    async with device() as first, device() as second, aclosing(first.events(subject=mrn)) as events:
        event = await anext(events)
        assert (await second.status(bytes.fromhex(event.id))).index == event.index


def test_events_outlast_more_failures_than_a_client_retries(world, monkeypatch):
    monkeypatch.setattr("comity._api.client.sender.gateways.PAUSE_MAX_S", 0.01)
    mrn, faults = started(world), iter(FAULTS * 2)
    with (
        proxy(world.urls[KZ], lambda _: next(faults, None)) as url,
        connected(world, OFFICER, url, timeout_s=0.01) as officer,
    ):
        assert [each.kind for each in officer.movement(mrn).events(until=world.size())] == [
            "escort.plan",
            "escort.start",
        ]


def test_a_record_says_its_age_and_an_older_one_is_refused_after_a_restart(world, tmp_path):
    mrn = started(world)
    old = world.client(OFFICER).status_proof("movements", mrn)
    receipt = world.say("escort.note", OFFICER, mrn, {"kind": "remark", "note": "later"})
    with connected(world, OFFICER, outbox=tmp_path) as officer:
        record = officer.movement(mrn).get()
    assert receipt.block_time_ms <= record.proven_at_ms
    assert -1 < record.proof_age_s <= time.time() - receipt.block_time_ms / 1000
    replay = httpx.MockTransport(
        lambda request: httpx.Response(200 if "status-proof" in request.url.path else 404, content=old)
    )
    with connected(world, OFFICER, outbox=tmp_path, transport=replay, timeout_s=1) as officer, pytest.raises(NotFinal):
        officer.movement(mrn).get()


def test_a_connection_and_its_outbox_work_after_a_fork(world, tmp_path):
    mrns = [started(world) for _ in range(3)]
    program = """
import os, sys
from comity.client import connect
url, key, trust, outbox, *mrns = sys.argv[1:]
officer = connect(url, participant="kz-kgd/officer", key=key, trust=trust, outbox=outbox)
officer.movement(mrns[0]).get()
children = []
for mrn in mrns:
    children.append(os.fork())
    if not children[-1]:
        records = [officer.movement(mrn).note(kind="remark", note=str(n)).record for n in range(4)]
        os._exit({each.mrn for each in records} != {mrn})
sys.exit(any([os.waitpid(each, 0)[1] for each in children]))
"""
    arguments = [world.urls[KZ], world.key(OFFICER), world.trust(KZ), tmp_path, *mrns]
    subprocess.run([sys.executable, "-c", program, *arguments], check=True, timeout=PATIENCE_S)
    assert [[each.payload["note"] for each in logged(world, mrn)] for mrn in mrns] == [list("0123")] * 3


def test_a_photo_resumes_after_lost_answers_and_a_restart(world, tmp_path, monkeypatch):
    monkeypatch.setattr("comity._api.client.sender.gateways.PAUSE_MAX_S", 0.01)
    mrn, link, answers = started(world), ProxyLimits(most_bytes=20_000), itertools.cycle([None, "lost answer"])
    photo, cuts = photo_of(mrn, 1, 300_000), [200_000]

    def uploaded_bytes():
        return sum(len(body) for path, body in link.carried if "/parts" in path)

    def fault_of(path):
        if "/parts" not in path:
            return None
        link.most_bytes = 0 if cuts and uploaded_bytes() > cuts[0] else link.most_bytes
        return next(answers) if link.carried and uploaded_bytes() < 60_000 else None

    with proxy(world.urls[KZ], fault_of, link) as url:
        with connected(world, GATE, url, outbox=tmp_path) as gate:
            gate.movement(mrn).queue.read(seals=[], photo=photo)
            wait_until(lambda: not link.most_bytes, "most of the photo")
        cuts.clear()
        link.most_bytes = 20_000
        with connected(world, GATE, url, outbox=tmp_path) as gate:
            assert (gate.flush(), gate.refused) == (True, ())
    assert world.client(GATE).attachment(hashlib.sha256(photo).hexdigest()) == photo
    assert uploaded_bytes() < 1.4 * len(photo)


def test_parts_are_kept_apart_checked_as_a_whole_and_limited(world):
    photo, other = photo_of("parts", 1), enrolled(world, "terminal")
    size, digest = len(photo), hashlib.sha256(photo).digest()

    def put(who, offset, part, size=size, digest=digest, media_type="image/jpeg"):
        return world.client(who)._put_attachment_part(media_type, digest, offset, size, part)

    assert [put(GATE, 0, photo[:500]), put(other, 0, bytes(900)), put(GATE, 700, photo[700:])] == [500, 900, 500]
    for code, request in {
        "attachment_differs": lambda: put(other, 900, photo[900:]),
        "too_large": lambda: put(GATE, 500, photo),
        "bad_request": lambda: put(GATE, size, b"x"),
        "unsupported_media_type": lambda: put(GATE, 0, b"x", media_type=ENVELOPE.media_type),
        "not_yours_to_send": lambda: put(f"{KZ}/registrar", 0, b"x"),
    }.items():
        with pytest.raises(ClientError, match=code):
            request()
    assert [put(GATE, 500, photo[500:]), put(GATE, 500, photo[500:]), put(other, 0, photo[:9])] == [size, size, 9]
    for number in range(UNFINISHED_UPLOADS_PER_PARTICIPANT_MAX):
        put(other, 0, b"x", digest=bytes([number]) * 32)
    assert sum(put(other, 99, b"x", digest=each) > 0 for each in (digest, *(bytes([n]) * 32 for n in range(4)))) == 4


@pytest.mark.parametrize("fault", ["full", "full from the start", "locked", "read-only"])
def test_an_incident_needs_no_outbox_while_a_gateway_answers(world, tmp_path, monkeypatch, fault):
    who = enrolled(world, "truck")
    mrn = started(world, who)
    with ExitStack() as stack:
        if fault == "full from the start":
            full = OSError(errno.ENOSPC, "No space left on device")
            monkeypatch.setattr("comity._api.client.sender.schema.connect", partial(failing_on_disk, full))
        if fault == "read-only":
            with closing(OnboardDevice(who, world.key(who), tmp_path, clock_s=time.time)) as device:
                device.record(mrn, Fix(1, 0, 0, 0))
                device.flush()
            failed = OSError(errno.EROFS, "Read-only file system")
            monkeypatch.setattr("comity._api.client.sender.database.try_lock", partial(failing_on_disk, failed))
            with pytest.raises(OSError, match="Read-only"):
                connected(world, who, outbox=tmp_path / "never used")
        truck = stack.enter_context(connected(world, who, outbox=tmp_path))
        if fault == "full":
            stack.enter_context(no_space(monkeypatch))
        if fault == "locked":
            monkeypatch.setattr("comity._api.client.sdk.delivery._INCIDENT_LOCK_WAIT_S", 0.1)
            stack.enter_context(wait_for_lock(next(tmp_path.glob("*.outbox"))))
        with (
            connected(world, who, outbox=tmp_path, timeout_s=0.2) as hasty,
            pytest.raises(OSError, match=r"space|lock|Read-only"),
        ):
            hasty.movement(mrn).queue.position(fix=here())
        queued = truck.movement(mrn).queue.incident(code="accident")
        assert logged(world, mrn) == [queued]
        assert truck.movement(mrn).incident(code="imminent_danger").state == "held"


def failing_on_disk(error, target, connect=schema.connect):
    if target != ":memory:":
        raise error
    return connect(target)


def wait_for_lock(outbox):
    while (file := try_lock(outbox)) is None:
        time.sleep(0.01)
    return file


def test_an_incident_that_is_only_in_memory_is_sent_once_when_a_gateway_answers_again(world, tmp_path, monkeypatch):
    who, faults = enrolled(world, "truck"), ["bad gateway"]
    mrn = started(world, who)
    with (
        proxy(world.urls[KZ], lambda _: faults[-1]) as url,
        connected(world, who, url, outbox=tmp_path, timeout_s=0.2) as truck,
        no_space(monkeypatch),
    ):
        for _ in range(2):
            with pytest.raises(OSError, match="only in memory"):
                truck.movement(mrn).queue.incident(code="accident")
        assert (truck.waiting, truck.flush(0)) == (1, False)
        faults.append(None)
        assert truck.flush(PATIENCE_S)
    assert len(logged(world, mrn)) == 1


def test_a_signal_handler_queues_whatever_it_interrupts(world, tmp_path):
    program = f"""
import signal, sys
from comity.client import connect
truck = connect("{DEAD}", participant="{GATE}", key=sys.argv[1], trust=sys.argv[2], outbox=sys.argv[3])
queue, accepted = truck.movement("{c.make_mrn(1)}").queue, []
def alarm(*_):
    accepted.append(queue.incident(code="accident"))
    signal.setitimer(signal.ITIMER_REAL, 0.003)
signal.signal(signal.SIGALRM, alarm)
alarm()
while len(accepted) < 150:
    accepted.append(queue.reach_border())
    truck.flush(0)
signal.signal(signal.SIGALRM, signal.SIG_IGN)
sys.exit(set(truck.unconfirmed) != set(accepted))
"""
    command = [sys.executable, "-c", program, world.key(GATE), world.trust(KZ), tmp_path]
    subprocess.run(command, check=True, timeout=PATIENCE_S)


@pytest.mark.parametrize("seed", range(SEED, SEED + 9))
def test_on_a_bad_link_and_a_bad_card_only_damage_loses_anything_and_that_is_reported(
    world, tmp_path, monkeypatch, seed
):
    monkeypatch.setattr("comity._api.client.sender.gateways.PAUSE_MAX_S", 0.05)
    monkeypatch.setattr("comity._api.client.sender.dispatcher.PAUSE_MAX_S", 0.05)
    rng, link_rng, who, link = random.Random(seed), random.Random(seed), enrolled(world, "truck"), ProxyLimits()
    mrn, folder, accepted, photos, at_risk = started(world, who), tmp_path / "0", set(), {}, set()
    faults = ["thin link", "size limit", "full disk", "flipped bit", "copied folder"] * 2
    with proxy(world.urls[KZ], lambda _: link_rng.choice(FAULTS) if link_rng.random() < 0.1 else None, link) as url:
        for number, fault in enumerate(rng.sample(faults, len(faults)), 1):
            link.rate, link.most_bytes = (
                30_000 if fault == "thin link" else 1e9,
                2_000 if fault == "size limit" else 1e9,
            )
            with connected(world, who, DEAD if fault == "flipped bit" else url, outbox=folder) as truck:
                queue, earlier = truck.movement(mrn).queue, accepted | set(photos)
                accepted |= {queue.position(fix=here()) for _ in range(rng.randint(5, 25))}
                photo = photo_of(mrn, number, rng.choice((2_000, 20_000)))
                with no_space(monkeypatch) if fault == "full disk" else nullcontext():
                    photos[queue.incident(code="accident", photo=photo)] = photo
                if fault == "copied folder":  # once while it is in use, and once more for the next run
                    shutil.copytree(folder, tmp_path / "unused", dirs_exist_ok=True)
                    connected(world, who, DEAD, outbox=folder).close()
                    accepted.add(queue.position(fix=here()))
                if fault in ("thin link", "size limit"):
                    assert truck.flush(), f"seed {seed}"
                pending = set(truck.unconfirmed) - earlier  # an earlier one may be on the ledger already
            if fault == "copied folder":
                folder = shutil.copytree(folder, tmp_path / str(number))
            if fault == "flipped bit":
                data, at_risk = (outbox := next(folder.glob("*.outbox"))).read_bytes(), at_risk | pending
                victim = rng.choice(
                    [each.raw for each in sorted(pending, key=lambda each: each.id) if each.raw in data]
                )
                flip_bit(outbox, 8 * data.rindex(victim) + rng.randrange(8 * len(victim)))
        with connected(world, who, url, outbox=folder) as truck:
            assert truck.flush(), f"seed {seed}"
            reports = truck.refused
    on_ledger = logged(world, mrn)
    lost = (accepted | set(photos)) - set(on_ledger)
    assert {each.error.code for each in reports} <= {"outbox_damaged"}, f"seed {seed}"
    assert (len(set(on_ledger)), lost <= at_risk) == (len(on_ledger), True), f"seed {seed}"
    assert len(lost) == sum("and 1 lost" in each.error.detail for each in reports) == len(reports), f"seed {seed}"
    for photo in (photo for statement, photo in photos.items() if statement not in lost):
        assert world.client(OFFICER).attachment(hashlib.sha256(photo).hexdigest()) == photo


@contextmanager
def chinese_validator_replaced(world):
    (old,) = (each for each in world.network.validators if each.name.startswith(CN))
    folder, trust = world.folder / "new-validator", shutil.copy(world.trust(KZ), world.folder / "operator.trust")
    made = (
        "--name",
        f"{CN}-2",
        "--changes",
        world.trust(CN),
        "--like",
        old.config,
        "--ca",
        world.key(f"{CN}/ca").parent,
    )
    run_command("validator", "init", str(folder), *map(str, made))
    command = comity_command("validator", "run", "--config", str(folder / "validator.toml"))
    with NodeProcesses([NodeProcess(f"{CN}-2", command, folder / "log")]) as processes:
        processes.start()
        for change in (("--add", str(folder / "member")), ("--promote", f"{CN}-2", "--remove", old.name)):
            file, common = str(folder / change[0]), ("--genesis", str(trust), "--gateway", world.urls[KZ])
            run_command("membership", "propose", *common, *change, "--out", file)
            for side in (KZ, CN):
                run_command("membership", "sign", file, *common, "--key", str(world.key(f"{side}/registrar")))
            run_command("membership", "submit", file, "--gateway", world.urls[KZ], "--wait", str(int(PATIENCE_S)))
        yield


def run_and_kill(lines, **settings):
    """Run a gate until it has accepted so many readings, kill it, and return all that it has accepted."""
    command = [sys.executable, "-m", "tests.api.client.faults_support", json.dumps(settings, default=str)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as gate:
        accepted = list(itertools.islice(gate.stdout, lines))
        gate.kill()
        accepted += gate.stdout
    assert len(accepted) >= lines
    return {(mrn, int(number)) for mrn, number in map(str.split, accepted)}


async def stream(world, statements):
    async with DeviceClient([DEAD.removeprefix("http://"), grpc_of(world)]) as device:
        for submission in [await device.submit(each.raw) for each in statements]:
            await submission.final()


def test_what_was_accepted_is_on_the_ledger_once_in_order_and_with_its_files(tmp_path, monkeypatch):
    monkeypatch.setattr("comity._api.client.sender.gateways.PAUSE_MAX_S", 0.1)
    monkeypatch.setattr("comity._api.client.sender.dispatcher.PAUSE_MAX_S", 0.1)
    rng, link_rng, accepted = random.Random(SEED), random.Random(SEED), set()
    with (
        ConnectorNetwork(tmp_path).running() as world,
        proxy(world.urls[KZ], lambda _: link_rng.choice(FAULTS) if link_rng.random() < 0.25 else None) as faulty,
    ):
        who, mrns, streamed = enrolled(world, "terminal"), [started(world) for _ in range(3)], started(world)
        urls, outbox = [DEAD, faulty], tmp_path / "outbox"
        settings = {"participant": who, "key": world.key(who), "trust": world.trust(KZ), "outbox": outbox, "urls": urls}
        # The third run repeats the calls of the second, as a program does that cannot know how far it had got.
        for wrapper, numbers in ((True, [0, 1, 2]), (False, [3, 4, 5]), (False, [3, 4, 5, 6]), (True, [7, 8])):
            lines, ahead_s = rng.randint(4, 3 * len(numbers)), rng.choice((15, 100, -280))
            accepted |= run_and_kill(
                lines, wrapper=wrapper, mrns=mrns, numbers=numbers, clock_ahead_s=ahead_s, **settings
            )
            if numbers[-1] == 5:
                rotate(world, who)
        with connected(world, who, urls, outbox=outbox) as gate, ThreadPoolExecutor() as pool:
            gate.movement(mrns[0]).get()  # it has now looked for changes of keys, and found none
            rotate(world, who)
            notes = [
                connected(world, OFFICER).movement(streamed).sign.note(kind="remark", note=str(n)) for n in range(8)
            ]
            streaming = pool.submit(asyncio.run, stream(world, notes))
            with chinese_validator_replaced(world):
                for mrn in mrns:
                    gate.movement(mrn).queue.read(note="9", photo=photo_of(mrn, 9), seals=[])
                    accepted.add((mrn, 9))
                assert (gate.flush(), gate.refused) == (True, ()), gate.last_error
                streaming.result()
                assert logged(world, streamed) == notes
                for mrn in mrns:
                    numbers = [int(each.payload["note"]) for each in logged(world, mrn)]
                    assert numbers == sorted(set(numbers)), f"seed {SEED}"
                    assert {number for each, number in accepted if each == mrn} <= set(numbers), f"seed {SEED}"
                    for photo in (photo_of(mrn, number) for number in numbers):
                        assert world.client(who).attachment(hashlib.sha256(photo).hexdigest()) == photo
                asyncio.run(assert_a_lane_opens(world, tmp_path / "lane", streamed))
                assert_typescript_follows(world, tmp_path / "typescript", streamed)


async def assert_a_lane_opens(world, folder, mrn):
    vehicle, barrier = world.client(OFFICER).movement(mrn)["record"]["vehicle"], Barrier()
    async with connected(world, GATE, how=connect_async) as gate:
        with closing(OnboardDevice(GATE, private_key(world.key(GATE)), folder, clock_s=time.time)) as device:
            rules, trust, stop = LaneRules("1", ("offer",)), world.trust(KZ).read_bytes(), asyncio.Event()
            lane = Lane(rules, device, gate.client, barrier, folder, trust, print, lambda *_: asyncio.sleep(0))
            lane.take(read(PLATE, json.dumps({"plate": vehicle}).encode()))
            lane.take(read(PHOTO, JPEG))
            lane.weighed(TARE_G)
            running = asyncio.create_task(lane.run(stop))
            await until(lambda: barrier.opened and not device.batches_waiting)
            stop.set()
            await running
        assert await gate.client.attachment(hashlib.sha256(JPEG).hexdigest()) == JPEG


def assert_typescript_follows(world, folder, mrn):
    folder.mkdir()
    installed_typescript.project(folder, tools=False)
    options = {"participant": OFFICER, "key": world.key(OFFICER).read_text(), "trust": world.trust(KZ).read_text()}
    (folder / "note.mjs").write_text(
        f'import {{ connect }} from "comity"; const officer = await connect("{world.urls[KZ]}", {json.dumps(options)});'
        f'await officer.movement("{mrn}").note({{ kind: "remark", note: "under new keys" }});'
    )
    installed_typescript.run(folder, "node", "note.mjs")


def test_connecting_does_not_wait_out_a_lock(tmp_path, monkeypatch):
    attempts = []
    monkeypatch.setattr("comity._api.client.sender.database._OPENING_WAIT_S", 0)
    monkeypatch.setattr("comity._api.client.sender.database.try_lock", attempts.append)
    Database(tmp_path / "locked.outbox")
    assert len(attempts) == 1
