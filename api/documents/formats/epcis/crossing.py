"""Replays the entries of a movement to track its plan, vehicle, containers, seals in force, custody and liability.

Nothing is validated again, since the contracts have accepted these statements. Only what the EPCIS events need is
tracked. From `escort` 4, the state, custody, amendments and confirmed findings come
from the timeline in the movement's record.
"""

from collections.abc import Iterable, Mapping
from typing import Any

from comity._api.documents.history import History, RecordedStatement
from comity._contracts.escort.incidents import INCIDENTS
from comity._contracts.escort.timeline import CONFIRMED

HANDED_OVER, RETURNED = "handed_over", "returned"
# These states are about the guarantee, and do not say where the goods are.
_SETTLING = ("discrepancy", "recovery", "discharged")


def new_seals(payload: Mapping[str, Any]) -> dict[str, str]:
    """Return the container of each seal that a payload puts on. A reading of a seal has no class."""
    named = (seal for name in ("seals", "new_seals", "add_seals") for seal in payload.get(name, ()))
    return {seal["id"]: seal.get("container", "") for seal in named if "class" in seal}


def _not_intact(payload: dict[str, Any]) -> frozenset[str]:
    return frozenset(seal["id"] for seal in payload["seals"] if seal["state"] != "intact")


class MovementTracker:
    """The state of one movement after the entries applied so far."""

    def __init__(self, history: History) -> None:
        self._history = history
        self.timeline = history.timeline
        self._decisions: dict[str, str] = {}
        self._vehicle_changed = False
        self._reported = ""  # the vehicle that the last incident names
        self._opened: frozenset[str] = frozenset()  # seals that the receiving terminal did not find intact
        self.plan: dict[str, Any] = {}
        self.departure = ""
        self.vehicle = ""
        self.containers: tuple[str, ...] = ()
        self.seals: dict[str, str] = {}  # in force: seal number to container, empty for the load compartment
        self.state = ""  # as the timeline has it; empty without one
        self.early_end = ""  # `aborted` or `returned`, also while the guarantee is settled and afterwards
        self.custody = ""
        self.liable = ""
        self.declarations: tuple[str, ...] = ()  # the declarations whose goods are on the movement
        self._snapshots: dict[bytes, dict[str, Any]] = {}  # the state before each statement that can be undone

    def authority_of(self, recorded: RecordedStatement) -> str:
        return self._history.authority_of(recorded.statement.iss)

    def take(self, event: str, recorded: RecordedStatement, payload: dict[str, Any]) -> None:
        """Apply one entry to the state."""
        timeline = self.timeline
        custody = self.custody, self.liable
        self._follow(event, recorded, payload)
        if timeline is None:
            return
        periods = (each for each in timeline.custody if each.statement == recorded.statement.id)
        self.custody, self.liable = next(((each.authority, each.liable) for each in periods), custody)
        own = [each for each in timeline.steps if each.statement == recorded.statement.id]
        earlier = [each for each in timeline.steps if each.recorded_ms < recorded.block_time_ms]
        self.state = next((each.state for each in reversed(own or earlier)), "")
        if self.state in ("aborted", RETURNED):
            self.early_end = self.state
        elif self.state not in _SETTLING or (own and event == "rule" and payload["result"] == "delivered"):
            self.early_end = ""
        confirmed = (
            each
            for each in timeline.findings
            if (each.verdict, each.answer_statement) == (CONFIRMED, recorded.statement.id)
        )
        ended = {each.subject for each in confirmed if each.kind in ("seal_broken", "seal_missing")}
        self._take_off(ended - new_seals(payload).keys())
        if own and "account" in payload and recorded.statement.sub == self._history.entries[0].statement.sub:
            self.declarations = tuple(dict.fromkeys(each["ucr"] for each in payload["account"]))
        for amendment in timeline.amendments:
            if amendment.statement == recorded.statement.id:
                self._amend({name: new for name, _, new in amendment.changes})

    def _amend(self, changes: dict[str, Any]) -> None:
        self.vehicle = changes.get("vehicle", self.vehicle)
        self.containers = changes.get("containers", self.containers)
        self.declarations = changes.get("declarations", self.declarations)
        self.seals = {seal: self.seals.get(seal, "") for seal in changes.get("seals", self.seals)}
        self.plan = self.plan | {name: changes[name] for name in ("exit_post", "entry_post") if name in changes}

    def _follow(self, event: str, recorded: RecordedStatement, payload: dict[str, Any]) -> None:
        if event == "undo":
            # The contract accepted the undo, so it refers to the last decision. Reports since then are not decisions.
            for name, value in self._snapshots.get(payload["statement"], {}).items():
                setattr(self, name, value)
            return
        if event != "position":  # positions are many, and cannot be undone
            self._snapshots[recorded.statement.id] = self._snapshot()
        if event == "plan":
            self.plan = payload
            self.departure = self.custody = self.authority_of(recorded)
            self.liable = payload["carrier"]
            self.vehicle = payload["vehicle"]
            self.containers = tuple(payload["containers"])
            self.declarations = tuple(payload["declarations"])
        elif event == "take_back":
            self.custody, self.liable = self.departure, self.plan.get("carrier", "")
            self._take_off(_not_intact(payload))
        elif event == "reroute":
            self.plan = {**self.plan, "exit_post": payload["exit_post"], "entry_post": payload["entry_post"]}
        elif event == "seal":
            self.seals.clear()
        elif event == "send_back":
            self.vehicle = payload.get("vehicle", self.vehicle)
            self.containers = tuple(payload.get("containers", self.containers))
        elif event == "accept":
            self._hand_over(self.authority_of(recorded))
        elif event == "accept_with_differences":
            self._opened = _not_intact(payload)
            self._decisions.clear()
        elif event == "resolve":
            if "seals" in payload or "unsealed" in payload:  # the opened seals are replaced or removed
                self._take_off(self._opened)
            self._decide(self.authority_of(recorded), payload["decision"])
        elif event == "incident":
            self._report(payload)
        elif event == "resume":
            closed = "seals" in payload or "unsealed" in payload
            self._resume_on(payload.get("vehicle") or self._reported or self.vehicle, closed)
            self.containers = tuple(payload.get("containers", self.containers))
            if "containers" in payload:  # drop the seals of containers that stayed behind
                self.seals = {seal: on for seal, on in self.seals.items() if not on or on in self.containers}
            self.declarations = self._without(payload.get("taken_off", ()))
        elif event == "unload":
            self.seals.clear()
            self.declarations = self._without(payload.get("declarations", ())) or self.declarations
        self.seals.update(new_seals(payload))

    def _snapshot(self) -> dict[str, Any]:
        """Return a snapshot of the state that an undo restores. A transfer of custody is never undone."""
        kept = ("plan", "vehicle", "containers", "declarations", "_opened", "_reported", "_vehicle_changed")
        copied = {"seals": dict(self.seals), "_decisions": dict(self._decisions)}
        return {**{name: getattr(self, name) for name in kept}, **copied}

    def _without(self, gone: Iterable[str]) -> tuple[str, ...]:
        return tuple(ucr for ucr in self.declarations if ucr not in gone)

    @property
    def is_sent_home(self) -> bool:
        """Whether both sides have decided that the goods return."""
        return len(self._decisions) > 1 and set(self._decisions.values()) == {RETURNED}

    def _report(self, payload: dict[str, Any]) -> None:
        rule = INCIDENTS.get(payload["code"])
        # If the report names no seal, an officer's answer says which one is no longer in force.
        if rule is not None and (rule.breaks_seal or rule.opens_seal) and "seal" in payload:
            self._take_off((payload["seal"],))
        self._reported = payload.get("vehicle", "")
        self._vehicle_changed |= rule is not None and rule.changes_vehicle

    def _resume_on(self, vehicle: str, closed: bool) -> None:
        """Resume on `vehicle`. If a new vehicle is sealed anew, the old seals are no longer in force."""
        if closed and (self._vehicle_changed or vehicle != self.vehicle):
            self.seals.clear()
        self._vehicle_changed = False
        self.vehicle = vehicle

    def _take_off(self, seals: Iterable[str]) -> None:
        for seal in seals:
            self.seals.pop(seal, None)

    def _decide(self, authority: str, decision: str) -> None:
        self._decisions[authority] = decision
        others = {name for name, made in self._decisions.items() if made == HANDED_OVER and name != self.departure}
        if self._decisions.get(self.departure) == HANDED_OVER and others:
            self._hand_over(min(others))

    def _hand_over(self, authority: str) -> None:
        self.custody = authority
        self.liable = self.plan.get("receiver", self.plan.get("carrier", ""))
