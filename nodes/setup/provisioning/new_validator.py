"""Creates the folder of a validator that is to join a running network: keys, certificate and configuration.

It copies the network's details from another validator's folder: the genesis record, the CAs, the members and their
addresses, and the membership changes so far. The authority's CA signs the new certificate, so its private key must be
available. A neutral party has its own CA, which is created if necessary.

The file `member` in the folder is one line with the new validator's name, party, address and public key. The validator
joins only when both registrars sign a membership change with that line (`ledger.tlog.membership`).

Nothing is overwritten. A name that a validator has or had, according to the given changes, is refused.
"""

import datetime
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from comity._api.runtime.proxies import is_loopback
from comity._ledger.errors import LedgerError
from comity._ledger.keys.loader import private_key
from comity._ledger.paths import exists, is_vacant
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.membership import MembershipRegister, Step, add_step, ca_credential
from comity._ledger.tlog.note import COSIGNATURE_V1, NoteSigner, format_vkey
from comity._ledger.tlog.signed_changes import split_chain, verify_chain
from comity._nodes.config import Address, AuthorityEntry, ConfigError, Tuning, ValidatorConfig, parse_address
from comity._nodes.config.declared import as_table, settings_of
from comity._nodes.setup.provisioning.additional_gateway import CopiedFiles
from comity._nodes.setup.provisioning.node_folders import (
    FileContents,
    ListenAddresses,
    NetworkDescription,
    Party,
    Peer,
    ca_files,
    validator_keys,
    validator_settings,
    write_files,
)
from comity._nodes.setup.provisioning.rehearsal_network import (
    NEUTRAL_COUNTRY,
    KeyFactory,
    check_node_name,
    generate_software_key,
)
from comity._nodes.validator.transport import certificates

WILDCARD_HOSTS = ("0.0.0.0", "::")
MEMBER = "member"
# The fields of `ValidatorConfig` that `validator_settings` writes, besides the tables of addresses and keys.
_NOT_COPIED = (
    "path",
    "name",
    "authority",
    "origin",
    "genesis",
    "policy",
    "membership",
    "data",
    "gateways",
    "authorities",
    "peers",
)


@dataclass(frozen=True, slots=True)
class NewValidator:
    """A newly created validator: its configuration, its addresses, and the step that adds it to the membership."""

    name: str
    party: str
    config: Path
    peer_address: Address
    service_address: Address
    http_address: Address
    step: Step


@dataclass(frozen=True, slots=True)
class ValidatorAddresses:
    """The host and ports at which a validator is reached, and the host on which it listens."""

    host: str
    peer_port: int
    service_port: int
    http_port: int
    listen_host: str

    def at(self, port: int) -> Address:
        return Address(self.host, port)

    def listening(self, port: int) -> Address:
        return Address(self.listen_host, port)


def make_new_validator(
    directory: Path,
    *,
    name: str,
    like: ValidatorConfig,
    authority_directory: Path,
    addresses: ValidatorAddresses,
    notes: Sequence[bytes] = (),
    party: str | None = None,
    observer: bool = False,
    like_address: Address | None = None,
    new_key: KeyFactory = generate_software_key,
) -> NewValidator:
    """Create a new validator's folder. On ConfigError, nothing has been written.

    - `like`: the configuration of an existing validator of the network.
    - `party`: a neutral party; by default the authority of `like`.
    - `like_address`: where `like` is reached, needed if it listens on all interfaces.
    - `new_key`: creates the cosigner key, possibly in hardware.
    - `observer`: leave out the authority's log key, so that this machine cannot become a voter as it is.
    """
    _check_place(directory, name, like, like_address)
    genesis, genesis_raw = _genesis(like)
    authorities = {authority.name: authority for authority in genesis.authorities}
    neutral = party is not None and party not in authorities
    owner = party if neutral and party is not None else like.authority
    if party is not None and not neutral and party != like.authority:
        raise ConfigError(
            f"{party}: expected the folder of a validator of its own, got one that belongs to {like.authority}"
        )
    ca, files = _authority(authority_directory, owner, new=neutral)
    trusted = {entry.name: _certificates(entry) for entry in like.authorities if entry.name in authorities}
    if not neutral and certificates.certificate_sha256(ca.certificate_pem) not in trusted[owner]:
        raise ConfigError(
            f"{authority_directory}: is not the CA of {owner} that the genesis record or {like.name} names"
        )
    register = _register(genesis, notes, name)
    peers = _peers(like, register, like_address)
    address = str(addresses.at(addresses.peer_port))
    _check_reachable(name, address, peers)
    log_key = None if neutral or observer else _log_key(authority_directory / "log.key")
    key = NoteSigner.of((generate_software_key if neutral else new_key)(f"{name}-cosigner"))
    if neutral:
        credential = ca_credential(certificates.certificate_der(ca.certificate_pem))
    else:
        credential = format_vkey(key.verifier(name, COSIGNATURE_V1))
    try:
        step = add_step(name, owner, address, credential)
    except LedgerError as error:
        raise ConfigError(str(error)) from error
    # An empty ledger knows only the genesis record's CA, so the configuration must name the newest other one.
    parties = [
        Party(
            each.name,
            each.country,
            b"".join(trusted[each.name].values()),
            next((digest.hex() for digest in reversed(trusted[each.name]) if digest != each.ca_sha256), ""),
        )
        for each in genesis.authorities
        if each.name in trusted
    ]
    if neutral:
        parties.append(Party(owner, NEUTRAL_COUNTRY, ca.certificate_pem))
    around = NetworkDescription(
        genesis.origin,
        genesis_raw,
        like.policy.read_bytes(),
        tuple(parties),
        peers,
        b"".join(notes),
    )
    files |= validator_keys(directory, name, ca, None if neutral else key, log_key)
    copies = CopiedFiles(directory)
    files[directory / MEMBER] = step.line()
    files |= validator_settings(
        directory,
        name,
        owner,
        around,
        listen=ListenAddresses(
            *map(addresses.listening, (addresses.peer_port, addresses.service_port, addresses.http_port))
        ),
        gateways=() if neutral else like.gateways,
        signs=() if neutral else ("cosigner",) if observer else ("cosigner", "log"),
        chosen=_copied_settings(like, copies, neutral=neutral),
    )
    write_files(files | copies.files, durable=True)
    return NewValidator(
        name,
        owner,
        directory / "validator.toml",
        addresses.at(addresses.peer_port),
        addresses.at(addresses.service_port),
        addresses.at(addresses.http_port),
        step,
    )


