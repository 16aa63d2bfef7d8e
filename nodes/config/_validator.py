"""Reads `validator.toml`. It does not read the keys and certificates that the file names."""

from __future__ import annotations

import os
from dataclasses import dataclass, field
from pathlib import Path
from typing import Annotated

from comity.api.runtime._settings import Key, LogLevel, Range
from comity.api.runtime.tracing import TracingTarget
from comity.ledger.keys.loader import KeyLocation
from comity.ledger.tlog.membership import MAX_NUMBER
from comity.nodes.config._declared import read_table
from comity.nodes.config._observability import read_tracing
from comity.nodes.config._table import Address, ConfigError, read_config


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

    tick_ms: Annotated[int, Range(5, 1000)] = 50
    election_timeout_ticks: Annotated[int, Range(5, 1000)] = 20
    heartbeat_ticks: Annotated[int, Range(1, 100)] = 2
    block_max_statements: Annotated[int, Range(1, 10_000)] = 400
    block_max_bytes: Annotated[int, Range(64 * 1024, 8 * 1024**2)] = 1024 * 1024
    block_interval_ms: Annotated[int, Range(1, 10_000)] = 30
    block_interval_max_ms: Annotated[int, Range(1, 10_000)] = 120
    blocks_in_flight: Annotated[int, Range(1, 64)] = 4
    pending_max_statements: Annotated[int, Range(1, 1_000_000)] = 20_000
    pending_max_bytes: Annotated[int, Range(64 * 1024, 1024**3)] = 64 * 1024 * 1024
    order_timeout_ms: Annotated[int, Range(100, 60_000)] = 3000
    signature_threads: Annotated[int, Range(1, 64)] = field(default_factory=lambda: max(1, (os.cpu_count() or 1) // 2))
    # Use this many processes (30 MB each) instead of those threads, on a machine with spare cores.
    signature_processes: Annotated[int, Range(0, 64)] = 0
    inline_max_bytes: Annotated[int, Range(0, 1024**2)] = 16 * 1024
    # The scrub re-reads and verifies all stored data: its rate (0 disables it), and the pause between passes.
    scrub_bytes_per_s: Annotated[int, Range(0, 1024**3)] = 2 * 1024 * 1024
    scrub_interval_s: Annotated[int, Range(1, 30 * 24 * 3600)] = 3600
    # How many executed entries of the Raft log are retained, and how many bytes. A validator that is no further behind
    # catches up from them, without a snapshot.
    order_tail_entries: Annotated[int, Range(16, 10**9)] = 100_000
    order_tail_bytes: Annotated[int, Range(64 * 1024, 1024**4)] = 512 * 1024 * 1024
    # After this many Raft entries, an admitted observer that has never connected no longer delays anything.
    unheard_observer_entries: Annotated[int, Range(1, 10**9)] = 10_000
    switch_interval_us: Annotated[int, Range(50, 100_000)] = 5000
    # Daily budget of one participant, depending on its roles (`nodes.intake.budgets`).
    budget_statements: Annotated[int, Range(1, 10**12)] = 10_000
    budget_bytes: Annotated[int, Range(64 * 1024, 10**15)] = 24 * 1024**2
    device_budget_statements: Annotated[int, Range(1, 10**12)] = 200_000
    device_budget_bytes: Annotated[int, Range(64 * 1024, 10**15)] = 128 * 1024**2
    customs_budget_statements: Annotated[int, Range(1, 10**12)] = 2_000_000
    customs_budget_bytes: Annotated[int, Range(64 * 1024, 10**15)] = 2 * 1024**3


@dataclass(frozen=True, slots=True)
class ExtraCosignatureSettings:
    """Settings for extra cosignatures: who cosigns, and how often they are requested."""

    # The policy file that names the cosigners. None uses the policy that both authorities agreed on the ledger.
    policy: Path | None = None
    interval_s: Annotated[int, Range(1, 86_400)] = 30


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
    peer_address: Annotated[Address, Key("listen.peers")]
    service_address: Annotated[Address, Key("listen.gateways")]
    http_address: Annotated[Address | None, Key("listen.http")]
    certificate: Annotated[Path, Key("keys.certificate")]
    certificate_key: Annotated[Path, Key("keys.certificate_key")]
    # None if the node does not cosign: a witness has neither key, and an observer may lack its authority's log key.
    cosigner_key: Annotated[KeyLocation | None, Key("keys.cosigner")]
    log_key: Annotated[KeyLocation | None, Key("keys.log")]
    authorities: tuple[AuthorityEntry, ...]
    peers: tuple[PeerEntry, ...]
    gateways: tuple[str, ...]
    # Optional: an ML-DSA-44 key for extra cosignatures, and the settings for collecting them.
    ml_dsa_key: Annotated[Path | None, Key("keys.ml_dsa")] = None
    further: ExtraCosignatureSettings | None = None
    # A file with the signed membership changes that were in force when this folder was created, in order.
    membership: Path | None = None
    # The key that replaces `log_key` at the height that both authorities have agreed on.
    log_key_next: Annotated[KeyLocation | None, Key("keys.log_next")] = None
    log_level: LogLevel = "info"
    tuning: Tuning = field(default_factory=Tuning)
    tracing: TracingTarget | None = None
    # Optional keys of other algorithms for extra cosignatures.
    sm2_key: Annotated[Path | None, Key("keys.sm2")] = None
    gost_key: Annotated[Path | None, Key("keys.gost")] = None
    line: LinkSettings = LinkSettings()
    # The last membership change whose end this validator may estimate, or take from the other authority.
    estimate_ends_up_to: Annotated[int, Range(0, MAX_NUMBER)] = 0

    def authority_of(self, validator: str) -> AuthorityEntry:
        """Return the authority of a validator, which may be this node itself."""
        name = self.authority
        if validator != self.name:
            name = next((peer.authority for peer in self.peers if peer.name == validator), "")
        for authority in self.authorities:
            if authority.name == name:
                return authority
        raise ConfigError(f"{self.path}: {validator} is not a validator of this network")


def load_validator_config(path: str | Path) -> ValidatorConfig:
    """Read `validator.toml`. Raises ConfigError."""
    file = Path(path).resolve()
    table = read_config(file)
    config = read_table(ValidatorConfig, table, {"tracing": read_tracing}, path=file)
    if config.tuning.election_timeout_ticks < 3 * config.tuning.heartbeat_ticks:
        raise table.fault("tuning.election_timeout_ticks", "expected at least three times tuning.heartbeat_ticks")
    _check_names(config)
    authorities = [authority.name for authority in config.authorities]
    if config.line.leader not in (None, *authorities):
        raise table.fault("line.leader", f"expected {' or '.join(authorities)}, got {config.line.leader!r:.80}")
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
