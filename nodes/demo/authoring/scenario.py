"""The data model of a TOML scenario: the corridor, its participants, declarations and crossings.

A loaded scenario has no dangling references or duplicates, and its identifiers have valid forms and check digits.
Rejections that depend on the ledger's state show only during the run. docs/reference/demo.md describes the format.
"""

from dataclasses import dataclass, field
from datetime import date
from importlib.resources import files
from pathlib import Path
from typing import Any, Final

from comity._api.protocol.payload_fields import fields_of
from comity._contracts.escort.lane_steps import LANE_STEPS

SHIPPED: Final = ("bakhty-baketu", "border-day")


@dataclass(frozen=True, slots=True)
class Authority:
    name: str
    country: str
    title: str

    @property
    def officer(self) -> str:
        return f"{self.name}/officer"

    @property
    def second_officer(self) -> str:
        return f"{self.name}/second-officer"

    @property
    def system(self) -> str:
        return f"{self.name}/system"

    @property
    def registrar(self) -> str:
        return f"{self.name}/registrar"


@dataclass(frozen=True, slots=True)
class Position:
    latitude_udeg: int
    longitude_udeg: int


@dataclass(frozen=True, slots=True)
class Post:
    """A border post. `place` is a UN/LOCODE or, if it has none, a local code with coordinates."""

    name: str
    authority: str
    title: str
    place: str


@dataclass(frozen=True, slots=True)
class Participant:
    """A participant who signs statements, with the authority that enrols its key."""

    id: str
    authority: str
    roles: tuple[str, ...]
    algorithm: str
    description: str = ""


@dataclass(frozen=True, slots=True)
class Terminal:
    """Equipment of customs at a post, or a trader's yard near it. Only a yard has a `place`."""

    id: str
    post: str
    instrument: str
    place: str = ""
    carrier: str = ""  # the only one that loads at this yard


@dataclass(frozen=True, slots=True)
class Truck:
    id: str
    carrier: str
    vehicle: str
    link: str
    trailer: str = ""
    manned: bool = False
    tare_g: int = 0  # without one, the scales report the load alone

    @property
    def driverless(self) -> bool:
        """Whether the truck is driverless, and so has a fleet number instead of a plate."""
        return self.vehicle.startswith("fleet/")


@dataclass(frozen=True, slots=True)
class Seal:
    """A mechanical seal, or an electronic one whose participant id is `device`."""

    number: str
    seal_class: str
    container: str | None
    device: str | None


@dataclass(frozen=True, slots=True)
class Goods:
    hs: str
    description: str
    mass_g: int
    packages: int


@dataclass(frozen=True, slots=True)
class CustomStep:
    """One custom step of a scenario: an event, a number of positions, or a wait for a state."""

    do: str = ""
    by: str = ""
    payload: dict[str, Any] = field(default_factory=dict)
    refused: str = "accepted"  # the expected rejection
    say: str = ""
    drive: int = 0
    wait: str = ""
    clock_s: int = 0  # how far the device's clock is ahead when it signs
    again: bool = False  # resend the same bytes once they are final
    about: str = ""  # a subject other than the story's, such as a certificate for its goods
    has_fix: bool = False  # it includes the truck's last position


@dataclass(frozen=True, slots=True)
class Registration:
    """The registrar's changes to one participant after enrolment."""

    participant: str
    steps: tuple[CustomStep, ...]
    title: str = ""


@dataclass(frozen=True, slots=True)
class Proposal:
    """A governance proposal by one side's registrar, and the steps that follow it."""

    id: str
    authority: str
    title: str
    changes: tuple[dict[str, Any], ...]
    ends: str
    steps: tuple[CustomStep, ...]


@dataclass(frozen=True, slots=True)
class NationalFiles:
    """The files that a declaration is imported from, and what the importing side adds to its draft."""

    file: Path
    invoice: Path | None = None
    invoice_number: str = ""  # under which `file` lists the invoice, if it does
    importer_supplies: tuple[tuple[str, str], ...] = ()  # elements of the draft, and their texts
    receipts: tuple[Path, ...] = ()  # of the importing side; without any, an officer releases the goods


@dataclass(frozen=True, slots=True)
class GoodsDocument:
    """An official document for the goods of one declaration."""

    kind: str
    number: str
    issuer: str
    name: str = ""


@dataclass(frozen=True, slots=True)
class Declaration:
    ucr: str
    home: str
    declarant: str
    carrier: str
    consignor: str
    consignee: str
    origin: str
    destination: str
    gross_mass_g: int
    numbers: dict[str, str]  # by authority: the home's own, and the one under which the partner recognises
    containers: tuple[str, ...]
    goods: tuple[Goods, ...]
    control: str
    decision: str
    reason: str
    steps: tuple[CustomStep, ...] = ()  # custom steps, if any
    ends: str = ""
    recognition: str = ""
    title: str = ""  # a short description
    national: NationalFiles | None = None
    documents: tuple[GoodsDocument, ...] = ()


