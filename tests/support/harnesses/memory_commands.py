"""The real commands that sign statements, over a `MemoryPost` in place of a gateway.

Import the fixture `gateway`. Its `ledger` is that post.

    def test_an_officer_adds_a_note(gateway):
        ucr = gateway.ledger.declare(30)

        gateway.must("kz-kgd/officer", f"declaration note {ucr} --kind laboratory --note clean")

        assert gateway.sent[-1]["note"] == "clean"
"""

import json
import shlex
from contextlib import nullcontext
from types import SimpleNamespace

import pytest

from comity._api.client.http import ClientError, NotFound
from comity._contracts.catalogue import read_record
from comity._contracts.declaration.views import declaration_view
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.queries import governed_settings
from comity._ledger.algorithms import PrivateKey
from comity._ledger.statement import parse_statement
from comity._nodes.cli import participant, session
from tests.support.commands import run_command
from tests.support.contracts.corridor_files import PILOT
from tests.support.harnesses.memory_post import MemoryPost


class MemoryCommands:
    """Answers the commands' requests from a ledger, and runs the commands."""

    def __init__(self, key):
        self.ledger, self.key, self.sent, self.requests, self.bases = MemoryPost(), key, [], [], []
        self.ledger.govern("corridor", PILOT)

    def submit(self, raw, wait):
        statement = parse_statement(raw)
        key = self.ledger._keys.get(statement.iss)
        outcome = self.ledger.send(statement.kind, statement.iss, statement.sub, statement.payload, key=key)
        if outcome is not Outcome.ACCEPTED:
            raise ClientError(f"{outcome.fact}: {self.ledger.detail}")
        self.sent.append(statement.payload)
        return SimpleNamespace(id="", index=1, state="final", height=1, block_time_ms=0, duplicate=False)

    def status(self):
        sides = [{"name": "kz-kgd", "country": "KZ"}, {"name": "cn-gacc", "country": "CN"}]
        return {"authorities": sides, "genesis_sha256": "ab" * 32}

    def find(self, identifier, **_):
        return iter(())

    def parameters(self):
        return {"parameters": governed_settings.parameters_view(self.ledger.state.records)}

    def governance(self):
        return {"contracts": governed_settings.contracts_view(self.ledger.state.records), "legal_basis": self.bases}

    def participant(self, name):
        found = self.ledger.participant(name)
        return {"record": {"authority": found.authority, "country": found.country}}

    def declaration(self, ucr):
        return {"record": declaration_view(self.ledger.declaration(ucr))}

    def movement(self, mrn):
        return {"record": self.ledger.view(mrn)}

    def record(self, contract, subject):
        if f"{contract}/{subject}" not in self.ledger.state.records:
            raise NotFound("not_found", {})
        record_type, record = read_record(contract, self.ledger.state.records[f"{contract}/{subject}"])
        return {"record": record_type.view(record)}

    def _trial(self, *_):
        """This gateway predicts nothing."""
        return {}

    def _view(self, *_):
        """This gateway has no lanes to hold a truck at, so the ledger alone decides."""
        raise NotFound("not_found", {})

    def _attested_tare(self, mrn, plates):
        return {"tare_g": None}

    def _verdicts(self, mrns):
        return {}

    def _enrolment_requests(self):
        return self.requests

    def _truck_holds(self, _query):
        return {"trucks": [], "lane_stops": [], "unrecorded": [], "complete": True, "unreviewed_ms": None}

    def run(self, who, line):
        return run_command(
            *shlex.split(line), "--gateway=http://gateway", "--as", who, "--key", self.key, "--ledger", "ab" * 32
        )

    def must(self, who, line):
        result = self.run(who, f"{line} --json")
        assert result.exit_code == 0, result.output
        return json.loads(result.stdout)

    def refuses(self, who, line):
        before = len(self.sent)
        result = self.run(who, line)
        assert result.exit_code in (1, 2), result.output
        assert len(self.sent) == before
        return result.output


@pytest.fixture
def gateway(tmp_path, monkeypatch):
    (tmp_path / "key").write_bytes(PrivateKey.generate().to_pem())
    fake = MemoryCommands(tmp_path / "key")
    for module in (session, participant):
        monkeypatch.setattr(module, "open_client", lambda *_: nullcontext(fake))
    return fake
