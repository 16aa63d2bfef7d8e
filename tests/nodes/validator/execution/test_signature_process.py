"""A helper process gives the same results as checking locally, and its failure loses nothing."""

import io
import marshal
import os
import signal
import sys
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from unittest.mock import Mock

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from comity._ledger.algorithms import PublicKey
from comity._ledger.statement import Statement
from comity._nodes.validator.execution import signature_process as checking_process
from comity._nodes.validator.execution.signature_checks import CheckedStatement, SignatureChecker
from comity._nodes.validator.execution.signature_process import (
    KEY_UNKNOWN,
    MALFORMED,
    MAX_STARTS,
    UNTRUE,
    VERIFIED,
    HelperProcessFailed,
    SignatureCheckProcess,
    check_statement,
    serve_requests,
)
from comity._nodes.validator.metrics import Metrics
from tests.support.harnesses.memory_validators import MemoryValidators
from tests.support.waiting import PATIENCE_S

WORLD = MemoryValidators()
KEY = WORLD.registrars["kz-kgd"].public
OTHER = WORLD.registrars["cn-gacc"].public
GOOD = [WORLD.enrol() for _ in range(3)]


def find_key(issuer: str, kid: bytes) -> PublicKey | None:
    return KEY if kid == KEY.kid else None


def checks(*processes: SignatureCheckProcess, find: checking_process.FindKey = find_key) -> SignatureChecker:
    return SignatureChecker(find, Metrics("kz-kgd-1"), ThreadPoolExecutor(1), processes)


def done(checked: CheckedStatement) -> CheckedStatement:
    """When it has been looked at, however busy the machine: `CheckedStatement.wait` gives up, for whoever would rather
    look.
    """
    if checked.future is not None:
        checked.future.result(PATIENCE_S)
    return checked


def known(checked: CheckedStatement) -> tuple[object, ...]:
    """All that is known of a statement, to be compared."""
    statement = checked.statement
    said = None if statement is None else {name: getattr(statement, name) for name in Statement.__slots__}
    if statement is not None and said is not None:
        said["_id"] = statement.id
    errors = [None if e is None else (type(e), e.code, str(e)) for e in (checked.malformed, checked.untrue)]
    return said, *errors, checked.verified_kid


@pytest.fixture(scope="module")
def process() -> Iterator[SignatureCheckProcess]:
    made = SignatureCheckProcess()
    yield made
    made.close()


