"""The stored form of a movement. Its bytes never change, because state roots and released lanes depend on them.

The record is the array `[tag, plan, custody, seals, offer, acceptance, incidents, progress, tracking]`. A part is the
array of its fields in class order, and caches that. Two more parts follow, unless they are empty:

- `[extension, opaque]`. The extension alternates the numbers and values of those fields that lack their defaults.
  `opaque` is a byte string: the undo data of a movement without a timeline, or else the timeline's supplement.
- The timeline: its fields in class order, with each entry as an array of its own fields.

Stored records have fixed the lengths of these arrays, so a new field goes into the `Additions`. Those are a map by
field name, inside the supplement. A reader skips the names that it does not know.

Encodings are cached by value, and `True == 1`, so no field may mix booleans and integers.
"""

import struct
from collections.abc import Mapping
from dataclasses import fields
from functools import lru_cache
from operator import attrgetter
from typing import Any, cast

from comity._contracts.escort.additions import ENTRY_TYPES, NO_ADDITIONS, Additions
from comity._contracts.escort.record_parts import (
    Control,
    Custody,
    GateReading,
    Guarantee,
    IncidentReport,
    MovementExtension,
    OnwardTransit,
    PartedGoods,
    Plan,
    Seal,
    Sighting,
    SubstituteReport,
    UndoneDecision,
    UnloadingDifference,
)
from comity._contracts.escort.timeline import (
    DELIVERED,
    DESTROYED,
    LIST_TYPES,
    NAMES,
    NO_SUPPLEMENT,
    Amendment,
    FieldChange,
    Part,
    Removal,
    Ruling,
    RulingSignature,
    Step,
    Supplement,
    Timeline,
    Undo,
)
from comity._contracts.kernel.working_set import decode_part, record_fields
from comity._ledger.cbor import decode, encode, encode_sequence, head

TAG = "movement.v1"
# It makes the encoding longer than a statement's id, among which it is stored.
ADDITIONS_TAG = "comity.movement.additions.v1"
ENCODING_CACHE_SIZE = 4096

# The fields of `Movement` in the progress and tracking parts. The last four of the latter are omitted while empty.
PROGRESS_NAMES = (
    "state", "since_ms", "since_statement", "by", "truck", "vehicle", "came_from", "deadline_s", "remaining_s",
    "loaded_mass_g", "truck_at_border_ms", "gate_at_border_ms", "differences", "departure_decision",
    "destination_decision", "vehicle_changed", "incident_count", "findings", "reason", "guarantee_free_ms",
)  # fmt: skip
TRACKING_NAMES = ("position", "position_count", "batch_count", "flagged")
V2_NAMES = ("late_reports", "journey_ended_ms", "vehicle_since_ms", "former_trucks")
_V2_DEFAULTS = (0, None, None, ())

_PARTS = ("plan", "custody", "seals", "offer", "acceptance", "incidents")
_PART_COUNT = len(_PARTS) + 2  # with progress and tracking
_START = head(4, _PART_COUNT + 1) + encode(TAG)
_START_WITH_EXTENSION = head(4, _PART_COUNT + 2) + encode(TAG)
_START_WITH_TIMELINE = head(4, _PART_COUNT + 3) + encode(TAG)
_EXTENSION_START = head(4, 2)
_NULL = encode(None)
_progress = attrgetter(*PROGRESS_NAMES)
_framed = attrgetter(*_PARTS, *PROGRESS_NAMES, "stored_extension", "before")
_tracking = attrgetter(*TRACKING_NAMES)
_v2_fields = attrgetter(*V2_NAMES)
_encoded = attrgetter("encoded")
# The progress fields from this index on rarely change, so their encoding is cached separately.
_STABLE_INDEX = PROGRESS_NAMES.index("differences")
_PROGRESS_START = head(4, len(PROGRESS_NAMES))
_encode_stable = lru_cache(ENCODING_CACHE_SIZE)(encode_sequence)


