"""The rule set of version 4 and later: its flags, and the kinds that it stores."""

import re
from dataclasses import fields
from pathlib import Path

from comity._contracts import escort
from comity._contracts.escort.versions import Rules

SOURCES = {path: path.read_text(encoding="utf-8") for path in Path(escort.__file__).parent.rglob("*.py")}


def asked_for(name):
    return {path.name for path, text in SOURCES.items() if re.search(rf"\brules\.{name}\b", text)}


def test_some_rule_asks_for_each_flag():
    assert [each.name for each in fields(Rules) if not asked_for(each.name)] == []


def test_no_rule_asks_for_the_number_of_a_version():
    assert asked_for("version") == {"versions.py", "definition.py"}
