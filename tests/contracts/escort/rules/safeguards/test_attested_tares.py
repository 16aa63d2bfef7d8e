"""Whichever statement changes the equipment or its tare, the tare is compared with the register."""

import pytest

from comity._contracts.escort.additions import ContainerTare
from comity._contracts.escort.dismissals import ATTESTED_TARE
from comity._contracts.escort.rules.attested_tares import containers_in_tare_g, is_tare_attested, judge_tare
from comity._contracts.escort.rules.findings import STATED_TARE
from tests.contracts.escort.rules.drafts_support import (
    ATTESTED_TRUCK,
    YARD,
    draft_of,
    with_plan,
)
from tests.contracts.verdict.records_support import UCR, finding, movement
from tests.support.harnesses.memory_post import GATE, KZ, T, box, grams

DIFFERS = (ATTESTED_TARE, "")
AMENDED = (STATED_TARE, "confirmed")
DRY_BOX = ContainerTare(box(1), "22G1", 2 * T, "stated")


def truck(tonnes=15, at="started", vehicle=ATTESTED_TRUCK, boxes=(), extension=None, **changes):
    extension = {"tare_g": tonnes and grams(tonnes), **(extension or {})}
    changes |= {"finding_count": len(changes.get("findings", ())), "container_tares": boxes, "tare_basis": ""}
    record = movement(at, vehicle=vehicle, extension=extension, **changes)
    return with_plan(record, containers=tuple(each.container for each in boxes))


def judged(before, now=None, event="amend", who=KZ, **payload):
    draft = draft_of(before, event, who, now=now, **payload)
    judge_tare(draft)
    return draft


def findings(*arguments, **options):
    return [(each.subject, each.verdict) for each in judged(*arguments, **options).timeline.findings]


def test_only_an_empty_trucks_containers_count_apart_from_its_tare():
    assert containers_in_tare_g(draft_of(truck(boxes=(DRY_BOX,)))) == (2 * T, 2 * T)
    assert containers_in_tare_g(draft_of(truck(boxes=(DRY_BOX,), extension={"empty": True}))) == (0, 0)


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ({}, True),
        ({"tonnes": 16}, False),
        ({"tonnes": 17, "boxes": (DRY_BOX,), "extension": {"containers_g": 4 * T}}, True),
        ({"tonnes": 19, "boxes": (DRY_BOX._replace(tare_g=4 * T),)}, False),
        ({"boxes": (DRY_BOX,), "extension": {"empty": True, "containers_g": 2 * T}}, True),
        ({"boxes": (DRY_BOX,), "extension": {"empty": True, "containers_g": 4 * T}}, False),
    ],
)
def test_a_tare_is_attested_only_if_the_register_and_usual_containers_explain_it(changes, expected):
    assert is_tare_attested(draft_of(truck(**changes))) is expected


def test_the_start_and_another_vehicle_each_cause_a_comparison():
    assert findings(truck(16, "loaded"), truck(16), "start") == [DIFFERS]
    assert findings(truck(16, vehicle="KZ/OTHER"), truck(16)) == [DIFFERS]
    assert findings(truck(16, "loaded"), truck(16, milestone="refused"), "refuse_start") == []


def test_before_the_start_an_unchanged_tare_is_compared_when_it_is_stated_again():
    assert findings(truck(16, "planned"), tare_g=16 * T) == [DIFFERS]
    assert findings(truck(16, "planned")) == []
    assert findings(truck(16), tare_g=16 * T) == []


def test_an_officers_new_tare_is_on_record_unless_it_is_that_of_another_attested_vehicle():
    assert findings(truck(16), truck(15)) == [AMENDED]
    assert findings(truck(16, vehicle="KZ/OTHER"), truck(15)) == []
    assert findings(truck(None), truck(15)) == [AMENDED]
    assert findings(truck(16, "planned"), truck(15, "planned")) == [AMENDED]
    assert findings(truck(16), truck(15), "read") == [AMENDED]


def test_a_first_a_weighed_or_a_ruled_tare_is_no_amendment():
    assert findings(truck(None, "planned"), truck(15, "planned")) == []
    assert findings(truck(16, "planned"), truck(15, "planned"), "read") == []
    assert findings(truck(15), truck(16), "rule") == []
    assert findings(truck(15), truck(16), "read", GATE) == [DIFFERS]


def test_a_tare_answers_no_finding_about_something_else():
    unrelated = (finding("seal_broken", "", subject="X"),)
    assert findings(truck(16), truck(15, findings=unrelated)) == [("X", ""), AMENDED]


@pytest.mark.parametrize(("who", "verdict"), [(GATE, "misread"), (YARD, "")])
def test_a_yards_weighing_does_not_overrule_that_of_customs(who, verdict):
    found = (finding("tare", "", subject=ATTESTED_TARE, seen=16 * T),)
    assert findings(truck(16, "planned"), truck(15, "planned", findings=found), "read", who) == [
        (ATTESTED_TARE, verdict)
    ]


@pytest.mark.parametrize(
    ("earlier", "is_found_again"),
    [
        (finding("tare", "", subject=ATTESTED_TARE, seen=16 * T), False),
        (finding("tare", "", subject=ATTESTED_TARE, seen=17 * T), True),
        (finding("tare", "misread", subject=ATTESTED_TARE, seen=16 * T), True),
        (finding("tare", subject=ATTESTED_TARE, seen=16 * T), False),
        (finding("excess", subject=UCR, seen=16 * T), True),
        (finding("tare", seen=16 * T), True),
    ],
)
def test_a_tare_is_found_again_unless_that_very_tare_is_open_or_accepted(earlier, is_found_again):
    assert len(findings(truck(16, "planned", findings=(earlier,)), tare_g=16 * T)) == 1 + is_found_again


def test_the_basis_is_set_at_the_start_and_follows_a_later_tare():
    assert judged(truck(at="planned"), event="plan").additions.tare_basis == ""
    assert judged(truck(at="loaded"), truck(), "start").additions.tare_basis == "attested"
    assert judged(truck(), truck(16)).additions.tare_basis == "unattested"


@pytest.mark.parametrize(
    ("empty", "boxes", "expected_g"), [(True, (DRY_BOX,), 2 * T), (True, (), 0), (False, (DRY_BOX,), 0)]
)
def test_known_containers_settle_what_an_empty_truck_may_weigh(empty, boxes, expected_g):
    planned = truck(at="planned", boxes=boxes, extension={"empty": empty})
    assert judged(planned, event="plan").extension.containers_g == expected_g
