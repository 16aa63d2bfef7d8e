"""`comity erase` finds, lists and deletes the files about a subject, and explains what remains."""

import base64
import json
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any
from unittest.mock import Mock

import pytest
from click.testing import Result

from comity._api.client.errors import NotFound, Unreachable
from comity._api.documents.attachments.erasure import parse_erasure, sign_request
from comity._api.documents.attachments.holds import parse_hold
from comity._api.runtime.failures import UnavailableError
from comity._ledger.algorithms import PrivateKey
from comity._nodes.cli.files import erase, signed_records
from comity._nodes.cli.files import hold as holding
from tests.support.commands import assert_refused, run_command

UCR = "KZ26-000001"
KEY = PrivateKey.generate()
NOT_FOUND = NotFound("not_found", {})


def attachment(number: int, state: str = "kept") -> dict[str, Any]:
    return {"sha256": f"{number:064x}", "kind": "envelope", "state": state, "on_ledger": True, "about": UCR}


class FakeClient:
    def __init__(self) -> None:
        self.files = [attachment(1), attachment(2, "damaged"), attachment(3, "absent"), attachment(4, "deleted")]
        self.related: list[dict[str, Any]] = []
        self.deleted: list[str] = []
        self.kept: list[dict[str, Any]] = []
        self.held: list[dict[str, Any]] = []

    def erasure_plan(self, subject: str) -> dict[str, Any]:
        is_open = any(each["open"] for each in self.kept)
        return {
            "subject": subject,
            "known": subject == UCR,
            "files": [dict(each) for each in self.files if subject == UCR],
            "related": self.related,
            "holds": [each for each in self.held if each["stands"]],
            "recorded": [each["id"] for each in self.kept if each["erased"] and not is_open],
        }

    def carry_out_erasure(self, statements: list[bytes]) -> dict[str, Any]:
        self.deleted += [each["sha256"] for each in self.files if each["state"] != "deleted"]
        self.files = [each | {"state": "deleted"} for each in self.files]
        for raw in statements:
            self.put_erasure(raw)
        return {"state": "erased", "recorded": [parse_erasure(raw).statement.id_hex for raw in statements]}

    def status(self) -> dict[str, Any]:
        return {"authority": "kz-kgd", "genesis_sha256": "ab" * 32}

    def put_erasure(self, raw: bytes) -> bool:
        erasure = parse_erasure(raw)
        for each in self.kept:
            each["open"] &= not erasure.answers
        self.kept.append(
            {
                "id": erasure.statement.id_hex,
                "subject": erasure.statement.sub,
                "by": erasure.statement.iss,
                "time_ms": 1_795_312_800_000,
                "erased": None if erasure.erased is None else [each.hex() for each in erasure.erased],
                "refused": erasure.refusal,
                "open": not erasure.answers,
                "statement": base64.b64encode(raw).decode(),
            }
        )
        return True

    def erasures(self, subject: str = "") -> Iterator[dict[str, Any]]:
        yield from [each for each in self.kept if subject in ("", each["subject"])]

    def put_hold(self, raw: bytes) -> bool:
        hold = parse_hold(raw)
        for each in self.held:
            each["stands"] &= hold.lifts is None or hold.statement.sub != each["subject"]
        self.held.append(
            {
                "id": hold.statement.id_hex,
                "subject": hold.statement.sub,
                "by": hold.statement.iss,
                "time_ms": 1_795_312_800_000,
                "reason": hold.reason,
                "lifts": None if hold.lifts is None else [each.hex() for each in hold.lifts],
                "stands": hold.lifts is None,
                "statement": base64.b64encode(raw).decode(),
            }
        )
        return True

    def holds(self, subject: str = "") -> Iterator[dict[str, Any]]:
        yield from [each for each in self.held if subject in ("", each["subject"])]

    def participant(self, name: str) -> dict[str, Any]:
        if "/" not in name:
            raise NOT_FOUND
        return {"record": {"keys": [{"kid": KEY.public.kid.hex(), "cose_key": KEY.public.cose_key.hex()}]}}


@pytest.fixture
def client(monkeypatch: pytest.MonkeyPatch) -> FakeClient:
    fake = FakeClient()

    @contextmanager
    def opened(*_: object) -> Iterator[FakeClient]:
        yield fake

    for module in (erase, holding, signed_records):
        monkeypatch.setattr(module, "open_client", opened)
    monkeypatch.setattr(signed_records, "private_key", lambda _: KEY)
    return fake


