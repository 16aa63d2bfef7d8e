"""Notes, coded reasons and trip requests, and what the other contracts do for a movement."""

import pytest

from comity._contracts.catalogue import contract_of, default_versions, read_record
from comity._contracts.declaration.views import declaration_view
from comity._contracts.kernel.official_time import date_of
from tests.support.contracts import corridor as c
from tests.support.contracts import governing
from tests.support.harnesses.memory_post import (
    AGRO,
    CN,
    CN_REGISTRAR,
    DAY,
    KZ,
    KZ_REGISTRAR,
    SILK,
    STEPPE,
    WHY,
)

pytestmark = pytest.mark.first_version(4)


def notes_of(p, contract, subject):
    kind, record = read_record(contract, p.state.records[f"{contract}/{subject}"])
    assert record.encode() == p.state.records[f"{contract}/{subject}"]
    return kind.view(record)["notes"]


def test_a_laboratory_result_settles_a_pending_note_after_the_discharge(p):
    u = p.declare()
    m = p.trip(u, "arrived")
    p.do("note", CN, m, {"kind": "laboratory", "pending": True})
    result = {"kind": "laboratory", "result": "findings", "sha256": c.PHOTO, "settles": p.last_statement.id}
    p.on(m, "discharged")
    p.clear(u)
    p.wait(5 * DAY)
    assert p.say("note", KZ, m, result) == "movement_note_reference_unknown"
    assert p.say("note", CN, m, result) == "discharged"
    assert p.say("note", CN, m, result) == "movement_note_reference_unknown"
    assert [(each["pending"], each["result"]) for each in p.view(m)["notes"]] == [(False, None), (False, "findings")]
    assert p.declaration(u).status == "cleared"


def test_a_declaration_refers_to_an_earlier_one_and_to_the_certificate_of_another_ledger(p):
    out, back = p.declare(5), p.declare(5)
    assert p.say("declaration.note", CN, back, {"kind": "reference", "record": f"declaration/{out}"}) == "accepted"
    unknown = {"kind": "certificate", "record": f"escort/{c.make_mrn(77)}", "sha256": c.PHOTO}
    assert p.say("declaration.note", KZ, back, unknown) == "declaration_note_reference_unknown"
    assert p.say("declaration.note", KZ, back, {**unknown, "ledger": "example.org/kz-uz"}) == "accepted"
    assert [each["ledger"] for each in notes_of(p, "declaration", back)] == [None, "example.org/kz-uz"]


def test_every_contract_of_a_new_network_takes_notes(p):
    assert all("note" in contract_of(name).schemas for name in default_versions().keys() - {"standing"})
    m = p.trip(p.declare(), "started")
    scan = {"mrn": m, "inspection": {"method": "scan", "result": "conforms"}}
    issued = {"number": "1", "partner": "cn-gacc", "valid_until": date_of(p.now_ms + DAY * 1000), **scan}
    p.do("document.issue", KZ, "inspection/KZ/1", issued)
    p.do("document.withdraw", KZ, "inspection/KZ/1", {"reason_code": "data_error"})
    p.do("trip.request", STEPPE, "R-1", {"departure": "kz-kgd", "vehicle": "fleet/A"})
    for contract, subject in (("document", "inspection/KZ/1"), ("registry", STEPPE), ("trip", "R-1")):
        p.do(f"{contract}.note", CN, subject, {"kind": "remark", "note": "seen"})
        assert [each["note"] for each in notes_of(p, contract, subject)] == ["seen"]
    governed = governing.Governed.begin()
    governed.under("governance", 4)
    governed.agree("kz-kgd/narrow", governing.parameter("corridor_m", 1_500))
    governed.must("governance.note", CN_REGISTRAR, "kz-kgd/narrow", {"kind": "legal"})
    assert [each["kind"] for each in notes_of(governed, "governance", "kz-kgd/narrow")] == ["legal"]


def test_one_side_cannot_push_out_the_notes_of_the_other(p, escort):
    u = p.declare()
    p.do("declaration.note", CN, u, {"kind": "laboratory", "result": "findings"})
    for _ in range(70):
        p.do("declaration.note", KZ, u, {"kind": "remark"})
    notes = notes_of(p, "declaration", u)
    assert notes[0]["kind"] == "laboratory"
    assert len(notes) == (64 if escort < 10 else 63)  # `declaration` 6 keeps harmless notes from filling the list


def test_a_decision_on_a_declaration_gives_a_code_words_or_both(p):
    u = p.declare()
    decision = {"version": 1, "legal_basis": c.BASIS}
    assert p.say("declaration.suspend_recognition", CN, u, decision) == "declaration_reason_missing"
    p.do("declaration.suspend_recognition", CN, u, {**decision, "reason_code": "health", "reason": "象鼻虫"})
    recognition = declaration_view(p.declaration(u))["recognition"]
    assert (recognition["reason_code"], recognition["reason"]) == ("health", "health: 象鼻虫")


