"""Extra cosignatures from validators and witnesses are verified and stored, and delay nothing."""

from collections.abc import Sequence
from dataclasses import replace
from unittest.mock import patch

import pytest

from comity._ledger.errors import Malformed, Untrue
from comity._ledger.store.interface import StoreUnavailable
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.cosignature import MlDsaCosigner, cosign, cosignature_timestamp_s
from comity._ledger.tlog.note import (
    NoteSignature,
    NoteSigner,
    format_signature,
    format_vkey,
    parse_note,
)
from comity._ledger.tlog.policy import parse_policy, verify_checkpoint
from comity._ledger.tlog.policy_succession import policies_over
from comity._ledger.tlog.signed_changes import verify_chain
from comity._ledger.tlog.witness_protocol import add_checkpoint_request, parse_witness_lines, parse_witness_size
from comity._nodes.validator.finality.extra_cosignatures import (
    MAX_DRAFTS,
    MIN_ANSWER_S,
    CosignatureDraft,
    ExtraCosignatureCollector,
)
from comity._nodes.validator.finality.witness_client import (
    FIRST_BACKOFF_S,
    MAX_BACKOFF_S,
    WitnessClient,
    WitnessRequestFailed,
    WitnessResponse,
)
from tests.nodes.validator.finality.extra_cosignatures_support import (
    NOW_S,
    PQ,
    THIRD,
    URL,
    HonestWitness,
    finalise,
    further_policy,
    keys_of,
)
from tests.support.harnesses.toy_chain import ORIGIN, ToyChain
from tests.support.ledger.exchanged import Exchanged


@pytest.fixture
def world() -> ToyChain:
    made = ToyChain()
    made.grow(3)
    finalise(made)
    return made


def further(world: ToyChain, name: str = "kz-kgd-1", quorum: str = "all") -> ExtraCosignatureCollector:
    return ExtraCosignatureCollector(
        name, world.chain, world.store, parse_policy(further_policy(world, quorum)), keys_of(name)
    )


def begun(of: ExtraCosignatureCollector, at_s: float = 0.0) -> CosignatureDraft:
    draft = of.begin(at_s, NOW_S, 30)
    assert draft is not None
    return draft


def tell(draft: CosignatureDraft, to: ExtraCosignatureCollector, at_s: float = 100.0) -> CosignatureDraft | None:
    return to.receive(draft.checkpoint.size, draft.checkpoint.root, draft.all_lines(), at_s, NOW_S + 1)


def test_a_note_is_stored_once_all_required_cosigners_have_signed(world: ToyChain) -> None:
    kz, cn = further(world), further(world, "cn-gacc-1")
    draft = begun(kz)
    assert kz.newest is None
    answer = tell(draft, cn)
    assert answer is not None
    assert tell(answer, kz) is None
    assert kz.newest is None
    assert kz.add(draft, WitnessClient(URL, world.chain, HonestWitness()).ask(draft))
    size, note = kz.newest or (0, b"")
    assert size == world.chain.size
    policy = parse_policy(further_policy(world))
    assert verify_checkpoint(note, policy).root == world.chain.root
    assert verify_checkpoint(note, parse_policy(world.policy("cn-gacc"))).size == size
    assert {name: each.size for name, each in kz.cosigners.items()} == dict.fromkeys(kz.cosigners, size)
    assert kz.at_or_after(1) == kz.at_or_after(size) == (size, note)
    assert kz.at_or_after(size + 1) is None


def test_a_note_is_stored_once_a_full_disk_has_space_again(world: ToyChain, monkeypatch: pytest.MonkeyPatch) -> None:
    """Nothing new is ordered, and everybody has signed: nobody sends another line that it could go with."""
    collecting = further(world, quorum="any")
    write = world.store.write

    def refuse(*_: object, **__: object) -> None:
        raise StoreUnavailable("the disk is full")

    monkeypatch.setattr(world.store, "write", refuse)
    with pytest.raises(StoreUnavailable):
        begun(collecting)
    with pytest.raises(StoreUnavailable):
        begun(collecting)
    monkeypatch.setattr(world.store, "write", write)
    begun(collecting)
    assert (collecting.newest or (0, b""))[0] == world.chain.size


