"""Ways in which `escort` 4, `declaration` 3 and `document` 1 record something false, and the next versions do not.

Each case is named after the fault. It returns whether the record is right, what happened, and what is right.
"""

import pytest

from comity._contracts.escort.trip_request import Trip
from comity._contracts.kernel.plain_record import load_plain
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.record import load_document
from comity._contracts.proofs.certificate_check import check_certificate
from comity._contracts.proofs.certificate_facts import certificate_facts
from comity._contracts.proofs.crossing_pass import objections
from comity._contracts.proofs.pass_facts import pass_facts
from comity._contracts.queries.trade import trade_of
from tests.support.contracts import corridor as c
from tests.support.contracts.documents import BEEF, PLANTS, WHEAT
from tests.support.contracts.freight import AGV, crossing_certificate
from tests.support.harnesses.chained_post import ChainedPost
from tests.support.harnesses.memory_post import (
    CITES,
    CN,
    CN_SYSTEM,
    DAY,
    FAR,
    GATE,
    HOUR,
    KZ,
    KZ_SYSTEM,
    MINUTE,
    STEPPE,
    WHY,
    MemoryPost,
    T,
    bolt,
    box,
    grams,
)
from tests.support.harnesses.signed_chain import POLICY

CASES = []


def case(function):
    CASES.append(function)
    return function


# An amendment after release is judged by the new content, but travels on the old recognition.


@case
def an_amendment_on_the_road_escapes_a_withdrawn_certificate(escort):
    p = MemoryPost(escort, phytosanitary="10")
    certificate, ucr = p.certificate(30), p.wheat(30)
    truck = p.trip(ucr, "at_border")
    p.do("document.withdraw", PLANTS, certificate, {"reason": "pests"})
    p.amend_declaration(ucr, p.content(30))  # now it says machines
    crossed = p.offer_and_accept(truck)
    state = p.unload(truck)
    p.amend_declaration(ucr, p.content(30, hs=WHEAT, **CITES))  # and now wheat again
    cleared = p.say("declaration.clear", KZ_SYSTEM, ucr)
    return (
        not crossed,
        f"infested wheat, amended to machines and back: crossed {crossed}, {state}, clearance {cleared}, "
        f"breaches {p.breaches(truck)}, officer signatures {p.officer_signatures()}",
        "China recognised wheat only, so the truck is held until it has a certificate or China recognises the change",
    )


@case
def an_amended_net_mass_lets_one_certificate_cover_three_trucks(escort):
    p = MemoryPost(escort, phytosanitary="10")
    certificate, exported = p.certificate(35), 0
    for _ in range(3):
        try:
            ucr = p.wheat(30)
        except AssertionError:  # the certificate is used up
            break
        truck = p.trip(ucr, "at_border")
        p.amend_declaration(ucr, p.content(30, hs=WHEAT, item={"mass_g": T}, **CITES))
        p.offer_and_accept(truck)
        p.unload(truck)
        p.amend_declaration(ucr, p.content(30, hs=WHEAT, **CITES))
        exported += p.exported(ucr)
    return (
        exported <= 35 and p.used(certificate) >= exported,
        f"{exported} t of wheat exported on a certificate for 35 t, which shows {p.used(certificate)} t used",
        "the write-off follows the version that China recognised, and grows when the declaration does",
    )


@case
def goods_that_turn_out_to_be_beef_are_cleared_without_documents(escort):
    p = MemoryPost(escort, veterinary="02", producer="02")
    ucr = p.declare(30)
    p.trip(ucr, "discharged")
    p.amend_declaration(ucr, p.content(30, hs=BEEF))
    p.say("declaration.clear", KZ_SYSTEM, ucr)
    record = p.declaration(ucr)
    return (
        (record.status, record.content.goods[0].hs) != ("cleared", BEEF),
        f"machines amended to {record.content.goods[0].hs} after crossing: {record.status}, "
        f"recognition {record.recognition.state}, no veterinary certificate, no approved plant",
        "no clearance while the present content lacks its documents",
    )


# Inspections.


@case
def a_scan_that_finds_undeclared_goods_stops_nothing(escort):
    p = MemoryPost(escort, inspection="all")
    truck = p.trip(p.declare(), "at_border")
    p.inspect(truck, "A", "weighing", "conforms")
    p.inspect(truck, "B", "scan", "differs", findings=[{"code": "undeclared_goods"}])
    crossed = p.offer_and_accept(truck)
    q = MemoryPost(escort)
    other = q.trip(q.declare(), "at_border")
    q.do("control", GATE, other, {"control": "scan", "result": "findings", "note": "hidden compartment"})
    other_crossed = q.offer_and_accept(other)
    return (
        not crossed and not other_crossed,
        f"required inspection, clean weighing, then a scan that differs: crossed {crossed}, {p.unload(truck)}; "
        f"a scanner's `control` with findings: crossed {other_crossed}, {q.unload(other)}",
        "an adverse result is a finding, and holds the truck until an officer answers it",
    )


