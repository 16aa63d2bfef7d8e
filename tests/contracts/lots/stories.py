"""The rare cases of the two tables of later events. Each story yields its trucks and their verdicts after each step."""

from comity._contracts.declaration.additions import MAX_IMPORTS
from comity._contracts.kernel.notes import notes_of
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.record import load_document
from tests.contracts import corridor as c
from tests.contracts.escort.v4.post_support import AGRO, CN, DAY, KZ, MACHINES, T
from tests.contracts.escort.v5.border_support import BEEF, PLANTS
from tests.contracts.lots.lot_support import Lot

REASON = {"reason": "as decided"}
TILES = "690721"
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
def one_truck_is_refused_until_releases_cover_its_whole_mass(post):
    lot = Lot(1, post=post)
    lot.declare(1, "cancel")
    lot.declare(2, tonnes=29.999)
    yield lot.trucks, "no"
    lot.do("release", 2)
    yield lot.trucks, "no"
    lot.declare(3, "release", tonnes=0.001)
    yield lot.trucks, "yes"


@story
def only_a_later_release_without_masses_leaves_the_question_open(post):
    lot = Lot(1, post=post)
    lot.declare(1, "release")
    lot.declare(2, "cancel")
    yield lot.trucks, "no"
    lot.declare(3, "release")
    yield lot.trucks, "not_yet"
    lot.assign(2)
    yield lot.trucks, "yes"


@story
def cover_resolves_a_lots_cancellation_unless_it_names_a_truck(post):
    lot = Lot(post=post)
    lot.declare(1, "cancel")
    lot.declare(2, "release", tonnes=30)
    yield lot.trucks, "not_yet not_yet"
    lot.declare(3, "release", tonnes=30)
    yield lot.trucks, "yes yes"
    lot.assign(1, 1)
    yield lot.trucks, "yes no"


@story
def contradicting_figures_count_against_the_named_trucks_or_else_all(post):
    lot = Lot(post=post)
    lot.declare(1, "release", tonnes=30)
    lot.declare(2, "release", tonnes=300, hs="720449")
    yield lot.trucks, "no no"
    lot.assign(2, 0)
    yield lot.trucks, "no yes"


@story
def released_imports_must_not_add_up_to_more_than_the_export(post):
    lot = Lot(1, post=post)
    lot.declare(1, "release", tonnes=30)
    lot.declare(2, tonnes=30)
    yield lot.trucks, "yes"
    lot.do("release", 2)
    yield lot.trucks, "no"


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
def a_release_under_the_same_number_frees_only_the_trucks_that_it_names(post):
    lot = Lot(post=post)
    lot.declare(1, "cancel")
    lot.assign(1, 0, 1)
    lot.declare(1, "release")
    assert lot.partners_tasks() == ["assign_import"]
    yield lot.trucks, "no no"
    lot.assign(1, 0)
    yield lot.trucks, "yes no"
    lot.assign(1, 1)
    yield lot.trucks, "no yes"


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
    yield lot.trucks, "not_shown"
    lot.trucks.append(post.trip(lot.ucr, "planned"))
    lot.assign(1, 1)
    post.do("end", KZ, lot.trucks[1], {"result": "cancelled", **REASON})
    yield lot.trucks, "no no"


@story
def releases_of_a_sample_or_of_another_truck_free_no_refused_load(post):
    lot = Lot(post=post)
    lot.declare(1, "cancel")
    lot.declare(2, "release", tonnes=60)
    lot.assign(2, 0)
    yield lot.trucks, "not_yet not_yet"
    lot.assign(1, 1)
    lot.declare(1, "release", tonnes=0.1)
    assert lot.partners_tasks() == ["assign_import"]
    yield lot.trucks, "yes no"
    lot.assign(1, 1)
    for tonnes, verdicts in ((17, "yes no"), (29, "yes yes")):
        lot.do("amend", 2, figures={"goods": [{"hs": MACHINES, "mass_g": tonnes * T}]})
        lot.do("amend", 1, figures={"goods": [{"hs": MACHINES, "mass_g": tonnes * T}]})
        yield lot.trucks, verdicts


