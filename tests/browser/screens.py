"""Every screen of the console, for the accessibility test and for looking at.

`python -m tests.browser.screens FOLDER [LANGUAGES] [PATTERN]` saves a picture of each, at both sizes. Hand-made forms
are taken from the console's own table. A test fails if one of its routes has no address here.
"""

import datetime
import hashlib
import re
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from playwright.sync_api import Page, Route, expect

from comity._api.client.http import Client, TokenSigner
from comity._api.documents.attachments.documents import Document
from comity._api.documents.attachments.kinds import RECALL_LIST
from comity._api.documents.attachments.recall_list import RecallList
from comity._contracts.catalogue import CONTRACTS
from comity._contracts.kernel.recall_notes import opening_note, recalling_note
from comity._contracts.reference.json_schema import payload_schema
from comity._ledger.algorithms import ES256, PrivateKey
from tests.browser import scenes
from tests.browser.lots_support import crossed_lot, import_number
from tests.browser.scenes import address
from tests.support.browser.console import (
    DESKTOP,
    LANGUAGES,
    PHONE,
    Computers,
    browsing,
    give_reason,
    go,
    replace_file,
    settled,
    speak,
    upload,
)
from tests.support.harnesses.demo_network import CN, KZ, RunningDemo
from tests.support.paths import ROOT

SIZES = {"desktop": DESKTOP, "phone": PHONE}
EXAMPLES = ROOT / "docs/examples"
DESIGNED_FORMS = """() => import("./screens/records/profiles.js").then(({ profiles }) =>
  [...profiles].flatMap(([contract, { forms = {} }]) => Object.keys(forms).map((event) => [contract, event])))"""


def officers_screens(corridor: RunningDemo) -> dict[str, str]:
    """Give a Kazakh officer work of every kind, and return the addresses by name."""
    held, disputed = corridor.sealed_and_broken(), corridor.disputed()
    corridor.decided_by_the_other_side(disputed)
    invoice = Document("invoice-2026-117.pdf", "application/pdf", scenes.INVOICE)
    ucr = scenes.lodge_wheat(corridor, f"KZ26-WHEAT-{corridor.serial()}", invoice)
    amended, controlled = (scenes.lodge_wheat(corridor, f"KZ26-{corridor.serial()}") for _ in range(2))
    scenes.request_new_price(corridor, amended)
    scenes.say(corridor, f"{KZ}/officer", "declaration.control", controlled, {"control": "documentary", "version": 1})
    certificate = scenes.issue_certificate(corridor, f"2026/{corridor.serial()}")
    there, missing = ["vehicle KZ/123ABC02", "photo"], ["seal HS0000184", "mass"]
    scenes.halt_lane(corridor, "7", why="incomplete", there=there, missing=missing)
    return {
        "queue": "#/decide",
        "movement": address("movement", disputed.mrn),
        "resolve": address("sign", "escort.resolve", disputed.mrn),
        "end": address("sign", "escort.end", disputed.mrn),
        "resume": address("sign", "escort.resume", held.mrn),
        "read": address("sign", "escort.read", held.mrn),
        "rule": address("sign", "escort.rule", held.mrn),
        "declaration": address("declaration", ucr),
        "amendment": address("sign", "declaration.accept_amendment", amended),
        "correct": address("correct", controlled, "control"),
        "reject": address("sign", "declaration.refuse", ucr),
        "certificates": "#/certificates",
        "certificate": address("sign", "document.recognise", certificate),
        "issue": "#/sign/document.issue/new",
        "generic": address("record", "registry", f"{CN}/officer"),
        "records": address("records", "registry"),
        "search": address("search", "bkt"),
        "nothing-found": address("search", "zzz999"),
        "no-record": address("movement", "26KZ00000000000000"),
        "previous-leg": address("previous-leg", held.ucr),
        "erasures": "#/erasures",
        "erasure": address("erasure", held.mrn),
        "signed": "#/signed",
        "account": "#/account",
        "renewal": "#/renewal",
        "help": "#/help",
        **_plain("equipment", "tares", "answers", "weather", "lanes", "lifted-holds"),
        **recall_screens(corridor),
    }


