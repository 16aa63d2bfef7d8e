"""The rare cases of the two tables of later events. Each story yields its trucks and their verdicts after each step."""

from comity._contracts.declaration.additions import MAX_IMPORTS
from comity._contracts.kernel.notes import notes_of
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.record import load_document
from tests.support.contracts import corridor as c
from tests.support.contracts.documents import BEEF, PLANTS
from tests.support.harnesses.memory_post import AGRO, CN, DAY, KZ, MACHINES, T
from tests.support.lots.lot import Lot

REASON = {"reason": "as decided"}
STORIES = []
# Tests set this limit, so that an export forgets its first loads without 64 further trips.
FEW_LOADS_KEPT = ("comity._contracts.declaration.consignment.MAX_GONE_KEPT", 6)


def story(function):
    STORIES.append(function)
    return function


def note(post, who, document, result, **more):
    post.do("document.note", who, document, {"kind": "certificate", "result": result, **more})


def last_note(post, document):
    return notes_of(load_document(WorkingSet(post.state), document).notes)[-1].statement


@story
def the_manuals_lot_is_refused_and_freed(post):
    lot = Lot(3, post=post)
    for serial in (1, 3):
        lot.declare(serial, "release", tonnes=30)
    yield lot.trucks, "yes yes yes"
    lot.declare(2, "cancel", tonnes=30)
    assert lot.partners_tasks() == ["assign_import"]
    yield lot.trucks, "not_yet not_yet not_yet"
    lot.assign(2, 1)
    assert lot.partners_tasks() == []
    yield lot.trucks, "yes no yes"
    lot.declare(4, "release", tonnes=30)
    assert lot.partners_tasks() == ["assign_import"]
    yield lot.trucks, "yes no yes"
    lot.assign(2)
    assert lot.partners_tasks() == []
    yield lot.trucks, "yes yes yes"


@story
def only_the_exact_mass_of_an_unchanged_export_settles_a_typing_error(post):
    lot = Lot(1, post=post)
    lot.declare(1, "cancel")
    yield lot.trucks, "no"
    lot.declare(2, tonnes=30)
    yield lot.trucks, "not_yet"
    lot.do("release", 2)
    for mass_g, verdict in ((30 * T - 1, "not_yet"), (30 * T + 1, "not_yet"), (30 * T, "yes")):
        lot.do("amend", 2, figures={"goods": [{"hs": MACHINES, "mass_g": mass_g}]})
        yield lot.trucks, verdict
    post.correct(lot.ucr, 30, consignor="Other LLP")
    yield lot.trucks, "not_yet"


@story
def no_mass_settles_a_cancellation_in_a_lot(post):
    lot = Lot(post=post)
    lot.declare(1, "cancel")
    lot.declare(2, "release", tonnes=60)
    yield lot.trucks, "not_yet not_yet"


@story
def no_mass_settles_a_direct_return(post):
    lot = Lot(1, post=post)
    lot.declare(1, "release", tonnes=30)
    lot.declare(2)
    lot.do("cancel", 2, receipt={"code": "return"})
    yield lot.trucks, "not_yet"
    lot.assign(2, 0)
    yield lot.trucks, "no"


@story
def a_truck_that_was_refused_twice_is_taken_off_both_cancellations(post):
    lot = Lot(post=post)
    for _ in range(2):
        lot.declare(1, "cancel")
        lot.assign(1, 0, 1)
    lot.declare(1, "release", tonnes=60)
    lot.assign(1, 0, 1)
    for cancellation in lot.cancellations():
        yield lot.trucks, "no no"
        lot.assign(1, 1, cancellation=cancellation)
    yield lot.trucks, "yes no"


@story
def a_refusal_outlasts_the_exports_list_of_loads(post):
    lot = Lot(1, 210, post)
    lot.declare(1, "cancel")
    lot.assign(1, 0)
    lot.trucks += [post.trip(lot.ucr, "discharged") for _ in range(6)]
    for serial in range(2, 9):
        assert lot.partners_tasks() == []
        lot.declare(serial, "release")
    assert lot.partners_tasks() == ["assign_import"]
    yield lot.trucks, "no" + " not_yet" * 6


