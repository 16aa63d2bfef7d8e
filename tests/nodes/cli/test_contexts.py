"""Which options a context supplies, and which command lines it must leave alone."""

import json
import shlex
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler
from pathlib import Path

import click
import pytest

from comity._ledger.binding import genesis_sha256_of, is_bound_elsewhere
from comity._ledger.statement import parse_statement
from comity._nodes.cli import comity
from comity._nodes.cli.contexts.defaults import _MODES, first_ready
from comity._nodes.cli.declarations import import_settings
from comity._nodes.cli.ledger import held_ledger
from comity._nodes.setup.provisioning.rehearsal_network import init_network
from tests.nodes.cli.archives.mirror_support import serve
from tests.support.commands import run_command
from tests.support.harnesses.validator_processes import AUTHORITIES, ORIGIN

KZ = {"--gateway": "http://kz-kgd", "--as": "kz-kgd/officer", "--key": "officer.key"}
TRUST = {"--policy": "kz-kgd.trust"}
EXPLICIT = {"--gateway": "http://other", "--as": "kz/other", "--key": "other.key"}
OPTIONS = " ".join(f"{flag} {value}" for flag, value in EXPLICIT.items())


@pytest.fixture(scope="module")
def network(tmp_path_factory):
    return init_network(tmp_path_factory.mktemp("net") / "net", origin=ORIGIN, authorities=AUTHORITIES)


@pytest.fixture(autouse=True)
def folder(network, tmp_path, monkeypatch):
    monkeypatch.delenv("COMITY_CONTEXTS")
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path))
    monkeypatch.chdir(network.directory)
    for side, _ in AUTHORITIES:
        signer = f"--as {side}/officer --key authorities/{side}/officer.key --policy policy/{side}.trust"
        run(f"context add {side[:2]} --gateway http://{side} {signer}")
    monkeypatch.chdir(tmp_path)
    return tmp_path / "comity" / "contexts"


def run(line, status=0):
    return run_command(*shlex.split(line), status=status)


def command_of(words):
    command = comity
    while isinstance(command, click.Group):
        command = command.get_command(click.Context(comity), words.pop(0))
    return command


def parsed(line):
    words = shlex.split(line)
    return command_of(words).make_context("comity", words)


def connection(line):
    context = parsed(line)
    values = {each.opts[0]: context.params.get(each.name) for each in context.command.params}
    return {flag: getattr(value, "name", value) for flag, value in values.items() if flag in KZ | TRUST and value}


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("queue", KZ),
        ("queue --gateway http://second", KZ | {"--gateway": "http://second"}),
        ("queue --as kz/other", {"--gateway": "http://kz-kgd", "--as": "kz/other"}),
        ("governance approve kz-kgd/1", KZ),
        ("find X", KZ),
        ("find X --archive a", TRUST),
        ("export a", KZ | TRUST),
        ("export a --format csv --out b", TRUST),
        ("crossing make a --movement X --out b", TRUST),
        ("state export a", TRUST),
        ("audit a", TRUST),
        ("status --gateway http://other", {"--gateway": "http://other"}),
        ("membership sign a --genesis b --key other.key", {"--key": "other.key"}),
        ("backup archive a --config b", {}),
        (f"document issue origin 1 {OPTIONS}", EXPLICIT),
    ],
)
def test_the_current_context_supplies_only_what_the_line_needs(line, expected):
    assert connection(line) == expected


@pytest.mark.parametrize(("options", "name"), [("", "kz-kgd.trust"), ("--genesis other.cbor", "other.cbor")])
def test_the_membership_is_checked_against_the_contexts_trust_file_unless_another_is_given(options, name):
    assert parsed(f"membership show {options}").params["genesis_path"].name == name


def test_an_export_leaves_a_folder_with_other_files_alone(tmp_path):
    (tmp_path / "letters").mkdir()
    (tmp_path / "letters" / "offer.txt").touch()

    assert "expected an archive or an empty folder, got one with offer.txt" in run("export letters", 2).output
    assert [each.name for each in (tmp_path / "letters").iterdir()] == ["offer.txt"]


def test_every_mode_is_that_of_a_command():
    assert [path for path in _MODES if command_of(path.split()) is None] == []


