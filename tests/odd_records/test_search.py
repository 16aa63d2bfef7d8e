"""A small run of the search for odd records, and checks that the search can find anything."""

import pytest

from comity._api.documents.formats.epcis.crossing import MovementTracker
from comity._api.tables import rows
from comity._contracts.execute import BlockExecution
from tests.odd_records.routes import ask_everything, asked_routes
from tests.odd_records.search import VariedHistory, accepted_steps, all_failures_of, draw_case, failures_of, shrink
from tests.support.contracts.today import ESCORT_WITH_MISTYPED_MASSES
from tests.support.odd_records import histories as h
from tests.support.odd_records.borders import ProvingPost
from tests.support.odd_records.histories import HISTORIES
from tests.support.odd_records.values import SERIAL_NUMBER, UNSIGNED_ONLY
from tests.support.odd_records.variations import Redate, SetField

AMOUNT = ("goods", 0, "quantities", 0, "amount")
# Each history once, with another category of variation for each.
SEEDS = range(0, len(HISTORIES) ** 2, len(HISTORIES) + 1)


def case_with(history, kind, path, value):
    step = [each.kind for each in HISTORIES[history]].index(kind)
    return VariedHistory(history, (SetField(step, path, value),), step)


def case_with_amount(history, kind, part, amount):
    return case_with(history, kind, (part, *AMOUNT), amount)._replace(escort=ESCORT_WITH_MISTYPED_MASSES)


@pytest.mark.parametrize("seed", SEEDS)
def test_no_contract_or_reader_fails_on_an_odd_history(seed):
    case = draw_case(seed)
    assert [str(each) for each in failures_of(case)] == [], f"python -m tests.odd_records --first {seed} --seeds 1"


def test_the_contracts_accept_every_step_of_the_ordinary_histories():
    for name, history in HISTORIES.items():
        assert accepted_steps(VariedHistory(name, (), 0)) == (set(range(len(history))), []), name


def test_every_route_that_is_asked_answers_for_some_ordinary_history():
    answered = set()
    for name in ("imported_lot", "registry_and_governance"):
        border = ProvingPost()
        for step in HISTORIES[name]:
            border.play(step)
        answered |= {route for route, _, answer in ask_everything(border) if answer.status_code == 200}
    assert answered == set(asked_routes())


@pytest.mark.parametrize(
    ("history", "kind", "part", "amount", "readers"),
    [
        ("certificate_that_is_not_required", "declaration.lodge", "content", SERIAL_NUMBER, {"contracts"}),
        ("amended_after_the_crossing", "declaration.request_amendment", "content", SERIAL_NUMBER, {"contracts"}),
        ("imported_lot", "declaration.declare_import", "figures", SERIAL_NUMBER, {"lists", "tables"}),
        ("imported_lot", "declaration.declare_import", "figures", UNSIGNED_ONLY, {"tables"}),
    ],
)
def test_a_number_beyond_64_bits_costs_only_its_statement_or_record(history, kind, part, amount, readers):
    failures = all_failures_of(case_with_amount(history, kind, part, amount))
    assert [str(each) for each in failures if not each.is_contained_overflow] == []
    assert {each.reader for each in failures} >= readers


def test_an_error_of_a_reader_is_found_and_reduced_to_its_cause(monkeypatch):
    monkeypatch.setattr(MovementTracker, "_report", lambda _, payload: payload["code"] == "01" and payload["seal"])
    cause = case_with("groupage_with_an_incident", "escort.incident", ("code",), "01")
    case = cause._replace(variations=(Redate(0, 60), *cause.variations, Redate(1, 60)))
    failure = failures_of(case, ["documents"])[0]
    assert failure.message == "KeyError: 'seal'"
    assert shrink(case, failure) == cause


@pytest.mark.parametrize(
    ("owner", "name", "reader"), [(BlockExecution, "_apply", "contracts"), (rows, "of_trade", "tables")]
)
def test_an_error_is_found_although_the_program_contains_it(monkeypatch, owner, name, reader):
    def broken(*arguments):
        if h.UCR in repr(arguments) or h.UCR in repr(getattr(arguments[-2], "statement", "")):
            raise ZeroDivisionError
        return original(*arguments)

    original = getattr(owner, name)
    monkeypatch.setattr(owner, name, broken)
    # The huge amount excuses only an overflow.
    case = case_with_amount("sent_back", "declaration.lodge", "content", SERIAL_NUMBER)
    assert {each.reader for each in failures_of(case, ["tables"])} == {reader}


def test_an_overflow_is_found_if_no_amount_is_absurd(monkeypatch):
    monkeypatch.setattr(rows, "import_items", lambda _: [("1001", 2**63)])
    assert [each.reader for each in failures_of(VariedHistory("imported_lot", (), 0), ["tables"])] != []
