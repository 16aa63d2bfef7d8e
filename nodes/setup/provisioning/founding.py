"""Lets two authorities set up a network together, each on its own machines.

1. `make_part`: an authority creates its folder with its CA, its keys, the certificates of its nodes, and the public
   file `<name>.part`.
2. The authorities exchange their parts and the terms: a few kilobytes with no secrets
   (`nodes.setup.provisioning.founding_documents`).
3. `agreement`: both compute the same genesis record from the same files. Each reads its fingerprint to the other.
4. `conclude`: if the fingerprint matches, the rest of the folder is written, and the nodes can run.

No private key leaves the authority that created it. Step 4 writes nothing if the other side's fingerprint is wrong.

The folder has the layout of `nodes.setup.provisioning.rehearsal_network`, with the nodes of one authority. Its
`network.toml` names no origin.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from comity._api.runtime.proxies import is_loopback
from comity._ledger.errors import LedgerError, Untrue
from comity._ledger.keys.loader import private_key
from comity._ledger.paths import exists, is_vacant, matching
from comity._ledger.tlog.membership import Member, Role
from comity._nodes.config import Address, ConfigError
from comity._nodes.setup.provisioning.additional_gateway import check_host
from comity._nodes.setup.provisioning.document_exchange import copier_id, with_copying
from comity._nodes.setup.provisioning.founding_documents import (
    Agreement,
    AuthorityPart,
    NetworkTerms,
    parse_part,
    parse_part_text,
    sign_part,
)
from comity._nodes.setup.provisioning.new_validator import WILDCARD_HOSTS
from comity._nodes.setup.provisioning.node_folders import Party, Peer, write_files
from comity._nodes.setup.provisioning.rehearsal_network import (
    MAX_NODES_PER_AUTHORITY,
    AuthorityKeys,
    KeyFactory,
    Network,
    check_authority,
    check_single_gateways,
    generate_software_key,
    key_files,
    load_network,
    network_authority,
    network_gateway,
    network_toml,
    network_validator,
    setting_files,
)
from comity._nodes.validator.transport import certificates

PART_SUFFIX = ".part"
_OTHER_PARTS = "parts"
# The same tolerance that a validator gives a peer's clock.
CLOCK_TOLERANCE_MS = 5000


def make_part(
    directory: Path,
    *,
    name: str,
    country: str,
    validators: Sequence[Address],
    gateways: Sequence[Address],
    gateway_urls: Sequence[str] = (),
    listen_host: str | None = None,
    plaintext: bool = False,
    new_key: KeyFactory = generate_software_key,
) -> Path:
    """Create an authority's folder, which must be empty or absent, and return the path of its part file.

    On ConfigError, nothing has been written.

    `validators` are the addresses at which the other side reaches each validator; the next port is for its gateways,
    and the one after for monitoring. `gateways` are their HTTP addresses; the next port is for gRPC. `new_key` creates
    each signing key, possibly in hardware. The part also names `gateway_urls`, of gateways that are set up later.
    """
    root = directory.resolve()
    if not is_vacant(root):
        raise ConfigError(f"{root}: already exists and is not empty; keys are never overwritten")
    check_authority(name, country)
    for nodes, low, what in ((validators, 1, "validators"), (gateways, 0, "gateways")):
        if not low <= len(nodes) <= MAX_NODES_PER_AUTHORITY:
            raise ConfigError(f"{what}: expected {low} to {MAX_NODES_PER_AUTHORITY}, got {len(nodes)}")
    network = Network(
        root,
        "",
        root / "genesis.cbor",
        (network_authority(root, name, country),),
        tuple(
            network_validator(root, f"{name}-{number}", name, *_consecutive_ports(address, 3))
            for number, address in enumerate(validators, start=1)
        ),
        tuple(
            network_gateway(root, f"{name}-gateway-{number}", name, *_consecutive_ports(address, 2))
            for number, address in enumerate(gateways, start=1)
        ),
        listen_host,
        plaintext,
    )
    _check_addresses(network)
    check_single_gateways(network)
    keys = AuthorityKeys.generate(name, country, len(validators), new_key)
    members = [
        Member(each.name, name, Role.OBSERVER, str(each.peer_address), keys.cosigner_keys[each.name].public_key)
        for each in network.validators
    ]
    registrar = keys.role_keys["registrar"]
    ca = certificates.certificate_der(keys.ca.certificate_pem)
    urls = _reachable([*map(network.url, network.gateways), *gateway_urls], members)
    part = AuthorityPart(name, country, ca, keys.log_key.public_key, registrar.public.material, tuple(members), urls)
    try:
        signed = sign_part(
            part, [keys.log_key.sign, registrar.sign, *(each.sign for each in keys.cosigner_keys.values())]
        )
    except LedgerError as error:
        raise ConfigError(str(error)) from error
    path = root / f"{name}{PART_SUFFIX}"
    write_files(key_files(network, keys) | {root / "network.toml": network_toml(network), path: signed}, durable=True)
    return path


def _reachable(urls: Iterable[str], validators: Sequence[Member]) -> tuple[str, ...]:
    """Leave out loopback addresses, at which the other side would find its own machine, except in a rehearsal."""
    is_rehearsal = all(is_loopback(each.address) for each in validators)
    return tuple(url for url in urls if is_rehearsal or not is_loopback(url))


def has_other_gateways(directory: Path, urls: Sequence[str]) -> bool:
    """Return whether the part in an authority's folder names gateways, and not those at `urls`. Raises ConfigError."""
    part = FoundingCeremony.load(directory).part
    return part.gateways not in ((), _reachable(urls, part.validators))


