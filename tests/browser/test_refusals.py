"""China's officer refuses goods and frees them again. Every review, page and list agrees with the certificates."""

import pytest
from playwright.sync_api import expect

from comity._api.documents.attachments.kinds import ENVELOPE
from comity._api.documents.inbound.figures import seal_figures
from comity._api.messages.formatting import translate
from comity._contracts.catalogue import contract_of
from tests.browser import scenes
from tests.browser.lots_support import certified_verdicts, crossed_lot, import_number
from tests.browser.scenes import address, client_of, record_of, say
from tests.support.browser.console import PHONE, accessibility_faults, confirm, downloaded, give_reason, go, overflows
from tests.support.harnesses.demo_network import CN, KZ

LAPTOP = {"width": 1366, "height": 768}
MAX_CLICKS = 10


class Lot:
    def __init__(self, corridor, count):
        self.corridor = corridor
        self.ucr, self.trips = crossed_lot(corridor, count)
        self.mrns = [trip.mrn for trip in self.trips]
        self.plates = [trip.truck.vehicle.partition("/")[2] for trip in self.trips]

    def record(self):
        return record_of(self.corridor, "declarations", self.ucr)

    def report(self, number, *events, **fields):
        """Sign events of an import as China's national system."""
        for event in events:
            say(self.corridor, f"{CN}/system", f"declaration.{event}_import", self.ucr, {"number": number, **fields})

    def refuse(self, *mrns):
        number = import_number(self.corridor)
        self.report(number, "declare")
        self.report(number, "cancel", reason_code="inspection")
        if mrns:
            self.report(number, "assign", movements=list(mrns))
        return number

    def sign(self, page, verdicts):
        """Review and sign in two clicks. The review, the certificates and the lot's page must have these verdicts."""
        page.click("[data-review]")
        language = page.get_attribute("html", "lang")
        for plate, verdict in zip(self.plates, verdicts, strict=True):
            separator = "：" if language == "zh" else ": "
            predicted = page.locator(".prediction-line", has_text=plate).last
            expect(predicted).to_contain_text(separator + translate(language, f"box.verdict.{verdict}"))
        if not page.locator(".below-question").count():  # there the button must not cover the lot's question
            expect(page.locator("[data-sign]")).to_be_in_viewport()
        confirm(page)
        assert certified_verdicts(self.corridor, self.mrns) == verdicts
        for plate, verdict in zip(self.plates, verdicts, strict=True):
            expect(shown_verdict(page.locator("#trucks"), plate)).to_have_attribute("data-verdict", verdict)


def shown_verdict(table, text):
    return table.locator("tr", has_text=text).locator("[data-verdict]")


class Officer:
    """Finds each control by its words, and counts the clicks."""

    def __init__(self, page):
        self.page = page
        self.clicks = 0

    def press(self, row, words):
        row.get_by_role("link", name=words, exact=True).click()
        self.clicks += 1

    def choose(self, label, words):
        self.page.locator("#decision").get_by_label(label, exact=True).select_option(label=words)
        self.clicks += 2

    def type(self, label, text):
        self.page.get_by_label(label).fill(text)
        self.clicks += 1

    def sign(self, lot, verdicts):
        lot.sign(self.page, verdicts)
        assert self.clicks + 2 <= MAX_CLICKS
        self.clicks = 0


