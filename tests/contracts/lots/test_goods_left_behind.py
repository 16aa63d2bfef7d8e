"""Whether goods have stayed at home depends on the truck's mass, and not on the statements that have changed it."""

from itertools import permutations
from random import Random

import pytest

from comity._contracts.declaration.objections import load_objections
from comity._contracts.kernel.working_set import WorkingSet
from tests.support.harnesses.memory_post import CN, GATE, KZ, WHY, MemoryPost, T
from tests.support.lots.checks import verdict
from tests.support.lots.mishaps import BREAKDOWN, HEALTH

LOADED_G = 45 * T  # with the vehicle
DATA_ERROR = {"reason_code": "data_error"}
FINDINGS = {"kind": "laboratory", "result": "findings"}
SAMPLE = {"kind": "laboratory", "pending": True}


def lot_with_truck(stage, **options):
    post = MemoryPost()
    ucr = post.declare(120)
    return post, ucr, post.trip(ucr, stage, **options)


def has_objection(post, ucr):
    return load_objections(WorkingSet(post.state), ucr).total > 0


def amend(post, mrn, mass_g, reason):
    post.do("amend", KZ, mrn, {"mass_g": mass_g, **reason})


def answer_a_scale(post, mrn, mass_g, reason):
    post.do("read", GATE, mrn, {"mass_g": mass_g})
    numbers = [each["number"] for each in post.view(mrn)["finding_details"] if each["open"]]
    post.do("answer", KZ, mrn, {"findings": numbers, "verdict": "confirmed", **reason})


def resume(post, mrn, mass_g, reason):
    post.do("incident", KZ, mrn, {"code": "customs_hold"})
    post.do("resume", KZ, mrn, {"mass_g": mass_g, **reason})


def resume_after_a_scale(post, mrn, mass_g, reason):
    post.do("read", GATE, mrn, {"mass_g": mass_g})
    post.do("incident", KZ, mrn, {"code": "customs_hold"})
    post.do("resume", KZ, mrn, reason)


def rule(post, mrn, signers, result="handed_over", **terms):
    terms |= {"result": result, "happened_ms": post.now_ms}
    for who, reason in signers:
        post.do("rule", who, mrn, terms | reason)


def both_sides(reason):
    return [(KZ, reason), (CN, reason)]


@pytest.mark.parametrize("count", [30, 600], ids=["few", "many"])
def test_findings_count_exactly_if_the_truck_is_lighter_than_it_has_been(count):
    for seed in range(count):
        random = Random(seed)
        post, ucr, mrn = lot_with_truck("at_border")
        masses_g = [LOADED_G]
        findings_at = random.randrange(4)
        for step in range(4):
            if step == findings_at:
                post.do("note", CN, mrn, FINDINGS)
            if step < 3:
                masses_g.append(random.choice([each * T for each in (39, 42, 45, 48) if each * T != masses_g[-1]]))
                change = random.choice((amend, answer_a_scale, resume, resume_after_a_scale))
                change(post, mrn, masses_g[-1], random.choice((DATA_ERROR, WHY, {"reason_code": "natural_change"})))

        is_lighter = [mass_g < max(masses_g[: step + 1]) for step, mass_g in enumerate(masses_g)]
        assert has_objection(post, ucr) == any(is_lighter[findings_at:]), seed


def test_many_amendments_do_not_hide_a_corrected_mass():
    post, ucr, mrn = lot_with_truck("at_border")
    for number in range(26):
        if number == 12:
            amend(post, mrn, 35 * T, DATA_ERROR)
        post.do("amend", KZ, mrn, {"limit_s": 7200 + number, **WHY})

    post.do("note", CN, mrn, FINDINGS)

    assert verdict(post, post.trip(ucr, "discharged")) == "not_yet"


