"""Border scenarios that version 2 of `declaration` supports and version 1 rejected."""

from typing import Any

import pytest

from comity._contracts.catalogue import CONTRACTS
from comity._contracts.declaration import record as d
from comity._contracts.declaration.consignment import record_exit, record_loading
from comity._contracts.declaration.record import declaration_key
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.views import declaration_view
from tests.support.contracts import corridor as c
from tests.support.contracts import stages as s
from tests.support.contracts import today
from tests.support.contracts.today import DECLARANT, OFFICER, OTHER, PARTNER, SYSTEM, T, Today

REASON = {"reason": "typing error"}
HEAVIER = c.content(gross_mass_g=34 * T)
ASK = {"content": HEAVIER, **REASON}


def carry(ledger: Today, mrn: str, mass_g: int, *, gone: bool = True) -> None:
    """Update the declaration as `escort` does when a truck is loaded and when it exits."""
    record = record_loading(ledger.declaration(c.UCR), mrn, mass_g)
    ledger.state.records[declaration_key(c.UCR)] = (record_exit(record, mrn) if gone else record).encode()


# One declaration, many trucks.


def test_three_hundred_tonnes_are_cleared_when_the_tenth_truck_has_left_and_not_before() -> None:
    ledger = today.to("recognise", gross_mass_g=300 * T)
    for number in range(10):
        assert ledger.says(OFFICER, "clear") is (Outcome.GOODS_STILL_TO_COME if number else Outcome.EXIT_NOT_CONFIRMED)
        carry(ledger, c.make_mrn(number), 30 * T, gone=False)
        assert ledger.says(OFFICER, "clear") is Outcome.DECLARATION_IN_MOVEMENT  # loaded, and not started yet
        carry(ledger, c.make_mrn(number), 30 * T)
    shown = declaration_view(ledger.declaration(c.UCR))["consignment"]
    assert shown == {"gone_g": 300 * T, "under_way_g": 0, "to_come_g": 0, "under_way": []}
    assert ledger.takes(OFFICER, "clear").status == d.CLEARED


@pytest.mark.parametrize(
    "why", [{"rest": "the buyer has cancelled four trucks"}, {"evidence": s.EVIDENCE}], ids=["said", "proven"]
)
def test_clearing_with_goods_remaining_needs_a_reason_or_other_proof(why: dict[str, Any]) -> None:
    ledger = today.to("recognise", gross_mass_g=300 * T)
    assert ledger.says(OFFICER, "clear", {"rest": "nothing comes"}) is Outcome.EXIT_NOT_CONFIRMED  # invalidate it
    carry(ledger, c.MRN, 180 * T)
    record = ledger.takes(OFFICER, "clear", why)
    assert (record.status, record.reasons) == (d.CLEARED, tuple(why[name] for name in why if name == "rest"))


def test_a_declaration_in_transit_at_the_upgrade_is_cleared_by_the_old_rule() -> None:
    ledger = s.movement_at("discharged").under("declaration", 2)
    assert ledger.declaration(c.UCR).consignment is None
    ledger.must("declaration.clear", OFFICER, c.UCR)


# Corrections after release.


@pytest.mark.parametrize("status", [d.RELEASED, d.CLEARED])
def test_a_mistake_found_after_release_is_amended_and_the_status_stays(status: str) -> None:
    ledger = today.to("recognise")
    if status == d.CLEARED:
        carry(ledger, c.MRN, 33_400_000)
        ledger.takes(OFFICER, "clear")
    ledger.takes(DECLARANT, "request_amendment", ASK)
    record = ledger.takes(SYSTEM, "accept_amendment")
    assert (record.status, record.version, record.content.gross_mass_g) == (status, 2, 34 * T)
    assert (record.number, record.amendment, record.recognition.state) == (c.make_kz_number(1), None, d.NONE)
    pending = {entry["event"] for entry in declaration_view(record)["pending"]}
    assert "recognise or refuse_recognition" in pending
    record = ledger.takes(PARTNER, "recognise", c.decision(2, number=c.make_cn_number(1)))
    assert (record.status, record.recognised()) == (status, True)


