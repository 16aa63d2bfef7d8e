"""A poor reading stops nobody, and a contradiction always does."""

import itertools

import pytest

from comity._contracts.escort.additions import Additions
from comity._contracts.escort.encoding import ADDITIONS_TAG, decode_additions
from comity._contracts.escort.lane_steps import is_near
from comity._ledger.cbor import encode
from tests.support.harnesses.memory_post import CN, CN_SYSTEM, FAR, GATE, KZ, bolt, box, grams, intact

pytestmark = pytest.mark.first_version(7)

PLATES = {"vehicle": "KZ/778ABC18", "trailer": "KZ/41KLM16"}
GARBLED = f"{box(1)[:-1]}?"


def truck(p, until="at_border"):
    return p.trip(p.declare(), until, containers=[box(1)], seals=[bolt("HS1000")], **PLATES)


def read(p, event, mrn, who=None, passage=None, **other):
    """Return the open findings after a lane has read everything rightly, except for `other`."""
    passage = None if who else {"step": event, "ticket": 1, **(passage or {})}
    reading = {**p.weighed(mrn, 45), "containers": [box(1)], **PLATES, "passage": passage, **other}
    p.do(event, who or (GATE if event == "offer" else FAR), mrn, reading)
    return p.open(mrn)


POOR = {
    "plate": {"vehicle": "KZ/778A8C18"},
    "short plate": {"trailer": "KZ/4KLM16"},
    "container": {"containers": [], "passage": {"garbled": [GARBLED]}},
    "seal": {"seals": intact("HS1008")},
    "stray seal": {"seals": intact("HS1000", "XX7")},
    "no seal": {"seals": []},
    "no plate": {"vehicle": None, "passage": {"unread": ["vehicle"]}},
    "no container": {"containers": []},
}


@pytest.mark.parametrize("name", POOR)
def test_one_poor_reading_is_recorded_and_stops_nobody(p, name):
    mrn = truck(p)
    assert read(p, "offer", mrn, **POOR[name]) == read(p, "accept", mrn) == []
    view = p.view(mrn)
    assert [(each["by"], each["forgiven"]) for each in view["poor_readings"]] == [(GATE, True)]
    assert [each["lane"] for each in view["clearances"]] == [GATE, FAR]


@pytest.mark.parametrize("name", POOR)
def test_a_strict_lane_forgives_nothing(p, name):
    passage = {**POOR[name].get("passage", {}), "strictness": "strict"}
    assert read(p, "offer", truck(p), **{**POOR[name], "passage": passage})


@pytest.mark.parametrize("name", [*POOR][:6])
def test_the_same_wrong_value_or_unread_seal_stops_the_truck_even_at_a_lenient_second_lane(p, name):
    mrn, passage = truck(p), {**POOR[name].get("passage", {}), "strictness": "lenient"}
    read(p, "offer", mrn, **POOR[name])
    assert read(p, "accept", mrn, **{**POOR[name], "passage": passage})


@pytest.mark.parametrize(
    ("reading", "found"),
    [
        ({"vehicle": "KZ/718A8C18"}, "vehicle"),
        ({"vehicle": "KZ/778A8C18", "who": KZ}, "vehicle"),
        ({"vehicle": "KZ/778A8C18", "mass_g": grams(44)}, "mass vehicle"),
        ({"vehicle": "KZ/778A8C18", "seals": []}, "seal_missing vehicle"),
        ({"seals": [], "vehicle": None, "trailer": None, "containers": None}, "seal_missing"),
        ({"seals": [], "mass_g": None, "trailer": None, "containers": None}, "seal_missing"),
        ({"seals": [{"id": "HS1000", "state": "broken"}]}, "seal_broken"),
        ({"seals": [{"id": "HS1000", "state": "missing"}]}, "seal_missing"),
        ({"seals": [{"id": "HS1008", "state": "broken"}]}, "seal_missing"),
        ({"seals": intact("XX7")}, "seal_unknown seal_missing"),
        ({"containers": [box(1), box(2)]}, "container_unknown"),
        ({"containers": [], "passage": {"garbled": ["TGHU777777?"]}}, "container_missing container_unknown"),
        ({"mass_g": None, "passage": {"unread": ["mass"]}}, "unweighed"),
    ],
)
def test_a_contradiction_holds_the_truck(p, reading, found):
    mrn = truck(p)
    assert (read(p, "offer", mrn, **reading), p.view(mrn)["clearances"]) == (found.split(), [])


@pytest.mark.parametrize(("state", "found"), [("planned", ["vehicle"]), ("started", ["vehicle"]), ("discharged", [])])
def test_the_plate_of_another_open_movement_is_no_misreading(p, state, found):
    p.trip(p.declare(), state, vehicle="KZ/779ABC18")
    assert read(p, "offer", truck(p), vehicle="KZ/779ABC18") == found


@pytest.mark.parametrize(("strictness", "found"), [("normal", ["seal_missing"]), ("lenient", [])])
def test_the_receiving_side_decides_whether_an_unread_seal_stops_the_entry(p, strictness, found):
    assert read(p, "accept", truck(p, "offered"), seals=[], passage={"strictness": strictness}) == found


def test_an_unread_seal_stops_the_discharge(p):
    mrn = truck(p, "arrived")
    assert read(p, "unload", mrn, CN_SYSTEM, seals=[], as_declared=True) == ["seal_missing"]


def test_a_later_reading_does_not_close_the_finding_of_a_seal_that_was_reported_missing(p):
    mrn = truck(p, "offered")
    read(p, "accept", mrn, seals=[{"id": "HS1000", "state": "missing"}])
    assert read(p, "accept", mrn) == ["seal_missing"]


def test_a_second_offer_clears_no_second_lane(p):
    mrn = truck(p)
    for ticket in (1, 2):
        read(p, "offer", mrn, passage={"ticket": ticket})
    assert [each["ticket"] for each in p.view(mrn)["clearances"]] == [1]


@pytest.mark.parametrize(
    ("who", "fields", "outcome"),
    [
        (GATE, {"passage": {"step": "accept", "ticket": 1}}, "terminal_of_other_post"),
        (KZ, {"passage": {"step": "offer", "ticket": 1}}, "terminal_of_other_post"),
        (CN, {"lane": GATE}, "terminal_of_other_post"),
        (GATE, {"lane": GATE}, "officer_needed"),
    ],
)
def test_nobody_speaks_for_a_barrier_that_is_not_theirs(p, who, fields, outcome):
    assert p.say("read", who, truck(p, "offered"), fields) == outcome


def test_a_terminal_cannot_apply_more_seals_than_planned(p):
    mrn, seals = p.trip(p.declare(), "loaded", seal_count=1), [bolt("HS1"), bolt("HS2")]
    assert p.say("seal", GATE, mrn, {"seals": seals, "photo_sha256": bytes(32)}) == "seal_readings_differ"


def test_near_means_one_edit():
    texts = ["".join(each) for length in range(5) for each in itertools.product("AB", repeat=length)]
    for one in texts:
        edits = {one[:at] + new + one[at + cut :] for at in range(5) for new in ("", "A", "B") for cut in (0, 1)}
        assert {other for other in texts if is_near(one, other)} == edits & {*texts}


def test_an_addition_of_a_later_version_is_skipped():
    assert decode_additions(encode([ADDITIONS_TAG, {"seal_count": 2, "set_point": 4}])) == Additions(seal_count=2)
