"""Learns from `/v1/status` which ledger a gateway serves, for clients whose signer was not told.

The first answer is kept for the life of the client. Does not: send anything; the clients do.
"""

import json
import time

from comity._api.client.exchange import ClientError, NoReply, Reply, Request, Unreachable, problem_of
from comity._ledger.binding import parse_genesis_sha256

STATUS_REQUEST = Request("GET", "/v1/status")
# An answer may name no ledger, such as a proxy's refusal. Asking before every request would double them.
ASK_AGAIN_S = 60.0


def discovery_error(failure: Reply | NoReply) -> ClientError:
    """Return the error for a reply that `LedgerDiscovery.learn_from` did not accept."""
    return problem_of(failure) if isinstance(failure, Reply) else Unreachable(f"no answer: {failure.cause}")


class LedgerDiscovery:
    """What one gateway has said about its ledger."""

    def __init__(self) -> None:
        self.genesis_sha256: bytes | None = None
        self._ask_from_s = float("-inf")

    def is_due(self) -> bool:
        """Return whether the gateway should be asked now."""
        return self.genesis_sha256 is None and time.monotonic() >= self._ask_from_s

    def learn(self, genesis_sha256: bytes | None) -> None:
        """Record an answer; None from a gateway that cannot name its ledger."""
        self.genesis_sha256 = self.genesis_sha256 or genesis_sha256
        self._ask_from_s = time.monotonic() + ASK_AGAIN_S

    def learn_from(self, reply: Reply | NoReply) -> bool:
        """Read the reply to `STATUS_REQUEST`. Return False if it is a temporary failure, which the caller retries."""
        if isinstance(reply, NoReply) or reply.status == 429 or reply.status >= 500:
            return False
        try:
            status = json.loads(reply.content)
        except ValueError, RecursionError:
            status = None
        named = status.get("genesis_sha256", "") if isinstance(status, dict) else ""
        if named is not None:  # null: the gateway has just started, and will know in a moment
            self.learn(parse_genesis_sha256(named))
        return True
