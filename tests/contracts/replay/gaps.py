"""Lists the transitions, deadlines and rejections of released versions that the corpus lacks.

Run `python -m tests.contracts.replay.gaps`.
"""

import sys

from comity._contracts.catalogue import CONTRACTS
from comity._contracts.execute import BlockExecution
from comity._contracts.kernel.machine import refusals
from tests.contracts import frozen
from tests.contracts.replay import corpus


def possible() -> set[tuple[str, int, str, str]]:
    found = set()
    for key in frozen.released():
        contract = CONTRACTS[key]
        found |= {(*key, "deadline", state) for state in (contract.deadlines.rules if contract.deadlines else ())}
        for machine in contract.machines:
            for (state, event), row in machine.transitions.items():
                found.add((*key, "transition", f"{state} {event}"))
                found |= {(*key, "rejection", outcome.fact) for guard in row.guards for outcome in refusals(guard)}
    return found


def replayed() -> set[tuple[str, int, str, str]]:
    found, watched = set(), (BlockExecution._transact.__code__, BlockExecution._fire.__code__)

    def on_return(frame, event, outcome):
        if event == "return" and "contract" in (names := frame.f_locals):
            key = names["contract"].name, names["contract"].version
            if outcome is None:
                found.add((*key, "deadline", names["state"]))
            elif outcome:
                found.add((*key, "rejection", outcome.fact))
            else:
                found.add((*key, "transition", f"{names['state']} {names['event'].name}"))
        return on_return

    def on_call(frame, *_):
        return on_return if frame.f_code in watched else None

    sys.settrace(on_call)
    for release in corpus.RELEASES:
        for mismatch in corpus.mismatches(release):
            sys.exit(mismatch)
    sys.settrace(None)
    return found


def main() -> None:
    wanted, seen = possible(), replayed()
    lines = [" ".join(map(str, each)) for each in sorted(wanted - seen)]
    for kind in ("transition", "deadline", "rejection"):
        of_kind = {each for each in wanted if each[2] == kind}
        lines.append(f"{kind}s replayed: {len(of_kind & seen)} of {len(of_kind)}")
    sys.stdout.write("\n".join(lines) + "\n")


if __name__ == "__main__":
    main()
