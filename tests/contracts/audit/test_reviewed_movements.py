"""Which movements the review of a period looks at, and what it says of them."""

from dataclasses import replace
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from comity._contracts.audit import movement_review
from comity._contracts.audit.dependent_movements import dependent_movements, faults_of
from comity._ledger import cbor
from tests.support.contracts.customs import dismissed_shortage
from tests.support.contracts.notes import FINDINGS
from tests.support.harnesses.memory_post import KZ, MemoryPost, grams
from tests.support.lots.lot import Lot


@pytest.fixture
def post():
    return MemoryPost()


def state_of(post):
    records = dict(post.state.records)
    return SimpleNamespace(get=records.get, records=lambda: [(key.encode(), raw) for key, raw in records.items()])


def test_a_review_names_dismissed_and_recalled_trucks_and_counts_only_loaded_goods(post):
    mrn = dismissed_shortage(post)
    post.do("note", KZ, mrn, {"kind": "reference", "record": f"escort/{mrn}", "sha256": bytes(32), "pending": True})
    post.trip(post.declare(), "planned")
    observer = Mock()
    review = movement_review.review_all(state_of(post), observer)
    assert review == movement_review.review_all(state_of(post))
    assert review.awaiting_second_source == [mrn]
    assert review.recalled == [mrn]
    assert sum(review.balance_g.values()) == grams(30)
    assert observer.add_movement.call_count == 2
    assert observer.add_declaration.call_count == 2


def test_a_record_that_changes_twice_is_compared_with_the_start_of_the_period(post):
    ucr = post.declare()
    mrn = post.trip(ucr, "started")
    opening = post.declaration(ucr)
    changed = [f"declaration/{ucr}", f"escort/{mrn}", "declaration/absent", f"document/{post.certificate(30)}"]
    observer = Mock()
    reviewer = movement_review.MovementReviewer(observer)
    for _ in range(2):
        reviewer.in_period(state_of(post), changed)
        post.do("declaration.note", KZ, ucr, FINDINGS)
    assert reviewer.of_period(state_of(post)).balance_g == {}
    observer.add_declaration.assert_called_once_with(post.declaration(ucr), opening)


@pytest.mark.parametrize(
    ("state", "flags", "phase", "is_reviewed"),
    [
        ("overdue", (), "closed", True),
        ("started", ("late",), "departing", True),
        ("discharged", ("late",), "closed", False),
        ("started", (), "departing", False),
    ],
)
def test_an_unchanged_movement_is_reviewed_only_while_it_is_overdue(monkeypatch, state, flags, phase, is_reviewed):
    monkeypatch.setattr(
        movement_review, "decode_movement", lambda _: Mock(state=state, timeline=Mock(flags=flags, phase=phase))
    )
    late = cbor.encode("late")
    reviewer = movement_review.MovementReviewer()
    reviewer.before_period({"escort/A": late, "escort/B": None, "escort/C": b"no such word", "declaration/D": late})
    reviewer.verified()
    assert reviewer._overdue == ({"escort/A"} if is_reviewed else set())


def test_lost_goods_rank_before_a_larger_load_that_is_whole():
    whole = Mock(severity="critical", masses_g={"delivered": 30}, mrn="A")
    short = Mock(severity="critical", masses_g={"lost": 1}, mrn="B")
    assert min(whole, short, key=movement_review._rank) is short


def test_only_the_trucks_of_a_declaration_depend_on_it(post):
    ucr = post.declare()
    mrn = post.trip(ucr, "planned")
    post.trip(post.declare(), "planned")
    assert list(dependent_movements(state_of(post), [f"declaration/{ucr}"])) == [mrn]


def test_a_fault_that_is_resolved_is_none(post, monkeypatch):
    for name in ("of_declaration", "of_document"):
        monkeypatch.setattr(f"comity._contracts.audit.dependent_movements.{name}", lambda _: [Mock(stands=False)])
    assert faults_of(post.state, f"declaration/{post.declare()}") == set()
    assert faults_of(post.state, f"document/{post.certificate(30)}") == set()


def test_an_export_whose_masses_are_not_tracked_has_no_excess(post):
    record = replace(post.declaration(post.declare()), consignment=None)
    assert faults_of({"declaration/A": record.encode()}, "declaration/A") == set()


@pytest.mark.parametrize("is_of_import", [True, False])
def test_a_fault_is_new_for_each_truck_that_an_import_is_assigned_to(post, is_of_import):
    lot = Lot(1, 60, post)
    lot.declare(1, "cancel" if is_of_import else "release")
    if not is_of_import:
        post.do("declaration.note", KZ, lot.ucr, FINDINGS)
    lot.assign(1, 0)
    assert lot.trucks[0] in {fault[-1] for fault in faults_of(post.state, f"declaration/{lot.ucr}")}
