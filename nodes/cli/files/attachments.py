"""The commands `comity attachment` and `comity telemetry`: transfer attachments, and create and verify GPS tracks."""

import json
import time
from dataclasses import asdict
from pathlib import Path
from typing import Any

import click

from comity._api.client.error_kinds import is_retryable
from comity._api.runtime.failures import RefusedError, UnavailableError, UsageError
from comity._api.runtime.input_files import read_policy, read_small_file
from comity._api.runtime.output_files import write_all_or_none, write_new
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, PUBLIC_FILE_MODE, replace_file
from comity._ledger.errors import LedgerError
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.keys.token import KeyUnavailable
from comity._ledger.parsing.codes import hash_digits
from comity._ledger.parsing.text import UnparsableInput, decode_text
from comity._ledger.paths import exists
from comity._nodes.cli.connection import connect, gateway_option, open_client, signer_options
from comity._nodes.cli.files.inputs import naming
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK

FILE = click.Path(path_type=Path, dir_okay=False)
MIRROR_INTERVAL_S = 10.0


@click.group(cls=OrderedGroup)
def attachment() -> None:
    """Upload, fetch and copy attachments, which statements name by hash: telemetry, envelopes, goods lists,
    documents.
    """


def _require_signer(participant_id: str | None) -> None:
    if participant_id is None:
        raise UsageError("attachments are for enrolled participants: identify yourself with --as and --key")


@attachment.command("put")
@click.argument("file", type=FILE)
@click.option(
    "--kind",
    type=click.Choice(["telemetry", "envelope", "goods", "document"]),
    required=True,
    help="The kind of file. A document must already be sealed: `comity document attach` does all steps.",
)
@gateway_option()
@signer_options
@click.option("--json", "as_json", is_flag=True, help="Print the hash as JSON.")
def attachment_put(
    file: Path, kind: str, gateway: str, participant_id: str | None, key: KeyLocation | None, as_json: bool
) -> None:
    """Upload FILE to a gateway.

    Upload an envelope or a goods list before its statement; telemetry before or after. Uploading a file again is safe.
    Exit status: 0 the gateway has stored it, 1 the gateway refused it, 3 the gateway cannot be reached or is full.
    """
    import hashlib

    from comity._api.documents.attachments.kinds import KINDS

    _require_signer(participant_id)
    data = read_small_file(file, KINDS[kind].max_bytes)
    try:
        KINDS[kind].check(data)
    except LedgerError as error:
        raise UsageError(f"{file}: {error}") from error
    with open_client(gateway, participant_id, key) as client:
        new = client.put_attachment(KINDS[kind].media_type, data)
    digest = hashlib.sha256(data).hexdigest()
    shown = {"sha256": digest, "kind": kind, "size_bytes": len(data), "new": new}
    click.echo(json.dumps(shown, indent=2) if as_json else f"{'stored' if new else 'already stored'}: {digest}")


def _hash_argument(text: str) -> str:
    if digits := hash_digits(text):
        return digits
    raise UsageError(f"expected 64 hexadecimal digits, got {text[:80]!r}")


@attachment.command("get")
@click.argument("sha256")
@gateway_option()
@signer_options
@click.option("--statement", "statement_id", metavar="ID", help="A statement that you may see and that names the file.")
@click.option("--out", required=True, type=FILE, help="File to write.")
def attachment_get(
    sha256: str, gateway: str, participant_id: str | None, key: KeyLocation | None, statement_id: str | None, out: Path
) -> None:
    """Fetch the attachment with this hash, and verify the hash."""
    _require_signer(participant_id)
    with open_client(gateway, participant_id, key) as client:
        data = client.attachment(_hash_argument(sha256), statement_id=statement_id)
    write_new(out, data, PRIVATE_FILE_MODE)
    click.echo(f"{out}: {len(data)} bytes")


@attachment.command("delete")
@click.argument("sha256")
@gateway_option()
@signer_options
def attachment_delete(sha256: str, gateway: str, participant_id: str | None, key: KeyLocation | None) -> None:
    """Permanently delete a file from a gateway. Only an officer or registrar of its authority may do this.

    A declaration has an envelope for each of its versions: `comity erase` finds all its files. The ledger and all
    proofs are unchanged. The other authority's gateway has its own copy, which only that authority can delete.
    """
    _require_signer(participant_id)
    digits = _hash_argument(sha256)
    with open_client(gateway, participant_id, key) as client:
        client.delete_attachment(digits)
    click.echo(f"deleted: {digits}")


