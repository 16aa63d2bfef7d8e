"""A gateway copies attachments by itself: verified, resumably, at a limited rate, and never what was erased."""

import asyncio
import hashlib
import random

import pytest

from comity._api.client.async_http import AsyncClient
from comity._api.client.errors import Unreachable
from comity._api.documents.attachments.documents import Document
from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.documents.attachments.kinds import PHOTO
from comity._api.gateway.config import CopySettings, CopySource
from comity._api.gateway.files import copying, pushing
from comity._api.gateway.files.copy_queue import CopyQueue, WantedFile
from comity._api.gateway.files.copying import RateLimiter
from comity._api.gateway.files.partial_files import PartialFiles
from comity._api.protocol.problems import Problem
from comity._ledger.algorithms import EDDSA, PrivateKey
from tests.api.gateway.document_support import (
    CN,
    CN_OFFICER,
    DECLARANT,
    INVOICE,
    KZ,
    KZ_OFFICER,
    PUBLIC_KEYS,
    corridor,
    home,
    problem,
    sha,
)
from tests.support.gateway.people import MRNS, OTHER_UCR, UCR
from tests.support.ports import free_port

__all__ = ["corridor", "home"]  # fixtures
COPIER, GATE = f"{CN}/gateway-1", "kz/terminal/gate-1"
KEY = PrivateKey.generate(EDDSA)
PART_BYTES = 4096
SCAN = Document("scan.pdf", "application/pdf", random.Random(1).randbytes(10 * PART_BYTES))
PICTURE = b"\xff\xd8\xff the seal"


class Link:
    """Stands between copier and sources: records the requests, and lets a test cut or alter the answers."""

    def __init__(self):
        self.requests = []
        self.alter = lambda url, sha256, offset, answer: answer

    def offsets(self, data):
        return [offset for digest, offset in self.requests if digest == sha(data)]

    def cut_at(self, first_lost):
        def cut(url, sha256, offset, answer):
            if offset >= first_lost:
                raise Unreachable("the link is down")
            return answer

        self.alter = cut


@pytest.fixture(autouse=True)
def link(monkeypatch, corridor):
    for name, value in (
        ("_PART_BYTES", PART_BYTES),
        ("_SCAN_PAUSE_S", 0.02),
        ("_IDLE_S", 0.05),
        ("_RETRY_MS", (50, 200)),
    ):
        monkeypatch.setattr(copying, name, value)
    monkeypatch.setattr(copying, "_PROBE_DOWN_S", (0.05, 0.2))
    link, fetch = Link(), AsyncClient.attachment_part

    async def fetch_over_link(client, sha256, offset, length):
        link.requests.append((sha256, offset))
        return link.alter(str(client._http.base_url), sha256, offset, await fetch(client, sha256, offset, length))

    monkeypatch.setattr(AsyncClient, "attachment_part", fetch_over_link)
    corridor.enrol(COPIER, "auditor", key=KEY)
    return link


def partner_of(corridor, *urls, key=KEY, rate_bytes_per_s=1 << 30, **options):
    settings = CopySettings(COPIER, key, tuple(CopySource(KZ, url) for url in urls), rate_bytes_per_s)
    return corridor.gateway(CN, copying=settings, **options)


def has_all(side, lodged):
    return lambda: all(side.has(data) for _, data in lodged.files)


def partial_files(corridor):
    return list((corridor.directory / f"{CN}-gateway" / "copying").iterdir())


def name_photo(corridor):
    corridor.record(GATE, "escort.seal", MRNS[0], {"photo_sha256": hashlib.sha256(PICTURE).digest()})


async def test_earlier_and_later_files_are_copied_once(corridor, home, link):
    before = await corridor.lodge(home)
    async with partner_of(corridor, home.url) as partner:
        after = await corridor.lodge(home, ucr=OTHER_UCR, documents=[SCAN])
        await corridor.clock.advance_until(lambda: has_all(partner, before)() and has_all(partner, after)())
        assert (await partner.get(CN_OFFICER, before.path())).content == INVOICE.data
        assert (await partner.get(DECLARANT, after.path())).content == SCAN.data
        assert len(link.requests) == len(set(link.requests))
        await corridor.clock.advance_until(lambda: partner.metric("copy_files_total", kind="document") == 2)
        assert partner.metric("copy_bytes_total") == sum(len(data) for _, data in before.files + after.files)
        assert partner.metric("copy_source_up", url=home.url) == 1
        await corridor.clock.advance_until(lambda: not partial_files(corridor))
        # A copy is still the declarant's: erasing the declarant finds it, erasing the copier does not.
        assert await partner.erase(CN_OFFICER, COPIER) == []
        assert await partner.erase(CN_OFFICER, DECLARANT) == [200] * 4


