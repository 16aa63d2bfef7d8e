"""Creates a complete network in one folder, for a demonstration or a rehearsal: keys, certificates and configuration.

Real authorities never have each other's private keys. They use `nodes.setup.provisioning.founding`, with which each
creates its own part.

## Folders

A node needs only its own part of the network's folder. Private keys are unencrypted PKCS #8 files that only their owner
can read.

```text
network.toml                the nodes' names and addresses
parts/<authority>.part      the text of the other side's part, after `network agree`
genesis.cbor                the first entry of the ledger, the same for every node
policy/<authority>.trust    the trust file for that authority's verifiers
policy/<authority>.policy   the same as a plain C2SP policy, valid until keys change
authorities/<authority>/    ca.pem, ca.key, log.key, registrar.key, officer.key, system.key
validators/<name>/          validator.toml, genesis.cbor, network.policy, certificate.pem,
                            certificate.key, cosigner.key, log.key, ca/<authority>.pem, data/
gateways/<name>/            gateway.toml, network.policy, certificate.pem, certificate.key, ca.pem,
                            attachments/, and copier.key and envelope.key if it uses them
```

Only `registrar.key` is enrolled at first. Enrol `officer.key` with the role `customs.officer`, and `system.key` with
`customs.system`.
"""

import datetime
import errno
import random
import re
import socket
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from itertools import cycle, islice
from pathlib import Path
from typing import Any

from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._contracts.catalogue import CONTRACTS, default_versions, newest_versions
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.errors import LedgerError
from comity._ledger.parsing.toml_text import TomlText
from comity._ledger.paths import exists, is_vacant, read_if_present
from comity._ledger.tlog.entry import Genesis, GenesisAuthority, GenesisValidator, GenesisWitness
from comity._ledger.tlog.membership import MembershipRegister, Role
from comity._ledger.tlog.note import NoteSigner
from comity._ledger.tlog.trust import TrustFile
from comity._nodes.config import Address, ConfigError, parse_address
from comity._nodes.config.founding_parameters import DEFAULT_VALIDATORS, required_values_refusal, with_required_values
from comity._nodes.config.gateway_rules import check_shared_storage, default_tls
from comity._nodes.setup.provisioning.document_exchange import (
    COPIER_KEY,
    copier_id,
    envelope_key_files,
    with_copying,
    with_envelope_keys,
)
from comity._nodes.setup.provisioning.founding_corridor import corridor_refusal
from comity._nodes.setup.provisioning.node_folders import (
    NEW_GATEWAY_SETTINGS,
    FileContents,
    ListenAddresses,
    NetworkDescription,
    Party,
    Peer,
    authority_files,
    ca_files,
    gateway_keys,
    gateway_settings,
    toml_text,
    validator_keys,
    validator_settings,
    write_files,
)
from comity._nodes.validator.membership.member_policy import policy_of_members
from comity._nodes.validator.transport import certificates

# Below Linux's range of ephemeral ports, so that a restarted node gets its port back.
FREE_PORT_RANGE = (18_000, 32_000)
ROLES_WITH_KEYS = ("registrar", "officer", "system")
_NAME = re.compile(r"[a-z0-9][a-z0-9-]{0,31}")
_COUNTRY = re.compile(r"[A-Z]{2}")
MAX_NODES_PER_AUTHORITY = 9
# Metrics have no protection, and a gateway's own address is public.
_METRICS_HOST = "127.0.0.1"
# So many of a side's validators get their ports before its gateways, whose ports thus do not depend on any further one.
_VALIDATORS_BEFORE_GATEWAYS = 2
NEUTRAL_COUNTRY = "ZZ"  # user-assigned in ISO 3166, so it names no country


@dataclass(frozen=True, slots=True)
class NetworkAuthority:
    name: str
    country: str
    directory: Path
    policy: Path

    def key(self, role: str) -> Path:
        """Return the private key file of `registrar`, `officer` or `system`, whose participant id is
        `<name>/<role>`.
        """
        return self.directory / f"{role}.key"


@dataclass(frozen=True, slots=True)
class NetworkValidator:
    name: str
    authority: str
    config: Path
    peer_address: Address
    service_address: Address
    http_address: Address


