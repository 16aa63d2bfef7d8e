"""The systemd units match the files that the commands create, and systemd accepts them."""

import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from comity._nodes.setup.provisioning.rehearsal_network import Network, init_network
from comity._nodes.validator.lifecycle import EXIT_CONFIG, EXIT_DURABLE_STATE, EXIT_HALTED, EXIT_REMOVED
from tests.support.waiting import PATIENCE_S

ROOT = Path(__file__).resolve().parents[2]
UNITS = ROOT / "docker" / "systemd"
PAGE = ROOT / "docs" / "guides/going-live.md"
KINDS = ("validator", "gateway")
HOME = "/var/lib/comity"
PROGRAM = "/opt/comity/bin/comity"
# Of 10; what is left is that a node listens and connects.
EXPOSURE_MAX_TENTHS = 15


def unit(kind: str) -> str:
    return (UNITS / f"comity-{kind}@.service").read_text()


def values(text: str, key: str) -> list[str]:
    return re.findall(rf"(?m)^{key}=(.*)$", text)


@pytest.fixture(scope="module")
def network(tmp_path_factory: pytest.TempPathFactory) -> Network:
    return init_network(
        tmp_path_factory.mktemp("units") / "comity",
        origin="comity.example/bakhty-baketu",
        authorities=[("kz-kgd", "KZ"), ("cn-gacc", "CN")],
        host="127.0.0.1",
        base_port=7000,
    )


@pytest.mark.parametrize("kind", KINDS)
def test_a_unit_runs_a_node_where_the_commands_put_it(kind: str, network: Network) -> None:
    node = (network.validators if kind == "validator" else network.gateways)[0]
    (start,) = values(unit(kind), "ExecStart")
    program, *words = start.replace("%i", node.name).split()
    assert program == PROGRAM
    assert words[:3] == [kind, "run", "--config"]
    home = node.config.parents[2]
    assert home / Path(words[3]).relative_to(HOME) == node.config
    (writable,) = values(unit(kind), "ReadWritePaths")
    assert (home / Path(writable.lstrip("-").replace("%i", node.name)).relative_to(HOME)).is_dir()


def test_a_validator_that_needs_an_operator_is_not_restarted() -> None:
    (never,) = values(unit("validator"), "RestartPreventExitStatus")
    statuses = (EXIT_CONFIG, EXIT_DURABLE_STATE, EXIT_HALTED, EXIT_REMOVED)
    assert set(never.split()) == {*map(str, statuses), "SIGBUS"}


def test_the_page_names_the_places_of_the_units() -> None:
    page = PAGE.read_text()
    for place in (PROGRAM, *(f"{HOME}/{kind}s/NAME" for kind in KINDS)):
        assert f"`{place}`" in page


def test_an_upgrade_polls_the_validators_health_address(network: Network) -> None:
    """On a real site it listens at the address of that site."""
    (find,) = re.findall(r"(?m)^ *http=\$\((.*)\)$", PAGE.with_name("upgrade.md").read_text())
    node = network.validators[0]
    text = node.config.read_text()
    node.config.write_text(text.replace(f'http = "{node.http_address}"', 'http = "203.0.113.11:7002"'))
    assert HOME in find
    command = find.replace(HOME, str(node.config.parents[2]))
    found = subprocess.run(["sh", "-c", command], capture_output=True, text=True, timeout=PATIENCE_S, check=True).stdout
    node.config.write_text(text)
    assert found == "203.0.113.11:7002\n"


@pytest.mark.skipif(shutil.which("systemd-analyze") is None, reason="systemd is not installed")
@pytest.mark.parametrize("kind", [*KINDS, "connect", "lane", "fleet", "backup-archive", "backup-attachments"])
def test_systemd_accepts_the_unit_and_rates_its_exposure_low(kind: str, tmp_path: Path) -> None:
    path = tmp_path / f"comity-{kind}@.service"
    path.write_text(unit(kind).replace(PROGRAM, sys.executable))
    for timer in UNITS.glob(f"comity-{kind}@.timer"):
        verify = ["systemd-analyze", "verify", shutil.copy(timer, tmp_path)]
        result = subprocess.run(verify, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        assert (result.returncode, "ignoring" in result.stderr) == (0, False), result.stderr
    security = ["security", "--offline=true", f"--threshold={EXPOSURE_MAX_TENTHS}"]
    for arguments in (["verify"], security):
        command = ["systemd-analyze", *arguments, str(path)]
        result = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        assert result.returncode == 0, result.stdout + result.stderr
        # A key that it does not know is a warning to `verify`, and ignored when the node is started.
        assert "ignoring" not in result.stderr


@pytest.mark.parametrize("path", sorted(UNITS.glob("*.service")), ids=lambda path: path.stem)
def test_a_unit_sees_only_the_folder_of_its_own_program(path: Path) -> None:
    text = path.read_text()
    assert values(text, "TemporaryFileSystem") == [f"{HOME}:ro"]
    assert values(text, "Bind(?:ReadOnly)?Paths") == re.findall(rf"{HOME}/\w+/%i", values(text, "ExecStart")[0])
