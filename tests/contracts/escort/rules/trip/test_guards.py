"""Who may send an event, and what a plan, an amendment or a report may name."""

from dataclasses import replace

import pytest

from comity._contracts.escort import versions
from comity._contracts.escort.base.guards import may_act_on_route
from comity._contracts.escort.rules import endings, guards
from comity._contracts.escort.timeline import Undo
from comity._contracts.kernel.corridor import Corridor
from comity._contracts.kernel.outcome import Outcome
from tests.contracts.escort.rules.drafts_support import SECOND_UCR, context_of, with_plan
from tests.contracts.verdict.records_support import (
    ABROAD,
    HOME,
    NOW,
    OTHER_STATEMENT,
    OTHER_UCR,
    STATEMENT,
    UCR,
    movement,
    step,
)
from tests.support.contracts import corridor as c
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.memory_post import (
    CN,
    DAY,
    FAR,
    GATE,
    HOUR,
    KZ,
    KZ_SYSTEM,
    SILK,
    STEPPE,
    T1,
    T2,
    WHY,
    T,
    bolt,
)

NOT_ALLOWED = Outcome.MOVEMENT_TRANSITION_NOT_ALLOWED
UNLOADED = {"phase": "ended", "milestone": "unloaded"}
RULES = getattr(versions, f"VERSION_{NEWEST_ESCORT}")


def judged(guard, record, who=KZ, **payload):
    return guard(context_of(record, "amend", who, **payload))


@pytest.mark.parametrize(
    ("at", "stopped_by", "who", "may"),
    [
        ("started", CN, KZ, True),
        ("at_border", CN, CN, True),
        ("started", CN, CN, False),
        ("at_border", KZ, CN, False),
        ("at_border", "deadline", CN, False),
    ],
)
def test_without_custody_a_side_lifts_only_its_own_stop_at_the_border(at, stopped_by, who, may):
    assert judged(guards.custody_or_holds_it, movement(at, by=stopped_by), who) is may


@pytest.mark.parametrize(
    "plan", [{"declarations": []}, {"declarations": [], "empty": True}, {"declarations": [UCR], "partner": ABROAD}]
)
def test_a_plan_has_goods_or_is_empty_and_names_the_partner(plan):
    assert judged(guards.plan_is_loaded_or_empty, None, **plan) is Outcome.GOODS_OR_EMPTY


@pytest.mark.parametrize(
    ("ucr", "sides", "outcome"),
    [
        (UCR, {}, None),
        (OTHER_UCR, {}, Outcome.MOVEMENT_DECLARATION_UNKNOWN),
        (UCR, {"departure": "uz-sc"}, Outcome.DECLARATION_HOME_DIFFERS),
        (UCR, {"destination": "uz-sc"}, Outcome.DECLARATION_PARTNER_DIFFERS),
    ],
)
def test_a_declaration_goes_the_way_of_its_movement(ucr, sides, outcome):
    assert judged(guards.declarations_fit, with_plan(movement("started"), **sides), declarations=[ucr]) is outcome


@pytest.mark.parametrize(
    "terms",
    [
        {"declarations": [UCR, SECOND_UCR]},
        {"taken_off": [SECOND_UCR]},
        {"shares": [{"ucr": SECOND_UCR}]},
        {"by_declaration": [{"ucr": SECOND_UCR}]},
    ],
)
def test_after_the_handover_only_declarations_aboard_are_named(terms):
    assert judged(guards.declarations_fit, movement("handed_over"), **terms) is Outcome.DECLARATION_NOT_ON_MOVEMENT


def test_the_limit_on_exchanged_declarations_does_not_keep_goods_aboard():
    parted = tuple((c.make_ucr(100 + number), 1, "taken off", NOW, T) for number in range(guards.MAX_PARTED + 1))
    record = movement("started", extension={"parted": parted})
    assert judged(guards.declarations_fit, record, taken_off=[UCR]) is None
    assert judged(guards.declarations_fit, record, declarations=[SECOND_UCR]) is Outcome.MOVEMENT_LIMIT_REACHED


def test_a_terminal_becomes_liable_only_by_amendment_and_is_never_the_truck():
    guard = guards.parties_are_known(RULES)
    assert judged(guard, movement("started"), carrier=GATE) is None
    assert judged(guard, movement("started"), truck=GATE) is Outcome.TRUCK_UNKNOWN
    assert judged(guard, None, truck=T1, carrier=GATE, receiver=SILK) is Outcome.CARRIER_UNKNOWN


def test_a_plan_for_goods_names_a_receiver():
    assert judged(guards.parties_are_known(RULES), None, manned=True, carrier=STEPPE) is Outcome.RECEIVER_UNKNOWN


