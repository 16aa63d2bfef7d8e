"""Documents on the road: written off truck by truck, checked at the start and the handover, and given back."""

import random
from collections import Counter

import pytest

from comity._contracts.kernel.outcome import Outcome as O
from comity._contracts.official_documents.write_offs import movement_documents, totals
from tests.support.contracts import corridor as c
from tests.support.contracts import documents as s
from tests.support.contracts.documents import T


@pytest.fixture
def ledger():
    return s.border().require(phytosanitary="10", producer="02")


def custody(ledger, mrn):
    return ledger.movement(mrn).custody.authority


def try_to_cross(ledger, mrn):
    """Have both gates read the truck, and return whether the partner has custody now."""
    if ledger.movement(mrn).offer is None:
        ledger.offer(mrn)
    ledger.accept(mrn)
    return custody(ledger, mrn) == s.CN


def alerted(ledger, contract, record):
    return {task.by for task in ledger.work(contract, record).tasks if task.urgent and task.event == "acknowledge"}


def test_three_trucks_share_a_certificate_and_a_fourth_finds_it_exhausted(ledger):
    name = ledger.certificate()
    ucr, second = ledger.released(1), ledger.released(2)
    for number, left in ((1, 50), (2, 25), (3, 0)):
        ledger.started(number, [ucr])
        assert ledger.document(name).remaining == left * T
    assert ledger.needs(ucr)["complete"]
    assert ledger.start(ledger.load(4, [second], 0.1)) is O.MOVEMENT_DOCUMENT_EXHAUSTED
    for mrn in map(c.make_mrn, (1, 2, 3)):
        ledger.hand_over(mrn)
        ledger.unload(mrn)
    record = ledger.document(name)
    assert (record.status(), record.used, record.under_way, len(record.finished)) == ("exhausted", 75 * T, (), 3)


def test_a_truck_writes_off_the_net_share_of_what_it_weighs(ledger):
    name = ledger.certificate()
    ledger.started(1, [ledger.released(tonnes=80, goods=[s.item(s.WHEAT, 60), s.item("730890", 16)])], 20)
    assert ledger.document(name).used == 15 * T


def test_the_last_truck_may_weigh_slightly_more_than_is_left(ledger):
    name = ledger.certificate()
    ucr = ledger.released()
    for number in (1, 2, 3):
        ledger.hand_over(ledger.started(number, [ucr], 25.1))
    assert ledger.document(name).used == 75_300_000


def test_two_declarations_on_one_truck_cannot_both_take_the_same_tonnes(ledger):
    ledger.certificate(tonnes=15)
    ucrs = [ledger.released(number, 10) for number in (1, 2)]
    assert ledger.start(ledger.load(1, ucrs, 20)) is O.MOVEMENT_DOCUMENT_EXHAUSTED


def test_a_truck_does_not_start_before_the_partner_has_recognised(ledger):
    name = ledger.certificate(recognised=False)
    mrn = ledger.load(1, [ledger.released()])
    assert ledger.start(mrn) is O.MOVEMENT_DOCUMENT_NOT_IN_FORCE
    ledger.must("document.recognise", s.PARTNER, name)
    assert ledger.start(mrn) is O.ACCEPTED


def test_a_suspended_plant_alerts_both_sides_and_blocks_the_handover_until_resumed(ledger, escort):
    plant = ledger.issue("producer", "P1", s.VETS)
    mrn = ledger.started(1, [ledger.released(goods=[s.item(s.BEEF, 75, "P1")])])
    assert alerted(ledger, "escort", ledger.movement(mrn)) == set()
    ledger.must("document.suspend_recognition", s.PARTNER, plant, s.WHY)
    assert alerted(ledger, "escort", ledger.movement(mrn)) == {s.KZ, s.CN}
    ledger.must("document.acknowledge", s.PARTNER, plant)
    assert (
        alerted(ledger, "escort", ledger.movement(mrn)) == alerted(ledger, "document", ledger.document(plant)) == {s.KZ}
    )
    assert not try_to_cross(ledger, mrn)
    assert (plant in str(ledger.movement(mrn).timeline.findings)) == (escort == 4)
    ledger.must("document.resume_recognition", s.PARTNER, plant, s.WHY)
    assert alerted(ledger, "escort", ledger.movement(mrn)) == set()
    for finding in ledger.open_findings(mrn):
        ledger.answer_finding(mrn, finding)
    assert try_to_cross(ledger, mrn)


