"""A statement has no effect at the gateway unless its signer may send it now."""

import pytest

from comity._contracts.event_traits import kinds_with
from tests.support.access.yards import ESCORT_VERSIONS, LOADING_YARD, enrol, gateway_with_yards, send
from tests.support.harnesses.memory_post import CN, GATE, KZ, KZ_REGISTRAR, KZ_SYSTEM, WHY

CONFIRMATION = {"findings": [1], "verdict": "confirmed", **WHY}


@pytest.fixture(params=ESCORT_VERSIONS, ids=lambda version: f"escort {version}")
def gateway(request):
    with gateway_with_yards(request.param) as gateway:
        post = gateway.border
        gateway.mrn = post.trip(post.declare(30), until="started")
        yield gateway


def officer_after(gateway, event):
    officer = enrol(gateway.border, f"kz-kgd/{event}", "customs.officer")
    gateway.border.do(f"registry.{event}_all", KZ_REGISTRAR, officer, {"reason": "stolen"})
    return officer


def test_only_a_signer_who_may_confirm_an_alarm_gets_its_truck_held(gateway):
    gateway.border.do("read", GATE, gateway.mrn, {"found": ["alarm of portal"]})
    without_right = (officer_after(gateway, "revoke"), officer_after(gateway, "suspend"), GATE, LOADING_YARD)
    for who in (*without_right, "kz/auditor"):
        for kind in sorted(kinds_with("frees")):
            assert send(gateway, who, kind.removeprefix("escort."), gateway.mrn, **CONFIRMATION) != "accepted"
    for who in (KZ_SYSTEM, CN, enrol(gateway.border, "kz-kgd/deputy", "customs.registrar")):
        assert send(gateway, who, "answer", gateway.mrn, **CONFIRMATION) != "accepted"
    assert not gateway.is_held(gateway.mrn)

    assert send(gateway, KZ, "answer", gateway.mrn, **CONFIRMATION) == "accepted"
    assert gateway.is_held(gateway.mrn)


def test_an_accepted_hold_counts_although_its_officer_is_revoked_before_the_gateway_reads_it(gateway):
    officer = enrol(gateway.border, "kz-kgd/colleague", "customs.officer")
    gateway.follow()
    gateway.border.do("incident", officer, gateway.mrn, {"code": "customs_hold"})
    gateway.border.do("registry.revoke_all", KZ_REGISTRAR, officer, {"reason": "stolen"})

    gateway.follow()

    assert gateway.is_held(gateway.mrn)
