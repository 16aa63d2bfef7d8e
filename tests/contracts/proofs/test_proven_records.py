"""Which records a file proves, and what a status proof says of each kind of record."""

from dataclasses import replace

import pytest

from comity._contracts.kernel.notes import MAX_NOTES_KEPT
from comity._contracts.proofs.assessment.proofs import assess_statement
from comity._contracts.proofs.assessment.result import Current
from comity._contracts.proofs.freshness.check import NO_TREE
from comity._contracts.proofs.freshness.records import proven_records
from comity._contracts.proofs.journey.file import encode_journey
from comity._contracts.proofs.journey.legs import FAILS, by_ledger, check_leg
from comity._contracts.proofs.sibling_statement import sibling_statement
from comity._contracts.registry.record import decode_participant
from comity._ledger.errors import Untrue
from comity._ledger.tlog.receipt import format_transparent
from comity.verify import Context, verify_file
from tests.support.contracts import corridor as c
from tests.support.harnesses.chained_post import ChainedPost
from tests.support.harnesses.memory_post import CN, GATE
from tests.support.ledger import corridor
from tests.support.proofs.certificate import parts_of
from tests.support.proofs.forgery import ending_earlier
from tests.support.proofs.freshness import Showing
from tests.support.proofs.proving import AT_S, MOVEMENT, POLICY, SIGNERS, Proven, started
from tests.support.proofs.replay import INVALIDATE, statements_of

CONTEXT = Context(POLICY, AT_S)
TERMINAL = f"registry/{GATE}"


@pytest.fixture(scope="module")
def crossing():
    post = ChainedPost(6)
    goods = [{"hs": hs, "description": "goods", "mass_g": 30_000_000} for hs in ("100199", "120600")]
    ucr = post.declare(60, goods=goods)
    load = {"shares": [{"ucr": ucr, "hs": "120600", "mass_g": 30_000_000}]}
    parts = parts_of(post.book, post.trip(ucr, "discharged", load=load))
    return post.book, parts, replace(CONTEXT, sources=(Showing(post.book),))


def test_a_certificate_without_its_record_proves_none(genuine):
    assert proven_records(genuine["replayed"].without_record().encode()).values == {}


def test_records_are_proven_only_by_the_block_that_closes_the_log(genuine):
    parts = genuine["recorded"]
    ending_with_a_statement = parts.but(log=parts.log[:-2], shown=parts.shown - {parts.last - 1, parts.last})
    for forged in (ending_earlier(parts), ending_with_a_statement):
        with pytest.raises(Untrue):
            proven_records(forged.encode())


def test_a_holder_cannot_watch_a_participant_by_adding_its_record(crossing):
    book, parts, _ = crossing
    added = (TERMINAL, book.chain.state.get(TERMINAL), book.chain.state.prove(TERMINAL).encode())
    assert list(proven_records(parts.but(states=(added,)).encode()).values) == [f"escort/{parts.mrn}"]


def test_a_journey_is_compared_leg_by_leg(crossing):
    _, parts, context = crossing
    found = verify_file(encode_journey([parts.encode()]), "", context)
    assert found.holds
    assert found.assessment.current is Current.YES
    assert NO_TREE not in found.not_checked


def test_a_leg_of_another_history_fails(crossing):
    _, parts, context = crossing
    forked = parts.with_block(parts.last, proposer="cn-gacc-1")
    assert check_leg(forked.encode(), by_ledger([POLICY]), context).verdict == FAILS


def test_the_overview_has_only_the_items_aboard(crossing):
    [overview] = verify_file(crossing[1].encode(), "", CONTEXT).assessment.crossings
    assert overview.goods[0].items == ("goods (HS 120600)",)


def status(key, value, signers=SIGNERS):
    return verify_file(Proven({key: value}, signers).status(key).encode(), "", CONTEXT)


