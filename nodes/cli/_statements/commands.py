"""Builds a command for each event of the newest `declaration` and `escort`, so that none can lack a field."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from decimal import Decimal
from typing import Any

import click

from comity.contracts.catalogue import CONTRACTS, newest_versions
from comity.contracts.escort.timeline import FINDING_KINDS
from comity.contracts.kernel.identifiers import parse_mrn, parse_ucr
from comity.contracts.kernel.machine import Contract
from comity.nodes.cli._sending import send_one
from comity.nodes.cli._statements import defaults
from comity.nodes.cli._statements.options import check_complete, is_typeable, options_of, payload_of
from comity.nodes.cli.connection import signed_statement
from comity.nodes.cli.keys import private_key
from comity.nodes.cli.official_documents._session import Session, with_session
from comity.nodes.cli.offline import canonical_identifier

_SUBJECTS = {"declaration": ("UCR", parse_ucr), "escort": ("MRN", parse_mrn)}
_PLAN = "escort.plan"
_PLAN_HELP = (
    "Without MRN, a new one is made and printed. The corridor gives the route, its width and its time limits, and the "
    "posts if only one pair fits."
)


@click.group()
def declaration() -> None:
    """Decide on a declaration, and wait until the decision is final.

    A decision is about version 1 unless you name --version. The legal basis may be left out if the authorities have
    registered exactly one. `comity import` lodges and amends, `comity document` attaches, and `comity inbound` records
    import declarations.

    Exit status: 0 final, 1 rejected, 2 usage error, 3 the gateway or an authority cannot be reached.
    """


@click.group()
def movement() -> None:
    """Plan a movement, and record each step of it.

    Each command waits until its statement is final, and prints the state that follows: a reading that differs is
    recorded too, and holds the goods. Of a FILE only the hash is recorded; `comity attachment put` uploads it.

    Exit status: 0 final, 1 rejected, 2 usage error, 3 the gateway or an authority cannot be reached.
    """


def _record(session: Session, contract: str, subject: str) -> dict[str, Any]:
    fetch = session.client.declaration if contract == "declaration" else session.client.movement
    return dict(fetch(subject)["record"])


def _record_after(session: Session, contract: str, subject: str) -> Mapping[str, Any]:
    from comity.api.client.http import ClientError

    try:
        return _record(session, contract, subject)
    except ClientError:
        return {}  # the statement is final, whether or not its sender can read the record now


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


def _state_of(contract: str, record: Mapping[str, Any]) -> str | None:
    if not record:
        return None
    if contract != "declaration":
        return str(record["state"])
    recognition = record["recognition"]["state"]
    return str(record["status"] if recognition == "none" else f"{record['status']}, recognition: {recognition}")


def _send(session: Session, contract: Contract, event: str, typed: str | None, given: dict[str, Any]) -> None:
    kind, schema = f"{contract.name}.{event}", contract.schemas[event]
    noun, parse = _SUBJECTS[contract.name]
    subject = defaults.new_mrn(session.authority()[1]) if typed is None else canonical_identifier(parse, typed, noun)
    payload = payload_of(schema, given)
    if contract.name == "declaration":
        defaults.complete_decision(session, event, subject, payload)
    else:
        defaults.complete_movement(session, event, payload)
    check_complete(schema, payload)
    key, fields = private_key(session.key), dict[str | int, Any](payload.items())
    statement = signed_statement(key, kind, session.participant, subject, fields, client=session.client)
    try:
        receipt = send_one(session.client, statement.raw)
    except BaseException:
        if typed is None:
            click.echo(f"the MRN is {subject}: name it if you try again, so that nothing is planned twice", err=True)
        raise
    record = _record_after(session, contract.name, subject)
    state = _state_of(contract.name, record)
    result = {"subject": subject, "kind": kind, "statement": receipt.id, "index": receipt.index, "state": state}
    session.show(result, [f"{subject}: {state or 'recorded'} (entry {receipt.index})", *_open_findings(record)])


def _event_command(contract: Contract, event: str) -> click.Command:
    kind, schema = f"{contract.name}.{event}", contract.schemas[event]
    rows = (row for each in contract.machines for (_, name), row in each.transitions.items() if name == event)
    roles = ", ".join(sorted({sender.role for row in rows for sender in row.who}))
    text = [schema.meaning.replace("`", ""), *([_PLAN_HELP] if kind == _PLAN else []), f"Signed by: {roles}."]
    if schema.superseded_by:
        text.append(f"It is a special case of {' or '.join(map(str, schema.superseded_by))}.".replace("`", ""))
    noun = _SUBJECTS[contract.name][0]

    @click.command(event.replace("_", "-"), help="\n\n".join(text), hidden=bool(schema.superseded_by))
    @click.argument("subject", metavar=f"[{noun}]" if kind == _PLAN else noun, required=kind != _PLAN)
    @with_session
    def command(session: Session, subject: str | None, **given: Any) -> None:
        _send(session, contract, event, subject, given)

    defaulted = defaults.DEFAULTED.get(kind) or defaults.DEFAULTED.get(contract.name, ())
    fields = filter(is_typeable, schema.fields)
    command.params[1:1] = [each for field in fields for each in options_of(field, has_default=field.name in defaulted)]
    return command


def _lines(path: str, value: Any) -> Iterator[str]:
    if isinstance(value, dict):
        for name, each in value.items():
            yield from _lines(f"{path}.{name}".lstrip("."), each)
    elif isinstance(value, list):
        for number, each in enumerate(value, 1):
            yield from _lines(f"{path}[{number}]", each)
    elif value not in (None, ""):
        yield f"{path}: {value}"


def _show_command(contract: str) -> click.Command:
    noun, parse = _SUBJECTS[contract]

    @click.command("show")
    @click.argument("subject", metavar=noun)
    @with_session
    def command(session: Session, subject: str) -> None:
        """Show the record as it is now."""
        record = _record(session, contract, canonical_identifier(parse, subject, noun))
        session.show(record, _lines("", record))

    return command


def _add_commands(group: click.Group, name: str) -> None:
    contract = CONTRACTS[name, newest_versions()[name]]
    group.add_command(_show_command(name))
    for event, schema in contract.schemas.items():
        # Files, receipts and devices are the sources of these.
        is_elsewhere = event in ("attach", "position") or event.endswith("_import")
        if not is_elsewhere and all(is_typeable(each) for each in schema.fields if each.required):
            group.add_command(_event_command(contract, event))


_add_commands(declaration, "declaration")
_add_commands(movement, "escort")
