"""Calls of a validator's parts, in the form that they had up to release 0.10.0.

Safety checks were optional, and then allowed everything. They are now required arguments, so `mypy` reports any call in
Comity itself that omits one. Execution also maintained each index itself.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from comity.compat._aliases import adapts

_Current = Callable[..., Any]


async def _always_confirmed() -> None:
    """Confirm immediately, as for a ledger with no other writer."""


@adapts("comity._nodes.validator.execution.executor:BlockProcessor.__init__")
def _block_processor(
    current: _Current,
    self: Any,
    chain: Any,
    store: Any,
    checks: Any,
    cosigner: Any,
    records: Any,
    log_index: Any,
    *,
    may_cosign: Any = lambda: True,
    permits: Any = lambda _: True,
    clock_doubt: Any = lambda: None,
    metrics: Any,
    state_lists: Any = None,
    **others: Any,
) -> None:
    from comity._nodes.validator.indexes.block_indexes import Indexes

    indexes = Indexes(records, log_index, state_lists, metrics)
    safety_checks = {"may_cosign": may_cosign, "permits": permits, "clock_doubt": clock_doubt}
    current(self, chain, store, checks, cosigner, indexes, metrics=metrics, **safety_checks, **others)


_APPLY_LOOP = "comity._nodes.validator.execution.apply_loop:ApplyLoop"


@adapts(f"{_APPLY_LOOP}.__init__")
def _apply_loop(
    current: _Current, self: Any, ordering: Any, execution: Any, checks: Any, log_index: Any, **others: Any
) -> None:
    from comity._nodes.validator.indexes.upkeep import IndexUpkeep

    current(self, ordering, execution, checks, **others)
    self._upkeep = IndexUpkeep(self, log_index)


class _UpkeepMethod(property):
    """A method of the apply loop that has moved to its `IndexUpkeep`."""

    def __init__(self, name: str) -> None:
        super().__init__()
        self._name = name

    def __get__(self, instance: Any, owner: type | None = None) -> Any:
        from comity._nodes.validator.indexes.upkeep import IndexUpkeep

        return getattr(IndexUpkeep if instance is None else instance._upkeep, self._name)


for _method in ("keep_index", "keep_lists", "list_deferred_records", "list_waiting", "summarise_dwell_times"):
    adapts(f"{_APPLY_LOOP}.{_method}")(_UpkeepMethod(_method))


@adapts("comity._nodes.validator.intake.submissions:SubmissionHandler.__init__")
def _submission_handler(
    current: _Current,
    self: Any,
    chain: Any,
    checks: Any,
    proposals: Any,
    rejections: Any,
    metrics: Any,
    readiness: Any,
    traces: Any = None,
    confirm: Any = _always_confirmed,
    budgets: Any = None,
) -> None:
    current(
        self, chain, checks, proposals, rejections, metrics, readiness, confirm=confirm, traces=traces, budgets=budgets
    )


@adapts("comity._nodes.validator.finality.proof_service:ProofService.__init__")
def _proof_service(
    current: _Current,
    self: Any,
    chain: Any,
    final_state: Any,
    attesting: Any,
    further: Any = None,
    *,
    is_current: Any = lambda _: True,
    trust_file: Any = bytes,
) -> None:
    current(self, chain, final_state, attesting, further, is_current=is_current, trust_file=trust_file)
