"""Builds the components of a validator and connects them to each other.

Each component receives what it needs in its constructor. A component that is built later is reached through a lambda.
`nodes.validator.lifecycle` adds the life cycle: starting, halting and stopping.
"""

from abc import ABC, abstractmethod
from collections.abc import Sequence
from functools import partial

import structlog

from comity._api.runtime.tracing import tracer_of
from comity._consensus import Config, Entry
from comity._ledger.errors import Malformed
from comity._nodes.config import ValidatorConfig
from comity._nodes.validator.environment import Environment
from comity._nodes.validator.execution.apply_loop import ApplyLoop
from comity._nodes.validator.execution.executor import BLOCK_FULL, Accepted, BlockProcessor, ExecutedBlock, Rejected
from comity._nodes.validator.execution.signature_checks import PublicKeyCache, SignatureChecker
from comity._nodes.validator.finality.attestations import AttestationService, AttesterContext
from comity._nodes.validator.finality.cosignature_broadcast import CosignatureBroadcaster
from comity._nodes.validator.finality.cosigning import Cosigner, FinalityTracker
from comity._nodes.validator.finality.divergence import DivergenceMonitor
from comity._nodes.validator.finality.evidence_store import EvidenceStore
from comity._nodes.validator.finality.extra_cosignature_exchange import make_extra_cosignature_exchange
from comity._nodes.validator.finality.final_state import FinalStateViews
from comity._nodes.validator.finality.finaliser import Finaliser
from comity._nodes.validator.finality.history_draft import HistoryDrafter
from comity._nodes.validator.finality.history_ends import PeriodEnds
from comity._nodes.validator.finality.history_keeper import HistoryKeeper, HistoryPeers
from comity._nodes.validator.finality.proof_service import ProofService
from comity._nodes.validator.indexes.block_indexes import Indexes, open_all_indexes, open_without_lists
from comity._nodes.validator.indexes.expiring_documents import expiring_bytes
from comity._nodes.validator.indexes.record_index import index_keys
from comity._nodes.validator.indexes.upkeep import IndexUpkeep
from comity._nodes.validator.intake.budgets import Budgets
from comity._nodes.validator.intake.pending import StatementQueue
from comity._nodes.validator.intake.rejection_limits import RejectionLimits
from comity._nodes.validator.intake.service import LedgerChangeNotifier, ValidatorService
from comity._nodes.validator.intake.submissions import SubmissionHandler
from comity._nodes.validator.intake.yard_places import YardPlaces
from comity._nodes.validator.machine.clock import SystemClock
from comity._nodes.validator.machine.ledger_clock import LedgerClock, uptime_s
from comity._nodes.validator.membership.active_keys import read_active_keys
from comity._nodes.validator.membership.changes import ChangeDependencies, MembershipCoordinator
from comity._nodes.validator.membership.identity import ValidatorIdentity, check_against_own_data
from comity._nodes.validator.membership.own_role import MembershipView
from comity._nodes.validator.membership.retired_signers import RetiredSigners
from comity._nodes.validator.metrics import Metrics
from comity._nodes.validator.monitoring.expiry import ExpiryMonitor
from comity._nodes.validator.monitoring.peer_metrics import PeerCollector
from comity._nodes.validator.monitoring.sources import StatusSources
from comity._nodes.validator.monitoring.status import GAUGES, StatusReport
from comity._nodes.validator.monitoring.traces import StatementTraces
from comity._nodes.validator.ordering.blocks import decode_block
from comity._nodes.validator.ordering.leader_transfer import LeadershipTransfer
from comity._nodes.validator.ordering.peer_clocks import ClockSkewGuard, PeerClocks
from comity._nodes.validator.ordering.raft_ordering import RaftOrdering
from comity._nodes.validator.ordering.read_index import ReadBarrier
from comity._nodes.validator.peer_messages import MessageHandlers, PeerMessageRouter
from comity._nodes.validator.statesync.snapshots import SnapshotService
from comity._nodes.validator.storage.open_stores import open_stores
from comity._nodes.validator.storage.rollback_detector import RollbackDetector
from comity._nodes.validator.storage.scrub import Scrubber, walk_ledger, walk_raft_log
from comity._nodes.validator.storage.signing_watermark import SigningWatermark
from comity._nodes.validator.transport.certificates import PeerDirectory
from comity._nodes.validator.transport.greeting import MembershipExchange
from comity._nodes.validator.transport.misbehaviour import MisbehaviourTracker
from comity._nodes.validator.transport.protocol_versions import ProtocolVersions, VersionRange