@story
def contradicting_figures_count_against_no_truck(post):
    lot = Lot(post=post)
    lot.declare(1, "release", tonnes=30)
    lot.declare(2, "release", tonnes=300, hs="720449")
    yield lot.trucks, "yes yes"
    lot.assign(2, 0)
    yield lot.trucks, "yes yes"


@story
def released_imports_may_add_up_to_more_than_the_export(post):
    lot = Lot(1, post=post)
    lot.declare(1, "release", tonnes=30)
    lot.declare(2, tonnes=30)
    yield lot.trucks, "yes"
    lot.do("release", 2)
    yield lot.trucks, "yes"


@story
def only_an_approved_destruction_refuses_the_goods(post):
    lot = Lot(1, post=post)
    lot.declare(1, "release", tonnes=30, mark="WHSE")
    lot.declare(2, tonnes=30, mark="RFSL")
    yield lot.trucks, "yes"
    lot.do("release", 2)
    yield lot.trucks, "no"
    lot.declare(3, "release", tonnes=2, mark="XWHS")
    yield lot.trucks, "not_yet"


@story
def a_refusal_outlasts_a_long_list_of_imports(post):
    lot = Lot(post=post)
    lot.declare(0, "cancel")
    lot.assign(0, 0)
    for serial in range(1, MAX_IMPORTS + 2):
        lot.declare(serial)
    yield lot.trucks, "no yes"


@story
def only_its_own_authority_ends_a_suspension_and_only_after_the_expiry(post):
    document = post.certificate(30)
    trucks = [post.trip(post.wheat(30), "discharged")]
    post.do("document.suspend", PLANTS, document, REASON)
    note(post, KZ, document, "satisfactory")
    post.wait(91 * DAY)
    note(post, CN, document, "satisfactory")
    note(post, KZ, document, "satisfactory", pending=True)
    yield trucks, "no"
    note(post, KZ, document, "satisfactory", settles=last_note(post, document))
    yield trucks, "yes"
    post.do("document.withdraw_recognition", CN, document, REASON)
    note(post, CN, document, "satisfactory")
    yield trucks, "no"


@story
def findings_outlast_a_replacement_and_spare_the_trucks_after_it(post):
    forged = post.certificate(60)
    ucr = post.wheat(60)
    trucks = [post.trip(ucr, "discharged")]
    post.certificate(60, "2", replaces=forged)
    trucks.append(post.trip(ucr, "discharged"))
    yield trucks, "yes yes"
    post.amend_declaration(ucr, post.declaration(ucr).content.payload() | {"consignor": "Other LLP"})
    post.recognise(ucr)
    note(post, CN, forged, "findings")
    yield trucks, "no yes"
    for _ in range(64):
        post.do("document.note", CN, forged, {"kind": "remark"})
    yield trucks, "not_shown yes"


@story
def an_approval_is_judged_as_of_the_crossing_while_its_history_reaches_back(post):
    plant = post.issue("producer", "KZ-77", KZ)
    ucr = post.declare(60, hs=BEEF, item={"producer": {"registration": "KZ-77"}})
    trucks = [post.trip(ucr, "discharged"), post.trip(ucr, "started")]
    note(post, CN, plant, "findings")
    post.do("document.suspend_recognition", CN, plant, REASON)
    yield trucks, "yes no"
    for _ in range(16):
        post.do("document.resume_recognition", CN, plant, REASON)
        post.do("document.suspend_recognition", CN, plant, REASON)
    yield trucks, "not_shown no"


@story
def a_lots_suspension_concerns_the_trucks_that_have_yet_to_cross(post):
    lot = Lot(1, 60, post)
    trucks = [*lot.trucks, post.trip(lot.ucr, "started")]
    post.do("declaration.suspend_recognition", CN, lot.ucr, c.decision())
    yield trucks, "yes no"
    post.do("declaration.withdraw_recognition", CN, lot.ucr, c.decision())
    yield trucks, "no no"


@story
def a_mistyped_mass_and_an_overtaken_request_are_resolved(post):
    lot = Lot(1, post=post)
    post.correct(lot.ucr, 3)
    post.correct(lot.ucr, 4)
    yield lot.trucks, "no"
    post.correct(lot.ucr, 30)
    post.do("declaration.request_invalidation", AGRO, lot.ucr, REASON)
    yield lot.trucks, "not_yet"
    post.clear(lot.ucr)
    yield lot.trucks, "yes"