@pytest.mark.parametrize("other", [{"reason_code": "quantity_differs"}, {"reason": "less"}, DATA_ERROR, WHY])
def test_the_graver_reason_of_a_ruling_counts_whoever_signs_first(other):
    for signers in permutations([(CN, HEALTH), (KZ, other)]):
        post, ucr, mrn = lot_with_truck("offered")

        rule(post, mrn, signers, goods_g=20 * T)

        assert verdict(post, post.trip(ucr, "discharged")) == "not_yet"


@pytest.mark.parametrize(("goods_g", "expected"), [(20 * T, True), (30 * T - 50_000, False)])
def test_a_ruling_leaves_goods_behind_only_beyond_the_tolerance(goods_g, expected):
    post, ucr, mrn = lot_with_truck("offered")
    post.do("note", CN, mrn, FINDINGS)

    rule(post, mrn, both_sides(DATA_ERROR), goods_g=goods_g)

    assert has_objection(post, ucr) == expected


def test_a_mass_that_is_corrected_abroad_leaves_nothing_at_home():
    post, ucr, mrn = lot_with_truck("handed_over")
    post.do("note", CN, mrn, SAMPLE)

    post.do("amend", CN, mrn, {"mass_g": 43 * T, **DATA_ERROR})
    post.do("note", CN, mrn, FINDINGS)

    assert not has_objection(post, ucr)


def test_repeating_the_mass_without_a_reason_leaves_a_shortage_innocent():
    post, ucr, mrn = lot_with_truck("at_border")
    amend(post, mrn, 44 * T, {"reason_code": "natural_change"})
    post.do("incident", KZ, mrn, {"code": "accident"})

    post.do("resume", KZ, mrn, {"mass_g": 44 * T})

    assert not has_objection(post, ucr)


def test_a_shortage_that_is_taken_back_is_no_objection():
    post, ucr, mrn = lot_with_truck("at_border")
    answer_a_scale(post, mrn, 35 * T, WHY)

    amend(post, mrn, LOADED_G, {"reason": "an axle was off the scale"})
    post.do("note", CN, mrn, FINDINGS)

    assert not has_objection(post, ucr)


@pytest.mark.parametrize("first_reason", [DATA_ERROR, WHY], ids=["corrected", "gained"])
def test_a_higher_mass_does_not_offset_goods_that_are_taken_off_later(first_reason):
    post, ucr, mrn = lot_with_truck("at_border")
    amend(post, mrn, 48 * T, first_reason)

    amend(post, mrn, LOADED_G, HEALTH)

    assert has_objection(post, ucr)


@pytest.mark.parametrize("has_shares", [True, False])
@pytest.mark.parametrize("has_findings", [True, False])
def test_goods_that_are_exchanged_for_another_exports_count_for_their_own(has_findings, has_shares):
    post, ucr, mrn = lot_with_truck("at_border")
    other = post.declare(30)
    if has_findings:
        post.do("note", CN, mrn, FINDINGS)
    shares = {"shares": [{"ucr": ucr, "mass_g": 20 * T}, {"ucr": other, "mass_g": 10 * T}]} if has_shares else {}

    amend(post, mrn, LOADED_G, {"declarations": [ucr, other], **shares, **DATA_ERROR})

    assert [has_objection(post, each) for each in (ucr, other)] == [has_findings, False]


def test_a_loss_from_before_the_activation_counts():
    post = MemoryPost(11)
    ucr = post.declare(120)
    mrn = post.trip(ucr, "at_border")
    amend(post, mrn, 35 * T, WHY)
    post.under("declaration", 7)
    post.under("escort", 12)

    post.do("note", CN, mrn, FINDINGS)

    assert has_objection(post, ucr)


@pytest.mark.parametrize("order", [1, -1], ids=["before the cancellation", "after it"])
@pytest.mark.parametrize(("note", "expected"), [(FINDINGS, "not_yet"), (SAMPLE, "yes")])
def test_a_cancelled_trip_counts_only_with_findings(order, note, expected):
    post, ucr, mrn = lot_with_truck("started")
    post.do("undo", KZ, mrn, {"statement": post.last_statement.id, **WHY})

    for event, who, payload in [("note", CN, note), ("end", KZ, {"result": "cancelled", **BREAKDOWN})][::order]:
        post.do(event, who, mrn, payload)

    assert verdict(post, post.trip(ucr, "discharged")) == expected


