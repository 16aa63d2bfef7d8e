"""The attachment store: crash safety, corruption detection, quotas and retention."""

import hashlib
import os
import re
import sqlite3
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from comity._api.documents.attachments.envelope import EnvelopePrivateKey, seal_envelope
from comity._api.documents.attachments.kinds import ENVELOPE, PHOTO, TELEMETRY, references_of
from comity._api.gateway.config import AttachmentLimits
from comity._api.gateway.files.storage.folder import DirectoryLocked, FolderBlobStore
from comity._api.gateway.files.store import (
    BLOCK_BYTES,
    DAMAGED,
    DAY_S,
    INDEX,
    PARTIAL,
    AttachmentDeleted,
    AttachmentStore,
    QuotaExceeded,
)
from comity._contracts.declaration.commitments import Opening
from comity._contracts.escort.telemetry import Fix, encode_telemetry
from comity._ledger.errors import Malformed, Untrue

TRUCK, OTHER = "kz/truck/t-001", "kz/truck/t-002"
STORAGE_PAGE = Path(__file__).resolve().parents[3] / "docs" / "reference/storage.md"
NOW_MS = 1_795_000_000_000


def batch(number: int, fixes: int = 1) -> bytes:
    return encode_telemetry([Fix(number * 1000 + step, 0, 0, 0) for step in range(1, fixes + 1)])


def sha(data: bytes) -> bytes:
    return hashlib.sha256(data).digest()


class Clock:
    def __init__(self) -> None:
        self.now_s = 1_790_000_000.0

    def __call__(self) -> float:
        return self.now_s


@pytest.fixture
def clock() -> Clock:
    return Clock()


Opener = Callable[..., AttachmentStore]


@pytest.fixture
def opened(tmp_path: Path, clock: Clock) -> Opener:
    def open_store(**limits: int) -> AttachmentStore:
        return AttachmentStore(AttachmentLimits(tmp_path / "kept", **limits), clock)

    return open_store


def path_of(tmp_path: Path, digest: bytes) -> Path:
    return tmp_path / "kept" / digest.hex()[:2] / digest.hex()


def test_a_stored_file_survives_a_crash(opened: Opener, clock: Clock) -> None:
    store, data = opened(), batch(1)
    assert store.put(sha(data), TELEMETRY, TRUCK, data)
    assert not store.put(sha(data), TELEMETRY, OTHER, data)
    store.close()
    again = opened()
    assert again.get(sha(data)) == data
    entry = again.entry(sha(data))
    assert entry is not None
    assert (entry.kind, entry.by, entry.stored_s, entry.size_bytes) == (TELEMETRY, TRUCK, clock.now_s, len(data))
    assert again.used_bytes == BLOCK_BYTES
    assert again.counts() == {
        "telemetry": (1, len(data)),
        "envelope": (0, 0),
        "photo": (0, 0),
        "goods": (0, 0),
        "document": (0, 0),
        "recall": (0, 0),
    }


def test_bytes_with_a_wrong_hash_or_form_leave_no_trace(opened: Opener, tmp_path: Path) -> None:
    store, data = opened(), batch(1)
    with pytest.raises(Untrue, match="attachment_hash_differs"):
        store.put(bytes(32), TELEMETRY, TRUCK, data)
    with pytest.raises(Malformed):
        store.put(sha(data), ENVELOPE, TRUCK, data)
    with pytest.raises(Malformed):
        store.put(sha(b"\xff"), TELEMETRY, TRUCK, b"\xff")
    with pytest.raises(Malformed, match="at most"):
        store.put(bytes(32), TELEMETRY, TRUCK, bytes(TELEMETRY.max_bytes + 1))
    assert (len(store), store.used_bytes) == (0, 0)
    expected = {DAMAGED, INDEX, "holds", "erasures", "lock", PARTIAL}
    assert {path.name for path in (tmp_path / "kept").iterdir()} == expected


