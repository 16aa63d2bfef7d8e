"""What happens in one simulation. A story is plain data, so that a failing one can be shortened and told."""

import random
from dataclasses import dataclass, fields, replace

from tests.support.lanes.trucks import CAMERAS, COUNTRIES

# The faults that each kind of lane can tell from an honest truck. The threat model has the rest.
DEVICE_FAULTS = {
    "scale": ("offset scale", "lost scale", "stuck arm", "lost answer"),
    "loop": ("stuck arm", "lost answer"),
    "scale and loop": ("offset scale", "lost scale", "stuck arm", "lost answer", "stuck sensor"),
    "scale and curtain": ("frozen scale", "frozen scale", "offset scale", "stuck arm", "lost answer", "stuck sensor"),
}
KILLS = ("kill", "kill at the barrier")
# The first repeats its answer to a standing truck. The others answer once, as the truck drives through.
REPEATING, AT_THE_DECK, UP_THE_QUEUE = "repeating", "at the deck", "up the queue"
UNATTENDED = {
    "equipment": "scale and curtain",
    "portal": AT_THE_DECK,
    "portal_is_required": True,
    "yes_needs_plate": True,
    "has_entry_signal": True,
    "has_rear_camera": True,
    "has_second_camera": True,
    "has_trigger": True,
}


@dataclass(frozen=True)
class Arrival:
    number: int
    at_s: int
    lane: int = 0
    country: str = "KZ"
    is_loaded: bool = False
    follows_closely: bool = False
    is_misread: bool = False  # on its first visit
    hesitates_s: int = 0  # before an open barrier
    approval_s: int = 0  # how long the portal takes
    has_alarm: bool = False
    has_broken_seal: bool = False
    # These three happen only on its first visit.
    is_refused: bool = False  # the portal says no
    missed_by: tuple = ()  # the cameras that read nothing: `front`, `rear` or `portal`
    is_misread_by_portal: bool = False  # in a fleet, as a sister truck

    @property
    def is_innocent(self):
        return not (self.has_alarm or self.has_broken_seal or self.is_refused)


@dataclass(frozen=True)
class Incident:
    what: str
    at_s: int
    lane: int = 0
    lasts_s: int = 0
    variant: int = 0  # for a kill, the number of effects that the lane still gets


@dataclass(frozen=True)
class Story:
    seed: int
    arrivals: tuple
    incidents: tuple
    equipment: str = "scale"
    side: str = "kz"
    cameras: str = "best"
    portal_names_plates: bool = False
    portal_is_required: bool = False
    portal: str = REPEATING
    yes_needs_plate: bool = False
    has_entry_signal: bool = False
    has_rear_camera: bool = True
    has_second_camera: bool = False
    has_trigger: bool = True
    flicker_s: int = 0  # the mean time between two wrong seconds of the presence sensor
    scale_wavers: bool = False  # by one division, even when it is frozen
    is_fleet: bool = False  # the trucks have consecutive plates

    @property
    def is_uneventful(self):
        """Whether nothing but flickering and wavering could make the lane stop a truck."""
        is_misread = any(each.is_misread or each.missed_by or each.is_misread_by_portal for each in self.arrivals)
        return not (self.incidents or is_misread) and all(each.is_innocent for each in self.arrivals)

    def __str__(self):
        steps = sorted((*self.arrivals, *self.incidents), key=lambda step: step.at_s)
        lines = [_told(self, "arrivals", "incidents"), *(f"{step.at_s:>5} s: {_told(step, 'at_s')}" for step in steps)]
        return "\n".join(lines)


def _told(part, *omitted):
    unusual = (field.name for field in fields(part) if getattr(part, field.name) != field.default)
    values = ", ".join(f"{name}={getattr(part, name)!r}" for name in unusual if name not in omitted)
    return f"{type(part).__name__}({values})"


