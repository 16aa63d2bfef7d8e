"""The report agrees with the other commands, and names what was planted in a month and nothing else."""

import json
import re
import sqlite3
from collections import Counter
from contextlib import closing
from pathlib import Path
from statistics import median_low

import pytest

from comity._api.messages import LANGUAGES
from tests.border_day.month import Month
from tests.border_day.month_trial import found_and_planted, undervalued_in
from tests.support.commands import run_command
from tests.support.harnesses.signed_chain import POLICY, crossed
from tests.support.nodes.light_install import run_light
from tests.support.nodes.report import body_of, headlines, listed, part, rows_of, text_of
from tests.support.paths import ROOT

SAMPLE = ROOT / "docs/examples/archive", "--policy", ROOT / "docs/examples/archive.trust"


@pytest.fixture(autouse=True)
def in_a_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def report(*arguments):
    run_command("audit", *arguments, "--jobs", 1, "--html", "page", status=0)
    return body_of(Path("page"))


def test_the_first_page_sets_the_figures_against_the_goals_and_leads_to_the_crossings():
    body = report(*SAMPLE, "--target", 365_000, "--baseline", 146, "<b>A study</b>")
    text = text_of(part(body, "summary"))
    assert headlines(body)[0] == "381.7 t"
    assert "97.3 % of the period's target of 392.4 t" in text, "the sample ends at 09:25"
    assert "baseline of 2 h 26 min" in text
    assert "<b>A study</b>" in text
    assert all(part(body, link.get("href")[1:]) is not None for link in body.iter("a"))
    assert len(rows_of(part(body, "day-2026-12-29"))) == 19
    assert f"Crossings: {19 - len(rows_of(part(body, 'aided')))} of 19" in text
    troubles = [row[2] for row in rows_of(part(body, "movements"))]
    assert troubles[0] == "Lost 10,000 kg; weighed 15,000 kg instead of 25,000 kg"
    assert "difference 2,000 kg" in troubles[3]
    assert not re.search(r"\d [gt]\b", " ".join(troubles))


def test_a_resumed_audit_has_the_figures_of_the_whole_log():
    whole = headlines(report(*SAMPLE, "--save", "saved"))
    assert headlines(report(*SAMPLE, "--since", "saved")) == whole


def test_a_ledger_from_before_timelines_has_its_times_too():
    crossed().export_for_audit(Path("archive"))
    Path("policy").write_bytes(POLICY)
    counts = {row[0]: row[1] for row in rows_of(report("archive", "--policy", "policy")) if len(row) == 4}
    intervals = "until the exit side offers the truck", "waiting for the entry side's answer", "at the border in all"
    assert [counts[interval] for interval in intervals] == ["1"] * 3


@pytest.mark.parametrize("language", LANGUAGES[1:])
def test_the_first_page_is_translated(language):
    assert not re.search("[a-z]{2}", text_of(part(report(*SAMPLE, "--language", language), "summary")))


def test_the_sides_are_named_by_their_countries_in_a_period_too():
    body = report(*SAMPLE, "--from", 30, "--language", "ru")
    *main_goods, rest = rows_of(part(body, "trade"))
    assert rest[0] == "Прочие товары"
    assert {row[1] for row in main_goods} == {"Казахстан", "Китай"}
    assert "Казахстан" in text_of(part(body, "traffic"))


def short_report(folder, trucks):
    Month(folder, homes=("kz",), carriers=1).play(1, trucks).write(folder / "month")
    return report(*archive_of(folder / "month", "kz-kgd"))


def test_a_section_with_too_few_trips_says_so_in_one_line(tmp_path):
    body = short_report(tmp_path, 2)
    for anchor, needed in (("scales", 60), ("carriers", 5)):
        _, line = part(body, anchor)
        assert f"needs {needed} fully weighed trips, and the busiest has 2." in line.text


def test_a_thief_without_peers_is_not_compared_but_has_its_mean_loss(tmp_path):
    (row,) = rows_of(part(short_report(tmp_path, 5), "carriers"))
    loss_kg = re.fullmatch(r"not compared \(too few carriers\); mean loss (\d+) kg a trip", row[-1])[1]
    assert int(loss_kg) == pytest.approx(300, abs=40)


