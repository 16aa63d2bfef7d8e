"""The commands `comity keys`, and the key options of all commands: a key is a file or the URI of a key in hardware.

No file is overwritten, and only its owner can read a new private key file. A PIN is never accepted on the command line,
where every user of the machine could read it.
"""

import json
import time
from collections.abc import Callable, Mapping
from dataclasses import replace
from pathlib import Path
from statistics import median
from types import MappingProxyType
from typing import Any

import click

from comity._api.documents.key_files import read_public_key
from comity._api.runtime.input_files import read_small_file
from comity._api.runtime.output_files import write_all_or_none, write_new
from comity._api.runtime.payload_files import is_cbor
from comity._api.runtime.private_keys import private_key
from comity._ledger.algorithms import EDDSA, ES256, PrivateKey, PublicKey, name_of
from comity._ledger.atomic_files import PRIVATE_FILE_MODE, PUBLIC_FILE_MODE
from comity._ledger.errors import LedgerError
from comity._ledger.keys.loader import KeyLocation, parse_key_location
from comity._ledger.keys.token import describe_token, make_token_key
from comity._ledger.keys.token_uri import SCHEME, TokenUri
from comity._ledger.paths import exists
from comity._ledger.tlog.checkpoint import log_verifier
from comity._ledger.tlog.note import format_vkey, parse_vkey
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.offline import stop
from comity._nodes.exit_status import EXIT_USAGE

_ALGORITHMS = {"eddsa": EDDSA, "es256": ES256}
_TRIALS = 5
# The genesis record and membership changes accept Ed25519 keys only.
_KEY_USES = {
    EDDSA: "log, cosigner, registrar, officer, carrier, device",
    ES256: "officer, carrier, device; log, cosigner and registrar need EdDSA",
}


class _KeyLocationType(click.ParamType[KeyLocation]):
    """The parameter type of `--key` and similar options: a file path or a PKCS #11 URI."""

    name = "key"

    def get_metavar(self, param: click.Parameter, ctx: click.Context) -> str:
        return "FILE|URI"

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> KeyLocation:
        if isinstance(value, TokenUri):
            return value
        if not str(value).startswith(SCHEME):
            path: Path = click.Path(path_type=Path, dir_okay=False).convert(value, param, ctx)
            return path
        try:
            place = parse_key_location(str(value))
        except LedgerError as error:
            self.fail(str(error), param, ctx)
        if isinstance(place, TokenUri) and place.pin_value:
            self.fail(
                "pin-value: everybody on this machine can read a command line. Use pin-source=file:/…, or the variable "
                "COMITY_PKCS11_PIN; and change the PIN",
                param,
                ctx,
            )
        return place


KEY = _KeyLocationType()


def token_option[F: Callable[..., Any]](command: F) -> F:
    """Add `--token`. The command's parameter `new_key` gets a function that creates a named key in the token."""

    def maker(
        _ctx: click.Context, _param: click.Parameter, place: KeyLocation | None
    ) -> Callable[[str], PrivateKey] | None:
        if place is None:
            return None
        if isinstance(place, Path) or place.names_a_key:
            raise click.BadParameter("expected the URI of a token, not of a key in it, such as pkcs11:token=TOKEN")

        def make(name: str) -> PrivateKey:
            # The URI is saved for a service that lacks this environment, so it must name the library itself.
            library = str(Path(place.module()).absolute())
            return make_token_key(replace(place, object=name, module_path=library), EDDSA)

        return make

    return click.option(
        "--token",
        "new_key",
        type=KEY,
        callback=maker,
        metavar="URI",
        help="Create the signing keys in this hardware token, such as pkcs11:token=TOKEN. The key files then "
        "contain their URIs.",
    )(command)


@click.group(cls=OrderedGroup)
def keys() -> None:
    """Create, show and test keys, in files or in hardware."""


