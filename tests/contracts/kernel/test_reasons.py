"""A reason code can stand in for the text of an officer's decision, and of no other statement."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from comity._contracts.catalogue import CONTRACTS
from comity._contracts.kernel.machine import OFFICER, AllowedSender, Transition
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.reasons import with_reason_codes
from comity._contracts.kernel.schema import Field, Schema, octets

BASE = CONTRACTS["declaration", 1]


def coded(role, field):
    row = Transition((AllowedSender(role, None),), lambda context: context.payload["reason"], ())
    machine = replace(BASE.machines[0], transitions={("state", "event"): row})
    return with_reason_codes(
        replace(BASE, machines=(machine,), schemas={"event": Schema((field,))}), Outcome.DECLARATION_REASON_MISSING
    )


@pytest.mark.parametrize(
    ("role", "name", "required"), [("declarant", "reason", True), (OFFICER, "other", True), (OFFICER, "reason", False)]
)
def test_other_statements_get_no_code(role, name, required):
    field = Field(name, octets(1, 1), required=required)
    assert coded(role, field).schemas["event"].fields == (field,)


def test_a_code_alone_becomes_the_reason():
    contract = coded(OFFICER, Field("reason", octets(1, 1)))
    (row,) = contract.machines[0].transitions.values()
    assert not contract.schemas["event"].fields[0].required
    assert row.effect(SimpleNamespace(payload={"reason_code": "health"})) == "health"
