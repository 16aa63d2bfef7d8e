"""Governance under attack: one side alone, a late approval or an approval of something else must change nothing."""

from dataclasses import replace
from types import SimpleNamespace
from typing import Any

import pytest

from comity._contracts.execute import BlockExecution, genesis_state, next_deadline_ms
from comity._contracts.governance import record as g
from comity._contracts.governance.changes import changes_refusal
from comity._contracts.governance.rules.proposals import MAX_OPEN_PROPOSALS
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.parameters import PARAMETERS, encode_parameter, parameter_key
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.releases import ReleaseNeeded, upcoming_unsupported_versions
from comity._ledger.cbor import encode
from comity._ledger.tlog.membership import MAX_NUMBER, MembershipRegister, add_step
from comity._ledger.tlog.note import COSIGNATURE_V1, NoteSigner, VerifierKey, format_vkey
from tests.support.contracts import corridor as c
from tests.support.contracts import stages as s
from tests.support.contracts.governing import (
    CN,
    CN_DEPUTY,
    DEPUTY_KEYS,
    KZ,
    KZ_DEPUTY,
    LEAD,
    Governed,
    contract,
    genesis,
    parameter,
)

P = "kz-kgd/1"
Q = "cn-gacc/1"
LAPSE = parameter("offer_lapse_s", 3_600)
WIDER = parameter("corridor_m", 3_000)


@pytest.fixture
def ledger() -> Governed:
    return Governed.begin()


# One side alone.


def test_the_proposing_side_cannot_approve_its_own_proposal_by_whichever_registrar(ledger: Governed) -> None:
    assert ledger.propose(P, LAPSE) is Outcome.ACCEPTED
    for who in (KZ, KZ_DEPUTY):
        assert ledger.answer("approve", P, who) is Outcome.SIDE_ALREADY_APPROVED
    assert ledger.proposal(P).state == g.OPEN
    ledger.until(ledger.height + 3 * LEAD)
    assert ledger.in_force("offer_lapse_s") == PARAMETERS["offer_lapse_s"].default


def test_the_side_that_approved_cannot_reject_it_afterwards(ledger: Governed) -> None:
    ledger.agree(P, LAPSE)
    assert ledger.answer("reject", P) is Outcome.PROPOSAL_TRANSITION_NOT_ALLOWED


def test_nobody_but_a_registrar_takes_part(ledger: Governed) -> None:
    assert ledger.propose(P, LAPSE, who="kz-kgd/officer") is Outcome.ROLE_NOT_ALLOWED
    assert ledger.propose(P, LAPSE) is Outcome.ACCEPTED
    assert ledger.answer("approve", P, "kz-kgd/officer") is Outcome.ROLE_NOT_ALLOWED


def test_the_partner_cannot_withdraw_and_the_proposer_cannot_reject(ledger: Governed) -> None:
    ledger.propose(P, LAPSE)
    assert ledger.answer("withdraw", P, CN) is Outcome.PROPOSAL_OF_OTHER_SIDE
    assert ledger.answer("reject", P, KZ) is Outcome.SIDE_ALREADY_APPROVED


def test_no_side_takes_a_proposal_id_of_the_other(ledger: Governed) -> None:
    assert ledger.propose("cn-gacc/9", LAPSE) is Outcome.PROPOSAL_ID_OF_OTHER_AUTHORITY
    assert ledger.propose("kz/9", LAPSE) is Outcome.ACCEPTED


def test_neither_side_alone_can_withdraw_an_approved_proposal(ledger: Governed) -> None:
    ledger.agree(P, LAPSE)
    assert ledger.answer("withdraw", P, KZ) is Outcome.ACCEPTED
    assert ledger.answer("withdraw", P, KZ_DEPUTY) is Outcome.SIDE_ALREADY_WITHDREW
    ledger.until(ledger.proposal(P).effect_height)
    assert ledger.empty_block() == 1
    assert ledger.in_force("offer_lapse_s") == 3_600


