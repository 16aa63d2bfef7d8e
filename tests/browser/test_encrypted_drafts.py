"""Somebody who copies a browser's profile reads no draft, and its owner loses none."""

from playwright.sync_api import expect

from tests.support.browser.console import go, settled, sign, upload
from tests.support.harnesses.memory_post import AGRO
from tests.support.waiting import wait_until

PIN, NEW_PIN = "704913", "385027"
INVOICE = b"Seller: Urzhar Mills;;;\nBuyer: Tacheng Bakery;;;\nInvoice No: UM-1;;;\n"
INVOICE += b"Goods;HS code;G.W. (kg);Amount (USD)\nSieve;960400;90;900\n"

# All that the drafts and the keys have as text, bytes or files.
READ_PROFILE = """async () => {
  const { readAll } = await import("./core/store.js");
  const textOf = async (value) => {
    if (value instanceof CryptoKey) return "a usable key";
    const isBinary = value instanceof Blob || value instanceof ArrayBuffer || ArrayBuffer.isView(value);
    if (isBinary) return `${value.name} ${await new Response(value).text()}`;
    if (!value || typeof value !== "object") return String(value);
    return (await Promise.all(Object.values(value).map(textOf))).join();
  };
  return textOf([await readAll("drafts"), await readAll("keys")]);
}"""
STORE_AS_RELEASED = """async () => {
  const [{ session }, { write }] = await Promise.all([import("./core/session.js"), import("./core/store.js")]);
  const file = new File(["Tacheng Bakery"], "scan.pdf", { type: "application/pdf" });
  const values = { buyer: "Tacheng", price: 2n ** 60n, rows: [undefined, null, 0], hash: Uint8Array.of(1, 2), file };
  await write("drafts", `${session.value.person.id}|old/X`, { ...values, again: file });
}"""
READ_OLD = """async () => {
  const { openDraft } = await import("./core/drafts.js");
  const { buyer, price, rows, hash, file, again } = await openDraft("old/X").read();
  const parts = [file.name, file.type, await file.text(), file === again];
  return [buyer, price === 2n ** 60n, rows.map(String), hash instanceof Uint8Array && [...hash], ...parts];
}"""


def unlock_after_reload(page, pin):
    page.reload()
    page.click(".person")
    page.fill("[name=pin]", pin)
    page.click("#unlock")
    settled(page)


def fill_in(page):
    upload(page, "#import", "invoice.csv", INVOICE)
    expect(page.locator("main")).to_contain_text("Filled in from invoice.csv")
    expect(page.locator(".draft-note")).to_be_visible()


def test_a_draft_and_its_file_open_only_with_the_pin_even_a_changed_one(console, computers):
    page = console.enter(computers, AGRO, "lodge", pin=PIN)
    fill_in(page)

    profile = page.evaluate(READ_PROFILE)
    go(page, "#/account")
    for name, pin in (("current", PIN), ("pin", NEW_PIN), ("again", NEW_PIN)):
        page.fill(f"[name={name}]", pin)
    page.click("main button[type=submit]")
    expect(page.locator("main .notice[role=status]")).to_be_visible()
    unlock_after_reload(page, NEW_PIN)
    go(page, "#/lodge")

    assert [text for text in ("Tacheng", "invoice.csv", "a usable key") if text in profile] == []
    expect(page.locator("[name='content.consignee']")).to_have_value("Tacheng Bakery")
    expect(page.locator("main")).to_contain_text("Filled in from invoice.csv")


def test_the_openings_of_a_lodged_declaration_are_not_readable(console, computers):
    page = console.enter(computers, AGRO, "lodge", pin=PIN)
    fill_in(page)

    sign(page)

    assert "Tacheng" not in page.evaluate(READ_PROFILE)


def test_a_draft_of_the_last_release_is_encrypted_at_the_next_sign_in_and_opens_whole(console, computers):
    page = console.enter(computers, AGRO, "help", pin=PIN)
    page.evaluate(STORE_AS_RELEASED)
    expected = page.evaluate(READ_OLD)

    unlock_after_reload(page, PIN)

    wait_until(lambda: "Tacheng" not in page.evaluate(READ_PROFILE))
    assert page.evaluate(READ_OLD) == expected
    assert expected[:4] == ["Tacheng", True, ["undefined", "null", "0"], [1, 2]]
