"""The edges of how an export and its imports count against one truck. `tests/contracts/lots` plays whole stories."""

from dataclasses import replace

import pytest

from comity._contracts.declaration import import_coverage as coverage
from comity._contracts.declaration.additions import MAX_IMPORTS, MAX_IMPORTS_KEPT
from comity._contracts.declaration.consignment_record import ExportBalance
from comity._contracts.declaration.export_trucks import shipped_g
from comity._contracts.declaration.record import ListedGoods
from comity._contracts.verdict.crossing import crossing_time_ms
from comity._contracts.verdict.later_events import of_declaration, of_export
from comity._contracts.verdict.standings import ProjectedStandings
from tests.contracts.verdict.imports_support import (
    CANCELLED,
    EXAMINED,
    OTHER_TRUCK,
    REFUSED,
    TRUCK,
    export,
    imported,
)
from tests.contracts.verdict.records_support import BEFORE, NOW, STATEMENT, movement, names, note
from tests.support.harnesses.memory_post import MACHINES, T


def remarks(record, mrn=TRUCK):
    if mrn is None:
        return names(of_declaration(record))
    standings = ProjectedStandings({})
    # These tests are not about objections, which a refused truck never gets.
    return names(of_export(movement(), standings.export(record, mrn)._replace(is_refused=True), standings))


def test_the_net_mass_settles_a_cancellation_and_the_gross_mass_does_not():
    assert remarks(export(CANCELLED, imported("released", 10), net_t=10)) == {"(import:cancelled)"}
    assert remarks(export(CANCELLED, imported("released", 30), net_t=10)) == {"unassigned_import:cancelled"}


def test_releases_that_name_every_truck_cover_an_export():
    assert remarks(export(CANCELLED, imported("released", 30, movements=(TRUCK,)))) == {"(import:cancelled)"}


@pytest.mark.parametrize(("exported_t", "released_t"), [(None, 30), (30, None)])
def test_without_both_masses_a_later_release_leaves_a_cancellation_open(exported_t, released_t):
    record = export(CANCELLED, imported("released", released_t), net_t=exported_t)
    assert remarks(record) == {"unassigned_import:cancelled"}


def test_no_release_of_another_import_ends_an_examination():
    assert remarks(export(EXAMINED, imported("released"))) == {"import:under_control"}
    assert "import:under_control" in remarks(export(EXAMINED, CANCELLED, imported("released", 30)))


def test_the_whole_export_answers_for_every_truck():
    assert remarks(export(REFUSED, trucks=2), OTHER_TRUCK) == set()
    assert remarks(export(REFUSED, trucks=2), None) == {"import:cancelled"}
    assert remarks(export(CANCELLED, trucks=2), None) == {"import:cancelled"}


def test_the_partner_is_asked_about_an_examination_only_in_a_lot():
    assert coverage.import_questions(export(EXAMINED)) == []
    assert coverage.import_questions(export(EXAMINED, trucks=2)) == [coverage.ImportQuestion(EXAMINED)]


def test_a_list_that_may_lack_an_import_is_not_shown_whatever_is_released():
    declared = replace(imported("declared"), figures=None)
    many = (declared,) * MAX_IMPORTS
    assert remarks(export(*many)) == {"not_shown:imports"}
    assert remarks(export(*many, imported("released", 30))) == {"not_shown:imports"}
    assert remarks(export(*many, has_every_import=True)) == set()
    assert remarks(export(*(declared,) * MAX_IMPORTS_KEPT, has_every_import=True)) == {"not_shown:imports"}


def test_other_goods_and_a_far_greater_mass_each_contradict_the_export():
    assert remarks(export(imported("declared", 30, hs="720449"))) == {"figures:goods"}
    assert remarks(export(imported("declared", 60))) == {"figures:mass"}


def test_the_goods_of_a_separate_list_contradict_no_import():
    record = export(imported("declared", 30))
    content = replace(record.content, goods=(), listed=ListedGoods(STATEMENT, 1, 30 * T, (MACHINES,)))
    assert remarks(record.amended(content=content)) == set()


def test_too_great_a_total_is_a_notice_for_every_truck():
    record = export(*(imported("released", 60, number, movements=(TRUCK,)) for number in "12"), trucks=2)
    assert remarks(record) == remarks(record, OTHER_TRUCK) == {"import_total:mass"}