@keys.command("new")
@click.argument("place", metavar="FILE|URI", type=KEY)
@click.option(
    "--alg",
    type=click.Choice(list(_ALGORITHMS)),
    default="eddsa",
    show_default=True,
    help="The signature algorithm: Ed25519, or ECDSA on P-256.",
)
@click.option("--json", "as_json", is_flag=True, help="Print the public key as JSON.")
def keys_new(place: KeyLocation, alg: str, as_json: bool) -> None:
    """Create a key: FILE (PKCS #8 PEM, private, readable only by you) and FILE.pub (COSE_Key, to be enrolled).

    With a PKCS #11 URI, such as 'pkcs11:token=TOKEN;object=NAME', the key is created in that token and never leaves it,
    and NAME.pub is written to the current folder.
    """
    if isinstance(place, Path):
        public_path = place.with_name(f"{place.name}.pub")
    else:
        public_path = Path(f"{place.object.replace('/', '-') or 'key'}.pub")
    if exists(public_path):
        stop(f"{public_path}: already exists; nothing is overwritten", EXIT_USAGE)
    if isinstance(place, Path):
        key = PrivateKey.generate(_ALGORITHMS[alg])
        write_all_or_none(
            (place, key.to_pem(), PRIVATE_FILE_MODE), (public_path, key.public.cose_key, PUBLIC_FILE_MODE)
        )
    else:
        try:
            key = make_token_key(place, _ALGORITHMS[alg])
        except LedgerError as error:
            stop(str(error), EXIT_USAGE)
        write_new(public_path, key.public.cose_key)
    _show_key(key.public, as_json)


@keys.command("show")
@click.argument("place", metavar="FILE|URI", type=KEY)
@click.option(
    "--out", type=click.Path(path_type=Path, dir_okay=False), help="Also write the public key to this .pub file."
)
@click.option(
    "--log", "origin", metavar="ORIGIN", help="Also print the policy line that makes it the log key of this log."
)
@click.option("--json", "as_json", is_flag=True, help="Print the public key as JSON.")
def keys_show(place: KeyLocation, out: Path | None, origin: str | None, as_json: bool) -> None:
    """Show the public part of a private key, in a file or in a token, or of a .pub file."""
    if isinstance(place, Path) and is_cbor(read_small_file(place)):
        public = read_public_key(place)
    else:
        public = private_key(place).public
    if out is not None:
        write_new(out, public.cose_key)
    _show_key(public, as_json, {} if origin is None else {"policy_line": _log_line(public, origin)})


@keys.command("check")
@click.argument("place", metavar="FILE|URI", type=KEY)
@click.option("--json", "as_json", is_flag=True, help="Print the results as JSON.")
def keys_check(place: KeyLocation, as_json: bool) -> None:
    """Test a key: show what it can be used for, and how long a signature takes.

    For a hardware token, it also shows the model and the supported algorithms. A URI without ;object= and ;id= shows
    only those, and needs no PIN. Exit status: 0 the key works, 2 there is no such key or the PIN is wrong, 3 the token
    is missing.
    """
    found: dict[str, Any] = {}
    if isinstance(place, TokenUri):
        try:
            token = describe_token(place)
        except LedgerError as error:
            stop(str(error), EXIT_USAGE)
        found["token"] = token.label
        found["model"] = f"{token.manufacturer}, {token.model}"
        found["serial"] = token.serial
        found["token_signs"] = [name_of(alg) for alg in token.signs]
        found["token_makes"] = [name_of(alg) for alg in token.makes]
    if isinstance(place, Path) or place.names_a_key:
        key = private_key(place)
        found["alg"] = name_of(key.public.alg)
        found["kid"] = key.public.kid.hex()
        found["good_for"] = _KEY_USES[key.public.alg]
        found["signature_ms"] = _measure_signing_ms(key)
    if as_json:
        click.echo(json.dumps(found, indent=2))
        return
    for name, value in found.items():
        click.echo(f"{name}: {', '.join(value) or 'no supported algorithm' if isinstance(value, list) else value}")


def _measure_signing_ms(key: PrivateKey) -> float:
    """Sign and verify a few messages, and return the median signing time in milliseconds."""
    took_s = []
    for number in range(_TRIALS):
        message = b"comity keys check %d" % number
        begun_s = time.perf_counter()
        signature = key.sign(message)
        took_s.append(time.perf_counter() - begun_s)
        key.public.verify(message, signature)
    return round(median(took_s) * 1000, 3)


def _log_line(key: PublicKey, origin: str) -> str:
    if key.alg != EDDSA:
        stop(f"--log: a log key has to be EdDSA, and this one is {name_of(key.alg)}", EXIT_USAGE)
    vkey = format_vkey(log_verifier(origin, key.material))
    try:
        parse_vkey(vkey)
        return f"log {vkey}"
    except LedgerError as error:
        stop(f"--log: {error}", EXIT_USAGE)


def _show_key(key: PublicKey, as_json: bool, more: Mapping[str, str] = MappingProxyType({})) -> None:
    shown = {"alg": key.alg, "kid": key.kid.hex(), "cose_key": key.cose_key.hex(), **more}
    click.echo(
        json.dumps(shown, indent=2) if as_json else "\n".join(f"{name}: {value}" for name, value in shown.items())
    )
