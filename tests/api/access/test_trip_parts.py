"""Reading a trip follows from a part in it, and not from having written about it."""

import pytest

from comity._contracts.escort.lane_steps import WEIGH_OUT_WITHIN_MS
from tests.support.access import outsiders
from tests.support.access.yards import (
    ESCORT_VERSIONS,
    LOADING_YARD,
    REMOTE_YARD,
    RIVAL_YARD,
    UNLOADING_YARD,
    enrol,
    gateway_with_yards,
    sees,
    send,
    submit,
)
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import (
    CN_SYSTEM,
    GATE,
    KZ,
    KZ_REGISTRAR,
    KZ_SYSTEM,
    STEPPE,
    T1,
    T2,
    WHY,
    T,
    bolt,
    intact,
)

SEAL = "HS0000777"


@pytest.fixture(params=ESCORT_VERSIONS, ids=lambda version: f"escort {version}")
def gateway(request):
    with gateway_with_yards(request.param) as gateway:
        yield gateway


def trip(gateway, until, **options):
    post = gateway.border
    return post.trip(post.declare(30), until=until, seals=[bolt(SEAL)], **options)


@pytest.mark.parametrize(
    ("milestone", "yards"),
    [
        ("planned", {LOADING_YARD}),
        ("sealed", {LOADING_YARD}),
        ("started", set()),
        ("offered", set()),
        ("handed_over", {UNLOADING_YARD}),
        ("arrived", {UNLOADING_YARD}),
        ("discharged", {UNLOADING_YARD}),
    ],
)
def test_a_yard_sees_a_trip_while_that_awaits_its_steps(gateway, milestone, yards):
    mrn = trip(gateway, milestone)
    assert {yard for yard in (LOADING_YARD, REMOTE_YARD, UNLOADING_YARD) if sees(gateway, yard, mrn)} == yards


def test_a_yards_lane_finds_and_lists_the_trip_that_awaits_it(gateway):
    mrn = trip(gateway, "planned", vehicle="KZ/501ABC18")
    assert [each["subject"] for each in gateway.ask("lookup?vehicle=KZ/501ABC18", LOADING_YARD)["found"]] == [mrn]
    assert [each["mrn"] for each in gateway.ask("movements", LOADING_YARD)["movements"]] == [mrn]
    assert gateway.ask("lookup?vehicle=KZ/501ABC18", REMOTE_YARD)["found"] == []


def test_a_yard_sees_a_trip_whose_route_names_its_own_place(gateway):
    place = "KZ/ELEVATOR@46700000,82700000"
    yard = enrol(gateway.border, "kz/yard/elevator", "terminal", steps=["load"], post=place)
    post = gateway.border
    other = post.trip(post.declare(30), until="planned")
    named = trip(gateway, "planned", route=[place, *c.plan()["route"]])
    assert sees(gateway, yard, named)
    assert not sees(gateway, yard, other)


def test_every_statement_of_a_yard_about_a_hidden_trip_is_rejected_like_one_about_no_trip(gateway):
    mrn = trip(gateway, "discharged")
    gateway.border.now_ms += WEIGH_OUT_WITHIN_MS
    size = gateway.border.chain.size
    outcomes = {
        send(gateway, yard, kind.removeprefix("escort."), subject, **payload)
        for kind, _, payload in outsiders.attempts_of("terminal")
        for yard in (RIVAL_YARD, UNLOADING_YARD)
        for subject in (mrn, c.make_mrn(99))
    }
    assert outcomes == {"movement_unknown"}
    assert gateway.border.chain.size == size


def test_a_yard_has_none_of_customs_powers_over_a_trip_that_awaits_it(gateway):
    mrn = trip(gateway, "planned")
    size = gateway.border.chain.size
    own_events = ("load", "seal", "reach_border", "arrive", "read", "consent")
    attempts = [(kind.removeprefix("escort."), payload) for kind, _, payload in outsiders.attempts_of("terminal")]
    outcomes = {send(gateway, RIVAL_YARD, event, mrn, **each) for event, each in attempts if event not in own_events}
    assert outcomes == {"side_not_allowed"}
    assert gateway.border.chain.size == size


def test_a_forged_statement_does_not_tell_which_trips_a_yard_sees(gateway):
    post = gateway.border
    outcomes = set()
    for mrn in (trip(gateway, "planned"), post.trip(post.declare(30), until="started")):
        raw = gateway.sign("read", mrn, LOADING_YARD, note="seen").raw
        outcomes.add(submit(gateway, raw[:-40] + bytes([raw[-40] ^ 1]) + raw[-39:]))
    assert outcomes == {"signature_invalid"}


