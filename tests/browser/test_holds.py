"""Holds and instructions on the lanes' screen and a truck's page, with a gateway in this process."""

import pytest
from playwright.sync_api import expect

from comity._api.bridge.lane.core.holds import HELD_BY
from comity._contracts.kernel.recall_notes import citing_note, opening_note, recalling_note
from comity._nodes.demo.lane_photos import lane_photo
from tests.support.browser.console import go
from tests.support.contracts.corridor import make_cn_number
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.local_gateway import local_gateway
from tests.support.harnesses.memory_post import CN, GATE, KZ, STEPPE, WHY, box
from tests.support.lanes.lane_status import status_of

ENTER = """async (record) => {
  const { session, callerOf } = await import("./core/session.js");
  const person = { id: "1", participant: record.id, record, key: {} };
  session.set({ phase: "active", person, caller: callerOf(record) });
}"""


@pytest.fixture
def escort():
    return 8


@pytest.fixture
def post(request, offline, escort):
    with local_gateway(getattr(request, "param", "kz-kgd"), IndexedPost(escort)) as post:
        yield post
        offline.goto("about:blank")
        offline.unroute_all(behavior="ignoreErrors")


def enter(page, post, who, address):
    def forward(route):
        request = route.request
        answer = post.request(request.method, request.url.partition("/v1/")[2], who, content=request.post_data_buffer)
        route.fulfill(status=answer.status_code, body=answer.content, content_type=answer.headers.get("content-type"))

    page.route("**/v1/**", forward)
    page.route("**/v1/events?*", lambda route: route.abort())  # `forward` would wait for the stream's end
    page.route(
        "**/v1/lanes/photos/*", lambda route: route.fulfill(body=lane_photo("新G52317"), content_type="image/jpeg")
    )
    user = post.border.participant(who)
    page.evaluate(ENTER, {"id": who, "authority": user.authority, "roles": list(user.roles)})
    go(page, address)


@pytest.mark.parametrize("post", ["cn-gacc"], indirect=True)
def test_a_held_truck_is_not_suggested_for_a_take_over_until_the_hold_is_lifted(offline, post):
    mrn = post.border.trip(post.border.declare(), "offered")
    post.set_hold(mrn, True)
    enter(offline, post, CN, "#/decide")
    expect(offline.locator("main")).to_contain_text("Stopped by customs")
    expect(offline.locator(".queue-actions a")).to_have_count(0)
    go(offline, f"#/movement/{mrn}")
    expect(offline.locator("#next-step")).to_contain_text("Held by")
    expect(offline.locator("#next-step .primary")).to_have_count(0)
    offline.click("#hold")
    offline.click("[data-confirm]")
    offline.fill("[name=hold-reason]", "Papers checked")
    offline.keyboard.press("Enter")
    assert post.is_held(mrn)
    offline.click("[data-confirm]")
    expect(offline.locator("#next-step .primary")).to_have_attribute("data-action", "escort.accept")


def test_a_carrier_sees_the_instruction(offline, post):
    mrn = post.border.trip(post.border.declare(), "at_border")
    post.report(status_of(mrn))
    enter(offline, post, STEPPE, f"#/movement/{mrn}")
    expect(offline.locator("[data-instruction]")).to_contain_text("Pull aside: A")
    expect(offline.locator("#next-step")).not_to_contain_text("No action")


@pytest.mark.parametrize("escort", [NEWEST_ESCORT])
def test_a_card_leads_to_a_reading_to_the_signed_hold_and_to_the_findings_before_lifting(offline, post):
    mrn = post.border.trip(post.border.declare(containers=[box(1)]), "at_border", containers=[box(1)])
    status = status_of(mrn)
    truck = status["trucks"][0]
    truck.update(why="unread_equipment", detail=box(1), orders=["hold"])
    truck["read"]["reported_plates"] = ["118A8C18"]
    post.report(status)
    enter(offline, post, KZ, "#/lanes")
    expect(offline.locator("[data-part=reported]")).to_contain_text("118A8C18")
    expect(offline.locator("[data-order=recall]")).to_have_attribute("aria-disabled", "true")
    offline.click("[data-answer].primary")
    expect(offline.locator("dialog [name=trailer]")).to_be_empty()
    expect(offline.locator("dialog .photo img")).to_be_visible()
    offline.keyboard.press("Escape")
    with offline.expect_response("**/orders") as order:
        offline.click("[data-order=hold]")
    truck.update(held=True, why="stopped", orders=["release"])
    assert post.report(status | {"results": {order.value.json()["id"]: "done"}})["holds"]
    expect(offline.locator("dialog[open]")).to_contain_text("Hold the truck")
    offline.keyboard.press("Escape")
    post.submit(post.sign("incident", mrn, code="customs_hold"))
    post.border.do("read", GATE, mrn, post.border.weighed(mrn, 40))
    expect(offline.locator("[data-part=mass].cause")).to_be_visible()
    offline.click("[data-order=release]")
    expect(offline.locator("dialog[open]")).to_contain_text("Answer the findings before")
    assert post.is_held(mrn)


