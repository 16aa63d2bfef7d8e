"""Renders an audit report as one HTML page for reading and printing, without scripts or external requests.

Text from an archive can never become markup: the page is built as an element tree, and its content security policy
forbids scripts and requests. The same report always gives the same bytes. Programs should use `comity audit --json`,
which has the complete report.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from itertools import islice
from urllib.parse import quote
from xml.etree.ElementTree import Element, SubElement

from comity._contracts.queries.audit_figures import AuditStatistics
from comity._contracts.queries.dwell import INTERVALS
from comity._contracts.queries.period_figures import PeriodFigures
from comity._ledger.audit.attention import Category
from comity._ledger.audit.report import AuditCheck, AuditReport
from comity._ledger.audit.review import Review
from comity._ledger.time_format import SHORT, time_text
from comity._ledger.tlog.agreed_cosigners import parse_agreed
from comity._ledger.tlog.key_periods import KeyPeriod
from comity._ledger.tlog.proof_check import Verdict
from comity._nodes.cli.archives import attention as _attention
from comity._nodes.cli.archives.coverage import Coverage
from comity._nodes.cli.archives.periods import scope_sentences
from comity._nodes.cli.archives.report import comparisons, summary, traffic
from comity._nodes.cli.archives.report.charts import add_daily_bars, add_daily_waits
from comity._nodes.cli.archives.report.markup import (
    Texts,
    add_section,
    add_table,
    add_text,
    date_label,
    new_page,
    page_bytes,
)

MAX_SHOWN_FAULTS = 1000
MAX_SHOWN_CHANGES = 500
# A month's everyday events would fill most of the printed pages.
_MAX_PRINTED = 5
_PRINTED_IN_FULL = (Category.BREACHES, Category.RULINGS, Category.WITHDRAWALS, Category.AUTHORITY_KEYS)


@dataclass(frozen=True, slots=True)
class AuditPageHeader:
    """The page's header data that is not in the report: the archive, the policy and the program."""

    archive: str
    policy: str
    policy_sha256: str
    program: str
    language: str = "en"
    # The tables that were built from the archive: each file's path relative to the page, and its number of rows.
    tables: tuple[tuple[str, int], ...] = ()
    coverage: Coverage | None = None
    goals: summary.Goals = field(default_factory=summary.Goals)


def audit_page(
    report: AuditReport, figures: AuditStatistics, heading: AuditPageHeader, period: PeriodFigures | None = None
) -> bytes:
    """Render the report as an HTML document. That of an invalid archive has no figures."""
    say = Texts(heading.language)
    if report.holds and period is not None and heading.coverage is not None:
        days = summary.reported_days(period, heading.coverage)
        page, body = new_page(say, say("report"), f"{date_label(days[0])} – {date_label(days[-1])} · {report.origin}")
        first_page = SubElement(body, "section", id="summary")
        _verdict(first_page, say, report, heading)
        summary.add_headlines(first_page, say, period, figures.all_times("border"), heading.coverage, heading.goals)
        summary.add_attention(first_page, say, report, period)
        traffic.add_traffic(body, say, period)
        _dwell(body, say, figures)
        comparisons.add_scales(body, say, period)
        comparisons.add_carriers(body, say, period)
        traffic.add_lanes(body, say, period)
        traffic.add_trade(body, say, period)
    else:
        page, body = new_page(say, say("heading"), report.origin or say("origin_unknown"))
        _verdict(body, say, report, heading)
        if report.holds:
            _dwell(body, say, figures)
    _balance(body, say, report.movements)
    _needs_attention(body, say, report, heading.language)
    _checks(body, say, report, heading)
    _faults(body, say, report)
    _signers(body, say, report)
    _membership(body, say, report)
    if report.holds:
        _volumes(body, say, figures)
        if report.before:
            add_text(body, "p", say("only_read") if period is None else say("chart_only_read"), kind="soft")
    _tables(body, say, report, heading.tables)
    _not_checked(body, say, report)
    if period is not None and report.movements is not None:
        traffic.add_crossings(body, say, period, report.movements)
    return page_bytes(page)


def _time(at_s: int) -> str:
    return time_text(at_s, SHORT)


def _count_of_faults(report: AuditReport) -> int:
    return len(report.faults) + sum(report.uncounted.values())


def _verdict(body: Element, say: Texts, report: AuditReport, heading: AuditPageHeader) -> None:
    coverage = heading.coverage
    is_whole = report.holds and (coverage is None or coverage.is_complete)
    box = SubElement(body, "div", {"class": "verdict" if is_whole else "verdict bad"})
    if coverage is not None and not is_whole:
        add_text(SubElement(box, "p"), "strong", coverage.sentence(heading.language))
    valid = say("period.valid") if report.period else say("valid")
    if not is_whole:
        valid = say("period.part_valid")
    add_text(box, "strong", valid if report.holds else say("invalid"))
    faults = _count_of_faults(report)
    found = say("faults_found", count=say.number(faults)) if faults else say("no_fault")
    size = say(
        "size",
        size=say.number(report.size),
        statements=say.number(report.statements),
        blocks=say.number(report.blocks),
    )
    compared = say("executed", height=say.number(report.height_compared))
    add_text(box, "p", f"{found} {say('period.see_scope')}" if report.period else f"{found} {size} {compared}")
    if coverage is not None and is_whole:
        add_text(box, "p", coverage.sentence(heading.language), kind="soft")
    if report.not_comparable_from is not None:
        entry, reason = say.number(report.not_comparable_from), report.not_comparable_because
        add_text(
            box,
            "p",
            say("not_compared", entry=entry, reason=reason),
        )


