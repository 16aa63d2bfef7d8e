"""Signing after the intent is stored, and collecting the peers' signatures."""

import dataclasses

import pytest

from comity._ledger.errors import Misuse, UnknownDurableState
from comity._ledger.tlog.checkpoint import Checkpoint, log_signature
from comity._ledger.tlog.cosignature import cosign
from comity._ledger.tlog.membership import Member, MembershipRegister, Role
from comity._ledger.tlog.note import NoteSignature, NoteSigner, parse_note
from comity._ledger.tlog.policy import parse_policy
from comity._nodes.validator.finality.cosigning import (
    EARLY_MAX_SIZES,
    ConflictingSignature,
    Cosigner,
    FinalityTracker,
    SigningIntent,
)
from tests.support.harnesses.memory_validators import ORIGIN, MemoryValidators
from tests.support.ledger.policies import policy_text

WORLD = MemoryValidators()
ROOT = bytes(range(32))


def checkpoint(size: int, root: bytes = ROOT) -> Checkpoint:
    return Checkpoint(ORIGIN, size, root)


def no_root(size: int) -> bytes:
    return bytes(32)


def executed(*sizes: int, signed_by: str | None = "kz-kgd-1") -> FinalityTracker:
    finality = WORLD.finality()
    for size in sizes:
        finality.executed(checkpoint(size))
        if signed_by:
            finality.signed(checkpoint(size), WORLD.lines(signed_by, checkpoint(size)))
    return finality


# --- signing ---------------------------------------------------------------------------------------------------------


def test_a_size_is_never_signed_with_another_root() -> None:
    cosigner = WORLD.cosigner("kz-kgd-1")
    intent = cosigner.intend(checkpoint(5), 100)
    cosigner.sign(checkpoint(5), intent)
    with pytest.raises(ConflictingSignature, match="size 5 cannot be signed"):
        cosigner.intend(checkpoint(5, bytes(32)), 100)
    with pytest.raises(ConflictingSignature, match="intent is to sign size 5"):
        cosigner.sign(checkpoint(5, bytes(32)), intent)
    with pytest.raises(ConflictingSignature, match="contradicts"):
        cosigner.sign(checkpoint(5, bytes(32)), SigningIntent(5, bytes(32), 100))


def test_a_size_is_never_signed_at_another_time() -> None:
    cosigner = WORLD.cosigner("kz-kgd-1")
    intent = cosigner.intend(checkpoint(5), 100)
    cosigner.sign(checkpoint(5), intent)
    with pytest.raises(ConflictingSignature, match="contradicts"):
        cosigner.sign(checkpoint(5), dataclasses.replace(intent, time_s=101))


def test_nothing_below_what_was_signed_is_ever_signed() -> None:
    cosigner = WORLD.cosigner("kz-kgd-1", SigningIntent(9, ROOT, 100))
    with pytest.raises(ConflictingSignature):
        cosigner.intend(checkpoint(8), 200)
    with pytest.raises(ConflictingSignature):
        cosigner.sign(checkpoint(8), SigningIntent(8, ROOT, 200))


def test_signing_again_after_a_crash_gives_the_same_bytes() -> None:
    first = WORLD.cosigner("kz-kgd-1")
    intent = first.intend(checkpoint(5), 100)
    lines = first.sign(checkpoint(5), intent)
    stored = SigningIntent.decode(intent.encode())
    assert WORLD.cosigner("kz-kgd-1", stored).sign(checkpoint(5), stored) == lines


def test_the_time_of_a_cosignature_does_not_go_back_where_the_ledger_was_lost_and_derived_again() -> None:
    key = WORLD.cosigner("kz-kgd-1")._key
    cosigner = Cosigner("kz-kgd-1", key, [] if key is None else [key], None, not_before_s=1000)
    assert cosigner.intend(checkpoint(6), 400).time_s == 1000
    assert cosigner.intend(checkpoint(6), 1200).time_s == 1200


def test_the_time_of_a_cosignature_does_not_go_back_with_the_clock() -> None:
    cosigner = WORLD.cosigner("kz-kgd-1")
    cosigner.sign(checkpoint(5), cosigner.intend(checkpoint(5), 1000))
    assert cosigner.intend(checkpoint(6), 400).time_s == 1000


