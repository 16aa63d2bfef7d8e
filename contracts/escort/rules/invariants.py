"""The rules on which two states must agree. One function checks them for every transition.

A decision that breaks one is rejected. A reading that meets a broken one becomes a finding. A joint ruling records it
as a breach. The remaining rule needs no check: the record has exactly one list of custody periods.

## The rules

Six rules apply to every trip, even if it is stopped, ends early or is sent home:

1. **One authority has custody**, and one party is liable, at every instant. A truck, trailer, container or customs seal
   is on one movement at a time.
2. **Goods cross only if** they are released, recognised, within their declaration, and [covered by their
   documents](docs/reference/documents.md#official-documents). `GET /v1/movements/{mrn}/obstacles` lists what stands in
   the way.
3. **Mass is conserved.** What was loaded and gained equals what is on board, crossed, returned, destroyed, seized or
   lost. The record's `balance` shows this equation.
4. **The recorded mass stands until a difference is confirmed.** A reading within the tolerance is only evidence.
5. **Confirming a finding changes the record.** If a confirmation cannot make that change, the ledger rejects it, and
   names the statement to use instead.
6. **Only a joint ruling lowers what has crossed**, or shifts it between declarations or their goods.
"""

from collections.abc import Iterator

from comity._contracts.declaration import consignment
from comity._contracts.declaration.record import CLEARED, RELEASED, Declaration
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.record import Movement, load_movement
from comity._contracts.escort.rules.bookings import available_g
from comity._contracts.escort.rules.claims import other_holder, unsecured_claims
from comity._contracts.escort.rules.draft import MovementDraft, Violation
from comity._contracts.escort.rules.items import exceeded_item
from comity._contracts.escort.rules.superseded_precedence import yielded_g
from comity._contracts.escort.timeline import DEPARTING, FREE, GRAMS, JOURNEY, OFFERED, PLANNED, Lot
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.registry.record import REVOKED, load_participant
from comity._contracts.registry.struck_bases import is_struck

_BEFORE_CROSSING = (PLANNED, DEPARTING, OFFERED)
_IN_USE = {"container": Outcome.CONTAINER_IN_OTHER_MOVEMENT, "seal": Outcome.SEAL_ALREADY_USED}
OUTCOMES = (
    Outcome.DECLARATION_NOT_RELEASED,
    Outcome.DECLARATION_NOT_RECOGNISED,
    Outcome.MOVEMENT_LIMIT_REACHED,
    Outcome.DECLARED_MASS_EXCEEDED,
    *_IN_USE.values(),
    Outcome.VEHICLE_IN_OTHER_MOVEMENT,
    Outcome.LIABLE_PARTY_REVOKED,
)


def violations(draft: MovementDraft, crossed_ms: int | None = None) -> Iterator[Violation]:
    """Yield every rule that the draft breaks. With `crossed_ms`, recognition is judged at that earlier time."""
    timeline = draft.timeline
    if crossed_ms is not None or (timeline.phase in _BEFORE_CROSSING and draft.event != "seal"):
        for lot in draft.carried():
            yield from declaration_violations(draft, lot, crossed_ms)
        for party in (draft.plan.carrier, draft.plan.receiver):
            participant = load_participant(draft.working, party)
            if participant is not None and {key.state for key in participant.keys} == {REVOKED}:
                yield Violation(FindingKind.LIABLE, party, Outcome.LIABLE_PARTY_REVOKED)
    if timeline.phase in JOURNEY or draft.has_crossed:
        yield from excesses(draft, draft.carried())
    for key in unsecured_claims(draft):
        if (holder := other_holder(draft, key)) is not None:
            outcome = _IN_USE.get(key.partition("/")[0], Outcome.VEHICLE_IN_OTHER_MOVEMENT)
            yield Violation(FindingKind.IN_USE, key, outcome, f"on movement {holder}")