def test_one_truck_is_refused_and_freed_in_chinese(computers, corridor):
    lot = Lot(corridor, 3)
    page = computers.enter(corridor, authority=CN, language="zh", viewport=LAPTOP)
    officer = Officer(page)
    row = page.locator("#trucks tr", has_text=lot.plates[1])
    officer.press(page.locator(".sidebar"), translate("zh", "nav.declarations"))
    officer.press(page, lot.ucr)
    officer.press(row, "登记不准进口")
    officer.type("本国系统报关单号", import_number(corridor))
    officer.choose(translate("zh", "field.reason"), "存在卫生或动植物检疫风险")
    officer.sign(lot, ["yes", "no", "yes"])

    officer.press(page.locator(".sidebar"), translate("zh", "nav.declarations"))
    officer.press(page, lot.ucr)
    expect(page.locator("#imports [data-task=free]")).to_be_visible()
    expect(page.locator("[data-action='declaration.release_import']")).to_have_count(0)
    assert accessibility_faults(page) == []
    officer.press(row, "解除不准进口")
    officer.choose("放行该货物的进口报关单", "输入报关单号…")
    officer.type("本国系统报关单号", import_number(corridor))
    officer.sign(lot, ["yes", "yes", "yes"])
    imports = [(each["state"], each["movements"], each.get("question")) for each in lot.record()["imports"]]
    assert imports == [("cancelled", [], None), ("released", [lot.mrns[1]], None)]


def test_the_review_names_the_truck_that_a_new_list_frees(computers, corridor):
    lot = Lot(corridor, 2)
    lot.refuse(lot.mrns[0])
    page = computers.enter(corridor, authority=CN, viewport=LAPTOP)
    go(page, address("sign", "declaration.assign_import", lot.ucr))
    page.get_by_label(lot.plates[0]).uncheck()
    page.get_by_label(lot.plates[1]).check()
    page.click("[data-review]")
    expect(page.locator(".review")).to_contain_text(f"This ends the refusal of: {lot.plates[0]}")


def test_a_shared_imports_form_and_task_name_its_other_export(computers, corridor):
    lot, other, number = Lot(corridor, 1), Lot(corridor, 1), import_number(corridor)
    for each in (lot, other):
        each.report(number, "declare", shared=True)
    page = computers.enter(corridor, authority=CN, viewport=LAPTOP)
    go(page, address("sign", "declaration.cancel_import", lot.ucr))
    expect(page.locator("#decision .other-export")).to_contain_text([other.ucr])
    assert accessibility_faults(page) == []

    lot.report(number, "cancel", reason_code="health")
    go(page, address("queue"))
    expect(page.locator("#work tr", has_text=lot.ucr)).to_contain_text("another decision on other exports")
    go(page, address("declaration", lot.ucr))
    expect(page.locator(".other-export")).to_contain_text([other.ucr])
    expect(shown_verdict(page.locator("#trucks"), lot.plates[0])).to_have_attribute("data-verdict", "no")


def approved_procedure(lot, mark):
    number = import_number(lot.corridor)
    item = {"hs": lot.record()["content"]["goods"][0]["hs"], "mass_g": 2_000_000, "extension": mark}
    with client_of(lot.corridor, f"{CN}/system", CN) as client:
        published = client.envelope_keys()["authorities"]
        keys = {each["authority"]: bytes.fromhex(each["keys"][-1]["public"]) for each in published}
        figures, envelope = seal_figures(lot.ucr, {"goods": [item], "value": {"amount": 100, "currency": "USD"}}, keys)
        client.put_attachment(ENVELOPE.media_type, envelope.encode())
    lot.report(number, "declare", figures=figures)
    lot.report(number, "release")


def test_the_queue_asks_whose_goods_were_destroyed(computers, corridor):
    lot = Lot(corridor, 2)
    approved_procedure(lot, "RFSL")
    page = computers.enter(corridor, authority=CN, viewport=LAPTOP)
    go(page, address("declaration", lot.ucr))
    expect(page.locator("#imports")).to_contain_text("Destruction, abandonment or return")
    expect(page.locator("#imports")).not_to_contain_text("Released")

    # New figures keep the procedure and the sealed values.
    page.click("#imports [data-action='declaration.amend_import']")
    before = lot.record()["imports"][0]["figures"]
    expect(page.locator("[name='figures.goods.0.hs']")).to_have_value(before["goods"][0]["hs"])
    page.fill("[name='figures.goods.0.mass_g']", "3000")
    page.click("[data-review]")
    expect(page.locator("#decision .change-before")).to_contain_text(f"{before['goods'][0]['mass_g'] // 1000:,}")
    expect(page.locator("#decision .change-after")).to_contain_text("3,000")
    expect(page.locator("#decision")).not_to_contain_text("RFSL")
    confirm(page)
    assert lot.record()["imports"][0]["figures"] == before | {"goods": [before["goods"][0] | {"mass_g": 3_000_000}]}
    # A form that is begun on the cached record would rightly be sent back.
    expect(page.locator("#imports")).to_contain_text("3,000")

    go(page, address("decide", "declaration"))
    page.locator("#work tr", has_text=lot.ucr).locator("[data-action='declaration.cancel_import']").click()
    page.get_by_label(lot.plates[1]).check()
    give_reason(page, "health")
    lot.sign(page, ["yes", "no"])


