"""Kills one authority's validators during a run, and checks the other side during the outage and after recovery."""

import asyncio
import time
from dataclasses import dataclass, field
from typing import Any, Final

from comity._nodes.demo.authoring.scenario import Outage
from comity._nodes.demo.devices import DeliveryLog
from comity._nodes.demo.network import RunningNetwork
from comity._nodes.demo.position_reporters import ReportingTruck
from comity._nodes.demo.script_player import ScriptPlayer
from comity._nodes.demo.steps import require

POLL_S: Final = 0.05
SETTLED_S: Final = 0.7
SETTLES_WITHIN_S: Final = 5.0
SAMPLE_EVERY_S: Final = 0.25
# Generous, so that a response arrives in time even on a heavily loaded machine.
NAMED_WITHIN_S: Final = 60.0
RECOVERY_TIMEOUT_S: Final = 60.0
# Prefer to start with trucks on the road, but do not wait long for that.
LATER_AT_MOST_PERCENT: Final = 15


@dataclass(slots=True)
class OutageObservations:
    """The observations made during the outage. Times are from the monotonic clock."""

    authority: str
    killed: dict[str, int] = field(default_factory=dict)
    killed_at_s: float = 0.0
    restarted_at_s: float = 0.0
    back_at_s: float = 0.0
    final_size: int = 0
    samples: int = 0
    signed: int = 0
    put_off: int = 0
    state: str = ""
    power_lost: str = ""
    came_back: int = 0
    fixes_came_back: int = 0

    def as_report(self) -> dict[str, Any]:
        return {
            "authority": self.authority,
            "killed": self.killed,
            "seconds": round(self.restarted_at_s - self.killed_at_s, 3),
            "final_size_throughout": self.final_size,
            "samples": self.samples,
            "signed_meanwhile": self.signed,
            "answered_not_now_naming_it": self.put_off,
            "state": self.state,
            "lost_power": {"device": self.power_lost, "back_from_disk": self.came_back, "fixes": self.fixes_came_back},
            "final_again_after_s": round(self.back_at_s - self.restarted_at_s, 3),
        }


async def wait_for_outage_start(stage: ScriptPlayer, outage: Outage) -> None:
    """Wait until the outage should begin.

    That is when the configured percentage of crossing statements is final and trucks are on the road, one of them at a
    gateway that can name the missing authority.
    """
    while True:
        percent = stage.crossings_final() * 100 // max(1, stage.crossings_planned())
        if percent >= outage.at_percent + LATER_AT_MOST_PERCENT:
            return
        if percent >= outage.at_percent and stage.trucks_driving(lambda truck: _can_be_reported(stage, truck, outage)):
            return
        await asyncio.sleep(POLL_S)


async def start_outage(running: RunningNetwork, stage: ScriptPlayer, outage: Outage) -> OutageObservations:
    """Kill the authority's validators, and check that nothing becomes final while devices keep signing.

    Raises CheckFailed if something does, or if no response names the missing authority.
    """
    seen = OutageObservations(outage.authority)
    records = stage.records
    other = stage.scenario.partner(outage.authority).name
    for name in running.validators_of(outage.authority):
        process = running.processes[name]
        seen.killed[name] = process.pid or 0
        process.kill()
    seen.killed_at_s = time.monotonic()
    seen.final_size = await _settled_size(running, other)
    quiet_from_s = time.monotonic()
    end_s = seen.killed_at_s + outage.seconds
    give_up_s = seen.killed_at_s + max(outage.seconds, NAMED_WITHIN_S)
    while time.monotonic() < end_s or (_unheard(stage, seen) and time.monotonic() < give_up_s):
        size = await running.final_size(other)
        require(size == seen.final_size, f"{seen.final_size} entries were final, now {size}: with {other} alone")
        seen.samples += 1
        await asyncio.sleep(SAMPLE_EVERY_S)
    seen.state = str((await running.status(other))["state"])
    _lose_power(stage, seen)
    seen.signed = sum(item.signed_at_s > seen.killed_at_s for item in records.deliveries.values())
    seen.put_off = _named(records, seen)
    answered = [
        item
        for item in records.deliveries.values()
        if item.receipt is not None
        and (item.final_at_s or 0.0) > quiet_from_s
        and item.receipt.index >= seen.final_size
    ]
    require(not answered, f"{len(answered)} devices were notified that their statement is final")
    require(seen.signed > 0, "no device signed anything meanwhile")
    require(not _unheard(stage, seen), f"no response reported that {outage.authority} is missing")
    require(outage.authority in seen.state, f"the status does not name {outage.authority}: {seen.state}")
    require(seen.came_back > 0, "no device had anything waiting on its disk")
    return seen