def test_a_witness_still_counts_after_all_validators_were_replaced() -> None:
    """The policy file names those of before; as long as nobody leads it on nothing is ever complete again."""
    exchanged = Exchanged()
    world = exchanged.world
    world.grow(3)
    world.chain.put_cosigned(world.chain.size, exchanged.note())
    policy = parse_policy(further_policy(world, quorum="any"))
    collecting = ExtraCosignatureCollector("kz-kgd-3", world.chain, world.store, policy, ())
    draft = begun(collecting)
    witness = HonestWitness()
    assert collecting.add(draft, WitnessClient(URL, world.chain, witness).ask(draft))
    assert collecting.newest is None
    led_on = policies_over(policy, verify_chain(world.genesis, exchanged.changes))[-1]
    collecting.follow(led_on)
    draft = begun(collecting)
    collecting.follow(led_on)
    assert begun(collecting) is draft, "and what is begun goes on"
    assert collecting.add(draft, WitnessClient(URL, world.chain, witness).ask(draft))
    size, note = collecting.newest or (0, b"")
    assert verify_checkpoint(note, led_on).size == size == world.chain.size


def test_stored_notes_survive_a_restart(world: ToyChain) -> None:
    kz = further(world, quorum="any")
    begun(kz)
    assert further(world).newest == kz.newest is not None


def test_only_the_newest_size_gets_a_timestamp(world: ToyChain) -> None:
    kz, cn = further(world), further(world, "cn-gacc-1")
    draft = begun(kz)
    assert [cosignature_timestamp_s(line) for line in draft.further.values()] == [NOW_S]
    world.grow(1)
    answer = tell(draft, cn)
    assert answer is not None
    times = {line.name: cosignature_timestamp_s(line) for line in answer.further.values()}
    assert times == {"kz-kgd-1": NOW_S, "cn-gacc-1": 0}


def test_our_times_never_go_back(world: ToyChain) -> None:
    kz = further(world)
    begun(kz)
    world.grow(1)
    finalise(world)
    later = kz.begin(100.0, NOW_S - 500, 30)
    assert later is not None
    assert [cosignature_timestamp_s(line) for line in later.further.values()] == [NOW_S]


def test_one_draft_is_started_per_interval_and_reused_while_nothing_is_new(world: ToyChain) -> None:
    kz = further(world)
    draft = begun(kz)
    assert kz.begin(1.0, NOW_S, 30) is draft
    world.grow(1)
    finalise(world)
    assert kz.begin(29.0, NOW_S, 30) is None
    assert begun(kz, 30.0).checkpoint.size == world.chain.size


def test_no_draft_is_started_before_anything_is_final() -> None:
    empty = ToyChain()
    assert further(empty).begin(0.0, NOW_S, 30) is None


def altered(draft: CosignatureDraft, **changes: object) -> Sequence[NoteSignature]:
    return [replace(line, **changes) for line in draft.all_lines()]  # type: ignore[arg-type]


def test_nothing_is_signed_for_a_peer_without_a_valid_extra_cosignature(world: ToyChain) -> None:
    draft = begun(further(world))
    size, root, lines = draft.checkpoint.size, draft.checkpoint.root, draft.all_lines()
    for what, brought in {
        "the classical lines alone": draft.lines,
        "a further line that is not valid": [
            *draft.lines,
            *(replace(x, signature=bytes(2428)) for x in draft.further.values()),
        ],
        "no log line": list(draft.further.values()),
        "a bad classical line": [replace(lines[0], signature=bytes(64)), *lines[1:]],
        "too many lines": lines * 20,
        "nothing": [],
    }.items():
        cn = further(world, "cn-gacc-1")
        assert cn.receive(size, root, list(brought), 0.0, NOW_S) is None, what
        assert all(each.size == 0 for each in cn.cosigners.values()), what
        assert cn.newest is None


