"""The rules of `prepare` that need no network. `tests/api/lodging` crosses them with every way of lodging."""

from contextlib import nullcontext
from types import SimpleNamespace

import pytest

from comity._api.connect.inputs.documents import _json_decision
from comity._api.connect.redaction import refusal_text
from comity._api.documents.formats.already_lodged import changes
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.importing import ImportOptions, import_file
from comity._api.documents.formats.interface import InputFile
from comity._api.documents.formats.preparing import Draft, prepare
from comity._ledger.parsing.json_text import parse_json_text
from comity._ledger.parsing.text import UnparsableInput
from tests.support.formats.lodged_files import FORMATS, Goods, content

DEFAULT = {"consignor", "consignee", "value", "goods/0/value"}
EVERYTHING = {"goods/0/description", "documents/0"}
OPEN = {"commitments": {"value": ""}, "goods_list": None, "documents": []}
INVOICE = {"kind": "invoice", "number": "INV-A"}


def amendment(present, reason="weighed", **fields):
    payload = {"reason": reason, "content": content(Goods("A")) | fields}
    return prepare(Draft("declaration.request_amendment", "A", payload), present)


@pytest.mark.parametrize(
    ("present", "pending", "also_sealed"),
    [
        ({}, None, set()),
        ({"commitments": {"goods/7/description": ""}}, None, EVERYTHING),
        ({"commitments": {"goods/0/specification": ""}}, None, EVERYTHING),
        ({"goods_list": {"sealed": ["description"]}}, None, EVERYTHING),
        ({}, {"commitments": {"goods/0/description": ""}}, EVERYTHING),
        ({"commitments": {"goods/0/description": ""}, "documents": [INVOICE]}, None, {"goods/0/description"}),
        ({"commitments": {"documents/0": ""}}, None, {"documents/0"}),
        ({"commitments": {"documents/0": ""}, "documents": [INVOICE | {"sha256": None}]}, None, set()),
        ({"commitments": {"documents/0": ""}, "documents": [INVOICE | {"date": "2026-01-02"}]}, None, {"documents/0"}),
    ],
)
def test_a_new_version_seals_each_kind_of_field_that_is_sealed_now(present, pending, also_sealed):
    record = {"content": OPEN | present, "amendment": pending and {"content": OPEN | pending}}
    assert set(amendment(record).sealed_fields) == DEFAULT | also_sealed


def test_without_the_record_a_new_version_seals_all_that_it_can():
    assert set(amendment(None).sealed_fields) == DEFAULT | EVERYTHING


@pytest.mark.parametrize(
    ("buyer", "place", "is_repeated"),
    [
        ("Semey Sample Retail LLP", "SEMEY  sample retail, warehouse", True),
        ("ТОО «Абай Агро»", "склад Абай-Агро", True),
        ("塔城示范果蔬有限公司", "塔城示范果蔬仓库", True),
        ("Tacheng Flour Mill", "Tacheng", False),
        ("Agro LLP", "Agrogorodok", False),
        ("DAP LLC", "Semey", False),
    ],
)
def test_a_sealed_name_is_found_in_whole_words_without_its_legal_form(buyer, place, is_repeated):
    warnings = amendment(None, consignee=buyer, delivery_terms={"code": "DAP", "place": place}).warnings
    assert [each.params["field"] for each in warnings] == ["content.delivery_terms.place"] * is_repeated


@pytest.mark.parametrize(("unit", "warns"), [("KGM", True), ("TNE", False), ("LTR", False)])
def test_a_quantity_stands_in_for_a_missing_net_mass_in_the_check_of_units(unit, warns):
    item = {"hs": "100199", "description": "Wheat", "quantities": [{"amount": "19.8", "unit": unit}]}
    codes = [each.code for each in amendment(None, goods=[item]).warnings]
    assert ("import.gross_far_above_net" in codes) == warns


