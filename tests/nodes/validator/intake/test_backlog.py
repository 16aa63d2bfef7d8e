"""Which statements may overtake which on a slow link, and when senders are pushed back."""

import secrets

from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.statement import Statement, sign_statement
from comity._nodes.validator.intake.backlog import Backlog, LinkAdmission

KEY = PrivateKey.generate(EDDSA)


def statement(issuer: str, subject: str, size: int = 0) -> Statement:
    payload = {"text": "x" * size}
    return sign_statement(
        KEY, kind="a.b", iss=issuer, sub=subject, iat_s=1, cti=secrets.token_bytes(16), payload=payload
    )


def backlog_of(*statements: Statement) -> Backlog:
    backlog = Backlog(lambda _: True)
    for each in statements:
        backlog.add(each, may_overtake=True)
    return backlog


def test_with_room_the_order_is_that_of_arrival() -> None:
    arrived = [statement("gate", "m1"), statement("broker", "d1", 25_000), statement("gate", "m2")]
    assert backlog_of(*arrived).take(400, 10**6, 10**6) == arrived


def test_without_room_a_small_statement_overtakes_only_what_it_cannot_depend_on() -> None:
    large, unrelated = statement("broker", "d1", 25_000), statement("gate", "m1")
    dependent = [statement("broker", "d2"), statement("customs", "d1"), statement("officer", "d2")]
    backlog = backlog_of(large, *dependent, unrelated)
    assert backlog.take(400, 10**6, 0) == [unrelated]
    assert backlog.take(400, 10**6, 1) == [large]
    assert backlog.take(400, 10**6, 10_000) == dependent
    later = statement("broker", "d1")
    backlog.add(later, may_overtake=True)
    assert backlog.take(400, 10**6, 0) == [later]


def test_small_statements_also_wait_when_the_link_is_far_behind() -> None:
    assert backlog_of(statement("gate", "m1")).take(400, 10**6, -100_000) == []


def test_too_many_or_overdue_large_statements_are_refused_and_small_ones_are_not() -> None:
    admission = LinkAdmission(patience_s=3)
    raws = [secrets.token_bytes(25_000) for _ in range(41)]
    for raw in raws:
        assert not admission.excess(len(raw), 100_000, 0)
        admission.add(raw, 0)
    assert admission.excess(25_000, 100_000, 0) == 41 * 25_000
    assert not admission.excess(25_000, 1_000_000, 0)
    assert not admission.excess(300, 100_000, 10)
    for raw in raws[:30]:
        admission.remove(raw)
    assert not admission.excess(25_000, 100_000, 2)
    assert admission.excess(25_000, 100_000, 4)
