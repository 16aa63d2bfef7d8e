"""A day with a cut link, and the single trucks that such a day seldom has. Masses are in tonnes."""

import asyncio
from dataclasses import replace

import pytest

from comity._api.bridge.lane.shell.stops import Stops
from comity._api.bridge.report import Unreadable
from comity._contracts.proofs.crossing_pass import parse_facts
from comity._contracts.verdict.next_steps import next_steps
from comity._contracts.verdict.remarks import of_movement
from comity._ledger import cbor
from comity._ledger.errors import Malformed
from tests.border_day.__main__ import FLEETS
from tests.border_day.day import trucks_of
from tests.border_day.outage import PassGate, both_days, outage_wrongs, stopped
from tests.support.contracts import corridor as c
from tests.support.contracts.freight import EMPTY
from tests.support.harnesses.lane_on_contracts import ENTRY, EXIT, PassPost
from tests.support.harnesses.memory_post import CN, KZ, KZ_SYSTEM, MINUTE, WHY, grams
from tests.support.lanes.single_trucks import PLATE, close_alarm, drives_in, opens, trip
from tests.support.proofs.proving import signed

EITHER_FIRST = pytest.mark.parametrize("first", ["exit", "entry"])


@pytest.mark.parametrize(
    ("fleet", "order"),
    [
        ("shuttles", "entry exit trucks"),
        ("diesel", "entry exit"),
        ("consecutive", "trucks exit entry"),
    ],
)
def test_a_cut_of_two_hours_stops_the_same_trucks_and_leaves_true_records(tmp_path, fleet, order):
    def trucks():
        return trucks_of(fleet, 45, 18, **FLEETS[fleet])

    linked, cut = both_days(tmp_path, trucks, 12_000 if fleet == "diesel" else 7000, order=order.split(), noise=6)
    assert [*outage_wrongs(cut)] == []
    assert stopped(cut, cut.offline) == stopped(linked, cut.offline) != set()
    assert len(cut.offline & cut.opened_ms.keys()) >= 15


class Crossing:
    def __init__(self, folder):
        self.p, self._folder, self.gates = PassPost(), folder, []
        self.exit, self.entry = self.gate(EXIT, "exit"), self.gate(ENTRY, "entry")

    def gate(self, signs, name, **rules):
        self.gates.append(PassGate(self.p, self._folder, signs, name, exit_lanes=("kz/lane/exit",), **rules))
        return self.gates[-1]

    async def cut(self):
        for gate in self.gates:
            await gate.renew()
        self.p.is_down = True

    async def started(self, **more):
        mrn = trip(self.p, "started", **more)
        await self.cut()
        return mrn

    async def leaves(self, mrn, *load, **seen):
        assert await drives_in(self.exit, mrn, *load, **seen), self.exit.why()
        self.entry.scan(self.exit.handed[mrn])

    async def reconnect(self, first="exit", minutes=120):
        self.p.now_ms += minutes * MINUTE * 1000
        self.p.is_down = False
        for gate in (getattr(self, first), *self.gates):
            await gate.catch_up()

    def custody(self, mrn):
        return self.p.movement(mrn).custody.authority[:2]

    def queues(self, mrn):
        return {each["by"][:2] for each in next_steps(self.p.movement(mrn)) if each["role"] == "officer"}


@pytest.fixture
def x(tmp_path):
    crossing = Crossing(tmp_path)
    yield crossing
    for gate in crossing.gates:
        gate.device.close()


@EITHER_FIRST
@pytest.mark.parametrize("minutes", [0, 120])
async def test_a_truck_that_came_in_time_is_recorded_as_of_then_and_was_never_overdue(x, first, minutes):
    mrn = await x.started(limit_to_border_s=3600)
    for gate in x.gates:
        gate.start()
    await x.leaves(mrn)
    assert await drives_in(x.entry, mrn)
    crossed_s = x.p.now_ms // 1000
    await x.reconnect(first, minutes)
    record = x.p.movement(mrn)
    assert (record.state, record.custody.since_ms, record.timeline.findings) == ("handed_over", crossed_s * 1000, ())
    assert "overdue" not in repr(of_movement(record))


