"""`comity connect` on a running network, as integrators use it."""

import base64
import datetime
import json
import multiprocessing
import random
import re
import shutil
import socket
import sqlite3
import time
from collections import Counter
from contextlib import closing

import httpx
import pika
import psycopg
import pytest
import standardwebhooks
from cloudevents.core.bindings import http as http_binding
from cloudevents.core.bindings import rabbitmq as rabbitmq_binding
from cloudevents.core.formats.json import JSONFormat
from cloudevents.core.v1.event import CloudEvent
from prometheus_client.parser import text_string_to_metric_families

from comity._api.client.http import Client
from comity._api.connect.store import Store
from comity._api.connect.transports.folder_reader import FolderReader
from comity._contracts.proofs.certificate_check import check_certificate
from comity._nodes.demo.national_systems import ChineseSystem, KazakhSystem
from comity.verify import verify
from tests.api.connect import rabbitmq_support
from tests.api.connect.forked_support import run_connector
from tests.api.tables.postgres_support import running_postgres
from tests.support.commands import run_command
from tests.support.connectors.receiver import SECRET, receiver
from tests.support.contracts import corridor as c
from tests.support.harnesses.connector_network import BASIS, CN, EXAMPLES, KZ, TRADER, ConnectorNetwork, responds
from tests.support.ports import free_port
from tests.support.waiting import PATIENCE_S, wait_until

pytestmark = pytest.mark.processes

KZ_SYSTEM, CN_SYSTEM = f"{KZ}/system", f"{CN}/system"
LATE_TRIP = 72
WHEAT = (EXAMPLES / "wheat-r055.xml").read_bytes()
KINDS = 'kinds = ["declaration.*"]\n'
INBOX = f'[in.system]\n{KINDS}folder = "in"\nsettle_s = 0\n'
SINGLE_WINDOW = f'{INBOX}amend = true\ndeclarants = {{ "000140000017" = "{TRADER}" }}\n'


@pytest.fixture(scope="module")
def world(tmp_path_factory):
    with ConnectorNetwork(tmp_path_factory.mktemp("world")).running() as running:
        # The shortest time limit is a minute, which passes while the other tests run.
        running.trip(LATE_TRIP, "start", limit_to_border_s=60)
        yield running


def decision(event, ucr, **payload):
    return {"kind": f"declaration.{event}", "subject": ucr, "payload": payload}


def summary(event):
    data = event.get_data()
    return event.get_type().removeprefix("comity.declaration."), data["version"], data["state"]


def cloud_events(bodies):
    return [JSONFormat().read(CloudEvent, body) for body in bodies]


def test_a_single_window_lodges_and_amends_and_the_partner_gets_each_version_opened(world, tmp_path):
    first = world.size()
    window = world.connector(tmp_path / "kz", KZ_SYSTEM, SINGLE_WINDOW, keys=True)
    tables = f'[out.events]\nfolder = "out"\nkinds = ["declaration.*"]\nfrom = {first}\n'
    china = world.connector(tmp_path / "cn", CN_SYSTEM, tables + INBOX + f"[in.system.defaults]\n{BASIS}", keys=True)
    window.drop("wheat.xml", WHEAT)
    assert ": sign: declaration.lodge about KZ-" in window.command("run", "--dry-run").stdout
    assert (window.folder / "in/wheat.xml").exists()
    assert not (window.folder / "data").exists()
    assert window.once()["system"]["done"] == 1
    (ucr,) = {
        event.sub for event in world.client(KZ_SYSTEM).events(first=first, kinds=["declaration"], until=world.size())
    }
    assert world.client(TRADER).declaration(ucr)["record"]["declarant"] == TRADER
    assert world.record(ucr)["content"]["value"] is None

    # Only a sealed price changes, and the amendment comes before the registration that it needs.
    _, number, chinese_number = world.numbers()
    window.drop("1.xml", WHEAT.replace(b"8745.00", b"9100.00"))
    window.drop("2.json", decision("register", ucr))
    window.once()
    request = {"hex": world.record(ucr)["amendment"]["statement"]}
    window.drop("3.json", decision("accept_amendment", ucr, number=number, amendment=request))
    window.once()
    world.seen_everywhere(world.size() - 1)
    wait_until(lambda: not china.once()["events"]["waiting"], "the envelopes at the other gateway")
    bodies = china.take()
    events = cloud_events(bodies)
    assert [summary(event) for event in events] == [
        ("lodge", 1, "lodged"),
        ("register", 1, "registered"),
        ("request_amendment", 1, "registered"),
        ("accept_amendment", 2, "accepted"),
        ("in_force", 2, "accepted"),
    ]
    data = [event.get_data() for event in events]
    assert [each["content"]["fields"]["value"]["amount"] for each in data] == [874500] * 3 + [910000] * 2
    assert data[2]["amendment"]["fields"]["value"]["amount"] == 910000
    assert {each["content"]["status"] for each in data} == {"opened"}
    assert [each["record"]["status"] for each in data] == [each["state"] for each in data]
    streamed = world.client(TRADER).events(subject=ucr, until=world.size())
    assert [(each.version, each.state) for each in streamed] == [summary(event)[1:] for event in events[:4]]

    # An answer must say which version it is about.
    answer = decision("recognise", ucr, number=chinese_number, reason="checked")
    china.drop("unnamed.json", answer)
    china.drop("stale.json", answer | {"reference": data[0]["reference"]})
    china.once(status=1)
    dead = china.dead_letters("system")
    assert "has 2 versions" in dead["unnamed.json"]
    assert "declaration_version_differs" in dead["stale.json"]
    china.drop("right.json", answer | {"reference": data[-1]["reference"]})
    china.once()
    assert world.record(ucr)["recognition"]["in_force"]
    china.take()

    assert "6 messages are queued" in china.command("replay", "events", "--from", first).stdout
    china.once()
    assert china.take()[:5] == bodies
    reconcile(world, china, tmp_path, lost=events[1].get_id())
    erased_content_is_not_sent(world, china, ucr, first)


