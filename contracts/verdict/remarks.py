"""Reads the remarks from proven records. `api/verify/remarks.js` does the same, and tests compare the two.

A holder can leave statements and further records out of a certificate, but cannot alter a record. So good news comes
only from records, and each record that is absent gives a remark that it is not shown.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from typing import Any

from comity._contracts.escort.account import account_of, balance_of
from comity._contracts.escort.additions import UNATTESTED
from comity._contracts.escort.dismissals import is_uncorroborated
from comity._contracts.escort.holds import unruled_handover, was_held_at
from comity._contracts.escort.proposals import live_proposals
from comity._contracts.escort.record import Movement
from comity._contracts.escort.record_parts import UndoneDecision
from comity._contracts.escort.special_cases import specific_kind
from comity._contracts.escort.timeline import BREACH, JOURNEY, Finding, Timeline
from comity._contracts.official_documents.indexes import movement_index_key
from comity._contracts.official_documents.write_offs import uses_key
from comity._contracts.standing.notes import dropped_note_facts, note_facts
from comity._contracts.verdict.cures import is_resolved, last_delivery_ruling
from comity._contracts.verdict.remark import Remark
from comity._contracts.verdict.standings import remarks_of
from comity._contracts.verdict.table import (
    ADVERSE_STEPS,
    DECISIONS,
    FLAGS,
    ORDINARY,
    PENDING,
    TOPICS,
    UNKNOWN_VALUE,
    classified,
)
from comity._contracts.verdict.witnesses import unwitnessed_remarks, without_placeholder
from comity._ledger.statement import Statement


def not_shown(what: str, subject: str = "") -> list[Remark]:
    return classified("not_shown", what, subject)


def of_movement(record: Movement) -> list[Remark]:
    """Return the remarks on a movement's own record, of any version."""
    timeline, extension = record.timeline, record.extension
    steps, findings = (timeline.steps, timeline.findings) if timeline else ((), ())
    undone = {step.statement for step in steps if step.void}
    found = classified("movement", record.state)
    if timeline is not None:
        found += _of_timeline(record, timeline)
        found += unwitnessed_remarks(record)
    else:
        for text in (*record.differences, *record.findings):
            found += classified("finding", "reported", seen=text)
    for each in record.incidents:
        found += classified("incident", each.code, each.seal or "", resolved=each.statement in undone)
    for control in extension.controls:
        if control.result and all(finding.statement != control.statement for finding in findings):
            found += classified("control", control.result)
    for seal in record.seals:
        if not any(each.stands and each.subject == seal.id for each in found):
            found += classified("seal", seal.state, seal.id)
    # A timeline that was derived from a record of `escort` 3 or earlier does not know who planned the movement.
    if not steps or not steps[0].by:
        found += not_shown("history")
    counted = record.incident_count + extension.control_count + (timeline.finding_count if timeline else 0)
    if counted > len(record.incidents) + len(extension.controls) + len(findings):
        found += not_shown("entries")
    # If every difference has been explained, an unloaded truck only waits for its discharge.
    if findings and {(each.topic, each.value) for each in found if each.stands} == {("movement", "unloaded")}:
        return [replace(each, severity=PENDING) if each.stands else each for each in found]
    return found


def of_breaches(timeline: Timeline) -> Iterator[Remark]:
    for breach in timeline.breaches:
        # A later ruling that the goods never crossed keeps the entry, and clears the flag.
        yield from classified("breach", breach.kind, breach.subject, resolved=BREACH not in timeline.flags)
    # `escort` 7 records no breach for a truck that crosses on a pass against a hold.
    handover = unruled_handover(timeline) if timeline.findings else None
    if (
        handover
        and was_held_at(timeline, handover.happened_ms)
        and all(each.kind != "held" for each in timeline.breaches)
    ):
        yield from classified("breach", "held")


