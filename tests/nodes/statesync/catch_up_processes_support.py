"""Helpers that `test_catch_up_processes` shares with other tests."""

from __future__ import annotations

from tests.nodes.network import Processes

TAIL_ENTRIES = 16


def keep_a_short_order(processes: Processes) -> None:
    for each in processes.network.validators:
        with each.config.open("a") as file:
            file.write(f"\n[tuning]\norder_tail_entries = {TAIL_ENTRIES}\n")


async def said(processes: Processes, name: str, event: str) -> bool:
    return any(each.get("event") == event for each in processes.events(name))
