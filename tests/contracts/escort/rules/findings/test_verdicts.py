"""Confirming a finding changes the record, or is rejected with the statement to use."""

import pytest

from comity._contracts.escort.finding_kinds import FINDING_ROWS, Confirmation
from comity._contracts.escort.rules.answers import _CONFIRMATIONS
from comity._contracts.kernel.identifiers import IdentifierError
from comity._contracts.kernel.identify import normalise_identifier
from comity._contracts.kernel.plates import CYRILLIC_LETTERS, parse_any_vehicle
from comity._ledger.parsing.codes import LOOK_ALIKES
from tests.contracts.escort.rules.edge_cases_support import two_lots
from tests.contracts.escort.versions_support import before_version_7
from tests.support.contracts.documents import PLANTS
from tests.support.contracts.yard import (
    balance,
    confirm_weighing,
)
from tests.support.harnesses.memory_post import (
    CN,
    FAR,
    GATE,
    HOUR,
    KZ,
    MINUTE,
    WHY,
    MemoryPost,
    bolt,
    box,
    intact,
)

pytestmark = pytest.mark.first_version(6)

PLATE, OTHER = "KZ/778ABC18", "KZ/111XYZ18"
EQUIPMENT = {"containers": [box(1)], "seals": [bolt("A1")], "vehicle": PLATE, "trailer": "KZ/12ABC16"}
# What a gate sees, and the amendment that makes the record agree.
DIFFERENCES = [
    ({"vehicle": OTHER}, {"vehicle": OTHER}),
    ({"trailer": OTHER}, {"trailer": OTHER}),
    ({"containers": []}, {"containers": []}),
    ({"containers": [box(1), box(2)]}, {"containers": [box(1), box(2)]}),
    ({"seals": intact("A1", "B2")}, {"add_seals": [bolt("B2")]}),
]


def test_the_table_has_every_kind_of_finding():
    assert {each.confirm for each in FINDING_ROWS.values()} == _CONFIRMATIONS.keys() == {*Confirmation}


@pytest.mark.parametrize(("seen", "amendment"), DIFFERENCES)
@before_version_7(6)
def test_other_equipment_is_confirmed_by_an_amendment(p, seen, amendment):
    truck = p.trip(p.declare(), "at_border", **EQUIPMENT)
    p.do("offer", GATE, truck, p.weighed(truck, 45) | seen)
    for event, payload in (("answer", {"findings": [1], "verdict": "confirmed", **WHY}), ("resume", {})):
        assert p.say(event, KZ, truck, payload) == "other_statement_needed"
        assert f"`amend` with `{next(iter(amendment))}`" in p.detail
    p.do("amend", KZ, truck, {"limit_s": HOUR, **WHY})
    assert p.answer(KZ, truck) == "other_statement_needed"
    p.do("amend", KZ, truck, amendment | WHY)
    assert [each["verdict"] for each in p.view(truck)["finding_details"]] == ["confirmed"]
    assert p.cross(truck, 45) == "discharged"


def test_a_truck_is_not_discharged_with_a_plate_that_was_seen_to_be_another(p):
    truck = p.trip(p.declare(), "arrived", **EQUIPMENT)
    p.do("unload", CN, truck, p.weighed(truck, 45, as_declared=True, vehicle=OTHER))
    assert p.say("discharge", CN, truck, WHY) == "other_statement_needed"
    p.do("amend", CN, truck, {"vehicle": OTHER, **WHY})
    assert (p.say("discharge", CN, truck, WHY), p.view(truck)["vehicle"]) == ("discharged", OTHER)


def test_a_finding_can_be_confirmed_once_its_equipment_has_been_restated_in_any_way(p):
    truck = p.trip(p.declare(), "at_border", **EQUIPMENT)
    p.do("read", GATE, truck, {"vehicle": OTHER})
    p.do("amend", KZ, truck, {"vehicle": "KZ/222XYZ18", **WHY})
    assert (p.open(truck), p.answer(KZ, truck)) == (["vehicle"], "at_border")


