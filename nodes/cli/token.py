"""The command `comity token`: prints a read token, for curl and other programs that cannot sign."""

import json
import time

import click

from comity._api.protocol.tokens import JOSE_NAMES, TOKEN_LIFETIME_MAX_S, sign_token
from comity._api.runtime.private_keys import private_key
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.statement import is_participant_id
from comity._nodes.cli.connection import gateway_option, open_client, signing_as
from comity._nodes.cli.ledger import ledger_at
from comity._nodes.cli.offline import stop
from comity._nodes.cli.units import Duration
from comity._nodes.exit_status import EXIT_USAGE


@click.command()
@gateway_option()
@signing_as("participant_id")
@click.option(
    "--lifetime",
    "lifetime_s",
    type=Duration(click.IntRange(1, TOKEN_LIFETIME_MAX_S)),
    default=TOKEN_LIFETIME_MAX_S,
    show_default=True,
    help="Seconds until the token expires.",
)
@click.option("--json", "as_json", is_flag=True, help="Print the token and its expiry time as JSON.")
def token(gateway: str, participant_id: str, key: KeyLocation, lifetime_s: int, as_json: bool) -> None:
    """Print a read token, to send as `Authorization: Bearer TOKEN`.

    It is valid at the gateways of this gateway's authority, on this ledger. Until it expires, whoever has it reads what
    you may read: keep it out of logs.
    """
    if not is_participant_id(participant_id):
        stop(f"--as: expected a participant id such as kz/carrier/steppe, got {participant_id[:80]!r}", EXIT_USAGE)
    private = private_key(key)
    if private.public.alg not in JOSE_NAMES:
        stop("--key: expected an Ed25519 or P-256 key: gateways take no other tokens", EXIT_USAGE)
    with open_client(gateway) as client:
        status = client.status()
    now_s = int(time.time())
    text = sign_token(
        private,
        issuer=participant_id,
        origin=status["origin"],
        now_s=now_s,
        lifetime_s=lifetime_s,
        authority=status["authority"],
        genesis_sha256=ledger_at(gateway, status),
    )
    click.echo(json.dumps({"token": text, "expires_s": now_s + lifetime_s}) if as_json else text)
