"""Evidence over HTTP: whose it is, who sees it, and that the bytes are those that a validator made."""

import pytest

from comity._api.gateway.models.network import EvidenceList, NetworkStatus
from comity._ledger.evidence.bundle import MEDIA_TYPE, Claim
from comity._ledger.evidence.check import check_evidence
from tests.support.gateway.fake_validator import EVIDENCE_PAGE
from tests.support.harnesses.served_gateway import ServedGateway
from tests.support.ledger.bundles import BUNDLES, WORLD

BUNDLE = BUNDLES[Claim.TWO_ROOTS]


@pytest.fixture
def seen(running: ServedGateway) -> ServedGateway:
    running.ledger.evidence[BUNDLE.id] = BUNDLE.encode()
    return running


@pytest.mark.parametrize("who", ["kz-kgd/officer", "cn-gacc/system", "kz/auditor"])
async def test_customs_of_both_authorities_and_auditors_are_shown_evidence(seen: ServedGateway, who: str) -> None:
    response = await seen.http.get("/v1/evidence", headers=seen.auth(who))
    assert response.status_code == 200
    (row,) = EvidenceList.model_validate(response.json()).evidence
    assert (row.id, row.claim, row.size_bytes) == (BUNDLE.id, "two_roots", len(BUNDLE.encode()))
    # Every validator is queried, because each may have different evidence.
    assert len(row.validators) == 2
    raw = await seen.http.get(f"/v1/evidence/{BUNDLE.id}", headers=seen.auth(who))
    assert raw.headers["content-type"] == MEDIA_TYPE
    assert check_evidence([WORLD.policy()], raw.content).holds


@pytest.mark.parametrize("who", ["kz/declarant/astyk", "kz/truck/t-001", "cn/carrier/receiver"])
async def test_other_callers_get_not_found(seen: ServedGateway, who: str) -> None:
    for path in ("/v1/evidence", f"/v1/evidence/{BUNDLE.id}"):
        assert (await seen.http.get(path, headers=seen.auth(who))).status_code == 404
        assert (await seen.http.get(path)).status_code == 401


async def test_unknown_and_malformed_ids_are_errors(seen: ServedGateway) -> None:
    officer = seen.auth("kz-kgd/officer")
    assert (await seen.http.get(f"/v1/evidence/{'0' * 64}", headers=officer)).status_code == 404
    for bad in ("x", BUNDLE.id.upper(), "..%2f..%2fetc"):
        assert (await seen.http.get(f"/v1/evidence/{bad}", headers=officer)).status_code in (404, 422, 400)


async def test_without_a_validator_the_result_is_an_error_and_not_an_empty_list(seen: ServedGateway) -> None:
    officer = seen.auth("kz-kgd/officer")
    assert (await seen.http.get("/v1/evidence", headers=officer)).status_code == 200
    for validator in seen.validators:
        await validator.stop()
    response = await seen.http.get("/v1/evidence", headers=officer)
    assert response.status_code == 503


async def test_the_network_status_has_a_field_for_evidence(running: ServedGateway) -> None:
    assert NetworkStatus.model_validate((await running.http.get("/v1/status")).json()).evidence == []


async def test_more_bundles_than_fit_a_message_are_all_listed(running: ServedGateway) -> None:
    ids = [f"{number:064x}" for number in range(3 * EVIDENCE_PAGE + 1)]
    running.ledger.evidence = dict.fromkeys(ids, BUNDLE.encode())
    officer = running.auth("kz-kgd/officer")
    rows = EvidenceList.model_validate((await running.http.get("/v1/evidence", headers=officer)).json()).evidence
    assert [row.id for row in rows] == ids
    assert (await running.http.get(f"/v1/evidence/{ids[-1]}", headers=officer)).status_code == 200
