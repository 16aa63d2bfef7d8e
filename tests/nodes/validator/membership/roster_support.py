"""Builds Raft log entries with signed membership changes, and the rosters that result."""

from collections.abc import Sequence

from comity._consensus import (
    ConfigurationChange,
    Entry,
    EntryType,
    Membership,
    encode_change,
)
from comity._ledger.store.interface import MemoryStore
from comity._ledger.tlog.membership import MembershipChange, MembershipRegister, Step, add_step
from comity._ledger.tlog.note import COSIGNATURE_V1, NoteSigner, VerifierKey, format_vkey
from comity._ledger.tlog.signed_changes import sign_change
from comity._nodes.validator.membership.roster import Roster, change_of, configuration_of
from tests.support.harnesses.memory_validators import MemoryValidators


class Log:
    """Both registrars, and a Raft log as a leader would write it."""

    def __init__(self) -> None:
        self.world = MemoryValidators()
        self.genesis = self.world.genesis
        self.register = MembershipRegister.of_genesis(self.genesis)

    def note(self, change: MembershipChange, *names: str) -> bytes:
        data = change.text().encode()
        for name in names or self.world.registrars:
            data = sign_change(data, self.world.registrars[name], self.genesis)
        return data

    def add(self, name: str = "kz-kgd-3", port: int = 1) -> Step:
        key = format_vkey(VerifierKey(name, COSIGNATURE_V1, NoteSigner.generate().public_key))
        return add_step(name, "kz-kgd", f"h:{port}", key)

    def change(
        self, *steps: Step, on: MembershipRegister | None = None, signers: Sequence[str] = ()
    ) -> ConfigurationChange:
        register = on or self.register
        change = register.change(steps)
        return change_of(register, change, self.note(change, *signers))

    def entry(self, index: int, change: ConfigurationChange) -> Entry:
        return Entry(1, index, EntryType.CONFIGURATION, encode_change(change))


def after(log: Log, change: ConfigurationChange) -> MembershipRegister:
    roster = Roster(log.genesis, MemoryStore())
    roster.appended([log.entry(1, change)])
    return roster.register


def append_change(log: Log, roster: Roster, index: int, *steps: Step) -> ConfigurationChange:
    """Sign a change to the membership in force, and append it without committing it."""
    change = log.change(*steps, on=roster.register)
    roster.appended([log.entry(index, change)])
    return change


def make_joint(roster: Roster) -> None:
    """Tell a roster that the previous members still vote."""
    roster.in_force(Membership(configuration_of(roster.register), configuration_of(roster.at(0))))