def reconcile(world, china, tmp_path, lost):
    archive = tmp_path / "archive"
    export = [
        "export",
        str(archive),
        "--gateway",
        world.urls[CN],
        "--as",
        CN_SYSTEM,
        "--key",
        str(world.key(CN_SYSTEM)),
    ]
    assert run_command(*export, "--policy", str(world.trust(CN))).exit_code == 0
    assert "6 messages out, 1 statements in: they agree" in china.command("reconcile", archive).stdout
    with closing(sqlite3.connect(china.folder / "data/connector.sqlite")) as database, database:
        database.execute("DELETE FROM delivered WHERE id = ?", (lost,))
    assert "declaration.register about" in china.command("reconcile", archive, "--repair", status=1).stdout
    china.once()
    assert [event.get_id() for event in cloud_events(china.take())] == [lost]
    china.command("reconcile")

    bundle = next((archive / "tile/entries").rglob("*[0-9].p/*"))
    bundle.write_bytes(bundle.read_bytes().replace(b"checked", b"chucked"))
    assert "log_differs" in china.command("reconcile", archive, status=1).stderr


def erased_content_is_not_sent(world, china, ucr, first):
    world.client(f"{CN}/officer").delete_attachment(world.record(ucr)["content"]["envelope_sha256"])
    china.command("replay", "out.events", "--from", first)
    china.once()
    last = cloud_events(china.take())[-1].get_data()["content"]
    assert (last["status"], "value" in last["fields"]) == ("sealed", False)


def test_early_answers_wait_and_late_or_bad_ones_stop_nothing(world, tmp_path):
    ucr, number, chinese_number = world.numbers()
    tables = INBOX + "incomplete_s = 0\n"
    home = world.connector(tmp_path / "kz", KZ_SYSTEM, tables)
    partner = world.connector(tmp_path / "cn", CN_SYSTEM, f"{INBOX}[in.system.defaults]\nreason = 'ok'\n{BASIS}")
    steps = [decision("release", ucr), decision("accept", ucr, number=number), decision("register", ucr)]
    bad = {
        "cut.json": (b'{"kind": "declara', "line 1"),
        "scan.pdf": (b"%PDF-1.7 and so on", "PDF"),
        "kind.json": (decision("relase", ucr), "expected a kind"),
        "field.json": (decision("control", ucr, control="psychic"), "control"),
        "float.json": (decision("control", ucr, control=1.5), "whole number"),
        "code.json": ({"code": "42", "subject": ucr}, "no code '42'"),
        "registry.json": ({"kind": "registry.revoke_all", "subject": TRADER}, "may not sign"),
        "trader.xml": (WHEAT.replace(b"INV-412", b"INV-999"), "no participant for 000140000017"),
    }
    for place, step in enumerate(steps):
        home.drop(f"{place}.json", step)
    for name, (message, _) in bad.items():
        home.drop(name, message)
    partner.drop("answer.json", decision("recognise", ucr, number=chinese_number))
    assert home.once(status=1)["system"]["waiting"] == 3
    reasons = home.dead_letters("system")
    assert {name: word in reasons[name] for name, (_, word) in bad.items()} == dict.fromkeys(bad, True), reasons
    # SIGTERM, which ends a connector in the background, leaves the waiting files waiting.
    home.drop("last.json", b"{")
    with home.in_background():
        wait_until(lambda: "last.json" in home.dead_letters("system"), "the connector's start")
    assert home.dead_letters("system").keys() == {*bad, "last.json"}

    world.say("declaration.lodge", TRADER, ucr, {"home": KZ, "partner": CN, "content": c.content()})
    assert "too early" in partner.once()["system"]["held_up"][0]["reason"]
    assert home.once()["system"]["waiting"] == 0
    world.seen_everywhere(world.size() - 1)
    assert partner.once()["system"]["done"] == 1
    assert world.kinds(ucr) == ["lodge", "register", "accept", "release", "recognise"]

    # A second release is not kept for the day when an officer takes the first one back.
    home.drop("again.json", decision("release", ucr) | {"id": "another"})
    home.once(status=1)
    assert "transition_not_allowed" in home.dead_letters("system")["again.json"]
    world.say("declaration.reopen", f"{KZ}/officer", ucr, {"reason": "released by mistake"})
    # Nor is the first one decided again by a connector that has lost its data.
    shutil.rmtree(home.folder / "data")
    shutil.rmtree(home.folder / "store-ids")
    home.drop("0.json", steps[0])
    assert home.once()["system"]["done"] == 1
    assert world.record(ucr)["status"] == "accepted"


