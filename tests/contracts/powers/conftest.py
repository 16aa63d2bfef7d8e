import pytest

from tests.contracts.powers.scenes import all_scenes
from tests.support.contracts.today import NEWEST_ESCORT


@pytest.fixture(scope="session")
def scenes():
    return all_scenes(NEWEST_ESCORT)


@pytest.fixture(scope="session")
def earlier_scenes():
    """Under the contracts of release 0.13.0."""
    return all_scenes(11)


@pytest.fixture(scope="session")
def scenes_of_0_12_0():
    return all_scenes(10)
