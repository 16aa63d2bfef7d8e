"""Damage to a stopped validator's folder is found, and repaired only if no vote or signature is forgotten."""

import contextlib
import errno
import json
import os
import shutil
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from comity._ledger.chain import store_keys
from comity._ledger.errors import LedgerError, Misuse, UnknownDurableState
from comity._ledger.store.checksummed import FORMAT_KEY, with_checksum
from comity._ledger.store.interface import StoreUnavailable
from comity._ledger.store.leveldb import LevelDBStore, plyvel
from comity._nodes.validator.finality.cosigning import INTENT_KEY
from comity._nodes.validator.storage.checksummed_stores import open_checksummed
from comity._nodes.validator.storage.repair import RepairRefused, check, read_obsolete_records, repair
from comity._nodes.validator.storage.signing_watermark import WatermarkRecord
from tests.nodes.stored import Stored, make
from tests.support.commands import assert_refused, run_command
from tests.support.harnesses.memory_validators import MemoryValidators
from tests.support.ledger.leveldb import make_unreadable


@pytest.fixture(scope="module")
def world() -> MemoryValidators:
    return MemoryValidators()


@pytest.fixture(scope="module")
def whole(tmp_path_factory: pytest.TempPathFactory, world: MemoryValidators) -> Path:
    """A folder with a log and tables in both stores, as after some days."""
    data = tmp_path_factory.mktemp("whole") / "data"
    make(data, world, blocks=3)
    for part in ("ledger", "order"):
        store = open_checksummed(data / part)
        store.flush()
        store.close()
    make(data, world, blocks=2, statements=20)
    return data


@pytest.fixture
def data(whole: Path, tmp_path: Path) -> Path:
    return Path(shutil.copytree(whole, tmp_path / "data"))


def listing(folder: Path) -> dict[str, bytes]:
    return {str(path.relative_to(folder)): path.read_bytes() for path in sorted(folder.rglob("*")) if path.is_file()}


def archive(data: Path, world: MemoryValidators) -> list[bytes]:
    """Start on a folder as a validator would, and read everything."""
    stored = Stored(data, world)
    try:
        return list(stored.chain.entries(0, stored.chain.size))
    finally:
        stored.close()


def below(data: Path, part: str, act: Callable[[LevelDBStore], None]) -> None:
    """Do something below the checksums."""
    store = LevelDBStore(data / part)
    act(store)
    store.close()


def flip(data: Path, part: str, key: bytes) -> None:
    def act(store: LevelDBStore) -> None:
        record = store.get(key) or b""
        store.write({key: record[:-1] + bytes((record[-1] ^ 1,))})

    below(data, part, act)


def test_an_intact_folder_passes_and_is_unchanged(data: Path) -> None:
    before = listing(data)
    report = check(data)
    assert report.verdict == "whole"
    assert report.ledger.read_bytes > 20_000
    assert report.order.read_bytes > 20_000
    assert (report.term, report.vote, report.first_index, report.last_index) == (1, "kz-kgd-1", 1, 5)
    assert report.watermark is not None
    assert report.intent is not None
    assert report.watermark.ceiling == report.intent.size == 1 + 3 * 61 + 2 * 21
    assert repair(data) == (report, None)
    assert listing(data) == before


@pytest.mark.parametrize(
    ("part", "key", "verdict", "named"),
    [
        ("ledger", store_keys.numbered_key(store_keys.ENTRY, 7), "repairable", "entry 7 is damaged"),
        ("ledger", store_keys.HEAD, "repairable", "where the ledger ends is damaged"),
        ("ledger", INTENT_KEY, "repairable", "node/intent is damaged"),
        ("order", b"e" + (3).to_bytes(8, "big"), "replace", "entry 3 of the Raft log is damaged"),
        ("order", b"s", "replace", "term and vote is damaged"),
        ("order", b"p", "replace", "what may have been signed is damaged"),
        ("order", b"n", "replace", "identity is damaged"),
    ],
)
def test_damage_to_a_record_is_named_and_given_a_verdict(
    data: Path, part: str, key: bytes, verdict: str, named: str
) -> None:
    flip(data, part, key)
    report = check(data)
    assert report.verdict == verdict
    assert named in ((report.ledger if part == "ledger" else report.order).fault or "")


