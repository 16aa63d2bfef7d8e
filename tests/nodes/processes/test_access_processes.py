"""Read access on a running network matches docs/reference/access.md, with real validators, gateways and sockets."""

import asyncio
from difflib import unified_diff
from pathlib import Path

import pytest

from tests.support.access import outsiders
from tests.support.access.running import (
    SOON_MS,
    RunningBook,
    end_the_story,
    prepare,
    running_gateways,
    start_with_old_terminals,
)
from tests.support.access.story import AccessStory
from tests.support.access.table import NAME, PAGE, leave, rendered, table_of
from tests.support.harnesses.validator_processes import ValidatorClient, make_older_network, wait_ready
from tests.tools.docgen.tables import fill

DOCUMENT = Path(__file__).resolve().parents[3] / PAGE


@pytest.mark.processes
async def test_a_running_network_answers_everybody_as_documented(tmp_path: Path) -> None:
    processes = make_older_network(tmp_path / "border", validators_per_authority=1)
    prepare(processes.network)
    start_with_old_terminals(processes)
    try:
        names = [each.name for each in processes.network.validators]
        await wait_ready(processes.network, names)
        async with running_gateways(processes) as gateways, ValidatorClient(processes.network, names[0]) as validator:
            loop = asyncio.get_running_loop()
            story = await asyncio.to_thread(
                lambda: AccessStory(RunningBook(processes.network, validator, loop), SOON_MS)
            )
            await asyncio.to_thread(outsiders.extend, story)
            await leave(gateways, story)
            await end_the_story(processes, story.book, gateways)
            table = await table_of(gateways, story)
    finally:
        for name in list(processes.running):
            processes.kill(name)
    page = DOCUMENT.read_text(encoding="utf-8")
    found = fill(page, NAME, iter(rendered(table)))
    differences = "\n".join(unified_diff(*(text.replace("<br>", "\n").splitlines() for text in (page, found))))
    assert found == page, differences
