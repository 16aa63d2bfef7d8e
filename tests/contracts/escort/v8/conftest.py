import pytest

from tests.support.contracts.customs import lane
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.memory_post import FAR, GATE, MemoryPost


@pytest.fixture
def p():
    """A post whose two gates are customs lanes."""
    post = MemoryPost(NEWEST_ESCORT)
    lane(post, GATE, "weigh_in", "load", "seal", "offer")
    lane(post, FAR, "accept", "arrive", "weigh_out")
    return post
