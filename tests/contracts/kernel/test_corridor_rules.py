"""Each rule of a corridor's definition, broken by itself."""

from dataclasses import replace

import pytest

from comity._contracts.corridors.in_force import pilot_corridor
from comity._contracts.kernel import corridor
from comity._ledger.errors import Misuse

PILOT = pilot_corridor()


def with_first(part, **changes):
    first, *others = getattr(PILOT, part)
    return replace(PILOT, **{part: (replace(first, **changes), *others)})


@pytest.mark.parametrize(
    ("broken", "reason"),
    [
        (replace(PILOT, countries=PILOT.countries[:1]), "two different countries"),
        (with_first("countries", code="KZ"), "two different countries"),
        (with_first("countries", code="cn"), "two capital letters"),
        (with_first("countries", languages=()), "at least one language"),
        (with_first("countries", languages=("zh", "zh")), "each once"),
        (with_first("countries", languages=("Chinese",)), "a language code"),
        (replace(PILOT, posts=(), routes=()), "posts, got 0"),
        (with_first("posts", names={"fr": "Baketu"}), "a name in one of"),
        (with_first("posts", names={"en": ""}), "characters"),
        (with_first("posts", position=None), "a latitude"),
        (with_first("posts", position=(0, 181_000_000)), "a longitude"),
        (replace(PILOT, routes=(*PILOT.routes, replace(PILOT.routes[0]))), "an earlier route"),
        (with_first("routes", via=((0, 0),) * (corridor.MAX_WAYPOINTS + 1)), "points"),
        (with_first("routes", via=((0, 0),) * corridor.MAX_CORRIDOR_BYTES), "too large"),
        (with_first("routes", corridor_m=0), "at least 1 m"),
        (with_first("routes", limit_to_border_s=61), "whole minutes"),
        (with_first("routes", limit_to_destination_s=61), "whole minutes"),
    ],
)
def test_a_corridor_that_breaks_one_rule_is_refused(broken, reason):
    with pytest.raises(corridor.InvalidCorridor, match=reason):
        corridor.check_corridor(broken)


def test_a_width_is_an_integer():
    with pytest.raises(Misuse):
        corridor.parse_corridor(with_first("routes", corridor_m=1.5).text())


def test_an_unknown_post_is_shown_by_its_code_and_faces_none():
    assert PILOT.post_name("KZ/OTHER@1,2", "en") == "KZ/OTHER"
    assert PILOT.facing("KZ/OTHER") == ()


def test_a_post_without_a_position_is_spelt_by_its_code():
    assert replace(PILOT.post("KZ/BAKHTY"), position=None).place == "KZ/BAKHTY"


@pytest.mark.parametrize("lacking", [{"routes": ()}, {"posts": PILOT.posts[:1]}, {"posts": PILOT.posts[1:]}])
def test_a_plan_needs_both_posts_and_their_route(lacking):
    assert replace(PILOT, **lacking).plan_fields("KZ/BAKHTY", "CNBKT") is None
