"""Which statement a certificate names for a seal or a content, and when it takes a format that old releases refuse."""

from dataclasses import replace

import pytest

from comity._contracts.escort.record import movement_key
from comity._contracts.proofs.crossing_history import HistoryEvent
from comity._contracts.proofs.recorded_history import RecordedHistory
from comity._ledger import cbor
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import AGRO, CN, GATE, KZ, WHY, MemoryPost, T, bolt, intact
from tests.support.harnesses.signed_chain import SignedChain
from tests.support.proofs.certificate import CertificateParts


class RecordingPost(MemoryPost):
    def __init__(self, escort):
        super().__init__(escort)
        self.events = []

    def send(self, *arguments, **options):
        time_ms = self.now_ms
        outcome = super().send(*arguments, **options)
        self.events.append(HistoryEvent(len(self.events), time_ms, self.last_statement, ""))
        return outcome

    def history(self, mrn):
        return RecordedHistory(self.movement(mrn), self.state.records, self.events, self.now_ms)

    def format(self, mrn):
        """The maker chooses it from the statements and the record, and verifies nothing."""
        book = SignedChain(is_empty=True)
        signed = (book.sign(each.statement.kind, each.statement.iss, mrn, each.payload) for each in self.events[5:])
        log = (book.chain.entry(0), *(each.raw for each in signed))
        record = (self.state.records[movement_key(mrn)], b"")
        return int(cbor.decode(CertificateParts(mrn, log, range(len(log)), record, ()).encode())[0][-1])


def sealing(by, name="A1"):
    return "seal", by, {"seals": [bolt(name)], "photo_sha256": c.PHOTO}


START = ("start", KZ, {})
RESTATE = ("amend", KZ, {"seals": [bolt("A1"), bolt("B1")], **WHY})
OPEN = ("incident", KZ, {"code": "customs_opened", "seal": "A1"})
# The version, the steps after loading, the position of the one that put `A1` on, and the format.
SEALINGS = {
    "read": (5, [sealing(GATE), START, ("read", KZ, {"seals": intact("A1")})], 0, 3),
    "another added": (5, [sealing(GATE), START, ("amend", KZ, {"add_seals": [bolt("B1")], **WHY})], 0, 4),
    "restated by another": (5, [sealing(GATE), START, RESTATE], 0, 4),
    "restated by the same officer": (5, [sealing(KZ), START, RESTATE], 0, 4),
    "restated under version 4": (4, [sealing(GATE), START, RESTATE], 2, 3),
    "sealed again": (4, [sealing(GATE), sealing(GATE)], 1, 3),
    "closed again after a control": (4, [sealing(KZ), START, OPEN, ("resume", KZ, {"seals": [bolt("A1")]})], 3, 3),
}


@pytest.mark.parametrize("name", SEALINGS)
def test_a_seal_is_shown_with_the_statement_that_put_it_on(name):
    escort, steps, position, expected_format = SEALINGS[name]
    post = RecordingPost(escort)
    mrn = post.trip(post.declare(), "loaded")
    first = len(post.events)
    for event, by, payload in steps:
        post.do(event, by, mrn, payload)
    seal = post.history(mrn).seals["A1"]
    assert (seal.put_on.index - first, seal.ended) == (position, None)
    assert post.format(mrn) == expected_format


def test_a_seal_that_is_restated_after_the_changeover_needs_format_4():
    post = RecordingPost(4)
    mrn = post.trip(post.declare(), "started", seals=[bolt("A1")])
    post.under("escort", 5)
    post.do("amend", KZ, mrn, RESTATE[2])
    assert post.format(mrn) == 4


def test_lost_goods_need_format_5():
    post = RecordingPost(6)
    mrn = post.trip(post.declare(), "started")
    post.do("read", GATE, mrn, {"mass_g": 40 * T})
    post.answer(KZ, mrn)
    assert post.format(mrn) == 5


@pytest.mark.parametrize("is_accepted", [True, False])
def test_the_content_of_an_older_declaration_is_the_last_that_was_accepted(is_accepted):
    post = RecordingPost(4).under("declaration", 2)
    ucr = post.declare()
    mrn = post.trip(ucr, "discharged")
    post.do("declaration.request_amendment", AGRO, ucr, {"content": post.content(31), "reason": "weighed"})
    if is_accepted:
        post.do("declaration.accept_amendment", KZ, ucr)
    signed = post.history(mrn).declarations[ucr].content_of
    assert signed.payload["content"]["gross_mass_g"] == (31 if is_accepted else 30) * T


def test_a_discharge_that_a_ruling_replaced_does_not_date_the_discharge():
    post = RecordingPost(5)
    mrn = post.trip(post.declare(), "discharged")
    post.rule(mrn, "handed_over")
    post.rule(mrn, "delivered")
    assert post.history(mrn).discharged.index == post.events[-1].index


def test_a_report_on_the_truck_does_not_hide_the_state_of_a_later_decision_on_its_goods():
    post = RecordingPost(5)
    mrn = post.trip(post.declare(), "started")
    post.do("note", KZ, mrn, {"kind": "laboratory", "note": "sample 7"})
    post.do("declaration.suspend_recognition", CN, c.UCR, c.decision())
    assert post.history(mrn).events[-1].state == "suspended"


def test_a_correction_gives_an_older_declaration_its_content():
    post = RecordingPost(4).under("declaration", 2)
    mrn = post.trip(post.declare(), "discharged")
    post.correct(c.UCR, 31)
    assert post.history(mrn).declarations[c.UCR].content_of.kind == "declaration.correct"


def test_goods_leave_with_their_unloading_and_not_with_a_decision_in_the_same_block():
    post = RecordingPost(5)
    first = post.declare(15)
    mrn = post.trip([first, post.declare(15)], "arrived", seals=[bolt("A1")])
    unloading = {"seals": intact("A1"), "as_declared": True, "declarations": [first], "new_seals": [bolt("A2")]}
    post.do("unload", CN, mrn, unloading)
    post.do("declaration.suspend_recognition", CN, first, c.decision())
    post.events[-1] = replace(post.events[-1], block_time_ms=post.events[-2].block_time_ms)
    assert post.history(mrn).parted[first].event == "unload"
