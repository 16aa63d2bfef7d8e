"""Reports a validator's status: to its gateways, to Prometheus, and as text for operators. It only reads."""

from dataclasses import asdict
from typing import Any

from comity._api.proto import validator_pb2
from comity._api.protocol.conditions import Condition, ConditionTracker
from comity._api.runtime.expiry import warning, without_names
from comity._api.runtime.logs import dropped_lines
from comity._ledger.tlog.membership import Role
from comity._nodes.validator.finality.extra_cosignatures import ExtraCosignatureHealth
from comity._nodes.validator.intake.budgets import expiry_limit
from comity._nodes.validator.monitoring import observations
from comity._nodes.validator.monitoring.sources import StatusSources

_REPORTED_AFTER_READY = ("signs_nothing_yet", "peer_cut_off", "place_not_confirmed", "peer_outvoted")
# The most evidence summaries in a status. `comity evidence` lists all.
EVIDENCE_WORDS_MAX = 16


GAUGES = {
    "raft_term": "Term of the Raft log",
    "raft_leading": "1 if this validator leads",
    "raft_commit_index": "Committed position of the Raft log",
    "applied_index": "Executed position of the Raft log",
    "ledger_size": "Entries of the ledger",
    "ledger_height": "Blocks of the ledger",
    "final_size": "Entries that are final",
    "final_lag_seconds": "How long the oldest executed entry has been waiting to become final",
    "pending_statements": "Statements waiting to be ordered and executed",
    "blocks_in_flight": "Blocks proposed and not yet executed by this validator",
    "unchecked_or_unexecuted_statements": "Statements whose signatures are checked or being checked",
    "peers_connected": "Validators with an open stream",
    "peers_unreachable": "Validators that cannot be reached: comity status says why",
    "peer_queue_envelopes": "Messages waiting to be sent",
    "peer_refusals": "Streams and batches refused because their sender is not who it claims to be",
    "peer_drops": "Messages dropped because a queue was full",
    "cosignatures_refused": "Signature lines of known keys that do not verify",
    "peer_offences": "Messages from other validators that an honest validator never sends",
    "rate_limited_participants": "Participants who must wait because too many of their statements were rejected",
    "protocol_highest": "Highest protocol version that this validator supports",
    "protocol_effective": "Highest protocol version that every validator of the network supports",
    "protocol_unknown_messages": "Messages ignored because this release does not know their kind",
    "evidence_bundles": "Bundles of evidence that this validator has made: comity evidence list shows them",
    "key_unavailable": "1 while a hardware key of this validator is unavailable, so that it cannot cosign",
    "key_history_stale": "1 while the signed key history lacks a change of validators or keys",
    "retired_signers": "Keys that the ledger has retired, and that the membership still trusts to sign changes",
    "disk_trouble": "1 while the disk cannot be written or has no room for a snapshot, or no file descriptor is left",
    "disk_slow": "1 while the disk is too slow for a leader",
    "disk_free_bytes": "Free space on the ledger's disk that is available to users other than root",
    "disk_size_bytes": "Total size of the ledger's disk",
    "contracts_missing": "Contracts that are proposed or decided, and that this release does not have",
    "scrub_read_bytes": "Stored bytes that the scrub has verified since startup",
    "scrub_passes": "Complete passes of the scrub since startup",
    "scrub_last_pass_seconds": "Unix time at which the scrub's last complete pass ended; 0 before the first",
    "scrub_faults": "1 if the scrub found damage: the validator is exiting",
    "never_sign_up_to": "After the ledger was lost: the size up to which nothing is signed again",
    "halted": "1 if this validator has halted",
    "order_first_index": "The first position of the Raft log that is still kept",
    "catching_up_by_snapshot": "1 while a snapshot is being fetched",
    "catch_up_entries": "Entries of the snapshot that have been received and verified",
    "catch_up_entries_expected": "Total entries in the snapshot",
    "catch_up_records": "State records of the snapshot that have been received",
    "catch_up_fraction": "Fraction of the snapshot that has been received, from 0 to 1",
    "index_fraction": "Fraction of the entries that the look-up index covers; below 1 while it is rebuilt",
    "lists_fraction": "Fraction of the records that the lists cover; below 1 while they are rebuilt",
    "old_entries_missing": "Entries that a new validator has yet to fetch while it already cosigns",
    "snapshots_refused": "Snapshots that were refused as invalid",
    "snapshot_unconfirmed": "1 while no other validator of this authority has confirmed the position of its snapshot",
    "snapshots_being_sent": "Validators that are being sent a snapshot",
    "log_lines_dropped": "Log lines dropped because the disk is full or the program that reads them hangs",
    "participants_counted": "Participants of this authority that were checked for expiring keys",
    "participants_ended": "Participants whose last key has expired within the last 90 days",
    "participants_ending_within_7_days": "Participants whose last key expires within 7 days, or has expired",
    "participants_ending_within_30_days": "Participants whose last key expires within 30 days, or has expired",
    "participants_ending_within_90_days": "Participants whose last key expires within 90 days, or has expired",
}


