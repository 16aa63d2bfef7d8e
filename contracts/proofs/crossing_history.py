"""Reconstructs the history of a crossing by replaying its statements on the contracts' state machines.

Movements are replayed only for `escort` 1 to 3. From version 4 the record has the history (`recorded_history`).

The history gives the movement's state after each statement, who had custody when, which seals were attached and what
happened to them, which incidents occurred, and what the declarations said and how they were decided.

Guarantees: if a statement does not follow from those before it, `Untrue` is raised: an earlier statement is missing, or
this one belongs to another movement. If a statement is only possible after a time limit has passed, the history records
that it has. For everything that the contracts accepted, the history agrees with their own record; tests compare the
two.

A missing statement that changed no state (a note, a harmless incident) is not detected. Masses, posts and time limits
are not checked again; both authorities checked them.
"""

import json
from collections.abc import Container, Iterable, Mapping
from dataclasses import dataclass, field, fields
from pathlib import Path
from typing import Any

from comity._contracts.declaration import record as d
from comity._contracts.declaration.newest import IMPORT_EVENTS
from comity._contracts.declaration.payloads import SCHEMAS as DECLARATION_SCHEMAS
from comity._contracts.escort import record as escort
from comity._contracts.escort.incidents import INCIDENTS
from comity._contracts.escort.incidents import SAME as CONSEQUENCE_SAME
from comity._contracts.kernel.identify import check_payload
from comity._contracts.kernel.machine import ABSENT, kind_parts
from comity._contracts.kernel.schema import PayloadError, Schema
from comity._ledger.errors import Untrue
from comity._ledger.statement import Statement

ESCORT = "escort"
DECLARATION = "declaration"
# The most frequent statement. It changes nothing that a certificate reports.
POSITION = "escort.position"
_CODE = "story_breaks"
LAST_REPLAYED_VERSION = 3  # of `escort`
# `make generate` writes these from the contracts, so that a verifier need not load their rules.
_TABLES = json.loads(Path(__file__).with_name("replay_tables.json").read_bytes())


def _transitions(name: str) -> dict[tuple[str, str], tuple[str, ...]]:
    """Map (state, event) to the possible next states, across the versions of a contract that are replayed."""
    return {(state, event): tuple(to) for event, rows in _TABLES[name].items() for state, to in rows.items()}


def newest_schema(kind: str) -> Schema | None:
    """Return the schema of a statement about a movement or a declaration. It accepts all that earlier versions do."""
    contract, event = kind_parts(kind)
    if contract == ESCORT:
        # A movement with a timeline is not replayed, so most certificates never need these.
        from comity._contracts.escort.payloads.events import schemas
        from comity._contracts.escort.versions import NEWEST

        return schemas(NEWEST).get(event)
    return DECLARATION_SCHEMAS.get(event) if contract == DECLARATION else None


ENDED = (d.REJECTED, d.REFUSED, d.INVALIDATED, d.CLEARED)
_MOVEMENT = _transitions("movement")
DEADLINES: dict[str, str] = _TABLES["deadlines"]
# Reports rather than decisions: they count as a decision that can be undone only if they change the state.
REPORT_EVENTS = ("control", "seen", "incident", "reach_border", "resolve", "give_up")
# These cannot be undone; a mistake is corrected by sending the event again.
IRREVERSIBLE_EVENTS = ("plan", "load", "seal", "reach_border")
STATUS = _transitions("status")
RECOGNITION = _transitions("recognition")


@dataclass(frozen=True, slots=True)
class HistoryEvent:
    """One event in a crossing's history: a statement, its position in the log, and the resulting state."""

    index: int
    block_time_ms: int
    statement: Statement
    authority: str  # the authority whose namespace the signer is in; empty if there is none
    state: str = ""  # the state of its subject afterwards
    lapsed: str = ""  # the state that an expired time limit had caused before this statement, if any
    happened_ms: int | None = None  # when it took place, if the record says so; `block_time_ms` is when it was recorded
    void: bool = False  # it was undone, or replaced by a joint ruling

    @property
    def time_ms(self) -> int:
        """When it happened, or else when it was recorded."""
        return self.block_time_ms if self.happened_ms is None else self.happened_ms

    @property
    def is_withheld(self) -> bool:
        """Whether only the movement's record proves it, because the certificate lacks the statement."""
        return not self.statement.raw

    @property
    def event(self) -> str:
        return kind_parts(self.statement.kind)[1]

    @property
    def payload(self) -> Mapping[str, Any]:
        return self.statement.payload  # type: ignore[return-value]  # validated by its schema, so keys are text


