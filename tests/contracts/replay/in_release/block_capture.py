"""A pytest plugin that saves the input of every block that a release's own tests execute.

Only inputs are saved. Tests may patch the contracts, so `day_selection` computes the results in a fresh process.
"""

import os
import pickle
from dataclasses import replace
from pathlib import Path

import pytest
from block_runner import UNBOUND_CTI, Input, Statement, Untrue, cbor, content_id, execute
from hypothesis import currently_in_test_context
from new_versions import has_new_version

MAX_BLOCKS_PER_TEST = 2_500
MAX_RECORDS = 400
MAX_STATEMENTS = 60

_records = {}  # (key, value) -> number
_states = {}  # each state once, as the numbers of its records
_blocks = []  # (test, state, time_ms, height, inputs)
_geneses = {}  # encoded genesis -> test
_test, _count = "import", 0
_init, _execute, _genesis_state = execute.BlockExecution.__init__, execute.BlockExecution.execute, execute.genesis_state
_begin = execute.BlockExecution.begin


def _snapshot(state):
    records = getattr(state, "records", state)
    items = list(records.items()) if hasattr(records, "items") else []
    if not 0 < len(items) <= MAX_RECORDS or not has_new_version(records):
        return None
    numbers = tuple([_records.setdefault(item, len(_records)) for item in items])
    return _states.setdefault(numbers, numbers)


def _capture_block(self, state, time_ms, height, **options):
    global _count
    _count += 1
    has_enough = _count > MAX_BLOCKS_PER_TEST and _test != "import"
    if has_enough and not currently_in_test_context():  # Hypothesis would report the skip as a flaky example
        pytest.skip("enough blocks of this test")
    _init(self, state, time_ms, height, **options)
    self.captured = None
    if not has_enough and (snapshot := _snapshot(state)) is not None:
        self.captured = (_test, snapshot, time_ms, height, [])
        _blocks.append(self.captured)


def _capture_begin(self):
    """Forget a block that cannot begin. Its test has damaged the state on purpose, or else fails."""
    try:
        _begin(self)
    except Exception:
        _blocks[:] = [each for each in _blocks if each is not self.captured]
        raise


def _capture_statement(self, statement, check_signature):
    verifies = True

    def check(*arguments):
        nonlocal verifies
        try:
            check_signature(*arguments)
        except Untrue:
            verifies = False
            raise

    outcome = _execute(self, statement, check)
    if self.captured is not None and len(self.captured[-1]) < MAX_STATEMENTS and (payload := _payload(statement)):
        s, age_s = statement, self.captured[2] // 1000 - statement.iat_s
        known_id = None if s.id == content_id(s.kind, s.iss, s.sub, s.iat_s, s.kid, payload) else s.id
        self.captured[-1].append(Input(s.kind, s.iss, s.sub, age_s, s.alg, s.kid, payload, s.cti, known_id, verifies))
    return outcome


def _payload(statement):
    try:
        return cbor.encode(statement.payload)
    except Exception:  # a test's invention that no statement can carry
        return None


def _capture_genesis(genesis):
    state = _genesis_state(genesis)
    _geneses.setdefault(genesis.encode(), _test)
    return state


def _fake_statement(*fields):
    """Replace the serial number of a fake statement by its content, so that tests share their common beginnings."""
    s = Statement(*fields)
    if not (payload := _payload(s)):
        return s
    return replace(s, cti=UNBOUND_CTI, _id=content_id(s.kind, s.iss, s.sub, s.iat_s, s.kid, payload))


def pytest_configure():
    execute.BlockExecution.__init__, execute.BlockExecution.execute = _capture_block, _capture_statement
    execute.BlockExecution.begin = _capture_begin
    execute.genesis_state = _capture_genesis
    from tests.support.contracts import corridor

    corridor.Statement = _fake_statement


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item):
    global _test, _count
    _test, _count = item.nodeid.removeprefix("tests/contracts/")[:160], 0


def pytest_sessionfinish():
    Path(os.environ["COMITY_CAPTURE"]).write_bytes(pickle.dumps((list(_records), _geneses, _blocks)))
