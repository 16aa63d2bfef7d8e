"""The import report: every value of a file, what became of it, and what is wrong.

A reader registers each non-empty value with `Report.add` (`xml.parse` does so for XML). A value starts as not carried,
so one that the reader overlooks still appears in the report. Reading a value with `take`, `decimal`, `integer` or
`date` marks it as mapped; `derive` marks it as used without being copied; `skip` gives a better reason for leaving it.
Problems and warnings are messages of the catalogue (`api/messages`), so that the console can translate them.
"""

import datetime
import enum
import re
import unicodedata
from collections import Counter
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from decimal import Decimal
from typing import TYPE_CHECKING, Any

from comity._api.documents.formats.codes import CodeTable
from comity._api.documents.formats.questions import Question
from comity._api.messages import Message, message_json, plain

if TYPE_CHECKING:
    from comity._contracts.proofs.journey.comparison import Arrival

MAX_SHOWN_CHARS = 120
NO_PLACE = "the shared declaration has no such field"
# 18 + 10 digits fit the default precision of `decimal`, so no value is rounded.
_DECIMAL = re.compile(r"\+?(\d{1,18}(\.\d{0,10})?|\.\d{1,10})", re.ASCII)
_ROOT = re.compile(r"[.\[]")
_ITEM = re.compile(r"items\[(\d+)\]")
_DATE = re.compile(r"(\d{4})-?(\d\d)-?(\d\d)(?:[T Z+-].*|\d{6})?", re.ASCII)


class ValueDisposition(enum.StrEnum):
    """What a conversion did with one value of the input."""

    MAPPED = "mapped"
    DERIVED = "derived"
    NOT_CARRIED = "not carried"
    FAULT = "fault"


@dataclass(frozen=True, slots=True)
class Problem:
    """A reason why the declaration cannot be lodged. `path` and `line` locate it in the file, if it is there."""

    message: Message
    field: str = ""
    path: str = ""
    line: int = 0

    def __str__(self) -> str:
        return ": ".join(filter(None, (self.path, self.field, self.message)))

    def as_dict(self) -> dict[str, Any]:
        return plain(
            {"field": self.field, "path": self.path, "line": self.line, "message": self.message}
            | message_json(self.message)
        )


class Value:
    """One element, attribute or cell. `to` arguments name a field of the model, such as `items[0].value`."""

    __slots__ = ("fate", "line", "path", "report", "text", "to", "why")

    def __init__(self, report: Report, path: str, line: int, text: str) -> None:
        self.report = report
        self.path = path
        self.line = line
        # Editors indent and wrap text, and macOS decomposes letters. Neither may change the declaration.
        self.text = unicodedata.normalize("NFC", " ".join(text.split())) if text else ""
        self.fate = ValueDisposition.NOT_CARRIED
        self.to = ""
        self.why = NO_PLACE

    def take(self, to: str) -> str:
        """Return the text and mark it as mapped."""
        self._mark(ValueDisposition.MAPPED, to, "")
        return self.text

    def derive(self, to: str, why: str) -> str:
        """Return the text and record that it helped to decide a field, as a unit or a flag does."""
        self._mark(ValueDisposition.DERIVED, to, why)
        return self.text

    def skip(self, why: str) -> None:
        """Record why the value is not carried."""
        self._mark(ValueDisposition.NOT_CARRIED, "", why)

    def fault(self, to: str, message: Message) -> None:
        """Record a problem here. Word the message as "expected ..., got ..."."""
        self.fate, self.to, self.why = ValueDisposition.FAULT, to, message
        self.report.problem(message, to, self.path, self.line)

    def decimal(self, to: str) -> Decimal | None:
        """Take a non-negative number. Return None if the value is empty or wrong."""
        if not self.take(to):
            return None
        if not _DECIMAL.fullmatch(self.text):
            self.fault(to, Message("import.number", got=f"{self.text!r:.60}"))
            return None
        return Decimal(self.text)

    def integer(self, to: str) -> int | None:
        """Take a non-negative whole number. Return None if the value is empty or wrong."""
        number = self.decimal(to)
        if number is not None and number != number.to_integral_value():
            self.fault(to, Message("import.whole_number", got=f"{self.text!r:.60}"))
            return None
        return None if number is None else int(number)

    def date(self, to: str) -> datetime.date | None:
        """Take a date written as YYYY-MM-DD or YYYYMMDD, ignoring any time. Return None if it is empty or wrong."""
        if not self.take(to):
            return None
        found = _DATE.fullmatch(self.text)
        try:
            return datetime.date.fromisoformat("-".join(found.groups()) if found else "")
        except ValueError:
            self.fault(to, Message("import.date", got=f"{self.text!r:.60}"))
            return None

    def code(self, to: str, table: CodeTable) -> str:
        """Take a national code and return the standard one. A code that the table lacks is a problem."""
        if not self.take(to):
            return ""
        standard = table.to_standard(self.text)
        if not standard:
            self.fault(to, Message("import.code_not_in_table", table=table.name, got=f"{self.text!r:.60}"))
        return standard

    def _mark(self, fate: ValueDisposition, to: str, why: str) -> None:
        if self.fate is not ValueDisposition.FAULT:
            self.fate, self.to, self.why = fate, to, why

    def as_dict(self) -> dict[str, Any]:
        shown = self.text if len(self.text) <= MAX_SHOWN_CHARS else self.text[: MAX_SHOWN_CHARS - 1] + "…"
        entry = {"path": self.path, "line": self.line, "value": shown, "fate": self.report.vocabulary.word_for(self)}
        return entry | {name: text for name, text in (("to", self.to), ("why", self.why)) if text}


