"""Asks a gateway in this process for everything that it can say about a border's records.

The routes come from the gateway's own OpenAPI document, so a new one is asked too, unless `NOT_ASKED` has it.
"""

import asyncio
import itertools
import re
from functools import cache
from types import SimpleNamespace
from urllib.parse import quote

import httpx

from comity._api.gateway.config import GatewayConfig, ValidatorEndpoint
from comity._api.gateway.core import Gateway
from comity._api.gateway.server.http import create_app
from comity._api.proto.validator_pb2 import ValidatorStatus
from comity._contracts.catalogue import default_versions
from comity._ledger.state.status_proof import parse_status_proof
from comity._nodes.validator.finality.proof_service import ProofService
from tests.support.contracts import corridor as c
from tests.support.harnesses.indexed_post import LocalPool
from tests.support.harnesses.memory_post import AGRO, CN, FAR, GATE, KZ, STEPPE
from tests.support.harnesses.served_gateway import bearer
from tests.support.harnesses.signed_chain import POLICY, signing_key
from tests.support.ledger.corridor import ORIGIN
from tests.support.odd_records import histories as h
from tests.support.odd_records.borders import ProvingPost

# Routes that begin with one of these are left out, for the reason that is their key.
NOT_ASKED = {
    "they read no record": (
        *("/v1/outcomes", "/v1/schemas", "/v1/formats", "/v1/reference", "/v1/checkpoint", "/v1/further", "/log/"),
        *("/v1/membership", "/v1/evidence", "/v1/status", "/healthz", "/readyz", "/verify", "/console"),
        *("/v1/statements", "/v1/archive", "/v1/state", "/v1/enrolments", "/v1/lanes/status", "/v1/lanes/photos"),
    ),
    "they read the gateway's files": (
        *("/v1/attachments", "/v1/deletions", "/v1/wanted-attachments", "/v1/erasures", "/v1/holds", "/v1/openings"),
        *("/v1/declarations/{ucr}/documents", "/v1/declarations/{ucr}/content", "/v1/documents/{id}/files"),
        "/v1/erasures/plan",
    ),
    "validators sign the answer, so the reader of passes builds its facts itself": ("/v1/movements/{mrn}/pass",),
    "it needs a recall, which `test_one_error_costs_one_record` makes": ("/v1/recalls",),
    "the response never ends": ("/v1/events",),
}
_DAYS = "from=2026-12-01&to=2026-12-31"
_MONTHS = "from=2026-12&to=2027-01"
# The queries with which a route is asked, if not with none.
_QUERIES = {
    "/v1/declarations/{ucr}/draft": ("format=cn-decmessage", "format=eaeu-r055"),
    "/v1/reliance": (f"signer={GATE}", f"signer={KZ}", f"signer={CN}"),
    "/v1/verdicts": ("mrn={mrn}",),
    "/v1/work": ("", "needs_me=true"),
    "/v1/trips": ("verdicts=true",),
    "/v1/lookup": ("q=KZ2", f"participant={AGRO}"),
    "/v1/certificates": (f"index=true&{_DAYS}",),
    "/v1/lanes/trucks": ("step=offer", "step=accept"),
    "/v1/statistics/dwell/passages": (f"interval=border&{_DAYS}",),
    **{f"/v1/statistics/{name}": (_DAYS,) for name in ("dwell", "wait", "traffic", "traffic/crossings")},
    **{f"/v1/statistics/{name}": (_MONTHS,) for name in ("trade", "mirror")},
}
# Who asks, if not an officer of the departure side alone.
_ASKERS = {
    "/v1/work": (KZ, CN, STEPPE, AGRO),
    "/v1/declarations": (KZ, AGRO),
    "/v1/trips": (KZ, STEPPE, AGRO),
    "/v1/fleet": (KZ, STEPPE),
    "/v1/fleet/obstacles": (KZ, STEPPE),
    "/v1/movements/{mrn}/certificate": (KZ, STEPPE),
    **dict.fromkeys(("/v1/lanes/trucks", "/v1/lanes/plates", "/v1/lanes/keys/{id}"), (GATE, FAR)),
}
# The contract whose subjects a placeholder stands for, by the text that leads to it.
_CONTRACT_OF = {
    "{ucr}": "declaration",
    "{mrn}": "escort",
    "/documents/{id}": "document",
    "/document/{id}": "document",
    "/governance/{id}": "governance",
    "/participants/{id}": "registry",
    "/firms/{id}": "registry",
    "/keys/{id}": "registry",
}
_UNCHANGED_PARTICIPANTS = {*c.CAST, "kz-kgd/registrar", "cn-gacc/registrar"} - {AGRO, GATE, h.T1}


