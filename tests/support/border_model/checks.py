"""Compares the records of a random day with the model of its goods."""

from collections import Counter

import pytest

from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.overdrafts import unaware_of_overdraft
from comity._contracts.official_documents.record import load_document
from tests.support.harnesses.memory_post import CN, KZ, WHY, T

CLOCK_TOLERANCE_MS = 300_000
BREACHES = {"unrecognised": "unrecognised", "uncertified": "document", "uninspected": "document"}


def counted(view, *ways):
    return +Counter({lot["ucr"]: lot["counted_g"] / T for lot in view["lots"] if lot["counted"] in ways})


def check_truck(day, truck):
    view, expect = day.view(truck), day.expect
    breaches = {each["kind"] for each in view["breaches"]}
    if day.is_handed_over(truck):
        recorded_ms = day.recorded_crossing_ms(truck)
        expect("true times", abs(recorded_ms - truck.crossed_ms) <= CLOCK_TOLERANCE_MS, truck.mrn, recorded_ms)
        expect("lawful", {BREACHES[each] for each in truck.faults - {"suspect"}} <= breaches, truck.mrn, truck.faults)
    possible = {BREACHES[each] for each in truck.faults - {"suspect"}} | ({"document"} if truck.uncertified else set())
    if day.is_scarce():
        possible |= {"excess"} if day.world.had_room(truck) else {"document", "excess"}
    expect("no false breach", breaches <= possible, truck.mrn, view["breaches"])
    gone = counted(view, "exported", "breached")
    expect("true exports", not gone or gone == truck.crossed, truck.mrn, gone, truck.crossed)
    if truck.mrn in day.acknowledged and truck.place == "abroad":
        # If others have used up its declaration, a truck can reserve nothing, and its acceptance opens a dispute.
        findings = {finding["kind"] for finding in view["finding_details"]}
        is_disputed_excess = view["state"] == "disputed" and "excess" in findings
        is_counted = counted(view, "under_way", "exported", "breached")
        expect("no lost acceptance", is_counted or is_disputed_excess, truck.mrn)
    for each in view["finding_details"]:
        if each["answered_by"] == "rule" and each["verdict"] == "misread":
            expect("true verdicts", each["statement"] in day.misreadings, truck.mrn, each)


def check_totals(day):
    world, views = day.world, [day.view(truck) for truck in day.world.trucks]
    for ucr, goods in world.consignments.items():
        count = day.post.declaration(ucr).consignment
        told = [sum(counted(view, way)[ucr] for view in views) * T for way in ("under_way", "exported", "breached")]
        booked = [0, 0, 0] if count is None else [count.under_way_g(), count.gone_g(), count.breached[1]]
        day.expect(
            "balances", told == pytest.approx(booked) and booked[1] <= goods.tonnes * T * 1.02, ucr, told, booked
        )
    lawful = sum(
        tonnes * truck.shares.get(ucr, 0)
        for truck, view in zip(world.trucks, views, strict=True)
        for ucr, tonnes in counted(view, "exported").items()
    )
    # Version 6 gives no truck a breach for a certificate that a late ruling has overdrawn, and asks the officers.
    working = WorkingSet(day.post.state)
    is_queued = any(unaware_of_overdraft(working, load_document(working, each.name)) for each in world.certificates)
    day.expect("certified", is_queued or lawful <= sum(each.tonnes for each in world.certificates) * 1.02, lawful)


def end_truthfully(day):
    """The gates upload what they have, and the officers end every movement as it really stands."""
    world, post = day.world, day.post
    day.upload()
    day.answer_findings()
    for truck in sorted(world.trucks, key=lambda each: each.crossed_ms or post.now_ms):
        check_truck(day, truck)
        if truck.place in ("abroad", "delivered"):
            day.rule(truck, "delivered", handed_over_ms=truck.crossed_ms, goods_g=truck.crossed.total() * T)
        elif truck.place != "home":
            day.rule(truck, "returned")
        day.say("discharge", CN if truck.place in ("abroad", "delivered") else KZ, truck.mrn, WHY)
    for truck in world.trucks:
        view = day.view(truck)
        ended = view["state"] == "discharged" and counted(view, "under_way", "exported", "breached") == truck.crossed
        day.expect("truthful end", ended, truck.mrn, view["state"], view["lots"], truck.crossed)
        for status, tonnes in (("crossed", truck.crossed), ("destroyed", truck.destroyed)):
            told = sum(
                (Counter({e["ucr"]: e["mass_g"] / T}) for e in view["account"] if e["status"] == status), Counter()
            )
            day.expect("account", told == tonnes, truck.mrn, view["account"], status, tonnes)
    used = sum(post.used(each.name) for each in world.certificates)
    crossed, most = world.write_off_bounds()
    day.expect("write-offs", crossed - 0.01 <= used <= most + 0.01, used, crossed, most)
