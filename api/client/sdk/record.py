"""The base of the SDK's records, which show the members of a JSON object as typed attributes."""

import time
from collections.abc import Mapping
from functools import cache
from types import NoneType, UnionType
from typing import TYPE_CHECKING, Any, Union, get_args, get_origin, get_type_hints

from comity._api.client.answer import Answer


class Record:
    """A read-only JSON object. `json` is the object itself, with any members that a later release has added.

    An optional member that is absent is None. A name that is a keyword ends in an underscore, as in `class_`.
    """

    def __init__(self, json: Mapping[str, Any], proven_at_ms: int | None = None) -> None:
        self.__dict__.update(_json=json, _proven_at_ms=proven_at_ms)

    @property
    def proven_at_ms(self) -> int | None:
        """The time of the block as of which a proof shows this record, or None if it came without a proof."""
        return self.__dict__.get("_proven_at_ms")

    @property
    def proof_age_s(self) -> float | None:
        """How long ago that was, by this machine's clock. The record may have changed since."""
        return None if self.proven_at_ms is None else time.time() - self.proven_at_ms / 1000

    @property
    def json(self) -> Mapping[str, Any]:
        json: Mapping[str, Any] = self.__dict__["_json"]
        return json

    def __eq__(self, other: object) -> bool:
        return isinstance(other, type(self)) and other.json == self.json

    def __repr__(self) -> str:
        return f"{type(self).__name__}({self.json!r})"

    def __dir__(self) -> list[str]:
        return [*super().__dir__(), *get_type_hints(type(self))]

    if not TYPE_CHECKING:  # a type checker that saw these would accept any name

        def __getattr__(self, name):
            hint = _members_of(type(self)).get(name)
            if hint is None:
                raise AttributeError(f"{type(self).__name__} has no member {name!r}", name=name, obj=self)
            member = name.removesuffix("_")
            if member not in self.json and NoneType not in get_args(hint):
                raise AttributeError(f"the gateway sent no {member!r}: it may run an earlier release")
            if member == "in_order":  # as a plain text, "no" would be true in an `if`
                return Answer(self.json[member])
            return _typed(hint, self.json.get(member))

        def __setattr__(self, name, value):
            raise AttributeError("a record is read-only: sign a statement to change it")


@cache
def _members_of(kind: type) -> dict[str, Any]:
    return get_type_hints(kind)


def _typed(hint: Any, value: Any) -> Any:
    origin = get_origin(hint)
    if value is None:
        return None
    if origin in (Union, UnionType):
        return _typed(get_args(hint)[0], value)
    if origin is list:
        return [_typed(get_args(hint)[0], each) for each in value]
    return hint(value) if isinstance(hint, type) and issubclass(hint, Record) else value
