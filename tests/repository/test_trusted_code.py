"""The fence around the code that decides, the mutation search and the threat model name the same code."""

import subprocess
import sys

import pytest

from comity._contracts.catalogue import _DEFINITIONS
from tests.support.paths import ROOT
from tests.tools.mutation.areas import area_by_file
from tests.tools.trusted_code import DECIDING, PARTS, is_within, table, trusted_files

LOAD_CONTRACTS = """
import sys
from comity._contracts import catalogue, execute
catalogue.load_all_contracts()
print(*sys.modules)
"""


@pytest.fixture(scope="module")
def trusted():
    return trusted_files()


def test_the_fence_names_every_contract_that_the_catalogue_loads_by_name():
    modules = {f"comity._contracts.{each.partition(':')[0]}" for each in _DEFINITIONS.values()}
    assert {module for module in modules if not is_within(module, DECIDING["source_modules"])} == set()


def test_loading_every_contract_loads_no_listing_or_view():
    """`lint-imports` cannot see a deferred listing that a contract reads while it is being defined."""
    loaded = subprocess.check_output([sys.executable, "-c", LOAD_CONTRACTS], cwd=ROOT, text=True).split()
    assert "comity._contracts.escort.rules.definition" in loaded
    assert [module for module in loaded if is_within(module, DECIDING["forbidden_modules"])] == []


def test_every_trusted_file_is_in_the_mutation_search_and_in_a_row_of_the_table(trusted):
    areas = {area for areas in PARTS.values() for area in areas}
    assert [path for files in trusted.values() for path in files if area_by_file().get(path) not in areas] == []


def test_the_threat_model_has_the_rows_that_the_command_prints(trusted):
    """The sizes are those of the time that the page names, so they are not compared."""
    page = (ROOT / "docs/explanations/threat-model.md").read_text(encoding="utf-8")
    section = page.partition("## The trusted code")[2].partition("\n## ")[0]
    shown = [line.split("|")[1] for line in section.splitlines() if line.startswith("|")]
    assert shown == [line.split("|")[1] for line in table(trusted)]
