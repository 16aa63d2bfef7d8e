"""Installing a snapshot is atomic: a crash at any point leaves the old ledger or the new one."""

import shutil
from collections.abc import Callable
from copy import copy
from dataclasses import dataclass, field
from pathlib import Path

import pytest

from comity._consensus import Configuration, Membership
from comity._consensus.messages import Entry, HardState
from comity._ledger.chain.chain import Chain
from comity._ledger.chain.store_keys import HEAD
from comity._ledger.errors import UnknownDurableState
from comity._ledger.store.interface import MemoryStore, Store
from comity._ledger.store.leveldb import LevelDBStore
from comity._nodes.validator.finality.cosigning import INTENT_KEY, SigningIntent
from comity._nodes.validator.machine.data_files import DataFiles
from comity._nodes.validator.ordering.raft_store import RaftStore, membership_from_bytes, membership_to_bytes
from comity._nodes.validator.storage.install_snapshot import (
    ADOPTED,
    LEDGER,
    ORDER_BASE,
    REPLACED,
    STAGING,
    RaftLogBase,
    install_raft_log_base,
    install_staged_snapshot,
    read_raft_log_base,
)
from tests.support.harnesses.toy_chain import ToyChain
from tests.support.ledger.snapshots import pieces_of, receive

MEMBERSHIP = Membership(Configuration({"kz-kgd-1": "kz-kgd", "kz-kgd-2": "kz-kgd", "cn-gacc-1": "cn-gacc"}))
MEMBERS = membership_to_bytes(MEMBERSHIP)
OLD_SIZE = 3


class PowerCut(Exception):
    pass


@dataclass
class DyingFiles(DataFiles):
    """Files whose power is cut before or after the n-th operation."""

    dies_at: int = -1
    after: bool = False
    done: int = 0
    what: list[str] = field(default_factory=list)

    def _operate(self, what: str, operation: Callable[[], None]) -> None:
        self.what.append(what)
        number, self.done = self.done, self.done + 1
        if number == self.dies_at and not self.after:
            raise PowerCut
        operation()
        if number == self.dies_at:
            raise PowerCut

    def rename(self, old: Path, new: Path) -> None:
        self._operate(f"rename {old.name}", lambda: super(DyingFiles, self).rename(old, new))

    def remove(self, path: Path) -> None:
        self._operate(f"remove {path.name}", lambda: super(DyingFiles, self).remove(path))

    def remove_folder(self, path: Path) -> None:
        self._operate(f"remove folder {path.name}", lambda: super(DyingFiles, self).remove_folder(path))

    def keep(self, path: Path, data: bytes) -> None:
        self._operate(f"keep {path.name}", lambda: super(DyingFiles, self).keep(path, data))


def intent_of(world: ToyChain, size: int) -> bytes:
    return SigningIntent(size, world.chain.root_at(size), 1_800_000_000).encode()


def copied(source: Store, target: Store) -> Store:
    target.write(dict(source.iterate(b"", b"\xff")))
    return target


def prepare(data: Path, world: ToyChain) -> None:
    """An old ledger of a few entries in which we signed something, and the whole of a newer one in staging."""
    world.append(world.enrol("kz/truck/0"))
    store = copied(world.store, LevelDBStore(data / LEDGER))
    store.write({INTENT_KEY: intent_of(world, world.chain.size)})
    Chain.open(store).put_cosigned(world.chain.size, world.note())
    store.close()
    world.grow(30, participants=1)
    stage(data, world)


def stage(data: Path, world: ToyChain) -> None:
    staging = LevelDBStore(data / STAGING / LEDGER)
    receive(world, pieces_of(world), staging)
    staging.write({ORDER_BASE: RaftLogBase(world.chain.applied, 7, MEMBERS).encode()})
    staging.close()


@pytest.fixture(scope="module")
def prepared(tmp_path_factory: pytest.TempPathFactory) -> tuple[Path, ToyChain]:
    data, world = tmp_path_factory.mktemp("prepared") / "data", ToyChain()
    prepare(data, world)
    return data, world


