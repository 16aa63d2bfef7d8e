"""No command prints or logs a password, a PIN or a private key that it was given."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from comity._nodes.cli.command_table import COMMANDS
from tests.nodes.cli.leak_probe import NOT_RUN
from tests.support.waiting import PATIENCE_S, scaled

ROOT = Path(__file__).resolve().parents[3]


@pytest.mark.processes
def test_no_command_shows_a_secret(tmp_path: Path) -> None:
    environment = {name: value for name, value in os.environ.items() if not name.startswith("COMITY_")}
    command = [sys.executable, "-m", "tests.nodes.cli.leak_probe", str(tmp_path)]
    done = subprocess.run(
        command, cwd=ROOT, env=environment, capture_output=True, text=True, timeout=scaled(900), check=True
    )
    found = json.loads(done.stdout)
    outputs = found["outputs"]
    assert {words.split()[0] for words in outputs} == set(COMMANDS) - NOT_RUN
    assert sum("operator:***@" in output for output in outputs.values()) > len(COMMANDS)
    leaks = {words: output for words, output in outputs.items() if any(each in output for each in found["secrets"])}
    assert leaks == {}


def test_the_log_masks_passwords() -> None:
    program = (
        "import structlog; from comity._api.runtime.logs import configure_logs; configure_logs('info');"
        "structlog.get_logger().error('failed', url='http://a:hunter2@host', exc_info=OSError('at amqp://a:hunter2@b'))"
    )
    done = subprocess.run(
        [sys.executable, "-c", program], capture_output=True, text=True, timeout=PATIENCE_S, check=True
    )
    assert json.loads(done.stderr)["url"] == "http://a:***@host"
    assert "hunter2" not in done.stderr
