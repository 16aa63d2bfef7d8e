"""The commands `comity envelope` and `comity disclosure`: seal private fields, open them, and disclose chosen ones.

Every opened or disclosed field is verified against what the declarant signed. Opening, disclosing and verifying work
offline, with the light install.
"""

import json
from contextlib import nullcontext
from hashlib import sha256
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from comity._api.runtime.failures import RefusedError, UsageError
from comity._api.runtime.input_files import read_policy, read_small_file
from comity._api.runtime.output_files import write_all_or_none, write_new
from comity._api.runtime.payload_files import payload_of_file
from comity._api.runtime.private_keys import private_key
from comity._api.runtime.shell_commands import command
from comity._contracts.kernel.plain_view import plain_json_view
from comity._ledger import cbor
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, PUBLIC_FILE_MODE
from comity._ledger.errors import LedgerError, Misuse
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.paths import exists
from comity._ledger.safe_text import printable_line
from comity._ledger.statement import parse_statement
from comity._nodes.cli.connection import (
    gateway_option,
    open_client,
    show_receipt,
    signed_statement,
    signer_options,
    signing_as,
)
from comity._nodes.cli.dry_run import dry_run_option
from comity._nodes.cli.files.inputs import check_about, naming, private_envelope_keys, public_envelope_key
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.ledger import ledger_option
from comity._nodes.cli.sending import send_one
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_UNAVAILABLE

if TYPE_CHECKING:
    from comity._contracts.declaration.commitments import Opening

FILE = click.Path(path_type=Path, dir_okay=False)
_OPEN_HERE = "Open on this machine with this private envelope key, not at the gateway; repeat for earlier keys."


@click.group(cls=OrderedGroup)
def envelope() -> None:
    """Seal private fields so that only the two authorities can read them, and open them as an authority."""


@envelope.command("new-key")
@click.argument("path", type=FILE)
@click.option("--json", "as_json", is_flag=True, help="Print the public key as JSON.")
def envelope_new_key(path: Path, as_json: bool) -> None:
    """Create an authority's envelope key: PATH (X25519, private) and PATH.pub (to be published).

    Keep the private file of every key that was ever published. Nothing else opens the envelopes that were sealed to it.
    """
    from comity._api.documents.attachments.envelope import EnvelopePrivateKey

    public_path = path.with_name(path.name + ".pub")
    if exists(public_path):
        raise UsageError(f"{public_path}: already exists; nothing is overwritten")
    key = EnvelopePrivateKey.generate()
    write_all_or_none((path, key.to_pem(), PRIVATE_FILE_MODE), (public_path, key.public_pem(), PUBLIC_FILE_MODE))
    shown = {"kid": key.kid.hex(), "public": key.public.hex()}
    click.echo(json.dumps(shown, indent=2) if as_json else "\n".join(f"{name}: {shown[name]}" for name in shown))


@envelope.command("publish-key")
@gateway_option()
@signing_as("registrar")
@dry_run_option
@click.option("--authority", metavar="NAME", help="Name of the authority, such as kz-kgd. Default: that in your id.")
@click.option("--public-key", required=True, type=FILE, help="The .pub file that `comity envelope new-key` wrote.")
@click.option("--json", "as_json", is_flag=True, help="Print the receipt as JSON.")
def envelope_publish_key(
    gateway: str, key: KeyLocation, registrar: str, authority: str | None, public_key: Path, as_json: bool
) -> None:
    """Publish a new envelope key of an authority, and wait until it is final. New envelopes are sealed to it."""
    authority = authority or registrar.partition("/")[0]
    payload: dict[str | int, cbor.Value] = {"authority": authority, "key": public_envelope_key(public_key)}
    statement = signed_statement(private_key(key), "registry.publish_envelope_key", registrar, registrar, payload)
    with open_client(gateway) as client:
        show_receipt(send_one(client, statement.raw), as_json)


@envelope.command("keys")
@gateway_option()
@signer_options
@click.option(
    "--policy", "--trust", "policy_path", type=FILE, help="Policy file: verify each key with it; needs --as and --key."
)
@click.option("--json", "as_json", is_flag=True, help="Print the keys as JSON.")
def envelope_keys(
    gateway: str, participant_id: str | None, key: KeyLocation | None, policy_path: Path | None, as_json: bool
) -> None:
    """Show the current envelope keys of the authorities. With --policy, verify them."""
    from comity._api.client.files.envelopes import authority_keys

    with open_client(gateway, participant_id, key) as client:
        document = client.envelope_keys()
        if policy_path is not None:
            authority_keys(client, read_policy(policy_path))
    if as_json:
        click.echo(json.dumps({**document, "proven": policy_path is not None}, indent=2))
        return
    for shown in document["authorities"]:
        current = shown["keys"][-1] if shown["keys"] else None
        description = f"{current['public']} (statement {current['statement']})" if current else "has published no key"
        click.echo(f"{shown['authority']}: {description}")


