"""`python -m tests.benchmarks.listing`: the cost of one page of each list, for a given number of records.

It measures the CPU time for a page of fifty, on checksummed LevelDB: the validator's part (finding and reading records)
plus the gateway's (decoding, views, JSON).

With `--beside 100`, it also measures wall time while the process executes a hundred statements per second. A validator
of the other authority then executes the same blocks, and both must give the same trade figures.
"""

import argparse
import json
import sys
import tempfile
import threading
import time
from dataclasses import replace
from pathlib import Path

from comity._contracts.catalogue import read_record
from comity._contracts.declaration.record import Recognition
from comity._contracts.execute import genesis_state
from comity._contracts.kernel.identifiers import iso6346_check_digit
from comity._contracts.queries.lists import ALL, DECLARATIONS, DUE, MOVEMENTS, PARTICIPANTS, WORK
from comity._ledger.chain.chain import Chain
from comity._nodes.setup.provisioning.rehearsal_network import init_network
from comity._nodes.validator.environment import Environment
from comity._nodes.validator.indexes.record_index import RecordIndex
from comity._nodes.validator.indexes.state_lists import RecordsDeferred, StateLists
from comity._nodes.validator.ordering.blocks import encode_block
from tests.benchmarks.blocks import BLOCK_TIME_MS
from tests.support.gateway.people import declaration, movement
from tests.support.harnesses.memory_validators import MemoryValidators
from tests.support.load.block_executor import BlockExecutor
from tests.support.load.processes import AUTHORITIES, ORIGIN
from tests.support.load.workload import Workload

PAGE = 50
LANES = 40
REPEATED = 40
# Of a hundred movements and declarations, so many are in these states; all others are over.
UNDER_WAY = ("started", "held", "at_border", "disputed", "handed_over")
QUESTIONS = {
    "movements": (MOVEMENTS, ((ALL,), ())),
    "movements, state=held": (MOVEMENTS, ((ALL,), ("held",))),
    "movements of a carrier": (MOVEMENTS, (("kz/carrier/sary",), ())),
    "declarations": (DECLARATIONS, ((ALL,), (), (), (), ())),
    "declarations, status=accepted": (DECLARATIONS, ((ALL,), (), (), ("accepted",), ())),
    "participants, role=truck": (PARTICIPANTS, ((ALL,), ("truck",), ())),
    "work of an officer": (WORK, (("kz-kgd",), ("customs.officer",), ())),
    "next time limits": (DUE, ((),)),
}


