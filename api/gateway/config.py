"""The configuration of a gateway, as plain values. The fields declare the keys of `gateway.toml`, which `nodes` reads.

Every size limit is checked before the input is parsed.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Annotated, NamedTuple
from urllib.parse import urlsplit

from comity.api.attachments.envelope import EnvelopePrivateKey
from comity.api.gateway._shared_storage import SharedStorage
from comity.api.runtime._settings import MAX_ATTACHMENT_LIMIT, MAX_GATEWAY_LIMIT, Key, LogLevel, Matches, Range
from comity.api.runtime.tracing import TracingTarget
from comity.ledger.algorithms import PrivateKey

LOOPBACK = ("127.0.0.1", "::1")

_RequestLimit = Annotated[int, Range(1, MAX_GATEWAY_LIMIT)]
_AttachmentLimit = Annotated[int, Range(1, MAX_ATTACHMENT_LIMIT)]
_GATEWAY_URL = Matches(r"https?://[^\s/?#@]+(/[^\s?#]*)?", "the address of a gateway, such as https://host:port")


class ValidatorEndpoint(NamedTuple):
    """One validator of the gateway's own authority; its certificate must carry `name`."""

    name: str
    host: str
    port: int


@dataclass(frozen=True, slots=True)
class TlsPaths:
    """PEM files for mutual TLS with the validators."""

    certificate: Path
    private_key: Annotated[Path, Key("certificate_key")]
    authority_ca: Annotated[Path, Key("ca_certificate")]


@dataclass(frozen=True, slots=True)
class PublicTlsPaths:
    """PEM files for the gateway's public listeners, if no proxy terminates TLS."""

    certificate: Path
    private_key: Annotated[Path, Key("certificate_key")]


@dataclass(frozen=True, slots=True)
class RequestLimits:
    """Limits on requests, per caller and in total."""

    sequence_max_bytes: _RequestLimit = 1024 * 1024
    sequence_max_statements: _RequestLimit = 512
    in_flight_max_statements: _RequestLimit = 16_384
    in_flight_max_bytes: _RequestLimit = 64 * 1024 * 1024
    stream_unanswered_max_statements: _RequestLimit = 8_192
    page_items: _RequestLimit = 50
    page_max_items: _RequestLimit = 200
    event_streams_max: _RequestLimit = 512
    submit_timeout_ms: _RequestLimit = 10_000
    final_timeout_ms: _RequestLimit = 30_000
    request_timeout_ms: _RequestLimit = 5_000
    address_share_percent: _RequestLimit = 25
    connections_max: _RequestLimit = 4_096


@dataclass(frozen=True, slots=True)
class AttachmentLimits:
    """The attachments folder, its quotas and its retention times. With `shared`, nothing is stored in the folder."""

    directory: Path
    quota_bytes: _AttachmentLimit = 256 * 1024**3  # the tracks of 100 trucks that drive for all of `telemetry_days`
    participant_quota_bytes: _AttachmentLimit = 4 * 1024**3
    telemetry_days: _AttachmentLimit = 400
    envelope_days: _AttachmentLimit = 5 * 366
    shared: SharedStorage | None = None


class CopySource(NamedTuple):
    """Another gateway to copy attachments from. `ca_certificate` replaces the system's trusted roots for it."""

    authority: str
    url: Annotated[str, _GATEWAY_URL]
    ca_certificate: Path | None = None
    # Whether to also send it the files that it lacks, because it cannot dial us.
    push: bool = False


@dataclass(frozen=True, slots=True)
class CopySettings:
    """How the gateway copies attachments by itself. `participant` is enrolled with the role `auditor` alone."""

    participant: str
    key: PrivateKey = field(repr=False)
    sources: tuple[CopySource, ...]
    rate_bytes_per_s: Annotated[int, Range(1024, MAX_GATEWAY_LIMIT)] = 1024 * 1024
    # The file that `key` was read from, for commands that act as this participant.
    key_file: Path | None = None


@dataclass(frozen=True, slots=True)
class ReferenceFiles:
    """The operator's tables of places and goods, and whether unlisted codes are refused or only reported."""

    unlocode: tuple[Path, ...] = ()
    hs: Path | None = None
    refuse: bool = True


@dataclass(frozen=True, slots=True)
class MapSettings:
    """The console's map. `tiles` is a URL template; `places` has latitude and longitude in micro-degrees by code."""

    tiles: str = ""
    attribution: str = ""
    places: Mapping[str, tuple[int, int]] = field(default_factory=dict)

    @property
    def tile_origin(self) -> str:
        """The tile server's origin, for the content security policy; empty if no other host serves the tiles."""
        url = urlsplit(self.tiles)
        return f"{url.scheme}://{url.netloc}" if url.netloc else ""


@dataclass(frozen=True, slots=True)
class GatewayConfig:
    """The configuration of one gateway. Port 0 lets the system choose, and `serve_gateway` reports the chosen port.

    `/metrics` is served only at `metrics_port`, without authentication, and not at all if that is None: traffic figures
    and validator health are not public.

    `tls` is None only if validators and gateway share a process, as in tests. Real validators require a client
    certificate.

    Without `attachments`, the gateway stores no files and accepts no statement that refers to an envelope.
    """

    name: str
    authority: str
    origin: str
    validators: tuple[ValidatorEndpoint, ...]
    http_host: str = "127.0.0.1"
    http_port: int = 0
    grpc_host: str = "127.0.0.1"
    grpc_port: int = 0
    metrics_host: str = "127.0.0.1"
    metrics_port: int | None = None
    tls: TlsPaths | None = None
    public_tls: PublicTlsPaths | None = None
    limits: RequestLimits = field(default_factory=RequestLimits)
    attachments: AttachmentLimits | None = None
    reference: ReferenceFiles | None = None
    # Whether to accept tokens from older clients that name only the log and not the authority.
    unbound_tokens: bool = True
    log_level: LogLevel = "info"
    # The policy file that a crossing certificate must pass before it is printed. Without it, printing is off.
    policy: Path | None = None
    # Whether `/console/` is served.
    console: bool = True
    tracing: TracingTarget | None = None
    # The authority's envelope keys, present and earlier ones. With any, the gateway opens sealed fields and documents.
    envelope_keys: tuple[EnvelopePrivateKey, ...] = field(default=(), repr=False)
    copying: CopySettings | None = None
    # A folder of code tables that replace the built-in ones of national formats.
    code_tables: Path | None = None
    # Addresses or networks whose `X-Forwarded-For` is trusted.
    trusted_proxies: tuple[str, ...] = LOOPBACK
    # Web origins whose pages may call the gateway from a browser.
    cors_origins: tuple[str, ...] = ()
    map: MapSettings = field(default_factory=MapSettings)
    # Trust files of the ledgers whose crossing certificates this gateway checks when declarations cite them.
    other_ledgers: tuple[Path, ...] = field(default=(), kw_only=True)
    # The names that the console shows for countries and territories, by language and ISO 3166 code.
    country_names: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    # By post: an earlier median time at the border in ms, and its source.
    baselines: Mapping[str, tuple[int, str]] = field(default_factory=dict, kw_only=True)
