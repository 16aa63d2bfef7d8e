"""The roster follows the Raft log entry by entry, and refuses forged changes from a leader."""

from collections.abc import Callable, Mapping
from dataclasses import replace
from hashlib import sha512

import pytest
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from nacl.bindings import crypto_scalarmult_ed25519_base_noclamp

from comity._consensus import (
    ChangeAction,
    Configuration,
    Entry,
    Membership,
    MessageRefused,
    begin_change,
)
from comity._consensus import ChangeStep as RaftStep
from comity._ledger.algorithms import PrivateKey
from comity._ledger.errors import LedgerError, UnknownDurableState
from comity._ledger.store.interface import MemoryStore, StoreUnavailable
from comity._ledger.tlog.membership import Role, Step, StepAction, add_step, ca_credential
from comity._ledger.tlog.note import COSIGNATURE_V1, Note, NoteSigner, format_note, format_vkey, parse_note
from comity._ledger.tlog.signed_changes import sign_change, signer_key
from comity._nodes.validator.membership.roster import Roster, change_of, configuration_of
from tests.nodes.validator.membership.roster_support import Log, after


@pytest.fixture
def log() -> Log:
    return Log()


def refused(call: Callable[[], object]) -> str:
    with pytest.raises(MessageRefused) as error:
        call()
    return str(error.value)


def test_a_change_counts_when_it_is_appended_and_no_longer_when_it_is_truncated(log: Log) -> None:
    roster = Roster(log.genesis, MemoryStore())
    assert roster.appended([log.entry(5, log.change(log.add()))])
    assert roster.register.members["kz-kgd-3"].role is Role.OBSERVER
    assert roster.committed.number == 0
    assert roster.appended([Entry(2, 5)])
    assert roster.register.number == 0


def test_committed_changes_are_stored_and_loaded_without_the_log(log: Log) -> None:
    store = MemoryStore()
    roster = Roster(log.genesis, store)
    change = log.change(log.add())
    roster.appended([log.entry(5, change)])
    assert not roster.record(4)
    assert Roster(log.genesis, store).register.number == 0
    assert roster.record(5)
    again = Roster(log.genesis, store)
    assert (again.register.digest, again.index, again.notes(0)) == (roster.register.digest, 5, [change.authorisation])
    again.replay(9, Membership(configuration_of(again.register)), [])
    with pytest.raises(UnknownDurableState, match="the records say"):
        again.replay(9, Membership(configuration_of(log.register)), [])


def test_changes_that_are_still_in_the_log_are_replayed_at_a_start(log: Log) -> None:
    roster = Roster(log.genesis, MemoryStore())
    first = log.change(log.add())
    roster.replay(1, Membership(configuration_of(log.register)), [log.entry(3, first)])
    assert roster.register.number == 1
    assert roster.at(2).number == 0
    assert roster.at(3).number == 1


def test_a_record_that_was_altered_stops_the_start(log: Log) -> None:
    store = MemoryStore()
    roster = Roster(log.genesis, store)
    roster.appended([log.entry(5, log.change(log.add()))])
    roster.record(5)
    key, value = next(iter(store.iterate(b"m/", b"m0")))
    store.write({key: value.replace(b"h:1", b"h:2")}, sync=True)
    with pytest.raises(UnknownDurableState, match="is invalid"):
        Roster(log.genesis, store)


@pytest.mark.parametrize("names", [["kz-kgd"], ["cn-gacc"]])
def test_a_follower_refuses_a_change_that_only_one_authority_has_signed(log: Log, names: list[str]) -> None:
    roster = Roster(log.genesis, MemoryStore())
    change = log.change(log.add(), signers=names)
    assert "signature_missing" in refused(lambda: roster.offered(0, [log.entry(1, change)]))
    assert "signature_missing" in refused(lambda: roster.authorise(change, Membership(configuration_of(log.register))))


