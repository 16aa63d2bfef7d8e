"""Founds the network of a demo, a practice or a trial, with the settings that an installation gets."""

from dataclasses import replace
from pathlib import Path
from typing import Any

from comity._contracts.corridors.in_force import pilot_corridor
from comity._nodes.config.founding_parameters import with_recommended_values
from comity._nodes.demo.authoring.scenario import Scenario, shipped_scenario
from comity._nodes.demo.authoring.scenario_file import load_scenario
from comity._nodes.setup.provisioning.rehearsal_network import Network, contracts_of, init_network


def pilot_scenario() -> Scenario:
    """Return the default scenario, on the pilot's corridor file."""
    return replace(load_scenario(shipped_scenario()), parameters={"corridor": pilot_corridor().text()})


def found_network(folder: str | Path, scenario: Scenario, **placement: Any) -> Network:
    """`placement` gives `init_network` the addresses, the sizes and the date, which are all that may differ."""
    contracts = contracts_of(scenario.contracts)
    return init_network(
        folder,
        origin=scenario.origin,
        authorities=[(each.name, each.country) for each in scenario.authorities],
        parameters=with_recommended_values(scenario.parameters, contracts),
        contracts=contracts,
        documents=True,
        **placement,
    )
