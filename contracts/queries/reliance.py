"""Decides whether a crossing relied on a signer, and whether the other side saw the same.

### What relied on a signer

`comity find --relied-on` lists the crossings that depend on a signer's statements in a period. A statement belongs to
that period if the ledger recorded it then, because a thief can backdate a signature. For a truck's positions, that time
is accurate only to a quarter of an hour. The crossing itself can be later than the period:

| `through` | the crossing |
| --- | --- |
| `escort` | has a statement of the signer |
| `declaration` | carried goods of a declaration that has one |
| `document` | used a document that has one, unless that was replaced before the trip was planned |
| `equipment` | left a side whose register then had a tare that the signer proposed, attested or adopted |

The list does not cover the holds that the signer has lifted, which `comity movement holds --lifted` shows. Nor does it
cover the participants and keys that a registrar has enrolled, so run the command for each of those too.

For each crossing, the list shows the mass of the goods as each side last weighed them. Its column `other_side` says
whether the other side's customs confirm what the signer saw:

- `same`: the signer only took a lane's steps, and the other side read the same plates, containers and seals, and a mass
  within the tolerance. An intact seal stands for its container.
- `differs`: there was a finding, other than a misread number.
- `not_seen`: no reading confirms what the signer gave, such as a decision, a document or an attested tare.

If the signer stated a tare, weighing the loaded truck does not confirm it. That tare must be attested, or the other
side must state it too.

The other side's reading confirms nothing if it is in doubt itself. That is so if the reading's signer has an open
recall, or a recall that includes this crossing. It is also so if, since the reading, that signer has been recalled or
got an adverse note, or its key of that time has been suspended or revoked.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import Any, NamedTuple

from comity._contracts.escort.additions import ATTESTED
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement
from comity._contracts.escort.timeline import CLOSED, ENDED, MAX_READINGS_KEPT, MISREAD, Reading
from comity._contracts.event_traits import events_with
from comity._contracts.kernel.notes import RETRACTED, notes_of
from comity._contracts.kernel.recall_notes import is_recalling, open_recalls, recalls_in
from comity._contracts.registry.record import ACTIVE, Participant
from comity._contracts.verdict.witnesses import BY_CUSTOMS, observations_of, unwitnessed_remarks

END_OF_TIME_MS = 2**53
SAME = "same"
NOT_SEEN = "not_seen"
DIFFERS = "differs"
VOID = "void"
_BEST_FIRST = (SAME, NOT_SEEN, DIFFERS)
_LANE_EVENTS = events_with("lane")
# At any other step the truck is loaded, so the other side could only repeat a tare.
_EMPTY_WEIGHINGS = events_with("empty")


class Ground(NamedTuple):
    """One way in which a crossing relied on a signer: the contract, subject and event of a statement."""

    through: str
    subject: str
    event: str


def is_under_way(movement: Movement) -> bool:
    return timeline_of(movement).phase not in (ENDED, CLOSED)


def _parts_read(reading: Reading, is_weighed: bool, counts_tare: bool) -> set[tuple[str, str]]:
    parts = {("seal", f"{seal} {state}") for seal, state in reading.seals or ()}
    parts |= {("plate", plate) for plate in (reading.vehicle, reading.trailer) if plate}
    parts |= {("container", number) for number in reading.containers or ()}
    if counts_tare and reading.tare_g is not None:
        parts.add(("mass", "empty"))
    if is_weighed:
        parts.add(("mass", "loaded"))
    return parts


def _has_attested_tare(movement: Movement) -> bool:
    is_registered = timeline_of(movement).supplement.additions.tare_basis == ATTESTED
    return is_registered and all(remark.topic != "unread" for remark in unwitnessed_remarks(movement))


def _is_in_doubt(reading: Reading, witness: Participant, movement: Movement) -> bool:
    # A reading does not name its key, so each key that could have signed it counts.
    if any(key.state != ACTIVE and key.valid_from_ms <= reading.recorded_ms <= key.since_ms for key in witness.keys):
        return True
    notes = notes_of(witness.notes)
    if open_recalls(notes, witness.id):
        return True
    cited = {note.sha256 for note in timeline_of(movement).notes}
    doubts = [*recalls_in(notes, witness.id), *(note for note in notes if note.result == "findings")]
    return any(note.recorded_ms >= reading.recorded_ms or note.statement in cited for note in doubts)


def other_side_view(
    movement: Movement, signer: str, witnesses: Mapping[str, Participant], grounds: Iterable[Ground]
) -> str:
    """`witnesses` are the other side's participants that have a reading of this movement, by id."""
    timeline = timeline_of(movement)
    if any(finding.verdict != MISREAD or finding.kind in ("mass", "tare") for finding in timeline.findings):
        return DIFFERS
    has_decided = any(ground.through != "escort" or ground.event not in _LANE_EVENTS for ground in grounds)
    if has_decided or len(timeline.readings) >= MAX_READINGS_KEPT:
        return NOT_SEEN
    needs_tare = not _has_attested_tare(movement)
    claimed: set[tuple[str, str]] = set()
    confirmed: set[tuple[str, str]] = set()
    for reading, source, goods_g in observations_of(movement):
        witness = witnesses.get(reading.by)
        if reading.by == signer:
            claimed |= _parts_read(reading, reading.mass_g is not None, needs_tare)
        elif witness and source in BY_CUSTOMS and not _is_in_doubt(reading, witness, movement):
            confirmed |= _parts_read(reading, goods_g is not None, reading.event in _EMPTY_WEIGHINGS)
    claimed |= {("seal", f"{seal.id} intact") for seal in movement.seals if seal.by == signer}
    intact = [seal for seal in movement.seals if ("seal", f"{seal.id} intact") in confirmed]
    confirmed |= {("container", seal.container) for seal in intact if seal.container}
    return SAME if claimed and claimed <= confirmed else NOT_SEEN


