"""What a movement's record derives from its fields, and the bytes in which it stores them."""

from dataclasses import replace

import pytest

from comity._contracts.escort.additions import Additions
from comity._contracts.escort.closed_readings import CLOSED_READING, closed_reading_warning
from comity._contracts.escort.encoding import ADDITIONS_TAG, encode_additions, encode_supplement, freeze
from comity._contracts.escort.record import (
    active_terminal_authorities,
    decode_movement,
    movement_authors,
    movement_members,
)
from comity._contracts.escort.record_parts import OnwardTransit
from comity._contracts.escort.timeline import NO_SUPPLEMENT, Removal, Supplement
from comity._ledger.cbor import decode
from tests.contracts import border as b
from tests.contracts.verdict.records_support import UCR, finding, movement, reading, step
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import SILK, STEPPE, T


@pytest.mark.parametrize(
    ("found", "text"),
    [
        (finding("mass"), "mass differs by -10000000 g"),
        (finding("undeclared", subject="U", expected=5, seen="6203"), "5 g of U are undeclared goods 6203"),
        (finding("undeclared", subject="U", expected=None, seen="6203"), "undeclared U"),
        (finding("trailer", expected="KZ/1", seen="KZ/2"), "trailer expected KZ/1, seen KZ/2"),
        (finding("trailer", expected="KZ/1", seen=None), "trailer expected KZ/1, seen nothing"),
        (finding("tare", expected=5, seen=None), "tare expected 5, seen None"),  # records store these words
        (finding("seal_broken", subject="S1", expected=None, seen=None), "seal broken S1"),
    ],
)
def test_a_finding_is_put_into_the_words_of_version_3(found, text):
    assert found.text() == text


@pytest.mark.parametrize(
    ("steps", "country"),
    [
        ([step("forwarded")], "UZ"),
        ([step("forwarded", void=1)], None),
        ([step("forwarded", void=1), step("forwarded")], "UZ"),
    ],
)
def test_goods_are_sent_on_unless_a_ruling_has_voided_every_such_step(steps, country):
    assert movement(then=steps, extension={"onward": OnwardTransit("UZ", "26UZ0017")}).onward_country() == country


def test_no_seal_is_found_open_before_the_acceptance():
    assert movement("at_border").found_open() == ()


def test_the_custody_history_has_every_period_of_the_timeline():
    home, abroad = movement().timeline.custody
    record = movement(custody=(home, home._replace(liable="kz/carrier/other"), abroad))
    assert [each.liable for each in record.custody_passages()] == [STEPPE, "kz/carrier/other", SILK]


def test_a_nominated_carrier_is_a_member_of_the_movement():
    assert "kz/carrier/other" in movement_members(movement(nominees=(("kz-kgd", "kz/carrier/other"),)))


def test_whoever_signed_a_reading_is_an_author_of_the_movement():
    assert "kz/scale" in movement_authors(movement(readings=(reading("read", "kz/scale"),)))


def test_the_terminals_of_an_overdue_movement_are_those_of_its_previous_state():
    assert active_terminal_authorities(b.at("overdue").movement(c.MRN)) == {"kz-kgd"}


@pytest.mark.parametrize(("payload", "warning"), [({}, CLOSED_READING), ({"passage": {}}, None)])
def test_a_lane_gets_no_warning_about_its_reading_of_a_closed_movement(payload, warning):
    assert closed_reading_warning("escort.read", payload, "closed") == warning


def test_a_loss_that_a_scale_has_shown_is_no_named_removal():
    seized = Removal(UCR, "", T, "seized", 0)
    assert Supplement(removed=(seized._replace(fate="lost"), seized)).named_removals() == [seized]


@pytest.mark.parametrize("code", [{"undeclared": "620342"}, {"hs": "843351"}])
def test_a_removal_keeps_its_tariff_code_when_it_is_stored(code):
    removed = (Removal(UCR, "", T, "destroyed", 0, **code),)
    record = movement(removed=removed)
    raw = replace(record, timeline=freeze(record.timeline.copy())).encode()
    assert decode_movement(raw).timeline.supplement.removed == removed


def test_a_supplement_with_its_defaults_is_not_stored():
    assert encode_supplement(NO_SUPPLEMENT) is None


def test_only_the_additions_that_differ_from_their_defaults_are_stored():
    assert decode(encode_additions(Additions(awaiting_second=(1,)))) == [ADDITIONS_TAG, {"awaiting_second": [1]}]


def test_a_step_with_a_time_of_few_bytes_is_stored_in_canonical_form():
    timeline = freeze(movement(then=[step("arrived", at=7)]).timeline.copy())
    assert decode(timeline.encoded)  # it refuses a number that is longer than necessary


def test_a_record_without_the_fields_of_version_2_is_stored_without_them():
    record = b.at("started", 2).movement(c.MRN)
    shorter = decode(record.encode())[-1]
    longer = decode(replace(record, late_reports=1).encode())[-1]
    assert len(longer) - len(shorter) == 4


@pytest.mark.parametrize("part", ["stored_extension", "before"])
def test_either_part_of_version_3_is_stored_without_the_other(part):
    record = b.at("started", 2).movement(c.MRN)
    value = {"stored_extension": record.extension.amended(manned=True), "before": b"undo"}[part]
    assert getattr(decode_movement(replace(record, **{part: value}).encode()), part) == value
