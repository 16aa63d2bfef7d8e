import pytest

from tests.contracts.escort.v4.post_support import Post


@pytest.fixture(params=[4, 5])
def escort(request):
    """Version 5 keeps the rules of version 4, except in tests that are marked `only_version_4`."""
    return request.param


@pytest.fixture
def p(escort):
    return Post(escort)
