"""A watched folder gives up only complete files, and loses none."""

import errno
import os
import time
from contextlib import closing
from pathlib import Path
from types import SimpleNamespace

import pytest

from comity._api.connect.config import Folder
from comity._api.connect.dead_letters import DeadLetters, plain_file_name
from comity._api.connect.inputs.documents import is_incomplete
from comity._api.connect.inputs.inbox import Inbox
from comity._api.connect.status import read_status
from comity._api.connect.store import Store
from comity._api.connect.transports import folder_reader
from comity._api.connect.transports.folder_reader import FolderReader
from comity._api.documents.formats.interface import MAX_FILE_BYTES

XML = '<?xml version="1.0" encoding="{}"?>\n<DEC_RESULT><NOTE>放行</NOTE></DEC_RESULT>'
JSON = '{"kind": "declaration.release", "payload": {"note": "放行"}}'
MESSAGES = [
    *(XML.format(encoding).encode(encoding) for encoding in ("utf-8", "utf-16", "gb18030")),
    *(JSON.encode(encoding) for encoding in ("utf-8", "utf-8-sig")),
]


class Watched:
    def __init__(self, tmp_path):
        self.path, self.dead = tmp_path / "in", tmp_path / "dead"
        self.path.mkdir()
        self.now_s, self.taken, self.left = 0.0, [], []
        self.restart(lambda *message: self.taken.append(message))

    def restart(self, accept):
        def report(files):
            self.left = files

        folder, dead = Folder(self.path), DeadLetters(self.dead)
        self.reader = FolderReader("system", folder, accept, dead, lambda: self.now_s, report)

    def after(self, seconds):
        self.reader.step()
        self.now_s += seconds
        self.reader.step()
        return self.taken


@pytest.fixture
def watched(tmp_path):
    return Watched(tmp_path)


@pytest.mark.parametrize("message", MESSAGES)
def test_every_beginning_of_a_message_is_incomplete(message):
    assert [size for size in range(len(message) + 1) if not is_incomplete(message[:size])] == [len(message)]


def test_a_file_that_pauses_half_way_is_taken_when_it_is_whole(watched):
    path = watched.path / "receipt.xml"
    path.write_bytes(MESSAGES[0][:50])
    assert watched.after(300) == []
    assert not watched.reader.is_settling
    path.write_bytes(MESSAGES[0])
    assert watched.after(0.5) == []
    assert watched.after(0.6) == [("receipt.xml", MESSAGES[0])]
    assert list(watched.path.iterdir()) == []


def test_a_file_that_is_never_finished_is_taken_in_the_end(watched, caplog):
    caplog.set_level("INFO")
    (watched.path / "cut.xml").write_bytes(MESSAGES[0][:50])
    assert watched.after(2) == []
    assert "cut.xml is unfinished or malformed" in caplog.text
    assert watched.after(601) == [("cut.xml", MESSAGES[0][:50])]


def test_temporary_names_links_and_folders_are_left_alone(watched, tmp_path):
    (tmp_path / "elsewhere").write_bytes(MESSAGES[0])
    for name in (".hidden.xml", "a.xml.part", "b.TMP", "~$c.xml", "d.xml.reason.json"):
        (watched.path / name).write_bytes(MESSAGES[0])
    (watched.path / "link.xml").symlink_to(tmp_path / "elsewhere")
    (watched.path / "folder.xml").mkdir()
    os.mkfifo(watched.path / "pipe.xml")
    assert watched.after(1000) == []
    assert len(list(watched.path.iterdir())) == 8
    assert {(each.name, each.since_s) for each in watched.left} == {
        (name, None) for name in ("link.xml", "folder.xml", "pipe.xml")
    }


@pytest.mark.parametrize("operation", ["rename", "unlink"])
def test_a_file_that_cannot_be_taken_is_named_once_and_stops_no_other(watched, monkeypatch, caplog, operation):
    original = getattr(Path, operation)

    def refusing(path, *arguments):
        if path.name.endswith("a.xml"):
            raise OSError(errno.EBUSY, "Device or resource busy")
        return original(path, *arguments)

    for name in ("a.xml", "b.xml", "c.xml"):
        (watched.path / name).write_bytes(MESSAGES[0])
    with monkeypatch.context() as patched:
        patched.setattr(Path, operation, refusing)
        assert {"b.xml", "c.xml"} <= {name for name, _ in watched.after(2)}
        for _ in range(3):
            watched.after(60)
        assert not watched.reader.is_settling
        assert not watched.reader.step()
    assert caplog.text.count("a.xml cannot be taken: Device or resource busy") == len(watched.left) == 1
    assert "a.xml" in dict(watched.after(60))
    assert (watched.left, list(watched.path.iterdir())) == ([], [])


def test_a_malformed_file_counts_as_waiting_and_its_time_runs_through_restarts(watched, monkeypatch, tmp_path):
    (watched.path / "comma.json").write_bytes(b'{"code": "R",}')
    os.utime(watched.path / "comma.json", (0, 0))  # as a copy that keeps its original's time
    assert watched.after(2) == []
    with closing(Store(tmp_path / "data", durable=False)) as store:
        Inbox(store).note_left_files("system", watched.left)
        inputs = [SimpleNamespace(name="system")]
        config = SimpleNamespace(tables=None, routine=None, outputs=(), inputs=inputs, dead_letters=watched.dead)
        (status,) = read_status(config, store)["channels"]
    assert (status["waiting"], status["held_up"][0]["what"]) == (1, "comma.json")
    monkeypatch.setattr(folder_reader, "time", SimpleNamespace(time=lambda: time.time() + 601))
    watched.restart(lambda *message: watched.taken.append(message))
    assert watched.after(2) == [("comma.json", b'{"code": "R",}')]


def test_a_file_survives_a_failure_to_store_it_and_a_new_file_of_its_name(watched):
    def fail(*_):
        raise OSError("the disk is full")

    name = os.fsdecode("回执".encode("gbk") + b"x" * 240 + b".xml")
    (watched.path / name).write_bytes(MESSAGES[0])
    watched.restart(fail)
    with pytest.raises(OSError, match="full"):
        watched.after(2)
    (watched.path / name).write_bytes(MESSAGES[3])
    watched.restart(lambda *message: watched.taken.append(message))
    assert [body for _, body in watched.after(2)] == [MESSAGES[0], MESSAGES[3]]


def test_a_file_that_is_too_large_is_moved_to_the_dead_letters(watched):
    with (watched.path / "huge.xml").open("wb") as file:
        file.truncate(MAX_FILE_BYTES + 1)
    assert watched.after(2) == []
    assert "too large" in next((watched.dead / "system").glob("*huge.xml.reason.json")).read_text()
    assert DeadLetters(watched.dead).count("system") == 1


@pytest.mark.parametrize("name", ["../../etc/passwd", "..", "", "-rf", "a\nb\x00", "回执" * 200])
def test_a_senders_name_stays_one_short_visible_file(name):
    plain = plain_file_name(name)
    assert plain.isprintable()
    assert "/" not in plain
    assert plain[0] not in ".-"
    assert len(plain.encode()) <= 160
