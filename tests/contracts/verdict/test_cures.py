"""A finding stands against a truck until the record shows that it was a mistake, or that it was put right in time."""

import pytest

from comity._contracts.escort.timeline import Removal
from comity._contracts.verdict.cures import is_correction, is_resolved
from tests.contracts.verdict.records_support import (
    AFTER,
    BEFORE,
    OTHER_STATEMENT,
    STATEMENT,
    UCR,
    amendment,
    finding,
    movement,
    reading,
    ruling,
    step,
)
from tests.support.harnesses.memory_post import FAR, GATE, KZ, T

CORRECTION = finding(reason_code="data_error")


def resolves(found, others=(), **changes):
    return is_resolved(movement(findings=(*others, found), **changes).timeline, found)


def test_a_minor_finding_is_resolved_by_its_answer_and_not_before():
    assert resolves(finding("unweighed"))
    assert not resolves(finding("unweighed", verdict=""))


def test_a_mass_that_is_attributed_to_the_vehicle_counts_as_corrected():
    assert is_correction(finding(verdict="vehicle"))
    assert not is_correction(finding())


@pytest.mark.parametrize(
    ("ruled", "expected"),
    [(ruling(), True), (ruling(goods_g=20 * T), False), (ruling(at=BEFORE), False), (ruling("handed_over"), False)],
    ids=["all was delivered", "less was delivered", "ruled before the loss", "another result"],
)
def test_only_a_later_ruling_that_all_was_delivered_overturns_a_loss(ruled, expected):
    assert resolves(finding(), others=[finding("tare", expected=15 * T)], rulings=(ruled,)) is expected


def test_a_ruling_without_a_mass_overturns_nothing():
    assert not resolves(finding(expected=None), rulings=(ruling(goods_g=None),))


def test_a_third_partys_weighing_verifies_a_correction_but_no_loss():
    weighed = (reading(by=FAR),)
    assert resolves(CORRECTION, readings=weighed)
    assert resolves(CORRECTION, others=[finding("vehicle", statement=OTHER_STATEMENT)], readings=weighed)
    assert not resolves(finding(), readings=weighed)
    assert not resolves(CORRECTION, readings=weighed, gained_g=T)
    assert not resolves(CORRECTION, readings=weighed, removed=(Removal(UCR, "", T, "lost", 0),))


@pytest.mark.parametrize(
    "flaw",
    [{"recorded_ms": BEFORE}, {"goods_g": None}, {"statement": STATEMENT}, {"by": GATE}, {"by": KZ}],
    ids=["earlier", "no mass", "differs too", "same scale", "same officer"],
)
def test_other_readings_verify_no_correction(flaw):
    assert not resolves(CORRECTION, readings=(reading(by=FAR)._replace(**flaw),))


def test_an_excess_is_resolved_only_by_a_later_lawful_start_or_handover():
    excess = finding("excess", subject=UCR)
    start = step("started", at=AFTER)
    assert resolves(excess, then=[start])
    assert not resolves(excess)
    assert not resolves(excess, then=[step("arrived", at=AFTER)])
    assert not resolves(excess, then=[start._replace(void=AFTER)])
    assert not resolves(excess, then=[start], flags=("breach",))
    assert not resolves(finding("excess"), then=[start])


@pytest.mark.parametrize(
    ("recorded", "expected"),
    [
        (amendment("vehicle"), True),
        (amendment("vehicle", new="THIRD"), False),
        (amendment("vehicle", at=BEFORE), False),
        (amendment("trailer"), False),
    ],
)
def test_another_tractor_is_in_order_once_it_is_recorded(recorded, expected):
    assert resolves(finding("vehicle", seen="NEW"), amendments=(recorded,)) is expected
