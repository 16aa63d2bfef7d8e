"""Checks submitted statements against the reference tables, and reloads the tables when their files change.

An unlisted code is refused or only reported, as configured. A statement that is already on the ledger gets its usual
response, whatever the tables now contain.

## Reference tables

Contracts check only the form of a code. A gateway can also check places and goods codes against your own tables:

```toml
[reference]
unlocode = ["tables/KZ.csv", "tables/CN.csv"]
hs = "tables/harmonized-system.csv"
unlisted = "refuse"
```

- `unlocode` names files in UNECE's CSV format of twelve columns, in UTF-8, with or without a heading. Local posts, and
  countries without rows, are not checked.
- `hs` names a CSV file with the headings `hscode` (or `code`) and `description`. Codes have 2, 4, 6, 8, 10 or 13
  digits. Chapters 98 and 99 are checked only if the file has them. In a spreadsheet, format the codes as text, because
  `0402` without its zero is an error.

The tables must be readable when the gateway starts. Changes are reloaded within seconds. If a changed table has an
error, the gateway keeps the old one, logs the faulty line, and sets `comity_gateway_reference_fault`.
`comity_gateway_unlisted_total` counts the reported codes.
"""

import asyncio
from collections.abc import Awaitable, Callable
from pathlib import Path

import structlog
from prometheus_client import CollectorRegistry, Counter, Gauge

from comity._api.gateway.config import ReferenceFiles
from comity._api.gateway.reference_tables import ReferenceTables, TableError, read_tables
from comity._api.gateway.upstream.submission import IncomingStatement
from comity._api.protocol.problems import Problem

CHECK_FILES_S = 5.0
MAX_NAMED = 10

log = structlog.get_logger("comity.api.gateway.reference_check")


class ReferenceChecker:
    """Checks the codes in statements against the reference tables. `is_on_log` tests a statement id."""

    def __init__(
        self,
        files: ReferenceFiles | None,
        is_on_log: Callable[[bytes], Awaitable[bool]],
        registry: CollectorRegistry,
    ) -> None:
        """Load the tables. Raises TableError, so that a gateway does not start without a configured table."""
        self._files = files
        self._is_on_log = is_on_log
        self._seen = self._stamps()
        self.tables = ReferenceTables() if files is None else read_tables(files.unlocode, files.hs)
        self.fault = ""
        self._count = Counter(
            "comity_gateway_unlisted", "Statements with a code in no reference table", ["how"], registry=registry
        )
        for how in ("refused", "reported"):
            self._count.labels(how)
        Gauge(
            "comity_gateway_reference_fault", "1 while a changed reference table cannot be reloaded", registry=registry
        ).set_function(lambda: float(bool(self.fault)))

    async def require(self, signed: IncomingStatement) -> None:
        """Raise if a code in a statement is in no table, unless the statement is on the log already."""
        if not signed.unlisted:
            return
        named = "; ".join(str(each) for each in signed.unlisted[:MAX_NAMED])
        if self._files is None or not self._files.refuse:
            self._count.labels("reported").inc()
            log.warning("unlisted", statement=signed.id.hex(), fields=named)
            return
        if await self._is_on_log(signed.id):
            return
        self._count.labels("refused").inc()
        raise Problem("not_listed", named, statement_id=signed.id.hex(), field=signed.unlisted[0].path)

    async def watch_files(self) -> None:
        """Reload the tables whenever their files change, until cancelled."""
        while self._files is not None:
            await asyncio.sleep(CHECK_FILES_S)
            await self.refresh()

    async def refresh(self) -> None:
        """Reload the tables if their files have changed. If the new files are invalid, keep the previous tables."""
        if self._files is None:
            return
        stamps = await asyncio.to_thread(self._stamps)
        if stamps == self._seen:
            return
        self._seen = stamps
        try:
            self.tables = await asyncio.to_thread(read_tables, self._files.unlocode, self._files.hs)
        except TableError as error:
            self.fault = str(error)
            log.error("reference_not_read", error=self.fault, instead="keeping the previous tables")
            return
        self.fault = ""
        log.info("reference_read", places=len(self.tables.locodes), goods=len(self.tables.goods))

    def _stamps(self) -> tuple[tuple[int, int, int] | None, ...]:
        if self._files is None:
            return ()
        paths = (*self._files.unlocode, *((self._files.hs,) if self._files.hs is not None else ()))
        return tuple(map(_stamp, paths))


def _stamp(path: Path) -> tuple[int, int, int] | None:
    """Return a file's modification time, size and inode, or None if it is inaccessible."""
    try:
        found = path.stat()
    except OSError:
        return None
    return found.st_mtime_ns, found.st_size, found.st_ino
