"""Days that the tests of 0.3.0 lack. That release runs them for the corpus `0.3.0-extra`."""

from tests.contracts import border as b
from tests.contracts import corridor as c
from tests.contracts.test_border_day import DRIVES_HOME, SEEN_EMPTY


def test_an_empty_truck_with_a_second_leg_is_discharged_on_arrival():
    ledger = b.at("-").under("escort", 4)
    ledger.must("escort.plan", b.KZ, c.MRN, {**b.EMPTY, "limit_to_destination_s": 3600})
    for event, sender, payload, _ in DRIVES_HOME[1:]:
        ledger.must(f"escort.{event}", sender, c.MRN, payload)
    ledger.must("escort.accept", b.FAR_GATE, c.MRN, {**b.NO_SEALS, **SEEN_EMPTY})
    assert ledger.movement(c.MRN).state == "handed_over"
    ledger.must("escort.arrive", b.FAR_GATE, c.MRN, b.PLAIN)
    assert ledger.movement(c.MRN).state == "discharged"


def test_a_light_load_may_differ_by_exactly_the_fixed_tolerance():
    ledger, mass_g = c.at("planned"), 1_000_000
    for _, event, sender, payload in c.ESCORT_STEPS[1:8]:
        ledger.must(f"escort.{event}", sender, c.MRN, payload | ({"mass_g": mass_g} if "mass_g" in payload else {}))
    for more_g, fact in ((50_001, "mass_out_of_tolerance"), (50_000, "accepted")):
        payload = {"seals": c.readings(), "mass_g": mass_g + more_g}
        assert ledger.send("escort.accept", "cn/terminal/baketu", c.MRN, payload).fact == fact
