import pytest

from tests.support.contracts import documents


@pytest.fixture(autouse=True, params=[4, 5])
def escort(request, monkeypatch):
    """Run every test under the contracts of release 0.3.0, and under the newest."""
    monkeypatch.setattr(documents, "ESCORT", request.param)
    return request.param
