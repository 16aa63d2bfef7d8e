"""The two verifiers are compared on a file for every topic of remark, so that neither can learn one alone."""

from dataclasses import replace
from itertools import takewhile

import pytest

from comity._contracts.proofs.certificate import parse_certificate
from comity._contracts.verdict.table import TOPICS
from tests.browser.journeys_support import verified_by_both
from tests.support.access.wheat import AGENCY, WheatPost
from tests.support.browser.cases import Case
from tests.support.browser.modules import assert_same_answers, run
from tests.support.certificates.alarm import certificate_with_alarms
from tests.support.certificates.form import NamedPost
from tests.support.certificates.witness import WitnessedPost
from tests.support.contracts import corridor as c
from tests.support.contracts.customs import dismissed_shortage
from tests.support.contracts.freight import crossing_certificate
from tests.support.harnesses.chained_post import ChainedPost
from tests.support.harnesses.memory_post import AGRO, CN, KZ, T
from tests.support.harnesses.signed_chain import CROSSED, DECLARED, SignedChain
from tests.support.lots.lot import Lot, number
from tests.support.proofs.assessment import played
from tests.support.proofs.journey import journeys
from tests.support.proofs.standings import without_rows

REASON = {"reason": "as decided"}
# Each function that makes a file, and the topics that the file must have.
FILES = {}


def shows(*topics):
    def register(make_file):
        FILES[make_file] = set(topics)
        return make_file

    return register


@shows("movement", "finding", "incident", "goods", "amendment")
def damaged_load():
    return played("seal_cut", "partly_destroyed", "handed_over", "unloaded_short").certificate


@shows("breach", "ruling", "reason", "proposal")
def ruled_crossing():
    return played("crossed_uncontrolled", "seal_found_cut", "ruled_lost_by_one_side").certificate


@shows("inspection", "inspection_finding", "note", "recognition", "document", "figures", "import")
def bad_news_after_the_delivery():
    of_goods = ("scan_shows_a_damaged_seal", "sample_bad", "imported_as_scrap", "import_under_control")
    return played("handed_over", "delivered", *of_goods, "recognition_withdrawn", "permit_withdrawn").certificate


@shows("dismissal")
def shortage_that_awaits_a_second_officer():
    post = NamedPost()
    return post.certificate(dismissed_shortage(post))


@shows("finding", "dismissal")
def alarms_and_a_lifted_hold():
    return certificate_with_alarms()


@shows("sole_dismissal")
def shortage_that_one_officer_closed():
    post = ChainedPost(7)
    return crossing_certificate(post, dismissed_shortage(post))


@shows("unread")
def trailer_that_customs_did_not_read():
    post = WitnessedPost()
    return post.certificate(post.crossing(border={"trailer": None}))


@shows("unassigned_import", "import_total", "later_recognition", "request")
def lot_with_open_questions():
    lot = Lot(post=NamedPost())
    lot.declare(1, "cancel")
    for serial in (2, 3):
        lot.declare(serial, "release", tonnes=40)
    lot.post.do("declaration.suspend_recognition", CN, lot.ucr, c.decision())
    lot.post.do("declaration.request_invalidation", AGRO, lot.ucr, REASON)
    return lot.post.certificate(lot.trucks[0])


@shows("objection", "lifted_refusal")
def truck_that_followed_a_refused_one():
    lot = Lot(0, 60, post=NamedPost())
    refused = lot.post.trip(lot.ucr, "started")
    lot.post.do("end", KZ, refused, {"result": "returned", **REASON})
    mrn = lot.post.trip(lot.ucr, "discharged")
    for serial in (1, 2):
        lot.declare(serial, "cancel")
        lot.do("assign", serial, movements=[refused])
    lot.do("assign", 2, movements=[])
    lot.declare(3, "release", tonnes=30, mark="RFSL")
    lot.post.do("declaration.correct_number", CN, lot.ucr, {"wrong": number(3), "number": number(4), **REASON})
    lot.do("cancel", 4, refused=False)
    return lot.post.certificate(mrn, records=True)


@shows("unassigned_import", "set_aside")
def truck_whose_return_was_undone():
    lot = Lot(0, 60, post=NamedPost())
    mrn = lot.post.trip(lot.ucr, "handed_over")
    lot.post.do("send_back", CN, mrn, REASON)
    lot.post.do("undo", CN, mrn, {"statement": lot.post.last_statement.id, **REASON})
    lot.declare(1, "cancel")
    return lot.post.certificate(mrn)


@shows("import_procedure")
def lot_with_every_procedure():
    lot = Lot(post=NamedPost())
    for serial, mark in enumerate(("WHSE", "XWHS", "BWHS", "RFSL", "LRFS", "OTHR", "UNKN")):
        lot.declare(serial, "release", tonnes=30, mark=mark)
    return lot.post.certificate(lot.trucks[0])


@shows("import_procedure")
def destroyed_load():
    lot = Lot(1, post=NamedPost())
    lot.declare(1, "release", tonnes=27, mark="RFSL")
    return lot.post.certificate(lot.trucks[0])


