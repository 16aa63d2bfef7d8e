"""Whole gateways of one authority on PostgreSQL and S3: any of them answers, and an outage costs only what needs it."""

import asyncio
import base64
import threading
import time
from collections import Counter
from contextlib import AsyncExitStack, closing, contextmanager
from dataclasses import replace
from functools import partial
from unittest.mock import Mock

import psycopg
import pytest

from comity._api.client.async_http import AsyncClient
from comity._api.documents.attachments.erasure import sign_done, sign_request
from comity._api.documents.attachments.holds import sign_hold, sign_lift
from comity._api.documents.attachments.kinds import PHOTO
from comity._api.gateway import metrics
from comity._api.gateway.config import CopySettings, CopySource
from comity._api.gateway.files import copying, erasures, journals, legal_holds, service
from comity._api.gateway.files.storage import leases, threads
from comity._api.gateway.files.storage.postgres import PostgresDatabase
from comity._api.gateway.files.storage.retention import announced_retentions
from comity._api.gateway.files.transfer.move_in import move_in
from comity._api.gateway.files.transfer.shared_state import SharedState
from comity._api.gateway.files.transfer.source_folder import locked_folder
from comity._api.gateway.server import maintenance, serve
from comity._api.gateway.upstream import pool
from comity._ledger.algorithms import EDDSA, PrivateKey
from tests.api.gateway.document_support import (
    CN,
    CN_OFFICER,
    DECLARANT,
    INVOICE,
    KZ,
    KZ_OFFICER,
    DocumentGateways,
    corridor,
    home,
    problem,
    sha,
)
from tests.api.gateway.storage.administration_support import cluster
from tests.api.gateway.storage.relay_support import relay_to
from tests.api.gateway.storage.seaweed_support import VERSIONED
from tests.support.gateway.fake_validator import signed_statement
from tests.support.gateway.people import MRNS, OTHER_UCR, UCR, movement, put_movement
from tests.support.lanes.lane_status import status_of
from tests.support.waiting import PATIENCE_S, until, wait_until

__all__ = ["cluster", "corridor", "home"]  # fixtures
COSE = {"content-type": "application/cose"}
GATE, PICTURE = "kz/terminal/gate-1", b"\xff\xd8\xff the seal"
NEED = {"since_ms": 5, "why": "incomplete", "detail": "", "movement": MRNS[0], "there": [], "missing": ["mass"]}
UNAVAILABLE = (503, "storage_unavailable")
YEARS_S = 3_650 * 86_400


def sharing(corridor, shared, number, authority=KZ, **settings):
    return corridor.gateway(authority, name=f"{authority}-gateway-{number}", limits={"shared": shared}, **settings)


@pytest.fixture
async def pair(corridor, shared):
    async with sharing(corridor, shared, 1) as one, sharing(corridor, shared, 2) as two:
        yield one, two


@pytest.fixture
async def relayed(shared):
    """Shared storage that is reached through relays, and these by the part's name."""
    async with relay_to(shared.database) as database, relay_to(shared.bucket.endpoint) as bucket:
        settings = replace(shared, database=database.url, bucket=replace(shared.bucket, endpoint=bucket.url))
        yield settings, {"database": database, "bucket": bucket}


def signed(side, sign, subject=UCR, reason="order 12", **more):
    said = {"iss": KZ_OFFICER, "subject": subject, "authority": KZ, "reason": reason, "now_s": int(time.time())}
    return sign(side.corridor.people[KZ_OFFICER], **said, **more)


async def say(side, statement):
    return await side.http.post("/v1/holds", content=statement.raw, headers=side.auth(KZ_OFFICER) | COSE)


async def delete(side, data):
    return await side.http.delete(f"/v1/attachments/{sha(data)}", headers=side.auth(KZ_OFFICER))


async def submit(side, statement):
    return await side.http.post("/v1/statements", content=statement.raw, headers=COSE)


async def alert(side):
    return await side.http.put("/v1/gates/2", json=NEED, headers=side.auth(GATE))


async def listed(side, name, who=KZ_OFFICER):
    return (await side.get(who, f"/v1/{name}")).json()["asked" if name == "enrolments" else name]


