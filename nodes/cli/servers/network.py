"""The commands `comity network`: create a test network in one place, or a real one between two authorities.

`init` creates a test network. With `part` and `terms`, the authorities create small public files and exchange them.
`agree` shows the network that these files describe, and then creates it. `nodes.setup.provisioning.founding` explains
the steps.
"""

import json
import time
from collections.abc import Callable, Mapping
from datetime import UTC, datetime
from hashlib import sha256
from pathlib import Path
from shlex import quote
from typing import TYPE_CHECKING, Any

import click

from comity._api.runtime.shell_commands import command
from comity._ledger.algorithms import PrivateKey
from comity._ledger.errors import LedgerError
from comity._ledger.paths import exists
from comity._nodes.cli.corridor import corridor_lines, corridor_option, warn_of_corridor
from comity._nodes.cli.help.group import OrderedGroup
from comity._nodes.cli.keys import token_option
from comity._nodes.cli.offline import stop
from comity._nodes.config.founding_parameters import DEFAULT_VALIDATORS
from comity._nodes.exit_status import EXIT_FAILED, EXIT_USAGE

if TYPE_CHECKING:
    from comity._contracts.kernel.corridor import Corridor
    from comity._ledger.tlog.entry import Genesis
    from comity._nodes.setup.provisioning.founding_documents import Agreement
    from comity._nodes.setup.provisioning.rehearsal_network import Network

_AUTHORITIES = ("kz-kgd:KZ", "cn-gacc:CN")
_FILE = click.Path(path_type=Path, dir_okay=False)
_FOLDER = click.Path(path_type=Path, file_okay=False)
_PRODUCTION = click.option(
    "--production",
    is_flag=True,
    help="Also make the checks that a rehearsal may skip: that a route is agreed, and that no side has only one "
    "validator.",
)
_PARAMETER = click.option(
    "--parameter",
    "parameters",
    multiple=True,
    metavar="NAME=VALUE",
    help="A governed parameter and its initial value; repeat for each.",
)
_CORRIDOR = corridor_option(
    "The corridor file: time zones, languages, posts and routes. Default: the posts of Bakhty - Baketu, and no route."
)
_CONTRACT = click.option(
    "--contract",
    "contracts",
    multiple=True,
    metavar="NAME[:VERSION]",
    help="An additional contract, such as the example phytosanitary, or another version of a default one; repeat "
    "for each.",
)
_PLAINTEXT = click.option(
    "--plaintext", is_flag=True, help="Let gateways serve plain HTTP beyond loopback, on a protected network."
)
_JSON = click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")


@click.group(cls=OrderedGroup)
def network() -> None:
    """Set up a network."""