@attachment.command("copy-from")
@click.argument("sources", nargs=-1, required=True, metavar="AUTHORITY=URL...")
@click.option("--config", required=True, type=FILE, help="The gateway.toml of your own gateway.")
@click.option("--ca", type=FILE, help="The other authority's ca.pem, if that has issued its gateways' certificates.")
def attachment_copy_from(sources: tuple[str, ...], config: Path, ca: Path | None) -> None:
    """Configure your gateway to copy attachments from other gateways, such as cn-gacc=https://gateway.example.

    This creates a read-only key for the gateway and adds `[attachments.copy]` to its configuration. Restart the
    gateway; it then asks your registrar to enrol the key.
    """
    from comity._nodes.config import ConfigError
    from comity._nodes.setup.provisioning.document_exchange import enable_copying, parse_sources

    try:
        advice = enable_copying(config, parse_sources(sources), ca)
    except ConfigError as error:
        raise UsageError(str(error)) from error
    click.echo(f"{config}: written; restart the gateway\n{advice}")


@attachment.command("mirror")
@click.option("--from", "source_url", required=True, metavar="URL", help="The other authority's gateway.")
@click.option("--to", "destination_url", required=True, metavar="URL", help="Your own gateway.")
@signer_options
@click.option(
    "--position", type=FILE, help="File in which to save progress. Without it, copying starts at the first entry."
)
@click.option("--follow", is_flag=True, help="Repeat every few seconds until stopped.")
@click.option("--json", "as_json", is_flag=True, help="Print what was copied as JSON, one object for each round.")
def attachment_mirror(
    source_url: str,
    destination_url: str,
    participant_id: str | None,
    key: KeyLocation | None,
    position: Path | None,
    follow: bool,
    as_json: bool,
) -> None:
    """Copy the files that final statements name from one gateway to another, as a customs participant.

    Use this for a single run, such as after a restore: normally a gateway copies automatically (`comity attachment
    copy-from`). Use a participant whose only role is customs.system, which cannot delete. Another run resumes where the
    last one stopped, and retries missing files. With --follow it also waits for an unreachable gateway or hardware
    token.

    Exit status: 0 everything is copied, except photos that were never uploaded; 1 a file is missing or was refused, or
    your gateway is full; 3 a gateway cannot be reached.
    """
    from comity._api.client import http
    from comity._api.client.attachment_mirror import mirror

    _require_signer(participant_id)
    first, waiting = _read_position(position)
    while True:
        try:
            with (
                connect(source_url, participant_id, key) as source,
                connect(destination_url, participant_id, key) as destination,
            ):
                done = mirror(source, destination, first, waiting)
        except (http.ClientError, KeyUnavailable) as error:
            if isinstance(error, http.ClientError) and not is_retryable(error):
                raise RefusedError(str(error)) from error
            if not follow:
                raise UnavailableError(str(error)) from error
            click.echo(f"{error}; retrying", err=True)
            time.sleep(MIRROR_INTERVAL_S)
            continue
        first, waiting = done.next, done.waiting
        if position is not None:
            _save_position(position, first, waiting)
        if as_json:
            click.echo(json.dumps(asdict(done) | {"waiting": len(waiting)}))
        else:
            click.echo(
                f"{done.copied} copied ({done.copied_bytes} bytes), {done.there} already present, "
                f"{done.missing} missing, {done.unsent} photos never uploaded, {done.refused} refused, "
                f"{done.deleted} deleted at the destination; the next round begins at entry {done.next}; "
                f"{len(waiting)} earlier entries still lack a file"
            )
        if done.full:
            click.echo(
                f"{destination_url}: {done.full}; the next round begins with the file that did not fit", err=True
            )
        if not follow:
            raise SystemExit(EXIT_OK if done.is_whole else EXIT_FAILED)
        time.sleep(MIRROR_INTERVAL_S)


def _read_position(path: Path | None) -> tuple[int, list[int]]:
    """Read the position file: the entry to start at, and the earlier entries whose files are still missing."""
    if path is None or not exists(path):
        return 0, []
    try:
        numbers = decode_text(read_small_file(path)).split()
    except UnparsableInput as error:
        raise UsageError(f"{path}: {error}") from error
    for text in numbers or [""]:
        if not (text.isascii() and text.isdigit() and len(text) < 20):
            raise UsageError(f"{path}: expected the number of an entry, got {text[:40]!r}")
    first, *waiting = map(int, numbers)
    return first, waiting


def _save_position(path: Path, first: int, waiting: list[int]) -> None:
    try:
        replace_file(path, "".join(f"{index}\n" for index in (first, *waiting)).encode())
    except OSError as error:
        raise UnavailableError(f"{path}: {error.strerror or error}") from error


# ---- telemetry


@click.group(cls=OrderedGroup)
def telemetry() -> None:
    """Create telemetry batches (a truck's track), and verify them against the signed statements."""


