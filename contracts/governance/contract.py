"""The contract `governance`: changes that both authorities must sign. The subject is the proposal id.

A registrar proposes changes, which also approves them for its own authority. They are approved once every authority in
the genesis record has approved the same statement (named by `proposal`). They then take effect together at one height:
the one in the proposal, or `effect_lead_blocks` after the last approval if that is later. So a late approval does not
invalidate the proposal, and both sides always have notice.

Guarantees: a proposal takes effect atomically. Until every authority has approved, the proposing side may withdraw it,
another side may reject it, and it expires after `proposal_lapse_s` of block time. After approval, only all authorities
together can withdraw it, before its height. Of two proposals on the same topic, the first to be approved in log order
wins, and the other is superseded immediately. Approvals count per authority, not per registrar.

Validator membership is decided in the Raft log, by the document that the `membership_signature` fields complete
(`ledger.tlog.membership`).

`contracts.governance.changes` defines the kinds of change, and `contracts.governance.record` the records.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from comity._contracts.governance.changes import (
    changes_refusal,
)
from comity._contracts.governance.payloads import SCHEMAS, SCHEMAS_3, parse_proposal_id
from comity._contracts.governance.record import (
    APPROVED,
    IN_FORCE,
    LAPSED,
    OPEN,
    REJECTED,
    SUPERSEDED,
    WITHDRAWN,
    Proposal,
    decode_proposal,
    load_proposal,
    proposal_key,
)
from comity._contracts.governance.rules.proposals import (
    CHANGE_REFUSALS,
    an_authority,
    approve,
    height_is_ahead,
    id_is_in_own_namespace,
    lapse,
    membership_is_signed,
    open_proposals_are_below_limit,
    proposal_matches,
    propose,
    proposed_changes,
    reject,
    sender_side_is_proposer,
    the_side_has_not_approved,
    the_side_has_not_withdrawn,
    withdraw,
    withdraw_approved,
)
from comity._contracts.kernel.deferred import deferred_listing, deferred_view
from comity._contracts.kernel.machine import (
    ABSENT,
    REGISTRAR,
    AllowedSender,
    Context,
    Contract,
    DeadlineRule,
    Deadlines,
    Machine,
    RecordType,
    Subject,
    Transition,
    Transitions,
    refuses,
)
from comity._contracts.kernel.outcome import Outcome

# Sides.


# Guards.


@refuses(*CHANGE_REFUSALS)
def the_changes_can_be_made(ctx: Context) -> Outcome | None:
    """Each change replaces the current value and is within its limits, and no other change on its topic is pending."""
    return changes_refusal(ctx, proposed_changes(ctx))


# Effects.


# Heights.


# The table.


_WHO = (AllowedSender(REGISTRAR, an_authority),)

TRANSITIONS: Transitions = {
    (ABSENT, "propose"): Transition(
        _WHO,
        propose,
        (OPEN, APPROVED),
        (
            id_is_in_own_namespace,
            open_proposals_are_below_limit,
            height_is_ahead,
            the_changes_can_be_made,
            membership_is_signed,
        ),
    ),
    (OPEN, "approve"): Transition(
        _WHO,
        approve,
        (OPEN, APPROVED),
        (
            proposal_matches,
            the_side_has_not_approved,
            the_changes_can_be_made,
            membership_is_signed,
        ),
    ),
    (OPEN, "reject"): Transition(_WHO, reject, (REJECTED,), (proposal_matches, the_side_has_not_approved)),
    (OPEN, "withdraw"): Transition(_WHO, withdraw, (WITHDRAWN,), (proposal_matches, sender_side_is_proposer)),
    (APPROVED, "withdraw"): Transition(
        _WHO,
        withdraw_approved,
        (APPROVED, WITHDRAWN),
        (proposal_matches, the_side_has_not_withdrawn),
    ),
}


def _state_of(record: Proposal, payload: Mapping[str, Any]) -> str | Outcome:
    return record.state


GOVERNANCE = Contract(
    name="governance",
    version=1,
    title="Changes that both authorities must sign: parameters, contracts, keys, legal bases and membership",
    subject=Subject(parse_proposal_id, "proposal id"),
    listing=deferred_listing("governance.listing:LISTING"),
    record=RecordType(
        Proposal,
        proposal_key,
        decode_proposal,
        load_proposal,
        deferred_view("governance.views:proposal_view"),
        lambda proposal: frozenset(),
    ),
    machines=(
        Machine(
            "proposal",
            TRANSITIONS,
            _state_of,
            Outcome.PROPOSAL_TRANSITION_NOT_ALLOWED,
            {
                OPEN: "waits for the approval of every other authority",
                APPROVED: "approved by all; waits for the height at which it takes effect",
                IN_FORCE: "has taken effect",
                REJECTED: "an authority has rejected it",
                WITHDRAWN: "withdrawn: by its own side while it was open, or by all authorities before it took effect",
                LAPSED: "not every authority has approved it in time",
                SUPERSEDED: "another proposal on the same topic was approved first",
            },
            ends=(IN_FORCE, REJECTED, WITHDRAWN, LAPSED, SUPERSEDED),
            by_itself={
                (APPROVED, IN_FORCE): "its height is reached",
                (OPEN, SUPERSEDED): "another was approved first",
            },
        ),
    ),
    schemas=SCHEMAS,
    unknown=Outcome.PROPOSAL_UNKNOWN,
    exists=Outcome.PROPOSAL_ALREADY_MADE,
    outcomes=range(400, 460),
    deadlines=Deadlines(
        "proposal",
        lambda proposal: proposal.lapse_s,
        {OPEN: DeadlineRule(LAPSED, "not approved by every authority in time", lapse)},
    ),
)

# The same rules as version 1. It enables parameters (see `since`) that earlier releases do not know.
GOVERNANCE_2 = replace(GOVERNANCE, version=2)


@refuses(*CHANGE_REFUSALS, Outcome.LEGAL_BASIS_DATE_LIMIT_REACHED)
def the_changes_can_be_made_now(ctx: Context) -> Outcome | None:
    """Each change replaces the current value and is within its limits, and no other change on its topic is pending."""
    return the_changes_can_be_made(ctx)


def _with_dates(row: Transition) -> Transition:
    guards = (the_changes_can_be_made_now if each is the_changes_can_be_made else each for each in row.guards)
    return replace(row, guards=tuple(guards))


# Version 3 adds extra cosigners and several dates per legal basis: a replaced date is valid until the next begins.
GOVERNANCE_3 = replace(
    GOVERNANCE,
    version=3,
    schemas=SCHEMAS_3,
    machines=(
        replace(GOVERNANCE.machines[0], transitions={key: _with_dates(row) for key, row in TRANSITIONS.items()}),
    ),
)