def test_a_reason_that_has_a_sealed_business_number_is_refused():
    parties = [{"role": "buyer", "business_number": "170440012345"}]
    (problem,) = amendment(None, "now sold to BIN170440012345", parties=parties).problems
    assert (problem.field, problem.message.params) == ("reason", {"party": "170440012345"})


@pytest.mark.parametrize("amount", ["7200.00", "7200.50", "7200.0", "7.2e3"])
def test_json_refuses_a_decimal_point_in_money_and_names_the_unit(amount):
    with pytest.raises(UnparsableInput, match=r"line 2: goods\[0\].value.amount: .*smallest unit, such as cents"):
        parse_json_text(f'{{"gross_mass_g": 5.0, "goods":\n[{{"value": {{"amount": {amount}}}}}]}}')


def test_json_still_takes_a_decimal_point_in_other_whole_numbers():
    assert parse_json_text('{"mass_g": 5.0, "value": {"amount": 7}}') == {"mass_g": 5, "value": {"amount": 7}}


@pytest.mark.parametrize(
    ("code", "country", "warns"),
    [
        *((each, None, False) for each in ("BIN170440012345", "TIN123456789", "IIN170440012345", "170440012345")),
        ("KZ170440012345", None, True),
        *((each, "KZ", False) for each in ("AEOKZ0042", "KZ/0042/3")),
        ("DEAEOC123456", "DE", False),
    ],
)
def test_an_overseas_code_is_public_only_if_it_is_clearly_an_aeo_number(code, country, warns):
    text = FORMATS["cn-decmessage"][1](Goods("A")).replace("BIN98765432CANARY", code)
    result = import_file(InputFile(text.encode()), ImportOptions(home="cn-gacc", partner="kz-kgd"))
    lodged = result.payload["content"]
    assert [each["country"] for each in lodged.get("trusted_traders", ())] == ([country] if country else [])
    assert (code in str(lodged.get("national_fields"))) == (country is None)
    assert [each.code for each in result.warnings] == ["import.maybe_aeo"] * warns


@pytest.mark.parametrize(("code", "country"), [("SG123456789012", "SG"), ("AEO KZ0042", "AE")])
def test_a_file_does_not_differ_from_itself_as_release_0_10_0_read_its_aeo_number(code, country):
    text = FORMATS["cn-decmessage"][1](Goods("A")).replace("BIN98765432CANARY", code)
    result = import_file(InputFile(text.encode()), ImportOptions(home="cn-gacc", partner="kz-kgd"))
    lodged = {name: value for name, value in result.payload["content"].items() if name != "national_fields"}
    trader = {"role": "consignee", "number": code, "country": country}
    assert changes(result, lodged | {"trusted_traders": [trader]}) == []
    assert "trusted_traders" in changes(result, lodged | {"trusted_traders": [trader | {"number": "SG1"}]})


def test_a_connector_s_reason_does_not_quote_a_name_that_the_parser_took_for_a_tag():
    text = FORMATS["cn-decmessage"][1](Goods("A")).replace("BIN98765432CANARY", "<Canary>")
    with pytest.raises(FormatError, match="mismatched tag") as refusal:
        import_file(InputFile(text.encode()), ImportOptions(home="cn-gacc", partner="kz-kgd"))
    assert "Canary" not in refusal_text(refusal.value)


@pytest.mark.parametrize(
    ("paths", "message", "is_refused"),
    [
        ({}, '{"kind": "declaration.lodge", "payload": {"content": {"value": {"amount": 7200.00}}}}', True),
        ({"code": "c", "content": "a/b"}, '{"c": "1", "a": {"b": {"value": {"amount": 7200.00}}}}', True),
        ({"code": "c"}, '{"c": "1", "payload": {"duty": {"amount": 100.0}}}', False),
    ],
)
def test_our_rule_for_money_holds_for_what_a_connector_takes_from_a_message(paths, message, is_refused):
    with pytest.raises(UnparsableInput, match="smallest unit") if is_refused else nullcontext():
        assert _json_decision(SimpleNamespace(paths=paths), message.encode()).code == "1"
