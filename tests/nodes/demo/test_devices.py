"""A device signs once, keeps what it signed, sends it in order until it is final, and the same bytes every time."""

import asyncio
import random
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, cast

import pytest

from comity._api.client.exchange import Unreachable
from comity._api.client.http import AsyncClient
from comity._api.client.receipt import Receipt as GatewaysReceipt
from comity._contracts.escort.telemetry import check_batch
from comity._ledger.algorithms import PrivateKey
from comity._ledger.statement import Statement
from comity._nodes.demo.delivery import PermanentFailure, Receipt, StatementDelivery, TemporaryFailure, latency
from comity._nodes.demo.devices import DeliveryLog, Device
from comity._nodes.demo.gateway_links import HttpSender, _meaning_of
from tests.support.gateway.fake_validator import signed_statement
from tests.support.waiting import until

NAME = "kz/truck/t-001"
MRN, OTHER_MRN = "19GBCKKCQSXV2FGVA8", "26KZBKT000000001J8"
FIX = {"at_ms": 1_790_000_000_000, "latitude_udeg": 46_683_000, "longitude_udeg": 82_706_000}
HERE: dict[str, Any] = {"fix": FIX}


class Office:
    """Answers from a list, then accepts; remembers what it was sent."""

    def __init__(self, *answers: Exception) -> None:
        self.answers = list(answers)
        self.sent: list[Statement] = []
        self.open = asyncio.Event()
        self.open.set()

    async def deliver(self, statement: Statement, leaving: Callable[[], None]) -> Receipt:
        leaving()
        self.sent.append(statement)
        await self.open.wait()
        if self.answers:
            raise self.answers.pop(0)
        return Receipt(len(self.sent), 1, 1)


class NoJitter(random.Random):
    def uniform(self, a: float, b: float) -> float:
        return 0.0


def _device(tmp_path: Path, *offices: Office) -> tuple[Device, DeliveryLog]:
    records = DeliveryLog()
    sides = dict(zip(("kz-kgd", "cn-gacc"), offices, strict=False))
    device = Device(NAME, PrivateKey.generate(), "kz-kgd", sides, tmp_path, records, random.Random(0))
    return device, records


async def test_a_deferred_statement_is_resent_unchanged_until_it_is_final(tmp_path: Path) -> None:
    office = Office(TemporaryFailure("waiting for cn-gacc", 0.0, ("cn-gacc",)), TemporaryFailure("overloaded", 0.0))
    device, records = _device(tmp_path, office)
    delivery = await device.until_final(device.sign("escort.position", MRN, HERE))
    assert len({statement.raw for statement in office.sent}) == 1
    assert (delivery.attempts, records.resent, records.final, device.waiting) == (3, 2, 1, 0)
    assert [reason.missing_authorities for reason in delivery.put_off] == [("cn-gacc",), ()]


async def test_statements_about_one_thing_never_overtake_each_other(tmp_path: Path) -> None:
    office = Office(TemporaryFailure("not now", 0.0))
    device, _ = _device(tmp_path, office)
    deliveries = [device.sign("escort.position", MRN, {"fix": {**FIX, "at_ms": 1 + number}}) for number in range(4)]
    await device.until_idle()
    fixes: list[Any] = [statement.payload["fix"] for statement in office.sent]
    times = [fix["at_ms"] for fix in fixes]
    assert times == [1, 1, 2, 3, 4]
    assert all(delivery.final for delivery in deliveries)


async def test_statements_about_different_things_do_not_wait_for_each_other(tmp_path: Path) -> None:
    office = Office()
    office.open.clear()
    device, _ = _device(tmp_path, office)
    device.sign("escort.position", MRN, HERE)
    device.sign("escort.position", OTHER_MRN, HERE)
    await until(lambda: len(office.sent) >= 2)
    assert {statement.sub for statement in office.sent} == {MRN, OTHER_MRN}
    device.close()


async def test_a_rejection_ends_sending_and_is_raised_to_every_waiter(tmp_path: Path) -> None:
    office = Office(PermanentFailure("declaration_not_released", ""))
    device, records = _device(tmp_path, office)
    delivery = device.sign("escort.arrive", MRN, {})
    with pytest.raises(PermanentFailure, match="declaration_not_released"):
        await device.until_final(delivery)
    with pytest.raises(PermanentFailure):
        await device.until_final(delivery)
    assert len(office.sent) == 1
    assert (device.waiting, records.final) == (0, 0)
    # And it does not stand in the way of the next.
    assert (await device.until_final(device.sign("escort.arrive", MRN, {}))).final


async def test_lost_power_in_mid_sending_sends_the_same_bytes_again(tmp_path: Path) -> None:
    office = Office()
    office.open.clear()
    device, records = _device(tmp_path, office)
    delivery = device.sign("escort.position", MRN, HERE)
    await until(lambda: office.sent)
    assert device.lose_power() == 1
    await asyncio.sleep(0.01)
    office.open.set()
    assert await device.until_final(delivery) is delivery
    assert len(office.sent) == 2
    assert len({statement.raw for statement in office.sent}) == 1
    assert records.signed == 1


