"""What one key can cost a validator in a day, and what the documents of one midnight cost. See `worst_case`.

Statements pass through the real executor, indexes, budgets and store. A day is extrapolated from a sample, each
statement of which has its own block. The disk's figure counts all that is written, also what compaction later frees.
"""

import random
import resource
import tempfile
import time
from contextlib import closing, contextmanager
from pathlib import Path

from comity._nodes.config import Tuning
from comity._nodes.validator.intake.budgets import Budgets
from comity._nodes.validator.machine.clock import SystemClock
from tests.support.contracts import corridor as c
from tests.support.load.metered_executor import (
    CARRIERS,
    DECLARANT,
    LONG_GOODS,
    SYSTEM,
    MeteredExecutor,
    certificate,
)

SAMPLE_STATEMENTS = 100


@contextmanager
def new_executor():
    with tempfile.TemporaryDirectory() as folder, closing(MeteredExecutor(Path(folder))) as executor:
        yield executor


def lodging(number, **content):
    payload = {"home": "kz-kgd", "partner": "cn-gacc", "content": c.content(containers=[], **content)}
    return "declaration.lodge", DECLARANT, c.make_ucr(number + 1), payload


def named(number, length, filler=""):
    """Return a lodging with twenty new names of random Chinese characters, each followed by `filler`."""
    generator = random.Random(number)
    names = ["".join(chr(generator.randrange(0x4E00, 0x9000)) + filler for _ in range(length)) for _ in range(20)]
    return lodging(number, goods=[{"hs": "100199", "description": name, "mass_g": 1} for name in names])


def large_lodging(number):
    return lodging(number, documents=[{"kind": "a", "number": f"{each:020}"} for each in range(780)])


def new_carrier(number):
    return "declaration.name_carrier", DECLARANT, c.make_ucr(1), {"carrier": CARRIERS[number % 2], "reason": "changed"}


def trip_request(number):
    return (
        "trip.request",
        CARRIERS[0],
        f"R-{number}",
        {"departure": "kz-kgd", "vehicle": f"KZ/{number:07}", "empty": True},
    )


# By title: the steps that prepare the day, and the function that makes each of its statements.
DAYS = {
    "ordinary declarations": ([], lodging),
    "20 Chinese names of 12 characters each": ([], lambda number: named(number, 12)),
    "20 Chinese names of 64 characters each": ([], lambda number: named(number, 64)),
    "20 names that a search expands": ([], lambda number: named(number, 16, "\N{SQUARE CORPORATION}" * 3)),
    "declarations with 780 documents": ([], large_lodging),
    "changing the carrier of one of those": (
        [large_lodging(0), ("declaration.register", SYSTEM, c.make_ucr(1), {})],
        new_carrier,
    ),
    "requests for trips": ([], trip_request),
    # Each costs more than the last, so the sample is taken in the middle of the day.
    "an agency's certificates with one last day": (
        [certificate(SAMPLE_STATEMENTS + each) for each in range(5_000)],
        certificate,
    ),
}


def day_row(title):
    preparation, step = DAYS[title]
    tuning = Tuning()
    with new_executor() as executor:
        executor.accept([executor.sign(*each) for each in preparation])
        executor.finish_indexes()
        earlier_rebuild_s = executor.rebuild_s()
        budgets = Budgets(tuning, SystemClock(), executor.chain.state.get)
        statements = [executor.sign(*step(number)) for number in range(SAMPLE_STATEMENTS)]
        charged_bytes = 0
        executor.written_bytes = 0
        began_s = time.process_time()
        for statement in statements:
            executor.accept([statement])
            charged_bytes += budgets.cost_bytes(statement)
            executor.finish_indexes()
        took_s = time.process_time() - began_s
        samples = min(tuning.budget_statements / SAMPLE_STATEMENTS, tuning.budget_bytes / charged_bytes)
        figures = (
            SAMPLE_STATEMENTS,
            executor.written_bytes / 1e6,
            took_s,
            max(0, executor.rebuild_s() - earlier_rebuild_s),
        )
    return f"| {title} | {' | '.join(f'{samples * each:,.0f}' for each in figures)} |"


def midnight_line(count):
    """Let so many certificates of the largest size expire in one block."""
    with new_executor() as executor:
        for first in range(0, count, 30):
            numbers = range(first, min(first + 30, count))
            executor.accept([executor.sign(*certificate(each, goods=LONG_GOODS)) for each in numbers])
        executor.now_ms += 100 * 86_400_000
        executor.written_bytes = 0
        began_s = time.process_time()
        executor.accept([])
        took_s = time.process_time() - began_s
    peak_gb = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * 1024 / 1e9
    return (
        f"{count:,} certificates expire in {took_s:.1f} s. The block writes {executor.written_bytes / 1e6:,.0f} MB, "
        f"and the process peaks at {peak_gb:.1f} GB."
    )
