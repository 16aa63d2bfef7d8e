"""The attachment store and the signed records behave alike in a folder and on PostgreSQL with S3."""

import hashlib
import random
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress
from dataclasses import replace
from functools import partial
from threading import Barrier

import psycopg
import pytest

from comity._api.documents.attachments.kinds import PHOTO
from comity._api.gateway.config import AttachmentLimits
from comity._api.gateway.enrolments import EnrolmentQueue
from comity._api.gateway.files import upload_parts
from comity._api.gateway.files.notices import Notice, NoticeStore
from comity._api.gateway.files.partial_files import PartialFiles, SharedPartialFiles
from comity._api.gateway.files.signed_records import SignedRecords
from comity._api.gateway.files.storage import breaker
from comity._api.gateway.files.storage.digest_cache import CHUNK_BYTES
from comity._api.gateway.files.storage.interfaces import ConcurrentChange, StorageUnavailable
from comity._api.gateway.files.store import BLOCK_BYTES, DAY_S, AttachmentDeleted, AttachmentStore, QuotaExceeded
from tests.api.gateway.storage.seaweed_support import PLAIN, VERSIONED
from tests.api.gateway.storage.transfer_support import failing
from tests.support.waiting import PATIENCE_S, wait_until

GATE, OTHER = "kz/terminal/gate-1", "kz/terminal/gate-2"


def photo(number, size=100):
    return b"\xff\xd8\xff" + random.Random(number).randbytes(size)


def sha(data):
    return hashlib.sha256(data).digest()


def put(store, data, by=GATE, about=None):
    return store.put(sha(data), PHOTO, by, data, about)


class Site:
    def __init__(self, limits, stack):
        self.limits, self.now_s, self._stack, self._last = limits, 1_790_000_000, stack, None

    def open(self, **limits):
        """Return another gateway's store. A folder has only one, so there it is the same one after a restart."""
        if self._last is not None and self.limits.shared is None:
            self._last.close()
        self._last = AttachmentStore(replace(self.limits, **limits), lambda: self.now_s)
        return self._stack.enter_context(closing(self._last))

    def holds(self, store):
        return self._stack.enter_context(closing(SignedRecords(store.shared or self.limits.directory / "h", "holds")))


@pytest.fixture(params=["folder", PLAIN, VERSIONED])
def site(request, tmp_path):
    shared = None if request.param == "folder" else request.getfixturevalue("shared")
    shared = shared and replace(shared, bucket=replace(shared.bucket, name=request.param))
    with ExitStack() as stack:
        yield Site(AttachmentLimits(tmp_path / "kept", envelope_days=30, shared=shared), stack)


def only_shared(test):
    return pytest.mark.parametrize("site", [VERSIONED], indirect=True)(test)


