"""What everybody does: keeps a key of their own on a shared computer, signs only by the button, and searches."""

import re

from playwright.sync_api import expect

from comity._api.protocol.tokens import parse_token
from comity._ledger.algorithms import ES256, PrivateKey
from comity._ledger.binding import genesis_sha256_of, is_bound, is_bound_elsewhere
from comity._ledger.statement import parse_statement
from tests.browser.scenes import address, say
from tests.support.browser.console import accessibility_faults, give_reason, go, serve_source, settled, sign, stored
from tests.support.harnesses.demo_network import KZ

PIN = "704913"

# The last touch of the page was six minutes ago.
READ_RECORD = """async (mrn) => {
  const [{ get }, { recall }] = await Promise.all([import("./core/gateway.js"), import("./core/data.js")]);
  const path = `v1/view/escort/${mrn}`;
  return { refusal: await get(path).then(() => null, ({ code }) => code), isCached: Boolean(recall(path)) };
}"""
LEAVE_IDLE = """() => {
  const now = Date.now;
  Date.now = () => now() - 360_000;
  dispatchEvent(new Event("wheel"));
  Date.now = now;
}"""

# Whether anything in the browser's storage can sign.
HOLDS_USABLE_KEY = """async () => {
  const { readAll } = await import("./core/store.js");
  const holds = (value) =>
    value instanceof CryptoKey || (value?.constructor === Object && Object.values(value).some(holds));
  return (await readAll("keys")).some(holds);
}"""


PEOPLE = """async () => (await (await import("./core/keyring.js")).people()).map(
  ({ participant, key, next }) => ({ participant, kid: [...key.kid], next: next && [...next.cose] }))"""


def console_by_name(corridor):
    """Passkeys need a host name."""
    return corridor.running.console(KZ).replace("127.0.0.1", "localhost")


def choose_pin(page, pin):
    page.fill("[name=pin]", pin)
    page.fill("[name=again]", pin)
    page.click("main button[type=submit]")


def make_key(page, participant, pin=None):
    page.select_option("[name=role]", "customs.officer")
    page.fill("[name=id]", participant)
    if pin:
        choose_pin(page, pin)
    else:
        page.check("[data-name=method][value=passkey]")
        page.click("main button[type=submit]")
    settled(page)


def unlock(page, pin):
    page.fill("[name=pin]", pin)
    page.press("[name=pin]", "Enter")


def use_menu(page, item):
    page.click("summary.user")
    page.click(item)


def add_next_key(corridor, page):
    """As the registrar, add the key whose digits the page shows."""
    expect(page.locator(".digits")).to_be_visible()
    [person] = page.evaluate(PEOPLE)
    say(corridor, f"{KZ}/registrar", "registry.rotate", person["participant"], {"key": bytes(person["next"])})


def add_authenticator(page):
    devtools = page.context.new_cdp_session(page)
    devtools.send("WebAuthn.enable")
    options = {"protocol": "ctap2", "ctap2Version": "ctap2_1", "transport": "usb", "hasPrf": True}
    options |= {"hasResidentKey": True, "hasUserVerification": True, "isUserVerified": True}
    added = devtools.send("WebAuthn.addVirtualAuthenticator", {"options": options})
    return lambda verified: devtools.send("WebAuthn.setUserVerified", {**added, "isUserVerified": verified})


