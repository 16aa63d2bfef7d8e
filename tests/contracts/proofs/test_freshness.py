"""Comparing a file with its ledger: a source can prove a change or a fork, and can prove nothing false."""

from dataclasses import replace

import pytest

from comity._contracts.proofs.certificate import parse_certificate
from comity._contracts.proofs.freshness.check import AFTERWARDS, NO_TREE
from comity._contracts.proofs.freshness.records import proven_records
from comity._ledger.evidence.bundle import Claim
from comity._ledger.tlog.checkpoint import checkpoint_body, log_signature
from comity._ledger.tlog.cosignature import cosign
from comity._ledger.tlog.note import Note, format_note
from comity.verify import Context, SourceUnavailable, verify_file
from tests.support.contracts import corridor as c
from tests.support.contracts.documents import requirement
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.chained_post import ChainedPost, found_without_rows
from tests.support.harnesses.memory_post import CN_REGISTRAR, KZ_REGISTRAR, MACHINES
from tests.support.harnesses.signed_chain import POLICY
from tests.support.ledger.bundles import BUNDLES, WORLD
from tests.support.ledger.periods import Periods, three_periods
from tests.support.proofs.certificate import parts_of
from tests.support.proofs.freshness import Showing, false_answers, fork, later_day


def compared(file, *sources):
    return verify_file(file, "", Context(POLICY, 0, sources=sources))


@pytest.mark.parametrize(
    ("name", "current", "changed"),
    [
        ("unchanged", "yes", None),
        ("unchanged, status", "yes", None),
        ("unchanged, cut", "not_shown", None),
        ("ruled, status", "no", "escort/{mrn}"),
        ("ruled, cut", "no", "escort/{mrn}"),
        ("ruled", "no", "escort/{mrn}"),
        ("withdrawn", "no", "declaration/{ucr}"),
        ("withdrawn, cut", "not_shown", None),
        ("inspected", "no", "documents/for/movement/{mrn}"),
    ],
)
def test_a_file_is_current_only_if_it_has_all_its_records_and_none_has_changed(name, current, changed):
    day, truck = later_day(), name.partition(",")[0]
    found = compared(day.files[name], Showing(day.book))
    (comparison,) = found.assessment.comparisons
    assert (found.holds, found.checks[-1].name, found.assessment.current) == (True, "history", current)
    assert comparison.as_of_ms == day.book.time_ms
    assert changed is None or changed.format(mrn=day.mrns[truck], ucr=day.ucrs[truck]) in comparison.changed
    assert AFTERWARDS in found.not_checked


def test_leaving_out_any_one_record_never_gives_yes():
    day = later_day()
    whole = parse_certificate(day.files["unchanged"])
    assert len(whole.states) >= 3
    for state in whole.states:
        found = compared(
            replace(whole, states=tuple(each for each in whole.states if each != state)).encode(), Showing(day.book)
        )
        assert found.assessment.current in ("not_shown", "unknown"), state[0]


def test_no_false_answer_is_accepted():
    day = later_day()
    for answer in false_answers().values():
        with pytest.raises(SourceUnavailable, match="there: its answer is not proven"):
            compared(day.files["ruled"], Showing(day.book, freshness_proof=lambda *_, answer=answer: answer))


def test_a_replayed_answer_shows_its_own_time():
    day = later_day()
    found = compared(day.files["ruled"], Showing(day.book, freshness_proof=lambda *_: day.old_answer))
    assert (found.assessment.current, found.assessment.comparisons[0].as_of_ms) == ("yes", day.old_ms)
    assert day.old_ms < day.book.time_ms


def test_a_file_of_a_fork_fails_and_is_not_presented():
    source = Showing(later_day().book)
    assert verify_file(fork()[1], "", Context(POLICY, 0)).holds
    found = compared(fork()[1], source)
    assert (found.holds, found.checks[-1].name, found.assessment.authentic) == (False, "history", False)
    assert (found.summary, source.presented) == ("", [])


def test_wrong_tiles_do_not_make_a_true_file_fail():
    day = later_day()
    with pytest.raises(SourceUnavailable, match="not proven"):
        compared(day.files["unchanged"], Showing(day.book, tile=lambda path: day.book.chain.tile(path)[::-1]))


def test_a_source_that_is_old_foreign_or_unsigned_is_an_error_and_is_shown_nothing():
    day = later_day()
    earlier_note = parse_certificate(day.files["ruled"]).checkpoint_note
    for message, sources in {
        "is older than the file": [Showing(day.book, earlier_note)],
        "quorum_not_met": [Showing(day.book, day.book.note("kz-kgd-1"))],
        "there has comity.example/other": [Showing(day.book, origin="comity.example/other")],
        "exactly one source": [Showing(day.book), Showing(day.book)],
    }.items():
        with pytest.raises(SourceUnavailable, match=message):
            compared(day.book.status_proof(f"escort/{day.mrns['ruled']}"), *sources)
        assert sources[0].presented == []


