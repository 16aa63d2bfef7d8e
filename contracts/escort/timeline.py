"""The timeline of a movement: the part of its record that version 4 of `escort` adds.

Phase, custody and flags are stored independently. The released `state` is derived from them (`released_state`). The
lists hold what was seen and decided. Each entry has two times: when it happened, and when the ledger recorded it.

Stored records have fixed the fields of these classes, so a new one goes into the `Additions`.
"""

from dataclasses import dataclass, field, fields
from operator import attrgetter
from typing import Any, NamedTuple

from comity._contracts.escort.additions import NO_ADDITIONS, Additions
from comity._contracts.escort.finding_kinds import FINDING_ROWS
from comity._contracts.kernel.notes import Note

# Units that are measured rather than counted. A count has no tolerance.
MEASURED = frozenset(("LTR", "HLT", "MTQ", "MTK", "MTR", "KGM", "TNE", "LPA", "BLL"))

# Entries kept per list: the first half and the latest half. With the shortened texts, they keep a record within the
# limit of the state whatever is sent, so that it can always be ended. The log has everything in full.
MAX_STEPS_KEPT = 128
MAX_READINGS_KEPT = 64
MAX_DECISIONS_KEPT = 24  # amendments, and rulings
MAX_KEPT_TEXT_BYTES = 300

# Phases.
PLANNED = "planned"
DEPARTING = "departing"
OFFERED = "offered"
RECEIVED = "received"
RETURNING = "returning"
ENDED = "ended"
CLOSED = "closed"
JOURNEY = (DEPARTING, OFFERED, RECEIVED, RETURNING)

# A milestone is the last point that a movement reached within its phase. Milestones have the names of released states.
PHASE_OF = {
    **dict.fromkeys(("planned", "loaded", "sealed"), PLANNED),
    **dict.fromkeys(("started", "at_border"), DEPARTING),
    "offered": OFFERED,
    **dict.fromkeys(("handed_over", "arrived"), RECEIVED),
    "sent_back": RETURNING,
    **dict.fromkeys(("unloaded", "discrepancy", "returned", "aborted"), ENDED),
    **dict.fromkeys(("refused", "discharged"), CLOSED),
}

# Flags.
HELD = "held"  # stopped by an incident
LATE = "late"  # past its time limit
FINDING = "finding"  # a finding is not answered yet
DISPUTED = "disputed"  # the receiving side did not take over what was offered
VEHICLE_CHANGED = "vehicle_changed"  # the goods have left the vehicle on record
RECOVERY = "recovery"  # duties are being recovered
BREACH = "breach"  # a joint ruling found that the goods crossed against the rules

# Verdicts on a finding.
CONFIRMED = "confirmed"
MISREAD = "misread"
OF_VEHICLE = "vehicle"  # the difference in mass is real, and is not in the goods
# Stored instead of an officer's id when the contract closed a finding by itself.
BY_RULE = "rule"

# The unit of the measure for the mass of the goods, in grams. Other measures are in millionths of their unit.
GRAMS = "g"
# Where a declaration's goods are.
ABOARD, DELIVERED, TAKEN_OFF, MISSING = "aboard", "delivered", "taken_off", "missing"
# Why goods left the vehicle early, besides `DELIVERED`. `LOST` is a confirmed loss that nothing has explained.
DESTROYED, SEIZED, RETURNED, LOST = "destroyed", "seized", "returned", "lost"
# How a declaration counts them.
FREE, UNDER_WAY, EXPORTED, BREACHED = "free", "under_way", "exported", "breached"

FINDING_KINDS = {kind: row.meaning for kind, row in FINDING_ROWS.items()}


class Step(NamedTuple):
    """What one transition did. The story of a crossing and its dwell times are the steps that are not void."""

    event: str  # the statement's event, or `deadline`
    what: str
    state: str  # the released state after the statement
    by: str
    statement: bytes | None
    happened_ms: int
    recorded_ms: int
    void: int = 0  # when it was undone, or replaced by a joint ruling


class CustodyPeriod(NamedTuple):
    """The authority with custody and the liable party, from `happened_ms` until the next period."""

    authority: str
    liable: str
    statement: bytes
    happened_ms: int
    recorded_ms: int


class Reading(NamedTuple):
    """What somebody saw. A part that was not read is None or empty."""

    event: str
    mass_g: int | None
    tare_g: int | None
    goods_g: int | None  # the mass less the stated or assumed tare
    quantities: tuple[tuple[str, str], ...]  # unit, amount
    seals: tuple[tuple[str, str], ...] | None  # id, state
    containers: tuple[str, ...] | None
    vehicle: str
    trailer: str
    remark: str  # why it was not weighed, or why the mass differs
    authority: str
    by: str
    statement: bytes
    happened_ms: int
    recorded_ms: int


