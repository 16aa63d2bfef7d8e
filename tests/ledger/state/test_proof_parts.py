"""State, status and freshness proofs are refused if any one of their parts is wrong."""

from dataclasses import replace

import pytest

from comity._ledger import cbor
from comity._ledger.state.freshness_proof import changed_keys, make_freshness_proof, parse_freshness_proof
from comity._ledger.state.stateproof import parse_state_proof, state_path, verify_state_proof
from comity._ledger.state.status_proof import MAX_STATUS_VALUE_BYTES, parse_status_proof
from tests.ledger.tlog.membership_support import refused
from tests.support.harnesses.signed_chain import SignedChain

HELD = {"same": b"1", "changed": b"1", "absent": None}


class TwoBlocks(SignedChain):
    def __init__(self):
        super().__init__(is_empty=True)
        self.old = self.chain.append_block(1, self.time_ms, "kz-kgd-1", [], HELD)
        self.new = self.chain.append_block(2, self.time_ms, "kz-kgd-1", [], {"changed": b"2"})

    def freshness_proof(self, keys):
        state = self.chain.state
        states = [(key, state.get(key), state.prove(key).encode()) for key in keys]
        return make_freshness_proof(self.old.size, self.note(), self.chain.last_block, states, self.read_tile)


@pytest.fixture(scope="module")
def ledger():
    return TwoBlocks()


def with_item(encoded, position, value):
    items = cbor.decode(encoded)
    items[position : position + 1] = [value]
    return cbor.encode(items)


MALFORMED_STATE_PROOFS = {
    "a number": 1,
    "a number as bitmaps": [1, b"", None],
    "a number as hashes": [b"", 1, None],
    "a number as the other entry": [b"", b"", 1],
    "a short other entry": [b"", b"", bytes(63)],
    "a spare bit with its hash": [b"\x40", b"h" * 32, None],
}


@pytest.mark.parametrize("case", MALFORMED_STATE_PROOFS)
def test_a_malformed_state_proof_is_refused(case):
    assert refused(lambda: parse_state_proof(cbor.encode(MALFORMED_STATE_PROOFS[case]))) == "bad_state_proof"


def test_the_proof_of_a_value_carries_no_other_entry(ledger):
    state = ledger.chain.state
    neighbour = state_path("same")[:16] + bytes(16)
    proof = replace(state.prove("same"), other=(neighbour, bytes(32)))
    assert refused(lambda: verify_state_proof(state.root, "same", b"1", proof)) == "bad_state_proof"


@pytest.mark.parametrize("position", range(8))
def test_a_number_among_or_after_the_items_of_a_status_proof_is_refused(ledger, position):
    proof = with_item(ledger.status_proof("same"), position, 1)
    assert refused(lambda: parse_status_proof(proof)) == "bad_status_proof"


def test_a_status_proof_with_an_oversized_value_is_refused(ledger):
    proof = with_item(ledger.status_proof("same"), 2, bytes(MAX_STATUS_VALUE_BYTES + 1))
    assert refused(lambda: parse_status_proof(proof)) == "bad_status_proof"


def test_a_freshness_proof_shows_the_changed_record_and_cannot_leave_it_out(ledger):
    def changed(keys):
        return changed_keys(parse_freshness_proof(ledger.freshness_proof(keys)), ledger.new, ledger.old, HELD)

    assert changed(HELD) == ("changed",)
    assert refused(lambda: changed(["same", "absent"])) == "bad_freshness_proof"


@pytest.mark.parametrize(
    ("position", "value"),
    [(2, bytes(31)), (4, bytes(31)), (5, [["same", bytes(31), b""]])],
    ids=["consistency", "path", "value"],
)
def test_a_short_hash_in_a_freshness_proof_is_refused(ledger, position, value):
    proof = with_item(ledger.freshness_proof(HELD), position, value)
    assert refused(lambda: parse_freshness_proof(proof)) == "bad_freshness_proof"


def test_a_freshness_proof_with_another_tag_is_refused(ledger):
    proof = with_item(ledger.freshness_proof(HELD), 0, "comity.other.v1")
    assert refused(lambda: parse_freshness_proof(proof)) == "bad_freshness_proof"