def test_a_listed_scale_shows_on_the_card_in_the_queue_and_in_the_overview(offline, post):
    mrn = post.border.trip(post.border.declare(), "at_border")
    post.border.do("read", GATE, mrn, post.border.weighed(mrn, 44.7))
    post.list_scales({GATE: -6100})
    post.report(status_of(mrn))
    enter(offline, post, KZ, "#/lanes")
    expect(offline.locator(".lane-case .notice")).to_contain_text("reads 0.61 % less than others")
    go(offline, "#/decide")
    expect(offline.locator("#work tr", has_text="This scale differs")).to_have_count(1)

    scales = {"a": (0, False, ""), "b": (None, False, "too_few_trips"), "c": (-6100, True, "")}
    traffic = post.ask("statistics/traffic")
    for lane, (offset_ppm, listed, reason) in scales.items():
        scale = {"offset_ppm": offset_ppm, "listed": listed, "reason": reason}
        traffic["lanes"].append({"lane": f"kz/lane/{lane}", "trucks": 120, "poorly_read": 19, "scale": scale})
    offline.route("**/v1/statistics/traffic?*", lambda route: route.fulfill(json=traffic))
    go(offline, "#/overview")
    first_row = offline.locator("#lane-devices tbody tr").first
    expect(first_row.locator("td")).to_have_text(
        ["kz/lane/c", "120", "15.8 %", "\N{MINUS SIGN}0.61 %: have it checked", "Affected crossings"]
    )


def test_an_officer_closes_an_alarm_by_plate_after_a_confirmation(offline, post):
    mrn = post.border.trip(post.border.declare(), "at_border", vehicle="KZ/417BKA18")
    status = status_of(mrn) | {"trucks": []}
    post.report(status)
    alarm = {"since_ms": 77, "why": "alarm", "detail": "portal", "missing": ["vehicle"]}
    post.ask("gates/1: alarm 77", GATE, method="PUT", json=alarm)
    enter(offline, post, KZ, "#/decide")
    expect(offline.locator("#alarms")).to_contain_text("may be on the wrong truck")
    dialog = offline.locator("dialog[open]")

    def review(truck):
        offline.fill("[name=alarm-truck]", truck)
        offline.click("[data-review-alarm]")

    offline.click("[data-no-truck]")
    expect(dialog).to_contain_text("You have named no truck")
    dialog.locator("[data-close]").click()
    go(offline, "#/lanes")
    post.report(status)
    expect(offline.locator("#alarms ~ .lane-board .lane-tiles .tone-danger")).to_contain_text("Alarm")
    review("17BKA18")
    expect(dialog.locator("[role=alert]")).to_contain_text("No open movement")
    dialog.locator("[data-close]").click()
    for unknown in ("BKA18", "26KZ000009000900J4"):
        with offline.expect_response("**/orders"):
            review(unknown)
        expect(offline.locator("#alarms [role=status]")).to_contain_text("Enter a whole plate")
    review("417 вка 18")
    expect(dialog).to_contain_text(mrn)
    assert (post.report(status)["orders"], post.is_held(mrn)) == ([], False)
    with offline.expect_response("**/orders"):
        offline.click("[data-order=close_alarm]")
    (order,) = post.report(status)["orders"]
    assert (order["order"], order["visit"], order["movement"]) == ("close_alarm", 77, mrn)
    post.report(status | {"results": {order["id"]: "done"}})
    expect(dialog.locator("[role=status]")).to_contain_text("The alarm is closed. KZ 417BKA18 is held.")
    post.border.do("read", GATE, mrn, {"found": ["alarm of portal"]})
    go(offline, f"#/movement/{mrn}")
    expect(offline.locator("main")).to_contain_text("Alarm: portal")
    expect(offline.locator("#held")).to_contain_text("held after an alarm")


