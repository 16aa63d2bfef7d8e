"""The register of vehicles, and the containers' own tares. Masses are in tonnes."""

import pytest

from comity._contracts.equipment.record import attested_entry
from comity._contracts.kernel.working_set import WorkingSet
from tests.support.contracts import corridor as c
from tests.support.contracts.customs import attest, colleague, in_order, remarks, second_answers, with_customs_lanes
from tests.support.contracts.freight import EMPTY
from tests.support.harnesses.memory_post import CN, FAR, GATE, KZ, KZ_SYSTEM, WHY, T, box, grams

pytestmark = pytest.mark.first_version(8)

TRUCK = {"vehicle": "KZ/778ABC18", "trailer": "KZ/12KLM16"}
BOXES = [box(1), box(500)]


@pytest.fixture
def p(p):
    return with_customs_lanes(p)


@pytest.fixture(autouse=True)
def register(p):
    attest(p, TRUCK["vehicle"], 8_000, tag="E2801170")
    attest(p, TRUCK["trailer"], 7_000)


def stated(tonnes, code="22G1"):
    return [{"container": each, "type": code, "tare_g": grams(tonnes)} for each in BOXES]


def weigh(p, mrn, tonnes, step="weigh_in", **seen):
    who = GATE if step == "weigh_in" else FAR
    p.do("read", who, mrn, {"tare_g": grams(tonnes), "passage": {"step": step, "ticket": 1}, **TRUCK, **seen})
    return p.open(mrn)


@pytest.mark.parametrize(("tonnes", "found"), [(14.499, ["tare"]), (14.5, []), (15.5, []), (15.501, ["tare"])])
def test_a_weigh_in_is_compared_with_the_attested_sum_and_never_with_the_last_trip(p, tonnes, found):
    earlier = p.trip(p.declare(), "offered", 45.5, 15.5, **TRUCK)
    assert p.view(earlier)["tare_basis"] == "attested"
    p.on(earlier, "discharged")
    mrn = p.trip(p.declare(), "planned", **TRUCK)
    assert (weigh(p, mrn, tonnes), p.view(mrn)["tare_g"]) == (found, grams(tonnes))
    assert bool(p.view(mrn)["clearances"]) != bool(found)
    assert weigh(p, mrn, 15) == []


@pytest.mark.parametrize(
    ("verdict", "tare", "awaited"), [("misread", 15, 0), ("confirmed", 15.9, 1), ("vehicle", 15.9, 1)]
)
def test_an_answer_restores_the_attested_tare_or_needs_a_second_source(p, verdict, tare, awaited):
    weigh(p, mrn := p.trip(p.declare(), "planned", **TRUCK), 15.9)
    p.answer(KZ, mrn, verdict)
    assert (weigh(p, mrn, 15.9), p.view(mrn)["tare_g"], second_answers(p, mrn)) == ([], grams(tare), awaited)


def test_a_tare_that_was_called_a_misreading_is_not_accepted_later(p):
    weigh(p, mrn := p.trip(p.declare(), "planned", **TRUCK), 15.9)
    p.answer(KZ, mrn, "misread")
    p.do("amend", KZ, mrn, {"tare_g": grams(15.9), **WHY})
    assert [finding["kind"] for finding in p.view(mrn)["finding_details"]] == ["tare", "tare"]


def test_the_certificate_says_when_a_tare_is_not_attested(p):
    for trailer, values in ((TRUCK["trailer"], []), ("KZ/99OLD16", ["unattested"])):
        mrn = p.trip(p.declare(), "discharged", **TRUCK | {"trailer": trailer})
        assert [each.value for each in remarks(p, mrn) if each.topic == "mass"] == values


@pytest.mark.parametrize(("empty", "left"), [(15, []), (17.2, BOXES[:1]), (19.4, BOXES)])
def test_a_crane_loads_a_bare_chassis_and_takes_containers_off_with_no_officer(p, empty, left):
    plan = {"containers": BOXES, "container_tares": stated(2.2), "by_crane": True, **TRUCK}
    mrn = p.trip(p.declare(25), "planned", 44.4, 0, **plan)
    assert weigh(p, mrn, 15, containers=[]) == []
    p.do("read", FAR, p.on(mrn, "arrived"), p.weighed(mrn, 44.4))
    assert weigh(p, mrn, empty, "weigh_out", containers=left) == []
    assert (p.view(p.on(mrn, "discharged"))["balance"]["crossed_g"], remarks(p, mrn)) == (25 * T, ())