def look(data: Path) -> tuple[int, bytes | None, RaftLogBase | None]:
    """Size, what was signed, and where the order goes on, of the ledger that is there."""
    store = LevelDBStore(data / LEDGER)
    try:
        chain = Chain.open(store, thorough=True)
        return chain.size, store.get(INTENT_KEY), read_raft_log_base(store)
    finally:
        store.close()


def test_the_new_ledger_keeps_the_signing_intent_and_the_notes_of_issued_proofs(
    prepared: tuple[Path, ToyChain], tmp_path: Path
) -> None:
    data, world = tmp_path / "data", prepared[1]
    shutil.copytree(prepared[0], data)
    assert install_staged_snapshot(data, LevelDBStore, DataFiles())
    assert look(data) == (world.chain.size, intent_of(world, OLD_SIZE), RaftLogBase(world.chain.applied, 7, MEMBERS))
    store = LevelDBStore(data / LEDGER)
    assert Chain.open(store).cosigned_at_or_after(1) is not None
    assert (Chain.open(store).cosigned_at_or_after(1) or (0, b""))[0] == OLD_SIZE
    store.close()
    assert sorted(path.name for path in data.iterdir()) == [LEDGER]
    assert not install_staged_snapshot(data, LevelDBStore, DataFiles())


def test_wherever_the_power_is_cut_there_is_the_old_ledger_or_the_new_one(
    prepared: tuple[Path, ToyChain], tmp_path: Path
) -> None:
    source, world = prepared
    rehearsal = DyingFiles()
    shutil.copytree(source, tmp_path / "rehearsal")
    assert install_staged_snapshot(tmp_path / "rehearsal", LevelDBStore, rehearsal)
    assert [what.split()[0] for what in rehearsal.what] == ["keep", "rename", "rename", "remove", "remove", "remove"]
    for number in range(rehearsal.done):
        for after in (False, True):
            data = tmp_path / f"{number}-{after}"
            shutil.copytree(source, data)
            with pytest.raises(PowerCut):
                install_staged_snapshot(data, LevelDBStore, DyingFiles(dies_at=number, after=after))
            begun = number > 0 or after
            assert (data / STAGING / ADOPTED).exists() is begun or number >= 4
            # Cut once more at the first thing that the next start does, and then left alone.
            if begun and number < 4:
                with pytest.raises(PowerCut):
                    install_staged_snapshot(data, LevelDBStore, DyingFiles(dies_at=0, after=True))
            install_staged_snapshot(data, LevelDBStore, DataFiles())
            assert look(data)[0] == world.chain.size
            assert look(data)[1] == intent_of(world, OLD_SIZE)
            assert not (data / REPLACED).exists()
            assert not (data / STAGING / LEDGER).exists()


def test_an_incomplete_ledger_is_left_for_the_download_to_resume(
    prepared: tuple[Path, ToyChain], tmp_path: Path
) -> None:
    data = tmp_path / "data"
    shutil.copytree(prepared[0], data)
    for missing in (ORDER_BASE, HEAD):
        staging = LevelDBStore(data / STAGING / LEDGER)
        staging.write({missing: None})
        staging.close()
        assert not install_staged_snapshot(data, LevelDBStore, DataFiles())
        assert (data / STAGING / LEDGER).exists()
        assert look(data)[0] == OLD_SIZE


def test_a_snapshot_older_than_the_ledger_is_discarded(prepared: tuple[Path, ToyChain], tmp_path: Path) -> None:
    data = tmp_path / "data"
    shutil.copytree(prepared[0], data)
    assert install_staged_snapshot(data, LevelDBStore, DataFiles())
    shutil.copytree(prepared[0] / STAGING, data / STAGING)
    before = look(data)
    assert not install_staged_snapshot(data, LevelDBStore, DataFiles())
    assert look(data) == before
    assert not (data / STAGING / LEDGER).exists()