def test_a_brokers_folder_cannot_decide_and_check_says_what_it_signs(world, tmp_path):
    ucr, _, _ = world.numbers()
    tables = f'[in.broker]\nfolder = "in"\nsettle_s = 0\ndeclarants = {{ "*" = "{TRADER}" }}\n'
    home = world.connector(tmp_path, KZ_SYSTEM, tables)
    world.say("declaration.lodge", TRADER, ucr, {"home": KZ, "partner": CN, "content": c.content()})
    home.drop("register.json", decision("register", ucr))
    home.command("run", "--once", status=None)
    assert world.kinds(ucr) == ["lodge"]
    assert "may not sign" in home.dead_letters("broker")["register.json"]
    checked = home.command("check").stdout
    assert "ok  in.broker: signs only declaration.lodge\n" in checked
    assert re.search(r'add kinds = \[.*"declaration.declare_import".*"declaration.lodge".*\]', checked)


def test_an_answer_that_has_waited_too_long_is_a_dead_letter(world, tmp_path):
    home = world.connector(tmp_path, KZ_SYSTEM, INBOX, settings="patience_hours = 0")
    home.drop("orphan.json", decision("register", "KZ-NEVER-LODGED"))
    with home.in_background():
        reasons = wait_until(lambda: home.dead_letters("system"), "the dead letter")
        assert "another connector is running" in home.command("run", "--once", status=3).stderr
    assert "declaration_unknown" in reasons["orphan.json"]


def test_chinese_files_in_any_order_record_the_import(world, tmp_path):
    ucr, number, _ = world.numbers()
    world.say("declaration.lodge", TRADER, ucr, {"home": KZ, "partner": CN, "content": c.content()})
    world.say("declaration.register", KZ_SYSTEM, ucr)
    world.say("declaration.accept", KZ_SYSTEM, ucr, {"number": number})
    china = world.connector(tmp_path, CN_SYSTEM, INBOX)
    for path in sorted((EXAMPLES / "cn-receipts").iterdir(), reverse=True):
        china.drop(path.name, path.read_bytes())
    assert china.once()["system"]["waiting"]
    note = f"<NoteS>UCR:{ucr}</NoteS></DecHead>".encode()
    china.drop("import.xml", (EXAMPLES / "cn-import.xml").read_bytes().replace(b"</DecHead>", note))
    assert china.once()["system"]["waiting"] == 0
    (recorded,) = world.client(CN_SYSTEM).declaration(ucr)["record"]["imports"]
    assert (recorded["number"], recorded["state"]) == ("940520261000000017", "cleared")
    assert "envelope_sha256" in recorded["figures"]


def test_webhooks_survive_a_receiver_that_is_down_and_messages_that_it_chokes_on(world, tmp_path):
    first, port, listen, metrics = world.size(), free_port(), free_port(), free_port()
    (tmp_path / "secret").write_text(SECRET)
    tables = (
        f'[out.hook]\nwebhook = "http://127.0.0.1:{port}/"\nsecret_file = "secret"\nfrom = {first}\n'
        'subjects = ["KZ-TEST-*"]\n'
        f'[in.system]\n{KINDS}listen = "127.0.0.1:{listen}"\nsecret_file = "secret"\n'
    )
    home = world.connector(tmp_path, KZ_SYSTEM, tables, settings=f'metrics = "127.0.0.1:{metrics}"')
    assert "NO  out.hook" in home.command("check", status=3).stdout
    good, refused, choking = (world.lodged()[0] for _ in range(3))
    statuses = {refused: 422, choking: 500}
    tried = set()

    def status_of(event):
        tried.add(event["subject"])
        return statuses.get(event["subject"], 204)

    def post(message, secret=SECRET, age_s=0):
        body, when = json.dumps(message), datetime.datetime.now(datetime.UTC) - datetime.timedelta(seconds=age_s)
        signature = standardwebhooks.Webhook(secret).sign(message["subject"], when, body)
        headers = {
            "webhook-id": message["subject"],
            "webhook-timestamp": str(int(when.timestamp())),
            "webhook-signature": signature,
        }
        return httpx.post(
            f"http://127.0.0.1:{listen}/", content=body, headers=headers, trust_env=False, timeout=PATIENCE_S
        ).status_code

    def metric(name, **labels):
        families = text_string_to_metric_families(
            httpx.get(f"http://127.0.0.1:{metrics}/", trust_env=False, timeout=PATIENCE_S).text
        )
        samples = (sample for family in families for sample in family.samples)
        return next(
            (
                each.value
                for each in samples
                if each.name == f"comity_connect_{name}" and labels.items() <= each.labels.items()
            ),
            None,
        )

    with home.in_background():
        wait_until(
            lambda: responds(f"http://127.0.0.1:{metrics}/") and metric("failing", part="out/hook"), "the failure"
        )
        forged = decision("reject", good, reasons=["forged"])
        assert (post(forged, secret="whsec_" + "A" * 32), post(forged, age_s=600)) == (401, 401)
        assert [post(decision("register", ucr)) for ucr in (choking, good, good)] == [202] * 3
        wait_until(lambda: metric("waiting_messages", channel="hook") == 5, "the queue")
        assert metric("oldest_waiting_seconds", channel="hook") > 0
        with receiver(port, status_of) as taken:
            wait_until(lambda: len(taken) == 2 and refused in tried, "the good messages")
            del statuses[choking]
            wait_until(lambda: len(taken) == 4 and metric("dead_letters", channel="hook") == 1, "the rest")
            assert "NO" not in home.command("check").stdout
    events = [http_binding.from_http(http_binding.HTTPMessage(*each), JSONFormat()) for each in taken]
    assert [(event.get_subject(), summary(event)[0]) for event in events] == [
        (ucr, kind) for ucr in (good, choking) for kind in ("lodge", "register")
    ]
    assert [headers["webhook-id"] for headers, _ in taken] == [event.get_id() for event in events]
    assert world.kinds(good) == ["lodge", "register"]


