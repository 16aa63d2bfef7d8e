"""Nobody swaps a stopped document, signers share the room, and expiries are spread over an hour."""

import pytest

from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.ids import document_id
from comity._contracts.official_documents.record import load_document
from comity._contracts.verdict.movement import summarise_in_state
from comity._contracts.verdict.remark import verdict_of
from tests.support.contracts.documents import PLANTS, ROADS
from tests.support.harnesses.memory_post import AGRO, CN, CN_SYSTEM, HOUR, KZ, KZ_SYSTEM, STEPPE, MemoryPost, T

HEALTH = {"reason_code": "health"}
FOREIGN = "document_not_for_this_consignment"
FULL = "document_limit_reached"


@pytest.fixture(autouse=True)
def escort():
    """These tests need only the newest contracts, unlike the others of this folder."""


@pytest.fixture
def post():
    return MemoryPost(phytosanitary="10")


def verdict(post, mrn):
    return verdict_of(summarise_in_state(post.movement(mrn), post.state).remarks)


def document(post, name):
    return load_document(WorkingSet(post.state), name)


def waiting_truck(post, **cited_fields):
    cited = post.certificate(30, **cited_fields)
    spare = post.certificate(30, "2")
    ucr = post.wheat(30)
    return cited, spare, ucr, post.trip(ucr, "at_border")


@pytest.mark.parametrize("target", ["ucr", "mrn"])
@pytest.mark.parametrize(
    ("event", "who", "other", "own"),
    [
        ("suspend_recognition", CN, KZ, CN_SYSTEM),
        ("withdraw_recognition", CN, KZ_SYSTEM, CN),
        ("suspend", PLANTS, CN, KZ),
        ("withdraw", PLANTS, CN_SYSTEM, KZ_SYSTEM),
    ],
)
def test_only_the_side_that_stopped_a_certificate_presents_another(post, target, event, who, other, own):
    cited, spare, ucr, mrn = waiting_truck(post)
    post.do(f"document.{event}", who, cited, HEALTH)
    payload = {target: {"ucr": ucr, "mrn": mrn}[target]}

    assert post.say("document.present", AGRO, spare, payload) == FOREIGN
    assert post.say("document.present", other, spare, payload) == FOREIGN
    assert post.say("document.present", own, spare, payload) == "accepted"
    assert post.offer_and_accept(mrn)


@pytest.mark.parametrize(("note", "expected"), [({"result": "findings"}, "no"), ({"pending": True}, "not_yet")])
def test_a_spare_certificate_erases_no_laboratory_note(post, note, expected):
    cited, spare, _, mrn = waiting_truck(post)
    post.do("document.note", CN, cited, {"kind": "laboratory", **note})
    post.do("document.present", AGRO, spare, {"mrn": mrn})
    post.on(mrn, "discharged")
    assert verdict(post, mrn) == expected


@pytest.mark.parametrize("note", [{"result": "findings"}, {"pending": True}])
def test_a_certificate_under_way_is_replaced_only_once_its_note_is_resolved(post, note):
    cited, *_ = waiting_truck(post)
    post.do("document.note", CN, cited, {"kind": "laboratory", **note})
    settles = {"settles": post.last_statement.id} if "pending" in note else {}
    fields = {"number": "3", "partner": "cn-gacc", "holders": [AGRO], "mass_g": 30 * T, "replaces": cited}
    replacement = ("document.issue", PLANTS, document_id("phytosanitary", "KZ", "3"), fields)
    post.do("document.note", KZ, cited, {"kind": "laboratory", "result": "satisfactory"})
    assert post.say(*replacement) == "document_not_replaceable"
    post.do("document.note", CN, cited, {"kind": "laboratory", "result": "satisfactory", **settles})
    assert post.say(*replacement) == "accepted"


def test_a_spare_takes_the_place_of_a_certificate_whose_findings_are_cleared(post):
    cited, spare, _, mrn = waiting_truck(post)
    post.do("document.note", CN, cited, {"kind": "laboratory", "result": "findings"})
    post.do("document.note", CN, cited, {"kind": "laboratory", "result": "satisfactory"})
    post.do("document.present", AGRO, spare, {"mrn": mrn})
    post.on(mrn, "discharged")
    assert (verdict(post, mrn), document(post, cited).used) == ("yes", 0)


def test_a_replacement_that_the_partner_has_not_recognised_opens_no_way_for_a_spare(post):
    cited, spare, ucr, _ = waiting_truck(post)
    post.do("document.withdraw_recognition", CN, cited, HEALTH)
    fields = {"number": "3", "partner": "cn-gacc", "holders": [AGRO], "mass_g": 30 * T, "replaces": cited}
    post.do("document.issue", PLANTS, document_id("phytosanitary", "KZ", "3"), fields)

    assert post.say("document.present", AGRO, spare, {"ucr": ucr}) == FOREIGN


