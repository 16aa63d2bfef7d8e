"""Decides which records a crossing certificate proves to a firm, beyond those that the firm may read anyway.

## The evidence in a certificate

A gateway with `certificate_evidence` adds [other firms' records](docs/explanations/privacy.md#what-a-certificate-shows)
to a truck's certificate, once its goods have been handed over:

1. Whoever may read a declaration gets the documents that this truck used for it.
2. The truck's carrier and receiver get those documents and the declaration's record, if every party and price in that
   record is sealed. They must also be sealed in any pending amendment and in its imports. An AEO number cannot be
   sealed, so the record stays hidden if the buyer or the consignee has one in it.
3. The carrier and the receiver get none of the declaration's statements, which contain its earlier versions.
4. Whoever gets all the truck's declarations also gets its road permit and its inspection results.
5. A permit for goods, such as a quota, can reveal the sealed buyer. So it is added only if it was issued for one
   declaration, and has no name, no details and no holder but the declarant. Every kind of document for goods counts as
   a permit, except `phytosanitary`, `veterinary` and `origin`.

The setting adds no document that the declaration cites but the truck did not use, and no replacement that was issued
for another firm. The added records appear only inside the certificate, and cannot be fetched on their own.
"""

from collections.abc import Collection, Iterator, Mapping
from typing import Any

from comity._contracts.declaration.private_fields import default_sealed_fields
from comity._contracts.declaration.record import Declaration, declaration_key, load_declaration
from comity._contracts.escort.account import account_of
from comity._contracts.escort.record import Movement
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents import kinds
from comity._contracts.official_documents.indexes import presented_for_movement
from comity._contracts.official_documents.record import OfficialDocument, load_document, with_replacements
from comity._contracts.official_documents.write_offs import movement_documents
from comity._contracts.verdict.crossing import crossing_time_ms

# On paper, these travel with the goods, so the driver reads them anyway.
_ACCOMPANYING_KINDS = ("phytosanitary", "veterinary", "origin")
_BUYING_ROLES = ("consignee", "buyer")


class CertificateEvidence:
    """Applies the four rules for one reader to one state. `readable` has the keys that the reader may read anyway."""

    def __init__(self, states: Mapping[str, bytes | None], reader: str, readable: Collection[str]) -> None:
        self._working = WorkingSet(states)
        self._reader = reader
        self._readable = readable
        # The trucks of a lot share a declaration, which can have hundreds of imports.
        self._sealed_by_ucr: dict[str, bool] = {}

    def keys_for(self, movement: Movement) -> set[str]:
        """Return the state keys of the declarations and documents that the rules give the reader for a truck."""
        crossed_ms = crossing_time_ms(movement)
        if crossed_ms is None:
            return set()
        is_carrier = self._reader in (movement.plan.carrier, movement.plan.receiver)
        handed_over = {entry.ucr for entry in account_of(movement) if entry.crossed and not entry.breach}
        ucrs = {ucr for ucr in movement.came_with() if declaration_key(ucr) in self._readable}
        if is_carrier:
            ucrs |= set(filter(self._is_sealed, handed_over))

        uses = movement_documents(self._working, movement.plan.mrn)
        names = [use.document for use in uses if use.ucr in ucrs & handed_over]
        takes_part = is_carrier or not ucrs.isdisjoint(handed_over)
        if takes_part and ucrs.issuperset(movement.came_with()):
            names += [use.document for use in uses if not use.ucr]
            names += self._own_presented_documents(movement)

        keys = set(map(declaration_key, ucrs))
        for name in names:
            chain = list(filter(None, with_replacements(self._working, name, crossed_ms).values()))
            # Each names the next, so a replaced document is shown only together with its replacements.
            hidden = [each for each in chain if OfficialDocument.key(each.subject) not in self._readable]
            if all(self._is_own(each, movement, ucrs) and self._hides_buyer(each) for each in hidden):
                keys.update(OfficialDocument.key(document.subject) for document in chain)
        return keys

    def _own_presented_documents(self, movement: Movement) -> Iterator[str]:
        """Anybody can present a document that has no holders, so presenting alone must not reveal one."""
        plan = movement.plan
        for name in presented_for_movement(self._working, plan.mrn):
            document = load_document(self._working, name)
            if document is not None and (document.mrn == plan.mrn or plan.carrier in document.holders):
                yield name

    def _is_sealed(self, ucr: str) -> bool:
        if ucr not in self._sealed_by_ucr:
            record = load_declaration(self._working, ucr)
            self._sealed_by_ucr[ucr] = record is not None and not any(
                map(has_readable_private_fields, _contents(record))
            )
        return self._sealed_by_ucr[ucr]

    def _is_own(self, document: OfficialDocument, movement: Movement, ucrs: Collection[str]) -> bool:
        """An agency can replace a truck's document by one for other goods, or for another firm."""
        if document.ucr or document.mrn:
            return document.ucr in ("", *ucrs) and document.mrn in ("", movement.plan.mrn)
        replaced = load_document(self._working, document.replaces) if document.replaces else None
        if replaced is None or not replaced.holders or not document.holders:
            return True
        return not set(document.holders).isdisjoint(replaced.holders)

    def _hides_buyer(self, document: OfficialDocument) -> bool:
        is_permit = document.applies_to == kinds.GOODS and document.kind not in _ACCOMPANYING_KINDS
        if not is_permit:
            return True
        export = load_declaration(self._working, document.ucr) if document.ucr else None
        if export is None:
            return False
        # The contract makes the declarant a holder of whatever is issued for its declaration.
        has_other_holders = any(holder != export.declarant for holder in document.holders)
        return not has_other_holders and document.details().keys().isdisjoint(("name", "details"))


def _contents(record: Declaration) -> Iterator[Mapping[str, Any]]:
    yield from (content.payload() for content in (record.content, record.amendment) if content is not None)
    yield from filter(None, (declared.figures_payload() for declared in record.all_imports))


def has_readable_private_fields(content: Mapping[str, Any]) -> bool:
    """Return whether a declaration's content, or an import's figures, show a party or a price."""
    names_buyer = any(trader["role"] in _BUYING_ROLES for trader in content.get("trusted_traders", ()))
    # A declaration whose items are in a separate list has no `goods`.
    return names_buyer or bool(default_sealed_fields({"goods": (), **content}))
