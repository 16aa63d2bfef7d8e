"""A registrar: proposals with old and new values, a spreadsheet of trucks, and the history of keys."""

import re
import time
from datetime import datetime
from urllib.parse import quote

import httpx
from playwright.sync_api import expect

from comity._api.client.http import Unreachable
from comity._api.messages import catalogue
from comity._contracts.catalogue import default_versions
from comity._ledger.algorithms import ES256, PrivateKey
from tests.browser.scenes import say
from tests.support.browser.console import confirm, go, settled, sign, upload
from tests.support.harnesses.demo_network import CN, KZ
from tests.support.waiting import PATIENCE_S

REGISTRAR = "customs.registrar"


def propose(page, purpose, rule, value):
    go(page, "#/proposals/rules")
    page.locator("tr", has_text=rule).get_by_role("link", name="Propose a change").click()
    page.fill("[name=title]", purpose)
    page.fill("[name^='changes.0.to']", value)
    sign(page)
    page.click("[data-follow]")


def test_a_registrar_makes_reads_approves_and_rejects_proposals(corridor, computers):
    ours, theirs = (computers.enter(corridor, REGISTRAR, side) for side in (KZ, CN))
    propose(theirs, "Slower lanes in winter", "Time to settle a dispute", "7")
    expect(theirs.locator("[data-do]")).to_have_text(["Withdraw"])
    go(ours, "#/proposals")
    row = ours.locator("tr.tone-warning", has_text="Slower lanes in winter")
    expect(row).to_contain_text("Time to settle a dispute: 5 d → 7 d")
    row.get_by_role("link").click()
    ours.click("[data-do=approve]")
    expect(ours.locator(".review tbody td")).to_have_text(["Time to settle a dispute", "5 d", "7 d"])
    ours.click("[data-sign]")
    ours.click("[data-close]")
    expect(theirs.locator(".page-title .badge")).to_have_text(re.compile("Approved|In force"))
    (approved,) = corridor.do(corridor.running.clients[KZ].proposal(theirs.inner_text(".page-heading p")))["record"][
        "changes"
    ]
    assert approved == {"parameter": {"name": "dispute_s", "from": 5 * 86_400, "to": 7 * 86_400}}

    propose(theirs, "Snow on the scales", "Mass tolerance, absolute", "120")
    go(ours, "#/decide")
    expect(ours.locator("main")).to_contain_text("Snow on the scales")
    go(ours, theirs.evaluate("location.hash"))
    expect(ours.locator(".changes tbody td")).to_have_text(["Mass tolerance, absolute", "50 kg", "120 kg"])
    ours.click("[data-do=reject]")
    ours.fill("[name=reason]", "Clean the scales")
    sign(ours)
    expect(theirs.locator(".page-title .badge")).to_have_text("Rejected")
    expect(theirs.locator("main")).to_contain_text("Clean the scales")


