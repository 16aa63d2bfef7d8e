"""Test code refers only to names that exist.

The type checker does not read tests, and benchmarks and costly tests run too rarely to notice a renaming.
"""

import ast
import importlib
from types import ModuleType

import pytest

from tests.support.paths import TESTS

PACKAGES = {"comity", "tests"}
MISSING = object()


def look_up(module, name):
    """Return what `from module import name` would, or MISSING."""
    try:
        parent = importlib.import_module(module)
        return getattr(parent, name) if hasattr(parent, name) else importlib.import_module(f"{module}.{name}")
    except ImportError:
        return MISSING


def missing_names(source):
    """Yield the names that a file imports from our packages, or reads from their modules, and that do not exist."""
    nodes = list(ast.walk(ast.parse(source)))
    variables = {node.id for node in nodes if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)}
    variables |= {node.arg for node in nodes if isinstance(node, ast.arg)}
    modules = {}
    for node in nodes:
        if isinstance(node, ast.ImportFrom) and node.level == 0 and node.module.partition(".")[0] in PACKAGES:
            for alias in node.names:
                found = look_up(node.module, alias.name)
                local_name = alias.asname or alias.name
                if found is MISSING:
                    yield f"{node.module}.{alias.name}"
                elif isinstance(found, ModuleType) and local_name not in variables:
                    modules[local_name] = found
    for node in nodes:
        is_read = isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Load)
        module = modules.get(getattr(node.value, "id", None)) if is_read else None
        if module and not hasattr(module, node.attr):
            yield f"{module.__name__}.{node.attr}"


@pytest.mark.parametrize(
    ("source", "missing"),
    [
        ("from tests.support import paths\npaths.ROOT", []),
        ("from tests.support import paths\npaths.RENAMED", ["tests.support.paths.RENAMED"]),
        ("def late():\n    from tests.support.paths import RENAMED", ["tests.support.paths.RENAMED"]),
        ("from tests.support.moved import ROOT", ["tests.support.moved.ROOT"]),
        ("from tests.support import paths\ndef shadowing(paths):\n    paths.sort()", []),
    ],
)
def test_a_missing_name_is_found(source, missing):
    assert list(missing_names(source)) == missing


def test_every_name_that_test_code_takes_from_a_module_exists():
    # The programs in `in_release` run in a release's own tree.
    paths = [path for path in TESTS.rglob("*.py") if path.parent.name != "in_release"]
    missing = [f"{path.relative_to(TESTS)}: {name}" for path in paths for name in missing_names(path.read_bytes())]
    assert missing == []
