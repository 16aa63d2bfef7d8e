"""An auditor: the log by entry, signer and period, verification in the page, and the archive."""

import io
import subprocess
import zipfile

from playwright.sync_api import expect

from comity._nodes.demo.processes import comity_command
from tests.support.browser.cases import POLICY as FOREIGN_POLICY
from tests.support.browser.console import downloaded, go, upload


def test_an_auditor_browses_the_log_verifies_an_entry_and_audits_the_download(corridor, computers, tmp_path):
    trip = corridor.trip()
    corridor.crossed(trip)
    page = computers.enter(corridor, "auditor")
    expect(page.locator("h1")).to_have_text("Audit log")
    page.fill("[name=subject]", trip.ucr)
    page.press("[name=subject]", "Enter")
    expect(page.locator("tbody tr").last).to_contain_text("Declaration lodged")
    expect(page.locator("tbody tr")).to_have_count(6)
    page.locator("tbody").get_by_role("link", name="cn-gacc/system").click()
    expect(page.locator("tbody tr")).to_have_count(1)
    number = page.inner_text("tbody .record-link.mono")
    page.click(".segments button:has-text('7 days')")
    expect(page.locator("tbody tr")).to_have_count(1)
    go(page, f"#/log?subject={trip.ucr}&from=2025-01-01&to=2025-01-31")
    expect(page.locator("main")).to_contain_text("No entry matches")

    page.fill("[name=entry]", number)
    page.press("[name=entry]", "Enter")
    expect(page.locator("[data-screen=entry]")).to_contain_text(trip.ucr)
    entry = page.evaluate("location.hash")
    page.click("#verify")
    expect(page.locator("#verification .tone-success")).to_contain_text("With this server's trust file")
    upload(page, "#own-trust", "other.policy", FOREIGN_POLICY)
    expect(page.locator("#verification .tone-danger")).to_contain_text("Not verified")
    go(page, "#/entry/0")
    expect(page.locator("main")).to_contain_text("technical record")

    page.click("nav a[href='#/archive']")
    trust = downloaded(page, "#save-trust")
    (tmp_path / "own.trust").write_bytes(trust)
    zipfile.ZipFile(io.BytesIO(downloaded(page, "#save-archive"))).extractall(tmp_path)
    audit = subprocess.run(
        comity_command("audit", "archive", "--policy", "own.trust"), cwd=tmp_path, capture_output=True, check=False
    )
    assert audit.returncode == 0, audit.stdout
    go(page, entry)
    upload(page, "#own-trust", "own.trust", trust)
    expect(page.locator("#verification .tone-success")).to_contain_text("With your own trust file")
