"""The commands `comity membership`: propose, sign, check and submit a membership change, and show the members.

A change is a file that is passed around. One operator proposes it. Each registrar reviews and signs it on the machine
that has the registrar's key. Either side submits it.

The current membership is computed from the signed changes, so their source need not be trusted. Only `status` prints
the gateway's unverified view.

## The membership

The membership lists the validators, and [both registrars sign each change](docs/guides/change.md)
([reasons](docs/contribute/design.md#signed-membership-changes)). Every member keeps the Raft log and executes it.

- A *voter* also votes, cosigns and serves its gateways. Each authority must keep one.
- An *observer* only serves gateways. `--demote` makes a voter an observer.
- A *neutral voter* only votes. It is a third party's validator, which breaks ties if each authority has one validator,
  and never counts as an authority. Options and files call it a `witness`.

The membership also lists the keys that may sign a change of it. At first, these are the founding registrars' keys. Each
authority has up to four, and any one of them is enough. `--trust` and `--distrust` change that list.
"""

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
from comity._ledger.tlog.membership import (
    MembershipChange,
    MembershipRegister,
    Role,
    Step,
    StepAction,
    appoint_step,
    parse_step,
)
from comity._ledger.tlog.policy import format_policy, is_trust_file, parse_policy
from comity._ledger.tlog.signed_changes import (
    check_signatures,
    sign_change,
    signer_key,
    split_change,
    verify_chain,
)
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

if TYPE_CHECKING:
    from comity._ledger.tlog.entry import Genesis

_FILE = click.Path(path_type=Path, dir_okay=False)










def _fetch_membership(gateway: str) -> dict[str, Any]:
    with open_client(gateway) as client:
        return client.membership()




def _write(path: Path, data: bytes, *, replace: bool = False) -> None:
    """Write a file atomically. An existing file is overwritten only if `replace` is set."""
    try:
        replace_file(path, data) if replace else write_new_file(path, data)
    except FileExistsError:
        stop(f"{path}: already exists; nothing is overwritten", EXIT_USAGE)
    except OSError as error:
        stop(f"{path}: {error.strerror or error}", EXIT_UNAVAILABLE)


# An authority, the id of its registrar or deputy, and that signer's .pub file.
_SIGNER = click.Tuple([str, str, _FILE])
_GENESIS = click.option(
    "--genesis", "genesis_path", required=True, type=_FILE, help="The network's genesis.cbor, or a trust file."
)
_GATEWAY = gateway_option(required=False)
_CHANGES = click.option(
    "--changes", type=_FILE, help="Instead of a gateway: a trust file, or what `show --save` writes."
)
_JSON = click.option("--json", "as_json", is_flag=True, help="Print as JSON.")


@click.group(cls=OrderedGroup)
def membership() -> None:
    """Add, replace or remove validators. The registrars of both authorities sign each change."""