@dataclass(frozen=True, slots=True)
class CustodyPeriod:
    """A period of custody: the authority and the liable party from the event `since` until the next period."""

    authority: str
    liable: str
    since: HistoryEvent


@dataclass(slots=True)
class SealHistory:
    """The history of one seal, from the event that attached it to the one that ended it. `state` is as in the
    record. `put_on` is None if an abridged certificate lacks that statement.
    """

    id: str
    seal_class: str
    container: str | None
    device: str | None
    put_on: HistoryEvent | None
    state: str = escort.INTACT
    ended: HistoryEvent | None = None
    readings: list[tuple[HistoryEvent, str]] = field(default_factory=list)

    def end(self, state: str, at: HistoryEvent) -> None:
        self.state, self.ended = state, at


@dataclass(slots=True)
class DeclarationHistory:
    """A declaration's state and history, as far as its statements were replayed. Contents are the signed payloads."""

    ucr: str
    status: str = ABSENT
    recognition: str = d.NONE
    recognised_version: int = 0
    version: int = 0
    home: str = ""
    partner: str = ""
    number: str = ""
    partner_number: str = ""
    legal_basis: Mapping[str, Any] = field(default_factory=dict)
    declarant: str = ""
    content: Mapping[str, Any] = field(default_factory=dict)
    content_of: Statement | None = None  # the statement that declared the current content
    pending: Statement | None = None  # an undecided amendment request
    events: list[HistoryEvent] = field(default_factory=list)
    ended_from: str = ""

    def reopened_to(self, rows: tuple[str, ...]) -> str:
        """Return the status to which a declaration returns when its final decision, or its release, is reverted."""
        to = self.ended_from or d.ACCEPTED
        if not self.number and to not in (d.LODGED, d.REGISTERED):
            to = d.REGISTERED
        return to if to in rows else rows[0]

    def correct_number(self, payload: Mapping[str, Any]) -> None:
        right = payload.get("number", "")
        if self.number == payload["wrong"]:
            self.number = right
        elif self.partner_number == payload["wrong"]:
            self.partner_number = right

    def stands(self) -> bool:
        """Return whether goods may move under it: it is released, and recognised in its current version."""
        return (
            self.status in (d.RELEASED, d.CLEARED)
            and self.recognition == d.RECOGNISED
            and self.recognised_version == self.version
        )