@dataclass(frozen=True, slots=True)
class NetworkGateway:
    name: str
    authority: str
    config: Path
    http_address: Address
    grpc_address: Address


@dataclass(frozen=True, slots=True)
class Network:
    directory: Path
    origin: str
    genesis: Path
    authorities: tuple[NetworkAuthority, ...]
    validators: tuple[NetworkValidator, ...]
    gateways: tuple[NetworkGateway, ...]
    # The host on which all nodes listen. With None, each listens on the host of its own addresses.
    listen_host: str | None = None
    # Whether the gateways are set up without TLS even beyond loopback.
    plaintext: bool = False

    def listening(self, address: Address) -> Address:
        """Return the address on which a node listens, given the address at which others reach it."""
        return Address(self.listen_host or address.host, address.port)

    def tls_settings(self, gateway: NetworkGateway) -> dict[str, Any]:
        """Return the settings that decide whether a new gateway serves HTTPS."""
        tls = default_tls(self.listening(gateway.http_address), plaintext=self.plaintext)
        return {"plaintext": True} if self.plaintext else tls

    def url(self, gateway: NetworkGateway) -> str:
        """Return the URL with which a new gateway is set up."""
        return f"{'https' if 'public_tls' in self.tls_settings(gateway) else 'http'}://{gateway.http_address}"


# Creates an Ed25519 key, given a label for its owner and purpose.
KeyFactory = Callable[[str], PrivateKey]


def generate_software_key(_name: str) -> PrivateKey:
    """Generate a software key, to be stored in a file."""
    return PrivateKey.generate(EDDSA)


@dataclass(frozen=True, slots=True)
class AuthorityKeys:
    """One authority's CA and private keys, before they are written to disk."""

    name: str
    country: str
    ca: certificates.CertificateAuthority
    log_key: NoteSigner
    role_keys: Mapping[str, PrivateKey]
    cosigner_keys: Mapping[str, NoteSigner]  # by validator

    @classmethod
    def generate(
        cls, name: str, country: str, validators: int, new_key: KeyFactory = generate_software_key
    ) -> AuthorityKeys:
        return cls(
            name,
            country,
            certificates.create_authority(name, country, datetime.datetime.now(datetime.UTC)),
            NoteSigner.of(new_key(f"{name}-log")),
            {role: new_key(f"{name}-{role}") for role in ROLES_WITH_KEYS},
            {
                f"{name}-{number}": NoteSigner.of(new_key(f"{name}-{number}-cosigner"))
                for number in range(1, validators + 1)
            },
        )

    @property
    def genesis(self) -> GenesisAuthority:
        return GenesisAuthority(
            name=self.name,
            country=self.country,
            log_key=self.log_key.public_key,
            ca_sha256=certificates.certificate_sha256(self.ca.certificate_pem),
            registrar_id=f"{self.name}/registrar",
            registrar_key=self.role_keys["registrar"].public.cose_key,
            validators=tuple(GenesisValidator(name, key.public_key) for name, key in self.cosigner_keys.items()),
        )


