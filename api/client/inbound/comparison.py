"""Compares an export with its imports: by the gateway, or on this machine with an envelope key."""

from collections.abc import Mapping, Sequence
from decimal import Decimal
from typing import Any

from comity._api.client.declaration_content import content_statement, gateway_fetch
from comity._api.client.errors import UntrueAnswer
from comity._api.client.http import Client, ProblemError
from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.documents.attachments.opening import open_sealed
from comity._api.documents.inbound.comparison import ImportSide, comparison_report, has_sealed_values
from comity._contracts.declaration.consignment import tolerance_at_rate_g
from comity._contracts.declaration.goods_list import LISTED
from comity._contracts.declaration.quantities import KILOGRAM
from comity._contracts.kernel.goods_tolerances import goods_permille
from comity._contracts.kernel.parameters import encode_parameter, parameter_key, read_parameters
from comity._ledger.errors import LedgerError
from comity._ledger.statement import parse_statement


def compare_with_imports(client: Client, ucr: str, keys: Sequence[EnvelopePrivateKey]) -> dict[str, Any]:
    """Return the report in the form of the gateway's, with a tolerance for each difference in mass."""
    report = _LocalComparison(client, ucr, keys).report() if keys else client.comparison(ucr)
    _add_tolerances(client, report["differences"])
    return report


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