@pytest.mark.skipif(rabbitmq_support.SERVER is None, reason="RabbitMQ is not installed")
def test_queues_of_a_real_broker_that_is_down_at_first(world, tmp_path):
    first = world.size()
    ucr, number, _ = world.lodged()
    (tmp_path / "password").write_text(rabbitmq_support.PASSWORD + "\n")
    with rabbitmq_support.RabbitMq(tmp_path / "rabbitmq").prepared() as broker:
        common = f'amqp = "{broker.url}"\npassword_file = "password"\n'
        tables = (
            f'[out.events]\n{common}queue = "events"\nsubjects = ["{ucr}"]\nfrom = {first}\n'
            f'[out.drafts]\n{common}exchange = "amq.topic"\nformat = "cn-decmessage"\nfrom = {first}\n'
            f'[in.system]\n{KINDS}{common}queue = "decisions"\n'
        )
        home = world.connector(tmp_path, KZ_SYSTEM, tables)
        home.command("check", status=3)
        with home.in_background() as connector:
            wait_until(lambda: "the broker cannot be used" in connector.log_tail(), "the connector to miss the broker")
            broker.start()
            connector.kill()
            connector.start()
            credentials = pika.PlainCredentials(rabbitmq_support.USER, rabbitmq_support.PASSWORD)
            with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", broker.port, "/", credentials)) as link:
                channel = link.channel()
                for queue in ("events", "decisions", "drafts"):
                    channel.queue_declare(queue, durable=True)
                steps = (decision("accept", ucr, number=number), "no message", *[decision("register", ucr)] * 2)
                for step in steps:
                    channel.basic_publish("", "decisions", json.dumps(step).encode())
                received = {}

                def receive(queue):
                    method, properties, body = channel.basic_get(queue, auto_ack=True)
                    if method is not None:
                        assert properties.delivery_mode == 2
                        message = rabbitmq_binding.RabbitMQMessage(
                            properties.headers or {}, properties.content_type, body
                        )
                        received[properties.message_id] = rabbitmq_binding.from_rabbitmq(message, JSONFormat())
                    return method and body

                wait_until(lambda: receive("events") and len(received) == 3, "three events")
                assert [summary(event)[0] for event in received.values()] == ["lodge", "register", "accept"]
                # A message that no queue takes is kept, not dropped.
                wait_until(
                    lambda: "no queue of the broker took" in home.command("status").stdout, "the unroutable draft"
                )
                channel.queue_bind("drafts", "amq.topic", "declaration.*")
                assert b"<DecMessage" in wait_until(lambda: receive("drafts"), "the draft")
                assert list(received.values())[-1].get_type() == "comity.declaration.in_force"
        assert len(home.dead_letters("system")) == 1
        assert world.kinds(ucr) == ["lodge", "register", "accept"]
        home.command("check")
        assert "events: whether the receiver has 3 delivered messages: the broker" in home.command("reconcile").stdout
        names_and_rights_are_checked(world, broker, tmp_path)
        (tmp_path / "password").write_text("wrong")
        assert "ACCESS_REFUSED" in home.command("check", status=3).stdout


