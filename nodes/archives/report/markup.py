"""The elements and formats of the report's pages. Text is only ever added as text, so it cannot become markup."""

from collections.abc import Sequence
from datetime import timedelta
from importlib.resources import files
from xml.etree.ElementTree import Element, SubElement, tostring

from comity._api.messages import render
from comity._api.messages.formatting import decimal, labelled, mass, translate
from comity._contracts.queries.dwell import EPOCH
from comity._contracts.queries.figures.trade import SEVERAL
from comity._ledger.audit.report import AuditCheck
from comity._ledger.safe_text import escape_controls

MAX_LISTED = 1000


class Texts:
    """The report's texts in one language."""

    def __init__(self, language: str) -> None:
        self.language = language

    def __call__(self, name: str, /, **params: object) -> str:
        return render(self.language, f"audit_report.{name}", params)

    def check(self, check: AuditCheck) -> str:
        """Return what a check verifies, as a sentence."""
        text = self(f"check.{check.name.lower()}")
        return text[:1].upper() + text[1:] + ("。" if self.language == "zh" else ".")

    def number(self, value: int) -> str:
        return decimal(value, 0, self.language)

    def counted(self, label: str, count: int) -> str:
        return labelled(self.language, label, self.number(count))

    def mass(self, mass_g: int) -> str:
        return mass(round(mass_g, -3), self.language)

    def tonnes(self, mass_g: int, digits: int = 1) -> str:
        rounded = round(mass_g / 10 ** (6 - digits))
        return translate(self.language, "unit.t", n=decimal(rounded, digits, self.language))

    def percent(self, part: int, whole: int, digits: int = 1) -> str:
        """Round to the nearest, but never up to 100 %, which must mean all."""
        if not whole:
            return "—"
        scale = 10 ** (digits + 2)
        rounded = round(part * scale / whole)
        return self("percent", n=decimal(min(rounded, scale - 1) if part < whole else rounded, digits, self.language))

    def duration(self, took_ms: int) -> str:
        if took_ms < 10_000:
            return translate(self.language, "unit.s", n=decimal(took_ms // 100, 1, self.language))
        minutes, seconds = divmod(took_ms // 1000, 60)
        hours, minutes = divmod(minutes, 60)
        parts = {"unit.h": hours, "unit.min": minutes, "unit.s": 0 if hours else seconds}
        return " ".join(translate(self.language, unit, n=count) for unit, count in parts.items() if count)

    def heading(self, code: str) -> str:
        """Return the label of a tariff heading."""
        return self("several") if code == SEVERAL else code


def new_page(texts: Texts, title: str, subtitle: str) -> tuple[Element, Element]:
    """Return a page that can neither run scripts nor make requests, and its body."""
    page = Element("html", lang=texts.language)
    head = SubElement(page, "head")
    SubElement(head, "meta", charset="utf-8")
    policy = "default-src 'none'; style-src 'unsafe-inline'"
    SubElement(head, "meta", {"http-equiv": "Content-Security-Policy", "content": policy})
    SubElement(head, "meta", name="viewport", content="width=device-width, initial-scale=1")
    add_text(head, "title", f"{title} · {subtitle}")
    add_text(head, "style", (files(__package__) / "style.css").read_text("utf-8"))
    body = SubElement(page, "body")
    header = SubElement(body, "header")
    add_text(header, "h1", title)
    add_text(header, "p", subtitle)
    return page, body


def page_bytes(page: Element) -> bytes:
    document: bytes = tostring(page, encoding="utf-8", method="html", short_empty_elements=False)
    return b"<!doctype html>\n" + document + b"\n"


def add_text(parent: Element, tag: str, text: str, **attributes: str) -> Element:
    """Add a child element with escaped text. The attribute `kind` becomes its CSS class."""
    if "kind" in attributes:
        attributes["class"] = attributes.pop("kind")
    element = SubElement(parent, tag, attributes)
    element.text = text if tag == "style" else escape_controls(text)
    return element


def add_table(parent: Element, titles: Sequence[str], rows: Sequence[Sequence[tuple[str, str]]]) -> None:
    """Add a table. Each cell is a pair of text and CSS class."""
    table = SubElement(parent, "table")
    if titles:
        line = SubElement(SubElement(table, "thead"), "tr")
        kinds = [kind for _, kind in rows[0]] if rows else [""] * len(titles)
        for title, kind in zip(titles, kinds, strict=True):
            add_text(line, "th", title, scope="col", **({"kind": kind} if kind == "number" else {}))
    inside = SubElement(table, "tbody")
    for row in rows:
        line = SubElement(inside, "tr")
        for text, kind in row:
            add_text(line, "td", text, **({"kind": kind} if kind else {}))


def date_label(day: int) -> str:
    try:
        return (EPOCH + timedelta(days=day)).isoformat()
    except OverflowError:
        return f"day {day}"


def add_section(parent: Element, anchor: str, title: str) -> Element:
    section = SubElement(parent, "section", id=anchor)
    add_text(section, "h2", title)
    return section


def add_details(parent: Element, texts: Texts, title: str, count: int, **attributes: str) -> Element:
    """Return the place for the first `MAX_LISTED` items of a closed list. A link to that place opens the list."""
    details = SubElement(parent, "details")
    add_text(details, "summary", texts.counted(title, count))
    content = SubElement(details, "div", attributes)
    if count > MAX_LISTED:
        add_text(details, "p", texts("more_in_tables", count=texts.number(count - MAX_LISTED)), kind="soft")
    return content


def add_subjects(parent: Element, texts: Texts, title: str, subjects: Sequence[str], **attributes: str) -> None:
    """Add a closed list of MRNs or UCRs, unless there are none."""
    if subjects:
        content = add_details(parent, texts, title, len(subjects), **attributes)
        add_text(content, "p", " ".join(sorted(subjects)[:MAX_LISTED]), kind="code")
