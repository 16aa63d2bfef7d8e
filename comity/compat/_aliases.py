"""Adds released names, class members and call forms to a current module after it is loaded."""

from __future__ import annotations

import functools
import importlib
import sys
from collections.abc import Callable
from types import ModuleType
from typing import Any, NamedTuple

from comity.compat._imported_names import IMPORTED_NAMES
from comity.compat._paths import MOVED_CHILDREN, VIEWED_PACKAGES, current_path
from comity.compat._renames import KEYWORDS, MEMBERS
from comity.compat._renames import NAMES as RENAMED_NAMES

_PREFIX = "comity."
_Function = Callable[..., Any]
NAMES = {each: IMPORTED_NAMES.get(each, {}) | RENAMED_NAMES.get(each, {}) for each in IMPORTED_NAMES | RENAMED_NAMES}


class Adapter(NamedTuple):
    """Translates the released form of a call into the current one."""

    # `function`, `Class.method` or `Class.__init__`.
    path: str
    # Takes the current function, then the released arguments. A property restores an attribute that was removed.
    translate: _Function | property
    # For a call that fits both forms: whether these arguments, by their released names, mean the released one.
    when: Callable[[dict[str, Any]], bool] | None


# By current module, relative to `comity`.
ADAPTERS: dict[str, list[Adapter]] = {}


def adapts(target: str, when: Callable[[dict[str, Any]], bool] | None = None) -> Callable[[Any], Any]:
    """Register the decorated function as the adapter of `comity.module:path`."""
    module, _, path = target.partition(":")

    def register(translate: _Function | property) -> _Function | property:
        adapter = Adapter(path, translate, when)
        ADAPTERS.setdefault(module.removeprefix(_PREFIX), []).append(adapter)
        if module in sys.modules:
            _adapt(sys.modules[module], adapter)
        return translate

    return register


def enable_calls(module: str) -> None:
    """Import a module of adapters, which registers them."""
    importlib.import_module(module)


def has_extensions(relative: str) -> bool:
    """Return whether `extend` has anything to add to this module."""
    return any(relative in table for table in (NAMES, MEMBERS, KEYWORDS, ADAPTERS, _FORMER_PARENTS))


def extend(module: ModuleType) -> None:
    """Add everything that released programs expect of this module."""
    relative = module.__name__.removeprefix(_PREFIX)
    if relative in NAMES or relative in _FORMER_PARENTS:
        vars(module)["__getattr__"] = functools.partial(_released_name, module, vars(module).get("__getattr__"))
    if relative.startswith("_api.gateway.routes.") and "router" in vars(module):
        importlib.import_module("comity.compat._route_checks").add_checks(module)
    for owner, members in MEMBERS.get(relative, {}).items():
        for old, new in members.items():
            setattr(getattr(module, owner), old, _MemberAlias(new))
    for path, keywords in KEYWORDS.get(relative, {}).items():
        _accept_keywords(module, path, keywords)
    for adapter in ADAPTERS.get(relative, ()):
        _adapt(module, adapter)


def _former_children() -> dict[str, dict[str, str]]:
    children: dict[str, dict[str, str]] = {}
    for parent, names in MOVED_CHILDREN.items():
        if parent not in VIEWED_PACKAGES:
            children.setdefault(current_path(parent), {}).update(
                {name: current_path(f"{parent}.{name}") for name in names}
            )
    return children


# Current package -> released name of a module in it -> current module. `package.module` worked without importing
# the module wherever something else had imported it.
_FORMER_PARENTS = _former_children()


def _released_name(module: ModuleType, own_getattr: _Function | None, name: str) -> object:
    """A module's `__getattr__`. Names resolve on first use, so that an alias imports nothing in advance."""
    relative = module.__name__.removeprefix(_PREFIX)
    names = NAMES.get(relative, {})
    if name in names:
        home, _, current = names[name].rpartition(":")
        return getattr(importlib.import_module(_PREFIX + home) if home else module, current)
    if name in _FORMER_PARENTS.get(relative, ()):
        return importlib.import_module(_PREFIX + _FORMER_PARENTS[relative][name])
    if name == "__all__":  # for `from module import *`
        return [each for each in (*vars(module), *names) if not each.startswith("_")]
    if own_getattr is not None:
        return own_getattr(name)
    raise AttributeError(f"module {module.__name__!r} has no attribute {name!r}", name=name, obj=module)


class _MemberAlias:
    """Forwards a released method or attribute to its current name, on the class and on instances."""

    def __init__(self, current: str) -> None:
        self._current = current

    def __get__(self, instance: object, owner: type) -> object:
        return getattr(owner, self._current, self) if instance is None else getattr(instance, self._current)

    def __set__(self, instance: object, value: object) -> None:
        setattr(instance, self._current, value)


def _accept_keywords(module: ModuleType, path: str, keywords: dict[str, str]) -> None:
    """Let a function take renamed arguments by their released names. Unlike `_adapt`, this is cheap on each call."""
    import inspect  # slow to import, and most programs never get here

    *owners, name = path.split(".")
    owner = functools.reduce(getattr, owners, module)
    current = getattr(owner, name)

    @functools.wraps(current)
    def either_name(*args: Any, **kwargs: Any) -> Any:
        for old in keywords:
            if old in kwargs:
                kwargs[keywords[old]] = kwargs.pop(old)
        return current(*args, **kwargs)

    form, released = inspect.signature(current), {new: old for old, new in keywords.items()}
    parameters = [each.replace(name=released.get(each.name, each.name)) for each in form.parameters.values()]
    vars(either_name)["released_forms"] = (form.replace(parameters=parameters),)
    setattr(owner, name, either_name)


def _adapt(module: ModuleType, adapter: Adapter) -> None:
    """Replace a function by one that accepts the current form of a call and the released one."""
    import inspect  # slow to import, and most programs never get here

    *owners, name = adapter.path.split(".")
    owner = functools.reduce(getattr, owners, module)
    if isinstance(adapter.translate, property):
        setattr(owner, name, adapter.translate)
        return
    current = getattr(owner, name)
    translate = functools.partial(adapter.translate, current)
    current_form, released_form = inspect.signature(current), inspect.signature(translate)

    def bind(form: inspect.Signature, args: tuple[Any, ...], kwargs: dict[str, Any]) -> dict[str, Any] | None:
        try:
            return form.bind(*args, **kwargs).arguments
        except TypeError:
            return None

    @functools.wraps(current)
    def either_form(*args: Any, **kwargs: Any) -> Any:
        fits_current = bind(current_form, args, kwargs) is not None
        if adapter.when is not None or not fits_current:
            released = bind(released_form, args, kwargs)
            if released is not None and (not fits_current or (adapter.when is not None and adapter.when(released))):
                return translate(*args, **kwargs)
        return current(*args, **kwargs)

    vars(either_form)["released_forms"] = (*getattr(current, "released_forms", ()), released_form)
    setattr(owner, name, either_form)
