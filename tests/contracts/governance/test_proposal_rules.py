"""The rules for proposals that the ordinary course of a proposal does not exercise."""

from dataclasses import replace

import pytest

from comity._contracts.governance.changes import CONTRACT_LIST
from comity._contracts.governance.legal_basis import MAX_DATES_KEPT, legal_basis_periods, put_legal_basis_periods
from comity._contracts.governance.membership_decisions import decided_changes
from comity._contracts.governance.payloads import parse_contract_name, parse_proposal_id
from comity._contracts.governance.record import OPEN, last_change_key, proposal_key
from comity._contracts.kernel.identifiers import IdentifierError
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.parameters import PARAMETERS
from comity._contracts.kernel.working_set import UnreadableRecord, WorkingSet
from comity._ledger.algorithms import EDDSA, ES256, PrivateKey
from comity._ledger.cbor import encode
from comity._ledger.tlog.membership import MembershipRegister, add_step
from comity._ledger.tlog.note import COSIGNATURE_V1, VerifierKey, format_vkey
from tests.support.contracts import corridor as c
from tests.support.contracts.governing import CN, KZ, Governed, contract, genesis, parameter

P, Q = "kz-kgd/1", "kz-kgd/2"
OTHER_CHANGE = parameter("offer_lapse_s", 3_600)
SIGNERS = {"kz-kgd/signer": KZ, "cn-gacc/signer": CN}


@pytest.fixture
def ledger():
    return Governed.begin().under("governance", 3)


def take_effect(ledger, name):
    ledger.height = ledger.proposal(name).effect_height
    assert ledger.empty_block() == 1


def membership_text(founding):
    vkey = format_vkey(VerifierKey("kz-kgd-2", COSIGNATURE_V1, c.raw_ed25519("kz-kgd-2")))
    register = MembershipRegister.of_genesis(founding)
    return register.change([add_step("kz-kgd-2", "kz-kgd", "kz-kgd-2.example:7000", vkey)]).text()


def enrol_signer(ledger, name, alg=EDDSA):
    key = PrivateKey.generate(alg)
    ledger.must("registry.enrol", SIGNERS[name], name, {"key": key.public.cose_key, "roles": ["customs.registrar"]})
    return key


def propose_membership(ledger, key, text, *more, **fields):
    payload = {"title": "a validator", "changes": [*more, {"membership": {"change": text}}], **fields}
    return ledger.by("kz-kgd/signer", "propose", P, payload, key=key.public)


def decide_membership(ledger, *more):
    text = membership_text(genesis())
    proposer, approver = (enrol_signer(ledger, name) for name in SIGNERS)
    assert not propose_membership(ledger, proposer, text, *more, membership_signature=proposer.sign(text.encode()))
    approval = {"proposal": ledger.proposal(P).statement, "membership_signature": approver.sign(text.encode())}
    assert not ledger.by("cn-gacc/signer", "approve", P, approval, key=approver.public)
    take_effect(ledger, P)
    return text


def test_a_membership_change_needs_its_proposers_own_signature(ledger):
    key = enrol_signer(ledger, "kz-kgd/signer")
    text = membership_text(genesis())
    assert propose_membership(ledger, key, text) is Outcome.MEMBERSHIP_SIGNATURE_MISSING
    foreign = PrivateKey.generate(EDDSA).sign(text.encode())
    assert propose_membership(ledger, key, text, membership_signature=foreign) is Outcome.MEMBERSHIP_SIGNATURE_INVALID
    assert ledger.propose(P, OTHER_CHANGE, membership_signature=foreign) is Outcome.MEMBERSHIP_SIGNATURE_NOT_EXPECTED


