"""Whatever happens after a trip, and wherever its stream breaks, a listener's last event has its true verdict."""

import asyncio
import json
import random
from contextlib import aclosing

import pytest

from comity._api.gateway.routes.log.events import get_events
from comity._contracts.queries.endings import VERDICT, has_ended
from comity.verify import verify
from tests.support.contracts.chained_ledger import founding_versions
from tests.support.contracts.documents import PLANTS
from tests.support.contracts.freight import a_moment, on_paper
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.both_gateways import both_gateways
from tests.support.harnesses.indexed_post import IndexedPost, LocalPool, gateway_of
from tests.support.harnesses.memory_post import AGRO, CN, KZ, MILL, SILK, STEPPE, WHY, T
from tests.support.harnesses.served_gateway import bearer
from tests.support.harnesses.signed_chain import POLICY, signing_key
from tests.support.ledger.corridor import ORIGIN
from tests.support.lots.checks import verdict
from tests.support.lots.lot import Lot
from tests.support.lots.mishaps import MISHAPS, LotWithMishap, free
from tests.support.lots.objections import refuse
from tests.support.lots.year import Year

REASON = {"reason_code": "health"}


class Listener:
    """Each `read` starts another gateway, which knows nothing of the earlier ones."""

    def __init__(self, post, who, **settings):
        self.post, self.who, self.settings = post, who, settings
        self.last_id = None
        self.verdicts = {}

    async def read(self, at_most=None, subject=""):
        """Return the events up to the end of the log, or until the stream is cut."""
        events, size = [], self.post.chain.size
        async with gateway_of(self.post, **self.settings) as ask:
            ask.gateway.pool.finality.size = size
            token = bearer(signing_key(self.who), self.who, aud=ORIGIN)
            caller = await ask.gateway.access.authenticate(f"Bearer {token}")
            response = await get_events(ask.gateway, caller, None, subject, self.last_id, "", frozenset([VERDICT]))
            async with aclosing(response.body_iterator) as stream:
                async for chunk in stream:
                    fields = dict(line.split(": ", 1) for line in chunk.decode().splitlines() if line)
                    assert fields.get("event") != "problem", fields
                    self.last_id = fields.get("id", self.last_id)
                    if "data" in fields:
                        events.append(json.loads(fields["data"]))
                    if fields.get("id") == str(size - 1) or len(events) == at_most:
                        break
        self.verdicts |= {each["mrn"]: each["in_order"] for each in events}
        return events

    async def present_verdicts(self):
        mrns = [key.removeprefix("escort/") for key in self.post.state.records if key.startswith("escort/")]
        ended = [mrn for mrn in mrns if has_ended(self.post.movement(mrn).state) or mrn in self.verdicts]
        async with gateway_of(self.post, **self.settings) as ask:
            found = (await ask("verdicts", who=self.who, mrn=ended))["verdicts"] if ended else {}
        return {mrn: each["in_order"] for mrn, each in found.items()}


class Audience:
    """Listeners that catch up after random statements, each at its own pace."""

    def __init__(self, post, seed, monkeypatch):
        self.post, self.random = post, random.Random(seed)
        self.listeners = [
            Listener(post, KZ),
            Listener(post, AGRO),
            Listener(post, STEPPE),
            Listener(post, SILK),
        ]
        send = post.send

        def send_and_listen(*arguments, **options):
            outcome = send(*arguments, **options)
            if self.random.random() < 0.15:
                asyncio.run(self.check(self.random.choice(self.listeners)))
            return outcome

        monkeypatch.setattr(post, "send", send_and_listen)

    async def check(self, listener):
        await listener.read(at_most=self.random.randint(1, 3))
        await listener.read()
        assert listener.verdicts == await listener.present_verdicts(), (listener.who, self.post.last_statement.kind)

    async def check_certificates(self, folder):
        for number, listener in enumerate(self.listeners):
            await self.check(listener)
            (folder / str(number)).mkdir()
            async with both_gateways(self.post, folder / str(number), **listener.settings) as gateways:
                china = gateways["cn-gacc"]
                for mrn, in_order in listener.verdicts.items():
                    answer = await china.ask("GET", f"/v1/movements/{mrn}/certificate", china.token(listener.who))
                    assert verify(answer.body, POLICY).in_order == in_order


