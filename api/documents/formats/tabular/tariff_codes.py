"""Gives items the tariff codes that a mapping has for their products.

A product is its article, or else its name, together with its specification. A code that the user gives now may leave
out the specification, if the file has only one for that name. It is saved with it, so it never serves another.
"""

import re
import shlex
from collections import defaultdict
from collections.abc import Mapping, Sequence
from itertools import zip_longest

from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.model import Item
from comity._api.documents.formats.report import Report
from comity._api.documents.formats.tabular.listing import Line
from comity._api.documents.formats.tabular.mapping import lookup_key
from comity._api.documents.formats.tabular.numbers import CODE_LENGTHS
from comity._api.messages import Message, message_of
from comity._ledger.parsing.codes import code_digits
from comity._ledger.parsing.text import UnparsableInput

_SUGGESTED = 5


def product_key(name: str, specification: str) -> str:
    return f"{name} | {specification}" if specification else name


def supply_codes(items: Sequence[Item], given: Mapping[str, str], report: Report, lines: Sequence[Line] = ()) -> None:
    """Complete the items from the given codes and from the report's saved mappings, to which the given ones are added.

    `lines` are the items' rows, if they are those of one table.
    """
    saved = {key: code for each in report.mappings_to_save for key, code in each.get("codes", {}).items()}
    codes = {lookup_key(key): code for key, code in (*saved.items(), *given.items()) if code.strip()}
    to_save = {lookup_key(key): (key, code) for key, code in given.items() if code.strip()}
    given_keys = set(to_save)
    names = [list(filter(None, (at, item.description))) for item, at in zip_longest(items, report.articles)]
    variants = defaultdict(set)
    for item, own in zip(items, names, strict=True):
        for name in own:
            variants[lookup_key(name)].add(item.specification)
    faulty = {problem.field for problem in report.problems}
    has_codes = bool(codes) or any(item.hs6 for item in items)
    applied: dict[str, str] = {}
    lacking: dict[str, None] = {}
    unused: dict[str, None] = {}
    for index, (item, own) in enumerate(zip(items, names, strict=True)):
        if not own or f"items[{index}].hs" in faulty:
            continue
        full = [product_key(name, item.specification) for name in own]
        bare = [name for name in own if lookup_key(name) in given_keys and len(variants[lookup_key(name)]) == 1]
        keys = sorted((*full, *bare), key=lambda each: lookup_key(each) not in given_keys)
        key = next((each for each in keys if lookup_key(each) in codes), "")
        if item.hs6:
            if lookup_key(key) in given_keys and not re.sub(r"\D", "", codes[lookup_key(key)]).startswith(item.hs6):
                unused[key] = None
            continue
        if not key:
            lacking[full[0]] = None
            if has_codes:
                place = (lines[index].place("tariff_code"), lines[index].row.number) if lines else ("", 0)
                report.problem(Message("sheet.no_code", advice=_advice([full[0]])), f"items[{index}].hs", *place)
            continue
        code = codes[lookup_key(key)]
        set_code(item, _digits(key, code))
        if key not in full:
            to_save.pop(lookup_key(key), None)
            to_save[lookup_key(full[0])] = full[0], code
        if key not in full or lookup_key(key) not in given_keys:
            applied[full[0]] = code
    if applied.keys() & saved.keys():  # a mistyped correction leaves the saved code in force
        unused |= {key: None for key in given if key not in saved and lookup_key(key.split(" | ")[0]) not in variants}
    if unused:
        report.warn(Message("sheet.codes_unused", codes=f"{'; '.join(unused):.600}"))
    if applied:
        shown = "; ".join(f"{key} = {code}" for key, code in applied.items())
        report.warn(Message("sheet.codes_applied", codes=f"{shown:.2000}"))
    if lacking and not has_codes:  # not a problem yet: the user may give one code for all
        report.note(f"the sheet has no tariff codes. For each item, {_advice(list(lacking)[:_SUGGESTED])}")
    if to_save:
        kept = {key: code for key, code in saved.items() if lookup_key(key) not in to_save}
        for mapping in report.mappings_to_save:
            mapping["codes"] = kept | dict(to_save.values())


def set_code(item: Item, code: str) -> None:
    item.hs = code
    if len(code) == max(CODE_LENGTHS):
        item.tariff_codes["CN"], item.tariff_extensions["CN"], item.hs = code[:10], code[10:], ""


def _digits(key: str, code: str) -> str:
    try:
        return code_digits(code, CODE_LENGTHS)
    except UnparsableInput as error:
        raise FormatError("bad_table", message_of(error.message), found="mapping", where=f"codes.{key:.60}") from error


def _advice(keys: Sequence[str]) -> Message:
    answers = " ".join(f"--answer {shlex.quote(f'codes.{key}=CODE')}" for key in keys)
    return Message("sheet.add_code", answers=answers, advice=Message("sheet.write_mapping"))
