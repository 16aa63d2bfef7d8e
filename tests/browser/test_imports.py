"""A declaration of version 3 in the console: its new fields, and the partner's import declarations."""

from tests.browser.corridor import CN, KZ, come_in
from tests.contracts.declaration.v3.samples import import_figures, lodging, usd, wheat

UCR, NUMBER = "KZ26-IMPORTS", "940520251000777001"


def test_both_services_see_the_imports_and_their_differences(browser, corridor, officer):
    traffic = corridor.running.traffic
    trip = corridor.trip()
    corridor.on_the_road(trip)
    declarant = corridor.do(traffic.record(KZ, "declarations", trip.ucr))["declarant"]
    content = {name: value for name, value in wheat().items() if name != "original"}
    changed = {**content, "offices": [{"role": "exit", "country": "KZ", "code": "01"}]}
    for who, side, event, payload in (
        (declarant, KZ, "lodge", lodging(content)),
        (f"{KZ}/officer", KZ, "register", {}),
        (f"{KZ}/officer", KZ, "accept", {"number": "57608/011125/0777001"}),
        (declarant, KZ, "request_amendment", {"content": changed, "reason": "another post"}),
        (
            f"{CN}/officer",
            CN,
            "declare_import",
            {"number": NUMBER, "figures": import_figures("25", value=usd(720_050))},
        ),
    ):
        corridor.do(traffic.say(who, side, f"declaration.{event}", UCR, payload))

    partner = come_in(browser, corridor, CN)
    for page, side in ((officer, KZ), (partner, CN)):
        page.go(f"{corridor.running.console(side)}#/declaration/{UCR}")
        page.until_text("More declared at import", ".differences")
        assert all(text in page.text(".differences") for text in ("100199", "24,500", "25,000"))
        assert "CN 1001990001 101" in page.text()
    assert "57301" in officer.text(".changes")
    assert "[object" not in officer.text()

    partner.go(f"{corridor.running.console(CN)}#/sign/declaration.amend_import/{UCR}")
    partner.until(f"document.querySelector('[name=number]')?.value === '{NUMBER}'")
    partner.click("[data-add=goods]")
    partner.type("[name=hs]", "1001990001")
    partner.type("[name=mass_g]", "24500")
    partner.click("button.main")
    partner.until("document.querySelector('.way')?.dataset.state === 'final'")
    officer.until_text("No difference in the open figures.")

    partner.go(f"{corridor.running.console(CN)}#/sign/declaration.release_import/{UCR}")
    partner.until(f"document.querySelector('[name=number]')?.value === '{NUMBER}'")
    partner.click("button.main")
    officer.until_text("Released", ".imports")
    assert officer.errors == partner.errors == []

    partner.go(f"{corridor.running.console(CN)}#/search/{NUMBER}")
    partner.until_text(UCR)
