"""Each guide is followed block by block, and each block prints what the page shows."""

import os
import shutil
import subprocess

import pytest

from tests.support.manual.tutorial import DOCS, is_shown, practice_network, steps
from tests.support.paths import ROOT
from tests.support.releases import installed

GUIDES = DOCS / "guides"
pytestmark = pytest.mark.processes


def cheats_are_stopped(reader):
    """Check what the guide promises of the yard that it enrols, and of the tare that it attests."""
    plan = "comity movement plan --vehicle KZ/640TAR18 --manned --empty --carrier kz/zhetysu-trans -c kz-officer"
    trials = [reader.run(f"{plan} --tare {mass} --dry-run\n") for mass in ("8700kg", "8701kg")]
    assert ["stopped by" in each for each in trials] == [False, True], trials
    plan += " --route KZ/ELEVATOR-7@46700000,82700000"
    reader.run(f"MRN=$({plan} --tare 8200kg --json | jq -r .subject)\ncomity movement start $MRN -c kz-officer\n")
    yard = "--gateway $GATEWAY --as kz/agro/scale-1 --key yard.key --ledger $TRUST"
    refusal = reader.run(f"! comity movement offer $MRN --no-seals --mass 8200kg {yard}\n")
    assert "A yard tells an officer" in refusal


def test_a_carrier_an_officer_and_an_agency_follow_their_guides(tmp_path, full_size):
    with practice_network(tmp_path, full_size) as reader:
        # The last guide requires a document, which would stop the wheat of the others.
        for name in ("carrier", "officer", "exceptions", "cheating", "permits"):
            reader.follow(GUIDES / f"{name}.md")
            if name == "cheating":
                cheats_are_stopped(reader)


@pytest.mark.skipif(not shutil.which("sqlite3"), reason="the guide queries the tables with sqlite3")
def test_an_auditor_needs_a_server_only_to_fetch_an_archive(tmp_path, full_size):
    programs = installed.empty_environment(tmp_path / "light")
    installed.pip(programs, "install", str(installed.build("wheel", ROOT, tmp_path / "dist")))
    every = steps(GUIDES / "auditor.md")
    offline = next(at for at, step in enumerate(every) if "comity context" in step.commands)
    done = subprocess.run(
        ["bash", "-euc", "echo END\n".join(step.commands for step in every[:offline])],
        cwd=tmp_path,
        env={"PATH": f"{programs}:{os.defpath}", "HOME": str(tmp_path), "LANG": "C.UTF-8"},
        capture_output=True,
        text=True,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    for step, printed in zip(every[:offline], done.stdout.split("END\n"), strict=True):
        assert not step.shown or is_shown(printed, step.shown), f"{step.commands}printed:\n{printed}"
    assert "26KZBDR000000021J7" in (tmp_path / "report.html").read_text(encoding="utf-8")

    (tmp_path / "online").mkdir()
    with practice_network(tmp_path / "online", full_size) as reader:
        for step in every[offline:]:
            assert is_shown(printed := reader.run(step.commands), step.shown), printed
