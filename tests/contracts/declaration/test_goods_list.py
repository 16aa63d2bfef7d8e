"""Declarations of up to 999 items: the off-ledger goods list, and how contracts and readers handle it."""

from collections.abc import Callable
from typing import Any

import pytest

from comity._api.documents.attachments.envelope import EnvelopePrivateKey, open_envelope
from comity._api.documents.attachments.sealing import seal_content
from comity._contracts.catalogue import CONTRACTS
from comity._contracts.declaration import goods_list as g
from comity._contracts.declaration.field_forms import SEALABLE_ITEM_FIELDS
from comity._contracts.declaration.private_fields import every_private_field, reveal
from comity._contracts.declaration.views import declaration_view
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.schema import PayloadError
from comity._contracts.payloads import validate_size
from comity._contracts.proofs.disclosure import disclose, parse_disclosure
from comity._ledger import cbor
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.errors import Malformed, Misuse, Untrue
from comity._ledger.statement import sign_statement
from tests.contracts.declaration.trade_support import declared_g_by_heading
from tests.support.contracts import corridor as c
from tests.support.contracts import large, today
from tests.support.contracts.today import DECLARANT, OFFICER, PARTNER, SYSTEM

KEYS = {name: EnvelopePrivateKey.generate() for name in ("kz-kgd", "cn-gacc")}
PUBLIC = {name: key.public for name, key in KEYS.items()}


def lodging(content: dict[str, Any]) -> dict[str, Any]:
    return {**c.DECLARATION_STEPS[0][2], "content": content}


@pytest.mark.parametrize("language", ["ru", "zh"])
def test_999_items_with_the_longest_descriptions_are_lodged_amended_and_recognised_by_a_small_statement(
    language: str,
) -> None:
    whole = large.content(language=language)
    folded, goods = g.fold(c.UCR, whole, large.salts())
    payload = lodging(folded)
    validate_size("declaration.lodge", c.UCR, payload)
    assert len(cbor.encode(payload)) < 2_000  # the list has up to 1.5 million
    ledger = today.ledger()
    ledger.takes(DECLARANT, "lodge", payload)
    for event, who, more in c.DECLARATION_STEPS[1:]:
        record = ledger.takes(who, event, more)
    assert record.recognised()
    whole["goods"][998] = {**whole["goods"][998], "mass_g": 1}
    again, _ = g.fold(c.UCR, whole, large.salts(99))
    ledger.takes(DECLARANT, "request_amendment", {"content": again, "reason": "weighed again"})
    record = ledger.takes(SYSTEM, "accept_amendment")
    assert CONTRACTS["declaration", 1].record.decode(record.encode()) == record
    shown = declaration_view(record)["content"]["goods_list"]
    assert (shown["items"], shown["dangerous"]) == (999, [{"un": "3481", "class": "9", "packing_group": None}])
    assert ledger.takes(PARTNER, "recognise", c.decision(2, number=c.make_cn_number(1))).recognised()
    assert g.unfold(c.UCR, folded, goods.encode()) == large.content(language=language)


def test_only_a_declaration_too_large_for_a_statement_gets_a_goods_list() -> None:
    small = c.content()
    assert g.fold_if_large(c.UCR, small, large.salts()) == (small, None)
    for content in (large.content(count=100, chars=5), large.content(count=55, language="ru")):
        folded, goods = g.fold_if_large(c.UCR, content, large.salts())
        assert goods is not None
        validate_size("declaration.lodge", c.UCR, lodging(folded))


def test_the_gross_mass_covers_listed_goods_too() -> None:
    folded, _ = g.fold(c.UCR, {**large.content(count=100), "gross_mass_g": 1_000}, large.salts())
    assert today.ledger().says(DECLARANT, "lodge", lodging(folded)) is Outcome.GOODS_MASS_EXCEEDS_GROSS_MASS