def test_a_hold_names_the_lane_that_has_not_confirmed_it(offline, post):
    mrn = post.border.trip(post.border.declare(), "at_border")
    post.set_hold(mrn, True)
    enter(offline, post, KZ, f"#/movement/{mrn}")
    lanes = offline.locator("[data-hold-lanes]")
    expect(lanes).to_contain_text("No lane reports")
    (hold,) = post.report(status_of(mrn))["holds"]
    expect(lanes).to_contain_text("Lane 1 has not confirmed")
    post.report(status_of(mrn) | {"holds": [hold["id"]]})
    go(offline, "#/lanes")
    expect(offline.locator(".lane-case [data-hold-lanes]")).to_have_text("Lanes that have confirmed the hold: 1 of 1.")


def test_the_next_shift_finds_a_held_plate_without_a_trip_and_later_its_lifting(offline, post):
    post.gateway.lane_board.holds.place_for_alarm("1", ["KZ/905TRK16"], KZ, "<b>Cs-137</b>")
    enter(offline, post, KZ, "#/decide")
    for address in ("#/decide", "#/search/905 trk", "#/lanes"):
        go(offline, address)
        expect(offline.locator("#holds")).to_contain_text("Alarm: <b>Cs-137</b>")
    offline.click("[data-lift]")
    offline.fill("[name=hold-reason]", "Mistyped")
    offline.click("[data-confirm]")
    expect(offline.locator("#holds li")).to_have_count(0)
    offline.get_by_role("link", name="Lifted holds").click()
    expect(offline.locator("tbody tr", has_text="905TRK16")).to_contain_text("Mistyped")


def test_an_alarms_suspect_is_held_without_typing_but_must_be_chosen_to_be_released(offline, post):
    mrn = post.border.trip(post.border.declare(), "at_border", vehicle="KZ/417BKA18")
    post.ask("gates/1: alarm 77", GATE, method="PUT", json={"since_ms": 77, "why": "alarm", "movement": mrn})
    enter(offline, post, KZ, "#/decide")
    expect(offline.locator("[data-suspect]")).to_have_text("KZ 417BKA18")
    offline.click("[data-harmless-alarm]")
    expect(offline.locator("#alarms [role=status]")).to_contain_text("Choose a suspected truck")
    offline.click("[data-review-alarm]")
    expect(offline.locator("dialog[open]")).to_contain_text("KZ 417BKA18 will be held")


def test_the_help_names_the_buttons_by_their_labels(offline, post):
    enter(offline, post, KZ, "#/help")
    expect(offline.locator("#officers-help")).to_contain_text("“Lift the hold”")
    expect(offline.locator("#officers-help")).not_to_contain_text("{")


def test_the_next_shift_finds_a_lanes_own_stop_and_where_to_lift_it(offline, post):
    stop = {"name": "KZ/905TRK16", "reason": "<b>Anthrax</b>", "since_ms": post.border.now_ms}
    post.report(status_of("") | {"trucks": [], "stops": [stop]})
    enter(offline, post, KZ, "#/decide")
    for address in ("#/decide", "#/search/905 trk", "#/lanes"):
        go(offline, address)
        expect(offline.locator("#holds")).to_contain_text("<b>Anthrax</b>")
    expect(offline.locator("#holds")).to_contain_text("only at lane 1. Lift it on that lane's machine")
    expect(offline.locator("[data-lift]")).to_have_count(0)


def test_an_open_alarm_is_named_on_the_board_and_in_the_review_of_a_lifting(offline, post):
    mrn = post.border.trip(post.border.declare(), "at_border")
    post.border.do("read", GATE, mrn, {"found": ["alarm of portal"]})
    post.gateway.lane_board.holds.place_for_alarm("1", [mrn], KZ)
    enter(offline, post, KZ, "#/trucks")
    expect(offline.locator("tbody .subline.text-danger")).to_have_text("Alarm")
    go(offline, "#/lanes")
    offline.click("[data-lift]")
    expect(offline.locator("dialog[open]")).to_contain_text("finding is still open")
    offline.get_by_role("link", name="Answer findings").click()
    expect(offline.locator("main")).to_contain_text("Source found")