@pytest.fixture(scope="module")
def month(tmp_path_factory):
    folder = tmp_path_factory.mktemp("month")
    Month(tmp_path_factory.mktemp("lanes")).play().write(folder)
    return folder


def archive_of(month, side):
    return month / side, "--policy", month / f"{side}.trust"


def test_both_sides_name_what_was_planted_in_a_month_and_nothing_else(month):
    truth = json.loads((month / "truth.json").read_text())
    trips = truth["trips"].values()
    pages = []
    for side in ("kz-kgd", "cn-gacc"):
        opening = "--attachment", month / "envelopes", "--envelope-key", month / f"{side}.envelope.key"
        result = run_light("audit", *archive_of(month, side), "--html", "page", "--values", "annex", *opening)
        assert result.returncode == 0, result.stderr
        body = body_of(Path("page"))
        annex = body_of(Path("annex"))
        pages.append([text_of(element) for element in (*body.findall("section"), *body.findall("figure"), annex)])
    assert pages[0] == pages[1]

    assert listed(body, "scales") == [truth["scale"]]
    assert listed(body, "carriers") == [truth["carrier"]]
    lanes = part(body, "lanes")
    behind_lanes = [len(found.text.split()) for found in lanes.findall("details/div/p")]
    assert behind_lanes == [int(row[1]) for row in rows_of(lanes)]
    behind_trade = [ucr for found in part(body, "trade").findall("details/div/p") for ucr in found.text.split()]
    assert sorted(behind_trade) == sorted(trip["ucr"] for trip in trips)
    first_page = text_of(part(body, "summary"))
    assert re.findall(r"\w+/\w+/[\w-]+", first_page) == [truth["scale"], truth["carrier"]]
    assert undervalued_in(annex) == set(truth["undervalued"])
    gap_cents = sum(int(re.sub("[^-0-9]", "", row[3])) for row in rows_of(part(annex, "goods")))
    in_dollars = [trip for trip in trips if trip["import_currency"] == "USD"]
    assert gap_cents == sum(min(0, trip["import_cents"] - trip["export_cents"]) for trip in in_dollars)
    assert {row[-1] for row in rows_of(part(annex, "higher"))} == {"FCA"}
    verdicts = Counter(trip["in_order"] for trip in trips)
    assert f"In order: {verdicts['yes']} " in first_page
    for text in (first_page, result.stdout):
        assert f"a second source for one officer's answer: {verdicts['not_yet']}" in text

    with_key = Path("page").read_bytes()
    report(*archive_of(month, side))
    assert Path("page").read_bytes() == with_key, "so no sealed value is in it"

    found, planted = found_and_planted(month, carriers=6)
    assert found == planted, "each planted value is in one month's total"
    assert rows_of(part(body_of(month / "2027-01-annex.html"), "repeated"))


def test_a_week_has_the_figures_of_the_traffic_and_the_tables(month):
    week = *archive_of(month, "kz-kgd"), "--from", "2026-12-03", "--to", "2026-12-09"
    opening = "--attachment", month / "envelopes", "--envelope-key", month / "kz-kgd.envelope.key"
    body = report(*week, "--tables", "t", "--values", "annex", *opening)
    traffic = json.loads(run_command("traffic", *week, "--no-index", "--json", status=0).stdout)
    text = text_of(part(body, "summary"))
    assert f"Crossings: {traffic['unaided']} of {traffic['trucks']}" in text
    assert "Days counted: 7." in text
    tonnes, wait, *_ = headlines(body)
    assert float(tonnes[:-2].replace(",", "")) == pytest.approx(traffic["mass_g"] / 1e6, abs=0.051)
    with closing(sqlite3.connect("t.sqlite")) as database:
        waits = database.execute("SELECT border_wait_s FROM movements WHERE handed_over_at >= '2026-12-03'").fetchall()
        assert database.execute("SELECT count(value_minor) FROM imports").fetchone() == (0,)
    minutes, seconds = divmod(median_low(waits)[0], 60)
    assert wait == f"{minutes} min {seconds} s".removesuffix(" 0 s")
    assert listed(body, "scales") == [], "the scale drifts only later"
    assert "2026-12-02" not in " ".join(map(text_of, body.iter("svg")))