@pytest.mark.parametrize("data", [b"", b"\xa0", b"\x80", SigningIntent(5, ROOT, 100).encode()[:-1]])
def test_an_intent_that_cannot_be_read_stops_the_validator(data: bytes) -> None:
    with pytest.raises(UnknownDurableState):
        SigningIntent.decode(data)


# --- collecting ------------------------------------------------------------------------------------------------------


def test_a_checkpoint_is_final_when_both_authorities_signed() -> None:
    finality = executed(5)
    assert finality.conclude() is None
    assert finality.receive("cn-gacc-1", 5, ROOT, WORLD.lines("cn-gacc-1", checkpoint(5)), no_root) is None
    concluded = finality.conclude()
    assert concluded is not None
    size, note = concluded
    assert size == 5
    for authority in ("kz-kgd", "cn-gacc"):
        result = WORLD.policy(authority).check(parse_note(note))
        result.check()
        assert result.checkpoint == checkpoint(5)
    assert finality.conclude() is None


def test_two_validators_of_one_authority_make_nothing_final() -> None:
    finality = executed(5)
    finality.receive("kz-kgd-2", 5, ROOT, WORLD.lines("kz-kgd-2", checkpoint(5)), no_root)
    assert finality.conclude() is None


def test_a_cosignature_without_the_log_signature_of_its_authority_is_not_enough() -> None:
    finality = executed(5)
    finality.receive("cn-gacc-1", 5, ROOT, WORLD.lines("cn-gacc-1", checkpoint(5))[1:], no_root)
    assert finality.conclude() is None
    finality.receive("cn-gacc-2", 5, ROOT, WORLD.lines("cn-gacc-2", checkpoint(5))[:1], no_root)
    assert finality.conclude() is not None


def test_the_lines_of_a_note_have_the_same_order_however_they_arrive() -> None:
    notes = []
    for names in (("kz-kgd-1", "cn-gacc-1"), ("cn-gacc-1", "kz-kgd-1")):
        finality = executed(5, signed_by=None)
        for name in names:
            finality.receive(name, 5, ROOT, reversed(WORLD.lines(name, checkpoint(5))), no_root)
        notes.append(finality.conclude())
    assert notes[0] is not None
    assert notes[0] == notes[1]


