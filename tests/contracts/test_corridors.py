"""The corridor file, ledgers without one, and what the contracts make of it."""

from dataclasses import replace

import pytest

from comity._contracts.corridors.file import format_corridor_file, parse_corridor_file
from comity._contracts.corridors.in_force import corridor_gaps, corridor_of, corridor_view, pilot_corridor
from comity._contracts.corridors.plausibility import corridor_warnings
from comity._contracts.kernel.corridor import parse_corridor
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.parameters import PARAMETERS
from comity._contracts.registry.record import participant_key
from comity._ledger.parsing.text import UnparsableInput
from tests.support.contracts import corridor as c
from tests.support.contracts.corridor_files import AMUR_FILE, pilot_with
from tests.support.contracts.freight import under
from tests.support.harnesses.memory_post import CN, KZ, WHY, MemoryPost

AMUR = AMUR_FILE.read_text()
BAKHTY, DOSTYK = "KZ/BAKHTY@46672000,82735000", "KZ/DOSTYK@45250000,82480000"


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
def test_a_file_survives_editors_the_ledger_and_being_written_again(encoding):
    corridor = parse_corridor_file(AMUR.replace("\n", "\r\n").replace("+09:00", "UTC-3:30").encode(encoding))
    assert corridor.derived_parameters() == {"posts": "RU/KANIKURGAN CNHEK", "zones": "RU-0330 CN+0800"}
    assert parse_corridor_file(format_corridor_file(parse_corridor(corridor.text()))) == corridor


@pytest.mark.parametrize(
    ("old", "new", "said"),
    [
        ('"+09:00"', '"Asia/Yakutsk"', r"line 5: countries\[0\].zone: expected an offset"),
        ('"+09:00"', '"+15:00"', "expected -14:00 to"),
        ("[50.205, 127.64]", "[127.64, 50.205]", "expected a latitude of -90 to 90"),
        ("[50.205, 127.64]", "[nan, 1]", "in degrees"),
        ('code = "RU/KANIKURGAN"', 'code = "RU/KANIKURGAN@1,2"', "without a position"),
        ('code = "CNHEK"', 'code = "MNZUU"', "not among the countries"),
        ('code = "CNHEK"', 'code = "RU/KANIKURGAN"', "listed twice"),
        ('"CNHEK"]', '"CNMLX"]', "expected two of RU/KANIKURGAN, CNHEK"),
        ('"CNHEK"]', '"RU/KANIKURGAN"]', "a post of each country"),
        ("[[routes]]", '[[posts]]\ncode = "CNMLX"\nnames = {en = "M"}\nposition = [1, 2]\n[[routes]]', "faces no post"),
        ('"Heihe"', '"Hei\\u202ehe"', "invisible"),
        ("[50.205, 127.64]", "[50.205, 127.64, 120]", "in degrees"),
        ("[50.205, 127.64]", "[true, 127.64]", "in degrees"),
        ('"CNHEK"]', '"CNHEK", "CNMLX"]', "the codes of two posts, got 3"),
        ("via =", "vias =", "vias: is not a known key"),
    ],
)
def test_a_fault_in_the_file_is_named(old, new, said):
    with pytest.raises(UnparsableInput, match=said):
        parse_corridor_file(AMUR.replace(old, new))


def test_a_ledger_without_a_file_has_its_own_posts_and_zones_and_the_pilots_names():
    assert pilot_corridor().derived_parameters() == {name: PARAMETERS[name].default for name in ("posts", "zones")}
    corridor = corridor_of({"posts": "KZ/BAKHTY CNBKT CNALP", "zones": "KZ+0600"})
    assert [corridor.post_name(each, "kk") for each in (BAKHTY, "CNALP")] == ["Бақты", "CNALP"]
    assert [each.code for each in corridor.facing(BAKHTY)] == ["CNBKT", "CNALP"]
    assert (corridor.utc_offset_min("KZ"), corridor.utc_offset_min("CN"), corridor.routes) == (360, None, ())
    assert [gap[:18] for gap in corridor_gaps(corridor_of({}), ("RU", "CN"))] == [
        "RU has no border p",
        "RU has no time zon",
    ]


