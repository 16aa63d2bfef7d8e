"""A participant's budget: generous for real use, firm against a loop, and spent by nobody else."""

import time
from dataclasses import replace
from functools import partial

import httpx
import pytest

from comity._ledger.algorithms import PrivateKey
from comity._ledger.statement import sign_statement
from comity._nodes.config import Tuning
from comity._nodes.validator.indexes.expiring_documents import expiring_bytes
from comity._nodes.validator.intake.budgets import REFILL_MS, Budgets
from comity._nodes.validator.intake.rejection_limits import REJECTIONS_MAX, RejectionLimits
from tests.support.contracts import corridor as c
from tests.support.contracts.documents import PLANTS
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.memory_validators import HandClock
from tests.support.harnesses.validator_processes import Signer, gateway_of, make_network, wait_ready
from tests.support.waiting import PATIENCE_S

DECLARANT, TRUCK, SYSTEM = "kz/declarant/agro", "kz/truck/t-001", "kz-kgd/system"


def budgets(**tuning):
    clock = HandClock(1_000_000)
    return Budgets(replace(Tuning(), **tuning), clock, c.MemoryLedger.of_corridor().state.get), clock


def send(limits, clock, who, count, size_bytes):
    """How many of so many statements at once are taken."""
    for taken in range(count):
        if limits.wait_ms(who):
            return taken
        limits.charge(who, size_bytes, clock.time_ms)
    return count


