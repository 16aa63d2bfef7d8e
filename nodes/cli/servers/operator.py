"""The commands `comity validator` and `comity gateway`: run a node, or create the folder of a new one."""

import json
import warnings
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, NoReturn

import click

from comity._api.protocol.conditions import CONDITION_TYPES
from comity._api.runtime.shell_commands import command
from comity._api.runtime.store_record import StoreRecord, check_store
from comity._ledger.algorithms import PrivateKey
from comity._ledger.paths import is_dir, is_file
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.keys import token_option
from comity._nodes.cli.servers.move_in import gateway_move_in
from comity._nodes.cli.umask import restrict_umask
from comity._nodes.exit_status import EXIT_UNAVAILABLE, EXIT_USAGE

if TYPE_CHECKING:
    from comity._ledger.tlog.cosignature import SubtreeCosigner


def _usage_error(message: str) -> NoReturn:
    click.echo(f"error: {message}", err=True)
    raise SystemExit(EXIT_USAGE)


@click.group(cls=OrderedGroup)
def validator() -> None:
    """Run a validator, or set up a new one."""


@validator.command("init")
@click.argument("directory", type=click.Path(path_type=Path, file_okay=False))
@click.option("--name", required=True, help="Name of the new validator. It must never have been used before.")
@click.option(
    "--like",
    required=True,
    type=click.Path(path_type=Path, dir_okay=False),
    help="validator.toml of an existing validator. Every setting is copied, except its name, addresses and keys.",
)
@click.option("--like-address", metavar="HOST:PORT", help="Address of that validator, if it listens at 0.0.0.0.")
@click.option(
    "--ca",
    "ca_directory",
    required=True,
    type=click.Path(path_type=Path, file_okay=False),
    help="Folder with the authority's ca.pem, ca.key and log.key. For a neutral party: the folder with its CA, or "
    "in which to create one.",
)
@click.option(
    "--changes",
    type=click.Path(path_type=Path, dir_okay=False),
    help="An updated trust file, or what `comity membership show --save` wrote.",
)
@click.option("--party", help="Create a neutral voter for this party. The party gets a new CA if --ca has none.")
@click.option(
    "--observer", is_flag=True, help="Omit the authority's log key. The validator can then never become a voter."
)
@click.option("--host", default="127.0.0.1", show_default=True, help="Address at which other nodes reach it.")
@click.option("--listen-host", help="Address to listen on, if it differs from --host.")
@click.option("--base-port", type=click.IntRange(1024, 65000), help="First of three ports. Free ports if not given.")
@token_option
@click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")
def validator_init(
    directory: Path,
    name: str,
    like: Path,
    like_address: str | None,
    ca_directory: Path,
    changes: Path | None,
    party: str | None,
    observer: bool,
    host: str,
    listen_host: str | None,
    base_port: int | None,
    new_key: Callable[[str], PrivateKey] | None,
    as_json: bool,
) -> None:
    """Create DIRECTORY for a new validator that will join a running network.

    Give its file `member` to `comity membership propose --add`. You can start the validator before that change.
    """
    from comity._api.runtime.input_files import read_small_file
    from comity._ledger.errors import LedgerError
    from comity._ledger.tlog.trust import signed_changes_of
    from comity._nodes.config import ConfigError, load_validator_config, parse_address
    from comity._nodes.setup.provisioning.new_validator import ValidatorAddresses, known_notes, make_new_validator
    from comity._nodes.setup.provisioning.rehearsal_network import free_ports, generate_software_key

    try:
        other = load_validator_config(like)
        listen = listen_host or host
        ports = free_ports(base_port, listen)
        made = make_new_validator(
            directory,
            name=name,
            like=other,
            authority_directory=ca_directory,
            addresses=ValidatorAddresses(host, next(ports), next(ports), next(ports), listen),
            notes=known_notes(other) if changes is None else signed_changes_of(read_small_file(changes)),
            party=party,
            observer=observer,
            like_address=parse_address(like_address, ConfigError) if like_address else None,
            new_key=new_key or generate_software_key,
        )
    except (ConfigError, LedgerError) as error:
        _usage_error(str(error))
    keys = {"ml_dsa": other.ml_dsa_key, "sm2": other.sm2_key, "gost": other.gost_key, "log_next": other.log_key_next}
    for setting, key in keys.items():
        if key is not None and made.party == other.authority:
            click.echo(f"note: {other.name} has keys.{setting}, and keys are not copied: set it for {name}", err=True)
    if as_json:
        document = {
            "name": made.name,
            "party": made.party,
            "config": str(made.config),
            "member": made.step.line().strip(),
        }
        document |= {"gateways": str(made.service_address), "http": str(made.http_address)}
        click.echo(json.dumps(document, indent=2))
        return
    click.echo(made.step.line(), nl=False)
    click.echo(f"  {command('membership', 'propose', '--add', directory / 'member')}    # then both registrars sign")
    click.echo(f"  {command('validator', 'run', '--config', made.config)}")


