"""How weighings, counts and sightings are compared with the record."""

from dataclasses import replace

import pytest

from comity._contracts.escort.additions import Clearance
from comity._contracts.escort.payloads import events as payloads
from comity._contracts.escort.rules import quantities, readings, reports
from comity._contracts.escort.rules.findings import STATED_TARE
from comity._contracts.escort.timeline import Measure
from comity._contracts.kernel.identifiers import IdentifierError
from tests.contracts.escort.rules.drafts_support import (
    BOX,
    SEAL,
    SECOND_UCR,
    YARD,
    after_event,
    change_declaration,
    context_of,
    draft_of,
    empty_truck,
    lot,
    open_kinds,
    passage,
    two_lots,
    unanswered,
    with_findings,
    with_plan,
)
from tests.contracts.verdict.records_support import ABROAD, NOW, STATEMENT, UCR, finding, movement, reading
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.memory_post import CN, FAR, GATE, HOUR, KZ, T1, T2, MemoryPost, T

WEIGHED_OUT = {"mass_g": 35 * T, "tare_g": 15 * T, **passage("weigh_out")}
ONE = 1_000_000


def read(record, who=GATE, **payload):
    return after_event(reports.read, record, who, **payload)


@pytest.mark.parametrize(
    ("changes", "payload", "found"),
    [
        ({}, WEIGHED_OUT, ["mass"]),
        ({}, {**WEIGHED_OUT, "mass_g": 45 * T}, []),
        ({}, {**WEIGHED_OUT, **passage("arrive")}, []),
        ({}, {"tare_g": 15 * T, **passage("weigh_out")}, []),
        ({}, {"mass_g": 35 * T, **passage("weigh_out")}, []),
        ({}, {**WEIGHED_OUT, "tare_g": 8 * T}, []),
        ({"since_ms": NOW - 3 * HOUR * 1000}, WEIGHED_OUT, []),
        ({"clearances": (Clearance("weigh_out", FAR, 1),)}, WEIGHED_OUT, []),
        ({"findings": (finding(by=FAR),)}, WEIGHED_OUT, []),
        ({"findings": (finding(by=GATE),)}, WEIGHED_OUT, ["mass"]),
    ],
)
def test_after_the_discharge_only_the_whole_vehicles_prompt_weighing_out_is_compared(changes, payload, found):
    assert open_kinds(read(movement(**{"since_ms": NOW, **changes}), FAR, **payload)) == found


def test_weighing_out_takes_the_gross_mass_of_this_sides_last_reading():
    def gross_g(*earlier, lane_step="weigh_out", **payload):
        return (
            read(movement("handed_over", readings=earlier), FAR, **passage(lane_step), **payload)
            .timeline.readings[-1]
            .mass_g
        )

    arrival = reading("read", FAR, authority=ABROAD)
    assert gross_g(arrival, arrival._replace(mass_g=None, goods_g=None), tare_g=15 * T) == 45 * T
    assert gross_g(arrival) is None
    assert gross_g(arrival, lane_step="arrive", tare_g=15 * T) is None
    assert gross_g(arrival._replace(event="accept"), tare_g=15 * T) is None
    assert gross_g(reading("read"), tare_g=15 * T) is None


def test_a_lane_may_repeat_exactly_the_weighing_that_an_officer_has_set_aside():
    def found(answered, earlier_tare_g=None, **payload):
        weighing = reading(mass_g=35 * T, goods_g=20 * T, tare_g=earlier_tare_g, statement=STATEMENT)
        return open_kinds(read(with_findings("started", answered, readings=(weighing,)), mass_g=35 * T, **payload))

    misread = finding("mass", "misread")
    visit = passage("offer")
    assert found(misread, **visit) == []
    assert found(finding("mass", "vehicle"), 15 * T, tare_g=15 * T, **visit) == []
    assert found(misread) == ["mass"]
    assert found(misread, tare_g=15 * T, **visit) == ["mass"]
    assert found(finding("vehicle", "misread", seen="KZ/OTHER"), **visit) == ["mass"]


