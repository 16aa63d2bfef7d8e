import pytest

from tests.contracts.escort.versions_support import first_and_newest
from tests.support.contracts.freight import Border


@pytest.fixture(autouse=True, params=first_and_newest(5))
def escort(request, monkeypatch):
    """Later versions keep the rules of version 5, except in tests that are marked `only_version_5`."""
    monkeypatch.setattr(Border, "version", request.param)
    return request.param
