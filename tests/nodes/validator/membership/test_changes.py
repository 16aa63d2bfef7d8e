"""Submitting membership changes: the limit on concurrent ones, and changes that peers send."""

import asyncio
from hashlib import sha256
from types import SimpleNamespace
from typing import Any

from comity._contracts.governance.authority_keys import AuthorityKeys
from comity._ledger.store.interface import MemoryStore
from comity._ledger.tlog.key_periods import KeyPeriod
from comity._ledger.tlog.membership import MembershipChange, Step, StepAction, add_step, ca_credential
from comity._ledger.tlog.note import COSIGNATURE_V1, VerifierKey, format_vkey
from comity._nodes.proto import peer_pb2
from comity._nodes.validator.machine.clock import SystemClock
from comity._nodes.validator.membership.changes import MAX_WAITING, ChangeState, MembershipCoordinator
from comity._nodes.validator.membership.own_role import MembershipView
from comity._nodes.validator.membership.roster import Roster, change_of
from comity._nodes.validator.transport.misbehaviour import MisbehaviourTracker
from tests.nodes.validator.membership.roster_support import Log, after


class Ordering:
    """Leads, and nothing that it proposes is ever committed."""

    leading = True

    def __init__(self) -> None:
        self.proposed = 0

    def propose_change(self, change: object) -> None:
        self.proposed += 1


async def test_changes_beyond_the_limit_are_refused_and_earlier_ones_are_answered(monkeypatch: Any) -> None:
    monkeypatch.setattr("comity._nodes.validator.membership.changes.COMMIT_TIMEOUT_S", 0.05)
    log = Log()
    note = log.change(Step(StepAction.DEMOTE, "kz-kgd-2")).authorisation
    ordering = Ordering()
    dependencies: Any = SimpleNamespace(
        apply_membership=lambda: None,
        ordering=ordering,
        versions=SimpleNamespace(require=lambda *_, **__: None, said=lambda name: name),
        missing_authorities=lambda: ["cn-gacc"],
    )
    participation: Any = SimpleNamespace(of_authorities=dict)
    changes = MembershipCoordinator(
        dependencies, Roster(log.genesis, MemoryStore()), participation, on_removed=lambda _: None
    )
    outcomes = await asyncio.gather(*(changes.submit(note) for _ in range(MAX_WAITING + 3)))
    states = [outcome.state for outcome in outcomes]
    assert states == [ChangeState.PROPOSED] * MAX_WAITING + [ChangeState.REFUSED] * 3
    assert {outcome.code for outcome in outcomes[-3:]} == {"overloaded"}
    assert "16 changes are in progress: submit it again" in outcomes[-1].detail
    assert (await changes.submit(note)).state is ChangeState.PROPOSED, "and there is room again"


async def test_reusing_the_key_of_a_removed_validator_is_refused_but_a_stored_change_still_loads() -> None:
    log, sent = Log(), []
    key = log.world.cosigners["kz-kgd-2"].public_key
    back = add_step("kz-kgd-3", "kz-kgd", "h:1", format_vkey(VerifierKey("kz-kgd-3", COSIGNATURE_V1, key)))
    present = log.register
    change = MembershipChange(
        present.origin, present.network, 1, present.digest, (Step(StepAction.REMOVE, "kz-kgd-2"), back)
    )
    note = log.note(change)
    ordering = Ordering()
    transport = SimpleNamespace(send=lambda _, envelope: sent.append(envelope.membership_answer))
    dependencies: Any = SimpleNamespace(apply_membership=lambda: None, ordering=ordering, transport=transport)
    participation: Any = SimpleNamespace(of_authorities=dict)
    changes = MembershipCoordinator(
        dependencies, Roster(log.genesis, MemoryStore()), participation, on_removed=lambda _: None
    )
    outcome = await changes.submit(note)
    assert (outcome.state, outcome.code) == (ChangeState.REFUSED, "key_used")
    assert "add kz-kgd-3: its key is the cosigner key of kz-kgd-2: generate a new one" in outcome.detail
    # A validator of an earlier release hands it to us, who lead.
    changes.take("cn-gacc-1", peer_pb2.Envelope(membership_change=peer_pb2.MembershipChange(note=note)))
    assert ([answer.refused for answer in sent], ordering.proposed) == (["key_used"], 0)
    roster = Roster(log.genesis, MemoryStore())
    roster.appended([log.entry(1, change_of(present, change, note))])
    assert "kz-kgd-3" in roster.register.members


