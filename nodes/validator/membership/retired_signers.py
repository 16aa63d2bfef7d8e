"""Ends the power of a key over membership changes once the ledger has retired it.

A *handover* is the one kind of change that such a key may still sign (see below, and `ledger.tlog.membership`). A
validator neither submits nor proposes any other change by such a key, and signs no key history that contains one.
Followers do not refuse it in the Raft log: what they have executed differs, so a refusal could stop the ledger.

### Retired keys

A stolen registrar's key is replaced without an overlap. Within two seconds of the approval, gateways refuse it for
reads, exports, erasures and legal holds. It can still sign statements until the proposal takes effect, and the new key
works only from then.

The membership has [its own list of keys](#the-membership), and a key that is no longer valid on the ledger stays there
until [you retire it](docs/guides/repair.md#retire-the-old-key). Sign that change with the old key or your deputy
registrar's. `comity status` shows the step as pending, and `ComityWarning` fires after ten minutes.

Until it is retired, the old key may sign only membership changes that retire a key, trust the registrar's approved new
key, or add an observer. Validators refuse any other (`signer_retired`), with two exceptions:

- A [recovery](#recovery-of-an-authority) is still accepted, but trust files follow it only once a valid key has signed
  a later change.
- If the registrar's new key is not an Ed25519 key, it cannot sign membership changes. The old key may then give that
  right to any enrolled registrar's key. A thief could have enrolled that registrar, so confirm the key with the other
  authority before you sign.
"""

from collections.abc import Sequence
from dataclasses import dataclass

from comity._contracts.governance.key_decisions import read_key_decisions
from comity._contracts.governance.replaced_keys import waiting_replacement
from comity._contracts.kernel.machine import REGISTRAR
from comity._contracts.kernel.working_set import UnreadableRecord, WorkingSet
from comity._contracts.registry.record import ACTIVE, EnrolledKey, Participant, key_index_key, load_participant
from comity._ledger.algorithms import EDDSA, PublicKey
from comity._ledger.chain.chain import Chain
from comity._ledger.errors import LedgerError, Untrue
from comity._ledger.tlog.membership import MembershipRegister, Step, StepAction
from comity._ledger.tlog.note import VerifierKey
from comity._ledger.tlog.signed_changes import split_change
from comity._ledger.tlog.trust.history import REGISTRAR_KEY
from comity._ledger.tlog.trust.signers import may_take_over, signer_of
from comity._nodes.validator.membership.roster import Roster

HANDOVER_COMMAND = "comity membership propose --retire-keys"


@dataclass(frozen=True, slots=True)
class _Retirement:
    since_ms: int  # block time; 0 if the state does not say
    reason: str


def _waiting_reasons(working: WorkingSet, authorities: Sequence[str]) -> dict[bytes, str]:
    return {each.kid: each.reason for name in authorities if (each := waiting_replacement(working, name)) is not None}


class _LedgerKeys:
    """What the state says about signing keys, as of a block time. Raises LedgerError, UnreadableRecord."""

    def __init__(self, chain: Chain, at_ms: int | None = None) -> None:
        last, genesis = chain.last_block, chain.genesis
        self._at_ms = at_ms if at_ms is not None else genesis.time_ms if last is None else last.time_ms
        self._working = WorkingSet(chain.state)
        self._registrars = {each.registrar_id for each in genesis.authorities}
        self._authorities = [each.name for each in genesis.authorities]
        self._waiting: dict[bytes, str] = {}
        self._replaced: dict[bytes, _Retirement] = {}
        current = {f"{REGISTRAR_KEY}/{each.name}": each.registrar_key for each in genesis.authorities}
        self._governed = dict(current)  # as of `at_ms`
        # An overlap does not count: the key history does not state it, so to a trust file the key is replaced at once.
        for each in read_key_decisions(chain.state, self._authorities):
            if each.topic in current:
                retirement = _Retirement(chain.block(each.height).time_ms, f"was replaced by proposal {each.proposal}")
                self._replaced[PublicKey.from_cose_key(current[each.topic]).material] = retirement
                current[each.topic] = each.value
                if retirement.since_ms <= self._at_ms:
                    self._governed[each.topic] = each.value

    def refuse_waiting(self) -> _LedgerKeys:
        """Also count as retired the keys whose replacement without overlap is approved and waits for its height."""
        self._waiting = _waiting_reasons(self._working, self._authorities)
        return self

    def retired(self, key: VerifierKey) -> str | None:
        """Return why a key is retired, or None. A key that was never enrolled is the membership's own affair."""
        return next((each.reason for each in self._retirements(key) if each.since_ms <= self._at_ms), None)

    def is_successor(self, key: VerifierKey, authority: str) -> bool:
        """Return whether a key is a valid one of a registrar, and may take over from the authority's retired keys."""
        if not may_take_over(key, PublicKey.from_cose_key(self._governed[f"{REGISTRAR_KEY}/{authority}"])):
            return False
        owner, enrolled = self._enrolled(key)
        return owner is not None and enrolled is not None and owner.authority == authority and not self.retired(key)

    def _retirements(self, key: VerifierKey) -> list[_Retirement]:
        found = [self._replaced[key.public_key]] if key.public_key in self._replaced else []
        owner, enrolled = self._enrolled(key)
        if owner is None:
            return found
        if enrolled is None:
            # Only retired keys leave a record. A registrar's next key is reserved before it enters it.
            return found if owner.id in self._registrars else [_Retirement(0, f"is no longer a key of {owner.id}")]
        if enrolled.kid in self._waiting:
            found.append(_Retirement(0, self._waiting[enrolled.kid]))
        if enrolled.state != ACTIVE:
            found.append(_Retirement(enrolled.since_ms, f"is {enrolled.state} on the ledger"))
        if enrolled.valid_until_ms is not None:
            found.append(_Retirement(enrolled.valid_until_ms, "has expired"))
        if REGISTRAR not in owner.roles:
            found.append(_Retirement(0, f"belongs to {owner.id}, who is not a registrar"))
        return found

    def _enrolled(self, key: VerifierKey) -> tuple[Participant | None, EnrolledKey | None]:
        for kid in PublicKey.from_material(EDDSA, key.public_key).kids:
            row = self._working.row(key_index_key(kid))
            if row is not None and (owner := load_participant(self._working, str(row[0]))) is not None:
                return owner, owner.key(kid)
        return None, None

    def objection(self, before: MembershipRegister, note: bytes, authority: str) -> str | None:
        """Return why an authority's signature under a change does not count, or None."""
        signer = signer_of(before, note, authority)
        reason = self.retired(signer)
        if reason is None or all(map(self._hands_over, split_change(note)[0].steps)):
            return None
        return f"the key of {signer.name} that signed for {authority} {reason}"

    def _hands_over(self, step: Step) -> bool:
        if step.signer is None:
            return step.verb is StepAction.ADD
        if step.verb is StepAction.TRUST:
            return self.is_successor(step.signer, step.name)
        return self.retired(step.signer) is not None


