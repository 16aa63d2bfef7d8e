"""The steps of a demo while the network runs, from the keys to the exported archive. A step raises if it fails."""

import asyncio
import contextlib
import shutil
from collections.abc import AsyncIterator, Coroutine, Mapping
from contextlib import AsyncExitStack, asynccontextmanager
from functools import partial
from typing import Any, Final

from comity._ledger.algorithms import PrivateKey
from comity._ledger.binding import genesis_sha256_of
from comity._ledger.keys.loader import private_key
from comity._nodes.demo.authoring.story import ACCEPTED, ScriptStep, Story
from comity._nodes.demo.authoring.tares import tare_stories
from comity._nodes.demo.authority_outage import end_outage, start_outage, wait_for_outage_start
from comity._nodes.demo.checks.archive import run_comity
from comity._nodes.demo.checks.attachments import mirror_and_check
from comity._nodes.demo.checks.connectors import Connectors
from comity._nodes.demo.checks.crossing_documents import fetch_crossing_documents, show_a_pass
from comity._nodes.demo.checks.formats import import_declaration
from comity._nodes.demo.checks.lookup import check_lookups, compare_dwell_times
from comity._nodes.demo.checks.national import NationalDeclarations
from comity._nodes.demo.checks.private_fields import conceal_declarations, open_and_disclose, publish_envelope_keys
from comity._nodes.demo.checks.rivals import check_rivals
from comity._nodes.demo.context import DemoRun
from comity._nodes.demo.delivery import StatementDelivery, StatementSender
from comity._nodes.demo.devices import Device
from comity._nodes.demo.fleet import bridged_fleet
from comity._nodes.demo.founding import found_network
from comity._nodes.demo.gateway_links import GrpcSender, HttpSender
from comity._nodes.demo.network import RunningNetwork
from comity._nodes.demo.position_reporters import ReportingTruck
from comity._nodes.demo.script_player import COSE_ALGORITHMS, ScriptPlayer
from comity._nodes.demo.shift_log import shift_log
from comity._nodes.demo.steps import CheckFailed, format_count, require
from comity._nodes.demo.timeline import timeline_entry
from comity._nodes.setup.provisioning.rehearsal_network import Network
from comity.client import AsyncClient, ClientError, DeviceClient, Retry, TokenSigner

PARALLEL_REQUESTS: Final = 8
# The events whose proofs are saved for each crossing: the handover and the end.
PROVED_KINDS: Final = {
    "escort.accept": "handover",
    "escort.resolve": "handover",
    "escort.rule": "handover",
    "escort.unload": "discharge",
    "escort.discharge": "discharge",
}


async def run_online(run: DemoRun) -> Network:
    """Start the network, run every step that needs it, and stop all its processes."""
    network = make_network(run)
    run.places.logs.mkdir()
    async with RunningNetwork(network, run.places.logs, run.board, run.display.refresh) as running:
        await start_nodes(run, running)
        watching = asyncio.create_task(running.watch())
        try:
            async with bridged_fleet(run, running) as fleet, _devices(run, running, fleet.trucks) as stage:
                await _enrol(run, network, running, stage)
                private = await publish_envelope_keys(run, stage, network)
                national = NationalDeclarations(run, running, stage)
                await national.lodge()
                await conceal_declarations(run, running, stage)
                await import_declaration(run, running)
                await _declare(run, running, stage)
                await national.import_at_partner()
                await _cross(run, running, stage)
                await fleet.check(run)
                await _check_records(run, running, stage)
                await check_lookups(run, running)
                await check_rivals(run, running)
                await _read_timelines(run, running, stage)
                await _save_proofs(run, running, stage)
                await fetch_crossing_documents(run, running, stage)
                await open_and_disclose(run, running, stage, private)
                await mirror_and_check(run, network, running, stage)
                connectors = Connectors(run, running)
                await connectors.exchange()
                await export_archive(run, network, running)
                await connectors.reconcile()
                await compare_dwell_times(run, running)
        finally:
            watching.cancel()
        stop_nodes(run, running)
    return network


