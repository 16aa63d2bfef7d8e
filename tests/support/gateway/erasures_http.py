"""Participants, erasure statements and stored files for tests of the erasure routes."""

import time

import pytest

from comity._api.documents.attachments.erasure import sign_done, sign_request
from comity._api.protocol.problems import code_of
from tests.support.gateway.people import MRNS, enrol, participant
from tests.support.harnesses.served_gateway import ServedGateway

COSE = {"content-type": "application/cose"}
MRN = MRNS[0]
OFFICER, OTHER_SIDE = "kz-kgd/officer", "cn-gacc/registrar"


@pytest.fixture
def people(running: ServedGateway) -> ServedGateway:
    from comity._ledger.algorithms import PrivateKey

    running.people[OTHER_SIDE] = PrivateKey.generate()
    enrol(running.ledger, participant(OTHER_SIDE, running.people[OTHER_SIDE], ("customs.registrar",)))
    return running


def asked(running: ServedGateway, who: str, authority: str = "kz-kgd", signer: str = "", subject: str = MRN) -> bytes:
    key = running.people[signer or who]
    return sign_request(key, iss=who, subject=subject, authority=authority, now_s=int(time.time())).raw


def done(running: ServedGateway, who: str, *erased: str, authority: str = "kz-kgd") -> bytes:
    hashes = [bytes.fromhex(each) for each in erased]
    signed = sign_done(
        running.people[who], iss=who, subject=MRN, authority=authority, erased=hashes, now_s=int(time.time())
    )
    return signed[0].raw


async def leave(running: ServedGateway, who: str, raw: bytes) -> tuple[int, str]:
    response = await running.http.post("/v1/erasures", content=raw, headers={**running.auth(who), **COSE})
    document = response.json()
    return response.status_code, "" if response.status_code == 200 else code_of(document["type"])
