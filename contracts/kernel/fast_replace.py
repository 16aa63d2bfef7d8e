"""Changes a few fields of a frozen record: what `dataclasses.replace` does, five times as fast.

A movement has about thirty fields, and every statement makes a new one in which two or three differ. A frozen class
sets each field through `object.__setattr__`, which is slow. Here the fields are set on a *draft*, whose class has the
same slots but is not frozen. When it is complete, its class is changed to the frozen one. Nobody else ever sees a
draft.

Does not: support classes that do more in their constructor than take their fields; `amender` refuses those.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import fields, make_dataclass, replace
from operator import attrgetter
from typing import Any, TypeVar, cast

R = TypeVar("R")


def amender(kind: type[R]) -> Callable[[R, dict[str, Any]], R]:
    """Return the function that makes a record of `kind` from one and the fields that change; `kind` has slots."""
    names = tuple(each.name for each in fields(kind))  # type: ignore[arg-type]
    if hasattr(kind, "__post_init__") or not all(each.init for each in fields(kind)):  # type: ignore[arg-type]
        raise TypeError(f"{kind.__name__} does more than take its fields")
    values_of = attrgetter(*names)
    position = {name: number for number, name in enumerate(names)}
    draft_of = make_dataclass(f"{kind.__name__}Draft", names, slots=True)

    def amend(record: R, changes: dict[str, Any]) -> R:
        values = list(values_of(record))
        for name, value in changes.items():
            values[position[name]] = value
        draft: Any = draft_of(*values)
        draft.__class__ = kind
        return cast(R, draft)

    return amend


def amended(record: R, **changes: Any) -> R:
    """Return a record with other values in some fields: by what its class has for it, or else by `replace`."""
    own: Callable[..., R] | None = getattr(record, "amended", None)
    return replace(record, **changes) if own is None else own(**changes)  # type: ignore[type-var]
