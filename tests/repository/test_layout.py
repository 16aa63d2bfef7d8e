"""Privacy is said once, on the links in `comity`, and every folder says what it holds."""

import ast
import os
import re
from pathlib import PurePosixPath

import pytest

from comity.compat._paths import PACKAGES
from tests.support.paths import ROOT
from tests.support.releases.history import git_output


@pytest.fixture(scope="module")
def files():
    return git_output("ls-files", *PACKAGES).decode().splitlines()


def test_each_top_level_package_has_one_private_link():
    links = {path.name: os.readlink(path) for path in (ROOT / "comity").iterdir() if path.is_symlink()}
    assert links == {f"_{package}": f"../{package}" for package in PACKAGES}


def test_no_name_of_a_file_or_folder_begins_with_a_single_underscore(files):
    assert {path.partition("/")[0] for path in files} == set(PACKAGES)
    assert [path for path in files if re.search("/_(?!_)", path)] == []


def test_every_folder_of_python_modules_says_what_it_holds(files):
    openings = {PurePosixPath(path).with_name("__init__.py") for path in files if path.endswith(".py")}
    assert [path for path in openings if not ast.get_docstring(ast.parse((ROOT / path).read_bytes()))] == []
