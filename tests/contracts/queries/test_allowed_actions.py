"""Allowed actions agree with execution: accepted statements were offered, and predicted rejections happen."""

import pytest

from comity._contracts.catalogue import contract_of, read_record
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.queries.allowed_actions import AllowedAction, allowed_actions
from comity._contracts.reference.json_schema import payload_schemas
from tests.support.contracts import corridor as c
from tests.support.harnesses.signed_chain import CROSSED, DECLARED, SignedChain, crossed

BROKEN = ("escort.incident", "kz/eseal/e-1", c.MRN, {"code": "01", "seal": c.ESEAL_ID})


def offered(book: SignedChain, who: str, contract: str, subject: str) -> dict[str, Outcome | None]:
    return {each.kind: each.refused for each in offers(book, who, contract, subject)}


def offers(book: SignedChain, who: str, contract: str, subject: str) -> list[AllowedAction]:
    in_force = book.genesis.contracts[contract]
    declared, raw = contract_of(contract, in_force), book.chain.state.get(f"{contract}/{subject}")
    issuer = book.chain.state.get(f"registry/{who}")
    assert declared is not None
    assert raw is not None
    assert issuer is not None
    return allowed_actions(declared, read_record(contract, raw)[1], read_record("registry", issuer)[1], book.time_ms)


def test_every_accepted_statement_was_offered_to_its_signer() -> None:
    book = SignedChain()
    taken = 0
    for kind, iss, sub, payload in (*DECLARED, *CROSSED):
        contract = kind.partition(".")[0]
        if book.chain.state.get(f"{contract}/{sub}") is not None:
            found = offered(book, iss, contract, sub)
            assert found.get(kind, Outcome.ROLE_NOT_ALLOWED) is None, (kind, found)
            taken += 1
        book.send((kind, iss, sub, payload))
    assert taken > 10


def test_decisions_on_a_stopped_truck_are_offered_to_the_officer_of_the_side_with_custody() -> None:
    book = crossed("start").send(BROKEN)
    assert offered(book, "kz-kgd/officer", "escort", c.MRN) == {"escort.resume": None, "escort.abort": None}
    assert offered(book, "cn-gacc/officer", "escort", c.MRN) == {}
    assert offered(book, "kz-kgd/system", "escort", c.MRN) == {}


def test_each_key_of_a_participant_can_be_suspended_and_resumed() -> None:
    """The payload names the key, so what can be done to any of them is offered."""
    book, registrar, who = SignedChain(), "kz-kgd/registrar", "kz/truck/t-001"
    about_a_key = {"registry.suspend", "registry.resume", "registry.revoke"}
    assert about_a_key <= {kind for kind, refused in offered(book, registrar, "registry", who).items() if not refused}
    assert about_a_key.isdisjoint(offered(book, "cn-gacc/registrar", "registry", who))


def test_an_action_that_the_record_forbids_is_listed_with_its_outcome() -> None:
    book = crossed("start")
    refused = offered(book, "kz-kgd/officer", "declaration", c.UCR)
    for kind in ("declaration.clear", "declaration.invalidate"):
        assert refused[kind] is Outcome.DECLARATION_IN_MOVEMENT
    with pytest.raises(AssertionError, match="declaration_in_movement"):
        book.send(("declaration.invalidate", "kz-kgd/officer", c.UCR, {"reason": "x"}))


def test_each_action_names_an_existing_schema() -> None:
    schemas = payload_schemas()
    book = crossed("start").send(BROKEN)
    for who in ("kz-kgd/officer", "cn-gacc/officer", "kz/truck/t-001"):
        for contract, subject in (("escort", c.MRN), ("declaration", c.UCR)):
            assert all(each.schema in schemas for each in offers(book, who, contract, subject))


def test_creating_a_record_is_offered_only_to_allowed_senders() -> None:
    book = SignedChain()
    begun = {}
    for who in ("kz-kgd/officer", "cn-gacc/officer", "kz/declarant/agro", "kz/truck/t-001"):
        issuer = read_record("registry", book.chain.state.get(f"registry/{who}"))[1]
        found = [allowed_actions(contract_of(name), None, issuer, book.time_ms) for name in ("escort", "declaration")]
        begun[who] = [(each.kind, each.refused) for offers_ in found for each in offers_]
    plan, lodge = ("escort.plan", None), ("declaration.lodge", None)
    assert begun == {
        "kz-kgd/officer": [plan, lodge],
        "cn-gacc/officer": [plan, lodge],
        "kz/declarant/agro": [lodge],
        "kz/truck/t-001": [],
    }
