"""Official documents on real nodes: the commands, and a kind added without code."""

import asyncio
import datetime
from importlib.resources import files

import httpx
import pytest

from comity._api.client.http import Client
from comity._api.documents.formats.sps.reader import read_certificate
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._nodes.setup.provisioning.rehearsal_network import contracts_of, document_statements
from tests.nodes.people_support import People
from tests.support.commands import run_command
from tests.support.harnesses.validator_processes import gateway_of, running
from tests.support.waiting import PATIENCE_S, wait_until

pytestmark = pytest.mark.processes

SCENARIOS = files("comity._nodes.demo") / "scenarios"
CERTIFICATE = "phytosanitary/KZ/0702-4711"
PEOPLE = {
    "$KZ_REGISTRAR": "kz-kgd/registrar",
    "$CN_REGISTRAR": "cn-gacc/registrar",
    "$KZ_OFFICER": "kz-kgd/officer",
    "$CN_OFFICER": "cn-gacc/officer",
    "$AGENCY": "kz/plants",
    "$DECLARANT": "kz/agro",
}
CONTENT = {
    "consignor": "Agro LLP",
    "consignee": "Mill Co",
    "origin": "KZ",
    "destination": "CN",
    "gross_mass_g": 24_500_000,
    "goods": [{"hs": "100199", "description": "wheat", "mass_g": 24_000_000}],
    "containers": [],
}


class Desk:
    """Runs commands in the present folder, as the participants in `PEOPLE`."""

    def __init__(self, network, urls, folder):
        self.urls, self.people = urls, People(network)
        self.people.keys |= {name: PrivateKey.generate(EDDSA) for name in ("kz/plants", "kz/agro")}
        self.options = {}
        for variable, name in PEOPLE.items():
            key = folder / f"{name.replace('kz/', '').replace('/', '-')}.key"
            key.write_bytes(self.people.keys[name].to_pem())
            key.chmod(0o600)
            self.options[variable] = ["--gateway", urls[name[:2]], "--as", name, "--key", str(key)]
        (folder / "plants.key.pub").write_bytes(self.people.keys["kz/plants"].public.cose_key)
        (folder / "kz-kgd.policy").write_bytes(network.authorities[0].policy.read_bytes())
        today = datetime.datetime.now(datetime.UTC).date().isoformat().encode()
        (folder / "ephyto.xml").write_bytes((SCENARIOS / "ephyto-wheat.xml").read_bytes().replace(b"2026-11-20", today))
        with self.client("kz-kgd/registrar") as client:
            for side, kind, subject, payload in document_statements(network):
                self.people.say(client, kind, f"{side}/registrar", subject, payload)
            for side in ("kz-kgd", "cn-gacc"):
                self.people.enrol(client, f"{side}/officer", f"{side}/registrar", "customs.officer")
            self.people.enrol(client, "kz/agro", "kz-kgd/registrar", "declarant")
            lodged = {"home": "kz-kgd", "partner": "cn-gacc", "content": CONTENT}
            self.people.say(client, "declaration.lodge", "kz/agro", "KZ-WHEAT-1", lodged)

    def client(self, name):
        return self.people.client(self.urls[name[:2]], name)

    def run(self, line, status=0):
        words = line.split() if isinstance(line, str) else line
        done = run_command(*[each for word in words for each in self.options.get(word, [word])])
        assert status is None or done.exit_code == status, f"{words}: {done.output}"
        with Client(self.urls["kz"]) as kz, Client(self.urls["cn"]) as cn:  # one gateway may be a block behind
            wait_until(lambda: kz.status()["final_size"] == cn.status()["final_size"])
        return done.output


def require_issue_and_recognise(desk, folder):
    rule = "phytosanitary=10,12,-1006 --exporting kz-kgd --importing cn-gacc"
    desk.run(f"governance require-documents kz-kgd/grain {rule} $KZ_REGISTRAR")
    desk.run("governance approve kz-kgd/grain $CN_REGISTRAR")
    agency = "--participant kz/plants --public-key plants.key.pub --role agency --document-kind phytosanitary"
    desk.run(f"enrol {agency} $KZ_REGISTRAR")
    assert "required from kz-kgd to cn-gacc: 10 12 -1006" in desk.run(f"document kinds --gateway {desk.urls['kz']}")
    lacking = "Phytosanitary certificate for goods 100199 is missing"
    assert lacking in desk.run("document check KZ-WHEAT-1 $DECLARANT", 1)
    imported = f"import {SCENARIOS / 'wheat.xml'} --home kz-kgd --partner cn-gacc --out signed --open --submit"
    assert f"LACKING: {lacking[:30]}" in desk.run([*imported.split(), *desk.options["$DECLARANT"][1:]])
    desk.run("document import ephyto.xml --holder kz/agro --policy kz-kgd.policy $AGENCY")
    assert CERTIFICATE in desk.run("document records --waiting $CN_OFFICER")
    desk.run(f"document recognise {CERTIFICATE} $CN_OFFICER")
    desk.run(f"document export {CERTIFICATE} --out exported.xml $CN_OFFICER")
    desk.run("document issue aeo 0017 --holder kz/agro $KZ_OFFICER")
    exported = read_certificate((folder / "exported.xml").read_bytes())
    assert (exported.fields["number"], exported.fields["mass_g"]) == ("0702/4711", 75_000_000)
    desk.run(f"document present {CERTIFICATE} --ucr KZ-WHEAT-1 $DECLARANT")
    assert "takes 24000 kg" in desk.run("document check KZ-WHEAT-1 $DECLARANT")
    desk.run(f"status-proof document {CERTIFICATE} --out wheat.status-proof $DECLARANT")
    assert "has the status in force" in desk.run("verify wheat.status-proof --policy kz-kgd.policy")
    wait_until(lambda: "ephyto.xml" in desk.run(f"document original {CERTIFICATE} --out china $CN_OFFICER", None))
    assert (folder / "china" / "ephyto.xml").read_bytes() == (folder / "ephyto.xml").read_bytes()