class Measure(NamedTuple):
    """The amounts with which the next reading in a unit is compared."""

    unit: str
    reference: int  # the first reading, or the last one that an officer confirmed
    latest: int  # the last reading without a finding
    findings_before: int  # findings up to this number are about older readings


class Finding(NamedTuple):
    """A difference, and the officer's answer. It is open while `verdict` is empty."""

    number: int
    kind: str
    subject: str  # a seal, container, unit or UCR
    expected: int | str | None  # grams for masses, otherwise text
    seen: int | str | None
    line: int | None  # of the manifest
    authority: str  # the side that found it, and that answers it
    by: str
    statement: bytes | None
    happened_ms: int
    recorded_ms: int
    verdict: str = ""
    reason_code: str = ""
    reason: str = ""
    answered_by: str = ""
    answer_statement: bytes | None = None
    answered_ms: int | None = None

    def text(self) -> str:
        """Return it in words, as the fields `differences` and `findings` of version 3 have it."""
        if self.kind == "reported":
            return f"line {self.line}: {self.seen}" if self.line else str(self.seen or FINDING_KINDS[self.kind])
        if self.kind == "mass":
            return f"mass differs by {int(self.seen or 0) - int(self.expected or 0)} g"
        if self.kind == "undeclared" and self.expected:
            return f"{self.expected} g of {self.subject} are undeclared goods {self.seen}"
        seen = "nothing" if self.seen is None and self.kind in ("vehicle", "trailer") else self.seen
        values = "" if self.expected is None else f"expected {self.expected}, seen {seen}"
        return " ".join(filter(None, (self.kind.replace("_", " "), self.subject, values)))


class FieldChange(NamedTuple):
    field: str
    old: Any
    new: Any


class Amendment(NamedTuple):
    changes: tuple[FieldChange, ...]
    reason_code: str
    reason: str
    by: str
    statement: bytes
    happened_ms: int
    recorded_ms: int


class Proposal(NamedTuple):
    """One side's signature under a joint ruling. `terms` is the encoded payload without its reason."""

    authority: str
    event: str
    terms: bytes
    reason_code: str
    reason: str
    by: str
    statement: bytes
    recorded_ms: int


class RulingSignature(NamedTuple):
    authority: str
    by: str
    statement: bytes
    reason_code: str
    reason: str


class Ruling(NamedTuple):
    result: str
    goods_g: int | None
    paper_sha256: bytes | None
    signed_on: str  # the MRN that is the subject of the two statements
    signatures: tuple[RulingSignature, ...]
    happened_ms: int
    recorded_ms: int


class Breach(NamedTuple):
    kind: str  # a kind of finding, or `uncontrolled`
    subject: str
    statement: bytes | None  # None if it follows from a ruling on another movement
    happened_ms: int
    recorded_ms: int


class Lot(NamedTuple):
    """The goods of one declaration on this movement, and how that declaration counts them at present."""

    ucr: str
    mass_g: int = 0
    place: str = ABOARD
    breached: int = 0
    booked: str = FREE
    booked_g: int = 0


class Undo(NamedTuple):
    """What the last decision changed, while it can be undone."""

    statement: bytes
    authority: str
    milestone: str
    flags: tuple[str, ...]
    seal_states: tuple[str, ...]
    deadline_s: int | None


class Removal(NamedTuple):
    """Goods that left the vehicle before the rest of their lot. A lot's mass includes those that left it abroad."""

    ucr: str
    container: str
    mass_g: int
    fate: str  # `delivered`, `destroyed`, `seized`, `returned` or `lost`
    abroad: int
    undeclared: str = ""  # their tariff code, if the declaration does not have it
    hs: str = ""  # their tariff code, if the declaration has it and the statement named it


class Part(NamedTuple):
    """The goods of one tariff code within a lot."""

    ucr: str
    hs: str
    mass_g: int


class Supplement(NamedTuple):
    """What versions 5 and later add to a timeline. The record stores it outside the timeline's array."""

    load_number: int = 0  # rises whenever an inspection would no longer be of this load
    load_changed_ms: int = 0
    request: str = ""  # the reference of the trip request that the plan answers
    stowage: tuple[tuple[str, str, int], ...] = ()  # container, UCR and mass, by the documents
    removed: tuple[Removal, ...] = ()
    list_rulings: tuple[bytes, ...] = ()  # statements that are about other movements too
    # Since version 6.
    gained_g: int = 0  # confirmed, beyond what was loaded
    items: tuple[Part, ...] = ()  # the proportions of a lot's goods, without the removals that name theirs
    undeclared: tuple[Part, ...] = ()  # those on the vehicle
    keeps_documents: int = 0  # 1 if goods that came back still use their documents
    additions: Additions = NO_ADDITIONS  # since version 7

    def removed_g(self, ucr: str, *, abroad: bool) -> int:
        return sum(each.mass_g for each in self.removed if each.ucr == ucr and each.abroad == abroad)

    def named_removals(self) -> list[Removal]:
        """Return the removals that somebody has stated, as opposed to the losses that a scale has shown."""
        return [each for each in self.removed if each.fate != LOST]

    def needs_version_6(self) -> bool:
        """Return whether a reader that knows only version 5 would miss or misreport a part of it."""
        is_new = (each.undeclared or each.hs or each.fate not in (DELIVERED, DESTROYED) for each in self.removed)
        return any(self[FIELDS_OF_VERSION_5:-1]) or any(is_new)


