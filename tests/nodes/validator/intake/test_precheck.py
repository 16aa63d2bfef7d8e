"""The names and prices of a declaration with an invalid payload never reach a Raft log."""

import asyncio
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace
from typing import Any

import pytest
from structlog.testing import capture_logs

from comity._contracts.execute import BlockExecution
from comity._contracts.kernel.deadlines import ROOT as DEADLINES
from comity._contracts.kernel.outcome import Outcome
from comity._ledger import cbor
from comity._ledger.chain.chain import Chain
from comity._ledger.statement import Statement
from comity._nodes.validator.execution.executor import Rejected
from comity._nodes.validator.execution.signature_checks import SignatureChecker
from comity._nodes.validator.intake.precheck import precheck_payload
from comity._nodes.validator.intake.rejection_limits import REJECTIONS_MAX, RejectionLimits
from comity._nodes.validator.metrics import Metrics
from comity._nodes.validator.ordering.read_index import ReadNotConfirmed
from tests.nodes.validator.intake.submissions_support import answers_of
from tests.support.access import story as s
from tests.support.contracts import corridor as c
from tests.support.contracts import mistyped_lot as lot
from tests.support.contracts.today import ESCORT_WITH_MISTYPED_MASSES
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.memory_validators import HandClock
from tests.support.plugins.contained_errors import PlantedError

NEW = c.make_ucr(9)
HEAVY = [{"hs": "100199", "description": "wheat of Айгүл", "mass_g": 99_000_000}]
LODGE = {"home": "kz-kgd", "partner": "cn-gacc"}


@pytest.fixture(scope="module")
def told() -> s.AccessStory[Any]:
    return s.in_memory()


def lodging(told: s.AccessStory[Any], ucr: str = NEW, **more: Any) -> Statement:
    content = c.content(containers=[], **more)
    return told.book.sign("declaration.lodge", s.FELLOW, ucr, {**LODGE, "content": content})


def test_an_invalid_payload_is_refused_and_everything_else_is_ordered(told: s.AccessStory[Any]) -> None:
    chain = told.book.chain
    heavy = lodging(told, goods=HEAVY)
    detail = "content.goods: the net masses together: expected at most 33500000 g, got 99000000"
    assert precheck_payload(chain, heavy) == Rejected(Outcome.GOODS_MASS_EXCEEDS_GROSS_MASS, detail)
    unknown = precheck_payload(chain, lodging(told, price="much"))
    assert unknown is not None
    assert unknown.outcome is Outcome.PAYLOAD_FIELD_UNKNOWN
    # A correction that shows who the declarant has hidden.
    correction = {"content": c.content(), "reason": "weighed again"}
    shown = precheck_payload(chain, told.book.sign("declaration.correct", "kz-kgd/officer", s.UCR, correction))
    assert shown is not None
    assert shown.outcome is Outcome.SEALED_FIELD_OPENED
    # What a statement that is on its way may change: the order decides.
    for left in (
        lodging(told),
        lodging(told, s.FELLOW_UCR),
        told.book.sign("declaration.lodge", s.FELLOW, NEW, {**LODGE, "carrier": "kz/x", "content": c.content()}),
        told.book.sign("declaration.correct", "kz-kgd/officer", NEW, correction),
        told.book.sign("declaration.release", "kz-kgd/officer", s.UCR, {}),
    ):
        assert precheck_payload(chain, left) is None, left.kind


async def test_it_is_answered_as_rejected_and_never_ordered(told: s.AccessStory[Any]) -> None:
    good, bad = lodging(told), lodging(told, goods=HEAVY)
    metrics = Metrics("kz-kgd-1")
    checks = SignatureChecker(lambda issuer, kid: c.KEYS[issuer], metrics, ThreadPoolExecutor(1))
    results, asked = await answers_of([good, bad], told.book.chain, checks, RejectionLimits(HandClock(0)), metrics)
    assert [each.rejected.name for each in results if each.tag == 1] == ["goods_mass_exceeds_gross_mass"]
    assert asked.raws == [good.raw]


async def test_a_validator_that_is_behind_refuses_nothing_permanently(told: s.AccessStory[Any]) -> None:
    """A newer contract, which it has not executed yet, may well take what this one refuses."""
    metrics = Metrics("kz-kgd-1")
    checks = SignatureChecker(lambda issuer, kid: c.KEYS[issuer], metrics, ThreadPoolExecutor(1))
    behind = (False, "catching up: 900 blocks behind")
    limits = RejectionLimits(HandClock(0))
    (result,), asked = await answers_of([lodging(told, price="much")], told.book.chain, checks, limits, metrics, behind)
    assert (result.refused.code, result.refused.detail, asked.raws) == ("unavailable", behind[1], [])

    async def cut_off() -> None:
        raise ReadNotConfirmed("no majority")

    # One that does not know that it is behind.
    (result,), asked = await answers_of(
        [lodging(told, price="much")], told.book.chain, checks, limits, metrics, confirm=cut_off
    )
    assert (result.refused.code, result.refused.detail, asked.raws) == ("unavailable", "no majority", [])


