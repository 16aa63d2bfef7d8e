"""On real processes, over a link that only one side may dial: the doctor before and after the start, and a restore."""

import json
import re
import shutil
import subprocess
import sys
import urllib.request
from hashlib import sha256
from pathlib import Path

import pytest

from comity._nodes.cli.connection import connect
from comity._nodes.config import load_gateway_config
from comity._nodes.setup.provisioning.rehearsal_network import init_network
from tests.support.commands import run_command
from tests.support.manual.documented_commands import processes, start_node, start_nodes, wait_until_ready
from tests.support.nodes.slow_link import SlowLink
from tests.support.paths import ROOT
from tests.support.ports import free_base_port
from tests.support.waiting import PATIENCE_S, scaled

__all__ = ["processes"]  # a fixture
pytestmark = pytest.mark.processes
ROUND_TRIP_MS = 100
PHOTO = b"\xff\xd8\xff a truck at the gate"


@pytest.fixture
def network(tmp_path):
    authorities = [("kz-kgd", "KZ"), ("cn-gacc", "CN")]
    network = init_network(
        tmp_path / "border",
        origin="x.example/y",
        authorities=authorities,
        validators_per_authority=1,
        base_port=free_base_port(),
    )
    with SlowLink(ROUND_TRIP_MS, 4_000_000) as link:
        link.connect(network, dialling=["kz-kgd"])
        with network.validators[1].config.open("a") as config:
            config.write("\n[line]\ndial = false\n")
        yield network


def doctor(node, wait_s):
    words = ["doctor", "--config", node.config, "--json", "--wait", str(wait_s)]
    return subprocess.Popen([sys.executable, "-m", "comity._nodes.cli", *words], stdout=subprocess.PIPE)


def findings(process):
    """Return the findings by check. Those about this machine's disk and limits are left out."""
    report = json.loads(process.communicate(timeout=scaled(200))[0])
    found = [each for each in report["findings"] if not each["check"].startswith(("disk", "open files"))]
    assert [each for each in found if each["verdict"] == "failed" and each["check"] != "round trip"] == []
    return {each["check"]: each for each in found}


def assert_one_sided(dialling, dialled):
    assert (dialling["dial out"]["verdict"], dialling["dial in"]["verdict"]) == ("ok", "warning")
    assert int(dialling["round trip"]["detail"].split()[0]) >= ROUND_TRIP_MS
    assert "Mbit/s" in dialling["rate"]["detail"]
    assert "clock" in dialling
    assert (dialled["dial in"]["verdict"], "round trip" in dialled) == ("ok", False)


def test_two_doctors_answer_each_other_before_the_start(network, processes):
    processes += [doctor(node, 120) for node in network.validators]
    assert_one_sided(*map(findings, processes))


def unit_command(what, network, backups):
    """The command of a backup unit, with this test's folders."""
    unit = (ROOT / f"docker/systemd/comity-backup-{what}@.service").read_text()
    (line,) = re.findall(r"(?m)^ExecStart=\S+ (.*?)(?: \$OPTIONS)?$", unit)
    line = line.replace("/var/lib/comity", str(network.directory)).replace("/var/backups/comity", str(backups))
    return line.replace("%i", network.gateways[0].name).split()


def test_a_running_network_is_checked_backed_up_and_restored(network, processes, tmp_path):
    gateway, home = network.gateways[0], network.directory / "authorities/kz-kgd"
    url, metrics_port = f"http://{gateway.http_address}", load_gateway_config(gateway.config).metrics_port
    start_nodes(network.directory, processes)
    wait_until_ready(str(gateway.http_address), tmp_path)
    *validators, of_gateway = map(findings, [doctor(node, 0) for node in (*network.validators, gateway)])
    assert_one_sided(*validators)
    assert all("listening" in each["port"]["detail"] and "readiness" in each for each in (*validators, of_gateway))
    assert of_gateway["backup"]["verdict"] == "warning"

    officer = ["--as", "kz-kgd/officer", "--key", home / "officer.key"]
    registrar = ["--gateway", url, "--as", "kz-kgd/registrar", "--key", home / "registrar.key"]
    enrolment = ["--participant", "kz-kgd/officer", "--public-key", home / "officer.key.pub"]
    assert run_command("enrol", *registrar, *enrolment, "--role", "customs.officer").exit_code == 0
    with connect(url, "kz-kgd/officer", home / "officer.key") as client:
        client.put_attachment("image/jpeg", PHOTO)
    backups = tmp_path / "backups"
    for done in (
        run_command(*unit_command("archive", network, backups), *officer),
        run_command(*unit_command("attachments", network, backups)),
    ):
        assert done.exit_code == 0, done.output
    with urllib.request.urlopen(f"http://127.0.0.1:{metrics_port}/metrics", timeout=PATIENCE_S) as page:
        times = re.findall(r"(?m)^comity_gateway_backup_last_success_seconds\S+ (\S+)$", page.read().decode())
    assert [float(each) > 0 for each in times] == [True, True]

    running = processes[len(network.validators)]
    running.terminate()
    running.wait(PATIENCE_S)
    shutil.rmtree(gateway.config.with_name("attachments"))
    assert "store_missing" in run_command("doctor", "--config", gateway.config).output
    assert (
        run_command("backup", "restore", backups / f"{gateway.name}-attachments", "--config", gateway.config).exit_code
        == 0
    )
    processes.append(start_node("gateway", gateway.config))
    wait_until_ready(str(gateway.http_address), tmp_path)
    with connect(url, "kz-kgd/officer", home / "officer.key") as client:
        assert client.attachment(sha256(PHOTO).hexdigest()) == PHOTO

    new, trust = tmp_path / "kz-kgd-9", network.directory / "policy/kz-kgd.trust"
    assert (
        run_command(
            "validator", "init", new, "--name", new.name, "--like", network.validators[0].config, "--ca", home
        ).exit_code
        == 0
    )
    restored = run_command(
        "restore", backups / f"{gateway.name}-archive", "--config", new / "validator.toml", "--policy", trust
    )
    assert restored.exit_code == 0, restored.output


def test_nginx_accepts_the_relay_of_the_page(tmp_path):
    module = Path("/usr/lib/nginx/modules/ngx_stream_module.so")
    if not (shutil.which("nginx") and module.exists()):
        pytest.skip("nginx with its stream module is not installed")
    (example,) = re.findall(r"(?s)```nginx\n(.*?)```", (ROOT / "docs/reference/nodes.md").read_text())
    example = re.sub(r"listen \S+;", f"listen 127.0.0.1:{free_base_port()};", example)
    (tmp_path / "nginx.conf").write_text(f"load_module {module};\npid pid;\nevents {{}}\n{example}")
    command = ["nginx", "-t", "-p", tmp_path, "-e", "stderr", "-c", tmp_path / "nginx.conf"]
    done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
    assert done.returncode == 0, done.stderr
