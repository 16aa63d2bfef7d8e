"""Checks an archive with every server stopped: each statement appears once, and a changed byte is detected.

Proofs and the audit are checked as a user would: with the `comity` command in a separate process.
"""

import json
import os
import shutil
import subprocess
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

from comity._ledger import merkle
from comity._ledger.statement import Statement
from comity._ledger.tlog import tiles
from comity._ledger.tlog.checkpoint import parse_checkpoint
from comity._ledger.tlog.entry import BlockRecord, Genesis, parse_entry
from comity._ledger.tlog.note import parse_note
from comity._nodes.demo.processes import comity_command
from comity._nodes.demo.steps import CheckFailed, require

COMMAND_TIMEOUT_S: Final = 120
BIT: Final = 0x01


@dataclass(frozen=True, slots=True)
class CommandResult:
    """The exit status and output of a finished command."""

    arguments: tuple[str, ...]
    status: int
    output: str
    errors: str

    def report(self) -> dict[str, Any]:
        """Parse the output as a JSON object. Raises CheckFailed if it is not one."""
        try:
            value = json.loads(self.output)
        except json.JSONDecodeError as error:
            raise CheckFailed(f"{' '.join(self.arguments)} printed no JSON: {self.last_output()}") from error
        if not isinstance(value, dict):
            raise CheckFailed(f"{' '.join(self.arguments)} printed no JSON object")
        return value

    def last_output(self) -> str:
        return (self.errors.strip() or self.output.strip())[-1500:]


def _child_environment() -> dict[str, str]:
    """Return the environment without the user's own settings, which are for another ledger than the demo's."""
    dropped = {f"COMITY_{each}" for each in ("AS", "CONTEXT", "GATEWAY", "KEY", "LEDGER", "MAPPINGS", "POLICY")}
    kept = {name: value for name, value in os.environ.items() if name not in dropped}
    # Unless they are set, these two default to files in the user's home. Nothing can exist under the null device.
    return kept | dict.fromkeys(("COMITY_CONTEXTS", "COMITY_SETTINGS"), os.path.join(os.devnull, "none"))


def run_comity(*arguments: str) -> CommandResult:
    """Run `comity` with these arguments and wait for it to exit."""
    try:
        done = subprocess.run(
            comity_command(*arguments),
            stdin=subprocess.DEVNULL,
            capture_output=True,
            env=_child_environment(),
            timeout=COMMAND_TIMEOUT_S,
            check=False,
        )
    except subprocess.TimeoutExpired as error:
        raise CheckFailed(f"comity {arguments[0]} did not end within {COMMAND_TIMEOUT_S} s") from error
    return CommandResult(
        ("comity", *arguments),
        done.returncode,
        done.stdout.decode(errors="replace"),
        done.stderr.decode(errors="replace"),
    )


def run_together(*commands: Sequence[str]) -> list[CommandResult]:
    """Run independent `comity` commands at the same time, and return their results in the order given."""
    with ThreadPoolExecutor(len(commands)) as threads:
        return list(threads.map(lambda arguments: run_comity(*arguments), commands))


def archive_size(archive: Path) -> int:
    """Return the number of entries that the archive's checkpoint covers."""
    return parse_checkpoint(parse_note((archive / "checkpoint").read_bytes()).text).size


def _bundles(archive: Path) -> Iterable[tuple[int, Path, list[bytes]]]:
    """Yield each entry bundle's first index, path and entries."""
    size = archive_size(archive)
    for number in range(-(-size // merkle.TILE_WIDTH)):
        width = tiles.tile_width(tiles.ENTRIES, number, size)
        path = archive / tiles.entries_path(number, width)
        yield number * merkle.TILE_WIDTH, path, tiles.decode_entry_bundle(path.read_bytes(), width)


def archive_entries(archive: Path) -> Iterator[Genesis | Statement | BlockRecord]:
    """Yield every entry of the archive, in order."""
    for _, _, entries in _bundles(archive):
        yield from map(parse_entry, entries)


def archive_statements(archive: Path) -> list[tuple[int, Statement]]:
    """Return every statement of the archive with its index."""
    found = []
    for first, _, entries in _bundles(archive):
        for offset, raw in enumerate(entries):
            entry = parse_entry(raw)
            if isinstance(entry, Statement):
                found.append((first + offset, entry))
    return found


def check_exactly_once(archive: Path, signed: Iterable[bytes], turned_away: Iterable[bytes] = ()) -> int:
    """Check that the archive has each accepted statement exactly once, and no others.

    Returns the number of statements. Raises CheckFailed.
    """
    counted = Counter(statement.id for _, statement in archive_statements(archive))
    expected = set(signed)
    doubled = [statement_id.hex() for statement_id, count in counted.items() if count > 1]
    lost = [statement_id.hex() for statement_id in sorted(expected - counted.keys())]
    foreign = [statement_id.hex() for statement_id in sorted(counted.keys() - expected)]
    refused = [statement_id.hex() for statement_id in sorted(set(turned_away) & counted.keys())]
    require(not refused, f"rejected statements are on the log: {', '.join(refused[:3])}")
    require(not doubled, f"{len(doubled)} statements are there twice: {', '.join(doubled[:3])}")
    require(not lost, f"{len(lost)} of {len(expected)} signed statements are lost: {', '.join(lost[:3])}")
    require(not foreign, f"{len(foreign)} statements that nobody in this demo signed: {', '.join(foreign[:3])}")
    return len(counted)


@dataclass(frozen=True, slots=True)
class FlippedByte:
    """The location of a deliberately changed byte."""

    entry: int
    file: str
    byte: int
    statement: str


def flip_one_byte(archive: Path, copy: Path, among: Sequence[str]) -> FlippedByte:
    """Copy the archive and flip one bit in the middle one of the statements with these ids."""
    shutil.copytree(archive, copy)
    wanted = set(among)
    chosen = [index for index, statement in archive_statements(copy) if statement.id_hex in wanted]
    require(bool(chosen), "the archive holds none of the statements to choose from")
    entry = chosen[len(chosen) // 2]
    for first, path, entries in _bundles(copy):
        if first <= entry < first + len(entries):
            before = sum(2 + len(raw) for raw in entries[: entry - first])
            raw = entries[entry - first]
            position = before + 2 + len(raw) // 2
            data = bytearray(path.read_bytes())
            data[position] ^= BIT
            path.write_bytes(data)
            return FlippedByte(entry, path.relative_to(copy).as_posix(), position, merkle.leaf_hash(raw).hex())
    raise CheckFailed(f"entry {entry} is in no bundle")
