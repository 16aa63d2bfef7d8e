"""Document numbers as people write them, and the rules that say which goods need a document."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from comity._contracts.document.payloads import parse_code_prefix
from comity._contracts.kernel.identifiers import IdentifierError
from comity._contracts.official_documents.ids import document_id, parse_document_id, parse_kind_name
from comity._contracts.official_documents.requirements import MAX_RULE_CHARS, Rule, parse_rule


@pytest.mark.parametrize(
    "typed",
    [
        "KZ0702/2026",
        "kz 0702-2026",
        "\u2116 \u041aZ 0702 / 2026.",
        "\u043az0702\u20132026",
        "\uff2b\uff3a\uff10\uff17\uff10\uff12\uff0f2026\u200b",
    ],
)
def test_a_number_has_one_id_however_it_is_typed(typed):
    assert document_id("origin", "KZ", typed) == "origin/KZ/KZ0702-2026"


def test_different_numbers_keep_different_ids():
    numbers = ["1/12", "11/2", "112", "\u0416-1", "\u0429-1", "_0416-1", "\u54c81", "x" * 99, "x" * 100, "/"]
    assert len({document_id("origin", "KZ", each) for each in numbers}) == len(numbers)


@settings(max_examples=200, derandomize=True, database=None)
@given(st.text(max_size=100))
def test_any_number_gives_a_valid_subject(number):
    assert len(parse_document_id(document_id("k" * 32, "CN", number))) <= 128


@pytest.mark.parametrize(
    ("rule", "needing", "free"),
    [
        ("10 12 -1006", ["100199", "1206009900"], ["100630", "110100", ""]),
        ("all -27", ["100199", ""], ["271019"]),
        ("10 -1006 100610", ["100610"], ["100630"]),
        # Six digits may hide the goods that a longer term names, but cannot claim a longer exception.
        ("1001990001", ["100199", "1001990001"], ["1001990090"]),
        ("10 -1001990001", ["100199"], ["1001990001"]),
        ("", [], ["100199", ""]),
    ],
)
def test_the_longest_term_of_a_rule_decides(rule, needing, free):
    assert [code for code in needing + free if Rule(rule).applies_to(code)] == needing


@pytest.mark.parametrize("rule", ["", "1", "100", "10  12", "10,12", "10 -10", "-10", "ALL", "-all", "10 " * 2000])
def test_a_malformed_rule_is_refused(rule):
    with pytest.raises(IdentifierError):
        parse_rule(rule)


def test_a_rule_of_valid_terms_has_a_limit_on_its_length():
    rule = " ".join(str(1_000_000_000 + n) for n in range(MAX_RULE_CHARS // 10))
    with pytest.raises(IdentifierError, match=f"at most {MAX_RULE_CHARS} characters"):
        parse_rule(rule)


@pytest.mark.parametrize(
    ("parse", "valid", "invalid"),
    [
        (parse_kind_name, "road_permit", "road/permit"),
        (parse_document_id, "origin/KZ/A-1", "origin/KZ/a-1"),
        (parse_code_prefix, "1001", "100"),
    ],
)
def test_a_name_has_one_form(parse, valid, invalid):
    assert parse(valid) == valid
    with pytest.raises(IdentifierError):
        parse(invalid)
