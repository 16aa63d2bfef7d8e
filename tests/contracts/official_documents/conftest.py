import pytest

from tests.contracts.official_documents import support


@pytest.fixture(autouse=True, params=[4, 5])
def escort(request, monkeypatch):
    """Run every test under the contracts of release 0.3.0, and under the newest."""
    monkeypatch.setattr(support, "ESCORT", request.param)
    return request.param
