"""The policy of further cosignatures, where both authorities have agreed on it on the ledger.

It follows from the state and from the validators of now, so that every validator has the same, from the same height on,
and nobody hands out a file. Does not: decide anything; `further_cosigners` of the contract `governance` does.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress

from comity.contracts.governance.extra_cosigners import read_agreed
from comity.contracts.kernel.working_set import UnreadableRecord
from comity.ledger.chain.chain import Chain
from comity.ledger.errors import LedgerError
from comity.ledger.tlog.agreed_cosigners import Agreed, parse_agreed, with_agreed
from comity.ledger.tlog.policy import Policy


class AgreedPolicy:
    """Ask it each time: what is agreed may have changed with the last block.

    A block may be executed by another thread meanwhile. Where state and ledger do not go together at that moment, the
    policy of before stays, and the next question finds out.
    """

    def __init__(self, chain: Chain, members: Callable[[], Policy]) -> None:
        """`members`: the policy by which a checkpoint is final now."""
        self._chain = chain
        self._members = members
        self._made: tuple[Policy, Agreed | None] | None = None
        self._policy: Policy | None = None
        # Checkpoints of smaller sizes are from before it counted.
        self.from_size = 0

    def __call__(self) -> Policy:
        members = self._members()
        with suppress(LedgerError, UnreadableRecord):
            agreed = read_agreed(self._chain.state)
            if self._made != (members, agreed):
                from_size = 0 if agreed is None else self._chain.block(agreed.from_height).first + 1
                self._policy = members if agreed is None else with_agreed(members, parse_agreed(agreed.text))
                self.from_size, self._made = from_size, (members, agreed)
        return members if self._policy is None else self._policy
