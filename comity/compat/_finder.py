"""The import hook that serves released module names and adds released names to current modules.

`comity/__init__.py` installs it. A `.pth` file imports `comity` when Python starts, so that the top-level names of
release 0.1.0 work without any other import. A user's own package called `api` (or the like) takes precedence.
"""

from __future__ import annotations

import importlib
import importlib.util
import os
import sys
from collections.abc import Sequence
from importlib.machinery import ModuleSpec, SourceFileLoader
from types import CodeType, ModuleType
from typing import Any

from comity.compat import _aliases
from comity.compat._layout_0_1 import MODULES, NAMES
from comity.compat._paths import MOVED_CHILDREN, PACKAGES, VIEWED_PACKAGES, current_path, is_earlier_path, plain_name

_PREFIX = "comity."
_LINKS = tuple(f"_{package}." for package in PACKAGES)


def _earlier_path(old: str) -> str:
    return old.removeprefix(_PREFIX) if old.startswith(_PREFIX) else MODULES.get(old, old)


def new_name(old: str) -> str:
    """Return the current name of a module of release 0.1.0 (`api.client`) or a later one (`comity.api.client.http`)."""
    path = _earlier_path(old)
    if is_earlier_path(path):
        return _PREFIX + current_path(path)
    if path.startswith(_LINKS):  # `from comity.api.connect import _config` asks for `comity._api.connect._config`
        parent, _, name = path.rpartition(".")
        return f"{_PREFIX}{parent}.{plain_name(name)}"
    return _PREFIX + path


class _PackageView(ModuleType):
    """A released package. It shares the attributes of the current one, but its modules have their released names."""

    def __getattr__(self, name: str) -> object:
        if name in MOVED_CHILDREN.get(_earlier_path(self.__name__), ()) or f"{self.__name__}.{name}" in MODULES:
            return importlib.import_module(f"{self.__name__}.{name}")
        if name.startswith("__") and name not in ("__all__", "__file__"):
            raise AttributeError(name)
        return getattr(self._current(), name)

    def __setattr__(self, name: str, value: object) -> None:
        # The import system binds each module to its parent, which must not replace a folder of the same name.
        if name.startswith("__") or isinstance(value, ModuleType):
            super().__setattr__(name, value)
        else:
            setattr(self._current(), name, value)

    def __delattr__(self, name: str) -> None:
        if name in vars(self):
            super().__delattr__(name)
        else:
            delattr(self._current(), name)

    def _current(self) -> ModuleType:
        return importlib.import_module(new_name(self.__name__))


class _AliasLoader:
    """Loads the current module in place of a released one."""

    _spec: ModuleSpec | None = None

    def create_module(self, spec: ModuleSpec) -> ModuleType:
        path = _earlier_path(spec.name)
        if spec.name in PACKAGES:
            _aliases.enable_calls("comity.compat._calls_0_1")
            return _PackageView(spec.name)
        if path in VIEWED_PACKAGES and spec.name.startswith(_PREFIX):
            return _PackageView(spec.name)
        module = importlib.import_module(_PREFIX + path if path in VIEWED_PACKAGES else new_name(spec.name))
        self._spec = module.__spec__
        for name, home in NAMES.get(spec.name, {}).items():
            if not hasattr(module, name):
                setattr(module, name, getattr(importlib.import_module(_PREFIX + home), name))
        return module

    def exec_module(self, module: ModuleType) -> None:
        # The import system has just overwritten the module's spec with that of the alias.
        if self._spec is not None:
            module.__spec__ = self._spec

    def get_resource_reader(self, fullname: str) -> Any:
        return self._current_loader(fullname).get_resource_reader(new_name(fullname))

    def get_data(self, path: str) -> bytes:
        """`pkgutil.get_data` returns None for a package whose loader lacks this."""
        return SourceFileLoader(__name__, path).get_data(path)

    # `python -m nodes.cli` asks for code instead of a module.

    def get_source(self, fullname: str) -> str | None:
        source: str | None = self._current_loader(fullname).get_source(new_name(fullname))
        return source

    def get_code(self, fullname: str) -> CodeType | None:
        code: CodeType | None = self._current_loader(fullname).get_code(new_name(fullname))
        return code

    def _current_loader(self, fullname: str) -> Any:
        spec = _current_spec(fullname)
        if spec is None:
            raise ImportError(f"no module named {new_name(fullname)}", name=fullname)
        return spec.loader