def init_network(
    directory: str | Path,
    *,
    origin: str,
    authorities: Sequence[tuple[str, str]],
    validators_per_authority: int = DEFAULT_VALIDATORS,
    gateways_per_authority: int = 1,
    host: str = "127.0.0.1",
    listen_host: str | None = None,
    base_port: int | None = None,
    parameters: Mapping[str, int | str] | None = None,
    contracts: Mapping[str, int] | None = None,
    time_ms: int | None = None,
    witness: str | None = None,
    plaintext: bool = False,
    copying: bool = False,
    documents: bool = False,
) -> Network:
    """Create a network in an empty or absent directory. On ConfigError, nothing has been written.

    - `host`: the name by which nodes reach each other. It may contain `{name}`, as for containers named after their
      node;
      they then listen on `listen_host`, or on all interfaces.
    - `base_port`: the first of consecutive ports. By default, free ports are chosen.
    - `witness`: a neutral party that gets one validator, which votes but does not cosign.
    - `plaintext`: the gateways serve plain HTTP even beyond loopback.
    - `copying`: as in an installation, the gateways watch their validators, and copy each other's attachments once the
      registrars have sent `document_statements`.
    - `documents`: they also have their authority's envelope key.
    """
    root = Path(directory).resolve()
    _check(root, origin, authorities, validators_per_authority, gateways_per_authority)
    if witness is not None and (not _NAME.fullmatch(witness) or witness in dict(authorities)):
        raise ConfigError(f"witness: expected a neutral party's name, lower-case, and no authority's, got {witness!r}")
    listen = listen_host or ("0.0.0.0" if "{name}" in host else None)
    ports = free_ports(base_port, "127.0.0.1" if "{name}" in host else listen or host)
    made = [AuthorityKeys.generate(name, country, validators_per_authority) for name, country in authorities]
    neutral = None
    if witness is not None:
        neutral = certificates.create_authority(witness, NEUTRAL_COUNTRY, datetime.datetime.now(datetime.UTC))
    genesis = Genesis(
        origin=origin,
        time_ms=time.time_ns() // 1_000_000 if time_ms is None else time_ms,
        authorities=tuple(authority.genesis for authority in made),
        parameters=with_required_values(parameters or {}),
        contracts=dict(contracts if contracts is not None else newest_contracts()),
        witnesses=()
        if witness is None or neutral is None
        else (GenesisWitness(f"{witness}-1", witness, certificates.certificate_der(neutral.certificate_pem)),),
    )

    refusal = corridor_refusal(genesis.parameters, genesis.contracts, [country for _, country in authorities])
    refusal = refusal or required_values_refusal(genesis.parameters)
    if refusal is not None:
        raise ConfigError(refusal)

    def addresses(name: str, count: int) -> list[Address]:
        return [Address(host.format(name=name), next(ports)) for _ in range(count)]

    early: dict[str, list[Address]] = {}
    gateways = []
    for authority in made:
        early |= {name: addresses(name, 3) for name in islice(authority.cosigner_keys, _VALIDATORS_BEFORE_GATEWAYS)}
        for number in range(1, gateways_per_authority + 1):
            name = f"{authority.name}-gateway-{number}"
            gateways.append(network_gateway(root, name, authority.name, *addresses(name, 2)))
    validators = [
        network_validator(root, name, authority.name, *(early.get(name) or addresses(name, 3)))
        for authority in made
        for name in authority.cosigner_keys
    ]
    validators += [network_validator(root, one.name, one.party, *addresses(one.name, 3)) for one in genesis.witnesses]
    network = Network(
        root,
        origin,
        root / "genesis.cbor",
        tuple(network_authority(root, name, country) for name, country in authorities),
        tuple(validators),
        tuple(gateways),
        listen,
        plaintext,
    )
    check_single_gateways(network)
    files: FileContents = {}
    for authority in made:
        files |= key_files(network, authority)
    if neutral is not None:
        node = network.validators[-1]
        files |= ca_files(root / "authorities" / node.authority, neutral)
        files |= validator_keys(node.config.parent, node.name, neutral)
    parties = [Party(each.name, each.country, each.ca.certificate_pem) for each in made]
    peers = [Peer(each.name, each.authority, str(each.peer_address)) for each in validators]
    metrics_ports = {each.name: next(ports) for each in gateways}
    files |= setting_files(network, genesis, parties, peers, metrics_ports)
    if documents:
        files = _with_envelope_keys(files, network)
    if copying or documents:
        files = _with_copying_and_watching(files, network, {each.name: each.ca_certificate for each in parties})
    write_files(files | {root / "network.toml": network_toml(network)})
    return network


def check_single_gateways(network: Network) -> None:
    """Raise ConfigError if an authority has several gateways, because a founding sets up no shared storage."""
    for authority in network.authorities:
        check_shared_storage({each.name: {} for each in network.gateways if each.authority == authority.name})


def _with_envelope_keys(files: FileContents, network: Network) -> FileContents:
    keys = {each.name: EnvelopePrivateKey.generate() for each in network.authorities}
    for authority in network.authorities:
        files = files | envelope_key_files(authority.directory, keys[authority.name])
    for gateway in network.gateways:
        files = with_envelope_keys(files, gateway.config, [keys[gateway.authority]])
    return files