@membership.command("propose")
@_GENESIS
@_GATEWAY
@_CHANGES
@click.option(
    "--add", "added", multiple=True, type=_FILE, help="`member` file of a new validator. It begins as an observer."
)
@click.option("--promote", multiple=True, metavar="NAME", help="An observer to promote to voter.")
@click.option("--demote", multiple=True, metavar="NAME", help="A voter to demote to observer.")
@click.option("--remove", multiple=True, metavar="NAME", help="A member to remove permanently.")
@click.option(
    "--lost",
    metavar="AUTHORITY",
    help="An authority that has permanently lost all its validators. Those given with --add replace them and vote "
    "immediately.",
)
@click.option(
    "--trust",
    type=_SIGNER,
    multiple=True,
    metavar="AUTHORITY ID FILE",
    help="Also allow this registrar's key (.pub file) to sign changes for AUTHORITY.",
)
@click.option(
    "--distrust",
    type=_SIGNER,
    multiple=True,
    metavar="AUTHORITY ID FILE",
    help="Revoke this key's right to sign changes for AUTHORITY.",
)
@click.option(
    "--retire-keys",
    is_flag=True,
    help="Distrust the keys that the ledger has replaced or revoked, and trust the registrars' new ones. Needs "
    "--gateway.",
)
@click.option("--out", required=True, type=_FILE, help="File to write the change to.")
def propose(
    genesis_path: Path,
    gateway: str | None,
    changes: Path | None,
    added: tuple[Path, ...],
    promote: tuple[str, ...],
    demote: tuple[str, ...],
    remove: tuple[str, ...],
    lost: str | None,
    trust: tuple[tuple[str, str, Path], ...],
    distrust: tuple[tuple[str, str, Path], ...],
    out: Path,
    retire_keys: bool = False,
) -> None:
    """Write a change to the current membership, for both registrars to sign."""
    from comity._nodes.registrar.membership import _genesis, _member, _recovery, _register, _with_handover, read_held_trust
    genesis = _genesis(genesis_path)
    register, _ = _register(genesis, gateway, changes)
    try:
        steps = [parse_step(_member(path)) for path in added]
        if lost is not None:
            steps = _recovery(register, lost, steps)
        for verb, names in ((StepAction.PROMOTE, promote), (StepAction.DEMOTE, demote), (StepAction.REMOVE, remove)):
            steps += [Step(verb, name) for name in names]
        for verb, signers in ((StepAction.TRUST, trust), (StepAction.DISTRUST, distrust)):
            steps += [Step(verb, name, signer=signer_key(who, read_small_file(path))) for name, who, path in signers]
        if retire_keys:
            steps = _with_handover(steps, register, read_held_trust(genesis_path), gateway)
        if not steps:
            expected = "--add, --promote, --demote, --remove, --trust, --distrust or --retire-keys"
            stop(f"nothing to change: expected {expected}", EXIT_USAGE)
        change = register.change(steps)
    except Malformed as error:
        stop(str(error), EXIT_USAGE)
    except Untrue as error:
        stop(str(error), EXIT_FAILED)
    _write(out, change.text().encode())
    click.echo(change.text(), nl=False)
    _warn_about_loopback(change)
    if retire_keys:
        click.echo("note: sign with a key that was trusted before this change; a retired one may sign it", err=True)
    click.echo(f"written to {out}; each registrar now signs it: {command('membership', 'sign', out)}", err=True)






@membership.command("sign")
@click.argument("file", type=_FILE)
@_GENESIS
@click.option("--key", "key_path", required=True, type=KEY, help="The registrar's private key.")
@_GATEWAY
@_CHANGES
def sign(file: Path, genesis_path: Path, key_path: KeyLocation, gateway: str | None, changes: Path | None) -> None:
    """Add a registrar's signature to FILE. Review FILE first with `comity membership check`.

    If earlier changes gave another registrar's key the right to sign, add --gateway or --changes.
    """
    from comity._nodes.registrar.membership import _genesis, _register, read_change
    genesis = _genesis(genesis_path)
    register = MembershipRegister.of_genesis(genesis)
    if gateway is not None or changes is not None:
        register, _ = _register(genesis, gateway, changes)
    change, _, data = read_change(file)
    try:
        if change.present == register.digest:
            register.after_new(change)
        signed = sign_change(data, private_key(key_path), register)
        signatures = check_signatures(register, *split_change(signed))
    except (Malformed, Untrue) as error:
        is_first_membership = error.code == "not_a_registrar" and gateway is None and changes is None
        hint = ". If a membership change has trusted this key, add --gateway or --changes" * is_first_membership
        stop(f"{file}: {error}{hint}", EXIT_FAILED)
    _write(file, signed, replace=True)
    click.echo(change.text(), nl=False)
    _warn_about_loopback(change)
    _print_signatures(signatures.signed, signatures.missing)


def _warn_about_loopback(change: MembershipChange) -> None:
    """Warn about loopback addresses. A validator's name cannot be reused, so a wrong address wastes it."""
    for step in change.steps:
        if step.member is not None and is_loopback(step.member.address):
            click.echo(
                f"note: {step.name} gets the address {step.member.address}. Other machines cannot reach that: it is "
                "right only if all validators run on one machine",
                err=True,
            )


def _print_signatures(signed: tuple[str, ...], missing: tuple[str, ...]) -> None:
    click.echo(f"signed by {', '.join(signed) or 'nobody'}" + (f"; missing {', '.join(missing)}" if missing else ""))