def test_sealed_values_follow_their_items_and_a_typed_value_is_sealed_too(computers, corridor):
    lot = Lot(corridor, 1)
    number = import_number(corridor)
    codes = ("100199", "100390", "100590")
    goods = [{"hs": hs, "mass_g": 1_000_000, "value": {"amount": int(hs), "currency": "USD"}} for hs in codes]
    total = {"amount": 777_00, "currency": "USD"}
    with client_of(corridor, f"{CN}/system", CN) as client:
        published = client.envelope_keys()["authorities"]
        keys = {each["authority"]: bytes.fromhex(each["keys"][-1]["public"]) for each in published}
        figures, envelope = seal_figures(lot.ucr, {"goods": goods, "value": total}, keys)
        client.put_attachment(ENVELOPE.media_type, envelope.encode())
    lot.report(number, "declare", figures=figures)
    page = computers.enter(corridor, authority=CN, viewport=LAPTOP)
    go(page, address("declaration", lot.ucr))
    page.click("#imports [data-action='declaration.amend_import']")
    page.get_by_label("Remove 1").click()
    type_value(page, "figures.goods.1.value", "4321")

    without_key = {"type": "urn:comity:problem:envelope_key_not_held", "title": "no key"}
    page.route("**/v1/seal/declaration", lambda route: route.fulfill(status=409, json=without_key), times=1)
    page.click("[data-review]")
    expect(page.locator("#decision")).to_contain_text("this change would lose them")

    page.click("[data-review]")
    expect(page.locator("#decision")).to_contain_text("enter the total value again")

    type_value(page, "figures.value", "5324")
    page.click("[data-review]")
    expect(page.locator("#decision .changes")).to_contain_text("4,321")
    confirm(page)
    typed = {"amount": 4321_00, "currency": "USD"}
    assert scenes.opened_figures(lot.corridor, lot.record()) == {
        "goods": [goods[1], goods[2] | {"value": typed}],
        "value": total | {"amount": 5324_00},
    }


def test_the_value_of_a_new_import_is_sealed(computers, corridor):
    lot = Lot(corridor, 1)
    page = computers.enter(corridor, authority=CN, viewport=LAPTOP)
    go(page, address("sign", "declaration.declare_import", lot.ucr))
    page.fill("[name=number]", import_number(corridor))
    unfold(page)
    page.click("[data-add='figures.goods']")
    page.fill("[name='figures.goods.0.hs']", "100199")
    type_value(page, "figures.value", "4321")
    page.click("[data-review]")
    expect(page.locator(".review")).to_contain_text("4,321")
    confirm(page)
    assert scenes.opened_figures(lot.corridor, lot.record())["value"] == {"amount": 4321_00, "currency": "USD"}


def unfold(page):
    page.evaluate("document.querySelectorAll('#decision details').forEach((each) => { each.open = true; })")


def type_value(page, name, dollars):
    unfold(page)
    page.fill(f"[name='{name}.currency']", "USD")
    page.fill(f"[name='{name}.amount']", dollars)