@settings(deadline=None, max_examples=30)
@given(data=st.data())
def test_a_corrupt_or_truncated_file_is_quarantined_and_never_served(
    data: st.DataObject, tmp_path_factory: pytest.TempPathFactory
) -> None:
    root = tmp_path_factory.mktemp("store")
    limits, raw = AttachmentLimits(root / "kept"), batch(1, 5)
    store = AttachmentStore(limits, Clock())
    store.put(sha(raw), TELEMETRY, TRUCK, raw)
    path = path_of(root, sha(raw))
    content = path.read_bytes()
    if data.draw(st.booleans(), "cut"):
        changed = content[: data.draw(st.integers(0, len(content) - 1))]
    else:
        at = data.draw(st.integers(0, len(content) - 1))
        changed = content[:at] + bytes([content[at] ^ data.draw(st.integers(1, 255))]) + content[at + 1 :]
    path.write_bytes(changed)
    if data.draw(st.booleans(), "restart"):
        store.close()
        store = AttachmentStore(limits, Clock())
    assert store.get(sha(raw)) is None
    assert store.entry(sha(raw)) is None
    assert store.used_bytes == 0
    assert store.damaged == 1
    assert store.put(sha(raw), TELEMETRY, TRUCK, raw), "the same bytes may be put again"
    assert store.get(sha(raw)) == raw
    store.close()


def test_a_manually_removed_file_is_missing_and_can_be_uploaded_again(opened: Opener, tmp_path: Path) -> None:
    store, data = opened(), batch(1)
    store.put(sha(data), TELEMETRY, TRUCK, data)
    path_of(tmp_path, sha(data)).unlink()
    assert store.get(sha(data)) is None
    assert store.put(sha(data), TELEMETRY, TRUCK, data)


@pytest.mark.parametrize("failing", ["fsync", "replace"])
def test_a_failed_write_leaves_no_file_even_after_a_restart(
    opened: Opener, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, failing: str
) -> None:
    store, data = opened(), batch(1)

    def fail(*arguments: object) -> None:
        raise OSError(28, "No space left on device")

    with monkeypatch.context() as patch:
        if failing == "fsync":
            patch.setattr(os, "fsync", fail)
        else:
            patch.setattr(Path, "replace", fail)
        with pytest.raises(OSError, match="No space"):
            store.put(sha(data), TELEMETRY, TRUCK, data)
    assert store.entry(sha(data)) is None
    assert store.used_bytes == 0
    store.close()
    again = opened()
    assert again.get(sha(data)) is None
    assert not list((tmp_path / "kept" / PARTIAL).iterdir())
    assert again.put(sha(data), TELEMETRY, TRUCK, data)


def test_partial_files_from_a_crash_are_removed(opened: Opener, tmp_path: Path) -> None:
    opened().close()
    (tmp_path / "kept" / PARTIAL / "abc").write_bytes(b"half")
    opened()
    assert not list((tmp_path / "kept" / PARTIAL).iterdir())


def test_the_file_is_synced_before_the_rename_and_the_folder_after(
    opened: Opener, monkeypatch: pytest.MonkeyPatch
) -> None:
    store, data, steps = opened(), batch(1), []
    fsync, replace = os.fsync, Path.replace

    def traced_fsync(descriptor: int) -> None:
        name = Path(os.readlink(f"/proc/self/fd/{descriptor}")).parent.name
        steps.append("file" if name == PARTIAL else "folder")
        fsync(descriptor)

    def traced_replace(self: Path, target: Path) -> Path:
        steps.append("rename")
        return replace(self, target)

    monkeypatch.setattr(os, "fsync", traced_fsync)
    monkeypatch.setattr(Path, "replace", traced_replace)
    store.put(sha(data), TELEMETRY, TRUCK, data)
    assert steps == ["folder", "file", "rename", "folder"]  # the first is for the new folder's own name


def test_the_participant_quota_and_the_total_quota_are_enforced(opened: Opener) -> None:
    one, two, three = batch(1), batch(2), batch(3)
    store = opened(participant_quota_bytes=BLOCK_BYTES, quota_bytes=2 * BLOCK_BYTES)
    store.put(sha(one), TELEMETRY, TRUCK, one)
    with pytest.raises(QuotaExceeded, match=TRUCK):
        store.put(sha(two), TELEMETRY, TRUCK, two)
    store.put(sha(two), TELEMETRY, OTHER, two)
    with pytest.raises(QuotaExceeded, match="this gateway"):
        store.put(sha(three), TELEMETRY, "kz/truck/t-003", three)
    assert not store.put(sha(one), TELEMETRY, TRUCK, one), "what is here costs nothing more"
    assert store.delete(sha(one))
    assert not store.delete(sha(one))
    assert store.put(sha(three), TELEMETRY, TRUCK, three)


