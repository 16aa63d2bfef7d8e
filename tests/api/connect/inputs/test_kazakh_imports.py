"""Brokers' own R.055 files, and the approval of their procedures, through Kazakhstan's connector."""

from contextlib import ExitStack
from itertools import permutations

import pytest

from comity._nodes.demo.farm_goods.brokers_file import DESTRUCTION, RE_EXPORT, WAREHOUSE
from tests.api.connect.inputs.office_support import open_office
from tests.support.contracts import corridor as c
from tests.support.harnesses.connector_network import EXAMPLES
from tests.support.harnesses.memory_post import KZ, KZ_SYSTEM
from tests.support.lots.chinese_lot import ChineseLot, kazakh_number


@pytest.fixture
def connect(tmp_path, monkeypatch):
    with ExitStack() as stack:
        yield lambda lot, who=KZ_SYSTEM, **more: stack.enter_context(
            open_office(
                tmp_path,
                monkeypatch,
                who,
                world=lot.post,
                **more,
            )
        )


def decision(event, serial=1, **more):
    return {"kind": f"declaration.{event}_import", "payload": {"number": kazakh_number(serial), **more}}


@pytest.mark.parametrize("plate", ["新G10000", "G10000", "g 10000", "新G·10000", "G10000/新G7777挂"])
def test_a_file_is_linked_by_chinas_number_and_a_plate(connect, plate):
    lot = ChineseLot()
    office = connect(lot)
    assert office.send(lot.file(plate=plate, cites=f"№ {lot.number}")) == ["declare_import"]
    assert office.send(decision("release")) == ["release_import"]
    assert (lot.imports(), lot.verdicts(), office.waiting, office.dead) == ([("released", None)], ["yes"], {}, {})


@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({"cites": "940520260000000002"}, "none of its plates and containers is one of that export"),
        ({"cites": "940520260000000001, 940520260000000002"}, "it cites several exports"),
        ({"plate": ""}, "has no plate or container"),
        ({"plate": "新G10001"}, "none of its plates"),
        ({"plate": "粤G10000"}, "none of its plates"),
    ],
)
def test_a_citation_that_does_not_fit_signs_nothing_and_says_who_can_act(connect, changes, reason):
    lot = ChineseLot()
    stranger = ChineseLot(post=lot.post, serial=2)
    office = connect(lot)
    assert office.send(lot.file(**changes)) == []
    (said,) = office.dead.values()
    assert reason in said
    assert "an officer can record it" in said
    assert lot.imports() == stranger.imports() == []


@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({}, "is one of that export so far"),
        ({"cites": "940520260000000009"}, "does not have"),
        ({"cites": ""}, "cites no"),
    ],
)
def test_a_file_waits_for_its_export_and_for_its_truck(connect, changes, reason):
    lot = ChineseLot(is_shipped=False)
    office = connect(lot)
    assert office.send(lot.file(**changes)) == []
    (said,) = office.waiting.values()
    assert reason in said


def test_a_file_with_the_number_of_another_exports_import_changes_nothing(connect):
    lot = ChineseLot()
    other = ChineseLot(post=lot.post, serial=2)
    office = connect(lot)
    office.send(lot.file())
    assert office.send(other.file(procedure=DESTRUCTION)) == []
    assert [f"is that of {lot.ucr}" in each for each in office.dead.values()] == [True]


def test_a_container_of_the_declaration_links_a_file_in_advance(connect):
    lot = ChineseLot(containers=[c.BOX], is_shipped=False)
    container = f"<cacdo:ContainerListDetails><cacdo:ContainerDetails><casdo:ContainerId>{c.BOX}</casdo:ContainerId>"
    container += "</cacdo:ContainerDetails></cacdo:ContainerListDetails><cacdo:PresentedDocDetails>"
    file = lot.file(plate="").replace(b"<cacdo:PresentedDocDetails>", container.encode())
    assert connect(lot).send(file) == ["declare_import"]


@pytest.mark.parametrize(
    "procedure", [{"procedure": DESTRUCTION}, {"procedure": "94"}, {"procedure": RE_EXPORT, "re_exported_to": "CN"}]
)
def test_a_refusal_counts_only_once_it_is_approved_and_then_names_the_only_truck(connect, procedure):
    lot = ChineseLot()
    office = connect(lot)
    assert (office.send(lot.file(**procedure)), lot.verdicts()) == (["declare_import"], ["yes"])
    assert office.send(decision("release")) == ["release_import", "assign_import", "cancel_import"]
    assert office.send(decision("clear")) == []
    assert (lot.imports(), lot.verdicts(), lot.partners_tasks()) == ([("cancelled", (*lot.trucks,))], ["no"], [])
    assert (office.waiting, office.dead) == ({}, {})