def test_trucks_in_transit_use_the_previous_recognition_until_the_partner_decides() -> None:
    corrected = today.to("recognise")
    corrected.takes(OFFICER, "correct", ASK)
    record = corrected.declaration(c.UCR)
    assert (record.recognised(), record.recognised_under_way()) == (False, True)
    again = corrected.takes(OFFICER, "correct", {**ASK, "content": c.content(gross_mass_g=35 * T)})
    assert (again.version, again.recognised_under_way()) == (3, True)  # two corrections in one night
    for event, goes_on in (("recognise", True), ("refuse_recognition", False)):
        ledger = corrected.copy()
        number = {"number": c.make_cn_number(1)} if event == "recognise" else {}
        record = ledger.takes(PARTNER, event, c.decision(3, **number))
        assert (record.recognised_under_way(), record.recognition_before) == (goes_on, None)


def test_a_recognition_that_was_not_in_force_does_not_survive_a_correction() -> None:
    for event in ("suspend_recognition", "withdraw_recognition"):
        ledger = today.to("recognise")
        ledger.takes(PARTNER, event, c.decision())
        assert not ledger.takes(OFFICER, "correct", ASK).recognised_under_way()


def test_a_declaration_refused_for_a_mistake_is_corrected_and_recognised_under_the_same_numbers() -> None:
    ledger = today.to("release")
    ledger.takes(PARTNER, "refuse_recognition", c.decision(reason="wrong consignee"))
    ledger.takes(DECLARANT, "request_amendment", ASK)
    ledger.takes(SYSTEM, "accept_amendment")
    record = ledger.takes(PARTNER, "recognise", c.decision(2, number=c.make_cn_number(1)))
    assert (record.status, record.recognised(), record.number) == (d.RELEASED, True, c.make_kz_number(1))


def test_after_release_the_declarant_may_still_ask_to_withdraw_it() -> None:
    ledger = today.to("recognise")
    ledger.takes(DECLARANT, "request_invalidation", {"reason": "the buyer has cancelled"})
    assert ledger.takes(OFFICER, "refuse_invalidation", {"reason": "loaded already"}).invalidation_reason == ""


def test_an_inconsistent_correction_changes_nothing() -> None:
    ledger = today.to("recognise")
    light = {"content": c.content(gross_mass_g=1), **REASON}
    for who, event in ((DECLARANT, "request_amendment"), (OFFICER, "correct")):
        assert ledger.says(who, event, light) is Outcome.GOODS_MASS_EXCEEDS_GROSS_MASS


# Invalidation and loss of recognition while a truck is at the border.


def test_with_a_truck_at_the_border_the_recognition_can_be_withdrawn_but_not_the_declaration() -> None:
    ledger = s.movement_at("offered").under("declaration", 2)
    assert ledger.send("declaration.invalidate", OFFICER, c.UCR, REASON) is Outcome.DECLARATION_IN_MOVEMENT
    ledger.must("declaration.withdraw_recognition", PARTNER, c.UCR, c.decision(reason="forged permit"))
    taken_over = {"seals": c.readings(), "mass_g": c.MASS}
    refused = ledger.send("escort.accept", "cn/terminal/baketu", c.MRN, taken_over)
    assert refused is Outcome.DECLARATION_NOT_RECOGNISED
    ledger.must("escort.refuse_handover", PARTNER, c.MRN, REASON)
    ledger.must("escort.turn_back", OFFICER, c.MRN, REASON)
    ledger.must("declaration.invalidate", OFFICER, c.UCR, REASON)


# Decisions made by mistake.


@pytest.mark.parametrize("wrong", ["refuse_recognition", "withdraw_recognition"])
def test_a_partner_that_refused_or_withdrew_by_mistake_recognises_after_all(wrong: str) -> None:
    ledger = today.to("recognise" if wrong.startswith("withdraw") else "release")
    ledger.takes(PARTNER, wrong, c.decision())
    assert ledger.takes(PARTNER, "recognise", c.decision(number=c.make_cn_number(1))).recognised()


WRONG_ENDS = [
    ("lodge", "reject", {"reasons": ["x"]}, d.LODGED),
    ("register", "reject", {"reasons": ["x"]}, d.REGISTERED),
    ("accept", "refuse", {"reasons": ["x"]}, d.ACCEPTED),
    ("recognise", "invalidate", REASON, d.RELEASED),
    ("recognise", "clear", {"evidence": s.EVIDENCE}, d.RELEASED),
]


