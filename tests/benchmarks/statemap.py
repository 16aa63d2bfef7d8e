"""Measures how the state map's cost per key grows: `python -m tests.benchmarks.statemap [--keys N N]`.

It fills a map to each size in turn. At each, it sets random existing and new keys in batches, as a block does, and
takes the processor time of computing the update and of writing it. The ratio is to the first size.
"""

import argparse
import random
import sys
import tempfile
import time
from contextlib import closing
from hashlib import sha256
from pathlib import Path

from comity._ledger.state.statemap import StateMap
from comity._ledger.store.interface import MemoryStore
from comity._ledger.store.leveldb import LevelDBStore

VALUE = sha256(b"value").digest() * 4
FILLING_BATCH = 20_000


def key_of(number):
    return f"declaration/{number:012d}"


def fill(store, state, first, end):
    for start in range(first, end, FILLING_BATCH):
        sys.stderr.write(f"\r{start:,} of {end:,} keys")
        update = state.update({key_of(number): VALUE for number in range(start, min(start + FILLING_BATCH, end))})
        store.write(update.writes, sync=False)
        state.adopt(update)
    sys.stderr.write("\n")


def wait_for_compaction():
    """Return once LevelDB's thread rests, because a real ledger grows far more slowly than this one."""
    while True:
        before_s = time.process_time()
        time.sleep(1)
        if time.process_time() - before_s < 0.05:
            return


def measure(store, state, keys, batch, batches, chooser):
    """Return the microseconds of the update and of the write, and the number of pages, for each key."""
    update_s = write_s = pages = 0
    for _ in range(batches):
        changes = {key_of(chooser.randrange(keys + keys // 4)): chooser.randbytes(len(VALUE)) for _ in range(batch)}
        began_s = time.thread_time()
        update = state.update(changes)
        computed_s = time.thread_time()
        store.write(update.writes)
        state.adopt(update)
        update_s += computed_s - began_s
        write_s += time.thread_time() - computed_s
        pages += len(update.pages)
    total = batch * batches
    return 1e6 * update_s / total, 1e6 * write_s / total, pages / total


def private_mb():
    """The tables that LevelDB maps are the system's disk cache, so they do not count."""
    status = dict(line.split(":", 1) for line in Path("/proc/self/status").read_text().splitlines())
    return int(status["RssAnon"].split()[0]) // 1024


def run(store, sizes, batch, batches):
    state = StateMap(store)
    chooser = random.Random(1)
    filled = 0
    first_us = None
    for keys in sizes:
        fill(store, state, filled, keys)
        filled = keys
        wait_for_compaction()
        measure(store, state, keys, batch, batches // 4, chooser)  # this opens the tables
        update_us, write_us, pages = measure(store, state, keys, batch, batches, chooser)
        first_us = first_us or update_us + write_us
        sys.stdout.write(
            f"{keys:,} keys: update {update_us:.0f} us a key, write {write_us:.0f} us, "
            f"ratio {(update_us + write_us) / first_us:.2f}; {pages:.2f} pages; {private_mb()} MB of private memory\n"
        )
        sys.stdout.flush()


def main():
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.statemap", description=__doc__)
    parser.add_argument("--keys", type=int, nargs="+", default=[1_000_000, 10_000_000])
    parser.add_argument("--batch", type=int, default=200)
    parser.add_argument("--batches", type=int, default=100)
    parser.add_argument("--store", choices=("leveldb", "memory"), default="leveldb")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="comity-bench-") as folder:
        store = LevelDBStore(folder) if arguments.store == "leveldb" else MemoryStore()
        with closing(store):
            run(store, sorted(arguments.keys), arguments.batch, arguments.batches)


if __name__ == "__main__":
    main()