@pytest.mark.parametrize("order", list(permutations(range(3))), ids=str)
def test_a_destruction_refuses_the_truck_in_any_order_of_arrival(connect, order):
    lot = ChineseLot()
    office = connect(lot)
    messages = (lot.file(procedure=DESTRUCTION), decision("declare") | {"subject": lot.ucr}, decision("release"))
    for place in order:
        office.send(messages[place])
    office.give_up()
    assert (lot.imports()[0], lot.verdicts()) == (("cancelled", (*lot.trucks,)), ["no"])


@pytest.mark.parametrize(
    "changes",
    [
        {"procedure": DESTRUCTION, "mass_kg": 2_000},
        {"procedure": DESTRUCTION, "previous": "53"},
        {"procedure": "96"},
        {"procedure": RE_EXPORT},
    ],
)
def test_an_unclear_approval_names_no_truck_and_asks_an_officer(connect, changes):
    lot = ChineseLot()
    office = connect(lot)
    office.send(lot.file(**changes))
    assert office.send(decision("release")) == ["release_import"]
    assert (lot.verdicts(), lot.partners_tasks()) == (["not_yet"], ["cancel_import"])


@pytest.mark.parametrize("changes", [{"procedure": WAREHOUSE}, {"procedure": RE_EXPORT, "re_exported_to": "KG"}])
def test_a_warehouse_and_a_re_export_to_a_third_country_refuse_nothing(connect, changes):
    lot = ChineseLot()
    office = connect(lot)
    assert office.send(lot.file(**changes)) + office.send(decision("release")) == ["declare_import", "release_import"]
    assert (lot.verdicts(), lot.partners_tasks()) == (["yes"], [])


@pytest.mark.parametrize(
    ("approved", "later", "verdict"),
    [
        ({"procedure": DESTRUCTION, "mass_kg": 1_800}, {"mass_kg": 1_800}, "not_yet"),
        ({"procedure": DESTRUCTION, "mass_kg": 1_800}, {"procedure": DESTRUCTION}, "not_yet"),
        ({}, {"procedure": DESTRUCTION}, "yes"),
        ({"procedure": WAREHOUSE}, {}, "yes"),
    ],
)
def test_a_later_file_does_not_change_what_customs_have_approved(connect, approved, later, verdict):
    lot = ChineseLot()
    office = connect(lot)
    office.send(lot.file(**approved))
    office.send(decision("release"))
    assert office.send(lot.file(**later)) == []
    assert ["an officer can" in each for each in office.dead.values()] == [True]
    assert lot.verdicts() == [verdict]


def test_an_input_that_may_not_cancel_leaves_the_refusal_to_an_officer(connect):
    lot = ChineseLot()
    office = connect(lot, kinds=frozenset({"declaration.declare_import", "declaration.release_import"}))
    office.send(lot.file(procedure=DESTRUCTION))
    assert office.send(decision("release")) == ["release_import"]
    assert (lot.verdicts(), lot.partners_tasks(), office.dead) == (["no"], ["cancel_import"], {})


def test_the_transit_of_goods_that_arrive_from_china_is_not_lodged(connect):
    office = connect(ChineseLot())
    assert office.send((EXAMPLES / "transit-r048.xml").read_bytes().replace(b">AZ<", b">KZ<")) == []
    assert ["for goods that arrive from the other side" in each for each in office.dead.values()] == [True]


def test_a_list_that_fits_several_imports_must_say_which_it_means(connect):
    lot = ChineseLot(2)
    for event in ("declare", "cancel", "declare"):
        fields = {"reason": "pests"} if event == "cancel" else {}
        lot.post.do(f"declaration.{event}_import", KZ, lot.ucr, {"number": kazakh_number(1), **fields})
    office, about = connect(lot), {"subject": lot.ucr}

    assert office.send(decision("assign", movements=lot.trucks[:1]) | about) == []
    assert ["fits several imports" in each for each in office.dead.values()] == [True]
    assert office.send(decision("assign", movements=lot.trucks[:1], latest=True) | about) == ["assign_import"]


def test_a_list_that_frees_a_truck_is_logged(connect, caplog):
    lot = ChineseLot(2)
    office = connect(lot, "kz-kgd/officer")  # a system must name the trucks that it frees
    office.send(lot.file())
    office.send(decision("assign", movements=lot.trucks[:1]))
    office.send(decision("cancel", reason="pests"))
    assert "ends the refusal" not in caplog.text
    assert office.send(decision("assign", movements=lot.trucks[1:]) | {"subject": lot.ucr}) == ["assign_import"]
    assert f"ends the refusal of {lot.trucks[0]}," in caplog.text


