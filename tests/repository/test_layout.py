"""Privacy is said once, on the links in `comity`, and every folder says what it holds."""

import ast
import os
import re
from pathlib import PurePosixPath

import pytest

from requirements.install import LINKED_PACKAGES
from tests.support.paths import ROOT
from tests.support.releases.history import git_output


@pytest.fixture(scope="module")
def files():
    return git_output("ls-files", *LINKED_PACKAGES).decode().splitlines()


def test_each_top_level_package_has_one_private_link():
    links = {path.name: os.readlink(path) for path in (ROOT / "comity").iterdir() if path.is_symlink()}
    assert links == {f"_{package}": f"../{package}" for package in LINKED_PACKAGES}


def test_no_name_of_a_file_or_folder_begins_with_a_single_underscore(files):
    assert {path.partition("/")[0] for path in files} == set(LINKED_PACKAGES)
    assert [path for path in files if re.search("/_(?!_)", path)] == []


def test_every_folder_of_python_modules_says_what_it_holds(files):
    openings = {PurePosixPath(path).with_name("__init__.py") for path in files if path.endswith(".py")}
    assert [path for path in openings if not ast.get_docstring(ast.parse((ROOT / path).read_bytes()))] == []


def private_names_used_in(source):
    """Return the underscored names that this source imports, or reads from a module that it imports."""
    nodes = list(ast.walk(ast.parse(source)))
    imported = {
        alias.asname or alias.name: f"{node.module}.{alias.name}"
        for node in nodes
        if isinstance(node, ast.ImportFrom) and node.module.startswith("comity._")
        for alias in node.names
    }
    modules = {name for name, target in imported.items() if (ROOT / f"{target.replace('.', '/')}.py").exists()}
    attributes = [
        f"{imported[node.value.id]}.{node.attr}"
        for node in nodes
        if isinstance(node, ast.Attribute) and getattr(node.value, "id", None) in modules
    ]
    return [name for name in (*imported.values(), *attributes) if re.search(r"\._(?!_)\w+$", name)]


def test_a_name_with_a_leading_underscore_is_used_only_in_its_own_module(files):
    used = {path: private_names_used_in((ROOT / path).read_bytes()) for path in files if path.endswith(".py")}
    assert {path: names for path, names in used.items() if names} == {}


@pytest.mark.parametrize(
    "source", ["from comity._ledger.cbor import _hidden as shown", "from comity._ledger import cbor as c\nc._hidden()"]
)
def test_both_ways_to_use_a_private_name_are_found(source):
    assert private_names_used_in(source) == ["comity._ledger.cbor._hidden"]
