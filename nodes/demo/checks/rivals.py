"""Checks that a carrier and its yard can neither read nor change the trips of a rival."""

import secrets
import time
from collections.abc import Iterator
from typing import Any

from comity._contracts.kernel.trip_references import request_id
from comity._ledger.binding import genesis_sha256_of
from comity._ledger.statement import sign_statement
from comity._nodes.demo.authoring.scenario import Crossing, Scenario
from comity._nodes.demo.context import DemoRun
from comity._nodes.demo.network import RunningNetwork
from comity._nodes.demo.steps import CheckFailed, format_count
from comity.client import AsyncClient, NotFound, RejectedStatement, TokenSigner

_ORDER = {"vehicle": "KZ/000ABC18", "manned": True, "empty": True}


def _attempts(scenario: Scenario) -> Iterator[tuple[str, Crossing]]:
    """Yield each carrier and yard, with one trip of each rival that leaves by the same post."""
    trips = {(scenario.departure(each).name, scenario.trucks[each.truck].carrier): each for each in scenario.crossings}
    carriers = {each.carrier for each in scenario.trucks.values()}
    for (post, carrier), crossing in trips.items():
        side, own_yard = scenario.posts[post].authority, scenario.yard(post, carrier)
        for rival in sorted(carriers - {carrier, crossing.receiver}):
            if scenario.participants[rival].authority == side:
                yield rival, crossing
                if (yard := scenario.yard(post, rival)) and yard != own_yard:
                    yield yard.id, crossing


async def check_rivals(run: DemoRun, running: RunningNetwork) -> None:
    attempts = list(_attempts(run.scenario))
    if not attempts:
        return
    with run.steps.step("rivals", "No carrier or yard can read or change a rival's trip") as step:
        for rival, crossing in attempts:
            await _try(run, running, rival, crossing)
        step.detail = f"{format_count(2 * len(attempts), 'attempt')} refused"


async def _try(run: DemoRun, running: RunningNetwork, rival: str, crossing: Crossing) -> None:
    who, key = run.scenario.participants[rival], run.keys[rival]
    signer = TokenSigner(key, participant=rival, origin=running.network.origin, authority=who.authority)
    mrn, owner = crossing.mrn, run.scenario.trucks[crossing.truck].carrier
    # The trip's own yard may still report a mass, and its own carrier may use that order number.
    payload: dict[Any, Any] = {"mass_g": 20_000_000}
    kind, subject = "escort.read", mrn
    if "carrier" in who.roles:
        kind, subject, payload = "trip.request", request_id(owner, "1001"), {**_ORDER, "departure": who.authority}
    change = sign_statement(
        key,
        kind=kind,
        iss=rival,
        sub=subject,
        iat_s=int(time.time()),
        cti=secrets.token_bytes(16),
        payload=payload,
        genesis_sha256=genesis_sha256_of(running.network.genesis.read_bytes()),
    )
    async with AsyncClient(running.url(who.authority), signer=signer) as client:
        for what, attempt in (("read", lambda: client.movement(mrn)), ("change", lambda: client.submit(change.raw))):
            try:
                await attempt()
            except NotFound, RejectedStatement:
                continue
            raise CheckFailed(f"{rival} could {what} a trip of {owner}")
