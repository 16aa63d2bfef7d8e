"""A carrier learns why its request waits and who can act, but only customs read the connector's own wording."""

import json
from types import SimpleNamespace

import pytest

from tests.support.harnesses.both_gateways import both_gateways
from tests.support.harnesses.chained_post import ChainedPost
from tests.support.harnesses.memory_post import KZ

CARRIER = "kz/carrier/steppe"
SYSTEM = "kz-kgd/connector"


@pytest.mark.parametrize(("cause", "advice"), [("not_named", "Its declarant can"), ("later", "An officer must")])
async def test_an_open_request_says_why_it_waits(tmp_path, cause, advice):
    post = ChainedPost(6)
    post.enrol(SYSTEM, "customs.system")
    for name in ("OPEN", "CLOSED"):
        post.do("trip.request", CARRIER, name, {"departure": "kz-kgd", "vehicle": "KZ/778ABC18", "empty": True})
    post.do("trip.withdraw", CARRIER, "CLOSED", {"reason": "It was sent twice."})
    reason = {"cause": cause, "subject": "WHEAT", "detail": "it names kz/rival"}
    report = json.dumps({"steps": ["plan"], "left": [], "unplanned": {"trip/OPEN": reason, "trip/CLOSED": reason}})
    async with both_gateways(SimpleNamespace(book=post.book), tmp_path) as gateways:
        gateway = gateways["kz-kgd"]

        async def read(who, path):
            return json.loads((await gateway.ask("GET", path, gateway.token(who))).body)

        await gateway.ask("PUT", "/v1/routine", gateway.token(SYSTEM), report.encode(), "application/json")
        view = await read(CARRIER, "/v1/view/trip/OPEN")
        assert advice in view["not_planned"]["text"]
        assert "kz/rival" not in json.dumps(view)
        rows = (await read(CARRIER, "/v1/records/trip"))["records"]
        assert {row["subject"]: row.get("not_planned") for row in rows} == {"OPEN": view["not_planned"], "CLOSED": None}
        assert (await read(KZ, "/v1/view/trip/OPEN"))["not_planned"]["detail"] == reason["detail"]
