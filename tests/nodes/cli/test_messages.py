"""The commands' messages: suggested commands can be pasted, and errors name their cause."""

import datetime
import shlex
import ssl
import threading
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from dataclasses import asdict
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from types import SimpleNamespace

import pytest

from comity._api.client.errors import Overloaded, ProblemError, RejectedStatement, Unavailable, UntrueStatement
from comity._api.gateway.models.examples import EXAMPLE_STATUS
from comity._api.protocol.conditions import Condition, Observation
from comity._contracts.kernel.outcome import Outcome
from comity._nodes.exit_status import EXIT_FAILED, EXIT_UNAVAILABLE, EXIT_USAGE
from comity._nodes.validator.transport.certificates import create_authority, issue
from tests.support.commands import run_command
from tests.support.ledger import corridor


def test_suggested_commands_are_quoted_for_any_folder_name(tmp_path: Path) -> None:
    folder = tmp_path / "Граница 边境 'n $HOME"
    shown = run_command("network", "init", folder, "--validators", "1").output
    commands = [shlex.split(line, comments=True) for line in shown.splitlines() if line.startswith("  comity ")]
    assert [each[:4] for each in commands] == [
        *[["comity", "validator", "run", "--config"]] * 2,
        *[["comity", "gateway", "run", "--config"]] * 2,
        *(["comity", "enrol", "--participant", f"{side}/officer"] for side in ("kz-kgd", "cn-gacc")),
    ]
    files = [Path(each[5 if each[1] == "enrol" else 4]) for each in commands]
    assert all(file.is_file() and folder in file.parents for file in files)


@pytest.mark.parametrize(
    ("duplicate", "end"), [(False, "final 3"), (True, "final 3 duplicate: the ledger had it already")]
)
def test_a_resent_statement_is_reported_as_a_duplicate(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, duplicate: bool, end: str
) -> None:
    receipt = SimpleNamespace(state="final", index=3, duplicate=duplicate)
    client = SimpleNamespace(submit=lambda *_, **__: receipt)
    monkeypatch.setattr("comity._nodes.cli.participant.open_client", lambda *_: nullcontext(client))
    (tmp_path / "a.cose").write_bytes(corridor.STATEMENT.raw)
    shown = run_command("submit", tmp_path / "a.cose", "--gateway", "http://gateway.x.invalid")
    assert shown.output == f"{corridor.STATEMENT.id_hex} {end}\n"


def test_an_invalid_statement_among_several_is_named_before_any_is_sent(tmp_path: Path) -> None:
    good = corridor.STATEMENT.raw
    bad = b"\xd2\x84\x41\x00\xa0\x41\x00\x41\x00"
    (tmp_path / "a.cose").write_bytes(good + bad + good)
    shown = run_command("submit", tmp_path / "a.cose", "--gateway", "http://127.0.0.1:1")
    assert (shown.exit_code, "a.cose: statement 2: " in shown.output) == (EXIT_USAGE, True), shown.output


@pytest.mark.parametrize(
    ("command", "day", "says"),
    [
        (("find", "KZ/123ABC02"), "22.11.2026", "expected a day such as 2026-11-22, got '22.11.2026'"),
        (
            ("dwell", "archive", "--policy", "policy"),
            "2026-11-31",
            "expected a day such as 2026-11-22, got '2026-11-31'",
        ),
        (("trade", "archive", "--policy", "policy"), "11.2026", "expected a month such as 2026-11, got '11.2026'"),
    ],
)
def test_a_date_in_another_format_gets_an_error_with_the_expected_one(
    command: tuple[str, ...], day: str, says: str
) -> None:
    shown = run_command(*command, "--from", day, "--to", day)
    assert (shown.exit_code, says in shown.output) == (EXIT_USAGE, True), shown.output


AWAY = "cosigns nothing until its key is back: pkcs11:token=kz;object=log: the token is not there"


@pytest.mark.parametrize(
    ("states", "told"),
    [
        (["ready", AWAY], ["  kz-kgd-2: ready, leader cn-gacc-1", f"    {AWAY}"]),
        ([AWAY, "ready"], ["  kz-kgd-1: ready, leader cn-gacc-1", f"    {AWAY}"]),
        ([AWAY, AWAY], []),
        (["ready", "ready"], []),
    ],
    ids=["the one that is not asked", "the one that is asked", "both", "neither"],
)
def test_the_status_shows_which_validator_has_a_problem(
    monkeypatch: pytest.MonkeyPatch, states: list[str], told: list[str]
) -> None:
    validators = []
    for number, state in enumerate(states, 1):
        validator = EXAMPLE_STATUS["validators"][0] | {"name": f"kz-kgd-{number}", "ready": True, "leader": "cn-gacc-1"}
        validators.append(validator | {"state": state})
    document = EXAMPLE_STATUS | {
        "conditions": [],
        "state": states[0] or "ready",
        "ready": True,
        "validators": validators,
    }
    client = SimpleNamespace(status=lambda: document)
    monkeypatch.setattr("comity._nodes.cli.participant.open_client", lambda *_: nullcontext(client))
    lines = run_command("status", "--gateway", "http://gateway.x.invalid").output.splitlines()
    assert [line for line in lines if line.startswith("    ") and "round trip" not in line] == told[1:]
    if told:
        assert lines[lines.index(told[0]) + 1] == told[1]


