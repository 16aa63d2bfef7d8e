"""Reads `validator.toml`. It does not read the keys and certificates that the file names."""

import os
from dataclasses import dataclass, field
from pathlib import Path
from typing import Annotated

from comity._api.runtime.settings import Key, LogLevel, Range
from comity._api.runtime.tracing import TracingTarget
from comity._ledger.keys.loader import KeyLocation
from comity._ledger.tlog.membership import MAX_NUMBER
from comity._nodes.config.declared import read_table
from comity._nodes.config.observability import read_tracing
from comity._nodes.config.table import Address, ConfigError, read_config


@dataclass(frozen=True, slots=True)
class AuthorityEntry:
    """A configured authority: its name, and the only CA that may certify its machines."""

    #: The authority's name.
    name: str
    #: Its ISO 3166 code of two letters.
    country: str
    #: The PEM file of its CA. It contains both certificates while one CA replaces another.
    ca_certificate: Path
    #: The current CA, if the local ledger does not name it yet, or the PEM file no longer has the founding CA.
    ca_sha256: bytes | None = None


@dataclass(frozen=True, slots=True)
class PeerEntry:
    #: The validator's name.
    name: str
    #: Its authority.
    authority: str
    #: Its `listen.peers`, as it is reached from here.
    address: Address


@dataclass(frozen=True, slots=True)
class Tuning:
    """Limits and timing of a validator. The defaults tolerate a machine that occasionally stalls for half a second.

    Switching the interpreter between threads has a measurable cost. So by default there are half as many signature
    threads as cores, and the switch interval is Python's own.
    """

    #: The length of a Raft tick.
    tick_ms: Annotated[int, Range(5, 1000)] = 50
    #: The wait for a leader, which is randomised up to double. At least three heartbeats.
    election_timeout_ticks: Annotated[int, Range(5, 1000)] = 20
    #: The time between the leader's heartbeats.
    heartbeat_ticks: Annotated[int, Range(1, 100)] = 2
    #: The most statements in a block.
    block_max_statements: Annotated[int, Range(1, 10_000)] = 400
    #: The largest total size of a block's statements.
    block_max_bytes: Annotated[int, Range(64 * 1024, 8 * 1024**2)] = 1024 * 1024
    #: The shortest time between blocks.
    block_interval_ms: Annotated[int, Range(1, 10_000)] = 30
    #: The time between blocks while the last block is not final and the next is not full. A long backlog
    #: lengthens it up to fivefold. At other times, load lengthens `block_interval_ms` to at most half of this.
    block_interval_max_ms: Annotated[int, Range(1, 10_000)] = 120
    #: How many blocks may be proposed but not yet executed. A long link gets more.
    blocks_in_flight: Annotated[int, Range(1, 64)] = 4
    #: How many statements may be queued. More are refused.
    pending_max_statements: Annotated[int, Range(1, 1_000_000)] = 20_000
    #: The largest total size of queued statements.
    pending_max_bytes: Annotated[int, Range(64 * 1024, 1024**3)] = 64 * 1024 * 1024
    #: A statement that is not ordered within this time must be sent again.
    order_timeout_ms: Annotated[int, Range(100, 60_000)] = 3000
    #: How many threads verify signatures. The default is half the cores.
    signature_threads: Annotated[int, Range(1, 64)] = field(default_factory=lambda: max(1, (os.cpu_count() or 1) // 2))
    #: How many processes (30 MB each) verify signatures in place of threads. Set 1 if you have four or more cores.
    #: A killed process is restarted three times, and then threads take over (`checking_process_gone` in the log).
    signature_processes: Annotated[int, Range(0, 64)] = 0
    #: Larger blocks are executed in a thread.
    inline_max_bytes: Annotated[int, Range(0, 1024**2)] = 16 * 1024
    #: The rate at which the [scrub](docs/reference/nodes.md#damaged-disks) verifies stored data. 0 disables it.
    scrub_bytes_per_s: Annotated[int, Range(0, 1024**3)] = 2 * 1024 * 1024
    #: The pause between the scrub's passes.
    scrub_interval_s: Annotated[int, Range(1, 30 * 24 * 3600)] = 3600
    #: How many executed blocks the Raft log keeps. A validator that is further behind needs a snapshot.
    #: `comity_order_first_index` is the first block that is kept.
    order_tail_entries: Annotated[int, Range(16, 10**9)] = 100_000
    #: The largest total size of those blocks. The limit that is reached first applies.
    order_tail_bytes: Annotated[int, Range(64 * 1024, 1024**4)] = 512 * 1024 * 1024
    #: After this many blocks, an admitted observer that has never connected no longer holds back the protocol version.
    unheard_observer_entries: Annotated[int, Range(1, 10**9)] = 10_000
    #: Python's interval for switching between threads.
    switch_interval_us: Annotated[int, Range(50, 100_000)] = 5000
    #: The daily [budget](#budgets) of a participant whose role is not named below.
    budget_statements: Annotated[int, Range(1, 10**12)] = 10_000
    #: The same in bytes.
    budget_bytes: Annotated[int, Range(64 * 1024, 10**15)] = 24 * 1024**2
    #: The daily budget of a truck, a terminal or an electronic seal.
    device_budget_statements: Annotated[int, Range(1, 10**12)] = 200_000
    #: The same in bytes.
    device_budget_bytes: Annotated[int, Range(64 * 1024, 10**15)] = 128 * 1024**2
    #: The daily budget of an officer, a registrar or a customs system.
    customs_budget_statements: Annotated[int, Range(1, 10**12)] = 2_000_000
    #: The same in bytes.
    customs_budget_bytes: Annotated[int, Range(64 * 1024, 10**15)] = 2 * 1024**3


@dataclass(frozen=True, slots=True)
class ExtraCosignatureSettings:
    """Settings for extra cosignatures: who cosigns, and how often they are requested."""

    #: The policy file that names the cosigners. Without it, the policy that was agreed on the ledger applies.
    policy: Path | None = None
    #: How often their cosignatures are collected.
    interval_s: Annotated[int, Range(1, 86_400)] = 30


@dataclass(frozen=True, slots=True)
class LinkSettings:
    """Settings for the link between the authorities."""

    #: Whether to dial the validators of other parties. If not, they must dial this one.
    dial: bool = True
    #: The authority whose validators should lead. Set the same on every validator.
    leader: str | None = None


@dataclass(frozen=True, slots=True)
class ValidatorConfig:
    path: Path
    #: The validator's name, as in its TLS certificate and in the membership.
    name: str
    #: Its authority, one of `[[authorities]]`.
    authority: str
    #: The ledger's name.
    origin: str
    #: The file with the genesis record.
    genesis: Path
    #: A trust file or a policy file. Later changes are followed automatically. A trust file decides which checkpoint
    #: was the last of each period.
    policy: Path
    #: The folder for the ledger, the Raft log and evidence.
    data: Path
    #: The address for other validators.
    peer_address: Annotated[Address, Key("listen.peers")]
    #: The address for the authority's gateways.
    service_address: Annotated[Address, Key("listen.gateways")]
    #: The address for [monitoring](docs/reference/nodes.md#health-and-readiness), over plain HTTP.
    http_address: Annotated[Address | None, Key("listen.http")]
    #: Its TLS certificate, a PEM file from the authority's CA.
    certificate: Annotated[Path, Key("keys.certificate")]
    #: The private key of that certificate.
    certificate_key: Annotated[Path, Key("keys.certificate_key")]
    #: Its cosigning key, in a file or [in hardware](docs/reference/keys.md#hardware-keys). A neutral voter has none.
    cosigner_key: Annotated[KeyLocation | None, Key("keys.cosigner")]
    #: The authority's log key, likewise. Observers and neutral voters need none.
    log_key: Annotated[KeyLocation | None, Key("keys.log")]
    authorities: tuple[AuthorityEntry, ...]
    peers: tuple[PeerEntry, ...]
    #: The names of the gateways that may connect.
    gateways: tuple[str, ...]
    #: An ML-DSA-44 key for [extra cosignatures](docs/reference/keys.md#extra-cosignatures).
    ml_dsa_key: Annotated[Path | None, Key("keys.ml_dsa")] = None
    further: ExtraCosignatureSettings | None = None
    #: A file with the signed membership changes that were in force when this folder was created, in order.
    membership: Path | None = None
    #: The key that replaces the log key at the height that both authorities have agreed on.
    log_key_next: Annotated[KeyLocation | None, Key("keys.log_next")] = None
    #: The least severe events to log.
    log_level: LogLevel = "info"
    tuning: Tuning = field(default_factory=Tuning)
    tracing: TracingTarget | None = None
    #: An SM2 key for extra cosignatures.
    sm2_key: Annotated[Path | None, Key("keys.sm2")] = None
    #: A GOST R 34.10-2012 key for extra cosignatures.
    gost_key: Annotated[Path | None, Key("keys.gost")] = None
    line: LinkSettings = LinkSettings()
    #: The last membership change for which this validator may
    #: [estimate](docs/reference/keys.md#when-the-key-history-is-not-signed) the last checkpoint of a period.
    estimate_ends_up_to: Annotated[int, Range(0, MAX_NUMBER)] = 0
    #: After [a leap of the clocks](docs/reference/nodes.md#a-leap-of-the-clocks): the Unix time at which the ledger's
    #: time is true again. Set the same on every validator.
    clock_rejoins_s: Annotated[int, Range(0, 10**10)] = 0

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
