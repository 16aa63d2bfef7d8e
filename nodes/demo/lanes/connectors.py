"""Runs `comity connect run` for an authority's system, with every routine step turned on."""

import json
from pathlib import Path

from comity._api.connect.config import ROUTINE_STEPS
from comity._nodes.demo.lanes.trucks import CARRIER, SHUTTLES, YARD_PLACES
from comity._nodes.demo.participants import Participants
from comity._nodes.demo.processes import NodeProcess, comity_command


def connector_process(cast: Participants, who: str, folder: Path) -> NodeProcess:
    """Write the connector's file into a new folder, and return its process, which has not started."""
    side = next(each for each in cast.running.network.authorities if each.name == cast.side_of(who))
    settings = {
        "gateway": cast.running.url(side.name),
        "policy": str(side.policy.with_suffix(".trust")),
        "participant": who,
        "key": str(side.key("system")),
        "data": "data",
    }
    lines = [f"{name} = {json.dumps(value, ensure_ascii=False)}\n" for name, value in settings.items()]
    lines += [f"[routine.{step}]\n" for step in ROUTINE_STEPS]
    lines.append(f"[routine.plan.yards]\n{json.dumps(CARRIER)} = {json.dumps([*YARD_PLACES.values()])}\n")
    lines.append(f"[routine.plan.trucks]\n{json.dumps(CARRIER)} = {json.dumps(SHUTTLES)}\n")
    folder.mkdir()
    file = folder / "connect.toml"
    file.write_text("".join(lines), encoding="utf-8")
    return NodeProcess(folder.name, comity_command("connect", "run", str(file)), folder / "connect.log")
