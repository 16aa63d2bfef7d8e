import pytest

from tests.contracts.proofs.forgery_support import genuine_certificates


@pytest.fixture(scope="session")
def genuine():
    return genuine_certificates()
