"""The edges of how an export and its imports count against one truck. `tests/contracts/lots` plays whole stories."""

from dataclasses import replace

import pytest

from comity._contracts.audit.dependent_movements import faults_of
from comity._contracts.declaration import import_coverage as coverage
from comity._contracts.declaration.additions import MAX_IMPORTS, MAX_IMPORTS_KEPT
from comity._contracts.declaration.consignment_record import Consignment
from comity._contracts.declaration.record import ListedGoods
from comity._contracts.escort.summary.later_events import of_declaration
from tests.contracts.escort.summary.imports_support import (
    CANCELLED,
    EXAMINED,
    FLEET,
    OTHER_TRUCK,
    REFUSED,
    TRUCK,
    export,
    imported,
)
from tests.contracts.escort.summary.records_support import AFTER, BEFORE, NOW, STATEMENT, UCR, names, note
from tests.contracts.escort.v4.post_support import MACHINES, T


def remarks(record, mrn=TRUCK):
    return names(of_declaration(record, mrn, NOW))


@pytest.mark.parametrize(("trucks", "version"), [(2, 1), (1, 2)])
def test_heavy_packaging_does_not_keep_releases_from_covering_an_export(trucks, version):
    record = export(CANCELLED, imported("released", 10 * trucks), trucks=trucks, net_t=10, version=version)
    assert remarks(record) == {"(import:cancelled)"}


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


def test_a_refused_truck_is_freed_by_a_release_of_its_net_mass():
    release = imported("released", 10, number="1", follows_refusal=True, movements=(TRUCK,))
    unrelated = imported("declared", movements=(OTHER_TRUCK,))
    assert remarks(export(REFUSED, release, unrelated, trucks=2, net_t=10)) == {"(import:cancelled)"}
    assert remarks(export(REFUSED, release, unrelated, trucks=2)) == {"import:cancelled"}


@pytest.mark.parametrize(
    ("state", "follows_refusal", "is_asked"),
    [("released", True, True), ("released", False, False), ("declared", True, False)],
)
def test_the_partner_is_asked_about_a_release_that_may_free_part_of_a_refusal(state, follows_refusal, is_asked):
    sample = imported(state, 1, number="1", follows_refusal=follows_refusal)
    assert bool(coverage.awaiting_assignment(export(REFUSED, sample))) is is_asked


def test_the_partner_is_asked_about_an_examination_only_in_a_lot():
    assert coverage.awaiting_assignment(export(EXAMINED)) == []
    assert coverage.awaiting_assignment(export(EXAMINED, trucks=2)) == [EXAMINED]


def test_a_list_that_may_lack_an_import_is_not_shown_until_releases_cover_the_export():
    declared = replace(imported("declared"), figures=None)
    many = (declared,) * MAX_IMPORTS
    assert remarks(export(*many)) == {"not_shown:imports"}
    assert remarks(export(*many, imported("released", 30))) == set()
    assert remarks(export(*many, has_every_import=True)) == set()
    assert remarks(export(*(declared,) * MAX_IMPORTS_KEPT, has_every_import=True)) == {"not_shown:imports"}


def test_other_goods_and_a_far_greater_mass_each_contradict_the_export():
    assert remarks(export(imported("declared", 30, hs="720449"))) == {"figures:goods"}
    assert remarks(export(imported("declared", 60))) == {"figures:mass"}


def test_the_goods_of_a_separate_list_contradict_no_import():
    record = export(imported("declared", 30))
    content = replace(record.content, goods=(), listed=ListedGoods(STATEMENT, 1, 30 * T, (MACHINES,)))
    assert remarks(record.amended(content=content)) == set()


def test_too_great_a_total_counts_only_against_trucks_with_a_release():
    record = export(*(imported("released", 60, number, movements=(TRUCK,)) for number in "12"), trucks=2)
    assert (remarks(record), remarks(record, OTHER_TRUCK)) == ({"import_total:mass"}, set())


@pytest.mark.parametrize(("exits", "expected_g"), [(0, 0), (1, 30 * T)])
def test_before_masses_were_tracked_a_truck_had_the_whole_export(exits, expected_g):
    assert coverage.shipped_g(export().amended(consignment=None, exits=exits)) == expected_g


@pytest.mark.parametrize(("since_ms", "topic"), [(BEFORE, "recognition"), (AFTER, "later_recognition")])
def test_a_lots_suspension_spares_only_the_trucks_that_crossed_before_it(since_ms, topic):
    record = export(trucks=2)
    suspended = replace(record.recognition, state="suspended", since_ms=since_ms)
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
    record = export(version=version, notes=(noted,)).amended(consignment=Consignment(gone=((TRUCK, shipped_t * T),)))
    assert remarks(record) == {expected}


@pytest.mark.parametrize(
    ("released_t", "expected"), [(28, "(import:cancelled)"), (20, "not_shown:release"), (13, "import:cancelled")]
)
def test_without_a_net_mass_a_shortfall_of_up_to_half_may_be_packaging(released_t, expected):
    release = imported("released", released_t, number="1", follows_refusal=True)
    assert remarks(export(REFUSED, release, net_t=None)) == {expected}


@pytest.mark.parametrize(
    ("state", "movements", "is_freed"),
    [
        ("released", (TRUCK,), True),
        ("declared", (TRUCK,), False),
        ("released", (OTHER_TRUCK,), False),
        ("released", None, False),
    ],
)
def test_only_releases_for_the_same_truck_make_up_its_load(state, movements, is_freed):
    part = imported("released", 20, number="1", follows_refusal=True, movements=(TRUCK,))
    record = export(REFUSED, part, imported(state, 10, movements=movements), trucks=2)
    assert remarks(record) == {"(import:cancelled)" if is_freed else "import:cancelled"}