def test_officers_cannot_answer_a_withdrawn_certificate_away(ledger):
    name = ledger.certificate()
    mrn = ledger.started(1, [ledger.released()])
    ledger.must("document.withdraw", s.PLANTS, name, s.WHY)
    assert not try_to_cross(ledger, mrn)
    for finding in ledger.open_findings(mrn):
        ledger.answer_finding(mrn, finding)
    assert not try_to_cross(ledger, mrn)
    for officer in (s.OFFICER, s.PARTNER):
        ledger.send("escort.resolve", officer, mrn, {"decision": "handed_over", **s.WHY})
    assert custody(ledger, mrn) == s.KZ


def test_a_certificate_that_expires_on_the_road_blocks_the_handover(ledger):
    name = ledger.certificate()
    ledger.now_ms = ledger.document(name).valid_until_ms - 60_000
    mrn = ledger.started(1, [ledger.released()])
    ledger.pass_time(60)
    assert alerted(ledger, "escort", ledger.movement(mrn)) == {s.KZ, s.CN}
    assert not try_to_cross(ledger, mrn)


def test_a_replacement_takes_over_what_was_written_off(ledger):
    old = ledger.certificate()
    ucr = ledger.released()
    first, second = ledger.started(1, [ucr]), ledger.started(2, [ucr])
    ledger.hand_over(first)
    new = ledger.certificate("1A", replaces=old, recognised=False)
    assert ledger.work("document", ledger.document(new)).urgent
    assert ledger.try_issue("phytosanitary", "1B", ucr=ucr, mass_g=T, replaces=old) is O.DOCUMENT_NOT_REPLACEABLE
    ledger.must("document.recognise", s.PARTNER, new)
    ledger.hand_over(second)
    assert (ledger.document(old).status(), ledger.document(new).remaining) == ("replaced", 25 * T)


def test_another_certificate_makes_good_a_withdrawn_one(ledger):
    old = ledger.certificate()
    ucr = ledger.released()
    mrn = ledger.started(1, [ucr])
    ledger.must("document.withdraw", s.PLANTS, old, s.WHY)
    new = ledger.certificate("2", ucr=ucr)
    ledger.hand_over(mrn)
    assert (ledger.document(old).used, ledger.document(old).under_way, ledger.document(new).used) == (0, (), 25 * T)


def test_goods_that_stay_at_home_are_given_back(ledger):
    name = ledger.certificate()
    mrn = ledger.started(1, [ledger.released()])
    ledger.must("escort.turn_back", s.OFFICER, mrn, s.WHY)
    assert (ledger.document(name).used, movement_documents(ledger.working, mrn)) == (0, ())


def test_goods_that_are_sent_back_are_given_back_but_the_trip_is_spent():
    ledger = s.border()
    name, permit = ledger.certificate(), ledger.issue("road_permit", "A1", s.ROADS, holders=[s.CARRIER], trips=5)
    mrn = ledger.started(1, [ledger.released()])
    ledger.hand_over(mrn)
    ledger.must("escort.send_back", s.PARTNER, mrn, s.WHY)
    ledger.must("escort.take_back", s.OFFICER, mrn, ledger.reading(mrn))
    assert (ledger.document(name).used, ledger.document(permit).used, ledger.document(permit).under_way) == (0, 1, ())