@pytest.mark.parametrize(
    ("problem", "status"),
    [(Overloaded, EXIT_UNAVAILABLE), (Unavailable, EXIT_UNAVAILABLE), (UntrueStatement, EXIT_FAILED)],
)
def test_an_overloaded_gateway_is_not_reported_as_a_refusal(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, problem: type[ProblemError], status: int
) -> None:
    def submit(*_: object, **__: object) -> None:
        raise problem("no", {"type": "urn:comity:problem:no", "detail": "not this time"})

    client = SimpleNamespace(submit=submit)
    monkeypatch.setattr("comity._nodes.cli.participant.open_client", lambda *_: nullcontext(client))
    (tmp_path / "a.cose").write_bytes(corridor.STATEMENT.raw)
    assert run_command("submit", tmp_path / "a.cose", "--gateway", "http://gateway.x.invalid").exit_code == status


def test_a_rejection_has_the_outcomes_name_and_number(monkeypatch, tmp_path):
    def submit(*_, **__):
        raise RejectedStatement("rejected", {"detail": "CN-TRANSIT-1", "outcome_code": int(Outcome.POST_NOT_ALLOWED)})

    client = SimpleNamespace(submit=submit)
    monkeypatch.setattr("comity._nodes.cli.participant.open_client", lambda *_: nullcontext(client))
    (tmp_path / "a.cose").write_bytes(corridor.STATEMENT.raw)
    shown = run_command("submit", tmp_path / "a.cose", "--gateway", "http://127.0.0.1:1")
    assert (shown.exit_code, f"{Outcome.POST_NOT_ALLOWED.fact} 313" in shown.output) == (EXIT_FAILED, True)


@contextmanager
def answering(status: int, context: ssl.SSLContext | None = None) -> Iterator[int]:
    """Run a web server that is not a gateway, and yield its port."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.send_response(status)
            self.send_header("Content-Length", "0")
            self.end_headers()

        def do_POST(self) -> None:
            self.rfile.read(int(self.headers["Content-Length"]))
            self.do_GET()

        def log_message(self, *_: object) -> None:
            pass

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    if context is not None:
        server.socket = context.wrap_socket(server.socket, server_side=True)
    thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.02}, daemon=True)
    thread.start()
    yield server.server_port
    server.shutdown()
    thread.join()
    server.server_close()


@pytest.mark.parametrize("status", [403, 502])
@pytest.mark.parametrize("statements", [1, 2])
def test_a_proxy_that_cannot_reach_the_gateway_is_not_reported_as_a_refusal(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, statements: int, status: int
) -> None:
    monkeypatch.setattr("comity._api.client.exchange.RETRY_MAX_S", 0.0)
    monkeypatch.setattr("comity._api.client.exchange.RETRY_FIRST_S", 0.0)
    (tmp_path / "a.cose").write_bytes(corridor.STATEMENT.raw * statements)
    with answering(status) as port:
        shown = run_command("submit", tmp_path / "a.cose", "--gateway", f"http://127.0.0.1:{port}")
    assert shown.exit_code == EXIT_UNAVAILABLE, shown.output


@pytest.mark.parametrize(("status", "exit_code"), [(403, EXIT_UNAVAILABLE), (502, EXIT_UNAVAILABLE), (413, 1)])
def test_a_proxys_response_is_not_taken_for_a_gateways(
    monkeypatch: pytest.MonkeyPatch, status: int, exit_code: int
) -> None:
    monkeypatch.setattr("comity._api.client.exchange.RETRY_MAX_S", 0.0)
    with answering(status) as port:
        shown = run_command("status", "--gateway", f"http://127.0.0.1:{port}")
    assert (shown.exit_code, f"http status {status} (from a proxy before" in shown.output) == (exit_code, True)


def test_a_certificate_from_a_private_ca_gets_advice_on_trusting_it(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr("comity._api.client.exchange.RETRY_MAX_S", 0.0)
    now = datetime.datetime.now(datetime.UTC)
    ca = create_authority("kz-kgd", "KZ", now)
    for name, data in zip(("pem", "key"), issue(ca, "gateway", now, extra_names=["127.0.0.1"]), strict=True):
        (tmp_path / f"gateway.{name}").write_bytes(data)
    (tmp_path / "ca.pem").write_bytes(ca.certificate_pem)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "gateway.pem", tmp_path / "gateway.key")
    with answering(403, context) as port:
        url = f"https://127.0.0.1:{port}"
        unknown = run_command("status", "--gateway", url)
        assert (unknown.exit_code, "SSL_CERT_FILE=ca.pem" in unknown.output) == (EXIT_UNAVAILABLE, True)
        monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "ca.pem"))
        assert "http status 403" in run_command("status", "--gateway", url).output


def test_the_status_gives_no_figures_when_no_validator_responds(monkeypatch: pytest.MonkeyPatch) -> None:
    document = EXAMPLE_STATUS | {"ready": False, "authorities": [], "validators": [], "size": 0, "final_lag_ms": 0}
    client = SimpleNamespace(status=lambda: document)
    monkeypatch.setattr("comity._nodes.cli.participant.open_client", lambda *_: nullcontext(client))
    shown = run_command("status", "--gateway", "http://gateway.x.invalid")
    assert shown.exit_code == EXIT_UNAVAILABLE
    assert "unknown, because no validator responds" in shown.output
    assert "0 entries" not in shown.output


@pytest.mark.parametrize(("code", "status"), [("disk_slow", 0), ("waiting_for_cosignature", 3)])
def test_status_fails_while_nothing_becomes_final(monkeypatch, code, status):
    conditions = [asdict(Condition.of(Observation(code, "", "a cause")))]
    client = SimpleNamespace(status=lambda: EXAMPLE_STATUS | {"ready": True, "conditions": conditions})
    monkeypatch.setattr("comity._nodes.cli.participant.open_client", lambda *_: nullcontext(client))
    assert run_command("status", "--gateway", "http://gateway.x.invalid").exit_code == status
