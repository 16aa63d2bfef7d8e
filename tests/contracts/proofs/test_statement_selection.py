"""Which statements an abridged certificate keeps. The limits are lowered, so that a few statements exceed them."""

import weakref
from dataclasses import replace
from itertools import pairwise

import pytest

from comity._contracts.escort.record import decode_movement
from comity._contracts.proofs import certificate_selection
from comity._contracts.proofs.certificate import MAX_CERTIFICATE_BYTES, parse_certificate
from comity._contracts.proofs.certificate_selection import StatementSelector, TimelineSelector
from comity._contracts.proofs.crossing_history import replay_history
from tests.support.contracts import corridor as c
from tests.support.harnesses.memory_post import CN, GATE, T1
from tests.support.harnesses.signed_chain import DECLARED, OTHER
from tests.support.proofs.replay import (
    AMENDMENT,
    HOLD,
    REOPEN,
    decide,
    move,
    replayed,
    row_of,
    statements_of,
    undoing,
    until,
)

ROOM = 24
STARTED = until("started")
FLOOD = [move("seen")] * ROOM
NUMBERS = (c.make_kz_number(1), c.make_cn_number(1))
RESUME = move("resume")
CORRECT = decide("correct", content=c.content(), reason="weighed")
SUSPEND, RESTORE = (decide(f"{event}_recognition", CN, **c.decision()) for event in ("suspend", "resume"))


@pytest.fixture(autouse=True)
def _small_limits(monkeypatch):
    monkeypatch.setattr(certificate_selection, "MAX_CERTIFICATE_STATEMENTS", ROOM)
    monkeypatch.setattr(certificate_selection, "SAMPLES_AT_EACH_END", 1)


def selected(statements, selector=None, record=None):
    selector = selector or StatementSelector(c.MRN, (c.UCR,), c.genesis(), 1000)
    for index, statement in enumerate(statements):
        selector.add(index, statement)
    return selector.select(record)


def history_of(selection):
    rows = (row_of(each.index, each.statement) for each in selection.statements)
    return replay_history(c.MRN, rows, selection.abridgement.listed)


def new_vehicles(count):
    return [step for number in range(count) for step in (HOLD, move("resume", vehicle=f"fleet/V-{number}"))]


def reroute(post):
    return move("reroute", exit_post=c.plan()["exit_post"], entry_post=post, limit_s=3600, reason="snow")


WHOLE = {
    "holds": [*STARTED, *[HOLD, RESUME] * 8],
    "requests that overwrite each other": [*STARTED, *[AMENDMENT] * 12],
    "corrections that build on each other": [*STARTED, *[CORRECT] * 3],
    "suspensions": [*STARTED, *[SUSPEND, RESTORE] * 8],
    "suspensions before and after the plan": [
        *DECLARED,
        SUSPEND,
        RESTORE,
        *STARTED[len(DECLARED) :],
        SUSPEND,
        AMENDMENT,
    ],
    "released again after the plan": [*DECLARED[:3], DECLARED[4], DECLARED[3], STARTED[5], REOPEN, DECLARED[3]],
    "two reports during a hold": [*STARTED, HOLD, move("reach_border", T1), move("reach_border", GATE), RESUME],
    "a request and its refusal": [*STARTED, AMENDMENT, decide("refuse_amendment", reason="no"), CORRECT],
    "a decision undone after a report": undoing([*STARTED, HOLD, RESUME, HOLD, RESUME], move("reach_border", T1)),
    "two numbers removed": [
        *STARTED,
        *(decide("correct_number", wrong=each, reason="typo") for each in NUMBERS),
        CORRECT,
    ],
    "a broken seal": [*STARTED, move("incident", code="seal_broken", seal=c.SEAL)],
    "new routes": [*STARTED, *(reroute(f"CNBK{letter}") for letter in "ABCDEFGHIJKL")],
}


@pytest.mark.parametrize("name", WHOLE)
def test_an_abridged_history_ends_where_the_full_one_does(name):
    selection = selected(statements_of([*WHOLE[name], *FLOOD]))
    assert not selection.abridgement.is_partial
    for subject in (c.MRN, c.UCR):
        assert history_of(selection).snapshot(subject) == replayed(WHOLE[name]).snapshot(subject)


def test_the_first_and_the_last_of_a_flood_are_kept():
    abridgement = selected(statements_of([*STARTED, *FLOOD])).abridgement
    assert abridgement.listed == (len(STARTED), len(STARTED) + ROOM - 1)
    assert abridgement.omitted == ((c.MRN, "escort.seen", ROOM - 2),)


@pytest.mark.parametrize("steps", [new_vehicles(6), [CORRECT] * 12, [CORRECT] * ROOM])
def test_a_declaration_gives_way_to_the_movement(steps):
    selection = selected(statements_of([*STARTED, *steps, *FLOOD]))
    assert not selection.abridgement.is_partial
    assert history_of(selection).missing_declarations() == (c.UCR,)


@pytest.mark.parametrize("count", [9, 14])
def test_a_history_that_cannot_be_shortened_is_partial(count):
    selection = selected(statements_of([*STARTED, *new_vehicles(count)]))
    assert selection.abridgement.is_partial
    assert len(selection.statements) <= ROOM


@pytest.mark.parametrize("steps", [DECLARED, [*STARTED, RESUME]])
def test_a_history_that_cannot_be_replayed_is_partial(steps):
    assert selected(statements_of(steps)).abridgement.is_partial


