"""Words what a movement's record adds to a printed certificate: readings, findings, rulings, documents and the like."""

from collections import Counter
from collections.abc import Iterator
from typing import Any

from comity._api.documents.certificates.translations import utc
from comity._api.messages.formatting import labelled, mass, translate, word
from comity._contracts.declaration.additions import ImportDeclaration
from comity._contracts.escort.account import CROSSED, Balance, Entry, account_of, balance_of
from comity._contracts.escort.alarms import alarm_source, alarm_state
from comity._contracts.escort.timeline import BY_RULE, GRAMS, Amendment, Breach, Finding, Reading, Ruling, Timeline
from comity._contracts.kernel.note_roles import RETRACTION, lifter_in
from comity._contracts.kernel.notes import RETRACTED, Note
from comity._contracts.kernel.reasons import reason_code_of
from comity._contracts.proofs.recorded_history import RecordedHistory, SupportingDocument

# Shorter delays between an event and its entry are transmission time, and are not printed.
_NOTABLE_DELAY_MS = 60_000

# The terms of the equation that are no status of the account have words of their own.
_TERMS = dict.fromkeys(("gained_g", "on_board_g"), "timeline.balance")

Row = tuple[str, str]


def is_delayed(happened_ms: int, recorded_ms: int) -> bool:
    return abs(recorded_ms - happened_ms) >= _NOTABLE_DELAY_MS


def timeline_sections(story: RecordedHistory, language: str) -> list[tuple[str, list[Row]]]:
    """Return the title and rows of each section that has any. There are as many rows in every language."""
    timeline = story.timeline
    sections: dict[str, list[Row]] = {
        "breaches": [_dated(each, _breach(each, language), language) for each in timeline.breaches],
        "account": [(each.ucr, _joined(_goods(each, language))) for each in account_of(story.record)]
        + _equation(balance_of(story.record), language),
        "rulings": [_dated(each, _ruling(each, timeline, language), language) for each in timeline.rulings],
        "findings": [_dated(each, _finding(each, language), language) for each in timeline.findings],
        "readings": [_dated(each, _reading(each, language), language) for each in timeline.readings],
        "amendments": [_dated(each, _amendment(each, language), language) for each in timeline.amendments],
        "notes": [(utc(each.recorded_ms), _joined(_note(each, language))) for each in timeline.notes],
        "documents": [(each.use.document, _joined(_document(each, language))) for each in story.documents or ()],
        "unlisted_imports": [
            (ucr, _import_counts(imports, language)) for ucr, imports in story.unlisted_imports.items() if imports
        ],
    }
    return [(translate(language, f"timeline.{name}"), rows) for name, rows in sections.items() if rows]


def _joined(parts: Iterator[str]) -> str:
    return "; ".join(filter(None, parts))


def _dated(entry: Reading | Finding | Amendment | Ruling | Breach, parts: Iterator[str], language: str) -> Row:
    """Return a row under the time at which something happened, saying so if it was recorded later."""
    text = _joined(parts)
    if is_delayed(entry.happened_ms, entry.recorded_ms):
        text += "; " + translate(language, "timeline.recorded_at", time=utc(entry.recorded_ms))
    return utc(entry.happened_ms), text


def _kind(kind: str, subject: str, language: str) -> str:
    title = word(language, "finding", kind)
    return title if subject in ("", GRAMS) else labelled(language, title, subject)


def _amount(value: int | str | None, language: str) -> str:
    if isinstance(value, int):
        return ("-" if value < 0 else "") + mass(abs(value), language)
    return value or "–"


def _breach(breach: Breach, language: str) -> Iterator[str]:
    yield _kind(breach.kind, breach.subject, language)


def _goods(entry: Entry, language: str) -> Iterator[str]:
    yield from (entry.container, mass(entry.mass_g, language), word(language, "timeline.account", entry.status))
    if entry.crossed and entry.status != CROSSED:
        yield translate(language, "timeline.after_crossing")
    if entry.breach:
        yield translate(language, "timeline.in_breach")
    if entry.undeclared:
        yield translate(language, "timeline.undeclared", hs=entry.undeclared)


def _equation(balance: Balance, language: str) -> list[Row]:
    """Return the row of the equation, with the terms that are not 0. A movement without goods has none."""
    terms = [
        f"{mass(mass_g, language)} {word(language, _TERMS.get(name, 'timeline.account'), name.removesuffix('_g'))}"
        for name, mass_g in balance._asdict().items()
        if name != "basis" and mass_g
    ]
    sources = bool(balance.loaded_g) + bool(balance.gained_g)
    basis = "" if balance.basis == "weighed" else word(language, "timeline.balance", balance.basis)
    text = _joined(iter((f"{' + '.join(terms[:sources])} = {' + '.join(terms[sources:])}", basis)))
    return [(translate(language, "timeline.balance"), text)] if terms else []


