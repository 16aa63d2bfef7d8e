"""A request for a key is counted while it waits, its sender learns of a decline, and that lasts."""

import re

from playwright.sync_api import expect

from tests.support.browser.console import go, upload
from tests.support.contracts.corridor import key_of
from tests.support.harnesses.memory_post import KZ_REGISTRAR, STEPPE

PIN = "704913"


def registrar_at(console, computers, screen):
    return console.enter(computers, console.post.enrol("kz-kgd/deputy", "customs.registrar"), screen)


def test_a_declined_request_stays_declined_until_its_sender_asks_again(console, computers):
    registrar = registrar_at(console, computers, "decide")
    sender = computers.open(f"{console.url}/console/")
    sender.clock.set_fixed_time(console.post.now_ms / 1000)
    sender.select_option("[name=role]", "carrier")
    for name, text in (("id", "kz/carrier/new"), ("pin", PIN), ("again", PIN)):
        sender.fill(f"[name={name}]", text)
    sender.click("main button[type=submit]")
    # Its clock stands still, so its cache does not age.
    registrar.clock.set_fixed_time(console.post.now_ms / 1000 + 10)
    expect(sender.locator(".digits")).to_be_visible()
    registrar.reload()
    expect(registrar).to_have_title(re.compile(r"^\(1\)"))
    registrar.click("#key-requests a")

    registrar.click("[data-decline]")

    expect(sender.locator("h1")).to_have_text("The registrar has declined this key")
    sender.reload()
    sender.click(".person")
    sender.fill("[name=pin]", PIN)
    sender.click("#unlock")
    expect(sender.locator("h1")).to_have_text("The registrar has declined this key")
    assert console.gateway.gateway.asking.waiting() == []

    sender.click("#ask-again")

    expect(registrar.locator("#requests")).to_contain_text("This key was declined before")
    expect(sender.locator("#ask-again")).to_have_count(0)


def test_a_replaced_key_is_called_replaced(console, computers):
    old = console.post.participant(STEPPE).keys[0].kid
    rotation = {"key": key_of("a new key").cose_key, "replaces": old}
    console.post.must("registry.rotate", KZ_REGISTRAR, STEPPE, rotation)
    console.post.wait(2 * 86_400)

    page = registrar_at(console, computers, f"participant/{STEPPE}")

    expect(page.locator("#keys")).to_contain_text("Key was replaced")
    expect(page.locator("#keys")).not_to_contain_text("expired")


def test_a_yard_is_placed_in_degrees_and_its_enrolment_is_listed_as_signed(console, computers):
    page = registrar_at(console, computers, "enrol")
    page.fill("[name=id]", "kz/elevator-7/scale")
    page.select_option("[name=role]", "terminal")
    page.check("[data-name=terminal][value=yard]")
    page.check("[data-name=yard_steps][value=load]")
    page.fill("[name=yard_place]", "kz/elevator-7@46.7012, 82.7")
    upload(page, "[name=file]", "scale.pub", key_of("a new key").cose_key)
    page.click("form.form button[type=submit]")
    expect(page.locator("#privileged")).to_contain_text("KZ/ELEVATOR-7@46701200,82700000")
    page.check("[data-confirm]")
    page.click("[data-review]")
    expect(page.locator(".review")).to_contain_text("ELEVATOR-7")
    page.click("[data-sign]")
    expect(page.locator(".stats")).to_contain_text("1 / 1")

    go(page, "#/signed")

    expect(page.locator("tr", has_text="kz/elevator-7/scale").locator("[data-state=final]")).to_be_visible()
    assert console.post.participant("kz/elevator-7/scale").post == "KZ/ELEVATOR-7@46701200,82700000"
