"""An officer's work, in Chromium against two authorities with their validators and gateways."""

import base64
import re
import time

from playwright.sync_api import expect

from comity._api.documents.attachments.documents import Document
from comity._api.documents.attachments.erasure import sign_request
from comity._contracts.official_documents.ids import document_id
from tests.browser import scenes
from tests.browser.scenes import address, client_of, record_of, say
from tests.support.browser.console import downloaded, give_reason, go, sign, speak, upload
from tests.support.contracts.samples import import_figures, usd, wheat
from tests.support.harnesses.demo_network import CN, KZ

# Counts the sounds and notifications that the page asks the browser for.
LISTEN = """() => {
  window.heard = { tones: 0, notifications: [] };
  const { start } = OscillatorNode.prototype;
  OscillatorNode.prototype.start = function (when) { heard.tones += 1; start.call(this, when); };
  window.Notification = class { static permission = "granted";
    constructor(title, { body }) { heard.notifications.push(`${title} ${body}`); } };
}"""


def open_action(page, subject, kind):
    go(page, "#/decide")
    page.locator("#work tr", has_text=subject).locator(f"[data-action='{kind}']").click()


def test_an_officer_is_alerted_and_decides_beside_the_evidence(computers, corridor):
    kz = computers.enter(corridor, language="ru")
    cn = computers.enter(corridor, authority=CN, language="zh")
    go(kz, "#/help")
    kz.evaluate(LISTEN)

    # A seal breaks: the side with custody is alerted on whatever screen, and resumes with a new seal.
    held = corridor.sealed_and_broken()
    broken = next(each["id"] for each in corridor.record(held)["seals"] if each["state"] == "broken")
    kz.wait_for_function("(seal) => heard.tones && heard.notifications.some((each) => each.includes(seal))", arg=broken)
    expect(kz).to_have_title(re.compile(r"^\(\d+\) Помощь"))
    expect(cn.locator("#work")).not_to_contain_text(held.mrn)
    open_action(kz, held.mrn, "escort.resume")
    expect(kz.locator(".cargo")).to_contain_text(held.ucr)
    kz.click("[data-review]")
    expect(kz.locator(".error-summary li")).to_have_text([re.compile("Номер пломбы"), re.compile("Класс")])
    kz.fill("[name='seals.0.id']", f"нс {corridor.serial():07}")  # Cyrillic letters
    kz.check("[data-name='seals.0.class'][value=H]")
    sign(kz)
    assert corridor.record(held)["state"] == "started"
    assert corridor.record(held)["seals"][-1]["id"].startswith("HC")

    # The scales differ. China's reason is read in Russian, and its remark never replaces the difference.
    disputed = corridor.disputed()
    open_action(cn, disputed.mrn, "escort.answer")
    expect(cn.locator("[data-name=verdict][value=misread]")).not_to_be_checked()
    go(cn, address("sign", "escort.rule", disputed.mrn))
    expect(cn.locator("#sides .differs")).to_have_count(2)
    cn.check("[data-name=result][value=handed_over]")
    give_reason(cn, "equipment_fault", "地磅故障 \u202e<img src=x onerror=alert(1)>")
    sign(cn)
    go(kz, "#/decide")
    row = kz.locator("#work tr", has_text=disputed.mrn)
    expect(row).to_contain_text("Вес меньше на")
    expect(row).not_to_contain_text("地磅")
    row.locator("[data-action='escort.rule']").click()
    expect(kz.locator("#sides .reason")).to_have_text("Неисправность весов или оборудования")
    expect(kz.locator("#sides .remark")).to_have_text("地磅故障 \\u{202e}<img src=x onerror=alert(1)>")
    for column in (1, 2):
        photo = kz.locator(f"#sides td:nth-of-type({column}) .photo img").first
        expect(photo).not_to_have_js_property("naturalWidth", 0)
    kz.check("[data-name='#terms'][value=theirs]")
    give_reason(kz, "checked")
    sign(kz)
    assert corridor.record(disputed)["state"] == "handed_over"

    # A declaration is recognised with its goods, sealed value and invoice on the same page.
    name, script = "<img src=x onerror=alert(1)> счёт.html", b"<script>document.title = 'ran'</script>"
    ucr = scenes.lodge_wheat(corridor, f"KZ26-WHEAT-{corridor.serial()}", Document(name, "text/html", script))
    open_action(cn, ucr, "declaration.recognise")
    expect(cn.locator("#goods")).to_contain_text(wheat()["goods"][0]["description"])
    expect(cn.locator("#total-value")).to_have_text("7,200.50\u00a0USD")
    assert record_of(corridor, "declarations", ucr)["content"]["value"] is None, "it is sealed"
    with cn.expect_download() as saved:
        cn.locator(".documents li", has_text=name).locator("[data-open]").click()
    assert saved.value.path().read_bytes() == script
    expect(cn.locator("#decision")).to_contain_text("起生效")  # the legal basis is proposed
    cn.fill("[name=number]", f"94052026100{corridor.serial():07}")
    give_reason(cn, "checked")
    sign(cn)
    open_action(kz, ucr, "declaration.release")
    expect(kz.locator("#sides .reason")).to_have_text("Проверено, замечаний нет")
    sign(kz)
    assert record_of(corridor, "declarations", ucr)["status"] == "released"


