"""Merges the segments that were audited in parallel into the result of one audit.

Each segment must begin with the block record with which the previous one ended, and the first with the genesis record.
If two segments read the same bundle, both must have seen the same content. The roots are combined into the tree, and
the statements are checked for duplicates, as in every audit.

A merged result has no fault. Otherwise `SegmentMismatch` gives the reason, and says whether the saved states are wrong.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field

from comity._ledger.audit.attention import Attention
from comity._ledger.audit.chunks import CheckedBundle, unpack_chunk
from comity._ledger.audit.replay import DuplicateCheck
from comity._ledger.audit.segments import SegmentOutcome, SegmentResult
from comity._ledger.audit.tree import TreeCheck
from comity._ledger.merkle import TILE_WIDTH


class SegmentMismatch(Exception):
    """The segments cannot be merged, so the log must be audited sequentially.

    `of_states` is true if the saved states are at fault, and false if the archive is.
    """

    def __init__(self, why: str, *, of_states: bool) -> None:
        super().__init__(why)
        self.of_states = of_states


@dataclass(slots=True)
class SegmentMerger:
    """Merges the results of consecutive segments, and keeps the totals so far."""

    # The last encoded block record; initially the genesis record.
    record: bytes
    end: int = 0
    statements: int = 0
    blocks: int = 0
    attention: Attention = field(default_factory=Attention)

    def take(
        self,
        outcomes: Iterable[SegmentOutcome],
        tree: TreeCheck,
        unique: DuplicateCheck,
        progress: Callable[[int], None],
        observe: Callable[[CheckedBundle, int], None] | None,
    ) -> None:
        """Merge every segment's result, in order. `progress` is called with the number of entries done."""
        roots: dict[int, bytes] = {}
        full_bundles = 0  # full bundles whose root is in the tree
        for outcome in outcomes:
            if not isinstance(outcome, SegmentResult):
                raise SegmentMismatch(f"entries from {outcome.begin} on: {outcome.why}", of_states=outcome.of_state)
            if (outcome.begin, outcome.before) != (self.end, self.record):
                raise SegmentMismatch(f"entry {max(0, outcome.begin - 1)} was read twice, and differs", of_states=False)
            for index, root in outcome.roots:
                if roots.get(index, root) != root:
                    raise SegmentMismatch(f"bundle {index} was read twice, and differs", of_states=False)
                if index == full_bundles < outcome.end // TILE_WIDTH:
                    tree.add(CheckedBundle(index, TILE_WIDTH, root=root))
                    full_bundles += 1
            roots = dict(outcome.roots)
            unique.remember_all(outcome.numbers)
            self._show(outcome, observe)
            self.end, self.record = outcome.end, outcome.record
            self.statements += outcome.statements
            self.blocks += outcome.blocks
            self.attention.extend(outcome.attention)
            progress(self.end)

    def _show(self, outcome: SegmentResult, observe: Callable[[CheckedBundle, int], None] | None) -> None:
        if observe is not None:
            for packed in outcome.chunks:
                chunk = unpack_chunk(packed)
                observe(chunk, max(0, outcome.begin - chunk.first))