@pytest.mark.parametrize(("last", "event", "payload", "before"), WRONG_ENDS)
def test_an_officer_reopens_a_declaration_closed_by_mistake(
    last: str, event: str, payload: dict[str, Any], before: str
) -> None:
    ledger = today.to(last)
    ledger.takes(OFFICER, event, payload)
    assert ledger.says(PARTNER, "reopen", REASON) is Outcome.SIDE_NOT_ALLOWED
    assert ledger.says(SYSTEM, "reopen", REASON) is Outcome.ROLE_NOT_ALLOWED
    record = ledger.takes(OFFICER, "reopen", REASON)
    assert (record.status, record.reasons, record.exit_evidence, record.ended_from) == (before, (), None, "")
    assert record.content == d.content_of(c.content())


def test_a_declaration_closed_before_the_upgrade_can_be_reopened() -> None:
    for status, before in ((d.REJECTED, d.LODGED), (d.REFUSED, d.ACCEPTED), (d.CLEARED, d.RELEASED)):
        ledger = s.declaration_at(status).under("declaration", 2)
        ledger.must("declaration.reopen", OFFICER, c.UCR, REASON)
        assert ledger.declaration(c.UCR).status == before


def test_a_release_can_be_reverted_while_no_goods_are_loaded_or_exited() -> None:
    ledger = today.to("recognise")
    carry(ledger, c.MRN, 30 * T, gone=False)
    assert ledger.says(OFFICER, "reopen", REASON) is Outcome.DECLARATION_IN_MOVEMENT
    carry(ledger, c.MRN, 30 * T)
    assert ledger.says(OFFICER, "reopen", REASON) is Outcome.DECLARATION_HAS_EXITED
    ledger = today.to("recognise")
    assert ledger.takes(OFFICER, "reopen", REASON).status == d.ACCEPTED
    ledger.takes(OFFICER, "control", {"control": "scan"})


# Dangerous goods.


def dangerous(**said: str) -> dict[str, Any]:
    return {"goods": [{"hs": "271012", "description": "petrol", "mass_g": 30 * T, "dangerous": said}]}


def test_dangerous_goods_appear_in_the_view() -> None:
    ledger = today.to("release", **dangerous(un="1203", **{"class": "3"}, packing_group="II"))
    record = ledger.declaration(c.UCR)
    shown = declaration_view(record)["content"]["goods"][0]["dangerous"]
    assert shown == {"un": "1203", "class": "3", "packing_group": "II"}
    assert CONTRACTS["declaration", 1].record.decode(record.encode()) == record


@pytest.mark.parametrize(
    ("said", "outcome"),
    [
        ({"un": "1203", "class": "3"}, Outcome.ACCEPTED),
        ({"un": "1203"}, Outcome.ACCEPTED),
        ({"un": "0012", "class": "1.4S"}, Outcome.ACCEPTED),
        ({"un": "UN1203", "class": "3"}, Outcome.PAYLOAD_IDENTIFIER_INVALID),
        ({"un": "1203", "class": "10"}, Outcome.PAYLOAD_IDENTIFIER_INVALID),
        ({"un": "1203", "class": "3", "packing_group": "IV"}, Outcome.PAYLOAD_FIELD_OUT_OF_LIMITS),
        ({"class": "3"}, Outcome.PAYLOAD_FIELD_MISSING),
    ],
)
def test_dangerous_goods_are_named_in_the_forms_of_the_transport_documents(
    said: dict[str, str], outcome: Outcome
) -> None:
    lodge = {**c.DECLARATION_STEPS[0][2], "content": c.content(**dangerous(**said))}
    assert today.ledger().says(DECLARANT, "lodge", lodge) is outcome


def test_dangerous_goods_cannot_be_committed_to() -> None:
    commitments = [{"name": "goods/0/dangerous", "sha256": bytes(32)}]
    content = c.content(commitments=commitments, envelope_sha256=bytes(32))
    lodge = {**c.DECLARATION_STEPS[0][2], "content": content}
    assert today.ledger().says(DECLARANT, "lodge", lodge) is Outcome.PAYLOAD_IDENTIFIER_INVALID


# Numbers.


