"""The rule set's order of reading, and its guards' references to the manual, stay complete."""

import re
from itertools import pairwise
from pathlib import Path

from comity._contracts.escort import rules as _rules

FOLDER = Path(_rules.__file__).resolve().parent


def test_the_order_of_reading_names_every_file_once():
    named = re.findall(r"`(\w+)`", _rules.__doc__.partition("in this order")[2])
    assert sorted(named) == sorted(path.stem for path in FOLDER.glob("[a-z]*.py"))


def test_every_guard_names_a_rule_or_a_heading_of_the_manual():
    pages = ("border-rules", "readings", "terminals", "documents", "verdicts", "corrections", "recalls")
    text = "".join((FOLDER.parents[2] / f"docs/reference/{page}.md").read_text() for page in pages)
    headings = re.findall(r"(?m)^##+ (.+)", text)
    citation = re.compile(rf'# (Rules? [1-6]\b|"({"|".join(map(re.escape, headings))})")')
    comments = [
        (path.name, number, above)
        for path in (*FOLDER.glob("*.py"), FOLDER.parent / "base/guards.py")
        for number, (above, line) in enumerate(pairwise(path.read_text().splitlines()), 2)
        if line.lstrip().startswith(("@refuses", "@checks_result"))
    ]
    assert comments
    assert [each for each in comments if not citation.search(each[2])] == []