async def eventually(request, accept=lambda response: response.status_code < 300):
    async def attempt():
        response = await request()
        return [response] if accept(response) else []

    return (await until(attempt))[0]


async def storage_up(side):
    await side.gateway.metrics.scrape()
    return {part: side.metric("storage_up", part=part) for part in ("database", "bucket")}


async def test_what_one_gateway_took_the_other_has_and_neither_keeps_on_its_disk(corridor, pair):
    one, two = pair
    lodged = corridor.prepare()
    await one.upload(lodged)
    assert (await submit(two, lodged.statement)).status_code == 200
    corridor.commit(lodged)
    for side in (two, one, two):
        assert (await side.get(KZ_OFFICER, lodged.path())).content == INVOICE.data
    first = (await one.get(KZ_OFFICER, "/v1/openings?limit=2")).json()
    rest = (await two.get(KZ_OFFICER, f"/v1/openings?limit=2&cursor={first['next']}")).json()
    assert (len(first["openings"]), len(rest["openings"]), rest["next"]) == (2, 1, None)

    await alert(one)
    key = PrivateKey.generate(EDDSA).public
    request = {"participant": f"{KZ}/officer-17", "key": key.cose_key.hex(), "roles": ["auditor"]}
    await one.http.post("/v1/enrolments", json=request)
    assert [each["lane"] for each in await listed(two, "gates")] == ["2"]
    assert [each["thumbprint"] for each in await listed(two, "enrolments", f"{KZ}/registrar")] == [key.kid.hex()]

    hold = signed(one, sign_hold)
    assert [(await say(side, hold)).json()["new"] for side in pair] == [True, False]
    assert await two.erase(KZ_OFFICER, UCR) == [409, 409]
    assert (await say(two, signed(two, sign_lift, lifts=[hold.id]))).status_code == 200
    cursor = (await one.get(KZ_OFFICER, "/v1/holds?limit=1")).json()["next"]
    assert len((await two.get(KZ_OFFICER, f"/v1/holds?limit=1&cursor={cursor}")).json()["holds"]) == 1
    assert await one.erase(KZ_OFFICER, UCR) == [200, 200]
    assert problem(await two.put(DECLARANT, *lodged.files[0]))[1] == "attachment_deleted"
    assert [path for path in corridor.directory.rglob("*") if path.is_file()] == []


async def test_a_gateway_whose_validator_lags_shows_what_the_other_has_answered(
    ledger, validators, clock, shared, tmp_path, monkeypatch
):
    monkeypatch.setattr(pool, "HEALTH_INTERVAL_S", 3600)  # so that nothing but the read reveals the lag
    corridor, preferred = DocumentGateways(ledger, validators, clock, tmp_path, monkeypatch), validators[0]
    ledger.append(signed_statement().raw)
    async with sharing(corridor, shared, 1) as side:
        await until(lambda: side.gateway.pool.finality.size == ledger.final_size)
        preferred.behind_at, preferred.keeps_finality_to_itself = len(ledger.entries), True
        ledger.finalise_at_once = False
        statement = signed_statement()
        index = ledger.append(statement.raw).index
        path = f"/v1/statements/{statement.id_hex}"
        assert (await side.get(KZ_OFFICER, path)).json()["index"] == index
        ledger.finalise()
        assert (await side.http.get("/v1/checkpoint")).json()["size"] == ledger.final_size
        assert (await side.get(KZ_OFFICER, f"{path}/proof")).status_code == 200
        await validators[1].stop()
        preferred.behind_at = None
        assert (await side.get(KZ_OFFICER, path)).status_code == 200


