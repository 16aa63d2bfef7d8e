"""The commands that hold a truck and let it go. This side's part needs neither the ledger nor the other side."""

import time
from collections.abc import Callable, Mapping, Sequence
from typing import Any

import click

from comity._api.protocol.lanes import CUSTOMS_HOLD, SILENT_AFTER_S, reason_in
from comity._contracts.escort.alarms import alarm_source
from comity._contracts.escort.timeline import HELD
from comity._contracts.kernel.identifiers import IdentifierError
from comity._contracts.kernel.typed_plates import typed_vehicle
from comity._ledger.safe_text import printable_line
from comity._nodes.cli import truck_hold_review as review
from comity._nodes.cli.dry_run import is_dry_run
from comity._nodes.cli.lane_stops import lane_stops
from comity._nodes.cli.offline import stop
from comity._nodes.cli.session import Session
from comity._nodes.cli.statements.commands import decide, event_command, event_payload
from comity._nodes.cli.subjects import mrn_of, subject_of
from comity._nodes.exit_status import EXIT_UNAVAILABLE

_INCIDENT = "escort.incident"
_READ = "escort.read"
_RESUME = "escort.resume"
_POLL_S = 0.5
_REASON_FIELDS = {"note", "reason", "reason_code"}
_LEFT_FOR = {
    "alarm": "an alarm: add --lift-alarm to lift that hold",
    "recall": "a recall: settle its crossing first, or lift that hold at a terminal",
}


def _may_sign(view: review.Row, kind: str) -> bool:
    return any(offer["kind"] == kind and not offer["refused"] for offer in view["possible"])


def _unsigned_result(view: review.Row, kind: str, **facts: object) -> dict[str, Any]:
    unsigned = {"statement": None, "index": None, "state": view["record"]["state"]}
    return {"subject": view["subject"], "kind": kind, **unsigned, **facts}


def hold_trip(session: Session, mrn: str, payload: dict[str, Any]) -> None:
    """Hold a trip at this side's lanes, and then sign the incident if the ledger accepts it."""
    from comity._api.client.errors import NotFound, Unavailable

    if is_dry_run():
        return decide(session, _INCIDENT, mrn, payload)
    try:
        view = session.client._view("escort", mrn, 0)
        session.client._set_truck_hold(mrn, held=True, reason=reason_in(payload))
    except NotFound:  # not this gateway's officer: the ledger decides
        return decide(session, _INCIDENT, mrn, payload)
    except Unavailable:
        click.echo("warning: the truck may NOT be held: try again, or use `comity bridge stop`", err=True)
        raise
    lanes = _await_lanes(lambda: session.client._view("escort", mrn, 0).get("hold"))
    _warn_of_open_lanes(lanes)
    text = f"{mrn}: held {_where(lanes)}"
    if not _may_sign(view, _INCIDENT):
        result = _unsigned_result(view, _INCIDENT, held=True, lanes=lanes)
        return session.show(result, [f"{text}; on the ledger it stays {result['state']}"])
    if not session.as_json:
        click.echo(text, err=True)
    return decide(session, _INCIDENT, mrn, payload)


def hold_plate(session: Session, typed: str, payload: Mapping[str, Any]) -> None:
    """Hold a plate that has no trip, and so no record on which to sign."""
    try:
        plate = typed_vehicle(typed)
    except IdentifierError as error:
        raise click.UsageError(f"--unexpected needs a plate: {error}") from error
    if "photo_sha256" in payload:
        raise click.UsageError("--unexpected signs nothing, so it takes no photo")
    if review.fetch_truck_holds(session.client, plate) is None:
        raise click.ClickException(f"{plate} is NOT held: that needs an officer at their own gateway")
    result = {"subject": plate, "statement": None, "held": True}
    if is_dry_run():
        session.show(result | {"dry_run": True}, [f"{plate}: would be held", "dry run: nothing was signed or held"])
        return
    hold_id = session.client._order_lane({"order": "hold", "truck": plate, "reason": reason_in(payload)})["id"]

    def fetch_hold() -> Mapping[str, Any] | None:
        trucks = session.client._truck_holds({"q": plate})["trucks"]
        return next((truck for truck in trucks for hold in truck["holds"] if hold["id"] == hold_id), None)

    lanes = _await_lanes(fetch_hold)
    _warn_of_open_lanes(lanes)
    session.show(result | {"lanes": lanes}, [f"{plate}: held {_where(lanes)}; nothing was signed"])


