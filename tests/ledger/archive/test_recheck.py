"""An export reads what is new and a slice of what is old, and the slices together repair everything."""

import shutil

import pytest

from comity._ledger.archive import export
from comity._ledger.archive.export import export_archive
from comity._ledger.archive.proofs import ArchiveFolder
from comity._ledger.archive.recheck import next_slice
from tests.support.harnesses.toy_chain import ToyChain
from tests.support.ledger.archives import edit, flip, write_archive
from tests.support.ledger.export import files
from tests.support.ledger.reading import counted_reads

WORLD = ToyChain()


def source(folder, size):
    write_archive(folder / f"source-{size}", [number.to_bytes(3, "big") for number in range(size)], WORLD)
    return folder / f"source-{size}"


def update(origin, archive, bundles=2):
    with next_slice(archive, bundles) as recheck:
        note = (origin / "checkpoint").read_bytes()
        return export_archive(ArchiveFolder(origin), archive, WORLD.policy(), note, recheck=recheck)


def test_an_update_reads_the_same_with_ten_times_the_history(tmp_path):
    counts = []
    for bundles in (4, 40):
        archive, longer = tmp_path / f"archive-{bundles}", source(tmp_path, bundles * 256 + 600)
        update(source(tmp_path, bundles * 256 + 9), archive)
        (tmp_path / f"{archive.name}.recheck").write_text("1\n")
        with counted_reads(archive) as counted:
            update(longer, archive)
        assert files(archive) == files(longer)
        counts.append(counted)
    assert counts[0] == counts[1]
    assert not counts[0]["walked"]
    assert counts[0]["bundles"] == 2 + 3, "the slice, and a look whether each new one is there already"


@pytest.mark.parametrize("note", [None, "3\n", "99\n", "nonsense"])
def test_one_round_of_slices_repairs_every_old_file(tmp_path, note):
    origin, archive = source(tmp_path, 7 * 256 + 5), tmp_path / "archive"
    update(origin, archive)
    if note is not None:
        (tmp_path / "archive.recheck").write_text(note)
    for number in range(7):
        edit(archive / f"tile/0/{number:03}", flip(40))
        (archive / f"tile/entries/{number:03}").unlink()
    reports = [update(origin, archive) for _ in range(5)]
    written = [each.written for each in reports]
    assert (sum(written), max(written), [each.repaired for each in reports]) == (14, 4, written)
    assert update(source(tmp_path, 9 * 256 + 9), shutil.copytree(archive, tmp_path / "longer")).repaired == 0
    assert files(archive) == files(origin)


def test_a_slice_repairs_the_upper_tiles_that_it_is_checked_against(tmp_path):
    origin, archive = source(tmp_path, 65_536 + 300), tmp_path / "archive"
    write_archive(archive, [number.to_bytes(3, "big") for number in range(65_536 + 300)], WORLD)
    (tmp_path / "archive.recheck").write_text("5\n")
    for path in ("tile/1/000", "tile/0/005", "tile/entries/006"):
        edit(archive / path, flip(5 * 32))
    assert update(origin, archive).written == 3
    assert files(archive) == files(origin)


def test_partial_tiles_that_a_crash_left_behind_are_removed_by_the_next_export(tmp_path, monkeypatch):
    archive, longest = tmp_path / "archive", source(tmp_path, 2000)
    update(source(tmp_path, 1000), archive)
    with monkeypatch.context() as crashing:
        crashing.setattr(export, "_remove_outgrown", lambda *_: 1 / 0)
        with pytest.raises(ZeroDivisionError):
            update(source(tmp_path, 1500), archive)
    update(longest, archive)
    assert files(archive) == files(longest)
