"""The commands `comity evidence`: handle bundles of contradictory signatures, which a third party can verify.

`make` and `join` write a bundle only if it is valid under the given policy files.
"""

import json
from collections.abc import Iterator
from hashlib import sha256
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from comity._api.runtime.input_files import read_policy, read_small_file
from comity._api.runtime.output_files import write_new
from comity._api.runtime.shell_commands import command
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.paths import exists, is_dir, matching
from comity._ledger.safe_text import printable_line
from comity._nodes.cli.connection import gateway_option, open_client, signer_options
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.offline import progress_bar, stop
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE

if TYPE_CHECKING:
    from comity._ledger.evidence.bundle import Evidence, SignedHead

_file = click.Path(path_type=Path, dir_okay=False)
_policies = click.option(
    "--policy",
    "--trust",
    "policy_paths",
    required=True,
    multiple=True,
    type=_file,
    help="Policy file: the keys that you trust. Give both authorities' policies to cover both log keys.",
)
_json = click.option("--json", "as_json", is_flag=True, help="Print as JSON.")
# The subfolder of a validator's data folder that contains its evidence.
FOLDER = "evidence"
MAX_LISTED = 10_000


@click.group(cls=OrderedGroup)
def evidence() -> None:
    """List, show, create and verify evidence: signatures that contradict each other, or that no honest log can have.

    docs/guides/repair.md explains what to do if you have evidence. Exit status: 0 success or valid, 1 invalid, 2 usage
    error, 3 a file or the gateway is unavailable.
    """


@evidence.command("list")
@click.argument("folder", type=click.Path(path_type=Path, file_okay=False))
@_json
def list_(folder: Path, as_json: bool) -> None:
    """List the bundles in FOLDER, or in the data folder of a validator. This verifies nothing."""
    if not is_dir(folder):
        stop(f"{folder}: there is no such folder", EXIT_UNAVAILABLE)
    rows = [{"file": str(path), **_row(bundle)} for path, bundle in _bundles(folder)]
    if as_json:
        click.echo(json.dumps({"evidence": rows}, indent=2))
        return
    for row in rows:
        click.echo(f"{row['file']}: {row['says']}")
    if not rows:
        click.echo(f"{folder}: no evidence")


def _bundles(folder: Path) -> Iterator[tuple[Path, Evidence]]:
    from comity._ledger.errors import Malformed
    from comity._ledger.evidence.bundle import SUFFIX, decode_evidence

    inside = folder / FOLDER if is_dir(folder / FOLDER) else folder
    for path in matching(inside, f"*{SUFFIX}")[:MAX_LISTED]:
        try:
            yield path, decode_evidence(read_small_file(path))
        except Malformed as error:
            click.echo(f"{path}: {error}", err=True)


def _row(bundle: Evidence) -> dict[str, Any]:
    return {
        "id": bundle.id,
        "claim": bundle.claim.value,
        "says": bundle.claim.sentence,
        "origin": bundle.origin,
        "sizes": [head.checkpoint.size for head in bundle.heads],
    }


@evidence.command()
@click.argument("file", type=_file)
@_json
def show(file: Path, as_json: bool) -> None:
    """Show what a bundle contains. This verifies nothing: `comity evidence verify` does."""
    from comity._ledger.errors import Malformed
    from comity._ledger.evidence.bundle import decode_evidence

    try:
        bundle = decode_evidence(read_small_file(file))
    except Malformed as error:
        stop(f"{file}: {error}", EXIT_FAILED)
    shown = {"file": str(file), **_row(bundle), "heads": [_shown(head) for head in bundle.heads]}
    if as_json:
        click.echo(json.dumps(shown, indent=2))
        return
    click.echo(f"{file}: {bundle.claim.value}: {bundle.claim.sentence}")
    click.echo(f"  {bundle.origin}, id {bundle.id}")
    for head in bundle.heads:
        click.echo(f"  size {head.checkpoint.size}, root {head.checkpoint.root.hex()}")
        for line in _shown(head)["lines"]:
            click.echo(f"    signature of {line}")
        for entry in _shown(head)["entries"]:
            click.echo(printable_line(f"    entry {entry['index']}: {entry['what']}"))
    click.echo(f"nothing was verified: {command('evidence', 'verify', '--policy', 'POLICY', file)}")


