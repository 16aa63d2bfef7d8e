"""When legs that were verified one by one are a whole journey."""

from dataclasses import replace

import pytest

from comity._contracts.proofs.assessment.result import Assessment, Comparison, Current
from comity._contracts.proofs.journey.check import link, verification_of
from comity._contracts.proofs.journey.differences import Difference
from comity._contracts.proofs.journey.file import TAG, encode_journey, parse_journey
from comity._contracts.proofs.journey.legs import FAILS, HOLDS, NOT_CHECKED, CheckedLeg
from comity._contracts.proofs.journey.links import in_order_of_travel
from comity._contracts.proofs.verifier_types import Verification
from comity._ledger.cbor import encode
from comity._ledger.errors import Malformed
from tests.contracts.proofs.legs_support import arriving, cites, exported, first_leg, in_transit, leaving, second_leg


def checked(leg, comparisons=()):
    if isinstance(leg, CheckedLeg):
        return leg
    assessment = Assessment(True, leg.remarks, leg.as_of_ms, comparisons=comparisons)
    verification = Verification("crossing", [], assessment=assessment)
    return CheckedLeg(leg.sha256, HOLDS, "", leg.ledger, leg.transport.mrn, leg, verification)


def linked(legs):
    return link([checked(each) for each in legs])


FIRST = first_leg()
SECOND = second_leg()
FORGED = CheckedLeg(b"M1", FAILS, "", "east", "M1")
LATER = first_leg(sha256=b"later", tree_size=12, as_of_ms=30)
NAMESAKE = first_leg(sha256=b"other", ledger="south", genesis_sha256=b"south")
LOCAL = first_leg(arriving(ucr="U9", mrn="M9"), exported(ucr="U9", destination="KZ"))
ADVERSE = Difference("mass").remark()
HIDDEN = {"U1": None}
HALF = second_leg(leaving(10), in_transit(movements=("N1", "N2")))
CASES = {
    "whole": ([FIRST, SECOND], "holds", ""),
    "one border": ([LOCAL], "holds", ""),
    "a forged leg": ([FORGED, SECOND], "fails", ""),
    "a forged leg that may link the others": ([LOCAL, FORGED, SECOND], "fails", ""),
    "a forged substitute": ([replace(FORGED, sha256=b"other"), SECOND], "fails", ""),
    "an unchecked leg": ([replace(FORGED, verdict=NOT_CHECKED), SECOND], "not_checked", ""),
    "no first leg": ([SECOND], "incomplete", "missing_leg"),
    "no last leg": ([FIRST], "incomplete", "missing_end"),
    "no citation": ([second_leg(goods=in_transit(citations=()))], "incomplete", "missing_start"),
    "the wrong order": ([SECOND, FIRST], "incomplete", "order"),
    "a leg twice": ([FIRST, FIRST, SECOND], "incomplete", "repeated"),
    "a leg of other goods": ([LOCAL, FIRST, SECOND], "incomplete", "unlinked"),
    "other goods in place of the first leg": ([LOCAL, SECOND], "incomplete", "unlinked missing_leg"),
    "the same number on another ledger": ([NAMESAKE, SECOND], "incomplete", "unlinked missing_leg missing_end"),
    "not crossed": ([replace(LOCAL, transport=arriving(crossed_g={}))], "incomplete", "not_crossed"),
    "a hidden declaration": ([first_leg(declarations=HIDDEN), SECOND], "incomplete", "hidden"),
    "hidden in the later certificate": ([FIRST, replace(LATER, declarations=HIDDEN), SECOND], "incomplete", "hidden"),
    "one of two onward trucks": ([FIRST, HALF], "incomplete", "missing_truck"),
    "both onward trucks": ([FIRST, HALF, replace(HALF, transport=leaving(10, mrn="N2"))], "holds", "split"),
    "one of two first trucks": ([first_leg(goods=exported(40, movements=("M1", "M2"))), SECOND], "holds", "part"),
    "a loss": ([FIRST, second_leg(leaving(10))], "differs", "mass"),
    "an adverse fact": ([first_leg(remarks=(ADVERSE,)), SECOND], "differs", "irregular"),
    "an adverse fact that was superseded": ([first_leg(remarks=(ADVERSE,)), LATER, SECOND], "holds", ""),
    "a later certificate": ([LATER, SECOND], "holds", ""),
    "an earlier certificate": ([first_leg(sha256=b"other"), SECOND], "not_compared", "maybe_older"),
    "one from before an amendment": ([LATER, second_leg(goods=in_transit(version=2))], "not_compared", "maybe_older"),
    "one of forwarded goods": ([first_leg(arriving(is_forwarded=True), sha256=b"other"), SECOND], "holds", "predates"),
}


@pytest.mark.parametrize("name", CASES)
def test_a_journey_holds_only_without_a_gap_or_an_adverse_difference(name):
    legs, result, kinds = CASES[name]
    report = linked(legs)
    assert report.result == result
    assert {each.kind for _, each in (*report.gaps, *report.differences)} == set(kinds.split())
    assert verification_of(report).holds == (result == "holds")
    assert report.assessment.authentic == (result not in ("fails", "not_checked"))


@pytest.mark.parametrize(
    ("name", "verdicts"),
    [
        ("whole", "HOLDS HOLDS HOLDS HOLDS"),
        ("a forged leg", "FAILS HOLDS NOT_REACHED NOT_REACHED"),
        ("the wrong order", "HOLDS HOLDS FAILS NOT_REACHED"),
    ],
)
def test_the_legs_the_links_and_the_load_are_checked_in_turn(name, verdicts):
    assert [each.verdict.name for each in verification_of(linked(CASES[name][0])).checks] == verdicts.split()


def test_only_compared_aspects_agree_and_only_verified_borders_are_named():
    assert linked([LOCAL]).agreed == ()
    assert linked(CASES["a loss"][0]).agreed == ("goods", "vehicle", "seals", "time")
    assert linked([FORGED, SECOND]).countries == "?, KZ-AZ"


def test_an_adverse_fact_of_a_leg_is_remarked_once():
    assert linked(CASES["an adverse fact"][0]).assessment.remarks == (replace(ADVERSE, leg=1),)


def test_a_journey_is_current_only_if_every_leg_was_compared():
    first, second = (checked(each, (Comparison("there", 60),)) for each in (FIRST, SECOND))
    assert linked([first, second]).assessment.current is Current.YES
    assert linked([first, SECOND]).assessment.current is Current.NOT_ASKED


def test_two_declarations_that_share_a_load_are_compared_together():
    halves = [second_leg(leaving(10, ucr=ucr, mrn=f"N{ucr}"), in_transit(10, ucr=ucr)) for ucr in ("U2", "U3")]
    assert [each.kind for _, each in linked([FIRST, *halves]).differences] == ["split"]


def test_a_leg_follows_the_one_that_it_cites_however_late_that_was_certified():
    first = checked(first_leg(as_of_ms=99))
    second = checked(second_leg(goods=in_transit(citations=cites("M1", "M2"))))
    assert in_order_of_travel([second, replace(FORGED, mrn="M9"), first]) == [first, second]


def test_a_journey_file_has_only_certificates():
    assert parse_journey(encode_journey([b"leg"])) == (b"leg",)
    with pytest.raises(Malformed):
        parse_journey(encode([TAG, [b"leg", 1]]))


def test_a_file_with_another_tag_is_no_journey():
    with pytest.raises(Malformed):
        parse_journey(encode(["comity.other.v1", [b"leg"]]))
