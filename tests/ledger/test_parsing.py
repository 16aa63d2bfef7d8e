"""However people save, paste and type: the same result, or a message that says what is wrong, where, and what to do."""

import json
import sys
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from comity._ledger.parsing.codes import code_digits, hash_digits
from comity._ledger.parsing.json_text import MAX_JSON_VALUES, JsonText, parse_json_lines, parse_json_text
from comity._ledger.parsing.table import parse_csv_table
from comity._ledger.parsing.text import UnparsableInput, decode_text, look_alike_error, non_empty_lines
from comity._ledger.parsing.toml_text import MAX_TOML_DEPTH, MAX_TOML_TABLES, TomlText
from comity._ledger.parsing.xml_encoding import xml_to_utf8

LETTER = "Астык Агро\n\n塔城面粉厂\n"


@pytest.mark.parametrize("codec", ["utf-8", "utf-8-sig"])
@pytest.mark.parametrize("line_end", ["\n", "\r\n", "\r"])
def test_text_is_the_same_with_a_byte_order_mark_and_with_any_line_ends(codec: str, line_end: str) -> None:
    data = ("a" + LETTER).replace("\n", line_end).encode(codec)
    assert decode_text(data) == "a" + LETTER
    assert list(non_empty_lines(decode_text(data))) == [(1, "aАстык Агро"), (3, "塔城面粉厂")]


@pytest.mark.parametrize(
    ("data", "says"),
    [
        (b"PK\x03\x04...", "an Excel workbook"),
        (b"%PDF-1.7", "a PDF"),
    ],
)
def test_binary_formats_are_named_in_the_error(data: bytes, says: str) -> None:
    with pytest.raises(UnparsableInput, match=says):
        decode_text(data)


@pytest.mark.parametrize("codec", ["kz1048", "utf-16", "utf-16-le", "utf-16-be", "utf-32"])
def test_text_that_is_not_utf8_is_refused_with_advice(codec: str) -> None:
    with pytest.raises(UnparsableInput, match=r"is not UTF-8: save it as UTF-8$"):
        decode_text("flour,ұны\n".encode(codec))


@pytest.mark.parametrize("codec", ["utf-16-le", "utf-16-be"])
def test_utf16_without_a_mark_is_refused_although_its_bytes_are_valid_utf8(codec: str) -> None:
    data = "flour,Астык\n".encode(codec)
    assert data.isascii()
    with pytest.raises(UnparsableInput, match="has a zero byte"):
        decode_text(data)


@pytest.mark.parametrize("character", ["x", "я", "\t"])
def test_a_letter_or_a_tab_is_no_look_alike(character: str) -> None:
    assert look_alike_error(character) == ""


def xml(encoding: str, content: str) -> str:
    return f'<?xml version="1.0" encoding="{encoding}"?>\n<a>{content}</a>'


@pytest.mark.parametrize(
    ("text", "codec"),
    [
        (xml("windows-1251", "Астык"), "cp1251"),
        (xml("windows-1251", "Astyk"), "cp1251"),
        (xml("KZ-1048", "Бидай ұны"), "kz1048"),
        (xml("GBK", "塔城面粉厂"), "gb18030"),
        (xml("UTF-8", "Астык"), "utf-8"),
        (xml("windows-1251", "Астык"), "utf-16"),
        ("<a>Астык</a>", "utf-8"),
    ],
)
def test_xml_is_read_by_its_byte_order_mark_or_else_its_declaration(text: str, codec: str) -> None:
    assert xml_to_utf8(text.encode(codec)) == text.encode()


@pytest.mark.parametrize(
    ("encoding", "says"),
    [
        ("rot13", "line 1: expected one of the encodings"),
        ("cp1251", "line 2: is stated to be CP1251, but is also valid UTF-8"),
    ],
)
def test_the_encoding_of_xml_is_never_guessed(encoding: str, says: str) -> None:
    with pytest.raises(UnparsableInput, match=says):
        xml_to_utf8(xml(encoding, "Астык").encode())


