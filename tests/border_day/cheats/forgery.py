"""Draws a statement from all that the contracts' own tables let a role sign, with true or convenient values.

A firm's statement is one of the samples of the walk through the catalogue. An accomplice's has random fields.
"""

from functools import cache

from comity._contracts.catalogue import CONTRACTS
from comity._contracts.equipment.subjects import escape_plate
from comity._contracts.escort.incidents import INCIDENTS
from comity._contracts.escort.lane_steps import LANE_STEPS
from tests.support.contracts import corridor as c
from tests.support.contracts.every_statement import Target, kinds_of, samples
from tests.support.harnesses.memory_post import bolt

# These can change what a later reading is compared with, so they are drawn more often.
_FAVOURITES = {"escort.read": 12, "escort.amend": 12, "escort.load": 6, "escort.undo": 3, "escort.resume": 3}


@cache
def signable(versions, role):
    """Return the schema of each kind of statement that a role may send."""
    return {
        f"{name}.{event}": CONTRACTS[name, version].schemas[event]
        for name, version in versions
        for machine in CONTRACTS[name, version].machines
        for (_, event), row in machine.transitions.items()
        if any(each.role == role for each in row.who)
    }


def _values(trip, dice, kg):
    record, seen = trip.record, dice.choice((trip.truth(), trip.as_recorded()))
    tare_g = record.extension.tare_g or trip.empty_kg * 1000
    passage = {"step": dice.choice([*LANE_STEPS]), "ticket": dice.getrandbits(16)}
    return seen | {
        "mass_g": max(1, seen["mass_g"] + dice.choice((0, 0, kg, -kg)) * 1000),
        "tare_g": max(
            1, tare_g + dice.choice((0, kg * 1000, -kg * 1000, trip.truth()["mass_g"] - trip.as_recorded()["mass_g"]))
        ),
        "estimate_g": kg * 1000,
        "container_types": ["45T1"] * len(seen["containers"]) or None,
        "passage": passage | dice.choice(({}, {}, {"net": True}, {"opened": True}, {"strictness": "lenient"})),
        "findings": [each.number for each in record.timeline.findings[-2:]],
        "statement": record.timeline.undo and record.timeline.undo.statement,
        "code": dice.choice([*INCIDENTS]),
        "seal": trip.seal,
        "reason_code": dice.choice(("checked", "data_error", "equipment_fault")),
        "reason": "It is in order.",
        "photo_sha256": c.PHOTO,
        "as_declared": True,
        "burns_fuel": True,
        "happened_ms": trip.p.now_ms,
        "allowance_g": 300_000,
        "hours": 24,
        "onward": {"country": "UZ", "number": "T-1"},
        "content": trip.content((trip.declared_kg + kg) / 1000),
        "version": 1,
        "legal_basis": c.BASIS,
    }


def _draw_kind(dice, kinds, favourites=_FAVOURITES):
    return dice.choices(kinds, [favourites.get(each, 1 if each.startswith("escort") else 0.3) for each in kinds])[0]


def draw_sample(trip, dice, kg, firm, role):
    """Return a kind, its subject and a payload."""
    seen = dice.choice((trip.truth(), trip.as_recorded()))
    notes = trip.record.timeline.notes
    target = Target(
        mrn=trip.mrn,
        ucr=trip.ucr or "NONE",
        now_ms=trip.p.now_ms,
        content=trip.content((trip.declared_kg + kg) / 1000),
        vehicle=seen["vehicle"],
        trailer=seen["trailer"] or trip.plates.heavy_trailer,
        containers=tuple(seen["containers"]),
        seals=tuple(each["id"] for each in seen["seals"]),
        mass_g=seen["mass_g"],
        tare_g=trip.record.extension.tare_g or trip.empty_kg * 1000,
        difference_g=kg * 1000,
        statement=notes[-1].statement if notes else bytes(32),
        declarant=trip.home.declarant,
        carrier=trip.home.carrier,
    )
    favourites = {"escort.note": 30} if trip.awaits_laboratory else _FAVOURITES
    kind = _draw_kind(dice, kinds_of(trip.versions, role), favourites)
    sample = dice.choice(list(samples(trip.versions, target, firm, [kind])))
    return kind, sample.subject, sample.payload


def forge(trip, dice, kg, role):
    """Return a kind, its subject and a payload."""
    schemas = signable(trip.versions, role)
    kind = _draw_kind(dice, [*schemas])
    values, payload = _values(trip, dice, kg), {}
    for field in schemas[kind].fields:
        value = values.get(field.name)
        if value is None and "enum" in field.type.json_schema:
            value = dice.choice(field.type.json_schema["enum"])
        if field.name == "seals" and "class" in field.type.element.json_schema["properties"]:
            value = [bolt(each["id"]) for each in value]
        is_chosen = field.required or field.name == "reason_code" or dice.random() < 0.4
        if is_chosen and (field.name != "passage" or role == "terminal"):
            payload[field.name] = value
    subjects = {"escort": trip.mrn, "declaration": trip.ucr or "NONE", "equipment": escape_plate(trip.record.vehicle)}
    return kind, subjects.get(kind.partition(".")[0], "TRIP-1"), payload