async def test_a_large_file_is_resumed_after_a_restart(corridor, home, link):
    lodged = await corridor.lodge(home, documents=[SCAN])
    raw = lodged.documents[0].raw
    link.cut_at(6 * PART_BYTES)
    async with partner_of(corridor, home.url) as partner:
        await corridor.clock.advance_until(lambda: link.offsets(raw).count(6 * PART_BYTES) >= 2)
        assert problem(await partner.get(CN_OFFICER, lodged.path())) == (404, "attachment_not_copied")
    link.requests.clear()
    link.cut_at(len(raw))
    async with partner_of(corridor, home.url) as partner:
        await corridor.clock.advance_until(has_all(partner, lodged))
        assert (await partner.get(CN_OFFICER, lodged.path())).content == SCAN.data
    assert link.offsets(raw) == list(range(6 * PART_BYTES, len(raw), PART_BYTES))


async def test_a_partial_file_that_a_crash_has_torn_is_fetched_anew(corridor, home, link):
    lodged = await corridor.lodge(home, documents=[SCAN])
    link.cut_at(6 * PART_BYTES)
    async with partner_of(corridor, home.url):
        await corridor.clock.advance_until(lambda: 6 * PART_BYTES in link.offsets(lodged.documents[0].raw))
    for path in partial_files(corridor):
        path.write_bytes(bytes(5000))
    link.cut_at(1 << 30)
    async with partner_of(corridor, home.url) as partner:
        await corridor.clock.advance_until(has_all(partner, lodged))
        assert (await partner.get(CN_OFFICER, lodged.path())).content == SCAN.data


@pytest.mark.parametrize(
    "lie",
    [
        lambda part, size: (bytes(len(part)), size),
        lambda part, size: (part, 1 << 40),
        lambda part, size: (part[:1], size),
    ],
    ids=["other bytes", "an endless file", "a trickle"],
)
async def test_a_lying_source_gets_nothing_stored_and_does_not_stop_an_honest_one(corridor, home, link, lie):
    lodged = await corridor.lodge(home, documents=[SCAN])
    link.alter = lambda url, sha256, offset, answer: lie(*answer) if url.startswith(home.url) else answer
    async with corridor.gateway(KZ, name="honest") as honest, partner_of(corridor, home.url, honest.url) as partner:
        await corridor.clock.advance_until(lambda: partner.metric("copy_failures_total", reason="bad_copy") >= 4)
        assert len(partner.gateway.attaching.store) == 0
        await honest.upload(lodged)
        await corridor.clock.advance_until(has_all(partner, lodged))


async def test_a_file_that_comes_after_its_statement_is_copied_when_it_is_there(corridor, home, link):
    name_photo(corridor)
    async with partner_of(corridor, home.url) as partner:
        await corridor.clock.advance_until(
            lambda: len(link.requests) >= 2 and partner.metric("copy_queued", kind="photo") == 1
        )
        await home.put(GATE, PHOTO, PICTURE)
        await corridor.clock.advance_until(
            lambda: partner.has(PICTURE) and partner.metric("copy_queued", kind="photo") == 0
        )


async def test_a_file_that_was_given_up_is_fetched_when_a_reader_asks(corridor, home, monkeypatch):
    monkeypatch.setattr(copying, "_GIVE_UP_MS", -1)
    lodged = corridor.commit(corridor.prepare())
    async with partner_of(corridor, home.url) as partner:
        await corridor.clock.advance_until(lambda: partner.metric("copy_failures_total", reason="abandoned") == 2)
        await corridor.clock.advance_until(lambda: not partner.gateway.copier._active)
        await home.upload(lodged)
        assert problem(await partner.get(CN_OFFICER, lodged.path())) == (404, "attachment_not_copied")
        await corridor.clock.advance_until(lambda: partner.has(lodged.documents[0].raw))
        assert partner.gateway.attaching.store.entry(lodged.documents[0].sha256).by == DECLARANT


async def test_copying_waits_for_a_source_that_is_away_and_gives_nothing_up(corridor, monkeypatch):
    monkeypatch.setattr(copying, "_GIVE_UP_MS", -1)
    port = free_port()
    async with corridor.gateway(KZ, http_port=port) as source:
        lodged = await corridor.lodge(source)
    async with partner_of(corridor, source.url) as partner:
        await corridor.clock.advance_until(lambda: partner.metric("copy_queued", kind="document") == 1)
        assert partner.metric("copy_source_up", url=source.url) == 0
        async with corridor.gateway(KZ, http_port=port):
            await corridor.clock.advance_until(has_all(partner, lodged))


