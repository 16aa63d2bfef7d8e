"""Settings that every test shares."""

import fcntl
import gc
import os
import shutil
import subprocess

import pytest
import structlog
from hypothesis import HealthCheck, Phase, settings

from tests.support import once
from tests.support.ports import own_block
from tests.support.waiting import scaled

MINIMUM_NODE = 20

pytest_plugins = [
    "tests.support.plugins.contained_errors",
    "tests.support.plugins.policy",
    "tests.selection.plugin",
    "tests.selection.recorder",
    "tests.support.plugins.stop_workers",
    "tests.support.plugins.temporary_files",
]

# Shared machines stall for seconds: a deadline per example would test the machine, not the code.
# Examples are seeded, so that a run can be repeated. `make soak` searches with fresh ones.
settings.register_profile(
    "default", max_examples=30, deadline=None, suppress_health_check=[HealthCheck.too_slow], derandomize=True
)
settings.register_profile("soak", parent=settings.get_profile("default"), max_examples=2000, derandomize=False)
# The mutation search needs to know that a test fails, and not its smallest example.
settings.register_profile("mutation", parent=settings.get_profile("default"), phases=[Phase.explicit, Phase.generate])
settings.load_profile(os.environ.get("COMITY_HYPOTHESIS_PROFILE", "default"))


def pytest_addoption(parser):
    """Give pytest's limit for one test a default that scales, which pyproject.toml cannot express."""
    parser.addini("faulthandler_timeout", "seconds after which a test counts as hanging", default=scaled(1200))


@pytest.hookimpl(wrapper=True)
def pytest_collection():
    """Keep the modules and the collected tests out of garbage collection, which took a tenth of a run."""
    gc.disable()
    try:
        return (yield)
    finally:
        gc.freeze()
        gc.set_threshold(10_000)
        gc.enable()


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report(collector):
    """Let one worker compile a file of tests, and the others load its bytecode. They collect at the same time."""
    if not isinstance(collector, pytest.Module):
        return (yield)
    with collector.path.open("rb") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        return (yield)


@pytest.fixture(scope="session", autouse=True)
def own_ports():
    with own_block():
        yield


@pytest.fixture(scope="session", autouse=True)
def run_folder(tmp_path_factory, request):
    """Name the folder that the workers of this run share. Each worker's temporary folder lies in it."""
    own = tmp_path_factory.getbasetemp()
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv(once.VARIABLE, str(own.parent if hasattr(request.config, "workerinput") else own))
        yield


@pytest.fixture(scope="session", autouse=True)
def no_saved_settings(tmp_path_factory):
    """Keep a developer's own contexts, and settings of `comity import`, out of the tests."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("COMITY_CONTEXTS", str(tmp_path_factory.mktemp("contexts")))
        for name in ("CONTEXT", "GATEWAY", "AS", "KEY", "POLICY", "LEDGER", "MAPPINGS"):
            patch.delenv(f"COMITY_{name}", raising=False)
        patch.setenv("COMITY_SETTINGS", "no-such-settings.toml")
        yield


@pytest.fixture(scope="session", autouse=True)
def own_archive_indexes(tmp_path_factory):
    """Keep the indexes of the tests' archives out of a developer's cache."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("COMITY_INDEX", str(tmp_path_factory.mktemp("indexes")))
        yield


@pytest.fixture(autouse=True)
def restore_log_settings():
    """Keep the log level that one test sets from hiding the lines that the next one expects."""
    before = structlog.get_config()
    yield
    structlog.configure(**before)


@pytest.fixture
async def clock():
    """Stop the time of the test's event loop. The test moves it with `clock.advance` or `clock.advance_until`."""
    from tests.support.clock import Clock  # it imports gRPC, which most tests do not need

    with Clock() as clock:
        yield clock


@pytest.fixture(scope="session")
def node() -> str:
    found = shutil.which("node")
    if found is None:
        pytest.skip("node is not installed: the page's modules are not run by themselves")
    version = subprocess.run([found, "--version"], capture_output=True, text=True, check=True).stdout
    if int(version[1:].split(".")[0]) < MINIMUM_NODE:
        pytest.skip(f"node {version.strip()} has no WebCrypto with Ed25519")
    return found
