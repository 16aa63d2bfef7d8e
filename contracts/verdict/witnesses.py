"""Says who witnessed each fact of a movement, by its record alone. `api/verify/witnesses.js` does the same.

### Who witnessed a fact

`summary.witnessed` says who saw the mass, the vehicle, the trailer, and each container and seal: customs itself, or
only a trader's yard.

| `witness` | who weighed the load, or read exactly this number |
| --- | --- |
| `both`, `departure`, `destination` | a customs lane, an officer or a customs system of these sides |
| `trade` | only a yard: a terminal that loaded, sealed or received the truck, and took no step at the border |
| `nobody` | nobody, or only a scale whose weighing was dismissed |
| `not_shown` | somebody whose role the record does not show, such as a check scale |

A movement's record has its signers' ids, but not their roles. So the summary infers who belongs to customs:

- A lane belongs to customs if it offered or accepted this truck.
- So does an officer who has answered a finding, signed a lane's step or named a lane on this movement.
- If a signer's steps do not show its role, it is taken for customs if its id begins with the authority's name, as in
  `kz-kgd/officer-2`. So `comity enrol` and the console warn of a yard with such an id.

The mass that a customs system reports at the unloading could be a copy of a yard's figure. So the certificate says that
customs saw that mass only if it repeats no earlier weighing, and the file proves the signer's role.

Of a plate, a certificate says only that it *matched the plan*, because a lane may have
[completed a partial reading](docs/reference/lanes.md#partial-plates).

If a truck has crossed without being weighed by customs, its certificate has a *notice*, which is a remark that does not
change the verdict. It also has a notice if the tare was attested, but customs did not read the number of the tractor,
trailer or container. Another vehicle may have crossed, so the tare is then shown as not attested.
"""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from comity._contracts.escort.additions import ATTESTED
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement
from comity._contracts.escort.timeline import MAX_READINGS_KEPT, MISREAD, Reading, Timeline
from comity._contracts.event_traits import events_with
from comity._contracts.verdict.crossing import crossing_time_ms
from comity._contracts.verdict.remark import Remark
from comity._contracts.verdict.table import classified

BOTH = "both"
DEPARTURE = "departure"
DESTINATION = "destination"
TRADE = "trade"
NOBODY = "nobody"
NOT_SHOWN = "not_shown"
REPEATED = "repeated"  # the source of a reading, but never a witness
BY_CUSTOMS = (BOTH, DEPARTURE, DESTINATION)

BORDER_STEPS = tuple(events_with("border"))
YARD_STEPS = ("weigh_in", "load", "seal", "arrive", "weigh_out")
REPORTING_STEPS = tuple(events_with("relayed"))


class Observation(NamedTuple):
    """A reading with its source. `goods_g` is None unless it is a weighing of its own that still stands."""

    reading: Reading
    source: str
    goods_g: int | None


class WitnessedFact(NamedTuple):
    part: str  # `mass`, `vehicle`, `trailer`, `container` or `seal`
    subject: str  # its number; empty for the mass
    witness: str


def witnessed_facts(record: Movement) -> tuple[WitnessedFact, ...]:
    """Return the witness of the mass, of the equipment at the border and now, and of each seal."""
    timeline = timeline_of(record)
    observations = observations_of(record)
    # A timeline that was derived from a record of `escort` 3 or earlier does not know who planned the movement.
    has_history = record.timeline is not None and bool(timeline.steps and timeline.steps[0].by)
    is_complete = has_history and len(timeline.readings) < MAX_READINGS_KEPT
    parts = [("mass", ""), *equipment_at(record, crossing_time_ms(record)), *equipment_at(record, None)]
    parts += [("seal", seal.id) for seal in record.seals]
    facts = []
    for part, subject in dict.fromkeys(parts):
        sources = {seen.source for seen in observations if _shows(seen, part, subject)}
        facts.append(WitnessedFact(part, subject, _best_witness(sources if is_complete else {*sources, NOT_SHOWN})))
    return tuple(facts)