class ValidatorComponents(ABC):
    """The components of one validator, and the callbacks that pass events between them."""

    def __init__(
        self,
        config: ValidatorConfig,
        identity: ValidatorIdentity,
        environment: Environment,
        protocol_versions: VersionRange,
    ) -> None:
        self.config = config
        self.identity = identity
        self.environment = environment
        machine = self.environment.clock
        self.clock = LedgerClock(machine, config.clock_rejoins_s, uptime_s if type(machine) is SystemClock else None)
        self._log = structlog.get_logger().bind(part="validator")
        self.metrics = Metrics(config.name)
        self.halted: str | None = None
        open_indexes = partial(open_all_indexes, clock=machine)
        self.stores = open_stores(config, identity, self.environment, open_indexes=open_indexes)
        self._store, self.chain, self.records = self.stores.ledger, self.stores.chain, self.stores.records
        self.signing_watermark = SigningWatermark(
            self.stores.order,
            self.chain,
            self.stores.intent,
            applied=lambda: self.execution.applied,
            latest_intent=lambda: self.execution.intent,
        )
        self.roster = self.stores.roster
        self.keys_in_force = read_active_keys(config, identity, self.chain, self.environment.files)
        check_against_own_data(config, identity, self.roster, self.keys_in_force.keys)
        self._signers = RetiredSigners(self.chain, self.roster)
        order = self.stores.order
        self._ends = PeriodEnds(
            config.name, self.chain, self.roster, order.store, lambda: self.execution.applied, order.entries
        )
        self.participation = MembershipView(config, identity, self.roster, self.keys_in_force)
        self.versions = ProtocolVersions(
            config.name,
            self.roster.members,
            self._store,
            protocol_versions=protocol_versions,
            given_up=lambda name: self.participation.is_given_up(name, self.ordering.committed),
        )
        self._assemble()

    # --- construction -------------------------------------------------------------------------------------------------

    def _assemble(self) -> None:
        self._assemble_ordering()
        self._assemble_execution()
        self._assemble_finality()
        self._assemble_background()
        self._assemble_messages()
        self._assemble_status()
        self._assemble_service()

    def _assemble_ordering(self) -> None:
        """Build the components that check, forward and order statements, and the peer transport."""
        config, identity, tuning, environment = self.config, self.identity, self.config.tuning, self.environment
        processes = environment.checking_processes(tuning.signature_processes)
        threads = len(processes) or tuning.signature_threads
        self.checks = SignatureChecker(
            PublicKeyCache(self.chain).find, self.metrics, environment.executor(threads, "signatures"), processes
        )
        self.following = LedgerChangeNotifier()
        self.offences = MisbehaviourTracker(self.clock)
        self.peer_clocks = PeerClocks(self.clock)
        self.clock_doubt = ClockSkewGuard(self.clock, lambda: self.ordering.objection_to(self.clock.now_ms()))
        self.rejections = RejectionLimits(self.clock)
        self.budgets = Budgets(
            tuning,
            self.clock,
            lambda key: self.chain.state.get(key),
            lambda issuer: expiring_bytes(self._store, issuer),
        )
        self.transport = environment.transport(
            config,
            identity.network,
            lambda peer, envelope: self.messages.deliver(peer, envelope),
            announcement=self.versions.own,
            on_announced=self.versions.hear,
            on_connected=lambda peer: self.messages.connected(peer),
            serve_fetch=lambda peer, request: self.snapshots.serve(peer, request),
            on_unreachable=lambda peer: self.ordering.unreachable(peer),
            membership=MembershipExchange(
                lambda: self.roster.committed.number,
                self.roster.notes,
                lambda peer, notes: self.changes.learn(peer, list(notes)),
                lambda name, party, notes: self.changes.learn(name, list(notes), party),
            ),
        )
        self.ordering = RaftOrdering(
            Config(
                id=config.name,
                seed=environment.seed(),
                election_timeout_ticks=tuning.election_timeout_ticks,
                heartbeat_ticks=tuning.heartbeat_ticks,
                applied=max(self.chain.applied, self.stores.base),
                authorise=self.roster.authorise,
            ),
            self.stores.order,
            tick_ms=tuning.tick_ms,
            send=self.transport.send,
            metrics=self.metrics,
            clock=self.clock,
            disk=environment.executor(1, "raft-disk"),
            on_appended=self._appended,
            watermark=self.signing_watermark.ahead,
            on_leadership=lambda: self.proposals.leadership_changed(),
            on_refused=self.offences.add,
            on_behind=lambda leader, index: self.snapshots.behind(self._snapshot_source(leader), index),
            roster=self.roster,
            on_membership=lambda: self.changes.in_force(),
            peer_clocks=self.peer_clocks,
            links=self.transport.links,
        )
        self._assemble_intake()

    def _assemble_intake(self) -> None:
        """Build the components that depend on ordering: the statement queue, leadership transfer and snapshots."""
        config, identity, tuning, environment = self.config, self.identity, self.config.tuning, self.environment
        self.handing_over = LeadershipTransfer(
            self.ordering, self.transport, self.roster, self.clock, config.line.leader
        )
        self.proposals = StatementQueue(
            config.name,
            self.ordering,
            tuning=tuning,
            clock=self.clock,
            metrics=self.metrics,
            send=self.transport.send,
            missing_authorities=self.missing_authorities,
            applied=lambda: self.execution.applied,
            due_ms=lambda: 0 if self._ends.awaits_block() else self.execution.next_due_ms,
            on_garbage=self.offences.add,
            entries_not_final=lambda: self.chain.size - self.finality.final_size,
            links=self.transport.links,
            round_trip_s=lambda: self.ordering.link.round_trip_s,
            block_room=self.ordering.block_room,
        )
        self.snapshots = SnapshotService(
            config,
            identity,
            self.stores,
            environment,
            order_record=self.ordering.record,
            fetch=self.transport.fetch,
            peers=self.transport.connected,
            policies=self.participation.policies_of_snapshots,
            party_of=self.participation.party_of,
            halt=self.halt,
            index_keys=index_keys,
            open_indexes=open_without_lists,
            cosign=lambda checkpoint: self.attesting._cosign_summaries(checkpoint),
            was_repaired=self.signing_watermark.floor > 0,
        )
        # Assigned here and not passed: subclasses of `Environment` build transports from a fixed set of arguments.
        self.transport.cut_off = self.offences.why

    def _snapshot_source(self, leader: str) -> str:
        """Return whom to ask first for a snapshot: the leader, unless it is across the link and another is not."""
        near = [name for name, link in self.transport.links().items() if not link.distant]
        return near[0] if near and leader not in near else leader

    def _assemble_execution(self) -> None:
        """Build the components that execute and sign blocks, and that attest to the resulting state."""
        config, identity = self.config, self.identity
        cosigner = Cosigner(
            config.name,
            identity.cosigner_key,
            identity.log_keys,
            self.stores.intent,
            not_before_s=self.signing_watermark.last_time_s,
        )
        self.final_state = FinalStateViews(
            self._store, self.chain, self.clock, lambda: self.concluding.latest, lambda: self.following.next_change
        )
        self.execution = BlockProcessor(
            self.chain,
            self._store,
            self.checks,
            cosigner,
            Indexes(self.records, self.stores.log_index, self.stores.state_lists, self.metrics),
            clock=self.clock,
            metrics=self.metrics,
            is_validator=self.roster.was_member,
            may_cosign=self.participation.cosigns,
            permits=self.signing_watermark.permits,
            clock_doubt=self.clock_doubt,
            on_grown=self.final_state.grown,
        )
        self.attesting = AttestationService(
            config.name,
            config.origin,
            identity.cosigner_key,
            self.chain,
            self.final_state,
            self.clock,
            AttesterContext(
                voters=self.roster.voters,
                policy=self.participation.policy,
                reachable=self.transport.reachable,
                send=self.transport.send,
                objection=lambda: self.halted,
            ),
            answer_history=lambda request: self.key_history.answer(request),
        )

    def _assemble_finality(self) -> None:
        """Build the components for peers' cosignatures and for the membership, then the apply loop."""
        config, identity, environment = self.config, self.identity, self.environment
        latest = self.chain.latest_final
        note = latest[1] if latest is not None else None
        policy = self.participation.policy() if note is None else self.participation.policy_of_note(note)
        self.finality = FinalityTracker(identity.genesis, policy, note, self.participation.ever())
        evidence_folder = config.data / "evidence"
        self.bundles = EvidenceStore(
            identity.genesis, evidence_folder, environment.files, self.chain, self.finality, self.participation.policy
        )
        self.divergences = DivergenceMonitor(policy, evidence_folder, self.metrics, environment.files, self.bundles)
        self.concluding = Finaliser(
            self.chain,
            self.finality,
            self.divergences,
            self.clock,
            halt=self.halt,
            became_final=self._became_final,
            on_refused=self.offences.add,
        )
        self.reads = ReadBarrier(self.ordering, lambda: self.execution.applied, self._why_reads_unavailable)
        self.recollection = RollbackDetector(
            config.name, config.origin, identity.cosigner_key, self.signing_watermark.ceiling_at_start
        )
        self.transport.last_signed = self.recollection.reminder_for
        self.publishing = CosignatureBroadcaster(
            config.name,
            config.authority,
            self.finality,
            self.participation,
            self.ordering,
            self.transport,
            self.recollection,
            lambda: self.ordering.link.round_trip_s,
        )
        self.changes = MembershipCoordinator(
            ChangeDependencies(
                name=config.name,
                ordering=self.ordering,
                transport=self.transport,
                offences=self.offences,
                ledger_size=lambda: self.chain.size,
                lacks_entries=lambda: (
                    self.chain._gap is not None or self.snapshots.catch_up.wanted or self.stores.log_index.is_rebuilding
                ),
                reachable=self.reachable,
                missing_authorities=self.missing_authorities,
                apply_membership=self._apply_membership,
            ),
            self.roster,
            self.participation,
            on_removed=self._removed,
            signers=self._signers,
            lacks_history=lambda name: self.key_history.is_lacking_at(name),
            is_history_stale=lambda: self.key_history.is_stale,
        )
        self.changes.take_effect()
        self.applying = ApplyLoop(
            self.ordering,
            self.execution,
            self.checks,
            clock=self.clock,
            thread=environment.executor(1, "execution"),
            # The event loop must never wait for a hardware token.
            quick_max_bytes=0 if self.identity.signs_with_hardware else config.tuning.inline_max_bytes,
            absorb=self._on_executed,
            halt=self.halt,
            halted=lambda: self.halted is not None,
            hand_over=self.handing_over.now,
        )
        self.upkeep = IndexUpkeep(self.applying, self.stores.log_index)

    def _assemble_background(self) -> None:
        """Build the background components: scrubbing, extra cosignatures, key history and expiry monitoring."""
        config, tuning, environment = self.config, self.config.tuning, self.environment
        self.scrub = Scrubber(
            {
                "order": (self.stores.order.store, walk_raft_log),
                "ledger": (self._store, walk_ledger),
            },
            rate_bytes_per_s=tuning.scrub_bytes_per_s,
            interval_s=tuning.scrub_interval_s,
            clock=self.clock,
            executor=environment.executor(1, "scrub"),
            catching_up=self.applying.is_catching_up,
        )
        self.further = make_extra_cosignature_exchange(
            config,
            self.identity,
            self.chain,
            self._store,
            environment,
            self.transport,
            self.participation.further_policy,
            self.participation.policy,
            self.offences.add,
        )
        drafter = HistoryDrafter(
            self.chain,
            self.roster,
            lambda: self.execution.applied,
            self._ends,
            estimate_up_to=config.estimate_ends_up_to,
        )
        self.key_history = HistoryKeeper(
            self.identity.genesis,
            self.roster,
            drafter,
            HistoryPeers(
                config.name,
                self.attesting.sign_history,
                self.attesting.ask_history,
                self.transport.reachable,
            ),
            self.clock,
            environment.files,
            config.data,
            self.stores.order.store,
            self.identity.key_history,
        )
        self.expiry = ExpiryMonitor(
            config,
            environment.files,
            self.chain.state,
            self.records,
            self.clock,
            peers=lambda: self.transport.certificate_ends,
        )

    def _assemble_messages(self) -> None:
        handlers = MessageHandlers(
            data_folder=self.config.data,
            files=self.environment.files,
            clock=self.clock,
            chain=self.chain,
            roster=self.roster,
            transport=self.transport,
            versions=self.versions,
            offences=self.offences,
            peer_clocks=self.peer_clocks,
            ordering=self.ordering,
            proposals=self.proposals,
            checks=self.checks,
            finality=self.finality,
            concluding=self.concluding,
            publishing=self.publishing,
            recollection=self.recollection,
            attesting=self.attesting,
            further=self.further,
            changes=self.changes,
            leader_side=self._leader_side,
            on_leader_side=self.handing_over.received,
            halt_reason=lambda: self.halted,
        )
        self.messages = PeerMessageRouter(handlers, self._disk_failed)

    def _leader_side(self) -> str:
        side = self.config.line.leader
        return side if side is not None and self.report.is_fit_to_lead() else ""

    def _assemble_status(self) -> None:
        sources = StatusSources(
            config=self.config,
            identity=self.identity,
            clock=self.clock,
            metrics=self.metrics,
            stores=self.stores,
            chain=self.chain,
            signing_watermark=self.signing_watermark,
            scrub=self.scrub,
            roster=self.roster,
            participation=self.participation,
            keys_in_force=self.keys_in_force,
            versions=self.versions,
            transport=self.transport,
            offences=self.offences,
            ordering=self.ordering,
            reads=self.reads,
            snapshots=self.snapshots,
            proposals=self.proposals,
            rejections=self.rejections,
            checks=self.checks,
            execution=self.execution,
            applying=self.applying,
            finality=self.finality,
            concluding=self.concluding,
            divergences=self.divergences,
            bundles=self.bundles,
            further=self.further,
            expiry=self.expiry,
            halt_reason=lambda: self.halted,
            is_key_history_stale=lambda: self.key_history.is_stale,
            retired_signers=lambda: len(self._signers.pending),
            keys_to_do=self._keys_to_do,
            peer_halts=self.messages._halts,
            clock_ahead_ms=self.peer_clocks.ahead_ms,
            reachable=self.reachable,
            missing_authorities=self.missing_authorities,
        )
        self.report = StatusReport(sources)

    def _keys_to_do(self) -> list[str]:
        return [*self._signers.to_do(), *self.key_history.to_do()]

    def _assemble_service(self) -> None:
        """Build the service for gateways and register the metrics."""
        config = self.config
        tracer = tracer_of(config.tracing, config.name, config.authority)
        self.traces = None if tracer is None else StatementTraces(tracer)
        self._gateways = PeerDirectory(dict.fromkeys(config.gateways, config.authority), self.participation.cas())
        self._reading = self.environment.executor(1, "reading")
        self.submissions = SubmissionHandler(
            self.chain,
            self.checks,
            self.proposals,
            self.rejections,
            self.metrics,
            self.report.readiness,
            confirm=self.reads.confirm,
            traces=self.traces,
            budgets=self.budgets,
            places=YardPlaces(self.chain.state, self.records, self.proposals),
        )
        self.service = ValidatorService(
            self.chain,
            self.submissions,
            self.following,
            self.records,
            self.stores.log_index,
            self.report,
            self._gateways,
            self.changes,
            self.reads,
            ProofService(
                self.chain,
                self.final_state,
                self.attesting,
                None if self.further is None else self.further.further,
                is_current=self.participation.is_current,
                trust_file=lambda: self.key_history.trust_file(*self.participation.trust_terms()),
            ),
            self._reading,
            self.stores.state_lists,
            self.upkeep.list_waiting,
            self.upkeep.list_work,
        )
        self.metrics.gauges(self.report.gauges, GAUGES)
        self.metrics._conditions.read = self.report._conditions
        self.metrics.further(self.report.further)
        self.metrics.registry.register(PeerCollector(self.transport.statuses))
        self.metrics.endings(lambda: (self.expiry.endings(), self.clock.now_ms()))

    # --- blocks -------------------------------------------------------------------------------------------------------

    def _appended(self, entries: Sequence[Entry]) -> None:
        """Start checking the signatures in blocks that are being appended to the Raft log, before they are
        committed.
        """
        for entry in entries:
            grows_by = 0
            if entry.data:
                grows_by = 1
                try:
                    block = decode_block(entry.data)
                except Malformed:
                    pass  # execution reports this if the block is ever committed
                else:
                    grows_by += len(block.statements)
                    self.proposals.block_seen(block.time_ms, block.statements)
                    self.checks.expect(block.statements)
            self.signing_watermark.appended(entry.index, grows_by)

    def _on_executed(self, executed: Sequence[ExecutedBlock]) -> None:
        """Process executed blocks on the event loop: reply to submitters, publish our signatures and update
        finality.
        """
        grown = False
        for each in executed:
            if each.block is None:
                continue
            if each.checkpoint is not None:
                grown = True
                self.report.grown(each.checkpoint.size)
                self.finality.executed(each.checkpoint, each.keys.log_keys_of_all_at(each.height, each.time_ms))
                if self.keys_in_force.follow(each.keys, each.height, each.time_ms):
                    self._log.warning("keys_in_force", height=each.height, to_do=self.keys_in_force.to_do())
                    self._gateways.set_trusted_cas(self.participation.cas())
                    self.changes.take_effect()
            if each.signed is not None:
                self.publishing.publish(each.signed)
            if self.traces is not None:
                self.traces.executed(each)
            for raw, result in each.results:
                self.proposals.executed(raw, result, None if isinstance(result, Accepted) else each.index)
                if isinstance(result, Rejected) and result is not BLOCK_FULL:
                    self.rejections.charge(self.checks.statement(raw), each.time_ms)
                    self.metrics.rejected.labels(result.outcome.fact).inc()
                elif isinstance(result, Accepted) and not result.duplicate:
                    statement = self.checks.statement(raw)
                    self.budgets.charge(statement.iss, self.budgets.cost_bytes(statement, each.time_ms), each.time_ms)
            self.checks.forget(each.block.statements)
            self.proposals.block_executed(each.block.proposer, each.time_ms)
        if grown:
            self.concluding.receive_early()
            if not self.concluding.conclude():
                self.following.changed()
        self.reads.advanced()

    # --- finality ----------------------------------------------------------------------------------------------------

    def _became_final(self, size: int) -> None:
        self.final_state.became_final()
        if self.traces is not None:
            self.traces.final(size)
        self.report.final(size)
        self.following.changed()

    def _why_reads_unavailable(self) -> str | None:
        """Return why linearizable reads cannot be confirmed now, or None if they can."""
        return None if self.halted is None else "this validator has halted"

    # --- membership ---------------------------------------------------------------------------------------------------

    def _apply_membership(self) -> None:
        """Pass the current membership on to the components that count signatures or votes."""
        policy = self.participation.policy()
        self.finality.set_voters(self.roster.voters().values(), policy)
        self.divergences.set_policy(policy)
        self.snapshots.set_voters(self.participation.voices())
        self.ordering.set_passive(passive=self.halted is not None or not self.participation.orders())

    def reachable(self) -> set[str]:
        return {self.config.name} | {name for name in self.roster.members() if self.transport.reachable(name)}

    def missing_authorities(self) -> tuple[str, ...]:
        """Return the authorities that have no reachable validator. Nothing is committed without them."""
        return self.ordering.missing_authorities(self.reachable())

    # --- life cycle, implemented by the validator ---------------------------------------------------------------------

    @abstractmethod
    def halt(self, why: str, *, in_doubt: bool = False) -> None:
        """Stop executing and signing."""

    @abstractmethod
    def _disk_failed(self, error: Exception, part: str) -> None:
        """Handle a storage error that the named component cannot recover from."""

    @abstractmethod
    def _removed(self, why: str) -> None:
        """Handle this validator's removal from the membership."""
