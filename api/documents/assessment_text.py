"""Puts an assessment into words, for the command line and for print. `api/verify/assessment_text.js` does the same."""

from collections.abc import Mapping
from dataclasses import asdict
from datetime import UTC, datetime, timedelta
from typing import Any, NamedTuple

from comity._api.messages.formatting import labelled, mass, translate, word
from comity._contracts.escort.alarms import alarm_source, alarm_state
from comity._contracts.proofs.assessment.result import (
    Assessment,
    Current,
    Goods,
    ImportStatus,
    InOrder,
    Overview,
    Place,
)
from comity._contracts.verdict.remark import Remark, Severity
from comity._contracts.verdict.table import TOPICS

ORDINARY_PLACES = {place for place, severity in TOPICS["goods"].values.items() if severity is None}
_ONLY_IF_TRUE = ("later_format", "stale", "pdf")


class Answer(NamedTuple):
    """One of the three answers. `is_good` is None if it is neither good nor bad. `details` are listed below it."""

    question: str
    text: str
    is_good: bool | None
    details: tuple[str, ...] = ()


def lead(assessment: Assessment, language: str = "en") -> list[str]:
    """Return the sentences that come before the answers: each truck, its goods and its way, and who signed."""
    lines = [line for each in assessment.crossings for line in _crossing(each, language)]
    if assessment.signers:
        lines.append(translate(language, "answer.signers", names=assessment.signers))
    return lines


def answers(assessment: Assessment, language: str = "en", *, is_known_kind: bool = True) -> list[Answer]:
    """Return whether a file is authentic, in order and current."""

    def answer(question: str, key: str, is_good: bool | None, details: tuple[str, ...] = (), **values: str) -> Answer:
        text = translate(language, f"answer.{key}", **values)
        return Answer(translate(language, f"answer.{question}"), text, is_good, details)

    if not assessment.authentic:
        unknown = (answer(question, "unknown", None) for question in ("in_order", "current"))
        if not is_known_kind:
            return [answer("authentic", "authentic.unknown_kind", None), *unknown]
        if assessment.pdf in ("no_proof", "unreadable"):
            return [answer("authentic", f"authentic.{assessment.pdf}", None), *unknown]
        return [answer("authentic", "authentic.later" if assessment.later_format else "authentic.no", False), *unknown]
    in_order, current = assessment.in_order, assessment.current
    has_resolved = in_order is InOrder.YES and any(each.resolved for each in assessment.remarks)
    comparisons = assessment.comparisons
    changed = [key for each in comparisons for key in each.changed]
    wording = "stale" if current is Current.NOT_SHOWN and assessment.stale else current
    if current is Current.NO and any(key.startswith("document/") for key in changed):
        wording = "no_document"
    # A later change can be adverse, so a file that is out of date shows only what was in order.
    was_in_order = in_order is InOrder.YES and current is Current.NO
    verdict = "outdated" if was_in_order else "resolved" if has_resolved else in_order
    post = _post_to_ask(assessment, language)
    return [
        answer("authentic", "authentic.attached", None)
        if assessment.pdf
        else answer("authentic", "authentic.yes", True),
        answer(
            "in_order",
            "in_order.other_load" if post else f"in_order.{verdict}",
            None if was_in_order else {InOrder.YES: True, InOrder.NO: False}.get(in_order),
            tuple(remark_text(each, language) for each in assessment.remarks),
            post=post,
        ),
        answer(
            "current",
            "current.undated" if current is Current.NOT_ASKED and assessment.as_of_ms is None else f"current.{wording}",
            None if current in (Current.NOT_ASKED, Current.NOT_SHOWN) else current is Current.YES,
            tuple(dict.fromkeys(_change_text(key, language) for key in changed)),
            time=time_text(assessment.as_of_ms or 0, 0),
            source=", ".join(dict.fromkeys(each.source for each in comparisons)),
            compared=time_text(min((each.as_of_ms for each in comparisons), default=0), 0),
        ),
    ]


