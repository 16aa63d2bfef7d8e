import pytest

from tests.contracts.escort.versions_support import first_and_newest


@pytest.fixture(params=first_and_newest(5))
def escort(request):
    """Later versions keep the rules of version 5, except in tests that are marked `only_version_5`."""
    return request.param