def flipped(raw: bytes, bit: int) -> bytes:
    altered = bytearray(raw)
    altered[bit // 8] ^= 1 << bit % 8
    return bytes(altered)


altered = st.builds(
    flipped, st.sampled_from([each.raw for each in GOOD]), st.integers(0, 8 * min(len(e.raw) for e in GOOD) - 1)
)
# The last is signed by somebody whose key nobody finds.
anything = st.sampled_from([each.raw for each in (*GOOD, WORLD.enrol("cn-gacc"))]) | altered | st.binary(max_size=40)


@settings(max_examples=40)
@given(st.lists(anything, max_size=6, unique=True))
def test_the_helper_process_gives_the_same_results_as_local_checks(
    process: SignatureCheckProcess, raws: list[bytes]
) -> None:
    here, there = checks(), checks(process)
    for one, other in zip(here.expect(raws), there.expect(raws), strict=True):
        assert known(done(one)) == known(done(other))
    assert process.pid is not None or not raws
    here.close()


@pytest.mark.parametrize(
    ("raw", "keys", "expected"),
    [
        (GOOD[0].raw, {KEY.kid: KEY}, VERIFIED),
        (GOOD[0].raw, {}, KEY_UNKNOWN),
        (GOOD[0].raw, {OTHER.kid: OTHER}, KEY_UNKNOWN),
        (flipped(GOOD[0].raw, 8 * len(GOOD[0].raw) - 9), {KEY.kid: KEY}, UNTRUE),
        # A key under a name that is not its own: nothing is verified under it.
        (GOOD[0].raw, {KEY.kid: OTHER}, UNTRUE),
        (b"garbage", {KEY.kid: KEY}, MALFORMED),
    ],
    ids=["good", "no key", "another key", "forged", "key under a false name", "no statement"],
)
def test_the_result_for_each_kind_of_statement(raw: bytes, keys: dict[bytes, PublicKey], expected: int) -> None:
    assert check_statement(raw, keys)[0] == expected


def frame(value: Any) -> bytes:
    data = marshal.dumps(value, 2)
    return len(data).to_bytes(4, "big") + data


def answers_to(*requests: tuple[Sequence[bytes], Sequence[bytes]]) -> list[list[int]]:
    output = io.BytesIO()
    serve_requests(io.BytesIO(b"".join(frame((list(raws), list(keys))) for raws, keys in requests)), output)
    data, found = output.getvalue(), []
    while data:
        end = 4 + int.from_bytes(data[:4], "big")
        found.append([answer[0] for answer in marshal.loads(data[4:end])])
        data = data[end:]
    return found


def test_a_key_is_sent_once_and_identified_by_its_real_thumbprint() -> None:
    raw = GOOD[0].raw
    assert answers_to(([raw], []), ([raw], [OTHER.cose_key]), ([raw], [KEY.cose_key]), ([raw, b""], [])) == [
        [KEY_UNKNOWN],
        [KEY_UNKNOWN],
        [VERIFIED],
        [VERIFIED, MALFORMED],
    ]


def test_keys_beyond_the_cache_size_are_sent_again(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(checking_process, "MAX_KEYS", 1)
    raw = GOOD[0].raw
    assert answers_to(([raw], [KEY.cose_key]), ([], [OTHER.cose_key]), ([raw], [])) == [[VERIFIED], [], [KEY_UNKNOWN]]


def test_a_killed_helper_is_replaced_and_its_chunk_is_checked_locally() -> None:
    process = SignatureCheckProcess()
    made = checks(process)
    for number in range(MAX_STARTS):
        (checked,) = made.expect([WORLD.enrol().raw])
        done(checked)
        assert checked.verified_kid == KEY.kid
        pid = process.pid
        assert pid is not None
        os.kill(pid, signal.SIGKILL)
        (checked,) = made.expect([WORLD.enrol().raw])
        done(checked)
        assert checked.verified_kid == KEY.kid, f"after {number + 1} deaths"
    # It was started as often as it may be: from now on this process checks.
    assert process.check([GOOD[0].raw], find_key) is None
    (checked,) = made.expect([WORLD.enrol().raw])
    done(checked)
    assert (checked.verified_kid, process.pid) == (KEY.kid, None)
    made.close()


REPLY = "import sys, marshal; d = marshal.dumps({}, 2); sys.stdout.buffer.write(len(d).to_bytes(4, 'big') + d)"


@pytest.mark.parametrize(
    "program",
    [
        "pass",
        REPLY.format("[]"),
        REPLY.format("[()]"),
        REPLY.format("7"),
        REPLY.format("[(2, 3, 4)]"),
        "print('not a frame')",
        "import sys; sys.stdout.buffer.write(bytes(4))",
        "import sys; sys.stdout.buffer.write(b'\\xff' * 5)",
        "import time; time.sleep(60)",
    ],
    ids=["ends", "too few", "empty", "no list", "wrong fields", "text", "nothing in it", "too long", "silent"],
)
def test_a_misbehaving_helper_is_killed_and_its_results_are_discarded(
    program: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    if "sleep" in program:
        monkeypatch.setattr(checking_process, "FIRST_ANSWER_TIMEOUT_S", 0.05)
    process = SignatureCheckProcess((sys.executable, "-S", "-c", program))
    made = checks(process)
    (checked,) = made.expect([GOOD[0].raw])
    done(checked)
    assert (checked.verified_kid, process.pid) == (KEY.kid, None)
    made.close()


def test_the_helper_exits_when_its_input_ends(process: SignatureCheckProcess) -> None:
    process.check([GOOD[0].raw], find_key)
    other = process._process
    assert other is not None
    assert other.stdin is not None
    other.stdin.close()
    assert other.wait(timeout=PATIENCE_S) == 0


def test_a_stopped_helper_is_not_restarted() -> None:
    process = SignatureCheckProcess()
    made = checks(process)
    (checked,) = made.expect([GOOD[0].raw])
    done(checked)
    other = process._process
    assert other is not None
    made.close()
    assert other.poll() is not None
    assert process.check([GOOD[0].raw], find_key) is None
    assert process.pid is None


@pytest.fixture
def read_frame(monkeypatch):
    """Answer a helper's requests in this process, and return the function that reads the answers."""
    requests = []

    def answer(*_):
        output = io.BytesIO()
        serve_requests(io.BytesIO(requests.pop()), output)
        return output.getvalue()[4:]

    child = Mock(pid=7, stdin=Mock(write=requests.append))
    monkeypatch.setattr(checking_process, "subprocess", Mock(Popen=Mock(return_value=child)))
    monkeypatch.setattr(checking_process, "_read_frame", Mock(side_effect=answer))
    return checking_process._read_frame


def test_only_what_the_helper_has_verified_counts_as_verified(read_frame):
    raws = [GOOD[0].raw, flipped(GOOD[0].raw, 8 * len(GOOD[0].raw) - 99), WORLD.enrol("cn-gacc").raw, b"garbage"]
    process = SignatureCheckProcess()
    good, forged, unknown, garbage = map(done, checks(process).expect(raws))
    assert process.pid == 7
    assert good.verified_kid == KEY.kid
    assert forged.verified_kid is None
    assert forged.untrue is not None
    assert unknown.verified_kid is None
    assert garbage.malformed is not None


def test_a_key_is_looked_up_once_for_a_chunk(read_frame):
    find = Mock(wraps=find_key)
    SignatureCheckProcess().check([each.raw for each in GOOD], find)
    find.assert_called_once()


def test_only_the_first_answer_may_take_as_long_as_a_start(read_frame):
    SignatureCheckProcess().check([GOOD[0].raw], find_key)
    timeouts_s = [each.args[1] for each in read_frame.call_args_list]
    assert timeouts_s == [checking_process.FIRST_ANSWER_TIMEOUT_S, checking_process.ANSWER_TIMEOUT_S]


def test_the_last_permitted_helper_goes_on_working(read_frame, monkeypatch):
    monkeypatch.setattr(checking_process, "MAX_STARTS", 1)
    process = SignatureCheckProcess()
    process.check([], find_key)
    assert process.check([], find_key) == []


def test_a_helper_that_is_stopped_during_a_check_is_not_restarted(read_frame):
    process = SignatureCheckProcess()

    def stop_and_find(*_):
        process.stop()
        return KEY

    assert process.check([GOOD[0].raw], stop_and_find) is None


def test_a_helper_whose_answer_is_no_list_is_closed_with_its_pipes(read_frame):
    read_frame.side_effect = [marshal.dumps(())]
    assert SignatureCheckProcess().check([], find_key) is None
    checking_process.subprocess.Popen.return_value.stdout.close.assert_called_once()


@pytest.mark.parametrize(("timeout_s", "reason"), [(-1, "no answer within"), (PATIENCE_S, "too long")])
def test_an_answer_is_limited_in_time_and_size(tmp_path, timeout_s, reason):
    (tmp_path / "answer").write_bytes(b"\xff" * 5)
    with (tmp_path / "answer").open("rb") as answer, pytest.raises(HelperProcessFailed, match=reason):
        checking_process._read_frame(answer.fileno(), timeout_s)
