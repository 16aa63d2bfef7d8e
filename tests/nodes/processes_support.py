"""Submits statements to validator processes, retrying until they are accepted."""

from comity._ledger.statement import Statement
from tests.support.harnesses.validator_processes import ValidatorClient


async def submit_until_accepted(client: ValidatorClient, statements: list[Statement]) -> None:
    """Submit statements and resend those that were not accepted, as a device does."""
    left = statements
    while left:
        results = await client.submit([statement.raw for statement in left])
        left = [statement for statement, result in zip(left, results, strict=True) if not result.HasField("accepted")]
