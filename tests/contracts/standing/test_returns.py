"""A doubt begins when the goods went home, however late the news or its statement comes."""

import pytest

from comity._contracts.declaration import consignment
from comity._contracts.escort_views.objections import review_objections
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.record import load_document
from comity.verify import audit, verify
from tests.support.contracts.customs import colleague
from tests.support.contracts.freight import crossing_certificate, shares
from tests.support.harnesses.chained_post import ChainedPost
from tests.support.harnesses.indexed_post import IndexedPost, gateway_of
from tests.support.harnesses.memory_post import CN, GATE, KZ, WHEAT, WHY, MemoryPost, T, bolt, box
from tests.support.harnesses.signed_chain import POLICY
from tests.support.lots import checks
from tests.support.lots.mishaps import BREAKDOWN, HEALTH, free, freeing_tasks
from tests.support.lots.objections import refuse, turn_back
from tests.support.proofs.standings import verdict, without_rows

FINDINGS = {"kind": "laboratory", "result": "findings"}


def broken_down(post, ucr):
    mrn = turn_back(post, ucr, BREAKDOWN)
    return lambda: post.do("note", CN, mrn, FINDINGS)


def cancelled_with_sample(post, ucr):
    mrn = post.trip(ucr, "loaded")
    post.do("note", KZ, mrn, {"kind": "laboratory", "pending": True})
    post.do("end", KZ, mrn, {"result": "cancelled", **BREAKDOWN})
    return lambda: post.do("note", KZ, mrn, FINDINGS)


def partly_unloaded(post, ucr):
    mrn = post.trip(ucr, "at_border")
    removed = [{"ucr": ucr, "mass_g": 8 * T, "fate": "returned"}]
    post.do("amend", KZ, mrn, BREAKDOWN | {"removed": removed, "mass_g": 37 * T})
    post.cross(mrn, 37)
    post.say("discharge", CN, mrn)
    return lambda: refuse(post, ucr, mrn)


