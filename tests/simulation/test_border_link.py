"""Two countries on a slow link, in virtual time: the figures do not depend on the machine.

In every test the oracle also checks all invariants. Where nothing fails, an election fails the test too.
"""

from statistics import median

import pytest

from tests.simulation.border_link import LinkSpeed
from tests.simulation.border_link_support import CN, KZ, USUAL, two_sites
from tests.simulation.simulation import Simulation, simulate
from tests.simulation.soak import Choice
from tests.simulation.world import MS, S


@pytest.mark.parametrize(("round_trip_ms", "near", "far"), [(80, 1.4, 2.4), (200, 1.15, 2.15), (1000, 1.05, 2.05)])
def test_final_takes_one_round_trip_from_the_leaders_side_and_two_from_the_other(
    round_trip_ms: int, near: float, far: float
) -> None:
    with two_sites(LinkSpeed(round_trip_ms * MS, 2_000_000)) as sites:
        for number in (1, 2):
            for authority, limit in ((KZ, near), (CN, far)):
                sites.use(f"{authority}-{number}")
                assert median(sites.round_trips_to_final(authority) for _ in range(3)) <= limit


def test_an_idle_network_uses_little_of_the_link() -> None:
    with two_sites() as sites:
        before = sites.border_link.carried.total()
        sites.run(5 * S)
        assert sites.border_link.carried.total() - before < 5 * 8000


@pytest.mark.parametrize("speed", [USUAL, LinkSpeed(1000 * MS, 1_000_000)], ids=["usual", "worst"])
def test_forty_large_declarations_cross_the_link_once_in_each_direction_that_they_must(speed: LinkSpeed) -> None:
    with two_sites(speed) as sites:
        for authority in (KZ, CN):
            before = sites.border_link.carried.copy()
            sites.lodge(authority, 40)
            carried, payload = sites.border_link.carried - before, sites.accepted_bytes(authority)
            assert payload > 1_000_000
            assert carried[KZ, CN] < payload
            assert carried[CN, KZ] < (payload if authority == CN else payload / 5)


def test_under_overload_senders_are_pushed_back_the_link_is_full_and_small_statements_pass() -> None:
    with two_sites() as sites:
        for authority in (KZ, CN):
            sites.simulation.bulk[authority].burst(100)
        sites.run(2 * S)
        before, began_us = sites.accepted_bytes(KZ) + sites.accepted_bytes(CN), sites.world.now_us
        assert max(sites.round_trips_to_final(KZ) for _ in range(8)) < 5
        assert max(sites.round_trips_to_final(CN) for _ in range(8)) < 7
        payload = sites.accepted_bytes(KZ) + sites.accepted_bytes(CN) - before
        assert payload * 8 * S / (sites.world.now_us - began_us) > 0.8 * USUAL.bits_per_s
        for node in sites.nodes.values():
            assert node.validator is None or len(node.validator.proposals) < 90
        errands = [errand for sender in sites.simulation.bulk.values() for errand in sender.errands]
        assert any(errand.attempts > 1 for errand in errands)
        sites.wait(lambda: all(errand.accepted_at is not None for errand in errands))


@pytest.mark.parametrize("declarations", [30, 200], ids=["0.8 MB", "5 MB"])
def test_a_lagging_validator_catches_up_at_home(declarations: int) -> None:
    with two_sites() as sites:
        away = sites.nodes[f"{CN}-2"]
        away.crash(keep_unsynced=True)
        sites.lodge(KZ, declarations)
        before, size = sites.border_link.carried[KZ, CN], sites.leader().validator.chain.size
        away.start()
        sites.wait(lambda: away.validator is not None and away.validator.chain.size == size)
        assert sites.border_link.carried[KZ, CN] - before < sites.accepted_bytes(KZ) / 20


