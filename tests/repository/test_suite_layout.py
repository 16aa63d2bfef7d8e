"""Shared test code has one home, and a harness's name means one thing."""

import ast
from collections import Counter

import pytest

from tests.support.paths import TESTS

SHARED = {"support", "selection", "tools"}
# These programs measure, check or describe what other folders define.
MAY_ALSO_IMPORT = {
    "benchmarks": {"api", "border_day", "browser", "figures", "nodes"},
    "fuzz": {"api", "corpus"},
    "model": {"consensus", "simulation"},
    "tools": {"border_day", "compat", "contracts"},
}


@pytest.fixture(scope="module")
def modules():
    # The programs in `in_release` run in a release's own tree.
    paths = [path for path in TESTS.rglob("*.py") if path.parent.name != "in_release"]
    return {path.relative_to(TESTS): ast.parse(path.read_bytes()) for path in paths}


@pytest.fixture(scope="module")
def classes(modules):
    return [(path, node) for path, tree in modules.items() for node in tree.body if isinstance(node, ast.ClassDef)]


def imported_folders(tree):
    for node in ast.walk(tree):
        if isinstance(node, ast.Import | ast.ImportFrom):
            prefix = f"{node.module}." if isinstance(node, ast.ImportFrom) else ""
            names = (prefix + alias.name for alias in node.names)
            yield from (name.split(".")[1] for name in names if name.startswith("tests."))


def allowed_folders(folder):
    return {folder} if folder == "support" else {folder, *SHARED, *MAY_ALSO_IMPORT.get(folder, ())}


def constructor_of(node):
    return next((each for each in node.body if getattr(each, "name", "") == "__init__"), None)


def test_no_test_imports_from_the_folder_of_another_subject(modules):
    imports = [
        f"{path} imports from tests/{folder}"
        for path, tree in modules.items()
        for folder in set(imported_folders(tree)) - allowed_folders(path.parts[0])
    ]
    assert imports == [], "move what several subjects use to tests/support"


def test_the_top_folder_can_be_read_at_a_glance(modules):
    assert len({path.parts[0] for path in modules}) <= 25


def test_no_other_class_has_the_name_of_a_harness(classes):
    counts = Counter(node.name for _, node in classes)
    assert [node.name for path, node in classes if path.parent.name == "harnesses" and counts[node.name] > 1] == []


def test_no_two_shared_classes_have_one_name(classes):
    counts = Counter(node.name for path, node in classes if path.parts[0] == "support")
    assert [name for name, count in counts.items() if count > 1] == []


def test_no_class_skips_the_constructor_of_a_shared_one(classes):
    shared = [node for path, node in classes if path.parts[0] == "support"]
    parents = {node.name for node in shared if constructor_of(node) or node.decorator_list}
    skipping = []
    for path, node in classes:
        constructor = constructor_of(node)
        has_shared_parent = any(ast.unparse(base).rpartition(".")[2] in parents for base in node.bases)
        if constructor and has_shared_parent and "super().__init__(" not in ast.unparse(constructor):
            skipping.append(f"{path}: {node.name}")
    assert skipping == []
