"""The built-in Chinese code tables, checked against China's own lists of 2019."""

import csv
from collections import Counter

import pytest

from comity._api.documents.formats.codes import CodeTables, built_in_tables
from tests.support.formats.decmessage import SHARED

pytestmark = pytest.mark.reference_data
TABLES = CodeTables()


def official(name):
    with (SHARED / "codes" / f"{name}.csv").open(encoding="utf-8-sig") as file:
        return list(csv.reader(file))[1:]


def our_codes(name):
    with built_in_tables()[name].open(encoding="utf-8") as file:
        return {row["code"] for row in csv.DictReader(file)}


def test_old_and_new_country_codes_name_the_same_country():
    table, rows = TABLES.get("cn-countries"), official("cn-countries")
    users = Counter(row[3] for row in rows)
    not_iso = {new for _, new, _, _, numeric in rows if not table.to_standard(new) and numeric < "900"}
    assert not_iso == {"CEU", "MEL"}
    for _, new, _, old, _ in rows:
        if users[old] == 1:
            assert table.to_standard(old) == table.to_standard(new), new
    assert (table.to_standard("326"), table.to_standard("699")) == ("NO", "")


def test_the_currencies_are_those_of_the_list():
    table, rows = TABLES.get("cn-currencies"), official("cn-currencies")
    assert our_codes("cn-currencies") == {code for row in rows for code in (row[1], row[3])}
    assert all(table.to_standard(old) == table.to_national(new) == new for _, new, _, old, _ in rows)


@pytest.mark.parametrize(
    ("name", "meanings"),
    [
        ("cn-units", {"千克": "KGM", "吨": "TNE", "克": "GRM", "个": "H87", "双": "PR", "升": "LTR", "米": "MTR"}),
        ("cn-units", {"平方米": "MTK", "立方米": "MTQ", "克拉": "CTM", "千瓦时": "KWH", "千个": "T3", "套": "SET"}),
        ("cn-delivery-terms", {"CIF": "CIF", "C&F": "CFR", "FOB": "FOB", "EXW": "EXW"}),
        ("cn-transport-modes", {"公路运输": "road", "铁路运输": "rail", "航空运输": "air", "水路运输": "sea"}),
        ("cn-package-kinds", {"散装": "VR", "裸装": "NE", "包/袋": "BG", "纸制或纤维板制盒/箱": "CT"}),
    ],
)
def test_a_standard_code_is_written_as_the_code_with_that_chinese_name(name, meanings):
    codes = {row[0]: row[1] for row in official(name)}
    assert our_codes(name) <= set(codes.values())
    assert {word: TABLES.get(name).to_national(each) for word, each in meanings.items()} == {
        word: codes[word] for word in meanings
    }


def test_the_document_codes_exist_and_certificates_have_their_meaning():
    names = {row[0]: row[1] for row in official("cn-licence-kinds")} | {c: n for n, c in official("cn-permit-kinds")}
    assert our_codes("cn-documents") <= names.keys()
    for kind, word in (("phytosanitary certificate", "植物检疫"), ("veterinary certificate", "兽医")):
        assert word in names[TABLES.get("cn-documents").to_national(kind)]
