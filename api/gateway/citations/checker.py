"""Compares onward declarations and their trucks with the legs that they cite.

Nothing is stored: a result follows from the ledger's records and the cited certificates, whenever it is asked for.

## Check citations at the gateway

A gateway can check each certificate that a declaration cites, if its setting
[`other_ledgers`](docs/reference/configuration.md#gatewaytoml) has the previous ledger's trust file. That file must come
from one of that ledger's authorities. The gateway opens the certificate with its envelope key, verifies it, and
compares the legs. Customs and auditors see the result on the declaration's page, or at
`GET /v1/declarations/{ucr}/citations`.

| result | meaning | in the work queue |
| --- | --- | --- |
| `agrees` | the certificate is valid, and at most lawful changes were found | no |
| `agrees_so_far` | the same, but the onward truck has no customs seal yet | no |
| `differs` | the certificate is valid, but something differs or it records adverse facts | yes |
| `invalid` | the certificate is invalid, or is of another movement | yes |
| `not_checked` | the trust file, envelope key or certificate is missing, or something is not shown | yes |

The result `not_checked` gives officers no task in three cases: the certificate is cited only in a note, it is still
being copied from the other side, or the gateway has no `other_ledgers`.

A gateway compares one onward declaration at a time with all that arrived. So if that declaration's goods continue in
several trucks, some goods seem to be missing until the last truck is loaded. If the goods of one truck are divided
between two declarations, they are reported as `cited_twice`.

## Answer a difference

**A difference does not stop the truck by itself.** The work queue lists the declaration at every post until an officer
answers, or the declaration is cleared.

To accept a difference, an officer presses **Answer** on the declaration's page. That takes the declaration off the
queue of the officer's own side, until the differences change. A program does the same by signing a `declaration.note`
whose `sha256` is the `digest` of the comparison's result.
"""

import asyncio
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from hashlib import sha256

from comity._api.gateway.access.viewers import RECORDS_PER_QUERY
from comity._api.gateway.cache.reports import ReportCache
from comity._api.gateway.citations.certificates import CitedCertificates, CitedLeg
from comity._api.gateway.config import GatewayConfig
from comity._api.gateway.files.opening import SealedDataOpener
from comity._api.gateway.unreadable_records import UnreadableRecords
from comity._api.gateway.upstream.pool import ValidatorPool
from comity._contracts.declaration.citations import MAX_CITATIONS, Citation, noted_citation
from comity._contracts.declaration.record import Declaration, decode_declaration
from comity._contracts.declaration.recorded_citations import recorded_citations
from comity._contracts.escort.record import HELD, LOADED, SEALED, decode_movement, movement_key
from comity._contracts.kernel.notes import Note
from comity._contracts.proofs.journey.comparison import Arrival, Onward, compare, irregularities
from comity._contracts.proofs.journey.differences import Difference
from comity._contracts.proofs.journey.legs import Transport, declared_goods, transport_of
from comity._contracts.queries.lists import ALL, CITATIONS, MOVEMENTS, OPEN, ListQuery, list_query
from comity._ledger.cbor import encode

_PAGE_RECORDS = 200
_OTHERS_SHOWN = 10
_OTHERS_TTL_S = 300.0
_Citing = Callable[[Citation], Awaitable[Sequence[str]]]


@dataclass(frozen=True, slots=True)
class CitationResult:
    record: Declaration
    cited: tuple[CitedLeg, ...]
    transports: tuple[Transport, ...] = ()
    differences: tuple[Difference, ...] = ()

    @property
    def result(self) -> str:
        if any(each.is_invalid for each in self.cited):
            return "invalid"
        if not all(each.is_harmless or each.is_uncompared for each in self.differences):
            return "differs"
        if self.has_uncompared:
            return "not_checked"
        if not self.cited or any(each.leg is None for each in self.cited):
            return "not_checked" if self.cited else "none"
        return "agrees" if self.transports and all(each.is_sealed for each in self.transports) else "agrees_so_far"

    @property
    def has_uncompared(self) -> bool:
        return any(each.is_uncompared for each in self.differences)

    @property
    def digest(self) -> bytes:
        cited = [(each.citation.number, each.citation.sha256, each.reason) for each in self.cited]
        found = [tuple(each) for each in self.differences if not each.is_harmless]
        return sha256(encode(("comity.citations.v1", self.record.ucr, cited, found))).digest()

    def answer_of(self, authority: str) -> Note | None:
        digest = self.digest
        return next((each for each in self.record.notes if (each.authority, each.sha256) == (authority, digest)), None)


