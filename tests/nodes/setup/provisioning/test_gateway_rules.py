"""Every command that sets up a gateway gives an authority one storage, and uses TLS beyond loopback."""

import json
import os
import tempfile
from contextlib import ExitStack
from pathlib import Path

import httpx
import pytest

from comity._nodes.config import load_gateway_config
from comity._nodes.setup.outdated_settings import outdated_gateway_settings
from comity._nodes.setup.provisioning.rehearsal_network import load_network
from tests.nodes.setup.provisioning.node_folders_support import share_storage
from tests.support.commands import run_command
from tests.support.harnesses.local_gateway import local_gateway
from tests.support.harnesses.validator_processes import make_network, start_gateway
from tests.support.nodes.second_gateway import with_second_gateway
from tests.support.waiting import wait_until

CONFIG = Path("net/gateways/kz-kgd-gateway-1/gateway.toml")
INIT = ("network", "init", "net", "--validators", "1")
ANOTHER = ("gateway", "init", "g2", "--name", "g2", "--like", CONFIG, "--ca", "net/authorities/kz-kgd")
EVERYWHERE = ("--listen-host", "0.0.0.0", "--base-port", "7000")
NO_STORAGE = "need the same [attachments.database]"


@pytest.fixture(autouse=True)
def _folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def test_a_founding_refuses_a_second_gateway():
    gateways = ("--gateway", "a.example:8080", "--gateway", "b.example:8080")
    part = ("network", "part", "net", "--authority", "kz-kgd:KZ", "--validator", "a.example:7000", *gateways)
    assert NO_STORAGE in run_command(*INIT, "--gateways", "2", status=2).output
    assert NO_STORAGE in run_command(*part, status=2).output
    assert not Path("net").exists()


def test_a_gateway_with_its_own_folder_gets_no_second():
    run_command(*INIT, status=0)
    assert NO_STORAGE in run_command(*ANOTHER, status=2).output
    assert not Path("g2").exists()


@pytest.mark.parametrize(
    ("options", "scheme"), [((), "http"), (EVERYWHERE, "https"), ((*EVERYWHERE, "--plaintext"), "http")]
)
def test_a_founded_gateway_has_tls_beyond_loopback(options, scheme):
    output = run_command(*INIT, "--documents", *options, status=0).output
    config = load_gateway_config(CONFIG)
    assert (config.public_tls is not None) == (scheme == "https")
    assert not config.lacks_tls
    assert f"# {scheme}://" in output
    assert config.copying.sources[0].url.startswith(f"{scheme}://")


@pytest.mark.parametrize(("options", "has_tls"), [((), True), (("--plaintext",), False)])
def test_an_added_gateway_has_tls_beyond_loopback(options, has_tls):
    run_command(*INIT, *options, status=0)
    share_storage(CONFIG)
    run_command(*ANOTHER, *EVERYWHERE, status=0)
    assert (load_gateway_config("g2/gateway.toml").public_tls is not None) == has_tls


@pytest.mark.processes
def test_the_partner_and_a_context_trust_the_gateways_own_certificate(monkeypatch):
    monkeypatch.delenv("SSL_CERT_FILE", raising=False)
    monkeypatch.setenv("COMITY_CONTEXTS", "contexts")
    run_command(*INIT, "--documents", "--listen-host", "0.0.0.0", status=0)
    CONFIG.write_text(CONFIG.read_text().replace("0.0.0.0", "127.0.0.1"))
    (source,) = load_gateway_config("net/gateways/cn-gacc-gateway-1/gateway.toml").copying.sources
    add = ("context", "add", "--gateway", source.url)
    run_command(*add, "with-ca", "--gateway-ca", "net/authorities/kz-kgd/ca.pem", status=0)
    run_command(*add, "without", status=0)
    with ExitStack() as stack:
        stack.callback(stack.enter_context(start_gateway(CONFIG)).kill)
        http = stack.enter_context(httpx.Client(verify=source.tls_context(), trust_env=False))
        wait_until(lambda: http.get(f"{source.url}/healthz").is_success, retry_on=httpx.ConnectError)
        assert "kz-kgd-gateway-1 of kz-kgd" in run_command("status", "-c", "with-ca").output
        assert "SSL_CERT_FILE=ca.pem" in run_command("status", "-c", "without").output


@pytest.mark.processes
def test_an_earlier_file_still_serves_plain_http_with_a_condition():
    run_command(*INIT, status=0)
    address = load_network("net").gateways[0].http_address
    # Only the file's text counts, and this spelling of 127.0.0.1 is not known as loopback.
    CONFIG.write_text(CONFIG.read_text().replace('http = "127.0.0.1', 'http = "127.1'))

    def conditions():
        status = httpx.get(f"http://{address}/v1/status", trust_env=False).json()
        return [each["code"] for each in status["conditions"]]

    with ExitStack() as stack:
        stack.callback(stack.enter_context(start_gateway(CONFIG)).kill)
        wait_until(lambda: "tls_off" in conditions(), retry_on=httpx.ConnectError)


def backup_verdict():
    findings = json.loads(run_command("doctor", "--config", CONFIG, "--json").stdout)["findings"]
    (found,) = (each for each in findings if (each["check"], each["subject"]) == ("backup", "attachments"))
    return found["verdict"]


@pytest.mark.on_disk
def test_the_doctor_fails_until_the_backup_is_on_another_device():
    if os.stat("/dev/shm").st_dev == os.stat(".").st_dev:
        pytest.skip("there is no second device here")
    run_command(*INIT, status=0)
    with local_gateway(attachments=load_gateway_config(CONFIG).attachments):
        pass  # it has created its stores
    run_command("backup", "attachments", CONFIG.with_name("backup"), "--config", CONFIG, status=0)
    assert backup_verdict() == "failed"
    with tempfile.TemporaryDirectory(dir="/dev/shm") as other:
        run_command("backup", "attachments", other, "--config", CONFIG, status=0)
    assert backup_verdict() == "ok"


def test_an_upgrade_names_each_setting_of_earlier_gateways():
    make_network(Path("net"), validators_per_authority=1)  # like an earlier one, it copies nothing
    second = with_second_gateway(load_network("net"), "kz-kgd").gateways[-1].config
    CONFIG.write_text(CONFIG.read_text().replace('http = "127.0.0.1', 'http = "0.0.0.0'))
    tls, copying, archive, attachments = outdated_gateway_settings(CONFIG)
    assert "plaintext = true" in tls
    assert "comity attachment copy-from" in copying
    assert "comity-backup-archive@.timer" in archive
    assert "comity-backup-attachments@.timer" in attachments
    assert NO_STORAGE in outdated_gateway_settings(CONFIG, second)[-1]


def test_an_upgrade_names_nothing_for_gateways_that_follow_the_rules():
    run_command(*INIT, "--documents", *EVERYWHERE, status=0)
    share_storage(CONFIG)
    run_command(*ANOTHER, status=0)
    assert outdated_gateway_settings(CONFIG, Path("g2/gateway.toml")) == []


def test_an_upgrade_notices_a_gateway_that_copies_from_its_own_authority():
    make_network(Path("net"), validators_per_authority=1)  # like an earlier one, it copies nothing
    run_command("attachment", "copy-from", "kz-kgd=https://second.example", "--config", CONFIG, status=0)
    assert NO_STORAGE in outdated_gateway_settings(CONFIG)[0]
