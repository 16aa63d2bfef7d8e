"""Key history keepers that share one ledger and one Raft log, each with its own roster, store and folder."""

import asyncio
from collections import defaultdict
from pathlib import Path

from comity._consensus import ConfigurationChange, Entry, EntryType, encode_change
from comity._consensus.errors import Compacted
from comity._ledger.algorithms import PrivateKey
from comity._ledger.statement import sign_statement
from comity._ledger.store.interface import MemoryStore
from comity._ledger.tlog.membership import Step, StepAction
from comity._ledger.tlog.signed_changes import signer_key, split_change
from comity._ledger.tlog.trust import TrustFile, parse_trust_file
from comity._nodes.validator.finality.history_draft import HistoryDrafter
from comity._nodes.validator.finality.history_ends import PeriodEnds
from comity._nodes.validator.finality.history_keeper import FILE_NAME, HistoryKeeper, HistoryPeers
from comity._nodes.validator.machine.data_files import DataFiles
from comity._nodes.validator.membership.roster import Roster, change_of
from comity._nodes.validator.ordering.blocks import encode_block
from tests.support.harnesses.signed_chain import SignedChain, corridor_registrar
from tests.support.ledger.periods import CN, KZ, Periods, signer_step


class Files(DataFiles):
    """Files that are not synced."""

    def keep(self, path: Path, data: bytes) -> None:
        path.parent.mkdir(exist_ok=True)
        path.write_bytes(data)


