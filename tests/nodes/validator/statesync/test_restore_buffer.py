"""A restore buffers its writes, and reads what it would read without the buffer."""

import random

from comity._ledger.store.interface import MemoryStore
from comity._nodes.validator.statesync import restore_archive

KEYS = [bytes((first, second)) for first in (0xF0, 0xF1) for second in range(8)]


def test_every_read_sees_the_pending_puts_and_deletes(monkeypatch):
    monkeypatch.setattr(restore_archive, "BUFFER_BYTES", 60)
    rng, plain, below = random.Random(1), MemoryStore(), MemoryStore()
    buffered = restore_archive._BufferedStore(below)

    for _ in range(500):
        batch = {key: rng.choice((None, b"", rng.randbytes(2))) for key in rng.sample(KEYS, 3)}
        plain.write(batch)
        buffered.write(batch)
        span = (*sorted(rng.sample(KEYS, 2)), rng.random() < 0.5)
        assert list(map(buffered.get, KEYS)) == list(map(plain.get, KEYS))
        assert list(buffered.iterate(*span)) == list(plain.iterate(*span))
    buffered.write_pending()

    assert list(below.iterate(b"", b"\xff")) == list(plain.iterate(b"", b"\xff"))


def test_only_a_full_buffer_is_written(monkeypatch):
    monkeypatch.setattr(restore_archive, "BUFFER_BYTES", 3 * 4)
    below = MemoryStore()
    buffered = restore_archive._BufferedStore(below)

    for key in KEYS[:6]:
        buffered.write({key: b"x"})
        list(buffered.iterate(KEYS[0], KEYS[7]))

    assert len(below) == 4
