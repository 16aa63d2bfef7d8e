"""A log whose genesis validators have all been replaced, through changes that both registrars signed."""

from collections.abc import Collection
from dataclasses import dataclass, field

from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.cosignature import cosign
from comity._ledger.tlog.membership import MembershipRegister, Role, Step, StepAction, add_step
from comity._ledger.tlog.note import COSIGNATURE_V1, NoteSigner, VerifierKey, format_note, format_vkey, parse_note
from comity._ledger.tlog.signed_changes import sign_change
from tests.support.harnesses.toy_chain import ORIGIN, ToyChain

OLD = ("kz-kgd-1", "kz-kgd-2", "cn-gacc-1", "cn-gacc-2")
NEW = ("kz-kgd-3", "kz-kgd-4", "cn-gacc-3", "cn-gacc-4")


@dataclass
class Exchanged:
    """A log that replaces CN's validators, then KZ's. `changes` are the signed notes."""

    world: ToyChain = field(default_factory=ToyChain)
    changes: list[bytes] = field(default_factory=list)

    def __post_init__(self) -> None:
        self.register = MembershipRegister.of_genesis(self.world.genesis)
        self.signers = dict(self.world.cosigners)
        self.signers |= {name: NoteSigner.generate() for name in NEW}
        for port, name in enumerate(NEW, 1):
            key = format_vkey(VerifierKey(name, COSIGNATURE_V1, self.signers[name].public_key))
            self.change(add_step(name, name.rpartition("-")[0], f"h:{port}", key))
        for party in ("cn-gacc", "kz-kgd"):
            old = [Step(StepAction.REMOVE, name) for name in OLD if name.startswith(party)]
            self.change(*(Step(StepAction.PROMOTE, name) for name in NEW if name.startswith(party)), *old)

    def change(self, *steps: Step) -> None:
        change = self.register.change(steps)
        note = change.text().encode()
        for key in self.world.registrars.values():
            note = sign_change(note, key, self.register)
        self.changes.append(note)
        self.register = self.register.after(change)

    def note(self, names: Collection[str] = NEW, checkpoint: Checkpoint | None = None) -> bytes:
        """The present checkpoint, or this one, with the lines of both log keys and of these cosigners."""
        chain = self.world.chain
        present = checkpoint or Checkpoint(ORIGIN, chain.size, chain.root)
        logged = parse_note(self.world.note(present, without=OLD))
        lines = (cosign(self.signers[name], name, present, self.world.time_ms // 1000) for name in names)
        return format_note(type(logged)(logged.text, (*logged.signatures, *lines)))

    def voters(self) -> set[str]:
        return {member.name for member in self.register.of(Role.VOTER)}
