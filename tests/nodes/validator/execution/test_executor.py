"""Execution of the Raft log, with a dishonest leader and with crashes at any point."""

import dataclasses
from collections.abc import Callable
from pathlib import Path
from random import Random
from unittest.mock import Mock

import pytest

from comity._contracts.execute import BlockExecution
from comity._contracts.governance.authority_keys import INVALIDATION_KEY
from comity._contracts.kernel import working_set
from comity._contracts.kernel.outcome import Outcome
from comity._ledger import cbor
from comity._ledger.chain.store_keys import CTI
from comity._ledger.errors import UnknownDurableState, WriteFailed
from comity._ledger.keys.token import KeyUnavailable
from comity._ledger.statement import Statement
from comity._ledger.store.interface import Batch, MemoryStore, StoreUnavailable
from comity._ledger.store.leveldb import LevelDBStore
from comity._ledger.tlog.note import NoteSigner
from comity._nodes.validator.execution import executor
from comity._nodes.validator.execution.executor import (
    MAX_AHEAD_MS,
    Accepted,
    ExecutionHalted,
    Rejected,
    UnparsableStatement,
)
from comity._nodes.validator.execution.statement_results import read_results
from comity._nodes.validator.finality.cosigning import INTENT_KEY, SigningIntent
from comity._nodes.validator.indexes.dwell_index import INTERVAL
from comity._nodes.validator.intake.submit_replies import REASON, to_result
from comity._nodes.validator.ordering.blocks import encode_block
from tests.nodes.validator.execution.executor_support import WORLD, block, run
from tests.support.harnesses.memory_validators import HandClock, MemoryValidators