@pytest.mark.parametrize("bit", [0, 7, 64 * 8 - 1])
def test_a_forged_signature_changes_nothing(bit: int) -> None:
    finality = executed(5)
    forged = []
    for line in WORLD.lines("cn-gacc-1", checkpoint(5)):
        data = bytearray(line.signature)
        data[-1 - bit // 8] ^= 1 << bit % 8
        forged.append(NoteSignature(line.name, line.key_id, bytes(data)))
    assert finality.receive("cn-gacc-1", 5, ROOT, forged, no_root) is None
    assert finality.refused == 2
    assert finality.conclude() is None
    # The true ones still count afterwards.
    finality.receive("cn-gacc-1", 5, ROOT, WORLD.lines("cn-gacc-1", checkpoint(5)), no_root)
    assert finality.conclude() is not None


def test_a_signature_of_another_size_does_not_count_when_replayed() -> None:
    finality = executed(5, 7)
    finality.receive("cn-gacc-1", 7, ROOT, WORLD.lines("cn-gacc-1", checkpoint(5)), no_root)
    assert finality.conclude() is None
    assert finality.refused == 2


def test_a_line_by_an_unknown_key_is_ignored() -> None:
    finality = executed(5)
    stranger = MemoryValidators()
    assert finality.receive("cn-gacc-1", 5, ROOT, stranger.lines("cn-gacc-1", checkpoint(5)), no_root) is None
    assert finality.conclude() is None


def test_a_line_under_another_validators_name_does_not_count() -> None:
    finality = executed(5)
    log, own = WORLD.lines("kz-kgd-2", checkpoint(5))
    theirs = WORLD.lines("cn-gacc-1", checkpoint(5))[1]
    finality.receive("cn-gacc-1", 5, ROOT, [log, NoteSignature(theirs.name, theirs.key_id, own.signature)], no_root)
    assert finality.conclude() is None


def test_a_valid_signature_of_another_root_is_evidence() -> None:
    finality = executed(5)
    other = checkpoint(5, bytes(32))
    divergence = finality.receive("cn-gacc-1", 5, other.root, WORLD.lines("cn-gacc-1", other), no_root)
    assert divergence is not None
    assert (divergence.signer, divergence.size) == ("cn-gacc-1", 5)
    # A third party checks the evidence with nothing but the policy.
    result = WORLD.policy("cn-gacc").check(parse_note(divergence.note))
    assert result.checkpoint == other
    assert result.signed == ("cn-gacc-1",)


def test_a_lie_about_a_size_that_is_final_is_evidence_too() -> None:
    finality = executed(5)
    finality.receive("cn-gacc-1", 5, ROOT, WORLD.lines("cn-gacc-1", checkpoint(5)), no_root)
    assert finality.conclude() is not None
    other = checkpoint(5, bytes(32))
    assert finality.receive("cn-gacc-2", 5, other.root, WORLD.lines("cn-gacc-2", other), no_root) is not None


def test_a_size_inside_a_block_is_compared_with_the_tree() -> None:
    finality = executed(5, 9)
    other = checkpoint(7, bytes([1]) * 32)
    assert finality.receive("cn-gacc-1", 7, other.root, WORLD.lines("cn-gacc-1", other), no_root) is not None
    same = checkpoint(7, no_root(7))
    assert finality.receive("cn-gacc-1", 7, same.root, WORLD.lines("cn-gacc-1", same), no_root) is None


def test_another_root_without_a_valid_signature_is_no_evidence() -> None:
    finality = executed(5)
    lines = WORLD.lines("cn-gacc-1", checkpoint(5))  # of the true root, claimed for another
    assert finality.receive("cn-gacc-1", 5, bytes(32), lines, no_root) is None
    assert finality.receive("cn-gacc-1", 5, b"short", lines, no_root) is None


def test_early_signatures_are_buffered_and_used() -> None:
    finality = executed(5)
    finality.receive("cn-gacc-1", 8, ROOT, WORLD.lines("cn-gacc-1", checkpoint(8)), no_root)
    assert finality.early() == []
    finality.executed(checkpoint(8))
    finality.signed(checkpoint(8), WORLD.lines("kz-kgd-1", checkpoint(8)))
    for early in finality.early():
        finality.receive(*early, no_root)
    concluded = finality.conclude()
    assert concluded is not None
    assert concluded[0] == 8


def test_the_buffer_of_early_signatures_is_bounded_and_keeps_the_newest() -> None:
    finality = executed(5)
    line = WORLD.lines("cn-gacc-1", checkpoint(8))
    for size in range(10, 10 + 10 * EARLY_MAX_SIZES):
        finality.receive("cn-gacc-1", size, ROOT, line, no_root)
    finality.executed(checkpoint(100_000))
    kept = [size for _, size, _, _ in finality.early()]
    assert len(kept) == EARLY_MAX_SIZES
    assert max(kept) == 9 + 10 * EARLY_MAX_SIZES


def test_a_peer_that_is_behind_gets_all_the_lines_of_the_final_note() -> None:
    ahead, behind = executed(5), executed(5, signed_by=None)
    ahead.receive("cn-gacc-1", 5, ROOT, WORLD.lines("cn-gacc-1", checkpoint(5)), no_root)
    ahead.conclude()
    assert ahead.answer(0, 4, b"") == []
    for size, root, lines in ahead.answer(0, 5, b""):
        behind.receive("kz-kgd-1", size, root, lines, no_root)
    concluded = behind.conclude()
    assert concluded is not None
    assert concluded[1] == ahead.final_note


def test_a_peer_with_other_voters_than_our_final_note_gets_our_own_signature() -> None:
    """cn-gacc-2 was promoted in the place of cn-gacc-1 when the ledger stood here already, and signed it late."""
    ahead, behind = executed(5), executed(5)
    ahead.receive("cn-gacc-1", 5, ROOT, WORLD.lines("cn-gacc-1", checkpoint(5)), no_root)
    assert ahead.conclude() is not None
    ahead.signed(checkpoint(5), WORLD.lines("cn-gacc-2", checkpoint(5)))
    voters = MembershipRegister.of_genesis(WORLD.genesis).of(Role.VOTER)
    behind.set_voters([each for each in voters if each.name != "cn-gacc-1"], WORLD.policy())
    for size, root, lines in ahead.answer(0, 5, b""):
        behind.receive("cn-gacc-2", size, root, lines, no_root)
    concluded = behind.conclude()
    assert concluded is not None
    assert "cn-gacc-2" in {line.name for line in parse_note(concluded[1]).signatures}
    # Not to whom it is of no use: it is final there, or not executed yet.
    assert ahead.answer(5, 5, ROOT) == []
    assert ahead.answer(0, 4, b"") == []


def test_a_demoted_validator_that_repeats_its_signature_after_a_crash_still_tracks_finality() -> None:
    """Found by a fresh seed: it had joined after genesis, signed, was demoted, lost its power, and signed again what it
    had written down. Every cosignature that came after that failed in it.
    """
    key = NoteSigner.generate()
    genesis = MembershipRegister.of_genesis(WORLD.genesis)
    former = Member("kz-kgd-3", "kz-kgd", Role.OBSERVER, "", key.public_key)
    finality = FinalityTracker(WORLD.genesis, WORLD.policy(), None, [former])
    finality.set_voters(genesis.of(Role.VOTER), WORLD.policy())
    finality.executed(checkpoint(5))
    own = cosign(key, former.name, checkpoint(5), 1)
    finality.signed(checkpoint(5), [log_signature(WORLD.log_keys["kz-kgd"], checkpoint(5)), own])
    for name in ("kz-kgd-1", "cn-gacc-1"):
        finality.receive(name, 5, ROOT, WORLD.lines(name, checkpoint(5)), no_root)
    concluded = finality.conclude()
    assert concluded is not None
    assert {line.name for line in parse_note(concluded[1]).signatures} == {ORIGIN, "kz-kgd-1", "cn-gacc-1"}


def test_a_final_note_that_has_the_own_signature_in_it_is_sent_once() -> None:
    ahead = executed(5)
    ahead.receive("cn-gacc-1", 5, ROOT, WORLD.lines("cn-gacc-1", checkpoint(5)), no_root)
    assert ahead.conclude() is not None
    assert len(ahead.answer(0, 5, b"")) == 1


def test_a_final_note_is_found_again_after_a_start() -> None:
    finality = executed(5)
    finality.receive("cn-gacc-1", 5, ROOT, WORLD.lines("cn-gacc-1", checkpoint(5), 1234), no_root)
    concluded = finality.conclude()
    assert concluded is not None
    again = WORLD.finality(concluded[1])
    assert again.final_size == 5
    assert again.times["cn-gacc"].time_s == 1234
    assert again.cosigned_at(concluded[1]) == {"kz-kgd": 1_800_000_000, "cn-gacc": 1234}


def test_validators_with_different_final_checkpoints_of_one_size_detect_the_fork() -> None:
    other_root = bytes(32)
    here, there = executed(5), WORLD.finality()
    there.executed(checkpoint(5, other_root))
    there.signed(checkpoint(5, other_root), WORLD.lines("kz-kgd-2", checkpoint(5, other_root)))
    here.receive("cn-gacc-1", 5, ROOT, WORLD.lines("cn-gacc-1", checkpoint(5)), no_root)
    there.receive("cn-gacc-1", 5, other_root, WORLD.lines("cn-gacc-1", checkpoint(5, other_root)), no_root)
    assert here.conclude() is not None
    assert there.conclude() is not None
    assert here.answer(5, 5, ROOT) == []
    ((size, root, lines),) = here.answer(there.final_size, 5, there.final_root)
    divergence = there.receive("kz-kgd-1", size, root, lines, no_root)
    assert divergence is not None
    assert divergence.cosigners == {"kz-kgd-1", "cn-gacc-1"}


def test_validators_with_final_checkpoints_of_different_sizes_detect_the_fork() -> None:
    """A liar who keeps one history a block longer than the other must not keep the two from noticing."""
    shorter, longer, other_root = WORLD.finality(), executed(5, 9), bytes(32)
    shorter.executed(checkpoint(7, other_root))
    shorter.signed(checkpoint(7, other_root), WORLD.lines("kz-kgd-2", checkpoint(7, other_root)))
    shorter.receive("cn-gacc-1", 7, other_root, WORLD.lines("cn-gacc-1", checkpoint(7, other_root)), no_root)
    longer.receive("cn-gacc-1", 9, ROOT, WORLD.lines("cn-gacc-1", checkpoint(9)), no_root)
    assert shorter.conclude() is not None
    assert longer.conclude() is not None
    assert longer.answer(shorter.final_size, 7, shorter.final_root) == []
    ((size, root, lines),) = shorter.answer(longer.final_size, 9, longer.final_root)
    divergence = longer.receive("kz-kgd-2", size, root, lines, lambda _: ROOT)
    assert divergence is not None
    assert divergence.cosigners == {"kz-kgd-2", "cn-gacc-1"}
    # Nothing is held against a peer that is merely behind.
    assert longer.receive("kz-kgd-2", size, root, lines, lambda _: other_root) is None


def test_malformed_roots_and_signatures_are_not_buffered() -> None:
    finality = executed(5)
    line = WORLD.lines("cn-gacc-1", checkpoint(8))[1]
    finality.receive("cn-gacc-1", 8, bytes(1_000_000), [line], no_root)
    finality.receive("cn-gacc-1", 9, ROOT, [NoteSignature(line.name, line.key_id, bytes(1_000_000))], no_root)
    finality.executed(checkpoint(100))
    assert finality.early() == []


def test_another_root_signed_only_by_a_log_key_is_attributed_to_its_authority() -> None:
    finality = executed(5)
    lies = WORLD.lines("cn-gacc-1", checkpoint(5, bytes(32)))[:1]
    divergence = finality.receive("cn-gacc-1", 5, bytes(32), lies, no_root)
    assert divergence is not None
    assert (divergence.signer, divergence.cosigners) == ("cn-gacc log", frozenset())


@pytest.mark.parametrize(
    ("signers", "lacking"),
    [
        ((), {"kz-kgd": ("kz-kgd-1", "kz-kgd-2"), "cn-gacc": ("cn-gacc-1", "cn-gacc-2")}),
        (("kz-kgd-1", "cn-gacc-1"), {"kz-kgd": ("kz-kgd-2",), "cn-gacc": ("cn-gacc-2",)}),
        (("kz-kgd-1", "kz-kgd-2", "cn-gacc-2"), {"cn-gacc": ("cn-gacc-1",)}),
        (("kz-kgd-1", "kz-kgd-2", "cn-gacc-1", "cn-gacc-2"), {}),
    ],
)
def test_with_a_majority_policy_the_missing_validators_are_named(
    signers: tuple[str, ...], lacking: dict[str, tuple[str, ...]]
) -> None:
    world = MemoryValidators()
    policy = parse_policy(policy_text(world.genesis, "kz-kgd", majority=True).encode())
    finality = FinalityTracker(world.genesis, policy, None)
    assert finality.lacking() == {}
    checkpoint = Checkpoint(ORIGIN, 5, bytes(32))
    finality.executed(checkpoint)
    for name in signers:
        finality.receive(name, 5, bytes(32), world.lines(name, checkpoint), lambda _: bytes(32))
    assert finality.lacking() == lacking
    assert (finality.conclude() is not None) is (not lacking)
    assert lacking or finality.lacking() == {}


def test_where_only_the_line_of_the_log_key_is_missing_its_authority_is_named_and_no_validator() -> None:
    world = MemoryValidators()
    finality = world.finality()
    checkpoint = Checkpoint(ORIGIN, 5, bytes(32))
    finality.executed(checkpoint)
    for name, kept in (("kz-kgd-1", slice(1, 2)), ("cn-gacc-1", slice(0, 2))):
        finality.receive(name, 5, bytes(32), world.lines(name, checkpoint)[kept], lambda _: bytes(32))
    assert finality.conclude() is None
    assert finality.lacking() == {"kz-kgd": ()}


def hear(finality, signer, size, root=ROOT):
    return finality.receive(signer, size, root, WORLD.lines(signer, checkpoint(size, root)), no_root)


def final_at(size, *later):
    finality = executed(size, *later)
    hear(finality, "cn-gacc-1", size)
    assert finality.conclude()[0] == size
    return finality


def cosigners_of(note):
    return [line.name for line in parse_note(note).signatures if line.name != ORIGIN]


def test_signing_needs_both_a_cosigner_key_and_a_log_key():
    key = WORLD.cosigners["kz-kgd-1"]
    for cosigner in (Cosigner("kz-kgd-1", None, [key], None), Cosigner("kz-kgd-1", key, [], None)):
        with pytest.raises(Misuse):
            cosigner.sign(checkpoint(5), SigningIntent(5, ROOT, 100))


def test_a_later_checkpoint_keeps_its_signatures_when_an_earlier_one_becomes_final():
    finality = final_at(5, 9)
    hear(finality, "cn-gacc-1", 9)
    assert finality.conclude()[0] == 9


def test_a_pending_checkpoint_loses_the_cosignature_of_a_removed_voter():
    finality = executed(5)
    hear(finality, "cn-gacc-1", 5)
    voters = MembershipRegister.of_genesis(WORLD.genesis).of(Role.VOTER)
    finality.set_voters([each for each in voters if each.name != "cn-gacc-1"], WORLD.policy())
    assert cosigners_of(finality.signed_note(5)) == ["kz-kgd-1"]


def test_a_checkpoint_that_nobody_has_signed_has_no_note():
    assert executed(5, signed_by=None).signed_note(5) is None


def test_early_lines_of_strangers_are_not_buffered():
    finality = executed(5)
    finality.receive("cn-gacc-1", 9, ROOT, [cosign(NoteSigner.generate(), "stranger", checkpoint(9), 1)], no_root)
    finality.executed(checkpoint(9))
    assert finality.early() == []


@pytest.mark.parametrize(("majority", "signer"), [(True, "kz-kgd-1"), (False, "kz-kgd-2")])
def test_a_cosignature_that_adds_nothing_costs_no_verification(majority, signer):
    policy = parse_policy(policy_text(WORLD.genesis, "kz-kgd", majority=majority).encode())
    finality = FinalityTracker(WORLD.genesis, policy, None)
    finality.executed(checkpoint(5))
    hear(finality, "kz-kgd-1", 5)
    finality.receive(signer, 5, ROOT, WORLD.lines(signer, checkpoint(6)), no_root)
    assert finality.refused == 0


def test_after_a_restart_the_final_root_is_compared_without_reading_the_ledger():
    finality = WORLD.finality(final_at(5).final_note)
    finality.executed(checkpoint(9))
    assert hear(finality, "cn-gacc-2", 5) is None
    assert hear(finality, "cn-gacc-2", 5, bytes(32)).our_root == ROOT


def test_a_signature_of_an_empty_tree_is_no_divergence():
    assert hear(final_at(5), "cn-gacc-2", 0) is None


def test_a_watched_validator_vouches_only_for_the_sizes_that_it_has_signed():
    finality = final_at(5, 9)
    for size in (5, 9):
        finality.watch("cn-gacc-2", size)
        assert finality.attested("cn-gacc-2", size) is None
        hear(finality, "cn-gacc-2", size)
        assert cosigners_of(finality.attested("cn-gacc-2", size)) == ["cn-gacc-2"]


def test_absent_validators_are_named_only_where_the_policy_needs_them():
    reachable = {"kz-kgd-1", "cn-gacc-2"}
    assert WORLD.finality().absent_cosigners(reachable) == {}
    strict = parse_policy(policy_text(WORLD.genesis, "kz-kgd", majority=True).encode())
    absent = FinalityTracker(WORLD.genesis, strict, None).absent_cosigners(reachable)
    assert absent == {"kz-kgd": ("kz-kgd-2",), "cn-gacc": ("cn-gacc-1",)}


def test_a_peer_at_our_final_size_gets_only_our_pending_signature():
    finality = final_at(5, 9)
    pending = [(9, ROOT, WORLD.lines("kz-kgd-1", checkpoint(9)))]
    assert finality.answer(5, 9, ROOT) == pending
    assert finality.answer(5, 9, b"") == pending, "a peer that states no root has not forked"
    assert WORLD.finality(finality.final_note).answer(5, 9, ROOT) == []
