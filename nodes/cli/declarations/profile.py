"""The command `comity profile`: makes an importer's profile from one of its declarations."""

import json
import re
from pathlib import Path

import click

from comity._api.runtime.input_files import read_small_file
from comity._api.runtime.output_files import write_new
from comity._contracts.kernel.identifiers import parse_ucr
from comity._ledger.atomic_files import PRIVATE_FILE_MODE
from comity._ledger.keys.loader import KeyLocation
from comity._nodes.cli.connection import gateway_option, signer_options
from comity._nodes.cli.declarations.code_tables import code_tables, tables_option
from comity._nodes.cli.declarations.exports import ExportSource, declaration_content
from comity._nodes.cli.offline import canonical_identifier, stop
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE

_path = click.Path(path_type=Path, dir_okay=False)


@click.command()
@click.argument("file", type=_path)
@click.option("--declaration", "ucr", required=True, metavar="UCR", help="The export that FILE answered.")
@click.option("--out", required=True, type=_path, help="The new profile, such as importer.toml.")
@click.option("--extend", "earlier_path", type=_path, help="A profile of the same importer to start from.")
@click.option(
    "--pair",
    "pairs",
    multiple=True,
    metavar="N=M",
    help="Item N of the export is item M of FILE, where their figures do not show it. Repeat for each.",
)
@gateway_option(required=False)
@click.option("--archive", type=click.Path(path_type=Path, file_okay=False), help="Read the export from this archive.")
@click.option("--policy", "--trust", "policy_path", type=_path, help="Your trust file. Required with --archive.")
@click.option("--envelope-key", "envelope_keys", multiple=True, type=_path, help="Opens the sealed parties locally.")
@click.option("--attachment", "attachments", multiple=True, type=_path, help="With --archive: envelope or goods list.")
@tables_option
@signer_options
@click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")
def profile(
    file: Path,
    ucr: str,
    out: Path,
    earlier_path: Path | None,
    pairs: tuple[str, ...],
    gateway: str | None,
    archive: Path | None,
    policy_path: Path | None,
    envelope_keys: tuple[Path, ...],
    attachments: tuple[Path, ...],
    tables_path: Path | None,
    participant_id: str | None,
    key: KeyLocation | None,
    as_json: bool,
) -> None:
    """Make an importer's profile from FILE, an import declaration that it has filed (DecMessage or R.055).

    The profile keeps what repeats: own numbers, offices, procedure, and each product's national name and code. The
    export on the ledger gives the exporter's wording, by which the next consignment is recognised. You can edit the
    file. `comity export --profile` completes drafts from it.
    """
    from comity._api.documents.formats.errors import FormatError
    from comity._api.documents.formats.from_content import from_content
    from comity._api.documents.formats.interface import MAX_FILE_BYTES, InputFile
    from comity._api.documents.formats.profile_file import load_profile
    from comity._api.documents.formats.profile_learning import learn_profile

    ucr, tables = canonical_identifier(parse_ucr, ucr, "--declaration"), code_tables(tables_path)
    found = [re.fullmatch(r"([0-9]{1,3})=([0-9]{1,3})", each) for each in pairs]
    if not all(found):
        stop(f"--pair: expected two item numbers, as in 2=1, got {pairs[found.index(None)]!r:.40}", EXIT_USAGE)
    numbers = [(int(each[1]), int(each[2])) for each in found if each]
    filed = InputFile(read_small_file(file, MAX_FILE_BYTES), file.name)
    try:
        earlier = None if earlier_path is None else load_profile(earlier_path)
    except FormatError as error:
        stop(f"--extend: {error}", EXIT_USAGE)
    source = ExportSource(archive, gateway, policy_path, participant_id, key)
    content = declaration_content(ucr, source, envelope_keys, attachments, "--archive")
    try:
        learned = learn_profile(filed, from_content(ucr, content, tables), tables, earlier, numbers)
    except FormatError as error:
        stop(str(error), EXIT_UNAVAILABLE if error.code == "missing_extra" else EXIT_FAILED)
    write_new(out, learned.text.encode(), PRIVATE_FILE_MODE)
    if as_json:
        shown = {"file": str(out), "format": learned.format, "products": learned.products, "notes": learned.notes}
        click.echo(json.dumps(shown, indent=2, ensure_ascii=False))
        return
    click.echo(f"{out}: a profile for {learned.format}; products: {learned.products}")
    for note in learned.notes:
        click.echo("".join(char if char.isprintable() else " " for char in f"  note: {note}"))
