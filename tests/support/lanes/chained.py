"""The lanes' post with real signatures and blocks, so that it has an archive and gives certificates."""

from tests.support.harnesses.indexed_post import ChainedBorder
from tests.support.harnesses.lane_on_contracts import Ledger


class ChainedLedger(Ledger, ChainedBorder):
    """The lanes read its state directly, and other readers use its chain or its indexes."""