def make_network(run: DemoRun) -> Network:
    with run.steps.step("network", "Keys, certificates and genesis of two authorities") as step:
        # Fewer validators than a real side has, to save memory: the outage stops all of them anyway.
        network = found_network(run.places.work / "network", run.scenario, validators_per_authority=2)
        run.places.policies.mkdir()
        for authority in network.authorities:
            shutil.copy(authority.policy, run.places.policy(authority.name))
            shutil.copy(authority.policy.with_suffix(".trust"), run.places.policies)
        for participant in run.scenario.participants.values():
            run.keys[participant.id] = PrivateKey.generate(COSE_ALGORITHMS[participant.algorithm])
        for authority in network.authorities:
            for role in ("registrar", "officer", "system"):
                run.keys[f"{authority.name}/{role}"] = private_key(authority.key(role))
        step.detail = f"{network.origin}, {len(network.validators)} validators, {len(network.gateways)} gateways"
        run.report["network"] = {
            "origin": network.origin,
            "authorities": [
                {"name": item.name, "country": item.country, "policy": f"policy/{item.name}.policy"}
                for item in network.authorities
            ],
            "validators": [item.name for item in network.validators],
            "gateways": [item.name for item in network.gateways],
        }
    return network


async def start_nodes(run: DemoRun, running: RunningNetwork) -> None:
    with run.steps.step("start", "Validators and gateways start as processes on loopback") as step:
        running.processes.start()
        await running.until_ready(running.processes.processes)
        step.detail = f"{len(running.processes.processes)} processes ready"


@asynccontextmanager
async def _devices(
    run: DemoRun, running: RunningNetwork, reporting: Mapping[str, ReportingTruck]
) -> AsyncIterator[ScriptPlayer]:
    """Create each remaining participant's device, connected to the gateway of the side where it is."""
    over_http: dict[str, StatementSender] = {name: HttpSender(client) for name, client in running.submitters.items()}
    outboxes = run.places.work / "outboxes"
    devices: dict[str, Device | ReportingTruck] = dict(reporting)
    async with AsyncExitStack() as streams:
        ledger = genesis_sha256_of(running.network.genesis.read_bytes())
        for item in run.scenario.participants.values():
            if item.id in devices:
                continue
            offices = over_http
            truck = run.scenario.trucks.get(item.id)
            if truck is not None and truck.link == "grpc":
                offices = {
                    name: GrpcSender(await streams.enter_async_context(DeviceClient([running.grpc_address(name)])))
                    for name in running.submitters
                }
            key = run.keys[item.id]
            leave = partial(_leave_attachment, run, running, item.id)
            devices[item.id] = Device(
                item.id, key, item.authority, offices, outboxes, run.records, run.rng, leave, ledger
            )
        try:

            async def state_of(authority: str, mrn: str) -> str:
                with contextlib.suppress(ClientError):  # for example during an outage; the caller retries
                    return str((await running.readers[authority].movement(mrn))["record"]["state"])
                return "unknown: no gateway responds"

            yield ScriptPlayer(run.scenario, run.script, devices, run.records, run.board, run.display.refresh, state_of)
        finally:
            for device in devices.values():
                device.close()


async def _leave_attachment(
    run: DemoRun, running: RunningNetwork, participant: str, authority: str, media_type: str, data: bytes
) -> bool:
    """Upload as the participant: a gateway accepts only files that the sender's statements refer to."""
    signer = TokenSigner(
        run.keys[participant], participant=participant, origin=run.scenario.origin, authority=authority
    )
    client = AsyncClient(running.url(authority), signer=signer, retry=Retry(attempts=1))
    try:
        return await client.put_attachment(media_type, data)
    finally:
        await client.close()


async def _enrol(run: DemoRun, network: Network, running: RunningNetwork, stage: ScriptPlayer) -> None:
    with run.steps.step("enrol", "Registrars enrol every participant's key") as step:
        count = await stage.enrol(run.keys)
        running.sign_readers({item.name: run.keys[f"{item.name}/officer"] for item in network.authorities})
        algorithms = sorted({participant.algorithm for participant in run.scenario.participants.values()})
        step.detail = f"{count} participants, keys of {' and '.join(algorithms)}"
        step.summary = f"Started {len(running.processes.processes)} servers and enrolled {count} participants"
        run.report["participants"] = count
    if tares := list(tare_stories(run.scenario)):
        with run.steps.step("tares", "Two officers attest each truck's tare") as step:
            await stage.attest_tares()
            step.detail = format_count(len(tares), "tare")


