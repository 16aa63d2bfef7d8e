"""Reduces movements to the rows of a board, and lists the ones that a caller may see."""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import AsyncIterator, Mapping, Sequence
from hashlib import sha256
from typing import Any, NamedTuple

from comity.api.gateway._access.access import Principal, Viewers, named_by_movement
from comity.api.gateway._models.records import Model
from comity.api.gateway._records.lists import BATCH_MAX_RECORDS, viewers_of
from comity.api.gateway._records.periods import Period, records_within
from comity.api.gateway.core import Gateway
from comity.api.proto import validator_pb2 as wire
from comity.contracts.catalogue import read_record
from comity.contracts.escort.timeline import MISSING, PLANNED
from comity.contracts.queries._figures.posts import concerns_post, posts_of
from comity.contracts.queries.lists import TRIPS

# The stage of the journey that each state belongs to. A stopped movement keeps the stage of the state it came from.
_STAGES = {
    "preparing": ("planned", "loaded", "sealed"),
    "to_border": ("started",),
    "at_border": ("at_border", "offered", "disputed"),
    "to_destination": ("handed_over", "sent_back"),
    "arrived": ("arrived", "unloaded", "discrepancy", "recovery"),
}
_STAGE_OF = {state: stage for stage, states in _STAGES.items() for state in states}
_ENDED = "ended"
_OFFER_STEPS = ("offered", "handover_refused")
_TROUBLED = frozenset(("held", "disputed", "overdue", "unloaded", "discrepancy", "recovery", "sent_back", "aborted"))
# About 12,000 usual rows: enough for the largest board and the longest history that a console lists.
_CACHE_BYTES = 52 * 1024 * 1024
# The memory that a row takes, and that each place, declaration or participant in it adds.
_ROW_BYTES = 2_600
_NAME_BYTES = 130


class TripPosition(Model):
    at_ms: int
    latitude_udeg: int
    longitude_udeg: int


class Trip(Model):
    """A movement as a row of a board. `trouble` is an incident code, a finding or a state; null if all is well."""

    mrn: str
    state: str
    stage: str
    trouble: str | None = None
    vehicle: str
    truck: str
    carrier: str
    departure: str
    destination: str
    exit_post: str
    entry_post: str
    declarations: list[str]
    mass_g: int | None = None
    planned_ms: int
    since_ms: int
    deadline_ms: int | None = None
    position: TripPosition | None = None


def mass_of(view: Mapping[str, Any]) -> int | None:
    """Return the gross mass of the goods that were loaded, by their account; None before that."""
    return sum(each["mass_g"] for each in view["account"] if each["status"] not in (PLANNED, MISSING)) or None


def trip_of(view: Mapping[str, Any]) -> dict[str, Any]:
    """Return the `Trip` for the view of a movement."""
    position = view["position"]
    return {
        **{name: view[name] for name in ("mrn", "state", "carrier", "departure", "destination")},
        "stage": _stage(view),
        "trouble": _trouble(view),
        "vehicle": view["vehicle"] or "",
        "truck": view["truck"] or "",
        "exit_post": view["exit_post"],
        "entry_post": view["entry_post"],
        "declarations": [each["ucr"] for each in view["declarations"]],
        "mass_g": mass_of(view),
        "planned_ms": view["planned"]["time_ms"],
        "since_ms": view["since"]["time_ms"],
        "deadline_ms": view["legs"]["deadline_ms"],
        "position": position and {name: position[name] for name in TripPosition.model_fields},
    }


def _stage(view: Mapping[str, Any]) -> str:
    state = view["came_from"] if view["state"] in ("held", "overdue") else view["state"]
    return _STAGE_OF.get(state, _ENDED)


