"""What a refusal may tell: who signs about what is not his to see is answered as if it were not there.

Validators say `side_not_allowed` of a record that is there and `declaration_unknown` of one that is not: whoever has an
enrolled key could ask for any UCR or MRN by signing about it. Here both become one answer, by the same way; who may see
the record is told what is wrong. That a new declaration's UCR is taken cannot be hidden from who lodges it.
"""

from __future__ import annotations

import asyncio
from functools import partial

from comity.api.gateway._queries import fetch_skew_hard_s
from comity.api.gateway.access import Access
from comity.api.gateway.upstream.channel import Callback
from comity.api.gateway.upstream.pool import ValidatorPool
from comity.api.gateway.upstream.submit_results import Answer, Rejected
from comity.api.problems import Problem
from comity.contracts.catalogue import CONTRACT_NAMES, contract_of, kind_parts
from comity.contracts.kernel.outcome import Outcome
from comity.ledger.statement import Statement, parse_statement

_UNKNOWN = {name: contract.unknown for name in CONTRACT_NAMES if (contract := contract_of(name)) is not None}
_TELLING = frozenset((int(Outcome.SIDE_NOT_ALLOWED), *map(int, _UNKNOWN.values())))


class Refusals:
    """Hands statements on to the validators, and looks at what they refuse."""

    def __init__(self, pool: ValidatorPool, access: Access) -> None:
        self._pool = pool
        self._access = access
        self._looking: set[asyncio.Task[None]] = set()

    def submit(self, statement_id: bytes, raw: bytes, callback: Callback) -> None:
        """As `SubmitStreams.submit`: `callback` is called exactly once, from the event loop."""
        self._pool.streams.submit(statement_id, raw, partial(self._answered, raw, callback))

    def _answered(self, raw: bytes, callback: Callback, answer: Answer) -> None:
        if not isinstance(answer, Rejected) or answer.code not in _TELLING:
            callback(answer)
            return
        looking = asyncio.create_task(self._look(parse_statement(raw), callback, answer))
        self._looking.add(looking)
        looking.add_done_callback(self._looking.discard)

    async def _look(self, statement: Statement, callback: Callback, answer: Rejected) -> None:
        there = answer.code == Outcome.SIDE_NOT_ALLOWED
        # This stays where nobody can be asked who may see it.
        told: Answer = _refused(_UNKNOWN[kind_parts(statement.kind)[0]])
        try:
            # Both are looked up in either case: the time that it takes tells nothing either.
            absent, seen = await self._as_if_absent(statement), await self._may_see(statement)
            told = _refused(absent) if there and not seen else answer
        except Problem:
            pass
        finally:
            callback(told)

    async def _may_see(self, statement: Statement) -> bool:
        """The signature was checked before anything else was said of the statement."""
        access = self._access
        principal = await access.principal(statement.iss, statement.kid)
        return principal is not None and await access.may_see_record(
            principal, kind_parts(statement.kind)[0], statement.sub
        )

    async def _as_if_absent(self, statement: Statement) -> Outcome:
        """What validators find first where there is no such record: the statement's age, and then that."""
        age_s = self._access.now_s - statement.iat_s
        skew_s = await fetch_skew_hard_s(self._pool)
        if abs(age_s) > skew_s:
            return Outcome.IAT_TOO_OLD if age_s > 0 else Outcome.IAT_IN_FUTURE
        return _UNKNOWN[kind_parts(statement.kind)[0]]


def _refused(outcome: Outcome) -> Rejected:
    return Rejected(int(outcome), outcome.fact)
