"""One run of the demo `middle-corridor` serves the commands of docs/journeys.md and the console's journey screens."""

import asyncio
import json
import re
import shlex
import shutil
from contextlib import contextmanager
from urllib.parse import quote

import pypdfium2
import pytest
from playwright.sync_api import expect

from comity.nodes.demo._middle_corridor import story
from tests.browser.console_support import Computers, accessibility_faults, browsing, chromium, go, settled, sign
from tests.docs.documented_commands_support import ROOT
from tests.nodes.cli_support import run

PAGE = (ROOT / "docs" / "journeys.md").read_text()
DEMO, ENTER, *COMMANDS = "".join(re.findall(r"(?s)```sh\n(.*?)```", PAGE)).splitlines()
LOSS = re.compile(r"gross mass: 19,000\skg arrived, and 12,000\skg go on")


class Console:
    """People at Kazakhstan's gateway to Azerbaijan. They work in a thread, while the demo's event loop runs."""

    def __init__(self, west):
        self.west, self.loop = west, asyncio.get_running_loop()

    @contextmanager
    def page_of(self, role, participant):
        side = self.west.home.name
        with browsing() as browser:
            computers = Computers(browser)
            page = computers.open(f"{self.west.running.url(side)}/console/#try={role}&as={participant}")
            with page.expect_request("**/v1/enrolments") as asked:
                page.click("#try")
            payload = {"key": bytes.fromhex(asked.value.post_data_json["key"]), "roles": [role]}
            enrolling = self.west.say(f"{side}/registrar", "registry.enrol", participant, payload)
            asyncio.run_coroutine_threadsafe(enrolling, self.loop).result()
            settled(page)
            yield page
            assert computers.problems == []

    def lodge(self, certificate, openings):
        with self.page_of("declarant", "kz/broker") as page:
            go(page, "#/lodge")
            page.set_input_files("#import", [openings, ROOT / "docs" / "examples" / "transit-r048.xml"])
            expect(page.locator("main")).to_contain_text("Choose one file, or one crossing certificate")
            page.set_input_files("#import", [openings, certificate])
            expect(page.locator("[name='content.consignor']")).to_have_value("Yili Fruit")
            ucr = page.input_value("[name=subject]")
            sign(page)
            return ucr

    def answer(self, ucr):
        with self.page_of("customs.officer", "kz-kgd/inspector") as page:
            go(page, "#/decide")
            expect(page.locator("#citations li")).to_have_text([LOSS])
            assert accessibility_faults(page) == []
            page.screenshot(path="/tmp/j_1.png")
            page.click(f"#citations a[href='#/declaration/{quote(ucr, safe='')}']")
            expect(page.locator("#previous-leg")).to_contain_text(LOSS)
            expect(page.locator("#previous-leg")).to_contain_text("comity.example/cn-kz")
            page.screenshot(path="/tmp/j_2.png")
            page.click("#previous-leg a.button")
            page.fill("[name=note]", "Weighed again")
            page.screenshot(path="/tmp/j_3.png")
            sign(page)
            go(page, "#/decide")
            expect(page.locator("#work")).to_be_visible()
            expect(page.locator("#citations")).to_have_count(0)


@pytest.fixture
def with_people(monkeypatch):
    """The consignment that loses 7 t is declared and answered in the console. Return the steps that were taken there."""
    chromium()
    declare_onward, check_queues, taken = story._declare_onward, story._check_queues, []

    async def declare(demo, west, consignment):
        if consignment.name != "short":
            return await declare_onward(demo, west, consignment)
        files = [consignment.file(demo, suffix) for suffix in ("-1.crossing", "-1.openings")]
        consignment.onward_ucr = await asyncio.to_thread(Console(west).lodge, *files)
        taken.append("lodged")
        return await west.release(consignment.onward_ucr, consignment.serial)

    async def check(west, whole, short):
        found = await check_queues(west, whole, short)
        await asyncio.to_thread(Console(west).answer, short.onward_ucr)
        taken.append("answered")
        return found

    monkeypatch.setattr(story, "_declare_onward", declare)
    monkeypatch.setattr(story, "_check_queues", check)
    return taken


@pytest.mark.processes
def test_two_consignments_cross_two_ledgers_and_the_page_can_be_followed(tmp_path, monkeypatch, with_people):
    monkeypatch.chdir(tmp_path)
    played = run(*shlex.split(DEMO)[1:])
    assert (played.exit_code, with_people) == (0, ["lodged", "answered"]), played.output
    out = tmp_path / ENTER.removeprefix("cd ")
    monkeypatch.chdir(out)
    assert [each["result"] for each in json.loads((out / "report.json").read_text())["journeys"]] == ["holds", "differs"]

    shutil.copy(ROOT / "docs" / "examples" / "transit-r048.xml", out)
    for line in COMMANDS:
        command, _, failure = line.partition("# exits with 1: ")
        result = run(*shlex.split(command)[1:])
        assert (result.exit_code, failure in result.output) == (int(bool(failure)), True), (line, result.output)
    assert (out / "apples.journey").read_bytes() == (out / "papers" / "whole.journey").read_bytes()
    assert "NOTHING DIFFERS" in pypdfium2.PdfDocument(out / "apples.pdf")[0].get_textpage().get_text_range()

    [printing] = (line for line in COMMANDS if "journey pdf" in line)
    lost = printing.replace("apples.journey", "papers/short.journey").replace("apples.pdf", "short.pdf")
    assert (run(*shlex.split(lost)[1:]).exit_code, (out / "short.pdf").exists()) == (1, True)