def test_a_misassigned_number_is_freed_for_the_right_declaration() -> None:
    """Number 2 is B's; it was typed into A."""
    ledger = today.to("register")
    ledger.takes(SYSTEM, "accept", {"number": c.make_kz_number(2)})
    today.another(ledger, "register")
    assert ledger.says(SYSTEM, "accept", {"number": c.make_kz_number(2)}, OTHER) is Outcome.DECLARATION_NUMBER_TAKEN
    right = {"wrong": c.make_kz_number(2), "number": c.make_kz_number(1), **REASON}
    assert ledger.takes(OFFICER, "correct_number", right).number == c.make_kz_number(1)
    assert ledger.takes(SYSTEM, "accept", {"number": c.make_kz_number(2)}, OTHER).number == c.make_kz_number(2)
    assert ledger.says(OFFICER, "correct_number", right) is Outcome.DECLARATION_NUMBER_NOT_ITS_OWN


def test_the_number_of_a_closed_declaration_can_be_freed_for_its_replacement() -> None:
    ledger = today.another(today.to("recognise"), "register")
    free = {"wrong": c.make_kz_number(1), **REASON}
    assert ledger.says(OFFICER, "correct_number", free) is Outcome.DECLARATION_NUMBER_MISSING
    ledger.takes(OFFICER, "invalidate", REASON)
    assert ledger.takes(OFFICER, "correct_number", free).number == ""
    ledger.takes(SYSTEM, "accept", {"number": c.make_kz_number(1)}, OTHER)
    # After reopening, it is accepted again under a new number.
    assert ledger.takes(OFFICER, "reopen", REASON).status == d.REGISTERED
    ledger.takes(SYSTEM, "accept", {"number": c.make_kz_number(7)})


@pytest.mark.parametrize("version", [2, 5, 6])
@pytest.mark.parametrize("serial", [2, 3], ids=["of another declaration", "of none"])
def test_only_a_number_of_the_declaration_itself_is_corrected(version: int, serial: int) -> None:
    ledger = today.another(today.to("accept"), "register")
    ledger.takes(SYSTEM, "accept", {"number": c.make_kz_number(2)}, OTHER)
    ledger.under("declaration", version)
    correction = {"wrong": c.make_kz_number(serial), "number": c.make_kz_number(7), **REASON}
    assert ledger.says(OFFICER, "correct_number", correction) is Outcome.DECLARATION_NUMBER_NOT_ITS_OWN


def test_the_partner_corrects_its_own_number_and_no_other() -> None:
    ledger = today.to("recognise")
    right = {"wrong": c.make_cn_number(1), "number": c.make_cn_number(5), **REASON}
    assert ledger.says(OFFICER, "correct_number", right) is Outcome.DECLARATION_NUMBER_NOT_ITS_OWN
    record = ledger.takes(PARTNER, "correct_number", right)
    assert (record.recognition.number, record.recognised(), record.number) == (
        c.make_cn_number(5),
        True,
        c.make_kz_number(1),
    )
    assert f"number/cn/{c.make_cn_number(1)}" not in ledger.state.records


@pytest.mark.parametrize(
    ("number", "outcome"),
    [
        ("55301/101226/0000001", Outcome.ACCEPTED),  # today: 19:13 in Kazakhstan
        ("55301/111226/0000001", Outcome.DECLARATION_NUMBER_DATE_AHEAD),
        ("39855301/991231/0000123", Outcome.DECLARATION_NUMBER_DATE_AHEAD),
        (c.make_cn_number(5), Outcome.DECLARATION_NUMBER_INVALID),
    ],
)
def test_a_number_dated_in_the_future_is_rejected(number: str, outcome: Outcome) -> None:
    assert today.to("register").says(SYSTEM, "accept", {"number": number}) is outcome


@pytest.mark.parametrize(
    ("number", "outcome"),
    [
        ("943020261000000001", Outcome.ACCEPTED),
        ("943020260000000001", Outcome.DECLARATION_NUMBER_DIRECTION_DIFFERS),  # an export number for what comes in
        ("943020271000000001", Outcome.DECLARATION_NUMBER_DATE_AHEAD),
    ],
)
def test_the_partners_number_must_be_an_import_number_of_no_future_year(number: str, outcome: Outcome) -> None:
    assert today.to("release").says(PARTNER, "recognise", c.decision(number=number)) is outcome


# Who reads, and who acts.


