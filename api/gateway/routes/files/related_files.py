"""Finds the files that remain when a subject is erased, because they belong to a related document or movement."""

from collections.abc import AsyncIterator
from typing import Any

from comity._api.gateway.access.viewers import RECORDS_PER_QUERY, Principal
from comity._api.gateway.core import Gateway
from comity._api.gateway.routes.remote_state import evaluate
from comity._api.protocol.problems import Problem
from comity._contracts.declaration.record import load_declaration
from comity._contracts.declaration.required_documents import draft_goods
from comity._contracts.kernel.parameters import Parameters
from comity._contracts.kernel.working_set import WorkingSet
from comity._contracts.official_documents import kinds
from comity._contracts.official_documents.ids import document_id
from comity._contracts.official_documents.record import load_document
from comity._contracts.official_documents.write_offs import movement_documents


async def related_files(gateway: Gateway, caller: Principal, *subjects: str) -> list[dict[str, Any]]:
    """List the files that are not deleted, each with the subject that it is `about`. For customs and auditors."""
    if not caller.sees_all:
        raise Problem("not_found")
    related: list[str] = []
    for subject in subjects:
        related += [*await _documents_used(gateway, subject), *[each async for each in _mentioning(gateway, subject)]]
    erased = set(subjects)
    return [
        {**file, "about": each}
        for each in dict.fromkeys(related)
        if each not in erased
        for file in await gateway.attaching.about(caller, each)
        if file["state"] != "deleted"
    ]


async def _mentioning(gateway: Gateway, subject: str) -> AsyncIterator[str]:
    """Yield the documents that were issued to, or presented for, the subject, and a declaration's movements."""
    for kind in ("ucr", "mrn", "participant"):
        after, more = b"", True
        while more:
            reply = await gateway.pool.find(kind, subject, after, RECORDS_PER_QUERY)
            for found in reply.found:
                contract, _, name = found.key.partition("/")
                if contract == "document" or (contract, kind) == ("escort", "ucr"):
                    yield name
                after = found.position
            more = reply.more and bool(reply.found)


async def _documents_used(gateway: Gateway, subject: str) -> list[str]:
    """Return the official documents that any version of a declaration cites, or that a movement has used."""
    cited: dict[tuple[str, str], None] = {}
    producers: dict[str, None] = {}
    async for _, statement in gateway.attaching.statements_about(subject):
        content: Any = statement.payload.get("content") if statement.kind.startswith("declaration.") else None
        if isinstance(content, dict) and "gross_mass_g" in content:
            goods = draft_goods("", content)
            cited |= dict.fromkeys(goods.cited)
            producers |= dict.fromkeys(number for line in goods.lines for number in line.producers)

    def existing(working: WorkingSet, _: Parameters) -> list[str]:
        ids = [use.document for use in movement_documents(working, subject)]
        record = load_declaration(working, subject)
        countries = () if record is None else (record.home_country, record.partner_country)
        for kind in kinds.document_kinds(working).values():
            numbers = [number for label, number in cited if label in (kind.name, kind.cited_as)]
            numbers += producers if kind.applies_to == kinds.PRODUCER else ()
            ids += [document_id(kind.name, country, number) for number in numbers for country in countries]
        return [each for each in ids if load_document(working, each) is not None]

    return await evaluate(gateway, existing)