@pytest.mark.parametrize("site", ["folder", VERSIONED], indirect=True)
def test_a_random_history_agrees_with_a_model(site):
    rng, quotas = random.Random(1), {"quota_bytes": 7 * BLOCK_BYTES, "participant_quota_bytes": 5 * BLOCK_BYTES}
    store, kept, deleted, seen = site.open(**quotas), {}, [], set()
    for step in range(120):
        data, by = photo(rng.randrange(step // 4 + 3)), rng.choice([GATE, GATE, OTHER])
        action = rng.choices(["put", "delete", "age", "restart"], [12, 1, 1, 1])[0]
        if action == "put":
            is_full = len(kept) == 7 or [sender for sender, _ in kept.values()].count(by) == 5
            expected = False if data in kept else AttachmentDeleted if data in deleted else is_full and QuotaExceeded
            try:
                outcome = put(store, data, by)
            except (AttachmentDeleted, QuotaExceeded) as error:
                outcome = type(error)
            assert outcome == (expected or data not in kept)
            seen.add(outcome)
            if outcome is True:
                kept[data] = by, site.now_s
        elif action == "delete":
            assert store.delete(sha(data)) == (data in kept)
            deleted += [data] if kept.pop(data, None) else []
        elif action == "age":
            site.now_s += 15 * DAY_S
            due = [each for each, (_, since_s) in kept.items() if site.now_s - since_s >= 30 * DAY_S]
            assert store.sweep(site.now_s) == len(due)
            deleted += [each for each in due if kept.pop(each)]
        else:
            store = site.open(**quotas)
        assert store.get(sha(data)) == (data if data in kept else None)
        assert (store.counts()["photo"], store.used_bytes) == ((len(kept), 103 * len(kept)), len(kept) * BLOCK_BYTES)
        assert set(store.about(by)) == {sha(each) for each, (sender, _) in kept.items() if sender == by}
    assert seen == {True, False, AttachmentDeleted, QuotaExceeded}
    assert sorted(each for _, each in store.deletions(0, 1000)) == sorted(map(sha, deleted))


@pytest.mark.parametrize("site", ["folder", VERSIONED], indirect=True)
@pytest.mark.parametrize("quota", ["quota_bytes", "participant_quota_bytes"])
def test_uploads_that_race_fill_a_quota_exactly(site, quota):
    stores, start = [site.open(**{quota: 3 * BLOCK_BYTES})], Barrier(8, timeout=PATIENCE_S)
    if site.limits.shared is not None:
        stores.append(site.open(**{quota: 3 * BLOCK_BYTES}))
    put(stores[0], photo(8))

    def upload(number):
        start.wait()
        with suppress(QuotaExceeded):
            return put(stores[number % len(stores)], photo(number))

    with ThreadPoolExecutor(8) as pool:
        assert list(pool.map(upload, range(8))).count(True) == 2
    assert (stores[-1].used_bytes, stores[-1]._index.unsettled()) == (3 * BLOCK_BYTES, [])


@pytest.mark.parametrize("site", ["folder", VERSIONED], indirect=True)
@pytest.mark.parametrize("ending", ["repeated", "erased", "settled"])
def test_an_interrupted_upload_keeps_its_space_once_and_until_it_ends(site, monkeypatch, ending):
    store, data = site.open(participant_quota_bytes=2 * BLOCK_BYTES), photo(1)
    for _ in range(3):
        with monkeypatch.context() as patch, failing(patch, store._blobs, "write"):
            put(store, data)
    if ending == "repeated":
        assert put(store, data)
    assert (put(store, photo(2)), put(store, photo(3), OTHER)) == (True, True)
    with pytest.raises(QuotaExceeded):
        put(store, photo(4))
    if ending == "settled":
        site.now_s += 600
        store.settle_interrupted()
    else:
        store.delete(sha(data))
    assert put(store, photo(4))


@pytest.mark.parametrize("site", ["folder", VERSIONED], indirect=True)
def test_a_pushed_part_that_arrives_twice_is_kept_once(site):
    shared = site.open().shared
    files = PartialFiles(site.limits.directory / "parts") if shared is None else SharedPartialFiles(shared)
    for offset, part in ((0, b"ab"), (0, b"ab"), (4, b"ef"), (2, b"cd")):
        files.append(sha(b""), "source", offset, part)
    assert files.read(sha(b""), "source") == b"abcd"


@pytest.mark.parametrize("site", ["folder", VERSIONED], indirect=True)
def test_unfinished_uploads_are_limited_and_expire_and_leave_the_copier_alone(site, monkeypatch):
    monkeypatch.setattr(upload_parts, "UNFINISHED_UPLOADS_MAX", 2)
    shared, digest = site.open().shared, sha(b"")
    copied = PartialFiles(site.limits.directory / "parts") if shared is None else SharedPartialFiles(shared)
    copied.append(digest, "source", 0, b"copy")
    parts = upload_parts.UploadParts(site.limits.directory / "uploading", shared)
    assert [parts.add(who, digest, 0, b"ab") for who in "abc"] == [2, 2, 2]
    idle, growing = (who for who in "abc" if parts.read(who, digest))
    parts.expire(0)
    parts.add(growing, digest, 2, b"cd")
    parts.expire(upload_parts.UNFINISHED_UPLOAD_IDLE_MAX_S + 1)
    assert (parts.read(idle, digest), parts.read(growing, digest)) == (b"", b"abcd")
    assert copied.read(digest, "source") == b"copy"


@pytest.mark.parametrize("site", ["folder", VERSIONED], indirect=True)
@pytest.mark.parametrize("was_read", [False, True])
def test_a_changed_part_is_never_served(site, monkeypatch, was_read):
    store, data = site.open(), photo(1, 2 * CHUNK_BYTES + 50)
    put(store, data)
    if was_read:
        assert store.get_verified_part(sha(data), 0, 9) == data[:9]
        with monkeypatch.context() as patch:
            patch.setattr(store, "get", None)  # later parts do not read the whole file
            for offset, length in ((1, 5), (CHUNK_BYTES - 1, 2), (CHUNK_BYTES, CHUNK_BYTES), (len(data) - 20, 99)):
                assert store.get_verified_part(sha(data), offset, length) == data[offset : offset + length]
    raw = store._blobs.read(sha(data), 0, 3 * CHUNK_BYTES).data
    store._blobs.write(sha(data), raw[:-1] + bytes([raw[-1] ^ 1]))
    assert (store.get_verified_part(sha(data), len(data) - 20, 20), store.is_damaged(sha(data))) == (None, True)


@pytest.mark.parametrize("was_verified", [False, True])
def test_a_changed_head_is_never_served(site, was_verified):
    store, data = site.open(), photo(1, 2 * CHUNK_BYTES)
    put(store, data)
    if was_verified:
        assert store.get_verified_head(sha(data), 10) == data[:10]
    raw = store._blobs.read(sha(data), 0, 3 * CHUNK_BYTES).data
    store._blobs.write(sha(data), raw[: -len(data)] + data[:5] + bytes([data[5] ^ 1]) + data[6:])
    assert (store.get_verified_head(sha(data), 10), store.is_damaged(sha(data))) == (None, True)


@only_shared
@pytest.mark.parametrize("ends_by", ["a new setting", "retirement"])
def test_files_expire_by_the_longest_retention_of_the_gateways(site, ends_by):
    short, long = site.open(), site.open(envelope_days=100)
    put(short, photo(1))
    site.now_s += 40 * DAY_S
    long.announce_retention("long")
    site.now_s += 29 * DAY_S
    short.announce_retention("short")
    assert short.sweep(site.now_s) == 0
    if ends_by == "retirement":
        site.now_s += DAY_S
    else:
        site.open().announce_retention("long")
    assert short.sweep(site.now_s) == 1


def test_parts_are_cut_at_any_offset(site):
    store, data = site.open(), photo(1, 5000)
    put(store, data)
    for offset, length in ((0, 1), (1, 4000), (4990, 100), (5003, 10), (9000, 10)):
        assert store.get_part(sha(data), offset, length) == data[offset : offset + length]
    assert store.damaged == 0


@pytest.mark.parametrize("damage", [lambda raw: raw[:-1] + b"x", lambda raw: b"", lambda raw: raw + b"x"])
def test_changed_bytes_are_never_served_and_are_erased_with_the_file(site, damage):
    store, data = site.open(), photo(1)
    put(store, data, about="KZ-1")
    store._blobs.write(sha(data), damage(store._blobs.read(sha(data), 0, 4096).data))
    assert (store.get(sha(data)), store.damaged, store.is_damaged(sha(data)), len(store)) == (None, 1, True, 0)
    assert (store.about("KZ-1"), put(store, data), store.get(sha(data))) == ([sha(data)], True, data)
    assert store.delete(sha(data))
    assert (store.damaged, store._blobs.read(sha(data), 0, 1)) == (0, None)


@pytest.mark.parametrize("is_damaged", [True, False])
def test_a_lost_or_damaged_file_keeps_its_sender_for_holds_and_erasures(site, is_damaged):
    store, data = site.open(), photo(1)
    put(store, data)
    if is_damaged:
        store._blobs.write(sha(data), b"damaged")
    else:
        store._blobs.purge(sha(data))
    assert (store.get(sha(data)), store.about(GATE), store.whose(sha(data))) == (None, [sha(data)], {GATE})
    put(store, data, by=OTHER)
    assert (store.about(GATE), store.whose(sha(data))) == ([], {OTHER})
    store.delete(sha(data))
    assert (store.about(GATE), store.whose(sha(data))) == ([], set())


@only_shared
def test_the_index_is_compared_with_the_bucket_after_the_database_has_restarted(site, postgres):
    store = site.open()
    store._index.mark_reconciled(site.now_s, store._database_id())
    assert not store.is_reconciliation_due()
    postgres.stop()
    postgres.start()
    assert store.is_reconciliation_due()


@only_shared
def test_an_erasure_leaves_no_version_in_the_bucket(site, seaweed):
    store, data, prefix = site.open(), photo(1), site.limits.shared.bucket.prefix
    put(store, data)
    store._blobs.write(sha(data), b"damaged")
    assert (store.get(sha(data)), put(store, data)) == (None, True)
    assert len(seaweed.versions(VERSIONED, prefix)) > 4
    site.open().delete(sha(data))
    assert seaweed.versions(VERSIONED, prefix) == [f"{prefix}comity-identity"]
    assert list(store._blobs.hashes(sha(data)[0])) == []


def spoil(seaweed, store, data, *, is_damaged):
    """Overwrite or delete a file's object, as an outsider would, and let the store notice."""
    place = {"Bucket": VERSIONED, "Key": store._blobs._key(sha(data))}
    if is_damaged:
        seaweed.client.put_object(**place, Body=b"damaged")
    else:
        seaweed.client.delete_object(**place)
    assert store.get(sha(data)) is None


@only_shared
@pytest.mark.parametrize("is_damaged", [True, False])
def test_the_older_versions_of_a_lost_or_damaged_file_expire_with_it(site, seaweed, is_damaged):
    store, data = site.open(), photo(1)
    put(store, data)
    site.now_s += 29 * DAY_S
    spoil(seaweed, store, data, is_damaged=is_damaged)

    def remains_after(days, held=lambda _: False):
        site.now_s += days * DAY_S
        store.sweep(site.now_s, held)
        return store._blobs.has_trace(sha(data))

    store._blobs.quarantined = dict  # the bucket's clock is not the test's
    assert remains_after(0)
    assert remains_after(1, held=lambda _: True)
    assert not remains_after(0)
    assert store.is_deleted(sha(data))
    assert store._count_losses() == 0


@only_shared
def test_a_file_that_was_lost_at_an_unknown_time_gets_the_longest_retention_time(site, seaweed):
    store, data = site.open(telemetry_days=1), photo(1)
    put(store, data)
    spoil(seaweed, store, data, is_damaged=False)
    with store.shared.transaction() as db:
        db.execute("DELETE FROM settings WHERE name LIKE ?", ("stored %",))
    remains = []
    for days in (100, 29, 1):
        site.now_s += days * DAY_S
        store.sweep(site.now_s)
        remains.append(store._blobs.has_trace(sha(data)))
    assert remains == [True, True, False]


@only_shared
def test_the_names_of_expired_enrolment_requests_leave_the_tables_file(site, postgres):
    notices = NoticeStore(shared=site.open().shared)
    queue = EnrolmentQueue(lambda: site.now_s, notices)
    for number in range(10):
        notices.put(queue._rules, Notice(str(number), "", site.now_s, {"name": "Aigerim Nurlanova"}))

    def is_on_disk():
        with psycopg.connect(postgres.address, autocommit=True) as connection:
            connection.execute("CHECKPOINT")
            sql = "SELECT pg_read_binary_file(pg_relation_filepath(%s))"
            return b"Nurlanova" in connection.execute(sql, [f"{site.limits.shared.schema}.notices"]).fetchone()[0]

    assert is_on_disk()
    site.now_s += DAY_S
    wait_until(lambda: queue.sweep() or not is_on_disk(), "the vacuum")


@pytest.mark.parametrize("is_erased", [False, True])
def test_an_upload_that_was_cut_short_is_indexed_or_erased_later(site, monkeypatch, is_erased):
    store, data = site.open(), photo(1)
    with failing(monkeypatch, store._blobs, "write", after=True):
        put(store, data, about="KZ-1")
    assert (store.entry(sha(data)), store.about("KZ-1")) == (None, [sha(data)])
    if is_erased:
        assert store.delete(sha(data))
    site.now_s += 600
    store = site.open()
    store.settle_interrupted()
    assert store.get(sha(data)) == (None if is_erased else data)
    assert (store._blobs.read(sha(data), 0, 1) is None, store._index.unsettled()) == (is_erased, [])


def test_a_deletion_counts_as_done_only_when_the_bytes_are_gone(site, monkeypatch):
    store, data = site.open(), photo(1)
    put(store, data)
    for attempt in (store.delete, store.is_purged):
        with failing(monkeypatch, store._blobs, "purge"):
            attempt(sha(data))
    assert store.get(sha(data)) is None
    store = site.open()
    assert (store.is_purged(sha(data)), store._blobs.read(sha(data), 0, 1)) == (True, None)


def test_reconciliation_finds_what_others_added_removed_or_brought_back(site):
    store, (unknown, gone, erased) = site.open(), map(photo, range(3))
    for data in (unknown, gone, erased):
        put(store, data)
    raw = store._blobs.read(sha(erased), 0, 4096).data
    store.delete(sha(erased))
    store._blobs.write(sha(erased), raw)
    store._blobs.purge(sha(gone))
    store._index.forget([sha(unknown)])
    site.now_s += DAY_S
    assert (store.is_reconciliation_due(), len(list(store.reconcile())), store.is_reconciliation_due()) == (1, 256, 0)
    assert (store.about(GATE), store._blobs.read(sha(erased), 0, 1)) == (sorted(map(sha, (gone, unknown))), None)


def test_a_deletion_that_was_checked_before_a_hold_is_not_recorded(site):
    store, data = site.open(), photo(1)
    holds = site.holds(store)
    put(store, data)
    guard = partial(holds.unchanged, holds.version())
    holds.add(b"1", "KZ-1", False, 0, b"a hold")
    site.now_s += 30 * DAY_S
    for attempt in (partial(store.delete, sha(data)), partial(store.sweep, site.now_s)):
        with pytest.raises(ConcurrentChange):
            attempt(guard=guard)
    assert (store.get(sha(data)), store.is_deleted(sha(data))) == (data, False)


def test_signed_records_are_closed_by_later_ones_of_their_subject(site):
    records = site.holds(site.open())
    rows = [(b"1", "a", False), (b"2", "b\0", False), (b"3", "a", True), (b"4", "a", False)]
    assert [records.add(*row, 7, row[0]) for row in (*rows, rows[0])] == [True] * 4 + [False]
    assert [(each.signed, each.open) for each in records.page("a", 0, 9)] == [(b"1", 0), (b"3", 0), (b"4", 1)]
    assert [each.signed for each in records.open()] == [each.signed for each in records.page("", 0, 9, True)]
    assert (records.open_requests(), len(records.open("b\0")), records.has(b"3"), records.has(b"5")) == (2, 1, 1, 0)


@only_shared
def test_a_deletion_fails_with_the_connection_that_keeps_holds_out(site, postgres):
    store, data = site.open(), photo(1)
    put(store, data)
    with pytest.raises(StorageUnavailable), site.holds(store).unchanged(0):  # noqa: PT012
        postgres.stop()
        postgres.start()
        store.delete(sha(data))
    assert store.get(sha(data)) == data


@only_shared
def test_uploads_and_erasures_that_race_at_two_gateways_leave_nothing_erased_behind(site, seaweed):
    stores, files = (site.open(), site.open()), [photo(number) for number in range(12)]

    def upload(store, data):
        with suppress(AttachmentDeleted):
            return put(store, data)

    with ThreadPoolExecutor(3) as pool:
        for number, data in enumerate(files):
            calls = [pool.submit(upload, store, data) for store in stores]
            calls += [pool.submit(stores[0].delete, sha(data), absent=True)] if number % 2 else []
            stored = [call.result() for call in calls][:2].count(True)
            assert stored in ((0, 1) if number % 2 else (1,))
    assert [stores[1].get(sha(data)) for data in files] == [None if n % 2 else data for n, data in enumerate(files)]
    assert (len(stores[0]), len(seaweed.versions(VERSIONED, site.limits.shared.bucket.prefix))) == (6, 7)


@only_shared
def test_another_owner_database_or_bucket_is_refused_and_changes_nothing(site):
    shared, data = site.limits.shared, photo(1)
    put(site.open(), data)
    for other, reason in (
        (replace(shared, owner="cn-gacc of the tests"), "belongs to kz-kgd"),
        (replace(shared, schema=f"{shared.schema}_new"), "belongs to another database"),
        (replace(shared, bucket=replace(shared.bucket, name=PLAIN)), "not the bucket of this database"),
        (replace(shared, bucket=replace(shared.bucket, secret_key="wrong")), "SignatureDoesNotMatch"),
    ):
        with pytest.raises(StorageUnavailable, match=reason):
            list(site.open(shared=other).reconcile())
    assert site.open().get(sha(data)) == data


def test_after_a_failure_one_call_at_a_time_tries_the_server(monkeypatch):
    monkeypatch.setattr(breaker, "OPEN_S", 0.0)
    circuit = breaker.CircuitBreaker("bucket")
    circuit.trip("no answer")
    with circuit.attempt():
        with pytest.raises(StorageUnavailable, match="no answer"), circuit.attempt():
            pass
        circuit.reset()
        with circuit.attempt():
            pass