async def test_a_statement_awaiting_confirmation_counts_against_its_sender(
    told: s.AccessStory[Any], monkeypatch: pytest.MonkeyPatch
) -> None:
    """Or each of thousands at once would be looked at before the first is refused."""
    metrics, clock = Metrics("kz-kgd-1"), HandClock(1_000_000)
    checks = SignatureChecker(lambda issuer, kid: c.KEYS[issuer], metrics, ThreadPoolExecutor(1))
    limits = RejectionLimits(clock)
    limits.rejected(s.FELLOW, clock.time_ms)
    looks: list[Statement] = []

    def look(chain: Any, statement: Statement) -> Rejected:
        looks.append(statement)
        return Rejected(Outcome.PAYLOAD_FIELD_UNKNOWN, None)

    monkeypatch.setattr("comity._nodes.validator.intake.submissions.precheck_payload", look)
    sent = [lodging(told, price="much") for _ in range(REJECTIONS_MAX + 4)]
    all_there = asyncio.Event()
    asyncio.get_running_loop().call_later(0.2, all_there.set)
    results, _ = await answers_of(sent, told.book.chain, checks, limits, metrics, confirm=all_there.wait)
    codes = Counter(each.rejected.name or each.refused.code for each in results)
    assert codes == {"payload_field_unknown": REJECTIONS_MAX - 1, "overloaded": 5}
    assert len(looks) == 2 * (REJECTIONS_MAX - 1)


async def test_a_sender_of_many_invalid_payloads_is_rate_limited(told: s.AccessStory[Any]) -> None:
    """To look at one takes time that every other sender waits for."""
    metrics, clock = Metrics("kz-kgd-1"), HandClock(1_000_000)
    checks = SignatureChecker(lambda issuer, kid: c.KEYS[issuer], metrics, ThreadPoolExecutor(1))
    limits = RejectionLimits(clock)
    for _ in range(REJECTIONS_MAX - 1):
        limits.rejected(s.FELLOW, clock.time_ms)
    sent = [lodging(told, goods=HEAVY) for _ in range(2)]
    results, asked = await answers_of(sent, told.book.chain, checks, limits, metrics)
    assert sorted(each.rejected.name or each.refused.code for each in results) == [
        "goods_mass_exceeds_gross_mass",
        "overloaded",
    ]
    assert asked.raws == []


def test_a_concurrent_block_write_causes_no_error(told: s.AccessStory[Any]) -> None:
    """Its deadlines may be there in part."""
    chain = told.book.chain
    hour = chain.last_block.time_ms // 3_600_000 if chain.last_block is not None else 0

    def get(key: str) -> bytes | None:
        if key == DEADLINES:
            return cbor.encode([hour])
        return None if key.startswith(f"{DEADLINES}/") else chain.state.get(key)

    torn: Any = SimpleNamespace(state=SimpleNamespace(get=get), last_block=chain.last_block, height=chain.height)
    assert precheck_payload(torn, lodging(told, goods=HEAVY)) is None


def test_a_mistyped_mass_is_refused_unless_its_statement_is_on_the_log() -> None:
    border = IndexedPost(ESCORT_WITH_MISTYPED_MASSES)
    *earlier, mistyped = lot.released(lot.SERIAL_NUMBER)[:4]
    for step in earlier:
        border.must(*step)
    before = Chain.open(border.store.view())
    border.must(*mistyped)
    refusal = precheck_payload(before, border.last_statement)
    assert refusal is not None
    assert refusal.outcome is Outcome.GOODS_MASS_EXCEEDS_GROSS_MASS
    assert "202,611,170,000,000,017 kg" in refusal.detail
    assert precheck_payload(border.chain, border.last_statement) is None


def test_a_statement_on_which_its_contract_fails_is_left_to_execution(
    told: s.AccessStory[Any], monkeypatch: pytest.MonkeyPatch
) -> None:
    """An error here would be a 503, which an outbox retries for ever."""

    def fail(*_: object) -> None:
        raise KeyError

    monkeypatch.setattr(BlockExecution, "_apply", fail)
    assert precheck_payload(told.book.chain, lodging(told)) is None


def test_a_bug_in_the_rule_for_masses_is_logged_and_skips_no_other_check(told, monkeypatch):
    def fail(*_):
        raise PlantedError

    monkeypatch.setattr("comity._nodes.validator.intake.precheck.mistyped_mass", fail)
    with capture_logs() as logs:
        refused = precheck_payload(told.book.chain, lodging(told, goods=HEAVY))
    assert refused.outcome is Outcome.GOODS_MASS_EXCEEDS_GROSS_MASS
    assert [each["event"] for each in logs] == ["mass_check_failed"]