async def test_a_track_survives_a_power_cut_and_is_uploaded_to_the_current_sides_gateway(
    tmp_path: Path,
) -> None:
    left: list[tuple[str, bytes]] = []

    async def leave(authority: str, media_type: str, data: bytes) -> bool:
        left.append((authority, data))
        return True

    office, records = Office(), DeliveryLog()
    sides = {"kz-kgd": office, "cn-gacc": office}
    device = Device(NAME, PrivateKey.generate(), "kz-kgd", sides, tmp_path, records, random.Random(0), leave)
    assert device.close_batch() is None
    for number in range(3):
        device.record(MRN, number, number, 0)
    assert (device.lose_power(), device.fixes) == (0, 3)
    device.record(MRN, 3, 3, 0)
    device.authority = "cn-gacc"
    delivery = device.close_batch()
    assert delivery is not None
    assert device.fixes == 0
    await device.until_final(delivery)
    await device.until_idle()
    ((authority, raw),) = left
    signed: Any = delivery.statement.payload["batch"]
    assert (authority, device.waiting) == ("cn-gacc", 0)
    assert check_batch(raw, signed).fixes == 4


async def test_a_failed_batch_upload_is_retried(tmp_path: Path) -> None:
    tries: list[str] = []

    async def leave(authority: str, media_type: str, data: bytes) -> bool:
        tries.append(authority)
        if len(tries) < 3:
            raise Unreachable("no answer")
        return True

    office, records = Office(), DeliveryLog()
    device = Device(NAME, PrivateKey.generate(), "kz-kgd", {"kz-kgd": office}, tmp_path, records, NoJitter(), leave)
    device.record(MRN, 1, 1, 0)
    device.close_batch()
    await device.until_idle()
    assert (len(tries), device.waiting, records.failure) == (3, 0, None)


async def test_a_wrong_clock_is_signed_as_it_is_and_a_resend_is_a_duplicate(tmp_path: Path) -> None:
    device, _ = _device(tmp_path, Office())
    device.clock_ahead_s = -400
    before_s = int(time.time())
    delivery = await device.until_final(device.sign("escort.position", MRN, HERE))
    assert before_s - 400 <= delivery.statement.iat_s <= int(time.time()) - 400
    await device.send_again(delivery)
    assert delivery.attempts == 2


async def test_after_the_handover_a_truck_talks_to_the_other_side(tmp_path: Path) -> None:
    home, away = Office(), Office()
    device, _ = _device(tmp_path, home, away)
    await device.until_final(device.sign("escort.position", MRN, HERE))
    device.authority = "cn-gacc"
    delivery = await device.until_final(device.sign("escort.position", MRN, HERE))
    assert (len(home.sent), len(away.sent), delivery.authority) == (1, 1, "cn-gacc")


async def test_an_unexpected_error_reaches_every_waiter(tmp_path: Path) -> None:
    office = Office(ZeroDivisionError("a bug"))
    device, records = _device(tmp_path, office)
    delivery = device.sign("escort.position", MRN, HERE)
    with pytest.raises(ZeroDivisionError):
        await device.until_final(delivery)
    with pytest.raises(ZeroDivisionError):
        await device.until_idle()
    assert isinstance(records.failure, ZeroDivisionError)


async def test_percentiles_are_of_the_nearest_rank_and_an_outage_can_be_left_out(tmp_path: Path) -> None:
    device, _ = _device(tmp_path, Office())
    statement = (await device.until_final(device.sign("escort.position", MRN, HERE))).statement
    deliveries = []
    for number in range(1, 101):
        delivery = StatementDelivery(
            statement, "kz-kgd", 0.0, first_sent_at_s=10.0 * number, final_at_s=10.0 * number + number
        )
        deliveries.append(delivery)
    assert latency(deliveries).as_report() == {"count": 100, "p50_ms": 50000, "p99_ms": 99000, "max_ms": 100000}
    assert latency([]).as_report() == {"count": 0, "p50_ms": 0, "p99_ms": 0, "max_ms": 0}
    # Statement 2 was on its way from 20 to 22, statement 3 from 30 to 33.
    touched = [number for number, item in enumerate(deliveries, start=1) if item.overlaps(21.0, 31.0)]
    assert touched == [2, 3]
    unanswered = StatementDelivery(statement, "kz-kgd", 0.0)
    assert unanswered.overlaps(0.0, 0.0)


def test_the_problem_type_decides_whether_a_failure_is_temporary() -> None:
    from comity._api.client.exchange import Unreachable, error_of

    rejected = error_of(
        {
            "type": "urn:comity:problem:rejected",
            "status": 422,
            "outcome_code": 307,
            "outcome": "declaration_not_released",
            "detail": "declaration not released",
        }
    )
    meaning = _meaning_of(rejected)
    assert isinstance(meaning, PermanentFailure)
    assert meaning.outcome == "declaration_not_released"
    absent = error_of(
        {"type": "urn:comity:problem:authority-unreachable", "status": 503, "missing_authorities": ["cn-gacc"]}, 3.0
    )
    meaning = _meaning_of(absent)
    assert isinstance(meaning, TemporaryFailure)
    assert (meaning.missing_authorities, meaning.retry_after_s) == (("cn-gacc",), 3.0)
    for later in (
        error_of({"type": "urn:comity:problem:overloaded", "status": 429}, 1.0),
        error_of({"type": "urn:comity:problem:internal", "status": 500}),
        Unreachable("connection refused"),
    ):
        assert isinstance(_meaning_of(later), TemporaryFailure)
    malformed = error_of({"type": "urn:comity:problem:malformed-cbor", "status": 400})
    assert _meaning_of(malformed) is malformed


async def test_a_committed_statement_is_deferred_and_names_the_missing_authority() -> None:
    class Gateway:
        async def submit(self, raw: bytes, **_: Any) -> Any:
            return GatewaysReceipt("", "committed", 1, 1, 1, False, ("cn-gacc",))

    statement = signed_statement()
    with pytest.raises(TemporaryFailure) as put_off:
        await HttpSender(cast(AsyncClient, Gateway())).deliver(statement, lambda: None)
    assert put_off.value.missing_authorities == ("cn-gacc",)
