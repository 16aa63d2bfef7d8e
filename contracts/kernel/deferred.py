"""Lets a contract name its listing and its view without importing them.

Neither has any part in executing a statement, so they stay outside the code that decides. A name has the form
`module:attribute`, below `comity._contracts`. It is imported on first use.
"""

from collections.abc import Callable
from functools import cache
from pkgutil import resolve_name
from typing import Any

from comity._contracts.kernel.listing import Listing


@cache
def _load(name: str) -> Any:
    return resolve_name(f"comity._contracts.{name}")


def deferred_view(name: str) -> Callable[[Any], Any]:
    """Return a function that calls the view with this name."""

    def view(record: Any) -> Any:
        return _load(name)(record)

    return view


class _DeferredListing(Listing):
    """A listing whose fields are not set, so that Python asks `__getattr__` for each."""

    __slots__ = ("_name",)
    _name: str

    def __getattr__(self, field: str) -> Any:
        if field not in Listing.__dataclass_fields__:
            raise AttributeError(f"a listing has no attribute {field!r}", name=field, obj=self)
        return getattr(_load(self._name), field)


def deferred_listing(name: str) -> Listing:
    """Return a listing that has the fields of the one with this name."""
    listing = object.__new__(_DeferredListing)
    object.__setattr__(listing, "_name", name)
    return listing
