"""Verifies the passes and offers by which a lane decides in an outage."""

import asyncio
from collections.abc import Callable
from typing import Any, Final, cast

from comity._api.bridge.lane.core.events import KnownPass, Passes, PlatesInUse, ReadPasses
from comity._api.bridge.lane.core.rules import LaneRules
from comity._api.bridge.lane.shell.offline_passages import OfflinePassageLog
from comity._api.bridge.lane.shell.pass_store import ExpectedTruck, PassStore
from comity._api.bridge.report import Unreadable
from comity._api.client.onboard import OnboardDevice
from comity._api.client.sender.trust import FollowedTrust
from comity._contracts.escort.lane_steps import BEFORE_HANDOVER
from comity._contracts.escort.record import OFFERED
from comity._contracts.kernel.schema import PayloadError
from comity._contracts.payloads import validate_signable
from comity._contracts.proofs.crossing_pass import MAX_GATE_BEHIND_S, PASS_START, PassFacts, parse_pass, verify_pass
from comity._contracts.proofs.expected_trucks import expects
from comity._contracts.proofs.pass_baseline import TOLERANCES, Baseline
from comity._contracts.proofs.pass_record import record_of
from comity._contracts.registry.record import Participant
from comity._ledger.algorithms import PublicKey
from comity._ledger.binding import is_bound_elsewhere
from comity._ledger.errors import LedgerError
from comity._ledger.statement import Statement, parse_statement, verify_statement

# By default, the ledger flags a statement from further ahead, and rejects an older one.
_OFFER_AHEAD_S: Final = 300
_OFFER_BEHIND_S: Final = 3 * 86_400


def _identifiers(facts: PassFacts) -> tuple[str, ...]:
    return facts.mrn, facts.vehicle, cast(Baseline, facts.baseline).trailer, *facts.containers, *facts.seals