@pytest.mark.parametrize("deleter", ["erasure", "expiry"])
@pytest.mark.parametrize("holder", [0, 1], ids=["same gateway", "other gateway"])
async def test_a_hold_that_arrives_after_a_deletion_was_checked_still_beats_it(
    corridor, pair, monkeypatch, deleter, holder
):
    side, lodged = pair[0], await corridor.lodge(pair[1])
    checked, resume = threading.Event(), threading.Event()
    store = side.gateway.attaching.store
    real_delete = store.delete

    def delete_late(*arguments, **options):
        checked.set()
        resume.wait(PATIENCE_S)
        return real_delete(*arguments, **options)

    monkeypatch.setattr(store, "delete", delete_late)
    await until(lambda: side.gateway.pool.finality.size > 0)
    if deleter == "expiry":
        monkeypatch.setattr(service, "_cosigned_at_s", lambda _: int(time.time()) + YEARS_S)
        store._clock = lambda: time.time() + YEARS_S
    raw = lodged.documents[0].raw
    deleting = asyncio.ensure_future(side.gateway.attaching.sweep() if deleter == "expiry" else delete(side, raw))
    try:
        await until(checked.is_set)
        assert (await say(pair[holder], signed(side, sign_hold))).status_code == 200
    finally:
        resume.set()
    outcome = await deleting
    assert outcome == 0 if deleter == "expiry" else problem(outcome) == (409, "held")
    assert (await pair[1].get(KZ_OFFICER, lodged.path())).content == INVOICE.data


async def test_holds_that_race_at_two_gateways_never_exceed_what_one_lift_can_name(corridor, pair, monkeypatch):
    monkeypatch.setattr(legal_holds, "MAX_HOLDS", 3)
    await corridor.lodge(pair[0])
    answers = await asyncio.gather(*(say(pair[n % 2], signed(pair[0], sign_hold)) for n in range(12)))
    assert Counter(each.status_code for each in answers) == {200: 3, 429: 9}


async def test_expiry_runs_at_one_gateway_and_moves_to_the_other(corridor, shared, monkeypatch):
    monkeypatch.setattr(serve, "SWEEP_INTERVAL_S", 0.05)
    monkeypatch.setattr(leases, "LEASE_S", 3600.0)
    sweepers = []

    async def sweep(self):
        sweepers.append(self)

    monkeypatch.setattr(service.AttachmentService, "sweep", sweep)
    corridor.ledger.append(signed_statement().raw)
    async with AsyncExitStack() as first:
        one = await first.enter_async_context(sharing(corridor, shared, 1))
        await until_holder_is_able(one, "maintenance")
        async with sharing(corridor, shared, 2) as two:
            await until(lambda: sweepers.count(one.gateway.attaching) >= 20)
            assert two.gateway.attaching not in sweepers
            await first.aclose()
            await asyncio.to_thread(execute, two, "UPDATE leases SET expires_at = now() - interval '1 second'")
            await until(lambda: two.gateway.attaching in sweepers)


async def test_every_gateway_announces_its_retention_times(corridor, shared):
    limits = {"shared": shared, "envelope_days": 3650}
    async with sharing(corridor, shared, 1) as one, corridor.gateway(KZ, name="second", limits=limits):
        announced = partial(asyncio.to_thread, announced_retentions, one.gateway.attaching.store.shared, 0)
        found = await eventually(announced, lambda each: len(each) == 2)
    assert found == {f"{KZ}-gateway-1": (400, 1830), "second": (400, 3650)}


def test_a_transaction_that_outlives_its_gateway_leaves_no_session_open(shared):
    def session_of(transaction):
        return transaction.execute("SELECT pg_backend_pid()").fetchone()[0]

    database = PostgresDatabase(shared.database, shared.schema, shared.owner)
    with database.transaction() as earlier:
        sessions = [session_of(earlier)]
    with database.transaction() as running:
        assert [session_of(running)] == sessions, "an open database reuses its connection"
        database.close()
    with database.transaction() as late:
        sessions.append(session_of(late))
    with psycopg.connect(shared.database, autocommit=True) as server:
        question = "SELECT pid FROM pg_stat_activity WHERE pid = ANY(%s)"
        wait_until(lambda: not server.execute(question, [sessions]).fetchall(), "the sessions to end")


