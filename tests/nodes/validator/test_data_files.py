"""The files that a validator has beside its stores."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from comity._nodes.validator.machine.data_files import DataFiles


def test_the_size_of_a_store_can_be_read_while_it_removes_files(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """LevelDB removes a log as soon as its table is written."""
    for name, size in (("000003.log", 1000), ("000005.ldb", 70), ("000006.log", 5)):
        (tmp_path / name).write_bytes(bytes(size))
    listed = Path.iterdir

    def iterdir(folder: Path) -> Iterator[Path]:
        names = sorted(listed(folder))
        (folder / "000003.log").unlink()
        yield from names

    monkeypatch.setattr(Path, "iterdir", iterdir)
    assert DataFiles().size_bytes(tmp_path) == 75


def test_a_move_syncs_both_folders_and_a_folder_is_not_listed_as_a_file(tmp_path, monkeypatch):
    synced = []
    monkeypatch.setattr("comity._nodes.validator.machine.data_files.sync", synced.append)
    (tmp_path / "from").mkdir()
    (tmp_path / "from" / "file").touch()
    DataFiles().rename(tmp_path / "from" / "file", tmp_path / "file")
    assert synced == [tmp_path, tmp_path / "from"]
    assert DataFiles().names(tmp_path) == ["file"]
