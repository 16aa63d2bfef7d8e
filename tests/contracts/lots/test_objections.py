"""After an objection to an export's goods, a truck that may have them waits until the importing side frees it."""

from dataclasses import replace

import pytest

from comity._contracts.proofs.certificate import parse_certificate
from comity.verify import Context, audit, verify, verify_file
from tests.support.contracts.customs import colleague
from tests.support.contracts.documents import PLANTS
from tests.support.contracts.freight import crossing_certificate
from tests.support.harnesses.chained_post import ChainedPost, found_without_rows
from tests.support.harnesses.memory_post import AGRO, CN, CN_SYSTEM, FAR, GATE, KZ, MACHINES, WHEAT, WHY, MemoryPost, T
from tests.support.harnesses.signed_chain import POLICY
from tests.support.lots.checks import routine_obstacle, verdict
from tests.support.lots.lot import number
from tests.support.lots.mishaps import BREAKDOWN, HEALTH, MISHAPS, LotWithMishap, free, freeing, freeing_tasks
from tests.support.lots.objections import refuse, turn_back

FREE = "declaration.free_trucks"


def broken_promises(seeds, escort=12):
    lots = (LotWithMishap(MemoryPost(escort, phytosanitary="10"), seed) for seed in seeds)
    return {promise for lot in lots for promise in lot.play()}


@pytest.mark.parametrize("count", [len(MISHAPS), 30 * len(MISHAPS)], ids=["few", "many"])
def test_objected_goods_get_a_yes_only_under_a_new_export(count):
    assert broken_promises(range(count)) <= {"yes under a new export"}


def test_the_model_finds_the_faults_of_escort_11():
    assert broken_promises(range(len(MISHAPS)), escort=11) >= {"yes with objected goods", "an honest truck is stuck"}


def test_china_is_asked_if_a_later_release_names_a_refused_truck():
    post = MemoryPost()
    ucr = post.declare(300)
    refuse(post, ucr, mrn := post.trip(ucr, "discharged"))
    post.do("declaration.declare_import", CN_SYSTEM, ucr, {"number": number(2)})
    post.do("declaration.assign_import", CN_SYSTEM, ucr, {"number": number(2), "movements": [mrn]})

    def asked(post):
        return [
            task.about for task in post.tasks("declaration", post.declaration(ucr)) if task.code == "released_since"
        ]

    assert asked(post) == []
    post.do("declaration.release_import", CN_SYSTEM, ucr, {"number": number(2)})
    assert asked(post) == [number(1)]

    confirmed, lifted = post.fork(), post.fork()
    confirmed.do("declaration.note", CN, ucr, {"kind": "remark", "note": f"A part stays refused under {number(1)}."})
    lifted.do("declaration.assign_import", CN, ucr, {"number": number(1), "movements": [], "frees": [mrn]})

    assert (asked(confirmed), verdict(confirmed, mrn)) == ([], "no")
    assert (asked(lifted), verdict(lifted, mrn)) == ([], "yes")


def lot_with_return(post=None):
    post = post or MemoryPost()
    ucr = post.declare(300)
    turn_back(post, ucr)
    return post, ucr


@pytest.mark.parametrize(
    ("reason", "expected"),
    [
        (HEALTH, "not_yet"),
        ({"reason_code": "trader_request"}, "not_yet"),
        ({"reason": "the wheat smells"}, "not_yet"),
        (BREAKDOWN, "yes"),
        ({"reason_code": "outage"}, "yes"),
    ],
)
def test_only_a_technical_reason_is_no_objection(reason, expected):
    post = MemoryPost()
    ucr = post.declare(90)
    earlier = post.trip(ucr, "discharged")

    turn_back(post, ucr, reason)

    assert verdict(post, post.trip(ucr, "discharged")) == expected
    assert verdict(post, earlier) == "yes"