@membership.command("check")
@click.argument("file", type=_FILE)
@_GENESIS
@_GATEWAY
@_CHANGES
@_JSON
def check(file: Path, genesis_path: Path, gateway: str | None, changes: Path | None, as_json: bool) -> None:
    """Show what FILE would change, the resulting membership, and who has signed it.

    Exit status: 0 you can submit it, 1 it is invalid or signatures are missing, 2 usage error, 3 a file or the gateway
    is unavailable.
    """
    from comity._nodes.registrar.membership import _genesis, _register, read_change
    genesis = _genesis(genesis_path)
    register, _ = _register(genesis, gateway, changes)
    change, lines, data = read_change(file)
    problem, members = "", list[str]()
    signed: tuple[str, ...] = ()
    missing = tuple(authority.name for authority in genesis.authorities)
    try:
        signatures = check_signatures(register, change, lines)
        signed, missing = signatures.signed, signatures.missing
        members = [member.line().strip() for member in register.after_new(change).members.values()]
        signatures.check()
        if gateway is not None:
            with open_client(gateway) as client:
                check_signers(client, genesis, register, data)
    except Untrue as error:
        problem = str(error)
    if as_json:
        report = {
            "number": change.number,
            "steps": [step.line().strip() for step in change.steps],
            "members_after": members,
            "signed": signed,
            "missing": missing,
            "holds": not problem,
            "problem": problem,
        }
        click.echo(json.dumps(report, indent=2))
    else:
        click.echo(change.text(), nl=False)
        _warn_about_loopback(change)
        _print_signatures(signed, missing)
        for line in members:
            click.echo(f"  after: {line[:100]}")
        click.echo(f"does not hold: {problem}" if problem else "holds: you can submit it")
    raise SystemExit(EXIT_FAILED if problem else 0)


@membership.command("submit")
@click.argument("file", type=_FILE)
@gateway_option()
@click.option(
    "--wait", default=0, show_default=True, type=Duration(click.IntRange(0, 3600)), help="Retry for this many seconds."
)
@_JSON
def submit(file: Path, gateway: str, wait: int, as_json: bool) -> None:
    """Submit a change that both registrars have signed. Submit the same FILE again to see its state.

    Exit status: 0 committed, 1 refused, 3 proposed but not yet committed, or the gateway cannot be reached.
    """
    from comity._nodes.registrar.membership import RETRYABLE_REFUSALS, RETRY_PAUSE_S, read_change
    from comity._api.client import http

    _, _, data = read_change(file)
    until_s = time.monotonic() + wait
    while True:
        refused = ""
        reply: dict[str, Any] = {"state": "unanswered", "number": 0, "detail": ""}
        with open_client(gateway) as client:
            try:
                reply = client.change_membership(data)
            except http.Unreachable, http.Unavailable, http.Overloaded:
                # The change may have been accepted anyway. Resubmitting is safe: it is applied only once.
                if time.monotonic() >= until_s:
                    raise
            except http.ProblemError as error:
                if error.code != "change_refused":
                    raise
                reply["state"], refused = "refused", str(error.detail or error)
        if (refused and not refused.startswith(RETRYABLE_REFUSALS)) or reply["state"] == "committed":
            break
        if reply["state"] != "unanswered" and time.monotonic() >= until_s:
            break
        time.sleep(RETRY_PAUSE_S)
    if as_json:
        click.echo(json.dumps({**reply, "detail": refused or reply["detail"]}, indent=2))
    elif refused:
        click.echo(f"error: refused: {refused}", err=True)
    else:
        click.echo(
            f"change {reply['number']} is {reply['state']}" + (f": {reply['detail']}" if reply["detail"] else "")
        )
    status = {"committed": 0, "refused": EXIT_FAILED, "proposed": EXIT_UNAVAILABLE}
    raise SystemExit(status.get(reply["state"], EXIT_UNAVAILABLE))


@membership.command("show")
@_GENESIS
@_GATEWAY
@_CHANGES
@click.option("--save", type=_FILE, help="Write all signed changes to this file. A new validator needs it.")
@_JSON
def show(genesis_path: Path, gateway: str | None, changes: Path | None, save: Path | None, as_json: bool) -> None:
    """Show the membership that follows from the signed changes, and its hash. You need not trust the gateway."""
    from comity._nodes.registrar.membership import _genesis, _register
    register, notes = _register(_genesis(genesis_path), gateway, changes)
    if save is not None:
        _write(save, b"".join(notes), replace=True)
    if as_json:
        document = {"number": register.number, "digest": register.digest.hex(), "text": register.text()}
        click.echo(json.dumps(document, indent=2))
        return
    click.echo(register.text(), nl=False)
    click.echo(f"sha-256 {register.digest.hex()}")


