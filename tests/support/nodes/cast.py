"""The participants of the contract tests' corridor, on a real network."""

import asyncio
import secrets
import time
from typing import Any

from comity._ledger.algorithms import PrivateKey
from comity._ledger.statement import Statement, sign_statement
from tests.support.contracts import corridor as c
from tests.support.harnesses.validator_processes import ValidatorClient, ValidatorProcesses, all_final, required_binding


class Cast:
    """Everybody of the contract tests' corridor, on a real network: each signs with a key of its own."""

    def __init__(self, processes: ValidatorProcesses) -> None:
        self.network = processes.network
        self.keys = {name: PrivateKey.generate() for name in c.CAST}
        for authority in self.network.authorities:
            registrar = PrivateKey.from_pem(authority.key("registrar").read_bytes())
            self.keys[f"{authority.name}/registrar"] = registrar

    def sign(self, kind: str, iss: str, sub: str, payload: Any) -> Statement:
        return sign_statement(
            self.keys[iss],
            kind=kind,
            iss=iss,
            sub=sub,
            iat_s=int(time.time()),
            cti=secrets.token_bytes(16),
            payload=payload,
            genesis_sha256=required_binding(self.network),
        )

    async def play(self, *statements: Statement) -> None:
        """Hand them in one after the other, and wait until all are final."""
        async with ValidatorClient(self.network, "kz-kgd-1") as client:
            for statement in statements:
                (result,) = await client.submit([statement.raw])
                assert result.WhichOneof("outcome") == "accepted", (statement.kind, result)
        for name in ("kz-kgd-1", "cn-gacc-1"):
            await all_final(self.network, name, [statement.id for statement in statements])

    async def start_a_movement(self) -> list[Statement]:
        enrolments = [
            self.sign(
                "registry.enrol", by, name, c.with_steps({"key": self.keys[name].public.cose_key, "roles": list(roles)})
            )
            for name, (by, roles) in c.CAST.items()
        ]
        declaring = [
            self.sign(f"declaration.{event}", by, c.UCR, what) for event, by, what in c.NAMED_DECLARATION_STEPS
        ]
        escorting = [self.sign(f"escort.{event}", by, c.MRN, what) for _, event, by, what in c.ESCORT_STEPS[:4]]
        statements = [*enrolments, *declaring, *escorting]
        await self.play(*statements)
        # A pass is as of a whole second, and names only the keys that were valid when that second began.
        await asyncio.sleep(1)
        return statements