async def test_a_lane_keeps_its_passes_and_plates_while_the_gateways_lists_are_incomplete(x):
    async def incomplete_list(*_):
        yield {"incomplete": True}

    mrn = trip(x.p, "started")
    await x.exit.renew()
    x.p.now_ms += 10 * MINUTE * 1000
    x.exit.link._for_lanes = incomplete_list
    await x.cut()
    assert x.p.movement(mrn).vehicle in x.exit.lane.offline.store.plates
    assert await drives_in(x.exit, mrn)


@EITHER_FIRST
async def test_a_light_truck_stays_out_even_if_it_comes_back_with_ballast_after_a_restart(x, first):
    mrn = await x.started()
    await x.leaves(mrn)
    assert not await drives_in(x.entry, mrn, 35)
    x.entry.start()
    for _ in range(2):
        assert not await drives_in(x.entry, mrn)
    await x.reconnect(first)
    assert (x.custody(mrn), x.p.open(mrn), x.entry.link.said[-1]) == ("kz", ["mass"], ("read", False))


@pytest.mark.parametrize(("at_entry", "is_open"), [(45.4, True), (44.8, False)])
async def test_fuel_counts_on_the_road_and_not_between_the_gates(x, at_entry, is_open):
    mrn = await x.started()
    await x.leaves(mrn, 45.4)
    assert await drives_in(x.entry, mrn, at_entry) == is_open


@pytest.mark.parametrize("is_exit_online", [False, True])
async def test_the_entry_knows_what_the_exit_has_forgiven(x, is_exit_online):
    mrn = await x.started()
    x.p.is_down = not is_exit_online
    assert await drives_in(x.exit, mrn, trailer=["KZ/42KLM16"])
    if is_exit_online:
        await x.exit.renew()
    x.p.is_down = True
    x.entry.lane.offline.receive(x.exit.handed[mrn])
    assert not await drives_in(x.entry, mrn, trailer=["KZ/42KLM16"])
    assert x.entry.why() == "finding trailer"


async def test_the_plate_of_a_planned_truck_is_no_misreading(x):
    trip(x.p, "planned", vehicle="KZ/779ABC18", trailer=None)
    assert not await drives_in(x.exit, await x.started(), plate=["KZ/779ABC18"])


@EITHER_FIRST
async def test_poor_readings_that_the_lane_mends_leave_no_finding(x, first):
    mrn = await x.started()
    assert not await drives_in(x.exit, mrn, trailer=[], seals=[])
    await x.leaves(mrn)
    assert await drives_in(x.entry, mrn)
    await x.reconnect(first)
    assert (x.custody(mrn), x.p.open(mrn)) == ("cn", [])


@pytest.mark.parametrize(("tonnes", "state"), [(15, "discharged"), (18, "held")])
async def test_an_empty_truck_is_compared_with_its_tare(x, tonnes, state):
    mrn = x.p.trip([], "planned", vehicle=PLATE, tare_g=grams(15), **EMPTY)
    x.p.do("start", KZ_SYSTEM, mrn)
    await x.cut()
    await x.leaves(mrn, 15)
    assert await drives_in(x.entry, mrn, tonnes) == (tonnes == 15)
    await x.reconnect("entry")
    assert x.p.movement(mrn).state == state


async def test_only_the_offer_of_a_known_lane_that_opened_admits_a_truck(x):
    stranger, mrn = x.gate(EXIT, "stranger"), await x.started()
    assert await drives_in(stranger, mrn)
    about = {"step": "offer", "ticket": 1}
    online, refusal, true = (
        x.exit.device.make(f"escort.{event}", mrn, x.p.weighed(mrn, 45, passage=about | more)).raw
        for event, more in (("offer", {}), ("read", {"opened": False}), ("offer", {"opened": True}))
    )
    for data in (stranger.handed[mrn], online, refusal, true[:-1] + bytes([true[-1] ^ 1]), true[:50]):
        with pytest.raises(Unreadable):
            x.entry.scan(data)
    assert (await drives_in(x.entry, mrn), x.entry.alert.why) == (False, "no_offer")


