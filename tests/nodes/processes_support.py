"""Submits statements to validator processes, retrying until they are accepted."""

from __future__ import annotations

from comity.ledger.statement import Statement
from tests.nodes.network import (
    Client,
)


async def submit_until_accepted(client: Client, statements: list[Statement]) -> None:
    """As a device does: what was not answered with yes is sent again."""
    left = statements
    while left:
        results = await client.submit([statement.raw for statement in left])
        left = [statement for statement, result in zip(left, results, strict=True) if not result.HasField("accepted")]
