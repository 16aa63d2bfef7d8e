"""The console says what signing will do, takes one review for one decision, and explains a computer's faults."""

import re

from playwright.sync_api import expect

from tests.browser import scenes
from tests.browser.main_button_support import MAIN_BUTTONS
from tests.browser.scenes import address, record_of, say
from tests.support.browser.console import downloaded, give_reason, go, settled, sign
from tests.support.harnesses.demo_network import CN, KZ

COUNT_CLICKS = "() => { window.clicks = 0; addEventListener('pointerdown', () => { clicks += 1; }, true); }"


def national_number(corridor):
    return f"57608/011125/{corridor.serial():07}"


def row_of(page, subject):
    return page.locator("#work tr", has_text=subject)


def test_a_declaration_is_released_from_the_queue_in_three_clicks(computers, corridor):
    ucr, page = scenes.lodged(corridor), computers.enter(corridor)
    page.evaluate(COUNT_CLICKS)
    expect(row_of(page, ucr).locator(".record-link")).to_contain_text("Abai")
    row_of(page, ucr).get_by_role("link", name="Receive, accept and release").click()
    expect(page.locator("[name=number]")).to_be_focused()
    page.keyboard.type(number := national_number(corridor))
    page.click("[data-review]")
    expect(page.locator(".review-step strong")).to_have_text(["Receive", "Accept", "Release"])
    expect(page.locator(".review")).to_contain_text(re.compile(f"Abai.*{number}.*After you sign: Released", re.S))
    page.click("[data-sign]")
    expect(page.locator(".progress")).to_have_attribute("data-state", "final")
    record = record_of(corridor, "declarations", ucr)
    assert (record["status"], record["numbers"]["KZ"], page.evaluate("clicks")) == ("released", number, 3)


def test_if_a_step_fails_the_page_says_which_stand_and_an_officer_can_stop_before_the_release(computers, corridor):
    taken = record_of(corridor, "declarations", scenes.lodge_wheat(corridor, f"KZ26-{corridor.serial()}"))
    ucr = scenes.lodged(corridor)
    page = computers.enter(corridor, link={"to": f"sign/declaration.register/{ucr}"})
    page.fill("[name=number]", taken["numbers"]["KZ"])
    page.click("[data-review]")
    expect(page.locator(".prediction")).to_contain_text(re.compile("Accept: .*Only this would be recorded: Receive"))
    assert record_of(corridor, "declarations", ucr)["status"] == "lodged"
    page.click("[data-sign]")
    expect(page.locator(".standing .badge")).to_have_text(["Final", "Refused", "Refused"])
    assert record_of(corridor, "declarations", ucr)["status"] == "registered"

    page.click("[data-next='declaration.accept']")
    page.fill("[name=number]", national_number(corridor))
    page.check("[data-name='#until'][value='declaration.accept']")
    sign(page)
    assert record_of(corridor, "declarations", ucr)["status"] == "accepted"


