import pytest

from tests.contracts.escort.v5.border_support import Border


@pytest.fixture
def p():
    return Border(7)