@envelope.command("seal")
@click.option("--payload", "payload_path", required=True, type=FILE, help="A payload with a readable `content`.")
@click.option("--about", "subject", required=True, metavar="UCR", help="UCR of the declaration.")
@click.option(
    "--hide",
    "names",
    multiple=True,
    metavar="FIELD",
    help="A field to hide, such as goods/0/value; repeat for each, or `all`. Default: prices and personal details, "
    "and what the version that it replaces seals.",
)
@click.option("--gateway", metavar="URL", help="Gateway to fetch the authorities' keys from.")
@ledger_option
@click.option(
    "--policy", "--trust", "policy_path", type=FILE, help="Policy file, to check those keys against the ledger."
)
@signer_options
@click.option(
    "--seal-to",
    "named_keys",
    multiple=True,
    metavar="NAME=FILE",
    help="Read an authority's key from a file instead: kz-kgd=PATH.pub. Repeat for each.",
)
@click.option("--out", required=True, type=FILE, help="File to write the payload to (CBOR), which you then sign.")
@click.option(
    "--envelope",
    "envelope_path",
    required=True,
    type=FILE,
    help="File to write the envelope to. Upload it before the statement.",
)
@click.option(
    "--openings",
    "openings_path",
    required=True,
    type=FILE,
    help="File to write the openings to. Keep it: you need it to disclose a field.",
)
@click.option(
    "--goods-list",
    "list_path",
    type=FILE,
    help="File to write the goods list of a large declaration to. Upload it before the statement. If not "
    "given: next to the envelope.",
)
@click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")
def envelope_seal(
    payload_path: Path,
    subject: str,
    names: tuple[str, ...],
    gateway: str | None,
    policy_path: Path | None,
    participant_id: str | None,
    key: KeyLocation | None,
    named_keys: tuple[str, ...],
    out: Path,
    envelope_path: Path,
    openings_path: Path,
    list_path: Path | None,
    as_json: bool,
) -> None:
    """Seal fields of a declaration, so that only the two authorities can open them.

    The payload gets a hash of each field, and the envelope gets the encrypted fields. Then run `comity sign --payload
    OUT`, `comity attachment put ENVELOPE --kind envelope` and `comity submit`. The authorities' keys come from a
    gateway, verified with --policy, or from files given with --seal-to. If the goods (up to 999 items) do not fit in a
    statement, they go to a list: upload it with `comity attachment put LIST --kind goods`. Without a gateway, a
    payload that has only `content` counts as a new declaration, so give an amendment its `reason`.
    """
    from comity._api.client.files.envelopes import seal_payload

    check_about(subject)
    payload = payload_of_file(payload_path)
    keys = keys_to_seal_to(gateway, policy_path, participant_id, key, named_keys)
    with open_client(gateway, participant_id, key) if gateway else nullcontext() as client, naming(payload_path):
        sealed = seal_payload(subject, payload, names, keys, client)
    if sealed.is_presumed_new and gateway is None and not names:
        click.echo("warning: sealed as a new declaration. For an amendment, add its `reason` and seal again", err=True)
    for warning in sealed.warnings:
        click.echo(f"warning: {printable_line(warning)}", err=True)
    files = [
        (openings_path, sealed.openings, PRIVATE_FILE_MODE),
        (envelope_path, sealed.envelope, PUBLIC_FILE_MODE),
        (out, sealed.payload, PUBLIC_FILE_MODE),
    ]
    digest, listed = sha256(sealed.envelope).hexdigest(), None
    if sealed.goods_list is not None:
        list_path = list_path or envelope_path.with_suffix(".goods")
        files.append((list_path, sealed.goods_list, PUBLIC_FILE_MODE))
        listed = {"sha256": sha256(sealed.goods_list).hexdigest(), "file": str(list_path)}
    write_all_or_none(*files)
    if as_json:
        shown = {"envelope_sha256": digest, "sealed_to": sorted(keys), "fields": sealed.fields, "goods_list": listed}
        click.echo(json.dumps(shown, indent=2))
        return
    hidden = ", ".join(sealed.fields) if len(sealed.fields) <= 20 else f"{len(sealed.fields)} fields"
    click.echo(f"{hidden}: sealed to {', '.join(sorted(keys))}")
    click.echo(f"envelope {digest}; send it before the statement, and keep {openings_path}")
    if listed is not None:
        click.echo(f"{sealed.goods_items} goods items are in {list_path}; send it before the statement, too")