def test_a_wrong_byte_after_a_very_long_line_is_found_at_once() -> None:
    with pytest.raises(UnparsableInput, match="line 2: is not UTF-8"):
        decode_text(b"\n" + b"a" * 4_000_000 + b"\xff ")


@given(st.binary(max_size=60))
def test_any_bytes_raise_at_most_one_class_of_error(data: bytes) -> None:
    for read in (
        decode_text,
        parse_json_text,
        lambda raw: TomlText(raw).values,
        lambda raw: list(parse_json_lines(raw)),
    ):
        try:
            read(data)
        except UnparsableInput:
            continue


@pytest.mark.parametrize(
    ("text", "says"),
    [
        (
            '{"goods": [{"hs": "100199"},\n {"mass_g": 24500000,\n  "mass_g": 2450000}]}',
            "line 3: goods[1].mass_g: is given twice, the first time in line 2",
        ),
        # The same name, spelled as JSON may spell it; and beside it a name that only looks like a path.
        ('{"a.b": 1, "a": {"b": 1},\n "\\u0061": 2}', "line 2: a: is given twice, the first time in line 1"),
        ('{"a": [1,\n 2.5]}', "line 2: a[1]: expected a whole number, got 2.5"),
        ('{"a": 2.45E+07}', "line 1: a: expected a whole number, got 2.45E+07: an exponent may have lost digits"),
        ('{"a": NaN}', "line 1: a: expected a whole number, got NaN"),
        (f'{{"a": {"9" * 5000}}}', "line 1: a: expected a number of at most 40 digits, got 5000"),
        ('{"a": 1\n"b": 2}', "line 2, column 1: is not JSON: "),
        ("{“a”: 1}", "line 1, column 2: is not JSON: expected a straight quotation mark"),
        ("", "the file is empty"),
        ('{"a": 1', "is not JSON: Expecting ',' delimiter, got the end"),
        ("[1,,2]", "is not JSON: Expecting value, got ','"),
        ('{"a": }', "is not JSON: Expecting value, got '}'"),
        ("2.5", "line 1: expected a whole number, got 2.5"),
        ("[" * 100_000, "is nested too deeply"),
    ],
)
def test_json_errors_name_the_line_and_field(text: str, says: str) -> None:
    with pytest.raises(UnparsableInput) as caught:
        parse_json_text(text)
    assert says in str(caught.value)


def test_json_with_too_many_values_is_refused_before_it_is_parsed() -> None:
    with pytest.raises(UnparsableInput, match="has too many values"):
        parse_json_text("," * (MAX_JSON_VALUES + 1))


def test_an_amount_is_not_refused_for_a_decimal_point_in_another_field() -> None:
    assert parse_json_text('{"amount": 1250, "mass_g": 3.0}') == {"amount": 1250, "mass_g": 3}


def test_a_fraction_of_zeros_is_an_integer() -> None:
    assert parse_json_text('{"mass_g": 24500000.0, "n": -3.00}') == {"mass_g": 24_500_000, "n": -3}


@given(
    st.recursive(
        st.integers(-(10**30), 10**30) | st.text(max_size=4) | st.booleans() | st.none(),
        lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(max_size=3), inner, max_size=3),
        max_leaves=12,
    )
)
def test_good_json_is_what_the_standard_parser_makes_of_it(value: Any) -> None:
    assert parse_json_text(json.dumps(value, indent=1).encode()) == value


def test_a_field_is_found_again_in_the_text() -> None:
    document = JsonText('{"a": 1,\n "b": [\n  {"c": 1},\n  {"c": 2}]}')
    assert [document.line_of(field) for field in ("a", "b", "b[0].c", "b[1].c", "b[1].x", "z")] == [1, 2, 3, 4, 4, 1]


