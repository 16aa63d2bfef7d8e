"""Runs the connector's routine steps for both authorities of a demo, in threads of this process."""

import threading
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, contextmanager
from functools import partial
from pathlib import Path
from typing import Any

from comity._api.connect.config import ROUTINE_STEPS, ConnectorConfig, Routine, RoutineRule
from comity._api.connect.routine.clerk import RoutineClerk
from comity._api.connect.session import Secrets, Session
from comity._api.connect.store import Store
from comity._api.connect.workers import LedgerWorker, WhenLedgerReady, Worker
from comity._ledger.keys.loader import private_key
from comity._nodes.demo.authoring.scenario import Participant, Scenario
from comity._nodes.demo.network import RunningNetwork

_STOP_S = 5.0
_POLL_S = 1.0


def _own_posts(scenario: Scenario, firm: Participant) -> list[str]:
    return [post.name for post in scenario.posts.values() if post.authority == firm.authority]


@contextmanager
def routine_steps(
    root: Path,
    scenario: Scenario,
    running: RunningNetwork,
    may_take: Callable[[str, Any], bool],
    rule: RoutineRule | None = None,
) -> Iterator[None]:
    """`may_take` is given an authority and a record, and can leave that record to visitors.

    Without a `rule`, any carrier may take goods that name none, and may make any participant liable.
    """
    yards = {
        firm.id: tuple(yard.place for post in _own_posts(scenario, firm) if (yard := scenario.yard(post, firm.id)))
        for firm in scenario.participants.values()
        if "carrier" in firm.roles
    }
    trucks = {firm: tuple(each.id for each in scenario.trucks.values() if each.carrier == firm) for firm in yards}
    rule = rule or RoutineRule(
        receivers=tuple(scenario.participants), needs_named_carrier=False, yards=yards, trucks=trucks
    )
    routine, stopping = Routine(dict.fromkeys(ROUTINE_STEPS, rule), cancels_unused_plans=True), threading.Event()
    with ExitStack() as stack:
        for side in running.network.authorities:
            data, trust, key = root / "routine" / side.name, side.policy.with_suffix(".trust"), side.key("system")
            system = scenario.authority(side.name).system
            config = ConnectorConfig(data, running.url(side.name), trust, system, key, data, data, routine=routine)
            session = stack.enter_context(closing(Session.open(config, Secrets(trust.read_bytes(), private_key(key)))))
            store = stack.enter_context(closing(Store(data)))
            following = LedgerWorker(session, store, stopping, lambda: None, once=False)
            reader = Worker("ledger", following, store, stopping, _POLL_S, lambda: None)
            catch_up = partial(following.wait_past, wake=reader.wake)
            clerk = RoutineClerk(routine, session, store, catch_up, partial(may_take, side.name))
            for worker in (
                reader,
                Worker(
                    "routine", WhenLedgerReady(clerk, following, session, store), store, stopping, _POLL_S, lambda: None
                ),
            ):
                worker.start()
                stack.callback(worker.join, _STOP_S)
                stack.callback(stopping.set)
        yield
