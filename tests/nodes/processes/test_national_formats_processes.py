"""A national declaration on a real network: lodged once, sealed, amended, and exported in each way."""

import asyncio
import json
import shlex
from hashlib import sha256
from pathlib import Path

import pytest

from comity._ledger.keys.loader import parse_key_location
from comity._nodes.cli.connection import connect
from tests.support.commands import run_command
from tests.support.formats.r055 import GOODS_CSV, NUMBER, many_items, wheat
from tests.support.harnesses.validator_processes import gateway_of, running
from tests.support.paths import ROOT

EXAMPLES = ROOT / "docs" / "examples"
COMMANDS = """
import wheat-r055.xml --home kz-kgd --partner cn-gacc --report
import wheat-r055.xml --document INV-412=invoice.pdf --as kz/declarant/agro --key declarant.key --out lodged \
    --submit GATEWAY --policy border/policy/kz-kgd.policy
import goods.csv --home cn-gacc --partner kz-kgd --set consignor.name=Huaxin --set consignee.name=Dala --set \
    dispatch_country=CN --set destination_country=KZ --set 'items[*].origin=CN'
export --format cn-decmessage --declaration UCR --gateway GATEWAY --as kz-kgd/officer --key officer.key \
    --envelope-key kz-envelope.key --out import-draft.xml
export --format eaeu-r055 --format-version 1.0.0 --declaration UCR --gateway GATEWAY --as kz/declarant/agro --key \
    declarant.key --json
profile cn-import.xml --declaration UCR --out flour.toml --gateway GATEWAY --as kz-kgd/officer --key officer.key \
    --envelope-key kz-envelope.key
export --format cn-decmessage --declaration UCR --profile flour.toml --gateway GATEWAY --as kz-kgd/officer --key \
    officer.key --envelope-key kz-envelope.key --out next-draft.xml
"""
POLICY = ("--policy", "border/policy/kz-kgd.policy")
DECLARANT = ("--as", "kz/declarant/agro", "--key", "declarant.key")
OFFICER = ("--as", "kz-kgd/officer", "--key", "officer.key")
CONSIGNEE = "塔城样例面粉有限公司"


def run(*arguments, status=0):
    return run_command(*arguments, status=status)


def set_up(url):
    for authority in ("kz-kgd", "cn-gacc"):
        registrar = ("--as", f"{authority}/registrar", "--key", f"border/authorities/{authority}/registrar.key")
        key = f"{authority[:2]}-envelope.key"
        run("envelope", "new-key", key)
        run(
            "envelope",
            "publish-key",
            "--gateway",
            url,
            *registrar,
            "--authority",
            authority,
            "--public-key",
            f"{key}.pub",
        )
    registrar = ("--as", "kz-kgd/registrar", "--key", "border/authorities/kz-kgd/registrar.key")
    for (_, name, _, key), role in ((DECLARANT, "declarant"), (OFFICER, "customs.officer")):
        run("keys", "new", key)
        run("enrol", "--gateway", url, *registrar, "--participant", name, "--public-key", f"{key}.pub", "--role", role)
    Path("wheat-r055.xml").write_bytes(wheat())
    Path("cn-import.xml").write_bytes((EXAMPLES / "cn-import.xml").read_bytes())
    Path("invoice.pdf").write_bytes(b"%PDF-1.7 an invoice")
    Path("goods.csv").write_text(GOODS_CSV, encoding="utf-8")


def lodge(url, name, data, *options, status=0):
    Path(name).write_bytes(data)
    result = run(
        "import", name, *DECLARANT, "--out", "lodged", "--submit", url, *POLICY, "--json", *options, status=status
    )
    return json.loads(result.stdout)["documents"][0]


def wheat_ucr():
    return json.loads(Path("lodged/wheat-r055.report.json").read_bytes())["subject"]


def draft(*options, ucr=""):
    ucr = ucr or wheat_ucr()
    return json.loads(run("export", "--format", "eaeu-r055", "--declaration", ucr, "--json", *options).stdout)


def lodge_and_export(url):
    for line in COMMANDS.strip().splitlines():
        words = [wheat_ucr() if word == "UCR" else word for word in shlex.split(line)]
        run(*(url if word == "GATEWAY" else word for word in words))
    assert CONSIGNEE in Path("import-draft.xml").read_text(encoding="utf-8")
    assert "<CodeTS>1001990001<" in Path("next-draft.xml").read_text(encoding="utf-8")
    assert CONSIGNEE.encode() not in Path("lodged/wheat-r055.cose").read_bytes()
    assert CONSIGNEE not in draft("--gateway", url, *DECLARANT)["draft"]