def recall_screens(corridor: RunningDemo) -> dict[str, str]:
    """Make a recall that was interrupted after the first of its two crossings."""
    first, second = corridor.offered(), corridor.offered()
    scale = corridor.record(first)["readings"][-1]["by"]
    officer = f"{KZ}/officer"
    reviewed = RecallList(scale, "", 0, int(time.time() * 1000), [first.mrn, second.mrn], [], False).encode()
    url = corridor.running.console(KZ).partition("/console")[0]
    with Client(url) as anonymous:
        origin = anonymous.status()["origin"]
    signer = TokenSigner(corridor.running.keys[officer], participant=officer, origin=origin, authority=KZ)
    with Client(url, signer=signer) as client:
        client.put_attachment(RECALL_LIST.media_type, reviewed)
    opening = opening_note(scale, "It read low", hashlib.sha256(reviewed).digest())
    recall = corridor.do(corridor.running.traffic.submit(officer, KZ, "registry.note", scale, opening))
    scenes.say(corridor, officer, "escort.note", first.mrn, recalling_note(recall, first.mrn))
    return {
        "recalled-scale": address("participant", scale),
        "reliance": address("reliance", scale),
        "recall": address("recall", recall),
        "add-to-recall": address("add-to-recall", recall),
        "note-on-recalled": address("sign", "escort.note", first.mrn),
    }


def _plain(*names: str) -> dict[str, str]:
    return {name: f"#/{name}" for name in names}


def screens_by_role(corridor: RunningDemo) -> list[tuple[str, dict[str, str], dict[str, str]]]:
    """Return each role with the rest of its demonstration link, and its screens' addresses by name."""
    crossed = corridor.trip()
    corridor.crossed(crossed)
    trip, ready = corridor.trip(), corridor.trip()
    corridor.on_the_road(trip)
    corridor.do(ready.declare())
    request = scenes.request_trip(corridor, corridor.trip())
    proposal = scenes.propose_longer_passes(corridor)
    today = datetime.datetime.now(datetime.UTC).date()
    reports = {
        **_plain("overview", "post", "mirror", "trucks", "network", "plan"),
        "requested": "#/requests",
        "crossings": f"#/crossings?from={today - datetime.timedelta(days=2)}&to={today}",
        "vehicles": f"#/vehicles/{CN}",
        "trip-request": address("record", "trip", request),
        "passages": f"#/passages/border/destination//{today - datetime.timedelta(days=2)}/{today}/0",
        "counted": f"#/counted/{today:%Y-%m}/{trip.goods.goods[0].hs[:4]}/{KZ}/{CN}/all",
    }
    carrier = {"board": "#/trucks", **_plain("trips", "request", "requests"), "pass": address("pass", trip.mrn)}
    carrier |= {"delivered": address("movement", crossed.mrn), "no-pass": address("pass", crossed.mrn)}
    declarant = {
        **_plain("declarations", "lodge"),
        **{name: address(name, trip.ucr) for name in ("amend", "attach", "copy", "draft")},
        "draft-r055": address("draft", trip.ucr, "KZ"),
        "own-declaration": address("declaration", trip.ucr),
    }
    registrar = {
        **_plain("proposals", "keys", "enrol"),
        "rules": "#/proposals/rules",
        "propose": "#/propose?parameter=dispute_s",
        "proposal": address("proposal", proposal),
        "participant": address("participant", trip.truck.id),
    }
    return [
        ("customs.officer", {"name": "Айгерим Омарова"}, officers_screens(corridor) | reports),
        ("carrier", {"as": trip.carrier}, carrier),
        ("declarant", {"as": trip.goods.declarant}, declarant),
        ("customs.registrar", {}, registrar),
        ("auditor", {}, {**_plain("log", "archive"), "entry": "#/entry/1"}),
    ]


