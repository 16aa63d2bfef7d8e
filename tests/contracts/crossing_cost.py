"""Runs as many crossings as standard input requests under one version of `escort`, and reports their cost.

`bench_versions` also runs this in the tree of an earlier release, so it is self-contained and imports the contracts
by either release's names.
"""

import json
import sys
import time
from collections import defaultdict
from typing import Any

TREE, VERSION, LIBRARIES = sys.argv[1], int(sys.argv[2]), sys.argv[3]
sys.path[:0] = [TREE, LIBRARIES]

from tests.support.contracts import corridor as c  # noqa: E402

execute: Any = sys.modules.get("comity._contracts.execute") or sys.modules["contracts.execute"]
POSITIONS = 8  # a crossing has about twenty statements, most of them positions


def crossing(took_us: dict[str, list[float]]) -> None:
    ledger = c.to_declaration(c.MemoryLedger.of_corridor().under("escort", VERSION), "recognise")
    whole = 0.0
    for _, event, iss, payload in c.ESCORT_STEPS:
        for _ in range(POSITIONS if event == "position" else 1):
            statement = c.fake_statement(f"escort.{event}", iss, c.MRN, payload, ledger.now_ms // 1000)
            started = time.thread_time_ns()
            execution = execute.BlockExecution(ledger.state, ledger.now_ms, ledger.height)
            execution.begin()
            outcome = execution.execute(statement, lambda statement, key: None)  # signatures cost the same
            changes = execution.changes
            spent_us = (time.thread_time_ns() - started) / 1000
            if not outcome.accepted:
                raise SystemExit(f"not what was to be measured: {event} was {outcome.fact}")
            ledger.state.write(changes)
            ledger.height += 1
            ledger.now_ms += 1000
            took_us[event].append(spent_us)
            whole += spent_us
    took_us["whole crossing"].append(whole)


for line in sys.stdin:
    measured: dict[str, list[float]] = defaultdict(list)
    for _ in range(int(line)):
        crossing(measured)
    print(json.dumps(measured), flush=True)  # noqa: T201