def keys_to_seal_to(
    gateway: str | None,
    policy_path: Path | None,
    participant_id: str | None,
    key: KeyLocation | None,
    named_keys: tuple[str, ...],
) -> dict[str, bytes]:
    from comity._api.client.files.envelopes import authority_keys

    if named_keys:
        if gateway is not None:
            raise UsageError("--seal-to and --gateway exclude each other")
        keys = {}
        for text in named_keys:
            name, sign, path = text.partition("=")
            if not sign or not name:
                raise UsageError(f"--seal-to: expected NAME=FILE, got {text!r}")
            if name in keys:
                raise UsageError(f"--seal-to: {name} is given twice: give only its newest key")
            keys[name] = public_envelope_key(Path(path))
        return keys
    if gateway is None or policy_path is None or participant_id is None:
        raise UsageError(
            "to get the authorities' keys, give --gateway with --policy, --as and --key, or give --seal-to"
        )
    with open_client(gateway, participant_id, key) as client:
        return authority_keys(client, read_policy(policy_path))


@envelope.command("open")
@click.argument("file", type=FILE)
@click.option("--key", "key_path", required=True, type=FILE, help="The authority's private envelope key.")
@click.option("--statement", "statement_path", required=True, type=FILE, help="The statement that names the envelope.")
@click.option(
    "--openings",
    "openings_path",
    type=FILE,
    help="File to write the openings to. You need it to disclose a field.",
)
@click.option("--goods-list", "list_path", type=FILE, help="The goods list, if the statement refers to one.")
@click.option("--json", "as_json", is_flag=True, help="Print the fields as JSON.")
def envelope_open(
    file: Path, key_path: Path, statement_path: Path, openings_path: Path | None, list_path: Path | None, as_json: bool
) -> None:
    """Open an envelope, and check that its fields are those that the declarant committed to in the statement.

    Exit status: 0 the fields match, 1 the envelope is for another statement or key, or its fields differ from those
    signed.
    """
    from comity._api.client.files.envelopes import open_signed_envelope
    from comity._api.documents.attachments.kinds import ENVELOPE, GOODS
    from comity._contracts.declaration.commitments import encode_openings

    (key,) = private_envelope_keys([key_path])
    try:
        statement = parse_statement(read_small_file(statement_path))
    except LedgerError as error:
        raise UsageError(f"{statement_path}: {error}") from error
    data = read_small_file(file, ENVELOPE.max_bytes)
    goods_list = None if list_path is None else read_small_file(list_path, GOODS.max_bytes)
    with naming(file):
        openings, revealed = open_signed_envelope(statement, data, goods_list, key)
    if openings_path is not None:
        write_new(openings_path, encode_openings(openings), PRIVATE_FILE_MODE)
    if as_json:
        shown = {"subject": statement.sub, "fields": _fields_as_json(openings), "content": plain_json_view(revealed)}
        click.echo(json.dumps(shown, indent=2, ensure_ascii=False))
        return
    click.echo(f"{statement.kind} about {statement.sub}: every field matches its commitment")
    _print_fields(openings)


@envelope.command("show")
@click.argument("ucr")
@gateway_option()
@signer_options
@click.option("--envelope-key", "key_paths", multiple=True, type=FILE, help=_OPEN_HERE)
def envelope_show(
    ucr: str, gateway: str, participant_id: str | None, key: KeyLocation | None, key_paths: tuple[Path, ...]
) -> None:
    """Print the current content of a declaration as JSON, with all goods items and its sealed fields opened.

    The gateway opens them for its own officers and for the declarant, and logs each access. Exit status: 0 success, 1
    refused or the envelope cannot be opened, 3 the envelope has not been copied to this gateway yet.
    """
    from comity._api.client.files.envelopes import open_content

    keys = private_envelope_keys(key_paths)
    with open_client(gateway, participant_id, key) as client:
        shown = open_content(client, ucr, keys)
    click.echo(json.dumps(shown, indent=2, ensure_ascii=False))