class RetiredSigners:
    """Compares the keys that may sign membership changes with the ledger. Use on the event loop."""

    def __init__(self, chain: Chain, roster: Roster) -> None:
        self._chain = chain
        self._roster = roster
        # The `distrust` steps that are due, each with the reason, as of the last `refresh`.
        self.pending: dict[Step, str] = {}
        self._waiting: list[str] = []

    def refresh(self) -> None:
        """Find the retired keys that the membership still lists."""
        try:
            keys = _LedgerKeys(self._chain)
            self.pending = {
                Step(StepAction.DISTRUST, authority, signer=key): reason
                for authority, signers in self._roster.committed.signers.items()
                for key in signers
                if (reason := keys.retired(key)) is not None
            }
            names = [each.name for each in self._chain.genesis.authorities]
            self._waiting = list(_waiting_reasons(WorkingSet(self._chain.state), names).values())
        except LedgerError, UnreadableRecord:
            return  # a block was being written; the next call reads again

    def to_do(self) -> list[str]:
        """Return what the registrars still have to do to end the power of retired keys."""
        waiting = [
            f"a registrar's key {reason}: until then it can sign statements, and the new key cannot. If the height "
            "does not advance, submit statements to reach it"
            for reason in self._waiting
        ]
        return waiting + [
            f"a key of {step.signer.name} {reason}, but the membership still trusts it: run {HANDOVER_COMMAND}"
            for step, reason in self.pending.items()
            if step.signer is not None
        ]

    def verify(self, before: MembershipRegister, note: bytes) -> None:
        """Raise Untrue if a retired key has signed a new, verified change that is no handover."""
        # A recovery cannot follow a handover, since nothing commits before it. `unconfirmed` still finds it.
        if split_change(note)[0].recovery:
            return
        try:
            keys = _LedgerKeys(self._chain).refuse_waiting()
            objections = [keys.objection(before, note, authority) for authority in before.authorities]
        except (LedgerError, UnreadableRecord) as error:
            raise Untrue("overloaded", "the ledger cannot be read at the moment: submit it again") from error
        for objection in filter(None, objections):
            raise Untrue("signer_retired", f"{objection}: sign with a valid key, or first run {HANDOVER_COMMAND}")

    def unconfirmed(self, after: int, times_ms: Sequence[int]) -> str | None:
        """Describe a committed change that a retired key signed, unless a valid key has signed a later one.

        `times_ms` are the block times at which the changes after the number `after` were made. Raises LedgerError,
        UnreadableRecord.
        """
        registers = self._roster.registers()[after:]
        changes = [
            (before, note, _LedgerKeys(self._chain, at_ms))
            for before, note, at_ms in zip(registers, self._roster.notes(after), times_ms, strict=False)
        ]
        for authority in self._roster.committed.authorities:
            found: str | None = None
            trusted: tuple[VerifierKey, ...] = ()
            for before, note, keys in changes:
                signer = signer_of(before, note, authority)
                if found is None:
                    trusted = before.signers[authority]
                    if (objection := keys.objection(before, note, authority)) is not None:
                        found = f"membership change {before.number + 1}: {objection}"
                # A key that only the doubtful change brought in confirms nothing.
                elif not keys.retired(signer) and (signer in trusted or keys.is_successor(signer, authority)):
                    found = None
            if found is not None:
                return found
        return None