def _with_copying_and_watching(files: FileContents, network: Network, cas: Mapping[str, bytes]) -> FileContents:
    for gateway in network.gateways:
        others = [each for each in network.gateways if each is not gateway]
        sources = [{"authority": each.authority, "url": network.url(each)} for each in others]
        files = with_copying(files, gateway.config, copier_id(gateway.authority, gateway.name), sources, cas)
        for each in (each for each in network.validators if each.authority == gateway.authority):
            watched = toml_text({"name": each.name, "metrics": str(each.http_address)})
            files[gateway.config] = f"{files[gateway.config]!s}\n[[watched]]\n{watched}"
    return files


def document_statements(network: Network) -> Iterator[tuple[str, str, str, dict[str, Any]]]:
    """Yield what the registrars must sign before documents travel: the authority, the kind, the subject, the payload.

    Each publishes its envelope key and enrols its gateways' copiers. A network made without `documents` yields nothing.
    """
    for authority in network.authorities:
        if (pem := read_if_present(authority.key("envelope"))) is not None:
            public = EnvelopePrivateKey.from_pem(pem).public
            payload = {"authority": authority.name, "key": public}
            yield authority.name, "registry.publish_envelope_key", f"{authority.name}/registrar", payload
    for gateway in network.gateways:
        path = gateway.config.with_name(f"{COPIER_KEY}.pub")
        if (key := read_if_present(path)) is not None:
            enrolment = {"key": key, "roles": ["auditor"]}
            yield gateway.authority, "registry.enrol", copier_id(gateway.authority, gateway.name), enrolment


def network_authority(root: Path, name: str, country: str) -> NetworkAuthority:
    return NetworkAuthority(name, country, root / "authorities" / name, root / "policy" / f"{name}.policy")


def network_validator(
    root: Path, name: str, authority: str, peers: Address, gateways: Address, http: Address
) -> NetworkValidator:
    return NetworkValidator(name, authority, root / "validators" / name / "validator.toml", peers, gateways, http)


def network_gateway(root: Path, name: str, authority: str, http: Address, grpc: Address) -> NetworkGateway:
    return NetworkGateway(name, authority, root / "gateways" / name / "gateway.toml", http, grpc)


def key_files(network: Network, keys: AuthorityKeys) -> FileContents:
    """Return an authority's own files: its folder, and the keys and certificates of its nodes."""
    files = authority_files(network.directory / "authorities" / keys.name, keys.ca, keys.log_key, keys.role_keys)
    for validator in network.validators:
        if validator.authority == keys.name:
            cosigner_key = keys.cosigner_keys[validator.name]
            files |= validator_keys(validator.config.parent, validator.name, keys.ca, cosigner_key, keys.log_key)
    for gateway in network.gateways:
        if gateway.authority == keys.name:
            files |= gateway_keys(gateway.config.parent, gateway.name, keys.ca, gateway.http_address.host)
    return files


