"""An expiry is reported 90, 30 and 7 days ahead, and after it has passed. The test controls the clock."""

import datetime
import re
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import pytest
from prometheus_client import CollectorRegistry, generate_latest

from comity._api.runtime.expiry import (
    DAY_MS,
    ExpiryGauges,
    ExpiryTime,
    certificate_expiries,
    expiring_soon,
    file_expiries,
    warning,
)
from comity._contracts.governance.record import proposal_key
from comity._contracts.registry.record import REVOKED, EnrolledKey, Participant, participant_key
from comity._ledger.cbor import encode
from comity._nodes.validator.indexes.record_index import RecordIndex
from comity._nodes.validator.machine.data_files import DataFiles
from comity._nodes.validator.monitoring.expiry import (
    COUNTED_AT_ONCE,
    MAX_PARTICIPANTS,
    REFRESH_S,
    ExpiryMonitor,
    key_expiries,
)
from comity._nodes.validator.transport import certificates
from tests.support.contracts import corridor as c
from tests.support.contracts.governing import Governed, contract

NOW = datetime.datetime(2026, 11, 22, tzinfo=datetime.UTC)
NOW_MS = int(NOW.timestamp()) * 1000
END = ExpiryTime("certificate of kz-kgd-1", NOW_MS)


class MovedClock:
    def __init__(self, ms: int) -> None:
        self.ms = ms

    def now_ms(self) -> int:
        return self.ms

    def monotonic_s(self) -> float:
        return self.ms / 1000


@pytest.mark.parametrize(
    ("before_ms", "days"),
    [
        (90 * DAY_MS + 1, None),
        (90 * DAY_MS, 90),
        (30 * DAY_MS + 1, 90),
        (30 * DAY_MS, 30),
        (7 * DAY_MS + 1, 30),
        (7 * DAY_MS, 7),
        (1, 7),
        (0, 0),
        (-DAY_MS, 0),
    ],
)
def test_an_expiry_is_reported_on_its_day_and_not_a_millisecond_before(before_ms: int, days: int | None) -> None:
    assert END.within_days(NOW_MS - before_ms) == days
    assert bool(expiring_soon([END], NOW_MS - before_ms)) is (days is not None)


def test_the_nearest_expiry_comes_first_and_many_are_summarised_as_a_count() -> None:
    ends = [ExpiryTime(f"key {number}", NOW_MS + number * DAY_MS) for number in (5, 2, 4, 1, 3)]
    assert warning(expiring_soon(ends, NOW_MS), NOW_MS) == (
        "key 1 expires in 1 days, on 2026-11-23; key 2 expires in 2 days, on 2026-11-24; "
        "key 3 expires in 3 days, on 2026-11-25; and 2 more"
    )
    assert END.in_words(NOW_MS) == "certificate of kz-kgd-1 expired on 2026-11-22"
    assert warning([], NOW_MS) == ""


def test_metrics_report_each_expiry_and_how_many_are_near() -> None:
    registry = CollectorRegistry()
    gauges = ExpiryGauges("comity", registry)
    gauges.set([END, ExpiryTime("CA", NOW_MS + 40 * DAY_MS), ExpiryTime("CA", NOW_MS + 400 * DAY_MS)], NOW_MS - DAY_MS)
    text = generate_latest(registry).decode()
    assert float(re.findall(r"kz-kgd-1\"} (\S+)", text)[0]) == NOW_MS / 1000
    assert 'comity_ends_within_days{days="7"} 1.0' in text
    assert 'comity_ends_within_days{days="90"} 2.0' in text
    gauges.set([], NOW_MS)
    assert "kz-kgd-1" not in generate_latest(registry).decode()


def test_a_certificates_expiry_is_read_from_its_file_and_an_invalid_file_is_skipped(
    tmp_path: Path,
) -> None:
    authority = certificates.create_authority("kz-kgd", "KZ", NOW)
    file, other = tmp_path / "ca.pem", tmp_path / "other.pem"
    file.write_bytes(authority.certificate_pem)
    other.write_bytes(b"no certificate")
    ends_ms = int(authority.certificate.not_valid_after_utc.timestamp()) * 1000
    assert certificate_expiries("CA", authority.certificate_pem) == [ExpiryTime("CA", ends_ms)]
    assert file_expiries([("CA", file), ("x", other), ("y", tmp_path / "absent")]) == [ExpiryTime("CA", ends_ms)]


