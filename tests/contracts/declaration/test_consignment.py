"""Mass tracking for the trucks of one declaration, compared with a simple reference model."""

from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from comity._contracts.declaration import consignment as g
from comity._contracts.declaration import record as d
from comity._contracts.declaration.record import Recognition, decode_declaration
from comity._contracts.kernel.parameters import read_parameters
from comity._ledger import cbor
from tests.support.contracts import corridor as c
from tests.support.contracts import stages as s

TOLERANCE = read_parameters(s.declaration_at(d.RELEASED).state.get)
T = 1_000_000
DECLARED = 300 * T


def released(declared_g: int = DECLARED) -> d.Declaration:
    record = s.recognition_at(d.RECOGNISED).declaration(c.UCR)
    return replace(record, content=replace(record.content, gross_mass_g=declared_g))


def left_g(record: d.Declaration, mrn: str = "") -> int:
    """Excludes the weighing tolerance."""
    left = g.loadable_g(record, TOLERANCE, mrn)
    assert left is not None
    return left - g.tolerance_g(record.content.gross_mass_g, TOLERANCE)


def test_three_hundred_tonnes_on_ten_trucks_have_fully_exited_with_the_last() -> None:
    record = released()
    for number in range(10):
        assert not g.has_fully_exited(record, TOLERANCE)
        mrn = c.make_mrn(number)
        record = g.record_loading(record, mrn, 30 * T)
        assert left_g(record) == DECLARED - (number + 1) * 30 * T
        assert not g.has_fully_exited(record, TOLERANCE)
        record = g.record_exit(record, mrn)
    assert (record.exits, g.has_fully_exited(record, TOLERANCE)) == (10, True)


def test_loading_is_limited_to_the_declared_mass_plus_the_tolerance() -> None:
    record = g.record_loading(released(), c.make_mrn(1), DECLARED)
    assert g.loadable_g(record, TOLERANCE) == 1_500_000  # five permille
    assert g.loadable_g(g.record_loading(record, c.make_mrn(2), 2 * T), TOLERANCE) == 0


def test_a_new_weighing_of_a_movement_replaces_its_earlier_mass() -> None:
    record = g.record_loading(released(), c.make_mrn(1), 3_340_000)
    assert left_g(record, c.make_mrn(1)) == DECLARED
    record = g.record_loading(record, c.make_mrn(1), 33_400_000)
    assert left_g(record) == DECLARED - 33_400_000


def test_a_cancelled_plan_and_a_reverted_exit_release_their_mass() -> None:
    first, second = c.make_mrn(1), c.make_mrn(2)
    record = g.record_loading(g.record_loading(released(), first, 30 * T), second, 30 * T)
    record = g.record_exit(record, second)
    record = g.cancel_loading(record, first)
    assert (left_g(record), record.exits) == (270 * T, 1)
    record = g.revert_exit(record, second)
    assert (left_g(record), record.exits) == (DECLARED, 0)


@pytest.mark.parametrize(("movements_open", "exits"), [(1, 0), (0, 1), (2, 3)])
def test_a_declaration_in_transit_before_tracking_existed_keeps_the_old_rule(movements_open: int, exits: int) -> None:
    record = replace(released(), movements_open=movements_open, exits=exits)
    assert not g.is_counted(record)
    assert g.record_loading(record, c.MRN, 500 * T) == record
    assert g.loadable_g(record, TOLERANCE) is None
    assert g.has_fully_exited(record, TOLERANCE) == (exits > 0 and not movements_open)
    record = g.record_exit(record, c.MRN)
    assert (record.exits, record.consignment) == (exits + 1, None)
    assert g.revert_exit(record, c.MRN).exits == exits


def test_an_old_exit_can_be_reverted() -> None:
    record = released(10_000 * T)
    count = g.MAX_GONE_KEPT + 20
    for number in range(count):
        record = g.record_exit(g.record_loading(record, c.make_mrn(number), 30 * T), c.make_mrn(number))
    assert record.consignment is not None
    assert len(record.consignment.gone) == g.MAX_GONE_KEPT
    assert left_g(record) == (10_000 - count * 30) * T
    record = g.revert_exit(record, c.make_mrn(3), 30 * T)
    assert (left_g(record), record.exits) == ((10_000 - count * 30 + 30) * T, count - 1)


def test_a_record_with_the_maximum_number_of_movements_fits_in_the_state() -> None:
    record = released(10**12)
    for number in range(g.MAX_UNDER_WAY):
        assert g.has_room(record, c.make_mrn(number))
        record = g.record_loading(record, c.make_mrn(number), 10**9)
    assert not g.has_room(record, c.make_mrn(g.MAX_UNDER_WAY))
    assert g.has_room(record, c.make_mrn(5))  # it is there already
    assert len(record.encode()) < 40_000
    assert decode_declaration(record.encode()) == record


def test_the_previous_recognition_covers_movements_in_transit_until_the_partner_decides() -> None:
    record = released()
    corrected = replace(record, version=2, recognition=Recognition(), recognition_before=record.recognition)
    assert (corrected.recognised(), corrected.recognised_under_way()) == (False, True)
    refused = replace(corrected, recognition=Recognition(d.REFUSED, 2))
    assert not refused.recognised_under_way()
    for each in (record, corrected, refused):
        raw = each.encode()
        assert cbor.encode(cbor.decode(raw)) == raw
        assert decode_declaration(raw) == each


MRNS = tuple(c.make_mrn(number) for number in range(5))
STEPS = st.lists(
    st.tuples(st.sampled_from(("taken", "given_back", "exited", "came_back")), st.sampled_from(MRNS), st.integers(0, 9))
)


@given(STEPS)
def test_tracking_agrees_with_the_reference_model(steps: list[tuple[str, str, int]]) -> None:
    record, under_way, gone = released(), dict[str, int](), dict[str, int]()
    for step, mrn, tonnes in steps:
        if step == "taken" and mrn not in gone:
            record = g.record_loading(record, mrn, tonnes * T)
            under_way[mrn] = tonnes
        elif step == "given_back":
            record = g.cancel_loading(record, mrn)
            under_way.pop(mrn, None)
        elif step == "exited" and mrn in under_way:
            record = g.record_exit(record, mrn)
            gone[mrn] = under_way.pop(mrn)
        elif step == "came_back" and mrn in gone:
            record = g.revert_exit(record, mrn)
            del gone[mrn]
        assert left_g(record) == DECLARED - (sum(under_way.values()) + sum(gone.values())) * T
        assert record.exits == len(gone)
        assert decode_declaration(record.encode()) == record