@network.command("init")
@click.argument("directory", type=_FOLDER)
@click.option("--origin", default="comity.example/bakhty-baketu", show_default=True, help="Name of the log.")
@click.option(
    "--authority",
    "authorities",
    multiple=True,
    metavar="NAME:COUNTRY",
    default=_AUTHORITIES,
    show_default=True,
    help="An authority and its ISO 3166 country; repeat for each.",
)
@click.option(
    "--validators",
    default=DEFAULT_VALIDATORS,
    show_default=True,
    type=click.IntRange(1, 9),
    help="Validators of each authority. More than half of them must cosign.",
)
@click.option(
    "--gateways",
    default=1,
    show_default=True,
    type=click.IntRange(0, 9),
    help="Gateways of each authority. A second needs shared storage, so add it later with `comity gateway init`.",
)
@click.option(
    "--host",
    default="127.0.0.1",
    show_default=True,
    help="Address at which the nodes reach each other. {name} stands for the node's name, for example in a "
    "container network.",
)
@click.option("--listen-host", help="Address at which the nodes listen, if it is not --host.")
@_PLAINTEXT
@click.option("--base-port", type=click.IntRange(1024, 65000), help="First port; free ports if not given.")
@click.option("--witness", metavar="PARTY", help="A neutral party with one validator, which votes but does not cosign.")
@click.option(
    "--documents/--no-documents",
    default=True,
    show_default=True,
    help="Make each authority's envelope key, and give it to its gateway.",
)
@_CORRIDOR
@_PRODUCTION
@_PARAMETER
@_CONTRACT
@_JSON
def network_init(
    directory: Path,
    origin: str,
    authorities: tuple[str, ...],
    validators: int,
    gateways: int,
    host: str,
    listen_host: str | None,
    plaintext: bool,
    base_port: int | None,
    witness: str | None,
    parameters: tuple[str, ...],
    contracts: tuple[str, ...],
    as_json: bool,
    documents: bool = True,
    corridor: Corridor | None = None,
    production: bool = False,
) -> None:
    """Create keys, certificates, genesis record, policies and configuration in DIRECTORY.

    Everything is created in one place: for one machine, a demonstration or a rehearsal. Two real authorities each
    create their own part on their own machines, with `comity network part`.
    """
    from comity._ledger.tlog.entry import Genesis
    from comity._nodes.config import ConfigError
    from comity._nodes.setup.provisioning.additional_gateway import check_host
    from comity._nodes.setup.provisioning.founding_options import genesis_parameters
    from comity._nodes.setup.provisioning.rehearsal_network import contracts_of, init_network

    try:
        check_host(host.replace("{name}", "name"))
        made = init_network(
            directory,
            origin=origin,
            authorities=[_authority(text) for text in authorities],
            validators_per_authority=validators,
            gateways_per_authority=gateways,
            host=host,
            listen_host=listen_host,
            plaintext=plaintext,
            base_port=base_port,
            witness=witness,
            contracts=contracts_of(contracts),
            parameters=genesis_parameters(parameters, corridor, contracts),
            copying=True,
            documents=documents,
        )
    except ConfigError as error:
        stop(str(error), EXIT_USAGE)
    contexts = _write_contexts(made)
    _warn(Genesis.decode(made.genesis.read_bytes()), production)
    if as_json:
        click.echo(json.dumps(_network_json(made), indent=2))
    else:
        _show_network(made)
        _show_contexts(made, contexts)


def _write_contexts(made: Network) -> Path:
    """Give each side's registrar, officer and system a context, such as `kz-officer`. Return their folder."""
    from comity._nodes.contexts import Context, ContextFolder
    from comity._nodes.setup.provisioning.rehearsal_network import ROLES_WITH_KEYS

    folder = ContextFolder(made.directory / "contexts")
    for side in made.authorities:
        urls = tuple(made.url(each) for each in made.gateways if each.authority == side.name)
        trust, ca = str(side.policy.with_suffix(".trust")), str(side.directory / "ca.pem")
        ca = ca if any(url.startswith("https:") for url in urls) else ""
        for role in ROLES_WITH_KEYS if urls else ():
            name = f"{side.country.lower()}-{role}"
            folder.save(Context(name, urls, f"{side.name}/{role}", str(side.key(role)), trust, ca))
    return folder.path


def _show_contexts(made: Network, contexts: Path) -> None:
    click.echo(
        f"Start each of these servers in a terminal of its own. Then: export COMITY_CONTEXTS={quote(str(contexts))}"
    )
    for side in made.authorities if made.gateways else ():
        officer = ("--participant", f"{side.name}/officer", "--public-key", f"{side.key('officer')}.pub")
        click.echo(
            f"  {command('enrol', *officer, '--role', 'customs.officer', '-c', f'{side.country.lower()}-registrar')}"
        )
    click.echo("To try a border without these steps, use `comity up --corridor FILE`.")


@network.command("trial")
@click.argument("directory", type=_FOLDER)
@click.option(
    "--owner", type=click.IntRange(0), help="Create the network unless it exists, for this user id, and exit."
)
def network_trial(directory: Path, owner: int | None) -> None:
    """Set up the trial network of compose.yaml, or act as both its registrars.

    Without --owner, it enrols everybody who asks in a console, until you stop it. It refuses any other network.
    """
    from comity._nodes.config import ConfigError
    from comity._nodes.demo.containers import act_as_registrars, create_trial

    try:
        if owner is None:
            act_as_registrars(directory, click.echo)
        else:
            create_trial(directory, owner)
    except ConfigError as error:
        stop(str(error), EXIT_USAGE)


def _warn(genesis: Genesis, production: bool) -> None:
    from comity._nodes.setup.provisioning.founding_corridor import founding_warnings

    for line in founding_warnings(genesis):
        click.echo(f"warning: {line}", err=True)
    if production:
        _warn_without_routes(genesis.parameters)
    for each in genesis.authorities:
        count = len(each.validators)
        # One validator is the usual choice for a rehearsal, but two look safer than they are.
        if count < DEFAULT_VALIDATORS and (production or count > 1):
            click.echo(
                f"warning: {each.name} needs {DEFAULT_VALIDATORS} validators, or one restart stops the border", err=True
            )