async def _declare(run: DemoRun, running: RunningNetwork, stage: ScriptPlayer) -> None:
    with run.steps.step("declare", "Declarations lodged, decided at home, recognised by the partner") as step:
        await stage.play_declarations()
        stories = run.script.declarations
        released = sum(story.final_state == "released" for story in stories)
        step.detail = f"{len(stories)} lodged, {released} released and recognised, {len(stories) - released} refused"
        step.summary = f"Declarations: {step.detail}"
    if run.script.proposals:
        with run.steps.step(
            "governance", "One side makes proposals, which are approved, rejected or withdrawn"
        ) as step:
            await stage.play_proposals()
            stories = run.script.proposals
            for story in stories:
                for authority, client in running.readers.items():
                    state = (await client.proposal(story.subject))["record"]["state"]
                    expected = (
                        {story.final_state, "in_force"} if story.final_state == "approved" else {story.final_state}
                    )
                    require(state in expected, f"{authority}: {story.subject} is {state}, not {story.final_state}")
            step.detail = f"{sum(story.accepted for story in stories)} statements about {len(stories)} proposals"
    if run.script.registrations:
        with run.steps.step("registry", "Keys are replaced, suspended and revoked, and roles change") as step:
            await stage.play_registrations()
            stories = run.script.registrations
            step.detail = f"{sum(story.accepted for story in stories)} statements about {len(stories)} participants"
    if run.script.refusals:
        with run.steps.step("turn_away", "A crossing on a refused declaration is rejected") as step:
            await stage.play_refusals()
            step.detail = ", ".join(sorted({story.steps[0].outcome for story in run.script.refusals}))


async def _cross(run: DemoRun, running: RunningNetwork, stage: ScriptPlayer) -> None:
    away = run.scenario.outage.authority
    crossings = asyncio.create_task(stage.play_crossings())
    try:
        await _unless_failed(crossings, show_a_pass(run, running, stage))
        with run.steps.step("cross", "Unmanned trucks set out from both sides") as step:
            await _unless_failed(crossings, wait_for_outage_start(stage, run.scenario.outage))
            final, driving = (
                format_count(stage.crossings_final(), "statement"),
                format_count(stage.trucks_driving(), "truck"),
            )
            step.detail = f"{final} final, {driving} on the road"
        with run.steps.step("outage", f"Both validators of {away} are killed: nothing becomes final") as step:
            seen = await _unless_failed(crossings, start_outage(running, stage, run.scenario.outage))
            run.outage = seen
            step.detail = (
                f"asked {seen.samples} times, always {seen.final_size} final entries; signed meanwhile: {seen.signed}, "
                f"answers that named {away}: {seen.put_off}; {seen.power_lost} lost its power and found all "
                f"{seen.came_back} on its disk"
            )
        with run.steps.step("recovery", f"{away} starts again from its own disks, and the log continues") as step:
            await _unless_failed(crossings, end_outage(running, stage, seen))
            run.report["outage"] = seen.as_report()
            step.detail = f"final again {seen.back_at_s - seen.restarted_at_s:.1f} s after the restart"
            step.summary = f"Outage: {away} was killed and recovered; the trucks kept signing"
        with run.steps.step("discharge", "Every truck completes its crossing, and everything is final") as step:
            await crossings
            running.processes.check_running()
            require(run.records.failure is None, f"a device failed: {run.records.failure}")
            waiting = sum(device.waiting for device in stage.devices.values())
            require(waiting == 0, f"{waiting} statements are still waiting")
            step.detail = (
                f"{format_count(len(run.script.crossings), 'crossing')}; {run.records.signed} statements signed, "
                f"{run.records.final} final, {run.records.rejected} rejected as the scenario expects, "
                f"{run.records.resent} times sent again"
            )
            step.summary = f"Crossings: {len(run.script.crossings)} completed, {run.records.final} statements final"
    finally:
        crossings.cancel()
        await asyncio.gather(crossings, return_exceptions=True)


