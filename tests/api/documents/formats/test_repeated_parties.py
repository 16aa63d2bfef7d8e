"""A sealed party's name reaches the ledger through no other field."""

from hashlib import sha256

import pytest
from nacl.public import PrivateKey

from comity._api.documents.attachments.documents import Document
from comity._api.documents.formats.lodging import differences, seal_prepared
from comity._api.documents.formats.preparing import AMEND, LODGE, Draft, Source, prepare
from comity._ledger.cbor import encode
from comity._ledger.errors import Misuse
from tests.support.formats.lodged_files import Goods, content
from tests.support.formats.r055 import EXAMPLE_UCR

KEYS = {name: bytes(PrivateKey.generate().public_key) for name in ("kz-kgd", "cn-gacc")}
BUYER = "Dorbiljin Harvesters"
PLACE = {"delivery_terms": {"code": "DAP", "place": f"{BUYER} warehouse"}}
ITEM = {"hs": "100199", "description": "Wheat"}


def draft(changes, buyer=f"{BUYER} Co Ltd", reason="", leave_open=False):
    terms = {"reason": reason} if reason else {"home": "kz-kgd", "partner": "cn-gacc"}
    payload = terms | {"content": content(Goods(EXAMPLE_UCR, buyer=buyer)) | changes}
    return Draft(AMEND if reason else LODGE, EXAMPLE_UCR, payload, Source(leave_open=leave_open))


def published(given, chosen=()):
    lodgement = seal_prepared(prepare(given, None, chosen), KEYS)
    return encode(lodgement.payload) + b"".join(each.data for each in lodgement.uploads)


@pytest.mark.parametrize("chosen", [(), ("consignee",)])
@pytest.mark.parametrize(
    "changes",
    [
        PLACE,
        {"goods": [ITEM | {"specification": f"for {BUYER}"}]},
        {"goods": [ITEM] * 150 + [ITEM | {"description": f"Wheat for {BUYER}"}]},
        {"documents": [{"kind": "contract", "number": f"{BUYER}/7"}]},
        {"documents": [{"kind": "permit", "number": "7", "name": f"Permit of {BUYER}", "certificate": "permit"}]},
    ],
    ids=["place", "specification", "goods list", "document", "certificate's title"],
)
def test_the_buyer_is_published_only_if_the_sender_leaves_the_declaration_open(changes, chosen):
    assert BUYER.encode() not in published(draft(changes), chosen)
    assert published(draft(changes, leave_open=True)).count(BUYER.encode()) == 2


def test_only_the_field_that_names_the_party_is_sealed():
    given = draft({"goods": [ITEM, ITEM | {"description": f"Barley for {BUYER}"}]})
    goods = seal_prepared(prepare(given, None), KEYS).payload["content"]["goods"]
    assert [each.get("description") for each in goods] == ["Wheat", None]


def test_the_producer_stays_readable_with_a_warning():
    given = draft({"consignor": "Ulgi Farm LLP", "goods": [ITEM | {"producer": {"name": "Ulgi Farm"}}]})
    assert b"Ulgi Farm" in published(given)
    assert "import.repeats_party" in [each.code for each in prepare(given, None).warnings]


def test_a_file_equals_its_declaration_with_or_without_the_place():
    ours = draft(PLACE).payload["content"]
    elsewhere = ours | {"delivery_terms": {"code": "DAP", "place": "Tacheng"}}
    lodged = seal_prepared(prepare(draft(PLACE), None), KEYS).payload["content"]

    assert lodged["delivery_terms"] == {"code": "DAP"}
    assert differences(ours, lodged) == differences(ours, ours) == []
    assert differences(elsewhere, lodged) == ["delivery_terms"]


@pytest.mark.parametrize(
    ("buyer", "reason"),
    [
        (BUYER, f"sold to {BUYER.lower()}"),
        ("Dorbiljin LLP", "sold to Dorbiljin."),
        ("ТОО Астык", "продано тоо астык"),
        ("ИП Сейтказин", "Покупатель по счёту 15 А. Сейтказин"),
        ("ТОО Астыкжан", "Продано 05.01.2027 г. Астыкжан"),
        ("ТОО Торговый дом «Бахты»", "продано ТД «Бахты»"),
        ("Семейский филиал ТОО «Астыкжан»", "Товар продан Астыкжан"),
        ("塔城面粉有限公司", "改售给塔城面粉"),
    ],
)
def test_a_reason_that_names_the_buyer_is_refused_unless_the_sender_publishes_it(buyer, reason):
    prepared = prepare(draft({}, buyer, reason), None)

    assert [each.field for each in prepared.problems] == ["reason"]
    with pytest.raises(Misuse):
        seal_prepared(prepared, KEYS)
    assert prepare(draft({}, buyer, reason, leave_open=True), None).problems == ()


@pytest.mark.parametrize("buyer", ["Grain LLP", "Road Co", "Export Ltd", "Steppe Grain Trade LLP", "Wheat LLP"])
def test_a_common_word_in_a_name_stops_nothing(buyer):
    codes = {"transport_mode": "road", "procedure": {"kind": "export"}}
    assert prepare(draft(codes, buyer, "Grain was weighed again, and the wheat is lighter"), None).problems == ()


@pytest.mark.parametrize(
    ("buyer", "place"),
    [
        ("中粮贸易有限公司新疆分公司",) * 2,
        ("COFCO Trading Co., Ltd. Xinjiang Branch",) * 2,
        ("Филиал ТОО Агро Экспорт",) * 2,
        ("Товарищество с ограниченной ответственностью Агро Экспорт", "склад ТОО Агро Экспорт"),
        ("Семейский филиал ТОО «Агро Экспорт»", "склад Агро Экспорт"),
        ("Семейский филиал ТОО «Астыкжан»", "склад Астыкжан"),
    ],
)
def test_a_name_is_found_wherever_its_legal_form_stands(buyer, place):
    assert place.encode() not in published(draft({"delivery_terms": {"code": "DAP", "place": place}}, buyer))


def test_attaching_a_file_does_not_publish_a_reference_that_names_the_buyer():
    file = Document("invoice.pdf", "application/pdf", b"%PDF invoice")
    reference = {"kind": "380", "number": "17", "name": f"Invoice to {BUYER}", "sha256": sha256(file.data).digest()}

    lodgement = seal_prepared(prepare(draft({"documents": [reference]}), None), KEYS, documents=[file])

    assert BUYER.encode() not in encode(lodgement.payload)


@pytest.mark.parametrize(
    ("buyer", "reason"),
    [
        ("ТОО Агрофирма «Пшеница»", "Уточнён товар: пшеница 3 класса"),
        ("ТОО «Зерно»", "Вес уменьшен на 200 кг. Зерно подсохло"),
        ("Grain LLP", "The grain was too wet"),
        ("ТОО «Зерно»", "Уточнён вес. Зерно перевешено"),
    ],
)
def test_a_name_that_is_used_as_a_common_word_stops_no_reason(buyer, reason):
    assert prepare(draft({}, buyer, reason), None).problems == ()
