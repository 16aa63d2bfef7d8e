"""Proposes, signs, checks and submits a change of the membership."""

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

RETRY_PAUSE_S = 1.0
# Temporary refusals, such as no leader or a new validator that is still catching up. The same change may succeed later.
RETRYABLE_REFUSALS = (
    *("no_leader", "not_leader", "leadership_transfer", "halted"),
    *("not_caught_up", "term_not_open", "change_pending", "overloaded"),
)


def _genesis(path: Path) -> Genesis:
    return read_held_trust(path).genesis




def read_held_trust(path: Path) -> TrustFile:
    """Return what a trust file or a genesis record knows, without a verifier's own terms."""
    try:
        data = read_small_file(path)
        if is_trust_file(data):
            return replace(trust_policy(data).trust, majority=False, further=False)
        genesis = Genesis.decode(data)
        return TrustFile(genesis, genesis.authorities[0].name)
    except LedgerError as error:
        raise UsageError(f"{path}: is not a genesis record: {error}") from error




def read_change(path: Path) -> tuple[MembershipChange, Any, bytes]:
    data = read_small_file(path)
    try:
        return *split_change(data), data
    except Malformed as error:
        raise UsageError(f"{path}: {error}") from error




def _member(path: Path) -> str:
    """Read the line of a `member` file. Line endings are dropped: only the resulting change is signed."""
    try:
        return decode_text(read_small_file(path)).strip()
    except UnparsableInput as error:
        raise UsageError(f"{path}: {error}") from error




def _register(genesis: Genesis, gateway: str | None, changes: Path | None) -> tuple[MembershipRegister, list[bytes]]:
    """Verify the signed changes from a gateway or a file. Return the current membership register and the changes."""
    if (gateway is None) == (changes is None):
        raise UsageError("expected one of --gateway and --changes")
    try:
        if gateway is not None:
            notes = [note.encode() for note in _fetch_membership(gateway)["changes"]]
        else:
            notes = signed_changes_of(read_small_file(changes)) if changes is not None else []
        return verify_chain(genesis, notes)[-1], notes
    except (Malformed, Untrue) as error:
        raise RefusedError(f"{gateway or changes}: the membership changes are invalid: {error}") from error




def _with_handover(steps: list[Step], register: MembershipRegister, held: TrustFile, gateway: str | None) -> list[Step]:
    """Add the steps that bring the membership's signing keys into line with the ledger."""
    if gateway is None:
        raise UsageError("--retire-keys needs --gateway")
    with open_client(gateway) as client:
        found = handover_steps(client, held, register, steps)
    if found == steps:
        raise RefusedError("nothing to retire: the membership trusts no key that the ledger has retired so far")
    return found




def _recovery(register: MembershipRegister, authority: str, added: list[Step]) -> list[Step]:
    """Return the steps that mark all members of the authority as lost and appoint the new validators."""
    if authority not in register.authorities:
        raise UsageError(f"--lost {authority}: expected one of {', '.join(register.authorities)}")
    if not added:
        raise UsageError(f"--lost {authority}: expected --add with the `member` file of each new validator")
    gone = [member.name for member in register.members.values() if member.party == authority]
    return [*(Step(StepAction.LOST, name) for name in gone), *map(appoint_step, added)]


