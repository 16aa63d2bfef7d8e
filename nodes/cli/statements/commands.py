"""Builds a command for each event of a contract's newest version, so that none can lack a field."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from decimal import Decimal
from itertools import chain
from typing import Any

import click

from comity._api.client.planning import new_mrn, open_trip_warning
from comity._api.messages import Message
from comity._contracts.catalogue import CONTRACTS, newest_versions
from comity._contracts.escort.closed_readings import closed_reading_warning
from comity._contracts.escort.timeline import FINDING_KINDS
from comity._contracts.event_traits import kinds_with
from comity._contracts.kernel.identifiers import parse_mrn
from comity._contracts.kernel.machine import Contract
from comity._contracts.kernel.schema import Schema
from comity._contracts.kernel.typed_plates import plate_doubt
from comity._nodes.cli.connection import signed_statement
from comity._nodes.cli.dry_run import is_dry_run
from comity._nodes.cli.keys import private_key
from comity._nodes.cli.next_commands import GROUPS, verbs
from comity._nodes.cli.offline import canonical_identifier, stop
from comity._nodes.cli.questions.records import statement_at
from comity._nodes.cli.record_text import awaited_rulings, fact_lines, money_text, retraction_lines
from comity._nodes.cli.sending import send_one
from comity._nodes.cli.session import Session, with_decision
from comity._nodes.cli.statements import defaults
from comity._nodes.cli.statements.options import check_complete, is_typeable, options_of, payload_of
from comity._nodes.cli.statements.truck_holds import settle_without_ledger
from comity._nodes.cli.subject_completion import completer
from comity._nodes.cli.subjects import NOUNS, mrn_of, subject_of
from comity._nodes.cli.text import printable_line
from comity._nodes.cli.truck_hold_review import lift_advice
from comity._nodes.exit_status import EXIT_FAILED

_PLAN, _REQUEST = "escort.plan", "trip.request"
# The field that `--entry` fills, and what the entry is.
_ENTRY_FIELDS = {"undo": ("statement", "decision"), "retract_note": ("retracts", "note")}
_NAMING_PLATES = kinds_with("plates")
_DRIVER_ASSUMED = (
    "warning: without --manned, --no-manned or --truck, automatic planning assumes a driver, "
    "and allows for the fuel that such a truck burns"
)
_MORE_HELP = {
    _PLAN: "Without MRN, a new one is made and printed. --request gives what the carrier asked for. The declarations "
    "give the carrier, who stays liable unless you name --receiver, and the container if they have at most one. The "
    "corridor gives the route, its width and its time limits, and the posts if only one pair fits.",
    _REQUEST: "Without REQUEST, a reference is made and printed. `comity movement requests` shows the answer.",
    "escort.amend": "Without --tare, another tractor or trailer gets the tare that is attested in the register.",
    "escort.resume": "It also lifts this side's hold. Answer an alarm, and a held truck's findings, first.",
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


def _say_what_is_possible(session: Session, contract: str, subject: str) -> None:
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


def decide(session: Session, kind: str, subject: str, payload: dict[str, Any], *, is_new: bool = False) -> None:
    """Sign a statement, wait until it is final, and print what follows. `is_new` says that we made its subject."""
    contract = kind.partition(".")[0]
    check_complete(schema_of(kind), payload)
    if kind == _PLAN and not payload.keys() & {"truck", "manned"}:
        raise click.UsageError("missing: --truck, or for a vehicle without a computer --manned or --no-manned")
    if kind == _REQUEST and not payload.keys() & {"truck", "manned"}:
        click.echo(_DRIVER_ASSUMED, err=True)
    if kind == _PLAN and "guarantee" in payload and not session.as_json:
        amount = money_text(payload["guarantee"])
        click.echo(f"the guarantee is {amount}: its amount is given in the currency's smallest unit", err=True)
    if settle_without_ledger(session, kind, subject, payload):
        return
    if kind == "registry.assign_post":
        _stop_if_trial_rejects(session, kind, subject, payload)
    key, fields = private_key(session.key), dict[str | int, Any](payload.items())
    statement = signed_statement(key, kind, session.participant, subject, fields, client=session.client)
    try:
        receipt = send_one(session.client, statement.raw)
    except BaseException as error:
        if str(getattr(error, "outcome", "")).endswith("transition_not_allowed"):
            _say_what_is_possible(session, contract, subject)
        if is_new and not is_dry_run():
            name = f"the {'MRN' if kind == _PLAN else 'reference'} is {subject}"
            click.echo(f"{name}: name it if you try again, so that nothing is planned twice", err=True)
        raise
    record = _record_after(session, contract, subject)
    if warning := closed_reading_warning(kind, payload, record.get("phase")):
        click.echo(f"warning: {warning}: `comity movement note --kind inspection --result findings`", err=True)
    state = _state_of(contract, record)
    result = {"subject": subject, "kind": kind, "statement": receipt.id, "index": receipt.index, "state": state}
    tasks = _tasks_after(session, contract, subject) if record.get("proposed_rulings") else []
    details = [*_open_findings(record), *(f"  {each}" for each in awaited_rulings(record, tasks))]
    if kind.endswith(".retract_note"):
        details += (f"  {each}" for each in retraction_lines(record))
    if record and contract in ("registry", "equipment", "weather"):
        details += fact_lines({"contract": contract, "record": record})
    session.show(result, [f"{subject}: {state or 'recorded'} (entry {receipt.index})", *details])


def _subject(session: Session, kind: str, typed: str | None) -> str:
    if typed is None:
        return (new_mrn if kind == _PLAN else defaults.new_reference)(session.authority()[1])
    if kind == _PLAN:
        return canonical_identifier(parse_mrn, typed, "MRN")
    if kind == "escort.resume":
        return mrn_of(session.client, typed, "decision", lambda: lift_advice(session.client, typed))
    return subject_of(session.client, kind.partition(".")[0], typed, "decision")


def _query_impossible_plates(plates: Mapping[str, str]) -> None:
    for field, plate in plates.items():
        if doubt := plate_doubt(plate, field):
            raise click.UsageError(f"{Message(doubt, plate=plate)}: correct it, or add --unusual-plate if it is right")


def event_command(kind: str, name: str = "") -> click.Command:
    contract, _, event = kind.partition(".")
    schema, machines = schema_of(kind), _newest(contract).machines
    rows = (row for each in machines for (_, cause), row in each.transitions.items() if cause == event)
    roles = ", ".join(sorted({sender.role for row in rows for sender in row.who}))
    text = [schema.meaning.replace("`", ""), *filter(None, [_MORE_HELP.get(kind)]), f"Signed by: {roles}."]
    if schema.superseded_by:
        text.append(f"It is a special case of {' or '.join(map(str, schema.superseded_by))}.".replace("`", ""))
    optional = {_PLAN: "[MRN]", _REQUEST: "[REQUEST]"}.get(kind)
    entry_field, entry_noun = _ENTRY_FIELDS.get(event, ("", ""))

    @click.command(name or event.replace("_", "-"), help="\n\n".join(text), hidden=bool(schema.superseded_by))
    @click.argument(
        "subject",
        metavar=optional or NOUNS[contract],
        required=not optional,
        shell_complete=None if optional else completer(contract),
    )
    @with_decision
    def command(session: Session, subject: str | None, entry: int | None = None, **given: Any) -> None:
        meant, payload = _subject(session, kind, subject), payload_of(schema, given)
        if entry_field and (entry is not None) == (entry_field in payload):
            history = f"comity {GROUPS.get(contract, contract)} history"
            raise click.UsageError(f"expected either --entry, as `{history}` shows it, or --{entry_field}")
        if entry is not None:
            payload[entry_field] = statement_at(session, contract, meant, entry)
        defaults.complete(session, kind, meant, payload)
        if kind in _NAMING_PLATES and not given["unusual_plate"]:
            plates = {field: payload.get(field, "") for field in ("vehicle", "trailer")}
            _query_impossible_plates({"subject": meant} if contract == "equipment" else plates)
        is_new_trip = kind == _PLAN and subject is None and "vehicle" in payload
        if is_new_trip and (warning := open_trip_warning(session.client, payload["vehicle"])):
            click.echo(f"warning: {warning}; `comity movement end MRN` cancels a plan that is not needed", err=True)
        decide(session, kind, meant, payload, is_new=subject is None)

    defaulted = defaults.DEFAULTED.get(kind) or defaults.DEFAULTED.get(contract, ())
    fields = filter(is_typeable, schema.fields)
    options = (options_of(schema, field, has_default=field.name in defaulted) for field in fields)
    command.params[1:1] = chain.from_iterable(options)
    if kind in _NAMING_PLATES:
        command.params.append(
            click.Option(["--unusual-plate"], is_flag=True, help="Sign a plate that looks impossible.")
        )
    if entry_field:
        about = f"The {entry_noun}'s entry number, as `history` shows it. Required without --{entry_field}."
        command.params.insert(1, click.Option(["--entry"], type=int, metavar="NUMBER", help=about))
    return command


def event_commands(contract: str) -> Iterator[click.Command]:
    for event, schema in _newest(contract).schemas.items():
        # Files, receipts and devices are the sources of these.
        is_elsewhere = event in ("attach", "position") or event.endswith("_import")
        # A ruling that one side has signed as `resolve` is completed only by the same event.
        is_superseded = bool(schema.superseded_by) and event != "resolve"
        if not is_elsewhere and not is_superseded and all(is_typeable(each) for each in schema.fields if each.required):
            yield event_command(f"{contract}.{event}")