class CitationChecker:
    def __init__(self, config: GatewayConfig, pool: ValidatorPool, opener: SealedDataOpener) -> None:
        self._config = config
        self._pool = pool
        self._certificates = CitedCertificates(config, opener)
        self._others = ReportCache()

    async def policies(self) -> tuple[bytes, ...]:
        """Return the trust files of the other ledgers."""
        await self._certificates.reload()
        return self._certificates.policies

    async def check(self, record: Declaration) -> CitationResult:
        """Return the result for one declaration, from the present state."""
        await self._certificates.reload()
        return await self._check(record, await self._transports([record]), self._citing)

    async def waiting(self, unreadable: UnreadableRecords | None = None) -> list[CitationResult]:
        """Return the open declarations that need an officer, oldest first. Without trust files there are none."""
        if not self._config.other_ledgers:
            return []
        await self._certificates.reload()
        unreadable = unreadable or UnreadableRecords()
        records = unreadable.map(await self._listed(list_query(CITATIONS, cited=OPEN)), decode_declaration)
        open_ucrs: dict[str, list[str]] = {}
        for key, citations in unreadable.map(records, recorded_citations).items():
            for citation in citations:
                open_ucrs.setdefault(citation.key, []).append(records[key].ucr)

        def citing(citation: Citation) -> Awaitable[Sequence[str]]:
            # A declaration is open before it is cleared, so a new one changes the key.
            key = (citation.key, *open_ucrs[citation.key])
            return self._others.get(key, _OTHERS_TTL_S, partial(self._citing, citation))

        async def check_all(batch: list[Declaration]) -> list[CitationResult | None]:
            transports = await self._transports(batch)
            results = [await self._check(record, transports, citing) for record in batch]
            return [result if self._needs_officer(result) else None for result in results]

        waiting = await unreadable.map_batch(records, check_all)
        return sorted(filter(None, waiting.values()), key=lambda each: each.record.lodged_ms)

    def _needs_officer(self, found: CitationResult) -> bool:
        if found.result in ("agrees", "agrees_so_far") or found.answer_of(self._config.authority):
            return False
        if found.has_uncompared:
            return True
        # The other side's copy follows by itself, and the home side has the file already.
        return found.result != "not_checked" or any(each.reason not in ("", "not_copied") for each in found.cited)

    async def _check(
        self, record: Declaration, known: Mapping[str, Sequence[Transport]], citing: _Citing
    ) -> CitationResult:
        citations = recorded_citations(record)
        cited = [await self._certificates.verify(record, each) for each in citations[:MAX_CITATIONS]]
        if not cited:
            noted = filter(None, (noted_citation(each._asdict()) for each in record.notes))
            return CitationResult(record, tuple(CitedLeg(each, reason="noted") for each in noted))
        transports = tuple(known.get(record.ucr, ()))
        others = [tuple(ucr for ucr in await citing(each.citation) if ucr != record.ucr) for each in cited]
        arrivals = [
            Arrival(each.leg, each.citation.ucr, ucrs) for each, ucrs in zip(cited, others, strict=True) if each.leg
        ]
        differences: list[Difference] = []
        if len(arrivals) == len(cited):
            differences += (each for arrival in arrivals for each in irregularities(arrival.leg))
            differences += compare(arrivals, [Onward(declared_goods(record), transports)]).differences
        return CitationResult(record, tuple(cited), transports, tuple(dict.fromkeys(differences)))

    async def _citing(self, citation: Citation) -> Sequence[str]:
        reply = await self._pool.listed(*list_query(CITATIONS, cited=citation.key), limit=_OTHERS_SHOWN + 1)
        return [each.key.partition("/")[2] for each in reply.records]

    async def _listed(self, query: ListQuery) -> dict[str, bytes]:
        raws: dict[str, bytes] = {}
        after, more = b"", True
        while more:
            reply = await self._pool.listed(*query, after=after, limit=_PAGE_RECORDS)
            raws |= {each.key: each.value for each in reply.records}
            after, more = reply.records[-1].position if reply.records else b"", reply.more and bool(reply.records)
        return raws

    async def _transports(self, records: Sequence[Declaration]) -> dict[str, list[Transport]]:
        """Return the movements of each declaration. Its record names them only from their start."""
        if not any(map(recorded_citations, records)):
            return {}
        raws = await self._listed(list_query(MOVEMENTS, viewer=ALL, state=(LOADED, SEALED, HELD)))
        counts = filter(None, (each.consignment for each in records))
        keys = sorted({movement_key(mrn) for each in counts for mrn, _ in (*each.under_way, *each.gone)})
        for start in range(0, len(keys), RECORDS_PER_QUERY):
            raws |= await self._pool.records(keys[start : start + RECORDS_PER_QUERY])
        return await asyncio.to_thread(_by_declaration, list(raws.values()), [each.ucr.encode() for each in records])


def _by_declaration(raws: Sequence[bytes], ucrs: Sequence[bytes]) -> dict[str, list[Transport]]:
    # Other trucks are not decoded, so one that is unreadable fails only its own declarations.
    raws = [raw for raw in raws if any(ucr in raw for ucr in ucrs)]
    transports = {each.mrn: each for each in (transport_of(decode_movement(raw)) for raw in raws)}
    found: dict[str, list[Transport]] = {}
    for _, transport in sorted(transports.items()):
        for ucr in transport.masses_g:
            found.setdefault(ucr, []).append(transport)
    return found