async def _unless_failed(crossings: asyncio.Task[None], doing: Coroutine[Any, Any, Any]) -> Any:
    """Return the result of `doing`, or raise the crossings' error if they fail first."""
    task = asyncio.create_task(doing)
    try:
        await asyncio.wait([task, crossings], return_when=asyncio.FIRST_COMPLETED)
        if not task.done() and crossings.done():
            crossings.result()
        return await task
    finally:
        task.cancel()
        await asyncio.gather(task, return_exceptions=True)


async def _check_records(run: DemoRun, running: RunningNetwork, stage: ScriptPlayer) -> None:
    with run.steps.step("records", "Both sides' gateways report the same final state of every record") as step:
        run.report["declarations"] = [await _declaration(run, running, story) for story in run.script.declarations]
        run.report["trucks"] = [await _movement(run, running, stage, story) for story in run.script.crossings]
        for crossing, found in zip(run.scenario.crossings, run.report["trucks"], strict=True):
            story = next(item for item in run.script.crossings if item.subject == crossing.mrn)
            incidents = story.count("escort.incident")
            reported, flagged = len(found["incidents"]), story.wrong_clocks
            require(found["flagged"] >= flagged, f"{crossing.mrn}: expected {flagged} flagged, got {found['flagged']}")
            require(reported == incidents, f"{crossing.mrn}: expected {incidents} incidents, got {reported}")
            require(not found["differences"], f"{crossing.mrn}: unexpected {found['differences']}")
        declarations, movements = len(run.script.declarations), len(run.script.crossings)
        step.detail = f"{format_count(declarations, 'declaration')}, {format_count(movements, 'movement')}"


async def _declaration(run: DemoRun, running: RunningNetwork, story: Story) -> dict[str, Any]:
    declaration = run.scenario.declarations[story.subject]
    # Only for standard crossings; a custom story states its own final state.
    cleared = any(
        step.kind == "declaration.clear" and step.subject == story.subject and step.outcome == ACCEPTED
        for later in (*run.script.crossings, *run.script.clearances)
        for step in later.steps
    )
    expected = "cleared" if cleared else story.final_state
    records = [(await client.declaration(story.subject))["record"] for client in running.readers.values()]
    for record in records:
        require(record == records[0], f"{story.subject}: the two sides report different records")
        require(record["status"] == expected, f"{story.subject}: expected {expected}, got {record['status']}")
    return {
        "ucr": story.subject,
        "home": declaration.home,
        "status": expected,
        "recognition": records[0]["recognition"]["state"],
        "numbers": declaration.numbers,
        "containers": list(declaration.containers),
        "goods": [{"hs": item.hs, "description": item.description} for item in declaration.goods],
        "reason": declaration.reason or None,
    }


async def _movement(run: DemoRun, running: RunningNetwork, stage: ScriptPlayer, story: Story) -> dict[str, Any]:
    crossing = next(item for item in run.scenario.crossings if item.mrn == story.subject)
    records = [(await client.movement(story.subject))["record"] for client in running.readers.values()]
    for record in records:
        require(record == records[0], f"{story.subject}: the two sides report different records")
        got = (record["state"], record["custody"]["authority"])
        require(got == (story.final_state, story.custody), f"{story.subject}: expected {story.final_state}, got {got}")
    record = records[0]
    return {
        "mrn": story.subject,
        "truck": crossing.truck,
        "vehicle": record["vehicle"],
        "direction": crossing.route,
        "declarations": list(crossing.declarations),
        "state": record["state"],
        "custody": record["custody"],
        "incidents": [{"code": item["code"], "seal": item["seal"]} for item in record["incidents"]],
        "differences": record["differences"],
        "late_reports": record["late_reports"],
        "flagged": record["flagged"],
        "statements": sum(delivery.final for _, delivery in stage.played[story.subject]),
    }


