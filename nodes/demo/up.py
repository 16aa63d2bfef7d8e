"""The command `comity up`: two authorities with live traffic and a console each, until the user stops them.

A visitor joins with one click: the page generates a key and requests enrolment, and the demo's registrar approves every
request. In a real network, a registrar reviews each one.
"""

import asyncio
import contextlib
import shutil
import tempfile
import time
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import AsyncExitStack, ExitStack, asynccontextmanager
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Any, Final, cast

from rich.console import Console

from comity._api.documents.attachments.kinds import ENVELOPE, PHOTO
from comity._api.protocol.required_versions import refusal_text, versions_in_force
from comity._contracts.corridors.in_force import corridor_of
from comity._contracts.kernel.corridor import Corridor
from comity._contracts.kernel.machine import AGENCY
from comity._contracts.kernel.schema import PayloadError
from comity._contracts.official_documents.kinds import BY_AGENCY
from comity._contracts.queries.terminal_gaps import STEPS_REQUIRED
from comity._contracts.registry.record import MAX_KEYS
from comity._ledger.algorithms import PrivateKey
from comity._ledger.keys.loader import private_key
from comity._ledger.paths import exists
from comity._ledger.tlog.entry import Genesis, parse_entry
from comity._nodes.config.founding_parameters import DEFAULT_VALIDATORS
from comity._nodes.demo.announcements import advice_on_commands, interfaces, report_ended_servers
from comity._nodes.demo.authoring.own_corridor import OWN_ORIGIN, on_corridor, usual_authorities
from comity._nodes.demo.authoring.scenario import Scenario, shipped_scenario
from comity._nodes.demo.authoring.scenario_file import load_scenario
from comity._nodes.demo.clerks import Clerks, is_left_to_routine
from comity._nodes.demo.contexts import key_file, write_contexts
from comity._nodes.demo.dashboard import Dashboard
from comity._nodes.demo.endings import ending_signals, on_closed_output
from comity._nodes.demo.founding import found_network, pilot_scenario
from comity._nodes.demo.history import DAY_S, RecordedTraffic
from comity._nodes.demo.history_store import store_history
from comity._nodes.demo.mixed_fleet import attest_fleet, with_mixed_fleet
from comity._nodes.demo.network import READY_TIMEOUT_S, RunningNetwork
from comity._nodes.demo.participants import Participants
from comity._nodes.demo.practice_lot import without_agencies
from comity._nodes.demo.processes import NodeProcess, is_listening
from comity._nodes.demo.routine import routine_steps
from comity._nodes.demo.script_player import COSE_ALGORITHMS
from comity._nodes.demo.steps import CheckFailed
from comity._nodes.demo.traffic import TrafficCounts, TrafficGenerator, TrafficTiming
from comity._nodes.setup.provisioning.node_folders import write_new
from comity._nodes.setup.provisioning.rehearsal_network import (
    Network,
    document_statements,
    load_network,
)
from comity.client import AsyncClient, ClientError, RejectedStatement

ENROL_EVERY_S: Final = 0.3
VISITOR_KEY_MS: Final = 7 * 86_400_000
VISITOR: Final = "/visitor-"  # as they appear in the names that the page generates
HEAD_OF_POST: Final = "head"
ROLES: Final = (
    (HEAD_OF_POST, "head of post"),
    ("customs.officer", "officer"),
    ("customs.registrar", "registrar"),
    ("declarant", "declarant"),
    ("carrier", "carrier"),
    ("agency", "agency"),
    ("auditor", "auditor"),
)
_FIRMS: Final = ("declarant", "carrier")
_HISTORY_TIMEOUT_S: Final = 300.0


@dataclass(frozen=True, slots=True)
class UpOptions:
    """Options of `comity up`. `keep` is the directory of a network to resume; with `bridge`, trucks use VDA 5050."""

    keep: Path | None = None
    pace: TrafficTiming = field(default_factory=TrafficTiming)
    quiet: bool = False
    bridge: bool = False
    history_days: int = 0
    validators: int = DEFAULT_VALIDATORS  # of each authority, in a new network
    clerks: bool = True
    corridor: Corridor | None = None  # of a new network, in place of the pilot's


