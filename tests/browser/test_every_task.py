"""Each kind of task has a row that says why it waits, and a button whose step the ledger accepts and that ends it.

`test_main_button.py` walks the ordinary steps of declarations and movements.
"""

from contextlib import suppress
from urllib.parse import quote

import pytest
from playwright.sync_api import expect

from comity._contracts.declaration.goods_list import fold
from comity._contracts.kernel.listing import TASK_REASONS
from comity._contracts.kernel.recall_notes import recalling_note
from tests.support.browser.local_console import local_console
from tests.support.contracts import corridor as c
from tests.support.contracts.chained_ledger import founding_versions
from tests.support.contracts.documents import BEEF, PLANTS, VETS, item
from tests.support.contracts.notes import FINDINGS
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.indexed_post import IndexedPost
from tests.support.harnesses.memory_post import CN, GATE, KZ, KZ_REGISTRAR, WHY, T
from tests.support.lots.lot import Lot
from tests.support.lots.mishaps import HEALTH
from tests.support.recall_desk import COLLEAGUE, RecallDesk
from tests.support.waiting import wait_until

SCENES = {}
# What an officer may enter: a field's selector, and its text, or None to click it.
REASON = ("[name='reason#code']", "data_error")
REMARK = ("[name=kind]", "remark")
RESULT = (("[name=kind]", "laboratory"), ("[name=result]", "satisfactory"), ("[name=settles]", 1))
# Its task ends only once the scales agree.
LASTING = {"scale_differs"}


def scene(officer, says, *entries):
    """Register a function that brings a task about, and returns its subject. It is named after the code, if any."""

    def register(function):
        SCENES[function.__name__] = (officer, function, says, entries)
        return function

    return register


@scene(KZ, "second opinion", ("[data-name=verdict][value=misread]", None), REASON)
def second_answer(post, desk):
    mrn = desk.trip("at_border")
    post.do("read", GATE, mrn, post.weighed(mrn, 40))
    post.answer(COLLEAGUE, mrn, "misread")
    return mrn


@scene(KZ, "signature is void", ("[name=tare_g]", "15100"), REASON)
def signature_withdrawn(post, desk):
    leaver = post.enrol("kz-kgd/leaver", "customs.officer")
    post.do("equipment.register", leaver, "KZ/640TAC18", {"tare_g": 15 * T})
    post.do("registry.revoke_all", KZ_REGISTRAR, leaver, {"reason": "bribed"})
    return "KZ/640TAC18"


@scene(KZ, "awaits a second officer", REASON)
def second_retraction(post, desk):
    mrn = desk.trip()
    post.do("note", COLLEAGUE, mrn, FINDINGS)
    post.do("retract_note", COLLEAGUE, mrn, {"retracts": post.last_statement.id, **WHY})
    return mrn


@scene(KZ, "No longer in force")
def document_alert(post, desk):
    document = post.certificate(30)
    post.trip(post.wheat(30), "started")
    post.do("document.withdraw", PLANTS, document, HEALTH)
    return document


@scene(KZ, "approved producer")
def check_producers(post, desk):
    post.issue("producer", "P1", VETS, goods=[{"hs": "0202"}])
    goods = [item(BEEF, 10, "P1"), item(BEEF, 10)]
    content, _ = fold(c.UCR, c.content(gross_mass_g=30 * T, goods=goods, containers=[]), bytes)
    return post.trip(post.declare(goods=None, **content), "sealed")


@scene(KZ, "contradicted this one", REMARK)
def scale_outvoted(post, desk):
    faulty, sound = (post.enrol(f"{GATE}-{each}", "terminal") for each in (2, 3))
    mrn = desk.trip("started")
    for scale, tonnes in ((faulty, 44), (sound, 45)) * 3:
        post.do("read", scale, mrn, post.weighed(mrn, tonnes))
    return faulty


@scene(KZ, "differs from others", REMARK)
def scale_differs(post, desk):
    scale = post.enrol(f"{GATE}-4", "terminal")
    desk.post.list_scales({scale: 9_000})
    return scale


def trips_weighed_by(post, desk, number, count=1):
    scale, mrns = post.enrol(f"{GATE}-{number}", "terminal"), [desk.trip("started") for _ in range(count)]
    for mrn in mrns:
        post.do("read", scale, mrn, post.weighed(mrn, 45))
    return scale, mrns


@scene(KZ, "recalled", ("tbody [type=checkbox]", None), ("[data-step=clear]", None))
def recall_open(post, desk):
    scale, mrns = trips_weighed_by(post, desk, 5)
    desk.recall(mrns, scale)
    return scale


@scene(KZ, "interrupted", ("[data-step=resume]", None))
def recall_interrupted(post, desk):
    scale, mrns = trips_weighed_by(post, desk, 6, 2)
    desk.notes_until_outage = 2
    with suppress(ConnectionError):
        desk.recall(mrns, scale)
    return scale


@scene(KZ, "no open recall", *RESULT)
def orphaned_crossing(post, desk):
    mrn = desk.trip()
    post.do("note", COLLEAGUE, mrn, recalling_note("00" * 32, mrn))
    return mrn


@scene(CN, "may refuse goods", ("[data-name='#trucks'][value=none]", None), REASON)
def possible_refusal(post, desk):
    lot = Lot(2, post=post)
    lot.declare(1, "release", tonnes=30, mark="RFSL")
    return lot.ucr


