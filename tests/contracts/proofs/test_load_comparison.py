"""Each way in which the goods that go on can differ from those that arrived."""

import pytest

from comity._contracts.proofs.journey.comparison import Arrival, Onward, compare, is_whole
from comity._contracts.proofs.journey.differences import Difference
from tests.contracts.proofs.legs_support import (
    MACHINES,
    TOLERANCE,
    WHEAT,
    T,
    arriving,
    cites,
    exported,
    first_leg,
    in_transit,
    leaving,
    net,
)


def compared(before=None, after=None, came=None, went=None, **leg):
    arrivals = [Arrival(first_leg(truck, before, **leg), "U1") for truck in came or [arriving()]]
    return compare(arrivals, [Onward(after or in_transit(), [leaving()] if went is None else went)])


def kinds(comparison):
    return {each.kind for each in comparison.differences}


def totals(before, after, tonnes=20):
    return {"before": exported(tonnes, totals=before), "after": in_transit(totals=after)}


def amounts(unit, before, after, tonnes=20):
    return totals({MACHINES: {unit: before}}, {MACHINES: {unit: after} if after else {}}, tonnes)


def packages(before, after, tonnes=20):
    return {"before": exported(tonnes, packages=before), "after": in_transit(packages=after)}


def trucks(both, **later):
    return {"came": [arriving(**both)], "went": [leaving(**both | later)]}


def convoy(first=10, second=10, **changes):
    other = {"vehicle": "V2", "seal": "S2"}
    return {
        "came": [arriving(10), arriving(10, mrn="M2", crossed_ms=35, **other)],
        "went": [leaving(first), leaving(second, **{"mrn": "N2", "started_ms": 36, **other, **changes})],
    }


MIXED = {MACHINES: net(9), WHEAT: net(9)}
IN_A_BOX = {"containers": ("C1",), "trailer": "R1"}
CASES = {
    "nothing changed": ({}, ""),
    "no truck yet": ({"went": []}, ""),
    "nothing arrived": ({**packages(5, 5), "came": [arriving(0)], "went": []}, "not_carried declared_mass"),
    "a hidden declaration": ({"declarations": {"U1": None}}, "hidden"),
    "another country": ({"after": in_transit(home_country="UZ")}, "country"),
    "another destination": ({"after": in_transit(destination="GE")}, "route"),
    "unweighed before": (trucks({"is_weighed": False}, is_weighed=True), "unweighed"),
    "unweighed after": (trucks({}, is_weighed=False), "unweighed"),
    "not yet loaded": (trucks({}, tonnes=0, is_weighed=False, is_loaded=False, is_sealed=False, seals=()), ""),
    "other goods": (totals({MACHINES: {}}, {WHEAT: {}}), "goods"),
    "the same net masses": (totals(MIXED, MIXED), ""),
    "another net mass": (totals(MIXED, MIXED | {WHEAT: net(5)}), "net_mass"),
    "no earlier net mass": (totals(MIXED | {WHEAT: {}}, MIXED), "not_compared"),
    "no later net mass": (totals(MIXED, MIXED | {WHEAT: {}}), "not_compared"),
    "the net masses of a part": (totals(MIXED, MIXED, 40), "not_compared"),
    "a piece less": (amounts("H87", 1000, 999), "quantity"),
    "a litre less": (amounts("LTR", 1000, 999), ""),
    "no later quantity": (amounts("H87", 1000, None), "quantity_not_compared"),
    "the quantity of a part": (amounts("H87", 1000, 500, 40), "quantity_not_compared"),
    "a package less": (packages(10, 9), "packages"),
    "no later packages": (packages(10, 0), "packages_not_compared"),
    "the packages of a part": (packages(10, 5, 40), "packages_not_compared"),
    "more declared": ({"after": in_transit(25)}, "declared_mass"),
    "the estimate declared again": ({"before": exported(21), "after": in_transit(21)}, ""),
    "the whole declared for a part": ({"before": exported(40), "after": in_transit(40)}, "declared_mass"),
    "less goes on": (trucks({}, tonnes=15), "mass"),
    "other goods aboard": (trucks({}, masses_g={"U2": 20 * T, "U3": T}), "merged"),
    "another vehicle": (trucks({}, vehicle="V2"), "vehicle"),
    "another tractor": (trucks({"trailer": "R1"}, vehicle="V2"), "tractor"),
    "another trailer": (trucks({"trailer": "R1"}, trailer="R2"), "trailer"),
    "the container on another truck": (trucks(IN_A_BOX, vehicle="V2", trailer="R2"), "tractor"),
    "another container": (trucks(IN_A_BOX, containers=("C2",)), "containers"),
    "never sealed": (trucks({"seals": (), "intact_seals": ()}), ""),
    "unsealed on arrival": (trucks({"intact_seals": ()}), "unsealed"),
    "another seal": (trucks({}, seal="S2"), "seals"),
    "another seal and less": (trucks({}, seal="S2", tonnes=15), "seals mass"),
    "transshipped": (trucks({}, seal="S2", vehicle="V2"), "vehicle resealed"),
    "transshipped with one of two seals": (trucks({"intact_seals": ("S1", "S2")}, vehicle="V2"), "vehicle resealed"),
    "divided": ({"went": convoy()["went"]}, "split vehicle"),
    "combined": ({**convoy(), "went": [leaving(seal="S3", started_ms=36)]}, "merged vehicle resealed"),
    "one of two trucks goes on": ({**convoy(), "went": [leaving(10, started_ms=36)]}, "mass vehicle resealed"),
    "a convoy": (convoy(), ""),
    "a convoy in another order": (convoy(crossed_ms=39, seal="S3"), "seals"),
    "moved between sealed trucks": (convoy(12, 8), "mass"),
    "gone on before arriving": (trucks({}, started_ms=19), "time"),
    "the last left before the last came": (convoy(started_ms=34), "time"),
    "the last has not left": (convoy(started_ms=None), ""),
    "not started": (trucks({}, started_ms=None), ""),
    "no time of crossing": (trucks({"crossed_ms": None}), ""),
}


