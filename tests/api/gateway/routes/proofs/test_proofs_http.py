"""Receipts, status proofs and passes over HTTP: access, content, and the errors when there is none."""

import json

import pytest

from comity._api.protocol.problems import type_of
from comity._ledger.algorithms import PrivateKey
from tests.support.gateway.fake_validator import pass_at, signed_statement
from tests.support.gateway.people import (
    MRNS,
    UCR,
    declaration,
    enrol,
    movement,
    participant,
    put_declaration,
    put_movement,
)
from tests.support.harnesses.served_gateway import ServedGateway

MRN = MRNS[0]
RECORDS = {
    f"/v1/declarations/{UCR}/status-proof": f"declaration/{UCR}",
    f"/v1/movements/{MRN}/status-proof": f"escort/{MRN}",
    "/v1/participants/kz/truck/t-001/status-proof": "registry/kz/truck/t-001",
}


async def get(running: ServedGateway, path: str, who: str = "kz-kgd/officer") -> tuple[int, bytes, str]:
    response = await running.http.get(path, headers=running.auth(who))
    return response.status_code, response.content, response.headers["content-type"]


async def test_a_participant_whose_id_ends_like_a_route_has_its_record_and_its_proof(running: ServedGateway) -> None:
    name = "kz/truck/status-proof"
    running.people[name] = PrivateKey.generate()
    enrol(running.ledger, participant(name, running.people[name], ("truck",)))
    final_statement(running)
    encoded = name.replace("/", "%2F")
    status, content, _ = await get(running, f"/v1/participants/{encoded}", name)
    assert (status, json.loads(content)["record"]["id"]) == (200, name)
    for path in (encoded, name):
        status, content, _ = await get(running, f"/v1/participants/{path}/status-proof", name)
        assert (status, content.startswith(f"registry/{name}: ".encode())) == (200, True)


def kind_of(content: bytes) -> str:
    return str(json.loads(content)["type"])


def final_statement(running: ServedGateway) -> str:
    statement = signed_statement()
    running.ledger.append(statement.raw)
    return statement.id_hex


async def test_a_final_statement_comes_with_the_receipts_of_both_or_of_one(running: ServedGateway) -> None:
    path = f"/v1/statements/{final_statement(running)}/receipt"
    assert await get(running, path) == (200, b"receipt of both", "application/cose")
    assert await get(running, f"{path}?authority=cn-gacc") == (200, b"receipt of cn-gacc", "application/cose")


async def test_hidden_and_missing_statements_have_no_receipt(
    running: ServedGateway,
) -> None:
    path = f"/v1/statements/{final_statement(running)}/receipt"
    assert (await get(running, path, "kz/declarant/other"))[0] == 404
    assert (await get(running, f"/v1/statements/{'00' * 32}/receipt"))[0] == 404
    assert (await get(running, "/v1/statements/nonsense/receipt"))[0] == 400
    assert (await running.http.get(path)).status_code == 401


async def test_a_statement_that_is_not_final_has_no_receipt_yet(running: ServedGateway) -> None:
    running.ledger.finalise_at_once = False
    status, content, _ = await get(running, f"/v1/statements/{final_statement(running)}/receipt")
    assert (status, kind_of(content)) == (409, type_of("not_final"))


@pytest.mark.parametrize("path", ["statements", "pass"])
async def test_an_unreachable_authority_is_named(running: ServedGateway, path: str) -> None:
    put_movement(running.ledger, movement(MRN))
    statement = final_statement(running)
    running.ledger.missing = ("cn-gacc",)
    where = f"/v1/statements/{statement}/receipt" if path == "statements" else f"/v1/movements/{MRN}/pass"
    response = await running.http.get(where, headers=running.auth("kz-kgd/officer"))
    assert response.status_code == 503
    assert response.json()["type"] == type_of("authority_unreachable")
    assert response.json()["missing_authorities"] == ["cn-gacc"]
    assert "retry-after" in response.headers


@pytest.mark.parametrize(
    ("refused", "status", "code"),
    [
        ("may_not_pass", 409, "may_not_pass"),
        ("not_found", 404, "not_found"),
        ("unknown_authority", 400, "bad_request"),
        ("other_facts", 503, "state_not_final"),
        ("not_final", 503, "state_not_final"),
        ("clocks_apart", 503, "state_not_final"),
    ],
)
async def test_the_reason_why_validators_do_not_sign_is_reported(
    running: ServedGateway, refused: str, status: int, code: str
) -> None:
    put_movement(running.ledger, movement(MRN))
    for validator in running.validators:
        validator.refuses = refused
    got, content, _ = await get(running, f"/v1/movements/{MRN}/pass")
    assert (got, kind_of(content)) == (status, type_of(code))


async def test_a_pass_from_a_state_older_than_the_final_size_is_discarded(running: ServedGateway) -> None:
    put_movement(running.ledger, movement(MRN))
    final_statement(running)
    await running.gateway.pool.finality.beyond(1)
    running.validators[0].behind_at = 1
    known = running.gateway.pool.finality.size
    status, content, _ = await get(running, f"/v1/movements/{MRN}/pass")
    assert (status, content) == (200, pass_at(known))


async def test_a_pass_is_for_callers_who_may_see_the_movement(running: ServedGateway) -> None:
    put_movement(running.ledger, movement(MRN))
    final_statement(running)
    path = f"/v1/movements/{MRN}/pass"
    assert await get(running, path, "kz/truck/t-001") == (
        200,
        pass_at(running.ledger.final_size),
        "application/vnd.comity.pass+cose",
    )
    assert (await get(running, path, "kz/declarant/other"))[0] == 404
    assert (await get(running, "/v1/movements/NONSENSE/pass"))[0] == 400


@pytest.mark.parametrize("path", RECORDS)
async def test_a_record_is_proven_to_callers_who_may_see_it(running: ServedGateway, path: str) -> None:
    put_declaration(running.ledger, declaration())
    put_movement(running.ledger, movement(MRN))
    final_statement(running)
    status, content, media_type = await get(running, path)
    assert (status, media_type) == (200, "application/vnd.comity.status-proof+cbor")
    assert content == f"{RECORDS[path]}: ".encode() + running.ledger.records[RECORDS[path]]
    assert (await get(running, path, "kz/declarant/other"))[0] == 404


@pytest.mark.parametrize(
    "path", ["/v1/declarations/NOT-THERE/status-proof", "/v1/participants/kz/truck/nobody/status-proof"]
)
async def test_absence_of_a_record_is_proven_only_to_callers_who_see_all(running: ServedGateway, path: str) -> None:
    """Otherwise the kind of response would show a stranger which records exist."""
    final_statement(running)
    status, content, _ = await get(running, path)
    assert (status, content.endswith(b": none")) == (200, True)
    assert (await get(running, path, "kz/truck/t-001"))[0] == 404


async def test_without_a_final_state_the_caller_is_asked_to_retry(running: ServedGateway) -> None:
    put_declaration(running.ledger, declaration())
    running.ledger.finalise_at_once = False
    status, content, _ = await get(running, f"/v1/declarations/{UCR}/status-proof")
    assert (status, kind_of(content)) == (503, type_of("state_not_final"))
