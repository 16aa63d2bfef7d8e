"""A reason code can stand in for the text of a decision, and begins the stored reason."""

from types import SimpleNamespace

import pytest

from comity._contracts.catalogue import CONTRACTS, newest_versions
from comity._contracts.kernel.machine import OFFICER
from comity._contracts.kernel.reasons import REASON_CODE, stated_reasons


@pytest.mark.parametrize(
    ("payload", "stored"),
    [
        ({"reason_code": "health"}, ("health",)),
        ({"reason": "weevils"}, ("weevils",)),
        ({"reason_code": "health", "reason": "weevils"}, ("health: weevils",)),
        ({"reason_code": "health", "reasons": ["weevils", "mould"]}, ("health: weevils", "mould")),
    ],
)
def test_a_code_begins_the_first_reason(payload, stored):
    assert stated_reasons(SimpleNamespace(payload=payload)) == stored


@pytest.mark.parametrize("name", ["declaration", "document"])
def test_an_event_with_a_code_is_an_officers_and_demands_the_code_or_a_text(name):
    contract = CONTRACTS[name, newest_versions()[name]]
    rows = [(event, row) for machine in contract.machines for (_, event), row in machine.transitions.items()]

    coded = [(event, row) for event, row in rows if REASON_CODE in contract.schemas[event].fields]
    guarded = [(event, row) for event, row in rows if "reason_is_given" in {each.__name__ for each in row.guards}]

    assert coded
    assert coded == guarded
    assert [event for event, row in coded if OFFICER not in {each.role for each in row.who}] == []