@pytest.mark.parametrize(
    ("who", "count", "size_bytes"),
    [(DECLARANT, 2_000, 5_000), (TRUCK, 3 * 86_400 // 5, 400), (SYSTEM, 100_000, 2_000)],
    ids=["a broker's morning", "three days of positions", "a customs system"],
)
def test_real_use_fits_twice_into_the_default_budget(who, count, size_bytes):
    assert send(*budgets(), who, 2 * count, size_bytes) == 2 * count


@pytest.mark.parametrize(("size_bytes", "taken"), [(30_000, 839), (300, 10_000)])
def test_a_looping_participant_is_limited_until_the_stated_time_and_no_other_is(size_bytes, taken):
    limits, clock = budgets()
    assert send(limits, clock, DECLARANT, 20_000, size_bytes) == taken
    assert limits.wait_ms("kz/declarant/other") == 0
    wait_ms = limits.wait_ms(DECLARANT)
    clock.time_ms += wait_ms - 100
    assert limits.wait_ms(DECLARANT) > 0
    clock.time_ms += 100
    assert send(limits, clock, DECLARANT, 20_000, size_bytes) == 1
    clock.time_ms += 10 * REFILL_MS
    assert send(limits, clock, DECLARANT, 20_000, size_bytes) == taken


def test_statements_in_flight_count_until_they_are_answered():
    limits, _ = budgets(budget_statements=1)
    limits.reserve(DECLARANT, 100)
    assert limits.wait_ms(DECLARANT) > 0
    limits.release(DECLARANT, 100)
    assert limits.wait_ms(DECLARANT) == 0


def statement(key, iss, number):
    cti = number.to_bytes(16, "big")
    return sign_statement(key, kind="escort.start", iss=iss, sub=c.MRN, iat_s=int(time.time()), cti=cti, payload={})


def test_replaying_a_rejected_statement_limits_only_the_replays():
    limits, key = RejectionLimits(HandClock(0)), PrivateKey.generate()
    replayed, new = statement(key, TRUCK, 1), statement(key, TRUCK, 2)
    for _ in range(2 * REJECTIONS_MAX):
        limits.charge(replayed)
    assert limits.wait_ms(limits.account_of(replayed)) > 0
    assert limits.wait_ms(limits.account_of(new)) == 0
    assert limits.limited() == [TRUCK]


@pytest.mark.processes
async def test_a_network_answers_429_once_the_budget_is_spent_whatever_others_forge_or_replay(tmp_path):
    processes = make_network(tmp_path, validators_per_authority=1)
    for validator in processes.network.validators:
        validator.config.write_text(f"{validator.config.read_text()}\n[tuning]\ncustoms_budget_statements = 3\n")
    registrar, other = Signer(processes.network), Signer(processes.network, "cn-gacc")
    processes.start()
    try:
        await wait_ready(processes.network, [each.name for each in processes.network.validators])
        async with gateway_of(processes, "kz-kgd") as url, httpx.AsyncClient(base_url=url, timeout=PATIENCE_S) as http:

            async def post(signed):
                headers = {"content-type": "application/cose"}
                return await http.post("/v1/statements", content=signed.raw, headers=headers)

            first = registrar.enrol()
            forged = replace(first, raw=first.raw[:-64] + other.enrol().signature)
            assert [(await post(first)).is_success for _ in range(5)] == [True] * 5
            assert [(await post(forged)).status_code for _ in range(5)] == [422] * 5
            assert [(await post(registrar.enrol())).is_success for _ in range(2)] == [True] * 2
            refused = await post(registrar.enrol())
            assert (refused.status_code, "budget of 3 statements" in refused.json()["detail"]) == (429, True)
            assert 28_000 < int(refused.headers["retry-after"]) <= 28_801
            assert (await post(first)).is_success
            assert (await post(other.enrol())).is_success
            metrics = await http.get(f"http://{processes.validator('kz-kgd-1').http_address}/metrics")
            assert "\ncomity_budget_refusals_total 1.0\n" in metrics.text
    finally:
        processes.kill(*processes.running)


def lodging_cost(limits, names):
    goods = [{"hs": "100199", "description": name, "mass_g": 1000} for name in names]
    payload = {"home": "kz-kgd", "partner": "cn-gacc", "content": c.content(goods=goods)}
    fields = {"kind": "declaration.lodge", "iss": DECLARANT, "sub": c.UCR, "iat_s": 1, "cti": bytes(16)}
    return limits.cost_bytes(sign_statement(PrivateKey.generate(), **fields, payload=payload))


def test_a_brokers_300_declarations_with_twenty_chinese_names_each_fit_ten_times():
    limits, clock = budgets()
    cost_bytes = lodging_cost(limits, [f"男式全棉针织长袖衬衫 {number}号" for number in range(20)])
    assert send(limits, clock, DECLARANT, 3_000, cost_bytes) == 3_000


def test_names_with_a_megabyte_of_search_rows_soon_spend_the_budget():
    limits, clock = budgets()
    cost_bytes = lodging_cost(limits, [f"{number}" + "\N{SQUARE CORPORATION}" * 60 for number in range(20)])
    assert send(limits, clock, DECLARANT, 3_000, cost_bytes) < 250


@pytest.mark.parametrize(("signer", "added_bytes"), [(DECLARANT, 10_000), (TRUCK, 0), (SYSTEM, 0)])
def test_only_a_firm_pays_for_the_record_that_it_rewrites(signer, added_bytes):
    state = c.MemoryLedger.of_corridor().state.records | {f"escort/{c.MRN}": bytes(100_000)}
    signed = statement(PrivateKey.generate(), signer, 1)
    signer_row_bytes = 11
    assert (
        Budgets(Tuning(), HandClock(0), state.get).cost_bytes(signed)
        == len(signed.raw) + added_bytes + signer_row_bytes
    )


def test_an_issuer_at_its_limit_can_do_all_but_let_more_documents_expire():
    border = IndexedPost(NEWEST_ESCORT, phytosanitary="all")
    tuning = replace(Tuning(), budget_bytes=100)
    limits = Budgets(tuning, HandClock(0), border.state.get, partial(expiring_bytes, border.store))

    def is_rejected(**fields):
        while border.lists.list_waiting():
            pass
        return limits.expiry_rejection(replace(border.last_statement, **{"iss": PLANTS} | fields)) is not None

    first = border.certificate(30, "1")
    second = border.certificate(30, "2")
    assert not is_rejected(kind="document.issue")
    border.certificate(30, "3")
    assert is_rejected(kind="document.issue")
    assert not is_rejected(kind="document.renew")
    assert not is_rejected(kind="document.withdraw")
    assert not is_rejected(kind="escort.start")
    assert not is_rejected(kind="document.issue", iss=SYSTEM)
    border.must("document.withdraw", PLANTS, first, {"reason_code": "health"})
    assert not is_rejected(kind="document.issue")
    border.pass_time(400 * 86_400)
    assert not is_rejected(kind="document.issue")
    assert expiring_bytes(border.store, PLANTS) == 0
    for number in "456":
        border.certificate(30, number)
    assert is_rejected(kind="document.renew", iss=SYSTEM, sub=second)
