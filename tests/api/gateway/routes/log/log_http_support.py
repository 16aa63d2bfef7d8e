"""Appends statements to the test log, for tests of the log routes."""

from tests.support.gateway.fake_validator import signed_statement
from tests.support.harnesses.served_gateway import ServedGateway


async def grow(running: ServedGateway, statements: int) -> None:
    for _ in range(statements):
        running.ledger.append(signed_statement().raw)
    running.ledger.finalise()
    for _ in range(200):
        response = await running.http.get("/v1/checkpoint")
        if response.status_code == 200 and response.json()["size"] == running.ledger.final_size:
            return
    raise AssertionError("the gateway did not follow")