def test_a_registrar_enrols_a_list_of_trucks_finds_one_and_revokes_its_key(corridor, computers):
    # The page sends 50 statements at a time.
    keys = [PrivateKey.generate(ES256).public for _ in range(61)]
    rows = [f"kz/truck/batch-{number};{key.cose_key.hex()};Batch 7" for number, key in enumerate(keys[:60])]
    sheet = "\n".join(["Участник;Открытый ключ;Описание", *rows, "kz/truck/batch-x;0123;"]).encode("cp1251")
    page = computers.enter(corridor, REGISTRAR, link={"to": "enrol"})
    upload(page, "#list", "trucks.csv", sheet)
    page.click("[data-encoding=windows-1251]")
    expect(page.locator(".stat-value")).to_have_text(["60", "0", "1"])
    expect(page.locator("tbody tr").first).to_contain_text("Check: Public key")
    page.click("[data-review]")
    page.click("[data-sign]")
    expect(page.locator(".stat-value").first).to_have_text("60 / 60")
    page.click("[data-again]")
    upload(page, "#list", "trucks.csv", sheet)
    page.click("[data-encoding=windows-1251]")
    expect(page.locator(".stat-value")).to_have_text(["0", "60", "1"])
    page.click("[data-again]")
    page.fill("[name=id]", "kz/truck/single")
    upload(page, "[name=file]", "single.pub", keys[60].cose_key)
    page.click("button:has-text('Check the key')")
    page.click("[data-review]")
    page.click("[data-sign]")
    expect(page.locator(".stat-value").first).to_have_text("1 / 1")

    go(page, "#/keys")
    page.fill("[name=filter]", "batch 7")
    expect(page.locator(".tabs .count")).to_have_text(["60", "0"])
    page.fill("[name=filter]", "batch-59")
    page.click("#participants .record-link")
    page.click("[data-do=revoke]")
    page.fill("[name=reason]", "Computer stolen")
    sign(page)
    page.click("[data-close]")
    expect(page.locator("#keys tbody tr")).to_contain_text(re.compile(r"Key is revoked.*Computer stolen.*\d\d:\d\d"))
    expect(page.locator("#keys [data-do]")).to_have_count(0)
    expect(page.locator("#history tbody tr")).to_have_count(2)
    go(page, "#/keys?state=revoked&role=truck&q=batch")
    expect(page.locator("#participants .record-link")).to_have_text(["kz/truck/batch-59"])


def test_a_list_of_trucks_enrols_a_role_of_customs_only_after_its_own_confirmation(corridor, computers):
    names = [f"kz/truck/mixed-{corridor.serial()}" for _ in range(4)]
    year = time.gmtime().tm_year + 2
    ends = [f"Беспилотный грузовик;31.12.{year}", "customs.registrar;", "Должностное лицо;", "водитель;31.12.2020"]
    rows = [
        f"{name};{PrivateKey.generate(ES256).public.cose_key.hex()};{end}"
        for name, end in zip(names, ends, strict=True)
    ]
    sheet = "\n".join(["id;key;role;valid until", *rows]).encode()
    page = computers.enter(corridor, REGISTRAR, link={"to": "enrol"}, language="ru")
    upload(page, "#list", "trucks.csv", sheet)
    expect(page.locator("tr", has_text=names[0])).to_contain_text(f"31.12.{year} 23:59")
    expect(page.locator("tr", has_text=names[3])).to_contain_text(re.compile("Неизвестная роль.*день уже прошёл"))
    expect(page.locator("#privileged .digits")).to_have_count(2)
    page.check(f"[data-confirm='{names[2]}']")
    page.click("[data-review]")
    expect(page.locator(".review")).not_to_contain_text(names[1])
    page.click("[data-sign]")
    expect(page.locator(".stat-value").first).to_have_text("2 / 2")
    page.click("[data-again]")
    upload(page, "#list", "trucks.csv", sheet)
    expect(page.locator("[data-confirm]")).to_have_attribute("data-confirm", names[1])


