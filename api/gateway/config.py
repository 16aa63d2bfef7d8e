"""What a gateway must be told before it starts. Plain values: reading them from a file is the work of `nodes`.

Every limit is checked before the bytes it limits are parsed.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

from comity.api.attachments.envelope import EnvelopePrivateKey
from comity.api.runtime.tracing import TracingTarget
from comity.ledger.algorithms import PrivateKey

LOOPBACK = ("127.0.0.1", "::1")


class ValidatorEndpoint(NamedTuple):
    """One validator of the gateway's own authority; its certificate must carry `name`."""

    name: str
    host: str
    port: int


@dataclass(frozen=True, slots=True)
class TlsPaths:
    """PEM files for mutual TLS with the validators."""

    certificate: Path
    private_key: Path
    authority_ca: Path


@dataclass(frozen=True, slots=True)
class PublicTlsPaths:
    """PEM files for the gateway's own front, where nothing before it ends TLS."""

    certificate: Path
    private_key: Path


@dataclass(frozen=True, slots=True)
class RequestLimits:
    """Bounds on what one caller, or all of them together, may ask for."""

    sequence_max_bytes: int = 1024 * 1024
    sequence_max_statements: int = 512
    in_flight_max_statements: int = 16_384
    in_flight_max_bytes: int = 64 * 1024 * 1024
    stream_unanswered_max_statements: int = 8_192
    page_items: int = 50
    page_max_items: int = 200
    event_streams_max: int = 512
    submit_timeout_ms: int = 10_000
    final_timeout_ms: int = 30_000
    request_timeout_ms: int = 5_000
    address_share_percent: int = 25
    connections_max: int = 4_096


@dataclass(frozen=True, slots=True)
class AttachmentLimits:
    """Where attachments are kept, how many bytes of them, and for how long."""

    directory: Path
    quota_bytes: int = 8 * 1024**3
    participant_quota_bytes: int = 512 * 1024**2
    telemetry_days: int = 400
    envelope_days: int = 5 * 366


class CopySource(NamedTuple):
    """Another gateway to copy attachments from. `ca_certificate` replaces the system's trusted roots for it."""

    authority: str
    url: str
    ca_certificate: Path | None = None


@dataclass(frozen=True, slots=True)
class CopySettings:
    """How the gateway copies attachments by itself. `participant` is enrolled with the role `auditor` alone."""

    participant: str
    key: PrivateKey = field(repr=False)
    sources: tuple[CopySource, ...]
    rate_bytes_per_s: int = 1024 * 1024


@dataclass(frozen=True, slots=True)
class ReferenceFiles:
    """The operator's tables of places and goods, and whether what is not in them is refused or only reported."""

    unlocode: tuple[Path, ...] = ()
    hs: Path | None = None
    refuse: bool = True


@dataclass(frozen=True, slots=True)
class GatewayConfig:
    """One gateway. A port of 0 lets the system choose; `serve_gateway` reports which it chose.

    `/metrics` is served at `metrics_port` alone, to whoever reaches it; without one, nowhere: how much a border post
    does, and how its validators are, is not for the public.

    `tls` is None only where validators and gateway share a process, as in tests: a validator of the network answers
    nobody without a certificate.

    Without `attachments` the gateway keeps none, and takes no statement that refers to an envelope.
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
    # Whether tokens are taken that name the log alone, and not the authority: those of clients of before.
    unbound_tokens: bool = True
    log_level: str = "info"
    # The policy file by which a certificate has to hold before it is printed; without one none is.
    policy: Path | None = None
    # Whether `/console/` is served.
    console: bool = True
    tracing: TracingTarget | None = None
    # The authority's envelope keys, present and earlier ones. With any, the gateway opens sealed fields and documents.
    envelope_keys: tuple[EnvelopePrivateKey, ...] = field(default=(), repr=False)
    copying: CopySettings | None = None
    # A folder of code tables that replace the built-in ones of national formats.
    code_tables: Path | None = None
    # Addresses or networks whose `X-Forwarded-For` is believed.
    trusted_proxies: tuple[str, ...] = LOOPBACK
    # Web origins whose pages may call the gateway from a browser.
    cors_origins: tuple[str, ...] = ()
