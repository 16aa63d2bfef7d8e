"""Version 5 of `governance`: the corridor is a parameter.

A proposal can set `corridor` (`contracts.kernel.corridor`), whose text is longer than earlier versions allow. When it
takes effect it also writes `posts` and `zones`, and no proposal can change those on their own any more.
"""

from __future__ import annotations

from dataclasses import replace

from comity._contracts.governance.history.v4 import GOVERNANCE_4, changes_are_possible
from comity._contracts.governance.payloads import SCHEMAS_5
from comity._contracts.governance.rules.corridor import corridor_stays_consistent
from comity._contracts.kernel.machine import Transition


def _upgraded(row: Transition) -> Transition:
    return replace(row, guards=(*row.guards, corridor_stays_consistent)) if changes_are_possible in row.guards else row


_PROPOSAL, _NOTES = GOVERNANCE_4.machines
GOVERNANCE_5 = replace(
    GOVERNANCE_4,
    version=5,
    schemas={**GOVERNANCE_4.schemas, **SCHEMAS_5},
    machines=(
        replace(_PROPOSAL, transitions={key: _upgraded(row) for key, row in _PROPOSAL.transitions.items()}),
        _NOTES,
    ),
)
