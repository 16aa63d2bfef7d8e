"""Words this side's holds, and lifts them after a review."""

from __future__ import annotations

import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any

import click

from comity._api.protocol.lanes import MAX_REASON_CHARS
from comity._contracts.kernel.note_roles import lifting_note
from comity._contracts.queries.reliance import is_settled_row
from comity._nodes.cli.text import local_time, printable_line

if TYPE_CHECKING:
    from comity._api.client.http import Client
    from comity._nodes.cli.session import Session

Row = Mapping[str, Any]
NO_REASON = "no reason was given"
INCOMPLETE = "the ledger has not answered in full, so trips and unsigned notes may be missing from the list of holds"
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
    return "\n".join([*lines, *stop_lines(listed)])


def _open_alarm_lines(trucks: Iterable[Row]) -> Iterator[str]:
    for truck in trucks:
        for number in truck["open_alarms"]:
            yield "the alarm's finding is still open, and stops the truck even without the hold. Answer it:"
            yield f"  comity movement answer {truck['movement']} --finding {number}"
            yield f"  {ALARM_VERDICTS}"


def _unrecorded_text(task: Row) -> str:
    lift = f"{task['by']} lifted an alarm's hold at {local_time(task['lifted_ms'])} ({task['reason'] or NO_REASON})"
    return printable_line(f"{task['movement']}: {lift}, and the ledger has no note of it")


def task_lines(listed: Row) -> list[str]:
    lines = [f"{_unrecorded_text(task)}: {_SIGN_LATER}" for task in listed["unrecorded"]]
    return lines if listed["complete"] else [*lines, INCOMPLETE]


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


def _narrowed(trucks: Sequence[Row], holds: Iterable[Row]) -> list[Row]:
    ids = {hold["id"] for hold in holds}
    narrowed = [{**truck, "holds": [hold for hold in truck["holds"] if hold["id"] in ids]} for truck in trucks]
    return [truck for truck in narrowed if truck["holds"]]


def trucks_freed_with(trucks: Sequence[Row], mrn: str) -> list[Row]:
    """Return every truck that the holds of a trip stop, with only those holds. A vehicle's hold may stop two trips."""
    return _narrowed(trucks, (hold for truck in trucks if truck["movement"] == mrn for hold in truck["holds"]))


def _is_recalled(client: Client, recall: str, mrn: str) -> bool:
    """A hold is placed before its crossing's note, so an open recall counts even without that note."""
    from comity._api.client.errors import NotFound

    try:
        page = client._query(f"/v1/recalls/{recall}", {"among": mrn})
    except NotFound:  # in a hold that release 0.12.0 stored, any reason could cite a recall
        return False
    row = next(iter(page["crossings"]), None)
    return bool(page["open"] or row) and not is_settled_row(row)


def liftable_here(client: Client, trucks: Sequence[Row], mrn: str) -> list[Row]:
    """A script cannot choose, and may only repeat a `resume`. So it leaves the holds of a trip's unsettled recalls."""
    holds = [hold for truck in trucks for hold in truck["holds"]]
    recalls = () if _is_interactive() else {hold["recall"] for hold in holds if hold.get("recall")}
    unsettled = {recall for recall in recalls if _is_recalled(client, recall, mrn)}
    return _narrowed(trucks, (hold for hold in holds if hold.get("recall") not in unsettled))


def _chosen(holds: list[Row]) -> list[Row]:
    """If several decisions hold a truck, ask a person which to lift. A script lifts them all, as it always has."""
    decisions = _decisions(holds)
    if len(decisions) == 1 or not _is_interactive():
        return holds
    chosen = [text for text in decisions if click.confirm(printable_line(f"Include {text}?"), err=True)]
    if not chosen:
        raise click.Abort
    return [hold for text in chosen for hold in decisions[text]]


def lift_after_review(session: Session, trucks: Sequence[Row], reason: str) -> None:
    """Lift exactly the holds that are shown, and sign the note for each trip that an alarm had held."""
    from comity._api.client.exchange import ClientError

    holds = _chosen([hold for truck in trucks for hold in truck["holds"]])
    trucks = _narrowed(trucks, holds)
    has_alarm = any(hold["alarm"] for hold in holds)
    lines = [*map(held_text, trucks), *_open_alarm_lines(trucks)]
    if has_alarm and any(truck["movement"] for truck in trucks):
        lines.append("you also sign a note of the lift, which does not have your reason")
    ids = sorted({hold["id"] for hold in holds})
    session.client._order_lane({"order": "release", "holds": ids, "reason": reviewed_reason(lines, reason)})
    if not has_alarm:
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


def sign_notes(session: Session, tasks: Iterable[Row]) -> None:
    for task in tasks:
        click.echo(_unrecorded_text(task), err=True)
        if not _is_interactive() or click.confirm("Sign the note?", err=True):
            _sign_note(session, task)


def _sign_note(session: Session, task: Row) -> None:
    receipt = session.sign("escort.note", task["movement"], lifting_note(task["by"]))
    click.echo(f"{task['movement']}: the lift is recorded (entry {receipt.index})", err=True)