def with_forgotten_load(released_t):
    release = imported("released", released_t, number="1", follows_refusal=True)
    return export(REFUSED, release).amended(consignment=Consignment(gone_earlier=(1, 30 * T)))


@pytest.mark.parametrize(
    ("own_t", "expected"), [(30, "import:cancelled"), (10, "(import:cancelled)"), (0, "not_shown:release")]
)
def test_a_load_that_the_export_has_forgotten_is_never_guessed(own_t, expected):
    assert names(of_declaration(with_forgotten_load(10), TRUCK, NOW, own_t * T)) == {expected}


def test_the_audit_looks_at_such_a_truck_again_when_its_release_changes():
    key = f"declaration/{UCR}"
    before, after = (faults_of({key: with_forgotten_load(tonnes).encode()}, key) for tonnes in (30, 10))
    assert after - before
    assert faults_of({key: with_forgotten_load(30).amended(version=2).encode()}, key) - before


def test_a_forgotten_load_does_not_soften_a_shortfall_that_the_trucks_own_load_proves():
    sample = imported("released", 1, number="1", follows_refusal=True, movements=(TRUCK, OTHER_TRUCK))
    record = export(REFUSED, sample, trucks=2).amended(consignment=Consignment(gone_earlier=(2, 60 * T)))
    assert names(of_declaration(record, TRUCK, NOW, 30 * T)) == {"import:cancelled"}


@pytest.mark.parametrize(("released_t", "movements"), [(10, (TRUCK, OTHER_TRUCK)), (None, (TRUCK,))])
def test_a_release_whose_share_is_not_known_may_make_up_a_load(released_t, movements):
    part = imported("released", 20, number="1", follows_refusal=True, movements=(TRUCK,))
    record = export(REFUSED, part, imported("released", released_t, movements=movements), trucks=2)
    assert remarks(record) == {"not_shown:release"}


def test_a_small_excess_weight_does_not_keep_releases_from_covering_an_export():
    heavy = Consignment(gone=((TRUCK, 31 * T), (OTHER_TRUCK, 30 * T)))
    record = export(CANCELLED, imported("released", 60), trucks=2).amended(consignment=heavy)
    assert remarks(record) == {"(import:cancelled)"}


def test_releases_cover_an_export_from_before_masses_were_tracked():
    record = export(CANCELLED, imported("released", 30)).amended(consignment=None, exits=1)
    assert remarks(record) == {"(import:cancelled)"}


def test_declaring_a_refused_truck_again_does_not_free_it():
    assert remarks(export(REFUSED, imported("declared", 30, number="1", follows_refusal=True))) == {"import:cancelled"}


def test_an_unclear_release_softens_no_other_trucks_refusal_and_is_settled_by_the_empty_list():
    release = imported("released", 20, number="1", follows_refusal=True, movements=(TRUCK,))
    both = replace(REFUSED, movements=(TRUCK, OTHER_TRUCK))
    assert remarks(export(both, release, trucks=2, net_t=None), None) == {"import:cancelled"}
    assert coverage.awaiting_assignment(export(replace(REFUSED, movements=()), release, net_t=None)) == []


def test_a_truck_that_is_weighed_a_little_heavier_is_freed_by_the_whole_net_mass():
    release = imported("released", 9, number="1", follows_refusal=True)
    record = export(REFUSED, release, net_t=9).amended(consignment=Consignment(gone=((TRUCK, 31 * T),)))
    assert remarks(record) == {"(import:cancelled)"}


@pytest.mark.parametrize(
    ("named", "other_t", "other_named"), [(FLEET[:1], 1, FLEET[:2]), (FLEET[:2], None, FLEET[1:2])]
)
def test_a_release_that_cannot_make_up_the_load_softens_no_refusal(named, other_t, other_named):
    sample = imported("released", 1, number="1", follows_refusal=True, movements=named)
    record = export(REFUSED, sample, imported("released", other_t, movements=other_named), trucks=2)
    assert remarks(record) == {"import:cancelled"}


def test_a_truck_with_more_packaging_than_the_others_does_not_hide_in_their_release():
    # The net masses are 2, 29 and 29 t.
    loads = Consignment(gone=tuple(zip(FLEET[:3], (6 * T, 42 * T, 42 * T), strict=True)))
    release = imported("released", 58, number="1", follows_refusal=True, movements=FLEET[:3])
    assert remarks(export(REFUSED, release, trucks=3, net_t=20).amended(consignment=loads)) == {"not_shown:release"}


def test_a_later_release_without_any_figures_leaves_a_cancellation_open():
    assert remarks(export(CANCELLED, replace(imported("released"), figures=None))) == {"unassigned_import:cancelled"}


def test_a_sample_of_other_goods_leaves_a_truck_of_a_lot_refused():
    sample = imported("released", 1, number="1", hs="690721", follows_refusal=True)
    assert "import:cancelled" in remarks(export(REFUSED, sample, trucks=2))


@pytest.mark.parametrize(
    ("released_t", "expected"), [(None, "not_shown:release"), (30, "not_shown:release"), (60, "(import:cancelled)")]
)
def test_a_release_that_names_no_truck_frees_one_only_with_its_whole_lot(released_t, expected):
    release = imported("released", released_t, number="1", follows_refusal=True)
    assert remarks(export(REFUSED, release, trucks=2)) == {expected}


def test_the_release_of_a_single_truck_cannot_be_another_trucks():
    release = imported("released", 30, number="1", hs="690721", follows_refusal=True)
    assert "(import:cancelled)" in remarks(export(REFUSED, release))
