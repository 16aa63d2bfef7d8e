"""Direct returns and deletions of import declarations, through China's connector."""

from itertools import permutations

import pytest

from tests.api.connect.inputs.office_support import open_office
from tests.support.formats.decmessage import NUMBER, example, receipt
from tests.support.harnesses.memory_post import CN_SYSTEM
from tests.support.lots.lot import Lot
from tests.support.lots.returns import return_file

SAVED = example("cn-receipts/1-saved.xml")


def recorded(lot):
    return [(each["state"], each.get("movements")) for each in lot.view()["imports"] if each["number"] == NUMBER]


@pytest.mark.parametrize("order", list(permutations(range(3))), ids=str)
def test_a_return_refuses_the_only_truck_in_any_order_of_arrival(tmp_path, monkeypatch, order):
    lot = Lot(1)
    lot.declare(1, "release", tonnes=30)
    files = (return_file(lot.ucr), SAVED, receipt("P"))
    with open_office(tmp_path, monkeypatch, CN_SYSTEM, world=lot.post) as office:
        for place in order:
            office.send(files[place])
        assert office.send(receipt("R", "15:00:00")) == []
        assert (office.waiting, office.dead) == ({}, {})
    assert (recorded(lot), lot.verdicts()) == ([("cancelled", lot.trucks)], ["no"])


def test_a_return_names_no_truck_in_a_lot(tmp_path, monkeypatch):
    lot = Lot(2)
    lot.declare(1, "release", tonnes=60)
    with open_office(tmp_path, monkeypatch, CN_SYSTEM, world=lot.post) as office:
        for file in (return_file(lot.ucr), SAVED, receipt("P")):
            office.send(file)
        assert (office.waiting, office.dead) == ({}, {})
    assert recorded(lot) == [("cancelled", None)]
    assert lot.verdicts() == ["not_yet", "not_yet"]
    assert lot.partners_tasks() == ["assign_import"]


@pytest.fixture
def office(tmp_path, monkeypatch):
    """A connector that knows an import only by its number on the ledger."""
    lot = Lot(1)
    lot.post.do("declaration.declare_import", CN_SYSTEM, lot.ucr, {"number": NUMBER})
    with open_office(tmp_path, monkeypatch, CN_SYSTEM, world=lot.post) as opened:
        yield opened


def test_a_deletion_by_number_is_done_and_so_is_a_late_receipt(office):
    assert office.send(receipt("D", "12:00:00")) == ["cancel_import"]
    assert office.send(receipt("P", "11:00:00")) == []
    assert (office.waiting, office.dead) == ({}, {})


def test_a_decision_that_cancels_by_number_is_done(office):
    decision = {"kind": "declaration.cancel_import", "payload": {"number": NUMBER, "reason": "pests"}}
    assert office.send(decision) == ["cancel_import"]
    assert (office.waiting, office.dead) == ({}, {})


def test_a_number_that_is_used_anew_waits_for_its_export(office):
    office.send(receipt("D", "12:00:00"))
    assert office.send(receipt("P", "13:00:00")) == []
    assert len(office.waiting) == 1


def test_a_return_by_number_takes_back_the_release_that_came_first(office):
    assert office.send(receipt("P")) == ["release_import"]
    office.send(SAVED)
    assert office.send(return_file()) == ["cancel_import"]
    assert office.ledger.effects[-1].payload["refused"] is True
    assert office.send(receipt("R", "15:00:00")) == []
    assert (office.waiting, office.dead) == ({}, {})


@pytest.mark.parametrize("is_emptied", [False, True])
def test_a_return_counts_although_its_number_was_cancelled_before(tmp_path, monkeypatch, is_emptied):
    lot = Lot(1)
    lot.declare(1, "release", tonnes=30)
    lot.do("declare", 2, number=NUMBER)
    lot.do("cancel", 2, number=NUMBER)
    if is_emptied:
        lot.assign(2, number=NUMBER)
    assert lot.verdicts() == ["yes"]
    with open_office(tmp_path, monkeypatch, CN_SYSTEM, world=lot.post) as office:
        for file in (return_file(lot.ucr), SAVED, receipt("P")):
            office.send(file)
        assert (office.waiting, office.dead) == ({}, {})
    assert (recorded(lot), lot.verdicts()) == ([("cancelled", lot.trucks)], ["no"])


@pytest.mark.parametrize("code", ["return", "D"])
def test_a_release_receipt_that_is_skipped_is_logged(office, caplog, code):
    payload = {"number": NUMBER, "reason": "pests", "receipt": {"code": code, "time_ms": 2 * 10**12}}
    office.send({"kind": "declaration.cancel_import", "payload": payload})
    assert office.send(receipt("P")) == []
    assert f"the release of the import {NUMBER} is not recorded" in caplog.text


@pytest.mark.parametrize(
    ("event", "fields"),
    [("cancel", {"reason": "pests", "receipt": {"code": "return"}}), ("control", {"receipt": {"time_ms": 2}})],
)
def test_a_release_decision_that_is_skipped_is_logged(office, caplog, event, fields):
    office.send({"kind": f"declaration.{event}_import", "payload": {"number": NUMBER, **fields}})
    release = {"kind": "declaration.release_import", "payload": {"number": NUMBER, "receipt": {"time_ms": 1}}}
    assert office.send(release) == []
    assert f"the release of the import {NUMBER} is not recorded" in caplog.text


def test_the_connectors_own_failure_quotes_no_value(office, monkeypatch):
    monkeypatch.setattr("comity._api.documents.inbound.planner.plan", lambda *_, **__: int("8745.00 USD"))
    office.send(receipt("P"))
    (reason,) = office.dead.values()
    assert "ValueError" in reason
    assert "8745" not in reason
