"""A lot on real processes: China's own files refuse one import, and its officer names the truck in the console."""

import time
from dataclasses import replace

from playwright.sync_api import expect

from comity.verify import Context, verify_file
from tests.api.documents.formats.decmessage.support import example, receipt
from tests.browser.console_support import go, sign
from tests.browser.corridor import CN, KZ
from tests.browser.scenes import address, client_of, record_of, say, weighed_short
from tests.commands import run_command

NET_G = 33_000_000  # of the example's import declaration
GROSS_G = 33_066_000


def crossed_lot(corridor):
    trips = [corridor.trip() for _ in range(5)]
    first = trips[0]
    wheat = replace(first.goods.goods[0], hs="100199", mass_g=5 * NET_G)
    first.goods = replace(first.goods, goods=(wheat,), gross_mass_g=5 * GROSS_G)
    corridor.do(first.declare())
    for trip in trips:
        trip.ucr = first.ucr
        trip.container = first.container
        trip.mass_g = GROSS_G
        for step in (trip.plan, trip.load, trip.seal, trip.start, trip.reach_border, trip.offer, trip.answer):
            corridor.do(step())
        corridor.do(trip.terminal(trip.enters, "gate", "arrive", {}))
        corridor.do(trip.unload())
    return first.ucr, [trip.mrn for trip in trips]


def test_one_truck_of_five_is_refused(computers, corridor, tmp_path):
    ucr, trucks = crossed_lot(corridor)
    key = tmp_path / "system.key"
    key.write_bytes(corridor.running.keys[f"{CN}/system"].to_pem())
    key.chmod(0o600)
    connection = ("--gateway", corridor.running.running.url(CN), "--as", f"{CN}/system", "--key", key)
    numbers = [f"94052026100{corridor.serial():07}" for _ in trucks]
    for number, codes in zip(numbers, ("GP", "GP", "GCD", "GP", "GP"), strict=True):
        folder = tmp_path / number
        folder.mkdir()
        (folder / "import.xml").write_bytes(example("cn-import.xml"))
        for hour, code in enumerate(codes, 10):
            (folder / f"{hour}.xml").write_bytes(receipt(code, f"{hour}:00:00", number))
        done = run_command(
            "inbound", "record", folder, "--ucr", ucr, "--number", number, "--without-values", *connection
        )
        assert done.exit_code == 0, done.output

    def verdicts():
        context = Context(next(corridor.folder.rglob(f"{CN}.policy")).read_bytes(), int(time.time()))
        with client_of(corridor, f"{CN}/officer", CN) as client:
            return [verify_file(client.certificate(mrn), "", context).assessment.in_order for mrn in trucks]

    assert verdicts() == ["not_yet"] * 5
    page = computers.enter(corridor, authority=CN, language="zh")
    go(page, "#/decide")
    row = page.locator("#work tr", has_text=ucr)
    expect(row).to_contain_text("涉及哪些车辆")
    row.locator("[data-action='declaration.assign_import']").click()
    expect(page.locator("[data-name='#trucks']")).to_have_count(6)
    expect(page.locator("[data-name='#trucks']:checked")).to_have_count(0)
    page.check(f"[data-name='#trucks'][value='{trucks[2]}']")
    sign(page)
    assert verdicts() == ["yes", "yes", "no", "yes", "yes"]

    # The command corrects the list, and the console can empty it.
    assert run_command("inbound", "assign", numbers[2], trucks[3].lower(), *connection).exit_code == 0
    assert verdicts() == ["yes", "yes", "yes", "no", "yes"]
    go(page, "#/decide")
    expect(row).to_have_count(0)
    go(page, address("sign", "declaration.assign_import", ucr))
    # The form opens from the cache, and refuses to sign if the record changes after it was touched.
    expect(page.locator("label.choice", has_text=trucks[3])).to_contain_text(numbers[2])
    page.select_option("[name='#import']", record_of(corridor, "declarations", ucr)["imports"][2]["since"]["statement"])
    page.check("[data-name='#trucks'][value=none]")
    sign(page)
    assert verdicts() == ["yes"] * 5

    # The number of a refused truck is released. The form asks about that release, not about the refusal.
    assert run_command("inbound", "assign", numbers[2], trucks[2], *connection).exit_code == 0
    for event in ("declare_import", "release_import"):
        say(corridor, f"{CN}/system", f"declaration.{event}", ucr, {"number": numbers[2]})
    assert verdicts() == ["yes", "yes", "not_shown", "yes", "yes"]
    go(page, "#/decide")
    row.locator("[data-action='declaration.assign_import']").click()
    expect(page.get_by_text("这份新报关单")).to_be_visible()
    page.check(f"[data-name='#trucks'][value='{trucks[2]}']")
    sign(page)
    assert verdicts() == ["yes"] * 5


def test_any_stop_asks_for_the_answers_before_it_is_lifted(computers, corridor):
    mrn = weighed_short(corridor)
    with client_of(corridor, f"{KZ}/officer") as client:
        assert client._view("escort", mrn, 0)["answer_first"] == [1]
    seal = record_of(corridor, "movements", mrn)["seals"][0]["id"]
    say(corridor, f"{KZ}/officer", "escort.incident", mrn, {"code": "customs_opened", "seal": seal})
    page = computers.enter(corridor)
    go(page, address("movement", mrn))
    expect(page.locator("#next-step [data-action='escort.answer']")).to_be_visible()
    expect(page.locator("[data-action='escort.resume']")).to_have_count(0)