def test_both_sides_can_withdraw_a_proposal_before_it_takes_effect(ledger: Governed) -> None:
    ledger.agree(P, LAPSE, height=ledger.height + 10)
    assert ledger.answer("withdraw", P, KZ) is Outcome.ACCEPTED
    assert ledger.answer("withdraw", P, CN) is Outcome.ACCEPTED
    assert ledger.proposal(P).state == g.WITHDRAWN
    assert ledger.propose(Q, LAPSE, who=CN) is Outcome.ACCEPTED  # nothing of it is pending any more
    ledger.until(ledger.height + 12)
    assert ledger.in_force("offer_lapse_s") == PARAMETERS["offer_lapse_s"].default


def test_a_revoked_registrar_key_cannot_take_part(ledger: Governed) -> None:
    kid = DEPUTY_KEYS[CN_DEPUTY].kid
    ledger.propose(P, LAPSE)
    ledger.must("registry.revoke", CN, CN_DEPUTY, {"kid": kid, "reason": "lost"})
    assert ledger.answer("approve", P, CN_DEPUTY) is Outcome.KEY_REVOKED


def test_an_approval_given_before_its_key_was_revoked_stays(ledger: Governed) -> None:
    kid = DEPUTY_KEYS[CN_DEPUTY].kid
    ledger.propose(P, LAPSE)
    assert ledger.answer("approve", P, CN_DEPUTY) is Outcome.ACCEPTED
    ledger.must("registry.revoke", CN, CN_DEPUTY, {"kid": kid, "reason": "lost"})
    ledger.until(ledger.proposal(P).effect_height)
    assert ledger.empty_block() == 1


# Approving a different proposal.


def test_an_approval_of_another_statement_is_rejected(ledger: Governed) -> None:
    ledger.propose(P, LAPSE)
    ledger.propose("kz-kgd/2", WIDER)
    other = ledger.proposal("kz-kgd/2").statement
    assert ledger.answer("approve", P, proposal=other) is Outcome.PROPOSAL_DIFFERS
    assert ledger.answer("reject", P, proposal=bytes(32)) is Outcome.PROPOSAL_DIFFERS


def test_a_proposal_id_cannot_be_reused(ledger: Governed) -> None:
    ledger.propose(P, LAPSE)
    assert ledger.propose(P, WIDER) is Outcome.PROPOSAL_ALREADY_MADE
    assert ledger.answer("withdraw", P, KZ) is Outcome.ACCEPTED
    assert ledger.propose(P, WIDER) is Outcome.PROPOSAL_ALREADY_MADE


def test_a_second_approval_is_rejected(ledger: Governed) -> None:
    ledger.agree(P, LAPSE)
    assert ledger.answer("approve", P) is Outcome.PROPOSAL_TRANSITION_NOT_ALLOWED
    ledger.until(ledger.proposal(P).effect_height)
    ledger.empty_block()
    assert ledger.answer("approve", P) is Outcome.PROPOSAL_TRANSITION_NOT_ALLOWED


# Heights.


def test_a_change_takes_effect_at_its_height_and_not_before(ledger: Governed) -> None:
    height = ledger.height + 20
    ledger.agree(P, LAPSE, height=height)
    ledger.until(height - 1)
    before = ledger.execution()
    before.begin()
    assert (before.fired, ledger.in_force("offer_lapse_s")) == (0, 1_800)
    ledger.until(height)
    assert (ledger.empty_block(), ledger.in_force("offer_lapse_s")) == (1, 3_600)
    assert ledger.proposal(P).state == g.IN_FORCE
    assert ledger.proposal(P).since_height == height


def test_without_a_height_it_takes_effect_the_governed_lead_after_the_last_approval(ledger: Governed) -> None:
    ledger.propose(P, LAPSE)
    approved_at = ledger.height
    ledger.answer("approve", P)
    assert ledger.proposal(P).effect_height == approved_at + LEAD