def run(*arguments: str, typed: str = "", command: str = "erase") -> Result:
    signer = ("--gateway", "http://gateway.invalid", "--as", "kz-kgd/officer", "--key", "officer.key")
    return run_command(command, *arguments, *signer, input=typed)


def numbers(hashes: list[str]) -> list[int]:
    return [int(each, 16) for each in hashes]


def test_all_versions_are_listed_and_deleted_and_what_remains_is_explained(client: FakeClient) -> None:
    result = run(UCR, typed="y\n")
    assert result.exit_code == 0
    assert numbers(client.deleted) == [1, 2, 3]
    assert "4 found, 3 to delete" in result.output
    assert "What remains, and why" in result.output


FIRST, SECOND, EARLIER = (attachment(number)["sha256"] for number in (1, 2, 4))
HOLD = {"subject": "kz/truck/t-001", "by": "kz-kgd/registrar", "time_ms": 0, "reason": "order 12"}


@pytest.mark.parametrize(
    ("outcome", "status", "lines"),
    [
        ({"state": "held", "holds": [HOLD]}, 1, ["nothing was deleted: kz/truck/t-001 is under a legal hold"]),
        ({"state": "changed"}, 1, ["nothing was deleted: the files have changed"]),
        (
            {"state": "held", "holds": [HOLD], "deleted": [EARLIER, FIRST]},
            1,
            ["1 of 3 files were deleted; a run that finishes signs the record: kz/truck/t-001", f"deleted {FIRST}"],
        ),
        (
            {"state": "interrupted", "reason": "disk error", "in_doubt": [SECOND]},
            3,
            ["0 of 3 files were deleted; a run that finishes signs the record: disk", f"possibly deleted {SECOND}"],
        ),
    ],
)
def test_an_unfinished_erasure_says_why_and_names_what_it_deleted(client, monkeypatch, outcome, status, lines):
    monkeypatch.setattr(client, "carry_out_erasure", lambda _: {"deleted": [EARLIER], "in_doubt": []} | outcome)
    result = run(UCR, "--yes", "--json")
    assert result.exit_code == status
    first, *others = result.stderr.splitlines()
    assert first.startswith(f"error: {lines[0]}")
    assert others == lines[1:]


def test_a_lost_answer_is_not_taken_to_mean_that_nothing_was_deleted(client, monkeypatch):
    monkeypatch.setattr(client, "carry_out_erasure", Mock(side_effect=Unreachable("no answer")))
    result = run(UCR, "--yes")
    assert (result.exit_code, "files may have been deleted" in result.stderr) == (3, True)


def test_nothing_is_deleted_without_confirmation(client: FakeClient) -> None:
    for arguments, typed in (((UCR,), "n\n"), ((UCR,), ""), ((UCR, "--list"), ""), ((UCR, "--json"), "")):
        assert run(*arguments, typed=typed).exit_code == 1
    assert client.deleted == []


@pytest.mark.parametrize("typed", [UCR.lower(), f"{UCR} ", UCR.replace("K", "К")], ids=["small", "blank", "Cyrillic"])
def test_a_mistyped_subject_is_not_reported_as_erased(client: FakeClient, typed: str) -> None:
    for arguments in ((typed, "--yes"), (typed, "--list")):
        result = run(*arguments)
        assert (result.exit_code, f"did you mean {UCR}?" in result.output) == (2, True)
    assert (client.deleted, client.kept) == ([], [])


def test_a_deletion_is_signed_once_and_again_only_for_a_new_request(client: FakeClient) -> None:
    for _ in range(2):
        assert run(UCR, "--yes").exit_code == 0
    (done,) = client.kept
    assert (numbers(done["erased"]), done["by"]) == ([1, 2, 3, 4], "kz-kgd/officer")
    assert run(UCR, "--yes", "--ask", "http://other.invalid").exit_code == 0  # the fake stands for both gateways
    assert [each["open"] for each in client.kept] == [False, True]
    shown = run("--requests")
    assert_refused(shown, "asked, open")
    assert run(UCR, "--yes").exit_code == 0
    shown = run(UCR, "--requests")
    assert (shown.exit_code, "asked  " in shown.output, "0 open" in shown.output) == (0, True, True)


