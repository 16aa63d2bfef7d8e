"""State values have a size limit, and no statement can make a block exceed it."""

import pytest

from comity._contracts.execute import BlockExecution, execute_block
from comity._contracts.kernel.outcome import Outcome
from comity._contracts.kernel.working_set import ROOM_FOR_DEADLINES_BYTES, WorkingSet
from comity._ledger.cbor import MAX_CBOR_ITEMS, encode
from comity._ledger.state.statemap import MAX_STATE_KEY_BYTES, MAX_STATE_VALUE_BYTES, check_sizes
from tests.contracts import border as b
from tests.support.contracts import corridor as c

KEY = f"escort/{c.MRN}"
FULL_BYTES = MAX_STATE_VALUE_BYTES - ROOM_FOR_DEADLINES_BYTES


def nearly_full(version: int, free_bytes: int = 40) -> c.MemoryLedger:
    """A movement on the road whose record has room for so many bytes."""
    ledger = b.at("started", version)
    filled = ledger.movement(c.MRN).amended(reason="x" * 900_000)
    missing = FULL_BYTES - free_bytes - len(filled.encode())
    ledger.state.records[KEY] = filled.amended(reason="x" * (900_000 + missing)).encode()
    assert len(ledger.state.records[KEY]) == FULL_BYTES - free_bytes
    return ledger


@pytest.mark.parametrize("version", [1, 2, 3])
def test_a_statement_that_would_overflow_a_record_is_rejected_and_the_next_is_accepted(version: int) -> None:
    ledger = nearly_full(version)
    before = dict(ledger.state.records)
    assert ledger.send("escort.incident", b.TRUCK, c.MRN, {"code": "accident"}) is Outcome.STATE_LIMIT_REACHED
    assert ledger.state.records == before
    assert ledger.send("escort.position", b.TRUCK, c.MRN, {"fix": c.FIX}) is Outcome.ACCEPTED


@pytest.mark.parametrize("version", [1, 2, 3])
def test_a_deadline_finds_room_in_a_full_record(version: int) -> None:
    ledger = nearly_full(version, free_bytes=0)
    assert ledger.pass_time(b.DAY_S) == 1
    assert ledger.movement(c.MRN).state == "overdue"
    check_sizes(KEY.encode(), ledger.state.records[KEY])


def test_only_the_overflowing_statement_of_a_block_is_rejected_and_an_audit_agrees() -> None:
    ledger = nearly_full(3)
    iat_s = ledger.now_ms // 1000 - 600  # late: counted with whoever signed it, if it is accepted
    said = (
        ("escort.position", b.TRUCK, {"fix": c.FIX}),
        ("escort.incident", b.TRUCK, {"code": "accident"}),
        ("escort.control", b.KZ, {"control": "scan", "result": "findings"}),
        ("escort.reach_border", b.TRUCK, {}),
    )
    statements = [c.fake_statement(kind, iss, c.MRN, payload, iat_s) for kind, iss, payload in said]

    def take(execution: BlockExecution) -> list[Outcome]:
        return [execution.execute(each, c.CHECK) for each in statements]

    execution, outcomes, changes = execute_block(ledger.state, ledger.now_ms, ledger.height, take)
    full = Outcome.STATE_LIMIT_REACHED
    assert outcomes == [Outcome.ACCEPTED, full, full, Outcome.ACCEPTED]
    assert execution.late == 2
    assert execution.fits(changes)

    audit = BlockExecution(ledger.state, ledger.now_ms, ledger.height)
    accepted = [each for each, outcome in zip(statements, outcomes, strict=True) if outcome is Outcome.ACCEPTED]
    assert [audit.execute(each, c.CHECK) for each in accepted] == [Outcome.ACCEPTED] * 2
    assert audit.changes == changes


@pytest.mark.parametrize(
    ("key", "row", "fits"),
    [
        ("k" * MAX_STATE_KEY_BYTES, (1,), True),
        ("k" * (MAX_STATE_KEY_BYTES + 1), (1,), False),
        ("检" * (MAX_STATE_KEY_BYTES // 3 + 1), (1,), False),
        ("row", ("x" * (MAX_STATE_VALUE_BYTES - 6),), True),
        ("row", ("x" * (MAX_STATE_VALUE_BYTES - 5),), False),
        # What could be written and never read again.
        ("row", (7,) * (MAX_CBOR_ITEMS - 1), True),
        ("row", (7,) * MAX_CBOR_ITEMS, False),
    ],
)
def test_the_state_accepts_only_values_within_its_limits(key: str, row: tuple[int | str, ...], fits: bool) -> None:
    working = WorkingSet(c.DictState({}))
    working.put(key, row)
    assert working.changes() == {key: encode(row)}
    assert working.fits(working.changes()) is fits


def test_the_findings_of_a_movement_are_limited() -> None:
    ledger = b.at("arrived")
    b.play(ledger, (("unload", b.CN, {"as_declared": False, **b.READ}, "unloaded"),))
    report = {"findings": ["检" * 500] * 20}
    b.play(
        ledger,
        (
            *(("discrepancy", b.CN_SYSTEM, report, "discrepancy"),) * 5,
            ("discrepancy", b.CN_SYSTEM, {"findings": ["one more"]}, "finding_limit_reached"),
            ("undo", b.CN_SYSTEM, {"statement": b.last(ledger), **b.BECAUSE}, "role_not_allowed"),
            ("discharge", b.CN, b.BECAUSE, "discharged"),
        ),
    )
    assert len(ledger.state.records[KEY]) < MAX_STATE_VALUE_BYTES // 2
