"""Founding with a corridor file, and without one."""

import pytest

from comity._contracts.corridors.file import format_corridor_file, parse_corridor_file, read_corridor_file
from comity._contracts.corridors.in_force import pilot_corridor
from comity._contracts.corridors.plausibility import corridor_warnings
from comity._ledger.tlog.entry import Genesis
from comity._nodes.cli.corridor import corridor_change_lines
from comity._nodes.demo.middle_corridor.run import _CASPIAN
from comity._nodes.setup.packaged_files import packaged_files
from tests.support.commands import run_command
from tests.support.contracts.corridor_files import AMUR_FILE

SIDES = ("--authority", "ru-fts:RU", "--authority", "cn-gacc:CN")


def init(tmp_path, *options):
    return run_command("network", "init", tmp_path / "border", "--validators", "1", "--gateways", "0", *options)


def test_the_file_is_in_the_genesis_record(tmp_path):
    result = init(tmp_path, *SIDES, "--corridor", AMUR_FILE)
    assert (result.exit_code, result.stderr) == (0, "")
    assert "Кани-Курган" in Genesis.decode((tmp_path / "border/genesis.cbor").read_bytes()).parameters["corridor"]


def test_released_options_still_found_a_network_and_warn(tmp_path):
    result = init(tmp_path, *SIDES, "--authority", "kz-kgd:KZ")
    assert result.exit_code == 0
    assert all(each in result.stderr for each in ("RU has no border post", "RU has no time zone", "3 authorities"))


@pytest.mark.parametrize("has_file", [False, True])
def test_production_warns_unless_a_route_is_agreed(tmp_path, has_file):
    options = ["--production", "--corridor", packaged_files()["bakhty-baketu.toml"]] if has_file else ["--production"]
    terms = run_command("network", "terms", tmp_path / "terms", "--origin", "comity.example/a", *options)
    for result in (init(tmp_path, *options), terms):
        assert result.exit_code == 0
        assert ("connectors plan no trips" in result.stderr) != has_file


@pytest.mark.parametrize(
    ("options", "is_warned"),
    [
        ((), False),
        (("--validators", 2), True),
        (("--validators", 1), False),
        (("--validators", 1, "--production"), True),
    ],
)
def test_a_founding_warns_of_two_validators_a_side_and_for_production_also_of_one(tmp_path, options, is_warned):
    result = run_command("network", "init", tmp_path / "border", *options, status=0)

    assert ("needs 3 validators" in result.stderr) == is_warned


def test_only_a_corridor_may_be_longer_than_a_proposal_can_state(tmp_path):
    posts = " ".join(f"KZ/POST-{number:011}" for number in range(60))
    result = init(tmp_path, "--parameter", f"posts=CNBKT {posts}")
    assert (result.exit_code, "posts: expected at most 1024 characters" in result.stderr) == (2, True)


@pytest.mark.parametrize(
    ("options", "said"),
    [
        ((), "between CN and RU, but the authorities are of CN and KZ"),
        ((*SIDES, "--parameter", "zones=CN+0800 RU+0300"), "the corridor file decides it"),
        ((*SIDES, "--parameter", "corridor_m=100"), "needs at least 500"),
        ((*SIDES, "--contract", "escort:4"), "needs version 5 of the contract escort"),
    ],
)
def test_a_file_that_does_not_fit_is_refused_before_anything_is_written(tmp_path, options, said):
    result = init(tmp_path, "--corridor", AMUR_FILE, *options)
    assert (result.exit_code, said in result.stderr, (tmp_path / "border").exists()) == (2, True, False)


PILOT = format_corridor_file(pilot_corridor())


@pytest.mark.parametrize(
    ("old", "new", "said"),
    [
        ("46.672, 82.735", "82.735, 46.672", "check 82.735, 46.672, because the latitude comes first"),
        ("46.684, 82.771", "82.771, 46.684", "check 82.771, 46.684"),
        ("46.684, 82.771", "47.684, 82.771", "km apart: check `via`"),
        ("46.672, 82.735", "41.672, 82.735", "too far for its limits of 180 min"),
        ('"KZ/BAKHTY", "CNBKT"', '"CNBKT", "KZ/BAKHTY"', "doubles back"),
        ("46.672, 82.735", "46.697, 82.815", "the same position"),
        ("+05:00", "-05:00", "check its sign"),
        ('["kk", "ru"]', '["kz", "ru"]', "country KZ: kz is no language code"),
        ('zh = "巴克特口岸"', 'cn = "巴克特口岸"', "post KZ/BAKHTY: cn is no language code"),
        ("Baketu", "bakhty", "have the same name in en"),
        ("corridor_m = 150", "corridor_m = 1", "`corridor_m` is 1"),
        ("limit_to_border_min = 90", "limit_to_border_min = 2", "`limit_to_border_min` is 2"),
        ("+05:00", "+05:50", "is used nowhere"),
        ("Бахты", "Бахты".encode().decode("cp1251"), "the name in ru looks garbled"),
        ("Покиту", "Покиту".encode().decode("cp1252", "ignore"), "looks garbled"),
    ],
)
def test_a_likely_mistake_is_shown_to_its_author_and_to_whoever_approves(tmp_path, old, new, said):
    file = tmp_path / "corridor.toml"
    file.write_text(PILOT.replace(old, new), encoding="utf-8")
    result = run_command("network", "terms", tmp_path / "terms", "--origin", "comity.example/a", "--corridor", file)
    assert (result.exit_code, said in result.stderr) == (0, True)
    assert said in "".join(corridor_change_lines(pilot_corridor().text(), read_corridor_file(file).text()))


def test_founding_warns_of_a_likely_mistake_and_not_of_real_corridors(tmp_path):
    for corridor in (pilot_corridor(), read_corridor_file(AMUR_FILE), parse_corridor_file(_CASPIAN.read_bytes())):
        assert corridor_warnings(corridor) == []
    (tmp_path / "corridor.toml").write_text(PILOT.replace("+05:00", "-05:00"), encoding="utf-8")
    assert "check its sign" in init(tmp_path, "--corridor", tmp_path / "corridor.toml").stderr
