"""Runs the demo's scenarios against the contracts in simulated time."""

from collections.abc import Mapping
from typing import Any

from comity._contracts.escort.record import load_movement
from comity._contracts.escort.telemetry import Fix, batch_payload, encode_telemetry
from comity._contracts.kernel.deadlines import next_deadline_ms
from comity._contracts.kernel.working_set import WorkingSet
from comity._ledger.algorithms import PrivateKey
from comity._ledger.statement import Statement, sign_statement
from comity._ledger.tlog.entry import BlockRecord
from comity._nodes.demo.authoring.scenario import Scenario
from comity._nodes.demo.authoring.story import ACCEPTED, ScriptStep, Story
from comity._nodes.demo.transition_coverage import TransitionCoverage
from tests.support.nodes.memory_ledger import make_genesis, make_keys

STEP_MS = 1_000


class Playing:
    """Runs scenarios one after another against the contracts, advancing a simulated clock for each wait."""

    def __init__(self, scenario: Scenario) -> None:
        self.keys: dict[str, PrivateKey] = make_keys(scenario)
        genesis = make_genesis(scenario, self.keys)
        self.rows = TransitionCoverage.from_genesis(genesis)
        self.now_ms = self.began_ms = genesis.time_ms
        self.height = 0
        self.genesis = genesis
        self.log: list[Statement | BlockRecord] = []
        self.accepted: list[tuple[int, int, Statement]] = []  # place on the log, block time, statement
        self.proposed: dict[str, bytes] = {}
        self.track: list[Fix] = []
        registrars = {authority.name: authority.registrar for authority in scenario.authorities}
        for participant in scenario.participants.values():
            if participant.id not in registrars.values():
                key = self.keys[participant.id].public.cose_key
                enrol = {"key": key, "roles": list(participant.roles)}
                assert self.say("registry.enrol", registrars[participant.authority], participant.id, enrol) == ACCEPTED

    def say(self, kind: str, iss: str, sub: str, payload: Mapping[str, Any], clock_s: int = 0) -> str:
        self.now_ms += STEP_MS
        self.height += 1
        statement = sign_statement(
            self.keys[iss],
            kind=kind,
            iss=iss,
            sub=sub,
            iat_s=self.now_ms // 1000 + clock_s,
            cti=self.height.to_bytes(16, "big"),
            payload=dict(payload),
        )
        outcome = self.rows.take(statement, self.now_ms, self.height)
        if outcome == ACCEPTED:
            self.accepted.append((2 * self.height, self.now_ms, statement))
            if kind == "governance.propose":
                self.proposed[sub] = statement.id
        self._close([statement] if outcome == ACCEPTED else [])
        return outcome

    def _close(self, statements: list[Statement]) -> None:
        """Append a block as the log stores it. Only the audit checks its hashes."""
        zero = bytes(32)
        record = BlockRecord(self.height, self.now_ms, len(self.log), len(statements), zero, zero, "kz-kgd-1")
        self.log += [*statements, record]

    def play(self, story: Story) -> None:
        self.track, self.began_ms = [], self.now_ms
        for step in story.steps:
            if step.wait:
                self.wait(step.subject, step.wait)
                continue
            if step.driving:
                self.track.append(Fix(self.now_ms, 46_672_000, 82_735_000))
            outcome = self.say(step.kind, step.actor, step.subject, self.payload_of(step), step.clock_s)
            assert outcome == step.outcome, (step.kind, step.subject, step.where)

    def payload_of(self, step: ScriptStep) -> dict[str, Any]:
        if step.batch:
            batch = batch_payload(encode_telemetry(self.track))
            self.track = []
            return {"batch": batch}
        named = {"proposal": self.proposed[step.subject]} if step.names_proposal else {}
        if step.names_decision:
            told = ("escort.position", "escort.control", "escort.seen")
            decided = [each for _, _, each in self.accepted if each.sub == step.subject and each.kind not in told]
            named["statement"] = decided[-1].id
        return (
            step.payload_at(self.now_ms, self.began_ms)
            | named
            | step.amendment_field(each[2] for each in self.accepted)
            | step.retracted_note_field(each[2] for each in self.accepted)
            | step._ruling_time_field((each[2] for each in self.accepted), self.now_ms)
        )

    def wait(self, mrn: str, state: str) -> None:
        while self.state(mrn) != state:
            due_ms = next_deadline_ms(self.rows)
            assert due_ms is not None, f"{mrn} is {self.state(mrn)} and nothing will make it {state}"
            self.now_ms = due_ms
            self.height += 1
            self.rows.begin(self.now_ms, self.height)
            self._close([])

    def state(self, mrn: str) -> str:
        record = load_movement(WorkingSet(self.rows), mrn)
        assert record is not None
        return record.state
