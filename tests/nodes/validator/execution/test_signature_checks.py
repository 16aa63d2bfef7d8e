"""Signatures are checked once, ahead of execution, and a cached result applies only to the same bytes and key."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor, wait

import pytest

from comity._ledger.algorithms import PublicKey
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.store.interface import StoreUnavailable
from comity._nodes.validator.execution.signature_checks import CACHE_MAX_STATEMENTS, SignatureChecker
from comity._nodes.validator.metrics import Metrics
from tests.support.harnesses.memory_validators import MemoryValidators

WORLD = MemoryValidators()
KEY = WORLD.registrars["kz-kgd"].public


def checks(key: PublicKey | None = KEY) -> SignatureChecker:
    return SignatureChecker(lambda issuer, kid: key, Metrics("kz-kgd-1"), ThreadPoolExecutor(1))


def counted(made: SignatureChecker, when: str) -> float:
    return float(made._metrics.signature_checks.labels(when)._value.get())


def test_what_was_checked_ahead_is_not_checked_again() -> None:
    made, statement = checks(), WORLD.enrol()
    (checked,) = made.expect([statement.raw])
    checked.wait()
    assert checked.verified_kid == KEY.kid
    made.check(made.statement(statement.raw), KEY)
    assert (counted(made, "ahead"), counted(made, "at_execution")) == (1, 0)
    assert made.expect([statement.raw]) == [checked]


def test_a_forged_signature_is_invalid_ahead_and_at_execution() -> None:
    made, statement = checks(), WORLD.enrol()
    forged = bytearray(statement.raw)
    forged[-1] ^= 1
    (checked,) = made.expect([bytes(forged)])
    checked.wait()
    assert checked.verified_kid is None
    assert checked.untrue is not None or checked.malformed is not None
    if checked.malformed is None:
        with pytest.raises(Untrue):
            made.check(made.statement(bytes(forged)), KEY)


def test_a_key_that_was_not_known_ahead_is_checked_at_execution() -> None:
    made, statement = checks(None), WORLD.enrol()
    (checked,) = made.expect([statement.raw])
    checked.wait()
    assert (checked.verified_kid, checked.untrue) == (None, None)
    made.check(made.statement(statement.raw), KEY)
    assert counted(made, "at_execution") == 1


def test_a_check_under_one_key_says_nothing_about_another() -> None:
    made, statement = checks(), WORLD.enrol()
    made.expect([statement.raw])[0].wait()
    with pytest.raises(Untrue):
        made.check(statement, WORLD.registrars["cn-gacc"].public)


def test_a_malformed_statement_raises_each_time() -> None:
    made = checks()
    made.expect([b"garbage"])[0].wait()
    for _ in range(2):
        with pytest.raises(Malformed):
            made.statement(b"garbage")


def test_an_unexpected_statement_is_still_parsed_and_checked() -> None:
    made, statement = checks(), WORLD.enrol()
    made.check(made.statement(statement.raw), KEY)
    assert counted(made, "at_execution") == 1


def test_a_statement_that_a_failed_thread_left_unchecked_is_checked_when_resubmitted() -> None:
    failing = True

    def find_key(issuer: str, kid: bytes) -> PublicKey | None:
        if failing:
            raise StoreUnavailable("no file descriptor is left")
        return KEY

    made = SignatureChecker(find_key, Metrics("kz-kgd-1"), ThreadPoolExecutor(1))
    # They go through one thread together: the first takes the others along.
    raws = [WORLD.enrol().raw for _ in range(3)]
    wait([checked.future for checked in made.expect(raws) if checked.future is not None])
    failing = False
    again = made.expect(raws)
    for checked in again:
        checked.wait()
    assert [checked.verified_kid for checked in again] == [KEY.kid] * 3
    assert made._known_bytes == sum(map(len, raws))


def test_the_cache_is_bounded() -> None:
    made = checks()
    for start in range(0, CACHE_MAX_STATEMENTS + 5000, 5000):
        made.expect([b"%d" % number for number in range(start, start + 5000)])
    assert len(made) == CACHE_MAX_STATEMENTS
    made.close()