def test_a_wrongly_named_carrier_loses_access_even_after_the_declaration_is_closed() -> None:
    own = CONTRACTS["declaration", 1].record.visible_to
    ledger = today.ledger()
    ledger.takes(DECLARANT, "lodge", {**c.DECLARATION_STEPS[0][2], "carrier": "cn/carrier/silk"})
    assert "cn/carrier/silk" in own(ledger.declaration(c.UCR))
    ledger.takes(OFFICER, "reject", {"reasons": ["x"]})
    assert ledger.says(DECLARANT, "name_carrier", {"carrier": "kz/nobody", **REASON}) is (
        Outcome.DECLARATION_CARRIER_UNKNOWN
    )
    assert own(ledger.takes(DECLARANT, "name_carrier", {"carrier": "kz/carrier/steppe", **REASON})) == {
        DECLARANT,
        "kz/carrier/steppe",
    }
    assert own(ledger.takes(OFFICER, "name_carrier", REASON)) == {DECLARANT}


def test_a_successor_amends_and_withdraws_its_predecessors_declarations() -> None:
    ledger, heir = today.to("register"), "kz/declarant/other"
    assert ledger.says(heir, "request_amendment", ASK) is Outcome.SIDE_NOT_ALLOWED
    succeed = {"successor": heir, "reason": "merger"}
    ledger.must("registry.succeed", "kz-kgd/registrar", DECLARANT, succeed)
    ledger.takes(heir, "request_amendment", ASK)
    assert ledger.takes(heir, "request_invalidation", REASON).declarant == DECLARANT
    ledger.must("registry.succeed", "kz-kgd/registrar", DECLARANT, {"reason": "named by mistake"})
    assert ledger.says(heir, "name_carrier", REASON) is Outcome.SIDE_NOT_ALLOWED


# What the declarant has sealed.

SEALED: dict[str, Any] = {
    "commitments": [{"name": "consignee", "sha256": bytes(32)}, {"name": "goods/0/description", "sha256": bytes(32)}],
    "envelope_sha256": bytes(range(32)),
}


def sealed(**changes: Any) -> dict[str, Any]:
    content = c.content(**SEALED, **changes)
    del content["consignee"]
    content["goods"] = [{"hs": "100199", "mass_g": 33 * T}, {"hs": "100199", "description": "bags", "mass_g": 1}]
    return content


def show(content: dict[str, Any], name: str) -> dict[str, Any]:
    """The content with one of its sealed fields in the open, as an officer would write it from the envelope."""
    left = [each for each in content["commitments"] if each["name"] != name]
    if name == "consignee":
        return {**content, "consignee": "Tacheng Flour Mill", "commitments": left}
    goods = [{**content["goods"][0], "description": "wheat"}, *content["goods"][1:]]
    return {**content, "goods": goods, "commitments": left}


@pytest.mark.parametrize("event", ["control_result", "correct"])
def test_a_correction_by_customs_does_not_publish_what_the_declarant_had_sealed(event: str) -> None:
    ledger = today.ledger()
    ledger.takes(DECLARANT, "lodge", {**c.DECLARATION_STEPS[0][2], "content": sealed()})
    for step, who, payload in c.DECLARATION_STEPS[1:4]:
        if step == "release" and event == "control_result":
            ledger.takes(OFFICER, "control", {"control": "physical"})
        else:
            ledger.takes(who, step, payload)
    more = REASON if event == "correct" else {"result": "corrected"}
    for name in ("consignee", "goods/0/description"):
        outcome = ledger.says(OFFICER, event, {"content": show(sealed(), name), **more})
        assert outcome is Outcome.SEALED_FIELD_OPENED, name
    renewed = [{"name": "consignee", "sha256": bytes(range(32))}, SEALED["commitments"][1]]
    content = {**sealed(gross_mass_g=40 * T), "commitments": renewed}
    assert ledger.takes(OFFICER, event, {"content": content, **more}).version == 2


def test_the_declarant_may_open_what_it_had_sealed() -> None:
    ledger = today.ledger()
    ledger.takes(DECLARANT, "lodge", {**c.DECLARATION_STEPS[0][2], "content": sealed()})
    ledger.takes(SYSTEM, "register")
    ledger.under("declaration", 2)
    ledger.takes(DECLARANT, "request_amendment", {"content": c.content(), **REASON})
