"""Finds the movements that can become adverse without a change of their own record."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import Protocol

from comity._contracts.declaration.record import declaration_key, decode_declaration
from comity._contracts.escort.record import movement_key
from comity._contracts.escort.summary import remarks
from comity._contracts.escort.summary.remark import Remark
from comity._contracts.escort.summary.table import classified
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents.record import OfficialDocument, load_document
from comity._ledger.audit.state import AuditState
from comity._ledger.cbor import encode

_DECLARATION, _DOCUMENT = SUPPORTING_PREFIXES = (declaration_key(""), OfficialDocument.key(""))


class SearchableState(Protocol):
    def get(self, key: str) -> bytes | None: ...
    def records(self) -> Iterable[tuple[bytes, bytes]]: ...


def faults_of(state: AuditState, key: str) -> frozenset[Remark]:
    """Return what a declaration or document holds against the trucks that rest on it."""
    raw = state.get(key)
    if raw is None:
        return frozenset()
    if key.startswith(_DECLARATION):
        record = decode_declaration(raw)
        found, count = remarks.of_declaration(record), record.consignment
        if count is not None and remarks.is_far_beyond(count.gone_g(), record.content.gross_mass_g):
            found += classified("breach", "excess", expected=record.content.gross_mass_g)
    else:
        document = OfficialDocument.decode(raw)
        found = [*remarks.of_used_document(document), *remarks.of_inspection(document)]
    return frozenset(each for each in found if each.stands and each.value != "replaced")


def dependent_movements(state: SearchableState, keys: Iterable[str]) -> Iterator[str]:
    """Yield the MRNs of the movements that rest on these declarations and documents.

    Those records name only their latest trucks, so the state is searched once, by bytes and without decoding.
    """
    working, ucrs, documents = WorkingSet(state), [], []
    for key in keys:
        name = key.partition("/")[2]
        if key.startswith(_DECLARATION):
            ucrs.append(name)
        # A truck that used a document is judged by the one that has replaced it.
        while key.startswith(_DOCUMENT) and name and (document := load_document(working, name)):
            documents.append(name)
            name = document.replaces
    wanted = {movement_key(""): ucrs, **dict.fromkeys(remarks.document_row_keys(""), documents)}
    searches = {
        prefix.encode(): re.compile(b"|".join(re.escape(encode(each)) for each in names)).search
        for prefix, names in wanted.items()
        if names
    }
    for state_key, raw in state.records() if searches else ():
        for prefix, search in searches.items():
            if state_key.startswith(prefix) and search(raw):
                yield state_key.removeprefix(prefix).decode()
