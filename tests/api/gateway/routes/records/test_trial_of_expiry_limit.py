"""A dry run refuses a document as a validator's intake would, once its issuer has too many that have yet to expire."""

import pytest

from comity._api.proto.validator_pb2 import ValidatorStatus
from comity._contracts.official_documents.ids import document_id
from tests.support.contracts.documents import PLANTS
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.local_gateway import local_gateway
from tests.support.harnesses.memory_post import AGRO, KZ_SYSTEM

SECOND = document_id("phytosanitary", "KZ", "2")
PAYLOAD = {"number": "2", "partner": "cn-gacc", "holders": [AGRO], "goods": [{"hs": "1001"}], "mass_g": 30_000_000}


@pytest.fixture
def gateway():
    with local_gateway("kz-kgd", IndexedPost(NEWEST_ESCORT, phytosanitary="all")) as gateway:
        gateway.first = gateway.border.certificate(30, "1")
        yield gateway


def tried(gateway, limit_bytes, who, kind, subject, payload):
    gateway.gateway.pool.best_status = lambda: ValidatorStatus(expiry_limit_bytes=limit_bytes)
    statements = [{"kind": kind, "subject": subject, "payload": payload}]
    return gateway.ask("trials", who, "POST", json={"statements": statements})["results"][0]


@pytest.mark.parametrize(("limit_bytes", "outcome"), [(100, "state_limit_reached"), (100_000, None), (0, None)])
def test_a_new_document_is_rejected_only_at_a_known_limit(gateway, limit_bytes, outcome):
    result = tried(gateway, limit_bytes, PLANTS, "document.issue", SECOND, PAYLOAD)

    assert result.get("outcome") == outcome
    assert ("have yet to expire" in result.get("detail", "")) == bool(outcome)


def test_one_issuer_uses_up_no_room_of_another(gateway):
    result = tried(gateway, 100, KZ_SYSTEM, "document.issue", SECOND, PAYLOAD)

    assert result.get("outcome") != "state_limit_reached"


@pytest.mark.parametrize(
    ("who", "outcome"), [(PLANTS, "state_limit_reached"), ("kz/declarant/other", "role_not_allowed")]
)
def test_the_renewal_of_an_expired_document_counts_but_tells_a_stranger_nothing(gateway, who, outcome):
    gateway.border.pass_time(400 * 86_400)
    gateway.border.certificate(30, "2")

    result = tried(gateway, 100, who, "document.renew", gateway.first, {"valid_until": "2099-01-01"})

    assert result.get("outcome") == outcome