@dataclass(frozen=True, slots=True)
class DemoNetwork:
    """A running demo network with all participants enrolled, and a registrar that approves every request."""

    scenario: Scenario
    running: RunningNetwork
    keys: dict[str, PrivateKey]
    clients: dict[str, AsyncClient]  # an officer's client for each authority
    traffic: TrafficGenerator  # not running yet
    _bridge_processes: tuple[NodeProcess, ...] = ()
    obstacle: str = ""  # why a kept network can have no traffic

    def console(self, authority: str) -> str:
        return f"{self.running.url(authority)}/console/"

    def entrance(self, authority: str, role: str) -> str:
        """Return the address at which a visitor takes a role. A declarant or carrier joins a firm that has traffic."""
        if role == HEAD_OF_POST:
            return f"{self.console(authority)}#try=customs.officer&to=overview"
        people = self.scenario.participants.values()
        firm = next((each.id for each in people if each.authority == authority and role in each.roles), "")
        return f"{self.console(authority)}#try={role}" + (f"&as={firm}" if role in _FIRMS and firm else "")


@asynccontextmanager
async def demonstration(
    root: Path,
    pace: TrafficTiming,
    changed: Callable[[TrafficCounts], None] = lambda _: None,
    *,
    bridged: bool = False,
    history_days: int = 0,
    validators: int = DEFAULT_VALIDATORS,
    corridor: Corridor | None = None,
    _routine: Callable[[TrafficGenerator, str, Any], bool] | None = None,
) -> AsyncIterator[DemoNetwork]:
    """Start the network, resuming any that is in the folder, and stop it afterwards. Raises CheckFailed.

    A new network begins with `history_days` of simulated traffic. With `_routine`, it has the pilot's corridor file
    and a mixed fleet, and connectors take the routine steps of the records that this function allows.
    """
    scenario = _scenario(root, corridor)
    is_new = not exists(root / "network")
    history_days = history_days if is_new and scenario.routes else 0
    _routine = _routine if scenario.routes else None
    if _routine is not None:
        scenario = pilot_scenario()
    network = _network(root, scenario, history_days, validators)
    if _routine is not None:
        scenario = with_mixed_fleet(scenario)
    if not history_days:
        scenario = without_agencies(scenario)
    keys = _keys(root, network, scenario)
    (root / "logs").mkdir(exist_ok=True)
    async with AsyncExitStack() as ending:
        unfinished = ending.enter_context(ExitStack())
        running = RunningNetwork(network, root / "logs", Dashboard(title="comity up"), lambda: None)
        people = Participants(await ending.enter_async_context(running), keys, root)
        ending.push_async_callback(people.aclose)
        history = None
        if history_days:
            # Nobody has used it yet, and the next start would take the new network for one that has its whole history.
            unfinished.callback(shutil.rmtree, root / "network")
            history = await _record_history(scenario, people)
        _require_free_ports(running)
        running.processes.start()
        # A gateway is not ready until it has read the history.
        await running.until_ready(running.processes.processes, _HISTORY_TIMEOUT_S if history else READY_TIMEOUT_S)
        clients = {each.name: people.client(f"{each.name}/officer") for each in network.authorities}
        traffic = TrafficGenerator(scenario, people, pace, changed)
        obstacle = refusal_text(versions_in_force(await clients[network.authorities[0].name].governance()))
        if history is not None:
            await _until_executed(running, history.size)
            await _upload_files(history, people)
        elif not obstacle:
            await _enrol(scenario, keys, traffic, is_new=is_new)
            await _start_documents(network, traffic)
        unfinished.pop_all()
        genesis = cast(Genesis, parse_entry(network.genesis.read_bytes()))
        if _routine is not None and not obstacle and corridor_of(genesis.parameters).agreed:
            await attest_fleet(traffic, clients)
            ending.enter_context(routine_steps(root, scenario, running, partial(_routine, traffic)))
            traffic._has_routine = True
        bridge_processes: tuple[NodeProcess, ...] = ()
        if bridged:
            from comity._nodes.demo.bridged_trucks import bridge

            home = network.authorities[0].name
            trucks = {name: keys[name] for name in scenario.trucks}
            url = running.url(home)
            fleet = ending.enter_context(
                bridge(root / "bridge", trucks, gateway=url, authority=home, log=network.origin)
            )
            traffic.speaking = fleet.trucks
            bridge_processes = tuple(fleet._processes.processes.values())
        helpers = [
            asyncio.create_task(_enrol_visitors(people.client(f"{name}/registrar"), name, traffic)) for name in clients
        ]
        try:
            yield DemoNetwork(scenario, running, keys, clients, traffic, bridge_processes, obstacle)
        finally:
            await _cancel(helpers)


