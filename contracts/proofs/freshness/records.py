"""Reads the records that a crossing certificate or a status proof proves under its own tree.

No signature is checked. A verifier has done that before, and a gateway compares the tree with its own log instead.
"""

from collections.abc import Mapping
from types import MappingProxyType
from typing import NamedTuple

from comity._contracts.declaration.objections import FREEING_PREFIX
from comity._contracts.declaration.record import declaration_key, load_declaration
from comity._contracts.escort.record import Movement, decode_movement, movement_key
from comity._contracts.kernel.working_set import UnreadableRecord, WorkingSet
from comity._contracts.official_documents.record import OfficialDocument
from comity._contracts.official_documents.write_offs import uses_key
from comity._contracts.proofs.certificate import parse_certificate
from comity._contracts.standing import rows
from comity._contracts.standing.documents import document_rows, trip_row
from comity._contracts.standing.exports import export_rows, project_export
from comity._contracts.verdict.documents import documents_in
from comity._contracts.verdict.later_events import deciding_keys
from comity._contracts.verdict.remarks import document_row_keys
from comity._contracts.verdict.standings import States, StoredStandings, has_rows
from comity._ledger.errors import Malformed, Untrue
from comity._ledger.state.freshness_proof import Records
from comity._ledger.state.stateproof import verify_state_proof
from comity._ledger.state.status_proof import STATUS_START, parse_status_proof, verify_block_record
from comity._ledger.tlog.checkpoint import Checkpoint, parse_checkpoint
from comity._ledger.tlog.entry import BlockRecord
from comity._ledger.tlog.multiproof import verify_multiproof
from comity._ledger.tlog.note import parse_note

_RELATED = ("declaration/", "document/")


class ProvenRecords(NamedTuple):
    """A tree, and the records of the state after its last block that decide a file. None is a proven absence.

    For a certificate without rows, `trip_key` is that of the row that its trip may have by now, and `projected` has the
    rows that its whole records give, if it has them all. `record_keys` names the record behind each row.
    """

    tree: Checkpoint
    values: Records
    record_keys: Mapping[str, str] = MappingProxyType({})
    trip_key: str = ""
    projected: Records | None = None

    def to_compare(self, *, has_rows_now: bool) -> Records:
        """Return what a source must prove. Once a trip has rows, they alone say whether its verdict has changed."""
        if has_rows_now and self.projected is not None:
            return self.projected
        return {**self.values, self.trip_key: None} if self.trip_key else self.values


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
    mrn, proven = certificate.mrn, {key: value for key, value, _ in states}
    # Each state proof also proves the absence of nearby keys. A holder who added those could watch for new records.
    own = (movement_key(mrn), *document_row_keys(mrn))
    values = {key: raw for key, raw in proven.items() if key in own or (raw is not None and key.startswith(_RELATED))}
    if certificate.states is None:
        return ProvenRecords(tree, values)
    try:
        movement = decode_movement(certificate.record[0])
        if has_rows(mrn, proven):
            return ProvenRecords(tree, *_deciding_rows(movement, proven))
        projected = _projected_rows(movement, proven)
    except (UnreadableRecord, TypeError, ValueError) as error:
        raise Malformed("bad_record", f"a record cannot be read by this release: {error}") from error
    if projected is None:
        return ProvenRecords(tree, values, trip_key=rows.trip_key(mrn))
    deciding, record_keys = _deciding_rows(movement, projected)
    return ProvenRecords(tree, values, record_keys, rows.trip_key(mrn), deciding)


def _deciding_rows(movement: Movement, states: States) -> tuple[Records, dict[str, str]]:
    """Return the movement's record and the rows that its verdict reads, and the key of the record behind each row."""
    mrn = movement.plan.mrn
    # A holder who has left a row out may not ask for it, but an absent freeing is one that the verdict waits for.
    keys = [key for key in deciding_keys(movement, states) if key in states or key.startswith(FREEING_PREFIX)]
    record_keys = {rows.trip_key(mrn): uses_key(mrn)}
    for ucr in movement.came_with():
        of_export = (rows.export_key(ucr), rows.truck_key(mrn, ucr), FREEING_PREFIX + ucr)
        record_keys |= dict.fromkeys(of_export, declaration_key(ucr))
    for key in (each for each in keys if each.startswith(rows.document_key(""))):
        document = StoredStandings(states).document(key.rpartition("/")[2])
        record_keys[key] = OfficialDocument.key(document.name if document else "")
    return {key: states.get(key) for key in (movement_key(mrn), *keys)}, record_keys


def _projected_rows(movement: Movement, records: States) -> States | None:
    """Return a file's records with the rows that they would have had, or None if it lacks one that those rest on."""
    mrn, working = movement.plan.mrn, WorkingSet(records)
    exports = [load_declaration(working, ucr) for ucr in movement.came_with()]
    if None in exports or not all(key in records for key in document_row_keys(mrn)):
        return None
    found = dict(records)
    try:
        found[rows.trip_key(mrn)] = trip_row(working, mrn)
        for document in documents_in(records):
            found |= document_rows(document, working)
    except LookupError:
        return None
    for export in filter(None, exports):
        found[rows.truck_key(mrn, export.ucr)] = None
        found |= export_rows(export, project_export(export, WorkingSet({})))[0]
    return found
