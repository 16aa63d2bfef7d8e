"""The components of a validator that its status is read from."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field

from comity.ledger.chain.chain import Chain
from comity.nodes.clock import Clock
from comity.nodes.config import ValidatorConfig
from comity.nodes.execution.apply_loop import ApplyLoop
from comity.nodes.execution.executor import BlockProcessor
from comity.nodes.execution.signature_checks import SignatureChecker
from comity.nodes.finality.cosigning import FinalityTracker
from comity.nodes.finality.divergence import DivergenceMonitor
from comity.nodes.finality.evidence_store import EvidenceStore
from comity.nodes.finality.extra_cosignature_exchange import ExtraCosignatureExchange
from comity.nodes.finality.finaliser import Finaliser
from comity.nodes.intake.pending import StatementQueue
from comity.nodes.intake.rejection_limits import RejectionLimits
from comity.nodes.membership.active_keys import ActiveKeys
from comity.nodes.membership.identity import ValidatorIdentity
from comity.nodes.membership.own_role import MembershipView
from comity.nodes.membership.roster import Roster
from comity.nodes.metrics import Metrics
from comity.nodes.monitoring.expiry import ExpiryMonitor
from comity.nodes.ordering.raft_ordering import RaftOrdering
from comity.nodes.ordering.read_index import ReadBarrier
from comity.nodes.protocol_versions import ProtocolVersions
from comity.nodes.statesync.snapshots import SnapshotService
from comity.nodes.storage.open_stores import Stores
from comity.nodes.storage.scrub import Scrubber
from comity.nodes.storage.signing_watermark import SigningWatermark
from comity.nodes.transport._interface import Transport
from comity.nodes.transport.misbehaviour import MisbehaviourTracker


@dataclass(frozen=True, slots=True, kw_only=True)
class StatusSources:
    """The components whose state a status report shows."""

    config: ValidatorConfig
    identity: ValidatorIdentity
    clock: Clock
    metrics: Metrics
    stores: Stores
    chain: Chain
    promises: SigningWatermark
    scrub: Scrubber
    roster: Roster
    participation: MembershipView
    keys_in_force: ActiveKeys
    versions: ProtocolVersions
    transport: Transport
    offences: MisbehaviourTracker
    ordering: RaftOrdering
    reads: ReadBarrier
    snapshots: SnapshotService
    proposals: StatementQueue
    rejections: RejectionLimits
    checks: SignatureChecker
    execution: BlockProcessor
    applying: ApplyLoop
    finality: FinalityTracker
    concluding: Finaliser
    divergences: DivergenceMonitor
    bundles: EvidenceStore
    further: ExtraCosignatureExchange | None
    expiry: ExpiryMonitor
    # Returns why the validator has halted, or None.
    halt_reason: Callable[[], str | None]
    is_key_history_stale: Callable[[], bool]
    reachable: Callable[[], set[str]]
    missing_authorities: Callable[[], tuple[str, ...]]
    retired_signers: Callable[[], int] = int
    # Returns what the registrars or the operator must do about retired keys and the key history.
    keys_to_do: Callable[[], list[str]] = list
    # By peer: why it says that it has halted, or an empty text.
    peer_halts: Mapping[str, str] = field(default_factory=dict)
    # Returns how far a time is ahead of a peer's clock.
    clock_ahead_ms: Callable[[int, str], int] = lambda *_: 0