def resume_trip(session: Session, mrn: str, payload: dict[str, Any], lifts_alarm: bool = False) -> None:
    """Sign `resume` if the ledger holds the trip, and otherwise lift this side's holds by an order."""
    from comity._api.client.errors import NotFound

    try:
        view = session.client._view("escort", mrn, 0)
    except NotFound:  # the ledger decides
        return decide(session, _RESUME, mrn, payload)
    if (view.get("hold") or {}).get("elsewhere"):
        click.echo("warning: the hold was placed at another gateway: lift it there too, with --gateway", err=True)
    holds = (view.get("hold") or {}).get("holds", ())  # a gateway shows them only to its own officers
    has_facts = bool(payload.keys() - _REASON_FIELDS)
    if view.get("hold") and not (_may_sign(view, _RESUME) and HELD in view["record"]["flags"]):
        if has_facts:
            raise click.UsageError(
                "only this side's hold can be lifted now, and that records no new facts: leave them out"
            )
        return (
            _lift(session, view, reason_in(payload), lifts_alarm) if holds else decide(session, _RESUME, mrn, payload)
        )
    if holds and not has_facts and not is_dry_run() and (ids := review.chosen_instead_of_resuming(session.client, mrn)):
        review.lift_after_review(session, ids, reason_in(payload))
        return session.show(_unsigned_result(view, _RESUME, held=True), [f"{mrn}: lifted; its other holds stay"])
    _require_answers(mrn, view)
    _review_resuming(mrn, holds, payload)
    return decide(session, _RESUME, mrn, payload)  # the gateway lifts its holds once the ledger has the statement


def _lift(session: Session, view: review.Row, reason: str, lifts_alarm: bool) -> None:
    mrn = view["subject"]
    preview = review.fetch_preview(session.client, mrn=mrn)
    liftable, left = review.offered_holds(preview, lifts_alarm)
    if is_dry_run():
        for line in review.preview_lines(preview):
            click.echo(printable_line(line), err=True)
    elif liftable:
        review.lift_after_review(session, review.chosen_ids(liftable), reason)
    if left:
        verb = "would be" if is_dry_run() else "are"
        others = f". Its other holds {verb} lifted: {review.placements_text({'holds': liftable})}" if liftable else ""
        causes = ", and for ".join(dict.fromkeys(_LEFT_FOR[hold["kind"]] for hold in left))
        raise click.ClickException(printable_line(f"{mrn} stays held for {causes}{others}"))
    result = _unsigned_result(view, _RESUME, held=False, lanes=None)
    outcome = f"held at this side's lanes; on the ledger it stays {result['state']}"
    if is_dry_run():
        lines = [f"{mrn}: would no longer be {outcome}", "dry run: nothing was signed or lifted"]
        session.show(result | {"dry_run": True, "result": "accepted"}, lines)
    elif session.client._view("escort", mrn, 0).get("hold"):
        raise click.ClickException(f"{mrn} still has another hold: see `comity movement holds`")
    elif not preview["current"]:
        stop(f"the holds shown are lifted, but {review.NOT_CURRENT}", EXIT_UNAVAILABLE)
    else:
        session.show(result, [f"{mrn}: no longer {outcome}"])


def _review_resuming(mrn: str, holds: Sequence[review.Row], payload: dict[str, Any]) -> None:
    """Say which holds signing lifts. A reason that the officer then types is added to `payload`."""
    lifted = [hold for hold in holds if "resume" in hold["lifted_by"]]
    if kept := [hold for hold in holds if hold not in lifted]:
        is_recalled = any(hold.get("recall") for hold in kept)
        advice = f"to lift that too, {'settle its crossing and ' if is_recalled else ''}run this command again"
        advice += ", in a script with --lift-alarm" if any(hold["kind"] == "alarm" for hold in kept) else ""
        staying = review.placements_text({"holds": kept})
        click.echo(printable_line(f"warning: this hold stays: {staying}; {advice}"), err=True)
    lifting = review.placements_text({"holds": lifted})
    if lifted and is_dry_run():
        click.echo(printable_line(f"signing would lift this hold: {lifting}"), err=True)
    elif lifted:
        lines = [f"signing lifts this hold on {mrn}: {lifting}"]
        lines.append("your reason is signed and cannot be erased: do not name a person")
        given = reason_in(payload)
        reason = review.reviewed_reason(lines, given)
        if reason and not given:
            payload["note"] = reason