def test_refusing_a_request_with_a_reason_closes_it(client: FakeClient) -> None:
    refused = run(UCR, "--refuse", "kept for order 12")
    assert (refused.exit_code, "no request" in refused.output, client.kept) == (1, True, [])
    client.put_erasure(sign_request(KEY, iss="cn-gacc/officer", subject=UCR, authority="kz-kgd", now_s=1).raw)
    for reason in ("", " ", "x" * 501):
        assert run(UCR, "--refuse", reason).exit_code == 2
    assert run(UCR, "--refuse", "kept for order 12").exit_code == 0
    assert client.deleted == []
    shown = run("--requests")
    assert (shown.exit_code, "kept for order 12" in shown.output, "0 open" in shown.output) == (0, True, True)
    client.kept[1]["refused"] = "for no reason"
    assert "NOT WHAT WAS SIGNED" in run("--requests").output


def test_an_unsigned_erasure_record_from_the_gateway_is_detected(client: FakeClient) -> None:
    assert run(UCR, "--yes").exit_code == 0
    client.kept[0]["erased"] = []
    shown = run("--requests")
    assert_refused(shown, "NOT WHAT WAS SIGNED")


def test_ambiguous_options_are_a_usage_error(client: FakeClient) -> None:
    for arguments in ((), (UCR, "--list", "--ask", "http://other.invalid"), ("--requests", "--yes")):
        assert run(*arguments).exit_code == 2, arguments
    assert (client.deleted, client.kept) == ([], [])


def hold(*arguments: str, typed: str = "") -> Result:
    return run(*arguments, typed=typed, command="hold")


def test_files_under_a_legal_hold_are_not_erased_until_it_is_lifted(client: FakeClient) -> None:
    assert hold(UCR, "--reason", "order 12").exit_code == 0
    for form in ("--yes", "--list"):
        refused = run(UCR, form)
        assert (refused.exit_code, "order 12" in refused.output, client.deleted) == (1, True, [])
    assert "4 found, 3 kept under a legal hold" in run(UCR, "--list").output
    listed = hold("--list")
    assert (listed.exit_code, "order 12" in listed.output, "1 in force" in listed.output) == (0, True, True)
    assert hold(UCR, "--lift", "--reason", "closed", typed="n\n").exit_code == 1
    assert run(UCR, "--yes").exit_code == 1
    assert hold(UCR, "--lift", "--reason", "closed", typed="y\n").exit_code == 0
    rows = json.loads(hold(UCR, "--list", "--json").output)["holds"]
    assert [(each["reason"], each["stands"], each["holds"]) for each in rows] == [
        ("order 12", False, True),
        ("closed", False, True),
    ]
    assert run(UCR, "--yes").exit_code == 0
    assert hold(UCR, "--lift", "--reason", "again", "--yes").exit_code == 1  # no hold is in force


def test_a_hold_that_differs_from_its_signed_statement_is_detected(client: FakeClient) -> None:
    assert hold(UCR, "--reason", "order 12").exit_code == 0
    client.held[0]["reason"] = "order 13"
    shown = hold("--list")
    assert_refused(shown, "NOT WHAT WAS SIGNED")


def test_a_hold_has_a_subject_and_a_reason(client: FakeClient) -> None:
    for arguments in ((), (UCR,), (UCR, "--reason", " "), (UCR, "--reason", "x", "--yes"), ("--list", "--lift")):
        assert hold(*arguments).exit_code == 2, arguments
    assert "lifting a hold needs a reason" in hold(UCR, "--lift", "--yes").output
    assert client.held == []


def test_related_files_are_named_with_their_command_and_not_deleted(client: FakeClient) -> None:
    client.related = [attachment(7) | {"about": "phytosanitary/KZ/PH-1"}]
    assert "`comity erase phytosanitary/KZ/PH-1` deletes it" in run(UCR, "--yes").output
    assert attachment(7)["sha256"] not in client.kept[0]["erased"]


@pytest.mark.parametrize("form", [(), ("--json",)])
def test_a_deletion_is_reported_even_if_the_other_authority_cannot_be_asked(client, monkeypatch, form) -> None:
    monkeypatch.setattr(erase.erasures, "request_erasure", Mock(side_effect=UnavailableError("cannot be reached")))
    result = run(UCR, "--yes", "--ask", "http://other.invalid", *form)
    assert (result.exit_code, "the other authority was not asked" in result.stderr) == (3, True)
    if form:
        assert {each["state"] for each in json.loads(result.stdout)["attachments"]} == {"deleted"}
    else:
        assert "has no file about it any more" in result.stdout
        assert "A UCR that release 0.3.0 derived" in result.stdout
