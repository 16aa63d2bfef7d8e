"""Compares a movement's tare with the register, under `Rules.checks_tare_against_register`.

### The register of vehicles

Goods that are hidden in a truck when it is weighed empty would pass for part of its tare. So two officers
[attest](docs/guides/cheating.md#attest-a-vehicles-tare) the empty mass of each tractor and trailer in a register, and
may add its radio tag and [its carrier](docs/reference/routine-steps.md#whose-truck-it-is). Each side has its own
register, and may adopt the other's entries.

If the departure side's register has the tractor and the planned trailer, the weighed tare must be within 500 kg
(`empty_tolerance_g`) of their attested masses. So a tractor of 8 t with a trailer of 7 t may weigh from 14.5 t to 15.5
t. [Containers](#containers) are added to that, and one of unknown tare may weigh from 1.8 t to 4.2 t
(`container_tare_g`). A weighing never changes the register.

A tare outside that range opens a finding, which closes if the vehicle is weighed in again within that range.
Otherwise an officer answers it. After `misread`, the trip uses the attested masses as its tare. Any other answer keeps
the weighed tare, and needs [a second source](#a-second-source).

A truck can cross even if the register lacks its vehicle, or a container of [unusual tare](#containers). Its certificate
then says that the tare is not attested.
"""

from operator import attrgetter

from comity._contracts.equipment.record import RegisterEntry, attested_entry
from comity._contracts.escort import record as states
from comity._contracts.escort.additions import ATTESTED, UNATTESTED
from comity._contracts.escort.dismissals import ATTESTED_TARE
from comity._contracts.escort.finding_kinds import FindingKind
from comity._contracts.escort.rules.answers import close_findings
from comity._contracts.escort.rules.containers import (
    containers_range_g,
    is_unusual,
    look_up_container_tares,
    settled_containers_g,
)
from comity._contracts.escort.rules.draft import MovementDraft
from comity._contracts.escort.rules.findings import STATED_TARE, open_finding
from comity._contracts.escort.rules.terminals import may_overrule
from comity._contracts.escort.timeline import CONFIRMED, GRAMS, MISREAD, PLANNED, Finding
from comity._contracts.kernel.machine import OFFICER


def _entries(draft: MovementDraft, authority: str) -> list[RegisterEntry | None]:
    return [attested_entry(draft.working, authority, each) for each in (draft.vehicle, draft.timeline.trailer) if each]


def attested_sum_g(draft: MovementDraft) -> int | None:
    """Return the attested mass of tractor and trailer, or None unless the side of departure has entries for both."""
    entries = _entries(draft, draft.plan.departure)
    return sum(each.tare_g for each in entries if each) if all(entries) else None


def containers_in_tare_g(draft: MovementDraft) -> tuple[int, int]:
    """Return the least and the most of the tare on record that is not the vehicle's own."""
    is_apart = draft.extension.empty and not draft.additions.tare_has_containers
    return (0, 0) if is_apart else containers_range_g(draft)


def _expected_tare_g(draft: MovementDraft) -> int | None:
    """Return the tare that the register allows and that is nearest to the one on record, if there are both."""
    vehicle_g, tare_g = attested_sum_g(draft), draft.extension.tare_g
    if vehicle_g is None or tare_g is None:
        return None
    least_g, most_g = containers_in_tare_g(draft)
    return min(max(tare_g, vehicle_g + least_g), vehicle_g + most_g)


def is_tare_attested(draft: MovementDraft) -> bool:
    expected_g, parameters = _expected_tare_g(draft), draft.parameters
    if expected_g is None or any(is_unusual(each, parameters) for each in draft.additions.container_tares):
        return False
    # An empty vehicle's containers count apart, and a loading may have given them any type.
    has_heavy_types = draft.extension.empty and draft.extension.containers_g > max(1, containers_range_g(draft)[1])
    return not has_heavy_types and abs((draft.extension.tare_g or 0) - expected_g) <= parameters.empty_tolerance_g