def reported_late(post, ucr):
    mrn = post.trip(ucr, "at_border")
    left_ms = post.now_ms
    return lambda: post.do("end", KZ, mrn, {"result": "returned", **HEALTH}, age_s=(post.now_ms - left_ms) // 1000)


def reported_after_a_gate(post, ucr):
    mrn = post.trip(ucr, "started")
    left_ms = post.now_ms

    def report():
        post.do("reach_border", GATE, mrn)
        post.do("end", KZ, mrn, {"result": "returned", **HEALTH}, age_s=(post.now_ms - left_ms) // 1000)

    return report


def short_at_a_weighing(post, ucr):
    mrn = post.trip(ucr, "at_border")

    def weigh():
        post.do("amend", KZ, mrn, {"reason_code": "quantity_differs", "mass_g": 37 * T})
        post.do("note", KZ, mrn, FINDINGS)

    return weigh


def loaded_again_with_less(post, ucr):
    mrn = post.trip(ucr, "loaded")
    post.do("load", GATE, mrn, {"containers": [], "mass_g": 30 * T, "tare_g": 15 * T})
    return lambda: (post.do("note", KZ, mrn, FINDINGS), post.do("end", KZ, mrn, {"result": "cancelled", **HEALTH}))


def made_up_after_a_sample(post, ucr):
    mrn = post.trip(ucr, "at_border")
    sample = [{"ucr": ucr, "mass_g": 2000, "fate": "destroyed"}]
    post.do("amend", KZ, mrn, BREAKDOWN | {"mass_g": 30 * T, "removed": sample})

    def go_home():
        post.do("amend", KZ, mrn, BREAKDOWN | {"mass_g": 45 * T})
        post.do("end", KZ, mrn, {"result": "returned", **HEALTH})

    return go_home


def manifest(lines, tonnes):
    return {"manifest": {"sha256": bytes([lines]) * 32, "lines": lines, "mass_g": tonnes * T}}


def with_a_lighter_manifest(post, ucr):
    mrn = post.trip(ucr, "at_border", **manifest(10, 30))
    post.do("amend", KZ, mrn, BREAKDOWN | manifest(6, 18))
    return lambda: post.do("end", KZ, mrn, {"result": "returned", **HEALTH})


def made_up_after_a_ruling(post, ucr):
    mrn = post.trip(ucr, "handed_over")
    post.rule(mrn, "departing")
    post.do("amend", KZ, mrn, BREAKDOWN | {"mass_g": 33 * T})

    def cross_and_be_refused():
        post.do("amend", KZ, mrn, BREAKDOWN | {"mass_g": 45 * T})
        post.say("reach_border", GATE, mrn)
        post.cross(mrn, 45)
        post.say("discharge", CN, mrn)
        refuse(post, ucr, mrn)

    return cross_and_be_refused


@pytest.mark.parametrize(
    "mishap",
    [
        with_a_lighter_manifest,
        made_up_after_a_ruling,
        broken_down,
        cancelled_with_sample,
        partly_unloaded,
        reported_late,
        reported_after_a_gate,
        short_at_a_weighing,
        loaded_again_with_less,
        made_up_after_a_sample,
    ],
)
def test_a_truck_that_crossed_before_the_news_waits_until_it_is_freed(mishap):
    post = MemoryPost()
    ucr = post.declare(300)
    earlier = post.trip(ucr, "discharged")
    post.wait(600)
    bring_news = mishap(post, ucr)
    post.wait(600)
    since = post.trip(ucr, "discharged")
    assert verdict(post, since) == "yes"

    bring_news()

    assert [verdict(post, each) for each in (earlier, since)] == ["yes", "not_yet"]
    assert review_objections(post.declaration(ucr), WorkingSet(post.state)).waiting == [since]
    free(post, ucr)
    assert verdict(post, since) == "yes"


@pytest.mark.parametrize("is_shared", [False, True])
def test_a_load_that_is_made_up_again_still_dates_the_doubt(is_shared):
    post = MemoryPost()
    ucr, other = post.declare(300), post.declare(300)
    whole = {"declarations": [ucr, other], "shares": shares({ucr: 15, other: 15})} if is_shared else {}
    mrn = post.trip(whole.get("declarations", ucr), "at_border", load={"shares": whole.get("shares")})
    post.do("amend", KZ, mrn, BREAKDOWN | {"mass_g": 30 * T} | ({"declarations": [other]} if is_shared else {}))
    since = post.trip(ucr, "discharged")
    post.do("amend", KZ, mrn, BREAKDOWN | {"mass_g": 45 * T} | whole)
    post.wait(600)

    post.do("end", KZ, mrn, {"result": "returned", **HEALTH})

    assert verdict(post, since) == "not_yet"


def reloaded_with_other_shares(post, ucr, other):
    mrn = post.trip([ucr, other], "loaded", load={"shares": shares({ucr: 15, other: 15})})
    weighing = {"containers": [], "mass_g": 45 * T, "tare_g": 15 * T}
    post.do("load", GATE, mrn, weighing | {"shares": shares({ucr: 5, other: 25})})
    return lambda: (post.do("note", KZ, mrn, FINDINGS), post.do("end", KZ, mrn, {"result": "cancelled", **HEALTH}))


def taken_off_beside_a_sample(post, ucr, other):
    halves = {"shares": shares({ucr: 15, other: 15})}
    mrn = post.trip([ucr, other], "at_border", load=halves)
    sample = [{"ucr": other, "mass_g": 2000, "fate": "destroyed"}]
    post.do("amend", KZ, mrn, BREAKDOWN | {"declarations": [other], "mass_g": 30 * T, "removed": sample})

    def go_home():
        post.do("amend", KZ, mrn, BREAKDOWN | {"declarations": [ucr, other], "mass_g": 45 * T} | halves)
        post.do("end", KZ, mrn, {"result": "returned", **HEALTH})

    return go_home


def lost_beside_two_seizures(post, ucr, other):
    mrn = post.trip([ucr, other], "at_border", load={"shares": shares({ucr: 15, other: 15})})
    own, others = ({"removed": [{"ucr": each, "mass_g": 5 * T, "fate": "seized"}]} for each in (ucr, other))
    post.do("amend", KZ, mrn, BREAKDOWN | own)
    post.do("amend", KZ, mrn, BREAKDOWN | others | {"shares": shares({ucr: 6, other: 14})})

    def go_home():
        post.do("amend", KZ, mrn, BREAKDOWN | {"shares": shares({ucr: 10, other: 10})})
        post.do("end", KZ, mrn, {"result": "returned", **HEALTH})

    return go_home


@pytest.mark.parametrize("mishap", [reloaded_with_other_shares, taken_off_beside_a_sample, lost_beside_two_seizures])
def test_a_shared_truck_that_leaves_one_export_behind_dates_its_doubt(mishap):
    post = MemoryPost()
    ucr = post.declare(300)
    go_home = mishap(post, ucr, post.declare(300))
    since = post.trip(ucr, "discharged")
    post.wait(600)

    go_home()

    assert verdict(post, since) == "not_yet"


COUNTED = {"quantities": [{"unit": "H87", "amount": "1000"}]}


@pytest.mark.parametrize(
    ("trip", "amendment"),
    [
        ({"containers": [box(1), box(2)]}, {"containers": [box(1)]}),
        ({"containers": [box(1), box(2)]}, {"containers": [box(1), box(3)], "add_seals": [bolt("N3", box(3))]}),
        ({"load": COUNTED}, {"quantities": [{"unit": "H87", "amount": "600"}]}),
        ({"load": COUNTED}, {"quantities": [{"unit": "H87", "amount": "600"}], "seals": [bolt("NEW1")]}),
    ],
    ids=["a container", "an exchanged container", "pieces", "pieces under a new seal"],
)
def test_goods_that_leave_without_a_weighing_date_the_doubt(trip, amendment):
    post = MemoryPost()
    ucr = post.declare(300)
    mrn = post.trip(ucr, "at_border", **trip)
    post.do("amend", KZ, mrn, BREAKDOWN | amendment)
    since = post.trip(ucr, "discharged")

    post.do("end", KZ, mrn, {"result": "returned", **HEALTH})

    assert verdict(post, since) == "not_yet"


def amended_before_loading(post, ucr, other):
    halves = {"shares": shares({ucr: 15, other: 15})}
    mrn = post.trip([ucr, other], "planned", load=halves)
    post.do("amend", KZ, mrn, halves | {"reason_code": "data_error"})
    return mrn, lambda: post.on(mrn, "discharged")


def without_another_firms_goods(post, ucr, other):
    mrn = post.trip([ucr, other], "at_border", load={"shares": shares({ucr: 15, other: 15})})
    post.do("amend", KZ, mrn, BREAKDOWN | {"declarations": [ucr], "mass_g": 30 * T})
    return mrn, lambda: (post.cross(mrn, 30), post.say("discharge", CN, mrn))


@pytest.mark.parametrize("begin", [amended_before_loading, without_another_firms_goods])
def test_a_change_that_takes_off_none_of_the_goods_dates_no_doubt(begin):
    post = MemoryPost()
    ucr = post.declare(300)
    refused, finish = begin(post, ucr, post.declare(300))
    earlier = post.trip(ucr, "discharged")
    finish()

    refuse(post, ucr, refused)

    assert verdict(post, earlier) == "yes"


def test_a_refusal_doubts_the_trucks_since_a_part_of_its_goods_was_sent_back():
    post = MemoryPost()
    ucr = post.declare(300)
    mrn, sent_ms = post.trip(ucr, "handed_over"), post.now_ms
    post.wait(600)
    since = post.trip(ucr, "discharged", mass=35)
    delivered = {"removed": [{"ucr": ucr, "mass_g": 10 * T, "fate": "delivered"}]}
    post.do("send_back", CN, mrn, BREAKDOWN | delivered, age_s=(post.now_ms - sent_ms) // 1000 - 60)
    post.do("take_back", KZ, mrn, post.weighed(mrn, 35))

    refuse(post, ucr, mrn)

    assert verdict(post, since) == "not_yet"


async def test_late_news_on_a_finished_lot_reaches_the_importers_queue():
    post = IndexedPost()
    ucr = post.declare(300)
    bring_news = cancelled_with_sample(post, ucr)
    post.trip(ucr, "discharged")

    async def queued():
        async with gateway_of(post) as ask:
            return "objection" in str(await ask("work", who=CN, contract="declaration"))

    assert not await queued()
    bring_news()
    assert await queued()


def test_late_findings_on_a_document_that_names_no_trip_give_its_export_the_task():
    post = MemoryPost(phytosanitary="10")
    first, _ = post.certificate(30, "1"), post.certificate(30, "2")
    cited = [{"kind": "01207", "number": each, "certificate": "phytosanitary"} for each in "12"]
    ucr = post.declare(60, hs=WHEAT, documents=cited)
    returned, since = post.trip(ucr, "at_border"), post.trip(ucr, "at_border")
    post.do("end", KZ, returned, {"result": "returned", **BREAKDOWN})
    post.on(since, "discharged")

    def tasks():
        found = post.tasks("declaration", post.declaration(ucr))
        return [(each.about, each.detail) for each in found if each.code == "late_findings"]

    post.do("document.note", CN, first, FINDINGS)
    assert tasks() == [(first, since)]
    post.do("declaration.note", CN, ucr, {"kind": "remark", "note": "no truck had them"})
    assert tasks() == []


@pytest.mark.parametrize("returns", [17, 20])
def test_many_returns_doubt_no_truck_that_crossed_before_them(monkeypatch, returns):
    monkeypatch.setattr("comity._contracts.standing.returns._DROPPED_RETURNS_KEPT", 2)
    post = MemoryPost()
    ucr = post.declare(300)
    earlier = post.trip(ucr, "discharged")
    bring_news = broken_down(post, ucr)
    since = post.trip(ucr, "discharged")
    bring_news()

    for _ in range(returns):
        turn_back(post, ucr)

    for judge in (verdict, checks.verdict):
        assert [judge(post, each) for each in (earlier, since)] == ["yes", "not_yet"]


def test_a_trip_that_no_longer_carries_an_export_still_dates_its_doubt():
    post = MemoryPost()
    ucr, other = post.declare(300), post.declare(300)
    turned_away = post.trip(ucr, "offered")
    since = post.trip(ucr, "discharged")
    post.do("refuse_handover", CN, turned_away, HEALTH)
    post.do("amend", KZ, turned_away, {"declarations": [other], "reason_code": "data_error"})

    post.rule(turned_away, "returned")

    assert verdict(post, since) == checks.verdict(post, since) == "not_yet"


def test_whole_records_never_say_yes_once_the_rows_are_removed():
    post = ChainedPost()
    ucr = post.declare(300)
    bring_news = broken_down(post, ucr)
    since = post.trip(ucr, "discharged")
    bring_news()
    certificate = crossing_certificate(post, since, records=True)
    assert [verify(each, POLICY).in_order for each in (certificate, without_rows(certificate))] == [
        "not_yet",
        "not_shown",
    ]


def test_a_refusal_spares_earlier_trucks_however_many_have_left_since(monkeypatch):
    monkeypatch.setattr(consignment, "MAX_GONE_KEPT", 2)
    post = MemoryPost()
    ucr = post.declare(300)
    earlier, refused, *_ = (post.trip(ucr, "discharged") for _ in range(5))

    refuse(post, ucr, refused)

    assert [verdict(post, each) for each in (earlier, refused)] == ["yes", "no"]


def test_late_findings_on_a_returned_trips_document_list_the_trucks_until_the_importer_answers():
    post = MemoryPost()
    ucr = post.declare(300)
    post.trip(ucr, "discharged")
    returned = post.trip(ucr, "at_border")
    own = post.certificate(30, mrn=returned)
    post.do("end", KZ, returned, {"result": "returned", **BREAKDOWN})
    since = post.trip(ucr, "discharged")

    def tasks():
        record = load_document(WorkingSet(post.state), own)
        return [(each.by, each.detail) for each in post.tasks("document", record) if each.code == "late_findings"]

    assert tasks() == []
    post.do("document.note", CN, own, FINDINGS)
    later = post.trip(ucr, "discharged")
    assert (tasks(), verdict(post, later)) == ([("cn-gacc", since)], "not_yet")
    post.do("document.note", KZ, own, {"kind": "remark", "note": "the goods were destroyed"})
    assert tasks() == [("cn-gacc", since)]
    post.do("document.note", CN, own, {"kind": "remark", "note": "no truck had them"})
    assert tasks() == []


def test_an_undone_abort_names_its_signer_in_the_certificate_and_the_audit(tmp_path):
    post = ChainedPost()
    mrn = post.trip(post.declare(), "at_border")
    post.do("incident", KZ, mrn, {"code": "customs_hold"})
    post.do("end", colleague(post, KZ), mrn, {"result": "aborted", "reason_code": "goods_differ"})
    post.do("undo", KZ, mrn, {"statement": post.last_statement.id, **WHY})
    post.book.export_for_audit(tmp_path)

    remarks = verify(crossing_certificate(post, mrn), POLICY).verification.assessment.remarks
    notices = audit(tmp_path, POLICY).report.attention.newest["corrections"]

    assert [(each.value, each.seen) for each in remarks if each.topic == "set_aside"] == [("decision", KZ)]
    assert ("decision_undone", (KZ,)) in {(each.what, each.signers) for each in notices}


def test_a_truck_whose_return_is_overturned_is_in_doubt_until_it_is_freed():
    """It has the goods to which customs have objected. Its own record decides the verdict either way."""
    post = MemoryPost()
    ucr = post.declare(30)
    mrn = post.trip(ucr, "handed_over")
    post.do("send_back", CN, mrn, HEALTH)
    post.rule(mrn, "delivered")
    assert freeing_tasks(post, ucr)
    assert checks.own_verdict(post, mrn) == "no"

    free(post, ucr)

    assert not freeing_tasks(post, ucr)
    assert checks.verdict(post, mrn) == "no"
