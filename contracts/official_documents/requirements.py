"""Which goods need which kind of document, in each direction. Nothing is required until both authorities agree.

A rule is a text: `all`, or the beginnings of tariff codes separated by spaces. A minus sign marks an exception, and the
longest match decides. So `10 12 -1006` is cereals and oilseeds, except rice.
"""

import re

from comity._contracts.kernel.identifiers import IdentifierError
from comity._contracts.kernel.working_set import WorkingSet

ALL = "all"
MAX_RULE_CHARS = 4_096
_match_term = re.compile(r"all|-?(?:[0-9]{2}){1,5}").fullmatch


def parse_rule(text: str) -> str:
    """Check the text of a rule."""
    if len(text) > MAX_RULE_CHARS:
        raise IdentifierError("rule", MAX_RULE_CHARS, f"at most {MAX_RULE_CHARS} characters", str(len(text)))
    position = 1
    seen = set()
    for term in text.split(" "):
        if not _match_term(term):
            expected = "all, or 2, 4, 6, 8 or 10 digits of a tariff code, with a minus sign for an exception"
            raise IdentifierError("rule", position, expected, repr(term[:20]))
        if term.lstrip("-") in seen:
            raise IdentifierError("rule", position, "each code once", repr(term))
        seen.add(term.lstrip("-"))
        position += len(term) + 1
    if all(term.startswith("-") for term in text.split(" ")):
        raise IdentifierError("rule", 1, "goods that need the document", "only exceptions")
    return text


class Rule:
    """A parsed rule. The empty text requires nothing."""

    def __init__(self, text: str) -> None:
        self._terms = {"" if term == ALL else term.lstrip("-"): not term.startswith("-") for term in text.split()}

    def applies_to(self, code: str) -> bool:
        """Return whether goods with this tariff code need the document. An empty truck has the code `""`.

        A declaration that gives fewer digits than a term may contain such goods, so it needs the document.
        """
        if code and any(needed and term.startswith(code) for term, needed in self._terms.items()):
            return True
        for digits in range(len(code), -1, -1):
            if code[:digits] in self._terms:
                return self._terms[code[:digits]]
        return False


def requirements_key(exporting: str, importing: str) -> str:
    return f"documents/required/{exporting}/{importing}"


def requirements(working: WorkingSet, exporting: str, importing: str) -> dict[str, str]:
    """Return the rule of each kind that is required of goods going from one authority to the other."""
    row = working.row(requirements_key(exporting, importing)) or ()
    return {str(row[at]): str(row[at + 1]) for at in range(0, len(row), 2)}


def put_requirement(working: WorkingSet, exporting: str, importing: str, kind: str, rule: str | None) -> None:
    """Set the rule of a kind. None ends the requirement."""
    rules = requirements(working, exporting, importing) | {kind: rule or ""}
    row = tuple(value for name in sorted(rules) if rules[name] for value in (name, rules[name]))
    working.put(requirements_key(exporting, importing), row or None)
