"""China's officer frees the trucks that are in doubt after an objection."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.console import confirm, give_reason, lock_and_unlock
from tests.support.browser.local_console import local_console
from tests.support.harnesses.memory_post import CN, KZ
from tests.support.lots.checks import verdict
from tests.support.lots.lot import number
from tests.support.lots.mishaps import HEALTH, freeing_tasks


@pytest.fixture
def console():
    with local_console(authority="cn-gacc") as console:
        yield console


@pytest.mark.parametrize(("choice", "next_verdict"), [("handed over so far", "not_yet"), ("later ones", "yes")])
def test_the_task_shows_the_objection_and_frees_the_trucks(computers, console, choice, next_verdict):
    post = console.post
    ucr = post.declare(120)
    returned = post.trip(ucr, "at_border")
    post.do("end", KZ, returned, {"result": "returned", **HEALTH})
    waiting = post.trip(ucr, "discharged")
    page = console.enter(computers, CN, f"declaration/{ucr}")

    page.get_by_text("Free trucks after an objection").first.click()
    expect(page.locator("#decision")).to_contain_text(returned)
    page.get_by_role("link", name="Cancel", exact=True).click()  # nothing was entered, so it does not ask
    expect(page.locator("#decision")).to_have_count(0)
    page.get_by_text("Free trucks after an objection").first.click()
    expect(page.locator("#decision")).to_contain_text(waiting)
    page.locator("label.choice", has_text=choice).click()
    post.trip(ucr, "started")  # the lot goes on meanwhile
    page.click("[data-review]")
    confirm(page)

    assert verdict(post, waiting) == "yes"
    assert verdict(post, post.trip(ucr, "discharged")) == next_verdict


def review_refusal(computers, console, state):
    """Open the review of refusing one truck, which is in this state. Return the page, the export and both trucks."""
    post = console.post
    ucr = post.declare(90)
    refused, other = post.trip(ucr, state), post.trip(ucr, "discharged")
    post.do("declaration.declare_import", CN, ucr, {"number": number(1)})
    post.do("declaration.assign_import", CN, ucr, {"number": number(1), "movements": [refused]})
    page = console.enter(computers, CN, f"declaration/{ucr}")
    page.locator("#trucks tr", has_text=post.movement(refused).vehicle.partition("/")[2]).get_by_text(
        "Refuse the goods"
    ).click()
    give_reason(page, "health")
    page.click("[data-review]")
    return page, ucr, refused, other


@pytest.mark.parametrize(("state", "is_in_doubt"), [("handed_over", True), ("discharged", False)])
def test_a_review_announces_only_the_doubt_and_the_task_that_follow(computers, console, state, is_in_doubt):
    page, ucr, _, other = review_refusal(computers, console, state)
    page.check(".lot-question [value=wait]")
    expect(page.locator(".prediction")).to_contain_text("Later trucks of the export")
    shown = page.locator(".review").inner_text()

    confirm(page)

    assert verdict(console.post, other) == ("not_yet" if is_in_doubt else "yes")
    assert bool(freeing_tasks(console.post, ucr)) == is_in_doubt
    assert ("in doubt" in shown, "task" in shown) == (is_in_doubt, is_in_doubt)


def test_the_form_that_refuses_a_truck_asks_whether_the_lot_may_go_on(computers, console):
    page, _, refused, other = review_refusal(computers, console, "handed_over")
    post = console.post

    expect(page.locator("[data-answer-lot]")).to_be_visible()
    expect(page.locator("[data-sign], .lot-question :checked")).to_have_count(0)
    page.locator("label.choice", has_text="The lot may go on").click()
    expect(page.locator(".review-step").last).to_contain_text("Free trucks after an objection")
    expect(page.locator(".prediction[data-result=accepted]")).not_to_contain_text("NOT YET")
    confirm(page)

    assert verdict(post, refused) == "no"
    assert verdict(post, other) == "yes"


@pytest.mark.parametrize(("answer", "next_verdict"), [("go_on", "yes"), ("wait", "not_yet")])
def test_turning_a_truck_away_asks_about_its_lot_and_names_the_other_objections(
    computers, console, answer, next_verdict
):
    post = console.post
    ucr = post.declare(120)
    returned = post.trip(ucr, "at_border")
    post.do("end", KZ, returned, {"result": "returned", **HEALTH})
    page = console.enter(computers, CN, f"sign/escort.refuse_handover/{post.trip(ucr, 'offered')}", pin="704913")
    give_reason(page, "health")
    page.click("[data-review]")

    expect(page.locator(".lot-question")).to_contain_text(returned)
    page.check(f".lot-question [value={answer}]")
    lock_and_unlock(page, "704913")
    page.click("[data-review]")
    expect(page.locator(".lot-question :checked")).to_have_value(answer)
    page.click("[data-sign]")

    expect(page.locator(".progress")).to_have_attribute("data-state", "final")
    assert verdict(post, post.trip(ucr, "discharged")) == next_verdict


@pytest.mark.parametrize(("answer", "trucks_verdict"), [("refused", "no"), ("freed", "yes")])
def test_the_queue_asks_once_whether_goods_stay_refused_after_a_release(computers, console, answer, trucks_verdict):
    post = console.post
    ucr = post.declare(30)
    mrn = post.trip(ucr, "discharged")
    for declared, last, fields in ((number(1), "cancel_import", HEALTH), (number(2), "release_import", {})):
        post.do("declaration.declare_import", CN, ucr, {"number": declared})
        post.do("declaration.assign_import", CN, ucr, {"number": declared, "movements": [mrn]})
        post.do(f"declaration.{last}", CN, ucr, {"number": declared, **fields})
    page = console.enter(computers, CN, "decide")
    row = page.locator("#work tr", has_text=f"A later release names a truck that import {number(1)} refuses")

    row.locator("[data-action]").click()
    page.check(f"[data-name='#answers.{mrn}'][value={answer}]")
    page.click("[data-review]")
    confirm(page)

    tasks = console.gateway.ask(f"view/declaration/{ucr}")["tasks"]
    assert "released_since" not in {each["code"] for each in tasks}
    assert verdict(post, mrn) == trucks_verdict


def test_on_a_phone_nothing_covers_the_question_about_the_lot(computers, console):
    mrn = console.post.trip(console.post.declare(120), "offered")
    page = console.enter(computers, CN, f"sign/escort.refuse_handover/{mrn}", viewport={"width": 390, "height": 664})
    give_reason(page, "health")
    page.click("[data-review]")

    page.click("[data-answer-lot]")

    question, foot = (page.locator(each).bounding_box() for each in (".lot-question", ".review-foot"))
    assert 0 <= question["y"] < question["y"] + question["height"] <= min(foot["y"], 664)
