"""What the connector tells a national system about an export file that it cannot lodge."""

from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest

from comity._api.connect.config import Folder, Input
from comity._api.connect.inputs.documents import Export, read_documents
from comity._api.connect.inputs.exports import BadMessageError, ExportPlanner
from comity._api.documents.formats.codes import CodeTables
from comity._api.documents.formats.interface import InputFile


def test_a_refusal_lists_the_place_and_english_text_of_each_problem_without_its_code():
    records = SimpleNamespace(authority="kz-kgd")
    planner = ExportPlanner(records, None, None, SimpleNamespace(authorities=()), CodeTables(), None, b"secret")
    file = InputFile(b"Description,HS code,Origin\nTea,090210,Atlantis\n")
    with pytest.raises(BadMessageError) as refused:
        next(planner.intents(SimpleNamespace(carrier="", sheet_fields={}, mappings=None, encoding=""), file, b""))
    assert str(refused.value).startswith(
        "items[0].origin: C2: 2: expected a country, got …: write its two-letter code of ISO 3166-1, "
        "or add it to [countries] in the mapping; "
    )


SOURCE = Input("sheets", Folder(Path("in")), frozenset())


def test_a_csv_file_in_a_code_page_needs_the_encoding_of_its_input():
    data = "品名,数量\n轮胎,4\n".encode("gbk")
    with pytest.raises(BadMessageError, match=r"not in UTF-8.*gb18030.*`encoding` is a setting of the input"):
        read_documents(SOURCE, "a.csv", data, CodeTables())
    (read,) = read_documents(replace(SOURCE, encoding="gb18030"), "a.csv", data, CodeTables())
    assert isinstance(read, Export)


@pytest.mark.parametrize("codec", ["utf-16", "utf-16-le", "gbk"])
def test_json_that_is_not_utf8_is_refused_without_naming_the_setting_for_csv(codec):
    data = '{"code": "放行", "subject": "KZ-1"}'.encode(codec)
    with pytest.raises(BadMessageError, match=r"save it as UTF-8$"):
        read_documents(replace(SOURCE, encoding="gb18030"), "a.json", data, CodeTables())
