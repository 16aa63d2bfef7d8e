"""Log and witness keys, a policy and a proof builder for tests of proof verification."""

from comity._ledger.algorithms import PrivateKey
from comity._ledger.merkle import leaf_hash, node_hash
from comity._ledger.statement import sign_statement
from comity._ledger.tlog.checkpoint import Checkpoint, checkpoint_body, log_signature
from comity._ledger.tlog.cosignature import cosign
from comity._ledger.tlog.note import COSIGNATURE_V1, ED25519, Note, NoteSigner, format_note, format_vkey
from comity._ledger.tlog.proof import Proof, format_proof

ORIGIN = "comity.example/test"
LOG, OTHER_LOG = NoteSigner.generate(), NoteSigner.generate()
WITNESSES = {name: NoteSigner.generate() for name in ("kz-kgd-1", "kz-kgd-2", "cn-gacc-1", "cn-gacc-2")}
STATEMENT = sign_statement(
    PrivateKey.generate(),
    kind="declaration.lodge",
    iss="kz/declarant",
    sub="UCR-1",
    iat_s=1_700_000_000,
    cti=bytes(16),
    payload={},
).raw
POLICY = (
    f"log {format_vkey(LOG.verifier(ORIGIN, ED25519))}\n"
    + "".join(f"witness {n} {format_vkey(k.verifier(n, COSIGNATURE_V1))}\n" for n, k in WITNESSES.items())
    + "group kz any kz-kgd-1 kz-kgd-2\ngroup cn any cn-gacc-1 cn-gacc-2\ngroup both all kz cn\nquorum both\n"
).encode()


def proof_of(statement: bytes, cosigners: tuple[str, ...], log: NoteSigner = LOG) -> bytes:
    sibling = leaf_hash(b"genesis")
    checkpoint = Checkpoint(ORIGIN, 2, node_hash(sibling, leaf_hash(statement)))
    lines = [log_signature(log, checkpoint)]
    lines += [cosign(WITNESSES[name], name, checkpoint, 1_700_000_001) for name in cosigners]
    return format_proof(Proof(1, (sibling,), format_note(Note(checkpoint_body(checkpoint), tuple(lines)))))