def test_goods_are_in_the_statement_or_in_a_list_but_not_both() -> None:
    folded, _ = g.fold(c.UCR, large.content(count=3), large.salts())
    both = {**folded, "goods": large.items(3)}
    neither = {name: value for name, value in folded.items() if name != "goods_list"}
    assert today.ledger().says(DECLARANT, "lodge", lodging(both)) is Outcome.PAYLOAD_FIELD_UNKNOWN
    assert today.ledger().says(DECLARANT, "lodge", lodging(neither)) is Outcome.PAYLOAD_FIELD_MISSING


# Reading a list.

CHANGES: list[tuple[str, Callable[[dict[str, Any], bytes], tuple[dict[str, Any], bytes | None]]]] = [
    ("expected the file with hash", lambda content, raw: (content, None)),
    ("got another", lambda content, raw: (content, raw[:-1] + b"\x01")),
    ("mass_g", lambda content, raw: ({**content, "goods_list": {**content["goods_list"], "mass_g": 1}}, raw)),
    ("hs", lambda content, raw: ({**content, "goods_list": {**content["goods_list"], "hs": ["100199"]}}, raw)),
]


@pytest.mark.parametrize(("message", "change"), CHANGES, ids=[message for message, _ in CHANGES])
def test_a_list_that_does_not_match_the_statement_is_refused(message: str, change: Any) -> None:
    folded, goods = g.fold(c.UCR, large.content(count=120), large.salts())
    content, raw = change(folded, goods.encode())
    with pytest.raises(Untrue, match=message):
        g.unfold(c.UCR, content, raw)
    with pytest.raises(Untrue, match="expected goods of"):
        g.unfold("KZ26-OTHER", folded, goods.encode())


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"mass_g": 0}, "item 2"),
        ({"hs": "1"}, "item 2"),
        ({"colour": "red"}, "item 2"),
        ({"description": ""}, "item 2"),
    ],
)
def test_a_list_with_an_invalid_item_is_refused(change: dict[str, Any], message: str) -> None:
    goods = large.items(3)
    goods[1] = {**goods[1], **change}
    with pytest.raises(Malformed, match=message):
        g.parse_goods_list(g.GoodsList(c.UCR, bytes(16), tuple(goods)).encode())


ITEM = {"hs": "100199", "description": "wheat", "mass_g": 1_000}


def commitment(name: Any = "goods/0/value", **changes: Any) -> dict[str, Any]:
    return {"name": name, "sha256": bytes(32), **changes}


def listed(**changes: Any) -> list[Any]:
    parts = {"format": 1, "subject": c.UCR, "salt": bytes(16), "items": [ITEM], "commitments": [commitment()]}
    return list((parts | changes).values())


def test_the_list_that_the_faulty_ones_derive_from_is_valid() -> None:
    assert g.parse_goods_list(cbor.encode(listed())).commitments == (("goods/0/value", bytes(32)),)


@pytest.mark.parametrize(
    ("value", "message"),
    [
        (7, "subject, salt, items"),
        ([], "subject, salt, items"),
        (listed(format=True), "subject, salt, items"),
        (listed(format=3), "subject, salt, items"),
        (listed(documents=[]), "subject, salt, items"),
        (listed(subject=b"KZ26"), "subject: expected 1 to 64"),
        (listed(subject=""), "subject: expected 1 to 64"),
        (listed(subject="K" * 65), "subject: expected 1 to 64"),
        (listed(salt="s" * 16), "salt: expected 16 bytes"),
        (listed(salt=bytes(15)), "salt: expected 16 bytes"),
        (listed(items=7), "expected 1 to 999 items"),
        (listed(commitments=""), "items, and commitments"),
        (listed(commitments=[7]), "the name of a field"),
        (listed(commitments=[commitment(note="x")]), "the name of a field"),
        (listed(commitments=[commitment(7)]), "the name of a field"),
        (listed(commitments=[commitment("consignee")]), "the name of a field"),
        (listed(commitments=[commitment(sha256="h" * 32)]), "the name of a field"),
        (listed(commitments=[commitment(sha256=bytes(31))]), "expected a SHA-256"),
        (listed(commitments=[commitment()] * 2), "none twice"),
        (listed(commitments=[commitment("goods/0/description")]), "description is open, and committed to"),
        (listed(commitments=[commitment("goods/1/value")]), "goods/1/value: there is no such item"),
    ],
)
def test_a_list_of_the_wrong_form_is_malformed(value: Any, message: str) -> None:
    with pytest.raises(Malformed, match=message):
        g.parse_goods_list(cbor.encode(value))


