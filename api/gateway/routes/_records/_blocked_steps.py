"""Adds to the description of a record what keeps its awaited step from being accepted, whatever its payload."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from comity.api.gateway._access.access import Principal
from comity.api.gateway._records.summaries import Found
from comity.api.gateway.core import Gateway
from comity.api.gateway.routes._remote_state import evaluate
from comity.contracts.escort._rules.queries import start_obstacles
from comity.contracts.kernel.parameters import Parameters
from comity.contracts.kernel.working_set import WorkingSet


async def add_obstacles(
    gateway: Gateway, caller: Principal, rows: Sequence[dict[str, Any]], found: Sequence[Found]
) -> None:
    """Give `obstacles` to the rows of trucks that wait to start. A later step records its obstacles as findings."""
    waiting = [(row, record) for row, (_, record, _) in zip(rows, found, strict=True) if _awaits_start(row)]
    if not waiting or not caller.sees_all:
        return
    time_ms = int(gateway.access.now_s * 1000)

    def read(working: WorkingSet, parameters: Parameters) -> list[list[dict[str, Any]]]:
        return [
            [
                {
                    "event": "start",
                    "kind": str(each.kind),
                    "subject": each.subject or None,
                    "summary": each.summary or None,
                    "recognition_by": unrecognised.partner if unrecognised else None,
                    "version": unrecognised.version if unrecognised else None,
                }
                for each, unrecognised in start_obstacles(working, parameters, time_ms, record)
            ]
            for _, record in waiting
        ]

    for (row, _), obstacles in zip(waiting, await evaluate(gateway, read), strict=True):
        row["obstacles"] = obstacles


def _awaits_start(row: dict[str, Any]) -> bool:
    return row["contract"] == "escort" and any(task["event"].split()[0].rstrip(",") == "start" for task in row["tasks"])