def test_a_membership_change_is_signed_with_ed25519_only(ledger):
    key = enrol_signer(ledger, "kz-kgd/signer", ES256)
    text = membership_text(genesis())
    changes = [{"membership": {"change": text}}]
    payload = {"title": "a validator", "changes": changes, "membership_signature": key.sign(text.encode())}
    statement = c.fake_statement("governance.propose", "kz-kgd/signer", P, payload, ledger.now_ms // 1000, key.public)
    assert ledger.execution().execute(replace(statement, alg=ES256), c.CHECK) is Outcome.MEMBERSHIP_SIGNATURE_INVALID


def test_a_membership_change_of_another_network_is_rejected(ledger):
    key = enrol_signer(ledger, "kz-kgd/signer")
    text = membership_text(replace(genesis(), time_ms=c.START_MS + 1))
    outcome = propose_membership(ledger, key, text, membership_signature=key.sign(text.encode()))
    assert outcome is Outcome.MEMBERSHIP_CHANGE_OF_OTHER_NETWORK


def test_decided_membership_changes_are_not_confused_with_the_other_changes_of_their_proposal(ledger):
    ledger.agree(Q, OTHER_CHANGE)
    take_effect(ledger, Q)
    assert decided_changes(ledger.state) == []
    text = decide_membership(ledger, parameter("offer_lapse_s", 7_200, replaces=3_600))
    assert decided_changes(ledger.state) == [text]


@pytest.mark.parametrize("named", ["kz-kgd/absent", Q, P])
def test_a_membership_change_that_no_proposal_in_force_made_is_unreadable(ledger, named):
    ledger.agree(Q, OTHER_CHANGE)
    take_effect(ledger, Q)
    decide_membership(ledger)
    ledger.state.records[proposal_key(P)] = replace(ledger.proposal(P), state=OPEN).encode()
    ledger.state.records[last_change_key("membership")] = encode([named])
    with pytest.raises(UnreadableRecord, match="did not make it"):
        decided_changes(ledger.state)


@pytest.mark.parametrize("damage", ["lost", "open"])
def test_a_scheduled_proposal_that_is_not_approved_stops_execution(ledger, damage):
    ledger.agree(P, OTHER_CHANGE)
    proposal = ledger.proposal(P)
    ledger.state.write({proposal_key(P): None if damage == "lost" else replace(proposal, state=OPEN).encode()})
    ledger.height = proposal.effect_height
    with pytest.raises(LookupError, match="is not approved"):
        ledger.empty_block()


def test_a_second_upgrade_of_a_contract_replaces_the_first_in_the_list(ledger):
    ledger.agree(P, contract("registry", 1, 2), contract("declaration", 1, 2))
    take_effect(ledger, P)
    ledger.agree(Q, contract("registry", 2, 3, "1.2.0"))
    take_effect(ledger, Q)
    assert tuple(WorkingSet(ledger.state).row(CONTRACT_LIST)) == ("declaration", 2, "1.1.0", "registry", 3, "1.2.0")


@pytest.mark.parametrize("text", ["kz-kgd", "kz-kgd/", "kz-kgd/2027/1"])
def test_a_proposal_id_has_exactly_two_parts(text):
    with pytest.raises(IdentifierError):
        parse_proposal_id(text)


def test_a_contract_name_is_one_lower_case_word():
    with pytest.raises(IdentifierError):
        parse_contract_name("Escort/2")


def test_the_oldest_ended_dates_of_an_article_are_dropped_but_never_an_open_one():
    working = WorkingSet(c.DictState({}))
    open_dates = [(f"{2000 + number}-01-01", "") for number in range(MAX_DATES_KEPT + 1)]
    put_legal_basis_periods(working, "Pilot", "4", (("1990-01-01", "1991-01-01"), *open_dates))
    assert legal_basis_periods(working, "Pilot", "4") == tuple(open_dates)
    ended = [("1980-01-01", "1995-01-01"), ("1990-01-01", "1991-01-01")]
    put_legal_basis_periods(working, "Pilot", "4", (*ended, *open_dates[2:]))
    assert legal_basis_periods(working, "Pilot", "4") == (ended[0], *open_dates[2:])


@pytest.mark.parametrize(("version", "outcome"), [(2, Outcome.ACCEPTED), (3, Outcome.PARAMETER_OUT_OF_LIMITS)])
def test_from_version_3_on_every_authority_keeps_a_time_zone(version, outcome):
    ledger = Governed.begin().under("governance", version).under(*PARAMETERS["zones"].since)
    only_first = ledger.in_force("zones").split()[0]
    assert ledger.propose(P, parameter("zones", only_first, replaces=ledger.in_force("zones"))) is outcome