@pytest.mark.parametrize(
    ("changes", "message"),
    [
        ({"goods": [ITEM] * 1000}, "content.goods: expected"),
        ({"goods": [ITEM] * 100 + [7]}, "content.goods: expected"),
        ({"goods": [ITEM | {"containers": [c.make_container(99)]}]}, "only those in content.containers"),
    ],
    ids=["too many items", "an item that is no map", "a contradiction"],
)
def test_a_faulty_content_is_refused_before_it_is_folded(changes: dict[str, Any], message: str) -> None:
    with pytest.raises(PayloadError, match=message):
        g.check_full_content(c.content(**changes))


def test_a_content_is_folded_only_once() -> None:
    folded, _ = g.fold(c.UCR, c.content(goods=[ITEM]), large.salts())
    assert g.fold_if_large(c.UCR, folded, large.salts()) == (folded, None)
    with pytest.raises(Misuse, match="expected a content with goods"):
        g.fold(c.UCR, folded, large.salts())


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ({}, 1),
        ({"commitments": [commitment("goods/0/value")]}, 1),
        ({"commitments": [commitment("goods/0/specification")]}, 2),
        ({"net_mass_g": 1_000}, 2),
    ],
)
def test_a_list_has_format_1_only_if_version_2_can_take_the_content(changes: dict[str, Any], expected: int) -> None:
    _, goods = g.fold(c.UCR, c.content(goods=[ITEM], **changes), large.salts())
    assert goods.format == expected


def test_a_list_of_format_1_leaves_all_documents_in_the_statement() -> None:
    documents = [{"kind": "invoice", "number": f"{number:060}", "sha256": bytes(32)} for number in range(20)]
    folded, goods = g.fold(c.UCR, c.content(goods=[ITEM], documents=documents), large.salts())
    assert goods.format == 1
    assert folded["documents"] == documents


def test_more_commitments_than_a_statement_may_have_go_to_a_list_however_short_it_is() -> None:
    items = [{"hs": "100199", "mass_g": 1_000}] * 60
    names = sorted(f"goods/{position}/{field}" for position in range(60) for field in SEALABLE_ITEM_FIELDS)
    content = c.content(goods=items, commitments=[commitment(name) for name in names])
    _, goods = g.fold_if_large(c.UCR, content, large.salts())
    assert goods is not None


def test_there_are_at_most_999_items() -> None:
    with pytest.raises(Malformed, match="999"):
        g.fold(c.UCR, c.content(goods=large.items(1000, chars=5)), large.salts())


def test_the_hash_does_not_reveal_guessable_goods() -> None:
    """Once the list is deleted: the same goods have another hash with another salt."""
    first, second = (g.fold(c.UCR, large.content(count=1), large.salts(start))[1] for start in (0, 7))
    assert first.items == second.items
    assert first.sha256 != second.sha256


# Private fields.


def test_all_private_fields_of_999_items_are_sealed_and_opened_by_both_authorities() -> None:
    whole = large.content(language="zh")
    names = every_private_field(whole)
    sealed = seal_content(c.UCR, whole, names, PUBLIC, large.salts())
    assert sealed.goods is not None
    assert sealed.content["goods_list"]["sealed"] == ["description", "value"]
    validate_size("declaration.lodge", c.UCR, lodging(sealed.content))
    assert "涤纶".encode() not in sealed.goods.encode()
    today.ledger().takes(DECLARANT, "lodge", lodging(sealed.content))
    for key in KEYS.values():
        openings = open_envelope(sealed.envelope, key)
        assert reveal(g.unfold(c.UCR, sealed.content, sealed.goods.encode()), openings) == whole