def with_ideal_devices(seed):
    """Draw a story in which each device works perfectly until it breaks."""
    dice = random.Random(seed)
    equipment = dice.choice([*DEVICE_FAULTS])
    arrivals = []
    for number in range(dice.randint(2, 3)):
        is_loaded = dice.random() < 0.3 or equipment == "loop"
        arrival = Arrival(
            number,
            dice.randrange(12),
            lane=int(dice.random() < 0.15),
            country=dice.choice([*COUNTRIES, "CN"]),
            is_loaded=is_loaded,
            follows_closely=dice.random() < 0.5 and equipment != "loop",
            is_misread=dice.random() < 0.2,
            hesitates_s=dice.choice((0, 0, 3, 12)),
            approval_s=dice.choice((0, 0, 8, 25)),
            has_alarm=dice.random() < 0.15,
            has_broken_seal=is_loaded and dice.random() < 0.2,
        )
        arrivals.append(arrival)
    kinds = dice.choices((*KILLS, "kill", "cut", "hold", "hold", "open by hand", "wave out"), k=dice.randint(1, 3))
    kinds += [dice.choice(DEVICE_FAULTS[equipment])] * (dice.random() < 0.6)
    incidents = []
    for what in kinds:
        lasts_s = dice.choice((1, 5, 20, 25)) if what in KILLS else dice.choice((20, 50, 70))
        incident = Incident(what, dice.randrange(5, 40), int(dice.random() < 0.1), lasts_s, dice.randrange(8))
        incidents.append(incident)
        if what == "kill" and dice.random() < 0.5:  # officers keep the traffic moving
            incidents.append(Incident(dice.choice(("open by hand", "wave out")), incident.at_s + 2, incident.lane))
    settings = dice.choice(("kz", "cn")), dice.choice([*CAMERAS]), dice.random() < 0.5, dice.random() < 0.8
    return Story(seed, tuple(arrivals), tuple(incidents), equipment, *settings)


def well_equipped(seed):
    """Draw a story with imperfect devices, at lanes that have all that an unattended lane needs."""
    story = with_ideal_devices(seed)
    dice = random.Random(f"{seed} devices")
    arrivals = [
        replace(
            arrival,
            is_refused=dice.random() < 0.12 and not arrival.has_alarm,
            missed_by=tuple(camera for camera in ("front", "rear", "portal") if dice.random() < 0.12),
            is_misread_by_portal=dice.random() < 0.1,
        )
        for arrival in story.arrivals
    ]
    return replace(
        story,
        arrivals=tuple(arrivals),
        incidents=story.incidents if dice.random() < 0.85 else (),
        flicker_s=dice.choice((0, 8, 20)),
        scale_wavers=dice.random() < 0.5,
        is_fleet=dice.random() < 0.25,
        **UNATTENDED,
    )


def poorly_equipped(seed):
    """Draw the same story at lanes that lack some of that."""
    dice = random.Random(f"{seed} equipment")
    less = dict.fromkeys(UNATTENDED, False)
    less |= {"equipment": dice.choice(("scale", "scale and loop", "scale and loop")), "portal": UP_THE_QUEUE}
    story = replace(well_equipped(seed), **dict(dice.sample([*less.items()], dice.randint(1, 4))))
    return replace(story, portal_names_plates=story.portal_names_plates or story.portal == UP_THE_QUEUE)


DRAWS = {"equipped": well_equipped, "lacking": poorly_equipped, "ideal": with_ideal_devices}


def _simpler(story):
    for name in ("incidents", "arrivals"):
        steps = getattr(story, name)
        for at in range(len(steps)):
            yield replace(story, **{name: (*steps[:at], *steps[at + 1 :])})
    for name, plain in (("flicker_s", 0), ("scale_wavers", False), ("is_fleet", False)):
        if getattr(story, name):
            yield replace(story, **{name: plain})
    for at, arrival in enumerate(story.arrivals):
        for field in fields(arrival)[2:]:
            if getattr(arrival, field.name) != field.default:
                plain = replace(arrival, **{field.name: field.default})
                yield replace(story, arrivals=(*story.arrivals[:at], plain, *story.arrivals[at + 1 :]))


def shrink(story, still_fails):
    """Leave out trucks, incidents and peculiarities for as long as the story fails in the same way."""
    while simpler := next(filter(still_fails, _simpler(story)), None):
        story = simpler
    return story