@membership.command("status")
@gateway_option()
@_JSON
def status(gateway: str, as_json: bool) -> None:
    """Show the members, whether each is reachable, and how far behind it is."""
    found = _fetch_membership(gateway)
    if as_json:
        click.echo(json.dumps(found, indent=2))
        return
    state = "joint: the old members must still agree" if found["joint"] else ""
    state = state or ("" if found["committed"] else "in force, not committed yet")
    click.echo(f"membership {found['number']}" + (f", {state}" if state else ""))
    for member in found["members"]:
        reach = "reachable" if member["reachable"] else "not reachable"
        lead = ", leads" if member["leader"] else ""
        click.echo(
            f"  {member['name']:<20} {member['party']:<16} {member['role']:<9} {reach}, "
            f"{member['behind']} entries behind{lead}"
        )
    for line in pending_lines(found):
        click.echo(line)












@membership.command("policy")
@_GENESIS
@_GATEWAY
@_CHANGES
@click.option("--authority", metavar="NAME", help="Write the policy of this authority, with its log key.")
@click.option("--policy", "known", type=_FILE, help="Instead of --authority: an old policy file to bring up to date.")
@majority_option
@click.option("--out", type=_FILE, help="File to write it to; printed if not given.")
def policy(
    genesis_path: Path,
    gateway: str | None,
    changes: Path | None,
    authority: str | None,
    known: Path | None,
    majority: bool,
    out: Path | None,
) -> None:
    """Write the policy file that names the current voters of each authority.

    A plain policy covers one period only; a trust file (comity trust) covers all. With --gateway, or with a trust file
    as --changes, the new file has the current log key. Otherwise it keeps the old one.

    To update an old policy file, give it as --policy. The new file keeps its external witnesses, and requires the same
    number of validators of each side. The signed changes may come from any gateway or archive, but the genesis record
    must come from a source that you trust.

    With --any-validator, a dishonest authority could make two histories verify.
    """
    from comity._nodes.registrar.policy_files import _POLICY_COMMAND, _authority_of, _key_history, _refuse_replaced_key, _with_log_key
    from comity._nodes.registrar.membership import _genesis, _register, read_held_trust
    from comity._ledger.tlog.policy_succession import succeeding_policies
    from comity._nodes.config import ConfigError
    from comity._nodes.validator.membership.member_policy import policy_of_members

    if (authority is None) == (known is None):
        stop("expected one of --authority and --policy", EXIT_USAGE)
    if known is not None and click.get_current_context().get_parameter_source("majority") != ParameterSource.DEFAULT:
        stop(
            "--majority and --any-validator need --authority: with --policy, the new file requires as many validators "
            "as the old one",
            EXIT_USAGE,
        )
    genesis = _genesis(genesis_path)
    register, notes = _register(genesis, gateway, changes)
    before = None if known is None else read_policy(known)
    held = read_held_trust(genesis_path)
    if known is not None and before is not None and is_trust_file(before):
        before, held = trust_policy(before).plain(), read_held_trust(known)
    history = _key_history(held, gateway, changes)
    if held.history_note and notes != list(held.changes):
        # Signatures of the registrars alone would get round the keys that the trust file lists as replaced.
        if history is None:
            stop(f"{gateway or changes}: has no key history with these changes: use a trust file", EXIT_FAILED)
        register, notes = history.registers[-1], list(history.changes)
    if before is not None:
        authority = _authority_of(genesis, before) if history is None else authority_of(history, before)
    if history is None and gateway is None:
        click.echo(
            f"# this file keeps the old log key; if the authorities have replaced it, use: {_POLICY_COMMAND}",
            err=True,
        )
    elif history is None and gateway is not None and authority is not None:
        _refuse_replaced_key(genesis, gateway, authority)
    try:
        if before is not None:
            text = succeeding_policies(before, genesis, notes)[-1].decode()
        else:
            text = policy_of_members(genesis, authority or "", register.of(Role.VOTER), majority=majority)
        if history is not None and authority is not None:
            text = _with_log_key(text, replace(history, authority=authority))
    except ConfigError as error:
        stop(str(error), EXIT_USAGE)
    except LedgerError as error:
        stop(f"{known}: {error}", EXIT_FAILED)
    if out is None:
        click.echo(text, nl=False)
    else:
        _write(out, text.encode(), replace=True)
        click.echo(f"written to {out}")
