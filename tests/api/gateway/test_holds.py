"""Legal holds at a gateway: files about the subject neither expire nor can be deleted until the hold is lifted."""

import errno
import hashlib
import time
from typing import Any

import pytest

from comity._api.documents.attachments.holds import parse_hold
from comity._api.documents.attachments.kinds import ENVELOPE, PHOTO
from comity._api.gateway.files.legal_holds import LegalHolds
from comity._api.gateway.files.models import HoldPage
from comity._api.protocol.problems import Problem, code_of
from comity._contracts.escort.telemetry import Fix, encode_telemetry
from comity._ledger.algorithms import PrivateKey
from comity._ledger.errors import Malformed
from comity._ledger.statement import sign_statement
from tests.support.gateway.attachments_http import BATCH, DECLARANT, TRUCK, publish_keys, put, sealed, sha
from tests.support.gateway.erasures_http import COSE, OFFICER, OTHER_SIDE, asked, done, leave, people
from tests.support.gateway.holds_http import MRN, OTHER_MRN, PICTURE, kept, lifted, name, placed, say
from tests.support.gateway.people import UCR, declaration, movement, put_declaration, put_movement
from tests.support.harnesses.served_gateway import ServedGateway

__all__ = ["people"]  # a fixture
OTHER_BATCH = encode_telemetry([Fix(9_000, 1, 2, 3)])
LATER_BATCH = encode_telemetry([Fix(10_000, 1, 2, 3)])
YEARS_S = 3_650 * 86_400


async def shown(running: ServedGateway, who: str = OFFICER, **query: str) -> list[Any]:
    response = await running.http.get("/v1/holds", headers=running.auth(who), params=query)
    assert response.status_code == 200, response.text
    return HoldPage.model_validate(response.json()).holds


async def delete(running: ServedGateway, data: bytes) -> tuple[int, str]:
    response = await running.http.delete(f"/v1/attachments/{sha(data)}", headers=running.auth(OFFICER))
    return response.status_code, response.json().get("detail", "")


@pytest.fixture
def later(people: ServedGateway, monkeypatch: pytest.MonkeyPatch) -> ServedGateway:
    """Make the cosigners report a time ten years in the future."""
    at_s = int(time.time()) + YEARS_S
    monkeypatch.setattr("comity._api.gateway.files.service._cosigned_at_s", lambda _: at_s)
    return people


def age(running: ServedGateway) -> None:
    running.gateway.attaching.store._clock = lambda: time.time() + YEARS_S


async def test_a_hold_protects_earlier_and_later_files_from_expiry_across_a_restart(later: ServedGateway) -> None:
    put_movement(later.ledger, movement(MRN))
    for mrn, data in ((MRN, BATCH), (OTHER_MRN, OTHER_BATCH)):
        assert (await put(later, TRUCK, data)).status_code == 201
        name(later, mrn, data)
    hold = placed(later)
    assert await say(later, OFFICER, hold) == (200, "")
    for data, media_type in ((LATER_BATCH, ""), (PICTURE, PHOTO.media_type)):
        assert (await put(later, TRUCK, data, *filter(None, [media_type]))).status_code == 201
        name(later, MRN, data)
    age(later)
    gateway = later.gateway
    gateway.holding.close()
    # Read the holds from the disk again, as a new process would.
    gateway.holding = gateway.attaching._holds = LegalHolds(
        gateway.config, pool=gateway.pool, access=gateway.access, binding=gateway.binding, store=gateway.attaching.store
    )
    assert await later.gateway.attaching.sweep() == 1
    assert kept(later, BATCH, LATER_BATCH, PICTURE, OTHER_BATCH) == [True, True, True, False]
    assert await say(later, OFFICER, lifted(later, hold)) == (200, "")
    assert await later.gateway.attaching.sweep() == 3


async def test_an_erasure_is_refused_with_the_reason_until_the_hold_is_lifted(people: ServedGateway) -> None:
    put_movement(people.ledger, movement(MRN))
    await put(people, TRUCK, BATCH)
    name(people, MRN, BATCH)
    hold = placed(people)
    assert await say(people, OFFICER, hold) == (200, "")
    status, detail = await delete(people, BATCH)
    assert (status, "order 12" in detail, OFFICER in detail, MRN in detail) == (409, True, True, True)
    assert kept(people, BATCH) == [True]
    # It cannot be reported as erased either, even without files.
    response = await people.http.post(
        "/v1/erasures", content=done(people, OFFICER), headers={**people.auth(OFFICER), **COSE}
    )
    assert (response.status_code, code_of(response.json()["type"])) == (409, "held")
    assert await say(people, OFFICER, lifted(people, hold)) == (200, "")
    assert await say(people, OFFICER, hold) == (200, "")  # sent again: it stays lifted
    assert (await delete(people, BATCH))[0] == 200
    for who in (OFFICER, OTHER_SIDE, "kz/auditor"):
        first, second = await shown(people, who, about=MRN)
        assert (first.stands, first.by, first.reason, first.lifts) == (False, OFFICER, "order 12", None)
        assert (second.stands, second.reason, second.lifts) == (False, "case closed", [first.id])


