"""Completes plates, MRNs, UCRs and participant ids in the shell, from the latest records that the user may see."""

import re
import threading
from collections.abc import Callable, Iterator
from contextlib import redirect_stderr, suppress
from functools import partial
from io import StringIO
from itertools import islice
from pathlib import Path

import click

from comity._contracts.kernel.typed_plates import without_chinese
from comity._nodes.cli.connection import connect
from comity._nodes.cli.contexts.defaults import resolve
from comity._nodes.cli.keys import KEY

_WAIT_S = 3.0
_LATEST_RECORDS = 200
# A shell puts a completion on the command line unquoted, and other people chose these texts.
_is_plain = re.compile(r"\w[\w./:-]*").fullmatch


def completer(contract: str) -> Callable[[click.Context, click.Parameter, str], list[str]]:
    return partial(_complete, contract)


def _complete(contract: str, ctx: click.Context, _parameter: click.Parameter, typed: str) -> list[str]:
    """Return what arrives in time. A key press must neither hang nor print an error."""
    found: list[str] = []

    def fetch() -> None:
        with suppress(Exception, SystemExit), ctx.scope(cleanup=False):
            found.extend(_subjects(contract, ctx))

    with redirect_stderr(StringIO()):
        thread = threading.Thread(target=fetch, daemon=True)
        thread.start()
        thread.join(_WAIT_S)
    return [each for each in dict.fromkeys(found[:]) if _is_plain(each) and each.upper().startswith(typed.upper())]


def _subjects(contract: str, ctx: click.Context) -> Iterator[str]:
    names = {"--gateway": "gateway", "--as": "participant_id", "--key": "key"}
    typed = {flag: ctx.params[name] for flag, name in names.items() if ctx.params.get(name)}
    options = resolve(ctx, names, typed) | typed
    key = KEY.convert(options["--key"], None, ctx)
    if not isinstance(key, Path):
        return  # a hardware token may ask for its PIN, and counts wrong ones
    with connect(options["--gateway"], options["--as"], key) as client:
        if contract == "escort":
            for trip in islice(client._listed("trips", {"verdicts": False}), _LATEST_RECORDS):
                plate = trip["vehicle"].rpartition("/")[2]
                yield from (plate, without_chinese(plate), trip["vehicle"], trip["mrn"])
        elif contract == "declaration":
            newest = client._listed("declarations", {"order": "newest"})
            yield from (each["ucr"] for each in islice(newest, _LATEST_RECORDS))
        elif contract == "registry":
            yield from (each["id"] for each in islice(client._listed("participants", {}), _LATEST_RECORDS))
