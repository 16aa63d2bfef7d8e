"""One run of the demo `middle-corridor` serves the commands for journeys, the console and the verify page."""

import asyncio
import json
import re
import shutil
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from urllib.parse import quote

import pypdfium2
import pytest
from playwright.sync_api import expect

from comity._api.documents.attachments.sealing import seal_content
from comity._nodes.demo.middle_corridor import story
from tests.support.browser.console import (
    Computers,
    accessibility_faults,
    browsing,
    chromium,
    downloaded,
    go,
    page_without_gateway,
    settled,
    sign,
)
from tests.support.commands import run_command
from tests.support.paths import ROOT

ONWARD = "--other-ledger policy/cn-kz.trust --home kz-kgd --partner az-dgk"
BOTH = "--policy policy/cn-kz.trust --policy policy/kz-az.trust"
# Each command, and what it prints if it is to exit with 1.
COMMANDS = {
    f"import papers/whole-1.crossing --opened-by papers/whole-1.openings {ONWARD} --out onward": "",
    f"import transit-r048.xml --cites papers/whole-1.crossing {ONWARD} --out transit": "",
    f"journey make papers/whole-2.crossing papers/whole-1-ended.crossing {BOTH} --out apples.journey": "",
    f"verify apples.journey {BOTH}": "",
    f"journey pdf apples.journey {BOTH} --out apples.pdf": "",
    f"verify papers/short.journey {BOTH}": "gross mass: 19000 kg arrived, and 12000 kg go on",
    "verify apples.journey --policy policy/kz-az.trust": "needs the trust file of comity.example/cn-kz",
}
SAMPLE = ROOT / "docs" / "examples" / "transit-r048.xml"
SEALED_ON_THE_FIRST_LEG = ("Yili Fruit", "Baku Foods", "1650000", "fresh apples")
LOSS = re.compile(r"gross mass: 19,000\skg arrived, and 12,000\skg go on")


class People:
    """Users of one browser. It has a thread of its own, because the demo's event loop runs in the test's."""

    def __init__(self, stack):
        self._thread = stack.enter_context(ThreadPoolExecutor(1))
        browser = ExitStack()
        stack.callback(lambda: self.do(browser.close).result())
        self.computers = Computers(self.do(browser.enter_context, browsing()).result())
        self.loop = None

    def do(self, step, *arguments):
        return self._thread.submit(step, *arguments)

    async def meanwhile(self, step, *arguments):
        self.loop = asyncio.get_running_loop()
        return await asyncio.wrap_future(self.do(step, *arguments))

    @contextmanager
    def console(self, border, role, participant):
        """Sign in at the gateway of the side that the goods leave."""
        side = border.home.name
        page = self.computers.open(f"{border.running.url(side)}/console/#try={role}&as={participant}")
        with page.expect_request("**/v1/enrolments") as asked:
            page.click("#try")
        key = {"key": bytes.fromhex(asked.value.post_data_json["key"])}
        kind, payload = ("rotate", key) if participant in border.keys else ("enrol", key | {"roles": [role]})
        enrolling = border.submit(f"{side}/registrar", f"registry.{kind}", participant, payload)
        asyncio.run_coroutine_threadsafe(enrolling, self.loop).result()
        settled(page)
        yield page
        page.context.close()

    def save_values(self, east, ucr, path):
        with self.console(east, "declarant", east.declarant) as page:
            go(page, f"#/declaration/{ucr}")
            path.write_bytes(downloaded(page, "#next-leg button"))

    def lodge(self, west, certificate, values):
        with self.console(west, "declarant", "kz/broker") as page:
            go(page, "#/lodge")
            page.set_input_files("#import", [values, SAMPLE])
            expect(page.locator("main")).to_contain_text("Choose one file, or one crossing certificate")
            page.set_input_files("#import", [values, certificate])
            expect(page.locator("[name='content.consignor']")).to_have_value("Yili Fruit")
            ucr = page.input_value("[name=subject]")
            sign(page)
            reading = west.client(west.officer).declaration(ucr)
            published = str(asyncio.run_coroutine_threadsafe(reading, self.loop).result())
            assert "080810" in published
            assert [each for each in SEALED_ON_THE_FIRST_LEG if each in published] == []
            return ucr

    def answer(self, west, ucr, mrn):
        with self.console(west, "customs.officer", "kz-kgd/inspector") as page:
            go(page, "#/decide")
            expect(page.locator("#citations li")).to_have_text([LOSS])
            assert accessibility_faults(page) == []
            go(page, f"#/sign/escort.start/{mrn}")
            expect(page.locator(".review")).to_contain_text(LOSS)
            page.click(f".review a[href='#/declaration/{quote(ucr, safe='')}']")
            expect(page.locator("#previous-leg")).to_contain_text(LOSS)
            expect(page.locator("#previous-leg")).to_contain_text("comity.example/cn-kz")
            page.click("#previous-leg a.button")
            page.fill("[name=note]", "Weighed again")
            sign(page)
            go(page, "#/decide")
            expect(page.locator("#work")).to_be_visible()
            expect(page.locator("#citations")).to_have_count(0)

    def verify(self, out):
        page = page_without_gateway(self.computers)
        page.goto("http://localhost/verify/index.html")

        def report(name, count):
            page.set_input_files("#files", out / "papers" / f"{name}.journey")
            expect(page.locator(".report")).to_have_count(count)
            return page.locator(".report").first

        page.set_input_files("#files", out / "policy" / "kz-az.trust")
        expect(page.locator("#policy")).to_contain_text("comity.example/kz-az")
        expect(report("whole", 1)).to_have_class("report fails")
        page.set_input_files("#files", out / "policy" / "cn-kz.trust")
        expect(page.locator("#other-ledgers")).to_contain_text("comity.example/cn-kz")
        expect(report("whole", 2)).to_have_class("report holds")
        short = report("short", 3)
        expect(short).to_have_class("report fails")
        expect(short).to_contain_text("gross mass: 19,000 kg arrived, and 12,000 kg go on")


