"""The log's side of the `add-checkpoint` messages that it exchanges with a third-party witness (C2SP tlog-witness).

A request is an old size, the consistency proof from that size, an empty line and the checkpoint. Responses are
size-limited, and one that the protocol does not allow raises `Malformed`.

The caller does the HTTP exchange and verifies the cosignatures.
"""

from collections.abc import Sequence

from comity._ledger.errors import Malformed, Misuse
from comity._ledger.merkle import HASH_BYTES, MAX_TREE_SIZE
from comity._ledger.tlog.note import NoteSignature, encode_base64, parse_decimal, parse_note

SIZE_CONTENT_TYPE = "text/x.tlog.size"
MAX_PROOF_LINES = 63
MAX_ANSWER_BYTES = 256 * 1024
_ANY_TEXT = b"checkpoint\n\n"


def add_checkpoint_request(old_size: int, consistency: Sequence[bytes], note: bytes) -> bytes:
    """Return the request body for cosigning a checkpoint note, for a witness that knows the log up to `old_size`."""
    if not 0 <= old_size <= MAX_TREE_SIZE or (old_size == 0 and consistency):
        raise Misuse(f"invalid witness request: old size {old_size}, {len(consistency)} hashes")
    if len(consistency) > MAX_PROOF_LINES or any(len(value) != HASH_BYTES for value in consistency):
        raise Misuse(f"consistency proof: expected at most {MAX_PROOF_LINES} hashes of {HASH_BYTES} bytes")
    lines = [f"old {old_size}", *map(encode_base64, consistency)]
    return ("\n".join(lines) + "\n\n").encode() + note


def parse_witness_size(body: bytes) -> int:
    """Parse a witness's 409 response: the tree size that it cosigned last."""
    if not body.endswith(b"\n") or len(body) > MAX_ANSWER_BYTES:
        raise Malformed("bad_witness_answer", f"expected a size and a newline, got {body[:40]!r}")
    try:
        return parse_decimal(body[:-1].decode("ascii"), "size of a witness", MAX_TREE_SIZE)
    except (UnicodeDecodeError, Malformed) as error:
        raise Malformed("bad_witness_answer", f"expected a size and a newline, got {body[:40]!r}") from error


def parse_witness_lines(body: bytes) -> tuple[NoteSignature, ...]:
    """Parse the signature lines (one or more) of a witness's response."""
    if len(body) > MAX_ANSWER_BYTES - len(_ANY_TEXT):
        raise Malformed("bad_witness_answer", f"response is too large: expected at most {MAX_ANSWER_BYTES} bytes")
    if b"\n\n" in body:
        raise Malformed("bad_witness_answer", "expected only signature lines")
    try:
        return parse_note(_ANY_TEXT + body).signatures
    except Malformed as error:
        raise Malformed("bad_witness_answer", f"expected signature lines: {error.args[0]}") from error
