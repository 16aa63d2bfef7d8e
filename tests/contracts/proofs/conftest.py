import pytest

from tests.support.proofs.forgery import genuine_certificates


@pytest.fixture(scope="session")
def genuine():
    return genuine_certificates()
