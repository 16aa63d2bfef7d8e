"""Reads the policy for extra cosignatures that both authorities have agreed on the ledger.

It is derived from the state and the current validators, so every validator uses the same policy from the same height,
and no file has to be distributed. The parameter is set with `further_cosigners` in the `governance` contract.
"""

from collections.abc import Callable
from contextlib import suppress

from comity._contracts.governance.extra_cosigners import read_agreed_cosigners
from comity._contracts.kernel.working_set import UnreadableRecord
from comity._ledger.chain.chain import Chain
from comity._ledger.errors import LedgerError
from comity._ledger.tlog.agreed_cosigners import AgreedCosigners, parse_agreed, with_agreed
from comity._ledger.tlog.policy import Policy


class AgreedPolicyReader:
    """Returns the agreed policy for extra cosignatures. Call it for each use: any block may change the policy.

    If another thread is writing a block, so that state and ledger disagree, the call returns the previous policy.
    """

    def __init__(self, chain: Chain, members: Callable[[], Policy]) -> None:
        """Create the reader. `members` returns the current finality policy."""
        self._chain = chain
        self._members = members
        self._made: tuple[Policy, AgreedCosigners | None] | None = None
        self._policy: Policy | None = None
        # The smallest checkpoint size to which the agreed policy applies.
        self.from_size = 0

    def __call__(self) -> Policy:
        members = self._members()
        with suppress(LedgerError, UnreadableRecord):
            agreed = read_agreed_cosigners(self._chain.state)
            if self._made != (members, agreed):
                from_size = 0 if agreed is None else self._chain.block(agreed.from_height).first + 1
                self._policy = members if agreed is None else with_agreed(members, parse_agreed(agreed.text))
                self.from_size, self._made = from_size, (members, agreed)
        return members if self._policy is None else self._policy