class StatusReport:
    """Builds status reports and gauges from a validator's components, and measures the finality lag."""

    def __init__(self, sources: StatusSources) -> None:
        self._sources = sources
        self._tracker = ConditionTracker()
        self._waiting: list[tuple[int, float]] = []

    # --- finality lag ------------------------------------------------------------------------------------------------

    def grown(self, size: int) -> None:
        if len(self._waiting) < 10_000:
            self._waiting.append((size, self._sources.clock.monotonic_s()))

    def final(self, size: int) -> None:
        now_s = self._sources.clock.monotonic_s()
        kept = []
        for waiting, since_s in self._waiting:
            if waiting > size:
                kept.append((waiting, since_s))
            else:
                self._sources.metrics.final_s.observe(now_s - since_s)
        self._waiting = kept

    def final_lag_ms(self) -> int:
        return int((self._sources.clock.monotonic_s() - self._waiting[0][1]) * 1000) if self._waiting else 0

    # --- status -------------------------------------------------------------------------------------------------------

    def readiness(self) -> tuple[bool, str]:
        """Return whether the validator is ready, and a text with its state and any actions that the operator must
        take.
        """
        ready, _, state = self._readiness()
        near = self._sources.expiry.nearing()
        ahead = list(observations.rebuilding(self._sources)) if ready else []
        ahead += [each.cause for each in observations.pending_work(self._sources)]
        if near:
            ahead.append(without_names(warning(near, self._sources.clock.now_ms())))
        return ready, "; ".join([state, *ahead])

    def _readiness(self) -> tuple[bool, str, str]:
        """Return whether the validator is ready, its state code (the gateway's `StateCode`), and a description."""
        for each in observations.obstacles(self._sources):
            return False, each.code, each.cause
        for each in observations.impairments(self._sources, self.final_lag_ms()):
            return True, each.code, f"ready; {each.cause}" if each.code in _REPORTED_AFTER_READY else each.cause
        return True, "ready", "ready"

    def _conditions(self) -> list[Condition]:
        seen = observations.observe(self._sources, self.final_lag_ms())
        return self._tracker.update(seen, self._sources.clock.monotonic_s())

    def for_operators(self) -> tuple[bool, str]:
        """Return `readiness`, extended with each unreachable validator and the reason.

        A validator that rebuilds an index takes statements, but cannot yet stand in for its colleagues. So it is ready
        for its gateways, and not for an operator who is about to stop the next one.
        """
        ready, state = self.readiness()
        ready = ready and not any(observations.rebuilding(self._sources))
        unreachable = self._sources.transport.unreachable()
        return ready, "; ".join([state, *(f"{name}: {why}" for name, why in sorted(unreachable.items()))])

    def is_fit_to_lead(self) -> bool:
        return self._readiness()[1] == "ready"

    def peers(self) -> list[dict[str, Any]]:
        """Return the state of the connection to each peer, for `/peers`."""
        sources, members = self._sources, self._sources.roster.members()
        addresses = {each.name: str(each.address) for each in sources.participation.peers() if each.name in members}
        return [asdict(peer) | {"address": addresses.get(peer.validator)} for peer in sources.transport.statuses()]

    def storage(self) -> dict[str, Any]:
        """Return the disk's health and the scrub's results, for `/storage`."""
        sources = self._sources
        scrub, disk = sources.scrub, sources.ordering.disk_health
        return {
            "trouble": observations.disk_trouble(sources),
            "slow": str(disk) if disk.slow else None,
            "sync_ms": round(disk.smoothed_s * 1000, 3),
            "scrub": {
                "at": scrub.at,
                "read_bytes": scrub.read_bytes,
                "passes": scrub.passes,
                "last_pass_ms": scrub.last_pass_ms,
                "faults": scrub.faults,
            },
            "order": {"first": self._sources.stores.base + 1, "last": sources.ordering.last_index},
            "never_sign_up_to": sources.signing_watermark.floor,
        }

    def latest_final(self) -> tuple[int, bytes] | None:
        """Return the size and note of the newest final checkpoint."""
        return self._sources.concluding.latest

    def evidence(self) -> list[validator_pb2.EvidenceBundle]:
        """Return this validator's evidence bundles, sorted by file name."""
        kept = self._sources.bundles.kept
        return [
            validator_pb2.EvidenceBundle(
                id=kept[stem].evidence.id,
                claim=kept[stem].evidence.claim.value,
                words=kept[stem].words,
                bundle=kept[stem].raw,
            )
            for stem in sorted(kept)
        ]

    def cosigned_at(self, note: bytes) -> dict[str, int]:
        return self._sources.finality.cosigned_at(note)

    def status(self) -> validator_pb2.ValidatorStatus:
        sources = self._sources
        ready, state = self.readiness()
        reachable = sources.reachable()
        authorities = []
        for authority in sources.identity.genesis.authorities:
            names = sources.participation.names(authority.name, Role.VOTER)
            times = sources.finality.times[authority.name]
            authorities.append(
                validator_pb2.AuthorityStatus(
                    name=authority.name,
                    country=authority.country,
                    reachable=not reachable.isdisjoint(names),
                    validators_reachable=[name for name in names if name in reachable],
                    validators_missing=[name for name in names if name not in reachable],
                    last_cosigned_size=times.size,
                    last_cosigned_at_s=times.time_s,
                    cosigners_needed=self._cosigners_needed(authority.name, names),
                )
            )
        return validator_pb2.ValidatorStatus(
            validator=sources.config.name,
            authority=sources.config.authority,
            origin=sources.config.origin,
            term=sources.ordering.term,
            leader=sources.ordering.leader or "",
            commit_index=sources.ordering.committed,
            applied_index=sources.execution.applied,
            size=sources.chain.size,
            height=sources.chain.height,
            final_size=sources.finality.final_size,
            final_lag_ms=self.final_lag_ms(),
            authorities=authorities,
            ready=ready,
            state=state,
            state_code=self._readiness()[1],
            genesis=sources.identity.genesis_raw,
            halted=sources.halt_reason() or "",
            protocol_effective=sources.versions.effective,
            protocols=self.protocols(),
            endings=[
                validator_pb2.Ending(
                    what=each.what, ends_ms=each.ends_ms, within_days=each.within_days(sources.clock.now_ms()) or 0
                )
                for each in sources.expiry.nearing()
            ],
            evidence=sources.bundles.words()[:EVIDENCE_WORDS_MAX],
            releases_needed=[str(each) for each in sources.expiry.releases_needed()],
            further=self._further(),
            conditions=[validator_pb2.Condition(**asdict(each)) for each in self._conditions()],
            indexing=sources.stores.log_index.is_rebuilding,
            time_ms=sources.clock.calendar_ms(),
            expiry_limit_bytes=expiry_limit(sources.config.tuning),
            contracts=observations.contracts_in_force(sources),
            unreachable=[
                validator_pb2.Unreachable(validator=name, reason=why)
                for name, why in sorted(sources.transport.unreachable().items())
            ],
            peers=[
                validator_pb2.PeerConnection(
                    validator=peer.validator,
                    direction=peer.direction,
                    round_trip_ms=peer.round_trip_ms,
                    sent_bytes=peer.sent_bytes,
                    received_bytes=peer.received_bytes,
                )
                for peer in sources.transport.statuses()
            ],
        )

    def _cosigners_needed(self, authority: str, voters: list[str]) -> int:
        absent = self._sources.finality.absent_cosigners
        return next(
            (count for count in range(1, len(voters)) if authority not in absent(set(voters[:count]))), len(voters)
        )

    def further(self) -> ExtraCosignatureHealth | None:
        """Return how far behind the extra cosigners are, or None if there are none."""
        exchange = self._sources.further
        if exchange is None or not exchange.further.asked:
            return None
        return exchange.further.health(self._sources.clock.now_ms())

    def _further(self) -> validator_pb2.FurtherStatus | None:
        health = self.further()
        if health is None:
            return None
        cosigners = [
            validator_pb2.FurtherCosigner(name=each.name, size=each.size, time_s=each.time_s, trouble=each.trouble)
            for each in health.cosigners
        ]
        return validator_pb2.FurtherStatus(size=health.size, lag_ms=health.lag_ms, cosigners=cosigners)

    def protocols(self) -> list[validator_pb2.ProtocolSpoken]:
        """Return the protocol versions that each member has announced."""
        versions = self._sources.versions
        protocols = []
        for name in sorted({*self._sources.roster.members(), self._sources.config.name}):
            announced = versions.announced_by(name)
            protocols.append(
                validator_pb2.ProtocolSpoken(
                    validator=name,
                    lowest=announced.versions.lowest if announced else 0,
                    highest=announced.versions.highest if announced else 0,
                    release=announced.release if announced else "",
                    refusal=versions.refusals.get(name, ""),
                    unknown_messages=versions.unknown.get(name, 0),
                )
            )
        return protocols

    # --- gauges -------------------------------------------------------------------------------------------------------

    def gauges(self) -> dict[str, float]:
        sources = self._sources
        catch_up = sources.snapshots.catch_up
        progress = catch_up.progress()
        counted = sources.expiry.counted()
        index, lists = sources.stores.log_index, sources.stores.state_lists
        free_bytes, size_bytes = observations.disk_space(sources.config.data)
        return {
            "raft_term": sources.ordering.term,
            "raft_leading": sources.ordering.leading,
            "raft_commit_index": sources.ordering.committed,
            "applied_index": sources.execution.applied,
            "ledger_size": sources.chain.size,
            "ledger_height": sources.chain.height,
            "final_size": sources.finality.final_size,
            "final_lag_seconds": self.final_lag_ms() / 1000,
            "pending_statements": len(sources.proposals),
            "blocks_in_flight": sources.proposals.in_flight,
            "unchecked_or_unexecuted_statements": len(sources.checks),
            "peers_connected": len(sources.transport.connected()),
            "peers_unreachable": len(sources.transport.unreachable()),
            "peer_queue_envelopes": sources.transport.queued(),
            "peer_refusals": sources.transport.refused,
            "peer_drops": sources.transport.dropped,
            "cosignatures_refused": sources.finality.refused,
            "peer_offences": sources.offences.total(),
            "evidence_bundles": len(sources.bundles.kept),
            "rate_limited_participants": len(sources.rejections.limited()),
            "protocol_highest": sources.versions.own.versions.highest,
            "protocol_effective": sources.versions.effective,
            "protocol_unknown_messages": sum(sources.versions.unknown.values()),
            "key_unavailable": sources.execution.key_trouble is not None,
            "key_history_stale": sources.is_key_history_stale(),
            "retired_signers": sources.retired_signers(),
            "disk_trouble": observations.disk_trouble(sources) is not None,
            "disk_slow": sources.ordering.disk_health.slow,
            "disk_free_bytes": free_bytes,
            "disk_size_bytes": size_bytes,
            "contracts_missing": len(sources.expiry.releases_needed()),
            "scrub_read_bytes": sources.scrub.read_bytes,
            "scrub_passes": sources.scrub.passes,
            "scrub_last_pass_seconds": (sources.scrub.last_pass_ms or 0) / 1000,
            "scrub_faults": sources.scrub.faults,
            "never_sign_up_to": sources.signing_watermark.floor,
            "halted": sources.halt_reason() is not None,
            "order_first_index": sources.stores.order.first_index(),
            "catching_up_by_snapshot": catch_up.wanted,
            "catch_up_entries": progress.entries if progress else 0,
            "catch_up_entries_expected": progress.entries_of if progress else 0,
            "catch_up_records": progress.records if progress else 0,
            "catch_up_fraction": progress.fraction if progress else 0.0,
            "index_fraction": index.covered / max(1, sources.chain.size) if index.is_rebuilding else 1.0,
            "lists_fraction": 1.0 if lists.complete else lists.covered / lists.to_cover if lists.to_cover else 0.0,
            "old_entries_missing": gap.missing_entries if (gap := sources.chain._gap) else 0,
            "snapshots_refused": catch_up.refused + sources.snapshots.backfill.refused,
            "snapshot_unconfirmed": sources.snapshots.corroboration.place is not None,
            "snapshots_being_sent": sources.snapshots.server.sessions,
            "log_lines_dropped": dropped_lines(),
            "participants_counted": counted.participants,
            "participants_ended": counted.within_days[0],
            "participants_ending_within_7_days": counted.within_days[7],
            "participants_ending_within_30_days": counted.within_days[30],
            "participants_ending_within_90_days": counted.within_days[90],
        }
