"""The officer's guide gives steps in the console. These tests take them on the contracts, in the guide's order."""

from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import GATE, KZ, WHY, MemoryPost, bolt


def test_a_truck_with_a_broken_seal_stays_stopped_until_it_has_a_new_one_and_the_finding_is_confirmed():
    post = MemoryPost(9)
    mrn = post.trip(post.declare(), "at_border")
    broken = [{"id": seal, "state": "broken"} for seal in post.movement(mrn).seals_in_force()]
    assert post.do("offer", GATE, mrn, post.weighed(mrn, 45, seals=broken, photo_sha256=c.PHOTO)) == "held"
    assert post.do("amend", KZ, mrn, {"add_seals": [bolt("NEW")], **WHY}) == "held"
    post.answer(KZ, mrn)
    assert list(post.movement(mrn).seals_in_force()) == ["NEW"]
    assert post.cross(mrn, 45) == "discharged"
