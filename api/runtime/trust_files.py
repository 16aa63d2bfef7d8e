"""Keeps a policy file usable after a change of validators, or tells its user why it is outdated."""

from pathlib import Path

from comity._api.runtime.input_files import read_small_file


def follow_membership(policy: bytes, note: bytes, genesis_path: Path | None, changes: bytes) -> bytes:
    """Return the policy under which the checkpoint is final, following membership changes. Raises LedgerError.

    Without a genesis record, `policy` is returned unchanged. `changes` are signed, so their source need not be trusted.
    """
    from comity._ledger.tlog.entry import Genesis
    from comity._ledger.tlog.policy_succession import policy_for_checkpoint
    from comity._ledger.tlog.signed_changes import split_chain

    if genesis_path is None:
        return policy
    return policy_for_checkpoint(note, policy, Genesis.decode(read_small_file(genesis_path)), split_chain(changes))


def has_advice(message: str) -> bool:
    """Return whether a message about missing signatures says already what is wrong with the trust file."""
    from comity._ledger.tlog.policy_rules import OTHER_LEDGER_ADVICE

    # All other advice names this command, however it is worded.
    return "comity trust" in message or OTHER_LEDGER_ADVICE in message


def stale_policy_hint(policy: Path | str) -> str:
    """Return advice for a user whose policy file may name validators or log keys that have been replaced."""
    return (
        f"If validators or a log key were replaced, {policy} may be for a different period. Use a trust file, "
        "which covers every period: `comity trust create` makes one, and `comity trust update` adds later "
        "changes"
    )