def _warn_without_routes(parameters: Mapping[str, int | str]) -> None:
    """The pilot's route is not filled in, because its positions are approximate and real trucks would be held to it."""
    from comity._contracts.corridors.in_force import corridor_of

    if not corridor_of(parameters).routes:
        click.echo(
            "warning: no route is agreed, so connectors plan no trips, and officers must plan each: name a corridor "
            "file with routes by --corridor; `comity examples` has bakhty-baketu.toml, whose positions you must check",
            err=True,
        )


def _authority(text: str) -> tuple[str, str]:
    name, colon, country = text.partition(":")
    if not colon:
        stop(f"--authority: expected NAME:COUNTRY, got {text!r}", EXIT_USAGE)
    return name, country


def _network_json(made: Network) -> dict[str, Any]:
    return {
        "directory": str(made.directory),
        "origin": made.origin,
        "authorities": [
            {
                "name": a.name,
                "country": a.country,
                "policy": str(a.policy),
                "trust": str(a.policy.with_suffix(".trust")),
            }
            for a in made.authorities
        ],
        "validators": [{"name": v.name, "config": str(v.config)} for v in made.validators],
        "gateways": [
            {"name": g.name, "config": str(g.config), "http": str(g.http_address), "grpc": str(g.grpc_address)}
            for g in made.gateways
        ],
    }


def _show_network(made: Network) -> None:
    from comity._nodes.setup.provisioning.document_exchange import COPIER_KEY, enrolment_advice

    click.echo(f"{made.origin}: {len(made.validators)} validators, {len(made.gateways)} gateways in {made.directory}")
    for validator_node in made.validators:
        click.echo(f"  {command('validator', 'run', '--config', validator_node.config)}")
    for gateway_node in made.gateways:
        run = command("gateway", "run", "--config", gateway_node.config)
        click.echo(f"  {run}    # {made.url(gateway_node)}")
    for gateway_node in made.gateways:
        if exists(gateway_node.config.with_name(COPIER_KEY)):
            click.echo(enrolment_advice(gateway_node.config, gateway_node.authority, gateway_node.name))
    prepared = [each for each in made.authorities if exists(each.key("envelope"))]
    for side in prepared:
        key = ("--authority", side.name, "--public-key", f"{side.key('envelope')}.pub")
        click.echo(f"its registrar publishes the envelope key: {command('envelope', 'publish-key', *key)}")
    if not prepared:
        click.echo(
            "declarants can hide private fields when each authority has published an envelope key: comity "
            "envelope new-key FILE, then comity envelope publish-key"
        )


# --- two real authorities --------------------------------------------------------------------------------------------


@network.command("part")
@click.argument("directory", type=_FOLDER)
@click.option("--authority", required=True, metavar="NAME:COUNTRY", help="This authority and its ISO 3166 country.")
@click.option(
    "--validator",
    "validators",
    multiple=True,
    required=True,
    metavar="HOST:PORT",
    help="Address at which the other side reaches one of your validators; repeat for each. It also uses the "
    "next two ports: for your gateways, and for monitoring.",
)
@click.option(
    "--gateway",
    "gateways",
    multiple=True,
    metavar="HOST:PORT",
    help="Address at which your gateway serves HTTPS, also to the other side. It serves gRPC at the next port.",
)
@click.option(
    "--listen-host", help="Address at which your nodes listen, if not at the addresses above; 0.0.0.0 for all."
)
@_PLAINTEXT
@token_option
@_JSON
def network_part(
    directory: Path,
    authority: str,
    validators: tuple[str, ...],
    gateways: tuple[str, ...],
    listen_host: str | None,
    plaintext: bool,
    new_key: Callable[[str], PrivateKey] | None,
    as_json: bool,
) -> None:
    """Create the keys of your authority, and the part that you send to the other side.

    Send the other side only DIRECTORY/NAME.part. It contains no secret: only public keys, the CA certificate, and the
    addresses of your nodes. Keep everything else in DIRECTORY private.
    """
    from comity._nodes.config import ConfigError, parse_address
    from comity._nodes.setup.provisioning.founding import make_part
    from comity._nodes.setup.provisioning.rehearsal_network import generate_software_key

    name, country = _authority(authority)
    try:
        path = make_part(
            directory,
            name=name,
            country=country,
            validators=[parse_address(text, ConfigError) for text in validators],
            gateways=[parse_address(text, ConfigError) for text in gateways],
            listen_host=listen_host,
            plaintext=plaintext,
            new_key=new_key or generate_software_key,
        )
    except (ConfigError, LedgerError) as error:
        stop(str(error), EXIT_USAGE)
    if as_json:
        click.echo(json.dumps({"part": str(path), "sha256": sha256(path.read_bytes()).hexdigest()}, indent=2))
        return
    click.echo(f"created {path.parent}: it contains private keys: do not share it")
    click.echo(f"send the other side {path}: it is public")
    click.echo(f"then, with the terms and with their part: {command('network', 'agree', directory, 'TERMS', 'PART')}")


