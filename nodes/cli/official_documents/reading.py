"""The commands that show official documents, and what a declaration or a truck still needs."""

import json
from collections.abc import Iterator, Mapping
from decimal import Decimal
from pathlib import Path
from typing import Any

import click

from comity._api.client.files.documents import save_opened
from comity._api.runtime.output_files import write_new
from comity._contracts.kernel.identifiers import IdentifierError, parse_mrn, parse_ucr
from comity._ledger.atomic_files import PRIVATE_FILE_MODE
from comity._ledger.safe_text import printable_line
from comity._nodes.cli.connection import gateway_option, open_client
from comity._nodes.cli.offline import canonical_identifier, stop
from comity._nodes.cli.session import FILE, Session, with_session
from comity._nodes.cli.subjects import id_argument
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE

_View = Mapping[str, Any]


def _words(status: str) -> str:
    return status.replace("_", " ")


def _amount(amount: int, unit: str) -> str:
    return f"{Decimal(amount) / 1000:f} kg" if unit == "mass" else f"{amount} trip{'' if amount == 1 else 's'}"


@click.command()
@gateway_option()
@click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")
def kinds(gateway: str, as_json: bool) -> None:
    """List the kinds of official document, and the goods that need them."""
    with open_client(gateway) as client:
        agreed = client.document_kinds()
    if as_json:
        click.echo(json.dumps(agreed, indent=2))
        return
    for kind in agreed["kinds"]:
        counted = "" if kind["unit"] == "none" else f", counts {kind['unit']}"
        facts = f"applies to {kind['applies_to']}{counted}, issued by {kind['issued_by']}, {kind['valid_days']} days"
        click.echo(printable_line(f"{kind['name']}: {kind['title']} ({facts})"))
        for each in agreed["requirements"]:
            if each["kind"] == kind["name"]:
                click.echo(
                    printable_line(f"  required from {each['exporting']} to {each['importing']}: {each['rule']}")
                )
    if not agreed["kinds"]:
        click.echo("this network does not use the contract document: see `comity governance propose --contract`")


@click.command()
@click.option("--kind", default="", help="Only of this kind.")
@click.option("--status", default="", help="Only with this status, such as in_force or suspended.")
@click.option("--waiting", is_flag=True, help="Only those that wait for you, urgent ones first.")
@with_session
def records(session: Session, kind: str, status: str, waiting: bool) -> None:
    """List the official documents that you may see."""
    client = session.client
    items = client.work("document") if waiting else client.records("document", state=status, category=kind)
    views = [each["record"] for each in items]
    views = [each for each in views if kind in ("", each["kind"]) and status in ("", each["status"])]
    lines = [f"{each['id']}  {_words(each['status'])}  until {each['valid_until']}" for each in views]
    session.show({"documents": views}, lines or ["no documents"])


def _document_lines(view: _View) -> Iterator[str]:
    yield f"{view['id']}: {_words(view['status'])}"
    yield f"  number {view['number']}, version {view['version']}" + (f", {view['name']}" if "name" in view else "")
    yield f"  issued by {view['issued']['by']}, valid from {view['valid_from']} until {view['valid_until']}"
    recognition = view["recognition"]
    waived = ", own inspection waived" if recognition["waived"] else ""
    yield f"  recognition by {view['partner']}: {recognition['state']}{waived}"
    facts = {
        "reason": view["reason"],
        f"reason of {view['partner']}": recognition["reason"],
        "for": view["ucr"] or view["mrn"] or ", ".join(view["holders"]),
        "goods": ", ".join(line.get("hs", "any") for line in view.get("goods", ())),
        "replaces": view["replaces"],
        "replaced by": view["replaced_by"],
        "sealed files": len(view["attachments"]),
    }
    yield from (f"  {name}: {value}" for name, value in facts.items() if value)
    if inspection := view.get("inspection"):
        load = f" (load {inspection['load']})" if "load" in inspection else ""
        yield f"  {inspection['method']}: {inspection['result']}{load}"
        yield from (f"    {_words(each['code'])} {each.get('note', '')}" for each in inspection.get("findings", ()))
    unit = view["unit"]
    if view["quantity"] is not None:
        yield f"  {_amount(view['remaining'], unit)} left of {_amount(view['quantity'], unit)}"
    for each in view["write_offs"]:
        amount = "" if unit == "none" else f"  {_amount(each['amount'], unit)}"
        yield f"    {each['mrn']}{amount}{'  under way' if each['under_way'] else ''}"
    notes = view.get("notes", ())
    settled = {note["settles"] for note in notes}
    for note in notes:
        if note["result"]:
            provisional = " (provisional)" if note["pending"] or note["statement"] in settled else ""
            text = f", {note['note']}" if note["note"] else ""
            yield f"  {note['kind']} note of {note['authority']}: {note['result']}{provisional}{text}"
        if note["pending"]:
            yield f"  {note['authority']} awaits a result: give it with `note --settles {note['statement']}`"


