"""A replacement for `dataclasses.replace` on frozen records that is five times as fast.

A movement has about thirty fields, and every statement creates a copy in which two or three differ. A frozen class sets
each field through `object.__setattr__`, which is slow. Here the fields are set on a *draft*, whose class has the same
slots but is not frozen. The finished draft is then given the frozen class. Drafts never leave this module.

Classes with `__post_init__` or with fields excluded from `__init__` are not supported; `make_replacer` refuses them.
"""

from collections.abc import Callable
from dataclasses import fields, make_dataclass, replace
from operator import attrgetter
from typing import Any, cast


def make_replacer[R](kind: type[R]) -> Callable[[R, dict[str, Any]], R]:
    """Return a function that copies a record of `kind` with some fields changed. `kind` must have slots."""
    names = tuple(each.name for each in fields(kind))  # type: ignore[arg-type]
    if hasattr(kind, "__post_init__") or not all(each.init for each in fields(kind)):  # type: ignore[arg-type]
        raise TypeError(f"{kind.__name__} is not supported: it has __post_init__ or a field with init=False")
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


def amended[R](record: R, **changes: Any) -> R:
    """Return a copy of a record with some fields changed, using its own `amended` method if it has one."""
    own: Callable[..., R] | None = getattr(record, "amended", None)
    return replace(record, **changes) if own is None else own(**changes)  # type: ignore[type-var]
