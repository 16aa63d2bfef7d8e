"""The configuration of a gateway, as plain values. The fields declare the keys of `gateway.toml`, which `nodes` reads.

Every size limit is checked before the input is parsed.
"""

import ssl
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Annotated, NamedTuple
from urllib.parse import urlsplit

from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._api.gateway.shared_storage import SharedStorage
from comity._api.runtime.proxies import is_loopback
from comity._api.runtime.settings import MAX_ATTACHMENT_LIMIT, MAX_GATEWAY_LIMIT, Key, LogLevel, Matches, Range
from comity._api.runtime.tls import context_without_cas, tls_context
from comity._api.runtime.tracing import TracingTarget
from comity._ledger.algorithms import PrivateKey

LOOPBACK = ("127.0.0.1", "::1")

_RequestLimit = Annotated[int, Range(1, MAX_GATEWAY_LIMIT)]
_AttachmentLimit = Annotated[int, Range(1, MAX_ATTACHMENT_LIMIT)]
_GATEWAY_URL = Matches(r"https?://[^\s/?#@]+(/[^\s?#]*)?", "the address of a gateway, such as https://host:port")


class ValidatorEndpoint(NamedTuple):
    """One validator of the gateway's own authority; its certificate must carry `name`."""

    #: The validator's name.
    name: str
    host: str
    port: int


@dataclass(frozen=True, slots=True)
class TlsPaths:
    """PEM files for mutual TLS with the validators."""

    #: The TLS certificate that the gateway presents to validators, a PEM file.
    certificate: Path
    #: The private key of that certificate.
    private_key: Annotated[Path, Key("certificate_key")]
    #: The PEM file of the CA that certifies its validators.
    authority_ca: Annotated[Path, Key("ca_certificate")]


@dataclass(frozen=True, slots=True)
class PublicTlsPaths:
    """PEM files for the gateway's public listeners, if no proxy terminates TLS."""

    #: The TLS certificate for both public ports, a PEM file.
    certificate: Path
    #: The private key of that certificate.
    private_key: Annotated[Path, Key("certificate_key")]


@dataclass(frozen=True, slots=True)
class RequestLimits:
    """Limits on requests, per caller and in total."""

    #: The largest size of a batch request.
    sequence_max_bytes: _RequestLimit = 1024 * 1024
    #: The most statements in a batch request.
    sequence_max_statements: _RequestLimit = 512
    #: How many statements may be unanswered. More get 429.
    in_flight_max_statements: _RequestLimit = 16_384
    #: The largest total size of unanswered statements.
    in_flight_max_bytes: _RequestLimit = 64 * 1024 * 1024
    #: How many statements may be unanswered on one gRPC stream.
    stream_unanswered_max_statements: _RequestLimit = 8_192
    #: The default size of a page.
    page_items: _RequestLimit = 50
    #: The largest size of a page.
    page_max_items: _RequestLimit = 200
    #: How many event streams may be open. One participant may use an eighth.
    event_streams_max: _RequestLimit = 512
    #: How long to wait until a statement is ordered.
    submit_timeout_ms: _RequestLimit = 10_000
    #: How long to wait until it is final, before answering `committed`.
    final_timeout_ms: _RequestLimit = 30_000
    #: How long to wait for a validator's response.
    request_timeout_ms: _RequestLimit = 5_000
    #: The [share](docs/reference/nodes.md#capacity) of the capacity that one address may use.
    address_share_percent: _RequestLimit = 25
    #: The most HTTP connections. At most half the file descriptors are used for them.
    connections_max: _RequestLimit = 4_096


@dataclass(frozen=True, slots=True)
class AttachmentLimits:
    """The attachments folder, its quotas and its retention times. With `shared`, nothing is stored in the folder."""

    #: The folder for attachments.
    directory: Path
    #: The total [quota](docs/reference/storage.md#disk-space).
    quota_bytes: _AttachmentLimit = 6 * 1024**4  # a busy post's photos and tracks, for as long as they are kept
    #: The quota of one participant.
    participant_quota_bytes: _AttachmentLimit = 4 * 1024**3
    #: How long tracks are kept.
    telemetry_days: _AttachmentLimit = 400
    #: How long envelopes, goods lists, documents and photos are kept.
    envelope_days: _AttachmentLimit = 5 * 366
    shared: SharedStorage | None = None
    #: The share of the total quota, or of a smaller disk, that one lane may use if that exceeds a participant's quota.
    terminal_share_percent: Annotated[int, Range(1, 100)] = 25


class CopySource(NamedTuple):
    """Another gateway to copy attachments from. `ca_certificate` replaces the system's trusted roots for it."""

    #: The authority of the other gateway.
    authority: str
    #: Its address.
    url: Annotated[str, _GATEWAY_URL]
    #: The CA of its public TLS certificate, in place of the system's CAs.
    ca_certificate: Path | None = None
    #: Whether to also send it the files that it lacks, because it cannot dial this gateway.
    push: bool = False
    #: That authority's own CA, which is trusted in addition.
    authority_ca: Path | None = None

    def tls_context(self) -> ssl.SSLContext:
        """Return the context that verifies the other gateway. Raises OSError."""
        if self.url.startswith("http://"):
            return context_without_cas()
        path = self.ca_certificate
        try:
            context = tls_context(path)
            if (path := self.authority_ca) is not None:
                context.load_verify_locations(path)
        except OSError as error:
            raise OSError(f"{path}: cannot be read as a CA certificate: {error}") from error
        return context


