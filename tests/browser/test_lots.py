"""A lot on real processes: China's own files refuse one import, and its officer names the truck in the console."""

from playwright.sync_api import expect

from tests.browser.lots_support import certified_verdicts, cross, crossed_lot, import_number
from tests.browser.scenes import address, client_of, record_of, say, weighed_short
from tests.support.browser.console import go, sign
from tests.support.commands import run_command
from tests.support.formats.decmessage import example, receipt
from tests.support.harnesses.demo_network import CN, KZ


def test_an_officer_names_the_truck_that_has_loaded_refused_goods_again(computers, corridor):
    ucr, (crossed, planned, again) = crossed_lot(corridor, 3, crossing=1)
    corridor.do(planned.plan())
    number = import_number(corridor)
    say(corridor, f"{CN}/system", "declaration.declare_import", ucr, {"number": number})
    say(
        corridor,
        f"{CN}/system",
        "declaration.assign_import",
        ucr,
        {"number": number, "movements": [crossed.mrn, planned.mrn]},
    )
    say(corridor, f"{CN}/system", "declaration.cancel_import", ucr, {"number": number, "reason_code": "health"})
    say(corridor, f"{KZ}/system", "escort.end", planned.mrn, {"result": "cancelled", "reason": "no driver"})
    cross(corridor, again)
    assert certified_verdicts(corridor, [crossed.mrn, again.mrn]) == ["no", "not_yet"]

    page = computers.enter(corridor, authority=CN)
    go(page, "#/decide")
    row = page.locator("#work tr", has_text=ucr)
    expect(row).to_contain_text("Do these trucks have goods to which customs have objected?")
    go(page, address("declaration", ucr))
    page.locator("#imports").get_by_text("Name trucks").click()
    expect(page.locator("label.choice", has_text=planned.mrn)).to_contain_text("this movement was given up")
    page.uncheck(f"[data-name='#trucks'][value='{planned.mrn}']")
    page.check(f"[data-name='#trucks'][value='{again.mrn}']")
    sign(page)

    assert certified_verdicts(corridor, [crossed.mrn, again.mrn]) == ["no", "no"]
    go(page, "#/decide")
    expect(row).to_have_count(0)


def test_one_truck_of_five_is_refused(computers, corridor, tmp_path):
    ucr, trips = crossed_lot(corridor, 5)
    trucks = [trip.mrn for trip in trips]
    key = tmp_path / "system.key"
    key.write_bytes(corridor.running.keys[f"{CN}/system"].to_pem())
    key.chmod(0o600)
    connection = ("--gateway", corridor.running.running.url(CN), "--as", f"{CN}/system", "--key", key)
    numbers = [import_number(corridor) for _ in trucks]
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
        return certified_verdicts(corridor, trucks)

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
    assert (
        run_command("inbound", "assign", numbers[2], trucks[3].lower(), "--drop", trucks[2], *connection).exit_code == 0
    )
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

    # The number of a refused truck is released. Only an officer can say that it had the refused goods.
    assert run_command("inbound", "assign", numbers[2], trucks[2], *connection).exit_code == 0
    for event in ("declare_import", "release_import"):
        say(corridor, f"{CN}/system", f"declaration.{event}", ucr, {"number": numbers[2]})
    assert verdicts() == ["yes", "yes", "no", "yes", "yes"]
    go(page, "#/decide")
    row.locator("[data-action='declaration.assign_import']").click()
    page.get_by_label("否，已全部放行").check()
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
