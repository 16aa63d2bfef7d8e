"""Rival carriers use one order number through the SDKs and the commands, on a real network."""

import json
import os

import pytest

from comity._contracts.kernel.trip_references import request_id
from comity.client import RejectedStatement
from comity.verify import verify
from tests.api.client.connection_support import command, connected
from tests.support.harnesses.connector_network import KZ, ConnectorNetwork
from tests.support.releases import installed_typescript

pytestmark = pytest.mark.processes
OFFICER, STEPPE, SILK = "kz-kgd/officer", "kz/carrier/steppe", "cn/carrier/silk"
EMPTY = {"departure": KZ, "manned": True, "empty": True}
ROUTE = {"exit_post": "KZ/BAKHTY", "corridor_m": 500, "limit_to_border_s": 3600}
PROGRAM = """
import assert from "node:assert/strict";
import { connect } from "comity";

const { url, options, id } = JSON.parse(process.env.GIVEN);
const trip = (await connect(url, options)).trip("TS-1");
const terms = { departure: "kz-kgd", vehicle: "KZ/305REF16", manned: true, empty: true };
assert.equal((await trip.sign.request(terms)).sub, id);
const result = await trip.request(terms);
assert.equal(result.statement.sub, id);
assert.equal((await trip.get()).reference, "TS-1");
assert.equal((await Array.fromAsync(trip.events({ until: result.index + 1 }))).length, 1);
assert.equal((await trip.withdraw({})).record.state, "withdrawn");
"""


@pytest.fixture(scope="module")
def world(tmp_path_factory):
    with ConnectorNetwork(tmp_path_factory.mktemp("world")).running() as running:
        yield running


def test_two_carriers_use_one_order_number(world):
    steppe, silk, officer = (connected(world, each) for each in (STEPPE, SILK, OFFICER))
    first = steppe.trip("1001").request(vehicle="KZ/301REF16", **EMPTY)
    command(
        world, SILK, "movement", "request", "1001", "--vehicle", "KZ/302REF16", "--manned", "--empty", "--departure", KZ
    )

    assert [each.trip("1001").get()["vehicle"] for each in (steppe, silk)] == ["KZ/301REF16", "KZ/302REF16"]
    assert [each.index for each in steppe.trip("1001").events(until=world.size())] == [first.index]
    with pytest.raises(RejectedStatement, match="used this reference before"):
        steppe.trip("1001").request(vehicle="KZ/303REF16", **EMPTY)
    with pytest.raises(Exception, match=f"several carriers.*{request_id(SILK, '1001')}"):
        officer.trip("1001").get()

    command(world, SILK, "movement", "withdraw-request", "1001")
    with pytest.raises(Exception, match="several carriers"):
        officer.trip("1001").decline(reason_code="data_error")
    mrn = officer.plan(request=request_id(STEPPE, "1001"), **ROUTE).statement.sub

    assert steppe.trip("1001").get()["mrn"] == mrn
    assert [each.request for each in steppe.trips(vehicle="KZ/301REF16")] == ["1001"]
    assert f"escort/{mrn}" in [each.key for each in steppe.find("1001")]
    assert (
        verify(steppe.movement(mrn).certificate().raw, world.trust(KZ)).verification.assessment.crossings[0].request
        == "1001"
    )


def test_another_firm_on_the_trip_gets_no_reference_in_lists_or_events(world):
    steppe, silk, officer = (connected(world, each) for each in (STEPPE, SILK, OFFICER))
    steppe.trip("SECRET-7").request(vehicle="KZ/304REF16", receiver=SILK, **EMPTY)
    mrn = officer.plan(request="SECRET-7", **ROUTE).statement.sub
    officer.movement(mrn).end(result="cancelled", reason_code="data_error")

    def shown_to(firm):
        paths = ("/v1/trips", "/v1/movements", "/v1/records/escort", "/v1/lookup?vehicle=KZ/304REF16")
        lists = [json.dumps(firm.client._query(each)) for each in paths]
        endings = [repr(each) for each in firm.endings(until=world.size())]
        assert all(mrn in each for each in (*lists, "".join(endings)))
        return ["SECRET-7" in each for each in (*lists, "".join(endings))]

    assert all(shown_to(steppe))
    assert not any(shown_to(silk))


def test_a_request_without_a_prefix_is_still_found(world):
    world.say("trip.request", STEPPE, "OLD-1", {"vehicle": "KZ/306REF16", **EMPTY})

    assert connected(world, SILK).trip("OLD-1").request(vehicle="KZ/307REF16", **EMPTY).record["carrier"] == SILK
    assert connected(world, STEPPE).trip("OLD-1").withdraw().record["subject"] == "OLD-1"


def test_typescript_makes_the_same_id(world, tmp_path):
    installed_typescript.project(tmp_path, tools=False)
    (tmp_path / "request.mjs").write_text(PROGRAM)
    options = {"participant": STEPPE, "key": world.key(STEPPE).read_text(), "trust": world.trust(KZ).read_text()}
    given = {"url": world.urls[KZ], "options": options, "id": request_id(STEPPE, "TS-1")}

    installed_typescript.run(tmp_path, "node", "request.mjs", env=os.environ | {"GIVEN": json.dumps(given)})

    assert connected(world, STEPPE).trip("TS-1").get()["state"] == "withdrawn"
