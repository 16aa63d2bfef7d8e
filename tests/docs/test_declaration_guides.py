"""The guides of the integrator, the declarant and personal data, followed on one practice network."""

import os

import pytest

from tests.support.manual.tutorial import DOCS, practice_network, steps
from tests.support.paths import ROOT
from tests.support.releases import installed

GUIDES = DOCS / "guides"


def integrate_with_the_installed_package(reader, folder):
    wheel = installed.build("wheel", ROOT, folder / "dist")
    programs = installed.empty_environment(folder / "env", "connect")
    installed.pip(programs, "install", f"{wheel}[connect]")
    reader.run(f"CHECKOUT_PATH=$PATH PATH={programs}:{os.defpath}\n")
    reader.follow(GUIDES / "integrator.md")
    reader.run("PATH=$CHECKOUT_PATH\n")
    assert len(list((folder / "to-china").iterdir())) == 1


def declare(reader, folder):
    page = GUIDES / "declarant.md"
    reader.follow(page)
    assert "<DecMessage" in (folder / "import-draft.xml").read_text(encoding="utf-8")
    assert "already lodged" in reader.run("comity import $SHEETS --out lodged --submit\n")
    assert "already lodged" in reader.run(steps(page)[-1].commands)


@pytest.mark.processes
def test_each_guide_prints_what_it_shows(tmp_path, full_size):
    """The order matters: the others lodge the integrator's file under their own UCRs, and the last replaces a key."""
    with practice_network(tmp_path, full_size) as reader:
        integrate_with_the_installed_package(reader, tmp_path)
        declare(reader, tmp_path)
        reader.follow(GUIDES / "personal-data.md")
