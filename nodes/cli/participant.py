"""The basic commands of a participant: `sign`, `enrol`, `submit`, `proof` and `status`."""

import json
import re
import sys
from pathlib import Path
from textwrap import indent
from typing import TYPE_CHECKING, Any

import click

from comity._api.client.error_kinds import is_proxy_error
from comity._api.client.planning import corridor_in_force
from comity._api.documents.key_files import read_public_key
from comity._api.protocol.conditions import OUTAGES, Condition
from comity._api.runtime.input_files import read_policy
from comity._api.runtime.output_files import write_all_or_none, write_new
from comity._api.runtime.payload_files import payload_of_file
from comity._api.runtime.private_keys import private_key
from comity._api.runtime.shell_commands import command
from comity._ledger import cbor
from comity._ledger.atomic_files import PUBLIC_FILE_MODE
from comity._ledger.errors import LedgerError
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.parsing.codes import hash_digits
from comity._ledger.paths import exists, read_if_present
from comity._ledger.safe_text import printable_line
from comity._ledger.statement import Statement, parse_statement, parse_statement_sequence
from comity._ledger.time_format import DAY, time_text
from comity._ledger.tlog.entry import parse_entry
from comity._nodes.cli import enrol_list as _enrol_list
from comity._nodes.cli import enrol_terminal
from comity._nodes.cli.connection import (
    gateway_option,
    open_client,
    rejection_advice,
    show_receipt,
    signed_statement,
    signer_options,
    signing_as,
)
from comity._nodes.cli.corridor import place_of_post
from comity._nodes.cli.csv_encoding import encoding_option
from comity._nodes.cli.dry_run import dry_run_option, is_dry_run
from comity._nodes.cli.enrol_request import requested_key
from comity._nodes.cli.ledger import ledger_option
from comity._nodes.cli.offline import STATEMENT_SUFFIX, progress_bar, stop
from comity._nodes.cli.sending import send_all, send_one
from comity._nodes.cli.units import TIME_MS, Duration
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE
from comity._nodes.terminal import unfiltered

if TYPE_CHECKING:
    from comity._api.client.http import Client

# Twice a gateway's limit for one request. Longer files are sent in several requests.
MAX_STATEMENTS_PER_FILE = 100_000
_is_entry_number = re.compile(r"0|[1-9][0-9]{0,14}").fullmatch
MAX_SEQUENCE_FILE_BYTES = 512 * 1024 * 1024

_open_option = click.option(
    "--open", "in_the_open", is_flag=True, help="Allow readable parties and prices: the ledger keeps them permanently."
)


@click.command()
@signing_as("iss")
@click.option("--kind", required=True, help="Kind of statement, such as declaration.lodge.")
@click.option("--about", "sub", required=True, help="Subject of the statement: a UCR, an MRN or a participant id.")
@click.option(
    "--payload",
    "payload_path",
    type=click.Path(path_type=Path, dir_okay=False),
    help='Payload file: CBOR, or JSON with {"hex": "00ff"} for bytes. Empty if not given.',
)
@click.option(
    "--out", required=True, type=click.Path(path_type=Path, dir_okay=False), help="File to write the statement to."
)
@ledger_option
@_open_option
@click.option("--json", "as_json", is_flag=True, help="Print the statement's id as JSON.")
def sign(
    key: KeyLocation,
    iss: str,
    kind: str,
    sub: str,
    payload_path: Path | None,
    out: Path,
    in_the_open: bool,
    as_json: bool,
) -> None:
    """Sign a statement. The command first checks the payload against the contract's schema.

    With --ledger, or the variable COMITY_LEDGER, the statement is valid on that ledger only. A declaration's parties
    and prices must be sealed, unless you say --open.
    """
    payload = payload_of_file(payload_path) if payload_path else {}
    statement = signed_statement(private_key(key), kind, iss, sub, payload, payload_path)
    if not in_the_open:
        _refuse_unsealed(statement, f"{payload_path}: not signed")
    write_new(out, statement.raw)
    click.echo(json.dumps({"id": statement.id_hex, "file": str(out)}) if as_json else statement.id_hex)


