import pytest

from tests.contracts.escort.v5.border_support import Border
from tests.contracts.escort.versions_support import first_and_newest


@pytest.fixture(params=first_and_newest(6))
def escort(request):
    return request.param


@pytest.fixture
def p(escort):
    return Border(escort)


@pytest.fixture
def farm(escort):
    """A border at which all goods need a plant health certificate."""
    return Border(escort, phytosanitary="all")
