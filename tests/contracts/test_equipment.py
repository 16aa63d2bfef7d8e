"""What the register of vehicles and containers accepts, and what its records keep."""

from dataclasses import replace

import pytest

from comity._contracts.catalogue import contract_of, read_record
from comity._contracts.equipment.record import attested_entry, parse_equipment, parse_tag
from comity._contracts.kernel.identifiers import IdentifierError
from comity._contracts.kernel.working_set import WorkingSet
from tests.support.contracts.customs import attest, colleague
from tests.support.harnesses.memory_post import CN, KZ, MemoryPost, T, box

PLATE = "KZ/778ABC18"
TARE = {"tare_g": 8 * T}


def record_of(post):
    return read_record("equipment", post.state.get(f"equipment/{PLATE}"))[1]


@pytest.mark.parametrize(
    ("subject", "particulars", "outcome"),
    [
        ("fleet/V-1", {}, "accepted"),
        (PLATE, {"tag": "E2801170"}, "accepted"),
        (PLATE, {"type": "22G1"}, "equipment_particulars_differ"),
        (box(1), {"type": "22G1"}, "accepted"),
        (box(1), {}, "equipment_particulars_differ"),
    ],
)
def test_a_container_has_a_type_and_a_vehicle_may_have_a_tag(subject, particulars, outcome):
    assert MemoryPost().say("equipment.register", KZ, subject, TARE | particulars) == outcome


def test_a_fleet_number_is_not_taken_for_a_container_number():
    assert parse_equipment("fleet/V-1")


@pytest.mark.parametrize("tag", ["E28", "e2801170", "E" * 65])
def test_a_radio_tag_has_4_to_64_digits_and_capitals(tag):
    with pytest.raises(IdentifierError, match="radio tag"):
        parse_tag(tag)


def test_a_plate_without_its_country_is_not_called_a_faulty_container_number():
    post = MemoryPost()
    assert post.say("equipment.register", KZ, "778ABC18", TARE) == "subject_invalid"
    assert post.detail.startswith("sub: vehicle")


def test_a_note_outlasts_a_change_of_the_entries():
    post = MemoryPost()
    post.do("equipment.register", KZ, PLATE, TARE)
    post.do("equipment.note", CN, PLATE, {"kind": "remark", "note": "a second tank"})
    post.do("equipment.attest", colleague(post), PLATE, TARE)
    assert [each["note"] for each in record_of(post).view()["notes"]] == ["a second tank"]


def test_the_proposal_of_a_third_authority_is_never_adopted():
    post = MemoryPost()
    attest(post, PLATE, 8_000)
    record = record_of(post)
    proposal = record.all_entries()[0]._replace(authority="uz-gtk", tare_g=9 * T, attested_by="")
    post.state.records[record.key(PLATE)] = replace(record, entries=(tuple(proposal), *record.entries)).encode()
    assert post.say("equipment.adopt", CN, PLATE, {"tare_g": 9 * T}) == "equipment_particulars_differ"
    post.do("equipment.adopt", CN, PLATE, TARE)
    assert attested_entry(WorkingSet(post.state), "cn-gacc", PLATE).tare_g == 8 * T


@pytest.mark.parametrize("version", [1, 3])
def test_only_a_proposal_is_a_task(version):
    post = MemoryPost()
    attest(post, PLATE, 8_000)
    post.do("equipment.revise", CN, PLATE, {**TARE, "reason": "weighed here"})
    tasks = contract_of("equipment", version).listing.tasks(record_of(post), WorkingSet(post.state))
    assert [(each.event, each.by) for each in tasks] == [("attest or withdraw", "cn-gacc")]
