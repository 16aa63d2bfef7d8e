"""Words this side's holds, and lifts them after a review."""

import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any

import click

from comity._ledger.safe_text import printable_line
from comity._nodes.cli.text import local_time

if TYPE_CHECKING:
    from comity._api.client.http import Client
    from comity._nodes.cli.session import Session

Row = Mapping[str, Any]
NO_REASON = "no reason was given"
INCOMPLETE = "the ledger has not answered in full, so trips and unsigned notes may be missing from the list of holds"
NOT_CURRENT = "the gateway is still reading the log, so it may lack signed holds: try again later"
_UNREVIEWED = "holds were restored from the ledger: check them with `comity movement holds --reviewed`"
_REVIEW_ADVICE = "lift those that had been lifted, and place the lost unsigned holds again"
_RECALL_STATES = {"settled": "its crossing is settled", "unsettled": "its crossing is NOT settled"}
NO_LIST = "only this gateway's own officers can list its holds"
ALARM_VERDICTS = "--verdict misread dismisses an alarm, and --verdict confirmed holds its truck"
_SIGN_LATER = "sign it with `comity movement holds --sign-notes`"


def fetch_truck_holds(client: Client, text: str = "", lifted_days: int | None = None) -> Row | None:
    """Return the list, or None if the caller is not this gateway's officer."""
    from comity._api.client.errors import NotFound

    try:
        return client._truck_holds({"q": text or None, "lifted_days": lifted_days})
    except NotFound:
        return None


def names_text(row: Row) -> str:
    names = row.get("names") or [name for hold in row["holds"] for name in hold["names"]]
    return " ".join(filter(None, dict.fromkeys((row.get("movement"), *names)))) or "unidentified"


def _decisions(holds: Iterable[Row], alarm_state: str | None = None) -> dict[str, list[Row]]:
    """Group holds by the decision that placed them, which may place several, a few seconds apart."""
    alarm = f"alarm {alarm_state}" if alarm_state in ("confirmed", "dismissed") else "alarm"
    groups: dict[tuple[str, str], list[Row]] = {}
    for hold in holds:
        recall = f"recall of {hold['signer'] or 'a signer'}" if hold.get("kind") == "recall" else ""
        why = ": ".join(filter(None, (hold["alarm"] and alarm, recall, hold["reason"]))) or NO_REASON
        marks = (_RECALL_STATES.get(hold.get("recall_state") or ""), hold.get("restored") and "restored")
        why += "".join(f" [{mark}]" for mark in marks if mark)
        groups.setdefault((why, hold["by"]), []).append(hold)
    return {f"{why} ({by}, {local_time(group[0]['since_ms'])})": group for (why, by), group in groups.items()}


def placements_text(row: Row) -> str:
    """Say why, by whom and since when."""
    return "; ".join(_decisions(row["holds"], row.get("alarm")))


def held_text(truck: Row) -> str:
    return printable_line(f"{names_text(truck)} is held: {placements_text(truck)}")


def stop_lines(listed: Row) -> Iterator[str]:
    """Word the stops that were placed on the lanes' machines."""
    for lane in listed["lane_stops"]:
        place = f"lane {lane['lane']} ({lane['terminal']}{', now silent' if lane['silent'] else ''})"
        for stop in lane["stops"]:
            since = f" ({local_time(stop['since_ms'])})" if stop["since_ms"] else ""
            advice = "lift it on that lane's machine, with `comity bridge lift`"
            yield printable_line(f"{place} stops {stop['name']}: {stop['reason']}{since}; {advice}")
        if lane["unlisted"]:
            yield printable_line(f"{place} has {lane['unlisted']} more: run `comity bridge passes` on its machine")


def lift_advice(client: Client, text: str) -> str:
    """Say how to lift what holds a name that is no open trip's vehicle. Without any hold, the text is empty."""
    listed = fetch_truck_holds(client, text)
    if listed is None:
        return ""
    lines = []
    for truck in listed["trucks"]:
        name = next(iter(truck["names"]), "PLATE")
        command = f"movement resume {truck['movement']}" if truck["movement"] else f"bridge lift {name} --gateway URL"
        lines.append(printable_line(f"{held_text(truck)}; lift it with `comity {command}`"))
    return "\n".join([*lines, *stop_lines(listed), *_doubts(listed)])