def test_a_height_that_has_passed_is_not_proposed(ledger: Governed) -> None:
    for height in (1, ledger.height, ledger.height + LEAD - 1):
        assert ledger.propose(P, LAPSE, height=height) is Outcome.EFFECT_HEIGHT_TOO_EARLY
    assert ledger.propose(P, LAPSE, height=ledger.height + LEAD) is Outcome.ACCEPTED


def test_an_approval_that_comes_late_moves_the_height_by_the_lead_and_never_into_the_past(ledger: Governed) -> None:
    ledger.propose(P, LAPSE, height=ledger.height + LEAD)
    ledger.until(ledger.height + 30)
    approved_at = ledger.height
    ledger.answer("approve", P)
    assert ledger.proposal(P).effect_height == approved_at + LEAD


def test_a_statement_in_the_block_of_the_height_is_judged_by_the_new_parameter(ledger: Governed) -> None:
    ledger.agree(P, parameter("iat_skew_hard_s", 600))
    height = ledger.proposal(P).effect_height
    ledger.until(height - 1)
    reason = {"kid": DEPUTY_KEYS[CN_DEPUTY].kid, "reason": "old"}
    assert ledger.send("registry.suspend", CN, CN_DEPUTY, reason, age_s=700) is Outcome.ACCEPTED
    assert ledger.send("registry.resume", CN, CN_DEPUTY, reason, age_s=700) is Outcome.IAT_TOO_OLD
    assert ledger.in_force("iat_skew_hard_s") == 600


# Time.


def test_an_expired_proposal_cannot_be_approved_even_in_the_same_block(ledger: Governed) -> None:
    ledger.propose(P, LAPSE)
    due_ms = next_deadline_ms(ledger.state)
    assert due_ms is not None
    ledger.now_ms = due_ms
    assert ledger.answer("approve", P) is Outcome.PROPOSAL_TRANSITION_NOT_ALLOWED
    assert ledger.proposal(P).state == g.LAPSED
    assert g.open_proposals(WorkingSet(ledger.state)) == ()
    assert next_deadline_ms(ledger.state) is None


def test_an_approval_a_millisecond_before_expiry_counts(ledger: Governed) -> None:
    ledger.propose(P, LAPSE)
    due_ms = next_deadline_ms(ledger.state)
    assert due_ms is not None
    ledger.now_ms = due_ms - 1
    assert ledger.answer("approve", P) is Outcome.ACCEPTED
    assert next_deadline_ms(ledger.state) is None


# Two proposals on one topic.


def test_of_two_proposals_on_one_topic_the_first_approved_wins(ledger: Governed) -> None:
    ledger.propose(P, LAPSE)
    ledger.propose("kz-kgd/2", WIDER)
    ledger.propose(Q, WIDER, parameter("offer_lapse_s", 900), who=CN)
    assert ledger.answer("approve", P) is Outcome.ACCEPTED
    assert ledger.proposal(Q).state == g.SUPERSEDED
    assert ledger.proposal("kz-kgd/2").state == g.OPEN
    assert ledger.answer("approve", Q, KZ) is Outcome.PROPOSAL_TRANSITION_NOT_ALLOWED


def test_a_topic_with_a_pending_change_cannot_be_proposed_again(ledger: Governed) -> None:
    ledger.agree(P, LAPSE)
    assert ledger.propose(Q, parameter("offer_lapse_s", 900), who=CN) is Outcome.CHANGE_PENDING
    ledger.until(ledger.proposal(P).effect_height)
    ledger.empty_block()
    assert ledger.propose(Q, parameter("offer_lapse_s", 900), who=CN) is Outcome.CHANGE_SUPERSEDED
    assert ledger.propose(Q, parameter("offer_lapse_s", 900, replaces=3_600), who=CN) is Outcome.ACCEPTED


