"""Finds the events that an audit lists with their entries: breaches, rulings, corrections, withdrawals and new keys.

They are taken from what execution writes, because no statement says them all: a ruling needs a second signature, it
can put another movement in breach, and an authority's key is replaced at a later height.
"""

from collections.abc import Iterator
from typing import Any, cast

from comity._contracts.audit.completed_rulings import RESOLVE, completed_ruling, reasons_of, signers_of
from comity._contracts.audit.manual_masses import manual_masses
from comity._contracts.audit.recall_notices import RECALL_KINDS, recall_notices
from comity._contracts.declaration.freed_trucks import ends_unlisted_refusal, freed_trucks
from comity._contracts.declaration.import_coverage import is_import_statement
from comity._contracts.declaration.objections import FREE_TRUCKS
from comity._contracts.declaration.open_refusals import OPEN_REFUSAL_PREFIX
from comity._contracts.declaration.record import Declaration, load_declaration
from comity._contracts.equipment.subjects import unescape_plate
from comity._contracts.escort.alarms import alarm_source, alarm_state, may_record_lift
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.dismissals import is_dismissal
from comity._contracts.escort.record import Movement, load_movement
from comity._contracts.escort.timeline import CLOSED, Finding, Timeline
from comity._contracts.event_traits import kinds_with
from comity._contracts.governance.record import last_change_key
from comity._contracts.kernel.machine import ESEAL, OFFICER, SYSTEM, TRUCK
from comity._contracts.kernel.note_roles import lifter_in
from comity._contracts.kernel.notes import notes_of
from comity._contracts.kernel.working_set import Record, Row, StateView, WorkingSet
from comity._contracts.official_documents.record import load_document
from comity._contracts.registry.record import load_participant
from comity._contracts.registry.terminal_steps import is_customs_lane, is_yard
from comity._contracts.standing.notes import findings_with_clearances
from comity._contracts.verdict.cures import is_correction
from comity._contracts.verdict.remark import Remark
from comity._contracts.verdict.remarks import of_breaches, undone_decisions
from comity._contracts.verdict.witnesses import unwitnessed_remarks
from comity._ledger.audit.attention import Category, Notice
from comity._ledger.statement import Statement

# The statements that are notices by their kind. `_of_statement` has the two exceptions.
NOTICED_KINDS = {kind: Category(name) for kind, name in kinds_with("audit").items()}
_APPOINTING = kinds_with("grants", "power")
_ATTESTING = kinds_with("grants", "tare")
_RETRACTING = ("escort.retract_note", "declaration.retract_note")
_OF_CUSTOMS = ("escort.note", "escort.control", "escort.incident")
AUTHORITY_KEYS = ("registrar_key", "log_key", "ca")
_KEY_CHANGES = tuple(last_change_key(f"{kind}/") for kind in AUTHORITY_KEYS)


class NoticingWorkingSet(WorkingSet):
    """A working set that watches the few writes which can give a notice. It changes no result."""

    def __init__(self, view: StateView) -> None:
        super().__init__(view)
        self._earlier_breaches: dict[str, tuple[Remark, ...]] = {}
        self._key_changes: list[Notice] = []
        self._earlier_export: Declaration | None = None
        self._closes_open_refusal = False

    def put(self, key: str, value: Record | Row | None) -> None:
        if isinstance(value, Movement):
            timeline, mrn = value.timeline, value.plan.mrn
            is_eventful = timeline is not None and (
                timeline.rulings
                or timeline.breaches
                or timeline.findings
                or timeline.phase == CLOSED
                or timeline.supplement.additions.weather_gains
            )
            if is_eventful and mrn not in self._earlier_breaches:
                self._earlier_breaches[mrn] = _standing_breaches(load_movement(self, mrn))
        elif isinstance(value, Declaration) and value.all_imports and self._earlier_export is None:
            self._earlier_export = load_declaration(self, value.ucr)
        elif value is None and key.startswith(OPEN_REFUSAL_PREFIX):
            self._closes_open_refusal = True
        elif key.startswith(_KEY_CHANGES) and isinstance(value, tuple):
            *_, kind, authority = key.split("/")
            self._key_changes.append(Notice(Category.AUTHORITY_KEYS, kind, authority, about=str(value[0])))
        super().put(key, value)

    def take_notices(self, statement: Statement | None, time_ms: int) -> list[Notice]:
        """Return the notices of an accepted statement, or with None those of the start of the block."""
        notices, self._key_changes = self._key_changes, []
        if statement is not None and statement.kind in _APPOINTING:
            notices += _of_appointment(self, statement)
        elif statement is not None and statement.kind in _ATTESTING:
            notices.append(_of_attestation(statement))
        elif statement is not None and statement.kind in _RETRACTING:
            notices += _of_retraction(self, statement)
        elif statement is not None and statement.kind == "escort.note":
            notices += _of_lift(self, statement)
        elif statement is not None and statement.kind == "escort.undo":
            notices += _of_undone_decision(self, statement)
        elif statement is not None and statement.kind == "document.note":
            notices += _of_cleared_findings(self, statement)
        elif statement is not None and statement.kind == FREE_TRUCKS:
            notices.append(_of_freeing(statement))
        elif statement is not None and is_import_statement(statement.kind):
            notices += self._of_lifted_refusal(statement)
        self._earlier_export = None
        self._closes_open_refusal = False
        if statement is not None and statement.kind in _OF_CUSTOMS:
            notices += _of_yard(self, statement)
        if statement is not None and statement.kind.startswith("escort."):
            notices += _of_manual_masses(self, statement)
        if statement is not None and statement.kind in RECALL_KINDS:
            notices += recall_notices(self, statement)
        if statement is not None and statement.kind in NOTICED_KINDS:
            notices += _of_statement(statement)
        elif statement is not None and statement.kind == RESOLVE:  # it may end a dispute without a timeline
            self._earlier_breaches.setdefault(statement.sub, ())
        while self._earlier_breaches:
            mrn, earlier = self._earlier_breaches.popitem()
            if (record := load_movement(self, mrn)) is not None:
                notices += _of_movement(record, earlier, statement, time_ms)
        return notices

    def _of_lifted_refusal(self, statement: Statement) -> Iterator[Notice]:
        """Yield a notice for each truck that a statement frees, or one for the export if the refusal named none."""
        before = self._earlier_export
        after = load_declaration(self, statement.sub)
        if before is None or after is None:
            return
        payload: Any = statement.payload
        subjects = freed_trucks(before, after)
        if ends_unlisted_refusal(before, after, closes_open_refusal=self._closes_open_refusal):
            subjects.append(statement.sub)
        for subject in subjects:
            reason = payload.get("note") or payload.get("reason", "")
            yield Notice(Category.WITHDRAWALS, "refusal_lifted", subject, payload["number"], (statement.iss,), reason)