def test_a_ruling_objects_if_either_side_does():
    post = MemoryPost()
    ucr = post.declare(90)
    mrn = post.trip(ucr, "offered")
    terms = {"result": "returned", "happened_ms": post.now_ms}

    post.do("rule", CN, mrn, terms | HEALTH)
    post.do("rule", KZ, mrn, terms | BREAKDOWN)

    assert verdict(post, post.trip(ucr, "discharged")) == "not_yet"


def test_the_task_says_what_the_objection_was():
    post = MemoryPost()
    ucr = post.declare(90)
    returned = turn_back(post, ucr)
    assert not freeing_tasks(post, ucr)

    post.trip(ucr, "handed_over")

    (task,) = freeing_tasks(post, ucr)
    assert task.by == "cn-gacc"
    assert task.detail == f"goods of {returned} were sent home (health)"


def test_a_freeing_stops_at_the_handover_that_its_signer_saw():
    post, ucr = lot_with_return()
    first, seen = post.trip(ucr, "discharged"), post.trip(ucr, "discharged")
    payload = freeing(post, ucr)
    unseen = post.trip(ucr, "discharged")

    post.do(FREE, CN, ucr, payload)

    assert [verdict(post, mrn) for mrn in (first, seen, unseen)] == ["yes", "yes", "not_yet"]
    assert post.say(FREE, CN, ucr, payload | {"handover": first}) == "nothing_changes"


def test_a_freeing_that_has_missed_an_objection_is_rejected():
    post, ucr = lot_with_return()
    mrn = post.trip(ucr, "discharged")
    payload = freeing(post, ucr, close=True)

    turn_back(post, ucr)

    assert post.say(FREE, CN, ucr, payload) == "objections_differ"
    assert verdict(post, mrn) == "not_yet"


@pytest.mark.parametrize("who", [KZ, AGRO, FAR])
def test_only_the_importing_sides_customs_free_a_truck(who):
    post, ucr = lot_with_return()
    mrn = post.trip(ucr, "discharged")

    assert post.say(FREE, who, ucr, freeing(post, ucr)) in ("side_not_allowed", "role_not_allowed")
    assert verdict(post, mrn) == "not_yet"


def test_the_named_truck_must_have_crossed_with_this_export():
    post, ucr = lot_with_return()
    for mrn in (post.trip(ucr, "offered"), post.trip(post.declare(), "discharged")):
        assert post.say(FREE, CN, ucr, {"objections": 1, "handover": mrn}) == "declaration_not_carried"


def test_closed_objections_need_no_further_signature_until_a_new_one():
    post, ucr = lot_with_return()
    free(post, ucr, close=True)
    after_closing = post.trip(ucr, "discharged")

    turn_back(post, ucr)

    assert verdict(post, post.trip(ucr, "discharged")) == "not_yet"
    assert verdict(post, after_closing) == "yes"


def test_a_further_refused_truck_counts_again():
    post = MemoryPost()
    ucr = post.declare(120)
    first, second = post.trip(ucr, "handed_over"), post.trip(ucr, "handed_over")
    refuse(post, ucr, first)
    other = post.trip(ucr, "discharged")
    free(post, ucr, close=True)
    assert verdict(post, other) == "yes"

    post.do("declaration.assign_import", CN, ucr, {"number": number(1), "movements": sorted((first, second))})

    assert verdict(post, other) == "not_yet"
    free(post, ucr)
    assert [verdict(post, mrn) for mrn in (first, second, other)] == ["no", "no", "yes"]


def test_a_stopped_document_counts_once_and_the_next_one_again():
    post = MemoryPost(phytosanitary="10")
    cited, ucr = post.certificate(300), post.wheat(300)
    spares = [post.certificate(300, serial) for serial in "23"]
    post.do("document.withdraw", PLANTS, cited, HEALTH)
    post.do("document.present", AGRO, spares[0], {"ucr": ucr})
    post.trip(ucr, "discharged")
    free(post, ucr, close=True)
    assert verdict(post, post.trip(ucr, "discharged")) == "yes"

    post.do("document.present", AGRO, spares[1], {"ucr": ucr})
    post.do("document.withdraw", PLANTS, spares[0], HEALTH)

    assert verdict(post, post.trip(ucr, "discharged")) == "not_yet"


