"""Combines the segments that were audited in parallel into the result of one whole audit.

Each segment must begin with the block record with which the previous one ended, and the first with the genesis record.
If two segments have read the same bundle, it must have been the same for both. The roots are combined into the tree,
and the statements are searched for repetitions, as in every audit.

Promises: a combined result has no fault. Otherwise `NotTogether` gives the reason, and says whether the kept states are
wrong.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass

from comity.ledger.audit.chunks import Chunk, unpack_chunk
from comity.ledger.audit.replay import UniqueCheck
from comity.ledger.audit.segments import Executed, Outcome
from comity.ledger.audit.tree import TreeCheck
from comity.ledger.merkle import TILE_WIDTH


class NotTogether(Exception):
    """The entries have to be audited in one go. `of_states`: for what was kept, not for what the archive holds."""

    def __init__(self, why: str, *, of_states: bool) -> None:
        super().__init__(why)
        self.of_states = of_states


@dataclass(slots=True)
class Together:
    """What the segments so far came to."""

    # The last block record, raw; at first the genesis record.
    record: bytes
    end: int = 0
    statements: int = 0
    blocks: int = 0

    def take(
        self,
        outcomes: Iterable[Outcome],
        tree: TreeCheck,
        unique: UniqueCheck,
        progress: Callable[[int], None],
        observe: Callable[[Chunk, int], None] | None,
    ) -> None:
        """Take every segment, in order. `progress` is called with the number of entries that are done."""
        roots: dict[int, bytes] = {}
        whole = 0  # bundles of which the tree has the root
        for outcome in outcomes:
            if not isinstance(outcome, Executed):
                raise NotTogether(f"entries from {outcome.begin} on: {outcome.why}", of_states=outcome.of_state)
            if (outcome.begin, outcome.before) != (self.end, self.record):
                raise NotTogether(f"entry {max(0, outcome.begin - 1)} was read twice, and differs", of_states=False)
            for index, root in outcome.roots:
                if roots.get(index, root) != root:
                    raise NotTogether(f"bundle {index} was read twice, and differs", of_states=False)
                if index == whole < outcome.end // TILE_WIDTH:
                    tree.add(Chunk(index, TILE_WIDTH, root=root))
                    whole += 1
            roots = dict(outcome.roots)
            unique.remember_all(outcome.numbers)
            self._show(outcome, observe)
            self.end, self.record = outcome.end, outcome.record
            self.statements += outcome.statements
            self.blocks += outcome.blocks
            progress(self.end)

    def _show(self, outcome: Executed, observe: Callable[[Chunk, int], None] | None) -> None:
        if observe is not None:
            for packed in outcome.chunks:
                chunk = unpack_chunk(packed)
                observe(chunk, max(0, outcome.begin - chunk.first))
