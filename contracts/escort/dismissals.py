"""Which answers set bad news about the goods aside on one officer's word. The contract and every reader ask here."""

from comity._contracts.escort.timeline import BY_RULE, CONFIRMED, MISREAD, OF_VEHICLE, Finding, Timeline
from comity._contracts.kernel.notes import Note

ATTESTED_TARE = "attested_tare_g"  # the subject of a finding that a tare is not the one in the register
CONTESTED = "contested"  # the subject of a finding that a second officer disagrees with a correction
OF_AMOUNTS = ("mass", "quantity", "goods_missing", "undeclared")
OF_IDENTIFIERS = ("seal_missing", "seal_unknown", "container_missing", "container_unknown")


def is_about_the_goods(timeline: Timeline, finding: Finding) -> bool:
    """Return whether a finding says that the load, or what encloses it, is not as on record."""
    if finding.kind in OF_IDENTIFIERS:
        poor = timeline.supplement.additions.poor_readings
        return not any(each.by == finding.by and finding.subject in (each.expected, each.seen) for each in poor)
    if finding.kind == "tare":
        return bool(finding.subject)
    if finding.kind == "excess":  # after an earlier weighing, the finding `mass` stands for it
        is_first = all((each.kind, each.statement) != ("mass", finding.statement) for each in timeline.findings)
        return isinstance(finding.seen, int) and is_first
    return finding.kind in (*OF_AMOUNTS, "seal_broken") or (finding.kind, finding.subject) == ("reported", CONTESTED)


def is_dismissal(timeline: Timeline, finding: Finding) -> bool:
    """Return whether one officer's answer lets the crossing be in order despite such a finding."""
    if finding.verdict == CONFIRMED:
        excuses = finding.kind == "tare" or (finding.kind, finding.reason_code) == ("mass", "data_error")
    else:  # after a misread weigh-in, the tare of the register counts, which two officers have attested
        excuses = finding.verdict == OF_VEHICLE or (finding.verdict == MISREAD and finding.subject != ATTESTED_TARE)
    if not excuses or finding.answered_by == BY_RULE:
        return False
    is_joint = any(
        each.statement == finding.answer_statement for ruling in timeline.rulings for each in ruling.signatures
    )
    return not is_joint and is_about_the_goods(timeline, finding)


def second_sources(timeline: Timeline, finding: Finding) -> list[str]:
    witnesses = timeline.supplement.additions.witnesses
    return [by for number, by in witnesses if number == finding.number and by != finding.answered_by]


def has_witness(timeline: Timeline, finding: Finding) -> bool:
    return bool(second_sources(timeline, finding))


def is_uncorroborated(timeline: Timeline, finding: Finding) -> bool:
    """Return whether a dismissal stands alone, as far as a record from before version 8 can show.

    Such a record does not say which terminals are customs' own, so a later offer or acceptance stands for them.
    """
    if not is_dismissal(timeline, finding) or has_witness(timeline, finding):
        return False
    differing = {each.statement for each in timeline.findings}
    part = {"seal": "seals", "container": "containers"}.get(finding.kind.partition("_")[0], "goods_g")
    later = (each for each in timeline.readings if each.recorded_ms > finding.recorded_ms)
    others = (
        each for each in later if each.event in ("offer", "accept") and each.by not in (finding.by, finding.answered_by)
    )
    is_outvoted = any(getattr(each, part) is not None and each.statement not in differing for each in others)
    return not is_outvoted or (finding.kind, finding.verdict) == ("tare", CONFIRMED)


def signed_notes(timeline: Timeline) -> tuple[Note, ...]:
    """Return the notes without the one that the contract keeps for earlier verifiers, which has no authority."""
    return tuple(each for each in timeline.notes if each.authority)
