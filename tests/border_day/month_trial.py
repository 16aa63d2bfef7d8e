"""Compares the report with the truth of simulated months that have one to six carriers a side.

`--months` go through the comparisons alone. Each of the `--audits` takes ten days around a month's end through real
lanes, contracts and audits, which needs minutes. The exit status is 1 if an audit's report differs from the truth.
"""

import argparse
import json
import re
import sys
import tempfile
from collections import Counter
from pathlib import Path

from comity._contracts.queries.dwell import DAY_MS
from comity._contracts.queries.figures.carriers import compare_carriers
from comity._contracts.queries.figures.peers import MIN_CARRIERS
from comity._contracts.queries.figures.scales import compare_scales
from tests.border_day.month import RATES, THIEF, WRONG_SCALE, Month
from tests.support.commands import run_command
from tests.support.nodes.report import body_of, listed, part, rows_of


def audit_month(folder, month, *options):
    """Return the paths of the report and of the annex."""
    page = folder / f"{month}.html"
    annex = folder / f"{month}-annex.html"
    archive = folder / "kz-kgd", "--policy", folder / "kz-kgd.trust"
    period = "--from", month, "--to", month, "--allow-partial"
    opening = "--attachment", folder / "envelopes", "--envelope-key", folder / "kz-kgd.envelope.key"
    run_command(
        "audit", *archive, *period, *opening, *options, "--jobs", 1, "--html", page, "--values", annex, status=0
    )
    return page, annex


def undervalued_in(annex):
    """Return the UCRs of the lower values, and of those whose implied rate is well below the true one."""
    rows = rows_of(part(annex, "gaps"))
    for row in rows_of(part(annex, "currencies")):
        *_, rate, currency = row[3].split()
        if float(rate) < 0.9 * RATES[currency]:
            rows.append(row)
    return {row[0].split()[0] for row in rows}


def found_and_planted(folder, carriers):
    """Return what December's report and the annexes of both months say, and what they should say."""
    truth = json.loads((folder / "truth.json").read_text())
    page, december = map(body_of, audit_month(folder, "2026-12"))
    _, january = map(body_of, audit_month(folder, "2027-01"))
    totals = [*december.findall("h3"), *january.findall("h3")]
    in_dollars = [trip for trip in truth["trips"].values() if trip["import_currency"] == "USD"]
    found = {
        "scales": listed(page, "scales"),
        "carriers": listed(page, "carriers"),
        "values": undervalued_in(december) | undervalued_in(january),
        "total": sum(int(re.sub("[^0-9]", "", total.text)) for total in totals),
    }
    planted = {
        "scales": [truth["scale"]],
        "carriers": [truth["carrier"]] if carriers >= MIN_CARRIERS else [],
        "values": set(truth["undervalued"]),
        "total": sum(max(0, trip["export_cents"] - trip["import_cents"]) for trip in in_dollars),
    }
    return found, planted


def count_listings(seeds):
    counts = Counter()
    for seed in seeds:
        carriers = 1 + seed % 6
        with tempfile.TemporaryDirectory() as lanes:
            trips = list(Month(Path(lanes), seed, carriers=carriers).weighings_only())
        counts["months"] += 1
        counts["months with three carriers or more"] += carriers >= MIN_CARRIERS
        for result in (*compare_scales(trips, 0, 2**62), *compare_carriers(trips, 0, 2**62)):
            if result.worst:
                counts[f"{result[0]} ({'planted' if result[0] in (WRONG_SCALE, THIEF) else 'HONEST'})"] += 1
    return counts


def main():
    parser = argparse.ArgumentParser(prog="python -m tests.border_day.month_trial", description=__doc__)
    for name, default in (("seed", 600), ("months", 60), ("audits", 4)):
        parser.add_argument(f"--{name}", type=int, default=default)
    given = parser.parse_args()
    for name, count in count_listings(range(given.seed, given.seed + given.months)).items():
        print(f"{name}: {count}", flush=True)  # noqa: T201
    status = 0
    for seed in range(given.seed, given.seed + given.audits):
        carriers = 1 + seed % 6
        with tempfile.TemporaryDirectory() as lanes, tempfile.TemporaryDirectory() as folder:
            month = Month(Path(lanes), seed, drift_days=(23, 25), carriers=carriers)
            month.ledger.now_ms += 23 * DAY_MS
            month.play(10).write(Path(folder))
            found, planted = found_and_planted(Path(folder), carriers)
        wrong = {name: value for name, value in found.items() if value != planted[name]}
        result = f"WRONG: {wrong}" if wrong else "as planted"
        print(f"seed {seed}, {carriers} carriers, {len(planted['values'])} values: {result}", flush=True)  # noqa: T201
        status |= bool(wrong)
    return status


if __name__ == "__main__":
    sys.exit(main())