def encode_movement(record: Any) -> bytes:
    """Encode a `Movement`. A position report changes only the tracking part, so the timeline caches the rest."""
    timeline = record.timeline
    v2_fields = _v2_fields(record)
    tracking = encode(_tracking(record) if v2_fields == _V2_DEFAULTS else _tracking(record) + v2_fields)
    if timeline is None:
        return tracking.join(_encode_frame(record))
    framed = _framed(record)
    if timeline.frame is None or timeline.frame[0] != framed:
        timeline.frame = (framed, *_encode_frame(record))
    return tracking.join(timeline.frame[1:])


def _encode_frame(record: Any) -> tuple[bytes, bytes]:
    """Return the encoding before and after the tracking part."""
    timeline = record.timeline
    has_extension = timeline is not None or record.stored_extension is not None or record.before is not None
    parts = [
        _START if not has_extension else _START_WITH_EXTENSION if timeline is None else _START_WITH_TIMELINE,
        record.plan.encoded,
        record.custody.encoded,
        head(4, len(record.seals)),
        *map(_encoded, record.seals),
        _NULL if record.offer is None else record.offer.encoded,
        _NULL if record.acceptance is None else record.acceptance.encoded,
        head(4, len(record.incidents)),
        *map(_encoded, record.incidents),
        _encode_progress(_progress(record)),
    ]
    if not has_extension:
        return b"".join(parts), b""
    after = [_EXTENSION_START, _encode_extension(record.stored_extension)]
    opaque = record.before if timeline is None else encode_supplement(timeline.supplement)
    after += [_NULL] if opaque is None else [head(2, len(opaque)), opaque]
    return b"".join(parts), b"".join(after if timeline is None else (*after, timeline.encoded))


@lru_cache(ENCODING_CACHE_SIZE)
def _encode_progress(progress: tuple[Any, ...]) -> bytes:
    """Encode the progress part. Caching is safe because no field mixes booleans and integers (`True == 1`)."""
    return _PROGRESS_START + encode_sequence(progress[:_STABLE_INDEX]) + _encode_stable(progress[_STABLE_INDEX:])


def decode_fields(raw: bytes) -> dict[str, Any]:
    """Return the fields of a stored `Movement`."""
    has_timeline = raw.startswith(_START_WITH_TIMELINE)
    has_extension = has_timeline or raw.startswith(_START_WITH_EXTENSION)
    found = cast(Any, record_fields(TAG, raw, _PART_COUNT + has_extension + has_timeline))
    plan, custody, seals, offer, acceptance, incidents, progress, tracking = found[:_PART_COUNT]
    extension, opaque = found[_PART_COUNT] if has_extension else (None, None)
    v2_fields = tracking[len(TRACKING_NAMES) :] or list(_V2_DEFAULTS)
    stored = progress + tracking[: len(TRACKING_NAMES)] + v2_fields
    values = dict(zip(PROGRESS_NAMES + TRACKING_NAMES + V2_NAMES, stored, strict=True))
    _texts_as_tuples(values)
    values.update(
        former_trucks=tuple((truck, until_ms) for truck, until_ms in values["former_trucks"]),
        position=None if values["position"] is None else tuple(values["position"]),
        plan=_plan(plan),
        custody=Custody(*custody),
        seals=tuple(Seal(*seal) for seal in seals),
        offer=_reading(offer),
        acceptance=_reading(acceptance),
        incidents=tuple(IncidentReport(*incident) for incident in incidents),
        stored_extension=_decode_extension(extension),
        before=None if has_timeline else opaque,
        timeline=_decode_timeline(found[-1], opaque) if has_timeline else None,
    )
    return values


def _reading(raw_fields: Any) -> GateReading | None:
    if raw_fields is None:
        return None
    seals, *rest = raw_fields
    return GateReading(tuple((seal, state) for seal, state in seals), *rest)


