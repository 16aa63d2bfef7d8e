"""Checks a stopped validator's data, and repairs what can be repaired without contradicting its votes or signatures.

`check` reads everything and changes nothing. It opens copies of the stores; a copy shares the store's immutable tables
and has its own write-ahead log.

`repair` handles two cases (after Alagappan et al., "Protocol-Aware Recovery for Consensus-Based Storage", FAST 2018:
the right response to damage depends on what a node has promised to others):

- The ledger is derived from the Raft log. If the ledger is damaged, lost or stale, and the Raft log is intact, the
  ledger is moved aside and the validator rebuilds it at startup: from the Raft log if that is not compacted, otherwise
  from a snapshot. The Raft log's store records the largest size that this validator may have signed, and nothing up to
  that size is signed again (`nodes.validator.storage.signing_watermark`).
- The Raft log holds this validator's vote and every entry that it has acknowledged. Lost parts cannot be restored. If
  the validator took part again, a term could get a second leader or committed entries could be lost, so the repair is
  refused. A new validator with a new name must replace it through a membership change.

Guarantees: none of the validator's data is deleted. The validator cannot start while `check` or `repair` runs.
"""

import contextlib
import fcntl
import shutil
import tempfile
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from pathlib import Path

from comity._ledger.errors import LedgerError, Misuse, UnknownDurableState
from comity._ledger.paths import exists, is_file, read_if_present
from comity._ledger.store.checksummed import LaterFormat, has_valid_checksum
from comity._ledger.store.interface import Store, StoreUnavailable
from comity._ledger.store.leveldb import LevelDBStore
from comity._ledger.store.leveldb_files import read_file
from comity._nodes.validator.finality.cosigning import INTENT_KEY, SigningIntent
from comity._nodes.validator.machine.data_files import DataFiles, give_to_owner
from comity._nodes.validator.ordering.raft_store import RaftStore
from comity._nodes.validator.storage.checksummed_stores import open_checksummed
from comity._nodes.validator.storage.open_stores import FIRST_START
from comity._nodes.validator.storage.record_names import LEDGER, ORDER
from comity._nodes.validator.storage.rollback_detector import ROLLBACK_MARKER
from comity._nodes.validator.storage.scrub import ScrubStep, walk_ledger, walk_raft_log
from comity._nodes.validator.storage.signing_watermark import WatermarkRecord

Progress = Callable[[str, int], None]

_BEHIND_ALL_KEYS = b"\xff" * 64
# The advice that ends the stores' damage messages. It is stripped here, because the reader is already running the
# check.
_CHECK_ADVICE = "; stop the validator and run `comity storage check`"

REPLACE = (
    "this validator must not run again under its name: it has lost a part of what it voted for or "
    "acknowledged. Keep the folder. Both authorities must remove it from the membership and add a new "
    "validator with new keys (docs/guides/change.md, `comity membership`)"
)


@dataclass(slots=True)
class StoreReport:
    """The result of checking one store."""

    name: str
    read_bytes: int = 0
    fault: str | None = None
    present: bool = True
    is_later_format: bool = False


@dataclass(slots=True)
class StorageReport:
    """The result of checking a validator's data.

    `verdict` is "whole" (intact), "repairable" (the ledger can be rebuilt) or "replace" (a new identity is needed).
    It is "later_format" if nothing is damaged, but a store needs a later release.
    """

    directory: Path
    ledger: StoreReport = field(default_factory=lambda: StoreReport(LEDGER))
    order: StoreReport = field(default_factory=lambda: StoreReport(ORDER))
    term: int | None = None
    vote: str | None = None
    first_index: int | None = None
    last_index: int | None = None
    watermark: WatermarkRecord | None = None
    intent: SigningIntent | None = None

    @property
    def verdict(self) -> str:
        if self.order.fault is not None:
            return "replace"
        if self.ledger.fault is None:
            return "later_format" if self._has_later_format else "whole"
        return "repairable" if self.watermark is not None or self.order.is_later_format else "replace"

    @property
    def _has_later_format(self) -> bool:
        return self.order.is_later_format or self.ledger.is_later_format


