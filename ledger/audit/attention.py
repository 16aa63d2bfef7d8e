"""What needs an auditor's attention in a valid log: events that are no fault of the log, but exceptional.

The contracts say what such an event is. This module only keeps them, by category, so that memory does not grow with the
log and routine events never push out rare ones.

## What needs attention

The report of a valid archive opens with its exceptional events. They do not change the exit status.

| key in `attention` (JSON) | lists |
| --- | --- |
| `breaches` | goods that crossed against the rules; one that a later ruling lifted says so |
| `rulings` | joint rulings, with their result, mass and signers |
| `corrections` | bad news about the goods that one officer dismissed or corrected, and each second answer |
| `withdrawals` | withdrawn recognitions, documents and tares, retracted notes, lifted refusals, and struck-out bases |
| `recalls` | recalls and their crossings, each still open or with the entry that settled it, and who gave each result |
| `yards` | notes, settlements, controls and incidents that a yard signed before `escort` 11, for officers to review |
| `authority_keys` | a registrar's key, log key or CA, at the block in which its replacement took effect |
| `participant_keys` | participants' keys that a registrar replaced or revoked |
| `weather` | trucks on which a difference in mass was put down to declared snow or slush |
| `unwitnessed` | discharged trucks that customs did not weigh, or whose attested equipment customs did not read |
| `manual_masses` | [masses that an officer typed, omitted or dismissed](#masses-that-no-scale-signed) |
| `appointments` | new officers, customs systems and terminals that may act as customs lanes, and their further keys |
| `attestations` | tares that a side attested or adopted |

The report counts all events of each kind. Its text lists the newest 10, the HTML page 100 and JSON 1,000. The audit of
a period lists only its own events, and every other audit lists those of the whole log.
"""

from collections import deque
from collections.abc import Iterator
from dataclasses import dataclass, field
from enum import StrEnum
from typing import Any, NamedTuple

from comity._ledger import cbor
from comity._ledger.errors import Malformed

MAX_NOTICES_PER_CATEGORY = 1000


class Category(StrEnum):
    """In the order of a report: the gravest first."""

    BREACHES = "breaches"
    RULINGS = "rulings"
    CORRECTIONS = "corrections"
    WITHDRAWALS = "withdrawals"
    RECALLS = "recalls"
    YARDS = "yards"
    AUTHORITY_KEYS = "authority_keys"
    PARTICIPANT_KEYS = "participant_keys"
    WEATHER = "weather"
    UNWITNESSED = "unwitnessed"
    MANUAL_MASSES = "manual_masses"
    APPOINTMENTS = "appointments"
    ATTESTATIONS = "attestations"


ROUTINE = (Category.MANUAL_MASSES, Category.APPOINTMENTS, Category.ATTESTATIONS)
_LATEST = (Category.RECALLS, Category.YARDS, Category.MANUAL_MASSES)
# Release 0.5.0 saved none of these, 0.6.0 one and 0.7.0 two. The corrections of 0.6.0 lack the dismissed findings.
_ADDED = (Category.CORRECTIONS, Category.WEATHER, Category.UNWITNESSED, *ROUTINE, *_LATEST)
_STORED = sorted(Category, key=lambda category: (category in _ADDED, category in _LATEST))
# The notices of a recall that a later one settles.
AWAITING_RESULT = ("recall_opened", "crossing_recalled")


class Notice(NamedTuple):
    """One event. `entry` is its statement, or the block record if it happened at the start of a block.

    `what` is the kind of a breach, the result of a ruling, the kind of a statement, or the kind of an authority's key.
    `about` is the declaration, document or other thing that a breach concerns, a legal basis, or a proposal. For a
    correction, `goods_g` is the mass that was found less that on record. For a manual mass, it is that mass.
    """

    category: Category
    what: str
    subject: str
    about: str = ""
    signers: tuple[str, ...] = ()
    reason: str = ""
    goods_g: int | None = None
    lifts_breaches: bool = False
    entry: int = 0
    time_ms: int = 0


# The types of a notice's fields after `category`, as CBOR decodes them.
_FIELD_TYPES = (str, str, str, list, str, int | None, bool, int, int)


def _decoded_notice(category: Category, fields: Any) -> Notice:
    if not all(isinstance(value, kind) for value, kind in zip(fields, _FIELD_TYPES, strict=True)):
        raise TypeError("a field of a notice has the wrong type")
    notice = Notice(category, *fields)
    return notice._replace(signers=tuple(map(str, notice.signers)))


def _empty_lists() -> dict[Category, deque[Notice]]:
    return {category: deque(maxlen=MAX_NOTICES_PER_CATEGORY) for category in Category}


