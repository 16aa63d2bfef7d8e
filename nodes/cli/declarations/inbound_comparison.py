"""The command `comity inbound compare`. The gateway compares, unless the user brings an envelope key."""

import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import click

from comity._api.client.inbound.comparison import compare_with_imports
from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.runtime.input_files import read_pem
from comity._contracts.declaration.import_procedures import import_state_text
from comity._contracts.declaration.procedure_marks import RELEASE
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.safe_text import printable_line
from comity._nodes.cli.connection import gateway_option, open_client, signer_options
from comity._nodes.cli.declarations.inbound_arguments import typed_ucr
from comity._nodes.cli.text import kilograms
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_UNAVAILABLE

_RESULTS = {
    "equal": (EXIT_OK, "codes, quantities and invoice values agree"),
    "different": (EXIT_FAILED, "the two sides differ"),
    "incomplete": (EXIT_UNAVAILABLE, "no difference found, but not everything could be compared"),
}
_KINDS = {
    "not_exported": "imported, but not in the export",
    "not_imported": "exported, but in no import so far",
    "excess": "more imported than exported",
    "short": "less imported so far",
}


@click.command()
@click.argument("ucr")
@gateway_option()
@signer_options
@click.option(
    "--envelope-key",
    "key_paths",
    multiple=True,
    type=click.Path(path_type=Path, dir_okay=False),
    help="An authority's private envelope key: open the sealed values on this machine. Repeat for older keys.",
)
@click.option("--json", "as_json", is_flag=True, help="Print the comparison as JSON.")
def compare(
    ucr: str,
    gateway: str,
    participant_id: str | None,
    key: KeyLocation | None,
    key_paths: tuple[Path, ...],
    as_json: bool,
) -> None:
    """Compare the export UCR with all its import declarations: six-digit codes, quantities and values.

    Sealed values are compared if the gateway has your authority's envelope key, or with --envelope-key. Different
    currencies are shown, not converted. A difference in mass is shown with the tolerance for weighing these goods, and
    counts as a difference even within it.

    Exit status: 0 everything agrees, 1 there is a difference or the gateway refused, 2 usage error, 3 no difference was
    found but something could not be compared, or the gateway is not available.
    """
    ucr = typed_ucr(ucr)
    keys = [read_pem(path, EnvelopePrivateKey.from_pem) for path in key_paths]
    with open_client(gateway, participant_id, key) as client:
        report = compare_with_imports(client, ucr, keys)
    if as_json:
        click.echo(json.dumps(report, indent=2, ensure_ascii=False))
    else:
        _print(report)
    raise SystemExit(_RESULTS[report["result"]][0])


def _print(report: Mapping[str, Any]) -> None:
    result = _RESULTS[report["result"]][1]
    if report["differences"] and all(each.get("within_tolerance") for each in report["differences"]):
        result += " in mass, but within the tolerance"
    click.echo(f"{report['subject']}, version {report['version']}: {result}")
    for each in report["imports"]:
        state = import_state_text(each["state"], each.get("procedure", RELEASE))
        click.echo(f"  import {each['number']}: {state.replace('_', ' ')}")
    for each in report["differences"]:
        unit = each["unit"]
        figures = f": export {each['exported']} {unit}, import {each['imported']} {unit}" if unit else ""
        click.echo(printable_line(f"  DIFFERENCE in {_subject(each)}{figures} ({_KINDS[each['kind']]})"))
        if "tolerance_g" in each:
            relation = "within" if each["within_tolerance"] else "beyond"
            click.echo(f"    this is {relation} the tolerance of {kilograms(each['tolerance_g'])}")
    for each in report["not_compared"]:
        sides = [f"{side} {each[side + 'ed']}" for side in ("export", "import") if each[side + "ed"]]
        subject = "" if each["field"] == "all" else f"{_subject(each)}: "
        click.echo(
            printable_line(f"  not compared: {subject}{each['detail']}" + (f" ({', '.join(sides)})" if sides else ""))
        )


def _subject(finding: Mapping[str, Any]) -> str:
    if finding["field"] == "code":
        return f"code {finding['hs']}"
    return f"{finding['field']} of {finding['hs'] or 'the whole'}"