async def test_a_hold_on_a_participant_covers_its_declarations_and_journeys(later: ServedGateway) -> None:
    publish_keys(later)
    put_declaration(later.ledger, declaration())
    put_movement(later.ledger, movement(MRN))
    later.ledger.mentioned["participant", DECLARANT] = [f"declaration/{UCR}"]
    later.ledger.mentioned["participant", TRUCK] = [f"escort/{MRN}"]
    envelope = sealed()
    await put(later, DECLARANT, envelope, ENVELOPE.media_type)
    await put(later, "kz-kgd/officer", BATCH)  # a copy: the truck itself uploaded nothing here
    name(later, MRN, BATCH)
    await put(later, TRUCK, OTHER_BATCH)  # no statement names it
    for who in (DECLARANT, TRUCK):
        assert await say(later, OFFICER, placed(later, who)) == (200, "")
    age(later)
    assert await later.gateway.attaching.sweep() == 0
    assert kept(later, envelope, BATCH, OTHER_BATCH) == [True] * 3
    assert [(await delete(later, each))[0] for each in (envelope, BATCH, OTHER_BATCH)] == [409] * 3


async def test_nothing_is_deleted_while_the_held_files_cannot_be_determined(
    later: ServedGateway, monkeypatch: pytest.MonkeyPatch
) -> None:
    put_movement(later.ledger, movement(MRN))
    await put(later, TRUCK, BATCH)
    assert await say(later, OFFICER, placed(later)) == (200, "")
    age(later)

    async def unreachable(*_: object) -> None:
        raise Problem("validators_unreachable")

    monkeypatch.setattr(later.gateway.pool, "entries", unreachable)
    with pytest.raises(Problem):
        await later.gateway.attaching.sweep()
    assert ((await delete(later, BATCH))[0], kept(later, BATCH)) == (503, [True])


async def test_only_this_authoritys_officers_may_place_holds_and_only_on_known_subjects(people: ServedGateway) -> None:
    put_movement(people.ledger, movement(MRN))
    for who, raw, expected in (
        (TRUCK, placed(people, who=TRUCK), (404, "not_found")),
        (OTHER_SIDE, placed(people, who=OTHER_SIDE), (404, "not_found")),
        (OFFICER, placed(people, who=OTHER_SIDE), (400, "bad_hold")),  # signed by somebody else
        (OFFICER, placed(people, authority="cn-gacc"), (400, "bad_hold")),
        (OFFICER, placed(people, MRN.lower()), (400, "bad_hold")),  # it would hold nothing
        (OFFICER, placed(people, reason=" "), (400, "bad_hold")),
        (OFFICER, b"", (400, "bad_hold")),
    ):
        assert await say(people, who, raw) == expected, (who, expected)
    assert await shown(people) == []
    assert (await people.http.get("/v1/holds", headers=people.auth(TRUCK))).status_code == 404


async def test_a_lift_must_name_every_active_hold(people: ServedGateway) -> None:
    put_movement(people.ledger, movement(MRN))
    first, second = placed(people), placed(people, reason="another court")
    assert await say(people, OFFICER, first) == (200, "")
    lift = lifted(people, first)
    assert await say(people, OFFICER, second) == (200, "")
    assert await say(people, OFFICER, lift) == (409, "holds_differ")
    assert [each.stands for each in await shown(people)] == [True, True]
    assert await say(people, OFFICER, lifted(people, first, second)) == (200, "")
    assert not any(each.stands for each in await shown(people))


def test_only_the_known_kinds_in_canonical_form_are_accepted() -> None:
    key, good = PrivateKey.generate(), {"authority": "kz-kgd", "reason": "order 12"}
    for kind, payload in (
        ("erasure.request", good),
        ("hold.place", {"authority": "kz-kgd"}),
        ("hold.place", {**good, "holds": []}),
        ("hold.place", {**good, "authority": ""}),
        ("hold.place", {**good, "reason": "x" * 501}),
        ("hold.lift", good),
        ("hold.lift", {**good, "holds": []}),
        ("hold.lift", {**good, "holds": [b"short"]}),
    ):
        said = {"iss": OFFICER, "sub": MRN, "iat_s": 1_795_312_800, "cti": bytes(16)}
        with pytest.raises(Malformed):
            parse_hold(sign_statement(key, kind=kind, payload=dict(payload), **said).raw)


@pytest.mark.parametrize("what", ["holding", "erasing"])
async def test_a_full_disk_is_reported(people: ServedGateway, monkeypatch: pytest.MonkeyPatch, what: str) -> None:
    put_movement(people.ledger, movement(MRN))

    def full(*_: Any) -> bool:
        raise OSError(errno.EIO, "database or disk is full")

    monkeypatch.setattr(getattr(people.gateway, what).records, "add", full)
    said = say(people, OFFICER, placed(people)) if what == "holding" else leave(people, OFFICER, asked(people, OFFICER))
    assert await said == (429, "overloaded")


async def test_a_deletion_that_fails_on_a_full_disk_is_reported_and_keeps_the_file(
    running: ServedGateway, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert (await put(running, TRUCK, BATCH)).status_code == 201

    def full(*_: Any) -> None:
        raise OSError(errno.EIO, "database or disk is full")

    monkeypatch.setattr(running.gateway.attaching.store._index, "delete", full)
    assert await delete(running, BATCH) == (429, "disk error at the gateway: database or disk is full")
    assert running.gateway.attaching.store.get(hashlib.sha256(BATCH).digest()) == BATCH
