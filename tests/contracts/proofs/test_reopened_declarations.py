"""A certificate's history calls a declaration cleared only while it was."""

import pytest

from comity._contracts.proofs.certificate_check import check_certificate
from comity._contracts.proofs.certificate_facts import certificate_facts
from tests.support.contracts.documents import WHEAT
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.memory_post import KZ, MACHINES, WHY
from tests.support.harnesses.signed_chain import POLICY
from tests.support.lots.lot import Lot
from tests.support.lots.readers import readers_of


@pytest.fixture
def readers(tmp_path):
    with readers_of(IndexedPost(9, phytosanitary="10"), tmp_path) as found:
        yield found


@pytest.fixture
def lot(readers):
    cleared = Lot(1, post=readers.post)
    assert cleared.post.clear(cleared.ucr) == "accepted"
    return cleared


def states_from_clearance(readers, lot):
    readers.catch_up()
    report = check_certificate(POLICY, readers.certificate(lot.trucks[0]))
    assert report.holds
    states = [each["state"] for each in certificate_facts(report)["told"] if each["subject"] == lot.ucr]
    assert "released" in states[: states.index("cleared")]
    return states[states.index("cleared") :]


def correct(lot, hs):
    lot.post.do("declaration.correct", KZ, lot.ucr, {"content": lot.post.content(30.1, hs=hs), **WHY})


@pytest.mark.parametrize(("hs", "status"), [(WHEAT, "released"), (MACHINES, "cleared")])
def test_a_correction_and_what_follows_it_have_the_status_of_the_record(readers, lot, hs, status):
    correct(lot, hs)
    lot.declare(1)
    assert lot.view()["status"] == status
    assert states_from_clearance(readers, lot) == ["cleared", status, status]


def test_an_accepted_amendment_can_reopen_a_declaration_too(readers, lot):
    lot.post.amend_declaration(lot.ucr, lot.post.content(30, hs=WHEAT))
    assert states_from_clearance(readers, lot) == ["cleared", "", "released"]


def test_a_correction_has_no_state_once_the_record_cannot_tell(readers, lot):
    correct(lot, WHEAT)
    correct(lot, MACHINES)
    lot.post.recognise(lot.ucr)
    assert lot.post.clear(lot.ucr) == "accepted"
    assert states_from_clearance(readers, lot)[:3] == ["cleared", "", ""]


def test_each_declaration_of_a_truck_keeps_its_own_status(readers):
    post = readers.post
    lot = Lot(0, 15, post)
    other = post.declare(15)
    lot.trucks.append(post.trip([lot.ucr, other], "discharged"))
    assert post.clear(lot.ucr) == "accepted"
    lot.declare(1)
    assert states_from_clearance(readers, lot) == ["cleared", "cleared"]


def test_a_ruling_on_another_truck_reopens_the_declaration_of_this_one(readers):
    lot = Lot(post=readers.post)
    assert lot.post.clear(lot.ucr) == "accepted"
    lot.post.rule(lot.trucks[1], "delivered", goods_g=20_000_000)
    lot.declare(1)
    lot.assign(1, 0)  # in a lot, a truck's history has only its own imports
    assert states_from_clearance(readers, lot) == ["cleared", "released", "released"]
