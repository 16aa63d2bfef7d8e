"""Shortens the Raft log that validator processes retain, and checks which events they have logged."""

from tests.support.harnesses.validator_processes import ValidatorProcesses

TAIL_ENTRIES = 16


def keep_a_short_order(processes: ValidatorProcesses) -> None:
    for each in processes.network.validators:
        with each.config.open("a") as file:
            file.write(f"\n[tuning]\norder_tail_entries = {TAIL_ENTRIES}\n")


async def said(processes: ValidatorProcesses, name: str, event: str) -> bool:
    return any(each.get("event") == event for each in processes.events(name))
