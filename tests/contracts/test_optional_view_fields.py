"""A view shows each optional part of a record that has it."""

from dataclasses import replace
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from comity._contracts.declaration.views import _content_view, declaration_pending, declaration_view
from comity._contracts.escort.record_parts import Guarantee, OnwardTransit
from comity._contracts.escort_views.movement import _undoable, movement_view
from comity._contracts.standing.imports import import_facts
from comity._contracts.verdict.movement import summarise
from comity._contracts.verdict.table import TOPICS, classified
from tests.support.harnesses.memory_post import MemoryPost, grams
from tests.support.lots.lot import Lot
from tests.support.proofs.standings import import_status


@pytest.fixture
def lot():
    return Lot(1, post=MemoryPost())


def record_of(lot):
    return lot.post.declaration(lot.ucr)


def test_a_declaration_shows_its_breached_mass_reason_and_evidence(lot):
    record = record_of(lot)
    evidence = SimpleNamespace(kind="cmr", number="7", sha256=b"")
    count = replace(record.consignment, breached=(1, 5))
    view = declaration_view(replace(record, consignment=count, reasons=("health: weevils",), exit_evidence=evidence))
    assert view["consignment"]["breached_g"] == 5
    assert view["reason_code"] == "health"
    assert view["exit_evidence"]["number"] == "7"


def test_later_fields_of_a_content_and_of_its_goods_list_are_shown_as_json(monkeypatch):
    common = {"goods": [], "documents": [], "goods_list": {}}
    monkeypatch.setattr("comity._contracts.declaration.views._common_content_view", lambda _: dict(common))
    payload = {"goods_list": {"hashes": [b"\x01"]}}
    assert _content_view(Mock(payload=lambda: payload))["goods_list"] == {"hashes": ["01"]}
    assert _content_view(Mock(payload=lambda: payload, extended=None)) == common


@pytest.mark.parametrize(
    ("mark", "events", "is_refused"), [("RFSL", ["release"], True), ("RFSL", [], False), ("WHSE", ["release"], False)]
)
def test_only_an_approved_refusal_awaits_an_answer_and_names_its_truck(lot, mark, events, is_refused):
    lot.declare(1, *events, tonnes=30, mark=mark)
    procedure = lot.view()["imports"][0]["procedure"]
    status = import_status(record_of(lot), lot.trucks[0])
    assert procedure["awaits_answer"] == is_refused
    assert procedure["refused_truck"] == (lot.trucks[0] if is_refused else None)
    assert status.is_for_disposal == is_refused
    assert status.exported_g == grams(30)


@pytest.mark.parametrize("events", [[], ["release"]])
def test_an_ordinary_import_of_a_lot_needs_no_list_and_has_no_procedure(events):
    lot = Lot(0, 30, MemoryPost())
    lot.declare(1, *events)
    record = record_of(lot)
    assert {each.topic for each in import_facts(record)} <= {"import"}


def test_a_refusal_that_a_release_follows_shows_its_receipt_and_its_question(lot):
    lot.declare(1)
    lot.do("cancel", 1, receipt={"code": "D", "time_ms": 7})
    lot.declare(2, "release", tonnes=30)
    refusal = lot.view()["imports"][0]
    assert refusal["receipt"] == {"code": "D", "time_ms": 7}
    assert refusal["question"]["kind"] == "still_refused"


@pytest.mark.parametrize(
    ("status", "exits", "state", "before", "is_awaited"),
    [
        ("cleared", 1, "none", None, True),
        ("cleared", 0, "none", "an earlier recognition", True),
        ("cleared", 0, "none", None, False),
        ("cleared", 1, "suspended", None, False),
        ("invalidated", 1, "none", None, False),
    ],
)
def test_the_partner_is_awaited_after_the_clearance_only_for_what_it_has_not_decided(
    status, exits, state, before, is_awaited
):
    record = Mock(
        status=status,
        exits=exits,
        recognition=Mock(state=state),
        recognition_before=before,
        amendment=None,
        invalidation_reason="",
    )
    assert bool(declaration_pending(record)) == is_awaited


def test_a_movement_shows_its_deadline_position_and_particulars():
    post = MemoryPost()
    record = post.movement(post.trip(post.declare(), "offered"))
    extension = replace(
        record.extension, guarantee=Guarantee("G1", 5, "USD"), onward=OnwardTransit("UZ", "7"), taken_back=record.offer
    )
    view = movement_view(replace(record, deadline_s=9, position=(1, 2, 3, 4), stored_extension=extension))
    assert view["legs"]["deadline_ms"] == 9000
    assert view["position"]["speed_mm_s"] == 4
    assert view["guarantee"]["reference"] == "G1"
    assert view["onward"]["country"] == "UZ"
    assert view["taken_back"] == view["offer"]


def test_a_decision_before_version_4_can_be_undone_while_its_earlier_state_is_kept():
    assert _undoable(Mock(timeline=None, since_statement=b"decision")) == b"decision"


def test_an_unread_vehicle_has_no_attested_tare(lot, monkeypatch):
    record = lot.post.movement(lot.trucks[0])
    summary = summarise(record)._replace(remarks=tuple(classified("unread", next(iter(TOPICS["unread"].values)))))
    monkeypatch.setattr("comity._contracts.escort_views.movement.summarise", lambda _: summary)
    assert movement_view(record)["tare_basis"] == "unattested"
