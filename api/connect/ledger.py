"""The connector's access to a gateway. Nothing leaves this module unverified, except through `client`."""

from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import Any

from comity._api.client.errors import UntrueAnswer
from comity._api.client.failover import blocking_client_of
from comity._api.client.http import Client, Retry, TokenSigner
from comity._api.client.sender.runtime import run_blocking
from comity._api.client.sender.trust import FollowedTrust
from comity._contracts.catalogue import read_record
from comity._contracts.registry.record import Participant
from comity._ledger.algorithms import PrivateKey
from comity._ledger.binding import genesis_sha256_of
from comity._ledger.errors import Untrue
from comity._ledger.state.status_proof import StatusProof, parse_status_proof, verify_status_proof
from comity._ledger.statement import Statement
from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.policy import Policy, verify_checkpoint
from comity._ledger.tlog.proof import parse_proof, verify_proof
from comity._ledger.tlog.trust import trust_policy

# The records that have status proofs, and their collections at the gateway.
PROVABLE = {"declaration": "declarations", "escort": "movements", "registry": "participants"}
# Each thread has its own backoff, and must notice a shutdown soon.
_RETRY = Retry(attempts=2, total_pause_s=2.0)


class Ledger:
    """Threads may share it. The trust file follows the signed changes of keys, in memory only."""

    def __init__(self, client: Client, trust: bytes) -> None:
        self.client = client
        self._trust = FollowedTrust(trust)
        self.genesis = trust_policy(trust).genesis
        self.genesis_sha256 = genesis_sha256_of(self.genesis.encode())
        self._newest: tuple[bytes, Checkpoint] | None = None
        self.known_size = 0  # of the largest checkpoint that it has verified

    @classmethod
    def open(
        cls, urls: Sequence[str], trust: bytes, participant: str, key: PrivateKey, ca: Path | None = None
    ) -> Ledger:
        """Connect to any gateway. Raises the client's errors, and Untrue if it serves another ledger."""
        genesis = trust_policy(trust).genesis
        ours = genesis_sha256_of(genesis.encode())
        with blocking_client_of(urls, ca, retry=_RETRY) as plain:
            status = plain.status()
        if status.get("genesis_sha256") not in (None, ours.hex()):
            raise Untrue("other_ledger", f"the gateway serves the ledger {status['genesis_sha256']}, not {ours.hex()}")
        signer = TokenSigner(
            key, participant=participant, origin=genesis.origin, authority=status["authority"], genesis_sha256=ours
        )
        return cls(blocking_client_of(urls, ca, signer=signer, retry=_RETRY), trust)

    @property
    def policy(self) -> Policy:
        return trust_policy(self.trust)

    @property
    def trust(self) -> bytes:
        return self._trust.data

    def verified[T](self, check: Callable[[], T]) -> T:
        """Run a check. If it fails, look for signed changes of keys, and run it once more."""
        try:
            return run_blocking(self._trust.verified(self.client, check))
        except UntrueAnswer as error:
            if isinstance(error.__cause__, Untrue):
                raise error.__cause__ from None
            raise

    def checkpoint(self) -> Checkpoint:
        """Return the gateway's newest checkpoint."""
        note, newest = self.client.checkpoint(further=self._trust.needs_further), self._newest
        if newest is None or newest[0] != note:
            newest = self._newest = note, self.verified(lambda: verify_checkpoint(note, self.policy.present()))
            self.known_size = max(self.known_size, newest[1].size)
        return newest[1]

    def prove(self, statement: Statement, index: int) -> None:
        """Raise Untrue unless the statement is final at this index."""
        proof = parse_proof(self.client.proof(statement.id_hex, further=self._trust.needs_further))
        self.verified(lambda: verify_proof(proof, statement.id, self.policy.present()))
        if proof.index != index:
            raise Untrue("bad_index", f"statement {statement.id_hex}: expected entry {index}, got {proof.index}")

    def record(self, contract: str, subject: str) -> StatusProof:
        """Return a record of one of the `PROVABLE` contracts, as it is now. Raises NotFound if it is hidden."""
        proof = parse_status_proof(self.client.status_proof(PROVABLE[contract], subject))
        self.verified(partial(self._verify_record, proof))
        return proof

    def _verify_record(self, proof: StatusProof) -> None:
        verify_status_proof(proof, self.policy.present())

    def participant(self, participant_id: str) -> Participant:
        raw = self.record("registry", participant_id).value
        if raw is None:
            raise Untrue("not_enrolled", f"{participant_id} is not enrolled")
        record: Any = read_record("registry", raw)[1]
        participant: Participant = record
        return participant


def reads_whole_log(participant: Participant) -> bool:
    """Return whether gateways give this participant every entry."""
    return any(role == "auditor" or role.startswith("customs.") for role in participant.roles)