@story
def a_trucks_other_releases_count_towards_its_load(post):
    lot = Lot(1, post=post)
    lot.declare(1, "cancel")
    lot.assign(1, 0)
    lot.declare(1, "release", tonnes=15)
    lot.assign(1, 0)
    lot.declare(2, tonnes=15)
    lot.assign(2, 0)
    lot.declare(3, "release", tonnes=1)
    yield lot.trucks, "no"
    lot.do("release", 2)
    yield lot.trucks, "yes"


@story
def the_margins_of_many_trucks_do_not_add_up_to_most_of_a_load(post):
    lot = Lot(6, post=post)
    lot.declare(1, "cancel")
    lot.assign(1, *range(6))
    lot.declare(1, "release", tonnes=164)
    lot.assign(1, *range(6))
    assert lot.partners_tasks() == ["assign_import"]
    yield lot.trucks, "not_shown " * 6
    lot.do("amend", 1, figures={"goods": [{"hs": MACHINES, "mass_g": 165 * T}]})
    yield lot.trucks, "yes " * 6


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
def later_trucks_reverse_no_verdict_when_the_export_forgets_earlier_loads(post):
    lot = Lot(0, 200, post)

    def ship(*loads):
        lot.trucks += [post.trip(lot.ucr, "discharged", mass=15 + tonnes) for tonnes in loads]

    ship(30, 5, 10, 10, 10, 10)
    for serial, (trucks, tonnes) in enumerate((([0], 14), ([1], 5), ([2, 3], 20))):
        lot.declare(serial, "cancel")
        lot.assign(serial, *trucks)
        lot.declare(serial, "release", tonnes=tonnes)
        lot.assign(serial, *trucks)
    yield lot.trucks, "no yes yes yes yes yes"
    ship(10, 10)
    yield lot.trucks, "no yes yes yes yes yes yes yes"
    # The fourth truck shares its release with one whose load is no longer on record.
    ship(10)
    yield lot.trucks, "no yes yes not_shown yes yes yes yes yes"
    lot.assign(2)
    yield lot.trucks, "no yes yes yes yes yes yes yes yes"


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
def without_a_net_mass_a_short_release_may_lack_only_packaging(post):
    lot = Lot(0, 1, post)
    lot.ucr = post.declare(30, goods=[{"hs": MACHINES, "description": "machines"}])
    lot.trucks.append(post.trip(lot.ucr, "discharged"))
    lot.declare(1, "cancel")
    lot.assign(1, 0)
    lot.declare(1, "release", tonnes=1)
    yield lot.trucks, "no"
    for tonnes, verdict in ((27, "not_shown"), (29, "yes")):
        lot.do("amend", 1, figures={"goods": [{"hs": MACHINES, "mass_g": tonnes * T}]})
        yield lot.trucks, verdict


@story
def uneven_packaging_and_a_shared_release_leave_a_refusal_to_the_partner(post):
    lot = Lot(post=post)
    post.correct(lot.ucr, 60, item={"mass_g": 45 * T})
    lot.declare(1, "cancel")
    lot.assign(1, 0)
    refusal = post.declaration(lot.ucr).imports[0].since_statement
    lot.declare(1, "release", tonnes=18)
    yield lot.trucks, "not_shown yes"
    lot.do("amend", 1, figures={"goods": [{"hs": MACHINES, "mass_g": 10 * T}]})
    yield lot.trucks, "no yes"
    lot.declare(2, "release", tonnes=1)
    lot.assign(2, 0, 1)
    yield lot.trucks, "no yes"
    lot.do("amend", 2, figures={"goods": [{"hs": MACHINES, "mass_g": 35 * T}]})
    assert lot.partners_tasks() == ["assign_import"]
    yield lot.trucks, "not_shown yes"
    lot.assign(1, cancellation=refusal)
    assert lot.partners_tasks() == []
    yield lot.trucks, "yes yes"


