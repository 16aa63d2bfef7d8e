"""The first page for each reader ends in the result that it promises, on the network of `comity up`."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.browser.corridor import KZ

DOCS = Path(__file__).resolve().parents[2] / "docs"


@pytest.fixture
def follow(corridor, tmp_path):
    (tmp_path / "practice").symlink_to(corridor.folder)
    (tmp_path / "docs").symlink_to(DOCS)
    environment = os.environ | {
        "GATEWAY": corridor.running.console(KZ).removesuffix("/console/"),
        "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}",
    }

    def run(reader, **variables):
        script = "".join(re.findall(r"(?s)```sh\n(.*?)```", (DOCS / "start" / f"{reader}.md").read_text()))
        done = subprocess.run(
            ["bash", "-euc", script], cwd=tmp_path, env=environment | variables, capture_output=True, text=True
        )
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout + done.stderr

    return run


def test_a_carrier_verifies_a_certificate_and_an_integrator_lists_a_movement(corridor, follow):
    trip = next(trip for trip in iter(corridor.trip, None) if trip.truck.id == "kz/truck/t-002")
    corridor.crossed(trip)
    output = follow("carrier", MRN=trip.mrn)
    assert f"escort/{trip.mrn}" in output
    assert re.search(r"^trip.crossing: .*: holds$", output, re.MULTILINE)
    assert '"mrn"' in follow("integrator")


def test_a_declarant_gets_the_other_countrys_draft(follow, tmp_path):
    assert "still to supply" in follow("declarant")
    assert "<DecMessage" in (tmp_path / "import-draft.xml").read_text(encoding="utf-8")


def test_an_operator_sees_both_authorities(follow):
    output = follow("operator")
    assert "kz-kgd (KZ): reachable" in output
    assert "cn-gacc (CN): reachable" in output


def test_an_auditor_audits_an_archive(follow, tmp_path):
    assert "archive: holds" in follow("auditor")
    assert (tmp_path / "report.html").exists()