def _ruling(ruling: Ruling, timeline: Timeline, language: str) -> Iterator[str]:
    yield word(language, "movement.state", ruling.result)
    if ruling.goods_g is not None:
        yield translate(language, "paper.net", mass=mass(ruling.goods_g, language))
    for _, officer, _, code, reason in ruling.signatures:
        yield labelled(language, officer, reason or word(language, "reason", code))
    if ruling.paper_sha256 is not None:
        yield f"SHA-256 {ruling.paper_sha256.hex()}"
    statement = ruling.signatures[-1].statement
    if any((step.what, step.statement) == ("breaches_lifted", statement) for step in timeline.steps):
        yield translate(language, "timeline.breaches_lifted")


def _difference(finding: Finding, language: str) -> Iterator[str]:
    yield f"{finding.number}. {_kind(finding.kind, finding.subject, language)}"
    if finding.line is not None:
        yield translate(language, "timeline.line", n=finding.line)
    if finding.kind == "inspection":
        yield word(language, "value", str(finding.seen))
    elif (finding.expected, finding.seen) != (None, None):
        expected, seen = _amount(finding.expected, language), _amount(finding.seen, language)
        code = "timeline.found_goods" if finding.kind == "undeclared" and finding.expected else "timeline.compared"
        yield translate(language, code, expected=expected, seen=seen)
    yield word(language, "verdict", finding.verdict or "open")


def _finding(finding: Finding, language: str) -> Iterator[str]:
    if source := alarm_source(finding.kind, finding.seen):
        yield f"{finding.number}. {word(language, 'alarm.state', alarm_state(finding.verdict))}"
        yield source
    else:
        yield from _difference(finding, language)
    if finding.answered_by:
        by = translate(language, "verdict.by_rule") if finding.answered_by == BY_RULE else finding.answered_by
        yield labelled(language, by, finding.reason or word(language, "reason", finding.reason_code))


def _reading(reading: Reading, language: str) -> Iterator[str]:
    yield f"{word(language, 'event', f'escort.{reading.event}')}, {reading.by}"
    if reading.mass_g is not None:
        yield mass(reading.mass_g, language)
    if reading.tare_g:
        yield translate(language, "paper.tare", mass=mass(reading.tare_g, language))
    yield from (f"{amount} {unit}" for unit, amount in reading.quantities)
    yield ", ".join(f"{seal} {word(language, 'seal.state', state)}" for seal, state in reading.seals or ())
    yield from (", ".join(reading.containers or ()), reading.vehicle, reading.trailer, reading.remark)


def _value(value: Any) -> str:
    if isinstance(value, tuple | list):
        return ", ".join(map(_value, value)) or "–"
    if isinstance(value, bytes):
        return value.hex()
    return "–" if value in (None, "") else str(value)


def _amended(name: str, value: Any, language: str) -> str:
    if name == "manned":
        return translate(language, "yes" if value else "no")
    return _amount(value, language) if name.endswith("_g") else _value(value)


def _amendment(amendment: Amendment, language: str) -> Iterator[str]:
    for name, *values in amendment.changes:
        change = " > ".join(_amended(name, each, language) for each in values)
        yield labelled(language, word(language, "field", name), change)
    yield labelled(language, amendment.by, amendment.reason or word(language, "reason", amendment.reason_code))


def _note(note: Note, language: str) -> Iterator[str]:
    yield f"{word(language, 'timeline.note', note.kind)}, {note.by}"
    if lifter := lifter_in(note._asdict()):
        yield translate(language, "timeline.hold_lifted", name=lifter)
        note = note._replace(record="", sha256=None)
    if note.kind == RETRACTION and (code := reason_code_of(note.text)):
        yield word(language, "reason", code)
        note = note._replace(text=note.text.partition(": ")[2])
    yield word(language, "value", note.result)
    if note.status == RETRACTED:
        yield translate(language, "timeline.retracted")
    if note.status == "pending":
        yield translate(language, "timeline.pending")
    if note.line is not None:
        yield translate(language, "timeline.line", n=note.line)
    yield from (note.text, f"{note.ledger} {note.record}".strip())
    if note.sha256 is not None:
        yield f"SHA-256 {note.sha256.hex()}"


def _document(document: SupportingDocument, language: str) -> Iterator[str]:
    use, record = document.use, document.record
    yield use.ucr
    if record is None:
        yield translate(language, "paper.not_part")
        return
    yield f"{record.number}, {record.issuer}, {record.valid_from} – {record.valid_until}"
    yield ", ".join(word(language, "timeline.document", each) for each in (record.state, record.recognition))
    if use.amount:
        amount = mass(use.amount, language) if record.unit == "mass" else str(use.amount)
        yield translate(language, "timeline.written_off", amount=amount)
    if record.waived:
        yield translate(language, "timeline.waived")


def _import_counts(imports: list[ImportDeclaration], language: str) -> str:
    counts = sorted(Counter(declared.state for declared in imports).items())
    return _joined(labelled(language, word(language, "import.state", state), str(count)) for state, count in counts)
