"""Every route, command and call that takes a period either applies an offset or refuses it."""

import json
from datetime import UTC, date, datetime, timedelta
from zoneinfo import ZoneInfo

import pytest

from comity._api.client.sdk.arguments import period_query
from comity._api.gateway.server.http import create_app
from comity._contracts.queries.day_range import day_range
from comity._ledger.errors import Misuse
from comity._nodes.cli.questions.lists import _period_query
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.harnesses.indexed_post import IndexedPost, commands_of, gateway_of
from tests.support.harnesses.memory_post import HOUR, STEPPE

BEIJING = ZoneInfo("Asia/Shanghai")
BERLIN = ZoneInfo("Europe/Berlin")
DAY = datetime.fromtimestamp(c.NUMBERS_MS / 1000, UTC).date() + timedelta(days=1)
MIDNIGHT = f"{DAY}T00:00:00+08:00"
# The further parameters that a route needs.
QUERIES = {"lookup": {"q": STEPPE}}


@pytest.fixture(scope="module")
def day():
    """Return a border with a trip every five hours, and the trips of one day in Beijing."""
    border = IndexedPost(9)
    expected = set()
    for tonnes in range(20, 31):
        mrn = border.trip(border.declare(tonnes), "discharged", mass=15 + tonnes)
        if datetime.fromtimestamp(border.movement(mrn).plan.planned_ms / 1000, BEIJING).date() == DAY:
            expected.add(mrn)
        border.pass_time(5 * HOUR)
    return border, expected


def routes_with_periods(gateway):
    for path, operations in create_app(gateway).openapi()["paths"].items():
        names = {each["name"] for each in operations.get("get", {}).get("parameters", ())}
        if {"from", "to"} <= names:
            yield path.removeprefix("/v1/"), "utc_offset_min" in names


async def test_no_route_ignores_an_offset(day):
    async with gateway_of(day[0]) as ask:
        routes = dict(routes_with_periods(ask.gateway))
        assert {"trips", "certificates", "statistics/dwell", "statistics/trade"} <= routes.keys()
        for path, takes_days in routes.items():
            problem = await ask(path, 400, **{"from": MIDNIGHT, "to": MIDNIGHT, "utc_offset_min": 300})
            assert ("contradicts" in problem["detail"]) == takes_days, path


@pytest.mark.parametrize("path", ["trips", "movements", "lookup", "statistics/traffic", "statistics/dwell"])
async def test_an_offset_selects_the_same_days_as_the_parameter(day, path):
    async with gateway_of(day[0]) as ask:

        async def answer(first, last, **more):
            return await ask(path, **{"from": first, "to": last}, **QUERIES.get(path, {}), **more)

        expected = await answer(DAY, DAY, utc_offset_min=480)
        assert expected != await answer(DAY, DAY)
        for bounds in ((MIDNIGHT, MIDNIGHT), (DAY, f"{DAY}T23:59:59+08:00"), (MIDNIGHT.replace("+", " "), DAY)):
            assert await answer(*bounds) == expected


async def test_the_sdk_and_the_list_command_select_the_trips_of_the_local_day(day):
    border, expected = day
    midnight = datetime.fromisoformat(MIDNIGHT).astimezone(BEIJING)
    async with gateway_of(border) as ask:
        for query in (period_query(midnight, midnight, None), _period_query(midnight, midnight)):
            given = {name: value for name, value in query.items() if value is not None}
            assert {trip["mrn"] for trip in (await ask("trips", **given))["trips"]} == expected


def test_commands_on_an_archive_apply_an_offset_or_refuse_it(day, tmp_path):
    border, expected = day
    command = commands_of(border, tmp_path)
    period = ("--from", MIDNIGHT, "--to", MIDNIGHT)
    for name in ("traffic", "dwell"):
        assert command(name, *period) == command(name, "--from", DAY, "--to", DAY, utc_offset_min=480)
        assert "contradicts" in command(name, *period, utc_offset_min=300, as_json=False).output
    for name in ("trade", "audit"):
        assert "Invalid value for '--from'" in command(name, *period, as_json=False).output
    archive = ("--archive", tmp_path / "archive", "--policy", tmp_path / "a.policy")
    found = json.loads(run_command("find", STEPPE, *archive, *period, "--json", status=0).stdout)["found"]
    assert {each["subject"] for each in found if each["contract"] == "escort"} == expected


@pytest.mark.parametrize("change", [date(2027, 3, 28), date(2027, 10, 31)])
@pytest.mark.parametrize(("before", "after"), [(0, 0), (3, 0), (0, 3), (3, 3)])
def test_a_change_of_the_clocks_is_no_contradiction(change, before, after):
    midnight = datetime(change.year, change.month, change.day, tzinfo=BERLIN)
    first = midnight - timedelta(days=before)
    last = midnight + timedelta(days=after)
    query = period_query(first, last, None)
    days = day_range(*(datetime.fromisoformat(str(query[name])) for name in ("from", "to")), query["utc_offset_min"])
    assert (days.from_ms, days.until_ms) == (1000 * first.timestamp(), 1000 * (last + timedelta(days=1)).timestamp())


@pytest.mark.parametrize(
    ("first", "last", "message"),
    [
        ("2027-01-02T00:00+05:00", "2027-01-09T00:00+08:00", "one time zone"),
        ("2027-01-02T00:00+05:00", "2027-01-02T00:00+06:00", "one time zone"),
        ("2027-01-01T16:00Z", "2027-01-02", "from: expected a day"),
        ("2027-01-02", "2027-01-02T12:00+08:00", "to: expected a day"),
        ("2027-01-02T00:00+15:00", "2027-01-02", "expected an offset"),
    ],
)
def test_bounds_that_name_no_whole_days_are_refused(first, last, message):
    with pytest.raises(Misuse, match=message):
        day_range(datetime.fromisoformat(first), datetime.fromisoformat(last))