class CrossingHistory:
    """The replayed history of one crossing. `events` has those of the movement and its declarations, in order."""

    def __init__(self, mrn: str) -> None:
        self.mrn = mrn
        self.events: list[HistoryEvent] = []
        self.declarations: dict[str, DeclarationHistory] = {}
        self.plan: Mapping[str, Any] = {}
        self.state = ABSENT
        self.came_from = ""
        self.departure = ""
        self.destination = ""
        self.truck = ""
        self.vehicle = ""
        self.containers: tuple[str, ...] = ()
        self.custody: list[CustodyPeriod] = []
        self.seals: dict[str, SealHistory] = {}
        self.incidents: list[HistoryEvent] = []
        self.masses_g: list[tuple[HistoryEvent, int]] = []
        self.discharged: HistoryEvent | None = None
        self.parted: dict[str, HistoryEvent] = {}  # declarations that were taken off, or unloaded before the others
        self._at_border: set[bool] = set()  # who reported the arrival: True for the truck, False for the gate
        self._opened: frozenset[str] = frozenset()  # seals that the receiving terminal did not find intact
        self._decisions: dict[str, str] = {}
        self._vehicle_changed = False
        self._incident_vehicle: str | None = None
        self._ids: set[bytes] = set()
        self._on_board: tuple[str, ...] = ()  # declarations
        self._before: tuple[bytes, dict[str, Any]] | None = None  # the last decision's id, and the condition before it

    def take(self, index: int, block_time_ms: int, statement: Statement, authority: str) -> None:
        """Replay the next statement. Raises Untrue if it cannot follow; the history must then be discarded."""
        logged = self._admit(index, block_time_ms, statement, authority)
        contract, event = kind_parts(statement.kind)
        if contract == ESCORT and statement.sub == self.mrn:
            logged = self._move(logged, event)
        elif (contract == DECLARATION and self.state == ABSENT) or (
            contract == DECLARATION and statement.sub in self.declarations
        ):
            logged = self._declare(logged, event)
        else:
            raise Untrue(_CODE, f"entry {index}: {statement.kind} about {statement.sub} is not about {self.mrn}")
        self.events.append(logged)

    def list_only(self, index: int, block_time_ms: int, statement: Statement, authority: str) -> None:
        """Show a statement of an abridged certificate without replaying it. Its `state` stays empty."""
        logged = self._admit(index, block_time_ms, statement, authority)
        self.events.append(logged)
        if statement.kind == "escort.incident":
            self.incidents.append(logged)
        if statement.sub == self.mrn:
            if "mass_g" in logged.payload:
                self.masses_g.append((logged, logged.payload["mass_g"]))
            for reading in logged.payload.get("seals", ()):
                if "class" not in reading:
                    self._record_seal(reading, logged)

    def _admit(self, index: int, block_time_ms: int, statement: Statement, authority: str) -> HistoryEvent:
        try:
            check_payload(statement.kind, newest_schema(statement.kind), statement.payload)  # type: ignore[arg-type]
        except PayloadError as error:
            raise Untrue(_CODE, f"entry {index}, {statement.kind}: {error}") from error
        if statement.id in self._ids:
            raise Untrue(_CODE, f"entry {index}, {statement.kind}, occurs twice")
        self._ids.add(statement.id)
        return HistoryEvent(index, block_time_ms, statement, authority)

    def snapshot(self, subject: str) -> dict[str, object]:
        """Return the present condition of the movement or of a declaration, without history, as hashable values."""
        if subject != self.mrn:
            record = self.declarations.get(subject) or DeclarationHistory(subject)
            names = (each.name for each in fields(record) if each.name not in ("events", "content"))  # see `content_of`
            return {name: _frozen(getattr(record, name)) for name in names}
        found = self._undoable_fields()
        # One name for each member, so that adding to a collection does not look like overwriting it.
        found |= {f"seal {name}": state for name, (state, _) in found.pop("seals").items()}
        found |= {f"at border {by_truck}": True for by_truck in found.pop("_at_border")}
        found |= {f"decision {side}": decision for side, decision in found.pop("_decisions").items()}
        # Of the plan, only the posts can change.
        found["plan"] = (self.plan.get("exit_post"), self.plan.get("entry_post"))
        found["custody"] = len(self.custody)
        return {name: _frozen(value) for name, value in found.items()}

    @property
    def undoable(self) -> bytes | None:
        """The id of the decision that can still be undone, or None."""
        return None if self._before is None else self._before[0]

    def forget_history(self) -> None:
        """Drop the lists that grow with the number of statements. Later statements are still replayed correctly."""
        for history in (self.events, self.incidents, self.masses_g, self._ids):
            history.clear()
        for seal in self.seals.values():
            seal.readings.clear()
        for declaration in self.declarations.values():
            declaration.events.clear()

    def states_now(self) -> tuple[str, ...]:
        """Return the possible current states: the one after the last statement, and the one after its time limit."""
        return (self.state, DEADLINES[self.state]) if self.state in DEADLINES else (self.state,)

    def carried(self) -> dict[str, DeclarationHistory]:
        """Return the plan's declarations whose statements were replayed, in the plan's order."""
        named = self.plan.get("declarations", ())
        return {ucr: self.declarations[ucr] for ucr in named if ucr in self.declarations}

    def missing_declarations(self) -> tuple[str, ...]:
        """Return the UCRs of the plan's declarations for which there is no statement."""
        return tuple(ucr for ucr in self.plan.get("declarations", ()) if ucr not in self.declarations)

    # ---- the movement

    def _move(self, logged: HistoryEvent, event: str) -> HistoryEvent:
        lapsed = ""
        if (self.state, event) not in _MOVEMENT:
            lapsed = DEADLINES.get(self.state, "")
            if (lapsed, event) not in _MOVEMENT:
                raise _does_not_follow(logged, f"movement {self.mrn} is {_format_state(self.state)}")
            self.came_from, self.state = self.state, lapsed
        logged = _with(logged, lapsed=lapsed)
        if event == "undo":
            return self._undone(logged)
        found = self._undoable_fields()
        effect = _EFFECTS.get(event)
        if effect is not None:
            effect(self, logged)
        to = self._next_state(logged, event)
        if to not in _MOVEMENT[self.state, event]:
            raise _does_not_follow(
                logged, f"it cannot bring movement {self.mrn} from {_format_state(self.state)} to {to}"
            )
        logged = _with(logged, state=to)
        for seal in (*logged.payload.get("seals", ()), *logged.payload.get("new_seals", ())):
            self._record_seal(seal, logged)
        if "mass_g" in logged.payload:
            self.masses_g.append((logged, logged.payload["mass_g"]))
        passes = event == "take_back" or (
            event in ("accept", "resolve") and to in (escort.HANDED_OVER, escort.DISCHARGED)
        )
        if passes:
            to_whom = (self.departure, "carrier") if event == "take_back" else (self.destination, "receiver")
            self.custody.append(CustodyPeriod(to_whom[0], self.plan[to_whom[1]], logged))
        if to == escort.DISCHARGED != self.state:
            self.discharged = logged
        if to != self.state or event not in REPORT_EVENTS:
            self._before = None if passes or event in IRREVERSIBLE_EVENTS else (logged.statement.id, found)
        elif event == "resolve" or (
            event == "incident" and INCIDENTS[logged.payload["code"]].consequence == escort.HELD
        ):
            # The last decision has had consequences, so it can no longer be undone.
            self._before = None
        self.state = to
        return logged

    def _undoable_fields(self) -> dict[str, Any]:
        """Return everything that a decision can change, and that undoing it restores."""
        kept = ("state", "came_from", "truck", "vehicle", "containers", "discharged", "_opened", "_vehicle_changed")
        return {
            **{name: getattr(self, name) for name in (*kept, "_incident_vehicle", "_on_board", "parted", "plan")},
            "_at_border": set(self._at_border),
            "_decisions": dict(self._decisions),
            "seals": {name: (seal.state, seal.ended) for name, seal in self.seals.items()},
        }

    def _undone(self, logged: HistoryEvent) -> HistoryEvent:
        if self._before is None or self._before[0] != logged.payload["statement"]:
            raise _does_not_follow(logged, f"it does not name the last decision about movement {self.mrn}")
        found = self._before[1]
        seals = found.pop("seals")
        found["_at_border"] |= self._at_border  # arrival reports are not undone with a decision
        for name, value in found.items():
            setattr(self, name, value)
        self.seals = {name: seal for name, seal in self.seals.items() if name in seals}
        for name, (state, ended) in seals.items():
            self.seals[name].state, self.seals[name].ended = state, ended
        self._before = None
        on_the_road = escort.STARTED in (self.state, self.came_from if self.state == escort.OVERDUE else "")
        if on_the_road and self._is_at_border():
            self.state, self.came_from = escort.AT_BORDER, ""
        return _with(logged, state=self.state)

    def _next_state(self, logged: HistoryEvent, event: str) -> str:
        """Return the state after an event, using the payload and the history if the transition has several targets."""
        payload = logged.payload
        if event == "reach_border":
            self._at_border.add(payload.get("in_place_of") == "truck" or logged.statement.iss == self.truck)
            return self._state_by_position() if self.state in (escort.STARTED, escort.OVERDUE) else self.state
        if event == "resolve":
            self._decisions[logged.authority] = payload["decision"]
            others = {made for name, made in self._decisions.items() if name != logged.authority}
            return self._handed_over(str(payload["decision"])) if payload["decision"] in others else self.state
        if event == "accept":
            return self._handed_over(escort.HANDED_OVER)
        if event == "arrive":
            return escort.DISCHARGED if self.plan.get("empty") else escort.ARRIVED
        if event == "unload":
            rest = self._not_unloaded(payload)
            if rest:
                self._record_removed_goods(payload["declarations"], logged)
                self._on_board = rest
                return escort.HANDED_OVER
            return escort.DISCHARGED if payload["as_declared"] else escort.UNLOADED
        if event == "incident":
            return self._after_incident(INCIDENTS[payload["code"]].consequence)
        if event == "resume":
            return self._state_by_position() if self.came_from == escort.STARTED else self.came_from
        if event == "resolve_overdue":
            return {"continue": self.came_from, "abort": escort.ABORTED, "recover": escort.RECOVERY}[
                payload["decision"]
            ]
        if event == "start" and self.state != escort.SEALED and not self.plan.get("empty"):
            raise _does_not_follow(logged, f"movement {self.mrn} has goods and is {_format_state(self.state)}")
        if event == "reroute" and self.state not in (escort.PLANNED, escort.LOADED, escort.SEALED):
            self._at_border.clear()
        to = _MOVEMENT[self.state, event]
        return self.state if self.state in to else to[0]

    def _is_at_border(self) -> bool:
        """Return whether the arrival at the border is confirmed: by gate and truck, or by the gate if there is no
        device.
        """
        return False in self._at_border and (True in self._at_border or not self.truck)

    def _state_by_position(self) -> str:
        if self._is_at_border():
            return escort.AT_BORDER
        return self.came_from or self.state if self.state == escort.HELD else self.state

    def _handed_over(self, decision: str) -> str:
        over = decision == escort.HANDED_OVER and not self.plan.get("limit_to_destination_s")
        return escort.DISCHARGED if over else decision

    def _after_incident(self, consequence: str) -> str:
        if consequence == CONSEQUENCE_SAME:
            return self.state
        if consequence == escort.HELD and self.state not in (escort.HELD, escort.OVERDUE):
            self.came_from = self.state
        return consequence

    def _record_seal(self, seal: Mapping[str, Any], logged: HistoryEvent) -> None:
        if "class" in seal:  # a new seal; otherwise this is a reading
            new = SealHistory(seal["id"], seal["class"], seal.get("container"), seal.get("device"), logged)
            if self.seals.setdefault(seal["id"], new) is not new:
                raise _does_not_follow(logged, f"seal {seal['id']} was put on before")
        elif seal["id"] in self.seals:
            self.seals[seal["id"]].readings.append((logged, seal["state"]))

    def _in_force(self) -> list[SealHistory]:
        return [seal for seal in self.seals.values() if seal.state == escort.INTACT]

    def _planned(self, logged: HistoryEvent) -> None:
        payload = {"truck": "", "receiver": logged.payload["carrier"], **logged.payload}
        self.plan = payload
        self.departure = logged.authority
        self.destination = payload.get("partner", "")
        self._on_board = tuple(payload["declarations"])
        self.truck, self.vehicle = payload["truck"], payload["vehicle"]
        self.containers = tuple(payload["containers"])
        self.custody.append(CustodyPeriod(logged.authority, payload["carrier"], logged))
        self.declarations = self.carried()
        for declaration in self.declarations.values():
            if not declaration.stands():
                raise _does_not_follow(
                    logged,
                    f"declaration {declaration.ucr} is {_format_state(declaration.status)}, recognition "
                    f"{_format_state(declaration.recognition)}",
                )
            self.destination = declaration.partner

    def _accepted(self, logged: HistoryEvent) -> None:
        self.destination = logged.authority

    def _on_differences(self, logged: HistoryEvent) -> None:
        self.destination = logged.authority
        self._opened = frozenset(seal["id"] for seal in logged.payload["seals"] if seal["state"] != escort.INTACT)

    def _resolved(self, logged: HistoryEvent) -> None:
        if "seals" in logged.payload or "unsealed" in logged.payload:
            for seal in self._in_force():
                if seal.id in self._opened:
                    seal.end(escort.REPLACED if "seals" in logged.payload else escort.REMOVED, logged)

    def _on_incident(self, logged: HistoryEvent) -> None:
        self.incidents.append(logged)
        rule, payload = INCIDENTS[logged.payload["code"]], logged.payload
        if rule.breaks_seal or rule.opens_seal:
            if payload.get("seal") not in self.seals:
                raise _does_not_follow(logged, f"seal {payload.get('seal')} was not put on")
            self.seals[payload["seal"]].end(escort.BROKEN if rule.breaks_seal else escort.OPENED, logged)
        self._vehicle_changed |= rule.changes_vehicle
        if self.state != escort.HELD or "vehicle" in payload:
            self._incident_vehicle = payload.get("vehicle")

    def _resumed(self, logged: HistoryEvent) -> None:
        payload = logged.payload
        vehicle = payload.get("vehicle") or self._incident_vehicle or self.vehicle
        self._replace_open_seals(logged)
        changed = self._vehicle_changed or vehicle != self.vehicle
        if changed and ("seals" in payload or "unsealed" in payload):  # the old vehicle's seals no longer apply
            for seal in self._in_force():
                seal.end(escort.REMOVED, logged)
        if "containers" in payload:
            for seal in self._in_force():
                if seal.container not in (None, *payload["containers"]):  # its container stayed behind
                    seal.end(escort.REMOVED, logged)
        other_load = "mass_g" in payload or "taken_off" in payload
        if (self.came_from == escort.OFFERED and (changed or other_load)) or (
            self.came_from == escort.DISPUTED and other_load
        ):
            self.came_from = escort.AT_BORDER
            self._decisions.clear()
        self._record_removed_goods(payload.get("taken_off", ()), logged)
        self._on_board = tuple(ucr for ucr in self._on_board if ucr not in payload.get("taken_off", ()))
        self.vehicle, self.truck = vehicle, payload.get("truck", self.truck)
        self.containers = tuple(payload.get("containers", self.containers))
        self._vehicle_changed = False

    def _record_removed_goods(self, ucrs: Iterable[str], logged: HistoryEvent) -> None:
        self.parted = {**self.parted, **{ucr: logged for ucr in ucrs if ucr in self._on_board}}

    def _rerouted(self, logged: HistoryEvent) -> None:
        self.plan = {**self.plan, **{name: logged.payload[name] for name in ("exit_post", "entry_post")}}

    def _sealed(self, logged: HistoryEvent) -> None:
        for seal in self._in_force():  # a repeated `seal` event replaces the earlier seals
            seal.end(escort.REPLACED, logged)

    def _sent_back(self, logged: HistoryEvent) -> None:
        self.vehicle = logged.payload.get("vehicle", self.vehicle)
        self.truck = logged.payload.get("truck", self.truck)
        self._replace_open_seals(logged)

    def _taken_back(self, logged: HistoryEvent) -> None:
        found = {seal["id"]: seal["state"] for seal in logged.payload["seals"]}
        for seal in self._in_force():
            if seal.id not in found:
                raise _does_not_follow(logged, f"seal {seal.id} is in force and was not read")
            if found[seal.id] != escort.INTACT:
                seal.end(found[seal.id], logged)
        for declaration in map(self.declarations.get, self._on_board):
            if declaration is not None and declaration.status == d.CLEARED:
                declaration.status, declaration.ended_from = d.RELEASED, ""

    def _replace_open_seals(self, logged: HistoryEvent) -> None:
        """Mark broken and opened seals as replaced when the movement resumes, with new seals or a reason for none."""
        for seal in self.seals.values():
            if seal.state in (escort.BROKEN, escort.OPENED):
                seal.end(escort.REPLACED, logged)

    def _not_unloaded(self, payload: Mapping[str, Any]) -> tuple[str, ...]:
        """Return the declarations that stay on board after an unloading."""
        unloaded = payload.get("declarations", self._on_board)
        return tuple(ucr for ucr in self._on_board if ucr not in unloaded)

    def _unloaded(self, logged: HistoryEvent) -> None:
        becomes = {escort.INTACT: escort.REMOVED, escort.BROKEN: escort.BROKEN, escort.MISSING: escort.MISSING}
        found = {seal["id"]: seal["state"] for seal in logged.payload.get("seals", ())}
        for seal in self._in_force():
            if seal.id not in found:
                raise _does_not_follow(logged, f"seal {seal.id} is in force and was not read")
            seal.end(becomes[found[seal.id]], logged)
        if self._not_unloaded(logged.payload):
            self._replace_open_seals(logged)

    # ---- its declarations

    def _declare(self, logged: HistoryEvent, event: str) -> HistoryEvent:
        ucr = logged.statement.sub
        record = self.declarations.setdefault(ucr, DeclarationHistory(ucr))
        if event in IMPORT_EVENTS:  # the partner's import procedure does not affect the crossing
            logged = _with(logged, state=record.status)
            record.events.append(logged)
            return logged
        state = record.recognition if event in _RECOGNITION_EVENTS else record.status
        to = (RECOGNITION if event in _RECOGNITION_EVENTS else STATUS).get((state, event))
        if to is None:
            raise _does_not_follow(logged, f"declaration {ucr} is {_format_state(state)}")
        after = state if state in to else to[0]
        if event == "reopen":
            after = record.reopened_to(to)
        logged = _with(logged, state=after)
        payload = logged.payload
        if event in _RECOGNITION_EVENTS:
            record.recognition, record.recognised_version = after, payload["version"]
            record.partner_number = payload.get("number", record.partner_number)
            record.legal_basis = payload["legal_basis"]
        else:
            if after != state:
                record.ended_from = state if after in ENDED else ""
            record.status = after
            if event == "correct_number":
                record.correct_number(payload)
            else:
                record.number = payload.get("number", record.number)
            self._declare_content(record, logged, event)
        record.events.append(logged)
        return logged

    def _declare_content(self, record: DeclarationHistory, logged: HistoryEvent, event: str) -> None:
        declares: Statement | None = None
        if event == "lodge":
            record.home, record.partner = logged.payload["home"], logged.payload["partner"]
            record.declarant = logged.statement.iss
            declares = logged.statement
        elif event == "request_amendment":
            record.pending = logged.statement
        elif event == "refuse_amendment":
            record.pending = None
        elif event == "accept_amendment":
            declares, record.pending = record.pending, None
            if declares is None:
                raise _does_not_follow(logged, f"declaration {record.ucr} has no pending amendment")
        elif event in ("control_result", "correct") and "content" in logged.payload:
            declares = logged.statement
        if declares is not None:
            record.content, record.content_of = declares.payload["content"], declares  # type: ignore[assignment]
            record.version += 1
            record.recognition = d.NONE


