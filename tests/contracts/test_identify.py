"""Identifying the kind of an identifier: matches, near misses and suggested spellings."""

from collections.abc import Callable
from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from comity._contracts.kernel import identify as identification
from comity._contracts.kernel.identifiers import IdentifierError, parse_cn_number, parse_container, parse_hs, parse_seal
from comity._contracts.kernel.identify import (
    KINDS,
    canonical,
    identify,
    in_latin_letters,
    normalise_identifier,
    require_canonical,
)

# One of each kind, and the kinds that its text is beside that one.
EXAMPLES = {
    "container": ("CSQU3054383", {"ucr", "seal"}),
    "mrn": ("19GBCKKCQSXV2FGVA8", {"ucr", "seal"}),
    "kz_number": ("55301/221126/0000123", {"ucr", "seal", "participant"}),
    "cn_number": ("943020261000000123", {"ucr", "seal", "participant"}),
    "vehicle": ("CN/新G12345", set[str]()),
    "place": ("CNBKT", {"ucr", "seal"}),
    "hs": ("100199", {"ucr", "seal", "mass", "participant"}),
    "ucr": ("KZ26/AGRO-000001-0000002", set[str]()),
    "dotted_number": ("27001/28.12.2026/0000123", {"participant"}),
    "seal": ("HS00000001", {"ucr"}),
    "seal_class": ("H", {"ucr", "seal"}),
    "mass": ("33000000", {"ucr", "seal", "participant"}),
    "participant": ("kz/truck/t-001", set[str]()),
    "country": ("KZ", {"ucr", "seal"}),
    "date": ("2025-07-01", {"ucr", "seal", "participant"}),
}


def test_there_is_an_example_of_every_kind() -> None:
    assert set(EXAMPLES) == set(KINDS)


@pytest.mark.parametrize("kind", EXAMPLES)
def test_a_text_matches_its_kind_and_all_kinds_of_the_same_form(kind: str) -> None:
    text, others = EXAMPLES[kind]
    assert {reading.kind.name for reading in identify(text).readings} == {kind, *others}


@pytest.mark.parametrize(
    ("kind", "text", "meant"),
    [
        ("container", "csqu 305438-3", "CSQU3054383"),
        ("container", "CSQU 305438 3", "CSQU3054383"),
        ("mrn", "19gb ckkc qsxv 2fgv a8", "19GBCKKCQSXV2FGVA8"),
        ("vehicle", "kz/123 abc 02", "KZ/123ABC02"),
        ("vehicle", "fleet/bkt-0001", "fleet/BKT-0001"),
        ("vehicle", "CN/京A·12345", "CN/京A12345"),  # as it is printed
        ("vehicle", "cn/新g・a1234", "CN/新GA1234"),
        ("ucr", "KZ·77", None),
        ("place", "cn bkt", "CNBKT"),
        ("hs", "1001.99", "100199"),
        ("participant", "KZ/Truck/T-001", "kz/truck/t-001"),
        ("container", "CSQU 305438 3 22G1", "CSQU3054383"),  # with the size and type that are painted below it
        ("container", "ＣＳＱＵ\u00a03054383\u200b", "CSQU3054383"),
        ("ucr", "KZ–AGRO–2026/77", "KZ-AGRO-2026/77"),
        # A wrong check digit is never put right: which character is wrong nobody knows.
        ("container", "csqu 305438-4", None),
    ],
)
def test_the_intended_spelling_is_suggested_and_nothing_is_corrected(kind: str, text: str, meant: str | None) -> None:
    assert canonical(KINDS[kind], text) == meant


@pytest.mark.parametrize(
    ("kind", "text", "meant"),
    [
        ("container", "СSQU3054383", "CSQU3054383"),  # a Cyrillic letter that looks like a Latin one
        ("container", "СЫЙГ 305438-3", "CSQU3054383"),  # the right keys, on a Russian keyboard
        ("vehicle", "KZ/123АВС02", "KZ/123ABC02"),
        ("container", "СSQU3054384", None),
        ("vehicle", "CN/新G12345", None),
    ],
)
def test_lookalike_letters_of_another_alphabet_are_detected(kind: str, text: str, meant: str | None) -> None:
    assert in_latin_letters(KINDS[kind], text) == meant


def test_queries_accept_loose_spelling_and_statements_do_not() -> None:
    assert normalise_identifier(parse_container, "csqu 305438-3") == "CSQU3054383"
    with pytest.raises(IdentifierError, match=r"'С' \(cyrillic capital letter es\); CSQU3054383 would be one"):
        normalise_identifier(parse_container, "СSQU3054383")
    assert require_canonical(parse_container, "CSQU3054383") == "CSQU3054383"
    with pytest.raises(IdentifierError, match="got ' '; CSQU3054383 would be one"):
        require_canonical(parse_container, "CSQU 3054383")
    with pytest.raises(IdentifierError, match=r"expected check digit 3, got '4'$"):
        require_canonical(parse_container, "CSQU3054384")


