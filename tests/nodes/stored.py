"""Builds a used validator's data folder: a ledger with tiles, state and notes, and its Raft log."""

from collections.abc import Callable
from pathlib import Path

from comity._consensus import Entry, EntryType, HardState
from comity._ledger.chain.chain import Chain
from comity._ledger.store.interface import Store
from comity._ledger.tlog.checkpoint import Checkpoint, checkpoint_body
from comity._ledger.tlog.note import Note, format_note
from comity._nodes.validator.finality.cosigning import INTENT_KEY, SigningIntent
from comity._nodes.validator.ordering.blocks import encode_block
from comity._nodes.validator.ordering.raft_store import RaftStore
from comity._nodes.validator.storage.checksummed_stores import open_checksummed
from comity._nodes.validator.storage.signing_watermark import SigningWatermark, max_ledger_growth
from tests.support.harnesses.memory_validators import MemoryValidator, MemoryValidators

NODE = "kz-kgd-1"
NETWORK = bytes(32)


class Stored:
    """Opens a data folder as a validator does, appends to it, and closes it."""

    def __init__(
        self, data: Path, world: MemoryValidators, open_store: Callable[[Path], Store] = open_checksummed
    ) -> None:
        from comity._consensus import Configuration, Membership

        self.world = world
        membership = Membership(Configuration({"kz-kgd-1": "kz-kgd", "cn-gacc-1": "cn-gacc"}))
        self.order = RaftStore(open_store(data / "order"), node=NODE, network=NETWORK, membership=membership)
        self.ledger = open_store(data / "ledger")
        self.node: MemoryValidator = world.node(NODE, store=self.ledger)
        stored = self.ledger.get(INTENT_KEY)
        self.signing_watermark = SigningWatermark(
            self.order, self.node.chain, SigningIntent.decode(stored) if stored else None
        )
        self.signing_watermark.applied = lambda: self.node.execution.applied
        self.signing_watermark.intent = lambda: self.node.execution.intent
        self.node.execution._permits = self.signing_watermark.permits
        self.signed: list[int] = []

    @property
    def chain(self) -> Chain:
        return self.node.chain

    def append(self, *statements: int) -> None:
        """Blocks of so many statements each, into the order."""
        last = self.order.last_index()
        entries = [
            Entry(
                1,
                last + number,
                EntryType.NORMAL,
                encode_block(NODE, self.world.time_ms + 1, [self.world.enrol().raw for _ in range(count)]),
            )
            for number, count in enumerate(statements, 1)
        ]
        for entry in entries:
            self.signing_watermark.appended(entry.index, max_ledger_growth(entry))
        self.order.write(HardState(1, NODE, last), entries, sync=True, watermark=self.signing_watermark.ahead())

    def execute(self) -> None:
        for index in range(self.node.execution.applied + 1, self.order.last_index() + 1):
            done = self.node.execution.execute(index, self.order.entries(index, index + 1, 1)[0].data, 0)
            if done.signed is not None:
                self.signed.append(done.signed.checkpoint.size)
        head = self.chain.head
        checkpoint = Checkpoint(self.world.genesis.origin, head.size, head.root)
        lines = (*self.world.lines("kz-kgd-1", checkpoint), *self.world.lines("cn-gacc-1", checkpoint))
        self.chain.put_cosigned(head.size, format_note(Note(checkpoint_body(checkpoint), lines)))

    def close(self) -> None:
        self.node.checks.close()
        self.order.close()
        self.ledger.close()


def make(data: Path, world: MemoryValidators, blocks: int = 6, statements: int = 60) -> None:
    """A folder whose ledger has whole and partial tiles."""
    stored = Stored(data, world)
    for _ in range(blocks):
        stored.append(statements)
        stored.execute()
    stored.close()
