"""Before a truck sets out, two officers of its side of departure attest its tare."""

from collections.abc import Iterator
from dataclasses import replace

from comity._contracts.equipment.subjects import escape_plate
from comity._contracts.kernel.machine import OFFICER
from comity._nodes.demo.authoring.scenario import Participant, Scenario
from comity._nodes.demo.authoring.story import ScriptStep, Story


def with_second_officers(scenario: Scenario) -> Scenario:
    """Add the officers whom the attestations need."""
    signers = {
        step.actor: Participant(step.actor, step.authority, (OFFICER,), "EdDSA")
        for story in tare_stories(scenario)
        for step in story.steps
    }
    return replace(scenario, participants=scenario.participants | signers)


def tare_stories(scenario: Scenario) -> Iterator[Story]:
    for crossing in scenario.crossings:
        if tare_g := scenario.attested_tare_g(crossing):
            home = scenario.authority(scenario.departure(crossing).authority)
            subject = escape_plate(scenario.trucks[crossing.truck].vehicle)
            steps = (
                ScriptStep(home.officer, home.name, "equipment.register", subject, {"tare_g": tare_g}, "weighed"),
                ScriptStep(home.second_officer, home.name, "equipment.attest", subject, {"tare_g": tare_g}, "attested"),
            )
            yield Story(subject, steps, "attested")