def test_the_line_of_a_field_is_found_at_once_behind_a_list_with_wide_gaps() -> None:
    assert TomlText("x = [\n[" + " " * 100_000 + "1],\n]\ny = 2\n").line_of("y") == 4


def test_empty_lines_in_json_lines_are_skipped() -> None:
    assert list(parse_json_lines(b'\xef\xbb\xbf{"a": 1}\r\n\r\n{"a": 2}\r\n \r\n')) == [(1, {"a": 1}), (3, {"a": 2})]
    assert list(parse_json_lines(b'[{"a": 1},\n {"a": 2}]')) == [(1, {"a": 1}), (2, {"a": 2})]
    with pytest.raises(UnparsableInput, match="line 3, column 7: is not JSON"):
        list(parse_json_lines(b'{"a": 1}\n\n{"a": }\n'))


def test_toml_is_the_same_with_a_mark_and_windows_line_ends_and_faults_have_lines() -> None:
    text = 'name = "бахты"\n\n[[peers]]\nname = "a"\n[[peers]]\nname = "b"\n'
    saved = (text.encode("utf-8-sig"), text.replace("\n", "\r\n").encode())
    for data in (*saved, "\ufeff" + text, text.replace("\n", "\r")):  # the gateway gets a mapping as text
        document = TomlText(data)
        assert document.values == {"name": "бахты", "peers": [{"name": "a"}, {"name": "b"}]}
        assert document.line_of("peers[1].name") == 6
    with pytest.raises(UnparsableInput, match="line 2, column 5: is not TOML"):
        TomlText("a = 1\nb = \n")
    with pytest.raises(UnparsableInput, match="line 1, column 5: is not TOML: expected a straight quotation mark"):
        TomlText("a = “bakhty”")


@pytest.mark.parametrize(
    ("text", "says"),
    [
        ("a = 1]", "line 1, column 6: is not TOML"),
        ("a = 1, 2", "line 1, column 6: is not TOML"),
        ("a = 1\u200b", "remove the invisible character U.200B"),
        ('a = "C:\\q\t"', "in a string$"),
    ],
    ids=["stray bracket", "stray comma", "invisible character", "a tab is not blamed"],
)
def test_toml_errors_name_the_fault(text: str, says: str) -> None:
    with pytest.raises(UnparsableInput, match=says):
        TomlText(text)


def test_a_toml_number_beyond_the_limit_of_the_interpreter_is_unparsable() -> None:
    usual = sys.get_int_max_str_digits()
    sys.set_int_max_str_digits(640)
    try:
        with pytest.raises(UnparsableInput, match="is not TOML"):
            TomlText(f"a = {'9' * 641}")
    finally:
        sys.set_int_max_str_digits(usual)


def test_a_field_of_a_nested_toml_table_is_found_at_its_line() -> None:
    document = TomlText("[a.b]\nx = 1\n[[c]]\n[[c.d]]\n[[c.d]]\nx = 1\n")
    assert document.line_of("a.b.x") == 2
    assert document.line_of("c[0].d[1].x") == 6


def dotted(parts: int, part: str = "a") -> str:
    return ".".join([part] * parts)


# Each gives a document whose deepest value is inside so many tables and arrays.
NESTINGS = {
    "dotted key": lambda depth: f"{dotted(depth + 1)} = 1",
    "quoted and spaced key": lambda depth: dotted(depth + 1, ' "]\\"#" ') + " = 1",
    "header": lambda depth: f"[{dotted(depth)}]\nb = 1",
    "header of an array": lambda depth: f"[[{dotted(depth - 1)}]]\nb = 1",
    "header and key": lambda depth: f"[{dotted(10)}]\nx = [1]\n\n{dotted(depth - 9)} = 1",
    "after a deep header": lambda depth: f"[{dotted(20, 'z')}]\n[b]\n{dotted(depth)} = 1",
    "inline tables": lambda depth: "a = " + "{x.y = 1, a = " * (depth - 1) + "{b = 1" + "}" * depth,
    "key in an inline table": lambda depth: f"a = [\n{{ {dotted(depth - 1)} = 1 }}]",
    "array under a dotted key": lambda depth: f"{dotted(depth)} = [1]",
    "arrays": lambda depth: "a = " + "[\n" * depth + "1" + "]" * depth,
}
# A scanner that misread one of these would take the key after it for a part of the string.
STRINGS = ['"\\\\"', "'\\'", '"""a""""', "'''\n\"'''''", '"""\\"""\n"""', '"\'" # """', '""']


