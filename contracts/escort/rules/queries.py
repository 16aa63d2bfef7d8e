"""What `declaration` 4, the crossing pass and the gateway ask about movements, under `Rules.one_crossing_rule`."""

from collections.abc import Iterator, Mapping
from itertools import accumulate

from comity._contracts.declaration.given_up_trips import given_up_trips
from comity._contracts.declaration.recognised_content import recognised_content
from comity._contracts.declaration.record import Content, Declaration
from comity._contracts.declaration.required_documents import declared_goods
from comity._contracts.escort.account import account, crossed_at_ms, last_handover
from comity._contracts.escort.changeover import timeline_of
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.record import REFUSED, Movement, load_movement
from comity._contracts.escort.required_documents import REFUSALS, movement_coverage
from comity._contracts.escort.rules.crossing import UNWEIGHED_LOAD, as_findings, missing_documents, obstacles
from comity._contracts.escort.rules.documents import carried_g, matches
from comity._contracts.escort.rules.draft import MovementDraft, RecordContext, Violation
from comity._contracts.escort.rules.goods_lines import has_room_for
from comity._contracts.escort.rules.order import movements_of
from comity._contracts.escort.rules.quantities import tare_of
from comity._contracts.escort.rules.settlement import used_g, write_off
from comity._contracts.escort.timeline import DEPARTING, GRAMS, OFFERED, PLANNED
from comity._contracts.escort.versions import Rules, rules_in_force
from comity._contracts.kernel.machine import Context
from comity._contracts.kernel.parameters import Parameters
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.coverage import Coverage, DeclaredGoods, documents_matter

# The goods lines that one statement about a declaration matches with documents again, summed over its movements.
MAX_LINES_MATCHED = 10_000
_LINES_PER_LOT = 6  # loading and storing a movement takes about as long as this many lines


def _crossing_rules(working: WorkingSet) -> Rules | None:
    rules = rules_in_force(working)
    return rules if rules is not None and rules.one_crossing_rule else None


def is_in_force(working: WorkingSet) -> bool:
    """Return whether the version in force has the one rule for crossing."""
    return _crossing_rules(working) is not None


def awaits_crossing(working: WorkingSet, record: Movement) -> bool:
    """Return whether the movement is on its way to the handover, under a version that has the rule for crossing."""
    return is_in_force(working) and timeline_of(record).phase in (DEPARTING, OFFERED)


def crossing_obstacles(working: WorkingSet, parameters: Parameters, time_ms: int, record: Movement) -> list[Violation]:
    """Return why a movement on its way to the handover may not cross at this time. It only reads the state."""
    rules = _crossing_rules(working)
    if rules is None or not awaits_crossing(working, record):
        return []
    found = obstacles(MovementDraft(rules, RecordContext(working, parameters, time_ms, record)))
    return [each._replace(kind=str(each.kind)) for each in found]  # callers encode it, which takes plain text


def step_obstacles(
    working: WorkingSet, parameters: Parameters, time_ms: int, record: Movement
) -> list[tuple[Violation, Declaration | None]]:
    """Return why a truck should not go on towards the crossing, each with the declaration that awaits recognition.

    It leaves out open findings, which the record shows itself, and a missing weighing, which the next step supplies.
    """
    rules, phase = _crossing_rules(working), timeline_of(record).phase
    if rules is None or phase not in (PLANNED, DEPARTING, OFFERED):
        return []
    draft = MovementDraft(rules, RecordContext(working, parameters, time_ms, record))
    if phase == PLANNED:
        draft.timeline.phase = DEPARTING  # as the start would leave it; this draft is never committed

    def undecided(obstacle: Violation) -> Declaration | None:
        if obstacle.kind not in (FindingKind.EXCESS, FindingKind.UNRECOGNISED) or not obstacle.subject:
            return None
        declaration = draft.declaration(obstacle.subject)
        return declaration if declaration.recognition.state == "none" else None

    found = as_findings(obstacles(draft, starting=phase == PLANNED))
    return [(each, undecided(each)) for each in found if each != UNWEIGHED_LOAD]


def expected_gross_g(working: WorkingSet, parameters: Parameters, time_ms: int, record: Movement) -> int | None:
    """Return what the truck should weigh with its load, or None until the record has a tare."""
    rules = rules_in_force(working)
    timeline = timeline_of(record)
    if rules is None or (record.extension.tare_g is None and timeline.assumed_tare_g is None):
        return None
    draft = MovementDraft(rules, RecordContext(working, parameters, time_ms, record))
    goods_g = 0 if timeline.measure(GRAMS) is None else draft.on_vehicle_g()
    return tare_of(draft, 0) + goods_g


def required_documents(working: WorkingSet, parameters: Parameters, time_ms: int, record: Movement) -> list[Coverage]:
    """Return the coverage on which the version in force decides. Of two contents, it is the one that falls short."""
    rules = _crossing_rules(working)
    if rules is None:
        return movement_coverage(working, parameters, time_ms, record)
    draft = MovementDraft(rules, RecordContext(working, parameters, time_ms, record))
    judged_ms = time_ms if awaits_crossing(working, record) else crossed_at_ms(draft.plan, draft.timeline) or time_ms
    found = [match.coverage for match in matches(draft, carried_g(draft), judged_ms)]
    return next((coverage for coverage in found if any(each.shortfalls for each in coverage)), found[0])


