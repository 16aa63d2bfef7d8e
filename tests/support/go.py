"""Builds Go programs that use third-party libraries, or skips the test with a reason if Go is missing."""

import os
import shutil
import subprocess
from pathlib import Path

import pytest

from tests.support.waiting import scaled

BUILD_TIMEOUT_S = scaled(600)


def build(folder: Path, what: str, binary: Path) -> Path:
    """Build the program in a folder, with the modules that its go.sum pins and no others."""
    go = shutil.which("go")
    if go is None:
        pytest.skip(f"go is not installed: {what} cannot be built")

    def run(*arguments: str) -> subprocess.CompletedProcess[str]:
        environment = {**os.environ, "CGO_ENABLED": "0", "GOGC": "400"}  # the compiler collects less often
        return subprocess.run(
            [go, *arguments], cwd=folder, capture_output=True, text=True, timeout=BUILD_TIMEOUT_S, env=environment
        )

    download = run("mod", "download")
    if download.returncode:
        pytest.skip(f"go modules of {what} cannot be had: {download.stderr[-300:]}")
    built = run("build", "-mod=readonly", "-o", str(binary), ".")
    assert built.returncode == 0, built.stderr
    return binary