def test_an_awaited_result_is_no_objection():
    post = MemoryPost(phytosanitary="10")
    document, ucr = post.certificate(90), post.wheat(90)
    post.do("document.note", CN, document, {"kind": "laboratory", "pending": True})
    result = {"kind": "laboratory", "result": "satisfactory", "settles": post.last_statement.id}
    mrn = post.trip(ucr, "discharged")

    post.do("document.note", CN, document, result)

    assert verdict(post, mrn) == "yes"


def test_a_spare_certificate_does_not_evade_an_awaited_result():
    post = MemoryPost(phytosanitary="10")
    cited, ucr = post.certificate(90), post.wheat(90)
    post.do("document.note", CN, cited, {"kind": "laboratory", "pending": True})

    post.do("document.present", AGRO, post.certificate(90, "2"), {"ucr": ucr})

    assert verdict(post, post.trip(ucr, "discharged")) == "not_yet"


def truck_with_own_certificate(stage, **fields):
    """Return a post, a lot, its first truck, and the certificate that names this truck."""
    post = MemoryPost()
    ucr = post.declare(90, hs=WHEAT)
    post.require(phytosanitary="10")
    mrn = post.trip(ucr, "sealed")
    document = post.certificate(30, "1", mrn=mrn, **dict.fromkeys(fields, ucr))
    return post, ucr, mrn if stage == "sealed" else post.on(mrn, stage), document


def next_truck(post, ucr):
    mrn = post.trip(ucr, "sealed")
    post.certificate(30, "2", mrn=mrn)
    return post.on(mrn, "discharged")


def test_a_stopped_certificate_that_names_only_its_truck_counts():
    post, _, mrn, stopped = truck_with_own_certificate("at_border")
    post.certificate(30, "2", mrn=mrn)

    post.do("document.withdraw_recognition", CN, stopped, HEALTH)

    assert verdict(post, post.on(mrn, "discharged")) == "not_yet"


@pytest.mark.parametrize(("stage", "result"), [("sealed", "cancelled"), ("at_border", "returned")])
@pytest.mark.parametrize(
    ("who", "event", "expected"), [(CN, "withdraw_recognition", "not_yet"), (PLANTS, "withdraw", "yes")]
)
def test_a_broken_trucks_certificate_counts_if_the_importing_side_stops_it(stage, result, who, event, expected):
    post, ucr, mrn, document = truck_with_own_certificate(stage)
    post.do("end", KZ, mrn, {"result": result, **BREAKDOWN})

    post.do(f"document.{event}", who, document, WHY)

    assert verdict(post, next_truck(post, ucr)) == expected


def test_a_sample_of_one_trucks_own_certificate_casts_no_doubt_on_the_next():
    post, ucr, _, document = truck_with_own_certificate("discharged", ucr=True)

    post.do("document.note", CN, document, {"kind": "laboratory", "pending": True})

    assert verdict(post, next_truck(post, ucr)) == "yes"


def part_of(ucr):
    """Return the fields of an amendment that leaves 10 of the truck's 30 tonnes at home."""
    return {"removed": [{"ucr": ucr, "mass_g": 10 * T, "fate": "returned"}], "mass_g": 35 * T}


def dismiss_a_lanes_report(post, mrn):
    post.do("read", GATE, mrn, {"found": ["live beetles"]})
    post.answer(KZ, mrn, "misread")


def confirm_a_shortage(post, _, mrn):
    post.do("read", GATE, mrn, {"mass_g": 35 * T})
    post.answer(KZ, mrn)


