"""The message catalogue is complete, and agrees with the source."""

import ast
import copy
import json
import pickle
import re
from collections import Counter
from functools import cache
from pathlib import Path

import pytest

from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.importing import ImportOptions, import_file
from comity._api.documents.formats.interface import InputFile
from comity._api.documents.formats.report import Report
from comity._api.messages import LANGUAGES, Message, catalogue, located, message_json, message_of, render

ROOT = Path(__file__).resolve().parents[2]
FILES = sorted((ROOT / "api/messages").glob("*.json"))
# The subjects whose codes only Python names.
PYTHON_SUBJECTS = ("importer", "export")


def placeholders(text):
    return sorted(re.findall(r"\{(\w+)\}", text))


@cache
def nodes_of_sources():
    sources = {path: path.read_text() for folder in ("api", "nodes") for path in (ROOT / folder).rglob("*.py")}
    users = [text for path, text in sources.items() if "_api.messages" in text or path.parent.name == "messages"]
    users.append((ROOT / "contracts/kernel/typed_plates.py").read_text())  # it returns codes for its callers to render
    return [node for text in users for node in ast.walk(ast.parse(text))]


def literals(node):
    if isinstance(node, ast.IfExp):
        return literals(node.body) + literals(node.orelse)
    return [node.value] if isinstance(node, ast.Constant) else []


def test_no_code_is_defined_twice():
    codes = Counter(code for path in FILES for code, _ in json.loads(path.read_bytes(), object_pairs_hook=list))
    assert [code for code, count in codes.items() if count > 1] == []


def test_every_code_has_every_language_with_the_same_placeholders():
    for code, texts in catalogue().items():
        assert len(texts) == len(LANGUAGES), code
        assert all(text.strip() for text in texts), code
        assert all(placeholders(text) == placeholders(texts[0]) for text in texts), code


def test_every_message_of_the_source_is_in_the_catalogue_with_its_parameters():
    calls = [each for each in nodes_of_sources() if isinstance(each, ast.Call) and each.args]
    made = [(code, call) for call in calls if ast.unparse(call.func) == "Message" for code in literals(call.args[0])]
    assert len(made) > 250
    for code, call in made:
        assert code in catalogue()
        assert {each.arg for each in call.keywords} == set(placeholders(catalogue()[code][0])), code


def test_the_source_names_exactly_the_codes_of_its_subjects():
    codes = set(catalogue(*PYTHON_SUBJECTS))
    prefixes = "|".join({code.partition(".")[0] for code in codes})
    texts = {each.value for each in nodes_of_sources() if isinstance(each, ast.Constant)}
    named = {text for text in texts if isinstance(text, str) and re.fullmatch(rf"({prefixes})\.\w+", text)}
    assert named - {"import.state"} == codes  # that is a prefix of the verifier's words


def test_a_message_is_its_english_text_and_translates_the_messages_within_it():
    message = located(Message("import.row", row=7), Message("sheet.several_units", what="{x}", got=["kg", "t"]))
    assert message == "row 7: expected one {x}, got kg and t"
    assert render("zh", message.code, message.params) == "第7行：应为一种{x}，实为kg和t"
    units = {"what": "{x}", "got": {"separator": "text.and", "items": ["kg", "t"]}}
    assert message_json(message)["params"] == {
        "place": {"code": "import.row", "params": {"row": "7"}},
        "text": {"code": "sheet.several_units", "params": units},
    }


def test_a_message_keeps_its_code_when_it_is_copied_or_raised():
    message = Message("import.row", row=7)
    for same in (copy.deepcopy(message), pickle.loads(pickle.dumps(message)), message_of(ValueError(message))):
        assert (same, message_json(same)) == (message, message_json(message))


def test_a_program_may_still_report_plain_text():
    report = Report()
    report.problem("not from our office")
    shown = report.problems[0].as_dict()
    assert (shown["message"], shown["params"]) == ("not from our office", {"text": "not from our office"})
    assert str(FormatError("malformed", "no good", found="ours", where="here")) == "ours: here: no good"


def test_an_import_gives_its_warnings_and_problems_in_english_and_as_codes():
    sheet = b"Description,HS code,Quantity (pcs),Unit price (USD),Amount (USD),Origin\nTea,090210,2,3,70,Atlantis\n"
    report = import_file(InputFile(sheet), ImportOptions()).as_dict()
    assert report["warnings"] == ["E2: the value is not the quantity times the unit price"]
    warning = {"place": "E2", "text": {"code": "sheet.value_differs", "params": {}}}
    assert report["warning_messages"] == [{"code": "text.located", "params": warning}]
    problem = next(each for each in report["problems"] if each["path"] == "F2")
    assert problem["message"].startswith("expected a country, got 'Atlantis': write its two-letter code")
    assert (problem["code"], problem["params"]["got"]) == ("sheet.country", "'Atlantis'")


def test_a_refusal_translates_what_the_file_is_and_what_to_do():
    with pytest.raises(FormatError) as refused:
        import_file(InputFile(b"Rar!\x1a\x07\x00"), ImportOptions())
    message = located(refused.value.found, refused.value.message)
    assert str(refused.value) == "RAR archive: expected a goods declaration or a goods list: unpack it first"
    assert render("zh", message.code, message.params) == "RAR压缩包：应为报关单或商品清单：请先解压"


def test_every_text_that_the_console_translates_by_its_words_is_still_in_the_source():
    paths = (path for folder in ("contracts", "api") for path in (ROOT / folder).rglob("*.py"))
    source = "".join(path.read_text(encoding="utf-8") for path in paths).lower()

    codes = [code.removeprefix("ledger.") for code in catalogue() if code.startswith("ledger.")]

    assert len(codes) > 5
    assert [code for code in codes if not re.search(code.replace("_", r"\W+"), source)] == []
