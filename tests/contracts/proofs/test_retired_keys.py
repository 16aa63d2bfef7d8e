"""What a verifier says of the files that retired keys signed, and of those that it compares with a source."""

from types import SimpleNamespace

import pytest

from comity._contracts.proofs import retired_keys
from comity._contracts.proofs.assessment.result import Current
from comity._contracts.proofs.verifier_types import SourceUnavailable
from comity.verify import Context, verify_file
from tests.support.ledger.periods import DAY_MS, Periods
from tests.support.proofs.freshness import Showing

KINDS = ("a.tlog-proof", "a.cose", "a.status-proof", "a.pass", "a.crossing")


@pytest.fixture(scope="module")
def world():
    """The first keys sign files `early`, at their `last` checkpoint, `after` it, and of a fork in the `future`."""
    ledger = Periods()
    keys = ledger.keys()
    files = {"early": ledger.documents()}
    ledger.grow()
    files["last"] = ledger.documents()
    ledger.replace_validators()
    ledger.grow()
    files["after"] = ledger.documents(keys)
    files["now"] = ledger.documents()
    fork = Periods("kz/truck/invented", 30 * DAY_MS)
    fork.book.time_ms -= 30 * DAY_MS
    files["future"] = fork.documents()
    fork.book.time_ms += 30 * DAY_MS
    fork.grow()
    fork.grow()
    return SimpleNamespace(
        files={(when, each.name): each for when, documents in files.items() for each in documents},
        trust=ledger.trust().encode(),
        source=Showing(ledger.book, ledger.note()),
        fork=Showing(fork.book, ledger.note(head=fork.head)),
    )


def verified(world, when, name="a.status-proof", later_s=0, **context):
    file = world.files[when, name]
    return verify_file(file.file, name, Context(world.trust, file.at_s + later_s, file.statement, **context))


@pytest.mark.parametrize("name", KINDS)
def test_retired_keys_sign_nothing_after_their_last_checkpoint(world, name):
    assert not verified(world, "after", name).holds


@pytest.mark.parametrize("name", ["a.status-proof", "a.crossing"])
def test_retired_keys_sign_no_block_of_a_later_time(world, name):
    assert not verified(world, "future", name).holds


@pytest.mark.parametrize("name", KINDS)
@pytest.mark.parametrize("is_prefix", [True, False])
def test_an_earlier_tree_must_be_part_of_the_ledger(world, name, is_prefix):
    found = verified(world, "early", name, is_prefix=lambda *_: is_prefix)
    assert found.holds is found.assessment.authentic is is_prefix
    assert ("is not part" in found.checks[-1].detail) is not is_prefix


@pytest.mark.parametrize(("when", "is_open"), [("early", True), ("last", False)])
def test_only_the_last_checkpoint_needs_no_comparison(world, when, is_open):
    assert (retired_keys.NOT_CHECKED in verified(world, when).not_checked) is is_open
    assert verified(world, when, present=True).holds is not is_open


def test_no_comparison_rules_out_a_backdated_pass(world):
    found = verified(world, "last", "a.pass")
    assert retired_keys.PASS_NOT_CHECKED in found.not_checked
    assert "pin" not in [each.name for each in found.checks]


def test_a_file_that_fails_is_compared_with_nothing(world):
    found = verified(world, "early", "a.pass", vehicle="fleet/OTHER", sources=(world.source,))
    assert found.assessment.comparisons == ()
    assert "retired" not in found.facts


@pytest.mark.parametrize(("when", "check"), [("early", "pin"), ("now", "history")])
def test_a_source_proves_that_a_file_is_part_of_its_history(world, when, check):
    found = verified(world, when, sources=(world.source,))
    assert found.holds
    assert (found.checks[-1].name, found.assessment.current) == (check, Current.YES)
    assert "is part" in found.checks[-1].detail


def test_a_source_without_the_pinned_tree_says_nothing_about_a_file(world):
    with pytest.raises(SourceUnavailable):
        verified(world, "early", sources=(world.fork,))


@pytest.mark.parametrize(
    ("name", "max_age_s", "current", "is_stale"),
    [
        ("a.status-proof", 101, Current.YES, False),
        ("a.status-proof", 99, Current.NOT_SHOWN, True),
        ("a.tlog-proof", 99, Current.NOT_SHOWN, False),
    ],
)
def test_only_a_recent_source_shows_that_records_are_current(world, name, max_age_s, current, is_stale):
    assessment = verified(world, "now", name, 100, sources=(world.source,), max_age_s=max_age_s).assessment
    assert (assessment.current, assessment.stale) == (current, is_stale)


def test_an_archives_own_age_limit_applies_by_default(world):
    source = Showing(world.source.book, world.source.note, default_max_age_s=99)
    assert verified(world, "now", later_s=100, sources=(source,)).assessment.stale


def test_the_proof_of_a_statement_is_dated_by_its_cosignatures_and_a_receipt_is_not(world):
    found = verified(world, "now", "a.tlog-proof")
    assert found.assessment.as_of_ms == 1000 * world.files["now", "a.tlog-proof"].at_s
    assert (found.facts["tree_size"], found.facts["statement"]["kind"]) == (world.source.book.size, "registry.enrol")
    assert verified(world, "now", "a.cose").assessment.as_of_ms is None