def _plan(raw_fields: Any) -> Plan:
    raw_fields[5] = tuple((ucr, version) for ucr, version in raw_fields[5])
    raw_fields[6] = tuple(raw_fields[6])
    raw_fields[9] = tuple(raw_fields[9])
    return Plan(*raw_fields)


def _texts_as_tuples(progress: dict[str, Any]) -> None:
    for name in ("differences", "findings"):
        progress[name] = tuple(progress[name])


def _as_tuples(value: Any) -> Any:
    return tuple(map(_as_tuples, value)) if isinstance(value, list) else value


# The extension.

_EXTENSION_NAMES = tuple(each.name for each in fields(MovementExtension))
_EXTENSION_DEFAULTS = tuple(each.default for each in fields(MovementExtension))
_extension_values = attrgetter(*_EXTENSION_NAMES)
_EXTENSION_PARTS: dict[str, Any] = {
    "guarantee": Guarantee,
    "onward": OnwardTransit,
    "handed_over": Custody,
    "taken_back": GateReading,
}
_EXTENSION_LISTS: dict[str, Any] = {
    "stood_in": SubstituteReport,
    "controls": Control,
    "sightings": Sighting,
    "parted": PartedGoods,
    "found": UnloadingDifference,
    "corrections": UndoneDecision,
}


def _encode_extension(extension: MovementExtension | None) -> bytes:
    return _NULL if extension is None else _encode_extension_values(_extension_values(extension))


@lru_cache(ENCODING_CACHE_SIZE)
def _encode_extension_values(values: tuple[Any, ...]) -> bytes:
    stored: list[Any] = []
    for number, (value, default) in enumerate(zip(values, _EXTENSION_DEFAULTS, strict=True)):
        if value != default:
            if _EXTENSION_NAMES[number] in _EXTENSION_LISTS:
                value = [*map(tuple, value)]
            elif _EXTENSION_NAMES[number] in _EXTENSION_PARTS:
                value = tuple(value) if isinstance(value, tuple) else value.fields()
            stored += (number, value)
    return encode(stored)


def _decode_extension(stored: list[Any] | None) -> MovementExtension | None:
    if stored is None:
        return None
    values = {}
    for number, value in zip(stored[::2], map(_as_tuples, stored[1::2]), strict=True):
        name = _EXTENSION_NAMES[number]
        if name in _EXTENSION_LISTS:
            value = tuple(map(_EXTENSION_LISTS[name]._make, value))
        values[name] = _EXTENSION_PARTS[name](*value) if name in _EXTENSION_PARTS else value
    return MovementExtension(**values)


# The timeline.

_SCALAR_COUNT = NAMES.index("undo")
_settings = attrgetter(*(name for name in NAMES[:_SCALAR_COUNT] if name != "moved_ms"))
_lists = attrgetter(*LIST_TYPES)
_TIMELINE_START = head(4, len(NAMES))
_STEP_END = struct.Struct(">2s32sBQBQB")
_LIST_HEADS = tuple(head(4, length) for length in range(256))


def freeze(timeline: Timeline, earlier: Timeline | None = None) -> Timeline:
    """Cache a timeline's encoding. Entries that an earlier timeline has encoded are not encoded again."""
    if earlier is None or not earlier.encoded:
        lists = [_encode_list(entries, (), b"") if entries else _LIST_HEADS[0] for entries in _lists(timeline)]
    else:
        lists = [
            raw if entries is old else _encode_list(entries, old, raw)
            for entries, old, raw in zip(_lists(timeline), _lists(earlier), earlier.encoded_lists, strict=True)
        ]
    before, after = _encode_settings(_settings(timeline))
    undo = _NULL if timeline.undo is None else encode(tuple(timeline.undo))
    timeline.encoded_lists = tuple(lists)
    timeline.encoded = b"".join((_TIMELINE_START, before, head(0, timeline.moved_ms), after, undo, *lists))
    return timeline


