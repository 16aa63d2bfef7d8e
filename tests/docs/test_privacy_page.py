"""`docs/explanations/privacy.md`, command by command, on a real network."""

from __future__ import annotations

import asyncio
import hashlib
import json
from collections.abc import Callable
from pathlib import Path

import click
import pytest

from comity.nodes.cli import comity
from comity.nodes.exit_status import EXIT_FAILED
from tests.commands import run_command
from tests.contracts import large
from tests.docs.documented_commands_support import documented_commands
from tests.docs.privacy_page_support import CONTENT, enrol, must
from tests.nodes.network import Processes, gateway_of, running

PAGE = Path(__file__).resolve().parents[2] / "docs" / "explanations/privacy.md"
DOCUMENTED = {"kz-kgd": "http://127.0.0.1:7006", "cn-gacc": "http://127.0.0.1:7014"}


def follow_the_page(network: Processes, gateways: dict[str, str]) -> list[str]:
    """Runs every command of the page in its order; returns the first two words of each."""
    enrol(Path("border"), "kz-kgd", "kz/declarant/agro", "declarant.key", "declarant", gateways["kz-kgd"])
    enrol(Path("border"), "kz-kgd", "kz/truck/t-001", "truck.key", "truck", gateways["kz-kgd"])
    enrol(Path("border"), "cn-gacc", "cn-gacc/officer", "cn-officer.key", "customs.officer", gateways["cn-gacc"])
    enrol(Path("border"), "cn-gacc", "cn-gacc/system", "cn-system.key", "customs.system", gateways["cn-gacc"])
    Path("invoice.pdf").write_bytes(b"%PDF-1.7")
    Path("lodge.json").write_text(json.dumps({"home": "kz-kgd", "partner": "cn-gacc", "content": CONTENT}))
    parcels = {**CONTENT, "goods": large.items(300)}
    Path("parcels.json").write_text(json.dumps({"home": "kz-kgd", "partner": "cn-gacc", "content": parcels}))
    fixes = [{"at_ms": 1_790_000_000_000 + n * 1000, "latitude_udeg": n, "longitude_udeg": n} for n in range(1000)]
    Path("fixes.jsonl").write_text("".join(json.dumps(fix) + "\n" for fix in fixes))
    done = []
    for words in documented_commands(PAGE):
        assert words[0] == "comity", words
        arguments = list(words[1:])
        for authority, documented in DOCUMENTED.items():
            arguments = [gateways[authority] if word == documented else word for word in arguments]
        if arguments[0] == "erase" and "--list" in arguments:
            listed = run_command(*arguments)
            assert (listed.exit_code, "2 found, 2 to delete" in listed.output) == (EXIT_FAILED, True)
        else:
            must(*arguments)
        done.append(" ".join(words[1:3]))
    return done


def check_what_came_of_it(gateways: dict[str, str]) -> None:
    opened = json.loads(
        must("envelope", "open", "lodge.envelope", "--key", "kz-envelope.key", "--statement", "lodge.cose", "--json")
    )
    assert opened["content"] == CONTENT
    assert Path("inbox/invoice.pdf").read_bytes() == b"%PDF-1.7"
    assert opened["fields"]["value"] == {"amount": 7_500_000, "currency": "USD"}
    shown = json.loads(
        must("disclosure", "verify", "consignee.disclosure", "--policy", "border/policy/cn-gacc.policy", "--json")
    )
    assert (shown["holds"], shown["fields"]) == (True, {"consignee": "Tacheng Flour Mill"})
    assert b"Tacheng" not in Path("lodge.cose").read_bytes()
    stranger = run_command("envelope", "open", "lodge.envelope", "--key", "truck.key", "--statement", "lodge.cose")
    assert stranger.exit_code == 2
    must("envelope", "new-key", "other.key")
    other = run_command("envelope", "open", "lodge.envelope", "--key", "other.key", "--statement", "lodge.cose")
    assert (other.exit_code, "not_for_this_key" in other.output) == (EXIT_FAILED, True)
    # Deleting the envelope on both sides leaves the proof, the audit and the statement's answer as they were.
    registrar = ["--as", "kz-kgd/registrar", "--key", "border/authorities/kz-kgd/registrar.key"]
    seal = json.loads(must("submit", "lodge.cose", "--gateway", gateways["kz-kgd"], "--json"))
    assert seal["results"][0]["duplicate"]
    digest = hashlib.sha256(Path("lodge.envelope").read_bytes()).hexdigest()
    must("attachment", "delete", digest, "--gateway", gateways["kz-kgd"], *registrar)
    officer = ["--as", "cn-gacc/officer", "--key", "cn-officer.key"]
    must("attachment", "get", digest, "--gateway", gateways["cn-gacc"], *officer, "--out", "copy")
    assert Path("copy").read_bytes() == Path("lodge.envelope").read_bytes()
    erased = must("erase", "KZ26-000001", "--yes", "--gateway", gateways["cn-gacc"], *officer)
    assert f"kept     envelope  {digest}" in erased
    back = run_command(
        "attachment", "put", "lodge.envelope", "--kind", "envelope", "--gateway", gateways["cn-gacc"], *officer
    )
    assert (back.exit_code, "was deleted at this gateway" in back.output) == (EXIT_FAILED, True)
    of_declarant = must("erase", "kz/declarant/agro", "--yes", "--gateway", gateways["kz-kgd"], *registrar)
    assert "about KZ26-000002" in of_declarant  # its goods list
    gone = run_command("attachment", "get", digest, "--gateway", gateways["cn-gacc"], *officer, "--out", "none")
    assert gone.exit_code == EXIT_FAILED
    must("verify", "lodge.tlog-proof", "--policy", "border/policy/kz-kgd.policy")
    must("disclosure", "verify", "consignee.disclosure", "--policy", "border/policy/kz-kgd.policy")
    must("submit", "lodge.cose", "--gateway", gateways["kz-kgd"])
    policy = ["--policy", "border/policy/kz-kgd.policy"]
    must("export", "archive", "--gateway", gateways["kz-kgd"], *policy, *registrar)
    must("audit", "archive", *policy, "--jobs", "1")


def test_every_command_of_the_page_is_one_that_the_program_takes() -> None:
    """Parsed here each time; run, on a real network, by the test below."""
    for words in documented_commands(PAGE):
        command: click.Command = comity
        context = click.Context(comity, info_name="comity")
        # `--ledger` reads its file while parsing, and also takes the file's SHA-256.
        rest = ["ab" * 32 if word == "border/genesis.cbor" else word for word in words[1:]]
        while isinstance(command, click.Group):
            found = command.get_command(context, rest.pop(0))
            assert found is not None, words
            command = found
        command.make_context(str(command.name), rest, parent=context)


@pytest.mark.soak
@pytest.mark.processes
async def test_the_page_can_be_followed_and_deleting_envelopes_leaves_every_proof(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    async with (
        running(tmp_path / "border", validators_per_authority=1) as network,
        gateway_of(network, "kz-kgd") as kz,
        gateway_of(network, "cn-gacc") as cn,
    ):
        gateways = {"kz-kgd": kz, "cn-gacc": cn}
        follow: Callable[[], list[str]] = lambda: follow_the_page(network, gateways)  # noqa: E731
        done = await asyncio.to_thread(follow)
        assert len(done) >= 23, "the page has lost commands, or they are no longer found"
        assert done.count("envelope publish-key") == 2
        await asyncio.to_thread(check_what_came_of_it, gateways)
