"""Records the statements on which a released contract version is known to raise an error, as a part of the corpus.

Their release halted on them, so the first release that rejects them records them. For a new case, add a day, give the
file the present release's name, and run `python -m tests.contracts.replay.known_failures`.
"""

import lzma

import cbor2

from comity._ledger import cbor
from tests.contracts.replay import corpus
from tests.contracts.replay.in_release.block_runner import (
    Input,
    RootCalculator,
    changed,
    difference,
    run_block,
    run_genesis,
)
from tests.support.contracts import corridor as c
from tests.support.contracts import mistyped_lot as lot
from tests.support.plugins.contained_errors import expected

NAME = "0.11.0-failures"
DAYS = {
    "a serial number as a quantity": [
        *lot.released(lot.SERIAL_NUMBER),
        *lot.TO_THE_FAR_GATE,
        lot.ACCEPT,
        *lot.CORRECTION,
        lot.ACCEPT,
    ],
    "a serial number in an amendment": [
        *lot.released("30000"),
        *lot.TO_THE_FAR_GATE,
        lot.ACCEPT,
        *lot.MISTYPED_AMENDMENT,
    ],
}


def record_day(day, steps):
    """Yield each row of a day with the state after it, or with None if it changes nothing."""
    post, genesis = lot.post_after(), c.genesis().encode()
    state = run_genesis(genesis)
    yield [day, 0, genesis], state
    yield [day, 1, difference(state, post.state.records)], post.state.records
    state, time_ms, height = post.state.records, post.now_ms, post.height
    for kind, signer, subject, payload in steps:
        key = lot.key_of(signer)
        given = Input(kind, signer, subject, 0, key.alg, key.kid, cbor.encode(payload))
        with expected(Exception):
            result, changes = run_block(state, time_ms, height, [given])
        state = changed(state, changes)
        yield [day, 1, [time_ms, height, [list(given)], list(result)]], state if changes else None
        time_ms += 1000
        height += bool(changes)


def main():
    calculator = RootCalculator()
    recorded = [each for day, steps in DAYS.items() for each in record_day(day, steps)]
    roots = [b"" if state is None else calculator.root_of(state) for _, state in recorded]
    with corpus.path_of(NAME).open("xb") as file:  # a corpus is never replaced
        file.write(lzma.compress(cbor2.dumps([[row for row, _ in recorded], roots])))


if __name__ == "__main__":
    main()