@dataclass(frozen=True, slots=True)
class SealBroken:
    """An incident: the electronic seal opens after a number of positions, and an officer replaces it."""

    seal: str
    after_positions: int
    replacement: tuple[Seal, ...]


@dataclass(frozen=True, slots=True)
class MassDifference:
    """An incident: the destination weighs a different mass, and both sides' officers decide the dispute."""

    measured_g: int
    resolution: str


@dataclass(frozen=True, slots=True)
class Route:
    name: str
    departure: str
    destination: str
    points: tuple[Position, ...]
    corridor_m: int
    border_leg_min: int
    arrival_leg_min: int


@dataclass(frozen=True, slots=True)
class Crossing:
    """One truck's crossing, from plan to discharge."""

    mrn: str
    truck: str
    receiver: str
    route: str
    declarations: tuple[str, ...]
    containers: tuple[str, ...]
    seals: tuple[Seal, ...]
    mass_g: int
    positions_before_border: int
    positions_after_border: int
    seal_broken: SealBroken | None
    mass_difference: MassDifference | None
    steps: tuple[CustomStep, ...] = ()  # custom steps, if any
    ends: str = ""
    custody: str = "home"
    title: str = ""  # a short description
    share_g: int = 0  # what it takes of a lot's gross mass


@dataclass(frozen=True, slots=True)
class LegalBasis:
    agreement: str
    article: str
    effective: date


@dataclass(frozen=True, slots=True)
class Outage:
    """A planned outage: whose validators are killed, at what percentage of final statements, and for how long."""

    authority: str
    at_percent: int
    seconds: int


@dataclass(frozen=True, slots=True)
class ScenarioTiming:
    departure_interval_ms: int
    position_interval_ms: int


@dataclass(frozen=True, slots=True)
class Scenario:
    name: str
    title: str
    origin: str
    legal_basis: LegalBasis
    authorities: tuple[Authority, ...]
    posts: dict[str, Post]
    participants: dict[str, Participant]
    terminals: dict[str, Terminal]
    trucks: dict[str, Truck]
    routes: dict[str, Route]
    declarations: dict[str, Declaration]
    crossings: tuple[Crossing, ...]
    outage: Outage
    pace: ScenarioTiming
    parameters: dict[str, int | str] = field(default_factory=dict)
    registrations: tuple[Registration, ...] = ()
    proposals: tuple[Proposal, ...] = ()
    contracts: tuple[str, ...] = ()  # besides the default ones

    def authority(self, name: str) -> Authority:
        return next(authority for authority in self.authorities if authority.name == name)

    def partner(self, name: str) -> Authority:
        """Return the other authority."""
        return next(authority for authority in self.authorities if authority.name != name)

    def enrolment_of(self, participant: Participant) -> dict[str, Any]:
        """Return its roles and name, an agency's kinds of document, and a terminal's steps and place."""
        fields: dict[str, Any] = {"roles": list(participant.roles)}
        if participant.description:
            fields["description"] = participant.description
        terminal = self.terminals.get(participant.id)
        if terminal is not None and terminal.place:
            fields |= {"steps": ["weigh_in", "load"], "post": terminal.place}
        elif terminal is not None:
            fields["steps"] = ["control"] if terminal.instrument == "scanner" else [*LANE_STEPS]
        if "agency" in participant.roles:
            documents = (document for declared in self.declarations.values() for document in declared.documents)
            if kinds := {document.kind for document in documents if document.issuer == participant.id}:
                fields["document_kinds"] = sorted(kinds)
        return fields

    def attested_tare_g(self, crossing: Crossing) -> int:
        """Return the truck's tare, or 0. Only a standard crossing uses it."""
        return 0 if crossing.steps else self.trucks[crossing.truck].tare_g

    def terminal(self, post: str, instrument: str) -> Terminal:
        for item in self.terminals.values():
            if (item.post, item.instrument) == (post, instrument):
                return item
        raise ValueError(f"post {post!r} has no {instrument}")

    def yard(self, post: str, carrier: str) -> Terminal | None:
        """Return the yard at which a carrier loads the trucks that leave by a post, if there is one."""
        yards = {each.carrier: each for each in self.terminals.values() if each.post == post and each.place}
        return yards.get(carrier) or yards.get("")

    def departure(self, crossing: Crossing) -> Post:
        return self.posts[self.routes[crossing.route].departure]

    def destination(self, crossing: Crossing) -> Post:
        return self.posts[self.routes[crossing.route].destination]


def version_field(kind: str, version: int = 1) -> dict[str, int]:
    """Return the field by which a decision on a declaration names its version, if the contract takes one."""
    return {"version": version} if "version" in fields_of(kind) else {}


def shipped_scenario(name: str = SHIPPED[0]) -> Path:
    """Return the path of a scenario that is installed with the program."""
    return Path(str(files("comity._nodes.demo") / "scenarios" / f"{name}.toml"))