@lru_cache(ENCODING_CACHE_SIZE)
def _encode_settings(values: tuple[Any, ...]) -> tuple[bytes, bytes]:
    """Encode the fields before and after `moved_ms`. Most movements have the same values."""
    return encode_sequence(values[:2]), encode_sequence(values[2:])


@lru_cache(ENCODING_CACHE_SIZE)
def _encode_step_start(words: tuple[str, ...]) -> bytes:
    return head(4, len(Step._fields)) + encode_sequence(words)


def _encode_entry(entry: Any) -> bytes:
    """Encode an entry. The usual step, with a statement and two times of eight bytes, takes a shorter way."""
    if type(entry) is Step and entry.statement and not entry.void and min(entry[5:7]) >> 32:
        return _encode_step_start(entry[:4]) + _STEP_END.pack(b"\x58\x20", entry[4], 27, entry[5], 27, entry[6], 0)
    return encode(_plain(entry) if type(entry) in (Amendment, Ruling) else tuple(entry))


def _plain(value: Any) -> Any:
    """The encoder takes no named tuples, and these two entries have some inside."""
    return tuple(map(_plain, value)) if isinstance(value, tuple) else value


def _decode_entry(kind: Any, values: tuple[Any, ...]) -> Any:
    entry = kind(*values)
    if kind is Amendment:
        return entry._replace(changes=tuple(map(FieldChange._make, entry.changes)))
    if kind is Ruling:
        return entry._replace(signatures=tuple(map(RulingSignature._make, entry.signatures)))
    return entry


def _encode_list(entries: tuple[Any, ...], old: tuple[Any, ...], old_encoded: bytes) -> bytes:
    kept = len(old)
    if not kept or entries[:kept] != old:
        return _LIST_HEADS[len(entries)] + b"".join(map(_encode_entry, entries))
    new = b"".join(map(_encode_entry, entries[kept:]))
    return _LIST_HEADS[len(entries)] + old_encoded[len(_LIST_HEADS[kept]) :] + new


def _decode_timeline(values: list[Any], encoded_supplement: bytes | None) -> Timeline:
    """Build a timeline from its decoded CBOR array and its supplement."""
    values = list(map(_as_tuples, values))
    supplement = NO_SUPPLEMENT if encoded_supplement is None else _decode_supplement(encoded_supplement)
    undo, *lists = values[_SCALAR_COUNT:]
    entries = [
        tuple(_decode_entry(kind, each) for each in found)
        for kind, found in zip(LIST_TYPES.values(), lists, strict=True)
    ]
    arguments: list[Any] = [*values[:_SCALAR_COUNT], None if undo is None else Undo(*undo), *entries]
    return freeze(Timeline(*arguments, supplement=supplement))


# The supplement and the additions.

_STATEMENT_ID_BYTES = 32


@lru_cache(ENCODING_CACHE_SIZE)
def encode_supplement(supplement: Supplement) -> bytes | None:
    """Return the encoding, or None for a supplement that has its defaults.

    The stored form keeps the lengths that a supplement and a removal had under version 5. What version 6 adds, if
    there is any, is one array at the end of `list_rulings`. A fate that version 5 lacks stands in that array too, and
    its own place says `destroyed`. The additions come before that array, as a byte string.
    """
    if supplement == NO_SUPPLEMENT:
        return None
    first, removed, list_rulings = supplement[:4], supplement.removed, supplement.list_rulings
    added: list[Any] = [] if supplement.additions == NO_ADDITIONS else [encode_additions(supplement.additions)]
    if supplement.needs_version_6():
        parts = ([*map(tuple, supplement.items)], [*map(tuple, supplement.undeclared)])
        details = [(each.fate, each.undeclared, each.hs) for each in removed]
        added += [(supplement.gained_g, *parts, supplement.keeps_documents, details)]
    rows = [(*each[:3], DELIVERED if each.fate == DELIVERED else DESTROYED, each.abroad) for each in removed]
    return encode((*first, rows, (*list_rulings, *added)))


