"""Installation advice names this interpreter and where Comity came from, and never sends pip to an index for it."""

import json
import shlex
import sys
from importlib import metadata

import pytest

from comity._ledger.installation import install_command

SOME_WHEEL = ["/path/to/comity-1.2-py3-none-any.whl[a,b]"]


@pytest.mark.parametrize(
    ("origin", "expected"),
    [
        ({"url": "URL", "dir_info": {"editable": True}}, ["-e", "FOLDER[a,b]"]),
        ({"url": "URL", "dir_info": {}}, ["FOLDER[a,b]"]),
        ({"url": "URL/kept.whl"}, ["FOLDER/kept.whl[a,b]"]),
        ({"url": "URL/removed.whl"}, SOME_WHEEL),
        (None, SOME_WHEEL),
        ({"url": "https://files.example/c.whl"}, ["comity[a,b] @ https://files.example/c.whl"]),
        ({"url": "file:///c", "vcs_info": {"vcs": "git", "commit_id": "f0"}}, ["comity[a,b] @ git+file:///c@f0"]),
    ],
)
def test_the_command_names_the_origin_of_the_installation(tmp_path, monkeypatch, origin, expected):
    folder = tmp_path / "an auditor's папка"
    folder.mkdir()
    (folder / "kept.whl").touch()
    (folder / "METADATA").write_text("Name: comity\nVersion: 1.2\n")
    if origin:
        (folder / "direct_url.json").write_text(json.dumps(origin).replace("URL", folder.as_uri()))
    monkeypatch.setattr(metadata, "distribution", lambda _: metadata.PathDistribution(folder))
    arguments = [each.replace("FOLDER", str(folder)) for each in expected]
    assert shlex.split(install_command("a,b")) == [sys.executable, "-m", "pip", "install", *arguments]


def test_a_path_on_windows_begins_with_its_drive_letter(tmp_path, monkeypatch):
    (tmp_path / "C:" / "comity").mkdir(parents=True)
    (tmp_path / "METADATA").write_text("Name: comity\nVersion: 1.2\n")
    (tmp_path / "direct_url.json").write_text(json.dumps({"url": "file:///C:/comity"}))
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(metadata, "distribution", lambda _: metadata.PathDistribution(tmp_path))
    monkeypatch.setattr(sys, "platform", "win32")
    assert shlex.split(install_command("a"))[-1] == "C:/comity[a]"
