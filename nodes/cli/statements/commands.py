"""Builds a command for each event of a contract's newest version, so that none can lack a field."""

from collections.abc import Callable, Iterator, Mapping
from decimal import Decimal
from itertools import chain
from typing import Any

import click

from comity._api.client.planning import find_request
from comity._api.messages import Message
from comity._contracts.catalogue import CONTRACTS, newest_versions
from comity._contracts.escort.closed_readings import closed_reading_warning
from comity._contracts.escort.timeline import FINDING_KINDS
from comity._contracts.event_traits import kinds_with
from comity._contracts.kernel.machine import Contract
from comity._contracts.kernel.schema import Schema
from comity._contracts.kernel.typed_plates import plate_doubt
from comity._ledger.safe_text import printable_line
from comity._nodes.cli.lot_question import lot_option
from comity._nodes.cli.next_commands import GROUPS, verbs
from comity._nodes.cli.offline import stop
from comity._nodes.cli.questions.records import statement_at
from comity._nodes.cli.record_text import awaited_rulings, fact_lines, retraction_lines
from comity._nodes.cli.session import Session, with_decision
from comity._nodes.cli.statements import defaults
from comity._nodes.cli.statements.options import check_complete, is_typeable, options_of, payload_of
from comity._nodes.cli.subject_completion import completer
from comity._nodes.cli.subjects import NOUNS, subject_of
from comity._nodes.exit_status import EXIT_FAILED

# A command's own work, given the subject as it was typed, if it was, and the other options.
Run = Callable[[Session, Any, dict[str, Any]], None]

# The field that `--entry` fills, and what the entry is.
_ENTRY_FIELDS = {"undo": ("statement", "decision"), "retract_note": ("retracts", "note")}
_NAMING_PLATES = kinds_with("plates")
_MORE_HELP = {
    "escort.amend": "Without --tare, another tractor or trailer gets the tare that is attested in the register.",
    "declaration.register": "In the console, this step is called Receive.",
}


def _newest(name: str) -> Contract:
    return CONTRACTS[name, newest_versions()[name]]


def schema_of(kind: str) -> Schema:
    contract, _, event = kind.partition(".")
    return _newest(contract).schemas[event]


def _record_after(session: Session, contract: str, subject: str) -> Mapping[str, Any]:
    from comity._api.client.http import ClientError

    try:
        return session.record(contract, subject)
    except ClientError:
        return {}  # the statement is final, whether or not its sender can read the record now


def _tasks_after(session: Session, contract: str, subject: str) -> list[Mapping[str, Any]]:
    from comity._api.client.http import ClientError

    try:
        return list(session.client._view(contract, subject, 0)["tasks"])
    except ClientError:
        return []  # the statement is final, so the command must not fail


def _open_findings(record: Mapping[str, Any]) -> Iterator[str]:
    """Say what holds a movement, and who can release it."""
    for each in (each for each in record.get("finding_details", ()) if each["open"]):
        amounts = [
            f"{name} {f'{Decimal(value) / 1000} kg' if isinstance(value, int) else value}"
            for name in ("expected", "seen")
            if (value := each[name]) is not None
        ]
        yield f"  finding {each['number']}: {', '.join([FINDING_KINDS.get(each['kind'], each['kind']), *amounts])}"
        yield f"    an officer of {each['authority']} answers it: comity movement answer --finding {each['number']}"
    for each in (each for each in record.get("finding_details", ()) if each.get("awaits_second_source")):
        yield f"  finding {each['number']}: the answer of {each['answered_by']} awaits a second source"
        yield f"    another officer can give it: comity movement answer --finding {each['number']}"


def _state_of(contract: str, record: Mapping[str, Any]) -> str | None:
    if not record or contract == "registry":
        return None
    if contract != "declaration":
        return str(record["state"])
    recognition = record["recognition"]["state"]
    return str(record["status"] if recognition == "none" else f"{record['status']}, recognition: {recognition}")


def _print_what_is_possible(session: Session, contract: str, subject: str) -> None:
    """After a step that the record's state does not allow, name the commands that it does allow."""
    from comity._api.client.http import ClientError

    try:
        view = session.client._view(contract, subject, 0)
    except ClientError:
        return  # the rejection itself is still reported
    kinds = (each["kind"].partition(".") for each in view.get("possible", ()) if not each.get("refused"))
    names = dict.fromkeys(verb for own, _, event in kinds if own == contract for verb in verbs(view, [event]))
    parent = click.get_current_context().parent
    commands = parent.command.commands if parent and isinstance(parent.command, click.Group) else {}
    if offered := [name for name in names if name.split()[0] in commands]:
        state, group = view["summary"]["state"], GROUPS.get(contract, contract)
        click.echo(f"{subject} is {state}, so `comity {group}` offers you: {', '.join(offered)}", err=True)


def _stop_if_trial_rejects(session: Session, kind: str, subject: str, payload: dict[str, Any]) -> None:
    """Only the gateway's trial compares a yard's new place with the open plans."""
    trial = session.client._trial(kind, subject, payload)
    if trial["result"] == "rejected" and trial["detail"]:
        stop(printable_line(f"{subject}: not signed: {trial['detail']}"), EXIT_FAILED)


