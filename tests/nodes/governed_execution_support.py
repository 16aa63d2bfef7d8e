"""A network with governance enabled, for tests of executing governed changes."""

import secrets
from dataclasses import replace
from pathlib import Path
from typing import Any

from comity._contracts.governance.record import decode_proposal, proposal_key
from comity._ledger.algorithms import EDDSA, PrivateKey
from comity._ledger.archive.export import export_archive
from comity._ledger.statement import Statement, sign_statement
from comity._ledger.tlog.checkpoint import Checkpoint, checkpoint_body
from comity._ledger.tlog.note import Note, format_note
from comity._nodes.validator.execution.executor import Accepted, ExecutedBlock, Rejected
from comity._nodes.validator.ordering.blocks import encode_block
from tests.support.contracts import tales
from tests.support.contracts.corridor import CAST
from tests.support.harnesses.memory_validators import MemoryValidators
from tests.support.harnesses.signed_chain import registrar_of
from tests.support.ledger.policies import policy_text

KZ, CN = "kz-kgd/registrar", "cn-gacc/registrar"


class GovernedValidator:
    """A network with governance from genesis, `registry` version 1, and a Raft log that the test writes."""

    def __init__(self) -> None:
        self.world = MemoryValidators()
        contracts = self.world.genesis.contracts | {"registry": 1}
        self.world.genesis = replace(self.world.genesis, contracts=contracts, parameters={"effect_lead_blocks": 1})
        self.keys = {KZ: self.world.registrars["kz-kgd"], CN: self.world.registrars["cn-gacc"]}
        self.order: list[bytes] = []
        self.node = self.world.node()

    def sign(self, who: str, kind: str, sub: str, payload: dict[str | int, Any]) -> Statement:
        return sign_statement(
            self.keys[who],
            kind=kind,
            iss=who,
            sub=sub,
            iat_s=self.world.time_ms // 1000,
            cti=secrets.token_bytes(16),
            payload=payload,
        )

    def block(self, *statements: Statement) -> ExecutedBlock:
        self.order.append(
            encode_block("cn-gacc-1", self.world.time_ms + len(self.order), [each.raw for each in statements])
        )
        return self.node.execution.execute(len(self.order), self.order[-1], 0)

    def must(self, who: str, kind: str, sub: str, payload: dict[str | int, Any]) -> None:
        executed = self.block(self.sign(who, kind, sub, payload))
        assert isinstance(executed.results[0][1], Accepted), executed.results

    def agree(self, name: str, *changes: dict[str, Any]) -> None:
        self.must(KZ, "governance.propose", name, {"title": "for the test", "changes": list(changes)})
        raw = self.node.chain.state.get(proposal_key(name))
        assert raw is not None
        self.must(CN, "governance.approve", name, {"proposal": decode_proposal(raw).statement})

    def enrol(self) -> None:
        assert isinstance(self.block(self.world.enrol()).results[0][1], Accepted)

    def enrol_with(self, key: PrivateKey, *, refused: bool) -> None:
        self.world.registrars["kz-kgd"] = key
        result = self.block(self.world.enrol()).results[0][1]
        assert isinstance(result, Rejected if refused else Accepted), result

    def upgrade(self) -> None:
        fields = {"name": "registry", "from": 1, "to": 2, "release": "2.0.0"}
        self.agree("kz-kgd/upgrade", {"contract": fields})

    def rotation(self) -> Statement:
        """Return a key rotation that a registrar may perform alone in version 1, but not in version 2."""
        new = PrivateKey.generate(EDDSA).public
        return self.sign(KZ, "registry.rotate", KZ, {"key": new.cose_key})


class GovernedCorridor(GovernedValidator):
    """A governed ledger with the corridor's people enrolled. `contracts` gives the version of each at genesis."""

    def __init__(self, contracts: dict[str, int]) -> None:
        super().__init__()
        self.world.genesis = replace(self.world.genesis, contracts=contracts)
        self.node = self.world.node()
        for name, (_, roles) in CAST.items():
            self.keys[name] = tales.key_of(name)
            enrol: dict[str | int, Any] = {"key": self.keys[name].public.cose_key, "roles": list(roles)}
            self.must(registrar_of(name), "registry.enrol", name, enrol)


def _archive(governed: GovernedValidator, directory: Path) -> Path:
    chain, world = governed.node.chain, governed.world
    checkpoint = Checkpoint(world.genesis.origin, chain.size, chain.root)
    lines = [line for name in ("kz-kgd-1", "cn-gacc-1") for line in world.lines(name, checkpoint)]
    note = format_note(Note(checkpoint_body(checkpoint), tuple(lines)))
    export_archive(chain, directory / "archive", policy_text(world.genesis, "kz-kgd").encode(), note)
    return directory / "archive"
