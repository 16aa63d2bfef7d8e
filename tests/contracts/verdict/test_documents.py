"""Which decisions on a document count against a truck that has used it."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from comity._contracts.kernel.notes import MAX_NOTES_KEPT
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.record import load_document
from comity._contracts.verdict.documents import CHANGES_KEPT, _of_use, _with_replacements, of_documents
from comity._contracts.verdict.standings import ProjectedStandings
from tests.contracts.verdict.records_support import (
    ABROAD,
    AFTER,
    BEFORE,
    HOME,
    NOW,
    finding,
    movement,
    names,
    note,
)
from tests.support.contracts.corridor import make_mrn
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.memory_post import KZ, MILL, MemoryPost, T


@pytest.fixture(scope="module")
def issued():
    post = MemoryPost(NEWEST_ESCORT)
    mrn = post.trip(post.declare(), "started")
    documents = {
        "certificate": post.certificate(30),
        "approval": post.issue("producer", "KZ-77", KZ),
        "inspection": post.inspect(mrn, "1", "scan", "inconclusive"),
    }
    records = {kind: load_document(WorkingSet(post.state), name) for kind, name in documents.items()}
    return SimpleNamespace(states=post.state.records, **records)


def of_used_document(document, crossed_ms=None, *replacements):
    stored = (replace(each, notes=tuple(map(tuple, each.notes))) for each in (document, *replacements))
    standings = ProjectedStandings({each.key(each.subject): each.encode() for each in stored})
    return list(_of_use(_with_replacements(standings, document.subject, crossed_ms), movement(), crossed_ms))


def cleared_by(authority, result="satisfactory"):
    return {"valid_until_ms": BEFORE, "notes": (note(result, authority),)}


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ({"state": "suspended"}, "document:suspended"),
        ({"state": "suspended", **cleared_by(HOME)}, "(document:suspended)"),
        ({"state": "suspended", **cleared_by(HOME, result="")}, "document:suspended"),
        ({"state": "withdrawn", **cleared_by(HOME)}, "document:withdrawn"),
        ({"recognition": "suspended", **cleared_by(HOME)}, "document:recognition_suspended"),
        ({"recognition": "suspended", **cleared_by(ABROAD)}, "(document:recognition_suspended)"),
        ({"notes": (note("findings"),)}, "note:findings"),
        ({"notes": (note(""),) * MAX_NOTES_KEPT}, "not_shown:entries"),
        ({"used": 31 * T}, ""),
        ({"used": 60 * T}, "use:overdrawn"),
        ({"used": 60 * T, "replaced_by": "another"}, "not_shown:document"),
    ],
)
def test_a_certificate_for_the_goods_counts_as_it_stands_now(issued, changes, expected):
    assert names(of_used_document(replace(issued.certificate, **changes), NOW)) == set(expected.split())


def test_an_overdraft_states_grams_as_numbers_and_trips_as_text(issued):
    (by_mass,) = of_used_document(replace(issued.certificate, used=60 * T))
    (by_trips,) = of_used_document(replace(issued.certificate, unit="trips", quantity=1, used=2))
    assert (by_mass.seen, by_trips.seen) == (60 * T, "2")


GRANTED = (1, "in_force")
STOPPED_LATER = (AFTER, "suspended")


@pytest.mark.parametrize(
    ("history", "crossed_ms", "expected"),
    [
        ((GRANTED, STOPPED_LATER), NOW, "later_approval:suspended"),
        ((GRANTED, STOPPED_LATER), None, "document:suspended"),
        ((GRANTED, (BEFORE, "suspended")), NOW, "document:suspended"),
        ((STOPPED_LATER,), NOW, "later_approval:suspended"),
        ((STOPPED_LATER,) * CHANGES_KEPT, NOW, "not_shown:approval"),
        ((GRANTED, *(STOPPED_LATER,) * (CHANGES_KEPT - 1)), NOW, "later_approval:suspended"),
    ],
)
def test_a_suspended_approval_counts_as_it_stood_at_the_crossing(issued, history, crossed_ms, expected):
    approval = replace(issued.approval, state="suspended", history=history)
    assert names(of_used_document(approval, crossed_ms)) == {expected}


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ({"history": ((AFTER, "in_force"),) * CHANGES_KEPT}, set()),
        ({"state": "suspended", "history": (GRANTED, STOPPED_LATER), **cleared_by(HOME)}, set()),
        ({"notes": (note("findings"),)}, {"approval_note:findings"}),
    ],
)
def test_an_approval_that_stands_spoils_no_crossing(issued, changes, expected):
    assert names(of_used_document(replace(issued.approval, **changes), NOW)) == expected


@pytest.mark.parametrize(
    ("changes", "stands"),
    [
        ({}, False),
        ({"recognition": "none", "recognised_until_ms": NOW}, False),
        ({"recognition": "none", "recognised_until_ms": 0}, True),
        ({"mrn": make_mrn(999)}, True),
        ({"holders": (MILL,)}, True),
    ],
)
def test_only_a_recognised_replacement_for_this_truck_ends_a_withdrawal(issued, changes, stands):
    old = replace(issued.certificate, state="withdrawn", replaced_by="new")
    new = replace(issued.certificate, subject="new", replaces=old.subject, **changes)
    assert ("document:withdrawn" in names(of_used_document(old, NOW, new))) is stands


def test_a_replacement_that_the_file_leaves_out_is_not_shown(issued):
    assert names(of_used_document(replace(issued.certificate, replaced_by="new"), NOW)) == {"not_shown:document"}


def test_an_inspection_counts_unless_it_is_withdrawn_or_a_finding_has_taken_it_up(issued):
    inspection = issued.inspection

    def remarks(record, stored):
        states = issued.states | {f"document/{inspection.subject}": stored and stored.encode()}
        return names(of_documents(record, states, NOW)) - {"not_shown:documents"}

    assert remarks(movement(), inspection) == {"inspection:inconclusive"}
    assert remarks(movement(), None) == {"not_shown:document"}
    assert remarks(movement(), replace(inspection, state="withdrawn")) == set()
    assert remarks(movement(findings=(finding("inspection", subject=inspection.subject),)), inspection) == set()
