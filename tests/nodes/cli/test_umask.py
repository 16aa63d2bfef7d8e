"""A server's files are private without systemd too."""

import os

import pytest

from comity._nodes.setup.provisioning.rehearsal_network import init_network
from tests.support.commands import run_command
from tests.support.harnesses.validator_processes import AUTHORITIES, ORIGIN


@pytest.fixture
def usual_umask():
    before = os.umask(0o022)
    yield
    os.umask(before)


@pytest.mark.usefixtures("usual_umask")
@pytest.mark.parametrize(
    ("server", "runner"),
    [
        ("validator", "comity._nodes.validator.run.run_validator"),
        ("gateway", "comity._api.gateway.server.serve.run_gateway"),
    ],
)
def test_a_server_creates_files_that_only_its_owner_can_read(tmp_path, monkeypatch, server, runner):
    def write_and_stop(*_, **__):
        (tmp_path / "written").touch()
        raise SystemExit(0)

    network = init_network(tmp_path / "net", origin=ORIGIN, authorities=AUTHORITIES)
    monkeypatch.setattr(runner, write_and_stop)
    monkeypatch.setattr("comity._api.runtime.logs.configure_logs", lambda *_, **__: None)

    run_command(server, "run", "--config", getattr(network, f"{server}s")[0].config, status=0)

    assert (tmp_path / "written").stat().st_mode & 0o777 == 0o600
    assert os.umask(0o022) == 0o022