def test_a_reading_from_afar_does_not_reopen_answered_findings():
    assert open_kinds(read(with_findings("handed_over", finding()), mass_g=45 * T)) == []


def test_a_first_weighing_after_unloading_does_not_lower_what_crossed():
    record = movement("handed_over", phase="ended", milestone="unloaded", count_is_final=0, measures=())
    assert read(record, FAR, mass_g=35 * T).on_vehicle_g() == 30 * T
    assert read(record, FAR).timeline.measures == ()


def test_the_empty_weighing_closes_the_finding_of_one_that_was_still_loaded():
    record = with_findings("handed_over", unanswered("tare", subject=STATED_TARE, expected=15 * T, seen=45 * T, by=FAR))
    (closed,) = read(record, FAR, tare_g=15 * T, **passage("weigh_out")).timeline.findings
    assert (closed.verdict, closed.reason_code) == ("misread", "equipment_fault")


def test_the_reasons_for_a_missing_or_changed_mass_are_kept():
    assert read(movement("started"), not_weighed="scale broken").extension.not_weighed == 1
    assert read(movement("started"), mass_reason="rain").extension.mass_reason == "rain"


@pytest.mark.parametrize(("kind", "replaced"), [("mass", 0), ("reported", 1)])
def test_a_yards_weighing_does_not_replace_that_of_an_open_customs_finding(kind, replaced):
    assert (
        read(with_findings("started", unanswered(kind)), YARD, mass_g=45 * T).timeline.measure("g").findings_before
        == replaced
    )


def test_a_differing_weighing_before_the_start_replaces_no_earlier_finding():
    assert read(with_findings("loaded", unanswered()), mass_g=40 * T).timeline.measure("g").findings_before == 0


def counted(record, amount, unit="XPK", packages=100):
    """Return the draft after a count. Each declaration has so many packages."""
    draft = draft_of(record, quantities=[{"unit": unit, "amount": str(amount)}])
    content = draft.declaration(UCR).content
    for ucr in (UCR, SECOND_UCR):
        change_declaration(draft, ucr, content=replace(content, goods=(replace(content.goods[0], packages=packages),)))
    readings.compare(draft)
    return draft


@pytest.mark.parametrize(
    ("lots", "amount", "found"),
    [
        ((lot(),), 100, []),
        ((lot(),), 50, ["quantity"]),
        ((lot(15),), 50, []),
        ((lot(15),), 101, ["quantity"]),
        ((lot(15), lot(30, SECOND_UCR)), 150, []),
    ],
)
def test_a_part_load_may_have_fewer_packages_than_declared_but_never_more(lots, amount, found):
    assert open_kinds(counted(movement("started", lots=lots), amount)) == found


def test_a_manifest_says_nothing_about_litres():
    assert open_kinds(counted(movement("started", manifest=(STATEMENT, 7, T)), 50, "LTR")) == []


def test_packages_are_compared_only_if_every_declaration_counts_them():
    draft = draft_of(two_lots("started"))
    content = draft.declaration(UCR).content
    change_declaration(draft, content=replace(content, goods=(replace(content.goods[0], packages=100),)))
    assert quantities.declared_amount(draft, "XPK") is None
    change_declaration(draft, SECOND_UCR, content=replace(content, goods=()))
    assert quantities.declared_amount(draft, "XPK") is None


def test_a_flood_of_units_does_not_end_the_comparison_of_declared_and_known_ones():
    flood = [Measure(f"U{number}", ONE, ONE, 0) for number in range(readings.MAX_UNITS - 1)]
    record = movement("started", measures=(*flood, Measure("LTR", 1000 * ONE, 1000 * ONE, 0)))
    assert open_kinds(counted(record, 50)) == ["quantity"]
    assert counted(record, 999, "LTR").timeline.measure("LTR").latest == 999 * ONE


