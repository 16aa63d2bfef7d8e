"""The commands `comity journey`: join crossing certificates into one journey file, and print it."""

from pathlib import Path

import click

from comity._api.runtime.input_files import read_policy, read_small_file
from comity._api.runtime.output_files import write_new
from comity._contracts.proofs.journey.check import RESULTS, link, verification_of
from comity._contracts.proofs.journey.file import MAX_JOURNEY_BYTES, START, encode_journey, parse_journey
from comity._contracts.proofs.journey.legs import HOLDS, by_ledger, check_leg
from comity._contracts.proofs.journey.links import in_order_of_travel
from comity._ledger.errors import LedgerError
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.offline import stop
from comity._nodes.cli.proofs import printing
from comity._nodes.cli.proofs.verify import report
from comity._nodes.exit_status import EXIT_FAILED

_FILE = click.Path(path_type=Path, dir_okay=False)
# Private, because a journey shows who was where, and when.
_FILE_MODE = 0o600
_policies_option = click.option(
    "--policy",
    "--trust",
    "policy_paths",
    required=True,
    multiple=True,
    type=_FILE,
    help="The trust file of a ledger. Repeat for each ledger.",
)


@click.group(cls=OrderedGroup)
def journey() -> None:
    """Join the crossing certificates of a journey into one file, and print it."""


@journey.command("make")
@click.argument("files", nargs=-1, required=True, metavar="FILE...", type=_FILE)
@_policies_option
@click.option("--out", required=True, type=_FILE, help="File to write the journey to.")
@click.option("--json", "as_json", is_flag=True, help="Print the checks as JSON.")
def journey_make(files: tuple[Path, ...], policy_paths: tuple[Path, ...], out: Path, as_json: bool) -> None:
    """Join crossing certificates and earlier journey files, given in any order, and verify the result.

    Give a certificate of every truck, fetched after its leg has ended. Of several certificates of one movement, the
    latest counts. The file is written if every leg is valid, even if the journey is not finished or has differences.

    Exit status: 0 the journey is valid, 1 it is not, 2 usage error, 3 a file is unavailable.
    """
    trusted = by_ledger([read_policy(path) for path in policy_paths])
    try:
        sources = {raw: file for file in files for raw in _certificates(file)}
        encode_journey(list(sources))  # refuses too many before any is verified
    except LedgerError as error:
        stop(str(error), EXIT_FAILED)
    legs = {raw: check_leg(raw, trusted) for raw in sources}
    for raw, leg in legs.items():
        if leg.verdict != HOLDS:
            stop(f"{sources[raw]}: {leg.detail}; nothing was written", EXIT_FAILED)
    ordered = in_order_of_travel(list(legs.values()))
    by_hash = {leg.sha256: raw for raw, leg in legs.items()}
    write_new(out, encode_journey([by_hash[leg.sha256] for leg in ordered]), _FILE_MODE)
    report([(out, verification_of(link(ordered)))], as_json, ("authentic",))


@journey.command("pdf")
@click.argument("file", type=_FILE)
@_policies_option
@click.option("--out", required=True, type=_FILE, help="File to write the PDF to.")
@printing.disclosure_option
@printing.language_option
@printing.annex_option
def journey_pdf(
    file: Path,
    policy_paths: tuple[Path, ...],
    out: Path,
    disclosures: tuple[Path, ...],
    languages: tuple[str, ...],
    annex: bool = True,
) -> None:
    """Verify the journey in FILE and print it as one PDF: the three answers, then the certificate of each leg.

    The PDF is written if every leg is valid. Its first page says whether the journey is in order.
    Needs the extra `certificate`.

    Exit status: 0 the journey is valid, 1 it is not, 2 usage error, 3 a file or the extra is unavailable, or the file
    needs a later release.
    """
    language, second = printing.first_and_second(languages)
    from comity._api.documents.assessment_text import answers
    from comity._api.documents.certificates import journey_pdf as _journey_pdf

    policies, raw = [read_policy(path) for path in policy_paths], read_small_file(file, MAX_JOURNEY_BYTES)
    printing.stop_if_later_format(file, raw, policies)
    if not raw.startswith(START):
        stop(f"{file}: expected a journey file; `comity crossing pdf` prints one certificate", EXIT_FAILED)
    try:
        pdf, found = _journey_pdf.journey_pdf(
            policies, raw, printing.read_disclosures(disclosures), language, second, annex=annex
        )
    except LedgerError as error:
        stop(f"{file}: {error}; nothing was written", EXIT_FAILED)
    write_new(out, pdf, _FILE_MODE)
    click.echo(f"{out}: {len(pdf)} bytes; journey {found.countries}: {RESULTS[found.result]}")
    for answer in answers(found.assessment):
        click.echo(f"  {answer.question}: {answer.text}")
    if found.result != HOLDS:
        raise SystemExit(EXIT_FAILED)


def _certificates(file: Path) -> tuple[bytes, ...]:
    raw = read_small_file(file, MAX_JOURNEY_BYTES)
    try:
        return parse_journey(raw) if raw.startswith(START) else (raw,)
    except LedgerError as error:
        stop(f"{file}: {error}", EXIT_FAILED)
