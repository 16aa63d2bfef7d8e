"""The commands of docs/spreadsheets.md work as the page says."""

import json
import re
import shlex
import tomllib
from pathlib import Path

from click.testing import CliRunner

from comity.nodes.cli import comity

DOCS = Path(__file__).parents[4] / "docs"


def test_a_packing_list_is_imported_with_a_written_and_edited_mapping(tmp_path, monkeypatch):
    page = (DOCS / "spreadsheets.md").read_text(encoding="utf-8")
    write, run = (shlex.split(block.replace("\\\n", ""))[1:] for block in re.findall(r"(?s)```sh\n(.*?)```", page))
    (codes,) = re.findall(r"(?s)```toml\n(.*?)```", page)
    (tmp_path / "docs").symlink_to(DOCS)
    monkeypatch.chdir(tmp_path)
    mapping = tmp_path / "mapping.toml"

    assert CliRunner().invoke(comity, write).exit_code == 0
    draft = mapping.read_text(encoding="utf-8")
    assert tomllib.loads(draft)["codes"] == dict.fromkeys(tomllib.loads(codes)["codes"], "")
    refused = CliRunner().invoke(comity, run)
    assert refused.exit_code == 1
    assert "expected a tariff code" in refused.stdout

    mapping.write_text(draft.partition("[codes]")[0] + codes, encoding="utf-8")
    assert CliRunner().invoke(comity, write).exit_code == 2  # the edited mapping is not overwritten
    imported = CliRunner().invoke(comity, [*run, "--json"])
    assert imported.exit_code == 0, imported.output
    content = json.loads(imported.stdout)["documents"][0]["payload"]["content"]
    assert [(item["hs"], item["mass_g"]) for item in content["goods"]] == [
        ("8516790000", 1_080_000),
        ("8516720000", 810_500),
    ]
    assert (content["gross_mass_g"], content["value"]) == (2_190_000, {"amount": 1_254_000, "currency": "USD"})