def test_an_officer_says_what_an_unknown_procedure_means(computers, corridor):
    lot = Lot(corridor, 1)
    approved_procedure(lot, "UNKN")
    before = lot.record()["imports"][0]["figures"]
    page = computers.enter(corridor, authority=CN, viewport=LAPTOP)
    go(page, address("declaration", lot.ucr))
    page.click("#imports [data-task=procedure]")
    page.get_by_label("Release", exact=True).check()
    lot.sign(page, ["yes"])
    (declared,) = lot.record()["imports"]
    assert "procedure" not in declared
    for name in ("commitments", "envelope_sha256"):
        assert declared["figures"][name] == before[name]


def test_an_imports_row_asks_for_its_trucks_and_one_is_freed_from_its_own_page(computers, corridor):
    lot = Lot(corridor, 2)
    number = import_number(corridor)
    lot.report(number, "declare", "control")
    lot.refuse(lot.mrns[0])
    page = computers.enter(corridor, authority=CN, viewport=LAPTOP)
    go(page, address("declaration", lot.ucr))
    page.click("#imports [data-action='declaration.cancel_import']")
    for plate in lot.plates:
        page.get_by_label(plate).check()
    give_reason(page, "health")
    lot.sign(page, ["no", "no"])

    # Two cancellations name the first truck, and one of them also names the second.
    go(page, address("movement", lot.mrns[0]))
    expect(page.locator("#sides tr", has_text="Last weighing").locator("td")).to_contain_text(["kg", "kg"])
    page.click("[data-task=free]")
    page.select_option("[name='#import']", "none")
    lot.sign(page, ["yes", "no"])

    # A truck that joins a cancelled import takes no other off it.
    page.click("#trucks [data-task=refuse]")
    page.select_option("[name='#import']", lot.record()["imports"][0]["since"]["statement"])
    lot.sign(page, ["no", "no"])


@pytest.mark.parametrize(("answer", "verdict"), [("none", "yes"), ("unknown", "no")])
def test_an_import_is_cancelled_without_naming_a_truck(computers, corridor, answer, verdict):
    lot = Lot(corridor, 1)
    lot.report(import_number(corridor), "declare")
    page = computers.enter(corridor, authority=CN)
    go(page, address("sign", "declaration.cancel_import", lot.ucr))
    page.get_by_label(lot.plates[0]).check()
    page.check(f"[data-name='#trucks'][value={answer}]")
    give_reason(page, "data_error")
    lot.sign(page, [verdict])
    if verdict == "no":
        page.click("#trucks [data-task=free]")
        page.select_option("[name='#import']", "none")
        lot.sign(page, ["yes"])


def test_a_decision_on_one_truck_ends_no_check_of_another_unasked(computers, corridor):
    lot = Lot(corridor, 2)
    number = import_number(corridor)
    lot.report(number, "declare", "control")
    lot.report(number, "assign", movements=lot.mrns)
    lot.refuse(lot.mrns[0])
    page = computers.enter(corridor, authority=CN)
    go(page, address("declaration", lot.ucr))
    page.click("#trucks [data-task=free]")
    page.select_option("[name='#import']", number)
    lot.sign(page, ["not_yet", "not_yet"])

    page.locator("#trucks tr", has_text=lot.plates[0]).locator("[data-task=refuse]").click()
    give_reason(page, "health")
    page.click("[data-review]")
    expect(page.locator(".error-summary")).to_contain_text("The other trucks of this import")
    page.get_by_label("Their goods are refused too").check()
    lot.sign(page, ["no", "no"])


