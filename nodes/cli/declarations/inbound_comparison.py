"""The command `comity inbound compare`. The gateway compares, unless the user brings an envelope key."""

import json
from collections.abc import Mapping, Sequence
from decimal import Decimal
from pathlib import Path
from typing import Any

import click

from comity._api.client.declaration_content import content_statement, gateway_fetch
from comity._api.client.errors import UntrueAnswer
from comity._api.client.http import Client, ProblemError
from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.documents.attachments.opening import open_sealed
from comity._api.documents.inbound.comparison import ImportSide, comparison_report, has_sealed_values
from comity._contracts.declaration.consignment import tolerance_at_rate_g
from comity._contracts.declaration.goods_list import LISTED
from comity._contracts.declaration.import_procedures import import_state_text
from comity._contracts.declaration.procedure_marks import RELEASE
from comity._contracts.declaration.quantities import KILOGRAM
from comity._contracts.kernel.goods_tolerances import goods_permille
from comity._contracts.kernel.parameters import encode_parameter, parameter_key, read_parameters
from comity._ledger.errors import LedgerError
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.statement import parse_statement
from comity._nodes.cli.connection import gateway_option, open_client, signer_options
from comity._nodes.cli.declarations.inbound_arguments import typed_ucr
from comity._nodes.cli.keys import read_pem
from comity._nodes.cli.text import kilograms, printable_line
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
        report = _LocalComparison(client, ucr, keys).report() if keys else client.comparison(ucr)
        _add_tolerances(client, report["differences"])
    if as_json:
        click.echo(json.dumps(report, indent=2, ensure_ascii=False))
    else:
        _print(report)
    raise SystemExit(_RESULTS[report["result"]][0])


def _add_tolerances(client: Client, differences: Sequence[dict[str, Any]]) -> None:
    """Say of each difference in mass whether two weighings of these goods may differ by so much."""
    masses = [difference for difference in differences if difference["unit"] == KILOGRAM]
    if not masses:
        return
    in_force = client.parameters()["parameters"]
    parameters = read_parameters(
        {parameter_key(each["name"]): encode_parameter(each["value"]) for each in in_force}.get
    )
    for mass in masses:
        exported_g = int(Decimal(mass["exported"]) * 1000)
        imported_g = int(Decimal(mass["imported"]) * 1000)
        permille = goods_permille(parameters.goods_tolerances, [mass["hs"]])
        mass["tolerance_g"] = tolerance_at_rate_g(exported_g, permille, parameters)
        mass["within_tolerance"] = abs(imported_g - exported_g) <= mass["tolerance_g"]


class _LocalComparison:
    """Fetches the signed figures of both sides, and opens their envelopes on this machine."""

    def __init__(self, client: Client, ucr: str, keys: Sequence[EnvelopePrivateKey]) -> None:
        self._client = client
        self._ucr = ucr
        self._keys = keys

    def report(self) -> dict[str, Any]:
        view = self._client.declaration(self._ucr)["record"]
        try:
            signed = content_statement(self._client, self._ucr, view)
        except LedgerError as error:
            raise UntrueAnswer(str(error)) from error
        content: Any = signed.payload["content"]
        reason = ""
        if has_sealed_values(content) or LISTED in content:
            try:
                content = open_sealed(self._ucr, content, gateway_fetch(self._client, signed), self._keys)
            except (LedgerError, ProblemError) as error:
                reason = str(error)
        imports = [self._import(each) for each in view.get("imports", ())]
        return comparison_report(self._ucr, view["version"], content, imports, reason)

    def _import(self, view: Mapping[str, Any]) -> ImportSide:
        statement_id = view["figures_statement"]
        if statement_id is None:
            return ImportSide(view["number"], view["state"], None, "")
        signed = parse_statement(self._client.statement(statement_id).raw)
        figures: Any = signed.payload.get("figures")
        reason = ""
        if signed.sub != self._ucr or not isinstance(figures, dict):
            raise UntrueAnswer(f"statement {statement_id}: expected import figures of {self._ucr}")
        if has_sealed_values(figures):
            try:
                figures = open_sealed(self._ucr, figures, gateway_fetch(self._client, signed), self._keys, figures=True)
            except (LedgerError, ProblemError) as error:
                reason = str(error)
        return ImportSide(view["number"], view["state"], figures, reason, view.get("may_have_refused_goods", False))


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
