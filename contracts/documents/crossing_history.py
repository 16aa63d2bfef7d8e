"""Tells the story of a crossing from its statements: one after the other, by the tables of the contracts alone.

It says where the movement stood after each statement, who had custody from when to when, which seals were attached and
what happened to them, which incidents there were, and what the declarations said and how they were decided.

Promises: if a statement does not follow from those before it, the story ends with `Untrue`: an earlier statement is
missing, or this one belongs to another movement. If a statement is only possible after a time limit has passed, the
story says that it has. For everything that the contracts accepted, the story agrees with their own record; tests
compare the two.

Does not: notice a missing statement that changed no state (a note, a harmless incident), or check masses, posts and
time limits again; both authorities did.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Mapping
from dataclasses import dataclass, field, fields
from typing import Any

from comity.contracts.catalogue import CONTRACTS, kind_parts
from comity.contracts.declaration import record as d
from comity.contracts.declaration.v3.payloads import IMPORT_SCHEMAS
from comity.contracts.escort import record as m
from comity.contracts.escort.incidents import INCIDENTS
from comity.contracts.escort.incidents import SAME as CONSEQUENCE_SAME
from comity.contracts.escort.v3.contract import DEADLINES_3 as DEADLINES
from comity.contracts.kernel.machine import ABSENT
from comity.contracts.kernel.schema import PayloadError
from comity.contracts.payloads import validate_payload
from comity.ledger.errors import Untrue
from comity.ledger.statement import Statement

ESCORT = "escort"
DECLARATION = "declaration"
# The most frequent statement, and the one that changes nothing that a certificate tells.
POSITION = "escort.position"
_CODE = "story_breaks"


def _rows(contract: str, machine: int) -> dict[tuple[str, str], tuple[str, ...]]:
    """(state, event) to the states it can end in, of all versions of a contract."""
    rows: dict[tuple[str, str], tuple[str, ...]] = {}
    for (name, _), declared in sorted(CONTRACTS.items()):
        if name == contract:
            for key, transition in declared.machines[machine].transitions.items():
                rows[key] = tuple(dict.fromkeys((*rows.get(key, ()), *transition.to)))
    return rows


_ENDED = (d.REJECTED, d.REFUSED, d.INVALIDATED, d.CLEARED)
_MOVEMENT = _rows(ESCORT, 0)
# Told beside the way: none of these is a decision, unless the movement stands elsewhere after it.
BESIDE = ("control", "seen", "incident", "reach_border", "resolve", "give_up")
# Told anew where they were told wrongly.
FOR_GOOD = ("plan", "load", "seal", "reach_border")
_STATUS = _rows(DECLARATION, 0)
_RECOGNITION = _rows(DECLARATION, 1)


@dataclass(frozen=True, slots=True)
class Told:
    """One statement on the ledger, and what came of it."""

    index: int
    block_time_ms: int
    statement: Statement
    authority: str  # under whose namespace its signer is; empty if nobody's
    state: str = ""  # of its subject, after it
    lapsed: str = ""  # a state that the passing of a time limit had brought it to before this statement

    @property
    def event(self) -> str:
        return kind_parts(self.statement.kind)[1]

    @property
    def payload(self) -> Mapping[str, Any]:
        return self.statement.payload  # type: ignore[return-value]  # its keys are text: its schema was held against it


@dataclass(frozen=True, slots=True)
class CustodyTold:
    """From a statement on, until the next."""

    authority: str
    liable: str
    since: Told


@dataclass(slots=True)
class SealTold:
    """A seal from the statement that put it on to the one that ended it; `state` as in the movement's record."""

    id: str
    seal_class: str
    container: str | None
    device: str | None
    put_on: Told
    state: str = m.INTACT
    ended: Told | None = None
    readings: list[tuple[Told, str]] = field(default_factory=list)

    def end(self, state: str, at: Told) -> None:
        self.state, self.ended = state, at