def partner_sources(directory: Path) -> list[dict[str, str]]:
    """Return the gateways that the other authorities named at the founding, as sources. Raises ConfigError."""
    parts = []
    for path in matching(directory / _OTHER_PARTS, f"*{PART_SUFFIX}"):
        try:
            parts.append(parse_part_text(path.read_text(encoding="utf-8")))
        except (LedgerError, UnicodeError) as error:
            raise ConfigError(f"{path}: {error}") from error
    return _sources_of(parts)


def _sources_of(parts: Iterable[AuthorityPart]) -> list[dict[str, str]]:
    """Plain HTTP across the border must be this side's own choice, so such gateways are left out."""
    urls = ((part.name, url) for part in parts for url in part.gateways)
    return [{"authority": name, "url": url} for name, url in urls if url.startswith("https://") or is_loopback(url)]


def _consecutive_ports(first: Address, count: int) -> list[Address]:
    return [Address(first.host, first.port + number) for number in range(count)]


def _metrics_ports(network: Network) -> dict[str, int]:
    """Give each gateway the first port after its own that no node of this authority has on the same host."""
    used = {at for each in network.validators for at in (each.peer_address, each.service_address, each.http_address)}
    used |= {at for each in network.gateways for at in (each.http_address, each.grpc_address)}
    ports = {}
    for gateway in network.gateways:
        address = gateway.grpc_address
        while address in used:
            address = Address(address.host, address.port + 1)
        _check_unused({}, address, gateway.name)
        used.add(address)
        ports[gateway.name] = address.port
    return ports


def _check_addresses(network: Network) -> None:
    used: dict[Address, str] = {}
    for validator in network.validators:
        if validator.peer_address.host in WILDCARD_HOSTS:
            raise ConfigError(f"{validator.peer_address}: expected an address at which the other side reaches it")
        for address in (validator.peer_address, validator.service_address, validator.http_address):
            _check_unused(used, address, validator.name)
    for gateway in network.gateways:
        check_host(gateway.http_address.host)
        for address in (gateway.http_address, gateway.grpc_address):
            _check_unused(used, address, gateway.name)


def _check_unused(used: dict[Address, str], address: Address, name: str) -> None:
    if address.port > 65_535:
        raise ConfigError(f"{name}: the ports after the given one would exceed 65535, got {address}")
    other = used.setdefault(address, name)
    if other != name:
        raise ConfigError(f"{name}: {address} is one of the ports of {other}: a validator takes three, a gateway two")


