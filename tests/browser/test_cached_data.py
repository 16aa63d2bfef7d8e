"""Screens open from data that was loaded earlier. It is refreshed at once, and misleads no signer or later user."""

import re

from playwright.sync_api import expect

from tests.browser.scenes import address
from tests.support.browser.console import give_reason, go, settled, wait_until_cached
from tests.support.harnesses.demo_network import KZ

MAKE_OLD = """async (key) => {
  const { recall, remember } = await import("./core/data.js");
  const now = Date.now;
  Date.now = () => now() - 60_000;
  remember(key, recall(key));
  Date.now = now;
}"""


class HeldRequests:
    """Keeps requests unanswered, as a slow gateway does."""

    def __init__(self, page, pattern):
        self._routes, self._is_holding = [], True
        page.route(pattern, self._hold)

    def _hold(self, route):
        if self._is_holding:
            self._routes.append(route)
        else:
            route.continue_()

    def release(self):
        self._is_holding = False
        for route in self._routes:
            route.continue_()


def test_a_first_visit_needs_no_answer_says_how_old_it_is_and_is_refreshed(computers, corridor):
    earlier, later = corridor.trip(), corridor.trip()
    corridor.on_the_road(earlier)
    page = computers.enter(corridor)
    wait_until_cached(page, "v1/fleet")
    held = HeldRequests(page, "**/v1/fleet")
    corridor.on_the_road(later)
    page.evaluate(MAKE_OLD, "v1/fleet")

    go(page, f"#/trucks?q={earlier.mrn}")
    expect(page.locator("tbody")).to_contain_text(earlier.mrn)
    expect(page.locator("#notice")).to_contain_text("Last updated at")
    held.release()
    page.fill("[name=filter]", later.mrn)
    expect(page.locator("tbody")).to_contain_text(later.mrn)
    expect(page.locator("#notice")).to_be_empty()

    page.hover("tbody .record-link")
    wait_until_cached(page, f"v1/view/escort/{later.mrn}")


def test_a_signer_is_told_when_the_gateway_does_not_confirm_an_old_record(computers, corridor):
    trip = corridor.sealed_and_broken()
    page = computers.enter(corridor)
    wait_until_cached(page, f"v1/view/escort/{trip.mrn}")
    page.route(f"**/v1/view/escort/{trip.mrn}*", lambda route: route.fulfill(status=504))
    page.evaluate(MAKE_OLD, f"v1/view/escort/{trip.mrn}")

    go(page, address("sign", "escort.abort", trip.mrn))
    give_reason(page, "vehicle_fault")
    page.click("[data-review]")
    page.click("[data-sign]")
    expect(page.locator(".error-summary")).to_contain_text(re.compile("did not confirm.*Nothing was signed"))
    assert corridor.record(trip)["state"] == "held"
    page.click("[data-review]")
    page.click("[data-sign]")
    expect(page.locator(".progress")).to_have_attribute("data-state", "final")
    assert corridor.record(trip)["state"] == "aborted"


def test_the_next_user_sees_nothing_that_was_loaded_for_the_previous_one(computers, corridor):
    trip = corridor.trip()
    corridor.on_the_road(trip)
    page = computers.enter(corridor)
    wait_until_cached(page, "v1/fleet")
    go(page, f"#/trucks?q={trip.mrn}")
    expect(page.locator("tbody")).to_contain_text(trip.mrn)
    page.click("summary.user")
    page.click("#sign-out")

    held = HeldRequests(page, "**/v1/fleet")
    page.evaluate("location.hash = 'try=declarant'")
    page.click("#try")
    expect(page.locator("summary.user")).to_contain_text("Declarant")
    page.evaluate("location.hash = '#/trucks'")
    expect(page.locator("[data-screen=trucks] .loading")).to_be_visible()
    held.release()
    settled(page)
    expect(page.locator("main tbody tr")).to_have_count(0)


LATE_ANSWERS = """async () => {
  const [{ cached, preload, recall, remember }, { session }, { health }] = await Promise.all(
    ["data", "session", "gateway"].map((name) => import(`./core/${name}.js`)));
  const ask = (start) => {
    const { promise, resolve } = Promise.withResolvers();
    const asking = start(() => promise);
    return (data) => { resolve(data); return asking; };
  };
  const become = (id) => session.set({ phase: "signed_out", person: { id, key: {} } });
  const seen = {};

  become("day");
  const [older, newer] = [ask((load) => cached("order", load)), ask((load) => cached("order", load))];
  await newer("new");
  await older("old");
  seen.reordered = recall("order");

  const [first, second] = [1, 2].map(() => ask((load) => preload({ key: "shared", load })));
  seen.shared = await Promise.all([first("first"), second("second")]);

  health.update({ away: false });
  remember("row", { isPartial: true });
  seen.afterRow = await preload({ key: "row", load: async () => "record" });

  const ofDay = ask((load) => preload({ key: "secret", load }));
  become("night");
  const ofNight = ask((load) => preload({ key: "secret", load }));
  await ofDay("day");
  seen.afterChange = [recall("order") ?? null, recall("secret") ?? null, await ofNight("night")];
  return seen;
}"""


def test_late_answers_replace_no_newer_data_and_reach_no_other_user(computers, corridor):
    page = computers.open(corridor.running.console(KZ))
    expect(page.locator("h1")).to_be_visible()
    assert page.evaluate(LATE_ANSWERS) == {
        "reordered": "new",
        "shared": ["first", "first"],
        "afterRow": "record",
        "afterChange": [None, None, "night"],
    }