def test_a_follower_accepts_only_the_steps_that_were_signed(log: Log) -> None:
    roster = Roster(log.genesis, MemoryStore())
    good = log.change(log.add())
    more = replace(good, steps=(*good.steps, RaftStep(ChangeAction.REMOVE, "kz-kgd-1", None)))
    voter = replace(good, steps=(RaftStep(ChangeAction.ADD_VOTER, "kz-kgd-3", "kz-kgd"),))
    none = replace(good, authorisation=b"")
    for forged in (more, voter, none):
        refused(lambda forged=forged: roster.offered(0, [log.entry(1, forged)]))  # type: ignore[misc]
        refused(lambda forged=forged: roster.authorise(forged, Membership(configuration_of(log.register))))  # type: ignore[misc]
    roster.offered(0, [log.entry(1, good)])
    roster.authorise(good, Membership(configuration_of(log.register)))


def test_an_old_change_cannot_be_replayed_even_if_the_members_are_the_same_again(log: Log) -> None:
    roster = Roster(log.genesis, MemoryStore())
    demote, promote = Step(StepAction.DEMOTE, "kz-kgd-2"), Step(StepAction.PROMOTE, "kz-kgd-2")
    first = log.change(demote)
    second = log.change(promote, on=after(log, first))
    roster.appended([log.entry(1, first), log.entry(2, second)])
    assert configuration_of(roster.register) == configuration_of(log.register)
    # Consensus sees the same members; the place in the log is what tells.
    assert "out_of_turn" in refused(lambda: roster.offered(2, [log.entry(3, first)]))
    # Where it replaces the tail from there on, it is in its place.
    roster.offered(0, [log.entry(1, first), log.entry(2, second)])


def test_several_changes_in_one_append_are_each_checked_at_their_position(log: Log) -> None:
    roster = Roster(log.genesis, MemoryStore())
    first = log.change(log.add())
    second = log.change(Step(StepAction.PROMOTE, "kz-kgd-3"), on=after(log, first))
    roster.offered(0, [log.entry(1, first), Entry(1, 2, data=b"x"), log.entry(3, second)])
    members = Membership(configuration_of(log.register))
    roster.authorise(first, members)
    roster.authorise(second, begin_change(members, first))
    assert "out_of_turn" in refused(lambda: roster.offered(0, [log.entry(1, second)]))


def test_a_validator_being_removed_stays_known_until_the_commit_also_after_a_restart(log: Log) -> None:
    """By a fresh seed: the one validator of a side did not listen to the leader whose removal it alone had."""
    store = MemoryStore()
    removal = log.entry(1, log.change(Step(StepAction.REMOVE, "cn-gacc-2")))
    before = Membership(configuration_of(log.register))
    roster = Roster(log.genesis, store)
    roster.replay(1, before, [removal])
    assert "cn-gacc-2" not in roster.members()
    assert "cn-gacc-2" in roster.known()
    assert roster.record(1)
    assert "cn-gacc-2" not in roster.known()


def test_notes_from_a_peer_reveal_current_and_removed_members(log: Log) -> None:
    store = MemoryStore()
    roster = Roster(log.genesis, store)
    first = log.change(log.add())
    second = log.change(Step(StepAction.REMOVE, "kz-kgd-2"), on=after(log, first))
    assert roster.learn([first.authorisation, second.authorisation])
    assert not roster.learn([first.authorisation])
    assert "kz-kgd-3" in roster.known()
    assert roster.register.number == 0, "what is shown is not in force"
    assert "kz-kgd-3" in Roster(log.genesis, store).known(), "and it is kept"


def test_notes_that_could_not_be_written_are_accepted_when_resent(log: Log) -> None:
    """Without them no snapshot could be placed, and a validator that was away would stay away for ever."""

    class SmallDisk(MemoryStore):
        full = True

        def write(self, batch: Mapping[bytes, bytes | None], sync: bool = True) -> None:
            if self.full:
                raise StoreUnavailable("the disk is full")
            super().write(batch, sync)

    store = SmallDisk()
    roster = Roster(log.genesis, store)
    note = log.change(log.add()).authorisation
    for peer in ("kz-kgd-1", "cn-gacc-1"):
        with pytest.raises(StoreUnavailable):
            roster.learn([note], peer)
    assert roster.newest_number == 0
    store.full = False
    assert roster.learn([note], "kz-kgd-1")
    assert Roster(log.genesis, store).newest_number == 1