async def test_the_metrics_tell_a_copy_of_the_database_from_the_original(corridor, shared, postgres):
    async def reported(side):
        await side.gateway.metrics.scrape()
        return side.metric("database_id", storage="shared")

    async def run_on_server(sql):
        async with await psycopg.AsyncConnection.connect(postgres.address, autocommit=True) as connection:
            await connection.execute(sql)

    original, copy = (
        replace(shared, database=f"{postgres.address}_{shared.schema}{suffix}") for suffix in ("", "_copy")
    )
    await run_on_server(f"CREATE DATABASE postgres_{shared.schema}")
    async with sharing(corridor, original, 1) as one, sharing(corridor, original, 2) as two:
        number = await reported(one)
        assert await reported(two) == number > 0
    await run_on_server(f"CREATE DATABASE postgres_{shared.schema}_copy TEMPLATE postgres_{shared.schema}")
    async with sharing(corridor, copy, 2) as two:
        assert await reported(two) not in (number, 0)


def execute(side, sql):
    with side.gateway.attaching.store.shared.transaction() as db:
        return db.execute(sql).rowcount


async def until_holder_is_able(side, job):
    sql = f"SELECT 1 FROM leases WHERE name = '{job}' AND is_able = 1"
    await side.corridor.clock.advance_until(eventually(lambda: asyncio.to_thread(execute, side, sql), bool))


async def test_copying_runs_once_and_moves_to_a_gateway_that_is_able_to(corridor, home, shared, monkeypatch):
    monkeypatch.setattr(leases, "LEASE_S", 3600.0)
    for name, value in (("_SCAN_PAUSE_S", 0.02), ("_IDLE_S", 0.1), ("_PROBE_DOWN_S", (0.05, 0.2))):
        monkeypatch.setattr(copying, name, value)
    fetched, fetch = [], AsyncClient.attachment_part

    async def counted_fetch(client, sha256, *part):
        answer = await fetch(client, sha256, *part)
        fetched.append(sha256)
        return answer

    def copier(number, url):
        key = corridor.enrol(f"{CN}/gateway-{number}", "auditor")
        settings = CopySettings(f"{CN}/gateway-{number}", key, (CopySource(KZ, url),))
        return sharing(corridor, shared, number, CN, copying=settings)

    async def copied(side, ucr):
        lodged = await corridor.lodge(home, ucr=ucr)
        await corridor.clock.advance_until(eventually(lambda: side.get(CN_OFFICER, lodged.path())))
        await corridor.clock.advance_until(eventually(lambda: side.get(CN_OFFICER, f"/v1/declarations/{ucr}/content")))
        return [sha(data) for _, data in lodged.files]

    monkeypatch.setattr(AsyncClient, "attachment_part", counted_fetch)
    async with relay_to(home.url) as link, copier(1, link.url) as one:
        first = await copied(one, UCR)
        await until_holder_is_able(one, "copying")
        async with copier(2, home.url) as two:
            await until(lambda: two.metric("copy_source_up", url=home.url))
            second = await copied(two, OTHER_UCR)
            assert (sorted(fetched), two.metric("copy_bytes_total")) == (sorted(first + second), 0)
            link.cut()
            await copied(one, "26KZBKT/000125")
            assert two.metric("copy_bytes_total") > 0


async def test_a_gateway_that_reaches_only_its_own_authority_is_not_able_to_copy(corridor, home):
    async with relay_to(home.url) as link, corridor.gateway(CN, name="beside") as beside:
        link.cut()
        sources = (CopySource(KZ, link.url), CopySource(CN, beside.url))
        settings = CopySettings(f"{CN}/gateway-1", corridor.enrol(f"{CN}/gateway-1", "auditor"), sources)
        async with corridor.gateway(CN, copying=settings) as side:
            await until(lambda: side.metric("copy_source_up", url=beside.url))
            assert not side.gateway.copier._can_copy()


async def check_ledger_is_served(side, knows_holds=True):
    statement = signed_statement()
    assert (await submit(side, statement)).status_code == 200
    paths = [f"/v1/statements/{statement.id_hex}/proof", "/v1/movements", "/v1/work"]
    paths += [f"/v1/participants/{KZ_OFFICER}", f"/v1/declarations/{UCR}", "/readyz"]
    assert {path: (await side.get(KZ_OFFICER, path)).status_code for path in paths} == dict.fromkeys(paths, 200)
    assert (await side.get(KZ_OFFICER, f"/v1/movements/{MRNS[0]}/pass")).status_code == (200 if knows_holds else 503)


