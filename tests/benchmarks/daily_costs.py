"""What one key can cost a validator in a day, and what the documents of one midnight cost. See `worst_case`.

Statements pass through the real executor, indexes, budgets and store. A day is extrapolated from a sample, each
statement of which has its own block. The disk's figure counts all that is written, also what compaction later frees.
"""

import itertools
import random
import resource
import tempfile
import time
from contextlib import closing, contextmanager
from pathlib import Path

from comity._ledger.algorithms import PrivateKey
from comity._ledger.statement import sign_statement
from comity._ledger.store.interface import batch_bytes
from comity._nodes.config import Tuning
from comity._nodes.setup.provisioning.rehearsal_network import init_network
from comity._nodes.validator.execution.executor import Accepted
from comity._nodes.validator.indexes import log_index
from comity._nodes.validator.intake.budgets import Budgets
from comity._nodes.validator.machine.clock import SystemClock
from comity._nodes.validator.ordering.blocks import encode_block
from tests.benchmarks.blocks import AUTHORITIES, ORIGIN, BlockExecutor
from tests.contracts import corridor as c
from tests.nodes.network import Signer

SAMPLE_STATEMENTS = 100
DECLARANT = "kz/exporter"
AGENCY = "kz/inspectorate"
CARRIERS = ("kz/haulier-1", "kz/haulier-2")
SYSTEM = "kz-kgd/system"
ROLES = {DECLARANT: "declarant", AGENCY: "agency", SYSTEM: "customs.system", **dict.fromkeys(CARRIERS, "carrier")}
# These fill a certificate's statement.
LONG_GOODS = [{"hs": "1001", "description": "\U00020000" * 493}] * 16


class MeteredExecutor(BlockExecutor):
    """An executor with a few participants, which counts the bytes that it writes."""

    def __init__(self, folder):
        network = init_network(folder / "network", origin=ORIGIN, authorities=AUTHORITIES)
        super().__init__(network, folder / "ledger")
        self.now_ms = time.time_ns() // 1_000_000
        self.written_bytes = 0
        self._serials = itertools.count()
        self._keys = {"kz-kgd/registrar": Signer(network).key}
        self._write = self.store.write
        self.store.write = self._count_and_write
        for name, role in ROLES.items():
            self._keys[name] = PrivateKey.generate()
            payload = {"roles": [role], "key": self._keys[name].public.cose_key}
            if role == "agency":
                payload["document_kinds"] = ["phytosanitary"]
            self.accept([self.sign("registry.enrol", "kz-kgd/registrar", name, payload)])

    def _count_and_write(self, batch, sync=True):
        # Each row also has a checksum, a sequence number and three lengths.
        self.written_bytes += batch_bytes(batch) + 15 * len(batch)
        self._write(batch, sync)

    def sign(self, kind, signer, subject, payload):
        fields = {"kind": kind, "iss": signer, "sub": subject, "iat_s": self.now_ms // 1000}
        return sign_statement(self._keys[signer], **fields, cti=next(self._serials).to_bytes(16), payload=payload)

    def accept(self, statements):
        self.now_ms += 50
        raws = [each.raw for each in statements]
        executed = self.execution.execute(self.execution.applied + 1, encode_block("kz-kgd-1", self.now_ms, raws), 0)
        self.checks.forget(raws)
        for _, result in executed.results:
            assert isinstance(result, Accepted), result

    def finish_indexes(self):
        while self.lists.list_waiting() or self.log_index.write_deferred():
            pass

    def rebuild_s(self):
        self.store.write({log_index.AT: None})
        began_s = time.process_time()
        index = log_index.LogIndex(self.store, self.chain)
        while index.catch_up() or index.write_deferred():
            pass
        return time.process_time() - began_s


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


def certificate(number, **more):
    payload = {"number": f"N{number}", "partner": "cn-gacc", "holders": [DECLARANT], "mass_g": 1_000_000, **more}
    return "document.issue", AGENCY, f"phytosanitary/KZ/N{number}", payload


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