def test_a_container_keeps_its_first_tare_until_two_officers_attest_another(p):
    def counted():
        mrn = p.trip(p.declare(), "planned", containers=BOXES, container_tares=stated(4.2, "45G1"))
        p.do("refuse_start", KZ, mrn, {"reason_code": "data_error"})
        return [each["tare_g"] / T for each in p.view(mrn)["container_tares"]]

    assert counted() == [4.2, 4.2]  # a plan that never starts records nothing
    p.trip(p.declare(), "discharged", containers=BOXES, container_tares=stated(2.2))
    attest(p, BOXES[0], 3_000, type="22R1")
    assert counted() == [3, 2.2]


@pytest.mark.parametrize("plan", [{"by_crane": True}, {"container_tares": stated(2.2)}])
def test_tares_must_be_those_of_the_planned_containers(p, plan):
    assert p.say("plan", KZ_SYSTEM, *p.plan(p.declare(), BOXES[:1], **plan)) == "container_tares_differ"


@pytest.mark.parametrize(("tonnes", "found"), [(19.4, False), (23, True)])
def test_the_containers_of_an_empty_truck_are_not_allowed_for_twice(p, tonnes, found):
    mrn = p.trip([], "planned", containers=BOXES, **EMPTY, **TRUCK)
    weigh(p, mrn, 19.4, containers=BOXES)
    p.do("start", KZ_SYSTEM, mrn)
    p.do("load", GATE, mrn, {"containers": BOXES, "container_types": ["45T1"] * 2})
    p.do("offer", GATE, mrn, p.weighed(mrn, tonnes))
    assert bool(p.open(mrn)) == found


@pytest.mark.parametrize(
    ("tag", "plate", "found"),
    [
        ("E2801170", "KZ/773ABC18", []),
        ("E2801171", "KZ/773ABC18", ["vehicle"]),
        ("E2801170", "KZ/555XYZ02", ["vehicle"]),
    ],
)
def test_a_radio_tag_excuses_a_dirty_plate_and_no_other(p, tag, plate, found):
    mrn = p.trip(p.declare(), "at_border", **TRUCK)
    for who, step, seen in ((GATE, "offer", "KZ/773ABC18"), (FAR, "accept", plate)):
        p.do(step, who, mrn, p.weighed(mrn, 45, vehicle=seen, passage={"step": step, "ticket": 1, "tags": [tag]}))
    assert p.open(mrn) == found


def test_an_entry_changes_only_with_two_officers_and_its_adoption_ends_with_it(p):
    plate, heavier = TRUCK["vehicle"], {"tare_g": 9 * T}

    def tares():
        entries = (attested_entry(WorkingSet(p.state), side, plate) for side in ("kz-kgd", "cn-gacc"))
        return [each and each.tare_g / T for each in entries]

    p.do("equipment.revise", KZ, plate, {**heavier, "reason": "a second battery"})
    assert p.say("equipment.adopt", CN, plate, heavier) == "equipment_particulars_differ"
    p.do("equipment.adopt", CN, plate, {"tare_g": 8 * T})
    assert p.say("equipment.attest", KZ, plate, heavier) == "equipment_needs_second_officer"
    assert p.say("equipment.attest", colleague(p), plate, {"tare_g": 8 * T}) == "equipment_particulars_differ"
    assert tares() == [8, 8]
    p.do("equipment.attest", colleague(p), plate, heavier)
    assert tares() == [9, None]


def test_a_vehicle_is_exported_on_its_own_wheels_as_the_guide_says(p):
    mrn = p.trip(ucr := p.declare(12, hs="870423"), "planned", vehicle="fleet/LZZ5ELNC1PD123456")
    p.do("load", KZ, mrn, {"containers": [], "mass_g": 12_000_000})
    p.do("seal", KZ, mrn, {"unsealed": "It is the goods.", "photo_sha256": c.PHOTO})
    p.do("start", KZ, mrn)
    p.do("offer", KZ, mrn, p.weighed(mrn, 12))
    p.do("accept", CN, mrn, p.weighed(mrn, 12))
    p.do("arrive", CN, mrn)
    p.do("unload", CN, mrn, p.weighed(mrn, 12, as_declared=True))
    assert (in_order(p, mrn), p.exported(ucr)) == ("yes", 12)