async def report(side):
    return await side.http.put("/v1/lanes/status", json=status_of(MRNS[0]), headers=side.auth(GATE))


async def set_hold(side, mrn, held):
    return await side.http.put(f"/v1/movements/{mrn}/hold", json={"held": held}, headers=side.auth(KZ_OFFICER))


async def is_pass_refused(side, mrn):
    response = await side.get(KZ_OFFICER, f"/v1/movements/{mrn}/pass")
    assert response.status_code == 200 or problem(response)[1] == "may_not_pass"
    return response.status_code != 200


def lacks_storage(side):
    return any(each.code == "storage_unavailable" for each in side.gateway._health._own())


@contextmanager
def absent_standby(shared):
    """Make every commit wait, as when the synchronous standby is away."""
    with psycopg.connect(shared.database, autocommit=True) as connection:

        def require(name):
            connection.execute(f"ALTER SYSTEM SET synchronous_standby_names = '{name}'")
            connection.execute("SELECT pg_reload_conf()")

        def is_commit_waiting():
            return connection.execute("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'SyncRep'").fetchone()

        require("absent")
        try:
            yield is_commit_waiting
        finally:
            require("")


@contextmanager
def ticking(clock):
    """Let the clock creep, so that only short limits expire. It never rests while a thread waits for a server."""

    async def tick():
        while True:
            await asyncio.sleep(0.01)
            clock.advance(0.001)

    task = asyncio.create_task(tick())
    try:
        yield
    finally:
        task.cancel()


@contextmanager
def stalled(relay):
    relay.stall()
    try:
        yield lambda: relay.stalled
    finally:
        relay.restore()


@pytest.mark.parametrize("fault", ["standby", "database", "bucket"])
async def test_a_store_that_never_answers_keeps_no_lane_waiting_and_frees_no_truck(
    corridor, shared, relayed, monkeypatch, fault
):
    monkeypatch.setattr(metrics, "_STORAGE_WAIT_S", 0.01)
    monkeypatch.setattr(threads, "LANE_TIMEOUT_S", 0.01)
    settings, relays = relayed
    held, free = MRNS[:2]
    put_movement(corridor.ledger, movement(held))
    put_movement(corridor.ledger, replace(movement(free), vehicle="KZ 777ABC18"))
    async with sharing(corridor, settings, 1) as side:
        assert (await set_hold(side, held, True)).is_success
        await eventually(lambda: report(side))  # the gateway has read the log
        with absent_standby(shared) if fault == "standby" else stalled(relays[fault]) as is_waiting:
            with ticking(corridor.clock):
                await eventually(lambda: storage_up(side), lambda _: is_waiting() and lacks_storage(side))
            if fault == "bucket":
                assert [(await each(side)).status_code for each in (report, alert)] == [200, 200]
            with ticking(corridor.clock):
                if fault != "bucket":
                    refused = [await set_hold(side, held, False), await set_hold(side, held, True), await alert(side)]
                    refused += [await report(side) for _ in range(2 * threads.MAX_THREADS)]
                    assert [problem(each) for each in refused] == [UNAVAILABLE] * len(refused)
                assert [await is_pass_refused(side, mrn) for mrn in (held, free)] == [True, False]
        await eventually(lambda: set_hold(side, held, True))
        assert (await eventually(lambda: report(side))).json()["holds"]
        assert (await set_hold(side, held, False)).is_success, "one lifting also ends the holds of repeated requests"
        assert (await report(side)).json()["holds"] == []