@pytest.mark.parametrize("days", [30, -30])
async def test_an_offer_that_the_ledger_would_reject_displaces_no_valid_one(x, days):
    mrn, about = await x.started(), {"step": "offer", "ticket": 1, "opened": True}
    x.p.now_ms += days * 86_400_000
    misdated = x.exit.device.make("escort.offer", mrn, x.p.weighed(mrn, 45, passage=about)).raw
    x.p.now_ms -= days * 86_400_000
    with pytest.raises(Unreadable):
        x.entry.scan(misdated)
    await x.leaves(mrn)
    assert await drives_in(x.entry, mrn)
    await x.reconnect()
    assert (x.custody(mrn), x.p.open(mrn)) == ("cn", [])


async def test_offline_on_an_old_pass_a_lane_signs_what_it_could_not_read(x):
    assert await drives_in(x.exit, trip(x.p, "started", vehicle="KZ/123XYZ02", trailer=None))
    mrn = trip(x.p, "started")
    x.exit.leave()
    x.exit.start()
    x.p.is_down = True
    x.exit.enter(0, plate=[PLATE], trailer=[x.p.view(mrn)["trailer"]], seals=[*x.p.movement(mrn).seals_in_force()])
    x.exit.scan(signed(x.p.facts(mrn, 2)).encode())
    assert await opens(x.exit)
    await x.reconnect(minutes=0)
    assert x.p.open(mrn) == ["unweighed"]


async def test_offline_a_lane_still_needs_its_yes_and_still_doubts(x):
    lane, _ = x.gate(EXIT, "guarded", required=("portal",)), trip(x.p, "started", vehicle="KZ/123XYZ02", trailer=None)
    mrn = await x.started()
    assert (await drives_in(lane, mrn, plate=["KZ/123XYZ02"]), lane.alert.why) == (False, "ambiguous")
    assert (await drives_in(lane, mrn), lane.alert.why, lane.device.waiting) == (False, "no_approval", 0)
    lane.hear("portal", answer="yes")
    assert await opens(lane)


async def test_an_offer_that_was_refused_since_admits_nobody(x):
    mrn = await x.started()
    await x.leaves(mrn)
    await x.reconnect(minutes=0)
    x.p.do("refuse_handover", CN, mrn, WHY)
    await x.cut()
    assert (await drives_in(x.entry, mrn), x.entry.alert.why) == (False, "no_offer")
    await x.leaves(mrn)
    assert await opens(x.entry)


@pytest.mark.parametrize("offer", ["none", "another", "with a finding"])
async def test_an_entry_lane_cannot_take_custody_by_saying_that_it_opened(x, offer):
    mrn = trip(x.p, "started")
    if offer != "none":
        x.p.do("offer", x.exit.who, mrn, x.p.weighed(mrn, 45 if offer == "another" else 40))
    named = bytes(32) if offer == "another" else x.p.last_statement.id
    about = {"step": "accept", "ticket": 1, "opened": True, "offer": named}
    x.p.do("accept", x.entry.who, mrn, x.p.weighed(mrn, 45, passage=about))
    assert (x.custody(mrn), x.p.open(mrn)[-1]) == ("kz", "out_of_place")


async def test_a_pass_opens_a_lane_once_and_its_use_at_another_reaches_both_queues(x):
    second, mrn = x.gate(ENTRY, "second"), await x.started()
    await x.leaves(mrn)
    assert await drives_in(x.entry, mrn)
    for gate in (x.exit, x.entry):
        gate.start()
        assert (await drives_in(gate, mrn), gate.alert.why) == (False, "used_pass")
    second.scan(x.exit.handed[mrn])
    assert await drives_in(second, mrn)
    await x.reconnect()
    assert x.queues(mrn) == {"kz", "cn"}


