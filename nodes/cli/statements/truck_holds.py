"""This side's part of holding a truck and of lifting the hold, which needs neither the ledger nor the other side."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import click

from comity._api.protocol.lanes import CUSTOMS_HOLD
from comity._contracts.escort.timeline import HELD
from comity._nodes.cli.dry_run import is_dry_run
from comity._nodes.cli.session import Session


def settle_without_ledger(session: Session, kind: str, mrn: str, payload: Mapping[str, Any]) -> bool:
    """Do this side's part of a statement that holds or resumes. Return whether that leaves nothing to sign."""
    from comity._api.client.exchange import NotFound

    is_hold = kind == "escort.incident" and payload.get("code") == CUSTOMS_HOLD
    if is_dry_run() or not (is_hold or kind == "escort.resume"):
        return False
    try:
        view = session.client._view("escort", mrn, 0)
        may_sign = any(offer["kind"] == kind and not offer["refused"] for offer in view["possible"])
        if not is_hold and ((may_sign and HELD in view["record"]["flags"]) or not view.get("hold")):
            _require_answers(mrn, view.get("answer_first", []))
            return False  # the gateway lifts its hold once the ledger has accepted the statement
        if not is_hold and payload.keys() - {"note", "reason", "reason_code"}:
            raise click.UsageError(
                "only this side's hold can be lifted now, and that records no new facts: leave them out"
            )
        session.client._set_truck_hold(mrn, held=is_hold)
    except NotFound:  # an earlier release, or not this gateway's officer: the ledger decides
        return False
    text = f"{mrn}: {'held' if is_hold else 'no longer held'} at this side's lanes"
    if is_hold and may_sign:
        if not session.as_json:
            click.echo(text, err=True)
        return False
    state = view["record"]["state"]
    result = {"subject": mrn, "kind": kind, "statement": None, "index": None, "state": state, "held": is_hold}
    session.show(result, [f"{text}; on the ledger it stays {state}"])
    return True


def _require_answers(mrn: str, findings: list[int]) -> None:
    if findings:
        commands = "".join(f"\n  comity movement answer {mrn} --finding {number}" for number in findings)
        raise click.ClickException(f"lifting the hold would confirm its open findings. Answer them first:{commands}")
