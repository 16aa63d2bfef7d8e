"""Version 2 of the example contract: one certificate for many trucks, later refusals, and reverted mistakes."""

from typing import Any

import pytest

from comity._contracts.examples.phytosanitary import v2 as p
from comity._contracts.kernel.machine import DEADLINE
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import WorkingSet
from tests.contracts.border_corrections_support import UCRS, groupage
from tests.contracts.phytosanitary.v1_support import CN, DAY_S, KZ, NUMBER, OTHER, REASON, _payload
from tests.support.contracts import corridor as c
from tests.support.contracts import stages as s

T = 1_000_000
SECOND, THIRD = c.make_mrn(2), c.make_mrn(3)


def recognised(version: int = 2) -> c.MemoryLedger:
    """A certificate for 24 t that the importing side relies on; two trucks carry goods of its declaration."""
    ledger = s.movement_at("started").copy().under("phytosanitary", version)
    raw = ledger.state.records[f"escort/{c.MRN}"]
    ledger.state.records[f"escort/{SECOND}"] = raw
    for number in (NUMBER, OTHER):
        ledger.must("phytosanitary.issue", KZ, number, _payload(ledger))
    ledger.must("phytosanitary.recognise", CN, NUMBER)
    return ledger


def certificate(ledger: c.MemoryLedger) -> p.DivisibleCertificate:
    record = p.PHYTOSANITARY_2.record.load(WorkingSet(ledger.state), NUMBER)
    assert isinstance(record, p.DivisibleCertificate)
    return record


def says(ledger: c.MemoryLedger, who: str, event: str, payload: dict[str, Any]) -> Outcome:
    return ledger.send(f"phytosanitary.{event}", who, NUMBER, payload)


def test_each_truck_uses_what_it_brings_and_the_last_one_uses_it_up() -> None:
    ledger = recognised()
    ledger.must("phytosanitary.use_up", CN, NUMBER, {"mrn": c.MRN, "mass_g": 14 * T})
    assert (certificate(ledger).state, certificate(ledger).left_g()) == ("recognised", 10 * T)
    assert says(ledger, CN, "use_up", {"mrn": SECOND, "mass_g": 11 * T}) is Outcome.CERTIFICATE_MASS_EXCEEDED
    ledger.must("phytosanitary.use_up", CN, NUMBER, {"mrn": SECOND, "mass_g": 10 * T})
    record = certificate(ledger)
    assert (record.state, record.uses, record.due_s) == ("used", ((c.MRN, 14 * T), (SECOND, 10 * T)), None)


def test_a_last_truck_may_bring_a_remainder_within_the_tolerance() -> None:
    """100 kg of 24 t are within the weighing tolerance, so the certificate counts as used before they arrive."""
    ledger = recognised()
    ledger.must("phytosanitary.use_up", CN, NUMBER, {"mrn": c.MRN, "mass_g": 23_900_000})
    assert (certificate(ledger).state, certificate(ledger).left_g()) == ("used", 100_000)
    late = ledger.copy()
    assert says(ledger, CN, "use_up", {"mrn": SECOND, "mass_g": 300_000}) is Outcome.CERTIFICATE_MASS_EXCEEDED
    ledger.must("phytosanitary.use_up", CN, NUMBER, {"mrn": SECOND})
    assert certificate(ledger).uses == ((c.MRN, 23_900_000), (SECOND, 100_000))
    # The tolerance applies once, not per truck.
    ledger.must("phytosanitary.use_up", CN, NUMBER, {"mrn": SECOND, "mass_g": 220_000})
    ledger.state.records[f"escort/{THIRD}"] = ledger.state.records[f"escort/{c.MRN}"]
    assert says(ledger, CN, "use_up", {"mrn": THIRD, "mass_g": 1}) is Outcome.CERTIFICATE_MASS_EXCEEDED
    late.pass_time(31 * DAY_S)
    assert says(late, CN, "use_up", {"mrn": SECOND}) is Outcome.CERTIFICATE_TIME_IS_OVER


def test_a_fully_used_certificate_covers_no_further_truck() -> None:
    ledger = recognised()
    ledger.must("phytosanitary.use_up", CN, NUMBER, {"mrn": c.MRN})
    assert says(ledger, CN, "use_up", {"mrn": SECOND}) is Outcome.CERTIFICATE_MASS_EXCEEDED


def test_a_truck_named_without_a_mass_uses_all_that_is_left_as_before() -> None:
    ledger = recognised()
    ledger.must("phytosanitary.use_up", CN, NUMBER, {"mrn": c.MRN})
    assert (certificate(ledger).state, certificate(ledger).left_g()) == ("used", 0)


