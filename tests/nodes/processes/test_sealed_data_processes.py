"""Sealing, opening, disclosing and erasing, command by command, on a real network."""

import asyncio
import hashlib
import json
import shlex
from pathlib import Path

import pytest

from comity._nodes.exit_status import EXIT_FAILED
from tests.nodes.processes.sealed_data_support import CONTENT, enrol, must
from tests.support.commands import run_command
from tests.support.contracts import large
from tests.support.harnesses.validator_processes import gateway_of, running

COMMANDS = """
envelope new-key kz-envelope.key
envelope publish-key --gateway KZ_GATEWAY --authority kz-kgd --as kz-kgd/registrar --key \
    border/authorities/kz-kgd/registrar.key --public-key kz-envelope.key.pub
envelope new-key cn-envelope.key
envelope publish-key --gateway CN_GATEWAY --authority cn-gacc --as cn-gacc/registrar --key \
    border/authorities/cn-gacc/registrar.key --public-key cn-envelope.key.pub
envelope seal --payload lodge.json --about KZ26-000001 --hide consignee --hide value --hide documents/0 --gateway \
    KZ_GATEWAY --policy border/policy/kz-kgd.policy --as kz/declarant/agro --key declarant.key --out lodge.cbor \
    --envelope lodge.envelope --openings lodge.openings
sign --as kz/declarant/agro --key declarant.key --kind declaration.lodge --about KZ26-000001 --payload lodge.cbor \
    --ledger border/genesis.cbor --open --out lodge.cose
attachment put lodge.envelope --kind envelope --gateway KZ_GATEWAY --as kz/declarant/agro --key declarant.key
submit lodge.cose --open --gateway KZ_GATEWAY
proof lodge.cose --gateway KZ_GATEWAY --as kz/declarant/agro --key declarant.key --wait 10 --out lodge.tlog-proof
document attach invoice.pdf --about KZ26-000001 --gateway KZ_GATEWAY --policy border/policy/kz-kgd.policy --as \
    kz/declarant/agro --key declarant.key
document list KZ26-000001 --gateway KZ_GATEWAY --as kz/declarant/agro --key declarant.key
document get KZ26-000001 --envelope-key cn-envelope.key --out inbox --gateway KZ_GATEWAY --as cn-gacc/officer \
    --key cn-officer.key
envelope show KZ26-000001 --envelope-key cn-envelope.key --gateway KZ_GATEWAY --as cn-gacc/officer --key \
    cn-officer.key
envelope open lodge.envelope --key cn-envelope.key --statement lodge.cose
document openings KZ26-000001 --gateway KZ_GATEWAY --as kz-kgd/registrar --key \
    border/authorities/kz-kgd/registrar.key
attachment mirror --from KZ_GATEWAY --to CN_GATEWAY --as cn-gacc/system --key cn-system.key --position mirrored
goods split --payload parcels.json --about KZ26-000002 --out parcels.cbor --list parcels.goods
sign --as kz/declarant/agro --key declarant.key --kind declaration.lodge --about KZ26-000002 --payload \
    parcels.cbor --ledger border/genesis.cbor --open --out parcels.cose
attachment put parcels.goods --kind goods --gateway KZ_GATEWAY --as kz/declarant/agro --key declarant.key
submit parcels.cose --open --gateway KZ_GATEWAY
goods show parcels.goods --statement parcels.cose
disclosure new --statement lodge.cose --proof lodge.tlog-proof --openings lodge.openings --field consignee --out \
    consignee.disclosure
disclosure verify consignee.disclosure --policy border/policy/kz-kgd.policy
telemetry new fixes.jsonl --out drive.batch --payload drive.cbor
attachment put drive.batch --kind telemetry --gateway KZ_GATEWAY --as kz/truck/t-001 --key truck.key
sign --as kz/truck/t-001 --key truck.key --kind escort.position --about 26KZ000000000001J9 --payload drive.cbor \
    --ledger border/genesis.cbor --out drive.cose
telemetry verify drive.batch --statement drive.cose
erase KZ26-000001 --list --gateway KZ_GATEWAY --as kz-kgd/registrar --key border/authorities/kz-kgd/registrar.key
erase --requests --json --gateway KZ_GATEWAY --as kz-kgd/registrar --key border/authorities/kz-kgd/registrar.key
hold --list --json --gateway KZ_GATEWAY --as kz-kgd/registrar --key border/authorities/kz-kgd/registrar.key
"""
PLACEHOLDERS = {"KZ_GATEWAY": "kz-kgd", "CN_GATEWAY": "cn-gacc"}


def run_the_commands(gateways: dict[str, str]) -> None:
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
    for line in COMMANDS.strip().splitlines():
        arguments = [gateways[PLACEHOLDERS[word]] if word in PLACEHOLDERS else word for word in shlex.split(line)]
        if arguments[0] == "erase" and "--list" in arguments:
            listed = run_command(*arguments)
            assert (listed.exit_code, "2 found, 2 to delete" in listed.output) == (EXIT_FAILED, True)
        else:
            must(*arguments)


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
    seal = json.loads(must("submit", "lodge.cose", "--open", "--gateway", gateways["kz-kgd"], "--json"))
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
    must("submit", "lodge.cose", "--open", "--gateway", gateways["kz-kgd"])
    policy = ["--policy", "border/policy/kz-kgd.policy"]
    must("export", "archive", "--gateway", gateways["kz-kgd"], *policy, *registrar)
    must("audit", "archive", *policy, "--jobs", "1")


@pytest.mark.processes
async def test_deleting_envelopes_leaves_every_proof(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    async with (
        running(tmp_path / "border", validators_per_authority=1) as network,
        gateway_of(network, "kz-kgd") as kz,
        gateway_of(network, "cn-gacc") as cn,
    ):
        gateways = {"kz-kgd": kz, "cn-gacc": cn}
        await asyncio.to_thread(run_the_commands, gateways)
        await asyncio.to_thread(check_what_came_of_it, gateways)
