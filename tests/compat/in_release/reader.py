"""Runs in the tree of release 0.3.0 to 0.6.0, and verifies files.

Requests and answers are pickled on the standard streams.
"""

import pickle
import sys

from comity.contracts.documents.file_verifier import verify_file
from comity.contracts.documents.verifier_types import Context


def ask(*message):
    pickle.dump(message, sys.stdout.buffer)
    sys.stdout.buffer.flush()
    return pickle.load(sys.stdin.buffer)


def verdict(data, policy, at_s):
    return str(verify_file(data, "", Context(policy, at_s)).assessment.in_order)


def verify(data, policy, at_s):
    found = verify_file(data, "", Context(policy, at_s))
    return found.holds, found.facts


if __name__ == "__main__":
    result = None
    while request := ask("done", result):
        result = {"verify": verify, "verdict": verdict}[request[0]](*request[1:])
