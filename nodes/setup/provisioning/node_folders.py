"""Writes the folders of nodes and authorities, for a rehearsal, a real founding or a new node.

Nothing is overwritten. All files are written or none: after an error, the files of that attempt are removed. A file
whose name ends in `.key` is readable only by its owner. Private keys are unencrypted PKCS #8 PEM.

The caller decides who belongs to the network, and at which address.
"""

import datetime
import json
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from types import MappingProxyType
from typing import Any, Final

from comity._api.runtime.store_record import RECORDS
from comity._ledger.algorithms import PrivateKey
from comity._ledger.atomic_files import PUBLIC_FILE_MODE, sync, write_new_file
from comity._ledger.keys.loader import format_key_file
from comity._ledger.paths import exists, is_dir
from comity._ledger.tlog.note import NoteSigner
from comity._nodes.config import Address, ConfigError
from comity._nodes.validator.transport import certificates

PRIVATE_FILE_MODE = 0o600
PRIVATE_DIRECTORY_MODE = 0o700
PRIVATE_SUFFIX = ".key"

# File contents by path. None stands for a folder that only its owner can access.
type FileContents = dict[Path, bytes | str | None]


@dataclass(frozen=True, slots=True)
class Party:
    """An authority or a neutral party, with the CA that certifies its machines."""

    name: str
    country: str
    ca_certificate: bytes  # PEM; several certificates while one CA replaces another
    # The current CA, if it differs from the one in the genesis record.
    ca_sha256: str = ""


@dataclass(frozen=True, slots=True)
class Peer:
    """A validator's name, party and address, as written into its peers' configuration."""

    name: str
    party: str
    address: str


@dataclass(frozen=True, slots=True)
class ListenAddresses:
    """The addresses on which a validator listens for peers, for its authority's gateways, and for monitoring."""

    peers: Address
    gateways: Address
    http: Address


@dataclass(frozen=True, slots=True)
class NetworkDescription:
    """The description of the network that is written into a validator's folder."""

    origin: str
    genesis: bytes
    policy: str | bytes
    parties: tuple[Party, ...]
    peers: tuple[Peer, ...]  # the validator itself may be among them
    # The signed membership changes since genesis. None for a new network.
    membership: bytes | None = None


MEMBERSHIP = "membership.notes"


def write_files(files: Mapping[Path, bytes | str | None], *, durable: bool = False) -> None:
    """Write all files or none. Raises ConfigError if one already exists or cannot be written.

    Use `durable` for files that cannot be recreated, such as keys that have been announced: they are then synced.
    """
    for path in files:
        if exists(path):
            raise ConfigError(f"{path}: already exists; nothing is overwritten")
    made: list[Path] = []
    try:
        for path, data in files.items():
            for folder in reversed([each for each in path.parents if not exists(each)]):
                folder.mkdir()
                made.append(folder)
            if data is None:
                path.mkdir(mode=PRIVATE_DIRECTORY_MODE)
            else:
                write_new(path, data)
            made.append(path)
        for path in made if durable else ():
            sync(path)
    except BaseException as error:  # also clean up after an interrupt
        for path in reversed(made):
            with suppress(OSError):
                path.rmdir() if is_dir(path) else path.unlink()
        if isinstance(error, OSError):
            raise ConfigError(f"{error.filename}: cannot be written: {error.strerror or error}") from error
        raise


def write_new(path: Path, data: bytes | str, *, durable: bool = False) -> None:
    """Write one new file. Raises OSError, and then leaves no file behind."""
    mode = PRIVATE_FILE_MODE if path.suffix == PRIVATE_SUFFIX else PUBLIC_FILE_MODE
    write_new_file(path, data.encode() if isinstance(data, str) else data, mode, durable=durable)


def toml_text(values: Mapping[str, str | int | list[str]]) -> str:
    # TOML forbids the character DEL in a string, and JSON does not escape it.
    lines = (f"{key} = {json.dumps(value, ensure_ascii=False)}\n" for key, value in values.items())
    return "".join(lines).replace("\x7f", "\\u007f")


def _toml_table(values: Mapping[str, Any], prefix: str = "") -> tuple[str, str]:
    """Return the text of a table's plain values, and that of its subtables, whose names begin with `prefix`."""
    plain, subtables = {}, []
    for key, value in values.items():
        name = prefix + key
        if isinstance(value, Mapping):
            subtables += [f"\n[{name}]\n", *_toml_table(value, f"{name}.")]
        elif isinstance(value, list) and value and isinstance(value[0], Mapping):
            for each in value:
                subtables += [f"\n[[{name}]]\n", *_toml_table(each, f"{name}.")]
        else:
            plain[key] = value
    return toml_text(plain), "".join(subtables)