def names_and_rights_are_checked(world, broker, tmp_path):
    common = f'amqp = "{broker.url}"\npassword_file = "../password"\n'
    credentials = pika.PlainCredentials(rabbitmq_support.USER, rabbitmq_support.PASSWORD)
    with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", broker.port, "/", credentials)) as link:
        channel = link.channel()
        channel.confirm_delivery()
        for queue in ("Zoll", "full"):
            channel.queue_declare(queue, durable=True)
        channel.exchange_declare("Zoll")
        channel.basic_publish("", "full", b"one")
        channels = {
            "out.typo": 'queue = "ledgr"',
            "out.closed": 'exchange = "Zoll"',
            "out.open": 'queue = "full"',
            "in.secret": f'{KINDS}queue = "Zoll"',
            "in.readable": f'{KINDS}queue = "full"',
        }
        tables = "".join(f"[{name}]\n{common}{line}\n" for name, line in channels.items())
        results = json.loads(
            world.connector(tmp_path / "rights", KZ_SYSTEM, tables).command("check", "--json", status=3).stdout
        )
        troubles = {each["what"].partition(":")[0]: each["trouble"] for each in results if each["trouble"]}
        assert list(troubles) == ["out.typo", "out.closed", "in.secret"]
        assert "has no queue ledgr" in troubles["out.typo"]
        assert "ACCESS_REFUSED" in troubles["out.closed"]
        assert "ACCESS_REFUSED" in troubles["in.secret"]
        untouched = channel.basic_get("full", auto_ack=True)[0]
        assert (untouched.redelivered, untouched.message_count) == (False, 0)

        typo = f'[out.typo]\n{common}kinds = ["declaration.lodge"]\nqueue = "ledgr"\n'
        assert world.connector(tmp_path / "typo", KZ_SYSTEM, typo).once(status=3)["typo"]["done"] == 0
        done = world.connector(tmp_path / "typo", KZ_SYSTEM, f"{typo}create_queue = true").once()["typo"]["done"]
        assert channel.queue_declare("ledgr", passive=True).method.message_count == done > 0


def test_a_single_run_decides_a_file_that_is_taken_while_all_else_is_idle(world, tmp_path, monkeypatch):
    home = world.connector(tmp_path, KZ_SYSTEM, f'[in.system]\n{KINDS}folder = "in"\nsettle_s = 2\n')
    ucr = world.lodged()[0]
    home.once()
    store = FolderReader._store

    def store_on_a_slow_disk(reader, taken):
        time.sleep(1)
        store(reader, taken)

    monkeypatch.setattr(FolderReader, "_store", store_on_a_slow_disk)
    home.drop("register.json", decision("register", ucr))
    assert home.once()["system"]["done"] == 1


def test_a_lost_or_restored_data_folder_is_noticed_and_now_does_not_move(world, tmp_path):
    tables = '[out.events]\nfolder = "out"\nkinds = ["declaration.lodge"]\nfrom = "now"\n'
    home, data = world.connector(tmp_path, KZ_SYSTEM, tables), tmp_path / "data"
    assert '"now" is entry' in home.command("run", "--once").stderr
    begin, first = world.size(), world.lodged()[0]
    home.once()
    shutil.copytree(data, tmp_path / "backup")
    world.lodged()
    home.once()
    home.command("reconcile")
    assert len(home.take()) == 2
    shutil.rmtree(data)
    shutil.copytree(tmp_path / "backup", data)
    assert "restored from a backup" in home.command("reconcile", status=1).stdout
    assert ": send: " not in home.command("run", "--dry-run").stdout
    home.command("replay", "events", "--from", begin)
    assert "restored from a backup" in home.command("run", "--once").stdout
    assert [event.get_subject() for event in cloud_events(home.take())] == [first]

    shutil.rmtree(data)
    assert "Mount its disk" in home.command("run", "--once", status=3).stderr
    shutil.rmtree(tmp_path / "store-ids")
    second = world.lodged()[0]
    assert "was lost or replaced" in home.command("run", "--once").stdout
    assert [event.get_subject() for event in cloud_events(home.take())] == [second]
    home.command("reconcile", "--repair", status=1)
    assert "not checked: events: whether the receiver has 1 delivered" in home.command("reconcile").stdout


def test_reconcile_asks_the_folder_and_the_tables_and_counts_dead_letters(world, tmp_path):
    port, first = free_port(), world.size()
    ucr, refusals = world.lodged()[0], [422]
    (tmp_path / "secret").write_text(SECRET)
    common = f'subjects = ["{ucr}"]\nfrom = {first}\n'
    hook = f'webhook = "http://127.0.0.1:{port}/"\nsecret_file = "secret"\ntrust_refusals = true\n'
    home = world.connector(
        tmp_path, KZ_SYSTEM, f'[out.files]\nfolder = "out"\n{common}[out.hook]\n{hook}{common}[tables]'
    )
    home.once(status=3)
    assert "failing: out/hook: the receiver cannot be reached" in home.command("status").stdout
    assert "hook: 1 messages are not delivered" in home.command("reconcile", status=1).stdout
    assert "out.hook: not confirmed" in home.command("copies", ucr, status=1).stdout
    with receiver(port, lambda _: refusals.pop() if refusals else 204) as taken:
        home.once(status=1)
        copies = json.loads(home.command("copies", ucr, "--json", status=1).stdout)
        assert [each["kind"] for each in copies if each["channel"] == "out.hook"] == ["file", "unconfirmed"]
        next((tmp_path / "out").iterdir()).write_bytes(b"")
        with closing(sqlite3.connect(tmp_path / "data/tables.sqlite")) as database, database:
            database.execute("UPDATE declarations SET status = 'released' WHERE ucr = ?", (ucr,))
            database.execute("DELETE FROM goods WHERE ucr = ?", (ucr,))
        found = json.loads(home.command("reconcile", "--repair", "--json", status=1).stdout)["differences"]
        expected = ("is damaged", "is a dead letter", f"other values, such as {ucr}", "goods lacks")
        assert [words in line for words, line in zip(expected, found, strict=True)] == [True] * 4, found
        home.once()
    assert [body for _, body in taken] == home.take()
    assert "they agree as far as was checked" in home.command("reconcile").stdout