@pytest.mark.parametrize(
    ("terms", "outcome"),
    [
        ({"entry_post": "CNBKT"}, None),
        ({"exit_post": "CNBKT"}, Outcome.POST_NOT_ALLOWED),
        ({"entry_post": "CNSHA"}, Outcome.POST_NOT_ALLOWED),
        ({"entry_post": "CNBKT", "partner": "uz-sc"}, Outcome.POST_NOT_ALLOWED),
        ({"empty": False}, Outcome.LEG_LIMIT_MISSING),
        ({"limit_to_border_s": 3 * DAY}, None),
        ({"limit_to_border_s": 3 * DAY + 1}, Outcome.LEG_LIMIT_TOO_LONG),
    ],
)
def test_a_route_has_agreed_posts_and_time_limits(terms, outcome):
    plan = {"declarations": [], "empty": True, "partner": ABROAD, **terms}
    assert judged(guards.route_is_allowed(RULES), None, **plan) is outcome


@pytest.mark.parametrize(
    ("device", "outcome"),
    [("kz/eseal/e-1", None), ("kz/eseal/none", Outcome.SEAL_DEVICE_UNKNOWN), (T1, Outcome.SEAL_DEVICE_UNKNOWN)],
)
def test_the_device_of_a_seal_is_an_enrolled_electronic_seal(device, outcome):
    assert judged(guards.new_seals_fit(RULES), movement("loaded"), seals=[{**bolt("E"), "device": device}]) is outcome


@pytest.mark.parametrize(
    ("rules", "limit"), [(versions.VERSION_10, guards.MAX_SEALS), (RULES, guards.MAX_SHARED_SEALS)]
)
def test_the_limit_on_seals_counts_those_on_record(rules, limit):
    new = [bolt(f"S{number}") for number in range(limit)]
    assert judged(guards.new_seals_fit(rules), movement("loaded"), seals=new) is None
    assert judged(guards.new_seals_fit(rules), movement("started"), seals=new) is Outcome.SEAL_LIMIT_REACHED


def test_a_load_without_a_manifest_has_no_lines():
    assert judged(guards.lines_exist, movement(), by_line=[{"line": 1}]) is Outcome.MANIFEST_LINE_UNKNOWN


@pytest.mark.parametrize(
    ("changes", "who", "outcome"),
    [(UNLOADED, CN, None), ({}, CN, NOT_ALLOWED), (UNLOADED, KZ, NOT_ALLOWED), (UNLOADED, FAR, NOT_ALLOWED)],
)
def test_only_customs_that_has_unloaded_reports_differences_and_recovery(changes, who, outcome):
    record = movement("handed_over", **changes)
    assert judged(guards.goods_were_unloaded, record, who, by_declaration=[{"ucr": UCR}]) is outcome
    assert judged(guards.recovery_can_begin, record, who, kind="recovery") is outcome


@pytest.mark.parametrize(
    ("since", "outcome"),
    [(step("held"), Outcome.DECISION_BEFORE_STOP), (step("held", void=NOW), None), (step("amended"), None)],
)
def test_a_delayed_decision_is_overtaken_only_by_a_stop_that_stands(since, outcome):
    assert judged(guards.decision_follows_the_stop, movement("started", [since]), age_s=HOUR) is outcome


def test_a_truck_cannot_report_a_customs_hold():
    assert (
        judged(guards.reporter_may_know, movement("started"), T1, code="customs_hold")
        is Outcome.INCIDENT_REPORTER_NOT_ALLOWED
    )


def test_only_the_last_decision_is_undone():
    record = movement("started", undo=Undo(STATEMENT, HOME, "sealed", (), (), None))
    assert judged(guards.decision_can_be_undone, record, statement=STATEMENT) is None
    assert judged(guards.decision_can_be_undone, record, statement=OTHER_STATEMENT) is Outcome.DECISION_STANDS


def test_a_truck_reports_no_position_from_after_its_part_of_the_journey():
    for record in (movement(truck=T1), movement("started", truck=T2, former_trucks=((T1, NOW - HOUR * 1000),))):
        assert judged(guards.report_is_timely, record, T1, fix={"at_ms": NOW}) is Outcome.REPORT_AFTER_JOURNEY


@pytest.mark.parametrize(("who", "outcome"), [(KZ, None), (CN, NOT_ALLOWED), (KZ_SYSTEM, NOT_ALLOWED)])
def test_only_an_officer_of_the_departure_side_turns_a_truck_back(who, outcome):
    assert judged(endings.ending_is_allowed, movement("started"), who, result="returned", **WHY) is outcome


@pytest.mark.parametrize(("who", "may"), [(KZ, True), (GATE, False)])
def test_only_customs_acts_away_from_its_post(who, may):
    assert may_act_on_route(context_of(movement(), who=who, bound_to="KZALA").issuer, movement()) is may


@pytest.mark.parametrize(
    ("terms", "outcome"), [({"limit_s": HOUR}, None), ({"entry_post": "CNBKT"}, Outcome.POST_NOT_ALLOWED)]
)
def test_a_truck_may_go_on_by_a_post_that_the_corridor_has_lost_but_not_choose_one(terms, outcome):
    ctx = context_of(movement("started"), "amend", **terms)
    ctx.parameters = replace(ctx.parameters, corridor=Corridor((), (), ()))
    assert guards.route_is_allowed(RULES)(ctx) is outcome
