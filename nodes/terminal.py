"""Makes everything that the command line prints safe for a terminal or a file.

Guarantees:
- Control characters and bidirectional overrides are printed as escape codes (`ledger.safe_text`), and so are characters
  that the terminal cannot encode. A requested document is written unchanged.
- Passwords in URLs are masked on standard error (`api.runtime.redaction`).
- If the reader closes the pipe, as `grep -q` does, the exit status stays the same.
- If the output cannot be written, for example on a full disk, the command exits with the status *unavailable*.

Line breaks are not escaped. A caller that prints untrusted text must escape them, so that the text cannot imitate a
line of ours.
"""

import codecs
import io
import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any, TextIO

from comity._api.runtime.redaction import redact
from comity._ledger.safe_text import escape_controls
from comity._nodes.exit_status import EXIT_UNAVAILABLE

ALLOWED_CONTROL_CHARACTERS = "\n\t"
STANDARD_ERROR = 2


class _GuardedStream:
    """Wraps a stream to handle write errors: a broken pipe is ignored, and other errors on the result end the
    command.
    """

    def __init__(self, stream: Any, *, holds_result: bool) -> None:
        self._stream = stream
        self._holds_result = holds_result

    def write(self, data: Any) -> int:
        with self._handling_errors():
            self._stream.write(data)
        return len(data)

    def flush(self) -> None:
        with self._handling_errors():
            self._stream.flush()

    @contextmanager
    def _handling_errors(self) -> Iterator[None]:
        try:
            yield
        except BrokenPipeError:
            self._discard_output()
        except OSError as error:
            self._discard_output()
            # A failure of standard error cannot be reported anywhere.
            if self._holds_result:
                sys.stderr.write(f"error: the output cannot be written: {error.strerror or error}\n")
                raise SystemExit(EXIT_UNAVAILABLE) from error

    def _discard_output(self) -> None:
        """Redirect the output stream to the null device, discarding buffered and future output."""
        nowhere = os.open(os.devnull, os.O_WRONLY)
        os.dup2(nowhere, self._stream.fileno())
        os.close(nowhere)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)


class EscapingStream:
    """A text stream that escapes control characters. With `holds_result`, a write error makes the command fail."""

    def __init__(self, stream: TextIO, *, holds_result: bool = True) -> None:
        self.unfiltered = stream
        self._guarded = _GuardedStream(stream, holds_result=holds_result)
        self._holds_result = holds_result

    @property
    def buffer(self) -> Any:
        return _GuardedStream(self.unfiltered.buffer, holds_result=self._holds_result)

    def write(self, text: str) -> int:
        shown = text if self._holds_result else redact(text)
        self._guarded.write(escape_controls(shown, ALLOWED_CONTROL_CHARACTERS))
        return len(text)

    def flush(self) -> None:
        self._guarded.flush()

    def writelines(self, lines: Any) -> None:
        for line in lines:
            self.write(line)

    def __getattr__(self, name: str) -> Any:
        return getattr(self.unfiltered, name)


@contextmanager
def escaping_streams() -> Iterator[None]:
    """Escape control characters on standard output and standard error inside the block. Can be nested."""
    _occupy_standard_streams()
    before = sys.stdout, sys.stderr
    sys.stdout, sys.stderr = _plain(sys.stdout, holds_result=True), _plain(sys.stderr, holds_result=False)
    try:
        yield
    finally:
        sys.stdout, sys.stderr = before


def _occupy_standard_streams() -> None:
    """Open the null device in place of any standard stream that the parent process has closed (`>&-`).

    Otherwise the next file opened, perhaps a store's, would get that descriptor and receive what libraries print.
    """
    while (descriptor := os.open(os.devnull, os.O_RDWR)) <= STANDARD_ERROR:
        pass
    os.close(descriptor)


def _plain(stream: TextIO | None, *, holds_result: bool) -> Any:
    if isinstance(stream, EscapingStream):
        return stream
    if stream is None:
        stream = open(os.devnull, "w")  # noqa: SIM115 - as long as the process
    if isinstance(stream, io.TextIOWrapper) and codecs.lookup(stream.encoding).name == "ascii":
        # Click treats ASCII as a misconfiguration, and would bypass this filter by writing UTF-8 to the buffer.
        stream.reconfigure(encoding="utf-8", errors="replace")
    elif isinstance(stream, io.TextIOWrapper):
        stream.reconfigure(errors="backslashreplace")
    return EscapingStream(stream, holds_result=holds_result)


def unfiltered(stream: TextIO) -> TextIO:
    """Return an output stream without its filter, for output that uses its own escape sequences and no untrusted
    text.
    """
    found: TextIO = getattr(stream, "unfiltered", stream)
    return found