def test_the_history_of_a_topic_can_be_walked(ledger: Governed) -> None:
    ledger.agree(P, LAPSE)
    ledger.until(ledger.proposal(P).effect_height)
    ledger.agree("kz-kgd/2", parameter("offer_lapse_s", 900, replaces=3_600))
    assert ledger.proposal("kz-kgd/2").previous == (("parameter/offer_lapse_s", P),)
    ledger.until(ledger.proposal("kz-kgd/2").effect_height)
    ledger.empty_block()
    row = WorkingSet(ledger.state).row(g.last_change_key("parameter/offer_lapse_s"))
    proposal = ledger.proposal("kz-kgd/2")
    assert row == ("kz-kgd/2", proposal.effect_height, proposal.since_ms, proposal.statement.hex())


def test_all_changes_of_a_proposal_take_effect_together(ledger: Governed) -> None:
    ledger.agree(P, LAPSE, WIDER, parameter("posts", "CNBKT"))
    ledger.until(ledger.proposal(P).effect_height)
    ledger.empty_block()
    assert [ledger.in_force(name) for name in ("offer_lapse_s", "corridor_m", "posts")] == [3_600, 3_000, "CNBKT"]


def test_one_invalid_change_rejects_the_whole_proposal(ledger: Governed) -> None:
    assert ledger.propose(P, LAPSE, parameter("corridor_m", 9)) is Outcome.PARAMETER_OUT_OF_LIMITS
    assert g.load_proposal(WorkingSet(ledger.state), P) is None


@pytest.mark.parametrize(
    ("changes", "outcome"),
    [
        ([{"parameter": {"name": "no_such", "from": 1, "to": 2}}], Outcome.PARAMETER_UNKNOWN),
        ([parameter("iat_skew_hard_s", 0)], Outcome.PARAMETER_OUT_OF_LIMITS),
        ([parameter("iat_skew_hard_s", "600")], Outcome.PARAMETER_OUT_OF_LIMITS),
        ([parameter("proposal_lapse_s", 0)], Outcome.PARAMETER_OUT_OF_LIMITS),
        ([parameter("effect_lead_blocks", 10**9, replaces=LEAD)], Outcome.PARAMETER_OUT_OF_LIMITS),
        ([parameter("posts", "nowhere at all")], Outcome.PARAMETER_OUT_OF_LIMITS),
        ([parameter("iat_skew_hard_s", 60)], Outcome.PARAMETERS_CONTRADICT),
        ([parameter("iat_skew_hard_s", 60), parameter("iat_skew_soft_s", 30)], Outcome.ACCEPTED),
        ([LAPSE, parameter("offer_lapse_s", 900)], Outcome.CHANGE_TWICE),
        ([parameter("offer_lapse_s", 900, replaces=1_799)], Outcome.CHANGE_SUPERSEDED),
        ([parameter("offer_lapse_s", 900, replaces="1800")], Outcome.CHANGE_SUPERSEDED),
        ([parameter("offer_lapse_s", 1_800)], Outcome.CHANGE_WITHOUT_EFFECT),
        ([contract("escort", 0, 2)], Outcome.CHANGE_SUPERSEDED),
        ([contract("escort", 1, 1)], Outcome.CONTRACT_VERSION_NOT_HIGHER),
        ([contract("escort", 1, 2)], Outcome.ACCEPTED),
        ([contract("grain", 0, 1)], Outcome.ACCEPTED),
    ],
)
def test_what_may_be_proposed(ledger: Governed, changes: list[dict[str, Any]], outcome: Outcome) -> None:
    assert ledger.propose(P, *changes) is outcome


@pytest.mark.parametrize(
    "change",
    [
        {},
        LAPSE | WIDER | contract("escort", 1, 2),
        {"parameter": {"name": "offer_lapse_s", "to": 1}},
        {"parameter": {"name": "offer_lapse_s", "from": b"1", "to": 1}},
        {"contract": {"name": "Escort", "from": 1, "to": 2, "release": "1"}},
        {"log_key": {"authority": "kz-kgd", "from": b"short", "to": bytes(32)}},
    ],
)
def test_a_malformed_change_is_rejected_before_any_lookup(ledger: Governed, change: dict[str, Any]) -> None:
    assert 105 <= ledger.propose(P, change) <= 109


