"""Checks a declaration that a person has edited, and reports its invalid fields together."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from itertools import islice
from typing import Any

from comity._api.documents.formats.report import Problem
from comity._api.messages import Message, message_of
from comity._contracts.declaration.content_schemas import MAX_LISTED_ITEMS
from comity._contracts.declaration.goods_list import check_full_content, fold_if_large
from comity._contracts.kernel.schema import PayloadError, Schema, Type, list_of
from comity._contracts.payloads import SCHEMAS, validate_payload, validate_subject
from comity._ledger.errors import LedgerError

_GOODS = "content.goods"
MAX_FORM_PROBLEMS = 1_000


def declaration_problems(kind: str, subject: str, payload: Mapping[str, Any]) -> list[Problem]:
    """Return what is wrong with an open payload whose goods items are all in place."""
    errors = list(islice(_map_errors(SCHEMAS[kind], "", payload), MAX_FORM_PROBLEMS))
    try:
        validate_subject(kind, subject)
        if not errors:
            check_full_content(payload["content"])
            validate_payload(kind, {**payload, "content": fold_if_large(subject, payload["content"], bytes)[0]})
    except PayloadError as error:
        errors.append(error)
    except LedgerError as error:
        return [Problem(Message("import.split_goods", detail=error.args[0]), _GOODS)]
    return [Problem(message_of(error.detail), error.path) for error in errors]


def _map_errors(schema: Schema, path: str, values: Mapping[str, Any]) -> Iterator[PayloadError]:
    for field in schema.fields:
        if field.name in values:
            yield from _errors(field.type, f"{path}.{field.name}".lstrip("."), values[field.name])
        elif field.required:
            yield from _caught(Schema((field,)), path, {})


def _errors(kind: Type, path: str, value: Any) -> Iterator[PayloadError]:
    if kind.schema is not None and isinstance(value, dict):
        yield from _map_errors(kind.schema, path, value)
    elif path == _GOODS and isinstance(value, list) and not 0 < len(value) <= MAX_LISTED_ITEMS:
        # The schema has the lower limit of a statement; more items go into a goods list.
        yield from _caught(list_of(kind, 1, MAX_LISTED_ITEMS), path, value)
    elif kind.element is not None and isinstance(value, list) and 0 < len(value) <= MAX_LISTED_ITEMS:
        for position, element in enumerate(value):
            yield from _errors(kind.element, f"{path}[{position}]", element)
    else:
        yield from _caught(kind, path, value)


def _caught(kind: Type | Schema, path: str, value: Any) -> Iterator[PayloadError]:
    try:
        kind.check(path, value)
    except PayloadError as error:
        yield error
