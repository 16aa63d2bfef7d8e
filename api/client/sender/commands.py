"""Sends the statements of a command. Its user waits for the results, so nothing stays queued."""

from collections.abc import Callable, Sequence
from itertools import islice
from typing import Any

from comity._api.client.errors import ProblemError
from comity._api.client.receipt import Receipt
from comity._api.client.sender.queue import Queue
from comity._api.client.sender.runtime import run_blocking
from comity._api.client.sender.sender import WAVE_MAX_STATEMENTS, Sender, submit


def send_in_order(
    client: Any, raws: Sequence[bytes], *, wait: str = "final", progress: Callable[[int], None] = lambda _: None
) -> list[Receipt | ProblemError]:
    """Send statements in the given order, and return each one's result. Raises ClientError if there is no answer.

    A statement that gets no verdict passes its error on to the later ones about its subject, which are not sent.
    """
    queue = Queue(None)
    sender = Sender(queue)
    order = [queue.add(raw, is_patient=False) for raw in raws]
    results: dict[int, Any] = {}
    stuck: dict[str, ProblemError] = {}
    while heads := [entry for seq, _ in islice(queue.heads(), WAVE_MAX_STATEMENTS) for entry in queue.if_queued(seq)]:
        wave = queue.wave(heads, WAVE_MAX_STATEMENTS, lambda _: False)
        # A file may rely on its order across subjects too, as a plan does on a release.
        end = queue.oldest_outside(wave)
        wave = [each for each in wave if end is None or each.seq < end]
        sendable = [each for each in wave if each.sub not in stuck]
        answers = run_blocking(submit(client, sendable, wait=wait))
        results.update(zip((each.seq for each in sendable), answers, strict=True))
        for entry, error in sender.settle(sendable, answers).deferred:
            if not isinstance(error, ProblemError) or answers.count(error) > 1:  # the whole request has failed
                raise error
            stuck[entry.sub] = error
        for entry in wave:
            if entry.sub in stuck:
                results.setdefault(entry.seq, stuck[entry.sub])
                queue.refuse(entry, stuck[entry.sub])
        progress(len(results))
    return [results[seq] for seq in order]
