import pytest

from tests.contracts.escort.v5.border_support import Border


@pytest.fixture
def p():
    return Border(6)


@pytest.fixture
def farm():
    """A border at which all goods need a plant health certificate."""
    return Border(6, phytosanitary="all")