class _ProvingPool(LocalPool):
    """Adds what a validator needs to prove its state: here, a cosigned checkpoint of the whole chain."""

    def __init__(self, border, endpoints):
        super().__init__(border, endpoints)
        self._size = border.size
        note = border.note()
        if border.chain.cosigned_at_or_after(border.size) is None:
            border.chain.put_cosigned(border.size, note)
        self.finality.advance(border.size, note)

        async def latest():
            return SimpleNamespace(size=border.size, prove=lambda key: parse_status_proof(border.status_proof(key)))

        self._service._proving = ProofService(
            border.chain, SimpleNamespace(latest=latest), None, is_current=lambda note: True
        )
        self._service._status = SimpleNamespace(latest_final=lambda: (border.size, note), cosigned_at=lambda _: {})

    async def trust_file(self, *_):
        return POLICY

    def best_status(self):
        return ValidatorStatus(origin=ORIGIN, final_size=self._size)


def app_of(border, **settings):
    endpoints = (ValidatorEndpoint("kz-kgd-1", "127.0.0.1", 1),)  # never dialled
    config = GatewayConfig(name="gateway", authority="kz-kgd", origin=ORIGIN, validators=endpoints, **settings)
    return create_app(Gateway(config, _ProvingPool(border, endpoints), wall_clock=lambda: border.now_ms / 1000))


@cache
def asked_routes():
    async def document():  # a gateway can be created only in an event loop
        return app_of(ProvingPost()).openapi()

    left_out = tuple(itertools.chain(*NOT_ASKED.values()))
    paths = asyncio.run(document())["paths"]
    return [path for path, methods in paths.items() if "get" in methods and not path.startswith(left_out)]


def _subjects(border, contract):
    subjects = border.subjects(contract)
    return [quote(each) for each in subjects if contract != "registry" or each not in _UNCHANGED_PARTICIPANTS]


def _filled(border, template):
    """Yield the template once for each record or contract that its placeholders can stand for."""
    if "{contract}" in template:
        for contract in default_versions():
            named = template.replace("{contract}", contract)
            subjects = _subjects(border, contract) if "{subject}" in named else [""]
            yield from (named.replace("{subject}", each) for each in subjects)
    elif placeholder := re.search(r"{\w+}", template):
        contracts = [contract for text, contract in _CONTRACT_OF.items() if text in template]
        assert contracts, f"{template}: say what its placeholder stands for, or why it is not asked"
        yield from (template.replace(placeholder[0], each) for each in _subjects(border, contracts[0]))
    else:
        yield template


def ask_everything(border):
    """Return the route, a description and the response of each request. An exception stands in for a response."""
    now_s = border.now_ms // 1000

    @cache
    def headers(who):
        return {"authorization": f"Bearer {bearer(signing_key(who), who, aud=ORIGIN, iat=now_s, exp=now_s + 60)}"}

    async def ask():
        answers = []
        async with httpx.AsyncClient(transport=httpx.ASGITransport(app_of(border)), base_url="http://gateway") as http:
            for route in routes:
                for query, who in itertools.product(_QUERIES.get(route, ("",)), _ASKERS.get(route, (KZ,))):
                    for url in _filled(border, f"{route}?{query}"):
                        try:
                            answer = await http.get(url, headers=headers(who))
                        except Exception as error:
                            answer = error
                        answers.append((route, f"{url} for {who}", answer))
        return answers

    routes = asked_routes()
    return asyncio.run(ask())
