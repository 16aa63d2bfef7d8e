import pytest

from tests.contracts.escort.v4.post_support import first_and_newest
from tests.contracts.escort.v5.border_support import Border


@pytest.fixture(params=first_and_newest(7))
def escort(request):
    return request.param


@pytest.fixture
def p(escort):
    return Border(escort)