@pytest.mark.parametrize("seed", range(12))
def test_a_random_year(seed, monkeypatch, tmp_path):
    post = IndexedPost(phytosanitary="10")
    audience = Audience(post, seed, monkeypatch)
    year = Year(post, seed, has_new_versions=True)

    for _ in range(50):
        year.act()

    asyncio.run(audience.check_certificates(tmp_path))
    assert audience.listeners[0].verdicts == {truck.mrn: verdict(post, truck.mrn) for truck in year.trucks}


@pytest.mark.parametrize("seed", range(len(MISHAPS)))
def test_a_random_lot_with_a_mishap(seed, monkeypatch, tmp_path):
    post = IndexedPost(phytosanitary="10")
    audience = Audience(post, seed, monkeypatch)

    LotWithMishap(post, seed).play()

    asyncio.run(audience.check_certificates(tmp_path))


def lot_of_two(**trip):
    post = IndexedPost(phytosanitary="10")
    certificate = post.certificate(120)
    ucr = post.wheat(90)
    return post, certificate, ucr, sorted(post.trip(ucr, "discharged", **trip) for _ in range(2))


def news(events):
    return [(each["mrn"], each["in_order"]) for each in events]


async def test_a_withdrawn_document_turns_each_of_its_trips_to_no():
    post, certificate, _, mrns = lot_of_two()
    listener = Listener(post, AGRO)
    await listener.read()
    assert listener.verdicts == dict.fromkeys(mrns, "yes")

    post.do("document.withdraw", PLANTS, certificate, REASON)

    assert news(await listener.read(at_most=1)) == [(mrns[0], "no")]
    assert news(await listener.read()) == [(mrns[1], "no")]
    assert await listener.read() == []
    assert news(await Listener(post, AGRO).read(subject=mrns[1]))[-1:] == [(mrns[1], "no")]


async def test_a_firm_is_told_nothing_of_a_record_or_a_trip_that_it_may_not_see():
    post, certificate, ucr, mrns = lot_of_two()
    carrier, stranger = Listener(post, STEPPE), Listener(post, MILL)
    await carrier.read()
    assert carrier.verdicts == dict.fromkeys(mrns, "yes")

    post.do("document.present", AGRO, certificate, {"ucr": post.wheat(30)})
    post.do("declaration.name_carrier", AGRO, ucr, {"carrier": SILK, "reason": "forgotten"})
    post.do("document.note", CN, certificate, {"kind": "remark", "note": "seen"})
    post.do("declaration.note", CN, ucr, {"kind": "remark", "note": "seen"})

    assert await carrier.read() == []
    assert await stranger.read() == []


async def test_a_carrier_that_loses_a_declaration_keeps_its_verdict_and_hears_nothing():
    post = IndexedPost()
    ucr = post.declare(60)
    post.do("declaration.name_carrier", AGRO, ucr, {"carrier": STEPPE, "reason": "forgotten"})
    mrn = post.trip(ucr, "discharged")
    carrier = Listener(post, STEPPE)
    assert news(await carrier.read()) == [(mrn, "yes")]

    post.do("declaration.name_carrier", AGRO, ucr, {"carrier": SILK, "reason": "a typing error"})

    assert news(await carrier.read()) == []


async def test_the_ordinary_steps_of_a_lot_do_not_repeat_its_earlier_trips():
    post, _, ucr, _ = lot_of_two()
    listener = Listener(post, KZ)
    await listener.read()

    third = post.trip(ucr, "discharged")

    assert news(await listener.read()) == [(third, "yes")]


async def test_another_truck_can_end_an_overdraft_by_giving_its_share_back():
    post = IndexedPost(phytosanitary="10")
    post.certificate(30)
    exports = post.wheat(30), post.wheat(30)
    first, crossed_ms = on_paper(post, exports[0]), a_moment(post)
    second = post.trip(exports[1], "at_border")
    post.rule(first, "delivered", handed_over_ms=crossed_ms, goods_g=30 * T)
    listener = Listener(post, KZ)
    assert news(await listener.read()) == [(first, "no")]

    post.do("turn_back", KZ, second, WHY)
    post.do("discharge", KZ, second, WHY)
    await listener.read()

    assert listener.verdicts[first] == verdict(post, first) != "no"


