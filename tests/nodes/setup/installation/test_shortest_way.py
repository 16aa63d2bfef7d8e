"""A post that is founded and installed with only the required arguments refuses each unsafe shortcut."""

import contextlib
import json
import shutil
import subprocess
import sys
from pathlib import Path

import httpx
import pytest

from comity._ledger.algorithms import PrivateKey
from comity._nodes.config import load_gateway_config
from comity._nodes.config.connect import load_connector_config
from comity._nodes.config.lane import load_lane_config
from comity.client import ClientError, Misuse, connect
from tests.support.commands import assert_refused, run_command
from tests.support.contracts import corridor as c
from tests.support.paths import ROOT
from tests.support.ports import free_base_port
from tests.support.waiting import PATIENCE_S, wait_until

pytestmark = pytest.mark.processes

# Tests share a machine, so they must choose their ports.
SIDE = """authority = "{name}"
country = "{country}"
[machines]
post = "127.0.0.1"
[validators]
{name}-1 = {{ machine = "post", port = {port} }}
[gateways.{name}-gateway-1]
machine = "post"
port = {gateway_port}
"""
PROGRAMS = """[lanes.exit]
machine = "post"
post = "RU/KANIKURGAN@50205000,127640000"
signs = ["reach_border", "offer"]
listen = "127.0.0.1:8091"
runs_without = ["presence", "entry_signal", "rear_camera", "second_identifier"]
readings = [
  { name = "plates", kind = "vehicle", field = "plate", country = "RU" },
  { name = "seals", kind = "seals", field = "tags" },
  { name = "portal", kind = "message", reads = ["plate", "answer"] },
]
weighbridge.lines = "127.0.0.1:4001"
barrier.url = "http://127.0.0.1:9000/exit"
[connectors.system]
machine = "post"
routine = { start = {} }
in.brokers = { folder = "in", declarants = { "*" = "ru/amur-soy" } }
[participants]
"ru-fts/officer" = { roles = ["customs.officer"], public_key = "ru-fts/authorities/ru-fts/officer.key.pub" }
"ru/amur-soy" = { roles = ["declarant", "carrier"], public_key = "firm.key.pub" }
"""
FILE, HOME = Path("ru-fts.toml"), Path("ru-fts/machines/post/var/lib/comity")
GATEWAY = HOME / "gateways/ru-fts-gateway-1/gateway.toml"
OFFICER_KEY = "ru-fts/authorities/ru-fts/officer.key"
REGISTRAR_KEY = "ru-fts/authorities/ru-fts/registrar.key"
TRUST = "ru-fts/policy/ru-fts.trust"


def found():
    run_command("keys", "new", "firm.key", status=0)
    port = free_base_port()
    for name, country, first in (("ru-fts", "RU", port), ("cn-gacc", "CN", port + 8)):
        side = SIDE.format(name=name, country=country, port=first, gateway_port=first + 4)
        Path(f"{name}.toml").write_text(side + PROGRAMS * (name == "ru-fts"))
        run_command("install", "apply", f"{name}.toml", status=0)
    corridor = ROOT / "docs/examples/corridor.toml"
    run_command("network", "terms", "terms", "--origin", "a.example/b", "--corridor", corridor, status=0)
    digits = {}
    pairs = (("cn-gacc", "ru-fts"), ("ru-fts", "cn-gacc"))
    for own, other in pairs:
        heard = run_command("network", "agree", own, "terms", f"{other}/{other}.part", "--json").stdout
        digits[own] = json.loads(heard)["read_out"]
    for own, other in pairs:
        run_command("network", "agree", own, "terms", f"{other}/{other}.part", "--fingerprint", digits[other], status=0)
        run_command("install", "apply", f"{own}.toml", status=0)
    return f"http://127.0.0.1:{port + 4}"


def start_servers(stack):
    for kind in ("validator", "gateway"):
        for config in Path().glob(f"*/machines/post/var/lib/comity/*/*/{kind}.toml"):
            log = stack.enter_context(config.with_name("log.jsonl").open("wb"))
            command = [sys.executable, "-m", "comity._nodes.cli", kind, "run", "--config", config]
            server = stack.enter_context(subprocess.Popen(command, stdout=log, stderr=log))
            stack.callback(server.terminate)


@pytest.fixture(scope="module")
def url(tmp_path_factory):
    with contextlib.chdir(tmp_path_factory.mktemp("desk")), contextlib.ExitStack() as stack:
        url = found()
        start_servers(stack)
        wait_until(lambda: httpx.get(f"{url}/readyz").is_success, retry_on=httpx.HTTPError)
        run_command("install", "apply", FILE, status=0)
        yield url


def as_registrar(url, *arguments):
    return run_command(*arguments, "--gateway", url, "--as", "ru-fts/registrar", "--key", REGISTRAR_KEY)


