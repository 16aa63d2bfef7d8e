"""The importing side records and compares its declarations on a running network, in both directions."""

import asyncio
import json
import shlex
import shutil
from pathlib import Path

import pytest

from tests.support.commands import run_command
from tests.support.formats.decmessage import EXAMPLES, NUMBER
from tests.support.harnesses.validator_processes import gateway_of, running

COMMANDS = """
export --format cn-decmessage --declaration KZ-WHEAT-412 --out draft.xml --envelope-key cn-envelope.key --gateway \
    CN_GATEWAY --as cn-gacc/system --key system.key
inbound record cn-import.xml cn-receipts --ucr KZ-WHEAT-412 --policy cn-gacc.policy --gateway CN_GATEWAY --as \
    cn-gacc/system --key system.key
inbound release 57301/181126/0000018 --guarantee --ucr CN-APPLES-18 --gateway KZ_GATEWAY --as kz-kgd/system --key \
    kz-system.key
inbound compare KZ-WHEAT-412 --envelope-key cn-envelope.key --gateway CN_GATEWAY --as cn-gacc/system --key \
    system.key
"""
PLACEHOLDERS = {"KZ_GATEWAY": "kz-kgd", "CN_GATEWAY": "cn-gacc"}
SYSTEM_KEYS = {"kz-kgd": "kz-system.key", "cn-gacc": "system.key"}
EXPORTS = {
    "kz-kgd": ("wheat-r055.xml", "KZ-WHEAT-412", "57301/161126/0000412"),
    "cn-gacc": ("cn-export.xml", "CN-APPLES-18", "940520260000000018"),
}
KZ_IMPORT = "57301/181126/0000018"


def run(*arguments, status=0):
    return run_command(*arguments, status=status).stdout


def system(side, gateways):
    return ("--gateway", gateways[side], "--as", f"{side}/system", "--key", SYSTEM_KEYS[side])


def enrol_everybody(side, gateway):
    country = side[:2]
    registrar = ("--gateway", gateway, "--as", f"{side}/registrar", "--key", f"border/authorities/{side}/registrar.key")
    for name, key, role in (
        (f"{side}/system", SYSTEM_KEYS[side], "customs.system"),
        (f"{country}/declarant/one", f"{country}-declarant.key", "declarant"),
    ):
        run("keys", "new", key)
        run("enrol", *registrar, "--participant", name, "--public-key", f"{key}.pub", "--role", role)
    run("envelope", "new-key", f"{country}-envelope.key")
    run("envelope", "publish-key", *registrar, "--authority", side, "--public-key", f"{country}-envelope.key.pub")
    shutil.copy(f"border/policy/{side}.policy", ".")


def lodge_and_accept(side, gateways):
    file, ucr, number = EXPORTS[side]
    declarant = ("--as", f"{side[:2]}/declarant/one", "--key", f"{side[:2]}-declarant.key")
    run(
        "import",
        file,
        "--ucr",
        ucr,
        *declarant,
        "--out",
        side,
        "--submit",
        gateways[side],
        "--policy",
        f"{side}.policy",
    )
    for event, payload in (("register", {}), ("accept", {"number": number})):
        Path("payload.json").write_text(json.dumps(payload))
        statement = ("--kind", f"declaration.{event}", "--about", ucr, "--out", f"{side}-{event}.cose")
        run(
            "sign",
            *system(side, gateways)[2:],
            *statement,
            "--payload",
            "payload.json",
            "--ledger",
            "border/genesis.cbor",
        )
        run("submit", f"{side}-{event}.cose", "--gateway", gateways[side])


def copy_files(side, gateways):
    """Copy the other side's envelopes now, so that the test need not wait for the gateway to do it."""
    other = next(each for name, each in gateways.items() if name != side)
    run("attachment", "mirror", "--from", other, "--to", gateways[side], *system(side, gateways)[2:])


def record_and_compare(gateways):
    shutil.copytree(EXAMPLES, ".", dirs_exist_ok=True)
    for side, gateway in gateways.items():
        enrol_everybody(side, gateway)
    for side in gateways:
        lodge_and_accept(side, gateways)
    for side in gateways:
        copy_files(side, gateways)
    printed = [
        run(*(gateways[PLACEHOLDERS[word]] if word in PLACEHOLDERS else word for word in shlex.split(line)))
        for line in COMMANDS.strip().splitlines()
    ]
    assert "<DeclTotal>8745</DeclTotal>" in Path("draft.xml").read_text(encoding="utf-8")
    agreement = "codes, quantities and invoice values agree"
    assert printed[-1] == f"KZ-WHEAT-412, version 1: {agreement}\n  import {NUMBER}: cleared\n"

    # Without --ucr the number leads to the export, and nothing is recorded twice.
    again = json.loads(run("inbound", "record", "cn-receipts", *system("cn-gacc", gateways), "--json"))["results"]
    assert {each["result"] for each in again} == {"no_decision", "already_recorded", "superseded"}

    kz, opening = system("kz-kgd", gateways), ("--envelope-key", "kz-envelope.key")
    run("export", "--format", "eaeu-r055", "--declaration", "CN-APPLES-18", "--out", "kz.xml", *opening, *kz)
    draft = Path("kz.xml").read_text(encoding="utf-8")
    kind = "</casdo:DeclarationKindCode>"
    draft = draft.replace(kind, f"{kind}<casdo:CustomsProcedureCode>40</casdo:CustomsProcedureCode>")
    Path("kz.xml").write_text(draft.replace(">2970<", ">2900<"), encoding="utf-8")
    run("inbound", "record", "kz.xml", "--number", KZ_IMPORT, "--policy", "kz-kgd.policy", *kz)
    opened = run("inbound", "compare", "CN-APPLES-18", *opening, *kz, status=1)
    assert "DIFFERENCE in value of 200290: export 2970.00 USD, import 2900.00 USD" in opened
    assert f"import {KZ_IMPORT}: released on guarantee" in opened
    # This gateway holds no envelope key, and says so.
    assert "are sealed: this gateway has no envelope key" in run("inbound", "compare", "CN-APPLES-18", *kz, status=3)


@pytest.mark.processes
async def test_an_import_is_recorded_and_compared_in_both_directions(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    async with (
        running(tmp_path / "border", validators_per_authority=1) as network,
        gateway_of(network, "kz-kgd") as kz,
        gateway_of(network, "cn-gacc") as cn,
    ):
        await asyncio.to_thread(record_and_compare, {"kz-kgd": kz, "cn-gacc": cn})
