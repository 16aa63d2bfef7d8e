"""What a valid certificate from before `escort` 4 says, with and without the movement's record."""

from dataclasses import replace

import pytest

from comity._contracts.escort.record import decode_movement
from comity._contracts.proofs.assessment.certificate import assess_certificate
from comity._contracts.proofs.certificate import Abridgement
from comity._contracts.proofs.certificate_check import time_text_ms
from comity._ledger.tlog.entry import parse_entry
from tests.support.contracts import corridor as c
from tests.support.harnesses.signed_chain import SignedChain
from tests.support.proofs.certificate import parts_of
from tests.support.proofs.replay import REACHED, move, until


@pytest.mark.parametrize(("has_record", "custodian"), [(True, "cn-gacc"), (False, "kz-kgd")])
def test_a_partial_history_says_where_it_stops_and_the_record_tells_the_rest(genuine, has_record, custodian):
    parts = genuine["replayed"] if has_record else genuine["replayed"].without_record()
    listed = tuple(map(parts.index_of, ("escort.accept", "escort.arrive", "escort.seen", "declaration.name_carrier")))
    report = parts.but(abridgement=Abridgement((), listed, True)).check()
    offer = report.history.events[-5]
    where = f"entry {offer.index}"
    assert report.replayed_until == parts.index_of("escort.offer")
    assert where in report.omissions[1]
    assert where in report.checks[7].detail
    assert time_text_ms(offer.block_time_ms) in report.checks[7].detail
    assert custodian in report.summary
    assert (where in report.summary) is not has_record


def test_without_the_record_the_end_of_the_history_is_not_proven(genuine):
    report = genuine["replayed"].without_record().check()
    assessment = assess_certificate(report)
    assert "not proven" in report.summary
    assert set(report.not_checked) > set(genuine["replayed"].check().not_checked)
    assert ("not_shown", "record") in [(each.topic, each.value) for each in assessment.remarks]
    assert assessment.crossings == ()


def test_a_truck_that_is_not_unloaded_is_not_closed_and_an_old_record_has_no_account(genuine):
    [overview] = assess_certificate(genuine["replayed"].check()).crossings
    assert (overview.is_closed, overview.masses_g) == (False, {})


def test_a_truck_that_was_turned_back_and_discharged_has_not_crossed():
    steps = [*until("at_border"), move("turn_back", reason="refused"), move("discharge", reason="unloaded at home")]
    assessment = assess_certificate(parts_of(SignedChain(3).send(*steps)).check())
    assert not assessment.crossings[0].is_closed
    assert ("movement", "returned") in [(each.topic, each.value) for each in assessment.remarks]


def test_a_post_that_the_corridor_does_not_describe_is_shown_by_its_code(genuine):
    parts = genuine["replayed"]
    record = decode_movement(parts.record[0])
    moved = record.amended(plan=replace(record.plan, entry_post="CNXYZ"))
    [overview] = assess_certificate(parts.with_record(moved.encode()).check()).crossings
    assert (overview.entry_post.code, overview.entry_post.names) == ("CNXYZ", {})


def test_the_check_of_the_blocks_names_the_times_of_the_first_and_the_last_statement(genuine):
    report = genuine["replayed"].check()
    [blocks] = [each for each in report.checks if each.name == "blocks"]
    for event in (report.history.events[0], report.history.events[-1]):
        assert time_text_ms(event.block_time_ms) in blocks.detail


def test_a_new_route_after_an_undone_start_is_replayed_as_the_contract_recorded_it():
    steps = until("started")
    ledger = SignedChain(3).send(*steps)
    start = parse_entry(ledger.chain.entry(ledger.size - 2))
    posts = {name: c.plan()[name] for name in ("exit_post", "entry_post")}
    ledger.send(REACHED[0], move("undo", statement=start.id, reason="wrong truck"))
    ledger.send(move("reroute", **posts, limit_s=3600, reason="snow"), steps[-1], REACHED[1])
    report = parts_of(ledger).check()
    assert report.holds, report.checks
    assert report.history.state == report.record.state


def test_the_proven_record_dates_the_custody(genuine):
    parts = genuine["replayed"]
    record = decode_movement(parts.record[0])
    custody = replace(record.custody, since_ms=record.custody.since_ms - 30_000)
    report = parts.with_record(record.amended(custody=custody).encode()).check()
    assert time_text_ms(custody.since_ms) in report.summary
