"""The goods editor reads a cell as the spreadsheet importer does, or asks. Runs under Node, without a browser."""

import json
import subprocess
from decimal import ROUND_HALF_UP, Decimal
from pathlib import Path

import pytest

from comity._api.documents.formats.codes import CodeTables
from comity._api.documents.formats.countries import COUNTRY_CODES
from comity._api.documents.formats.tabular.mapping import ColumnMapping
from comity._api.documents.formats.tabular.units import Names
from comity._api.documents.formats.tabular.vocabulary import KILOGRAMS, as_mass_unit
from comity._api.gateway.routes.pages.static import pages_of
from tests.support.waiting import PATIENCE_S

LANGUAGES = ("en", "ru", "kk", "zh")
TABLES = CodeTables()
IMPORTER = Names(ColumnMapping(), TABLES)
ASKS = None


@pytest.fixture(scope="module")
def run(node, tmp_path_factory):
    folder = tmp_path_factory.mktemp("pages")
    (folder / "package.json").write_text('{"type": "module"}')
    for page in ("console", "verify"):
        for name, content in pages_of(page).items():
            (folder / page / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / page / name).write_bytes(content)

    def run(calls):
        command = [node, "--no-warnings", Path(__file__).with_name("cells.mjs"), folder]
        done = subprocess.run(
            command, input=json.dumps(calls), capture_output=True, text=True, timeout=PATIENCE_S, check=False
        )
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout)

    return run


def assert_pasted(run, column, expected):
    cases = [(language, text) for language in LANGUAGES for text in expected]
    read = run([[language, "paste", column, text] for language, text in cases])
    assert [(*case, got) for case, got in zip(cases, read, strict=True) if got != expected[case[1]]] == []


def spellings(table):
    return [spelled for each in TABLES.get(table).readings() for spelled in (each, f"{each.upper()}.")]


def test_an_origin_is_read_as_the_importer_reads_it(run):
    texts = [*spellings("sheet-countries"), *COUNTRY_CODES, "Made in China", "中国制造", "Китай / China", "ｄｅ"]
    expected = {text: IMPORTER.country(text) for text in texts} | {"UK": "GB", "РК": "KZ"}
    unknown = ("КР", "SU", "XX", "IC", "N.A.", "n. a", "China/Vietnam", "constructor")
    assert_pasted(run, "origin", expected | dict.fromkeys(unknown, ASKS))


def test_a_unit_is_read_as_the_importer_reads_it(run):
    texts = [*spellings("sheet-units"), "шт./pcs", "个 pcs", "м²", "MTR", "796", "6"]
    expected = {text: IMPORTER.unit(text) or IMPORTER.eaeu_unit(text) for text in texts}
    expected |= {"MT": "TNE", "PCE": "H87", "m": "MTR", "HEA": "HEA"}
    assert_pasted(run, "quantities.0.unit", expected | dict.fromkeys(("BAL", "kg/bag", "999", "бухта", "."), ASKS))


def test_a_mass_is_read_as_the_importer_reads_it(run):
    units = ("kg", "KGS", "кг.", "公斤", "t", "MT", "т", "тонны", "吨", "ц", "g", "граммов", "lbs", "斤", "mg")
    units += ("metric tons", "коротких тонн", "long tons")
    grams = {unit: KILOGRAMS[as_mass_unit(unit)] * 1000 for unit in units}
    expected = {
        f"{figure} {unit}": int((Decimal(figure) * each).quantize(1, ROUND_HALF_UP))
        for unit, each in grams.items()
        for figure in ("50000", "24000")
    }
    expected |= {"24.5 t": 24_500_000, "24,5т": 24_500_000, "0,750 t": 750_000, "24 600": 24_600_000}
    doubtful = ("1,250 t", "1.250 т", "24 m", "24 kg/bag", "t", "24.", "1 t 200 kg", "0.5 g")
    assert_pasted(run, "mass_g", expected | dict.fromkeys(doubtful, ASKS))


def test_a_code_that_is_not_assigned_is_shown_as_it_was_signed(run):
    shown = run([["en", "core/countries", "countryName", code] for code in ("UK", "SU", "GB")])
    assert shown == ["UK", "SU", "United Kingdom"]


def test_gross_masses_that_do_not_add_up_are_flagged(run):
    items = ([29_120, 31_380], [29_120, None], [29_120, 100], [61_000, None])
    contents = [
        {"gross_mass_g": 60_500_000, "goods": [{"gross_mass_g": kg * 1000} if kg else {} for kg in masses]}
        for masses in items
    ]
    found = run([["en", "screens/clearance/figures", "concernsOf", each] for each in contents])
    assert [len(each) for each in found] == [0, 0, 1, 1]
    assert "29,220\u00a0kg gross" in found[2][0]
