"""A reference need only be unique to its carrier, and the register can name who operates a vehicle."""

import pytest

from comity._contracts.equipment.record import attested_entry
from comity._contracts.kernel.trip_references import reference_of, request_id
from comity._contracts.kernel.working_set import WorkingSet
from tests.support.contracts.customs import attest, colleague
from tests.support.harnesses.memory_post import AGRO, KZ, SILK, STEPPE, MemoryPost

TERMS = {"departure": "kz-kgd", "vehicle": "KZ/778ABC18", "manned": True, "empty": True}


def test_two_carriers_use_one_reference_and_neither_can_take_the_others():
    post = MemoryPost()

    assert post.say("trip.request", SILK, request_id(STEPPE, "1001"), TERMS) == "trip_reference_of_other_carrier"
    assert post.say("trip.request", SILK, "1001", TERMS) == "accepted"
    assert post.say("trip.request", SILK, request_id(SILK, "1001"), TERMS) == "accepted"
    assert post.say("trip.request", STEPPE, request_id(STEPPE, "1001"), TERMS) == "accepted"
    assert post.say("trip.request", STEPPE, request_id(STEPPE, "1001"), TERMS) == "trip_already_requested"


@pytest.mark.parametrize("reference", ["1", "1001", "A--B", "2027/01-A", "X" * 26, "X" * 27, "X" * 35])
def test_an_id_gives_its_reference_back(reference):
    subject = request_id(STEPPE, reference)

    assert reference_of(subject) == reference
    assert request_id(SILK, subject) == subject or subject == reference
    assert MemoryPost().say("trip.request", STEPPE, subject, TERMS) == "accepted"


def test_the_prefix_is_the_one_in_the_manual():
    assert request_id("kz/zhetysu-trans", "1001") == "CN55BGY--1001"


@pytest.mark.parametrize("yard", ["KZ/ELEVATOR-7@46700000,82700000", "elevator", "KZ/"])
def test_a_yard_is_a_place_without_its_position(yard):
    assert MemoryPost().say("trip.request", STEPPE, "R-1", TERMS | {"yards": [yard]}) == "payload_identifier_invalid"


def test_both_officers_name_the_carrier_and_the_other_side_adopts_it():
    post, entry = MemoryPost(), {"tare_g": 8_000_000}
    assert post.say("equipment.register", KZ, "KZ/778ABC18", entry | {"carrier": AGRO}) == "equipment_carrier_unknown"
    post.do("equipment.register", KZ, "KZ/778ABC18", entry | {"carrier": STEPPE})

    for stated in (entry, entry | {"carrier": SILK}):
        assert post.say("equipment.attest", colleague(post), "KZ/778ABC18", stated) == "equipment_particulars_differ"
    attest(post, "KZ/779ABC18", 8_000, adopted=True, carrier=STEPPE)
    assert attested_entry(WorkingSet(post.state), "cn-gacc", "KZ/779ABC18").carrier == STEPPE