async def _settled_size(running: RunningNetwork, authority: str) -> int:
    """Return the final size once it is stable: cosignatures already in transit may still arrive."""
    size = await running.final_size(authority)
    since_s = time.monotonic()
    give_up_s = since_s + SETTLES_WITHIN_S
    while (now_s := time.monotonic()) - since_s < SETTLED_S and now_s < give_up_s:
        await asyncio.sleep(POLL_S)
        if (latest := await running.final_size(authority)) != size:
            size, since_s = latest, time.monotonic()
    return size


def _named(records: DeliveryLog, seen: OutageObservations) -> int:
    """Count the responses that named the missing authority."""
    return sum(
        seen.authority in reason.missing_authorities for item in records.deliveries.values() for reason in item.put_off
    )


def _unheard(stage: ScriptPlayer, seen: OutageObservations) -> bool:
    """Return whether devices that could learn which authority is missing are waiting, and none has learned it yet."""
    waiting = (name for name, device in stage.devices.items() if device.waiting)
    return any(_can_be_reported(stage, name, seen) for name in waiting) and not _named(stage.records, seen)


def _can_be_reported(stage: ScriptPlayer, device: str, away: Outage | OutageObservations) -> bool:
    """Return whether a device uses HTTP at a gateway whose validators are still running.

    The stopped side's gateway knows only that its validators do not respond. A gRPC stream does not expose the reason
    for a delay.
    """
    truck = stage.scenario.trucks.get(device)
    asking = stage.devices[device]
    streams = truck is not None and truck.link == "grpc" and not isinstance(asking, ReportingTruck)
    return not streams and asking.authority != away.authority


def _lose_power(stage: ScriptPlayer, seen: OutageObservations) -> None:
    """Power-cycle the device with the most pending statements, and check that they survive on its disk.

    If a bridge signs for trucks, the bridge is power-cycled instead.
    """
    bridged = [item for item in stage.devices.values() if isinstance(item, ReportingTruck) and item.waiting]
    device = max(bridged or stage.devices.values(), key=lambda item: item.waiting)
    seen.power_lost, waiting, fixes = device.participant, device.waiting, device.fixes
    seen.came_back = device.lose_power()
    seen.fixes_came_back = device.fixes
    require(seen.came_back == waiting, f"{device.participant}: expected {waiting} on its disk, got {seen.came_back}")
    require(device.fixes == fixes, f"{device.participant}: expected a track of {fixes} fixes, got {device.fixes}")


async def end_outage(running: RunningNetwork, stage: ScriptPlayer, seen: OutageObservations) -> None:
    """Restart the validators from their own disks. Raises CheckFailed unless the log resumes."""
    names = running.validators_of(seen.authority)
    other = stage.scenario.partner(seen.authority).name
    seen.restarted_at_s = time.monotonic()
    running.processes.start(names)
    await running.until_ready(names)
    give_up_s = seen.restarted_at_s + RECOVERY_TIMEOUT_S
    while (size := await running.final_size(other)) <= seen.final_size:
        require(
            time.monotonic() < give_up_s, f"still {size} final entries {RECOVERY_TIMEOUT_S:.0f} s after the restart"
        )
        await asyncio.sleep(POLL_S)
    seen.back_at_s = time.monotonic()
