"""Extracts a tar archive. Python before 3.11.4 has no extraction filters, and Debian 12 has 3.11.2."""

from __future__ import annotations

import tarfile
from pathlib import Path


def take_out(archive: tarfile.TarFile, to: Path) -> None:
    filters = {"filter": "data"} if hasattr(tarfile, "data_filter") else {}
    archive.extractall(to, **filters)
