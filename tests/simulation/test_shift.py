"""Every simulated workflow completes when there are no faults."""

import pytest

from tests.simulation import shift
from tests.simulation.simulation import Simulation, simulate

# What the newest versions of the contracts have beside the usual sequence of a crossing.
NEW = """
escort.control escort.forward escort.reroute escort.seen escort.send_back escort.take_back escort.undo
escort.amend escort.answer escort.read escort.note escort.rule
declaration.correct_number declaration.reopen declaration.request_amendment declaration.accept_amendment
registry.assign_post registry.describe registry.succeed
"""


def test_every_workflow_completes_without_faults(monkeypatch: pytest.MonkeyPatch) -> None:
    for chance in ("LIARS", "SEASONAL", "STORMY", "SILENT", "CHANGING"):
        monkeypatch.setattr(f"tests.simulation.simulation.{chance}", 0)
    monkeypatch.setattr(shift, "TOLD", (len(shift.STORIES),))
    told: list[shift.Shift] = []

    def prepare(simulation: Simulation) -> None:
        simulation.faults.begin = lambda: None  # type: ignore[method-assign]
        for client in simulation.clients:
            client.resting = True
        assert simulation.shift is not None
        told.append(simulation.shift)

    result = simulate(1, shape="kz-kgd:1 cn-gacc:1", trouble_us=5_000_000, at_work=True, prepare=prepare)
    assert result.violation is None, "\n".join(result.trace[-40:])
    assert set(NEW.split()) <= set(result.accepted)
    corridor = told[0].corridor
    lines = [
        line.kind
        for number, story in enumerate(shift.STORIES)
        for line in story(shift.Teller(corridor, story.__name__, 1_000 + number))
    ]
    assert sum(result.accepted.values()) == len(lines) + len(shift.enrolments(corridor))
