"""A network that begins with simulated history, and the operations behind the console's boards and downloads."""

import asyncio
import csv
import datetime
import io
import json
import subprocess
import time
import zipfile
from collections import Counter

import httpx
import pypdfium2
import pytest
import pytest_asyncio
import segno

from comity._api.protocol.tokens import sign_token
from comity._contracts.proofs.certificate import parse_certificate
from comity._contracts.proofs.crossing_pass import parse_pass
from comity._contracts.proofs.pass_code import decode_pass_code
from comity._ledger.algorithms import ES256, PrivateKey
from comity._nodes.demo import clerks as _clerks
from comity._nodes.demo import history
from comity._nodes.demo.authoring.custom_stories import recognition_of
from comity._nodes.demo.processes import comity_command
from comity._nodes.demo.traffic import DIFFERS, TrafficTiming
from comity._nodes.demo.up import demonstration
from tests.support.harnesses.demo_network import ScriptedTrip
from tests.support.harnesses.validator_processes import required_binding
from tests.support.waiting import PATIENCE_S, until

pytestmark = [pytest.mark.processes, pytest.mark.asyncio(loop_scope="module")]
KZ, DAY_MS = "kz-kgd", 86_400_000
OFFICER, CARRIER, DECLARANT = f"{KZ}/officer", "kz/zhetysu-trans", "kz/abai-agro"
OPEN = {"in_the_open": True}
TLS = httpx.create_ssl_context()  # a new one for each request would cost more than the request


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def border(tmp_path_factory):
    folder = tmp_path_factory.mktemp("history")
    with pytest.MonkeyPatch.context() as patch:
        # Three days would otherwise have no dispute, whose ruling must carry the simulated time.
        patch.setattr(history, "_INCIDENTS", (*history._INCIDENTS, *[DIFFERS] * 8))
        async with demonstration(
            folder, TrafficTiming(step_s=0), history_days=3, validators=1, _routine=_clerks.is_left_to_routine
        ) as started:
            yield started


async def ask(border, who, path, method="GET", **request):
    network = border.running.network
    scope = {"origin": network.origin, "authority": KZ, "genesis_sha256": required_binding(network)}
    token = sign_token(border.keys[who], issuer=who, now_s=int(time.time()), **scope)
    async with httpx.AsyncClient(
        base_url=border.running.url(KZ), trust_env=False, timeout=PATIENCE_S, verify=TLS
    ) as http:
        return await http.request(method, path, headers={"authorization": f"Bearer {token}"}, **request)


async def everything(border, who, path, name, continuation, **query):
    found, more = [], {}
    while True:
        page = (await ask(border, who, path, params={**query, **more})).json()
        found += page[name]
        if page["next"] is None:
            return found
        more = {continuation: page["next"]}