def test_check_fails_for_a_port_a_folder_and_data_with_which_run_would(world, tmp_path):
    world.connector(tmp_path, TRADER, INBOX).once()
    (tmp_path / "data/tables.sqlite").write_text("somebody's notes")
    with socket.create_server(("127.0.0.1", 0)) as busy:
        settings = f'metrics = "127.0.0.1:{busy.getsockname()[1]}"'
        other = world.connector(tmp_path, KZ_SYSTEM, f'{INBOX}openings = "no/such"\n[tables]', settings=settings)
        results = json.loads(other.command("check", "--json", status=1).stdout)
    failed = [each["what"].partition(":")[0] for each in results if each["trouble"]]
    assert failed == ["data", "in.system", "metrics", "tables"]


def test_an_erasure_reaches_a_running_connector_and_the_other_copies_are_named(world, tmp_path):
    first = world.size()
    output = f'[out.events]\nfolder = "out"\nkinds = ["declaration.lodge"]\nfrom = {first}\n'
    window = world.connector(tmp_path, KZ_SYSTEM, f'{SINGLE_WINDOW}openings = "openings"\n{output}', keys=True)
    window.drop("wheat.xml", WHEAT.replace(b"INV-412", b"INV-415"))
    with window.in_background():
        (event,) = cloud_events(wait_until(window.take, "the lodging"))
        ucr, data = event.get_subject(), tmp_path / "data"
        assert event.get_data()["content"]["status"] == "opened"
        world.client(f"{KZ}/officer").delete_attachment(world.record(ucr)["content"]["envelope_sha256"])
        wait_until(lambda: "out.events: 1 done" in window.command("status").stdout, "the delivery to be recorded")
        window.command("replay", "events", "--from", first)
        (again,) = cloud_events(wait_until(window.take, "the replay"))
        assert again.get_data()["content"]["status"] == "sealed"
        wait_until(lambda: not any(b"8745.00" in path.read_bytes() for path in data.glob("*.sqlite*")), "the scrub")
    copies = json.loads(window.command("copies", ucr, "--json", status=1).stdout)
    assert (copies[0]["channel"], copies[0]["kind"]) == ("out.events", "delivered")
    assert [each["where"] for each in copies[1:]] == [str(path) for path in (tmp_path / "openings").iterdir()]
    window.command("copies", "KZ-MISSPELT", status=2)


def test_a_broker_lodges_under_its_own_key(world, tmp_path):
    tables = f'{INBOX}openings = "openings"\n[out.events]\nfolder = "out"\nkinds = ["declaration"]\nfrom = "now"\n'
    broker = world.connector(tmp_path, TRADER, tables)
    broker.drop("wheat.xml", WHEAT.replace(b"INV-412", b"INV-413"))
    broker.once()
    (event,) = cloud_events(broker.take())
    content = event.get_data()["content"]
    assert (content["status"], content["fields"]["value"]["amount"]) == ("opened_by_gateway", 874500)
    assert len(list((tmp_path / "openings").iterdir())) == 1
    # The same declaration, saved differently, is no new one; another price is not dropped silently.
    broker.drop("saved-again.xml", b"\xef\xbb\xbf" + WHEAT.replace(b"INV-412", b"INV-413").replace(b"\n", b"\r\n"))
    broker.drop("price.xml", WHEAT.replace(b"INV-412", b"INV-413").replace(b"8745.00", b"1.00"))
    assert broker.once(status=1)["system"]["done"] == 2
    assert "differs in" in broker.dead_letters("system")["price.xml"]
    assert world.kinds(event.get_subject()) == ["lodge"]
    other = world.connector(tmp_path, "kz/declarant/other", tables)
    assert "use a new folder" in other.command("run", "--once", status=2).stderr


@pytest.mark.parametrize("who", [TRADER, CN_SYSTEM])
def test_nothing_is_delivered_that_the_gateway_cannot_prove(world, tmp_path, monkeypatch, who):
    connector = world.connector(tmp_path, who, '[out.events]\nfolder = "out"\nkinds = ["declaration"]\nfrom = "now"\n')
    connector.once()
    ucr = world.lodged(consignee="Honest Mill")[0]
    other = world.record(world.lodged()[0])["lodged"]["statement"]
    proof, tile = Client.proof, Client.tile
    with monkeypatch.context() as patched:
        patched.setattr(Client, "proof", lambda client, _id, **options: proof(client, other, **options))
        patched.setattr(Client, "tile", lambda client, path: tile(client, path).replace(b"Honest", b"Forged"))
        events = connector.once(status=3)["events"]
    assert (events["done"], events["waiting"]) == (0, 0)
    connector.once()
    assert cloud_events(connector.take())[0].get_subject() == ucr


