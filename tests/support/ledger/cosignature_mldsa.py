"""ML-DSA cosigners, a policy that requires them, and a builder for cosigned notes."""

from comity._ledger.tlog.checkpoint import Checkpoint
from comity._ledger.tlog.cosignature import (
    MlDsaCosigner,
)
from comity._ledger.tlog.note import (
    Note,
    format_note,
    format_vkey,
    parse_note,
)
from tests.support.ledger import corridor

PQ_KEYS = {name: MlDsaCosigner(corridor.seed(f"{name} ml-dsa")) for name in ("kz-kgd-1", "cn-gacc-1")}
QUANTUM_SAFE = (
    corridor.policy_text("kz").replace(b"quorum both\n", b"")
    + "".join(
        [
            *(f"witness {name}-pq {format_vkey(key.verifier(name))}\n" for name, key in PQ_KEYS.items()),
            "group pq all kz-kgd-1-pq cn-gacc-1-pq\n",
            "group both-ways all both pq\n",
            "quorum both-ways\n",
        ]
    ).encode()
)


def note_with(*quantum_safe: str, body: Checkpoint = corridor.CHECKPOINT) -> bytes:
    note = parse_note(corridor.cosigned(corridor.CHECKPOINT, "kz-kgd-1", "cn-gacc-1"))
    lines = tuple(PQ_KEYS[name].cosign(name, body, corridor.TIME_S) for name in quantum_safe)
    return format_note(Note(note.text, note.signatures + lines))
