"""An index outlives the release that built it, so its content may change only with its version.

`logs-0.6.0.cbor.xz` maps names to lists of entries that release 0.6.0 wrote: `crossed`, `eventful_day` under `escort` 4
to 7, the example archive, and a trip whose declaration has an open value. `logs-0.8.0.cbor.xz` has three trips
that every lane has weighed.
"""

import lzma
import marshal
from hashlib import sha256
from pathlib import Path

import cbor2

from comity._contracts.queries.archive_index import rows
from comity._contracts.queries.archive_index.index import CONTENT_VERSION, ArchiveIndex
from comity._ledger.archive.checked_store import CheckedStore
from tests.support.tables.log import archive

DIGESTS = {
    1: "c94b47cac31b7c3e",
    2: "5137c8563e17eb5d",
    3: "c538deed463199d4",
    4: "c538deed463199d4",
    5: "db0872b21a83c740",
    6: "33ebea3ae62d775e",
    7: "33ebea3ae62d775e",
    8: "e848900ec99a9b1c",
    9: "e848900ec99a9b1c",
}
# Version 4 differs from 3 only where a record is set aside, which an earlier release would not report.
# Version 7 differs from 6, and 9 from 8, only in records that these logs lack.
EMPTY = {rows.LAST, rows.TRUSTED_KEYS, rows.SET_ASIDE, rows.UNMEASURED}
# The other tables are marshalled, which can give different bytes for equal values.
RAW = (rows.STATE, rows.PASSAGE, rows.TALLY, rows.FIRST_ENTRY, rows.TERMS, rows.MENTIONS, rows.FRAGMENTS)


def test_the_content_of_an_index_changes_only_with_its_version(tmp_path):
    logs = {}
    for path in sorted(Path(__file__).parent.glob("logs-*.cbor.xz")):
        logs |= cbor2.loads(lzma.decompress(path.read_bytes()))
    content = []
    for entries in logs.values():
        with ArchiveIndex(store := CheckedStore(None, b"secret")) as index:
            index.extend(*archive(tmp_path / "log", entries), len(entries), lambda *_: None)
            found = store.iterate(b"", rows.LAST)
            content += [(key, raw if key.startswith(RAW) else marshal.loads(raw)) for key, raw in found]
    tables = {value for value in vars(rows).values() if isinstance(value, bytes)} - EMPTY
    assert {key[:1] for key, _ in content} == tables, "the logs must fill every table"
    digest = sha256(cbor2.dumps(content, canonical=True)).hexdigest()[:16]
    assert DIGESTS.get(CONTENT_VERSION) == digest, f"raise CONTENT_VERSION, and add {digest} to DIGESTS"
