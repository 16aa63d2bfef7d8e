"""`comity trade`: the sums of an archive, against those that a validator keeps while it executes."""

import json
from pathlib import Path
from typing import Any

import pytest

from comity._api.gateway.models.records import TradeFigure
from comity._contracts.queries.trade import TradeTotal, document
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_UNAVAILABLE, EXIT_USAGE
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.harnesses.signed_chain import CROSSED, DECLARED, POLICY, SignedChain, Step
from tests.support.ledger.corridor import ORIGIN
from tests.support.nodes.light_install import run_light
from tests.support.nodes.state_lists import ListedChain, lodging


@pytest.fixture(scope="module")
def book(tmp_path_factory: pytest.TempPathFactory) -> tuple[ListedChain, Path, dict[int, list[TradeTotal]]]:
    """A ledger, its archive, and the validator's totals at each size."""
    book = ListedChain()
    book.whole()
    said = {}
    for step in [lodging(900), *DECLARED, *CROSSED]:
        book.send(step)
        said[book.size] = book.lists.trade("2000-01", "2099-12")
    folder = tmp_path_factory.mktemp("trade")
    book.export(folder / "archive")
    (folder / "a.policy").write_bytes(POLICY)
    return book, folder, said


def test_an_archive_gives_the_figures_of_a_validator_at_every_size(
    book: tuple[ListedChain, Path, dict[int, list[TradeTotal]]],
) -> None:
    _, folder, said = book
    sizes = [size for size, before in zip(list(said)[1:], said.values(), strict=False) if said[size] != before]
    assert len(sizes) >= 2, "accepted, and recognised"
    month = next(iter(said[sizes[0]])).month
    options = ("--policy", folder / "a.policy", "--from", month, "--to", month, "--allow-partial", "--json")
    for size in (sizes[0] - 1, *sizes, max(said)):
        whole = max(each for each in said if each <= size)
        found = run_command("trade", folder / "archive", *options, "--size", size)
        assert found.exit_code == EXIT_OK, found.output
        expected = document(ORIGIN, whole, month, month, [each._asdict() for each in said[whole]])
        assert json.loads(found.stdout) == expected
    assert TradeTotal._fields == tuple(TradeFigure.model_fields), "in the order in which a gateway spells them"


def test_the_light_install_shows_tonnes_of_the_year_of_the_last_block(
    book: tuple[ListedChain, Path, dict[int, list[TradeTotal]]],
) -> None:
    _, folder, said = book
    found = run_light("trade", folder / "archive", "--policy", folder / "a.policy")
    assert found.returncode == EXIT_OK, found.stderr
    last = said[max(said)][0]
    row = next(line.split() for line in found.stdout.splitlines() if line.startswith(last.month))
    tonnes = f"{last.declared_g / 1e6:,.3f}"
    assert row == [last.month, last.heading, last.home, last.partner, "1", tonnes, "1", tonnes]


def test_an_invalid_archive_gives_no_figures(
    book: tuple[ListedChain, Path, dict[int, list[TradeTotal]]], tmp_path: Path
) -> None:
    _, folder, _ = book
    policy = ("--policy", folder / "a.policy")
    for options in (("--from", "2026-01"), ("--from", "2026-02", "--to", "2026-01"), ("--size", 10**6)):
        assert run_command("trade", folder / "archive", *policy, *options).exit_code == EXIT_USAGE
    assert run_command("trade", tmp_path / "none", *policy).exit_code == EXIT_UNAVAILABLE
    for path in (folder / "archive").rglob("*"):
        if path.is_file():
            copy = tmp_path / "altered" / path.relative_to(folder / "archive")
            copy.parent.mkdir(parents=True, exist_ok=True)
            data = path.read_bytes()
            copy.write_bytes(
                data.replace(b"kz/declarant/agro", b"kz/declarant/agra") if "entries" in str(path) else data
            )
    altered = run_command("trade", tmp_path / "altered", *policy)
    assert (altered.exit_code, altered.stdout) == (EXIT_FAILED, "")


def test_goods_are_grouped_by_code_and_country_with_trucks_and_unsealed_values(tmp_path: Path) -> None:
    ledger = SignedChain()
    goods = [
        {"hs": "100199", "description": "wheat", "mass_g": 20_000_000, "value": {"amount": 500, "currency": "KZT"}},
        {"hs": "100199", "description": "wheat", "mass_g": 3_000_500, "value": {"amount": 70, "currency": "KZT"}},
        {"hs": "110100", "description": "flour", "mass_g": 1_000_000},
    ]
    several = lodging_of(c.make_ucr(2), goods=goods, value={"amount": 900, "currency": "KZT"})
    alone = lodging_of(c.make_ucr(3), value={"amount": 8, "currency": "CNY"})
    ledger.send(*DECLARED, *CROSSED, several, alone, lodging(4))
    for number in (2, 3):
        ledger.send(("declaration.register", "kz-kgd/system", c.make_ucr(number), {}))
        ledger.send(("declaration.accept", "kz-kgd/system", c.make_ucr(number), {"number": c.make_kz_number(number)}))
    ledger.export(tmp_path / "archive")
    (tmp_path / "a.policy").write_bytes(POLICY)
    options = (tmp_path / "archive", "--policy", tmp_path / "a.policy", "--goods")
    wheat, flour = json.loads(run_command("trade", *options, "--json").stdout)["figures"]
    way = {"month": wheat["month"], "origin": "KZ", "destination": "CN"}
    sums = {"declarations": 3, "mass_g": 33_000_000 * 2 + 23_000_500, "movements": 1}
    assert wheat == {**way, "hs": "100199", **sums, "valued": 2, "values": {"CNY": 8, "KZT": 570}}
    sums = {"declarations": 1, "mass_g": 1_000_000, "movements": 0}
    assert flour == {**way, "hs": "110100", **sums, "valued": 0, "values": {}}, "the invoice is for both codes"
    assert "89.000       1       2  0.08 CNY, 5.70 KZT" in run_light("trade", *options).stdout


def lodging_of(ucr: str, **content: Any) -> Step:
    kind, iss, _, payload = DECLARED[0]
    return kind, iss, ucr, {**payload, "content": c.content(containers=[], **content)}
