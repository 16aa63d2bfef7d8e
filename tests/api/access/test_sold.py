"""A truck that is sold gets a new key, and its buyer cannot see its earlier journeys."""

from dataclasses import replace
from pathlib import Path

from comity._api.gateway.access.viewers import Principal, Viewers, former_devices
from comity._contracts.escort.record import Movement
from tests.support.access import outsiders
from tests.support.access import story as s
from tests.support.access.questions import Question, calls, questions
from tests.support.access.table import OWN_SIDE, found_in, leave
from tests.support.contracts import corridor as c
from tests.support.contracts import tales
from tests.support.harnesses.both_gateways import both_gateways

SOLD, NEVER_THERE = s.TRUCK_BEFORE, "kz/truck/t-004"
OWN = f"/v1/participants/{SOLD}"


async def test_a_new_key_gives_no_access_to_journeys_that_ended_before_it_became_valid(tmp_path: Path) -> None:
    story = s.in_memory()
    outsiders.extend(story)
    old, new = tales.key_of(SOLD), tales.key_of(f"{SOLD}, of who has bought it")
    payload = {"key": new.public.cose_key, "replaces": old.public.kid, "overlap_s": 30 * 86_400}
    story.say(("registry.rotate", "kz-kgd/registrar", SOLD, payload))
    async with both_gateways(story, tmp_path) as gateways:
        kz = gateways[OWN_SIDE]
        kz.gateway.attaching.store._clock = lambda: 1.0  # the telemetry was uploaded before the truck was sold
        await leave(gateways, story)
        hidden = []
        reading = [each for each in questions(story) if each.method == "GET"]
        for question in (*reading, *(each for each in calls(story) if each.name != "Submit")):
            before = await found_in(kz, question, kz.token(SOLD, old))
            after = await found_in(kz, question, kz.token(SOLD, new))
            stranger = await found_in(kz, question, kz.token(NEVER_THERE))
            if before != after:
                hidden.append(getattr(question, "path", question.about))
            if question.found is None:
                assert after == stranger, question
            else:  # its own enrolment and its keys
                assert not any(s.MRN in each for each in after or ()), question
        assert f"/v1/movements/{s.MRN}" in hidden
        assert "/v1/movements" in hidden
        assert "/v1/events" in hidden
        assert await found_in(kz, Question(OWN), kz.token(SOLD, new)) is not None


def test_a_trucks_part_ends_with_the_journey_or_when_another_truck_takes_the_goods() -> None:
    def sees(movement: Movement, truck: str, since_ms: int) -> bool:
        viewers = Viewers(frozenset({truck}), parted=former_devices(movement))
        return viewers.include(Principal(truck, "kz-kgd", frozenset({"truck"}), False, b"", since_ms))

    under_way = c.at("started").movement(c.MRN)
    truck = under_way.truck
    assert sees(under_way, truck, under_way.since_ms + 1)
    arrived = c.at("arrived").movement(c.MRN)
    assert [sees(arrived, truck, arrived.since_ms + more) for more in (0, 1)] == [True, False]
    changed = under_way.amended(truck="kz/truck/t-002", former_trucks=((truck, 5),))
    assert [sees(changed, truck, since_ms) for since_ms in (5, 6)] == [True, False]
    assert sees(changed, "kz/truck/t-002", 6)
    back = changed.amended(truck=truck)
    assert sees(back, truck, 6)


def test_an_electronic_seals_part_ends_with_the_journey() -> None:
    arrived = c.at("arrived").movement(c.MRN)
    sealed = arrived.amended(seals=(replace(arrived.seals[0], device="kz/seal/e-1"),))
    assert former_devices(sealed) == {sealed.truck: sealed.since_ms, "kz/seal/e-1": sealed.since_ms}


def test_a_journey_under_the_first_version_ends_too() -> None:
    """Version 1 records have no end time, so the time of the last status is used."""
    for state in ("arrived", "discharged"):
        over = c.at(state, 1).movement(c.MRN)
        assert over.journey_ended_ms is None
        assert former_devices(over)[over.truck] == over.since_ms, state
    given_up = c.at("started", 1).movement(c.MRN).amended(state="aborted")
    assert given_up.truck in former_devices(given_up)
    assert former_devices(c.at("handed_over", 1).movement(c.MRN)) == {}