@pytest.mark.parametrize(
    ("parse", "text", "says"),
    [
        (parse_hs, "402211800", "a spreadsheet may have removed a zero: 0402211800"),
        (parse_hs, "40221", "a spreadsheet may have removed a zero: 040221"),
        (parse_cn_number, "9.43020261E+17", "a spreadsheet has made a number of it, and digits may be lost"),
        (parse_seal, "1.23457E+11", "a spreadsheet has made a number of it, and digits may be lost"),
    ],
)
def test_spreadsheet_damage_to_a_code_is_named(parse: Callable[[str], object], text: str, says: str) -> None:
    with pytest.raises(IdentifierError, match=says):
        require_canonical(parse, text)


def test_errors_are_ordered_by_how_much_of_the_text_matched() -> None:
    found = identify("CSQU3054384")
    positions = [error.position for _, error in found.errors]
    assert positions == sorted(positions, reverse=True)
    assert found.errors[0][0].name == "container"


def test_asked_for_one_kind_the_others_are_not_mentioned() -> None:
    found = identify("CSQU3054383", ("mrn",))
    assert found.readings == ()
    assert [kind.name for kind, _ in found.errors] == ["mrn"]


def test_the_parts_of_a_reading_are_plain_data() -> None:
    (reading,) = identify("19GBCKKCQSXV2FGVA8", ("mrn",)).readings
    assert reading.parts == {
        "year": 19,
        "country": "GB",
        "identifier": "CKKCQSXV2FGV",
        "procedure": "A",
        "check_digit": 8,
        "form": "phase_5",
    }


@given(st.text(max_size=40))
def test_a_text_is_of_exactly_the_kinds_that_parse_it(text: str) -> None:
    expected = set()
    for name, kind in KINDS.items():
        try:
            kind.parse(text)
            expected.add(name)
        except IdentifierError:
            pass
    found = identify(text)
    assert {reading.kind.name for reading in found.readings} == expected
    assert {kind.name for kind, _ in found.errors} == set(KINDS) - expected
    for kind, spelled in found.meant:
        assert str(kind.parse(spelled)) == spelled


@pytest.mark.parametrize(
    ("kind", "parts"), [("country", {}), ("date", {"year": 2025, "month": 7, "day": 1}), ("mass", {})]
)
def test_the_parts_of_an_identifier_do_not_repeat_it(kind, parts):
    assert identify(EXAMPLES[kind][0], (kind,)).readings[0].parts == parts


def test_a_part_that_an_identifier_lacks_is_left_out():
    assert "None" not in identify("fleet/V-1", ("vehicle",)).readings[0].parts.values()


def test_a_national_kind_does_not_move_a_known_one_of_its_name():
    assert identify("KZ", more=[KINDS["country"]]).readings == identify("KZ").readings


def test_a_spelling_is_suggested_for_a_kind_that_is_certain_or_was_asked_for():
    assert [text for _, text in identify("csqu3054383").meant] == ["CSQU3054383"]
    assert [text for _, text in identify("kz", ("country",)).meant] == ["KZ"]


def test_a_number_that_a_spreadsheet_has_rounded_is_recognised():
    ((_, error),) = identify("9.4302E+17", ("cn_number",)).errors
    assert "a spreadsheet" in str(error)


def test_a_canonical_identifier_needs_no_other_spelling():
    assert identification.canonical(KINDS["country"], "KZ") is None


def test_a_valid_identifier_is_never_respelt(monkeypatch):
    monkeypatch.setattr(identification, "canonical", lambda *_: "OTHER")
    assert identification.normalise_identifier(KINDS["country"].parse, "KZ") == "KZ"
    assert identification.normalise_identifier(str, "any") == "any"


@pytest.mark.parametrize(
    ("parse", "text"),
    [
        (str, "any"),
        (KINDS["country"].parse, "kz" + " " * identification.MAX_TEXT_CHARS),
        (KINDS["hs"].parse, "x"),
        (KINDS["ucr"].parse, ""),
    ],
    ids=["unknown", "long", "letter", "empty"],
)
def test_no_hint_is_made_up(parse, text):
    error = IdentifierError("kind", 1, "this", "that")
    assert identification.with_hint(parse, text, error) is error


def test_a_chinese_plate_is_not_taken_for_a_slip_of_the_russian_keyboard():
    assert identification.in_latin_letters(KINDS["vehicle"], "CN/新П12345") is None


def test_only_a_plate_may_keep_other_characters_beside_lookalike_letters():
    assert identification.in_latin_letters(replace(KINDS["seal"], parse=str), "新\N{CYRILLIC CAPITAL LETTER A}") is None


def test_only_a_container_loses_a_painted_type_code():
    assert identification.canonical(replace(KINDS["container"], name="other"), "CSQU305438322G1") is None


def test_no_participant_is_suggested_for_a_name_whose_letters_are_not_ascii():
    """The capitals of `ß` are `SS`, which would name somebody else."""
    assert canonical(KINDS["participant"], "KZ/carrier/Strasse") == "kz/carrier/strasse"
    assert canonical(KINDS["participant"], "KZ/carrier/Straße") is None
