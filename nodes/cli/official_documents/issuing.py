"""The commands of an issuing body: `comity document issue`, `import` and `renew`."""

import datetime
import json
from collections.abc import Callable, Mapping
from dataclasses import asdict
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from comity._api.client.files.documents import read_plain_file
from comity._contracts.document.payloads import CONFORMS, FINDING_CODES, METHODS, RESULTS
from comity._contracts.official_documents.ids import document_id
from comity._nodes.cli.offline import DAY, stop
from comity._nodes.cli.session import (
    FILE,
    Session,
    policy_option,
    with_decision,
)
from comity._nodes.cli.subjects import id_argument, typed_id
from comity._nodes.cli.units import MASS_G
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE

if TYPE_CHECKING:
    from comity._api.documents.attachments.documents import Document
    from comity._api.documents.formats.sps.reader import SpsCertificate


def _date(day: datetime.datetime | None) -> str | None:
    return None if day is None else day.date().isoformat()


def _common_options(command: Callable[..., None]) -> Callable[..., None]:
    options = (
        click.option("--holder", "holders", multiple=True, metavar="ID", help="Who may use it. Repeat for each."),
        click.option("--ucr", help="The only declaration that may use it."),
        click.option("--mass", "mass_g", type=MASS_G, help="Net mass, in t or kg."),
        click.option("--until", type=DAY, help="The last day. Default: as late as its kind allows."),
        click.option("--replaces", metavar="NUMBER", help="Your side's document that this one replaces."),
        click.option(
            "--partner", metavar="NAME", help="The authority that is to recognise it. Default: the other one."
        ),
        click.option("--file", "files", multiple=True, type=FILE, help="The original or an image, to attach sealed."),
        policy_option,
    )
    for option in reversed(options):
        command = option(command)
    return command


def _partner(session: Session, own: str, named: str | None) -> str:
    others = [name for name in session.countries() if name != own]
    if named is None and len(others) != 1:
        stop(f"--partner: expected one of {', '.join(others)}", EXIT_USAGE)
    return named or others[0]


def _issue(
    session: Session, kind: str, fields: Mapping[str, Any], files: list[Document], options: Mapping[str, Any]
) -> None:
    """Issue a document. The common `options` take precedence over `fields`."""
    own, country = session.authority()
    subject = document_id(kind, country, fields["number"])
    replaces = options["replaces"]
    if replaces is not None:
        replaces = typed_id(replaces if replaces.startswith(f"{kind}/") else f"{kind}/{country}/{replaces}")
    files = [*files, *(read_plain_file(path, None) for path in options["files"])]
    given = {
        "partner": _partner(session, own, options["partner"]),
        "holders": list(options["holders"]) or None,
        "ucr": options["ucr"],
        "mass_g": options["mass_g"],
        "valid_until": _date(options["until"]),
        "replaces": replaces,
        "attachments": session.seal(subject, files, options["policy_path"]) or None,
    }
    payload = {**fields, **{name: value for name, value in given.items() if value is not None}}
    session.send("document.issue", subject, payload, f"issued, for {payload['partner']} to recognise")


def _inspection(session: Session, options: Mapping[str, Any]) -> dict[str, Any] | None:
    findings = []
    for text in options["findings"]:
        code, _, note = text.partition("=")
        findings.append({"code": code, **({"note": note} if note else {})})
    if options["method"] is None:
        if findings or options["result"] or options["weighed_g"] or options["load"] is not None:
            stop("--result, --finding, --weighed and --load go with --method", EXIT_USAGE)
        return None
    if options["result"] is None:
        stop(f"--method needs --result, such as {CONFORMS}", EXIT_USAGE)
    fields = {"method": options["method"], "result": options["result"], "mass_g": options["weighed_g"]}
    inspection = {name: value for name, value in {**fields, "findings": findings}.items() if value}
    if options["load"] is None:
        return inspection
    return inspection | {"load": options["load"]}


