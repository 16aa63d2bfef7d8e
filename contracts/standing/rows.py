"""The standing and display rows, and their keys. `api/verify/standing_rows.js` reads them too.

## Standing rows

A truck's verdict rests on its declarations and documents, which it shares with other firms' trucks. Once the contract
`standing` is in force, validators derive small rows from those records after each block, and certificates prove the
rows. A *standing* row holds only what can change a verdict. A *display* row is only printed.

| key | holds |
| --- | --- |
| `standings/trip/MRN` | the handles of the trip's documents and inspections |
| `standings/export/UCR` | its version, and what it has against every truck |
| `standings/truck/MRN/UCR` | what the imports that name this truck have against it; usually absent |
| `standings/document/HANDLE` | the decisions and findings against it, and the handles of its replacements |
| `display/export/UCR` | its customs number, goods and mass, the line on its imports, and its notices |
| `display/truck/MRN/UCR` | the notices of this truck alone; usually absent |
| `display/declaration/UCR` | its record without trucks, imports, notes, requests and reasons |
| `display/document/HANDLE` | its id, number, issuer, validity and state, and its notices |

Each is a CBOR array that begins with the version 1. A fact is `[topic, value, resolved]`, and a notice may add what
was expected and seen. The verifier gives each its severity. A *handle* is a hash of a document's id and the
statement that issued it, so it shows the id only to somebody who can guess that. The rows of an export have a salt,
because a state proof shows its neighbours' hashes, and most rows are easy to guess.

If a certificate lacks a standing row, or the proof that a truck has none, its verdict is `not_shown` at best. The same
holds for the trucks of a record whose projection raises an error. That error never halts the ledger.
"""

from collections.abc import Iterable
from hashlib import sha256
from typing import Any, NamedTuple

from comity._contracts.declaration.record import Declaration
from comity._contracts.kernel.working_set import decode_part
from comity._contracts.official_documents.record import OfficialDocument
from comity._ledger.cbor import encode

VERSION = 1
STANDINGS, DISPLAY = "standings/", "display/"
_SALT_BYTES = _HANDLE_BYTES = 16
_MAX_NUMBER = 2**53 - 1


def _pairs(**topics: str) -> frozenset[tuple[str, str]]:
    return frozenset((topic.removesuffix("_"), value) for topic, values in topics.items() for value in values.split())


# Copies of what `verdict.table` said at version 1. That table may be corrected, but rows must not change with it.
ORDINARY = _pairs(
    declaration="released cleared",
    recognition="recognised",
    import_="none declared released cleared",
    import_procedure="release from_storage",
    note="satisfactory",
    inspection="conforms",
)
NOTICES = _pairs(
    import_="released_on_guarantee",
    import_procedure="storage back_to_storage other",
    figures="goods mass",
    import_total="mass",
    note="retracted",
    approval_note="findings",
    set_aside="findings",
)


class Fact(NamedTuple):
    """One thing that a record holds against trucks, or tells their readers. It has no severity yet.

    A standing row keeps only the first three fields, and a display row the first five.
    """

    topic: str
    value: str
    resolved: bool = False
    expected: int | str | None = None
    seen: int | str | None = None
    subject: str = ""  # an import's number; empty for the record itself
    trucks: tuple[str, ...] = ()  # empty if it concerns all

    @property
    def is_notice(self) -> bool:
        return self.resolved or self[:2] in NOTICES


type Facts = tuple[Fact, ...]


def unless_ordinary(*facts: Fact) -> list[Fact]:
    return [each for each in facts if each[:2] not in ORDINARY]


def without_details(facts: Iterable[Fact]) -> Facts:
    """Return the facts as a standing row has them. Their number and order would reveal other imports."""
    return tuple(Fact(*kind) for kind in sorted({each[:3] for each in facts}))


def counting_facts(facts: Iterable[Fact]) -> Facts:
    return without_details(each for each in facts if not each.is_notice)


def first_notices(facts: Iterable[Fact]) -> Facts:
    """Return the first notice of each kind, as a display row has it."""
    first: dict[tuple[str, str, bool], Fact] = {}
    for each in filter(lambda fact: fact.is_notice, facts):
        first.setdefault(each[:3], Fact(*each[:5]))
    return tuple(first[kind] for kind in sorted(first))


class TripStanding(NamedTuple):
    used: tuple[str, ...]  # the handles of its documents
    inspections: tuple[str, ...]


