"""`python -m tests.benchmarks.connecting`: how fast one connector delivers a backlog, and in how much memory.

A real network first takes the statements of whole crossings. A new connector then reads, verifies and executes the log,
and delivers each event, once for each transport. The time includes its start. The declarations have no sealed fields.
"""

import argparse
import json
import signal
import sqlite3
import sys
import tempfile
import time
from contextlib import ExitStack, closing, suppress
from pathlib import Path

import psutil

from comity._api.client.receipt import Receipt
from tests.api.connect import rabbitmq_support
from tests.benchmarks.machine import describe_commit, describe_machine
from tests.benchmarks.signatures import measure_signatures
from tests.support.connectors.receiver import SECRET, receiver
from tests.support.harnesses.connector_network import KZ, ConnectorNetwork
from tests.support.load.unlimited import lift_limits
from tests.support.load.workload import Workload
from tests.support.ports import free_port

TRANSPORTS = ("folder", "webhook", "amqp")
LANES = 200
MEBIBYTE = 2**20


def waves(network, statements):
    """Yield lists of statements. Each must be final before the next, which has one more of every lane."""
    lanes = min(LANES, 2 * max(1, statements // 100))
    workload = Workload(network, lanes, seed=5)
    yield from workload.enrolments()
    yield from workload.to_their_places()
    rounds = workload.rounds(max(0, -(-(statements - workload.taken) // lanes)))
    yield from (rounds[at : at + lanes] for at in range(0, len(rounds), lanes))


def fill(world, statements):
    taken = 0
    for wave in waves(world.network, statements):
        for result in world.client(f"{KZ}/system").submit_many(wave, wait="final"):
            if not isinstance(result, Receipt):
                raise result
        taken += len(wave)
    return taken


def output_table(transport, folder, stack):
    if transport == "folder":
        return 'folder = "out"'
    if transport == "webhook":
        port = free_port()
        stack.enter_context(receiver(port, keep=lambda _: None))
        (folder / "secret").write_text(SECRET)
        return f'webhook = "http://127.0.0.1:{port}/"\nsecret_file = "secret"'
    broker = stack.enter_context(rabbitmq_support.RabbitMq(folder / "rabbitmq").prepared())
    broker.start()
    (folder / "password").write_text(rabbitmq_support.PASSWORD)
    return f'amqp = "{broker.url}"\npassword_file = "password"\nqueue = "events"\ncreate_queue = true'


def delivered(folder):
    with (
        suppress(sqlite3.Error),
        closing(sqlite3.connect(f"file:{folder}/data/connector.sqlite?mode=ro", uri=True)) as data,
    ):
        return data.execute("SELECT coalesce(max(value), 0) FROM meta WHERE name = 'done/events'").fetchone()[0]
    return 0


def measure(world, transport, folder, messages):
    folder.mkdir()
    with ExitStack() as stack:
        connector = world.connector(folder, f"{KZ}/system", f"[out.events]\n{output_table(transport, folder, stack)}\n")
        began_s, samples = time.monotonic(), []
        with connector.in_background() as process:
            watched = psutil.Process(process.pid)
            while not samples or samples[-1][0] < messages:
                time.sleep(0.2)
                if not process.running or time.monotonic() - began_s > 120 + messages / 10:
                    raise TimeoutError(f"{samples[-1:]} of {messages} messages: {process.log_tail()}")
                samples.append((delivered(folder), watched.memory_info().rss))
            seconds, cpu_s = time.monotonic() - began_s, sum(watched.cpu_times()[:2])
    return {
        "messages": samples[-1][0],
        "messages_per_s": round(samples[-1][0] / seconds, 1),
        "cpu_us_a_message": round(cpu_s / samples[-1][0] * 1e6),
        "rss_mb": {
            "after_a_third": round(next(rss for count, rss in samples if count >= messages / 3) / MEBIBYTE),
            "most": round(max(rss for _, rss in samples) / MEBIBYTE),
            "at_the_end": round(samples[-1][1] / MEBIBYTE),
        },
    }


def main():
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.connecting", description=__doc__)
    parser.add_argument("--statements", type=int, default=60_000)
    parser.add_argument("--only", choices=TRANSPORTS, action="append")
    arguments = parser.parse_args()
    available = TRANSPORTS if rabbitmq_support.SERVER else TRANSPORTS[:2]
    if not rabbitmq_support.SERVER:
        sys.stderr.write("RabbitMQ is not installed, so AMQP is left out\n")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the servers are stopped too
    found = {}
    with tempfile.TemporaryDirectory() as name:
        world = ConnectorNetwork(Path(name))
        lift_limits(world.network)
        with world.running(enrolled=False):
            messages = fill(world, arguments.statements)
            for each in arguments.only or available:
                sys.stderr.write(f"{time.strftime('%H:%M:%S')} {messages} messages by {each}\n")
                found[each] = measure(world, each, Path(name) / each, messages)
                sys.stderr.write(f"{found[each]}\n")
    check = measure_signatures(1.0)
    for figures in found.values():
        figures["checks_a_message"] = round(figures["cpu_us_a_message"] / check["one_check_us"], 2)
    report = {"machine": describe_machine(), **describe_commit(), "bare_signature_checks": check, **found}
    sys.stdout.write(json.dumps(report, indent=2) + "\n")


if __name__ == "__main__":
    main()