async def test_a_second_refusal_reaches_the_listeners_of_a_freed_truck():
    post = IndexedPost()
    ucr = post.declare(300)
    refuse(post, ucr, post.trip(ucr, "discharged"))
    second, third = post.trip(ucr, "discharged"), post.trip(ucr, "discharged")
    free(post, ucr, close=True)
    listener = Listener(post, STEPPE)
    await listener.read()

    refuse(post, ucr, second, 2)

    assert sorted(news(await listener.read())) == [(second, "no"), (third, "not_yet")]


async def test_an_amendment_reaches_the_trucks_of_the_export_that_it_takes_off():
    post = IndexedPost()
    ucr, other = post.declare(300), post.declare(300)
    turned_away, since = post.trip(ucr, "offered"), post.trip(ucr, "discharged")
    post.do("refuse_handover", CN, turned_away, REASON)
    listener = Listener(post, STEPPE)
    await listener.read()

    post.do("amend", KZ, turned_away, {"declarations": [other], "reason_code": "data_error"})

    assert (since, "not_yet") in news(await listener.read())


def imported_lot(trucks, *, has_rows=True):
    versions = {name: each for name, each in founding_versions(NEWEST_ESCORT).items() if has_rows or name != "standing"}
    lot = Lot(trucks, 30 * trucks + 30, IndexedPost(versions=versions))
    for serial in range(trucks):
        lot.declare(serial, "release", "clear", tonnes=30)
    return lot


async def caught_up(lot):
    listener = Listener(lot.post, AGRO)
    await listener.read()
    return listener


with_and_without_rows = pytest.mark.parametrize("has_rows", [True, False])


@with_and_without_rows
async def test_an_ordinary_import_gives_no_event(has_rows):
    lot = imported_lot(2, has_rows=has_rows)
    listener = await caught_up(lot)

    lot.declare(9, tonnes=1)
    assert await listener.read() == []
    for step in ("release", "clear"):
        lot.do(step, 9)
        assert await listener.read() == []


@with_and_without_rows
@pytest.mark.parametrize("trucks", [(), (1,)])
async def test_the_release_after_an_examination_without_a_kind_is_told(has_rows, trucks):
    lot = imported_lot(2, has_rows=has_rows)
    lot.declare(9, "control", tonnes=1)
    if trucks:
        lot.assign(9, *trucks)
    for serial in range(10, 20):  # so that the first page of the log that is read lacks the examination
        lot.declare(serial, "release", tonnes=0.1)
    listener = await caught_up(lot)
    assert listener.verdicts[lot.trucks[1]] == "not_yet"

    lot.do("release", 9)
    await listener.read()

    assert listener.verdicts == dict.fromkeys(lot.trucks, "yes")


@with_and_without_rows
async def test_the_approval_of_a_refusing_procedure_is_told(has_rows):
    lot = imported_lot(2, has_rows=has_rows)
    lot.do("declare", 9, figures={"goods": [{"hs": "843351", "mass_g": T}]}, procedure="refusal")
    listener = await caught_up(lot)

    lot.do("release", 9)
    await listener.read()

    assert listener.verdicts == dict.fromkeys(lot.trucks, "not_yet")


async def work_for(step, trucks, monkeypatch):
    """Return how many entries, and how many whole records, a gateway fetches to follow one step in a lot."""
    lot = imported_lot(trucks)
    lot.declare(99, tonnes=1)
    listener, query, fetched = await caught_up(lot), LocalPool._query, []

    async def counting(pool, *request):
        reply = await query(pool, *request)
        keys = [each.key for each in getattr(reply, "records", ())]
        fetched.extend(key for key in keys if key.startswith(("escort/", "declaration/")))
        fetched.extend(getattr(reply, "entries", ()))
        return reply

    step(lot)
    with monkeypatch.context() as patch:
        patch.setattr(LocalPool, "_query", counting)
        await listener.read()
    return len(fetched)


@pytest.mark.parametrize(
    "step",
    [
        lambda lot: lot.do("release", 99),
        lambda lot: lot.post.do("declaration.note", CN, lot.ucr, {"kind": "remark", "note": "seen"}),
    ],
    ids=["an ordinary import", "a harmless note"],
)
async def test_a_larger_lot_costs_a_listener_no_more_records(step, monkeypatch):
    assert await work_for(step, 16, monkeypatch) == await work_for(step, 8, monkeypatch) > 0
