"""Goods that pass through a warehouse count once, and an approved procedure is not called a release."""

from dataclasses import replace

import pytest

from comity._api.documents.inbound.comparison import ImportSide, comparison_report
from comity._contracts.declaration import import_coverage
from comity._contracts.declaration.export_trucks import is_lot
from comity._contracts.declaration.freed_trucks import freed_by_assignment
from comity._contracts.declaration.import_procedures import counted_imports, counted_procedures, import_state_text
from comity._contracts.declaration.procedure_marks import is_return, procedure_of, with_procedure
from comity._contracts.queries.figures.trade import trade_share
from tests.support.harnesses.memory_post import CN, MACHINES, MemoryPost, grams
from tests.support.lots.lot import Lot, number


def lot_with(**tonnes_by_procedure):
    lot = Lot(0, 30, MemoryPost())
    for serial, (procedure, tonnes) in enumerate(tonnes_by_procedure.items(), 1):
        lot.do("declare", serial, procedure=procedure, figures={"goods": [{"hs": MACHINES, "mass_g": grams(tonnes)}]})
        lot.do("release", serial)
    return lot


def record_of(lot):
    return lot.post.declaration(lot.ucr)


@pytest.mark.parametrize(
    ("imports", "counted", "released"),
    [
        ({"storage": 30, "from_storage": 10}, ["storage"], 10),
        ({"storage": 10, "from_storage": 30}, ["from_storage"], 30),
        ({"back_to_storage": 10, "from_storage": 30}, ["from_storage"], 30),
        ({"release": 10, "back_to_storage": 10, "from_storage": 10}, ["release"], 10),
        ({"storage": 10, "back_to_storage": 10, "from_storage": 20}, ["storage"], 10),
    ],
)
def test_stored_goods_count_on_entry_or_on_release(imports, counted, released):
    record = record_of(lot_with(**imports))
    assert list(map(procedure_of, counted_imports(record))) == counted
    assert import_coverage.released_once_g(record, import_coverage.releases_of(record)) == grams(released)


def test_releases_from_storage_count_if_no_entry_is_recorded():
    assert counted_procedures([]) == ("release", "from_storage")


def test_a_cancelled_import_does_not_count():
    lot = lot_with(release=30)
    lot.do("cancel", 1)
    assert counted_imports(record_of(lot)) == []


@pytest.mark.parametrize(
    ("state", "procedure", "word"),
    [
        ("released", "release", "released"),
        ("released", "from_storage", "released"),
        ("released", "storage", "approved"),
        ("declared", "storage", "declared"),
    ],
)
def test_only_a_release_is_described_as_one(state, procedure, word):
    assert import_state_text(state, procedure).split()[0] == word


def test_a_stated_release_removes_the_mark_of_another_procedure():
    assert with_procedure({"goods": [{"hs": MACHINES, "extension": "WHSE"}]}, "release") == {
        "goods": [{"hs": MACHINES}]
    }


def test_a_receipt_means_a_return_only_on_a_cancellation():
    (released,) = record_of(lot_with(release=30)).imports
    assert not is_return(replace(released, receipt=("return", 0)))


def test_an_export_is_a_lot_until_one_truck_has_nearly_all_of_it():
    record = replace(record_of(lot_with()), consignment=None)
    assert is_lot(record)
    assert not is_lot(replace(record, exits=1))


@pytest.mark.parametrize(("change", "is_superseded"), [({}, True), ({"version": 2}, False), ({"exits": 2}, False)])
def test_masses_settle_a_cancellation_only_for_one_truck_and_one_version(change, is_superseded):
    record = replace(record_of(lot_with(release=30)), **{"consignment": None, "exits": 1} | change)
    assert import_coverage.is_released_whole(record) == is_superseded


@pytest.mark.parametrize(
    ("procedure", "change", "freed"),
    [
        ("release", {"state": "cancelled"}, ["MRN"]),
        ("refusal", {}, ["MRN"]),
        ("refusal", {"movements": None}, []),
        ("release", {}, []),
    ],
)
def test_another_list_frees_only_trucks_that_were_refused(procedure, change, freed):
    record = record_of(lot_with(**{procedure: 30}))
    declared = replace(record.imports[0], **{"movements": ("MRN",)} | change)
    assert (
        freed_by_assignment(record.with_additions(imports=(declared,)), {"number": number(1), "movements": ["OTHER"]})
        == freed
    )


def warehoused(trucks=2):
    """Return a lot whose goods have all entered a warehouse, under the import 1."""
    lot = Lot(trucks, 30 * trucks, MemoryPost())
    declare(lot, 1, "storage", 30 * trucks)
    return lot


def declare(lot, serial, procedure, tonnes):
    lot.do("declare", serial, procedure=procedure, figures={"goods": [{"hs": MACHINES, "mass_g": grams(tonnes)}]})
    lot.do("release", serial)


def imported_t(lot):
    return trade_share(record_of(lot), "imported_g") / grams(1)


def test_stored_goods_that_are_refused_do_not_count_before_or_after_the_cancellation():
    lot = warehoused()
    declare(lot, 2, "from_storage", 30)
    assert imported_t(lot) == 60
    declare(lot, 3, "refusal", 30)
    assert imported_t(lot) == 30
    lot.do("cancel", 3)
    assert imported_t(lot) == 30
    lot.do("assign", 3, movements=lot.trucks[:1])
    assert imported_t(lot) == 30
    assert [each.get("may_have_refused_goods") for each in lot.view()["imports"]] == [True, None, None]
    assert [each["kind"] for each in lot.view()["differences"]] == ["short"]


def test_stored_goods_count_again_once_the_refusal_is_lifted():
    lot = warehoused()
    declare(lot, 2, "refusal", 60)
    lot.do("cancel", 2)
    assert imported_t(lot) == 0
    lot.post.do("declaration.assign_import", CN, lot.ucr, {"number": number(2), "movements": []})
    assert imported_t(lot) == 60


@pytest.mark.parametrize(("refused", "counted_t"), [(0, 0), (1, 30)])
def test_an_entry_counts_if_only_other_trucks_are_refused(refused, counted_t):
    lot = Lot(2, 60, MemoryPost())
    declare(lot, 1, "storage", 30)
    lot.do("assign", 1, movements=lot.trucks[:1])
    declare(lot, 2, "refusal", 30)
    lot.do("assign", 2, movements=[lot.trucks[refused]])
    assert imported_t(lot) == counted_t


def test_a_mistyped_import_leaves_stored_goods_counted():
    lot = warehoused()
    declare(lot, 2, "from_storage", 30)
    lot.do("cancel", 2)
    assert imported_t(lot) == 60


def test_the_comparison_leaves_out_an_entry_of_refused_goods():
    figures = {"goods": [{"hs": MACHINES, "mass_g": grams(30)}]}
    entry = ImportSide(number(1), "released", with_procedure(figures, "storage"), may_have_refused_goods=True)
    assert comparison_report("UCR", 1, figures, [entry])["result"] == "incomplete"
    assert [each["reason"] for each in comparison_report("UCR", 1, figures, [entry])["not_compared"]] == [
        "other_procedure"
    ]
