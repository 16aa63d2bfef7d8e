"""What onward declarations cite on other ledgers, and how they compare with it, over HTTP."""

from functools import partial
from typing import Any, Literal

from fastapi import APIRouter
from fastapi.responses import Response
from pydantic import Field

from comity._api.gateway.citations.certificates import REASONS, CitedLeg
from comity._api.gateway.citations.checker import CitationResult
from comity._api.gateway.core import Gateway
from comity._api.gateway.models.examples import EXAMPLE_ID, EXAMPLE_MRN, EXAMPLE_UCR
from comity._api.gateway.models.records import Model
from comity._api.gateway.routes.callers import CustomsOrAuditor
from comity._api.gateway.routes.common import (
    AUTHENTICATION,
    NO_STORE,
    GatewayDep,
    example,
    json_response,
    problems,
    validate_identifier,
)
from comity._api.gateway.routes.subjects import UcrInPath
from comity._api.protocol.problems import Problem
from comity._contracts.declaration.record import declaration_key, decode_declaration
from comity._contracts.kernel.identifiers import parse_ucr
from comity._contracts.proofs.journey.differences import DIFFERENCES, Difference

router = APIRouter(tags=["records"])

_QUEUE_TTL_S = 2.0
_SHOWN = 200


class CitedCertificate(Model):
    ledger: str
    mrn: str
    ucr: str = Field(description="The declaration on that ledger.")
    sha256: str = Field(description="Of the certificate file.")
    reason: str | None = Field(None, description=f"Why it was not checked, or is invalid: {', '.join(REASONS)}.")
    detail: str
    border: str | None = Field(description="The two countries. This and the following are null unless it holds.")
    crossed_ms: int | None
    mass_g: int | None


class LegDifference(Model):
    kind: str = Field(description=f"One of {', '.join(DIFFERENCES)}.")
    subject: str
    expected: int | str = Field(description="On the earlier leg. A number is in grams, or for `time` in Unix ms.")
    seen: int | str
    harmless: bool = Field(description="It is shown, and does not change the result.")
    text: str


class Citations(Model):
    subject: str
    version: int
    lodged_ms: int
    result: Literal["none", "not_checked", "invalid", "differs", "agrees_so_far", "agrees"] = Field(
        description="`agrees_so_far`: no truck has been sealed yet."
    )
    cited: list[CitedCertificate]
    movements: list[str]
    differences: list[LegDifference]
    digest: str = Field(description="A `declaration.note` with this `sha256` takes this result off the queue.")
    answered_by: str | None = Field(None, description="Who signed such a note for this gateway's authority.")


class CitationQueue(Model):
    declarations: list[Citations] = Field(description=f"The oldest {_SHOWN}.")
    count: int


_EXAMPLE = {
    "subject": EXAMPLE_UCR,
    "version": 1,
    "lodged_ms": 1_795_312_800_123,
    "result": "differs",
    "cited": [
        {
            "ledger": "comity.example/cn-kz",
            "mrn": "26CN000000000002J4",
            "ucr": "CN26-1",
            "sha256": EXAMPLE_ID,
            "reason": None,
            "detail": "",
            "border": "CN-KZ",
            "crossed_ms": 1_795_212_800_123,
            "mass_g": 19_000_000,
        }
    ],
    "movements": [EXAMPLE_MRN],
    "differences": [Difference("mass", "", 19_000_000, 12_000_000).as_dict()],
    "digest": EXAMPLE_ID,
    "answered_by": None,
}
_PROBLEMS = (*AUTHENTICATION, "bad_request", "not_found", "overloaded", "validators_unreachable", "index_incomplete")


@router.get(
    "/v1/declarations/{ucr:path}/citations",
    operation_id="getCitations",
    summary="The previous leg that a declaration cites, and the differences from it",
    description=(
        "Goods in transit may have crossed an earlier border, which has its own ledger. Their declaration then cites "
        "that crossing's certificate, and customs and auditors check it here. The gateway decrypts the certificate, "
        "logs that, and verifies it with the trust files in its setting `other_ledgers`. It then compares goods, "
        "masses, counts, vehicles, seals and times with the declaration and its movements."
    ),
    response_model=Citations,
    responses={200: example(_EXAMPLE), **problems("bad_identifier", *_PROBLEMS)},
)
async def get_citations(ucr: UcrInPath, gateway: GatewayDep, caller: CustomsOrAuditor) -> Response:
    key = declaration_key(validate_identifier(parse_ucr, ucr))
    raw = (await gateway.pool.records([key])).get(key)
    if raw is None:
        raise Problem("not_found")
    found = await gateway.citations.check(decode_declaration(raw))
    return json_response(_view(found, gateway.config.authority), 200, NO_STORE)


@router.get(
    "/v1/citations",
    operation_id="listCitations",
    summary="Onward declarations that need an officer",
    description=(
        "For customs and auditors. An onward declaration is one for goods in transit that cites the crossing "
        "certificate of an earlier border. It is listed if that certificate is invalid, differs from it or cannot be "
        "checked. It leaves the list when it is cleared, or when this gateway's authority answers with a note. The "
        "list is empty unless the gateway has the earlier border's trust file in its setting `other_ledgers`. The "
        "list is cached for two seconds."
    ),
    response_model=CitationQueue,
    responses={200: example({"declarations": [_EXAMPLE], "count": 1}), **problems(*_PROBLEMS)},
)
async def list_citations(gateway: GatewayDep, caller: CustomsOrAuditor) -> Response:
    waiting = await waiting_citations(gateway)
    first = {declaration_key(each.record.ucr): each for each in waiting[:_SHOWN]}
    shown = list(gateway.unreadable.map(first, partial(_view, authority=gateway.config.authority)).values())
    return json_response({"declarations": shown, "count": len(waiting)}, 200, NO_STORE)


async def waiting_citations(gateway: Gateway) -> list[CitationResult]:
    return await gateway.reports.get("citations", _QUEUE_TTL_S, partial(gateway.citations.waiting, gateway.unreadable))


def _view(found: CitationResult, authority: str) -> dict[str, Any]:
    answer = found.answer_of(authority)
    return {
        "subject": found.record.ucr,
        "version": found.record.version,
        "lodged_ms": found.record.lodged_ms,
        "result": found.result,
        "cited": [_cited_view(each) for each in found.cited],
        "movements": [each.mrn for each in found.transports],
        "differences": [each.as_dict() for each in found.differences],
        "digest": found.digest.hex(),
        "answered_by": answer and answer.by,
    }


def _cited_view(cited: CitedLeg) -> dict[str, Any]:
    citation, leg = cited.citation, cited.leg
    return {
        **citation._asdict(),
        "sha256": citation.sha256.hex(),
        "reason": cited.reason or None,
        "detail": ": ".join(filter(None, (REASONS.get(cited.reason), cited.detail))),
        "border": leg and f"{leg.from_country}-{leg.to_country}",
        "crossed_ms": leg and leg.transport.crossed_ms,
        "mass_g": leg and leg.transport.crossed_g.get(citation.ucr, 0),
    }
