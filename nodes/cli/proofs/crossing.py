"""The commands `comity crossing`: create a crossing certificate, and print it as a PDF.

A certificate is written or printed only if it is valid under the given policy file. `comity verify` can verify it again
later.
"""

import json
from pathlib import Path
from typing import TYPE_CHECKING

import click

from comity._api.runtime.input_files import read_policy, read_small_file
from comity._api.runtime.output_files import write_new
from comity._contracts.kernel.corridor import Corridor
from comity._contracts.kernel.identifiers import parse_mrn
from comity._ledger.errors import LedgerError
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.safe_text import printable_line
from comity._nodes.cli.connection import gateway_option, open_client, signer_options
from comity._nodes.cli.corridor import corridor_option
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.ledger import command_parameter
from comity._nodes.cli.offline import canonical_identifier, progress_bar, stop
from comity._nodes.cli.proofs import printing
from comity._nodes.cli.proofs.contents_options import contents_options
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE

if TYPE_CHECKING:
    from comity._api.client.http import Client

FILE = click.Path(path_type=Path, dir_okay=False)
# Private, because a certificate shows who was where, and when.
FILE_MODE = 0o600


@click.group(cls=OrderedGroup)
def crossing() -> None:
    """Create and print a crossing certificate: a movement's statements, proofs and times in one file."""


@crossing.command("make")
@click.argument("archive", required=False, type=click.Path(path_type=Path, file_okay=False))
@gateway_option(required=False)
@click.option("--movement", "mrn", required=True, metavar="MRN", help="The movement's number.")
@click.option(
    "--policy", "--trust", "policy_path", required=True, type=FILE, help="Policy file: the keys that you trust."
)
@click.option("--out", required=True, type=FILE, help="File to write the certificate to; NAME.pdf prints it.")
@contents_options
@signer_options
@click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")
def crossing_make(
    archive: Path | None,
    gateway: str | None,
    mrn: str,
    policy_path: Path,
    out: Path,
    without_declarations: bool,
    with_records: bool,
    participant_id: str | None,
    key: KeyLocation | None,
    as_json: bool,
) -> None:
    """Create the certificate of a movement, offline from ARCHIVE or from a gateway.

    A gateway serves it to the movement's participants (--as and --key). It then contains only the statements and
    records that you may see. An archive is executed from its first entry. The command verifies the certificate before
    it writes it.

    Exit status: 0 success, 1 there is no such movement or verification failed, 2 usage error, 3 the gateway or a file
    is unavailable.
    """
    if (archive is None) == (gateway is None):
        stop("expected exactly one of ARCHIVE and --gateway", EXIT_USAGE)
    if archive is not None and (participant_id is not None or key is not None):
        stop("--as and --key apply only to --gateway: an archive is read offline", EXIT_USAGE)
    policy = read_policy(policy_path)
    movement = canonical_identifier(parse_mrn, mrn, "--movement")
    if archive is not None:
        raw = _from_archive(archive, policy, movement, not without_declarations, with_records)
    else:
        with open_client(gateway or "", participant_id, key) as client:
            raw = from_gateway(client, policy, movement, not without_declarations, with_records)
    write_certificate(out, policy, raw)
    show_certificate(out, policy, raw, as_json)


def write_certificate(out: Path, policy: bytes, raw: bytes) -> None:
    """Write a verified certificate in the form that the file's name promises."""
    if out.suffix.lower() == ".pdf":
        from comity._api.documents.certificates.pdf import certificate_pdf

        try:
            raw = certificate_pdf(policy, raw)
        except LedgerError as error:
            stop(f"{out}: {error}; save it as a .crossing file, and print that with `comity crossing pdf`", EXIT_FAILED)
    write_new(out, raw, FILE_MODE)


def _from_archive(archive: Path, policy: bytes, mrn: str, declarations: bool, records: bool) -> bytes:
    from comity._api.documents.certificates.builder import NoSuchMovement, certificate_of_archive

    try:
        with progress_bar("entries") as progress:
            return certificate_of_archive(
                archive, policy, mrn, declarations=declarations, records=records, progress=progress
            )
    except (LedgerError, NoSuchMovement) as error:
        stop(f"{archive}: {error}", EXIT_FAILED)
    except OSError as error:
        stop(f"{archive}: {error.filename or ''}: {error.strerror or error}", EXIT_UNAVAILABLE)


def from_gateway(client: Client, policy: bytes, mrn: str, declarations: bool, records: bool) -> bytes:
    from comity._api.documents.certificates.builder import require_valid_certificate
    from comity._contracts.proofs.certificate import parse_certificate

    gateway, raw = command_parameter("gateway"), client.certificate(mrn, declarations=declarations, records=records)
    try:
        require_valid_certificate(policy, raw)
    except LedgerError as error:
        stop(f"{gateway}: {error}", EXIT_FAILED)
    if parse_certificate(raw).mrn != mrn:
        stop(f"{gateway}: returned the certificate of another movement", EXIT_FAILED)
    return raw


def show_certificate(out: Path, policy: bytes, raw: bytes, as_json: bool) -> None:
    from comity._api.documents.assessment_text import answers, assessment_json
    from comity._contracts.proofs.assessment.certificate import assess_certificate
    from comity._contracts.proofs.certificate_check import check_certificate
    from comity._nodes.cli.proofs.answers import echo_answer

    report = check_certificate(policy, raw)
    assessment = assess_certificate(report)
    if as_json:
        found = report.certificate
        shown = {
            "file": str(out),
            "bytes": out.stat().st_size,
            "entries": len(found.entries) if found else 0,
            "statements": len(found.statements) if found else 0,
            "record": report.record is not None,
            "summary": report.summary,
            "assessment": assessment_json(assessment),
        }
        click.echo(json.dumps(shown, indent=2))
    else:
        click.echo(printable_line(f"{out}: {report.summary}"))
        _, in_order, _ = answers(assessment)
        echo_answer(in_order)


@crossing.command("pdf")
@click.argument("file", type=FILE)
@click.option(
    "--policy", "--trust", "policy_path", required=True, type=FILE, help="Policy file: the keys that you trust."
)
@click.option("--out", required=True, type=FILE, help="File to write the PDF to.")
@printing.disclosure_option
@printing.language_option
@printing.annex_option
@corridor_option("A corridor file with the names of posts and the time zones, if they have changed since founding.")
def crossing_pdf(
    file: Path,
    policy_path: Path,
    out: Path,
    disclosures: tuple[Path, ...],
    languages: tuple[str, ...],
    corridor: Corridor | None = None,
    annex: bool = True,
) -> None:
    """Verify the crossing certificate in FILE and print it as a PDF, which carries it as an attachment.

    An invalid certificate is not printed. Private fields stay hidden unless a disclosure reveals them (`comity
    disclosure new`). The same files always give the same PDF. Needs the extra `certificate`.

    Exit status: 0 success, 1 verification failed, 2 usage error, 3 a file or the extra is unavailable, or the file
    needs a later release.
    """
    language, second = printing.first_and_second(languages)
    from comity._api.documents.certificates.pdf import certificate_pdf

    policy = read_policy(policy_path)
    try:
        opened = printing.read_disclosures(disclosures)
        raw = read_small_file(file)
        printing.stop_if_later_format(file, raw, [policy])
        pdf = certificate_pdf(policy, raw, opened, language, second, corridor, annex=annex)
    except LedgerError as error:
        stop(f"{file}: {error}", EXIT_FAILED)
    write_new(out, pdf, FILE_MODE)
    click.echo(f"{out}: {len(pdf)} bytes")
