"""A gateway lists incomplete terminals, and gives a yard its place only when that leaves no truck standing."""

import pytest

from comity._ledger.algorithms import PrivateKey
from tests.support.access.yards import LOADING_YARD, RIVAL_YARD, UNLOADING_YARD, gateway_with_yards
from tests.support.contracts import corridor as c
from tests.support.contracts.today import NEWEST_ESCORT
from tests.support.harnesses.memory_post import CN_REGISTRAR, GATE, KZ_REGISTRAR, grams
from tests.support.harnesses.signed_chain import signing_key

ELEVATOR, MILL = "KZ/ELEVATOR-7@46700000,82700000", "CN/MILL-2@46740000,82950000"


@pytest.fixture
def gateway(monkeypatch):
    monkeypatch.setattr("tests.support.harnesses.local_gateway.key_of", signing_key)
    with gateway_with_yards(NEWEST_ESCORT) as gateway:
        yield gateway


def gaps(gateway, who=KZ_REGISTRAR):
    document = gateway.ask("terminal-gaps", who)
    return {each["id"]: each["lacks"] for each in document["terminals"]}, document["require_steps"]


def change(gateway, event, terminal, **fields):
    gateway.border.do(f"registry.{event}", KZ_REGISTRAR, terminal, {"reason": "the upgrade", **fields})


def try_place(gateway, yard, place, registrar=KZ_REGISTRAR):
    statement = {"kind": "registry.assign_post", "subject": yard, "payload": {"post": place, "reason": "its place"}}
    return gateway.ask("trials", registrar, "POST", json={"statements": [statement]})["results"][0]


def trip(post, *yards, until="planned"):
    return post.trip(post.declare(), until, route=[*yards, *c.plan()["route"]])


def test_each_terminal_is_listed_with_what_it_lacks_until_none_is_left(gateway):
    remote = "kz/yard/remote"  # its place is a border post
    assert gaps(gateway) == ({GATE: "steps", LOADING_YARD: "place", RIVAL_YARD: "place", remote: "place"}, None)

    change(gateway, "assign_steps", GATE, steps=["offer"])
    change(gateway, "assign_post", LOADING_YARD, post=ELEVATOR)
    change(gateway, "assign_post", remote, post="KZ/REMOTE@46800000,82600000")
    change(gateway, "revoke_all", RIVAL_YARD)
    assert gaps(gateway) == ({}, KZ_REGISTRAR)

    change(gateway, "require_steps", KZ_REGISTRAR)
    assert gaps(gateway) == ({}, None)
    assert UNLOADING_YARD in gaps(gateway, CN_REGISTRAR)[0]


def test_a_yard_with_a_step_of_customs_is_listed_until_it_loses_that_step(gateway):
    change(gateway, "assign_post", LOADING_YARD, post=ELEVATOR)
    change(gateway, "assign_steps", LOADING_YARD, steps=["load", "control"])
    assert gaps(gateway)[0][LOADING_YARD] == "customs_id"

    change(gateway, "assign_steps", LOADING_YARD, steps=["load"])
    assert LOADING_YARD not in gaps(gateway)[0]


def test_a_yard_waits_for_the_plans_that_are_older_than_the_first_with_its_place(gateway):
    post = gateway.border
    old = trip(post)
    assert old in try_place(gateway, LOADING_YARD, ELEVATOR)["detail"]

    trip(post, ELEVATOR)
    of_another_yard = trip(post)
    refusal = try_place(gateway, LOADING_YARD, ELEVATOR)
    assert refusal["result"] == "rejected"
    assert old in refusal["detail"]
    assert of_another_yard not in refusal["detail"]

    post.on(old, "started")
    assert try_place(gateway, LOADING_YARD, ELEVATOR)["result"] == "accepted"


def test_a_yard_waits_for_a_later_plan_for_which_it_has_signed(gateway):
    post = gateway.border
    trip(post, ELEVATOR)
    later = trip(post)
    post.do("load", LOADING_YARD, later, {"containers": [], "mass_g": grams(45), "tare_g": grams(15)})

    assert later in try_place(gateway, LOADING_YARD, ELEVATOR)["detail"]


def test_a_yard_of_unloading_waits_for_trucks_that_are_still_on_the_other_side(gateway):
    on_its_way = trip(gateway.border, until="started")

    assert on_its_way in try_place(gateway, UNLOADING_YARD, MILL, CN_REGISTRAR)["detail"]


def test_a_suspended_yard_gets_its_place_at_once(gateway):
    trip(gateway.border)
    change(gateway, "suspend_all", RIVAL_YARD)

    assert try_place(gateway, RIVAL_YARD, ELEVATOR)["result"] == "accepted"


def listed(gateway, *rows):
    text = "\n".join(["id;key;role;steps;place", *(";".join(row) for row in rows)])
    return gateway.ask("enrolment-lists", KZ_REGISTRAR, "POST", content=text.encode())["rows"]


def new_key():
    return PrivateKey.generate().public.cose_key.hex()


def test_a_list_gives_a_terminal_its_steps_and_needs_a_confirmation_for_it(gateway):
    (row,) = listed(gateway, ("kz/scale", new_key(), "terminal", "Погрузка, seal", ELEVATOR))

    assert row["status"] == "new"
    assert row["privileged"]
    assert row["payload"]["steps"] == ["load", "seal"]


@pytest.mark.parametrize(
    ("role", "steps", "place", "column", "code"),
    [
        ("terminal", "", "", "steps", "enrol_list.no_steps"),
        ("terminal", "load", "", "post", "enrol_list.no_place"),
        ("terminal", "loud", ELEVATOR, "steps", "enrol_list.bad_step"),
        ("truck", "load", "", "steps", "outcome.steps_not_of_terminal"),
    ],
)
def test_a_list_marks_a_row_whose_steps_or_place_are_wrong(gateway, role, steps, place, column, code):
    (row,) = listed(gateway, ("kz/scale", new_key(), role, steps, place))

    assert row["status"] == "faulty"
    assert row["problem_messages"][column]["code"] == code


@pytest.mark.parametrize(("event", "code"), [("revoke_all", "key_ended"), ("suspend_all", "key_suspended")])
def test_a_list_does_not_show_a_withdrawn_key_as_enrolled(gateway, event, code):
    truck = ("kz/truck/t-001", c.KEYS["kz/truck/t-001"].cose_key.hex(), "", "", "")
    assert listed(gateway, truck)[0]["status"] == "enrolled"

    change(gateway, event, truck[0])

    assert listed(gateway, truck)[0]["problem_messages"]["key"]["code"] == f"enrol_list.{code}"


def test_a_request_is_judged_by_the_roles_that_its_key_would_get_and_can_be_declined(gateway):
    request = {"participant": "kz-kgd/officer", "key": new_key(), "roles": ["carrier"]}
    thumbprint = gateway.ask("enrolments", method="POST", json=request)["thumbprint"]
    assert gateway.ask("enrolments", KZ_REGISTRAR)["asked"][0]["privileged"]

    assert gateway.request("DELETE", f"enrolments/{thumbprint}", KZ_REGISTRAR).status_code == 200
    assert gateway.ask("enrolments", KZ_REGISTRAR)["asked"] == []