def _await_lanes(fetch_hold: Callable[[], Mapping[str, Any] | None]) -> list[dict[str, str]] | None:
    """Return each lane's state once those that report have confirmed. Return None if that is unknown."""
    from comity._api.client.exchange import ClientError

    lanes = None
    for _ in range(round(SILENT_AFTER_S / _POLL_S)):
        try:
            lanes = (fetch_hold() or {}).get("lanes")
        except ClientError:  # the hold is placed, and must still be signed
            break
        if not any(lane["state"] == "waiting" for lane in lanes or ()):
            break
        time.sleep(_POLL_S)
    return lanes


def _where(lanes: list[dict[str, str]] | None) -> str:
    if lanes is None:
        return "at this side's lanes"
    return f"at {sum(lane['state'] == 'confirmed' for lane in lanes)} of {len(lanes)} lanes"


def _warn_of_open_lanes(lanes: list[dict[str, str]] | None) -> None:
    if lanes is None:
        click.echo("warning: the gateway has not said which lanes have the hold", err=True)
    elif not lanes:
        click.echo("warning: no lane reports to this gateway, so none has the hold", err=True)
    for lane in lanes or ():
        if lane["state"] != "confirmed":
            name = printable_line(f"{lane['lane']} ({lane['terminal']})")
            advice = "stop the truck there, with comity bridge stop"
            click.echo(f"warning: lane {name} has not confirmed the hold, and may open: {advice}", err=True)


def _require_answers(mrn: str, view: Mapping[str, Any]) -> None:
    if findings := view.get("answer_first"):
        commands = "".join(f"\n  comity movement answer {mrn} --finding {number}" for number in findings)
        details = view["record"]["finding_details"]
        if any(each["number"] in findings and alarm_source(each["kind"], each["seen"]) for each in details):
            advice = f"Answer it first:{commands}\n{review.ALARM_VERDICTS}"
            raise click.ClickException(f"resuming would confirm an alarm. {advice}")
        raise click.ClickException(f"lifting the hold would confirm its open findings. Answer them first:{commands}")


def _incident(session: Session, typed: str, given: dict[str, Any]) -> None:
    mrn = mrn_of(session.client, typed, "decision")
    payload = event_payload(session, _INCIDENT, mrn, given)
    if payload["code"] == CUSTOMS_HOLD:
        hold_trip(session, mrn, payload)
    else:
        decide(session, _INCIDENT, mrn, payload)


def _resume(session: Session, typed: str, given: dict[str, Any]) -> None:
    mrn = mrn_of(session.client, typed, "decision", lambda: review.lift_advice(session.client, typed))
    resume_trip(session, mrn, event_payload(session, _RESUME, mrn, given), given["lift_alarm"])


def _read(session: Session, typed: str, given: dict[str, Any]) -> None:
    mrn = subject_of(session.client, "escort", typed, "decision")
    payload = event_payload(session, _READ, mrn, given)
    decide(session, _READ, mrn, payload)
    if "stands_in_for" not in payload or is_dry_run():
        return
    # Only the lane knows whether an officer may overrule this system.
    for _ in range(round(SILENT_AFTER_S / _POLL_S)):
        cause = lane_stops(session).get(mrn, "")
        if not any(f"{system}: no" in cause for system in payload["stands_in_for"]):
            return
        time.sleep(_POLL_S)
    advice = "An officer cannot overrule a system whose yes the lane requires"
    click.echo(printable_line(f"warning: the no still stands, and the truck stays ({cause}). {advice}"), err=True)


read = event_command(_READ, run=_read)
incident = event_command(_INCIDENT, run=_incident)
resume = event_command(
    _RESUME, run=_resume, about="It also lifts this side's hold. Answer an alarm, and a held truck's findings, first."
)
resume.params.insert(1, click.Option(["--lift-alarm"], is_flag=True, help="In a script, lift an alarm's hold too."))