def test_an_agency_gets_its_kinds_at_enrolment_and_is_offered_only_those(corridor, computers, monkeypatch):
    registrar = computers.enter(corridor, REGISTRAR, link={"to": "keys"})
    who, number = f"kz/agency/plants-{corridor.serial()}", f"0701/2026-ФС {corridor.serial()}"

    async def absent(*_):
        raise Unreachable("the demonstration's registrar, who enrols everybody, is out")

    with monkeypatch.context() as patched:
        patched.setattr(corridor.running.traffic, "submit", absent)
        agency = computers.open(f"{corridor.running.console(KZ)}#try=agency&as={who}&name=Plant+Health")
        agency.click("#try")
        registrar.click(f"[data-enrol='{who}']")
        registrar.get_by_label("Phytosanitary certificate").check()
        sign(registrar)
    registrar.click("[data-close]")
    settled(agency)

    def issue(printed):
        go(agency, "#/certificates")
        go(agency, "#/sign/document.issue/new")
        expect(agency.locator("[name='#kind'] option")).to_contain_text(["", "Phytosanitary certificate"])
        agency.select_option("[name='#kind']", "phytosanitary")
        agency.fill("[name=number]", printed)
        agency.fill("[name=mass_g]", "24 t")
        agency.fill("[name='holders.0']", "kz/abai-agro")

    issue(number)
    expect(agency.locator("[name='#kind'] option")).to_have_count(2)
    sign(agency)
    issue(number)
    agency.fill("[name=valid_until]", "2020-01-01")
    agency.click("[data-review]")
    expect(agency.locator(".error-summary")).to_contain_text("The last day has passed")
    agency.fill("[name=valid_until]", "")
    agency.click("[data-review]")
    expect(agency.locator(".error-summary")).to_contain_text("exists already")
    agency.fill("[name=number]", f"{number} А")
    agency.fill("[name='#replaces']", number.lower())
    sign(agency)
    agency.get_by_role("link", name=catalogue()["record.show"][0]).click()
    expect(agency.locator(".record-body .record-link")).to_have_text(number)
    expect(agency.locator(".record-body")).to_contain_text("Plant Health")

    go(registrar, f"#/participant/{quote(who, safe='')}")
    expect(registrar.locator("h1")).to_have_text("Plant Health")
    registrar.click("[data-do=assign_kinds]")
    registrar.get_by_label("Phytosanitary certificate").uncheck()
    registrar.fill("[name=reason]", "Merged")
    sign(registrar)
    go(agency, "#/sign/document.issue/new")
    expect(agency.locator("#decision .notice")).to_contain_text("no kinds of document")

    visitor = computers.enter(corridor, "agency", link={"to": "sign/document.issue/new"})
    visitor.select_option("[name='#kind']", "phytosanitary")


def test_a_registrar_compares_digits_enrols_adds_a_key_and_suspends_all(corridor, computers, monkeypatch):
    page = computers.enter(corridor, REGISTRAR, link={"to": "keys"})
    who, client = f"{KZ}/officer-18", corridor.running.clients[KZ]

    async def absent(*_):
        raise Unreachable("the demonstration's registrar, who enrols everybody, is out")

    monkeypatch.setattr(corridor.running.traffic, "submit", absent)
    # The second request claims another role, which an existing participant must not get.
    for role, text in (("customs.officer", "Customs officer"), (REGISTRAR, "Already enrolled")):
        key = PrivateKey.generate(ES256).public
        request = {"participant": who, "key": key.cose_key.hex(), "roles": [role], "description": "Night shift"}
        httpx.post(
            f"{corridor.running.running.url(KZ)}/v1/enrolments", json=request, trust_env=False, timeout=PATIENCE_S
        ).raise_for_status()
        expect(page.locator("#requests tr", has_text=who)).to_contain_text(text)
        page.click(f"[data-enrol='{who}']")
        digits = f"{int.from_bytes(key.kid[:10]):025}"
        assert page.inner_text(".digits").replace(" ", "") == digits
        if role == REGISTRAR:
            page.check("[data-name=replaces][value=none]")
        sign(page)
        page.click("[data-close]")
        expect(page.locator("#requests tr", has_text=who)).to_have_count(0)
    record = corridor.do(client.participant(who))["record"]
    assert (record["roles"], len(record["keys"])) == (["customs.officer"], 2)

    go(page, f"#/participant/{quote(who, safe='')}")
    page.click("summary:has-text('Other actions')")
    page.click("[data-do=suspend_all]")
    page.fill("[name=reason]", "Lost")
    sign(page)
    page.click("[data-close]")
    expect(page.locator("#keys .badge")).to_have_text(["Key is suspended"] * 2)
    page.locator("[data-do=resume]").first.click()
    page.fill("[name=reason]", "Found")
    sign(page)
    assert [key["state"] for key in corridor.do(client.participant(who))["record"]["keys"]] == ["suspended", "active"]


