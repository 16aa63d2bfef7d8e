"""The console names the records that a page lacks. The validators' part is tested in tests/nodes/validator/indexes."""

from playwright.sync_api import expect

from tests.browser.scenes import lodged
from tests.support.browser.console import go

MISSING = "escort/26KZ000000000001J9"


def test_the_queue_marks_its_row_and_only_its_own_page_warns(computers, corridor):
    ucr = lodged(corridor)
    page = computers.enter(corridor)

    def with_records_set_aside(route):
        response = route.fetch(headers={k: v for k, v in route.request.headers.items() if k != "if-none-match"})
        answer = response.json()
        rows = [row | {"set_aside_in": ["totals"]} if row["subject"] == ucr else row for row in answer["work"]]
        route.fulfill(json=answer | {"work": rows, "set_aside": [MISSING]}, headers={"Comity-Set-Aside": "1"})

    page.route("**/v1/work?*", with_records_set_aside)
    go(page, "#/decide")
    page.reload()
    warning = page.get_by_text(MISSING)
    expect(warning).to_be_visible()
    expect(page.locator("#work tr").filter(has_text=ucr)).to_contain_text("Lists or figures lack this record.")

    page.unroute("**/v1/work?*")
    go(page, "#/decide?q=" + ucr)
    expect(warning).to_be_visible()
    go(page, "#/find")
    expect(warning).to_have_count(0)