def _decode_supplement(raw: bytes) -> Supplement:
    load_number, load_changed_ms, request, stowage, removed, list_rulings = _as_tuples(decode(raw))
    gained_g, items, undeclared, keeps_documents = 0, (), (), 0
    details = [(fate, "", "") for _, _, _, fate, _ in removed]
    if list_rulings and isinstance(list_rulings[-1], tuple):
        list_rulings, (gained_g, items, undeclared, keeps_documents, details) = list_rulings[:-1], list_rulings[-1]
    additions = NO_ADDITIONS
    if list_rulings and len(list_rulings[-1]) > _STATEMENT_ID_BYTES:
        list_rulings, additions = list_rulings[:-1], decode_additions(list_rulings[-1])
    return Supplement(
        load_number=load_number,
        load_changed_ms=load_changed_ms,
        request=request,
        stowage=stowage,
        removed=tuple(
            Removal(ucr, container, mass_g, fate, abroad, *codes)
            for (ucr, container, mass_g, _, abroad), (fate, *codes) in zip(removed, details, strict=True)
        ),
        list_rulings=list_rulings,
        gained_g=gained_g,
        items=tuple(map(Part._make, items)),
        undeclared=tuple(map(Part._make, undeclared)),
        keeps_documents=keeps_documents,
        additions=additions,
    )


def encode_additions(additions: Additions) -> bytes:
    fields: dict[Any, Any] = {
        name: [*map(tuple, value)] if name in ENTRY_TYPES else value
        for name, value in additions._asdict().items()
        if value != Additions._field_defaults[name]
    }
    return encode([ADDITIONS_TAG, fields])


def decode_additions(raw: bytes) -> Additions:
    _, stored = cast(Any, decode(raw))
    fields: dict[str, Any] = {
        name: tuple(map(ENTRY_TYPES[name]._make, value)) if name in ENTRY_TYPES else value
        for name, value in stored.items()
        if name in Additions._fields
    }
    fields |= {name: tuple(value) for name, value in fields.items() if isinstance(value, list)}
    return Additions(**fields)


# The undo data of a decision is the previous progress part, then the previous seals and these parts, in this order. A
# part that the decision did not change is stored as `False`, which no real part encodes to.
_REPLACED = ("plan", "offer", "acceptance", "stored_extension")
_UNCHANGED = encode(False)
_UNDO_START = head(4, len(_REPLACED) + 2)


def encode_undo_data(record: Any, changes: Mapping[str, Any]) -> bytes:
    """Encode the undo data that `restore_previous` needs to revert `changes` to this record."""
    parts = [_UNDO_START, _encode_progress(_progress(record))]
    if "seals" in changes:
        parts += [head(4, len(record.seals)), *map(_encoded, record.seals)]
    else:
        parts.append(_UNCHANGED)
    for name in _REPLACED:
        part = getattr(record, name)
        if name not in changes:
            parts.append(_UNCHANGED)
        elif name == "stored_extension":
            parts.append(_encode_extension(part))
        else:
            parts.append(_NULL if part is None else part.encoded)
    return b"".join(parts)


def decode_undo_data(raw: bytes) -> dict[str, Any]:
    """Return the fields that a decision changed, as they were before it."""
    progress, seals, *parts = decode_part(raw)
    values: dict[str, Any] = dict(zip(PROGRESS_NAMES, progress, strict=True))
    _texts_as_tuples(values)
    if seals is not False:
        values["seals"] = tuple(Seal(*seal) for seal in seals)
    for name, decode_it, part in zip(_REPLACED, (_plan, _reading, _reading, _decode_extension), parts, strict=True):
        if part is not False:
            values[name] = decode_it(part)
    return values