def steps_without_an_address(computers: Computers, corridor: RunningDemo) -> Iterator[tuple[str, Page]]:
    """Signing in, a form's errors, the review and the result."""
    trip = corridor.sealed_and_broken()
    page = computers.open(f"{corridor.running.console(KZ)}#try=carrier")
    expect(page.locator("#try")).to_be_visible()
    yield "demonstration", page
    # The demonstration enrols everybody at once, unless the request does not reach it.
    page.route("**/v1/enrolments", lambda route: route.fulfill(status=202, json={}))
    page.click("#try")
    expect(page.locator(".digits")).to_be_visible()
    yield "awaiting-registrar", page
    page.close()
    page = computers.open(corridor.running.console(KZ) + address("sign", "escort.abort", trip.mrn))
    page.fill("[name=name]", "Ерлан Садыков")
    page.select_option("[name=role]", "customs.officer")
    page.fill("[name=id]", f"{KZ}/officer-{corridor.serial()}")
    for name in ("pin", "again"):
        page.fill(f"[name={name}]", "704913")
    yield "new-key", page
    page.click("button[type=submit]")
    page.click("[data-review]")
    yield "errors", page
    give_reason(page, "vehicle_fault", "Поломка двигателя")
    page.click("[data-review]")
    expect(page.locator(".prediction")).to_have_attribute("data-result", "accepted")
    yield "review", page
    page.click("[data-sign]")
    expect(page.locator(".progress")).to_have_attribute("data-state", "final")
    yield "signed-final", page
    page.set_viewport_size(DESKTOP)
    page.click("summary.user")
    page.click("#lock")
    expect(page.locator("#unlock")).to_be_visible()
    yield "locked", page
    page.click("#forget")
    yield "forget-key", page
    page.keyboard.press("Escape")
    page.click("#change-user")
    expect(page.locator("#new-person")).to_be_visible()
    yield "people", page
    page.close()


