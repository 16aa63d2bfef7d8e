"""Converting a truck's reports into positions and pending statements."""

import random
from collections import Counter
from itertools import pairwise

from hypothesis import given
from hypothesis import strategies as st

from comity._api.bridge.fleet.truck import FleetRules, PendingStatement, TruckState, movement_in, process_report
from comity._api.bridge.report import Incident, Place, Report
from tests.support.contracts.corridor import make_mrn

MRN, OTHER = make_mrn(1), make_mrn(2)
START_MS = 1_797_000_000_000
ON_THE_ROAD, IN_THE_FIELD = Place(46_660_000, 82_755_000), Place(46_670_000, 82_755_000)
RULES = FleetRules(
    frozenset(("GATE",)), ((46_660_000, 82_750_000), (46_660_000, 82_760_000)), corridor_m=200, outside_s=60
)


def drive(
    reports: list[tuple[int, Place | None]], before: TruckState | None = None, order: str = MRN
) -> tuple[TruckState, list[PendingStatement]]:
    """Reports at these seconds; every fact by its name once, as the inbox has it."""
    now, facts = before or TruckState(), {}
    for second, place in reports:
        at_ms = START_MS + second * 1000
        outcome = process_report(RULES, now, Report("T", at_ms, place, order=order), at_ms + 50)
        now = outcome.remembered
        facts.update({fact.once: fact for fact in outcome.facts if fact.once not in facts})
    return now, list(facts.values())


def test_the_movement_is_named_in_the_order() -> None:
    assert movement_in(MRN) == MRN
    assert movement_in(f"order-{MRN.lower()}_2") == MRN
    assert movement_in(f"A{MRN}") == ""
    wrong = MRN[:-1] + str((int(MRN[-1]) + 1) % 10)
    assert movement_in(wrong) == ""
    assert movement_in(f"{MRN} {OTHER}") == ""
    assert movement_in("charge") == ""


def test_outside_the_corridor_for_a_minute_is_an_incident_once() -> None:
    _, facts = drive([(second, IN_THE_FIELD) for second in range(0, 300, 10)])
    assert [(fact.kind, fact.movement, fact.payload["code"]) for fact in facts] == [("escort.incident", MRN, "03")]
    assert facts[0].payload["fix"]["at_ms"] == START_MS + 60_000


def test_returning_to_the_corridor_within_a_minute_is_no_incident() -> None:
    reports = [(second, IN_THE_FIELD if second % 60 < 50 else ON_THE_ROAD) for second in range(0, 600, 10)]
    assert drive(reports)[1] == []


def test_leaving_the_corridor_again_is_a_second_incident() -> None:
    reports = [(second, ON_THE_ROAD if 200 <= second < 300 else IN_THE_FIELD) for second in range(0, 500, 10)]
    assert [fact.payload["code"] for fact in drive(reports)[1]] == ["03", "03"]


def test_a_gap_or_another_movement_restarts_the_minute() -> None:
    assert drive([(0, IN_THE_FIELD), (400, IN_THE_FIELD)])[1] == []
    now, _ = drive([(0, IN_THE_FIELD), (50, IN_THE_FIELD)])
    assert drive([(70, IN_THE_FIELD)], now, order=OTHER)[1] == []


def test_a_report_that_comes_late_changes_nothing_but_its_own_track() -> None:
    now, _ = drive([(0, ON_THE_ROAD), (30, ON_THE_ROAD)], order=OTHER)
    late = process_report(RULES, now, Report("T", START_MS + 10_000, IN_THE_FIELD, order=MRN), START_MS + 31_000)
    assert (late.remembered.movement, late.remembered.newest_ms) == (OTHER, START_MS + 30_000)
    assert late.track == MRN


def test_a_clock_an_hour_ahead_that_is_corrected_blocks_nothing() -> None:
    hour_ms, now = 3_600_000, TruckState()
    for second, ahead_ms in ((0, hour_ms), (10, hour_ms), (20, 0)):
        came_ms = START_MS + second * 1000
        now = process_report(RULES, now, Report("T", came_ms + ahead_ms, IN_THE_FIELD, order=MRN), came_ms).remembered
    assert now.outside[0].from_ms == START_MS
    found = process_report(RULES, now, Report("T", START_MS + 61_000, IN_THE_FIELD, order=MRN), START_MS + 61_000)
    assert [fact.payload["code"] for fact in found.facts] == ["03"]