@case
def a_clean_scan_still_counts_after_the_load_has_changed(escort):
    def reloaded(p, truck):
        p.say("load", GATE, truck, {"containers": [], "mass_g": 45 * T, "tare_g": 15 * T})
        p.say("seal", GATE, truck, {"seals": [bolt("NEW")], "photo_sha256": c.PHOTO})
        p.say("start", KZ_SYSTEM, truck)
        p.say("reach_border", GATE, truck)

    def topped_up(p, truck):
        p.say("amend", KZ, truck, {"mass_g": 45 * T, **WHY})

    def broken_open(p, truck):
        p.say("incident", GATE, truck, {"code": "seal_broken", "seal": "OLD"})
        p.say("resume", KZ, truck, WHY)

    crossed = {}
    for change, state, mass, seals in (
        (reloaded, "sealed", 25, [bolt("OLD")]),
        (topped_up, "at_border", 25, []),
        (broken_open, "at_border", 45, [bolt("OLD")]),
    ):
        p = MemoryPost(escort, inspection="all")
        truck = p.trip(p.declare(), state, mass=mass, seals=seals)
        p.inspect(truck, "A", "scan", "conforms")
        change(p, truck)
        crossed[change.__name__] = p.offer_and_accept(truck)
    return (
        not any(crossed.values()),
        f"crossed on the old scan: {crossed}",
        "an inspection counts only if load, seals and vehicle have not changed since",
    )


# Rulings judge the past by the present, and a breach is for ever.


@case
def a_lawful_crossing_on_paper_is_ruled_a_breach(escort):
    found = {}
    p = MemoryPost(escort)  # The load still stands in the yard, and the truck is on its next trip.
    ucr, then_ms = p.declare(60), p.now_ms + 60_000
    p.wait(3 * HOUR)
    p.trip(ucr, "started", **AGV)
    truck, plan = p.plan(ucr, on_paper=True, **AGV)
    p.do("plan", KZ_SYSTEM, truck, plan)
    p.try_to_rule(truck, "handed_over", happened_ms=then_ms, goods_g=30 * T)
    p.try_to_rule(truck, "delivered", goods_g=30 * T)  # a second ruling does not mend it
    found["truck on its next trip"] = p.breaches(truck), p.exported(ucr)

    p = MemoryPost(escort)  # A day later the authorities begin to require a certificate. Then a time is corrected.
    ucr = p.wheat(30)
    truck = p.trip(ucr, "discharged")
    record = p.movement(truck)
    p.wait(DAY)
    p.require(phytosanitary="10")
    p.try_to_rule(truck, "delivered", handed_over_ms=record.custody.since_ms - 500, happened_ms=record.since_ms)
    found["requirement agreed later"] = p.breaches(truck), p.exported(ucr)

    p = MemoryPost(escort, phytosanitary="10")  # The agency reissues the certificate the day after the crossing.
    certificate, ucr = p.certificate(30), p.wheat(30)
    truck, then_ms = p.trip(ucr, "started"), p.now_ms
    p.wait(DAY)
    p.certificate(30, "2", replaces=certificate)
    p.try_to_rule(truck, "delivered", happened_ms=then_ms)
    found["certificate replaced later"] = p.breaches(truck), p.exported(ucr)
    return (
        all(each == ([], 30) for each in found.values()),
        f"breaches and exported tonnes: {found}",
        "no breach and 30 t each time: vehicles, requirements and documents are judged as of the crossing",
    )


@case
def a_declaration_whose_goods_crossed_in_breach_can_be_invalidated(escort):
    p = MemoryPost(escort)
    ucr = p.declare(30)
    p.rule(p.trip(ucr, "started"), "delivered", breach="uncontrolled")
    outcome = p.say("declaration.invalidate", KZ_SYSTEM, ucr, {"reason": "not needed"})
    in_statistics = bool(trade_of([p.declaration(ucr)], "2000-01", "2099-12"))
    return (
        p.declaration(ucr).status != "invalidated",
        f"30 t are in China; Kazakhstan invalidates alone: {outcome}; still in the statistics: {in_statistics}",
        "rejected, as for any declaration whose goods have left",
    )


