"""A rejection that cannot be checked against the access rules is not turned into a wrong, permanent one."""

import asyncio
from types import SimpleNamespace

import pytest

from comity._api.gateway.rejection_filter import RejectionFilter
from comity._api.gateway.upstream.submit_results import Rejected, Unavailable
from comity._api.protocol.problems import Problem
from comity._contracts.kernel.outcome import Outcome
from tests.support.contracts import corridor as c
from tests.support.harnesses.signed_chain import SignedChain


@pytest.mark.parametrize("outcome", [Outcome.SIDE_NOT_ALLOWED, Outcome.MOVEMENT_UNKNOWN])
async def test_the_sender_is_told_to_retry_if_the_validators_fail_after_rejecting(outcome):
    async def unreachable(*_):
        raise Problem("validators_unreachable")

    streams = SimpleNamespace(submit=lambda _id, _raw, answered: answered(Rejected(int(outcome), outcome.fact)))
    pool = SimpleNamespace(streams=streams, records=unreachable)
    statement = SignedChain().sign("escort.start", "cn-gacc/officer", c.MRN, {})
    answer = asyncio.get_running_loop().create_future()
    RejectionFilter(pool, SimpleNamespace(now_s=statement.iat_s)).submit(statement.id, statement.raw, answer.set_result)
    assert await answer == Unavailable("validators_unreachable", "the result could not be read", 1_000)


@pytest.mark.parametrize("may_see", [True, False])
async def test_a_rejected_transition_names_the_state_only_to_a_signer_who_may_see_the_record(may_see):
    state = c.to_declaration(c.MemoryLedger.of_corridor(), "lodge").state
    outcome = Outcome.DECLARATION_TRANSITION_NOT_ALLOWED

    async def records(keys):
        return {key: state.get(key) for key in keys}

    async def principal(*_):
        return "the signer"

    async def may_see_record(*_):
        return may_see

    streams = SimpleNamespace(submit=lambda _id, _raw, answered: answered(Rejected(int(outcome), outcome.fact)))
    statement = SignedChain().sign("declaration.release", "kz-kgd/officer", c.UCR, {})
    access = SimpleNamespace(now_s=statement.iat_s, principal=principal, may_see_record=may_see_record)
    answer = asyncio.get_running_loop().create_future()
    pool = SimpleNamespace(streams=streams, records=records)
    RejectionFilter(pool, access).submit(statement.id, statement.raw, answer.set_result)
    advice = f"{c.UCR} is lodged (recognition: none); kz-kgd/officer can now send declaration.register"
    assert advice in (await answer).detail if may_see else (await answer).detail == ""
