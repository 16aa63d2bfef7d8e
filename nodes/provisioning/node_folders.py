"""Writes the folders of nodes and authorities. A rehearsal, two real authorities and a new node all use it.

Promises: overwrites nothing. All files are written, or none: after an error, the files of that attempt are removed.
Only the owner can read a file whose name ends in `.key`. Private keys are PKCS #8 PEM, unencrypted.

Does not: decide who belongs to the network, or at which address.
"""

from __future__ import annotations

import datetime
import json
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from types import MappingProxyType
from typing import TypeAlias

from comity.ledger.algorithms import PrivateKey
from comity.ledger.atomic_files import PUBLIC_FILE_MODE, sync, write_new_file
from comity.ledger.keys.loader import file_of_key
from comity.ledger.tlog.note import NoteSigner
from comity.nodes.config import Address, ConfigError
from comity.nodes.transport import certificates

PRIVATE_FILE_MODE = 0o600
PRIVATE_DIRECTORY_MODE = 0o700
PRIVATE_SUFFIX = ".key"

# None: a folder for its owner alone.
Files: TypeAlias = dict[Path, bytes | str | None]


@dataclass(frozen=True, slots=True)
class Party:
    """Whose machines a validator believes: an authority or a neutral party, and its CA."""

    name: str
    country: str
    ca_certificate: bytes  # PEM; several while one takes the place of another
    # The CA in force, where the genesis record does not say so.
    ca_sha256: str = ""


@dataclass(frozen=True, slots=True)
class Peer:
    """A validator as the others know it."""

    name: str
    party: str
    address: str


@dataclass(frozen=True, slots=True)
class Listen:
    """Where a validator listens: for other validators, for its authority's gateways, for those who watch it."""

    peers: Address
    gateways: Address
    http: Address


@dataclass(frozen=True, slots=True)
class Surroundings:
    """What a validator is told of its network, beside its own keys."""

    origin: str
    genesis: bytes
    policy: str | bytes
    parties: tuple[Party, ...]
    peers: tuple[Peer, ...]  # the validator itself may be among them
    # The signed changes of the membership since genesis; None where there can be none yet.
    membership: bytes | None = None


MEMBERSHIP = "membership.notes"


def write_files(files: Mapping[Path, bytes | str | None], *, durable: bool = False) -> None:
    """All of them or none. Raises ConfigError if one is there already, or the disk does not take them.

    `durable`: what cannot be made again, as keys that somebody was told of, is to survive a power cut from now on.
    """
    for path in files:
        if path.exists():
            raise ConfigError(f"{path}: is there already; nothing is overwritten")
    made: list[Path] = []
    try:
        for path, data in files.items():
            for folder in reversed([each for each in path.parents if not each.exists()]):
                folder.mkdir()
                made.append(folder)
            if data is None:
                path.mkdir(mode=PRIVATE_DIRECTORY_MODE)
            else:
                write_new(path, data)
            made.append(path)
        for path in made if durable else ():
            sync(path)
    except BaseException as error:  # an interrupt, too, leaves nothing half-made
        for path in reversed(made):
            with suppress(OSError):
                path.rmdir() if path.is_dir() else path.unlink()
        if isinstance(error, OSError):
            raise ConfigError(f"{error.filename}: cannot be written: {error.strerror or error}") from error
        raise


def write_new(path: Path, data: bytes | str, *, durable: bool = False) -> None:
    """One file, which is not there yet. Raises OSError, and then has left none."""
    mode = PRIVATE_FILE_MODE if path.suffix == PRIVATE_SUFFIX else PUBLIC_FILE_MODE
    write_new_file(path, data.encode() if isinstance(data, str) else data, mode, durable=durable)


def toml_text(values: Mapping[str, str | int | list[str]]) -> str:
    return "".join(f"{key} = {json.dumps(value, ensure_ascii=False)}\n" for key, value in values.items())


# --- what is in them -------------------------------------------------------------------------------------------------


def ca_files(directory: Path, ca: certificates.CertificateAuthority) -> Files:
    """The CA of an authority or a neutral party."""
    return {directory / "ca.pem": ca.certificate_pem, directory / "ca.key": ca.key_pem}


def authority_files(
    directory: Path, ca: certificates.CertificateAuthority, log_key: NoteSigner, role_keys: Mapping[str, PrivateKey]
) -> Files:
    """What an authority keeps off the machines that run nodes."""
    files = ca_files(directory, ca) | {directory / "log.key": file_of_key(log_key)}
    for role, key in role_keys.items():
        files |= {directory / f"{role}.key": file_of_key(key), directory / f"{role}.key.pub": key.public.cose_key}
    return files