@dataclass(slots=True)
class DeclarationTold:
    """A declaration as far as it was told. Contents are payloads as they were signed."""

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
    content_of: Statement | None = None  # in which the content in force was declared
    pending: Statement | None = None  # a request to amend that is not decided
    told: list[Told] = field(default_factory=list)
    ended_from: str = ""

    def reopened_to(self, rows: tuple[str, ...]) -> str:
        """Where a declaration goes on whose end, or release, is taken back."""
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
        """Whether goods may move on it: released, and recognised in its present version."""
        return (
            self.status in (d.RELEASED, d.CLEARED)
            and self.recognition == d.RECOGNISED
            and self.recognised_version == self.version
        )


class Story:
    """A crossing as its statements tell it. `told` has all of them, of movement and declarations, in their order."""

    def __init__(self, mrn: str) -> None:
        self.mrn = mrn
        self.told: list[Told] = []
        self.declarations: dict[str, DeclarationTold] = {}
        self.plan: Mapping[str, Any] = {}
        self.state = ABSENT
        self.came_from = ""
        self.departure = ""
        self.destination = ""
        self.truck = ""
        self.vehicle = ""
        self.containers: tuple[str, ...] = ()
        self.custody: list[CustodyTold] = []
        self.seals: dict[str, SealTold] = {}
        self.incidents: list[Told] = []
        self.masses_g: list[tuple[Told, int]] = []
        self.discharged: Told | None = None
        self.parted: dict[str, Told] = {}  # declarations that were taken off, or unloaded before the others
        self._at_border: set[bool] = set()  # by the truck, by the gate
        self._opened: frozenset[str] = frozenset()  # seals that the receiving terminal did not find intact
        self._decisions: dict[str, str] = {}
        self._vehicle_changed = False
        self._incident_vehicle: str | None = None
        self._ids: set[bytes] = set()
        self._on_board: tuple[str, ...] = ()  # declarations
        self._before: tuple[bytes, dict[str, Any]] | None = None  # the last decision, and what it found

    def take(self, index: int, block_time_ms: int, statement: Statement, authority: str) -> None:
        """Follow the next statement. Untrue if it cannot be the next; the story is then of no use any more."""
        told = self._admit(index, block_time_ms, statement, authority)
        contract, event = kind_parts(statement.kind)
        if contract == ESCORT and statement.sub == self.mrn:
            told = self._move(told, event)
        elif (contract == DECLARATION and self.state == ABSENT) or (
            contract == DECLARATION and statement.sub in self.declarations
        ):
            told = self._declare(told, event)
        else:
            raise Untrue(_CODE, f"entry {index}: {statement.kind} about {statement.sub} is not about {self.mrn}")
        self.told.append(told)

    def list_only(self, index: int, block_time_ms: int, statement: Statement, authority: str) -> None:
        """Show a statement of an abridged certificate without replaying it. Its `state` stays empty."""
        told = self._admit(index, block_time_ms, statement, authority)
        self.told.append(told)
        if statement.kind == "escort.incident":
            self.incidents.append(told)
        if statement.sub == self.mrn:
            if "mass_g" in told.payload:
                self.masses_g.append((told, told.payload["mass_g"]))
            for reading in told.payload.get("seals", ()):
                if "class" not in reading:
                    self._tell_seal(reading, told)

    def _admit(self, index: int, block_time_ms: int, statement: Statement, authority: str) -> Told:
        try:
            validate_payload(statement.kind, statement.payload)  # type: ignore[arg-type]
        except PayloadError as error:
            raise Untrue(_CODE, f"entry {index}, {statement.kind}: {error}") from error
        if statement.id in self._ids:
            raise Untrue(_CODE, f"entry {index}, {statement.kind}, was told before")
        self._ids.add(statement.id)
        return Told(index, block_time_ms, statement, authority)

    def snapshot(self, subject: str) -> dict[str, object]:
        """Return the present condition of the movement or of a declaration, without history, as hashable values."""
        if subject != self.mrn:
            record = self.declarations.get(subject) or DeclarationTold(subject)
            names = (each.name for each in fields(record) if each.name not in ("told", "content"))  # see `content_of`
            return {name: _frozen(getattr(record, name)) for name in names}
        found = self._as_it_stands()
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
        """The id of the decision that can still be taken back."""
        return None if self._before is None else self._before[0]

    def forget_history(self) -> None:
        """Drop what grows with the number of statements. Later statements are followed as before."""
        for history in (self.told, self.incidents, self.masses_g, self._ids):
            history.clear()
        for seal in self.seals.values():
            seal.readings.clear()
        for declaration in self.declarations.values():
            declaration.told.clear()

    def states_now(self) -> tuple[str, ...]:
        """Where the movement can stand: as its last statement left it, or where the passing of a time limit leads."""
        rule = DEADLINES.get(self.state)
        return (self.state,) if rule is None else (self.state, rule.to)

    def carried(self) -> dict[str, DeclarationTold]:
        """The declarations of the plan that were told, in the plan's order."""
        named = self.plan.get("declarations", ())
        return {ucr: self.declarations[ucr] for ucr in named if ucr in self.declarations}

    def not_told(self) -> tuple[str, ...]:
        """The declarations of the plan of which there is no statement."""
        return tuple(ucr for ucr in self.plan.get("declarations", ()) if ucr not in self.declarations)

    # ---- the movement

    def _move(self, told: Told, event: str) -> Told:
        lapsed = ""
        if (self.state, event) not in _MOVEMENT:
            rule = DEADLINES.get(self.state)
            if rule is None or (rule.to, event) not in _MOVEMENT:
                raise _broken(told, f"movement {self.mrn} is {_shown(self.state)}")
            self.came_from, self.state, lapsed = self.state, rule.to, rule.to
        told = _with(told, lapsed=lapsed)
        if event == "undo":
            return self._undone(told)
        found = self._as_it_stands()
        effect = _EFFECTS.get(event)
        if effect is not None:
            effect(self, told)
        to = self._after(told, event)
        if to not in _MOVEMENT[self.state, event]:
            raise _broken(told, f"it cannot bring movement {self.mrn} from {_shown(self.state)} to {to}")
        told = _with(told, state=to)
        for seal in (*told.payload.get("seals", ()), *told.payload.get("new_seals", ())):
            self._tell_seal(seal, told)
        if "mass_g" in told.payload:
            self.masses_g.append((told, told.payload["mass_g"]))
        passes = event == "take_back" or (event in ("accept", "resolve") and to in (m.HANDED_OVER, m.DISCHARGED))
        if passes:
            to_whom = (self.departure, "carrier") if event == "take_back" else (self.destination, "receiver")
            self.custody.append(CustodyTold(to_whom[0], self.plan[to_whom[1]], told))
        if to == m.DISCHARGED != self.state:
            self.discharged = told
        if to != self.state or event not in BESIDE:
            self._before = None if passes or event in FOR_GOOD else (told.statement.id, found)
        elif event == "resolve" or (event == "incident" and INCIDENTS[told.payload["code"]].consequence == m.HELD):
            # Something has followed.
            self._before = None
        self.state = to
        return told

    def _as_it_stands(self) -> dict[str, Any]:
        """What a decision can change, and its being taken back restores."""
        kept = ("state", "came_from", "truck", "vehicle", "containers", "discharged", "_opened", "_vehicle_changed")
        return {
            **{name: getattr(self, name) for name in (*kept, "_incident_vehicle", "_on_board", "parted", "plan")},
            "_at_border": set(self._at_border),
            "_decisions": dict(self._decisions),
            "seals": {name: (seal.state, seal.ended) for name, seal in self.seals.items()},
        }

    def _undone(self, told: Told) -> Told:
        if self._before is None or self._before[0] != told.payload["statement"]:
            raise _broken(told, f"the last decision about movement {self.mrn} is another")
        found = self._before[1]
        seals = found.pop("seals")
        found["_at_border"] |= self._at_border  # a report, which no decision takes back
        for name, value in found.items():
            setattr(self, name, value)
        self.seals = {name: seal for name, seal in self.seals.items() if name in seals}
        for name, (state, ended) in seals.items():
            self.seals[name].state, self.seals[name].ended = state, ended
        self._before = None
        on_the_road = m.STARTED in (self.state, self.came_from if self.state == m.OVERDUE else "")
        if on_the_road and self._is_there():
            self.state, self.came_from = m.AT_BORDER, ""
        return _with(told, state=self.state)

    def _after(self, told: Told, event: str) -> str:
        """The state after an event: the row's only one, or what the payload and the story make of it."""
        payload = told.payload
        if event == "reach_border":
            self._at_border.add(payload.get("in_place_of") == "truck" or told.statement.iss == self.truck)
            return self._where_it_is() if self.state in (m.STARTED, m.OVERDUE) else self.state
        if event == "resolve":
            self._decisions[told.authority] = payload["decision"]
            others = {made for name, made in self._decisions.items() if name != told.authority}
            return self._handed_over(str(payload["decision"])) if payload["decision"] in others else self.state
        if event == "accept":
            return self._handed_over(m.HANDED_OVER)
        if event == "arrive":
            return m.DISCHARGED if self.plan.get("empty") else m.ARRIVED
        if event == "unload":
            rest = self._not_unloaded(payload)
            if rest:
                self._part(payload["declarations"], told)
                self._on_board = rest
                return m.HANDED_OVER
            return m.DISCHARGED if payload["as_declared"] else m.UNLOADED
        if event == "incident":
            return self._after_incident(INCIDENTS[payload["code"]].consequence)
        if event == "resume":
            return self._where_it_is() if self.came_from == m.STARTED else self.came_from
        if event == "resolve_overdue":
            return {"continue": self.came_from, "abort": m.ABORTED, "recover": m.RECOVERY}[payload["decision"]]
        if event == "start" and self.state != m.SEALED and not self.plan.get("empty"):
            raise _broken(told, f"movement {self.mrn} has goods and is {_shown(self.state)}")
        if event == "reroute" and self.state not in (m.PLANNED, m.LOADED, m.SEALED):
            self._at_border.clear()
        to = _MOVEMENT[self.state, event]
        return self.state if self.state in to else to[0]

    def _is_there(self) -> bool:
        """At the border when truck and gate have both said so, or the gate, of a vehicle without a computer."""
        return False in self._at_border and (True in self._at_border or not self.truck)

    def _where_it_is(self) -> str:
        if self._is_there():
            return m.AT_BORDER
        return self.came_from or self.state if self.state == m.HELD else self.state

    def _handed_over(self, decision: str) -> str:
        over = decision == m.HANDED_OVER and not self.plan.get("limit_to_destination_s")
        return m.DISCHARGED if over else decision

    def _after_incident(self, consequence: str) -> str:
        if consequence == CONSEQUENCE_SAME:
            return self.state
        if consequence == m.HELD and self.state not in (m.HELD, m.OVERDUE):
            self.came_from = self.state
        return consequence

    def _tell_seal(self, seal: Mapping[str, Any], told: Told) -> None:
        if "class" in seal:  # a new one; elsewhere they are readings
            new = SealTold(seal["id"], seal["class"], seal.get("container"), seal.get("device"), told)
            if self.seals.setdefault(seal["id"], new) is not new:
                raise _broken(told, f"seal {seal['id']} was put on before")
        elif seal["id"] in self.seals:
            self.seals[seal["id"]].readings.append((told, seal["state"]))

    def _in_force(self) -> list[SealTold]:
        return [seal for seal in self.seals.values() if seal.state == m.INTACT]

    def _planned(self, told: Told) -> None:
        payload = {"truck": "", "receiver": told.payload["carrier"], **told.payload}
        self.plan = payload
        self.departure = told.authority
        self.destination = payload.get("partner", "")
        self._on_board = tuple(payload["declarations"])
        self.truck, self.vehicle = payload["truck"], payload["vehicle"]
        self.containers = tuple(payload["containers"])
        self.custody.append(CustodyTold(told.authority, payload["carrier"], told))
        self.declarations = self.carried()
        for declaration in self.declarations.values():
            if not declaration.stands():
                raise _broken(
                    told,
                    f"declaration {declaration.ucr} is {_shown(declaration.status)}, recognition "
                    f"{_shown(declaration.recognition)}",
                )
            self.destination = declaration.partner

    def _accepted(self, told: Told) -> None:
        self.destination = told.authority

    def _differs(self, told: Told) -> None:
        self.destination = told.authority
        self._opened = frozenset(seal["id"] for seal in told.payload["seals"] if seal["state"] != m.INTACT)

    def _resolved(self, told: Told) -> None:
        if "seals" in told.payload or "unsealed" in told.payload:
            for seal in self._in_force():
                if seal.id in self._opened:
                    seal.end(m.REPLACED if "seals" in told.payload else m.REMOVED, told)

    def _happened(self, told: Told) -> None:
        self.incidents.append(told)
        rule, payload = INCIDENTS[told.payload["code"]], told.payload
        if rule.breaks_seal or rule.opens_seal:
            if payload.get("seal") not in self.seals:
                raise _broken(told, f"seal {payload.get('seal')} was not put on")
            self.seals[payload["seal"]].end(m.BROKEN if rule.breaks_seal else m.OPENED, told)
        self._vehicle_changed |= rule.changes_vehicle
        if self.state != m.HELD or "vehicle" in payload:
            self._incident_vehicle = payload.get("vehicle")

    def _resumed(self, told: Told) -> None:
        payload = told.payload
        vehicle = payload.get("vehicle") or self._incident_vehicle or self.vehicle
        self._closed_anew(told)
        changed = self._vehicle_changed or vehicle != self.vehicle
        if changed and ("seals" in payload or "unsealed" in payload):  # what closed the old vehicle closes nothing now
            for seal in self._in_force():
                seal.end(m.REMOVED, told)
        if "containers" in payload:
            for seal in self._in_force():
                if seal.container not in (None, *payload["containers"]):  # it stayed behind
                    seal.end(m.REMOVED, told)
        other_load = "mass_g" in payload or "taken_off" in payload
        if (self.came_from == m.OFFERED and (changed or other_load)) or (self.came_from == m.DISPUTED and other_load):
            self.came_from = m.AT_BORDER
            self._decisions.clear()
        self._part(payload.get("taken_off", ()), told)
        self._on_board = tuple(ucr for ucr in self._on_board if ucr not in payload.get("taken_off", ()))
        self.vehicle, self.truck = vehicle, payload.get("truck", self.truck)
        self.containers = tuple(payload.get("containers", self.containers))
        self._vehicle_changed = False

    def _part(self, ucrs: Iterable[str], told: Told) -> None:
        self.parted = {**self.parted, **{ucr: told for ucr in ucrs if ucr in self._on_board}}

    def _rerouted(self, told: Told) -> None:
        self.plan = {**self.plan, **{name: told.payload[name] for name in ("exit_post", "entry_post")}}

    def _sealed(self, told: Told) -> None:
        for seal in self._in_force():  # said again
            seal.end(m.REPLACED, told)

    def _sent_back(self, told: Told) -> None:
        self.vehicle = told.payload.get("vehicle", self.vehicle)
        self.truck = told.payload.get("truck", self.truck)
        self._closed_anew(told)

    def _taken_back(self, told: Told) -> None:
        found = {seal["id"]: seal["state"] for seal in told.payload["seals"]}
        for seal in self._in_force():
            if seal.id not in found:
                raise _broken(told, f"seal {seal.id} is in force and was not read")
            if found[seal.id] != m.INTACT:
                seal.end(found[seal.id], told)
        for declaration in map(self.declarations.get, self._on_board):
            if declaration is not None and declaration.status == d.CLEARED:
                declaration.status, declaration.ended_from = d.RELEASED, ""

    def _closed_anew(self, told: Told) -> None:
        """It goes on: what was open has other seals now, or the statement says why it has none."""
        for seal in self.seals.values():
            if seal.state in (m.BROKEN, m.OPENED):
                seal.end(m.REPLACED, told)

    def _not_unloaded(self, payload: Mapping[str, Any]) -> tuple[str, ...]:
        """The declarations with which it goes on after an unloading."""
        unloaded = payload.get("declarations", self._on_board)
        return tuple(ucr for ucr in self._on_board if ucr not in unloaded)

    def _unloaded(self, told: Told) -> None:
        becomes = {m.INTACT: m.REMOVED, m.BROKEN: m.BROKEN, m.MISSING: m.MISSING}
        found = {seal["id"]: seal["state"] for seal in told.payload.get("seals", ())}
        for seal in self._in_force():
            if seal.id not in found:
                raise _broken(told, f"seal {seal.id} is in force and was not read")
            seal.end(becomes[found[seal.id]], told)
        if self._not_unloaded(told.payload):
            self._closed_anew(told)

    # ---- its declarations

    def _declare(self, told: Told, event: str) -> Told:
        ucr = told.statement.sub
        record = self.declarations.setdefault(ucr, DeclarationTold(ucr))
        if event in IMPORT_SCHEMAS:  # the partner's own procedure changes nothing that a crossing rests on
            told = _with(told, state=record.status)
            record.told.append(told)
            return told
        state = record.recognition if event in _RECOGNITION_EVENTS else record.status
        to = (_RECOGNITION if event in _RECOGNITION_EVENTS else _STATUS).get((state, event))
        if to is None:
            raise _broken(told, f"declaration {ucr} is {_shown(state)}")
        after = state if state in to else to[0]
        if event == "reopen":
            after = record.reopened_to(to)
        told = _with(told, state=after)
        payload = told.payload
        if event in _RECOGNITION_EVENTS:
            record.recognition, record.recognised_version = after, payload["version"]
            record.partner_number = payload.get("number", record.partner_number)
            record.legal_basis = payload["legal_basis"]
        else:
            if after != state:
                record.ended_from = state if after in _ENDED else ""
            record.status = after
            if event == "correct_number":
                record.correct_number(payload)
            else:
                record.number = payload.get("number", record.number)
            self._declare_content(record, told, event)
        record.told.append(told)
        return told

    def _declare_content(self, record: DeclarationTold, told: Told, event: str) -> None:
        declares: Statement | None = None
        if event == "lodge":
            record.home, record.partner = told.payload["home"], told.payload["partner"]
            record.declarant = told.statement.iss
            declares = told.statement
        elif event == "request_amendment":
            record.pending = told.statement
        elif event == "refuse_amendment":
            record.pending = None
        elif event == "accept_amendment":
            declares, record.pending = record.pending, None
            if declares is None:
                raise _broken(told, f"declaration {record.ucr} has no amendment that waits")
        elif event in ("control_result", "correct") and "content" in told.payload:
            declares = told.statement
        if declares is not None:
            record.content, record.content_of = declares.payload["content"], declares  # type: ignore[assignment]
            record.version += 1
            record.recognition = d.NONE