def _fields_as_json(openings: tuple[Opening, ...]) -> dict[str, Any]:
    return {opening.name: plain_json_view(opening.value) for opening in openings}


def printable(value: Any) -> str:
    """Format an untrusted value as JSON that is safe to print on a terminal.

    It also escapes the control characters and text-direction marks that JSON leaves unchanged.
    """
    return printable_line(json.dumps(value, ensure_ascii=False))


def _print_fields(openings: tuple[Opening, ...]) -> None:
    from comity._nodes.cli.proofs.answers import echo_fields

    echo_fields({opening.name: opening.value for opening in openings})


# ---- disclosure to third parties


@click.group(cls=OrderedGroup)
def disclosure() -> None:
    """Disclose selected private fields to a third party, who can verify them offline."""


@disclosure.command("new")
@click.option("--statement", "statement_path", required=True, type=FILE, help="The statement that hides the fields.")
@click.option("--proof", "proof_path", required=True, type=FILE, help="Its proof, from `comity proof`.")
@click.option("--openings", "openings_path", required=True, type=FILE, help="The openings of the fields.")
@click.option("--goods-list", "list_path", type=FILE, help="The goods list, if the statement refers to one.")
@click.option(
    "--field", "names", required=True, multiple=True, metavar="FIELD", help="A field to disclose; repeat for each."
)
@click.option("--out", required=True, type=FILE, help="File to write the disclosure to.")
def disclosure_new(
    statement_path: Path,
    proof_path: Path,
    openings_path: Path,
    list_path: Path | None,
    names: tuple[str, ...],
    out: Path,
) -> None:
    """Create a file that discloses the named fields of a declaration, and no others."""
    from comity._contracts.declaration.commitments import parse_openings
    from comity._contracts.proofs.disclosure import disclose

    try:
        openings = parse_openings(read_small_file(openings_path))
        goods_list = None if list_path is None else read_small_file(list_path)
        made = disclose(read_small_file(statement_path), read_small_file(proof_path), openings, names, goods_list)
    except Misuse as error:
        raise UsageError(f"{openings_path}: {error}") from error
    except LedgerError as error:
        raise RefusedError(str(error)) from error
    write_new(out, made.encode(), PRIVATE_FILE_MODE)
    click.echo(
        f"{out}: shows {', '.join(names)}; verify with: {command('disclosure', 'verify', out, '--policy', 'POLICY')}"
    )


@disclosure.command("verify")
@click.argument("file", type=FILE)
@click.option(
    "--policy", "--trust", "policy_path", required=True, type=FILE, help="Policy file: the keys that you trust."
)
@click.option("--json", "as_json", is_flag=True, help="Print the checks and the fields as JSON.")
def disclosure_verify(file: Path, policy_path: Path, as_json: bool) -> None:
    """Verify disclosed fields offline: the statement's proof, and that each field is the one that was signed.

    Exit status: 0 every check passes, 1 a check fails, 2 usage error, 3 a file cannot be read or claims a later format.
    """
    from comity._contracts.proofs.disclosure import NOT_CHECKED, check_disclosure
    from comity._contracts.proofs.later_formats import known_part, not_verified
    from comity._contracts.proofs.verifier_types import Verification

    policy, data = read_policy(policy_path), read_small_file(file)
    readable = known_part(data)
    report = check_disclosure(policy, readable or data)
    verdict, status = ("holds", EXIT_OK) if report.holds else ("DOES NOT HOLD", EXIT_FAILED)
    if readable and report.holds:
        verdict, status = "Not verified: it claims a later format", EXIT_UNAVAILABLE
        report.checks = not_verified(Verification("disclosure", report.checks)).checks
    statement = report.proof.statement if report.proof else None
    if as_json:
        shown = {
            "file": str(file),
            "holds": report.holds,
            "subject": statement.sub if statement and report.holds else None,
            "fields": _fields_as_json(report.fields) if report.holds else {},
            "checks": [check._as_dict() for check in report.checks],
            "not_checked": NOT_CHECKED,
        }
        click.echo(json.dumps(shown, indent=2, ensure_ascii=False))
    else:
        click.echo(f"{file}: {verdict}")
        for check in report.checks:
            click.echo(printable_line(f"  {check.number} {check.name:<10} {check.verdict.value:<11} {check.detail}"))
        if report.holds:
            _print_fields(report.fields)
        click.echo("not checked:")
        for line in NOT_CHECKED:
            click.echo(f"  {line}")
    raise SystemExit(status)
