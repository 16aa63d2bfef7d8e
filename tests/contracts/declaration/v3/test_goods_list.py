"""Goods lists of version 3: 999 items fit a statement, and what contracts may check stays in the summary."""

import pytest

from comity._contracts.declaration.commitments import encode_openings, parse_openings
from comity._contracts.declaration.comparison import compare
from comity._contracts.declaration.goods_list import check_full_content, fold, fold_if_large, parse_goods_list, unfold
from comity._contracts.declaration.list_summary import listed_codes, summarize
from comity._contracts.declaration.private_fields import conceal, default_sealed_fields, every_private_field, reveal
from comity._contracts.declaration.views import declaration_view
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.payloads import validate_signable
from comity._ledger.errors import Malformed, Untrue
from tests.contracts.declaration.trade_support import declared_g_by_heading
from tests.support.contracts import corridor as c
from tests.support.contracts import large, today
from tests.support.contracts.samples import lodged, lodging, wheat
from tests.support.contracts.today import DECLARANT


def groupage(count=999, codes=40, chars=20):
    """Items with a code for each country, two quantities, a producer and an invoice each."""
    goods = []
    for n in range(count):
        hs = f"{10 + n % codes // 50}{10 + n % codes % 50 // 5}{n % codes % 5:02}"
        goods.append(
            wheat()["goods"][0]
            | {
                "hs": f"{hs}0000",
                "description": f"{n} {'麦' * chars}"[:chars],
                "tariff_codes": [{"country": "KZ", "code": f"{hs}0000"}, {"country": "CN", "code": f"{hs}0090"}],
                "gross_mass_g": 21_000,
                "quantities": [{"amount": "20.5", "unit": "KGM"}, {"amount": "12", "unit": "H87"}],
                "producer": {"registration": f"QKAZ01{n % 30:08}"},
                "national_fields": [{"name": "CN:DutyMode", "text": "1"}],
            }
        )
    invoices = [{"kind": "04021", "number": f"INV-{n}", "items": [n + 1]} for n in range(count)]
    waybill = {"kind": "cmr", "number": "1", "sha256": bytes(32), "date": "2026-11-01"}
    return {
        **wheat(),
        "goods": goods,
        "documents": [*invoices, waybill, wheat()["documents"][1]],
        "net_mass_g": 20_000_000,
    }


def folded(content, names=()):
    concealed, openings = conceal(content, names, large.salts())
    if names:
        concealed["envelope_sha256"] = bytes(32)
    head, goods = fold_if_large(c.UCR, concealed, large.salts(10**6))
    return head, goods, openings


@pytest.mark.parametrize(("codes", "chars", "digits"), [(40, 1024, 6), (300, 20, 6), (999, 20, 2)])
def test_999_items_fit_a_statement_and_come_back_whole(codes, chars, digits):
    content = groupage(codes=codes, chars=chars)
    check_full_content(content)
    sealed = [name for name in default_sealed_fields(content) if not name.startswith("documents/")]
    head, goods, openings = folded(content, sealed)
    validate_signable("declaration.lodge", c.UCR, lodging(head))
    summary = declaration_view(lodged(head).declaration(c.UCR))["content"]["goods_list"]
    assert [(each["country"], len(each["codes"])) for each in summary["tariff_codes"]] == [("CN", codes), ("KZ", codes)]
    assert (len(summary["hs"]), len(summary["producers"])) == (codes, 30)
    assert summary["certificates"] == [{"certificate": "phytosanitary", "numbers": ["0702/2026-15"]}]
    pieces = [total.split() for total in summary["quantities"][0]["totals"]]
    assert ({len(hs) for hs, _ in pieces}, sum(int(n) for _, n in pieces)) == ({digits}, 999 * 12)
    assert head["documents"] == [{"kind": "cmr", "number": "1", "sha256": bytes(32)}]
    assert reveal(unfold(c.UCR, head, goods.encode()), parse_openings(encode_openings(openings))) == content


def test_too_many_commitments_for_a_statement_go_to_a_list():
    content = {**groupage(60), "documents": []}
    head, goods, _ = folded(content, every_private_field(content))
    assert len(goods.commitments) == 300
    lodged(head)