@pytest.mark.parametrize(("is_suspended", "result"), [(False, "accepted"), (True, FOREIGN)])
def test_an_expiry_is_no_stop_and_hides_none(post, is_suspended, result):
    cited, spare, ucr, _ = waiting_truck(post, valid_until="2026-12-12")
    if is_suspended:
        post.do("document.suspend", PLANTS, cited, HEALTH)
    post.wait((document(post, cited).valid_until_ms - post.now_ms) // 1000 + 2 * HOUR)

    assert document(post, cited).state == "expired"
    assert post.say("document.present", AGRO, spare, {"ucr": ucr}) == result


def test_a_stop_of_one_trucks_own_certificate_or_of_one_that_has_crossed_holds_up_no_lot(post):
    cited = post.certificate(90)
    own = post.certificate(30, "2")
    spare = post.certificate(30, "3")
    ucr = post.wheat(90)
    post.trip(ucr, "handed_over")
    second = post.trip(ucr, "sealed")
    post.do("document.present", AGRO, own, {"mrn": second})
    post.on(second, "started")
    for each in (cited, own):
        post.do("document.withdraw_recognition", CN, each, HEALTH)

    assert post.say("document.present", AGRO, spare, {"ucr": ucr}) == "accepted"


def scan(post, who, mrn, number, result="conforms"):
    country, partner = ("KZ", "cn-gacc") if who.startswith("kz") else ("CN", "kz-kgd")
    fields = {"number": number, "partner": partner, "mrn": mrn, "inspection": {"method": "scan", "result": result}}
    return post.say("document.issue", who, document_id("inspection", country, number), fields)


def test_a_carriers_permits_leave_room_for_its_exporter_and_for_customs(post):
    _, spare, _, mrn = waiting_truck(post)
    permits = [post.issue("road_permit", f"P{number}", ROADS, holders=[STEPPE], trips=1) for number in range(65)]

    results = [post.say("document.present", STEPPE, each, {"mrn": mrn}) for each in permits]

    assert results == ["accepted"] * 64 + [FULL]
    assert post.say("document.present", AGRO, spare, {"mrn": mrn}) == "accepted"
    assert scan(post, KZ, mrn, "1", "differs") == "accepted"
    assert post.open(mrn) == ["inspection"]


def test_one_sides_inspections_leave_room_for_the_others(post):
    *_, mrn = waiting_truck(post)

    results = [scan(post, KZ_SYSTEM, mrn, str(number)) for number in range(129)]

    assert results == ["accepted"] * 128 + [FULL]
    assert scan(post, CN, mrn, "1", "differs") == "accepted"


@pytest.mark.parametrize(
    ("results", "expected"), [((), "yes"), (("findings",), "no"), (("findings", "satisfactory"), "yes")]
)
def test_harmless_notes_change_no_verdict(post, results, expected):
    cited, _, _, mrn = waiting_truck(post)
    post.on(mrn, "discharged")
    for result in results:
        post.do("document.note", CN, cited, {"kind": "laboratory", "result": result})

    for number in range(100):
        post.do("document.note", CN_SYSTEM, cited, {"kind": "remark", "note": f"seen {number}"})

    assert verdict(post, mrn) == expected


def test_documents_with_one_last_day_fall_due_over_an_hour(post):
    records = [document(post, post.certificate(30, str(number), valid_until="2026-12-12")) for number in range(40)]

    delays_s = [each.due_s - each.valid_until_ms // 1000 for each in records]

    assert len(set(delays_s)) >= 38
    assert all(0 <= each < HOUR for each in delays_s)


def test_no_truck_starts_on_a_document_in_the_hour_after_its_last_day(post):
    cited = post.certificate(30, valid_until="2026-12-12")
    mrn = post.trip(post.wheat(30), "sealed")
    post.wait((document(post, cited).valid_until_ms - post.now_ms) // 1000 + 1)

    assert document(post, cited).state == "valid"
    assert post.say("start", KZ_SYSTEM, mrn) == "movement_document_expired"


def test_no_undo_takes_a_truck_with_a_stopped_certificate_back_before_its_start(post):
    cited = post.certificate(30)
    mrn = post.trip(post.wheat(30), "started")
    undo = {"statement": post.last_statement.id, **HEALTH}
    assert post.fork().say("undo", KZ, mrn, undo) == "sealed"

    post.do("document.withdraw_recognition", CN, cited, HEALTH)

    assert post.say("undo", KZ, mrn, undo) == "movement_document_not_in_force"


def test_a_certificate_that_both_sides_have_stopped_needs_a_replacement(post):
    cited, spare, _, mrn = waiting_truck(post)
    post.do("document.suspend_recognition", CN, cited, HEALTH)
    post.do("document.withdraw", PLANTS, cited, HEALTH)

    for who in (KZ, CN):
        assert post.say("document.present", who, spare, {"mrn": mrn}) != "accepted"
        assert "its issuer must replace it" in post.detail
