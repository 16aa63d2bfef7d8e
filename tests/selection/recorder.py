"""A pytest plugin that measures what each test costs. `--record-costs FILE` appends one line of JSON for each test."""

import json
import time
from pathlib import Path

import pytest

SCHEDULER_STATISTICS = "/proc/thread-self/schedstat"


def pytest_addoption(parser):
    parser.addoption("--record-costs", metavar="FILE", type=Path, help="append the cost of each test to this file")


def pytest_configure(config):
    if path := config.option.record_costs:
        try:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.open("a").close()
        except OSError as error:
            raise pytest.UsageError(f"--record-costs cannot write to {path}: {error.strerror}") from error
        config.pluginmanager.register(CostRecorder(path.resolve()))


def active_seconds(monotonic=time.monotonic, open_file=open):
    """Read a clock that stops while this thread waits for a core, so that a busy machine changes the costs less.

    The defaults bind the real functions, which a test may have patched by now.
    """
    with open_file(SCHEDULER_STATISTICS, "rb") as file:
        waited_ns = int(file.read().split()[1])
    return monotonic() - waited_ns / 1e9


class CostRecorder:
    """Keeps shared fixtures apart, because the test that happens to come first or last would otherwise pay for them."""

    def __init__(self, path):
        self._path = path
        self._fixtures = {}  # definition -> the id of its current instance, and the cost of its set-up
        self._teardowns = {}  # instance -> cost, for those that ended during the current test
        self._in_fixtures_s = 0.0
        self._passed = True

    @pytest.hookimpl(wrapper=True)
    def pytest_fixture_setup(self, fixturedef, request):
        if fixturedef.scope == "function":
            return (yield)
        instance = f"{request.node.nodeid}::{fixturedef.argname}[{request.param_index}]"
        started_s = self._own_seconds()

        def begin_teardown():
            nonlocal started_s
            started_s = self._own_seconds()

        def end_teardown():
            self._teardowns[instance] = self._charge_to_fixtures(started_s)

        # Finalizers run in reverse order, so these two enclose the fixture's own.
        request.addfinalizer(end_teardown)
        try:
            return (yield)
        finally:
            self._fixtures[fixturedef] = (instance, self._charge_to_fixtures(started_s))
            request.addfinalizer(begin_teardown)

    def pytest_runtest_logreport(self, report):
        self._passed &= report.passed

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_protocol(self, item):
        self._passed = True
        self._teardowns = {}
        started_s = self._own_seconds()
        result = yield
        definitions = [found for overrides in item._fixtureinfo.name2fixturedefs.values() for found in overrides]
        measurement = {
            "test": item.nodeid,
            "passed": self._passed,
            "seconds": self._own_seconds() - started_s,
            "fixtures": dict(self._fixtures[found] for found in definitions if found in self._fixtures),
            "teardowns": self._teardowns,
        }
        with self._path.open("a", encoding="utf-8") as file:
            file.write(json.dumps(measurement) + "\n")
        return result

    def _charge_to_fixtures(self, started_s):
        cost_s = self._own_seconds() - started_s
        self._in_fixtures_s += cost_s
        return cost_s

    def _own_seconds(self):
        return active_seconds() - self._in_fixtures_s
