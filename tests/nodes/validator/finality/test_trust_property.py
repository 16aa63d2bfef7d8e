"""Random histories of keys and members, against a dishonest authority that also holds every retired key.

CN is honest and runs the real keepers. KZ signs anything, withholds or forges histories, and asks CN's validators to
sign lies. Validators lose their key history files, and newcomers come by snapshot. A verifier of CN updates at random
moments.
"""

import asyncio
import copy
import random
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

import pytest

from comity._contracts.proofs.crossing_pass import CrossingPass, sign_pass, verify_signatures
from comity._ledger.errors import LedgerError, Untrue
from comity._ledger.tlog.membership import Role, Step, StepAction
from comity._ledger.tlog.note import Note, NoteSigner, format_note
from comity._ledger.tlog.policy import verify_checkpoint
from comity._ledger.tlog.trust import TrustFile, TrustPolicy
from comity._ledger.tlog.trust.history import Decision, KeyHistory, signature_line
from comity._nodes.validator.finality.attestations import AttestationRefused
from tests.nodes.validator.finality.history_support import Validators
from tests.support.harnesses.signed_chain import corridor_registrar
from tests.support.ledger import corridor
from tests.support.ledger.periods import CN, KZ, Keys, Periods, signer_step

HOUR_MS = 3600 * 1000


def accepts(trust: TrustFile, proof: bytes | CrossingPass) -> bool:
    try:
        (verify_checkpoint if isinstance(proof, bytes) else verify_signatures)(proof, TrustPolicy(trust))
    except Untrue:
        return False
    return True