def connect_as(url, participant, key):
    return connect(url, participant=participant, key=key, trust=TRUST, timeout_s=PATIENCE_S)


def apply_changed(old, new):
    changed = Path(shutil.copy(FILE, "changed.toml"))
    changed.write_text(FILE.read_text().replace(old, new, 1))
    return run_command("install", "plan", changed)


def test_a_lane_waits_for_its_portal_to_say_yes_to_this_plate(url):
    rules = load_lane_config(HOME / "lanes/exit/lane.toml").rules

    assert rules.required == ("portal",)
    assert rules.yes_needs_plate == ("portal",)


def test_a_second_gateway_needs_shared_storage(url):
    result = apply_changed("[lanes.exit]", '[gateways.ru-fts-gateway-2]\nmachine = "post"\n[lanes.exit]')

    assert_refused(result, "need the same [attachments.database]", status=2)


@pytest.mark.parametrize(
    ("details", "advice"), [({}, "needs its steps"), ({"steps": ["weigh_in", "load", "seal"]}, "a place of its own")]
)
def test_a_terminal_needs_its_steps_and_a_yard_its_place(url, details, advice):
    enrolment = {"key": PrivateKey.generate().public.cose_key, "roles": ["terminal"], **details}
    with connect_as(url, "ru-fts/registrar", REGISTRAR_KEY) as registrar, pytest.raises(ClientError, match=advice):
        registrar.submit("registry.enrol", "ru/yard", enrolment)


def test_parties_and_prices_are_not_published_unasked(url):
    with connect_as(url, "ru/amur-soy", "firm.key") as declarant, pytest.raises(Misuse, match="in_the_open"):
        declarant.declaration(c.UCR).lodge(home="ru-fts", partner="cn-gacc", content=c.content())


def test_a_brokers_folder_only_lodges(url):
    (source,) = load_connector_config(HOME / "connectors/system/connect.toml").inputs

    assert source.kinds == {"declaration.lodge"}


def test_the_founding_has_the_safe_rules(url):
    values = {each["name"]: each["value"] for each in httpx.get(f"{url}/v1/parameters").json()["parameters"]}

    assert values["bound_roles"] == "all"
    assert values["named_decisions"] == 1
    assert not load_gateway_config(GATEWAY).unbound_tokens


def test_files_are_backed_up_and_the_partners_are_copied(url):
    assert len(list(Path("ru-fts/machines").rglob("comity-backup-*.timer"))) == 2
    assert [each.authority for each in load_gateway_config(GATEWAY).copying.sources] == ["cn-gacc"]


def test_a_certificate_of_a_trip_that_is_not_in_order_fails(url):
    with connect_as(url, "ru-fts/officer", OFFICER_KEY) as officer:
        plan = officer.plan(
            vehicle="RU/A001BC28", manned=True, empty=True, carrier="ru/amur-soy", partner="cn-gacc", tare_g=15_000_000
        )
        mrn = plan.statement.sub
        officer.submit("escort.end", mrn, {"result": "cancelled", "reason": "The vehicle has broken down."})
    signer = ("--gateway", url, "--as", "ru-fts/officer", "--key", OFFICER_KEY)
    run_command("movement", "certificate", mrn, "--out", "trip.crossing", "--trust", TRUST, *signer)

    run_command("verify", "trip.crossing", "--trust", TRUST, status=1)
    run_command("verify", "trip.crossing", "--trust", TRUST, "--require", "authentic", status=0)


def test_a_gateway_beyond_loopback_is_not_silently_served_without_tls(url):
    assert_refused(apply_changed('post = "127.0.0.1"', 'post = "post.customs.example"'), "plaintext = true", status=2)


def test_only_an_attested_vehicle_starts_without_an_officer(url):
    assert load_connector_config(HOME / "connectors/system/connect.toml").routine.rules["start"].needs_attested_tare


def test_nothing_is_queued_without_an_outbox(url):
    with connect_as(url, "ru/amur-soy", "firm.key") as carrier, pytest.raises(Misuse, match="outbox="):
        carrier.movement(c.make_mrn(1)).queue.incident(code="accident")


def test_a_new_key_must_say_whether_it_replaces_the_old_one(url):
    run_command("keys", "new", "next.key", status=0)

    result = as_registrar(url, "participant", "rotate", "ru-fts/officer", "--public-key", "next.key.pub")

    assert_refused(result, "--replaces", status=2)


def test_a_lane_does_not_listen_at_all_addresses_for_the_machines_name(url, monkeypatch):
    monkeypatch.setattr("comity._api.runtime.listeners.system_addresses", lambda host: ["127.0.1.1"])
    lane = HOME / "lanes/exit/lane.toml"
    named = lane.with_name("named.toml")
    named.write_text(lane.read_text().replace("127.0.0.1:8091", "gate-computer:8091"))

    assert "give the IP address" in run_command("bridge", "lane", named).output
