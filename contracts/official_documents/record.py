"""The record of one official document, `document/<kind>/<country>/<number>`.

Two state machines change it. The issuing side decides `state`, and the other side `recognition`. A document is in force
while it is valid and recognised, so neither side alone can satisfy a requirement.
"""

from dataclasses import dataclass
from typing import Any, cast

from comity._contracts.kernel.plain_record import PlainRecord, load_plain
from comity._contracts.kernel.working_set import WorkingSet, decode_part
from comity._contracts.official_documents.ids import kind_in

# The issuing side's states.
VALID = "valid"
SUSPENDED = "suspended"
WITHDRAWN = "withdrawn"
REPLACED = "replaced"
EXPIRED = "expired"
# The other side's states, with `SUSPENDED` and `WITHDRAWN`.
NONE = "none"
RECOGNISED = "recognised"
REFUSED = "refused"
# A status sums up both. It may also be any state of the issuing side except `VALID`.
IN_FORCE = "in_force"
AWAITING_RECOGNITION = "awaiting_recognition"
NOT_YET_VALID = "not_yet_valid"
EXHAUSTED = "exhausted"
_STATUS_OF_RECOGNITION = {
    REFUSED: "recognition_refused",
    SUSPENDED: "recognition_suspended",
    WITHDRAWN: "recognition_withdrawn",
}

MAX_REPLACEMENTS = 16


@dataclass(frozen=True, kw_only=True)
class OfficialDocument(PlainRecord):
    """A document as the ledger knows it. Masses are in grams."""

    TAG = "document.v1"
    CONTRACT = "document"

    number: str  # as printed
    authority: str  # the issuing side
    partner: str  # the side that recognises it
    issuer: str
    issued_ms: int
    issued_statement: bytes
    applies_to: str
    unit: str
    valid_from: str  # first and last day, in the official time of the issuing country
    valid_until: str
    valid_from_ms: int
    valid_until_ms: int
    holders: tuple[str, ...]  # the participants who may use and read it
    ucr: str  # the only declaration that may use it, if any
    mrn: str  # the only movement that may use it, if any
    codes: tuple[str, ...]  # beginnings of the tariff codes that it covers; empty for any goods
    quantity: int | None  # in `unit`
    content: bytes  # the descriptive fields of the payload, encoded
    attachments: tuple[bytes, ...]  # the sealed original and images
    version: int = 1  # counts renewals
    replaces: str = ""
    replaced_by: str = ""
    replacements: int = 0  # how many documents came before it

    recognition: str = NONE
    recognition_by: str = ""
    recognition_ms: int = 0
    recognition_statement: bytes | None = None
    recognition_reason: str = ""
    recognised_until_ms: int = 0  # after a renewal, the earlier recognition lasts until then
    waived: bool = False  # the partner relies on this inspection instead of its own

    used: int = 0  # the total written off, in `unit`
    under_way: tuple[tuple[str, int], ...] = ()  # MRN and amount
    finished: tuple[tuple[str, int], ...] = ()  # only the latest
    acknowledged: tuple[str, ...] = ()  # the authorities that know that it stopped being in force
    history: tuple[tuple[int, str], ...] = ()  # time and standing of the latest changes, oldest first
    notes: tuple[tuple[Any, ...], ...] = ()

    @property
    def kind(self) -> str:
        return kind_in(self.subject)

    @property
    def remaining(self) -> int | None:
        """The quantity that is not written off yet, or None if there is no limit."""
        return None if self.quantity is None else max(0, self.quantity - self.used)

    def details(self) -> dict[str, Any]:
        """Return the descriptive fields as the statement had them: goods, inspection and others."""
        return cast(dict[str, Any], decode_part(self.content))

    def standing(self, time_ms: int | None = None) -> str:
        """Return the status without regard to the quantity. Without a time, it follows from the decisions alone."""
        earlier = None if time_ms is None else self._earlier_standing(time_ms)
        if time_ms is not None and earlier is not None:
            return earlier if earlier != IN_FORCE else self._outside_validity(time_ms) or IN_FORCE
        if self.state != VALID:
            return self.state
        if self.recognition in _STATUS_OF_RECOGNITION:
            return _STATUS_OF_RECOGNITION[self.recognition]
        if time_ms is not None and (outside := self._outside_validity(time_ms)):
            return outside
        still_recognised = time_ms is not None and time_ms < self.recognised_until_ms
        return IN_FORCE if self.recognition == RECOGNISED or still_recognised else AWAITING_RECOGNITION

    def _outside_validity(self, time_ms: int) -> str | None:
        if time_ms < self.valid_from_ms:
            return NOT_YET_VALID
        return EXPIRED if time_ms >= self.valid_until_ms else None

    def _earlier_standing(self, time_ms: int) -> str | None:
        """Return the standing at a time before the last change, as a ruling on a past crossing needs it; else None.

        A paper may be recorded and recognised after the truck has crossed. Then the first decision on it counts.
        """
        if not self.history or time_ms >= self.history[-1][0]:
            return None
        passed = sum(changed_ms <= time_ms for changed_ms, _ in self.history)
        standings = (standing for _, standing in self.history[max(0, passed - 1) :])
        return next((each for each in standings if each != AWAITING_RECOGNITION), None)

    def status(self, time_ms: int | None = None) -> str:
        """Return one word for whether another truck can use the document."""
        standing = self.standing(time_ms)
        return EXHAUSTED if standing == IN_FORCE and self.remaining == 0 else standing

    def match_length(self, code: str) -> int | None:
        """Return how many digits of a tariff code the document names, or None if it does not cover these goods."""
        if not self.codes:
            return 0
        matching = [len(each) for each in self.codes if code.startswith(each) or (code and each.startswith(code))]
        return max(matching, default=None)

    def unaware_authorities(self) -> tuple[str, ...]:
        """Return the sides that have not acknowledged that trucks are under way with a document no longer in force."""
        if not self.under_way or self.standing() in (IN_FORCE, AWAITING_RECOGNITION):
            return ()
        return tuple(each for each in (self.authority, self.partner) if each not in self.acknowledged)

    def awaited(self) -> tuple[tuple[str, str], ...]:
        """Return each event that the document waits for, with the authority that is to send it."""
        if self.standing() == AWAITING_RECOGNITION:
            return (("recognise", self.partner),)
        return tuple(("acknowledge", each) for each in self.unaware_authorities())