def test_a_file_that_leveldb_cannot_read_is_named_where_it_is(data: Path) -> None:
    """And nobody is told to run the command that is running."""
    (data / "ledger" / "CURRENT").unlink()
    fault = check(data).ledger.fault
    assert fault == f"store {data / 'ledger'} is corrupt: its file CURRENT is missing"


def test_damage_in_obsolete_records_is_found_before_compaction_meets_it(tmp_path: Path) -> None:
    """Damage there ends a validator when the table is rewritten: calling it whole would leave nothing to do."""
    forgotten = {b"e" + number.to_bytes(8, "big"): b"out of use" * 100 for number in range(100)}
    store = LevelDBStore(tmp_path)
    store.write(forgotten | {b"f": b"in use"})
    store.flush()
    store.write(dict.fromkeys(forgotten))
    store.close()
    (table,) = (path for path in tmp_path.glob("*.ldb") if b"out of use" in path.read_bytes())
    raw = bytearray(table.read_bytes())
    raw[raw.index(b"out of use") + 20_000] ^= 1
    table.write_bytes(raw)
    store = LevelDBStore(tmp_path)
    assert list(store.iterate(b"f", b"g")) == [(b"f", b"in use")]
    with pytest.raises(UnknownDurableState, match="checksum mismatch"):
        read_obsolete_records(store)
    store.close()