class _ExtendingLoader:
    """Loads a current module with its own loader, then adds the released names to it."""

    def __init__(self, loader: Any) -> None:
        self._loader = loader

    def __getattr__(self, name: str) -> Any:
        return getattr(self._loader, name)

    def exec_module(self, module: ModuleType) -> None:
        module.__loader__ = self._loader
        if module.__spec__ is not None:
            module.__spec__.loader = self._loader
        self._loader.exec_module(module)
        _aliases.extend(module)


class CompatFinder:
    """A finder for `sys.meta_path`. It does not inherit from `importlib.abc`, which is slow to import."""

    def find_spec(
        self, fullname: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        top, _, relative = fullname.partition(".")
        if top == "comity":
            if new_name(fullname) != fullname:
                return _alias_spec(fullname)
            return _extending_spec(fullname, path) if _aliases.has_extensions(relative) else None
        if top not in PACKAGES:
            return None
        if not relative:
            return _user_package(top) or _alias_spec(fullname)
        return _alias_spec(fullname) if isinstance(sys.modules.get(top), _PackageView) else None


def _current_spec(old: str) -> ModuleSpec | None:
    try:
        return importlib.util.find_spec(new_name(old))
    except ModuleNotFoundError:
        return None


def _alias_spec(old: str) -> ModuleSpec | None:
    current = _current_spec(old)
    if current is None:
        return None
    loader: Any = _AliasLoader()
    spec = ModuleSpec(old, loader, origin=current.origin)
    spec.submodule_search_locations = current.submodule_search_locations
    return spec


def _extending_spec(fullname: str, path: Sequence[str] | None) -> ModuleSpec | None:
    spec = _find_elsewhere(fullname, path)
    if spec is not None:
        loader: Any = _ExtendingLoader(spec.loader)
        spec.loader = loader
    return spec


def _find_elsewhere(fullname: str, path: Sequence[str] | None) -> ModuleSpec | None:
    """Ask the other finders. A folder without `__init__.py` does not count."""
    for finder in sys.meta_path:
        if not isinstance(finder, CompatFinder):
            spec = finder.find_spec(fullname, path)
            if spec is not None and spec.origin is not None:
                return spec
    return None


def _user_package(top: str) -> ModuleSpec | None:
    """Find a package or module of this name, unless it is Comity's own top-level folder in a checkout."""
    spec = _find_elsewhere(top, None)
    ours = os.path.realpath(os.path.join(os.path.dirname(os.path.dirname(__file__)), f"_{top}"))
    if spec is None or os.path.dirname(os.path.realpath(spec.origin or "")) == ours:
        return None
    return spec


def _released_package(name: str) -> ModuleType:
    """The `__getattr__` of `comity`. `comity.api` worked without importing it wherever something else had done so."""
    if name not in PACKAGES:
        raise AttributeError(f"module 'comity' has no attribute {name!r}", name=name)
    return importlib.import_module(_PREFIX + name)


def install() -> None:
    """Install the import hook, once."""
    if not any(isinstance(finder, CompatFinder) for finder in sys.meta_path):
        sys.meta_path.insert(0, CompatFinder())
        vars(sys.modules["comity"])["__getattr__"] = _released_package
        _aliases.extend(sys.modules[__name__])
        _aliases.enable_calls("comity.compat._calls_0_2_nodes")
        _aliases.enable_calls("comity.compat._calls_0_2_gateway")
        _aliases.enable_calls("comity.compat._calls_0_3")
        _aliases.enable_calls("comity.compat._calls_0_10")
        _aliases.enable_calls("comity.compat._calls_0_11")