def _trouble(view: Mapping[str, Any]) -> str | None:
    state: str = view["state"]
    findings = [each["kind"] for each in view["finding_details"] if each["open"]]
    # An incident explains a stop only if it began that stop.
    incidents = [each["code"] for each in view["incidents"] if each["statement"] == view["since"]["statement"]]
    if causes := (incidents if state == "held" else []) or findings:
        return str(causes[-1])
    if state in _TROUBLED:
        return state
    offers = [each["what"] for each in view["steps"] if each["what"] in _OFFER_STEPS and not each["void"]]
    if state == "at_border" and offers[-1:] == ["handover_refused"]:
        return "handover_refused"
    return "breach" if view["breaches"] and state != "discharged" else None


def view_of(raw: bytes) -> dict[str, Any]:
    record_type, record = read_record("escort", raw)
    return dict(record_type.view(record))


class BoardRow(NamedTuple):
    """What boards and figures need of a movement. Requests share it, so nobody may change it."""

    trip: dict[str, Any]
    corridor: tuple[tuple[str, ...], int]
    posts: tuple[str, ...]
    named: Viewers

    def passes(self, post: str) -> bool:
        return not post or post in self.posts

    def estimated_bytes(self) -> int:
        """A sender chooses the length of these lists, and can make a row several times its usual size."""
        named = self.named
        lists = (self.trip["declarations"], self.corridor[0], named.ids, named.speakers, named.parted)
        return _ROW_BYTES + _NAME_BYTES * sum(map(len, lists))


class BoardRows:
    """Reduces records to rows, and remembers the row of each movement for as long as its record has the same bytes.

    Consoles poll the same thousand movements, of which few have changed. A row depends on the record's bytes
    alone, and is returned only for a record that was just read, so it is never stale.
    """

    def __init__(self, max_bytes: int = _CACHE_BYTES) -> None:
        self._room_bytes = max_bytes
        self._rows: OrderedDict[str, tuple[bytes, BoardRow]] = OrderedDict()

    def of(self, listed: wire.ListedRecord) -> BoardRow:
        key, raw = listed.key, listed.value
        digest = sha256(raw).digest()
        known = self._rows.get(key)
        if known is not None and known[0] == digest:
            self._rows.move_to_end(key)
            return known[1]
        row = _board_row(raw)
        if known is not None:
            self._forget(key)
        self._rows[key] = (digest, row)
        self._room_bytes -= row.estimated_bytes()
        while self._room_bytes < 0:
            self._forget(next(iter(self._rows)))
        return row

    def _forget(self, key: str) -> None:
        _, row = self._rows.pop(key)
        self._room_bytes += row.estimated_bytes()


def _board_row(raw: bytes) -> BoardRow:
    record_type, record = read_record("escort", raw)
    view = record_type.view(record)
    places = tuple(view["route"] or (view["exit_post"], view["entry_post"]))
    return BoardRow(trip_of(view), (places, view["corridor_m"]), posts_of(record), named_by_movement(record))


board_row = BoardRows().of


async def count_at_post(gateway: Gateway, name: str, facets: Sequence[Sequence[str]], post: str, most: int) -> int:
    """Count the records of a list that a post's list shows (all, without a post), up to `most`."""
    if not post:
        return (await gateway.pool.listed(name, facets, count_to=most)).count
    count, position, more = 0, b"", True
    while more and count < most:
        reply = await gateway.pool.listed(name, facets, after=position, limit=BATCH_MAX_RECORDS)
        count += sum(_concerns(each, post) for each in reply.records)
        more = reply.more and bool(reply.records)
        position = reply.records[-1].position if more else b""
    return min(count, most)


def _concerns(listed: wire.ListedRecord, post: str) -> bool:
    contract = listed.key.partition("/")[0]
    if contract == "escort":
        return board_row(listed).passes(post)
    return concerns_post(read_record(contract, listed.value)[1], post)


async def planned_within(
    gateway: Gateway, caller: Principal, period: Period, after: bytes = b""
) -> AsyncIterator[wire.ListedRecord]:
    """Yield the caller's movements that were planned within a period, newest first."""
    async for listed in records_within(gateway, TRIPS, (await viewers_of(gateway, caller),), period, after):
        yield listed