@pytest.fixture
def people():
    chromium()
    with ExitStack() as stack:
        people = People(stack)
        yield people
    assert people.computers.problems == []


@pytest.fixture
def steps(monkeypatch, people):
    """The consignment that loses 7 t is declared and answered in the console. Return the steps taken there."""
    enter, declare_onward, check_queues, taken = story._enter, story._declare_onward, story._check_queues, []

    async def cross(demo, east, consignment):
        await enter(demo, east, consignment)
        if consignment.name == "short":
            values = consignment.file(demo, "-1.json")
            await people.meanwhile(people.save_values, east, f"CN-APPLES-{consignment.serial}", values)
            taken.append("saved")

    async def declare(demo, west, consignment):
        if consignment.name != "short":
            return await declare_onward(demo, west, consignment)
        files = [consignment.file(demo, suffix) for suffix in ("-1.crossing", "-1.json")]
        consignment.onward_ucr = await people.meanwhile(people.lodge, west, *files)
        taken.append("lodged")
        return await west.release(consignment.onward_ucr)

    async def check(west, whole, short):
        found = await check_queues(west, whole, short)
        await people.meanwhile(people.answer, west, short.onward_ucr, short.second_leg.mrn)
        taken.append("answered")
        return found

    def seal(ucr, content, fields, keys):
        descriptions = ["goods/0/description"] if ucr.endswith("-2") else []
        return seal_content(ucr, content, [*fields, *descriptions], keys)

    monkeypatch.setattr(story, "seal_content", seal)
    monkeypatch.setattr(story, "_enter", cross)
    monkeypatch.setattr(story, "_declare_onward", declare)
    monkeypatch.setattr(story, "_check_queues", check)
    return taken


@pytest.mark.processes
def test_two_consignments_cross_two_ledgers_and_their_journeys_verify(tmp_path, monkeypatch, people, steps):
    monkeypatch.chdir(tmp_path)
    played = run_command("demo", "--scenario", "middle-corridor", "--out", "out")
    assert (played.exit_code, steps) == (0, ["saved", "lodged", "answered"]), played.output
    out = tmp_path / "out"
    monkeypatch.chdir(out)
    assert [each["result"] for each in json.loads((out / "report.json").read_text())["journeys"]] == [
        "holds",
        "differs",
    ]

    people.do(people.verify, out).result()

    shutil.copy(SAMPLE, out)
    for command, failure in COMMANDS.items():
        result = run_command(*command.split())
        assert (result.exit_code, failure in result.output) == (int(bool(failure)), True), (command, result.output)
    assert (out / "apples.journey").read_bytes() == (out / "papers" / "whole.journey").read_bytes()
    assert "in agreement" in pypdfium2.PdfDocument(out / "apples.pdf")[0].get_textpage().get_text_range()

    lost = f"journey pdf papers/short.journey {BOTH} --out short.pdf"
    assert (run_command(*lost.split()).exit_code, (out / "short.pdf").exists()) == (1, True)
