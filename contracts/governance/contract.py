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

This is the whole table of the newest version. Each function is in the module of `rules` that it is named with, and
`payloads` has the fields. Earlier versions are in `history`.
"""

from comity._contracts.governance.payloads import SCHEMAS, parse_proposal_id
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
from comity._contracts.governance.rules import corridor, proposals
from comity._contracts.kernel.deferred import deferred_listing, deferred_view
from comity._contracts.kernel.machine import (
    ABSENT,
    REGISTRAR,
    Contract,
    DeadlineRule,
    Deadlines,
    Machine,
    RecordType,
    Subject,
)
from comity._contracts.kernel.notes import RECORDED, any_authority, notes_machine, reference_guard, store_note
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.tables import EventRow, senders_on, table

_REGISTRAR = senders_on(proposals.an_authority, REGISTRAR)

_PROPOSALS = table(
    EventRow(
        name="propose",
        states=(ABSENT,),
        senders=_REGISTRAR,
        guards=(
            proposals.id_is_in_own_namespace,
            proposals.open_proposals_are_below_limit,
            proposals.height_is_ahead,
            proposals.changes_are_possible,
            proposals.membership_is_signed,
            corridor.corridor_stays_consistent,
        ),
        effect=proposals.propose,
        to=(OPEN, APPROVED),
    ),
    EventRow(
        name="approve",
        states=(OPEN,),
        senders=_REGISTRAR,
        guards=(
            proposals.proposal_matches,
            proposals.the_side_has_not_approved,
            proposals.changes_are_possible,
            proposals.membership_is_signed,
            corridor.corridor_stays_consistent,
        ),
        effect=proposals.approve,
        to=(OPEN, APPROVED),
    ),
    EventRow(
        name="reject",
        states=(OPEN,),
        senders=_REGISTRAR,
        guards=(proposals.proposal_matches, proposals.the_side_has_not_approved),
        effect=proposals.reject,
        to=(REJECTED,),
    ),
    EventRow(
        name="withdraw",
        states=(OPEN,),
        senders=_REGISTRAR,
        guards=(proposals.proposal_matches, proposals.sender_side_is_proposer),
        effect=proposals.withdraw,
        to=(WITHDRAWN,),
    ),
    EventRow(
        name="withdraw",
        states=(APPROVED,),
        senders=_REGISTRAR,
        guards=(proposals.proposal_matches, proposals.the_side_has_not_withdrawn),
        effect=proposals.withdraw_approved,
        to=(APPROVED, WITHDRAWN),
    ),
)

_NOTES = table(
    EventRow(
        name="note",
        states=(RECORDED,),
        senders=senders_on(any_authority, REGISTRAR),
        guards=(reference_guard(Outcome.PROPOSAL_NOTE_REFERENCE_UNKNOWN),),
        effect=store_note,
    ),
)

GOVERNANCE = Contract(
    name="governance",
    version=5,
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
            _PROPOSALS,
            lambda record, payload: record.state,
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
        notes_machine(_NOTES, Outcome.PROPOSAL_TRANSITION_NOT_ALLOWED),
    ),
    schemas=SCHEMAS,
    unknown=Outcome.PROPOSAL_UNKNOWN,
    exists=Outcome.PROPOSAL_ALREADY_MADE,
    outcomes=range(400, 460),
    deadlines=Deadlines(
        "proposal",
        lambda proposal: proposal.lapse_s,
        {OPEN: DeadlineRule(LAPSED, "not approved by every authority in time", proposals.lapse)},
    ),
)
