"""Reads `validator.toml`. It does not read the keys and certificates that the file names."""

from __future__ import annotations

import os
from dataclasses import dataclass, field, fields
from pathlib import Path

from comity.api.runtime.tracing import TracingTarget
from comity.ledger.keys.loader import KeyLocation
from comity.ledger.tlog.membership import MAX_NUMBER
from comity.nodes.config._observability import read_log_level, read_tracing
from comity.nodes.config._table import Address, ConfigError, ConfigTable, read_config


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
class LinkSettings:
    """Settings for the link between the authorities."""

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
    line: LinkSettings = LinkSettings()
    # The last membership change whose end this validator may estimate, or take from the other authority.
    estimate_ends_up_to: int = 0

    def authority_of(self, validator: str) -> AuthorityEntry:
        """Return the authority of a validator, which may be this node itself."""
        name = self.authority
        if validator != self.name:
            name = next((peer.authority for peer in self.peers if peer.name == validator), "")
        for authority in self.authorities:
            if authority.name == name:
                return authority
        raise ConfigError(f"{self.path}: {validator} is not a validator of this network")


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


def _tuning(table: ConfigTable) -> Tuning:
    values = {
        item.name: table.number(item.name, *_TUNING_LIMITS[item.name]) for item in fields(Tuning) if item.name in table
    }
    table.end()
    tuning = Tuning(**values)
    if tuning.election_timeout_ticks < 3 * tuning.heartbeat_ticks:
        raise table.fault("election_timeout_ticks", "expected at least three times tuning.heartbeat_ticks")
    return tuning


def _further(table: ConfigTable) -> ExtraCosignatureSettings:
    policy = table.file("policy") if "policy" in table else None
    interval = {"interval_s": table.number("interval_s", 1, 86_400)} if "interval_s" in table else {}
    table.end()
    return ExtraCosignatureSettings(policy, **interval)


def _line(table: ConfigTable, authorities: tuple[str, ...]) -> LinkSettings:
    dial = table.flag("dial", True)
    leader = table.choice("leader", authorities) if "leader" in table else None
    table.end()
    return LinkSettings(dial, leader)


def load_validator_config(path: str | Path) -> ValidatorConfig:
    """Read `validator.toml`. Raises ConfigError."""
    file = Path(path).resolve()
    table = read_config(file)
    listen, keys = table.subtable("listen"), table.subtable("keys")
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
        further=_further(table.subtable("further")) if "further" in table else None,
        membership=table.file("membership") if "membership" in table else None,
        estimate_ends_up_to=table.number("estimate_ends_up_to", 0, MAX_NUMBER, 0),
        log_level=read_log_level(table),
        tuning=_tuning(table.subtable("tuning")) if "tuning" in table else Tuning(),
        line=_line(table.subtable("line"), tuple(each.name for each in authorities))
        if "line" in table
        else LinkSettings(),
        tracing=read_tracing(table.subtable("tracing")) if "tracing" in table else None,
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