async def test_an_erased_file_is_not_copied_back_and_its_parts_go_too(corridor, home, link):
    lodged = await corridor.lodge(home, documents=[SCAN])
    link.cut_at(6 * PART_BYTES)
    async with partner_of(corridor, home.url) as partner:
        await corridor.clock.advance_until(lambda: 6 * PART_BYTES in link.offsets(lodged.documents[0].raw))
        assert await partner.erase(CN_OFFICER, UCR) == [200, 200]
        assert partial_files(corridor) == []
    link.cut_at(1 << 30)
    link.requests.clear()
    (corridor.directory / f"{CN}-gateway" / "copying.sqlite").unlink()  # so that the whole log is read again
    later = await corridor.lodge(home, ucr=OTHER_UCR)
    async with partner_of(corridor, home.url) as partner:
        await corridor.clock.advance_until(has_all(partner, later))
        assert problem(await partner.get(CN_OFFICER, lodged.path())) == (410, "attachment_deleted")
    assert {digest for digest, _ in link.requests} == {sha(data) for _, data in later.files}


async def test_files_sealed_to_an_earlier_key_are_copied(corridor, home):
    lodged = await corridor.lodge(home)
    corridor.publish(CN, PUBLIC_KEYS[CN], EnvelopePrivateKey.generate().public)
    async with partner_of(corridor, home.url) as partner:
        await corridor.clock.advance_until(has_all(partner, lodged))
        assert (await partner.get(CN_OFFICER, lodged.path())).content == INVOICE.data


async def test_a_full_gateway_keeps_its_queue(corridor, home):
    lodged = await corridor.lodge(home)
    async with partner_of(corridor, home.url, limits={"quota_bytes": 1}) as partner:
        await corridor.clock.advance_until(lambda: partner.metric("copy_failures_total", reason="no_room") == 2)
    async with partner_of(corridor, home.url) as partner:
        await corridor.clock.advance_until(has_all(partner, lodged))


async def test_the_gateway_asks_to_be_enrolled_and_sends_no_token_that_could_do_more_than_read(corridor, home, link):
    lodged, key = await corridor.lodge(home), PrivateKey.generate(EDDSA)
    async with partner_of(corridor, home.url, key=key) as partner:
        await corridor.clock.advance_until(lambda: bool(partner.gateway.asking.waiting()))
        (asked,) = partner.gateway.asking.waiting()
        assert (asked.participant, asked.key.kid, asked.roles) == (COPIER, key.public.kid, ("auditor",))
        corridor.enrol(COPIER, "auditor", "customs.officer", key=key)
        await corridor.clock.advance_until(lambda: "auditor alone" in partner.gateway.copier._sources[0].last_error)
        assert link.requests == []
        assert home.metric("requests_total", operation="getParticipant", status="200") == 0
        corridor.enrol(COPIER, "auditor", key=key)
        await corridor.clock.advance_until(has_all(partner, lodged))
        assert home.metric("requests_total", operation="getParticipant", status="200") > 0
        for side in (home, partner):
            deleted = await side.http.delete(f"/v1/attachments/{sha(lodged.files[0][1])}", headers=side.auth(COPIER))
            assert problem(deleted) == (404, "not_found")
            assert problem(await side.get(COPIER, lodged.path())) == (403, "not_yours_to_open")
        assert (await home.get(KZ_OFFICER, lodged.path())).status_code == 200


class FakeTime:
    def __init__(self):
        self.now_s = 0.0

    async def sleep(self, seconds):
        self.now_s += seconds
        await asyncio.sleep(0)


def pushing_to(corridor, partner):
    """Start a gateway that dials the partner, and cannot be dialled."""
    key = PrivateKey.generate(EDDSA)
    corridor.enrol(f"{KZ}/gateway-1", "auditor", key=key)
    source = CopySource(CN, partner.url, push=True)
    return corridor.gateway(KZ, copying=CopySettings(f"{KZ}/gateway-1", key, (source,), 1 << 30))


async def test_files_cross_both_ways_when_only_one_gateway_may_dial(corridor, monkeypatch):
    monkeypatch.setattr(pushing, "_PAUSE_S", 0.05)
    monkeypatch.setattr(copying, "WANTED_PAGE_FILES", 2)
    async with partner_of(corridor) as partner, pushing_to(corridor, partner) as dialling:
        ours = await corridor.lodge(dialling, documents=[SCAN])
        theirs = await corridor.lodge(partner, ucr=OTHER_UCR)
        await corridor.clock.advance_until(lambda: has_all(partner, ours)() and has_all(dialling, theirs)())
        assert (await partner.get(CN_OFFICER, ours.path())).content == SCAN.data
        await corridor.clock.advance_until(
            lambda: dialling.metric("copy_pushed_bytes_total") == sum(len(data) for _, data in ours.files)
        )
        await corridor.clock.advance_until(lambda: not partial_files(corridor))
        assert await partner.erase(CN_OFFICER, f"{KZ}/gateway-1") == []