def test_customs_plans_or_declines_the_trip_that_a_carrier_requests(p):
    u = p.declare()
    terms = {"departure": "kz-kgd", "vehicle": "fleet/A", "declarations": [u]}
    assert p.say("trip.request", STEPPE, "R-0", {**terms, "departure": "uz-gtk"}) == "trip_authority_unknown"
    for reference in ("R-1", "R-2", "R-3", "R-4"):
        p.do("trip.request", STEPPE, reference, terms)
    assert p.say("plan", KZ, *p.plan(u, request="R-1", carrier=SILK)) == "trip_not_requested"
    m = p.trip(u, "planned", request="R-1")
    assert p.say("plan", KZ, *p.plan(u, request="R-1")) == "trip_not_requested"
    assert p.say("trip.decline", CN, "R-2", WHY) == p.say("trip.withdraw", SILK, "R-3") == "side_not_allowed"
    p.do("trip.decline", KZ, "R-2", {"reason_code": "quota"})
    p.do("trip.withdraw", STEPPE, "R-3")
    p.wait(8 * DAY)
    views = [read_record("trip", p.state.records[f"trip/R-{n}"])[1].view() for n in range(1, 5)]
    assert [each["state"] for each in views] == ["planned", "declined", "withdrawn", "lapsed"]
    assert (views[0]["mrn"], views[0]["terms"], views[1]["reason_code"]) == (m, terms, "quota")


def test_a_request_is_a_task_of_the_departure_side_until_it_is_withdrawn(p):
    def tasks():
        return [(each.event, each.by) for each in p.tasks("trip", read_record("trip", p.state.get("trip/R-1"))[1])]

    p.do("trip.request", STEPPE, "R-1", {"departure": "kz-kgd", "vehicle": "fleet/A"})
    assert tasks() == [("plan or decline", "kz-kgd")]
    p.do("trip.withdraw", STEPPE, "R-1")
    assert tasks() == []


def test_an_aid_convoy_without_a_key_is_liable_itself(p):
    relief = "kz/relief-agency"
    p.do("registry.register", KZ, relief, {"roles": ["carrier", "declarant"], "description": "a relief agency"})
    lodging = {"home": "kz-kgd", "partner": "cn-gacc", "content": p.content(30)}
    assert p.say("declaration.lodge", KZ, "AID", {**lodging, "declarant": AGRO}) == "declarant_not_represented"
    p.do("declaration.lodge", KZ, "AID", {**lodging, "declarant": relief})
    p.do("declaration.register", KZ, "AID")
    p.do("declaration.accept", KZ, "AID", {"number": c.make_kz_number(9)})
    p.do("declaration.release", KZ, "AID")
    p.do("declaration.recognise", CN, "AID", c.decision(number=c.make_cn_number(9)))
    m = p.trip("AID", "discharged", carrier=relief, receiver=relief, priority="aid")
    assert p.declaration("AID").declarant == p.movement(m).custody.liable == relief


def test_a_correction_below_what_has_left_is_flagged_and_not_cleared(p):
    u = p.declare(90)
    for _ in range(2):
        p.trip(u, "discharged")
    p.correct(u, 20)
    assert [each["note"] for each in notes_of(p, "declaration", u)] == [
        "version 2 declares 40000000 g less than has left or is under way"
    ]
    assert p.clear(u) == "declaration_exceeded"
    p.correct(u, 60)
    assert p.clear(u) == "accepted"


def test_one_side_strikes_a_void_legal_basis_and_recognises_anew_in_one_step(p):
    u = p.declare(90)
    under_way, sealed = p.trip(u, "started"), p.trip(u, "sealed")
    again = c.decision(number=c.make_cn_number(1), legal_basis={**c.BASIS, "article": "5"})
    assert p.say("declaration.recognise", CN, u, again) == "recognition_transition_not_allowed"
    void = {"agreement": c.BASIS["agreement"], "article": "4", "reason": "declared void"}
    p.do("registry.strike_basis", CN_REGISTRAR, CN_REGISTRAR, void)
    p.do("registry.strike_basis", KZ_REGISTRAR, KZ_REGISTRAR, {**void, "restore": True})
    assert p.say("plan", KZ, *p.plan(u)) == p.say("start", KZ, sealed) == "declaration_not_recognised"
    assert p.say("declaration.recognise", CN, u, {**again, "legal_basis": c.BASIS}) == "legal_basis_unknown"
    p.on(under_way, "discharged")
    p.do("declaration.recognise", CN, u, again)
    p.on(sealed, "discharged")
