"""When a statement must be bound to this ledger, and when its binding is checked."""

from dataclasses import replace
from hashlib import sha256

import pytest

from comity._contracts.governance.binding import genesis_sha256_in, must_bind, required_roles
from comity._contracts.governance.record import ROOT
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.parameters import encode_parameter, parameter_key
from comity._contracts.kernel.working_set import UnreadableRecord
from comity._ledger.binding import bound_cti
from comity._ledger.cbor import encode
from tests.support.contracts import corridor as c
from tests.support.contracts.governing import KZ, Governed, genesis

OURS = sha256(genesis().encode()).digest()
THEIRS = bytes(32)
SUBJECT = "kz/truck/new"


def outcome_of(version, bound_roles, bound_to):
    ledger = Governed.begin().under("governance", version)
    ledger.state.records[parameter_key("bound_roles")] = encode_parameter(bound_roles)
    enrolment = {"key": c.key_of("new").cose_key, "roles": ["truck"]}
    statement = c.fake_statement("registry.enrol", KZ, SUBJECT, enrolment, ledger.now_ms // 1000)
    if bound_to is not None:
        statement = replace(statement, cti=bound_cti(bound_to, SUBJECT, statement.cti))
    return ledger.execution().execute(statement, c.CHECK)


@pytest.mark.parametrize(
    ("version", "bound_roles", "bound_to", "outcome"),
    [
        (3, "all", None, Outcome.ACCEPTED),
        (3, "all", THEIRS, Outcome.ACCEPTED),
        (4, "none", None, Outcome.ACCEPTED),
        (4, "none", THEIRS, Outcome.BOUND_TO_OTHER_LEDGER),
        (4, "all", OURS, Outcome.ACCEPTED),
        (4, "all", None, Outcome.LEDGER_BINDING_REQUIRED),
        (4, "truck", None, Outcome.ACCEPTED),
        (4, "customs.registrar truck", None, Outcome.LEDGER_BINDING_REQUIRED),
    ],
)
def test_binding_is_checked_from_version_4_on(version, bound_roles, bound_to, outcome):
    assert outcome_of(version, bound_roles, bound_to) is outcome


@pytest.mark.parametrize(
    ("roles", "version", "required"),
    [("all", 4, "all"), ("all", 3, "none"), ("all", None, "none"), (None, 4, "none")],
)
def test_intake_requires_binding_of_the_same_roles_as_execution(roles, version, required):
    state = {
        parameter_key("bound_roles"): None if roles is None else encode_parameter(roles),
        "contract/governance": None if version is None else encode([version]),
    }
    assert required_roles(state.get) == required


def test_one_listed_role_among_several_requires_binding():
    assert must_bind("carrier truck", ["declarant", "carrier"])
    assert not must_bind("carrier truck", ["declarant"])


def test_a_state_without_the_hash_of_its_genesis_record_is_unreadable():
    records = Governed.begin().state.records
    assert genesis_sha256_in(records.get) == OURS
    del records[ROOT]
    with pytest.raises(UnreadableRecord, match="no hash of the genesis record"):
        genesis_sha256_in(records.get)