def check_before_lodging(desk):
    def ask(name, **content):
        signer = desk.people.tokens(desk.urls[name[:2]], name)
        draft = {"home": "kz-kgd", "partner": "cn-gacc", "declarant": "kz/agro", "content": {**CONTENT, **content}}
        headers = {"authorization": f"Bearer {signer.token(desk.people.genesis_sha256)}"}
        return httpx.post(
            f"{desk.urls['kz']}/v1/document-checks", json=draft, headers=headers, trust_env=False, timeout=PATIENCE_S
        )

    cited = [{"kind": "phytosanitary", "number": str(number)} for number in (*range(500), "0702 / 4711")]
    assert not ask("kz/agro").json()["complete"]
    assert ask("kz/agro", documents=cited).json()["complete"]
    assert ask("kz-kgd/officer", documents=cited).json()["complete"]
    assert not ask("kz/plants", documents=cited).json()["complete"]  # only customs may ask for somebody else
    refused = ask("kz/agro", goods=[{"hs": "wheat"}])
    assert (refused.status_code, refused.json()["detail"].partition(":")[0]) == (400, "content.goods.0.hs")


def decide_and_misuse(desk):
    assert "recognition suspended" in desk.run(f"document suspend {CERTIFICATE} --reason pests $CN_OFFICER")
    assert "reason of cn-gacc: pests" in desk.run("document show phytosanitary/kz/0702/4711 $CN_OFFICER")
    assert "recognition resumed" in desk.run(f"document resume {CERTIFICATE} --reason clean $CN_OFFICER")
    note = f"document note {CERTIFICATE} --kind laboratory $CN_OFFICER"
    desk.run(f"{note} --pending")
    announcement = desk.run(f"document show {CERTIFICATE} $CN_OFFICER").partition("--settles ")[2][:64]
    desk.run(f"{note} --result satisfactory --settles {announcement}")
    assert "--settles" not in desk.run(f"document show {CERTIFICATE} $CN_OFFICER")
    for line, status, message in (
        ("document issue veterinary 1 --holder kz/agro --mass 5t $AGENCY", 1, "issued by an agency that is enrolled"),
        ("document issue phytosanitary 1 --holder kz/agro $AGENCY", 1, "mass_g"),
        ("document issue phytosanitary 1 --mass 1,5 $AGENCY", 2, "such as 75t"),
        ("document import ephyto.xml --holder kz/agro $AGENCY", 2, "--policy"),
        ("document import ephyto.xml --holder kz/agro --policy kz-kgd.policy $AGENCY", 1, "already"),
        ("document import kz-kgd.policy $AGENCY", 1, "expected an SPSCertificate"),
        ("document show aeo/KZ/0017 $AGENCY", 1, "there is no document"),
        ("document export aeo/KZ/0017 --out aeo.xml $KZ_OFFICER", 1, "not aeo"),
        ("document show 0017 $AGENCY", 2, "kind, country and number"),
    ):
        assert message in desk.run(line, status), line


def add_a_kind(desk):
    kind = "halal --title Halal --applies-to goods --unit mass"
    desk.run(f"governance define-document kz-kgd/halal {kind} $KZ_REGISTRAR")
    desk.run("governance approve kz-kgd/halal $CN_REGISTRAR")
    desk.run("document authorise kz/plants phytosanitary halal --reason agreed $KZ_REGISTRAR")
    desk.run("document issue halal HL-2026-0815 --holder kz/agro --mass 20t --goods 02 $AGENCY")
    with desk.client("cn-gacc/officer") as officer:
        (item,) = wait_until(
            lambda: [each for each in officer.work() if each["key"] == "document/halal/KZ/HL-2026-0815"]
        )
        assert "document.recognise" in {each["kind"] for each in item["possible"] if each["refused"] is None}
        desk.run("document recognise halal/KZ/HL-2026-0815 $CN_OFFICER")
        assert officer.record("document", "halal/KZ/HL-2026-0815")["record"]["status"] == "in_force"
        wait_until(lambda: item["key"] not in [each["key"] for each in officer.work()])
        assert item["key"] in [each["key"] for each in officer.find("hl 2026 0815")]


async def test_the_commands_work_and_a_new_kind_reaches_the_partners_queue(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    options = {"contracts": contracts_of([]), "parameters": {"effect_lead_blocks": 1}, "documents": True}
    async with (
        running(tmp_path / "net", validators_per_authority=1, **options) as processes,
        gateway_of(processes, "kz-kgd") as kz,
        gateway_of(processes, "cn-gacc") as cn,
    ):
        desk = await asyncio.to_thread(Desk, processes.network, {"kz": kz, "cn": cn}, tmp_path)
        await asyncio.to_thread(require_issue_and_recognise, desk, tmp_path)
        await asyncio.to_thread(check_before_lodging, desk)
        await asyncio.to_thread(decide_and_misuse, desk)
        await asyncio.to_thread(add_a_kind, desk)