def test_a_few_large_statements_are_abridged_too():
    statements = statements_of([*STARTED, FLOOD[0]])
    statements[-1] = replace(statements[-1], raw=bytes(MAX_CERTIFICATE_BYTES))
    assert selected(statements).abridgement.count() == 1


def test_a_history_that_fits_and_agrees_with_its_record_is_whole(genuine):
    certificate = parse_certificate(genuine["replayed"].encode())
    statements = [each for _, each in certificate.statements]
    assert selected(statements, record=decode_movement(certificate.record[0])).abridgement is None


def test_the_plan_and_the_handover_are_the_last_to_be_omitted(genuine, monkeypatch):
    monkeypatch.setattr(certificate_selection, "MAX_CERTIFICATE_STATEMENTS", 2)
    certificate = parse_certificate(genuine["recorded"].encode())
    absent = [(f"declaration/{c.UCR}", None, b"")]
    selector = TimelineSelector(decode_movement(certificate.record[0]), absent, certificate.genesis, 1000)
    selection = selected([each for _, each in certificate.statements], selector)
    assert [each.statement.kind for each in selection.statements] == ["escort.plan", "escort.accept"]
    assert selection.abridgement.listed == ()


def test_nothing_that_names_another_movement_is_selected(genuine):
    certificate = parse_certificate(genuine["recorded"].encode())
    own = [each for _, each in certificate.statements]
    others = statements_of([move("seen"), ("escort.rule", CN, certificate.mrn, {"also": [{"mrn": c.MRN}]})])
    selector = TimelineSelector(decode_movement(certificate.record[0]), certificate.states, certificate.genesis, 1000)
    selection = selected([*own, *others], selector)
    assert [each.statement for each in selection.statements] == own
    assert selection.abridgement is None


@pytest.mark.parametrize(
    "steps",
    [
        pytest.param([move("reach_border", GATE), reroute("CNBKA"), HOLD], id="of another kind"),
        pytest.param([*[CORRECT] * 3, AMENDMENT], id="of a new version"),
        pytest.param([reroute("CNBKA"), reroute("CNBKB"), move("reach_border", GATE)], id="that can be undone"),
    ],
)
def test_only_a_mere_repetition_overwrites_the_statement_before_it(steps):
    selection = selected(statements_of([*STARTED, *steps, *FLOOD]))
    replayed_indexes = {each.index for each in selection.statements} - set(selection.abridgement.listed)
    assert replayed_indexes == set(range(len(STARTED) + len(steps)))


def test_a_route_that_was_undone_after_a_report_gives_way_to_the_one_before_it():
    steps = undoing([*STARTED, reroute("CNBKA"), reroute("CNBKB")], move("reach_border", GATE))
    selection = selected(statements_of([*steps, *FLOOD]))
    assert not selection.abridgement.is_partial
    assert history_of(selection).plan["entry_post"] == "CNBKA"


def test_a_declaration_with_too_long_a_history_does_not_displace_a_larger_one():
    lodged = [(kind, by, OTHER, payload) for kind, by, _, payload in (*DECLARED, *[CORRECT] * ROOM)]
    steps = until("started", declarations=[c.UCR, OTHER])
    statements = statements_of([*lodged[: len(DECLARED)], *steps, *lodged[len(DECLARED) :]])
    statements[len(DECLARED)] = replace(statements[len(DECLARED)], raw=bytes(50_000))
    selection = selected(statements, StatementSelector(c.MRN, (c.UCR, OTHER), c.genesis(), 1000))
    assert history_of(selection).missing_declarations() == (OTHER,)


def test_the_condition_of_a_movement_that_lost_a_consignment_is_hashable():
    steps = [*until("started", declarations=[c.UCR, OTHER]), HOLD, move("resume", taken_off=[OTHER])]
    for subject in (c.MRN, c.UCR):
        assert set(replayed(steps).snapshot(subject).items()) == set(replayed(steps).snapshot(subject).items())


def test_only_the_declaration_whose_shortened_history_would_be_wrong_is_left_out():
    numbers = [c.make_kz_number(each) for each in (1, 2, 3)]
    renumbered = [decide("correct_number", wrong=old, number=new, reason="typo") for old, new in pairwise(numbers)]
    lodged = [(kind, by, OTHER, payload) for kind, by, _, payload in DECLARED]
    statements = statements_of([*lodged, *until("planned", declarations=[c.UCR, OTHER]), *renumbered, CORRECT, *FLOOD])
    statements[0] = replace(statements[0], raw=bytes(50_000))  # the other declaration is the larger one
    selection = selected(statements, StatementSelector(c.MRN, (c.UCR, OTHER), c.genesis(), 1000))
    assert history_of(selection).missing_declarations() == (c.UCR,)


class Payload(dict):
    """A dictionary that allows weak references."""


@pytest.mark.parametrize(("size_bytes", "fitting"), [(100, ROOM), (MAX_CERTIFICATE_BYTES // 4, 4)])
def test_the_selector_holds_on_to_little_more_than_fits_a_certificate(size_bytes, fitting):
    selector = StatementSelector(c.MRN, (c.UCR,), c.genesis(), 1000)
    raw = bytes(size_bytes)
    payloads = weakref.WeakValueDictionary()
    for index, statement in enumerate(statements_of([*DECLARED, *[CORRECT] * (fitting + 10)])):
        payload = Payload(statement.payload)
        payloads[index] = payload
        selector.add(index, replace(statement, raw=raw, payload=payload))
    assert fitting <= len(payloads) <= fitting + 3  # also the first that did not fit, and two samples