def test_a_yard_that_only_reported_loses_the_trip_but_still_gets_its_receipt(gateway):
    mrn = trip(gateway, "planned")
    report = gateway.sign("read", mrn, RIVAL_YARD, note="seen")
    assert submit(gateway, report.raw) == "accepted"
    gateway.border.on(mrn, "started")
    assert not sees(gateway, RIVAL_YARD, mrn)
    assert submit(gateway, report.raw) == "accepted"


def test_a_yard_corrects_its_weighing_and_keeps_the_trip(gateway):
    mrn = trip(gateway, "planned")
    assert send(gateway, LOADING_YARD, "read", mrn, tare_g=16 * T) == "accepted"
    assert send(gateway, LOADING_YARD, "read", mrn, tare_g=15 * T) == "accepted"
    gateway.border.on(mrn, "discharged")
    assert sees(gateway, LOADING_YARD, mrn)
    assert not sees(gateway, RIVAL_YARD, mrn)


def test_a_yard_that_sealed_a_truck_reports_its_broken_seal_after_the_start(gateway):
    mrn = trip(gateway, "loaded")
    assert send(gateway, LOADING_YARD, "seal", mrn, seals=[bolt(SEAL)], photo_sha256=c.PHOTO) == "accepted"
    gateway.border.do("start", KZ_SYSTEM, mrn)
    assert send(gateway, LOADING_YARD, "read", mrn, seals=[{"id": SEAL, "state": "broken"}]) == "accepted"


def test_a_yard_weighs_out_after_the_discharge(gateway):
    mrn = trip(gateway, "handed_over")
    assert send(gateway, UNLOADING_YARD, "arrive", mrn) == "accepted"
    gateway.border.do("unload", CN_SYSTEM, mrn, {"as_declared": True, "seals": intact(SEAL), "mass_g": 45 * T})
    assert sees(gateway, UNLOADING_YARD, mrn)
    passage = {"step": "weigh_out", "ticket": 1}
    assert send(gateway, UNLOADING_YARD, "read", mrn, tare_g=15 * T, passage=passage) == "accepted"


def test_an_exit_scale_finds_a_shortage_after_an_officer_has_unloaded_the_truck(gateway):
    mrn = trip(gateway, "discharged")
    weighing = {"mass_g": 45 * T, "tare_g": 20 * T, "passage": {"step": "weigh_out", "ticket": 1}}
    assert send(gateway, UNLOADING_YARD, "read", mrn, **weighing) == "accepted"
    assert gateway.border.open(mrn)


def test_a_yards_lane_still_finds_a_truck_whose_step_an_officer_has_signed(gateway):
    mrn = trip(gateway, "loaded")
    gateway.border.do("seal", KZ, mrn, {"seals": [bolt(SEAL)], "photo_sha256": c.PHOTO})
    gateway.border.do("start", KZ, mrn)
    assert sees(gateway, LOADING_YARD, mrn)
    gateway.border.do("reach_border", GATE, mrn)
    assert not sees(gateway, LOADING_YARD, mrn)


def test_a_terminal_without_steps_becomes_a_yard_once_its_side_requires_them(gateway):
    terminal = enrol(gateway.border, "kz/terminal/stepless", "terminal")
    mrn = trip(gateway, "started")
    assert sees(gateway, terminal, mrn)
    gateway.border.do("registry.require_steps", KZ_REGISTRAR, KZ_REGISTRAR, {"reason": "all are named"})
    assert not sees(gateway, terminal, mrn)
    assert send(gateway, terminal, "note", mrn, kind="remark") == "movement_unknown"


@pytest.mark.parametrize(("milestone", "keeps_it"), [("planned", False), ("loaded", True), ("started", True)])
def test_a_replaced_carrier_or_truck_keeps_a_trip_only_if_it_has_had_the_goods(gateway, milestone, keeps_it):
    post = gateway.border
    successor = enrol(post, "kz/carrier/new", "carrier")
    mrn = trip(gateway, milestone, truck=T1, manned=None)
    post.do("amend", KZ, mrn, {"carrier": successor, "truck": T2, **WHY})
    assert sees(gateway, STEPPE, mrn)  # it is liable until the other consents
    post.do("consent", successor, mrn)
    if milestone == "planned":
        post.on(mrn, "sealed")
    assert sees(gateway, STEPPE, mrn) is keeps_it
    assert sees(gateway, T1, mrn) is keeps_it
    assert sees(gateway, successor, mrn)
    assert sees(gateway, T2, mrn)
