"""`comity doctor` names each fault of a node that has not started, and its support archive keeps secrets."""

import datetime
import json
import re
import shutil
import socket
import zipfile

import pytest

from comity._nodes.config import load_validator_config
from comity._nodes.setup.doctor import link, machine
from comity._nodes.setup.doctor.support_bundle import filtered_log
from comity._nodes.setup.provisioning.rehearsal_network import init_network
from comity._nodes.validator.transport.certificates import NODE_LIFETIME, issue, load_authority
from tests.support.commands import run_command
from tests.support.ports import free_base_port


@pytest.fixture
def network(tmp_path):
    authorities = [("kz-kgd", "KZ"), ("cn-gacc", "CN")]
    return init_network(tmp_path / "border", origin="x.example/y", authorities=authorities, base_port=free_base_port())


def faults(config, *options):
    """The failed checks, except dialling: no peer runs in these tests."""
    result = run_command("doctor", "--config", config, "--wait", "0", "--json", *options)
    report = json.loads(result.stdout)
    assert (result.exit_code, report["healthy"]) == (1, False)
    assert all(each["advice"] for each in report["findings"] if each["verdict"] != "ok")
    found = [each for each in report["findings"] if each["verdict"] == "failed"]
    return {each["check"]: each["detail"] for each in found if not each["check"].startswith(("dial", "disk"))}


def reissue(network, folder, *, authority="kz-kgd", name=None, age=datetime.timedelta(), with_key=True):
    home = network.directory / "authorities" / authority
    ca = load_authority((home / "ca.pem").read_bytes(), (home / "ca.key").read_bytes())
    certificate, key = issue(ca, name or folder.name, datetime.datetime.now(datetime.UTC) - age)
    (folder / "certificate.pem").write_bytes(certificate)
    if with_key:
        (folder / "certificate.key").write_bytes(key)


@pytest.mark.parametrize("kind", ["validators", "gateways"])
@pytest.mark.parametrize(
    ("change", "words"),
    [
        ({}, None),
        ({"with_key": False}, "certificate.key"),
        ({"authority": "cn-gacc"}, "not issued by the CA of kz-kgd"),
        ({"name": "kz-kgd-9"}, "kz-kgd-9"),
        ({"age": NODE_LIFETIME + datetime.timedelta(days=1)}, "expired"),
        ({"age": -datetime.timedelta(days=3)}, "not valid before"),
    ],
)
def test_a_wrong_certificate_is_named(network, kind, change, words):
    config = getattr(network, kind)[0].config
    reissue(network, config.parent, **change)
    found = faults(config)
    assert found == {} if words is None else words in " ".join(found.values())


def test_a_port_that_another_program_uses_is_named(network):
    config = network.validators[0].config
    address = load_validator_config(config).service_address
    with socket.create_server((address.host, address.port)):
        assert faults(config) == {"port": f"a program listens on {address}, and does not answer as this node"}


def test_a_typing_error_is_a_finding_and_still_gives_a_support_archive(network, tmp_path):
    config = network.validators[0].config
    config.write_text(config.read_text().replace("[listen]", "[listn]"))
    (tmp_path / "log").write_text("")
    assert "listen" in faults(config, "--bundle", tmp_path / "b.zip", "--log", tmp_path / "log")["configuration"]
    assert "report.json" in zipfile.ZipFile(tmp_path / "b.zip").namelist()


def test_the_doctor_changes_no_file(network):
    def files():
        return {path: path.read_bytes() for path in network.directory.rglob("*") if path.is_file()}

    before = files()
    for node in (network.validators[0], network.gateways[0]):
        faults(node.config)
    assert files() == before