class ExportStanding(NamedTuple):
    salt: bytes
    version: int  # without it, a certificate with corrected goods would be current again after a new recognition
    facts: Facts
    suspended_ms: int | None  # when a lot's recognition was suspended, which spares the trucks that had crossed
    refusal_ms: int | None  # from when a refusal of one truck casts doubt on the others
    returns: tuple[tuple[int, int], ...]  # the number of each objection to goods that went home, and when they did
    gross_mass_g: int | None  # stored only if the trucks have far more
    unrecognised: tuple[tuple[int, int], ...]  # the past gaps in its recognition


class TruckStanding(NamedTuple):
    salt: bytes
    facts: Facts
    is_refused: bool


class DocumentStanding(NamedTuple):
    facts: Facts
    decisions: Facts  # a recognised replacement ends these
    history: tuple[tuple[int, str], ...] | None  # of an approval, while it has decisions
    inspection: tuple[str, Facts] | None  # with the document's id, which a finding on it would name
    replaces: tuple[str, int] | None  # with the time of this replacement
    replaced_by: str | None
    # The handles of the earlier documents whose decisions it ends, and the only UCR and MRN for which it does, if any.
    supersedes: tuple[tuple[str, ...], str, str] | None


class ImportLine(NamedTuple):
    """The fields of `ImportStatus` that are the same for all trucks."""

    state: str
    released_g: int
    has_every_mass: bool
    exported_g: int | None
    is_lot: bool


class ExportDisplay(NamedTuple):
    salt: bytes
    facts: Facts
    is_for_disposal: bool | None  # None unless its goods are refused
    number: str
    gross_mass_g: int
    items: tuple[tuple[str, str], ...]  # tariff code and description
    imports: tuple[Any, ...]  # an `ImportLine`


class TruckDisplay(NamedTuple):
    salt: bytes
    facts: Facts
    is_for_disposal: bool | None


class Excerpt(NamedTuple):
    """A record without what it says of other firms, in the encoding of a whole one."""

    record: bytes
    facts: Facts


def trip_key(mrn: str) -> str:
    return f"{STANDINGS}trip/{mrn}"


def export_key(ucr: str, kind: str = STANDINGS) -> str:
    return f"{kind}export/{ucr}"


def truck_key(mrn: str, ucr: str, kind: str = STANDINGS) -> str:
    return f"{kind}truck/{mrn}/{ucr}"


def document_key(handle: str, kind: str = STANDINGS) -> str:
    return f"{kind}document/{handle}"


def excerpt_key(ucr: str) -> str:
    return f"{DISPLAY}declaration/{ucr}"


def last_change_key(standing_key: str) -> str:
    """Return the key of the height at which a standing row or a freeing last changed. Gateways never prove it."""
    return f"derived/changed/{standing_key.removeprefix(STANDINGS)}"


def salt_of(export: Declaration) -> bytes:
    """A statement's id is public, as a leaf of the log's tree, so the content must be hashed too."""
    return sha256(b"comity.standing.salt" + export.lodged_statement + export.content.encoded).digest()[:_SALT_BYTES]


def handle_of(document: OfficialDocument) -> str:
    secret = document.issued_statement + document.subject.encode()
    return sha256(b"comity.standing.handle" + secret).digest()[:_HANDLE_BYTES].hex()


def encode_row(row: tuple[Any, ...]) -> bytes:
    return encode((VERSION, *_as_stored(row)))


def _as_stored(value: Any) -> Any:
    if isinstance(value, Fact):
        value = value[:3] if value.expected is None and value.seen is None else value[:5]
    if type(value) is int:  # an early import's mistyped mass is only printed, and must not cost a lot its rows
        return min(value, _MAX_NUMBER)
    return tuple(map(_as_stored, value)) if isinstance(value, tuple) else value


def decode_row[R: tuple[Any, ...]](kind: type[R], raw: bytes) -> R:
    """Decode a row whose proof has verified, or that comes from the ledger's own state."""
    values = dict(zip(kind._fields, _as_tuples(decode_part(raw))[1:], strict=True))  # type: ignore[attr-defined]
    for name in values.keys() & {"facts", "decisions"}:
        values[name] = _as_facts(values[name])
    if inspection := values.get("inspection"):
        values["inspection"] = inspection[0], _as_facts(inspection[1])
    return kind(**values)


def _as_tuples(value: Any) -> Any:
    return tuple(map(_as_tuples, value)) if isinstance(value, list) else value


def _as_facts(stored: Iterable[tuple[Any, ...]]) -> Facts:
    return tuple(Fact(*each) for each in stored)