def test_notes_that_are_already_committed_here_are_no_fault_of_the_peer(log: Log) -> None:
    roster = Roster(log.genesis, MemoryStore())
    first = log.change(log.add())
    second = log.change(Step(StepAction.REMOVE, "kz-kgd-2"), on=after(log, first))
    roster.appended([log.entry(5, first)])
    roster.record(5)
    assert not roster.learn([first.authorisation], "cn-gacc-1")
    assert roster.learn([first.authorisation, second.authorisation], "cn-gacc-1")
    assert roster.newest_number == 2
    with pytest.raises(LedgerError, match="number"):
        roster.learn([log.change(log.add("kz-kgd-9")).authorisation], "cn-gacc-1")


def test_a_signed_change_that_was_never_ordered_removes_nobody_on_the_report_of_one_side(log: Log) -> None:
    roster = Roster(log.genesis, MemoryStore())
    removal = log.change(Step(StepAction.REMOVE, "kz-kgd-2")).authorisation
    assert roster.learn([removal], "cn-gacc-1")
    assert not roster.learn([removal], "cn-gacc-2")
    assert roster.removed("kz-kgd-2") is None, "one authority may lie, with all its machines"
    assert roster.learn([removal], "kz-kgd-1"), "that it counts as committed from now on is news"
    assert roster.removed("kz-kgd-2") == 1


def test_unknown_peers_named_by_their_own_changes_outvote_a_liar_that_sent_a_losing_change(log: Log) -> None:
    """All that it knew have gone but the liar: it would call machines that never were, and refuse those that are."""
    roster = Roster(log.genesis, MemoryStore())
    lost, won = log.change(log.add("kz-kgd-8")), log.change(log.add("kz-kgd-9"))
    both = after(log, won)
    cn = add_step(
        "cn-gacc-9", "cn-gacc", "h:9", format_vkey(NoteSigner.generate().verifier("cn-gacc-9", COSIGNATURE_V1))
    )
    notes = [won.authorisation, log.change(cn, on=both).authorisation]
    assert roster.learn([lost.authorisation], "cn-gacc-1")
    assert not roster.learn(notes, "cn-gacc-9", "kz-kgd"), "certified by another CA than that of its party"
    assert not roster.learn(notes, "gateway", "cn-gacc"), "which is no member"
    assert "kz-kgd-8" in roster.known()
    roster.learn(notes, "kz-kgd-9", "kz-kgd")
    roster.learn(notes, "cn-gacc-9", "cn-gacc")
    assert "kz-kgd-8" not in roster.known()
    assert {"kz-kgd-9", "cn-gacc-9"} <= roster.known().keys()


def test_the_joining_index_of_an_observer_is_known_unless_it_ever_had_another_role(log: Log) -> None:
    roster = Roster(log.genesis, MemoryStore())
    add = log.change(log.add())
    roster.appended([log.entry(5, add)])
    assert roster.observer_since("kz-kgd-3") == 5
    promote = log.change(Step(StepAction.PROMOTE, "kz-kgd-3"), on=roster.register)
    roster.appended([log.entry(7, promote)])
    assert roster.observer_since("kz-kgd-3") is None
    roster.appended([log.entry(9, log.change(Step(StepAction.DEMOTE, "kz-kgd-3"), on=roster.register))])
    assert roster.observer_since("kz-kgd-3") is None, "it had a vote, so it was heard"
    assert roster.observer_since("kz-kgd-1") is None
    assert roster.observer_since("stranger") is None


def test_notes_from_an_unknown_peer_or_our_own_folder_prove_no_commit(log: Log) -> None:
    roster = Roster(log.genesis, MemoryStore())
    removal = log.change(Step(StepAction.REMOVE, "kz-kgd-2")).authorisation
    roster.learn([removal], "cn-gacc-1")
    roster.learn([removal])
    roster.learn([removal], "kz-kgd-77")
    assert roster.removed("kz-kgd-2") is None


