"""The command `show`, and a gateway's view of a record of any contract."""

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import click

from comity._contracts.kernel.recall_notes import OPEN_RECALL_CODES
from comity._nodes.cli.next_commands import read_task
from comity._nodes.cli.offline import stop
from comity._nodes.cli.questions.verdicts import fetch_verdicts
from comity._nodes.cli.record_text import View, fact_lines, flattened, state_text, with_key_states
from comity._nodes.cli.session import Session, with_session
from comity._nodes.cli.subject_completion import completer
from comity._nodes.cli.subjects import NOUNS, subject_of
from comity._nodes.cli.text import local_time
from comity._nodes.cli.truck_hold_review import hold_warnings
from comity._nodes.exit_status import EXIT_FAILED


@contextmanager
def _naming_if_unknown(session: Session, subject: str) -> Iterator[None]:
    from comity._api.client.http import NotFound

    try:
        yield
    except NotFound:
        advice = "`comity find` also searches for national numbers and parts"
        stop(f"not_found: {subject} does not exist, or {session.participant} may not see it; {advice}", EXIT_FAILED)


def record_of(session: Session, contract: str, subject: str) -> dict[str, Any]:
    with _naming_if_unknown(session, subject):
        return session.record(contract, subject)


def _view(session: Session, contract: str, subject: str, history_from: int = 0) -> View:
    with _naming_if_unknown(session, subject):
        return session.client._view(contract, subject, history_from)


def _whereabouts(session: Session, ucr: str) -> View:
    from comity._api.client.http import ProblemError

    try:
        return session.client._whereabouts(ucr)
    except ProblemError as error:  # such as an index that is being built
        click.echo(f"warning: the gateway does not say what may still be loaded: {error}", err=True)
        return {}


def _verdict(session: Session, contract: str, subject: str) -> dict[str, Any]:
    return {"verdict": fetch_verdicts(session, [subject]).get(subject)} if contract == "escort" else {}


def _note_lines(session: Session, contract: str, view: View) -> Iterator[str]:
    """Yield the notes on another participant, whose record only customs and auditors can read."""
    record = view["record"]
    if contract != "registry" or record["id"] == session.participant:
        return
    still_open = {task.about for task in map(read_task, view.get("tasks", ())) if task.code in OPEN_RECALL_CODES}
    for note in record.get("notes", ()):
        signed = f"{note['note'] or ''} ({note['by']}, {local_time(note['recorded_ms'])})"
        if note.get("role") == "recall" or note["statement"] in still_open:
            yield f"  {'open' if note['statement'] in still_open else 'closed'} recall {note['statement']}: {signed}"
        elif note.get("role") != "recall_reply":
            yield f"  note, {note['result'] or note['kind']}: {signed}"
        if note["result"] == "findings":
            yield f"    what it has signed still counts: see `comity find {record['id']} --relied-on`"


def show_command(contract: str) -> click.Command:
    @click.command("show")
    @click.argument("subject", metavar=NOUNS[contract], shell_complete=completer(contract))
    @click.option(
        "--summary/--lines",
        "as_summary",
        default=None,
        help="Print a summary, or a line for every field. Default: the summary, unless the output is piped.",
    )
    @with_session
    def command(session: Session, subject: str, as_summary: bool | None) -> None:
        """Show where it stands, and who must act next."""
        subject = subject_of(session.client, contract, subject)
        if session.as_json or not (sys.stdout.isatty() if as_summary is None else as_summary):
            record = record_of(session, contract, subject) | _verdict(session, contract, subject)
            session.show(record, flattened(with_key_states(record) if contract == "registry" else record))
            for line in hold_warnings(session.client, subject) if contract == "escort" else ():
                click.echo(f"warning: {line}", err=True)
            return
        view = {**_view(session, contract, subject), **_verdict(session, contract, subject)}
        if contract == "declaration":
            view = {**view, "whereabouts": _whereabouts(session, subject)}
        heading = f"{subject}: {state_text(view)}"
        session.show(view, [heading, *fact_lines(view), *_note_lines(session, contract, view)])

    return command


def statements_of(session: Session, contract: str, subject: str) -> Iterator[View]:
    first: int | None = 0
    while first is not None:
        page = _view(session, contract, subject, first)
        yield from page["history"]
        first = page["history_next"]


def statement_at(session: Session, contract: str, subject: str, entry: int) -> bytes:
    """Return the id of the statement that `history` lists under an entry number."""
    for each in statements_of(session, contract, subject):
        if each["index"] == entry:
            return bytes.fromhex(each["id"])
    raise click.UsageError(f"--entry: the history of {subject} has no entry {entry}")