def _post_to_ask(assessment: Assessment, language: str) -> str:
    """Return the post of entry, if a single crossing waits only for a doubt about other loads to end."""
    awaited = {each.topic for each in assessment.remarks if each.severity is Severity.PENDING and not each.resolved}
    is_only_doubt = assessment.in_order is InOrder.NOT_YET and awaited == {"objection"}
    return (
        _place(assessment.crossings[0].entry_post, language) if is_only_doubt and len(assessment.crossings) == 1 else ""
    )


def _change_text(key: str, language: str) -> str:
    """Name the record with this key, which has changed."""
    contract, _, subject = key.partition("/")
    if key == "document/":  # the file does not name it
        return translate(language, "answer.changed.unnamed_document")
    if contract == "document":
        kind, _, number = subject.partition("/")
        return translate(language, "answer.changed.document", kind=word(language, "box.document", kind), number=number)
    if contract == "documents":
        return translate(language, "answer.changed.documents")
    if contract in ("escort", "declaration"):
        return translate(language, f"answer.changed.{contract}", subject=subject)
    return translate(language, "answer.changed", record=key)


def remark_text(remark: Remark, language: str = "en") -> str:
    text = _sentence(remark, language) if remark.topic == "journey" else _labelled_value(remark, language)
    if remark.leg is not None:
        text = translate(language, "journey.at_leg", leg=remark.leg, text=text)
    if remark.resolved:
        return translate(language, "remark.resolved", text=text)
    is_marked = remark.severity in (Severity.PENDING, Severity.NOTICE)
    return translate(language, f"remark.{remark.severity}", text=text) if is_marked else text


def assessment_json(assessment: Assessment) -> dict[str, Any]:
    """Return the assessment as `comity verify --json` has it."""
    return {
        **{name: value for name, value in asdict(assessment).items() if value or name not in _ONLY_IF_TRUE},
        "in_order": assessment.in_order,
        "current": assessment.current,
        "remarks": [{**asdict(each), "text": remark_text(each)} for each in assessment.remarks],
    }


def _labelled_value(remark: Remark, language: str) -> str:
    subject = "" if remark.value == "tare" else remark.subject  # that of a tare is only the name of a field
    label = " ".join(filter(None, (translate(language, f"remark.{remark.topic}"), subject)))
    parts = [word(language, TOPICS[remark.topic].words, remark.value)]
    if (remark.topic, remark.value, remark.resolved) == ("import", "cancelled", False):
        parts = [translate(language, "remark.import.refused")]
    expected, seen = (
        mass(each, language) if isinstance(each, int) else each for each in (remark.expected, remark.seen)
    )
    if expected is not None:
        code = "timeline.found_goods" if remark.value == "undeclared" else "timeline.compared"
        parts.append(translate(language, code, expected=expected, seen="–" if seen is None else seen))
    elif seen is not None:
        parts.append(seen)
    if remark.answer:
        parts.append(word(language, "verdict", remark.answer))
    if source := alarm_source(remark.value, remark.seen):
        parts = [word(language, "alarm.state", alarm_state(remark.answer)), source]
    return labelled(language, label, translate(language, "timeline.one", each=tuple(parts)))


def _sentence(remark: Remark, language: str) -> str:
    """Word a gap of a journey, or a difference between its legs."""

    def spelled(value: int | str | None) -> str:
        if isinstance(value, int):
            return time_text(value, 0) if remark.value == "time" else mass(value, language)
        return value or translate(language, "check.none")

    values = {"subject": remark.subject, "expected": spelled(remark.expected), "seen": spelled(remark.seen)}
    return translate(language, f"journey.{remark.value}", **values)


def whereabouts(masses_g: Mapping[str, int], language: str = "en") -> str:
    """Say how much of a load is where."""
    places = (f"{word(language, 'timeline.account', place)} {mass(masses_g[place], language)}" for place in masses_g)
    return translate(language, "timeline.one", each=tuple(places))