def test_two_shifts_share_a_computer_and_each_signs_in_their_own_name(computers, corridor):
    day, night = (f"{KZ}/{shift}-{corridor.serial()}" for shift in ("day", "night"))
    first, second = corridor.sealed_and_broken(), corridor.sealed_and_broken()
    page = computers.open(console_by_name(corridor) + address("sign", "escort.abort", first.mrn))
    verify_user = add_authenticator(page)

    page.select_option("[name=role]", "customs.officer")
    page.fill("[name=id]", day)
    choose_pin(page, "123456")
    expect(page.locator(".error-summary")).to_contain_text("too easy to guess")
    assert accessibility_faults(page) == []
    make_key(page, day, PIN)
    assert page.evaluate(HOLDS_USABLE_KEY) is False

    # The link survived the enrolment. The desk locks itself, keeps the draft, and still counts the waiting work.
    give_reason(page, "vehicle_fault", "Day shift's draft")
    expect(page.locator(".draft-note")).to_be_visible()
    page.evaluate(LEAVE_IDLE)
    expect(page.locator("h1")).to_have_text("Locked")
    expect(page.locator("body")).not_to_contain_text(first.mrn)
    waiting = int(re.match(r"\((\d+)\)", page.title())[1])
    corridor.sealed_and_broken()
    expect(page).to_have_title(re.compile(rf"\({waiting + 1}\)"))
    assert page.evaluate(READ_RECORD, first.mrn) == {"refusal": "token_wrong_audience", "isCached": False}
    unlock(page, "704914")
    expect(page.locator(".error-summary")).to_contain_text("The PIN is wrong")
    assert accessibility_faults(page) == []
    unlock(page, PIN)
    expect(page.locator("[name=reason]")).to_have_value("Day shift's draft")

    # A new tab is nobody's. Signing in there as somebody else signs the first tab out.
    tab = page.context.new_page()
    tab.goto(console_by_name(corridor))
    expect(tab.locator("h1")).to_have_text("Choose your account")
    tab.close()
    use_menu(page, "#sign-out")
    page.click("#new-person")
    make_key(page, night)
    expect(page.locator("[name=reason]")).to_have_value("")
    assert page.evaluate(HOLDS_USABLE_KEY) is False

    page.reload()
    page.click(f"[data-participant='{night}']")
    page.click("#unlock")
    give_reason(page, "vehicle_fault")
    sign(page)
    assert corridor.record(first)["since"]["by"] == night

    use_menu(page, "#lock")
    verify_user(False)
    page.click("#unlock")
    expect(page.locator(".error-summary")).to_contain_text("passkey was not confirmed")
    page.click("#change-user")
    page.click(f"[data-participant='{day}']")
    unlock(page, PIN)
    settled(page)
    go(page, "#/signed")
    expect(page.locator("main")).not_to_contain_text(first.mrn)
    go(page, address("sign", "escort.abort", second.mrn))
    give_reason(page, "vehicle_fault")
    sign(page)
    assert corridor.record(second)["since"]["by"] == day

    # Plates and seals are found as people type them, and by their parts.
    seal = corridor.record(second)["seals"][0]["id"]
    plate = second.truck.vehicle.split("/")[1]
    for text in (seal.lower(), f"{seal[:2]} {seal[2:6]} {seal[6:]}", seal[-6:], plate.lower().replace("-", " ")):
        page.fill("[name=q]", text)
        page.press("[name=q]", "Enter")
        expect(page.locator("h1")).to_have_text(f"Search: {text}")
        expect(page.locator("tr", has_text=second.mrn)).to_contain_text(second.truck.vehicle.removeprefix("fleet/"))
    go(page, address("search", "<b>no such thing</b>"))
    expect(page.locator(".empty")).to_contain_text("Nothing found: <b>no such thing</b>")


def test_a_pin_can_be_changed_and_guessing_is_slowed_down(computers, corridor):
    who = f"{KZ}/pin-{corridor.serial()}"
    page = computers.open(corridor.running.console(KZ) + "#/account")
    make_key(page, who, PIN)
    other_tab = page.context.new_page()
    other_tab.goto(corridor.running.console(KZ))
    other_tab.click(".person")
    unlock(other_tab, PIN)
    settled(other_tab)

    page.fill("[name=current]", "not it")
    choose_pin(page, "a longer secret")
    expect(page.locator(".error-summary")).to_contain_text("The PIN is wrong")
    page.fill("[name=current]", PIN)
    page.click("main button[type=submit]")
    expect(page.locator("main")).to_contain_text("Changed.")
    use_menu(page, "#lock")
    expect(other_tab.locator(".welcome")).to_be_visible()
    unlock(page, "a longer secret")
    settled(page)

    use_menu(page, "#lock")
    for _ in range(5):
        unlock(page, PIN)
        expect(page.locator(".error-summary")).to_contain_text("The PIN is wrong")
    page.reload()
    page.click(".person")
    unlock(page, "a longer secret")
    expect(page.locator(".error-summary")).to_contain_text("Too many wrong PINs")

    page.click("#forget")
    page.click("dialog .danger")
    expect(page.locator("h1")).to_have_text("Create your key")
    assert stored(page, "keys") == []


