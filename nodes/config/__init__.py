"""Reads the TOML configuration files of a validator and of a gateway. Paths are relative to the file.

A typing error never falls back to a default: an unknown key, a missing key or a value of the wrong type raises a
`ConfigError` that names the file, the line and the key.

It opens no connection and does not read a validator's keys and certificates.
"""

from __future__ import annotations

import ipaddress
import os
import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, fields, replace
from pathlib import Path
from types import UnionType
from typing import TYPE_CHECKING, Any, TypeVar

from comity.api.runtime.tracing import TracingTarget, tracing_is_installed
from comity.ledger.algorithms import PrivateKey
from comity.ledger.errors import Malformed
from comity.ledger.keys.loader import KeyLocation, parse_key_location
from comity.ledger.keys.token_uri import SCHEME
from comity.ledger.parsing.text import UnparsableInput
from comity.ledger.parsing.toml_text import TomlText
from comity.nodes.config._map import read_map_settings

if TYPE_CHECKING:
    from comity.api.gateway.config import CopySettings, GatewayConfig

MAX_CONFIG_BYTES = 256 * 1024
MAX_PORT = 65535
LOG_LEVELS = ("debug", "info", "warning", "error")
MAX_GATEWAY_LIMIT = 1 << 30
_Key = TypeVar("_Key")
MAX_ATTACHMENT_LIMIT = 1 << 50  # for limits in bytes and in days

_match_digest = re.compile(r"[0-9a-f]{64}", re.ASCII).fullmatch


class ConfigError(Exception):
    """The configuration cannot be used; the message names the file and the key."""


