"""Converts a movement record to the JSON view that the gateway returns."""

from typing import cast

from comity._contracts.escort.account import account_of, balance_of
from comity._contracts.escort.additions import UNATTESTED
from comity._contracts.escort.alarms import alarm_state_of
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement
from comity._contracts.escort.record_parts import GateReading
from comity._contracts.escort_views.timeline import timeline_view
from comity._contracts.kernel.plain_view import hex_view
from comity._contracts.verdict.movement import MovementSummary, added_up, summarise
from comity._contracts.verdict.witnesses import witnessed_facts
from comity._contracts.view_types.movement import (
    AccountEntryView,
    BalanceView,
    ExtensionView,
    HandoverReadingView,
    MovementSummaryView,
    MovementView,
)


def _reading_view(reading: GateReading | None) -> HandoverReadingView | None:
    if reading is None:
        return None
    return {
        "seals": [{"id": seal, "state": state} for seal, state in reading.seals],
        "mass_g": reading.mass_g,
        "by": reading.by,
        "time_ms": reading.time_ms,
        "statement": reading.statement.hex(),
    }


def _summary_view(record: Movement, summary: MovementSummary) -> MovementSummaryView:
    return {
        "goods": [{"ucr": each.ucr, "codes": [*each.codes], "masses_g": added_up([each])} for each in summary.goods],
        "loaded_g": summary.loaded_g,
        "masses_g": summary.masses_g,
        "crossed_ms": summary.crossed_ms,
        "vehicle": summary.vehicle,
        "stopped_by": summary.stopped_by,
        "adverse": [
            {
                "topic": each.topic,
                "value": each.value,
                "severity": str(each.severity),
                "subject": each.subject or None,
                "alarm": alarm_state_of(each.value, each.seen, each.answer),
            }
            for each in summary.adverse
        ],
        "witnessed": [
            {"part": part, "subject": subject or None, "witness": witness}
            for part, subject, witness in witnessed_facts(record)
        ],
    }


def movement_view(record: Movement) -> MovementView:
    plan, custody, position = record.plan, record.custody, record.position
    summary = summarise(record)
    view: MovementView = {
        "mrn": plan.mrn,
        "state": record.state,
        "since": {"time_ms": record.since_ms, "statement": hex_view(record.since_statement), "by": record.by},
        "custody": {
            "authority": custody.authority,
            "liable": custody.liable,
            "since_ms": custody.since_ms,
            "since_statement": custody.since_statement.hex(),
        },
        "custody_passages": [
            {
                "authority": passage.authority,
                "liable": passage.liable,
                "since_ms": passage.since_ms,
                "since_statement": passage.since_statement.hex(),
            }
            for passage in record.custody_passages()
        ],
        "departure": plan.departure,
        "destination": plan.destination,
        "carrier": plan.carrier,
        "receiver": plan.receiver,
        "truck": record.truck,
        "former_trucks": [{"truck": truck, "until_ms": until_ms} for truck, until_ms in record.former_trucks],
        "vehicle": record.vehicle,
        "vehicle_since_ms": record.vehicle_since_ms,
        "declarations": [{"ucr": ucr, "version": version} for ucr, version in plan.declarations],
        "containers": list(plan.containers),
        "seals": [
            {
                "id": seal.id,
                "class": seal.seal_class,
                "container": seal.container,
                "device": seal.device,
                "state": seal.state,
                "by": seal.by,
            }
            for seal in record.seals
        ],
        "masses_g": {
            "loaded": record.loaded_mass_g,
            "offered": None if record.offer is None else record.offer.mass_g,
            "accepted": None if record.acceptance is None else record.acceptance.mass_g,
        },
        "exit_post": plan.exit_post,
        "entry_post": plan.entry_post,
        "route": list(plan.route),
        "corridor_m": plan.corridor_m,
        "legs": {
            "limit_to_border_s": plan.limit_to_border_s,
            "limit_to_destination_s": plan.limit_to_destination_s,
            "deadline_ms": None if record.deadline_s is None else record.deadline_s * 1000,
            "remaining_s": record.remaining_s,
        },
        "planned": {"time_ms": plan.planned_ms, "statement": plan.planned_statement.hex()},
        "came_from": record.came_from or None,
        "at_border": {"truck_ms": record.truck_at_border_ms, "gate_ms": record.gate_at_border_ms},
        "offer": _reading_view(record.offer),
        "acceptance": _reading_view(record.acceptance),
        "differences": list(record.differences),
        "decisions": {
            plan.departure: record.departure_decision or None,
            plan.destination: record.destination_decision or None,
        },
        "incidents": [
            {
                "code": incident.code,
                "consequence": incident.consequence,
                "seal": incident.seal,
                "by": incident.by,
                "time_ms": incident.time_ms,
                "statement": incident.statement.hex(),
                "vehicle": incident.vehicle,
            }
            for incident in record.incidents
        ],
        "incident_count": record.incident_count,
        "position": None
        if position is None
        else {
            "at_ms": position[0],
            "latitude_udeg": position[1],
            "longitude_udeg": position[2],
            "speed_mm_s": position[3],
        },
        "position_count": record.position_count,
        "batch_count": record.batch_count,
        "late_reports": record.late_reports,
        "journey_ended_ms": record.journey_ended_ms,
        "findings": list(record.findings),
        "reason": record.reason or None,
        "guarantee_free_ms": record.guarantee_free_ms,
        "flagged": record.flagged,
        "pending": summary.next_steps,
        **_extension_view(record),
        **timeline_view(timeline_of(record), record.plan.mrn),
        "account": [
            cast(
                AccountEntryView,
                {**each._asdict(), "container": each.container or None, "undeclared": each.undeclared or None},
            )
            for each in account_of(record)
        ],
        "balance": cast(BalanceView, balance_of(record)._asdict()),
        "summary": _summary_view(record, summary),
    }
    if any(remark.topic == "unread" for remark in summary.remarks):
        view["tare_basis"] = UNATTESTED
    return view


