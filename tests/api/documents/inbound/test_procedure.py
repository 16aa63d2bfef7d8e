"""Receipts and declarations become statements that the contract accepts, in whatever order they come."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.interface import InputFile, ReadOptions
from comity._api.documents.inbound.inputs import InputError, group_inputs, read_input
from comity._api.documents.inbound.procedure import Result, plan
from comity._contracts.declaration.views import declaration_view
from tests.support.contracts import corridor as c
from tests.support.contracts.samples import lodged, wheat
from tests.support.contracts.today import PARTNER
from tests.support.formats.decmessage import NUMBER, example, receipt
from tests.support.lots.returns import return_file

ACCEPTED = lodged(wheat(), "accept")
IMPORT = example("cn-import.xml")
SAVED = example("cn-receipts/1-saved.xml")
OTHER_NUMBER = "940520261000000018"


def groups(*files, number=""):
    inputs = [read_input(InputFile(data, f"file {n}"), ReadOptions()) for n, data in enumerate(files)]
    return group_inputs((each for found in inputs for each in found), number)


def recorded(ledger):
    return next(iter(declaration_view(ledger.declaration(c.UCR))["imports"]), None)


def record(ledger, *files, **options):
    """Carry out the plan for the files, and return its results. The contract must accept every statement."""
    results = []
    for group in groups(*files, number=options.pop("number", "")):
        for step in plan(group, recorded(ledger), **options):
            if step.result is Result.TO_RECORD:
                ledger.takes(PARTNER, step.event, dict(step.payload))
            results.append(step.event or step.result)
    return results


def test_a_release_that_comes_first_also_records_the_number_and_late_receipts_change_nothing():
    ledger = ACCEPTED.copy()
    assert record(ledger, receipt("P", "12:00:00")) == ["declare_import", "release_import"]
    late = [receipt("P", "12:00:00"), receipt("C", "11:00:00"), receipt("L"), receipt("7", number="")]
    assert record(ledger, *late) == ["no_decision", "already_recorded", "superseded", "already_recorded"]
    assert (recorded(ledger)["state"], recorded(ledger)["receipt"]["code"]) == ("released", "P")


def test_a_repeated_release_does_not_end_a_later_control():
    ledger = ACCEPTED.copy()
    record(ledger, receipt("P", "12:00:00"), receipt("C", "13:00:00"))
    assert record(ledger, receipt("P", "12:00:00")) == ["superseded"]
    assert record(ledger, receipt("P", "14:00:00")) == ["release_import"]


def test_an_old_receipt_does_not_undo_what_an_officer_entered():
    ledger = ACCEPTED.copy()
    old = receipt("P").replace(b"2026-11-03", b"2026-01-03")
    record(ledger, old)
    ledger.takes(PARTNER, "control_import", {"number": NUMBER})
    assert record(ledger, old) == ["superseded"]


def test_closing_waits_for_the_release():
    ledger = ACCEPTED.copy()
    assert record(ledger, receipt("L"), receipt("R", "15:00:00")) == ["declare_import", "waiting"]
    assert record(ledger, receipt("R", "15:00:00"), receipt("K", "12:00:00")) == ["release_import", "clear_import"]


def test_files_that_come_again_do_not_revive_a_cancelled_declaration():
    ledger = ACCEPTED.copy()
    files = (IMPORT, SAVED, receipt("L"))
    record(ledger, *files)
    assert record(ledger, receipt("D", "11:00:00")) == ["cancel_import"]
    assert record(ledger, *files) == ["no_decision", "superseded", "superseded"]


def test_receipts_that_decide_nothing_say_so():
    ledger = ACCEPTED.copy()
    files = (receipt("E"), receipt("Q"), receipt("P", number="940520260000000018"))
    assert sorted(record(ledger, *files)) == ["no_decision", "no_decision", "unknown_code"]
    assert recorded(ledger) is None


@settings(max_examples=40, derandomize=True, deadline=None)
@given(st.sampled_from(["LP", "LCP", "LKP", "LCKPR", "LKR", "LPC", "LCPCP", "LCD", "LDLP"]), st.data())
def test_any_order_and_repetition_ends_in_the_state_of_the_last_receipt(history, data):
    files = [receipt(code, f"1{hour}:00:00") for hour, code in enumerate(history)]
    expected, ledger = ACCEPTED.copy(), ACCEPTED.copy()
    assert set(record(expected, *files)) <= {
        f"{name}_import" for name in ("declare", "control", "release", "clear", "cancel")
    }
    for batch in data.draw(st.lists(st.lists(st.sampled_from(files), min_size=1, max_size=3), max_size=6)):
        record(ledger, *batch)
    record(ledger, *data.draw(st.permutations(files)))
    assert recorded(ledger)["state"] == recorded(expected)["state"]
    assert not any(result.endswith("_import") for result in record(ledger, *files))


def test_figures_are_replaced_only_on_request():
    ledger = ACCEPTED.copy()
    corrected = example("cn-import.xml", ("<FirstQty>33000", "<FirstQty>32900"))
    assert record(ledger, IMPORT, number=NUMBER) == ["declare_import"]
    assert record(ledger, IMPORT, number=NUMBER) == ["already_recorded"]
    assert record(ledger, corrected, number=NUMBER) == ["conflict"]
    assert record(ledger, corrected, number=NUMBER, amend=True) == ["amend_import"]
    assert recorded(ledger)["figures"]["goods"][0]["mass_g"] == 32_900_000


def test_a_declaration_finds_its_number_through_its_receipts():
    other = receipt("L", number=OTHER_NUMBER, reference="I20260000000000018")
    found = {group.number: group.declaration is not None for group in groups(other, receipt("L"), IMPORT, SAVED)}
    assert found == {"": False, NUMBER: True, OTHER_NUMBER: False}
    with pytest.raises(InputError, match="has no customs number"):
        groups(IMPORT, SAVED, other)
    with pytest.raises(InputError, match=f"got {NUMBER} and {OTHER_NUMBER}"):
        groups(IMPORT, SAVED, receipt("L"), number=OTHER_NUMBER)


def test_a_draft_without_references_takes_the_only_number_among_the_receipts():
    draft = example("cn-import.xml", ("202611170000000017", ""))
    assert groups(draft, receipt("L"), receipt("P"))[0].declaration is not None
    with pytest.raises(InputError, match="expected one customs number"):
        groups(draft, receipt("L"), receipt("L", number=OTHER_NUMBER))


def test_a_kazakh_import_is_read_and_its_release_number_is_not_taken_for_a_decision():
    mark = "<cacdo:GoodsReleaseIdDetails><csdo:EventDate>2026-11-18</csdo:EventDate></cacdo:GoodsReleaseIdDetails>"
    data = example("wheat-r055.xml", (">ЭК<", ">ИМ<"), ("</gd:GoodsDeclaration>", f"{mark}</gd:GoodsDeclaration>"))
    (step,) = plan(groups(data, number="57301/181126/0000018")[0], None)
    assert (step.event, step.payload["figures"]["goods"][0]["hs"]) == ("declare_import", "1001990000")
    assert "record a release with `comity inbound release`" in step.detail


@pytest.mark.parametrize(
    ("data", "message"),
    [
        (example("cn-export.xml"), "expected an import declaration, got one with direction export"),
        (example("cn-import.xml", ("1001990001", "")), "item 1: expected a tariff code"),
        (example("cn-import.xml", ("<GQty>33", "<GQty>3,3")), "GQty: expected a number"),
        (example("cn-import.xml", (">USD<", ">XXX<")), "TradeCurr: expected a code"),
    ],
)
def test_a_file_without_usable_figures_is_refused(data, message):
    with pytest.raises(FormatError, match=message):
        groups(data, number=NUMBER)


def test_a_header_that_contradicts_its_items_is_reported_also_if_the_items_are_already_recorded():
    ledger = ACCEPTED.copy()
    contradictory = IMPORT.replace(b"<NetWt>33000", b"<NetWt>23000")
    warning = "the net mass in kg is 23000, but the items add up to 33000"

    def detail_of(file):
        (group,) = groups(file, number=NUMBER)
        (step,) = plan(group, recorded(ledger))
        return step.detail

    assert "WARNING" not in detail_of(IMPORT)
    assert warning in detail_of(contradictory)
    record(ledger, IMPORT, number=NUMBER)
    assert warning in detail_of(contradictory)


def test_a_release_that_is_dated_after_a_direct_return_does_not_revive_it():
    ledger = ACCEPTED.copy()
    record(ledger, return_file(), number=NUMBER)
    later = receipt("P").replace(b"2026-11-03", b"2027-11-03")
    assert record(ledger, later) == ["no_decision"]
    assert recorded(ledger)["state"] == "cancelled"
