"""Fetches and renews the passes of the trucks that a border lane expects, while the ledger can be reached."""

import asyncio
from collections.abc import Callable
from typing import Any, Final

from comity._api.bridge.alerts import with_timeout
from comity._api.bridge.lane.core.events import PassRenewed
from comity._api.bridge.lane.shell.lane import Lane
from comity._api.bridge.lane.shell.lookup import fetch_list, plates_in_use
from comity._api.bridge.lane.shell.pass_store import ExpectedTruck
from comity._api.client.errors import ClientError, NotFound, ProblemError, UntrueAnswer
from comity._api.client.http import AsyncClient
from comity._contracts.kernel.identifiers import parse_mrn
from comity._contracts.proofs.crossing_pass import MAX_PASS_MINUTES
from comity._contracts.registry.record import Participant, decode_participant, participant_key
from comity._ledger.state.status_proof import parse_status_proof

LIST_INTERVAL_S: Final = 10
POST_INTERVAL_S: Final = 60
RENEWAL_S: Final = 300
_FORM: Final = 3
_AT_ONCE: Final = 8
_REFUSALS: Final = ("may_not_pass", "not_found", "bad_request")


class PassRenewal:
    def __init__(self, lane: Lane, link: AsyncClient, warn: Callable[[str], None]) -> None:
        self._lane = lane
        self._gate = lane.offline
        self._store = lane.offline.store
        self._link = link
        self._log = warn
        self._post_asked_s = 0
        self._unknown_lanes: set[str] = set()

    async def run(self) -> None:
        """Renew until cancelled."""
        is_failing = False
        while True:
            self._gate.changed.clear()
            try:
                await self.renew()
                if is_failing:
                    self._log("passes are renewed again")
                is_failing = False
            except Exception as error:  # whatever it is, the passes on disk stay in use
                if not is_failing:
                    self._log(f"cannot renew passes: {error}")
                is_failing = True
            try:
                await asyncio.wait_for(self._gate.changed.wait(), LIST_INTERVAL_S)
            except TimeoutError:
                continue

    async def renew(self) -> None:
        """Bring the store up to date. Raises ClientError, OSError or KeyUnavailable."""
        store, now_s = self._store, self._gate.now_s
        if not store.lanes:
            await self._renew_post()
        rows, is_complete = await with_timeout(fetch_list(self._link, "trucks", self._gate.step))
        listed = {row["mrn"]: row for row in rows}
        for mrn in listed:
            parse_mrn(mrn)  # it becomes the name of a file
        # Bad news comes first, because the own gateway still has it when no pass can be signed any more.
        for mrn, truck in list(store.trucks.items()):
            if is_complete and mrn not in listed:
                self._retire(mrn, truck)
        for mrn, row in listed.items():
            if row["stopped"] and (store.get(mrn).revision or not store.get(mrn).refusal):
                store.update(mrn, revision="", refusal="the movement or a declaration is stopped", refused_s=now_s)
        try:
            await self._fetch_due(listed)
        finally:
            if not 0 <= self._gate.now_s - self._post_asked_s < POST_INTERVAL_S:
                await self._renew_post()

    async def _fetch_due(self, listed: dict[str, dict[str, Any]]) -> None:
        store = self._store
        due = [mrn for mrn, row in listed.items() if not row["stopped"] and self._is_due(mrn, row["revision"])]
        due.sort(key=lambda mrn: (store.get(mrn).revision == listed[mrn]["revision"], store.get(mrn).asked_s))
        for first in range(0, len(due), _AT_ONCE):
            batch = (self._fetch(mrn, listed[mrn]["revision"]) for mrn in due[first : first + _AT_ONCE])
            errors = await asyncio.gather(*batch, return_exceptions=True)
            if all(errors) and errors[0] is not None:  # one truck's failure must not hold up the others
                raise errors[0]

    def _retire(self, mrn: str, truck: ExpectedTruck) -> None:
        """Remember that a movement has crossed or ended, for as long as a copy of its pass can be valid."""
        now_s, refusal = self._gate.now_s, "the movement is not expected here any more"
        if truck.refusal != refusal:
            self._store.update(mrn, crossing_pass=b"", revision="", offer=b"", refusal=refusal, refused_s=now_s)
        elif now_s - truck.refused_s > 60 * MAX_PASS_MINUTES:
            self._lane.apply(PassRenewed(mrn))
            self._store.forget(mrn)

    def _is_due(self, mrn: str, revision: str) -> bool:
        truck = self._store.get(mrn)
        lasts_s = 0 if truck.facts is None or truck.refusal else truck.facts.until_s - truck.facts.as_of_s
        interval_s = min(RENEWAL_S, lasts_s // 6) or POST_INTERVAL_S
        is_outdated = truck.revision != revision or (
            self._lane.core.state.memory_of(mrn).opened_ticket and not truck.refusal
        )
        return bool(is_outdated) or not 0 <= self._gate.now_s - truck.asked_s < interval_s

    async def _fetch(self, mrn: str, revision: str) -> None:
        gate, store = self._gate, self._store
        before = store.get(mrn)
        memory = self._lane.core.state.memory_of(mrn)
        has_backlog = self._lane.has_backlog(mrn)
        try:
            data = await with_timeout(self._link.crossing_pass(mrn, form=_FORM))
        except ProblemError as error:
            if error.code not in _REFUSALS:
                raise
            store.update(mrn, revision=revision, asked_s=gate.now_s, refusal=str(error), refused_s=gate.now_s)
            return
        if fault := await gate.trust.verified(self._link, lambda: gate.fault_of(data), lambda fault: not fault):
            raise UntrueAnswer(f"the pass of {mrn}: {fault}")
        if has_backlog or store.get(mrn) != before or self._lane.core.state.memory_of(mrn) != memory:
            return  # the pass may lack what the lane has done, so it must not replace the lane's memory of that
        store.update(mrn, crossing_pass=data, revision=revision, asked_s=gate.now_s, refusal="")
        if memory.opened_ticket and gate.step == "offer":
            gate.hand_on(mrn, data)
        self._lane.apply(PassRenewed(mrn))

    async def _renew_post(self) -> None:
        names = (self._gate.terminal, *self._lane.rules.exit_lanes)
        lanes = {name: found for name in names if (found := await with_timeout(self._terminal(name))) is not None}
        if self._gate.terminal not in lanes:
            raise ClientError("the gateway does not know this lane as a terminal: have its registrar enrol it")
        plates, tags = await with_timeout(plates_in_use(self._link, self._gate.in_use()))
        self._store.update_post(lanes, plates)
        self._store.update_tags(dict(tags))
        self._post_asked_s = self._gate.now_s

    async def _terminal(self, name: str) -> Participant | None:
        try:
            proof = await self._link._lane_proof(name)
        except NotFound:
            if name not in self._unknown_lanes and name != self._gate.terminal:
                self._log(f"exit_lanes: expected a terminal of the other side, got {name}")
            self._unknown_lanes.add(name)
            return None
        proven = await self._gate.trust.status(self._link, proof, self._gate.now_s)
        if not proven.holds or proven.facts["key"] != participant_key(name):
            raise UntrueAnswer(f"the proof of {name} is invalid")
        value = parse_status_proof(proof).value
        return None if value is None else decode_participant(value)
