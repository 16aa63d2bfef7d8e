"""A CSV file is read as UTF-8, or in the encoding that its user states. All files are model-written."""

import json
import struct

import pytest

from comity._api.documents.formats.already_lodged import Candidate, Likeness, compare
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.report import Report
from comity._api.documents.formats.tabular import xls
from tests.support.commands import run_command
from tests.support.formats.sheets import CONFIRM, COUNTRIES, imported

RUSSIAN = "Продавец: {seller};;\nИнвойс № 17;;\nНаименование;Код ТН ВЭД;Вес брутто, кг\nБидай ұны;110100;500\n"
KAZAKH = RUSSIAN.format(seller="Астық")
CHINESE = "卖方: 塔城橡胶,,\n品名,商品编码,毛重(kg)\n轮胎,401110,500\n"
FILES = [(KAZAKH, "kz1048", "Бидай ұны"), (CHINESE, "GBK", "轮胎"), (KAZAKH, "utf-16", "Бидай ұны")]


def description(result):
    return result.payload["content"]["goods"][0]["description"]


def run_import(folder, data, *options):
    (folder / "invoice.csv").write_bytes(data)
    output = run_command("import", folder / "invoice.csv", "--json", *options).stdout
    return json.loads(output)["documents"][0]


@pytest.mark.parametrize(("text", "encoding", "name"), FILES)
def test_the_command_refuses_a_file_until_its_encoding_is_stated(tmp_path, text, encoding, name):
    refused = run_import(tmp_path, text.encode(encoding))
    read = run_import(tmp_path, text.encode(encoding), "--encoding", encoding)
    assert refused["refused"] == "encoding"
    assert "CSV UTF-8" in refused["message"]
    assert "--encoding" in refused["message"]
    assert read["payload"]["content"]["goods"][0]["description"] == name


def test_the_refusal_of_xml_does_not_name_the_option_for_csv(tmp_path):
    refused = run_import(tmp_path, '<a xmlns="urn:wco:datamodel:WCO:DocumentMetaData-DMS:2">ұны</a>'.encode("kz1048"))
    assert refused["refused"] == "encoding"
    assert "--encoding" not in refused["message"]


@pytest.mark.parametrize("codec", ["utf-16-le", "utf-16-be"])
@pytest.mark.parametrize("stated", ["", "kz1048"])
def test_utf16_without_a_mark_is_refused(codec, stated):
    with pytest.raises(FormatError, match="save it as UTF-8"):
        imported(KAZAKH.encode(codec), {"encoding": stated})


def test_the_mark_of_utf8_overrides_a_stated_code_page():
    assert description(imported(KAZAKH.encode("utf-8-sig"), {"encoding": "windows-1251"})) == "Бидай ұны"


@pytest.mark.parametrize(
    ("stated", "name"), [("gb18030", "轮胎"), ("gb18030", "Чайник"), ("gb18030", "Müsli"), ("kz1048", "Мука")]
)
def test_a_file_that_is_evidently_utf8_is_refused_under_another_stated_encoding(stated, name):
    with pytest.raises(FormatError, match="also valid UTF-8"):
        imported(f"Goods,Qty\n{name},4\n".encode(), {"encoding": stated})


@pytest.mark.parametrize(("codec", "name"), [("gb18030", "毛毯"), ("gb18030", "石英"), ("utf-8", "Café")])
def test_a_file_with_two_plausible_readings_shows_both_and_obeys_the_answer(codec, name):
    data = f"Goods,Qty\n{name},4\n".encode(codec)
    with pytest.raises(FormatError) as refused:
        imported(data)

    assert refused.value.code == "encoding"
    assert all(data.decode(each).split()[1].removesuffix(",4") in str(refused.value) for each in ("utf-8", "gbk"))
    assert description(imported(data, {"encoding": codec})) == name


def test_the_mark_of_utf8_leaves_one_reading():
    assert description(imported("Goods,Qty\nCafé,4\n".encode("utf-8-sig"))) == "Café"


def test_the_euro_sign_of_chinese_windows_is_read():
    data = "Goods,Qty\n轮胎 ".encode("gbk") + b"\x80,4\n"
    assert description(imported(data, {"encoding": "gb18030"})) == "轮胎 €"


def lost_letters_in(result):
    return [each.field for each in result.problems if "has lost letters" in each.message]


@pytest.mark.parametrize("encoding", ["gb18030", "windows-1251"])
def test_a_file_that_was_saved_without_its_kazakh_letters_is_not_ready(encoding):
    data = KAZAKH.encode(encoding.replace("gb18030", "gbk"), "replace")
    result = imported(data, {"encoding": encoding}, parties={"consignee.name": "B"} | COUNTRIES)
    assert lost_letters_in(result) == ["consignor.name", "items[0].description"]


@pytest.mark.parametrize("name", ["Книга «Что делать?»", "是否野生?否", "See example.org/?id=7"])
def test_a_real_question_mark_is_no_lost_letter(name):
    assert imported(f"Goods,Gross weight (kg)\n{name},4\n".encode("utf-8-sig"), CONFIRM).problems == ()


def test_an_encoding_is_neither_saved_for_a_supplier_nor_taken_from_its_saved_mapping():
    russian = KAZAKH.replace("ұ", "у").replace("қ", "к").encode("windows-1251")
    (saved,) = imported(russian, {"encoding": "windows-1251"}, parties={}).mappings_to_save
    of_0_13_0 = [{**saved, "encoding": "windows-1251"}]

    assert "encoding" not in saved
    assert description(imported(KAZAKH.encode(), saved=of_0_13_0, parties={})) == "Бидай ұны"
    with pytest.raises(FormatError, match="not in UTF-8"):
        imported(KAZAKH.encode("kz1048"), saved=of_0_13_0, parties={})


@pytest.mark.parametrize(("order", "verdict"), [("5", Likeness.SAME), ("6", Likeness.UNKNOWN)])
def test_a_file_that_was_lodged_in_a_code_page_is_still_compared_with_its_copy_in_utf8(order, verdict):
    lodged_file = f"Заказ 5;;\n{KAZAKH}".encode("kz1048")
    lodged = imported(lodged_file, {"encoding": "kz1048"}, ucr_secret=b"secret")
    again = imported(f"Заказ {order};;\n{KAZAKH}".encode(), ucr_secret=b"secret")
    candidate = Candidate(lodged.subject, lodged.payload["content"], original=lambda: lodged_file)
    assert again.subject == lodged.subject
    assert compare(again, candidate, b"secret", is_derived=True) is verdict


def test_a_workbook_of_excel_95_that_states_no_code_page_is_refused():
    beginning_and_end = struct.pack("<8H", 0x0809, 8, 0x0500, 5, 0, 1995, 0x000A, 0)
    with pytest.raises(FormatError, match=r"\.xlsx") as refused:
        xls.read_sheets(beginning_and_end, Report(), "")
    assert refused.value.code == "encoding"
