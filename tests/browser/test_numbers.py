"""Forms parse numbers as the page formats them, in every language. Runs under Node."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from comity.contracts.reference.json_schema import payload_schemas
from tests.browser.calling import LANGUAGES, call

VALUES = (0, 1, 12, 60, 100, 999, 3_600, 33_400, 33_412, 1_000_000, 33_400_000, 33_412_000, 33_412_007, 9_999_999_999)


def _integers(schema: dict[str, Any]) -> set[str]:
    """The names of all fields of a payload that are numbers."""
    found = set()
    for name, each in schema.get("properties", {}).items():
        inner = each.get("items", each)
        found |= {name} if inner.get("type") == "integer" else _integers(inner)
    return found


NUMBERS = sorted({name for each in payload_schemas().values() for name in _integers(each) if "_ms" not in name})


def test_a_number_that_a_page_shows_can_be_typed_back_in_each_language(node: str, tmp_path: Path) -> None:
    assert len(NUMBERS) > 15
    cases = [(language, name, value) for language in LANGUAGES for name in NUMBERS for value in VALUES]
    shown = call(node, tmp_path, [[language, "numbers", "shownNumber", name, value] for language, name, value in cases])
    weighed = [(language, "mass_g", value) for language in LANGUAGES for value in VALUES]
    shown += call(node, tmp_path, [[language, "speech", "mass", value] for language, _, value in weighed])
    cases += weighed
    typed = [[case[0], "numbers", "readNumber", case[1], text] for case, text in zip(cases, shown, strict=True)]
    read = call(node, tmp_path, typed)
    wrong = [
        (*case, text, got) for case, text, got in zip(cases, shown, read, strict=True) if got != {"value": case[2]}
    ]
    assert wrong == []


def test_a_mass_is_read_as_people_write_it_and_never_guessed(node: str, tmp_path: Path) -> None:
    kg, either = 1000, {"either": [33_400, 33.4]}
    expected = {
        ("en zh", "33,400"): {"value": 33_400 * kg},
        ("en zh", "1,234,567"): {"value": 1_234_567 * kg},
        ("en zh", "33,400.5"): {"value": 33_400_500},
        ("en zh", "33.400"): either,
        ("ru kk", "33,400"): either,
        ("ru kk", "33.400"): either,
        ("ru kk", "33.412"): {"either": [33_412, 33.412]},
        ("ru kk", "33 400,5"): {"value": 33_400_500},
        ("ru kk", "33 400"): {"value": 33_400 * kg},
        ("en ru kk zh", "33400"): {"value": 33_400 * kg},
        ("en ru kk zh", "33 400"): {"value": 33_400 * kg},
        ("en ru kk zh", "33.4"): {"value": 33_400},
        ("en ru kk zh", "33,4"): {"value": 33_400},
        ("en ru kk zh", "0.500"): {"value": 500},
        ("en ru kk zh", "３３４００"): {"value": 33_400 * kg},
        ("zh", "３３，４００。５"): {"value": 33_400_500},
        ("en ru kk zh", "1,23,456"): {},
        ("en ru kk zh", "33 4000"): {},
        ("en ru kk zh", "33.4125"): {},  # half a gram
        ("en ru kk zh", "33 t"): {},
        ("en ru kk zh", ""): {},
    }
    cases = [(language, text, said) for (spoken, text), said in expected.items() for language in spoken.split()]
    read = call(node, tmp_path, [[language, "numbers", "readNumber", "mass_g", text] for language, text, _ in cases])
    assert [(*case, got) for case, got in zip(cases, read, strict=True) if got != case[2]] == []


def test_the_unit_of_a_field_is_the_one_that_its_words_name(node: str, tmp_path: Path) -> None:
    """No field is signed in a unit that is guessed from its name: `speed_mm_s` is no time."""
    names = call(node, tmp_path, [["en", "speech", "word", "field", name] for name in NUMBERS])
    shown = call(node, tmp_path, [["en", "numbers", "shownNumber", name, 60_000] for name in NUMBERS])
    for name, said, text in zip(NUMBERS, names, shown, strict=True):
        assert text == ("60" if said.endswith(", kg") else "1,000" if said.endswith(", minutes") else "60,000"), name
    assert {name for name in NUMBERS if name.endswith("_g")} <= {
        name for name, text in zip(NUMBERS, shown, strict=True) if text == "60"
    }
    assert shown[NUMBERS.index("speed_mm_s")] == "60,000"


def test_a_time_is_entered_by_the_official_time_of_the_country(node: str, tmp_path: Path) -> None:
    moments = sorted({name for schema in payload_schemas().values() for name in _integers(schema) if "_ms" in name})
    assert call(node, tmp_path, [["ru", "numbers", "isMoment", name] for name in moments]) == [True] * len(moments)
    at_ms = 1_795_305_600_000  # 2026-11-22 00:00 UTC; nobody has said which country this is, so it is Kazakhstan
    calls = [["ru", "numbers", "momentField", at_ms], ["ru", "numbers", "readMoment", "2026-11-22T05:00"]]
    assert call(node, tmp_path, calls) == ["2026-11-22T05:00", at_ms]


def test_a_typed_number_is_echoed_as_parsed_or_queried(node: str, tmp_path: Path) -> None:
    calls = [
        ["en", "numbers", "inFull", "mass_g", 33_400_000],
        ["en", "numbers", "inFull", "mass_g", 33_412],
        ["ru", "numbers", "inFull", "limit_s", 90],
        ["ru", "numbers", "unclear", "Вес, кг", "mass_g", "33,400"],
        ["en", "numbers", "unclear", "Mass, kg", "mass_g", "33 t"],
    ]
    assert call(node, tmp_path, calls) == [
        "33400 kg",
        "33 kg 412 g",
        "1 мин 30 с",
        "Вес, кг: 33,400 можно понять как 33\u00a0400 или как 33,4. Введите одно из этих чисел.",
        "Mass, kg: no number can be read here: 33 t",
    ]
