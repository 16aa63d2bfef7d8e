"""Shared browser fixtures: two running authorities, a browser, and computers."""

from collections.abc import Callable, Iterator
from typing import Any

import pytest
from playwright.sync_api import Browser, Page

from tests.support.browser.console import Computers, browsing, chromium, page_without_gateway, without_gateway
from tests.support.browser.local_console import LocalConsole, local_console
from tests.support.harnesses.demo_network import RunningDemo


@pytest.fixture(scope="module")
def corridor(tmp_path_factory: pytest.TempPathFactory) -> Iterator[RunningDemo]:
    # Each sign-in preloads the records that earlier tests left in the queue, which soon costs more than a new network.
    chromium()
    corridor = RunningDemo(tmp_path_factory.mktemp("network"))
    yield corridor
    corridor.close()


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    # Playwright runs an event loop in this thread, so it must end before another module's asynchronous tests start.
    with browsing() as browser:
        yield browser


@pytest.fixture
def computers(browser: Browser) -> Iterator[Computers]:
    """Fails the test if a page had a script error, broke its security policy or called another host."""
    computers = Computers(browser)
    yield computers
    computers.close()
    assert computers.problems == []


@pytest.fixture
def offline(computers: Computers) -> Page:
    """A page that has the console's modules, and no gateway."""
    return page_without_gateway(computers)


@pytest.fixture(scope="module")
def call(browser: Browser) -> Iterator[Callable[..., list[Any]]]:
    """Calls functions of the console's modules, on a page that has no gateway."""
    computers = Computers(browser)
    yield without_gateway(computers)
    computers.close()


@pytest.fixture
def console() -> Iterator[LocalConsole]:
    """Kazakhstan's console over a ledger in memory."""
    with local_console() as console:
        yield console