@case
def a_backdated_ruling_escapes_a_withdrawal_against_the_gates_own_readings(escort):
    p = MemoryPost(escort, phytosanitary="10")
    certificate, ucr = p.certificate(30), p.wheat(30)
    truck, before_ms = p.trip(ucr, "at_border"), p.now_ms
    p.wait(HOUR)
    p.do("document.withdraw", PLANTS, certificate, {"reason": "pests"})
    p.wait(HOUR)
    p.offer_and_accept(truck)  # both gates weigh it at the line, and it is held
    p.try_to_rule(truck, "delivered", handed_over_ms=before_ms)
    p.say("discharge", CN_SYSTEM, truck, WHY)
    steps = {each["what"]: each["happened_ms"] for each in p.view(truck)["steps"] if not each["void"]}
    contradicts = steps.get("offered", 0) > steps.get("handed_over", p.now_ms)
    return (
        not (contradicts and p.exported(ucr)),
        f"exported {p.exported(ucr)} t, breaches {p.breaches(truck)}; offered after the handover: {contradicts}",
        "a ruled time that contradicts a recorded step is rejected, or the ruling must deny that step expressly",
    )


# After the handover, the write-off no longer follows the count.


@case
def a_mass_that_is_raised_after_the_handover_overdraws_a_certificate_unnoticed(escort):
    found = {}
    for way in ("ruling", "one officer"):
        p = MemoryPost(escort, phytosanitary="10")
        certificate, first, second = p.certificate(60), p.wheat(40), p.wheat(40)
        p.trip(first, "discharged", mass=55)
        truck = p.trip(second, "handed_over", mass=35)  # 20 t, which is all that is left
        if way == "ruling":
            p.try_to_rule(truck, "delivered", goods_g=40 * T)
        else:
            p.unload(truck, 55)
        p.say("discharge", CN, truck, WHY)
        cleared = p.say("declaration.clear", KZ_SYSTEM, second)
        found[way] = {"used": p.used(certificate), "breaches": p.breaches(truck), "clearance": cleared}
    return (
        all(each["used"] <= 61 or each["breaches"] or each["clearance"] != "accepted" for each in found.values()),
        f"a certificate for 60 t: {found}",
        "the uncovered 20 t are a breach, as they already are if the same ruling also repeats `handed_over_ms`",
    )


@case
def tonnes_that_came_back_or_never_crossed_stay_written_off(escort):
    p = MemoryPost(escort, phytosanitary="10")
    certificate, ucr = p.certificate(40), p.wheat(40)
    truck = p.trip(ucr, "arrived", mass=60, tare=20, containers=[box(1), box(2)])
    p.do("amend", CN, truck, {"containers": [box(2)], "mass_g": grams(37.5), "tare_g": grams(17.5), **WHY})
    p.do("send_back", CN_SYSTEM, truck, WHY)
    p.do("take_back", GATE, truck, p.weighed(truck, 37.5))
    found = {"one of two boxes came back": (p.exported(ucr), p.used(certificate))}
    p = MemoryPost(escort, phytosanitary="10")
    certificate, ucr = p.certificate(30), p.wheat(30)
    p.rule(p.trip(ucr, "discharged"), "delivered", goods_g=20 * T)
    found["ruled to be 20 t, not 30"] = p.exported(ucr), p.used(certificate)
    return (
        all(abs(exported - used) < 0.5 for exported, used in found.values()),
        f"tonnes exported and written off: {found}",
        "the two figures are equal, so that the rest can still be shipped",
    )


@case
def a_certificate_for_wheat_covers_sunflower_seed(escort):
    crossed = {}
    for way, goods in (
        ("59 t of wheat and 1 t of seed", [{"hs": "1001", "mass_g": 59 * T}, {"hs": "1206", "mass_g": T}]),
        ("wheat, and pallets without a code", [{"hs": "1001"}, {"description": "wooden pallets"}]),
    ):
        p = MemoryPost(escort, phytosanitary="10 12")
        try:
            p.certificate(60, goods=goods)
            crossed[way] = p.goes_as_far_as("discharged", p.wheat(30, hs="120600"))
        except AssertionError:
            crossed[way] = False
    return (
        not any(crossed.values()),
        f"30 t of sunflower seed crossed: {crossed}",
        "each line covers its own code up to its own mass, and a line without a code widens nothing",
    )


@case
def a_withdrawal_after_the_discharge_reaches_nobody(escort):
    p = MemoryPost(escort, phytosanitary="10")
    certificate, ucr = p.certificate(30), p.wheat(30)
    truck = p.trip(ucr, "discharged")
    p.do("document.withdraw", PLANTS, certificate, {"reason": "the laboratory found a quarantine pest"})
    records = {"document": load_document(WorkingSet(p.state), certificate), "escort": p.movement(truck)}
    tasks = [task for name, record in records.items() for task in p.tasks(name, record) if task.by == "cn-gacc"]
    return bool(tasks), f"the wheat is in China; tasks for China: {len(tasks)}", "China is asked to acknowledge it"


