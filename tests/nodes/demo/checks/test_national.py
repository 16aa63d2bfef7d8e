"""The demo's national files, and the checks that it makes on them."""

import json
import re
import subprocess
from dataclasses import replace

import pypdfium2
import pytest

from comity._api.documents.formats.importing import ImportOptions, import_file
from comity._api.documents.formats.interface import InputFile
from comity._nodes.demo.authoring.scaling import with_crossings
from comity._nodes.demo.authoring.scenario import shipped_scenario
from comity._nodes.demo.authoring.scenario_file import load_scenario
from comity._nodes.demo.authoring.toml_reader import ScenarioError
from comity._nodes.demo.checks.national import _check_content, _check_released, _NationalDeclaration
from comity._nodes.demo.processes import comity_command
from comity._nodes.demo.run import SHORT_TRUCKS
from comity._nodes.demo.steps import CheckFailed

SCENARIO = load_scenario(shipped_scenario())
NATIONAL = [each for each in SCENARIO.declarations.values() if each.national]


@pytest.mark.parametrize(("declared", "expected"), list(zip(NATIONAL, ["eaeu-r055", "cn-decmessage"], strict=True)))
def test_a_shipped_file_imports_cleanly_and_is_checked_against_the_scenario(declared, expected, tmp_path):
    files = declared.national
    options = ImportOptions(home="a", partner="b", goods=[InputFile(files.invoice.read_bytes())])
    result = import_file(InputFile(files.file.read_bytes()), options)
    assert (result.format, result.problems, result.warnings) == (expected, (), ())
    consignment = _NationalDeclaration(declared, files, "b", tmp_path, content=result.payload["content"])
    _check_content(consignment)
    with pytest.raises(CheckFailed, match=r"gross_mass_g is \d+, the scenario has 1$"):
        _check_content(replace(consignment, declared=replace(declared, gross_mass_g=1)))


@pytest.mark.parametrize("trucks", [SHORT_TRUCKS, 25])
def test_fewer_or_more_trucks_carry_each_national_file_once(trucks):
    scenario = with_crossings(SCENARIO, trucks)
    ucrs = dict.fromkeys(ucr for crossing in scenario.crossings for ucr in crossing.declarations)
    carried = [scenario.declarations[ucr] for ucr in ucrs]
    assert [each for each in carried if each.national] == NATIONAL


@pytest.mark.parametrize(
    ("old", "new", "fault"),
    [
        ("national/wheat-lot-r055.xml", "mine.xml", "declarations[0].national.file: there is no file"),
        ('CiqCode = "101"', "CiqCode = 101", "expected an element's name and a text, got CiqCode = 101"),
        ('invoice = "national/wheat-lot-invoice.csv"', "", "invoice_number: goes with `invoice`"),
    ],
)
def test_a_fault_in_the_table_is_named(old, new, fault, tmp_path):
    path = tmp_path / "mine.toml"
    path.write_text(shipped_scenario().read_text(encoding="utf-8").replace(old, new), encoding="utf-8")
    with pytest.raises(ScenarioError) as raised:
        load_scenario(path)
    assert fault in str(raised.value)


@pytest.mark.parametrize(
    ("result", "state"), [("different", "released"), ("incomplete", "released"), ("equal", "declared")]
)
async def test_an_import_that_differs_or_is_not_released_fails_the_demo(result, state, monkeypatch):
    class Gateway:
        async def comparison(self, ucr):
            return {"result": result, "imports": [{"number": "1", "state": state}]}

    monkeypatch.setattr("comity._nodes.demo.checks.national.COPY_TIMEOUT_S", 0)
    with pytest.raises(CheckFailed, match="expected 1 released with equal figures"):
        await _check_released(Gateway(), "cn-gacc", "UCR", "1")


@pytest.mark.processes
def test_the_short_demo_fits_a_screen_and_keeps_drafts_and_certificates(tmp_path):
    done = subprocess.run(
        comity_command("demo", "--short", "--out", "out"), cwd=tmp_path, capture_output=True, text=True
    )
    assert done.returncode == 0, done.stdout + done.stderr
    assert len(done.stdout.splitlines()) <= 24
    certificate, page = (tmp_path / line.split()[-1] for line in done.stdout.splitlines()[-2:])
    printed = "".join(each.get_textpage().get_text_range() for each in pypdfium2.PdfDocument(certificate))
    assert "not only this truck: released" in " ".join(printed.split())
    assert "PH-2026-1101" in printed
    assert [text for text in ("Import figures", "Released by", "Exit confirmed by") if text in printed] == []
    counts = re.search(
        r"(\d+) statements signed, (\d+) final, (\d+) rejected", (tmp_path / "out/report.json").read_text()
    )
    signed, final, rejected = map(int, counts.groups())
    assert signed == final + rejected
    assert "Report on border crossings" in page.read_text(encoding="utf-8")
    national = json.loads((tmp_path / "out/report.json").read_bytes())["national"]
    assert [(each["format"], each["draft_format"]) for each in national] == [
        ("eaeu-r055", "cn-decmessage"),
        ("cn-decmessage", "eaeu-r055"),
    ]
    for each in national:
        assert each["ucr"].encode() in (tmp_path / "out" / each["certificate"]).read_bytes()
        assert (tmp_path / "out" / each["draft"]).is_file()