def predictions(computers: Computers, corridor: RunningDemo) -> Iterator[tuple[str, Page]]:
    """One decision in several steps, a review that warns, the other actions, and a clock that is wrong."""
    ucr, trip, disputed = scenes.lodged(corridor), corridor.offered(), corridor.disputed()
    page = computers.enter(corridor, link={"to": f"sign/declaration.register/{ucr}"})
    page.fill("[name=number]", "1")
    yield "release", page
    page.click("[data-review]")
    expect(page.locator(".prediction")).to_have_attribute("data-result", "rejected")
    yield "release-rejected", page
    page.click("[data-sign]")
    expect(page.locator(".progress")).to_have_attribute("data-state", "refused")
    yield "release-partly", page
    go(page, address("movement", disputed.mrn))
    page.click("#next-step summary")
    yield "other-actions", page
    page.add_init_script("{ const now = Date.now; Date.now = () => now() + 3 * 3_600_000; }")
    page.reload()
    expect(page.locator("#try-again")).to_be_visible()
    yield "wrong-clock", page
    page.close()
    page = computers.enter(corridor, authority=CN, link={"to": f"sign/escort.accept/{trip.mrn}"})
    page.fill("[name=mass_g]", str(trip.mass_g // 1000 + 14_600))
    for intact in page.locator("input[value=intact]").all():
        intact.check()
    page.click("[data-review]")
    expect(page.locator(".prediction")).to_have_attribute("data-result", "accepted")
    yield "review-warning", page
    page.close()


def _opened(page: Page, name: str, selector: str) -> Iterator[tuple[str, Page]]:
    page.locator(selector).first.click()
    expect(page.locator("dialog[open]")).to_be_visible()
    yield name, page
    page.keyboard.press("Escape")


def dialogs_and_files(computers: Computers, corridor: RunningDemo) -> Iterator[tuple[str, Page]]:
    """What opens over a screen, and what a dropped file turns a screen into."""
    trip, proposal = corridor.disputed(), scenes.propose_longer_passes(corridor)
    page = computers.enter(corridor, "customs.registrar")
    go(page, address("proposal", proposal))
    for event in ("approve", "reject"):
        yield from _opened(page, f"dialog-{event}", f"[data-do={event}]")
    go(page, address("participant", trip.truck.id))
    yield from _opened(page, "dialog-revoke", "[data-do=revoke]")
    public = PrivateKey.generate(ES256).public
    key = public.cose_key.hex()
    request = {"participant": f"{KZ}/officer-18", "key": key, "thumbprint": public.kid.hex(), "enrolled": False}
    request |= {"roles": ["customs.officer"], "description": "Ночная смена", "since_ms": int(time.time() * 1000)}
    # The demonstration grants every request at once, so none would stay long enough to be seen.
    page.route("**/v1/enrolments*", lambda route: route.fulfill(json={"asked": [request]}))
    go(page, "#/keys")
    yield from _opened(page, "dialog-enrol", "[data-enrol]")
    go(page, "#/enrol")
    hidden = PrivateKey.generate(ES256).public.cose_key.hex()
    rows = [
        "id;key;role",
        f"kz/truck/t-201;{key};",
        "kz/truck/t-202;0123;",
        f"kz/truck/t-304;{hidden};customs.registrar",
    ]
    upload(page, "#list", "trucks.csv", "\n".join(rows).encode())
    expect(page.locator(".stat-value")).to_have_count(3)
    yield "enrol-list", page
    page.close()

    page = computers.enter(corridor, link={"to": f"movement/{trip.mrn}"})
    yield from _opened(page, "dialog-photo", ".photo button")
    page.close()

    page = computers.enter(corridor, "declarant", link={"to": "lodge"})
    upload(page, "#import", "ask.csv", b"HS code;Description;Net weight;Amount\n100199;Wheat;20,000;4760")
    expect(page.locator("#confirm-layout")).to_be_visible()
    yield "lodge-questions", page
    replace_file(page, "goods.csv", b"HS code;Description;Net weight, kg\n020230;Beef;12000\n02O442;Mutton;many")
    expect(page.locator(".goods-row.faulty")).to_be_visible()
    yield "lodge-faulty", page
    replace_file(page, "wheat.xml", (EXAMPLES / "wheat-r055.xml").read_bytes())
    expect(page.locator(".goods-row.faulty")).to_have_count(0)
    page.click("[data-details]")
    page.fill("[name$='quantities.0.amount']", "33")
    page.select_option("[name$='quantities.0.unit']", "TNE")
    page.fill("[name='content.consignee']", "新疆样例粮油有限公司")
    expect(page.locator(".goods-details [data-add$=tariff_codes]")).to_be_visible()
    yield "lodge-national", page
    page.fill("[name=subject]", f"KZ26-SCREENS-{corridor.serial()}")
    page.click("[data-review]")
    expect(page.locator(".review")).to_be_visible()
    yield "lodge-review", page
    page.close()


def _offer_everything(route: Route) -> None:
    view = route.fetch().json()
    contract = CONTRACTS[max(key for key in CONTRACTS if key[0] == view["contract"])]
    view["possible"] = [
        {
            "kind": f"{view['contract']}.{event}",
            "json_schema": payload_schema(contract, event),
            "superseded_by": [{"kind": each.kind, "payload": dict(each.values)} for each in schema.superseded_by],
        }
        for event, schema in contract.schemas.items()
    ]
    route.fulfill(json=view)


def refused_lot(computers: Computers, corridor: RunningDemo) -> Iterator[tuple[str, Page]]:
    """A lot with a refused truck and an examined import, as the importing side's officer sees it."""
    ucr, (refused, _) = crossed_lot(corridor, 2)
    cancelled = {"number": import_number(corridor)}
    examined = {"number": import_number(corridor)}
    for event, payload in (
        ("declare_import", cancelled),
        ("cancel_import", cancelled | {"reason_code": "health"}),
        ("assign_import", cancelled | {"movements": [refused.mrn]}),
        ("declare_import", examined | {"figures": {"goods": [{"hs": "100199", "mass_g": 33_000_000}]}}),
        ("control_import", examined),
    ):
        scenes.say(corridor, f"{CN}/system", f"declaration.{event}", ucr, payload)
    page = computers.enter(corridor, authority=CN)
    go(page, scenes.address("movement", refused.mrn))
    expect(page.locator("#verdict, [data-task=free]")).to_have_count(2)
    yield "refused-truck", page
    page.click("[data-task=free]")
    page.select_option("[name='#import']", "none")
    page.click("[data-review]")
    expect(page.locator("#trucks [data-verdict], .prediction[data-result=accepted]")).to_have_count(3)
    yield "lifting-a-refusal", page


def designed_forms(computers: Computers, corridor: RunningDemo, **options: Any) -> Iterator[tuple[str, Page]]:
    """Every hand-made form, beside a real record that is made to offer all of its contract's actions."""
    subjects = {
        "escort": scenes.weighed_short(corridor),
        "declaration": scenes.declare_import(corridor, scenes.lodge_wheat(corridor, f"KZ26-{corridor.serial()}")),
        "document": scenes.issue_certificate(corridor, f"2026/{corridor.serial()}"),
        "equipment": f"fleet/TARE-{corridor.serial()}",
        "weather": f"SNOW-{corridor.serial()}",
    }
    scenes.say(corridor, f"{KZ}/officer", "equipment.register", subjects["equipment"], {"tare_g": 8_000_000})
    snow = {"condition": "snow", "allowance_g": 200_000, "hours": 1}
    scenes.say(corridor, f"{KZ}/officer", "weather.declare", subjects["weather"], snow)
    page = computers.enter(corridor, link={"to": "help"}, **options)
    page.route("**/v1/view/**", _offer_everything)
    for contract, event in page.evaluate(DESIGNED_FORMS):
        is_new = f"{contract}.{event}" in ("document.issue", "equipment.register", "weather.declare")
        go(page, address("sign", f"{contract}.{event}", "new" if is_new else subjects[contract]))
        expect(page.locator("[data-review], [data-sign]")).to_be_visible()
        if event == "issue":
            page.select_option("[name='#kind']", "origin")
        settled(page)
        yield f"form-{contract}-{event}", page
    page.unroute_all(behavior="ignoreErrors")
    page.close()


def screens_of(
    computers: Computers, corridor: RunningDemo, role: str, link: dict[str, str], addresses: dict[str, str]
) -> Iterator[tuple[str, Page]]:
    """Show each of a role's screens, and yield its name and page."""
    page = computers.enter(corridor, role, KZ, link)
    for name, each in addresses.items():
        go(page, each)
        yield name, page
    page.close()


def every_screen(computers: Computers, corridor: RunningDemo, pattern: str = "") -> Iterator[tuple[str, Page]]:
    """Show the screens of all roles whose names match."""
    wanted = re.compile(pattern).search
    for role, link, addresses in screens_by_role(corridor):
        if chosen := {name: each for name, each in addresses.items() if wanted(name)}:
            yield from screens_of(computers, corridor, role, link, chosen)
    for steps in (steps_without_an_address, predictions, dialogs_and_files, refused_lot, designed_forms):
        yield from ((name, page) for name, page in steps(computers, corridor) if wanted(name))


def save_pictures(folder: Path, languages: str = ",".join(LANGUAGES), pattern: str = "") -> None:
    folder.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as temporary, browsing() as browser:
        corridor, computers = RunningDemo(Path(temporary) / "network"), Computers(browser)
        try:
            for name, page in every_screen(computers, corridor, pattern):
                page.wait_for_timeout(700)  # photos and maps arrive after the screen
                for size, viewport in SIZES.items():
                    page.set_viewport_size(viewport)
                    for language in languages.split(","):
                        speak(page, language)
                        page.screenshot(path=folder / f"{name}-{language}-{size}.png", full_page=True)
        finally:
            corridor.close()
            sys.stderr.writelines(f"{each}\n" for each in computers.problems)


if __name__ == "__main__":
    save_pictures(Path(sys.argv[1]), *sys.argv[2:])
