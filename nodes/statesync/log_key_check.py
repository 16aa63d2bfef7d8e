"""Checks that a ledger from a snapshot or an archive is signed with log keys that are valid at its end.

A policy file names the log keys that its owner knew. The ledger itself says which of them were replaced, and when
(`contracts.governance.authority_keys`, docs/design.md#log-keys-and-cas). So when a ledger has come completely and is
verified, its own record decides about the signature on its checkpoint: a replaced key is refused, even if the policy
file names it. A new key is accepted, because both authorities have approved it.

Does not: count cosignatures. There must be enough of them before anything is accepted (`ledger.tlog.policy`).
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from comity.contracts.governance.authority_keys import AuthorityKeys
from comity.ledger.errors import Malformed, Untrue
from comity.ledger.tlog.checkpoint import log_verifier
from comity.ledger.tlog.note import Note, VerifierKey, parse_note
from comity.ledger.tlog.policy import Policy

NOT_IN_FORCE = "log_key_not_in_force"


def check_signed_by_each(
    note: bytes, origin: str, keys: AuthorityKeys, height: int, time_ms: int, *, later: bool = False
) -> None:
    """Raise Untrue unless a log key of each authority that counts there has signed the note.

    `later`: the checkpoint is of a block after that height, so that what is approved and waits may count already.
    """
    parsed = parse_note(note)
    missing = [
        name
        for name in keys.log_keys
        if not _signed(parsed, (log_verifier(origin, each) for each in _counting(keys, name, height, time_ms, later)))
    ]
    if missing:
        raise Untrue(
            NOT_IN_FORCE,
            f"by the ledger itself no log key of {' and '.join(missing)} that counts at height {height} has signed its "
            "checkpoint",
        )


def check_counts(note: bytes, policy: Policy, keys: AuthorityKeys, height: int, time_ms: int) -> None:
    """Raise Untrue unless a log key that the policy names has signed the note, and counts there."""
    counting = keys.all_log_keys_at(height, time_ms)
    policy = policy.for_note(parse_note(note))
    logs = tuple(log for log in policy.logs if log.key.public_key in counting)
    if replace(policy, logs=logs).check(parse_note(note)).log is None:
        raise Untrue(
            NOT_IN_FORCE,
            f"no log key that the policy names and that counts at height {height} has signed the checkpoint: the"
            " ledger says that it was replaced. Write a new policy file with comity governance policy",
        )


def _counting(keys: AuthorityKeys, name: str, height: int, time_ms: int, later: bool) -> tuple[bytes, ...]:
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
        except (Untrue, Malformed):
            continue
        return True
    return False