def _scenario(root: Path, corridor: Corridor | None) -> Scenario:
    """Return the pilot's scenario, or one without traffic for another corridor. A kept network has its own corridor."""
    shipped = load_scenario(shipped_scenario())
    if not exists(root / "network"):
        return shipped if corridor is None else on_corridor(shipped, corridor, usual_authorities(corridor))
    genesis = Genesis.decode(load_network(root / "network").genesis.read_bytes())
    if corridor is not None and genesis.parameters.get("corridor") != corridor.text():
        raise CheckFailed(f"{root} has a network on another corridor: name a new folder, or leave out --corridor")
    authorities = [(each.name, each.country) for each in genesis.authorities]
    is_own = genesis.origin == OWN_ORIGIN
    return on_corridor(shipped, corridor_of(genesis.parameters), authorities) if is_own else shipped


def _require_free_ports(running: RunningNetwork) -> None:
    for process in running.processes.processes.values():
        for port in filter(is_listening, process.ports):
            raise CheckFailed(
                f"{process.name} cannot start, because {port.host}:{port.port} is in use. If `comity up` already runs "
                "with this folder, use that network, or end it with Ctrl-C in its terminal"
            )


async def _record_history(scenario: Scenario, people: Participants) -> RecordedTraffic:
    history, network = RecordedTraffic(scenario, people), people.running.network
    await _enrol(scenario, people.keys, history, is_new=True)
    await _start_documents(network, history)
    await history.simulate(time.time())
    await store_history(network, history.blocks)
    return history


async def _until_executed(running: RunningNetwork, size: int) -> None:
    deadline_s = time.monotonic() + _HISTORY_TIMEOUT_S
    for authority in running.network.authorities:
        while (await running.status(authority.name))["final_size"] < size:
            if time.monotonic() > deadline_s:
                raise CheckFailed(f"the history is not final after {_HISTORY_TIMEOUT_S:.0f} s: try --history 0")
            await asyncio.sleep(ENROL_EVERY_S)


async def _upload_files(history: RecordedTraffic, people: Participants) -> None:
    for ucr, envelope in history.envelopes.items():
        await people.client(history.scenario.declarations[ucr].declarant).put_attachment(ENVELOPE.media_type, envelope)
    for (authority, photo), statement_id in history.photos.items():
        await people.client(f"{authority}/officer").put_attachment(PHOTO.media_type, photo, statement_id=statement_id)


async def stay_up(options: UpOptions, print_line: Callable[[str], None], stop: asyncio.Event) -> None:
    """Start the network, print its addresses, and run traffic. Shut down as soon as `stop` is set, even while starting.

    Raises CheckFailed if it cannot start.
    """
    root = options.keep.resolve() if options.keep is not None else Path(tempfile.mkdtemp(prefix="comity-up-"))
    root.mkdir(parents=True, exist_ok=True)

    def print_until_stopped(line: str) -> None:
        if not stop.is_set():  # cancelled trips would report that they no longer wait
            print_line(line)

    serving = asyncio.create_task(_serve(root, options, print_until_stopped))
    stopped = asyncio.create_task(stop.wait())
    try:
        await asyncio.wait([serving, stopped], return_when=asyncio.FIRST_COMPLETED)
        if not serving.done():
            print_line("Ending.")
    finally:
        await _cancel([serving, stopped])
        if options.keep is None:
            shutil.rmtree(root, ignore_errors=True)
    if not serving.cancelled():
        serving.result()


async def _cancel(tasks: Sequence[asyncio.Task[Any]]) -> None:
    for task in tasks:
        task.cancel()
    await asyncio.gather(*tasks, return_exceptions=True)