@pytest.mark.parametrize("state", ["recognised", "suspended"])
def test_quarantine_refuses_what_it_had_recognised_when_weevils_are_found_in_the_yard(state: str) -> None:
    ledger = recognised()
    if state == "suspended":
        ledger.must("phytosanitary.suspend", CN, NUMBER, REASON)
    ledger.must("phytosanitary.refuse", CN, NUMBER, {"reason": "Sitophilus granarius"})
    assert (certificate(ledger).state, certificate(ledger).due_s) == ("refused", None)


def test_returned_goods_release_their_share() -> None:
    ledger = recognised()
    ledger.must("phytosanitary.use_up", CN, NUMBER, {"mrn": c.MRN})
    assert says(ledger, CN, "give_back", {"mrn": SECOND, **REASON}) is Outcome.MOVEMENT_HAS_NOT_USED_IT
    ledger.must("phytosanitary.give_back", CN, NUMBER, {"mrn": c.MRN, **REASON})
    assert (certificate(ledger).state, certificate(ledger).left_g()) == ("recognised", 24 * T)


@pytest.mark.parametrize(
    ("who", "wrong", "payload", "right", "state"),
    [
        (CN, "refuse", REASON, "recognise", "recognised"),
        (KZ, "withdraw", REASON, "reopen", "issued"),
        (KZ, "replace", {"replacement": OTHER, **REASON}, "reopen", "issued"),
    ],
)
def test_a_mistaken_decision_can_be_reverted_until_the_last_day(
    who: str, wrong: str, payload: dict[str, Any], right: str, state: str
) -> None:
    ledger = recognised()
    ledger.must(f"phytosanitary.{wrong}", who, NUMBER, payload)
    late = ledger.copy()
    late.pass_time(31 * DAY_S)
    again = {} if right == "recognise" else REASON
    assert says(late, who, right, again) is Outcome.CERTIFICATE_TIME_IS_OVER
    ledger.must(f"phytosanitary.{right}", who, NUMBER, again)
    assert (certificate(ledger).state, certificate(ledger).replacement) == (state, "")
    ledger.pass_time(31 * DAY_S)  # it falls due again
    assert (certificate(ledger).state, certificate(ledger).by) == ("lapsed", DEADLINE)


def of_other_goods(ledger: c.MemoryLedger) -> str:
    """Issue a certificate for a declaration that no truck carries, and return its number."""
    ucr = c.make_ucr(2)
    c.to_declaration_of(ledger, ucr, [c.make_container(2)], 2)
    ledger.must("phytosanitary.issue", KZ, "KZ/2026-004713", _payload(ledger, ucr))
    return "KZ/2026-004713"


@pytest.mark.parametrize("version", [1, 2])
def test_a_replacement_is_another_certificate_in_force_for_the_same_goods(version: int) -> None:
    ledger = recognised(version)
    ledger.must("phytosanitary.withdraw", KZ, OTHER, REASON)
    for replacement in (NUMBER, "KZ/NONE", OTHER, of_other_goods(ledger)):
        assert says(ledger, KZ, "replace", {"replacement": replacement, **REASON}) is Outcome.REPLACEMENT_NOT_IN_FORCE


@pytest.mark.parametrize("version", [1, 2])
@pytest.mark.parametrize("mrn", [c.MRN, THIRD], ids=["with other goods", "unknown"])
def test_only_a_truck_with_its_goods_uses_a_certificate(version: int, mrn: str) -> None:
    ledger = recognised(version)
    number = of_other_goods(ledger)
    ledger.must("phytosanitary.recognise", CN, number)
    assert ledger.send("phytosanitary.use_up", CN, number, {"mrn": mrn}) is Outcome.MOVEMENT_OF_OTHER_GOODS