@click.command()
@click.argument("kind")
@click.argument("number")
@click.option("--name", help="The company or plant. It can never be erased: do not name a person.")
@click.option("--goods", "codes", multiple=True, metavar="CODE", help="Tariff chapter, heading or code that it covers.")
@click.option("--trips", type=int, help="How many trips a permit allows.")
@click.option("--from", "first", type=DAY, help="The first day. Default: today.")
@click.option("--mrn", help="The movement that was inspected, or the only one that may use it.")
@click.option("--method", type=click.Choice(METHODS), help="Of an inspection.")
@click.option("--result", type=click.Choice(RESULTS), help="Of an inspection.")
@click.option(
    "--load",
    type=click.IntRange(min=0),
    metavar="N",
    help="The movement's `load_number` when it was inspected. Default: its load at the time of signing.",
)
@click.option("--weighed", "weighed_g", type=MASS_G, help="The mass that an inspection found.")
@click.option("--finding", "findings", multiple=True, metavar="CODE[=NOTE]", help=f"One of {', '.join(FINDING_CODES)}.")
@_common_options
@with_decision
def issue(session: Session, kind: str, number: str, **options: Any) -> None:
    """Issue a certificate, approval, inspection result or permit, for the other side to recognise.

    `comity document kinds` lists each KIND. NUMBER is the number as printed.
    """
    fields = {
        "number": number,
        "name": options["name"],
        "goods": [{"hs": code} for code in options["codes"]] or None,
        "trips": options["trips"],
        "valid_from": _date(options["first"]),
        "mrn": options["mrn"],
        "inspection": _inspection(session, options),
    }
    _issue(session, kind, fields, [], options)


def _read_certificate(original: Document, path: Path) -> SpsCertificate:
    from comity._api.documents.formats.errors import FormatError
    from comity._api.documents.formats.sps.reader import read_certificate

    try:
        certificate = read_certificate(original.data)
    except FormatError as error:
        where = f"{error.where}: " if error.where else ""
        stop(f"{path}: {where}{error}", EXIT_UNAVAILABLE if error.code == "missing_extra" else EXIT_FAILED)
    if certificate.problems:
        stop(f"{path}: {'; '.join(certificate.problems[:5])}", EXIT_FAILED)
    return certificate


@click.command("import")
@click.argument("file", type=FILE)
@click.option("--kind", help="Default: by the file's TypeCode.")
@_common_options
@with_decision
def import_(session: Session, file: Path, kind: str | None, **options: Any) -> None:
    """Issue the certificate in a UN/CEFACT SPSCertificate file (ePhyto, veterinary), and attach the file sealed.

    Say who may use it with --holder or --ucr. `comity document read` shows what would be issued.
    """
    original = read_plain_file(file, "application/xml")
    certificate = _read_certificate(original, file)
    for name, option, given in (("kind", "--kind", kind), ("mass_g", "--mass", options["mass_g"])):
        if name in certificate.open_fields and given is None:
            stop(f"{file}: {certificate.open_fields[name]}; give {option}", EXIT_FAILED)
    own, country = session.authority()
    partner_country = session.countries().get(_partner(session, own, options["partner"]))
    for element, expected, got in (
        ("ExportSPSCountry", country, certificate.exporting_country),
        ("ImportSPSCountry", partner_country, certificate.importing_country),
    ):
        if got and expected and got != expected:
            stop(f"{file}: {element}: expected {expected}, got {got:.20}", EXIT_FAILED)
    for warning in certificate.warnings:
        click.echo(f"warning: {warning}", err=True)
    kind = kind or certificate.kind
    if options["replaces"] is None and certificate.replaces_number:
        options["replaces"] = _known(session, document_id(kind, country, certificate.replaces_number))
    _issue(session, kind, certificate.fields, [original], options)


def _known(session: Session, document: str) -> str | None:
    """Return the id if the ledger has that document. A replaced certificate may have existed on paper only."""
    from comity._api.client.http import NotFound

    try:
        session.client.record("document", document)
    except NotFound:
        click.echo(f"warning: it replaces {document}, which is not on the ledger", err=True)
        return None
    return document


@click.command()
@click.argument("file", type=FILE)
def read(file: Path) -> None:
    """Print, as JSON, what `comity document import` takes from an SPSCertificate file. Needs no gateway."""
    certificate = _read_certificate(read_plain_file(file, "application/xml"), file)
    click.echo(json.dumps(asdict(certificate), indent=2))


@click.command()
@id_argument
@click.option("--until", required=True, type=DAY, help="The new last day.")
@click.option("--file", "files", multiple=True, type=FILE, help="The new original, to attach sealed.")
@policy_option
@with_decision
def renew(
    session: Session, document: str, until: datetime.datetime, files: tuple[Path, ...], policy_path: Path | None
) -> None:
    """Extend a document under its number. The other side must recognise it again before the old last day."""
    hashes = session.seal(document, [read_plain_file(path, None) for path in files], policy_path)
    session.send("document.renew", document, {"valid_until": _date(until), "attachments": hashes or None}, "renewed")
