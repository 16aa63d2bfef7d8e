"""The cost of a crossing under one version of `escort` against another, and the size of their rules.

    python -m tests.benchmarks.escort_versions [ROUNDS [OLD NEW]]

Both versions run in one process and alternate crossing by crossing. Every crossing has its own declaration, movement,
container and bolt seal. Each statement is a block of its own, timed in CPU time. `execution` is the contract and the
encoding of its writes. `validator` adds what a validator also does for it: parsing, the signature check, the state map
and the log, in memory. The network and the disk are left out.
"""

import ast
import sys
import time
from collections import defaultdict
from pathlib import Path
from statistics import median

from comity._contracts import escort
from comity._contracts.catalogue import CONTRACTS
from comity._contracts.execute import BlockExecution
from comity._ledger.statement import parse_statement
from tests.support.contracts import corridor as c
from tests.support.contracts.today import versions_with
from tests.support.harnesses.signed_chain import SignedChain, check_signature

POSITIONS = 8  # on each leg


def _renamed(value, names):
    if isinstance(value, dict):
        return {key: _renamed(each, names) for key, each in value.items()}
    return [_renamed(each, names) for each in value] if isinstance(value, list) else names.get(value, value)


def cross(ledger, number, took_us):
    """Take one truck across, and add the times of its statements by event."""
    names = {c.UCR: c.make_ucr(number), c.BOX: c.make_container(number), c.SEAL: f"HS{number:08}"}
    c.to_declaration_of(ledger, names[c.UCR], [names[c.BOX]], number)
    spent, chain = defaultdict(float), ledger.chain
    for _, event, iss, payload in c.ESCORT_STEPS:
        for _ in range(POSITIONS if event == "position" else 1):
            raw = ledger.sign(f"escort.{event}", iss, c.make_mrn(number), _renamed(payload, names)).raw
            ledger.time_ms += 1000
            received = time.thread_time_ns()
            statement = parse_statement(raw)
            check_signature(statement, c.KEYS[iss])
            checked = time.thread_time_ns()
            execution = BlockExecution(chain.state, ledger.time_ms, chain.height + 1)
            outcome = execution.execute(statement, lambda statement, key: None)
            changes = execution.changes
            executed = time.thread_time_ns()
            chain.append_block(chain.applied + 1, ledger.time_ms, "kz-kgd-1", [statement], changes)
            appended = time.thread_time_ns()
            if not outcome.accepted:
                raise SystemExit(f"not what was to be measured: {event} was {outcome.fact}")
            spent[event] += (executed - checked) / 1000
            spent["execution"] += (executed - checked) / 1000
            spent["validator"] += (appended - received) / 1000
    for name in sorted(spent, key=lambda name: name in ("execution", "validator")):
        took_us[name].append(spent[name])
    return len(chain.state.get(f"escort/{c.make_mrn(number)}"))


def _is_rule(node):
    return isinstance(node, ast.stmt) and not isinstance(node, ast.Import | ast.ImportFrom)


def size_of(version):
    contract = CONTRACTS["escort", version]
    rows = contract.machines[0].transitions
    folder = Path(escort.__file__).parent / ("v3" if version == 3 else "rules")  # which later versions share
    files = [each for each in folder.glob("*.py") if each.name != "payloads.py"]
    return {
        "lines of rules": sum(len(each.read_text(encoding="utf-8").splitlines()) for each in files),
        "Python statements": sum(_is_rule(node) for each in files for node in ast.walk(ast.parse(each.read_bytes()))),
        "states": len(contract.machines[0].states),
        "events": len(contract.schemas),
        "transitions": len(rows),
        "guards": len({guard.__name__ for row in rows.values() for guard in row.guards}),
    }


def main(rounds=300, old=6, new=7):
    versions = (old, new)
    ledgers, took_us, sizes = {}, {version: defaultdict(list) for version in versions}, {}
    for version in versions:
        ledgers[version] = SignedChain(contracts=versions_with(version))
        ledgers[version].time_ms = c.NUMBERS_MS
    for number in range(1, rounds + 1):
        for version in versions if number % 2 else versions[::-1]:
            record_bytes = cross(ledgers[version], 2 * number + versions.index(version), took_us[version])
            sizes[version] = record_bytes
    rows = {f"{name}, us": [median(took_us[each][name]) for each in versions] for name in took_us[versions[0]]}
    rows["record, bytes"] = [sizes[each] for each in versions]
    rows.update({name: [size_of(each)[name] for each in versions] for name in size_of(versions[0])})
    print(f"{'':>20}{f'escort {old}':>10}{f'escort {new}':>10}{'ratio':>8}")  # noqa: T201
    for name, (before, after) in rows.items():
        print(f"{name:>20}{before:10.0f}{after:10.0f}{after / before:8.2f}")  # noqa: T201


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