def test_of_two_changes_with_one_number_the_ordered_one_wins_although_a_liar_was_first(log: Log) -> None:
    """Both are signed by all: one lost the race, and a peer that lies shows it for the one that won."""
    store = MemoryStore()
    roster = Roster(log.genesis, store)
    lost, won = log.change(log.add("kz-kgd-8")), log.change(log.add("kz-kgd-9"))
    roster.learn([lost.authorisation], "kz-kgd-2")
    assert "kz-kgd-8" in roster.known()
    roster.learn([won.authorisation], "kz-kgd-1")
    roster.learn([won.authorisation], "cn-gacc-1")
    assert "kz-kgd-9" in roster.known()
    assert "kz-kgd-8" not in roster.known()
    assert not roster.learn([lost.authorisation], "kz-kgd-2"), "it may say so again"
    again = Roster(log.genesis, store)
    assert "kz-kgd-9" in again.known()
    again.anchor(40, 1)
    assert again.committed.members.keys() == after(log, won).members.keys()


def test_a_longer_fork_from_a_liar_does_not_hide_the_shorter_one_that_was_ordered(log: Log) -> None:
    roster = Roster(log.genesis, MemoryStore())
    lost, won = log.change(log.add("kz-kgd-8")), log.change(log.add("kz-kgd-9"))
    more = log.change(Step(StepAction.REMOVE, "kz-kgd-2"), on=after(log, lost))
    roster.learn([lost.authorisation, more.authorisation], "kz-kgd-1")
    for peer in ("cn-gacc-1", "kz-kgd-2"):
        roster.learn([won.authorisation], peer)
    assert roster.newest_number == 1
    assert "kz-kgd-9" in roster.known()


def test_a_snapshot_gives_the_register_its_raft_index(log: Log) -> None:
    store = MemoryStore()
    roster = Roster(log.genesis, store)
    first = log.change(log.add())
    roster.learn([first.authorisation])
    roster.anchor(40, 1)
    roster.replay(41, Membership(configuration_of(after(log, first))), [])
    assert (roster.register.number, roster.index, roster.committed.number) == (1, 40, 1)
    again = Roster(log.genesis, store)
    assert (again.register.number, again.index) == (1, 40)
    with pytest.raises(UnknownDurableState, match="not all of them are stored"):
        again.anchor(50, 2)


def test_a_neutral_party_with_an_invalid_ca_certificate_is_not_admitted(log: Log) -> None:
    roster = Roster(log.genesis, MemoryStore())
    change = log.change(add_step("harbour-1", "harbour-trust", "h:9", ca_credential(b"no certificate")))
    assert "bad_certificate" in refused(lambda: roster.offered(0, [log.entry(1, change)]))


def test_consensus_knows_voters_witnesses_and_learners_of_the_register(log: Log) -> None:
    assert configuration_of(log.register) == Configuration(
        {f"{name}-{number}": name for name in ("kz-kgd", "cn-gacc") for number in (1, 2)}
    )


def test_a_new_voter_makes_nothing_final_before_its_change_is_committed(log: Log) -> None:
    """Cut off again, it would have cosigned as somebody who never had a vote: no policy would ever hold for that."""
    roster = Roster(log.genesis, MemoryStore())
    first = log.change(log.add())
    register = after(log, first)
    second = log.change(Step(StepAction.PROMOTE, "kz-kgd-3"), Step(StepAction.DEMOTE, "kz-kgd-1"), on=register)
    before = Membership(configuration_of(register))
    roster.appended([log.entry(1, first)])
    roster.record(1)
    roster.appended([log.entry(2, second)])
    roster.in_force(begin_change(before, second))
    assert roster.register.members["kz-kgd-3"].role is Role.VOTER
    assert "kz-kgd-3" not in roster.voters()
    assert "kz-kgd-1" in roster.voters()
    roster.record(2)
    assert roster.joint
    voters = {member.name for member in register.of(Role.VOTER)}
    assert roster.voters().keys() == voters, "a note of some of both sides would be final by no register either"
    roster.in_force(Membership(configuration_of(roster.register)))
    assert roster.voters().keys() == voters - {"kz-kgd-1"} | {"kz-kgd-3"}


