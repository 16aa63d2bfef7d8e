"""Keys, a policy and a reference witness for tests of extra cosignatures."""

from dataclasses import dataclass
from hashlib import sha256

from comity._ledger.merkle import verify_consistency
from comity._ledger.tlog.checkpoint import parse_checkpoint
from comity._ledger.tlog.cosignature import MlDsaCosigner, cosign
from comity._ledger.tlog.note import (
    COSIGNATURE_V1,
    NoteSigner,
    decode_base64,
    format_signature,
    format_vkey,
    parse_note,
)
from comity._nodes.validator.finality.witness_client import WitnessResponse
from tests.support.harnesses.toy_chain import ToyChain

NOW_S = 1_795_400_000
URL = "https://witness.example/w1"
THIRD = NoteSigner(sha256(b"a third party's witness").digest())
PQ = {name: MlDsaCosigner(sha256(name.encode()).digest()) for name in ("kz-kgd-1", "cn-gacc-1")}


def further_policy(world: ToyChain, quorum: str = "all") -> bytes:
    lines = [f"witness {name}-pq {format_vkey(key.verifier(name))}" for name, key in PQ.items()]
    lines.append(f"witness w1 {format_vkey(THIRD.verifier('witness.example/w1', COSIGNATURE_V1))} {URL}")
    lines.append(f"group further {quorum} kz-kgd-1-pq cn-gacc-1-pq w1")
    lines.append("group everybody all both further")
    return world.policy().replace(b"quorum both\n", "\n".join([*lines, "quorum everybody\n"]).encode())


@dataclass
class HonestWitness:
    """An independent implementation of the witness specification. It stores one tree size and root."""

    size: int = 0
    root: bytes = b""
    requests: int = 0
    fails: WitnessResponse | None = None

    def __call__(self, url: str, body: bytes) -> WitnessResponse:
        assert url == URL + "/add-checkpoint"
        self.requests += 1
        if self.fails is not None:
            return self.fails
        head, _, note = body.partition(b"\n\n")
        old, *proof = head.decode().split("\n")
        checkpoint = parse_checkpoint(parse_note(note).text)
        old_size = int(old.removeprefix("old "))
        if old_size > checkpoint.size:
            return WitnessResponse(400, "text/plain", b"")
        if old_size != self.size or (old_size == checkpoint.size and checkpoint.root != self.root):
            return WitnessResponse(409, "text/x.tlog.size", b"%d\n" % self.size)
        if old_size:
            hashes = [decode_base64(line, "hash") for line in proof]
            verify_consistency(old_size, self.root, checkpoint.size, checkpoint.root, hashes)
        self.size, self.root = checkpoint.size, checkpoint.root
        line = cosign(THIRD, "witness.example/w1", checkpoint, NOW_S)
        return WitnessResponse(200, "text/plain", format_signature(line).encode())


def finalise(world: ToyChain) -> int:
    world.chain.put_cosigned(world.chain.size, world.note())
    return world.chain.size


def keys_of(name: str) -> list[MlDsaCosigner]:
    return [PQ[name]] if name in PQ else []
