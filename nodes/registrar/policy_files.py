"""Writes the plain policy file that names the current voters."""

import json
import time
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any, NoReturn
import click
from click.core import ParameterSource
from comity._api.client.following import authority_of, present_trust
from comity._api.runtime.input_files import read_policy, read_small_file
from comity._api.runtime.proxies import is_loopback
from comity._ledger.atomic_files import replace_file, write_new_file
from comity._ledger.errors import LedgerError, Malformed, Untrue
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.parsing.text import UnparsableInput, decode_text
from comity._ledger.tlog.membership import MembershipChange, MembershipRegister, Role, Step, StepAction, appoint_step, parse_step
from comity._ledger.tlog.policy import format_policy, is_trust_file, parse_policy
from comity._ledger.tlog.signed_changes import check_signatures, sign_change, signer_key, split_change, verify_chain
from comity._ledger.tlog.trust import TrustFile, TrustPolicy, parse_trust_file, signed_changes_of, trust_policy
from comity._nodes.cli.connection import gateway_option, open_client
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.keys import KEY, private_key
from comity._nodes.cli.offline import majority_option
from comity._nodes.cli.registrar.handover import pending_lines
from comity._nodes.registrar.handover import check_signers, handover_steps
from comity._nodes.cli.units import Duration
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE
from comity._nodes.shell_commands import command
from comity._ledger.tlog.entry import Genesis
from comity._api.runtime.failures import RefusedError, UnavailableError, UsageError

_POLICY_COMMAND = "comity governance policy --policy OLD_POLICY"


def _refuse_replaced_key(genesis: Genesis, gateway: str, authority: str) -> None:
    """Exit if the authority's genesis log key has been replaced: a policy with it would fail every new proof."""
    with open_client(gateway) as client:
        keys = client.governance().get("keys", [])
    first = {each.name: each.log_key.hex() for each in genesis.authorities}
    for each in keys:
        if (each["authority"], each["kind"]) != (authority, "log_key") or each["waiting"]:
            continue
        if each["value"] != first.get(authority):
            raise RefusedError(f"proposal {each['proposal']} has replaced the log key of {authority} that the genesis record names:"
                f" write the policy with `{_POLICY_COMMAND}`, which verifies that both authorities approved the new "
                "key")




def _key_history(first: TrustFile, gateway: str | None, changes: Path | None) -> TrustFile | None:
    """Return the verified trust file of a gateway, or the one given as --changes; None if there is none."""
    try:
        if gateway is not None:
            with open_client(gateway) as client:
                return present_trust(client, first)
        data = b"" if changes is None else read_small_file(changes)
        return first.updated(parse_trust_file(data)) if is_trust_file(data) else None
    except (Malformed, Untrue) as error:
        raise RefusedError(f"{gateway or changes}: {error}") from error




def _with_log_key(text: str, history: TrustFile) -> str:
    """Return the policy with the authority's earlier log keys replaced by the current one."""
    trusted, policy = TrustPolicy(history), parse_policy(text.encode())
    if any(log.key == trusted.logs[0].key for log in policy.logs):
        return text
    earlier = {log.key for log in trusted.periods()[0].logs}
    logs = (trusted.logs[0], *(log for log in policy.logs if log.key not in earlier))
    return format_policy(replace(policy, logs=logs)).decode()




def _authority_of(genesis: Genesis, policy: bytes) -> str | None:
    """Return the authority whose genesis log key the policy names, or None if it names only later keys."""
    named = {log.key.public_key for log in parse_policy(policy).logs}
    return next((each.name for each in genesis.authorities if each.log_key in named), None)


