"""Erasure requests at a gateway: who may submit and answer them, and that neither can be forged."""

import time
from dataclasses import replace
from typing import Any

import pytest

from comity._api.documents.attachments.erasure import parse_erasure, sign_done, sign_refusal
from comity._api.gateway.files.models import ErasurePage
from comity._api.protocol.problems import type_of
from comity._ledger.errors import Malformed
from comity._ledger.statement import sign_statement
from tests.support.gateway.attachments_http import BATCH, TRUCK, put, sha
from tests.support.gateway.erasures_http import MRN, OFFICER, OTHER_SIDE, asked, done, leave, people
from tests.support.harnesses.served_gateway import ServedGateway

__all__ = ["people"]  # fixtures


async def shown(running: ServedGateway, who: str = OFFICER, **query: str) -> list[Any]:
    response = await running.http.get("/v1/erasures", headers=running.auth(who), params=query)
    assert response.status_code == 200, response.text
    return ErasurePage.model_validate(response.json()).erasures


async def test_the_other_side_requests_an_erasure_and_both_see_it_completed(people: ServedGateway) -> None:
    request = asked(people, OTHER_SIDE)
    assert [await leave(people, OTHER_SIDE, request) for _ in range(2)] == [(200, "")] * 2
    (waiting,) = await shown(people, about=MRN)
    assert (waiting.open, waiting.by, waiting.erased) == (True, OTHER_SIDE, None)
    assert people.gateway.erasing.open_requests() == 1
    assert await shown(people, about="another") == []
    # An erasure cannot be reported before the files are deleted.
    assert (await put(people, TRUCK, BATCH)).status_code == 201
    record = done(people, OFFICER, sha(BATCH))
    assert await leave(people, OFFICER, record) == (409, "not_erased")
    await people.http.delete(f"/v1/attachments/{sha(BATCH)}", headers=people.auth(OFFICER))
    assert await leave(people, OFFICER, record) == (200, "")
    for who in (OFFICER, OTHER_SIDE, "kz/auditor"):
        first, second = await shown(people, who)
        assert (first.open, second.open, second.erased) == (False, False, [sha(BATCH)])
    assert people.gateway.erasing.open_requests() == 0


async def test_requests_cannot_be_forged_and_only_this_authority_may_report_completion(people: ServedGateway) -> None:
    truck = TRUCK
    for who, raw, expected in (
        # signed by one participant and submitted by another
        (OFFICER, asked(people, OTHER_SIDE), (400, "bad_erasure")),
        (OTHER_SIDE, asked(people, OTHER_SIDE, signer=OFFICER), (400, "bad_erasure")),
        (OTHER_SIDE, asked(people, OTHER_SIDE, authority="cn-gacc"), (400, "bad_erasure")),  # for the other gateway
        (OTHER_SIDE, done(people, OTHER_SIDE), (404, "not_found")),
        (OTHER_SIDE, b"", (400, "bad_erasure")),
        (truck, asked(people, truck), (404, "not_found")),
    ):
        assert await leave(people, who, raw) == expected, (who, expected)
    flipped = bytearray(asked(people, OTHER_SIDE))
    flipped[-1] ^= 1
    assert await leave(people, OTHER_SIDE, bytes(flipped)) == (400, "bad_erasure")
    assert await shown(people) == []
    response = await people.http.get("/v1/erasures", headers=people.auth(truck))
    assert response.status_code == 404


async def test_only_the_requested_authority_may_refuse_and_must_give_a_reason(people: ServedGateway) -> None:
    def refusal(who: str, reason: str = "kept for order 12") -> bytes:
        key = people.people[who]
        signed = sign_refusal(key, iss=who, subject=MRN, authority="kz-kgd", reason=reason, now_s=int(time.time()))
        return signed.raw

    answer = refusal(OFFICER)
    assert await leave(people, OFFICER, answer) == (400, "bad_erasure"), "nobody has asked"
    assert await leave(people, OTHER_SIDE, asked(people, OTHER_SIDE)) == (200, "")
    assert await leave(people, OTHER_SIDE, refusal(OTHER_SIDE)) == (404, "not_found")
    assert await leave(people, OFFICER, refusal(OFFICER, " ")) == (400, "bad_erasure")
    assert [await leave(people, OFFICER, answer) for _ in range(2)] == [(200, "")] * 2
    request, said = await shown(people, OTHER_SIDE)
    assert (request.open, request.refused, said.refused, said.erased) == (False, None, "kept for order 12", None)
    assert people.gateway.erasing.open_requests() == 0


async def test_pages_follow_one_another(people: ServedGateway) -> None:
    for _ in range(3):
        assert await leave(people, OTHER_SIDE, asked(people, OTHER_SIDE)) == (200, "")
    ids, cursor = [], None
    while True:
        query = {"limit": "2", **({"cursor": cursor} if cursor else {})}
        page = (await people.http.get("/v1/erasures", headers=people.auth(OFFICER), params=query)).json()
        ids += [each["id"] for each in page["erasures"]]
        cursor = page["next"]
        if cursor is None:
            break
        last = query | {"cursor": cursor}
    assert len(set(ids)) == len(ids) == 3
    # Another gateway has its own positions, even if it can decrypt this one's cursors.
    people.gateway.config = replace(people.gateway.config, name="kz-kgd-gateway-2")
    refused = await people.http.get("/v1/erasures", headers=people.auth(OFFICER), params=last)
    assert refused.json()["type"] == type_of("bad_cursor")


async def test_the_list_can_be_limited_to_open_requests(people: ServedGateway) -> None:
    for subject in (MRN, "KZ26-000777"):
        assert await leave(people, OTHER_SIDE, asked(people, OTHER_SIDE, subject=subject)) == (200, "")
    assert await leave(people, OFFICER, done(people, OFFICER)) == (200, "")
    assert len(await shown(people)) == 3
    assert [each.subject for each in await shown(people, open="true")] == ["KZ26-000777"]


def test_only_the_known_kinds_in_canonical_form_are_accepted() -> None:
    from comity._ledger.algorithms import PrivateKey

    key = PrivateKey.generate()
    for kind, payload in (
        ("escort.plan", {"authority": "kz-kgd"}),
        ("erasure.request", {}),
        ("erasure.request", {"authority": "kz-kgd", "name": "a person"}),
        ("erasure.request", {"authority": ""}),
        ("erasure.done", {"authority": "kz-kgd"}),
        ("erasure.done", {"authority": "kz-kgd", "sha256": [b"short"]}),
        ("erasure.done", {"authority": "kz-kgd", "sha256": [bytes(32)] * 801}),
    ):
        raw = sign_statement(
            key, kind=kind, iss=OFFICER, sub=MRN, iat_s=1_795_312_800, cti=bytes(16), payload=dict(payload)
        ).raw
        with pytest.raises(Malformed):
            parse_erasure(raw)


def test_too_many_hashes_for_one_record_are_split_across_several() -> None:
    from comity._ledger.algorithms import PrivateKey

    hashes = [number.to_bytes(32, "big") for number in range(1_000)]
    parts = sign_done(
        PrivateKey.generate(), iss=OFFICER, subject=MRN, authority="kz-kgd", erased=hashes, now_s=1_795_312_800
    )
    assert [each for part in parts for each in parse_erasure(part.raw).erased or ()] == hashes
