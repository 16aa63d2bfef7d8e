"""The components of a validator that its status is read from."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field

from comity._ledger.chain.chain import Chain
from comity._nodes.config import ValidatorConfig
from comity._nodes.validator.execution.apply_loop import ApplyLoop
from comity._nodes.validator.execution.executor import BlockProcessor
from comity._nodes.validator.execution.signature_checks import SignatureChecker
from comity._nodes.validator.finality.cosigning import FinalityTracker
from comity._nodes.validator.finality.divergence import DivergenceMonitor
from comity._nodes.validator.finality.evidence_store import EvidenceStore
from comity._nodes.validator.finality.extra_cosignature_exchange import ExtraCosignatureExchange
from comity._nodes.validator.finality.finaliser import Finaliser
from comity._nodes.validator.indexes.log_index import LogIndex
from comity._nodes.validator.indexes.record_index import RecordIndex
from comity._nodes.validator.indexes.state_lists import StateLists
from comity._nodes.validator.intake.pending import StatementQueue
from comity._nodes.validator.intake.rejection_limits import RejectionLimits
from comity._nodes.validator.machine.ledger_clock import LedgerClock
from comity._nodes.validator.membership.active_keys import ActiveKeys
from comity._nodes.validator.membership.identity import ValidatorIdentity
from comity._nodes.validator.membership.own_role import MembershipView
from comity._nodes.validator.membership.roster import Roster
from comity._nodes.validator.metrics import Metrics
from comity._nodes.validator.monitoring.expiry import ExpiryMonitor
from comity._nodes.validator.ordering.raft_ordering import RaftOrdering
from comity._nodes.validator.ordering.read_index import ReadBarrier
from comity._nodes.validator.statesync.snapshots import SnapshotService
from comity._nodes.validator.storage.open_stores import Stores
from comity._nodes.validator.storage.scrub import Scrubber
from comity._nodes.validator.storage.signing_watermark import SigningWatermark
from comity._nodes.validator.transport.interface import Transport
from comity._nodes.validator.transport.misbehaviour import MisbehaviourTracker
from comity._nodes.validator.transport.protocol_versions import ProtocolVersions


@dataclass(frozen=True, slots=True, kw_only=True)
class StatusSources:
    """The components whose state a status report shows."""

    config: ValidatorConfig
    identity: ValidatorIdentity
    clock: LedgerClock
    metrics: Metrics
    stores: Stores[RecordIndex, LogIndex, StateLists]
    chain: Chain
    signing_watermark: SigningWatermark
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