def decide(session: Session, kind: str, subject: str, payload: dict[str, Any]) -> None:
    """Sign a statement, wait until it is final, and print what follows."""
    from comity._api.client.http import ProblemError

    contract = kind.partition(".")[0]
    check_complete(schema_of(kind), payload)
    shown = subject
    if contract == "trip":
        subject = find_request(session.client, session.participant, subject)
    if kind == "registry.assign_post":
        _stop_if_trial_rejects(session, kind, subject, payload)
    try:
        receipt = session.sign(kind, subject, payload)
    except ProblemError as error:
        if str(getattr(error, "outcome", "")).endswith("transition_not_allowed"):
            _print_what_is_possible(session, contract, subject)
        raise
    record = _record_after(session, contract, subject)
    if warning := closed_reading_warning(kind, payload, record.get("phase")):
        click.echo(f"warning: {warning}: `comity movement note --kind inspection --result findings`", err=True)
    state = _state_of(contract, record)
    result = {"subject": shown, "kind": kind, "statement": receipt.id, "index": receipt.index, "state": state}
    tasks = _tasks_after(session, contract, subject) if record.get("proposed_rulings") else []
    details = [*_open_findings(record), *(f"  {each}" for each in awaited_rulings(record, tasks))]
    if kind.endswith(".retract_note"):
        details += (f"  {each}" for each in retraction_lines(record))
    if record and contract in ("registry", "equipment", "weather"):
        details += fact_lines({"contract": contract, "record": record})
    # A cancelled trip's state is `refused`, which would read as if the command had failed.
    done = f"ended as {payload['result']}" if kind == "escort.end" and state == "refused" else state
    session.show(result, [f"{shown}: {done or 'recorded'} (entry {receipt.index})", *details])


def _query_impossible_plates(plates: Mapping[str, str]) -> None:
    for field, plate in plates.items():
        if doubt := plate_doubt(plate, field):
            raise click.UsageError(f"{Message(doubt, plate=plate)}: correct it, or add --unusual-plate if it is right")


def event_payload(session: Session, kind: str, subject: str, given: Mapping[str, Any]) -> dict[str, Any]:
    """Return the complete payload that the options of an `event_command` mean."""
    contract, _, event = kind.partition(".")
    payload, entry = payload_of(schema_of(kind), given), given.get("entry")
    entry_field, _ = _ENTRY_FIELDS.get(event, ("", ""))
    if entry_field and (entry is not None) == (entry_field in payload):
        history = f"comity {GROUPS.get(contract, contract)} history"
        raise click.UsageError(f"expected either --entry, as `{history}` shows it, or --{entry_field}")
    if entry is not None:
        payload[entry_field] = statement_at(session, contract, subject, entry)
    defaults.complete(session, kind, subject, payload)
    if kind in _NAMING_PLATES and not given["unusual_plate"]:
        plates = {field: payload.get(field, "") for field in ("vehicle", "trailer")}
        _query_impossible_plates({"subject": subject} if contract == "equipment" else plates)
    check_complete(schema_of(kind), payload)
    return payload


def event_command(
    kind: str, name: str = "", *, run: Run | None = None, about: str = "", optional: str = ""
) -> click.Command:
    """Without `run`, it only signs. `about` adds to its help, and `optional` names a subject that may be left out."""
    contract, _, event = kind.partition(".")
    schema, machines = schema_of(kind), _newest(contract).machines
    rows = (row for each in machines for (_, cause), row in each.transitions.items() if cause == event)
    roles = ", ".join(sorted({sender.role for row in rows for sender in row.who}))
    text = [schema.meaning.replace("`", ""), *filter(None, [about or _MORE_HELP.get(kind)]), f"Signed by: {roles}."]
    if schema.superseded_by:
        text.append(f"It is a special case of {' or '.join(map(str, schema.superseded_by))}.".replace("`", ""))
    entry_field, entry_noun = _ENTRY_FIELDS.get(event, ("", ""))

    @click.command(name or event.replace("_", "-"), help="\n\n".join(text), hidden=bool(schema.superseded_by))
    @click.argument(
        "subject",
        metavar=optional or NOUNS[contract],
        required=not optional,
        shell_complete=None if optional else completer(contract),
    )
    @with_decision
    def command(session: Session, subject: str, **given: Any) -> None:
        if run is not None:
            run(session, subject, given)
        else:
            meant = subject_of(session.client, contract, subject, "decision")
            decide(session, kind, meant, event_payload(session, kind, meant, given))

    defaulted = defaults.DEFAULTED.get(kind) or defaults.DEFAULTED.get(contract, ())
    fields = filter(is_typeable, schema.fields)
    options = (options_of(schema, field, has_default=field.name in defaulted) for field in fields)
    command.params[1:1] = chain.from_iterable(options)
    if kind in _NAMING_PLATES:
        command.params.append(
            click.Option(["--unusual-plate"], is_flag=True, help="Sign a plate that looks impossible.")
        )
    if kind in ("escort.refuse_handover", "escort.send_back"):
        lot_option(command)
    if entry_field:
        meaning = f"The {entry_noun}'s entry number, as `history` shows it. Required without --{entry_field}."
        command.params.insert(1, click.Option(["--entry"], type=int, metavar="NUMBER", help=meaning))
    return command


def event_commands(contract: str, *own: click.Command) -> Iterator[click.Command]:
    """Yield a command for each event. One of `own` takes the place of that with its name."""
    by_name = {command.name: command for command in own}
    for event, schema in _newest(contract).schemas.items():
        # Files, devices and `comity inbound` are the sources of these.
        is_elsewhere = event in ("attach", "position", "free_trucks") or event.endswith("_import")
        # A ruling that one side has signed as `resolve` is completed only by the same event.
        is_superseded = bool(schema.superseded_by) and event != "resolve"
        if not is_elsewhere and not is_superseded and all(is_typeable(each) for each in schema.fields if each.required):
            yield by_name.get(event) or event_command(f"{contract}.{event}")
