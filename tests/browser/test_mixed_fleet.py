"""Chinese trucks in the register and on the road, with real validators, gateways, lanes and connectors."""

import asyncio
import json
from contextlib import aclosing, closing, nullcontext, suppress
from dataclasses import replace
from functools import partial
from unittest import mock

import pytest
from playwright.sync_api import expect

from comity._api.messages import catalogue
from comity._ledger.algorithms import PrivateKey
from comity._nodes.demo import up
from comity._nodes.demo.lanes.connectors import connector_process
from comity._nodes.demo.lanes.devices import running_lane
from comity._nodes.demo.participants import Participants
from comity._nodes.demo.processes import NodeProcesses
from tests.browser.lanes_support import entered
from tests.browser.scenes import address, client_of, record_of, say, weighed_short
from tests.support.browser.console import chromium, give_reason, go, sign, upload
from tests.support.commands import run_command
from tests.support.harnesses.demo_network import CN, KZ, RunningDemo
from tests.support.waiting import wait_until

LANES = {
    "cn/lane/yard": ("weigh_in", "load", "seal"),
    "cn/lane/exit": ("reach_border", "offer"),
    "kz/lane/entry": ("accept",),
    "kz/lane/yard": ("arrive", "weigh_out"),
}


@pytest.fixture(scope="module")
def corridor(tmp_path_factory):
    """The network of `comity up`, without its traffic and its own connectors."""
    chromium()
    with (
        mock.patch(
            "tests.support.harnesses.demo_network.demonstration", partial(up.demonstration, _routine=lambda *_: False)
        ),
        mock.patch.object(up, "routine_steps", return_value=nullcontext()),
        mock.patch.dict("comity._nodes.demo.mixed_fleet._TRUCKS", clear=True),
        closing(RunningDemo(tmp_path_factory.mktemp("network"))) as corridor,
    ):
        corridor.running.traffic._has_routine = False
        yield corridor


def command(corridor, who, *arguments, status=0):
    key = corridor.folder / f"{who.replace('/', '-')}.key"
    key.touch(0o600)
    key.write_bytes(corridor.running.keys[who].to_pem())
    gateway = corridor.running.running.url(CN if who.startswith("cn") else KZ)
    return run_command(*arguments, "--gateway", gateway, "--as", who, "--key", key, status=status)


def enrol(corridor, who, role, **more):
    key = corridor.running.keys[who] = PrivateKey.generate()
    registrar = f"{CN if who.startswith('cn') else KZ}/registrar"
    say(corridor, registrar, "registry.enrol", who, {"key": key.public.cose_key, "roles": [role], **more})


async def drive_through(lane, marks, mass_kg):
    """The cameras repeat themselves, because a lane takes a plate that has just left for that of the leaving truck."""
    lane.weigh(mass_kg)
    while True:
        await lane.read(**marks)
        with suppress(TimeoutError):
            await asyncio.wait_for(lane.opened.wait(), 5)
            break
    lane.weigh(0)
    await asyncio.sleep(1)


