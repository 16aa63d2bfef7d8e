"""The lanes' post with real signatures and blocks, so that it has an archive and gives certificates."""

from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.lane_on_contracts import LanePost


class IndexedLanePost(LanePost, IndexedPost):
    """The lanes read its state directly, and other readers use its chain or its indexes."""
