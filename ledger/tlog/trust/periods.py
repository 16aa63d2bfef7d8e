"""A trust file as a `Policy`: picks the period whose keys signed, and rejects what retired keys signed too late.

Promises: a quorum consists of the voters of one period, never of two. A retired key counts only up to its pin. Newer
keys may vouch for older entries.

Does not: prove that an older checkpoint is a prefix of its pin. That takes tiles (`ledger.archive.trust`).
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from functools import lru_cache

from comity._ledger.errors import Malformed, Untrue
from comity._ledger.time_format import time_text
from comity._ledger.tlog.agreed_cosigners import parse_agreed, with_agreed
from comity._ledger.tlog.checkpoint import Checkpoint, log_verifier, parse_checkpoint
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.note import Note
from comity._ledger.tlog.policy_rules import Log, Pin, Policy, QuorumResult, Witness, format_policy
from comity._ledger.tlog.trust.file import TrustFile, parse_trust_file
from comity._ledger.tlog.trust.history import (
    FURTHER_COSIGNERS,
    log_key_subject,
    voter_changes,
    voters_policy,
    voters_subject,
)

UPDATE_ADVICE = "if keys have changed since this trust file was updated, run: comity trust update FILE --from URL"


@dataclass(frozen=True, slots=True)
class _Period:
    """The policy for one set of voters, and the point at which their period ended, if it has."""

    voters: Policy  # without a log
    end: Pin | None


class TrustPolicy(Policy):
    """The policy of a trust file. Its own fields are those of the newest period."""

    trust: TrustFile
    _periods: tuple[_Period, ...]  # newest first, as the log keys
    _log_keys: tuple[tuple[Log, Pin | None], ...]
    _present_only: bool

    # No dataclass constructor: `dataclasses.replace` must fail, because `check` would ignore the replaced fields.
    def __init__(self, trust: TrustFile, *, present_only: bool = False) -> None:
        history, genesis = trust.history, trust.genesis
        numbers = voter_changes(trust.registers)
        ends = [*(history.pin(voters_subject(number)) for number in numbers), None]
        periods = [
            _Period(voters_policy(genesis, trust.registers[number], majority=trust.majority), end)
            for number, end in zip((0, *numbers), ends, strict=True)
        ]
        log_keys = [
            (Log(log_verifier(genesis.origin, key)), history.pin(log_key_subject(trust.authority, position)))
            for position, key in enumerate(trust.log_keys(trust.authority))
        ]
        vars(self).update(
            trust=trust, _periods=tuple(periods[::-1]), _log_keys=tuple(log_keys[::-1]), _present_only=present_only
        )
        newest = self._policy(periods[-1], _unique(log for log, end in self._log_keys if end is None), None)
        super().__init__(newest.logs, newest.witnesses, newest.groups, newest.quorum, UPDATE_ADVICE)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, TrustPolicy) and (self.trust, self._present_only) == (other.trust, other._present_only)

    def __hash__(self) -> int:
        return hash((self.trust.network, self.trust.history_note))

    @property
    def genesis(self) -> Genesis:
        return self.trust.genesis

    @property
    def pins(self) -> tuple[Pin, ...]:
        return self.trust.history.pins

    @property
    def told(self) -> str:
        return (
            f"trust file of {self.genesis.origin}: {len(self._periods)} sets of validators, "
            f"{len(self._log_keys)} log keys, quorum {self.quorum}"
        )

    def plain(self) -> bytes:
        """Return the newest period as a C2SP policy file, with the log key in force."""
        return format_policy(self._policy(self._periods[0], self.logs[:1], None))

    def present(self) -> Policy:
        return TrustPolicy(self.trust, present_only=True)

    def periods(self) -> tuple[Policy, ...]:
        logs = _unique(log for log, _ in self._log_keys)
        agreed = self.trust.history.about(FURTHER_COSIGNERS) if self.trust.further else []
        sizes = [each.size + 1 for each in agreed] or [0]
        return tuple(self._policy(period, logs, size) for period in self._periods for size in sizes)

    def check(self, note: Note) -> QuorumResult:
        policy, pin = self._select(note)
        result = policy.check(note)
        if pin is None or not result.satisfied:
            return result
        result = replace(result, pin=pin)
        caveat = ", so their signatures alone do not exclude backdating" if result.may_be_backdated else ""
        return replace(result, remark=pin.told + caveat)

    def for_note(self, note: Note) -> Policy:
        return self._select(note)[0]

    def for_signers(self, has_signed: Callable[[Witness], bool]) -> tuple[Policy, Pin | None]:
        period = self._period(has_signed, lambda _: True)
        return self._policy(period, self.logs, None), period.end

    def _select(self, note: Note) -> tuple[Policy, Pin | None]:
        """Choose by the names and key ids of the lines; the chosen policy then verifies the signatures."""
        checkpoint = parse_checkpoint(note.text)
        lines = {(line.name, line.key_id) for line in note.signatures}
        signed = [(log, end) for log, end in self._log_keys if (log.key.name, log.key.key_id) in lines]
        valid = [(log, end) for log, end in signed if self._covers(end, checkpoint)]
        period = self._period(
            lambda witness: (witness.key.name, witness.key.key_id) in lines, lambda end: self._covers(end, checkpoint)
        )
        log_end = valid[0][1] if valid else signed[0][1] if signed else None
        # Without a quorum the period is only a guess, and the missing cosigners are the better explanation.
        names = (each.name for each in period.voters.witnesses if (each.key.name, each.key.key_id) in lines)
        for end in (period.end, log_end) if period.voters.quorum_met_by(names) else ():
            if end is not None and not self._covers(end, checkpoint):
                raise _retired(end, checkpoint)
        logs = _unique(log for log, _ in valid) or self.logs
        # Replaced further cosigners count for earlier checkpoints, but not for an answer about the present.
        return self._policy(period, logs, None if self._present_only else checkpoint.size), period.end or log_end

    def _period(self, has_signed: Callable[[Witness], bool], covers: Callable[[Pin | None], bool]) -> _Period:
        """Return the newest period whose quorum has signed, if possible one that covers the checkpoint.

        Without any quorum, return the period with most signers: its policy gives the best error message.
        """

        def rank(period: _Period) -> tuple[bool, bool, int]:
            names = [each.name for each in period.voters.witnesses if has_signed(each)]
            met = period.voters.quorum_met_by(names)
            return met, covers(period.end), 0 if met else len(names)

        return max(self._periods, key=rank)

    def _covers(self, end: Pin | None, checkpoint: Checkpoint) -> bool:
        if end is None or (checkpoint.size, checkpoint.root) == (end.size, end.root):
            return True
        return checkpoint.size < end.size and not self._present_only

    def _policy(self, period: _Period, logs: tuple[Log, ...], size: int | None) -> Policy:
        """Add log keys to a period, and the further cosigners agreed at a size (None: now) if the file demands them."""
        policy = replace(period.voters, logs=logs, advice=UPDATE_ADVICE)
        if not self.trust.further:
            return policy
        agreed = self.trust.history.about(FURTHER_COSIGNERS)
        # A checkpoint from before the first agreement is not exempt: a forger would simply claim such a size.
        begun = [each for each in agreed if size is None or each.size < size] or agreed[:1]
        if not begun or not begun[-1].value:
            return policy
        return with_agreed(policy, parse_agreed(begun[-1].value.decode()))


def _unique(logs: Iterable[Log]) -> tuple[Log, ...]:
    return tuple(dict.fromkeys(logs))


def _retired(end: Pin, checkpoint: Checkpoint) -> Untrue:
    got = "another root" if checkpoint.size == end.size else f"{checkpoint.size}"
    return Untrue(
        "key_retired",
        f"signed with retired keys ({end.subject}, until {time_text(end.time_s)}): "
        f"their last checkpoint has {end.size} entries, this one has {got}",
    )


@lru_cache(maxsize=8)
def trust_policy(data: bytes) -> TrustPolicy:
    """Return the policy of a trust file. Raises Malformed, also if a step is invalid: such a file is unusable."""
    try:
        return TrustPolicy(parse_trust_file(data))
    except Untrue as error:
        raise Malformed("bad_trust_file", f"the trust file is invalid: {error}") from error
