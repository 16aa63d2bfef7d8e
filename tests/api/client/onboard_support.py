"""Simulates a power cut at a chosen disk sync."""

import itertools
import os
from collections.abc import Iterator
from contextlib import contextmanager


class PowerCut(Exception):
    pass


@contextmanager
def power_cut_at_sync(number: int) -> Iterator[None]:
    """Simulate a power cut just before or after the `number`th sync."""
    fsync, left = os.fsync, itertools.count(1)

    def cut(descriptor: int) -> None:
        if next(left) * 2 >= number:
            if number % 2:
                fsync(descriptor)
            raise PowerCut
        fsync(descriptor)

    os.fsync = cut  # type: ignore[assignment]
    try:
        yield
    finally:
        os.fsync = fsync
