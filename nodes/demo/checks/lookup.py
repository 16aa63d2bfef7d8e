"""Searches for identifiers at the gateways of both sides, compares the answers byte by byte, and measures the time."""

import asyncio
from collections.abc import Iterable
from typing import Any

from comity._contracts.queries import dwell
from comity._nodes.demo.checks.archive import archive_size, run_comity
from comity._nodes.demo.context import DemoRun
from comity._nodes.demo.network import RunningNetwork
from comity._nodes.demo.steps import CheckFailed, format_count, require
from comity.client import AsyncClient


async def check_lookups(run: DemoRun, running: RunningNetwork) -> None:
    """Check that each identifier of a movement finds it, at both gateways and on the command line."""
    with run.steps.step("find", "Every crossing is found from each of its identifiers, on both sides") as step:
        sides = (_find_crossings(run, authority, client) for authority, client in running.readers.items())
        count = sum(await asyncio.gather(*sides))
        step.detail = f"{format_count(count, 'look-up')} of {format_count(len(run.script.crossings), 'crossing')}"


async def _find_crossings(run: DemoRun, authority: str, client: AsyncClient) -> int:
    """Look up every identifier at one gateway, and return how many there are."""
    count = 0
    for story in run.script.crossings:
        key = f"escort/{story.subject}"
        found = [each async for each in client.find(story.subject, kind="mrn")]
        # other records, such as a certificate, may match too
        own = next(each for each in found if each["key"] == key)
        asked = list(_identifiers(own["identifiers"]))
        answers = await asyncio.gather(*(_keys(client, kind, text) for kind, text in asked))
        for (kind, text), keys in zip(asked, answers, strict=True):
            require(key in keys, f"{authority}: {kind} {text} does not lead to {key}, but to {sorted(keys)}")
        count += len(asked)
    return count


async def _keys(client: AsyncClient, kind: str, text: str) -> set[str]:
    """Look up an identifier, and check that the gateway guesses its kind."""
    named = {each["key"] async for each in client.find(text, kind=kind)}
    guessed = {each["key"] async for each in client.find(text)}
    require(named <= guessed, f"{kind} {text} is not recognised by its form")
    return named


def _identifiers(known: dict[str, Any]) -> Iterable[tuple[str, str]]:
    yield "mrn", known["mrn"]
    yield "vehicle", known["vehicle"]
    if known["truck"]:  # a truck with a driver may have no device
        yield "truck", known["truck"]
    yield from (("container", text) for text in known["containers"])
    yield from (("seal", text) for text in known["seals"])
    for declaration in known["declarations"]:
        yield "ucr", declaration["ucr"]
        yield from (("number", text) for text in declaration["numbers"].values() if text)


async def compare_dwell_times(run: DemoRun, running: RunningNetwork) -> None:
    """Check that both gateways and the archive give byte-identical dwell times."""
    with run.steps.step("dwell", "Both sides and the archive give the same dwell times") as step:
        size = archive_size(run.places.archive)
        shown = {
            authority: dwell.encode_report(await client.dwell_times(size=size))
            for authority, client in running.readers.items()
        }
        require(len(set(shown.values())) == 1, f"the two sides measure differently: {shown}")
        home = run.scenario.authorities[0].name
        policy = str(run.places.policy(home))
        ended = await asyncio.to_thread(
            run_comity,
            "dwell",
            str(run.places.archive),
            "--policy",
            policy,
            "--size",
            str(size),
            "--no-index",
            "--json",
        )
        if ended.status != 0:
            raise CheckFailed(f"comity dwell exited with status {ended.status}: {ended.last_output()}")
        require(ended.output.encode() == shown[home] + b"\n", "the archive gives other dwell times than the gateways")
        figures = ended.report()["figures"]
        require(bool(figures), "nothing was measured at the border")
        run.report["dwell_times"] = ended.report()
        passages = max(each["all"]["count"] for each in figures)
        step.detail = f"{len(figures)} intervals, up to {format_count(passages, 'passage')} each, the same to the byte"