BAD_NEWS = {
    "findings": lambda post, mrn: post.do("note", CN, mrn, {"kind": "laboratory", "result": "findings"}),
    "sample": lambda post, mrn: post.do("note", CN, mrn, {"kind": "laboratory", "pending": True}),
    "report": lambda post, mrn: post.do("read", KZ, mrn, {"found": ["live beetles"]}),
    "report that one officer dismisses": dismiss_a_lanes_report,
}
WAYS_TO_STAY_AT_HOME = {
    "the truck": lambda post, _, mrn: post.do("end", KZ, mrn, {"result": "returned", **BREAKDOWN}),
    "a part": lambda post, ucr, mrn: post.do("amend", KZ, mrn, part_of(ucr) | BREAKDOWN),
    "a lower mass": lambda post, _, mrn: post.do("amend", KZ, mrn, {"mass_g": 35 * T, **BREAKDOWN}),
    "a corrected mass": lambda post, _, mrn: post.do("amend", KZ, mrn, {"mass_g": 35 * T, "reason_code": "data_error"}),
    "a shortage": confirm_a_shortage,
}


@pytest.mark.parametrize("order", [1, -1], ids=["before the return", "after it"])
@pytest.mark.parametrize("news", BAD_NEWS)
@pytest.mark.parametrize("way", WAYS_TO_STAY_AT_HOME)
def test_a_technical_reason_does_not_hide_findings(order, news, way):
    post = MemoryPost()
    ucr = post.declare(90)
    mrn = post.trip(ucr, "at_border")
    steps = [lambda: BAD_NEWS[news](post, mrn), lambda: WAYS_TO_STAY_AT_HOME[way](post, ucr, mrn)]

    for step in steps[::order]:
        step()

    is_routine_sample = (news, order) == ("sample", -1) and way not in ("the truck", "a part")
    assert verdict(post, post.trip(ucr, "discharged")) == ("yes" if is_routine_sample else "not_yet")


@pytest.mark.parametrize("reason", [{"reason_code": "inspection"}, {"note": "infested bags taken off"}])
def test_goods_that_are_taken_off_before_a_held_truck_resumes_count(reason):
    post = MemoryPost()
    ucr = post.declare(90)
    mrn = post.trip(ucr, "at_border")
    post.do("incident", KZ, mrn, {"code": "customs_hold"})

    post.do("resume", KZ, mrn, {"mass_g": 35 * T, **reason})

    assert verdict(post, post.trip(ucr, "discharged")) == "not_yet"


@pytest.mark.parametrize(("reason_code", "expected"), [("goods_differ", "not_yet"), ("quantity_differs", "yes")])
def test_the_answer_to_a_scales_shortage_counts_by_its_reason(reason_code, expected):
    post = MemoryPost()
    ucr = post.declare(90)
    mrn = post.trip(ucr, "at_border")
    post.do("read", GATE, mrn, {"mass_g": 35 * T})

    post.do("answer", KZ, mrn, {"findings": [1], "verdict": "confirmed", "reason_code": reason_code})

    assert verdict(post, post.trip(ucr, "discharged")) == expected


def test_a_later_statement_that_repeats_the_reason_is_no_new_objection():
    post = MemoryPost()
    ucr = post.declare(90)
    mrn = turn_back(post, ucr)
    free(post, ucr, close=True)

    post.do("discharge", KZ, mrn, HEALTH)

    assert verdict(post, post.trip(ucr, "discharged")) == "yes"


@pytest.mark.parametrize("way", WAYS_TO_STAY_AT_HOME)
def test_goods_that_stay_at_home_for_a_technical_reason_alone_are_no_objection(way):
    post = MemoryPost()
    ucr = post.declare(90)

    WAYS_TO_STAY_AT_HOME[way](post, ucr, post.trip(ucr, "at_border"))

    assert verdict(post, post.trip(ucr, "discharged")) == "yes"


@pytest.mark.parametrize("names_the_part", [True, False])
def test_findings_count_again_after_the_objections_were_closed(names_the_part):
    post = MemoryPost()
    ucr = post.declare(90)
    mrn = post.trip(ucr, "at_border")
    post.do("amend", KZ, mrn, (part_of(ucr) if names_the_part else {"mass_g": 35 * T}) | HEALTH)
    post.do(FREE, CN, ucr, {"objections": 1, "close": True})

    BAD_NEWS["findings"](post, mrn)

    assert verdict(post, post.trip(ucr, "discharged")) == "not_yet"