def import_line(imported: ImportStatus | None, language: str = "en") -> str:
    """Say what became of an export's import, so that nobody takes silence for a release."""
    if imported is None:
        return translate(language, "answer.import", status=translate(language, "answer.import.not_shown"))
    status = _import_status(imported, language)
    if imported.is_refused:
        key = "answer.import.disposal" if imported.is_for_disposal else "answer.import.refused"
        status = translate(language, key, status=status)
    for difference in imported.differences:
        status = translate(language, f"answer.import.differs.{difference}", status=status)
    return translate(language, "answer.import.lot" if imported.is_lot else "answer.import", status=status)


def _import_status(imported: ImportStatus, language: str) -> str:
    if imported.state == "cancelled" and imported.is_lot:  # the other trucks' imports may not be recorded yet
        return translate(language, "answer.import.none_released")
    if imported.state != "released" and imported.is_for_disposal:
        return translate(language, "answer.import.not_released")
    if imported.state != "released":
        return translate(language, f"answer.import.{imported.state}")
    if not imported.released_g:
        return translate(language, "answer.import.no_mass")
    released = mass(imported.released_g, language)
    if not imported.has_every_mass:
        released = translate(language, "answer.import.at_least", mass=released)
    if imported.exported_g is None:
        return translate(language, "answer.import.released", mass=released)
    return translate(language, "answer.import.released_of", mass=released, exported=mass(imported.exported_g, language))


def _crossing(crossing: Overview, language: str) -> list[str]:
    lines = [translate(language, "answer.truck", vehicle=crossing.vehicle, carrier=crossing.carrier, mrn=crossing.mrn)]
    if crossing.request:
        lines.append(translate(language, "answer.request", request=crossing.request))
    for goods in crossing.goods:
        lines += [_goods(goods, language), import_line(goods.imported, language)]
    if not crossing.goods:
        lines.append(translate(language, "answer.empty"))
    if not ORDINARY_PLACES.issuperset(crossing.masses_g):
        lines.append(translate(language, "answer.whereabouts", places=whereabouts(crossing.masses_g, language)))
    way = {"exit": _place(crossing.exit_post, language), "entry": _place(crossing.entry_post, language)}
    if crossing.crossed_ms is None:
        return [*lines, translate(language, "answer.not_crossed", **way)]
    time = time_text(crossing.crossed_ms, crossing.entry_post.utc_offset_min or 0)
    return [*lines, translate(language, "answer.crossed", **way, time=time), *ending_lines(crossing, language)]


def ending_lines(crossing: Overview, language: str = "en") -> list[str]:
    """Say how a trip that has crossed was ended, if it was."""
    closed = [translate(language, "answer.closed")] if crossing.is_closed else []
    return [*closed, *onward_lines(crossing, language)]


def onward_lines(crossing: Overview, language: str = "en") -> list[str]:
    """Say where the goods were sent on to, if they were."""
    if crossing.onward_country is None:
        return []
    is_inland = crossing.onward_country == crossing.entry_post.code[:2]
    return [translate(language, "answer.inland" if is_inland else "answer.onward", country=crossing.onward_country)]


def _goods(goods: Goods, language: str) -> str:
    parts = [] if goods.mass_g is None else [mass(goods.mass_g, language)]
    if parts and goods.declared_g is not None and goods.declared_g != goods.mass_g:
        parts = [translate(language, "answer.of_declared", mass=parts[0], declared=mass(goods.declared_g, language))]
    parts += goods.items or [translate(language, "answer.goods_not_shown")]
    if goods.more_items:
        parts.append(translate(language, "answer.more_items", n=goods.more_items))
    return translate(language, "answer.goods", ucr=goods.ucr, each=tuple(parts))


def _place(place: Place, language: str) -> str:
    name = place.names.get(language) or place.names.get("en")
    return f"{name} ({place.code[:2]})" if name else place.code


def time_text(at_ms: int, offset_min: int) -> str:
    hours, minutes = divmod(abs(offset_min), 60)
    zone = f"{'-' if offset_min < 0 else '+'}{hours}{f':{minutes:02}' if minutes else ''}" if offset_min else ""
    return f"{datetime.fromtimestamp(at_ms // 1000, UTC) + timedelta(minutes=offset_min):%Y-%m-%d %H:%M} UTC{zone}"
