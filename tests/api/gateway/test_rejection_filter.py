"""A rejection that cannot be checked against the access rules is not turned into a wrong, permanent one."""

from __future__ import annotations

import asyncio
from types import SimpleNamespace

import pytest

from comity.api.gateway.rejection_filter import RejectionFilter
from comity.api.gateway.upstream.submit_results import Rejected, Unavailable
from comity.api.problems import Problem
from comity.contracts.kernel.outcome import Outcome
from tests.contracts import corridor as c
from tests.contracts.crossings import RealLedger


@pytest.mark.parametrize("outcome", [Outcome.SIDE_NOT_ALLOWED, Outcome.MOVEMENT_UNKNOWN])
async def test_the_sender_is_told_to_retry_if_the_validators_fail_after_rejecting(outcome):
    async def unreachable(*_):
        raise Problem("validators_unreachable")

    streams = SimpleNamespace(submit=lambda _id, _raw, answered: answered(Rejected(int(outcome), outcome.fact)))
    pool = SimpleNamespace(streams=streams, records=unreachable)
    statement = RealLedger().sign("escort.start", "cn-gacc/officer", c.MRN, {})
    answer = asyncio.get_running_loop().create_future()
    RejectionFilter(pool, SimpleNamespace(now_s=statement.iat_s)).submit(statement.id, statement.raw, answer.set_result)
    assert await answer == Unavailable("validators_unreachable", "the result could not be read", 1_000)
