"""What a document's record says of its status, its goods and its replacements, and the row of its holder."""

from dataclasses import replace
from functools import cache

import pytest

from comity._contracts.official_documents.indexes import MAX_HELD, add_held, held
from comity._contracts.official_documents.record import with_replacements
from comity._contracts.official_documents.trusted import trusted_status
from tests.support.contracts import corridor as c
from tests.support.contracts import documents as s


@pytest.fixture
def escort():
    """These tests choose no version, so each runs once."""


@cache
def certificate():
    ledger = s.border()
    return ledger.document(ledger.certificate())


def stored(working, number, **changes):
    name = f"phytosanitary/KZ/{number}"
    working.put(certificate().key(name), replace(certificate(), subject=name, **changes))
    return name


def test_a_document_is_not_valid_before_its_first_day():
    first_ms = certificate().issued_ms + 86_400_000
    record = replace(certificate(), valid_from_ms=first_ms)
    assert record.status(first_ms - 1) == "not_yet_valid"
    assert record.status(first_ms) == "in_force"


@pytest.mark.parametrize(("state", "status"), [("valid", "exhausted"), ("withdrawn", "withdrawn")])
def test_only_a_document_in_force_is_called_exhausted(state, status):
    assert replace(certificate(), state=state, used=certificate().quantity).status() == status


def test_a_document_for_named_goods_covers_none_without_a_code():
    assert certificate().match_length("100199") == 4
    assert certificate().match_length("") is None


@pytest.mark.parametrize(
    ("changes", "awaited"),
    [
        ({}, ()),
        ({"recognition": "none"}, (("recognise", s.CN),)),
        ({"state": "withdrawn"}, (("acknowledge", s.KZ), ("acknowledge", s.CN))),
    ],
)
def test_a_document_with_a_truck_under_way_waits_for_acknowledgements_only_once_it_has_ended(changes, awaited):
    assert replace(certificate(), under_way=((c.MRN, s.T),), **changes).awaited() == awaited


@pytest.mark.parametrize(("crossed_ms", "numbers"), [(None, "2"), (199, "12"), (200, "2"), (0, "12")])
def test_a_chain_of_replacements_begins_with_the_document_that_the_truck_crossed_on(crossed_ms, numbers):
    working = s.border().working
    first = stored(working, 1, issued_ms=100, replaced_by="phytosanitary/KZ/2")
    second = stored(working, 2, issued_ms=200, replaces=first)
    assert list(with_replacements(working, second, crossed_ms)) == [f"phytosanitary/KZ/{each}" for each in numbers]


def test_a_document_that_a_proof_leaves_out_ends_the_chain_of_replacements():
    assert with_replacements(s.border().working, "phytosanitary/KZ/1", 0) == {"phytosanitary/KZ/1": None}


@pytest.mark.parametrize(("withdrawn", "dropped"), [(None, 0), (5, 5)])
def test_a_holders_full_row_drops_a_spent_document_or_else_the_oldest(withdrawn, dropped):
    working = s.border().working
    names = [stored(working, n, state="withdrawn" if n == withdrawn else "valid") for n in range(MAX_HELD + 1)]
    for name in names:
        add_held(working, "phytosanitary", s.DECLARANT, name)
    del names[dropped]
    assert list(held(working, "phytosanitary", s.DECLARANT)) == names


def test_a_document_that_is_added_again_is_held_once():
    working = s.border().working
    for _ in range(2):
        add_held(working, "aeo", s.DECLARANT, "aeo/KZ/7")
    assert held(working, "aeo", s.DECLARANT) == ("aeo/KZ/7",)


def test_a_trader_is_trusted_only_between_the_two_authorities_of_its_document():
    ledger = s.border()
    name = ledger.issue("aeo", "7", s.OFFICER, holders=[s.DECLARANT])
    assert trusted_status(ledger.working, s.DECLARANT, (s.CN, s.KZ), ledger.now_ms) == name
    assert trusted_status(ledger.working, s.DECLARANT, (s.KZ, "uz-gtk"), ledger.now_ms) is None


def test_a_held_document_whose_rows_are_not_at_hand_makes_nobody_trusted():
    ledger = s.border()
    working = ledger.working
    add_held(working, "aeo", s.DECLARANT, "aeo/KZ/7")
    assert trusted_status(working, s.DECLARANT, (s.KZ, s.CN), ledger.now_ms) is None


def test_a_held_document_whose_record_is_not_at_hand_counts_as_spent():
    working = s.border().working
    oldest = stored(working, 0)
    for number in range(MAX_HELD + 1):
        add_held(working, "phytosanitary", s.DECLARANT, f"phytosanitary/KZ/{number}")
    assert held(working, "phytosanitary", s.DECLARANT)[:2] == (oldest, "phytosanitary/KZ/2")