def depth_of(value) -> int:
    inside = value.values() if isinstance(value, dict) else value
    return 1 + max(map(depth_of, inside), default=0) if isinstance(value, dict | list) else 0


@pytest.mark.parametrize("name", NESTINGS)
def test_toml_has_one_limit_on_depth_however_it_is_nested(name: str) -> None:
    for before in ("", *(f"s = {each}\n" for each in STRINGS)):
        assert depth_of(TomlText(before + NESTINGS[name](MAX_TOML_DEPTH)).values) == 1 + MAX_TOML_DEPTH
        with pytest.raises(UnparsableInput, match="is nested too deeply"):
            TomlText(before + NESTINGS[name](MAX_TOML_DEPTH + 1) + '\nt = """\'\'\'"""')


@pytest.mark.parametrize(
    ("text", "says"),
    [
        (f"a = 1\n{dotted(10_000)}", "line 2: is nested too deeply"),
        ("".join(f"[t{number}]\n" for number in range(MAX_TOML_TABLES + 1)), "line 50001: has too many tables"),
        ("".join(f"t{number}.{dotted(20)} = 1\n" for number in range(3000)), "line 2501: has too many tables"),
        (f"a = {'9' * 5000}", "line 1: has a key or number of 5000 characters"),
    ],
    ids=["key without a value", "headers", "dotted keys", "number"],
)
def test_toml_beyond_a_limit_is_refused_before_it_is_parsed(text: str, says: str, monkeypatch) -> None:
    monkeypatch.setattr("tomllib.loads", lambda _: pytest.fail("it was parsed"))
    with pytest.raises(UnparsableInput, match=says):
        TomlText(text)


def test_strings_and_comments_do_not_count_towards_the_limits_of_toml() -> None:
    long = "[{a." * MAX_TOML_TABLES
    text = f"a = '{long}' # {long}\nb = \"\\\"{long}\"\nc = '''\n{long}'''\nd = [{'1.5, ' * 100}]"
    assert TomlText(text).values == {"a": long, "b": f'"{long}', "c": long, "d": [1.5] * 100}


COLUMNS = {"code": ("code",), "name": ("name", "description")}


@pytest.mark.parametrize(
    "text",
    [
        'code,name\n01,Horses\n02,"Meat, fresh"\n',
        "code;name\n01;Horses\n02;Meat, fresh\n",
        "Code\tNAME\n01\tHorses\n02\tMeat, fresh\n",
        'Goods of 2026,\n,\n\nno,code, description ,\n1, 01 ,Horses,\n,,,\n2,02,"Meat, fresh",\n',
        "sep=|\ncode|name\n01|Horses\n02|Meat, fresh\n",
        "sep=:\ncode:name\n01:Horses\n02:Meat, fresh\n",
    ],
)
def test_a_table_is_the_same_however_it_is_separated_and_headed(text: str) -> None:
    rows = [row for _, row in parse_csv_table(text.encode(), COLUMNS, ("code", "name"))]
    assert rows == [{"code": "01", "name": "Horses"}, {"code": "02", "name": "Meat, fresh"}]