async def test_a_gateway_pushes_no_file_that_no_statement_names(corridor, monkeypatch):
    monkeypatch.setattr(pushing, "_PAUSE_S", 0.05)
    lists = []

    async def asks_for_the_picture(_client, after=b""):
        lists.append(after)
        return [] if after else [hashlib.sha256(PICTURE).digest()]

    monkeypatch.setattr(AsyncClient, "wanted_attachments", asks_for_the_picture)
    async with partner_of(corridor) as partner, pushing_to(corridor, partner) as dialling:
        dialling.gateway.attaching.store.put(hashlib.sha256(PICTURE).digest(), PHOTO, GATE, PICTURE)
        lists.clear()
        await corridor.clock.advance_until(lambda: len(lists) > 4)
        assert not dialling.metric("copy_failures_total", reason="push")
        assert not dialling.metric("copy_pushed_bytes_total")


async def test_pushed_parts_are_resumed_and_only_a_wanted_file_with_the_right_hash_is_stored(corridor):
    digest, size = hashlib.sha256(PICTURE).digest(), len(PICTURE)
    async with partner_of(corridor) as partner:
        copier = partner.gateway.copier

        async def refusal(*arguments):
            with pytest.raises(Problem) as refused:
                await copier.receive(*arguments)
            return refused.value.code

        assert await refusal("honest", digest, 0, size, PICTURE) == "not_found"
        name_photo(corridor)
        await corridor.clock.advance_until(lambda: copier._queue.find(digest))
        assert await copier.wanted(b"") == [digest]
        assert await copier.receive("honest", digest, 0, size, PICTURE[:5]) == 5
        assert await refusal("liar", digest, 0, size, bytes(size)) == "attachment_differs"
        assert await refusal("liar", digest, 0, PHOTO.max_bytes + 1, b"x") == "too_large"
        assert await refusal("liar", digest, 0, 1, b"xx") == "too_large"
        assert await copier.receive("honest", digest, 0, size, PICTURE[:5]) == 5
        assert await copier.receive("honest", digest, 7, size, PICTURE[7:]) == 5
        assert not partner.has(PICTURE)
        assert await copier.receive("honest", digest, 5, size, PICTURE[5:]) == size
        assert partner.has(PICTURE)
        assert await copier.wanted(b"") == []


async def test_every_byte_is_charged_against_the_rate_limit(corridor, home, monkeypatch):
    time = FakeTime()
    monkeypatch.setattr(copying, "RateLimiter", lambda rate: RateLimiter(rate, lambda: time.now_s, time.sleep))
    lodged = await corridor.lodge(home, documents=[SCAN])
    async with partner_of(corridor, home.url, rate_bytes_per_s=2048) as partner:
        await corridor.clock.advance_until(has_all(partner, lodged))
    # The last part of each file is paid for afterwards.
    assert time.now_s >= (sum(len(data) for _, data in lodged.files) - 2 * 2048) / 2048


async def test_parallel_transfers_share_the_rate_and_idle_time_earns_no_burst():
    time, started = FakeTime(), []
    limiter = RateLimiter(1000, lambda: time.now_s, time.sleep)
    time.now_s = 3600.0

    async def transfer():
        await limiter.acquire(500)
        started.append(time.now_s - 3600)

    await asyncio.gather(*(transfer() for _ in range(4)))
    assert started == [0, 0.5, 1, 1.5]


def test_the_queue_serves_readers_first_then_declarations_then_tracks(tmp_path):
    queue = CopyQueue(tmp_path / "queue")
    track, document, envelope, photo = (
        WantedFile(bytes([number]), kind, UCR, DECLARANT, number)
        for number, kind in enumerate(("telemetry", "document", "envelope", "photo"))
    )
    queue.advance(7, [track, document, envelope, photo])
    queue.postpone(photo, 10, 86_400_000, interrupted=False)
    queue.request(photo._replace(issuer="", since_ms=11))
    assert queue.next_due(12, ()) == envelope, "readers cause no more than one attempt in two seconds"
    queue.close()
    queue, order = CopyQueue(tmp_path / "queue"), []
    while (file := queue.next_due(5_000, {each.sha256 for each in order})) is not None:
        order.append(file)
    assert (queue.position(), order) == (7, [photo, envelope, document, track])
    queue.close()


def test_unfinished_downloads_are_limited_in_number(tmp_path):
    files = PartialFiles(tmp_path / "parts")
    for number in range(100):
        files.append(bytes([number]), "source", 0, b"part")
    assert (len(list((tmp_path / "parts").iterdir())), files.read(bytes([99]), "source")) == (64, b"part")