def test_sealed_values_reach_postgresql_on_request_and_an_erasure_takes_them_out(world, tmp_path):
    first = world.size()
    window = world.connector(tmp_path / "window", KZ_SYSTEM, SINGLE_WINDOW)
    window.drop("wheat.xml", WHEAT.replace(b"INV-412", b"INV-414"))
    window.once()
    (lodged,) = world.client(KZ_SYSTEM).events(first=first, kinds=["declaration"], until=world.size())
    query = "SELECT value_minor FROM {}versions WHERE ucr = '" + lodged.sub + "'"
    plain = world.connector(tmp_path / "plain", "kz/auditor", "[tables]")
    plain.once()
    with closing(sqlite3.connect(plain.folder / "data/tables.sqlite")) as database:
        assert database.execute(query.format("")).fetchall() == [(None,)]
    assert "an auditor" in world.connector(tmp_path / "trader", TRADER, "[tables]").command("run", status=2).stderr
    with running_postgres() as server, psycopg.connect(server.address, autocommit=True) as database:
        tables = f'[tables]\npostgres = "{server.address}"\nsealed_values = true'
        analyst = world.connector(tmp_path / "analyst", KZ_SYSTEM, tables, keys=True)
        assert "ok  tables" in analyst.command("check").stdout
        assert "tables: 0 entries behind" in analyst.command("run", "--once").stdout
        second = world.connector(tmp_path / "second", KZ_SYSTEM, tables, keys=True)
        assert "another connector" in second.command("check", status=1).stdout
        analyst.command("reconcile")
        database.execute("DELETE FROM comity.versions")
        assert "PostgreSQL: versions lacks" in analyst.command("reconcile", "--repair", status=1).stdout
        analyst.once()
        assert database.execute(query.format("comity.")).fetchall() == [(874500,)]
        officer = ["--gateway", world.urls[KZ], "--as", f"{KZ}/officer", "--key", str(world.key(f"{KZ}/officer"))]
        erased = run_command("erase", lodged.sub, "--yes", *officer)
        assert erased.exit_code == 0, erased.output
        analyst.once()
        assert database.execute(query.format("comity.")).fetchall() == [(None,)]


def test_nothing_is_lost_or_doubled_when_connectors_are_killed_at_any_moment(world, tmp_path):
    rng, first, exports = random.Random(39), world.size(), 4
    systems = [KazakhSystem(tmp_path / KZ, rng), ChineseSystem(tmp_path / CN, rng)]
    for system, side, trader in zip(systems, (KZ, CN), (TRADER, "cn/declarant/mill"), strict=True):
        files = {
            "policy": world.trust(side),
            "key": world.key(f"{side}/system"),
            "envelope_key": world.key(f"{side}/envelope"),
        }
        system.configure(
            files, c.BASIS, gateway=world.urls[side], participant=f"{side}/system", trader=trader, first=first
        )
        for _ in range(exports):
            system.declare_export()
    # A fork server has the program loaded, so that a connector spends its short life working.
    context = multiprocessing.get_context("forkserver")
    context.set_forkserver_preload(["tests.api.connect.forked_support"])

    def lives():
        events = world.client(KZ_SYSTEM).events(first=first, kinds=["declaration"], until=world.size())
        return Counter((event.sub, event.kind) for event in events) if world.size() > first else Counter()

    kills, progress, longest_s = 0, 0, 0.8
    while progress < 2 * exports * 7:
        assert kills < 400, lives()
        connectors = [context.Process(target=run_connector, args=(each.config,)) for each in systems]
        for connector in connectors:
            connector.start()
        for connector in rng.sample(connectors, 2):
            until_s = time.monotonic() + rng.uniform(0, longest_s)
            while time.monotonic() < until_s:
                for system in systems:
                    system.work()
                time.sleep(0.02)
            connector.kill()
            connector.join()
            kills += 1
        # On a busy machine, lives grow until something gets done.
        before, progress = progress, lives().total()
        longest_s = 0.8 if progress > before else longest_s * 1.3
    for system in systems:
        result = run_command("connect", "run", str(system.config), "--once", "--json")
        assert [(each["waiting"], each["dead_letters"]) for each in json.loads(result.stdout)["channels"]] == [
            (0, 0)
        ] * 2
        system.work()
        assert list(system.received.values()) == [1] * exports
        assert not system.is_busy
        assert run_command("connect", "reconcile", str(system.config)).exit_code == 0
    assert list(lives().values()) == [1] * (2 * exports * 7)
    assert kills >= 4