def _refuse_unsealed(statement: Statement, heading: str) -> None:
    from comity._contracts.declaration.private_fields import unsealed_fields

    if names := unsealed_fields(statement.kind, statement.payload):
        way = "`comity import` or `comity envelope seal`" if "content" in statement.payload else "`comity inbound`"
        stop(
            f"{heading}: {', '.join(names)} of {printable_line(statement.sub)} would be on the ledger unsealed, "
            f"for ever: seal them with {way}, or say --open",
            EXIT_USAGE,
        )


@click.command()
@gateway_option()
@signing_as("registrar")
@dry_run_option
@click.option(
    "--list",
    "list_path",
    type=click.Path(path_type=Path, dir_okay=False),
    help="Enrol every row of this workbook or CSV, which has the columns id and key. Other options give the defaults.",
)
@click.option(
    "--participant",
    metavar="ID",
    help="Participant id to enrol. It can never be erased: name the post or the firm, not a person.",
)
@click.option("--public-key", type=click.Path(path_type=Path, dir_okay=False), help="The participant's .pub file.")
@click.option("--request", metavar="DIGITS", help="Instead of --public-key: the 25 digits that the console shows.")
@click.option("--role", "roles", multiple=True, help="A role; repeat for each. For a list: truck, if not given.")
@click.option("--valid-from", type=TIME_MS, help="When the key becomes valid; immediately if not given.")
@click.option("--valid-until", type=TIME_MS, help="When it expires, such as 2027-12-31T18:00+05:00; by default never.")
@click.option("--description", help="The firm or the post. It can never be erased: do not name a person.")
@click.option(
    "--post",
    metavar="PLACE",
    help="For a yard: its own place, which plans must name. For a customs lane: the only post for which it signs.",
)
@click.option(
    "--document-kind",
    "document_kinds",
    multiple=True,
    metavar="KIND",
    help="For an agency: a kind of document that it issues and recognises. Repeat for each.",
)
@click.option(
    "--step",
    "steps",
    multiple=True,
    metavar="STEP",
    help="A step that a terminal may sign; repeat for each. Only customs get offer, accept or control.",
)
@encoding_option
@click.option("--json", "as_json", is_flag=True, help="Print the receipt as JSON.")
def enrol(
    gateway: str,
    key: KeyLocation,
    registrar: str,
    participant: str | None,
    public_key: Path | None,
    roles: tuple[str, ...],
    description: str | None,
    post: str | None,
    as_json: bool,
    list_path: Path | None = None,
    document_kinds: tuple[str, ...] = (),
    request: str | None = None,
    valid_from: int | None = None,
    valid_until: int | None = None,
    steps: tuple[str, ...] = (),
    encoding: str = "",
) -> None:
    """Enrol a participant's key, or a list of participants, and wait until both authorities have made it final.

    If a row of a list is faulty, nobody is enrolled. A second run skips the rows that are enrolled already.
    A row with a role of customs, terminal, agency or auditor is enrolled only if you confirm it, or give its --role.

    A terminal needs --step, and a yard also --post.
    """
    if request is not None and (public_key or list_path):
        stop("--request takes the key from the gateway: leave out --public-key and --list", EXIT_USAGE)
    if post is not None and "/" in post and "@" not in post:
        with open_client(gateway) as client:
            post = place_of_post(corridor_in_force(client), post, "--post")
    optional: dict[str, Any] = {
        "document_kinds": list(document_kinds) or None,
        "valid_from_ms": valid_from,
        "valid_until_ms": valid_until,
        "description": description,
        "post": post,
        "steps": list(dict.fromkeys(steps)) or None,
    }
    given = {name: value for name, value in optional.items() if value is not None}
    if list_path is not None:
        if participant or public_key:
            stop("--list takes the ids and keys from the file: leave out --participant and --public-key", EXIT_USAGE)
        if is_dry_run():
            stop("--dry-run tries one enrolment; a list is always checked whole before anything is signed", EXIT_USAGE)
        _enrol_list.report(_enrol_list.enrol_list(gateway, key, registrar, list_path, encoding, roles, given), as_json)
        return
    public = None if public_key is None else read_public_key(public_key)
    if request is not None:
        with open_client(gateway, registrar, key) as client:
            public = requested_key(client, request, participant, roles)
    if participant is None or public is None or not roles:
        stop("expected --participant, --public-key and --role, or else --list", EXIT_USAGE)
    payload: dict[str | int, cbor.Value] = {"key": public.cose_key, "roles": list(roles)}
    payload.update(given.items())
    statement = signed_statement(private_key(key), "registry.enrol", registrar, participant, payload)
    if "terminal" in roles and not is_dry_run():
        with open_client(gateway, registrar, key) as client:
            if not enrol_terminal.confirm(client, participant, payload):
                stop("nobody was enrolled", EXIT_FAILED)
            enrol_terminal.require_steps(client, key, registrar)
    with open_client(gateway) as client:
        show_receipt(send_one(client, statement.raw), as_json)


