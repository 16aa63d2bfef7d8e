"""The verifier and the lane of an earlier release, in a process of their own."""

import asyncio
import pickle
import subprocess
import sys
from contextlib import contextmanager

from comity._api.client.exchange import ClientError, RejectedStatement
from tests.support.harnesses.validator_processes import sources_in
from tests.support.paths import TESTS

READER = TESTS / "compat" / "in_release" / "reader.py"


async def _serve(link, method, *arguments):
    """Answer one request of the lane, as an error's name and a value."""
    try:
        if method == "find":
            return "", [each async for each in link.find(*arguments)]
        result = await getattr(link, method)(*arguments)
    except RejectedStatement as error:
        return "RejectedStatement", ("rejected", dict(error.document))
    except ClientError as error:
        return type(error).__name__, (str(error),)
    return "", None if method == "submit" else result


@contextmanager
def released_reader(program, script=READER):
    """Yield a function that calls a function of the reader. `link` is its lane's gateway."""
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen([sys.executable, str(script)], **sources_in(program), **pipes) as process:

        def send(message):
            pickle.dump(message, process.stdin)
            process.stdin.flush()

        def call(*request, link=None):
            send(request)
            while (message := pickle.load(process.stdout))[0] != "done":
                send(asyncio.run(_serve(link, *message)))
            return message[1]

        pickle.load(process.stdout)
        yield call
        send(None)


def contradictions(old, new, path=""):
    """Yield the paths at which the old facts differ from the new ones, which may have more keys."""
    if isinstance(old, dict) and isinstance(new, dict):
        for key, value in old.items():
            yield from contradictions(value, new.get(key, ...), f"{path}.{key}")
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for pair in zip(old, new, strict=True):
            yield from contradictions(*pair, path)
    elif old != new:
        yield path