@dataclass(frozen=True, slots=True)
class Vocabulary:
    """The words in which a report says what became of its values."""

    words: Sequence[str] = tuple(each.value for each in ValueDisposition)
    word_for: Callable[[Value], str] = lambda value: value.fate.value


@dataclass(frozen=True, slots=True)
class Request:
    """What a file asks for. `kind` is that of the statement, or is empty if the file names an unknown one."""

    kind: str
    reason: str = ""


class Report:
    """Collects the values, problems, warnings and notes of one import."""

    def __init__(self) -> None:
        self.values: list[Value] = []
        self.questions: list[Question] = []
        self.stated_totals: dict[str, str] = {}  # what the file itself gives for the whole, to show
        self.vocabulary = Vocabulary()
        # Of a message that says what it asks for. It also names its UCR, so none is derived.
        self.request: Request | None = None
        self.escort: dict[str, Any] = {}  # seals, transport and itinerary, for planning the movement
        self.uninvoiced_items: set[int] = set()  # the positions of those whose value is only statistical
        # The rest is filled in for spreadsheets only.
        self.is_goods_list = False
        self.doubts: list[Question] = []  # about the layout, which one confirmation settles
        self.articles: list[str] = []  # of the items
        self.sheets: list[dict[str, Any]] = []  # the tables as they were read
        self.mapping: dict[str, Any] = {}  # that was applied
        self.answers_used: dict[str, bool] = {}  # for each answer about a row or column, whether there is one
        self.mappings_to_save: list[dict[str, Any]] = []  # one for each file
        self.texts_above: list[str] = []  # the values above the first file's table, each with its label
        self._references: list[str] = []  # unread numbers above the table
        self.shows_saved_buyer = False  # the first file has evidence of the buyer that is saved for its supplier
        # Dicts serve as ordered sets: the same finding is reported once.
        self._problems: dict[Problem, None] = {}
        self._warnings: dict[Message, None] = {}
        self.arrivals: list[Arrival] = []  # the goods of earlier legs that the declaration cites
        self.cites_sealed_texts = False
        self.seals: list[str] = []  # that the file names: they are compared with those that arrived, and not shared
        self._notes: dict[str, None] = {}

    @property
    def problems(self) -> list[Problem]:
        return list(self._problems)

    @property
    def warnings(self) -> list[Message]:
        return list(self._warnings)

    @property
    def notes(self) -> list[str]:
        return list(self._notes)

    def add(self, path: str, line: int, text: str) -> Value:
        """Register a value, such as `add("Sheet1!C7", 7, "24500")`. An empty one is returned but not listed."""
        value = Value(self, path, line, text)
        if value.text:
            self.values.append(value)
        return value

    def problem(self, message: Message, field: str = "", path: str = "", line: int = 0) -> None:
        """Record something that prevents lodging. Required fields that are missing are found later, for all formats."""
        self._problems[Problem(message, field, path, line)] = None

    def ask(self, question: Question) -> None:
        """Record a doubt, which prevents lodging until it is answered."""
        self.problem(question.message, path=question.path)
        self.offer(question)

    def offer(self, question: Question) -> None:
        """Record the answers to a problem that is recorded already."""
        self.questions.append(question)

    def warn(self, message: Message) -> None:
        """Record something that the user must see first, although the declaration can be lodged."""
        self._warnings[message] = None

    def drop_document(self, name: str, why: Message) -> None:
        """Warn that a document or certificate of the file is not carried."""
        self.warn(Message("import.document_dropped", name=name, why=why))

    def note(self, message: str) -> None:
        """Record a decision that the reader made for the user."""
        self._notes[message] = None

    def discard(self, fields: Collection[str], why: str) -> None:
        """Mark the values that went into these fields as not carried, and forget their problems."""
        fields = set(fields)
        if not fields:
            return
        self._problems = {each: None for each in self._problems if not _is_within(each.field, fields)}
        # Most values belong to items, and most discarded fields do not.
        roots = tuple({_ROOT.split(field, maxsplit=1)[0] for field in fields})
        for value in self.values:
            if value.to.startswith(roots) and _is_within(value.to, fields):
                value.fate, value.to, value.why = ValueDisposition.NOT_CARRIED, "", why

    def approximate(self, fields: Collection[str], why: str) -> None:
        """Mark the values that went into these fields as derived, because they are not carried exactly."""
        for value in self.values if fields else ():
            if value.fate is ValueDisposition.MAPPED and value.to in fields:
                value.derive(value.to, why)

    def renumber_items(self, positions: Mapping[int, int]) -> None:
        """Record that the items have moved to other positions."""

        def moved(field: str) -> str:
            found = _ITEM.match(field)
            return f"items[{positions.get(int(found[1]), found[1])}]{field[found.end() :]}" if found else field

        for value in self.values:
            value.to = moved(value.to)
        self._problems = {replace(each, field=moved(each.field)): None for each in self._problems}

    def absorb(self, other: Report, prefix: str) -> None:
        """Take over the report of a second file, whose paths get this prefix."""
        for value in other.values:
            value.report, value.path = self, prefix + value.path
        self.values += other.values
        for problem in other.problems:
            self.problem(problem.message, problem.field, (prefix + problem.path).rstrip(":"), problem.line)
        self.questions += [replace(each, path=(prefix + each.path).rstrip(":")) for each in other.questions]
        self.doubts += [replace(each, path=(prefix + each.path).rstrip(":")) for each in other.doubts]
        for sheet in other.sheets:
            self.sheets.append(sheet | {"header": [each | {"path": prefix + each["path"]} for each in sheet["header"]]})
        self.answers_used |= {
            key: used or self.answers_used.get(key, False) for key, used in other.answers_used.items()
        }
        self.mappings_to_save += other.mappings_to_save
        self.stated_totals = other.stated_totals | self.stated_totals
        self._warnings |= other._warnings
        self._notes |= other._notes

    def counts(self) -> dict[str, int]:
        counted = Counter(map(self.vocabulary.word_for, self.values))
        return {word: counted[word] for word in self.vocabulary.words}


def parent_field(field: str) -> str:
    """Return `items[0]` for `items[0].value`, `items` for `items[0]`, and an empty string for `items`."""
    return field[: max(field.rfind("."), field.rfind("["), 0)]


def _is_within(field: str, fields: set[str]) -> bool:
    while field and field not in fields:
        field = parent_field(field)
    return bool(field)