def _all_movements(ctx: Context, declaration: Declaration) -> Iterator[MovementDraft]:
    working, rules = ctx.working, _crossing_rules(ctx.working)
    if rules is None or not documents_matter(working, declaration.home, declaration.partner):
        return
    for record in movements_of(working, declaration):
        yield MovementDraft(rules, RecordContext(working, ctx.parameters, ctx.time_ms, record))


def _goods(declaration: Declaration, content: Content) -> DeclaredGoods:
    return declared_goods(declaration.ucr, declaration.declarant, content)


def _work(draft: MovementDraft, longer: Mapping[str, int]) -> int:
    """Return the lines that matching a movement takes, if the declarations in `longer` have at least that many."""
    total = 0
    for lot in draft.timeline.lots:
        declaration = draft.declaration(lot.ucr)
        contents = (declaration.content, recognised_content(draft.working, declaration) or declaration.content)
        lines = (len(_goods(declaration, each).lines) for each in contents)
        total += _LINES_PER_LOT + max(longer.get(lot.ucr, 0), *lines)
    return total


def _movements(ctx: Context, declaration: Declaration) -> Iterator[MovementDraft]:
    """Yield the earliest movements, up to the limit. The others began after the goods were last changed."""
    left = MAX_LINES_MATCHED
    for draft in _all_movements(ctx, declaration):
        if (left := left - _work(draft, {})) < 0:
            return
        yield draft


def carries_declaration(ctx: Context, mrn: str) -> bool:
    """Return whether a movement has or had the statement's declaration, and is not a cancelled plan.

    Version 11 leaves a trip that is given up on a refusal's list, so the list can be signed again with it.
    """
    record = load_movement(ctx.working, mrn)
    is_carrier = record is not None and record.state != REFUSED and ctx.record.ucr in record.came_with()
    return is_carrier or mrn in given_up_trips(ctx.working, ctx.record.ucr)


def is_with_destination(ctx: Context, mrn: str) -> bool:
    """Return whether the destination side has custody of a movement."""
    record = load_movement(ctx.working, mrn)
    return record is not None and record.custody.authority == record.plan.destination


def handover_time_ms(ctx: Context, mrn: str) -> int | None:
    """Return when the handover of a movement with the statement's declaration was recorded, if it has one."""
    record = load_movement(ctx.working, mrn)
    if record is None or ctx.record.ucr not in record.came_with():
        return None
    handover = last_handover(record.plan, timeline_of(record))
    return None if handover is None else handover.recorded_ms


def can_follow(ctx: Context, declaration: Declaration, content: Content) -> bool:
    """Return whether a new content needs the same documents, or all movements can be matched with it."""
    old, goods = declaration.content, _goods(declaration, content)
    if (goods, content.gross_mass_g) == (_goods(declaration, old), old.gross_mass_g):
        return True
    work = (_work(draft, {declaration.ucr: len(goods.lines)}) for draft in _all_movements(ctx, declaration))
    return all(total <= MAX_LINES_MATCHED for total in accumulate(work))


def can_follow_and_carry(ctx: Context, declaration: Declaration, content: Content) -> bool:
    """Return whether `can_follow` holds, and no truck that has yet to cross would get too many goods lines."""
    if not can_follow(ctx, declaration, content):
        return False
    added = len(_goods(declaration, content).lines) - len(_goods(declaration, declaration.content).lines)
    for draft in _all_movements(ctx, declaration) if added > 0 else ():
        aboard = [lot.ucr for lot in draft.aboard()]
        is_limited = draft.rules.limits_goods_lines and draft.timeline.phase in (PLANNED, DEPARTING, OFFERED)
        if is_limited and declaration.ucr in aboard and not has_room_for(ctx.working, aboard, added):
            ctx.detail = f"movement {draft.plan.mrn} would have more goods lines than a truck may carry"
            return False
    return True


def write_off_again(ctx: Context, declaration: Declaration) -> None:
    """Make the write-offs of a declaration's movements follow its contents."""
    for draft in _movements(ctx, declaration):
        write_off(draft)


def uncovered_crossing(ctx: Context, declaration: Declaration) -> tuple[int, str] | None:
    """Return the first shortfall of goods that crossed lawfully as an earlier version, as `first_shortfall` does."""
    ucr = declaration.ucr
    for draft in _movements(ctx, declaration) if declaration.version > 1 else ():
        planned = dict((*draft.plan.declarations, *((each.ucr, each.version) for each in draft.extension.parted)))
        entries = [each for each in account(draft.plan, draft.timeline) if each.ucr == ucr]
        if planned.get(ucr) == declaration.version or not any(each.crossed and not each.breach for each in entries):
            continue
        for each in missing_documents(draft, crossed_at_ms(draft.plan, draft.timeline), masses_g=used_g(draft)):
            if (each.kind, each.subject) == (FindingKind.DOCUMENT, ucr):
                return REFUSALS.index(each.outcome), f"movement {draft.plan.mrn}: {each.detail}"
    return None


def write_off_movement(ctx: Context, record: Movement) -> None:
    """Make a movement's write-offs follow a certificate that has just named it."""
    rules = rules_in_force(ctx.working)
    if rules is not None and rules.certificate_names_truck:
        write_off(MovementDraft(rules, RecordContext(ctx.working, ctx.parameters, ctx.time_ms, record)))