def test_a_terminals_impossible_time_hides_no_hold(offline, post):
    mrn = post.border.trip(post.border.declare(), "offered")
    post.set_hold(mrn, True)
    stop = {"name": "KZ/905TRK16", "reason": "Anthrax", "since_ms": 2**53 - 1}
    hold = {"id": "alarm-1", "names": ["/", "1/", "constructor"], "by": "__proto__", "since_ms": 2**53 - 1}
    lift = hold | {"id": "alarm-2", "names": [mrn], "reason": "constructor: x"}
    post.report(status_of("") | {"trucks": [], "stops": [stop], "other_holds": [hold], "local_lifts": [lift]})
    enter(offline, post, KZ, "#/lanes")
    expect(offline.locator("#holds")).to_contain_text(mrn)
    expect(offline.locator("#holds")).to_contain_text("Anthrax")


def held_twice(post):
    """Return a trip that an officer and a recall hold."""
    mrn = post.border.trip(post.border.declare(), "started")
    post.border.do("registry.note", KZ, GATE, opening_note(GATE, "It read low", bytes(32)))
    for body in ({"recall": post.border.last_statement.id_hex}, {"reason": "Tip-off"}):
        post.ask(f"movements/{mrn}/hold", method="PUT", json={"held": True, **body})
    return mrn


def test_an_officer_lifts_one_of_two_holds_and_the_recalls_names_its_signer(offline, post):
    held_twice(post)
    enter(offline, post, KZ, "#/lanes")
    offline.click("[data-lift]")
    expect(offline.locator("[data-confirm]")).to_be_disabled()
    offline.get_by_label("Tip-off").check()
    offline.fill("[name=hold-reason]", "Searched")
    offline.click("[data-confirm]")
    expect(offline.locator("#holds")).not_to_contain_text("Tip-off")
    expect(offline.locator("#holds a[href*=recall]")).to_have_text(f"Recall ({GATE}): It read low")


def test_the_review_of_a_resumption_lists_the_holds_that_it_lifts_and_those_that_stay(offline, post):
    mrn = held_twice(post)
    post.border.do("incident", KZ, mrn, {"code": "customs_hold"})
    enter(offline, post, KZ, f"#/sign/escort.resume/{mrn}")
    offline.locator("[name='reason#code']").select_option("checked")
    offline.click("[data-review]")
    expect(offline.locator("#lifted")).to_contain_text("Tip-off")
    expect(offline.locator("#lifted")).to_contain_text(post.border.movement(mrn).vehicle.partition("/")[2])
    expect(offline.locator("#lifted")).not_to_contain_text("It read low")
    expect(offline.locator(".review #held")).to_contain_text("It read low")
    expect(offline.locator(".prediction")).to_contain_text("the truck stays held")


def recalled(post, mrn, reason="It read low"):
    """Recall a trip and hold it. Return the note that would clear it."""
    post.border.do("registry.note", KZ, GATE, opening_note(GATE, reason, bytes(32)))
    recall = post.border.last_statement.id_hex
    post.ask(f"movements/{mrn}/hold", method="PUT", json={"held": True, "recall": recall})
    post.border.do("note", KZ, mrn, recalling_note(recall, mrn))
    return citing_note(recall, settles=post.border.last_statement.id, result="satisfactory")


def test_a_recalls_hold_is_lifted_alone_beside_a_signed_one_and_resuming_is_not_suggested(offline, post):
    mrn = post.border.trip(post.border.declare(), "started")
    post.border.do("note", KZ, mrn, recalled(post, mrn))
    post.submit(post.sign("incident", mrn, code="customs_hold", note="Tip-off"))
    enter(offline, post, KZ, f"#/movement/{mrn}")
    expect(offline.locator("#next-step [data-action='escort.resume']")).to_be_visible()
    expect(offline.locator("#next-step .primary")).to_have_count(0)
    expect(offline.locator("#history")).to_contain_text("Crossing recalled")
    expect(offline.locator("#history")).to_contain_text("Recall: Cleared")

    offline.click("#hold")
    offline.get_by_label("It read low").check()
    expect(offline.locator("[data-staying]")).to_contain_text("Tip-off")
    offline.fill("[name=hold-reason]", "Cleared")
    offline.click("[data-confirm]")

    expect(offline.locator("#held")).not_to_contain_text("It read low")
    expect(offline.locator("a#hold")).to_have_attribute("href", f"#/sign/escort.resume/{mrn}")


