"""Receipts and passes get enough signatures from each side, and only for final facts that the signer confirms."""

import asyncio
from dataclasses import replace

import pytest

from comity._contracts.declaration.record import declaration_key, decode_declaration
from comity._contracts.escort.record import movement_key
from comity._contracts.proofs.crossing_pass import parse_facts, verify_pass
from comity._contracts.proofs.pass_facts import pass_facts
from comity._ledger.keys.token import KeyUnavailable
from comity._ledger.merkle import EMPTY_ROOT, leaf_hash
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.policy import parse_policy
from comity._ledger.tlog.receipt import format_transparent, parse_transparent, verify_receipt
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.finality import attestations as attesting
from comity._nodes.validator.finality.attestations import MAX_APART_S, AttestationRefused, NotEnoughSigners
from tests.nodes.attesters import NAMES, Network
from tests.support.contracts import corridor as c
from tests.support.contracts import stages
from tests.support.ledger.policies import policy_text
from tests.support.proofs.receipts import verify_transparent
from tests.support.waiting import until


@pytest.fixture(autouse=True)
async def passing_time(clock, monkeypatch):
    """Advance the clock whenever nothing else can happen, so that only a query without an answer times out."""
    monkeypatch.setattr("comity._nodes.validator.finality.final_state.WAIT_S", 0.1)
    advancing = asyncio.create_task(clock.advance_until(asyncio.Event().wait()))
    yield
    advancing.cancel()


def final_network(movement: str = "started") -> tuple[Network, Checkpoint, bytes]:
    """A network with one final statement; its checkpoint and bytes."""
    network = Network(movement)
    statement = network.world.enrol()
    checkpoint = network.append(statement)
    network.finalise(checkpoint)
    return network, checkpoint, statement.raw


# --- receipts --------------------------------------------------------------------------------------------------------


async def test_a_transparent_statement_has_a_receipt_of_each_authority_and_both_policies_accept_it() -> None:
    network, checkpoint, raw = final_network()
    receipts = await network.nodes["kz-kgd-1"].attesting.receipts(1, checkpoint)
    transparent = parse_transparent(format_transparent(raw, receipts))
    for authority in ("kz-kgd", "cn-gacc"):
        assert verify_transparent(transparent, network.world.policy(authority)) == ("kz-kgd-1", "cn-gacc-1")


async def test_peers_are_queried_once_per_tree() -> None:
    network, checkpoint, _ = final_network()
    node = network.nodes["kz-kgd-1"].attesting
    first = await node.receipts(1, checkpoint)
    assert network.questions() == [("kz-kgd-1", "cn-gacc-1")]
    network.up = {"kz-kgd-1"}
    assert await node.receipts(1, checkpoint) == first
    assert len(network.questions()) == 1


async def test_the_receipt_of_one_authority_can_be_had_alone() -> None:
    network, checkpoint, raw = final_network()
    node = network.nodes["kz-kgd-1"].attesting
    (theirs,) = await node.receipts(1, checkpoint, "cn-gacc")
    assert verify_receipt(theirs, leaf_hash(raw), network.policy) == "cn-gacc-1"
    network.up = {"kz-kgd-1"}
    (ours,) = await node.receipts(1, checkpoint, "kz-kgd")
    assert verify_receipt(ours, leaf_hash(raw), network.policy) == "kz-kgd-1"


async def test_a_policy_that_wants_two_of_each_side_gets_two_of_each_side() -> None:
    network, checkpoint, raw = final_network()
    strict = policy_text(network.world.genesis, "kz-kgd").replace(" any ", " 2 ").encode()
    network.policy = parse_policy(strict)
    receipts = await network.nodes["cn-gacc-2"].attesting.receipts(1, checkpoint)
    assert sorted(receipt.signer for receipt in receipts) == ["cn-gacc-1", "cn-gacc-2", "kz-kgd-1", "kz-kgd-2"]
    verify_transparent(parse_transparent(format_transparent(raw, receipts)), network.policy)


