"""Checks that a ledger from a snapshot or an archive is signed with log keys that are valid at its end.

A policy file lists the log keys that its owner knew. The ledger itself records which were replaced, and when
(`contracts.governance.authority_keys`). So once a ledger is complete and verified, its own records decide whether its
checkpoint's signature is valid: a replaced key is refused even if the policy file lists it, and a new key is accepted
because both authorities approved it.

Cosignatures are not counted here; `ledger.tlog.policy` checks the quorum before anything is accepted.
"""

from collections.abc import Iterable
from dataclasses import replace

from comity._contracts.governance.authority_keys import AuthorityKeys
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.tlog.checkpoint import log_verifier
from comity._ledger.tlog.note import Note, VerifierKey, parse_note
from comity._ledger.tlog.policy import Policy

NOT_IN_FORCE = "log_key_not_in_force"


def check_signed_by_each(
    note: bytes, origin: str, keys: AuthorityKeys, height: int, time_ms: int, *, later: bool = False
) -> None:
    """Raise Untrue unless each authority has signed the note with a log key that is valid at this height and time.

    `later` means that the checkpoint is for a later block, so approved keys that are still pending are accepted too.
    """
    parsed = parse_note(note)
    missing = [
        name
        for name in keys.log_keys
        if not _signed(parsed, (log_verifier(origin, each) for each in _valid_keys(keys, name, height, time_ms, later)))
    ]
    if missing:
        raise Untrue(
            NOT_IN_FORCE,
            f"according to the ledger, no log key of {' and '.join(missing)} that is valid at height {height} "
            "has signed its checkpoint",
        )


def check_log_key_valid(note: bytes, policy: Policy, keys: AuthorityKeys, height: int, time_ms: int) -> None:
    """Raise Untrue unless the note is signed with a log key that is in the policy and valid at this height and time."""
    valid = keys.all_log_keys_at(height, time_ms)
    policy = policy.for_note(parse_note(note))
    logs = tuple(log for log in policy.logs if log.key.public_key in valid)
    if replace(policy, logs=logs).check(parse_note(note)).log is None:
        raise Untrue(
            NOT_IN_FORCE,
            f"no log key that is in the policy and valid at height {height} has signed the checkpoint: the "
            "ledger says that it was replaced. Write a new policy file with comity governance policy",
        )


def _valid_keys(keys: AuthorityKeys, name: str, height: int, time_ms: int, later: bool) -> tuple[bytes, ...]:
    found = keys.log_keys_at(name, height, time_ms)
    return found + tuple(each.value for each in keys.log_keys_waiting if later and each.authority == name)


def _signed(note: Note, known: Iterable[VerifierKey]) -> bool:
    lines = {(line.name, line.key_id): line.signature for line in note.signatures}
    for key in known:
        signature = lines.get((key.name, key.key_id))
        if signature is None:
            continue
        try:
            key.verify(note.text.encode(), signature)
        except Untrue, Malformed:
            continue
        return True
    return False
