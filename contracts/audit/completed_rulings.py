"""Tells whether a statement has completed a joint ruling, under any version of `escort`."""

from typing import Any

from comity._contracts.escort.record import DISPUTED, Movement
from comity._contracts.escort.timeline import Ruling, RulingSignature
from comity._ledger.statement import Statement

RESOLVE = "escort.resolve"


def completed_ruling(record: Movement, statement: Statement, time_ms: int) -> Ruling | None:
    """Return the ruling that has just taken effect on a movement that the statement changed.

    The first of the two signatures is only a proposal, and gives None. Before version 4, the only ruling is the joint
    end of a dispute, and the record does not say who signed first.
    """
    if record.timeline is not None:
        rulings = record.timeline.rulings
        return rulings[-1] if rulings and rulings[-1].signatures[-1].statement == statement.id else None
    if (statement.kind, statement.sub) != (RESOLVE, record.plan.mrn) or record.state == DISPUTED:
        return None
    payload: Any = statement.payload
    signature = RulingSignature("", statement.iss, statement.id, "", payload["reason"])
    return Ruling(payload["decision"], None, None, statement.sub, (signature,), time_ms, time_ms)


def signers_of(ruling: Ruling) -> tuple[str, ...]:
    return tuple(each.by for each in ruling.signatures)


def reasons_of(ruling: Ruling) -> str:
    """Return the distinct reasons that the two officers gave, as codes and in words."""
    texts = (text for *_, code, reason in ruling.signatures for text in (code, reason) if text)
    return "; ".join(dict.fromkeys(texts))