NO_SUPPLEMENT = Supplement()
FIELDS_OF_VERSION_5 = Supplement._fields.index("gained_g")


@dataclass(slots=True)
class Timeline:
    """The timeline of one movement. A statement changes a `copy`, and nothing changes after it is encoded."""

    phase: str
    milestone: str
    moved_ms: int  # when the milestone was reached
    flags: tuple[str, ...] = ()
    reason_code: str = ""  # of the last decision that gave a reason
    late_since_ms: int | None = None
    trailer: str = ""
    vehicle_left: int = 0  # 1 if the vehicle was seen leaving after the handover
    manifest: tuple[bytes, int, int] | None = None  # hash, lines, mass
    nominees: tuple[tuple[str, str], ...] = ()  # `carrier` or `receiver`, and the party whose consent is awaited
    assumed_tare_g: int | None = None  # subtracted from weighings while no tare is stated
    weighed_by: str = ""  # the authority of the last weighing without a finding
    count_is_final: int = 0  # 1 once the receiving side has weighed and accepted the goods
    finding_count: int = 0
    has_its_keys: int = 0  # 1 if the indexes name it for its vehicle and all its containers and seals
    undo: Undo | None = None
    custody: tuple[CustodyPeriod, ...] = ()
    lots: tuple[Lot, ...] = ()
    measures: tuple[Measure, ...] = ()
    steps: tuple[Step, ...] = ()
    readings: tuple[Reading, ...] = ()
    findings: tuple[Finding, ...] = ()
    amendments: tuple[Amendment, ...] = ()
    proposals: tuple[Proposal, ...] = ()
    rulings: tuple[Ruling, ...] = ()
    breaches: tuple[Breach, ...] = ()
    notes: tuple[Note, ...] = ()
    supplement: Supplement = field(default=NO_SUPPLEMENT, kw_only=True)
    # Caches, which are not stored.
    encoded: bytes = field(default=b"", compare=False, repr=False)
    encoded_lists: tuple[bytes, ...] = field(default=(), compare=False, repr=False)
    # The record's other fields, with its encoding before and after the part that a position report changes.
    frame: tuple[Any, bytes, bytes] | None = field(default=None, compare=False, repr=False)
    claims: list[str] | None = field(default=None, compare=False, repr=False)

    def __hash__(self) -> int:
        return hash(self.encoded)

    def copy(self) -> Timeline:
        return Timeline(*_values(self), supplement=self.supplement)

    def open_findings(self) -> tuple[Finding, ...]:
        return self.findings and tuple(each for each in self.findings if not each.verdict)

    def measure(self, unit: str) -> Measure | None:
        for each in self.measures:
            if each.unit == unit:
                return each
        return None

    def released_state(self) -> str:
        """Return the `state` of version 3 that describes this phase and these flags."""
        flags = self.flags
        if not flags or self.phase not in JOURNEY:
            return RECOVERY if RECOVERY in flags else self.milestone
        if HELD in flags or (FINDING in flags and DISPUTED not in flags):
            return HELD
        if DISPUTED in flags:
            return DISPUTED
        return "overdue" if LATE in flags else self.milestone


LIST_TYPES: dict[str, Any] = {
    "custody": CustodyPeriod,
    "lots": Lot,
    "measures": Measure,
    "steps": Step,
    "readings": Reading,
    "findings": Finding,
    "amendments": Amendment,
    "proposals": Proposal,
    "rulings": Ruling,
    "breaches": Breach,
    "notes": Note,
}
NAMES = tuple(each.name for each in fields(Timeline) if each.compare and each.name != "supplement")
_values = attrgetter(*NAMES)


def appended[Entry](entries: tuple[Entry, ...], entry: Entry, limit: int = MAX_STEPS_KEPT) -> tuple[Entry, ...]:
    """Append an entry. A full list drops one from the middle, so that it keeps how the movement began and ended."""
    if len(entries) < limit:
        return (*entries, entry)
    return (*entries[: limit // 2], *entries[limit // 2 + 1 :], entry)


def shortened(text: str) -> str:
    raw = text.encode()
    return text if len(raw) <= MAX_KEPT_TEXT_BYTES else raw[: MAX_KEPT_TEXT_BYTES - 3].decode(errors="ignore") + "…"
