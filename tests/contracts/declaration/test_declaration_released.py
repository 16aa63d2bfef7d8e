"""Version 1 of `declaration` behaves as released, because old entries are re-executed under it.

The golden file was written before version 2 existed. It covers every event in every status and recognition state, sent
by every allowed sender and by customs of either side.
"""

import re
from collections.abc import Callable, Iterator, Mapping
from hashlib import sha256
from pathlib import Path

from comity._contracts.declaration.record import declaration_key
from tests.support.contracts import corridor as c
from tests.support.contracts import stages as s

GOLDEN = Path(__file__).parent.with_name("declaration_version_1.golden")
STATEMENT_ID = re.compile(rb"\x58\x20.{32}", re.DOTALL)
EVENTS = {**s.STATUS_EVENTS, **s.RECOGNITION_EVENTS}


def digest(ledger: c.MemoryLedger) -> str:
    raw = ledger.state.records.get(declaration_key(c.UCR), b"")
    return sha256(STATEMENT_ID.sub(b"", raw)).hexdigest()[:16]


def decided(
    at: Callable[[str], c.MemoryLedger], states: tuple[str, ...], events: Mapping[str, s.Event]
) -> Iterator[str]:
    for state in states:
        start = at(state)
        for name, event in events.items():
            before = event.before.get(state, ())
            for sender in dict.fromkeys((*event.senders_at(state), "kz-kgd/officer", "cn-gacc/officer")):
                for steps in ((), before) if before else ((),):
                    ledger = start.copy()
                    for kind, iss, payload in steps:
                        ledger.must(kind, iss, c.UCR, payload)
                    payload = event.payload(ledger) if state != "-" or name == "lodge" else {}
                    outcome = ledger.send(f"declaration.{name}", sender, c.UCR, payload)
                    yield f"{state} {len(steps)} {name} {sender} {outcome.fact} {digest(ledger)}"


def transcript() -> str:
    status = decided(s.declaration_at, s.STATUSES, EVENTS)
    recognition = decided(s.recognition_at, s.RECOGNITIONS, EVENTS)
    return "\n".join((*status, *recognition)) + "\n"


def test_version_1_outcomes_and_writes_match_the_golden_file() -> None:
    assert transcript() == GOLDEN.read_text(encoding="ascii")
