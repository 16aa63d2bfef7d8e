import pytest

from tests.contracts.escort.versions_support import first_and_newest
from tests.support.harnesses.memory_post import MemoryPost


@pytest.fixture(params=first_and_newest(4))
def escort(request):
    """Later versions keep the rules of version 4, except in tests that are marked for some versions only."""
    return request.param


@pytest.fixture
def p(escort):
    return MemoryPost(escort)