def test_copies_by_customs_are_not_limited_by_their_quota(opened: Opener) -> None:
    store = opened(participant_quota_bytes=BLOCK_BYTES, quota_bytes=4 * BLOCK_BYTES)
    for number in range(4):
        assert store.put(sha(batch(number)), TELEMETRY, "kz-kgd/system", batch(number), is_copy=True)
    with pytest.raises(QuotaExceeded, match="this gateway has used its quota"):
        store.put(sha(batch(5)), TELEMETRY, "kz-kgd/system", batch(5), is_copy=True)


def test_the_docs_state_the_space_that_a_trucks_telemetry_needs(opened: Opener) -> None:
    """Under way, day and night, as a bridge signs it by default: a position each half second, a batch each minute."""
    store = opened()
    steps = range(0, 60_000, 500)
    track = encode_telemetry([Fix(NOW_MS + step, 46_660_000 + step, 82_750_000 + step, 22_000) for step in steps])
    store.put(sha(track), TELEMETRY, TRUCK, track)
    day_bytes = 24 * 60 * store.used_bytes
    limits = AttachmentLimits(Path())
    rows = re.findall(r"^\| (\d+) \| (\d+) GiB \| (\d+) days \|$", STORAGE_PAGE.read_text(), re.MULTILINE)
    assert len(rows) == 3
    for trucks, room, days in (map(int, row) for row in rows):
        assert room == -(-trucks * day_bytes * limits.telemetry_days // 1024**3)
        assert days == limits.quota_bytes // (trucks * day_bytes)
    assert f"{day_bytes / 1024**2:.1f} MiB a day" in STORAGE_PAGE.read_text()
    own_days = limits.participant_quota_bytes // day_bytes
    assert f"4 GiB (`participant_quota_bytes`), or {own_days} days" in STORAGE_PAGE.read_text()
    assert min(own_days, limits.quota_bytes // (100 * day_bytes)) > limits.telemetry_days


def test_a_start_neither_lists_nor_opens_files(opened, monkeypatch):
    store = opened()
    store.put(sha(batch(1)), TELEMETRY, TRUCK, batch(1))
    store.close()
    for method in ("hashes", "read"):
        monkeypatch.delattr(FolderBlobStore, method)
    assert len(opened()) == 1


def test_the_index_of_an_earlier_release_is_completed_at_the_first_start(opened, tmp_path):
    store = opened()
    for number in range(5):
        store.put(sha(batch(number)), TELEMETRY, TRUCK, batch(number))
    before = {sha(batch(number)): store.entry(sha(batch(number))) for number in range(5)}
    store.close()
    path_of(tmp_path, sha(batch(0))).unlink()
    with closing(sqlite3.connect(tmp_path / "kept" / INDEX)) as index:
        index.executescript(
            "DROP TRIGGER count_added; DROP TRIGGER count_removed; DROP TABLE usage; DROP TABLE settings; "
            f"DROP TABLE unsettled; DELETE FROM files WHERE sha256 = x'{sha(batch(1)).hex()}'"
        )
    store = opened()
    assert {each: store.entry(each) for each in before} == before | {sha(batch(0)): None}
    assert store.used_bytes == 4 * BLOCK_BYTES
    assert store.put(sha(batch(0)), TELEMETRY, OTHER, batch(0))


def test_small_files_are_counted_by_their_disk_blocks(opened: Opener, tmp_path: Path) -> None:
    store = opened(participant_quota_bytes=10 * BLOCK_BYTES)
    for number in range(10):
        store.put(sha(batch(number)), TELEMETRY, TRUCK, batch(number))
    with pytest.raises(QuotaExceeded, match=TRUCK):
        store.put(sha(batch(10)), TELEMETRY, TRUCK, batch(10))
    files = [path for path in (tmp_path / "kept").glob("??/*") if path.is_file()]
    assert sum(-(-path.stat().st_size // BLOCK_BYTES) * BLOCK_BYTES for path in files) <= 10 * BLOCK_BYTES
    large = batch(11, 700)
    assert len(large) > BLOCK_BYTES
    assert store.put(sha(large), TELEMETRY, OTHER, large)
    small = sum(len(batch(number)) for number in range(10))
    assert store.counts() == {
        "telemetry": (11, small + len(large)),
        "envelope": (0, 0),
        "photo": (0, 0),
        "goods": (0, 0),
        "document": (0, 0),
        "recall": (0, 0),
    }
    assert store.delete(sha(large))
    used_bytes, counts = store.used_bytes, store.counts()
    store.close()
    again = opened()
    assert again.used_bytes == 10 * BLOCK_BYTES == used_bytes
    assert (
        again.counts()
        == counts
        == {
            "telemetry": (10, small),
            "envelope": (0, 0),
            "photo": (0, 0),
            "goods": (0, 0),
            "document": (0, 0),
            "recall": (0, 0),
        }
    )


def test_a_file_is_kept_for_exactly_the_retention_time_of_its_kind(opened: Opener, clock: Clock) -> None:
    store, data = opened(telemetry_days=30), batch(1)
    store.put(sha(data), TELEMETRY, TRUCK, data)
    clock.now_s += 30 * DAY_S - 1
    assert store.sweep(clock.now_s) == 0
    clock.now_s += 1
    store.close()
    again = opened(telemetry_days=30)
    assert again.sweep(clock.now_s) == 1
    assert (len(again), again.used_bytes, again.get(sha(data))) == (0, 0, None)


def test_a_clock_that_is_years_ahead_for_a_moment_deletes_nothing(opened: Opener, clock: Clock) -> None:
    store, data = opened(telemetry_days=30), batch(1)
    store.put(sha(data), TELEMETRY, TRUCK, data)
    store.close()
    right_s = clock.now_s
    clock.now_s += 3_650 * DAY_S
    again = opened(telemetry_days=30)
    assert again.sweep(right_s + 1) == 0
    clock.now_s = right_s
    assert again.get(sha(data)) == data


def test_a_second_gateway_on_the_same_folder_is_refused(opened: Opener) -> None:
    store = opened()
    with pytest.raises(DirectoryLocked, match="another gateway"):
        opened()
    store.close()
    opened()


def test_files_are_readable_only_by_the_gateway(opened: Opener, tmp_path: Path) -> None:
    data = batch(1)
    opened().put(sha(data), TELEMETRY, TRUCK, data)
    path = path_of(tmp_path, sha(data))
    assert path.stat().st_mode & 0o777 == 0o600
    assert path.parent.stat().st_mode & 0o777 == 0o700


def test_a_statement_refers_to_its_batch_and_to_the_envelope_of_its_content() -> None:
    digest = bytes(32)
    assert references_of("escort.position", {"batch": {"sha256": digest}}) == {digest: TELEMETRY}
    assert references_of("escort.position", {"fix": {}}) == {}
    assert references_of("escort.offer", {"photo_sha256": digest}) == {digest: PHOTO}
    assert references_of("escort.control", {"sha256": digest}) == {digest: PHOTO}
    assert references_of("declaration.lodge", {"content": {"envelope_sha256": digest}}) == {digest: ENVELOPE}
    assert references_of("declaration.register", {}) == {}
    assert references_of("registry.enrol", {"content": {"envelope_sha256": digest}}) == {}
    assert references_of("declaration.lodge", {"content": {"envelope_sha256": "x"}}) == {}
    assert references_of("declaration.lodge", 7) == {}


def envelope_of(subject: str) -> bytes:
    return seal_envelope(
        subject, (Opening("value", bytes(16), 1),), {"kz-kgd": EnvelopePrivateKey.generate().public}
    ).encode()


def test_a_deleted_or_expired_file_cannot_be_stored_again(opened: Opener, clock: Clock) -> None:
    store, erased, old = opened(telemetry_days=1), batch(1), batch(2)
    for data in (erased, old):
        store.put(sha(data), TELEMETRY, TRUCK, data)
    assert store.delete(sha(erased))
    clock.now_s += DAY_S
    assert store.sweep(clock.now_s) == 1
    store.delete(sha(batch(3)), absent=True)  # the other side has it, and a copy is on its way
    store.close()
    again = opened()
    for data in (erased, old, batch(3)):
        with pytest.raises(AttachmentDeleted):
            again.put(sha(data), TELEMETRY, OTHER, data)
        assert again.is_deleted(sha(data))
    assert (len(again), again.used_bytes) == (0, 0)


def test_a_deletion_interrupted_by_a_crash_finishes_at_the_next_start(
    opened: Opener, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    store, data = opened(), batch(1)
    store.put(sha(data), TELEMETRY, TRUCK, data)
    with monkeypatch.context() as patch:
        patch.delattr(FolderBlobStore, "purge")
        with pytest.raises(AttributeError):
            store.delete(sha(data))
    store.close()
    assert path_of(tmp_path, sha(data)).exists()
    assert opened().get(sha(data)) is None
    assert not path_of(tmp_path, sha(data)).exists()


def test_a_damaged_file_is_found_by_its_subject_and_deleted(opened: Opener, tmp_path: Path) -> None:
    store, data = opened(), envelope_of("KZ26-1")
    store.put(sha(data), ENVELOPE, "kz/declarant/agro", data)
    path = path_of(tmp_path, sha(data))
    path.write_bytes(path.read_bytes()[:-1] + b"x")
    assert store.get(sha(data)) is None
    assert (store.damaged, store.is_damaged(sha(data)), store.about("KZ26-1")) == (1, True, [sha(data)])
    assert store.delete(sha(data))
    assert (store.damaged, list((tmp_path / "kept" / DAMAGED).iterdir()), store.about("KZ26-1")) == (0, [], [])


def test_a_damaged_file_of_unknown_kind_expires_after_the_longest_retention_time(
    opened: Opener, tmp_path: Path, clock: Clock
) -> None:
    store, data = opened(telemetry_days=1, envelope_days=2), batch(1)
    store.put(sha(data), TELEMETRY, TRUCK, data)
    path = path_of(tmp_path, sha(data))
    path.write_bytes(path.read_bytes()[:-1] + b"x")
    os.utime(path, (clock.now_s, clock.now_s))
    store.close()
    (tmp_path / "kept" / INDEX).unlink()
    store = opened(telemetry_days=1, envelope_days=2)
    assert store.get(sha(data)) is None
    for days, left in ((1, 1), (1, 0)):
        clock.now_s += days * DAY_S
        store.sweep(clock.now_s)
        assert store.damaged == len(list((tmp_path / "kept" / DAMAGED).iterdir())) == left


def test_envelopes_stored_by_a_release_without_an_index_are_found_by_their_subject(
    opened: Opener, tmp_path: Path
) -> None:
    store, data = opened(), envelope_of("KZ26-1")
    store.put(sha(data), ENVELOPE, "kz/declarant/agro", data)
    store.close()
    (tmp_path / "kept" / INDEX).unlink()
    assert opened().about("KZ26-1") == [sha(data)]


def test_a_file_under_a_legal_hold_does_not_expire_even_if_damaged(
    opened: Opener, tmp_path: Path, clock: Clock
) -> None:
    store, whole, broken, free = opened(), batch(1), batch(2), batch(3)
    for data in (whole, broken, free):
        store.put(sha(data), TELEMETRY, TRUCK, data)
    path_of(tmp_path, sha(broken)).write_bytes(b"rust")
    assert store.get(sha(broken)) is None
    (tmp_path / "kept" / DAMAGED / "notes.txt").write_bytes(b"left by somebody")
    for path in (tmp_path / "kept" / DAMAGED).iterdir():
        os.utime(path, (clock.now_s, clock.now_s))
    clock.now_s += 10_000 * DAY_S
    held = {sha(whole), sha(broken)}
    assert store.sweep(clock.now_s, lambda sha256: sha256 in held) == 1
    assert (store.get(sha(whole)), store.is_damaged(sha(broken)), store.get(sha(free))) == (whole, True, None)
    assert store.sweep(clock.now_s) == 2
    assert not store.is_damaged(sha(broken))
