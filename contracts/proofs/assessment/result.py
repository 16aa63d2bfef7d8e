"""The types of an assessment. They import no contract, so that a single proof is verified quickly."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import StrEnum

from comity._contracts.verdict.remark import Remark, verdict_of


class InOrder(StrEnum):
    """The answer to "is it in order?". Only `YES` says that nothing adverse stands on the record."""

    YES = "yes"
    NO = "no"
    NOT_YET = "not_yet"
    NOT_SHOWN = "not_shown"
    UNKNOWN = "unknown"  # the file is not authentic


class Current(StrEnum):
    """The answer to "is it current?"."""

    YES = "yes"  # a source proved that the file's records have not changed
    NO = "no"  # a source proved that they have
    NOT_SHOWN = "not_shown"  # nothing in the file has changed, but it lacks records, or the source is old
    EXPIRED = "expired"  # a pass outside its validity
    NOT_ASKED = "not_asked"
    UNKNOWN = "unknown"  # the file is not authentic


@dataclass(frozen=True, slots=True)
class ImportStatus:
    """What the importing side has recorded about an export. It informs the reader, and changes no verdict.

    Attributes:
        state: The furthest that any import declaration has come: `none`, `cancelled`, `declared` or `released`.
        released_g: The net mass that the released ones state. Goods that went back into a warehouse count once.
        has_every_mass: Whether they state it for all their goods. Otherwise more has been released.
        exported_g: The export's net mass, or None unless all its goods have one.
        is_lot: Whether the export has more goods than this truck's. The state and the masses are those of them all.
        is_refused: Whether a cancelled import names this truck, or an approved procedure refuses its whole load.
        differences: How the figures of this truck's imports contradict the export: in `goods`, in `mass`, or both.
        is_for_disposal: Whether this truck's refused goods are to be destroyed, abandoned or sent back.
    """

    state: str
    released_g: int
    has_every_mass: bool
    exported_g: int | None
    is_lot: bool
    is_refused: bool
    differences: tuple[str, ...] = ()
    is_for_disposal: bool = False


@dataclass(frozen=True, slots=True)
class Goods:
    """The goods of one declaration on a truck, with their gross mass.

    `items` names the first few, `declared_g` is the mass of the whole declaration, and `number` is its customs number.
    They need its display row or its record, and so does `imported`.
    """

    ucr: str
    mass_g: int | None
    items: tuple[str, ...] = ()
    more_items: int = 0
    declared_g: int | None = None
    imported: ImportStatus | None = None
    number: str = ""


@dataclass(frozen=True, slots=True)
class Place:
    """A border post, with its names by language and its country's minutes ahead of UTC, as at the ledger's founding."""

    code: str
    names: Mapping[str, str] = field(default_factory=dict)
    utc_offset_min: int | None = None


@dataclass(frozen=True, slots=True)
class Overview:
    """What a person first asks about a crossing.

    `crossed_ms` is None if the goods were never handed over. `is_closed` says that the receiving side discharged the
    movement. `masses_g` says how much of the load is where now, such as `crossed` or `seized`. `onward_country` is
    where customs have sent the goods on to, in transit. For an inland office it is the receiving side's own country.
    `request` is the carrier's own reference, if the movement's record has one.
    """

    mrn: str
    vehicle: str
    carrier: str
    goods: tuple[Goods, ...]
    exit_post: Place
    entry_post: Place
    crossed_ms: int | None
    is_closed: bool = False
    masses_g: Mapping[str, int] = field(default_factory=dict)
    onward_country: str | None = None
    request: str | None = None


@dataclass(frozen=True, slots=True)
class Comparison:
    """What a gateway or an archive proved about a file: as of when, and which of its records have changed.

    `is_whole` is False if the file has no records, or lacks some of those that belong in it.
    """

    source: str
    as_of_ms: int
    changed: tuple[str, ...] = ()
    is_whole: bool = True


@dataclass(frozen=True, slots=True)
class Assessment:
    """Whether a file is authentic, in order and current. If it is not authentic, all other fields are empty.

    Attributes:
        authentic: True if its signatures and proofs are right.
        remarks: What stands against it, worst first, then what was resolved.
        as_of_ms: The time of which it speaks, or None if it has no time.
        signers: The validators that signed it.
        crossings: An overview of each crossing that it proves.
        expired: True for a pass outside its validity.
        comparisons: One for each ledger on which a source was asked; empty unless that was all of the file's ledgers.
        later_format: True if no check failed, but the file claims a format that only a later release can verify.
        stale: True if a source is too old to show that the file is current.
        pdf: Empty unless the file is a PDF: `attached` if the answers are about its attached proof, and never its
            visible page; `no_proof` or `unreadable` if nothing could be verified.
    """

    authentic: bool
    remarks: tuple[Remark, ...] = ()
    as_of_ms: int | None = None
    signers: tuple[str, ...] = ()
    crossings: tuple[Overview, ...] = ()
    expired: bool = False
    comparisons: tuple[Comparison, ...] = ()
    later_format: bool = False
    stale: bool = False
    pdf: str = ""

    @property
    def in_order(self) -> InOrder:
        """The worst that the remarks say."""
        if not self.authentic:
            return InOrder.UNKNOWN
        return InOrder(verdict_of(self.remarks))

    @property
    def current(self) -> Current:
        """Whether the ledger still says the same, which only a source can tell."""
        if not self.authentic:
            return Current.UNKNOWN
        if self.expired:
            return Current.EXPIRED
        if not self.comparisons:
            return Current.NOT_ASKED
        if any(each.changed for each in self.comparisons):
            return Current.NO
        return Current.YES if not self.stale and all(each.is_whole for each in self.comparisons) else Current.NOT_SHOWN


NOT_AUTHENTIC = Assessment(authentic=False)