def _frozen(value: object) -> object:
    if isinstance(value, HistoryEvent):
        return value.index
    if isinstance(value, Statement):
        return value.id
    if isinstance(value, Mapping):
        return frozenset((name, _frozen(each)) for name, each in value.items())
    if isinstance(value, list):
        return tuple(map(_frozen, value))
    return frozenset(value) if isinstance(value, set) else value


def _with(logged: HistoryEvent, *, state: str = "", lapsed: str = "") -> HistoryEvent:
    return HistoryEvent(
        logged.index,
        logged.block_time_ms,
        logged.statement,
        logged.authority,
        state or logged.state,
        lapsed or logged.lapsed,
    )


def _format_state(state: str) -> str:
    return "not there yet" if state == ABSENT else state.replace("_", " ")


def _does_not_follow(logged: HistoryEvent, why: str) -> Untrue:
    return Untrue(
        _CODE, f"entry {logged.index}, {logged.statement.kind}, does not follow from the statements before it: {why}"
    )


_RECOGNITION_EVENTS = frozenset(event for _, event in RECOGNITION)
_EFFECTS = {
    "plan": CrossingHistory._planned,
    "seal": CrossingHistory._sealed,
    "send_back": CrossingHistory._sent_back,
    "take_back": CrossingHistory._taken_back,
    "accept": CrossingHistory._accepted,
    "accept_with_differences": CrossingHistory._on_differences,
    "resolve": CrossingHistory._resolved,
    "incident": CrossingHistory._on_incident,
    "resume": CrossingHistory._resumed,
    "reroute": CrossingHistory._rerouted,
    "unload": CrossingHistory._unloaded,
}


def is_certificate_kind(kind: str) -> bool:
    """Return whether certificates include this kind: all movement and declaration statements except positions."""
    return kind_parts(kind)[0] in (ESCORT, DECLARATION) and kind != POSITION


def replay_history(
    mrn: str, statements: Iterable[tuple[int, int, Statement, str]], listed: Container[int] = ()
) -> CrossingHistory:
    """Replay statements in log order and return the crossing's history. Raises Untrue if they are inconsistent.

    Each item is an entry index, a block time, a statement and its signer's authority. Statements whose index is in
    `listed` are shown but not replayed.
    """
    history = CrossingHistory(mrn)
    for index, block_time_ms, statement, authority in statements:
        (history.list_only if index in listed else history.take)(index, block_time_ms, statement, authority)
    if not history.plan:
        raise Untrue(_CODE, f"no statement plans movement {mrn}")
    return history