def _of_timeline(record: Movement, timeline: Timeline) -> Iterator[Remark]:
    yield from of_breaches(timeline)
    for each in timeline.findings:
        yield from _of_finding(record, timeline, each)
    for entry in account_of(record):
        yield from classified("goods", entry.status, entry.ucr, seen=entry.mass_g)
    yield from _of_mass(record, timeline)
    yield from _of_allowances(timeline)
    yield from _of_states(record.state, timeline)
    for undone, is_return in undone_decisions(record):
        yield from classified("set_aside", "sent_back" if is_return else "decision", seen=undone.by)
    for ruling in timeline.rulings:
        yield from classified("ruling", ruling.result)
    if live_proposals(timeline):
        yield from classified("proposal", "ruling")
    for amendment in timeline.amendments:
        for name, _, _ in amendment.changes:
            yield from classified("amendment", name)
    reasons = [each.reason_code for each in timeline.amendments]
    reasons += [each.reason_code for ruling in timeline.rulings for each in ruling.signatures]
    for code in filter(None, reasons):
        yield from classified("reason", code)
    yield from remarks_of(fact for note in timeline.notes for fact in note_facts(note))
    yield from remarks_of(dropped_note_facts(timeline.notes))


def undone_decisions(record: Movement) -> list[tuple[UndoneDecision, bool]]:
    """Return each adverse decision that an officer has undone, and whether it had sent the goods back."""
    steps = record.timeline.steps if record.timeline else ()
    adverse = {step.statement for step in steps if step.what in ADVERSE_STEPS}
    returns = {step.statement for step in steps if step.what == "sent_back"}
    return [(each, each.statement in returns) for each in record.extension.corrections if each.statement in adverse]


def _of_finding(record: Movement, timeline: Timeline, finding: Finding) -> list[Remark]:
    topic, resolved = "finding", is_resolved(timeline, finding)
    if resolved and finding.number in timeline.supplement.additions.awaiting_second:
        topic, resolved = "dismissal", False
    elif resolved and is_uncorroborated(timeline, finding):
        topic, resolved = "sole_dismissal", False
    details = {"expected": finding.expected, "seen": finding.seen, "answer": finding.verdict or "open"}
    details |= {name: without_placeholder(record, value) for name, value in details.items() if isinstance(value, int)}
    return classified(topic, finding.kind, finding.subject, resolved=resolved, **details)


def _of_allowances(timeline: Timeline) -> Iterator[Remark]:
    additions = timeline.supplement.additions
    if additions.tare_basis == UNATTESTED:
        yield from classified("mass", UNATTESTED)
    if additions.weather_gains:
        yield from classified("mass", "weather", seen=max(abs(each.mass_g) for each in additions.weather_gains))


def _of_mass(record: Movement, timeline: Timeline) -> list[Remark]:
    basis = balance_of(record).basis
    if not timeline.lots or basis == "weighed":
        return []
    return classified("mass", basis, seen=timeline.assumed_tare_g or None if basis == "assumed_tare" else None)


def _of_states(state: str, timeline: Timeline) -> Iterator[Remark]:
    """Yield the adverse states that a movement is in or has been in. A discharge also ends a trip that went wrong."""
    flags = timeline.flags if timeline.phase in JOURNEY else ()
    present = [state, *filter(None, (FLAGS.get(flag, flag) for flag in flags))]
    past = [step for step in timeline.steps if not step.void]
    # A ruling that the goods were delivered overturns the states that only rulings had caused.
    standing = {step.state for step in past if step.event != "rule" or last_delivery_ruling(timeline) is None}
    states = dict.fromkeys((*present, *(step.state for step in past)))
    if "returned" in states and "sent_back" not in present:  # the goods are no longer on their way
        states.pop("sent_back", None)
    for each in states:
        if TOPICS["movement"].values.get(each, UNKNOWN_VALUE) in (PENDING, ORDINARY):
            continue
        is_over = (each in TOPICS["movement"].curable or each not in standing) and each not in present
        yield from classified("movement", each, resolved=is_over)


def document_row_keys(mrn: str) -> tuple[str, str]:
    """Return the state keys of the rows that list a movement's documents."""
    return uses_key(mrn), movement_index_key(mrn)


def of_statements(statements: Iterable[Statement], subject: str, *, with_incidents: bool = False) -> Iterator[Remark]:
    """Yield the bad news in the statements about a subject whose record, or whose timeline, the file lacks."""
    last: dict[str, str] = {}
    for statement in (each for each in statements if each.sub == subject):
        if (kind := specific_kind(statement.kind, statement.payload)) in DECISIONS:
            topic, last[topic] = DECISIONS[kind]
        elif with_incidents and statement.kind == "escort.incident":
            payload: Mapping[Any, Any] = statement.payload
            yield from classified("incident", payload["code"], payload.get("seal", ""))
    for topic, value in last.items():
        yield from classified(topic, value, "" if topic == "movement" else subject)
