"""Sets fields of the model from text, as in `--set consignor.name=...`, for what a file lacks or has wrong.

A name is a path as the report writes it. `items[*].origin` sets the field in every item that lacks it.
"""

import dataclasses
import datetime
import re
import types
import typing
from collections.abc import Callable, Mapping
from decimal import Decimal
from typing import Any

from comity._api.documents.formats import model
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.model import Declaration, Item, Money, Party, Vehicle
from comity._api.documents.formats.report import Report
from comity._api.messages import Message, message_of

_STEP = re.compile(r"([\w:-]+)(?:\[(\d{1,4}|\*)\])?", re.ASCII)
_NUMBER = re.compile(r"\d{1,18}(\.\d{1,10})?", re.ASCII)
_GIVEN = "replaced by a value that was given with the import"


def apply_overrides(declaration: Declaration, overrides: Mapping[str, str], report: Report) -> None:
    """Set each named field. An empty text clears it. Raises FormatError("bad_option") for a wrong name or value."""
    replaced: list[str] = []
    for name, text in overrides.items():
        if name == "items[*].hs" and text.strip():
            products = {item.description for item in declaration.items if not item.hs6}
            if len(products) > 1:
                report.warn(Message("import.one_code_for_all", count=len(products)))
        try:
            replaced += _set(declaration, name.split("."), " ".join(text.split()), "", only_if_empty=False)
        except ValueError as error:
            raise FormatError(
                "bad_option", message_of(error), where=Message("import.cannot_set", name=f"{name:.80}")
            ) from error
        report.note(f"{name}: given with the import")
    report.discard(replaced, _GIVEN)


def _set(holder: Any, steps: list[str], text: str, path: str, *, only_if_empty: bool) -> list[str]:
    """Set one field below `holder`, and return the paths of the fields that changed."""
    step = _STEP.fullmatch(steps[0])
    fields = _FIELD_TYPES[type(holder)]
    if step is None or step[1] not in fields:
        raise ValueError(Message("import.one_of", choices=", ".join(fields), got=f"{steps[0]!r:.60}"))
    name, index, rest = step[1], step[2], steps[1:]
    value, kind, path = getattr(holder, name), fields[name], f"{path}.{name}".lstrip(".")
    if index is not None:
        if not isinstance(value, list) or not rest or not all(map(dataclasses.is_dataclass, value)):
            raise ValueError(Message("import.set_item_field", path=path))
        if index != "*" and int(index) >= len(value):
            raise ValueError(Message("import.position", last=len(value) - 1, got=index))
        positions = range(len(value)) if index == "*" else [int(index)]
        return [
            each for n in positions for each in _set(value[n], rest, text, f"{path}[{n}]", only_if_empty=index == "*")
        ]
    if isinstance(value, dict) and rest:
        if kind == dict[str, Party] and rest[1:]:
            party = value.setdefault(rest[0], Party())
            return _set(party, rest[1:], text, f"{path}.{rest[0]}", only_if_empty=only_if_empty)
        if kind == dict[str, str] and not rest[1:]:
            return _set_entry(value, rest[0], text, path, only_if_empty=only_if_empty)
    if rest and dataclasses.is_dataclass(value) and kind is not Money:
        return _set(value, rest, text, path, only_if_empty=only_if_empty)
    if rest or kind not in _PARSERS or type(holder).__dataclass_params__.frozen:
        raise ValueError(_advice(path, kind))
    is_code = isinstance(holder, Item) and name == "hs"
    if only_if_empty and (holder.hs6 if is_code else value not in ("", None, [])):
        return []
    if name == "origin" or name.endswith("country"):
        text = text.upper()
    setattr(holder, name, _PARSERS[kind](text) if text or isinstance(value, str | list) else None)
    if is_code:  # the user corrects the code, so the file's own must not contradict it
        holder.hs, holder.tariff_codes = re.sub(r"[ .]", "", text), {}
        return [path, f"{path.removesuffix('.hs')}.tariff_codes"]
    return [path]


def _set_entry(entries: dict[str, str], key: str, text: str, path: str, *, only_if_empty: bool) -> list[str]:
    if only_if_empty and key in entries:
        return []
    entries[key] = text
    if not text:
        del entries[key]
    return [f"{path}.{key}"]


def _advice(path: str, kind: Any) -> Message:
    if kind in _PARSERS:
        return Message("import.set_whole", path=path)
    if dataclasses.is_dataclass(kind) and not typing.cast(Any, kind).__dataclass_params__.frozen:
        return Message("import.set_field", names=", ".join(f"{path}.{name}" for name in _FIELD_TYPES[kind]))
    return Message("import.not_settable", path=path)


def _field_types(cls: Any) -> dict[str, Any]:
    """Return the types of a dataclass's fields, without `| None`."""
    hints = typing.get_type_hints(cls)
    return {
        name: typing.get_args(kind)[0] if isinstance(kind, types.UnionType) else kind for name, kind in hints.items()
    }


def _decimal(text: str) -> Decimal:
    if not _NUMBER.fullmatch(text):
        raise ValueError(Message("import.given_number", got=f"{text!r:.60}"))
    return Decimal(text)


def _integer(text: str) -> int:
    if "." in text:
        raise ValueError(Message("import.whole_number", got=f"{text!r:.60}"))
    return int(_decimal(text))


def _money(text: str) -> Money:
    amount, _, currency = text.partition(" ")
    if not currency:
        raise ValueError(Message("import.given_amount", got=f"{text!r:.60}"))
    return Money(_decimal(amount), currency.upper())


def _date(text: str) -> datetime.date:
    try:
        return datetime.date.fromisoformat(text)
    except ValueError:
        raise ValueError(Message("import.date", got=f"{text!r:.60}")) from None


def _list(text: str) -> list[str]:
    return [each.strip() for each in text.split(",") if each.strip()]


_FIELD_TYPES: dict[Any, dict[str, Any]] = {
    each: _field_types(each) for each in vars(model).values() if dataclasses.is_dataclass(each)
}
_PARSERS: dict[Any, Callable[[str], Any]] = {
    str: str,
    Decimal: _decimal,
    int: _integer,
    Money: _money,
    datetime.date: _date,
    list[str]: _list,
    list[Vehicle]: lambda text: [Vehicle(each) for each in _list(text)],
}


def override_payload(under: Any, over: Mapping[str, Any], path: str, fields: list[str]) -> None:
    """Apply `--fields` in place, and append their paths to `fields`. Raises LookupError for a missing item.

    Maps are merged key by key, and anything else is replaced. To change single entries of a list, give a map keyed by
    their numbers, from 1.
    """
    for name, value in over.items():
        if isinstance(under, list):
            position = int(name) - 1 if name.isascii() and name.isdigit() and len(name) <= 4 else -1
            if not 0 <= position < len(under) or not isinstance(value, dict):
                raise LookupError(Message("wco.given_item", path=path, name=name, count=len(under)))
            override_payload(under[position], value, f"{path}[{position}]", fields)
            continue
        inner = f"{path}.{name}" if path else name
        if isinstance(value, dict) and isinstance(under.get(name), dict | list):
            override_payload(under[name], value, inner, fields)
        else:
            under[name] = value
            fields.append(inner)