@pytest.mark.parametrize("codes", [40, 999])
def test_imports_are_compared_with_the_summary(codes):
    content = groupage(codes=codes)
    head, _, _ = folded(content)
    items = [{"hs": item["hs"], "quantities": item["quantities"]} for item in content["goods"]]
    assert compare(head, [{"goods": items}]) == []
    more = {"goods": [{**items[0], "quantities": [{"amount": "0", "unit": "KGM"}, {"amount": "1", "unit": "H87"}]}]}
    (found,) = compare(head, [{"goods": items}, more])
    assert (found.kind, found.unit, int(found.imported) - int(found.exported)) == ("excess", "H87", 1)
    assert items[0]["hs"].startswith(found.hs)


def test_the_net_mass_of_a_list_comes_from_its_quantities():
    content = {name: value for name, value in groupage(100).items() if name != "net_mass_g"}
    (declared_g,) = declared_g_by_heading(lodged(folded(content)[0], "accept").declaration(c.UCR)).values()
    assert declared_g == 100 * 20_500


@pytest.mark.parametrize("name", ["tariff_codes", "quantities", "producers", "certificates", "documents", "origins"])
def test_a_summary_that_omits_something_is_detected(name):
    head, goods, _ = folded(groupage(100))
    del head["goods_list"][name]
    with pytest.raises(Untrue, match=name):
        unfold(c.UCR, head, goods.encode())


def test_a_statement_whose_documents_differ_from_its_list_is_detected():
    head, goods, _ = folded(groupage(100))
    head["documents"][0]["sha256"] = bytes(range(32))
    with pytest.raises(Untrue, match="documents"):
        unfold(c.UCR, head, goods.encode())


def test_a_list_is_checked_like_a_content():
    content = groupage(100)
    with pytest.raises(Malformed, match="items 1 to 99"):
        fold(c.UCR, {**content, "goods": content["goods"][:99]}, large.salts())
    content["goods"][7]["hs"] = "240220"
    with pytest.raises(Malformed, match=r"item 8\.tariff_codes"):
        fold(c.UCR, content, large.salts())


def test_a_summary_must_name_its_codes():
    head, _, _ = folded(groupage(100))
    del head["goods_list"]["tariff_codes"]
    assert today.ledger().says(DECLARANT, "lodge", lodging(head)) is Outcome.CONTENT_INCONSISTENT


def test_a_content_of_version_2_keeps_the_old_format_and_works_on_an_old_network():
    head, goods = fold(c.UCR, large.content(chars=20), large.salts())
    assert parse_goods_list(goods.encode()).format == 1
    today.ledger().under("declaration", 2).takes(DECLARANT, "lodge", lodging(head))


@pytest.mark.parametrize(
    ("code", "summarised", "for_contracts"),
    [
        ({"code": "1001990001"}, "1001990001", "1001990001"),
        ({"code": "1001990001", "extension": "101"}, "1001990001.101", "1001990001"),
        ({"code": "10019900"}, "10019900", "100199"),
    ],
)
def test_a_summary_has_the_whole_national_code_and_contracts_take_ten_digits_or_six(code, summarised, for_contracts):
    summary = summarize({}, [{"hs": "100199", "tariff_codes": [{"country": "CN", **code}]}], [])
    assert summary["tariff_codes"] == [{"country": "CN", "codes": [summarised]}]
    assert listed_codes({"tariff_codes": summary["tariff_codes"]}) == [for_contracts]


@pytest.mark.parametrize(("count", "digits"), [(600, 6), (601, 4)])
def test_a_summary_has_at_most_1200_totals(count, digits):
    quantities = [{"amount": "1", "unit": "H87"}, {"amount": "1", "unit": "LTR"}]
    summary = summarize({}, [{"hs": str(100_000 + n), "quantities": quantities} for n in range(count)], [])
    assert {total.index(" ") for each in summary["quantities"] for total in each["totals"]} == {digits}


def test_the_mass_of_some_listed_items_is_not_compared_as_that_of_all():
    weighed = {"hs": "100199", "mass_g": 1_000_000}
    counted = {"hs": "843351", "quantities": [{"amount": "1", "unit": "H87"}]}
    export = {"goods_list": summarize({}, [weighed, counted], [])}
    assert compare(export, [{"goods": [weighed, counted | {"mass_g": 9_000_000}]}]) == []
