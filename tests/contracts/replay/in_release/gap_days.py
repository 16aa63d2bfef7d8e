"""Adds days for the transitions and rejections that a corpus lacks: `gap_days.py CORPUS`, run with the release's code.

Tests try most rejections under one version only, so this repeats their days under the other versions. It also lets
time pass in every state, for the deadlines and for the transitions that need a long silence.
"""

from __future__ import annotations

import lzma
import sys
from collections import defaultdict
from pathlib import Path

import cbor2
from block_runner import CONTRACTS, Input, cbor, changed, execute, run_block, run_genesis
from block_tree import Step
from day_selection import encode

TRIES = 4
MAX_DEPTH = 200
# Larger records take longer to replay than all the rest of a corpus.
MAX_RECORD_BYTES = 100_000
SILENCES_MS = (15 * 86_400_000, 400 * 86_400_000)


def decode(raw: bytes) -> list[Step]:
    steps: list[Step | None] = []
    for day, distance, content in cbor2.loads(lzma.decompress(raw))[0]:
        parent, step = steps[-distance] if distance else None, None
        if not distance:
            step = Step(day, None, run_genesis(content), genesis=content)
        elif parent and isinstance(content, dict):
            step = Step(day, parent, changed(parent.state, content), patch=content)
        elif parent:
            step = _block(day, parent, *content[:2], tuple(Input(*each) for each in content[2]))
        is_large = step and step.result and max(map(len, step.state.values())) > MAX_RECORD_BYTES
        steps.append(None if is_large else step)
    return [step for step in steps if step]


def _block(day: str, parent: Step, time_ms: int, height: int, inputs: tuple[Input, ...]) -> Step | None:
    try:
        result, changes = run_block(parent.state, time_ms, height, list(inputs))
    except Exception:  # the day does not fit this version
        return None
    return Step(day, parent, changed(parent.state, changes), None, None, time_ms, height, inputs, result)


def _fact(step: Step) -> tuple | None:
    """Return the contract, version, event and outcome of a block's last statement."""
    if not step.inputs:
        return None
    name, _, event = step.inputs[-1].kind.partition(".")
    version = step.state.get(f"contract/{name}")
    return version and (name, cbor.decode(version)[0], event, step.result.outcomes[-1])


def _under(step: Step, name: str, version: int) -> Step | None:
    """Repeat the steps that lead to this one with a version in force from the start."""
    day, forced = f"{step.day} under {name} {version}", {f"contract/{name}": cbor.encode([version])}
    first, *path = step.path()
    here = Step(day, first, changed(first.state, forced), patch=forced)
    for each in path:
        if each.patch is None:
            here = _block(day, here, each.time_ms, each.height, each.inputs)
            if here is None:
                return None
        else:
            patch = {key: value for key, value in {**each.patch, **forced}.items() if value or key in here.state}
            here = Step(day, here, changed(here.state, patch), patch=patch)
    return here


def other_versions(steps: list[Step]) -> list[Step]:
    examples, seen, found = defaultdict(list), set(), []
    for step in steps:
        if fact := _fact(step):
            key = fact[3] or fact[2]  # a rejection, or an accepted event
            seen.add((*fact[:2], key))
            examples[fact[0], key].append(step)
    for (name, key), candidates in examples.items():
        for version in (each for other, each in CONTRACTS if other == name and (name, each, key) not in seen):
            nearest = sorted(candidates, key=lambda step: (abs(_fact(step)[1] - version), len(step.path())))
            for step in nearest[:TRIES]:
                again = _under(step, name, version) if len(step.path()) <= MAX_DEPTH else None
                if again and again.result.outcomes[-1] == step.result.outcomes[-1]:
                    found.append(again)
                    break
    return found


def after_silence(steps: list[Step]) -> list[Step]:
    last, giving_up = {}, {}
    for step in steps:
        if (fact := _fact(step)) and not fact[3]:
            last.setdefault((*fact, str((step.result.results or [[0]])[-1][1:])), step)
            if fact[2] == "give_up":
                giving_up.setdefault(fact[:2], {}).setdefault(step.inputs[-1].iss, step.inputs[-1])
    found = []
    for fact, step in last.items():
        if execute.next_deadline_ms(step.state) is not None:
            found.append(_block("a long silence", step, step.time_ms + SILENCES_MS[1], step.height + 1, ()))
        for given in giving_up.get(fact[:2], {}).values():
            inputs = (given._replace(sub=step.inputs[-1].sub, id=None),)
            found.append(_block("a long silence", step, step.time_ms + SILENCES_MS[0], step.height + 1, inputs))
    return [step for step in found if step]


def main(file: str) -> None:
    steps = decode(Path(file).read_bytes())
    added = [*other_versions(steps), *after_silence(steps)]
    kept = dict.fromkeys([*steps, *(each for step in added for each in step.path())])
    size = Path(file).write_bytes(encode(list(kept)))
    sys.stdout.write(f"{file}: {len(added)} more days, {len(kept)} steps, {size} bytes\n")


if __name__ == "__main__":
    main(*sys.argv[1:])