# Writes what release 0.2.0 kept: one key that cannot be exported, a statement that was never sent, and a draft.
STORE_AS_RELEASED = """async ({ participant, audience, ledger, unsent, drafted }) => {
  const { encode, fromBase64, sha256 } = await import("/console/core/bytes.js");
  const { signStatement } = await import("/console/core/signing.js");
  const pair = await crypto.subtle.generateKey({ name: "ECDSA", namedCurve: "P-256" }, false, ["sign", "verify"]);
  const { x, y } = await crypto.subtle.exportKey("jwk", pair.publicKey);
  const cose = encode(new Map([[1, 2], [-1, 1], [-2, fromBase64(x)], [-3, fromBase64(y)]]));
  const own = { participant, authority: "kz-kgd", privateKey: pair.privateKey, cose, kid: await sha256(cose),
    made_ms: Date.now(), audience, ledger, role: "customs.officer", name: "" };
  const statement = { kind: "escort.abort", subject: unsent };
  const signed = await signStatement(own, ledger, { ...statement, payload: { reason: "Signed before the upgrade" } });
  const entry = { ...statement, ...signed, photos: [], signed_ms: Date.now(),
    state: "signed", outcome: null, detail: "" };
  const opening = indexedDB.open("comity", 1);
  opening.onupgradeneeded = () => {
    opening.result.createObjectStore("keys").put(own, "own");
    opening.result.createObjectStore("outbox").put(entry, entry.id);
    opening.result.createObjectStore("drafts").put({ reason: "Typed before the upgrade" }, `escort.abort/${drafted}`);
  };
  await new Promise((done) => { opening.onsuccess = done; });
  return [...cose];
}"""


def test_a_key_a_statement_and_a_draft_of_the_last_release_survive(computers, corridor):
    who, unsent, drafted = f"{KZ}/veteran-{corridor.serial()}", *(corridor.sealed_and_broken() for _ in range(2))
    console = corridor.running.console(KZ)
    page = computers.open(console.replace("/console/", "/verify/"))
    status = page.request.get(console.replace("/console/", "/v1/status")).json()
    scope = {"audience": status["token_audience"], "ledger": status["genesis_sha256"]}
    page.route("**/console/core/*", serve_source)  # the bundle would start the console
    key = page.evaluate(STORE_AS_RELEASED, {"participant": who, "unsent": unsent.mrn, "drafted": drafted.mrn, **scope})
    page.unroute_all()
    say(corridor, f"{KZ}/registrar", "registry.enrol", who, {"key": bytes(key), "roles": ["customs.officer"]})

    page.goto(f"{console}#/sign/escort.abort/{drafted.mrn}")
    page.click(f"[data-participant='{who}']")
    page.click("#unlock")
    expect(page.locator("[name=reason]")).to_have_value("Typed before the upgrade")
    go(page, "#/signed")
    expect(page.locator("tr", has_text=unsent.mrn).locator("[data-state=final]")).to_be_visible()
    assert corridor.record(unsent)["reason"] == "Signed before the upgrade"

    # The old key cannot be encrypted, so a protected one replaces it.
    page.locator("#notice").get_by_text("Protect it").click()
    choose_pin(page, PIN)
    add_next_key(corridor, page)
    expect(page.locator("main")).to_contain_text("You now sign with the new key")
    assert page.evaluate(HOLDS_USABLE_KEY) is False
    page.goto(f"{console}?again#/sign/escort.abort/{drafted.mrn}")
    page.click(".person")
    unlock(page, PIN)
    give_reason(page, "other", "Typed before the upgrade")
    sign(page)
    assert corridor.record(drafted)["since"]["by"] == who


def test_after_a_key_has_expired_its_owner_makes_another_and_both_tabs_use_it(computers, corridor):
    page = computers.enter(corridor)
    [person] = page.evaluate(PEOPLE)
    ending = {"key": PrivateKey.generate(ES256).public.cose_key, "replaces": bytes(person["kid"]), "overlap_s": 0}
    say(corridor, f"{KZ}/registrar", "registry.rotate", person["participant"], ending)
    tab = page.context.new_page()
    tab.goto(corridor.running.console(KZ))
    tab.click(".person")
    tab.click("#unlock")
    expect(tab.locator("#renew")).to_be_visible()
    page.reload()
    page.click("#renew")
    add_next_key(corridor, page)
    for each in (page, tab):
        expect(each.locator("h1")).to_have_text("Work queue")