def _shown(head: SignedHead) -> dict[str, Any]:
    from comity._ledger.tlog.note import parse_note

    return {
        "size": head.checkpoint.size,
        "root": head.checkpoint.root.hex(),
        "lines": [f"{line.name} ({line.key_id.hex()})" for line in parse_note(head.note).signatures],
        "entries": [{"index": each.index, "what": _describe_entry(each.raw)} for each in head.entries],
    }


def _describe_entry(raw: bytes) -> str:
    from comity._ledger.errors import LedgerError
    from comity._ledger.time_format import time_text
    from comity._ledger.tlog.entry import BlockRecord, Genesis, parse_entry

    try:
        entry = parse_entry(raw)
    except LedgerError as error:
        return f"{len(raw)} bytes that this release cannot read: {error}"
    if isinstance(entry, BlockRecord):
        return (
            f"record of block {entry.height} at {time_text(entry.time_ms // 1000)} by {entry.proposer}: "
            f"{entry.count} statements from {entry.first} on, state root {entry.state_root.hex()}"
        )
    if isinstance(entry, Genesis):
        return f"genesis record of {entry.origin}"
    return f"{entry.kind} about {entry.sub} by {entry.iss}, cti {entry.cti.hex()}"


@evidence.command("verify")
@click.argument("files", nargs=-1, required=True, metavar="FILE...", type=_file)
@_policies
@_json
def verify_(files: tuple[Path, ...], policy_paths: tuple[Path, ...], as_json: bool) -> None:
    """Verify bundles. You need only policy files: no ledger, archive or network.

    Exit status: 0 every bundle proves that somebody signed a contradiction or something impossible, 1 at least one does
    not, 3 one claims a later format.
    """
    from comity._contracts.proofs.evidence_verifier import evidence_verification
    from comity._nodes.cli.proofs.verify import report

    policies = [read_policy(path) for path in policy_paths]
    report([(file, evidence_verification(policies, read_small_file(file))) for file in files], as_json, ("authentic",))


@evidence.command()
@click.argument("files", nargs=2, metavar="FILE FILE", type=_file)
@_policies
@click.option(
    "--archive",
    type=click.Path(path_type=Path, file_okay=False),
    help="Archive with the larger checkpoint; needed if the sizes differ.",
)
@click.option("--out", required=True, type=_file, help="File to write the bundle to; it must not exist yet.")
def make(files: tuple[Path, Path], policy_paths: tuple[Path, ...], archive: Path | None, out: Path) -> None:
    """Create a bundle from two checkpoints that cannot both be true, for example if two carriers got different ones.

    Each FILE is a checkpoint or contains one: a tlog-proof, a status proof or a crossing certificate.

    Exit status: 0 success, 1 they do not contradict each other, or no key in the policies has signed them.
    """
    from comity._ledger.audit.archive_tree import ArchiveTree
    from comity._ledger.errors import LedgerError, Misuse
    from comity._ledger.evidence.builder import conflicting_heads
    from comity._ledger.evidence.bundle import SignedHead

    policies = [read_policy(path) for path in policy_paths]
    contents = [read_small_file(path) for path in files]
    try:
        heads = [SignedHead(_checkpoint_in(data)) for data in contents]
        tree = None if archive is None else ArchiveTree(archive)
        larger = max(head.checkpoint.size for head in heads)
        if tree is not None and tree.checkpoint.size < larger:
            stop(f"{archive}: has {tree.checkpoint.size} entries, expected at least {larger}", EXIT_USAGE)
        made = conflicting_heads(heads[0], heads[1], tree)
    except Misuse as error:
        stop(f"{error}: name its archive with --archive", EXIT_USAGE)
    except LedgerError as error:
        stop(str(error), EXIT_FAILED)
    if made is None:
        stop("the two checkpoints do not contradict each other", EXIT_FAILED)
    _write(made, policies, out)