async def _serve(root: Path, options: UpOptions, print_line: Callable[[str], None]) -> None:
    """Run the network and its traffic until cancelled."""
    print_line("Two authorities start, each with its validators and a gateway.")
    changed = (lambda _: None) if options.quiet else _counts_printer(print_line)
    if options.history_days and options.corridor is None and not exists(root / "network"):
        print_line(f"They first verify and execute {options.history_days} days of simulated traffic.")
    starting = demonstration(
        root,
        options.pace,
        changed,
        bridged=options.bridge,
        history_days=options.history_days,
        validators=options.validators,
        corridor=options.corridor,
        _routine=partial(is_left_to_routine, has_clerks=options.clerks),
    )
    async with starting as started:
        _announce(root, started, print_line)
        helpers = [asyncio.create_task(report_ended_servers(started.running, started._bridge_processes, print_line))]
        if options.clerks and started.scenario.routes and not started.obstacle:
            helpers.append(asyncio.create_task(Clerks(started.traffic, started.clients).run()))
        try:
            if started.obstacle:
                print_line(f"There is no traffic, because {started.obstacle}. Then start this command again.")
            if started.obstacle or not started.scenario.routes:
                await asyncio.Event().wait()
            await _run_traffic(root, started)
        finally:
            await _cancel(helpers)


def _announce(root: Path, started: DemoNetwork, print_line: Callable[[str], None]) -> None:
    contexts = write_contexts(root, started.scenario, started.running)
    for name in started.clients:
        print_line(f"\n{started.scenario.authority(name).title}")
        entrances = [(title, started.entrance(name, role)) for role, title in ROLES]
        for title, address in (*entrances, *interfaces(started.running, name)):
            print_line(f"  {title:<13} {address}")
    print_line("\nOpen a role's address in a browser and press the button. Two browsers show both sides.")
    for line in advice_on_commands(contexts, started.scenario.authorities[0].country):
        print_line(line)
    print_line("Ctrl-C ends all of it.")


async def _run_traffic(root: Path, started: DemoNetwork) -> None:
    """Lanes start only now, so that they delay no visitor."""
    from comity._nodes.demo.border_lanes import run_through_lanes

    has_lanes = started.traffic.pace.trucks > 0
    await (run_through_lanes(root, started.running, started.traffic) if has_lanes else started.traffic.run())


def _counts_printer(print_line: Callable[[str], None]) -> Callable[[TrafficCounts], None]:
    """Print a line whenever a case waits for an officer, or something fails."""
    printed = TrafficCounts()

    def tell(counts: TrafficCounts) -> None:
        if counts.waiting != printed.waiting:
            print_line(
                f"{time.strftime('%H:%M:%S')}  waiting for an officer: {counts.waiting}; crossed: {counts.crossed}"
            )
        if counts.trouble and counts.trouble != printed.trouble:
            print_line(f"{time.strftime('%H:%M:%S')}  {counts.trouble}")
        printed.waiting, printed.trouble = counts.waiting, counts.trouble

    return tell


def _network(root: Path, scenario: Scenario, history_days: int = 0, validators: int = DEFAULT_VALIDATORS) -> Network:
    folder = root / "network"
    if exists(folder):
        return load_network(folder)
    time_ms = int(time.time() - history_days * DAY_S) * 1000
    return found_network(folder, scenario, validators_per_authority=validators, time_ms=time_ms)


def _keys(root: Path, network: Network, scenario: Scenario) -> dict[str, PrivateKey]:
    """Load every signer's key, generating the keys on the first start."""
    folder = root / "people"
    folder.mkdir(exist_ok=True, mode=0o700)
    keys = {}
    for authority in network.authorities:
        for role in ("registrar", "officer", "system"):
            keys[f"{authority.name}/{role}"] = private_key(authority.key(role))
    for participant in scenario.participants.values():
        if participant.id in keys:
            continue
        file = key_file(root, participant.id)
        if not exists(file):
            write_new(file, PrivateKey.generate(COSE_ALGORITHMS[participant.algorithm]).to_pem())
        keys[participant.id] = private_key(file)
    return keys


