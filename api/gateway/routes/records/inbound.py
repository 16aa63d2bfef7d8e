"""The comparison of an export with its import declarations, over HTTP."""

import asyncio
from typing import Any, Literal

from fastapi import APIRouter
from fastapi.responses import Response
from pydantic import Field

from comity._api.documents.inbound.comparison import ImportSide, comparison_report, has_sealed_values
from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.models.examples import EXAMPLE_UCR
from comity._api.gateway.models.records import Model
from comity._api.gateway.routes.callers import DeclarationViewer
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    example,
    json_response,
    problems,
)
from comity._api.gateway.routes.subjects import UcrInPath
from comity._api.protocol.problems import Problem
from comity._contracts.catalogue import read_record
from comity._contracts.declaration.additions import ImportDeclaration
from comity._contracts.declaration.goods_list import LISTED
from comity._contracts.declaration.import_procedures import entries_of_refused_goods
from comity._contracts.declaration.record import Declaration, declaration_key

router = APIRouter(tags=["formats"])

_PURPOSE = "compare"


class ComparedImport(Model):
    number: str
    state: str


class ComparisonDifference(Model):
    field: Literal["code", "quantity", "value"]
    kind: Literal["not_exported", "not_imported", "excess", "short"] = Field(
        description="Seen from the importing side."
    )
    hs: str = Field(description="The first digits of the tariff code; empty for the whole declaration.")
    unit: str | None = Field(description="A unit of UN/ECE Recommendation 20, or a currency.")
    exported: str | None = Field(description="A decimal number; a value is in whole units of its currency.")
    imported: str | None


class ComparisonGap(Model):
    field: Literal["all", "quantity", "value"]
    reason: Literal["no_import", "no_figures", "sealed", "not_stated", "other_unit", "other_currency"]
    detail: str
    hs: str
    exported: str | None = Field(description="What the export states, with its units or currencies.")
    imported: str | None


class Comparison(Model):
    subject: str
    version: int
    result: Literal["equal", "different", "incomplete"]
    imports: list[ComparedImport]
    differences: list[ComparisonDifference]
    not_compared: list[ComparisonGap]


_EXAMPLE = {
    "subject": EXAMPLE_UCR,
    "version": 1,
    "result": "different",
    "imports": [{"number": "940520261000000017", "state": "released"}],
    "differences": [
        {"field": "quantity", "kind": "short", "hs": "100199", "unit": "KGM", "exported": "24500", "imported": "24380"}
    ],
    "not_compared": [
        {
            "field": "value",
            "reason": "other_currency",
            "detail": "the currencies differ, and are not converted",
            "hs": "",
            "exported": "7200.50 USD",
            "imported": "51120.00 CNY",
        }
    ],
}


@router.get(
    "/v1/declarations/{ucr:path}/comparison",
    operation_id="compareImports",
    summary="An export declaration compared with its import declarations",
    description=(
        "Six-digit codes, quantities and values, for those who may see the declaration. Sealed values are compared "
        "for the officers and the system of this gateway's authority, if the gateway holds its envelope key; each "
        "opening is logged. `not_compared` lists what could not be compared, and why."
    ),
    response_model=Comparison,
    responses={
        200: example(_EXAMPLE),
        **problems("bad_identifier", *AUTHENTICATION, "not_found", "overloaded", "validators_unreachable"),
    },
)
async def compare_imports(ucr: UcrInPath, gateway: GatewayDep, caller: DeclarationViewer) -> Response:
    key = declaration_key(ucr)
    raw = (await gateway.pool.records([key])).get(key)
    if raw is None:
        raise Problem("not_found")
    record: Declaration = read_record("declaration", raw)[1]
    content: dict[str, Any] = record.content.payload()
    reason = ""
    async with gateway.work.documents.slot(caller):
        if any(each.figures for each in record.imports) and (has_sealed_values(content) or LISTED in content):
            try:
                opened = await gateway.opener.declaration(caller, ucr, purpose=_PURPOSE, required=False)
                record, content, reason = opened.record, opened.content, _reason(opened.reason)
            except Problem as problem:
                reason = _reason(problem)
        refused = entries_of_refused_goods(record)
        imports = [await _import_side(gateway, caller, ucr, each, each.number in refused) for each in record.imports]
        report = await asyncio.to_thread(comparison_report, ucr, record.version, content, imports, reason)
    return json_response(report, 200, NO_STORE)


async def _import_side(
    gateway: Gateway, caller: Principal, ucr: str, declared: ImportDeclaration, may_be_refused: bool
) -> ImportSide:
    figures, reason = declared.figures_payload(), ""
    if figures is not None and has_sealed_values(figures):
        try:
            figures = await gateway.opener.figures(caller, ucr, figures, purpose=_PURPOSE)
        except Problem as problem:
            reason = _reason(problem)
    return ImportSide(declared.number, declared.state, figures, reason, may_be_refused)


def _reason(problem: Problem | None) -> str:
    return "" if problem is None else problem.detail or problem.code.replace("_", " ")