class Validators:
    def __init__(self, folder: Path, *, is_empty: bool = False) -> None:
        self.ledger = Periods(book=SignedChain(contracts={"registry": 3, "governance": 3}, is_empty=is_empty))
        self.chain = self.ledger.chain
        self.genesis = self.ledger.book.genesis
        self.folder = folder
        self.skew_ms = self.waited_s = 0
        # The registrars' keys on the ledger. `ledger.registrars` has those that sign membership changes.
        self.enrolled = dict(self.ledger.registrars)
        # The Raft entries that left no block on the ledger, and the index up to which the log is compacted.
        self.log: dict[int, Entry] = {}
        self.compacted = 0
        self.rosters: dict[str, Roster] = {}
        self.stores: dict[str, MemoryStore] = defaultdict(MemoryStore)
        self.ends: dict[str, PeriodEnds] = {}
        self.keepers: dict[str, HistoryKeeper] = {}
        self.away: set[str] = set()
        # Answers instead of these validators' keepers.
        self.liars: dict = {}
        # The receiver and the text of every query.
        self.queries: list[tuple[str, bytes]] = []
        for name in self.ledger.register.members:
            self.start(name)

    def now_ms(self) -> int:
        return self.ledger.book.time_ms + self.skew_ms

    def monotonic_s(self) -> float:
        return self.waited_s

    def start(self, name: str, *, trust: TrustFile | None = None, estimate_up_to: int = 0) -> HistoryKeeper:
        """Start a validator again, or a new one from a snapshot: it knows the changes, but not their Raft entries."""
        if name not in self.rosters:
            self.rosters[name] = roster = Roster(self.genesis, self.stores[name])
            roster.learn(self.ledger.changes)
            roster.anchor(self.chain.applied, len(self.ledger.changes))

        async def sign(text: bytes) -> bytes:
            return self.ledger.cosigners[name].sign(text)

        async def ask(peer: str, text: bytes) -> bytes:
            self.queries.append((peer, text))
            return self.liars[peer](peer, text) if peer in self.liars else await self.keepers[peer].answer(text)

        self.keepers[name] = self._keeper(HistoryPeers(name, sign, ask, self.reachable), trust, estimate_up_to)
        return self.keepers[name]

    def _keeper(self, peers: HistoryPeers, trust: TrustFile | None, estimate_up_to: int) -> HistoryKeeper:
        name, chain = peers.name, self.chain
        roster, store = self.rosters[name], self.stores[name]
        self.ends[name] = ends = PeriodEnds(name, chain, roster, store, lambda: chain.applied, self._entries)
        drafter = HistoryDrafter(
            chain,
            roster,
            lambda: chain.applied,
            ends,
            estimate_up_to=estimate_up_to,
        )
        configured = trust and trust.history
        return HistoryKeeper(self.genesis, roster, drafter, peers, self, Files(), self.folder / name, store, configured)

    def _entries(self, low: int, high: int, _: int) -> list[Entry]:
        if low <= self.compacted:
            raise Compacted(str(low))
        if low in self.log:
            return [self.log[low]]
        height = next(at for at in range(self.chain.height, 0, -1) if self.chain.raft_index_of_block(at) == low)
        return [Entry(1, low, EntryType.NORMAL, encode_block("kz-kgd-1", self.chain.block(height).time_ms, []))]

    def reachable(self, name: str) -> bool:
        return name in self.keepers and name not in self.away

    def restart(self, *names: str, without_file: bool = False) -> None:
        """Compact the Raft log and restart validators, which then know only what they have stored."""
        for ends in self.ends.values():
            ends.record()
        self.compacted = self.chain.applied
        for name in names or list(self.keepers):
            if without_file:
                (self.folder / name / FILE_NAME).unlink(missing_ok=True)
            self.rosters[name] = Roster(self.genesis, self.stores[name])
            self.start(name)

    def append(self, kind: EntryType, data: bytes) -> None:
        index = self.chain.applied + 1
        self.log[index] = Entry(1, index, kind, data)
        for roster in self.rosters.values():
            roster.appended([self.log[index]])
            roster.record(index)
        self.chain.advance(index)

    def empty_block(self, after_ms: int = 1000) -> None:
        self.ledger.book.time_ms += after_ms
        self.append(EntryType.NORMAL, encode_block("kz-kgd-1", self.ledger.book.time_ms, []))

    def change(self, *steps: Step, idle: bool = False) -> int:
        """Order a change, with a block while it is joint and one after it. Return the size at which it completed."""
        before = self.ledger.register
        self.ledger.change(*steps)
        change = change_of(before, split_change(self.ledger.changes[-1])[0], self.ledger.changes[-1])
        self.append(EntryType.CONFIGURATION, encode_change(change))
        if len(change.steps) > 1:
            self.ledger.grow()
            self.append(EntryType.CONFIGURATION, encode_change(ConfigurationChange(())))
        size = self.chain.size
        if not idle:
            self.ledger.grow()
        for name in self.ledger.register.retired:
            self.keepers.pop(name, None)
        return size

    def send(self, side: str, kind: str, sub: str, payload: dict):
        """Put a statement of a registrar on the ledger."""
        cti, iat_s = self.chain.size.to_bytes(16, "big"), self.ledger.now_s + 1
        statement = sign_statement(
            self.enrolled[side], kind=kind, iss=f"{side}/registrar", sub=sub, iat_s=iat_s, cti=cti, payload=payload
        )
        self.ledger.book.block([statement])
        return statement

    def decide(self, change: dict) -> None:
        proposal = f"{KZ}/{self.chain.size}"
        proposed = self.send(KZ, "governance.propose", proposal, {"title": "keys", "changes": [change]})
        self.send(CN, "governance.approve", proposal, {"proposal": proposed.id})
        for _ in range(10):
            self.ledger.grow()

    def replace_registrar_key(self, overlap_s: int = 0) -> PrivateKey:
        """Replace the key of CN's registrar on the ledger only, and return the old one."""
        old, new = self.enrolled[CN], corridor_registrar(f"key at {self.chain.size}")
        fields = {"authority": CN, "from": old.public.kid, "key": new.public.cose_key, "overlap_s": overlap_s}
        self.decide({"registrar_key": fields})
        self.enrolled[CN] = new
        return old

    def handover(self) -> list[Step]:
        """The steps by which CN's key on the ledger replaces the one that signs membership changes."""
        old = signer_key(f"{CN}/registrar", self.ledger.registrars[CN].public.cose_key)
        return [signer_step(StepAction.TRUST, CN, self.enrolled[CN]), Step(StepAction.DISTRUST, CN, signer=old)]

    def tick(self, rounds: int = 4) -> None:
        async def run() -> None:
            for _ in range(rounds):
                self.waited_s += 31
                for name in [name for name in self.keepers if self.reachable(name) and name not in self.liars]:
                    self.keepers[name].tick()
                await asyncio.gather(*asyncio.all_tasks() - {asyncio.current_task()})

        asyncio.run(run())

    def served(self, name: str) -> TrustFile:
        return parse_trust_file(self.keepers[name].trust_file(KZ, False))

    def settle(self) -> TrustFile:
        """Let every validator tick until all have the same history, and return the trust file that they hand out."""
        self.tick(6)
        (data,) = {self.keepers[name].trust_file(KZ, False) for name in filter(self.reachable, self.keepers)}
        return parse_trust_file(data)
