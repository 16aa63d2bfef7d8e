"""Checks that a lasting fault shows its condition in all five places, and that none remains after healing."""

import json
import re
import subprocess
import time
from collections.abc import Callable
from typing import Any, Final

import httpx

from comity._nodes.config import load_gateway_config
from comity._nodes.demo.processes import comity_command
from tests.chaos.cluster import Cluster

TIMEOUT_S: Final = 90.0
_AWAY: Final = ("peer_unreachable",)
_SIDE_AWAY: Final = ("waiting_for_authority",)
_DOWN: Final = ("not_running",)
# The faults that stay until they are healed, each with the codes of which it must raise one. The others are over when
# their injection returns, are routine, or only slow the network down.
EXPECTED: Final = {
    **dict.fromkeys(("kill", "kill-starting", "away", "pause", "restart", "power-cut", "cable", "order-ruined"), _AWAY),
    **dict.fromkeys(("partition-one", "partition-deaf", "partition-mute", "partition-ring"), _AWAY),
    **dict.fromkeys(
        ("kill-authority", "power-cut-authority", "partition-authorities", "partition-one-way"), _SIDE_AWAY
    ),
    **dict.fromkeys(("kill-gateway", "kill-everything", "power-cut-everything"), _DOWN),
    # After a failed write, a validator either waits or exits.
    **dict.fromkeys(("disk-full", "disk-full-start", "disk-read-only", "disk-dies"), ("disk_trouble", *_AWAY)),
    "disk-freeze": ("disk_slow", *_AWAY),
    "descriptors": ("open_files_low", *_AWAY),
    "partition-halves": ("waiting_for_majority",),
    "partition-gateway": ("no_validator", *_AWAY),
    "clock-step": ("clock_differs",),
}


class Places:
    """Reads the codes of a gateway's conditions as its operator would."""

    def __init__(self, cluster: Cluster, gateway: str) -> None:
        self._cluster, self.name = cluster, gateway
        self._url = cluster.gateway_url(cluster.authority_of_gateway(gateway))

    def _command(self, *words: str) -> Any:
        command = self._cluster.inside(self.name, comity_command(*words, "--json"))
        return json.loads(subprocess.run(command, capture_output=True, timeout=TIMEOUT_S, check=False).stdout)

    def status(self) -> set[str]:
        return {each["code"] for each in self._command("status", "--gateway", self._url)["conditions"]}

    def doctor(self) -> set[str]:
        findings = self._command("doctor", "--config", str(self._cluster.config_of(self.name)))["findings"]
        return {each["subject"].split()[0] for each in findings if each["check"] == "condition"}

    def readyz(self) -> set[str]:
        return {each["code"] for each in httpx.get(f"{self._url}/readyz", timeout=TIMEOUT_S).json()["conditions"]}

    def metric(self) -> set[str]:
        port = load_gateway_config(self._cluster.config_of(self.name)).metrics_port
        text = httpx.get(httpx.URL(self._url).copy_with(port=port, path="/metrics"), timeout=TIMEOUT_S).text
        return set(re.findall(r'(?m)^comity_condition\{code="(\w+)"', text))

    def console(self) -> set[str]:
        from tests.support.browser.console import browsing

        url = httpx.URL(self._url)
        # Without HTTPS, a browser lets the console run only on localhost.
        with browsing(f"--host-resolver-rules=MAP localhost {url.host}") as browser:
            page = browser.new_page()
            page.goto(f"http://localhost:{url.port}/console/#/network")
            page.wait_for_selector(".stats")
            return {each.get_attribute("data-condition") for each in page.locator("[data-condition]").all()}


def _soon(check: Callable[[], Any]) -> Any:
    deadline_s = time.monotonic() + TIMEOUT_S
    while not (found := check()) and time.monotonic() < deadline_s:
        time.sleep(0.5)
    return found


def await_condition(cluster: Cluster, kind: str) -> str:
    """Wait until an active fault is reported, and return a note for the report."""
    expected = set(EXPECTED[kind])
    stopped = [Places(cluster, name) for name in cluster.gateways if not cluster.nodes[name].running]
    if stopped:  # it serves none of the other four places
        return (
            "the doctor reports not_running"
            if "not_running" in stopped[0].doctor()
            else "violation: the doctor passes a stopped gateway"
        )
    gateways = [Places(cluster, name) for name in cluster.gateways]
    at = _soon(lambda: next((each for each in gateways if expected & each.readyz()), None))
    if at is None:
        return f"violation: expected one of {sorted(expected)}, got {[sorted(each.readyz()) for each in gateways]}"
    shown = {read.__name__: expected & read() for read in (at.readyz, at.metric, at.status, at.console, at.doctor)}
    if everywhere := set.intersection(*shown.values()):
        return f"{at.name} shows {', '.join(sorted(everywhere))} in all five places"
    return f"violation: the places of {at.name} disagree: {shown}"


def remaining(cluster: Cluster) -> list[str]:
    """Wait until no node has an error or a warning, and return those that stay."""
    # The run has no attachments, so nobody enrols the keys with which the gateways would copy them.
    unrelated = {"cannot_sign"}
    if not cluster.disks:  # the nodes then report this machine's
        unrelated.add("disk_filling")

    def present() -> list[str]:
        found = []
        for name in (*cluster.validators, *cluster.gateways):
            text = cluster.readiness(name)[1]
            codes = re.findall(r"(?m)^(?:error|warning) (\w+)", text) + re.findall(
                r'"code":"(\w+)","severity":"(?:error|warning)"', text
            )
            found += [f"{code} at {name}" for code in codes if code not in unrelated]
        return found

    return [] if _soon(lambda: not present()) else present()
