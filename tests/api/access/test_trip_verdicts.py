"""Lists give each reader the verdict of its own certificate, and no reason that the certificate would withhold."""

import json
from dataclasses import asdict

import pytest

from comity._api.gateway.routes.records.verdicts import MAX_VERDICTS
from tests.support.access.wheat import OTHER_CARRIER, RIVAL, WheatPost, reader_of
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import AGRO, CN, KZ, SILK, STEPPE


@pytest.fixture(scope="module")
def day():
    post = WheatPost()
    lot = post.export(tonnes=120)
    post.health_certificate(lot)
    trucks = {"released": post.truck(lot), "refused": post.truck(lot), "under way": post.truck(lot, "started")}
    trucks["another carrier's"] = post.truck(lot, carrier=OTHER_CARRIER)
    number = {"number": c.make_cn_number(900)}
    post.do("declaration.declare_import", CN, lot, number)
    post.do("declaration.cancel_import", CN, lot, number | {"reason_code": "health"})
    post.do("declaration.assign_import", CN, lot, number | {"movements": [trucks["refused"]]})
    foreign = post.export(RIVAL, tonnes=15)
    withdrawn = post.health_certificate(foreign, RIVAL)
    trucks["groupage"] = post.truck([post.export(tonnes=15), foreign])
    post.withdraw(withdrawn)
    return post, lot, trucks


async def listed(reader, who, query=""):
    trips = json.loads((await reader.get(who, f"trips{query}")).body)["trips"]
    return {trip["mrn"]: trip.get("verdict") for trip in trips}


@pytest.mark.parametrize("who", [STEPPE, SILK, AGRO, RIVAL, CN])
async def test_both_routes_agree_with_the_readers_certificate(day, tmp_path, who):
    post, _, trucks = day
    async with reader_of(post, tmp_path) as reader:
        verdicts = await listed(reader, who)
        assert verdicts
        query = "&".join(f"mrn={mrn}" for mrn in (*trucks.values(), c.make_mrn(999)))
        assert json.loads((await reader.get(who, f"verdicts?{query}")).body)["verdicts"] == verdicts
        for mrn, verdict in verdicts.items():
            assessment = await reader.assessment(who, mrn)
            reasons = [asdict(each) for each in assessment.remarks if each.severity != "notice" and not each.resolved]
            assert (verdict["in_order"], verdict["reasons"]) == (assessment.in_order, reasons)


async def test_a_trip_that_is_simply_under_way_needs_no_attention(day, tmp_path):
    post, _, trucks = day
    async with reader_of(post, tmp_path) as reader:
        verdicts = await listed(reader, AGRO)
    assert {name: (verdicts[mrn]["in_order"], verdicts[mrn]["needs_attention"]) for name, mrn in trucks.items()} == {
        "released": ("yes", False),
        "refused": ("no", True),
        "under way": ("not_yet", False),
        "another carrier's": ("yes", False),
        "groupage": ("no", True),
    }


async def test_the_trucks_of_a_lot_are_listed_for_those_who_may_see_them(day, tmp_path):
    post, lot, trucks = day
    async with reader_of(post, tmp_path) as reader:
        assert set(await listed(reader, AGRO, f"?ucr={lot}")) == set(trucks.values()) - {trucks["groupage"]}
        assert list(await listed(reader, OTHER_CARRIER, f"?ucr={lot}")) == [trucks["another carrier's"]]
        assert await listed(reader, RIVAL, f"?ucr={lot}") == {}


async def test_boards_get_no_verdicts_and_bad_requests_are_refused(day, tmp_path):
    post, _, trucks = day
    async with reader_of(post, tmp_path) as reader:
        assert await listed(reader, KZ, "?verdicts=false") == dict.fromkeys(trucks.values())
        assert b"in_order" not in (await reader.get(KZ, "fleet")).body
        too_many = "&".join([f"mrn={c.MRN}"] * (MAX_VERDICTS + 1))
        for path in ("verdicts", "verdicts?mrn=wheat", f"verdicts?{too_many}", "trips?ucr="):
            assert (await reader.get(KZ, path)).status in (400, 422), path
