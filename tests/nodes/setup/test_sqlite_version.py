"""The doctor knows which SQLite is too old."""

import sqlite3

import pytest

from comity._nodes.setup.doctor.machine import check_sqlite


@pytest.mark.parametrize(("version", "verdict"), [((3, 26, 0), "failed"), ((3, 32, 3), "failed"), ((3, 33, 0), "ok")])
def test_an_old_sqlite_fails(monkeypatch, version, verdict):
    monkeypatch.setattr(sqlite3, "sqlite_version_info", version)
    assert check_sqlite().verdict == verdict
