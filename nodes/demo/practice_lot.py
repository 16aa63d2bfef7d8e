"""Puts the demo's lot of wheat, sealed and with its documents, into the history of a practice network."""

from collections.abc import Iterator
from dataclasses import replace
from typing import Any

from comity._api.documents.attachments.sealing import seal_content
from comity._nodes.demo.authoring.lots import crossings_of_lot
from comity._nodes.demo.authoring.scenario import Declaration, Scenario
from comity._nodes.demo.authoring.script import declaration_story
from comity._nodes.demo.checks.private_fields import LODGE, PRIVATE_FIELDS
from comity._nodes.demo.traffic import TARE_G, TrafficGenerator, Trip
from comity._nodes.setup.provisioning.rehearsal_network import Network, document_statements


def lots_of(scenario: Scenario) -> Iterator[Declaration]:
    return (declaration for declaration in scenario.declarations.values() if crossings_of_lot(scenario, declaration))


def without_agencies(scenario: Scenario) -> Scenario:
    """Only a history needs them, and a network that an early release made would reject their enrolment."""
    others = {
        name: participant for name, participant in scenario.participants.items() if "agency" not in participant.roles
    }
    return replace(scenario, participants=others)


async def declare_lot(traffic: TrafficGenerator, network: Network, lot: Declaration) -> bytes:
    """Take the lot from its lodging to its recognition. Return its envelope, which a gateway must still be given."""
    statements = document_statements(network)
    keys = {side: payload["key"] for side, kind, _, payload in statements if kind == "registry.publish_envelope_key"}
    envelope = b""
    for step in declaration_story(traffic.scenario, lot).steps:
        payload: dict[str, Any] = dict(step.payload)
        if step.kind == LODGE:
            sealed = seal_content(lot.ucr, payload["content"], PRIVATE_FIELDS, keys)
            payload["content"] = sealed.content
            envelope = sealed.envelope.encode()
        await traffic.submit(step.actor, step.authority, step.kind, step.subject, payload)
    return envelope


async def carry_lot(traffic: TrafficGenerator, lot: Declaration) -> None:
    """Take the lot's trucks across one after the other, confirm its exit, and release its import."""
    scenario = traffic.scenario
    for crossing in crossings_of_lot(scenario, lot):
        number = int(traffic.now_s()) - traffic.FIRST_NUMBER_S
        trip = Trip(traffic, scenario.trucks[crossing.truck], number, 0, tare_g=TARE_G)
        trip.ucr = lot.ucr
        trip.mass_g = crossing.share_g
        (trip.container,) = crossing.containers
        await trip.plan()
        await trip.drive_until("discharged")
    home = scenario.authority(lot.home)
    partner = scenario.partner(lot.home)
    await traffic.submit(home.system, home.name, "declaration.clear", lot.ucr, {})
    imported = {"number": lot.numbers[partner.name]}
    figures = {"goods": [{"hs": item.hs, "mass_g": item.mass_g} for item in lot.goods]}
    await traffic.submit(
        partner.system, partner.name, "declaration.declare_import", lot.ucr, {**imported, "figures": figures}
    )
    await traffic.submit(partner.system, partner.name, "declaration.release_import", lot.ucr, imported)
