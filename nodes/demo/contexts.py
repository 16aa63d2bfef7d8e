"""Gives each role of a practice network a context. They stay in its folder, apart from the user's real ones."""

from pathlib import Path

from comity._ledger.paths import exists
from comity._nodes.contexts import Context, ContextFolder
from comity._nodes.demo.authoring.scenario import Participant, Scenario
from comity._nodes.demo.network import RunningNetwork
from comity._nodes.demo.traffic import spare_trucks

_NAME_OF_ROLE = {"declarant": "declarant", "carrier": "carrier", "terminal": "gate", "auditor": "auditor"}


def key_file(root: Path, participant: str) -> Path:
    return root / "people" / f"{participant.replace('/', '_')}.key"


def first_of_each_role(scenario: Scenario, authority: str) -> dict[str, Participant]:
    """Return the firms and the gate that get a context, by the last part of its name."""
    chosen: dict[str, Participant] = {}
    for each in scenario.participants.values():
        for role in each.roles if each.authority == authority else ():
            if role in _NAME_OF_ROLE:
                chosen.setdefault(_NAME_OF_ROLE[role], each)
    return chosen


def write_contexts(root: Path, scenario: Scenario, running: RunningNetwork) -> Path:
    """Write contexts such as `kz-officer`, and return their folder."""
    folder = ContextFolder(running.network.directory / "contexts")
    for side in running.network.authorities:
        signers = {role: (f"{side.name}/{role}", side.key(role)) for role in ("officer", "registrar", "system")}
        for role, each in first_of_each_role(scenario, side.name).items():
            signers[role] = (each.id, key_file(root, each.id))
        for yard in (each for each in scenario.terminals.values() if each.place):
            if scenario.participants[yard.id].authority == side.name:
                signers["rival-yard" if yard.carrier else "yard"] = (yard.id, key_file(root, yard.id))
                signers |= {"rival": (yard.carrier, key_file(root, yard.carrier))} if yard.carrier else {}
        for truck in spare_trucks(scenario):
            if scenario.participants[truck.id].authority == side.name:
                signers["truck"] = (truck.id, key_file(root, truck.id))
        trust = running.network.directory / "policy" / f"{side.name}.trust"
        policy = str(trust) if exists(trust) else ""  # the first releases wrote none
        for role, (participant, key) in signers.items():
            name = f"{side.country.lower()}-{role}"
            folder.save(Context(name, (running.url(side.name),), participant, str(key), policy))
            if not folder.current():
                folder.use(name)
    return folder.path