def test_another_root_or_a_size_that_was_not_executed_here_is_not_signed(world: ToyChain) -> None:
    draft = begun(further(world))
    cn = further(world, "cn-gacc-1")
    assert cn.receive(draft.checkpoint.size, bytes(32), draft.all_lines(), 0.0, NOW_S) is None
    for size in (0, -1, draft.checkpoint.size + 1, 1 << 62):
        assert cn.receive(size, draft.checkpoint.root, draft.all_lines(), 1.0, NOW_S) is None


def test_repeated_requests_do_not_each_get_a_signature(world: ToyChain) -> None:
    kz, cn = further(world), further(world, "cn-gacc-1")
    first = begun(kz)
    world.grow(1)
    finalise(world)
    second = begun(kz, 100.0)
    assert tell(first, cn, 50.0) is not None
    assert tell(second, cn, 50.0 + MIN_ANSWER_S / 2) is None
    assert tell(second, cn, 50.0 + 2 * MIN_ANSWER_S) is not None
    assert tell(second, cn, 60.0) is None  # nothing new to say


def test_drafts_do_not_pile_up(world: ToyChain) -> None:
    kz = further(world)
    for number in range(MAX_DRAFTS + 3):
        world.grow(1)
        finalise(world)
        begun(kz, 100.0 * number)
    assert len(kz._drafts) == MAX_DRAFTS


def test_a_validator_without_a_key_still_collects(world: ToyChain) -> None:
    kz, observer = further(world), further(world, "kz-kgd-2", "any")
    assert tell(begun(kz), observer) is None
    assert observer.newest is not None


def test_a_validly_signed_checkpoint_of_another_history_is_not_cosigned(world):
    forked = Checkpoint(ORIGIN, world.chain.size, bytes(32))
    lines = [*parse_note(world.note(forked)).signatures, PQ["kz-kgd-1"].cosign("kz-kgd-1", forked, NOW_S)]
    cn = further(world, "cn-gacc-1", "any")
    assert cn.receive(forked.size, forked.root, lines, 0.0, NOW_S) is None
    assert cn.newest is None


def test_ordinary_cosignatures_do_not_delay_the_answer_to_extra_ones(world):
    draft = begun(further(world))
    cn = further(world, "cn-gacc-1")
    cn.receive(draft.checkpoint.size, draft.checkpoint.root, draft.lines, 0.0, NOW_S)
    assert tell(draft, cn, 0.0) is not None


def test_a_note_is_written_once_and_has_each_line_once(world):
    draft = begun(further(world))
    policy = parse_policy(further_policy(world, "any"))
    observer = ExtraCosignatureCollector("kz-kgd-2", world.chain, world.store, policy, None)
    with patch.object(world.store, "write", wraps=world.store.write) as write:
        tell(draft, observer)
        tell(draft, observer)
    assert write.call_count == 1
    assert parse_note(observer.newest[1]).signatures == draft.all_lines()


def test_a_cosigner_keeps_its_status_under_a_new_policy(world):
    kz = further(world)
    begun(kz)
    kz.follow(parse_policy(further_policy(world, "any")))
    assert kz.cosigners["kz-kgd-1-pq"].size == world.chain.size


def test_nothing_is_collected_or_served_once_the_policy_names_no_extra_cosigner(world):
    kz = further(world, quorum="any")
    begun(kz)
    kz.follow(parse_policy(world.policy()))
    assert (kz.begin(100.0, NOW_S, 30), kz.newest, kz.at_or_after(1)) == (None, None, None)


# --- asking a witness -------------------------------------------------------------------------------------------------


def test_a_witness_is_asked_from_the_size_that_it_knows(world: ToyChain) -> None:
    witness = HonestWitness()
    feed = WitnessClient(URL + "/", world.chain, witness)
    kz = further(world)
    for number in range(3):
        draft = begun(kz, 100.0 * number)
        assert kz.add(draft, feed.ask(draft))
        assert feed.known_size == draft.checkpoint.size
        world.grow(2)
        finalise(world)
    assert witness.requests == 3