async def _enrol(scenario: Scenario, keys: dict[str, PrivateKey], traffic: TrafficGenerator, *, is_new: bool) -> None:
    """Enrol the scenario's participants, skipping those that an earlier run enrolled."""

    async def one(participant: Any) -> None:
        authority = scenario.authority(participant.authority)
        payload = {"key": keys[participant.id].public.cose_key, **scenario.enrolment_of(participant)}
        try:
            await traffic.submit(authority.registrar, authority.name, "registry.enrol", participant.id, payload)
        except RejectedStatement as error:
            if error.outcome != "participant_already_enrolled":
                raise

    for side in scenario.authorities if is_new else ():
        await traffic.submit(side.registrar, side.name, "registry.require_steps", side.registrar, STEPS_REQUIRED)
    registrars = {authority.registrar for authority in scenario.authorities}
    await asyncio.gather(*(one(each) for each in scenario.participants.values() if each.id not in registrars))


async def _start_documents(network: Network, traffic: TrafficGenerator) -> None:
    """Publish the envelope keys and enrol the gateways' copiers, unless an earlier run has done so."""
    for authority, kind, subject, payload in document_statements(network):
        try:
            await traffic.submit(f"{authority}/registrar", authority, kind, subject, payload)
        except RejectedStatement as error:
            if error.outcome not in ("participant_already_enrolled", "envelope_key_already_published"):
                raise


async def _enrol_visitors(registrar: AsyncClient, authority: str, traffic: TrafficGenerator) -> None:
    """Act as the demo's registrar: approve every enrolment request without review."""
    with contextlib.suppress(ClientError):  # a returning visitor is already enrolled
        async for known in registrar._listed("participants", {}):
            if VISITOR in known["id"] and known["authority"] == authority:
                traffic.welcome(authority, known["id"], known["roles"])
    while True:
        await asyncio.sleep(ENROL_EVERY_S)
        with contextlib.suppress(ClientError):
            for asked in await registrar._enrolment_requests():
                with contextlib.suppress(ClientError, PayloadError):  # the visitor retries, or sees the reason
                    await _enrol_visitor(registrar, authority, traffic, asked)


async def _enrol_visitor(
    registrar: AsyncClient, authority: str, traffic: TrafficGenerator, asked: dict[str, Any]
) -> None:
    visitor, until_ms = asked["participant"], int(time.time() * 1000) + VISITOR_KEY_MS
    kind, payload = "registry.enrol", {"key": bytes.fromhex(asked["key"]), "roles": asked["roles"]}
    if AGENCY in asked["roles"]:
        own = [each["name"] for each in (await registrar.document_kinds())["kinds"] if each["issued_by"] == BY_AGENCY]
        payload |= {"document_kinds": own} if own else {}
    if (firm := traffic.scenario.participants.get(visitor)) and set(firm.roles) <= set(_FIRMS):
        kind, payload = "registry.rotate", {"key": payload["key"], **_make_room(await registrar.participant(visitor))}
    await traffic.submit(f"{authority}/registrar", authority, kind, visitor, payload | {"valid_until_ms": until_ms})
    traffic.welcome(authority, visitor, asked["roles"])


def _make_room(participant: dict[str, Any]) -> dict[str, Any]:
    """Return the fields by which a new key replaces the earliest visitor's, if the firm cannot have more keys."""
    keys = participant.get("record", {}).get("keys", ())
    visitors = [key for key in keys if (key["valid_until_ms"] or 0) > time.time() * 1000]
    return {"replaces": bytes.fromhex(visitors[0]["kid"])} if len(visitors) >= MAX_KEYS - 1 else {}


def run_up(options: UpOptions) -> int:
    """Run `comity up` until the user ends it. Return 0 after a clean stop, or 3 if it could not start."""
    console = Console(soft_wrap=True, highlight=False, markup=False)

    stop = asyncio.Event()

    def print_line(line: str) -> None:
        try:
            console.print(line)
        except OSError, SystemExit:  # in a task, either would skip the orderly shutdown
            stop.set()

    async def run() -> None:
        for number in ending_signals():
            asyncio.get_running_loop().add_signal_handler(number, stop.set)
        with on_closed_output(stop.set):
            await stay_up(options, print_line, stop)

    try:
        asyncio.run(run())
    except CheckFailed as error:
        Console(stderr=True, soft_wrap=True, highlight=False, markup=False).print(f"error: {error}")
        return 3
    return 0
