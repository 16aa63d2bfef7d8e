"""`comity membership check`, `policy` and `submit --wait`: their output and exit status."""

import json
import threading
from collections.abc import Iterator
from contextlib import nullcontext
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from types import SimpleNamespace

import pytest
from click.testing import Result

from comity._api.protocol.problems import type_of
from comity._consensus import DropReason
from comity._ledger.algorithms import PrivateKey
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.membership import MembershipChange, MembershipRegister, Role, Step, StepAction, add_step
from comity._ledger.tlog.note import COSIGNATURE_V1, VerifierKey, format_vkey
from comity._ledger.tlog.policy import parse_policy
from comity._ledger.tlog.signed_changes import sign_change
from comity._ledger.tlog.trust import TrustFile
from comity._nodes.config import load_validator_config
from comity._nodes.exit_status import EXIT_FAILED, EXIT_OK, EXIT_UNAVAILABLE, EXIT_USAGE
from comity._nodes.registrar.membership import RETRYABLE_REFUSALS
from comity._nodes.setup.provisioning.new_validator import ValidatorAddresses, make_new_validator
from comity._nodes.setup.provisioning.rehearsal_network import Network, init_network
from tests.support.commands import run_command

AUTHORITIES = (("kz-kgd", "KZ"), ("cn-gacc", "CN"))
COMMITTED = (200, {"state": "committed", "number": 1, "detail": ""})
PROPOSED = (200, {"state": "proposed", "number": 1, "detail": "not committed yet"})


