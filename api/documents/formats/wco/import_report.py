"""The report of a WCO import: every element and attribute that has a value, and what the import did with it.

Each value appears once, in document order. Its disposition is one that the mapping table allows, or FAULT, or NOWHERE.
If the payload has no field for a value, the report gives the reason.
"""

from collections import Counter
from dataclasses import dataclass
from typing import Any

from comity._api.documents.formats.wco.field_locations import REPEATABLE_ELEMENTS
from comity._api.documents.formats.wco.mapping import UNNAMED, ValueDisposition, row_of
from comity._api.documents.formats.wco.xml_reader import Element
from comity._api.messages import Message, message_json, plain

MAX_SHOWN_CHARS = 120


@dataclass(frozen=True, slots=True)
class Problem:
    """An error that prevents signing the document. `path` and `line` locate the element, if there is one."""

    message: Message
    field: str  # a payload field, or `subject`
    path: str = ""
    line: int = 0

    def __str__(self) -> str:
        where = f"{self.path}, line {self.line}: " if self.path else ""
        return f"{where}{self.field}: {self.message}" if self.field else f"{where}{self.message}"

    def as_dict(self) -> dict[str, Any]:
        return plain(
            {"field": self.field, "path": self.path, "line": self.line, "message": self.message}
            | message_json(self.message)
        )


@dataclass(slots=True, eq=False)
class Leaf:
    """One value of the document (a leaf element or an attribute), and what the import did with it."""

    path: str
    pattern: str
    line: int
    value: str
    fate: ValueDisposition = ValueDisposition.NOWHERE
    to: str = ""
    why: str = ""

    def as_dict(self) -> dict[str, Any]:
        shown = self.value if len(self.value) <= MAX_SHOWN_CHARS else self.value[: MAX_SHOWN_CHARS - 1] + "…"
        document: dict[str, Any] = {"path": self.path, "line": self.line, "value": shown, "fate": self.fate.value}
        document.update({"to": self.to} if self.to else {}, **({"why": self.why} if self.why else {}))
        return document


def one_line(text: str) -> str:
    """Collapse whitespace, because XML editors indent the text between tags."""
    return " ".join(text.split())


class ValueTracker:
    """Tracks every value (leaf element or attribute) of one document, and the problems found in it."""

    def __init__(self, root: Element) -> None:
        self.all: list[Leaf] = []
        self.problems: list[Problem] = []
        self._seen_problems: set[Problem] = set()
        self._by_place: dict[tuple[int, str], Leaf] = {}
        for element in root.walk():
            self._add_leaves(element)

    def _add_leaves(self, element: Element) -> None:
        if element.children and not element.attributes:
            return
        path, pattern = element.path, element.pattern
        places = [(f"@{name}", value) for name, value in element.attributes]
        if not element.children:
            places.insert(0, ("", element.text))
        for suffix, value in places:
            row = row_of(pattern + suffix)
            why = (
                UNNAMED if row is None else row.to if row.fate is ValueDisposition.NOWHERE else f"not needed: {row.to}"
            )
            if not value.strip():
                why = "empty"
            leaf = Leaf(path + suffix, pattern + suffix, element.line, one_line(value), why=why)
            self.all.append(leaf)
            self._by_place[id(element), suffix.removeprefix("@")] = leaf

    def leaf(self, element: Element, attribute: str = "") -> Leaf | None:
        return self._by_place.get((id(element), attribute))

    def value(self, element: Element | None) -> str:
        """Return a leaf's value without marking it as used, or "" if there is none."""
        leaf = None if element is None else self.leaf(element)
        return "" if leaf is None else leaf.value

    def take(self, element: Element | None, fate: ValueDisposition, to: str, attribute: str = "") -> str:
        """Return a leaf's value and record its use, or return "" if there is none."""
        leaf = None if element is None else self.leaf(element, attribute)
        if leaf is None or not leaf.value:
            return ""
        leaf.fate, leaf.to, leaf.why = fate, to, ""
        return leaf.value

    def pass_over(self, element: Element | None, why: str) -> None:
        """Mark a leaf as dropped, with a more specific reason than the mapping table's."""
        leaf = None if element is None else self.leaf(element)
        if leaf is not None and leaf.value:
            leaf.fate, leaf.to, leaf.why = ValueDisposition.NOWHERE, "", why

    def fault(self, element: Element | None, field: str, message: Message, attribute: str = "") -> None:
        """Record a problem with a leaf or an element, or (with None) with something that is missing."""
        leaf = None if element is None else self.leaf(element, attribute)
        if leaf is not None:
            leaf.fate, leaf.to, leaf.why = ValueDisposition.FAULT, field, message
            problem = Problem(message, field, leaf.path, leaf.line)
        elif element is not None:
            problem = Problem(message, field, element.path, element.line)
        else:
            problem = Problem(message, field)
        # An element that is reached by two paths would be reported twice.
        if problem not in self._seen_problems:
            self._seen_problems.add(problem)
            self.problems.append(problem)

    def one(self, parent: Element | None, *names: str) -> Element | None:
        """Return the single element at a path, or None. If there are several, record a problem and use the first."""
        element = parent
        for name in names:
            if element is None:
                return None
            found = element.named(name)
            if len(found) > 1:
                self.fault(found[1], "", Message("sheet.several_units", what=name, got=len(found)))
            element = found[0] if found else None
        return element

    def at(self, parent: Element, path: str) -> list[Element]:
        """Return all elements at a path, in document order."""
        found = [parent]
        for name in path.split("/"):
            if name in REPEATABLE_ELEMENTS:
                found = [child for element in found for child in element.named(name)]
            else:
                found = [child for element in found if (child := self.one(element, name)) is not None]
        return found

    def given_instead(self, fields: list[str]) -> None:
        """Mark these fields as overridden by the user, and discard the document's values and problems for them."""

        given = set(fields)

        def replaced(field: str) -> bool:
            """Return whether the field, or one that contains it, is overridden."""
            while field and field not in given:
                field = field[: max(field.rfind("."), field.rfind("["), 0)]
            return bool(field)

        self.problems = [problem for problem in self.problems if not replaced(problem.field)]
        for leaf in self.all:
            if leaf.fate in (
                ValueDisposition.FIELD,
                ValueDisposition.COMMERCIAL,
                ValueDisposition.FAULT,
                ValueDisposition.SUBJECT,
            ) and replaced(leaf.to):
                leaf.fate, leaf.to, leaf.why = ValueDisposition.NOWHERE, "", "overridden by the user"

    def counts(self) -> dict[str, int]:
        counted = Counter(leaf.fate for leaf in self.all)
        return {fate.value: counted[fate] for fate in ValueDisposition}
