"""Founding with a corridor file, and without one."""

from __future__ import annotations

import pytest

from comity.ledger.tlog.entry import Genesis
from tests.contracts.corridors_support import AMUR_FILE
from tests.nodes.cli_support import run

SIDES = ("--authority", "ru-fts:RU", "--authority", "cn-gacc:CN")


def init(tmp_path, *options):
    return run("network", "init", tmp_path / "border", "--validators", "1", "--gateways", "0", *options)


def test_the_file_is_in_the_genesis_record(tmp_path):
    result = init(tmp_path, *SIDES, "--corridor", AMUR_FILE)
    assert (result.exit_code, result.stderr) == (0, "")
    assert "Кани-Курган" in Genesis.decode((tmp_path / "border/genesis.cbor").read_bytes()).parameters["corridor"]


def test_released_options_still_found_a_network_and_warn(tmp_path):
    result = init(tmp_path, *SIDES, "--authority", "kz-kgd:KZ")
    assert result.exit_code == 0
    assert all(each in result.stderr for each in ("RU has no border post", "RU has no time zone", "3 authorities"))


def test_only_a_corridor_may_be_longer_than_release_0_3_0_reads(tmp_path):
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