def test_lanes_and_devices_that_need_a_person_are_in_the_queue(computers, corridor):
    page = computers.enter(corridor)
    there, missing = ["vehicle KZ/123ABC02", "photo"], ["seal HS0000184", "mass"]
    scenes.halt_lane(corridor, "2", why="incomplete", there=there, missing=missing)
    scenes.halt_lane(corridor, "3", why="device_silent", device="weighbridge")
    gates = page.locator("#gates")
    expect(gates).to_contain_text("Missing: seal HS0000184; mass")
    expect(gates).to_contain_text("Read: vehicle KZ/123ABC02; photo")
    expect(gates).to_contain_text("Weighbridge: The device has stopped reporting")
    speak(page, "ru")
    expect(gates).to_contain_text("Не хватает: пломба HS0000184; масса")
    for lane in "23":
        scenes.halt_lane(corridor, lane)
    expect(page.get_by_text("Весы: ")).to_have_count(0)


def test_a_reading_becomes_a_finding_which_is_answered(computers, corridor):
    trip = corridor.trip()
    corridor.on_the_road(trip)
    kz = computers.enter(corridor)
    go(kz, address("sign", "escort.read", trip.mrn))
    kz.wait_for_selector("input[value=intact]")
    for intact in kz.locator("input[value=intact]").all():
        intact.check()
    kz.fill("[name=mass_g]", str(trip.mass_g // 1000 - 900))
    sign(kz)

    open_action(kz, trip.mrn, "escort.answer")
    expect(kz.locator("#findings")).to_contain_text("Mass is 900 kg less")
    kz.check("[data-name=verdict][value=misread]")
    give_reason(kz, "equipment_fault")
    kz.click("[data-review]")
    expect(kz.locator(".review")).to_contain_text("Mass is 900 kg less")
    kz.click("[data-sign]")
    expect(kz.locator("#findings")).to_contain_text("Faulty scale")
    assert corridor.record(trip)["state"] == "started"


def test_a_certificate_is_issued_by_one_side_and_recognised_by_the_other(computers, corridor):
    kz, cn = computers.enter(corridor), computers.enter(corridor, authority=CN)
    number = f"№ кz 07/{corridor.serial()}"
    go(kz, "#/certificates")
    kz.get_by_role("link", name="Issue a document").click()
    kz.select_option("[name='#kind']", "origin")
    kz.fill("[name=number]", number)
    kz.fill("[name=mass_g]", "120,000")
    kz.select_option("[name='holders.0']", scenes.DECLARANT)
    kz.click("[data-add=goods]")
    kz.fill("[name='goods.0.hs']", "1001")
    upload(kz, "[name='#original']", "empty.pdf", b"")
    kz.click("[data-review]")
    expect(kz.locator(".error-summary")).to_contain_text("The file is empty")
    upload(kz, "[name='#original']", "сертификат.xml", b"<SPSCertificate/>")
    kz.click("[data-review]")
    expect(kz.locator(".review")).to_contain_text("сертификат.xml")
    kz.click("[data-sign]")
    open_action(cn, number, "document.recognise")
    expect(cn.locator(".record-body")).to_contain_text("120,000 kg")
    with client_of(corridor, f"{KZ}/officer") as client:
        (sealed,) = [each["sha256"] for each in client.attachments_about(document_id("origin", "KZ", number))]
        assert b"SPSCertificate" not in client.attachment(sealed)
    # The other side's gateway copies the file a moment after the statement is final.
    with client_of(corridor, f"{CN}/officer", CN) as client:
        scenes.wait_for_file(client, sealed)
    assert downloaded(cn, ".record-body [data-open]") == b"<SPSCertificate/>"
    sign(cn)
    go(kz, address("record", "document", document_id("origin", "KZ", number)))
    expect(kz.locator(".page-title")).to_contain_text("In force")


def test_an_officer_acting_for_a_gate_signs_only_the_readings_and_mass_entered(computers, corridor):
    page, trip = computers.enter(corridor, authority=CN), corridor.offered()
    seals = [each["id"] for each in corridor.record(trip)["seals"]]
    go(page, address("sign", "escort.accept", trip.mrn))
    page.click("[data-review]")
    expect(page.locator(".error-summary li")).to_have_text(
        [
            f"Not filled in: {each}"
            for each in (*(f"Seal {seal}" for seal in seals), "Mass of the goods, without the truck")
        ]
    )
    page.wait_for_selector("input[value=intact]")
    for intact in page.locator("input[value=intact]").all():
        intact.check()
    kg = trip.mass_g // 1000
    page.fill("[name=mass_g]", f"{kg:,}")
    expect(page.locator(".echo").first).to_have_text(f"= {kg} kg")
    speak(page, "ru")  # what was typed in English is no Russian fraction
    expect(page.locator("[name=mass_g]")).to_have_value(f"{kg:,}".replace(",", "\u00a0"))
    sign(page)
    acceptance = corridor.record(trip)["acceptance"]
    assert acceptance["mass_g"] == trip.mass_g
    assert {each["state"] for each in acceptance["seals"]} == {"intact"}


def test_nothing_is_signed_on_a_record_that_changed_under_the_form(computers, corridor):
    page, disputed, held = computers.enter(corridor), corridor.disputed(), corridor.sealed_and_broken()
    go(page, address("sign", "escort.resolve", disputed.mrn))
    page.check("[data-name=decision][value=handed_over]")
    give_reason(page, "checked", "As I saw it yesterday")
    page.click("[data-review]")
    corridor.decided_by_the_other_side(disputed)
    page.click("[data-sign]")
    expect(page.locator(".error-summary")).to_contain_text("has changed since you began")
    expect(page.locator("#decision")).to_contain_text("Chosen by: China")
    assert corridor.record(disputed)["state"] == "disputed"
    sign(page)

    go(page, address("sign", "escort.abort", held.mrn))
    give_reason(page, "other", "Too late")
    page.click("[data-review]")
    say(corridor, f"{KZ}/officer", "escort.abort", held.mrn, {"reason": "Goods are wet"})
    page.click("[data-sign]")
    expect(page.locator(".error-summary")).to_contain_text("is no longer available")
    assert corridor.record(held)["reason"] == "Goods are wet"


def test_a_seal_that_the_last_reading_did_not_find_is_not_shown_as_intact(computers, corridor):
    page = computers.enter(corridor)
    trip = corridor.trip()
    corridor.on_the_road(trip)
    seal = corridor.record(trip)["seals"][0]
    say(corridor, f"{KZ}/officer", "escort.read", trip.mrn, {"seals": []})
    go(page, address("movement", trip.mrn))
    row = page.locator("#sides tr", has_text=seal["id"])
    expect(row).to_contain_text("Missing")
    expect(row).not_to_contain_text("Intact")


def test_a_refusal_names_its_field_and_the_form_comes_back_filled_in(computers, corridor):
    page, trip = computers.enter(corridor, language="ru"), corridor.trip()
    corridor.on_the_road(trip)
    seal = corridor.record(trip)["seals"][0]
    say(corridor, f"{KZ}/officer", "escort.incident", trip.mrn, {"code": "customs_opened", "seal": seal["id"]})
    go(page, address("sign", "escort.resume", trip.mrn))
    expect(page.locator("#sides")).to_contain_text("Вскрыта")
    expect(page.locator("[name='seals.0.container']")).to_have_value(seal["container"])
    expect(page.locator("[data-add=containers]")).to_have_count(0)  # an amendment restates those
    go(page, address("sign", "escort.amend", trip.mrn))
    expect(page.locator("[name=truck]")).to_be_visible()
    give_reason(page, "data_error")
    page.click("#decision summary")
    page.click("[data-add=containers]")
    page.fill("[name='containers.0']", "CSQU3054384")  # the check digit is wrong
    sign(page, "refused")
    expect(page.locator(".progress")).to_contain_text("сверьте его посимвольно. (Контейнеры 1)")
    page.click("[data-retry]")
    expect(page.locator("[name='containers.0']")).to_have_value("CSQU3054384")


LARGE_PNG = """async () => {
  const canvas = new OffscreenCanvas(3000, 1500);
  canvas.getContext("2d").fillRect(0, 0, 20, 20);
  const png = await canvas.convertToBlob({ type: "image/png" });
  return btoa(String.fromCharCode(...new Uint8Array(await png.arrayBuffer())));
}"""


def test_a_photo_is_signed_as_the_other_side_will_see_it_or_not_at_all(computers, corridor, tmp_path):
    page, trip, photo = computers.enter(corridor), corridor.trip(), tmp_path / "seal.png"
    corridor.on_the_road(trip)
    go(page, address("sign", "escort.incident", trip.mrn))
    page.select_option("[name=code]", "customs_hold")
    photo.write_bytes(b"no picture")
    page.set_input_files("[name=photo_sha256]", photo)
    page.click("[data-review]")
    expect(page.locator(".error-summary")).to_contain_text("is not an image")
    photo.unlink()
    page.click("[data-review]")
    expect(page.locator(".error-summary")).to_contain_text("can no longer be read")
    photo.write_bytes(base64.b64decode(page.evaluate(LARGE_PNG)))
    page.set_input_files("[name=photo_sha256]", photo)
    page.click("[data-review]")
    expect(page.locator(".review img")).to_have_js_property("naturalWidth", 2560)
    page.click("[data-sign]")
    expect(page.locator(".photo", has_text="Incident").locator("img")).to_have_js_property("naturalWidth", 2560)

    full = {"status": 507, "json": {"type": "urn:comity:problem:attachments-full"}}
    page.route(uploads := re.compile("/v1/attachments/"), lambda route: route.fulfill(**full))
    go(page, address("sign", "escort.control", trip.mrn))
    page.check("[data-name=control][value=physical]")
    page.check("[data-name=result][value=findings]")
    page.set_input_files("[name=sha256]", photo)
    sign(page)
    expect(page.locator("[data-photo-waits]")).to_be_visible()
    page.unroute(uploads)
    expect(page.locator("[data-photo-waits]")).to_have_count(0)


def test_dangerous_goods_are_named_with_their_truck_and_the_page_prints(computers, corridor, monkeypatch):
    trip, traffic = corridor.trip(), corridor.running.traffic
    plain_say = traffic.submit

    async def with_petrol(who, ground, kind, subject, payload):
        if kind == "declaration.lodge":
            payload["content"]["goods"][0]["dangerous"] = {"un": "1203", "class": "3", "packing_group": "II"}
        return await plain_say(who, ground, kind, subject, payload)

    with monkeypatch.context() as lodging:
        lodging.setattr(traffic, "submit", with_petrol)
        corridor.on_the_road(trip)
    page = computers.enter(corridor, color_scheme="dark")
    go(page, address("movement", trip.mrn))
    expect(page.locator(".record-body .notice")).to_have_text("Dangerous goods: UN 1203, class 3, packing group II")
    expect(page.locator(".cargo td .badge")).to_contain_text("UN 1203")

    page.select_option("#papers select >> nth=0", "kk")
    with page.expect_request(re.compile("language=en&second=kk")), page.expect_download() as saved:
        page.evaluate("Object.defineProperty(navigator, 'pdfViewerEnabled', { value: false })")
        page.click("#print-certificate")
    assert saved.value.path().read_bytes().startswith(b"%PDF")

    assert len(re.findall(rb"/Type\s*/Page\b", page.pdf(prefer_css_page_size=True))) == 1
    page.emulate_media(media="print")
    expect(page.locator("#journey")).to_have_css("background-color", "rgb(255, 255, 255)")
    expect(page.locator("#next-step")).to_be_hidden()


def test_both_sides_see_imports_and_amendments_and_generated_forms_take_ordinary_amounts(computers, corridor):
    ucr, number = scenes.lodge_wheat(corridor, f"KZ26-IMPORT-{corridor.serial()}"), f"94052025100{corridor.serial():07}"
    content = {name: value for name, value in wheat().items() if name != "original"}
    changed = {**content, "offices": [{"role": "exit", "country": "KZ", "code": "01"}]}
    say(corridor, scenes.DECLARANT, "declaration.request_amendment", ucr, {"content": changed, "reason": "New post"})
    figures = import_figures("25", value=usd(720_050))
    say(corridor, f"{CN}/officer", "declaration.declare_import", ucr, {"number": number, "figures": figures})
    page = computers.enter(corridor, authority=CN)
    go(page, address("sign", "declaration.amend_import", ucr))
    expect(page.locator("#differences")).to_contain_text(re.compile(r"100199.*More declared.*24,500.*25,000", re.S))
    expect(page.locator("#amendment")).to_contain_text("57301")
    expect(page.locator("main")).not_to_contain_text("[object")

    expect(page.locator("[name=number]")).to_have_value(number)
    expect(page.locator("[name='figures.goods.0.hs']")).to_have_value(figures["goods"][0]["hs"])
    page.fill("[name='figures.goods.0.mass_g']", "24500")
    page.click(".list-row summary")
    page.fill("[name='figures.goods.0.value.currency']", "usd")
    page.fill("[name='figures.goods.0.value.amount']", "5200")
    page.click("[data-review]")
    expect(page.locator("#decision .changes")).to_contain_text("5,200.00 USD")
    page.click("[data-sign]")
    expect(page.locator(".progress")).to_have_attribute("data-state", "final")
    (item,) = scenes.opened_figures(corridor, record_of(corridor, "declarations", ucr))["goods"]
    assert (item["mass_g"], item["value"]) == (24_500_000, usd(520_000))
    go(page, address("search", number))
    expect(page.locator("tbody")).to_contain_text(ucr)


def test_a_record_without_a_screen_of_its_own_is_shown_and_acted_on(computers, corridor):
    page, truck = computers.enter(corridor), corridor.trip().truck.id
    go(page, address("record", "registry", truck))
    expect(page.locator(".record-body")).to_contain_text("Unmanned truck")
    page.click("[data-action='registry.note']")
    page.select_option("[name=kind]", "remark")
    page.fill("[name=note]", "See file_17 of aid")
    sign(page)
    expect(page.locator("#history")).to_contain_text("See file_17 of aid")


def test_an_officer_refuses_an_erasure_and_later_carries_it_out(computers, corridor):
    page, trip, asking = computers.enter(corridor), corridor.sealed_and_broken(), f"{CN}/officer"
    with client_of(corridor, asking) as client:
        files, key = client.attachments_about(trip.mrn), corridor.running.keys[asking]
        scope = {"authority": KZ, "genesis_sha256": bytes.fromhex(client.status()["genesis_sha256"])}
        client.put_erasure(sign_request(key, iss=asking, subject=trip.mrn, now_s=int(time.time()), **scope).raw)
        page.locator("#erasures").get_by_role("link", name=trip.mrn).click()

        def sign_after_seeing(*texts):
            for text in (trip.mrn, "Kazakhstan", *texts):
                expect(page.locator(".review")).to_contain_text(text)
            assert client.attachments_about(trip.mrn) == files, "nothing goes before the review"
            page.click("[data-sign]")

        page.click("#refuse summary")
        page.fill("#refuse [name=reason]", "Kept for order 12")
        page.click("#refuse [data-review]")
        sign_after_seeing("Kept for order 12")
        expect(page.locator("#history")).to_contain_text("not erased: Kept for order 12")
        assert not next(iter(client.erasures(trip.mrn)))["open"]

        page.click("#erase")
        sign_after_seeing(*(each["sha256"][:16] for each in files))
        expect(page.locator("#history")).to_contain_text(f"files deleted here: {len(files)}")
        assert {each["state"] for each in client.attachments_about(trip.mrn)} == {"deleted"}
