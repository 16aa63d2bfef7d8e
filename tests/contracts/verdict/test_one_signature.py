"""One lane, system or officer cannot quietly set bad news aside, and an honest yard's corrections count."""

from hashlib import sha256

import pytest

from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.queries.note_floods import MAX_FINDINGS_OF_PROGRAMS, note_flood
from comity.verify import audit, verify
from tests.support.contracts import corridor as c
from tests.support.contracts.customs import colleague, with_customs_lanes
from tests.support.contracts.documents import PLANTS
from tests.support.contracts.freight import crossing_certificate
from tests.support.harnesses.chained_post import ChainedPost
from tests.support.harnesses.memory_post import AGRO, CN, CN_SYSTEM, FAR, KZ, MACHINES, WHY, MemoryPost, T
from tests.support.harnesses.signed_chain import POLICY
from tests.support.lots.checks import verdict

FINDINGS = {"kind": "laboratory", "result": "findings"}


def truck(until):
    post = with_customs_lanes(MemoryPost())
    return post, post.trip(post.declare(60), until)


def outvoted(first_tonnes):
    post, mrn = truck("offered")
    second = post.enrol("cn/terminal/second", "terminal", steps=["accept"], post="CNBKT")
    post.do("accept", FAR, mrn, post.weighed(mrn, first_tonnes))
    post.do("accept", second, mrn, post.weighed(mrn, 45))
    post.do("read", second, mrn, post.weighed(mrn, 45))
    assert post.unload(mrn) == "discharged"
    return post, mrn


def test_a_lane_alone_outvotes_up_to_a_tonne():
    assert verdict(*outvoted(44)) == "yes"


@pytest.mark.parametrize(("answer", "expected"), [("misread", "yes"), ("confirmed", "no")])
def test_an_officer_decides_on_a_larger_outvoted_difference(answer, expected):
    post, mrn = outvoted(35)
    assert verdict(post, mrn) == "not_yet"

    post.do("answer", CN, mrn, {"findings": [1], "verdict": answer, **WHY})

    assert verdict(post, mrn) == expected


def test_a_lane_settles_only_its_own_note():
    post, mrn = truck("discharged")
    post.do("note", CN, mrn, {"kind": "laboratory", "pending": True})
    officers = post.last_statement.id
    post.do("note", FAR, mrn, {"kind": "inspection", "pending": True})
    own = post.last_statement.id

    assert post.say("note", FAR, mrn, {"kind": "remark", "settles": officers}) == "officer_needed"
    assert post.say("note", FAR, mrn, {"kind": "remark", "settles": own}) == "discharged"


def test_an_undone_return_and_cleared_findings_name_their_signer(tmp_path):
    post = ChainedPost()
    post.enrol(PLANTS, "agency", document_kinds=["phytosanitary"])
    document = MemoryPost.issue(
        post, "phytosanitary", "1", PLANTS, holders=[AGRO], goods=[{"hs": "1001"}], mass_g=60 * T
    )
    ucr = post.wheat(60)
    mrn = post.trip(ucr, "handed_over")
    post.do("send_back", colleague(post, CN), mrn, {"reason_code": "health"})
    post.do("undo", CN, mrn, {"statement": post.last_statement.id, **WHY})
    post.on(mrn, "discharged")
    post.do("document.note", CN_SYSTEM, document, FINDINGS)
    post.do("document.note", CN, document, {"kind": "remark", "result": "satisfactory"})
    post.book.export_for_audit(tmp_path)

    remarks = verify(crossing_certificate(post, mrn), POLICY).verification.assessment.remarks
    notices = audit(tmp_path, POLICY).report.attention.newest["corrections"]

    assert {(each.value, each.seen) for each in remarks if each.topic == "set_aside"} == {
        ("sent_back", CN),
        ("findings", CN),
    }
    assert {(each.what, each.signers) for each in notices} == {("return_undone", (CN,)), ("findings_cleared", (CN,))}


@pytest.mark.parametrize(("result", "expected"), [("satisfactory", "yes"), ("findings", "no")])
def test_a_yards_late_report_awaits_a_result(result, expected):
    post, mrn = truck("handed_over")
    yard = post.enrol("cn/yard/mill", "terminal", steps=["arrive", "weigh_out"])
    post.do("arrive", yard, mrn)
    post.do("unload", CN_SYSTEM, mrn, post.weighed(mrn, 45, as_declared=True))
    for _ in range(2):
        post.do("read", yard, mrn, {"seals": [{"id": post.movement(mrn).seals[0].id, "state": "broken"}]})
    (note,) = post.movement(mrn).timeline.notes
    assert verdict(post, mrn) == "not_yet"
    assert [(task.by, task.event) for task in post.tasks("escort", post.movement(mrn))] == [("cn-gacc", "note")]

    post.do("note", CN, mrn, {"kind": "inspection", "result": result, "settles": note.statement})

    assert verdict(post, mrn) == expected


