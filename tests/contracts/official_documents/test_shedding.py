"""No sequence of the exporting side's moves frees a started truck from China's objection to one of its documents."""

from copy import copy

import pytest

from comity._contracts.official_documents.ids import document_id
from comity._contracts.verdict.movement import summarise_in_state
from comity._contracts.verdict.remark import verdict_of
from tests.support.contracts.documents import PLANTS, ROADS
from tests.support.harnesses.memory_post import AGRO, CN, CN_SYSTEM, GATE, KZ, STEPPE, WHY, MemoryPost, T

FINDINGS = ("document.note", {"kind": "laboratory", "result": "findings"})
REJECTED = "movement_document_not_in_force"
OBJECTIONS = {
    "findings": FINDINGS,
    "pending": ("document.note", {"kind": "laboratory", "pending": True}),
    "withdrawal": ("document.withdraw_recognition", {"reason_code": "health"}),
}


@pytest.fixture(autouse=True)
def escort():
    """These tests need only the newest contracts, unlike the others of this folder."""


class Truck:
    """A started truck with wheat and a few machines. China may object to `document`, the wheat's certificate."""

    def __init__(self, escort=11):
        self.post = post = MemoryPost(escort, phytosanitary="10")
        self.document = post.certificate(30)
        self.spare = post.certificate(30, "2")
        self.wheat = post.wheat(29)
        self.machines = post.declare(1)
        self.mrn = post.trip([self.wheat, self.machines], "started")

    def after(self, move):
        """Return a copy after a move, or None if the ledger has rejected it."""
        other = copy(self)
        other.post = self.post.fork()
        move(other)
        return other if other.post.signers else None

    def amend(self, **terms):
        return self.post.say("amend", KZ, self.mrn, {**terms, **WHY})

    def take_wheat_off(self):
        return self.amend(declarations=[self.machines])

    def take_all_off(self):
        return self.amend(declarations=[])

    def put_back(self):
        return self.amend(declarations=[self.wheat, self.machines], mass_g=45 * T)

    def end(self):
        return self.post.say("end", KZ, self.mrn, {"result": "returned", **WHY})

    def destroy(self):
        return self.post.say("incident", KZ, self.mrn, {"code": "goods_destroyed"})

    def undo(self):
        last = self.post.movement(self.mrn).timeline.undo
        return last and self.post.say("undo", KZ, self.mrn, {"statement": last.statement, **WHY})

    def present_spare(self):
        self.post.say("document.present", AGRO, self.spare, {"mrn": self.mrn})

    def replace(self):
        """China's system recognises a replacement as a matter of routine."""
        fields = {"number": "3", "partner": "cn-gacc", "holders": [AGRO], "mass_g": 30 * T, "replaces": self.document}
        replacement = document_id("phytosanitary", "KZ", "3")
        if self.post.say("document.issue", PLANTS, replacement, fields) == "accepted":
            self.post.do("document.recognise", CN_SYSTEM, replacement)

    def is_planned(self):
        return self.post.movement(self.mrn).timeline.phase == "planned"

    def verdict_after_crossing(self):
        post = self.post.fork()
        if self.wheat not in dict(post.movement(self.mrn).plan.declarations):
            return None
        post.say("start", KZ, self.mrn)
        post.say("reach_border", GATE, self.mrn)
        post.offer_and_accept(self.mrn)
        post.unload(self.mrn)
        return verdict_of(summarise_in_state(post.movement(self.mrn), post.state).remarks)


OFFICERS_MOVES = (Truck.take_wheat_off, Truck.take_all_off, Truck.put_back, Truck.end, Truck.destroy, Truck.undo)


def reachable(truck, moves, depth, path=()):
    yield truck, path
    for move in moves if depth else ():
        if other := truck.after(move):
            yield from reachable(other, moves, depth - 1, (*path, move.__name__))


def escapes(truck, objection, depth):
    """Yield the sequences that end in "yes". China objects at the start, or after the officer's first move."""
    event, payload = OBJECTIONS[objection]
    # To recognise the replacement of a withdrawn document is China's own answer to that withdrawal.
    moves = (*OFFICERS_MOVES, Truck.present_spare, *([Truck.replace] if event == "document.note" else []))
    for before, first in reachable(truck, OFFICERS_MOVES, 1):
        if before.is_planned():  # a spare counts before the start
            continue
        objected = before.after(lambda each: each.post.do(event, CN, each.document, payload))
        for after, path in reachable(objected, moves, depth - len(first), (*first, objection)):
            if after.verdict_after_crossing() == "yes":
                yield path


@pytest.mark.parametrize("objection", OBJECTIONS)
def test_no_four_moves_shed_an_objection(objection):
    assert list(escapes(Truck(), objection, 4)) == []


@pytest.mark.parametrize("objection", OBJECTIONS)
def test_the_search_finds_the_escapes_of_escort_10(objection):
    found = set(escapes(Truck(escort=10), objection, 3))
    assert (objection, "take_wheat_off", "present_spare", "put_back") in found
    assert ("end", objection, "present_spare", "undo") in found


@pytest.mark.parametrize(
    ("leave", "come_back"),
    [(Truck.take_wheat_off, Truck.put_back), (Truck.end, Truck.undo), (Truck.destroy, Truck.undo)],
)
def test_goods_return_to_their_trip_once_the_findings_are_cleared(leave, come_back):
    truck = Truck()
    truck.post.do(FINDINGS[0], CN, truck.document, FINDINGS[1])
    leave(truck)
    truck.post.do("document.note", CN, truck.document, {"kind": "laboratory", "result": "satisfactory"})

    assert come_back(truck) == "started"
    assert not [key for key in truck.post.state.records if key.startswith("documents/former/")]
    assert truck.verdict_after_crossing() == "yes"


def test_an_objection_keeps_only_its_own_goods_off_the_trip():
    truck = Truck()
    truck.take_all_off()
    truck.post.do(FINDINGS[0], CN, truck.document, FINDINGS[1])

    assert truck.put_back() == REJECTED
    assert truck.document in truck.post.detail
    assert truck.amend(declarations=[truck.machines], mass_g=16 * T) == "started"


def test_a_joint_ruling_corrects_a_mistaken_destruction_despite_an_objection():
    truck = Truck()
    truck.post.do(FINDINGS[0], CN, truck.document, FINDINGS[1])
    truck.destroy()

    assert truck.undo() == REJECTED
    assert truck.post.try_to_rule(truck.mrn, "returned") == "returned"
    assert truck.post.used(truck.document) == 0


def test_a_withdrawn_permit_keeps_the_whole_trip_ended():
    post = MemoryPost(road_permit="all")
    permit = post.issue("road_permit", "1", ROADS, holders=[STEPPE], trips=1)
    mrn = post.trip(post.declare(), "started")
    post.do("end", KZ, mrn, {"result": "returned", **WHY})
    undo = {"statement": post.last_statement.id, **WHY}
    assert post.fork().say("undo", KZ, mrn, undo) == "started"

    post.do("document.withdraw_recognition", CN, permit, {"reason_code": "health"})

    assert post.say("undo", KZ, mrn, undo) == REJECTED


def test_china_sends_back_goods_that_a_ruling_has_found_abroad():
    truck = Truck()
    post = truck.post
    truck.end()
    post.do("document.withdraw_recognition", CN, truck.document, {"reason_code": "health"})
    post.wait(60)
    post.try_to_rule(truck.mrn, "delivered", handed_over_ms=post.now_ms - 1000)
    assert post.say("send_back", CN, truck.mrn, {"reason_code": "health"}) == "sent_back"