async def test_a_pass_that_was_used_online_opens_nothing_offline(x):
    second, mrn = x.gate(EXIT, "second"), await x.started()
    x.p.is_down = False
    assert await drives_in(x.exit, mrn)
    await second.renew()
    x.p.is_down = True
    for gate in (x.exit, second):
        assert (await drives_in(gate, mrn), gate.alert.why) == (False, "used_pass")


def suspend(p, mrn):
    p.do("declaration.suspend_recognition", CN, p.movement(mrn).came_with()[0], c.decision())


@EITHER_FIRST
@pytest.mark.parametrize("news", ["suspended before", "suspended after", "held"])
async def test_a_crossing_is_recorded_despite_undelivered_news_and_reaches_both_queues(x, first, news):
    mrn = await x.started()
    if news == "held":
        x.p.do("incident", KZ, mrn, {"code": "customs_hold"})
    if news == "suspended before":
        suspend(x.p, mrn)
    await x.leaves(mrn)
    assert await drives_in(x.entry, mrn)
    if news == "suspended after":
        x.p.wait(MINUTE)
        suspend(x.p, mrn)
    await x.reconnect(first)
    assert (x.custody(mrn), x.p.view(mrn)["balance"]["crossed_g"], x.queues(mrn)) == ("cn", grams(30), {"kz", "cn"})
    for officer in (KZ, CN):
        own = [each for each in x.p.movement(mrn).timeline.open_findings() if each.authority[:2] == officer[:2]]
        x.p.do("answer", officer, mrn, {"findings": [each.number for each in own], "verdict": "confirmed", **WHY})
    assert x.queues(mrn) == ({"cn"} if news == "held" else set())


@pytest.mark.parametrize("form", [1, 3])
async def test_a_delivered_suspension_outweighs_the_pass_that_the_truck_shows(x, form):
    mrn = await x.started()
    shown = signed(x.p.facts(mrn, form)).encode()
    suspend(x.p, mrn)
    x.p.is_down, x.p.is_cut = False, True
    await x.cut()
    assert not await drives_in(x.exit, mrn)
    x.exit.scan(shown)
    assert (await opens(x.exit), x.exit.alert.why) == (False, "bad_pass")


@pytest.mark.parametrize("is_cut", [False, True])
async def test_the_exit_offers_no_suspended_truck_while_its_own_gateway_answers(x, is_cut):
    mrn = trip(x.p, "started")
    x.p.do("reach_border", x.exit.who, mrn)
    await x.exit.renew()
    suspend(x.p, mrn)
    await x.exit.renew()
    x.p.is_cut = is_cut
    assert not await drives_in(x.exit, mrn)
    x.p.is_cut = False
    await x.reconnect(minutes=0)
    assert x.p.movement(mrn).state == "at_border"
    x.p.do("declaration.resume_recognition", CN, x.p.movement(mrn).came_with()[0], c.decision())
    assert await opens(x.exit)


@pytest.mark.parametrize("fault", [None, "form", "signers", "direction"])
async def test_a_truck_may_bring_a_pass_that_the_lane_has_missed(x, fault):
    await x.cut()
    mrn = trip(x.p, "started")
    facts = replace(
        x.p.facts(mrn, 2 if fault == "form" else 3), custody="cn-gacc" if fault == "direction" else "kz-kgd"
    )
    assert (await drives_in(x.exit, mrn), x.exit.alert.why) == (False, "no_pass")
    x.exit.scan((signed(facts, ("kz-kgd-1",)) if fault == "signers" else signed(facts)).encode())
    assert await opens(x.exit) == (fault is None)


async def test_a_pass_expires_unless_it_is_renewed(x):
    second, mrn = x.gate(EXIT, "second"), await x.started(limit_to_border_s=86_400)
    x.p.is_down = False
    x.p.wait(181 * MINUTE)
    await second.renew()
    x.p.is_down = True
    assert (await drives_in(x.exit, mrn), await drives_in(second, mrn)) == (False, True)


