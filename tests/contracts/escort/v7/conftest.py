import pytest

from tests.contracts.escort.versions_support import first_and_newest
from tests.support.harnesses.memory_post import MemoryPost


@pytest.fixture(params=first_and_newest(7))
def escort(request):
    return request.param


@pytest.fixture
def p(escort):
    return MemoryPost(escort)