def _frozen(value: object) -> object:
    if isinstance(value, Told):
        return value.index
    if isinstance(value, Statement):
        return value.id
    if isinstance(value, Mapping):
        return frozenset((name, _frozen(each)) for name, each in value.items())
    if isinstance(value, list):
        return tuple(map(_frozen, value))
    return frozenset(value) if isinstance(value, set) else value


def _with(told: Told, *, state: str = "", lapsed: str = "") -> Told:
    return Told(
        told.index, told.block_time_ms, told.statement, told.authority, state or told.state, lapsed or told.lapsed
    )


def _shown(state: str) -> str:
    return "not there yet" if state == ABSENT else state.replace("_", " ")


def _broken(told: Told, why: str) -> Untrue:
    return Untrue(
        _CODE, f"entry {told.index}, {told.statement.kind}, does not follow from the statements before it: {why}"
    )


_RECOGNITION_EVENTS = frozenset(event for _, event in _RECOGNITION)
_EFFECTS = {
    "plan": Story._planned,
    "seal": Story._sealed,
    "send_back": Story._sent_back,
    "take_back": Story._taken_back,
    "accept": Story._accepted,
    "accept_with_differences": Story._differs,
    "resolve": Story._resolved,
    "incident": Story._happened,
    "resume": Story._resumed,
    "reroute": Story._rerouted,
    "unload": Story._unloaded,
}


def told_in_a_certificate(kind: str) -> bool:
    """Whether statements of a kind are part of the story: all of movement and declarations but positions."""
    return kind_parts(kind)[0] in (ESCORT, DECLARATION) and kind != POSITION


def tell(mrn: str, statements: Iterable[tuple[int, int, Statement, str]], listed: Container[int] = ()) -> Story:
    """The story of statements in the order of the log: index, block time, statement, its signer's authority.

    Statements whose index is in `listed` are shown but not replayed.
    """
    story = Story(mrn)
    for index, block_time_ms, statement, authority in statements:
        (story.list_only if index in listed else story.take)(index, block_time_ms, statement, authority)
    if not story.plan:
        raise Untrue(_CODE, f"no statement plans movement {mrn}")
    return story