def test_a_single_field_of_item_500_is_disclosed_to_a_third_party() -> None:
    sealed = seal_content(c.UCR, large.content(), ["goods/499/value", "consignee"], PUBLIC, large.salts())
    assert sealed.goods is not None
    raw = sign_statement(
        PrivateKey.generate(EDDSA),
        kind="declaration.lodge",
        iss=DECLARANT,
        sub=c.UCR,
        iat_s=1,
        cti=bytes(16),
        payload=lodging(sealed.content),
    ).raw
    shown = parse_disclosure(
        disclose(raw, b"proof", sealed.openings, ["goods/499/value"], sealed.goods.encode()).encode()
    )
    assert [opening.name for opening in shown.openings] == ["goods/499/value"]
    assert shown.goods_list == sealed.goods.encode()
    with pytest.raises((Untrue, Misuse)):
        disclose(raw, b"proof", sealed.openings, ["goods/499/value"])
    assert disclose(raw, b"proof", sealed.openings, ["consignee"], sealed.goods.encode()).goods_list is None


def test_an_envelope_is_required_exactly_when_there_are_commitments() -> None:
    sealed = seal_content(c.UCR, large.content(count=100), ["goods/3/value"], PUBLIC, large.salts()).content
    without = {name: value for name, value in sealed.items() if name != "envelope_sha256"}
    assert today.ledger().says(DECLARANT, "lodge", lodging(without)) is Outcome.ENVELOPE_MISSING
    open_list, _ = g.fold(c.UCR, large.content(count=100), large.salts())
    more = {**open_list, "envelope_sha256": bytes(32)}
    assert today.ledger().says(DECLARANT, "lodge", lodging(more)) is Outcome.ENVELOPE_NOT_EXPECTED


def test_customs_corrects_a_large_declaration_without_revealing_sealed_fields() -> None:
    whole = large.content(count=100)
    sealed = seal_content(c.UCR, whole, ["goods/3/description"], PUBLIC, large.salts())
    ledger = today.ledger()
    ledger.takes(DECLARANT, "lodge", lodging(sealed.content))
    for event, who, more in c.DECLARATION_STEPS[1:4]:
        ledger.takes(who, event, more)
    opened, _ = g.fold(c.UCR, whole, large.salts())
    correct = {"content": opened, "reason": "another grade"}
    assert ledger.says(OFFICER, "correct", correct) is Outcome.SEALED_FIELD_OPENED
    small = {"content": c.content(), "reason": "another grade"}
    assert ledger.says(OFFICER, "correct", small) is Outcome.SEALED_FIELD_OPENED
    again = seal_content(c.UCR, whole, ["goods/3/description"], PUBLIC, large.salts(500)).content
    ledger.takes(OFFICER, "correct", {"content": again, "reason": "another grade"})


def test_large_declarations_count_in_the_monthly_trade_statistics() -> None:
    for hs, heading in (("100199", "1001"), (None, "several")):
        goods = [{**item, "hs": hs or item["hs"]} for item in large.items(100, chars=5)]
        goods[0]["hs"] = hs or "870323"
        folded, _ = g.fold(c.UCR, {**large.content(count=1), "goods": goods}, large.salts())
        ledger = today.ledger()
        ledger.takes(DECLARANT, "lodge", lodging(folded))
        ledger.takes(SYSTEM, "register")
        record = ledger.takes(SYSTEM, "accept", {"number": c.make_kz_number(1)})
        assert declared_g_by_heading(record) == {heading: sum(item["mass_g"] for item in goods)}
