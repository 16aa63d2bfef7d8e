"""An installation asks whether a new terminal is a yard or a customs lane, before it writes anything."""

import pytest

from tests.nodes.setup.installation.desk_support import FILE, apply, contents, founded_desk

AT_THE_POST = 'post = "RU/KANIKURGAN@50205000,127640000"\nsigns = ["weigh_in", "load", "seal"]\ncustoms_lane = true\n'
YARD = 'post = "RU/ELEVATOR@50210000,127600000"\nsigns = ["weigh_in", "load", "seal"]\n'


@pytest.fixture(autouse=True)
def desk(tmp_path, monkeypatch):
    founded_desk(tmp_path, monkeypatch)


def test_a_lane_that_only_loads_at_a_border_post_is_refused():
    before = contents("ru-fts")

    assert "is it a yard or a customs lane?" in apply("customs_lane = true\n", "", status=2)
    assert contents("ru-fts") == before


def test_a_yard_with_a_place_of_its_own_is_installed():
    assert "a yard or a customs lane" not in apply(AT_THE_POST, YARD)


def test_an_inland_lane_of_customs_needs_an_id_of_the_authority():
    inland = f"{YARD}customs_lane = true\n"
    assert "its id is not one of your authority" in apply(AT_THE_POST, inland, status=2)

    apply(YARD, f'{YARD}participant = "ru-fts/inland/scale"\n')


def test_another_participant_that_is_a_terminal_needs_its_steps():
    FILE.write_text(
        f'{FILE.read_text()}\n[participants."ru-fts/scanner"]\nroles = ["terminal"]\npublic_key = "firm.key.pub"\n'
    )
    assert "ru-fts/scanner: a terminal needs its `steps`" in apply(status=2)

    apply('roles = ["terminal"]\n', 'roles = ["terminal"]\nsteps = ["control"]\n')