async def _read_timelines(run: DemoRun, running: RunningNetwork, stage: ScriptPlayer) -> None:
    with run.steps.step("timelines", "A timeline for each truck, with both sides' times") as step:
        places = asyncio.Semaphore(PARALLEL_REQUESTS)

        async def look_up(doing: ScriptStep, delivery: StatementDelivery) -> None:
            async with places:
                record = await running.readers[delivery.authority].statement(delivery.statement.id_hex)
            statement = delivery.statement
            require(record.state == "final", f"{statement.kind} of {statement.sub} is {record.state}, not final")
            require(record.raw == statement.raw, f"entry {record.index} is not the statement that was signed")
            signers = {authority.name for authority in run.scenario.authorities}
            require(set(record.cosigned_at_s) == signers, f"entry {record.index} is cosigned by {record.cosigned_at_s}")
            run.timelines[story.subject].append(timeline_entry(delivery, record, doing.remark))

        count = 0
        for story in run.script.crossings:
            run.timelines[story.subject] = []
            pairs = [pair for pair in stage.played[story.subject] if pair[1].final]
            await asyncio.gather(*(look_up(doing, delivery) for doing, delivery in pairs))
            run.timelines[story.subject].sort(key=lambda item: item.index)
            count += len(pairs)
        for truck in run.report["trucks"]:
            truck["timeline"] = [item.as_report() for item in run.timelines[truck["mrn"]]]
        if any(crossing.title for crossing in run.scenario.crossings):
            run.report["shift"] = list(shift_log(run.scenario, run.script, stage.played, run.report["trucks"]))
            (run.places.root / "shift.txt").write_text("\n".join(run.report["shift"]) + "\n", encoding="utf-8")
        step.detail = f"{count} statements, each cosigned by {' and '.join(a.name for a in run.scenario.authorities)}"


async def _save_proofs(run: DemoRun, running: RunningNetwork, stage: ScriptPlayer) -> None:
    with run.steps.step("proofs", "Proofs of handover and discharge are fetched and kept") as step:
        run.places.proofs.mkdir()
        count = 0
        for story in run.script.crossings:
            kept: dict[str, StatementDelivery] = {}
            for _, delivery in stage.played[story.subject]:
                name = PROVED_KINDS.get(delivery.statement.kind)
                if name == "handover" and story.final_state == "returned":
                    name = "return"
                if name is not None and delivery.final:
                    kept[name] = delivery  # of two decisions on a dispute, the one that settled it
            for name, delivery in kept.items():
                proof = await running.readers[delivery.authority].proof(delivery.statement.id_hex, wait_s=5.0)
                (run.places.proofs / f"{story.subject}-{name}.tlog-proof").write_bytes(proof)
                (run.places.proofs / f"{story.subject}-{name}.cose").write_bytes(delivery.statement.raw)
                count += 1
        require(count > 0, "no crossing reached a final state that could be proved")
        step.detail = f"{format_count(count, 'proof')} of {format_count(len(run.script.crossings), 'crossing')}"


async def export_archive(run: DemoRun, network: Network, running: RunningNetwork) -> None:
    home = network.authorities[0]
    with run.steps.step("export", f"The archive is exported from the gateway of {home.name}") as step:
        ended = await asyncio.to_thread(
            run_comity,
            "export",
            str(run.places.archive),
            "--gateway",
            running.url(home.name),
            "--as",
            f"{home.name}/officer",
            "--key",
            str(home.key("officer")),
            "--policy",
            str(run.places.policy(home.name)),
        )
        if ended.status != 0:
            raise CheckFailed(f"comity export exited with status {ended.status}: {ended.last_output()}")
        step.detail = "tiles, checkpoint and policy"


def stop_nodes(run: DemoRun, running: RunningNetwork) -> None:
    with run.steps.step("stop", "All processes stop") as step:
        statuses = running.processes.stop()
        bad = {name: status for name, status in statuses.items() if status != 0}
        require(not bad, f"did not exit cleanly: {bad}")
        pids, ports = running.processes.check_gone()
        step.detail = f"{pids} process ids gone, {ports} ports closed"
        step.summary = "Both sides have the same records; archive exported, all servers stopped"