@pytest.mark.parametrize("name", CASES)
def test_exactly_what_differs_is_reported(name):
    case, expected = CASES[name]
    assert kinds(compared(**case)) == set(expected.split())


@pytest.mark.parametrize(
    ("case", "aspect", "agrees"),
    [
        (CASES["more declared"][0], "mass", False),
        (CASES["never sealed"][0], "seals", None),
        (trucks(IN_A_BOX), "trailer", True),
    ],
)
def test_an_aspect_agrees_only_if_it_was_compared_and_never_differed(case, aspect, agrees):
    assert compared(**case).agrees.get(aspect) is agrees


def test_a_loss_in_a_convoy_is_reported_once():
    assert list(compared(**convoy(10, 5)).differences) == [Difference("mass", "", 20 * T, 15 * T)]


def test_a_truck_whose_seal_was_replaced_may_have_another_share():
    differences = compared(**convoy(12, 8, seal="S3")).differences
    assert [mrn for each, mrn in differences.items() if each.kind == "mass"] == ["N1"]


def test_only_real_trailers_are_listed():
    assert list(compared(**convoy(trailer="R1")).differences) == [Difference("trailer", "", "", "R1")]


def test_trucks_with_new_seals_are_paired_by_their_load_space_in_any_order():
    went = [leaving(10, vehicle="V2", seal="S3"), leaving(10, mrn="N2", started_ms=36, seal="S4")]
    assert kinds(compared(came=convoy()["came"], went=went)) == {"seals"}


def test_an_onward_truck_continues_only_one_that_arrived():
    came = [arriving(10), arriving(10, mrn="M2", seal="S2")]
    went = [leaving(10), leaving(10, mrn="N2", seal="S3", vehicle="V2")]
    assert kinds(compared(came=came, went=went)) == {"vehicle", "resealed"}


@pytest.mark.parametrize(
    ("second_g", "expected"),
    [(10 * T + 1, set()), (5 * T, {"declared_mass"}), (20 * T, {"declared_mass", "cited_twice"})],
)
def test_two_declarations_may_share_what_arrived_and_no_more(second_g, expected):
    onward = [Onward(in_transit(10), [leaving(10)]), Onward(in_transit(ucr="U3", gross_mass_g=second_g))]
    assert kinds(compare([Arrival(first_leg(), "U1")], onward)) == expected


def test_a_citation_outside_the_comparison_is_reported():
    assert kinds(compare([Arrival(first_leg(), "U1", ("U9",))], [Onward(in_transit())])) == {"cited_twice"}


def test_each_earlier_declaration_has_its_own_route_and_its_own_trucks():
    half = first_leg(arriving(10, "U5", mrn="M2"), exported(ucr="U5", destination="GE", packages=8))
    arrivals = [Arrival(first_leg(goods=exported(packages=8)), "U1"), Arrival(half, "U5")]
    other = in_transit(10, ucr="U6", destination="GE", packages=4, citations=cites("M2", ucr="U5"))
    assert kinds(compare(arrivals, [Onward(in_transit(packages=8)), Onward(other)])) == {"packages_not_compared"}


def test_a_hidden_declaration_is_not_taken_for_one_of_no_mass():
    assert "declared_mass" in kinds(compared(after=in_transit(0), declarations={"U1": None}))


@pytest.mark.parametrize(
    ("mass_g", "movements", "expected"),
    [
        (18 * T, ("M1",), True),
        (18 * T - 1, ("M1",), False),
        (18 * T, ("M1", "M2"), False),
        (20 * T, ("M1", "M2"), True),
    ],
)
def test_nine_tenths_are_the_whole_load_unless_another_truck_is_on_record(mass_g, movements, expected):
    assert is_whole(exported(movements=movements), mass_g, ["M1"], TOLERANCE) is expected


def test_a_time_is_shown_as_a_date_and_a_mass_in_kilograms():
    assert "1970-01-02" in Difference("time", "", 86_400_000, 0).text()
    assert "86400 kg" in Difference("mass", "", 86_400_000, 0).text()