# --- folder contents --------------------------------------------------------------------------------------------------


def ca_files(directory: Path, ca: certificates.CertificateAuthority) -> FileContents:
    """Return the certificate and key files of a CA."""
    return {directory / "ca.pem": ca.certificate_pem, directory / "ca.key": ca.key_pem}


def authority_files(
    directory: Path, ca: certificates.CertificateAuthority, log_key: NoteSigner, role_keys: Mapping[str, PrivateKey]
) -> FileContents:
    """Return an authority's own files, which it keeps away from the machines that run nodes."""
    files = ca_files(directory, ca) | {directory / "log.key": format_key_file(log_key)}
    for role, key in role_keys.items():
        files |= {directory / f"{role}.key": format_key_file(key), directory / f"{role}.key.pub": key.public.cose_key}
    return files


def validator_keys(
    directory: Path,
    name: str,
    ca: certificates.CertificateAuthority,
    cosigner_key: NoteSigner | None = None,
    log_key: NoteSigner | None = None,
) -> FileContents:
    """Return a validator's certificate and key files. A witness has no signing keys, and an observer no log key."""
    certificate, key_pem = certificates.issue(ca, name, datetime.datetime.now(datetime.UTC))
    files: FileContents = {directory / "certificate.pem": certificate, directory / "certificate.key": key_pem}
    signing = {"cosigner.key": cosigner_key, "log.key": log_key}
    return files | {directory / name: format_key_file(key) for name, key in signing.items() if key is not None}


def validator_settings(
    directory: Path,
    name: str,
    party: str,
    around: NetworkDescription,
    *,
    listen: ListenAddresses,
    gateways: Sequence[str],
    signs: Sequence[str] = ("cosigner", "log"),
    chosen: Mapping[str, Any] = MappingProxyType({}),
) -> FileContents:
    """Return a validator's configuration and network files.

    `signs` names the signing keys that it has, and `chosen` has additional settings and tables.
    """
    files: FileContents = {directory / "genesis.cbor": around.genesis, directory / "network.policy": around.policy}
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
        *_toml_table(chosen),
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


def gateway_keys(directory: Path, name: str, ca: certificates.CertificateAuthority, host: str) -> FileContents:
    """Return a gateway's certificate and key files. The certificate is also valid for `host`."""
    certificate, key_pem = certificates.issue(ca, name, datetime.datetime.now(datetime.UTC), extra_names=[host])
    return {
        directory / "certificate.pem": certificate,
        directory / "certificate.key": key_pem,
        directory / "ca.pem": ca.certificate_pem,
        # Created now, so that they have the same owner as the other files when the folder is mounted.
        directory / "attachments": None,
        directory / RECORDS: None,
    }


# What every new gateway states, because the defaults must keep suiting the files of older ones.
NEW_GATEWAY_SETTINGS: Final[dict[str, Any]] = {"unbound_tokens": False}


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
    chosen: Mapping[str, Mapping[str, Any]] = MappingProxyType({}),
    metrics: Address | None = None,
) -> FileContents:
    """Return a gateway's configuration and policy files.

    `validators` are its authority's validators, with their addresses for gateways. `policy` is its authority's policy.
    `chosen` has additional settings by TOML table, with top-level keys under "". Values may be tables too.
    """
    named = {table: values for table, values in chosen.items() if table not in ("", "attachments") and values}
    top_level, tables = _toml_table(
        {"name": name, "authority": authority, "origin": origin, **chosen.get("", {}), **named}
    )
    parts = [
        f"# Gateway {name} of {authority}. Paths are relative to this file.\n",
        top_level,
        *(() if policy is None else (toml_text({"policy": "network.policy"}),)),
        "\n[listen]\n",
        toml_text({"http": str(http), "grpc": str(grpc)}),
        toml_text({} if metrics is None else {"metrics": str(metrics)}),
        "\n[keys]\n",
        toml_text({"certificate": "certificate.pem", "certificate_key": "certificate.key", "ca_certificate": "ca.pem"}),
        "\n# Telemetry and envelopes: what statements refer to by hash. The one thing of a gateway to be backed up.\n",
        "[attachments]\n",
        *_toml_table({"directory": "attachments", **chosen.get("attachments", {})}, "attachments."),
        tables,
    ]
    for validator, address in validators:
        parts += ["\n[[validators]]\n", toml_text({"name": validator, "address": str(address)})]
    settings: FileContents = {directory / "gateway.toml": "".join(parts)}
    return settings if policy is None else settings | {directory / "network.policy": policy}
