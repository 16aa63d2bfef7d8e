"""Lets commands that talk to a gateway follow changes of validators and keys, by the gateway's trust file."""

import time
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from comity._ledger.errors import Untrue
from comity._ledger.tlog.note import parse_note
from comity._ledger.tlog.policy import is_trust_file, parse_policy
from comity._ledger.tlog.trust import TrustFile, TrustPolicy, parse_trust_file, trust_policy
from comity._ledger.tlog.trust.history import FURTHER_COSIGNERS, LOG_KEY

if TYPE_CHECKING:
    from comity._api.client.http import Client

# Validators sign a new key history within a few seconds of a change.
HISTORY_WAIT_S = 20.0
RETRY_PAUSE_S = 0.5


def followed(client: Any, policy: bytes) -> bytes:
    """Return a trust file with the steps that lead to the gateway's checkpoint; a plain policy as it is.

    Raises Malformed, Untrue for forged or forked steps. If steps are missing, the caller's own check fails.
    """
    if not is_trust_file(policy):
        return policy
    from comity._api.client.http import NotFound
    from comity._ledger.archive.trust import update_trust

    ours = trust_policy(policy).trust
    until_s = time.monotonic() + HISTORY_WAIT_S
    while True:
        try:
            return policy if _is_up_to_date(ours, client) else update_trust(ours, client).trust.encode()
        except NotFound:  # the gateway has no checkpoint yet, or lacks a tile
            return policy
        except Untrue as error:
            if error.code not in ("trust_rollback", "steps_withheld"):
                raise
            if error.code == "trust_rollback" or time.monotonic() >= until_s:
                return policy
        time.sleep(RETRY_PAUSE_S)


def _is_up_to_date(ours: TrustFile, client: Any) -> bool:
    """A mirror asks every few seconds; this spares it the tiles with which an update checks every pin."""
    if trust_policy(client.trust_file()).trust.history != ours.history:
        return False
    return TrustPolicy(replace(ours, further=False)).check(parse_note(client.checkpoint())).satisfied


def present_trust(client: Any, first: TrustFile) -> TrustFile | None:
    """Return a trust file with all changes that the gateway shows; None if it has no key history that has them.

    Raises Malformed, Untrue.
    """
    until_s = time.monotonic() + HISTORY_WAIT_S
    while True:
        found = first.updated(parse_trust_file(client.trust_file()))
        governed = client.governance()
        shown = [each["proposal"] for each in governed["keys"] if each["kind"] == LOG_KEY and not each["waiting"]]
        shown.append((governed.get(FURTHER_COSIGNERS) or {}).get("proposal"))
        known = {None, *(each.proposal for each in found.history.decisions)}
        if known.issuperset(shown) and len(found.changes) >= len(client.membership()["changes"]):
            return found
        if time.monotonic() >= until_s:
            return None
        time.sleep(RETRY_PAUSE_S)


def authority_of(found: TrustFile, policy: bytes) -> str | None:
    """Return the authority that has, or once had, a log key of a policy."""
    return found.authority_of(log.key.public_key for log in parse_policy(policy).logs)


def checkpoint_for(client: Client, policy: bytes) -> bytes:
    """Fetch the gateway's newest checkpoint for this policy, with extra cosignatures if the policy requires them.

    Raises LedgerError if the checkpoint is invalid for any reason but a missing quorum, and the client's errors.
    """
    from comity._ledger.errors import Untrue
    from comity._ledger.tlog.policy import parse_policy, verify_checkpoint

    note = client.checkpoint()
    try:
        verify_checkpoint(note, parse_policy(policy))
    except Untrue as error:
        if error.code != "quorum_not_met":
            raise
        return _further_checkpoint(client, note)
    return note


def _further_checkpoint(client: Client, note: bytes) -> bytes:
    """Fetch the newest checkpoint with extra cosignatures, or return `note` if the gateway has none."""
    from comity._api.client import http

    try:
        return client.checkpoint(further=True)
    except http.NotFound:
        return note