def judge_tare(draft: MovementDraft) -> None:
    """Look the equipment up and compare the tare, whichever statement has changed either."""
    timeline, record = draft.timeline, draft.record
    is_exchanged = (draft.vehicle, timeline.trailer, draft.plan.containers) != (
        record.vehicle,
        draft.before.trailer,
        record.plan.containers,
    )
    is_new = is_exchanged or draft.event == "plan" or draft.before.phase == PLANNED != timeline.phase
    if timeline.milestone == states.REFUSED:
        return
    if is_new:
        _look_up(draft)
    is_restated = draft.extension.tare_g != record.extension.tare_g
    for each in _findings(draft):
        if (each.verdict, each.answer_statement, each.seen) == (MISREAD, draft.statement, draft.extension.tare_g):
            draft.amend_extension(tare_g=each.expected)
    if not is_new and _counted(draft.extension) == _counted(record.extension) and "tare_g" not in draft.payload:
        return
    if draft.extension.empty and (containers_g := settled_containers_g(draft)):
        draft.amend_extension(containers_g=containers_g)
    if is_restated and not (is_exchanged and is_tare_attested(draft)):
        _record_amended_tare(draft)
    if (is_new or is_restated or timeline.phase == PLANNED) and not draft.is_ruling:
        _compare_with_register(draft)
    # A later change of the register is not about this trip.
    if timeline.phase != PLANNED and (is_new or _counted(draft.extension) != _counted(record.extension)):
        draft.amend_additions(tare_basis=ATTESTED if is_tare_attested(draft) else UNATTESTED)


_counted = attrgetter("tare_g", "containers_g", "empty")


def _look_up(draft: MovementDraft) -> None:
    look_up_container_tares(draft)
    tags = tuple(each.tag if each else "" for each in _entries(draft, draft.plan.departure))
    if (tags := tags if any(tags) else ()) != draft.additions.tags:
        draft.amend_additions(tags=tags)


def _findings(draft: MovementDraft) -> list[Finding]:
    return [each for each in draft.timeline.findings if each.subject == ATTESTED_TARE]


def _is_answered(draft: MovementDraft) -> bool:
    """Return whether an officer has accepted this tare already. A lane signs its weighing again after the answer."""
    tares = (each for each in draft.timeline.findings if each.kind == FindingKind.TARE and each.subject)
    accepted = (int(each.seen or 0) for each in tares if each.verdict not in ("", MISREAD))
    return any(abs(each - (draft.extension.tare_g or 0)) <= draft.parameters.mass_tolerance_g for each in accepted)


def _compare_with_register(draft: MovementDraft) -> None:
    expected_g, tare_g = _expected_tare_g(draft), draft.extension.tare_g or 0
    if expected_g is None:
        return
    if abs(tare_g - expected_g) <= draft.parameters.empty_tolerance_g:
        outdated = [each for each in _findings(draft) if not each.verdict and may_overrule(draft, draft.by, each.by)]
        # An officer who replaces a weighed tare with the attested one has the register as the second source.
        close_findings(draft, outdated, MISREAD, by_rule="equipment_fault", follows=False)
    elif not _is_answered(draft) and all(each.verdict or each.seen != tare_g for each in _findings(draft)):
        open_finding(draft, FindingKind.TARE, ATTESTED_TARE, expected=expected_g, seen=tare_g)


def _record_amended_tare(draft: MovementDraft) -> None:
    """Record a tare that an officer has changed as a confirmed finding, which then needs a second source."""
    known_g = draft.record.extension.tare_g
    is_first = known_g is None and draft.before.measure(GRAMS) is None
    is_weighing = draft.event in ("load", "read") and draft.timeline.phase == PLANNED
    is_officer = draft.issuer is not None and OFFICER in draft.issuer.roles
    if is_officer and not (is_first or is_weighing or draft.is_ruling or _is_answered(draft)):
        count = draft.timeline.finding_count
        open_finding(draft, FindingKind.TARE, STATED_TARE, expected=known_g, seen=draft.extension.tare_g)
        close_findings(
            draft, [each for each in draft.timeline.findings if each.number > count], CONFIRMED, follows=False
        )
