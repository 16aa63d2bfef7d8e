"""Who may report on a movement, and what every version keeps of a plan, a gate and a position."""

from dataclasses import replace

import pytest

from comity._contracts.escort.base import positions, records, sides
from comity._contracts.kernel.outcome import Outcome
from tests.contracts.escort.rules.drafts_support import SIGNED_MS, context_of, with_plan
from tests.contracts.verdict.records_support import BEFORE, NOW, UCR, movement
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import DAY, GATE, KZ

DEVICE = "kz/device"
POST = (46_660_000, 82_750_000)
KNOWN = (NOW, 1, 1, 0)


def report(record, **payload):
    ctx = context_of(record, **payload)
    ctx.issuer = replace(ctx.issuer, id=DEVICE)
    return ctx


def fix(at_ms=SIGNED_MS, place=POST):
    return {"at_ms": at_ms, "latitude_udeg": place[0], "longitude_udeg": place[1]}


def test_a_third_authority_is_no_side_of_a_movement():
    assert sides.either(context_of(movement()))
    assert not sides.either(context_of(with_plan(movement(), departure="uz-customs")))


@pytest.mark.parametrize(
    ("device", "state", "may"), [(DEVICE, "intact", True), (DEVICE, "removed", False), (None, "intact", False)]
)
def test_only_the_device_of_a_seal_in_force_reports_for_it(device, state, may):
    seal = replace(movement().seals[0], device=device, state=state)
    assert sides.its_seal(report(movement(seals=(seal,)))) is may


@pytest.mark.parametrize(
    ("changes", "may"), [({}, False), ({"truck": DEVICE}, True), ({"former_trucks": ((DEVICE, NOW),)}, True)]
)
def test_only_a_truck_that_has_carried_the_goods_reports_positions(changes, may):
    assert sides.its_truck_now_or_before(report(movement(**changes))) is may


@pytest.mark.parametrize(
    ("changes", "ended_ms"),
    [
        ({"state": "started"}, None),
        ({"state": "sent_back"}, None),
        ({"journey_ended_ms": None, "since_ms": NOW}, NOW),
        ({"truck": "kz/third", "former_trucks": ((DEVICE, BEFORE), ("kz/second", NOW))}, BEFORE),
    ],
)
def test_a_trucks_part_ends_with_the_journey_or_when_it_is_replaced(changes, ended_ms):
    assert positions.truck_part_ended_ms(replace(movement(truck=DEVICE), **changes), DEVICE) == ended_ms


def test_reports_have_time_limits_only_after_the_journey():
    def refusals(record):
        ctx = report(record, batch={"until_ms": NOW})
        return positions.report_is_of_its_journey(ctx), positions.report_is_not_too_late(ctx)

    assert refusals(movement("started", truck=DEVICE)) == (None, None)
    long_ended = movement(truck=DEVICE, journey_ended_ms=NOW - 100 * DAY * 1000)
    assert refusals(long_ended) == (Outcome.REPORT_AFTER_JOURNEY, Outcome.REPORT_TOO_LATE)


@pytest.mark.parametrize(
    ("reported", "position"),
    [(fix(), (SIGNED_MS, *POST, 0)), (fix(BEFORE), KNOWN), (fix(NOW + DAY * 1000), KNOWN), (fix(place=(0, 0)), KNOWN)],
)
def test_the_position_is_the_newest_credible_fix(reported, position):
    ctx = report(movement("started", truck=DEVICE, position=KNOWN), fix=reported)
    assert positions.newest_position(ctx) == position
    assert positions.record_position(ctx).position == position


@pytest.mark.parametrize(("place", "is_far"), [(POST, False), ((1, 1), True)])
def test_a_fix_at_the_border_is_near_a_post(place, is_far):
    record = with_plan(movement("started"), exit_post="KZ/BAKHTY@46660000,82750000", entry_post="CNBKT")
    assert positions.is_implausible_fix(report(record, fix=fix(place=place)), at_post=True) is is_far


def test_a_plan_keeps_its_guarantee():
    plan = c.plan(declarations=[UCR], guarantee={"reference": "G", "amount": 1, "currency": "KZT"})
    assert records.new_record(context_of(None, "plan", **plan)).extension.guarantee == ("G", 1, "KZT")


def test_clearing_one_field_of_the_extension_keeps_the_others():
    assert records.amend_extension(movement(extension={"priority": "perishable"}), late_s=0).priority == "perishable"


@pytest.mark.parametrize(
    ("who", "gates", "change"), [(GATE, (), {"gates": (GATE,)}), (GATE, (GATE,), {}), (KZ, (), {})]
)
def test_only_a_terminal_is_recorded_as_a_gate_and_only_once(who, gates, change):
    assert records.gate_change(context_of(movement(extension={"gates": gates}), who=who)) == change
