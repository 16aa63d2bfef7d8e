import pytest


@pytest.fixture(scope="module", params=["small", "full"])
def full_size(request):
    """Whether a guide is followed on the whole practice network."""
    return request.param == "full"