def test_a_report_that_its_signer_takes_back_leaves_a_breakdown_technical():
    post = MemoryPost()
    ucr = post.declare(90)
    mrn = post.trip(ucr, "at_border")
    post.do("read", KZ, mrn, {"found": ["live beetles"]})
    post.answer(KZ, mrn, "misread")

    post.do("end", KZ, mrn, {"result": "returned", **BREAKDOWN})

    assert verdict(post, post.trip(ucr, "discharged")) == "yes"


@pytest.mark.parametrize("names_the_part", [True, False])
def test_goods_that_were_first_weighed_as_lost_count_once_they_are_sent_home(names_the_part):
    post = MemoryPost()
    ucr = post.declare(90)
    mrn = post.trip(ucr, "at_border")
    confirm_a_shortage(post, ucr, mrn)

    post.do("amend", KZ, mrn, (part_of(ucr) if names_the_part else {"mass_g": 35 * T}) | HEALTH)

    assert verdict(post, post.trip(ucr, "discharged")) == "not_yet"


@pytest.mark.parametrize(
    ("reason", "expected"),
    [
        (HEALTH, "not_yet"),
        ({"reason": "infested bags taken off"}, "not_yet"),
        ({"reason_code": "natural_change"}, "yes"),
    ],
)
def test_a_lower_mass_counts_as_goods_left_behind_unless_they_have_shrunk(reason, expected):
    post = MemoryPost()
    ucr = post.declare(90)
    mrn = post.trip(ucr, "at_border")

    post.do("amend", KZ, mrn, {"mass_g": 35 * T, **reason})

    assert verdict(post, post.trip(ucr, "discharged")) == expected


def test_a_breakdown_counts_once_its_trip_is_refused():
    post = MemoryPost()
    ucr = post.declare(120)
    first = post.trip(ucr, "started")
    post.do("end", KZ, first, {"result": "returned", **BREAKDOWN})
    end = post.last_statement.id
    follower = post.trip(ucr, "discharged")
    post.do("undo", KZ, first, {"statement": end, **WHY})

    refuse(post, ucr, post.on(first, "discharged"))

    assert verdict(post, follower) == "not_yet"


def test_a_breakdown_casts_no_doubt_on_another_export():
    post = MemoryPost()
    ucr, other = post.declare(30), post.declare(30)
    turn_back(post, ucr, BREAKDOWN)
    mrn = post.trip(ucr, "sealed")

    post.do("amend", KZ, mrn, {"declarations": [other], "reason_code": "data_error"})

    assert verdict(post, post.on(mrn, "discharged")) == "yes"


@pytest.mark.parametrize(("event", "fields"), [("clear_import", {}), ("cancel_import", HEALTH | {"refused": True})])
def test_a_later_step_of_a_refusal_frees_no_truck(event, fields):
    post = MemoryPost()
    ucr, named = post.declare(120), {"number": number(1)}
    refusal = {"procedure": "refusal", "figures": {"goods": [{"hs": MACHINES}]}}
    post.do("declaration.declare_import", CN, ucr, named | refusal)
    refused = post.trip(ucr, "discharged")
    post.do("declaration.release_import", CN, ucr, named)
    later = post.trip(ucr, "discharged")
    post.do("declaration.assign_import", CN, ucr, named | {"movements": [refused]})

    post.do(f"declaration.{event}", CN_SYSTEM, ucr, named | fields)

    assert verdict(post, later) == "not_yet"


def test_a_freeing_replaces_the_note_of_the_previous_one():
    post, ucr = lot_with_return()
    for _ in range(2):
        mrn = post.trip(ucr, "discharged")
        free(post, ucr)

    assert [note.text for note in post.declaration(ucr).notes] == [f"trucks are freed up to {mrn}"]


def test_a_cleared_export_can_be_freed():
    post = MemoryPost()
    ucr = post.declare(30)
    turn_back(post, ucr)
    mrn = post.trip(ucr, "discharged")
    post.do("declaration.clear", KZ, ucr)

    free(post, ucr, CN_SYSTEM)

    assert verdict(post, mrn) == "yes"