@pytest.mark.parametrize("names_trucks", [True, False])
def test_the_review_names_the_truck_that_loses_its_release(computers, corridor, names_trucks):
    lot, number = Lot(corridor, 2), import_number(corridor)
    lot.report(number, "declare", "release")
    if names_trucks:
        lot.report(number, "assign", movements=lot.mrns)
    page = computers.enter(corridor, authority=CN)
    go(page, address("declaration", lot.ucr))
    page.locator("#trucks tr", has_text=lot.plates[0]).locator("[data-task=refuse]").click()
    page.select_option("[name='#import']", number)
    if not names_trucks:
        page.get_by_label(lot.plates[1]).first.check()
    page.get_by_label("Their goods are not refused").check()
    give_reason(page, "health")

    page.click("[data-review]")

    warning = page.locator(".prediction-line", has_text="lose their release")
    expect(warning).to_contain_text(lot.plates[1])
    expect(warning).not_to_contain_text(lot.plates[0])
    expect(warning).to_contain_text("press “Record an import declaration” under “Other actions”, and then “Release”")


def answer_other_trucks(page, label):
    """The form must not go on to its review without this answer."""
    page.click("[data-review]")
    expect(page.locator(".error-summary")).to_contain_text("Other trucks with goods of this import")
    page.get_by_label(label).first.check()  # the choice of trucks to free names the last plate too


def test_a_decision_under_an_import_that_names_no_truck_asks_for_its_trucks(computers, corridor):
    lot = Lot(corridor, 3)
    page = computers.enter(corridor, authority=CN)

    def decide_under_new_import(task):
        number = import_number(corridor)
        lot.report(number, "declare", "control")
        go(page, address("declaration", lot.ucr))
        page.locator("#trucks tr", has_text=lot.plates[1]).locator(f"[data-task={task}]").click()
        page.select_option("[name='#import']", number)

    decide_under_new_import("refuse")
    give_reason(page, "health")
    answer_other_trucks(page, "None: only this truck")
    lot.sign(page, ["yes", "no", "yes"])

    decide_under_new_import("free")
    answer_other_trucks(page, lot.plates[0])
    lot.sign(page, ["not_yet", "not_yet", "yes"])

    decide_under_new_import("refuse")
    give_reason(page, "health")
    answer_other_trucks(page, lot.plates[2])
    page.get_by_label("Their goods are refused too").check()
    lot.sign(page, ["not_yet", "no", "no"])


def test_the_trucks_of_one_import_are_not_kept_when_another_number_is_typed(computers, corridor):
    lot = Lot(corridor, 2)
    mistaken = import_number(corridor)
    meant = import_number(corridor)
    for number in (mistaken, meant):
        lot.report(number, "declare")
    page = computers.enter(corridor, authority=CN)
    go(page, address("declaration", lot.ucr))
    page.locator("#trucks tr", has_text=lot.plates[0]).locator("[data-task=refuse]").click()
    page.select_option("[name='#import']", "new")
    page.fill("[name=number]", mistaken)
    page.get_by_role("checkbox", name=lot.plates[1]).check()
    page.get_by_label("Their goods are refused too").check()
    page.fill("[name=number]", meant)
    give_reason(page, "health")
    answer_other_trucks(page, "None: only this truck")
    lot.sign(page, ["no", "yes"])


def test_a_refusal_is_not_lifted_offline_because_a_colleague_may_have_added_a_truck(computers, corridor):
    lot = Lot(corridor, 2)
    number = lot.refuse(lot.mrns[0])
    page = computers.enter(corridor, authority=CN)
    go(page, address("declaration", lot.ucr))
    page.click("#trucks [data-task=free]")
    page.select_option("[name='#import']", "none")
    page.click("[data-review]")
    expect(page.locator(".prediction-line", has_text="This ends the refusal of")).to_contain_text(lot.plates[0])
    page.context.set_offline(True)
    lot.report(number, "assign", movements=lot.mrns)
    page.click("[data-sign]")
    expect(page.locator(".error-summary")).to_contain_text("could undo a colleague's")
    page.context.set_offline(False)
    assert certified_verdicts(corridor, lot.mrns) == ["no", "no"]


