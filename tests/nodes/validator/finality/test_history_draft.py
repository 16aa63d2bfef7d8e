"""Where one validator finds the end of a period, and which ends it accepts in the drafts of others."""

from dataclasses import replace

import pytest

from comity._consensus import EntryType
from comity._ledger.tlog.membership import Step, StepAction
from comity._ledger.tlog.policy import Pin
from comity._nodes.validator.finality import history_draft
from comity._nodes.validator.finality.history_draft import MAX_APART_S, HistoryBlocked, HistoryDrafter
from comity._nodes.validator.finality.history_ends import PeriodEnds
from comity._nodes.validator.membership.roster import Roster
from tests.nodes.validator.finality.history_support import Validators
from tests.support.ledger.periods import KZ

OURS = "kz-kgd-1"
NEWCOMER = "kz-kgd-9"
DEMOTION = Step(StepAction.DEMOTE, "kz-kgd-2")


@pytest.fixture
def validators(tmp_path):
    return Validators(tmp_path, is_empty=True)


def ends_of(validators, name=OURS, *, behind=0):
    """Return the ends of a validator that has the whole Raft log, and has executed all but `behind` entries."""
    chain = validators.chain
    roster = validators.rosters[OURS]
    return PeriodEnds(name, chain, roster, validators.stores[name], lambda: chain.applied - behind, validators._entries)


def drafter_of(validators, name=OURS, *, behind=0, estimate_up_to=0):
    return HistoryDrafter(
        validators.chain,
        validators.rosters[OURS],
        lambda: validators.chain.applied - behind,
        ends_of(validators, name, behind=behind),
        estimate_up_to=estimate_up_to,
    )


def draft_of(validators, name=OURS, **options):
    return drafter_of(validators, name, **options).draft(validators.ledger.first_day.history, validators.ledger.now_s)


def end_at(validators, size, later_s=0):
    return Pin("voters/1", size, validators.chain.root_at(size), validators.ledger.now_s + later_s)


def test_a_period_without_a_block_ends_with_the_genesis_record(validators):
    validators.change(DEMOTION)
    ends = ends_of(validators)
    assert ends.end(1) == end_at(validators, 1)
    assert ends.time_ms_at(1) == validators.genesis.time_ms
    assert ends.time_ms_at(validators.chain.size) == validators.now_ms()


def test_only_a_block_dates_an_end(validators):
    validators.ledger.grow()
    size = validators.change(DEMOTION, idle=True)
    validators.append(EntryType.NORMAL, b"")
    validators.change(validators.ledger.newcomer(KZ), idle=True)
    ends = ends_of(validators)
    assert (ends.size(1), ends.end(1), ends.awaits_block()) == (size, None, True)
    with pytest.raises(HistoryBlocked):
        draft_of(validators)
    validators.empty_block(after_ms=0)
    assert (ends.end(1), ends.awaits_block()) == (end_at(validators, size), False)


def test_a_recorded_end_outlives_the_raft_log(validators):
    size = validators.change(DEMOTION)
    validators.restart(OURS)
    assert draft_of(validators).pins == (end_at(validators, size),)


@pytest.mark.parametrize("has_later_block", [False, True])
def test_a_copied_ledger_gives_an_end_only_if_it_stops_before_the_change(validators, monkeypatch, has_later_block):
    validators.ledger.grow()
    size = validators.change(DEMOTION, idle=True)
    validators.empty_block()
    if has_later_block:
        validators.ledger.grow()
    monkeypatch.setattr(validators.chain, "raft_index_of_block", lambda _: None)
    assert ends_of(validators).size(1) == (None if has_later_block else size)


def test_a_change_that_is_not_executed_yet_gives_neither_end_nor_draft(validators):
    validators.change(DEMOTION, idle=True)
    assert ends_of(validators, behind=1).size(1) is None
    assert draft_of(validators, behind=1) is None


def test_a_validator_that_joined_later_does_not_derive_an_end(validators):
    validators.change(DEMOTION)
    assert not ends_of(validators, NEWCOMER).awaits_block()
    with pytest.raises(HistoryBlocked):
        draft_of(validators, NEWCOMER)


def test_the_position_of_the_next_change_is_not_taken_for_an_end(validators):
    validators.change(DEMOTION)
    validators.change(validators.ledger.newcomer(KZ))
    validators.rosters[OURS] = Roster(validators.genesis, validators.stores[OURS])
    assert ends_of(validators).size(1) is None


def test_nothing_is_drafted_or_accepted_while_a_block_is_being_written(validators):
    history = draft_of(validators)
    validators.chain.growths += 1
    assert draft_of(validators) is None
    assert not drafter_of(validators).accepts(history, history, validators.ledger.now_s)


def test_nothing_is_drafted_from_reads_on_both_sides_of_a_block(validators, monkeypatch):
    read = history_draft.read_authority_keys

    def read_after_a_block(*arguments):
        validators.ledger.grow()
        return read(*arguments)

    monkeypatch.setattr(history_draft, "read_authority_keys", read_after_a_block)
    assert draft_of(validators) is None


def test_a_change_that_a_replaced_key_signed_blocks_the_history(validators):
    validators.replace_registrar_key()
    validators.change(DEMOTION)
    with pytest.raises(HistoryBlocked):
        draft_of(validators)


# The period ended at size 3, and the ledger has 5 entries. Times are seconds after the true end.
NOW_S = 1000
PROPOSALS = {
    "the true end": (3, 0),
    "dated now": (3, NOW_S + MAX_APART_S),
    "dated in between": (3, NOW_S - MAX_APART_S - 1),
    "dated ahead": (3, NOW_S + MAX_APART_S + 1),
    "smaller": (1, NOW_S),
    "empty": (0, NOW_S),
    "larger": (5, NOW_S),
}


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ({}, {"the true end"}),
        ({"name": NEWCOMER, "estimate_up_to": 1}, {"the true end", "dated now", "dated in between", "smaller"}),
    ],
    ids=["seen", "estimated"],
)
def test_a_proposed_end_may_differ_only_as_far_as_ours_is_uncertain(validators, options, expected):
    validators.ledger.grow()
    assert validators.change(DEMOTION) == 3
    ledger = validators.ledger
    drafter = drafter_of(validators, **options)
    proposals = {name: replace(ledger.history(), pins=(end_at(validators, *end),)) for name, end in PROPOSALS.items()}
    proposals["no end"] = replace(ledger.history(), pins=())

    def accepted(known):
        return {name for name, history in proposals.items() if drafter.accepts(history, known, ledger.now_s + NOW_S)}

    assert accepted(ledger.first_day.history) == expected
    assert accepted(proposals["dated in between"]) == {"dated in between"}, "a signed end never moves"
