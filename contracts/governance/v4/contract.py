"""Version 4 of `governance` has the transitions of version 3.

While it is in force, `contracts.governance.v4.binding` applies to the statements of every contract, and the parameter
`bound_roles` can be governed.
"""

from __future__ import annotations

from dataclasses import replace

from comity.contracts.governance.v1_3.contract import GOVERNANCE_3

GOVERNANCE_4 = replace(GOVERNANCE_3, version=4)