def test_a_ledger_with_a_file_has_its_corridor_and_lacks_only_other_countries():
    corridor = parse_corridor_file(AMUR.encode())
    assert corridor_of({"corridor": corridor.text()}) == corridor
    assert corridor_gaps(corridor, ("RU", "CN")) == []
    (gap,) = corridor_gaps(corridor, ("KZ", "CN"))
    assert "KZ" in gap


def test_a_ledger_without_a_file_serves_no_route_and_writes_a_template_for_one():
    assert corridor_view(corridor_of({}))["routes"] == []
    assert "# [[routes]]" in format_corridor_file(corridor_of({}))


def test_a_ledger_without_a_file_gets_no_warning():
    assert corridor_warnings(corridor_of({"zones": "KZ-0500 CN+0800"})) == []


def test_a_language_code_of_three_letters_gets_no_warning():
    assert corridor_warnings(parse_corridor_file(AMUR.replace('["ru"]', '["ru", "sah"]').encode())) == []


def test_a_zone_is_compared_with_the_sun_at_the_posts_of_its_own_country():
    (warning,) = corridor_warnings(parse_corridor_file(AMUR.replace("+09:00", "-09:00").encode()))
    assert "far from solar time at RU/KANIKURGAN" in warning


def test_a_route_serves_both_directions():
    there, back = pilot_corridor().route(BAKHTY, "CNBKT"), pilot_corridor().route("CNBKT", BAKHTY)
    assert back.via == there.via[::-1] != there.via


@pytest.mark.parametrize(
    ("exit_post", "entry_post", "is_allowed"),
    [(BAKHTY, "CNBKT", True), (DOSTYK, "CNALP", True), (DOSTYK, "CNBKT", False), ("KZ/BAKHTY@55,37", "CNBKT", False)],
)
@pytest.mark.parametrize("has_file", [True, False])
def test_only_a_corridor_file_fixes_pairs_and_positions(exit_post, entry_post, is_allowed, has_file):
    post = under(MemoryPost(5))
    post.govern("posts", "CNBKT KZ/BAKHTY KZ/DOSTYK CNALP")
    post.govern("corridor", pilot_with() if has_file else "none")
    expected = Outcome.ACCEPTED if is_allowed or not has_file else Outcome.POST_NOT_ALLOWED
    mrn, plan = post.plan(post.declare(30), exit_post=exit_post, entry_post=entry_post)
    assert post.send("escort.plan", KZ, mrn, plan) is expected
    mrn = post.trip(post.declare(30), "planned", exit_post=BAKHTY, entry_post="CNBKT")
    assert post.send("escort.amend", KZ, mrn, {"exit_post": DOSTYK, **WHY}) is (
        Outcome.POST_NOT_ALLOWED if has_file else Outcome.ACCEPTED
    )


@pytest.mark.parametrize(
    ("version", "country", "number", "is_valid"),
    [
        (4, "UZ", "27001/28.12.2026/0000123", True),
        (3, "UZ", "27001/28.12.2026/0000123", False),
        (4, "CN", "27001/28.12.2026/0000123", False),
        (4, "UZ", "27001/../0000123", False),
        (4, "UZ", "27001.", False),
    ],
)
def test_a_third_countrys_number_may_have_dots_from_version_4(version, country, number, is_valid):
    post = under(MemoryPost(5), declaration=version)
    ucr = post.declare(30, recognised=False)
    post.state.records[participant_key(CN)] = replace(post.participant(CN), country=country).encode()
    outcome = post.send("declaration.recognise", CN, ucr, c.decision(number=number))
    assert outcome is (Outcome.ACCEPTED if is_valid else Outcome.DECLARATION_NUMBER_INVALID)