def test_a_crossing_on_paper_is_written_off_when_both_sides_record_it(ledger):
    name = ledger.certificate()
    mrn = ledger.load(1, [ledger.released()])
    ruling = {"result": "delivered", "happened_ms": ledger.now_ms, **s.WHY}
    for officer in (s.OFFICER, s.PARTNER):
        ledger.must("escort.rule", officer, mrn, ruling)
    assert (ledger.document(name).used, ledger.document(name).under_way) == (25 * T, ())


def rule_delivered(ledger, mrn, **terms):
    ruling = {"result": "delivered", "happened_ms": ledger.now_ms, **terms, **s.WHY}
    for officer in (s.OFFICER, s.PARTNER):
        ledger.must("escort.rule", officer, mrn, ruling)
    return bool(ledger.movement(mrn).timeline.breaches)


@pytest.mark.parametrize("in_breach", [False, True])
def test_all_that_is_found_to_have_crossed_is_written_off(ledger, in_breach):
    name = ledger.certificate()
    mrn = ledger.started(1, [ledger.released()], 10)
    if in_breach:
        ledger.must("document.suspend", s.PLANTS, name, s.WHY)
    else:
        ledger.hand_over(mrn)
    assert rule_delivered(ledger, mrn, goods_g=70 * T) == in_breach
    assert ledger.document(name).used == 70 * T


@pytest.mark.parametrize(("before", "after"), [("suspend", "resume"), (None, "withdraw"), (None, None)])
def test_a_ruling_judges_a_document_as_of_the_crossing(ledger, before, after):
    name = ledger.certificate()
    ledger.now_ms = ledger.document(name).valid_until_ms - 3_600_000
    mrn = ledger.load(1, [ledger.released()])
    if before:
        ledger.must(f"document.{before}", s.PLANTS, name, s.WHY)
    crossed_ms = ledger.now_ms
    ledger.pass_time(600)
    if after:
        ledger.must(f"document.{after}", s.PLANTS, name, s.WHY)
    ledger.pass_time(7_200)
    assert rule_delivered(ledger, mrn, handed_over_ms=crossed_ms) == bool(before)
    assert ledger.document(name).used == 25 * T


def test_an_inspection_that_found_something_or_saw_another_load_satisfies_no_requirement():
    ledger = s.border().require(inspection="all")
    ucr = ledger.released()
    failed, changed = ledger.started(1, [ucr]), ledger.started(2, [ucr])
    ledger.issue("inspection", "1", s.OFFICER, mrn=failed, inspection={**s.SCAN, "result": "differs"})
    ledger.issue("inspection", "2", s.OFFICER, mrn=changed, inspection=s.SCAN)
    ledger.must("escort.amend", s.OFFICER, changed, {"seals": [{"id": "NEW", "class": "H"}], **s.WHY})
    assert not try_to_cross(ledger, failed)
    assert not try_to_cross(ledger, changed)


def test_a_road_permit_cannot_be_used_twice():
    ledger = s.border().require(road_permit="all")
    ucr = ledger.released()
    first, second = ledger.load(1, [ucr]), ledger.load(2, [ucr])
    assert ledger.start(first) is O.MOVEMENT_DOCUMENT_MISSING
    permit = ledger.issue("road_permit", "A1", s.ROADS, holders=[s.CARRIER], trips=1)
    assert (ledger.start(first), ledger.start(second)) == (O.ACCEPTED, O.MOVEMENT_DOCUMENT_EXHAUSTED)
    ledger.hand_over(first)
    ledger.unload(first)
    assert ledger.start(second) is O.MOVEMENT_DOCUMENT_EXHAUSTED
    ledger.issue("road_permit", "A2", s.ROADS, holders=[s.CARRIER], trips=2)
    assert (ledger.start(second), ledger.document(permit).used) == (O.ACCEPTED, 1)


def test_a_quota_of_the_importing_side_is_written_off_by_the_tonne():
    ledger = s.border().require(quota="1001")
    quota = ledger.issue("quota", "Q1", s.CN_PLANTS, holders=[s.DECLARANT], mass_g=100 * T)
    ledger.started(1, [ledger.released(documents=[{"kind": "01999", "number": "Q1", "certificate": "permit"}])])
    assert ledger.document(quota).remaining == 75 * T