def test_the_queue_lifts_the_hold_of_an_unsettled_recall_only_on_the_officers_word(offline, post):
    mrn = post.border.trip(post.border.declare(), "at_border")
    post.border.do("note", KZ, mrn, recalled(post, mrn, "It read high"))
    recalled(post, mrn)
    enter(offline, post, KZ, "#/decide")

    offline.click("[data-lift-in-queue]")
    expect(offline.locator("dialog label", has_text="It read high")).to_contain_text("has its result")
    expect(offline.locator("dialog label", has_text="It read low")).to_contain_text("has no result")
    offline.get_by_label("It read low").check()
    offline.fill("[name=hold-reason]", "Reweighed")
    expect(offline.locator("[data-confirm]")).to_be_disabled()
    offline.check("[name=unsettled]")
    offline.click("[data-confirm]")

    expect(offline.locator("#holds")).not_to_contain_text("It read low")
    expect(offline.locator("#holds")).to_contain_text("It read high")


def test_the_list_says_that_it_is_not_current_and_then_offers_the_review_of_restored_holds(offline, post):
    mrn = post.border.trip(post.border.declare(), "started")
    post.border.do("incident", KZ, mrn, {"code": "customs_hold"})
    post.replace_storage([])
    post.is_lagging = True
    enter(offline, post, KZ, "#/lanes")
    expect(offline.locator("main")).to_contain_text("still reading the log")

    post.is_lagging = False
    expect(offline.locator("#holds")).to_contain_text("Restored from the ledger")
    offline.click("[data-reviewed]")

    expect(offline.locator("[data-reviewed]")).to_have_count(0)
    assert post.ask("lanes/holds")["unreviewed_ms"] is None


@pytest.mark.parametrize("escort", [NEWEST_ESCORT])
def test_a_card_still_answers_findings_after_a_ruling_was_proposed(offline, post):
    mrn = post.border.trip(post.border.declare(), "at_border")
    post.border.do("read", GATE, mrn, post.border.weighed(mrn, 40))
    post.border.do("rule", KZ, mrn, {"result": "departing", "happened_ms": post.border.now_ms, **WHY})
    post.report(status_of(mrn))
    enter(offline, post, KZ, "#/lanes")
    expect(offline.locator(".lane-case")).to_contain_text("ruling")

    offline.click("[data-answer]")

    expect(offline.locator("dialog[open]")).to_contain_text("Answer findings")


@pytest.mark.parametrize("post", ["cn-gacc"], indirect=True)
@pytest.mark.parametrize("escort", [NEWEST_ESCORT])
def test_unloading_is_not_suggested_for_refused_goods(offline, post):
    ucr = post.border.declare()
    mrn = post.border.trip(ucr, "arrived")
    number = {"number": make_cn_number(1)}
    post.border.do("declaration.declare_import", CN, ucr, number)
    post.border.do("declaration.cancel_import", CN, ucr, number | {"reason_code": "health"})

    enter(offline, post, CN, f"#/movement/{mrn}")

    expect(offline.locator("#next-step .decisions a").first).to_have_attribute("data-action", "escort.send_back")
    expect(offline.locator("#next-step .primary")).to_have_count(0)


def test_a_large_recall_is_shown_in_parts_until_the_officer_asks_for_all(offline, post):
    post.border.do("registry.note", KZ, GATE, opening_note(GATE, "It read low", bytes(32)))
    recall = post.border.last_statement.id_hex
    for mrn in [post.border.trip(post.border.declare(), "sealed") for _ in range(3)]:
        post.border.do("note", KZ, mrn, recalling_note(recall, mrn))
    request = post.request
    post.request = lambda method, path, *others, **body: request(
        method, path.replace("limit=200", "limit=2") if "recalls/" in path else path, *others, **body
    )

    enter(offline, post, KZ, f"#/recall/{recall}")
    expect(offline.locator("#recalled")).to_contain_text("in this part: 2 of 2")
    offline.click("[data-part]")
    expect(offline.locator("#recalled")).to_contain_text("in this part: 1 of 1")
    offline.click("[data-show-all]")
    expect(offline.locator("#recalled")).to_contain_text("Still open: 3 of 3")


def test_a_lanes_own_stop_and_its_words_for_a_hold_are_shown_in_the_users_language(offline, post):
    mrn = post.border.trip(post.border.declare(), "at_border")
    post.report(status_of("") | {"trucks": [], "stops": [{"name": mrn, "reason": "Anthrax", "since_ms": 1}]})
    post.ask("gates/1", GATE, "PUT", json={"since_ms": 1, "why": "stopped", "detail": HELD_BY + KZ})
    enter(offline, post, KZ, "#/decide")
    expect(offline.locator("main")).to_contain_text(f"Held: {KZ}")
    go(offline, f"#/movement/{mrn}")
    expect(offline.locator("main")).to_contain_text("only at lane 1")