class KeyHistoryModel:
    def __init__(self, folder: Path, seed: int) -> None:
        self.rng = random.Random(seed)
        self.pass_facts = Periods()._facts  # this ledger has no movement of its own
        self.net = Validators(folder)
        self.ledger = self.net.ledger
        self.verifier = replace(self.ledger.first_day, authority=CN)
        self.retired_registrar_keys: list = []
        # The model: the size at which each set of voters ended, and every true proof.
        self.ends: dict[str, int] = {}
        self.proofs: list[bytes | CrossingPass] = []
        self.accepted: set[int] = set()

    def voters(self, side: str) -> list[str]:
        return [member.name for member in self.ledger.register.of(Role.VOTER, side)]

    def signed_with(self, keys: Keys, head=None) -> list[bytes | CrossingPass]:
        """A checkpoint, and a pass that is dated now."""
        head, now_s = head or self.ledger.head, self.ledger.now_s
        facts = replace(self.pass_facts, size=head.size, root=head.root, as_of_s=now_s, until_s=now_s + 1800)
        signatures = tuple(sign_pass(key, facts) for key in keys.validators.values())
        return [self.ledger.note(keys, head), CrossingPass(facts, signatures)]

    # --- what happens

    def traffic(self) -> None:
        self.ledger.grow()
        self.ledger.book.time_ms += self.rng.choice((0, HOUR_MS))  # passes are also signed on an idle ledger
        self.proofs += self.signed_with(self.ledger.keys())

    def replace_validators(self) -> None:
        side = self.rng.choice((KZ, CN, CN))
        if self.ledger.registrars[CN] is not self.net.enrolled[CN]:
            self.hand_over()
        added = self.ledger.newcomer(side)
        self.net.change(added)
        self.net.start(added.name)
        self.cooperate()
        self.traffic()
        leaving = [Step(StepAction.REMOVE, name) for name in self.voters(side)]
        size = self.net.change(Step(StepAction.PROMOTE, added.name), *leaving, idle=True)
        self.net.empty_block()
        self.ends[f"voters/{self.ledger.register.number}"] = size

    def replace_registrar_key(self) -> None:
        self.retired_registrar_keys.append(self.net.replace_registrar_key())

    def hand_over(self) -> None:
        if self.ledger.registrars[CN] is not self.net.enrolled[CN]:
            self.net.change(self.ledger.newcomer(KZ), *self.net.handover())
            self.ledger.registrars[CN] = self.net.enrolled[CN]

    def replace_log_key(self) -> None:
        keys = self.ledger.log_keys[CN]
        keys.append(NoteSigner(corridor.seed(f"log {len(keys)}")))
        self.net.decide({"log_key": {"authority": CN, "from": keys[-2].public_key, "to": keys[-1].public_key}})

    def lose_files(self) -> None:
        self.net.restart(without_file=True)

    def cooperate(self) -> None:
        self.net.liars.clear()
        self.net.tick()

    def update(self) -> None:
        with suppress(Untrue):
            self.verifier = self.verifier.updated(self.net.served(self.rng.choice(self.voters(CN))))

    # --- what KZ does

    def moved(self, history: KeyHistory) -> KeyHistory:
        """The history with one end earlier, later, or at another time."""
        if not history.pins:
            return history
        pin, chain = self.rng.choice(history.pins), self.net.chain
        size = self.rng.choice((1, pin.size, chain.size))
        other = replace(pin, size=size, root=chain.root_at(size), time_s=self.rng.choice((1, self.ledger.now_s)))
        return replace(history, pins=tuple(other if each is pin else each for each in history.pins))

    def note(self, history: KeyHistory, signatures: dict[str, bytes]) -> bytes:
        members = self.net.rosters[self.voters(CN)[0]].former()
        lines = (signature_line(members[name], history.text(), signatures[name]) for name in sorted(signatures))
        return format_note(Note(history.text(), tuple(lines)))

    def lie(self) -> None:
        """Show the honest validators nothing, or an old history with other ends, and sign whatever they draft."""
        ledger, shown = self.ledger, b""
        for register in self.net.rosters[self.voters(CN)[0]].registers():
            names = [register.of(Role.VOTER, side)[0].name for side in (KZ, CN)]
            if names[1] in ledger.register.retired and self.rng.random() < 0.7:
                pins = tuple(pin for pin in ledger.pins if int(pin.subject.partition("/")[2]) <= register.number)
                old = self.moved(KeyHistory(register.number, register.digest, (), pins))
                shown = self.note(old, {name: ledger.cosigners[name].sign(old.text().encode()) for name in names})
        self.net.liars = dict.fromkeys(
            self.voters(KZ), lambda name, text: ledger.cosigners[name].sign(text) if text else shown
        )
        self.net.tick(2)

    def ask_to_sign_a_lie(self) -> None:
        honest, own = self.rng.choice(self.voters(CN)), self.voters(KZ)[0]
        decided = self.net.keepers[honest].history
        pins = {pin.subject: pin for pin in (*self.ledger.pins, *decided.pins)}
        lie = self.moved(replace(self.ledger.history(), decisions=decided.decisions, pins=tuple(pins.values())))
        with suppress(AttestationRefused, LedgerError):
            signatures = {honest: asyncio.run(self.net.keepers[honest].answer(lie.text().encode()))}
            signatures[own] = self.ledger.cosigners[own].sign(lie.text().encode())
            offered = replace(
                self.verifier, changes=tuple(self.ledger.changes), history_note=self.note(lie, signatures)
            )
            self.verifier = self.verifier.updated(offered)

    def take_over(self, stolen) -> tuple[TrustFile, Periods]:
        """Continue the verifier's file with validators and a log key of KZ's making, by a replaced registrar key."""
        fork = copy.copy(self.ledger)
        fork.register, fork.changes = self.verifier.registers[-1], list(self.verifier.changes)
        fork.pins, fork.decisions = list(self.verifier.history.pins), list(self.verifier.history.decisions)
        fork.cosigners, fork.registrars = dict(fork.cosigners), {**fork.registrars, CN: stolen}
        added = fork.newcomer(CN)
        if self.rng.random() < 0.5:
            own = corridor_registrar("made by KZ")
            fork.change(added, signer_step(StepAction.TRUST, CN, own))
            fork.registrars[CN] = own
        else:
            fork.change(added)
        honest = [Step(StepAction.REMOVE, member.name) for member in fork.register.of(Role.VOTER, CN)]
        fork.change(Step(StepAction.PROMOTE, added.name), *honest)
        fork.log_keys = {**fork.log_keys, CN: [NoteSigner(corridor.seed("made by KZ"))]}
        fork.decisions.append(Decision(f"log_key/{CN}", fork.chain.size, "kz-kgd/x", fork.log_keys[CN][0].public_key))
        return fork.trust(), fork

    # --- what must hold

    def check(self, before: TrustFile) -> None:
        known = self.verifier.history
        assert set(before.history.pins) <= set(known.pins), "a known end has changed"
        assert all(self.ends.get(pin.subject, pin.size) == pin.size for pin in known.pins), "an end is not the true one"
        if self.verifier != before:
            accepted = {at for at, proof in enumerate(self.proofs) if accepts(self.verifier, proof)}
            assert self.accepted <= accepted, "a true proof is no longer accepted"
            self.accepted = accepted
        self.check_retired_keys()

    def check_retired_keys(self) -> None:
        """The threat model allows retired keys only a tree within their period, and a pass dated in it."""
        trust, ledger = self.verifier, self.ledger
        invented = replace(ledger.head, size=ledger.chain.size + 1, root=bytes(32))
        listed = {key.public_key for key in trust.registers[-1].signers[CN]}
        for stolen in self.retired_registrar_keys[: len(trust.history.about(f"registrar_key/{CN}"))]:
            if stolen.public.material in listed:
                offered, fork = self.take_over(stolen)
                with suppress(Untrue):
                    taken = trust.updated(offered)
                    assert not accepts(taken, fork.note(head=invented)), "a replaced registrar key took the file over"
        ledger.book.time_ms += HOUR_MS
        for before, after in zip(trust.registers, trust.registers[1:], strict=False):
            kz, cn = (before.of(Role.VOTER, side)[0].name for side in (KZ, CN))
            if cn in after.retired:
                keys = Keys({name: ledger.cosigners[name] for name in (kz, cn)}, tuple(ledger.log_keys[CN]))
                within = replace(invented, size=1)
                forged = self.signed_with(keys, invented)[0], self.signed_with(keys, within)[1]
                assert not any(accepts(trust, each) for each in forged), f"{cn} is retired, but vouches for the present"
        for position, key in enumerate(ledger.log_keys[CN]):
            if trust.history.pin(f"log_key/{CN}/{position}") is not None:
                note = ledger.note(replace(ledger.keys(), logs=(key,)), invented)
                assert not accepts(trust, note), "a retired log key vouches for the present"


