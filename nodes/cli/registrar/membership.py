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
from pathlib import Path

import click
from click.core import ParameterSource

from comity._api.runtime.output_files import write_new
from comity._api.runtime.private_keys import private_key
from comity._api.runtime.proxies import is_loopback
from comity._api.runtime.shell_commands import command
from comity._ledger.atomic_files import replace_file
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.tlog.membership import (
    MembershipChange,
)
from comity._nodes.cli.connection import gateway_option, open_client
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.keys import KEY
from comity._nodes.cli.offline import TERMINAL, majority_option, stop
from comity._nodes.cli.registrar.handover import pending_lines
from comity._nodes.cli.units import Duration
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE
from comity._nodes.registrar.membership import (
    ChangeRequest,
    ChangeSource,
    add_signature,
    check_change,
    propose_change,
    read_held_trust,
    submit_change,
)

_FILE = click.Path(path_type=Path, dir_okay=False)


def _write(path: Path, data: bytes) -> None:
    try:
        replace_file(path, data)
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
    asked = ChangeRequest(added, promote, demote, remove, lost, trust, distrust, retire_keys)
    change = propose_change(read_held_trust(genesis_path), ChangeSource(gateway, changes, open_client), asked)
    write_new(out, change.text().encode())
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
    source = ChangeSource(gateway, changes, open_client)
    change, signed, signatures = add_signature(
        file, read_held_trust(genesis_path).genesis, source, private_key(key_path)
    )
    _write(file, signed)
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
    source = ChangeSource(gateway, changes, open_client)
    change, members, signed, missing, problem = check_change(file, read_held_trust(genesis_path).genesis, source)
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
    reply, refused = submit_change(file, gateway, open_client, wait)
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
    register, notes = ChangeSource(gateway, changes, open_client).register(read_held_trust(genesis_path).genesis)
    if save is not None:
        _write(save, b"".join(notes))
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
    with open_client(gateway) as client:
        found = client.membership()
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
    from comity._nodes.registrar.policy_files import current_policy

    if (authority is None) == (known is None):
        stop("expected one of --authority and --policy", EXIT_USAGE)
    if known is not None and click.get_current_context().get_parameter_source("majority") != ParameterSource.DEFAULT:
        stop(
            "--majority and --any-validator need --authority: with --policy, the new file requires as many validators "
            "as the old one",
            EXIT_USAGE,
        )
    source = ChangeSource(gateway, changes, open_client)
    text = current_policy(genesis_path, source, authority, known, TERMINAL.tell, majority=majority)
    if out is None:
        click.echo(text, nl=False)
    else:
        _write(out, text.encode())
        click.echo(f"written to {out}")
