"""A special case and its general form leave the same record, and are open to the same senders."""

import pytest

from comity._contracts.catalogue import CONTRACTS
from comity._contracts.escort.special_cases import ENDINGS, GENERAL_FORMS, specific_kind
from comity._contracts.kernel.schema import PayloadError
from tests.support.contracts.yard import CLOTHES
from tests.support.harnesses.memory_post import (
    CN,
    CN_SYSTEM,
    DAY,
    FAR,
    GATE,
    HOUR,
    KZ,
    KZ_SYSTEM,
    STEPPE,
    WHY,
    MemoryPost,
    T,
    box,
)

NOT_ALLOWED = "movement_transition_not_allowed"
SENDERS = (KZ, CN, KZ_SYSTEM, CN_SYSTEM, GATE, FAR)
ON_THE_WAY = ("planned", "started", "at_border", "offered", "handed_over", "arrived", "discharged")
SITUATIONS = (*ON_THE_WAY, "held", "late", "disputed", "unloaded", "silent", "sent_back")
# What the two forms must agree in. The lists of steps, readings and notes name the statement that was sent.
FACTS = ("state", "flags", "account", "balance", "breaches", "legs", "exit_post", "entry_post", "seals")


def situation(name):
    p = MemoryPost(6)
    ucr = p.declare()
    reached = {"held": "started", "late": "started", "disputed": "offered", "unloaded": "arrived"}
    until = name if name in ON_THE_WAY else reached.get(name, "handed_over")
    truck = p.trip(ucr, until, containers=[box(1)])
    if name == "held":
        p.do("incident", KZ, truck, {"code": "accident"})
    elif name == "late":
        p.wait(p.view(truck)["legs"]["deadline_ms"] // 1000 - p.now_ms // 1000 + HOUR)
    elif name == "disputed":
        p.do("accept", FAR, truck, p.weighed(truck, 42))
    elif name == "unloaded":
        p.do("unload", CN, truck, p.weighed(truck, 45, as_declared=False))
    elif name == "silent":
        p.wait(400 * DAY)
    elif name == "sent_back":
        p.do("send_back", CN, truck, WHY)
    return p, ucr, truck


def pairs(p, ucr, truck):
    """Each special case, and the statement that the manual gives for it."""
    seen = p.weighed(truck, 45)
    other_goods = [{"ucr": ucr, "hs": CLOTHES, "mass_g": 10 * T}]
    posts = {name: p.view(truck)[name] for name in ("exit_post", "entry_post")} | {"limit_s": HOUR, **WHY}
    return {
        **{event: (WHY, "end", {"result": result, **WHY}) for result, event in ENDINGS.items()},
        "accept_with_differences": ({**seen, "found": ["wet"]}, "accept", {**seen, "found": ["wet"]}),
        "seen": (
            {"containers": [box(1)], "vehicle_left": True},
            "read",
            {"containers_left": [box(1)], "vehicle_left": True},
        ),
        "discrepancy": (
            {"findings": ["clothes"], "by_declaration": other_goods},
            "read",
            {"found": ["clothes"], "by_declaration": other_goods},
        ),
        "recover": (WHY, "note", {"kind": "recovery"}),
        "reroute": (posts, "amend", posts),
        "resolve_overdue": ({"decision": "continue", "limit_s": HOUR, **WHY}, "amend", {"limit_s": HOUR, **WHY}),
    }


def after(p, event, who, truck, payload):
    """Return the facts after a statement on a copy of the ledger, or None if it is rejected."""
    records, height = dict(p.state.records), p.height
    p.say(event, who, truck, payload)
    view, record = p.view(truck), p.movement(truck)
    facts = {name: view[name] for name in FACTS} | {
        "findings": [(each["kind"], each["open"], each["seen"]) for each in view["finding_details"]],
        "left": (record.timeline.vehicle_left, record.extension.containers_left),
    }
    is_accepted = p.state.records != records
    p.state.records.clear()
    p.state.records.update(records)
    p.height = height
    return facts if is_accepted else None


# These general forms are also accepted where their special case is not.
WIDER = ("seen", "reroute", "resolve_overdue")


def test_each_general_form_does_what_its_special_case_does():
    accepted = set()
    for name in SITUATIONS:
        p, ucr, truck = situation(name)
        for special, (payload, general, general_payload) in pairs(p, ucr, truck).items():
            assert f"escort.{general}" in [form.kind for form in GENERAL_FORMS[special]]
            for who in SENDERS:
                now_ms = p.now_ms
                old = after(p, special, who, truck, payload)
                p.now_ms = now_ms
                new = after(p, general, who, truck, general_payload)
                p.now_ms = now_ms
                if old is not None or special not in WIDER:
                    assert new == old, (name, special, who)
                if old is not None:
                    accepted.add(special)
    assert accepted == GENERAL_FORMS.keys() - {"resolve", "control"}


@pytest.mark.parametrize("result", ["handed_over", "returned"])
def test_a_ruling_ends_a_dispute_as_resolve_does(result):
    (p, _, truck), (other, _, same) = situation("disputed"), situation("disputed")
    for who in (KZ, CN):
        p.do("resolve", who, truck, {"decision": result, **WHY})
    other.rule(same, result)
    for name in ("state", "flags", "account", "balance", "breaches"):
        assert p.view(truck)[name] == other.view(same)[name]


def test_a_dispute_on_which_one_side_has_ruled_waits_only_for_the_other_signature():
    p, _, truck = situation("disputed")
    p.do("rule", KZ, truck, {"result": "handed_over", "happened_ms": p.now_ms, **WHY})
    assert [(each["event"], each["by"]) for each in p.view(truck)["pending"]] == [
        ("answer", "cn-gacc"),
        ("rule", "cn-gacc"),
    ]


def test_twenty_six_events_remain_to_learn():
    schemas = CONTRACTS["escort", 6].schemas
    assert {event for event, each in schemas.items() if each.superseded_by} == GENERAL_FORMS.keys()
    assert len(schemas) - len(GENERAL_FORMS) == 26
    assert not any(each.superseded_by for each in CONTRACTS["escort", 5].schemas.values())


def test_an_ending_that_does_not_fit_says_when_it_would():
    p, _, truck = situation("handed_over")
    assert p.say("end", KZ, truck, {"result": "returned", **WHY}) == "movement_transition_not_allowed"
    assert "use send_back" in p.detail
    assert p.say("end", KZ, truck, {"result": "abandoned", **WHY}) == "decision_still_awaited"


def test_a_system_amends_the_route_and_on_the_way_back_the_vehicle():
    p, _, truck = situation("handed_over")
    for field in ({"vehicle": "KZ/778ABC18"}, {"mass_g": 40 * T}, {"receiver": STEPPE}):
        assert p.say("amend", CN_SYSTEM, truck, field | WHY) == "officer_needed"
    assert p.say("amend", KZ_SYSTEM, truck, {"limit_s": HOUR, **WHY}) != "handed_over"
    p.do("amend", CN_SYSTEM, truck, {"limit_s": HOUR, **WHY})
    p.do("send_back", CN_SYSTEM, truck, WHY)
    p.do("amend", CN_SYSTEM, truck, {"vehicle": "KZ/778ABC18", **WHY})
    assert p.say("amend", CN_SYSTEM, truck, {"receiver": STEPPE, **WHY}) == "officer_needed"


@pytest.mark.parametrize(
    ("kind", "payload", "specific"),
    [
        ("escort.end", {"result": "returned"}, "escort.turn_back"),
        ("escort.end", {"result": "abandoned"}, "escort.give_up"),
        ("escort.note", {"kind": "recovery"}, "escort.recover"),
        ("escort.note", {"kind": "remark"}, "escort.note"),
        ("escort.read", {"by_declaration": []}, "escort.discrepancy"),
        ("escort.read", {"mass_g": 1}, "escort.read"),
        ("escort.unload", {"by_declaration": []}, "escort.unload"),
        ("declaration.note", {"kind": "recovery"}, "declaration.note"),
    ],
)
def test_a_reader_of_statements_treats_both_forms_alike(kind, payload, specific):
    assert specific_kind(kind, payload) == specific


def test_a_carrier_asks_for_a_trip_with_a_cyrillic_plate():
    p, plate = MemoryPost(6), "MN/1234YБA"
    request = {"departure": "kz-kgd", "vehicle": plate}
    p.do("trip.request", STEPPE, "R-1", request)
    truck = p.trip(p.declare(), "planned", vehicle=plate, request="R-1")
    assert p.view(truck)["vehicle"] == plate
    with pytest.raises(PayloadError):
        CONTRACTS["trip", 1].schemas["request"].check("", request)


def test_a_rejected_amendment_of_a_system_names_the_fields():
    p, _, truck = situation("started")
    p.say("amend", KZ_SYSTEM, truck, {"trailer": "KZ/12ABC16", "limit_s": HOUR, **WHY})
    assert p.detail == "trailer: only an officer amends this"


def test_differences_by_declaration_and_a_second_recovery_are_rejected_at_home():
    p, ucr, truck = situation("at_border")
    p.do("end", KZ, truck, {"result": "returned", **WHY})
    assert p.say("read", KZ, truck, {"by_declaration": [{"ucr": ucr, "missing": True}]}) == NOT_ALLOWED
    assert [p.say("note", KZ, truck, {"kind": "recovery"}) for _ in range(2)] == ["recovery", NOT_ALLOWED]


def test_only_the_report_of_customs_of_destination_is_a_discrepancy_and_no_reading_is_a_sighting():
    p, _, truck = situation("unloaded")
    states = [p.say("read", who, truck, {"found": [f"wet, says {who}"]}) for who in (KZ, FAR, CN)]
    assert states == ["unloaded", "unloaded", "discrepancy"]
    assert p.movement(truck).extension.sighting_count == 0


def test_an_abandoned_plan_is_cancelled_and_a_truck_seen_abroad_still_needs_a_ruling():
    p = MemoryPost(6)
    p.govern("silence_s", HOUR)
    planned, seen = p.trip(p.declare(), "planned"), p.trip(p.declare(), "started")
    p.do("read", FAR, seen, {"here": True})
    p.wait(2 * HOUR)
    assert [p.say("end", CN, each, {"result": "abandoned", **WHY}) for each in (planned, seen)] == [
        "refused",
        "aborted",
    ]
    assert p.open(seen) == ["out_of_place"]


@pytest.mark.parametrize(
    ("escort", "outcome"), [(9, "decision_still_awaited"), (10, "aborted"), (11, "decision_still_awaited")]
)
def test_a_new_note_ends_the_silence_while_a_dismissal_awaits_its_second_source(escort, outcome):
    p = MemoryPost(escort)
    mrn = p.trip(p.declare(), "arrived")
    p.do("read", FAR, mrn, p.weighed(mrn, 35))
    p.answer(CN, mrn, "misread")
    p.wait(15 * DAY)
    p.do("note", CN, mrn, {"kind": "remark", "note": "The truck waits for the laboratory."})

    assert p.say("end", KZ, mrn, {"result": "abandoned", **WHY}) == outcome