def test_a_witness_corrects_our_assumed_size_and_the_request_is_repeated(world: ToyChain) -> None:
    witness = HonestWitness()
    kz = further(world)
    WitnessClient(URL, world.chain, witness).ask(begun(kz))
    world.grow(1)
    finalise(world)
    draft = begun(kz, 100.0)
    restarted = WitnessClient(URL, world.chain, witness)  # knows nothing of what it got before
    assert kz.add(draft, restarted.ask(draft))
    assert (witness.requests, witness.size) == (3, world.chain.size)
    assert restarted.ask(draft)  # the same size again: the witness signs it anew


def test_a_witness_that_is_ahead_of_us_is_skipped_until_we_catch_up(world: ToyChain) -> None:
    kz = further(world)
    draft = begun(kz)
    with pytest.raises(WitnessRequestFailed, match="already"):
        WitnessClient(URL, world.chain, HonestWitness(size=draft.checkpoint.size + 5, root=bytes(32))).ask(draft)


def test_a_witness_with_another_root_at_our_size_is_reported(world: ToyChain) -> None:
    draft = begun(further(world))
    with pytest.raises(WitnessRequestFailed, match="a different root"):
        WitnessClient(URL, world.chain, HonestWitness(size=draft.checkpoint.size, root=bytes(32))).ask(draft)


@pytest.mark.parametrize(
    ("answer", "words"),
    [
        (WitnessResponse(404, "text/plain", b"unknown log"), "does not know this log"),
        (WitnessResponse(503, "text/plain", b"closed today"), "closed today"),
        (WitnessResponse(403, "text/plain", b""), "does not trust"),
        (WitnessResponse(422, "text/plain", b""), "consistency proof"),
        (WitnessResponse(400, "text/plain", b""), "malformed"),
        (WitnessResponse(500, "text/html", b"\x1b[2J<html>"), "refuses"),
        (WitnessResponse(409, "text/plain", b"5\n"), "expected text/x.tlog.size"),
        (WitnessResponse(409, "text/x.tlog.size", b"five\n"), "expected a size"),
        (WitnessResponse(409, "text/x.tlog.size", b"5"), "expected a size"),
        (WitnessResponse(409, "text/x.tlog.size", b"05\n"), "expected a size"),
        (WitnessResponse(200, "text/plain", b""), "signature lines"),
        (WitnessResponse(200, "text/plain", b"\xff\xfe\n"), "signature lines"),
        (WitnessResponse(200, "text/plain", b"\xe2\x80\x94 w1 AAAA\n"), "signature lines"),
        (WitnessResponse(200, "text/plain", b"text\n\n\xe2\x80\x94 w1 AAAAAAAA\n"), "only signature lines"),
        (WitnessResponse(200, "text/plain", bytes(300_000)), "too large"),
    ],
    ids=lambda value: None if isinstance(value, str) else f"{value.status}-{len(value.body)}",
)
def test_an_invalid_witness_response_is_an_error(world: ToyChain, answer: WitnessResponse, words: str) -> None:
    draft = begun(further(world))
    with pytest.raises(WitnessRequestFailed, match=words) as caught:
        WitnessClient(URL, world.chain, HonestWitness(fails=answer)).ask(draft)
    assert str(caught.value).isprintable()


def test_a_line_that_the_witness_did_not_make_for_this_checkpoint_is_not_stored(world: ToyChain) -> None:
    kz = further(world)
    draft = begun(kz)
    older = Checkpoint(ORIGIN, 1, world.chain.root_at(1))
    wrong = cosign(THIRD, "witness.example/w1", older, NOW_S)
    stranger = cosign(NoteSigner(bytes(32)), "witness.example/w1", draft.checkpoint, NOW_S)
    assert not kz.add(draft, [wrong, stranger])
    assert "bad_signature" in kz.cosigners["w1"].trouble
    assert kz.newest is None


def test_an_unresponsive_witness_is_retried_with_backoff(world: ToyChain) -> None:
    feed = WitnessClient(URL, world.chain, HonestWitness())
    waits, now_s = [], 0.0
    for _ in range(12):
        feed.failed(now_s)
        before = now_s
        while not feed.is_due(now_s):
            now_s += FIRST_BACKOFF_S
        waits.append(now_s - before)
    assert waits[:3] == [5, 10, 20]
    assert waits[-1] == MAX_BACKOFF_S
    feed.succeeded()
    assert feed.is_due(now_s)