def test_an_unknown_seal_that_is_off_or_replaced_needs_no_amendment(p):
    unloaded, disputed = p.trip(p.declare(), "arrived"), p.trip(p.declare(), "offered")
    p.do("unload", CN, unloaded, {"seals": intact("X1"), "as_declared": True})
    assert p.say("discharge", CN, unloaded, WHY) == "discharged"
    p.do("accept", FAR, disputed, {"seals": intact("X2")})
    p.do("resolve", KZ, disputed, {"decision": "handed_over", **WHY})
    assert p.say("resolve", CN, disputed, {"decision": "handed_over", **WHY}) == "other_statement_needed"
    assert p.say("resolve", CN, disputed, {"decision": "handed_over", "seals": [bolt("N")], **WHY}) == "handed_over"


@pytest.mark.parametrize("event", ["rule", "resolve"])
def test_a_ruling_leaves_a_finding_about_other_equipment_open(p, event):
    truck = p.trip(p.declare(), "offered", **EQUIPMENT)
    p.do("accept", FAR, truck, p.weighed(truck, 45, vehicle=OTHER))
    terms = {"result": "returned", "happened_ms": p.now_ms} if event == "rule" else {"decision": "returned"}
    for officer in (KZ, CN):
        p.do(event, officer, truck, terms | WHY)
    assert (p.movement(truck).state, p.open(truck)) == ("returned", ["vehicle"])


def test_a_lacking_document_is_not_confirmed_away(farm):
    certificate, truck = farm.certificate(30), farm.trip(ucr := farm.wheat(30), "at_border")
    farm.do("document.withdraw", PLANTS, certificate, {"reason": "pests"})
    farm.do("offer", GATE, truck, farm.weighed(truck, 45))
    assert (farm.answer(KZ, truck), "document.present" in farm.detail) == ("other_statement_needed", True)
    farm.certificate(30, "2", ucr=ucr)
    assert (farm.answer(KZ, truck), farm.cross(truck, 45)) == ("offered", "discharged")


def test_a_lacking_document_does_not_keep_a_truck_from_going_home(farm):
    certificate, truck = farm.certificate(30), farm.trip(farm.wheat(30), "at_border")
    farm.do("document.withdraw", PLANTS, certificate, {"reason": "pests"})
    farm.do("offer", GATE, truck, farm.weighed(truck, 45))
    farm.do("turn_back", KZ, truck, WHY)
    assert farm.say("discharge", KZ, truck, WHY) == "discharged"


def test_an_overload_can_be_confirmed_and_still_does_not_cross(p):
    truck = p.trip(p.declare(30), "at_border")
    confirm_weighing(p, truck, 50)
    assert (balance(p, truck)["on_board"], p.offer_and_accept(truck, 50)) == (35, False)


# A second camera.


@pytest.mark.parametrize("name", ["vehicle", "trailer"])
def test_a_second_camera_outvotes_a_misread_plate(p, name):
    truck, second = p.trip(p.declare(), "offered", **EQUIPMENT), p.enrol("cn/terminal/second", "terminal")
    assert p.say("accept", FAR, truck, p.weighed(truck, 45, **{name: OTHER})) == "disputed"
    assert p.say("accept", second, truck, p.weighed(truck, 45, **{name: EQUIPMENT[name]})) == "handed_over"
    assert [(each["verdict"], each["answered_by"]) for each in p.view(truck)["finding_details"]] == [
        ("misread", "rule")
    ]


@pytest.mark.parametrize(
    "readings",
    [
        [(FAR, OTHER, 0), (FAR, PLATE, 0)],
        [(FAR, OTHER, 0), ("second", None, 0)],
        [(FAR, OTHER, 0), (GATE, PLATE, 0)],
        [(FAR, OTHER, 0), (CN, PLATE, 0)],
        [(CN, OTHER, 0), ("second", PLATE, 0)],
        [(FAR, OTHER, 0), ("second", PLATE, MINUTE)],
        [(FAR, OTHER, 0), ("third", OTHER, 0), ("second", PLATE, 0)],
    ],
    ids=["itself", "no plate", "other side", "an officer", "against an officer", "earlier", "two against it"],
)
def test_only_a_later_camera_of_the_same_side_outvotes_a_single_one(p, readings):
    truck = p.trip(p.declare(), "at_border", **EQUIPMENT)
    cameras = {each: p.enrol(f"cn/terminal/{each}", "terminal") for each in ("second", "third")}
    for who, plate, age_s in readings:
        p.do("read", cameras.get(who, who), truck, {"vehicle": plate, "note": "lane"}, age_s=age_s)
    assert p.open(truck) == ["vehicle"]