def test_a_trip_that_was_given_up_before_the_activation_counts():
    post = MemoryPost(11)
    ucr = post.declare(120)
    turn_back(post, ucr, BREAKDOWN)
    crossed, under_way = post.trip(ucr, "discharged"), post.trip(ucr, "started")
    post.under("declaration", 7)
    assert post.say(FREE, CN, ucr, {"objections": 1, "close": True}) == "declaration_transition_not_allowed"

    post.under("escort", 12)
    post.on(under_way, "discharged")

    assert [verdict(post, mrn) for mrn in (crossed, under_way)] == ["not_yet", "not_yet"]
    free(post, ucr)
    assert [verdict(post, mrn) for mrn in (crossed, under_way)] == ["yes", "yes"]


def test_the_routine_start_waits_only_for_a_truck_that_follows_a_refused_trip():
    post, ucr = lot_with_return()
    assert routine_obstacle(post, post.trip(ucr, "sealed")) is None
    refused = post.trip(ucr, "started")
    refuse(post, ucr, refused)
    post.do("end", KZ, refused, {"result": "returned", **WHY})
    follower = post.trip(ucr, "sealed")
    assert "may have loaded" in routine_obstacle(post, follower)

    free(post, ucr, close=True)

    assert routine_obstacle(post, follower) is None


def remarks_of(raw):
    return [
        (each.value, each.seen)
        for each in verify(raw, POLICY).verification.assessment.remarks
        if each.topic == "objection"
    ]


def test_the_certificate_and_the_audit_say_who_freed_a_truck(tmp_path):
    post, ucr = lot_with_return(ChainedPost())
    mrn, officer = post.trip(ucr, "discharged"), colleague(post, CN)

    free(post, ucr, officer)

    assert remarks_of(crossing_certificate(post, mrn)) == [("freed", officer)]
    post.book.export_for_audit(tmp_path)
    (notice,) = audit(tmp_path, POLICY).report.attention.newest["withdrawals"]
    assert (notice.what, notice.subject, notice.about, notice.signers) == ("trucks_freed", ucr, mrn, (officer,))


def test_a_holder_gains_nothing_by_leaving_records_out():
    post, ucr = lot_with_return(ChainedPost())
    mrn = post.trip(ucr, "discharged")
    free(post, ucr)
    whole = parse_certificate(crossing_certificate(post, mrn))

    for prefix in ("freeing/", "standings/export/", "standings/truck/", "standings/trip/"):
        stripped = replace(whole, states=tuple(each for each in whole.states if not each[0].startswith(prefix)))
        assert verify(stripped.encode(), POLICY).in_order != "yes"
    assert verify(whole.encode(), POLICY).in_order == "yes"


def test_only_a_doubt_that_release_0_13_0_would_miss_gets_the_tag_6(monkeypatch):
    found_without_rows(monkeypatch)
    post = ChainedPost()
    ucr = post.declare(90)
    refused = post.trip(ucr, "discharged")
    refuse(post, ucr, refused)
    mrn = post.trip(ucr, "discharged")
    in_doubt = parse_certificate(crossing_certificate(post, mrn))

    free(post, ucr)

    assert in_doubt.timeline_tag == "comity.crossing.v6"
    assert verify_file(in_doubt.encode(), "", Context(POLICY, post.now_ms)).holds
    assert verify(replace(in_doubt, timeline_tag="comity.crossing.v3").encode(), POLICY).in_order == "not_yet"
    for each in (refused, mrn):
        assert parse_certificate(crossing_certificate(post, each)).timeline_tag == "comity.crossing.v3"


def test_a_long_lot_does_not_make_a_certificate_carry_its_freeings():
    post, ucr = lot_with_return(ChainedPost())
    for _ in range(3):
        mrn = post.trip(ucr, "discharged")
        free(post, ucr)

    certificate = parse_certificate(crossing_certificate(post, mrn))

    assert FREE not in [each.kind for _, each in certificate.statements]