@pytest.mark.parametrize("fault", ["dies", "keeps_entries", "alters_entries"])
def test_a_validator_whose_colleague_fails_it_gets_the_entries_from_the_leader(fault: str) -> None:
    def lie(_to: str, envelope):
        if not envelope.HasField("relayed_entries"):
            return envelope
        envelope.relayed_entries.entries[0].data += b"!"
        return envelope if fault == "alters_entries" else None

    with two_sites() as sites:
        sites.use(f"{CN}-2")
        sites.simulation.bulk[KZ].burst(10)
        sites.run(300 * MS)
        if fault == "dies":
            sites.nodes[f"{CN}-1"].crash(keep_unsynced=False)
        else:
            sites.simulation.links.lies[f"{CN}-1"] = lie
        sites.round_trips_to_final(CN)
        sites.wait(lambda: sites.accepted_bytes(KZ) > 250_000)
        assert median(sites.round_trips_to_final(CN) for _ in range(3)) < 2.3


@pytest.mark.parametrize(
    ("round_trip_ms", "loss"),
    [(200, 0.01), (200, 0.05), (300, 0.05)],
)
def test_lost_packets_and_jitter_only_delay_statements(round_trip_ms: int, loss: float) -> None:
    with two_sites(LinkSpeed(round_trip_ms * MS, 2_000_000, loss, 15 * MS)) as sites:
        assert median(sites.round_trips_to_final(KZ) for _ in range(15)) < 2
        # A lost packet adds a whole round trip, so the median of a few statements jumps with the seed.
        assert median(sites.round_trips_to_final(CN) for _ in range(61)) < 3.2
        sites.lodge(KZ, 10)


def test_resetting_all_connections_loses_no_statement() -> None:
    with two_sites() as sites:
        sites.simulation.oracle.leader_must_stay = False  # simulated streams take up to 1.5 s to come back
        errand = sites.clients[CN].fresh()
        sites.clients[CN].send([errand])
        sites.run(50 * MS)
        for stream in list(sites.simulation.links.crossings):
            sites.simulation.links.disconnect(stream)
        sites.wait(lambda: sites.is_final(errand, CN), 8 * S)


def test_statements_are_final_soon_after_the_link_returns_from_ten_minutes_down() -> None:
    with two_sites() as sites:
        links = sites.simulation.links
        sites.simulation.oracle.leader_must_stay = False
        links.block(set(links.crossings))
        sites.run(600 * S)
        links.heal()
        assert sites.round_trips_to_final(CN) * USUAL.round_trip_us < 8 * S


def test_the_leadership_returns_to_the_preferred_side() -> None:
    with two_sites() as sites:
        sites.simulation.oracle.leader_must_stay = False
        sites.leader().validator.ordering.transfer_leadership(f"{CN}-2")
        sites.wait(lambda: sites.leader() is sites.nodes[f"{CN}-2"])
        sites.wait(lambda: (leader := sites.leader()) is not None and leader.authority == KZ, 35 * S)


def test_faults_on_a_slow_link_break_no_invariant_and_reach_the_new_paths() -> None:
    results = [simulate(seed, border_link=USUAL, shape=f"{KZ}:2 {CN}:2", trouble_us=6 * S) for seed in range(3)]
    assert [result.violation for result in results] == [None] * 3
    for path in ("commit found by a follower", "entries passed on at home"):
        assert sum(result.faults.get(path, 0) for result in results) > 0


def test_a_validator_that_wins_every_election_over_a_long_link_keeps_the_leadership() -> None:
    """It campaigns early, so its time-out is about one round trip, and the first acknowledgements come after it."""
    result = simulate(1798449449, **Choice().options())
    assert result.violation is None, "\n".join(result.trace[-40:])
    assert result.faults["liar: altered snapshot"] == result.faults["slow link"] == 1


def test_a_chosen_round_trip_applies_to_every_seed_and_is_part_of_the_command_that_repeats_it() -> None:
    choice = Choice(round_trip_ms=700)
    speeds = {Simulation(seed, **choice.options()).links.border_link.speed for seed in range(8)}
    assert {speed.round_trip_us for speed in speeds} == {700 * MS}
    assert len(speeds) > 1
    assert str(choice) == " ROUND_TRIP_MS=700"