def validator_keys(
    directory: Path,
    name: str,
    ca: certificates.CertificateAuthority,
    cosigner_key: NoteSigner | None = None,
    log_key: NoteSigner | None = None,
) -> Files:
    """What makes a validator who it is. A witness has neither of the keys that sign, an observer no log key."""
    certificate, key_pem = certificates.issue(ca, name, datetime.datetime.now(datetime.UTC))
    files: Files = {directory / "certificate.pem": certificate, directory / "certificate.key": key_pem}
    signing = {"cosigner.key": cosigner_key, "log.key": log_key}
    return files | {directory / name: file_of_key(key) for name, key in signing.items() if key is not None}


def validator_settings(
    directory: Path,
    name: str,
    party: str,
    around: Surroundings,
    *,
    listen: Listen,
    gateways: Sequence[str],
    signs: Sequence[str] = ("cosigner", "log"),
) -> Files:
    """What a validator knows of the others. `signs`: which keys it has beside that of its certificate."""
    files: Files = {directory / "genesis.cbor": around.genesis, directory / "network.policy": around.policy}
    if around.membership is not None:
        files[directory / MEMBERSHIP] = around.membership
    files |= {directory / "ca" / f"{each.name}.pem": each.ca_certificate for each in around.parties}
    files[directory / "data" / "first-start"] = (
        "This validator has never run. Without this file and without its stores it does not start: it could vote\n"
        "or sign a second time. It removes the file by itself.\n"
    )
    parts = [
        f"# Validator {name} of {party}. Paths are relative to this file.\n",
        toml_text({"name": name, "authority": party, "origin": around.origin}),
        toml_text({"genesis": "genesis.cbor", "policy": "network.policy"}),
        toml_text({} if around.membership is None else {"membership": MEMBERSHIP}),
        toml_text({"data": "data", "gateways": list(gateways)}),
        "\n[listen]\n",
        toml_text({"peers": str(listen.peers), "gateways": str(listen.gateways), "http": str(listen.http)}),
        "\n[keys]\n",
        toml_text({"certificate": "certificate.pem", "certificate_key": "certificate.key"}),
        toml_text({key: f"{key}.key" for key in signs}),
    ]
    for each in around.parties:
        values = {"name": each.name, "country": each.country, "ca_certificate": f"ca/{each.name}.pem"}
        parts += ["\n[[authorities]]\n", toml_text(values)]
        parts.append(toml_text({"ca_sha256": each.ca_sha256} if each.ca_sha256 else {}))
    for peer in around.peers:
        if peer.name != name:
            values = {"name": peer.name, "authority": peer.party, "address": peer.address}
            parts += ["\n[[peers]]\n", toml_text(values)]
    return files | {directory / "validator.toml": "".join(parts)}


def gateway_keys(directory: Path, name: str, ca: certificates.CertificateAuthority, host: str) -> Files:
    """What makes a gateway who it is, to its authority's validators and to those who reach it at `host`."""
    certificate, key_pem = certificates.issue(ca, name, datetime.datetime.now(datetime.UTC), extra_names=[host])
    return {
        directory / "certificate.pem": certificate,
        directory / "certificate.key": key_pem,
        directory / "ca.pem": ca.certificate_pem,
        # Made here, so that it belongs to whoever the rest belongs to where it is mounted.
        directory / "attachments": None,
    }


def gateway_settings(
    directory: Path,
    name: str,
    authority: str,
    origin: str,
    *,
    http: Address,
    grpc: Address,
    validators: Iterable[tuple[str, Address]],
    policy: str | bytes | None = None,
    chosen: Mapping[str, Mapping[str, str | int | list[str]]] = MappingProxyType({}),
) -> Files:
    """`validators`: those of its authority, and where they listen for gateways. `policy`: that of its authority.
    `chosen`: further settings by table; those of no table under "".
    """
    parts = [
        f"# Gateway {name} of {authority}. Paths are relative to this file.\n",
        toml_text({"name": name, "authority": authority, "origin": origin, **chosen.get("", {})}),
        *(() if policy is None else (toml_text({"policy": "network.policy"}),)),
        "\n[listen]\n",
        toml_text({"http": str(http), "grpc": str(grpc)}),
        "\n[keys]\n",
        toml_text({"certificate": "certificate.pem", "certificate_key": "certificate.key", "ca_certificate": "ca.pem"}),
        "\n# Telemetry and envelopes: what statements refer to by hash. The one thing of a gateway to be backed up.\n",
        "[attachments]\n",
        toml_text({"directory": "attachments", **chosen.get("attachments", {})}),
    ]
    for table, values in chosen.items():
        if table not in ("", "attachments") and values:
            parts += [f"\n[{table}]\n", toml_text(values)]
    for validator, address in validators:
        parts += ["\n[[validators]]\n", toml_text({"name": validator, "address": str(address)})]
    settings: Files = {directory / "gateway.toml": "".join(parts)}
    return settings if policy is None else settings | {directory / "network.policy": policy}
