"""Processor time of the contracts for the statements of the throughput benchmark, by set of versions.

`python -m tests.contracts.bench_workload` runs the sets in turns in one process, so that the machine's load affects
all alike, and prints microseconds a statement and ratios to the versions of release 0.2.0. Each block has one statement
of every truck. The time includes encoding and hashing what a block writes, and leaves out signatures.
"""

import sys
import time
from collections import Counter
from hashlib import sha256

from comity._contracts.catalogue import default_versions
from comity._contracts.execute import BlockExecution
from tests.support.contracts import corridor as c
from tests.support.load import workload

NAMES = ("kz-kgd", "cn-gacc")
LANES, PASSES = 40, 8
VERSIONS = {
    "0.2.0": {"registry": 3, "declaration": 2, "escort": 3, "governance": 3},
    "0.3.0": {**default_versions(), "escort": 4, "declaration": 3, "document": 1},
    "newest": default_versions(),
}


class Network:
    def __init__(self, versions):
        self.ledger, self.keys = c.MemoryLedger.of_corridor(), dict(c.KEYS)
        self.ledger.now_ms = c.NUMBERS_MS
        self.took_ns, self.counts, self.written = Counter(), Counter(), Counter()
        for name, version in versions.items():
            self.ledger.under(name, version)
        for side, country in enumerate(("kz", "cn")):
            roles = {f"{country}/declarant/d-1": "declarant", f"{country}/carrier/c-1": "carrier"}
            roles |= {f"{country}/lane/g-{number}": "terminal" for number in range(workload.GATES)}
            roles |= {workload.truck_of(lane): "truck" for lane in range(side, LANES, 2)}
            for name, role in roles.items():
                self.keys[name] = c.key_of(name)
                enrolment = {"key": self.keys[name].cose_key, "roles": [role]}
                self.ledger.must("registry.enrol", f"{NAMES[side]}/registrar", name, enrolment)

    def block(self, steps):
        ledger, kind = self.ledger, steps[0].kind
        now_s = ledger.now_ms // 1000
        statements = [c.fake_statement(s.kind, s.iss, s.sub, s.payload, now_s, self.keys[s.iss]) for s in steps]
        started = time.thread_time_ns()
        execution = BlockExecution(ledger.state.records, ledger.now_ms, ledger.height)
        outcomes = {execution.execute(each, lambda statement, key: None).fact for each in statements}
        changes = execution.changes
        for key, value in changes.items():
            sha256(key.encode() + (value or b"")).digest()
        self.took_ns[kind] += time.thread_time_ns() - started
        if outcomes != {"accepted"}:
            raise SystemExit(f"not what was to be measured: {kind} was {outcomes}: {execution.detail}")
        self.counts[kind] += len(steps)
        self.written.update(keys=len(changes), bytes=sum(len(value or b"") for value in changes.values()))
        ledger.state.write(changes)
        ledger.height, ledger.now_ms = ledger.height + 1, ledger.now_ms + 1000


def run(networks, passes=PASSES):
    for number in range(passes):
        lanes = [workload._pass(lane, number, NAMES, c.NUMBERS_MS // 1000) for lane in range(LANES)]
        for steps in zip(*lanes, strict=True):
            for network in networks[:: -1 if number % 2 else 1]:
                network.block(steps)


def main():
    networks = [Network(versions) for versions in VERSIONS.values()]
    run(networks)
    count = networks[0].counts.total()
    rows = {kind: [each.took_ns[kind] / n / 1000 for each in networks] for kind, n in networks[0].counts.items()}
    rows["all, us"] = [each.took_ns.total() / count / 1000 for each in networks]
    rows |= {f"{what} written": [each.written[what] / count for each in networks] for what in ("keys", "bytes")}
    sys.stdout.write(f"{'':>22}{''.join(f'{name:>9}' for name in VERSIONS)}  ratios\n")
    for name, values in rows.items():
        ratios = " ".join(f"{each / values[0]:.2f}" for each in values[1:])
        sys.stdout.write(f"{name:>22}{''.join(f'{each:9.1f}' for each in values)}  {ratios}\n")


if __name__ == "__main__":
    main()