def _with_ends(participant: Participant, *ends_ms: int | None) -> Participant:
    key = participant.keys[0]
    return replace(participant, keys=tuple(replace(key, valid_until_ms=end) for end in ends_ms))


def test_a_participant_with_a_key_that_never_expires_is_not_reported() -> None:
    registrar = c.MemoryLedger.of_corridor().participant("kz-kgd/registrar")
    assert key_expiries(registrar, NOW_MS) == []
    assert key_expiries(_with_ends(registrar, NOW_MS, None), NOW_MS) == []
    assert key_expiries(_with_ends(registrar, NOW_MS, NOW_MS + 5), NOW_MS) == [
        ExpiryTime("key of kz-kgd/registrar", NOW_MS + 5)
    ]


def test_a_revoked_key_is_not_reported_and_does_not_hide_an_expiring_one() -> None:
    registrar = _with_ends(c.MemoryLedger.of_corridor().participant("kz-kgd/registrar"), None, NOW_MS)
    keys: tuple[EnrolledKey, ...] = (replace(registrar.keys[0], state=REVOKED), registrar.keys[1])
    assert len(key_expiries(replace(registrar, keys=keys), NOW_MS)) == 1
    assert key_expiries(replace(registrar, keys=keys[:1]), NOW_MS) == []


def _expiry(
    ledger: c.MemoryLedger, directory: Path, clock: MovedClock, names: list[str], *, shown: bool = False
) -> ExpiryMonitor:
    """`shown`: whether a peer has shown a certificate that ends in six days."""
    ca = directory / "ca.pem"
    ca.write_bytes(certificates.create_authority("kz-kgd", "KZ", NOW).certificate_pem)
    sides = (("kz-kgd", "KZ"), ("cn-gacc", "CN"))
    authorities = [SimpleNamespace(name=name, country=country, ca_certificate=ca) for name, country in sides]
    config = SimpleNamespace(name="kz-kgd-1", authority="kz-kgd", certificate=ca, authorities=authorities)
    records = SimpleNamespace(
        keys=lambda prefix, after: iter([name for name in names if name.startswith(prefix) and name > after])
    )
    peers = {"cn-gacc-1": NOW_MS + 6 * DAY_MS} if shown else {}
    return ExpiryMonitor(
        cast(Any, config), DataFiles(), ledger.state, cast(RecordIndex, records), clock, peers=lambda: peers
    )


def test_a_validator_reports_both_registrars_and_its_own_customs_and_rereads_the_ledger(tmp_path: Path) -> None:
    ledger, clock = c.MemoryLedger.of_corridor(), MovedClock(NOW_MS)
    for name in ("cn-gacc/registrar", "kz-kgd/system", "kz/truck/t-001"):
        ending = _with_ends(ledger.participant(name), NOW_MS + 20 * DAY_MS)
        ledger.state.records[participant_key(name)] = ending.encode()
    names = sorted(key for key in ledger.state.records if key.startswith("registry/"))
    expiry = _expiry(ledger, tmp_path, clock, names)
    assert [each.what for each in expiry.nearing()] == ["key of cn-gacc/registrar", "key of kz-kgd/system"]
    assert len(expiry.endings()) == 2 + 3  # and three certificates that end much later
    ledger.state.records[participant_key("kz-kgd/system")] = ledger.participant("kz-kgd/officer").encode()
    assert len(expiry.nearing()) == 2
    clock.ms += int(REFRESH_S * 1000)
    assert [each.what for each in expiry.nearing()] == ["key of cn-gacc/registrar"]
    clock.ms += 5 * 366 * 4 * DAY_MS
    assert "CA certificate of kz-kgd" in [each.what for each in expiry.nearing()]


