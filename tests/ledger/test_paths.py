"""A path is absent only if the system says so."""

import pytest

from comity._ledger import paths
from comity._ledger.paths import descendants, is_vacant, matching
from tests.support.unreadable import unreadable

QUESTIONS = [paths.exists, paths.is_file, paths.is_dir, paths.is_symlink]
READERS = [*QUESTIONS, paths.is_vacant, paths.read_if_present, matching, descendants]


@pytest.fixture
def tree(tmp_path):
    for name in ("a/x.csv", "a/.y.csv", "a/deep/z.csv", "b/x.txt", "file.csv"):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(name)
    (tmp_path / "link").symlink_to("a")
    (tmp_path / "dangling").symlink_to("nothing")
    return tmp_path


@pytest.mark.parametrize("question", QUESTIONS)
@pytest.mark.parametrize("name", ["a", "file.csv", "link", "dangling", "absent", "file.csv/below", "null\0"])
def test_a_healthy_disk_gives_the_answers_of_pathlib(tree, question, name):
    assert question(tree / name) == getattr(tree / name, question.__name__)()


@pytest.mark.parametrize("pattern", ["*", "*.csv", "*/*.csv", "a/[!.]*", "*/deep/z.csv", "absent/*"])
def test_a_pattern_matches_what_it_does_for_pathlib(tree, pattern):
    assert matching(tree, pattern) == sorted(tree.glob(pattern))


@pytest.mark.parametrize("pattern", ["*", "*.csv"])
def test_the_descendants_are_those_of_pathlib(tree, pattern):
    assert descendants(tree, pattern) == sorted(tree.rglob(pattern))


def test_an_absent_folder_has_no_content(tmp_path):
    assert matching(tmp_path / "absent") == []
    assert descendants(tmp_path / "absent") == []
    assert paths.read_if_present(tmp_path / "absent") is None


@pytest.mark.parametrize("reader", READERS)
def test_what_cannot_be_examined_is_an_error(tree, reader):
    with unreadable(tree / "a"), pytest.raises(OSError, match="symbolic links"):
        reader(tree / "a" / "deep")


def test_a_subfolder_that_cannot_be_examined_is_not_left_out_of_a_listing(tree):
    with unreadable(tree / "b"), pytest.raises(OSError, match="symbolic links"):
        matching(tree, "*/x.txt")


def test_the_folder_that_only_root_may_enter_on_a_volume_is_not_searched(tmp_path):
    (tmp_path / "lost+found").mkdir()
    (tmp_path / "lost+found" / "fragment").touch()

    assert matching(tmp_path, "*/*") == []
    assert descendants(tmp_path) == []


def test_a_new_volume_is_vacant_until_it_has_anything_else(tmp_path):
    (tmp_path / "lost+found").mkdir()
    assert is_vacant(tmp_path)
    (tmp_path / "log.key").touch()
    assert not is_vacant(tmp_path)


def test_a_file_is_no_vacant_folder(tmp_path):
    (tmp_path / "file").touch()
    assert not is_vacant(tmp_path / "file")