def test_an_option_overrides_the_environment_which_overrides_the_context(monkeypatch):
    monkeypatch.setenv("COMITY_CONTEXT", "cn")
    assert connection("queue")["--as"] == "cn-gacc/officer"
    assert connection("queue -c kz") == KZ
    monkeypatch.setenv("COMITY_GATEWAY", "http://variable")
    assert connection("queue -c kz") == KZ | {"--gateway": "http://variable"}
    assert connection(f"queue {OPTIONS}") == EXPLICIT
    assert "COMITY_GATEWAY, COMITY_CONTEXT" in run("context use kz").stderr
    monkeypatch.setenv("COMITY_AS", "kz/other")
    assert "but COMITY_AS is kz/other" in run("queue -c kz", 2).stderr


def test_a_statement_is_bound_to_the_contexts_ledger_and_its_signer_is_named(network):
    said = run("-c cn sign --kind declaration.register --about A --out a.cose").stderr
    statement, ledger = parse_statement(Path("a.cose").read_bytes()), genesis_sha256_of(network.genesis.read_bytes())
    assert statement.iss == "cn-gacc/officer"
    assert [is_bound_elsewhere(statement.cti, "A", each) for each in (ledger, bytes(32))] == [False, True]
    assert said == f"signing as cn-gacc/officer on {ORIGIN} (ledger {ledger.hex()[:8]}, context cn)\n"


def test_a_complete_line_ignores_even_a_damaged_context(folder):
    (folder / "kz.toml").write_text("gateways = 3")
    with parsed(f"queue {OPTIONS}"):
        assert held_ledger() is None
    assert "kz.toml: gateways: expected a list" in run("queue", 2).stderr


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
def test_a_context_may_be_saved_by_any_editor(folder, encoding):
    (folder / "kz.toml").write_text((folder / "kz.toml").read_text(), encoding=encoding, newline="\r\n")
    assert connection("queue") == KZ


@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("context add kz --gateway http://a", "add --replace"),
        ("context add ../a --gateway http://a", "expected a context's name"),
        ("context add a --gateway a", "http://"),
        ("context add a --as kz/a", "together"),
        ("context add a --as kz/a --key 'pkcs11:object=a?module-path=/a&pin-value=1'", "pin-value"),
        ("context use kk", "it has cn, kz"),
        ("queue -c ''", "one context"),
        ("-c cn queue -c kz", "one context"),
    ],
)
def test_a_mistake_is_named_and_changes_nothing(line, said):
    before = run("context list --json").stdout
    assert said in run(line, 2).stderr
    assert run("context list --json").stdout == before


def test_a_context_that_the_founder_has_written_can_be_added_again_and_becomes_current(monkeypatch):
    run("network init border --base-port 7000 --validators 1")
    monkeypatch.setenv("COMITY_CONTEXTS", "border/contexts")
    gateway = run("context show kz-registrar --field gateway").stdout.strip()
    signer = "--as kz-kgd/registrar --key border/authorities/kz-kgd/registrar.key --policy border/policy/kz-kgd.trust"

    assert "it is the current context" in run(f"context add kz-registrar --gateway {gateway} {signer}").stdout


def test_no_other_context_takes_the_place_of_a_removed_one():
    run("context remove kz")
    assert json.loads(run("context list --json").stdout)["current"] is None
    assert "comity context" in run("queue", 2).stderr


def test_import_signs_only_to_submit_and_keeps_its_saved_settings(tmp_path):
    def signer(options):
        with parsed(f"import a.xml {options}") as context:
            found = import_settings.defaults(tmp_path / "import.toml", context.params)
        return found.get("gateway"), found.get("iss")

    assert signer("") == signer("-c kz") == (None, None)
    assert signer("--submit") == ("http://kz-kgd", "kz-kgd/officer")
    (tmp_path / "import.toml").write_text('gateway = "http://saved"\nas = "kz/saved"\nkey = "a.key"')
    assert signer("--submit") == ("http://saved", "kz/saved")
    assert signer("--submit -c cn") == ("http://cn-gacc", "cn-gacc/officer")


def test_the_first_gateway_that_is_ready_is_used():
    class Gateways(BaseHTTPRequestHandler):
        def do_GET(self):
            if status := {"/ready/readyz": 200, "/behind/readyz": 503}.get(self.path):
                self.send_response(status)
                self.end_headers()

    with contextmanager(serve)(Gateways) as url:
        down, behind, ready = (f"{url.rstrip('/')}/{each}" for each in ("down", "behind", "ready"))
        assert first_ready((down, behind, ready)) == ready
        assert first_ready((down, behind)) == behind