def test_the_loading_yard_cannot_report_on_a_truck_that_has_ended_abroad():
    post, mrn = truck("planned")
    yard = post.enrol("kz/yard/elevator", "terminal", steps=["weigh_in", "load", "seal"])
    post.do("load", yard, mrn, {"containers": [], "mass_g": 45 * T, "tare_g": 15 * T})
    post._steps[mrn].pop(0)
    post.on(mrn, "discharged")

    post.do("read", yard, mrn, {"seals": [{"id": post.movement(mrn).seals[0].id, "state": "missing"}]})

    assert verdict(post, mrn) == "yes"


@pytest.mark.parametrize(("event", "expected"), [("load", "yes"), ("read", "no")])
def test_another_loading_that_is_confirmed_before_the_start_is_cured(event, expected):
    post, mrn = truck("planned")
    yard = post.enrol("kz/yard/elevator", "terminal", steps=["weigh_in", "load", "seal"])
    post.do("load", yard, mrn, {"containers": [], "mass_g": 48 * T, "tare_g": 15 * T})
    post.do("read", KZ, mrn, {"mass_g": 48 * T})
    post.do(event, yard, mrn, {"containers": [], "mass_g": 45 * T})
    post.answer(KZ, mrn)
    post._steps[mrn].pop(0)

    assert verdict(post, post.on(mrn, "discharged")) == expected


def refusal_at_intake(post, kind, who, subject, payload):
    fault = note_flood(WorkingSet(post.state), c.fake_statement(kind, who, subject, payload, post.now_ms // 1000))
    return fault and fault[0].fact


def test_a_suspect_cannot_write_on_its_own_record_during_a_recall():
    post, remark = MemoryPost(), {"kind": "remark", "pending": True}
    other = colleague(post)
    assert refusal_at_intake(post, "registry.note", KZ, KZ, remark) is None
    recall = {"kind": "legal", "pending": True, "sha256": sha256(b"list").digest(), "record": f"registry/{KZ}"}

    post.do("registry.note", other, KZ, recall | {"note": "suspected"})

    assert refusal_at_intake(post, "registry.note", KZ, KZ, remark) == "note_concerns_sender"
    assert refusal_at_intake(post, "registry.note", CN, KZ, remark) is None


def test_a_system_cannot_fill_a_record_with_findings():
    post, mrn = truck("discharged")
    officers = (CN, colleague(post, CN))
    for serial in range(MAX_FINDINGS_OF_PROGRAMS):
        findings = FINDINGS | {"note": f"attempt {serial}"}
        assert refusal_at_intake(post, "escort.note", CN_SYSTEM, mrn, findings) is None
        post.do("note", CN_SYSTEM, mrn, findings)
        retraction = {"retracts": post.last_statement.id, **WHY}
        for officer in officers:
            post.do("retract_note", officer, mrn, retraction)

    assert refusal_at_intake(post, "escort.note", CN_SYSTEM, mrn, FINDINGS) == "officer_needed"
    assert refusal_at_intake(post, "escort.note", CN, mrn, FINDINGS) is None
    assert verdict(post, mrn) == "yes"


@pytest.mark.parametrize("is_cancelled", [False, True])
def test_the_values_of_a_shared_import_stay_sealed_on_every_export(is_cancelled):
    post, goods = MemoryPost(), {"goods": [{"hs": MACHINES}]}
    first, shared = post.declare(), {"number": c.make_cn_number(900_001), "shared": True}
    sealed = goods | {"commitments": [{"name": "value", "sha256": bytes(32)}], "envelope_sha256": bytes(32)}
    post.do("declaration.declare_import", CN, first, shared | {"figures": sealed})
    if is_cancelled:
        post.do("declaration.cancel_import", CN, first, {"number": shared["number"], "refused": False, **WHY})
    priced = goods | {"value": {"amount": 100, "currency": "USD"}}

    assert (
        post.say("declaration.declare_import", CN, post.declare(), shared | {"figures": priced})
        == "sealed_field_opened"
    )
