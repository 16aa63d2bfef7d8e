"""Builds the manual's Go client with the command in its own comment."""

import re
import shutil

import pytest

from tests.support.manual.tutorial import DOCS
from tests.support.releases.installed_typescript import run


def build_go_client(folder):
    if shutil.which("go") is None:
        pytest.skip("go is not installed")
    source = DOCS / "examples/client.go"
    shutil.copy(source, folder)
    run(folder, "sh", "-ec", re.search(r"Build it with `(.*)`", source.read_text())[1])
    return folder / "client"
