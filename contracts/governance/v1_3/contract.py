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

from bisect import insort
from collections.abc import Mapping
from dataclasses import replace
from typing import Any, cast

from comity._contracts.governance.changes import (
    ChangeContext,
    change_of,
    changes_refusal,
    contract_version,
    membership_text,
    reserve_keys,
    take_effect,
    topics_of,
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
    Approval,
    Change,
    Proposal,
    authorities,
    decode_proposal,
    last_change_key,
    load_proposal,
    open_proposals,
    pending_key,
    proposal_key,
    put_open,
    put_schedule,
    schedule,
)
from comity._contracts.kernel.deadlines import cancel_deadline, ceil_s, set_deadline
from comity._contracts.kernel.deferred import deferred_listing, deferred_view
from comity._contracts.kernel.machine import (
    ABSENT,
    DEADLINE,
    REGISTRAR,
    AllowedSender,
    Context,
    Contract,
    DeadlineContext,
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
from comity._contracts.kernel.parameters import PARAMETERS
from comity._contracts.kernel.working_set import WorkingSet
from comity._ledger.algorithms import EDDSA, PublicKey
from comity._ledger.errors import Untrue

# Per authority, so that one side cannot use up the other's allowance.
MAX_OPEN_PROPOSALS = 16
# Stored instead of a participant id when reaching a height caused the transition.
HEIGHT = "height"


# Sides.


def an_authority(ctx: Context) -> bool:
    """Any authority of the genesis record."""
    return ctx.issuer.authority in authorities(ctx.working)


# Guards.


@refuses(Outcome.PROPOSAL_ID_OF_OTHER_AUTHORITY)
def id_is_in_own_namespace(ctx: Context) -> Outcome | None:
    """The id begins with the name or country of the registrar's authority."""
    namespace = ctx.statement.sub.partition("/")[0]
    if namespace in (ctx.issuer.authority, ctx.issuer.country.lower()):
        return None
    return Outcome.PROPOSAL_ID_OF_OTHER_AUTHORITY


@refuses(Outcome.OPEN_PROPOSAL_LIMIT_REACHED)
def open_proposals_are_below_limit(ctx: Context) -> Outcome | None:
    """The side has fewer open proposals than the limit."""
    count = 0
    for name in open_proposals(ctx.working):
        proposal = load_proposal(ctx.working, name)
        count += proposal is not None and proposal.authority == ctx.issuer.authority
    return Outcome.OPEN_PROPOSAL_LIMIT_REACHED if count >= MAX_OPEN_PROPOSALS else None


_CHANGE_REFUSALS = (
    Outcome.CHANGE_TWICE,
    Outcome.CHANGE_PENDING,
    Outcome.CHANGE_SUPERSEDED,
    Outcome.CHANGE_WITHOUT_EFFECT,
    Outcome.PARAMETER_UNKNOWN,
    Outcome.PARAMETER_OUT_OF_LIMITS,
    Outcome.CONTRACT_VERSION_NOT_HIGHER,
    Outcome.GOVERNED_AUTHORITY_UNKNOWN,
    Outcome.GOVERNED_KEY_MALFORMED,
    Outcome.GOVERNED_KEY_TAKEN,
    Outcome.MEMBERSHIP_CHANGE_MALFORMED,
    Outcome.MEMBERSHIP_CHANGE_OF_OTHER_NETWORK,
    Outcome.PARAMETERS_CONTRADICT,
)


def proposed_changes(ctx: Context) -> tuple[Change, ...]:
    """Return the changes of the existing proposal, or else those in the payload."""
    if ctx.record is not None:
        return cast(Proposal, ctx.record).changes
    return tuple(change_of(entry) for entry in ctx.payload["changes"])


@refuses(*_CHANGE_REFUSALS)
def the_changes_can_be_made(ctx: Context) -> Outcome | None:
    """Each change replaces the current value and is within its limits, and no other change on its topic is pending."""
    return changes_refusal(ctx, proposed_changes(ctx))


@refuses(Outcome.EFFECT_HEIGHT_TOO_EARLY)
def height_is_ahead(ctx: Context) -> Outcome | None:
    """If a height is given, it is at least `effect_lead_blocks` ahead."""
    height = ctx.payload.get("height")
    if height is None or height >= ctx.height + ctx.parameters.effect_lead_blocks:
        return None
    return Outcome.EFFECT_HEIGHT_TOO_EARLY


@refuses(
    Outcome.MEMBERSHIP_SIGNATURE_MISSING,
    Outcome.MEMBERSHIP_SIGNATURE_NOT_EXPECTED,
    Outcome.MEMBERSHIP_SIGNATURE_INVALID,
)
def membership_is_signed(ctx: Context) -> Outcome | None:
    """A membership change is signed by the key that signs the statement, and that key is Ed25519."""
    text, signature = membership_text(proposed_changes(ctx)), ctx.payload.get("membership_signature")
    if text is None:
        return None if signature is None else Outcome.MEMBERSHIP_SIGNATURE_NOT_EXPECTED
    if signature is None:
        return Outcome.MEMBERSHIP_SIGNATURE_MISSING
    key = ctx.issuer.key(ctx.statement.kid)
    public = None if key is None else PublicKey.from_cose_key(key.cose_key)
    if public is None or public.alg != EDDSA:
        return Outcome.MEMBERSHIP_SIGNATURE_INVALID
    try:
        public.verify(text.encode(), signature)
    except Untrue:
        return Outcome.MEMBERSHIP_SIGNATURE_INVALID
    return None


@refuses(Outcome.PROPOSAL_DIFFERS)
def proposal_matches(ctx: Context) -> Outcome | None:
    """The payload names the statement that created the proposal."""
    return None if ctx.payload["proposal"] == ctx.record.statement else Outcome.PROPOSAL_DIFFERS


@refuses(Outcome.SIDE_ALREADY_APPROVED)
def the_side_has_not_approved(ctx: Context) -> Outcome | None:
    """No registrar of this authority has approved it yet."""
    return Outcome.SIDE_ALREADY_APPROVED if ctx.record.approved_by(ctx.issuer.authority) else None


@refuses(Outcome.PROPOSAL_OF_OTHER_SIDE)
def sender_side_is_proposer(ctx: Context) -> Outcome | None:
    """The registrar's authority has proposed it."""
    return None if ctx.record.authority == ctx.issuer.authority else Outcome.PROPOSAL_OF_OTHER_SIDE


@refuses(Outcome.SIDE_ALREADY_WITHDREW)
def the_side_has_not_withdrawn(ctx: Context) -> Outcome | None:
    """The registrar's authority has not withdrawn it yet."""
    return Outcome.SIDE_ALREADY_WITHDREW if ctx.issuer.authority in ctx.record.withdrawals else None


# Effects.


def _approval(ctx: Context) -> Approval:
    return Approval(
        authority=ctx.issuer.authority,
        by=ctx.issuer.id,
        kid=ctx.statement.kid,
        statement=ctx.statement.id,
        time_ms=ctx.time_ms,
        height=ctx.height,
        signature=ctx.payload.get("membership_signature", b""),
    )


def _with_state(ctx: Context, record: Proposal, state: str, reason: str = "") -> Proposal:
    """Return the proposal in a new state, attributed to the current statement."""
    return replace(
        record,
        state=state,
        since_ms=ctx.time_ms,
        since_height=ctx.height,
        since_statement=ctx.statement.id,
        by=ctx.issuer.id,
        reason=reason,
    )


def _close(working: WorkingSet, record: Proposal) -> Proposal:
    """Cancel a proposal's deadline and remove it from the list of open proposals."""
    if record.lapse_s is not None:
        cancel_deadline(working, record.lapse_s, proposal_key(record.id))
    put_open(working, tuple(name for name in open_proposals(working) if name != record.id))
    return replace(record, lapse_s=None)


def propose(ctx: Context) -> Proposal:
    due_s = ceil_s(ctx.time_ms) + ctx.parameters.proposal_lapse_s
    lapse_s = set_deadline(ctx.working, due_s, proposal_key(ctx.statement.sub))
    record = Proposal(
        id=ctx.statement.sub,
        state=OPEN,
        authority=ctx.issuer.authority,
        title=ctx.payload["title"],
        changes=proposed_changes(ctx),
        not_before_height=ctx.payload.get("height", 0),
        approvals=(_approval(ctx),),
        lapse_s=lapse_s,
        effect_height=0,
        withdrawals=(),
        since_ms=ctx.time_ms,
        since_height=ctx.height,
        since_statement=ctx.statement.id,
        by=ctx.issuer.id,
        reason="",
        previous=(),
    )
    put_open(ctx.working, (*open_proposals(ctx.working), record.id))
    return _schedule_if_approved(ctx, record)


def approve(ctx: Context) -> Proposal:
    record: Proposal = ctx.record
    return _schedule_if_approved(ctx, replace(record, approvals=(*record.approvals, _approval(ctx))))


def _schedule_if_approved(ctx: Context, record: Proposal) -> Proposal:
    """Schedule a proposal if every authority has approved it, and close those that it supersedes."""
    if not all(record.approved_by(name) for name in authorities(ctx.working)):
        return record
    working = ctx.working
    record = _close(working, _with_state(ctx, record, APPROVED))
    topics = topics_of(record.changes)
    height = max(record.not_before_height, ctx.height + _lead_blocks(ctx, topics))
    waiting = list(schedule(working))
    insort(waiting, (height, record.id), key=lambda entry: entry[0])  # after others of the same height
    put_schedule(working, tuple(waiting))
    reserve_keys(working, record.changes)
    for topic in topics:
        working.put(pending_key(topic), (record.id,))
    for name in open_proposals(working):
        other = load_proposal(working, name)
        if other is not None and not set(topics).isdisjoint(topics_of(other.changes)):
            ended = _with_state(ctx, _close(working, other), SUPERSEDED, f"by {record.id}")
            working.put(proposal_key(name), ended)
    previous = []
    for topic in topics:
        row = working.row(last_change_key(topic))
        if row is not None:
            previous.append((topic, str(row[0])))
    return replace(record, effect_height=height, previous=tuple(previous))


def _lead_blocks(ctx: Context, topics: tuple[str, ...]) -> int:
    """Return how many blocks after the last approval a proposal takes effect.

    Since version 3, a proposal that only changes the lead waits at most the default. Otherwise a lead set too high
    would delay its own correction, and the replacement of a stolen key.
    """
    lead = ctx.parameters.effect_lead_blocks
    if topics == ("parameter/effect_lead_blocks",) and contract_version(ctx.working, "governance") >= 3:
        return min(lead, int(PARAMETERS["effect_lead_blocks"].default))
    return lead


def reject(ctx: Context) -> Proposal:
    return _close(ctx.working, _with_state(ctx, ctx.record, REJECTED, ctx.payload["reason"]))


def withdraw(ctx: Context) -> Proposal:
    return _close(ctx.working, _with_state(ctx, ctx.record, WITHDRAWN, ctx.payload["reason"]))


def withdraw_approved(ctx: Context) -> Proposal:
    """Record one authority's withdrawal of an approved proposal, and cancel the proposal once all have withdrawn."""
    record: Proposal = replace(ctx.record, withdrawals=(*ctx.record.withdrawals, ctx.issuer.authority))
    if not set(authorities(ctx.working)).issubset(record.withdrawals):
        return record
    put_schedule(ctx.working, tuple(entry for entry in schedule(ctx.working) if entry[1] != record.id))
    for topic in topics_of(record.changes):
        ctx.working.put(pending_key(topic), None)
    return _with_state(ctx, replace(record, effect_height=0), WITHDRAWN, ctx.payload["reason"])


def lapse(lapsed: DeadlineContext) -> Proposal:
    """Close an open proposal that has expired. The kernel has already cancelled its deadline."""
    record: Proposal = lapsed.record
    put_open(lapsed.working, tuple(name for name in open_proposals(lapsed.working) if name != record.id))
    return replace(
        record,
        state=LAPSED,
        lapse_s=None,
        since_ms=lapsed.time_ms,
        since_height=lapsed.height,
        since_statement=None,
        by=DEADLINE,
        reason=lapsed.rule.reason,
    )


# Heights.


def apply_scheduled_proposals(working: WorkingSet, height: int, time_ms: int) -> int:
    """Apply, in order, all approved proposals whose height is reached, and return their number."""
    waiting = schedule(working)
    due = [entry for entry in waiting if entry[0] <= height] if waiting else []
    if not due:
        return 0
    put_schedule(working, waiting[len(due) :])
    for _, name in due:
        record = load_proposal(working, name)
        if record is None or record.state != APPROVED:
            raise LookupError(
                f"proposal {name} is scheduled for height {height} but is not approved: got {record!r:.200}"
            )
        proposed_ms = record.approvals[0].time_ms
        effect = ChangeContext(working, record.id, record.statement, record.by, time_ms, height, proposed_ms)
        take_effect(effect, record.changes)
        ended = replace(
            record, state=IN_FORCE, since_ms=time_ms, since_height=height, since_statement=None, by=HEIGHT, reason=""
        )
        working.put(proposal_key(name), ended)
    return len(due)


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


@refuses(*_CHANGE_REFUSALS, Outcome.LEGAL_BASIS_DATE_LIMIT_REACHED)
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