def test_a_version_that_the_validators_lack_cannot_be_approved(corridor, computers):
    version = default_versions()["trip"]
    change = {"contract": {"name": "trip", "from": version, "to": version + 1, "release": "9.0.0"}}
    say(corridor, f"{CN}/registrar", "governance.propose", f"{CN}/early", {"title": "Too early", "changes": [change]})
    page = computers.enter(corridor, REGISTRAR, KZ)
    go(page, f"#/proposal/{CN}/early")
    page.click("[data-do=approve]")
    expect(page.locator(".review")).to_contain_text(f"too few nodes have trip {version + 1}")
    expect(page.locator("[data-sign]")).to_have_count(0)
    upgraded = {"supported_versions": {"trip": version + 1}}
    upgraded["activated_together"] = [{"trip": version + 1, "weather": 99}]
    page.route("**/v1/governance", lambda route: route.fulfill(json=route.fetch().json() | upgraded))
    expect(page.locator(".review")).to_contain_text("the proposal also needs weather 99")
    expect(page.locator("[data-sign]")).to_have_count(0)
    del upgraded["activated_together"]
    expect(page.locator("[data-sign]")).to_have_count(1)
    page.unroute_all(behavior="ignoreErrors")
    page.click("[data-back]")
    page.click("[data-do=reject]")
    page.fill("[name=reason]", "Upgrade first")
    sign(page)


def ask_for_enrolment(corridor, monkeypatch, who, role):
    """Send a request, which the demonstration's own registrar then leaves alone."""
    say_now = corridor.running.traffic.submit

    async def unless_about_it(signer, side, kind, subject, payload):
        if subject == who and "valid_until_ms" in payload:
            raise Unreachable("the demonstration's registrar is out")
        return await say_now(signer, side, kind, subject, payload)

    monkeypatch.setattr(corridor.running.traffic, "submit", unless_about_it)
    request = {"participant": who, "key": PrivateKey.generate(ES256).public.cose_key.hex(), "roles": [role]}
    httpx.post(f"{corridor.running.running.url(KZ)}/v1/enrolments", json=request).raise_for_status()


def enrolled(corridor, role):
    who, key = f"kz/{role.rpartition('.')[2]}/k-{corridor.serial()}", PrivateKey.generate(ES256).public
    say(corridor, f"{KZ}/registrar", "registry.enrol", who, {"key": key.cose_key, "roles": [role]})
    return who, key


def participant(corridor, who):
    return corridor.do(corridor.running.clients[KZ].participant(who))["record"]


def test_a_terminal_is_enrolled_only_as_a_yard_with_its_place_or_as_a_customs_lane(corridor, computers):
    who, place = f"kz/yard/y-{corridor.serial()}", "KZ/ELEVATOR-7@46700000,82700000"
    page = computers.enter(corridor, REGISTRAR, link={"to": "enrol"})
    page.fill("[name=id]", who)
    page.select_option("[name=role]", "terminal")
    upload(page, "[name=file]", "yard.pub", PrivateKey.generate(ES256).public.cose_key)
    page.click("button:has-text('Check the key')")
    expect(page.locator(".error-summary")).to_contain_text("Is it a yard or a customs lane?")

    page.check("[data-name=terminal][value=yard]")
    page.check("[data-name=yard_steps][value=load]")
    page.fill("[name=yard_place]", "KZ/BAKHTY@46672000,82735000")
    page.click("button:has-text('Check the key')")
    expect(page.locator(".error-summary")).to_contain_text("not a border post")

    page.fill("[name=yard_place]", place)
    page.click("button:has-text('Check the key')")
    page.check(f"[data-confirm='{who}']")
    page.click("[data-review]")
    page.click("[data-sign]")
    expect(page.locator(".stat-value").first).to_have_text("1 / 1")
    assert participant(corridor, who)["steps"] == ["load"]
    assert participant(corridor, who)["post"] == place

    go(page, f"#/sign/registry.assign_post/{quote(who, safe='')}")
    page.fill("[name=post]", "KZ/BAKHTY@46672000,82735000")
    page.fill("[name=reason]", "Moved")
    page.click("[data-review]")
    expect(page.locator(".prediction")).to_contain_text("A yard needs a place of its own")


