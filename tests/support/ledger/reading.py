"""Counts what a piece of code reads in a folder."""

import builtins
import io
import os
from collections import Counter
from contextlib import contextmanager

import pytest


@contextmanager
def counted_reads(folder):
    """Yield a counter of the files opened, the folders listed and the paths looked at below a folder."""
    counts = Counter()

    def counting(name, function):
        def counted(path=".", *arguments, **options):
            if isinstance(path, str | os.PathLike) and os.fspath(path).startswith(f"{folder}{os.sep}"):
                counts[name] += 1
                if name == "opened" and "tile/entries" in os.fspath(path):
                    counts["bundles"] += 1
            return function(path, *arguments, **options)

        return counted

    with pytest.MonkeyPatch.context() as patch:
        for module, function, name in (
            (builtins, "open", "opened"),
            (io, "open", "opened"),
            (os, "scandir", "listed"),
            (os, "walk", "walked"),
            (os, "listdir", "listed"),
            (os, "stat", "looked_at"),
            (os, "lstat", "looked_at"),
            (os, "access", "looked_at"),
        ):
            patch.setattr(module, function, counting(name, getattr(module, function)))
        yield counts