@click.command()
@click.argument("files", nargs=-1, required=True, metavar="FILE...", type=click.Path(path_type=Path, dir_okay=False))
@gateway_option()
@click.option(
    "--wait",
    type=click.Choice(["committed", "final"]),
    default="final",
    show_default=True,
    help="Wait until each statement is recorded (committed), or until both authorities have cosigned it (final).",
)
@_open_option
@click.option("--json", "as_json", is_flag=True, help="Print the receipts as JSON, one object.")
def submit(files: tuple[Path, ...], gateway: str, wait: str, in_the_open: bool, as_json: bool) -> None:
    """Send signed statements. Each FILE contains one, or a CBOR sequence of many.

    If one has readable parties or prices, nothing is sent, unless you say --open.

    Prints a line for each: its id, its state, the number of its entry, and `duplicate` if the ledger had it already.
    Resending a statement is safe: the response is the same and nothing is executed twice. Exit status: 0 all are on the
    log, 1 some were refused or rejected, 3 the gateway or an authority cannot be reached: send them again.
    """
    from comity._api.client.exchange import SEQUENCE_MAX_STATEMENTS
    from comity._api.client.http import Overloaded, ProblemError, Unavailable

    statements: list[bytes] = []
    for file in files:
        raws = _statements(file)
        if not in_the_open:
            for raw in raws:
                _refuse_unsealed(parse_statement(raw), f"{file}: nothing was sent")
        statements += raws

    def progress(done: int) -> None:
        if len(statements) > SEQUENCE_MAX_STATEMENTS and sys.stderr.isatty():
            click.echo(f"\r{done} of {len(statements)}", file=unfiltered(sys.stderr), nl=False)

    with open_client(gateway) as client:
        results = send_all(client, statements, wait=wait, progress=progress)
    shown = [_result(result, raw) for result, raw in zip(results, statements, strict=True)]
    if as_json:
        click.echo(json.dumps({"results": shown}, indent=2))
    else:
        for result in shown:
            again = ["duplicate: the ledger had it already"] if result.get("duplicate") else []
            text = [str(value) for name, value in result.items() if name not in ("do", "duplicate")]
            click.echo(printable_line(" ".join([*text, *again])))
            if "do" in result:
                click.echo(f"  what to do: {result['do']}")
    problems = [result for result in results if isinstance(result, ProblemError)]
    if any(isinstance(each, (Unavailable, Overloaded)) or is_proxy_error(each) for each in problems):
        raise SystemExit(EXIT_UNAVAILABLE)
    if problems:
        raise SystemExit(EXIT_FAILED)