@pytest.mark.parametrize("part", ["database", "bucket"])
async def test_an_outage_costs_only_what_needs_the_part_also_at_a_gateway_that_starts_meanwhile(
    corridor, relayed, monkeypatch, part
):
    monkeypatch.setattr(maintenance, "_RETRY_S", 0.05)
    shared, relays = relayed
    put_movement(corridor.ledger, movement(MRNS[0]))
    async with sharing(corridor, shared, 1) as one:
        lodged, waiting = await corridor.lodge(one), corridor.prepare(ucr=OTHER_UCR)
        await one.upload(waiting)
        cursor = (await one.get(KZ_OFFICER, "/v1/participants?limit=1")).json()["next"]
        next_page = f"/v1/participants?limit=1&cursor={cursor}"
        await check_ledger_is_served(one)
        relays[part].cut()
        async with sharing(corridor, shared, 2) as two:
            for side in (one, two):
                await check_ledger_is_served(side, knows_holds=side is one or part == "bucket")
                assert (await submit(side, lodged.statement)).status_code == 200, "it is on the log already"
                refused = [
                    await submit(side, waiting.statement),
                    await side.put(GATE, PHOTO, PICTURE),
                    await side.get(KZ_OFFICER, lodged.path()),
                    await side.get(KZ_OFFICER, f"/v1/declarations/{UCR}/content"),
                    await delete(side, lodged.documents[0].raw),
                ]
                refused.append(await say(side, signed(side, sign_hold, MRNS[0])))
                if part == "database":
                    refused.append(await alert(side))
                else:
                    assert (await alert(side)).is_success
                assert [problem(each) for each in refused] == [UNAVAILABLE] * len(refused)
                assert all("retry-after" in each.headers and "127.0.0.1" not in each.text for each in refused)
                await eventually(lambda side=side: storage_up(side), lambda up: not up[part])
            assert (await two.get(KZ_OFFICER, next_page)).status_code == (503 if part == "database" else 200)
            relays[part].restore()
            await eventually(lambda: two.get(KZ_OFFICER, next_page))
            await eventually(lambda: storage_up(two), lambda up: all(up.values()))
            assert await listed(two, "openings") == []
            assert (await eventually(lambda: two.get(KZ_OFFICER, lodged.path()))).content == INVOICE.data
            await eventually(lambda: submit(one, waiting.statement))


async def test_a_file_that_was_decrypted_is_withheld_if_the_log_fails_just_then(corridor, relayed, monkeypatch):
    shared, relays = relayed
    async with sharing(corridor, shared, 1) as side:
        lodged, opener = await corridor.lodge(side), side.gateway.opener
        run = opener._run

        async def run_and_cut(*arguments):
            opened = await run(*arguments)
            relays["database"].cut()
            return opened

        monkeypatch.setattr(opener, "_run", run_and_cut)
        assert problem(await side.get(KZ_OFFICER, lodged.path())) == UNAVAILABLE


async def test_a_stalled_bucket_holds_up_no_legal_hold_or_gate_alert(corridor, relayed):
    shared, relays = relayed
    async with sharing(corridor, shared, 1) as side:
        await corridor.lodge(side)
        await side.put(GATE, PHOTO, PICTURE)
        relays["bucket"].stall()
        path = f"/v1/attachments/{sha(PICTURE)}"
        stuck = [asyncio.ensure_future(side.get(GATE, path)) for _ in range(4 * threads.MAX_THREADS)]
        await until(lambda: relays["bucket"].stalled >= threads.MAX_THREADS)
        holding = asyncio.ensure_future(say(side, signed(side, sign_hold)))
        await eventually(lambda: listed(side, "holds"), bool)
        assert (await alert(side)).is_success
        assert not holding.done(), "it is in force, but acknowledged only once the bucket has it too"
        assert not all(each.done() for each in stuck)
        relays["bucket"].restore()
        assert {each.status_code for each in await asyncio.gather(*stuck)} <= {200, 503}
        assert (await holding).status_code in (200, 503)


@pytest.mark.parametrize("is_shared", [False, True])
async def test_erasure_requests_that_race_do_not_pass_their_limit(corridor, shared, monkeypatch, is_shared):
    both_arrived, keep = asyncio.Barrier(2), erasures.ErasureRequests.keep

    async def keep_together(*arguments):
        await both_arrived.wait()
        return await keep(*arguments)

    async def ask(side, subject):
        fields = {"iss": KZ_OFFICER, "subject": subject, "authority": KZ, "now_s": int(time.time())}
        request = sign_request(corridor.people[KZ_OFFICER], **fields)
        return await side.http.post("/v1/erasures", content=request.raw, headers=side.auth(KZ_OFFICER) | COSE)

    monkeypatch.setattr(erasures, "OPEN_MAX", 1)
    monkeypatch.setattr(erasures.ErasureRequests, "keep", keep_together)
    async with AsyncExitStack() as stack, asyncio.timeout(PATIENCE_S):
        one = await stack.enter_async_context(sharing(corridor, shared if is_shared else None, 1))
        two = await stack.enter_async_context(sharing(corridor, shared, 2)) if is_shared else one
        answers = await asyncio.gather(ask(one, UCR), ask(two, OTHER_UCR))
        assert [problem(each)[1] for each in answers if each.is_error] == ["overloaded"]
        assert len(await listed(two, "erasures")) == 1