def test_the_support_archive_has_no_key_pin_or_person(network, tmp_path):
    config = network.validators[0].config
    uri = "pkcs11:token=t;object=o?pin-source=file:/run/secret-pin"
    config.write_text(config.read_text().replace('cosigner = "cosigner.key"', f'cosigner = "{uri}"'))
    events = [
        {"event": "started", "part": "validator", "height": 7},
        {"event": "rejected", "reason": "kz/Aigerim lodged", "by": {"kz/Aigerim": 1}, "plates": ["123ABC02"]},
        {"event": "Aigerim is unknown"},
        {
            "event": "bug",
            "exception": 'File "/home/aigerim/comity/_nodes/validator/run.py", line 3, in f\nKeyError: 123ABC02',
        },
    ]
    (tmp_path / "log").write_text("".join(f"{json.dumps(each)}\n" for each in events) + "Aigerim, not JSON\n")
    faults(config, "--bundle", tmp_path / "b.zip", "--log", tmp_path / "log")
    with zipfile.ZipFile(tmp_path / "b.zip") as archive:
        files = {name: archive.read(name).decode() for name in archive.namelist()}
    everything = "".join(files.values()).lower()
    for secret in ("aigerim", "123abc02", "secret-pin", "-----begin"):
        assert secret not in everything
    log = [json.loads(each) for each in files["log.jsonl"].splitlines()]
    assert (log[0], log[3]["exception"]) == (events[0], ["validator/run.py:3:f"])
    assert json.loads(files["configuration.json"])["peers"][0]["name"] == "kz-kgd-2"


def test_a_journal_prefix_before_a_log_line_is_ignored():
    assert filtered_log(['Dec 26 host comity[1]: {"event": "started"}']) == '{"event": "started"}\n'


@pytest.mark.parametrize(
    ("measured", "expected"),
    [
        ((0.2, b"ours", 0.1, 2e6, 2e6), {}),
        ((0.5, b"ours", -2.0, 2e6, 0.5e6), {"round trip": "warning", "clock": "warning", "rate": "warning"}),
        ((1.2, b"other", -6.0, 2e6, 2e6), {"round trip": "failed", "clock": "failed", "network": "failed"}),
    ],
)
def test_a_link_is_judged_by_what_the_network_needs(measured, expected):
    findings = link.judge("peer", link.LinkMeasurement(*measured), b"ours")
    assert {each.check: each.verdict for each in findings if each.verdict != "ok"} == expected


def test_a_machine_is_judged_by_what_a_validator_needs():
    syncs = [(0.001, "ext4"), (0.05, "ext4"), (0.3, "ext4"), (0.0, "tmpfs")]
    assert [machine._judge_sync(*each).verdict for each in syncs] == ["ok", "warning", "failed", "failed"]
    assert [machine._judge_space(gb * 10**9, 10**11).verdict for gb in (50, 5, 1)] == ["ok", "warning", "failed"]
    assert [machine.check_open_files(n).verdict for n in (65_536, 8192, 1024)] == ["ok", "warning", "failed"]


@pytest.mark.parametrize("setting", ["cosigner", "certificate_key"])
def test_a_secret_pasted_into_the_configuration_is_not_quoted_in_the_support_archive(network, tmp_path, setting):
    config, secret = network.validators[0].config, "PRIVATE+KEY+Zq9" + "x7" * 40
    text, changed = re.subn(rf'(?m)^{setting} = ".*"', f'{setting} = "{secret}"', config.read_text(), count=1)
    assert changed
    config.write_text(text)
    (tmp_path / "log").write_text("")
    assert faults(config, "--bundle", tmp_path / "b.zip", "--log", tmp_path / "log")
    with zipfile.ZipFile(tmp_path / "b.zip") as archive:
        assert not any(b"Zq9" in archive.read(name) for name in archive.namelist())


def test_a_validator_that_has_run_and_is_stopped_fails(network):
    config = network.validators[0].config
    config.with_name("data").joinpath("first-start").unlink()
    config.with_name("data").joinpath("order").mkdir()
    assert faults(config) == {"condition": "it has run before, and does not answer now"}


def test_a_validator_without_its_data_is_named(network):
    config = network.validators[0].config
    shutil.rmtree(config.with_name("data"))
    assert "lacks the validator's data" in faults(config)["files"]