@pytest.mark.parametrize(("who", "boxes", "unknown"), [(GATE, (), 1), (KZ, (), 0), (GATE, (BOX,), 0)])
def test_only_a_terminals_mass_without_any_tare_may_include_the_vehicle(who, boxes, unknown):
    draft = draft_of(with_plan(movement("planned"), containers=boxes), "load", who)
    quantities.tare_of(draft, 34 * T)
    assert draft.additions.tare_unknown == unknown


def test_a_reading_without_differences_after_unloading_is_no_discrepancy():
    assert read(movement("handed_over", phase="ended", milestone="unloaded"), CN).timeline.milestone == "unloaded"


def test_equipment_that_is_free_already_needs_no_confirmation():
    record = with_plan(
        movement("handed_over", vehicle_left=1, extension={"containers_left": (BOX,)}), containers=(BOX,)
    )
    assert open_kinds(read(record, vehicle_left=True, containers_left=[BOX])) == []


@pytest.mark.parametrize(
    ("changes", "found"),
    [
        ({}, ["out_of_place"]),
        ({"gate_at_border_ms": NOW}, []),
        ({"milestone": "at_border"}, []),
        ({"phase": "offered", "milestone": "offered"}, []),
        ({"gate_at_border_ms": NOW, "phase": "ended", "milestone": "aborted"}, ["out_of_place"]),
    ],
)
def test_a_truck_that_a_foreign_officer_reads_away_from_the_border_is_out_of_place(changes, found):
    assert open_kinds(read(movement("started", **changes), CN)) == found


def test_a_position_that_arrives_after_the_trucks_part_counts_as_late():
    fix = {"at_ms": 1, "latitude_udeg": 46_000_000, "longitude_udeg": 82_000_000}
    for record in (movement(truck=T1), movement("started", truck=T2, former_trucks=((T1, NOW),))):
        assert reports.position(context_of(record, "position", T1, fix=fix)).late_reports == 1


def test_an_amount_that_no_record_could_hold_is_refused():
    post = MemoryPost(NEWEST_ESCORT)
    mrn = post.trip(post.declare(), "planned")
    assert post.say("read", GATE, mrn, {"quantities": [{"unit": "LTR", "amount": "9" * 14}]}) != "planned"
    assert post.say("read", GATE, mrn, {"quantities": [{"unit": "LTR", "amount": "9" * 9}]}) == "planned"


def test_a_truck_that_weighs_in_loaded_has_no_tare_that_an_officer_could_confirm():
    (found,) = read(movement("planned"), tare_g=45 * T, **passage("weigh_in")).timeline.findings
    assert (found.kind, found.seen) == ("tare", None)


@pytest.mark.parametrize(("version", "is_final", "found"), [(NEWEST_ESCORT, 0, []), (5, 1, []), (5, 0, ["excess"])])
def test_a_weighing_that_agrees_exceeds_the_declaration_only_if_it_becomes_the_count(version, is_final, found):
    loaded_g = 30 * T + 140_000  # just within the tolerance of the declaration
    measures = (Measure("g", loaded_g, loaded_g, 0),)
    record = movement("handed_over", lots=(lot(mass_g=loaded_g),), measures=measures, count_is_final=is_final)
    assert open_kinds(read(record, FAR, version=version, mass_g=15 * T + loaded_g + 140_000)) == found


def test_an_empty_truck_within_the_tolerance_of_its_whole_mass_is_forgiven_a_poor_plate():
    record = empty_truck("handed_over", measures=(Measure("g", 0, 0, 0),), vehicle="KZ/778ABC18")
    seals = [{"id": SEAL, "state": "intact"}]
    draft = draft_of(record, "read", FAR, mass_g=15 * T + 250_000, vehicle="KZ/778A8C18", seals=seals)
    draft.parameters = replace(draft.parameters, mass_tolerance_permille=20, empty_tolerance_g=200_000)
    readings.compare(draft)
    assert open_kinds(draft) == []


def test_an_amount_has_at_most_twelve_digits_before_the_point():
    assert payloads._parse_amount("999999999999.5") == "999999999999.5"
    with pytest.raises(IdentifierError):
        payloads._parse_amount("1000000000000")