def _open_alarm_lines(trucks: Iterable[Row]) -> Iterator[str]:
    for truck in trucks:
        for number in truck["open_alarms"]:
            yield "the alarm's finding is still open, and stops the truck even without the hold. Answer it:"
            yield f"  comity movement answer {truck['movement']} --finding {number}"
            yield f"  {ALARM_VERDICTS}"


def _unrecorded_text(task: Row) -> str:
    lift = f"{task['by']} lifted an alarm's hold at {local_time(task['lifted_ms'])} ({task['reason'] or NO_REASON})"
    return printable_line(f"{task['movement']}: {lift}, and the ledger has no note of it")


def _doubts(answer: Row) -> list[str]:
    """Say what a list or a preview may lack."""
    return [] if answer["complete"] else [INCOMPLETE if answer["current"] else NOT_CURRENT]


def task_lines(listed: Row) -> list[str]:
    lines = [f"{_unrecorded_text(task)}: {_SIGN_LATER}" for task in listed["unrecorded"]]
    return [*lines, *([] if listed["unreviewed_ms"] is None else [_UNREVIEWED]), *_doubts(listed)]


def hold_warnings(client: Client, text: str = "") -> list[str]:
    """Return what an officer must know beside the ledger's records."""
    from comity._api.client.errors import ProblemError

    try:
        listed = fetch_truck_holds(client, text)
    except ProblemError as error:
        return [f"the holds on trucks are not available: {error}"]
    return [*map(held_text, listed["trucks"]), *stop_lines(listed), *task_lines(listed)] if listed else []


def _is_interactive() -> bool:
    return sys.stdin.isatty() and sys.stderr.isatty()


def reviewed_reason(lines: Iterable[str], reason: str) -> str:
    """Show what will be lifted. A person must give a reason and confirm, but released scripts cannot."""
    from comity._api.protocol.lanes import MAX_REASON_CHARS

    for line in lines:
        click.echo(printable_line(line), err=True)
    while _is_interactive() and not reason.strip():
        reason = click.prompt("Why may the truck go?", prompt_suffix=" ", err=True)
    reason = reason.strip().encode(errors="replace").decode()
    if len(reason) > MAX_REASON_CHARS:
        raise click.UsageError(f"reason: expected at most {MAX_REASON_CHARS} characters, got {len(reason)}")
    if _is_interactive():
        click.confirm("Lift the hold?", abort=True, err=True)
    elif not reason:
        click.echo("warning: the lift is recorded without a reason", err=True)
    return reason


def fetch_preview(client: Client, ids: Iterable[str] = (), mrn: str = "") -> Row:
    """Return what lifting some holds, or all those on a trip, would do."""
    return client._query("/v1/lanes/holds/lift", {"holds": ",".join(ids) or None, "movement": mrn or None})


def holds_in(answer: Row) -> list[Row]:
    return [*{hold["id"]: hold for truck in answer["trucks"] for hold in truck["holds"]}.values()]


def preview_lines(preview: Row) -> Iterator[str]:
    for truck in preview["trucks"]:
        yield held_text(truck)
        if truck["staying"]:
            yield f"  it stays held for: {placements_text({'holds': truck['staying']})}"
    yield from _open_alarm_lines(preview["trucks"])
    if any(truck["needs_note"] for truck in preview["trucks"]):
        yield "you also sign a note of the lift, which does not have your reason"
    yield from (f"warning: {line}" for line in _doubts(preview))


def offered_holds(preview: Row, lifts_alarm: bool) -> tuple[list[Row], list[Row]]:
    """Return the holds that the caller may choose, and those that a script must leave."""
    holds = holds_in(preview)
    guarded = (hold for hold in holds if hold["recall_state"] == "unsettled" or (hold["alarm"] and not lifts_alarm))
    left = [] if _is_interactive() else [*guarded]
    return [hold for hold in holds if hold not in left], left