def test_an_older_checkpoint_is_used_if_the_policy_needs_its_further_signatures():
    day = later_day()
    source = Showing(day.book, checkpoints=lambda: iter([day.book.note("kz-kgd-1"), day.book.note()]))
    assert compared(day.files["unchanged"], source).assessment.current == "yes"


def test_every_kind_of_every_period_is_compared_and_only_one_with_records_is_current():
    ledger, periods = three_periods()
    source = Showing(ledger.book, ledger.note())
    for number, period in enumerate(periods):
        for each in period.documents:
            context = Context(ledger.trust().encode(), each.at_s, each.statement, sources=(source,))
            found = verify_file(each.file, each.name, context)
            assert found.holds, (number, each.name)
            assert found.assessment.current == ("yes" if each.name == "a.status-proof" else "not_shown"), each.name
            if each.name != "a.pass":
                assert found.checks[-1].name == ("pin" if number < 2 else "history")


def test_retired_keys_cannot_say_that_a_file_is_current():
    ledger, periods = three_periods()
    early = Periods()
    file = next(each.file for each in early.documents() if each.name == "a.status-proof")
    context = Context(ledger.trust().encode(), 0, sources=(Showing(early.book, early.note(periods[0].keys)),))
    assert verify_file(file, "", replace(context, sources=())).holds
    with pytest.raises(SourceUnavailable, match="key_retired"):
        verify_file(file, "", context)


def test_a_source_must_reach_the_end_of_the_period_of_the_file_s_keys():
    ledger, periods = three_periods()
    pin, file = ledger.pins[0], periods[1].documents[-1].file
    note = ledger.note(periods[0].keys, replace(ledger.head, size=pin.size, root=pin.root))
    with pytest.raises(SourceUnavailable, match="does not have the first"):
        verify_file(file, "", Context(ledger.trust().encode(), 0, sources=(Showing(ledger.book, note),)))


def test_evidence_says_that_it_cannot_be_compared():
    context = Context(WORLD.policy(), 0, sources=(Showing(later_day().book),))
    found = verify_file(BUNDLES[Claim.TWO_ROOTS].encode(), "", context)
    assert (found.holds, found.assessment.current, found.not_checked[-1]) == (True, "not_asked", NO_TREE)


def test_the_absence_of_other_records_is_not_asked_about():
    day = later_day()
    mrn, absent = day.mrns["unchanged"], f"declaration/{c.make_ucr(999)}"
    state = day.book.chain.state
    padded = replace(
        parse_certificate(day.book.certificate(mrn, ())), states=((absent, None, state.prove(absent).encode()),)
    )
    assert list(proven_records(padded.encode()).values) == [f"escort/{mrn}"]


def test_a_source_is_only_as_fresh_as_its_oldest_cosignature():
    ledger = Periods()
    proof = next(each for each in ledger.documents() if each.name.endswith(".tlog-proof"))
    keys = ledger.keys()
    lines = [log_signature(key, ledger.head) for key in keys.logs]
    for delay_s, (name, key) in enumerate(keys.validators.items()):
        lines.append(cosign(key, name, ledger.head, ledger.now_s + delay_s))
    source = Showing(ledger.book, format_note(Note(checkpoint_body(ledger.head), tuple(lines))))
    context = Context(ledger.trust().encode(), proof.at_s, proof.statement, sources=(source,))
    (comparison,) = verify_file(proof.file, proof.name, context).assessment.comparisons
    assert comparison.as_of_ms == 1000 * ledger.now_s


def test_a_crossing_without_a_required_document_is_not_taken_for_a_record_that_was_left_out(monkeypatch):
    found_without_rows(monkeypatch)
    post = ChainedPost(NEWEST_ESCORT)
    mrn = post.trip(post.declare(), "started")
    proposal = {"title": "quotas", "changes": [requirement("quota", to=MACHINES[:4])]}
    post.do("governance.propose", KZ_REGISTRAR, "kz-kgd/1", proposal)
    post.do("governance.approve", CN_REGISTRAR, "kz-kgd/1", {"proposal": post.last.id})
    while post.state.get("governed/approved") is not None:
        post.book.block([])
    post.rule(mrn, "handed_over")
    assessment = compared(parts_of(post.book, mrn).encode(), Showing(post.book)).assessment
    assert "document" in [each.value for each in assessment.remarks]
    assert assessment.current == "yes"
