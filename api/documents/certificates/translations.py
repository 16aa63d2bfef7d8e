"""Translates and formats the texts of a printed crossing certificate, in English, Russian, Kazakh and Chinese.

The translations come from `api/messages/verify.json`, which the verification page also uses.

Times are printed in UTC, as on the ledger, next to each country's official time. Zones and the names of posts come
from the corridor, by default the pilot. Text from statements is not escaped here; the layout does that.
"""

from collections.abc import Callable, Collection, Mapping, Sequence
from datetime import UTC, datetime, timedelta
from typing import Any

from comity._api import messages
from comity._api.documents.money import MINOR_UNIT_DIGITS, USUAL_MINOR_UNIT_DIGITS
from comity._api.messages.formatting import DAY_FIRST, labelled, mass, number_text, translate, word
from comity._contracts.corridors.in_force import pilot_corridor
from comity._contracts.escort.alarms import alarm_state
from comity._contracts.event_traits import events_with
from comity._contracts.kernel.corridor import Corridor, format_offset
from comity._contracts.kernel.note_roles import lifter_in
from comity._contracts.proofs.certificate_check import CertificateReport
from comity._contracts.proofs.crossing_history import CrossingHistory, HistoryEvent, is_certificate_kind

LANGUAGES = messages.LANGUAGES
WORDS = messages.catalogue("verify")


EVENTS: dict[str, str] = {
    kind: translations[0]
    for key, translations in WORDS.items()
    if key.startswith("event.") and is_certificate_kind(kind := key.removeprefix("event."))
}
_OPEN_OUTCOME = events_with("outcome")


def join_translations(languages: Sequence[str], translations: Callable[[str], str]) -> str:
    """Join a text's translations with slashes, omitting duplicates."""
    return " / ".join(dict.fromkeys(translations(language) for language in languages))


def utc(at_ms: int) -> str:
    return _moment(at_ms).strftime("%Y-%m-%d %H:%M:%S")


def local(at_ms: int, country: str, language: str = "en", corridor: Corridor | None = None) -> str:
    """Format a time in a country's official time zone, to the minute. Return "" if the zone is unknown."""
    offset_min = (corridor or pilot_corridor()).utc_offset_min(country)
    if offset_min is None:
        return ""
    spelled = "%d.%m.%Y %H:%M" if language in DAY_FIRST else "%Y-%m-%d %H:%M"
    return (_moment(at_ms) + timedelta(minutes=offset_min)).strftime(spelled)


def offset(country: str, corridor: Corridor | None = None) -> str:
    """Name a country's zone, such as `UTC+5:30`. Return "" if it is unknown, or is UTC itself."""
    minutes = (corridor or pilot_corridor()).utc_offset_min(country)
    if not minutes:
        return ""
    spelled = format_offset(minutes)
    return f"UTC{spelled[0]}{spelled[1:].removeprefix('0').removesuffix(':00')}"


