"""Which folders a command may fill."""

from comity._ledger.folders import is_vacant


def test_a_new_volume_is_vacant_until_it_has_anything_else(tmp_path):
    (tmp_path / "lost+found").mkdir()
    assert is_vacant(tmp_path)
    (tmp_path / "log.key").touch()
    assert not is_vacant(tmp_path)


def test_a_file_is_no_vacant_folder(tmp_path):
    (tmp_path / "file").touch()
    assert not is_vacant(tmp_path / "file")
