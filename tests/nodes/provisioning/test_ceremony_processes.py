"""The operator's page for two real authorities, followed on both sides, and the network that comes of it."""

from __future__ import annotations

import re
import shutil
from itertools import pairwise
from pathlib import Path

import httpx
import pytest

from comity.api.proto import validator_pb2
from comity.ledger.merkle import leaf_hash
from comity.ledger.tlog.policy import parse_policy
from comity.ledger.tlog.proof import parse_proof, verify_proof
from comity.nodes.exit_status import EXIT_OK
from comity.nodes.provisioning.rehearsal_network import load_network
from tests.commands import run_command
from tests.docs.documented_commands_support import CEREMONY, PAGES, documented_commands
from tests.nodes.network import Client, Processes, Signer, all_final, gateway_of, until, wait_ready
from tests.ports import free_base_port
from tests.waiting import PATIENCE_S

SIDES = ("kz-kgd", "cn-gacc")
PORTS = {"--validator": 3, "--gateway": 2}  # that each takes


def follow_the_page(root: Path, monkeypatch: pytest.MonkeyPatch) -> int:
    """Each side in a folder of its own, as on a machine of its own; what the page says is sent is copied.

    Only addresses are others, and the digits those that the other side has just seen. Returns how many commands ran.
    """
    addresses: dict[str, str] = {}
    read_out: dict[str, str] = {}
    port = free_base_port()
    commands = [words for words in documented_commands(PAGES[0]) if words[1:3] in CEREMONY]
    for side in SIDES:
        (root / side).mkdir()
    for words in commands:
        side = words[3] if words[3] in SIDES else SIDES[0]
        (other,) = set(SIDES) - {side}
        arguments = []
        for before, word in pairwise(["", *words]):
            if before in PORTS:
                addresses[word] = f"127.0.0.1:{port}"
                port += PORTS[before]
            arguments.append(read_out[other] if before == "--fingerprint" else addresses.get(word, word))
        monkeypatch.chdir(root / side)
        result = run_command(*arguments[1:])
        assert result.exit_code == EXIT_OK, (arguments, result.output)
        if words[2] == "part":
            shutil.copy(root / side / side / f"{side}.part", root / other)
        elif words[2] == "terms":
            shutil.copy(words[3], root / other)
        elif "--fingerprint" not in words:
            read_out[side] = re.findall(r"read to the other side: +([0-9-]+)", result.output)[0]
    return len(commands)


@pytest.mark.processes
async def test_two_folders_that_never_shared_a_key_become_one_network(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert follow_the_page(tmp_path, monkeypatch) == 7
    sides = [Processes(load_network(tmp_path / side / side)) for side in SIDES]
    try:
        for processes in sides:
            processes.start()
        for processes in sides:
            await wait_ready(processes.network, [each.name for each in processes.network.validators])
        kz, cn = (processes.network for processes in sides)
        statement = Signer(kz).enrol()
        async with Client(kz, "kz-kgd-1") as client:

            async def accepted() -> bool:
                (result,) = await client.submit([statement.raw])
                return bool(result.HasField("accepted"))

            await until(accepted, what="a statement taken")
        for network, validator in ((kz, "kz-kgd-2"), (cn, "cn-gacc-1")):
            await all_final(network, validator, [statement.id])
            async with Client(network, validator) as client:
                reply = await client.stub.GetProof(validator_pb2.StatementQuery(id=statement.id))
            proof = parse_proof(reply.proof)
            for policy in (network.directory / "policy").glob("*.policy"):
                verify_proof(proof, leaf_hash(statement.raw), parse_policy(policy.read_bytes()))
        async with gateway_of(sides[1], "cn-gacc") as url, httpx.AsyncClient(base_url=url, timeout=PATIENCE_S) as http:
            assert (await http.get("/v1/status")).json()["origin"] == kz.origin
    finally:
        for processes in sides:
            for name in list(processes.running):
                processes.kill(name)
