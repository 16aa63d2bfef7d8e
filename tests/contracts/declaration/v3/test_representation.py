"""A single window signs on behalf of a trader, who stays the declarant."""

import pytest

from comity._contracts.kernel.outcome import Outcome
from tests.support.contracts import corridor as c
from tests.support.contracts import today
from tests.support.contracts.samples import lodging, sealed, wheat
from tests.support.contracts.today import DECLARANT, OFFICER, SYSTEM

REFUSED = Outcome.DECLARANT_NOT_REPRESENTED
OTHER = "kz/declarant/other"


def lodged_for_trader():
    ledger = today.ledger()
    ledger.takes(SYSTEM, "lodge", {**lodging(sealed(wheat())), "declarant": DECLARANT})
    ledger.takes(OFFICER, "register")
    return ledger


def test_the_trader_is_the_declarant_and_can_go_on_with_its_own_key():
    ledger = today.ledger()
    record = ledger.takes(SYSTEM, "lodge", {**lodging(wheat()), "declarant": DECLARANT})
    assert (record.declarant, record.by) == (DECLARANT, SYSTEM)
    assert ledger.says(OTHER, "request_invalidation", {"reason": "x"}) is Outcome.SIDE_NOT_ALLOWED
    assert ledger.takes(DECLARANT, "request_invalidation", {"reason": "x"}).invalidation_reason == "x"


@pytest.mark.parametrize(
    ("signer", "named", "outcome"),
    [
        (SYSTEM, None, REFUSED),
        (SYSTEM, "kz/declarant/nobody", REFUSED),
        (SYSTEM, "kz/carrier/steppe", REFUSED),
        (SYSTEM, "cn/declarant/mill", REFUSED),
        (OTHER, DECLARANT, REFUSED),
        (OFFICER, DECLARANT, Outcome.DECLARANT_NOT_REPRESENTED),
        ("cn-gacc/system", DECLARANT, Outcome.SIDE_NOT_ALLOWED),
    ],
)
def test_only_the_home_system_lodges_and_only_for_its_own_declarants(signer, named, outcome):
    payload = lodging(wheat()) | ({"declarant": named} if named else {})
    assert today.ledger().says(signer, "lodge", payload) is outcome


@pytest.mark.parametrize("event", ["request_amendment", "request_invalidation"])
def test_a_later_request_must_name_the_declarant_of_this_declaration(event):
    ledger = lodged_for_trader()
    payload = {"reason": "x"} | ({"content": sealed(wheat())} if event == "request_amendment" else {})
    assert ledger.says(SYSTEM, event, payload) is REFUSED
    assert ledger.says(SYSTEM, event, {**payload, "declarant": OTHER}) is REFUSED
    assert ledger.takes(SYSTEM, event, {**payload, "declarant": DECLARANT}).declarant == DECLARANT


def test_only_the_trader_itself_can_reveal_what_was_sealed():
    ledger, payload = lodged_for_trader(), {"reason": "x", "content": wheat()}
    ledger.under("declaration", 3)
    assert ledger.says(SYSTEM, "request_amendment", {**payload, "declarant": DECLARANT}) is Outcome.SEALED_FIELD_OPENED
    assert ledger.says(DECLARANT, "request_amendment", payload) is Outcome.ACCEPTED


def test_version_2_does_not_know_the_field():
    ledger = today.ledger()
    ledger.under("declaration", 2)
    assert (
        ledger.says(SYSTEM, "lodge", {**lodging(c.content()), "declarant": DECLARANT}) is Outcome.PAYLOAD_FIELD_UNKNOWN
    )