def test_related_parameters_are_checked_against_pending_values(ledger: Governed) -> None:
    ledger.agree(P, parameter("iat_skew_soft_s", 3_600))
    assert ledger.propose(Q, parameter("iat_skew_hard_s", 1_800), who=CN) is Outcome.PARAMETERS_CONTRADICT


def test_related_parameters_are_also_checked_against_current_values(ledger: Governed) -> None:
    """The pending change may be withdrawn or come later: until then the hard limit would be below the soft one."""
    ledger.agree(P, parameter("iat_skew_soft_s", 60), height=ledger.height + 1_000)
    assert ledger.propose(Q, parameter("iat_skew_hard_s", 120), who=CN) is Outcome.PARAMETERS_CONTRADICT
    assert ledger.propose(Q, parameter("iat_skew_hard_s", 300), who=CN) is Outcome.ACCEPTED


def test_a_contradiction_in_the_genesis_record_does_not_block_other_changes() -> None:
    ledger = Governed.begin(iat_skew_soft_s=3_600, iat_skew_hard_s=1_800)
    basis = {"legal_basis": {"agreement": "Smart Customs pilot", "article": "4", "to": "2026-01-01"}}
    assert ledger.propose("kz-kgd/2", basis) is Outcome.ACCEPTED
    assert ledger.propose(P, WIDER) is Outcome.ACCEPTED
    worse = parameter("iat_skew_hard_s", 900, replaces=1_800)
    assert ledger.propose(Q, worse, who=CN) is Outcome.PARAMETERS_CONTRADICT
    repaired = parameter("iat_skew_soft_s", 1_800, replaces=3_600)
    assert ledger.propose(Q, repaired, who=CN) is Outcome.ACCEPTED


def test_one_side_cannot_exhaust_the_other_sides_open_proposals(ledger: Governed) -> None:
    for number in range(MAX_OPEN_PROPOSALS):
        assert ledger.propose(f"kz-kgd/n{number}", LAPSE) is Outcome.ACCEPTED
    assert ledger.propose("kz-kgd/more", LAPSE) is Outcome.OPEN_PROPOSAL_LIMIT_REACHED
    assert ledger.propose(Q, LAPSE, who=CN) is Outcome.ACCEPTED
    assert ledger.answer("approve", Q, KZ) is Outcome.ACCEPTED
    assert g.open_proposals(WorkingSet(ledger.state)) == ()


# Contracts that this program does not have.


