"""The command `comity status-proof`: fetches a proof of a record's current state or absence, for use offline."""

from pathlib import Path

import click

from comity._api.runtime.output_files import write_new
from comity._api.runtime.shell_commands import command
from comity._contracts.kernel.identifiers import parse_mrn, parse_participant_id, parse_ucr
from comity._contracts.official_documents.ids import parse_document_id
from comity._ledger.atomic_files import PRIVATE_FILE_MODE
from comity._ledger.keys.loader import KeyLocation
from comity._nodes.cli.connection import gateway_option, open_client, signer_options
from comity._nodes.cli.offline import canonical_identifier

COLLECTIONS = {
    "declaration": "declarations",
    "movement": "movements",
    "participant": "participants",
    "document": "documents",
}
PARSERS = {
    "declaration": parse_ucr,
    "movement": parse_mrn,
    "participant": parse_participant_id,
    "document": parse_document_id,
}


@click.command("status-proof")
@click.argument("sort", metavar="SORT", type=click.Choice(list(COLLECTIONS)))
@click.argument("name", metavar="UCR_MRN_OR_ID")
@gateway_option()
@signer_options
@click.option(
    "--out", required=True, type=click.Path(path_type=Path, dir_okay=False), help="File to write the .status-proof to."
)
def status_proof(
    sort: str, name: str, gateway: str, participant_id: str | None, key: KeyLocation | None, out: Path
) -> None:
    """Fetch the proof of a record's current state, or of its absence.

    SORT is declaration, movement, participant or document. `comity verify` checks the proof offline, and shows the time
    at which the record had this state. Only customs and auditors get a proof of absence.
    """
    record = canonical_identifier(PARSERS[sort], name, f"name of a {sort}")
    with open_client(gateway, participant_id, key) as client:
        write_new(out, client.status_proof(COLLECTIONS[sort], record), PRIVATE_FILE_MODE)
    click.echo(f"{out}: verify with: {command('verify', out, '--policy', 'POLICY')}")
