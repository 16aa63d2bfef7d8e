"""Simulates both authorities' operators, who create validators and sign and submit membership changes.

They derive each register from the changes that they signed. If the network applies a change wrongly, it refuses the
next one.
"""

import asyncio
import time
from collections.abc import Iterable
from typing import Any, Final

import grpc

from comity._api.proto import validator_pb2
from comity._ledger.algorithms import PrivateKey
from comity._ledger.tlog.entry import Genesis
from comity._ledger.tlog.membership import MembershipRegister, Step
from comity._ledger.tlog.signed_changes import sign_change
from comity._nodes.config import load_validator_config
from comity._nodes.registrar.membership import RETRYABLE_REFUSALS
from comity._nodes.setup.provisioning.new_validator import NewValidator, ValidatorAddresses, make_new_validator
from tests.chaos.cluster import BASE_PORT, Cluster
from tests.support.harnesses.validator_processes import ValidatorClient

CHANGE_TIMEOUT_S: Final = 60.0
CALL_TIMEOUT_S: Final = 15.0
PAUSE_S: Final = 0.3
# Answers after which the same change is handed in again.
NOT_YET: Final = frozenset(RETRYABLE_REFUSALS)


class ChangeFailed(Exception):
    """A change that both authorities signed was refused, or not committed in time."""


class ChaosOperators:
    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        network = cluster.network
        self._genesis = Genesis.decode(network.genesis.read_bytes())
        self._registrars = [
            PrivateKey.from_pem(authority.key("registrar").read_bytes()) for authority in network.authorities
        ]
        self.register = MembershipRegister.of_genesis(self._genesis)
        self._notes: list[bytes] = []

    def make(self, name: str, like: str, party: str | None = None, *, to_stay: bool = False) -> NewValidator:
        """Create a new validator's folder on its own machine, ready to start. `party` names a neutral party."""
        cluster = self._cluster
        network = cluster.network
        authority = next(item for item in network.authorities if item.name == cluster.authority_of(like))
        made = make_new_validator(
            network.directory / "validators" / name,
            name=name,
            like=load_validator_config(cluster.config_of(like)),
            authority_directory=authority.directory if party is None else authority.directory.parent / party,
            party=party,
            addresses=ValidatorAddresses(name, BASE_PORT, BASE_PORT + 1, BASE_PORT + 2, "0.0.0.0"),
            notes=self._notes,
            like_address=next(item.peer_address for item in network.validators if item.name == like),
        )
        cluster.add_newcomer(made, to_stay=to_stay)
        return made

    def change(self, through: Iterable[str], *steps: Step) -> None:
        """Sign a change with both registrars' keys, and submit it to the validators until it is committed."""
        change = self.register.change(steps)
        note = change.text().encode()
        for key in self._registrars:
            note = sign_change(note, key, self._genesis)
        asyncio.run(self._hand_in(list(through), note, [step.line() for step in steps]))
        self._notes.append(note)
        self.register = self.register.after(change)

    async def _hand_in(self, through: list[str], note: bytes, what: list[str]) -> None:
        deadline_s, attempt, said = time.monotonic() + CHANGE_TIMEOUT_S, 0, ""
        while time.monotonic() < deadline_s:
            name = through[attempt % len(through)]
            attempt += 1
            try:
                reply = await self._submit(name, note)
            except grpc.aio.AioRpcError as error:
                said = f"{name}: {error.code().name}"
            else:
                if reply.state == "committed":
                    return
                said = f"{name}: {reply.state} {reply.code} {reply.detail}"
                if reply.state == "refused" and reply.code not in NOT_YET:
                    raise ChangeFailed(f"{what} was refused: {said}")
            await asyncio.sleep(PAUSE_S)
        raise ChangeFailed(f"{what} was not committed within {CHANGE_TIMEOUT_S:.0f} s; last: {said}")

    async def _submit(self, name: str, note: bytes) -> Any:
        async with ValidatorClient(self._cluster.network, name) as client:
            return await client.stub.ChangeMembership(
                validator_pb2.MembershipSubmission(change=note), timeout=CALL_TIMEOUT_S
            )
