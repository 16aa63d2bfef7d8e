"""Statements on which a released contract version raises an error. Each must stay rejected under that version."""

import pytest

from comity._contracts import execute
from comity._contracts.escort.record import movement_key
from comity._contracts.execute import BlockExecution
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.queries.trial import predict
from comity._ledger.errors import Malformed, Misuse
from tests.contracts.replay import corpus, known_failures
from tests.support.contracts import corridor as c
from tests.support.contracts import mistyped_lot as lot
from tests.support.harnesses.memory_post import KZ_SYSTEM
from tests.support.plugins.contained_errors import PlantedError, expected


@pytest.fixture
def at_the_far_gate():
    return lot.post_after(*lot.released(lot.SERIAL_NUMBER), *lot.TO_THE_FAR_GATE)


def test_the_truck_of_a_mistyped_lot_is_rejected_and_finishes_after_a_correction(at_the_far_gate):
    post = at_the_far_gate
    before = dict(post.state.records)
    with expected(Misuse):
        assert post.send(*lot.ACCEPT) is Outcome.EXECUTION_FAILED
    assert post.state.records == before
    for step in (*lot.CORRECTION, lot.ACCEPT, *lot.TO_THE_END):
        post.must(*step)
    assert post.movement(lot.MRN).state == "discharged"


def test_a_mistyped_amendment_after_the_crossing_is_rejected():
    request, acceptance = lot.MISTYPED_AMENDMENT
    post = lot.post_after(*lot.released("30000"), *lot.TO_THE_FAR_GATE, lot.ACCEPT, request)
    with expected(Misuse):
        assert post.send(*acceptance) is Outcome.EXECUTION_FAILED
    post.must("declaration.refuse_amendment", KZ_SYSTEM, lot.UCR, {"reason": "a serial number was typed"})


def test_a_dry_run_predicts_the_rejection(at_the_far_gate):
    post = at_the_far_gate
    statement = c.fake_statement(*lot.ACCEPT, post.now_ms // 1000)
    with expected(Misuse):
        (prediction,) = predict(post.state, post.now_ms, post.height, [statement])
    assert (prediction.outcome, prediction.failure.name) == (Outcome.EXECUTION_FAILED, "Misuse")


def test_an_audit_skips_nothing(at_the_far_gate):
    post = at_the_far_gate
    audit = BlockExecution(post.state, post.now_ms, post.height)
    audit.execute(c.fake_statement(*lot.ACCEPT, post.now_ms // 1000), c.CHECK)
    with expected(Misuse), pytest.raises(Misuse):
        _ = audit.changes


def test_an_audit_skips_no_statement_whose_subject_cannot_be_checked(at_the_far_gate, monkeypatch):
    def check_subject(*_):
        raise PlantedError

    monkeypatch.setattr(execute, "_check_subject", check_subject)
    post = at_the_far_gate
    audit = BlockExecution(post.state, post.now_ms, post.height)
    with pytest.raises(PlantedError):
        audit.execute(c.fake_statement(*lot.ACCEPT, post.now_ms // 1000), c.CHECK)


def test_a_damaged_record_is_never_blamed_on_the_statement_that_reads_it(at_the_far_gate):
    post = at_the_far_gate
    post.state.records[movement_key(lot.MRN)] = b"damaged"
    block = BlockExecution(post.state, post.now_ms, post.height, each_fits=True)
    with expected(Malformed), pytest.raises(Malformed):
        block.execute(c.fake_statement(*lot.ACCEPT, post.now_ms // 1000), c.CHECK)


def test_the_replay_corpus_pins_each_of_them():
    steps, _ = corpus.load(known_failures.NAME)
    blocks = [content for _, _, content in steps if isinstance(content, list)]
    failed = [inputs[0][0] for _, _, inputs, result in blocks if result[0] == [Outcome.EXECUTION_FAILED]]
    assert failed == ["escort.accept", "declaration.accept_amendment"]