def test_a_chinese_truck_is_registered_and_takes_tomatoes_to_kazakhstan_unattended(computers, corridor, tmp_path):
    trip = corridor.trip(country="cn")
    page = computers.enter(corridor, authority=CN, language="zh")
    for plate, tare in (("新G·54321", "8200"), ("新g 4321挂", "6800")):
        go(page, address("sign", "equipment.register", "new"))
        page.fill("[name='#plate']", "G54321")
        page.fill("[name=tare_g]", tare)
        page.click("[data-review]")
        expect(page.locator(".error-summary")).to_contain_text("不符合中国号牌格式")
        page.fill("[name='#plate']", plate)
        page.select_option("[name=carrier]", trip.carrier)  # a connector plans only a carrier's own vehicles
        sign(page)
        go(page, "#/decide")
        expect(page.locator("#work")).to_contain_text("CN/新G")
        attestation = ("equipment", "attest", plate, "--tare", f"{tare}kg", "--carrier", trip.carrier)
        assert "CN/新G" in command(corridor, f"{CN}/officer", *attestation).stdout
    for question in (("find", "G54321"), ("equipment", "list", "--csv"), ("equipment", "history", "新G54321")):
        printed = command(corridor, f"{CN}/officer", *question).stdout
        assert ("CN/新G54321" in printed, "_65B0" in printed) == (True, False), printed
        assert printed.startswith("\ufeff") == ("--csv" in question)

    trip.goods = corridor.running.scenario.declarations["070200"]
    corridor.do(trip.declare())
    cast = Participants(corridor.running.running, corridor.running.keys, tmp_path)
    for who, steps in LANES.items():
        enrol(corridor, who, "terminal", steps=[*steps, "control"])
    lanes = [running_lane(cast, who, steps, tmp_path / who.replace("/", "-")) for who, steps in LANES.items()]
    with (
        NodeProcesses(connector_process(cast, f"{side}/system", tmp_path / side) for side in (CN, KZ)) as connectors,
        entered(corridor, aclosing(cast), *lanes) as (_, yard, leaving, entering, destination),
        client_of(corridor, f"{KZ}/officer") as officer,
    ):

        def is_left_to_a_machine():
            listed = [
                {row["subject"] for row in officer._listed("work", query)} for query in ({}, {"needs_me": "true"})
            ]
            return trip.mrn in listed[0] - listed[1]

        connectors.start()
        request = ("movement", "request", "TOMATO-1", "--declaration", trip.ucr, "--no-manned", "--vehicle", "新G54321")
        assert "--unusual-plate" in command(corridor, trip.carrier, *request, "--trailer", "新G4321", status=2).output
        command(corridor, trip.carrier, *request, "--trailer", "新G4321挂")
        wait_until(lambda: record_of(corridor, "trips", "TOMATO-1")["mrn"], "the plan")
        trip.mrn = record_of(corridor, "trips", "TOMATO-1")["mrn"]
        empty = {"plate": "新G54321", "trailer": "新G4321挂", "containers": [trip.container], "seals": []}
        sealed = empty | {"seals": ["CN00054321"]}
        corridor.do(drive_through(yard, empty, 18_900))
        corridor.do(drive_through(yard, sealed, 39_300))
        wait_until(lambda: corridor.record(trip)["state"] == "started", "the start")
        corridor.do(drive_through(leaving, sealed, 39_140))  # the tomatoes have lost 0.8 %
        wait_until(is_left_to_a_machine, "the takeover to be left to the lane")
        for lane in (entering, destination):
            corridor.do(drive_through(lane, sealed, 39_140))
        wait_until(is_left_to_a_machine, "the unloading to be left to the connector")
        corridor.do(drive_through(destination, empty, 18_900))
        wait_until(lambda: record_of(corridor, "declarations", trip.ucr)["status"] == "cleared", "the clearance")
    assert {step["by"] for step in corridor.record(trip)["steps"]} == {*LANES, f"{CN}/system", f"{KZ}/system"}

    trust = ("--policy", corridor.folder / "network/policy/cn-gacc.trust")
    file = tmp_path / "tomatoes.crossing"
    command(corridor, trip.carrier, "movement", "certificate", "G54321", "--out", file, *trust)
    (proof,) = json.loads(run_command("verify", file, *trust, "--json", status=0).stdout)["proofs"]
    assert proof["assessment"]["in_order"] == "yes"
    assert "not attested" not in json.dumps(proof)
    run_command("crossing", "pdf", file, *trust, "--language", "zh", "--out", tmp_path / "tomatoes.pdf", status=0)


