"""Reads the separate files in which lanes of formats up to 7 kept their state. Its functions raise OSError."""

import base64
import json
from collections.abc import Callable, Mapping
from dataclasses import asdict, replace
from pathlib import Path
from typing import Any, Final, cast

from comity._api.bridge.lane.core.device_clocks import ClockOffset
from comity._api.bridge.lane.core.holds import HELD_BY
from comity._api.bridge.lane.core.instruction import Instruction
from comity._api.bridge.lane.core.readings import ALARM, YES, LaneReadings
from comity._api.bridge.lane.core.state import AsideTruck, Hold, LaneState, Notice, Opening
from comity._api.bridge.lane.core.visit import Identity, Photo, PlateReading, Signing, Stop, Visit
from comity._api.bridge.lane.core.visit_table import State
from comity._api.bridge.lane.shell import stored_suspicions
from comity._api.bridge.lane.shell.stops import Stops
from comity._api.protocol.lanes import READING
from comity._contracts.kernel.identifiers import IdentifierError, parse_mrn
from comity._ledger import cbor
from comity._ledger.errors import Malformed
from comity._ledger.paths import matching


def read_earlier_files(data: Path, warn: Callable[[str], None]) -> LaneState:
    state = LaneState()
    for pattern, read in (*_READERS.items(), ("passes/*.truck", _read_pass)):
        for path in matching(data, pattern):
            try:
                read(state, path)
            except ValueError, KeyError, TypeError, AttributeError, IndexError, Malformed, IdentifierError:
                warn(f"{path}: cannot be read, and is left out")
    for name, reason in Stops(data).reasons().items():
        if (holder := _holder(reason)) is not None:
            state.holds[name] = Hold((READING + name if "/" in name else name,), holder)
    return state


def _holder(reason: str) -> str | None:
    """Return who held a truck in the console, from the reason that an earlier release stored. None for other stops."""
    return reason.removeprefix(HELD_BY) if reason.startswith(HELD_BY) else None


def remove_earlier_files(data: Path, state: LaneState) -> None:
    for pattern in _READERS:
        for path in matching(data, pattern):
            path.unlink()
    for name, reason in Stops(data).reasons().items():
        if name in state.holds and _holder(reason) is not None:
            Stops(data).lift(name)


def readings_of(old: Mapping[str, Any]) -> LaneReadings:
    photo = old["photo_sha256"] and bytes.fromhex(old["photo_sha256"])
    first = old["vehicle"], tuple(old["containers"]), dict(old["seals"]), old["mass_g"], photo
    later = old.get("tare_g"), old.get("trailer", ""), tuple(old.get("garbled", ())), tuple(old.get("tags", ()))
    return LaneReadings(*first, *later)


def _visit(old: Mapping[str, Any]) -> Visit:
    seen = readings_of(old)
    plates = old.get("plates", [("", seen.vehicle, False), ("", seen.trailer, True)])
    return Visit(
        int(old["began_ms"]),
        f"visit-{old['began_ms']}",
        old.get("ticket", 0),
        Identity(old["movement"], tagged=dict(old.get("tagged", {}))),
        Signing(old.get("signed_for", "")),
        Stop(old.get("why", ""), old.get("detail", ""), old.get("blocking_ms", 0)),
        seen,
        tuple(PlateReading(device, is_trailer, plate, plate) for device, plate, is_trailer in plates if plate),
        tuple(map(Photo._make, old.get("photos", ()))),
        crossing_pass=base64.b64decode(old["pass"]),
        unclear_seals=tuple(old.get("unclear_seals", ())),
        seen_ms=old["seen_ms"],
        outcome=("diverted" if old.get("diverted") else "opened") if old["opened_ms"] else None,
        released_ms=old["opened_ms"],
    )


def _add_notice(state: LaneState, notice: Notice) -> None:
    if notice.what == ALARM:
        stored_suspicions.restore(state, asdict(notice))
    else:
        state.notices.append(notice)


def _read_visit(state: LaneState, path: Path) -> None:
    old = json.loads(path.read_bytes())
    visit = _visit(old)
    is_on_scale = visit.seen.mass_g is not None and not old["went_on"]
    if visit.outcome is not None:
        state.departed = visit
        state.position = State.LEAVING if is_on_scale else State.CLEARING
        return
    state.waiting = visit
    state.ticket = visit.ticket
    state.position = State.UNWATCHED if is_on_scale else State.AT_BARRIER if old["went_on"] else State.APPROACHING
    for system, answer in old.get("answers", {}).items():
        _add_notice(state, Notice("visit", visit.name, answer, system, visit.seen_ms))
    state.notices.sort(key=lambda notice: notice.what != YES)  # their order is unknown, and a no outweighed a yes


def _read_aside(state: LaneState, path: Path) -> None:
    for visit, sent, *rest in json.loads(path.read_bytes()):
        state.aside.append(AsideTruck(_visit(json.loads(visit)), Instruction(*sent), *rest))


def _read_notices(state: LaneState, path: Path) -> None:
    for (kind, subject, what, source, since_ms, blocked_s), heard_ms in json.loads(path.read_bytes()):
        notice = Notice(kind, subject, what, source, since_ms or heard_ms, blocked_s)
        _add_notice(state, replace(notice, kind="plate", subject=READING + subject) if kind == "vehicle" else notice)


def _read_findings(state: LaneState, path: Path) -> None:
    for mrn, findings in json.loads(path.read_bytes()).items():
        state.remember(mrn, findings=str(findings))


def _read_clocks(state: LaneState, path: Path) -> None:
    state.clocks = {name: ClockOffset(*map(int, offset)) for name, offset in json.loads(path.read_bytes()).items()}


def _read_version(state: LaneState, path: Path) -> None:
    state.escort_version = int(path.read_bytes())


def _read_pending(state: LaneState, path: Path) -> None:
    mrn, _, ticket = path.stem.partition(".")
    parse_mrn(mrn)
    state.pending.append((mrn, int(ticket)))


def _read_pass(state: LaneState, path: Path) -> None:
    old = cast(Any, cbor.decode(path.read_bytes()))
    state.remember(path.stem, readings=tuple(old["readings"]), opened_ticket=old["opened_ticket"])
    if old["opening"]:
        state.openings.append(Opening(path.stem, old["opened_ticket"], old["opening"]))


_READERS: Final = {
    "notices.json": _read_notices,
    "passage.json": _read_visit,
    "aside.json": _read_aside,
    "blocked.json": _read_findings,
    "clocks.json": _read_clocks,
    "escort-version": _read_version,
    "*.*.pending": _read_pending,
}