def check_second_imports(url):
    registered = lodge(url, "registered.xml", wheat(NUMBER, ("UTF-8", "UTF-16")).decode().encode("utf-16"))
    assert (registered["state"], registered["subject"]) == ("already_lodged", wheat_ucr())
    changed = lodge(url, "changed.xml", wheat((">CPT<", ">FCA<")), status=1)
    assert "differs in delivery_terms" in changed["detail"]
    assert not list(Path("lodged").glob("[rc]*"))
    with connect(url, "kz/declarant/agro", parse_key_location("declarant.key", Path())) as client:
        assert client.import_declaration(wheat())["subject"] == wheat_ucr(), "the gateway has another secret"


def check_amendment_and_archive(url):
    def decide(event, payload):
        Path(f"{event}.json").write_text(json.dumps(payload), encoding="utf-8")
        about = ("--kind", f"declaration.{event}", "--about", wheat_ucr(), "--payload", f"{event}.json")
        run("sign", *OFFICER, *about, "--ledger", "border/genesis.cbor", "--out", f"{event}.cose")
        run("submit", f"{event}.cose", "--gateway", url, "--wait", "final")

    decide("register", {})
    decide("accept", {"number": "57301/161126/0001234"})
    amended = lodge(url, "amended.xml", wheat(("8745.00", "9000.10")), "--amend", "new price", "--ucr", wheat_ucr())
    assert amended["state"] == "final"
    online = ("--gateway", url, *OFFICER, *POLICY, "--envelope-key", "kz-envelope.key")
    assert ">8745<" in draft(*online)["draft"]
    request = sha256(b"\0" + Path("lodged/amended.cose").read_bytes()).hexdigest()
    decide("accept_amendment", {"amendment": {"hex": request}})
    assert ">9000.1<" in draft(*online)["draft"]
    run("export", "archive", "--gateway", url, *OFFICER, *POLICY)
    offline = ("archive", *POLICY, "--envelope-key", "cn-envelope.key", "--attachment", "lodged/amended.envelope")
    assert ">9000.1<" in draft(*offline)["draft"]
    opened = lodge(url, "opened.xml", wheat(), "--amend", "published", "--ucr", wheat_ucr(), "--open")
    assert opened["state"] == "final"
    assert "prices" in opened["payload"]["reveals"]


def check_large_declaration(url):
    large = lodge(url, "large.xml", many_items(999))
    assert large["state"] == "final"
    written = draft("--gateway", url, *OFFICER, "--envelope-key", "kz-envelope.key", ucr=large["subject"])
    assert (written["draft"].count("<csdo:CommodityCode>"), ">999.25<" in written["draft"]) == (999, True)


def check_repeat_consignment(url):
    def submit(number, *options):
        for name in ("invoice.csv", "pallet-list.csv"):
            Path(name).write_bytes((EXAMPLES / name).read_bytes().replace(b"TS-0412", number))
        files = ("invoice.csv", "pallet-list.csv", "--settings", "import.toml")
        return json.loads(run("import", *files, "--json", "--submit", *options).stdout)["documents"][0]["state"]

    given = ("mass_unit=kg", "codes.K-170=851679", "codes.T-200=851672")
    first = [url, *DECLARANT, *POLICY, "--out", "sent", "--mappings", "suppliers", "--save-settings"]
    first += ["--set=dispatch_country=KZ", "--set=destination_country=CN", *(f"--answer={each}" for each in given)]
    assert [submit(b"TS-1", *first), submit(b"TS-2"), submit(b"TS-1")] == ["final", "final", "already_lodged"]


def check_routes(url):
    with connect(url, "kz/declarant/agro", parse_key_location("declarant.key", Path())) as client:
        assert [file["kind"] for file in client.documents(wheat_ucr())].count("document") == 4
        report = client.import_declaration(wheat(NUMBER))
        assert (report["ready"], report["subject"], report["payload"]["home"]) == (True, wheat_ucr(), "kz-kgd")
        written = client.draft(wheat_ucr(), "cn-decmessage")
        assert (written["version"], "sealed" in written["notes"][0], CONSIGNEE in written["draft"]) == (2, True, False)


@pytest.mark.processes
async def test_a_declaration_is_lodged_once_amended_and_exported(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    async with (
        running(tmp_path / "border", validators_per_authority=1) as network,
        gateway_of(network, "kz-kgd") as url,
    ):
        steps = (set_up, lodge_and_export, check_second_imports, check_amendment_and_archive, check_routes)
        for step in (*steps, check_large_declaration, check_repeat_consignment):
            await asyncio.to_thread(step, url)
