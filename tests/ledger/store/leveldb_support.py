"""Helpers that `test_leveldb` shares with other tests."""

from __future__ import annotations

from pathlib import Path


def newest_log(directory: Path) -> Path:
    return max(directory.glob("*.log"), key=lambda path: int(path.stem))