def state_of(records: int) -> dict[str, bytes]:
    """Half of them declarations, half movements."""
    state = {}
    for number in range(records // 2):
        ucr = f"KZ26-{number:09}"
        status = "accepted" if number % 100 == 7 else "cleared"
        recognition = Recognition("none" if status == "accepted" else "recognised", 1)
        record = replace(declaration(ucr), status=status, since_ms=number, recognition=recognition)
        state[f"declaration/{ucr}"] = record.encode()
        stem = f"26KZ{number:012}J"
        mrn = f"{stem}{iso6346_check_digit(stem)}"
        under_way = UNDER_WAY[number // 100 % 5] if number % 100 == 3 else "discharged"
        moved = replace(movement(mrn, ucr=ucr, state=under_way), since_ms=number)
        if under_way == "started":
            moved = replace(moved, deadline_s=number)
        state[f"escort/{mrn}"] = moved.encode()
    return state


def measure(records: int, folder: Path) -> dict[str, float]:
    """Milliseconds of processor time for each question; `a record listed` in microseconds."""
    world = MemoryValidators()
    store = Environment().open_store(folder / "ledger")
    chain = Chain.open(store)
    state = {**genesis_state(world.genesis), **state_of(records)}
    names = RecordIndex(store)
    store.write(dict(names.additions(state)))
    chain.initialise(world.genesis, state)
    lists = StateLists(store, chain, names)
    began_s = time.process_time()
    while lists.catch_up():
        pass
    found = {"a record listed, us": (time.process_time() - began_s) / records * 1e6}
    for name, (which, facets) in QUESTIONS.items():
        times = []
        for _ in range(REPEATED):
            began_s = time.process_time()
            page, _ = lists.page(which, facets, limit=PAGE)
            views = []
            for each in page:
                kind, record = read_record(each.key.partition("/")[0], chain.state.get(each.key) or b"")
                views.append(kind.view(record))
            json.dumps(views, separators=(",", ":"), ensure_ascii=False)
            times.append(time.process_time() - began_s)
        found[f"{name}, ms"] = sorted(times)[REPEATED // 2] * 1000
    store.close()
    return found


def _page_of(lists: StateLists, chain: Chain, which: str, facets: tuple[tuple[str, ...], ...]) -> None:
    """What a validator and its gateway do for a page."""
    views, page = [], None
    while page is None:
        try:
            page = lists.page(which, facets, limit=PAGE)[0]
        except RecordsDeferred:
            time.sleep(0.002)
    for each in page:
        kind, record = read_record(each.key.partition("/")[0], chain.state.get(each.key) or b"")
        views.append(kind.view(record))
    json.dumps(views, separators=(",", ":"), ensure_ascii=False)


def measure_beside(records: int, statements_a_second: int, folder: Path) -> dict[str, tuple[float, ...]]:
    """By question: milliseconds by the clock and of the processor, medians, without the load and with it.

    Raises ValueError where the figures of the two authorities differ.
    """
    network = init_network(folder / "network", origin=ORIGIN, authorities=AUTHORITIES)
    beside = state_of(records)
    own = BlockExecutor(network, folder / "own", beside=beside)
    other = BlockExecutor(network, folder / "other", number=len(network.validators) - 1, beside=beside)
    workload = Workload(network, LANES, seed=5)
    proposer, began_ms = network.validators[0].name, time.time_ns() // 1_000_000
    count = max(1, statements_a_second * BLOCK_TIME_MS // 1000)
    waves = [raws for waves in (workload.enrolments(), workload.to_their_places()) for raws in waves]
    blocks = [encode_block(proposer, began_ms, raws) for raws in waves]
    own.execute(blocks)
    over = threading.Event()
    raws: list[bytes] = []

    def go_on() -> None:
        at_s = time.monotonic()
        while not over.is_set():
            if len(raws) < count:
                raws.extend(workload.rounds(1))
            blocks.append(encode_block(proposer, began_ms + len(blocks) * BLOCK_TIME_MS, raws[:count]))
            del raws[:count]
            own.execute(blocks[-1:])
            while own.lists.list_waiting():
                pass
            at_s += BLOCK_TIME_MS / 1000
            over.wait(max(0.0, at_s - time.monotonic()))

    assert own.lists is not None
    assert other.lists is not None
    while own.lists.list_waiting():
        pass
    found: dict[str, tuple[float, ...]] = dict.fromkeys(QUESTIONS, ())
    load = threading.Thread(target=go_on)
    for is_loaded in (False, True):
        if is_loaded:
            load.start()
        for name, (which, facets) in QUESTIONS.items():
            times = []
            for _ in range(REPEATED):
                began_s, used_s = time.perf_counter(), time.thread_time()
                _page_of(own.lists, own.chain, which, facets)
                times.append(((time.perf_counter() - began_s) * 1000, (time.thread_time() - used_s) * 1000))
                time.sleep(0.01)
            found[name] += tuple(sorted(each)[REPEATED // 2] for each in zip(*times, strict=True))
    over.set()
    load.join()
    other.execute(blocks)
    while other.lists.list_waiting():
        pass
    sizes = own.chain.size, other.chain.size
    trade = own.lists.trade("0000-01", "9999-12"), other.lists.trade("0000-01", "9999-12")
    own.close()
    other.close()
    if sizes[0] != sizes[1] or trade[0] != trade[1]:
        raise ValueError("the validators of both authorities give other trade figures")
    sys.stdout.write(f"{sizes[0]} entries, {len(trade[0])} trade figures, the same for both authorities\n")
    return found


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.listing", description=__doc__)
    parser.add_argument("--records", type=int, default=100_000)
    parser.add_argument("--beside", type=int, default=0, help="statements that are executed meanwhile, a second")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="comity-listing-") as folder:
        if arguments.beside:
            loaded = measure_beside(arguments.records, arguments.beside, Path(folder))
            heads = ("alone, ms", "cpu", "beside, ms", "cpu")
            sys.stdout.write(f"{'':<32}" + "".join(f"{head:>12}" for head in heads) + "\n")
            for name, times in loaded.items():
                sys.stdout.write(f"{name:<32}" + "".join(f"{each:12.1f}" for each in times) + "\n")
            return 0
        for name, value in measure(arguments.records, Path(folder)).items():
            sys.stdout.write(f"{name:<40} {value:8.1f}\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())