def play(folder: Path, seed: int) -> None:
    world = KeyHistoryModel(folder, seed)
    events = [
        *(world.traffic, world.replace_registrar_key, world.hand_over, world.replace_log_key, world.cooperate),
        *(world.replace_validators, world.lose_files, world.lie, world.ask_to_sign_a_lie, world.update) * 2,
    ]
    for _ in range(24):
        before = world.verifier
        world.rng.choice(events)()
        if world.rng.random() < 0.3:
            world.update()
        world.check(before)
    # Whatever happened, the history is signed once KZ cooperates, and then verifies every true proof.
    before = world.verifier
    world.cooperate()
    served = world.net.served(world.voters(CN)[0])
    assert served.registers[-1].digest == world.ledger.register.digest
    known, actual = (len(each.history.about(f"registrar_key/{CN}")) for each in (before, served))
    # A verifier that missed a second replacement may need a new file: it cannot tell that key from a thief's.
    world.verifier = replace(served, authority=CN) if 0 < known < actual else before.updated(served)
    world.check(before)
    assert all(accepts(world.verifier, proof) for proof in world.proofs), "a true proof is not accepted"


@pytest.mark.parametrize("seed", range(4))
def test_retired_keys_gain_nothing_and_true_proofs_stay_valid(tmp_path, seed):
    play(tmp_path, seed)


@pytest.mark.parametrize("seed", range(4, 40))
def test_more_histories(tmp_path, seed):
    play(tmp_path, seed)
