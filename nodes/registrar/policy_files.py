"""Writes the plain policy file that names the current voters."""

from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

from comity._api.client.following import authority_of, present_trust
from comity._api.runtime.failures import RefusedError, UsageError
from comity._api.runtime.input_files import read_policy, read_small_file
from comity._ledger.errors import LedgerError, Malformed, Untrue
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.membership import Role
from comity._ledger.tlog.policy import format_policy, is_trust_file, parse_policy
from comity._ledger.tlog.policy_succession import succeeding_policies
from comity._ledger.tlog.trust import TrustFile, TrustPolicy, parse_trust_file, trust_policy
from comity._nodes.config import ConfigError
from comity._nodes.registrar.membership import ChangeSource, Connect, read_held_trust
from comity._nodes.validator.membership.member_policy import policy_of_members

_POLICY_COMMAND = "comity governance policy --policy OLD_POLICY"


def _refuse_replaced_key(genesis: Genesis, gateway: str, connect: Connect, authority: str) -> None:
    """Refuse an authority whose first log key has been replaced: a policy with that would fail every new proof."""
    with connect(gateway) as client:
        keys = client.governance().get("keys", [])
    first = {each.name: each.log_key.hex() for each in genesis.authorities}
    for each in keys:
        if (each["authority"], each["kind"]) != (authority, "log_key") or each["waiting"]:
            continue
        if each["value"] != first.get(authority):
            raise RefusedError(
                f"proposal {each['proposal']} has replaced the log key of {authority} that the genesis record names:"
                f" write the policy with `{_POLICY_COMMAND}`, which verifies that both authorities approved the new "
                "key"
            )


def _key_history(first: TrustFile, source: ChangeSource) -> TrustFile | None:
    """Return the verified trust file of a gateway, or the one given as --changes; None if there is none."""
    try:
        if source.gateway is not None:
            with source.connect(source.gateway) as client:
                return present_trust(client, first)
        data = b"" if source.changes is None else read_small_file(source.changes)
        return first.updated(parse_trust_file(data)) if is_trust_file(data) else None
    except (Malformed, Untrue) as error:
        raise RefusedError(f"{source}: {error}") from error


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


def current_policy(
    genesis_path: Path,
    source: ChangeSource,
    authority: str | None,
    known: Path | None,
    tell: Callable[[str], None],
    *,
    majority: bool,
) -> str:
    """Return the policy of an authority, or the policy file `known` brought up to date."""
    held = read_held_trust(genesis_path)
    genesis, gateway = held.genesis, source.gateway
    register, notes = source.register(genesis)
    before = None if known is None else read_policy(known)
    if known is not None and before is not None and is_trust_file(before):
        before, held = trust_policy(before).plain(), read_held_trust(known)
    history = _key_history(held, source)
    if held.history_note and notes != list(held.changes):
        # Signatures of the registrars alone would get round the keys that the trust file lists as replaced.
        if history is None:
            raise RefusedError(f"{source}: has no key history with these changes: use a trust file")
        register, notes = history.registers[-1], list(history.changes)
    if before is not None:
        authority = _authority_of(genesis, before) if history is None else authority_of(history, before)
    if history is None and gateway is None:
        tell(
            f"# this file keeps the old log key; if the authorities have replaced it, use: {_POLICY_COMMAND}",
        )
    elif history is None and gateway is not None and authority is not None:
        _refuse_replaced_key(genesis, gateway, source.connect, authority)
    try:
        if before is not None:
            text = succeeding_policies(before, genesis, notes)[-1].decode()
        else:
            text = policy_of_members(genesis, authority or "", register.of(Role.VOTER), majority=majority)
        if history is not None and authority is not None:
            text = _with_log_key(text, replace(history, authority=authority))
    except ConfigError as error:
        raise UsageError(str(error)) from error
    except LedgerError as error:
        raise RefusedError(f"{known}: {error}") from error
    return text
