"""On real processes: a PDF that is lodged at one gateway is copied by the other, and opened there by an officer."""

import asyncio
import json
import random
from pathlib import Path

import pytest

from comity._api.client.http import Client, TokenSigner
from comity._contracts.kernel.plain_view import plain_json_view
from comity._ledger.algorithms import PrivateKey
from tests.support.commands import run_command
from tests.support.contracts.samples import wheat
from tests.support.harnesses.validator_processes import gateway_of, running
from tests.support.waiting import PATIENCE_S, wait_until

UCR = "KZ26/000412"
PDF = b"%PDF-1.7\n" + random.Random(1).randbytes(700_000) + b"\n%%EOF\n"
DECLARANT = ("--as", "kz/declarant/agro", "--key", "agro.key")
POLICY = ("--policy", "border/policy/kz-kgd.policy")


def run(*arguments, status=0):
    result = run_command(*arguments, status=status)
    return result.stdout if status == 0 else result.output


def customs(authority, role):
    return "--as", f"{authority}/{role}", "--key", f"border/authorities/{authority}/{role}.key"


def enrol(url, authority, participant, public_key, role):
    who = ("--participant", participant, "--public-key", public_key, "--role", role)
    run("enrol", "--gateway", url, *customs(authority, "registrar"), *who)


def set_up(url, authority, origin):
    """Do what a registrar does once: publish the envelope key, and enrol the gateway that asks for it."""
    folder, registrar = f"border/authorities/{authority}", f"{authority}/registrar"
    key = ("--authority", authority, "--public-key", f"{folder}/envelope.key.pub")
    run("envelope", "publish-key", "--gateway", url, *customs(authority, "registrar"), *key)
    enrol(url, authority, f"{authority}/officer", f"{folder}/officer.key.pub", "customs.officer")
    private = PrivateKey.from_pem(Path(f"{folder}/registrar.key").read_bytes())
    token = TokenSigner(private, participant=registrar, origin=origin, authority=authority)
    with Client(url, signer=token) as client:
        asked = wait_until(lambda: client._query("/v1/enrolments")["asked"])
    assert [(each["participant"], each["roles"]) for each in asked] == [(f"{authority}/gateway-1", ["auditor"])]
    enrol(url, authority, asked[0]["participant"], f"border/gateways/{authority}-gateway-1/copier.key.pub", "auditor")


def lodge(kz):
    run("keys", "new", "agro.key")
    run("envelope", "new-key", "agro-envelope.key")
    enrol(kz, "kz-kgd", "kz/declarant/agro", "agro.key.pub", "declarant")
    Path("счёт 412.pdf").write_bytes(PDF)
    about = ("--about", UCR, "--gateway", kz, *POLICY, *DECLARANT)
    own_key = ("--declarant-key", "agro-envelope.key.pub")
    digest = run("document", "seal", "счёт 412.pdf", *about, *own_key, "--out", "invoice.sealed").strip()
    content = plain_json_view({**wheat(), "attachments": [bytes.fromhex(digest)]})
    Path("lodge.json").write_text(json.dumps({"home": "kz-kgd", "partner": "cn-gacc", "content": content}))
    written = ("--out", "lodge.cbor", "--envelope", "lodge.envelope", "--openings", "lodge.openings")
    run("envelope", "seal", "--payload", "lodge.json", "--hide", "all", *about, *written)
    run(
        "sign",
        "--ledger",
        "border/genesis.cbor",
        *DECLARANT,
        "--kind",
        "declaration.lodge",
        "--about",
        UCR,
        "--payload",
        "lodge.cbor",
        "--out",
        "lodge.cose",
    )
    run("attachment", "put", "lodge.envelope", "--kind", "envelope", "--gateway", kz, *DECLARANT)
    assert "document_missing" in run("submit", "lodge.cose", "--gateway", kz, "--json", status=1).replace("-", "_")
    run("attachment", "put", "invoice.sealed", "--kind", "document", "--gateway", kz, *DECLARANT)
    run("submit", "lodge.cose", "--gateway", kz)
    Path("cmr.xml").write_text("<cmr/>")
    Path("empty.pdf").touch()
    assert "is empty" in run("document", "attach", "cmr.xml", "empty.pdf", *about, status=2)
    assert run("document", "attach", "cmr.xml", *about).startswith("attached: cmr.xml")
    assert run("document", "attach", "cmr.xml", *about).startswith("attached already: cmr.xml")


def read_on_the_other_side(kz, cn):
    officer = ("--gateway", cn, *customs("cn-gacc", "officer"))
    # Nothing is asked for before it has arrived, so the gateway has copied it by itself.
    wait_until(lambda: "absent" not in run("erase", UCR, "--list", *officer, status=1))
    run("document", "get", UCR, *officer, "--out", "inbox", "--wait", f"{PATIENCE_S:.0f}")
    assert {path.name: path.read_bytes() for path in Path("inbox").iterdir()} == {
        "счёт 412.pdf": PDF,
        "cmr.xml": b"<cmr/>",
    }
    assert f'"счёт 412.pdf", {len(PDF)} bytes' in run("document", "list", UCR, *officer)
    shown = json.loads(run("envelope", "show", UCR, *officer))
    assert shown["content"]["consignee"] == wheat()["consignee"]
    logged = json.loads(run("document", "openings", UCR, *officer, "--json"))["openings"]
    assert [each["kind"] for each in logged if each["kind"] != "names"] == ["document", "document", "envelope"]
    assert "cn-gacc/officer" in run("document", "openings", *officer)

    # The other side's gateway does not open for this officer, but the authority's key does, as does the declarant's.
    abroad = ("--gateway", kz, *customs("cn-gacc", "officer"))
    assert "not_yours_to_open" in run("document", "get", UCR, *abroad, "--out", "none", status=1)
    key = ("--envelope-key", "border/authorities/cn-gacc/envelope.key")
    Path("local").mkdir()
    Path("local/cmr.xml").write_text("another file")
    saved = Path(run("document", "get", UCR, "cmr.xml", *abroad, *key, "--out", "local").strip())
    assert (saved.read_text(), Path("local/cmr.xml").read_text()) == ("<cmr/>", "another file")
    assert json.loads(run("envelope", "show", UCR, *abroad, *key)) == shown
    run("document", "open", "invoice.sealed", "--envelope-key", "agro-envelope.key", "--out", "own")
    assert Path("own/счёт 412.pdf").read_bytes() == PDF

    run("erase", UCR, "--yes", *officer)
    assert "was erased" in run("document", "get", UCR, *officer, "--out", "none", status=1)
    assert not Path("none").exists()


@pytest.mark.processes
async def test_a_pdf_lodged_at_one_gateway_is_copied_by_the_other_and_opened_there(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    async with (
        running(tmp_path / "border", validators_per_authority=1, documents=True) as processes,
        gateway_of(processes, "kz-kgd") as kz,
        gateway_of(processes, "cn-gacc") as cn,
    ):
        for url, authority in ((kz, "kz-kgd"), (cn, "cn-gacc")):
            await asyncio.to_thread(set_up, url, authority, processes.network.origin)
        await asyncio.to_thread(lodge, kz)
        await asyncio.to_thread(read_on_the_other_side, kz, cn)