@pytest.mark.parametrize(("key", "not_shown"), [(MOVEMENT, "documents"), (f"declaration/{c.UCR}", "movements")])
def test_a_status_proof_names_the_related_records_that_it_does_not_show(key, not_shown):
    found = status(key, started().state.get(key))
    assert not_shown in [each.value for each in found.assessment.remarks]
    assert set(found.facts["cosigned_at_s"]) == set(SIGNERS)


def test_a_participant_without_a_key_is_not_in_order():
    record = replace(decode_participant(started().state.get(TERMINAL)), keys=())
    assert [each.value for each in status(TERMINAL, record.encode()).assessment.remarks] == ["no_key"]


def test_a_record_is_not_read_before_it_is_proven():
    assert not status(MOVEMENT, b"\xff", SIGNERS[:1]).holds
    assert status(MOVEMENT, started().state.get(MOVEMENT), SIGNERS[:1]).facts["record"] is None


def test_a_proof_of_absence_does_not_speak_of_a_record():
    found = verify_file(started().status(f"escort/{c.make_mrn(9)}").encode(), "", CONTEXT)
    assert "has no record" in found.checks[-1].detail


def test_a_key_with_a_letter_that_only_looks_latin_is_refused():
    assert not status("\N{CYRILLIC SMALL LETTER IE}scort/1", b"\x01").holds


def test_the_proof_of_an_adverse_decision_says_so():
    [statement] = statements_of([INVALIDATE])
    assert "invalidated" in [each.value for each in assess_statement(statement, {}).remarks]


def test_a_strangers_receipt_is_counted_and_gives_neither_the_tree_nor_the_log():
    receipts = [started().receipt(name) for name in SIGNERS]
    stranger = replace(receipts[0], signer="a-stranger", kid=bytes(32), origin="example.org/other")
    found = verify_file(format_transparent(corridor.STATEMENT.raw, [stranger, *receipts]), "", CONTEXT)
    assert found.tree == started().checkpoint
    assert f"{corridor.ORIGIN}; 1 of unknown keys" in found.checks[2].detail


def test_a_statement_in_the_context_is_ignored_by_a_file_that_needs_none():
    assert verify_file(started().status(MOVEMENT).encode(), "", replace(CONTEXT, statement=corridor.STATEMENT)).holds


@pytest.mark.parametrize(
    ("files", "expected"),
    [("a.receipt a.COSE", "a.COSE"), ("a.receipt a.txt", "a.cose"), ("a.COSE", "a.cose"), ("a.cose a.COSE", "a.cose")],
)
def test_the_statement_beside_a_proof_is_found_in_any_case(tmp_path, files, expected):
    paths = [tmp_path / name for name in files.split()]
    for path in paths:
        path.touch()
    assert sibling_statement(paths[0]).name == expected


def test_a_record_that_has_dropped_old_notes_can_still_be_current():
    post = ChainedPost(6)
    mrn = post.trip(post.declare(), "planned")
    note = {"kind": "laboratory", "note": "sample"}
    post.book.block([post.book.sign("declaration.note", CN, c.UCR, note) for _ in range(MAX_NOTES_KEPT)])
    raw = parts_of(post.book, mrn).encode()
    assessment = verify_file(raw, "", replace(CONTEXT, sources=(Showing(post.book),))).assessment
    assert ("not_shown", "entries") in [(each.topic, each.value) for each in assessment.remarks]
    assert assessment.current is Current.YES


def test_a_movement_that_has_dropped_harmless_notes_has_a_complete_and_current_certificate():
    post = ChainedPost(10)
    mrn = post.trip(post.declare(), "discharged")
    for _ in range(MAX_NOTES_KEPT + 2):
        post.do("note", GATE, mrn, {"kind": "remark"})
    raw = parts_of(post.book, mrn).encode()
    assessment = verify_file(raw, "", replace(CONTEXT, sources=(Showing(post.book),))).assessment
    assert "not_shown" not in [each.topic for each in assessment.remarks]
    assert assessment.current is Current.YES