@validator.command("further-key")
@click.argument("config", type=click.Path(path_type=Path, dir_okay=False))
@click.option("--alg", required=True, type=click.Choice(["ml-dsa", "sm2", "gost"]), help="The algorithm of the key.")
@click.option(
    "--lines",
    type=click.Path(path_type=Path, dir_okay=False),
    help="Also append the witness line to this file, for `comity governance propose --further-cosigners`.",
)
@click.option(
    "--pkcs12",
    type=click.Path(path_type=Path, dir_okay=False),
    help="Import the key from this .p12 file of Kazakhstan's national CA, instead of creating one. Asks for its "
    "password.",
)
@click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")
def validator_further_key(config: Path, alg: str, lines: Path | None, pkcs12: Path | None, as_json: bool) -> None:
    """Create a key for extra cosignatures, next to the validator.toml CONFIG: ML-DSA-44, SM2 or GOST R 34.10-2012.

    Prints the key's witness line for a policy, and the settings to add to CONFIG. Entries become final without a
    signature of this key.
    """
    from comity._ledger.tlog.cosignature import GostCosigner, MlDsaCosigner, Sm2Cosigner
    from comity._ledger.tlog.note import format_vkey
    from comity._nodes.config import ConfigError, load_validator_config
    from comity._nodes.setup.provisioning.node_folders import write_new

    kinds: dict[str, type[SubtreeCosigner]] = {"ml-dsa": MlDsaCosigner, "sm2": Sm2Cosigner, "gost": GostCosigner}
    try:
        name = load_validator_config(config).name
    except ConfigError as error:
        _usage_error(str(error))
    if lines is not None and not is_dir(lines.parent):
        _usage_error(f"{lines.parent}: there is no such folder")
    key, path = _further_key(kinds[alg], pkcs12), config.resolve().parent / f"{alg}.key"
    try:
        write_new(path, key.to_pem(), durable=True)
    except FileExistsError:
        _usage_error(
            f"{path} exists already. If nobody has its public key yet, you may move it away and run the command again"
        )
    vkey = format_vkey(key.verifier(name))
    if lines is not None:
        line = f"witness {name}-{alg} {vkey}"
        try:
            _append(lines, line)
        except OSError as error:  # the key now exists, so the command cannot simply be repeated
            click.echo(f"error: {lines}: {error.strerror or error}; add this line to it: {line}", err=True)
            raise SystemExit(EXIT_UNAVAILABLE) from error
    if as_json:
        click.echo(json.dumps({"key": str(path), "name": name, "vkey": vkey}, indent=2))
        return
    click.echo(f"witness {name}-{alg} {vkey}")
    click.echo(
        f"created {path}\n"
        f'in {config}: under [keys] {alg.replace("-", "_")} = "{alg}.key"; and a table [further].\n'
        'It may be empty if the ledger names the extra cosigners. Otherwise set policy = "further.policy" in it:\n'
        "the network's policy with the witness lines of all extra cosigners and a quorum that names them",
        err=True,
    )


def _further_key(kind: type[SubtreeCosigner], pkcs12: Path | None) -> SubtreeCosigner:
    """Generate a key or read it from a PKCS #12 file, and print any warning as one line."""
    from comity._api.runtime.input_files import read_small_file
    from comity._ledger.errors import LedgerError
    from comity._ledger.keys.pkcs12 import MAX_PKCS12_BYTES, private_key_pem

    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always", RuntimeWarning)
        try:
            if pkcs12 is None:
                key = kind.generate()
            else:
                data = read_small_file(pkcs12, MAX_PKCS12_BYTES)
                key = kind.from_pem(private_key_pem(data, click.prompt("Password", hide_input=True, err=True)))
        except LedgerError as error:
            _usage_error(f"{pkcs12}: {error}" if pkcs12 else str(error))
    for each in caught:
        click.echo(f"warning: {each.message}", err=True)
    return key


def _append(path: Path, line: str) -> None:
    """Append a line to a file, even if its last line has no line ending. Raises OSError."""
    present = path.read_bytes() if is_file(path) else b""  # reading a pipe would block
    start = "" if not present or present.endswith(b"\n") else "\n"
    with path.open("a", encoding="utf-8") as file:
        file.write(f"{start}{line}\n")


@validator.command("run")
@click.option(
    "--config",
    "path",
    required=True,
    type=click.Path(path_type=Path, dir_okay=False),
    help="The validator's configuration file, validator.toml.",
)
def validator_run(path: Path) -> None:
    """Run one validator until you stop it (SIGTERM, SIGINT, SIGHUP). It logs JSON lines to standard error."""
    from comity._api.runtime.logs import silence_grpc
    from comity._ledger.algorithms.eddsa import check_libsodium

    restrict_umask()
    silence_grpc()
    from comity._nodes.config import ConfigError, load_validator_config
    from comity._nodes.validator.run import run_validator

    check_libsodium()
    try:
        config = load_validator_config(path)
    except ConfigError as error:
        _usage_error(str(error))
    raise SystemExit(run_validator(config))


