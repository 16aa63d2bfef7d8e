"""One handler turns a procedure's error into a message and an exit status."""

from unittest.mock import Mock

import pytest

from comity._api.runtime.failures import RefusedError, UnavailableError, UsageError
from tests.support.commands import run_command


@pytest.mark.parametrize(("kind", "status"), [(RefusedError, 1), (UsageError, 2), (UnavailableError, 3)])
def test_each_kind_of_error_has_its_status(monkeypatch, kind, status):
    monkeypatch.setattr("comity._nodes.cli.servers.upgrade.open_client", Mock(side_effect=kind("it cannot be done")))

    done = run_command("upgrade", "plan", "--gateway", "http://127.0.0.1:1", status=status)

    assert done.stderr == "error: it cannot be done\n"
