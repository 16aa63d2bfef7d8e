"""Signatures are checked once, ahead of execution, and a cached result applies only to the same bytes and key."""

from concurrent.futures import Future, ThreadPoolExecutor, wait
from unittest.mock import Mock

import pytest

from comity._ledger.algorithms import PublicKey
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.store.interface import StoreUnavailable
from comity._nodes.validator.execution import signature_checks
from comity._nodes.validator.execution.signature_checks import (
    CACHE_MAX_STATEMENTS,
    CheckedStatement,
    PublicKeyCache,
    SignatureChecker,
)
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


def test_a_key_is_found_only_in_the_record_of_an_issuer_that_has_it():
    keys = PublicKeyCache(WORLD.node().chain)
    assert keys.find("kz/truck/unknown", KEY.kid) is None
    assert keys.find("cn-gacc/registrar", KEY.kid) is None
    assert keys.find("kz-kgd/registrar", KEY.kid).cose_key == KEY.cose_key


def test_the_cache_of_keys_is_bounded(monkeypatch):
    monkeypatch.setattr(signature_checks, "KEY_CACHE_SIZE", 1)
    keys = PublicKeyCache(WORLD.node().chain)
    for authority, key in WORLD.registrars.items():
        keys.find(f"{authority}/registrar", key.public.kid)
    assert len(keys._keys) == 1


def queued_checks(*processes):
    """Return a checker whose pool never starts its work."""
    return SignatureChecker(lambda *_: KEY, Metrics("kz-kgd-1"), Mock(submit=lambda *_: Future()), processes)


def test_the_cache_of_statements_is_bounded_in_bytes(monkeypatch):
    monkeypatch.setattr(signature_checks, "CACHE_MAX_BYTES", 5)
    made = queued_checks()
    made.expect([b"old", b"new"])
    assert made.known(b"old") is None
    assert made.known(b"new") is not None


def test_the_checker_is_idle_once_its_checks_have_ended():
    made = queued_checks()
    (checked,) = made.expect([b"raw"])
    assert not made.idle()
    checked.future.set_result(None)
    assert made.idle()


def test_a_helper_process_gets_larger_chunks_than_a_thread():
    raws = [bytes([number]) for number in range(signature_checks.CHUNK_STATEMENTS + 1)]
    assert len({each.future for each in queued_checks().expect(raws)}) == 2
    assert len({each.future for each in queued_checks(Mock()).expect(raws)}) == 1


def test_a_check_is_abandoned_only_if_it_ended_without_a_result():
    checked = CheckedStatement(b"raw")
    assert not checked.abandoned
    checked.future = Mock(done=lambda: False)
    assert not checked.abandoned
    checked.future = Future()
    checked.future.cancel()
    assert checked.abandoned
    checked.verified_kid = KEY.kid
    assert not checked.abandoned


@pytest.mark.parametrize(
    ("kid", "is_done", "waits"), [(None, False, True), (b"kid", False, False), (None, True, False)]
)
def test_execution_waits_only_for_a_check_that_is_still_running(kid, is_done, waits):
    checked = CheckedStatement(b"raw")
    checked.wait()
    checked.verified_kid = kid
    checked.future = Mock(done=lambda: is_done)
    checked.wait()
    assert checked.future.result.called == waits


def test_an_unknown_key_does_not_end_the_check_of_a_chunk():
    unknown, garbage = checks(None).expect([WORLD.enrol().raw, b"garbage"])
    wait([garbage.future])
    assert unknown.untrue is None
    assert garbage.malformed is not None


def test_a_cached_refusal_does_not_answer_for_another_key():
    made = checks(WORLD.registrars["cn-gacc"].public)
    statement = WORLD.enrol()
    (checked,) = made.expect([statement.raw])
    wait([checked.future])
    with pytest.raises(Untrue):
        made.check(statement, WORLD.registrars["cn-gacc"].public)
    assert counted(made, "at_execution") == 1