class Office:
    """A network that nobody started, and the registrars of both sides."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.network: Network = init_network(
            directory / "net", origin="comity.example/test", authorities=AUTHORITIES, validators_per_authority=2
        )
        self.genesis_path = self.network.genesis
        self.genesis = Genesis.decode(self.genesis_path.read_bytes())
        self.keys = {
            authority.name: PrivateKey.from_pem(authority.key("registrar").read_bytes())
            for authority in self.network.authorities
        }
        self.register = MembershipRegister.of_genesis(self.genesis)
        made = make_new_validator(
            directory / "kz-kgd-3",
            name="kz-kgd-3",
            like=load_validator_config(self.network.validators[0].config),
            authority_directory=self.network.authorities[0].directory,
            addresses=ValidatorAddresses("127.0.0.1", 7100, 7101, 7102, "127.0.0.1"),
        )
        self.add = made.step

    def note(self, change: MembershipChange, *names: str) -> bytes:
        data = change.text().encode()
        for name in names:
            data = sign_change(data, self.keys[name], self.genesis)
        return data

    def file(self, name: str, data: bytes) -> Path:
        path = self.directory / name
        path.write_bytes(data)
        return path

    def chain(self, *steps: Step) -> Path:
        """The signed changes that make these steps, one change each."""
        register, notes = self.register, b""
        for step in steps:
            change = register.change([step])
            notes += self.note(change, *self.keys)
            register = register.after(change)
        return self.file("changes.notes", notes)


@pytest.fixture(scope="module")
def office(tmp_path_factory: pytest.TempPathFactory) -> Office:
    return Office(tmp_path_factory.mktemp("office"))


def run(*arguments: str | Path) -> Result:
    return run_command("membership", *arguments)


def check(office: Office, data: bytes, changes: Path, *more: str) -> Result:
    file = office.file("a.change", data)
    return run("check", file, "--genesis", office.genesis_path, "--changes", changes, *more)


# --- check -----------------------------------------------------------------------------------------------------------


def test_a_change_that_both_have_signed_can_be_submitted(office: Office) -> None:
    result = check(office, office.note(office.register.change([office.add]), *office.keys), office.chain(), "--json")
    report = json.loads(result.output)
    assert (result.exit_code, report["holds"], report["missing"]) == (EXIT_OK, True, [])
    assert sum(line.startswith("observer kz-kgd-3 kz-kgd 127.0.0.1:7100 ") for line in report["members_after"]) == 1
    assert len(report["members_after"]) == 5


@pytest.mark.parametrize("signed", [(), ("kz-kgd",), ("cn-gacc",)])
def test_a_change_that_somebody_has_not_signed_names_who_is_missing(office: Office, signed: tuple[str, ...]) -> None:
    note = office.note(office.register.change([office.add]), *signed)
    result = check(office, note, office.chain())
    missing = ", ".join(name for name in office.keys if name not in signed)
    assert result.exit_code == EXIT_FAILED
    assert f"signed by {', '.join(signed) or 'nobody'}; missing {missing}\n" in result.output
    assert "does not hold: " in result.output
    assert "holds: you can submit it" not in result.output


def test_a_change_that_reuses_a_removed_key_is_neither_signed_nor_valid(office: Office) -> None:
    present, leaving = office.register, office.register.members["kz-kgd-2"]
    back = add_step(
        "kz-kgd-9", "kz-kgd", "h:1", format_vkey(VerifierKey("kz-kgd-9", COSIGNATURE_V1, leaving.cosigner_key))
    )
    steps = (Step(StepAction.REMOVE, leaving.name), back)
    change = MembershipChange(present.origin, present.network, 1, present.digest, steps)
    file = office.file("back.change", change.text().encode())
    key = office.network.authorities[0].key("registrar")
    signed = run("sign", file, "--genesis", office.genesis_path, "--key", key)
    checked = check(office, office.note(change, *office.keys), office.chain())
    for result in (signed, checked):
        assert result.exit_code == EXIT_FAILED
        assert "its key is the cosigner key of kz-kgd-2: generate a new one for it" in result.output
    assert file.read_bytes() == change.text().encode()


def test_a_change_that_was_already_applied_is_invalid(office: Office) -> None:
    note = office.note(office.register.change([office.add]), *office.keys)
    result = check(office, note, office.chain(office.add), "--json")
    report = json.loads(result.output)
    assert (result.exit_code, report["holds"]) == (EXIT_FAILED, False)
    assert report["signed"] == list(office.keys)
    assert report["problem"]


def test_a_change_with_an_altered_line_is_signed_by_nobody(office: Office) -> None:
    note = office.note(office.register.change([office.add]), *office.keys)
    result = check(office, note.replace(b"127.0.0.1:7100", b"127.0.0.1:7101"), office.chain())
    assert result.exit_code == EXIT_FAILED
    assert "holds: you can submit it" not in result.output


def test_invalid_earlier_changes_are_refused(office: Office) -> None:
    note = office.note(office.register.change([office.add]), *office.keys)
    one_side = office.file("one.notes", office.note(office.register.change([office.add]), "kz-kgd"))
    result = check(office, note, one_side)
    assert result.exit_code == EXIT_FAILED
    assert "the membership changes are invalid" in result.output
    assert "cn-gacc" in result.output


def test_check_needs_a_source_for_the_current_membership(office: Office) -> None:
    file = office.file("b.change", office.note(office.register.change([office.add]), *office.keys))
    result = run("check", file, "--genesis", office.genesis_path)
    assert (result.exit_code, "expected one of --gateway and --changes" in result.output) == (EXIT_USAGE, True)
    result = run("check", office.genesis_path, "--genesis", office.genesis_path, "--changes", office.chain())
    assert result.exit_code == EXIT_USAGE


# --- policy ----------------------------------------------------------------------------------------------------------


def policy(office: Office, changes: Path, authority: str = "kz-kgd", *more: str | Path) -> Result:
    return run("policy", "--genesis", office.genesis_path, "--changes", changes, "--authority", authority, *more)


def test_without_changes_the_policy_equals_the_initial_one(office: Office) -> None:
    for authority in office.network.authorities:
        result = policy(office, office.chain(), authority.name)
        assert result.exit_code == EXIT_OK
        assert parse_policy(result.output.encode()) == parse_policy(authority.policy.read_bytes())


def test_the_policy_names_only_current_voters(office: Office) -> None:
    promoted, removed = Step(StepAction.PROMOTE, "kz-kgd-3"), Step(StepAction.REMOVE, "kz-kgd-2")

    def names(*steps: Step) -> set[str]:
        result = policy(office, office.chain(*steps))
        assert result.exit_code == EXIT_OK
        return {witness.name for witness in parse_policy(result.output.encode()).witnesses}

    at_first = {member.name for member in office.register.of(Role.VOTER)}
    assert names(office.add) == at_first
    assert names(office.add, promoted) == at_first | {"kz-kgd-3"}
    assert names(office.add, promoted, removed) == (at_first | {"kz-kgd-3"}) - {"kz-kgd-2"}


@pytest.mark.parametrize("replaced", [False, True])
def test_a_policy_with_a_log_key_that_was_replaced_is_not_written(
    office: Office, monkeypatch: pytest.MonkeyPatch, replaced: bool
) -> None:
    first = next(each.log_key.hex() for each in Genesis.decode(office.genesis_path.read_bytes()).authorities)
    known = {"authority": "kz-kgd", "kind": "log_key", "waiting": False, "proposal": None, "value": first}
    waits = known | {"waiting": True, "proposal": "kz-kgd/9", "value": "11" * 32}
    keys = [known | {"proposal": "kz-kgd/7", "value": "00" * 32}] if replaced else [known, waits]
    first_day = TrustFile(Genesis.decode(office.genesis_path.read_bytes()), "kz-kgd")
    monkeypatch.setattr("comity._api.client.following.HISTORY_WAIT_S", 0)
    client = SimpleNamespace(
        status=dict, trust_file=first_day.encode, membership=lambda: {"changes": []}, governance=lambda: {"keys": keys}
    )
    monkeypatch.setattr("comity._nodes.cli.registrar.membership.open_client", lambda *_: nullcontext(client))
    out = office.directory / f"asked-{replaced}.policy"
    result = run(
        "policy", "--genesis", office.genesis_path, "--gateway", "http://x", "--authority", "kz-kgd", "--out", out
    )
    if replaced:
        assert result.exit_code == EXIT_FAILED
        assert "kz-kgd/7" in result.output
        assert "comity governance policy" in result.output
    else:
        assert result.exit_code == EXIT_OK, result.output
    assert out.exists() != replaced


def test_a_gateway_of_another_network_is_refused_before_the_first_change(office, monkeypatch):
    client = SimpleNamespace(status=lambda: {"genesis_sha256": "ab" * 32}, membership=lambda: {"changes": []})
    monkeypatch.setattr("comity._nodes.cli.registrar.membership.open_client", lambda *_: nullcontext(client))
    result = run_command("membership", "show", "--genesis", office.genesis_path, "--gateway", "http://127.0.0.1:1")
    assert (result.exit_code, "another network" in result.output) == (EXIT_FAILED, True)


def test_the_policy_of_an_unknown_authority_is_a_usage_error_and_writes_nothing(office: Office) -> None:
    out = office.directory / "nobody.policy"
    result = policy(office, office.chain(), "fr-dgddi", "--out", out)
    assert (result.exit_code, out.exists()) == (EXIT_USAGE, False)
    assert "'fr-dgddi' is not an authority of the genesis record" in result.output


# --- submit ----------------------------------------------------------------------------------------------------------

Answer = tuple[int, dict[str, object]]


class Gateway:
    """Returns the scripted responses in order and repeats the last. None closes the connection."""

    def __init__(self) -> None:
        gateway = self
        self.answers: list[Answer | None] = []
        self.taken: list[bytes] = []

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                gateway.taken.append(self.rfile.read(int(self.headers["content-length"])))
                answer = gateway.answers.pop(0) if len(gateway.answers) > 1 else gateway.answers[0]
                if answer is None:
                    self.close_connection = True
                    return
                body = json.dumps(answer[1]).encode()
                self.send_response(answer[0])
                problem = answer[0] != 200
                self.send_header("content-type", "application/problem+json" if problem else "application/json")
                self.send_header("content-length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, format: str, *args: object) -> None:
                """Log nothing: the tests inspect the received requests."""

        self.server = HTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_port}"


@pytest.fixture
def gateway(monkeypatch: pytest.MonkeyPatch) -> Iterator[Gateway]:
    monkeypatch.setattr("comity._nodes.registrar.membership.RETRY_PAUSE_S", 0.0)
    made = Gateway()
    thread = threading.Thread(target=made.server.serve_forever, kwargs={"poll_interval": 0.01}, daemon=True)
    thread.start()
    yield made
    made.server.shutdown()
    made.server.server_close()
    thread.join()


def refusal(detail: str) -> Answer:
    return 409, {"type": type_of("change_refused"), "status": 409, "title": "refused", "detail": detail}


UNREACHABLE: Answer = (503, {"type": type_of("validators_unreachable"), "status": 503, "title": "No validator answers"})


def submit(office: Office, gateway: Gateway, *more: str) -> tuple[Result, bytes]:
    note = office.note(office.register.change([office.add]), *office.keys)
    return run("submit", office.file("c.change", note), "--gateway", gateway.url, *more), note


@pytest.mark.parametrize(
    "passing",
    [
        refusal("no_leader: nobody leads at the moment"),
        refusal("not_leader: hand it in again"),
        refusal("not_caught_up: kz-kgd-3 is 40 entries behind"),
        refusal("term_not_open: hand it in again"),
        refusal("change_pending: hand it in again"),
        refusal("overloaded: the same change is being handed in"),
        PROPOSED,
    ],
)
def test_a_temporary_refusal_is_retried_with_the_same_bytes(office: Office, gateway: Gateway, passing: Answer) -> None:
    gateway.answers = [passing, passing, COMMITTED]
    result, note = submit(office, gateway, "--wait", "600")
    assert (result.exit_code, result.output) == (EXIT_OK, "change 1 is committed\n")
    assert gateway.taken == [note] * 3


def test_a_briefly_unreachable_gateway_is_retried(office: Office, gateway: Gateway) -> None:
    gateway.answers = [None] * 3 + [UNREACHABLE] * 3 + [COMMITTED]
    result, note = submit(office, gateway, "--wait", "600")
    assert (result.exit_code, result.output) == (EXIT_OK, "change 1 is committed\n")
    assert gateway.taken == [note] * 7


def test_without_wait_an_unreachable_gateway_is_reported_at_once(office: Office, gateway: Gateway) -> None:
    gateway.answers = [UNREACHABLE]
    result, _ = submit(office, gateway)
    assert result.exit_code == EXIT_UNAVAILABLE
    assert "validators_unreachable" in result.output


def test_a_permanent_refusal_is_not_retried(office: Office, gateway: Gateway) -> None:
    gateway.answers = [refusal("authority_without_voter: kz-kgd would have none")]
    result, _ = submit(office, gateway, "--wait", "600")
    assert (result.exit_code, len(gateway.taken)) == (EXIT_FAILED, 1)
    assert "error: refused: authority_without_voter: kz-kgd would have none" in result.output


def test_without_wait_a_temporary_refusal_is_reported_at_once(office: Office, gateway: Gateway) -> None:
    gateway.answers = [PROPOSED]
    result, _ = submit(office, gateway, "--json")
    assert (result.exit_code, len(gateway.taken)) == (EXIT_UNAVAILABLE, 1)
    assert json.loads(result.output) == PROPOSED[1]
    gateway.answers = [refusal("no_leader: nobody leads at the moment")]
    result, _ = submit(office, gateway)
    assert (result.exit_code, len(gateway.taken)) == (EXIT_FAILED, 2)


def test_a_file_that_is_not_a_change_is_not_submitted(office: Office, gateway: Gateway) -> None:
    result = run("submit", office.file("d.change", b"add kz-kgd-3\n"), "--gateway", gateway.url, "--wait", "600")
    assert (result.exit_code, gateway.taken) == (EXIT_USAGE, [])


def test_every_reason_for_which_raft_drops_a_change_is_retried() -> None:
    of_others = {"uncommitted_limit", "too_many_reads", "leader_changed", "no_answer"}  # of statements and of reads
    assert {reason.value for reason in DropReason} - of_others <= set(RETRYABLE_REFUSALS)


def test_signing_with_a_later_key_suggests_the_current_membership(office: Office) -> None:
    file = office.file("later.change", office.note(office.register.change([office.add])))
    key = office.file("later.key", PrivateKey.generate().to_pem())
    key.chmod(0o600)
    result = run("sign", file, "--genesis", office.genesis_path, "--key", key)
    assert (result.exit_code, "add --gateway or --changes" in result.output) == (EXIT_FAILED, True)