def test_a_peer_that_lacks_hundreds_of_changes_is_sent_all_of_them(log: Log) -> None:
    """By some of them no snapshot could be placed, and the next change not be proposed."""
    told, shown = Roster(log.genesis, MemoryStore()), Roster(log.genesis, MemoryStore())
    register = log.register
    for number in range(1, 301):
        step = Step(StepAction.DEMOTE if number % 2 else StepAction.PROMOTE, "kz-kgd-2")
        told.appended([log.entry(number, log.change(step, on=register))])
        register = told.register
    told.record(300)
    assert shown.learn(told.notes(0))
    assert not shown.learn(told.notes(0))
    shown.anchor(1000, 300)
    assert shown.committed.digest == register.digest


def test_the_notes_that_a_snapshot_depends_on_survive_a_power_cut(log: Log) -> None:
    """The snapshot is on the disk when the order is opened again, and nobody shows the changes before that."""

    class PowerCut(MemoryStore):
        def write(self, batch: Mapping[bytes, bytes | None], sync: bool = True) -> None:
            if sync:
                super().write(batch, sync)

    store = PowerCut()
    Roster(log.genesis, store).learn([log.change(log.add()).authorisation])
    again = Roster(log.genesis, store)
    again.anchor(40, 1)
    assert again.committed.number == 1


def test_a_registrar_key_added_by_a_change_can_sign_the_next_one_in_the_log_after_a_restart_and_from_a_peer(
    log: Log,
) -> None:
    deputy = PrivateKey.generate()
    signer = signer_key("kz-kgd/deputy", deputy.public.cose_key)
    first = log.change(log.add(), Step(StepAction.TRUST, "kz-kgd", signer=signer))
    assert [step.member for step in first.steps] == ["kz-kgd-3"]  # who signs is nothing to the order
    register = after(log, first)
    change = register.change([Step(StepAction.REMOVE, "kz-kgd-3")])
    note = change.text().encode()
    for key in (deputy, log.world.registrars["cn-gacc"]):
        note = sign_change(note, key, register)
    store = MemoryStore()
    roster = Roster(log.genesis, store)
    roster.appended([log.entry(1, first), log.entry(2, change_of(register, change, note))])
    roster.record(2)
    assert Roster(log.genesis, store).committed.digest == roster.committed.digest == register.after(change).digest
    newcomer_roster = Roster(log.genesis, MemoryStore())
    newcomer_roster.learn([first.authorisation, note])
    assert newcomer_roster.newest_number == 2
    # The same signatures under the register of genesis are nothing.
    alone = log.register.change([Step(StepAction.REMOVE, "kz-kgd-2")])
    by_deputy = sign_change(alone.text().encode(), log.world.registrars["cn-gacc"], log.register)
    forged = b"".join([by_deputy, note.splitlines(keepends=True)[-2]])
    with pytest.raises(LedgerError):
        newcomer_roster.learn([forged], "cn-gacc-1")


def signed_with(nonce: int, key: PrivateKey, message: bytes) -> bytes:
    """An Ed25519 signature with a nonce of the signer's choice: another one each time, and all are good."""
    seed = serialization.load_pem_private_key(key.to_pem(), None)
    assert isinstance(seed, Ed25519PrivateKey)
    order = 2**252 + 27742317777372353535851937790883648493
    scalar = int.from_bytes(sha512(seed.private_bytes_raw()).digest()[:32], "little") % 2**254 // 8 * 8 + 2**254
    point = crypto_scalarmult_ed25519_base_noclamp(nonce.to_bytes(32, "little"))
    challenge = int.from_bytes(sha512(point + key.public.material + message).digest(), "little")
    return point + ((nonce + challenge * scalar) % order).to_bytes(32, "little")


def test_a_registrar_that_signs_one_change_over_and_over_does_not_fill_the_memory(
    log: Log, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("comity._nodes.validator.membership.roster.MAX_VERIFIED_NOTES", 5)
    roster = Roster(log.genesis, MemoryStore())
    note = parse_note(log.change(log.add()).authorisation)
    honest, lying = note.signatures
    for nonce in range(1, 20):
        again = signed_with(nonce, log.world.registrars["cn-gacc"], note.text.encode())
        roster.learn([format_note(Note(note.text, (honest, replace(lying, signature=again))))], "cn-gacc-1")
    assert roster.newest_number == 1
    assert len(roster._verified_notes) <= 5