def test_the_number_of_participants_read_is_bounded(tmp_path: Path) -> None:
    read: list[str] = []
    ledger = c.MemoryLedger.of_corridor()
    names = [f"registry/kz-kgd/{number:05}" for number in range(2 * MAX_PARTICIPANTS)]
    expiry = _expiry(ledger, tmp_path, MovedClock(NOW_MS), names)
    get = ledger.state.get
    ledger.state.get = lambda key: read.append(key) or get(key)  # type: ignore[method-assign, func-returns-value]
    expiry.endings()
    assert len(read) < MAX_PARTICIPANTS + COUNTED_AT_ONCE + 10


def test_trucks_and_terminals_are_counted_by_band_however_many_there_are(tmp_path: Path) -> None:
    ledger, clock = c.MemoryLedger.of_corridor(), MovedClock(NOW_MS)
    truck = ledger.participant("kz/truck/t-001")
    days = [None, -100, -1, 3, 7, 8, 30, 31, 90, 91] * 100
    names = []
    for number, ends_in in enumerate(days):
        names.append(f"registry/kz/truck/{number:05}")
        ends_ms = None if ends_in is None else NOW_MS + ends_in * DAY_MS
        ledger.state.records[names[-1]] = _with_ends(truck, ends_ms).encode()
    # The other side's are for the other side to see to.
    names.append("registry/cn/truck/00001")
    ledger.state.records[names[-1]] = _with_ends(truck, NOW_MS).encode()
    expiry = _expiry(ledger, tmp_path, clock, names)
    for _ in range(-(-len(days) // COUNTED_AT_ONCE) + 1):
        counted = expiry.counted()
        clock.ms += int(REFRESH_S * 1000)
    assert counted.participants == len(days)
    # By hand, at the time of the first look: a hundred each; what ended long ago is not told of.
    assert counted.within_days == {0: 100, 7: 300, 30: 500, 90: 700}
    # A second walk finds what has changed, and forgets what was.
    for name in names[:500]:
        ledger.state.records[name] = truck.encode()
    for _ in range(2 * (-(-len(days) // COUNTED_AT_ONCE) + 1)):
        counted = expiry.counted()
        clock.ms += int(REFRESH_S * 1000)
    assert (counted.participants, counted.within_days[90]) == (len(days), 350)


def test_no_more_than_a_few_are_counted_at_a_time(tmp_path: Path) -> None:
    ledger, clock = c.MemoryLedger.of_corridor(), MovedClock(NOW_MS)
    truck = ledger.participant("kz/truck/t-001")
    names = [f"registry/kz/truck/{number:05}" for number in range(3 * COUNTED_AT_ONCE)]
    ledger.state.records.update(dict.fromkeys(names, truck.encode()))
    expiry = _expiry(ledger, tmp_path, clock, names)
    for looks in range(1, 4):
        assert expiry.counted().participants == looks * COUNTED_AT_ONCE
        assert expiry.counted().participants == looks * COUNTED_AT_ONCE, "asked again at the same moment"
        clock.ms += int(REFRESH_S * 1000)


def test_the_certificates_of_peers_are_reported(tmp_path: Path) -> None:
    expiry = _expiry(c.MemoryLedger.of_corridor(), tmp_path, MovedClock(NOW_MS), [], shown=True)
    assert [each.what for each in expiry.nearing()] == ["certificate of cn-gacc-1"]


def test_a_needed_release_is_reported_with_the_expiry_dates(tmp_path: Path) -> None:
    ledger = Governed.begin()
    ledger.agree("kz-kgd/1", contract("escort", 1, 99, "9.0.0"))
    expiry = _expiry(ledger, tmp_path, MovedClock(NOW_MS), [])
    assert [(each.contract, each.release) for each in expiry.releases_needed()] == [("escort", "9.0.0")]


def test_certificates_are_still_reported_if_the_ledger_needs_a_later_release(tmp_path: Path) -> None:
    ledger = Governed.begin()
    ledger.propose("kz-kgd/1", contract("escort", 1, 9, "9.0.0"))
    ledger.state.records[proposal_key("kz-kgd/1")] = encode(["proposal.v9", 1])
    expiry = _expiry(ledger, tmp_path, MovedClock(NOW_MS), [])
    assert len(expiry.endings()) == 3
    assert expiry.releases_needed() == []