@network.command("terms")
@click.argument("file", type=_FILE)
@click.option(
    "--origin", required=True, help="Name of the log: a domain and a path, without https://. It can never be changed."
)
@_CORRIDOR
@_PRODUCTION
@_PARAMETER
@_CONTRACT
def network_terms(
    file: Path,
    origin: str,
    parameters: tuple[str, ...],
    contracts: tuple[str, ...],
    corridor: Corridor | None = None,
    production: bool = False,
) -> None:
    """Write the terms on which both sides agree: name, corridor, contracts, parameters.

    One side runs this command, and sends FILE to the other.
    """
    from comity._api.runtime.output_files import write_new
    from comity._ledger.errors import LedgerError
    from comity._nodes.config import ConfigError
    from comity._nodes.setup.provisioning.founding_documents import NetworkTerms, parse_terms
    from comity._nodes.setup.provisioning.founding_options import genesis_parameters
    from comity._nodes.setup.provisioning.rehearsal_network import contracts_of

    try:
        now_ms = time.time_ns() // 1_000_000
        terms = NetworkTerms(
            origin, now_ms, contracts_of(contracts), genesis_parameters(parameters, corridor, contracts), production
        )
        data = terms.text().encode()
        parse_terms(data)
    except (ConfigError, LedgerError, UnicodeEncodeError) as error:
        stop(str(error), EXIT_USAGE)
    write_new(file, data)
    click.echo(terms.text(), nl=False)
    if corridor is not None:
        warn_of_corridor(corridor)
    if not terms.parameters.keys() & {"corridor", "posts"}:
        click.echo("note: without --corridor, the posts and time zones are those of Bakhty - Baketu", err=True)
    if production:
        _warn_without_routes(terms.parameters)
    click.echo(f"written to {file}: send it to the other side; it is public", err=True)