@pytest.mark.parametrize("later", ["40", DESTRUCTION])
def test_a_later_file_does_not_say_what_an_approved_unknown_procedure_was(connect, later):
    lot = ChineseLot()
    office = connect(lot)
    office.send(lot.file(procedure="96"))
    office.send(decision("release"))
    assert office.send(lot.file(procedure=later)) == []
    assert (lot.verdicts(), lot.partners_tasks()) == (["not_yet"], ["cancel_import"])


@pytest.mark.parametrize("cites", ["", "940520260000000009"])
def test_a_destruction_with_a_strangers_import_number_signs_nothing(connect, cites):
    lot = ChineseLot()
    other = ChineseLot(post=lot.post, serial=2)
    office = connect(lot)
    office.send(lot.file())
    assert office.send(other.file(procedure=DESTRUCTION, cites=cites)) == []
    office.send(decision("release"))
    assert lot.verdicts() == ["yes"]


def test_cancelling_the_destruction_of_released_goods_is_not_taken_for_a_typing_error(connect):
    lot = ChineseLot()
    office = connect(lot)
    for serial, changes in ((1, {}), (2, {"procedure": DESTRUCTION, "previous": "40"})):
        office.send(lot.file(serial, **changes))
        office.send(decision("release", serial))
    assert office.send(decision("cancel", 2, reason="pests")) == ["cancel_import"]
    assert (lot.verdicts(), lot.partners_tasks()) == (["not_yet"], ["assign_import"])


def test_a_changed_file_with_an_unknown_procedure_is_no_repeat(connect):
    lot = ChineseLot()
    office = connect(lot, amends=False)
    office.send(lot.file())
    assert office.send(lot.file(procedure=RE_EXPORT)) == []
    (said,) = office.dead.values()
    assert "other figures" in said


@pytest.mark.parametrize("cites", ["940520260000000009", ""])
def test_a_strangers_release_with_this_import_number_erases_no_destruction(connect, cites):
    lot = ChineseLot()
    stranger = ChineseLot(post=lot.post, serial=2)
    office = connect(lot)
    office.send(lot.file(procedure=DESTRUCTION))
    assert office.send(stranger.file(cites=cites)) == []
    office.send(decision("release"))
    assert (lot.verdicts(), len(office.dead)) == (["no"], 1)


def test_a_warehouse_file_needs_no_plate_if_its_number_was_recorded_without_figures(connect):
    lot = ChineseLot()
    office = connect(lot)
    office.send(decision("declare") | {"subject": lot.ucr})
    assert office.send(lot.file(procedure=WAREHOUSE, cites="", plate="")) == ["amend_import"]


def test_a_strangers_release_with_this_import_number_replaces_no_figures(connect):
    lot = ChineseLot()
    stranger = ChineseLot(post=lot.post, serial=2)
    office = connect(lot)
    office.send(lot.file())
    assert (office.send(stranger.file(mass_kg=500, cites="940520260000000009")), len(office.dead)) == ([], 1)


@pytest.mark.parametrize("country", ["\N{CYRILLIC CAPITAL LETTER ES}N", "CHN", "ZZ"])
def test_a_re_export_to_an_invalid_country_asks_an_officer(connect, country):
    lot = ChineseLot()
    office = connect(lot)
    office.send(lot.file(procedure=RE_EXPORT, re_exported_to=country))
    office.send(decision("release"))
    assert lot.verdicts() == ["not_yet"]


def test_a_file_for_a_cancelled_import_is_not_dropped_silently(connect, caplog):
    lot = ChineseLot()
    office = connect(lot)
    office.send(lot.file())
    office.send(decision("cancel", reason="wrong code"))
    assert (office.send(lot.file(mass_kg=9000)), office.dead) == ([], {})
    assert "a file is not recorded" in caplog.text
    assert office.send(lot.file(procedure=DESTRUCTION)) == []
    (said,) = office.dead.values()
    assert "is cancelled" in said


@pytest.mark.parametrize("is_answered", [True, False])
def test_a_number_that_was_cancelled_as_a_mistake_is_not_taken_for_a_return(connect, is_answered):
    lot = ChineseLot()
    office = connect(lot)
    office.send(lot.file(procedure="96"))
    office.send(decision("release"))
    office.send(decision("cancel", reason="wrong code"))
    if is_answered:
        lot.post.do("declaration.assign_import", KZ, lot.ucr, {"number": kazakh_number(1), "movements": []})
    assert office.send(lot.file(procedure=DESTRUCTION)) == []
    (said,) = office.dead.values()
    assert "comity inbound declare" in said