def test_a_computer_whose_clock_is_wrong_is_told_so_and_not_sent_to_the_registrar(computers, corridor):
    page = computers.enter(corridor)
    page.add_init_script("{ const now = Date.now; Date.now = () => now() + 3_600_000; }")
    page.reload()
    expect(page.locator("main")).to_contain_text("The clock of this computer is wrong.")
    expect(page.locator("main")).not_to_contain_text("registrar")
    own, gateways = page.locator("main dd").all_inner_texts()
    assert own != gateways
    page.evaluate("Date.now = () => new Date().getTime(); document.querySelector('#try-again').click()")
    expect(page.locator("h1")).to_have_text("Work queue")


def test_only_the_button_signs_and_the_keyboard_alone_can_reach_it(computers, corridor):
    trip, page = corridor.sealed_and_broken(), computers.enter(corridor)
    requests = []
    page.on("request", lambda request: requests.append(request))
    expect(page.locator("#work")).to_contain_text(trip.mrn)
    # A Russian layout has "о" on the key of "j".
    page.dispatch_event("main", "keydown", {"key": "о", "code": "KeyJ"})
    while page.evaluate("document.activeElement.hash") != address("movement", trip.mrn):
        assert page.evaluate("document.activeElement.matches('.record-link')")
        page.keyboard.press("j")
    page.keyboard.press("Enter")
    page.press("[data-action='escort.resume']", "Enter")

    # A barcode scanner types a number and Enter, and may do so again.
    page.check("[data-name='seals.0.class'][value=H]")
    page.focus("[name='seals.0.id']")
    seal = f"HS{corridor.serial():07}9"
    page.keyboard.type(f"hs {seal[2:]}\n")
    expect(page.locator(".review")).to_contain_text(seal)
    page.keyboard.type("HS00000001\n\n")
    page.click("[data-back]")
    page.dblclick("[data-review]")
    assert stored(page, "outbox") == []
    assert corridor.record(trip)["state"] == "held"

    if not page.is_visible(".review"):
        page.click("[data-review]")
    expect(page.locator("[data-sign]")).to_be_visible()
    page.focus(".review")
    for control in (".prediction", "[data-sign]"):  # a long prediction scrolls, so the keyboard must reach it
        page.keyboard.press("Tab")
        expect(page.locator(control)).to_be_focused()
    page.keyboard.press("Enter")
    expect(page.locator(".progress")).to_have_attribute("data-state", "final")
    assert seal in [each["id"] for each in corridor.record(trip)["seals"]]

    # What the page signs is valid on this ledger alone.
    ledger = genesis_sha256_of(corridor.running.running.network.genesis.read_bytes())
    statement = parse_statement(next(each.post_data_buffer for each in requests if "/v1/statements?" in each.url))
    assert is_bound(statement.cti)
    assert not is_bound_elsewhere(statement.cti, trip.mrn, ledger)
    token = next(each.headers["authorization"] for each in requests if "authorization" in each.headers)
    assert parse_token(token.removeprefix("Bearer ")).genesis_sha256 == ledger


def test_drafts_go_with_cancel_and_with_an_erasure_of_their_subject(computers, corridor):
    trip, page = corridor.sealed_and_broken(), computers.enter(corridor)
    erase = "(subjects) => import('./core/drafts.js').then(({ removeDraftsAbout }) => removeDraftsAbout(subjects))"

    def write_draft():
        go(page, address("sign", "escort.resume", trip.mrn))
        page.fill("[name=note]", "Aidar was told")
        expect(page.locator(".draft-note")).to_be_visible()

    write_draft()
    page.reload()
    expect(page.locator("[name=note]")).to_have_value("Aidar was told")
    page.get_by_role("link", name="Cancel").click()
    page.click("[data-discard]")
    expect(page.locator("#next-step")).to_be_visible()
    assert stored(page, "drafts") == []
    write_draft()
    page.evaluate(erase, [trip.mrn[:-1], "kz/truck/t-001"])
    assert len(stored(page, "drafts")) == 1
    page.evaluate(erase, [trip.mrn])
    assert stored(page, "drafts") == []