def test_a_certificate_lists_a_limited_number_of_trucks(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(p, "MAX_USES", 1)
    ledger = recognised()
    ledger.must("phytosanitary.use_up", CN, NUMBER, {"mrn": c.MRN, "mass_g": T})
    assert says(ledger, CN, "use_up", {"mrn": SECOND, "mass_g": T}) is Outcome.CERTIFICATE_MASS_EXCEEDED


def test_a_certificate_names_the_last_truck_that_still_uses_it() -> None:
    ledger = recognised()
    for mrn in (c.MRN, SECOND):
        ledger.must("phytosanitary.use_up", CN, NUMBER, {"mrn": mrn, "mass_g": T})
    ledger.must("phytosanitary.give_back", CN, NUMBER, {"mrn": SECOND, **REASON})
    assert certificate(ledger).mrn == c.MRN


def test_a_certificate_has_a_deadline_until_it_is_used_up_and_none_afterwards() -> None:
    ledger = recognised()
    assert certificate(ledger).due_s == certificate(ledger).valid_until_s
    ledger.must("phytosanitary.use_up", CN, NUMBER, {"mrn": c.MRN, "mass_g": 23_900_000})
    ledger.must("phytosanitary.use_up", CN, NUMBER, {"mrn": SECOND})
    assert certificate(ledger).due_s is None


def test_a_certificate_that_was_used_before_the_upgrade_has_nothing_left() -> None:
    ledger = recognised(version=1)
    ledger.must("phytosanitary.use_up", CN, NUMBER, {"mrn": c.MRN})
    ledger.under("phytosanitary", 2)
    assert certificate(ledger).uses == ((c.MRN, 24 * T),)


def test_goods_that_were_unloaded_first_use_their_certificate_though_the_truck_has_driven_on() -> None:
    ledger = groupage("arrived").under("phytosanitary", 2)
    assert isinstance(ledger, c.MemoryLedger)
    closed = {"seals": c.readings("HS0", "HS1", "HS2"), "new_seals": [{"id": "HS9", "class": "H"}]}
    ledger.must("escort.unload", CN, c.MRN, {"as_declared": True, "declarations": UCRS[:1], **closed})
    for number, ucr in ((NUMBER, UCRS[0]), (OTHER, UCRS[1])):
        ledger.must("phytosanitary.issue", KZ, number, _payload(ledger, ucr))
        ledger.must("phytosanitary.recognise", CN, number)
        ledger.must("phytosanitary.use_up", CN, number, {"mrn": c.MRN})


def test_goods_that_were_taken_off_on_the_way_have_not_come_with_the_truck() -> None:
    ledger = groupage("offered").under("phytosanitary", 2)
    ledger.must("escort.incident", "kz-kgd/officer", c.MRN, {"code": "customs_opened", "seal": "HS0"})
    rest = {"seals": [{"id": "HS9", "class": "H"}], "taken_off": UCRS[:1]}
    ledger.must("escort.resume", "kz-kgd/officer", c.MRN, rest | {"mass_g": 67_000_000})
    ledger.must("phytosanitary.issue", KZ, NUMBER, _payload(ledger, UCRS[0]))
    ledger.must("phytosanitary.recognise", CN, NUMBER)
    assert says(ledger, CN, "use_up", {"mrn": c.MRN}) is Outcome.MOVEMENT_OF_OTHER_GOODS


def test_a_certificate_from_before_the_upgrade_stays_usable() -> None:
    ledger = recognised(version=1)
    before = ledger.state.records[f"phytosanitary/{NUMBER}"]
    ledger.under("phytosanitary", 2)
    assert certificate(ledger).valid_until_s == certificate(ledger).due_s
    ledger.must("phytosanitary.use_up", CN, NUMBER, {"mrn": c.MRN, "mass_g": 10 * T})
    assert ledger.state.records[f"phytosanitary/{NUMBER}"] != before
    assert p.DivisibleCertificate.decode(certificate(ledger).encode()) == certificate(ledger)


@pytest.mark.parametrize(
    ("changes", "fact"),
    [
        ({"valid_until_ms": 366 * DAY_S * 1000}, "accepted"),
        ({"valid_until_ms": 366 * DAY_S * 1000 + 1}, "certificate_time_too_long"),
        ({"valid_until_ms": 0}, "certificate_time_is_over"),
        ({"mass_g": 33 * T}, "accepted"),
        ({"mass_g": 24_000 * T}, "certificate_mass_not_declared"),  # kilograms where grams belong, twice
    ],
)
def test_a_certificate_is_for_a_year_at_most_and_for_goods_that_were_declared(
    changes: dict[str, int], fact: str
) -> None:
    ledger = s.movement_at("started").under("phytosanitary", 2)
    payload = _payload(ledger)
    if "mass_g" in changes:
        payload["plants"] = [{"name": "Triticum aestivum", **changes}]
    else:
        payload["valid_until_ms"] = ledger.now_ms + changes["valid_until_ms"]
    assert says(ledger, KZ, "issue", payload).fact == fact


def test_an_expiry_given_in_seconds_is_in_the_past() -> None:
    ledger = s.movement_at("started").under("phytosanitary", 2)
    payload = _payload(ledger)
    payload["valid_until_ms"] //= 1000
    assert says(ledger, KZ, "issue", payload) is Outcome.CERTIFICATE_TIME_IS_OVER
