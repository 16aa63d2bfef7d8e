"""Reading the receipts of China's single window."""

import datetime

import pytest

from comity._api.documents.formats.codes import CodeTables
from comity._api.documents.formats.decmessage.receipts import read_receipts
from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.interface import InputFile
from tests.support.formats.decmessage import NUMBER, SHARED, receipt


def one(data, tables=None):
    (found,) = read_receipts(InputFile(data), tables or CodeTables())
    return found


def test_each_code_has_its_action():
    actions = ["none", "declare", "control", "release_on_guarantee", "release", "clear", "cancel", "failure", "", ""]
    assert [one(receipt(code)).action for code in "7LCKPRDEQp"] == actions


def test_only_codes_on_which_the_public_lists_agree_decide():
    actions = ["release", "release", "cancel", "none", "none", "failure", "failure", ""]
    assert [one(receipt(code)).action for code in "IFAWMHNS"] == actions


@pytest.mark.parametrize(
    "time",
    [
        "2026-11-03T09:05:00",
        "2026/11/3 9:05:00",
        "20261103090500",
        "2026-11-03T01:05:00.120Z",
        "2026-11-03 09:05:00+08:00",
    ],
)
def test_a_time_is_beijing_time_unless_it_names_a_zone(time):
    found = one(receipt("P").replace(b"2026-11-03T10:00:00", time.encode()))
    assert found.time_ms == datetime.datetime(2026, 11, 3, 1, 5, tzinfo=datetime.UTC).timestamp() * 1000


@pytest.mark.parametrize(
    ("data", "message"),
    [
        (receipt("P", number=""), "ENTRY_ID: expected the customs number with code P"),
        (receipt("P", number="I20260000000000017"), "ENTRY_ID: cn number: character 1"),
        (receipt(""), "CHANNEL: expected a code, got nothing"),
        (receipt("P", time="25:00:00"), "NOTICE_DATE: expected a time"),
        (receipt("C</CHANNEL><CHANNEL>P"), "expected one CHANNEL, got 2"),
        (receipt("P")[:-5], "expected well-formed XML"),
    ],
)
def test_a_wrong_receipt_is_refused_with_its_element(data, message):
    with pytest.raises(FormatError, match=f"^receipt of China's single window: .*{message}"):
        one(data)


def test_the_operator_can_replace_the_table(tmp_path):
    (tmp_path / "cn-receipts.csv").write_text("code,standard\nI,release\nP,relaese\n")
    tables = CodeTables(tmp_path)
    assert (one(receipt("I"), tables).action, one(receipt("I"), tables).number) == ("release", NUMBER)
    with pytest.raises(FormatError, match=r"code table cn-receipts: expected one of .* got 'relaese'"):
        one(receipt("P"), tables)


@pytest.mark.reference_data
def test_real_receipts_are_read():
    found = {path.stem: one(path.read_bytes()) for path in (SHARED / "cn-receipts").glob("*.xml")}
    assert {name: (each.action, each.number) for name, each in found.items()} == {
        "import-failed": ("failure", ""),
        "import-succeeded": ("none", ""),
        "result-7": ("none", ""),
        "result-L": ("declare", "520720190480100168"),
        "result-P": ("release", "520720190480100168"),
    }
    assert found["result-P"].is_about_export
