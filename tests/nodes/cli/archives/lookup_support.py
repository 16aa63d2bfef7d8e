"""A gateway's lookup in a validator's index, without a network."""

import asyncio
from collections.abc import Iterable
from typing import Any

from comity._api.gateway.access.access import AccessControl
from comity._api.gateway.access.viewers import Principal
from comity._api.gateway.records.lookup import LookupPosition, look_up, parse_queries
from comity._nodes.archives import lookup as archive_lookup
from comity._nodes.validator.indexes.log_index import LogIndex
from tests.support.harnesses.signed_chain import SignedChain
from tests.support.ledger.corridor import ORIGIN

AUDITOR = Principal("kz/auditor", "kz-kgd", frozenset({"auditor"}), sees_all=True, kid=b"")


class LookupPool:
    """The index and the state of a validator, as a gateway's pool reaches them."""

    def __init__(self, ledger: SignedChain) -> None:
        self.chain = ledger.chain
        self.index = LogIndex(ledger.chain._store, ledger.chain)
        while self.index.catch_up():
            pass

    async def find(self, kind: str, identifier: str, after: bytes, limit: int) -> Any:
        found, more = self.index.find(kind, identifier, limit=limit, after=after)
        return archive_lookup.ArchiveMatchPage(found, more, self.chain.size)  # type: ignore[arg-type]

    async def records(self, keys: Iterable[str]) -> dict[str, bytes]:
        return {key: value for key in keys if (value := self.chain.state.get(key)) is not None}

    def answer(self, text: str, kind: str = "") -> list[dict[str, Any]]:
        questions = parse_queries({kind: text} if kind else {}, "" if kind else text)
        access = AccessControl(ORIGIN, self.records)
        found: list[dict[str, Any]] = []
        at: LookupPosition | None = LookupPosition()
        while at is not None:
            page = asyncio.run(look_up(self, access, AUDITOR, questions, at, 100))
            found, at = found + page.found, page.next
        return found