@pytest.mark.parametrize(("exits", "expected_g"), [(0, 0), (1, 30 * T)])
def test_before_masses_were_tracked_a_truck_had_the_whole_export(exits, expected_g):
    assert shipped_g(export().amended(consignment=None, exits=exits)) == expected_g


@pytest.mark.parametrize(("later_ms", "topic"), [(0, "recognition"), (1, "later_recognition")])
def test_a_lots_suspension_spares_only_the_trucks_that_crossed_before_it(later_ms, topic):
    record = export(trucks=2)
    suspended = replace(record.recognition, state="suspended", since_ms=crossing_time_ms(movement()) + later_ms)
    assert remarks(record.amended(recognition=suspended)) == {f"{topic}:suspended"}


def test_a_requested_amendment_leaves_the_verdict_open():
    assert remarks(export().amended(amendment=export().content)) == {"request:amendment"}


EXCESS = "version 1 declares 5 g less than has left or is under way"


@pytest.mark.parametrize(
    ("noted", "version", "shipped_t", "expected"),
    [
        (note("findings", text=EXCESS), 1, 60, "note:findings"),
        (note("findings", text=EXCESS), 1, 30, "(note:findings)"),
        (note("findings", text=EXCESS), 2, 60, "(note:findings)"),
        (note("findings", text="pests"), 2, 30, "note:findings"),
        (note("", text=EXCESS, status="pending"), 2, 30, "note:pending"),
    ],
)
def test_only_the_contracts_note_on_an_excess_ends_by_itself(noted, version, shipped_t, expected):
    record = export(version=version, notes=(noted,)).amended(consignment=ExportBalance(gone=((TRUCK, shipped_t * T),)))
    assert remarks(record) == {expected}


def test_releases_cover_an_export_from_before_masses_were_tracked():
    record = export(CANCELLED, imported("released", 30)).amended(consignment=None, exits=1)
    assert remarks(record) == {"(import:cancelled)"}


def test_the_same_mass_under_another_heading_settles_no_cancellation():
    assert "unassigned_import:cancelled" in remarks(export(CANCELLED, imported("released", 30, hs="690721")))


@pytest.mark.parametrize("released_t", [None, 1, 28, 30])
@pytest.mark.parametrize("movements", [None, (TRUCK,)])
def test_no_release_ends_a_named_refusal_but_one_under_its_number_asks(released_t, movements):
    record = export(REFUSED, imported("released", released_t, "1", follows_refusal=True, movements=movements))
    assert remarks(record) == {"import:cancelled"}
    assert [each.needs_repeat for each in coverage.import_questions(record)] == [True]


def test_declaring_a_refused_truck_again_neither_frees_it_nor_asks():
    record = export(REFUSED, imported("declared", 30, number="1", follows_refusal=True))
    assert (remarks(record), coverage.import_questions(record)) == ({"import:cancelled"}, [])


def release(number, *trucks, tonnes=None, since_ms=NOW):
    return replace(imported("released", tonnes, number, movements=trucks or None), since_ms=since_ms)


@pytest.mark.parametrize(
    ("releases", "expected"),
    [
        pytest.param([release("2"), release("3")], [], id="one for each other truck"),
        pytest.param([release("2"), release("3"), release("4")], [["4", "3", "2"]], id="one too many"),
        pytest.param([release("2"), release("3"), release("4", OTHER_TRUCK)], [["3", "2"]], id="the last examined"),
        pytest.param([release("2"), release("3"), release("4", TRUCK)], [], id="the extra one assigned"),
        pytest.param([release(each, since_ms=BEFORE) for each in "234"], [["4"]], id="all before the refusal"),
        pytest.param([release("2", tonnes=90)], [["2"]], id="the whole mass"),
        pytest.param([release("2", tonnes=89)], [], id="less"),
    ],
)
def test_the_partner_is_asked_about_releases_that_the_other_trucks_do_not_explain(releases, expected):
    questions = coverage.import_questions(export(REFUSED, *releases, trucks=3))
    assert [[each.number for each in question.releases] for question in questions] == expected


def test_a_refused_truck_that_has_gone_home_does_not_make_the_partner_assign_every_release():
    gone_home = replace(REFUSED, movements=("at home",))
    record = export(gone_home, release("2"), release("3"), release("4", TRUCK), trucks=3)
    assert coverage.import_questions(record) == []


@pytest.mark.parametrize(("released_t", "expected"), [(33, set()), (34, {"figures:mass"})])
def test_an_import_may_exceed_the_export_by_a_tenth(released_t, expected):
    assert remarks(export(imported("released", released_t))) == expected
