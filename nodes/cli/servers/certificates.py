"""The commands `comity certificate`: create a CA for an authority, or a TLS certificate for one of its nodes.

Use them when a certificate expires or a key is lost. A CA is valid once both authorities have approved it (`comity
governance propose --ca`); node certificates need no approval. Nothing is overwritten: the operator installs the new
files.
"""

import datetime
import json
from pathlib import Path
from typing import NoReturn

import click

from comity._api.runtime.output_files import write_all_or_none
from comity._ledger.atomic_files import PUBLIC_FILE_MODE
from comity._ledger.paths import exists
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.exit_status import EXIT_USAGE

_FOLDER = click.Path(path_type=Path, file_okay=False)
_JSON = click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")
_PRIVATE = 0o600


def _usage_error(message: str) -> NoReturn:
    click.echo(f"error: {message}", err=True)
    raise SystemExit(EXIT_USAGE)


def _folder(directory: Path, *names: str) -> None:
    """Create the folder. Exit if any of the named files exists, so that old and new files are never mixed."""
    for name in names:
        if exists(directory / name):
            _usage_error(f"{directory / name}: already exists; nothing is overwritten")
    directory.mkdir(parents=True, exist_ok=True)


@click.group(cls=OrderedGroup)
def certificate() -> None:
    """Create a CA for an authority, or a TLS certificate for one of its nodes."""


@certificate.command("ca")
@click.argument("directory", type=_FOLDER)
@click.option("--authority", required=True, metavar="NAME", help="The authority that the CA is for.")
@click.option("--country", required=True, metavar="CODE", help="Its ISO 3166 country, two capital letters.")
@_JSON
def certificate_ca(directory: Path, authority: str, country: str, as_json: bool) -> None:
    """Create a CA in DIRECTORY: ca.pem and ca.key. It is valid once both authorities have approved it.

    Prints the SHA-256 of the certificate, which the operators of both sides read to each other.
    """
    from comity._nodes.validator.transport import certificates

    if len(country) != 2 or not country.isascii() or not country.isupper():
        _usage_error(f"--country: expected two capital letters, got {country!r}")
    try:
        ca = certificates.create_authority(authority, country, datetime.datetime.now(datetime.UTC))
    except ValueError as error:
        _usage_error(f"--authority: {error}")
    _folder(directory, "ca.pem", "ca.key")
    write_all_or_none(
        (directory / "ca.key", ca.key_pem, _PRIVATE), (directory / "ca.pem", ca.certificate_pem, PUBLIC_FILE_MODE)
    )
    digest = certificates.certificate_sha256(ca.certificate_pem).hex()
    if as_json:
        click.echo(json.dumps({"certificate": str(directory / "ca.pem"), "sha256": digest}, indent=2))
        return
    click.echo(f"{directory / 'ca.pem'}: sha-256 {digest}")
    click.echo(
        f"propose it with: comity governance propose … --ca {authority}={directory / 'ca.pem'} --overlap SECONDS"
    )


@certificate.command("node")
@click.argument("directory", type=_FOLDER)
@click.option("--name", required=True, help="The node's name, as the other nodes know it.")
@click.option(
    "--ca", "ca_directory", required=True, type=_FOLDER, help="Folder with the authority's ca.pem and ca.key."
)
@click.option(
    "--address",
    "addresses",
    multiple=True,
    metavar="HOST",
    help="Another name or address of a gateway; repeat for each.",
)
@_JSON
def certificate_node(directory: Path, name: str, ca_directory: Path, addresses: tuple[str, ...], as_json: bool) -> None:
    """Issue a TLS certificate for the node NAME in DIRECTORY: certificate.pem and certificate.key.

    Replace both files in the node's folder. The node uses them within seconds, unless they are from a new CA.
    """
    from comity._api.runtime.input_files import read_small_file
    from comity._nodes.config import ConfigError
    from comity._nodes.setup.provisioning.additional_gateway import check_host
    from comity._nodes.setup.provisioning.rehearsal_network import check_node_name
    from comity._nodes.validator.transport import certificates

    try:
        check_node_name(name)
        for address in addresses:
            check_host(address)
        ca = certificates.load_authority(
            read_small_file(ca_directory / "ca.pem"), read_small_file(ca_directory / "ca.key")
        )
    except (ConfigError, ValueError) as error:
        _usage_error(str(error))
    _folder(directory, "certificate.pem", "certificate.key")
    now = datetime.datetime.now(datetime.UTC)
    made, key = certificates.issue(ca, name, now, extra_names=addresses)
    write_all_or_none(
        (directory / "certificate.key", key, _PRIVATE), (directory / "certificate.pem", made, PUBLIC_FILE_MODE)
    )
    ends = (now + certificates.NODE_LIFETIME).date().isoformat()
    if (ca_ends := ca.certificate.not_valid_after_utc.date().isoformat()) < ends:
        click.echo(f"warning: it is useless after {ca_ends}, when its CA expires: replace the CA before then", err=True)
    if as_json:
        click.echo(
            json.dumps({"certificate": str(directory / "certificate.pem"), "name": name, "ends": ends}, indent=2)
        )
        return
    click.echo(f"{directory / 'certificate.pem'}: for {name}, expires {ends}")