def _extension_view(record: Movement) -> ExtensionView:
    """Return the fields added by version 3, which are empty, zero or null for most movements."""
    extension = record.extension
    guarantee, onward = extension.guarantee, extension.onward
    return {
        "empty": extension.empty,
        "manned": extension.manned,
        "burns_fuel": timeline_of(record).supplement.additions.uses_fuel(extension.manned),
        "priority": extension.priority or None,
        "guarantee": None
        if guarantee is None
        else {"reference": guarantee[0], "amount": guarantee[1], "currency": guarantee[2]},
        "unsealed": extension.unsealed or None,
        "not_weighed": extension.not_weighed,
        "tare_g": extension.tare_g,
        "mass_reason": extension.mass_reason or None,
        "late_s": extension.late_s,
        "stood_in": [{"for": party, "by": by, "reason": reason} for party, by, reason in extension.stood_in],
        "controls": [
            {"control": control, "result": result, "by": by, "time_ms": time_ms, "statement": statement.hex()}
            for control, result, by, time_ms, statement in extension.controls
        ],
        "control_count": extension.control_count,
        "sightings": [
            {"by": by, "time_ms": time_ms, "statement": statement.hex()}
            for by, time_ms, statement in extension.sightings
        ],
        "gates": list(extension.gates),
        "taken_back": None if extension.taken_back is None else _reading_view(extension.taken_back),
        "containers_left": list(extension.containers_left),
        "onward": None if onward is None else {"country": onward[0], "number": onward[1]},
        "former_posts": [{"exit_post": out, "entry_post": into} for out, into in extension.former_posts],
        "parted": [{"ucr": ucr, "version": v, "how": how, "time_ms": ms} for ucr, v, how, ms, _ in extension.parted],
        "findings_by_declaration": [
            {"ucr": ucr, "hs": hs or None, "mass_g": mass_g or None, "missing": missing}
            for ucr, hs, mass_g, missing in extension.found
        ],
        "corrections": [
            {"statement": statement.hex(), "by": by, "reason": reason, "time_ms": time_ms}
            for statement, by, reason, time_ms in extension.corrections
        ],
        # The decision that an officer of the deciding side can still undo.
        "can_be_undone": hex_view(_undoable(record)),
    }


def _undoable(record: Movement) -> bytes | None:
    if record.timeline is not None:
        return None if record.timeline.undo is None else record.timeline.undo.statement
    return None if record.before is None else record.since_statement
