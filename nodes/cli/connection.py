"""Shared code of the online commands: connecting to a gateway, signing statements, and reporting the result."""

import difflib
import json
import os
import secrets
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from comity._api.client.error_kinds import is_proxy_error, unknown_ca_hint
from comity._api.runtime.payload_files import field_location
from comity._api.runtime.private_keys import private_key
from comity._ledger import cbor
from comity._ledger.algorithms import PrivateKey
from comity._ledger.errors import LedgerError
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.statement import CTI_BYTES, Statement, sign_statement
from comity._nodes.cli.dry_run import is_dry_run
from comity._nodes.cli.keys import KEY
from comity._nodes.cli.ledger import (
    announce_signer,
    command_parameter,
    held_ledger,
    ledger_at,
    ledger_option,
    signing_ledger,
)
from comity._nodes.cli.offline import stop
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE

if TYPE_CHECKING:
    from comity._api.client.http import Client
    from comity._contracts.kernel.schema import PayloadError

# If the goods take more characters than this, they are the likely reason that a statement is too large.
LARGE_GOODS_CHARS = 4_096


def gateway_option[F: Callable[..., Any]](required: bool = True) -> Callable[[F], F]:
    """Add `--gateway`, and `--ledger` for the ledger that it must serve."""
    gateway = click.option(
        "--gateway", required=required, metavar="URL", help="Address of a gateway, such as http://127.0.0.1:8080."
    )
    return lambda command: gateway(ledger_option(command))


def signing_as[F: Callable[..., Any]](participant: str, key: str = "key", *, required: bool = True) -> Callable[[F], F]:
    """Add `--as` and `--key`, as the arguments with these names."""
    who = click.option("--as", participant, required=required, metavar="ID", help="Your participant id.")
    private = click.option("--key", key, required=required, type=KEY, help="Your private key.")
    return lambda command: who(private(command))


def signer_options[F: Callable[..., Any]](command: F) -> F:
    """Add `--as` and `--key`, which identify the caller to a gateway."""
    return signing_as("participant_id", required=False)(command)


@contextmanager
def connect(url: str, participant_id: str | None = None, key: KeyLocation | None = None) -> Iterator[Client]:
    """Yield a gateway client, authenticated if a participant and key are given. Raises the client's errors."""
    from comity._api.client import http

    if (participant_id is None) != (key is None):
        stop("--as and --key must be given together", EXIT_USAGE)
    if not url.startswith(("http://", "https://")):
        stop(f"--gateway: expected a URL that begins with http:// or https://, got {url!r}", EXIT_USAGE)
    retry = http.Retry(attempts=3, total_pause_s=10.0)
    private = None if key is None else private_key(key)
    signer = None
    if private is not None or held_ledger() is not None:
        with http.Client(url, retry=retry) as plain:
            status = plain.status()
        ledger = ledger_at(url, status)
        if private is not None and participant_id is not None:
            signer = http.TokenSigner(
                private,
                participant=participant_id,
                origin=status["origin"],
                authority=status["authority"],
                genesis_sha256=ledger,
            )
    with http.Client(url, signer=signer, retry=retry) as client:
        yield client


@contextmanager
def open_client(url: str, participant_id: str | None = None, key: KeyLocation | None = None) -> Iterator[Client]:
    """Yield a gateway client like `connect`, but turn its errors into a message and an exit status."""
    from comity._api.client import http
    from comity._api.client.errors import WebPage

    try:
        with connect(url, participant_id, key) as client:
            yield client
    except (http.Unreachable, http.Unavailable, http.Overloaded, WebPage) as error:
        stop(f"{url}: {error}{unknown_ca_hint(error)}", EXIT_UNAVAILABLE)
    except http.NotCopied as error:
        stop(f"{url}: {error}; try again later", EXIT_UNAVAILABLE)
    except http.NotFinal as error:
        stop(f"{error}; try again, or wait with --wait", EXIT_UNAVAILABLE)
    except http.ProblemError as error:
        foreign = is_proxy_error(error)
        do = rejection_advice(error).get("do")
        text = error.detail if foreign else f"{error}{'. ' + do if do else ''}"
        stop(f"{url}: {text}", EXIT_UNAVAILABLE if foreign else EXIT_FAILED)
    except http.ClientError as error:
        stop(f"{url}: {error}", EXIT_FAILED)


def command_ledger(client: Client | None = None) -> bytes | None:
    """Return the ledger that the running command signs for: the user's, else that of `client` or of `--gateway`.

    Every command calls this just before it signs, so this is also where the user is told who signs.
    """
    ledger = signing_ledger(_gateway_status if client is None else client.status)
    if not is_dry_run():
        announce_signer(ledger)
    return ledger


