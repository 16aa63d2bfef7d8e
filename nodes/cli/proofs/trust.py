"""The commands `comity trust`: create, update, show and compare trust files. The light install is enough."""

import json
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from comity._api.runtime.input_files import read_genesis
from comity._api.runtime.output_files import write_new
from comity._api.runtime.shell_commands import command
from comity._ledger.errors import LedgerError, Untrue
from comity._ledger.time_format import time_text
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.offline import majority_option, stop
from comity._nodes.cli.units import Duration
from comity._nodes.exit_status import EXIT_FAILED, EXIT_USAGE

if TYPE_CHECKING:
    from comity._ledger.tlog.trust import TrustFile

_FILE = click.Path(path_type=Path, dir_okay=False)
_JSON = click.option("--json", "as_json", is_flag=True, help="Print as JSON.")


@click.group(cls=OrderedGroup)
def trust() -> None:
    """Create, update and show a trust file. Give it as --policy: it verifies proofs of every period."""


@trust.command("create")
@click.option("--genesis", "genesis_path", required=True, type=_FILE, help="The network's genesis.cbor.")
@click.option("--authority", required=True, metavar="NAME", help="Your authority: its log key must have signed.")
@majority_option
@click.option("--further", is_flag=True, help="Also require the extra cosigners that both authorities agree on.")
@click.option("--out", required=True, type=_FILE, help="File to write, such as kz-kgd.trust.")
@_JSON
def create(genesis_path: Path, authority: str, majority: bool, further: bool, out: Path, as_json: bool) -> None:
    """Write the first day's trust file from a genesis record.

    Everything else follows from that record, so get it from your authority over a channel that you trust.
    """
    from comity._ledger.tlog.trust import TrustFile

    genesis = read_genesis(genesis_path)
    try:
        created = TrustFile(genesis, authority, majority, further)
    except LedgerError as error:
        stop(str(error), EXIT_USAGE)
    write_new(out, created.encode())
    if as_json:
        click.echo(json.dumps({"file": str(out), **_summary(created)}, indent=2))
    else:
        click.echo(f"{out}: network {created.network.hex()}")
        click.echo(f"bring it up to date with: {command('trust', 'update', out, '--from', 'URL')}")


@trust.command("update")
@click.argument("file", type=_FILE)
@click.option(
    "--from",
    "location",
    required=True,
    metavar="URL|FOLDER",
    help="A gateway of either authority, or an archive (a folder, or a web server that serves one).",
)
@click.option("--out", type=_FILE, help="Write the result to this file, and leave FILE as it is.")
@click.option(
    "--wait",
    "wait_s",
    default=10,
    show_default=True,
    type=Duration(click.IntRange(0, 3600)),
    help="Seconds to wait for a gateway whose validators have not signed the latest change yet.",
)
@click.option(
    "--max-age",
    "max_age_s",
    type=Duration(click.IntRange(1)),
    help="Refuse a source whose newest checkpoint was cosigned longer ago. Only new entries make a new checkpoint.",
)
@click.option(
    "--accept-further",
    default="",
    metavar="FINGERPRINT",
    help="Accept a change of the extra cosigners that FILE requires. Get the fingerprint from your authority.",
)
@_JSON
def update(
    file: Path,
    location: str,
    out: Path | None,
    wait_s: int,
    as_json: bool,
    max_age_s: int | None = None,
    accept_further: str = "",
) -> None:
    """Add the changes of validators and keys that FILE lacks. You need no key, and need not trust the source.

    Each step is verified by the step before it. The source's newest checkpoint must be valid under the result. If
    anything fails, FILE stays as it is; if the source contradicts it, both are saved beside it as evidence. Exit
    status: 0 up to date; 1 the source is older than FILE or --max-age, is of another network, or shows a forged, forked
    or incomplete history; 2 usage error; 3 the source is not available.
    """
    from comity._api.client.trust_update import update_file

    before, done, age_s, cosigned = update_file(file, location, out, wait_s, max_age_s, accept_further)
    target, changed = out or file, done.trust != before
    not_checked = [f"the end of {pin.subject}: it is beyond the source's checkpoint" for pin in done.unchecked_pins]
    if as_json:
        # `moved_ends` is always empty, since such an update is refused. Programs may still read it.
        result = {"file": str(target), "changed": changed, "tree_size": done.checkpoint.size, "moved_ends": []}
        result |= {"cosigned_at_s": done.cosigned_at_s, "age_s": age_s, "complete": not done.is_incomplete}
        click.echo(json.dumps({**result, **_summary(done.trust), "not_checked": not_checked}, indent=2))
    else:
        known = set(_events(before))
        for line in _events(done.trust):
            if line not in known:
                click.echo(f"  {line}")
        state = "updated" if changed else "unchanged" if done.is_incomplete else "up to date"
        click.echo(
            f"{target}: {state}; it verifies the source's checkpoint of {done.checkpoint.size} entries, {cosigned}"
        )
        for line in not_checked:
            click.echo(f"not checked: {line}")
    if done.is_incomplete:
        stop(
            f"{location}: steps_withheld: it knows of a change of validators or keys that is not in the signed key "
            f"history, so {target} may still trust a retired key. Try again; if this lasts, tell your authority",
            EXIT_FAILED,
        )