def test_nothing_is_installed_without_the_old_ledger_because_its_signatures_are_unknown(
    prepared: tuple[Path, ToyChain], tmp_path: Path
) -> None:
    data = tmp_path / "data"
    shutil.copytree(prepared[0] / STAGING, data / STAGING)
    assert not install_staged_snapshot(data, LevelDBStore, DataFiles())
    assert not (data / LEDGER).exists()


def test_a_cosigned_log_that_is_not_the_one_we_executed_stops_the_validator(
    prepared: tuple[Path, ToyChain], tmp_path: Path
) -> None:
    """Both authorities signed it, and we signed another: somebody's keys made two logs, and people must look."""
    data, fork = tmp_path / "data", copy(prepared[1])
    fork.store = MemoryStore()
    fork.chain = Chain.open(fork.store)
    fork.chain.initialise(fork.genesis, fork.replay.genesis_state(fork.genesis))
    fork.append(fork.enrol("kz/truck/elsewhere"))
    copied(fork.store, LevelDBStore(data / LEDGER)).close()
    shutil.copytree(prepared[0] / STAGING, data / STAGING)
    with pytest.raises(UnknownDurableState, match="another log"):
        install_staged_snapshot(data, LevelDBStore, DataFiles())
    assert (data / STAGING / LEDGER).exists()


def test_a_staging_folder_torn_by_a_power_cut_is_discarded(prepared: tuple[Path, ToyChain], tmp_path: Path) -> None:
    data = tmp_path / "data"
    shutil.copytree(prepared[0], data)
    for path in (data / STAGING / LEDGER).iterdir():
        if path.name.startswith("MANIFEST"):
            path.write_bytes(path.read_bytes()[: path.stat().st_size // 2])
    for path in (data / STAGING / LEDGER).glob("*.ldb"):
        path.write_bytes(b"")
    assert not install_staged_snapshot(data, LevelDBStore, DataFiles())
    assert look(data)[0] == OLD_SIZE


# --- the order ------------------------------------------------------------------------------------------------------


def order_store(entries: int, term: int = 3) -> RaftStore:
    store = RaftStore(MemoryStore(), node="kz-kgd-1", network=bytes(32), membership=MEMBERSHIP)
    if entries:
        log = [Entry(term, index, data=b"x") for index in range(1, entries + 1)]
        store.write(HardState(term, None, 0), log, sync=True)
    return store


def test_a_raft_log_that_ends_before_the_snapshot_restarts_after_it() -> None:
    order = order_store(10)
    assert install_raft_log_base(order, RaftLogBase(50, 4, MEMBERS), MEMBERSHIP)
    assert (order.first_index(), order.last_index(), order.term(50)) == (51, 50, 4)
    assert not install_raft_log_base(order, RaftLogBase(50, 4, MEMBERS), MEMBERSHIP)


def test_a_raft_log_that_extends_beyond_the_snapshot_keeps_its_acknowledged_entries() -> None:
    order = order_store(10)
    assert not install_raft_log_base(order, RaftLogBase(6, 3, MEMBERS), MEMBERSHIP)
    assert (order.first_index(), order.last_index()) == (1, 10)


def test_a_conflicting_raft_log_discards_its_uncommitted_tail() -> None:
    order = order_store(10)
    assert install_raft_log_base(order, RaftLogBase(6, 5, MEMBERS), MEMBERSHIP)
    assert (order.first_index(), order.last_index(), order.term(6)) == (7, 6, 5)


def test_the_snapshot_base_record_is_read_back_or_stops_the_validator() -> None:
    base = RaftLogBase(9, 2, MEMBERS)
    assert RaftLogBase.decode(base.encode()) == base
    assert membership_from_bytes(base.membership) == MEMBERSHIP
    for damaged in (b"", b"\xa0", base.encode()[:-1], base.encode() + b"x"):
        with pytest.raises(UnknownDurableState):
            RaftLogBase.decode(damaged)