def _standing_breaches(record: Movement | None) -> tuple[Remark, ...]:
    timeline = None if record is None else record.timeline
    return () if timeline is None else tuple(each for each in of_breaches(timeline) if each.stands)


def _of_movement(
    record: Movement, earlier: tuple[Remark, ...], statement: Statement | None, time_ms: int
) -> Iterator[Notice]:
    mrn, standing = record.plan.mrn, _standing_breaches(record)
    for breach in standing:
        if breach not in earlier:
            yield Notice(Category.BREACHES, breach.value, mrn, about=breach.subject)
    if statement is not None and record.timeline is not None:
        yield from _of_corrections(mrn, record.timeline, statement)
        # Until the discharge, an officer can still read what the lanes have not.
        if any((step.what, step.statement) == ("discharged", statement.id) for step in record.timeline.steps):
            for remark in unwitnessed_remarks(record):
                yield Notice(Category.UNWITNESSED, f"{remark.topic}.{remark.value}", mrn, about=remark.subject)
    if statement is not None and (ruling := completed_ruling(record, statement, time_ms)) is not None:
        yield Notice(
            Category.RULINGS,
            ruling.result,
            mrn,
            signers=signers_of(ruling),
            reason=reasons_of(ruling),
            goods_g=ruling.goods_g,
            lifts_breaches=bool(earlier) and set(earlier).isdisjoint(standing),
        )


def _of_corrections(mrn: str, timeline: Timeline, statement: Statement) -> Iterator[Notice]:
    answered: Any = statement.payload.get("findings", ()) if statement.kind == "escort.answer" else ()
    for finding in timeline.findings:
        if finding.answer_statement == statement.id and (is_correction(finding) or is_dismissal(timeline, finding)):
            yield _of_correction(mrn, finding)
        elif finding.number in answered and finding.answer_statement not in (None, statement.id):
            verdict = str(statement.payload["verdict"])
            if alarm_source(finding.kind, finding.seen):
                verdict = f"alarm {alarm_state(verdict)}"
            yield _of_correction(mrn, finding)._replace(what="second_answer", signers=(statement.iss,), reason=verdict)
    for gain in timeline.supplement.additions.weather_gains[:1]:
        if gain.statement == statement.id:
            yield Notice(Category.WEATHER, "weather", mrn, signers=(statement.iss,), goods_g=gain.mass_g)


def _of_correction(mrn: str, finding: Finding) -> Notice:
    """One officer's word can make a difference lawful, so an auditor sees each, whatever the summary says."""
    expected, seen = finding.expected, finding.seen
    source = alarm_source(finding.kind, seen)
    return Notice(
        Category.CORRECTIONS,
        f"alarm_{alarm_state(finding.verdict)}" if source else finding.verdict,
        mrn,
        about="" if finding.kind == "mass" else source or f"{finding.kind} {finding.subject}".strip(),
        signers=(finding.answered_by,),
        reason="; ".join(filter(None, (finding.reason_code, finding.reason))),
        goods_g=seen - expected if isinstance(seen, int) and isinstance(expected, int) else None,
    )


