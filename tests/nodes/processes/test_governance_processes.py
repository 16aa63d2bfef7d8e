"""Follows the pages on governance and contract upgrades, command by command, on a network of real processes.

It then checks that the new version applies to statements. The audited archive spans changes of parameters, of a
contract and of the legal basis. The commands run in this process, because starting is most of their cost.
"""

from __future__ import annotations

import json
import subprocess
from pathlib import Path

import pytest
from click.testing import Result

from comity.nodes.provisioning.rehearsal_network import load_network
from tests.commands import run_command
from tests.docs.documented_commands_support import documented_commands, processes, start_nodes, wait_until_ready
from tests.ports import free_base_port

__all__ = ["processes"]

ROOT = Path(__file__).resolve().parents[3]
GOVERNANCE = ROOT / "docs" / "guides/governance.md"
DOCUMENTED_BASE_PORT = 7000
DOCUMENTED_GATEWAYS = ("127.0.0.1:7003", "127.0.0.1:7008")


def comity(arguments: list[str]) -> Result:
    return run_command(*arguments)


@pytest.mark.processes
def test_the_page_can_be_followed_and_the_archive_across_the_changes_passes_the_audit(
    tmp_path: Path, processes: list[subprocess.Popen[bytes]], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    base = free_base_port()
    gateways = [
        f"127.0.0.1:{base + int(text.rpartition(':')[2]) - DOCUMENTED_BASE_PORT}" for text in DOCUMENTED_GATEWAYS
    ]
    audited = ""
    for words in documented_commands(GOVERNANCE):
        arguments = [str(base) if word == str(DOCUMENTED_BASE_PORT) else word for word in words[1:]]
        for documented, here in zip(DOCUMENTED_GATEWAYS, gateways, strict=True):
            arguments = [word.replace(documented, here) for word in arguments]
        if arguments[1] == "run":
            if not processes:
                _make_further_keys(tmp_path)
                start_nodes(tmp_path / "border", processes)
            if arguments[0] == "gateway":
                wait_until_ready(gateways["cn-gacc" in arguments[-1]], tmp_path)
            continue
        if arguments[1] == "further-key":
            continue
        result = comity(arguments)
        assert result.exit_code == 0, (arguments, result.output)
        audited = result.stdout
    assert "holds" in audited
    assert "agreed extra cosigners: kz-kgd-1-gost, cn-gacc-1-sm2 from height" in audited
    url = f"http://{gateways[1]}"
    listed = json.loads(comity(["governance", "list", "--gateway", url, "--json"]).stdout)
    versions = {each["name"]: each for each in listed["contracts"]}
    assert versions["registry"]["version"] == 2
    assert versions["registry"]["since"]["proposal"] == "kz-kgd/2026-020"
    assert (listed["open"], listed["approved"], listed["missing"]) == ([], [], [])
    assert [each["effective"] for each in listed["legal_basis"]] == ["2025-07-01"]
    shown = json.loads(comity(["governance", "parameters", "--gateway", url, "--json"]).stdout)
    assert {each["name"]: each["value"] for each in shown["parameters"]}["offer_lapse_s"] == 3_600
    _version_2_is_what_decides(tmp_path, url)


def _make_further_keys(directory: Path) -> None:
    """As the page has it later, but before the validators start, so that none has to start again."""
    made = [words[1:] for words in documented_commands(GOVERNANCE) if words[2] == "further-key"]
    assert len(made) == 2
    for arguments in made:
        result = comity(arguments)
        assert result.exit_code == 0, result.output
        config, alg = directory / arguments[2], arguments[4]
        text = config.read_text().replace("[keys]", f'[keys]\n{alg} = "{alg}.key"')
        config.write_text(f"{text}\n[further]\ninterval_s = 1\n")


def _version_2_is_what_decides(directory: Path, url: str) -> None:
    """Under version 1 the registrar's own side could rotate its key; under version 2 the ledger says who decides."""
    network = load_network(directory / "border")
    key = network.genesis.parent / "authorities" / "kz-kgd" / "registrar.key"
    new = json.loads(comity(["keys", "new", "next.key", "--json"]).stdout)
    (directory / "rotate.json").write_text(json.dumps({"key": {"hex": new["cose_key"]}}))
    sign = ["sign", "--key", str(key), "--as", "kz-kgd/registrar", "--kind", "registry.rotate"]
    signed = comity(
        [
            *sign,
            "--about",
            "kz-kgd/registrar",
            "--payload",
            "rotate.json",
            "--ledger",
            str(network.genesis),
            "--out",
            "r.cose",
        ]
    )
    assert signed.exit_code == 0, signed.output
    refused = comity(["submit", "r.cose", "--gateway", url])
    assert refused.exit_code == 1
    assert "registrar key is governed" in refused.stdout
