"""docs/reference/corridors.md shows the example file, and its second corridor shares nothing with the first."""

import re
import shutil
from pathlib import Path

import pytest

from comity._contracts.corridors.file import format_corridor_file
from comity._contracts.corridors.in_force import pilot_corridor
from comity._nodes.config import load_gateway_config, load_validator_config
from comity._nodes.exit_status import EXIT_OK
from tests.support.commands import run_command
from tests.support.paths import ROOT

PAGE = ROOT / "docs" / "reference/corridors.md"
NODES = ("validators/kz-kgd-1", "validators/kz-kgd-2", "gateways/kz-kgd-gateway-1")


def addresses(folder: Path) -> set[str]:
    """What a node listens on."""
    if folder.parent.name == "gateways":
        gateway = load_gateway_config(folder / "gateway.toml")
        return {f"{gateway.http_host}:{gateway.http_port}", f"{gateway.grpc_host}:{gateway.grpc_port}"}
    validator = load_validator_config(folder / "validator.toml")
    return {str(validator.peer_address), str(validator.service_address), str(validator.http_address)}


def found(name: str, port: int, other_side: Path, *options: str) -> None:
    """One side at home. The other side makes its part, and reads out its digits."""
    nodes = f"--validator 203.0.113.11:{port} --validator 203.0.113.12:{port} --gateway 203.0.113.20:{port + 1000}"
    part = f"comity network part {name} --authority kz-kgd:KZ {nodes}".split()
    terms = [*f"comity network terms {name}.terms --origin comity.example/{name}".split(), *options]
    agree = f"comity network agree {name} {name}.terms cn-gacc.part".split()
    assert run_command(*part[1:]).exit_code == EXIT_OK
    assert run_command(*terms[1:]).exit_code == EXIT_OK
    other_side.mkdir()
    theirs = ("--validator", "198.51.100.11:7000", "--gateway", "198.51.100.20:8080")
    made = run_command("network", "part", f"{other_side}/cn-gacc", "--authority", "cn-gacc:CN", *theirs)
    assert made.exit_code == EXIT_OK, made.output
    shutil.copy(other_side / "cn-gacc" / "cn-gacc.part", "cn-gacc.part")
    seen = run_command("network", "agree", f"{other_side}/cn-gacc", terms[3], f"{part[3]}/kz-kgd.part")
    assert seen.exit_code == EXIT_OK, seen.output
    digits = re.findall(r"read to the other side: +([0-9-]+)", seen.output)[0]
    assert run_command(*agree[1:]).exit_code == EXIT_OK
    agreed = run_command(*agree[1:], "--fingerprint", digits)
    assert agreed.exit_code == EXIT_OK, agreed.output


def test_another_corridor_is_founded_beside_the_first_and_shares_nothing_with_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("khorgos.toml").write_text(format_corridor_file(pilot_corridor()).replace("BAKHTY", "NURZHOLY"))
    found("kz-kgd", 7000, tmp_path / "there")
    found("khorgos-kz", 7100, tmp_path / "there again", "--corridor", "khorgos.toml")
    for node in NODES:
        old, new = tmp_path / "kz-kgd" / node, tmp_path / "khorgos-kz" / node
        moved = tmp_path / new.parent.name / f"khorgos-{new.name}"
        moved.parent.mkdir(exist_ok=True)
        new.rename(moved)  # as the page does, for a service of its own
        assert addresses(old)
        assert not addresses(old) & addresses(moved)
    kept, made = (
        load_validator_config(tmp_path / folder / "validator.toml")
        for folder in ("kz-kgd/validators/kz-kgd-1", "validators/khorgos-kz-kgd-1")
    )
    assert kept.name == made.name
    assert kept.origin != made.origin
    assert made.data.is_relative_to(tmp_path / "validators" / "khorgos-kz-kgd-1")


def test_the_page_shows_the_example_file() -> None:
    (shown,) = re.findall(r"(?s)```toml\n(.*?)```", PAGE.read_text())
    assert shown in (ROOT / "docs" / "examples" / "corridor.toml").read_text()