def test_the_body_of_a_request_is_that_of_the_specification() -> None:
    body = add_checkpoint_request(7, [bytes(32), b"\xff" * 32], b"origin\n8\n")
    assert body == (
        b"old 7\n"
        b"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=\n"
        b"//////////////////////////////////////////8=\n"
        b"\n"
        b"origin\n8\n"
    )
    assert add_checkpoint_request(0, [], b"x") == b"old 0\n\nx"
    assert parse_witness_size(b"20852014\n") == 20852014
    for bad in (b"", b"\n", b"-1\n", b"1\n\n", b" 1\n", b"1" * 300_000):
        with pytest.raises(Malformed):
            parse_witness_size(bad)
    line = format_signature(cosign(THIRD, "w1", Checkpoint(ORIGIN, 1, bytes(32)), 5)).encode()
    assert len(parse_witness_lines(line * 3)) == 3
    with pytest.raises((Malformed, Untrue)):
        parse_witness_lines(line * 65)


def test_lag_is_measured_from_the_oldest_final_entry_without_extra_cosignatures() -> None:
    world = ToyChain()
    kz, cn = further(world), further(world, "cn-gacc-1")
    assert kz.health(NOW_S * 1000).lag_ms == 0, "nothing is final"
    world.chain.put_cosigned(1, world.note(Checkpoint(ORIGIN, 1, world.chain.root_at(1))))
    assert (kz.health(NOW_S * 1000).size, kz.health(NOW_S * 1000).lag_ms) == (0, 0), "the genesis record is in no block"
    world.grow(3)
    finalise(world)
    of_first_ms, now_ms = world.chain.block(1).time_ms, world.chain.block(3).time_ms + 7_000
    assert kz.health(now_ms).lag_ms == now_ms - of_first_ms
    draft = begun(kz)
    answer = tell(draft, cn)
    assert answer is not None
    tell(answer, kz)
    kz.add(draft, WitnessClient(URL, world.chain, HonestWitness()).ask(draft))
    covered, height = world.chain.size, world.chain.height
    assert (kz.health(now_ms).size, kz.health(now_ms).lag_ms) == (covered, 0)
    world.grow(2)
    assert kz.health(now_ms).lag_ms == 0, "what is not final does not wait for these"
    finalise(world)
    assert kz.health(now_ms + 60_000).lag_ms == now_ms + 60_000 - world.chain.block(height + 1).time_ms
    assert kz.health(0).lag_ms == 0, "a clock behind the blocks' time"
    assert {each.name: each.size for each in kz.health(now_ms).cosigners} == dict.fromkeys(kz.cosigners, covered)


def test_validators_that_want_different_signatures_do_not_reply_to_each_other_forever(world: ToyChain) -> None:
    """Each authority may ask for a signature that the other does not know."""
    shared = MlDsaCosigner(bytes([7]) * 32)
    everybody = []
    for name in PQ:
        lines = (
            f"witness own {format_vkey(PQ[name].verifier(name))}\nwitness shared {format_vkey(shared.verifier('s'))}\n"
            "group further all own shared\ngroup everybody all both further\nquorum everybody\n"
        )
        policy = parse_policy(world.policy().replace(b"quorum both\n", lines.encode()))
        each = ExtraCosignatureCollector(name, world.chain, world.store, policy, keys_of(name))
        draft = begun(each)
        each.add(draft, [shared.cosign("s", draft.checkpoint, 0)])
        assert each.is_complete(draft)
        everybody.append(each)
    said: CosignatureDraft | None = draft
    answers = 0
    while said is not None and answers < 20:
        answers += 1
        checkpoint = said.checkpoint
        said = everybody[answers % 2 - 1].receive(
            checkpoint.size, checkpoint.root, said.all_lines(), 1 + 0.3 * answers, NOW_S
        )
    assert answers < 5