@network.command("agree")
@click.argument("directory", type=_FOLDER)
@click.argument("files", nargs=-1, required=True, type=_FILE)
@click.option(
    "--fingerprint",
    "received_codes",
    multiple=True,
    metavar="DIGITS",
    help="The digits that the other side reads to you.",
)
@click.option(
    "--copy-from",
    multiple=True,
    metavar="AUTHORITY=URL",
    help="A gateway of the other side, from which yours copy documents and other attachments; repeat for each. "
    "Default: those in its part.",
)
@click.option("--no-copy", is_flag=True, help="Let your gateway copy none of the other side's attachments.")
@click.option("--json", "as_json", is_flag=True, help="Print as JSON.")
def network_agree(
    directory: Path,
    files: tuple[Path, ...],
    received_codes: tuple[str, ...],
    as_json: bool,
    copy_from: tuple[str, ...],
    no_copy: bool,
) -> None:
    """Show the planned network, and create it once both sides have compared their fingerprints.

    DIRECTORY is the one that `network part` created here; FILES are the terms and the other side's part, in any order.
    Do this during a telephone call. Each side reads its own digits to the other, and runs the command again with the
    digits that it hears as --fingerprint. They match only if both sides have the same files. Nothing is written before
    that.

    Exit status: 0 success, 1 the files or fingerprints are invalid, 2 usage error, 3 a file is unavailable.
    """
    from comity._ledger.errors import Malformed, Untrue
    from comity._nodes.config import ConfigError
    from comity._nodes.setup.installation.history import NEW_INSTALLATION
    from comity._nodes.setup.provisioning.document_exchange import parse_sources
    from comity._nodes.setup.provisioning.founding import FoundingCeremony
    from comity._nodes.setup.provisioning.founding_options import read_exchanged_files

    if no_copy and copy_from:
        stop("expected --copy-from or --no-copy, got both", EXIT_USAGE)
    if (no_copy or copy_from) and exists(directory / NEW_INSTALLATION):
        stop(
            "--copy-from and --no-copy do not apply here: set copy_from in the installation's file instead", EXIT_USAGE
        )
    made = None
    try:
        sources = parse_sources(copy_from) if copy_from or no_copy else None
        ceremony = FoundingCeremony.load(directory)
        terms, parts = read_exchanged_files(files)
        agreement = ceremony.agreement(terms, parts, time.time_ns() // 1_000_000)
        if received_codes:
            made = ceremony.conclude(agreement, received_codes, sources)
    except (ConfigError, Malformed) as error:
        stop(str(error), EXIT_USAGE)
    except Untrue as error:
        click.echo(f"error: {error}", err=True)
        raise SystemExit(EXIT_FAILED) from error
    own = ceremony.part.name
    _warn(agreement.genesis, agreement.terms.production)
    if as_json:
        document = _agreement_json(agreement) | {
            "read_out": agreement.codes[own],
            "made": None if made is None else _network_json(made),
        }
        click.echo(json.dumps(document, indent=2))
    elif made is not None and exists(directory / NEW_INSTALLATION):
        click.echo(f"{made.origin} is founded.\nNext: Run comity install apply again, to write the machines' folders.")
    elif made is not None:
        _show_network(made)
    else:
        _show_agreement(agreement, own)
        options = ["--no-copy"] if no_copy else [f"--copy-from={each}" for each in copy_from]
        repeated = command("network", "agree", directory, *files, *options)
        click.echo(f"\nread to the other side:  {agreement.codes[own]}")
        click.echo(f"and with what they read to you:\n  {repeated} --fingerprint DIGITS")


def _short(key: bytes) -> str:
    """Return a short hash of a key, enough to find out by telephone which line differs."""
    digits = sha256(key).hexdigest()
    return " ".join(digits[at : at + 4] for at in range(0, 16, 4))


def _show_agreement(agreement: Agreement, own: str) -> None:
    from comity._contracts.corridors.in_force import corridor_of

    terms = agreement.terms
    begins = datetime.fromtimestamp(terms.time_ms / 1000, UTC).isoformat(" ", "seconds").removesuffix("+00:00")
    click.echo(f"{terms.origin}, from {begins} UTC")
    click.echo("  final with more than half of the validators of each authority")
    click.echo(f"  contracts  {', '.join(f'{name} {version}' for name, version in sorted(terms.contracts.items()))}")
    changed = ", ".join(f"{name} = {value}" for name, value in sorted(terms.parameters.items()) if name != "corridor")
    click.echo(f"  parameters {changed}")
    for line in corridor_lines(corridor_of(terms.parameters)):
        click.echo(f"  {line}")
    for part in agreement.parts:
        click.echo(f"\n{part.name}, {part.country}{' (this side)' if part.name == own else ''}")
        rows = [("CA", part.ca_certificate, ""), ("log key", part.log_key, "")]
        rows.append(("registrar", part.genesis.registrar_key, part.genesis.registrar_id))
        rows += [(each.name, each.cosigner_key, each.address) for each in part.validators]
        for what, key, more in rows:
            click.echo(f"  {what:<18} {_short(key)}  {more}".rstrip())
        for url in part.gateways:
            click.echo(f"  {'gateway':<18} {url}")


def _agreement_json(agreement: Agreement) -> dict[str, Any]:
    terms = agreement.terms
    return {
        "origin": terms.origin,
        "time_ms": terms.time_ms,
        "majority": True,
        "production": terms.production,
        "contracts": terms.contracts,
        "parameters": terms.parameters,
        "authorities": [
            {
                "name": part.name,
                "country": part.country,
                "ca_sha256": part.genesis.ca_sha256.hex(),
                "log_key": part.log_key.hex(),
                "registrar_key": part.registrar_key.hex(),
                "validators": [
                    {"name": each.name, "address": each.address, "cosigner_key": each.cosigner_key.hex()}
                    for each in part.validators
                ],
                "gateways": part.gateways,
            }
            for part in agreement.parts
        ],
        "genesis_sha256": sha256(agreement.genesis.encode()).hexdigest(),
    }
