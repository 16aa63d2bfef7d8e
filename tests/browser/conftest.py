"""Shared browser fixtures: two running authorities, a browser, a signed-in officer, and Node."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Iterator

import pytest

from tests.browser.corridor import Corridor, come_in
from tests.browser.driving import Browser, Page, browsing, chromium

MINIMUM_NODE = 20


@pytest.fixture(scope="package")
def node() -> str:
    found = shutil.which("node")
    if found is None:
        pytest.skip("node is not installed: the page's modules are not run by themselves")
    version = subprocess.run([found, "--version"], capture_output=True, text=True, check=True).stdout
    if int(version[1:].split(".")[0]) < MINIMUM_NODE:
        pytest.skip(f"node {version.strip()} has no WebCrypto with Ed25519")
    return found


@pytest.fixture(scope="package")
def corridor(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Corridor]:
    chromium()
    corridor = Corridor(tmp_path_factory.mktemp("network"))
    yield corridor
    corridor.close()


@pytest.fixture(scope="package")
def browser(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Browser]:
    with browsing(tmp_path_factory.mktemp("browser")) as browser:
        yield browser


@pytest.fixture(scope="package")
def officer(browser: Browser, corridor: Corridor) -> Page:
    return come_in(browser, corridor)
