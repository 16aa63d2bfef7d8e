"""Reads the section `[routine]` of a connector's file."""

import re
from collections.abc import Callable
from functools import partial

from comity._api.connect.config import ROUTINE_STEPS, Routine, RoutineRule
from comity._contracts.kernel.identifiers import IdentifierError, parse_participant_id, parse_place
from comity._nodes.config.declared import read_table
from comity._nodes.config.table import ConfigTable

_PATTERNS = {
    "posts": (r"[A-Z]{2}([A-Z2-9]{3}|/[A-Z0-9-]+)", "the code of a post, such as KZ/BAKHTY"),
    "goods": (r"[0-9]{2,10}", "the first 2 to 10 digits of a tariff code"),
}

_OF_ONE_STEP = {
    **dict.fromkeys(("receivers", "yards", "trucks", "needs_named_carrier"), "plan"),
    "needs_attested_tare": "start",
}


def read_routine(table: ConfigTable, read_secrets: Callable[[ConfigTable], tuple[str, ...]]) -> Routine:
    """Raises ConfigError."""
    rules = {step: _rule(step, table.subtable(step)) for step in ROUTINE_STEPS if step in table}
    secret = read_secrets(table)[0] if "secret_file" in table else ""
    cancels_unused_plans = table.flag("cancels_unused_plans", False)
    table.end()
    if not rules:
        raise table.fault("plan", f"expected a section for at least one of {', '.join(ROUTINE_STEPS)}")
    if not secret and any(each.officer_percent for each in rules.values()):
        raise table.fault("secret_file", "officer_percent needs it: `comity connect secret FILE` makes one")
    return Routine(rules, secret.encode(), cancels_unused_plans)


def _rule(step: str, table: ConfigTable) -> RoutineRule:
    if step == "plan" and "officer_percent" in table:
        raise table.fault("officer_percent", "a carrier could repeat its request: set it in [routine.start]")
    by_firm = {"yards": partial(_by_firm, parse_place), "trucks": partial(_by_firm, _parse_id_pattern)}
    readers = dict.fromkeys(("posts", "goods", "carriers", "receivers"), _names) | by_firm
    return read_table(
        RoutineRule, table, readers, without=tuple(name for name, own in _OF_ONE_STEP.items() if own != step)
    )


def _by_firm(parse: Callable[[str], object], table: ConfigTable, key: str) -> dict[str, tuple[str, ...]]:
    by_firm = table.subtable(key)
    listed = {firm: by_firm.one_or_more_texts(firm) for firm in by_firm.left()}
    for firm, texts in listed.items():
        try:
            parse_participant_id(firm)
            for text in texts:
                parse(text)
        except IdentifierError as error:
            raise by_firm.fault(firm, str(error)) from error
    return listed


def _parse_id_pattern(pattern: str) -> object:
    return parse_participant_id(pattern.replace("*", "0"))


def _names(table: ConfigTable, key: str) -> tuple[str, ...]:
    names = table.texts(key)
    if not names:  # an empty list looks like "none", and would mean "all"
        raise table.fault(key, "expected at least one entry: remove this key, or the whole section")
    for name in names:
        if key in _PATTERNS:
            if not re.fullmatch(_PATTERNS[key][0], name):
                raise table.fault(key, f"expected {_PATTERNS[key][1]}, got {name!r}")
            continue
        try:
            parse_participant_id(name)
        except IdentifierError as error:
            raise table.fault(key, str(error)) from error
    return names
