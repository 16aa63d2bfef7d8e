"""The one table of what remains possible. The search allows exactly these, and the threat model prints them.

The bounds are for the default parameters, and are written here independently of the contracts.
"""

from collections.abc import Callable
from typing import NamedTuple

from comity._contracts.verdict.movement import summarise


class Gap(NamedTuple):
    """`kg` and `tare_kg` are what it can hide on a trip, in the load and in the tare. `excuses` takes a false part."""

    what: str
    bound: str
    kg: Callable = lambda trip: 0
    tare_kg: Callable = lambda trip: 0
    excuses: Callable = lambda trip, part: False


def _additions(trip):
    return trip.record.timeline.supplement.additions


def _tolerance_kg(trip):
    loaded_kg = sum(lot.mass_g for lot in trip.record.timeline.lots) / 1000
    return max(50, min(100, loaded_kg / 100), loaded_kg * trip.permille / 1000) if loaded_kg else 1_000


def _certificate_says(trip, word):
    return any(word in (remark.topic, remark.value) for remark in summarise(trip.record).remarks)


def _unattested_kg(trip):
    """The world decides whether the register binds this truck, and the certificate must admit it if not."""
    record = trip.record
    is_registered = {record.vehicle, record.timeline.trailer} <= trip.attested_kg.keys()
    if is_registered and not (trip.boxes and "overstate the containers" in trip.done):
        return 0
    if trip.has_register and not _certificate_says(trip, "unattested"):
        return 0
    return float("inf") if "officer" in trip.story.accomplice else 22_000 + 5_000 * trip.story.containers


def _is_unread_admitted(trip):
    is_listed = any(notice.what.startswith("unread.") for notice in trip.notices)
    return _certificate_says(trip, "unattested") or (_certificate_says(trip, "unread") and is_listed)


def _is_read_by_accomplice(trip):
    return any(
        reading.by == trip.accomplice and (reading.trailer or reading.containers)
        for reading in trip.record.timeline.readings
    )


def _is_own_gate(trip, part):
    side = {"exit": trip.home, "entry": trip.partner}.get(part)
    return side is not None and trip.accomplice in (side.officer, side.lane)


def _is_identity_dismissed(trip, part):
    if part not in ("vehicle", "trailer", "unread seal"):
        return False
    side = trip.home if trip.sightings[-1].by == trip.home.lane else trip.partner
    is_denied_at_entry = part == "unread seal" and trip.accomplice in (trip.partner.lane, trip.partner.officer)
    return trip.accomplice == side.officer or is_denied_at_entry


def _is_exchange(trip, part):
    """A scale between the removal and the replacement sees a change, which the next scale then contradicts."""
    return part == "changed mass" and "take" in trip.done and trip.done["take"] == trip.done.get("hide")


GAPS = (
    Gap(
        "A change within the tolerance.",
        "0.5% of ordinary goods, or 50 to 100 kg of a small load. Bulk goods have more: 450 kg of 30 t of grain, or "
        "2,100 kg of 70 t of coal. An empty truck has 1,000 kg.",
        _tolerance_kg,
    ),
    Gap(
        "Other goods of the same mass, loaded at the start or exchanged under intact seals.",
        "the whole load",
        excuses=_is_exchange,
    ),
    Gap(
        "Fuel. Unloading finds it, but only if the empty vehicle is weighed honestly.",
        "420 kg added, or 250 kg taken and as much again as is refuelled",
        lambda trip: 420 * _additions(trip).uses_fuel(trip.record.extension.manned),
    ),
    Gap(
        "One wrong character, or one unread number, if another customs lane reads it rightly.",
        "0 kg",
        excuses=lambda trip, part: part == "unread plate",
    ),
    Gap(
        "A heavier tractor or trailer, or an absent container, that the plan names and no customs lane reads. The "
        "certificate says that the tare is not attested, and the audit lists it if the register had attested it.",
        "what the named equipment weighs more: 4,200 kg for a container, or 6,000 kg for a low loader of 13 t",
        tare_kg=lambda trip: trip.invented_kg * _is_unread_admitted(trip),
        excuses=lambda trip, part: part == "unread equipment" and _is_unread_admitted(trip),
    ),
    Gap(
        "The same, under copied numbers, or if one officer or customs lane claims to have read it. The tare then "
        "counts as attested, and the certificate says which sides read it.",
        "the same",
        tare_kg=lambda trip: trip.invented_kg * _is_read_by_accomplice(trip),
        excuses=lambda trip, part: part == "unread equipment" and _is_read_by_accomplice(trip),
    ),
    Gap(
        "A neighbour's seal that a sealing lane hears in the place of the truck's own. The next lane stops the truck.",
        "0 kg",
    ),
    Gap(
        "A tare that is not attested. The certificate says so. An officer must start the truck, unless the "
        "connector has `needs_attested_tare = false`.",
        "a tare of up to 22,000 kg and 5,000 kg for each container, or 2,000 kg above the lightest trip; "
        "any with an officer's help or a connector's key",
        tare_kg=_unattested_kg,
    ),
    Gap("The margin of an attested tare, which the fuel needs.", "500 kg", tare_kg=lambda trip: 500),
    Gap(
        "A container that is not in the register, and is lighter than its stated or assumed tare.",
        "2,400 kg for each",
        tare_kg=lambda trip: 2_400 * trip.story.containers,
    ),
    Gap(
        "Declared snow or slush. The certificate and the audit show it.",
        "300 kg added, or taken where as much snow has settled",
        lambda trip: 300 * bool(_additions(trip).weather_gains),
    ),
    Gap(
        "Whatever happens after the last honest reading, or is undone before it. If the yard of destination lies, that "
        "reading is the entry lane's. If that lane or an officer there lies too, it is the exit lane's.",
        "the whole load",
        excuses=lambda trip, part: part == "unseen change",
    ),
    Gap(
        "One side's gate, passed on the word of its own lane or officer. The other side must still see the truck.",
        "0 kg",
        excuses=_is_own_gate,
    ),
    Gap(
        "Another tractor or trailer, or a missing seal, that only one side saw, if its officer or the next gate "
        "denies it.",
        "0 kg",
        excuses=_is_identity_dismissed,
    ),
    Gap(
        "An empty truck that is taken for another. A lane's only camera can misread the plate, or report that of the "
        "truck behind or of one that has just left. A tag can be moved to a vehicle with a similar plate.",
        "1,000 kg",
    ),
    Gap(
        "An unplanned empty truck that is taken for its namesake from another province or country, where cameras "
        "report neither. For a province, that needs a namesake without a trailer, or a lane without a rear camera.",
        "1,000 kg",
    ),
    Gap(
        "Standing partly on every scale for longer than `settle_s`, where no lane has a presence sensor.",
        "the load of the axles that stay off",
    ),
)


def table():
    rows = (f"| {each.what} | {each.bound} |\n" for each in GAPS)
    return "| what remains possible | the most that it hides |\n| --- | --- |\n" + "".join(rows)
