"""Constructors whose safety checks were optional up to release 0.10.0, and then allowed everything.

The checks are now required arguments, so `mypy` reports any call in Comity itself that omits one.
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
    **others: Any,
) -> None:
    safety_checks = {"may_cosign": may_cosign, "permits": permits, "clock_doubt": clock_doubt}
    current(self, chain, store, checks, cosigner, records, log_index, **safety_checks, **others)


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