def setting_files(
    network: Network,
    genesis: Genesis,
    parties: Sequence[Party],
    peers: Sequence[Peer],
    metrics_ports: Mapping[str, int],
) -> FileContents:
    """Return the files that follow from the agreement: the genesis record, the policies and the nodes'
    configuration. `metrics_ports` has a port for each gateway.
    """
    raw = genesis.encode()
    voters = MembershipRegister.of_genesis(genesis).of(Role.VOTER)
    policies = {each.name: policy_of_members(genesis, each.name, voters, majority=True) for each in genesis.authorities}
    trust_files = {name: TrustFile(genesis, name, majority=True).encode() for name in policies}
    # With one validator a side, a plain policy cannot say that a majority is meant once others have joined.
    is_plain_enough = any(len(each.validators) > 1 for each in genesis.authorities)
    of_validators: Mapping[str, str | bytes] = policies if is_plain_enough else trust_files
    files: FileContents = {network.genesis: raw}
    files |= {network.directory / "policy" / f"{name}.policy": text for name, text in policies.items()}
    files |= {network.directory / "policy" / f"{name}.trust": data for name, data in trust_files.items()}
    neutral = {
        each.party: Party(each.party, NEUTRAL_COUNTRY, certificates.certificate_pem(each.ca_certificate))
        for each in genesis.witnesses
    }
    for validator in network.validators:
        own = neutral.get(validator.authority)
        around = NetworkDescription(
            network.origin,
            raw,
            of_validators.get(validator.authority, next(iter(of_validators.values()))),
            (*parties, own) if own else tuple(parties),
            tuple(peers),
        )
        files |= validator_settings(
            validator.config.parent,
            validator.name,
            validator.authority,
            around,
            listen=ListenAddresses(
                network.listening(validator.peer_address),
                network.listening(validator.service_address),
                network.listening(validator.http_address),
            ),
            gateways=[each.name for each in network.gateways if each.authority == validator.authority],
            signs=() if own else ("cosigner", "log"),
        )
    for gateway in network.gateways:
        files |= gateway_settings(
            gateway.config.parent,
            gateway.name,
            gateway.authority,
            network.origin,
            http=network.listening(gateway.http_address),
            grpc=network.listening(gateway.grpc_address),
            validators=[
                (each.name, each.service_address) for each in network.validators if each.authority == gateway.authority
            ],
            policy=policies[gateway.authority],
            chosen={"": NEW_GATEWAY_SETTINGS | network.tls_settings(gateway)},
            metrics=Address(_METRICS_HOST, metrics_ports[gateway.name]),
        )
    return files


def newest_contracts() -> dict[str, int]:
    """Return the default contracts of a new network: the newest version of each, except examples."""
    return default_versions()


def contracts_of(named: Sequence[str]) -> dict[str, int]:
    """Return the default contracts, extended or overridden by `named`: `phytosanitary:1`, or a name for its newest."""
    contracts: dict[str, int] = {}
    for text in named:
        name, colon, version = text.partition(":")
        number = int(version) if version.isascii() and version.isdigit() else 0
        key = (name, number if colon else newest_versions().get(name, 0))
        if key not in CONTRACTS:
            known = ", ".join(f"{other}:{number}" for other, number in CONTRACTS)
            raise ConfigError(f"contract: expected one of {known}, got {text}")
        if contracts.setdefault(name, key[1]) != key[1]:
            raise ConfigError(f"contract: {name} is given twice: as version {contracts[name]} and {key[1]}")
    return newest_contracts() | contracts


def _check(root: Path, origin: str, authorities: Sequence[tuple[str, str]], validators: int, gateways: int) -> None:
    if not is_vacant(root):
        raise ConfigError(f"{root}: already exists and is not empty; a network is never overwritten")
    if not origin or any(character.isspace() or character in "+\x7f" for character in origin):
        raise ConfigError(f"origin: expected a name without spaces or plus signs, got {origin!r}")
    if len(authorities) < 2:
        raise ConfigError(f"authorities: expected at least two, got {len(authorities)}")
    for position, what in ((0, "name"), (1, "country")):
        if len({authority[position] for authority in authorities}) != len(authorities):
            raise ConfigError(f"authorities: a {what} is listed twice")
    for name, country in authorities:
        check_authority(name, country)
    for count, low, what in ((validators, 1, "validators_per_authority"), (gateways, 0, "gateways_per_authority")):
        if not low <= count <= MAX_NODES_PER_AUTHORITY:
            raise ConfigError(f"{what}: expected {low} to {MAX_NODES_PER_AUTHORITY}, got {count}")


def check_authority(name: str, country: str) -> None:
    """Validate an authority's name and country code. Raises ConfigError."""
    if not _NAME.fullmatch(name):
        raise ConfigError(f"authority name: expected lower-case letters, digits and hyphens, got {name!r}")
    if not _COUNTRY.fullmatch(country):
        raise ConfigError(f"country of {name}: expected two capital letters, got {country!r}")


def _resolve(host: str) -> tuple[int, str]:
    """Resolve a host to its address family and IP address. Call it once: an unknown name may take seconds."""
    try:
        found = socket.getaddrinfo(host, None, type=socket.SOCK_STREAM)
    except (OSError, UnicodeError) as error:
        raise ConfigError(
            f"{host}: does not resolve on this machine, so no free port can be looked for: give "
            "--listen-host, or --base-port"
        ) from error
    family, _, _, _, address = found[0]
    return family, str(address[0])


