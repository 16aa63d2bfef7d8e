"""Validators agree on the key history, sign only what their own data confirms, and pass it on to newcomers."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from pathlib import Path

import pytest

from comity.consensus import ConfigurationChange, Entry, EntryType, encode_change
from comity.contracts.governance.extra_cosigners import fingerprint
from comity.ledger.store.interface import MemoryStore
from comity.ledger.tlog.cosignature import MlDsaCosigner
from comity.ledger.tlog.membership import Step, StepAction
from comity.ledger.tlog.note import NoteSigner, format_vkey
from comity.ledger.tlog.signed_changes import split_change
from comity.ledger.tlog.trust import TrustFile, parse_trust_file
from comity.ledger.tlog.trust.history import Decision
from comity.nodes.data_files import DataFiles
from comity.nodes.finality._history_draft import HistoryDrafter
from comity.nodes.finality._history_keeper import FILE_NAME, HistoryKeeper, HistoryPeers
from comity.nodes.finality.attestations import AttestationRefused
from comity.nodes.membership.roster import Roster, change_of
from tests.contracts.crossings import RealLedger
from tests.ledger.periods import CN, KZ, Periods
from tests.nodes.world import HandClock


class Validators:
    """Keepers that share one ledger, each with its own roster and folder."""

    def __init__(self, folder: Path) -> None:
        self.ledger = Periods()
        self.ledger.book = RealLedger(contracts={"registry": 3, "governance": 3})
        self.ledger.chain = self.chain = self.ledger.book.chain
        self.genesis = self.ledger.book.genesis
        self.ledger.first_day = TrustFile(self.genesis, KZ)
        self.ledger.register = self.ledger.first_day.registers[0]
        self.folder, self.clock = folder, HandClock(self.ledger.book.time_ms)
        self.rosters: dict[str, Roster] = {}
        self.keepers: dict[str, HistoryKeeper] = {}
        self.away: set[str] = set()
        for name in self.ledger.register.members:
            self.start(name)

    def start(self, name: str) -> HistoryKeeper:
        """Start a validator again, or a new one from a snapshot: it knows the changes, but not their Raft entries."""
        if name not in self.rosters:
            self.rosters[name] = roster = Roster(self.genesis, MemoryStore())
            roster.learn(self.ledger.changes)
            roster.anchor(self.chain.applied, len(self.ledger.changes))

        async def sign(text: bytes) -> bytes:
            return self.ledger.cosigners[name].sign(text)

        roster = self.rosters[name]
        peers = HistoryPeers(name, sign, lambda peer, text: self.keepers[peer].answer(text), self.reachable)
        drafter = HistoryDrafter(self.chain, roster, lambda: self.chain.applied)
        self.keepers[name] = HistoryKeeper(
            self.genesis, roster, drafter, peers, self.clock, DataFiles(), self.folder / name
        )
        return self.keepers[name]

    def reachable(self, name: str) -> bool:
        return name in self.keepers and name not in self.away

    def change(self, *steps: Step) -> int:
        """Order a joint change with a block in the middle, and one after it. Return the size at which it completed."""
        before = self.ledger.register
        self.ledger.change(*steps)
        note = self.ledger.changes[-1]
        for change in (change_of(before, split_change(note)[0], note), ConfigurationChange(())):
            index = self.chain.applied + 1
            for roster in self.rosters.values():
                roster.appended([Entry(1, index, EntryType.CONFIGURATION, encode_change(change))])
                roster.record(index)
            self.chain.advance(index)
            size = self.chain.size
            self.ledger.grow()
        return size

    def decide(self, change: dict) -> None:
        book, proposal = self.ledger.book, f"{KZ}/{self.chain.size}"
        proposed = book.sign("governance.propose", f"{KZ}/registrar", proposal, {"title": "keys", "changes": [change]})
        book.block([proposed, book.sign("governance.approve", f"{CN}/registrar", proposal, {"proposal": proposed.id})])
        for _ in range(10):
            self.ledger.grow()

    def settle(self) -> TrustFile:
        """Let every validator tick until all have the same history, and return the trust file that they hand out."""

        async def run() -> None:
            for _ in range(6):
                for name in filter(self.reachable, self.keepers):
                    self.keepers[name].tick()
                await asyncio.gather(*asyncio.all_tasks() - {asyncio.current_task()})

        asyncio.run(run())
        (data,) = {self.keepers[name].trust_file(KZ, False) for name in filter(self.reachable, self.keepers)}
        return parse_trust_file(data)


@pytest.fixture
def validators(tmp_path: Path) -> Validators:
    return Validators(tmp_path)


def test_without_a_change_nothing_is_signed_or_stored(validators, tmp_path):
    assert validators.settle() == validators.ledger.first_day
    assert list(tmp_path.iterdir()) == []


def test_voters_end_at_the_raft_entry_that_completed_the_change(validators):
    size = validators.change(Step(StepAction.REMOVE, "kz-kgd-2"))
    del validators.keepers["kz-kgd-2"]
    (pin,) = validators.settle().history.pins
    assert (pin.subject, pin.size, pin.root) == ("voters/1", size, validators.chain.root_at(size))
    assert size < validators.chain.size


def test_a_log_key_ends_with_its_overlap_and_other_decisions_are_listed(validators):
    new, old = NoteSigner.generate().public_key, validators.genesis.authorities[0].log_key
    validators.decide({"log_key": {"authority": KZ, "from": old, "to": new, "overlap_s": 100}})
    during = validators.settle()
    assert (during.log_keys(KZ), during.history.pins) == ([old, new], ())
    validators.ledger.grow(99_000)
    last = validators.chain.size
    validators.ledger.grow(1000)
    lines = f"witness pq {format_vkey(MlDsaCosigner.generate().verifier('pq'))}\nquorum pq\n"
    validators.decide({"further_cosigners": {"to": lines}})
    validators.decide({"further_cosigners": {"from": fingerprint(lines)}})
    after = during.updated(validators.settle()).history
    assert [(pin.subject, pin.size) for pin in after.pins] == [(f"log_key/{KZ}/0", last)]
    assert [each.value for each in after.about("further_cosigners")] == [lines.encode(), b""]


def test_newcomers_from_snapshots_keep_the_pins_of_their_predecessors(validators):
    validators.change(Step(StepAction.DEMOTE, "kz-kgd-2"))
    (first,) = validators.settle().history.pins
    added = [validators.ledger.newcomer(side) for side in (KZ, CN)]
    validators.change(*added)
    validators.clock.time_ms += 365 * 86_400_000
    for step in added:
        validators.start(step.name)
    validators.settle()
    old = [name for name in validators.keepers if name not in {step.name for step in added}]
    validators.change(
        *(Step(StepAction.PROMOTE, step.name) for step in added), *(Step(StepAction.REMOVE, name) for name in old)
    )
    validators.away.update(old)
    assert validators.settle().history.pins[0] == first


def test_changes_of_an_earlier_release_get_an_upper_bound(validators):
    size = validators.change(Step(StepAction.DEMOTE, "kz-kgd-2"))
    validators.rosters.clear()
    for name in list(validators.keepers):
        validators.start(name)
    assert validators.settle().history.pins[0].size == validators.chain.size > size


def test_one_authority_alone_signs_nothing_and_absent_voters_sign_later(validators):
    validators.away = {"cn-gacc-1", "cn-gacc-2"}
    validators.change(validators.ledger.newcomer(KZ))
    assert validators.settle() == validators.ledger.first_day
    validators.away = {"cn-gacc-2"}
    assert validators.settle().history.number == 1
    assert not parse_trust_file(validators.keepers["kz-kgd-1"].trust_file(KZ, True)).majority
    validators.away = set()
    validators.settle()
    assert parse_trust_file(validators.keepers["kz-kgd-1"].trust_file(KZ, True)).majority


def test_a_validator_refuses_to_sign_what_its_own_data_does_not_confirm(validators):
    size = validators.change(Step(StepAction.DEMOTE, "kz-kgd-2"))
    honest, chain = validators.keepers["cn-gacc-1"], validators.chain
    true = validators.ledger.history()
    pin = replace(true.pins[0], size=size, root=chain.root_at(size), time_s=validators.clock.now_ms() // 1000)
    true = replace(true, pins=(pin,))
    with pytest.raises(AttestationRefused, match="has not compared"):
        asyncio.run(honest.answer(true.text().encode()))
    asyncio.run(honest.renew())
    assert asyncio.run(honest.answer(true.text().encode()))
    stolen = Decision(f"log_key/{CN}", 1, "kz-kgd/x", NoteSigner.generate().public_key)
    for lie in (
        replace(true, decisions=(stolen,)),
        replace(true, pins=()),
        replace(true, pins=(replace(pin, size=size - 2, root=chain.root_at(size - 2)),)),
        replace(true, pins=(replace(pin, size=chain.size, root=chain.root),)),
        replace(true, pins=(replace(pin, root=bytes(32)),)),
        replace(true, pins=(replace(pin, time_s=pin.time_s + 3600),)),
        replace(true, pins=(replace(pin, time_s=pin.time_s - 3600),)),
        replace(true, digest=bytes(32)),
    ):
        with pytest.raises(AttestationRefused, match="another key history"):
            asyncio.run(honest.answer(lie.text().encode()))


def test_the_history_survives_a_restart_and_a_damaged_one_is_fetched_again(validators, tmp_path):
    validators.change(Step(StepAction.DEMOTE, "kz-kgd-2"))
    trust = validators.settle()
    assert validators.start("kz-kgd-1").history == trust.history
    stored = tmp_path / "kz-kgd-1" / FILE_NAME
    stored.write_bytes(stored.read_bytes()[:-40])
    assert validators.start("kz-kgd-1").history.version == (0, 0)
    assert validators.settle() == trust


def test_a_signed_pin_cannot_be_moved_even_by_a_second(validators):
    validators.change(Step(StepAction.DEMOTE, "kz-kgd-2"))
    history = validators.settle().history
    moved = replace(history, pins=(replace(history.pins[0], time_s=history.pins[0].time_s + 1),))
    with pytest.raises(AttestationRefused, match="another key history"):
        asyncio.run(validators.keepers["cn-gacc-1"].answer(moved.text().encode()))


def test_the_history_is_stale_until_both_authorities_have_signed_a_change(validators):
    keeper = validators.keepers["kz-kgd-1"]
    validators.change(Step(StepAction.DEMOTE, "cn-gacc-2"))
    validators.away.update(("cn-gacc-1", "cn-gacc-2"))
    validators.settle()
    assert keeper.is_stale
    validators.away.clear()
    validators.settle()
    assert not keeper.is_stale


def test_a_newcomer_fetches_the_pins_even_while_a_change_is_under_way(validators, monkeypatch):
    validators.change(Step(StepAction.DEMOTE, "kz-kgd-2"))
    known = validators.settle().history
    added = validators.ledger.newcomer(KZ)
    validators.change(added)
    newcomer = validators.start(added.name)
    monkeypatch.setattr(validators.rosters[added.name], "is_settled", lambda _: False)

    async def tick() -> None:
        newcomer.tick()
        await asyncio.gather(*asyncio.all_tasks() - {asyncio.current_task()})

    asyncio.run(tick())
    assert newcomer.history.pins == known.pins


def test_a_history_fetched_too_early_is_adopted_after_its_senders_have_left(validators):
    validators.change(Step(StepAction.DEMOTE, "kz-kgd-2"))
    old = list(validators.keepers)
    added = validators.ledger.newcomer(KZ)
    newcomer = validators.start(added.name)
    roster = validators.rosters.pop(added.name)
    validators.away.add(added.name)
    validators.change(added)
    known = validators.settle().history
    asyncio.run(newcomer.renew())
    assert newcomer.history.pins == ()
    validators.away.update(old)
    roster.learn(validators.ledger.changes)
    roster.anchor(validators.chain.applied, len(validators.ledger.changes))
    asyncio.run(newcomer.renew())
    assert newcomer.history == known
