"""An officer works through more declarations than the console watches, on a small laptop."""

import asyncio

import pytest
from playwright.sync_api import expect

from tests.browser.scenes import DECLARANT, address, lodged, say
from tests.support.browser.console import confirm, go
from tests.support.contracts.samples import lodging, wheat
from tests.support.harnesses.demo_network import KZ

LAPTOP = {"width": 1366, "height": 768}
WAITING = 110


@pytest.fixture(scope="module")
def newest(corridor):
    """Fill the queue, and return its newest declaration."""
    payload = lodging({name: each for name, each in wheat().items() if name != "original"})

    async def lodge_ten(first):
        ucrs = [f"KZ26-WAITING-{number:03}" for number in range(first, first + 10)]
        traffic = corridor.running.traffic
        await asyncio.gather(*(traffic.submit(DECLARANT, KZ, "declaration.lodge", ucr, payload) for ucr in ucrs))

    for first in range(0, WAITING, 10):
        corridor.do(lodge_ten(first))
    return lodged(corridor)


def test_the_queue_keeps_its_place_and_leads_to_the_next_item(computers, corridor, newest):
    page = computers.enter(corridor, viewport=LAPTOP)
    go(page, "#/decide")
    subjects = page.locator("#work .queue-subject .small")
    page.click("#work th.cell-time button")
    expect(subjects.first).to_have_text(newest)
    page.click("#work .table-foot [aria-label] >> nth=1")
    expect(page.locator("#work .table-foot")).to_contain_text("2 / 3")
    shown = subjects.all_text_contents()
    button = page.locator("#work [data-action]").nth(30)
    button.click()
    expect(page.locator("h1")).to_contain_text(shown[30])
    page.go_back()
    expect(subjects).to_have_text(shown)
    expect(button).to_be_in_viewport()

    button.click()
    page.fill("[name=number]", f"57608/011125/{corridor.serial():07}")
    page.click("[data-review]")
    expect(page.locator("[data-sign]")).to_be_in_viewport(ratio=1)
    expect(page.locator(".prediction")).to_be_in_viewport(ratio=1)
    # A colleague takes the next row meanwhile.
    say(corridor, f"{KZ}/officer", "declaration.reject", shown[31], {"reasons": ["data_error"]})
    confirm(page)
    expect(page.locator("[data-next-item]")).to_contain_text(shown[32])
    page.click("[data-queue]")
    expect(subjects.filter(has_text=shown[32])).to_be_in_viewport()
    expect(subjects.filter(has_text=shown[30])).to_have_count(0)


def test_an_idle_tab_fetches_the_queue_again_only_when_it_changes(computers, corridor, newest):
    page = computers.enter(corridor)
    go(page, "#/decide")
    oldest = page.locator("#work .queue-subject .small").first
    ucr = oldest.text_content()
    page.wait_for_event("response", lambda response: "/v1/work?" in response.url and response.status == 304)
    expect(oldest).to_have_text(ucr)
    say(corridor, f"{KZ}/officer", "declaration.reject", ucr, {"reasons": ["data_error"]})
    page.mouse.move(0, 0)
    expect(oldest).not_to_have_text(ucr)


def test_a_record_read_between_two_steps_suggests_neither(computers, corridor):
    ucr = lodged(corridor)
    page = computers.enter(corridor)
    go(page, address("sign", "declaration.register", ucr))
    page.fill("[name=number]", f"57608/011125/{corridor.serial():07}")
    page.click("[data-review]")
    # Let the first statement through, and then keep the page on the record as it was at that moment.
    page.route("**/v1/statements*", lambda route: None if is_later(route) else route.continue_())
    page.click("[data-sign]")
    expect(page.locator(".page-title")).to_contain_text("Received")
    page.route("**/v1/view/**", lambda route: route.abort())
    page.unroute("**/v1/statements*")
    expect(page.locator(".progress")).to_have_attribute("data-state", "final")
    expect(page.locator(".page-title")).to_contain_text("Received")
    expect(page.locator("[data-next]")).to_have_count(0)


def is_later(route):
    return b"declaration.register" not in route.request.post_data_buffer