# Gates that were offline.


@case
def a_pass_is_issued_although_the_certificate_is_withdrawn(escort):
    p = MemoryPost(escort, phytosanitary="10")
    certificate = p.certificate(30)
    truck = p.trip(p.wheat(30), "offered")
    p.do("document.withdraw", PLANTS, certificate, {"reason": "pests"})
    facts = pass_facts(p.state.get, truck, origin="x", size=1, root=bytes(32), as_of_s=p.now_ms // 1000, form=2)
    found = ["no facts"] if facts is None else objections(facts)
    return bool(found), f"objections to a new pass: {found}", "no pass, because a pass opens an offline barrier"


@case
def documents_are_judged_when_an_offline_acceptance_arrives(escort):
    p = MemoryPost(escort, phytosanitary="10")
    certificate = p.certificate(30)
    truck = p.trip(p.wheat(30), "offered")
    p.do("document.suspend", PLANTS, certificate, {"reason": "doubt"})
    p.wait(20 * MINUTE)
    p.do("document.resume", PLANTS, certificate, {"reason": "settled"})
    state = p.say("accept", FAR, truck, p.weighed(truck, 45), age_s=10 * MINUTE)
    return (
        state != "handed_over" or bool(p.breaches(truck)),
        f"it crossed while its certificate was suspended: {state}, findings {p.open(truck)}",
        "a finding: documents are judged when the gate signed, as recognition already is",
    )


@case
def an_offline_acceptance_is_lost_after_the_truck_was_written_off_at_home(escort):
    p = MemoryPost(escort, phytosanitary="10")
    p.certificate(30)
    ucr = p.wheat(30)
    truck = p.trip(ucr, "offered")
    p.wait(20 * MINUTE)
    p.do("turn_back", KZ, truck, WHY)
    p.say("discharge", KZ_SYSTEM, truck, WHY)
    outcome = p.say("accept", FAR, truck, p.weighed(truck, 45), age_s=15 * MINUTE)
    p.say("seen", CN, truck, {"note": "it stands in our yard"})
    noticed = bool(p.open(truck) or p.tasks("escort", p.movement(truck)))
    return (
        noticed,
        f"the gate's acceptance: {outcome}; any finding or task: {noticed}; "
        f"a second truck takes the same 30 t: {p.goes_as_far_as('discharged', ucr)}",
        "the acceptance is recorded in any phase, as a finding for a ruling",
    )


# One side alone.


@case
def the_side_without_custody_reports_the_vehicle_as_gone(escort):
    p = MemoryPost(escort)
    ucr, same = p.declare(60), {"seals": [bolt("S1")], **AGV}
    first = p.trip(ucr, "handed_over", **same)
    p.say("seen", GATE, first, {"vehicle_left": True})
    twice = p.goes_as_far_as("handed_over", ucr, **same)
    return not twice, f"one truck and one intact seal are handed over twice: {twice}", "only the custodian frees them"


@case
def the_side_without_custody_confirms_its_own_reading(escort):
    p = MemoryPost(escort)
    truck = p.trip(p.declare(), "handed_over", seals=[bolt("S1")])
    p.say("read", KZ, truck, {"seals": [{"id": "S1", "state": "broken"}]})
    p.answer(KZ, truck)
    seal = p.view(truck)["seals"][0]["state"]
    p = MemoryPost(escort)
    ucr = p.declare(30)
    truck = p.trip(ucr, "started")  # far from the border
    p.say("read", FAR, truck, {"mass_g": 20 * T})
    p.answer(CN, truck)
    second = p.goes_as_far_as("started", ucr, mass=40)
    return (
        seal == "intact" and not second,
        f"Kazakhstan alone makes a seal in China {seal}; China alone cuts a load in Kazakhstan from 30 t to 5 t, "
        f"and a second truck starts with the other 25 t: {second}",
        "the reading is recorded, but the record follows it only if that side has the truck or is at the line",
    )


@case
def naming_a_trailer_lets_a_lower_tare_hide_a_loss(escort):
    p = MemoryPost(escort)
    ucr = p.declare(30)
    truck = p.trip(ucr, "at_border")
    p.say("amend", KZ, truck, {"trailer": "KZ/11AA02", "tare_g": 5 * T, **WHY})
    p.offer_and_accept(truck, 35)
    p.unload(truck, 35)
    findings = p.view(truck)["findings"]
    return (
        p.exported(ucr) < 30 or bool(findings),
        f"45 t at loading, 35 t on three scales, the same tractor: exported {p.exported(ucr)} t, findings {findings}",
        "a new tare that no weighing supports is a finding",
    )


@case
def a_list_ruling_shows_a_carrier_the_other_movements(escort):
    p = ChainedPost(escort)
    first, second, third = (p.trip(p.declare(), "started") for _ in range(3))
    also = [{"mrn": each, "happened_ms": p.now_ms, "goods_g": 30 * T} for each in (second, third)]
    ruling = {"result": "handed_over", "happened_ms": p.now_ms, "also": also, **WHY}
    p.do("rule", KZ, first, ruling)
    in_view = third in str(p.view(first))
    p.do("rule", CN, first, ruling)
    in_certificate = third.encode() in crossing_certificate(p, second)
    return (
        not in_view and not in_certificate,
        f"a third MRN is in the first truck's record: {in_view}; in the second's certificate: {in_certificate}",
        "each carrier sees only its own entry",
    )


# Certificates, vehicles and requests.


@case
def adding_a_seal_rewrites_who_put_on_the_others(escort):
    p = ChainedPost(escort)
    truck = p.trip(p.declare(), "handed_over", seals=[bolt("KZ1")])
    p.do("amend", CN, truck, {"seals": [bolt("KZ1"), bolt("NAV1")], **WHY})
    report = check_certificate(POLICY, crossing_certificate(p, truck))
    by = next(each["put_on"]["by"] for each in certificate_facts(report)["seals"] if each["id"] == "KZ1")
    return by == GATE, f"the certificate (valid: {report.holds}) says that seal KZ1 was put on by {by}", f"by {GATE}"


@case
def an_unmanned_trucks_computer_stays_on_a_load_that_it_has_left(escort):
    p = MemoryPost(escort)
    truck = p.trip(p.declare(), "handed_over", **AGV)
    collected = {"vehicle": "CN/A12345", **WHY}
    said_manned = p.say("amend", CN, truck, {**collected, "manned": True})
    p.say("amend", CN, truck, collected)
    free = p.goes_as_far_as("started", p.declare(), **AGV)
    return (
        free,
        f"a lorry with a driver collects the load. Amending `manned`: {said_manned}; computer on record: "
        f"{p.view(truck)['truck']}; the unmanned truck can start its next trip: {free}",
        "a change of vehicle restates its computer and `manned`, and frees the old one",
    )


@case
def empty_containers_of_ordinary_weight_need_an_officer(escort):
    found = {}
    for label, types, tonnes in (
        ("20 ft, type not sent", None, 2.2),
        ("40 ft high cube, type sent", ["45G1"] * 2, 3.8),
    ):
        p, boxes = MemoryPost(escort), [box(1), box(2)]
        empty = {"empty": True, "partner": "cn-gacc", "receiver": None, "limit_to_destination_s": None}
        truck, plan = p.plan([], boxes, tare_g=15 * T, **empty)
        p.do("plan", KZ_SYSTEM, truck, plan)
        p.do("load", GATE, truck, {"containers": boxes, "mass_g": grams(15 + 2 * tonnes), "container_types": types})
        found[label] = p.view(truck)["differences"]
    return (
        not any(found.values()),
        f"findings for two empty boxes: {found}",
        "none: the tare of a type is an upper bound, so a lighter empty box is no difference",
    )


@case
def a_trip_request_is_marked_planned_by_a_plan_for_other_goods(escort):
    p = MemoryPost(escort)
    wanted, other = p.declare(), p.declare()
    p.do("trip.request", STEPPE, "REQ-1", {"departure": "kz-kgd", "vehicle": "KZ/111AAA02", "declarations": [wanted]})
    truck, plan = p.plan(other, request="REQ-1")
    outcome = p.say("plan", KZ_SYSTEM, truck, plan)
    p.say("refuse_start", KZ_SYSTEM, truck, WHY)
    state = load_plain(Trip, WorkingSet(p.state), "REQ-1").state
    return (
        state != "planned",
        f"a plan with another vehicle and other goods: {outcome}; after it is cancelled the request is {state}",
        "the plan must be for the requested goods, and a cancelled plan does not leave the request as planned",
    )


@pytest.mark.parametrize("play", CASES)
def test_version_5_keeps_a_true_record(play):
    is_right, happened, right = play(5)
    assert is_right, f"{happened}; expected: {right}"


@pytest.mark.parametrize("play", CASES)
def test_version_4_did_not(play):
    is_right, happened, _ = play(4)
    assert not is_right, happened