def _balance(body: Element, say: Texts, review: Review | None) -> None:
    if review is None or not review.balance_g:
        return
    section = add_section(body, "balance", say("balance"))
    rows = [
        [(_attention.place_name(say.language, place), ""), (say.tonnes(mass_g, 3), "number")]
        for place, mass_g in review.balance_g.items()
    ]
    add_table(section, (say("attention.goods"), say("balance.change")), rows)
    add_text(section, "p", say("balance.about"), kind="soft")


def _movements(section: Element, say: Texts, review: Review, language: str) -> None:
    add_text(section, "h3", say("attention.movements", count=say.number(review.count)))
    rows = [
        [(movement.mrn, "code name"), (movement.vehicle, "code name"), (_attention.trouble(language, movement), "")]
        for movement in review.worst[: _attention.MAX_SHOWN_IN_HTML]
    ]
    add_table(section, ("MRN", say("truck"), say("attention.event")), rows)
    if more := review.count - len(rows):
        add_text(section, "p", say("attention.more_movements", count=say.number(more)), kind="soft")


def _needs_attention(body: Element, say: Texts, report: AuditReport, language: str) -> None:
    attention = report.attention
    if attention is None:
        return
    add_text(body, "h2", say("events"))
    if report.movements is not None and report.movements.count:
        _movements(SubElement(body, "section", id="movements"), say, report.movements, language)
    elif not attention.has_trouble:
        add_text(body, "p", say("attention.nothing"))
    if report.before and any(attention.counts.values()):
        add_text(body, "p", say("attention.since", entry=say.number(report.before)), kind="soft")
    for category in filter(attention.counts.get, Category):
        add_text(body, "h3", _attention.heading(language, attention, category), id=category.value)
        rows = [
            [
                (say.number(notice.entry), "number"),
                (_time(notice.time_ms // 1000), "time"),
                (notice.subject, "code subject"),
                (_attention.describe(language, notice, lifted_by_entry), ""),
            ]
            for notice, lifted_by_entry in islice(attention.listed(category), _attention.MAX_SHOWN_IN_HTML)
        ]
        titles = say("entry"), say("attention.time"), say("attention.subject"), say("attention.event")
        add_table(body, titles, rows)
        if category not in _PRINTED_IN_FULL and len(rows) > _MAX_PRINTED:
            for line in body[-1].findall("tbody/tr")[_MAX_PRINTED:]:
                line.set("class", "on-screen")
            add_text(body, "p", say("newest_printed", count=_MAX_PRINTED), kind="soft in-print")
        if more := attention.counts[category] - len(rows):
            add_text(body, "p", say("attention.more", count=say.number(more)), kind="soft")


def _checks(body: Element, say: Texts, report: AuditReport, heading: AuditPageHeader) -> None:
    add_text(body, "h2", say("checked"))
    for sentence in scope_sentences(report, heading.language):
        add_text(body, "p", sentence)
    facts = [
        (say("archive"), heading.archive),
        (say("root"), "" if report.root is None else report.root.hex()),
        (say("policy"), heading.policy),
        (say("policy_hash"), heading.policy_sha256),
        (say("program"), heading.program),
    ]
    if report.before:
        count = say.number(report.before)
        before = say("before_entries_hashed", count=count) if report.joined else say("before_entries", count=count)
        facts.append((say("before"), before))
    add_table(body, (), [[(name, ""), (text, "code")] for name, text in facts])
    rows = []
    for check in AuditCheck:
        faults, found = report.fault_count(check), report.verdict(check)
        verdict = (say("holds"), "good") if found is Verdict.HOLDS else (say("not_reached"), "soft")
        if faults:
            verdict = (say("fault_count", count=say.number(faults)) if faults > 1 else say("one_fault"), "bad")
        rows.append([(str(int(check)), "number"), (say.check(check), ""), verdict])
    add_table(body, (), rows)
    if report.remarks:
        add_text(body, "p", say("remarks"))
        items = SubElement(body, "ul")
        for remark in report.remarks:
            add_text(items, "li", f"{remark}.", lang="en")


def _signers(body: Element, say: Texts, report: AuditReport) -> None:
    add_text(body, "h2", say("signers"))
    rows = [
        [(name, ""), (_time(at_s) if at_s else say("no_time"), ""), (say("cosigned"), "good")]
        for name, at_s in report.signed.items()
    ]
    rows += [[(name, ""), ("", ""), (say("not_cosigned"), "soft")] for name in report.missing]
    add_table(body, (say("validator"), say("validator_time"), ""), rows)
    if report.log_keys:
        add_text(body, "p", say("log_keys"), kind="soft")
        add_table(body, (), [[(_key_period(say, each), "code")] for each in report.log_keys])
    if (agreed := report.further_cosigners) is not None:
        names = ", ".join(each.name for each in parse_agreed(agreed.text).witnesses)
        since = _in_force(say, names, agreed.from_height, agreed.proposal)
        add_text(body, "p", say("extra_cosigners", names=since), kind="soft")


def _in_force(say: Texts, what: str, height: int, proposal: str | None) -> str:
    since = say("in_force", what=what, height=say.number(height))
    return since if proposal is None else say("in_force_by", since=since, proposal=proposal)


def _key_period(say: Texts, key: KeyPeriod) -> str:
    since = _in_force(say, f"{key.authority} {key.value.hex()}", key.from_height, key.proposal)
    if key.until_height is None or key.until_ms is None:
        return since
    return say("replaced", since=since, height=say.number(key.until_height), time=_time(key.until_ms // 1000))


def _membership(body: Element, say: Texts, report: AuditReport) -> None:
    add_text(body, "h2", say("membership"))
    if not report.membership and report.verdict(AuditCheck.GENESIS) is not Verdict.HOLDS:
        add_text(body, "p", say("membership_unknown", number=int(AuditCheck.GENESIS)))
        return
    if not report.membership:
        add_text(body, "p", say("membership_unchanged"))
        return
    add_text(
        body,
        "p",
        say("membership_changed"),
    )
    rows = [
        [(str(number), "number"), ("; ".join(steps), "code")]
        for number, steps in enumerate(report.membership[:MAX_SHOWN_CHANGES], 1)
    ]
    add_table(body, (say("number"), say("change")), rows)
    if len(report.membership) > MAX_SHOWN_CHANGES:
        more = len(report.membership) - MAX_SHOWN_CHANGES
        add_text(body, "p", say("more_changes", count=more), kind="soft")


def _tables(body: Element, say: Texts, report: AuditReport, tables: Sequence[tuple[str, int]]) -> None:
    if not tables:
        return
    add_text(body, "h2", say("tables"))
    size = say.number(report.period.end if report.period else report.size)
    add_text(body, "p", say("tables_built", size=size))
    add_table(body, (say("file"), say("rows")), [[("", ""), (say.number(rows), "number")] for _, rows in tables])
    for cell, (path, _) in zip(body[-1].findall("tbody/tr/td[1]"), tables, strict=True):
        add_text(cell, "a", path.rpartition("/")[2], href=quote(path))


def _faults(body: Element, say: Texts, report: AuditReport) -> None:
    add_text(body, "h2", say("faults"))
    if not _count_of_faults(report):
        add_text(body, "p", say("none"))
        return
    rows = []
    for fault in report.faults[:MAX_SHOWN_FAULTS]:
        entry = "" if fault.entry is None else say.number(fault.entry)
        rows.append(
            [(str(int(fault.check)), "number"), (entry, "number"), (fault.file or "", "code"), (fault.message, "")]
        )
    add_table(body, (say("check"), say("entry"), say("file"), say("what")), rows)
    more = _count_of_faults(report) - len(rows)
    if more:
        add_text(body, "p", say("more_faults", count=say.number(more)), kind="soft")


def _not_checked(body: Element, say: Texts, report: AuditReport) -> None:
    add_text(body, "h2", say("limits"))
    items = SubElement(body, "ul")
    lines = ["limit.newer_checkpoint", "limit.censorship"]
    if report.before:
        lines.append("limit.earlier_audit")
    for line in lines:
        add_text(items, "li", say(line))


def _volumes(body: Element, say: Texts, figures: AuditStatistics) -> None:
    add_text(body, "h2", say("volumes"))
    if figures.days:
        add_daily_bars(body, say, figures.days, say("by_contract"), say.number)
    else:
        add_text(body, "p", say("no_statements"), kind="soft")


def _dwell(body: Element, say: Texts, figures: AuditStatistics) -> None:
    add_text(body, "h2", say("dwell"))
    if not any(figures.times[name] for name in INTERVALS):
        add_text(body, "p", say("no_intervals"), kind="soft")
        return
    add_daily_waits(body, say, figures.times["border"])
    rows = []
    for name in INTERVALS:
        times = figures.all_times(name)
        if times.count:
            middle, late = (say.duration(times.percentile_ms(share)) for share in (50, 95))
            rows.append(
                [
                    (say(f"interval.{name}"), ""),
                    (say.number(times.count), "number"),
                    (middle, "number"),
                    (late, "number"),
                ]
            )
    add_table(body, (say("interval"), say("count"), say("median"), say("percentile")), rows)
    if not figures.is_exact:
        add_text(body, "p", say("accuracy"), kind="soft")
    if figures.forgotten:
        add_text(body, "p", say("omitted", count=say.number(figures.forgotten)), kind="soft")