def test_a_clock_that_is_set_back_an_hour_is_followed() -> None:
    now, _ = drive([(3600, ON_THE_ROAD)])
    assert drive([(second, IN_THE_FIELD) for second in range(0, 70, 10)], now)[1][0].payload["code"] == "03"


def alarms_of(reports: list[tuple[int, str]]) -> list[tuple[int, str]]:
    """When incidents began, of reports that come in this order: the second, and the codes that last."""
    now, found = TruckState(assigned=MRN), []
    for second, codes in reports:
        at_ms = START_MS + second * 1000
        lasting = tuple(Incident(code, "alarm") for code in codes.split())
        outcome = process_report(RULES, now, Report("T", at_ms, ON_THE_ROAD, lasting=lasting), START_MS + 10_000_000)
        now = TruckState.decode(outcome.remembered.encode())
        found += [(second, fact.payload["code"]) for fact in outcome.facts]
    return found


def test_an_alarm_of_an_outage_is_reported_though_the_newest_report_came_first() -> None:
    assert alarms_of([(0, ""), (150, ""), (60, "07"), (90, "07"), (180, "")]) == [(60, "07")]
    # It lasts until now: it is one. It had ended in between: they are two.
    assert alarms_of([(0, ""), (150, "07"), (60, "07"), (90, "07"), (180, "07")]) == [(150, "07")]
    assert alarms_of([(0, ""), (150, "07"), (60, "07"), (90, ""), (180, "07")]) == [(150, "07"), (90, "07")]


def test_buffered_reports_between_new_ones_create_no_extra_incident() -> None:
    mixed = [each for k in range(20) for each in ((7200 + k * 30, "03"), (k * 30, ""))]
    assert alarms_of(mixed) == [(7200, "03")]
    places = [each for k in range(20) for each in ((7200 + k * 30, IN_THE_FIELD), (k * 30, ON_THE_ROAD))]
    _, facts = drive(places)
    assert [fact.payload["fix"]["at_ms"] for fact in facts] == [START_MS + 7_260_000]


@given(st.lists(st.sampled_from(["", "03", "07", "03 07"]), min_size=1, max_size=20), st.randoms())
def test_the_number_of_alarms_does_not_depend_on_arrival_order(said: list[str], rng: random.Random) -> None:
    reports = [(second * 30, codes) for second, codes in enumerate(said)]
    expected = Counter(code for _, code in alarms_of(reports))
    began = Counter(code for before, now in pairwise(["", *said]) for code in now.split() if code not in before)
    rng.shuffle(reports)
    assert Counter(code for _, code in alarms_of(reports)) == expected == began


def test_the_border_is_reached_once_for_each_movement() -> None:
    def at_gate(order: str, second: int) -> list[str]:
        report = Report("T", START_MS + second, None, order=order, reached="GATE")
        return [
            f"{fact.kind} {fact.once}" for fact in process_report(RULES, TruckState(), report, START_MS + second).facts
        ]

    assert at_gate(MRN, 1) == at_gate(MRN, 2) == [f"escort.reach_border {MRN}/reach_border"]
    assert at_gate(OTHER, 3) == [f"escort.reach_border {OTHER}/reach_border"]


def test_no_statement_is_dated_in_the_future() -> None:
    left = (Incident("03", "left"),)
    report = Report("T", START_MS + 3_600_000, IN_THE_FIELD, order=MRN, reached="GATE", incidents=left)
    facts = process_report(RULES, TruckState(), report, START_MS).facts
    assert [(fact.kind, fact.payload["fix"]["at_ms"]) for fact in facts] == [
        ("escort.incident", START_MS),
        ("escort.reach_border", START_MS),
    ]


def test_reports_without_a_movement_produce_nothing() -> None:
    report = Report("T", START_MS, IN_THE_FIELD, reached="GATE", incidents=(Incident("06", "lost"),))
    outcome = process_report(RULES, TruckState(), report, START_MS)
    assert (outcome.track, outcome.facts) == ("", ())
    assigned = process_report(RULES, TruckState(assigned=MRN), report, START_MS)
    assert [fact.movement for fact in assigned.facts] == [MRN, MRN]


def test_an_incident_names_the_seal_that_it_is_about() -> None:
    report = Report("T", START_MS, incidents=(Incident("01", "seal broken", "0042"),))
    outcome = process_report(RULES, TruckState(movement=MRN), report, START_MS, {"0042": "HS0000042"})
    assert outcome.facts[0].payload == {"code": "01", "seal": "HS0000042"}
