"""Assesses the files that prove less than a certificate: one statement, one record, a pass, or evidence."""

from collections.abc import Iterable, Iterator, Mapping
from typing import TYPE_CHECKING

from comity._contracts.escort.special_cases import specific_kind
from comity._contracts.proofs.assessment.result import Assessment
from comity._contracts.verdict.remark import Remark, worst_first
from comity._contracts.verdict.table import DECISIONS, classified

if TYPE_CHECKING:
    from comity._contracts.proofs.crossing_pass import PassFacts
    from comity._ledger.state.status_proof import StatusProof
    from comity._ledger.statement import Statement


def assess_statement(statement: Statement, signed_at_s: Mapping[str, int]) -> Assessment:
    """Assess the proof of one statement. `signed_at_s` has each signer, with 0 if its signature has no time."""
    found = classified("not_shown", "others", statement.sub)
    if (kind := specific_kind(statement.kind, statement.payload)) in DECISIONS:
        found += classified(*DECISIONS[kind], statement.sub)
    times_s = [at_s for at_s in signed_at_s.values() if at_s]
    return Assessment(True, worst_first(found), 1000 * min(times_s) if times_s else None, tuple(signed_at_s))


def assess_status(proof: StatusProof, signers: Iterable[str]) -> Assessment:
    return Assessment(True, worst_first(_of_record(proof)), proof.block.time_ms, tuple(signers))


def _of_record(proof: StatusProof) -> Iterator[Remark]:
    # Imported here, because the proof of a statement needs no contract.
    from comity._contracts.declaration.record import decode_declaration
    from comity._contracts.escort.record import decode_movement
    from comity._contracts.official_documents.record import OfficialDocument
    from comity._contracts.registry.record import decode_participant
    from comity._contracts.verdict import documents, later_events, remarks

    (contract, _, name), time_ms = proof.key.partition("/"), proof.block.time_ms
    if proof.value is None:
        yield from classified("file", "no_record", name)
    elif contract == "escort":
        movement = decode_movement(proof.value)
        yield from remarks.of_movement(movement)
        yield from (each for ucr in movement.came_with() for each in remarks.not_shown("declaration", ucr))
        yield from remarks.not_shown("documents")
    elif contract == "declaration":
        yield from later_events.of_declaration(decode_declaration(proof.value))
        yield from remarks.not_shown("movements", name)
    elif contract == "document":
        document = OfficialDocument.decode(proof.value)
        yield from classified("document", document.standing(time_ms), name)
        yield from documents.of_document(document)
    elif contract == "registry":
        if not any(key.usable(time_ms) for key in decode_participant(proof.value).keys):
            yield from classified("file", "no_key", name)
    else:
        yield from remarks.not_shown("others", proof.key)


def assess_pass(facts: PassFacts, signers: Iterable[str], *, is_in_time: bool, may_pass: bool) -> Assessment:
    """Assess a pass. `may_pass` is False if its own facts, or what the gate saw, forbid opening the barrier."""
    found = [] if may_pass else classified("file", "may_not_pass")
    found += classified("movement", facts.state)
    for each in facts.declarations:
        found += classified("declaration", each.status, each.ucr) + classified(
            "recognition", each.recognition, each.ucr
        )
    found += classified("not_shown", "others", facts.mrn)
    return Assessment(True, worst_first(found), 1000 * facts.as_of_s, tuple(signers), expired=not is_in_time)


def assess_evidence(accused: Iterable[str]) -> Assessment:
    return Assessment(True, tuple(classified("file", "evidence", ", ".join(accused))))
