"""Reads the records that a crossing certificate or a status proof proves under its own tree.

No signature is checked. A verifier has done that before, and a gateway compares the tree with its own log instead.
"""

from typing import NamedTuple

from comity._contracts.escort.record import movement_key
from comity._contracts.proofs.certificate import parse_certificate
from comity._contracts.verdict.remarks import document_row_keys
from comity._ledger.errors import Untrue
from comity._ledger.state.freshness_proof import Records
from comity._ledger.state.stateproof import verify_state_proof
from comity._ledger.state.status_proof import STATUS_START, parse_status_proof, verify_block_record
from comity._ledger.tlog.checkpoint import Checkpoint, parse_checkpoint
from comity._ledger.tlog.entry import BlockRecord
from comity._ledger.tlog.multiproof import verify_multiproof
from comity._ledger.tlog.note import parse_note

_RELATED = ("declaration/", "document/")


class ProvenRecords(NamedTuple):
    """A tree, and records of the state after its last block. A value of None is a proven absence."""

    tree: Checkpoint
    values: Records


def proven_records(data: bytes) -> ProvenRecords:
    """Return the records of a status proof or a certificate, which may have none. Raises Malformed or Untrue."""
    if not data.startswith(STATUS_START):
        return _of_certificate(data)
    proof = parse_status_proof(data)
    verify_block_record(proof, proof.checkpoint)
    verify_state_proof(proof.block.state_root, proof.key, proof.value, proof.state_proof)
    return ProvenRecords(proof.checkpoint, {proof.key: proof.value})


def _of_certificate(data: bytes) -> ProvenRecords:
    certificate = parse_certificate(data)
    tree = parse_checkpoint(parse_note(certificate.checkpoint_note).text)
    verify_multiproof(certificate.leaves(), tree.size, certificate.hashes, tree.root)
    if certificate.record is None:
        return ProvenRecords(tree, {})
    index, last = certificate.entries[-1]
    if index != tree.size - 1 or not isinstance(last, BlockRecord):
        raise Untrue("bad_state_proof", "the block record that closes the log is not in the certificate")
    states = [(movement_key(certificate.mrn), *certificate.record), *(certificate.states or ())]
    for key, value, proof in states:
        verify_state_proof(last.state_root, key, value, proof)
    # Each state proof also proves the absence of nearby keys. A holder who added those could watch for new records.
    own = (movement_key(certificate.mrn), *document_row_keys(certificate.mrn))
    return ProvenRecords(
        tree, {key: value for key, value, _ in states if key in own or (value is not None and key.startswith(_RELATED))}
    )
