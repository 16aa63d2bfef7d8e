"""The first page for each reader ends in the result that it promises, on the network of `comity up`."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests import installed
from tests.browser.corridor import CN, KZ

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


def test_a_carrier_gets_from_a_plate_to_a_verified_certificate(corridor, follow):
    trip = corridor.trip(truck="kz/truck/t-006")
    corridor.crossed(trip)
    assert re.search(
        rf"^trips/{trip.mrn}.crossing: crossing\n(.+\n)+\n  Authentic: Yes", follow("carrier"), re.MULTILINE
    )


def test_an_integrator_gets_from_the_installed_package_to_an_answered_declaration(corridor, follow, tmp_path):
    wheel = installed.build("wheel", installed.ROOT, tmp_path / "dist")
    programs = installed.empty_environment(tmp_path / "env", "connect")
    installed.pip(programs, "install", f"{wheel}[connect]")
    china = corridor.running.console(CN).removesuffix("/console/")
    output = follow("integrator", GATEWAY_CN=china, PATH=f"{programs}:{os.defpath}")
    assert "in.customs: 2 done" in output
    assert '"state":"recognised"' in output
    assert '"declarant":"kz/abai-agro"' in output
    (draft,) = (tmp_path / "to-china").iterdir()
    assert "<DeclTotal>8745</DeclTotal>" in draft.read_text(encoding="utf-8")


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
