"""A rejection reveals nothing about a hidden record: it is the same as for a missing one."""

from pathlib import Path
from typing import Any

import pytest

from comity._api.proto import gateway_pb2
from comity._api.proto import validator_pb2 as wire
from comity._api.protocol.problems import CONTENT_TYPE
from comity._contracts.execute import BlockExecution
from comity._contracts.kernel.outcome import Outcome
from comity._ledger.statement import parse_statement, sign_statement
from tests.support.access import story as s
from tests.support.contracts import corridor as c
from tests.support.contracts import tales
from tests.support.harnesses.both_gateways import both_gateways, ledger_of
from tests.support.harnesses.signed_chain import check_signature

STRANGER, OTHER_TRUCK = "cn/declarant/mill", "kz/truck/t-004"
BECAUSE = {"reason": "because"}
NOT_THERE_UCR, NOT_THERE_MRN = c.make_ucr(99), c.make_mrn(99)


def signed(
    told: s.AccessStory[Any], who: str, kind: str, subject: str, payload: dict[str | int, Any], age_s: int = 0
) -> bytes:
    iat_s = told.book.time_ms // 1000 + 2 * s.DAY_MS // 1000 - age_s
    key, cti = tales.key_of(who), (kind + subject).encode()[-16:]
    return sign_statement(key, kind=kind, iss=who, sub=subject, iat_s=iat_s, cti=cti, payload=payload).raw


async def test_hidden_and_missing_records_are_rejected_identically(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    told = s.in_memory()
    now_ms = told.book.time_ms + 2 * s.DAY_MS

    def decide(raw: bytes) -> wire.Result:
        execution = BlockExecution(told.book.chain.state, now_ms, told.book.chain.height + 1)
        outcome = execution.execute(parse_statement(raw), check_signature)
        assert outcome is not Outcome.ACCEPTED
        return wire.Result(rejected=wire.Rejected(code=int(outcome), name=outcome.fact, detail=execution.detail or ""))

    ledger = ledger_of(told)
    ledger.decide = decide
    monkeypatch.setattr("tests.support.harnesses.both_gateways.ledger_of", lambda _: ledger)
    position: dict[str | int, Any] = {"fix": {**c.FIX}}
    invalidation: dict[str | int, Any] = {**BECAUSE}
    async with both_gateways(told, tmp_path) as gateways:
        kz = gateways["kz-kgd"]

        async def answer(who: str, kind: str, subject: str, payload: dict[str | int, Any], age_s: int = 0) -> str:
            raw = signed(told, who, kind, subject, payload, age_s)
            over_http = await kz.ask("POST", "/v1/statements", "", raw, "application/cose")
            assert b"urn:comity:problem" in over_http.body, CONTENT_TYPE
            request = gateway_pb2.SubmitRequest(statements=[raw])
            _, replies = await kz.call("Submit", stream_of(request), "")
            (status,) = [each for reply in replies for each in reply.statuses]
            assert f'"outcome":"{status.outcome}"'.encode() in over_http.body
            return str(status.outcome)

        for who, kind, there, absent, payload in (
            (STRANGER, "declaration.request_invalidation", s.UCR, NOT_THERE_UCR, invalidation),
            (OTHER_TRUCK, "escort.position", s.MRN, NOT_THERE_MRN, position),
        ):
            for age_s, fact in ((0, "unknown"), (365 * 86_400, "iat_too_old"), (-86_400 * 30, "iat_in_future")):
                answers = {await answer(who, kind, subject, payload, age_s) for subject in (there, absent)}
                assert len(answers) == 1, (kind, age_s, answers)
                assert answers.pop().endswith(fact)
        # A signer who may see the record gets the real reason.
        assert await answer("cn-gacc/officer", "declaration.register", s.UCR, {}) == "side_not_allowed"


async def stream_of(*requests: Any) -> Any:
    for each in requests:
        yield each
