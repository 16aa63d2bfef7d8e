"""Checks the standard formats in a run: imports a declaration from WCO XML, and exports EPCIS and WCO documents.

It runs the commands that an operator runs: `comity import` signs and submits, and `comity export --format` writes
documents from the archive, with every server stopped.
"""

import asyncio
import json
import time
from importlib.resources import files
from typing import Any, Final

from comity._ledger.paths import matching
from comity._ledger.statement import parse_statement
from comity._nodes.demo.checks.archive import run_comity, run_together
from comity._nodes.demo.context import DemoRun
from comity._nodes.demo.delivery import Receipt, StatementDelivery
from comity._nodes.demo.network import RunningNetwork
from comity._nodes.demo.steps import require

# A sample export from Kazakhstan in WCO Data Model 3.6. The run only lodges it.
SHIPPED_COUNTRY: Final = "KZ"
SHIPPED_DOCUMENT: Final = files("comity._nodes.demo") / "scenarios" / "wheat.xml"


async def import_declaration(run: DemoRun, running: RunningNetwork) -> None:
    """Import, sign and submit the sample XML declaration, if the scenario has its declarant."""
    homes = {each.name for each in run.scenario.authorities if each.country == SHIPPED_COUNTRY}
    declarants = (each for each in run.scenario.participants.values() if "declarant" in each.roles)
    declarant = next((each for each in declarants if each.authority in homes), None)
    if declarant is None:
        return
    with run.steps.step("import", "A declaration in WCO XML is imported, signed and lodged") as step:
        await asyncio.to_thread(_import, run, running, declarant.id, declarant.authority)
        found = run.report["import"]
        kept = sum(count for fate, count in found["fates"].items() if fate not in ("nowhere", "fault"))
        step.detail = f"{found['subject']}: of {sum(found['fates'].values())} values {kept} used, each accounted for"


def _import(run: DemoRun, running: RunningNetwork, declarant: str, home: str) -> None:
    key, folder = run.places.work / "declarant.key", run.places.work / "imported"
    key.write_bytes(run.keys[declarant].to_pem())
    key.chmod(0o600)
    document = run.places.work / "wheat.xml"
    document.write_bytes(SHIPPED_DOCUMENT.read_bytes())
    ended = run_comity(
        "import", str(document), "--home", home, "--partner", run.scenario.partner(home).name, "--out", str(folder),
        "--key", str(key), "--as", declarant, "--open", "--submit", running.url(home), "--json",
    )  # fmt: skip
    require(ended.status == 0, f"comity import exited with status {ended.status}: {ended.last_output()}")
    (found,) = ended.report()["documents"]
    require(found["state"] == "final", f"{found['subject']}: expected it final, got {found['state']}")
    statement = parse_statement(matching(folder, "*.cose")[0].read_bytes())
    delivery = StatementDelivery(statement, home, time.monotonic())
    delivery.receipt = Receipt(found["index"], 0, 0)
    run.records.deliveries[statement.id] = delivery
    run.records.final += 1
    run.report["import"] = {"subject": found["subject"], "fates": found["fates"], "problems": found["problems"]}


def export_formats(run: DemoRun) -> None:
    """Export a crossing as EPCIS events, and its declaration's decisions as WCO XML, from the archive."""
    with run.steps.step("formats", "A crossing is written as EPCIS, its declaration's decisions as WCO XML") as step:
        story = max(run.script.crossings, key=lambda each: len(run.timelines[each.subject]))
        crossing = next(each for each in run.scenario.crossings if each.mrn == story.subject)
        run.places.formats.mkdir()
        epcis = run.places.formats / f"{crossing.mrn}.epcis.json"
        wco = run.places.formats / f"{crossing.declarations[0]}.wco.xml".replace("/", "~")
        policy = str(run.places.policy(run.scenario.authorities[0].name))
        export = ("export", str(run.places.archive), "--policy", policy)
        results = run_together(
            (*export, "--format", "epcis", "--movement", crossing.mrn, "--out", str(epcis)),
            (*export, "--format", "wco", "--declaration", crossing.declarations[0], "--out", str(wco)),
        )
        for name, ended in zip(("epcis", "wco"), results, strict=True):
            require(
                ended.status == 0,
                f"comity export --format {name} exited with status {ended.status}: {ended.last_output()}",
            )
        events: list[Any] = json.loads(epcis.read_bytes())["epcisBody"]["eventList"]
        entries = {event["comity:entry"] for event in events}
        expected = {mark.index for mark in run.timelines[crossing.mrn] if mark.kind.startswith("escort.")}
        require(entries == expected, f"{crossing.mrn}: EPCIS covers entries {sorted(entries)}, not {sorted(expected)}")
        run.report["formats"] = {"epcis": f"formats/{epcis.name}", "wco": f"formats/{wco.name}"}
        step.detail = f"{len(events)} events of {len(entries)} statements on {crossing.mrn}"