def test_a_suspended_officer_gets_a_new_key_only_knowingly_and_the_old_one_ends(corridor, computers, monkeypatch):
    who, _ = enrolled(corridor, "customs.officer")
    say(corridor, f"{KZ}/registrar", "registry.suspend_all", who, {"reason": "An inquiry"})
    ask_for_enrolment(corridor, monkeypatch, who, "carrier")
    page = computers.enter(corridor, REGISTRAR, link={"to": "keys"})

    page.click(f"[data-enrol='{who}']")
    expect(page.locator("dialog")).to_contain_text("This key gets special rights: Customs officer")
    expect(page.locator("dialog")).to_contain_text("It was requested as: Carrier")
    page.click("[data-review]")
    expect(page.locator(".error-summary li")).to_have_count(2)

    page.check("[data-name=suspension]")
    page.locator("[data-name=replaces]").first.check()
    sign(page)
    old, new = participant(corridor, who)["keys"]
    assert old["valid_until_ms"] == new["since_ms"]


def test_a_request_for_the_role_of_registrar_is_pointed_out_and_can_be_declined(corridor, computers, monkeypatch):
    who = f"kz/carrier/c-{corridor.serial()}"
    ask_for_enrolment(corridor, monkeypatch, who, REGISTRAR)
    page = computers.enter(corridor, REGISTRAR, link={"to": "keys"})

    page.click(f"[data-enrol='{who}']")
    expect(page.locator("dialog")).to_contain_text("This key gets special rights: Registrar")
    page.keyboard.press("Escape")
    page.click(f"[data-decline='{who}']")

    expect(page.locator(f"[data-enrol='{who}']")).to_have_count(0)


def test_a_new_key_file_of_an_enrolled_truck_can_be_added_and_the_old_key_revoked(corridor, computers):
    who, old = enrolled(corridor, "truck")
    page = computers.enter(corridor, REGISTRAR, link={"to": "enrol"})
    page.fill("[name=id]", who)
    upload(page, "[name=file]", "new.pub", PrivateKey.generate(ES256).public.cose_key)
    page.click("button:has-text('Check the key')")

    page.click(f"[data-add-key='{who}']")
    page.check("[data-name=replaces][value=none]")
    page.click("dialog [data-review]")
    confirm(page)
    assert len(participant(corridor, who)["keys"]) == 2

    go(page, f"#/participant/{quote(who, safe='')}")
    page.locator("[data-do=revoke]").last.click()
    page.fill("[name=reason]", "Lost")
    page.click("dialog [data-review]")
    expect(page.locator(".prediction")).to_contain_text("After you sign: Key is revoked")
    page.click("[data-sign]")
    page.click("[data-close]")
    assert {each["kid"]: each["state"] for each in participant(corridor, who)["keys"]}[old.kid.hex()] == "revoked"


def test_a_further_key_from_a_list_expires_exactly_when_the_list_says(corridor, computers):
    who, _ = enrolled(corridor, "truck")
    last_day = f"{time.gmtime().tm_year + 2}-12-31"
    row = f"{who};{PrivateKey.generate(ES256).public.cose_key.hex()};{last_day}"
    page = computers.enter(corridor, REGISTRAR, link={"to": "enrol"})
    upload(page, "#list", "trucks.csv", f"id;key;valid until\n{row}".encode())

    page.click(f"[data-add-key='{who}']")
    page.check("[data-name=replaces][value=none]")
    page.click("dialog [data-review]")
    confirm(page)

    expiry = datetime.fromisoformat(f"{last_day}T23:59:59+05:00")  # the time of Kazakhstan
    assert participant(corridor, who)["keys"][-1]["valid_until_ms"] == expiry.timestamp() * 1000
