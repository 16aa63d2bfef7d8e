"""A connector applies the receipts and decisions of an import to every export that it covers."""

import pytest

from tests.api.connect.inputs.office_support import open_office
from tests.support.formats.decmessage import NUMBER, example, receipt
from tests.support.harnesses.memory_post import CN, CN_SYSTEM, MemoryPost
from tests.support.lots.lot import Lot
from tests.support.lots.returns import return_file


def decision(event, **fields):
    return {"kind": f"declaration.{event}_import", "payload": {"number": NUMBER, **fields}}


def states(lots):
    return [lot.view()["imports"][0]["state"] for lot in lots]


@pytest.fixture
def lots():
    post = MemoryPost(10)
    return [Lot(1, post=post) for _ in range(3)]


@pytest.fixture
def office(tmp_path, monkeypatch, lots):
    with open_office(tmp_path, monkeypatch, CN_SYSTEM, world=lots[0].post) as opened:
        for lot in lots:
            opened.send(decision("declare", shared=True) | {"subject": lot.ucr})
        yield opened


@pytest.mark.parametrize(
    ("message", "state"),
    [
        (receipt("P"), "released"),
        (receipt("D"), "cancelled"),
        (decision("release"), "released"),
        (decision("cancel", reason="pests", refused=True), "cancelled"),
    ],
    ids=["release receipt", "deletion receipt", "release", "refusal"],
)
def test_a_message_by_number_reaches_every_export(office, lots, message, state):
    office.send(message)
    assert states(lots) == [state] * 3
    assert not office.waiting
    assert not office.dead


@pytest.mark.parametrize("place", range(3))
def test_an_export_that_has_the_decision_does_not_keep_it_from_the_others(office, lots, place):
    office.send(decision("control") | {"subject": lots[place].ucr})
    office.send(decision("control"))
    assert states(lots) == ["under_control"] * 3


def test_a_decision_with_a_subject_concerns_only_that_export(office, lots):
    office.send(decision("release") | {"subject": lots[1].ucr})
    assert states(lots) == ["declared", "released", "declared"]


def test_a_direct_return_refuses_every_export(office, lots):
    for message in (example("cn-receipts/1-saved.xml"), receipt("P"), return_file(lots[1].ucr)):
        office.send(message)
    assert [lot.verdicts() for lot in lots] == [["no"]] * 3
    assert not office.dead


@pytest.mark.parametrize(
    "message",
    [decision("amend", figures={"goods": [{"hs": "100199"}]}), example("cn-import.xml")],
    ids=["decision", "file"],
)
def test_figures_for_the_whole_import_are_not_put_on_one_export(office, message):
    office.send(example("cn-receipts/1-saved.xml"))
    office.send(receipt("P"))
    assert office.send(message) == []
    (reason,) = office.dead.values()
    assert "covers several exports" in reason


def test_a_decision_that_an_officer_has_just_overtaken_on_one_export_is_kept(office, lots):
    lots[1].post.do("declaration.control_import", CN, lots[1].ucr, {"number": NUMBER})
    office.send(decision("control"))
    (reason,) = office.waiting.values()
    assert "other exports" in reason