def declaration_violations(draft: MovementDraft, lot: Lot, crossed_ms: int | None) -> Iterator[Violation]:
    declaration = draft.declaration(lot.ucr)
    if declaration.status != RELEASED and (declaration.status != CLEARED or crossed_ms is None):
        yield Violation(FindingKind.NOT_RELEASED, lot.ucr, Outcome.DECLARATION_NOT_RELEASED)
    if not _is_recognised(draft, declaration, crossed_ms):
        yield Violation(FindingKind.UNRECOGNISED, lot.ucr, Outcome.DECLARATION_NOT_RECOGNISED)
    if lot.booked == FREE and crossed_ms is None and not consignment.has_room(declaration, draft.plan.mrn):
        yield Violation(FindingKind.IN_USE, lot.ucr, Outcome.MOVEMENT_LIMIT_REACHED)


def _is_recognised(draft: MovementDraft, declaration: Declaration, crossed_ms: int | None) -> bool:
    if crossed_ms is not None:
        return declaration.was_recognised_at(crossed_ms)
    if (
        draft.happened_ms < draft.time_ms
        and draft.event == "accept"
        and not declaration.was_recognised_at(draft.happened_ms)
    ):
        return False  # it was signed offline, and the truck may have crossed then
    # Goods that are already planned may travel on the recognition from before a correction.
    planned = draft.event != "plan" and declaration.ucr in draft.record.came_with()
    if draft.before.phase == PLANNED or not planned:
        basis = (declaration.recognition_before or declaration.recognition).legal_basis
        if is_struck(draft.working, *basis[:2]):
            return False
    return declaration.recognised_under_way() if planned else declaration.recognised()


def excesses(draft: MovementDraft, lots: list[Lot], *, are_abroad: bool = False) -> Iterator[Violation]:
    """Yield the lots that exceed what is left of their declarations, or the goods on a vehicle without any."""
    parameters, measure = draft.parameters, draft.timeline.measure(GRAMS)
    if not draft.plan.declarations and measure is not None and measure.latest > parameters.empty_tolerance_g:
        yield Violation(
            FindingKind.EXCESS, "", Outcome.DECLARED_MASS_EXCEEDED, "goods on a vehicle without declarations"
        )
    for lot in lots:
        left_g = available_g(draft, lot)
        if left_g is None:
            continue
        detail = None if 0 < lot.mass_g <= left_g else _excess(draft, lot, lots, left_g, are_abroad=are_abroad)
        if detail is None and draft.rules.shares_name_items:
            comes_first = draft.rules.crossed_items_come_first and (are_abroad or draft.has_crossed)
            yielding = _still_at_home(draft, draft.declaration(lot.ucr)) if comes_first else ()
            detail = exceeded_item(draft, lot, left_g, yielding)
        if detail is not None:
            yield Violation(FindingKind.EXCESS, lot.ucr, Outcome.DECLARED_MASS_EXCEEDED, detail)


def _excess(draft: MovementDraft, lot: Lot, lots: list[Lot], left_g: int, *, are_abroad: bool) -> str | None:
    parameters, declaration = draft.parameters, draft.declaration(lot.ucr)
    if are_abroad or draft.has_crossed:
        left_g += sum(mass_g for _, mass_g in _still_at_home(draft, declaration))
        left_g += yielded_g(draft, declaration) if draft.has_precedence else 0
    allowed_g = consignment.goods_tolerance_g(declaration, declaration.may_carry_g(), parameters)
    if not draft.rules.one_tolerance:
        # The scale errs by a share of the whole vehicle, and each lot bears its part of that.
        total_g = sum(each.mass_g for each in lots)
        gross_g = total_g + (draft.extension.tare_g or draft.timeline.assumed_tare_g or 0)
        allowed_g = max(allowed_g, consignment.tolerance_g(gross_g, parameters) * lot.mass_g // max(1, total_g))
    if lot.mass_g > left_g + allowed_g or (draft.timeline.measure(GRAMS) is None and left_g <= 0):
        return f"expected at most {max(0, left_g)} g, got {lot.mass_g} g"
    return None


def _still_at_home(draft: MovementDraft, declaration: Declaration) -> Iterator[tuple[Movement, int]]:
    """Yield the other trucks with what they have loaded and not taken across. Goods that have crossed come first."""
    count = declaration.consignment
    loads = [each for each in (count.under_way if count else ()) if each[0] != draft.plan.mrn]
    others = [(load_movement(draft.working, mrn), mass_g) for mrn, mass_g in loads]
    for other, mass_g in others:
        if other and other.custody.authority == other.plan.departure:
            yield other, mass_g
