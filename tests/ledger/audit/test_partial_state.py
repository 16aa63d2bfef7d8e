"""Blocks give the same result on a partial state as on the full one, and a forged partial state is detected."""

from hashlib import sha256
from random import Random

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from comity._ledger.audit.partial_state import (
    HASH,
    NOTHING,
    OTHER_RECORD,
    PAGE,
    MissingFromPartialState,
    PartialState,
    RecordingState,
)
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.state.stateproof import leaf_hash

# Keys with a long common path, so that pages with one record and one child page appear and disappear.
_BY_PATH = sorted((f"escort/{number}" for number in range(6000)), key=lambda key: sha256(key.encode()).digest())
KEYS = st.integers(0, 50).map(lambda number: _BY_PATH[number])
VALUES = st.none() | st.binary(max_size=6)
BLOCKS = st.lists(st.tuples(st.dictionaries(KEYS, VALUES, max_size=6), st.lists(KEYS, max_size=4)), max_size=8)
Blocks = list[tuple[dict[str, bytes | None], list[str]]]


def run(state: RecordingState | PartialState, blocks: Blocks) -> list[object]:
    """All that execution can see: what it reads, and the root after each block."""
    seen: list[object] = []
    for changes, read in blocks:
        seen += [state.get(key) for key in read]
        state.apply(changes)
        seen.append(state.root)
    return seen


@given(BLOCKS, BLOCKS, BLOCKS)
@settings(max_examples=60, deadline=None)
def test_a_part_is_enough_for_the_blocks_that_it_was_made_for(before: Blocks, first: Blocks, second: Blocks) -> None:
    whole = RecordingState()
    try:
        run(whole, before)
        for blocks in (first, second):
            whole.begin()
            root = whole.root
            seen = run(whole, blocks)
            assert run(PartialState(whole.part(), root), blocks) == seen
    finally:
        whole.close()


@given(BLOCKS, BLOCKS, st.randoms(use_true_random=False))
@settings(max_examples=60, deadline=None)
def test_a_record_that_is_passed_off_as_a_page_never_leads_to_another_state(
    before: Blocks, blocks: Blocks, random
) -> None:
    """Its hash and the root are right, so the hidden record must either be reported as missing or not matter."""
    whole = RecordingState()
    try:
        run(whole, before)
        whole.begin()
        root = whole.root
        seen = run(whole, blocks)
        part = whole.part()
    finally:
        whole.close()
    lie = hide(part, random)
    try:
        found = run(PartialState(lie, root), blocks)
    except MissingFromPartialState:
        return
    assert found == seen


def hide(part: bytes, random: Random) -> bytes:
    """Replace randomly chosen unused records by their hash, as if they were pages."""
    out, at = [], 0

    def take(count: int) -> bytes:
        nonlocal at
        at += count
        return part[at - count : at]

    while at < len(part):
        kind = take(1)[0]
        if kind == OTHER_RECORD and random.random() < 0.5:
            out.append(bytes((HASH,)) + leaf_hash(take(32), take(32)))
            continue
        out.append(bytes((kind,)))
        if kind == 1:
            head = take(6)
            out.append(head + take(int.from_bytes(head[:2], "big") + int.from_bytes(head[2:], "big")))
        else:
            out.append(take({0: 0, 2: 64, 3: 2, 4: 32}[kind]))
    return b"".join(out)


def made() -> tuple[bytes, bytes]:
    whole = RecordingState()
    whole.apply({f"escort/{number}": b"at the border" for number in range(300)})
    whole.begin()
    root = whole.root
    whole.get("escort/7")
    whole.get("escort/none")
    whole.apply({"escort/8": None})
    part = whole.part()
    whole.close()
    return part, root


def test_no_byte_of_a_part_can_be_altered() -> None:
    part, root = made()
    assert PartialState(part, root).get("escort/7") == b"at the border"
    for position in range(len(part)):
        with pytest.raises((Malformed, Untrue)):
            PartialState(part[:position] + bytes((part[position] ^ 1,)) + part[position + 1 :], root)
    for wrong in (b"", part[:-1], part + b"\0", part * 2, b"\x03\xff\xff" * 100):
        with pytest.raises((Malformed, Untrue)):
            PartialState(wrong, root)


def test_an_omitted_record_is_not_mistaken_for_an_absent_one() -> None:
    part, root = made()
    state = PartialState(part, root)
    assert state.get("escort/none") is None
    missed = 0
    for number in range(300):
        try:
            assert state.get(f"escort/{number}") == b"at the border"
        except MissingFromPartialState:
            missed += 1
    assert missed >= 250
    with pytest.raises(MissingFromPartialState):
        state.apply({f"escort/{number}": b"" for number in range(300)})


def test_an_empty_slot_cannot_be_marked_as_used() -> None:
    """The root is the same, but a page that looks fuller than it is would not collapse when it should."""
    whole = RecordingState()
    whole.apply({"escort/1": b"1", "escort/2": b"2"})
    whole.begin()
    whole.get("escort/1")
    part, root = whole.part(), whole.root
    whole.close()
    used = int.from_bytes(part[1:3], "big")
    assert (part[0], used.bit_count()) == (PAGE, 2)
    assert used < 1 << 15
    assert PartialState(part, root).root == root
    fuller = part[:1] + (used | 1 << 15).to_bytes(2, "big") + part[3:]
    for nothing in (bytes((NOTHING,)), bytes((HASH,)) + bytes(32)):
        with pytest.raises(Malformed, match="a slot marked as used is empty"):
            PartialState(fuller + nothing, root)
