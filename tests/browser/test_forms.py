"""A form signs exactly what was typed, and reports what cannot be signed."""

from __future__ import annotations

import base64
from pathlib import Path

from tests.browser.corridor import Corridor, fill_in, final, go, speak
from tests.browser.driving import Page

_SUBJECT = "document.querySelector('input[name=subject]').value"


def choose_file(page: Page, selector: str, file: Path) -> None:
    """As a person does: the field is pressed, and the browser's own window has the file."""
    page.run(f"document.querySelector('{selector}').dispatchEvent(new Event('click'))")
    root = page.ask("DOM.getDocument")["root"]["nodeId"]
    node = page.ask("DOM.querySelector", nodeId=root, selector=selector)["nodeId"]
    page.ask("DOM.setFileInputFiles", nodeId=node, files=[str(file)])


def test_a_number_from_ones_own_system_stays_in_the_form_whatever_happens_to_it(officer: Page) -> None:
    go(officer, "#/sign/escort.plan/new")
    officer.until("document.querySelector('input[name=subject]')")
    officer.type("input[name=subject]", "26KZ000000000777J1")
    speak(officer, "ru")
    officer.until("document.querySelector('button.main')?.innerText.includes('Подписать')")
    assert officer.run(_SUBJECT) == "26KZ000000000777J1"
    speak(officer, "en")
    officer.until("document.querySelector('button.main')?.innerText.includes('Sign')")
    officer.ask("Page.reload")
    officer.until("document.querySelector('input[name=subject]')")
    assert officer.run(_SUBJECT) == "26KZ000000000777J1"
    officer.click("form .actions a.quiet")


_LARGE = """(async () => { const canvas = new OffscreenCanvas(3000, 1500);
  canvas.getContext('2d').fillRect(0, 0, 20, 20);
  const png = await canvas.convertToBlob({ type: 'image/png' });
  return btoa(String.fromCharCode(...new Uint8Array(await png.arrayBuffer()))); })()"""
_WIDTHS = "[...document.querySelectorAll('.sides .photo img')].map((each) => each.naturalWidth)"


def test_a_photo_is_signed_as_the_other_side_will_see_it_or_not_at_all(
    corridor: Corridor, officer: Page, tmp_path: Path
) -> None:
    trip, photo = corridor.trip(), tmp_path / "seal.png"
    corridor.on_the_road(trip)
    fill_in(officer, trip.mrn, "escort.incident")
    choice = "document.querySelector('select[name=code]')"
    officer.run(f"void ({choice}.value = 'customs_hold'); {choice}.dispatchEvent(new Event('change'))")
    photo.write_bytes(b"no picture")
    choose_file(officer, "input[name=photo_sha256]", photo)
    officer.click("button.main")
    officer.until_text("this is no picture", "form [role=alert]")
    choose_file(officer, "input[name=photo_sha256]", photo)
    photo.unlink()
    officer.click("button.main")
    officer.until_text("cannot be read any more", "form [role=alert]")
    photo.write_bytes(base64.b64decode(officer.run(_LARGE)))
    choose_file(officer, "input[name=photo_sha256]", photo)
    officer.click("button.main")
    final(officer)
    go(officer, f"#/movement/{trip.mrn}")
    officer.until(f"{_WIDTHS}.includes(2560)")


def test_an_optional_choice_can_be_cleared(officer: Page) -> None:
    go(officer, "#/sign/escort.plan/new")
    officer.until("document.querySelector('[name=priority]')")
    assert officer.run("document.querySelector('select[name=priority] option').value") == ""


# The gateway's disk is full: it says so, and takes no file.
_FULL = """void (() => { const ask = window.fetch; const full = { type: 'urn:comity:problem:attachments-full' };
  window.fetch = (url, options) => options?.method === 'PUT'
    ? Promise.resolve(new Response(JSON.stringify(full), { status: 507 })) : ask(url, options);
  window.mend = () => { window.fetch = ask; }; })()"""


def test_the_user_is_told_to_keep_a_signed_photo_that_the_gateway_refused(
    corridor: Corridor, officer: Page, tmp_path: Path
) -> None:
    trip, photo = corridor.sealed_and_broken(), tmp_path / "seal.jpg"
    photo.write_bytes(b"\xff\xd8\xff" + bytes(64))
    fill_in(officer, trip.mrn, "escort.control")
    officer.run(_FULL)
    choose_file(officer, "input[name=sha256]", photo)
    officer.click("input[type=radio][data-name=control]")
    result = "document.querySelector('select[name=result]')"
    officer.run(f"void ({result}.value = 'findings'); {result}.dispatchEvent(new Event('change'))")
    officer.click("button.main")
    final(officer)
    officer.until_text("The photo is not at the gateway: keep it yourself.", ".way")
    assert "has no room for files" in officer.text(".way")
    officer.run("window.mend()")


def test_a_field_that_the_ledger_cannot_take_is_named_in_the_persons_language(
    corridor: Corridor, officer: Page
) -> None:
    trip = corridor.sealed_and_broken()
    speak(officer, "ru")
    fill_in(officer, trip.mrn, "escort.resume")
    officer.type(".item input[name=id]", "Ж-05")
    officer.click("input[type=radio][data-name=class]")
    officer.click("button.main")
    officer.until("document.querySelector('.way')?.dataset.state === 'refused'")
    said = officer.text(".way")
    speak(officer, "en")
    assert "Номер набран с ошибкой: сверьте его посимвольно. (Пломбы 1, Номер)" in said
