"""The record of a tractor, trailer or container, `equipment/<plate or number>`. Each side has its own entry."""

import re
from dataclasses import dataclass
from typing import Any, NamedTuple

from comity._contracts.equipment.subjects import escape_plate, unescape_plate
from comity._contracts.kernel.identifiers import IdentifierError, parse_container
from comity._contracts.kernel.notes import notes_of, notes_view
from comity._contracts.kernel.plain_record import PlainRecord, load_plain
from comity._contracts.kernel.plates import parse_any_vehicle
from comity._contracts.kernel.working_set import WorkingSet

PROPOSED, ATTESTED, WITHDRAWN = "proposed", "attested", "withdrawn"
MAX_TAG_CHARS = 64
_is_tag = re.compile(f"[0-9A-Z]{{4,{MAX_TAG_CHARS}}}").fullmatch


def is_container(subject: str) -> bool:
    return "/" not in subject


def parse_equipment(text: str) -> object:
    """Parse a vehicle's id, or a container's number."""
    return parse_container(text) if is_container(text) and text[:4].isalpha() else parse_any_vehicle(text)


def parse_tag(text: str) -> str:
    if not _is_tag(text):
        raise IdentifierError("radio tag", 1, f"4 to {MAX_TAG_CHARS} digits and capital letters", repr(text[:20]))
    return text


class RegisterEntry(NamedTuple):
    """What one side holds about the equipment. It is a proposal until `attested_by` names the second officer."""

    authority: str
    tare_g: int
    tag: str
    type: str  # of a container
    proposed_by: str
    recorded_ms: int
    attested_by: str = ""
    adopted_by: str = ""  # the officer who has copied it from the other side
    carrier: str = ""  # the firm that operates it

    def stored(self) -> tuple[Any, ...]:
        """Without a carrier, an entry keeps the length that it had before version 4."""
        return self[:] if self.carrier else self[:-1]


@dataclass(frozen=True, kw_only=True)
class Equipment(PlainRecord):
    """A side has at most one attested entry, which stays in force while it has a proposal beside it."""

    TAG = "equipment.v1"
    CONTRACT = "equipment"

    entries: tuple[tuple[Any, ...], ...] = ()
    notes: tuple[tuple[Any, ...], ...] = ()

    @classmethod
    def key(cls, subject: str) -> str:
        """Movements ask by the plain plate."""
        return super().key(escape_plate(subject))

    def all_entries(self) -> list[RegisterEntry]:
        return [RegisterEntry(*each) for each in self.entries]

    def entry(self, authority: str, *, attested: bool) -> RegisterEntry | None:
        own = (each for each in self.all_entries() if each.authority == authority)
        return next((each for each in own if bool(each.attested_by) == attested), None)

    def view(self) -> dict[str, Any]:
        return {
            **super().view(),
            "subject": unescape_plate(self.subject),
            "notes": notes_view(notes_of(self.notes)),
            "entries": [each._asdict() for each in self.all_entries()],
        }


def attested_entry(working: WorkingSet, authority: str, subject: str) -> RegisterEntry | None:
    """Return the entry on which an authority relies, if it has one."""
    record = load_plain(Equipment, working, subject)
    return None if record is None else record.entry(authority, attested=True)