@click.group(cls=OrderedGroup)
def gateway() -> None:
    """Run a gateway, or set up another one."""


gateway.add_command(gateway_move_in)


@gateway.command("init")
@click.argument("directory", type=click.Path(path_type=Path, file_okay=False))
@click.option("--name", required=True, help="Name of the new gateway.")
@click.option(
    "--like",
    required=True,
    type=click.Path(path_type=Path, dir_okay=False),
    help="gateway.toml of another gateway of this authority. Its settings and their files are copied, except its "
    "name, addresses and own keys.",
)
@click.option(
    "--ca",
    "ca_directory",
    required=True,
    type=click.Path(path_type=Path, file_okay=False),
    help="Folder of the authority with ca.pem and ca.key.",
)
@click.option("--host", default="127.0.0.1", show_default=True, help="Address at which people and programs reach it.")
@click.option("--listen-host", help="Address to listen on, if it differs from --host.")
@click.option("--base-port", type=click.IntRange(1024, 65000), help="First of two ports. Free ports if not given.")
@click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")
def gateway_init(
    directory: Path,
    name: str,
    like: Path,
    ca_directory: Path,
    host: str,
    listen_host: str | None,
    base_port: int | None,
    as_json: bool,
) -> None:
    """Create DIRECTORY for another gateway of a running network.

    The other gateway must use shared storage. Beyond loopback the new one serves HTTPS, unless the other's file says
    `plaintext = true`.

    Then add its name to `gateways` in the validator.toml of each validator of the authority, and restart them.
    """
    from comity._nodes.config import Address, ConfigError, load_gateway_config
    from comity._nodes.setup.provisioning.additional_gateway import make_gateway
    from comity._nodes.setup.provisioning.rehearsal_network import free_ports

    try:
        other = load_gateway_config(like)
        listen = listen_host or host
        ports = free_ports(base_port, listen)
        http, grpc = Address(host, next(ports)), Address(host, next(ports))
        made = make_gateway(
            directory, name=name, like=other, ca_directory=ca_directory, http=http, grpc=grpc, listen=listen
        )
    except ConfigError as error:
        _usage_error(str(error))
    if as_json:
        document = {"name": name, "config": str(made), "http": str(http), "grpc": str(grpc)}
        click.echo(json.dumps(document, indent=2))
        return
    validators = ", ".join(each.name for each in other.validators)
    click.echo(
        f"add {json.dumps(name)} to `gateways` in validator.toml of {validators}; restart them one after the other"
    )
    has_tls = load_gateway_config(made).public_tls is not None
    if has_tls:
        click.echo(f"[public_tls] names the new gateway's own certificate for {host}; replace it if you use another CA")
    if other.metrics_port is not None:
        click.echo("listen.metrics was not copied; give the new gateway an address of its own")
    scheme = "https" if has_tls else "http"
    click.echo(f"  {command('gateway', 'run', '--config', made)}    # {scheme}://{http}")


@gateway.command("run")
@click.option(
    "--config",
    "path",
    required=True,
    type=click.Path(path_type=Path, dir_okay=False),
    help="The gateway's configuration file, gateway.toml.",
)
def gateway_run(path: Path) -> None:
    """Run one gateway until you stop it (SIGTERM, SIGINT, SIGHUP). It logs JSON lines to standard error."""
    from comity._api.runtime.logs import capture_python_logs, configure_logs, silence_grpc

    restrict_umask()
    silence_grpc()
    from comity._api.gateway.files.storage.folder import DirectoryLocked
    from comity._api.gateway.reference_tables import TableError
    from comity._api.gateway.server.preflight import check_credentials
    from comity._api.gateway.server.serve import run_gateway
    from comity._api.runtime.credentials import CredentialError
    from comity._nodes.config import ConfigError, load_gateway_config

    try:
        config = load_gateway_config(path)
        check_credentials(config)
    except (ConfigError, CredentialError) as error:
        _usage_error(str(error))
    if config.attachments is not None and config.attachments.shared is None:
        check_store(path, config.attachments.directory, CONDITION_TYPES["store_missing"].remedy)
    configure_logs(config.log_level, gateway=config.name)
    try:
        with capture_python_logs():
            run_gateway(config, _store_record=StoreRecord.beside(path))
    except TableError as error:
        _usage_error(f"{config.name} cannot read its reference tables: {error}")
    except DirectoryLocked as error:
        click.echo(f"error: {error}; stop it, or give this one its own directory under [attachments]", err=True)
        raise SystemExit(EXIT_UNAVAILABLE) from error
    except OSError as error:
        place = f"{error.filename}: " if error.filename else ""
        click.echo(f"error: {config.name} cannot run: {place}{error.strerror or error}", err=True)
        raise SystemExit(EXIT_UNAVAILABLE) from error