@cache
def _port_candidates(low: int, high: int) -> Iterator[int]:
    """One sequence for the process, because a port that was chosen looks free until its server has started."""
    return cycle(random.SystemRandom().sample(range(low, high), high - low))


def free_ports(base_port: int | None, host: str) -> Iterator[int]:
    if base_port is not None:
        yield from range(base_port, 65_536)
        raise ConfigError(f"base_port {base_port}: not enough ports above it")
    low, high = FREE_PORT_RANGE
    family, address = _resolve(host)
    for port in islice(_port_candidates(low, high), high - low):
        with socket.socket(family, socket.SOCK_STREAM) as probe:
            try:
                probe.bind((address, port))
            except OSError as error:
                if error.errno in (errno.EADDRINUSE, errno.EACCES):
                    continue
                raise ConfigError(
                    f"{host}: no address of this machine, so no free port can be looked for: give --listen-host, or "
                    f"--base-port ({error.strerror})"
                ) from error
        yield port
    raise ConfigError(f"no free port between {low} and {high} on {host}")


def check_node_name(name: str) -> None:
    """Validate a node's name. Raises ConfigError."""
    if not _NAME.fullmatch(name):
        raise ConfigError(f"name: expected lower-case letters, digits and hyphens, got {name!r}")


def network_toml(network: Network) -> str:
    head = {"origin": network.origin, "listen_host": network.listen_host, "plaintext": network.plaintext}
    parts = ["# The contents of this folder.\n", toml_text({key: value for key, value in head.items() if value})]
    for authority in network.authorities:
        parts += ["\n[[authorities]]\n", toml_text({"name": authority.name, "country": authority.country})]
    for validator in network.validators:
        values = {
            "name": validator.name,
            "authority": validator.authority,
            "peer_address": str(validator.peer_address),
            "service_address": str(validator.service_address),
            "http_address": str(validator.http_address),
        }
        parts += ["\n[[validators]]\n", toml_text(values)]
    for gateway in network.gateways:
        values = {
            "name": gateway.name,
            "authority": gateway.authority,
            "http_address": str(gateway.http_address),
            "grpc_address": str(gateway.grpc_address),
        }
        parts += ["\n[[gateways]]\n", toml_text(values)]
    return "".join(parts)


def load_network(directory: str | Path) -> Network:
    """Read `network.toml`. Raises ConfigError."""
    root = Path(directory).resolve()
    try:
        values: dict[str, Any] = TomlText((root / "network.toml").read_bytes()).values
        authorities = [network_authority(root, item["name"], item["country"]) for item in values["authorities"]]
        validators = [
            network_validator(
                root,
                item["name"],
                item["authority"],
                parse_address(item["peer_address"]),
                parse_address(item["service_address"]),
                parse_address(item["http_address"]),
            )
            for item in values["validators"]
        ]
        gateways = [
            network_gateway(
                root,
                item["name"],
                item["authority"],
                parse_address(item["http_address"]),
                parse_address(item["grpc_address"]),
            )
            for item in values.get("gateways", [])
        ]
        return Network(
            root,
            values.get("origin") or _agreed_origin(root / "genesis.cbor"),
            root / "genesis.cbor",
            tuple(authorities),
            tuple(validators),
            tuple(gateways),
            values.get("listen_host"),
            values.get("plaintext", False),
        )
    except OSError as error:
        raise ConfigError(f"{root}: is not a network folder: {error.strerror or error}") from error
    except (KeyError, TypeError, ValueError) as error:
        raise ConfigError(f"{root / 'network.toml'}: cannot be read: {error}") from error


def _agreed_origin(genesis: Path) -> str:
    """Return the origin from the genesis record, or an empty string if the authorities have not agreed on one yet."""
    try:
        return Genesis.decode(genesis.read_bytes()).origin if exists(genesis) else ""
    except LedgerError as error:
        raise ConfigError(f"{genesis}: is not a genesis record: {error}") from error
