"""The gateway's `/docs` in a browser: it is usable, and it cannot reach the console's keys."""

from playwright.sync_api import expect

from tests.support.browser.console import PHONE, overflows, stored
from tests.support.harnesses.demo_network import KZ

# What a hostile viewer would try. Each attempt gives the name of its error, or "reached".
_ATTEMPTS = """async () => {
  const attempts = {
    keys: () => new Promise((onsuccess, onerror) => Object.assign(indexedDB.open("comity"), { onsuccess, onerror })),
    preferences: () => localStorage.length,
    cookies: () => document.cookie,
    gateway: () => fetch("/v1/status"),
    window: () => open("/console/").indexedDB.open("comity"),
  };
  const results = {};
  for (const [name, attempt] of Object.entries(attempts))
    results[name] = await Promise.resolve().then(attempt).then(() => "reached", (error) => error.name);
  return results;
}"""


def docs_of(corridor):
    return f"{corridor.running.running.url(KZ)}/docs"


def test_the_viewer_cannot_reach_the_keys_of_a_signed_in_officer(corridor, computers):
    console = computers.enter(corridor)
    assert stored(console, "keys")
    assert set(console.evaluate(_ATTEMPTS).values()) == {"reached"}
    page = console.context.new_page()
    page.goto(docs_of(corridor))
    expect(page.locator(".opblock").first).to_be_visible()
    assert computers.problems == []
    assert page.evaluate(_ATTEMPTS) == {
        "keys": "SecurityError",
        "preferences": "SecurityError",
        "cookies": "SecurityError",
        "gateway": "TypeError",
        "window": "TypeError",
    }
    page.close()
    computers.problems[:] = [each for each in computers.problems if "/v1/status" not in each]


def test_the_viewer_is_not_loaded_if_a_proxy_removes_the_sandbox(corridor, computers):
    page = computers.open("about:blank")
    page.route("**/docs", lambda route: route.fulfill(response=route.fetch(), headers={"content-type": "text/html"}))
    page.goto(docs_of(corridor))
    expect(page.locator("#status")).to_contain_text("a proxy has removed")
    assert page.evaluate("typeof SwaggerUIBundle") == "undefined"


def test_a_reader_finds_an_operation_with_its_values_example_and_curl_line(corridor, computers):
    page = computers.open(f"{docs_of(corridor)}#/truck/submitStatements")
    first = page.locator(".opblock").first
    expect(first.locator(".opblock-description pre")).to_contain_text('"$GATEWAY/v1/statements?wait=final"')
    expect(first.locator("[data-param-name=wait]")).to_contain_text("committed, final")
    expect(first.locator("[data-code='200']")).to_contain_text('"state": "final"')
    expect(page.locator("#gateway")).to_have_text(f"GATEWAY={corridor.running.running.url(KZ)}")
    page.click("#groups >> text=governance")
    expect(page.locator("#operations-tag-governance")).to_be_in_viewport()
    page.fill("#search", "COSE receipts both")
    expect(page.locator(".opblock-summary-path")).to_have_text(["/v1/statements/{id}/receipt"])
    page.fill("#search", "nonesuch")
    expect(page.locator("#viewer")).to_contain_text("No operation has all these words.")
    page.click("section.models button")
    expect(page.locator(".json-schema-2020-12").first).to_be_visible()
    page.set_viewport_size(PHONE)
    page.click("#first-calls summary")
    assert not overflows(page)
