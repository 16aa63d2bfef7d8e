"""Signing in, signing and verifying in Firefox, whose cryptography and storage are not Chromium's."""

import httpx

from tests.browser import scenes
from tests.browser.firefox_support import firefox
from tests.support.harnesses.demo_network import KZ

PIN = "704913"
TRANSPARENT = "rgba(0, 0, 0, 0)"


def test_an_officer_signs_in_searches_releases_and_verifies_in_firefox_115(corridor, tmp_path):
    work_as_an_officer(corridor, tmp_path, "115")


def test_an_officer_does_the_same_in_a_current_firefox(corridor, tmp_path):
    work_as_an_officer(corridor, tmp_path, "current")


def work_as_an_officer(corridor, tmp_path, version):
    ucr, trip, console = scenes.lodged(corridor), corridor.trip(), corridor.running.console(KZ)
    corridor.crossed(trip)
    gateway = console.removesuffix("/console/")
    with scenes.client_of(corridor, f"{KZ}/officer") as client:
        certificate = client.certificate(trip.mrn)
    (tmp_path / "good.crossing").write_bytes(certificate)
    (tmp_path / "changed.crossing").write_bytes(certificate.replace(trip.ucr.encode(), trip.ucr.lower().encode(), 1))
    (tmp_path / "customs.trust").write_bytes(httpx.get(f"{gateway}/log/trust").content)

    with firefox(tmp_path / "profile", version) as page:
        page.open(console)
        assert page.style("[name=id]", "border-top-style") == "solid"
        assert page.style("button[type=submit]", "background-color") != TRANSPARENT
        page.click("[name=role] option[value='customs.officer']")
        page.type("[name=id]", f"{KZ}/officer-{corridor.serial()}")
        for name in ("pin", "again"):
            page.type(f"[name={name}]", PIN)
        page.click("button[type=submit]")
        page.find("#work")

        # The key is read back from the browser's storage, and unlocked.
        page.reload()
        page.click("button.person")
        page.type("[name=pin]", PIN)
        page.click("#unlock")
        page.find("#work")
        page.type("input[type=search]", ucr[:-1] + "\ue007")
        assert ucr in page.text(f"main[data-screen=search] a[href*='{ucr}']")
        page.open(console + scenes.address("sign", "declaration.register", ucr))
        page.type("[name=number]", f"57608/011125/{corridor.serial():07}")
        page.click("[data-review]")
        page.find(".prediction[data-state=released]")
        page.click("[data-sign]")
        page.find(".progress[data-state=final]")
        assert scenes.record_of(corridor, "declarations", ucr)["status"] == "released"

        page.open(f"{gateway}/verify/")
        page.find("html[data-ready]")
        page.type("#files", str(tmp_path / "customs.trust"))
        page.find("#keep:not([hidden])")
        page.type("#files", str(tmp_path / "good.crossing"))
        assert trip.truck.vehicle.removeprefix("fleet/") in page.text(".report [data-box=vehicle]")
        assert page.text(".report .answers dd strong.holds").startswith("Yes")
        page.type("#files", str(tmp_path / "changed.crossing"))
        assert "changed.crossing" in page.text(".report.fails")
