"""`comity document issue` for an inspection, against a ledger in memory."""

from contextlib import nullcontext
from types import SimpleNamespace

import pytest

from comity._api.client.http import RejectedStatement
from comity._api.protocol.required_versions import required_versions
from comity._contracts.kernel.outcome import Outcome
from comity._ledger.statement import parse_statement
from tests.support.commands import assert_refused, run_command
from tests.support.harnesses.memory_post import KZ, KZ_SYSTEM, WHY, MemoryPost, bolt


class BorderClient:
    """Stands in for a gateway's client, and executes what is submitted."""

    def __init__(self):
        self.post, self.document_version, self.payloads = MemoryPost(), required_versions()["document"], []
        self.mrn = self.post.trip(self.post.declare(), "at_border")

    def _trial(self, *_):
        return {}

    def status(self):
        authorities = [{"name": "kz-kgd", "country": "KZ"}, {"name": "cn-gacc", "country": "CN"}]
        return {"genesis_sha256": "00" * 32, "authorities": authorities}

    def participant(self, _):
        return {"record": {"authority": "kz-kgd", "country": "KZ"}}

    def governance(self):
        return {"contracts": [{"name": "document", "version": self.document_version}]}

    def submit(self, raw, wait):
        statement = parse_statement(raw)
        outcome = self.post.send(statement.kind, statement.iss, statement.sub, statement.payload)
        if outcome is not Outcome.ACCEPTED:
            raise RejectedStatement(outcome.fact, {"outcome_code": int(outcome), "detail": outcome.fact})
        self.payloads.append(statement.payload)
        return SimpleNamespace(id=statement.id_hex, index=1)


@pytest.fixture
def client(tmp_path, monkeypatch):
    found = BorderClient()
    monkeypatch.setattr("comity._nodes.cli.session.open_client", lambda *_: nullcontext(found))
    monkeypatch.chdir(tmp_path)
    run_command("keys", "new", "key")
    return found


def issue(client, load, result=("--method", "scan", "--result", "conforms")):
    connection = ["--gateway", "http://127.0.0.1:1", "--as", KZ_SYSTEM, "--key", "key"]
    arguments = ["inspection", "A", "--mrn", client.mrn, *result, "--load", str(load)]
    return run_command("document", "issue", *arguments, *connection)


def test_an_inspection_is_issued_only_for_the_load_that_it_names(client):
    inspected = client.post.view(client.mrn)["load_number"]
    client.post.do("amend", KZ, client.mrn, {"seals": [bolt("S2")], **WHY})
    with pytest.raises(RejectedStatement, match="inspected_load_differs"):
        issue(client, inspected)
    assert issue(client, inspected + 1).exit_code == 0
    assert [each["inspection"]["load"] for each in client.payloads] == [inspected + 1]


def test_a_load_needs_an_inspection(client):
    assert_refused(issue(client, 0, result=()), "--load go with --method", status=2)


def test_no_file_is_uploaded_to_a_ledger_that_lacks_the_required_versions(client, tmp_path):
    client.document_version = 1
    (tmp_path / "scan.pdf").write_bytes(b"%PDF-1.7")
    # The client has no method for uploads, so an attempt would end in an exception.
    refused = issue(client, 1, ("--method", "scan", "--result", "conforms", "--file", "scan.pdf"))
    assert_refused(refused, "must first activate document 4", status=1)
    assert client.payloads == []
