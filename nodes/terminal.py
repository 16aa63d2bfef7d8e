"""Makes everything that the command line prints safe for a terminal or a file.

Promises: no control character from outside reaches the terminal, and none that turns the direction of writing: they are
printed as codes (`ledger.safe_text`). So is a character that the terminal does not have. A document that somebody
asked for is written unchanged. If the reader goes away, as `grep -q` does, the exit status stays the same. If the
output cannot be written, for example on a full disk, the command ends with *not available*.

Does not: hide line breaks. If a foreign text is printed, the caller writes them as codes, so that the text cannot look
like a line of ours.
"""

from __future__ import annotations

import codecs
import io
import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any, TextIO

import click

from comity.ledger.safe_text import plain
from comity.nodes.exit_status import EXIT_UNAVAILABLE

KEPT = "\n\t"
STANDARD_ERROR = 2


class _Whole:
    """What is written to a stream gets there, or the command ends, or nobody wants it."""

    def __init__(self, stream: Any, *, holds_result: bool) -> None:
        self._stream = stream
        self._holds_result = holds_result

    def write(self, data: Any) -> int:
        with self._watched():
            self._stream.write(data)
        return len(data)

    def flush(self) -> None:
        with self._watched():
            self._stream.flush()

    @contextmanager
    def _watched(self) -> Iterator[None]:
        try:
            yield
        except BrokenPipeError:
            self._let_go()
        except OSError as error:
            self._let_go()
            # Of standard error there is nobody to tell.
            if self._holds_result:
                click.echo(f"error: the output cannot be written: {error.strerror or error}", err=True)
                raise SystemExit(EXIT_UNAVAILABLE) from error

    def _let_go(self) -> None:
        """What is written from now on, and what is in the buffer still, goes nowhere."""
        nowhere = os.open(os.devnull, os.O_WRONLY)
        os.dup2(nowhere, self._stream.fileno())
        os.close(nowhere)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)


class PlainStream:
    """A text stream that writes plain text to another. `holds_result`: a command without it has not done its work."""

    def __init__(self, stream: TextIO, *, holds_result: bool = True) -> None:
        self.unfiltered = stream
        self._whole = _Whole(stream, holds_result=holds_result)
        self._holds_result = holds_result

    @property
    def buffer(self) -> Any:
        return _Whole(self.unfiltered.buffer, holds_result=self._holds_result)

    def write(self, text: str) -> int:
        self._whole.write(plain(text, KEPT))
        return len(text)

    def flush(self) -> None:
        self._whole.flush()

    def writelines(self, lines: Any) -> None:
        for line in lines:
            self.write(line)

    def __getattr__(self, name: str) -> Any:
        return getattr(self.unfiltered, name)


@contextmanager
def plain_streams() -> Iterator[None]:
    """Standard output and standard error, plain; also where they are it already."""
    _occupy_standard_streams()
    before = sys.stdout, sys.stderr
    sys.stdout, sys.stderr = _plain(sys.stdout, holds_result=True), _plain(sys.stderr, holds_result=False)
    try:
        yield
    finally:
        sys.stdout, sys.stderr = before


def _occupy_standard_streams() -> None:
    """Whoever started us may have closed some (`>&-`). The next file to be opened, a store's perhaps, would get that
    number, and what libraries print would be written into it.
    """
    while (descriptor := os.open(os.devnull, os.O_RDWR)) <= STANDARD_ERROR:
        pass
    os.close(descriptor)


def _plain(stream: TextIO | None, *, holds_result: bool) -> Any:
    if isinstance(stream, PlainStream):
        return stream
    if stream is None:
        stream = open(os.devnull, "w")  # noqa: SIM115 - as long as the process
    if isinstance(stream, io.TextIOWrapper) and codecs.lookup(stream.encoding).name == "ascii":
        # Click takes ASCII for a mistake, and would write UTF-8 to the bytes below such a stream, past this one.
        stream.reconfigure(encoding="utf-8", errors="replace")
    elif isinstance(stream, io.TextIOWrapper):
        stream.reconfigure(errors="backslashreplace")
    return PlainStream(stream, holds_result=holds_result)


def unfiltered(stream: TextIO) -> TextIO:
    """For what draws on the terminal with escape sequences of its own, and nothing from outside."""
    found: TextIO = getattr(stream, "unfiltered", stream)
    return found
