"""Runs the scenario `farm-goods` with the network, the steps and the report of every other demo."""

import contextlib
from typing import Final

from comity._contracts.corridors.in_force import pilot_corridor
from comity._ledger.paths import is_file
from comity._nodes.demo.authoring.scenario import Scenario
from comity._nodes.demo.checks.after_shutdown import audit_archive
from comity._nodes.demo.checks.archive import run_comity
from comity._nodes.demo.context import DemoRun
from comity._nodes.demo.farm_goods.corridor import Corridor
from comity._nodes.demo.farm_goods.freight import (
    CN,
    WHEAT_HEALTH,
)
from comity._nodes.demo.farm_goods.story import tell
from comity._nodes.demo.farm_goods.verdicts import verify_as_bank
from comity._nodes.demo.network import RunningNetwork
from comity._nodes.demo.programs import play_program, program_scenario
from comity._nodes.demo.steps import require
from comity._nodes.setup.provisioning.rehearsal_network import Network

FARM_GOODS: Final = "farm-goods"


def farm_goods_scenario() -> Scenario:
    parameters: dict[str, int | str] = {"corridor": pilot_corridor().text(), "effect_lead_blocks": 1}
    return program_scenario(
        FARM_GOODS, "Wheat and beef cross with their documents, and freight comes from China", parameters
    )


async def run_farm_goods(run: DemoRun) -> Network:
    return await play_program(run, _tell)


async def _tell(run: DemoRun, running: RunningNetwork) -> None:
    async with contextlib.aclosing(Corridor(run, running)) as corridor:
        await tell(corridor)


def check_farm_goods(run: DemoRun, network: Network) -> None:
    """Verify the saved files and audit the archive, with every server stopped."""
    with run.steps.step("verify", "Status proofs and crossing certificates verify offline") as step:
        files = sorted(path for path in run.places.papers.iterdir() if is_file(path))
        ended = run_comity(
            "verify", *map(str, files), "--require", "authentic", "--policy", str(run.places.policy(CN)), "--json"
        )
        require(ended.status == 0, f"comity verify exited with status {ended.status}: {ended.last_output()}")
        verified = {file.name: each for file, each in zip(files, ended.report()["proofs"], strict=True)}
        lists = (each.get("documents") or each.get("visible_documents", ()) for each in verified.values())
        named = {document["id"] for each in lists for document in each}
        # Only its own readers get an import permit's number.
        issued = {each["id"] for each in run.report["documents"] if not each["id"].startswith("quota/")}
        require(named >= issued, f"the crossing certificates do not name {sorted(issued - named)}")
        certificate = verified[WHEAT_HEALTH.id.replace("/", "-") + ".status-proof"]["summary"]
        require("exhausted" in certificate, f"the proof of the plant certificate says: {certificate}")
        run.report["papers"] = {"files": [f"papers/{name}" for name in verified], "printed": None}
        step.detail = f"{len(files)} files; {certificate}"
        step.summary = f"{len(files)} status proofs and crossing certificates verify offline"
    verify_as_bank(run)
    audit_archive(run, network)