def test_an_accepted_statement_is_on_the_log_and_signed() -> None:
    node, statement = WORLD.node(), WORLD.enrol()
    (executed,) = run(node, block(statement))
    assert executed.results == ((statement.raw, Accepted(1, 1, WORLD.time_ms, False)),)
    assert node.chain.entry(1) == statement.raw
    assert executed.signed is not None
    assert executed.signed.checkpoint.size == node.chain.size == 3
    stored = node.store.get(INTENT_KEY)
    assert stored is not None
    assert SigningIntent.decode(stored) == SigningIntent(3, node.chain.root, node.clock.now_ms() // 1000)


def lies() -> dict[str, Callable[[Statement], bytes]]:
    """Payloads that no honest leader proposes."""
    return {
        "no cbor": lambda _: b"\xff\xff",
        "a number": lambda _: cbor.encode(7),
        "a member too many": lambda s: cbor.encode({"p": "cn-gacc-1", "s": [s.raw], "t": 1, "x": 1}),
        "a member missing": lambda s: cbor.encode({"p": "cn-gacc-1", "s": [s.raw]}),
        "no proposer": lambda s: cbor.encode({"p": 5, "s": [s.raw], "t": 1}),
        "a stranger": lambda s: block(s, proposer="xx-yyy-1"),
        "negative time": lambda s: cbor.encode({"p": "cn-gacc-1", "s": [s.raw], "t": -1}),
        "true for a time": lambda s: cbor.encode({"p": "cn-gacc-1", "s": [s.raw], "t": True}),
        "statements that are text": lambda _: cbor.encode({"p": "cn-gacc-1", "s": ["text"], "t": 1}),
        "statements that are no list": lambda s: cbor.encode({"p": "cn-gacc-1", "s": s.raw, "t": 1}),
        "a byte behind": lambda s: block(s) + b"\x00",
    }


@pytest.mark.parametrize("lie", lies())
def test_an_invalid_block_is_skipped_and_the_next_one_executed(lie: str) -> None:
    node, statement = WORLD.node(), WORLD.enrol()
    before = node.whole()
    executed = node.execution.execute(1, lies()[lie](statement), 0)
    assert executed.block is None
    assert node.whole() == before
    run(node, block(statement))
    assert node.chain.size == 3


def test_a_statement_that_does_not_parse_is_skipped_and_the_others_are_not() -> None:
    node, good = WORLD.node(), WORLD.enrol()
    (executed,) = run(node, block(b"garbage", good, good.raw[:-1]))
    kinds = [type(result) for _, result in executed.results]
    assert kinds == [UnparsableStatement, Accepted, UnparsableStatement]
    assert node.chain.size == 3


def test_a_forged_statement_in_a_block_changes_no_byte() -> None:
    node, statement = WORLD.node(), WORLD.enrol()
    before = node.whole()
    for position in (len(statement.raw) - 1, len(statement.raw) - 40):
        forged = bytearray(statement.raw)
        forged[position] ^= 1
        (executed,) = run(node, block(bytes(forged)))
        assert isinstance(executed.results[0][1], Rejected | UnparsableStatement)
    assert node.whole() == before


def test_a_statement_takes_effect_once_however_often_it_is_ordered() -> None:
    node, statement = WORLD.node(), WORLD.enrol()
    first, again = run(node, block(statement, statement), block(statement))
    assert [result for _, result in first.results] == [
        Accepted(1, 1, WORLD.time_ms, False),
        Accepted(1, 1, WORLD.time_ms, True),
    ]
    assert again.results[0][1] == Accepted(1, 1, WORLD.time_ms, True)
    assert again.checkpoint is None
    assert node.chain.size == 3
    (counted,) = node.metrics.accepted.collect()
    assert counted.samples[0].value == 1


def test_an_issuers_cti_counts_once_in_a_block_and_across_blocks() -> None:
    node = WORLD.node()
    one, two, three = (WORLD.enrol(cti=b"c" * 16) for _ in range(3))
    first, second = run(node, block(one, two), block(three))
    assert isinstance(first.results[0][1], Accepted)
    assert first.results[1][1] == Rejected(Outcome.CTI_REUSED, None)
    assert second.results[0][1] == Rejected(Outcome.CTI_REUSED, None)


def test_a_block_of_rejected_statements_leaves_no_trace() -> None:
    node, stranger = WORLD.node(), MemoryValidators(time_ms=WORLD.time_ms)
    before = node.whole()
    (executed,) = run(node, block(stranger.enrol()))
    assert isinstance(executed.results[0][1], Rejected)
    assert executed.checkpoint is None
    assert executed.signed is None
    assert node.whole() == before


def test_block_time_never_goes_back_even_if_a_leader_says_so() -> None:
    node = WORLD.node()
    run(node, block(WORLD.enrol(), after_ms=500), block(WORLD.enrol(), after_ms=-100_000))
    assert [node.chain.block(height).time_ms for height in (1, 2)] == [WORLD.time_ms + 500] * 2


def test_nothing_is_signed_while_the_clock_is_untrusted() -> None:
    """The time of a signature never goes back: all later ones would bear that of the wrong moment."""
    node = WORLD.node()
    right_ms = node.clock.time_ms
    trouble: list[str] = ["ahead"]
    node.execution._clock_doubt = lambda: trouble[0] if trouble else None
    node.clock.time_ms += 3_600_000
    (executed,) = run(node, block(WORLD.enrol()))
    assert executed.signed is None
    assert node.execution.sign_now() is None
    node.clock.time_ms = right_ms
    trouble.clear()
    assert node.execution.sign_now() is not None
    intent = node.execution.intent
    assert intent is not None
    assert intent.time_s == right_ms // 1000


class AwayKey:
    """An Ed25519 key in a token that somebody can take away."""

    def __init__(self, key: NoteSigner) -> None:
        self._signer, self.away = key.signer, False
        self.material = self._signer.material
        key.signer = self

    def sign(self, message: bytes) -> bytes:
        if self.away:
            raise KeyUnavailable("the token is not there")
        return self._signer.sign(message)

    def to_pem(self) -> bytes:
        raise AssertionError


@pytest.mark.parametrize("which", ["log", "cosigner"])
def test_while_a_key_is_unavailable_blocks_are_executed_and_the_intent_is_signed_later(which: str) -> None:
    world = MemoryValidators()
    key = AwayKey(world.log_keys["kz-kgd"] if which == "log" else world.cosigners["kz-kgd-1"])
    node = world.node("kz-kgd-1")
    payload = encode_block("cn-gacc-1", world.time_ms, [world.enrol().raw])
    key.away = True
    (executed,) = run(node, payload)
    assert isinstance(executed.results[0][1], Accepted)
    assert executed.signed is None
    promised = node.execution.intent
    assert promised is not None
    assert node.execution.sign_now() is None
    assert node.execution.unsigned()
    assert node.execution.key_trouble == "the token is not there"
    key.away = False
    signed = node.execution.sign_now()
    assert signed is not None
    assert (signed.checkpoint.size, len(signed.lines)) == (promised.size, 2)
    assert node.execution.intent == promised
    assert node.execution.key_trouble is None
    assert not node.execution.unsigned()


def test_the_newest_checkpoint_is_signed_when_the_key_returns() -> None:
    world = MemoryValidators()
    key = AwayKey(world.cosigners["kz-kgd-1"])
    node = world.node("kz-kgd-1")
    key.away = True
    run(node, *(encode_block("cn-gacc-1", world.time_ms, [world.enrol().raw]) for _ in range(3)))
    promised = node.execution.intent
    assert promised is not None
    assert promised.size < node.chain.size  # no more promises while none can be kept
    key.away = False
    signed = node.execution.sign_now()
    assert signed is not None
    assert signed.checkpoint.size == node.chain.size


def test_a_block_from_the_future_is_executed_and_signed_when_our_clock_has_caught_up() -> None:
    node = WORLD.node()
    (executed,) = run(node, block(WORLD.enrol(), after_ms=1000 + MAX_AHEAD_MS + 1))
    assert executed.checkpoint is not None
    assert executed.signed is None
    assert node.store.get(INTENT_KEY) is None
    assert node.execution.sign_now() is None
    node.clock.time_ms += 1
    signed = node.execution.sign_now()
    assert signed is not None
    assert signed.checkpoint == executed.checkpoint


def test_while_catching_up_not_every_block_is_signed_but_the_last_is() -> None:
    node = WORLD.node()
    signed = []
    for number in range(40):
        executed = node.execution.execute(number + 1, block(WORLD.enrol()), 40 - number - 1)
        if executed.signed is not None:
            signed.append(executed.height)
    assert signed == [16, *range(24, 41)]


def test_all_validators_derive_the_same_ledger_from_the_same_raft_log() -> None:
    order = [
        b"",
        block(WORLD.enrol(), b"junk"),
        b"no block",
        block(WORLD.enrol("cn-gacc"), after_ms=700),
        block(after_ms=800),
        block(WORLD.enrol(), after_ms=-5),
    ]
    roots = set()
    for name in WORLD.cosigners:
        node = WORLD.node(name, clock=HandClock(WORLD.time_ms + 100 * len(name)))
        run(node, *order)
        roots.add((node.chain.size, node.chain.root, node.chain.state.root))
    assert len(roots) == 1


def test_an_exception_outside_the_contracts_halts_before_anything_is_written(monkeypatch: pytest.MonkeyPatch) -> None:
    node = WORLD.node()
    before = node.whole()

    def broken(*_: object) -> None:
        raise ZeroDivisionError("a bug")

    monkeypatch.setattr(BlockExecution, "execute", broken)
    with pytest.raises(ExecutionHalted, match="ZeroDivisionError: a bug"):
        run(node, block(WORLD.enrol()))
    assert node.whole() == before
    assert node.execution.applied == 0


def test_a_statement_that_exceeds_the_state_limit_is_rejected_without_halting(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    small, large = WORLD.enrol(), WORLD.enrol(description="x" * 500)
    reference, node = WORLD.node(), WORLD.node()
    run(reference, block(small))
    monkeypatch.setattr(working_set, "SAFE_VALUE_BYTES", 0)
    monkeypatch.setattr(working_set, "MAX_STATE_VALUE_BYTES", 600)
    monkeypatch.setattr(working_set, "ROOM_FOR_DEADLINES_BYTES", 0)
    (executed,) = run(node, block(large, small))
    assert [result for _, result in executed.results] == [
        Rejected(Outcome.STATE_LIMIT_REACHED, None),
        Accepted(1, 1, WORLD.time_ms, False),
    ]
    assert (node.chain.root, node.chain.state.root) == (reference.chain.root, reference.chain.state.root)


def test_a_block_that_would_write_too_much_is_accepted_in_part(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """A few hundred records that are nearly full, and one small statement about each."""
    known, first, second, third = (WORLD.enrol(description="x" * 500) for _ in range(4))
    reference, node = WORLD.node(), WORLD.node()
    run(reference, block(known), block(first))
    run(node, block(known))
    monkeypatch.setattr(executor, "MAX_CHANGES_BYTES", 2_000)
    (executed,) = run(node, block(first, second, third, known))
    outcomes = [getattr(result, "outcome", None) for _, result in executed.results]
    assert outcomes == [None, Outcome.STATE_LIMIT_REACHED, Outcome.STATE_LIMIT_REACHED, None]
    assert executed.results[3][1] == Accepted(1, 1, WORLD.time_ms, True), "it is on the log since"
    assert (node.chain.root, node.chain.state.root) == (reference.chain.root, reference.chain.state.root)
    (again,) = run(node, block(second))
    assert isinstance(again.results[0][1], Accepted)


def test_the_sender_of_a_statement_that_found_its_block_full_is_asked_to_repeat_it(monkeypatch):
    monkeypatch.setattr(executor, "MAX_CHANGES_BYTES", 0)
    (executed,) = run(WORLD.node(), block(WORLD.enrol()))
    reply = to_result(0, executed.results[0][1])
    assert reply.refused.reason == REASON.OVERLOADED


def test_a_gap_in_the_raft_log_stops_the_validator() -> None:
    node = WORLD.node()
    with pytest.raises(UnknownDurableState, match="continues at 2"):
        node.execution.execute(2, block(WORLD.enrol()), 0)


# --- the disk --------------------------------------------------------------------------------------------------------


class FailingStore(MemoryStore):
    """Refuses writes, or loses the power after one."""

    def __init__(self) -> None:
        super().__init__()
        self.full = False
        self.crash_after = False
        self.unreadable_after = False
        self._unreadable = False

    def get(self, key: bytes) -> bytes | None:
        if self._unreadable:
            raise StoreUnavailable("no file descriptor is left")
        return super().get(key)

    def write(self, batch: Batch, sync: bool = True) -> None:
        if self.full:
            raise StoreUnavailable("disk is full")
        super().write(batch, sync)
        self._unreadable = self.unreadable_after
        if self.crash_after:
            raise UnknownDurableState("power was lost")


def test_a_full_disk_changes_nothing_and_the_block_is_executed_when_there_is_room() -> None:
    store = FailingStore()
    node, statement = WORLD.node(store=store), WORLD.enrol()
    before = node.whole()
    store.full = True
    for _ in range(3):
        with pytest.raises(StoreUnavailable):
            node.execution.execute(1, block(statement), 0)
        assert node.whole() == before
    store.full = False
    executed = node.execution.execute(1, block(statement), 0)
    assert executed.signed is not None
    assert node.chain.size == 3


def test_a_block_is_not_retried_once_it_is_on_the_disk() -> None:
    """It would be all duplicates, and the next one be executed on records as they were before it, and signed."""
    store = FailingStore()
    node = WORLD.node(store=store)
    store.unreadable_after = True
    with pytest.raises(WriteFailed, match="on the disk"):
        run(node, block(WORLD.enrol()))


def test_a_crash_after_the_write_reproduces_the_same_signature() -> None:
    store = FailingStore()
    node, payload = WORLD.node(store=store), block(WORLD.enrol())
    store.crash_after = True
    with pytest.raises(UnknownDurableState):
        node.execution.execute(1, payload, 0)
    store.crash_after = False
    # It started again an hour later: the block is there, and so is the promise to sign it as of then.
    later = HandClock(node.clock.now_ms() + 3_600_000)
    again = WORLD.node(store=store.reopen(), clock=later)
    assert again.execution.applied == 1
    signed = again.execution.open_signature()
    assert signed is not None
    reference = WORLD.node(clock=HandClock(node.clock.now_ms()))
    assert run(reference, payload)[0].signed == signed
    assert again.execution.sign_now() is None


def test_a_ledger_that_lost_what_was_signed_is_not_used() -> None:
    node = WORLD.node()
    run(node, block(WORLD.enrol()), block(WORLD.enrol()))
    early = WORLD.node()
    intent = node.store.get(INTENT_KEY)
    assert intent is not None
    early.store.write({INTENT_KEY: intent})
    again = WORLD.node(store=early.store)
    with pytest.raises(UnknownDurableState, match="lost entries"):
        again.execution.open_signature()


def test_a_ledger_with_another_root_than_was_signed_is_not_used() -> None:
    node = WORLD.node()
    run(node, block(WORLD.enrol()))
    stored = node.store.get(INTENT_KEY)
    assert stored is not None
    node.store.write({INTENT_KEY: dataclasses.replace(SigningIntent.decode(stored), root=bytes(32)).encode()})
    with pytest.raises(UnknownDurableState, match="not the one that was signed"):
        WORLD.node(store=node.store).execution.open_signature()


def test_rejected_blocks_are_reexecuted_after_a_restart_with_the_same_result() -> None:
    store = MemoryStore()
    node, stranger = WORLD.node(store=store), MemoryValidators(time_ms=WORLD.time_ms)
    order = [block(WORLD.enrol()), block(stranger.enrol()), b"", b"lie"]
    run(node, *order)
    again = WORLD.node(store=store.reopen())
    assert again.execution.applied == 1
    run(again, *order[1:])
    assert again.chain.root == node.chain.root


def test_records_are_listed_by_prefix_in_order() -> None:
    node = WORLD.node()
    run(node, block(WORLD.enrol(name="b"), WORLD.enrol(name="a")), block(WORLD.enrol(name="c")))
    trucks = list(node.records.keys("registry/kz/truck/", ""))
    assert trucks == ["registry/kz/truck/a", "registry/kz/truck/b", "registry/kz/truck/c"]
    assert list(node.records.keys("registry/kz/truck/", trucks[0])) == trucks[1:]
    assert list(node.records.keys("registry/kz/truck/", trucks[2])) == []
    assert "registry/kz-kgd/registrar" in list(node.records.keys("registry/", ""))


def test_nothing_is_signed_after_a_table_file_was_deleted(tmp_path: Path) -> None:
    store, statement = LevelDBStore(tmp_path), WORLD.enrol(cti=b"\x80" * 16)
    (first,) = run(WORLD.node(store=store), block(statement))
    # Enough in the same index for tables of its own, which no start has a reason to open.
    for size in (20_000, 40_000):
        store.write({CTI + bytes((number,)) * 17: Random(number).randbytes(size) for number in range(256)})
        store._database.compact_range(start=b"\x00", stop=b"\xff")
    store.close()
    store = LevelDBStore(tmp_path)
    node = WORLD.node(store=store)
    for table in tmp_path.glob("*.ldb"):
        table.unlink()
    # It is on the log already. Who does not find it there executes it again, to another result than everybody else.
    with pytest.raises(UnknownDurableState, match="cannot be read back"):
        node.execution.execute(2, block(statement), 0)
    assert first.signed is not None
    assert node.chain.size == first.signed.checkpoint.size
    assert node.cosigner.intent == SigningIntent.decode(node.store.get(INTENT_KEY) or b"")
    store.close()


def test_a_completed_interval_is_in_the_metrics_once(monkeypatch: pytest.MonkeyPatch) -> None:
    node = WORLD.node()
    labels = {"interval": "answer", "side": "destination"}
    row = {INTERVAL + b"KZ/BAKHTY\x00" + bytes(17): b"answer destination 61000"}
    monkeypatch.setattr(node.log_index, "additions", lambda *_: row)
    run(node, block(WORLD.enrol()))
    assert node.metrics.registry.get_sample_value("comity_dwell_seconds_sum", labels) == 61


def test_a_validator_has_the_results_of_exactly_the_blocks_that_it_executed():
    node = WORLD.node()
    run(node, block(WORLD.enrol(), WORLD.enrol()))
    assert len(read_results(node.store, 1)) == 2
    assert read_results(node.store, 2) == []


def test_the_keys_in_force_are_read_again_after_a_decision_about_them():
    execution = WORLD.node().execution
    in_force = execution.keys
    execution.keys = None
    execution._indexes = Mock()
    execution._update_memory({INVALIDATION_KEY: None}, [])
    assert execution.keys == in_force
