"""Reads the corpus that each release recorded, and replays it with the present code.

A file is xz-compressed CBOR, `[steps, roots]`. A step is `[day, distance, content]`, and starts from the state after
the step `distance` places earlier, so that days share their beginnings. Its content is one of:

- bytes: a genesis record;
- a map: a direct write to the state, as tests use to put a contract version in force;
- `[time_ms, height, inputs, result]`: a block, in the terms of `block_runner`.

A root is the beginning of the state root after a step, or empty if the step changed nothing.
"""

import functools
import lzma
from collections import defaultdict
from collections.abc import Iterable, Iterator
from pathlib import Path

import cbor2

from comity._contracts.kernel.outcome import Outcome
from comity._contracts.release_history import release_number
from tests.contracts.replay.in_release.block_runner import (
    Input,
    Result,
    RootCalculator,
    changed,
    run_block,
    run_genesis,
)
from tests.support.plugins import contained_errors

FOLDER = Path(__file__).parents[1] / "released"
RELEASES = sorted(
    (path.name.removeprefix("replay-").removesuffix(".cbor.xz") for path in FOLDER.glob("replay-*.cbor.xz")),
    key=release_number,
)
# Smaller parts would spend more of their time on the beginnings that days share.
PART_BYTES = 400_000


def path_of(release: str) -> Path:
    return FOLDER / f"replay-{release}.cbor.xz"


@functools.cache
def load(release: str) -> tuple[list, list[bytes]]:
    steps, roots = cbor2.loads(lzma.decompress(path_of(release).read_bytes()))
    return steps, roots


def part_count(release: str) -> int:
    """Go by the file's size, so that collecting the tests need not decode every corpus in every worker."""
    return 1 + path_of(release).stat().st_size // PART_BYTES


def parts(release: str) -> list[list[int]]:
    """Divide the numbers of the steps into parts that consist of whole days."""
    steps, days = load(release)[0], defaultdict(list)
    for number, (day, _, _) in enumerate(steps):
        days[day].append(number)
    found = [[] for _ in range(part_count(release))]
    for numbers in days.values():
        found[sum(map(len, found)) * len(found) // len(steps)] += numbers
    return found


def _with_beginnings(steps: list, numbers: Iterable[int]) -> list[int]:
    needed = set()
    for number in numbers:
        while number not in needed:
            needed.add(number)
            number -= steps[number][1]
    return sorted(needed)


def mismatches(release: str, numbers: Iterable[int] | None = None) -> Iterator[str]:
    """Replay these steps (by default all) and those that lead to them, and describe each that differs from the record.

    Steps that build on one that differs are left out.
    """
    steps, roots = load(release)
    states, calculator = {}, RootCalculator()
    for number in range(len(steps)) if numbers is None else _with_beginnings(steps, numbers):
        (day, distance, content), root = steps[number], roots[number]
        before = states[number - distance] if distance else {}
        after, fault = (None, None) if before is None else _replay(before, content)
        if after is not None and not fault:
            got = b"" if after is before else calculator.root_of(after)
            if got != root:
                keys = " ".join(sorted(key for key in {*before, *after} if before.get(key) != after.get(key)))
                fault = (
                    f"{_describe(content)}: expected state root {root.hex() or 'unchanged'}, "
                    f"got {got.hex() or 'unchanged'} after writing {keys or 'nothing'}"
                )
        states[number] = None if fault else after
        if fault:
            yield f"release {release}, day {day!r}, step {number}, {fault}"


def _replay(before: dict[str, bytes], content) -> tuple[dict[str, bytes] | None, str | None]:
    if isinstance(content, bytes):
        return run_genesis(content), None
    if isinstance(content, dict):
        return changed(before, content), None
    time_ms, height, inputs, recorded = content
    expected = Result(*recorded)
    try:
        with contained_errors.expected(*([Exception] if Outcome.EXECUTION_FAILED in expected.outcomes else [])):
            result, changes = run_block(before, time_ms, height, [Input(*each) for each in inputs])
    except Exception as error:  # the release raised none
        return None, f"{_describe(content)}: raised {error!r}"
    if expected.results is None:
        result = result._replace(results=None)
    if result == expected:
        return changed(before, changes), None
    for index, (then, now) in enumerate(zip(expected.outcomes, result.outcomes, strict=True)):
        if then != now:
            return None, f"{_describe(content, index)}: expected {Outcome(then).fact}, got {Outcome(now).fact}"
    return None, f"{_describe(content)}: expected {expected}, got {result}"


def _describe(content, only: int | None = None) -> str:
    if not isinstance(content, list):
        return "genesis" if isinstance(content, bytes) else "direct write"
    statements = [
        f"statement {index} {kind} by {iss} on {sub} {cbor2.loads(payload)!r:.300}"
        for index, (kind, iss, sub, _, _, _, payload, *_) in enumerate(content[2])
        if only in (None, index)
    ]
    return ", ".join([f"block {content[1]} at {content[0]} ms", *statements[:3]])
