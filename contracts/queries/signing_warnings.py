"""What the signer of a statement should know although the ledger accepts it. The console translates these texts."""

from collections.abc import Iterator
from typing import Any

from comity._contracts.declaration.note_retraction import first_signatures
from comity._contracts.equipment.record import Equipment
from comity._contracts.equipment.v3 import withdrawn_signers
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.closed_readings import closed_reading_warning
from comity._contracts.escort.record import Movement
from comity._contracts.escort.rules.listed_producers import CHECK_PRODUCERS, has_unclear_producers
from comity._contracts.escort.rules.second_source import withdrawn_sources
from comity._contracts.escort_views.listing import explain_withdrawal
from comity._contracts.kernel.notes import Note
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.kinds import GOODS
from comity._contracts.official_documents.objections import held_against
from comity._contracts.official_documents.record import OfficialDocument
from comity._contracts.registry.record import load_participant
from comity._contracts.registry.terminal_steps import is_yard
from comity._contracts.registry.withdrawn_signers import withdrawal_of
from comity._contracts.weather.v1 import withdrawal_text
from comity._ledger.statement import Statement

YARD_NAMED_LIKE_CUSTOMS = (
    "a certificate can take this yard for customs, because its id begins with the authority's name; "
    "enrol a private yard under another id"
)
IN_DOUBT = "later trucks of the export would be not yet in order until the importing side frees them"


def signing_warnings(working: WorkingSet, statement: Statement, before: Any, after: Any) -> Iterator[str]:
    """Yield the warnings about an accepted statement, given its subject's record before and after it."""
    if isinstance(before, Equipment) and (issuer := load_participant(working, statement.iss)):
        for _, withdrawal in withdrawn_signers(working, before, statement.kind, issuer.authority):
            yield withdrawal.explain(is_enforced=False)  # a version that enforces it would have rejected the statement
    elif statement.kind == "weather.confirm" and (issuer := load_participant(working, statement.iss)):
        yield from filter(None, [withdrawal_text(working, before, issuer.authority)])
    elif statement.kind == "declaration.retract_note":
        yield from _of_retraction(working, statement, after.notes)
    elif statement.kind == "escort.retract_note":
        yield from _of_retraction(working, statement, timeline_of(after).notes)
    elif statement.kind in ("registry.enrol", "registry.assign_steps"):
        terminal = load_participant(working, statement.sub)
        if terminal and is_yard(working, terminal) and statement.sub.startswith(f"{terminal.authority}/"):
            yield YARD_NAMED_LIKE_CUSTOMS
    elif isinstance(before, Movement):
        yield from _of_movement(working, statement, before, after)
    elif isinstance(before, OfficialDocument) and _objections_to(after) - _objections_to(before):
        yield IN_DOUBT  # the objection is recorded only at the export's next handover


def _objections_to(document: OfficialDocument) -> set[str]:
    is_for_lot = not document.mrn
    facts = held_against([document], counts_own_stop=is_for_lot, counts_samples=is_for_lot)
    return set(facts) if document.applies_to == GOODS else set()


def _of_retraction(working: WorkingSet, statement: Statement, notes: tuple[Note, ...]) -> Iterator[str]:
    payload: Any = statement.payload
    for signature in first_signatures(notes, payload["retracts"]):
        if withdrawal := withdrawal_of(working, signature.by, signature.recorded_ms):
            yield withdrawal.explain(is_enforced=True)


def _of_movement(working: WorkingSet, statement: Statement, before: Movement, after: Movement) -> Iterator[str]:
    payload: Any = statement.payload
    timeline = timeline_of(before)
    if warning := closed_reading_warning(statement.kind, payload, timeline.phase):
        yield warning
    adds_goods = statement.kind == "escort.amend" and "declarations" in payload
    event = statement.kind.removeprefix("escort.")
    if (event in ("start", "offer") or adds_goods) and has_unclear_producers(working, after, event):
        yield CHECK_PRODUCERS
    signed = {signature.statement for ruling in timeline_of(after).rulings for signature in ruling.signatures}
    for proposal in timeline.proposals:
        if proposal.statement in signed and (withdrawal := withdrawal_of(working, proposal.by, proposal.recorded_ms)):
            yield explain_withdrawal(withdrawal, working)
    for finding in timeline.findings if statement.kind == "escort.answer" else ():
        if finding.number in payload["findings"]:
            for withdrawal in withdrawn_sources(working, timeline, finding).values():
                yield explain_withdrawal(withdrawal, working)