async def test_when_one_of_the_other_side_does_not_answer_the_next_is_asked() -> None:
    network, checkpoint, _ = final_network()
    network.tamper = lambda _, receiver, envelope: None if receiver == "cn-gacc-1" else envelope
    receipts = await network.nodes["kz-kgd-1"].attesting.receipts(1, checkpoint)
    assert [receipt.signer for receipt in receipts] == ["kz-kgd-1", "cn-gacc-2"]


async def test_a_cached_receipt_of_the_other_authority_is_available_while_it_is_offline() -> None:
    network, checkpoint, _ = final_network()
    node = network.nodes["kz-kgd-1"].attesting
    await node.receipts(1, checkpoint)
    network.up = {"kz-kgd-1"}
    (theirs,) = await node.receipts(1, checkpoint, "cn-gacc")
    assert theirs.signer == "cn-gacc-1"


async def test_another_validator_of_the_authority_signs_while_our_key_is_unavailable(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    network, checkpoint, _ = final_network()

    async def away(*_: object) -> bytes:
        raise KeyUnavailable("the token is not there")

    monkeypatch.setattr(network.nodes["kz-kgd-1"].attesting, "_sign_root", away)
    monkeypatch.setattr(network.nodes["cn-gacc-1"].attesting, "_sign_root", away)
    receipts = await network.nodes["kz-kgd-1"].attesting.receipts(1, checkpoint)
    assert {each.signer for each in receipts} == {"kz-kgd-2", "cn-gacc-2"}
    monkeypatch.undo()
    assert await network.nodes["kz-kgd-1"].attesting.receipts(1, checkpoint) == receipts


async def test_an_unreachable_authority_is_named_and_no_receipt_is_issued() -> None:
    network, checkpoint, _ = final_network()
    network.up = {"kz-kgd-1", "kz-kgd-2"}
    with pytest.raises(NotEnoughSigners) as raised:
        await network.nodes["kz-kgd-1"].attesting.receipts(1, checkpoint)
    assert raised.value.missing == ("cn-gacc",)
    assert {peer for _, peer in network.questions()} <= network.up


async def test_a_signature_by_another_key_or_of_other_content_is_ignored() -> None:
    network, checkpoint, raw = final_network()

    def forge(sender: str, _: str, envelope: peer_pb2.Envelope) -> peer_pb2.Envelope:
        if sender == "cn-gacc-1" and envelope.WhichOneof("body") == "attestation_answer":
            envelope.attestation_answer.signature = bytes(64)
        return envelope

    network.tamper = forge
    receipts = await network.nodes["kz-kgd-1"].attesting.receipts(1, checkpoint)
    assert [receipt.signer for receipt in receipts] == ["kz-kgd-1", "cn-gacc-2"]
    verify_transparent(parse_transparent(format_transparent(raw, receipts)), network.policy)


async def test_a_response_from_another_peer_or_to_no_query_is_ignored() -> None:
    network, checkpoint, _ = final_network()

    def steal(sender: str, receiver: str, envelope: peer_pb2.Envelope) -> peer_pb2.Envelope:
        if envelope.WhichOneof("body") == "attestation_query":
            for number in range(1, 5):
                answer = peer_pb2.AttestationAnswer(number=number, signature=bytes(64))
                network.nodes[sender].attesting.take("kz-kgd-2", peer_pb2.Envelope(attestation_answer=answer))
        return envelope

    network.tamper = steal
    receipts = await network.nodes["kz-kgd-1"].attesting.receipts(1, checkpoint)
    assert [receipt.signer for receipt in receipts] == ["kz-kgd-1", "cn-gacc-1"]


async def asked(network: Network, query: peer_pb2.AttestationQuery, times: int = 1) -> peer_pb2.AttestationAnswer:
    """What cn-gacc-1 answers a validator that asks in its own words."""
    network.sent.clear()
    for number in range(times):
        query.number = number
        network.nodes["cn-gacc-1"].attesting.take("kz-kgd-1", peer_pb2.Envelope(attestation_query=query))

    def answers():
        return [envelope for _, to, envelope in network.sent if to == "kz-kgd-1"]

    await until(lambda: len(answers()) == times)
    return answers()[-1].attestation_answer


async def test_a_root_is_not_signed_unless_it_is_final_ours_and_ends_a_block() -> None:
    network, checkpoint, _ = final_network()
    newer = network.append(network.world.enrol())
    inside = network.nodes["cn-gacc-1"].chain.root_at(2)
    for size, root, code in (
        (newer.size, newer.root, "not_final"),
        (checkpoint.size, bytes(32), "other_root"),
        (checkpoint.size, b"", "other_root"),
        (0, EMPTY_ROOT, "other_root"),
        (2**63, bytes(32), "not_final"),
        (2, inside, "no_block"),
    ):
        query = peer_pb2.AttestationQuery(receipt=peer_pb2.ReceiptQuery(size=size, root=root))
        answer = await asked(network, query)
        assert (answer.signature, answer.refused) == (b"", code)


async def test_a_halted_or_non_voting_validator_signs_nothing() -> None:
    network, checkpoint, _ = final_network()
    query = peer_pb2.AttestationQuery(receipt=peer_pb2.ReceiptQuery(size=checkpoint.size, root=checkpoint.root))
    network.nodes["cn-gacc-1"].halted = "it found a contradiction"
    assert (await asked(network, query)).refused == "signs_nothing"
    network.nodes["cn-gacc-1"].halted = None
    del network.voters["cn-gacc-1"]
    assert (await asked(network, query)).refused == "signs_nothing"


async def test_a_peer_that_sends_too_many_queries_is_rate_limited() -> None:
    network, checkpoint, _ = final_network()
    query = peer_pb2.AttestationQuery(receipt=peer_pb2.ReceiptQuery(size=checkpoint.size, root=checkpoint.root))
    await asked(network, query, times=700)
    answers = [envelope.attestation_answer.refused for _, to, envelope in network.sent if to == "kz-kgd-1"]
    assert set(answers) == {"", "busy"}
    assert answers.count("") <= attesting.PEER_MAX_PER_S * 2  # a second may end in between


async def test_an_unknown_kind_of_query_is_refused() -> None:
    network, _, _ = final_network()
    assert (await asked(network, peer_pb2.AttestationQuery())).refused == "unknown"
    answer = await asked(network, peer_pb2.AttestationQuery(pass_facts=b"\xff"))
    assert (answer.signature, answer.refused) == (b"", "unsupported_cbor")


def root_query(checkpoint):
    return peer_pb2.AttestationQuery(receipt=peer_pb2.ReceiptQuery(size=checkpoint.size, root=checkpoint.root))


async def test_a_root_is_signed_once_it_is_final_and_only_once():
    network = Network()
    checkpoint = network.append()
    assert (await asked(network, root_query(checkpoint))).refused == "not_final"
    network.finalise(checkpoint)
    assert (await asked(network, root_query(checkpoint), times=2)).signature
    assert network.nodes["cn-gacc-1"].attesting.made == 1


async def test_a_validator_without_a_key_signs_nothing(monkeypatch):
    network, checkpoint, _ = final_network()
    monkeypatch.setattr(network.nodes["cn-gacc-1"].attesting, "_key", None)
    assert (await asked(network, root_query(checkpoint))).refused == "signs_nothing"


async def test_cached_receipts_that_the_policy_does_not_need_are_left_out():
    network, checkpoint, _ = final_network()
    node = network.nodes["kz-kgd-1"].attesting
    network.policy = parse_policy(policy_text(network.world.genesis, "kz-kgd", majority=True).encode())
    assert len(await node.receipts(1, checkpoint)) == 4
    assert [each.signer for each in await node.receipts(1, checkpoint, "cn-gacc")] == ["cn-gacc-1"]


@pytest.mark.parametrize("limit", ["PEER_MAX_PER_S", "MAX_ANSWERING"])
async def test_queries_over_a_limit_are_refused_and_later_ones_are_answered(monkeypatch, clock, limit):
    network, checkpoint, _ = final_network()
    monkeypatch.setattr(attesting, limit, 2)
    monkeypatch.setattr(network.nodes["cn-gacc-1"].clock, "monotonic_s", clock.time)
    await asked(network, root_query(checkpoint), times=3)
    assert sorted(envelope.attestation_answer.refused for _, _, envelope in network.sent) == ["", "", "busy"]
    await clock.rest()  # a task frees its place only after it has sent its answer
    clock.advance(1)
    assert (await asked(network, root_query(checkpoint))).signature


async def test_a_query_that_cannot_be_sent_fails_without_waiting(clock):
    network = Network()
    network.up = {"kz-kgd-1"}
    began_s = clock.time()
    with pytest.raises(TimeoutError):
        await network.nodes["kz-kgd-1"].attesting.ask_history("cn-gacc-1", b"")
    assert clock.time() == began_s


async def test_a_second_response_to_a_query_is_ignored():
    network = Network()
    node = network.nodes["kz-kgd-1"].attesting

    def answer_twice(_, peer, envelope):
        for signature in (b"first", b"second"):
            answer = peer_pb2.AttestationAnswer(number=envelope.attestation_query.number, signature=signature)
            node.take(peer, peer_pb2.Envelope(attestation_answer=answer))

    network.tamper = answer_twice
    assert await node.ask_history("cn-gacc-1", b"") == b"first"


async def test_only_a_query_about_the_key_history_reaches_its_keeper():
    network = Network()
    query = peer_pb2.AttestationQuery(key_history=b"text")
    assert (await asked(network, query)).refused == "unknown"

    async def answer(text):
        return b"signed " + text

    network.nodes["cn-gacc-1"].attesting.answer_history = answer
    assert (await asked(network, query)).signature == b"signed text"
    assert (await asked(network, peer_pb2.AttestationQuery())).refused == "unknown"


# --- passes ----------------------------------------------------------------------------------------------------------


async def test_a_pass_is_signed_by_both_sides_as_of_now_and_both_policies_accept_it() -> None:
    network, checkpoint, _ = final_network()
    crossing = await network.nodes["cn-gacc-2"].attesting.crossing_pass(c.MRN)
    now_s = network.world.time_ms // 1000
    assert (crossing.facts.size, crossing.facts.root) == (checkpoint.size, checkpoint.root)
    assert crossing.facts.as_of_s == now_s
    for authority in ("kz-kgd", "cn-gacc"):
        assert len(verify_pass(crossing, network.world.policy(authority), now_s)) == 2


@pytest.mark.parametrize("movement", ["planned", "sealed", "arrived", "discharged"])
async def test_there_is_no_pass_for_a_movement_that_is_not_under_way(movement: str) -> None:
    network, _, _ = final_network(movement)
    with pytest.raises(AttestationRefused, match=rf"movement .* is {movement}"):
        await network.nodes["kz-kgd-1"].attesting.crossing_pass(c.MRN)
    assert network.questions() == []


async def test_there_is_no_pass_for_an_unknown_movement() -> None:
    network, _, _ = final_network()
    with pytest.raises(AttestationRefused) as raised:
        await network.nodes["kz-kgd-1"].attesting.crossing_pass(c.make_mrn(77))
    assert raised.value.code == "not_found"


def suspension() -> dict[str, bytes | None]:
    """What the state changes when the partner suspends its recognition."""
    ledger = c.at("started")
    payload = stages.RECOGNITION_EVENTS["suspend_recognition"].payload(ledger)
    ledger.must("declaration.suspend_recognition", "cn-gacc/officer", c.UCR, payload)
    return dict(ledger.last_changes)


async def test_a_suspension_known_only_to_the_other_side_prevents_the_pass() -> None:
    """Our own state is behind: the other authority's validator says no, and there is no pass."""
    network, _, _ = final_network()
    for name in ("cn-gacc-1", "cn-gacc-2"):
        network.nodes[name].finalise(network.nodes[name].append(network.world.enrol(), changes=suspension()))
    with pytest.raises(AttestationRefused) as raised:
        await network.nodes["kz-kgd-1"].attesting.crossing_pass(c.MRN)
    assert raised.value.code == "other_facts"


async def test_a_peer_that_knows_of_a_suspension_is_not_bypassed_for_one_that_does_not() -> None:
    network, _, _ = final_network()
    ahead = network.nodes["cn-gacc-1"]
    ahead.finalise(ahead.append(network.world.enrol(), changes=suspension()))
    with pytest.raises(AttestationRefused) as raised:
        await network.nodes["kz-kgd-1"].attesting.crossing_pass(c.MRN)
    assert raised.value.code == "other_facts"
    assert ("kz-kgd-1", "cn-gacc-2") not in network.questions()


async def test_after_a_suspension_there_is_no_pass() -> None:
    network, _, _ = final_network()
    network.finalise(network.append(network.world.enrol(), changes=suspension()))
    with pytest.raises(AttestationRefused, match="is suspended"):
        await network.nodes["kz-kgd-1"].attesting.crossing_pass(c.MRN)


@pytest.mark.parametrize("executing", [("kz-kgd-1",), ("cn-gacc-1", "cn-gacc-2"), NAMES])
async def test_a_suspension_that_is_executed_and_not_final_yet_stops_passes(executing: tuple[str, ...]) -> None:
    """A side that withholds its cosignatures would else have passes for suspended goods for as long as it likes."""
    network, _, _ = final_network()
    for each in network.nodes.values():
        await each.final_state.latest()
    for name in executing:
        network.nodes[name].append(network.world.enrol(), changes=suspension())
    with pytest.raises(AttestationRefused, match=r"not final yet: .*is suspended") as raised:
        await network.nodes["kz-kgd-1"].attesting.crossing_pass(c.MRN)
    assert raised.value.code == "may_not_pass"


async def test_a_movement_removed_by_an_executed_block_has_no_pass() -> None:
    network, _, _ = final_network()
    node = network.nodes["kz-kgd-1"]
    await node.final_state.latest()
    node.append(network.world.enrol(), changes={movement_key(c.MRN): None})
    with pytest.raises(AttestationRefused, match="not final yet: the movement is gone"):
        await node.attesting.crossing_pass(c.MRN)


async def test_harmless_changes_that_are_not_final_yet_are_not_in_the_pass() -> None:
    network, checkpoint, _ = final_network()
    for each in network.nodes.values():
        await each.final_state.latest()
    network.append(network.world.enrol(), changes={"parameter/test": b"1"})
    crossing = await network.nodes["kz-kgd-1"].attesting.crossing_pass(c.MRN)
    assert crossing.facts.size == checkpoint.size


@pytest.mark.parametrize("apart_s", [MAX_APART_S + 1, -MAX_APART_S - 1])
async def test_a_pass_with_a_time_far_from_now_is_not_signed(apart_s: int) -> None:
    network, _, _ = final_network()
    for name in ("cn-gacc-1", "cn-gacc-2"):
        network.nodes[name].clock.time_ms += apart_s * 1000
    with pytest.raises(AttestationRefused) as raised:
        await network.nodes["kz-kgd-1"].attesting.crossing_pass(c.MRN)
    assert raised.value.code == "clocks_apart"


async def test_a_dishonest_requester_gets_no_signature_for_false_facts() -> None:
    network, checkpoint, _ = final_network()
    facts = (await network.nodes["kz-kgd-1"].attesting.crossing_pass(c.MRN)).facts
    record = decode_declaration(network.records[declaration_key(c.UCR)])
    assert record.status == "released"
    for lie in (
        replace(facts, until_s=facts.until_s + 60),
        replace(facts, vehicle="KZ/999XXX02"),
        replace(facts, seals=()),
        replace(facts, mrn=c.make_mrn(77)),
        replace(facts, state="handed_over"),
        replace(facts, root=bytes(32)),
        replace(facts, size=checkpoint.size + 1),
        replace(facts, origin="other.example/log"),
    ):
        parse_facts(lie.encode())
        answer = await asked(network, peer_pb2.AttestationQuery(pass_facts=lie.encode()))
        assert answer.signature == b"", lie
        assert answer.refused in ("other_facts", "other_root", "not_final")
    assert (await asked(network, peer_pb2.AttestationQuery(pass_facts=facts.encode()))).signature


async def test_no_pass_is_signed_until_the_end_of_a_suspension_is_final():
    network = Network()
    final = network.append(changes=suspension())
    network.finalise(final)
    ours, theirs = network.nodes["kz-kgd-1"], network.nodes["cn-gacc-1"]
    await ours.final_state.latest()
    state = (await theirs.final_state.latest()).state
    network.append(changes={declaration_key(c.UCR): network.records[declaration_key(c.UCR)]})
    with pytest.raises(AttestationRefused) as raised:
        await ours.attesting.crossing_pass(c.MRN)
    assert (raised.value.code, network.questions()) == ("may_not_pass", [])
    now_s = network.world.time_ms // 1000
    facts = pass_facts(state.get, c.MRN, origin=final.origin, size=final.size, root=final.root, as_of_s=now_s)
    assert (await asked(network, peer_pb2.AttestationQuery(pass_facts=facts.encode()))).refused == "may_not_pass"


async def test_a_pass_without_room_for_its_signatures_is_refused(monkeypatch):
    network, _, _ = final_network()
    monkeypatch.setattr(attesting, "MAX_PASS_BYTES", 100)
    with pytest.raises(AttestationRefused) as raised:
        await network.nodes["kz-kgd-1"].attesting.crossing_pass(c.MRN)
    assert raised.value.code == "too_large"


@pytest.mark.parametrize(
    ("code", "forms"), [("clocks_apart", [2]), ("bad_pass", [2, 1]), ("not_final", [2] * attesting.ROUNDS_MAX)]
)
async def test_a_refused_pass_is_requested_again_only_if_that_can_help(code, forms):
    network, _, _ = final_network()
    network.up = {"kz-kgd-1", "cn-gacc-1"}
    node = network.nodes["kz-kgd-1"].attesting
    requested = []

    def refuse(_, peer, envelope):
        requested.append(parse_facts(envelope.attestation_query.pass_facts).form)
        assert len(requested) <= attesting.ROUNDS_MAX
        answer = peer_pb2.AttestationAnswer(number=envelope.attestation_query.number, refused=code)
        node.take(peer, peer_pb2.Envelope(attestation_answer=answer))

    network.tamper = refuse
    with pytest.raises(AttestationRefused) as raised:
        await node.crossing_pass(c.MRN, form=2)
    assert (raised.value.code, requested) == (code, forms)


@pytest.mark.parametrize("change", [{"root": bytes(32)}, {"origin": "other.example/log"}], ids=["root", "origin"])
async def test_a_pass_of_another_ledger_is_not_signed(change):
    network, _, _ = final_network()
    facts = replace((await network.nodes["kz-kgd-1"].attesting.crossing_pass(c.MRN)).facts, **change)
    assert (await asked(network, peer_pb2.AttestationQuery(pass_facts=facts.encode()))).refused == "other_root"
