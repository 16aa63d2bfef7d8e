"""Renders an audit report as one HTML page for reading and printing, without scripts or external requests.

Text from an archive can never become markup: the page is built as an element tree, and its content security policy
forbids scripts and requests. The same report always gives the same bytes. Programs should use `comity audit --json`,
which has the complete report.
"""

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
from comity._nodes.archives import attention as _attention
from comity._nodes.archives.coverage import Coverage
from comity._nodes.archives.periods import scope_sentences
from comity._nodes.archives.report import comparisons, summary, traffic
from comity._nodes.archives.report.charts import add_daily_bars, add_daily_waits
from comity._nodes.archives.report.markup import (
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
    texts = Texts(heading.language)
    if report.holds and period is not None and heading.coverage is not None:
        days = summary.reported_days(period, heading.coverage)
        page, body = new_page(
            texts, texts("report"), f"{date_label(days[0])} – {date_label(days[-1])} · {report.origin}"
        )
        first_page = SubElement(body, "section", id="summary")
        _verdict(first_page, texts, report, heading)
        summary.add_headlines(first_page, texts, period, figures.all_times("border"), heading.coverage, heading.goals)
        summary.add_attention(first_page, texts, report, period)
        traffic.add_traffic(body, texts, period)
        _dwell(body, texts, figures)
        comparisons.add_scales(body, texts, period)
        comparisons.add_carriers(body, texts, period)
        traffic.add_lanes(body, texts, period)
        traffic.add_trade(body, texts, period)
    else:
        page, body = new_page(texts, texts("heading"), report.origin or texts("origin_unknown"))
        _verdict(body, texts, report, heading)
        if report.holds:
            _dwell(body, texts, figures)
    _balance(body, texts, report.movements)
    _needs_attention(body, texts, report, heading.language)
    _checks(body, texts, report, heading)
    _faults(body, texts, report)
    _signers(body, texts, report)
    _membership(body, texts, report)
    if report.holds:
        _volumes(body, texts, figures)
        if report.before:
            add_text(body, "p", texts("only_read") if period is None else texts("chart_only_read"), kind="soft")
    _tables(body, texts, report, heading.tables)
    _not_checked(body, texts, report)
    if period is not None and report.movements is not None:
        traffic.add_crossings(body, texts, period, report.movements)
    return page_bytes(page)


def _time(at_s: int) -> str:
    return time_text(at_s, SHORT)


def _count_of_faults(report: AuditReport) -> int:
    return len(report.faults) + sum(report.uncounted.values())


def _verdict(body: Element, texts: Texts, report: AuditReport, heading: AuditPageHeader) -> None:
    coverage = heading.coverage
    is_whole = report.holds and (coverage is None or coverage.is_complete)
    box = SubElement(body, "div", {"class": "verdict" if is_whole else "verdict bad"})
    if coverage is not None and not is_whole:
        add_text(SubElement(box, "p"), "strong", coverage.sentence(heading.language))
    valid = texts("period.valid") if report.period else texts("valid")
    if not is_whole:
        valid = texts("period.part_valid")
    add_text(box, "strong", valid if report.holds else texts("invalid"))
    faults = _count_of_faults(report)
    found = texts("faults_found", count=texts.number(faults)) if faults else texts("no_fault")
    size = texts(
        "size",
        size=texts.number(report.size),
        statements=texts.number(report.statements),
        blocks=texts.number(report.blocks),
    )
    compared = texts("executed", height=texts.number(report.height_compared))
    add_text(box, "p", f"{found} {texts('period.see_scope')}" if report.period else f"{found} {size} {compared}")
    if coverage is not None and is_whole:
        add_text(box, "p", coverage.sentence(heading.language), kind="soft")
    if report.not_comparable_from is not None:
        entry, reason = texts.number(report.not_comparable_from), report.not_comparable_because
        add_text(
            box,
            "p",
            texts("not_compared", entry=entry, reason=reason),
        )


def _balance(body: Element, texts: Texts, review: Review | None) -> None:
    if review is None or not review.balance_g:
        return
    section = add_section(body, "balance", texts("balance"))
    rows = [
        [(_attention.place_name(texts.language, place), ""), (texts.tonnes(mass_g, 3), "number")]
        for place, mass_g in review.balance_g.items()
    ]
    add_table(section, (texts("attention.goods"), texts("balance.change")), rows)
    add_text(section, "p", texts("balance.about"), kind="soft")


def _movements(section: Element, texts: Texts, review: Review, language: str) -> None:
    add_text(section, "h3", texts("attention.movements", count=texts.number(review.count)))
    rows = [
        [(movement.mrn, "code name"), (movement.vehicle, "code name"), (_attention.trouble(language, movement), "")]
        for movement in review.worst[: _attention.MAX_SHOWN_IN_HTML]
    ]
    add_table(section, ("MRN", texts("truck"), texts("attention.event")), rows)
    if more := review.count - len(rows):
        add_text(section, "p", texts("attention.more_movements", count=texts.number(more)), kind="soft")


def _needs_attention(body: Element, texts: Texts, report: AuditReport, language: str) -> None:
    attention = report.attention
    if attention is None:
        return
    add_text(body, "h2", texts("events"))
    if report.movements is not None and report.movements.count:
        _movements(SubElement(body, "section", id="movements"), texts, report.movements, language)
    elif not attention.has_trouble:
        add_text(body, "p", texts("attention.nothing"))
    if 0 < report.before < report.size and any(attention.counts.values()):
        add_text(body, "p", texts("attention.since", entry=texts.number(report.before)), kind="soft")
    for category in filter(attention.counts.get, Category):
        add_text(body, "h3", _attention.heading(language, attention, category), id=category.value)
        rows = [
            [
                (texts.number(notice.entry), "number"),
                (_time(notice.time_ms // 1000), "time"),
                (notice.subject, "code subject"),
                (_attention.describe(language, notice, lifted_by_entry), ""),
            ]
            for notice, lifted_by_entry in islice(attention.listed(category), _attention.MAX_SHOWN_IN_HTML)
        ]
        titles = texts("entry"), texts("attention.time"), texts("attention.subject"), texts("attention.event")
        add_table(body, titles, rows)
        if category not in _PRINTED_IN_FULL and len(rows) > _MAX_PRINTED:
            for line in body[-1].findall("tbody/tr")[_MAX_PRINTED:]:
                line.set("class", "on-screen")
            add_text(body, "p", texts("newest_printed", count=_MAX_PRINTED), kind="soft in-print")
        if more := attention.counts[category] - len(rows):
            add_text(body, "p", texts("attention.more", count=texts.number(more)), kind="soft")


def _checks(body: Element, texts: Texts, report: AuditReport, heading: AuditPageHeader) -> None:
    add_text(body, "h2", texts("checked"))
    for sentence in scope_sentences(report, heading.language):
        add_text(body, "p", sentence)
    facts = [
        (texts("archive"), heading.archive),
        (texts("root"), "" if report.root is None else report.root.hex()),
        (texts("policy"), heading.policy),
        (texts("policy_hash"), heading.policy_sha256),
        (texts("program"), heading.program),
    ]
    if report.before:
        count = texts.number(report.before)
        before = texts("before_entries_hashed", count=count) if report.joined else texts("before_entries", count=count)
        facts.append((texts("before"), before))
    add_table(body, (), [[(name, ""), (text, "code")] for name, text in facts])
    rows = []
    for check in AuditCheck:
        faults, found = report.fault_count(check), report.verdict(check)
        verdict = (texts("holds"), "good") if found is Verdict.HOLDS else (texts("not_reached"), "soft")
        if faults:
            verdict = (texts("fault_count", count=texts.number(faults)) if faults > 1 else texts("one_fault"), "bad")
        rows.append([(str(int(check)), "number"), (texts.check(check), ""), verdict])
    add_table(body, (), rows)
    if report.remarks:
        add_text(body, "p", texts("remarks"))
        items = SubElement(body, "ul")
        for remark in report.remarks:
            add_text(items, "li", f"{remark}.", lang="en")


def _signers(body: Element, texts: Texts, report: AuditReport) -> None:
    add_text(body, "h2", texts("signers"))
    rows = [
        [(name, ""), (_time(at_s) if at_s else texts("no_time"), ""), (texts("cosigned"), "good")]
        for name, at_s in report.signed.items()
    ]
    rows += [[(name, ""), ("", ""), (texts("not_cosigned"), "soft")] for name in report.missing]
    add_table(body, (texts("validator"), texts("validator_time"), ""), rows)
    if report.log_keys:
        add_text(body, "p", texts("log_keys"), kind="soft")
        add_table(body, (), [[(_key_period(texts, each), "code")] for each in report.log_keys])
    if (agreed := report.further_cosigners) is not None:
        names = ", ".join(each.name for each in parse_agreed(agreed.text).witnesses)
        since = _in_force(texts, names, agreed.from_height, agreed.proposal)
        add_text(body, "p", texts("extra_cosigners", names=since), kind="soft")


def _in_force(texts: Texts, what: str, height: int, proposal: str | None) -> str:
    since = texts("in_force", what=what, height=texts.number(height))
    return since if proposal is None else texts("in_force_by", since=since, proposal=proposal)


def _key_period(texts: Texts, key: KeyPeriod) -> str:
    since = _in_force(texts, f"{key.authority} {key.value.hex()}", key.from_height, key.proposal)
    if key.until_height is None or key.until_ms is None:
        return since
    return texts("replaced", since=since, height=texts.number(key.until_height), time=_time(key.until_ms // 1000))


def _membership(body: Element, texts: Texts, report: AuditReport) -> None:
    add_text(body, "h2", texts("membership"))
    if not report.membership and report.verdict(AuditCheck.GENESIS) is not Verdict.HOLDS:
        add_text(body, "p", texts("membership_unknown", number=int(AuditCheck.GENESIS)))
        return
    if not report.membership:
        add_text(body, "p", texts("membership_unchanged"))
        return
    add_text(
        body,
        "p",
        texts("membership_changed"),
    )
    rows = [
        [(str(number), "number"), ("; ".join(steps), "code")]
        for number, steps in enumerate(report.membership[:MAX_SHOWN_CHANGES], 1)
    ]
    add_table(body, (texts("number"), texts("change")), rows)
    if len(report.membership) > MAX_SHOWN_CHANGES:
        more = len(report.membership) - MAX_SHOWN_CHANGES
        add_text(body, "p", texts("more_changes", count=more), kind="soft")


def _tables(body: Element, texts: Texts, report: AuditReport, tables: Sequence[tuple[str, int]]) -> None:
    if not tables:
        return
    add_text(body, "h2", texts("tables"))
    size = texts.number(report.period.end if report.period else report.size)
    add_text(body, "p", texts("tables_built", size=size))
    add_table(body, (texts("file"), texts("rows")), [[("", ""), (texts.number(rows), "number")] for _, rows in tables])
    for cell, (path, _) in zip(body[-1].findall("tbody/tr/td[1]"), tables, strict=True):
        add_text(cell, "a", path.rpartition("/")[2], href=quote(path))


def _faults(body: Element, texts: Texts, report: AuditReport) -> None:
    add_text(body, "h2", texts("faults"))
    if not _count_of_faults(report):
        add_text(body, "p", texts("none"))
        return
    rows = []
    for fault in report.faults[:MAX_SHOWN_FAULTS]:
        entry = "" if fault.entry is None else texts.number(fault.entry)
        rows.append(
            [(str(int(fault.check)), "number"), (entry, "number"), (fault.file or "", "code"), (fault.message, "")]
        )
    add_table(body, (texts("check"), texts("entry"), texts("file"), texts("what")), rows)
    more = _count_of_faults(report) - len(rows)
    if more:
        add_text(body, "p", texts("more_faults", count=texts.number(more)), kind="soft")


def _not_checked(body: Element, texts: Texts, report: AuditReport) -> None:
    add_text(body, "h2", texts("limits"))
    items = SubElement(body, "ul")
    lines = ["limit.newer_checkpoint", "limit.censorship"]
    if report.before:
        lines.append("limit.earlier_audit")
    for line in lines:
        add_text(items, "li", texts(line))


def _volumes(body: Element, texts: Texts, figures: AuditStatistics) -> None:
    add_text(body, "h2", texts("volumes"))
    if figures.days:
        add_daily_bars(body, texts, figures.days, texts("by_contract"), texts.number)
    else:
        add_text(body, "p", texts("no_statements"), kind="soft")


def _dwell(body: Element, texts: Texts, figures: AuditStatistics) -> None:
    add_text(body, "h2", texts("dwell"))
    if not any(figures.times[name] for name in INTERVALS):
        add_text(body, "p", texts("no_intervals"), kind="soft")
        return
    add_daily_waits(body, texts, figures.times["border"])
    rows = []
    for name in INTERVALS:
        times = figures.all_times(name)
        if times.count:
            middle, late = (texts.duration(times.percentile_ms(share)) for share in (50, 95))
            rows.append(
                [
                    (texts(f"interval.{name}"), ""),
                    (texts.number(times.count), "number"),
                    (middle, "number"),
                    (late, "number"),
                ]
            )
    add_table(body, (texts("interval"), texts("count"), texts("median"), texts("percentile")), rows)
    if not figures.is_exact:
        add_text(body, "p", texts("accuracy"), kind="soft")
    if figures.forgotten:
        add_text(body, "p", texts("omitted", count=texts.number(figures.forgotten)), kind="soft")
