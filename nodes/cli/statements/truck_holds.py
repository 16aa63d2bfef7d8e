"""This side's part of holding a truck and of lifting the hold, which needs neither the ledger nor the other side."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping
from typing import Any

import click

from comity._api.protocol.lanes import CUSTOMS_HOLD, SILENT_AFTER_S, reason_in
from comity._contracts.escort.alarms import alarm_source
from comity._contracts.escort.timeline import HELD
from comity._contracts.kernel.identifiers import IdentifierError
from comity._contracts.kernel.typed_plates import typed_vehicle
from comity._nodes.cli.dry_run import is_dry_run
from comity._nodes.cli.session import Session
from comity._nodes.cli.text import printable_line
from comity._nodes.cli.truck_hold_review import (
    ALARM_VERDICTS,
    Row,
    fetch_truck_holds,
    held_text,
    lift_after_review,
    liftable_here,
    placements_text,
    reviewed_reason,
    trucks_freed_with,
)

_POLL_S = 0.5
_STILL_RECALLED = "stays held for a recall: settle its crossing first, or lift that hold at a terminal"


def settle_without_ledger(session: Session, kind: str, mrn: str, payload: dict[str, Any]) -> bool:
    """Do this side's part of a statement that holds or resumes. Return whether that leaves nothing to sign.

    A reason that the officer types in the review is added to `payload`.
    """
    from comity._api.client.errors import NotFound, Unavailable

    is_hold = kind == "escort.incident" and payload.get("code") == CUSTOMS_HOLD
    if not (is_hold or kind == "escort.resume"):
        return False
    try:
        view = session.client._view("escort", mrn, 0)
        if not is_hold and (view.get("hold") or {}).get("elsewhere"):
            click.echo("warning: the hold was placed at another gateway: lift it there too, with --gateway", err=True)
        may_sign = any(offer["kind"] == kind and not offer["refused"] for offer in view["possible"])
        if not is_hold and ((may_sign and HELD in view["record"]["flags"]) or not view.get("hold")):
            _require_answers(mrn, view)
            if view.get("hold"):
                _review_resuming(session, mrn, view["hold"], payload)
            return False  # the gateway lifts its hold once the ledger has accepted the statement
        if not is_hold and payload.keys() - {"note", "reason", "reason_code"}:
            raise click.UsageError(
                "only this side's hold can be lifted now, and that records no new facts: leave them out"
            )
        if is_dry_run():
            return not is_hold and _predict_lifting(session, kind, mrn, view)
        if is_hold:
            session.client._set_truck_hold(mrn, held=True, reason=reason_in(payload))
        else:
            _lift(session, mrn, reason_in(payload))
    except NotFound:  # not this gateway's officer: the ledger decides
        return False
    except Unavailable:
        if is_hold:
            click.echo("warning: the truck may NOT be held: try again, or use `comity bridge stop`", err=True)
        raise
    lanes = _await_lanes(lambda: session.client._view("escort", mrn, 0).get("hold")) if is_hold else None
    text = f"{mrn}: {'held' if is_hold else 'no longer held'} {_where(lanes)}"
    if is_hold:
        _warn_of_open_lanes(lanes)
    if is_hold and may_sign:
        if not session.as_json:
            click.echo(text, err=True)
        return False
    state = view["record"]["state"]
    result = {"subject": mrn, "kind": kind, "statement": None, "index": None, "state": state, "held": is_hold}
    session.show(result | {"lanes": lanes}, [f"{text}; on the ledger it stays {state}"])
    return True


def hold_plate(session: Session, typed: str, payload: Mapping[str, Any]) -> None:
    """Hold a plate that has no trip, and so no record on which to sign."""
    try:
        plate = typed_vehicle(typed)
    except IdentifierError as error:
        raise click.UsageError(f"--unexpected needs a plate: {error}") from error
    if "photo_sha256" in payload:
        raise click.UsageError("--unexpected signs nothing, so it takes no photo")
    if fetch_truck_holds(session.client, plate) is None:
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


def _require_all_lifted(mrn: str, trucks: list[Row], lifted: list[Row], verb: str) -> None:
    if lifted != trucks:
        others = f". Its other holds {verb} lifted: {'; '.join(map(placements_text, lifted))}" if lifted else ""
        raise click.ClickException(printable_line(f"{mrn} {_STILL_RECALLED}{others}"))


def _lift(session: Session, mrn: str, reason: str) -> None:
    """Raises NotFound unless the caller is this gateway's officer."""
    listed = session.client._truck_holds({})
    trucks = trucks_freed_with(listed["trucks"], mrn)
    liftable = liftable_here(session.client, trucks, mrn)
    if liftable:
        lift_after_review(session, liftable, reason)
    _require_all_lifted(mrn, trucks, liftable, "are")
    if session.client._view("escort", mrn, 0).get("hold"):
        raise click.ClickException(f"{mrn} still has another hold: see `comity movement holds`")


def _review_resuming(session: Session, mrn: str, side_hold: Mapping[str, Any], payload: dict[str, Any]) -> None:
    holds = side_hold.get("holds", ())  # a gateway shows them only to its own officers
    lifted = [hold for hold in holds if "resume" in hold["lifted_by"]]
    if kept := [hold for hold in holds if hold not in lifted]:
        is_recalled = any(hold.get("recall") for hold in kept)
        advice = f"to lift that too, {'settle its crossing and ' if is_recalled else ''}run this command again"
        click.echo(printable_line(f"warning: this hold stays: {placements_text({'holds': kept})}; {advice}"), err=True)
    if lifted and is_dry_run():
        click.echo(printable_line(f"signing would lift this hold: {placements_text({'holds': lifted})}"), err=True)
    elif lifted:
        lines = [f"signing lifts this hold on {mrn}: {placements_text({'holds': lifted})}"]
        lines.append("your reason is signed and cannot be erased: do not name a person")
        given = reason_in(payload)
        reason = reviewed_reason(lines, given)
        if reason and not given:
            payload["note"] = reason


def _predict_lifting(session: Session, kind: str, mrn: str, view: Mapping[str, Any]) -> bool:
    """Say that this side's hold would be lifted. Return False if the caller could not lift it."""
    if "lanes" not in view["hold"]:  # a gateway shows them only to its own officers
        return False
    trucks = trucks_freed_with((fetch_truck_holds(session.client) or {}).get("trucks", ()), mrn)
    for truck in trucks:
        click.echo(held_text(truck), err=True)
    _require_all_lifted(mrn, trucks, liftable_here(session.client, trucks, mrn), "would be")
    state = view["record"]["state"]
    text = f"{mrn}: would no longer be held at this side's lanes; on the ledger it stays {state}"
    result = {"dry_run": True, "subject": mrn, "kind": kind, "result": "accepted", "state": state, "held": False}
    session.show(result, [text, "dry run: nothing was signed or lifted"])
    return True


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
            raise click.ClickException(f"resuming would confirm an alarm. Answer it first:{commands}\n{ALARM_VERDICTS}")
        raise click.ClickException(f"lifting the hold would confirm its open findings. Answer them first:{commands}")
