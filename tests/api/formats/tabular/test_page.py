"""The commands of docs/spreadsheets.md work as the page says."""

import json
import re
import shlex
import tomllib
from pathlib import Path
from types import SimpleNamespace

import pytest

from comity.api.connect._config import Input
from comity.api.connect._errors import BadMessageError
from comity.api.connect._inputs.documents import read_documents
from comity.api.connect._inputs.exports import ExportPlanner
from comity.api.formats.codes import CodeTables
from tests.commands import run_command

DOCS = Path(__file__).parents[4] / "docs"


PAGE = (DOCS / "spreadsheets.md").read_text(encoding="utf-8")


def blocks(language):
    return re.findall(rf"(?s)```{language}\n(.*?)```", PAGE)


ASK, *WRITE_AND_RUN = (shlex.split(block.replace("\\\n", ""))[1:] for block in blocks("sh"))


@pytest.fixture(autouse=True)
def beside_the_docs(tmp_path, monkeypatch):
    (tmp_path / "docs").symlink_to(DOCS)
    monkeypatch.chdir(tmp_path)


def test_a_question_is_answered_once_for_the_same_headings(tmp_path):
    readings, totals = blocks("text")
    asked = run_command(*ASK)
    assert (asked.exit_code, readings in asked.stdout) == (1, True), asked.output
    answered = run_command(*ASK, "--answer", "mass_unit=kg", "--answer", "rows.#4=item")
    assert (answered.exit_code, totals in answered.stdout) == (0, True), answered.output
    (saved,) = (tmp_path / "suppliers").iterdir()
    assert tomllib.loads(saved.read_text(encoding="utf-8")).keys() == {"mass_unit", "match", "basis"}

    text = Path(ASK[1]).read_text(encoding="utf-8")
    for changed, exit_code in ((f"April,,,,,\n{text}", 0), (text.replace("CTNS", "Boxes"), 1)):
        Path("next.csv").write_text(changed, encoding="utf-8")
        again = run_command("import", "next.csv", *ASK[2:])
        assert again.exit_code == exit_code
        assert ("are applied: mass_unit = kg" in again.stdout) == (exit_code == 0)


def test_the_connector_lodges_a_sheet_only_once_its_question_is_answered(tmp_path):
    stated = tomllib.loads(blocks("toml")[0])["in"]["tacheng"]
    source = Input("tacheng", None, frozenset(), mappings=Path(stated["mappings"]), sheet_fields=stated["sheet_fields"])
    records = SimpleNamespace(authority="cn-gacc", contract_version=lambda name: None)
    sides = [SimpleNamespace(name="cn-gacc", country="CN"), SimpleNamespace(name="kz-kgd", country="KZ")]
    planner = ExportPlanner(records, None, None, SimpleNamespace(authorities=sides), CodeTables(), None, b"secret")
    (export,) = read_documents(source, "list.csv", Path(ASK[1]).read_bytes(), CodeTables())
    with pytest.raises(BadMessageError, match="expected a unit of mass"):
        planner._read(source, export.file)
    assert run_command(*ASK, "--answer", "mass_unit=kg").exit_code == 0
    assert planner._read(source, export.file).payload["content"]["gross_mass_g"] == 910_000


def test_a_packing_list_is_imported_with_a_written_and_edited_mapping(tmp_path):
    (write, run), codes = WRITE_AND_RUN, blocks("toml")[1]
    mapping = tmp_path / "mapping.toml"

    assert run_command(*write).exit_code == 0
    draft = mapping.read_text(encoding="utf-8")
    assert tomllib.loads(draft)["codes"] == dict.fromkeys(tomllib.loads(codes)["codes"], "")
    refused = run_command(*run)
    assert refused.exit_code == 1
    assert "expected a tariff code" in refused.stdout

    mapping.write_text(draft.partition("[codes]")[0] + codes, encoding="utf-8")
    assert run_command(*write).exit_code == 2  # the edited mapping is not overwritten
    imported = run_command(*run, "--json")
    assert imported.exit_code == 0, imported.output
    content = json.loads(imported.stdout)["documents"][0]["payload"]["content"]
    assert [(item["hs"], item["mass_g"]) for item in content["goods"]] == [
        ("8516790000", 1_080_000),
        ("8516720000", 810_500),
    ]
    assert (content["gross_mass_g"], content["value"]) == (2_190_000, {"amount": 1_254_000, "currency": "USD"})