@trust.command("compare")
@click.argument("held", type=_FILE)
@click.argument("offered", type=_FILE)
@_JSON
def compare(held: Path, offered: Path, as_json: bool) -> None:
    """Verify two trust files, and show where OFFERED contradicts HELD and who signed each.

    Use it on the evidence of a refused update. Exit status: 0 one file continues the other; 1 they contradict each
    other, or OFFERED rests on a key that HELD lists as replaced; 2 usage error.
    """
    from comity._api.client.trust_update import read_trust_file
    from comity._ledger.tlog.trust.file import contradictions, history_signers

    first, second = read_trust_file(held), read_trust_file(offered)
    if first.network != second.network:
        stop(f"{held} and {offered} are of different networks", EXIT_USAGE)
    found = contradictions(first, second)
    try:
        first.updated(second)
    except LedgerError as error:
        if isinstance(error, Untrue) and error.code == "signer_replaced":
            found.append(error.args[0])
    signers = history_signers(first), history_signers(second)
    if as_json:
        report = {"contradictions": found, "held_signed_by": signers[0], "offered_signed_by": signers[1]}
        click.echo(json.dumps(report, indent=2))
    else:
        for path, names in zip((held, offered), signers, strict=True):
            history = f"key history signed by {', '.join(names)}" if names else "no signed change of keys"
            click.echo(f"{path}: {history}")
        for line in found or ["the files do not contradict each other"]:
            click.echo(line)
    raise SystemExit(EXIT_FAILED if found else 0)


@trust.command("show")
@click.argument("file", type=_FILE)
@click.option("--plain", is_flag=True, help="Print the newest period as a C2SP policy file, for other tools.")
@_JSON
def show(file: Path, plain: bool, as_json: bool) -> None:
    """Verify every step of FILE, and show its network and its changes."""
    from comity._api.client.trust_update import read_trust_file
    from comity._ledger.tlog.trust import TrustPolicy

    if plain and as_json:
        stop("expected at most one of --plain and --json", EXIT_USAGE)
    found = read_trust_file(file)
    if plain:
        click.echo(TrustPolicy(found).plain(), nl=False)
    elif as_json:
        click.echo(json.dumps(_summary(found), indent=2))
    else:
        click.echo(f"{found.genesis.origin}, network {found.network.hex()}")
        quorum = "most validators" if found.majority else "one validator"
        further = ", and the agreed extra cosigners" if found.further else ""
        click.echo(f"requires the log key of {found.authority}, {quorum} of each authority{further}")
        for line in _events(found) or ["no changes since the genesis record"]:
            click.echo(f"  {line}")
        if (fingerprint := _further_fingerprint(found)) is not None:
            click.echo(f"fingerprint of the extra cosigners: {fingerprint}")


def _further_fingerprint(found: TrustFile) -> str | None:
    from comity._ledger.tlog.trust.further import further_fingerprint
    from comity._ledger.tlog.trust.history import FURTHER_COSIGNERS

    return further_fingerprint(found) if found.history.about(FURTHER_COSIGNERS) else None


def _events(found: TrustFile) -> list[str]:
    """Describe the steps: membership changes in order, then the key history by position in the log."""
    from comity._ledger.tlog.signed_changes import split_change

    lines = []
    for note in found.changes:
        change, _ = split_change(note)
        steps = ", ".join(f"{step.verb.value} {step.name}" for step in change.steps)
        lines.append(f"membership change {change.number}: {steps}")
    history = [(each.size, f"new {each.topic}, by proposal {each.proposal}") for each in found.history.decisions]
    history += [(each.size, f"end of {each.subject}, {time_text(each.time_s)}") for each in found.history.pins]
    return lines + [f"at {size} entries: {text}" for size, text in sorted(history)]


def _summary(found: TrustFile) -> dict[str, Any]:
    return {
        "origin": found.genesis.origin,
        "network": found.network.hex(),
        "authority": found.authority,
        "majority": found.majority,
        "further": found.further,
        "further_fingerprint": _further_fingerprint(found),
        "membership": found.history.number,
        "decisions": [
            {"topic": each.topic, "tree_size": each.size, "proposal": each.proposal, "value": each.value.hex()}
            for each in found.history.decisions
        ],
        "pins": [
            {"subject": each.subject, "tree_size": each.size, "root": each.root.hex(), "at_s": each.time_s}
            for each in found.history.pins
        ],
    }
