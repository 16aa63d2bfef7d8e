"""Newcomers cosign before they have the old entries, through crashes and a lying sender, and get them in the end."""

import pytest

from tests.simulation.simulation import simulate

SHAPE = "kz-kgd:2 cn-gacc:2"


@pytest.mark.parametrize(("season", "liar"), [("newcomers", "false_history"), ("lost_side_with_history", None)])
def test_a_newcomer_without_old_entries_violates_no_invariant(season: str, liar: str | None) -> None:
    seen: set[str] = set()
    wanted = {"cosigning without old entries", "restart without old entries"}
    wanted.add("false summaries" if liar else "authority lost for good")
    for seed in range(10):
        result = simulate(seed, season=season, liar=liar, shape=SHAPE, trouble_us=6_000_000)
        assert result.violation is None, "\n".join(result.trace[-40:])
        seen |= {name for name, count in result.faults.items() if count}
        if wanted <= seen:
            return
    pytest.fail(f"no run had {sorted(wanted - seen)}")