def chosen_ids(holds: Sequence[Row]) -> list[str]:
    """If the gateway offers several choices, ask a person which to lift. A script lifts them all."""
    choices = [[hold for hold in holds if hold["choice"] == each] for each in dict.fromkeys(h["choice"] for h in holds)]
    if len(choices) > 1 and _is_interactive():
        questions = (printable_line(f"Include {placements_text({'holds': choice})}?") for choice in choices)
        choices = [each for each, text in zip(choices, questions, strict=True) if click.confirm(text, err=True)]
    if not choices:
        raise click.Abort
    return [hold["id"] for choice in choices for hold in choice]


def chosen_instead_of_resuming(client: Client, mrn: str) -> list[str]:
    """Let a person lift holds on a trip that the ledger holds too, and leave the trip as it is."""
    holds = holds_in(fetch_preview(client, mrn=mrn)) if _is_interactive() else []
    others = [hold for hold in holds if not hold["needs_resume"]]
    # Resuming would end all signed holds. Some of several are lifted here, and the ledger's stop stays for the rest.
    if len({hold["choice"] for hold in holds if hold["needs_resume"]}) > 1:
        question = f"Resuming lifts every officer's hold: {placements_text({'holds': holds})}. Lift only some instead?"
        return chosen_ids(holds) if click.confirm(printable_line(question), err=True) else []
    question = f"Instead of resuming, lift only holds that are not on the ledger: {placements_text({'holds': others})}?"
    return chosen_ids(others) if others and click.confirm(printable_line(question), err=True) else []


def lift_after_review(session: Session, ids: Sequence[str], reason: str) -> None:
    """Lift exactly the holds that are shown, and sign the note for each trip that an alarm had held."""
    from comity._api.client.exchange import ClientError

    preview = fetch_preview(session.client, ids)
    holds = holds_in(preview)
    order: dict[str, Any] = {
        "order": "release",
        "holds": sorted(ids),
        "reason": reviewed_reason(preview_lines(preview), reason),
    }
    if _is_interactive() and any(hold["recall_state"] == "unsettled" for hold in holds):
        order["unsettled"] = click.confirm("Its recall has no result for it yet. Lift anyway?", abort=True, err=True)
    session.client._order_lane(order)
    if not any(hold["alarm"] for hold in holds):
        return
    try:
        listed = session.client._truck_holds({})
        for task in listed["unrecorded"]:
            if task["by"] == session.participant and any(hold["id"] in ids for hold in task["holds"]):
                _sign_note(session, task)
        failure = "" if listed["complete"] else "the ledger does not answer"
    except ClientError as error:
        failure = str(error)
    if failure:
        click.echo(f"warning: the hold is lifted, but its note is not recorded ({failure}): {_SIGN_LATER}", err=True)


def record_review(client: Client, listed: Row) -> None:
    """Say that the officer has checked the restored holds of this list."""
    if listed["unreviewed_ms"] is None:
        click.echo("no restored hold awaits a review", err=True)
        return
    for truck in listed["trucks"]:
        if any(hold["restored"] for hold in truck["holds"]):
            click.echo(held_text(truck), err=True)
    if _is_interactive():
        click.confirm(f"You must {_REVIEW_ADVICE}. Have you done that?", abort=True, err=True)
    client._review_holds(listed["unreviewed_ms"])
    click.echo("the restored holds are reviewed, and stay in force", err=True)


def sign_notes(session: Session, tasks: Iterable[Row]) -> None:
    for task in tasks:
        click.echo(_unrecorded_text(task), err=True)
        if not _is_interactive() or click.confirm("Sign the note?", err=True):
            _sign_note(session, task)


def _sign_note(session: Session, task: Row) -> None:
    from comity._contracts.kernel.note_roles import lifting_note

    receipt = session.sign("escort.note", task["movement"], lifting_note(task["by"]))
    click.echo(f"{task['movement']}: the lift is recorded (entry {receipt.index})", err=True)