def _statements(file: Path) -> list[bytes]:
    try:
        if file.stat().st_size > MAX_SEQUENCE_FILE_BYTES:
            stop(f"{file}: too large: expected at most {MAX_SEQUENCE_FILE_BYTES} bytes", EXIT_USAGE)
        statements = parse_statement_sequence(file.read_bytes(), MAX_STATEMENTS_PER_FILE)
        if len(statements) < 2:
            parse_statement(b"".join(statements))
    except LedgerError as error:
        stop(f"{file}: {error}", EXIT_USAGE)
    except OSError as error:
        stop(f"{file}: {error.strerror or error}", EXIT_UNAVAILABLE)
    for number, raw in enumerate(statements, 1):
        try:
            parse_statement(raw)
        except LedgerError as error:
            stop(f"{file}: statement {number}: {error}", EXIT_USAGE)
    return statements


def _result(result: Any, raw: bytes) -> dict[str, Any]:
    from comity._api.client.http import ProblemError
    from comity._contracts.kernel.outcome import Outcome

    statement_id = parse_statement(raw).id_hex
    if isinstance(result, ProblemError):
        failed = {"id": statement_id, "state": "failed", "problem": result.code, "detail": result.detail}
        advice = rejection_advice(result)
        return failed | ({"outcome": Outcome(advice["outcome_code"]).fact} if advice else {}) | advice
    return {"id": statement_id, "state": result.state, "index": result.index, "duplicate": result.duplicate}


# ---- proof, status


