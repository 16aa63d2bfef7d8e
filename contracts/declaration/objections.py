"""The two rows beside an export that record the objections to its goods, and the importing side's answer.

`declaration` 7 and `escort` 12 decide by this, so it must never change. Objections are numbered for each export.
Certificates prove only the row of the freeing, which has a fixed size. `api/verify/objections.js` reads it too.
"""

from typing import Any, NamedTuple, cast

from comity._contracts.declaration.given_up_trips import given_up_trips
from comity._contracts.declaration.import_decisions import possibly_refuses
from comity._contracts.declaration.record import Declaration
from comity._contracts.governance.record import contract_version
from comity._contracts.kernel.working_set import WorkingSet

FREE_TRUCKS = "declaration.free_trucks"
FREEING_PREFIX = "freeing/"
OBJECTIONS_LISTED = 16  # the latest; the earlier ones still count
# The kinds of objection. The export's own record lists its refusals.
REFUSAL, TURNED_AWAY, SENT_HOME, DOCUMENT, EARLIER_RETURN = (
    "refusal",
    "turned_away",
    "sent_home",
    "document",
    "earlier_return",
)
_FIRST_VERSIONS = {"declaration": 7, "escort": 12}


class Objection(NamedTuple):
    number: int
    kind: str
    mrn: str = ""
    reason_code: str = ""


class Objections(NamedTuple):
    """How many objections an export has had, and the latest of those that are no refusals."""

    total: int = 0
    listed: tuple[Objection, ...] = ()


class Freeing(NamedTuple):
    """The last freeing, which covers the trucks of earlier ones too, and the last that closed the objections.

    Each has the number of objections that its signer saw. A signer is empty if there has been no such freeing.
    """

    freed_by: str = ""
    freed_objections: int = 0
    handover_ms: int = 0  # when the last handover that it covers was recorded
    closed_by: str = ""
    closed_objections: int = 0
    last_refusal: int = 0  # its number, if it is later than the first freeing

    def has_closed(self, number: int) -> bool:
        return bool(self.closed_by) and number <= self.closed_objections

    def signer_for(self, number: int, handover_ms: int) -> str:
        """Return who has freed a truck from the objections up to this number, or nobody."""
        if self.freed_by and number <= self.freed_objections and handover_ms <= self.handover_ms:
            return self.freed_by
        return self.closed_by if self.has_closed(number) else ""


def can_free_trucks(working: WorkingSet) -> bool:
    """Under an earlier `escort`, a freeing would also cover later returns, because those would have no number."""
    return all(contract_version(working, name) >= version for name, version in _FIRST_VERSIONS.items())


def objections_key(ucr: str) -> str:
    return f"objections/{ucr}"


def load_objections(working: WorkingSet, ucr: str) -> Objections:
    row: Any = working.row(objections_key(ucr))
    if row is None:
        # `escort` 12 writes the row before it lists a trip, so these are of version 11, which kept no reason.
        return Objections(1, (Objection(1, EARLIER_RETURN),)) if given_up_trips(working, ucr) else Objections()
    width = len(Objection._fields)
    return Objections(row[0], tuple(Objection(*row[at : at + width]) for at in range(1, len(row), width)))


def store_objections(working: WorkingSet, ucr: str, objections: Objections) -> None:
    working.put(objections_key(ucr), (objections.total, *(field for each in objections.listed for field in each)))


def take_over_objections(working: WorkingSet, ucr: str) -> None:
    """Write the row, so that it no longer follows from the trips that were given up."""
    store_objections(working, ucr, load_objections(working, ucr))


def record_objection(working: WorkingSet, ucr: str, kind: str, mrn: str = "", reason_code: str = "") -> None:
    total, listed = load_objections(working, ucr)
    number = total + 1
    if kind != REFUSAL:
        listed = (*listed, Objection(number, kind, mrn, reason_code))[-OBJECTIONS_LISTED:]
    elif working.has(freeing_key(ucr)):
        store_freeing(working, ucr, load_freeing(working, ucr)._replace(last_refusal=number))
    store_objections(working, ucr, Objections(number, listed))


def freeing_key(ucr: str) -> str:
    return FREEING_PREFIX + ucr


def load_freeing(working: WorkingSet, ucr: str) -> Freeing:
    return Freeing(*cast(Any, working.row(freeing_key(ucr)) or ()))


def store_freeing(working: WorkingSet, ucr: str, freeing: Freeing) -> None:
    working.put(freeing_key(ucr), tuple(freeing))


def refused_trucks(record: Declaration) -> set[str]:
    """Return the MRNs that the export's refusals name."""
    return {mrn for each in record.all_imports if each.movements and possibly_refuses(each) for mrn in each.movements}
