"""The console reads numbers and identifiers as people type them, and writes them so that they can be read back."""

import csv
import io
import random

from comity._contracts.kernel.identifier_forms import IDENTIFIER_PATTERNS
from comity._contracts.kernel.identifiers import parse_container, parse_participant_id, parse_seal, parse_vehicle
from comity._contracts.official_documents.ids import document_id
from tests.support.browser.console import LANGUAGES
from tests.support.contracts.plates import DOUBTS, SPELLINGS
from tests.support.tables.formula_cases import INERT_CELLS

VALUES = (0, 1, 12, 60, 100, 999, 3_600, 33_400, 33_412, 1_000_000, 33_400_000, 33_412_000, 33_412_007, 9_999_999_999)
IN_GRAMS = {"scale": 1000}


def test_a_number_that_a_page_shows_can_be_typed_back_in_each_language(call):
    cases = [(language, scale, value) for language in LANGUAGES for scale in (1, 60, 1000) for value in VALUES]
    shown = call([[language, "core/format", "number", value / scale] for language, scale, value in cases])
    typed = [
        [language, "core/parse", "parseNumber", text, {"scale": scale, "round": scale == 60}]
        for (language, scale, _), text in zip(cases, shown, strict=True)
    ]
    assert call(typed) == [{"value": value} for _, _, value in cases]


def test_a_mass_is_read_as_people_write_it_and_never_guessed(call):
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
    read = call([[language, "core/parse", "parseNumber", text, IN_GRAMS] for language, text, _ in cases])
    assert [(*case, got) for case, got in zip(cases, read, strict=True) if got != case[2]] == []


def test_money_is_shown_in_its_currencys_ordinary_unit(call):
    amounts = [("en", 520_000, "USD"), ("ru", 520_005, "KZT"), ("en", 5, "CNY"), ("en", 5200, "JPY")]
    shown = call([[language, "core/format", "money", {"amount": n, "currency": of}] for language, n, of in amounts])
    assert [each.replace("\u00a0", " ") for each in shown] == ["5,200.00 USD", "5 200,05 KZT", "0.05 CNY", "5,200 JPY"]


def test_a_time_in_an_unknown_zone_is_marked_as_utc(call):
    at_ms = 1_795_305_600_000  # 2026-11-22 00:00 UTC; without a gateway, no zone is known
    calls = [["ru", "core/format", "time", at_ms], ["ru", "core/format", "fromLocalIso", "2026-11-22T00:00"]]
    assert call(calls) == ["00:00\u00a0UTC", at_ms]


def test_an_identifier_is_signed_in_canonical_form_however_it_was_typed(call):
    parsers = (parse_seal, parse_container, parse_vehicle, parse_participant_id)
    seal, container, plate, person = (IDENTIFIER_PATTERNS[each]["pattern"] for each in parsers)
    typed = {
        (" hs 0508 9077 ", seal): "HS05089077",
        ("ＨＳ０５０８９０７７", seal): "HS05089077",  # a Chinese keyboard
        ("НС05089077", seal): "HC05089077",  # a Russian one
        ("Ж-05", seal): "Ж-05",  # no Latin letter looks like it
        ("csqu 305438-3", container): "CSQU3054383",
        ("fleet/bkt-0001", plate): "fleet/BKT-0001",
        ("cn/新g12345", plate): "CN/新G12345",
        ("KZ/Zhetysu-Trans", person): "kz/zhetysu-trans",
        (" Mass  differs ", r"^[^\u0000-\u0009]*$"): "Mass  differs",
    }
    assert call([["en", "core/parse", "normaliseIdentifier", *each] for each in typed]) == list(typed.values())


def test_the_page_derives_the_same_document_id_as_the_contract(call):
    chance, alphabet = random.Random(1), "azAZ09 /-_.#№\u00a0\u2014вксжЖёқ检第ＡＢ１／😀"
    numbers = ["".join(chance.choices(alphabet, k=chance.randint(1, 40))) for _ in range(300)]
    derived = call([["en", "screens/certificates/kinds", "documentId", "origin", "KZ", each] for each in numbers])
    assert derived == [document_id("origin", "KZ", each) for each in numbers]


def test_exported_text_is_no_formula_and_numbers_stay_numbers(call):
    cells = [*INERT_CELLS, -5, None]
    [text] = call([["en", "core/files", "toCsv", [cells]]])
    [row] = csv.reader(io.StringIO(text.removeprefix("\ufeff"), newline=""))
    assert row == [*INERT_CELLS.values(), "-5", ""]


def test_an_empty_item_of_a_list_is_shown_as_a_dash(call):
    assert call([["en", "ui/payload", "Value", {"name": "changes", "value": None}]]) == ["—"]


def test_a_form_reads_and_queries_plates_as_commands_do(call):
    assert call([["en", "core/parse", "vehicleId", text, "", [], "TR"] for text in SPELLINGS]) == [*SPELLINGS.values()]
    assert call([["en", "core/parse", "plateDoubt", *case] for case in DOUBTS]) == [*DOUBTS.values()]


def test_an_amount_may_have_the_sign_of_its_own_currency_and_of_no_other(call):
    typed = ["27000元", "￥27,000", "27000 CNY", "27000美元", "$27000", "27000万元"]

    read = call([["zh", "core/parse", "parseNumber", text, {"scale": 100, "unit": "CNY"}] for text in typed])

    assert read == [{"value": 2_700_000}] * 3 + [{}] * 3


def test_a_point_between_a_sign_and_its_amount_is_never_dropped(call):
    typed = ["$0.50", "$.50", "USD.50", "50 долл."]

    read = call([["en", "core/parse", "parseNumber", text, {"scale": 100, "unit": "USD"}] for text in typed])

    assert read == [{"value": 50}, {}, {}, {"value": 5000}]


def test_tolerances_can_be_typed_back_as_they_are_shown(call):
    module, name, value = "screens/registrar/parameters", "goods_tolerances", "10:15 2701:30 2710:5"
    shown = call([[language, module, "parameterValue", name, value] for language in LANGUAGES])

    typed = call([[each, module, "signedValue", name, text] for each, text in zip(LANGUAGES, shown, strict=True)])

    assert typed == [value] * len(LANGUAGES)


def test_a_tolerance_without_a_percent_sign_or_with_hundredths_is_not_guessed(call):
    calls = [
        ["en", "screens/registrar/parameters", "signedValue", "goods_tolerances", text]
        for text in ("10:15", "10: 0.85%")
    ]

    assert call(calls) == [None, None]


def test_one_package_is_in_the_singular(call):
    calls = [["en", "ui/payload", "quantityText", {"amount": amount, "unit": "XPK"}] for amount in ("1", "2")]

    assert call(calls) == ["1 package", "2 packages"]