async def run(*arguments):
    command = comity_command(*map(str, arguments))
    return await asyncio.to_thread(subprocess.run, command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


async def test_an_officer_exports_the_state_from_a_gateway_and_the_archive_confirms_it(border, tmp_path):
    (tmp_path / "own.trust").write_bytes((await ask(border, OFFICER, "/log/trust")).content)
    (tmp_path / "officer.key").write_bytes(border.keys[OFFICER].to_pem())
    archive = (tmp_path / "archive", "--policy", tmp_path / "own.trust")
    gateway = ("--gateway", border.running.url(KZ), "--as", OFFICER, "--key", tmp_path / "officer.key")
    (tmp_path / "officer.key").chmod(0o600)
    for command in (
        ("state", "export", *archive, *gateway),
        ("export", *archive, *gateway),
        ("state", "verify", *archive),
    ):
        result = await run(*command)
        assert result.returncode == 0, result.stdout
    assert ".increment: valid, after block" in result.stdout
    assert (await ask(border, CARRIER, "/v1/state")).status_code == 404
    assert (await ask(border, OFFICER, "/v1/state", params={"size": 3})).status_code == 404


async def test_the_downloaded_archive_of_the_history_passes_an_audit(border, tmp_path):
    zipfile.ZipFile(io.BytesIO((await ask(border, OFFICER, "/v1/archive")).content)).extractall(tmp_path)
    (tmp_path / "own.trust").write_bytes((await ask(border, OFFICER, "/log/trust")).content)
    result = await run("audit", tmp_path / "archive", "--policy", tmp_path / "own.trust")
    assert result.returncode == 0, result.stdout
    assert (await ask(border, CARRIER, "/v1/archive")).status_code == 404


async def test_the_days_add_up_to_the_handovers_in_the_log(border):
    today = datetime.datetime.now(datetime.UTC).date()
    query = {"from": str(today - datetime.timedelta(days=5)), "to": str(today + datetime.timedelta(days=1))}
    figures = (await ask(border, OFFICER, "/v1/statistics/traffic", params=query | {"utc_offset_min": 480})).json()
    expected = Counter()
    async for record in border.clients[KZ].movements(state="discharged"):
        handover = datetime.datetime.fromtimestamp(record["custody"]["since_ms"] / 1000 + 8 * 3600, datetime.UTC)
        expected[str(handover.date()), record["departure"]] += sum(
            each["mass_g"] for each in record["account"] if each["crossed"]
        )
    assert len(expected) > 2
    assert {(each["day"], each["departure"]): each["mass_g"] for each in figures["figures"]} == expected


async def test_filters_of_the_log_select_exactly_the_matching_entries_across_pages(border):
    log = await everything(border, OFFICER, "/v1/entries", "entries", "before", limit=200)
    first, last = log[-40]["block_time_ms"], log[20]["block_time_ms"]
    subject = next(each["subject"] for each in log if each["kind"] == "escort.plan")
    for query, matches in (
        ({"signer": f"{KZ}/system"}, lambda each: each["signer"] == f"{KZ}/system"),
        ({"kind": "registry"}, lambda each: each["kind"].startswith("registry.")),
        ({"kind": "escort.accept"}, lambda each: each["kind"] == "escort.accept"),
        ({"subject": subject}, lambda each: each["subject"] == subject),
        ({"from_ms": first, "until_ms": last}, lambda each: first <= each["block_time_ms"] < last),
    ):
        found = await everything(border, OFFICER, "/v1/entries", "entries", "before", limit=7, **query)
        assert found == list(filter(matches, log)) != []
    assert (await ask(border, OFFICER, "/v1/entries", params={"signer": KZ})).json()["entries"] == []


async def test_a_carrier_gets_the_certificates_of_its_own_trips_in_a_period(border):
    period = {"from_ms": int(time.time() * 1000) - 2 * DAY_MS}
    trips = await everything(border, OFFICER, "/v1/trips", "trips", "cursor", limit=3)
    own = {each["mrn"] for each in trips if each["carrier"] == CARRIER and each["planned_ms"] >= period["from_ms"]}
    bundle = zipfile.ZipFile(io.BytesIO((await ask(border, CARRIER, "/v1/certificates", params=period)).content))
    listed = await everything(border, CARRIER, "/v1/trips", "trips", "cursor", **period)
    assert {parse_certificate(bundle.read(name)).mrn for name in bundle.namelist()} == {each["mrn"] for each in listed}
    assert own <= {each["mrn"] for each in listed}
    assert 0 < len(own) < len(trips)


async def test_a_download_has_the_pdfs_and_an_index_if_asked(border):
    trips = await everything(border, CARRIER, "/v1/trips", "trips", "cursor")
    trip = next(each for each in trips if each["state"] == "discharged" and each["departure"] == KZ)
    asked = {"from_ms": trip["planned_ms"], "until_ms": trip["planned_ms"] + 1, "pdf": True, "index": True}
    answer = await ask(border, CARRIER, "/v1/certificates", params={**asked, "language": "ru", "second": "zh"})
    bundle = zipfile.ZipFile(io.BytesIO(answer.content))
    rows = csv.DictReader(io.StringIO(bundle.read("index.csv").decode("utf-8-sig")), delimiter=";")
    (row,) = [list(each.values()) for each in rows if each["Перевозка"] == trip["mrn"]]
    assert abs(datetime.datetime.fromisoformat(row[2]).timestamp() - trip["planned_ms"] / 1000) < 60
    assert (row[2][-6:], row[5], float(row[6].replace(",", "."))) == (
        "+05:00",
        *trip["declarations"],
        trip["mass_g"] / 1000,
    )
    proof, printed = row[7].split()
    assert parse_certificate(bundle.read(proof)).mrn == trip["mrn"]
    assert row[10].startswith(("Да.", "НЕТ.", "ЕЩЁ НЕТ.", "НЕ ВИДНО."))
    assert row[10] in " ".join(pypdfium2.PdfDocument(bundle.read(printed))[0].get_textpage().get_text_range().split())
    assert bundle.read(printed).startswith(b"%PDF")


async def test_trouble_comes_first_and_only_a_truck_that_may_pass_gets_a_code(border):
    trucks = border.scenario.trucks
    sound, broken = (
        ScriptedTrip(border.traffic, trucks[f"kz/truck/t-00{each}"], 7_000_000 + each, 0) for each in (1, 2)
    )
    for trip in (sound, broken):
        for step in (trip.declare, trip.plan, trip.load, trip.seal, trip.start):
            await step()
    # The gateway now remembers both rows, and must notice that one has changed.
    before = (await ask(border, CARRIER, "/v1/trips?limit=2")).json()["trips"]
    assert [(each["mrn"], each["trouble"]) for each in before] == [(broken.mrn, None), (sound.mrn, None)]
    await broken.break_seal()
    fleet = (await ask(border, CARRIER, "/v1/fleet")).json()
    assert [(each["mrn"], each["stage"], each["trouble"]) for each in fleet["trips"]] == [
        (broken.mrn, "to_border", "01"),
        (sound.mrn, "to_border", None),
    ]
    assert (await ask(border, "cn/tacheng-machinery", "/v1/fleet")).json()["trips"] == []
    code = (await ask(border, CARRIER, f"/v1/movements/{sound.mrn}/pass/code")).json()
    assert parse_pass(decode_pass_code(code["text"].encode())).facts.mrn == sound.mrn
    assert [list(map(int, row)) for row in code["rows"]] == list(map(list, segno.make(code["text"], error="l").matrix))
    assert (await ask(border, CARRIER, f"/v1/movements/{broken.mrn}/pass/code")).status_code == 409


def declaration(goods):
    parties = {"consignor": "Abai Agro", "consignee": "Tacheng Grain", "origin": "KZ", "destination": "CN"}
    content = {**parties, "gross_mass_g": 30_000_000, "containers": [], "goods": goods}
    return {"home": KZ, "partner": "cn-gacc", "content": content}


def with_bytes(text):
    return json.loads(text, object_hook=lambda each: bytes.fromhex(each["hex"]) if "hex" in each else each)


async def test_every_faulty_field_of_a_draft_is_named(border):
    goods = [{"hs": "10x199", "description": "a", "mass_g": 1}, {"description": "b", "mass_g": -1}]
    draft = {"kind": "declaration.lodge", "subject": "no ucr", "payload": declaration(goods)}
    answer = (await ask(border, DECLARANT, "/v1/seal/declaration", "POST", json=draft)).json()
    fields = {"sub", "content.goods[0].hs", "content.goods[1].hs", "content.goods[1].mass_g"}
    assert ({each["field"] for each in answer["problems"]}, answer["payload"]) == (fields, None)


@pytest.mark.parametrize("items", [1, 300])
async def test_what_the_gateway_seals_is_hidden_on_the_ledger_and_opens_for_the_officer(border, items):
    ucr, invoice = f"SEALED-{items}", b"%PDF-1.7 invoice"
    query = {"subject": ucr, "name": "счёт.pdf"}
    document = (await ask(border, DECLARANT, "/v1/seal/document", "POST", params=query, content=invoice)).json()
    item = {"hs": "440710", "description": "pine", "mass_g": 1000, "value": {"amount": 520_000, "currency": "USD"}}
    payload = declaration([item] * items)
    payload["content"]["attachments"] = [{"hex": document["sha256"]}]
    draft = {"kind": "declaration.lodge", "subject": ucr, "payload": payload}
    sealed = await ask(border, DECLARANT, "/v1/seal/declaration", "POST", json=draft)
    assert "520000" not in json.dumps(sealed.json()["payload"])
    await border.traffic.submit(DECLARANT, KZ, "declaration.lodge", ucr, with_bytes(sealed.text)["payload"])
    assert (await ask(border, OFFICER, f"/v1/declarations/{ucr}/content")).json()["content"] == payload["content"]
    assert (await ask(border, OFFICER, f"/v1/declarations/{ucr}/documents/{document['sha256']}")).content == invoice


async def test_search_finds_open_fields_for_those_who_may_see_them_and_sealed_ones_for_nobody(border):
    payload = declaration([{"hs": "440710", "description": "Larch planks", "mass_g": 1000}])
    payload["content"] |= {"consignee": "Qaragai Timber", "documents": [{"kind": "invoice", "number": "INV-77/2031"}]}
    draft = {"kind": "declaration.lodge", "subject": "SEARCHED-1", "payload": payload}
    sealed = await ask(border, DECLARANT, "/v1/seal/declaration", "POST", json=draft)
    await border.traffic.submit(DECLARANT, KZ, "declaration.lodge", "SEARCHED-1", with_bytes(sealed.text)["payload"])

    async def found(who, text):
        return [each["subject"] for each in (await ask(border, who, "/v1/lookup", params={"q": text})).json()["found"]]

    for text in ("larch", "inv 77 2031"):
        assert await found(OFFICER, text) == await found(DECLARANT, text) == ["SEARCHED-1"]
        assert await found("kz/urzhar-meat", text) == []
    assert await found(OFFICER, "qaragai") == []


async def test_the_mirror_tells_undecided_goods_from_refused_ones(border):
    say = border.traffic.submit
    for number, mass_g in ((1, 2_000), (2, 5_000)):
        ucr, goods = f"HONEY-{number}", [{"hs": "040900", "description": "honey", "mass_g": mass_g}]
        await say(DECLARANT, KZ, "declaration.lodge", ucr, declaration(goods) | OPEN)
        await say(OFFICER, KZ, "declaration.register", ucr, {})
        await say(OFFICER, KZ, "declaration.accept", ucr, {"number": f"51804/010126/000000{number}"})
    refusal = recognition_of(border.scenario, 1, "no certificate")
    await say("cn-gacc/officer", KZ, "declaration.refuse_recognition", "HONEY-2", refusal)
    figures = (await ask(border, OFFICER, "/v1/statistics/mirror")).json()["figures"]
    honey = next(each for each in figures if each["heading"] == "0409")
    assert (honey["declared_g"], honey["undecided_g"], honey["contested_g"]) == (7_000, 2_000, 5_000)


async def test_a_list_is_enrolled_once_and_a_faulty_list_not_at_all(border, tmp_path):
    rows = [f"kz/truck/new-{each};{PrivateKey.generate(ES256).public.cose_key.hex()}" for each in range(200)]
    sheet, registrar = tmp_path / "trucks.csv", border.running.network.authorities[0].key("registrar")
    command = ("enrol", "--gateway", border.running.url(KZ), "--as", f"{KZ}/registrar", "--key", registrar)
    sheet.write_text("\n".join(["id;key", *rows, "kz/truck/bad;00"]))
    faulty = await run(*command, "--list", sheet)
    assert (faulty.returncode, "row 202, key" in faulty.stdout) == (2, True)
    for count, summary in ((150, "150 enrolled, 0 enrolled before"), (200, "50 enrolled, 150 enrolled before")):
        sheet.write_text("\n".join(["id;key", *rows[:count]]))
        result = await run(*command, "--list", sheet)
        assert (result.returncode, summary in result.stdout) == (0, True), result.stdout
    hidden, year = PrivateKey.generate(ES256).public, time.gmtime().tm_year + 2
    sheet.write_text(f"id;key;role;valid until\nkz/truck/t-304;{hidden.cose_key.hex()};Customs officer;31.12.{year}")
    assert "name the role with --role" in (await run(*command, "--list", sheet)).stdout
    result = await run(*command, "--list", sheet, "--role", "customs.officer")
    assert "row 2, kz/truck/t-304: ENROLLED AS customs.officer" in result.stdout
    (enrolled,) = (await ask(border, OFFICER, "/v1/participants/kz/truck/t-304")).json()["record"]["keys"]
    assert (
        enrolled["valid_until_ms"] == datetime.datetime.fromisoformat(f"{year}-12-31T23:59:59+05:00").timestamp() * 1000
    )
    key = rows[0].partition(";")[2]
    lines = [
        "id,key",
        f"kz/truck/new-0,{key}",
        rows[1].replace("new-1;", "other,"),
        rows[2].replace("new-2;", "t-001,"),
    ]
    read = await ask(border, f"{KZ}/registrar", "/v1/enrolment-lists", "POST", content="\n".join(lines))
    assert [(each["status"], *each["problems"]) for each in read.json()["rows"]] == [
        ("enrolled",),
        ("faulty", "key"),
        ("faulty", "key"),
    ]


async def test_the_demos_customs_release_a_visitors_goods_and_drive_the_requested_trip(border, monkeypatch):
    monkeypatch.setattr(_clerks, "STEP_S", 0)
    monkeypatch.setattr(_clerks, "POLL_S", 0.1)
    traffic, truck = border.traffic, border.scenario.trucks["kz/truck/t-006"]
    payload = declaration([{"hs": "100199", "description": "wheat", "mass_g": 20_000_000}]) | {"carrier": CARRIER}
    payload["content"]["containers"] = ["CSQU3054383"]
    terms = {"departure": KZ, "declarations": ["VISITOR-1"], "containers": ["CSQU3054383"]}

    async def is_recognised():
        record = await traffic.record(KZ, "declarations", "VISITOR-1")
        return record["status"] == "released" and record["recognition"]["in_force"]

    await traffic.submit(DECLARANT, KZ, "declaration.lodge", "VISITOR-1", payload | OPEN)
    clerks = asyncio.create_task(_clerks.Clerks(traffic, border.clients).run())
    try:
        await until(is_recognised)
        await traffic.submit(CARRIER, KZ, "trip.request", "R-1", terms | {"vehicle": truck.vehicle, "truck": truck.id})
        await until(lambda: truck.id in traffic._adopted)
    finally:
        clerks.cancel()
    await traffic._adopted[truck.id].go_on()
    assert (await traffic.record(KZ, "declarations", "VISITOR-1"))["status"] == "cleared"
    unloading = (await traffic.record(KZ, "movements", traffic._adopted[truck.id].mrn))["readings"][-1]
    assert unloading["remark"].startswith("Routine step.")


async def test_only_a_short_truck_is_unloaded_as_not_as_declared(border):
    kinds = set()
    async for record in border.clients[KZ].movements(state="discharged"):
        found = {each["kind"] for each in record["finding_details"]}
        is_reported = any(each["seen"] == "not as declared" for each in record["finding_details"])
        kinds.add(("mass" in found, is_reported))
    assert kinds == {(True, True), (False, False)}