async def test_a_gateway_uses_the_shared_storage_only_once_its_folder_has_been_moved_in(corridor, shared):
    name = f"{KZ}-gateway-1"
    async with corridor.gateway(KZ, name=name) as alone:
        await alone.put(GATE, PHOTO, PICTURE)
        assert (await say(alone, signed(alone, sign_hold, GATE))).status_code < 300
    async with sharing(corridor, shared, 1) as one:
        assert problem(await one.get(KZ_OFFICER, "/v1/holds")) == UNAVAILABLE
        assert problem(await delete(one, PICTURE)) == UNAVAILABLE
        assert await storage_up(one) == {"database": 0, "bucket": 0}
        with locked_folder(corridor.directory / name, KZ) as folder, closing(SharedState(shared)) as state:
            move_in([folder], state, KZ, lambda *_: None)
        holds = await eventually(lambda: one.get(KZ_OFFICER, "/v1/holds"))
        assert [each["subject"] for each in holds.json()["holds"]] == [GATE]
        assert (await delete(one, PICTURE)).status_code == 409


async def test_no_hold_is_acknowledged_in_a_database_that_is_not_the_buckets_own(corridor, relayed):
    shared, relays = relayed
    other = replace(shared, schema=f"{shared.schema}_other")
    async with sharing(corridor, shared, 1) as one:
        await one.put(GATE, PHOTO, PICTURE)
    async with sharing(corridor, other, 2) as on_a_new_database:
        assert problem(await say(on_a_new_database, signed(one, sign_hold, GATE))) == UNAVAILABLE
        relays["bucket"].cut()
        assert problem(await say(on_a_new_database, signed(one, sign_hold, GATE))) == UNAVAILABLE
    relays["bucket"].restore()
    async with sharing(corridor, replace(other, bucket=replace(other.bucket, prefix=f"{other.schema}/")), 2) as two:
        assert (await say(two, signed(two, sign_hold, GATE))).status_code < 300
    async with sharing(corridor, other, 2) as on_another_database:
        assert problem(await say(on_another_database, signed(one, sign_hold, GATE, "order 13"))) == UNAVAILABLE


async def test_a_running_gateway_notices_that_its_database_was_started_anew(corridor, shared):
    async with sharing(corridor, shared, 1) as one:
        await one.put(GATE, PHOTO, PICTURE)
        assert (await say(one, signed(one, sign_hold, GATE))).status_code < 300
        with closing(SharedState(shared)) as lost, lost.database.transaction() as db:
            db.execute(f"DROP SCHEMA {shared.schema} CASCADE")
        async with sharing(corridor, shared, 2):  # it creates empty tables
            assert problem(await one.get(KZ_OFFICER, "/v1/holds")) == UNAVAILABLE
            assert problem(await delete(one, PICTURE)) == UNAVAILABLE


@pytest.mark.parametrize("options", ["", "?target_session_attrs=any"])
async def test_a_read_only_database_is_down_and_the_gateway_returns_to_the_primary(corridor, shared, cluster, options):
    async with sharing(corridor, replace(shared, database=cluster.address() + options), 1) as one:
        await one.put(GATE, PHOTO, PICTURE)
        await asyncio.to_thread(cluster.start_standby)
        await asyncio.to_thread(cluster.primary.stop)
        await one.get(KZ_OFFICER, "/v1/holds")  # which the standby could answer
        await eventually(lambda: storage_up(one), lambda up: not up["database"])
        await asyncio.to_thread(cluster.primary.start)
        await eventually(lambda: say(one, signed(one, sign_hold, GATE)))
        await eventually(lambda: storage_up(one), lambda up: up["database"])


