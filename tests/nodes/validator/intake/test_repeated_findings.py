"""A system that repeats mistaken findings does not fill the record, so their retraction restores the verdict."""

import asyncio
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

import pytest

from comity._api.proto import validator_pb2
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.queries.trial import predict
from comity._nodes.validator.execution.signature_checks import SignatureChecker
from comity._nodes.validator.intake.pending import TemporaryRefusal
from comity._nodes.validator.intake.precheck import precheck_payload
from comity._nodes.validator.intake.rejection_limits import RejectionLimits
from comity._nodes.validator.intake.submissions import SubmissionHandler
from comity._nodes.validator.metrics import Metrics
from comity.verify import verify
from tests.support.contracts import corridor as c
from tests.support.contracts.customs import colleague
from tests.support.contracts.freight import crossing_certificate
from tests.support.harnesses.chained_post import ChainedPost
from tests.support.harnesses.memory_post import KZ, KZ_SYSTEM, WHY
from tests.support.harnesses.memory_validators import HandClock
from tests.support.harnesses.signed_chain import POLICY

FINDINGS = {"kind": "laboratory", "result": "findings"}


class Crossing:
    """A finished trip, and the record of one contract on which notes are written."""

    def __init__(self, contract):
        self.post = ChainedPost()
        self.officers = (KZ, colleague(self.post))
        ucr = self.post.declare()
        self.mrn = self.post.trip(ucr, "discharged")
        self.contract = contract
        self.subject = ucr if contract == "declaration" else self.mrn

    def signed(self, who=KZ_SYSTEM, **fields):
        return self.post.book.sign(f"{self.contract}.note", who, self.subject, FINDINGS | fields)

    def refusal(self, who=KZ_SYSTEM, **fields):
        return precheck_payload(self.post.book.chain, self.signed(who, **fields))

    def note(self, **fields):
        self.post.do(f"{self.contract}.note", KZ_SYSTEM, self.subject, FINDINGS | fields)
        return self.post.last.id

    def retract(self, note):
        for officer in self.officers:
            self.post.do(f"{self.contract}.retract_note", officer, self.subject, {"retracts": note, **WHY})

    def verdict(self):
        return verify(crossing_certificate(self.post, self.mrn), POLICY).in_order


@pytest.fixture(params=["declaration", "escort"])
def crossing(request):
    return Crossing(request.param)


def test_the_truck_is_in_order_once_a_flood_of_findings_is_retracted(crossing):
    notes = [crossing.note() for _ in range(22) if crossing.refusal() is None]
    assert crossing.verdict() == "no"
    for note in notes:
        crossing.retract(note)
    assert crossing.verdict() == "yes"


def test_only_the_signers_own_standing_findings_are_a_repetition(crossing):
    fields = {"note": "weevils", "sha256": bytes(32), "line": 2}
    note = crossing.note(**fields)
    statement = crossing.post.last
    assert crossing.refusal(**fields, pending=False).outcome is Outcome.NOTHING_CHANGES
    assert crossing.refusal(KZ, **fields) is None
    for change in (
        {"note": "mould"},
        {"sha256": bytes([1] * 32)},
        {"line": 3},
        {"kind": "inspection"},
        {"pending": True},
    ):
        assert crossing.refusal(**fields | change) is None
    assert precheck_payload(crossing.post.book.chain, statement) is None, "its sender gets the original result"
    crossing.retract(note)
    assert crossing.refusal(**fields) is None


def test_a_second_sample_may_be_announced_in_the_same_words(crossing):
    crossing.note(result=None, pending=True)
    announcement = {"kind": "laboratory", "pending": True}
    statement = crossing.post.book.sign(f"{crossing.contract}.note", KZ_SYSTEM, crossing.subject, announcement)
    assert precheck_payload(crossing.post.book.chain, statement) is None


def test_a_dry_run_refuses_it_too(crossing):
    post = crossing.post
    first, second = predict(post.state, post.now_ms, post.height, [crossing.signed(), crossing.signed()])
    assert first.outcome is Outcome.ACCEPTED
    assert second.outcome is Outcome.NOTHING_CHANGES


async def test_of_a_burst_of_copies_only_one_is_queued_at_a_time():
    crossing, metrics, waiting = Crossing("declaration"), Metrics("kz-kgd-1"), []
    queue = SimpleNamespace(submit=lambda raw, waiter: waiting.append(waiter))
    checks = SignatureChecker(lambda issuer, kid: c.KEYS[issuer], metrics, ThreadPoolExecutor(1))
    limits = RejectionLimits(HandClock(0))
    chain = crossing.post.book.chain
    handler = SubmissionHandler(chain, checks, queue, limits, metrics, lambda: (True, ""), confirm=asyncio.Event().wait)

    async def refusals_of_burst(count):
        async def requests():
            items = [validator_pb2.SubmitRequest.Item(tag=tag, statement=crossing.signed().raw) for tag in range(count)]
            yield validator_pb2.SubmitRequest(items=items)

        stream, results = handler.stream(requests()), []
        while len(results) + len(waiting) < count:
            results += (await stream.next()).results
        stream.close()
        return [each.refused.code for each in results]

    for _ in range(2):
        assert await refusals_of_burst(22) == ["unavailable"] * 21
        waiting.pop()(TemporaryRefusal(False, "the leader has changed", 1))