@pytest.mark.parametrize(
    ("text", "says"),
    [
        (
            "a,b\n1,2\n",
            "line 1: expected a heading with the columns code .code. and name .name or description., got a | b",
        ),
        ("code,name\n02,Meat, fresh\n", "line 2: expected 2 columns as in the heading, got 3"),
        ("code,name\n02\n", "line 2: expected 2 columns as in the heading, got 1"),
        ('code,name\n02,"Meat" fresh\n', "line 2: ',' expected after"),
    ],
)
def test_table_errors_name_the_line(text: str, says: str) -> None:
    with pytest.raises(UnparsableInput) as caught:
        list(parse_csv_table(text.encode(), COLUMNS, ("code", "name")))
    assert says.replace(".code.", "(code)").replace(".name or description.", "(name or description)") in str(
        caught.value
    )


def rows_by_position(text: str) -> list[tuple[int, dict[str, str]]]:
    return list(parse_csv_table(text.encode(), COLUMNS, ("code", "name"), order=("code", "name")))


@pytest.mark.parametrize(
    ("text", "expected"),
    [("Goods of 2026\n01;Horses;\n", [(2, {"code": "01", "name": "Horses"})]), ("", [])],
)
def test_a_table_without_a_heading_is_read_by_position_below_its_title(text: str, expected: list) -> None:
    assert rows_by_position(text) == expected


@pytest.mark.parametrize(
    ("text", "says"),
    [
        ("01,Horses\n02\n", "line 2: expected 2 columns, got 1"),
        ("02,Meat, fresh\n01,Horses\n", "line 1: expected 2 columns, got 3"),
        ("Goods of 2026\n", "line 1: expected 2 columns, got 1"),
    ],
)
def test_no_row_of_a_table_without_a_heading_is_silently_dropped(text: str, says: str) -> None:
    with pytest.raises(UnparsableInput, match=says):
        rows_by_position(text)


@pytest.mark.parametrize(
    ("written", "digits"),
    [
        ("0402211800", "0402211800"),
        ("0402 21 180 0", "0402211800"),
        ("0402\u00a021", "040221"),
        ("\u200e0402\u200b21", "040221"),
        ("0402.21", "040221"),
        ("'0402211800", "0402211800"),
        ('="0402211800"', "0402211800"),
        ("０４０２２１", "040221"),
    ],
)
def test_a_code_is_the_same_with_separators_and_spreadsheet_text_markers(written: str, digits: str) -> None:
    assert code_digits(written, (6, 10)) == digits


def test_a_hash_is_taken_as_programs_print_it() -> None:
    digits = "ab" * 32
    for written in (digits, digits.upper(), " ".join(["AB"] * 32), ":".join(["ab"] * 32) + "\n"):
        assert hash_digits(written) == digits
    for none in (digits[1:], digits + "0", "xy" * 32, ""):
        assert hash_digits(none) == ""


@pytest.mark.parametrize(
    ("written", "says"),
    [
        ("402211800", "got '402211800'; a spreadsheet may have removed a zero: 0402211800"),
        ("1001.1", "got '1001.1'; a spreadsheet may have removed a zero; "),
        ("402211800.0", "a spreadsheet has converted the code to a number"),
        ("4,02212E+08", "a spreadsheet has converted the code to a number"),
        ("04022118", "expected a code of 6 or 10 digits, got '04022118'"),
        ("10.06.2030", "a spreadsheet has converted the code to a date"),
        ("402.211", "expected two or four digits before the first point"),
        ("٠٤٠٢٢١", "expected a code of digits"),
        ("TOTAL", "expected a code of digits, got 'TOTAL'"),
    ],
)
def test_a_code_that_a_spreadsheet_has_damaged_is_refused_with_advice(written: str, says: str) -> None:
    with pytest.raises(UnparsableInput) as caught:
        code_digits(written, (6, 10))
    assert says in str(caught.value)


def test_a_long_row_of_digits_is_refused_at_once() -> None:
    """Searching it from each of its digits would take minutes."""
    with pytest.raises(UnparsableInput, match="expected a code of 6 or 10 digits"):
        code_digits("1" * 200_000, (6, 10))