def test_a_carrier_hears_of_a_stop_and_a_deadline_and_gets_its_certificate(world, tmp_path):
    tables = '[out.trips]\nfolder = "out"\nkinds = ["escort.stopped", "escort.deadline", "escort.certificate"]\n'
    carrier = world.connector(tmp_path / "carrier", "kz/carrier/steppe", tables)
    stranger = world.connector(tmp_path / "stranger", "kz/declarant/other", tables)
    customs = world.connector(tmp_path / "customs", CN_SYSTEM, tables)
    ended = world.trip(71, "unload")
    with carrier.in_background():
        wait_until(lambda: len(list((carrier.folder / "out").glob("[!.]*"))) >= 3, "the deadline")
    heard = sorted(cloud_events(carrier.take()), key=CloudEvent.get_type)
    assert [(event.get_type(), event.get_subject(), event.get_data()["state"]) for event in heard] == [
        ("comity.escort.certificate", ended, "discharged"),
        ("comity.escort.deadline", c.make_mrn(LATE_TRIP), "overdue"),
        ("comity.escort.stopped", c.make_mrn(LATE_TRIP), "overdue"),
    ]
    certificate = base64.b64decode(heard[0].get_data()["certificate"])
    assert check_certificate(world.trust(KZ).read_bytes(), certificate).holds
    assert carrier.once()["trips"]["done"] == 3
    carrier.command("reconcile")
    assert stranger.once()["trips"]["done"] == 0
    # Customs derive the same events, with the same ids, by executing the log.
    world.seen_everywhere(world.size() - 1)
    customs.once()
    assert {event.get_id() for event in cloud_events(customs.take())} == {event.get_id() for event in heard}


def test_a_discharge_that_was_undone_brings_no_certificate(world, tmp_path):
    first, mrn = world.size(), world.trip(73, "unload", truck="kz/truck/t-002")
    *_, unloading = world.client(CN_SYSTEM).events(subject=mrn, until=world.size())
    world.say("escort.undo", f"{CN}/officer", mrn, {"statement": unloading.statement.id, "reason": "another truck"})
    tables = f'[out.trips]\nfolder = "out"\nformat = "crossing"\nfrom = {first}\n'
    carrier = world.connector(tmp_path, "kz/carrier/steppe", tables)
    assert "the movement is arrived again" in carrier.command("run", "--once").stderr
    assert carrier.take() == []
    carrier.command("reconcile")


def test_a_changed_verdict_brings_one_new_certificate_and_an_upgrade_checks_again(world, tmp_path, monkeypatch):
    first, mrn = world.size(), world.trip(74, "unload", truck="kz/truck/t-002")
    tables = f'[out.files]\nfolder = "out"\nformat = "crossing"\nfrom = {first}\n'
    tables += f'[out.events]\nfolder = "in"\nkinds = ["escort.certificate"]\nfrom = {first}\n'
    customs = world.connector(tmp_path, CN_SYSTEM, tables)

    def filed():
        customs.once()
        return [verify(path, world.trust(CN)).in_order for path in sorted((tmp_path / "out").glob("*.crossing"))]

    assert filed() == ["yes"]
    world.say("escort.note", f"{CN}/officer", mrn, {"kind": "remark", "note": "nothing new"})
    assert filed() == ["yes"]
    world.say("escort.note", f"{CN}/officer", mrn, {"kind": "laboratory", "result": "findings"})
    assert filed() == ["yes", "no"]
    heard = [(each.get_type(), each.get_data()["in_order"]) for each in cloud_events(customs.take("in"))]
    assert heard == [("comity.escort.certificate", "yes"), ("comity.escort.verdict", "no")]

    monkeypatch.setattr("comity._api.connect.outputs.verdicts.current_release", lambda: "8.0.0")
    assert filed() == ["yes", "no"]
    with closing(Store(tmp_path / "data")) as store:  # as if the earlier release had judged the trip differently
        store.set_meta(f"verdicts/sent/files/{mrn}", '["0", "not_yet"]')
    assert filed() == ["yes", "no"]
    monkeypatch.setattr("comity._api.connect.outputs.verdicts.current_release", lambda: "9.0.0")
    assert filed() == ["yes", "no", "no"]
    customs.command("reconcile")


@pytest.mark.parametrize("runs_between", [True, False])
def test_an_upgrade_checks_the_trips_from_before_a_loss_of_data(world, tmp_path, monkeypatch, runs_between):
    customs = world.connector(tmp_path, CN_SYSTEM, '[out.files]\nfolder = "out"\nformat = "crossing"\nfrom = "now"\n')
    customs.once()
    world.trip(75 + runs_between, "unload", truck="kz/truck/t-002")
    customs.once()
    shutil.rmtree(tmp_path / "data")
    shutil.rmtree(tmp_path / "store-ids")
    if runs_between:
        customs.once()
    assert len(list((tmp_path / "out").glob("*.crossing"))) == 1

    monkeypatch.setattr("comity._api.connect.outputs.verdicts.current_release", lambda: "8.0.0")
    customs.once()

    assert len(list((tmp_path / "out").glob("*.crossing"))) == 2
