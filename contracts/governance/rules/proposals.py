"""The side, guards and effects of a proposal: making, approving, rejecting and withdrawing it."""

from bisect import insort
from dataclasses import replace
from typing import cast

from comity._contracts.governance.changes import change_of, changes_refusal, membership_text, reserve_keys, topics_of
from comity._contracts.governance.record import (
    APPROVED,
    LAPSED,
    OPEN,
    REJECTED,
    SUPERSEDED,
    WITHDRAWN,
    Approval,
    Change,
    Proposal,
    authorities,
    contract_version,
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
from comity._contracts.kernel.machine import DEADLINE, Context, DeadlineContext, refuses
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.parameters import PARAMETERS
from comity._contracts.kernel.working_set import WorkingSet
from comity._ledger.algorithms import EDDSA, PublicKey
from comity._ledger.errors import Untrue

# Per authority, so that one side cannot use up the other's allowance.
MAX_OPEN_PROPOSALS = 16


def an_authority(ctx: Context) -> bool:
    """Any authority of the genesis record."""
    return ctx.issuer.authority in authorities(ctx.working)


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


def proposed_changes(ctx: Context) -> tuple[Change, ...]:
    """Return the changes of the existing proposal, or else those in the payload."""
    if ctx.record is not None:
        return cast(Proposal, ctx.record).changes
    return tuple(change_of(entry) for entry in ctx.payload["changes"])


@refuses(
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
    Outcome.LEGAL_BASIS_DATE_LIMIT_REACHED,
    Outcome.GOVERNED_DOCUMENT_KIND_UNKNOWN,
    Outcome.DOCUMENT_KIND_NOT_ALLOWED,
)
def changes_are_possible(ctx: Context) -> Outcome | None:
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