@telemetry.command("new")
@click.argument("fixes", type=FILE)
@click.option("--out", required=True, type=FILE, help="File to write the batch to.")
@click.option(
    "--payload",
    "payload_path",
    required=True,
    type=FILE,
    help="File to write the payload to (CBOR), which you then sign.",
)
@click.option("--json", "as_json", is_flag=True, help="Print the summary as JSON.")
def telemetry_new(fixes: Path, out: Path, payload_path: Path, as_json: bool) -> None:
    """Create a batch from FIXES, JSON Lines: {"at_ms": 1, "latitude_udeg": 2, "longitude_udeg": 3, "speed_mm_s": 4}.

    Then run `comity sign --kind escort.position --payload PAYLOAD` and `comity attachment put OUT --kind telemetry`.
    """
    from comity._api.documents.attachments.tracks import MAX_FIXES_FILE_BYTES, batch_of_lines
    from comity._contracts.escort.telemetry import batch_payload, parse_telemetry, summary_of
    from comity._ledger import cbor

    lines = read_small_file(fixes, MAX_FIXES_FILE_BYTES)
    with naming(fixes):
        raw = batch_of_lines(lines)
    payload = cbor.encode({"batch": batch_payload(raw)})
    write_all_or_none((out, raw, PRIVATE_FILE_MODE), (payload_path, payload, PUBLIC_FILE_MODE))
    _show_summary(summary_of(parse_telemetry(raw)).as_dict(), as_json)


def _show_summary(shown: dict[str, Any], as_json: bool) -> None:
    if as_json:
        click.echo(json.dumps(shown, indent=2))
    else:
        for name, value in shown.items():
            click.echo(f"{name}: {'unknown' if value is None else value}")


@telemetry.command("verify")
@click.argument("batch", type=FILE)
@click.option(
    "--statement",
    "statement_path",
    required=True,
    type=FILE,
    help="The escort.position statement that names the batch.",
)
@click.option("--proof", "proof_path", type=FILE, help="That statement's proof, to check that it is on the ledger.")
@click.option(
    "--policy", "--trust", "policy_path", type=FILE, help="Policy file: the keys that you trust; with --proof."
)
@click.option(
    "--plan",
    "plan_path",
    type=FILE,
    help="The escort.plan of the movement: check that every position is in its corridor.",
)
@click.option(
    "--place",
    "places",
    multiple=True,
    metavar="CODE=LAT,LON",
    help="Position of a UN/LOCODE of the plan, in micro-degrees; repeat for each. Not needed for local posts, "
    "whose codes contain their position.",
)
@click.option("--json", "as_json", is_flag=True, help="Print the summary as JSON.")
def telemetry_verify(
    batch: Path,
    statement_path: Path,
    proof_path: Path | None,
    policy_path: Path | None,
    plan_path: Path | None,
    places: tuple[str, ...],
    as_json: bool,
) -> None:
    """Verify a telemetry batch offline: its hash, number of positions and times must be those that the device signed.

    With --proof and --policy it also checks that the statement is on the ledger. With --plan it also checks that every
    position lies in the corridor of that plan; only an archive shows whether the plan was changed later. Exit status: 0
    every check passes, 1 a check fails.
    """
    from comity._api.documents.attachments.tracks import check_signed_batch, deviation_from_plan
    from comity._ledger.tlog.proof_check import check_proof

    if (proof_path is None) != (policy_path is None):
        raise UsageError("--proof and --policy must be given together")
    signed, raw = read_small_file(statement_path), read_small_file(batch)
    with naming(batch):
        statement, summary = check_signed_batch(raw, signed)
    if proof_path is not None and policy_path is not None:
        report = check_proof(read_policy(policy_path), read_small_file(proof_path), signed)
        if not report.holds:
            failed = next(check for check in report.checks if check.verdict.value != "holds")
            raise RefusedError(f"{proof_path}: {failed.name}: {failed.detail}")
    shown = {
        "holds": True,
        "movement": statement.sub,
        "device": statement.iss,
        "on_ledger": None if proof_path is None else True,
        **summary.as_dict(),
    }
    if plan_path is not None:
        plan, positions = read_small_file(plan_path), _positions(places)
        with naming(plan_path):
            found = deviation_from_plan(raw, statement.sub, plan, positions)
        shown |= {"holds": not found.outside, "corridor_m": found.corridor_m, "fixes_outside": found.outside}
        shown |= {"left_at_ms": found.left_at_ms, "farthest_m": found.farthest_m}
        shown["farthest_at_ms"] = found.farthest_at_ms
    _show_summary(shown, as_json)
    if not shown["holds"]:
        raise SystemExit(EXIT_FAILED)


def _positions(places: tuple[str, ...]) -> dict[str, tuple[int, int]]:
    known = {}
    for text in places:
        code, _, where = text.partition("=")
        latitude, _, longitude = where.partition(",")
        if code in known:
            raise UsageError(f"--place: {code} is given twice")
        try:
            known[code] = int(latitude), int(longitude)
        except ValueError as error:
            raise UsageError(f"--place: expected CODE=LAT,LON in micro-degrees, got {text!r}") from error
    return known
