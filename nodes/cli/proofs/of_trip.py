"""The command `comity movement certificate`."""

import os
from pathlib import Path

import click

from comity._api.runtime.input_files import read_policy
from comity._ledger.paths import is_dir
from comity._nodes.cli.offline import policy_option
from comity._nodes.cli.proofs.contents_options import contents_options
from comity._nodes.cli.session import Session, with_session
from comity._nodes.cli.subject_completion import completer
from comity._nodes.cli.subjects import NOUNS, mrn_of


@click.command()
@click.argument("truck", metavar=NOUNS["escort"], shell_complete=completer("escort"))
@click.option("--out", "place", type=click.Path(), default=".", help="A file or a folder. Default: ./MRN.crossing.")
@contents_options
@policy_option
@with_session
def certificate(
    session: Session, truck: str, place: str, without_declarations: bool, with_records: bool, policy_path: Path
) -> None:
    """Fetch a crossing certificate, verify it, and say whether the crossing was in order.

    A plate means the vehicle's latest trip that has ended, preferring one that started. No file is overwritten.
    --out NAME.pdf prints it in English; `comity crossing pdf` has the other languages.
    """
    from comity._nodes.cli.archives.lookup import save_certificate
    from comity._nodes.cli.proofs import crossing

    policy, mrn = read_policy(policy_path), mrn_of(session.client, truck, "certificate")
    raw = crossing.from_gateway(session.client, policy, mrn, not without_declarations, with_records)
    out = Path(place)
    if place.endswith(("/", os.sep)):
        out.mkdir(parents=True, exist_ok=True)
    if is_dir(out):
        out = save_certificate(out, mrn, raw)
    else:
        crossing.write_certificate(out, policy, raw)
    crossing.show_certificate(out, policy, raw, session.as_json)
