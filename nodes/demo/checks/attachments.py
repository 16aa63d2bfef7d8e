"""Stores the tracks of trucks as batches at a gateway, copies them to the other side, and compares them with the log.

A truck signs its whole track with one statement, by hash; the bytes are kept beside the ledger. Each authority keeps
its own copy, which its gateway fetches by itself.
"""

import asyncio
import time
from collections.abc import Awaitable, Callable, Iterator
from functools import partial
from typing import Any

from comity._contracts.escort.telemetry import check_batch
from comity._ledger.paths import matching
from comity._nodes.demo.checks.archive import run_comity, run_together
from comity._nodes.demo.context import DemoRun
from comity._nodes.demo.delivery import StatementDelivery
from comity._nodes.demo.network import RunningNetwork
from comity._nodes.demo.script_player import ScriptPlayer
from comity._nodes.demo.steps import require
from comity._nodes.setup.provisioning.rehearsal_network import Network
from comity.client import NotCopied

COPY_TIMEOUT_S = 60.0
COPY_POLL_S = 0.2


def batches(run: DemoRun, stage: ScriptPlayer) -> Iterator[tuple[str, StatementDelivery]]:
    """Return the movement and statement of each accepted batch."""
    for story in run.script.crossings:
        for step, delivery in stage.played[story.subject]:
            if step.batch and delivery.final:
                yield story.subject, delivery


async def retry_until_copied[T](fetch: Callable[[], Awaitable[T]]) -> T:
    """Repeat a request until the gateway has copied the file that it needs."""
    deadline_s = time.monotonic() + COPY_TIMEOUT_S
    while True:
        try:
            return await fetch()
        except NotCopied as error:
            require(time.monotonic() < deadline_s, f"not copied within {COPY_TIMEOUT_S:.0f} s: {error}")
        await asyncio.sleep(COPY_POLL_S)


async def mirror_and_check(run: DemoRun, network: Network, running: RunningNetwork, stage: ScriptPlayer) -> None:
    """Check that both gateways have an identical copy of every batch."""
    with run.steps.step("telemetry", "Tracks signed by hash are copied by each authority, and checked") as step:
        found = list(batches(run, stage))
        run.places.telemetry.mkdir()
        fixes = 0
        for mrn, delivery in found:
            signed: Any = delivery.statement.payload["batch"]
            named_in = delivery.statement.id_hex
            for authority, reader in running.readers.items():
                raw = await retry_until_copied(
                    partial(reader.attachment, signed["sha256"].hex(), statement_id=named_in)
                )
                summary = check_batch(raw, signed)
                require(bool(summary.fixes), f"{authority}: an empty batch of {mrn}")
            fixes += summary.fixes
            proof = await running.readers[delivery.authority].proof(delivery.statement.id_hex, wait_s=5.0)
            stem = run.places.telemetry / f"{mrn}-{delivery.statement.id_hex[:8]}"
            stem.with_suffix(".telemetry").write_bytes(raw)
            stem.with_suffix(".cose").write_bytes(delivery.statement.raw)
            stem.with_suffix(".tlog-proof").write_bytes(proof)
        step.detail = f"{len(found)} tracks of {fixes} fixes, the same at both gateways"


def verify_batches(run: DemoRun) -> None:
    """Check offline that a batch matches its statement on the ledger, and fails with one bit flipped."""
    files = matching(run.places.telemetry, "*.telemetry")
    if not files:
        return
    with run.steps.step("tracks", "A track verifies offline against its statement, and an altered one fails") as step:
        file = files[0]
        statement, proof = str(file.with_suffix(".cose")), str(file.with_suffix(".tlog-proof"))
        verify = ("telemetry", "verify", str(file), "--statement", statement, "--proof", proof, "--json")
        policies = (str(run.places.policy(authority.name)) for authority in run.scenario.authorities)
        for ended in run_together(*((*verify, "--policy", each) for each in policies)):
            require(
                ended.status == 0, f"comity telemetry verify exited with status {ended.status}: {ended.last_output()}"
            )
        found = ended.report()
        raw = bytearray(file.read_bytes())
        raw[-1] ^= 1
        forged = run.places.work / "forged.telemetry"
        forged.write_bytes(bytes(raw))
        ended = run_comity("telemetry", "verify", str(forged), "--statement", statement)
        require(ended.status == 1, f"a track with a flipped bit was accepted: status {ended.status}")
        step.detail = f"{found['fixes']} fixes of {found['device']} on {found['movement']}"
        run.report["telemetry"] = {"files": [f"telemetry/{each.name}" for each in files]}
