"""Writes a release's corpus: `day_selection.py CAPTURE OUTPUT EARLIER_CORPUS...`, run with the release's own code.

The candidates are the blocks of the release's tests, the days of earlier corpora under the new versions, random days,
and a long silence in every state. It keeps every block that first showed some behaviour, with the blocks that lead to
it, and some random days whole. Up to `MAX_STEPS` it then adds whole tests, the shortest first, because these hold the
boundary values.

It fails if the release raises an error on any block, except in the few cases that `block_tree` explains.
"""

import lzma
import pickle
import sys
from collections import defaultdict, deque
from pathlib import Path

import cbor2
from block_runner import Input, RootCalculator, changed
from block_tree import BlockTree, Step
from new_versions import IN_FORCE
from random_days import RandomDays, missing_rows

SEED = 1
MAX_STEPS = 25_000
RANDOM_DAYS = 600
WHOLE_RANDOM_DAYS = 40
MAX_STEP_BYTES = 40_000
MAX_DEPTH = 150
# Larger records take longer to replay than all the rest of a corpus.
MAX_RECORD_BYTES = 100_000
DAY_MS = 86_400_000


def captured_tree(capture: Path) -> BlockTree:
    records, geneses, blocks = pickle.loads(capture.read_bytes())
    tree = BlockTree()
    for encoded, test in geneses.items():
        tree.genesis(test, encoded)
    first, recent = tree.steps[:3], deque(maxlen=8)
    for test, numbers, time_ms, height, inputs in blocks:
        before = tree.reach(test, dict(map(records.__getitem__, numbers)), [*recent, *first])
        recent.append(tree.block(test, before, time_ms, height, tuple(inputs)) or before)
    return tree


def add_earlier_days(tree: BlockTree, corpus: Path) -> None:
    """Play an earlier corpus with the new versions in force. Tests try an inherited rule under one version only."""
    steps: list[Step | None] = []
    for day, distance, content in cbor2.loads(lzma.decompress(corpus.read_bytes()))[0]:
        name, parent = f"{day.replace('::', ' ')}, under the new versions", steps[-distance] if distance else None
        if not distance:
            parent, content = tree.genesis(name, content), {}
        if parent is None or max(map(len, parent.state.values())) > MAX_RECORD_BYTES:
            steps.append(None)
        elif isinstance(content, dict):
            patch = {key: value for key, value in content.items() if value is not None or key in parent.state}
            # The patch was made for the state that the old versions had left, and the new ones may have left another.
            is_foreign = not all(key.startswith(("contract/", "parameter/")) for key in patch)
            state = changed(parent.state, patch | IN_FORCE)
            steps.append(tree.reach(name, state, [parent], has_foreign_records=is_foreign))
        else:
            steps.append(tree.block(name, parent, *content[:2], tuple(Input(*each) for each in content[2])))


def add_silences(tree: BlockTree) -> None:
    """Let time pass after each kind of accepted statement, for the deadlines and for giving a movement up."""
    last, giving_up = {}, {}
    for step in tree.steps:
        if step.inputs and step.result.outcomes[-1] == 0:
            given = step.inputs[-1]
            last.setdefault((given.kind, str((step.result.results or [[0]])[-1][1:])), step)
            if given.kind == "escort.give_up":
                giving_up.setdefault(given.iss, given)
    for (kind, _), step in last.items():
        tree.block("a long silence", step, step.time_ms + 400 * DAY_MS, step.height + 1, ())
        for given in giving_up.values() if kind.startswith("escort.") else ():
            inputs = (given._replace(sub=step.inputs[-1].sub, id=None),)
            tree.block("a long silence", step, step.time_ms + 15 * DAY_MS, step.height + 1, inputs)


def _size(step: Step) -> int:
    return sum(len(each.payload) for each in step.inputs) + sum(
        len(each or b"") for each in (step.patch or {}).values()
    )


def select(tree: BlockTree, budget: int) -> list[Step]:
    kept: set[Step] = set()

    def keep(step: Step | None) -> None:
        while step is not None and step not in kept:
            kept.add(step)
            step = step.parent

    days = defaultdict(list)
    for step in tree.steps:
        days[step.day].append(step)
        if step.is_novel:
            keep(step)
    sys.stdout.write(f"{len(kept)} of {len(tree.steps)} steps are needed for coverage\n")
    for number in range(WHOLE_RANDOM_DAYS):
        for step in days[f"random day {number}"]:
            keep(step)
    tests = (steps for day, steps in days.items() if "::" in day)
    for steps in sorted(tests, key=lambda steps: sum(step not in kept for step in steps)):
        for step in steps:
            if len(kept) < budget and _size(step) <= MAX_STEP_BYTES and len(step.path()) <= MAX_DEPTH:
                keep(step)
    return [step for step in tree.steps if step in kept]


def _short(given: Input) -> list:
    return list(given[:7] if Input(*given[:7]) == given else given)


def encode(steps: list[Step]) -> bytes:
    """Encode the steps in the format that `tests.contracts.replay.corpus` describes."""
    numbers, roots, rows, root_list = {}, RootCalculator(), [], []
    for number, step in enumerate(steps):
        numbers[step], parent = number, step.parent
        if parent is None:
            content = step.genesis
        elif step.patch is not None:
            content = step.patch
        else:
            content = [step.time_ms, step.height, [_short(each) for each in step.inputs], list(step.result)]
        rows.append([step.day, number - numbers.get(parent, number), content])
        root_list.append(b"" if parent and step.state is parent.state else roots.root_of(step.state))
    return lzma.compress(cbor2.dumps([rows, root_list]), preset=9 | lzma.PRESET_EXTREME)


def main(capture: str, output: str, *earlier: str) -> None:
    tree = captured_tree(Path(capture))
    for corpus in earlier:
        add_earlier_days(tree, Path(corpus))
    days = RandomDays(tree, SEED)
    for number in range(RANDOM_DAYS):
        days.day(f"random day {number}")
    add_silences(tree)
    days.fill_rows()
    steps = select(tree, MAX_STEPS)
    size = Path(output).write_bytes(encode(steps))
    sys.stdout.write(f"{output}: {len(steps)} steps, {size} bytes; {len(missing_rows(tree))} table rows not taken\n")
    for reason, count in tree.left_out.most_common():
        sys.stdout.write(f"left out, {count} times: {reason}\n")
    for step in tree.known_errors:
        kinds = " ".join(each.kind for each in step.inputs)
        sys.stdout.write(f"recorded as execution_failed, for a number beyond 64 bits: {kinds} in {step.day}\n")


if __name__ == "__main__":
    main(*sys.argv[1:])
