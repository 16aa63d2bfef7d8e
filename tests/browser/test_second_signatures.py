"""Officers retract a note, learn of a withdrawn signer and release a loaded truck, in the console and by command."""

import pytest
from playwright.sync_api import expect

from comity._ledger.algorithms import PrivateKey
from tests.browser.lots_support import certified_verdicts, crossed_lot
from tests.browser.scenes import address, record_of, say
from tests.support.browser.console import accessibility_faults, confirm, give_reason, go, sign
from tests.support.commands import run_command
from tests.support.contracts.notes import FINDINGS
from tests.support.harnesses.demo_network import CN, KZ


@pytest.fixture
def command(corridor, tmp_path):
    """Runs a command that must succeed as a new Kazakh officer, whose id is in `command.officer`."""
    key = PrivateKey.generate()
    officer = f"{KZ}/officer-{corridor.serial()}"
    say(
        corridor,
        f"{KZ}/registrar",
        "registry.enrol",
        officer,
        {"key": key.public.cose_key, "roles": ["customs.officer"]},
    )
    (tmp_path / "key").touch(0o600)
    (tmp_path / "key").write_bytes(key.to_pem())
    signer = ("--gateway", corridor.running.running.url(KZ), "--as", officer, "--key", tmp_path / "key")

    def run(*words):
        return run_command(*words, *signer, status=0).output

    run.officer = officer
    return run


def half_retracted(corridor, command, group):
    """Return the subject and the MRN of a finished trip whose note one officer wants to retract."""
    ucr, (trip,) = crossed_lot(corridor, 1)
    subject = trip.mrn if group == "movement" else ucr
    noted = command(group, "note", subject, "--kind", "laboratory", "--result", "findings", "--note", FINDINGS["note"])
    entry = noted.partition("(entry ")[2].partition(")")[0]
    assert "a second officer adds" in command(group, "retract-note", subject, "--entry", entry, "--reason", "wrong lot")
    return subject, trip.mrn


@pytest.mark.parametrize("group", ["movement", "declaration"])
def test_a_colleague_completes_a_retraction(corridor, computers, command, group):
    subject, mrn = half_retracted(corridor, command, group)
    assert certified_verdicts(corridor, [mrn]) == ["no"]
    page = computers.enter(corridor)
    go(page, "#/decide")
    row = page.locator("tr", has=page.locator(f"a[href*='{subject}']"))
    expect(row).to_contain_text("A retraction awaits a second officer.")
    go(page, address(group, subject))
    page.locator("#next-step").get_by_role("link", name="Retract a note").click()
    expect(page.locator("#decision")).to_contain_text("wrong lot")
    assert accessibility_faults(page) == []
    give_reason(page, "data_error")
    page.click("[data-review]")
    expect(page.locator(".review")).to_contain_text(FINDINGS["note"])
    expect(page.locator(".prediction")).to_contain_text("retracted by two officers")
    confirm(page)
    assert certified_verdicts(corridor, [mrn]) == ["yes"]
    assert "notes[1].retracted: True" in command(group, "show", subject)


def test_a_colleague_declines_a_retraction(corridor, computers, command):
    mrn, _ = half_retracted(corridor, command, "movement")
    page = computers.enter(corridor)
    go(page, address("sign", "escort.note", mrn))
    page.select_option("[name=kind]", "remark")
    page.select_option("[name=settles]", record_of(corridor, "movements", mrn)["notes"][-1]["statement"])
    sign(page)
    assert "notes[2].pending: False" in command("movement", "show", mrn)
    assert certified_verdicts(corridor, [mrn]) == ["no"]


def test_the_page_and_the_review_say_that_the_first_signer_is_revoked(corridor, computers, command):
    mrn, _ = half_retracted(corridor, command, "movement")
    say(corridor, f"{KZ}/registrar", "registry.revoke_all", command.officer, {"reason": "bribed"})
    page = computers.enter(corridor)
    go(page, address("movement", mrn))
    expect(page.locator("#next-step")).to_contain_text("has been revoked. That signature is void")
    page.click("#next-step .primary")
    give_reason(page, "data_error")
    page.click("[data-review]")
    expect(page.locator(".prediction")).to_contain_text("That signature is void")
    confirm(page)
    assert certified_verdicts(corridor, [mrn]) == ["no"]


def test_a_released_truck_is_not_called_unloaded_and_a_later_reading_is_warned_of(corridor, computers, command):
    trip = corridor.offered()
    corridor.do(trip.answer())
    page = computers.enter(corridor, authority=CN)
    go(page, address("sign", "escort.release_loaded", trip.mrn))
    intact = page.locator("#decision [value=intact]")
    intact.first.wait_for()  # `all` does not wait for the form
    for seal in intact.all():
        seal.check()
    page.fill("[name=mass_g]", str(corridor.record(trip)["masses_g"]["accepted"] // 1000))
    sign(page)
    go(page, address("movement", trip.mrn))
    expect(page.locator("#history")).to_contain_text("Released on the truck")
    expect(page.locator("main")).not_to_contain_text("unload", ignore_case=True)
    for options in ((), ("--dry-run",)):
        assert "warning: the movement is closed" in command("movement", "read", trip.mrn, "--mass", "9t", *options)
    assert certified_verdicts(corridor, [trip.mrn]) == ["yes"]