# Plates.


def test_a_plate_may_have_cyrillic_letters(p):
    truck = p.trip(p.declare(), "at_border", vehicle="MN/1234YБA", trailer="MN/5678ӨЧ")
    assert p.say("offer", GATE, truck, p.weighed(truck, 45, vehicle="MN/1234YБA", trailer="MN/5678ӨЧ")) == "offered"


@pytest.mark.parametrize(
    ("escort", "plate"), [(5, "MN/1234YБA"), (6, "MN/1234УБА"), (6, "MN/1234б"), (6, "МН/1"), (6, "fleet/Б")]
)
def test_a_letter_that_looks_like_a_latin_one_has_one_spelling(escort, plate):
    p = MemoryPost(escort)
    assert p.say("plan", KZ, *p.plan(p.declare(), vehicle=plate)) == "payload_identifier_invalid"


def test_a_typed_plate_gets_its_one_spelling():
    assert normalise_identifier(parse_any_vehicle, "mn/1234 yбa") == "MN/1234YБA"
    with pytest.raises(IdentifierError, match="MN/1234YБA would be one"):
        normalise_identifier(parse_any_vehicle, "MN/1234УБА")


def test_every_capital_of_russian_and_mongolian_has_a_spelling():
    spelled = ("".join(map(chr, range(0x410, 0x430))) + "ЁӨҮ").translate(LOOK_ALIKES)
    assert all(each.isascii() or each in CYRILLIC_LETTERS for each in spelled)
    assert CYRILLIC_LETTERS.translate(LOOK_ALIKES) == CYRILLIC_LETTERS


def test_a_cancelled_plan_needs_no_amendment(p):
    truck = p.trip(p.declare(), "sealed", vehicle=PLATE)
    p.do("read", GATE, truck, {"vehicle": OTHER})
    p.do("refuse_start", KZ, truck, WHY)
    assert (p.answer(KZ, truck), p.open(truck)) == ("refused", [])


def test_an_unknown_seal_can_be_confirmed_once_the_load_is_sealed_with_it(p):
    truck = p.trip(p.declare(), "loaded")
    p.do("read", GATE, truck, {"seals": [{"id": "B2", "state": "intact"}]})
    p.do("seal", GATE, truck, {"seals": [bolt("B2")], "photo_sha256": bytes(32)})
    assert p.answer(KZ, truck) == "sealed"


def test_a_camera_outvotes_only_the_plate_and_counts_no_earlier_misreading(p):
    truck, second = p.trip(p.declare(), "at_border", vehicle=PLATE), p.enrol("cn/terminal/second", "terminal")
    p.do("read", second, truck, {"vehicle": OTHER})
    p.answer(CN, truck, "misread")
    p.do("read", FAR, truck, {"vehicle": OTHER, "found": ["wet"]})
    p.do("read", second, truck, {"vehicle": PLATE})
    assert p.open(truck) == ["reported"]


def test_a_camera_does_not_outvote_one_of_the_other_side(p):
    truck = p.trip(p.declare(), "handed_over", vehicle=PLATE)
    p.do("read", GATE, truck, {"vehicle": OTHER})
    p.do("read", FAR, truck, {"vehicle": PLATE})
    assert p.open(truck) == ["vehicle"]


def test_a_finding_about_the_rest_does_not_hold_up_goods_that_were_unloaded(p):
    a, _, truck = two_lots(p, "arrived")
    p.do("unload", CN, truck, p.weighed(truck, 45, as_declared=True, declarations=[a], new_seals=[bolt("N")]))
    p.do("read", FAR, truck, {"found": ["wet"]})
    assert p.exported(a) == 20
