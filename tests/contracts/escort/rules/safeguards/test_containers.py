"""When the mass of a container counts as tare."""

import pytest

from comity._contracts.escort.additions import ContainerTare
from comity._contracts.escort.rules import containers, readings
from comity._contracts.kernel.outcome import Outcome
from tests.contracts.escort.rules.drafts_support import (
    BOX,
    OTHER_BOX,
    after_rule,
    context_of,
    draft_of,
    empty_truck,
    open_kinds,
    passage,
    with_plan,
)
from tests.contracts.verdict.records_support import movement
from tests.support.harnesses.memory_post import FAR, T

TARE = ContainerTare(BOX, "22G1", 2 * T, "stated")
WEIGH_IN = passage("weigh_in")
EMPTY = {"extension": {"empty": True}}


def by_crane(**changes):
    return with_plan(movement("planned", by_crane=1, container_tares=(TARE,), **changes), containers=(BOX,))


@pytest.mark.parametrize(
    ("changes", "event", "payload", "tonnes"),
    [
        ({}, "load", {}, 17),
        ({}, "amend", {}, 15),
        ({}, "read", WEIGH_IN, 17),
        ({}, "read", {**WEIGH_IN, "containers": [BOX]}, 15),
        ({}, "read", passage("weigh_in", garbled=[BOX[:-1]]), 15),
        (EMPTY, "load", {}, 15),
        (EMPTY, "read", WEIGH_IN, 17),
        ({**EMPTY, "tare_has_containers": 1}, "load", {}, 17),
    ],
)
def test_a_container_that_was_not_on_the_scale_is_added_to_the_tare(changes, event, payload, tonnes):
    draft = after_rule(containers.count_absent_containers, by_crane(**changes), event, tare_g=15 * T, **payload)
    assert draft.payload["tare_g"] == tonnes * T


def test_a_container_that_has_travelled_needs_no_stated_tare():
    earlier = after_rule(containers.record_first_tares, by_crane())
    ctx = context_of(None, "plan", containers=[BOX], by_crane=True)
    assert containers.container_tares_fit(ctx) is Outcome.CONTAINER_TARES_DIFFER
    ctx.working = earlier.working
    assert containers.container_tares_fit(ctx) is None


@pytest.mark.parametrize(("source", "unusual"), [("stated", True), ("attested", False)])
def test_a_heavy_container_is_unusual_unless_attested(source, unusual):
    assert containers.is_unusual(TARE._replace(tare_g=5 * T, source=source), context_of(None).parameters) is unusual


@pytest.mark.parametrize(("boxes", "tonnes"), [((BOX,), 2), ((BOX, OTHER_BOX), 4)])
def test_the_scale_decides_what_empty_containers_weigh_only_if_a_tare_is_unknown(boxes, tonnes):
    record = with_plan(empty_truck("loaded", container_tares=(TARE,)), containers=boxes)
    assert after_rule(readings.compare, record, mass_g=19 * T).extension.containers_g == tonnes * T


def test_a_vehicle_without_containers_has_no_mass_of_them():
    assert containers.settled_containers_g(draft_of(empty_truck("loaded"))) is None


def test_an_offline_gate_could_not_have_fitted_the_containers_to_its_weighing():
    draft = draft_of(with_plan(empty_truck("at_border"), containers=(BOX,)), "accept", FAR, mass_g=17 * T)
    readings.compare(draft, weighs_containers=False)
    assert open_kinds(draft) == ["mass"]
