"""Seeded years of lots, checked against each truck's true standing."""

import json
import shutil

import pytest

from tests.contracts.lots.foreign_year import play_foreign_programs
from tests.support.lots.checks import play_careless_buyers, play_one_export, play_seed
from tests.support.paths import TESTS
from tests.support.releases.history import RELEASES, Checkout


def assert_true(seeds, play=play_seed):
    for seed in seeds:
        for story in play(seed).values():
            pytest.fail(f"seed {seed}\n{story}")


def test_a_few_years_hold():
    assert_true((3, 4, 25))


@pytest.mark.parametrize("first", range(0, 400, 100))
def test_many_years_hold(first):
    assert_true(range(first, first + 100))
    assert_true(range(first, first + 100), play_one_export)


def test_a_few_years_of_careless_buyers_hold():
    assert_true((0, 1), play_careless_buyers)


def test_many_years_of_careless_buyers_hold():
    assert_true(range(100), play_careless_buyers)


def release_with_this_model(commit, folder):
    release = Checkout(commit, folder)
    for name in ("contracts/lots", "support"):
        shutil.copytree(TESTS / name, folder / "tests" / name, dirs_exist_ok=True)
    # These releases lack the containment of errors, which this plugin patches.
    (folder / "tests/support/plugins/contained_errors.py").write_text("")
    return release


def test_the_model_finds_the_faults_of_release_0_10_0(tmp_path):
    release = release_with_this_model("6d0e126a", tmp_path)
    release.python(
        "-m", "tests.contracts.lots", "--first", 13, "--seeds", 3, "--careless-buyers", "--json", "broken.json"
    )
    broken = json.loads((tmp_path / "broken.json").read_text())
    assert broken.keys() >= {"yes with returned goods", "no without a fault of its own (figures)"}


def test_the_seeds_in_which_masses_once_ended_a_refusal_hold():
    assert_true((43, 68), play_one_export)


def test_the_model_finds_the_faults_of_release_0_9_0(tmp_path):
    release = release_with_this_model("3b5e5db3", tmp_path)
    release.python("-m", "tests.contracts.lots", "--first", 40, "--seeds", 10, "--one-export", "--json", "broken.json")
    assert json.loads((tmp_path / "broken.json").read_text()).keys() >= {
        "yes with refused goods",
        "yes with returned goods",
        "a false no in nobody's queue",
    }


def test_the_model_finds_the_faults_of_release_0_8_0(tmp_path):
    release = release_with_this_model(RELEASES["0.8.0"], tmp_path)
    release.python("-m", "tests.contracts.lots", "--seeds", 30, "--without-activation", "--json", "broken.json")
    assert json.loads((tmp_path / "broken.json").read_text()).keys() >= {
        "no without a fault of its own (import)",
        "yes with refused goods",
        "yes with bad document",
        "another truck's news stops a routine start",
        "no without a fault of its own (document)",
        "a false account",
    }


def test_a_few_years_of_foreign_programs_hold():
    assert_true((0, 1, 408), play_foreign_programs)


def test_many_years_of_foreign_programs_hold():
    assert_true(range(500), play_foreign_programs)


def test_foreign_programs_break_the_promises_under_declaration_5():
    assert {promise for seed in range(8) for promise in play_foreign_programs(seed, version=5)} >= {
        "yes with refused goods",
        "yes with destroyed goods",
        "a tonne does not count once",
        "not_shown without a refusal",
        "sealed prices published by customs",
        "sealed parties published by customs",
        "sealed prices published by the declarant",
    }
