"""The annex lists the gaps in value, and counts whatever it could not compare."""

import pickle
import sqlite3
from contextlib import closing

import pytest

from comity._api.documents.attachments.envelope import EnvelopePrivateKey
from comity._contracts.audit.replay import ContractReplay, ObservedReplay
from tests.support.commands import run_command
from tests.support.contracts.corridor import make_cn_number
from tests.support.nodes.light_install import run_light
from tests.support.nodes.report import body_of, part, rows_of
from tests.support.paths import ROOT
from tests.support.tables.gateway import StoreClient
from tests.support.tables.values import ValuedTrade, item


@pytest.fixture
def trade(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    trade = ValuedTrade(tmp_path)
    trade.undervalued = trade.exported(item(100_000))
    trade.imported(trade.undervalued, item(40_000, hs="100199"))
    return trade


def annex(trade, *options):
    run_command("audit", *trade.archive(), "--jobs", 1, "--values", "annex", *options, status=0)
    return body_of(trade.folder / "annex")


def counts(body):
    return [int(count) for _, count in rows_of(body)]


def test_each_declaration_is_compared_or_counted_with_its_reason(trade):
    mixed = trade.exported(item(1000, 10), item(900_000, 10, "020230"))
    trade.imported(mixed, item(1000, 10))
    trade.imported(mixed, item(100_000, 10, "020230"))
    dearer, with_freight, partial, in_yuan, lost, cancelled, bare = (trade.exported(item(1000)) for _ in range(7))
    trade.imported(dearer, item(2000))
    trade.imported(with_freight, item(1100))
    trade.imported(partial, item(500, 10))
    trade.imported(in_yuan, item(7000, currency="CNY"))
    trade.imported(lost, item(1))
    trade.last_envelope.unlink()
    trade.decide("cancel_import", cancelled, number=trade.imported(cancelled, item(1)), reason="Withdrawn")
    trade.decide("declare_import", bare, number=make_cn_number(99))

    body = annex(trade, *trade.opening)
    assert counts(body) == [4, 3, 1, 1, 1, 1, 1]
    assert [found.text for found in body.findall("details/div/p")] == [cancelled, partial, lost, bare, in_yuan]
    gaps = [(row[0].split()[0], row[3]) for row in rows_of(part(body, "gaps"))]
    assert gaps == [(mixed, "-8,000.00 USD"), (trade.undervalued, "-600.00 USD")]
    assert [(row[0].split()[0], row[3]) for row in rows_of(part(body, "higher"))] == [(dearer, "10.00 USD")]
    by_goods = [(row[0], row[3]) for row in rows_of(part(body, "goods"))]
    assert by_goods == [("0202", "-8,000.00 USD"), ("8433", "-600.00 USD")]
    assert "lack 8,600.00 USD" in body.findtext("h3")
    assert (trade.folder / "annex").stat().st_mode & 0o077 == 0

    run_command("export", *trade.archive(), "--format", "csv", "--out", "t", *trade.opening, status=0)
    with closing(sqlite3.connect("t.sqlite")) as database:
        found = database.execute((ROOT / "docs/examples/queries/value-gaps.sql").read_text()).fetchall()
    assert [row[4] for row in found[:4]] == [-800_000, -60_000, 1000, 100]
    reasons = {lost: "no value", bare: "no value", in_yuan: "other currency", partial: "partial import"}
    assert dict(row[:2] for row in found[4:]) == reasons


def test_a_missing_or_foreign_key_never_looks_like_agreement(trade):
    (trade.folder / "key").write_bytes(EnvelopePrivateKey.generate().to_pem())
    assert counts(annex(trade)) == counts(annex(trade, *trade.opening)) == [0, 0, 0, 0, 1, 0, 0]


def test_a_period_compares_an_earlier_export_with_its_new_import(trade):
    earlier = trade.exported(item(1000))
    size = trade.book.chain.size
    number = trade.imported(earlier, item(1))
    body = annex(trade, *trade.opening, "--from", size)
    assert [row[0] for row in rows_of(part(body, "gaps"))] == [f"{earlier} {number}"]


@pytest.mark.parametrize(
    "options",
    [
        "--values page --html page",
        "--values files/annex --tables files",
        "--values archive/annex",
        "--values saved --save saved",
        "--values annex --envelope-key key",
        "--html page --envelope-key key --attachment files",
        "--target 5",
    ],
)
def test_options_that_would_leak_or_do_nothing_are_refused(trade, options):
    run_command("audit", *trade.archive(), *options.split(), status=2)


def test_an_invalid_archive_gets_neither_figures_nor_an_annex(trade):
    archive = trade.archive()
    (trade.folder / "archive/stray").write_text("x")
    run_command("audit", *archive, "--html", "page", "--values", "annex", *trade.opening, status=1)
    body = body_of(trade.folder / "page")
    assert [body.find("section"), body.find(".//svg")] == [None, None]
    assert not (trade.folder / "annex").exists()


def test_workers_get_no_keys():
    sent = pickle.dumps(ObservedReplay("a private key"))
    assert b"private" not in sent
    assert type(pickle.loads(sent)) is ContractReplay


def test_the_light_install_reads_the_envelopes_from_a_gateways_store(trade):
    with closing(StoreClient(trade.folder / "store")) as gateway:
        for path in (trade.folder / "files").iterdir():
            gateway.upload({bytes.fromhex(path.name): path.read_bytes()})
    result = run_light("audit", *trade.archive(), "--values", "annex", "--attachment", "store", "--envelope-key", "key")
    assert result.returncode == 0, result.stderr
    assert counts(body_of(trade.folder / "annex"))[:2] == [1, 1]


def test_less_mass_hides_no_gap_and_the_cheap_part_of_an_export_is_none(trade):
    lighter = trade.exported(item(20_000))
    trade.imported(lighter, item(5000, 19))
    cheap_part = trade.exported(item(900_000, 10), item(1000, 10))
    trade.imported(cheap_part, item(1000, 10))
    gaps = [(row[0].split()[0], row[3]) for row in rows_of(part(annex(trade, *trade.opening), "gaps"))]
    assert gaps == [(trade.undervalued, "-600.00 USD"), (lighter, "-140.00 USD")]


def test_less_mass_hides_no_gap_if_the_export_states_only_its_whole_net_mass(trade):
    counted = item(20_000) | {"mass_g": None, "quantities": [{"unit": "H87", "amount": "20"}]}
    lighter = trade.exported(counted, net_mass_g=20 * 10**6)
    trade.imported(lighter, item(5000, 19))
    gaps = [(row[0].split()[0], row[3]) for row in rows_of(part(annex(trade, *trade.opening), "gaps"))]
    assert gaps == [(trade.undervalued, "-600.00 USD"), (lighter, "-140.00 USD")]


def test_values_in_different_currencies_are_listed_by_the_rate_that_they_imply(trade):
    for imported in (
        [item(710_000_00, currency="CNY")],
        [item(15_000_000, currency="JPY")],
        [item(10_000_00, currency="CNY")],
        [item(360_000_00, 10, currency="CNY")],
        [item(100, 10, currency="CNY"), item(200, 10)],
    ):
        trade.imported(trade.exported(item(100_000_00), delivery_terms={"code": "FCA", "place": "Semey"}), *imported)
    assert [row[1:] for row in rows_of(part(annex(trade, *trade.opening), "currencies"))] == [
        ["100,000.00 USD", "10,000.00 CNY", "1 USD = 0.1 CNY", "FCA Semey"],
        ["100,000.00 USD", "710,000.00 CNY", "1 USD = 7.1 CNY", "FCA Semey"],
        ["50,000.00 USD", "360,000.00 CNY", "1 USD = 7.2 CNY", "FCA Semey"],
        ["100,000.00 USD", "1.00 CNY + 2.00 USD", "—", "FCA Semey"],
        ["100,000.00 USD", "15,000,000 JPY", "1 USD = 150 JPY", "FCA Semey"],
    ]


def test_a_later_period_counts_only_what_it_has_added_to_a_gap(trade):
    released, lowered, once_honest = (trade.exported(item(1000)) for _ in range(3))
    amounts = {released: 500, lowered: 900, once_honest: 1000}
    numbers = {ucr: trade.imported(ucr, item(amount)) for ucr, amount in amounts.items()}
    size = trade.book.chain.size
    trade.decide("release_import", released, number=numbers[released])
    for ucr in (lowered, once_honest):
        trade.decide("amend_import", ucr, number=numbers[ucr], figures=trade.figures(ucr, item(200)))
    body = annex(trade, *trade.opening, "--from", size)
    assert "lack 8.00 USD" in body.findtext("h3")
    assert [row[3] for row in rows_of(part(body, "goods"))] == ["-8.00 USD"]
    assert [row[0].split()[0] for row in rows_of(part(body, "repeated"))] == [lowered, released]
    assert "by 7.00 USD" in part(body, "repeated").findtext("h3")