@dataclass(slots=True)
class Attention:
    """The notices of consecutive entries, in the order of the log."""

    counts: dict[Category, int] = field(default_factory=lambda: dict.fromkeys(Category, 0))
    newest: dict[Category, deque[Notice]] = field(default_factory=_empty_lists)
    lacks_corrections: bool = False
    lacks_appointments: bool = False  # and the two categories that came with them
    lacks_yards: bool = False
    lacks_manual_masses: bool = False

    @property
    def has_trouble(self) -> bool:
        """False if there is nothing but manual masses, appointments and attestations, which every ledger has."""
        return any(count for category, count in self.counts.items() if category not in ROUTINE)

    def add(self, notice: Notice) -> None:
        self.counts[notice.category] += 1
        self.newest[notice.category].append(notice)

    def extend(self, later: Attention) -> None:
        """Add the notices of the entries that follow."""
        self.lacks_corrections |= later.lacks_corrections
        self.lacks_appointments |= later.lacks_appointments
        self.lacks_yards |= later.lacks_yards
        self.lacks_manual_masses |= later.lacks_manual_masses
        for category in Category:
            self.counts[category] += later.counts[category]
            self.newest[category] += later.newest[category]

    def encode(self) -> bytes:
        return cbor.encode([(self.counts[each], [notice[1:] for notice in self.newest[each]]) for each in _STORED])

    @classmethod
    def decode(cls, data: bytes) -> Attention:
        """Read what `encode` wrote. Raises Malformed."""
        attention = cls()
        rows: Any = cbor.decode(data, max_bytes=len(data), max_items=len(data))
        try:
            attention.lacks_corrections = len(rows) <= _STORED.index(Category.WEATHER)
            attention.lacks_appointments = len(rows) <= _STORED.index(Category.ATTESTATIONS)
            attention.lacks_yards = len(rows) <= _STORED.index(Category.YARDS)
            attention.lacks_manual_masses = len(rows) <= _STORED.index(Category.MANUAL_MASSES)
            stored = _STORED[: max(len(rows), len(_STORED) - len(_ADDED))]
            for category, (count, notices) in zip(stored, rows, strict=True):
                attention.counts[category] += count
                attention.newest[category].extend(_decoded_notice(category, each) for each in notices)
        except (TypeError, ValueError) as error:
            raise Malformed("bad_audit_state", "the notices of the saved audit cannot be read") from error
        return attention

    def listed(self, category: Category) -> Iterator[tuple[Notice, int | None]]:
        """Yield the notices, newest first. A breach comes with the entry of the listed ruling that lifted it."""
        if category is Category.RECALLS:
            yield from self._listed_recalls()
            return
        lifting = [each for each in self.newest[Category.RULINGS] if each.lifts_breaches]
        for notice in reversed(self.newest[category]):
            later = (each.entry for each in lifting if each.subject == notice.subject and each.entry > notice.entry)
            yield notice, next(later, None) if category is Category.BREACHES else None

    def _listed_recalls(self) -> Iterator[tuple[Notice, int | None]]:
        """A recall, or a recalled crossing, comes with the entry that settled it."""
        settled: dict[tuple[str, str], int] = {}
        for notice in reversed(self.newest[Category.RECALLS]):
            if notice.what in AWAITING_RESULT:
                yield notice, settled.get((notice.subject, notice.about))
            else:
                settled[notice.subject, notice.about] = notice.entry
                yield notice, None

    def as_dict(self) -> dict[str, object]:
        return {
            category.value: {
                "count": self.counts[category],
                "newest": [_as_dict(*each) for each in self.listed(category)],
            }
            for category in Category
        }


def _as_dict(notice: Notice, lifted_by_entry: int | None) -> dict[str, object]:
    shown: dict[str, object] = {
        "entry": notice.entry,
        "time_ms": notice.time_ms,
        "what": notice.what,
        "subject": notice.subject,
        "about": notice.about or None,
        "signers": list(notice.signers),
        "reason": notice.reason or None,
    }
    if notice.category is Category.RULINGS:
        shown |= {"goods_g": notice.goods_g, "lifts_breaches": notice.lifts_breaches}
    if notice.category in (Category.CORRECTIONS, Category.WEATHER):
        shown["difference_g"] = notice.goods_g
    if notice.category is Category.MANUAL_MASSES:
        shown["mass_g"] = notice.goods_g
    if notice.category is Category.BREACHES:
        shown["lifted_by_entry"] = lifted_by_entry
    if notice.what in AWAITING_RESULT:
        shown["settled_by_entry"] = lifted_by_entry
    return shown