def test_execution_halts_before_a_block_with_an_unsupported_contract_version(ledger: Governed) -> None:
    ledger.agree(P, contract("escort", 1, 99, "9.0.0"))
    height = ledger.proposal(P).effect_height
    assert [str(each) for each in upcoming_unsupported_versions(ledger.state)] == [
        f"contract escort version 99 takes effect at height {height} (kz-kgd/1): "
        "this program does not have it; install release 9.0.0 before"
    ]
    ledger.until(height)
    before = dict(ledger.state.records)
    with pytest.raises(ReleaseNeeded, match=r"release 9\.0\.0"):
        BlockExecution(ledger.state, ledger.now_ms, ledger.height).begin()
    assert ledger.state.records == before
    # It also halts if the caller catches the error and executes a statement anyway.
    lodged = c.fake_statement("declaration.lodge", "kz/declarant/agro", c.UCR, {}, ledger.now_ms // 1000)
    execution = BlockExecution(ledger.state, ledger.now_ms, ledger.height)
    for _ in range(2):
        with pytest.raises(ReleaseNeeded):
            execution.execute(lodged, c.CHECK)


def test_execution_halts_before_an_unknown_contract(ledger: Governed) -> None:
    ledger.agree(P, contract("quotas", 0, 1, "3.0.0"))
    ledger.until(ledger.proposal(P).effect_height)
    with pytest.raises(ReleaseNeeded, match="no version of it"):
        ledger.execution().begin()


def test_an_unsupported_governance_version_halts_before_reading_pending_changes(ledger: Governed) -> None:
    """A state restored from a snapshot may have `governance` records that this program cannot read."""
    ledger.agree(P, contract("governance", 1, 9, "9.0.0"))
    ledger.until(ledger.proposal(P).effect_height)
    ledger.state.records["governed/contracts"] = encode(["governance", 9, "9.0.0"])
    ledger.state.records[g.proposal_key(P)] = encode(["proposal.v9", 1])
    with pytest.raises(ReleaseNeeded, match=r"governance version 9 is in force.*release 9\.0\.0"):
        ledger.execution().begin()


def test_both_sides_can_withdraw_an_unsupported_contract_version(ledger: Governed) -> None:
    ledger.agree(P, contract("escort", 1, 99, "9.0.0"))
    for who in (CN, KZ):
        assert ledger.answer("withdraw", P, who) is Outcome.ACCEPTED
    assert upcoming_unsupported_versions(ledger.state) == []
    ledger.until(ledger.height + LEAD + 1)


def test_an_unsupported_proposed_version_is_reported_before_approval(ledger: Governed) -> None:
    ledger.propose(P, contract("escort", 1, 99, "9.0.0"))
    assert [each.height for each in upcoming_unsupported_versions(ledger.state)] == [0]


# Networks without it.


def test_a_network_whose_genesis_does_not_name_governance_has_none_of_it() -> None:
    state = genesis_state(c.genesis())
    assert not [key for key in state if key.startswith("govern")]
    ledger = c.MemoryLedger.of_corridor()
    payload = {"title": "t", "changes": [LAPSE]}
    assert ledger.send("governance.propose", KZ, P, payload) is Outcome.KIND_UNKNOWN


def test_the_state_begins_with_the_authorities_and_the_hash_of_the_genesis_record() -> None:
    working = WorkingSet(c.DictState(genesis_state(genesis())))
    assert g.authorities(working) == ("kz-kgd", "cn-gacc")
    assert len(g.network_hash(working)) == 64


def test_a_parameter_that_came_with_a_version_of_a_contract_is_unknown_until_that_is_in_force() -> None:
    """A release without the version has stopped by then: no two releases disagree about the proposal."""
    ledger = Governed.begin()
    shorter = parameter("late_report_s", 86_400)
    assert ledger.propose("kz-kgd/early", shorter) is Outcome.PARAMETER_UNKNOWN
    ledger.agree("kz-kgd/escort", contract("escort", 1, 2))
    assert ledger.propose("kz-kgd/early", shorter) is Outcome.PARAMETER_UNKNOWN
    ledger.until(ledger.proposal("kz-kgd/escort").effect_height + 1)
    assert ledger.proposal("kz-kgd/escort").state == "in_force"
    ledger.agree("kz-kgd/late", shorter)
    ledger.until(ledger.proposal("kz-kgd/late").effect_height + 1)
    assert ledger.in_force("late_report_s") == 86_400


def test_both_sides_bring_version_2_of_the_escort_into_force_on_a_ledger_with_movements() -> None:
    """Movements that ended under version 1 accept late reports from that height on, and not before."""
    ledger = Governed(s.movement_at("discharged", 1).state, c.OPEN_MS + 100_000, 100)
    ledger.state.records.update({k: v for k, v in genesis_state(genesis()).items() if k not in ledger.state.records})
    ledger.state.records[parameter_key("effect_lead_blocks")] = encode_parameter(LEAD)
    late = {"fix": {**c.FIX, "at_ms": ledger.movement(c.MRN).since_ms}}
    ledger.agree("kz-kgd/escort", contract("escort", 1, 2))
    height = ledger.proposal("kz-kgd/escort").effect_height
    assert ledger.send("escort.position", "kz/truck/t-001", c.MRN, late) is Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED
    ledger.until(height)
    assert ledger.send("escort.position", "kz/truck/t-001", c.MRN, late) is Outcome.ACCEPTED
    assert ledger.movement(c.MRN).late_reports == 1


@pytest.mark.parametrize(("version", "outcome"), [(2, Outcome.CHANGE_SUPERSEDED), (3, None)])
def test_since_version_3_a_wrong_number_does_not_block_later_membership_changes(
    ledger: Governed, version: int, outcome: Outcome | None
) -> None:
    """Both sides had signed a change with the highest number that there is."""
    ledger.under("governance", version)
    key = format_vkey(VerifierKey("kz-kgd-3", COSIGNATURE_V1, NoteSigner.generate().public_key))
    first = MembershipRegister.of_genesis(genesis()).change([add_step("kz-kgd-3", "kz-kgd", "kz.example:7000", key)])
    working = WorkingSet(ledger.state)
    working.put("governed/membership", (MAX_NUMBER, "kz-kgd/typo"))
    ctx: Any = SimpleNamespace(working=working, record=None)
    assert changes_refusal(ctx, (("membership", first.text()),)) is outcome
    last = replace(first, number=MAX_NUMBER)
    assert changes_refusal(ctx, (("membership", last.text()),)) is Outcome.CHANGE_SUPERSEDED


def test_since_version_3_zones_must_cover_every_authority(ledger: Governed) -> None:
    ledger.under("governance", 3).under("declaration", 2)
    present = PARAMETERS["zones"].default
    for to in ("CN+0800", "CN+0800 KG+0600"):
        assert ledger.propose("kz-kgd/1", parameter("zones", to)) is Outcome.PARAMETER_OUT_OF_LIMITS
        assert ledger.detail == "parameter zones: expected also KZ, whose days would be those of UTC"
    assert ledger.propose("kz-kgd/1", parameter("zones", f"{present} KG+0600")) is Outcome.ACCEPTED


def test_since_version_3_a_typing_error_cannot_exhaust_contract_versions(ledger: Governed) -> None:
    assert ledger.propose("kz-kgd/before", contract("escort", 1, 10_000)) is Outcome.ACCEPTED
    ledger.under("governance", 3)
    for present, to, outcome in (
        (1, 10_000, Outcome.CONTRACT_VERSION_NOT_HIGHER),
        (1, 10, Outcome.CONTRACT_VERSION_NOT_HIGHER),
        (1, 9, Outcome.ACCEPTED),
    ):
        assert ledger.propose("kz-kgd/1", contract("escort", present, to)) is outcome
        assert outcome is Outcome.ACCEPTED or "above 1, at most 8 ahead" in str(ledger.detail)
    assert ledger.answer("approve", "kz-kgd/before") is Outcome.CONTRACT_VERSION_NOT_HIGHER


@pytest.mark.parametrize(("version", "lead"), [(2, 100_000), (3, 10)])
def test_since_version_3_a_lead_that_is_too_long_is_corrected_without_waiting_for_it(version: int, lead: int) -> None:
    ledger = Governed.begin(effect_lead_blocks=100_000)
    ledger.under("governance", version)
    shorter = parameter("effect_lead_blocks", 20, replaces=100_000)
    for name, changes, blocks in ((P, (shorter,), lead), ("kz-kgd/2", (LAPSE,), 100_000)):
        approved_at = ledger.height + 1
        ledger.agree(name, *changes)
        assert ledger.proposal(name).effect_height == approved_at + blocks
    both = Governed.begin(effect_lead_blocks=100_000)
    both.under("governance", version)
    both.agree(P, shorter, LAPSE)
    assert both.proposal(P).effect_height > 100_000
