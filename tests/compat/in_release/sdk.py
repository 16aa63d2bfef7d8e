"""Runs in the tree of the previous release: sends statements with its SDK, on connections that stay open.

Requests and answers are pickled on the standard streams.
"""

import pickle
import sys
from contextlib import ExitStack
from pathlib import Path

import comity.client


def ask(*message):
    pickle.dump(message, sys.stdout.buffer)
    sys.stdout.buffer.flush()
    return pickle.load(sys.stdin.buffer)


def serve(stack):
    connections = {}
    state = None
    while request := ask("done", state):
        url, trust, who, key, kind, subject, payload = request
        if who not in connections:
            connections[who] = stack.enter_context(comity.client.connect(url, participant=who, key=key, trust=trust))
        state = perform(connections[who], kind, subject, payload)


def perform(connection, kind, subject, payload):
    """`kind` is that of a statement, or one of the two calls about recalls."""
    if kind == "start_recall":
        return connection.start_recall(connection.reliance(subject), **payload)["id"]
    if kind == "acknowledge_recall":
        return [row["mrn"] for row in connection.acknowledge_recall(subject)["crossings"]]
    result = connection.submit(kind, subject, payload)
    return result.record.state if kind.startswith("escort.") else "accepted"


if __name__ == "__main__":
    assert Path(comity.client.__file__).is_relative_to(Path.cwd())
    with ExitStack() as opened:
        serve(opened)