async def test_pending_deletions_are_carried_out_as_soon_as_the_pause_ends(corridor, shared, monkeypatch):
    monkeypatch.setattr(maintenance, "_COMPARE_INTERVAL_S", 0.05)
    monkeypatch.setattr(service, "_cosigned_at_s", lambda _: int(time.time()))  # the fake ledger has no cosigners
    sweeps, sweep = [], service.AttachmentService.sweep

    async def counted(self):
        sweeps.append(await sweep(self))

    monkeypatch.setattr(service.AttachmentService, "sweep", counted)
    async with sharing(corridor, shared, 1) as one:
        store, erased = one.gateway.attaching.store, bytes.fromhex(sha(PICTURE))
        await one.put(GATE, PHOTO, PICTURE)
        await corridor.lodge(one)
        await until(lambda: sweeps)
        journals.pause(store.shared)
        store._index.defer_deletion(erased, 1000)
        journals.end_pause(store.shared)
        await until(lambda: len(sweeps) > 1)
        assert (sweeps, store.is_deleted(erased)) == ([0, 1], True)


async def test_an_idle_gateway_notices_an_old_dump_and_protects_a_file_that_the_dump_lacks(
    corridor, shared, cluster, monkeypatch
):
    monkeypatch.setattr(maintenance, "_COMPARE_INTERVAL_S", 0.05)
    other = b"\xff\xd8\xff another"
    async with sharing(corridor, replace(shared, database=cluster.address()), 1) as one:
        await one.put(GATE, PHOTO, other)
        assert (await say(one, signed(one, sign_hold, GATE))).status_code == 200
        dump = await asyncio.to_thread(cluster.dump)
        await one.put(GATE, PHOTO, PICTURE)
        await asyncio.to_thread(cluster.load, dump)
        erase = partial(one.http.delete, f"/v1/attachments/{sha(PICTURE)}?absent=true", headers=one.auth(KZ_OFFICER))
        assert problem(await eventually(erase, lambda each: each.status_code != 503)) == (409, "held")

        await corridor.lodge(one)
        assert (await say(one, signed(one, sign_hold))).status_code == 200
        await asyncio.to_thread(cluster.load, dump)
        await corridor.clock.advance_until(eventually(lambda: storage_up(one), lambda _: one.metric("deletion_paused")))
        await eventually(lambda: listed(one, "holds"), lambda holds: len(holds) == 2)


async def erase(side, subject):
    files = (await side.get(KZ_OFFICER, f"/v1/erasures/plan?about={subject}")).json()["files"]
    scope = {"iss": KZ_OFFICER, "subject": subject, "authority": KZ, "now_s": int(time.time())}
    done = sign_done(
        side.corridor.people[KZ_OFFICER], erased=[bytes.fromhex(each["sha256"]) for each in files], **scope
    )
    body = {"statements": [base64.b64encode(each.raw).decode() for each in done]}
    return (await side.http.post("/v1/erasures/carry-out", json=body, headers=side.auth(KZ_OFFICER))).json()


async def test_the_other_gateway_finishes_an_interrupted_erasure_and_leaves_no_version_or_part(
    pair, shared, seaweed, monkeypatch
):
    one, two = pair
    await one.put(GATE, PHOTO, PICTURE)
    headers = one.auth(GATE) | {"content-type": PHOTO.media_type}
    await one.http.put(f"/v1/attachments/{sha(b'other')}/parts?size_bytes=99", content=PICTURE, headers=headers)
    parts = two.gateway.attaching._parts
    assert parts._uploads()
    monkeypatch.setattr(one.gateway.attaching.store._blobs, "purge", Mock(side_effect=OSError("an outage")))
    assert (await erase(one, GATE))["state"] == "interrupted"

    result = await erase(two, GATE)

    assert (result["state"], result["deleted"]) == ("erased", [sha(PICTURE)])
    assert not [each for each in seaweed.versions(VERSIONED, shared.bucket.prefix) if each.endswith(sha(PICTURE))]
    assert not parts._uploads()