@dataclass(frozen=True, slots=True)
class CopySettings:
    """How the gateway copies attachments by itself. `participant` is enrolled with the role `auditor` alone."""

    #: The participant id with which the gateway copies.
    participant: str
    #: The file with that participant's private key.
    key: PrivateKey = field(repr=False)
    sources: tuple[CopySource, ...]
    #: The total rate of downloads, and the rate of pushing to each source.
    rate_bytes_per_s: Annotated[int, Range(1024, MAX_GATEWAY_LIMIT)] = 1024 * 1024
    # The file that `key` was read from, for commands that act as this participant.
    key_file: Path | None = None


@dataclass(frozen=True, slots=True)
class ReferenceFiles:
    """The operator's tables of places and goods, and whether unlisted codes are refused or only reported."""

    #: The files of places.
    unlocode: tuple[Path, ...] = ()
    #: The file of goods codes.
    hs: Path | None = None
    refuse: bool = True


@dataclass(frozen=True, slots=True)
class MapSettings:
    """The console's map. `tiles` is a URL template; `places` has latitude and longitude in micro-degrees by code."""

    #: The URL template of the map's tiles, such as `https://tiles.example/{z}/{x}/{y}.png`.
    tiles: str = ""
    #: The text that the tiles' licence requires on the map.
    attribution: str = ""
    places: Mapping[str, tuple[int, int]] = field(default_factory=dict)

    @property
    def tile_origin(self) -> str:
        """The tile server's origin, for the content security policy; empty if no other host serves the tiles."""
        url = urlsplit(self.tiles)
        return f"{url.scheme}://{url.netloc}" if url.netloc else ""


@dataclass(frozen=True, slots=True)
class WatchedProgram:
    #: Its name in the conditions and in the upgrade plan.
    name: str
    #: The address at which it serves metrics.
    metrics: Annotated[str, Matches(r"([\w.-]+|\[[0-9a-fA-F:]+\]):[0-9]{1,5}", "host:port")]


@dataclass(frozen=True, slots=True)
class GatewayConfig:
    """The configuration of one gateway. Port 0 lets the system choose, and `serve_gateway` reports the chosen port.

    `/metrics` is served only at `metrics_port`, without authentication, and not at all if that is None: traffic figures
    and validator health are not public.

    `tls` is None only if validators and gateway share a process, as in tests. Real validators require a client
    certificate.

    Without `attachments`, the gateway stores no files and accepts no statement that refers to an envelope.
    """

    #: The gateway's name, as in its TLS certificate and in `validator.toml`.
    name: str
    #: Its authority.
    authority: str
    #: The ledger's name.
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
    #: Whether it is meant to serve other machines without `[public_tls]`, as behind a proxy on a protected network.
    plaintext: bool = field(default=False, kw_only=True)
    limits: RequestLimits = field(default_factory=RequestLimits)
    attachments: AttachmentLimits | None = None
    reference: ReferenceFiles | None = None
    #: Whether to accept read tokens that name only the origin, and not the authority. The other side's gateway could
    #: reuse those here. Set it to `false` once `comity_gateway_unbound_tokens` stops growing.
    unbound_tokens: bool = True
    #: The least severe events to log.
    log_level: LogLevel = "info"
    #: The trust file or policy file that a crossing certificate must pass before it is printed. Without it, printing is
    #: off.
    policy: Path | None = None
    #: Whether to serve the console.
    console: bool = True
    tracing: TracingTarget | None = None
    # The authority's envelope keys, present and earlier ones. With any, the gateway opens sealed fields and documents.
    envelope_keys: tuple[EnvelopePrivateKey, ...] = field(default=(), repr=False)
    copying: CopySettings | None = None
    #: A folder of code tables that replace the built-in ones of national formats.
    code_tables: Path | None = None
    #: The addresses or networks of [proxies](docs/guides/gateways.md#a-reverse-proxy) whose `X-Forwarded-For` is
    #: trusted.
    trusted_proxies: tuple[str, ...] = LOOPBACK
    #: The web origins whose pages may [call the gateway](docs/reference/nodes.md#calls-from-a-browser).
    cors_origins: tuple[str, ...] = ()
    map: MapSettings = field(default_factory=MapSettings)
    #: The trust files of the ledgers whose crossing certificates this gateway checks when declarations cite them. They
    #: are read again when they change.
    other_ledgers: tuple[Path, ...] = field(default=(), kw_only=True)
    #: The console's names of countries and territories, in place of the browser's. They are given by language and ISO
    #: 3166 code, as in `zh.HK = "中国香港"`.
    country_names: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    watched: tuple[WatchedProgram, ...] = field(default=(), kw_only=True)
    # By post: an earlier median time at the border in ms, and its source.
    baselines: Mapping[str, tuple[int, str]] = field(default_factory=dict, kw_only=True)

    @property
    def lacks_tls(self) -> bool:
        """Whether other machines reach it without TLS, although its file does not say that they should."""
        hosts = (f"[{host}]" if ":" in host else host for host in (self.http_host, self.grpc_host))
        return self.public_tls is None and not self.plaintext and not all(map(is_loopback, hosts))