def test_a_document_that_is_not_required_is_written_off_and_stays_so():
    ledger = s.border()
    name = ledger.certificate()
    mrn = ledger.started(1, [ledger.released()])
    ledger.must("document.suspend", s.PLANTS, name, s.WHY)
    ledger.hand_over(mrn)
    assert ledger.document(name).used == 25 * T


@pytest.mark.parametrize("escort_version", [4])  # since version 5 the result that differs holds the truck
def test_the_partner_waives_only_a_clean_inspection_of_that_truck(escort_version):
    ledger = s.border(escort_version).require(inspection="all")
    mrn = ledger.started(1, [ledger.released()])
    found = {**s.SCAN, "result": "differs", "findings": [{"code": "concealment"}]}
    bad = ledger.issue("inspection", "1", s.OFFICER, mrn=mrn, inspection=found, recognised=False)
    clean = ledger.issue("inspection", "2", s.OFFICER, mrn=mrn, inspection=s.SCAN, recognised=False)
    for name, payload, outcome in (
        (bad, {}, O.INSPECTION_NOT_WAIVABLE),
        (clean, {"mrn": c.make_mrn(2)}, O.INSPECTION_NOT_WAIVABLE),
        (clean, {"method": "physical"}, O.INSPECTION_NOT_WAIVABLE),
        (clean, {}, O.ACCEPTED),
        (clean, {}, O.INSPECTION_NOT_WAIVABLE),
    ):
        assert ledger.send("document.waive", s.PARTNER, name, {"mrn": mrn, "method": "scan", **payload}) is outcome
    assert ledger.work("document", ledger.document(bad)).tasks
    ledger.hand_over(mrn)
    assert not ledger.work("document", ledger.document(bad)).tasks
    assert [use.document for use in movement_documents(ledger.working, mrn)] == [clean]


@pytest.mark.parametrize("seed", range(6))
def test_no_order_of_events_uses_a_tonne_twice(seed):
    """Whatever happens, a certificate's total is the sum of its trucks, and what crossed was covered."""
    rng, ledger = random.Random(seed), s.border().require(phytosanitary="10")
    names = [ledger.certificate(str(number), tonnes=60) for number in (1, 2)]
    ucrs = [ledger.released(number, 120, cites=["1", "2"]) for number in (1, 2, 3)]
    trucks = []
    for step in range(1, 50):
        action, at = (
            rng.choice(["start", "start", "cross", "cross", "turn back", "suspend", "resume", "replace"]),
            rng.randrange(2),
        )
        if (
            action == "start"
            and ledger.start(mrn := ledger.load(step, [rng.choice(ucrs)], rng.randint(5, 20))).accepted
        ):
            trucks.append(mrn)
        elif action == "cross" and trucks and ledger.movement(mrn := rng.choice(trucks)).state == "started":
            try_to_cross(ledger, mrn)
        elif action == "turn back" and trucks:
            ledger.send("escort.turn_back", s.OFFICER, rng.choice(trucks), s.WHY)
        elif action in ("suspend", "resume"):
            ledger.send(f"document.{action}", s.PLANTS, names[at], s.WHY)
        elif action == "replace":
            names[at] = ledger.certificate(f"R{step}", tonnes=60, replaces=names[at])
        uses = {mrn: totals(ledger.working, movement_documents(ledger.working, mrn)) for mrn in trucks}
        written_off = sum(uses.values(), Counter())
        assert all(written_off[name] == ledger.document(name).used <= 60.3 * T for name in names)
        for mrn in trucks:
            if custody(ledger, mrn) == s.CN:
                assert uses[mrn].total() == ledger.movement(mrn).loaded_mass_g
    assert any(custody(ledger, mrn) == s.CN for mrn in trucks)