@pytest.mark.parametrize(("order", "expected"), [(1, True), (-1, False)], ids=["after findings", "before them"])
def test_a_lighter_load_before_the_start_counts_only_after_findings(order, expected):
    post, ucr, mrn = lot_with_truck("sealed")

    for event, who, payload in [("note", CN, FINDINGS), ("amend", KZ, {"mass_g": 35 * T, **DATA_ERROR})][::order]:
        post.do(event, who, mrn, payload)

    assert has_objection(post, ucr) == expected


@pytest.mark.parametrize(
    ("result", "reason", "has_findings", "expected"),
    [
        ("returned", HEALTH, False, "not_yet"),
        ("returned", BREAKDOWN, True, "not_yet"),
        ("returned", BREAKDOWN, False, "yes"),
        ("handed_over", HEALTH, True, "yes"),
    ],
)
def test_a_trip_on_paper_counts_like_any_other(result, reason, has_findings, expected):
    post, ucr, mrn = lot_with_truck("planned", on_paper=True)
    post.wait(3600)
    handover = {"handed_over_ms": post.now_ms - 1_800_000} if result == "returned" else {}

    rule(post, mrn, both_sides(reason), result, goods_g=30 * T, **handover)
    if has_findings:
        post.do("note", CN, mrn, FINDINGS)

    assert verdict(post, post.trip(ucr, "discharged")) == expected


@pytest.mark.parametrize(("mass_g", "status"), [(10 * T, "missing"), (100_000, "lost")])
def test_a_whole_export_that_is_ruled_away_counts_however_small(mass_g, status):
    post = MemoryPost()
    ucr, other = post.declare(120), post.declare(120)
    rest = {"ucr": other, "mass_g": 30 * T - mass_g}
    mrn = post.trip([ucr, other], "offered", load={"shares": [{"ucr": ucr, "mass_g": mass_g}, rest]})
    lost = {"ucr": ucr, "mass_g": mass_g, "status": "lost", "abroad": False}
    terms = {"shares": [rest]} if status == "missing" else {"account": [rest | {"status": "crossed"}, lost]}

    rule(post, mrn, both_sides(HEALTH), **terms)

    assert [has_objection(post, each) for each in (ucr, other)] == [True, False]


def test_a_shortage_passes_to_the_export_that_replaces_a_wrong_one():
    post, wrong, mrn = lot_with_truck("at_border")
    ucr = post.declare(120)
    amend(post, mrn, 35 * T, DATA_ERROR)
    post.do("amend", KZ, mrn, {"declarations": [ucr], **DATA_ERROR})

    post.do("note", CN, mrn, FINDINGS)

    assert [has_objection(post, each) for each in (wrong, ucr)] == [False, True]
    assert WorkingSet(post.state).row(f"shortages/{mrn}") == (ucr, 10 * T)


def test_adding_goods_leaves_none_behind():
    post, ucr, mrn = lot_with_truck("at_border")
    other = post.declare(120)
    shares = [{"ucr": ucr, "mass_g": 30 * T}, {"ucr": other, "mass_g": 5 * T}]

    amend(post, mrn, 50 * T - 20_000, {"declarations": [ucr, other], "reason": "five tonnes more", "shares": shares})

    assert not has_objection(post, ucr)


@pytest.mark.parametrize(
    ("note", "reason", "expected"),
    [(FINDINGS, WHY, True), (SAMPLE, HEALTH, True), (SAMPLE, {"reason_code": "inspection"}, False)],
)
def test_a_mass_below_the_estimate_counts_with_findings_or_for_health(note, reason, expected):
    post, ucr, mrn = lot_with_truck("at_border", load={"mass_g": None, "estimate_g": 30 * T})
    post.do("note", CN, mrn, note)

    amend(post, mrn, 35 * T, {"tare_g": 15 * T, **reason})

    assert has_objection(post, ucr) == expected