@click.command()
@click.argument("statement", metavar="ID|ENTRY|FILE")
@gateway_option(required=False)
@click.option(
    "--archive",
    metavar="FOLDER_OR_URL",
    help="Build the proof from an archive instead of fetching it from a gateway. Needs --policy.",
)
@click.option(
    "--policy",
    "--trust",
    "policy_path",
    type=click.Path(path_type=Path, dir_okay=False),
    help="Policy file: the keys that you trust.",
)
@signer_options
@click.option(
    "--wait",
    "wait_s",
    type=Duration(click.FloatRange(0, 600)),
    default=0.0,
    help="Seconds to wait until the statement is final; with --further, until the extra cosigners have signed.",
)
@click.option(
    "--format",
    "form",
    type=click.Choice(["tlog", "scitt"]),
    default="tlog",
    show_default=True,
    help="tlog: a C2SP tlog-proof, and the statement in a second file. scitt: the statement with COSE receipts in it.",
)
@click.option("--authority", default="", help="With --format scitt: only the COSE receipt of this authority.")
@click.option("--further", is_flag=True, help="Use a checkpoint that the extra cosigners have also cosigned.")
@click.option(
    "--out",
    required=True,
    type=click.Path(path_type=Path, dir_okay=False),
    help="File to write the .tlog-proof or .cose to.",
)
def proof(
    statement: str,
    gateway: str | None,
    archive: str | None,
    policy_path: Path | None,
    participant_id: str | None,
    key: KeyLocation | None,
    wait_s: float,
    form: str,
    authority: str,
    further: bool,
    out: Path,
) -> None:
    """Fetch the proof of a statement, and the statement itself.

    Name the statement by its id (64 hexadecimal digits), by its file, or by the number of its entry, as in an audit's
    report. A gateway looks up a number only for customs and auditors. `comity verify` checks the proof offline.

    With --archive you need no gateway. The command builds the proof from the files of an archive: a folder, or the
    address of a web server that serves such a folder. It verifies the proof under --policy before it writes it.
    """
    from comity._nodes.archives.proofs import prove_from_archive

    if (gateway is None) == (archive is None):
        stop("expected one of --gateway and --archive", EXIT_USAGE)
    if archive is not None and (participant_id or key or wait_s):
        stop("--archive uses no gateway: omit --as, --key and --wait", EXIT_USAGE)
    if (policy_path is None) != (archive is None):
        stop("--archive and --policy must be given together", EXIT_USAGE)
    if (archive is not None and form != "tlog") or (authority and form != "scitt"):
        stop("--format scitt needs --gateway, and --authority needs --format scitt", EXIT_USAGE)
    if further and (archive is not None or form != "tlog"):
        stop("--further needs --gateway and --format tlog", EXIT_USAGE)
    file = Path(statement)
    statement_id = parse_statement(_statements(file)[0]).id_hex if exists(file) else hash_digits(statement)
    if not statement_id and not _is_entry_number(statement):
        stop(f"{statement}: is neither a file, an entry's number nor an id of 64 hexadecimal digits", EXIT_USAGE)
    beside = out.with_suffix(STATEMENT_SUFFIX)
    if form == "tlog" and beside == out:
        stop(f"{out}: the statement is written under this name: use another extension, such as .tlog-proof", EXIT_USAGE)
    if form == "scitt":
        with open_client(gateway or "", participant_id, key) as client:
            statement_id = statement_id or _id_of_entry(client, int(statement))
            client.proof(statement_id, wait_s=wait_s)
            write_new(out, client.receipt(statement_id, authority=authority))
        alone = f"a receipt of {authority} alone, without the statement; " if authority else ""
        named = ("--statement", "STATEMENT") if authority else ()
        click.echo(f"{out}: {alone}verify with: {command('verify', out, *named, '--policy', 'POLICY')}")
        return
    if archive is not None and policy_path is not None:
        data, raw = prove_from_archive(archive, read_policy(policy_path), statement_id or int(statement), progress_bar)
        if not isinstance(parse_entry(raw), Statement):
            certificate = command("find", "MRN", "--archive", archive, "--policy", policy_path, "--out", "FOLDER")
            advice = f"For what happened to a truck, make its certificate: {certificate}"
            stop(f"entry {statement} is the ledger's own record, and no signed statement. {advice}", EXIT_FAILED)
    else:
        with open_client(gateway or "", participant_id, key) as client:
            statement_id = statement_id or _id_of_entry(client, int(statement))
            data = client.proof(statement_id, wait_s=wait_s, further=further)
            raw = client.statement(statement_id).raw
    files = [(out, data, PUBLIC_FILE_MODE)]
    if read_if_present(beside) != raw:
        files.append((beside, raw, PUBLIC_FILE_MODE))
    write_all_or_none(*files)
    click.echo(f"{out}: verify with: {command('verify', out, '--policy', 'POLICY')}")


def _id_of_entry(client: Client, number: int) -> str:
    rows = client._query("/v1/entries", {"before": number + 1, "limit": 1})["entries"]
    if not rows or rows[0]["index"] != number:
        stop(f"entry {number} is no final statement: it is the record of a block, or does not exist yet", EXIT_FAILED)
    return str(rows[0]["id"])