def _gateway_status() -> dict[str, Any] | None:
    url = command_parameter("gateway")
    if not isinstance(url, str):
        return None
    from comity._api.client.http import ClientError

    with open_client(url) as client:
        try:
            return client.status()
        except ClientError:
            if command_parameter("out") is None:
                raise
            return None  # the statement is also saved for later, so the command works while the gateway is offline


def require_contract_versions(client: Client, kind: str) -> None:
    """End the command if the ledger is too old for this kind of statement. Call it before any upload."""
    from comity._api.protocol.required_versions import needs_required_versions, refusal_text, versions_in_force

    if needs_required_versions(kind) and (refusal := refusal_text(versions_in_force(client.governance()))):
        stop(refusal, EXIT_FAILED)


def signed_statement(
    key: PrivateKey,
    kind: str,
    iss: str,
    sub: str,
    payload: dict[str | int, cbor.Value],
    source: Path | None = None,
    client: Client | None = None,
) -> Statement:
    """Check a payload and sign it, bound to the ledger of the running command (`command_ledger`).

    `source` is the payload's file, which an error message then names. With `client`, a ledger that is too old for
    the statement ends the command.
    """
    from comity._contracts.equipment.subjects import ledger_subject
    from comity._contracts.kernel.schema import PayloadError
    from comity._contracts.payloads import validate_signable

    if client is not None:
        require_contract_versions(client, kind)
    try:
        validate_signable(kind, ledger_subject(kind, sub), {str(name): value for name, value in payload.items()})
        return sign_for(command_ledger(client), key, iss, kind, sub, payload)
    except PayloadError as error:
        where = field_location(source, error.path) if error.path != "sub" else ""
        stop(f"{where}{error} ({error.outcome.fact}); {_advice_on_payload(error, kind, payload)}", EXIT_USAGE)
    except LedgerError as error:
        stop(str(error), EXIT_USAGE)


def sign_for(ledger: bytes | None, key: PrivateKey, iss: str, kind: str, sub: str, payload: Any) -> Statement:
    """Sign for the ledger that `command_ledger` has returned. Every command signs here. Raises LedgerError."""
    from comity._contracts.equipment.subjects import ledger_subject

    return sign_statement(
        PrivateKey.generate() if is_dry_run() else key,  # a dry run must not create a valid signature
        kind=kind,
        iss=iss,
        sub=ledger_subject(kind, sub),
        iat_s=_signing_time_s(),
        cti=secrets.token_bytes(CTI_BYTES),
        payload=payload,
        genesis_sha256=ledger,
    )


def _signing_time_s() -> int:
    """A ledger whose time has leapt ahead takes the registrars' remedy only with its own date."""
    text = os.environ.get("COMITY_SIGN_AT") or str(int(time.time()))
    if not text.isdecimal():
        stop(f"COMITY_SIGN_AT: expected a Unix time in seconds, got {text!r}", EXIT_USAGE)
    return int(text)


def _advice_on_payload(error: PayloadError, kind: str, payload: Mapping[Any, Any]) -> str:
    from comity._contracts.kernel.outcome import Outcome
    from comity._contracts.payloads import SCHEMAS

    if error.outcome is Outcome.KIND_UNKNOWN:
        if meant := difflib.get_close_matches(kind, SCHEMAS, 1):
            return f"did you mean {meant[0]}?"
        return "each contract's page lists its kinds, such as docs/reference/contract-escort.md#payloads"
    content = payload.get("content")
    if (
        error.path in ("", "content.goods")
        and isinstance(content, dict)
        and len(str(content.get("goods"))) > LARGE_GOODS_CHARS
    ):
        return "`comity goods split` moves its goods to a separate list"
    contract = kind.partition(".")[0]
    return f"docs/reference/contract-{contract}.md describes the payload of {kind}"


def rejection_advice(problem: Any) -> dict[str, Any]:
    """Return the outcome code and advice for a rejection, or {} if this release does not know the outcome."""
    from comity._contracts.kernel.outcome import Outcome
    from comity._contracts.reference.advice import advice_of

    try:
        outcome = Outcome(problem.document["outcome_code"])
    except KeyError, ValueError:
        return {}
    return {"outcome_code": int(outcome), "do": advice_of(outcome).do}


def show_receipt(receipt: Any, as_json: bool) -> None:
    """Print the receipt of a submitted statement."""
    shown = {
        "id": receipt.id,
        "state": receipt.state,
        "index": receipt.index,
        "height": receipt.height,
        "block_time_ms": receipt.block_time_ms,
        "duplicate": receipt.duplicate,
    }
    click.echo(json.dumps(shown, indent=2) if as_json else f"{receipt.state}: entry {receipt.index}, id {receipt.id}")
