"""Decides which standing and display rows a trip's certificate has. docs/explanations/privacy.md says what they show.

Whoever may see a trip gets its standing rows, once it is loaded. A display row goes to those who may read its record,
and some go to the trip's carriers.
"""

from collections.abc import Callable, Iterator

from comity._contracts.declaration.objections import freeing_key
from comity._contracts.declaration.record import declaration_key
from comity._contracts.escort.account import account_of
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.record import Movement
from comity._contracts.kernel.working_set import StateView, WorkingSet
from comity._contracts.official_documents import kinds
from comity._contracts.official_documents.record import OfficialDocument, with_replacements
from comity._contracts.standing import rows
from comity._contracts.standing.documents import trip_documents
from comity._contracts.verdict.crossing import crossing_time_ms
from comity._contracts.verdict.later_events import deciding_keys
from comity._contracts.verdict.standings import whole_state

# On paper, these travel with the goods, so the driver reads them anyway. Any other could reveal the sealed buyer.
_ACCOMPANYING_KINDS = ("phytosanitary", "veterinary", "origin")

# Whether the reader may read the record with this key.
type MayRead = Callable[[str], bool]


def standing_keys(movement: Movement, state: StateView, may_read: MayRead) -> list[str]:
    """Return the keys of the rows that decide the verdict. A mere plan must not reveal another firm's export."""
    mrn, keys = movement.plan.mrn, deciding_keys(movement, whole_state(state))
    steps = timeline_of(movement).steps
    if crossing_time_ms(movement) is not None or any(step.what in ("loaded", "started") for step in steps):
        return keys
    others = (ucr for ucr in movement.came_with() if not may_read(declaration_key(ucr)))
    hidden = {key for ucr in others for key in (rows.export_key(ucr), rows.truck_key(mrn, ucr), freeing_key(ucr))}
    return [key for key in keys if key not in hidden]


def display_keys(movement: Movement, state: StateView, reader: str, may_read: MayRead) -> Iterator[str]:
    """Yield the keys of the display rows that a reader gets."""
    plan = movement.plan
    is_carrier = reader in (plan.carrier, plan.receiver) and crossing_time_ms(movement) is not None
    handed_over = {entry.ucr for entry in account_of(movement) if entry.crossed and not entry.breach}
    # The empty UCR stands for the documents of the whole trip, such as its road permit.
    shown = {""} if is_carrier else set()
    for ucr in dict.fromkeys(movement.came_with()):
        is_readable = may_read(declaration_key(ucr))
        if is_readable or (is_carrier and ucr in handed_over):
            shown.add(ucr)
            yield from (rows.export_key(ucr, rows.DISPLAY), rows.truck_key(plan.mrn, ucr, rows.DISPLAY))
        if is_readable:
            yield rows.excerpt_key(ucr)
    for ucr, listed, document in judged_documents(movement, state):
        is_permit = document.applies_to == kinds.GOODS and document.kind not in _ACCOMPANYING_KINDS
        is_shown = ucr in shown and not is_permit and _is_for_same_use(document, listed, ucr, plan.mrn)
        if is_shown or may_read(document.key(document.subject)):
            yield rows.document_key(rows.handle_of(document), rows.DISPLAY)


def judged_documents(movement: Movement, state: StateView) -> Iterator[tuple[str, OfficialDocument, OfficialDocument]]:
    """Yield each document that judges a trip, after its UCR and the document of its chain that the trip lists."""
    working = WorkingSet(state)
    used, inspections = trip_documents(working, movement.plan.mrn)
    for name, ucr in (*used, *((each, "") for each in inspections)):
        chain = with_replacements(working, name, crossing_time_ms(movement))
        if (listed := chain[name]) is not None:
            yield from ((ucr, listed, each) for each in chain.values() if each)


def _is_for_same_use(document: OfficialDocument, listed: OfficialDocument, ucr: str, mrn: str) -> bool:
    """An agency can replace a truck's document by one for other goods, or for another firm."""
    has_same_firm = document.holders == listed.holders or not set(document.holders).isdisjoint(listed.holders)
    return has_same_firm and document.ucr in ("", ucr) and document.mrn in ("", mrn)
