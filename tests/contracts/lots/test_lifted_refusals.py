"""Whoever lifts a refusal is named in that truck's certificate, and in the audit."""

import pytest

from comity._contracts.proofs.certificate import parse_certificate
from comity.verify import audit, verify
from tests.support.contracts.customs import colleague
from tests.support.contracts.freight import crossing_certificate
from tests.support.harnesses.chained_post import ChainedPost
from tests.support.harnesses.memory_post import CN, WHY
from tests.support.harnesses.signed_chain import POLICY
from tests.support.lots.lot import Lot, number


@pytest.fixture
def lot():
    return Lot(3, post=ChainedPost())


def lifters(lot, truck):
    remarks = verify(
        crossing_certificate(lot.post, lot.trucks[truck], records=True), POLICY
    ).verification.assessment.remarks
    return [(each.subject, each.seen) for each in remarks if each.topic == "lifted_refusal"]


def audited(lot, folder):
    lot.post.book.export_for_audit(folder / "archive")
    notices = audit(folder / "archive", POLICY).report.attention.newest["withdrawals"]
    return [(each.subject, each.about, *each.signers) for each in notices if each.what == "refusal_lifted"]


def test_a_colleague_takes_one_truck_off_a_refusal(lot, tmp_path):
    second = colleague(lot.post, CN)
    lot.declare(1, "cancel")
    lot.assign(1, 0, 1)

    lot.assign(1, 1, who=second)

    assert lot.verdicts() == ["yes", "no", "yes"]
    assert [lifters(lot, truck) for truck in range(3)] == [[(number(1), second)], [], []]
    assert audited(lot, tmp_path) == [(lot.trucks[0], number(1), second)]
    kinds = [each.kind for _, each in parse_certificate(crossing_certificate(lot.post, lot.trucks[2])).statements]
    assert not [each for each in kinds if "import" in each]


@pytest.mark.parametrize("procedure", [None, "RFSL"])
def test_a_refusal_that_named_no_truck_is_lifted_for_all(lot, tmp_path, procedure):
    if procedure:
        lot.declare(1, "release", tonnes=30, mark=procedure)
        lot.do("cancel", 1, refused=False)
    else:
        lot.declare(1, "cancel")
        lot.assign(1)

    assert [lifters(lot, truck) for truck in range(3)] == 3 * [[(number(1), CN)]]
    assert audited(lot, tmp_path) == [(lot.ucr, number(1), CN)]


@pytest.mark.parametrize("reason_code", ["health", "other"])
def test_the_no_of_the_only_truck_is_lifted(tmp_path, reason_code):
    lot = Lot(1, post=ChainedPost())
    lot.declare(1)
    lot.do("cancel", 1, reason_code=reason_code, reason="as decided")
    assert lot.verdicts() == ["no"]

    lot.assign(1)

    assert (lot.verdicts(), lifters(lot, 0)) == (["yes"], [(number(1), CN)])
    assert audited(lot, tmp_path) == [(lot.trucks[0] if reason_code == "health" else lot.ucr, number(1), CN)]


def test_a_refusal_is_lifted_under_a_corrected_number(lot):
    lot.declare(1, "release", tonnes=30, mark="RFSL")
    lot.assign(1, 0)
    lot.post.do("declaration.correct_number", CN, lot.ucr, {"wrong": number(1), "number": number(2), **WHY})

    lot.do("cancel", 2, refused=False)

    assert [lifters(lot, truck) for truck in range(3)] == [[(number(2), CN)], [], []]


def test_a_refusal_under_a_number_that_was_used_again_is_lifted(lot, tmp_path):
    lot.declare(1, "cancel")
    lot.assign(1, 0)
    lot.declare(1, "release")
    lot.assign(1, 1)
    assert lifters(lot, 0) == []

    lot.assign(1, cancellation=lot.cancellations()[0])

    assert [lifters(lot, truck) for truck in range(3)] == [[(number(1), CN)], [], []]
    assert audited(lot, tmp_path) == [(lot.trucks[0], number(1), CN)]


def test_corrected_typing_errors_and_the_first_list_of_a_refusal_lift_nothing(lot, tmp_path):
    lot.declare(1)
    lot.do("cancel", 1, reason_code="data_error")
    lot.assign(1)
    lot.declare(2)
    lot.assign(2, 0)
    lot.assign(2, 1)
    lot.do("cancel", 2, reason_code="data_error", refused=False)
    lot.declare(3, "cancel")
    lot.assign(3, 2)

    assert [lifters(lot, truck) for truck in range(3)] == [[], [], []]
    assert audited(lot, tmp_path) == []