@dataclass(frozen=True, slots=True)
class Address:
    host: str
    port: int

    def __str__(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"


@dataclass(frozen=True, slots=True)
class AuthorityEntry:
    """A configured authority: its name, and the only CA that may certify its machines."""

    name: str
    country: str
    # A PEM file. It contains several certificates while one CA replaces another.
    ca_certificate: Path
    # The current CA, if neither the genesis record nor the local copy of the ledger names it yet.
    ca_sha256: bytes | None = None


@dataclass(frozen=True, slots=True)
class PeerEntry:
    name: str
    authority: str
    address: Address


@dataclass(frozen=True, slots=True)
class Tuning:
    """Limits and timing of a validator. The defaults tolerate a machine that occasionally stalls for half a second.

    Switching the interpreter between threads has a measurable cost. So by default there are half as many signature
    threads as cores, and the switch interval is Python's own.
    """

    tick_ms: int = 50
    election_timeout_ticks: int = 20
    heartbeat_ticks: int = 2
    block_max_statements: int = 400
    block_max_bytes: int = 1024 * 1024
    block_interval_ms: int = 30
    block_interval_max_ms: int = 120
    blocks_in_flight: int = 4
    pending_max_statements: int = 20_000
    pending_max_bytes: int = 64 * 1024 * 1024
    order_timeout_ms: int = 3000
    signature_threads: int = field(default_factory=lambda: max(1, (os.cpu_count() or 1) // 2))
    # Use this many processes (30 MB each) instead of those threads, on a machine with spare cores.
    signature_processes: int = 0
    inline_max_bytes: int = 16 * 1024
    # The scrub re-reads and verifies all stored data: its rate (0 disables it), and the pause between passes.
    scrub_bytes_per_s: int = 2 * 1024 * 1024
    scrub_interval_s: int = 3600
    # How many executed entries of the Raft log are retained, and how many bytes. A validator that is no further behind
    # catches up from them, without a snapshot.
    order_tail_entries: int = 100_000
    order_tail_bytes: int = 512 * 1024 * 1024
    # After this many Raft entries, an admitted observer that has never connected no longer delays anything.
    unheard_observer_entries: int = 10_000
    switch_interval_us: int = 5000
    # Daily budget of one participant, depending on its roles (`nodes.intake.budgets`).
    budget_statements: int = 10_000
    budget_bytes: int = 24 * 1024**2
    device_budget_statements: int = 200_000
    device_budget_bytes: int = 128 * 1024**2
    customs_budget_statements: int = 2_000_000
    customs_budget_bytes: int = 2 * 1024**3


@dataclass(frozen=True, slots=True)
class ExtraCosignatureSettings:
    """Settings for extra cosignatures: who cosigns, and how often they are requested."""

    # The policy file that names the cosigners. None uses the policy that both authorities agreed on the ledger.
    policy: Path | None = None
    interval_s: int = 30


@dataclass(frozen=True, slots=True)
class LineSettings:
    """Settings for the line between the authorities."""

    # Whether to dial the validators of other parties. If not, they must dial us.
    dial: bool = True
    # The authority whose validators should lead.
    leader: str | None = None


@dataclass(frozen=True, slots=True)
class ValidatorConfig:
    path: Path
    name: str
    authority: str
    origin: str
    genesis: Path
    policy: Path
    data: Path
    peer_address: Address
    service_address: Address
    http_address: Address | None
    certificate: Path
    certificate_key: Path
    # None if the node does not cosign: a witness has neither key, and an observer may lack its authority's log key.
    cosigner_key: KeyLocation | None
    log_key: KeyLocation | None
    authorities: tuple[AuthorityEntry, ...]
    peers: tuple[PeerEntry, ...]
    gateways: tuple[str, ...]
    # Optional: an ML-DSA-44 key for extra cosignatures, and the settings for collecting them.
    ml_dsa_key: Path | None = None
    further: ExtraCosignatureSettings | None = None
    # A file with the signed membership changes that were in force when this folder was created, in order.
    membership: Path | None = None
    # The key that replaces `log_key` at the height that both authorities have agreed on.
    log_key_next: KeyLocation | None = None
    log_level: str = "info"
    tuning: Tuning = field(default_factory=Tuning)
    tracing: TracingTarget | None = None
    # Optional keys of other algorithms for extra cosignatures.
    sm2_key: Path | None = None
    gost_key: Path | None = None
    line: LineSettings = LineSettings()

    def authority_of(self, validator: str) -> AuthorityEntry:
        """Return the authority of a validator, which may be this node itself."""
        name = self.authority
        if validator != self.name:
            name = next((peer.authority for peer in self.peers if peer.name == validator), "")
        for authority in self.authorities:
            if authority.name == name:
                return authority
        raise ConfigError(f"{self.path}: {validator} is not a validator of this network")


class _Table:
    """Reads one TOML table: removes each key as it is read, and reports any left over as unknown."""

    def __init__(self, path: Path, text: TomlText, where: str, values: Mapping[str, Any]) -> None:
        self._path = path
        self._text = text
        self._where = where
        self._left = dict(values)

    def fault(self, key: str, what: str) -> ConfigError:
        name = f"{self._where}.{key}" if self._where else key
        return ConfigError(f"{self._path}, line {self._text.line_of(name)}: {name}: {what}")

    def _take(self, key: str, kind: type | UnionType, expected: str) -> Any:
        if key not in self._left:
            raise self.fault(key, "is missing")
        value = self._left.pop(key)
        if not isinstance(value, kind) or (kind is not bool and isinstance(value, bool)):
            raise self.fault(key, f"expected {expected}, got {value!r}")
        return value

    def __contains__(self, key: str) -> bool:
        return key in self._left

    def text(self, key: str) -> str:
        value: str = self._take(key, str, "text")
        if not value:
            raise self.fault(key, "is empty")
        return value

    def number(self, key: str, low: int, high: int) -> int:
        value: int = self._take(key, int, "a whole number")
        if not low <= value <= high:
            raise self.fault(key, f"expected {low} to {high}, got {value}")
        return value

    def decimal(self, key: str, low: float, high: float) -> float:
        value = self._take(key, int | float, "a number")
        if not low <= value <= high:
            raise self.fault(key, f"expected {low:g} to {high:g}, got {value}")
        return float(value)

    def truth(self, key: str) -> bool:
        value: bool = self._take(key, bool, "true or false")
        return value

    def digest(self, key: str) -> bytes:
        value = self.text(key)
        if not _match_digest(value):
            raise self.fault(key, f"expected a SHA-256, 64 digits of 0-9 and a-f, got {value!r}")
        return bytes.fromhex(value)

    def file(self, key: str) -> Path:
        text = self.text(key)
        if text.startswith(SCHEME):
            raise self.fault(key, "expected a file: this key cannot be stored in a hardware token")
        return (self._path.parent / text).resolve()

    def signing_key(self, key: str) -> KeyLocation:
        text = self.text(key)
        try:
            return parse_key_location(text, self._path.parent)
        except Malformed as error:
            raise self.fault(key, error.args[0]) from error

    def files(self, key: str) -> tuple[Path, ...]:
        return tuple((self._path.parent / each).resolve() for each in self.texts(key))

    def choice(self, key: str, values: tuple[str, ...]) -> str:
        value = self.text(key)
        if value not in values:
            raise self.fault(key, f"expected {' or '.join(values)}, got {value!r}")
        return value

    def texts(self, key: str) -> tuple[str, ...]:
        values = self._take(key, list, "a list of strings")
        if not all(isinstance(value, str) and value for value in values):
            raise self.fault(key, f"expected a list of strings, got {values!r}")
        return tuple(values)

    def one_or_more_texts(self, key: str) -> tuple[str, ...]:
        """Read a text or a non-empty list of them, without repetitions."""
        values = self.texts(key) if isinstance(self._left.get(key), list) else (self.text(key),)
        if not values:
            raise self.fault(key, "is empty")
        return tuple(dict.fromkeys(values))

    def address(self, key: str) -> Address:
        return parse_address(self.text(key), lambda what: self.fault(key, what))

    def table(self, key: str) -> _Table:
        return _Table(self._path, self._text, self._inside(key), self._take(key, dict, "a table"))

    def _inside(self, key: str) -> str:
        return f"{self._where}.{key}" if self._where else key

    def tables(self, key: str) -> list[_Table]:
        values = self._take(key, list, "a list of tables")
        if not all(isinstance(value, dict) for value in values):
            raise self.fault(key, "expected a list of tables")
        where = self._inside(key)
        return [_Table(self._path, self._text, f"{where}[{number}]", value) for number, value in enumerate(values)]

    def left(self) -> tuple[str, ...]:
        """Return the keys that have not been read yet, for a table whose keys are names."""
        return tuple(self._left)

    def end(self) -> None:
        for key in self._left:
            raise self.fault(key, "is not a known key")


def parse_address(text: str, fail: Any = ValueError) -> Address:
    """Parse `host:port` or `[v6]:port`."""
    host, _, port = text.rpartition(":")
    host = host.removeprefix("[").removesuffix("]")
    if not host or not port.isascii() or not port.isdigit() or not 0 < int(port) <= MAX_PORT:
        raise fail(f"expected host:port, got {text!r}")
    return Address(host, int(port))


def _read(path: Path) -> _Table:
    try:
        data = path.read_bytes()
    except OSError as error:
        raise ConfigError(f"{path}: cannot be read: {error.strerror or error}") from error
    if len(data) > MAX_CONFIG_BYTES:
        raise ConfigError(f"{path}: too large: limit {MAX_CONFIG_BYTES} bytes, got {len(data)}")
    try:
        text = TomlText(data)
    except UnparsableInput as error:
        raise ConfigError(f"{path}: {error}") from error
    return _Table(path, text, "", text.values)


COLLECTOR = "http://127.0.0.1:4318/v1/traces"
_TUNING_LIMITS = {
    "tick_ms": (5, 1000),
    "election_timeout_ticks": (5, 1000),
    "heartbeat_ticks": (1, 100),
    "block_max_statements": (1, 10_000),
    "block_max_bytes": (64 * 1024, 8 * 1024 * 1024),
    "block_interval_ms": (1, 10_000),
    "block_interval_max_ms": (1, 10_000),
    "blocks_in_flight": (1, 64),
    "pending_max_statements": (1, 1_000_000),
    "pending_max_bytes": (64 * 1024, 1024 * 1024 * 1024),
    "order_timeout_ms": (100, 60_000),
    "signature_threads": (1, 64),
    "signature_processes": (0, 64),
    "inline_max_bytes": (0, 1024 * 1024),
    "scrub_bytes_per_s": (0, 1024 * 1024 * 1024),
    "scrub_interval_s": (1, 30 * 24 * 3600),
    "order_tail_entries": (16, 1_000_000_000),
    "unheard_observer_entries": (1, 1_000_000_000),
    "order_tail_bytes": (64 * 1024, 1024 * 1024 * 1024 * 1024),
    "switch_interval_us": (50, 100_000),
    **{f"{role}budget_statements": (1, 10**12) for role in ("", "device_", "customs_")},
    **{f"{role}budget_bytes": (64 * 1024, 10**15) for role in ("", "device_", "customs_")},
}


def _tuning(table: _Table) -> Tuning:
    values = {
        item.name: table.number(item.name, *_TUNING_LIMITS[item.name]) for item in fields(Tuning) if item.name in table
    }
    table.end()
    tuning = Tuning(**values)
    if tuning.election_timeout_ticks < 3 * tuning.heartbeat_ticks:
        raise table.fault("election_timeout_ticks", "expected at least three times tuning.heartbeat_ticks")
    return tuning


def _further(table: _Table) -> ExtraCosignatureSettings:
    policy = table.file("policy") if "policy" in table else None
    interval = {"interval_s": table.number("interval_s", 1, 86_400)} if "interval_s" in table else {}
    table.end()
    return ExtraCosignatureSettings(policy, **interval)


def _line(table: _Table, authorities: tuple[str, ...]) -> LineSettings:
    dial = table.truth("dial") if "dial" in table else True
    leader = table.choice("leader", authorities) if "leader" in table else None
    table.end()
    return LineSettings(dial, leader)


def _code_tables(table: _Table) -> Path:
    from comity.api.formats.codes import CodeTables
    from comity.api.formats.errors import FormatError

    folder = table.file("code_tables")
    try:
        CodeTables(folder).check()
    except FormatError as error:
        raise table.fault("code_tables", str(error)) from error
    return folder


def _tracing(table: _Table) -> TracingTarget:
    if not tracing_is_installed():
        raise table.fault("endpoint", "traces need OpenTelemetry: install comity[tracing]")
    endpoint = table.text("endpoint")
    if not endpoint.startswith(("http://", "https://")):
        raise table.fault("endpoint", f"expected a URL such as {COLLECTOR}, got {endpoint!r}")
    one_in = {"one_in": table.number("one_in", 1, 1_000_000)} if "one_in" in table else {}
    table.end()
    return TracingTarget(endpoint, **one_in)


def load_validator_config(path: str | Path) -> ValidatorConfig:
    """Read `validator.toml`. Raises ConfigError."""
    file = Path(path).resolve()
    table = _read(file)
    listen, keys = table.table("listen"), table.table("keys")
    authorities = []
    for item in table.tables("authorities"):
        named = item.digest("ca_sha256") if "ca_sha256" in item else None
        authorities.append(AuthorityEntry(item.text("name"), item.text("country"), item.file("ca_certificate"), named))
        item.end()
    peers = []
    for item in table.tables("peers"):
        peers.append(PeerEntry(item.text("name"), item.text("authority"), item.address("address")))
        item.end()
    config = ValidatorConfig(
        path=file,
        name=table.text("name"),
        authority=table.text("authority"),
        origin=table.text("origin"),
        genesis=table.file("genesis"),
        policy=table.file("policy"),
        data=table.file("data"),
        peer_address=listen.address("peers"),
        service_address=listen.address("gateways"),
        http_address=listen.address("http") if "http" in listen else None,
        certificate=keys.file("certificate"),
        certificate_key=keys.file("certificate_key"),
        cosigner_key=keys.signing_key("cosigner") if "cosigner" in keys else None,
        log_key=keys.signing_key("log") if "log" in keys else None,
        log_key_next=keys.signing_key("log_next") if "log_next" in keys else None,
        authorities=tuple(authorities),
        peers=tuple(peers),
        gateways=table.texts("gateways"),
        ml_dsa_key=keys.file("ml_dsa") if "ml_dsa" in keys else None,
        sm2_key=keys.file("sm2") if "sm2" in keys else None,
        gost_key=keys.file("gost") if "gost" in keys else None,
        further=_further(table.table("further")) if "further" in table else None,
        membership=table.file("membership") if "membership" in table else None,
        log_level=table.choice("log_level", LOG_LEVELS) if "log_level" in table else "info",
        tuning=_tuning(table.table("tuning")) if "tuning" in table else Tuning(),
        line=_line(table.table("line"), tuple(each.name for each in authorities))
        if "line" in table
        else LineSettings(),
        tracing=_tracing(table.table("tracing")) if "tracing" in table else None,
    )
    for part in (listen, keys, table):
        part.end()
    _check_names(config)
    return config


def _check_names(config: ValidatorConfig) -> None:
    authorities = [authority.name for authority in config.authorities]
    validators = [config.name, *(peer.name for peer in config.peers)]
    for names, what in ((authorities, "authorities"), (validators, "peers"), (list(config.gateways), "gateways")):
        if len(set(names)) != len(names):
            raise ConfigError(f"{config.path}: {what}: a name is listed twice")
    # Peers are not checked: one may belong to a neutral party, whose CA is in the genesis record or a membership
    # change.
    if config.authority not in authorities:
        raise ConfigError(f"{config.path}: authority {config.authority!r} is not listed under authorities")


def _attachment_settings(table: _Table) -> dict[str, Any]:
    """Read `[attachments]` into the members of `GatewayConfig` that it sets."""
    from comity.api.attachments.envelope import EnvelopePrivateKey
    from comity.api.gateway.config import AttachmentLimits

    numbers = [item.name for item in fields(AttachmentLimits) if item.name in table and item.name != "directory"]
    limits = AttachmentLimits(
        table.file("directory"), **{name: table.number(name, 1, MAX_ATTACHMENT_LIMIT) for name in numbers}
    )
    paths = table.files("envelope_keys") if "envelope_keys" in table else ()
    keys = tuple(_key_in(table, "envelope_keys", path, EnvelopePrivateKey.from_pem) for path in paths)
    copying = _copy_settings(table.table("copy")) if "copy" in table else None
    table.end()
    return {"attachments": limits, "envelope_keys": keys, "copying": copying}


def _copy_settings(table: _Table) -> CopySettings:
    from comity.api.gateway.config import CopySettings, CopySource

    sources = []
    # Without sources, the gateway only receives what others push to it.
    listed = "sources" in table
    for item in table.tables("sources") if listed else ():
        url = item.text("url")
        if not re.fullmatch(r"https?://[^\s/?#@]+(/[^\s?#]*)?", url):
            raise item.fault("url", f"expected the address of a gateway, such as https://host:port, got {url!r}")
        ca_certificate = item.file("ca_certificate") if "ca_certificate" in item else None
        sources.append(CopySource(item.text("authority"), url, ca_certificate, "push" in item and item.truth("push")))
        item.end()
    if listed and not sources:
        raise table.fault("sources", "expected at least one gateway to copy from")
    key_file = table.file("key")
    key = _key_in(table, "key", key_file, PrivateKey.from_pem)
    settings = CopySettings(table.text("participant"), key, tuple(sources), key_file=key_file)
    if "rate_bytes_per_s" in table:
        settings = replace(settings, rate_bytes_per_s=table.number("rate_bytes_per_s", 1024, MAX_GATEWAY_LIMIT))
    table.end()
    return settings


def _key_in(table: _Table, setting: str, path: Path, parse: Callable[[bytes], _Key]) -> _Key:
    try:
        with path.open("rb") as file:
            return parse(file.read(MAX_CONFIG_BYTES))
    except OSError as error:
        raise table.fault(setting, f"{path}: cannot be read: {error.strerror or error}") from error
    except Malformed as error:
        raise table.fault(setting, f"{path}: {error.args[0]}") from error


def _networks(table: _Table, key: str) -> tuple[str, ...]:
    networks = table.texts(key)
    for each in networks:
        try:
            ipaddress.ip_network(each)
        except ValueError as error:
            raise table.fault(key, f"expected addresses or networks such as 10.0.0.0/24, got {each!r}") from error
    return networks


def _origins(table: _Table, key: str) -> tuple[str, ...]:
    """Read web origins and normalise them as browsers do: lower case, with no path and no default port."""
    origins = []
    for each in table.texts(key):
        found = re.fullmatch(r"(https?://(?:[a-z0-9.-]+|\[[0-9a-f:]+\]))(:[0-9]{1,5})?/?", each.lower())
        if found is None:
            raise table.fault(key, f"expected origins such as https://portal.example, got {each!r}")
        default_port = ":443" if found[1].startswith("https") else ":80"
        origins.append(found[1] + ("" if found[2] in (None, default_port) else found[2]))
    return tuple(origins)


def load_gateway_config(path: str | Path) -> GatewayConfig:
    """Read `gateway.toml` into the gateway's own configuration type. Raises ConfigError."""
    from comity.api.gateway import config as gateway

    file = Path(path).resolve()
    table = _read(file)
    listen, keys = table.table("listen"), table.table("keys")
    http, grpc = listen.address("http"), listen.address("grpc")
    metrics = listen.address("metrics") if "metrics" in listen else None
    validators = []
    for item in table.tables("validators"):
        address = item.address("address")
        validators.append(gateway.ValidatorEndpoint(item.text("name"), address.host, address.port))
        item.end()
    if not validators:
        raise ConfigError(f"{file}: validators: expected at least one")
    public_tls = None
    if "public_tls" in table:
        public = table.table("public_tls")
        public_tls = gateway.PublicTlsPaths(public.file("certificate"), public.file("certificate_key"))
        public.end()
    limits = gateway.RequestLimits()
    if "limits" in table:
        given = table.table("limits")
        names = [item.name for item in fields(gateway.RequestLimits) if item.name in given]
        limits = gateway.RequestLimits(**{name: given.number(name, 1, MAX_GATEWAY_LIMIT) for name in names})
        given.end()
    attachments = _attachment_settings(table.table("attachments")) if "attachments" in table else {}
    reference = None
    if "reference" in table:
        given = table.table("reference")
        reference = gateway.ReferenceFiles(
            given.files("unlocode") if "unlocode" in given else (),
            given.file("hs") if "hs" in given else None,
            given.choice("unlisted", ("refuse", "report")) == "refuse",
        )
        given.end()
    config = gateway.GatewayConfig(
        name=table.text("name"),
        authority=table.text("authority"),
        origin=table.text("origin"),
        validators=tuple(validators),
        http_host=http.host,
        http_port=http.port,
        grpc_host=grpc.host,
        grpc_port=grpc.port,
        metrics_host=metrics.host if metrics else "",
        metrics_port=metrics.port if metrics else None,
        tls=gateway.TlsPaths(keys.file("certificate"), keys.file("certificate_key"), keys.file("ca_certificate")),
        public_tls=public_tls,
        limits=limits,
        **attachments,
        reference=reference,
        code_tables=_code_tables(table) if "code_tables" in table else None,
        policy=table.file("policy") if "policy" in table else None,
        unbound_tokens=table.truth("unbound_tokens") if "unbound_tokens" in table else True,
        console=table.truth("console") if "console" in table else True,
        trusted_proxies=_networks(table, "trusted_proxies") if "trusted_proxies" in table else gateway.LOOPBACK,
        cors_origins=_origins(table, "cors_origins") if "cors_origins" in table else (),
        map=read_map_settings(table.table("map")) if "map" in table else gateway.MapSettings(),
        tracing=_tracing(table.table("tracing")) if "tracing" in table else None,
        log_level=table.choice("log_level", LOG_LEVELS) if "log_level" in table else "info",
    )
    for part in (listen, keys, table):
        part.end()
    return config