def _moment(at_ms: int) -> datetime:
    return datetime.fromtimestamp(at_ms // 1000, UTC)


def money(value: Mapping[str, Any], language: str = "en") -> str:
    """Format an amount of money, which the ledger stores in the currency's minor unit."""
    amount, currency = value["amount"], value["currency"]
    digits = MINOR_UNIT_DIGITS.get(currency, USUAL_MINOR_UNIT_DIGITS)
    whole, rest = divmod(amount, 10**digits)
    return f"{number_text(whole, f'{rest:0{digits}}' if digits else '', language)}\u00a0{currency}"


def duration(took_ms: int, language: str = "en") -> str:
    minutes = took_ms // 60_000
    days, hours, minutes = minutes // 1440, minutes % 1440 // 60, minutes % 60
    parts = ((days, "unit.d"), (hours, "unit.h"), (minutes, "unit.min"))
    return " ".join(translate(language, unit, n=count) for count, unit in parts if count) or translate(
        language, "paper.short"
    )


def place(text: str, language: str = "en", corridor: Corridor | None = None) -> str:
    """Format a border post as its translated name and its code."""
    code, name = text.partition("@")[0], (corridor or pilot_corridor()).post_name(text, language)
    return text if name == code else f"{name} ({code})"


def event_title(logged: HistoryEvent, language: str = "en") -> str:
    title = word(language, "event", logged.statement.kind)
    as_declared = logged.event == "unload" and logged.payload["as_declared"]
    return f"{title}, {translate(language, 'paper.as_declared')}" if as_declared else title


def event_details(logged: HistoryEvent, language: str = "en", alarms: Collection[int] = ()) -> list[str]:
    """Return the details of a timeline event. The list has the same length in every language.

    `alarms` has the numbers of the findings that report an alarm.
    """
    payload = dict(logged.payload)
    answered = payload.get("findings", ()) if logged.event == "answer" else ()
    is_about_alarm = bool(answered) and all(number in alarms for number in answered)
    parts = [word(language, "alarm.state", alarm_state(payload.pop("verdict")))] if is_about_alarm else []
    if logged.event == "note" and (lifter := lifter_in(payload)):
        parts.append(translate(language, "timeline.hold_lifted", name=lifter))
    parts += payload_details(payload, language)
    if logged.happened_ms is not None and logged.event in _OPEN_OUTCOME:
        parts.append(translate(language, "timeline.then", state=word(language, "movement.state", logged.state)))
    if logged.is_withheld:
        parts.append(translate(language, "timeline.withheld"))
    if logged.lapsed:
        parts.insert(0, translate(language, "paper.lapsed", state=word(language, "movement.state", logged.lapsed)))
    return parts


def payload_details(payload: Mapping[str, Any], language: str = "en") -> list[str]:
    """Describe a payload's fields for a reader, in a fixed order."""
    return [words(payload, language) for name, words in _DETAILS if name in payload]


def _seals(payload: Mapping[str, Any], language: str) -> str:
    seals = payload["seals"]
    if not seals:
        return translate(language, "paper.no_seals")
    if any("class" in seal for seal in seals):
        shown = ", ".join(f"{seal['id']} ({seal['class']})" for seal in seals)
        return labelled(language, translate(language, "field.seals"), shown)
    bad = [f"{seal['id']} {word(language, 'seal.state', seal['state'])}" for seal in seals if seal["state"] != "intact"]
    if bad:
        return labelled(language, translate(language, "field.seals"), ", ".join(bad))
    return translate(language, "paper.intact", n=len(seals))


def incident(payload: Mapping[str, Any], language: str = "en") -> str:
    """Describe an incident, and the affected seal if there is one."""
    happened = f"{payload['code']}: {word(language, 'incident', payload['code'])}"
    return f"{happened}, {payload['seal']}" if "seal" in payload else happened


def _text(name: str) -> Callable[[Mapping[str, Any], str], str]:
    return lambda payload, _: str(payload[name])


def _texts(name: str) -> Callable[[Mapping[str, Any], str], str]:
    return lambda payload, _: ", ".join(map(str, payload[name]))


def _value(name: str) -> Callable[[Mapping[str, Any], str], str]:
    return lambda payload, language: word(language, "value", str(payload[name]))


def _field(name: str) -> Callable[[Mapping[str, Any], str], str]:
    return lambda payload, language: labelled(language, translate(language, f"field.{name}"), str(payload[name]))


def _listed(name: str) -> Callable[[Mapping[str, Any], str], str]:
    return lambda payload, language: labelled(language, translate(language, f"field.{name}"), ", ".join(payload[name]))


def _onward(payload: Mapping[str, Any], language: str) -> str:
    onward = payload["onward"]
    return labelled(language, translate(language, "field.onward"), f"{onward['country']}, {onward['number']}")


def legal_basis(basis: Mapping[str, Any], language: str = "en") -> str:
    return translate(language, "paper.article", agreement=basis["agreement"], article=basis["article"])


_DETAILS: tuple[tuple[str, Callable[[Mapping[str, Any], str], str]], ...] = (
    ("code", incident),
    ("number", _field("number")),
    ("control", _value("control")),
    ("result", _value("result")),
    ("decision", _value("decision")),
    ("mass_g", lambda payload, language: mass(payload["mass_g"], language)),
    ("not_weighed", _field("not_weighed")),
    ("mass_reason", _text("mass_reason")),
    ("seals", _seals),
    ("unsealed", _field("unsealed")),
    ("taken_off", _listed("taken_off")),
    # Only for an unloading: the plan's declarations have their own sections.
    ("declarations", lambda payload, each: _listed("declarations")(payload, each) if "as_declared" in payload else ""),
    ("empty", lambda payload, language: translate(language, "field.empty") if payload["empty"] else ""),
    ("not_done", _field("not_done")),
    ("onward", _onward),
    (
        "in_place_of",
        lambda payload, language: labelled(
            language, translate(language, "field.in_place_of"), word(language, "value", payload["in_place_of"])
        ),
    ),
    ("found", _texts("found")),
    ("legal_basis", lambda payload, language: legal_basis(payload["legal_basis"], language)),
    ("vehicle", _text("vehicle")),
    ("findings", _texts("findings")),
    ("verdict", lambda payload, language: word(language, "verdict", payload["verdict"])),
    ("reason_code", lambda payload, language: word(language, "reason", payload["reason_code"])),
    ("reasons", _texts("reasons")),
    ("reason", _text("reason")),
    ("note", _text("note")),
)


def state_words(history: CrossingHistory | CertificateReport, language: str = "en") -> str:
    return word(language, "movement.state", history.state)