def load_document(working: WorkingSet, document: str) -> OfficialDocument | None:
    return load_plain(OfficialDocument, working, document)


def current_document(working: WorkingSet, document: str) -> OfficialDocument | None:
    """Return a document, or the one that has taken its place."""
    record = load_document(working, document)
    while record is not None and record.replaced_by:
        record = load_document(working, record.replaced_by)
    return record


def with_replacements(working: WorkingSet, document: str, crossed_ms: int | None) -> dict[str, OfficialDocument | None]:
    """Return the document on which a truck crossed and its replacements, oldest first. One that is absent ends them.

    A truck's write-offs may have moved to a replacement since, so `document` can be any of them.
    """
    record = load_document(working, document)
    earlier: dict[str, OfficialDocument | None] = {}
    while record is not None and record.replaces and crossed_ms is not None and record.issued_ms > crossed_ms:
        name = record.replaces
        record = load_document(working, name)
        earlier[name] = record
    chain = dict(reversed(earlier.items()))
    while document:
        record = load_document(working, document)
        chain[document] = record
        document = "" if record is None else record.replaced_by
    return chain


def agency_group(authority: str, kind: str) -> str:
    """Return the name by which a record is shown to the agencies of one authority that handle a kind."""
    return f"agency:{authority}:{kind}"


def document_readers(record: OfficialDocument) -> frozenset[str]:
    """Return who may read a document besides customs and auditors: its holders, and both sides' competent agencies."""
    agencies = (agency_group(each, record.kind) for each in (record.authority, record.partner))
    return frozenset((*record.holders, *agencies))