@pytest.mark.parametrize("how", ["flipped", "removed", "emptied", "torn"])
def test_a_lost_ledger_is_set_aside_and_rebuilt_and_nothing_is_signed_twice(
    data: Path, world: MemoryValidators, how: str
) -> None:
    expected = archive(data, world)
    if how == "flipped":
        flip(data, "ledger", store_keys.numbered_key(store_keys.ENTRY, 7))
    elif how == "removed":
        shutil.rmtree(data / "ledger")
    elif how == "emptied":
        shutil.rmtree(data / "ledger")
        (data / "ledger").mkdir()
    else:
        table = max((data / "ledger").glob("*.ldb"), key=lambda path: path.stat().st_size)
        table.write_bytes(table.read_bytes()[: table.stat().st_size // 2])
    damaged = listing(data / "ledger") if how != "removed" else {}
    report, done = repair(data)
    assert report.verdict == "repairable"
    assert done is not None
    assert done.from_order
    assert not (data / "ledger").exists()
    if how == "removed":
        assert done.aside is None
    else:
        assert done.aside is not None
        kept = listing(done.aside)
        assert {name: kept[name] for name in damaged if name != "LOCK"} == {
            name: damaged[name] for name in damaged if name != "LOCK"
        }
    stored = Stored(data, world)
    stored.execute()
    assert list(stored.chain.entries(0, stored.chain.size)) == expected
    assert stored.signed == []
    assert done.floor == stored.chain.size
    stored.append(2)
    stored.execute()
    assert stored.signed == [stored.chain.size]
    stored.close()
    assert check(data).verdict == "whole"


def test_a_repair_interrupted_between_its_two_steps_can_be_repeated(
    data: Path, world: MemoryValidators, monkeypatch: pytest.MonkeyPatch
) -> None:
    flip(data, "ledger", store_keys.numbered_key(store_keys.ENTRY, 7))

    def dies(*_: object) -> None:
        raise OSError("the machine is gone")

    with monkeypatch.context() as patched:
        patched.setattr("comity._nodes.validator.machine.data_files.DataFiles.rename", dies)
        with pytest.raises(OSError, match="gone"):
            repair(data)
    assert (data / "ledger").exists()
    _, done = repair(data)
    assert done is not None
    assert done.aside == data / "ledger.damaged-1"


def test_a_second_damaged_ledger_is_kept_beside_the_first(data: Path, world: MemoryValidators) -> None:
    for number in (1, 2):
        flip(data, "ledger", store_keys.numbered_key(store_keys.ENTRY, 7))
        _, done = repair(data)
        assert done is not None
        assert done.aside == data / f"ledger.damaged-{number}"
        stored = Stored(data, world)
        stored.execute()
        stored.close()
    assert (data / "ledger.damaged-1").exists()


def test_a_damaged_raft_log_is_never_repaired_and_nothing_is_touched(data: Path) -> None:
    flip(data, "order", b"e" + (3).to_bytes(8, "big"))
    flip(data, "ledger", store_keys.numbered_key(store_keys.ENTRY, 7))
    before = listing(data)
    with pytest.raises(RepairRefused, match="must not run again under its name"):
        repair(data)
    assert listing(data) == before


def test_a_damaged_ledger_without_a_signing_watermark_is_not_repaired(data: Path) -> None:
    below(data, "order", lambda store: store.write({b"p": None}))
    flip(data, "ledger", store_keys.numbered_key(store_keys.ENTRY, 7))
    assert check(data).verdict == "replace"
    with pytest.raises(RepairRefused, match="no other record of what was signed"):
        repair(data)


def test_a_ledger_restored_from_an_older_copy_is_found_and_repaired(data: Path, world: MemoryValidators) -> None:
    older = data.parent / "older"
    shutil.copytree(data / "ledger", older)
    for count in (3, 1):
        stored = Stored(data, world)
        stored.append(count)
        stored.execute()
        stored.close()
    shutil.rmtree(data / "ledger")
    shutil.copytree(older, data / "ledger")
    with pytest.raises(UnknownDurableState, match="it is an older copy"):
        Stored(data, world)
    assert "it is an older copy" in (check(data).ledger.fault or "")
    _, done = repair(data)
    assert done is not None
    stored = Stored(data, world)
    stored.execute()
    assert stored.signed == []
    stored.close()


def test_a_folder_in_use_is_left_alone(data: Path) -> None:
    # Another process: a lock of LevelDB's kind does not hold against its own process.
    import subprocess
    import sys

    held = (
        "import sys; from comity._ledger.store.leveldb import LevelDBStore; "
        "held = LevelDBStore(sys.argv[1]); print('up', flush=True); input()"
    )
    with subprocess.Popen(
        [sys.executable, "-c", held, str(data / "order")], stdin=subprocess.PIPE, stdout=subprocess.PIPE
    ) as holder:
        out = holder.stdout
        assert out is not None
        assert out.readline() == b"up\n"
        with pytest.raises(StoreUnavailable, match="stop the validator first"):
            check(data)
        holder.communicate(b"\n")
    assert check(data).verdict == "whole"


@pytest.mark.parametrize("look", [check, repair])
def test_no_validator_starts_on_a_folder_while_it_is_checked(data: Path, look: Callable[..., object]) -> None:
    """It would remove tables that are being read, and sign what a repair then knows nothing of."""
    import subprocess
    import sys

    flip(data, "ledger", store_keys.HEAD)
    start = "import sys; from comity._ledger.store.leveldb import LevelDBStore as L; L(sys.argv[1]).close()"
    ended: dict[str, str] = {}

    def progress(what: str, size: int) -> None:
        for part in ("order", "ledger") if not ended else ():
            done = subprocess.run([sys.executable, "-c", start, str(data / part)], capture_output=True, text=True)
            ended[part] = done.stderr.strip().rpartition("\n")[2]

    look(data, progress)
    assert ended.keys() == {"order", "ledger"}
    assert all("StoreUnavailable" in said and "another process has it open" in said for said in ended.values()), ended


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can make files that others cannot open")
def test_a_folder_repaired_by_root_can_be_opened_by_its_owner(data: Path) -> None:
    somebody = 54321
    for path in (data, *data.rglob("*")):
        os.chown(path, somebody, somebody)
    (data / "ledger" / "CURRENT").unlink()
    before = os.umask(0o077)
    try:
        result = run_command("storage", "repair", str(data))
    finally:
        os.umask(before)
    assert result.exit_code == 0, result.output
    assert {path.stat().st_uid for path in (data, *data.rglob("*"))} == {somebody}


@pytest.mark.parametrize("command", ["check", "repair"])
def test_an_unreadable_folder_is_reported_as_unavailable(
    data: Path, command: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    def refuse(*_: object, **__: object) -> None:
        raise PermissionError(13, "Permission denied")

    monkeypatch.setattr("comity._nodes.validator.storage.repair._lock_stores", refuse)
    monkeypatch.setattr("comity._nodes.validator.storage.checksummed_stores.LevelDBStore", refuse)
    result = run_command("storage", command, str(data))
    assert_refused(result, "Permission denied", status=3)


def test_checking_an_unrelated_folder_is_a_usage_error(tmp_path: Path) -> None:
    with pytest.raises(Misuse, match=r"expected the data folder.*disk is mounted.*must not run again"):
        check(tmp_path)


# --- files -----------------------------------------------------------------------------------------------------------


def files_of(folder: Path) -> Iterator[tuple[str, Path]]:
    for part in ("ledger", "order"):
        for path in sorted((folder / part).iterdir()):
            if path.name not in ("LOCK", "LOG", "LOG.old"):
                yield part, path


CUTS = ("half", "all but one byte", "empty", "gone")
FLIPS = (0.02, 0.3, 0.6, 0.97)


@pytest.mark.parametrize("part", ["ledger", "order"])
def test_whatever_happens_to_a_file_the_archive_is_the_same_or_nothing_starts(
    whole: Path, tmp_path: Path, world: MemoryValidators, part: str
) -> None:
    """Every kind of file, flipped in every region and cut anywhere: never silently another ledger, order or vote."""
    expected = listing_of_stores(whole, tmp_path / "expected", world)
    refused = unharmed = 0
    for number, (owner, path) in enumerate(files_of(whole)):
        if owner != part:
            continue
        content = path.read_bytes()
        damages: list[bytes | None] = [content[: len(content) // 2], content[:-1], b"", None]
        for place in FLIPS:
            at = int(len(content) * place)
            damages.append(content[:at] + bytes((content[at] ^ 0x20,)) + content[at + 1 :] if content else content)
        for kind, damage in enumerate(damages):
            copy = tmp_path / f"{number}-{kind}"
            shutil.copytree(whole, copy)
            target = copy / part / path.name
            if damage is None:
                target.unlink()
            else:
                target.write_bytes(damage)
            try:
                found = listing_of_stores(copy, None, world)
            except LedgerError:
                refused += 1
                # What the start refuses, the check finds.
                with_copy = tmp_path / f"{number}-{kind}-check"
                shutil.copytree(whole, with_copy)
                target = with_copy / part / path.name
                if damage is None:
                    target.unlink()
                else:
                    target.write_bytes(damage)
                assert check(with_copy).verdict != "whole", (path.name, kind)
                shutil.rmtree(with_copy)
            else:
                unharmed += 1
                assert found == expected, (path.name, kind)
            shutil.rmtree(copy)
    assert refused > unharmed


def listing_of_stores(data: Path, copy: Path | None, world: MemoryValidators) -> tuple[object, ...]:
    """All of both stores, as a start that looks at everything would find them."""
    if copy is not None:
        shutil.copytree(data, copy)
        data = copy
    order, ledger = open_checksummed(data / "order"), None
    try:
        ledger = open_checksummed(data / "ledger")
        found = tuple(tuple(store.iterate(b"", b"\xff" * 64)) for store in (order, ledger))
    finally:
        order.close()
        if ledger is not None:
            ledger.close()
    Stored(data, world).close()
    return found


# --- the commands ----------------------------------------------------------------------------------------------------


def run(*arguments: str) -> tuple[int, str]:
    done = run_command("storage", *arguments)
    return done.exit_code, done.output


def test_the_commands_report_findings_actions_and_next_steps(data: Path, world: MemoryValidators) -> None:
    code, text = run("check", str(data))
    assert code == 0
    assert "ledger  intact" in text
    assert run("repair", str(data)) == (0, f"{data}: intact; nothing to do\n")
    flip(data, "ledger", store_keys.numbered_key(store_keys.ENTRY, 7))
    code, text = run("check", str(data))
    assert code == 1
    assert "entry 7 is damaged" in text
    assert f"comity storage repair {data}" in text
    code, text = run("check", "--json", str(data))
    found = json.loads(text)
    assert (code, found["verdict"], found["stores"]["order"]["fault"]) == (1, "repairable", None)
    assert found["promises"]["signed_at_most"] == 226
    code, text = run("repair", "--json", str(data))
    assert code == 0
    assert json.loads(text)["repaired"] == {
        "set_aside": str(data / "ledger.damaged-1"),
        "never_sign_up_to": 226,
        "derived_from": "order",
    }
    stored = Stored(data, world)
    assert WatermarkRecord.decode(stored.order.watermark or b"").floor == 226
    stored.close()


def test_the_commands_refuse_what_cannot_be_repaired(data: Path, tmp_path: Path) -> None:
    flip(data, "order", b"s")
    code, text = run("check", str(data))
    assert code == 1
    assert "must not run again under its name" in text
    assert run("repair", str(data))[0] == 1
    empty = tmp_path / "empty"
    empty.mkdir()
    assert run("check", str(empty))[0] == 2
    assert run("repair", str(empty))[0] == 2


@pytest.mark.parametrize(("part", "verdict"), [("order", "replace"), ("ledger", "repairable")])
def test_damage_in_old_write_sequence_numbers_is_found(data: Path, part: str, verdict: str) -> None:
    """Each synced write leaves one, in front of all other keys. Nothing reads them until the table is rewritten."""
    store = open_checksummed(data / part)
    for _ in range(600):
        store.write({}, sync=True)
    store.flush()
    store.close()
    table = max((data / part).glob("*.ldb"))
    raw = bytearray(table.read_bytes())
    raw[len(raw) // 2] ^= 1
    table.write_bytes(raw)
    assert check(data).verdict == verdict


@pytest.mark.parametrize("part", ["order", "ledger"])
def test_leveldb_can_compact_a_store_that_was_reported_intact(data: Path, tmp_path: Path, part: str) -> None:
    """Wherever in a table the damage is: LevelDB's own merge of all tables is the judge."""
    store = open_checksummed(data / part)
    for number in range(300):
        store.write({b"\xf0 gone": bytes(8) if number < 299 else None}, sync=True)
    store.flush()
    store.close()
    fatal = 0
    for table in sorted((data / part).glob("*.ldb")):
        size = table.stat().st_size
        for at in (*range(0, min(size, 8000), 2000), size // 2, size - 3000, size - 60, size - 20, size - 1):
            copy = Path(shutil.copytree(data, tmp_path / "copy"))
            raw = bytearray(table.read_bytes())
            raw[max(0, at)] ^= 1
            (copy / part / table.name).write_bytes(raw)
            verdict = check(copy).verdict
            try:
                with contextlib.closing(plyvel.DB(str(copy / part), paranoid_checks=True)) as database:
                    database.compact_range(start=b"\x00", stop=b"\xff")
                    database.put(b"says how the merge went", b"")
            except plyvel.Error:
                fatal += 1
                assert verdict != "whole", (table.name, at)
            shutil.rmtree(copy)
    assert fatal >= 10


def test_a_later_format_is_not_damage_and_hides_none(data: Path) -> None:
    store = LevelDBStore(data / "ledger")
    store.write({FORMAT_KEY: with_checksum(FORMAT_KEY, b"comity store 3")}, sync=True)
    store.close()
    code, text = run("check", str(data))
    assert (code, "Not verified: it claims a later format" in text, "order   intact" in text) == (3, True, True)
    with pytest.raises(RepairRefused, match="later release"):
        repair(data)
    flip(data, "ledger", store_keys.numbered_key(store_keys.ENTRY, 7))
    assert run("check", str(data))[0] == 1


@pytest.mark.parametrize("pattern", ["*.ldb", "*.log", "MANIFEST-*"])
@pytest.mark.parametrize(("part", "verdict"), [("ledger", "repairable"), ("order", "replace")])
def test_a_file_that_the_disk_cannot_deliver_is_named(data, pattern, part, verdict):
    file = make_unreadable(max((data / part).glob(pattern)))
    report = check(data)
    assert report.verdict == verdict
    assert getattr(report, part).fault == f"the file {file} cannot be read: Input/output error"


def test_a_ledger_with_an_unreadable_table_is_moved_aside(data):
    make_unreadable(max((data / "ledger").glob("*.ldb")))
    _, result = repair(data)
    assert result.aside == data / "ledger.damaged-1"


def test_a_missing_permission_is_not_taken_for_damage(data, monkeypatch):
    open_file = Path.open

    def refuse_tables(path, *arguments, **options):
        if path.suffix == ".ldb":
            raise PermissionError(errno.EACCES, "Permission denied")
        return open_file(path, *arguments, **options)

    monkeypatch.setattr(Path, "open", refuse_tables)
    with pytest.raises(StoreUnavailable, match="ldb cannot be read: Permission denied"):
        check(data)
