"""`comity connect check` finds names in `[routine]` that the ledger does not have."""

from types import SimpleNamespace

from comity._api.client.exchange import error_of
from comity._api.connect.config import Routine, RoutineRule
from comity._contracts.corridors.in_force import pilot_corridor
from comity._nodes.setup.doctor.connector import _routes, _routine_names, _unnamed_yards


def participant(name):
    if name != "kz/steppe":
        raise error_of({"type": "urn:comity:problem:not-found", "status": 404})


def test_planning_needs_an_agreed_route():
    def troubles(step, *parameters):
        client = SimpleNamespace(parameters=lambda: {"parameters": parameters})
        return [result.trouble for result in _routes(client, Routine({step: RoutineRule()}, b""))]

    assert "no request is planned: a registrar proposes" in troubles("plan")[0]
    assert troubles("plan", {"name": "corridor", "value": pilot_corridor().text()}) == []
    assert troubles("start") == []


def test_misspelt_posts_carriers_and_receivers_are_named():
    client = SimpleNamespace(parameters=lambda: {"parameters": []}, participant=participant)
    rule = RoutineRule(posts=("KZ/BAKHTY", "KZ/BAHTY"), carriers=("kz/steppe", "kz/step"), receivers=("cn/slik",))
    assert [each.trouble for each in _routine_names(client, Routine({"plan": rule}, b""))] == [
        "expected one of CNBKT, KZ/BAKHTY, got KZ/BAHTY",
        "kz/step is not enrolled",
        "cn/slik is not enrolled",
    ]


def test_a_yard_that_no_plan_would_name_is_a_fault():
    def terminal(name, post, *steps, state="active"):
        authority = "kz-kgd" if name.startswith("kz") else "cn-gacc"
        return {
            "id": name,
            "authority": authority,
            "roles": ["terminal"],
            "post": post,
            "steps": steps,
            "keys": [{"state": state}],
        }

    terminals = [
        terminal("kz/named", "KZ/ELEVATOR@1,1", "load"),
        terminal("kz/unnamed", "KZ/SILO@2,2", "load"),
        terminal("cn/unnamed", "CN/MILL@3,3", "arrive"),
        terminal("cn/only-loads", "CN/PLANT@4,4", "load"),
        terminal("kz/closed", "KZ/BARN@5,5", "load", state="revoked"),
        terminal("kz/without-place", None, "load"),
        terminal("kz/lane", "KZ/INLAND@6,6", "load", "control"),
    ]
    client = SimpleNamespace(parameters=lambda: {"parameters": []}, _participants=lambda _: terminals)
    routine = Routine({"plan": RoutineRule(yards={"kz/steppe": ("KZ/ELEVATOR@1,1",)})}, b"")

    assert [each.trouble for each in _unnamed_yards(client, routine, "kz-kgd")] == [
        "no plan would name the yard kz/unnamed: list KZ/SILO@2,2 under each firm that uses it",
        "no plan would name the yard cn/unnamed: list CN/MILL@3,3 under each firm that uses it",
    ]
