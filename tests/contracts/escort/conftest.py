"""Runs the tests of a rule under the first version of `escort` that has it, and under the newest.

The replay corpus protects the versions in between. A test without the mark `first_version` runs only under the newest.
"""

import pytest

from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.memory_post import MemoryPost


def pytest_generate_tests(metafunc):
    test = metafunc.definition
    first = test.get_closest_marker("first_version")
    names_its_versions = any("escort" in mark.args[0] for mark in test.iter_markers("parametrize"))
    if first and "escort" in metafunc.fixturenames and not names_its_versions:
        metafunc.parametrize("escort", sorted({*first.args, NEWEST_ESCORT}))


@pytest.fixture
def escort():
    return NEWEST_ESCORT


@pytest.fixture
def p(escort):
    return MemoryPost(escort)


@pytest.fixture
def farm(escort):
    """A post at which all goods need a plant health certificate."""
    return MemoryPost(escort, phytosanitary="all")