@shows("figures")
def reclassified_goods_that_were_sent_on():
    lot = Lot(0, 30, post=NamedPost())
    mrn = lot.post.trip(lot.ucr, "handed_over")
    lot.post.do("forward", CN, mrn, lot.post.weighed(mrn, 45, onward={"country": "VN", "number": "T-1"}))
    for serial, code in enumerate(("847130", "980400", "100390")):
        lot.declare(serial, tonnes=300 if serial else 30, hs=code)
    return lot.post.certificate(mrn)


@shows("document_warning", "not_shown")
def suspended_document_without_its_replacement():
    post = WheatPost()
    ucr = post.export()
    first = post.health_certificate(ucr)
    mrn = post.truck(ucr)
    post.do("document.suspend", AGENCY, first, REASON)
    second = post.health_certificate(ucr, replaces=first)
    whole = parse_certificate(without_rows(crossing_certificate(post, mrn, records=True)))
    return replace(whole, states=tuple(each for each in whole.states if each[0] != f"document/{second}")).encode()


@shows("later_approval", "approval_note")
def plant_that_lost_its_approval_later():
    post = WheatPost()
    mrn = post.truck(post.export())
    post.do("document.note", CN, post.plant, {"kind": "certificate", "result": "findings"})
    post.withdraw(post.plant)
    return crossing_certificate(post, mrn)


@shows("mass")
def truck_that_only_the_trade_weighed():
    post = WitnessedPost()
    return post.certificate(post.crossing(border={"mass_g": None}))


@shows("use")
def certificate_that_a_ruling_overdrew():
    post = WheatPost()
    ucr = post.export()
    post.paper("phytosanitary", ucr=ucr, holders=[AGRO], mass_g=30 * T)
    mrn = post.truck(ucr)
    post.rule(mrn, "delivered", goods_g=40 * T)
    return crossing_certificate(post, mrn)


@shows("control")
def control_with_findings_under_escort_3():
    book = SignedChain(3).send(*DECLARED, *CROSSED[:4])
    book.must("escort.control", KZ, c.MRN, {"control": "scan", "result": "findings"})
    return book.certificate()


@shows("control")
def control_that_was_not_done():
    post = NamedPost()
    mrn = post.trip(post.declare(), "started")
    post.do("control", KZ, mrn, {"control": "scan", "not_done": "The scanner is out of order."})
    return post.certificate(post.on(mrn, "discharged"))


@shows("seal")
def seal_broken_at_the_unloading_under_escort_3():
    book = SignedChain(3).send(*DECLARED, *takewhile(lambda step: step[0] != "escort.unload", CROSSED))
    _, issuer, mrn, unloading = next(step for step in CROSSED if step[0] == "escort.unload")
    seals = [seal | {"state": "broken"} for seal in unloading["seals"]]
    book.must(
        "escort.unload",
        issuer,
        mrn,
        unloading | {"seals": seals, "as_declared": False, "findings": ["a seal is broken"]},
    )
    return book.certificate()


@shows("declaration")
def declaration_that_is_only_lodged():
    return SignedChain().send(DECLARED[0]).status_proof(f"declaration/{c.UCR}")


@shows("file")
def record_that_does_not_exist():
    return SignedChain().status_proof(f"declaration/{c.UCR}")


def test_every_topic_has_a_file():
    assert set(TOPICS) == {"journey"}.union(*FILES.values()), "see CONTRIBUTING.md, Adding a remark to the verdict"


@pytest.mark.parametrize("make_file", FILES)
def test_both_verifiers_make_the_same_remarks(make_file, node, tmp_path):
    case = Case(make_file.__name__, make_file())
    assert FILES[make_file] <= {each.topic for each in case.expected().assessment.remarks}
    assert_same_answers([case], run(node, [case], tmp_path))


def test_a_control_that_was_not_done_is_a_notice():
    assessment = Case("not done", control_that_was_not_done()).expected().assessment
    remarks = [(each.value, each.severity) for each in assessment.remarks if each.topic == "control"]
    assert (assessment.in_order, remarks) == ("yes", [("not done", "notice")])


def test_neither_verifier_names_an_onward_transit_that_a_ruling_has_voided(node, tmp_path):
    lot = Lot(0, 30, post=NamedPost())
    mrn = lot.post.trip(lot.ucr, "handed_over")
    lot.post.do("forward", CN, mrn, lot.post.weighed(mrn, 45, onward={"country": "VN", "number": "T-1"}))
    forwarded = Case("forwarded", lot.post.certificate(mrn))
    lot.post.rule(mrn, "handed_over")
    cases = [forwarded, Case("voided", lot.post.certificate(mrn))]
    assert [case.expected().assessment.crossings[0].onward_country for case in cases] == ["VN", None]
    assert_same_answers(cases, run(node, cases, tmp_path))


def test_both_verifiers_show_the_carriers_reference_only_where_the_record_has_one(node, tmp_path):
    post = NamedPost()
    cases = [
        Case("requested", post.certificate(post.requested_trip("ORDER-4710"))),
        Case("not requested", post.certificate(post.trip(post.declare(), "discharged"))),
    ]
    assert [case.expected().assessment.crossings[0].request for case in cases] == ["ORDER-4710", None]
    assert_same_answers(cases, run(node, cases, tmp_path))


def test_both_verifiers_make_the_same_remarks_on_a_journey(node, tmp_path):
    found = verified_by_both(dict(list(journeys().cases.items())[:3]), node, tmp_path)
    assert "journey" in {remark.topic for each in found.values() for remark in each.assessment.remarks}