@story
def lowering_the_net_mass_covers_no_refusal(post):
    lot = Lot(post=post)
    lot.declare(1, "cancel")
    lot.declare(2, "release", tonnes=30)
    post.correct(lot.ucr, 60, item={"mass_g": 30_000_000})
    yield lot.trucks, "not_yet not_yet"


@story
def a_replacement_for_other_goods_ends_no_withdrawal(post):
    forged = post.certificate(90)
    other = post.wheat(30)
    trucks = [post.trip(post.wheat(30), "discharged")]
    post.do("document.withdraw_recognition", CN, forged, REASON)
    second = post.certificate(90, "2", replaces=forged, ucr=other)
    yield trucks, "no"
    barley = post.certificate(90, "3", replaces=second, goods=[{"hs": "1003"}])
    yield trucks, "no"
    post.certificate(90, "4", replaces=barley)
    yield trucks, "yes"


@story
def a_refused_number_may_go_to_a_trip_that_has_yet_to_load(post):
    lot = Lot(1, 90, post)
    lot.declare(1, "cancel")
    lot.assign(1, 0)
    lot.declare(1, "release")
    assert lot.partners_tasks() == ["assign_import"]
    yield lot.trucks, "no"
    lot.trucks.append(post.trip(lot.ucr, "planned"))
    lot.assign(1, 1)
    post.do("end", KZ, lot.trucks[1], {"result": "cancelled", **REASON})
    yield lot.trucks, "no no"


@story
def an_awaited_result_on_a_certificate_leaves_the_verdict_open(post):
    document = post.certificate(30)
    trucks = [post.trip(post.wheat(30), "discharged")]
    note(post, CN, document, None, pending=True)
    record = load_document(WorkingSet(post.state), document)
    assert [(task.event, task.by) for task in post.tasks("document", record)] == [("note", "cn-gacc")]
    yield trucks, "not_yet"
    note(post, CN, document, "satisfactory", settles=last_note(post, document))
    yield trucks, "yes"


@story
def a_light_truck_hides_neither_in_a_lowered_net_mass_nor_in_the_release_of_others(post):
    lot = Lot(0, 65, post)
    lot.trucks = [post.trip(lot.ucr, "discharged", mass=15 + tonnes) for tonnes in (5, 30, 30)]
    post.correct(lot.ucr, 65, item={"mass_g": 60 * T})
    lot.declare(1, "cancel")
    lot.declare(2, "release", tonnes=60)
    yield lot.trucks, "not_yet not_yet not_yet"
    lot.assign(1, 0)
    lot.assign(2, 1, 2)
    lot.declare(1, "release", tonnes=0.1)
    lot.assign(1, 0, 1, 2)
    yield lot.trucks, "no yes yes"


@story
def emptying_one_refusal_does_not_turn_its_release_to_another(post):
    lot = Lot(post=post)
    for truck in (0, 1):
        lot.declare(1, "cancel")
        lot.assign(1, truck)
    lot.declare(1, "release", tonnes=30)
    lot.assign(1)
    assert lot.partners_tasks() == ["assign_import"]
    yield lot.trucks, "no yes"
    lot.assign(1, 1)
    yield lot.trucks, "no yes"


@story
def the_release_after_an_emptied_refusal_does_not_reach_an_earlier_one(post):
    lot = Lot(post=post)
    for truck in (0, 1):
        lot.declare(1, "cancel")
        lot.assign(1, truck)
    lot.assign(1)
    lot.declare(1, "release", tonnes=30)
    yield lot.trucks, "no yes"


@story
def emptying_a_second_cancellation_leaves_the_question_about_the_release_open(post):
    lot = Lot(post=post)
    lot.declare(1, "cancel")
    lot.assign(1, 0)
    lot.declare(1, "cancel")
    lot.declare(1, "release", tonnes=30)
    lot.assign(1)
    assert lot.partners_tasks() == ["assign_import"]
    yield lot.trucks, "no yes"
    lot.assign(1, cancellation=lot.cancellations()[0])
    yield lot.trucks, "yes yes"
