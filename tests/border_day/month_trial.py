"""Audits simulated months with one to six carriers a side, and compares the report and its annex with the truth.

The exit status is 1 if anything that was planted is missed, or anything honest is named.
"""

import argparse
import json
import re
import sys
import tempfile
from pathlib import Path

from comity._contracts.queries.figures.peers import MIN_CARRIERS
from tests.border_day.month import RATES, Month
from tests.commands import run_command
from tests.nodes.cli.archives.report_support import body_of, listed, part, rows_of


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


def main():
    parser = argparse.ArgumentParser(prog="python -m tests.border_day.month_trial", description=__doc__)
    for name, default in (("seed", 600), ("months", 6)):
        parser.add_argument(f"--{name}", type=int, default=default)
    given = parser.parse_args()
    status = 0
    for seed in range(given.seed, given.seed + given.months):
        carriers = 1 + seed % 6
        with tempfile.TemporaryDirectory() as lanes, tempfile.TemporaryDirectory() as folder:
            Month(Path(lanes), seed, carriers=carriers).play().write(Path(folder))
            found, planted = found_and_planted(Path(folder), carriers)
        wrong = {name: value for name, value in found.items() if value != planted[name]}
        result = f"WRONG: {wrong}" if wrong else "as planted"
        print(f"seed {seed}, {carriers} carriers, {len(planted['values'])} values: {result}", flush=True)  # noqa: T201
        status |= bool(wrong)
    return status


if __name__ == "__main__":
    sys.exit(main())