async def test_a_neutral_party_does_not_get_the_ca_that_an_authority_has_by_a_later_decision() -> None:
    log = Log()
    tenure = KeyPeriod("cn-gacc", sha256(b"new CA").digest(), 7)
    keys: Any = SimpleNamespace(keys=AuthorityKeys({}, {"cn-gacc": (tenure,)}))
    config: Any = SimpleNamespace(peers=())
    identity: Any = SimpleNamespace(further_policy=None)
    roster = Roster(log.genesis, MemoryStore())
    dependencies: Any = SimpleNamespace(apply_membership=lambda: None, ordering=Ordering())
    changes = MembershipCoordinator(
        dependencies, roster, MembershipView(config, identity, roster, keys), on_removed=lambda _: None
    )
    change = log.register.change([add_step("harbour-1", "harbour-trust", "h:1", ca_credential(b"new CA"))])
    outcome = await changes.submit(log.note(change))
    assert (outcome.state, outcome.code) == (ChangeState.REFUSED, "key_used")
    assert "add harbour-1: its CA is the CA of cn-gacc: generate a new one" in outcome.detail


async def test_a_change_that_follows_an_unknown_one_is_not_refused_locally() -> None:
    """We were cut off when it was made."""
    log = Log()
    first = log.change(log.add())
    second = log.change(Step(StepAction.PROMOTE, "kz-kgd-3"), on=after(log, first))
    dependencies: Any = SimpleNamespace(
        apply_membership=lambda: None, ordering=SimpleNamespace(leading=False, leader=None)
    )
    participation: Any = SimpleNamespace(of_authorities=dict)
    changes = MembershipCoordinator(
        dependencies, Roster(log.genesis, MemoryStore()), participation, on_removed=lambda _: None
    )
    outcome = await changes.submit(second.authorisation)
    assert (outcome.state, outcome.code) == (ChangeState.REFUSED, "no_leader")


async def test_a_change_that_follows_one_reported_by_peers_is_forwarded() -> None:
    """We were cut off when that was made, and have not got it in our log yet."""
    log = Log()
    first = log.change(log.add())
    second = log.change(Step(StepAction.PROMOTE, "kz-kgd-3"), on=after(log, first))
    roster = Roster(log.genesis, MemoryStore())
    assert roster.learn([first.authorisation], "cn-gacc-1")
    dependencies: Any = SimpleNamespace(
        apply_membership=lambda: None, ordering=SimpleNamespace(leading=False, leader=None)
    )
    participation: Any = SimpleNamespace(of_authorities=dict)
    changes = MembershipCoordinator(dependencies, roster, participation, on_removed=lambda _: None)
    outcome = await changes.submit(second.authorisation)
    assert (outcome.state, outcome.code) == (ChangeState.REFUSED, "no_leader")


def test_a_change_without_all_signatures_is_an_offence_of_the_peer_that_sends_it() -> None:
    log = Log()
    note = log.change(Step(StepAction.DEMOTE, "kz-kgd-2")).authorisation
    offences = MisbehaviourTracker(SystemClock())
    dependencies: Any = SimpleNamespace(apply_membership=lambda: None, offences=offences)
    participation: Any = None
    changes = MembershipCoordinator(
        dependencies, Roster(log.genesis, MemoryStore()), participation, on_removed=lambda _: None
    )
    changes.learn("cn-gacc-1", [note[: note.rindex(b"\n", 0, -1) + 1]])
    assert offences.total() == 1


async def test_the_last_running_validator_of_an_authority_with_all_entries_is_not_removed(monkeypatch: Any) -> None:
    monkeypatch.setattr("comity._nodes.validator.membership.changes.COMMIT_TIMEOUT_S", 0)
    log, running = Log(), {"kz-kgd-1", "kz-kgd-2"}
    note = log.change(Step(StepAction.REMOVE, "kz-kgd-1")).authorisation
    dependencies: Any = SimpleNamespace(
        name="cn-gacc-1",
        ordering=Ordering(),
        versions=SimpleNamespace(require=lambda *_, **__: None, said=lambda name: name),
        missing_authorities=list,
        reachable=lambda: running,
        lacks_entries=bool,
    )
    participation: Any = SimpleNamespace(of_authorities=dict)
    changes = MembershipCoordinator(
        dependencies, Roster(log.genesis, MemoryStore()), participation, on_removed=lambda _: None
    )
    assert (await changes.submit(note)).state is ChangeState.PROPOSED
    changes.received("kz-kgd-2", 1000, lacks_entries=True)
    refused = await changes.submit(note)
    assert (refused.code, "wait until kz-kgd-2 has fetched and" in refused.detail) == ("not_caught_up", True)
    running.remove("kz-kgd-1")
    assert (await changes.submit(note)).state is ChangeState.PROPOSED
