"""An indexed chain and sample statements for tests of the log index."""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.chain.chain import Chain
from comity._ledger.statement import sign_statement
from comity._ledger.store.interface import MemoryStore
from comity._nodes.validator.indexes.log_index import PREFIX, LogIndex
from tests.support.harnesses.memory_validators import MemoryValidators

KEY = PrivateKey.generate(EDDSA)
WORLD = MemoryValidators()
# No contract runs in these logs, so their dwell times must follow from the statements, as up to `escort` 3.
WORLD.genesis = replace(WORLD.genesis, contracts={**WORLD.genesis.contracts, "escort": 3})
UCR, OTHER_UCR = "KZ26/AGRO-000001", "KZ26/AGRO-000002"
MRNS = ("26KZ000000000001J9", "26KZ00000000000014")


def plan(*containers: str, ucr: str = UCR, vehicle: str = "fleet/BKT-0001") -> dict[str, Any]:
    return {
        "declarations": [ucr],
        "containers": list(containers),
        "vehicle": vehicle,
        "truck": "kz/truck/t-001",
        "carrier": "kz/carrier/sary",
        "exit_post": "KZ/BAKHTY@46660000,82750000",
        "entry_post": "CNBKT",
    }


class UnexecutedChain:
    """A chain and its index. Blocks are appended as in a validator, but no contract runs."""

    def __init__(self, store: MemoryStore | None = None) -> None:
        self.store = MemoryStore() if store is None else store
        self.chain = Chain.open(self.store)
        self.index = LogIndex(self.store, self.chain)
        self.latest: dict[str, bytes] = {}  # statement about each subject, which `escort.undo` takes back
        if not self.chain.initialised:
            self.store.write(self.index.beginning())
            self.chain.initialise(WORLD.genesis, {})
            self.index.begun()

    def append(self, *events: tuple[str, str, Mapping[str, Any]], indexed: bool = True) -> None:
        size = self.chain.size
        statements = []
        for number, (kind, sub, payload) in enumerate(events):
            undone = {"statement": self.latest.get(sub, bytes(32))} if kind == "escort.undo" else {}
            statement = sign_statement(
                KEY,
                kind=kind,
                iss="kz/x",
                sub=sub,
                iat_s=1_800_000_000,
                cti=(size + number).to_bytes(16, "big"),
                payload={**payload, **undone},
            )
            statements.append(statement)
            self.latest[sub] = statement.id
        time_ms = WORLD.time_ms + 1000 * self.chain.height
        extra = self.index.additions(statements, time_ms) if indexed else {}
        self.chain.append_block(self.chain.applied + 1, time_ms, "kz-kgd-1", statements, {}, lambda _: extra)
        if indexed:
            self.index.added(len(statements))

    def reopened(self) -> UnexecutedChain:
        return UnexecutedChain(self.store.reopen())

    def made_again(self) -> LogIndex:
        while self.index.catch_up():
            pass
        return self.index

    def rows(self) -> dict[bytes, bytes]:
        return dict(self.store.iterate(PREFIX, PREFIX + b"\xff"))

    def find(self, kind: str, text: str, **how: Any) -> list[str]:
        found, _ = self.index.find(kind, text, limit=100, **how)
        return [each.key for each in found]
