"""The records of `governance`: proposals, and indexes of what is open, approved, pending and in force.

| key | content |
| --- | --- |
| `governance/<id>` | a proposal; never deleted |
| `governed` | hash of the genesis record, then the names of the authorities that must approve every change |
| `governed/open` | ids of the open proposals, oldest first |
| `governed/approved` | height and id of each scheduled proposal, by height, then in order of approval |
| `governed/pending/<topic>` | id of the approved proposal that will change the topic |
| `governed/now/<topic>` | id, height, block time and statement of the proposal that last changed the topic |
| `governed/further` | the agreed extra cosigners, as policy lines |
| `governed/contracts` | name, version and release of every contract that a proposal brought into force |

A topic is what one change affects: `parameter/corridor_m`, `contract/escort`, `registrar_key/kz-kgd`. Only one proposal
per topic can be pending. A proposal's `previous` names the one that changed each topic before it, so a topic's history
can be followed without an ever-growing list.
"""

from dataclasses import dataclass
from typing import Any, cast

from comity._contracts.kernel.working_set import Row, WorkingSet, encode_record, record_fields
from comity._ledger.cbor import Encodable, encode, head

TAG = "proposal.v1"
_START_WITH_NOTES = head(4, 19) + encode(TAG)

OPEN = "open"
APPROVED = "approved"
IN_FORCE = "in_force"
REJECTED = "rejected"
WITHDRAWN = "withdrawn"
LAPSED = "lapsed"
SUPERSEDED = "superseded"

ROOT = "governed"
OPEN_LIST = "governed/open"
SCHEDULE = "governed/approved"
CONTRACT_LIST = "governed/contracts"

# A change in record form: its kind, then its fields in the order of `contracts.governance.changes`.
Change = tuple[Encodable, ...]


@dataclass(frozen=True, slots=True)
class Approval:
    """One authority's approval. `signature` signs the membership change, and is empty if there is none."""

    authority: str
    by: str
    kid: bytes
    statement: bytes
    time_ms: int
    height: int
    signature: bytes = b""

    def fields(self) -> tuple[Encodable, ...]:
        return (self.authority, self.by, self.kid, self.statement, self.time_ms, self.height, self.signature)


@dataclass(frozen=True, slots=True)
class Proposal:
    id: str
    state: str
    authority: str  # the side that proposed it
    title: str
    changes: tuple[Change, ...]
    not_before_height: int
    # One per approving authority. The first is the proposer's, and its statement is the proposal.
    approvals: tuple[Approval, ...]
    lapse_s: int | None  # the expiry in Unix seconds; None once it is no longer open
    effect_height: int  # 0 until all have approved
    withdrawals: tuple[str, ...]  # authorities that have withdrawn it after approval
    since_ms: int
    since_height: int
    since_statement: bytes | None  # that caused the current state; None for a deadline or a height
    by: str
    reason: str
    previous: tuple[tuple[str, str], ...]  # topic, and the proposal that changed it before this one
    flagged: int = 0
    notes: tuple[tuple[Any, ...], ...] = ()  # encoded last, and only if it has any; since version 4

    @property
    def statement(self) -> bytes:
        """The id of the statement that proposed it, which every approval names."""
        return self.approvals[0].statement

    def approved_by(self, authority: str) -> bool:
        return any(approval.authority == authority for approval in self.approvals)

    def encode(self) -> bytes:
        return encode_record(
            TAG,
            (
                self.id,
                self.state,
                self.authority,
                self.title,
                self.changes,
                self.not_before_height,
                tuple(approval.fields() for approval in self.approvals),
                self.lapse_s,
                self.effect_height,
                self.withdrawals,
                self.since_ms,
                self.since_height,
                self.since_statement,
                self.by,
                self.reason,
                self.previous,
                self.flagged,
                *((self.notes,) if self.notes else ()),
            ),
        )


def decode_proposal(raw: bytes) -> Proposal:
    fields = cast(Any, record_fields(TAG, raw, 17 + raw.startswith(_START_WITH_NOTES)))
    fields[17:] = (tuple(map(tuple, notes)) for notes in fields[17:])
    fields[4] = tuple(tuple(change) for change in fields[4])
    fields[6] = tuple(Approval(*approval) for approval in fields[6])
    fields[9] = tuple(fields[9])
    fields[15] = tuple(tuple(entry) for entry in fields[15])
    return Proposal(*fields)


def proposal_key(proposal_id: str) -> str:
    return f"governance/{proposal_id}"


def load_proposal(working: WorkingSet, proposal_id: str) -> Proposal | None:
    return working.record(proposal_key(proposal_id), Proposal, decode_proposal)


def pending_key(topic: str) -> str:
    return f"governed/pending/{topic}"


def last_change_key(topic: str) -> str:
    return f"governed/now/{topic}"


def authorities(working: WorkingSet) -> tuple[str, ...]:
    """Return the authorities that must approve every change, in genesis order."""
    return tuple(str(name) for name in (working.row(ROOT) or ())[1:])


def network_hash(working: WorkingSet) -> str:
    """Return the SHA-256 of the genesis record in hex, by which a membership change identifies its network."""
    row = working.row(ROOT)
    return str(row[0]) if row else ""


def open_proposals(working: WorkingSet) -> tuple[str, ...]:
    return tuple(str(name) for name in working.row(OPEN_LIST) or ())


def schedule(working: WorkingSet) -> tuple[tuple[int, str], ...]:
    """Return the height and id of each approved proposal that is waiting, in the order in which they take effect."""
    row = working.row(SCHEDULE)
    return pairs(row) if row else ()


def pairs(row: Row) -> tuple[tuple[int, str], ...]:
    return tuple((int(row[index]), str(row[index + 1])) for index in range(0, len(row), 2))


def put_open(working: WorkingSet, names: tuple[str, ...]) -> None:
    working.put(OPEN_LIST, names or None)


def put_schedule(working: WorkingSet, waiting: tuple[tuple[int, str], ...]) -> None:
    working.put(SCHEDULE, tuple(value for entry in waiting for value in entry) or None)


def contract_version(working: WorkingSet, name: str) -> int:
    """Return the version of a contract that is in force, or 0 if the network does not use it."""
    row = working.row(f"contract/{name}")
    return 0 if row is None else int(row[0])
