"""A report's period changes only when a whole date has been entered."""

import pytest
from playwright.sync_api import expect

from tests.support.harnesses.memory_post import KZ

CHOSEN = "post?from=2027-01-04&to=2027-01-05"


@pytest.fixture
def page(console, computers):
    return console.enter(computers, KZ, CHOSEN, language="en-US")


def type_day(page, name, keys):
    page.focus(f"[name={name}]")
    page.keyboard.type(keys)


def test_a_half_typed_date_changes_nothing(page):
    type_day(page, "to", "011")

    expect(page.locator("[name=to]")).to_have_value("2027-01-01")
    assert page.url.endswith(CHOSEN)

    page.keyboard.type("5\n")

    page.wait_for_url("**from=2027-01-04&to=2027-01-15")


def test_a_first_day_after_the_last_waits_for_another_last_day(page):
    type_day(page, "from", "0110")
    page.locator("[name=from]").blur()

    expect(page.locator(".period [role=alert]")).to_contain_text("The period has not changed")
    assert page.url.endswith(CHOSEN)

    type_day(page, "to", "0115")
    page.locator("[name=to]").blur()

    page.wait_for_url("**from=2027-01-10&to=2027-01-15")
    expect(page.locator(".period [role=alert]")).to_have_count(0)


def test_a_download_is_named_by_its_period(console, computers):
    console.post.trip(console.post.declare(30), "discharged")
    page = console.enter(computers, KZ, "post")
    days = [page.input_value(f"[name={name}]") for name in ("from", "to")]

    with page.expect_download() as saving:
        page.locator("#days").get_by_role("button", name="CSV").click()

    assert saving.value.suggested_filename == f"traffic-{days[0]}-{days[1]}.csv"
