"""A real gateway and a real lane stop a held truck after a backlog, a restart and the loss of the storage."""

import asyncio
import secrets
import shutil
import time
from contextlib import AsyncExitStack, suppress
from functools import partial

import pytest

from comity._api.protocol.lanes import MAX_HOLDS
from comity._ledger.statement import sign_statement
from comity._nodes.config import load_gateway_config
from comity._nodes.demo.lanes.trucks import CARRIER, EXIT
from comity._nodes.demo.participants import eventually
from comity.client import ClientError
from tests.api.gateway.storage.seaweed_support import configure_sharing
from tests.support.commands import run_command
from tests.support.harnesses.validator_processes import required_binding
from tests.support.lanes.two_gateways import OFFICER, Site
from tests.support.load.started_trucks import started_truck
from tests.support.waiting import PATIENCE_S

HOLD = {"code": "customs_hold"}
TRIPS = 21
HOLDS_ON_EACH = MAX_HOLDS // (TRIPS - 1)


async def hold_many(cast):
    """Sign more holds than the limit for unsigned ones, and return their trucks."""
    trucks = await asyncio.gather(*(started_truck(cast, number) for number in range(1, TRIPS + 1)))
    fields = {"kind": "escort.incident", "iss": OFFICER, "payload": HOLD, "iat_s": int(time.time())}
    sign = partial(sign_statement, cast.keys[OFFICER], genesis_sha256=required_binding(cast.running.network), **fields)
    for truck in trucks:
        raws = [sign(sub=truck.mrn, cti=secrets.token_bytes(16)).raw for _ in range(HOLDS_ON_EACH)]
        assert [each for each in await cast.client(OFFICER).submit_many(raws) if isinstance(each, ClientError)] == []
    return trucks


async def next_trip_of_held_tractor(cast):
    """Return a trip that only the gateway's hold stops: its own record is clean."""
    held = await started_truck(cast, 101)
    await cast.submit(OFFICER, "escort.incident", held.mrn, HOLD)
    await cast.submit(OFFICER, "escort.end", held.mrn, {"result": "aborted", "reason_code": "inspection"})
    return await started_truck(cast, 102, held.marks["plate"])


async def start_and_ask_for_passes(site, truck):
    """Ask from the gateway's first moment until it is ready, and return the passes that it has issued."""
    first, passes = site.gateways[0], []
    first.launch()

    async def ask():
        with suppress(ClientError):
            passes.append(await site.casts[0].client(CARRIER).crossing_pass(truck.mrn))
        return await first.readiness()

    await eventually("a ready gateway", ask)
    return passes


async def held_trips(gateway):
    return {each.get("movement") for each in (await gateway.command("holds"))["trucks"]}


def lose_storage(config, shared):
    shutil.rmtree(load_gateway_config(config).attachments.directory)
    if shared:
        config.write_text(config.read_text().replace(shared.schema, f"{shared.schema}new"))
    run_command("backup", "confirm", "--accept-store", "--config", config, status=0)


@pytest.mark.processes
@pytest.mark.parametrize("database", ["sqlite", "postgresql"])
async def test_a_held_truck_is_stopped_whatever_its_gateway_has_missed(tmp_path, request, database):
    shared = request.getfixturevalue("shared") if database == "postgresql" else None
    async with AsyncExitStack() as stack:
        site = Site(stack, tmp_path)
        await site.start(lambda config: shared and configure_sharing(config, shared))
        (first, second), cast = site.gateways, site.casts[1]

        first.kill()
        many = await hold_many(cast)
        tractor = await next_trip_of_held_tractor(cast)
        assert await start_and_ask_for_passes(site, tractor) == []
        assert await held_trips(first) >= {each.mrn for each in many}

        first.kill()
        await first.start()
        second.kill()
        cast = site.casts[0]
        async with site.lane(EXIT, "exit", [first]) as lane:
            newest = await started_truck(cast, 103)
            await first.command("hold", newest.mrn, "--note", "a tip")
            await site.until_lanes(0, newest, "confirmed")
            await site.drive_until_stopped(lane, "exit", newest)
            await first.command("resume", newest.mrn)
            await asyncio.wait_for(lane.opened.wait(), PATIENCE_S)
        await cast.submit(OFFICER, "escort.resume", many[0].mrn, {"reason_code": "checked"})
        assert many[0].mrn not in await held_trips(first)

        first.kill()
        await asyncio.to_thread(lose_storage, first.config, shared)
        assert await start_and_ask_for_passes(site, tractor) == []
        await eventually("a condition", first.readiness, lambda text: "holds_restored" in text)
        assert await held_trips(first) & {each.mrn for each in (*many, newest)} == {each.mrn for each in many[1:]}
        async with site.lane(EXIT, "new", [first]) as lane:
            await site.drive_until_stopped(lane, "new", tractor)
