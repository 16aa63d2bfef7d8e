"""The shared TOML reader gives the same values to each of its users, however the file was saved."""

import pytest

from comity._api.documents.formats.errors import FormatError
from comity._api.documents.formats.tabular.mapping import parse_mapping
from comity._ledger.parsing.text import UnparsableInput
from comity._ledger.parsing.toml_table import TomlTable, read_limited
from comity._ledger.parsing.toml_text import TomlText
from comity._nodes.config.table import ConfigError, read_config
from comity._nodes.demo.authoring.toml_reader import ScenarioError, read_document


def as_configuration(path):
    table = read_config(path)
    return table.text("sheet"), table.number("heading_row", 0, 9)


def as_scenario(path):
    document = read_document(path)
    values = document.root.text("sheet"), document.root.number("heading_row", 0, 9)
    document.end()
    return values


def as_mapping(path):
    mapping = parse_mapping(TomlText(path.read_bytes()).values)
    return mapping.sheet, mapping.heading_row


every_user = pytest.mark.parametrize("read", [as_configuration, as_scenario, as_mapping])


@every_user
@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
@pytest.mark.parametrize("newline", ["\n", "\r\n"])
def test_encoding_and_line_ends_change_nothing(tmp_path, read, encoding, newline):
    path = tmp_path / "file.toml"
    path.write_text('sheet = "Бахты"\nheading_row = 3\n', encoding, newline=newline)
    assert read(path) == ("Бахты", 3)


@every_user
@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("sheet = 7\nheading_row = 3", "sheet: expected text in quotation marks, got 7"),
        ('sheet = "a"\nheading_row = true', "heading_row: expected a .*number.*, got True"),
    ],
)
def test_a_value_of_another_type_is_refused_by_its_key(tmp_path, read, text, message):
    path = tmp_path / "file.toml"
    path.write_text(text)
    with pytest.raises((ConfigError, ScenarioError, FormatError), match=message):
        read(path)


def test_a_file_beyond_its_limit_is_refused_and_not_truncated(tmp_path):
    path = tmp_path / "file.toml"
    path.write_bytes(b"a = 12")
    assert read_limited(path, 6) == b"a = 12"
    with pytest.raises(UnparsableInput, match="too large: limit 5 bytes"):
        read_limited(path, 5)


class RaisingTable(TomlTable):
    def refuse(self, key, message):
        raise UnparsableInput(message, field=key)


def read_mode(values, method, *arguments):
    return getattr(RaisingTable("", values), method)("mode", *arguments)


@pytest.mark.parametrize(
    ("method", "arguments", "default", "given"),
    [("text", (), "a", "b"), ("choice", (("a", "b"),), "a", "b"), ("number", (0, 9), 1, 2), ("flag", (), False, True)],
)
def test_a_default_applies_only_if_the_key_is_absent(method, arguments, default, given):
    assert read_mode({}, method, *arguments, default) == default
    assert read_mode({"mode": given}, method, *arguments, default) == given


@pytest.mark.parametrize(
    ("values", "call", "message"),
    [
        ({}, ("text",), "is missing: expected text in quotation marks"),
        ({}, ("choice", ("a", "b")), "is missing: expected text in quotation marks"),
        ({"modes": 1}, ("number", 0, 9), "is missing: expected a whole number (is modes misspelt?)"),
        ({"mode": "z"}, ("choice", ("a", "b")), "expected a or b, got 'z'"),
        ({"mode": "z"}, ("choice", ("a", "b", "c")), "expected one of a, b, c, got 'z'"),
        ({"mode": ["a", 1]}, ("texts",), "expected a list of strings, got ['a', 1]"),
        ({"mode": [1, True]}, ("take_list", int, "numbers"), "expected numbers, got [1, True]"),
    ],
)
def test_a_missing_or_unexpected_value_is_refused_with_what_was_expected(values, call, message):
    with pytest.raises(UnparsableInput) as caught:
        read_mode(values, *call)
    assert caught.value.message == message