def _describe_expiry(ending: dict[str, Any]) -> str:
    date = time_text(ending["ends_ms"] // 1000, DAY)
    if not ending["within_days"]:
        return f"EXPIRED: {ending['what']}, on {date}"
    return f"expires within {ending['within_days']} days: {ending['what']}, on {date}"


def _show_protocols(document: dict[str, Any]) -> None:
    """Print the validators' releases and the effective protocol version, if a validator has answered."""
    from comity._contracts.release_history import release_number

    if not document["protocol_effective"]:
        return
    by_release: dict[str, list[str]] = {}
    for protocol in document["protocols"]:
        by_release.setdefault(protocol["release"] or "unknown", []).append(protocol["validator"])
    for release in sorted(by_release, key=release_number):
        click.echo(f"  release {release}: {', '.join(by_release[release])}")
    next_step = "; comity upgrade plan has the next step" if len(by_release.keys() - {"unknown"}) > 1 else ""
    click.echo(f"  protocol version {document['protocol_effective']}{next_step}")


def _show_further(document: dict[str, Any]) -> None:
    """Print how many entries have extra cosignatures, and which extra cosigners are behind."""
    further = document.get("further")
    if further is None:
        return
    final = document["final_size"]
    waiting = f"; the oldest entry without them has waited {further['lag_ms'] // 1000} s" if further["lag_ms"] else ""
    click.echo(f"  extra cosignatures: {further['size']} of {final} final entries{waiting}")
    for each in further["cosigners"]:
        if each["size"] < final or each["trouble"]:
            trouble = f": {each['trouble']}" if each["trouble"] else ""
            click.echo(f"  {each['name']}: has cosigned {each['size']} of {final}{trouble}")


def _describe_peer(peer: dict[str, Any]) -> str:
    dialled = {"both": "both dial", "outgoing": "we dial", "incoming": "it dials"}.get(peer["direction"])
    if dialled is None:
        return f"to {peer['validator']}: not connected"
    round_trip = "unknown" if peer["round_trip_ms"] is None else f"{peer['round_trip_ms']:.0f} ms"
    traffic = f"{peer['sent_bytes'] / 1e6:.1f} MB sent, {peer['received_bytes'] / 1e6:.1f} MB received"
    return f"to {peer['validator']}: round trip {round_trip}, {dialled}, {traffic}"


@click.command()
@gateway_option()
@click.option("--json", "as_json", is_flag=True, help="Print the complete status as JSON.")
@signer_options
def status(gateway: str, as_json: bool, participant_id: str | None = None, key: KeyLocation | None = None) -> None:
    """Show the state of the network, what is wrong, and what to do about it.

    With --as and --key of an officer, a registrar or an auditor, it also shows whose keys expire.

    Exit status: 0 ready, 3 not ready, nothing becomes final, or this gateway cannot do its work.
    """
    with open_client(gateway, participant_id, key) as client:
        document = client._query("/v1/status") if key else client.status()
    if "origin" not in document:
        stop(f"{gateway}: another service answers at this address: expected a gateway's status", EXIT_UNAVAILABLE)
    conditions = [Condition.from_json(each) for each in document["conditions"]]
    if as_json:
        click.echo(json.dumps(document, indent=2))
    else:
        click.echo(
            f"{document['origin']} through {document['gateway']} of {document['authority']}: {document['state']}"
        )
        for condition in conditions:
            click.echo(indent(str(condition), "  "))
        click.echo(
            # The two sizes can come from different moments.
            f"  {max(document['size'], document['final_size'])} entries, {document['final_size']} of them final, "
            f"height {document['height']}, finality lag {document['final_lag_ms']} ms"
            if document["authorities"]
            else "  entries, finality lag and authorities: unknown, because no validator responds"
        )
        for authority in document["authorities"]:
            here = "reachable" if authority["reachable"] else "NOT REACHABLE"
            missing = ", ".join(authority["validators_missing"])
            click.echo(
                f"  {authority['name']} ({authority['country']}): {here}{'; missing ' + missing if missing else ''}"
            )
        # If all validators have the same state, the first line shows it.
        states = [validator["state"] for validator in document["validators"]]
        for validator, state in zip(document["validators"], states, strict=True):
            ready = "ready" if validator["ready"] else "not ready"
            click.echo(f"  {validator['name']}: {ready}, leader {validator['leader'] or 'none'}")
            if state not in ("", "ready") and len(set(states)) > 1:
                click.echo(f"    {state}")
            for peer in validator["peers"]:
                click.echo(f"    {_describe_peer(peer)}")
        for each in document["unreachable"]:
            click.echo(f"  {each['validator']} cannot be reached: {each['reason']}")
        _show_protocols(document)
        _show_further(document)
        for ending in document["endings"]:
            click.echo(f"  {_describe_expiry(ending)}")
    has_outage = any(each.code in OUTAGES for each in conditions)
    raise SystemExit(0 if document["ready"] and not has_outage else EXIT_UNAVAILABLE)
