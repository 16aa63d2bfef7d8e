"""What happens to real nodes over the years: certificates are renewed, and clocks leap."""

import datetime
import re
import ssl
import subprocess
import sys
import time

import httpx
import pytest

from comity._ledger.algorithms import PrivateKey
from comity._nodes.setup.provisioning.rehearsal_network import init_network
from comity._nodes.validator.transport import certificates
from tests.support.commands import run_command
from tests.support.harnesses.validator_processes import AUTHORITIES, ORIGIN
from tests.support.load.workload import STEPS_PER_PASS, Workload
from tests.support.manual.documented_commands import processes as processes
from tests.support.ports import free_base_port
from tests.support.waiting import PATIENCE_S, wait_until

pytestmark = pytest.mark.processes
# A validator's clock is 30 days ahead while the file `leap` exists.
NODE = """
import os, time
from comity._nodes.validator.machine.clock import SystemClock
SystemClock.now_ms = lambda _: time.time_ns() // 10**6 + os.path.exists("leap") * 30 * 86_400_000
from comity._nodes.cli import main
main()
"""


class RenewedNetwork:
    def __init__(self, folder, processes):
        self.network = init_network(
            folder, origin=ORIGIN, authorities=AUTHORITIES, validators_per_authority=1, base_port=free_base_port()
        )
        self.gateway, self.processes, self.running = self.network.gateways[0], processes, {}
        self.url, self.http = f"http://{self.gateway.http_address}", httpx.Client(verify=False, timeout=PATIENCE_S)

    def stop(self):
        for each in self.network.validators:
            self.running[each].terminate()
            self.running[each].wait(PATIENCE_S)
        wait_until(lambda: not self.status()["ready"])

    def start(self, *more):
        for each in (*self.network.validators, *more):
            command = [sys.executable, "-c", NODE, each.config.stem, "run", "--config", each.config]
            self.running[each] = subprocess.Popen(command, cwd=self.network.directory)
            self.processes.append(self.running[each])

    def status(self):
        return wait_until(lambda: self.http.get(f"{self.url}/v1/status").json(), retry_on=httpx.TransportError)

    def cause(self, code):
        return " ".join(each["cause"] for each in self.status()["conditions"] if each["code"] == code)

    def sign(self, side, *words):
        wait_until(lambda: self.status()["ready"])
        authority = self.network.authorities[side]
        signer = "--gateway", self.url, "--as", f"{authority.name}/registrar", "--key", authority.key("registrar")
        run_command(*words, *signer, status=0)

    def enrol(self, name):
        key = self.network.directory / f"{name}.pub"
        key.write_bytes(PrivateKey.generate().public.cose_key)
        self.sign(0, "enrol", "--participant", f"kz/{name}", "--role", "carrier", "--public-key", key)

    def cross(self):
        workload = Workload(self.network, 2, seed=1)
        for raw in (*workload.enrolments()[0], *workload.rounds(STEPS_PER_PASS)):
            sent = self.http.post(
                f"{self.url}/v1/statements?wait=final", content=raw, headers={"content-type": "application/cose"}
            )
            assert sent.status_code == 200, sent.text

    def issue(self, node, days_left):
        home = self.network.authorities[0].directory
        ca = certificates.load_authority((home / "ca.pem").read_bytes(), (home / "ca.key").read_bytes())
        issued = datetime.datetime.now(datetime.UTC) - certificates.NODE_LIFETIME + datetime.timedelta(days=days_left)
        for name, content in zip(
            ("certificate.pem", "certificate.key"), certificates.issue(ca, node.name, issued), strict=True
        ):
            node.config.with_name(name).write_bytes(content)


@pytest.fixture
def border(tmp_path, processes):
    border = RenewedNetwork(tmp_path / "net", processes)
    with border.http:
        yield border


def test_expired_certificates_are_named_and_renewed_without_a_restart(border):
    gateway, validator = border.gateway, border.network.validators[0]
    with gateway.config.open("a") as file:
        file.write('[public_tls]\ncertificate = "certificate.pem"\ncertificate_key = "certificate.key"\n')
    border.url = border.url.replace("http", "https")
    border.issue(gateway, -1)
    border.issue(validator, -1)
    border.start(gateway)
    wait_until(lambda: "own certificate has expired" in border.cause("no_validator"))
    border.issue(gateway, 1000)
    wait_until(lambda: "its certificate has expired" in border.cause("no_validator"))
    border.issue(validator, 20)
    partner = f"http://{border.network.validators[1].http_address}/readyz"
    wait_until(lambda: "expiry_near" in border.http.get(partner).text, retry_on=httpx.TransportError)
    border.issue(validator, 1000)
    wait_until(lambda: "expiry_near" not in border.http.get(partner).text)
    wait_until(lambda: border.status()["ready"] and not border.status()["endings"])
    served = ssl.get_server_certificate((gateway.http_address.host, gateway.http_address.port))
    assert served == gateway.config.with_name("certificate.pem").read_text()
    border.cross()


def test_a_leap_is_ignored_while_running_and_overcome_after_a_restart(border, monkeypatch):
    leap = border.network.directory / "leap"
    border.start(border.gateway)
    wait_until(lambda: border.status()["ready"])
    leap.touch()
    wait_until(lambda: border.cause("clock_leapt"))
    border.enrol("first")

    border.stop()
    border.start()  # as after an outage of a month
    monkeypatch.setenv("COMITY_SIGN_AT", str(int(time.time()) + 30 * 86_400))
    border.enrol("second")
    border.stop()
    leap.unlink()
    border.start()
    cause = wait_until(lambda: border.cause("ledger_time_ahead"))
    run_command("status", "--gateway", border.url, status=3)

    border.stop()
    for each in border.network.validators:
        each.config.write_text(f"{cause.partition('with ')[2]}\n{each.config.read_text()}")
    border.start()
    monkeypatch.setenv("COMITY_SIGN_AT", re.search(r"\d+", cause)[0])
    border.sign(0, "governance", "propose", "kz-kgd/leap", "--title", "leap", "--parameter", "iat_skew_hard_s=2592000")
    border.sign(1, "governance", "approve", "kz-kgd/leap")
    monkeypatch.delenv("COMITY_SIGN_AT")
    wait_until(lambda: not border.http.get(f"{border.url}/v1/governance").json()["approved"])
    border.cross()
    run_command("status", "--gateway", border.url, status=0)
    assert border.cause("ledger_time_slowed")