def masses_by_side(movement: Movement, signer: str) -> dict[str, int | None]:
    masses_g: dict[str, int | None] = {"departure_g": None, "destination_g": None}
    for reading, _, goods_g in sorted(observations_of(movement), key=lambda each: each.reading.by == signer):
        if goods_g is not None:
            masses_g["departure_g" if reading.authority == movement.plan.departure else "destination_g"] = goods_g
    return masses_g


def merge_crossings(rows: Iterable[Mapping[str, Any]]) -> list[dict[str, Any]]:
    """Join the rows that several pages have of one crossing, and return the newest crossing first."""
    merged: dict[str, dict[str, Any]] = {}
    for row in rows:
        known = merged.setdefault(row["mrn"], dict(row))
        known["grounds"] = [*known["grounds"], *(each for each in row["grounds"] if each not in known["grounds"])]
        known["other_side"] = max(known["other_side"], row["other_side"], key=_BEST_FIRST.index)
    return sorted(merged.values(), key=lambda row: (-row["planned_ms"], row["mrn"]))


class RegisterEvent(NamedTuple):
    entry: int
    time_ms: int
    event: str
    authority: str


def tare_periods(history: Collection[RegisterEvent], entry: int) -> Iterator[tuple[str, int, int]]:
    """Yield each side whose tare has rested on a statement, with the beginning and end of that time.

    The register keeps no history, so this follows its events. `test_tare_periods.py` compares it with the contract.
    """
    events = sorted(history)
    ends_ms = [*(each.time_ms for each in events[1:]), END_OF_TIME_MS]
    proposals: dict[str, int] = {}
    attested: dict[str, set[int]] = {}
    adopted: dict[str, set[int]] = {}
    for (number, time_ms, event, side), end_ms in zip(events, ends_ms, strict=True):
        if event in ("register", "revise"):
            proposals[side] = number
        elif event == "adopt":
            adopted[side] = {number}.union(*attested.values())
        elif event == "withdraw" and side in proposals:
            del proposals[side]
        elif event in ("attest", "withdraw"):
            if attested.pop(side, None) or side in adopted:
                adopted.clear()
            if event == "attest":
                attested[side] = {number, proposals.pop(side, number)}
        yield from ((each, time_ms, end_ms) for each, entries in (attested | adopted).items() if entry in entries)


def crossing_row(movement: Movement) -> dict[str, Any]:
    return {
        "mrn": movement.plan.mrn,
        "vehicle": movement.vehicle or "",
        "planned_ms": movement.plan.planned_ms,
        "under_way": is_under_way(movement),
        "left_side": "" if movement.custody.authority == movement.plan.departure else movement.plan.departure,
    }


def recalled_row(movement: Movement, recall: bytes, authority: str, suspect: str) -> dict[str, Any] | None:
    """Return how a crossing stands in one side's recall, or None if its record has no such note."""
    notes = [note for note in timeline_of(movement).notes if note.authority == authority]
    recalling = {
        note.statement: note for note in notes if is_recalling(note, movement.plan.mrn) and note.sha256 == recall
    }
    if not recalling:
        return None
    pending = [statement.hex() for statement, note in recalling.items() if note.status == "pending"]
    row = {**crossing_row(movement), "state": "open", "pending": pending, "settled_by": None, "settled_ms": None}
    if pending:
        return row
    results = [note for note in notes if note.settles in recalling and note.status != RETRACTED]
    result = max(results, key=lambda note: (note.by != suspect, note.result == "findings"), default=None)
    if result is None:
        return row | {"state": "settled"}
    state = {"satisfactory": "cleared", "findings": "adverse"}.get(result.result, "settled")
    if result.by == suspect:
        state = VOID
    return row | {"state": state, "settled_by": result.by, "settled_ms": result.recorded_ms}


def is_settled_row(row: Mapping[str, Any] | None) -> bool:
    """Return whether a crossing has its recall's note, and a result from somebody other than the suspect."""
    return row is not None and row["state"] not in ("open", VOID)
