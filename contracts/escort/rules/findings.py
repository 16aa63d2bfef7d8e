"""Opens findings and records breaches. `answers` closes findings."""

from collections.abc import Iterable
from operator import attrgetter

from comity._contracts.escort.finding_kinds import FINDING_ROWS, FindingKind, Unit
from comity._contracts.escort.rules.draft import MovementDraft, Violation
from comity._contracts.escort.rules.kinds import StepKind
from comity._contracts.escort.timeline import BREACH, BY_RULE, CONFIRMED, FINDING, Breach, Finding, appended, shortened
from comity._contracts.registry.firms import is_firm

MAX_FINDINGS_KEPT = 200
STATED_TARE = "tare_g"  # the subject of a finding about the tare itself
# Two findings are about the same difference if they agree in these fields.
_difference = attrgetter("kind", "subject", "expected", "seen", "line", "authority")


def open_finding(
    draft: MovementDraft,
    kind: FindingKind,
    subject: str = "",
    *,
    expected: int | str | None = None,
    seen: int | str | None = None,
    line: int | None = None,
    authority: str = "",
) -> None:
    """Open a finding for `authority` to answer, by default the sender's, unless it has the same one open already.

    Unless signers share its room, a full list drops its oldest answered finding. If all are open, it drops the new one.
    """
    timeline = draft.timeline
    if FINDING_ROWS[kind].unit is not Unit.GRAMS:  # every reader of a record takes an integer for grams
        expected, seen = (None if each is None else str(each) for each in (expected, seen))
    new = Finding(
        number=timeline.finding_count + 1,
        kind=str(kind),
        subject=subject,
        expected=expected,
        seen=shortened(seen) if isinstance(seen, str) else seen,
        line=line,
        authority=authority or draft.authority,
        by=draft.by,
        statement=draft.statement or None,
        happened_ms=draft.happened_ms,
        recorded_ms=draft.time_ms,
    )
    if any(
        _difference(each) == _difference(new) and _speaks_for_sender(draft, each) for each in timeline.open_findings()
    ):
        return
    kept = list(timeline.findings)
    if len(kept) >= MAX_FINDINGS_KEPT and not draft.rules.signers_share_room:
        answered = [each for each in kept if each.verdict and each.number not in draft.additions.awaiting_second]
        if not answered:
            return
        kept.remove(answered[0])
    if timeline.finding_count == draft.before.finding_count:  # one step stands for all findings of a statement
        draft.step(StepKind.FOUND)
    timeline.finding_count, timeline.findings = new.number, (*kept, new)
    draft.set_flag(FINDING)


def _speaks_for_sender(draft: MovementDraft, finding: Finding) -> bool:
    """A yard can close its own finding, so that stands for nobody else's."""
    return finding.by == draft.by or not draft.rules.yards_are_not_customs or not is_firm(draft.working, finding.by)


def open_findings_for(draft: MovementDraft, violations: Iterable[Violation]) -> None:
    """Open a finding for each violation that has no open one, of either side."""
    for each in violations:
        if not any(is_same_matter(known, each) for known in draft.timeline.open_findings()):
            # Every party of the movement reads its findings.
            seen = each.summary if draft.rules.hides_other_parties else each.detail
            open_finding(draft, FindingKind(each.kind), each.subject, seen=seen or None)


def is_same_matter(one: Finding | Breach | Violation, other: Finding | Breach | Violation) -> bool:
    return one.kind == other.kind and one.subject == other.subject


def open_reported_findings(draft: MovementDraft) -> None:
    """Open a finding for each difference that the statement reports in words."""
    payload = draft.payload
    for text in (*payload.get("found", ()), *payload.get("findings", ())):
        open_finding(draft, FindingKind.REPORTED, seen=text)
    for each in payload.get("by_line", ()):
        open_finding(draft, FindingKind.REPORTED, seen=each["found"], line=each["line"])


def is_weighed(finding: Finding) -> bool:
    """Return whether a finding has the mass that a weighing showed."""
    return finding.kind in (FindingKind.MASS, FindingKind.EXCESS) and isinstance(finding.seen, int)


def is_unknown_tare(finding: Finding) -> bool:
    return finding.kind == FindingKind.TARE and finding.seen is None


def dismissed_at_this_lane(draft: MovementDraft) -> list[Finding]:
    """Return the sender's findings that an officer has answered, and not confirmed, since the truck last moved on."""
    timeline = draft.timeline
    # A truck is loaded and sealed in one place, and one may report its arrival while it waits at a barrier.
    moves = (StepKind.STARTED, StepKind.OFFERED, StepKind.HANDED_OVER, StepKind.SENT_BACK, StepKind.PARTLY_UNLOADED)
    since_ms = max((each.recorded_ms for each in timeline.steps if each.what in moves), default=0)
    own = (each for each in timeline.findings if each.by == draft.by and each.recorded_ms >= since_ms)
    return [each for each in own if each.verdict not in ("", CONFIRMED) and each.answered_by != BY_RULE]


def record_breaches(draft: MovementDraft, found: list[Violation]) -> None:
    """Record that goods crossed against the rules. A breach that names no declaration is of the whole load."""
    timeline, draft.breaches = draft.timeline, found
    for each in found:
        if not any(is_same_matter(known, each) for known in timeline.breaches):
            breach = Breach(
                kind=str(each.kind),
                subject=each.subject,
                statement=draft.statement or None,
                happened_ms=draft.happened_ms,
                recorded_ms=draft.time_ms,
            )
            timeline.breaches = appended(timeline.breaches, breach)
        of_one = any(lot.ucr == each.subject for lot in timeline.lots)
        if each.kind != FindingKind.UNDECLARED:  # the account has those goods apart, so the rest of their lot is lawful
            timeline.lots = tuple(
                lot if of_one and lot.ucr != each.subject else lot._replace(breached=1) for lot in timeline.lots
            )
        draft.set_flag(BREACH)
