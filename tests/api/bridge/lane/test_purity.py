"""The core of a lane has no clock, disk, network or randomness."""

import ast

from tests.support.paths import ROOT

PURE = {
    "collections",
    "copy",
    "dataclasses",
    "enum",
    "fnmatch",
    "functools",
    "operator",
    "re",
    "typing",
    "comity",
}


def test_the_core_neither_waits_nor_imports_what_does_io():
    nodes = [node for path in ROOT.glob("api/bridge/lane/core/*.py") for node in ast.walk(ast.parse(path.read_bytes()))]
    imported = {node.module for node in nodes if isinstance(node, ast.ImportFrom)}
    imported |= {alias.name for node in nodes if isinstance(node, ast.Import) for alias in node.names}
    assert {"comity"} <= {name.partition(".")[0] for name in imported} <= PURE
    assert [name for name in imported if name.startswith(("comity._api.client", "comity._ledger.atomic_files"))] == []
    assert not any(isinstance(node, ast.AsyncFunctionDef) for node in nodes)