@pytest.mark.parametrize("is_down", [False, True])
@pytest.mark.parametrize("by", ["plate", "mrn", "ucr", "all"])
async def test_an_officer_stops_a_truck_even_if_its_plate_is_misread(x, by, is_down):
    mrn, stops = await x.started(), Stops(x.exit.folder)
    name = {"plate": PLATE, "mrn": mrn, "ucr": x.p.movement(mrn).came_with()[0], "all": "all"}[by]
    x.p.is_down = is_down
    stops.add(name, "a tip")
    assert not await drives_in(x.exit, mrn, plate=["KZ/778A8C18"])
    assert (x.exit.why(), x.exit.handed) == (f"stopped {name}: a tip", {})
    stops.lift(name)
    assert await opens(x.exit)


async def test_a_side_may_keep_its_barrier_shut_in_every_outage(x):
    assert not await drives_in(x.gate(EXIT, "shut", opens_offline=False), await x.started())


async def test_a_stuck_barrier_gives_no_offer(x):
    mrn, x.exit.barrier.stuck = await x.started(), True
    assert not await drives_in(x.exit, mrn)
    await x.reconnect()
    assert (x.exit.handed, x.exit.link.said) == ({}, [("read", False)])
    x.exit.barrier.stuck = False
    assert await opens(x.exit)


async def test_a_power_cut_while_the_barrier_rises_loses_no_statement(x):
    async def fail():
        raise asyncio.CancelledError

    mrn, x.exit.barrier.open = await x.started(), fail
    with pytest.raises(asyncio.CancelledError):
        await drives_in(x.exit, mrn)
    x.exit.start()
    x.exit.leave()
    await x.exit.work()
    await x.reconnect()
    assert (x.p.movement(mrn).state, [*x.exit.handed]) == ("offered", [mrn])


@pytest.mark.parametrize("file", ["passes/{}.truck", "state.json"])
async def test_a_damaged_file_does_not_make_a_used_pass_new(x, file):
    mrn = await x.started()
    shown = signed(x.p.facts(mrn)).encode()
    await x.leaves(mrn)
    (x.exit.folder / file.format(mrn)).write_bytes(b"\x01")
    x.exit.start()
    if file == "state.json":
        await close_alarm(x.exit)
    assert not await drives_in(x.exit, mrn)
    x.exit.scan(shown)
    assert not await opens(x.exit)


async def test_an_online_entry_admits_the_truck_of_an_offline_exit(x):
    mrn = await x.started()
    x.p.is_down, x.exit.link.is_cut = False, True
    await x.leaves(mrn)
    assert await drives_in(x.entry, mrn)
    assert x.entry.link.said == [("offer", True), ("accept", None)]


async def test_an_entry_lane_that_is_the_destination_also_reports_the_arrival(x):
    x.entry, mrn = x.gate(("accept", "arrive"), "both"), await x.started()
    await x.leaves(mrn)
    assert await drives_in(x.entry, mrn)
    await x.reconnect()
    assert x.p.movement(mrn).state == "arrived"


async def signs_as_the_link_fails(x, place, **rules):
    """Return a lane whose crossing statement waits in its outbox, and the movement of the truck in it."""
    signs = {"exit": EXIT, "destination": ("accept", "arrive")}.get(place, ENTRY)
    gate, tonnes = x.gate(signs, "late", **rules), 15 if place == "empty" else 45
    if place == "empty":
        mrn = x.p.trip([], "planned", vehicle=PLATE, tare_g=grams(15), **EMPTY)
        x.p.do("start", KZ_SYSTEM, mrn)
    else:
        mrn = trip(x.p, "started")
    if place == "exit":
        x.p.do("reach_border", gate.who, mrn)
    else:
        assert await drives_in(x.exit, mrn, tonnes)
    await gate.renew()
    trailer, seals = x.p.view(mrn)["trailer"], [*x.p.movement(mrn).seals_in_force()]
    marks = {"trailer": trailer and [trailer], "seals": seals, "containers": x.p.view(mrn)["containers"]}
    gate.enter(grams(tonnes), plate=[PLATE], **marks)
    x.p.now_ms += 5000
    x.p.is_cut = True
    await gate.lane.step()
    assert gate.device.waits(f"escort.{gate.rules.border_step}", mrn)
    return gate, mrn