def _copied_settings(like: ValidatorConfig, copies: CopiedFiles, *, neutral: bool) -> dict[str, Any]:
    """Return every setting that does not belong to one machine, so that a new setting is copied too."""
    if neutral:  # another party has its own firewall and collector, and cosigns nothing
        like = replace(like, line=replace(like.line, dial=True), tracing=None, further=None)
    own = [each.name for each in settings_of(ValidatorConfig) if each.key.startswith(("listen.", "keys."))]
    # This default depends on the machine.
    threads = ["signature_threads"] if like.tuning.signature_threads == Tuning().signature_threads else []
    tuning = as_table(like.tuning, copies.copy, without=threads)
    table = as_table(like, copies.copy, without=(*_NOT_COPIED, *own), tuning=tuning)
    return table if like.further is None else {"further": {}} | table  # even an empty table switches them on


def _check_place(directory: Path, name: str, like: ValidatorConfig, like_address: Address | None) -> None:
    """Check the name, that the folder is empty or absent, and that the address of `like` is known."""
    check_node_name(name)
    if like_address is None and like.peer_address.host in WILDCARD_HOSTS:
        raise ConfigError(
            f"{like.name} listens on {like.peer_address}: expected the address at which others reach it too"
        )
    if not is_vacant(directory):
        raise ConfigError(f"{directory}: already exists and is not empty; a validator is never overwritten")


def _check_reachable(name: str, address: str, peers: Sequence[Peer]) -> None:
    """Refuse an address that peers cannot reach: both registrars will sign it, and the name cannot be reused."""
    elsewhere = next((peer for peer in peers if not is_loopback(peer.address)), None)
    if elsewhere is not None and (is_loopback(address) or parse_address(address, ConfigError).host in WILDCARD_HOSTS):
        raise ConfigError(
            f"{name} would be at {address}, where nobody finds it: {elsewhere.name} is at {elsewhere.address}. Say "
            "where the others reach it: --host ADDRESS --base-port PORT"
        )


def _register(genesis: Genesis, notes: Sequence[bytes], name: str) -> MembershipRegister:
    """Return the current register, after checking that the new name has never been used."""
    try:
        register = verify_chain(genesis, notes)[-1]
    except LedgerError as error:
        raise ConfigError(f"the membership changes are invalid: {error}") from error
    if name in register.members or name in register.retired:
        raise ConfigError(f"{name}: a validator has or had this name; a new validator needs a new name")
    return register


def _peers(like: ValidatorConfig, register: MembershipRegister, like_address: Address | None) -> tuple[Peer, ...]:
    """Return the current members and their addresses, without those removed since the other folder was created."""
    peers = {peer.name: Peer(peer.name, peer.authority, str(peer.address)) for peer in like.peers}
    peers[like.name] = Peer(like.name, like.authority, str(like_address or like.peer_address))
    for member in register.members.values():
        if member.address:
            peers.setdefault(member.name, Peer(member.name, member.party, member.address))
    return tuple(peers[name] for name in sorted(peers) if name in register.members)


def _certificates(entry: AuthorityEntry) -> dict[bytes, bytes]:
    """Return the CA certificates that a validator has for an authority, keyed by their hash."""
    try:
        return certificates.certificates_by_sha256(entry.ca_certificate.read_bytes())
    except (OSError, ValueError) as error:
        raise ConfigError(f"{entry.ca_certificate}: is not a certificate: {error}") from error


def known_notes(like: ValidatorConfig) -> list[bytes]:
    """Return the membership changes that another validator's folder was created with."""
    if like.membership is None:
        return []
    try:
        return split_chain(like.membership.read_bytes())
    except (OSError, LedgerError) as error:
        raise ConfigError(f"{like.membership}: {error}") from error


def _genesis(like: ValidatorConfig) -> tuple[Genesis, bytes]:
    try:
        raw = like.genesis.read_bytes()
        return Genesis.decode(raw), raw
    except (OSError, LedgerError) as error:
        raise ConfigError(f"{like.genesis}: {error}") from error


def _authority(directory: Path, name: str, *, new: bool) -> tuple[certificates.CertificateAuthority, FileContents]:
    """Load a CA, or create one for a new neutral party. Return it with any files that must be written."""
    if new and not exists(directory / "ca.key"):
        made = certificates.create_authority(name, NEUTRAL_COUNTRY, datetime.datetime.now(datetime.UTC))
        return made, ca_files(directory, made)
    try:
        ca = certificates.load_authority((directory / "ca.pem").read_bytes(), (directory / "ca.key").read_bytes())
    except (OSError, ValueError) as error:
        raise ConfigError(f"{directory}: expected ca.pem and ca.key of {name}: {error}") from error
    return ca, {}


def _log_key(path: Path) -> NoteSigner:
    try:
        return NoteSigner.of(private_key(path))
    except (OSError, LedgerError) as error:
        raise ConfigError(f"{path}: expected the authority's log key: {error}") from error
