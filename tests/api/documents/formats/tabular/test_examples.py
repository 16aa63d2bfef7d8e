"""The example invoice and packing list are imported with answers, with a mapping, and by a connector."""

import csv
import json
import tomllib
from pathlib import Path
from types import SimpleNamespace

import pytest

from comity._api.connect.config import Input
from comity._api.connect.errors import BadMessageError
from comity._api.connect.inputs.documents import read_documents
from comity._api.connect.inputs.exports import ExportPlanner
from comity._api.documents.formats.codes import CodeTables
from tests.support.commands import run_command
from tests.support.formats.sheets import as_xlsx

DOCS = Path(__file__).parents[5] / "docs"
FILES = ("import", "docs/examples/invoice.csv", "docs/examples/pallet-list.csv")
COUNTRIES = ("--set", "dispatch_country=CN", "--set", "destination_country=KZ")
ASK = (*FILES, "--mappings", "suppliers", "--home", "cn-gacc", "--partner", "kz-kgd", *COUNTRIES)
WRITE = (*FILES, "--write-mapping", "mapping.toml")
ANSWERS = ("--answer=mass_unit=kg", "--answer=codes.K-170=8516790000", "--answer=codes.T-200=8516720000")
QUESTION = """\
  QUESTION: pallet-list.csv:F4: expected a unit of mass, got none: choose any with the key mass_unit
    kg: --answer mass_unit=kg
    t: --answer mass_unit=t
"""
RESULT = """\
  invoice number  TS-0412 (A4)
  invoice date    2026-11-04 (C4)
  consignor       Tacheng Sample Trade (A2)
  consignee       Semey Sample Retail (A3)
  vehicle         新G00412 (A5)
  delivery terms  FCA Tacheng (C5)
  item 1: Kettle: 8516790000, 600 H87, 610 kg, 3000 USD
  item 2: Toaster: 8516720000, 200 H87, 300 kg, 1600 USD
"""


@pytest.fixture(autouse=True)
def beside_the_docs(tmp_path, monkeypatch):
    (tmp_path / "docs").symlink_to(DOCS)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("COMITY_SETTINGS", "import.toml")


def test_a_question_is_answered_once_for_a_supplier():
    asked = run_command(*ASK)
    assert (asked.exit_code, QUESTION in asked.stdout) == (1, True), asked.output
    answered = run_command(*ASK, *ANSWERS, "--save-settings")
    assert (answered.exit_code, RESULT in answered.stdout) == (0, True), answered.output
    again = run_command(*ASK[:3])
    assert (again.exit_code, RESULT in again.stdout, "are applied: mass_unit = kg" in again.stdout) == (0, True, True)

    Path("next.csv").write_text(Path(ASK[2]).read_text(encoding="utf-8").replace("CTNS", "Boxes"), encoding="utf-8")
    assert "QUESTION" in run_command(*ASK[:2], "next.csv").stdout


def test_the_command_prints_the_grid_and_takes_its_keys():
    Path("long.csv").write_text("Ili,\nÜrün,Brüt\n" + "地毯,5\n" * 30, encoding="utf-8")
    keys = ("heading_row=2", "items=3-31", "skip_rows=32", "columns.gross_mass=B", "cells.consignor=A1", "mass_unit=kg")
    shown = run_command("import", "long.csv", *(f"--answer={each}" for each in keys)).stdout
    lines = ("1           | [Ili]\n", "3 item      | 地毯        | 5\n", "    …\n", "32 skip", "items=3-31", "145 kg")
    assert [each for each in (*lines, "--answer confirm=yes") if each not in shown] == []


def test_the_connector_lodges_a_workbook_only_once_its_question_is_answered():
    fields = {"destination_country": "KZ"}
    source = Input("tacheng", None, frozenset(), mappings=Path("suppliers"), sheet_fields=fields)
    records = SimpleNamespace(authority="cn-gacc")
    sides = [SimpleNamespace(name="cn-gacc", country="CN"), SimpleNamespace(name="kz-kgd", country="KZ")]
    planner = ExportPlanner(records, None, None, SimpleNamespace(authorities=sides), CodeTables(), None, b"secret")
    invoice, packing = (list(csv.reader(Path(each).read_text(encoding="utf-8").splitlines())) for each in ASK[1:3])
    Path("both.xlsx").write_bytes(as_xlsx(invoice, Packing=packing))
    (export,) = read_documents(source, "both.xlsx", Path("both.xlsx").read_bytes(), CodeTables())
    with pytest.raises(BadMessageError, match="expected a unit of mass"):
        planner._read(source, export.file)
    assert run_command("import", "both.xlsx", *ASK[3:], *ANSWERS).exit_code == 0
    assert planner._read(source, export.file).payload["content"]["gross_mass_g"] == 910_000


def test_a_pair_is_imported_with_a_written_and_edited_mapping(tmp_path):
    mapping, run = tmp_path / "mapping.toml", (*ASK, "--mapping", "mapping.toml", "--answer", "mass_unit=kg")
    assert run_command(*WRITE).exit_code == 0
    draft = mapping.read_text(encoding="utf-8")
    assert tomllib.loads(draft)["codes"] == {"K-170": "", "T-200": ""}
    refused = run_command(*run)
    assert (refused.exit_code, "--answer codes.K-170=CODE" in refused.stdout) == (1, True)

    mapping.write_text(draft.replace('170" = ""', '170" = "851679"').replace('200" = ""', '200" = "851672"'), "utf-8")
    assert run_command(*WRITE).exit_code == 2  # the edited mapping is not overwritten
    imported = run_command(*run, "--json")
    assert imported.exit_code == 0, imported.output
    content = json.loads(imported.stdout)["documents"][0]["payload"]["content"]
    assert [(item["hs"], item["gross_mass_g"]) for item in content["goods"]] == [
        ("851679", 610_000),
        ("851672", 300_000),
    ]