EVERY_CROSSING = pytest.mark.parametrize("place", ["exit", "entry", "empty", "destination"])


@EVERY_CROSSING
@pytest.mark.parametrize("why", ["stopped", "stopped and gone", "expired and gone", "stuck and gone"])
async def test_a_crossing_that_is_recorded_behind_a_shut_barrier_reaches_an_officer(x, place, why):
    gate, mrn = await signs_as_the_link_fails(x, place)
    if "stopped" in why:
        Stops(gate.folder).add(PLATE, "a tip")
    x.p.now_ms += 181 * MINUTE * 1000 if "expired" in why else 0
    gate.barrier.stuck = "stuck" in why
    assert not await opens(gate)
    if "gone" in why:
        gate.leave()
    gate.start()
    x.p.is_cut = False
    assert not await opens(gate)
    assert x.queues(mrn) == ({"kz"} if place == "exit" else {"kz", "cn"})
    for each in x.p.movement(mrn).timeline.open_findings():
        assert "the barrier did not open" in each.seen
        officer = KZ if each.authority[:2] == "kz" else CN
        x.p.do("answer", officer, mrn, {"findings": [each.number], "verdict": "confirmed", **WHY})

    gate.start()
    assert (await opens(gate), x.p.open(mrn)) == (False, [])
    Stops(gate.folder).lift(PLATE)
    if why == "stopped":  # another truck may have taken its place during the restart
        assert not await opens(gate)
        gate.see(plate=[PLATE])
    gate.barrier.stuck = False
    assert await (drives_in(gate, mrn, 15 if place == "empty" else 45) if "gone" in why else opens(gate)), gate.why()


@EVERY_CROSSING
@pytest.mark.parametrize("until", ["its pass counts", "the link is back", "the barrier is repaired"])
async def test_a_truck_that_waits_after_the_lane_has_signed_and_then_passes_needs_nobody(x, place, until):
    gate, mrn = await signs_as_the_link_fails(x, place, opens_offline=until != "the link is back")
    gate.barrier.stuck = until == "the barrier is repaired"
    assert await opens(gate) == (until == "its pass counts")
    x.p.now_ms += 20 * MINUTE * 1000
    x.p.is_cut = False
    assert await opens(gate) != gate.barrier.stuck
    gate.barrier.stuck = False
    assert await opens(gate)
    gate.leave()
    gate.start()
    await opens(gate)
    assert (gate.device.waiting, x.p.movement(mrn).timeline.findings, x.queues(mrn)) == (0, (), set())


async def test_a_truck_that_pulls_aside_for_a_finding_gets_no_second_one(x):
    mrn = trip(x.p, "started")
    assert not await drives_in(x.exit, mrn, 35)
    await opens(x.exit)  # its call for a person goes on record
    before = x.p.view(mrn)  # the record itself also gets the time for which the lane was blocked
    x.exit.leave()
    await opens(x.exit)
    assert (x.exit.link.said[-1], x.p.view(mrn)) == (("read", False), before)


def test_form_3_is_issued_on_request_and_parsed_strictly():
    old, p = PassPost(6), PassPost()
    mrn = trip(p, "offered")
    assert [old.facts(trip(old, "started")).form, *(p.facts(mrn, n).form for n in (1, 2, 3))] == [2, 1, 2, 3]
    facts = p.facts(mrn)
    assert parse_facts(facts.encode()) == facts
    assert len(signed(facts).encode()) < 1000
    values = cbor.decode(facts.encode())
    for at in range(len(facts.baseline) + 1):
        with pytest.raises(Malformed, match="baseline"):
            parse_facts(cbor.encode(values | {"baseline": [*facts.baseline[:at], [True], *facts.baseline[at + 1 :]]}))