def _of_appointment(working: WorkingSet, statement: Statement) -> Iterator[Notice]:
    """One registrar can create both officers that a rule asks for, so an auditor sees who gets to speak for customs."""
    participant = load_participant(working, statement.sub)
    if participant is None or "replaces" in statement.payload:
        return
    is_lane = is_customs_lane(working, participant.id)
    if is_lane or OFFICER in participant.roles or SYSTEM in participant.roles:
        what = "key_added" if statement.kind == "registry.rotate" else "appointed"
        about = ", ".join((*participant.roles, *participant.steps))
        yield Notice(Category.APPOINTMENTS, what, participant.id, about=about, signers=(statement.iss,))


def _of_yard(working: WorkingSet, statement: Statement) -> Iterator[Notice]:
    """Before version 11, a yard could sign these as if it were customs, and they still count in the verdict."""
    signer = load_participant(working, statement.iss)
    if signer is None or not is_yard(working, signer) or not {SYSTEM, TRUCK, ESEAL}.isdisjoint(signer.roles):
        return
    payload: Any = statement.payload
    what = "settlement" if "settles" in payload else statement.kind.removeprefix("escort.")
    words = [payload[name] for name in ("kind", "control", "code", "result") if name in payload]
    words += [name for name in ("pending", "not_done") if payload.get(name)]
    yield Notice(Category.YARDS, f"yard_{what}", statement.sub, ", ".join(words), (statement.iss,))


def _of_manual_masses(working: WorkingSet, statement: Statement) -> Iterator[Notice]:
    signer, record = load_participant(working, statement.iss), load_movement(working, statement.sub)
    if signer is not None and record is not None:
        for what, mass_g, reason in manual_masses(record, statement, signer.roles):
            step = statement.kind.removeprefix("escort.")
            yield Notice(Category.MANUAL_MASSES, what, statement.sub, step, (statement.iss,), reason, mass_g)


def _of_lift(working: WorkingSet, statement: Statement) -> Iterator[Notice]:
    """Yield the lifting of an alarm's hold. Before version 10, the contract accepts its note from any lane too."""
    lifter = lifter_in(statement.payload)
    if lifter and may_record_lift(working, statement.iss, lifter):
        yield Notice(Category.CORRECTIONS, "hold_lifted", statement.sub, lifter, (statement.iss,))


def _of_undone_decision(working: WorkingSet, statement: Statement) -> Iterator[Notice]:
    record = cast(Movement, load_movement(working, statement.sub))
    for undone, is_return in undone_decisions(record):
        if undone.statement == statement.payload["statement"]:
            what = "return_undone" if is_return else "decision_undone"
            yield Notice(Category.CORRECTIONS, what, statement.sub, "", (statement.iss,), undone.reason)


def _of_cleared_findings(working: WorkingSet, statement: Statement) -> Iterator[Notice]:
    document = load_document(working, statement.sub)
    for findings, clearance in findings_with_clearances(notes_of(document.notes if document else ())):
        if clearance is not None and clearance.statement == statement.id:
            signers = (statement.iss,)
            yield Notice(Category.CORRECTIONS, "findings_cleared", statement.sub, findings.by, signers, clearance.text)


def _of_freeing(statement: Statement) -> Notice:
    payload: Any = statement.payload
    what = "objections_closed" if payload.get("close") else "trucks_freed"
    about, reason = payload.get("handover", ""), payload.get("note", "")
    return Notice(Category.WITHDRAWALS, what, statement.sub, about, (statement.iss,), reason)


def _of_retraction(working: WorkingSet, statement: Statement) -> Iterator[Notice]:
    """Yield a retraction at its second signature, with both officers and the statement of the note."""
    if statement.kind.startswith("escort."):
        notes = timeline_of(cast(Movement, load_movement(working, statement.sub))).notes
    else:
        notes = cast(Declaration, load_declaration(working, statement.sub)).notes
    own = next(each for each in notes if each.statement == statement.id)
    if own.status != "pending":
        signatures = [each for each in notes if each.statement in (own.settles, own.statement)]
        yield Notice(
            Category.WITHDRAWALS,
            "note_retracted",
            statement.sub,
            about=cast(bytes, statement.payload["retracts"]).hex(),
            signers=tuple(each.by for each in signatures),
            reason="; ".join(dict.fromkeys(each.text for each in signatures)),
        )


def _of_attestation(statement: Statement) -> Notice:
    payload: Any = statement.payload
    tare = f"{payload['tare_g'] // 1000} kg"
    return Notice(Category.ATTESTATIONS, statement.kind, unescape_plate(statement.sub), tare, (statement.iss,))


def _of_statement(statement: Statement) -> Iterator[Notice]:
    payload: Any = statement.payload
    only_adds_a_key = statement.kind == "registry.rotate" and "replaces" not in payload
    if only_adds_a_key or payload.get("restore"):
        return
    yield Notice(
        NOTICED_KINDS[statement.kind],
        statement.kind,
        statement.sub,
        about=", ".join(payload[name] for name in ("agreement", "article") if name in payload),
        signers=(statement.iss,),
        reason="; ".join(payload[name] for name in ("reason_code", "reason") if name in payload),
    )