@scene(CN, "objected", ("[value=for_good]", None))
def objection(post, desk):
    ucr = post.declare(120)
    post.do("end", KZ, post.trip(ucr, "at_border"), {"result": "returned", **HEALTH})
    post.trip(ucr, "discharged")
    return ucr


@scene(CN, "went home")
def late_findings(post, desk):
    ucr = post.declare(120)
    returned = post.trip(ucr, "at_border")
    own = post.certificate(30, "2", mrn=returned)
    post.do("end", KZ, returned, {"result": "returned", "reason_code": "vehicle_fault"})
    post.trip(ucr, "discharged")
    post.do("document.note", CN, own, FINDINGS)
    return own


@scene(CN, "stay refused", ("[value=refused]", None))
def released_since(post, desk):
    lot = Lot(1, post=post)
    for serial, event in ((2, "cancel"), (3, "release")):
        lot.declare(serial)
        lot.assign(serial, 0)
        lot.do(event, serial)
    return lot.ucr


@scene(CN, "contradict the export", ("[name='figures.goods.0.mass_g']", "30000"))
def import_conflict(post, desk):
    lot = Lot(1, post=post)
    lot.declare(4, "release", tonnes=60)
    return lot.ucr


@scene(CN, "another decision")
def shared_import_differs(post, desk):
    first, second = Lot(1, post=post), Lot(1, post=post)
    for lot in (first, second):
        lot.do("declare", 5, shared=True)
    first.do("cancel", 5)
    return first.ucr


@scene(CN, "recalled", ("[data-step=acknowledge]", None))
def recall_unacknowledged(post, desk):
    scale, mrns = trips_weighed_by(post, desk, 7)
    desk.recall(mrns, scale)
    return scale


@scene(CN, "adverse result", ("[data-step=acknowledge]", None))
def recall_adverse(post, desk):
    scale, mrns = trips_weighed_by(post, desk, 8)
    desk.of().settle(desk.recall(mrns, scale), mrns, "two tonnes more")
    return mrns[0]


@scene(KZ, "still to come", *RESULT)
def result_of_a_trip(post, desk):
    mrn = desk.trip()
    post.do("note", COLLEAGUE, mrn, {"kind": "laboratory", "pending": True})
    return mrn


@scene(KZ, "still to come", *RESULT)
def result_of_a_document(post, desk):
    document = post.certificate(30)
    post.do("document.note", COLLEAGUE, document, {"kind": "laboratory", "pending": True})
    return document


@scene(KZ, "Awaiting a second officer", ("[name=tare_g]", "15000"))
def proposed_tare(post, desk):
    post.do("equipment.register", COLLEAGUE, "KZ/640TAC18", {"tare_g": 15 * T})
    return "KZ/640TAC18"


@scene(KZ, "In dispute", ("[data-name=decision][value=returned]", None), REASON)
def decisions_differ(post, desk):
    mrn = desk.trip("offered")
    post.do("accept", CN, mrn, post.weighed(mrn, 40))
    for officer, decision in ((KZ, "handed_over"), (CN, "returned")):
        post.do("resolve", officer, mrn, {"decision": decision, **WHY})
    return mrn


def ledger():
    post = IndexedPost(phytosanitary="10", producer="02")
    agency = {"key": c.key_of(VETS).cose_key, "roles": ["agency"], "document_kinds": ["producer"]}
    post.must("registry.enrol", KZ_REGISTRAR, VETS, agency)
    return post


def enter(field, value):
    if value is None:
        field.click()
    elif field.evaluate("(field) => field.tagName") == "SELECT":
        field.select_option(**{"index" if isinstance(value, int) else "value": value})
    else:
        field.fill(value)


def test_every_code_has_a_test():
    assert set(TASK_REASONS) - set(SCENES) == {"", "signature_in_doubt"}


def test_a_signature_is_in_doubt_only_on_an_outdated_ledger_and_its_button_says_what_to_activate(computers):
    with local_console(IndexedPost(versions=founding_versions(NEWEST_ESCORT) | {"equipment": 2})) as console:
        signature_withdrawn(console.post, None)
        page = console.enter(computers, KZ, "decide")

        page.locator("#work tr", has_text="still counts that signature").locator("[data-action]").first.click()

        expect(page.locator("#decision")).to_contain_text("must first activate equipment 3")


@pytest.mark.parametrize("name", SCENES)
def test_a_tasks_row_says_why_and_its_button_ends_it(computers, name):
    officer, bring_about, says, entries = SCENES[name]
    code = name if name in TASK_REASONS else ""
    with local_console(ledger(), officer.partition("/")[0]) as console:
        subject = bring_about(console.post, RecallDesk(console.gateway))

        def is_waiting():
            rows = (row for row in console.gateway.ask("work")["work"] if row["subject"] == subject)
            return any(task["code"] == code and task["mine"] for row in rows for task in row["tasks"])

        assert is_waiting()
        page = console.enter(computers, officer, "decide")
        row = page.locator("#work tr", has=page.locator(f".queue-subject a[href$='{quote(subject, safe='')}']"))
        expect(row).to_contain_text(says)

        row.locator("td:last-child :is(a, button)").first.click()
        for selector, value in entries:
            enter(page.locator(selector), value)
        # A routine step opens at its review, and a recall's step is its own.
        if code != "check_producers" and not code.startswith("recall_"):
            page.click("[data-review]")
        expect(page.locator(".prediction:not([data-result=accepted])")).to_have_count(0)
        size = console.post.chain.size
        page.click("[data-sign]")

        wait_until(lambda: console.post.chain.size > size if code in LASTING else not is_waiting(), "the task's end")
