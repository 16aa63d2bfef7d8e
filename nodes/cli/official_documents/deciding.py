"""The commands that decide on an official document, or add one to a declaration or movement."""

import click

from comity._contracts.kernel.identifiers import parse_mrn, parse_ucr
from comity._nodes.cli.offline import canonical_identifier, stop
from comity._nodes.cli.session import Session, with_decision
from comity._nodes.cli.subjects import id_argument
from comity._nodes.exit_status import EXIT_FAILED, EXIT_USAGE

_reason = click.option("--reason", required=True, help="It can never be erased: write no names or prices.")
_note = click.option("--note", help="It can never be erased: write no names or prices.")
_version = click.option("--version", type=int, help="The version that you examined, if the document was renewed.")


@click.command()
@id_argument
@_version
@_note
@with_decision
def recognise(session: Session, document: str, version: int | None, note: str | None) -> None:
    """Recognise a document of the other side."""
    session.send("document.recognise", document, {"version": version, "note": note}, "recognised")


@click.command()
@id_argument
@_reason
@with_decision
def refuse(session: Session, document: str, reason: str) -> None:
    """Refuse to recognise a document of the other side."""
    session.send("document.refuse", document, {"reason": reason}, "refused")


@click.command()
@id_argument
@_note
@with_decision
def waive(session: Session, document: str, note: str | None) -> None:
    """Rely on the other side's inspection, and waive your own of that truck."""
    record = session.document(document)
    if "inspection" not in record:
        stop(f"{document} is not an inspection result", EXIT_FAILED)
    method = record["inspection"]["method"]
    payload = {"mrn": record["mrn"], "method": method, "note": note}
    session.send("document.waive", document, payload, f"relied on; no second {method} of {record['mrn']}")


def _own_act(session: Session, event: str, document: str, reason: str, done: str) -> None:
    """Change the document if the caller's side issued it, and otherwise that side's recognition."""
    record = session.document(document)
    if record["authority"] == session.authority()[0]:
        session.send(f"document.{event}", document, {"reason": reason}, done)
    else:
        version = record["version"] if event == "resume" else None
        payload = {"reason": reason, "version": version}
        session.send(f"document.{event}_recognition", document, payload, f"recognition {done}")


@click.command()
@id_argument
@_reason
@with_decision
def suspend(session: Session, document: str, reason: str) -> None:
    """Suspend your side's document, or your recognition of the other side's."""
    _own_act(session, "suspend", document, reason, "suspended")


@click.command()
@id_argument
@_reason
@with_decision
def resume(session: Session, document: str, reason: str) -> None:
    """End your side's suspension of a document or of its recognition."""
    _own_act(session, "resume", document, reason, "resumed")


@click.command()
@id_argument
@_reason
@with_decision
def withdraw(session: Session, document: str, reason: str) -> None:
    """Withdraw your side's document for good, or your recognition of the other side's."""
    _own_act(session, "withdraw", document, reason, "withdrawn")


@click.command()
@id_argument
@_note
@with_decision
def acknowledge(session: Session, document: str, note: str | None) -> None:
    """Take an alert about trucks under way with this document off your side's queue. The trucks stay blocked."""
    session.send("document.acknowledge", document, {"note": note}, "acknowledged")


@click.command()
@id_argument
@click.option("--ucr", help="The declaration that is to use it.")
@click.option("--mrn", help="The movement that is to use a permit, or the only one that a certificate covers.")
@with_decision
def present(session: Session, document: str, ucr: str | None, mrn: str | None) -> None:
    """Add a document to your declaration or movement, without an amendment."""
    if (ucr is None) == (mrn is None):
        stop("give either --ucr or --mrn", EXIT_USAGE)
    payload = {
        "ucr": ucr and canonical_identifier(parse_ucr, ucr, "--ucr"),
        "mrn": mrn and canonical_identifier(parse_mrn, mrn, "--mrn"),
    }
    session.send("document.present", document, payload, f"presented for {ucr or mrn}")


@click.command()
@click.argument("agency")
@click.argument("kinds", nargs=-1, metavar="[KIND]...")
@_reason
@with_decision
def authorise(session: Session, agency: str, kinds: tuple[str, ...], reason: str) -> None:
    """As a registrar, set the kinds that an agency issues and recognises. It loses all others."""
    payload = {"document_kinds": list(kinds) or None, "reason": reason}
    session.send("registry.assign_kinds", agency, payload, f"handles {', '.join(kinds) or 'no kinds'}")