class RepairRefused(Exception):
    """The damage cannot be repaired safely. The message says what to do instead."""


@contextlib.contextmanager
def _store_lock(path: Path) -> Iterator[None]:
    """Hold a store's LevelDB lock. Raises StoreUnavailable if a validator holds it.

    Closing any descriptor of the file in this process releases the lock, so nothing else may open it meanwhile.
    """
    lock = path / "LOCK"
    if not exists(lock):
        yield
        return
    try:
        with lock.open("r+b") as file:
            fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            yield
    except BlockingIOError as error:
        raise StoreUnavailable(f"{path} is in use: stop the validator first") from error


@contextlib.contextmanager
def _lock_stores(data: Path) -> Iterator[None]:
    """Lock both stores so that no validator can start on them. Raises StoreUnavailable if one is running."""
    with _store_lock(data / ORDER), _store_lock(data / LEDGER):
        yield


def _data_files(path: Path) -> list[Path]:
    """Return a store's files, except its lock and LevelDB's diagnostic messages."""
    return sorted(file for file in path.iterdir() if is_file(file) and file.name not in ("LOCK", "LOG", "LOG.old"))


def _read_files(path: Path, on_progress: Progress) -> None:
    """Read each file before LevelDB maps it into memory, where an error of the disk would end this process."""
    read_bytes = 0
    for file in _data_files(path):
        read_bytes += sum(read_file(file))
        on_progress(f"{path.name}: the file {file.name}", read_bytes)


@contextlib.contextmanager
def _copy(path: Path) -> Iterator[Store]:
    """Open a temporary copy of the store at ``path``, as startup would see it, without writing to the original."""
    with tempfile.TemporaryDirectory(prefix="comity-check-") as folder:
        copy = Path(folder, path.name)
        copy.mkdir()
        for file in _data_files(path):
            if file.suffix in (".ldb", ".sst"):
                (copy / file.name).symlink_to(file.resolve())
            else:
                shutil.copyfile(file, copy / file.name)
        try:
            # The copy is discarded, so it needs no disk reserve.
            store = open_checksummed(copy, name=path, disk_reserve_bytes=0)
        except LaterFormat:
            _verify_checksums(copy, path)
            raise
        except UnknownDurableState as error:
            raise UnknownDurableState(str(error).replace(str(copy), str(path))) from error
        try:
            yield store
        finally:
            store.close()


def _verify_checksums(copy: Path, name: Path) -> None:
    """Check what can be checked of a later format. Its marker has a checksum, so its records have one too."""
    with contextlib.closing(LevelDBStore(copy, disk_reserve_bytes=0)) as store:
        for key, record in store.iterate(b"", _BEHIND_ALL_KEYS):
            if not has_valid_checksum(key, record):
                raise UnknownDurableState(f"{name}: record {key[:32].hex()} does not match its checksum")


def check(data: Path, on_progress: Progress = lambda what, size: None) -> StorageReport:
    """Verify all data of a stopped validator. Raises StoreUnavailable if it is running, Misuse if there is no data."""
    with _lock_stores(data):
        return _check(data, on_progress)


def _check(data: Path, on_progress: Progress) -> StorageReport:
    if not exists(data / LEDGER) and not exists(data / ORDER):
        raise Misuse(
            f"{data}: there is neither a ledger nor a Raft log: expected the data folder of a validator. Check "
            f"that its disk is mounted. If both are really lost, {REPLACE}"
        )
    report = StorageReport(data)
    if exists(data / FIRST_START) and not exists(data / ORDER):
        report.order.present = False  # a restored folder gets its Raft log at the first start
    else:
        _check_part(data, report.order, walk_raft_log, on_progress, lambda store: _read_raft_state(report, store))
    _check_part(data, report.ledger, walk_ledger, on_progress, lambda store: _read_intent(report, store))
    if report.order.fault is None and (marker := read_if_present(data / ROLLBACK_MARKER)) is not None:
        report.order.fault = marker.decode(errors="replace")
    if report.verdict == "whole":
        watermark, intent = report.watermark, report.intent
        if watermark is not None and watermark.floor == 0 and (intent.size if intent else 0) < watermark.size:
            report.ledger.fault = (
                f"according to the Raft log, size {watermark.size} was signed, but the ledger has only "
                f"{intent.size if intent else 0}: it is an older copy"
            )
    return report