@evidence.command("compare")
@click.argument("archives", nargs=2, metavar="ARCHIVE ARCHIVE", type=click.Path(path_type=Path, file_okay=False))
@_policies
@click.option("--out", type=_file, help="If the histories differ, write the bundle that proves it to this new file.")
@_json
def _compare(archives: tuple[Path, Path], policy_paths: tuple[Path, ...], out: Path | None, as_json: bool) -> None:
    """Say whether two archives have one history: the shorter one is the beginning of the longer one.

    Each archive's entries must match its checkpoint, and the checkpoint must be valid under one of the policies.

    Exit status: 0 yes; 1 no, or an archive is invalid; 2 usage error; 3 a file is unavailable.
    """
    from comity._ledger.audit.archive_tree import ArchiveTree
    from comity._ledger.errors import LedgerError
    from comity._ledger.evidence.builder import conflicting_heads
    from comity._ledger.evidence.bundle import SignedHead
    from comity._nodes.archives.comparison import compare_archives

    found = compare_archives(archives, policy_paths, progress_bar)
    click.echo(json.dumps(found.as_dict(), indent=2) if as_json else found.sentence)
    if found.is_one_history:
        return
    if out is not None:
        try:
            shorter, longer = ArchiveTree(found.shorter), ArchiveTree(found.longer)
            made = conflicting_heads(SignedHead(shorter.note), SignedHead(longer.note), longer)
        except LedgerError as error:
            stop(f"{out}: was not written: {error}", EXIT_FAILED)
        if made is None:
            stop(f"{out}: was not written: the two checkpoints prove no contradiction", EXIT_FAILED)
        _write(made, [read_policy(path) for path in policy_paths], out, err=as_json)
    raise SystemExit(EXIT_FAILED)


def _checkpoint_in(data: bytes) -> bytes:
    """Extract the checkpoint note from a proof. Any other data is assumed to be a note itself."""
    from comity._contracts.proofs.certificate import parse_certificate
    from comity._contracts.proofs.file_verifier import kind_of
    from comity._ledger.state.status_proof import parse_status_proof
    from comity._ledger.tlog.proof import parse_proof

    kind = kind_of(data)
    name = None if kind is None else kind.name
    if name == "tlog-proof":
        return parse_proof(data).checkpoint_note
    if name == "status-proof":
        return parse_status_proof(data).checkpoint_note
    return parse_certificate(data).checkpoint_note if name == "crossing" else data


@evidence.command()
@click.argument("files", nargs=2, metavar="FILE FILE", type=_file)
@_policies
@click.option("--out", required=True, type=_file, help="File to write the bundle to; it must not exist yet.")
def join(files: tuple[Path, Path], policy_paths: tuple[Path, ...], out: Path) -> None:
    """Merge both sides' bundles about one divergence, to show how their last blocks differ."""
    from comity._ledger.errors import LedgerError
    from comity._ledger.evidence.builder import merge_evidence
    from comity._ledger.evidence.bundle import decode_evidence

    policies = [read_policy(path) for path in policy_paths]
    try:
        made = merge_evidence(*(decode_evidence(read_small_file(file)) for file in files))
    except LedgerError as error:
        stop(str(error), EXIT_FAILED)
    _write(made, policies, out)


@evidence.command()
@gateway_option()
@signer_options
@click.option(
    "--out", required=True, type=click.Path(path_type=Path, file_okay=False), help="Folder to write the bundles to."
)
@_json
def export(gateway: str, participant_id: str | None, key: KeyLocation | None, out: Path, as_json: bool) -> None:
    """Fetch the bundles of the validators behind a gateway, each to a file named by its id.

    For customs of either authority, and auditors. Existing files are not changed.
    """
    from comity._ledger.evidence.bundle import SUFFIX

    if participant_id is None:
        stop("only customs and auditors may see evidence: identify yourself with --as and --key", EXIT_USAGE)
    rows = []
    with open_client(gateway, participant_id, key) as client:
        for row in client.evidence():
            path = out / f"{row['id']}{SUFFIX}"
            if not exists(path):
                raw = client.evidence_bundle(row["id"])
                if sha256(raw).hexdigest() != row["id"]:
                    stop(f"{row['id']}: the gateway sent a bundle whose SHA-256 is not this id", EXIT_FAILED)
                out.mkdir(parents=True, exist_ok=True)
                write_new(path, raw)
            rows.append({"file": str(path), **row})
    if as_json:
        click.echo(json.dumps({"evidence": rows}, indent=2))
        return
    for row in rows:
        click.echo(f"{row['file']}: {row['words']}")
    if not rows:
        click.echo(f"{gateway}: no evidence")


def _write(made: Evidence, policies: list[bytes], out: Path, *, err: bool = False) -> None:
    """Verify a bundle and write it. Exit with an error if it is invalid."""
    from comity._ledger.evidence.check import check_evidence
    from comity._ledger.tlog.proof_check import Verdict

    raw = made.encode()
    report = check_evidence(policies, raw)
    if not report.holds:
        why = next(check for check in report.checks if check.verdict is Verdict.FAILS)
        stop(f"this is not evidence: {why.name}: {why.detail}", EXIT_FAILED)
    write_new(out, raw)
    click.echo(f"{out}: {report.words}", err=err)