class PassVerifier:
    """`hand_on` gets each movement that leaves, with what proves that to an entry lane."""

    def __init__(
        self,
        rules: LaneRules,
        device: OnboardDevice,
        trust: FollowedTrust,
        store: PassStore,
        clock_ms: Callable[[], int],
    ) -> None:
        self._rules = rules
        self._device = device
        self._clock_ms = clock_ms
        self.step = rules.border_step
        self.terminal = device.participant
        self.trust = trust
        self.store = store
        self.changed = asyncio.Event()
        self.hand_on: Callable[[str, bytes], None] = lambda _mrn, _data: None

    @property
    def now_s(self) -> int:
        return self._clock_ms() // 1000

    def in_use(self) -> PlatesInUse:
        passes = (truck.facts for truck in self.store.trucks.values() if truck.facts is not None)
        return PlatesInUse(self.store.plates.union(*map(_identifiers, passes)), self.store.tags)

    def read(self, request: ReadPasses, log: OfflinePassageLog) -> Passes:
        shown = parse_pass(request.visit.crossing_pass).facts if request.visit.crossing_pass else None
        # Once form 3 is issued, a truck must not avoid the scale by showing an earlier form.
        if not self.step or not (self.store.is_in_use or (shown and shown.baseline)):
            if shown is None or not log.has(shown.mrn):
                return Passes(None, policy=self.trust.data)
            is_used = log.has(shown.mrn, but=request.visit)
            return Passes(None, policy=self.trust.data, logged_for="another" if is_used else "this visit")
        shown_fault = ""
        try:
            if shown is not None:
                self.receive(request.visit.crossing_pass)
        except Unreadable as error:
            shown_fault = str(error)
        texts = {text for _, text in request.identifiers}
        known = []
        for truck in self.store.trucks.values():
            if truck.facts is not None and not texts.isdisjoint(_identifiers(truck.facts)):
                offer = self._open_offer(truck, truck.facts) if self.step == "accept" else (b"", ())
                known.append(KnownPass(truck.facts, truck.refusal or self.fault_of(truck.crossing_pass), *offer))
        return Passes(known, shown_fault)

    def fault_of(self, data: bytes) -> str:
        """Return why a pass does not count at this lane now, or ""."""
        try:
            crossing = parse_pass(data)
            verify_pass(crossing, self.trust.policy, self.now_s)
        except LedgerError as error:
            return str(error)
        facts, own = crossing.facts, self.store.lanes.get(self.terminal)
        if facts.baseline is None:
            return f"expected a pass of form 3, got form {facts.form}"
        if own is None:
            return "the lane has not reached its gateway since it was set up"
        if facts.state not in BEFORE_HANDOVER or not expects(own, self.step, record_of(facts)):
            return f"it is {facts.state}, from {facts.exit_post} to {facts.entry_post}, and not expected at this lane"
        return ""

    def receive(self, data: bytes) -> None:
        """Keep a pass or an offer that a truck or an exit lane has brought. Raises Unreadable or OSError."""
        if not data.startswith(PASS_START):
            offer = self._verified_offer(data)
            known = self._kept_offer(self.store.get(offer.sub))
            if known is None or known.iat_s < offer.iat_s:
                # If the ledger can be reached, this puts the offer on record. If not, it shows the lane the outage.
                self._device.keep(offer)
                self.store.update(offer.sub, offer=data)
            return
        if fault := self.fault_of(data):
            raise Unreadable(fault)
        facts = parse_pass(data).facts
        truck = self.store.get(facts.mrn)
        if truck.refusal and facts.as_of_s <= truck.refused_s + MAX_GATE_BEHIND_S:
            raise Unreadable(truck.refusal)
        if truck.facts is None or (truck.facts.size, truck.facts.as_of_s) < (facts.size, facts.as_of_s):
            self.store.update(facts.mrn, crossing_pass=data, refusal="")

    def _verified_offer(self, data: bytes) -> Statement:
        try:
            offer = parse_statement(data)
            lane = self.store.lanes.get(offer.iss) if offer.iss in self._rules.exit_lanes else None
            key = None if lane is None else lane.key(offer.kid)
            if key is None or not key.usable(offer.iat_s * 1000):
                raise Unreadable(f"offer: expected a valid key of one of `exit_lanes`, got one of {offer.iss}")
            verify_statement(offer, PublicKey.from_cose_key(key.cose_key))
            validate_signable(offer.kind, offer.sub, cast(Any, offer.payload))
        except (LedgerError, PayloadError) as error:
            raise Unreadable(f"offer: {error}") from error
        about = cast(Any, offer.payload).get("passage", {})
        if (offer.kind, about.get("step"), about.get("opened")) != ("escort.offer", "offer", True):
            raise Unreadable("offer: expected one that says that the exit barrier has opened")
        if fault := self._misfit(offer, cast(Participant, lane)):
            raise Unreadable(f"offer: {fault}")
        return offer

    def _misfit(self, offer: Statement, lane: Participant) -> str:
        """Return why the ledger would not take a well-signed offer, or ""."""
        facts, ledger = self.store.get(offer.sub).facts, self._device.genesis_sha256
        if not -_OFFER_AHEAD_S <= self.now_s - offer.iat_s <= _OFFER_BEHIND_S:
            return f"it is dated {offer.iat_s - self.now_s:+} s from now; check the clocks of both lanes"
        if ledger is not None and is_bound_elsewhere(offer.cti, offer.sub, ledger):
            return "it is signed for another ledger"
        if lane.steps and "offer" not in lane.steps:
            return f"{offer.iss} is not enrolled for this step"
        if facts is not None and not expects(lane, "offer", record_of(facts)):
            return f"{offer.iss} is no exit lane of {offer.sub}"
        return ""

    def _kept_offer(self, truck: ExpectedTruck) -> Statement | None:
        try:
            return self._verified_offer(truck.offer)  # its key may have been revoked since it came
        except Unreadable:
            return None

    def _open_offer(self, truck: ExpectedTruck, facts: PassFacts) -> tuple[bytes, tuple[bytes, ...]]:
        """Return the id of the offer that the truck has left with, if any, and the offer unless the pass has it."""
        baseline = cast(Baseline, facts.baseline)
        limit_s = baseline.tolerances[TOLERANCES.index("gate_wait_s")]
        offer = self._kept_offer(truck)
        if offer is not None and offer.id != baseline.offer:
            since_s = max(baseline.moved_ms // 1000 - MAX_GATE_BEHIND_S, self.now_s - limit_s)
            if offer.iat_s >= since_s:
                return offer.id, (offer.raw,)
        is_open = facts.state == OFFERED and self.now_s <= baseline.moved_ms // 1000 + limit_s
        return baseline.offer if is_open else b"", ()