def _check_part(
    data: Path,
    part: StoreReport,
    walk: Callable[[Store], Iterator[ScrubStep]],
    on_progress: Progress,
    read: Callable[[Store], None],
) -> None:
    path = data / part.name
    if not exists(path):
        part.present, part.fault = False, f"{path} does not exist"
        return
    try:
        _read_files(path, on_progress)
        with _copy(path) as store:
            read(store)
            for step in walk(store):
                part.read_bytes += step.bytes
                on_progress(f"{part.name}: {step.what}", part.read_bytes)
            read_obsolete_records(store)
    except StoreUnavailable:
        raise
    except LaterFormat:
        part.is_later_format = True
    except LedgerError as error:
        part.fault = str(error).removesuffix(_CHECK_ADVICE)


def read_obsolete_records(store: Store) -> None:
    """Iterate over every key, so that LevelDB also reads deleted and overwritten records, as compaction will."""
    for _ in store.iterate(b"", _BEHIND_ALL_KEYS):
        pass


def _read_raft_state(report: StorageReport, store: Store) -> None:
    if RaftStore.is_new(store):
        raise UnknownDurableState("the Raft log does not name its validator: its records are lost")
    state, first, last, watermark = RaftStore.positions(store)
    report.term, report.vote, report.first_index, report.last_index = state.term, state.vote, first, last
    report.watermark = None if watermark is None else WatermarkRecord.decode(watermark)


def _read_intent(report: StorageReport, store: Store) -> None:
    stored = store.get(INTENT_KEY)
    report.intent = None if stored is None else SigningIntent.decode(stored)


@dataclass(frozen=True, slots=True)
class RepairResult:
    aside: Path | None
    floor: int
    from_order: bool


def repair(data: Path, on_progress: Progress = lambda what, size: None) -> tuple[StorageReport, RepairResult | None]:
    """Move a damaged ledger aside so that it is rebuilt. Return the report and the repair, or None if all is intact.

    Raises RepairRefused if the Raft log is damaged, or if there is no record of what was signed.
    """
    with _lock_stores(data):
        return _repair(data, on_progress)


def _repair(data: Path, on_progress: Progress) -> tuple[StorageReport, RepairResult | None]:
    report = _check(data, on_progress)
    if report.verdict == "whole":
        return report, None
    if report._has_later_format:
        raise RepairRefused("a later release has written this folder: check and repair it with that release")
    if report.order.fault is not None:
        raise RepairRefused(f"the Raft log is damaged: {report.order.fault}; {REPLACE}")
    watermark = report.watermark
    if watermark is None:
        raise RepairRefused(
            f"the ledger is damaged ({report.ledger.fault}), and there is no other record of what was signed, "
            f"because this release never ran on it; {REPLACE}"
        )
    # A readable intent in the ledger may not be the latest one, but the ceiling is never too low.
    floor = max(watermark.ceiling, watermark.floor, report.intent.size if report.intent else 0)
    order = open_checksummed(data / ORDER)
    try:
        kept = watermark
        if report.intent is not None and report.intent.size > watermark.size and report.ledger.fault is None:
            kept = watermark.knowing(report.intent)
        order.write({RaftStore.WATERMARK_KEY: replace(kept, floor=floor).encode()}, sync=True)
    finally:
        order.close()
        give_to_owner(data / ORDER, data / ORDER)
    aside = None
    if report.ledger.present:
        number = 1
        while exists(data / f"{LEDGER}.damaged-{number}"):
            number += 1
        aside = data / f"{LEDGER}.damaged-{number}"
        DataFiles().rename(data / LEDGER, aside)
    return report, RepairResult(aside, floor, report.first_index == 1)