def test_a_mass_that_includes_the_truck_is_questioned_before_it_is_signed(computers, corridor):
    trip = corridor.trip()
    corridor.on_the_road(trip)
    page = computers.enter(corridor, link={"to": f"sign/escort.offer/{trip.mrn}"})
    page.get_by_label("Mass of the goods, without the truck").fill(str(trip.mass_g // 1000 + 14_600))
    for intact in page.locator("input[value=intact]").all():
        intact.check()
    page.click("[data-review]")
    expect(page.locator(".prediction")).to_contain_text(re.compile(r"truck will be stopped.*14,600\skg more"))
    expect(page.locator(".review")).to_contain_text(trip.truck.vehicle.removeprefix("fleet/"))
    expect(page.locator(".review")).to_contain_text(corridor.record(trip)["seals"][0]["id"])
    assert corridor.record(trip)["finding_details"] == []
    page.click("[data-sign]")
    expect(page.locator("#findings")).to_contain_text(re.compile(r"14,600\skg more"))
    assert corridor.record(trip)["state"] == "held"


def test_a_requested_change_is_answered_first_and_waits_visibly_for_a_check(computers, corridor):
    ucr, page = scenes.lodge_wheat(corridor, f"KZ26-{corridor.serial()}"), computers.enter(corridor)
    scenes.request_new_price(corridor, ucr)
    expect(row_of(page, ucr)).to_contain_text(re.compile("Amendment requested.*Allow the change", re.S))
    go(page, address("declaration", ucr))
    expect(page.locator("#next-step .primary")).to_have_text("Allow the change")
    say(corridor, f"{KZ}/officer", "declaration.control", ucr, {"control": "documentary", "version": 1})
    expect(page.locator("#next-step")).to_contain_text("Allow the change: possible after")
    page.click("#next-step .primary[data-action='declaration.control_result']")
    page.locator("[data-name=result]").first.check()
    sign(page)
    expect(page.locator("[data-next]")).to_have_attribute("data-next", "declaration.accept_amendment")


def test_a_suspended_recognition_has_its_reason_in_the_queue(computers, corridor):
    trip = corridor.trip()
    corridor.do(trip.declare())
    page = computers.enter(corridor, authority=CN, link={"to": f"sign/declaration.suspend_recognition/{trip.ucr}"})
    expect(page.locator("#decision")).to_contain_text("Legal basis")
    give_reason(page, "document_missing")
    reason = page.locator("[name='reason#code'] option:checked").inner_text()
    sign(page)
    go(page, "#/decide")
    expect(row_of(page, trip.ucr)).to_contain_text(reason)


def tab_to(page, selector, text=""):
    """Press Tab until the focus is on a control, which must show that it has it."""
    target = page.locator(selector, has_text=text).first
    expect(target).to_be_visible()
    for _ in range(400):
        if target.evaluate("(each) => each.matches(':focus-visible')"):
            return
        page.keyboard.press("Tab")
    raise AssertionError(f"the keyboard does not reach {selector}")


def test_an_officer_makes_a_key_and_releases_a_declaration_by_keyboard_alone(computers, corridor):
    ucr, page = scenes.lodged(corridor), computers.open(corridor.running.console(KZ))
    page.evaluate(COUNT_CLICKS)
    typed = {"role": "Customs o", "id": f"{KZ}/officer-{corridor.serial()}", "pin": "704913", "again": "704913\n"}
    for name, text in typed.items():
        tab_to(page, f"[name={name}]")
        page.keyboard.type(text)
    settled(page)
    tab_to(page, f"#work [data-action][href$='{ucr}']")
    page.keyboard.press("Enter")
    expect(page.locator("[name=number]")).to_be_focused()
    page.keyboard.type(f"{national_number(corridor)}\n")
    tab_to(page, "[data-sign]")
    page.keyboard.press("Enter")
    tab_to(page, ".progress a", "Work queue")
    page.keyboard.press("Enter")
    expect(page.locator("h1")).to_have_text("Work queue")
    assert (record_of(corridor, "declarations", ucr)["status"], page.evaluate("clicks")) == ("released", 0)


def test_an_officer_has_few_menu_entries_and_reaches_every_report_as_a_tab(computers, corridor):
    page, disputed = computers.enter(corridor), corridor.disputed()
    assert page.locator(".sidebar nav a").count() <= 9
    for old in ("#/mirror", "#/vehicles", "#/log", "#/post"):
        go(page, old)
        expect(page.locator(".sidebar [aria-current]")).to_have_text("Reports")
        expect(page.locator(".section-tabs [aria-current]")).to_have_attribute("href", old)
    go(page, address("movement", disputed.mrn))
    expect(page.locator("#next-step [data-action='escort.rule']")).to_be_visible()
    expect(page.locator("#next-step .primary")).to_have_count(0)  # China can answer its finding alone
    expect(page.locator("#next-step .menu-items > :not([data-task])").first).to_have_class("menu-title")


def test_a_visitor_is_led_to_the_verifier_and_its_trust_file(computers, corridor):
    page = computers.open(corridor.running.console(KZ))
    expect(page.locator(".introduction")).to_contain_text("two customs services")
    expect(page.locator("[name=role]")).to_have_value("")
    page.click("#to-verifier")
    trust = downloaded(page, "#policy-download a")
    page.set_input_files("#files", {"name": "customs.trust", "mimeType": "text/plain", "buffer": trust})
    expect(page.locator("#policy")).to_contain_text("customs.trust")
    expect(page.locator("#policy-download")).to_be_hidden()


def test_a_closed_database_is_opened_again_and_a_lost_key_is_reported(computers, corridor):
    ucr, page = scenes.lodge_wheat(corridor, f"KZ26-{corridor.serial()}"), computers.enter(corridor)
    go(page, address("sign", "declaration.release", ucr))
    page.click("[data-review]")
    page.evaluate("""async () => {
      const { transact } = await import("./core/store.js");
      await transact(["keys"], "readonly", (store) => store.transaction.db.close());
    }""")
    page.click("[data-sign]")
    expect(page.locator(".progress")).to_have_attribute("data-state", "final")
    clearing = {"origin": page.evaluate("location.origin"), "storageTypes": "indexeddb"}
    page.context.new_cdp_session(page).send("Storage.clearDataForOrigin", clearing)
    expect(page.get_by_role("alert")).to_contain_text("Your key is no longer in this browser")


def test_only_registrars_see_whose_keys_expire(computers, corridor):
    def with_an_expiring_key(route):
        status = route.fetch().json()
        status["endings"] = [
            {"code": "key", "whose": "kz-kgd/officer-9", "ends_ms": 1},
            {"code": "certificate", "whose": "kz-kgd-9", "ends_ms": 1},
        ][0 if "authorization" in route.request.headers else 1 :]
        route.fulfill(json=status)

    for role, shown in (("carrier", 0), ("customs.registrar", 1)):
        page = computers.enter(corridor, role, link={"to": "network"})
        page.route("**/v1/status", with_an_expiring_key)
        expect(page.locator("main")).to_contain_text("kz-kgd-9")
        expect(page.get_by_text("kz-kgd/officer-9")).to_have_count(shown)
        page.unroute_all(behavior="ignoreErrors")


def test_an_agency_sees_the_name_of_a_holder_and_cannot_review_a_mistyped_one(computers, corridor):
    page = computers.enter(corridor, "agency")
    agency = page.evaluate("import('./core/session.js').then(({ session }) => session.value.caller.id)")
    say(
        corridor,
        f"{KZ}/registrar",
        "registry.assign_kinds",
        agency,
        {"document_kinds": ["phytosanitary"], "reason": "order 7"},
    )
    go(page, "#/sign/document.issue/new")
    page.select_option("[name='#kind']", "phytosanitary")
    page.fill("[name=number]", f"0701/{corridor.serial()}")
    page.fill("[name=mass_g]", "20 t")
    page.fill("[name='holders.0']", scenes.DECLARANT[:-1])
    page.click("[data-review]")
    expect(page.locator(".error-summary")).to_contain_text(f"enrolled as {scenes.DECLARANT[:-1]}.")
    page.fill("[name='holders.0']", scenes.DECLARANT)
    expect(page.locator(".firm-name")).to_contain_text("Abai")
    page.click("[data-review]")
    expect(page.locator(".review")).to_contain_text("Abai")


def test_totals_follow_their_items_until_somebody_states_another(computers, corridor):
    page = computers.enter(corridor, "declarant", link={"to": "lodge"})
    total, item = page.locator("[name='content.gross_mass_g']"), "[name='content.goods.{}.gross_mass_g']".format
    page.fill(item(0), "1000")
    page.get_by_role("button", name="Add an item").click()
    page.fill(item(1), "")
    page.fill(item(1), "360")
    expect(total).to_have_value("1,360")
    total.fill("1400")
    page.fill(item(1), "370")
    expect(total).to_have_value(re.compile("1,?400"))


def test_packages_that_do_not_add_up_are_flagged(call):
    contents = [{"packages": total, "goods": [{"packages": 1200}, {"packages": 160}]} for total in (400, 1360)]
    flagged, agreeing = call([["en", "screens/clearance/figures", "concernsOf", each] for each in contents])
    assert (flagged, agreeing) == (["The items have 1,360 packages, but the total is 400."], [])


def test_a_restated_account_starts_with_the_items_on_record(offline):
    account = [{"ucr": "A", "status": "under_way", "mass_g": 30}, {"ucr": "B", "status": "under_way", "mass_g": 5}]
    items = [{"ucr": "A", "hs": "100199", "mass_g": 20}, {"ucr": "A", "hs": "100390", "mass_g": 10}]
    entries = offline.evaluate(
        """(record) => import("./screens/movement/ruling.js").then(({ recordedAccount }) =>
          recordedAccount({ record, form: { get: () => "handed_over" } }))""",
        {"account": account, "items": items},
    )
    assert entries == [{**each, "status": "crossed"} for each in (*items, {"ucr": "B", "mass_g": 5})]


def test_a_ruling_says_what_it_books_as_lost_and_can_call_the_weighing_wrong(computers, corridor):
    trip = corridor.disputed()
    page = computers.enter(corridor, link={"to": f"sign/escort.rule/{trip.mrn}"})
    page.get_by_label("Handed over to the destination side").check()
    give_reason(page, "equipment_fault")
    page.click("[data-review]")
    prediction = page.locator(".prediction")
    expect(prediction).to_contain_text(re.compile("Once the other side signs.*Confirmed.*→.*Lost.*Misread"))
    page.click("[data-back]")
    page.check("[data-name=verdict][value=misread]")
    page.click("[data-review]")
    expect(prediction).to_contain_text(re.compile("Once the other side signs.*less: Misread"))
    expect(prediction).not_to_contain_text("Lost")


def test_a_prediction_follows_the_ledger_and_a_changed_one_is_not_signed(computers, corridor):
    ucr, page = scenes.lodge_wheat(corridor, f"KZ26-{corridor.serial()}"), computers.enter(corridor)
    go(page, address("sign", "declaration.release", ucr))
    # Until the click, the gateway says something else than it will say then.
    page.evaluate("""() => {
      const real = fetch;
      let isOutdated = true;
      document.addEventListener("click", ({ target }) => { isOutdated &&= !target.closest("[data-sign]"); }, true);
      window.fetch = (url, ...rest) => isOutdated && String(url).endsWith("v1/trials")
        ? Promise.resolve(Response.json({ results: [{ result: "rejected", outcome: "role_not_allowed" }] }))
        : real(url, ...rest);
    }""")
    page.click("[data-review]")
    expect(page.locator(".prediction")).to_have_attribute("data-result", "rejected")
    page.click("[data-sign]")
    expect(page.locator("#prediction-changed")).to_be_visible()
    expect(page.locator(".prediction")).to_contain_text("After you sign: Released")
    assert record_of(corridor, "declarations", ucr)["status"] == "accepted"
    scenes.request_new_price(corridor, ucr)
    expect(page.locator(".prediction")).to_have_attribute("data-result", "rejected")


def test_the_gateway_tells_a_firm_to_choose_another_reference(computers, corridor):
    ucr, page = scenes.lodged(corridor), computers.enter(corridor, "declarant", CN)
    content = {"consignor": "A", "consignee": "B", "origin": "CN", "destination": "KZ", "gross_mass_g": 1000}
    content |= {"containers": [], "value": (value := {"amount": 100, "currency": "USD"})}
    content["goods"] = [{"hs": "100199", "description": "Wheat", "mass_g": 1000, "value": value}]
    statement = {
        "kind": "declaration.lodge",
        "subject": ucr,
        "payload": {"home": CN, "partner": KZ, "content": content},
    }
    page.evaluate("(each) => import('./core/outbox.js').then(({ submit }) => submit(each))", statement)
    go(page, "#/signed")
    expect(page.locator("main")).to_contain_text("somebody else may have used it. Choose another one")
    expect(page.locator("#unknown-address")).to_have_count(0)
    go(page, "#/no-such-page")
    expect(page.locator("#unknown-address")).to_be_visible()


def test_a_step_with_an_obstacle_is_not_the_main_button(offline):
    obstacle = {"event": "start", "kind": "excess", "subject": "T-3", "recognition_by": "cn-gacc", "version": 2}
    record = {
        "state": "sealed",
        "custody": {"authority": "kz-kgd"},
        "destination": "cn-gacc",
        "reason_code": "checked",
        "finding_details": [],
        "incidents": [],
        "proposed_rulings": [],
    }
    item = {"contract": "escort", "record": record, "possible": [{"kind": "escort.start"}]}
    item["tasks"] = [{"events": ["start"], "mine": True}]
    free, blocked = offline.evaluate(MAIN_BUTTONS, [[{}, {**item, "obstacles": each}] for each in ([], [obstacle])])
    assert (free, blocked[0]) == (["start", ""], None)
    assert blocked[1].endswith("has not yet recognised version 2 of T-3")


UNEVENTFUL = {"flags": [], "finding_details": [], "seals": []}


def test_a_review_says_when_seized_goods_would_count_as_crossed(call):
    seized = {"ucr": "A", "status": "seized", "mass_g": 5000}
    records = [{**UNEVENTFUL, "account": [{**seized, "crossed": each}]} for each in (False, True)]
    [effects] = call([["en", "screens/movement/effects", "effectsOf", *records]])
    assert [each.split(":")[0] for each in effects] == ["A · Seized", "A · Seized · after crossing"]


def test_a_reused_seal_is_pointed_out_and_no_packages_are_no_change(call):
    broken, intact = ({**UNEVENTFUL, "seals": [{"id": "S1", "state": each}]} for each in ("broken", "intact"))
    (reused,), kept, changes = call(
        [
            ["en", "screens/movement/effects", "effectsOf", broken, intact],
            ["en", "screens/movement/effects", "effectsOf", intact, intact],
            ["en", "screens/clearance/differences", "changesOf", {"hs": "1"}, {"hs": "1", "packages": 0}],
        ]
    )
    assert (reused.startswith("Seal S1"), kept, changes) == (True, [], [])


def test_the_review_of_a_suspension_names_the_truck_and_the_queue_then_advises_refusal(computers, corridor):
    trip, page = corridor.offered(), computers.enter(corridor, authority=CN)
    go(page, address("sign", "declaration.suspend_recognition", trip.ucr))
    give_reason(page, "health")
    page.click("[data-review]")
    expect(page.locator(".prediction")).to_contain_text(re.compile("Truck .* will be stopped. Declaration not recog"))
    page.click("[data-sign]")
    go(page, "#/decide")
    row = page.locator("#work tr", has_text=trip.mrn)
    expect(row).to_contain_text("Declaration not recognised")
    expect(row.locator("[data-action]").first).to_have_attribute("data-action", "escort.refuse_handover")