def test_a_release_frees_a_truck_only_if_the_officer_says_so(computers, corridor):
    lot = Lot(corridor, 1)
    lot.report(lot.refuse(*lot.mrns), "declare", "release")
    page = computers.enter(corridor, authority=CN, viewport=LAPTOP)
    go(page, "#/decide")
    task = page.locator("#work tr", has_text=lot.ucr)
    expect(task).to_contain_text("Do the goods stay refused?")
    task.locator("[data-action]").click()
    page.get_by_label("Yes, all or some of them").check()
    page.check("[data-name='#released']")
    lot.sign(page, ["no"])
    assert "question" not in lot.record()["earlier_imports"][0]

    rest = import_number(corridor)
    lot.report(rest, "declare", "release")
    page.locator("#imports tr", has_text=rest).locator("[data-action='declaration.assign_import']").click()
    page.check("[data-name='#trucks']")
    page.get_by_label("Yes: lift the refusal").check()
    lot.sign(page, ["yes"])


def test_the_trade_sees_a_refusal_wherever_the_truck_is_listed(computers, corridor):
    lot = Lot(corridor, 2)
    lot.refuse(lot.mrns[0])
    driving = corridor.trip()
    corridor.on_the_road(driving)
    exporter = computers.enter(corridor, "declarant", link={"as": lot.record()["declarant"]}, viewport=LAPTOP)
    go(exporter, "#/declarations")
    refusal = f"NOT IN ORDERImport under declaration {lot.ucr}: the import, not the export, is cancelled"
    expect(shown_verdict(exporter, lot.ucr)).to_contain_text(refusal)
    go(exporter, address("declaration", lot.ucr))
    expect(exporter.locator("#trucks [data-verdict] .badge")).to_have_text(["NOT IN ORDER", "IN ORDER"])
    expect(exporter.locator("[data-task]")).to_have_count(0)

    carrier = computers.enter(corridor, "carrier", link={"as": driving.carrier}, viewport=LAPTOP)
    asked = []
    carrier.on("request", lambda request: asked.append(request.url))
    go(carrier, "#/trucks")
    for _ in range(2):
        carrier.wait_for_event("response", lambda response: "/v1/fleet" in response.url)
    assert [url for url in asked if "/v1/verdicts" in url] == []
    expect(carrier.locator("#ended-in-trouble [data-verdict]").first).to_have_attribute("data-verdict", "no")
    asked.clear()
    go(carrier, "#/trips")
    for mrn, verdict in zip(lot.mrns, certified_verdicts(corridor, lot.mrns, driving.carrier, KZ), strict=True):
        expect(shown_verdict(carrier, mrn)).to_have_attribute("data-verdict", verdict)
    expect(carrier.locator("tr", has_text=driving.mrn).locator("[data-under-way]")).to_be_visible()
    assert [url for url in asked if "/v1/trips" in url and "verdicts=false" not in url] == []
    carrier.select_option("[name=attention]", "1")
    expect(carrier.locator("tr", has_text=lot.mrns[1])).to_have_count(0)
    expect(shown_verdict(carrier, lot.mrns[0])).to_contain_text(lot.ucr)
    assert lot.ucr.encode() in downloaded(carrier, "button:has-text('CSV')")

    carrier.set_viewport_size(PHONE)
    go(carrier, address("movement", lot.mrns[0]))
    expect(carrier.locator("#verdict")).to_contain_text(refusal)
    expect(carrier.get_by_role("button", name="Get the certificate (PDF)")).to_be_in_viewport(ratio=1)
    assert not overflows(carrier)
    # The list has already loaded this verdict.
    go(carrier, address("movement", driving.mrn))
    expect(carrier.locator("#verdict")).to_have_count(0)


def test_an_import_is_offered_the_steps_that_the_contract_allows(offline):
    offered = offline.evaluate("import('./screens/clearance/import-steps.js').then((steps) => steps.STATES_BEFORE)")
    (machine,) = (each for each in contract_of("declaration").machines if each.name == "import")
    allowed = {(state, event) for state, event in machine.transitions if event != "declare_import"}
    assert {(state, event) for event, states in offered.items() for state in states} == allowed
