"""Finds the newest write-ahead log of a LevelDB store."""

from __future__ import annotations

from pathlib import Path


def newest_log(directory: Path) -> Path:
    return max(directory.glob("*.log"), key=lambda path: int(path.stem))