@click.command()
@id_argument
@with_session
def show(session: Session, document: str) -> None:
    """Show an official document, and the trucks that have used it.

    DOCUMENT is kind, country and number: phytosanitary/KZ/0702-4711.
    """
    view = session.document(document)
    session.show(view, _document_lines(view))


def _coverage_lines(subject: str, coverage: _View) -> Iterator[str]:
    yield f"{subject}: {'nothing is lacking' if coverage['complete'] else 'documents are lacking'}"
    for kind in coverage["kinds"]:
        for each in kind["documents"]:
            amount = f", takes {_amount(each['amount'], kind['unit'])}" if each["amount"] else ""
            yield f"  {each['id']}: {_words(each['status'])}{amount}{'' if kind['required'] else ' (not required)'}"
        yield from (f"  LACKING: {problem['message']}" for problem in kind["problems"])
    if coverage.get("is_partial"):
        yield "  other firms' documents for this truck are not shown to you"


@click.command()
@click.argument("subject", metavar="UCR_OR_MRN")
@with_session
def check(session: Session, subject: str) -> None:
    """Show which official documents a declaration or a truck needs. Exit status 1 if one is lacking.

    A document with findings is not lacking, but it counts against its trucks. `comity document show` lists findings.
    """
    try:
        parse_mrn(subject.strip().upper())
        collection, subject = "movements", subject.strip().upper()
    except IdentifierError:
        collection, subject = "declarations", canonical_identifier(parse_ucr, subject, "UCR_OR_MRN")
    coverage = session.client.required_documents(collection, subject)
    session.show(coverage, _coverage_lines(subject, coverage))
    if not coverage["complete"]:
        raise SystemExit(EXIT_FAILED)


@click.command()
@id_argument
@click.option("--out", required=True, type=FILE, help="File to write the XML to.")
@with_session
def export(session: Session, document: str, out: Path) -> None:
    """Write a certificate as UN/CEFACT SPSCertificate, with its present status and without its sealed parts."""
    from comity._api.documents.formats.errors import FormatError
    from comity._api.documents.formats.sps.writer import write_certificate

    try:
        data = write_certificate(session.document(document), session.countries())
    except FormatError as error:
        stop(f"{document}: {error}", EXIT_UNAVAILABLE if error.code == "missing_extra" else EXIT_FAILED)
    write_new(out, data, PRIVATE_FILE_MODE)
    session.show({"subject": document, "file": str(out)}, [str(out)])


@click.command()
@id_argument
@click.option(
    "--out", "folder", default=".", type=click.Path(path_type=Path, file_okay=False), help="Folder to write to."
)
@with_session
def original(session: Session, document: str, folder: Path) -> None:
    """Download the original and the images of an official document. The gateway opens them, and logs that."""
    hashes = session.document(document)["attachments"]
    paths = [str(save_opened(session.client.open_original(document, each), folder)) for each in hashes]
    session.show({"subject": document, "files": paths}, paths or [f"{document} has no files"])