@story
def a_release_that_states_only_some_masses_proves_no_shortfall(post):
    lot = Lot(1, post=post)
    lot.declare(1, "cancel")
    lot.assign(1, 0)
    lot.declare(1, "release")
    lot.do("amend", 1, figures={"goods": [{"hs": MACHINES, "mass_g": T}, {"hs": MACHINES}]})
    yield lot.trucks, "not_shown"


@story
def another_trucks_load_proves_no_shortfall(post):
    lot = Lot(post=post)
    lot.declare(1, "cancel")
    lot.assign(1, 0, 1)
    lot.declare(1, "release", tonnes=2)
    lot.assign(1, 0, 1)
    lot.declare(2, "release", tonnes=29)
    lot.assign(2, 0)
    assert lot.partners_tasks() == ["assign_import"]
    yield lot.trucks, "not_shown no"


@story
def a_reused_number_may_be_another_trucks_until_the_whole_lot_is_released(post):
    lot = Lot(1, 35, post)
    lot.trucks.append(post.trip(lot.ucr, "discharged", mass=20))
    lot.declare(1, "cancel", tonnes=5)
    lot.assign(1, 1)
    lot.declare(1, "release", tonnes=30)
    yield lot.trucks, "yes not_shown"
    assert lot.partners_tasks() == ["assign_import"]
    lot.do("amend", 1, figures={"goods": [{"hs": MACHINES, "mass_g": 35 * T}]})
    yield lot.trucks, "yes yes"


@story
def a_reused_number_may_be_another_trucks_until_its_release_names_one(post):
    lot = Lot(post=post)
    goods = [{"hs": hs, "description": "goods", "mass_g": 30 * T} for hs in (MACHINES, TILES)]
    post.amend_declaration(lot.ucr, post.content(60, goods=goods))
    post.recognise(lot.ucr)
    lot.declare(1, "cancel", tonnes=30)
    lot.assign(1, 1)
    lot.declare(1, "release", tonnes=30, hs=TILES)
    yield lot.trucks, "yes not_shown"
    assert lot.partners_tasks() == ["assign_import"]
    lot.assign(1, 0)
    yield lot.trucks, "yes no"
    lot.assign(1, 1)
    yield lot.trucks, "yes yes"


@story
def a_release_that_names_its_truck_ends_a_refusal_before_a_second_cancellation(post):
    lot = Lot(post=post)
    lot.declare(1, "cancel")
    lot.assign(1, 1)
    lot.declare(1, "cancel")
    lot.declare(1, "release", tonnes=30)
    lot.assign(1, 1)
    yield lot.trucks, "not_yet not_yet"
    lot.assign(1)
    yield lot.trucks, "yes yes"


@story
def emptying_one_refusal_does_not_turn_its_release_to_another(post):
    lot = Lot(post=post)
    for truck in (0, 1):
        lot.declare(1, "cancel")
        lot.assign(1, truck)
    lot.declare(1, "release", tonnes=30)
    lot.assign(1)
    assert lot.partners_tasks() == ["assign_import"]
    yield lot.trucks, "not_shown yes"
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
def a_truck_that_was_refused_twice_is_freed_by_one_release_that_names_it(post):
    lot = Lot(post=post)
    for _ in range(2):
        lot.declare(1, "cancel")
        lot.assign(1, 0)
    lot.declare(1, "release", tonnes=30)
    yield lot.trucks, "not_shown yes"
    lot.assign(1, 0)
    assert lot.partners_tasks() == []
    yield lot.trucks, "yes yes"


@story
def emptying_a_second_cancellation_leaves_the_question_about_the_release_open(post):
    lot = Lot(post=post)
    lot.declare(1, "cancel")
    lot.assign(1, 0)
    lot.declare(1, "cancel")
    lot.declare(1, "release", tonnes=30)
    lot.assign(1)
    assert lot.partners_tasks() == ["assign_import"]
    yield lot.trucks, "not_shown yes"
    lot.assign(1, 0)
    yield lot.trucks, "yes yes"