def unwitnessed_remarks(record: Movement) -> Iterator[Remark]:
    """Yield what customs did not see of a truck that has crossed, although its mass rests on it."""
    tare_basis = timeline_of(record).supplement.additions.tare_basis
    crossed_ms = crossing_time_ms(record)
    if not tare_basis or crossed_ms is None:
        return
    attested = equipment_at(record, crossed_ms) if tare_basis == ATTESTED else []
    for part, subject, witness in witnessed_facts(record):
        if part == "mass" and witness in (TRADE, NOT_SHOWN):
            yield from classified("mass", "trade_only")
        elif (part, subject) in attested and witness not in BY_CUSTOMS:
            yield from classified("unread", part, subject)


def observations_of(record: Movement, officers: Iterable[str] = ()) -> list[Observation]:
    """`officers` are the signers whose role is proven by other means than this record."""
    timeline = record.timeline
    if timeline is None:
        return []
    roles = dict.fromkeys(officers, "customs") | _roles(timeline)
    dismissed = {found.statement for found in timeline.findings if (found.kind, found.verdict) == ("mass", MISREAD)}
    observations = []
    for position, reading in enumerate(timeline.readings):
        source = _role_of(reading, timeline.readings[:position], roles)
        if source == "customs":
            source = DEPARTURE if reading.authority == record.plan.departure else DESTINATION
        goods_g = None
        if reading.goods_g is not None and source != REPEATED and reading.statement not in dismissed:
            goods_g = without_placeholder(record, reading.goods_g)
        observations.append(Observation(reading, source, goods_g))
    return observations


def without_placeholder(record: Movement, goods_g: int) -> int:
    """Add back the one gram by which the contract marks an empty vehicle's containers as included in its tare."""
    has_placeholder = record.extension.empty and record.extension.containers_g == 1
    return goods_g + 1 if has_placeholder and goods_g % 10 == 9 else goods_g


def _roles(timeline: Timeline) -> dict[str, str]:
    """Return what the signers' own steps show of their roles. Later evidence in this function overrules earlier."""
    additions = timeline.supplement.additions
    steps = [(step.by, step.event) for step in timeline.steps]
    steps += [(reading.by, reading.event) for reading in timeline.readings]
    steps += [(clearance.lane, clearance.step) for clearance in additions.clearances]
    # Before `escort` 8, which sets the basis at the start, any terminal could take any step.
    keeps_to_steps = bool(additions.tare_basis)
    roles = {by: TRADE if keeps_to_steps else NOT_SHOWN for by, step in steps if step in YARD_STEPS}
    roles |= {by: "customs" if keeps_to_steps else NOT_SHOWN for by, step in steps if step in BORDER_STEPS}
    roles |= {by: "customs" for by, step in steps if step == "answer"}
    return roles | {officer.by: "customs" for officer in additions.assistance}


def _role_of(reading: Reading, earlier: Iterable[Reading], roles: dict[str, str]) -> str:
    if reading.event not in REPORTING_STEPS:
        return roles.get(reading.by, "customs" if reading.by.startswith(f"{reading.authority}/") else NOT_SHOWN)
    weighings = ((other.authority, other.mass_g, other.goods_g) for other in earlier)
    if reading.mass_g and (reading.authority, reading.mass_g, reading.goods_g) in weighings:
        return REPEATED
    return roles.get(reading.by, NOT_SHOWN)


def equipment_at(record: Movement, time_ms: int | None) -> list[tuple[str, str]]:
    """Return the parts of the combination at a time, or with None the present ones."""
    timeline = timeline_of(record)
    later = [amended for amended in timeline.amendments if time_ms is not None and amended.happened_ms > time_ms]
    former = {name: old for amended in reversed(later) for name, old, _ in amended.changes}
    parts = [("vehicle", former.get("vehicle", record.vehicle)), ("trailer", former.get("trailer", timeline.trailer))]
    parts += [("container", number) for number in former.get("containers", record.plan.containers)]
    return [(part, number) for part, number in parts if number]


def _shows(seen: Observation, part: str, subject: str) -> bool:
    match part:
        case "mass":
            return seen.goods_g is not None
        case "container":
            return subject in (seen.reading.containers or ())
        case "seal":
            return any(seal == subject and state != "missing" for seal, state in seen.reading.seals or ())
    return bool(getattr(seen.reading, part) == subject)


def _best_witness(sources: set[str]) -> str:
    if {DEPARTURE, DESTINATION} <= sources:
        return BOTH
    return next((source for source in (DEPARTURE, DESTINATION, NOT_SHOWN, TRADE) if source in sources), NOBODY)