@dataclass(frozen=True, slots=True)
class FoundingCeremony:
    """The remaining steps of founding a network, for an authority's folder that `make_part` has created."""

    network: Network
    part: AuthorityPart

    @classmethod
    def load(cls, directory: Path) -> FoundingCeremony:
        """Load an authority's folder. Raises ConfigError if it is not one, or if its part does not match its keys."""
        network = load_network(directory)
        if len(network.authorities) != 1:
            raise ConfigError(f"{network.directory}: expected the folder of one authority, as `network part` makes it")
        name = network.authorities[0].name
        path = network.directory / f"{name}{PART_SUFFIX}"
        try:
            part = parse_part(path.read_bytes())
            for validator in part.validators:
                home = network.directory / "validators" / validator.name
                for file, expected in (("cosigner.key", validator.cosigner_key), ("log.key", part.log_key)):
                    if private_key(home / file).public.material != expected:
                        raise ConfigError(f"{home / file}: is not the key that {path} names")
        except OSError as error:
            raise ConfigError(f"{error.filename}: cannot be read: {error.strerror or error}") from error
        except LedgerError as error:
            raise ConfigError(f"{path}: {error}") from error
        if part.name != name or {each.name for each in part.validators} != {each.name for each in network.validators}:
            raise ConfigError(f"{path}: is not the part of the nodes in {network.directory / 'network.toml'}")
        return cls(network, part)

    def agreement(self, terms: NetworkTerms, parts: Iterable[AuthorityPart], now_ms: int) -> Agreement:
        """Combine the terms, our part and the others' parts into an agreement. Raises Untrue."""
        if terms.time_ms > now_ms + CLOCK_TOLERANCE_MS:
            raise Untrue(
                "clock_behind",
                f"the terms are dated {(terms.time_ms - now_ms) / 1000:.0f} s after now, by this machine's "
                "clock: set it, or have them made again by a machine whose clock is right",
            )
        return Agreement.of(terms, [self.part, *parts])

    def conclude(
        self, agreement: Agreement, received_codes: Sequence[str], copy_from: Sequence[Mapping[str, str]] | None = None
    ) -> Network:
        """Write the nodes' files, if `received_codes` has the fingerprints that the other authorities have read out.

        `copy_from` lists the gateways from which this authority's gateways copy attachments; by default, those in the
        others' parts. On Untrue, Malformed or ConfigError, nothing has been written.
        """
        agreement.check_received_codes(self.part.name, received_codes)
        if exists(self.network.genesis):
            raise ConfigError(
                f"{self.network.genesis}: already exists: this folder belongs to a network. For another one, "
                "begin with `comity network part` in a new folder"
            )
        parties = [
            Party(part.name, part.country, certificates.certificate_pem(part.ca_certificate))
            for part in agreement.parts
        ]
        peers = [Peer(each.name, part.name, each.address) for part in agreement.parts for each in part.validators]
        network = replace(self.network, origin=agreement.terms.origin)
        files = setting_files(network, agreement.genesis, parties, peers, _metrics_ports(network))
        others = [part for part in agreement.parts if part.name != self.part.name]
        files |= {network.directory / _OTHER_PARTS / f"{part.name}{PART_SUFFIX}": part.text() for part in others}
        if copy_from is None:
            copy_from = _sources_of(others)
            if network.gateways and not copy_from:
                raise ConfigError(
                    "the other side's part names no gateway with HTTPS, so your officers could not open its documents: "
                    "name one with --copy-from, or add --no-copy"
                )
        for source in copy_from:
            if source["authority"] not in (part.name for part in agreement.parts):
                raise ConfigError(f"--copy-from: {source['authority']} is not an authority of this network")
        cas = {party.name: party.ca_certificate for party in parties}
        for gateway in network.gateways if copy_from else ():
            files = with_copying(files, gateway.config, copier_id(gateway.authority, gateway.name), copy_from, cas)
        # Write the genesis record last, so that its presence means that the folder is complete.
        files[network.genesis] = files.pop(network.genesis)
        left = [str(path) for path in files if exists(path)]
        if left:
            raise ConfigError(f"an interrupted attempt has left files; remove them first: {' '.join(left)}")
        write_files(files, durable=True)
        return network
