"""The state that the steps of a demo run share, and the locations of its files."""

import random
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from comity._ledger.algorithms import PrivateKey
from comity._nodes.demo.authoring.scenario import Scenario
from comity._nodes.demo.authoring.script import Script
from comity._nodes.demo.authority_outage import OutageObservations
from comity._nodes.demo.dashboard import Dashboard
from comity._nodes.demo.devices import DeliveryLog
from comity._nodes.demo.display import Display
from comity._nodes.demo.steps import StepRecorder
from comity._nodes.demo.timeline import TimelineEntry


@dataclass(frozen=True, slots=True)
class RunDirectories:
    """The directories of a run. `--out` keeps `root`; `work` contains private keys and outboxes and is always
    removed.
    """

    root: Path
    work: Path

    @property
    def logs(self) -> Path:
        return self.root / "logs"

    @property
    def archive(self) -> Path:
        return self.root / "archive"

    @property
    def policies(self) -> Path:
        return self.root / "policy"

    @property
    def proofs(self) -> Path:
        return self.root / "proofs"

    @property
    def papers(self) -> Path:
        return self.root / "papers"

    @property
    def disclosure(self) -> Path:
        return self.root / "disclosure"

    @property
    def formats(self) -> Path:
        return self.root / "formats"

    @property
    def telemetry(self) -> Path:
        return self.root / "telemetry"

    @property
    def report(self) -> Path:
        return self.root / "report.json"

    def policy(self, authority: str) -> Path:
        return self.policies / f"{authority}.policy"


@dataclass(slots=True)
class DemoRun:
    """The state of one demo run. The steps fill in `report`. If `bridged`, driverless trucks report over VDA 5050."""

    scenario: Scenario
    script: Script
    places: RunDirectories
    board: Dashboard
    display: Display
    steps: StepRecorder
    rng: random.Random
    records: DeliveryLog = field(default_factory=DeliveryLog)
    keys: dict[str, PrivateKey] = field(default_factory=dict)
    timelines: dict[str, list[TimelineEntry]] = field(default_factory=dict)
    outage: OutageObservations | None = None
    report: dict[str, Any] = field(default_factory=dict)
    bridged: bool = False
    connected: bool = False
