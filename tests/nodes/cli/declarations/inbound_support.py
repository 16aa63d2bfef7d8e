"""Runs `comity inbound` against the real contracts in memory."""

import json
from dataclasses import asdict
from hashlib import sha256
from types import SimpleNamespace

from comity._api.client.http import NotFound, RejectedStatement
from comity._api.gateway.routes.records.predicted_verdicts import assigned_imports
from comity._contracts.declaration.freed_trucks import freed_by_assignment
from comity._contracts.declaration.record import declaration_key
from comity._contracts.declaration.views import declaration_view
from comity._contracts.governance.record import contract_version
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.parameters import PARAMETERS
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.queries.work import work_of
from comity._ledger.statement import parse_statement
from tests.support.commands import run_command
from tests.support.contracts import corridor as c
from tests.support.contracts import today


class LedgerClient:
    """Stands in for a gateway's client: it executes what is submitted, and keeps statements and attachments."""

    def __init__(self, ledger=None):
        self.ledger = ledger or today.ledger()
        self.statements, self.files = {}, {}
        self.before_submit = lambda statement: None

    def status(self):
        return {"genesis_sha256": "00" * 32}

    def governance(self):
        version = contract_version(WorkingSet(self.ledger.state), "declaration")
        return {"contracts": [{"name": "declaration", "version": version}]}

    def parameters(self):
        return {"parameters": [{"name": name, "value": each.default} for name, each in PARAMETERS.items()]}

    def submit(self, raw, wait):
        statement = parse_statement(raw)
        self.before_submit(statement)
        outcome = self.ledger.send(statement.kind, statement.iss, statement.sub, statement.payload)
        if outcome is not Outcome.ACCEPTED:
            raise RejectedStatement(outcome.fact, {"outcome_code": int(outcome), "detail": outcome.fact})
        self.statements[self.ledger.last_statement.id_hex] = raw

    def _trial(self, kind, ucr, payload):
        if kind != "declaration.assign_import":
            return {}
        record = self.ledger.declaration(ucr)
        return {"freed_trucks": freed_by_assignment(record, payload), **assigned_imports(record, payload)}

    def statement(self, statement_id):
        return SimpleNamespace(raw=self.statements[statement_id])

    def declaration(self, ucr):
        if declaration_key(ucr) not in self.ledger.state.records:
            raise NotFound("not_found", {})
        return {"record": declaration_view(self.ledger.declaration(ucr))}

    def _view(self, contract, ucr, history_from):
        tasks = work_of(contract, self.ledger.declaration(ucr), WorkingSet(self.ledger.state)).tasks
        return self.declaration(ucr) | {"tasks": [asdict(task) for task in tasks]}

    def find(self, number, kind):
        named = (
            each for each in map(parse_statement, self.statements.values()) if each.payload.get("number") == number
        )
        return [{"contract": "declaration", "subject": each.sub} for each in named]

    def put_attachment(self, media_type, data):
        self.files[sha256(data).hexdigest()] = data

    def attachment(self, digest, statement_id):
        return self.files[digest]

    def states(self):
        return [each["state"] for each in self.declaration(c.UCR)["record"]["imports"]]


def run(*arguments, signer="cn-gacc/system"):
    connection = ["--gateway", "http://127.0.0.1:1", "--as", signer, "--key", "key"]
    return run_command("inbound", *arguments, *connection)


def results(*arguments, **options):
    done = run(*arguments, "--json", **options)
    return done.exit_code, [each["result"] for each in json.loads(done.stdout)["results"]]