def test_300_tares_are_attested_and_adopted_in_three_reviews(computers, corridor, tmp_path):
    rows = [f"甘F·{1000 + number}{'挂' if number % 2 else '7'},{7000 + number}" for number in range(300)]
    file = tmp_path / "fleet.csv"
    file.write_bytes("\r\n".join(("车牌号,皮重（千克）", *rows, "甘F99999,8.2")).encode("gbk"))

    def review(side, language, fault, final):
        page = computers.enter(corridor, authority=side, language=language)
        go(page, "#/tares")
        upload(page, "input[type=file]", file.name, file.read_bytes())
        page.click("[data-encoding=gb18030]")
        expect(page.locator("#tares tbody tr").first).to_contain_text(fault)
        page.click("[data-sign]")
        expect(page.locator("#counts")).to_contain_text(f"{final}300")
        page.close()

    final = catalogue()["sign.step.final"]
    review(CN, "zh", "皮重应在", final[3])
    importing = partial(command, corridor, f"{CN}/officer", "equipment", "import", file)
    assert "the option is --encoding" in importing(status=2).output
    importing = partial(importing, "--encoding", "gb18030")
    assert "nothing was signed" in importing(status=2).output
    fault, counts = importing("--yes", status=1).stdout.splitlines()
    assert (fault.split(":")[0], counts) == ("row 302, CN/甘F99999", "300 attested, 1 faulty")
    review(KZ, "ru", "CN/甘F99999", final[1])
    with client_of(corridor, f"{KZ}/officer") as client:
        records = [row["record"] for row in client.records("equipment") if "甘F" in row["record"]["subject"]]
    tares = sorted([entry["tare_g"] for entry in record["entries"] if entry["attested_by"]] for record in records)
    assert tares == [[(7000 + number) * 1000] * 2 for number in range(300)]


def test_an_amendment_proposes_the_attested_tare(computers, corridor, tmp_path):
    (tmp_path / "tares.csv").write_text("plate,tare\n111ABC18,11000\n222ABC18,12200\n333ABC18,10000\n")
    enrol(corridor, f"{KZ}/colleague", "customs.officer")
    for who in ("officer", "colleague"):
        command(corridor, f"{KZ}/{who}", "equipment", "import", tmp_path / "tares.csv", "--yes")
    trip = corridor.trip()
    trip.truck = replace(trip.truck, vehicle="KZ/111ABC18")
    trip.tare_g = 14_600_000
    corridor.on_the_road(trip)
    page = computers.enter(corridor)
    go(page, address("sign", "escort.amend", trip.mrn, "vehicle"))
    give_reason(page, "vehicle_fault")
    page.fill("[name=vehicle]", "CN/G11111")
    page.click("[data-review]")
    page.get_by_label("The plate is exactly like this").check()
    page.click("[data-review]")
    page.click("[data-back]")
    page.fill("[name=vehicle]", "222 abc 18")
    sign(page)
    assert corridor.record(trip)["tare_g"] == 15_800_000
    command(
        corridor,
        f"{KZ}/officer",
        "movement",
        "amend",
        trip.mrn,
        "--vehicle",
        "333ABC18",
        "--reason-code",
        "vehicle_fault",
    )
    assert corridor.record(trip)["tare_g"] == 13_600_000


def test_an_officer_agrees_or_disagrees_with_several_answers_in_one_review(computers, corridor):
    alone, agreed, contested, skipped = mrns = [weighed_short(corridor) for _ in range(4)]
    for mrn in mrns:
        say(corridor, f"{KZ}/officer", "escort.answer", mrn, {"findings": [1], "verdict": "misread", "reason": "Wind."})
    page = computers.enter(corridor, language="ru")
    go(page, address("sign", "escort.answer", alone))
    expect(page.locator("main")).to_contain_text("Вы согласны с коллегой?")
    page.get_by_label("Да, коллега прав").check()
    give_reason(page, "checked")
    sign(page)
    go(page, "#/decide")
    page.click("#second-answers")
    page.locator(f"[data-truck='{agreed}']").get_by_label("Да, коллега прав").check()
    page.locator(f"[data-truck='{contested}']").get_by_label("Нет, коллега ошибся").check()
    page.select_option(f"[data-truck='{contested}'] select", "quantity_differs")
    page.click("[data-review]")
    page.click("[data-sign]")
    expect(page.locator(".progress")).to_have_attribute("data-state", "final")
    last = {mrn: record_of(corridor, "movements", mrn)["finding_details"][-1] for mrn in mrns}
    assert [mrn for mrn in mrns if last[mrn]["open"]] == [contested]
    assert [mrn for mrn in mrns if last[mrn]["awaits_second_source"]] == [skipped]
